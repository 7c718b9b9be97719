"""Raft groups move between five nodes: esctl cluster move and esctl cluster placement."""

import os
import shutil
from pathlib import Path
from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, TUNING, Cluster, Load, Node
from harness.esctl import FAILURE, NOT_FOUND, USAGE, Esctl, numbered
from harness.server import run_to_end
from harness.transactions import Reader, Transactor
from harness.web import Web, web_port
from suites.groups import QUICK_TUNING, Member
from suites.more_groups import is_healthy, join, restart
from suites.producers import IDEMPOTENT

TIMEOUT = 5  # the exit code


def start(context: Context) -> tuple[Cluster, Esctl]:
    cluster = Cluster(context, nodes=5, tuning=QUICK_TUNING.replace(TUNING, STEADY)).start()
    return cluster, operator(context, cluster)


def operator(context: Context, cluster: Cluster) -> Esctl:
    esctl = Esctl(context, "--bootstrap", cluster.bootstrap)
    eventually(lambda: is_healthy(context, cluster), 60, what="the cluster is healthy")
    return esctl


def holders(cluster: Cluster, group: int) -> list[int]:
    return [node.number for node in cluster.nodes if (Path(node.data_dir) / f"group-{group}").exists()]


def move(cluster: Cluster, esctl: Esctl, group: int, *nodes: int) -> None:
    result = esctl.json("cluster", "move", str(group), ",".join(map(str, nodes)))
    check_equal((result["nodes"], result["voters"], result["moving"]), (list(nodes), sorted(nodes), False), "the result of the move")
    eventually(lambda: holders(cluster, group) == sorted(nodes), 60, what=f"only the nodes {nodes} have files of Raft group {group}")


def force(node: Node, *options: str) -> tuple[int, str]:
    code, output, errors = run_to_end(*node.command("--force-sole-voter", "e2e", "--only-raft-group", *options))
    return code, output + errors


def replicas(node: Node, topic: str) -> list[list[int]]:
    with node.connect() as client:
        return sorted(sorted(partition["replicas"]) for partition in client.metadata([topic])["topics"][0]["partitions"])


def has_all_records(cluster: Cluster, member: Member) -> bool:
    """The ends are read each time, because the last requests of a killed producer may still be committed."""
    stored = {(partition, offset) for partition in range(3) for offset in range(cluster.end_offset("load", partition))}
    return {(partition, offset) for _, partition, offset, _ in list(member.received)} == stored


def deleted_open_files(node: Node) -> list[str]:
    targets = [os.path.realpath(link) for link in Path(f"/proc/{node.pid}/fd").iterdir()]
    return [target for target in targets if "/group-" in target and target.endswith("(deleted)")]


@test(timeout=400)
def stock_clients_lose_nothing_while_their_raft_groups_move(context: Context) -> None:
    cluster, esctl = start(context)
    load = Load(cluster, rate=600, retries=True, settings=IDEMPOTENT)
    member = Member(cluster.bootstrap, "readers", ["load"])
    for first, second in (((1, 2, 3), (3, 4, 5)), ((4, 5, 1), (1, 2, 3)), ((2, 3, 4), (5, 1, 2))):
        move(cluster, esctl, 1, *first)
        move(cluster, esctl, 2, *second)
        load.wait_progress()
    for node in cluster.nodes:
        eventually(lambda node=node: replicas(node, "load") == [[1, 2, 3, 4, 5], [1, 2, 5], [2, 3, 4]], what="the replicas in Metadata")
        eventually(lambda node=node: not deleted_open_files(node), what=f"node {node.number} has closed the deleted files")
    restart(cluster[1])
    eventually(lambda: is_healthy(context, cluster), 60, what="the cluster is healthy")
    check_equal(Web(web_port(cluster[1])).ask("GET", "/readyz").status, 200, "readiness of a node without every Raft group")
    check_equal(holders(cluster, 1), [2, 3, 4], "the nodes with files after a restart")
    check_equal(esctl.json("cluster", "move", "1", "--all")["voters"], [1, 2, 3, 4, 5], "the voters after --all")
    load.wait_progress()
    load.stop()
    _, twice = load.verify()
    check_equal((load.errors, twice), ([], 0), "failed and duplicated records")
    eventually(lambda: has_all_records(cluster, member), 90, what="the consumer has all records")
    member.stop()


