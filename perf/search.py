"""A search through a whole topic, and the disk that it has to read: whoever searches 100 GB waits for one of them."""

import itertools
import mmap
import os
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from audience import http_port, search
from servers import Servers, steal_percent, stolen_and_all_ticks

TOPIC = "searched"
FILL = ["--partitions", "8", "--batch-records", "64", "--window", "16", "--connections", "4", "--warm-up", "0", "--duration", "8"]
PIECE = 1 << 20
AT_REST_S = 2  # until everything is in its files


def stored(servers: Servers, topic: str) -> list[list[Path]]:
    """Files of each node."""
    return [sorted(node.directory.glob(f"data/group-*/partitions/*-{topic}-*/*.log")) for node in servers.nodes]


def forget(files: list[list[Path]]) -> None:
    """The kernel shall read them from the disk again."""
    for path in itertools.chain(*files):
        with path.open("rb") as file:
            os.fdatasync(file.fileno())  # the kernel drops only clean pages
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def read_directly(path: Path, room: mmap.mmap) -> Iterator[int]:
    file = os.open(path, os.O_RDONLY | os.O_DIRECT)
    try:
        count = PIECE
        while count == PIECE:  # a shorter one is the last
            count = os.readv(file, [room])
            yield count
    finally:
        os.close(file)


def direct_read_rate(files: list[Path]) -> float:
    """Returns the MB/s of sequential O_DIRECT reads of the files."""
    began = time.monotonic()
    with mmap.mmap(-1, PIECE) as room:  # O_DIRECT needs whole pages
        read = sum(count for path in files for count in read_directly(path, room))
    return read / (time.monotonic() - began) / 1e6


def search_all(servers: Servers, _: bool) -> dict[str, float]:
    """Both in MB a second, one after the other, over the same files."""
    node, ticks = servers.nodes[0], stolen_and_all_ticks()
    servers.esctl("topic", "create", TOPIC, "--partitions", "8")
    subprocess.run([str(servers.options.build / "esc-bench"), "produce", *servers.way_in(node, False), "--topic", TOPIC, "--quiet", *FILL],
                   check=True, timeout=60)
    time.sleep(AT_REST_S)
    files = stored(servers, TOPIC)
    forget(files)
    cpu, began = node.cpu_seconds(), time.monotonic()
    searched = search(http_port(node.directory / "escd.log"), TOPIC)["bytes"]
    seconds, cpu = time.monotonic() - began, node.cpu_seconds() - cpu
    forget(files)
    disk = direct_read_rate(files[0])
    servers.esctl("topic", "delete", TOPIC)
    return {"searched_gb": searched / 1e9, "search_mb_per_s": searched / seconds / 1e6, "disk_mb_per_s": disk,
            "search_per_disk": searched / seconds / 1e6 / disk, "search_cores": cpu / seconds, "steal_percent": steal_percent(ticks)}
