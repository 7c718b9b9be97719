"""Topics with their records, settings, idempotent producers and event ids."""

import random
from typing import Any

from .. import records as rec
from ..cases import check, check_equal, eventually
from ..cluster import Cluster
from ..protocol import RawClient
from .common import MOVING, Contents

# Every setting of release 0.1.0, none as it is by default where there is a choice.
SETTINGS = {
    "cleanup.policy": "compact,delete", "compression.type": "producer", "dedup.id": "header:request-id",
    "dedup.window.bytes": "2097152", "dedup.window.ms": "86400000", "delete.retention.ms": "3600000",
    "max.compaction.lag.ms": "604800000", "max.message.bytes": "100000", "message.timestamp.type": "LogAppendTime",
    "min.cleanable.dirty.ratio": "0.25", "min.compaction.lag.ms": "3600000", "min.insync.replicas": "2",
    "retention.bytes": "1073741824", "retention.ms": "-1", "segment.bytes": "1048576", "segment.ms": "86400000",
    "unclean.leader.election.enable": "false"}
CORRECTED = {"remote.copy.lag.bytes"}  # keys of which a release has told another default than Kafka does
COMPACTED = {"cleanup.policy": "compact", "segment.bytes": "16384", "min.cleanable.dirty.ratio": "0.01"}
EVENTS = {"dedup.window.ms": "86400000", "retention.ms": "-1"}


def send(cluster: Cluster, topic: str, batch: bytes) -> list[int]:
    """Error code and base offset, -1 where nothing stands."""
    def produce(client: RawClient) -> list[int] | None:
        answer = client.produce(topic, 0, batch, timeout_ms=3000)
        code = answer["error_code"]
        return None if code in MOVING else [code, answer["base_offset"] if code == 0 else -1]

    answer: list[int] = cluster.call_leader(topic, 0, produce)
    return answer


def send_once(cluster: Cluster, topic: str, records: list[rec.Record], codec: str = "none") -> None:
    """Also when it has to be sent again: each batch is the first one of a producer of its own."""
    producer = random.SystemRandom().getrandbits(62)
    batch = rec.build_batch(records, codec, base_timestamp=cluster.now_ms(), producer_id=producer, producer_epoch=0, base_sequence=0)
    check_equal(send(cluster, topic, batch)[0], 0, f"a batch for {topic}")


def records_of(cluster: Cluster, topic: str) -> list[rec.Record]:
    """From the first one that is not deleted to the end."""
    def read(client: RawClient) -> list[rec.Record] | None:
        at, end = (client.list_offset(topic, 0, when)["offset"] for when in (-2, -1))
        found: list[rec.Record] = []
        while at < end:
            answer = client.fetch(topic, 0, at, max_wait_ms=100)
            batches = list(rec.batch_headers(answer["records"] or b""))
            if answer["error_code"] != 0 or not batches:
                return None
            found += [record for record in rec.read_batches(answer["records"], compacted=True) if record.offset >= at]
            last = batches[-1][0]
            at = last[0] + last[6] + 1
        return found if end >= 0 else None

    found: list[rec.Record] = cluster.call_leader(topic, 0, read)
    return found


def lines_of(cluster: Cluster, topic: str) -> list[str]:
    """Offset, time, key, value and headers of each record."""
    return [f"{record.offset} {rec.to_line(record)}" for record in records_of(cluster, topic)]


def table_of(cluster: Cluster, topic: str) -> dict[str, str]:
    """What compaction must not change."""
    table: dict[str, str] = {}
    for record in records_of(cluster, topic):
        key = (record.key or b"").decode()
        table.pop(key, None)
        if record.value is not None:
            table[key] = record.value.decode()
    return table


def settings_of(cluster: Cluster, topic: str) -> dict[str, str]:
    def ask(client: RawClient) -> dict[str, str] | None:
        answer = client.call("DescribeConfigs", 4, {"resources": [{"type": 2, "name": topic, "keys": None}]})["results"][0]
        return None if answer["error_code"] in MOVING else {config["name"]: config["value"] for config in answer["configs"]}

    settings: dict[str, str] = cluster.ask(ask)
    return settings


def error_of(cluster: Cluster, topic: str) -> int:
    code: int = cluster.ask(lambda client: client.metadata([topic])["topics"][0]["error_code"])
    return code


def write_records(cluster: Cluster, topic: str) -> None:
    """Keys, values, headers and times of all kinds, in every codec."""
    cluster.create_topic(topic, 1, {"retention.ms": "-1"})
    began = cluster.now_ms() - 100_000
    for number, codec in enumerate(rec.CODECS):
        send_once(cluster, topic, [
            rec.Record(b"key %d" % number, b"value " * number * 100, [("trace", b"\0\xff"), ("nothing", None), ("trace", b"")], began + number),
            rec.Record(None, b"", [], began + 7 * number),
            rec.Record(b"", None, [("\u00fc", b"utf-8")], began)], codec)


def write_trimmed(cluster: Cluster, topic: str) -> None:
    """Its first records are deleted."""
    cluster.create_topic(topic, 1, {"retention.ms": "-1"})
    for number in range(3):
        send_once(cluster, topic, [rec.Record(value=b"%d" % n) for n in range(2 * number, 2 * number + 2)])

    def delete(client: RawClient) -> int | None:
        partitions = [{"index": 0, "offset": 3}]
        answer = client.call("DeleteRecords", 2, {"timeout_ms": 3000, "topics": [{"name": topic, "partitions": partitions}]})
        part = answer["topics"][0]["partitions"][0]
        return part["low_watermark"] if part["error_code"] == 0 else None

    check_equal(cluster.call_leader(topic, 0, delete), 3, "the first record left")


