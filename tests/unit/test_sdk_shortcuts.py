"""Nothing that the engine is sent changes by the shortcuts through Pulumi's SDK, and one server serves all hooks."""

import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

DECLARES = """
import asyncio
import sys
import pulumi
from pulumi.runtime import _callbacks, mocks
from pulumi_azure_native import network
from stacks.hook_server import start_hook_server
from stacks.sdk_shortcuts import take_shortcuts

requests = []
asyncio.set_event_loop(asyncio.new_event_loop())
pulumi.runtime.set_mocks(type("Answers", (pulumi.runtime.Mocks,), {
    "new_resource": lambda self, args: (args.name, args.inputs),
    "call": lambda self, args: {},
})())
monitor = pulumi.runtime.settings.SETTINGS.monitor
register = monitor.RegisterResource
def recorded(request):
    requests.append(request)
    return register(request)
monitor.RegisterResource = recorded

servers = []
made = _callbacks._CallbackServicer.__init__
_callbacks._CallbackServicer.__init__ = lambda self, *given: (servers.append(self), made(self, *given))[1]

class Component(pulumi.ComponentResource):
    def __init__(self, name):
        super().__init__("test:index:Component", name)
        hook = pulumi.ResourceHook(f"{name}-hook", lambda _: None)
        opts = pulumi.ResourceOptions(
            parent=self, aliases=[pulumi.Alias(name=f"{name}-before"), "urn:pulumi:a::b::c::d"],
            hooks=pulumi.ResourceHookBinding(before_update=[hook]),
        )
        network.Subnet(f"{name}-subnet", resource_group_name="group", virtual_network_name="net", opts=opts)

if sys.argv[1] == "shortcuts":
    take_shortcuts()

@pulumi.runtime.test
def program():
    async def declare():
        if sys.argv[1] == "shortcuts":
            await start_hook_server()
        for name in ("a", "b", "c"):
            Component(name)
    return declare()

program()
for request in sorted(requests, key=lambda one: one.name):
    print(request)
print(len(servers))
"""


def sent(way: str) -> tuple[str, int]:
    """Return the requests that a program sends the engine, and how many servers it starts for its three hooks."""
    done = subprocess.run([sys.executable, "-c", DECLARES, way], cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    *requests, servers = done.stdout.splitlines()
    return "\n".join(requests), int(servers)


def test_the_engine_is_sent_the_same_and_calls_one_server() -> None:
    plain, servers = sent("plain")
    assert "azure-native:network/v" in plain, "former names by Azure's versions"
    assert "a-before" in plain
    assert "sourcePosition" in plain
    assert servers > 1, "the SDK has learned it: stacks/hook_server.py can go"
    assert sent("shortcuts") == (plain, 1)


DEPENDS = """
import asyncio
import random
import sys
from pulumi.runtime import resource, resource_cycle_breaker as cycles
from stacks.sdk_shortcuts import take_shortcuts

asyncio.set_event_loop(asyncio.new_event_loop())
if sys.argv[1] == "shortcuts":
    take_shortcuts()
looks, deps = [], cycles._deps
cycles._deps = lambda one: (looks.append(one), deps(one))[1]

class Declared:
    def __init__(self):
        resource.resource_output(self)

dice = random.Random(1)
assert cycles.declare_dependency(Declared(), Declared())
looks.clear()
chain = [Declared() for _ in range(200)]
for n in dice.sample(range(199), 199):
    assert cycles.declare_dependency(chain[n + 1], chain[n])
print(len(looks))
assert not cycles.declare_dependency(chain[0], chain[-1])
assert not cycles.declare_dependency(chain[5], chain[5])
graphs = [[Declared() for _ in range(8)] for _ in range(100)]
print([cycles.declare_dependency(*dice.choices(some, k=2)) for some in graphs for _ in range(30)])
"""


def test_a_chain_is_not_searched_and_the_same_cycles_are_found() -> None:
    (_, plain), (looks, ours) = (
        subprocess.check_output([sys.executable, "-c", DEPENDS, way], cwd=ROOT, text=True).splitlines()
        for way in ("plain", "shortcuts")
    )
    assert "True" in plain
    assert "False" in plain
    assert ours == plain
    assert int(looks) == 199, "one to note each dependency"
