#!/usr/bin/env python3
"""Installs missing packages, builds, and runs the tests. Call it as tools/check.

Without options it runs the short check: the source rules, and under sanitizers the unit tests of every module, simulator seeds and
end-to-end smoke tests. Each step writes its output to build/check/<step>.log. A failed step stops only the steps that need its result.
A step that does not fit into --minutes fails, and so does a skipped test, unless ALLOWED_SKIPS in tools/check_results.py names it.

The last line is 'N passed, N failed, N skipped'. The exit code is 0 if everything passed, 1 if something failed, and 2 for wrong usage.
"""

import argparse
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import replace
from functools import partial

import changes
from affected import Affected
from check_results import one, run_counted
from check_run import JOBS, LOGS, ROOT, Outcome, Result, Runner, Schedule, Step, choose, show_costs
from check_simulator import SEEDS_FRESH, SEEDS_SANITIZED, run_sanitized_seeds, run_simulator
from check_tidy import run_tidy
from check_unit import FUZZ_SECONDS, SANITIZER_ENVIRONMENT, run_exhaustive, run_fuzzers, run_meson_tests

MINUTES = 150       # the default limit for a whole run, which allows for slow processors and an empty compiler cache
MINUTES_LONG = 480
SLOWNESS = 3        # a step may take this many times its own limit, on a machine that others share
SLOWNESS_LONG = 16

E2E_JOBS = min(2 * JOBS + 1, 8)   # end-to-end tests at a time: they wait five times as long as they compute
STRESS_ROUNDS = 20
# These end-to-end suites need the last release, so they have a step of their own.
OLDER = [f"{suite.stem}/" for suite in sorted((ROOT / "tests/e2e/suites").glob("*.py"))
         if re.search(r"\breleased\(|_last_release\(", suite.read_text())]
RULES = ("tools/check_layers.py", "tools/check_format.py", "tools/check_layers_test.py", "tools/check_run_test.py", "tools/changes_test.py",
         "tools/run_test_test.py")

# The steps of the short check and the others of --all, each with its budget: CPU seconds in a cold run on the machine that tests/README.md
# describes. The budget of tidy is for a change of up to 30 source files.
SHORT = {"rules": 15, "asan-build": 520, "smoke": 25, "unit": 130, "seeds": 20}
REST = {"release": 500, "clients": 100, "e2e": 900, "profiles": 1, "released": 150, "sim": 420, "package": 190, "upgrade": 70, "slow-unit": 135,
        "fuzz-build": 65, "fuzz": 250, "tsan-build": 40, "tsan": 10, "lint": 40, "tidy": 260}


def build(variant: str, *targets: str) -> Callable[[Runner], Outcome]:
    return lambda runner: one(runner.command("tools/build", "--werror", variant, *targets), f"tools/build {variant} failed")


def run_rules(runner: Runner) -> Outcome:
    def run(script: str) -> Outcome:
        return one(runner.command("python3", "-B", script), f"failed: {script}")
    return runner.in_turn(*(partial(run, script) for script in RULES))


def run_slow_tests(runner: Runner) -> Outcome:
    """After the short check, the build has nothing to do."""
    built = build("asan", "unit-tests")(runner)
    return built if built.failed else run_meson_tests(runner, "asan", "--suite", "slow")


def run_profiles(runner: Runner) -> Outcome:
    """Every built-in profile must be accepted by the program that carries it."""
    outcome = Outcome()
    for profile in sorted((ROOT / "tuning").glob("*.toml")):
        outcome += one(runner.command("build/release/escd", "--data", "build/check/none", "--profile", profile.stem,
                                      "--kafka", "127.0.0.1:0", "--check-config"),
                       f"failed: escd --profile {profile.stem} --check-config")
    return outcome


