"""A pool in each cloud, with its group and network, for a cluster and images that exist.

`azure` of the configuration has inputs that differ from these, and may have another `name`; `aliyun` has the same for
each pool by its name. There `behind` names a pool before it, whose NAT gateway serves this one too. With `elsewhere`
both are in other networks.
"""

import pulumi
import pulumi_alicloud as alicloud
import pulumi_azure_native as azure
from hybrid_talos import AliyunWorkerPool, AzureWorkerPool

config = pulumi.Config()
networks = {cloud: "other-net" if config.get("elsewhere") == cloud else "net" for cloud in ("azure", "aliyun")}
# The lab puts its own address here.
manager = pulumi.Config("hybrid-talos").require_object("settings")["azure"]["endpoints"]["resourceManager"]
in_azure = azure.Provider("azure", subscription_id="00000000-0000-0000-0000-000000000000")
in_aliyun = alicloud.Provider("aliyun", region="cn-hangzhou")

group = azure.resources.ResourceGroup(
    "workers", resource_group_name="workers", location="westeurope", opts=pulumi.ResourceOptions(provider=in_azure)
)
net = azure.network.VirtualNetwork(
    networks["azure"],
    resource_group_name=group.name,
    location="westeurope",
    address_space={"address_prefixes": ["10.2.0.0/16"]},
    opts=pulumi.ResourceOptions(provider=in_azure, ignore_changes=["subnets"]),
)
of_azure = config.get_object("azure") or {}
AzureWorkerPool(
    of_azure.pop("name", "azure-workers"),
    {
        "resource_group_name": group.name,
        "virtual_network_name": net.name,
        "location": "westeurope",
        "subnet_cidr": "10.2.0.0/24",
        "vm_size": "Standard_D2s_v3",
        "min_size": 1,
        "max_size": 5,
        "image_id": config.require("azureImage"),
        "machine_config": config.require_secret("machineConfig"),
        "talos_version": "1.14.0",
        "capacity_guard": {"resource_manager": manager},
        **of_azure,
    },
    pulumi.ResourceOptions(providers=[in_azure]),
)
vpc = alicloud.vpc.Network(
    networks["aliyun"], vpc_name="workers", cidr_block="10.3.0.0/16", opts=pulumi.ResourceOptions(provider=in_aliyun)
)
pools = config.get_object("aliyun")
made: dict[str, AliyunWorkerPool] = {}
for name, changes in ({"aliyun-workers": {}} if pools is None else pools).items():
    behind = changes.pop("behind", None)
    made[name] = AliyunWorkerPool(
        name,
        {
            "region": "cn-hangzhou",
            "vpc_id": vpc.id,
            "zones": {"cn-hangzhou-h": "10.3.0.0/24", "cn-hangzhou-i": "10.3.1.0/24"},
            "instance_types": ["ecs.g7.large"],
            "min_size": 0,
            "max_size": 5,
            "public_ips": True,
            "image_id": config.require("aliyunImage"),
            "machine_config": config.require_secret("machineConfig"),
            "talos_version": "1.14.0",
            **({} if behind is None else {"way_out": made[behind].way_out}),
            **changes,
        },
        pulumi.ResourceOptions(providers=[in_aliyun]),
    )
