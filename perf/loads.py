"""Runs loads of 1 KiB records and measures what they cost on all nodes. perf/README.md describes each method."""

import contextlib
import itertools
import json
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from servers import Servers, steal_percent, stolen_and_all_ticks
from stock_clients import Workload, run_load
from usage import Metrics, Usage, count_enters, device_flushes, enters_in, proc_field, received_between, received_bytes, total

from harness.protocol import RawClient
from search import direct_read_rate, forget, stored

RECORD_BYTES = 1024
TOPIC_WARM_UP_S = 0.5
CLIENT_WARM_UP_S = 0.25  # excluded from rates and latencies, but included in acked_events and in the usage
JVM_WARM_UP_FACTOR = 3
POLL_S = 0.1
TIMEOUT_S = 120
CYCLES_TIMEOUT_S = 300
HEARTBEAT_BYTES_MAX = 50_000  # an idle cluster sends less than this in POLL_S
SAMPLED_PARTITIONS = 100
BACKLOG_RECORDS_PER_S = 250_000  # --duration scales the backlog: 1 GB for 4 s
COPY_BACKLOG_BYTES_PER_S = 200_000_000  # exceeds the default rate limit, so that the copy outlasts the measurement
COPY_WARM_UP_S = 3  # the empty node zeroes its WALs and joins the Raft groups
WAL_WRITES = "esc_log_write_seconds_count"
TOPIC_NUMBERS = itertools.count(1)


