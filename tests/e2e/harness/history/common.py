"""Requests and types that all kinds of stored data need."""

import contextlib
from collections.abc import Callable
from typing import Any

from ..cases import check_equal, eventually
from ..cluster import Cluster, Node
from ..protocol import RawClient

Contents = dict[str, Any]  # JSON. An archive lacks the keys that were introduced after it was written.
MOVING = (3, 5, 6, 7, 14, 15, 16, 19)  # the node does not know the topic yet, or a leader or coordinator changes
NOT_CONTROLLER = 41


def feature_level(cluster: Cluster) -> int:
    """Waits until all running nodes report the same feature level."""
    def level_at(node: Node) -> int:
        with node.connect() as client:
            return int(client.call("Upgrade", 0, {"finalize": False})["level"])

    def agreed() -> int:
        levels = {level_at(node) for node in cluster.alive()}
        return levels.pop() if len(levels) == 1 else 0

    return int(eventually(agreed, what="all nodes have the same feature level"))


def administer(node: Node, api: str, version: int, body: dict[str, Any]) -> Any:
    """Sends a request through the admin socket, which exists since release 0.3.0."""
    with RawClient(node.port, 30, node.host, node.own_socket) as client:
        return client.call(api, version, body)


def await_equal(wanted: object, what: str, function: Callable[..., object], *arguments: object) -> None:
    """Repeats function(*arguments) until it returns the wanted value, because a node may still be catching up."""
    with contextlib.suppress(AssertionError):
        eventually(lambda: function(*arguments) == wanted)
        return
    check_equal(function(*arguments), wanted, what)
