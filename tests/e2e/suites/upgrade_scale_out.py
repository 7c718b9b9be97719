"""A cluster of each release is upgraded, gets three more nodes, and loses two of its first nodes."""

from harness import history
from harness.cases import Context, check, check_equal, eventually, test
from harness.esctl import FAILURE, Esctl
from harness.programs import released
from suites.moves import operator
from suites.scale_out import add, balanced_groups
from suites.upgrade import Traffic, replace, start_with


def upgrade_and_scale_out(context: Context, version: str) -> None:
    cluster = start_with(context, released(version))
    traffic = Traffic(cluster)
    contents = history.write(cluster, "old")
    for node in cluster.nodes:
        replace(context, cluster, node, context.build_dir, traffic)
    esctl = operator(context, cluster)
    esctl.fails(FAILURE, "esctl cluster upgrade --finalize", "balance", "--replicas", "3")
    esctl("cluster", "upgrade", "--finalize")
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
    history.check_contents(cluster, contents)

    esctl = Esctl(context, "--bootstrap", cluster.bootstrap)
    for number in (2, 3):
        esctl("node", "remove", "--id", str(number), "--no-wait")
    eventually(lambda: len(esctl.json("node", "list")["nodes"]) == 4, 120, 0.3, "two of the first nodes have left")
    for number in (2, 3):
        check_equal(cluster[number].stop(), 0, f"exit code of node {number}")
    traffic.goes_on("on four nodes")
    history.check_contents(cluster, contents)
    traffic.finish()


@test(timeout=600)
def a_cluster_of_the_first_release_scales_out(context: Context) -> None:
    upgrade_and_scale_out(context, "0.1.0")


@test(timeout=600)
def a_cluster_of_the_second_release_scales_out(context: Context) -> None:
    upgrade_and_scale_out(context, "0.2.0")


@test(timeout=600)
def a_cluster_of_the_last_release_scales_out(context: Context) -> None:
    upgrade_and_scale_out(context, "0.3.0")
