"""Two clusters in one test, `esctl mirror`, and a comparison of both clusters that does not depend on `esctl mirror verify`."""

import contextlib
import copy
import json
import random
import re
import subprocess
from collections.abc import Callable, Iterable
from itertools import zip_longest
from typing import Any

from . import records as rec
from .cases import Context, check, check_equal, eventually
from .cluster import SECRET, STEADY, Cluster, Node
from .esctl import FAILURE, Esctl
from .protocol import ProtocolError, RawClient, produce_body
from .transactions import AGAIN, GROUP, Body, Caller, code_of, visible

Row = tuple[int, int, bytes | None, bytes | None, list[tuple[str, bytes | None]]]  # offset, timestamp, key, value, headers
EARLIEST, LATEST = -2, -1
TOPIC = 2  # the resource type
NOT_READY = (*AGAIN, 41, 78)
TUNING = (STEADY.replace("[tuning]\n", "[tuning]\nretention_check_interval_ms = 200\n") +
          "[tuning.consumer_groups]\ninitial_rebalance_delay_ms = 100\n")


class Site(Cluster):
    """A cluster with its own id and directory, so that a test can run several. `more` is appended to each node's configuration."""

    def __init__(self, context: Context, name: str, nodes: int = 1, more: str = "") -> None:
        own = copy.copy(context)  # shares the lists of servers and cleanups
        own.dir = context.dir / name
        self.cluster_id, self.credentials_dir = name, own.dir / "credentials"
        self.credentials_dir.mkdir(parents=True)
        super().__init__(own, nodes, f"{TUNING}[mirror]\ncredentials_dir = '{self.credentials_dir}'\n{more}")

    def configure(self, node: Node, secret: str = SECRET, cluster_id: str = "") -> None:
        super().configure(node, secret, cluster_id or self.cluster_id)

    def write_credentials(self, name: str, bootstrap: str, *lines: str) -> str:
        """Replaces the file atomically, and returns its path."""
        path = self.credentials_dir / "new"
        path.write_text("".join(f"{line}\n" for line in (f"bootstrap.servers={bootstrap}", *lines)))
        path.chmod(0o600)
        return str(path.replace(self.credentials_dir / f"{name}.properties"))


def scram(user: str, password: str) -> tuple[str, str]:
    """Returns the lines of a properties file."""
    return ("sasl.mechanism=SCRAM-SHA-512",
            f'sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="{user}" password="{password}";')


# --- requests that work with escd and with Kafka --------------------------------------------------------


def send(cluster: Cluster, topic: str, partition: int, records: Iterable[rec.Record], codec: str = "none", idempotent: bool = True) -> int:
    """Writes one batch, and returns its base offset. A batch that is not idempotent may be stored twice."""
    producer = {"producer_id": random.SystemRandom().getrandbits(62), "producer_epoch": 0, "base_sequence": 0} if idempotent else {}
    body = produce_body(topic, partition, rec.build_batch(list(records), codec, **producer))
    answer = Caller(cluster).ask_leader(topic, partition, "Produce", 9, body)
    check_equal(answer["error_code"], 0, f"Produce to {topic}/{partition}")
    return int(answer["base_offset"])


def numbered(label: str, count: int) -> list[rec.Record]:
    """Returns records with different keys, values, headers and timestamps."""
    now = rec.now_ms()
    return [rec.Record(f"{label}-key-{n}".encode(), f"{label}-{n}".encode(), [("n", b"%d" % n), ("null", None)], now - n % 3) for n in range(count)]


def try_delete_records(cluster: Cluster, topic: str, partition: int, offset: int) -> int:
    body = {"topics": [{"name": topic, "partitions": [{"index": partition, "offset": offset}]}], "timeout_ms": 10000}
    return int(Caller(cluster).ask_leader(topic, partition, "DeleteRecords", 2, body)["error_code"])


