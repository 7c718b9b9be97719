#!/usr/bin/env python3
"""Tests the timing, the checks and the targets of perf/mirror."""

import sys
import tomllib
import unittest
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType
from typing import Any
from unittest import mock

sys.dont_write_bytecode = True
PERF = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(PERF))

mirror: Any = ModuleType("perf_mirror")
mirror.__file__ = str(PERF / "mirror")
sys.modules[mirror.__name__] = mirror
SourceFileLoader(mirror.__name__, mirror.__file__).exec_module(mirror)


class Clock:
    now = 0.0

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.now += seconds


class CopyTimes(unittest.TestCase):
    def setUp(self) -> None:
        self.clock = self.enterContext(mock.patch("copies.time", Clock()))

    def test_the_start_up_is_not_part_of_the_copying_time(self) -> None:
        taken = mirror.time_copy(lambda: [min(max(int((self.clock.now - 7) * 1000), 0), 2000)], [2000], 0)
        self.assertAlmostEqual(taken.start_up, 7, delta=0.011)
        self.assertTrue(2 <= taken.copying <= 2.021, taken)

    def test_a_copy_with_too_many_or_too_few_records_fails(self) -> None:
        self.assertRaisesRegex(RuntimeError, "more records", mirror.time_copy, lambda: [6, 4], [5, 5], 0)
        self.assertRaisesRegex(RuntimeError, "9 of 10 records", mirror.time_copy, lambda: [5, 4], [5, 5], 0)


def report(acked: list[int], consumed: list[int], acked_at: float, consumed_at: float) -> dict[str, Any]:
    return {"acked": {"numbers": acked, "first_at": acked_at, "last_at": acked_at + 1},
            "consumed": {"numbers": consumed, "first_at": consumed_at, "last_at": consumed_at + 1}}


class Cutover(unittest.TestCase):
    def test_a_gap_lasts_from_the_last_record_at_the_source_to_the_first_at_the_target(self) -> None:
        figures = mirror.cutover_figures(report([0, 1], [0], 10, 9), report([2], [2, 1], 13, 15), 1)
        self.assertEqual(figures, {"producer_gap_s": 2, "consumer_gap_s": 5, "command_s": 1,
                                   "command_share_of_producer_gap": 0.5, "command_share_of_consumer_gap": 0.2})

    def test_a_skipped_or_repeated_record_fails(self) -> None:
        for consumed, message in (([2], "skipped 1 of 3"), ([0, 1, 2], "repeated 1")):
            self.assertRaisesRegex(RuntimeError, message, mirror.cutover_figures, report([0, 1], [0], 0, 0), report([2], consumed, 3, 3), 1)


class Targets(unittest.TestCase):
    def test_every_target_belongs_to_a_scenario(self) -> None:
        budgets = tomllib.loads((PERF / "budgets.toml").read_text())["mirror"]
        self.assertLessEqual(set(budgets), set(mirror.SCENARIOS))
        self.assertTrue(all(key.endswith(("_min", "_max")) for limits in budgets.values() for key in limits))

    def test_the_median_decides(self) -> None:
        for seconds, missed in (((1, 4, 9), 0), ((1, 6, 9), 1)):
            self.assertEqual(mirror.table_of([{"failover": {"all_writable_s": each}} for each in seconds], ["failover"]).missed, missed)


if __name__ == "__main__":
    unittest.main()
