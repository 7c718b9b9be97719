"""A living cluster gets more Raft groups, so that nodes that joined later lead: esctl cluster raft-groups."""

import json
import shutil
import struct
from pathlib import Path
from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, TUNING, Cluster, Load, Node
from harness.disk import SmallDisk
from harness.records import crc32c
from harness.server import run_to_end
from harness.web import Web, web_port
from suites.groups import QUICK, QUICK_TUNING, Member, committed, coordinator, settled_generation
from suites.nodes import add, esctl, voters


def told(context: Context, cluster: Cluster, *question: str) -> dict[str, Any]:
    return json.loads(esctl(context, cluster, "--output", "json", "cluster", *question))


def is_healthy(context: Context, cluster: Cluster) -> bool:
    """On a busy machine a group may lose its leader at any time, for a moment."""
    code, _, _ = run_to_end(context.esctl, "--bootstrap", cluster.bootstrap, "cluster", "status")
    return code == 0


def join(context: Context, cluster: Cluster) -> None:
    node = cluster.grow()
    node.spawn()
    add(context, cluster, node)
    node.wait_ready()


def restart(node: Node) -> None:
    check_equal(node.stop(), 0, f"exit code of node {node.number}")
    node.spawn()
    node.wait_ready()


def have_opened(cluster: Cluster, groups: int) -> None:
    for node in cluster.alive():
        eventually(lambda node=node: f"raft_groups_opened groups={groups}" in node.log(), 60, what=f"node {node.number} opens the Raft groups")


def all_serve(context: Context, cluster: Cluster, groups: int) -> None:
    """Every node votes in so many groups, and each group has its leader."""
    cluster.groups = groups
    everybody = [node.number for node in cluster.nodes]
    eventually(lambda: voters(context, cluster) == everybody, 60, 0.2, what=f"all nodes vote in {groups} groups")
    cluster.balance()


@test(timeout=600)
def nodes_that_joined_lead_once_a_living_cluster_has_more_groups(context: Context) -> None:
    cluster = Cluster(context, tuning=QUICK_TUNING.replace(TUNING, STEADY).replace("cores = 1", "cores = 2")).start()
    load = Load(cluster, retries=True, rate=600)
    for _ in range(2):
        join(context, cluster)
    members = [Member(cluster.bootstrap, "g", ["load"]) for _ in range(2)]
    shared = lambda: settled_generation(context, cluster, "g", 2, 3)  # noqa: E731
    eventually(shared, 60, what="two members share the topic")
    eventually(lambda: min(committed(cluster, "g", "load", 3).values()) > 0, what="they have committed")
    check_equal(cluster.reigns()[3:], [], "groups beyond the first three")

    refused = esctl(context, cluster, "cluster", "raft-groups", "2", code=1)
    check("cannot be reduced (now 3)" in refused, f"fewer groups: {refused}")
    refused = esctl(context, cluster, "cluster", "raft-groups", "1000", code=1)
    check("64 Raft groups at most" in refused, f"too many groups: {refused}")
    said = esctl(context, cluster, "cluster", "raft-groups", "5")
    check("5 configured, 5 in use" in said, f"the result: {said}")
    all_serve(context, cluster, 5)
    check(not any("starting_anew" in node.log() for node in cluster.nodes), "no node has restarted")

    offsets = committed(cluster, "g", "load", 3)
    for node in cluster.nodes:
        check_equal(node.stop(), 0, f"exit code of node {node.number}")
        load.wait_progress(what=f"acknowledgements while node {node.number} is away")
        node.spawn()
        node.wait_ready()
        load.wait_progress()
        eventually(lambda: is_healthy(context, cluster), 60, what="the cluster is healthy after the restart")
        web = Web(web_port(node))
        check_equal(web.ask("GET", "/readyz").status, 200, f"readiness of node {node.number}")
        eventually(lambda web=web: web.get("/api/state")["level"] == "ok", what="the console calls the cluster well")
        before, offsets = offsets, committed(cluster, "g", "load", 3)
        check(all(offsets[p] >= before[p] for p in before), f"committed offsets went back from {before} to {offsets}")
        eventually(shared, 60, what=f"the members are known after the restart of node {node.number}")
    all_serve(context, cluster, 5)
    check_equal(told(context, cluster, "status")["to_do"], "", "what is still to be done")
    console = Web(web_port(cluster[1]))
    eventually(lambda: [group["leader"] for group in console.get("/api/state")["groups"]] == [1, 2, 3, 4, 5], what="leaders in the console")

    # Partitions of new topics go to all groups, and so do more partitions of an old one.
    wide = Load(cluster, topic="wide", partitions=5, retries=True, rate=600)
    check_equal(sorted(cluster.leaders("wide")), [1, 2, 3, 4, 5], "who leads a new topic")
    esctl(context, cluster, "topic", "alter", "load", "--partitions", "5")
    check_equal(sorted(cluster.leaders("load")[3:]), [4, 5], "who leads the partitions that the old topic got")
    wide.run(1)
    load.wait_progress()
    check_equal((load.errors, wide.errors), ([], []), "messages that a client gave up")

    # Where a group is coordinated does not depend on the number of groups.
    load.stop()
    ends = {partition: cluster.end_offset("load", partition) for partition in range(3)}
    eventually(lambda: all(offset >= ends[p] for p, offset in committed(cluster, "g", "load", 3).items()), 60,
               what="the members have committed everything")
    check(coordinator(cluster, "g") in (1, 2, 3), "the consumer group has moved to a group that came later")
    for member in members:
        member.stop()
    stored, duplicates = load.verify()
    check_equal(duplicates, 0, "records that are stored twice")
    context.note(f"{load.count()} acknowledged, {stored} stored, none lost")
    wide.finish()


