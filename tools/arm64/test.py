#!/usr/bin/env python3
"""Tests build/arm64 in QEMU with Debian's arm64 kernels, and compares it with build/release on this x86-64 machine.

The last line is 'N passed, N failed, N skipped', and the exit code is 1 if a test failed.
"""

import argparse
import json
import re
import shlex
import shutil
import sys
from pathlib import Path

import emulator
from sysroot import ROOT, ROOTS, output

BUILD, NATIVE = ROOT / "build" / "arm64", ROOT / "build" / "release"
DATA = ROOTS / "data"   # what the x86-64 programs have written
KERNELS = (emulator.Kernel("bookworm", "linux-image-arm64", 4096), emulator.Kernel("trixie", "linux-image-arm64-16k", 16384))
# Only these tests depend on the page size, so the other ones run with the first kernel alone.
WITH_KERNEL = re.compile(r"(page-size|cluster|io|wal|peer|shard|app|flight|ops)(-epoll)?")
SEEDS = range(1, 21)

# Runs a test, and prints its result as one line. The end of its output follows if it has failed.
RUN_TEST = """run_test() {
  local begin=$SECONDS log=/tmp/$1.log
  bash -euo pipefail -c "$2" >$log 2>&1
  local code=$?
  [ $code = 0 ] || { grep -B 12 '^\\[  FAILED  \\].* ms)' $log | head -n 150; tail -n 20 $log; } | cut -c 1-300
  sed -n 's/^\\[  SKIPPED \\] \\(.*\\) (.* ms)$/skip \\1/p' $log
  echo "RESULT $1 $code $((SECONDS - begin)) s $(grep -E '^\\[  (PASSED|SKIPPED) +\\] [0-9]' $log | xargs)"
}
"""
HASHES = "for seed in " + " ".join(map(str, SEEDS)) + "; do {build}/escsim --seed $seed --once | tail -n 1 | grep -o 'hash .*'; done"
# Emulated nodes need longer timeouts. The topic keeps its deduplication index in files, so the second input stores nothing.
START = ("{build}/esctl dev up --dir {data}/cluster --timeout 300 --set tuning.cores=1 --set tuning.raft.heartbeat_ms=200 "
         "--set tuning.raft.election_min_ms=2000 --set tuning.raft.election_max_ms=3000 --set tuning.raft.disk_stall_ms=0")
PRODUCE = ("for codec in none gzip snappy lz4 zstd; do seq -f $codec-%g:value 2000 | "
           "{build}/esctl topic produce kept -K : -z $codec --timeout 120; done")
CONSUME = "{build}/esctl topic consume kept -f json --timeout 120 | sort"
STOP = "{build}/esctl dev down --dir {data}/cluster --timeout 120"


def commands(build: Path, *lines: str) -> str:
    return "\n".join(lines).format(build=shlex.quote(str(build)), data=shlex.quote(str(DATA)))


def write_on_x86() -> None:
    shutil.rmtree(DATA, ignore_errors=True)
    DATA.mkdir(parents=True)
    create = "{build}/esctl topic create kept --partitions 4 --config dedup.window.ms=86400000 --config dedup.id=key"
    script = commands(NATIVE, "ip link set lo up", f"{HASHES} >{{data}}/hashes", START, create, PRODUCE, f"{CONSUME} >{{data}}/records", STOP)
    output("unshare", "--net", "--pid", "--fork", "--mount-proc", "bash", "-euo", "pipefail", "-c", script)
    assert len((DATA / "records").read_text().splitlines()) == 10_000


def tests_for(kernel: emulator.Kernel) -> dict[str, str]:
    """Returns the shell script of each test."""
    tests = {"page-size": f"grep -m 1 KernelPageSize /proc/self/smaps | grep -w {kernel.page_bytes // 1024}; grep -w crc32 /proc/cpuinfo",
             "cluster": commands(BUILD, START, PRODUCE, f"{CONSUME} | cmp - {{data}}/records",
                                 "{build}/esctl drill failover --dir {data}/cluster --rounds 3 --timeout 300", STOP),
             "seeds": commands(BUILD, f"{HASHES} | diff - {{data}}/hashes")}
    for test in json.loads(output("meson", "introspect", "--tests", BUILD)):
        if test["protocol"] == "gtest" and test["suite"][0].endswith(":unit"):
            variables = [f"{name}={value}" for name, value in test["env"].items()]
            tests[test["name"]] = f"cd {shlex.quote(str(BUILD))}; {shlex.join(['env', *variables, *test['cmd']])}"
    return {name: script for name, script in tests.items() if kernel == KERNELS[0] or WITH_KERNEL.fullmatch(name)}


def run_tests(kernel: emulator.Kernel, tests: dict[str, str]) -> tuple[set[str], int]:
    """Returns the names of the tests that passed, and the number of skipped GoogleTest cases.

    The cluster has the machine to itself, and then two tests run at a time.
    """
    script = RUN_TEST
    for name, test in tests.items():
        script += f"run_test {name} {shlex.quote(test)}" + ("\n" if name == "cluster" else " &\n(( $(jobs -r | wc -l) < 2 )) || wait -n\n")
    programs = [path for path in [*BUILD.glob("esc*"), *BUILD.glob("*/test_*")] if path.is_file()]
    programs += BUILD.glob("libesc_io.a*")   # a test lists the symbols of this thin archive and its objects
    sources = [ROOT / name for name in ("docs", "include", "src", "tests", "tools", "tuning")]
    passed, skipped = set(), 0
    for line in emulator.run(kernel, script + "wait\n", [*programs, *sources, DATA], minutes=120):
        skipped += line.startswith("skip ")
        result = re.fullmatch(r"RESULT (\S+) (\d+) (.*)", line)
        if result and result[2] == "0":
            passed.add(result[1])
        print(f"ok {result[1]} with {kernel.package}, {result[3]}" if result and result[2] == "0" else f"  {line}", flush=True)
    return passed, skipped


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--filter", default=".*", metavar="REGEX", help="run only the tests with such a name, such as 'cluster|seeds|wal'")
    parser.add_argument("--page-bytes", type=int, choices=[kernel.page_bytes for kernel in KERNELS], help="use only the kernel with these pages")
    options = parser.parse_args()
    write_on_x86()
    passed = failed = skipped = 0
    for kernel in KERNELS:
        tests = {name: script for name, script in tests_for(kernel).items() if re.fullmatch(options.filter, name)}
        if not tests or options.page_bytes not in (None, kernel.page_bytes):
            continue
        good, skips = run_tests(kernel, tests)
        skipped += skips
        for name in tests.keys() - good:
            print(f"FAILED {name} with {kernel.package}")
        passed, failed = passed + len(good), failed + len(tests) - len(good)
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
