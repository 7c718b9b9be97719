"""Nodes without a replica of Raft group 0, and clusters with more than seven nodes."""

import shutil
from pathlib import Path

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster, Load, Node
from harness.esctl import FAILURE, Esctl
from harness.transactions import Reader, Transactor
from harness.web import Web, web_port
from suites.more_groups import is_healthy, join, restart
from suites.moves import force, holders, move, operator, start
from suites.producers import IDEMPOTENT


def topics(node: Node) -> list[str]:
    eventually(node.serves, 60, what=f"node {node.number} serves clients")
    with node.connect() as client:
        return sorted(topic["name"] for topic in client.metadata(None)["topics"] if not topic["name"].startswith("__"))


@test(timeout=600)
def a_cluster_grows_to_nine_nodes_and_gives_up_its_first_ones(context: Context) -> None:
    cluster = Cluster(context, nodes=7, tuning=STEADY).start()
    esctl = operator(context, cluster)
    load = Load(cluster, rate=300, retries=True, settings=IDEMPOTENT)
    esctl.fails(FAILURE, "Raft group 0 is on all nodes", "node", "add", "--id", "8", "--peer", "127.0.0.1:1", "--kafka", "127.0.0.1:2")
    for group, nodes in enumerate(((1, 2, 3), (2, 3, 4), (5, 6, 7))):
        esctl("cluster", "move", str(group), ",".join(map(str, nodes)), "--yes")
    join(context, cluster)
    join(context, cluster)
    esctl.fails(FAILURE, "at most seven replicas", "cluster", "move", "1", "--all")
    esctl.fails(FAILURE, "use esctl cluster split", "cluster", "raft-groups", "6")
    move(cluster, esctl, 0, 8, 9, 7)
    move(cluster, esctl, 1, 3, 4, 9)
    for node in (cluster[3], cluster[8]):  # the configuration of node 3 lacks the controller
        node.kill()
        node.spawn()
        load.wait_progress()
    eventually(lambda: is_healthy(context, cluster), 60, what="the cluster is healthy")

    follower = cluster[1]
    through_follower = Esctl(context, "--bootstrap", follower.bootstrap)
    through_follower("topic", "create", "later", "--partitions", "3")
    Transactor(cluster, "job").init().send("later", range(3), b"kept").commit()
    Reader(cluster).check_ends_as("later", range(3), b"kept")
    check_equal(topics(follower), ["later", "load"], "the topics of a node without any replica")
    check_equal(len(through_follower.json("cluster", "upgrade")["nodes"]), 9, "the nodes with a known feature level")
    eventually(lambda: Web(web_port(follower)).get("/api/state")["level"] == "ok", 60, what="the console reports a healthy cluster")

    def observers() -> list[int]:
        with follower.connect() as client:
            asked = {"topics": [{"name": "__cluster_metadata", "partitions": [{"index": 0}]}]}
            return [each["node_id"] for each in client.call("DescribeQuorum", 1, asked)["topics"][0]["partitions"][0]["observers"]]

    eventually(lambda: observers() == [1, 2, 3, 4, 5, 6], what="the followers are observers of the metadata quorum")
    for node in (cluster[1], cluster[2]):
        esctl("node", "remove", "--id", str(node.number))
        check_equal(node.stop(), 0, f"exit code of node {node.number}")
    check_equal([node["id"] for node in esctl.json("node", "list")["nodes"]], list(range(3, 10)), "the remaining nodes")
    load.wait_progress()
    load.stop()
    _, twice = load.verify()
    check_equal((load.errors, twice), ([], 0), "failed and duplicated records")


@test(timeout=400)
def followers_restart_by_themselves_after_a_forced_reconfiguration(context: Context) -> None:
    cluster, esctl = start(context)
    cluster.create_topic("kept", 3)
    for group, nodes in enumerate(((3, 4, 5), (1, 2, 3), (1, 2, 3))):
        move(cluster, esctl, group, *nodes)
    cluster[3].stop()
    cluster.create_topic("lost", 3)
    for partition in range(3):
        cluster.produce("lost", partition, [b"secret"])
    for node in (cluster[4], cluster[5]):
        node.kill()
        shutil.rmtree(node.data_dir)
    code, said = force(cluster[3], "0", "--start-empty")
    check(code == FAILURE and "cannot start empty" in said, said)
    code, said = force(cluster[3], "0")
    check_equal(code, 0, said)
    for node in cluster.nodes[2:]:
        node.spawn()
    for node in (cluster[1], cluster[2]):
        eventually(lambda node=node: "restarts to load its cluster metadata" in node.log(), 60, what=f"node {node.number} restarts")
    eventually(lambda: is_healthy(context, cluster), 90, what="the cluster is healthy")
    cluster.create_topic("later", 3)
    check_equal(topics(cluster[1]), ["kept", "later"], "the topics of a follower")
    for partition in range(3):
        cluster.produce("later", partition, [b"new"])
        check_equal([record.value for record in cluster.read("later", partition)], [b"new"], f"partition {partition} of the new topic")

    cluster[1].stop()
    code, said = force(cluster[1], "1", "--start-empty")
    check(code == FAILURE and "this replica has data" in said, f"a follower knows the placements: {said}")


@test(timeout=400)
def restored_former_members_of_raft_group_0_give_way(context: Context) -> None:
    cluster, esctl = start(context)
    for group, nodes in enumerate(((1, 2, 3), (3, 4, 5), (3, 4, 5))):
        move(cluster, esctl, group, *nodes)
    restored = cluster.nodes[:2]
    for node in restored:
        node.stop()
        shutil.copytree(node.data_dir, context.dir / f"backup-{node.number}", ignore=shutil.ignore_patterns("*.sock"))
        node.spawn()
        node.wait_ready()
    move(cluster, esctl, 0, 4, 5, 3)
    cluster.create_topic("later", 3)
    for node in restored:
        node.stop()
        shutil.rmtree(node.data_dir)
        Path(context.dir / f"backup-{node.number}").rename(node.data_dir)
    for node in restored:
        node.spawn()
    eventually(lambda: holders(cluster, 0) == [3, 4, 5], 60, what="the restored replicas are deleted")
    restart(cluster[5])
    for node in cluster.nodes:
        check_equal(topics(node), ["later"], f"the topics of node {node.number}")


@test(timeout=400)
def a_follower_that_starts_without_a_controller_still_enforces_acls(context: Context) -> None:
    cluster, esctl = start(context)
    move(cluster, esctl, 0, 3, 4, 5)
    for node in cluster.nodes:
        node.stop()
    (Path(cluster[1].data_dir) / "rights").write_text("on\n")  # as after esctl config set kafka.authorization=on
    for node in cluster.nodes[:2]:
        node.spawn()
        node.wait_ready()
    check_equal(cluster[1].groups(), None, "the status that an anonymous client gets")
    check(cluster[2].groups(), "a node that did not enforce ACLs reports its status")
    for node in cluster.nodes[2:]:
        node.spawn()
    eventually(lambda: is_healthy(context, cluster), 90, what="the cluster is healthy")