@test(timeout=600)
def a_node_that_was_away_a_blank_disk_an_old_copy_and_a_new_node_take_the_clusters_number(context: Context) -> None:
    cluster = Cluster(context).start()
    load = Load(cluster, retries=True, rate=300)
    away = cluster[3]
    check_equal(away.stop(), 0, "exit code of node 3")
    copy = f"{away.data_dir}.copy"
    shutil.copytree(away.data_dir, copy)
    esctl(context, cluster, "cluster", "raft-groups", "5")
    have_opened(cluster, 5)
    check("Check that node 3 is up" in told(context, cluster, "raft-groups")["to_do"], "what is to be done")
    load.wait_progress()
    away.spawn()
    away.wait_ready()
    all_serve(context, cluster, 5)
    cluster.create_topic("wide", 5)
    for partition in range(5):
        cluster.produce("wide", partition, [b"kept"])

    blank = cluster[2]
    blank.kill()
    shutil.rmtree(blank.data_dir)
    blank.spawn()
    blank.wait_ready()
    all_serve(context, cluster, 5)

    check_equal(away.stop(), 0, "exit code of node 3")
    shutil.rmtree(away.data_dir)
    shutil.copytree(copy, away.data_dir)
    away.spawn()
    away.wait_ready()
    all_serve(context, cluster, 5)

    cluster.groups = 3  # as the files of the others have it
    join(context, cluster)
    all_serve(context, cluster, 5)
    for partition in range(5):
        check_equal([r.value for r in cluster.read("wide", partition)], [b"kept"], f"wide/{partition}")
    load.finish()


