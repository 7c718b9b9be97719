#!/usr/bin/env python3
"""Tests the figures, tables, targets and chart of perf/peers."""

import math
import subprocess
import sys
import tomllib
import unittest
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

sys.dont_write_bytecode = True
PERF = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(PERF), str(PERF.parent / "tests" / "e2e")]

# ruff: noqa: E402
from peer_report import BAR_MAX, Comparison, chart, check_targets, credit_fixed_rate, figure, rank, sustained, table
from stock_clients import Workload, metrics_of, run_program
from usage import Metrics


def run(rate: float = 1000, p99: float = 2000, **others: float) -> Metrics:
    return {"events_per_s": rate, "consumed_events_per_s": rate, "unfinished_events": 0, "p99_us": p99, "e2e_p99_us": 2 * p99, **others}


def tally(records_by_us: dict[int, int], checksum: int = 7) -> dict[str, Any]:
    buckets = [0] * 4096
    for latency, records in records_by_us.items():
        buckets[math.ceil(128 * math.log(latency * 1000))] = records
    return {"records": sum(buckets), "measured": sum(buckets), "checksum": checksum, "buckets": buckets}


class MaximumRate(unittest.TestCase):
    def test_it_is_at_least_the_fixed_rate_that_a_system_has_sustained(self) -> None:
        maximum = Comparison("maximum", 0, runs={"escd": [run(3000)], "nats": [run(600)], "kafka": [{}]})
        credit_fixed_rate(maximum, Comparison("fixed", 1000, runs={name: [run()] for name in maximum.runs}))
        self.assertEqual(maximum.runs, {"escd": [run(3000)], "nats": [run()], "kafka": [{}]})


class LoadPrograms(unittest.TestCase):
    def test_percentiles_are_rounded_up_by_less_than_one_percent(self) -> None:
        report = {"unsent": 3, "acked": tally({100: 500, 2000: 490, 50_000: 10}), "consumed": tally({7000: 1000})}
        metrics = metrics_of(report, Workload(), 2)
        self.assertEqual((metrics["events_per_s"], metrics["unfinished_events"]), (500, 3))
        for name, exact in {"p50_us": 100, "p99_us": 2000, "p999_us": 50_000, "max_us": 50_000, "e2e_p50_us": 7000}.items():
            self.assertTrue(exact <= metrics[name] <= 1.008 * exact, name)

    def test_missing_duplicate_and_wrong_records_fail_the_run(self) -> None:
        for consumed, message in ((tally({1: 9}), "received 9"), (tally({1: 11}), "received 11"), (tally({1: 10}, checksum=8), "differ")):
            with self.assertRaisesRegex(RuntimeError, message):
                metrics_of({"unsent": 0, "acked": tally({1: 10}), "consumed": consumed}, Workload(), 1)

    def test_an_early_exit_fails_the_run(self) -> None:
        with self.assertRaisesRegex(RuntimeError, "exit code 1"):
            run_program(["false"], "address", "topic", Workload())


