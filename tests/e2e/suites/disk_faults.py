"""A full disk and a failing disk."""

import os
import signal
import threading
import time

from harness import records as rec
from harness.cases import Context, check, check_equal, eventually, test
from harness.disk import FrailDisk, SmallDisk
from harness.protocol import ProtocolError, RawClient
from harness.records import batch_of

TIMED_OUT = 7  # stored all the same, perhaps: the disk may only have been slow
RETRIABLE = {5, 6, 7, 19, 20, 56}  # what clients retry by themselves; 56 is KAFKA_STORAGE_ERROR
CONFIG = """
[topics]
segment_bytes = '4MiB'
[tuning.wal]
segment_bytes = '4MiB'
bytes_max = '24MiB'
[tuning.checkpoint]
interval_ms = 500
bytes = '4MiB'
"""


def setup(context, megabytes=200, filler_mb=60):
    disk = SmallDisk(context, megabytes)
    with open(disk.filler, "wb") as file:
        os.posix_fallocate(file.fileno(), 0, filler_mb << 20)
    config = context.dir / "escd.toml"
    config.write_text(CONFIG)
    server = context.server(data_dir=disk.path / "data")
    server.start("--config", str(config))
    return disk, server, ("--config", str(config))


def produce_until_refused(client, topic, limit=4000, size=100_000):
    """Returns (number acknowledged, error code)."""
    for number in range(limit):
        answer = client.produce(topic, 0, batch_of([b"%06d" % number + b"x" * size]), timeout_ms=3000)
        if answer["error_code"] != 0:
            return number, answer["error_code"]
    raise AssertionError("the disk never became full")


def read_numbers(client, topic, count):
    got = []
    while len(got) < count:
        answer = client.fetch(topic, 0, len(got), partition_max_bytes=4 << 20, max_bytes=4 << 20)
        check_equal(answer["error_code"], 0, f"fetch at {len(got)} on a full disk")
        fresh = [r for r in rec.read_batches(answer["records"], check_crc=False) if r.offset >= len(got)]
        check(fresh, f"nothing at {len(got)} of {count}")
        got += [int(r.value[:6]) for r in fresh]
    return got


def accepts(server, topic="t"):
    try:
        with RawClient(server.port, 10) as client:
            return client.produce(topic, 0, batch_of([b"again"]), timeout_ms=2000)["error_code"] == 0
    except (OSError, ProtocolError):
        return False


@test()
def a_full_disk_refuses_producers_retriably_and_recovers_by_itself(context):
    disk, server, _ = setup(context)
    with RawClient(server.port, 30) as client:
        for name in ("t", "victim"):
            client.create_topic(name)
        check_equal(client.produce("victim", 0, batch_of([b"v"] * 10))["error_code"], 0, "produce")
        stored, error = produce_until_refused(client, "t")
        check(error in RETRIABLE, f"error {error} is not one that clients retry")
        check(server.alive(), f"the server died: {server.log_tail()}")
        check(server.wait_log("space|full|ENOSPC"), f"the log does not mention the full disk: {server.log_tail()}")
        unknown = error == TIMED_OUT
        for _ in range(20):  # it stays so, and stays alive
            error = client.produce("t", 0, batch_of([b"x" * 100_000]), timeout_ms=1000)["error_code"]
            check(error in RETRIABLE | {0}, f"error {error}")
            stored += error == 0
            unknown += error == TIMED_OUT
        check_equal(read_numbers(client, "t", min(stored, 200))[:5], [0, 1, 2, 3, 4], "reads go on")
        check_equal(client.metadata(None)["topics"][0]["error_code"], 0, "metadata goes on")
        end = client.list_offset("t", 0, -1)["offset"]
        check(stored <= end <= stored + unknown, f"offsets go on: {end}, {stored} were stored, and {unknown} perhaps")
        check_equal(client.delete_topic("victim")["error_code"], 0, "deletes go on")
    context.note(f"{stored} records of 100 kB stored, {disk.free_mb():.1f} MB free, {server.rss_mb():.0f} MB memory")
    disk.release()
    began = time.monotonic()
    eventually(lambda: accepts(server), 30, 0.2, "service resumes when space returns")
    context.note(f"service resumed {time.monotonic() - began:.1f} s after space returned")
    server.kill()
    server.start()
    with RawClient(server.port, 30) as client:
        check(client.list_offset("t", 0, -1)["offset"] >= stored + 1, "records after the restart")


