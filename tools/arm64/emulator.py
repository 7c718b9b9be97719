"""Boots one of Debian's arm64 kernels in QEMU, and runs a script there. The machine has no network."""

import lzma
import shutil
import subprocess
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from sysroot import ROOTS, output, sysroot, unpacked

WORK = ROOTS / "machine"
MODULES = ("virtio_pci", "virtio_blk", "crc32c_generic", "ext4", "veth", "dummy")
INIT = """#!/busybox sh
for module in /modules/*; do /busybox insmod $module; done
/busybox mount -t devtmpfs dev /dev
/busybox mount -t ext4 /dev/vda /disk
/busybox mount --move /dev /disk/dev
exec /busybox switch_root /disk /bin/bash /start
"""
START = """export PATH=/usr/sbin:/usr/bin:/sbin:/bin:/busybox HOME=/root
busybox mount -t proc proc /proc
busybox mount -t sysfs sysfs /sys
mkdir -p /dev/shm /dev/pts /busybox
busybox mount -t tmpfs tmpfs /dev/shm
busybox mount -t devpts devpts /dev/pts
ln -s /proc/self/fd /dev/fd
busybox --install -s /busybox
hostname arm64
ip link set lo up
ulimit -n 65536
bash /script
busybox poweroff -f
"""
ETC = {"hosts": "127.0.0.1 localhost arm64\n::1 localhost\n", "passwd": "root:x:0:0::/root:/bin/sh\n", "group": "root:x:0:\n"}


@dataclass(frozen=True)
class Kernel:
    release: str
    package: str
    page_bytes: int

    def files(self) -> Path:
        return unpacked(f"kernel-{self.page_bytes}", self.release, [self.package])


def make_initial_ramdisk(kernel: Path) -> Path:
    """Debian builds the drivers of the disk and the file system as modules."""
    ramdisk = WORK / "ramdisk"
    for name in ("modules", "dev", "disk"):
        (ramdisk / name).mkdir(parents=True)
    modules = next(kernel.glob("**/lib/modules/*-arm64*"))
    base = modules.parents[2]
    if not (modules / "modules.dep").exists():
        output("depmod", "--basedir", base, modules.name)
    loads = output("modprobe", "--dirname", base, "--set-version", modules.name, "--show-depends", "--all", *MODULES).splitlines()
    for number, file in enumerate(dict.fromkeys(Path(line.split()[1]) for line in loads if line.startswith("insmod"))):
        code = file.read_bytes()
        (ramdisk / "modules" / f"{number:02}.ko").write_bytes(lzma.decompress(code) if file.suffix == ".xz" else code)
    shutil.copy(next(sysroot().glob("**/bin/busybox")), ramdisk)
    (ramdisk / "init").write_text(INIT)
    (ramdisk / "init").chmod(0o755)
    output("sh", "-c", 'cd "$0" && find . | cpio --quiet --create --format=newc >../ramdisk.cpio', ramdisk)
    return WORK / "ramdisk.cpio"


def make_disk(script: str, files: Iterable[Path]) -> Path:
    """The files have the same paths as on this machine."""
    root, disk = WORK / "root", WORK / "disk.img"
    output("cp", "--archive", "--link", sysroot(), root)
    for file in files:
        directory = root / file.parent.relative_to("/")
        directory.mkdir(parents=True, exist_ok=True)
        output("cp", "--archive", "--link", file, directory)
    for name in ("dev", "proc", "sys", "root", "tmp", "var/tmp"):
        (root / name).mkdir(parents=True, exist_ok=True)
    for name, text in {"start": START, "script": script, **{f"etc/{name}": text for name, text in ETC.items()}}.items():
        (root / name).write_text(text)
    output("mke2fs", "-q", "-t", "ext4", "-d", root, disk, "24G")
    return disk


def run(kernel: Kernel, script: str, files: Iterable[Path], minutes: int) -> Iterator[str]:
    """Yields the lines of the machine's console."""
    shutil.rmtree(WORK, ignore_errors=True)
    ramdisk, disk = make_initial_ramdisk(kernel.files()), make_disk(script, files)
    command = ["timeout", f"{minutes}m", "qemu-system-aarch64", "-machine", "virt", "-cpu", "neoverse-n1", "-smp", "2", "-m", "6G",
               "-nodefaults", "-display", "none", "-serial", "stdio", "-no-reboot", "-drive", f"file={disk},format=raw,if=virtio,cache=unsafe",
               "-kernel", str(next(kernel.files().glob("boot/vmlinuz-*"))), "-initrd", str(ramdisk), "-append", "quiet panic=-1 mitigations=off"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, errors="replace") as qemu:
        for line in qemu.stdout or ():
            yield line.rstrip()
    shutil.rmtree(WORK)
