"""Nodes of the last release are upgraded and rolled back as docs/operations.md describes, with real processes of both builds.

The tests read the last release's feature level from its cluster. If the current build has a higher one, they also check that the
finalization locks the last release out.
"""

import re
from pathlib import Path

from harness.archives import Archive
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import TUNING, Cluster, Node
from harness.esctl import FAILURE
from harness.history import History, feature_level
from harness.history.layout import esctl_of
from harness.programs import released
from harness.server import run_to_end
from suites.upgrade_features import LEVEL, OK, check_news, levels, prepare_news
from suites.upgrade_traffic import Traffic

QUICK = (TUNING.replace("[tuning]\n", "[tuning]\nretention_check_interval_ms = 200\n") +
         "[tuning.checkpoint]\ninterval_ms = 500\n[tuning.consumer_groups]\ninitial_rebalance_delay_ms = 100\n")


def install(nodes: list[Node], programs: Path) -> None:
    """Takes effect at the next start."""
    for node in nodes:
        node.binary = str(programs / "escd")


def restart_with(node: Node, programs: Path) -> None:
    check_equal(node.stop(), 0, f"exit code of node {node.number}")
    install([node], programs)
    node.start()
    eventually(node.serves, what=f"node {node.number} serves clients")


def replace(cluster: Cluster, node: Node, programs: Path, traffic: Traffic) -> None:
    """One step of docs/operations.md, "Upgrade"."""
    if node.alive():
        check_equal(node.stop(), 0, f"exit code of node {node.number}")
    traffic.load.wait_progress(what=f"acknowledgements without node {node.number}")
    install([node], programs)
    node.spawn()
    node.wait_ready()
    status = (programs / "esctl", "--bootstrap", cluster.bootstrap, "cluster", "status")
    eventually(lambda: run_to_end(*status)[0] == OK, 60, 0.2, f"the cluster is healthy with node {node.number} as {programs.name}")
    traffic.goes_on(f"with node {node.number} as {programs.name}")


def check_does_not_start(node: Node, old: Path, old_level: int) -> None:
    """The last release names the reason, and changes no file."""
    def files() -> dict[Path, bytes]:
        return {path: path.read_bytes() for path in Path(node.data_dir).rglob("*") if path.is_file() and path.suffix != ".tmp"}

    install([node], old)
    before = files()
    node.spawn()
    check(node.wait() != 0, "the last release starts on newer data")
    check(f"levels up to {old_level}" in node.log(), f"the reason is missing: {node.log_tail()}")
    check(files() == before, "the last release has changed the files")


def check_supported_levels(cluster: Cluster, old: Path, old_level: int) -> None:
    """`esctl cluster upgrade` reports a node's release right after its restart, and does not finalize while a node is too old."""
    supported = {node.number: old_level if node.binary == str(old / "escd") else LEVEL for node in cluster.nodes}
    check_equal(levels(cluster), (old_level, supported), "the feature levels before the finalization")
    too_old = [number for number, level in supported.items() if level < LEVEL]
    if too_old and len(too_old) < len(supported):
        esctl_of(cluster).fails(FAILURE, f"node {too_old[0]} (feature level {old_level})", "cluster", "upgrade", "--finalize")


def check_is_rejected(cluster: Cluster, node: Node, old: Path, traffic: Traffic) -> None:
    """The node has missed the finalization, and starts with the last release."""
    install([node], old)
    node.spawn()
    eventually(lambda: any("too old for the cluster's feature level" in other.log() for other in cluster.nodes if other is not node),
               what=f"a node logs why it rejects node {node.number}")
    check(node.wait_log("peer_refused"), f"node {node.number} does not log the rejection: {node.log_tail()}")
    traffic.goes_on("while a node is too old")
    node.kill()


