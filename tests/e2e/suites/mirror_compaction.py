"""A mirror protects its copies from compaction that begins by mistake, and reports tombstones that it may have missed."""

import time

from harness import records as rec
from harness.cases import Context, check_equal, eventually, test
from harness.cluster import Cluster
from harness.esctl import FAILURE
from harness.mirrors import Mirror, Site, ask_leaders, await_setting, offsets_of, rows_of, send, try_configure

EAGER = {"segment.bytes": "16384", "min.cleanable.dirty.ratio": "0.01"}


def start(context: Context) -> tuple[Site, Site]:
    return Site(context, "source", more="[tuning.checkpoint]\ninterval_ms = 200\n").start(), Site(
        context, "target", more="[tuning.checkpoint]\ninterval_ms = 200\n").start()


def overwrite(cluster: Cluster, topic: str) -> None:
    """Fills a few segments with values of one key."""
    for _ in range(8):
        send(cluster, topic, 0, [rec.Record(b"hot", b"x" * 8000)], idempotent=False)


def keys_of(cluster: Cluster, topic: str) -> list[bytes | None]:
    return [row[2] for row in rows_of(cluster, topic)[0]]


@test(timeout=400)
def compaction_that_the_source_turns_on_waits_for_the_delay_even_after_the_promotion(context: Context) -> None:
    source, target = start(context)
    source.create_topic("mistake", 1, EAGER)
    source.create_topic("table", 1, EAGER | {"cleanup.policy": "compact"})
    overwrite(source, "mistake")
    mirror = Mirror(source, target).create("--topic", "mistake")
    mirror.check_copy("mistake")
    check_equal(try_configure(source, "mistake", "cleanup.policy", "compact"), 0, "the change of the policy")
    await_setting(target, "mistake", "cleanup.policy", "compact")
    mirror.fails("no topic", "verify", "--topic", "table", code=3)
    mirror("alter", "--topic", "table")
    eventually(lambda: offsets_of(target, "table") == [0], what="the added topic is copied")
    overwrite(source, "table")
    mirror.await_ends("table", [8])
    eventually(lambda: len(keys_of(target, "table")) < 8, 60, what="the other copy is compacted")
    check_equal(len(keys_of(target, "mistake")), 8, "the records of the copy")
    mirror("alter", "--delete-delay", "10s")
    mirror.promote()
    time.sleep(1)
    check_equal(len(keys_of(target, "mistake")), 8, "the records after the promotion")
    eventually(lambda: len(keys_of(target, "mistake")) < 8, 60, what="the promoted topic is compacted")


@test(timeout=400)
def a_copy_that_may_have_missed_a_tombstone_is_reported_and_keeps_copying(context: Context) -> None:
    source, target = start(context)
    for topic, retention in (("brief", "100"), ("long", "86400000")):
        settings = {"cleanup.policy": "compact", "delete.retention.ms": retention, "message.timestamp.type": "LogAppendTime"}
        source.create_topic(topic, 1, EAGER | settings)
        send(source, topic, 0, [rec.Record(b"deleted", b"old")])
    mirror = Mirror(source, target).create()
    mirror.check_copy("brief", "long")
    mirror("pause")
    for topic in ("brief", "long"):
        send(source, topic, 0, [rec.Record(b"deleted", None)])

    def is_compacted() -> bool:
        for topic in ("brief", "long"):
            overwrite(source, topic)
        return b"deleted" not in keys_of(source, "brief") and keys_of(source, "long").count(b"deleted") == 1

    eventually(is_compacted, 90, 0.5, "the source removes the tombstone")
    mirror("resume")
    for topic in ("brief", "long"):
        mirror.await_ends(topic, offsets_of(source, topic))
    status = mirror.await_report(lambda status: status["not_copied"], "the topic is reported")
    check_equal([(each["name"], "delete.retention.ms" in each["reason"]) for each in status["not_copied"]], [("brief", True)], "the report")
    mirror.await_obstacles("topic brief: .*delete.retention.ms.*resync")
    check_equal(mirror.run("verify", "--topic", "brief").returncode, FAILURE, "the exit code of verify")

    check_equal(try_configure(source, "brief", "delete.retention.ms", "86400000"), 0, "the change of the setting")
    mirror("resync", "--topic", "brief", "--yes")
    mirror.promote()
    first = rows_of(target, "brief")[0][0]
    found = ask_leaders(target, "brief", "ListOffsets", 5, {}, [{"index": 0, "timestamp": 1}])
    check_equal((first[2], first[0] > 1, found[0]["offset"] >= first[0]), (b"hot", True, True), "the first record and its lookup by time")
