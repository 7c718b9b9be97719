#!/usr/bin/env python3
"""Builds every variant and runs every test; tools/check is the way to call it.

Each step writes its output to build/check/<step>.log. A failed step does not stop the others, except those that need its result.
Everything must end within --minutes; steps that no longer fit are failures, not silence, and so is a test that is skipped, but for those
that ALLOWED_SKIPS names.
"""

import argparse
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import time
import xml.etree.ElementTree as ElementTree
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from check_run import JOBS, LOGS, ROOT, Outcome, Runner, Schedule, Step, choose, show_costs

MINUTES = 30                # for everything, warm, on two processors
MINUTES_COLD = 85           # the default: nothing in the compiler cache, and slow processors
MINUTES_LONG = 480

E2E_JOBS = min(2 * JOBS + 1, 8)   # end-to-end tests at a time: they wait five times as long as they compute
FUZZ_SECONDS = 8            # per target; the corpus carries what longer runs have found
SIM_SEEDS_TWICE = "1..100"   # each run twice, and the runs must be equal
SIM_SEEDS_ONCE = "101..1000" # known to pass
SIM_SEEDS_FRESH = 2000       # never run before: every commit has its own
SIM_SEEDS_FORCED = 400       # the first of these again, with a majority's disks lost and a forced start
SIM_SEEDS_UPGRADED = 300     # and again, with nodes that are upgraded and set back
SIM_SEEDS_LANES = 100        # and again, each twice, with lanes between the nodes
SIM_SEEDS_SECURED = 100      # and again, with users who lose their rights and get them back
SIM_SEEDS_JUNK = 100         # and again, with junk in memory that is new or freed: five times as slow
TIDY_SECONDS = 120          # for the critical files, as many as fit: every commit begins with others. Changed ones are checked in any case
TIDY_CRITICAL = ["src/raft/*.cpp", "src/wal/*.cpp", "src/ring/*.cpp", "src/logfmt/*.cpp", "src/io/*.cpp",
                 "src/store/*.cpp", "src/replica/**/*.cpp"]
SANITIZER_ENVIRONMENT = {
    "ASAN_OPTIONS": "detect_leaks=1:abort_on_error=0:exitcode=99",
    "UBSAN_OPTIONS": "print_stacktrace=1:halt_on_error=1",
    "TSAN_OPTIONS": "halt_on_error=1:second_deadlock_stack=1",
}
# Tests that may be skipped, as their lines begin. Whatever else is skipped has not been tested, and fails.
ALLOWED_SKIPS = [
    r"e2e: startup/.*: port 9092 (is|was) taken",   # another server of this machine has it
    r"e2e: proxies/traefik.*comes with micromamba",  # Debian has no Traefik
    r"package: bookworm.*: what Debian \d+ builds needs newer libraries",
]


def one(code: int, note: str = "") -> Outcome:
    return Outcome(passed=1) if code == 0 else Outcome(failed=1, notes=[note or f"exit code {code}"])


def build(variant: str) -> Callable[[Runner], Outcome]:
    return lambda runner: one(runner.command("tools/build", "--werror", variant), f"tools/build {variant} failed")


def build_released(runner: Runner) -> Outcome:
    code = runner.command("tools/build", "released") or runner.command("tools/build", "released-0.2.0")
    return one(code, runner.last_line())


def commit() -> str:
    return subprocess.run(["git", "rev-parse", "HEAD"], cwd=ROOT, capture_output=True, text=True, check=True).stdout.strip()


def judge_skips(step: str, outcome: Outcome) -> Outcome:
    """Each skipped test has a note 'skip NAME: REASON'."""
    told = [note for note in outcome.notes if note.startswith("skip ")]
    refused = [note for note in told if not any(re.match(allowed, f"{step}: {note[5:]}") for allowed in ALLOWED_SKIPS)]
    outcome.notes = [note for note in outcome.notes if note not in refused]
    for note in refused:
        outcome.fail(f"not tested: {note[5:]}")
    if outcome.skipped > len(told):
        outcome.fail(f"{outcome.skipped - len(told)} tests were skipped without a reason")
    outcome.skipped -= min(outcome.skipped, len(refused))
    return outcome


