"""With a replication factor, the cluster places its Raft groups by itself: esctl node add, node remove and balance."""

import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster, Load, Node
from harness.esctl import FAILURE, USAGE, Esctl
from harness.transactions import Reader
from suites.dedup import stock_client, stock_producer
from suites.more_groups import is_healthy
from suites.moves import operator, start
from suites.producers import IDEMPOTENT

TIMEOUT = 5  # the exit code
FACTOR = STEADY + "[tuning.wal]\nsegment_bytes = '4MiB'\n[topics]\ndefault_replication_factor = 3\n"
PARTITIONS = range(18)


def put_in_rack(node: Node) -> None:
    node.config.write_text(node.config.read_text().replace("[node]\n", f"[node]\nrack = 'rack-{node.number % 3}'\n"))


def add(esctl: Esctl, node: Node) -> str:
    return esctl("node", "add", "--id", str(node.number), "--peer", f"{node.host}:{node.peer_port}", "--kafka", node.bootstrap)


def grow(cluster: Cluster, esctl: Esctl) -> None:
    node = cluster.grow()
    put_in_rack(node)
    node.spawn()
    check("run esctl balance" in add(esctl, node), f"the result of adding node {node.number}")


def crash(node: Node) -> None:
    node.kill()
    node.spawn()
    node.wait_ready()


def balanced_groups(cluster: Cluster, esctl: Esctl) -> list[Any]:
    """Waits for the planner and for the deletion of the former replicas."""
    check_equal(esctl.json("balance", "--wait")["state"], "balanced", "the state")
    groups: list[Any] = esctl.json("cluster", "placement")["groups"]

    def holders(group: int) -> set[int]:
        return {node.number for node in cluster.alive() if Path(node.data_dir, f"group-{group}", "incarnation").exists()}

    for group in groups:
        eventually(lambda group=group: holders(group["group"]) == set(group["nodes"]), 60,
                   what=f"only the nodes {group['nodes']} have files of Raft group {group['group']}")
    return groups


def described_factor(cluster: Cluster) -> str:
    with cluster[1].connect() as client:
        asked = {"resources": [{"type": 4, "name": "1", "keys": ["default.replication.factor"]}]}
        return str(client.call("DescribeConfigs", 4, asked)["results"][0]["configs"][0]["value"])


def transact(cluster: Cluster, committed: list[bytes], ended: threading.Event) -> None:
    """librdkafka writes each value to all partitions in one transaction, and aborts every fifth."""
    kafka = stock_client()
    producer = stock_producer(cluster, **{"transactional.id": "scaling", "max.in.flight": 1, "transaction.timeout.ms": 300_000})
    producer.init_transactions(120)
    number = 0
    while not ended.wait(0.1):
        number += 1
        value = b"%d " % number * 200
        try:
            producer.begin_transaction()
            for partition in PARTITIONS:
                producer.produce("ledger", value, partition=partition)
            producer.flush(120)
            if number % 5 != 0:
                producer.commit_transaction(120)
                committed.append(value)
                continue
        except kafka.KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
        producer.abort_transaction(120)


