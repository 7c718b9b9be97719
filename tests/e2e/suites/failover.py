"""The rows of docs/reference/failures.md whose reaction is that of the real process. tests/failover has the other rows."""

import shutil
from pathlib import Path

from harness.cases import Context, check, check_equal, test
from harness.cluster import Cluster, Node


def stopped_node_of_a_cluster(context: Context) -> tuple[Cluster, Node]:
    cluster = Cluster(context, groups=1).start()
    cluster.create_topic("t", 1)
    cluster.produce("t", 0, [b"acknowledged"])
    cluster.settle()
    check_equal(cluster[3].stop(), 0, "the exit code after SIGTERM")
    return cluster, cluster[3]


def check_refused(node: Node, text: str) -> None:
    check_equal(node.spawn().wait(), 1, f"the exit code: {node.log_tail()}")
    check(text in node.log(), f"the log does not say {text!r}: {node.log_tail()}")


def check_rejoins_with_its_data(cluster: Cluster, node: Node) -> None:
    node.spawn().wait_ready()
    cluster.settle()
    check(" group_incarnation " not in node.log(), f"the node has begun without its data: {node.log_tail()}")
    check_equal([record.value for record in cluster.read("t", 0)], [b"acknowledged"], "the records")


@test()
def a_node_with_the_wrong_wal_dir_exits_with_1(context: Context) -> None:
    cluster, node = stopped_node_of_a_cluster(context)
    correct = node.config.read_text()
    node.config.write_text(f"wal_dir = '{context.dir / 'unmounted'}'\n{correct}")
    check_refused(node, "wal_dir")
    node.config.write_text(correct)
    check_rejoins_with_its_data(cluster, node)


@test()
def a_node_with_the_data_directory_of_another_node_or_cluster_exits_with_1(context: Context) -> None:
    cluster, node = stopped_node_of_a_cluster(context)
    check_equal(cluster[2].stop(), 0, "the exit code after SIGTERM")
    own = node.data_dir
    node.data_dir = str(shutil.copytree(Path(cluster[2].data_dir), context.dir / "copy"))
    check_refused(node, "belongs to node 2")
    node.data_dir = own
    cluster.configure(node, cluster_id="other")
    check_refused(node, "belongs to cluster e2e")
    cluster.configure(node)
    check_rejoins_with_its_data(cluster, node)
