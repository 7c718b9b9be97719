"""A mirror copies a real Kafka. A start of Kafka takes much CPU time, so one test runs all regular checks against one broker."""

import random
from collections.abc import Iterable
from pathlib import Path

from harness import records as rec
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster, Load
from harness.kafka import CLUSTER_ID, KafkaCluster
from harness.mirrors import (
    EARLIEST,
    Mirror,
    Site,
    await_setting,
    numbered,
    offsets_of,
    rows_of,
    scram,
    send,
    settings_of,
    topics_of,
    try_add_partitions,
    try_commit,
    try_configure,
    try_delete_records,
    values_of,
)
from harness.programs import debian_program, go_program
from harness.server import run_to_end
from harness.transactions import Reader, Transactor
from suites.groups import Member
from suites.transaction_clients import ALL, CLIENTS

COMPACTED = {"cleanup.policy": "compact", "segment.ms": "60000", "min.cleanable.dirty.ratio": "0"}
SETTINGS = {"retention.ms": "123456789", "retention.bytes": "987654321", "min.compaction.lag.ms": "5000", "compression.type": "gzip"}
PLAIN_READERS = {
    "kcat": lambda bootstrap, topic: ["kcat", "-C", "-e", "-q", "-t", topic, "-p", "0", "-o", "beginning", "-b", bootstrap],
    "python3-kafka": lambda bootstrap, topic: [*debian_program("read_until.py"), bootstrap, topic, "after"],
    "kafka-go": lambda bootstrap, topic: [*go_program("kafka-go"), "read", bootstrap, topic, "after"],
}
SHOW_MARKERS = ("kafka-go", "python3-kafka")  # these clients return transaction markers and fillers as records
MARKER = "\0" * 6  # the value of such a record


def write_gaps(kafka: Cluster, topic: str, codecs: Iterable[str], tombstone: bool = False) -> list[bytes | None]:
    """Lets Kafka remove whole batches, and the start, middle and end of other batches, in partition 0. Returns the values that remain."""
    kafka.create_topic(topic, len(ALL), COMPACTED)
    hot, writer = [rec.Record(b"hot", b"old")] * 100, Transactor(kafka, f"{topic}-writer").init()
    remaining: list[rec.Record] = []
    for codec in codecs:
        first, second = numbered(codec, 2)
        send(kafka, topic, 0, hot, idempotent=False)
        send(kafka, topic, 0, [*hot, first, *hot, second, *hot], codec)
        remaining += [first, second]
    send(kafka, topic, 0, hot)  # Kafka keeps the last batch of a producer as an empty batch
    writer.send(topic, [0], rec.Record(b"hot", b"aborted")).abort()
    last = [rec.Record(b"hot", b"new"), *([rec.Record(b"deleted", None)] if tombstone else [])]
    writer.send(topic, [0], rec.Record(b"deleted" if tombstone else b"hot", b"old"), *last).commit()
    Reader(kafka).await_stable(topic, 0)
    # Kafka closes the active segment when a timestamp exceeds the segment's first timestamp by segment.ms.
    newest = rec.Record(b"newest", b"newest", timestamp=rec.now_ms() + 120_000)
    send(kafka, topic, 0, [newest])
    values = [record.value for record in (*remaining, *last, newest)]
    eventually(lambda: values_of(kafka, topic) == values, 60, 0.2, f"Kafka compacts {topic}")
    return values


def write_for_client(kafka: Cluster, topic: str) -> list[str]:
    """Appends an aborted range that is longer than a fetch response to the gaps. Returns the values that a consumer must read."""
    values = write_gaps(kafka, topic, ("none", "gzip"))  # some clients need a plugin for the other codecs
    check_equal(try_configure(kafka, topic, "cleanup.policy", "delete"), 0, "the change of the policy")  # the programs write no keys
    await_setting(kafka, topic, "cleanup.policy", "delete")
    writer = Transactor(kafka, f"{topic}-writer").init()
    for _ in range(20):
        writer.send(topic, [0], rec.Record(b"aborted", b"z" * 60_000))
    writer.abort()
    writer.send(topic, [0], rec.Record(b"after", b"after")).commit()
    return [*(value.decode() for value in values if value), "after"]