def cases_of(junit: Path) -> Outcome:
    """Counts single test cases: meson merges the reports of GoogleTest into its own."""
    outcome = Outcome()
    for case in ElementTree.parse(junit).iter("testcase"):
        name = f"{case.get('classname', '')}.{case.get('name', '')}".strip(".")
        skipped = case.find("skipped")
        if case.find("failure") is not None or case.find("error") is not None:
            outcome.fail(f"failed: {name}")
        elif skipped is not None or case.get("status") == "notrun" or case.get("result") == "skipped":
            outcome.skipped += 1
            reason = "" if skipped is None else " ".join((skipped.get("message") or "").split())
            outcome.notes.append(f"skip {name}: {reason}")
        else:
            outcome.passed += 1
    return outcome


def meson_tests(variant: str, *selection: str) -> Callable[[Runner], Outcome]:
    def run(runner: Runner) -> Outcome:
        logs = ROOT / "build" / variant / "meson-logs"
        for old in logs.glob("testlog*.junit.xml"):
            old.unlink()
        code = runner.command("meson", "test", "-C", f"build/{variant}", "--no-rebuild", "--print-errorlogs", *selection,
                              env=SANITIZER_ENVIRONMENT)
        junit = next(logs.glob("testlog*.junit.xml"), None)
        if junit is None:
            return Outcome(failed=1, notes=[f"no test report (exit code {code})"])
        outcome = cases_of(junit)
        if code != 0 and outcome.failed == 0:   # a crash or a timeout leaves no case behind
            outcome.fail("a test program crashed or timed out")
        return judge_skips("unit", outcome)
    return run


def run_fuzzers(runner: Runner) -> Outcome:
    """Each target has to get past its seeds: one that runs nothing finds nothing."""
    directory = ROOT / "build" / "asan"
    names = re.findall(r"^    '(\w+_fuzz)':", (ROOT / "tests/fuzz/meson.build").read_text(), re.MULTILINE)

    def run_one(name: str) -> str:
        """What is wrong with it."""
        corpus, findings, seeds = directory / "corpus" / name, directory / "findings", ROOT / "tests" / "fuzz" / "corpus" / name
        for scratch in (corpus, findings):
            scratch.mkdir(parents=True, exist_ok=True)
        log = LOGS / f"fuzz-{name}.log"
        code = runner.command(directory / "tests" / "fuzz" / name, f"-max_total_time={FUZZ_SECONDS}", "-rss_limit_mb=1024", "-timeout=10",
                              "-print_final_stats=1", f"-artifact_prefix={findings}/{name}-", corpus, seeds,
                              env=SANITIZER_ENVIRONMENT, cwd=directory, log=log)
        runs = re.findall(r"^stat::number_of_executed_units: *(\d+)", log.read_text(errors="replace"), re.MULTILINE)
        count = len(list(seeds.iterdir())) + len(list(corpus.iterdir()))
        if code != 0:
            return f"exit code {code}"
        return "" if runs and int(runs[0]) > count else f"{runs[0] if runs else 0} inputs were tried, and {count} were given"

    outcome = Outcome()
    with ThreadPoolExecutor(max_workers=JOBS) as pool:
        for name, wrong in zip(names, pool.map(run_one, names), strict=True):
            if wrong:
                outcome.fail(f"failed: {name}: {wrong}; see build/check/fuzz-{name}.log, input in build/asan/findings")
            else:
                outcome.passed += 1
    return outcome if names else one(1, "no fuzz target was found")


def changed_files() -> list[str]:
    """Files that differ from the previous commit, committed or not; none outside a git checkout."""
    done = subprocess.run(["git", "diff", "--name-only", "HEAD~1"], cwd=ROOT, capture_output=True, text=True, check=False)
    return [name for name in done.stdout.split() if name.endswith(".cpp") and (ROOT / name).exists()]


