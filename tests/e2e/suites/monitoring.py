"""The dashboard and the alerts use only documented metrics. suites/ops.py compares docs/reference/metrics.md with a running cluster."""

import json
import re
from pathlib import Path

from harness.cases import Context, check, check_equal, test

ROOT = Path(__file__).resolve().parents[3]
MONITORING = ROOT / "tools" / "package" / "monitoring"
PAGE = ROOT / "docs" / "reference" / "metrics.md"


def documented() -> dict[str, tuple[str, set[str]]]:
    """Name -> (type, labels)."""
    row = re.compile(r"\| `([a-z_]+)` \| (counter|gauge|histogram) \| ([a-z_, ]*)\|")
    rows = [row.match(line) for line in PAGE.read_text(encoding="utf-8").splitlines()]
    return {m[1]: (m[2], {label.strip() for label in m[3].split(",")} - {""}) for m in rows if m}


def check_expression(expression: str) -> None:
    known = documented()
    names = set(re.findall(r"\b(?:esc|process)_[a-z_]+\b", expression))
    check(names or "up" in expression, f"no metric in {expression}")
    labels: set[str] = {"job", "instance", "cluster", "le"}
    for name in names:
        base = name.removesuffix("_bucket")
        check(base in known and (base == name or known[base][0] == "histogram"), f"{expression}: there is no metric {name}")
        check(known[base][0] == "gauge" or "rate(" in expression or "increase(" in expression, f"{expression}: {name} only grows")
        labels |= known[base][1]
    by = {label.strip() for listed in re.findall(r"(?:by|on) \(([^)]*)\)", expression) for label in listed.split(",")}
    check_equal(by - labels, set(), f"{expression}: labels that are not there")


@test()
def every_panel_and_alarm_asks_for_metrics_that_exist(context: Context) -> None:
    dashboard = json.loads((MONITORING / "grafana.json").read_text(encoding="utf-8"))
    expressions = [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
    alarms = re.findall(r"^ +expr: (.*)$", (MONITORING / "alerts.yml").read_text(encoding="utf-8"), re.MULTILINE)
    check(len(expressions) > 10 and len(alarms) > 10, "there is something to check")
    for expression in expressions + alarms:
        check_expression(expression)


@test()
def every_alarm_is_in_the_table_of_the_manual(context: Context) -> None:
    """Each alert has a row in the section "Alerts", and that row names the metrics of its expression."""
    section = PAGE.read_text(encoding="utf-8").split("\n## Alerts\n")[1].split("\n## ")[0]
    rows = dict(re.findall(r"^\| `(Escd\w+)` (.*)$", section, re.MULTILINE))
    alerts = dict(re.findall(r"- alert: (\w+)\n +expr: (.*)", (MONITORING / "alerts.yml").read_text(encoding="utf-8")))
    check(len(alerts) > 10, "alerts.yml has alerts")
    check_equal(set(rows), set(alerts), "the alerts in the table")
    for alert, expression in alerts.items():
        for name in re.findall(r"\b(?:esc|process)_[a-z_]+\b", expression):
            check(name in rows[alert], f"the row of {alert} does not name {name}")
