"""Limits the write rate of block devices for some processes, with a cgroup of version 1 or 2."""

import contextlib
import os
from collections.abc import Iterator, Sequence
from pathlib import Path

CGROUPS = Path("/sys/fs/cgroup")


@contextlib.contextmanager
def throttled(pids: Sequence[int], directories: Sequence[Path], bytes_per_second: int) -> Iterator[None]:
    """Each directory's device gets its own limit. Version 1 does not limit background writeback."""
    is_v1 = (CGROUPS / "blkio").is_dir()
    root = CGROUPS / "blkio" if is_v1 else CGROUPS
    group = root / f"esc-perf-{os.getpid()}"
    group.mkdir()
    try:
        for number in (directory.stat().st_dev for directory in directories):
            device = f"{os.major(number)}:{os.minor(number)}"
            if is_v1:
                (group / "blkio.throttle.write_bps_device").write_text(f"{device} {bytes_per_second}")
            else:
                (group / "io.max").write_text(f"{device} wbps={bytes_per_second}")
        for pid in pids:
            (group / "cgroup.procs").write_text(str(pid))
        yield
    finally:
        for member in (group / "cgroup.procs").read_text().split():
            with contextlib.suppress(ProcessLookupError):
                (root / "cgroup.procs").write_text(member)
        group.rmdir()
