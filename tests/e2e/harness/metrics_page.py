"""The tables of docs/reference/metrics.md, which repeat the type, the labels and the HELP text of each metric."""

import re
from collections.abc import Mapping
from dataclasses import dataclass

from .programs import ROOT

PAGE = ROOT / "docs" / "reference" / "metrics.md"
_ROW = re.compile(r"^\| `([a-z_]+)` \| (counter|gauge|histogram) \| ([a-z_, ]*)\|(.*)\|$", re.MULTILINE)


@dataclass(frozen=True)
class Metric:
    """One row. The labels exclude `cluster`."""
    type: str
    labels: frozenset[str]
    help: str


def documented() -> dict[str, Metric]:
    """Returns the rows by the name of their metric."""
    rows = _ROW.findall(PAGE.read_text(encoding="utf-8"))
    return {name: Metric(kind, frozenset(re.findall(r"\w+", labels)), text.strip()) for name, kind, labels, text in rows}


def rewrite(served: Mapping[str, Metric]) -> None:
    """Updates the existing rows. A new metric first needs a row with its name, any type and empty cells in the right table."""
    def row(old: re.Match[str]) -> str:
        metric = served.get(old[1])
        if metric is None:
            return old[0]
        labels = ", ".join(sorted(metric.labels))
        return f"| `{old[1]}` | {metric.type} | {labels}{' ' if labels else ''}| {metric.help} |"

    PAGE.write_text(_ROW.sub(row, PAGE.read_text(encoding="utf-8")), encoding="utf-8")
