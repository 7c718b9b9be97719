"""Each test injects one cause of slow requests, and checks that the flight recorder names it."""

import contextlib
import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.disk import SmallDisk
from harness.esctl import Esctl
from harness.protocol import RawClient, fetch_body, produce_body
from harness.records import batch_of
from harness.server import Escd

STALL = 0.3  # seconds
RARE_CHECKPOINTS = ("--set", "tuning.checkpoint.interval_ms=600000", "--set", "tuning.checkpoint.bytes=16MiB")


def start(context: Context, *options: str, disk: SmallDisk | None = None, partitions: int = 1) -> tuple[Escd, RawClient]:
    """Returns a single node with the topics t and other, and a client."""
    server = context.server(data_dir=disk and disk.path / "data").start("--profile", "ci", "--cores", "1", *options)
    client = server.connect(60)
    context.defer(client.close)
    client.create_topic("t")
    client.create_topic("other", partitions)
    eventually(lambda: client.produce("other", partitions - 1, batch_of([b"first"]))["error_code"] == 0)
    return server, client


def report(context: Context, server: Escd) -> Any:
    return Esctl(context, "--bootstrap", server.bootstrap).json("cluster", "slow", "--since", "1h", "--topic", "t")


def expect(context: Context, server: Escd, inject: Callable[[], object], stage: str, nodes: tuple[int, ...] = (1,)) -> None:
    """Repeats the injection until its cause is the most frequent one. A busy machine adds causes of its own."""
    seen: list[str] = []

    def is_named() -> bool:
        inject()
        causes = report(context, server)["causes"]
        seen[:] = [cause["sentence"] for cause in causes]
        return any(first["stage"] == stage and first["node"] in nodes and first["total"] >= 5 for first in causes[:1])
    try:
        eventually(is_named, 90, what=f"the most frequent cause is {stage}")
    finally:
        context.note("; ".join(seen))


@contextlib.contextmanager
def frozen(disk: SmallDisk) -> Iterator[None]:
    subprocess.run(["fsfreeze", "-f", disk.path], check=True)
    try:
        yield
    finally:
        subprocess.run(["fsfreeze", "-u", disk.path], check=True)


@contextlib.contextmanager
def stopped(*servers: Escd) -> Iterator[None]:
    for server in servers:
        os.kill(server.pid, signal.SIGSTOP)
    try:
        for server in servers:
            os.waitid(os.P_PID, server.pid, os.WSTOPPED)  # returns when all threads have stopped
        yield
    finally:
        for server in servers:
            os.kill(server.pid, signal.SIGCONT)


def produce_during(fault: contextlib.AbstractContextManager[None], client: RawClient, seconds: float = STALL) -> None:
    with fault:
        client.send("Produce", 9, produce_body("t", 0, batch_of([b"x"])))
        time.sleep(seconds)
    client.receive()


def add_60000_producer_states(client: RawClient, step: int = 1) -> None:
    """The topic other must have 100 times `step` partitions, of which 100 get the states."""
    for producer in range(600):
        batch = batch_of([b"x"], producer_id=producer, producer_epoch=0, base_sequence=0)
        topic = {"name": "other", "partitions": [{"index": index * step, "records": batch} for index in range(100)]}
        answer = client.call("Produce", 9, {"acks": -1, "timeout_ms": 60_000, "topics": [topic]})
        check_equal({each["error_code"] for each in answer["topics"][0]["partitions"]}, {0}, "produce")


def cluster_on(context: Context, data_dirs: dict[int, Path]) -> tuple[Cluster, RawClient]:
    """Returns three nodes and a client of node 1, which leads."""
    cluster = Cluster(context, tuning=STEADY, groups=1, data_dirs=data_dirs)
    cluster.start()
    cluster.create_topic("t", 1)
    cluster.balance()
    check_equal(cluster.leaders("t")[0], 1, "the leader")
    client = cluster[1].connect(60)
    context.defer(client.close)
    return cluster, client


@test()
def a_slow_disk_is_named_also_after_a_restart(context: Context) -> None:
    disk = SmallDisk(context, 200)
    server, client = start(context, *RARE_CHECKPOINTS, disk=disk)
    expect(context, server, lambda: produce_during(frozen(disk), client), "disk")
    server.stop()
    server.start("--profile", "ci")
    saved = report(context, server)
    check_equal(saved["causes"][0]["stage"], "disk", "the cause after a restart")
    for request in saved["requests"]:
        check_equal(sum(span["duration_us"] for span in request["spans"]), request["latency_us"], "the sum of the spans")


@test()
def two_followers_with_slow_disks(context: Context) -> None:
    disk = SmallDisk(context, 800)
    cluster, client = cluster_on(context, {number: disk.path / f"node-{number}" for number in (2, 3)})
    expect(context, cluster[1], lambda: produce_during(frozen(disk), client), "disk", nodes=(2, 3))


@test()
def two_stopped_followers_but_not_one(context: Context) -> None:
    cluster, client = cluster_on(context, {})
    with stopped(cluster[3]):
        for _ in range(20):
            check_equal(client.produce("t", 0, batch_of([b"x"]))["error_code"], 0, "produce")
    requests = eventually(lambda: report(context, cluster[1])["requests"])
    check(all(span["node"] != 3 for request in requests for span in request["spans"]), f"node 3 delayed nothing: {requests}")
    expect(context, cluster[1], lambda: produce_during(stopped(cluster[2], cluster[3]), client), "replication", nodes=(2, 3))


