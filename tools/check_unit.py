"""The steps of tools/check that run GoogleTest programs and fuzz targets."""

import base64
import gzip
import json
import re
from concurrent.futures import ThreadPoolExecutor

from check_results import cases_of, fail_skips, one
from check_run import JOBS, LOGS, ROOT, Outcome, Runner

FUZZ_SECONDS = 8   # for each target; the corpus holds what longer runs have found
SANITIZER_ENVIRONMENT = {
    "ASAN_OPTIONS": "detect_leaks=1:abort_on_error=0:exitcode=99",
    "UBSAN_OPTIONS": "print_stacktrace=1:halt_on_error=1",
    "TSAN_OPTIONS": "halt_on_error=1:second_deadlock_stack=1",
}


def run_meson_tests(runner: Runner, variant: str, *selection: str) -> Outcome:
    """The reports are named after the step, because two steps may run tests of the same build."""
    reports = ROOT / "build" / variant / "meson-logs" / runner.log_path.stem
    junit = reports.with_suffix(".junit.xml")
    junit.unlink(missing_ok=True)
    code = runner.command("meson", "test", "-C", f"build/{variant}", "--no-rebuild", "--print-errorlogs", "--timeout-multiplier", "6",
                          "--logbase", reports.name, *(["--maxfail", "1"] if runner.fail_fast else []), *selection, env=SANITIZER_ENVIRONMENT)
    if not junit.exists():
        return Outcome(failed=1, notes=[f"no test report (exit code {code})"])
    outcome = cases_of(junit)
    if code != 0 and outcome.failed == 0:   # a crash or a timeout leaves no case behind
        outcome.fail("a test program crashed or timed out")
    for test in map(json.loads, reports.with_suffix(".json").read_text().splitlines()):
        if "[==========] 0 tests from" in test.get("stdout", ""):
            outcome.fail(f"failed: {test['name']} ran no test; check its filter in tests/meson.build")
    return fail_skips("unit", outcome)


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
            # The run is random, and a CI machine may not keep its files. The input reproduces the failure anywhere.
            inputs = [base64.b64encode(gzip.compress(file.read_bytes())).decode() for file in findings.glob(f"{name}-*")]
            return f"exit code {code}; inputs (gzip, base64): {' '.join(inputs)}"
        return "" if runs and int(runs[0]) > count else f"{runs[0] if runs else 0} inputs were tried, and {count} were given"

    outcome = Outcome()
    with ThreadPoolExecutor(max_workers=JOBS) as pool:
        for name, wrong in zip(names, pool.map(run_one, names), strict=True):
            if wrong:
                outcome.fail(f"failed: {name}: {wrong}; see build/check/fuzz-{name}.log, input in build/asan/findings")
            else:
                outcome.passed += 1
    return outcome if names else one(1, "no fuzz target was found")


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
        return fail_skips("exhaustive", sum(pool.map(run_part, range(JOBS)), Outcome()))
