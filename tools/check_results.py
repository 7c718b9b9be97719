"""Turns the reports of test programs into an Outcome. A skipped test counts as failed unless ALLOWED_SKIPS names it."""

import re
import xml.etree.ElementTree as ElementTree
from pathlib import Path

from check_run import Outcome, Runner

# The beginnings of the lines of tests that may be skipped.
ALLOWED_SKIPS = [
    r"e2e: startup/.*: port 9092 (is|was) taken",   # another server of this machine has it
    r"e2e: proxies/traefik.*comes with micromamba",  # Debian has no Traefik
    r"package: bookworm.*: what Debian \d+ builds needs newer libraries",
    r"package: .*: only Debian 12 builds a portable archive",
    r"arm64: PosixFiles.a_file_opened_for_writing_has_the_direct_writes",  # the emulated machine has no loop devices
]


def one(code: int, note: str = "") -> Outcome:
    return Outcome(passed=1) if code == 0 else Outcome(failed=1, notes=[note or f"exit code {code}"])


def fail_skips(step: str, outcome: Outcome) -> Outcome:
    """Each skipped test has a note 'skip NAME: REASON'."""
    reported = [note for note in outcome.notes if note.startswith("skip ")]
    forbidden = [note for note in reported if not any(re.match(allowed, f"{step}: {note[5:]}") for allowed in ALLOWED_SKIPS)]
    outcome.notes = [note for note in outcome.notes if note not in forbidden]
    for note in forbidden:
        outcome.fail(f"not tested: {note[5:]}")
    if outcome.skipped > len(reported):
        outcome.fail(f"{outcome.skipped - len(reported)} tests were skipped without a reason")
    outcome.skipped -= min(outcome.skipped, len(forbidden))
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


def run_counted(runner: Runner, step: str, *command: object, env: dict[str, str] | None = None) -> Outcome:
    """A program whose last line is 'N passed, N failed, N skipped'."""
    before = len(runner.text())
    code = runner.command(*command, env=env)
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
    return fail_skips(step, outcome)
