"""perf/run --links: the same loads with each transport between nodes, alternating, on three nodes in network namespaces."""

import argparse
import contextlib
import json
import os
import statistics
import subprocess
from collections.abc import Callable
from typing import Any

from servers import Servers
from usage import Metrics, scrape

from harness.cases import Skip
from harness.namespaces import Network

WAYS = ("tcp", "udp", "xdp", "dpdk")
LOADS = ("sync1", "open70k", "peak")
ROUND_TRIP = "perf/micro/link_round_trip"
Round = dict[str, dict[str, Metrics]]  # by way, then by load
RunLoad = Callable[[str, Servers, int], Metrics]  # a scenario of perf/run, and the number of the round

OF_LOADS = {"events_per_s": "records/s", "p50_us": "p50 us", "p99_us": "p99 us", "p999_us": "p99.9 us", "cpu_us_per_event": "CPU us/record",
            "by_lane_percent": "datagram %", "poured_percent": "resent by TCP %", "steal_percent": "steal %"}
OF_ONE_EVENT = {"mean_us": "total", "client_us": "client", "flush_us": "flush", "between_us": "between nodes"}


def settings_of(network: Network, number: int, way: str) -> dict[str, str]:
    return {} if way == "tcp" else network.lane(number, way)


def round_trip(network: Network, way: str, options: argparse.Namespace) -> Metrics:
    """Measures a link alone, with a CPU for each end."""
    ends = []
    for number, cpu in zip((2, 1), sorted(os.sched_getaffinity(0)) * 2, strict=False):
        settings = settings_of(network, number, way)
        ends.append(subprocess.Popen([*network.prefixes[number], "taskset", "--cpu-list", str(cpu), str(options.build / ROUND_TRIP), str(number),
                                      network.hosts[2 - number], way, settings.get("datagram_device", "eth0"),
                                      settings.get("datagram_address", network.hosts[number - 1])], stdout=subprocess.PIPE, text=True))
    said = [end.communicate()[0] for end in ends][1]
    if not said:
        raise RuntimeError(f"the round-trip measurement over {way} failed")
    times: Metrics = json.loads(said)
    if way != "tcp" and times["by_lane"] <= times["by_tcp"]:
        raise RuntimeError(f"the {way} datagram path carried no more messages than TCP: {said}")
    return times


def counts_of(servers: Servers) -> Metrics:
    """Returns the counters, summed over all nodes."""
    pages = scrape(servers)
    names = [f"esc_{what}_seconds_{part}" for what in ("log_write", "produce_latency") for part in ("sum", "count")]
    counts = {name: sum(page.total(name) for page in pages) for name in (*names, "esc_lane_poured_total")}
    return counts | {way: sum(page.total("esc_lane_small_messages_total", way=way) for page in pages) for way in ("lane", "tcp")}


def run_load(run: RunLoad, load: str, servers: Servers, number: int) -> Metrics:
    before = counts_of(servers)
    metrics = run(load, servers, number)
    more = {name: count - before[name] for name, count in counts_of(servers).items()}
    flush, in_node = (1e6 * more[f"esc_{what}_seconds_sum"] / more[f"esc_{what}_seconds_count"] for what in ("log_write", "produce_latency"))
    small = max(more["lane"] + more["tcp"], 1)
    return metrics | {"cpu_us_per_event": sum(metrics[f"node_{node.number}_cpu_us_per_event"] for node in servers.nodes),
                      "by_lane_percent": 100 * more["lane"] / small, "poured_percent": 100 * more["esc_lane_poured_total"] / small,
                      "client_us": metrics["mean_us"] - in_node, "flush_us": flush, "between_us": in_node - flush}


def measure_way(network: Network, way: str, run: RunLoad, options: argparse.Namespace, number: int) -> dict[str, Metrics]:
    found = {"link": round_trip(network, way, options)}

    def arguments_of(node: int) -> list[str]:
        return [f"--set=admin.listen={network.hosts[node - 1]}:0",
                *(f"--set=tuning.net.{key}={value}" for key, value in settings_of(network, node, way).items())]

    # A virtual card has one queue.
    servers = Servers(options, options.build, options.profile, ["--set=tuning.cores=1"], network=network, arguments_of=arguments_of)
    try:
        servers.wait_ready()
        if " no_lane " in servers.log():
            raise RuntimeError(f"the {way} datagram path is unavailable:\n{servers.log_tail()}")
        for load in options.only or LOADS:
            print(f"  {load} over {way}, round {number}", flush=True)
            found[load] = run_load(run, load, servers, number)
            servers.wait_until_removed()
    finally:
        servers.stop()
    return found


def show(title: str, rounds: list[Round], load: str, columns: dict[str, str], compared: str) -> None:
    """Medians of the rounds, and of one metric the median of its ratios to the first way."""
    ways = list(rounds[0])

    def number(value: float) -> str:
        return f"{value:,.0f}" if abs(value) >= 100 else f"{value:.3g}"

    rows = [[title, *columns.values(), f"{columns[compared]} : {ways[0]}"]]
    for way in ways:
        ratio = statistics.median(each[way][load][compared] / each[ways[0]][load][compared] for each in rounds)
        rows.append([way, *(number(statistics.median(each[way][load][name] for each in rounds)) for name in columns), f"{ratio:.2f}"])
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    print("", *("  ".join([row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:], strict=True)]) for row in rows), sep="\n")


def compare_links(options: argparse.Namespace, run: RunLoad) -> None:
    """Raises RuntimeError."""
    if not os.access(options.build / ROUND_TRIP, os.X_OK):
        raise RuntimeError(f"{options.build / ROUND_TRIP} is missing: run `tools/build release {ROUND_TRIP}` first")
    rounds: list[Any] = []
    with contextlib.ExitStack() as stack:
        try:
            network = Network(stack.callback)
        except Skip as why:
            raise RuntimeError(f"--links {why}") from None
        for number in range(options.repeat):
            first = number % len(options.links)
            found = {way: measure_way(network, way, run, options, number + 1) for way in options.links[first:] + options.links[:first]}
            rounds.append({way: found[way] for way in options.links})
    (options.out / "links.json").write_text(json.dumps(rounds, indent=1) + "\n")
    print(f"\nMedians of {options.repeat}, profile {options.profile}, 3 nodes with a data core each")
    show("link round trip", rounds, "link", {"p50_us": "p50 us", "p99_us": "p99 us"}, "p50_us")
    for load in options.only or LOADS:
        show(load, rounds, load, OF_LOADS, "events_per_s" if load == "peak" else "p50_us")
    if "sync1" in rounds[0][options.links[0]]:
        show("one record, mean us", rounds, "sync1", OF_ONE_EVENT, "between_us")
