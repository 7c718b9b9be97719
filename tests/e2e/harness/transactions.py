"""A transactional producer and a read-committed reader of raw requests: a test chooses every step, and sees every answer."""

import collections
import struct
import time
from collections.abc import Callable, Iterable
from typing import Any

from . import records as rec
from .cases import check, check_equal
from .cluster import Cluster, Node
from .patience import Patience
from .protocol import ProtocolError, RawClient, fetch_body, produce_body

Body = dict[str, Any]
GROUP, TRANSACTION = 0, 1  # what has a coordinator
TRANSACTIONAL, CONTROL = 0x10, 0x20
ABORT_KEY = struct.pack(">hh", 0, 0)
AGAIN = (3, 5, 6, 7, 14, 15, 16, 19, 20, 51, 56)  # what stock clients ask again after


def of_partition(answer: Body) -> Body:
    part: Body = answer["topics"][0]["partitions"][0]
    return part


def code_of(answer: Body) -> int:
    """Of the whole answer, or else of its first partition."""
    return int(answer.get("error_code") or (of_partition(answer)["error_code"] if answer.get("topics") else 0))


def transaction_version(node: Node) -> int:
    """As clients are told it; 0: there are no transactions."""
    with node.connect() as client:
        answer = client.call("ApiVersions", 3, {"client_software_name": "raw", "client_software_version": "1"})
    return next((feature["max_level"] for feature in answer.get("finalized_features", []) if feature["name"] == "transaction.version"), 0)


class Caller:
    """Keeps a connection to each node, and asks again while leaders and coordinators move."""

    def __init__(self, cluster: Cluster, connect: Callable[[Node], RawClient] = Node.connect) -> None:
        self.cluster, self.connect = cluster, connect
        self.connections: dict[int, RawClient] = {}

    def insist(self, where: Callable[[], int], api: str, version: int, body: Body, again: tuple[int, ...] = AGAIN) -> Body:
        patience, trouble = Patience(60), ""
        while not patience.ended():
            number = where()
            try:
                if number not in self.connections:
                    self.connections[number] = self.connect(self.cluster[number])
                answer: Body = self.connections[number].call(api, version, body)
                if code_of(answer) not in again:
                    return answer
                trouble = f"error {code_of(answer)}"
            except (OSError, ProtocolError) as error:
                trouble = repr(error)
                if number in self.connections:
                    self.connections.pop(number).close()
            time.sleep(0.02)
        raise AssertionError(f"{api} gets no answer but {trouble}")

    def coordinator(self, kind: int, key: str) -> int:
        def find(client: RawClient) -> int | None:
            answer = client.call("FindCoordinator", 3, {"key": key, "key_type": kind})
            check(answer["error_code"] in (0, *AGAIN), f"the coordinator of {key}: {answer}")
            return None if answer["error_code"] else answer["node_id"]

        return int(self.cluster.ask(find))

    def ask_coordinator(self, kind: int, key: str, api: str, version: int, body: Body) -> Body:
        return self.insist(lambda: self.coordinator(kind, key), api, version, body)

    def ask_leader(self, topic: str, partition: int, api: str, version: int, body: Body, again: tuple[int, ...] = AGAIN) -> Body:
        return of_partition(self.insist(lambda: self.cluster.leaders(topic)[partition], api, version, body, again))


class Transactor(Caller):
    """Of transaction version 1, which names its partitions first and keeps its epoch, or 2. What begins with `try_` returns the error code."""

    def __init__(self, cluster: Cluster, name: str, version: int = 2, timeout_ms: int = 600_000,
                 connect: Callable[[Node], RawClient] = Node.connect) -> None:
        super().__init__(cluster, connect)
        self.name, self.version, self.timeout_ms = name, version, timeout_ms
        self.producer = self.epoch = -1
        self.sequences: collections.Counter[tuple[str, int]] = collections.Counter()

    def identity(self) -> Body:
        return {"transactional_id": self.name, "producer_id": self.producer, "producer_epoch": self.epoch}

    def ask(self, api: str, version: int, **body: Any) -> Body:
        return self.ask_coordinator(TRANSACTION, self.name, api, version, self.identity() | body)

    def take_epoch(self, answer: Body) -> int:
        if answer["error_code"] == 0 and "producer_id" in answer:
            self.producer, self.epoch = answer["producer_id"], answer["producer_epoch"]
            self.sequences.clear()
        return code_of(answer)

    def try_init(self) -> int:
        """As a program that has just been started."""
        return self.take_epoch(self.ask("InitProducerId", 5, transaction_timeout_ms=self.timeout_ms, producer_id=-1, producer_epoch=-1))

    def try_add(self, topic: str, partition: int) -> int:
        return code_of(self.ask("AddPartitionsToTxn", 3, topics=[{"name": topic, "partitions": [partition]}]))

    def try_produce(self, topic: str, partition: int, records: list[rec.Record]) -> int:
        batch = rec.build_batch(records, attributes=TRANSACTIONAL, producer_id=self.producer, producer_epoch=self.epoch,
                                base_sequence=self.sequences[topic, partition], base_timestamp=self.cluster.now_ms())
        body = produce_body(topic, partition, batch, timeout_ms=3000) | {"transactional_id": self.name}
        code = int(self.ask_leader(topic, partition, "Produce", 12 if self.version == 2 else 11, body)["error_code"])
        if code == 0:
            self.sequences[topic, partition] += len(records)
        return code

    def try_send(self, topic: str, partition: int, *records: bytes | rec.Record) -> int:
        refusal = self.try_add(topic, partition) if self.version == 1 else 0
        return refusal or self.try_produce(topic, partition, [rec.Record(value=one) if isinstance(one, bytes) else one for one in records])

    def try_offset(self, group: str, topic: str, offset: int) -> int:
        """Of partition 0."""
        refusal = code_of(self.ask("AddOffsetsToTxn", 4, group_id=group)) if self.version == 1 else 0
        body = {"group_id": group, "generation_id": -1, "topics": [{"name": topic, "partitions": [{"offset": offset, "leader_epoch": -1}]}]}
        return refusal or code_of(self.ask_coordinator(GROUP, group, "TxnOffsetCommit", 3 + self.version, self.identity() | body))

    def try_end(self, commit: bool) -> int:
        return self.take_epoch(self.ask("EndTxn", 3 + self.version, committed=commit))

    def init(self) -> Transactor:
        check_equal(self.try_init(), 0, f"{self.name} gets an epoch")
        return self

    def send(self, topic: str, partitions: Iterable[int], *records: bytes | rec.Record) -> Transactor:
        """The same to each of them."""
        for partition in partitions:
            check_equal(self.try_send(topic, partition, *records), 0, f"{self.name} writes to {topic}/{partition}")
        return self

    def offset(self, group: str, topic: str, offset: int) -> Transactor:
        check_equal(self.try_offset(group, topic, offset), 0, f"{self.name} has an offset for {group}")
        return self

    def commit(self) -> None:
        check_equal(self.try_end(True), 0, f"{self.name} commits")

    def abort(self) -> None:
        check_equal(self.try_end(False), 0, f"{self.name} aborts")


