#!/usr/bin/env python3
"""Lints Python (ruff, mypy), JavaScript and TypeScript (eslint, tsc) and Go (gofmt, go vet) with tools that tools/pinned.py installs.

Files in tools/unlinted.txt are older than this rule and may break it. Whoever mends one takes it off the list, which
never grows. Prints what is wrong; exit code 0 when nothing is, 1 otherwise.
"""

import json
import os
import shutil
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

import pinned

ROOT = pinned.ROOT
LIST = ROOT / "tools" / "unlinted.txt"
PROGRAMS = ["perf/mirror", "perf/overhead", "perf/peers", "perf/scale", "perf/transactions"]  # Python files without a suffix
ELSEWHERE = {"build", "dist", ".git", "node_modules", "__pycache__", ".cache"}


def sources(*suffixes: str) -> list[str]:
    """Never enters build, where the package test mounts /proc at the same time."""
    found: list[Path] = []
    for folder, subfolders, names in os.walk(ROOT):
        subfolders[:] = [name for name in subfolders if name not in ELSEWHERE]
        found += [Path(folder, name) for name in names]
    return sorted(str(path.relative_to(ROOT)) for path in found if path.suffix in suffixes and path.is_file())


def output(*command: str | Path, cwd: Path = ROOT) -> str:
    """All of them say with code 1 that they have complaints; what else they say is an error of theirs."""
    done = subprocess.run(command, cwd=cwd, env=pinned.environment(), capture_output=True, text=True, check=False)
    if done.returncode > 1 or (done.returncode == 1 and not (done.stdout + done.stderr).strip()):
        sys.exit(f"{command[0]} failed with exit code {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout


def complaints() -> Iterator[tuple[str, str]]:
    """(file, what is wrong with it), both relative to the root."""
    python, scripts = sources(".py") + PROGRAMS, sources(".js", ".mjs", ".ts", ".tsx")
    for found in json.loads(output("ruff", "check", "--config", "tools/ruff.toml", "--output-format", "json", *python)):
        name = str(Path(found["filename"]).relative_to(ROOT))
        yield name, f"{name}:{found['location']['row']}: {found['code']} {found['message']}"
    for line in output("mypy", "--config-file", "tools/mypy.ini", "--scripts-are-modules", "--no-error-summary", *python).splitlines():
        yield line.split(":")[0], line
    eslint = pinned.PINNED / "eslint"
    program, config = eslint / "node_modules" / ".bin" / "eslint", eslint / "eslint.config.mjs"
    for report in json.loads(output(program, "--config", config, "--format", "json", *scripts)):
        name = str(Path(report["filePath"]).relative_to(ROOT))
        for found in report["messages"]:
            yield name, f"{name}:{found.get('line')}: {found['ruleId']} {found['message']}"


def type_complaints() -> Iterator[str]:
    """Of the console. Its packages are in build/pinned, and tsc looks for them beside the sources."""
    source, copy = ROOT / "src" / "console", pinned.PINNED / "console"
    for folder in ("src", "test"):
        shutil.rmtree(copy / folder, ignore_errors=True)
        shutil.copytree(source / folder, copy / folder)
    shutil.copy(source / "tsconfig.json", copy)
    done = subprocess.run([copy / "node_modules" / ".bin" / "tsc", "--noEmit"], cwd=copy, env=pinned.environment(), capture_output=True,
                          text=True, check=False)
    if done.returncode != 0:
        yield "\n".join(f"src/console/{line}" for line in done.stdout.splitlines()) or done.stderr


def go_complaints() -> Iterator[str]:
    for module in sources(".mod"):
        directory = (ROOT / module).parent
        yield from (f"{directory.relative_to(ROOT)}/{name}: format it with gofmt" for name in output("gofmt", "-l", ".", cwd=directory).split())
        vet = subprocess.run(["go", "vet", "./..."], cwd=directory, env=pinned.environment(), capture_output=True, text=True, check=False)
        if vet.returncode != 0:
            yield vet.stderr


def main() -> int:
    pinned.install_all(["python", "eslint", "console", "java-loads"])  # javac checks the load programs with -Xlint -Werror
    older = set(LIST.read_text().split())
    by_file: dict[str, list[str]] = defaultdict(list)
    for name, complaint in complaints():
        by_file[name].append(complaint)
    wrong = [complaint for name, all_of in by_file.items() if name not in older for complaint in all_of]
    wrong += [f"tools/unlinted.txt: {name} is clean or deleted; remove it from the list" for name in sorted(older - by_file.keys())]
    wrong += [*type_complaints(), *go_complaints()]
    print("\n".join(wrong) if wrong else "No lint errors.")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
