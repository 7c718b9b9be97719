"""Somebody who has cloned the repository and types what a page says: an ordinary user, on a machine of his own.

Network, processes and the place of the files are those of namespaces, which end with the last command.
"""

import os
import shlex
import shutil
import subprocess
from pathlib import Path

from .cases import Context, Skip
from .pages import Block
from .programs import PINNED, ROOT, install

NOBODY = 65534
CLONE, HOME = "/mnt/EventStreamCore", "/mnt/home-of-a-user"
SETUP = f"""set -euo pipefail
ip link set lo up
mount -t tmpfs tmpfs /mnt
mkdir {CLONE} {HOME}
mount --bind "$1" {CLONE}
mount --bind "$2" {CLONE}/build/release
mount --bind "$3" {HOME}
cd {CLONE}
exec "${{@:4}}"
"""


def follow(context: Context, blocks: list[Block]) -> str:
    """What the commands print. Each has to succeed."""
    home = context.dir / "home"
    home.mkdir()
    (ROOT / "build" / "release").mkdir(parents=True, exist_ok=True)
    install("node")
    node = Path(shutil.which("node") or "node").parent
    environment = {"HOME": HOME, "PATH": f"{node}:/usr/bin:/bin", "NODE_PATH": str(inside(PINNED / "node" / "node_modules"))}
    as_user = ["env", "--ignore-environment", *(f"{name}={value}" for name, value in environment.items()), "bash"]
    namespaces = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.geteuid() == 0:
        os.chown(home, NOBODY, NOBODY)
        as_user = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", *as_user]
    else:
        namespaces += ["--user", "--map-root-user"]
    if subprocess.run([*namespaces, "true"], capture_output=True, check=False).returncode != 0:
        raise Skip("no namespaces here")
    script = "set -euo pipefail\n" + "\n".join(f"echo {shlex.quote(f'== {block.place}')}\n{block.text}" for block in blocks)
    done = subprocess.run([*namespaces, "bash", "-c", SETUP, "bash", ROOT, context.build_dir, home, *as_user, "-c", script],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f"a command fails with {done.returncode}; the last lines are: {done.stdout[-3000:]}")
    return done.stdout


def inside(path: Path) -> Path:
    return Path(CLONE) / path.relative_to(ROOT)
