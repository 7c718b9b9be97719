"""Turns the results of perf/peers into Markdown tables and an SVG chart, and checks them against the targets."""

import dataclasses
import statistics
from html import escape

from systems import SYSTEMS, System
from usage import Metrics

RATE_TOLERANCE = 0.05  # a pause at either end of the measured interval shifts the throughput
BASELINE = "kafka"  # the targets are ratios of escd to this system
NOT_SUSTAINED = "rate not sustained"
LATENCIES = {"p50_us": "Ack p50", "p99_us": "Ack p99", "e2e_p99_us": "End-to-end p99"}
WIDTH, BAR_LEFT, BAR_MAX, ROW = 780, 266, 400, 26
# The chart has its own background, because the theme of a page can differ from the browser's.
STYLE = """
text { font: 14px system-ui, sans-serif; fill: #1f2328 } .title { font-weight: 600 } .note { font-size: 12px }
.card { fill: #ffffff; stroke: #8c959f55 } .own { fill: #2f81f7 } .peer { fill: #848d97 } .cached { fill: none; stroke: #848d97; stroke-width: 1.5 }
@media (prefers-color-scheme: dark) { text { fill: #e6edf3 } .card { fill: #0d1117 } }
"""


@dataclasses.dataclass
class Comparison:
    """The results of one load."""

    title: str
    rate: int  # 0 is the maximum rate
    in_memory: bool = False
    runs: dict[str, list[Metrics]] = dataclasses.field(default_factory=dict)  # by system, one per round; a failed run is empty
    nats_clients: dict[str, tuple[str, int]] = dataclasses.field(default_factory=dict)  # by system: publishing API, number of streams

    def systems(self) -> list[str]:
        return [name for name in SYSTEMS if name in self.runs]

    def median(self, name: str, metric: str) -> float:
        return statistics.median(run[metric] for run in self.runs[name])

    def problem(self, name: str) -> str:
        """Returns the reason why a system's latencies cannot be compared, or an empty string."""
        runs = self.runs[name]
        if not all(runs):
            return "failed"
        if any("p99_us" not in run for run in runs):  # no record that was due in the measured interval was acknowledged
            return NOT_SUSTAINED
        return "" if 2 * sum(sustained(run, self.rate) for run in runs) > len(runs) else NOT_SUSTAINED


def sustained(run: Metrics, rate: int) -> bool:
    """A throughput above the rate means that the system was still behind when the warm-up ended."""
    rates = (run["events_per_s"], run.get("consumed_events_per_s", rate))
    return not rate or (not run["unfinished_events"] and all(abs(each / rate - 1) <= RATE_TOLERANCE for each in rates))


def rank(run: Metrics, rate: int) -> tuple[bool, float]:
    """A better run has a higher rank: a lower latency at a sustained rate, and otherwise more records that reached the consumers."""
    if rate and sustained(run, rate):
        return True, -run["e2e_p99_us"]
    return False, min(run["events_per_s"], run["consumed_events_per_s"])


def credit_fixed_rate(maximum: Comparison, fixed: Comparison) -> None:
    """Overload slows some systems down. A system's runs at the fixed rate count as its maximum if they were faster."""
    for name in maximum.systems():
        if maximum.problem(name) or fixed.problem(name):
            continue
        if fixed.median(name, "consumed_events_per_s") > maximum.median(name, "consumed_events_per_s"):
            maximum.runs[name] = fixed.runs[name]
            if name in fixed.nats_clients:
                maximum.nats_clients[name] = fixed.nats_clients[name]


def figure(value: float) -> str:
    """Rounds to three significant digits."""
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.{0 if rounded >= 100 else 1 if rounded >= 10 else 2}f}"