class Tables(unittest.TestCase):
    def test_figures_have_three_significant_digits(self) -> None:
        self.assertEqual([figure(value) for value in (0.5, 9.996, 12.34, 1234567)], ["0.50", "10.0", "12.3", "1,230,000"])

    def test_producers_and_consumers_must_sustain_the_rate(self) -> None:
        self.assertTrue(sustained(run(990), 1000))
        for behind in (run(900), run(1100), run(consumed_events_per_s=900), run(unfinished_events=1)):
            self.assertFalse(sustained(behind, 1000), behind)

    def test_rows_have_medians_or_the_reason_for_their_absence(self) -> None:
        runs = {"nats": [run(), {}, run()], "kafka-flush": [run(400), run(), run(500)], "escd": [run(900, 9000), run(p99=1000), run()]}
        self.assertEqual(table(Comparison("Load", 1000, runs=runs), 1).splitlines()[2:], [
            "| System | Acknowledged record | Records/s | Ack p99 | End-to-end p99 |",
            "| --- | --- | ---: | ---: | ---: |",
            "| EventStreamCore | Disk | 1,000 | 2.00 ms | 4.00 ms |",
            "| Kafka 4.4, flushing | Disk | 500 (rate not sustained) | – | – |",
            "| NATS JetStream 2.15, as shipped | Page cache | – (failed) | – | – |"])

    def test_the_maximum_rate_has_no_latencies(self) -> None:
        self.assertEqual(table(Comparison("Load", 0, runs={"kafka": [run(consumed_events_per_s=800)]}), 3).splitlines()[-1],
                         "| Kafka 4.4, as shipped | Page caches of the in-sync replicas | 1,000 | 800 |")

    def test_a_run_without_latencies_has_not_sustained_the_rate(self) -> None:
        behind = {"events_per_s": 10.0, "unfinished_events": 5000.0}
        comparison = Comparison("load", 1000, runs={"escd": [run()] * 3, "kafka": [run(), run(), behind]})
        self.assertIn("2.00 ms", table(comparison, 1))
        self.assertEqual(check_targets(comparison, {"p99_us_max": 0.8}), [("The targets cannot be checked (kafka: rate not sustained).", False)])

    def test_the_chart_accepts_a_throughput_of_zero(self) -> None:
        self.assertIn(">0.00<", chart([Comparison("load", 0, runs={"escd": [run(0)]})], []))

    def test_the_best_trial_sustains_the_rate_with_the_lowest_latency(self) -> None:
        ascending = [run(500, 1), run(900, 5), run(p99=3000), run(p99=2000)]
        self.assertEqual(sorted(ascending, key=lambda each: rank(each, 1000), reverse=True), list(reversed(ascending)))
        self.assertGreater(rank(run(900), 0), rank(run(2000, consumed_events_per_s=100), 0))


class Targets(unittest.TestCase):
    def met(self, **runs: list[Metrics]) -> list[bool]:
        limits = tomllib.loads((PERF / "budgets.toml").read_text())["peers"]["memory70k"]
        return [met for _, met in check_targets(Comparison("Load", 1000, runs=runs), limits)]

    def test_the_ratio_is_the_median_of_the_rounds(self) -> None:
        kafka = [run(p99=p99) for p99 in (100, 200, 1000)]
        self.assertEqual(self.met(escd=[run(p99=p99) for p99 in (80, 900, 700)], kafka=kafka), [True])
        self.assertEqual(self.met(escd=[run(p99=p99) for p99 in (81, 10, 900)], kafka=kafka), [False])

    def test_a_failed_or_overloaded_system_meets_no_target(self) -> None:
        self.assertEqual(self.met(escd=[run(500, 1)], kafka=[run()]), [False])
        self.assertEqual(self.met(escd=[run(p99=1)], kafka=[{}]), [False])
        self.assertEqual(self.met(escd=[run()]), [])

    def test_the_load_in_memory_rejects_three_nodes(self) -> None:
        done = subprocess.run([sys.executable, "-B", PERF / "peers", "--only=memory70k", "--nodes=3"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("only on one node", done.stderr)


class Chart(unittest.TestCase):
    def test_bars_are_proportional_and_need_a_sustained_rate(self) -> None:
        runs = {"escd": [run(p99=1000)], "kafka-flush": [run(500, 1e6)], "kafka": [run(p99=4000)], "nats": [{}]}
        svg = ElementTree.fromstring(chart([Comparison("", 0, runs=runs), Comparison("", 1000, runs=runs)], ["a < b & c"]))
        bars = svg.findall("{*}rect")[1:-3]  # without the background and the legend
        self.assertEqual([(bar.get("class"), float(bar.attrib["width"]) / BAR_MAX) for bar in bars],
                         [("own", 1), ("peer", 0.5), ("cached", 1), ("own", 0.25), ("cached", 1)])
        texts = svg.findall("{*}text")
        self.assertLessEqual({"2.00 ms", "8.00 ms", "rate not sustained", "failed", "a < b & c"}, {each.text for each in texts})
        self.assertLess(max(int(each.attrib["y"]) for each in texts), int(svg.attrib["height"]))


if __name__ == "__main__":
    unittest.main()