def write_table(cluster: Cluster, topic: str) -> None:
    """More than two segments of it can be compacted."""
    cluster.create_topic(topic, 1, COMPACTED)
    for number in range(40):
        records = [rec.Record(b"%d" % (n * number % 13), b"%03d." % number * 100) for n in range(1, 4)]
        send_once(cluster, topic, [*records, rec.Record(b"gone", b"x" if number < 20 else None)])


def write_producer(cluster: Cluster, topic: str) -> list[Any]:
    """An idempotent producer that began anew, and what may come of it again."""
    cluster.create_topic(topic, 1, {"retention.ms": "-1"})

    def take_id(client: RawClient) -> int | None:
        answer = client.call("InitProducerId", 1, {"transactional_id": None, "transaction_timeout_ms": 0})
        return answer["producer_id"] if answer["error_code"] == 0 else None

    producer: int = cluster.ask(take_id)

    def batch(epoch: int, sequence: int) -> bytes:
        values = [b"epoch %d, %d" % (epoch, sequence + n) for n in range(2)]
        made: bytes = rec.batch_of(values, base_timestamp=cluster.now_ms(), producer_id=producer, producer_epoch=epoch,
                                   base_sequence=sequence)
        return made

    batches = [batch(0, 0), batch(1, 0), batch(1, 2)]
    check_equal([send(cluster, topic, each) for each in batches], [[0, 0], [0, 2], [0, 4]], "batches of an idempotent producer")
    answers = [[47, -1], [0, 2], [0, 4]]
    return [[topic, each.hex(), answer] for each, answer in zip([*batches, batch(1, 6 + 2)], [*answers, [45, -1]], strict=True)]


def write_events(cluster: Cluster, topic: str) -> list[Any]:
    """The answers to some that others send again."""
    cluster.create_topic(topic, 1, EVENTS)
    events = [rec.Record(value=b"event %d" % n, headers=[("event-id", b"id-%d" % n)]) for n in range(6)]
    for codec in ("none", "zstd"):
        send_once(cluster, topic, events[:3] if codec == "none" else events[3:], codec)
    return [[topic, rec.build_batch(again, "lz4", base_timestamp=cluster.now_ms()).hex(), [0, first]]
            for again, first in ((events[1:3], 1), (events[4:], 4), (events, 0))]


def write(cluster: Cluster, name: str) -> Contents:
    topics = {kind: f"{name}.{kind}" for kind in ("records", "trimmed", "set", "table", "producer", "events", "gone")}
    write_records(cluster, topics["records"])
    write_trimmed(cluster, topics["trimmed"])
    write_table(cluster, topics["table"])
    repeats = write_producer(cluster, topics["producer"]) + write_events(cluster, topics["events"])
    insync = str(min(2, len(cluster.nodes)))
    cluster.create_topic(topics["set"], 1, SETTINGS | {"min.insync.replicas": insync})
    send_once(cluster, topics["set"], [rec.Record(b"key", b"value", [("request-id", b"1")], 1)])
    cluster.create_topic(topics["gone"], 1)
    cluster.ask(lambda client: client.delete_topic(topics["gone"])["error_code"] in (0, 3) or None)
    eventually(lambda: error_of(cluster, topics["gone"]) == 3, what="a deleted topic is gone")
    kept = [topics[kind] for kind in ("records", "trimmed", "set", "producer", "events")]
    found: Contents = {
        "records": {topic: lines_of(cluster, topic) for topic in kept},
        "tables": {topics["table"]: table_of(cluster, topics["table"])},
        "settings": {topic: settings_of(cluster, topic) for topic in topics.values() if topic != topics["gone"]},
        "repeats": repeats, "gone": [topics["gone"]]}
    for key, value in SETTINGS.items():
        check_equal(found["settings"][topics["set"]][key], insync if key == "min.insync.replicas" else value, f"{key} as it was set")
    check(len(found["records"][topics["records"]]) == 3 * len(rec.CODECS) and len(found["tables"][topics["table"]]) == 13, "all is there")
    return found


def verify(cluster: Cluster, contents: Contents) -> None:
    """Checks that no record is missing or new, and that the cluster recognizes repeated batches."""
    for topic, batch, answer in contents["repeats"]:
        check_equal(send(cluster, topic, bytes.fromhex(batch)), answer, f"{topic}: a batch that comes again")
    for topic, lines in contents["records"].items():
        check_equal(lines_of(cluster, topic), lines, f"{topic}: records")
    for topic, table in contents["tables"].items():
        check_equal(table_of(cluster, topic), table, f"{topic}: the newest value of each key")
    for topic, settings in contents["settings"].items():
        now = settings_of(cluster, topic)
        known = now.keys() & settings.keys() - CORRECTED  # each release knows more
        check(known >= SETTINGS.keys(), f"{topic}: settings are missing: {now}")
        changed = {key: (settings[key], now[key]) for key in known if now[key] != settings[key]}
        check_equal(changed, {}, f"{topic}: settings that were, and are")
    for topic in contents["gone"]:
        check_equal(error_of(cluster, topic), 3, f"{topic}, which was deleted")