def table(comparison: Comparison, nodes: int) -> str:
    """Omits the latencies at the maximum rate and at a rate that was not sustained, because they only measure the length of a queue."""
    columns = {"events_per_s": "Records/s", **(LATENCIES if comparison.rate else {"consumed_events_per_s": "Consumed/s"}),
               "server_cpu_us_per_event": "Server CPU per record", "server_rss_peak_mb": "Memory per node", "bench_cores": "Client CPUs"}
    units = {"server_cpu_us_per_event": " µs", "server_rss_peak_mb": " MB"}
    complete = [run for runs in comparison.runs.values() for run in runs if "p99_us" in run]
    metrics = [metric for metric in columns if all(metric in run for run in complete)]
    rows = [["System", "Acknowledged record", *(columns[metric] for metric in metrics)], ["---", "---", *["---:"] * len(metrics)]]
    for name in comparison.systems():
        problem, cells = comparison.problem(name), []
        for metric in metrics:
            if any(metric not in run for run in comparison.runs[name]) or (problem and metric in LATENCIES):
                cells.append("–")
            else:
                value = comparison.median(name, metric)
                cells.append(f"{figure(value / 1e3)} ms" if metric in LATENCIES else figure(value) + units.get(metric, ""))
        if problem:
            cells[0] += f" ({problem})"
        rows.append([SYSTEMS[name].title, "tmpfs" if comparison.in_memory else SYSTEMS[name].acknowledged_in(nodes), *cells])
    notes = [f"\n- {SYSTEMS[name].title}, did best with {api} publishing to {streams} stream{'s' * (streams > 1)}."
             for name, (api, streams) in comparison.nats_clients.items()]
    return (f"### {comparison.title}\n\n" + "".join(f"| {' | '.join(row)} |\n" for row in rows) + "".join(notes)).rstrip()


def check_targets(comparison: Comparison, limits: dict[str, float]) -> list[tuple[str, bool]]:
    """Returns a sentence for each limit and whether the limit is met. A ratio is the median of the rounds' ratios."""
    if not limits or not {"escd", BASELINE} <= comparison.runs.keys():
        return []
    for name in ("escd", BASELINE):
        if problem := comparison.problem(name):
            return [(f"The targets cannot be checked ({name}: {problem}).", False)]
    verdicts = []
    for key, limit in limits.items():
        metric, _, bound = key.rpartition("_")
        ratio = statistics.median(own[metric] / other[metric] for own, other in zip(comparison.runs["escd"], comparison.runs[BASELINE], strict=True))
        met = ratio <= limit if bound == "max" else ratio >= limit
        verdicts.append((f"{LATENCIES.get(metric, metric)} is {ratio:.2f} times that of {SYSTEMS[BASELINE].title}. "
                         f"The target of at {'most' if bound == 'max' else 'least'} {limit} is {'met' if met else 'missed'}.", met))
    return verdicts


def text(x: float, y: float, content: str, style: str = "label") -> str:
    return f'<text class="{style}" x="{x:.0f}" y="{y:.0f}">{escape(content)}</text>'


def bar(x: float, y: float, width: float, system: System) -> str:
    style = "own" if system.product == "escd" else "peer" if system.flushes else "cached"
    return f'<rect class="{style}" x="{x:.0f}" y="{y - 13:.0f}" width="{width:.1f}" height="16" rx="2"/>'


def panel(comparison: Comparison, top: int) -> list[str]:
    """Draws one bar per system on a linear scale that starts at zero."""
    if comparison.rate:
        metric, title = "e2e_p99_us", f"End-to-end p99 latency at {comparison.rate:,} records/s (lower is better)"
    else:
        metric, title = "consumed_events_per_s", "Maximum records/s, end to end (higher is better)"
    values = {name: comparison.median(name, metric) for name in comparison.systems() if not comparison.problem(name)}
    parts = [text(16, top, title, "title")]
    for row, name in enumerate(comparison.systems(), 1):
        y = top + row * ROW
        parts.append(text(16, y, SYSTEMS[name].title))
        if name in values:
            width = max(BAR_MAX * values[name] / (max(values.values()) or 1), 1)
            label = f"{figure(values[name] / 1e3)} ms" if comparison.rate else figure(values[name])
            parts += [bar(BAR_LEFT, y, width, SYSTEMS[name]), text(BAR_LEFT + width + 8, y, label)]
        else:
            parts.append(text(BAR_LEFT, y, comparison.problem(name), "note"))
    return parts


def chart(comparisons: list[Comparison], notes: list[str]) -> str:
    parts, y = [], 30
    for comparison in comparisons:
        parts += panel(comparison, y)
        y += ROW * len(comparison.runs) + 42
    parts += [bar(16, y, 16, SYSTEMS["escd"]), bar(36, y, 16, SYSTEMS["kafka-flush"]), text(60, y, "On disk when acknowledged", "note"),
              bar(BAR_LEFT, y, 16, SYSTEMS["kafka"]), text(BAR_LEFT + 24, y, "In the page cache when acknowledged", "note")]
    parts += [text(16, y + 6 + 18 * line, note, "note") for line, note in enumerate(notes, 1)]
    height = y + 22 + 18 * len(notes)
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" role="img">',
                      f"<title>EventStreamCore compared with other systems</title><style>{STYLE}</style>",
                      f'<rect class="card" x="0.5" y="0.5" width="{WIDTH - 1}" height="{height - 1}" rx="6"/>', *parts, "</svg>\n"])
