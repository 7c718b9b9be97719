"""The archived cluster of an old feature level is finalized under load, gets more nodes, and moves its data to them."""

from harness.archives import Archive
from harness.cases import Context, check, check_equal, eventually, test
from harness.esctl import Esctl
from suites.more_groups import join, restart
from suites.moves import move, operator
from suites.scale_out import add, balanced_groups
from suites.upgrade_traffic import Traffic


def upgrade_and_scale_out(context: Context, release: str) -> None:
    """The cluster gets three more nodes, and loses two of its first nodes."""
    archive = Archive(context, f"{release}/cluster")
    cluster = archive.start()
    traffic = Traffic(cluster)
    esctl = operator(context, cluster)
    archive.finalize()
    traffic.goes_on("after the finalization")
    check_equal(esctl.json("balance")["replication_factor"], None, "the replication factor of a released configuration")
    esctl("balance", "--replicas", "3")
    for _ in range(3):
        node = cluster.grow()
        node.spawn()
        add(esctl, node)
    groups = balanced_groups(cluster, esctl)
    check_equal({len(group["nodes"]) for group in groups if group["partitions"] > 0}, {3}, "the replicas of the partitions")
    check(all(node["partitions"] > 0 for node in esctl.json("balance")["nodes"]), "every node has partitions")
    traffic.goes_on("on six nodes")
    archive.history.verify()

    esctl = Esctl(context, "--bootstrap", cluster.bootstrap)
    for number in (2, 3):
        esctl("node", "remove", "--id", str(number), "--no-wait")
    eventually(lambda: len(esctl.json("node", "list")["nodes"]) == 4, 120, 0.3, "two of the first nodes have left")
    for number in (2, 3):
        check_equal(cluster[number].stop(), 0, f"exit code of node {number}")
    traffic.goes_on("on four nodes")
    archive.resume()
    archive.history.verify()
    traffic.finish()


@test(timeout=600)
def a_cluster_of_release_0_1_0_scales_out(context: Context) -> None:
    upgrade_and_scale_out(context, "0.1.0")


@test(timeout=600, turns=4)
def a_cluster_of_release_0_2_0_scales_out(context: Context) -> None:
    upgrade_and_scale_out(context, "0.2.0")


@test(timeout=600, turns=4)
def a_cluster_of_release_0_3_0_scales_out(context: Context) -> None:
    upgrade_and_scale_out(context, "0.3.0")


@test(timeout=300)
def data_of_release_0_3_0_moves_to_a_new_node(context: Context) -> None:
    archive = Archive(context, "0.3.0/cluster")
    cluster = archive.start()
    join(context, cluster)
    esctl = operator(context, cluster)
    move(cluster, esctl, 1, 4, 2, 3)
    move(cluster, esctl, 1, 1, 4, 2)
    move(cluster, esctl, 0, 4, 3, 2)
    restart(cluster[1])
    archive.history.verify()