@test(timeout=400)
def a_node_without_a_replica_reports_sizes_lag_and_transactions(context: Context) -> None:
    cluster, esctl = start(context)
    cluster.create_topic("orders", 3)
    for partition in range(3):
        cluster.produce("orders", partition, [b"x" * 1000] * 10)
    groups = [f"readers-{number}" for number in range(6)]
    for group in groups:
        esctl("group", "reset", group, "--topic", "orders", "--to", "4", "--create", "--execute")
    cluster.settle()

    def sizes(asked: Esctl) -> Any:
        described = asked.json("topic", "describe", "orders")["partitions"]
        disk = [topic["bytes"] for topic in asked.json("cluster", "disk")["topics"] if topic["topic"] == "orders"]
        return [partition["bytes"] for partition in described], disk

    before = sizes(esctl)
    move(cluster, esctl, 1, 1, 2, 3)
    move(cluster, esctl, 2, 4, 5, 1)
    for node in cluster.nodes:
        asked = Esctl(context, "--bootstrap", node.bootstrap)
        check_equal(sizes(asked), before, f"the sizes through node {node.number}")
        web = Web(web_port(node))
        eventually(lambda web=web: [topic["bytes"] for topic in web.get("/api/topics")["topics"] if topic["name"] == "orders"] == before[1],
                   60, what=f"the size in the console of node {node.number}")
        eventually(lambda web=web: web.get("/api/state")["level"] == "ok", 60, what="the console reports a healthy cluster")
    for group in groups:
        eventually(lambda group=group: [each["lag_events"] for each in esctl.json("group", "lag", group)["partitions"]] == [6, 6, 6],
                   what=f"the lag of {group}")
    for number in range(4):
        writer = Transactor(cluster, f"job-{number}").init().send("orders", range(3), b"kept")
        writer.commit()
        writer.send("orders", range(3), b"aborted")
        esctl("transaction", "abort", writer.name)
    for partition in range(3):
        Reader(cluster).await_stable("orders", partition)
        check_equal(Reader(cluster).values("orders", partition)[10:], [b"kept"] * 4, f"the committed records of partition {partition}")


@test(timeout=400)
def a_move_to_a_stopped_node_is_shown_and_can_be_cancelled(context: Context) -> None:
    cluster, esctl = start(context)
    cluster.create_topic("orders", 3)
    esctl.fails(USAGE, "specify the new nodes", "cluster", "move", "1")
    esctl.fails(NOT_FOUND, "there is no Raft group 7", "cluster", "move", "7", "1,2,3")
    for words, message in ((("1", "1,2"), "at least three"), (("1", "1,2,9"), "no node 9"),
                           (("1", "1,2,2"), "more than once"), (("1", "--cancel"), "is not moving")):
        esctl.fails(FAILURE, message, "cluster", "move", *words)
    move(cluster, esctl, 1, 1, 2, 3)
    esctl.fails(FAILURE, "has no replica", "topic", "set-leader", "orders", "--node", "4")
    esctl.fails(FAILURE, "first move it", "node", "remove", "--id", "3")
    cluster[5].stop()
    Esctl(context, "--bootstrap", cluster.bootstrap, timeout=4).fails(TIMEOUT, "node 5 is unreachable", "cluster", "move", "1", "1,2,5")
    check("moving from 1,2,3; node 5 is unreachable" in esctl("cluster", "placement"), esctl("cluster", "placement"))
    web = Web(web_port(cluster[4]))
    reassignments = "/v3/clusters/e2e/topics/orders/partitions/-/reassignment"
    eventually(lambda: [(each["adding_replicas"], each["removing_replicas"]) for each in web.get(reassignments)["data"]] == [([5], [3])],
               what="the reassignment in the REST API")
    cluster[4].stop()
    web = Web(web_port(cluster[3]))
    esctl("cluster", "move", "1", "1,2,4", "--no-wait")
    eventually(lambda: [(each["adding_replicas"], sorted(each["removing_replicas"])) for each in web.get(reassignments)["data"]]
               == [([4], [3, 5])], what="the redirected reassignment")
    check_equal(esctl("cluster", "move", "1", "--cancel"), "Raft group 1 is on nodes 1,2,3.\n")
    cluster[4].spawn()
    esctl("node", "remove", "--id", "5")
    join(context, cluster)
    nodes = {node["id"]: (node["state"], node["votes_in"]) for node in esctl.json("node", "list")["nodes"]}
    check_equal(nodes, {1: ("up", 3), 2: ("up", 3), 3: ("up", 3), 4: ("up", 2), 6: ("up", 2)}, "the nodes")
    check_equal(esctl.json("cluster", "move", "1", "1,2,6")["voters"], [1, 2, 6], "the voters after a move to the new node")


