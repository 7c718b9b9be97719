"""The simulator steps of tools/check."""

import re

from changes import source_digest
from check_run import JOBS, Outcome, Runner
from check_unit import SANITIZER_ENVIRONMENT

RELEASE, SANITIZED = "build/release/escsim", "build/asan/escsim"
SEEDS_SANITIZED = "1..30"   # the short check runs these under sanitizers
SEEDS_TWICE = "1..100"      # each runs twice, and the two runs must be equal
SEEDS_ONCE = "101..1000"    # known to pass, and to hit the required probes
SEEDS_PROBED = "1..150"     # hit the required probes of moves and splits
SEEDS_FRESH = 2000          # new after every change of the sources
SEEDS_FORCED = 50           # the first of the fresh seeds again, with a majority's disks lost and a forced start
SEEDS_UPGRADED = 300        # and again, with nodes that are upgraded and downgraded
SEEDS_LANES = 100           # and again, each twice, with the datagram path between the nodes
SEEDS_SECURED = 100         # and again, with users whose permissions are revoked and restored
SEEDS_MOVES = 150           # and again, with Raft groups that move between five nodes
SEEDS_SPLITS = 150          # and again, with Raft groups that split
SEEDS_SCALED = 30           # and again, with nine nodes on which the planner places the Raft groups
SEEDS_MIRRORED = 100        # and again, with a second cluster that mirrors the first
SEEDS_COMBINED = 20         # the first of the fresh seeds again, with upgrades, ACLs and splits at once
SEEDS_JUNK = 100            # and again, with junk in new and freed memory, which is five times as slow


def fresh_seeds(count: int) -> str:
    """The same C++ sources always get the same range."""
    first = 1_000_000 + int(source_digest()[:8], 16) * SEEDS_FRESH
    return f"{first}..{first + count - 1}"


def run_seeds(runner: Runner, program: str, seeds: str, *options: str, env: dict[str, str] | None = None) -> Outcome:
    """The step fails unless every seed of the range has run."""
    before = len(runner.text())
    code = runner.command(program, "--seeds", seeds, "--jobs", JOBS, *([] if runner.fail_fast else ["--keep-going"]), *options, env=env)
    text = runner.text()[before:]
    outcome = Outcome()
    for line in re.findall(r"^seed .*", text, re.MULTILINE):
        outcome.fail(line)
    first, last = map(int, seeds.split(".."))
    outcome.passed = sum(map(int, re.findall(r"^(\d+) seeds passed", text, re.MULTILINE)))
    if outcome.passed + outcome.failed < last - first + 1 or (code != 0 and not outcome.failed):
        outcome.fail(f"{outcome.passed} of the seeds {seeds} {' '.join(options)} passed (exit code {code})")
    return outcome


def run_listed(runner: Runner, result: str, failures: str, *options: str) -> Outcome:
    """`result` matches the line that counts what passed, and `failures` the lines that name what failed."""
    before = len(runner.text())
    code = runner.command(RELEASE, *options)
    text = runner.text()[before:]
    found = re.search(result, text, re.MULTILINE)
    outcome = Outcome(passed=int(found[1]) if found else 0)
    if code != 0 or not outcome.passed:
        outcome.fail(f"escsim {' '.join(options)}: exit code {code}")
        outcome.notes += re.findall(failures, text, re.MULTILINE)
    return outcome


def run_sanitized_seeds(runner: Runner) -> Outcome:
    return run_seeds(runner, SANITIZED, SEEDS_SANITIZED, "--once", env=SANITIZER_ENVIRONMENT)


def run_simulator(runner: Runner) -> Outcome:
    """Fresh seeds run first, because they are the most likely to fail."""
    return runner.in_turn(
        lambda: run_seeds(runner, RELEASE, fresh_seeds(SEEDS_FRESH), "--once"),
        lambda: run_seeds(runner, RELEASE, fresh_seeds(SEEDS_FORCED), "--once", "--forced"),
        lambda: run_seeds(runner, RELEASE, fresh_seeds(SEEDS_UPGRADED), "--once", "--upgraded"),
        lambda: run_seeds(runner, RELEASE, fresh_seeds(SEEDS_SECURED), "--once", "--secured"),
        lambda: run_seeds(runner, RELEASE, fresh_seeds(SEEDS_LANES), "--lanes"),
        lambda: run_seeds(runner, RELEASE, fresh_seeds(SEEDS_MOVES), "--once", "--moves"),
        lambda: run_seeds(runner, RELEASE, fresh_seeds(SEEDS_SPLITS), "--once", "--splits"),
        lambda: run_seeds(runner, RELEASE, fresh_seeds(SEEDS_SCALED), "--once", "--scaled"),
        lambda: run_seeds(runner, RELEASE, fresh_seeds(SEEDS_MIRRORED), "--mirrored"),
        lambda: run_seeds(runner, RELEASE, fresh_seeds(SEEDS_COMBINED), "--once", "--upgraded", "--secured", "--splits"),
        lambda: run_seeds(runner, RELEASE, fresh_seeds(SEEDS_JUNK), "--once", env={"MALLOC_CONF": "junk:true"}),
        lambda: run_seeds(runner, RELEASE, SEEDS_TWICE),
        lambda: run_seeds(runner, RELEASE, SEEDS_ONCE, "--once", "--probes"),
        lambda: run_seeds(runner, RELEASE, SEEDS_PROBED, "--once", "--probes", "--moves", "--splits"),
        lambda: run_listed(runner, r"^(\d+) listed seeds passed", r"^seed .*", "--regress", "tests/sim/seeds.txt"),
        lambda: run_listed(runner, r"^(\d+) of \d+ injected bugs found", r".*(?:NOT FOUND|without the bug).*",
                           "--check-bugs", "--try-first", "tests/sim/bug_seeds.txt", "--jobs", str(JOBS)))
