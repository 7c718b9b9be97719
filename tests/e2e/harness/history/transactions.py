"""Committed, aborted and open transactions, with their records and offsets."""

from ..cases import check, check_equal
from ..cluster import Cluster
from ..transactions import Reader, Transactor
from .common import Contents

PARTITIONS = range(3)
TIMEOUT_MS = 900_000  # the highest that a node accepts by default
UNSTABLE_OFFSET_COMMIT = 88


def write_ended(cluster: Cluster, name: str) -> list[int]:
    """Commits one transaction and aborts another. Returns the producer id and the epoch."""
    cluster.create_topic(name, 1, {"retention.ms": "-1"})
    writer = Transactor(cluster, name).init()
    writer.send(name, [0], b"committed").offset(name, name, 1).commit()
    writer.send(name, [0], b"aborted").offset(name, name, 2).abort()
    Reader(cluster).await_stable(name, 0)
    return [writer.producer, writer.epoch]


def verify_ended(cluster: Cluster, name: str, producer: int, epoch: int) -> None:
    reader = Reader(cluster)
    reader.check_ends_as(name, [0], b"committed")
    check_equal(reader.stable_offset(name, name), 1, f"{name}: the offset of the transaction that committed")
    heir = Transactor(cluster, name).init()
    check(heir.producer == producer and heir.epoch > epoch, f"{name}: producer {heir.producer}, epoch {heir.epoch} after {producer}, {epoch}")


def write_open(cluster: Cluster, name: str) -> Contents:
    """Opens a transaction with each version of the protocol. `name` is the topic, and the prefix of the ids and consumer groups."""
    cluster.create_topic(name, len(PARTITIONS), {"retention.ms": "-1"})
    writers = [Transactor(cluster, f"{name}-{version}", version, TIMEOUT_MS).init() for version in (1, 2)]
    for writer in writers:
        writer.send(name, PARTITIONS, b"first of %d" % writer.version).offset(writer.name, name, 7)
    return {"topic": name, "writers": [[writer.name, writer.version, writer.producer, writer.epoch] for writer in writers]}


def verify_open(cluster: Cluster, contents: Contents) -> None:
    reader, topic = Reader(cluster), contents["topic"]
    for partition in PARTITIONS:
        check_equal(reader.list_offset(topic, partition), 0, f"{topic}/{partition}: the last stable offset")
        check_equal(reader.values(topic, partition, committed=False), [b"first of 1", b"first of 2"], f"{topic}/{partition}: undecided records")
    for name, *_ in contents["writers"]:
        check_equal(reader.group_offset(name, topic)[0], UNSTABLE_OFFSET_COMMIT, f"{name}: the error for an undecided offset")


def end_open(cluster: Cluster, contents: Contents, committing_version: int) -> None:
    """The producers continue their transactions. Then one commits, and the other aborts."""
    topic = contents["topic"]
    for name, version, producer, epoch in contents["writers"]:
        writer = Transactor(cluster, name, version)
        writer.producer, writer.epoch = producer, epoch
        writer.sequences.update((topic, partition) for partition in PARTITIONS)
        writer.send(topic, PARTITIONS, b"second of %d" % version)
        check_equal(writer.try_end(version == committing_version), 0, f"{name} ends its transaction")
    contents["committed"] = committing_version


def verify_resumed(cluster: Cluster, contents: Contents) -> None:
    reader, topic, committed = Reader(cluster), contents["topic"], contents["committed"]
    reader.check_ends_as(topic, PARTITIONS, b"first of %d" % committed, b"second of %d" % committed)
    for name, version, *_ in contents["writers"]:
        check_equal(reader.stable_offset(name, topic), 7 if version == committed else -1, f"{name}: the offset after the transaction")


def write(cluster: Cluster, name: str, level: int) -> Contents:
    if level < 3:
        return {}
    ended = f"{name}.transactions"
    return {"transactions": {ended: write_ended(cluster, ended)}, "open_transactions": [write_open(cluster, f"{name}.open")]}


def verify(cluster: Cluster, contents: Contents) -> None:
    for name, (producer, epoch) in contents.get("transactions", {}).items():
        verify_ended(cluster, name, producer, epoch)
    for each in contents.get("open_transactions", []):
        (verify_resumed if "committed" in each else verify_open)(cluster, each)


def end(cluster: Cluster, parts: list[Contents]) -> None:
    for number, each in enumerate(each for contents in parts for each in contents.get("open_transactions", [])):
        end_open(cluster, each, 1 + number % 2)