def run_tidy(runner: Runner) -> Outcome:
    if shutil.which("clang-tidy-19") is None:
        return one(1, "clang-tidy-19 is not installed: tools/install_deps")
    database = (ROOT / "build/tsan/compile_commands.json").read_text()   # asan compiles modules as one file
    changed = changed_files()
    critical = sorted({str(path.relative_to(ROOT)) for pattern in TIDY_CRITICAL for path in ROOT.glob(pattern)} - set(changed))
    random.Random(commit()).shuffle(critical)
    names = [name for name in changed + critical if f"/{name}\"" in database]
    end = time.monotonic() + TIDY_SECONDS

    def run_one(name: str) -> int | None:
        if name not in changed and time.monotonic() > end:
            return None
        return runner.command("clang-tidy-19", "-p", "build/tsan", "--quiet", "--extra-arg=-Wno-unknown-warning-option", name,
                              log=LOGS / f"tidy-{name.replace('/', '-')}.log")

    outcome = Outcome()
    with ThreadPoolExecutor(max_workers=JOBS) as pool:
        codes = dict(zip(names, pool.map(run_one, names), strict=True))
    for name, code in codes.items():
        log = LOGS / f"tidy-{name.replace('/', '-')}.log"
        if code == 0:
            outcome.passed += 1
        elif code is not None:
            outcome.fail(f"failed: clang-tidy {name}")
            runner.note(log.read_text(errors="replace"))
        log.unlink(missing_ok=True)
    outcome.notes.append(f"{list(codes.values()).count(None)} of {len(names)} files wait for another commit")
    return outcome


def run_profiles(runner: Runner) -> Outcome:
    """Every built-in profile must be accepted by the program that carries it."""
    outcome = Outcome()
    for profile in sorted((ROOT / "tuning").glob("*.toml")):
        if runner.command("build/release/escd", "--data", "build/check/none", "--profile", profile.stem, "--check-config") == 0:
            outcome.passed += 1
        else:
            outcome.fail(f"failed: escd --profile {profile.stem} --check-config")
    return outcome


def run_counted(runner: Runner, step: str, *command: object) -> Outcome:
    """A program whose last line is 'N passed, N failed, N skipped'."""
    before = len(runner.text())
    code = runner.command(*command)
    text = runner.text()[before:]
    counts = re.findall(r"^(\d+) passed, (\d+) failed, (\d+) skipped$", text, re.MULTILINE)
    if not counts:
        return Outcome(failed=1, notes=[f"no result line (exit code {code})"])
    passed, failed, skipped = map(int, counts[-1])
    notes = [re.sub(r"^skip\w*:? ", "skip ", line.strip(), flags=re.IGNORECASE)[:1300] for line in text.splitlines()
             if re.match(r"\s*(fail|skip)", line, re.IGNORECASE)]
    outcome = Outcome(passed, failed, skipped, notes)
    if code != 0 and failed == 0:
        outcome.fail(f"exit code {code}")
    return judge_skips(step, outcome)


OLDER = ("operate/", "upgrade/")   # end-to-end tests that need the last release; operate builds the package, too


def end_to_end(runner: Runner, *selection: object) -> Outcome:
    return run_counted(runner, "e2e", "tests/e2e/run", "--long" if LONG in os.environ else "--short", "--build-dir", "build/release", *selection)


def run_package(runner: Runner) -> Outcome:
    first = run_counted(runner, "package", "tools/package/test.py")
    second = end_to_end(runner, "--jobs", len(OLDER), *(f"--filter={name}" for name in OLDER))
    return first + second


def fresh_seeds(count: int) -> str:
    """A range that follows from the commit: the same check of the same commit runs the same seeds."""
    first = 1_000_000 + int(commit()[:8], 16) * SIM_SEEDS_FRESH
    return f"{first}..{first + count - 1}"


def run_seeds(runner: Runner, seeds: str, *options: str, env: dict[str, str] | None = None) -> Outcome:
    """All of the range: fewer are a failure."""
    before = len(runner.text())
    code = runner.command("build/release/escsim", "--seeds", seeds, "--jobs", JOBS, "--keep-going", *options, env=env)
    text = runner.text()[before:]
    outcome = Outcome()
    for line in re.findall(r"^seed .*", text, re.MULTILINE):
        outcome.fail(line)
    first, last = map(int, seeds.split(".."))
    outcome.passed = sum(map(int, re.findall(r"^(\d+) seeds passed", text, re.MULTILINE)))
    if outcome.passed + outcome.failed < last - first + 1 or (code != 0 and not outcome.failed):
        outcome.fail(f"{outcome.passed} of the seeds {seeds} {' '.join(options)} passed (exit code {code})")
    return outcome


