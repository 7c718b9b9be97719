"""Combines the rounds of perf/run and compares the results with perf/budgets.toml."""

import operator
import statistics
from collections.abc import Callable, Sequence
from typing import Any

from scenarios import Scenario
from usage import Metrics

Rounds = list[dict[str, Metrics]]  # each round has the metrics by scenario
BESIDE = "_beside"  # the suffix of a scenario that ran with the other build


def medians(rounds: Rounds, name: str) -> Metrics | None:
    """Returns the median of every metric that all rounds measured, or None if there are no rounds."""
    if not rounds:
        return None
    return {metric: statistics.median(each[name][metric] for each in rounds)
            for metric in rounds[0][name] if all(metric in each[name] for each in rounds)}


def compare(rounds: Rounds, name: str, against: str, how: Callable[[float, float], float] = operator.truediv) -> Metrics:
    """Applies `how` to each metric of two scenarios in each round, and returns the medians."""
    found = {}
    for metric in rounds[0][name] if rounds else ():
        if all(metric in each[name] and each[against].get(metric) for each in rounds):
            found[metric] = statistics.median(how(each[name][metric], each[against][metric]) for each in rounds)
    return found


OF_CLIENTS = ("idle_clients_mb", "idle_client_kb", "first_back_ms", "median_back_ms", "last_back_ms",
              "others_p99_us_before", "others_p99_us", "others_max_us")
OF_SEARCH = ("searched_gb", "search_per_disk", "search_mb_per_s", "disk_mb_per_s", "search_cores")
OF_LOADS = ("e2e_p50_us", "e2e_p99_us", "worst_second_p99_us", "cpu_us_per_record", "data_core_us_per_record", "kthread_us_per_record",
            "cpu_us_per_fetch", "cpu_us_per_waiting_fetch", "follower_bytes_per_payload_byte", "consumed_over_disk", "io_uring_enters_per_record",
            "wal_flushes_per_record", "device_flushes_per_record", "busiest_core_over_mean", "peak_rss_mb")
SHOWN = ("events_per_s", "consumed_events_per_s", "p50_us", "p99_us", "p999_us", "p50_over_floor", "floor_p99_us",
         "load_floor_p50_us", "load_floor_p99_us", "load_floor_p999_us", "p99_over_load_floor",
         "server_cpu_us_per_event", "data_core_us_per_event", "device_flushes_per_request",
         "device_bytes_per_payload_byte", "device_mb_per_s",
         "floor_stream_mb_per_s", "idle_cores_of_busiest", "disk_mb_of_all", "rss_mb_of_largest",
         *OF_CLIENTS, *OF_SEARCH, *OF_LOADS, "bench_cores",
         "node_1_cpu_us_per_event", "node_2_cpu_us_per_event", "node_3_cpu_us_per_event", "steal_percent")
AGAINST_BASELINE = ("events_per_s", "p50_us", "p99_us", "data_core_us_per_event", *OF_CLIENTS)
AGAINST_BUILD = ("events_per_s", "p50_us", "p99_us", "server_cpu_us_per_event", "server_rss_peak_mb", "rss_mb_of_largest", *OF_LOADS)


class Table:
    """Rows of scenario, metric, measured, target."""

    def __init__(self) -> None:
        self.rows: list[tuple[str, str, str, str, str]] = []
        self.missed = 0

    def add(self, scenario: str, metric: str, value: float | None, limit: float | None = None, upper: bool = True) -> None:
        verdict = ""
        target = ""
        if limit is not None:
            target = f"{'<=' if upper else '>='} {limit:,.4g}" if limit < 1e4 else f"{'<=' if upper else '>='} {limit:,.0f}"
            good = value is not None and (value <= limit if upper else value >= limit)
            verdict = "ok" if good else "MISSED"
            self.missed += not good
        shown = "-" if value is None else f"{value:,.0f}" if abs(value) >= 1000 else f"{value:.4g}"
        self.rows.append((scenario, metric, shown, target, verdict))

    def add_all(self, name: str, metrics: Metrics | None, limits: Metrics, shown: Sequence[str] = ()) -> None:
        """Adds a row for every limit and for the metrics in `shown`. A limit without a measurement counts as missed."""
        limited = {key[:-4] for key in limits}
        for key, limit in limits.items():
            self.add(name, key[:-4], (metrics or {}).get(key[:-4]), limit, key.endswith("_max"))
        for metric in shown:
            if metrics and metric in metrics and metric not in limited:
                self.add(name, metric, metrics[metric])
        if metrics is None and not limits:
            self.add(name, "ran", None, 1)

    def add_scenarios(self, scenarios: Sequence[Scenario], rounds: Rounds, budgets: dict[str, Any]) -> None:
        """Adds each scenario, and its comparisons with its baseline and with the other build."""
        for scenario in scenarios:
            name, baseline = scenario.name, scenario.against
            ratios, added = (budgets.get(kind, {}).get(name, {}) for kind in ("ratios", "added"))
            self.add_all(name, medians(rounds, name), budgets.get(name, {}), SHOWN)
            if baseline:
                self.add_all(f"{name} : {baseline}", compare(rounds, name, baseline), ratios, AGAINST_BASELINE)
                self.add_all(f"{name} - {baseline}", compare(rounds, name, baseline, operator.sub), added)
            if rounds and name + BESIDE in rounds[0]:
                other = name + BESIDE
                self.add_all(other, medians(rounds, other), {}, [key[:-4] for key in budgets.get(name, {})])
                if baseline:
                    self.add_all(f"{other} : {baseline}{BESIDE}", compare(rounds, other, baseline + BESIDE), {}, [key[:-4] for key in ratios])
                self.add_all(f"{name} : {other}", compare(rounds, name, other), {}, AGAINST_BUILD)

    def show(self) -> None:
        header = ("scenario", "metric", "measured", "target", "")
        rows = [header] + self.rows
        widths = [max(len(row[i]) for row in rows) for i in range(5)]
        for row in rows:
            print("  ".join(text.rjust(width) if i in (2, 3) else text.ljust(width)
                            for i, (text, width) in enumerate(zip(row, widths, strict=True))).rstrip())
