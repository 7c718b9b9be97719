"""The dashboard and the alerts use only documented metrics. suites/ops.py compares docs/reference/metrics.md with a running cluster."""

import json
import re

from harness.cases import Context, check, check_equal, test
from harness.metrics_page import documented
from harness.programs import ROOT

MONITORING = ROOT / "tools" / "package" / "monitoring"


def check_expression(expression: str) -> None:
    known = documented()
    names = set(re.findall(r"\b(?:esc|process)_[a-z_]+\b", expression))
    check(names or "up" in expression, f"no metric in {expression}")
    labels: set[str] = {"job", "instance", "cluster", "le"}
    for name in names:
        base = name.removesuffix("_bucket")
        check(base in known and (base == name or known[base].type == "histogram"), f"{expression}: there is no metric {name}")
        check(known[base].type == "gauge" or "rate(" in expression or "increase(" in expression, f"{expression}: {name} only grows")
        labels |= known[base].labels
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
def every_alert_has_a_summary_and_a_description(context: Context) -> None:
    """The summary states the problem, and the description says what to do."""
    rules = (MONITORING / "alerts.yml").read_text(encoding="utf-8").split("- alert: ")[1:]
    check(len(rules) > 10, "alerts.yml has alerts")
    annotations = re.compile(r'^ {8}annotations:\n {10}summary: "[^"\n]+"\n {10}description: "[^"\n]+"$', re.MULTILINE)
    check_equal([rule.split()[0] for rule in rules if not annotations.search(rule)], [], "alerts without a summary or a description")
    for page in set(re.findall(r"docs/[\w/-]+\.md", "".join(rules))):
        check((ROOT / page).exists(), f"an alert refers to {page}, which does not exist")
