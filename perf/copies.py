"""Controls a mirror for perf/mirror, and observes the partitions of a topic through the Kafka protocol."""

import contextlib
import dataclasses
import json
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from loads import TIMEOUT_S, wait_for
from servers import Servers
from stock_clients import connect

from harness.protocol import RawClient
from harness.records import Record, batch_of
from harness.transactions import AGAIN, visible

NAME = "perf"
POLICY_VIOLATION = 44  # the partition still follows
POLL_MIN_S, POLL_MAX_S = 0.01, 0.2
PARTITIONS_PER_REQUEST = 1000


def address_of(servers: Servers) -> str:
    return ",".join(f"{node.host}:{node.port}" for node in servers.nodes)


class Mirror:
    """Runs `esctl mirror` through the admin socket of the target's first node."""

    def __init__(self, target: Servers) -> None:
        socket = target.nodes[0].directory / "data" / "admin.sock"
        self.esctl = [str(target.options.build / "esctl"), "--output", "json", "mirror", "--socket", str(socket)]

    def command(self, action: str, *options: str) -> list[str]:
        return [*self.esctl, action, NAME, *options]

    def attempt(self, action: str, *options: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.command(action, *options), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT_S,
                              check=False)

    def run(self, action: str, *options: str) -> Any:
        done = self.attempt(action, *options)
        if done.returncode != 0:
            raise RuntimeError(f"esctl mirror {action}: {done.stderr.strip()} {done.stdout[:500]}")
        return json.loads(done.stdout)

    def create(self, source: str, topic: str) -> None:
        """The mirror copies the topic, and the consumer group with the same name."""
        self.run("create", "--from", source, "--topic", topic, "--group", topic, "--open")

    def wait_for_round(self) -> None:
        wait_for(lambda: (self.run("status")["complete_at_ms"] or -1) >= 0, "the mirror to finish a round")

    def verify(self, records: int) -> None:
        report = self.run("verify")
        if not report["equal"] or report["records"] != records:
            raise RuntimeError(f"the copy should have {records} equal records, but esctl mirror verify reports {str(report)[:500]}")


class Topic:
    """A topic that need not exist yet, with a connection to each broker of its cluster."""

    def __init__(self, brokers: dict[int, RawClient], name: str, partitions: int) -> None:
        self.brokers, self.name, self.partitions = brokers, name, partitions

    def ends(self) -> list[int]:
        """Returns the high watermarks. A partition without a leader counts as empty."""
        found: dict[int, int] = {}
        for broker in self.brokers.values():
            found |= broker.list_ends(self.name, range(self.partitions))
        return [found.get(index, 0) for index in range(self.partitions)]

    def leaders(self) -> dict[int, int]:
        described = next(iter(self.brokers.values())).metadata([self.name])["topics"][0]
        return {each["index"]: each["leader_id"] for each in described["partitions"]}

    def ask_leaders(self, leaders: dict[int, int], api: str, version: int, body: dict[str, Any], partitions: Sequence[dict[str, Any]]) -> list[Any]:
        """Sends all requests before it reads a response. Returns the responses for the partitions that have a leader."""
        asked = []
        for number, broker in self.brokers.items():
            led = [each for each in partitions if leaders.get(each["index"]) == number]
            for start in range(0, len(led), PARTITIONS_PER_REQUEST):
                broker.send(api, version, body | {"topics": [{"name": self.name, "partitions": led[start:start + PARTITIONS_PER_REQUEST]}]})
                asked.append(broker)
        return [each for broker in asked for topic in broker.receive()["topics"] for each in topic["partitions"]]

    def write_to_all(self, value: bytes, leaders: dict[int, int]) -> dict[int, int]:
        """Retries until every partition has acknowledged one record. Returns the offset of that record by partition."""
        batch, deadline = batch_of([value]), time.monotonic() + TIMEOUT_S
        offsets: dict[int, int] = {}
        while True:
            missing = [{"index": index, "records": batch} for index in range(self.partitions) if index not in offsets]
            responses = self.ask_leaders(leaders, "Produce", 9, {"acks": -1, "timeout_ms": 30_000}, missing)
            offsets |= {each["index"]: each["base_offset"] for each in responses if each["error_code"] == 0}
            if len(offsets) == self.partitions:
                return offsets
            errors = {each["error_code"] for each in responses} - {0}
            if not errors <= {POLICY_VIOLATION, *AGAIN} or time.monotonic() > deadline:
                raise RuntimeError(f"{self.partitions - len(offsets)} partitions of {self.name} reject a record with the errors {sorted(errors)}")
            time.sleep(POLL_MIN_S)
            if errors != {POLICY_VIOLATION}:
                leaders = self.leaders()

    def records(self) -> list[list[Record]]:
        """Reads a small topic from offset 0, as a read_committed consumer does."""
        ends, positions = self.ends(), [0] * self.partitions
        found: list[list[Record]] = [[] for _ in ends]

        def read_more() -> bool:
            wanted = [{"index": index, "fetch_offset": position, "max_bytes": 1 << 20, "log_start_offset": -1}
                      for index, position in enumerate(positions) if position < ends[index]]
            for each in self.ask_leaders(self.leaders(), "Fetch", 11, {"max_bytes": 16 << 20, "isolation_level": 1, "session_epoch": -1}, wanted):
                if each["error_code"] == 0:
                    records, positions[each["index"]] = visible(each, positions[each["index"]])
                    found[each["index"]] += records
            return all(position >= end for position, end in zip(positions, ends, strict=True))

        wait_for(read_more, f"the records of {self.name}")
        return found


@contextlib.contextmanager
def opened(address: str, name: str, partitions: int) -> Iterator[Topic]:
    with connect(address) as client:
        listed = client.metadata([])["brokers"]
    with contextlib.ExitStack() as stack:
        yield Topic({each["node_id"]: stack.enter_context(RawClient(each["port"], TIMEOUT_S, each["host"])) for each in listed}, name, partitions)


@dataclasses.dataclass(frozen=True)
class CopyTime:
    start_up: float  # seconds until the last poll that found the copy empty
    copying: float   # seconds from then until the first poll that found the copy complete


def time_copy(ends: Callable[[], list[int]], wanted: list[int], began: float) -> CopyTime:
    """Polls the copy's end offsets until they are the wanted ones. The polls are frequent only near the start and the end, to save CPU time."""
    empty_at, total = began, sum(wanted)
    while True:
        asked_at, found = time.monotonic(), ends()
        now, copied = time.monotonic(), sum(found)
        if found == wanted:
            return CopyTime(empty_at - began, now - empty_at)
        if any(end > limit for end, limit in zip(found, wanted, strict=True)):
            raise RuntimeError("a partition of the copy has more records than its source")
        if now - began > TIMEOUT_S:
            raise RuntimeError(f"the copy has {copied} of {total} records after {TIMEOUT_S} s")
        if copied == 0:
            empty_at = asked_at
        remaining = (now - empty_at) * (total - copied) / copied if copied else 0
        time.sleep(min(max(remaining / 4, POLL_MIN_S), POLL_MAX_S, max(now - empty_at, POLL_MIN_S)))