def check_clients(context: Context, kafka: Cluster, names: Iterable[str]) -> None:
    """The clients with transactions also write, so they read the copy after a forced promotion, which adds a long filler."""
    target, wrong = Site(context, "for-clients").start(), []  # one node, because some clients give up when a leader changes
    expected = {name: write_for_client(kafka, f"client-{name}") for name in names}
    mirror = Mirror(kafka, target).create("--topic", "client-*")
    mirror.check_copy(*(f"client-{name}" for name in expected))
    for name in expected.keys() & PLAIN_READERS.keys():
        code, out, errors = run_to_end(*PLAIN_READERS[name](target.bootstrap, f"client-{name}"), timeout=120)
        lines = out.splitlines()
        if name in SHOW_MARKERS:
            from_kafka = run_to_end(*PLAIN_READERS[name](kafka.bootstrap, f"client-{name}"), timeout=120)[1].splitlines()
            check(MARKER in from_kafka, f"{name} skips Kafka's markers, so it must skip fillers too")
            lines = [line for line in lines if line != MARKER]
        if code != 0 or lines != expected[name]:
            wrong.append(f"{name} ended with {code} and read {[line[:12] for line in lines]}: {errors[-500:]}")
    mirror("promote", "--force", "--yes")
    target.create_topic("input", 1)
    target.produce("input", 0, [b"one", b"two"])
    for name in expected.keys() & CLIENTS.keys():
        eventually(lambda name=name: min(offsets_of(target, f"client-{name}")) >= 10_000_000, what="the promotion reaches each partition")
        wanted = [f"0 {value}" for value in expected[name]] + [f"{partition} {value}" for partition in ALL for value in ("first", "last")]
        code, out, errors = run_to_end(*CLIENTS[name](), target.bootstrap, f"client-{name}", timeout=120)
        if code != 0 or sorted(out.splitlines()) != sorted(wanted):
            wrong.append(f"{name} ended with {code} and read {[line[:14] for line in out.splitlines()]}: {errors[-500:]}")
    check(not wrong, "\n".join(wrong))


def write_history(kafka: Cluster) -> list[str]:
    """Writes the topics that exist before the mirror, and returns their names."""
    kafka.create_topic("codecs", len(rec.CODECS))
    for partition, codec in enumerate(rec.CODECS):
        send(kafka, "codecs", partition, [*numbered(codec, 50), rec.Record(None, None), rec.Record(b"", b"")], codec)
    kafka.create_topic("trimmed", len(rec.CODECS) + 2)
    for partition, (codec, start) in enumerate([*((codec, 14) for codec in rec.CODECS), ("none", 20), ("none", 30)]):
        for batch in range(3):
            send(kafka, "trimmed", partition, numbered(f"batch-{batch}", 10), codec)
        check_equal(try_delete_records(kafka, "trimmed", partition, start), 0, "DeleteRecords")
    kafka.create_topic("orders", 2)
    first, second = (Transactor(kafka, f"version-{version}", version).init() for version in (1, 2))
    for commits, aborts in ((first, second), (second, first)):
        for step in range(2):
            commits.send("orders", [0, 1], *numbered(f"committed-{step}", 3))
            aborts.send("orders", [0, 1], *numbered("aborted", 3))
            send(kafka, "orders", 0, numbered("plain", 2))
        commits.commit()
        aborts.abort()
    second.send("orders", [1], b"aborted at the end").abort()
    for partition in range(2):
        Reader(kafka).await_stable("orders", partition)
    write_gaps(kafka, "compacted", rec.CODECS, tombstone=True)
    kafka.create_topic("append-time", 1, {"message.timestamp.type": "LogAppendTime"})
    for codec in ("none", "zstd"):
        send(kafka, "append-time", 0, [rec.Record(value=b"old", timestamp=1000 + n) for n in range(5)], codec)
    check_equal(try_delete_records(kafka, "append-time", 0, 2), 0, "DeleteRecords")
    kafka.create_topic("large", 1, {"max.message.bytes": str(8 << 20)})
    for value in (b"before", random.Random(1).randbytes(5 << 20), b"after"):
        send(kafka, "large", 0, [rec.Record(value=value)])
    kafka.create_topic("configured", 1, SETTINGS)
    send(kafka, "configured", 0, numbered("recompressed", 5))
    check_equal(try_commit(kafka, "idle", "orders", {0: 3, 1: 6}, "metadata of the application"), 0, "OffsetCommit")
    return ["append-time", "codecs", "compacted", "configured", "large", "orders", "trimmed"]


