#!/usr/bin/env python3
"""Steps of tools/check run in their order, side by side where they may, and none passes that has not run."""

import contextlib
import io
import itertools
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from unittest import mock

import check_results
import check_run
import check_steps
from check_run import Outcome, Runner, Schedule, Step, choose


def step(name: str, *command: str, needs: tuple[str, ...] = (), after: tuple[str, ...] = (), waits: bool = False) -> Step:
    def run(runner: Runner) -> Outcome:
        return check_results.one(runner.command(*command or ["true"]))
    return Step(name, "", run, "", 1, needs, after, waits)


class Check(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        check_run.ROOT = check_run.LOGS = Path(directory.name)

    def run_steps(self, *steps: Step, seconds: float = 60, fail_fast: bool = False,
                  idle: Callable[[], float] = lambda: 0) -> dict[str, check_run.Result]:
        with contextlib.redirect_stdout(io.StringIO()):
            return Schedule(list(steps), time.monotonic() + seconds, 1, fail_fast, idle).run()

    def test_what_needs_a_failed_step_fails_and_the_rest_runs(self) -> None:
        results = self.run_steps(step("a", "false"), step("b", needs=("a",)), step("c", needs=("b",)), step("d", after=("a",)), step("e"))
        self.assertEqual({name for name, result in results.items() if result.outcome.failed}, {"a", "b", "c"})

    def test_steps_wait_for_their_needs_and_for_nothing_else(self) -> None:
        """The one that waits ends only when the other has made its file, and that one needs a third."""
        made = check_run.LOGS / "made"
        waiting = step("waits", "sh", "-c", f"until [ -e {made} ]; do sleep 0.01; done", waits=True)
        results = self.run_steps(waiting, step("makes", "touch", str(made), needs=("first",)), step("first", "test", "!", "-e", str(made)))
        self.assertEqual([result.outcome.failed for result in results.values()], [0, 0, 0])

    @mock.patch("check_run.IDLE_PERIOD", 0.02)
    def test_a_second_step_computes_only_while_a_cpu_is_idle(self) -> None:
        """The first step ends only when the second has run."""
        made = check_run.LOGS / "made"
        steps = step("first", "sh", "-c", f"until [ -e {made} ]; do sleep 0.01; done"), step("second", "touch", str(made))
        self.assertEqual(self.run_steps(*steps, seconds=0.5)["first"].outcome.failed, 1)
        self.assertEqual(self.run_steps(*steps, idle=itertools.count().__next__)["first"].outcome.failed, 0)

    def test_the_summary_shows_each_step_beside_its_budget(self) -> None:
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            check_run.show_costs({"cheap": check_run.Result(Outcome(), 9, 10, 20), "costly": check_run.Result(Outcome(), 8, 35, 30)})
        self.assertEqual([line.split() for line in printed.getvalue().splitlines()[2:]],
                         [["costly", "8", "35", "30", "over", "budget"], ["cheap", "9", "10", "20"], ["all", "45", "50"]])

    def test_processor_time_is_counted_for_each(self) -> None:
        busy = "import time\nwhile time.process_time() < 0.3: pass"
        results = self.run_steps(step("busy", "sh", "-c", f"python3 -c '{busy}'; true"), step("idle", "sleep", "0.3", waits=True))
        self.assertGreaterEqual(results["busy"].processor, 0.3)
        self.assertLess(results["idle"].processor, 0.3)

    def test_a_step_without_time_fails(self) -> None:
        results = self.run_steps(step("long", "sleep", "600"), step("next"), seconds=0.2)
        self.assertEqual([result.outcome.failed for result in results.values()], [1, 1])

    def test_a_chosen_step_brings_what_it_needs_and_one_left_out_takes_what_needs_it(self) -> None:
        steps = [step("build"), step("test", needs=("build",)), step("other")]
        self.assertEqual([one.name for one in choose(steps, ["test"], [])], ["build", "test"])
        self.assertEqual([one.name for one in choose(steps, [], ["build"])], ["other"])

    def test_fail_fast_ends_running_steps_and_starts_no_others(self) -> None:
        results = self.run_steps(step("slow", "sleep", "600", waits=True), step("fails", "false"), step("next"), fail_fast=True)
        self.assertEqual({name: (result.outcome.passed, result.outcome.failed) for name, result in results.items()},
                         {"slow": (0, 0), "fails": (0, 1)})

    def test_the_short_check_and_the_rest_are_all_steps_without_overlap(self) -> None:
        steps = check_steps.Check("", False, False).steps()
        short, rest, both = ([one.name for one in choose(steps, check_steps.SCOPES[scope][0], [])] for scope in ("short", "rest", "all"))
        self.assertEqual(short + rest, both)
        self.assertEqual({one.name for one in steps if one.budget}, set(both))
        self.assertEqual([one.name for one in steps if one.name not in both], ["exhaustive", "image-build", "arm64-build", "arm64", "stress"])

    def test_a_skip_fails_unless_it_is_allowed(self) -> None:
        def judged(*notes: str, skipped: int = 1) -> tuple[int, int]:
            outcome = check_results.fail_skips("e2e", Outcome(5, 0, skipped, list(notes)))
            return outcome.failed, outcome.skipped
        self.assertEqual(judged("skip startup/x (0.1 s): port 9092 is taken on this machine"), (0, 1))
        self.assertEqual(judged("skip clients/x (0.1 s): kcat is not installed"), (1, 0))
        self.assertEqual(judged(), (1, 1))


if __name__ == "__main__":
    unittest.main()
