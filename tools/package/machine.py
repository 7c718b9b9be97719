"""Bare roots of Debian that run systemd as process 1, in namespaces of their own: no service and no port of this machine is touched."""

import os
import re
import subprocess
import sys
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
sys.path.append(str(ROOT / "tools"))

from debian_root import make_root, output  # noqa: E402

PACKAGES = ROOT / "build" / "package"
BESIDE = ("kcat", "man-db", "openssl", "sudo")   # what the tests use in a root


class Unavailable(Exception):
    """This machine cannot run the test."""


def root_for(package: Path, release: str) -> Path:
    """With what the package depends on, and without the package."""
    depends = output("dpkg-deb", "--field", package, "Depends").strip().split(",")
    return bare_root(release, release, [*(re.sub(r"\s*\(.*", "", name.strip()) for name in depends), *BESIDE])


def bare_root(name: str, release: str, packages: Iterable[str]) -> Path:
    """A minimal Debian with these packages. It is made once and kept under its name."""
    try:
        make_root(PACKAGES / name, release, packages, "--variant=minbase", "--dpkgopt=force-unsafe-io")
    except AssertionError as error:
        raise Unavailable(f"mmdebstrap cannot make a root of {release}: {str(error).splitlines()[-1]}") from error
    return PACKAGES / name


def control_group(name: str) -> Path:
    """A new group below this process's own; systemd wants one for itself."""
    mounts = [line.split() for line in Path("/proc/self/mounts").read_text().splitlines()]
    own = [line[3:] for line in Path("/proc/self/cgroup").read_text().splitlines() if line.startswith("0::")]
    for _, directory, kind, *_ in mounts:
        if kind == "cgroup2" and own:
            group = Path(directory + own[0]) / f"escd-{name}-{os.getpid()}"
            group.mkdir()
            return group
    raise Unavailable("there is no cgroup v2")


class Machine:
    """A root that runs systemd."""

    def __init__(self, process: int) -> None:
        self.process = process

    def run(self, *command: str, text: str | None = None) -> str:
        return output("nsenter", "--all", f"--target={self.process}", *command, text=text)

    def shell(self, script: str) -> str:
        return self.run("bash", "-euo", "pipefail", "-c", script)

    def state(self) -> str:
        return self.shell("systemctl is-system-running 2>/dev/null || true").strip()


@contextmanager
def started(root: Path) -> Iterator[Machine]:
    group = control_group(root.name)
    namespaces = ("--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup")
    into_group = f"echo $$ >{group}/cgroup.procs; exec \"$@\""
    unshare = subprocess.Popen(["bash", "-c", into_group, "bash", "unshare", *namespaces, "--fork", "--kill-child",
                                ROOT / "tools" / "package" / "boot", root], stdin=subprocess.DEVNULL)
    try:
        end = time.monotonic() + 60
        machine = None
        while machine is None or machine.state() not in ("running", "degraded"):
            if unshare.poll() is not None or time.monotonic() > end:
                raise Unavailable("systemd does not start in namespaces here")
            time.sleep(0.2)
            children = Path(f"/proc/{unshare.pid}/task/{unshare.pid}/children").read_text().split()
            machine = Machine(int(children[0])) if children else None
        yield machine
    finally:
        unshare.kill()   # and with it process 1 of the root, and so all of them
        unshare.wait()
        remove_group(group)


def remove_group(group: Path) -> None:
    """Its processes take a moment to end."""
    for _ in range(50):
        directories = [Path(name) for name, _, _ in os.walk(group, topdown=False)]
        try:
            for directory in directories:
                directory.rmdir()
            return
        except OSError:
            time.sleep(0.1)
    raise AssertionError(f"{group} cannot be removed")