def wait_for(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise RuntimeError(f"timed out after {TIMEOUT_S} s while waiting for {what}")
        time.sleep(POLL_S)


def create_topic(servers: Servers, partitions: int) -> str:
    name = f"load-{next(TOPIC_NUMBERS)}"
    servers.esctl("topic", "create", name, "--partitions", str(partitions))
    return name


@contextlib.contextmanager
def temporary_topic(servers: Servers, partitions: int) -> Iterator[str]:
    """A failure leaves the topic in place, because perf/run then discards the servers."""
    name = create_topic(servers, partitions)
    yield name
    servers.esctl("topic", "delete", name)


class Bench:
    """Runs esc-bench on one existing topic."""

    def __init__(self, servers: Servers, topic: str, tls: bool = False) -> None:
        self.servers = servers
        self.output: Path = servers.directory / "bench.json"
        self.common = [*servers.way_in(servers.nodes[0], tls), "--topic", topic, "--quiet", "--json", str(self.output)]

    def command(self, mode: str, arguments: Sequence[str], seconds: float, warm_up: float = 0) -> list[str]:
        producing = ["--no-create", "--record-bytes", str(RECORD_BYTES), "--warm-up", str(warm_up)] if mode == "produce" else []
        return [str(self.servers.options.build / "esc-bench"), mode, *self.common, *producing, "--duration", str(seconds), *arguments]

    def take_result(self) -> dict[str, Any]:
        if not self.output.exists():
            raise RuntimeError("esc-bench wrote no result")
        result: dict[str, Any] = json.loads(self.output.read_text())["runs"][0]
        self.output.unlink()
        if result["error"]:
            raise RuntimeError(result["error"])
        return result

    def run(self, mode: str, arguments: Sequence[str], seconds: float, warm_up: float = 0, prefix: Sequence[str] = ()) -> Metrics:
        subprocess.run([*prefix, *self.command(mode, arguments, seconds, warm_up)], stdout=subprocess.DEVNULL, check=False,
                       timeout=TIMEOUT_S + seconds + warm_up)
        if not self.servers.alive():
            raise RuntimeError("a node has exited")
        metrics: Metrics = self.take_result()["metrics"]
        return metrics

    def warm_up(self, arguments: Sequence[str]) -> None:
        """Only fresh servers need the full warm-up, because they zero their WALs and fault in their memory."""
        self.run("produce", arguments, max(TOPIC_WARM_UP_S, 0 if self.servers.warm else self.servers.options.warm_up))
        self.servers.warm = True


def settled_peer_bytes(servers: Servers) -> dict[tuple[str, str], int]:
    """Waits until replication has ended, so that the counters include the slowest follower."""
    samples = []

    def settled() -> bool:
        samples.append(received_bytes(servers.peer_ports))
        return len(samples) > 2 and 0 <= sum(samples[-1].values()) - sum(samples[-3].values()) < 2 * HEARTBEAT_BYTES_MAX

    wait_for(settled, "the followers to catch up")
    return samples[-1]


def produce(partitions: int, arguments: Sequence[str], servers: Servers, tls: bool) -> Metrics:
    """Measures throughput, latency, CPU time and replication traffic."""
    followers = len(servers.nodes) - 1
    with temporary_topic(servers, partitions) as topic:
        bench = Bench(servers, topic, tls)
        bench.warm_up(arguments)
        before = settled_peer_bytes(servers) if followers else {}
        usage = Usage(servers)
        metrics = bench.run("produce", arguments, servers.options.duration, warm_up=CLIENT_WARM_UP_S)
        received = received_between(before, settled_peer_bytes(servers)) if followers else None
        metrics |= usage.per(metrics["acked_events"])
    if received is not None:
        metrics["follower_bytes_per_payload_byte"] = received / (followers * metrics["acked_events"] * RECORD_BYTES)
    return metrics


def produce_during_copy(partitions: int, arguments: Sequence[str], servers: Servers, tls: bool) -> Metrics:
    """Runs the same load on a healthy cluster and while the last node refills an empty disk."""
    duration, emptied = servers.options.duration, servers.nodes[-1]
    with temporary_topic(servers, partitions) as topic:
        bench, stored_bytes = Bench(servers, topic, tls), 0.0
        while stored_bytes < COPY_BACKLOG_BYTES_PER_S * (duration + COPY_WARM_UP_S):
            stored_bytes += bench.run("produce", ["--preset", "b64x16"], 2)["acked_events"] * RECORD_BYTES
        bench.run("produce", arguments, 3)  # the disk finishes writing the backlog
        ticks = stolen_and_all_ticks()
        healthy = bench.run("produce", arguments, duration, warm_up=CLIENT_WARM_UP_S)
        emptied.stop()
        old_data = (emptied.directory / "data").rename(emptied.directory / "old")  # deleting it now would slow the disk
        emptied.start()
        metrics = bench.run("produce", arguments, duration, warm_up=COPY_WARM_UP_S)
        metrics["steal_percent"] = steal_percent(ticks)
        if servers.healthy():
            raise RuntimeError("the copy ended before the measurement")
        wait_for(servers.healthy, "the copy to end")
        shutil.rmtree(old_data)
    return metrics | {"p99_over_healthy": metrics["p99_us"] / healthy["p99_us"], "healthy_p99_us": healthy["p99_us"]}


def produce_with(client: str, rate: int, servers: Servers, _: bool) -> Metrics:
    """Runs a stock client. The JVM needs its warm-up in every round, because each round starts a new one."""
    options, node = servers.options, servers.nodes[0]
    workload = Workload(rate=rate, duration=options.duration, warm_up=options.warm_up * (JVM_WARM_UP_FACTOR if client == "java" else 1))
    with temporary_topic(servers, workload.partitions) as topic:
        usage = Usage(servers)
        metrics = run_load(client, f"{node.host}:{node.port}", topic, workload, usage.pids)
    metrics["cpu_us_per_record"] = metrics.pop("server_cpu_us_per_event")
    metrics["peak_rss_mb"] = metrics.pop("server_rss_peak_mb")
    return metrics | {"steal_percent": steal_percent(usage.ticks)}


def drain_backlog(partitions: int, arguments: Sequence[str], servers: Servers, tls: bool) -> Metrics:
    """Starts the consumers after --duration seconds of load, while the producers continue."""
    seconds = servers.options.duration
    with temporary_topic(servers, partitions) as topic:
        bench = Bench(servers, topic, tls)
        bench.warm_up(arguments)
        usage = Usage(servers)
        metrics = bench.run("produce", [*arguments, "--consumers-late"], seconds, warm_up=seconds)
        # The records that directly follow the backlog have the highest latency, because they wait until the backlog is read.
        return metrics | usage.per(metrics["acked_events"]) | {"drain_over_produce_rate": seconds / (metrics["e2e_max_us"] / 1e6)}


def wait_until_zeroed(servers: Servers) -> None:
    """Fresh nodes zero their spare WAL segments in the background, which would add to the counts of a light load."""
    def written() -> int:
        return sum(proc_field(node.process.pid, "io", "write_bytes") for node in servers.nodes)

    def quiet() -> bool:
        before = written()
        time.sleep(5 * POLL_S)
        return written() == before

    wait_for(quiet, "the nodes to stop writing")


def count_system_calls(servers: Servers, tls: bool) -> Metrics:
    load, report = ["--preset", "sync1"], servers.directory / "perf-stat.txt"
    with temporary_topic(servers, 1) as topic:
        bench = Bench(servers, topic, tls)
        bench.run("produce", load, TOPIC_WARM_UP_S)
        wait_until_zeroed(servers)
        usage = Usage(servers)
        metrics = bench.run("produce", load, servers.options.duration, prefix=count_enters(servers, report))
        records = metrics["acked_events"]
        return metrics | usage.per(records) | {"io_uring_enters_per_record": enters_in(report.read_text()) / records}


def count_flushes(servers: Servers, tls: bool) -> Metrics:
    """Counts the flushes per record and node at 50 records/s."""
    load = ["--rate", "50", "--linger-us", "0"]
    with temporary_topic(servers, 1) as topic:
        bench = Bench(servers, topic, tls)
        bench.run("produce", load, TOPIC_WARM_UP_S)
        wait_until_zeroed(servers)
        writes, flushes, usage = total(servers, WAL_WRITES), device_flushes(servers.directory), Usage(servers)
        metrics = bench.run("produce", load, servers.options.duration)
        metrics |= usage.per(metrics["acked_events"])
        copies = metrics["acked_events"] * len(servers.nodes)
        metrics["wal_flushes_per_record"] = (total(servers, WAL_WRITES) - writes) / copies
        if flushes is not None and (after := device_flushes(servers.directory)) is not None:
            metrics["device_flushes_per_record"] = (after - flushes) / copies
    return metrics


class WriteCycle:
    """A write cycle ends with the first checkpoint after the Raft group has appended to each of the given partition logs."""

    def __init__(self, group: Path, partitions: Callable[[], dict[int, int]]) -> None:
        """`partitions` returns the current size of each partition log."""
        self.file, self.partitions = group / "checkpoint", partitions
        self.initial = partitions()
        self.checkpoint = self.latest_checkpoint()

    def latest_checkpoint(self) -> int:
        return self.file.stat().st_mtime_ns if self.file.exists() else 0

    def ended(self) -> bool:
        previous, self.checkpoint = self.checkpoint, self.latest_checkpoint()
        return self.checkpoint != previous and all(size > self.initial[index] for index, size in self.partitions().items())


def log_sizes(group: Path, topic: str, partitions: Sequence[int]) -> dict[int, int]:
    directories = {int(path.name.rsplit("-", 1)[1]): path for path in group.glob(f"partitions/*-{topic}-*")}
    return {index: sum(file.stat().st_size for file in directories[index].glob("*.log")) if index in directories else 0 for index in partitions}


def produce_in_cycles(partitions: int, arguments: Sequence[str], servers: Servers, tls: bool) -> Metrics:
    """Measures whole write cycles of a single Raft group, so that the result includes all deferred segment writes and syncs."""
    topic, group, counter = create_topic(servers, partitions), servers.nodes[0].directory / "data" / "group-0", "esc_produced_records_total"
    bench, sample = Bench(servers, topic, tls), range(0, partitions, max(1, partitions // SAMPLED_PARTITIONS))
    began = time.monotonic()

    def run_cycles(seconds: float) -> None:
        until = time.monotonic() + max(seconds, POLL_S)
        while time.monotonic() < until:
            wait_for(WriteCycle(group, lambda: log_sizes(group, topic, sample)).ended, "a checkpoint of all partitions")
            print(f"    write cycle ended after {time.monotonic() - began:.0f} s of load", flush=True)

    options = servers.options
    command = bench.command("produce", [*arguments, "--on-disconnect", "stop"], options.warm_up + options.duration + CYCLES_TIMEOUT_S)
    with subprocess.Popen(command, stdout=subprocess.DEVNULL):
        try:
            run_cycles(options.warm_up)
            before, usage = total(servers, counter), Usage(servers)
            run_cycles(options.duration)
            records = total(servers, counter) - before
            metrics = usage.per(records)
        finally:
            servers.nodes[0].kill()  # esc-bench then stops and writes its result
    first = int(usage.began - began)
    rows = bench.take_result()["ack_seconds"][first:first + int(metrics["seconds"]) + 1]
    servers.reset()
    return metrics | {"events_per_s": records / metrics["seconds"], "worst_second_p99_us": max(row["p99_us"] for row in rows)}


def fetch_idle(partitions: int, servers: Servers, _: bool) -> Metrics:
    """Repeats an incremental fetch that finds no records, first without waiting and then with a wait of 1 ms."""
    request = {"replica_id": -1, "max_wait_ms": 0, "min_bytes": 1, "max_bytes": 1 << 24, "session_id": 0, "session_epoch": 0, "topics": []}
    every = [{"index": index, "fetch_offset": 0, "max_bytes": 1 << 20, "current_leader_epoch": -1, "log_start_offset": -1}
             for index in range(partitions)]
    with temporary_topic(servers, partitions) as topic, RawClient(servers.leader_of(topic).port) as client:
        session = client.call("Fetch", 11, request | {"topics": [{"name": topic, "partitions": every}]})["session_id"]
        if session == 0:
            raise RuntimeError(f"the node created no fetch session for {partitions:,} partitions")
        wait_until_idle(servers)
        metrics: Metrics = {}
        epochs = itertools.count(1)
        for unit, wait_ms in (("fetch", 0), ("waiting_fetch", 1)):
            usage, fetches = Usage(servers), 0
            while time.monotonic() < usage.began + servers.options.duration / 2:
                response = client.call("Fetch", 11, request | {"session_id": session, "session_epoch": next(epochs), "max_wait_ms": wait_ms})
                if response["error_code"] or response["topics"]:
                    raise RuntimeError(f"the response to an idle fetch is not empty: {str(response)[:200]}")
                fetches += 1
            metrics |= usage.per(fetches, unit)
        return metrics


def wait_until_idle(servers: Servers) -> None:
    wait_for(lambda: servers.idle_cores(3 * POLL_S) < 0.03, "the nodes to become idle, which needs tuning.idle=park")


def consume_from_disk(partitions: int, fill: Sequence[str], servers: Servers, tls: bool) -> Metrics:
    """Reads a topic that is in neither the node's memory nor the page cache, and then reads its files directly."""
    node = servers.nodes[0]
    with temporary_topic(servers, partitions) as topic:
        bench = Bench(servers, topic, tls)
        bench.run("produce", [*fill, "--records", str(int(BACKLOG_RECORDS_PER_S * servers.options.duration))], TIMEOUT_S)
        servers.restart()
        servers.leader_of(topic)
        wait_until_idle(servers)
        files = stored(servers, topic)
        forget(files)
        before, usage = proc_field(node.process.pid, "io", "read_bytes"), Usage(servers)
        metrics = bench.run("consume", ["--fetch-sessions", "--fetch-max-bytes", str(50 << 20)], TIMEOUT_S)
        metrics |= usage.per(metrics["consumed_events"])
        read = proc_field(node.process.pid, "io", "read_bytes") - before
        disk = direct_read_rate(files[0])
    return metrics | {"disk_mb_per_s": disk, "consumed_over_disk": metrics["consumed_mb_per_s"] / disk,
                      "read_bytes_per_payload_byte": read / (metrics["consumed_events"] * RECORD_BYTES)}
