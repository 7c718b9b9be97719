#!/usr/bin/env python3
"""tools/test finds every kind of test by its name, and tells how it ended."""

import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
import run_test  # noqa: E402


def programs(name: str, tests: run_test.Tests) -> list[str]:
    return [Path(found.command[0]).name for found in run_test.find(name, tests)]


class Names(unittest.TestCase):
    tests = run_test.all_tests()

    def test_every_kind_is_found(self) -> None:
        for name, program in {"test_base": "test_base", "SimClock": "test_sim", "SimClock.the_past_means_now": "test_sim",
                              "test_side_thread": "test_side_thread",
                              "chaos": "run", "peak": "run", "bench_wal": "bench_wal", "wal_append": "bench_wal"}.items():
            self.assertEqual(programs(name, self.tests), [program], name)
        self.assertIn("escsim", run_test.seeds("44")[0].target)
        self.assertIn("1..9", run_test.seeds("1..9")[0].command)

    def test_the_last_part_is_enough_when_one_test_has_it(self) -> None:
        self.assertEqual(programs("the_past_means_now", self.tests), ["test_sim"])
        one = self.tests["SimClock"]
        self.assertEqual(run_test.find("same", {"A.same": one, "B.same": one}), [])

    def test_near_names(self) -> None:
        self.assertIn("SimClock", run_test.near("simclok", self.tests))
        self.assertIn("test_wal", run_test.near("wal", self.tests))


class Outcomes(unittest.TestCase):
    def test_the_code_is_that_of_the_test_with_its_arguments(self) -> None:
        with tempfile.TemporaryDirectory() as directory, mock.patch.object(run_test, "ROOT", Path(directory)):
            (Path(directory) / "build" / "dev").mkdir(parents=True)
            shell = run_test.Run("dev", "", ("sh", "-c", "exit $1", "{build}"))
            self.assertEqual(run_test.run(shell, "", False, ["7"]), 7)


if __name__ == "__main__":
    unittest.main()