class Check:
    """The steps that depend on the options of this run."""

    def __init__(self, base: str, only_changed: bool, long: bool) -> None:
        self.base, self.only_changed, self.long = base, only_changed, long

    def affected(self) -> Affected:
        return Affected(ROOT, ROOT / "build" / "asan", changes.changed_files(self.base))

    def end_to_end(self, runner: Runner, variant: str, *selection: object) -> Outcome:
        return run_counted(runner, "e2e", "tests/e2e/run", "--long" if self.long and variant == "release" else "--short",
                           "--build-dir", f"build/{variant}", *(["--fail-fast"] if runner.fail_fast else []), *selection,
                           env=SANITIZER_ENVIRONMENT)

    def unit(self, runner: Runner) -> Outcome:
        return run_meson_tests(runner, "asan", *(self.affected().unit_tests() if self.only_changed else ["--suite", "unit"]))

    def seeds(self, runner: Runner) -> Outcome:
        if self.only_changed and not self.affected().program("escsim"):
            return Outcome(notes=["the change does not affect the simulator"])
        return run_sanitized_seeds(runner)

    def smoke(self, runner: Runner) -> Outcome:
        if self.only_changed:
            affected = self.affected()
            if not (affected.program("escd") or affected.program("esctl") or affected.data_of(ROOT / "tests" / "e2e")):
                return Outcome(notes=["the change does not affect escd, esctl or the end-to-end tests"])
        return self.end_to_end(runner, "asan", "--smoke", "--jobs", JOBS + 1, "--timeout-factor", 3)

    def e2e(self, runner: Runner) -> Outcome:
        return self.end_to_end(runner, "release", "--jobs", E2E_JOBS, *(f"--without={name}" for name in OLDER))

    def upgrade(self, runner: Runner) -> Outcome:
        return self.end_to_end(runner, "release", "--jobs", len(OLDER), *(f"--filter={name}" for name in OLDER))

    def stress(self, runner: Runner) -> Outcome:
        return self.end_to_end(runner, "release", "--changed-since", self.base, "--repeat", STRESS_ROUNDS, "--busy", JOBS, "--jobs", E2E_JOBS)

    def tidy(self, runner: Runner) -> Outcome:
        return run_tidy(runner, self.base, with_critical=not self.only_changed)

    def steps(self) -> list[Step]:
        """Steps that compute run in this order. The release builds come early, so that other work can run beside their tests."""
        steps = [
            Step("rules", "source rules (layers, purity, sizes, banned words), formatting, and the tests of these tools", run_rules,
                 "the log names each file, line and rule; to format: tools/check_format.py --fix", 2, waits=True),
            Step("asan-build", "programs and tests with the address and undefined behavior sanitizers (clang); warnings are errors",
                 build("asan"), "reproduce with: tools/build --werror asan", 20),
            Step("smoke", "end-to-end smoke tests under sanitizers, including a three-node failover with a stock client", self.smoke,
                 "to run one test: tools/test --variant asan NAME --keep", 10, ("asan-build",), waits=True),
            Step("unit", "the unit tests of every module under sanitizers", self.unit,
                 "to run one test: tools/test --variant asan NAME", 15, ("asan-build",)),
            Step("seeds", f"simulator seeds {SEEDS_SANITIZED} under sanitizers", self.seeds,
                 "replay: tools/test --variant asan SEED --logs", 5, ("asan-build",)),
            Step("release", "the release build with link-time optimization (g++); warnings are errors", build("release"),
                 "reproduce with: tools/build --werror release", 20),
            Step("clients", "current Kafka clients and linters, in build/pinned", lambda r: one(r.command("tools/pinned.py"), r.last_line()),
                 "check the network, then: tools/pinned.py", 15, waits=True),
            Step("e2e", "end-to-end tests: stock clients, crashes, hostile peers, broken disks", self.e2e,
                 "to run one test: tools/test --variant release NAME --keep", 25, ("release",), ("clients",), waits=True),
            Step("profiles", "the release binary accepts every tuning profile", run_profiles,
                 "reproduce with: build/release/escd --data DIR --profile NAME --check-config", 1, ("release",)),
            Step("released", "release 0.4.0 from git history, for the upgrade tests",
                 lambda r: one(r.command("tools/build", "released-0.4.0"), r.last_line()),
                 "reproduce with: tools/build released-0.4.0; in a shallow clone first: git fetch --unshallow", 25),
            Step("sim", f"the simulator: {SEEDS_FRESH} fresh seeds, fixed seeds, regression seeds, injected bugs", run_simulator,
                 "replay: build/release/escsim --seed S --logs; an injected bug: --seed S --inject NAME", 25, ("release",)),
            Step("package", "the Debian package and the portable archive under systemd in bare roots; the container image under Podman",
                 lambda r: run_counted(r, "package", "tools/package/test.py"),
                 "to run one test: tools/package/test.py bookworm", 25, ("release",), waits=True),
            Step("upgrade", "the upgrade from the last release; the commands of the operator guides on four servers", self.upgrade,
                 "to run one test: tests/e2e/run --filter NAME --keep", 25, ("release", "released"), ("package",), waits=True),
            Step("slow-unit", "the slow unit tests under sanitizers", run_slow_tests, "to run one test: tools/test --variant asan NAME", 25,
                 after=("asan-build",)),
            Step("fuzz-build", "fuzz targets and micro-benchmarks with sanitizers", build("asan", "fuzzers", "benchmarks"),
                 "reproduce with: tools/build --werror asan fuzzers benchmarks", 20),
            # A fuzz target runs for a fixed time, so it needs the full priority and CPUs that the end-to-end tests have left.
            Step("fuzz", f"every fuzz target for {FUZZ_SECONDS} s", run_fuzzers,
                 "replay: build/asan/tests/fuzz/<target> build/asan/findings/<file>; add the input to tests/fuzz/corpus", 5, ("fuzz-build",),
                 ("e2e",), waits=True),
            Step("tsan-build", "the tests of data that threads share, with the thread sanitizer (clang)", build("tsan"),
                 "reproduce with: tools/build --werror tsan", 10),
            Step("tsan", "concurrency tests under the thread sanitizer",
                 lambda r: run_meson_tests(r, "tsan", "ring", "flight", "ops", "side_thread"),
                 "to run one module: build/tsan/tests/test_ring", 5, ("tsan-build",), ("e2e", "fuzz")),
            Step("lint", "ruff, mypy, eslint, tsc and go vet", lambda r: one(r.command("tools/lint.py")),
                 "the log names each file, line and rule; run it again with: tools/lint.py", 5, ("clients",)),
            Step("tidy", "clang-tidy on every file changed since the merge base, and on some critical files", self.tidy,
                 "to check one file: clang-tidy-22 -p build/tidy FILE", 25),
            Step("exhaustive", "WALs and Raft groups after thousands of crashes, and with each byte damaged", run_exhaustive,
                 "to run one test: ESC_LONG=1 build/release/tests/exhaustive --gtest_filter=...", 60, ("release",)),
            Step("image-build", "the container image, compiled from the sources in a bare root",
                 lambda r: run_counted(r, "package", "tools/package/test.py", "image-from-source"),
                 "reproduce with: tools/package/test.py image-from-source", 30),
            Step("arm64-build", "the programs and unit tests for arm64 (g++); warnings are errors", build("arm64"),
                 "reproduce with: tools/build --werror arm64", 30),
            Step("arm64", "unit tests, seeds, data from x86-64 and a failover in QEMU, with pages of 4 and 16 KiB",
                 lambda r: run_counted(r, "arm64", "tools/arm64/test.py"), "reproduce with: tools/arm64/test.py --filter NAME", 60,
                 ("release", "arm64-build")),
            Step("stress", f"new and changed end-to-end tests, {STRESS_ROUNDS} times each under CPU load", self.stress,
                 f"to run one test: tests/e2e/run --filter NAME --repeat {STRESS_ROUNDS} --busy {JOBS} --keep", 25, ("release",), waits=True),
        ]
        return [replace(step, budget=(SHORT | REST).get(step.name, 0)) for step in steps]