def try_change(cluster: Cluster, api: str, version: int, body: Body) -> int:
    """Sends an administrative request for one topic, and returns its error code."""
    def ask(client: RawClient) -> int | None:
        answer = client.call(api, version, body)
        code = (answer.get("responses") or answer["results"])[0]["error_code"]
        return None if code in (7, 41) else code

    return int(cluster.ask(ask))


def try_configure(cluster: Cluster, topic: str, key: str, value: str | None) -> int:
    """The value None restores the default."""
    change = {"type": TOPIC, "name": topic, "configs": [{"name": key, "operation": int(value is None), "value": value}]}
    return try_change(cluster, "IncrementalAlterConfigs", 1, {"resources": [change]})


def try_add_partitions(cluster: Cluster, topic: str, count: int) -> int:
    return try_change(cluster, "CreatePartitions", 2, {"topics": [{"name": topic, "count": count, "assignments": None}], "timeout_ms": 10000})


def try_delete_topic(cluster: Cluster, topic: str) -> int:
    return try_change(cluster, "DeleteTopics", 3, {"topic_names": [topic], "timeout_ms": 10000})


def settings_of(cluster: Cluster, topic: str) -> dict[str, str]:
    def ask(client: RawClient) -> dict[str, str] | None:
        result = client.call("DescribeConfigs", 2, {"resources": [{"type": TOPIC, "name": topic, "keys": None}]})["results"][0]
        return None if result["error_code"] else {each["name"]: each["value"] for each in result["configs"]}

    return dict(cluster.ask(ask))


def await_setting(cluster: Cluster, topic: str, key: str, value: str) -> None:
    eventually(lambda: settings_of(cluster, topic)[key] == value, 60, 0.2, f"{topic} has {key}={value}")


def topics_of(cluster: Cluster) -> set[str]:
    """Leaves out internal topics."""
    return {topic["name"] for topic in cluster.ask(lambda client: client.metadata(None))["topics"] if not topic["name"].startswith("__")}


def try_commit(cluster: Cluster, group: str, topic: str, offsets: dict[int, int], metadata: str = "") -> int:
    partitions = [{"index": index, "offset": offset, "leader_epoch": -1, "metadata": metadata} for index, offset in offsets.items()]
    body = {"group_id": group, "generation_id": -1, "topics": [{"name": topic, "partitions": partitions}]}
    return code_of(Caller(cluster).ask_coordinator(GROUP, group, "OffsetCommit", 8, body))


def committed(cluster: Cluster, group: str) -> dict[tuple[str, int], tuple[int, str]]:
    """Maps each topic and partition to the committed offset and its metadata."""
    answer = Caller(cluster).ask_coordinator(GROUP, group, "OffsetFetch", 7, {"group_id": group, "topics": None})
    check_equal(answer["error_code"], 0, f"OffsetFetch of {group!r}")
    return {(topic["name"], each["index"]): (each["offset"], each["metadata"] or "") for topic in answer["topics"] for each in topic["partitions"]}


def ask_leaders(cluster: Cluster, topic: str, api: str, version: int, body: Body, partitions: list[Body]) -> list[Body]:
    """Sends one request to each leader, and returns the answers for the partitions that were available."""
    leaders, answers = cluster.leaders(topic, 60), []
    for number in {leaders[each["index"]] for each in partitions if each["index"] < len(leaders)}:
        led = [each for each in partitions if leaders[each["index"]:][:1] == [number]]
        with contextlib.suppress(OSError, ProtocolError), cluster[number].connect() as client:
            for answer in client.call(api, version, body | {"topics": [{"name": topic, "partitions": led}]})["topics"]:
                answers += [each for each in answer["partitions"] if each["error_code"] not in NOT_READY]
    check_equal({each["index"]: each["error_code"] for each in answers if each["error_code"]}, {}, f"the errors of {api} for {topic}")
    return answers