def run_simulator(runner: Runner) -> Outcome:
    """Seeds run twice, many run once, seeds that failed once, then proof that planted bugs are found."""
    outcome = Outcome()
    for seeds, *options in ([SIM_SEEDS_TWICE], [SIM_SEEDS_ONCE, "--once"], [fresh_seeds(SIM_SEEDS_FORCED), "--once", "--forced"],
                            [fresh_seeds(SIM_SEEDS_UPGRADED), "--once", "--upgraded"],
                            [fresh_seeds(SIM_SEEDS_SECURED), "--once", "--secured"], [fresh_seeds(SIM_SEEDS_LANES), "--lanes"],
                            [fresh_seeds(SIM_SEEDS_FRESH), "--once"]):
        outcome += run_seeds(runner, seeds, *options)
    outcome += run_seeds(runner, fresh_seeds(SIM_SEEDS_JUNK), "--once", env={"MALLOC_CONF": "junk:true"})
    for options, result, telling in ((["--regress", "tests/sim/seeds.txt"], r"^(\d+) listed seeds passed, (\d+) failed", r"^seed .*"),
                                     (["--check-plants", "--jobs", str(JOBS)], r"^(\d+) of (\d+) plants found", r".*(?:NOT FOUND|without it).*")):
        before = len(runner.text())
        code = runner.command("build/release/escsim", *options)
        text = runner.text()[before:]
        found = re.search(result, text, re.MULTILINE)
        outcome.passed += int(found[1]) if found else 0
        if code != 0 or not found or int(found[1]) == 0:
            outcome.fail(f"escsim {' '.join(options)}: exit code {code}")
            outcome.notes += re.findall(telling, text, re.MULTILINE)
    return outcome


def run_exhaustive(runner: Runner) -> Outcome:
    """In as many parts as there are processors."""
    if runner.command("tools/build", "release", "tests/exhaustive") != 0:
        return one(1, "tools/build release tests/exhaustive failed")

    def run_part(part: int) -> Outcome:
        report = LOGS / f"exhaustive-{part}.xml"
        report.unlink(missing_ok=True)
        code = runner.command("tests/exhaustive", f"--gtest_output=xml:{report}", cwd=ROOT / "build/release", log=report.with_suffix(".log"),
                              env={"ESC_LONG": "1", "GTEST_TOTAL_SHARDS": str(JOBS), "GTEST_SHARD_INDEX": str(part)})
        return cases_of(report) if report.exists() else one(1, f"exit code {code}: see build/check/exhaustive-{part}.log")

    with ThreadPoolExecutor(max_workers=JOBS) as pool:
        return judge_skips("exhaustive", sum(pool.map(run_part, range(JOBS)), Outcome()))


