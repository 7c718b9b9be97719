"""What the working tree contains, and how it differs from the commit that the work started from."""

import hashlib
import subprocess
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
SIMULATED_TREES = ("src", "include", "tools/escsim")
RECENT_SECONDS = 4 * 3600


def git(root: Path, *arguments: str) -> str:
    """The output of the command, or an empty string if it fails, as it does outside a repository."""
    done = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, errors="replace", check=False)
    return done.stdout.strip() if done.returncode == 0 else ""


@cache
def source_digest(root: Path = ROOT) -> str:
    """A hash of the C++ sources of the server and the simulator. Fresh seeds and samples of clients derive from it."""
    digest = hashlib.sha256()
    for path in sorted(path for tree in SIMULATED_TREES for path in (root / tree).rglob("*") if path.suffix in (".cpp", ".h")):
        if "node_modules" not in path.parts:
            digest.update(f"{path.relative_to(root)}\0".encode() + path.read_bytes())
    return digest.hexdigest()


def commit_named(name: str, root: Path = ROOT) -> str:
    return git(root, "rev-parse", "--verify", "--quiet", f"{name}^{{commit}}")


def merge_base(root: Path = ROOT) -> str:
    """The commit where HEAD left the main branch, or an empty string outside a repository.

    If HEAD is itself the tip of main, as in a fresh clone, the history does not show where the work began. The base is then the last
    commit that is four hours older than HEAD.
    """
    head = commit_named("HEAD", root)
    for branch in ("origin/main", "main"):
        base = git(root, "merge-base", "HEAD", branch)
        if base and base != head:
            return base
    if not head:
        return ""
    before = int(git(root, "log", "-1", "--format=%ct")) - RECENT_SECONDS
    first_parents = git(root, "rev-list", "--first-parent", "--timestamp", "HEAD").splitlines()
    return next((line.split()[1] for line in first_parents if int(line.split()[0]) <= before), first_parents[-1].split()[1])


def changed_files(base: str, root: Path = ROOT) -> list[str]:
    """The files that differ from the base: committed, edited, untracked or deleted."""
    if not base:
        return []
    names = git(root, "diff", "--name-only", "--no-renames", "-z", base) + git(root, "ls-files", "--others", "--exclude-standard", "-z")
    return sorted(set(filter(None, names.split("\0"))))
