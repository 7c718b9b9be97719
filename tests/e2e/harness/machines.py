"""An operator's servers, as docs/operations.md calls them: events-1 at 10.0.0.1, events-2 at 10.0.0.2 and so on.

Each runs systemd on a Debian of its own. Files, processes and the network are those of namespaces that end with the test.
"""

import contextlib
import ctypes
import os
import platform
import re
import shutil
import subprocess
import sys
from pathlib import Path

from .cases import Context, Skip
from .programs import LAST_RELEASE, ROOT, released

sys.path.insert(0, str(ROOT / "tools" / "package"))
import machine  # noqa: E402

CLONE_NEWNS, CLONE_NEWNET = 0x00020000, 0x40000000
USER = "admin"


def needs() -> None:
    missing = [tool for tool in ("mmdebstrap", "unshare", "nsenter", "ip", "dpkg-deb") if shutil.which(tool) is None]
    if missing or os.geteuid() != 0:
        raise Skip(f"{missing[0]} is not installed" if missing else "only root can make servers")


class Servers:
    """The network, the packages, and the servers that are up, by number."""

    def __init__(self, context: Context, package: Path) -> None:
        self.context, self.package, self.up = context, package, dict[int, Server]()
        try:
            self.base = machine.root_for(package, platform.freedesktop_os_release()["VERSION_CODENAME"])
        except machine.Unavailable as error:
            raise Skip(str(error)) from None
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
            raise Skip(f"no namespaces: {os.strerror(ctypes.get_errno())}")
        machine.output("mount", "--make-rprivate", "/")
        machine.output("ip", "link", "add", "br0", "type", "bridge")
        machine.output("ip", "link", "set", "br0", "up")

    def start(self, number: int) -> Server:
        """A new one, or one that was switched off, as it was."""
        self.up[number] = Server(self, number)
        return self.up[number]

    def switch_off(self, number: int) -> None:
        self.up.pop(number).power.close()

    def remove(self) -> None:
        """All of them, with their disks."""
        for number in list(self.up):
            self.switch_off(number)
        for root in self.context.dir.glob("events-*[0-9]"):
            machine.output("umount", "--recursive", root)
            for path in (root, *self.context.dir.glob(f"{root.name}.*")):
                shutil.rmtree(path)


class Server:
    """One of them, which runs until its power is off. What it has written stays."""

    def __init__(self, servers: Servers, number: int) -> None:
        name = f"events-{number}"
        self.number, self.root, self.power = number, servers.context.dir / name, contextlib.ExitStack()
        new = not self.root.exists()
        if new:
            self._lay(servers.base)
        try:
            self.machine = self.power.enter_context(machine.started(self.root))
        except machine.Unavailable as error:
            raise Skip(str(error)) from None
        self._connect()
        if new:
            self.machine.shell(f"useradd --create-home --shell /bin/bash {USER}; echo '{USER} ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/{USER}")

    def _lay(self, base: Path) -> None:
        """What it writes goes to directories of its own; everything else is the bare root's. Data are on a real file system."""
        own, work, var = (self.root.with_suffix(f".{what}") for what in ("own", "work", "var"))
        for path in (own / "etc" / "dpkg" / "dpkg.cfg.d", work, self.root):
            path.mkdir(parents=True)
        (own / "etc" / "dpkg" / "dpkg.cfg.d" / "quick").write_text("force-unsafe-io\n")
        (own / "etc" / "hostname").write_text(f"{self.root.name}\n")
        (own / "etc" / "hosts").write_text(f"127.0.0.1 localhost\n10.0.0.{self.number} {self.root.name}\n")
        machine.output("mount", "-t", "overlay", "-o", f"lowerdir={base},upperdir={own},workdir={work}", "overlay", self.root)
        machine.output("cp", "--archive", base / "var", var)
        (var / "lib" / "man-db" / "auto-update").unlink(missing_ok=True)  # each installation would index all pages
        machine.output("mount", "--bind", var, self.root / "var")
        # The manual's second disk. A node rejects the overlayfs.
        for path in (var / "nvme", self.root / "nvme"):
            path.mkdir()
        machine.output("mount", "--bind", var / "nvme", self.root / "nvme")

    def _connect(self) -> None:
        plug, process = f"port{self.number}", str(self.machine.process)
        # The kernel takes its time to unplug a server that was switched off.
        subprocess.run(["ip", "link", "delete", plug], capture_output=True, check=False)
        machine.output("ip", "link", "add", plug, "type", "veth", "peer", "name", "eth0", "netns", process)
        machine.output("ip", "link", "set", plug, "master", "br0", "up")
        for command in (f"addr add 10.0.0.{self.number}/24 dev eth0", "link set eth0 up", "link set lo up"):
            machine.output("nsenter", f"--target={process}", "--net", "ip", *command.split())

    def add_address(self, address: str) -> None:
        machine.output("nsenter", f"--target={self.machine.process}", "--net", "ip", "addr", "add", f"{address}/24", "dev", "eth0")

    def run(self, script: str, text: str | None = None) -> str:
        """As an ordinary user who may use sudo, at home."""
        return self.machine.run("runuser", "--login", USER, "--command", f"set -euo pipefail\n{script}", text=text)

    def put(self, file: Path, directory: str) -> None:
        """At home, as scp would."""
        target = self.root / "home" / USER / directory
        target.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, target)


def package_of_the_last_release(context: Context, package: Path) -> Path:
    """Returns a copy of the package that has the programs and the version of the last release."""
    programs, directory = released(), context.dir / "released"
    machine.output("dpkg-deb", "--raw-extract", package, directory)
    # The release links these libraries dynamically, and the servers have none or an older one.
    libraries = directory / "usr" / "lib" / "escd-released"
    libraries.mkdir()
    for library in re.findall(r"\S*/lib(?:tomlplusplus|stdc\+\+)\.so\S*", machine.output("ldd", programs / "escd")):
        shutil.copy(library, libraries)
    for program in ("escd", "esctl"):
        machine.output("patchelf", "--set-rpath", "/usr/lib/escd-released", shutil.copy(programs / program, directory / "usr" / "bin"))
    control = directory / "DEBIAN" / "control"
    lines = [f"Version: {LAST_RELEASE}" if line.startswith("Version: ") else line for line in control.read_text().splitlines()]
    control.write_text("\n".join(lines) + "\n")
    target = context.dir / f"escd_{LAST_RELEASE}.deb"
    machine.output("dpkg-deb", "-Znone", "--build", directory, target)
    return target