def check_history(mirror: Mirror, topics: list[str]) -> None:
    kafka, target = mirror.source, mirror.target
    check_equal((mirror.created["source_cluster_id"], sorted(mirror.created["topics"])), (CLUSTER_ID, topics), "the result of the creation")
    mirror.check_copy(*topics)
    check_equal(topics_of(target), set(topics), "the topics")
    eventually(lambda: offsets_of(target, "trimmed", EARLIEST) == offsets_of(kafka, "trimmed", EARLIEST), what="the log start offsets are equal")
    uncommitted = Reader(target).values("orders", 1, committed=False)
    check_equal(uncommitted, values_of(kafka, "orders", 1), "the records of a read_uncommitted consumer")
    for topic, settings in (("configured", SETTINGS), ("compacted", {"cleanup.policy": "compact"}), ("large", {"max.message.bytes": str(8 << 20)}),
                            ("append-time", {"message.timestamp.type": "LogAppendTime"})):
        copied = settings_of(target, topic)
        check_equal({key: copied[key] for key in settings}, settings, f"the settings of {topic}")
    mirror.check_groups("idle")
    check_equal(mirror.await_healthy()["missed"], 0, "the missed offsets")


def check_changes(mirror: Mirror) -> None:
    kafka = mirror.source
    check_equal([try_configure(kafka, "configured", "retention.ms", "234567890"), try_configure(kafka, "configured", "retention.bytes", None)],
                [0, 0], "the changes of the settings")
    check(try_add_partitions(kafka, "configured", 3) in (0, 37), "CreatePartitions")  # a retry gets INVALID_PARTITIONS (37)
    eventually(lambda: len(kafka.leaders("configured")) == 3, what="Kafka has the partitions")
    send(kafka, "configured", 2, numbered("added", 5))
    mirror.check_copy("configured")
    await_setting(mirror.target, "configured", "retention.ms", "234567890")
    await_setting(mirror.target, "configured", "retention.bytes", "-1")


def check_open_transaction(mirror: Mirror) -> None:
    kafka, stable = mirror.source, offsets_of(mirror.source, "orders")[0]
    writer = Transactor(kafka, "slow").init().send("orders", [0], b"open")
    send(kafka, "orders", 0, numbered("behind", 2))
    mirror.await_ends("orders", [stable, send(kafka, "orders", 1, numbered("elsewhere", 2)) + 2])
    mirror.await_obstacles(".*topic orders: .*open transaction")
    check_equal(offsets_of(mirror.target, "orders")[0], stable, "the end of the partition with the open transaction")
    writer.commit()
    Reader(kafka).await_stable("orders", 0)
    mirror.check_copy("orders")


def replace_in_segment(kafka: Cluster, old: bytes, new: bytes) -> None:
    with (Path(kafka[1].data_dir) / "damaged-0" / f"{0:020}.log").open("r+b") as file:
        file.seek(file.read().index(old))
        file.write(new)


def check_damaged_batch(mirror: Mirror) -> None:
    """Kafka serves a batch from its file without checking it."""
    kafka, target = mirror.source, mirror.target
    kafka.create_topic("damaged", 1)
    send(kafka, "damaged", 0, numbered("before", 2))
    mirror.check_copy("damaged")
    skip = ("skip", "--topic", "damaged", "--partition", "0")
    mirror.fails("has not stopped", *skip, "--to", "5", "--yes")
    mirror("pause")
    target.settle()  # every node knows the pause
    for label in ("rotten", "after"):
        send(kafka, "damaged", 0, numbered(label, 3))
    replace_in_segment(kafka, b"rotten", b"Rotten")
    mirror("resume")
    mirror.await_stop("damaged", "offset 2 has a wrong checksum.*skip --to 5")
    mirror.fails("not beyond the end", *skip, "--to", "9", "--yes")
    mirror.fails("--yes", *skip, "--to", "5")
    mirror(*skip, "--to", "5", "--yes")
    mirror.await_ends("damaged", [8])
    check_equal([row[0] for row in rows_of(target, "damaged")[0]], [0, 1, 5, 6, 7], "the offsets of the records")
    mirror.await_report(lambda status: (status["missed"], status["problems"]) == (3, []), "three offsets are missed")
    replace_in_segment(kafka, b"Rotten", b"rotten")  # or Kafka would truncate the log after a kill