@test(timeout=300)
def a_new_cluster_gets_raft_groups_for_the_cores_of_its_smallest_node(context: Context) -> None:
    cluster = Cluster(context, groups=0, tuning=STEADY.replace("cores = 1", "cores = 8\nidle = 'park'") + "[tuning.wal]\nsegment_bytes = '4MiB'\n")
    cluster[2].config.write_text(cluster[2].config.read_text().replace("cores = 8", "cores = 4"))
    cluster.start().create_topic("first", 6)
    all_serve(context, cluster, 6)
    eventually(lambda: [group["partitions"] for group in cluster[2].groups()] == [1] * 6, what="the first topic uses all Raft groups")
    check(not any("starting_anew" in node.log() for node in cluster.nodes), "no node has restarted")
    for partition in range(6):
        cluster.produce("first", partition, [b"kept"])
    restart(cluster[2])
    all_serve(context, cluster, 6)
    for partition in range(6):
        check_equal([r.value for r in cluster.read("first", partition)], [b"kept"], f"first/{partition}")
    cores = eventually(lambda: Web(web_port(cluster[2])).get("/api/nodes/2").get("data_cores"), what="the console lists the cores")
    check_equal([[group["group"] for group in core["raft_groups"]] for core in cores], [[0, 3], [1], [4], [2, 5]], "the Raft groups of each core")


@test(timeout=300)
def the_cluster_is_healthy_while_added_raft_groups_wait_for_a_node(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY).start()
    obstacle = Path(cluster[3].data_dir, "group-4")
    obstacle.touch()
    code, out, err = run_to_end(context.esctl, "--bootstrap", cluster.bootstrap, "--timeout", "5", "cluster", "raft-groups", "5")
    check(code == 0 and "raft_groups_not_opened" in out, f"cluster raft-groups: {code} {out}{err}")
    check(cluster[3].wait_log("raft_groups_not_opened .*group-4"), "the log names the cause")
    eventually(lambda: is_healthy(context, cluster), 60, what="the cluster is healthy")
    for node in cluster.nodes:
        web = Web(web_port(node))
        check_equal(web.ask("GET", "/readyz").status, 200, f"readiness of node {node.number}")
        eventually(lambda web=web: web.get("/api/state")["level"] == "ok", what="the console reports no problem")
    obstacle.unlink()
    all_serve(context, cluster, 5)


@test()
def added_raft_groups_do_not_take_the_last_disk_space(context: Context) -> None:
    disk = SmallDisk(context, 600)
    server = context.server(data_dir=disk.path / "data")
    server.start("--raft-groups", "1")
    disk.fill(leave_mb=200)
    with server.connect() as client:
        check_equal(client.call("RaiseGroups", 0, {"groups": 2})["error_code"], 0, "the error code")
    check(server.wait_log("raft_groups_not_opened .*MiB of free space"), "the log names the missing space")
    check(not Path(server.data_dir, "group-1").exists(), "the node has written nothing")
    disk.release()
    check(server.wait_log("raft_groups_opened groups=2", 30), "the node retries")


def pledge(node: Node, group: int, founders: list[int]) -> None:
    """As if the node had promised to begin the group with these, a moment ago (docs/formats/incarnation.md)."""
    path = Path(node.data_dir, f"group-{group}", "incarnation")
    head = path.read_bytes()[:20]   # magic, version, incarnation
    own = struct.unpack("<Q", head[12:])[0]
    members = b"".join(struct.pack("<IQ", founder, own if founder == node.number else founder) for founder in founders)
    contents = head + struct.pack("<BI", 0, len(founders)) + members + struct.pack("<I", 0)
    path.write_bytes(contents + struct.pack("<I", crc32c(contents)))


@test(timeout=300)
def a_group_that_waits_for_a_removed_node_begins_without_its_directories(context: Context) -> None:
    cluster = Cluster(context).start()
    check_equal(cluster[3].stop(), 0, "exit code of node 3")
    esctl(context, cluster, "cluster", "raft-groups", "4")
    have_opened(cluster, 4)
    for node in cluster.nodes[:2]:
        check_equal(node.stop(), 0, f"exit code of node {node.number}")
        pledge(node, 3, [1, 2, 3, 4])
        node.spawn()
        node.wait_ready()
    cluster[3].spawn()
    cluster[3].wait_ready()
    for node in cluster.nodes[:2]:
        check(node.wait_log("group_waits .*node 4 was removed during the bootstrap.*remove its directory group-3"), "the log says what to do")
        check_equal(node.stop(), 0, f"exit code of node {node.number}")
        shutil.rmtree(Path(node.data_dir, "group-3"))
        node.spawn()
        node.wait_ready()
    all_serve(context, cluster, 4)