def offsets_of(cluster: Cluster, topic: str, timestamp: int = LATEST) -> list[int]:
    """Returns the high watermark of each partition, or with EARLIEST its log start offset."""
    count = len(cluster.leaders(topic, 60))
    found: dict[int, int] = {}

    def has_all() -> bool:
        missing = [{"index": index, "timestamp": timestamp} for index in range(count) if index not in found]
        found.update({each["index"]: each["offset"] for each in ask_leaders(cluster, topic, "ListOffsets", 5, {}, missing)})
        return len(found) == count

    eventually(has_all, 60, what=f"the offsets of {topic}")
    return [found[index] for index in range(count)]


def rows_of(cluster: Cluster, topic: str, starts: list[int] | None = None, ends: list[int] | None = None) -> list[list[Row]]:
    """Returns the committed records of each partition, by default from its log start offset to its high watermark."""
    positions, limits = list(starts or offsets_of(cluster, topic, EARLIEST)), ends or offsets_of(cluster, topic)
    rows: list[list[Row]] = [[] for _ in limits]

    def has_all() -> bool:
        wanted = [{"index": index, "fetch_offset": positions[index], "max_bytes": 8 << 20, "log_start_offset": -1}
                  for index, limit in enumerate(limits) if positions[index] < limit]
        for answer in ask_leaders(cluster, topic, "Fetch", 11, {"max_bytes": 16 << 20, "isolation_level": 1, "session_epoch": -1}, wanted):
            index = answer["index"]
            records, positions[index] = visible(answer, positions[index])
            rows[index] += [(each.offset, each.timestamp, each.key, each.value, each.headers) for each in records if each.offset < limits[index]]
        return all(position >= limit for position, limit in zip(positions, limits, strict=True))

    eventually(has_all, 60, 0.01, f"the records of {topic}")
    return rows


def values_of(cluster: Cluster, topic: str, partition: int = 0) -> list[bytes | None]:
    return [row[3] for row in rows_of(cluster, topic)[partition]]


def check_same_rows(got: list[list[Row]], wanted: list[list[Row]], what: str) -> None:
    check_equal(len(got), len(wanted), f"the partitions of {what}")
    for partition, (got_rows, wanted_rows) in enumerate(zip(got, wanted, strict=True)):
        for one, other in zip_longest(got_rows, wanted_rows):
            if one != other:
                raise AssertionError(f"{what}, partition {partition}: got {one!r:.300}, wanted {other!r:.300}")


# --- the mirror -----------------------------------------------------------------------------------------


