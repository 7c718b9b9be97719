"""The /sys, /proc and /etc of an imaginary server, for `escd tune --root`. It has four cores with two threads each."""

import json
import os
import shutil
import uuid
from pathlib import Path
from typing import Any

from .cases import check_equal
from .server import run_to_end

GROUPS = ("cpu", "interrupts", "disk", "memory", "network", "clock", "tuned")
JOURNAL = "var/lib/escd-tune/journal.json"
CONTROLLER = "sys/devices/pci0000:00/0000:00:02.0"
KERNEL_FILES = {
    "proc/cmdline": "ro quiet init_on_alloc=1",
    "proc/meminfo": "MemTotal:       65536000 kB",
    "proc/irq/default_smp_affinity": "ff",
    "proc/sys/kernel/numa_balancing": "1",
    "proc/sys/vm/compaction_proactiveness": "20",
    "proc/sys/vm/min_free_kbytes": "67584",
    "proc/sys/net/core/somaxconn": "65535",
    "proc/sys/net/core/netdev_max_backlog": "1000",
    "proc/sys/net/core/rmem_max": "212992",
    "proc/sys/net/ipv4/tcp_rmem": "4096\t131072\t6291456",
    "proc/sys/net/ipv4/tcp_slow_start_after_idle": "1",
    "sys/class/net/eth0/device/vendor": "0x8086",
    "sys/class/net/eth0/flags": "0x1003",
    "sys/class/net/eth0/queues/rx-0/rps_cpus": "f0",
    "sys/devices/system/clocksource/clocksource0/available_clocksource": "tsc hpet ",
    "sys/devices/system/clocksource/clocksource0/current_clocksource": "hpet",
    "sys/devices/system/cpu/online": "0-7",
    "sys/devices/system/cpu/smt/control": "on",
    "sys/devices/virtual/workqueue/cpumask": "ff",
    "sys/kernel/mm/ksm/run": "1",
    "sys/kernel/mm/transparent_hugepage/enabled": "[always] madvise never",
}


def only(*groups: str) -> str:
    return "--without=" + ",".join(group for group in GROUPS if group not in groups)


class HostCopy:
    """`data` is a real directory, whose device number leads to the imaginary disk. Programs that escd runs append to the file `calls`."""

    def __init__(self, escd: Path, root: Path, data: Path) -> None:
        self.escd, self.root, self.data = escd, root.resolve(), data.resolve()
        self.data.mkdir(exist_ok=True)
        self.write("etc/escd/escd.toml", f'data_dir = "{self.data}"\nprofile = "latency"')
        self.write("etc/default/irqbalance", "#IRQBALANCE_BANNED_CPULIST=\nIRQBALANCE_ARGS=--debug")
        self.write("lib/systemd/system/irqbalance.service", "[Service]\nEnvironmentFile=-/usr/lib/a.env\nEnvironmentFile=-/etc/default/irqbalance")
        for path in ("lib/systemd/system/fstrim.timer", "run/systemd/system/present", "usr/sbin/update-grub", "calls"):
            self.write(path, "#")
        for program in ("systemctl", "update-grub", "tuned-adm"):
            self.hook(program)
        self.boot()

    def write(self, path: str, line: str) -> None:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(line + "\n")

    def read(self, path: str) -> str:
        return (self.root / path).read_text().strip()

    def link(self, path: str, target: str) -> None:
        """An absolute target is a file of this machine, which the test must own."""
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).unlink(missing_ok=True)
        (self.root / path).symlink_to(self.root / target)

    def hook(self, program: str, script: str = "") -> None:
        self.write(f"hooks/{program}", f'#!/bin/sh\ncd "{self.root}"\necho {program} "$@" >>calls\n{script}')
        (self.root / "hooks" / program).chmod(0o755)

    def interrupt(self, number: int, name: str, effective: int) -> None:
        self.write(f"sys/kernel/irq/{number}/actions", name)
        self.write(f"proc/irq/{number}/smp_affinity_list", "0-7")
        self.write(f"proc/irq/{number}/effective_affinity_list", str(effective))

    def attach(self, disk: str, directory: str) -> None:
        device = self.data.stat().st_dev
        self.link(f"sys/block/{disk}", directory)
        self.link(f"sys/dev/block/{os.major(device)}:{os.minor(device)}", directory)

    def boot(self, disk: str = "nvme0n1", disk_irq: int = 30, card_irq: int = 31) -> None:
        """Resets the kernel's files."""
        for tree in ("sys", "proc"):
            shutil.rmtree(self.root / tree, ignore_errors=True)
        for path, line in (KERNEL_FILES | {"proc/sys/kernel/random/boot_id": str(uuid.uuid4())}).items():
            self.write(path, line)
        for cpu in range(8):
            for path, line in {"topology/core_cpus": f"{0x11 << cpu % 4:x}", "topology/package_cpus": "ff", "topology/core_id": str(cpu % 4),
                               "cpufreq/scaling_governor": "powersave", "cpuidle/state0/name": "POLL", "power/pm_qos_resume_latency_us": "0"}.items():
                self.write(f"sys/devices/system/cpu/cpu{cpu}/{path}", line)
        for name, line in {"scheduler": "none [mq-deadline] ", "wbt_lat_usec": "2000", "write_cache": "write back", "fua": "0"}.items():
            self.write(f"{CONTROLLER}/{disk}/queue/{name}", line)
        self.attach(disk, f"{CONTROLLER}/{disk}")
        self.write(f"{CONTROLLER}/msi_irqs/{disk_irq}", "msix")
        self.interrupt(disk_irq, "nvme0q1", 0)
        self.interrupt(card_irq, "eth0-rx-0", 2)

    def snapshot(self, *trees: str) -> dict[str, str]:
        """Returns all files, except the temporary file that a crash can leave."""
        paths = (Path(directory, name) for tree in trees or ("sys", "proc", "etc") for directory, _, names in os.walk(self.root / tree)
                 for name in names if not name.endswith(".tmp"))
        return {str(path.relative_to(self.root)): os.readlink(path) if path.is_symlink() else path.read_text() for path in paths}

    def differences(self, before: dict[str, str]) -> list[str]:
        return sorted({path for path, _ in before.items() ^ self.snapshot().items()})

    def command(self, name: str, *options: str) -> list[str]:
        return [str(self.escd), "tune", name, "--root", str(self.root), *options]

    def tune(self, name: str, *options: str, code: int = 0) -> dict[str, Any]:
        """Returns the reported settings by name."""
        got, out, errors = run_to_end(*self.command(name, "--json", *options))
        check_equal(got, code, f"exit code of {name}: {out}{errors}")
        return {setting["name"]: setting for setting in json.loads(out)["settings"]}
