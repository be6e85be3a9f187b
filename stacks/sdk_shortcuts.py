"""What Pulumi's Python SDK works out for every resource, and an engine of today has no use for or takes ready-made.

Together that is half of what this program would take in a preview of many pools. Each change concerns what is sent or
kept, never what is planned: the requests to the engine are the same. What is changed are private parts of the SDK: a
release that lacks one is left as it is there.
"""

import functools
import itertools
import traceback
import weakref
from typing import Any

from pulumi import resource as resources
from pulumi.runtime import resource as registration
from pulumi.runtime import resource_cycle_breaker as cycles
from pulumi.runtime import settings
from pulumi.runtime.proto import resource_pb2, source_pb2


@functools.cache
def take_shortcuts() -> None:
    """Let resources take less time; to be called before the first is declared."""
    if hasattr(resources, "collapse_alias_to_urn"):
        _leave_out_unread_urns()
    if hasattr(registration, "_get_source_position_for_frame"):
        _remember_source_positions()
    searches = all(hasattr(cycles, name) for name in ("_add_dep", "_deps", "_reachable"))
    if searches and hasattr(registration, "resource_output"):
        _search_cycles_where_there_may_be_one()


def _leave_out_unread_urns() -> None:
    """Work out the URNs of former names only for an engine from before alias specifications (Pulumi 3.45).

    A resource of `pulumi_azure_native` has a former name for each version of Azure's API, and each URN takes several
    futures. Other engines get the names as they are written.
    """
    collapse = vars(resources)["collapse_alias_to_urn"]

    def unless_unread(*arguments: Any) -> Any:
        if settings.monitor_supports_feature(resource_pb2.RESOURCE_MONITOR_FEATURE_ALIAS_SPECS):
            return ""
        return collapse(*arguments)

    vars(resources)["collapse_alias_to_urn"] = unless_unread


def _remember_source_positions() -> None:
    """Work out the address of a line of a program once, and not for each resource that is declared below it."""
    position = registration._get_source_position_for_frame

    @functools.cache
    def remembered(filename: str, lineno: int | None) -> source_pb2.SourcePosition | None:
        return position(traceback.FrameSummary(filename, lineno, "", lookup_line=False))

    registration._get_source_position_for_frame = lambda frame: remembered(frame.filename, frame.lineno)


def _search_cycles_where_there_may_be_one() -> None:
    """Search for a cycle only where the order of declaration leaves room for one, and without recursion.

    The SDK searches for each dependency anew, one generator in the other. Machines that change one after the other
    are a long chain: two hundred took half a minute, and several hundred would end with a RecursionError.
    """
    depended_on: weakref.WeakSet[resources.Resource] = weakref.WeakSet()
    places: weakref.WeakKeyDictionary[resources.Resource, int] = weakref.WeakKeyDictionary()
    count = itertools.count()
    # The last one on which an earlier one depends, as the provider of Kubernetes does on the control planes.
    furthest = -1
    add, urn_of = cycles._add_dep, registration.resource_output

    def place(resource: resources.Resource) -> int:
        # What stands for a URN in an answer of the engine is never declared, and depends on nothing.
        return places.setdefault(resource, -1)

    def declared(resource: resources.Resource) -> Any:
        places.setdefault(resource, next(count))
        return urn_of(resource)

    def remembered(from_resource: resources.Resource, to_resource: resources.Resource) -> None:
        nonlocal furthest
        if place(to_resource) > place(from_resource):
            furthest = max(furthest, place(to_resource))
        depended_on.add(to_resource)
        add(from_resource, to_resource)

    def reachable(from_resource: resources.Resource, to_resource: resources.Resource) -> bool:
        if place(to_resource) > max(place(from_resource), furthest):
            return False
        if to_resource not in depended_on:
            return from_resource is to_resource
        seen: set[resources.Resource] = set()
        ahead = [from_resource]
        while ahead:
            found = ahead.pop()
            if found is to_resource:
                return True
            if found not in seen:
                seen.add(found)
                ahead.extend(cycles._deps(found))
        return False

    vars(registration).update(resource_output=declared)
    vars(cycles).update(_add_dep=remembered, _reachable=reachable)
