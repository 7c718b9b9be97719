"""The node list, preferred leaders, and Raft groups that were added, split or moved."""

from typing import Any

from ..cases import check, eventually
from ..cluster import Cluster
from ..esctl import Esctl
from .common import Contents, await_equal


def esctl_of(cluster: Cluster) -> Esctl:
    return Esctl(cluster.context, "--bootstrap", ",".join(node.bootstrap for node in cluster.alive()))


def add_node(cluster: Cluster, host: str) -> Contents:
    """Adds a node with a rack. The catalog then stores the node list with all addresses."""
    esctl, node = esctl_of(cluster), cluster.grow()
    node.config.write_text(node.config.read_text().replace(f'"{node.host}:', f'"{host}:'))
    node.host = host
    node.spawn()
    esctl("node", "add", "--id", str(node.number), "--peer", f"{host}:{node.peer_port}", "--kafka", node.bootstrap, "--rack", "rack")
    return {"racks": {str(node.number): "rack"}}


def prefer_leader(cluster: Cluster, topic: str) -> Contents:
    """Chooses a node other than the default one."""
    cluster.balance()
    number = cluster.leaders(topic)[0] % len(cluster.nodes) + 1
    order = [number, *(node.number for node in cluster.nodes if node.number != number)]
    body = {"timeout_ms": 10_000, "topics": [{"name": topic, "partitions": [{"index": 0, "replicas": order}]}]}
    cluster.ask(lambda client: client.call("AlterPartitionReassignments", 0, body)["error_code"] == 0 or None)
    await_equal([number], f"the leader of {topic}", cluster.leaders, topic)
    return {"leaders": {topic: number}}


def add_raft_group(cluster: Cluster) -> Contents:
    """Releases up to 0.3.0 open the new Raft group at their next start."""
    count = cluster.groups + 1
    cluster.ask(lambda client: client.call("RaiseGroups", 0, {"groups": count})["error_code"] == 0 or None)
    return {"raft_groups": count}


def placement(cluster: Cluster) -> list[Any]:
    groups = esctl_of(cluster).json("cluster", "placement")["groups"]
    return [[each["nodes"], each["voters"], each["moving"], each["splitting_from"]] for each in groups]


def topic_names(cluster: Cluster) -> list[str]:
    """Leaves out internal topics."""
    return sorted(topic["name"] for topic in cluster.ask(lambda client: client.metadata(None))["topics"] if not topic["name"].startswith("__"))


def replicas(cluster: Cluster, topics: list[str]) -> dict[str, list[list[int]]]:
    answer = cluster.ask(lambda client: client.metadata(topics))
    return {topic["name"]: [sorted(each["replicas"]) for each in sorted(topic["partitions"], key=lambda each: each["index"])]
            for topic in answer["topics"]}


def split(cluster: Cluster, group: int) -> int:
    """Passes all topics of a Raft group except the first to a new Raft group, and returns its number."""
    esctl = esctl_of(cluster)

    def leader_of_only_this_group() -> int | None:
        groups = esctl.json("cluster", "placement")["groups"]
        leaders = [each["leader"] for each in groups]
        return leaders[group] if leaders.count(leaders[group]) == 1 and not groups[group]["copies"] else None

    leader = eventually(leader_of_only_this_group, 60, what=f"a node leads only Raft group {group}")
    topics = [topic for topic in topic_names(cluster) if leader in cluster.leaders(topic)][1:]
    child = esctl.json("cluster", "split", str(group), "--topic", ",".join(topics))
    check(child["partitions"] > 0, f"the split has passed no partition: {child}")
    return int(child["group"])


def move(cluster: Cluster, group: int, nodes: list[int], *options: str) -> None:
    esctl_of(cluster)("cluster", "move", str(group), ",".join(map(str, nodes)), *options)


def racks(cluster: Cluster) -> dict[str, str]:
    return {str(each["node_id"]): each["rack"] for each in cluster.ask(lambda client: client.metadata([]))["brokers"] if each["rack"]}


def verify(cluster: Cluster, contents: Contents) -> None:
    if "racks" in contents:
        await_equal(contents["racks"], "the racks", racks, cluster)
    if "raft_groups" in contents:
        await_equal(contents["raft_groups"], "the number of Raft groups with a leader", lambda: len(cluster.reigns()))
    for topic, number in contents.get("leaders", {}).items():
        await_equal([number], f"the leader of {topic}", cluster.leaders, topic)
    if "placement" in contents:
        await_equal(contents["placement"], "the placement of the Raft groups", placement, cluster)
        await_equal(contents["replicas"], "the replicas of the partitions", replicas, cluster, list(contents["replicas"]))