def check_kills(mirror: Mirror, load: Load) -> None:
    kafka, target = mirror.source, mirror.target

    def copying_continues() -> None:
        load.wait_progress(timeout=90)
        mirror.await_ends("load", offsets_of(kafka, "load"))

    copying_continues()
    for node in target.nodes:
        node.kill()
        copying_continues()
        if node.number == 2:
            kafka[1].kill()
            mirror.await_source_error("")
            kafka.start()
        node.start()
        copying_continues()


def check_cutover(mirror: Mirror, load: Load) -> None:
    kafka, target = mirror.source, mirror.target
    before = Member(kafka.bootstrap, "billing", ["load"])
    eventually(lambda: len({partition for _, partition, _, _ in list(before.received)}) == 3, 60, what="the consumer reads each partition")
    mirror.await_obstacles("topic load: ", "group billing: .*members")
    mirror.fails("", "promote")
    before.stop()
    load.wait_progress()  # the consumer group has to read these records from the copy
    load.stop()
    check_equal(mirror.promote()["gap"], 0, "the gap of a clean promotion")
    mirror.await_report(lambda status: status["state"] == "promoted", "the mirror is promoted")
    mirror.check_copy("load")
    mirror.check_groups("billing", "idle")
    check_equal((load.verify()[1], load.errors), (0, []), "duplicated and failed records")
    ends = offsets_of(target, "load")
    target.settle()  # every node knows the promotion
    check_equal(try_commit(target, "idle", "orders", {0: 4}), 0, "a commit of a promoted consumer group")
    code, _, errors = run_to_end("sh", "-c", 'seq 300 | kcat -P -b "$0" -t load -p 1 -X enable.idempotence=true', target.bootstrap)
    check_equal(code, 0, f"the producer that continues: {errors}")
    check_equal(offsets_of(target, "load"), [ends[0], ends[1] + 300, ends[2]], "the end offsets after the cutover")
    stored = [("load", partition, row[0], row[3]) for partition, rows in enumerate(rows_of(target, "load")) for row in rows]
    after = Member(target.bootstrap, "billing", ["load"])
    eventually(lambda: len(before.received) + len(after.received) >= len(stored), 90, what="the consumer group reads the remaining records")
    after.stop()
    check(sorted(before.received + after.received) == stored, "the consumer group has missed or repeated records")


@test(timeout=900)
def a_kafka_is_copied_through_kills_and_its_applications_move_here(context: Context) -> None:
    kafka = KafkaCluster(context).start()
    topics = write_history(kafka)
    target = Site(context, "target", 3).start()
    file = target.write_credentials("kafka", kafka.sasl_bootstrap, "security.protocol=SASL_PLAINTEXT", *scram(kafka.USER, kafka.PASSWORD))
    mirror = Mirror(kafka, target).create("--credentials", "kafka", address=kafka.sasl_bootstrap)
    check_history(mirror, topics)
    check_changes(mirror)
    check_open_transaction(mirror)
    report = mirror("verify", "--source-config", file)
    check_equal((report["equal"], report["differences"]), (True, []), "the result of verify")
    check_damaged_batch(mirror)
    for option, cause in (("--users", "esctl user import"), ("--reverse", "needs an escd cluster"), ("--acls", "no authorizer")):
        Mirror(kafka, target, "other").fails(cause, "create", "--from", kafka.bootstrap, "--open", option)
    # With several requests in flight, librdkafka 2.0 can fail with a fatal sequence error while Kafka starts.
    load = Load(kafka, rate=200, retries=True, settings={"enable.idempotence": True, "max.in.flight.requests.per.connection": 1,
                                                         "message.timeout.ms": 0, "linger.ms": 20})
    check_kills(mirror, load)
    check_cutover(mirror, load)
    mirror.check_copy(*topics)
    check_clients(context, kafka, ("kcat", "kafkajs", "confluent-kafka"))


@test(timeout=900, long_only=True)
def every_client_reads_a_copy_with_fillers_and_extended_batches(context: Context) -> None:
    check_clients(context, KafkaCluster(context).start(), [*PLAIN_READERS, *CLIENTS])