SCOPES = {
    "short": ([*SHORT], "the short check (default)"),
    "rest": ([*REST], "the steps that --all adds to the short check"),
    "all": ([*SHORT, *REST], "everything that must pass before a merge"),
    "long": ([*SHORT, *REST, "exhaustive", "image-build", "arm64-build", "arm64"], "--all with every client and more rounds; takes hours"),
    "changed": ([*SHORT, "tidy"], "the short check and the slow unit tests, as far as the change can affect them, and clang-tidy"),
    "stress": (["stress"], f"new and changed end-to-end tests, {STRESS_ROUNDS} times each under CPU load"),
}


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/check", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    scopes = parser.add_mutually_exclusive_group()
    for name, (_, meaning) in SCOPES.items():
        scopes.add_argument(f"--{name}", dest="scope", action="store_const", const=name, help=meaning)
    parser.set_defaults(scope="short")
    names = [step.name for step in Check("", False, False).steps()]
    parser.add_argument("--only", action="append", default=[], choices=names, metavar="STEP",
                        help="run only this step and the steps that it needs; may be repeated")
    parser.add_argument("--skip", action="append", default=[], choices=names, metavar="STEP",
                        help="leave out this step and the steps that need it; may be repeated")
    parser.add_argument("--fail-fast", action="store_true", help="stop at the first failure")
    parser.add_argument("--base", metavar="COMMIT", help="the commit that changes are compared with (default: the merge base with main)")
    parser.add_argument("--minutes", type=float, help=f"the time limit of the whole run (default {MINUTES}, with --long {MINUTES_LONG})")
    parser.add_argument("--no-install", action="store_true", help="do not look for missing packages")
    parser.add_argument("--list", action="store_true", help="list the steps and exit")
    options = parser.parse_args()
    if options.base and not changes.commit_named(options.base):
        parser.error(f"--base {options.base}: this repository has no such commit")
    options.base = options.base or changes.merge_base()
    if options.scope in ("changed", "stress") and not options.base:
        parser.error(f"--{options.scope} needs a git repository")
    return options