@test()
def deleting_a_topic_frees_a_full_disk(context):
    disk, server, _ = setup(context)
    with RawClient(server.port, 30) as client:
        client.create_topic("t")
        client.create_topic("bulk")
        produce_until_refused(client, "bulk")
        check_equal(client.delete_topic("bulk")["error_code"], 0, "delete on a full disk")
    eventually(lambda: accepts(server), 40, 0.2, "service resumes after the delete")


@test()
def a_server_starts_on_a_full_disk_and_resumes_later(context):
    disk, server, arguments = setup(context)
    with RawClient(server.port, 30) as client:
        client.create_topic("t")
        stored, _ = produce_until_refused(client, "t")
    disk.fill()
    server.kill()
    disk.fill()
    server.start(*arguments)
    with RawClient(server.port, 30) as client:
        check_equal(client.list_offset("t", 0, -1)["offset"] >= stored, True, "records on the full disk")
        check_equal(read_numbers(client, "t", min(stored, 100))[:3], [0, 1, 2], "reads")
    disk.release()
    eventually(lambda: accepts(server), 30, 0.2, "service resumes when space returns")


@test(timeout=150)
def a_stock_producer_gets_through_a_full_disk_without_an_error(context):
    import confluent_kafka
    disk, server, _ = setup(context)
    with RawClient(server.port, 30) as client:
        client.create_topic("t")
        stored, _ = produce_until_refused(client, "t")
    failures, delivered = [], []
    producer = confluent_kafka.Producer({"bootstrap.servers": server.bootstrap, "acks": "all", "linger.ms": 5,
                                         "message.timeout.ms": 90000, "retry.backoff.ms": 200, "log_level": 0,
                                         "message.send.max.retries": 100000})
    for number in range(200):
        producer.produce("t", b"later" + b"y" * 50_000,
                         on_delivery=lambda e, m: failures.append(str(e)) if e else delivered.append(m.offset()))
    deadline = time.monotonic() + 3
    while time.monotonic() < deadline:
        producer.poll(0.2)
    check(not failures, f"the producer failed while the disk was full: {failures[:2]}")
    disk.release()
    check_equal(producer.flush(60), 0, "records not delivered after space returned")
    check(not failures and len(delivered) == 200, f"{len(delivered)} delivered, failures {failures[:2]}")


class Writer(threading.Thread):
    """One event after the other, until something is not acknowledged."""

    def __init__(self, server, record_bytes: int = 20_000):
        super().__init__(daemon=True)
        self.server, self.record_bytes, self.acknowledged = server, record_bytes, []

    def run(self):
        try:
            with RawClient(self.server.port, 60) as client:
                client.create_topic("t")
                while True:
                    number = len(self.acknowledged)
                    answer = client.produce("t", 0, batch_of([b"%d:" % number + b"x" * self.record_bytes]), timeout_ms=30_000)
                    if answer["error_code"] != 0:
                        return
                    self.acknowledged.append(answer["base_offset"])
        except (OSError, ProtocolError):
            pass

    def wait_for(self, count):
        eventually(lambda: len(self.acknowledged) >= count or not self.is_alive(), 60, what=f"{count} events")
        check(len(self.acknowledged) >= count, f"only {len(self.acknowledged)} events: {self.server.log_tail()}")