@test(timeout=900)
def a_cluster_grows_to_nine_nodes_and_shrinks_to_five_under_transactions(context: Context) -> None:
    cluster = Cluster(context, tuning=FACTOR)
    for node in cluster.nodes:
        put_in_rack(node)
    esctl = operator(context, cluster.start())
    cluster.create_topic("ledger", len(PARTITIONS))
    eventually(lambda: esctl.json("balance")["replication_factor"] == 3, what="the cluster takes the factor from its files")
    check(all(group["on_all_nodes"] for group in balanced_groups(cluster, esctl)), "three nodes need no placement")
    committed: list[bytes] = []
    ended = threading.Event()
    with ThreadPoolExecutor(1) as pool:
        writer = pool.submit(transact, cluster, committed, ended)

        def goes_on() -> None:
            goal = len(committed) + 2
            eventually(lambda: writer.done() or len(committed) >= goal, 120, what="transactions commit")
            check(not writer.done(), f"the producer has failed: {writer.done() and writer.exception()}")

        try:
            goes_on()
            for _ in range(6):
                grow(cluster, esctl)
            crash(cluster[2])
            groups = balanced_groups(cluster, esctl)
            check_equal([len(group["nodes"]) for group in groups], [5] * 3 + [3] * 9, "the replicas of each Raft group")
            check_equal({len({node % 3 for node in group["nodes"]}) for group in groups}, {3}, "the racks of each Raft group")
            check_equal(sorted(group["nodes"][0] for group in groups[3:]), list(range(1, 10)), "the preferred leaders")
            fullest = max(sum(group["partitions"] for group in groups if node in group["nodes"]) for node in range(1, 10))
            check(fullest <= 0.4 * len(PARTITIONS), f"one node has {fullest} of {len(PARTITIONS)} partitions")
            goes_on()

            esctl = Esctl(context, "--bootstrap", cluster.bootstrap)
            for number in (1, 2, 3):
                esctl("node", "remove", "--id", str(number), "--no-wait")
            crash(cluster[8])
            cluster[7].kill()
            esctl("node", "remove", "--id", "7")
            eventually(lambda: len(esctl.json("node", "list")["nodes"]) == 5, 120, 0.3, "four nodes have left")
            for number in (1, 2, 3):
                check_equal(cluster[number].stop(), 0, f"exit code of node {number}")
            check_equal({node for group in balanced_groups(cluster, esctl) for node in group["nodes"]}, {4, 5, 6, 8, 9}, "the used nodes")
            goes_on()
        finally:
            ended.set()
    writer.result()
    for partition in PARTITIONS:
        Reader(cluster).await_stable("ledger", partition)
        check(Reader(cluster).values("ledger", partition) == committed, f"partition {partition} has other records than were committed")
    context.note(f"{len(committed)} transactions; the fullest of nine nodes had {fullest} of {len(PARTITIONS)} partitions")


@test()
def kafka_tools_see_no_higher_factor_than_the_number_of_nodes(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY)
    esctl = operator(context, cluster.start())
    esctl("config", "set", "default.replication.factor=5")
    check_equal(esctl.json("balance")["replication_factor"], 5, "the factor of the cluster")
    check_equal(described_factor(cluster), "3", "the factor that Kafka tools see")


@test(timeout=600)
def a_cluster_without_a_factor_gets_one_and_rebuilds_a_dead_node(context: Context) -> None:
    cluster, esctl = start(context)
    load = Load(cluster, partitions=10, rate=300, retries=True, settings=IDEMPOTENT)
    check("has no replication factor" in esctl("balance"), esctl("balance"))
    esctl.fails(USAGE, "--replicas", "balance", "--replicas", "4")
    esctl.fails(FAILURE, "to confirm, run esctl balance --replicas 3", "config", "set", "default.replication.factor=3")
    esctl.fails(FAILURE, "add --yes", "balance", "--replicas", "3")
    esctl("config", "set", "balance=off")
    check_equal(esctl.json("balance", "--replicas", "3", "--yes", "--wait")["state"], "paused", "the state with balance=off")
    esctl("config", "remove", "balance")
    check_equal([len(group["nodes"]) for group in balanced_groups(cluster, esctl)], [5] * 3 + [3] * 5, "the replicas of each Raft group")
    esctl("topic", "create", "later", "-r", "3")
    check_equal(described_factor(cluster), "3", "the factor that Kafka tools see")
    esctl.fails(FAILURE, "this cluster has 5 nodes", "topic", "create", "six", "-r", "6")
    esctl.fails(FAILURE, "gives this Raft group 3 replicas", "cluster", "move", "4", "--all")

    cluster[2].kill()
    Esctl(context, "--bootstrap", cluster[1].bootstrap, timeout=3).fails(TIMEOUT, "", "balance", "--wait")
    eventually(lambda: "node 2 is down" in (esctl.json("balance")["activity"] or ""), what="the cluster waits for the node")
    esctl("config", "set", "balance.delay.ms=2000")
    eventually(lambda: all(2 not in group["voters"] and not group["moving"] and group["leader"]
                           for group in esctl.json("cluster", "placement")["groups"][3:]), 90, 0.3, "the replicas are rebuilt")
    esctl("config", "remove", "balance.delay.ms")
    esctl("node", "remove", "--id", "2")
    cluster[3].kill()  # each partition has three replicas again, so it survives a second failure
    load.wait_progress()
    cluster[3].spawn()
    balanced_groups(cluster, esctl)
    esctl("node", "remove", "--id", "5")
    esctl.fails(FAILURE, "first add one", "node", "remove", "--id", "4")
    cluster[5].stop()
    eventually(lambda: is_healthy(context, cluster), 60, what="the cluster is healthy")
    load.stop()
    _, twice = load.verify()
    check_equal((load.errors, twice), ([], 0), "failed and duplicated records")
