"""Dynamic settings of the cluster, of one node and of a consumer group."""

from ..cases import check, eventually
from ..cluster import Cluster, Node
from ..protocol import RawClient
from .common import MOVING, NOT_CONTROLLER, Contents, administer, await_equal

NODE, GROUP = 4, 32  # resource types
IDLE = "connections.max.idle.ms"


def change(cluster: Cluster, kind: int, name: str, key: str, value: str, as_administrator: bool = False) -> None:
    body = {"resources": [{"type": kind, "name": name, "configs": [{"name": key, "operation": 0, "value": value}]}]}

    def is_changed() -> bool:
        result = (administer(cluster.alive()[0], "IncrementalAlterConfigs", 1, body) if as_administrator else
                  cluster.ask(lambda client: client.call("IncrementalAlterConfigs", 1, body)))["responses"][0]
        check(result["error_code"] in (0, NOT_CONTROLLER, *MOVING), f"setting {key}: {result}")
        return bool(result["error_code"] == 0)

    eventually(is_changed, what=f"{key} is set")


def value_at(node: Node, kind: int, name: str, key: str) -> list[str]:
    client: RawClient
    with node.connect() as client:
        result = client.call("DescribeConfigs", 4, {"resources": [{"type": kind, "name": name, "keys": [key]}]})["results"][0]
    return [config["value"] for config in result["configs"]]


def check_value(cluster: Cluster, kind: int, name: str, key: str, value: str) -> None:
    for node in cluster.alive():
        if kind != NODE or name in ("", str(node.number)):
            await_equal([value], f"{key} of {name!r} on node {node.number}", value_at, node, kind, name, key)


def write(cluster: Cluster, name: str, level: int, serial: int) -> Contents:
    """`serial` makes the values differ from those of earlier calls, which they replace."""
    changes = []
    if level >= 2:
        changes += [(NODE, "", IDLE, str(700_000 + serial)), (NODE, "1", IDLE, str(800_000 + serial))]
    if level >= 4:
        changes += [(GROUP, f"{name}.group-0", "console.muted", "true")]
    for each in changes:
        change(cluster, *each)
    if level >= 3:
        change(cluster, NODE, "", "kafka.cut_off" if level == 3 else "kafka.when_isolated", "serve", as_administrator=True)
        changes += [(NODE, "", "kafka.when_isolated", "serve")]
    return {"dynamic_settings": changes}


def verify(cluster: Cluster, parts: list[Contents]) -> None:
    newest = {(kind, name, key): value for contents in parts for kind, name, key, value in contents.get("dynamic_settings", [])}
    for (kind, name, key), value in newest.items():
        check_value(cluster, kind, name, key, value)