@test()
def a_node_alone_gets_more_groups(context: Context) -> None:
    server = context.start(*QUICK, "--raft-groups", "1")
    code, out, err = run_to_end(context.esctl, "--bootstrap", server.bootstrap, "--timeout", "60", "cluster", "raft-groups", "3")
    check(code == 0 and "3 configured, 3 in use" in out, f"cluster raft-groups: {code} {out}{err}")
    server.stop()
    server.start(*QUICK, "--raft-groups", "1")
    with server.connect() as client:
        check_equal(len(client.call("NodeStatus", 0)["groups"]), 3, "groups after a restart")
    code, out, err = run_to_end(context.esctl, "--bootstrap", server.bootstrap, "cluster", "status")
    check(code == 0, f"cluster status: {code} {out}{err}")
    check("in 3 of 3 Raft groups" in out, f"canary events: {out}")


@test(timeout=300)
def a_survivor_of_a_lost_majority_goes_on_while_new_groups_wait(context: Context) -> None:
    cluster = Cluster(context).start()
    cluster.create_topic("t", 3)
    for partition in range(3):
        cluster.produce("t", partition, [b"acknowledged"])
    check_equal(cluster[3].stop(), 0, "exit code of node 3")
    esctl(context, cluster, "cluster", "raft-groups", "5")
    survivor, *lost = cluster.nodes
    have_opened(cluster, 5)
    for node in cluster.alive():
        check_equal(node.stop(), 0, f"exit code of node {node.number}")
    for node in lost:
        shutil.rmtree(node.data_dir)
    code, out, err = run_to_end(*survivor.command("--force-sole-voter", "e2e"))
    check(code == 0 and "group 4: empty" in out, f"a forced start: {code} {out}{err}")
    for node in cluster.nodes:
        node.spawn()
    for node in cluster.nodes:
        node.wait_ready()
    all_serve(context, cluster, 5)
    for partition in range(3):
        check_equal([r.value for r in cluster.read("t", partition)], [b"acknowledged"], f"t/{partition}")


@test(timeout=300)
def a_node_alone_with_more_groups_grows_into_a_cluster(context: Context) -> None:
    cluster = Cluster(context, groups=1)
    first, *others = cluster.nodes
    member = first.config.read_text()
    first.config.write_text(f"groups = 1\n[kafka]\nlisten = '{first.bootstrap}'\n{cluster.tuning}")
    first.spawn()
    first.wait_ready()
    esctl(context, cluster, "cluster", "raft-groups", "3")
    have_opened(cluster, 3)
    cluster.create_topic("t", 3)
    for partition in range(3):
        cluster.produce("t", partition, [b"alone"])
    identity = told(context, cluster, "status")["cluster_id"]
    check_equal(first.stop(), 0, "exit code of node 1")
    first.config.write_text(member.replace("id = 'e2e'", f"id = '{identity}'"))
    for node in others:  # which are not told how many groups there are
        text = node.config.read_text().replace("id = 'e2e'", f"id = '{identity}'").replace("groups = 1\n", "")
        node.config.write_text(text.replace("[cluster]\n", "[cluster]\njoin = true\n"))
    for node in cluster.nodes:
        node.spawn()
    for node in cluster.nodes:
        node.wait_ready()
    all_serve(context, cluster, 3)
    first.kill()
    for partition in range(3):
        check_equal([r.value for r in cluster.read("t", partition)], [b"alone"], f"t/{partition} without node 1")