@test(timeout=400)
def a_cluster_is_upgraded_rolled_back_and_finalized_under_load(context: Context) -> None:
    old, new = released(), context.build_dir
    cluster = Cluster(context, tuning=QUICK)
    install(cluster.nodes, old)
    old_level = feature_level(cluster.start())
    prepare_news(cluster)
    traffic, history = Traffic(cluster), History(cluster)
    history.write("old")
    for programs, name in ((new, "up"), (old, "back"), (new, "again")):
        for node in cluster.nodes:
            replace(cluster, node, programs, traffic)
            check_supported_levels(cluster, old, old_level)
            if node.number == 2:  # both releases lead a Raft group
                history.write(name)
        history.verify()
    check_news(cluster, old_level)

    late = cluster[3]  # a node that is down counts with the release that it ran last
    check_equal(late.stop(), 0, "exit code")
    check(f"Feature level: {LEVEL}" in esctl_of(cluster)("cluster", "upgrade", "--finalize", "--yes"), "the output names the feature level")
    if old_level < LEVEL:
        check_is_rejected(cluster, late, old, traffic)
    replace(cluster, late, new, traffic)
    check_equal(feature_level(cluster), LEVEL, "the feature level")
    check_news(cluster, LEVEL)
    if old_level < LEVEL:
        check_equal(late.stop(), 0, "exit code")  # with a checkpoint of the new feature level
        check_does_not_start(late, old, old_level)
        replace(cluster, late, new, traffic)
    history.write("new")
    history.end_transactions()
    history.verify()
    traffic.finish()
    cluster.stop_all()
    # A node that resynchronizes an idle partition from a snapshot keeps the file of its deleted records until the next write.
    cluster.check_equal_logs(but_for=[".table", "quiet"])


@test(timeout=200)
def a_rolling_upgrade_below_level_4_is_rejected_and_can_be_rolled_back(context: Context) -> None:
    old, archive = released(), Archive(context, "0.4.0/unfinalized-from-0.3.0")
    cluster = archive.cluster
    install(cluster.nodes, old)
    cluster.start()
    node = cluster[2]  # it dials one node, and accepts the connection of another
    check_equal(node.stop(), 0, "exit code")
    install([node], context.build_dir)
    node.start()
    eventually(lambda: all(re.search(rf"peer_refused.*peer={peer}.*upgrade all nodes together", node.log()) for peer in (1, 3)),
               what="the node names the fix")
    check(not node.serves(), "the node serves clients below feature level 4")
    restart_with(node, old)
    archive.check_level()
    archive.verify()

    archive.finalize()
    restart_with(node, context.build_dir)
    archive.verify()


@test(timeout=200)
def a_single_node_is_upgraded_rolled_back_and_finalized(context: Context) -> None:
    old, new = released(), context.build_dir
    cluster = Cluster(context, nodes=1)
    node, history = cluster[1], History(cluster)
    only_at_the_end = QUICK.replace("[tuning.checkpoint]\ninterval_ms = 500", "[tuning.checkpoint]\ninterval_ms = 3600000")
    node.config.write_text(f"groups = 2\n[kafka]\nlisten = '{node.bootstrap}'\n{only_at_the_end}")
    install([node], old)
    old_level = feature_level(cluster.start())
    prepare_news(cluster)
    history.write("old")
    for programs, name in ((new, "up"), (old, "back"), (new, "again")):
        restart_with(node, programs)
        history.write(name)
        history.verify()
    check_news(cluster, old_level)
    esctl_of(cluster)("cluster", "upgrade", "--finalize")
    check_equal(levels(cluster), (LEVEL, {1: LEVEL}), "the feature levels after the finalization")
    check_news(cluster, LEVEL)
    node.kill()  # only the WAL has the new feature level
    if old_level < LEVEL:
        check_does_not_start(node, old, old_level)
    install([node], new)
    cluster.start()
    history.end_transactions()
    history.verify()


@test()
def an_encrypted_datagram_path_works_with_a_node_of_the_last_release(context: Context) -> None:
    cluster = Cluster(context, tuning=TUNING + "[peer]\ntls = 'require'\n[tuning.net]\ndatagram_path = 'udp'\ndatagram_port = 0\n")
    install(cluster.nodes, released())
    cluster.start()
    for node in cluster.nodes[1:]:
        restart_with(node, context.build_dir)
    # A datagram path opens when a probe and its echo have been decrypted.
    for number, peer in ((2, 1), (3, 1), (3, 2)):
        check(cluster[number].wait_log(f"peer_lane_open .*peer={peer} .*encrypted=true", 30), cluster[number].log_tail())
    check(not any("peer_protocol_error" in node.log() for node in cluster.nodes), "a node has rejected the offer of a datagram path")