def summarize(results: dict[str, Result], seconds: int) -> int:
    failed = [name for name, result in results.items() if result.outcome.failed]
    show_costs(results)
    for name in failed:   # repeated here, because often only the end of a long log is kept
        print(f"\n{name}:", *(f"     {note[:600]}" for note in results[name].outcome.notes[:5]), sep="\n")
    print(f"\n{seconds // 60} min {seconds % 60} s." + (f" Failed: {', '.join(failed)}. Logs are in build/check." if failed else ""))
    total = sum((result.outcome for result in results.values()), Outcome())
    print(f"{total.passed} passed, {total.failed} failed, {total.skipped} skipped", flush=True)
    return 1 if failed or not results else 0


def main() -> int:
    options, begin = parse_options(), time.monotonic()
    long = options.scope == "long"
    steps = Check(options.base, options.scope == "changed", long).steps()
    if options.list:
        for step in steps:
            print(f"{step.name:11} --{next(name for name, (names, _) in SCOPES.items() if step.name in names):7} {step.what}")
        return 0
    steps = choose(steps, options.only or SCOPES[options.scope][0], options.skip)
    if not options.no_install:
        print("== install: packages for building and testing", flush=True)
        if subprocess.run([ROOT / "tools" / "install_deps", "check" if {step.name for step in steps} <= set(SHORT) else "all"],
                          check=False).returncode != 0:
            print("0 passed, 1 failed, 0 skipped")
            return 1
    if options.scope in ("changed", "stress"):
        print(f"{len(changes.changed_files(options.base))} files differ from {options.base[:12]}.")
    LOGS.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))   # this also ends the commands that are running
    end = begin + 60 * (options.minutes or (MINUTES_LONG if long else MINUTES))
    results = Schedule(steps, end, SLOWNESS_LONG if long else SLOWNESS, options.fail_fast).run()
    return summarize(results, int(time.monotonic() - begin))


if __name__ == "__main__":
    sys.exit(main())