class Mirror:
    """The commands go through the admin socket of a running node of the target."""

    def __init__(self, source: Cluster, target: Site, name: str = "main") -> None:
        self.source, self.target, self.name = source, target, name

    def create(self, *options: str, address: str = "") -> Mirror:
        self.created = self("create", "--from", address or self.source.bootstrap, "--open", *options)
        return self

    def run(self, command: str, *options: str) -> subprocess.CompletedProcess[str]:
        esctl = Esctl(self.target.context, timeout=10 if "--dry-run" in options else 90)  # a dry run waits that long for a held round
        words = ["--output", "json", "mirror", "--socket", self.target.alive()[0].own_socket, command, self.name, *options]
        return subprocess.run([*esctl.command, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)

    def __call__(self, command: str, *options: str) -> Any:
        done = self.run(command, *options)
        check_equal(done.returncode, 0, f"the exit code of mirror {command} {' '.join(options)}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout or "null")

    def fails(self, pattern: str, command: str, *options: str, code: int = FAILURE) -> None:
        done = self.run(command, *options)
        check(done.returncode == code and re.search(pattern, done.stderr),
              f"mirror {command} {' '.join(options)} should fail with {pattern!r}, but ended with {done.returncode}: {done.stdout}{done.stderr}")

    def await_report(self, condition: Callable[[Body], object], what: str, command: str = "status", *options: str) -> Any:
        """Repeats the command until its report meets the condition, and returns that report."""
        reports: list[Any] = []

        def is_met() -> bool:
            done = self.run(command, *options)
            reports.append(json.loads(done.stdout) if done.stdout else done.stderr)
            return bool(done.stdout and condition(reports[-1]))

        try:
            eventually(is_met, 60, 0.3, what)
        except AssertionError as error:
            raise AssertionError(f"{error}; the last report is {reports[-1:]}") from None
        return reports[-1]

    def await_healthy(self) -> Any:
        return self.await_report(lambda status: status["complete_at_ms"] not in (None, -1) and not any(
            status[key] for key in ("lag_records", "unreported_partitions", "problems", "source_errors", "unreachable_nodes")), "a healthy status")

    def await_source_error(self, pattern: str) -> None:
        self.await_report(lambda status: any(re.search(pattern, each["message"]) for each in status["source_errors"]),
                          f"a source error with {pattern!r}")

    def await_stop(self, topic: str, pattern: str) -> Any:
        """Returns the problem."""
        def stops(status: Body) -> list[Body]:
            return [each for each in status["problems"] if each["topic"] == topic and each["stopped"] and re.search(pattern, each["message"])]

        return stops(self.await_report(stops, f"{topic} stops with {pattern!r}"))[0]

    def await_obstacles(self, *patterns: str) -> None:
        """Each pattern must match the start of an obstacle of a dry run, written as `KIND NAME: REASON`."""
        def lists_all(report: Body) -> bool:
            check(not report["promoted"], f"the mirror is promoted: {report}")
            texts = [f"{each['kind']} {each['name']}: {each['reason']}" for each in report["obstacles"]]
            return all(any(re.match(pattern, text) for text in texts) for pattern in patterns)

        self.await_report(lists_all, f"the obstacles {patterns}", "promote", "--dry-run")

    def run_rounds(self) -> None:
        """Returns after a round that began after the call has finished."""
        began = rec.now_ms()
        self.run("promote", "--dry-run")
        self.await_report(lambda status: (status["complete_at_ms"] or 0) >= began, "a new round finishes")

    def promote(self, *options: str) -> Any:
        """A leader change or a late request of a stopped client is an obstacle for a moment, so the command is repeated."""
        return self.await_report(lambda report: report["promoted"], "a clean promotion", "promote", *options)

    def await_ends(self, topic: str, ends: list[int]) -> None:
        """Waits until each partition of the copy has reached its offset."""
        def has_reached() -> bool:
            copied = offsets_of(self.target, topic)
            return len(copied) == len(ends) and all(one >= other for one, other in zip(copied, ends, strict=True))

        try:
            eventually(has_reached, 90, what=f"the copy of {topic} reaches {ends[:12]}")
        except AssertionError as error:
            raise AssertionError(f"{error}; the status is {self.run('status').stdout}") from None

    def check_copy(self, *topics: str) -> None:
        """Waits for the copy, and compares the end offsets and the committed records from the source's log start offsets."""
        for topic in topics:
            ends = offsets_of(self.source, topic)
            while True:  # the last requests of a killed producer may still be committed
                self.await_ends(topic, ends)
                copied, before, ends = offsets_of(self.target, topic), ends, offsets_of(self.source, topic)
                if ends == before:
                    break
            check_equal(copied, ends, f"the end offsets of {topic}")
            starts = offsets_of(self.source, topic, EARLIEST)
            check_same_rows(rows_of(self.target, topic, starts, ends), rows_of(self.source, topic, starts, ends), f"the copy of {topic}")

    def check_groups(self, *groups: str) -> None:
        """Waits until the committed offsets and their metadata are equal."""
        for group in groups:
            wanted = committed(self.source, group)
            check(wanted, f"the source has no offsets of {group!r}")
            with contextlib.suppress(AssertionError):
                eventually(lambda group=group, wanted=wanted: committed(self.target, group) == wanted, 60, 0.2)
            check_equal(committed(self.target, group), wanted, f"the copied offsets of {group!r}")