LONG = "ESC_CHECK_LONG"
ONLY_LONG = ["exhaustive"]   # steps
STEPS = [
    Step("rules", "house rules: floors, purity, sizes, banned words", lambda r: one(r.command("tools/check_layers.py")),
         "each line of the log names file, line and rule", 1),
    Step("release", "release build with link-time optimisation, warnings are errors", build("release"),
         "reproduce with: tools/build --werror release", 20),
    Step("clients", "current Kafka clients and linters, in build/pinned", lambda r: one(r.command("tools/pinned.py"), r.last_line()),
         "check the network, then: tools/pinned.py", 15, waits=True),
    Step("released", "releases 0.1.0 and 0.2.0, from git history: nodes are upgraded from them", build_released,
         "reproduce with: tools/build released, tools/build released-0.2.0; in a shallow clone first: git fetch --unshallow", 15),
    Step("e2e", "stock clients, crashes, hostile peers, broken disks",
         lambda r: end_to_end(r, "--jobs", E2E_JOBS, *(f"--without={name}" for name in OLDER)),
         "one test alone: tests/e2e/run --filter NAME --keep", 25, ("release",), ("clients",), waits=True),
    Step("package", "the Debian package in bare roots of Debian 12 and 13, run by systemd; the console by Debian 12's Node.js; OPERATE "
         "followed word for word on four servers; upgrades from the last release", run_package,
         "one alone: tools/package/test.py bookworm; tests/e2e/run --filter operate --filter upgrade", 25, ("release", "released"), waits=True),
    Step("profiles", "the release binary accepts every tuning profile", run_profiles,
         "reproduce with: build/release/escd --data DIR --profile NAME --check-config", 1, ("release",)),
    Step("asan-build", "tests and fuzz targets with address and undefined behaviour sanitizers (clang), warnings are errors", build("asan"),
         "reproduce with: tools/build --werror asan", 30),
    Step("unit", "unit tests under these sanitizers, and lint tests",
         meson_tests("asan", "--suite", "unit", "--suite", "lint", "--timeout-multiplier", "6"),
         "one module alone: build/asan/tests/test_<module> --gtest_filter=...; formatting: tools/check_format.py --fix", 15,
         ("asan-build",)),
    Step("sim", f"whole clusters on virtual time: {SIM_SEEDS_FRESH} fresh seeds, {SIM_SEEDS_ONCE}, those that failed once, planted bugs",
         run_simulator, "replay: build/release/escsim --seed S --logs; a plant: --seed S --plant NAME", 25, ("release",)),
    Step("fuzz", f"every fuzz target for {FUZZ_SECONDS} s", run_fuzzers,
         "replay: build/asan/tests/fuzz/<target> build/asan/findings/<file>; add the input to tests/fuzz/corpus", 5, ("asan-build",)),
    Step("tsan-build", "tests of what threads share, with the thread sanitizer (clang)", build("tsan"),
         "reproduce with: tools/build --werror tsan", 10),
    Step("tsan", "these tests under it", meson_tests("tsan", "ring", "ops", "side_thread", "--timeout-multiplier", "6"),
         "one module alone: build/tsan/tests/test_ring", 5, ("tsan-build",)),
    Step("lint", "ruff, mypy, eslint and go vet on what is newer than their rule", lambda r: one(r.command("tools/lint.py")),
         "each line of the log names file, line and rule; again: tools/lint.py", 5, ("clients",)),
    Step("tidy", "clang-tidy on changed files, and on some of the critical ones", run_tidy,
         "one file alone: clang-tidy-19 -p build/tsan FILE", 10, ("tsan-build",)),
    Step("exhaustive", "with --long: logs and groups after thousands of crashes, and with each byte damaged", run_exhaustive,
         "one alone: ESC_LONG=1 build/release/tests/exhaustive --gtest_filter=...", 60, ("release",)),
]


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/check", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", default=[], metavar="STEP", help="run only this step and what it needs; may be repeated")
    parser.add_argument("--skip", action="append", default=[], metavar="STEP", help="leave out this step and what needs it; may be repeated")
    parser.add_argument("--long", action="store_true", help="every client with everything, more rounds, more of all: some hours")
    parser.add_argument("--minutes", type=float, help=f"time for everything (default {MINUTES_COLD}, with --long {MINUTES_LONG})")
    parser.add_argument("--no-install", action="store_true", help="do not look for missing packages")
    parser.add_argument("--list", action="store_true", help="list the steps and end")
    parser.add_argument("--started", type=float, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.list:
        for step in STEPS:
            print(f"{step.name:12} {step.what}")
        return 0
    for name in options.only + options.skip:
        if name not in [step.name for step in STEPS]:
            parser.error(f"unknown step {name}; steps are {', '.join(step.name for step in STEPS)}")
    if options.long:
        os.environ[LONG] = "1"
    minutes = options.minutes or (MINUTES_LONG if options.long else MINUTES_COLD)
    LOGS.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))   # what has been started ends, too
    begin = time.monotonic() - (max(0.0, time.time() - options.started) if options.started else 0.0)
    without = options.skip + [name for name in ONLY_LONG if not options.long and name not in options.only]
    results = Schedule(choose(STEPS, options.only, without), begin + minutes * 60, max(1.0, minutes / MINUTES)).run()
    failed = [name for name, result in results.items() if result.outcome.failed]
    show_costs(results)
    for name in failed:   # once more: of a long log, often only the end is kept
        print(f"\n{name}:", *(f"     {note[:600]}" for note in results[name].outcome.notes[:5]), sep="\n")
    spent = int(time.monotonic() - begin)
    print(f"\n{spent // 60} min {spent % 60} s." + (f" Failed: {', '.join(failed)}. Logs are in build/check." if failed else ""))
    counts = [sum(getattr(result.outcome, word) for result in results.values()) for word in ("passed", "failed", "skipped")]
    print("{} passed, {} failed, {} skipped".format(*counts), flush=True)
    return 1 if failed or not results else 0


if __name__ == "__main__":
    sys.exit(main())
