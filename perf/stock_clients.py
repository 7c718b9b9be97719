"""Runs the workload of the OpenMessaging Benchmark with a stock client, and returns the figures under the names that esc-bench uses.

    metrics = run_load("java", "127.0.0.1:9092", "topic", Workload(rate=50_000), server_pids=[pid])

Each client has a small load program (java/Load.java, rdkafka_load.cpp, nats/), and this module controls all of them in the same way:

- The arguments are ADDRESS TOPIC PARTITIONS RECORD_BYTES PRODUCERS CONSUMERS RATE KEYED. The load begins at once. For librdkafka, ADDRESS
  may be SOURCE/COPY: the producers then write to the first cluster, and the consumers read from the second.
- The program reads commands from its standard input and responds to each with the number of records sent. `start` begins the measured
  interval, and `count` has no effect. The end of the input ends the interval.
- The producers then have one second to send the records that were due. The program waits for all acknowledgments and for the consumers,
  and prints one line of JSON with `unsent` (records that were due but never sent) and the tallies `acked` and `consumed`.
- A record begins with its intended send time in nanoseconds. A tally has the number of all `records`, the sum of their intended send times
  as a `checksum`, the number of records that arrived in the `measured` interval, and a histogram of the latencies since `start`.
  A latency of n nanoseconds counts in `buckets[ceil(128 ln n)]`, so a percentile is rounded up by at most 0.8%.
"""

import bisect
import dataclasses
import itertools
import json
import math
import subprocess
import threading
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from servers import process_cpu_seconds
from usage import Metrics, largest_memory_mb

from harness.cases import Skip
from harness.programs import install
from harness.protocol import RawClient

CLIENTS = ("java", "librdkafka")
PERCENTILES = {"p50_us": 0.5, "p90_us": 0.9, "p99_us": 0.99, "p999_us": 0.999, "max_us": 1}
TOPIC_ALREADY_EXISTS = 36
TOPIC_TIMEOUT_S = 60
DRAIN_TIMEOUT_S = 300
# The serial collector has no concurrent threads that would compete with the server for CPUs.
CLIENT_JVM = ("-Xms512m", "-Xmx512m", "-XX:+UseSerialGC", "-XX:+AlwaysPreTouch")


@dataclasses.dataclass(frozen=True)
class Workload:
    rate: int = 0               # records per second of all producers together; 0 selects the maximum rate
    partitions: int = 100
    record_bytes: int = 1024    # at least 8
    producers: int = 1
    consumers: int = 1          # the consumers divide the partitions between them
    keyed: bool = False         # distinct keys spread consecutive records over all partitions, which makes the batches small
    warm_up: float = 20         # seconds; the Java client compiles its code during this time
    duration: float = 10
    bytes_max: float = 8e9      # the warm-up and the measured interval each end early after half of this payload


def installed(name: str) -> Path:
    """Returns the directory of a package of tools/pinned.py, which is downloaded or compiled on first use."""
    try:
        return install(name)
    except Skip as reason:
        raise RuntimeError(str(reason)) from None


def java_command(main_class: str, *options: str) -> list[str]:
    return ["java", *options, "-cp", f"{installed('java')}/*:{installed('java-loads')}", main_class]


def client_command(client: str) -> list[str]:
    return java_command("Load", *CLIENT_JVM) if client == "java" else [str(installed(f"{client}-load") / "load")]


def connect(bootstrap: str) -> RawClient:
    host, _, port = bootstrap.split(",", maxsplit=1)[0].rpartition(":")
    return RawClient(int(port), TOPIC_TIMEOUT_S, host)


def leaders_are_ready(client: RawClient, topic: str, partitions: int) -> bool:
    ready = set()
    for broker in client.metadata([])["brokers"]:
        with RawClient(broker["port"], TOPIC_TIMEOUT_S, broker["host"]) as leader:
            ready.update(leader.list_ends(topic, range(partitions)))
    return len(ready) == partitions


def create_topic(bootstrap: str, topic: str, partitions: int) -> None:
    """Creates the topic with the default replication factor unless it exists, and waits until every partition has a working leader."""
    with connect(bootstrap) as client:
        created = client.create_topic(topic, partitions, replication=-1)
        if created["error_code"] not in (0, TOPIC_ALREADY_EXISTS):
            raise RuntimeError(f"cannot create topic {topic}: {created}")
        deadline = time.monotonic() + TOPIC_TIMEOUT_S
        while not leaders_are_ready(client, topic, partitions):
            if time.monotonic() > deadline:
                raise RuntimeError(f"topic {topic} does not have {partitions} partitions with leaders after {TOPIC_TIMEOUT_S} s")
            time.sleep(0.2)