@test()
def a_stopped_process(context: Context) -> None:
    server, client = start(context)
    expect(context, server, lambda: produce_during(stopped(server), client), "paused")


@test()
def a_pause_that_the_thread_of_the_recorder_sleeps_through(context: Context) -> None:
    server, client = start(context)

    def is_named() -> bool:
        produce_during(stopped(server), client, 0.04)
        events = [{each["event"] for each in request["events"]} for request in report(context, server)["requests"] if request["stage"] == "paused"]
        return any("late_wake_up" in each and "paused" not in each for each in events)
    eventually(is_named, 90)


@test()
def a_busy_neighbor_on_the_cpu(context: Context) -> None:
    server, client = start(context, *RARE_CHECKPOINTS)
    tasks = f"/proc/{server.pid}/task"
    core = next(int(task.name) for task in context.dir.joinpath(tasks).iterdir() if (task / "comm").read_text() == "esc-core0\n")
    cpu = max(os.sched_getaffinity(0))
    neighbor = subprocess.Popen(["taskset", "-c", str(cpu), "timeout", "100", "sh", "-c", "while :; do :; done"])
    context.defer(neighbor.terminate)
    os.sched_setaffinity(core, {cpu})
    os.setpriority(os.PRIO_PROCESS, core, 19)
    expect(context, server, lambda: [client.produce("t", 0, batch_of([b"x" * 50_000])) for _ in range(20)], "cpu")


@test()
def a_full_ring(context: Context) -> None:
    disk = SmallDisk(context, 400)
    server, client = start(context, "--set", "topics.retention_bytes=16MiB", "--set", "topics.segment_bytes=4MiB", disk=disk)
    fillers = [server.connect(60) for _ in range(16)]
    large = produce_body("other", 0, batch_of([b"x" * 500_000]))

    @contextlib.contextmanager
    def full_ring() -> Iterator[None]:
        with frozen(disk):
            for filler in fillers:
                filler.send("Produce", 9, large)
            time.sleep(STALL / 2)
            yield
            time.sleep(STALL)
        for filler in fillers:
            filler.receive()
    expect(context, server, lambda: produce_during(full_ring(), client), "ring")


@test()
def a_large_compressed_batch(context: Context) -> None:
    server, client = start(context, *RARE_CHECKPOINTS)
    batch = batch_of([b"abc" * 100_000] * 100, "gzip")
    expect(context, server, lambda: check_equal(client.produce("t", 0, batch)["error_code"], 0, "produce"), "validation")


@test(timeout=240)
def an_incremental_checkpoint_appears_in_timelines(context: Context) -> None:
    """It rarely makes a request slow."""
    server, client = start(context, "--set", "tuning.checkpoint.interval_ms=100", partitions=100)
    add_60000_producer_states(client)

    def names_the_checkpoint() -> bool:
        server.stop()  # the first checkpoint after a start writes all states
        server.start("--profile", "ci", "--cores", "1", "--set", "tuning.checkpoint.interval_ms=100")
        with server.connect(60) as producer:
            for _ in range(1000):
                producer.produce("t", 0, batch_of([b"x"]))
        return any(event["event"] == "checkpoint" for request in report(context, server)["requests"] for event in request["events"])
    eventually(names_the_checkpoint, 120)


@test()
def a_fetch_that_waits_for_records_is_not_slow(context: Context) -> None:
    server, client = start(context)
    with server.connect(60) as consumer:
        consumer.send("Fetch", 11, fetch_body("t", 0, 0, max_wait_ms=2500, min_bytes=100_000))
        client.produce("t", 0, batch_of([b"x"]))
        consumer.receive()
    fetch = eventually(lambda: [each for each in report(context, server)["requests"] if each["api"] == "fetch"])[0]
    check(fetch["before_us"] >= 2_499_000, f"the wait precedes the latency: {fetch}")


@test()
def a_fetch_of_stored_records_counts_from_its_arrival(context: Context) -> None:
    server, client = start(context)
    client.produce("t", 0, batch_of([b"x"]))

    def is_slow() -> bool:
        with stopped(server):
            client.send("Fetch", 11, fetch_body("t", 0, 0))
            time.sleep(STALL)
        client.receive()
        return any((cause["api"], cause["stage"]) == ("fetch", "paused") for cause in report(context, server)["causes"])
    eventually(is_slow, 60)


@test()
def the_delay_of_a_quota_is_not_latency(context: Context) -> None:
    server, client = start(context)
    Esctl(context, "--bootstrap", server.bootstrap).json("quota", "set", "--client-id", "raw-e2e", "producer_byte_rate=10000")
    large = produce_body("other", 0, batch_of([b"x" * 30_000]))
    eventually(lambda: client.call("Produce", 9, large)["throttle_time_ms"] >= 2000, 60)
    begin = time.monotonic()
    client.produce("t", 0, batch_of([b"x"]))
    waited_us = (time.monotonic() - begin) * 1e6
    request = eventually(lambda: report(context, server)["requests"])[0]
    queued_us = sum(span["duration_us"] for span in request["spans"] if span["stage"] == "queue")
    check(queued_us < waited_us / 2, f"the client waited {waited_us:.0f} us: {request}")
