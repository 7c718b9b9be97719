"""Messages that are longer than a frame of the log, and than the memory for requests and answers."""

import hashlib
import os
import subprocess
from pathlib import Path

from harness.cases import Context, check_equal, test
from harness.cluster import STEADY, Cluster
from harness.server import run_to_end

MIB = 1 << 20
LIMIT = 32 * MIB
ROOM = ["-X", f"message.max.bytes={LIMIT + MIB}", "-X", f"receive.message.max.bytes={100 * MIB}"]


def send(bootstrap: str, topic: str, path: Path) -> None:
    """One file, one message; kcat waits for the acknowledgement."""
    subprocess.run(["kcat", "-b", bootstrap, "-P", "-t", topic, "-p", "0", *ROOM, "-X", "enable.idempotence=true", str(path)],
                   check=True, timeout=100, capture_output=True)


def receive(bootstrap: str, topic: str) -> list[str]:
    """The digests of all messages."""
    lines = subprocess.run(["kcat", "-b", bootstrap, "-C", "-t", topic, "-p", "0", "-o", "beginning", "-e", "-q", *ROOM,
                            "-f", "%S\n%s"], check=True, timeout=100, capture_output=True).stdout
    digests = []
    while lines:
        size, _, rest = lines.partition(b"\n")
        digests.append(hashlib.sha256(rest[:int(size)]).hexdigest())
        lines = rest[int(size):]
    return digests


def files(directory: Path, sizes: list[int]) -> tuple[list[Path], list[str]]:
    paths, digests = [], []
    for number, size in enumerate(sizes):
        content = os.urandom(size)
        paths.append(directory / f"message-{number}")
        paths[-1].write_bytes(content)
        digests.append(hashlib.sha256(content).hexdigest())
    return paths, digests


@test(timeout=240)
def followers_with_the_smallest_ring_accept_messages_around_the_frame_size(context: Context) -> None:
    small = "[tuning.wal]\ndepth = 1\n[tuning.memory]\nframe_arena_bytes = '4MiB'\n"
    cluster = Cluster(context, tuning=STEADY + small).start()
    cluster.create_topic("long", 1, {"max.message.bytes": str(LIMIT)})
    paths, digests = files(context.dir, [10, MIB // 2, MIB, MIB + 60_000, MIB + 100_000] * 2)
    for path in paths:
        send(cluster.bootstrap, "long", path)
    check_equal(receive(cluster.bootstrap, "long"), digests, "the messages")


@test(timeout=240)
def a_message_of_32_mib_reaches_all_nodes(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY).start()
    cluster.create_topic("long", 1, {"max.message.bytes": str(LIMIT)})
    paths, digests = files(context.dir, [LIMIT - 1000, 10, 5 * MIB, 1000, LIMIT - 1000])
    for path in paths[:2]:
        send(cluster.bootstrap, "long", path)
    away = cluster[cluster.leaders("long")[0] % 3 + 1]
    away.kill()
    for path in paths[2:]:
        send(cluster.bootstrap, "long", path)
    away.spawn()
    away.wait_ready()
    check_equal(receive(cluster.bootstrap, "long"), digests, "what was read")
    cluster.settle()
    for node in cluster.nodes:
        context.note(f"node {node.number}: at most {node.peak_rss_mb():.0f} MB")
        node.kill()
    cluster.start()
    check_equal(receive(cluster.bootstrap, "long"), digests, "what was read after a restart")
    cluster.stop_all()
    cluster.check_equal_logs()


@test(timeout=240)
def messages_reach_nodes_while_one_after_the_other_gets_larger_frames(context: Context) -> None:
    cluster = Cluster(context).start()
    cluster.create_topic("long", 1, {"max.message.bytes": str(8 * MIB)})
    paths, digests = files(context.dir, [3 * MIB] * 6)
    for node in (cluster[2], cluster[3]):
        check_equal(node.stop(), 0, f"exit code of node {node.number}")
        node.spawn("--set", "tuning.batch.frame_bytes_max=4MiB", "--set", "tuning.memory.frame_arena_bytes=40MiB",
                   "--set", "tuning.memory.budget_bytes=100MiB")
        node.wait_ready()
        for leader in cluster.nodes:
            code, _, errors = run_to_end(context.esctl, "-b", cluster.bootstrap, "topic", "set-leader", "long", "--node", str(leader.number))
            check_equal(code, 0, errors)
            if paths:
                send(cluster.bootstrap, "long", paths.pop(0))
    check_equal(receive(cluster.bootstrap, "long"), digests, "what was read")
    cluster.settle()
    cluster.stop_all()


@test()
def one_setting_is_enough_for_longer_messages(context: Context) -> None:
    for profile in ("laptop", "ci", "throughput"):
        settings = ["--profile", profile, "--cores", "1", "--set", "topics.max_message_bytes=20MiB"]
        server = context.server(profile).start(*settings)
        check_equal(run_to_end(context.esctl, "-b", server.bootstrap, "topic", "create", "t")[0], 0, "created")
        paths, digests = files(context.dir, [17 * MIB, 9_500_000])
        for path in paths:
            send(server.bootstrap, "t", path)
        server.stop()
        server.start(*settings)
        check_equal(receive(server.bootstrap, "t"), digests, f"what was read with {profile}")
        server.stop()


@test()
def smaller_settings_start_on_what_larger_ones_left(context: Context) -> None:
    server = context.server().start("--cores", "1")
    run_to_end(context.esctl, "-b", server.bootstrap, "topic", "create", "t")
    paths, digests = files(context.dir, [900_000] * 5)
    for path in paths:
        send(server.bootstrap, "t", path)
    server.kill()
    server.start("--cores", "1", "--profile", "ci", "--set", "topics.max_message_bytes=128KiB",
                 "--set", "tuning.batch.frame_bytes_max=256KiB", "--set", "tuning.memory.frame_arena_bytes=2MiB")
    check_equal(receive(server.bootstrap, "t"), digests, "what was stored before")