def break_down(disk, server, writer):
    """In the midst of the load; what the server had acknowledged by then has to be on the disk."""
    os.kill(server.pid, signal.SIGSTOP)
    os.waitid(os.P_PID, server.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)  # its cores go on until one thread has seen the signal
    acknowledged = len(writer.acknowledged)
    disk.fail()
    os.kill(server.pid, signal.SIGCONT)
    code = server.wait(60)
    check(code == 1, f"exit code {code}: a failed write must end with 1: {server.log_tail()}")
    check(server.wait_log("EIO|Input/output|I/O error|failed"), f"the log does not say why: {server.log_tail()}")
    writer.join()
    return acknowledged


def check_all_there(server, writer):
    with RawClient(server.port) as client:
        end, values = client.list_offset("t", 0, -1)["offset"], {}
        while len(values) < end:
            for record in rec.read_batches(client.fetch("t", 0, len(values), partition_max_bytes=4 << 20, max_bytes=4 << 20)["records"]):
                values[record.offset] = int(record.value.split(b":")[0])
        lost = [number for number, offset in enumerate(writer.acknowledged) if values.get(offset) != number]
        check(not lost, f"{len(lost)} of {len(writer.acknowledged)} acknowledged events are lost, the first is {lost[:1]}; the log ends at {end}")
        check_equal(client.produce("t", 0, batch_of([b"0:"]))["error_code"], 0, "service after the restart")


# Much goes through the log, and is then in the segments only.
RESTLESS = """
[tuning.wal]
segment_bytes = '1MiB'
bytes_max = '8MiB'
spare_segments = 1
[tuning.batch]
frame_bytes_max = '256KiB'
[topics]
max_message_bytes = '128KiB'
[tuning.checkpoint]
interval_ms = 100
bytes = '1MiB'
"""


# Each batch is appended with O_DIRECT, and the WAL holds only the last few.
LARGE_DIRECT = """
[tuning.wal]
segment_bytes = '4MiB'
bytes_max = '16MiB'
spare_segments = 1
[tuning.segments]
direct_bytes_max = '4MiB'
[tuning.checkpoint]
interval_ms = 100
bytes = '4MiB'
"""


def fail_device_under_load(context: Context, settings: str, record_bytes: int, records: int) -> None:
    disk = FrailDisk(context, 400)
    config = context.dir / "escd.toml"
    config.write_text(settings)
    server = context.server(data_dir=disk.path / "data").start("--config", str(config))
    before, writer = disk.flushes(), Writer(server, record_bytes)
    writer.start()
    writer.wait_for(records)
    known = len(writer.acknowledged)
    check(disk.flushes() - before >= known - 1, f"{known} events one after the other, and the device was flushed {disk.flushes() - before} times")
    acknowledged = break_down(disk, server, writer)
    check(len(writer.acknowledged) <= acknowledged + 1, f"{len(writer.acknowledged) - acknowledged} events were acknowledged without a disk")
    disk.repair()
    server.start("--config", str(config))
    check_all_there(server, writer)
    context.note(f"{len(writer.acknowledged)} acknowledged before the fault")


@test()
def what_was_acknowledged_is_on_the_device_when_it_fails(context: Context) -> None:
    fail_device_under_load(context, RESTLESS, 20_000, 1000)


@test()
def large_direct_appends_are_on_the_device_when_it_fails(context: Context) -> None:
    fail_device_under_load(context, LARGE_DIRECT, 1_040_000, 30)


@test()
def a_segment_that_cannot_be_synced_costs_nothing(context):
    """The log has a disk of its own, and goes on."""
    disk = FrailDisk(context, 400)
    config = context.dir / "escd.toml"
    config.write_text(f"wal_dir = '{context.dir / 'wal'}'\n{RESTLESS}")
    server = context.server(data_dir=disk.path / "data").start("--config", str(config))
    writer = Writer(server)
    writer.start()
    writer.wait_for(600)
    break_down(disk, server, writer)
    disk.repair()
    server.start("--config", str(config))
    check_all_there(server, writer)
    context.note(f"{len(writer.acknowledged)} acknowledged before the fault")
