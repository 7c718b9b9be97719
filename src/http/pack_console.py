#!/usr/bin/env python3
"""Builds the console with Node.js and packs its files into a C++ source.

  pack_console.py OUTPUT DEPFILE SOURCES WORK

Several builds may share the directory WORK, in which npm runs.
If Node.js or its packages are unavailable, the build still succeeds and embeds a page that explains why the console is missing.
"""

import fcntl
import gzip
import hashlib
import html
import os
import shutil
import subprocess
import sys
from pathlib import Path

NODE_MIN = 26
TYPES = {".html": "text/html; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".css": "text/css; charset=utf-8",
         ".svg": "image/svg+xml", ".woff2": "font/woff2"}
APOLOGY = """<!doctype html>
<html lang="en"><meta charset="utf-8"><title>EventStreamCore</title>
<h1>This server was built without its console</h1>
<p>{why}</p>
<p>All other features are available: <a href="/metrics">metrics</a>, <a href="/api/state">the cluster status</a>, the REST API, and
the program <code>esctl</code>. To include the console, install Node.js {node} or newer with <code>npm</code>, and build again.</p>
</html>
"""


class NoConsole(Exception):
    """The console cannot be built; the message gives the reason."""


def run(*command: str, cwd: Path) -> str:
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL,
                          env={**os.environ, "CI": "1", "NO_COLOR": "1"})
    if done.returncode != 0:
        print(done.stdout, done.stderr, sep="\n", file=sys.stderr)
        lines = (done.stderr + done.stdout).strip().splitlines() or ["no output"]
        raise NoConsole(f"{' '.join(command)} failed: {lines[-1][-300:]}")
    return done.stdout


def sources(directory: Path) -> list[Path]:
    skipped = {"node_modules", "dist"}
    return sorted(path for path in directory.rglob("*") if path.is_file() and not skipped.intersection(path.relative_to(directory).parts))


def build(directory: Path, work: Path) -> Path:
    """Returns the directory with the built files. The packages are installed once for each lock file, and the sources are built once."""
    if shutil.which("node") is None or shutil.which("npm") is None:
        raise NoConsole("Node.js or npm was not found at build time.")
    version = run("node", "--version", cwd=directory).strip()
    if int(version.lstrip("v").split(".")[0]) < NODE_MIN:
        raise NoConsole(f"Node.js {version} is older than {NODE_MIN}.")
    lock = hashlib.sha256((directory / "package-lock.json").read_bytes() + version.encode()).hexdigest()
    digest = hashlib.sha256(repr([lock, *((path.relative_to(directory), path.read_bytes()) for path in sources(directory))]).encode()).hexdigest()
    installed, built = work / "installed", work / "built"
    if built.is_file() and built.read_text() == digest:
        return work / "dist"
    built.unlink(missing_ok=True)
    for old in work.iterdir():
        if old.is_dir() and old.name not in ("node_modules",):
            shutil.rmtree(old)
    for path in sources(directory):
        target = work / path.relative_to(directory)
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(path, target)
    if not installed.is_file() or installed.read_text() != lock:
        run("npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts", cwd=work)
        installed.write_text(lock)
    run("npm", "run", "build", cwd=work)
    built.write_text(digest)
    return work / "dist"


def files(directory: Path, work: Path) -> dict[str, tuple[str, bytes]]:
    """Maps each path to its media type and content."""
    try:
        built = build(directory, work)
    except NoConsole as why:
        print(f"warning: escd is built without its console: {why}", file=sys.stderr)
        return {"/": (TYPES[".html"], APOLOGY.format(why=html.escape(str(why)), node=NODE_MIN).encode())}
    found = {f"/{path.relative_to(built)}": (TYPES[path.suffix], path.read_bytes()) for path in sorted(built.rglob("*"))
             if path.is_file() and path.parent != built / "test"}  # npm test writes that directory
    found["/"] = found.pop("/index.html")
    return found


def main() -> None:
    output, depfile, directory, work = (Path(argument) for argument in sys.argv[1:])
    work.mkdir(parents=True, exist_ok=True)
    with open(work / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        found = files(directory, work)
    lines = ['#include "src/http/console/console.h"', "", "namespace esc::http {", "namespace {", ""]
    rows = []
    for number, (path, (kind, content)) in enumerate(found.items()):
        packed = gzip.compress(content, 9, mtime=0)
        lines += [f"constexpr unsigned char kFile{number}[] = {{{','.join(map(str, packed))}}};"]
        rows += [f'    {{"{path}", "{kind}", kFile{number}, {len(content)}}},']
    lines += ["constexpr ConsoleFile kFiles[] = {", *rows, "};", "", "}  // namespace", "",
              "std::span<const ConsoleFile> console_files() {", "  return kFiles;", "}", "", "}  // namespace esc::http", ""]
    output.write_text("\n".join(lines))
    names = " ".join(str(path).replace(" ", "\\ ") for path in [Path(__file__), *sources(directory)])
    depfile.write_text(f"{output}: {names}\n")


if __name__ == "__main__":
    main()
