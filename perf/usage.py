"""Reads the resource usage of the nodes. Every source also works with the last release, so that two builds can be compared."""

import contextlib
import os
import re
import shutil
import statistics
import subprocess
import time
import urllib.request
from collections.abc import Iterable, Iterator
from pathlib import Path

from audience import http_port
from servers import Servers, steal_percent, stolen_and_all_ticks

from harness.exposition import Exposition

Metrics = dict[str, float]
ENTER_TRACEPOINT = "syscalls:sys_enter_io_uring_enter"
PF_KTHREAD = 0x00200000


def required(program: str, package: str) -> str:
    if shutil.which(program) is None:
        raise RuntimeError(f"this scenario needs `{program}`: install {package}")
    return program


def tasks_in(directory: Path) -> Iterator[tuple[int, str, int, float]]:
    """Yields the id, name, flags and CPU seconds of each task in /proc or in /proc/PID/task."""
    for task in (entry for entry in directory.iterdir() if entry.name.isdigit()):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the task has exited
            name, fields = (task / "stat").read_text(errors="replace").split("(", 1)[1].rsplit(")", 1)
            yield int(task.name), name, int(fields.split()[6]), int((task / "schedstat").read_text().split()[0]) / 1e9


def threads_named(prefix: str, pid: int) -> dict[int, float]:
    """Returns the CPU seconds of a process's threads by thread id, for the names that start with the prefix."""
    return {thread: cpu for thread, name, _, cpu in tasks_in(Path(f"/proc/{pid}/task")) if name.startswith(prefix)}


def data_cores(pid: int) -> dict[int, float]:
    return threads_named("esc-core", pid)


def kernel_threads() -> dict[int, float]:
    """Returns the CPU seconds of the machine's kernel threads. An io_uring worker is not among them, because it belongs to its process."""
    return {thread: cpu for thread, _, flags, cpu in tasks_in(Path("/proc")) if flags & PF_KTHREAD}


def increases(before: dict[int, float], after: dict[int, float]) -> list[float]:
    return [value - before.get(thread, 0) for thread, value in after.items()]


def busiest_over_mean(nodes: Iterable[list[float]]) -> float:
    """Compares the data cores within each node, and returns the ratio of the least balanced node."""
    return max(max(cores) / statistics.mean(cores) for cores in nodes)


def proc_field(pid: int, file: str, name: str) -> int:
    for line in Path(f"/proc/{pid}/{file}").read_text().splitlines():
        if line.startswith(f"{name}:"):
            return int(line.split()[1])
    raise RuntimeError(f"server process {pid} has exited")  # a zombie has no memory fields


def largest_memory_mb(pids: Iterable[int], field: str) -> float:
    return max(proc_field(pid, "status", field) for pid in pids) * 1024 / 1e6


def scrape(servers: Servers) -> list[Exposition]:
    """Returns the /metrics page of each node."""
    opener, pages = urllib.request.build_opener(urllib.request.ProxyHandler({})), []
    for node in servers.nodes:
        with opener.open(f"http://{node.host}:{http_port(node.directory / 'escd.log')}/metrics", timeout=30) as response:
            pages.append(Exposition(response.read().decode()))
    return pages


def total(servers: Servers, metric: str) -> float:
    return sum(page.total(metric) for page in scrape(servers))


def device_flushes(directory: Path) -> int | None:
    """Returns the flush count of the directory's block device, or None if the directory is in memory."""
    number = directory.stat().st_dev
    device = Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}").resolve()
    if (device / "partition").exists():  # the kernel counts flushes only for the whole disk
        device = device.parent
    return int((device / "stat").read_text().split()[15]) if device.exists() else None


def received_bytes(ports: Iterable[int]) -> dict[tuple[str, str], int]:
    """Returns the bytes that each end of the TCP connections to these ports has received, by local and remote address."""
    condition = " or ".join(f"sport = :{port} or dport = :{port}" for port in ports)
    listing = subprocess.run([required("ss", "iproute2"), "-tinHO", "state", "established", condition], capture_output=True, text=True, check=True)
    ends = {}
    for line in listing.stdout.splitlines():
        local, remote = line.split()[2:4]
        count = re.search(r"\bbytes_received:(\d+)", line)
        ends[local, remote] = int(count[1]) if count else 0
    return ends


def received_between(before: dict[tuple[str, str], int], after: dict[tuple[str, str], int]) -> int | None:
    """Returns None if a connection has closed, because the kernel discards its counters."""
    return sum(after.values()) - sum(before.values()) if before.keys() <= after.keys() else None


def count_enters(servers: Servers, output: Path) -> list[str]:
    """Returns a command prefix that counts the io_uring_enter calls of all data cores while the command runs."""
    threads = ",".join(str(thread) for node in servers.nodes for thread in data_cores(node.process.pid))
    return [required("perf", "linux-perf"), "stat", "-x", ";", "-o", str(output), "-e", ENTER_TRACEPOINT, "-t", threads, "--"]


def enters_in(report: str) -> int:
    count = re.search(rf"^(\d+);;{ENTER_TRACEPOINT}", report, re.MULTILINE)
    if count is None:
        raise RuntimeError(f"perf did not count {ENTER_TRACEPOINT}, which needs root: {report.strip()}")
    return int(count[1])


class Usage:
    """Measures the usage of all nodes, starting at its construction."""

    def __init__(self, servers: Servers) -> None:
        self.servers = servers
        self.pids = [node.process.pid for node in servers.nodes]
        self.kernel = kernel_threads()
        self.cores = [data_cores(pid) for pid in self.pids]
        self.cpu = sum(servers.cpu_seconds())
        self.ticks = stolen_and_all_ticks()
        self.began = time.monotonic()

    def per(self, count: float, unit: str = "record") -> Metrics:
        """Returns the usage so far. CPU times are divided by `count`."""
        if count <= 0:
            raise RuntimeError(f"the load completed no {unit}")
        cpu, seconds = sum(self.servers.cpu_seconds()) - self.cpu, time.monotonic() - self.began
        cores = [increases(before, data_cores(pid)) for before, pid in zip(self.cores, self.pids, strict=True)]
        metrics = {f"cpu_us_per_{unit}": 1e6 * cpu / count,
                   f"data_core_us_per_{unit}": 1e6 * sum(map(sum, cores)) / count,
                   f"kthread_us_per_{unit}": 1e6 * sum(increases(self.kernel, kernel_threads())) / count,
                   "peak_rss_mb": largest_memory_mb(self.pids, "VmHWM"),
                   "seconds": seconds, "steal_percent": steal_percent(self.ticks)}
        if len(cores[0]) > 1:
            metrics["busiest_core_over_mean"] = busiest_over_mean(cores)
        return metrics