def cpu_seconds(pids: Sequence[int]) -> float:
    return sum(map(process_cpu_seconds, pids))


def percentiles(buckets: list[int], prefix: str) -> Metrics:
    totals = list(itertools.accumulate(buckets))
    return {prefix + name: math.exp(bisect.bisect_left(totals, share * totals[-1]) / 128) / 1e3 for name, share in PERCENTILES.items()}


def metrics_of(report: dict[str, Any], workload: Workload, seconds: float) -> Metrics:
    """Converts the report of a load program. Raises RuntimeError unless the consumers received exactly the acknowledged records."""
    acked, consumed = report["acked"], report["consumed"]
    if not acked["measured"]:
        raise RuntimeError("no record was acknowledged in the measured interval")
    metrics = {"events_per_s": acked["measured"] / seconds, "mb_per_s": acked["measured"] * workload.record_bytes / seconds / 1e6,
               "acked_events": acked["records"], "unfinished_events": report["unsent"], "duration_s": seconds, **percentiles(acked["buckets"], "")}
    if not workload.consumers:
        return metrics
    if consumed["records"] != acked["records"]:
        raise RuntimeError(f"{acked['records']} records were acknowledged, but the consumers received {consumed['records']}")
    if consumed["checksum"] != acked["checksum"]:
        raise RuntimeError("the consumed records differ from the acknowledged records")
    return metrics | {"consumed_events_per_s": consumed["measured"] / seconds, "consumed_events": consumed["records"],
                      "consumed_mb_per_s": consumed["measured"] * workload.record_bytes / seconds / 1e6,
                      "consumed_per_acked": consumed["measured"] / acked["measured"], **percentiles(consumed["buckets"], "e2e_")}


def send_command(program: subprocess.Popen[bytes], command: str) -> int:
    """Returns the number of records sent so far."""
    assert program.stdin and program.stdout
    try:
        program.stdin.write(f"{command}\n".encode())
        return int(program.stdout.readline())
    except (BrokenPipeError, ValueError):
        raise RuntimeError(f"the load program ended early with exit code {program.wait()}") from None


def run_interval(program: subprocess.Popen[bytes], command: str, seconds: float, workload: Workload) -> float:
    """Sends `command` and waits for `seconds` or for half of the workload's bytes. Returns the elapsed seconds."""
    limit = send_command(program, command) + workload.bytes_max / 2 / workload.record_bytes
    began = time.monotonic()
    while send_command(program, "count") < limit and (left := began + seconds - time.monotonic()) > 0:
        time.sleep(min(left, 0.2))
    return time.monotonic() - began


def run_program(command: list[str], address: str, topic: str, workload: Workload, server_pids: Sequence[int] = ()) -> Metrics:
    """Runs a load program. The server's CPU time is the sum over `server_pids`, and its memory is that of the largest process."""
    numbers = (workload.partitions, workload.record_bytes, workload.producers, workload.consumers, workload.rate, int(workload.keyed))
    with subprocess.Popen([*command, address, topic, *map(str, numbers)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0) as program:
        watchdog = threading.Timer(workload.warm_up + workload.duration + DRAIN_TIMEOUT_S, program.kill)
        watchdog.start()
        try:
            run_interval(program, "count", workload.warm_up, workload)
            client_cpu, server_cpu = cpu_seconds([program.pid]), cpu_seconds(server_pids)
            seconds = run_interval(program, "start", workload.duration, workload)
            client_cpu, server_cpu = cpu_seconds([program.pid]) - client_cpu, cpu_seconds(server_pids) - server_cpu
            output = program.communicate()[0]
        finally:
            watchdog.cancel()
            program.kill()
    if program.returncode != 0:
        raise RuntimeError(f"the load program failed with exit code {program.returncode}")
    metrics = metrics_of(json.loads(output), workload, seconds) | {"bench_cores": client_cpu / seconds}
    if server_pids:
        metrics |= {"server_cores": server_cpu / seconds, "server_cpu_us_per_event": 1e6 * server_cpu / seconds / metrics["events_per_s"],
                    "server_rss_mb": largest_memory_mb(server_pids, "VmRSS"),
                    "server_rss_peak_mb": largest_memory_mb(server_pids, "VmHWM")}
    return metrics


def run_load(client: str, bootstrap: str, topic: str, workload: Workload, server_pids: Sequence[int] = ()) -> Metrics:
    """Runs the workload with one of CLIENTS on a new or empty topic, which the caller deletes. Raises RuntimeError if the run fails."""
    command = client_command(client)
    create_topic(bootstrap, topic, workload.partitions)
    return run_program(command, bootstrap, topic, workload, server_pids)
