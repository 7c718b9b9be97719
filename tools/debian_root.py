"""Makes directories with Debian's packages, from the mirror that this machine's apt uses."""

import fcntl
import shutil
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


def output(*command: str | Path, text: str | None = None) -> str:
    """Returns what a command prints. If the command fails, the exception includes its error output."""
    done = subprocess.run(command, cwd=ROOT, input=text, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def make_root(root: Path, release: str, packages: Iterable[str], *options: str) -> None:
    """Runs mmdebstrap with these options, unless an earlier call has made the directory with the same packages."""
    stamp = root.with_name(f"{root.name}.depends")
    wanted = ",".join(packages)
    root.parent.mkdir(parents=True, exist_ok=True)
    with open(root.with_name(f"{root.name}.lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # tests that run in parallel share a root
        if root.exists() and stamp.exists() and stamp.read_text() == wanted:
            return
        print(f"Downloading the packages for {root}, which takes some minutes", file=sys.stderr, flush=True)
        stamp.unlink(missing_ok=True)
        shutil.rmtree(root, ignore_errors=True)
        mirrors = output("apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", "Label: Debian", "Created-By: Packages")
        output("mmdebstrap", *options, f"--include={wanted}", release, root, *mirrors.split()[:1])
        stamp.write_text(wanted)
