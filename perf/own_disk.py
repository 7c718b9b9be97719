"""A file system of its own, every block of which has been written before.

A virtual disk takes a third longer where nobody has written yet, memory too. A server that has run for weeks no longer
meets such places; one that is measured on a new machine does, and many partitions meet more of them than one.
"""

import atexit
import ctypes
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

CLONE_NEWNS = 0x00020000
PIECE = 1 << 20


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)}: {done.stderr.strip()}")
    return done.stdout.strip()


def write_whole(file, gigabytes):
    """Not zeroes: a host may keep those as holes."""
    piece = os.urandom(PIECE)
    for written in range(gigabytes << 10):
        file.write(piece)
        if written % 256 == 255:
            os.fdatasync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def release(directory):
    subprocess.run(["umount", str(directory)], check=False)
    directory.rmdir()


def mount_own_disk(parent, gigabytes, sparse=False):
    """Path of an ext4 below `parent`.

    It is in a file without a name, and mounted for this process and its children only: however they end, its space is free.
    """
    if os.geteuid() != 0 or shutil.which("mkfs.ext4") is None:
        raise RuntimeError("needs root and mkfs.ext4")
    free = shutil.disk_usage(parent).free >> 30
    if free <= gigabytes and not sparse:
        raise RuntimeError(f"{parent} has {free} GB free, but more than {gigabytes} GB are needed")
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS) != 0:
        raise RuntimeError(f"cannot create a mount namespace: {os.strerror(ctypes.get_errno())}")
    run("mount", "--make-rprivate", "/")
    with tempfile.TemporaryFile(dir=parent, buffering=0) as file:
        if sparse:
            file.truncate(gigabytes << 30)
        else:
            write_whole(file, gigabytes)
        image = f"/proc/{os.getpid()}/fd/{file.fileno()}"
        run("mkfs.ext4", "-q", "-F", "-E", "nodiscard,lazy_itable_init=0,lazy_journal_init=0", image)
        device = run("losetup", "--find", "--show", "--direct-io=on", image)
    directory = Path(tempfile.mkdtemp(prefix="esc-perf-disk.", dir=parent))
    atexit.register(release, directory)
    try:
        run("mount", device, str(directory))
    finally:
        run("losetup", "--detach", device)  # when it is no longer mounted
    return directory