@test(timeout=400)
def one_raft_group_recovers_from_the_loss_of_its_majority(context: Context) -> None:
    cluster, esctl = start(context)
    cluster.create_topic("orders", 3)
    for partition in range(3):
        esctl("topic", "produce", "orders", "--partition", str(partition), stdin=numbered(0, 100))
    move(cluster, esctl, 1, 3, 4, 5)
    for node in (cluster[4], cluster[5]):
        node.kill()
        shutil.rmtree(node.data_dir)
    cluster[1].stop()
    code, _, errors = run_to_end(*cluster[1].command("--force-sole-voter", "e2e"))
    check(code == FAILURE and "--only-raft-group" in errors, f"a node without the replica: {errors}")
    cluster[3].stop()
    code, errors = force(cluster[3], "1")
    check_equal(code, 0, errors)
    for node in (cluster[1], cluster[3]):
        node.spawn()
    cluster.leaders("orders", 60)
    move(cluster, esctl, 1, 1, 2, 3)
    for partition in range(3):
        check_equal(len(cluster.read("orders", partition)), 100, f"the records of partition {partition}")


@test(timeout=400)
def a_raft_group_without_replicas_starts_empty_and_can_still_be_restored(context: Context) -> None:
    cluster, esctl = start(context)
    cluster.create_topic("orders", 3)
    for partition in range(3):
        cluster.produce("orders", partition, [b"old"] * 10)
    move(cluster, esctl, 1, 3, 4, 5)
    placed, backup = cluster.nodes[2:], context.dir / "backup"

    def take_replicas_away() -> None:
        for node in placed:
            node.stop()
        if not backup.exists():
            shutil.copytree(Path(cluster[3].data_dir) / "group-1", backup)
        for node in placed:
            shutil.rmtree(Path(node.data_dir) / "group-1")

    def lengths() -> list[int]:
        for node in placed:
            if not node.alive():
                node.spawn()
        eventually(lambda: is_healthy(context, cluster), 90, what="the cluster is healthy")
        return sorted(len(cluster.read("orders", partition)) for partition in range(3))

    take_replicas_away()
    for node in placed:
        node.spawn()
    eventually((Path(cluster[3].data_dir) / "group-1" / "incarnation").exists, what="node 3 has an empty replica")
    cluster[3].stop()
    for options, message in ((("1",), "not a voter"), (("2", "--start-empty"), "knows of no move")):
        code, said = force(cluster[3], *options)
        check(code == FAILURE and message in said, f"{options}: {said}")
    code, said = force(cluster[3], "1", "--start-empty")
    check(code == 0 and "WILL BE LOST" in said, said)
    check_equal(lengths(), [0, 10, 10], "the partitions after an empty start")
    move(cluster, esctl, 1, 4, 5, 3)  # records the term of the new history

    take_replicas_away()
    shutil.copytree(backup, Path(cluster[3].data_dir) / "group-1")
    code, said = force(cluster[3], "1")
    check_equal(code, 0, said)
    check_equal(lengths(), [10, 10, 10], "the partitions after the restore")
