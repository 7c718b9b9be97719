#!/usr/bin/env python3
"""Builds and runs the test with the given name. Call it as tools/test.

  tools/test LogFile.append          a unit test (LogFile runs its suite, test_wal its module)
  tools/test chaos/NAME              an end-to-end test (chaos runs its suite)
  tools/test 44 --logs               a simulator seed (1..500 runs a range)
  tools/test peak --short            a scenario of perf/run
  tools/test wal_append              a micro-benchmark (bench_wal runs all in that program)

The last part of a name is enough if it is unique. Arguments after the name are passed to the test.
The exit code is that of the test, or 2 if no test has the name.
"""

import argparse
import difflib
import os
import re
import subprocess
import sys
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from check_unit import SANITIZER_ENVIRONMENT

ROOT = Path(__file__).resolve().parent.parent
SHOWN = 15  # near names
OWN_PROGRAMS = {"bench_test.cpp": "perf/test_bench", "side_thread_test.cpp": "tests/test_side_thread"}


@dataclass(frozen=True)
class Run:
    """One command, and what tools/build makes for it."""
    variant: str
    target: str            # none: what the variant usually builds
    command: tuple[str, ...]  # {build}: the directory of the variant


Tests = dict[str, list[Run]]


def matches(pattern: str, files: Iterable[Path]) -> Iterable[tuple[Path, re.Match[str]]]:
    return ((path, match) for path in sorted(files) for match in re.finditer(pattern, path.read_text(), re.MULTILINE))


def unit_tests() -> Tests:
    """A suite of one name may be in several programs."""
    found: Tests = {}
    sources = [*ROOT.glob("tests/*/**/*.cpp"), *ROOT.glob("perf/tests/*.cpp")]
    for path, match in matches(r"^TEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)\)", sources):
        place = path.relative_to(ROOT).parts
        program = OWN_PROGRAMS.get(path.name, f"tests/test_{place[1]}")
        suite, case = match.groups()
        for name, only in ((Path(program).name, "*"), (suite, f"{suite}.*:*/{suite}.*"),
                           (f"{suite}.{case}", f"{suite}.{case}:*/{suite}.{case}/*")):
            run = Run("dev", program, (f"{{build}}/{program}", f"--gtest_filter={only}"))
            if run not in found.setdefault(name, []):
                found[name].append(run)
    return found


def end_to_end_tests() -> Tests:
    program = str(ROOT / "tests" / "e2e" / "run")
    listed = subprocess.run([program, "--list", "--long"], stdout=subprocess.PIPE, text=True, check=True).stdout.split()
    suites: dict[str, list[str]] = {name: [name] for name in listed}
    for name in listed:
        suites.setdefault(name.split("/")[0], []).append(name)
    return {name: [Run("dev", "", (program, "--build-dir", "{build}", *(f"--filter={one}" for one in members)))]
            for name, members in suites.items()}


def benchmarks() -> Tests:
    found: Tests = {}
    for _, match in matches(r'^    Scenario\("(\w+)"', [ROOT / "perf" / "scenarios.py"]):
        found[match[1]] = [Run("release", "", (str(ROOT / "perf" / "run"), "--build", "{build}", "--only", match[1]))]
    for path, match in matches(r"^BENCHMARK\((\w+)\)", ROOT.glob("perf/micro/*_bench.cpp")):
        program = f"perf/micro/bench_{path.stem.removesuffix('_bench')}"
        for name, arguments in ((Path(program).name, ()), (match[1], (f"--benchmark_filter=^{match[1]}(/|$)",))):
            found[name] = [Run("release", program, (f"{{build}}/{program}", *arguments))]
    return found


def all_tests() -> Tests:
    return unit_tests() | end_to_end_tests() | benchmarks()


def seeds(name: str) -> list[Run]:
    if not re.fullmatch(r"\d+(\.\.\d+)?", name):
        return []
    if ".." in name:
        return [Run("release", "escsim", ("{build}/escsim", "--seeds", name, "--jobs", str(os.cpu_count())))]
    return [Run("dev", "escsim", ("{build}/escsim", "--seed", name))]


def last_part(name: str) -> str:
    return re.split(r"[./]", name)[-1]


def find(name: str, tests: Tests) -> list[Run]:
    by_last_part = [full for full in tests if last_part(full) == name]
    return tests.get(name) or (tests[by_last_part[0]] if len(by_last_part) == 1 else [])


def near(name: str, tests: Tests) -> list[str]:
    """Names that have it somewhere, the shortest first, then those that are spelled like it."""
    parts = {last_part(full).lower(): full for full in tests} | {full.lower(): full for full in tests}
    alike = [parts[part] for part in difflib.get_close_matches(name.lower(), parts, SHOWN)]
    having = sorted((full for full in tests if name.lower() in full.lower()), key=len)
    return list(dict.fromkeys(having + alike))[:SHOWN]


def run(test: Run, variant: str, build: bool, arguments: list[str]) -> int:
    variant = variant or test.variant
    if build:
        code = subprocess.run([ROOT / "tools" / "build", variant, *filter(None, [test.target])], check=False).returncode
        if code != 0:
            return code
    directory = ROOT / "build" / variant  # unit tests find their files from here
    command = [part.replace("{build}", str(directory)) for part in test.command] + arguments
    try:
        return subprocess.run(command, cwd=directory, env={**os.environ, **SANITIZER_ENVIRONMENT}, check=False).returncode
    except FileNotFoundError as error:
        print(f"tools/test: {error.filename} does not exist; run again without --no-build", file=sys.stderr)
        return 2


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/test", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--variant", default="", help="build variant (default: release for benchmarks and ranges of seeds, else dev)")
    parser.add_argument("--no-build", action="store_true", help="skip the build")
    parser.add_argument("name", metavar="NAME")
    parser.add_argument("arguments", nargs=argparse.REMAINDER, metavar="...", help="arguments for the test")
    options = parser.parse_args()
    runs = seeds(options.name)
    tests = {} if runs else all_tests()
    runs = runs or find(options.name, tests)
    if not runs:
        names = near(options.name, tests)
        print(f"tools/test: no test is called {options.name}" + (". Similar names:" if names else ""), file=sys.stderr)
        for name in names:
            print(f"  {name}", file=sys.stderr)
        return 2
    codes = [run(each, options.variant, not options.no_build, options.arguments) for each in runs]
    return next((code if code > 0 else 128 - code for code in codes if code != 0), 0)


if __name__ == "__main__":
    sys.exit(main())
