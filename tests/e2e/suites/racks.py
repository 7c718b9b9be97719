"""node.rack, and consumers that fetch from a follower in their rack (KIP-392)."""

import subprocess

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster, Node
from harness.esctl import Esctl
from harness.exposition import Exposition
from harness.programs import debian_program, java_program, python_program
from harness.protocol import fetch_body
from harness.transactions import Transactor
from harness.web import Web, web_port
from suites.console import ADMIN


def set_rack(cluster: Cluster, node: Node, rack: str) -> None:
    cluster.configure(node)
    node.config.write_text(node.config.read_text().replace("[node]\n", f"[node]\nrack = '{rack}'\n"))


def await_racks(cluster: Cluster, wanted: list[str | None]) -> None:
    def known(node: Node) -> bool:
        with node.connect() as client:
            return [broker["rack"] for broker in client.metadata([])["brokers"]] == wanted

    eventually(lambda: all(node.serves() and known(node) for node in cluster.nodes), what=f"all nodes advertise the racks {wanted}")


def start(context: Context) -> Cluster:
    """Node 1 leads the only Raft group."""
    cluster = Cluster(context, tuning=ADMIN + STEADY, groups=1)
    for node in cluster.nodes:
        set_rack(cluster, node, f"zone-{node.number}")
    cluster.start()
    await_racks(cluster, ["zone-1", "zone-2", "zone-3"])
    cluster.create_topic("orders", 1)
    cluster.balance()
    return cluster


def served_as_follower(node: Node) -> float:
    return Exposition(Web(web_port(node)).ask("GET", "/metrics").body.decode()).total("esc_follower_fetched_bytes_total")


@test()
def all_nodes_learn_a_rack_from_the_file_of_its_node(context: Context) -> None:
    cluster = Cluster(context)
    set_rack(cluster, cluster[1], "zone ä")
    cluster.start()
    await_racks(cluster, ["zone ä", None, None])
    cluster[1].stop()
    cluster.configure(cluster[1])
    cluster[2].stop()
    set_rack(cluster, cluster[2], "b")
    for node in cluster.nodes[:2]:
        node.start()
    await_racks(cluster, ["zone ä", "b", None])
    check("zone ä" in Esctl(context, "--bootstrap", cluster.bootstrap)("node", "list"), "esctl node list shows the rack")


@test()
def a_single_node_advertises_its_rack_as_valid_utf_8(context: Context) -> None:
    with context.start("--set", "node.rack=alone\udcff").connect() as client:
        check_equal([broker["rack"] for broker in client.metadata([])["brokers"]], ["alone\\xff"], "the racks")


@test()
def an_incremental_response_names_the_follower(context: Context) -> None:
    cluster = start(context)
    cluster.produce("orders", 0, [b"one"])

    def named_twice() -> bool:
        with cluster[1].connect() as client:
            first = client.call("Fetch", 11, fetch_body("orders", 0, 1, session_epoch=0) | {"rack_id": "zone-2"})
            unchanged = {"session_id": first["session_id"], "session_epoch": 1, "topics": [], "rack_id": "zone-2"}
            second = client.call("Fetch", 11, fetch_body("orders", 0, 1) | unchanged)
        return [topic["partitions"][0]["preferred_read_replica"] for topic in first["topics"] + second["topics"]] == [2, 2]

    eventually(named_twice, what="the full and the incremental response name node 2")


@test(timeout=300)
def stock_consumers_read_from_their_rack_and_survive_its_failure(context: Context) -> None:
    cluster = start(context)
    programs = {"java": java_program("ReadInRack"), "librdkafka": python_program("read_in_rack.py"),
                "old-librdkafka": debian_program("read_in_rack.py")}
    for name, program in programs.items():
        with open(context.dir / name, "w") as out, open(context.dir / f"{name}.log", "w") as errors:
            process = subprocess.Popen([*program, cluster.bootstrap, "orders", "zone-2"], stdout=out, stderr=errors)
        context.defer(process.kill)
    writer = Transactor(cluster, "writer").init()
    values: list[str] = []

    def all_read_one_more(except_for: str = "") -> None:
        values.append(f"{len(values)}-" + "x" * 1000)
        writer.send("orders", [0], b"aborted").abort()
        writer.send("orders", [0], values[-1].encode()).commit()
        for name in programs.keys() - {except_for}:
            eventually(lambda name=name: (context.dir / name).read_text().splitlines() == values, 60, what=f"{name} reads record {len(values)}")

    def await_served_by(node: Node) -> None:
        def serves_all() -> bool:
            before = served_as_follower(node)
            all_read_one_more()
            return served_as_follower(node) - before >= 1000 * len(programs)

        eventually(serves_all, 60, what=f"all consumers fetch from node {node.number}")

    def move(node: Node, rack: str) -> None:
        node.stop()
        set_rack(cluster, node, rack)
        node.start()

    await_served_by(cluster[2])
    check_equal(served_as_follower(cluster[3]), 0, "bytes from the follower in another rack")
    move(cluster[2], "zone-4")
    await_racks(cluster, ["zone-1", "zone-4", "zone-3"])
    all_read_one_more()
    move(cluster[3], "zone-2")
    await_served_by(cluster[3])
    cluster[3].kill()
    all_read_one_more(except_for="old-librdkafka")  # version 2.0.2 waits for the follower to return
    cluster[3].start()
    await_served_by(cluster[3])
    cluster[1].kill()
    all_read_one_more()