def visible(answer: Body, offset: int) -> tuple[list[rec.Record], int]:
    """What the Java consumer hands out of a Fetch from `offset`, and where it goes on."""
    waiting = sorted((one["first_offset"], one["producer_id"]) for one in answer["aborted"] or [])
    aborted: set[int] = set()
    found: list[rec.Record] = []
    for header, payload, _ in rec.batch_headers(answer["records"] or b""):
        attributes, last, producer = header[5], header[0] + header[6], header[9]
        while waiting and waiting[0][0] <= last:
            aborted.add(waiting.pop(0)[1])
        if attributes & CONTROL:
            if payload[5:9] == ABORT_KEY:
                aborted.discard(producer)
        elif not (attributes & TRANSACTIONAL and producer in aborted):
            found += [record for record in rec.read_batches(rec.HEADER.pack(*header) + payload, compacted=True) if record.offset >= offset]
        offset = max(offset, last + 1)
    return found, offset


class Reader(Caller):
    def list_offset(self, topic: str, partition: int, timestamp: int = -1, committed: bool = True) -> int:
        body = {"isolation_level": int(committed), "topics": [{"name": topic, "partitions": [{"index": partition, "timestamp": timestamp}]}]}
        answer = self.ask_leader(topic, partition, "ListOffsets", 5, body, (*AGAIN, 78))
        check_equal(answer["error_code"], 0, f"ListOffsets of {topic}/{partition}")
        return int(answer["offset"])

    def fetch(self, topic: str, partition: int, offset: int, committed: bool = True) -> Body:
        body = fetch_body(topic, partition, offset, max_wait_ms=0) | {"isolation_level": int(committed)}
        answer = self.ask_leader(topic, partition, "Fetch", 11, body)
        check_equal(answer["error_code"], 0, f"Fetch of {topic}/{partition} at {offset}")
        return answer

    def records(self, topic: str, partition: int, offset: int = 0, committed: bool = True) -> list[rec.Record]:
        """As far as the leader gives any."""
        found: list[rec.Record] = []
        while True:
            more, following = visible(self.fetch(topic, partition, offset, committed), offset)
            if following == offset:
                return found
            found, offset = found + more, following

    def values(self, topic: str, partition: int, offset: int = 0, committed: bool = True) -> list[bytes | None]:
        return [record.value for record in self.records(topic, partition, offset, committed)]

    def await_stable(self, topic: str, partition: int) -> None:
        """Until all that is there now is decided: a partition hears of an end a moment after the producer."""
        end, patience = self.list_offset(topic, partition, committed=False), Patience(60)
        while (stable := self.list_offset(topic, partition)) < end:
            check(not patience.ended(), f"{topic}/{partition}: a transaction hangs at offset {stable} of {end}")
            time.sleep(0.02)

    def check_ends_as(self, topic: str, partitions: Iterable[int], *values: bytes) -> None:
        """Each of them, once nothing is open."""
        for partition in partitions:
            self.await_stable(topic, partition)
            check_equal(self.values(topic, partition), list(values), f"what is committed in {topic}/{partition}")

    def group_offset(self, group: str, topic: str, stable: bool = True) -> tuple[int, int]:
        """Error code and offset, of partition 0."""
        body = {"group_id": group, "topics": [{"name": topic, "partitions": [0]}], "require_stable": stable}
        part = of_partition(self.ask_coordinator(GROUP, group, "OffsetFetch", 7, body))
        return part["error_code"], part["offset"]

    def stable_offset(self, group: str, topic: str) -> int:
        patience = Patience(60)
        while (answer := self.group_offset(group, topic))[0] != 0:
            check(not patience.ended(), f"the offset of {group} is not decided: error {answer[0]}")
            time.sleep(0.02)
        return answer[1]
