"""Node links and node reports."""

from harness.cases import Context, eventually, test
from harness.cluster import TUNING, Cluster, Node
from harness.exposition import Exposition
from harness.web import Web, web_port
from suites.console import ADMIN


def total(node: Node, metric: str) -> float:
    return Exposition(Web(web_port(node)).ask("GET", "/metrics").body.decode()).total(metric)


def await_counts(nodes: list[Node], links: int, reports: int) -> None:
    eventually(lambda: all((total(node, "esc_node_links"), total(node, "esc_node_reports")) == (links, reports) for node in nodes),
               what=f"each node has {links} node links and {reports} reports")


@test()
def reports_end_with_a_paused_or_stopped_node_and_return_with_it(context: Context) -> None:
    cluster = Cluster(context, tuning=ADMIN + TUNING + "[peer]\ntls = 'require'\n").start()
    first, others = cluster.nodes[0], cluster.nodes[1:]
    await_counts(cluster.nodes, links=2, reports=2)
    first.pause()
    await_counts(others, links=2, reports=1)
    first.resume()
    await_counts(cluster.nodes, links=2, reports=2)
    first.stop()
    await_counts(others, links=1, reports=1)
    first.start()
    await_counts(cluster.nodes, links=2, reports=2)
