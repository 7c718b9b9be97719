"""Consumers read past the gaps that compaction leaves, and past aborted ranges that are longer than a fetch response."""

from itertools import pairwise

from harness import records as rec
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.programs import debian_program, go_program
from harness.server import run_to_end
from harness.transactions import Reader, Transactor, visible
from harness.web import Web, web_port
from suites.compaction import COMPACTED
from suites.console import ADMIN
from suites.transaction_clients import ALL, CLIENTS, TUNING
from suites.transaction_tools import on_page

QUICK = ADMIN + TUNING.replace("[tuning]\n", "[tuning]\nretention_check_interval_ms = 200\n") + "[tuning.checkpoint]\ninterval_ms = 200\n"
GAP = 2000
ROUNDS = 3
ABORTED = 20  # batches of 60 kB: more than the 1 MiB that clients fetch from a partition


def start(context: Context) -> Cluster:
    return Cluster(context, nodes=1, tuning=QUICK).start()


def fill(cluster: Cluster, topic: str) -> list[str]:
    """Writes compacted gaps at the ends of segments to partition 0, then an aborted range. Returns the values that remain."""
    cluster.create_topic(topic, len(ALL), COMPACTED | {"segment.bytes": "65536"})
    reader, writer = Reader(cluster), Transactor(cluster, f"{topic}-filler").init()
    cold = [f"cold-{number}-" + "x" * 40_000 for number in range(ROUNDS)]
    for number, value in enumerate(cold):
        writer.send(topic, [0], rec.Record(b"cold-%d" % number, value.encode()))
        writer.send(topic, [0], *[rec.Record(b"hot", b"old")] * (GAP - 1), rec.Record(b"hot", b"new")).commit()
    for _ in range(ABORTED):
        writer.send(topic, [0], rec.Record(b"hot", b"y" * 60_000))
    writer.abort()
    remaining = [*cold, "new"]
    eventually(lambda: reader.values(topic, 0) == [value.encode() for value in remaining], what=f"{topic} is compacted")
    # The client programs write records without keys, and the next aborted range has to stay.
    with cluster[1].connect() as client:
        change = {"type": 2, "name": topic, "configs": [{"name": "cleanup.policy", "operation": 0, "value": "delete"}]}
        answer = client.call("IncrementalAlterConfigs", 1, {"resources": [change], "validate_only": False})
        check_equal(answer["responses"][0]["error_code"], 0, "the policy is changed")
    for _ in range(ABORTED):
        writer.send(topic, [0], b"z" * 60_000)
    writer.abort()
    writer.send(topic, [0], b"after").commit()
    return [*remaining, "after"]


@test()
def a_fetch_from_a_gap_or_an_aborted_range_returns_the_next_record(context: Context) -> None:
    cluster = start(context)
    values, reader = fill(cluster, "orders"), Reader(cluster)
    reader.await_stable("orders", 0)
    records = reader.records("orders", 0)
    check_equal([record.value for record in records], [value.encode() for value in values], "the records")
    for before, record in pairwise(records):
        found, _ = visible(reader.fetch("orders", 0, before.offset + 1), before.offset + 1)
        check_equal([each.offset for each in found[:1]], [record.offset], f"the first record after offset {before.offset}")
    shown = on_page(Web(web_port(cluster[1])), f"at={records[-1].offset - ABORTED - 1}&limit=1&partition=0")
    check_equal([(text[:1], text.endswith(" aborted")) for text in shown], [("z", True)], "the console still shows aborted records")


@test(timeout=600)
def stock_clients_read_a_compacted_topic_with_aborted_transactions(context: Context) -> None:
    """All clients that have transactions with --long, otherwise two."""
    cluster, wrong = start(context), []
    cluster.create_topic("input", 1)
    cluster.produce("input", 0, [b"one", b"two"])
    for name in CLIENTS if context.long else ("kafkajs", "confluent-kafka"):
        expected = [f"0 {value}" for value in fill(cluster, name)] + [f"{partition} {value}" for partition in ALL for value in ("first", "last")]
        code, out, errors = run_to_end(*CLIENTS[name](), cluster.bootstrap, name, timeout=120)
        if code != 0 or sorted(out.splitlines()) != sorted(expected):
            wrong.append(f"{name} ended with {code} and read {[line[:12] for line in out.splitlines()]}: {errors[-500:]}")
    check(not wrong, "\n".join(wrong))


@test(timeout=600, long_only=True)
def clients_without_transactions_reach_the_last_record(context: Context) -> None:
    cluster = start(context)
    values = fill(cluster, "orders")
    Reader(cluster).await_stable("orders", 0)
    programs = {"kcat": ["kcat", "-C", "-e", "-q", "-t", "orders", "-p", "0", "-o", "beginning", "-b"],
                "python3-kafka": debian_program("read_until.py"), "kafka-go": [*go_program("kafka-go"), "read"]}
    for name, program in programs.items():
        code, out, errors = run_to_end(*program, cluster.bootstrap, *([] if name == "kcat" else ["orders", "after"]), timeout=120)
        check_equal(code, 0, f"{name}: {errors[-500:]}")
        check([line for line in out.splitlines() if line in values] == values, f"{name} read {[line[:12] for line in out.splitlines()]}")
