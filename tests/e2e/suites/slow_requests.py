"""Slow requests and latency budgets in esctl, the HTTP API and the console. flight_causes.py checks the causes themselves."""

import json
import os
import re
import shlex
import signal
from collections import defaultdict
from pathlib import Path
from typing import Any

from harness.browser import check_accessible, picture
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.esctl import FAILURE, NOT_FOUND, USAGE, Esctl
from harness.exposition import Exposition
from harness.protocol import produce_body
from harness.records import batch_of
from harness.server import run_to_end
from harness.web import Web, web_port
from suites.console import PHONE, fits, start
from suites.console_dashboard import console
from suites.esctl_bundle import collect
from suites.logins import ADMIN, properties
from suites.rest_authorization import Client, acl, enforce

BUDGET = "produce.latency.budget.ms"
ALWAYS_OVER = {BUDGET: "0.001"}
SLOW = ("cluster", "slow")


def slow_total(report: Any) -> int:
    return sum(cause["requests"] for cause in report["causes"] if cause["api"] == "produce")


def budgets(esctl: Esctl) -> dict[str | int, tuple[int, int, int]]:
    """Returns the limit, the requests of the last hour and those over the limit, by topic name or node id."""
    return {each["topic"] or each["node"]: (each["budget_us"], each["hour"]["requests"], each["hour"]["over"])
            for each in esctl.json("cluster", "status")["latency"]["budgets"]}


def request_tracks(trace: Path) -> list[int]:
    """Checks that the slices of each track nest, as Perfetto requires. Returns the track of each Produce request."""
    slices = [each for each in json.loads(trace.read_text())["traceEvents"] if each["ph"] == "X"]
    open_ends: dict[int, list[int]] = defaultdict(list)
    for each in sorted(slices, key=lambda each: each["ts"]):
        parents, end = [end for end in open_ends[each["tid"]] if end > each["ts"]], each["ts"] + each["dur"]
        check_equal([end <= parent for parent in parents], [True] if "(node " in each["name"] else [], f"the parents of {each}")
        open_ends[each["tid"]] = [*parents, end]
    return [each["tid"] for each in slices if each["name"].startswith("produce")]


@test()
def esctl_prints_causes_and_writes_a_trace(context: Context) -> None:
    server, trace = context.start(), context.dir / "trace.json"
    esctl = Esctl(context, "-b", server.bootstrap)
    check("No requests were recorded" in esctl(*SLOW, "--since", "1h"), "the report of a new node")
    esctl("topic", "create", "orders", "-c", f"{BUDGET}=1us")
    esctl("topic", "create", "idle")
    with server.connect(60) as client:
        server.process.send_signal(signal.SIGSTOP)  # the requests then arrive together
        for _ in range(8):
            client.send("Produce", 9, produce_body("orders", 0, batch_of([b"x"])))
        server.process.send_signal(signal.SIGCONT)
        for _ in range(8):
            client.receive()
    eventually(lambda: slow_total(esctl.json(*SLOW, "--topic", "orders")) == 8, what="all requests are counted")
    text = esctl(*SLOW, "--since", "1h", "--trace", str(trace))
    check(re.match(r"\d+ % of 8 requests over 0.001 ms waited for .* node 1.*\n  \w", text), text)
    check(all(part in text for part in ("recording of node 1 is shorter", "orders", "inside the node", "Wrote 8 requests")), text)
    tracks = request_tracks(trace)
    check(len(tracks) == 8 and len(set(tracks)) > 1, f"overlapping requests have separate tracks: {tracks}")
    for option in ("--until=10min", "--topic=idle"):
        check_equal(esctl.json(*SLOW, option)["requests"], [], option)
    check_equal(slow_total(collect(esctl)["node-1/slow-requests.json"]), 8, "the debug bundle")
    check("--since" in esctl(*SLOW, "--seconds", "1"), "the live measurement does not mention --since")
    esctl.fails(NOT_FOUND, "does not exist", *SLOW, "--topic", "absent")
    esctl.fails(FAILURE, "cannot write", *SLOW, "--trace", str(trace / "file"))
    for message, *options in (("such as 1h", "--since=5"), ("later time", "--since=1h", "--until=2h"), ("in the past", "--since=2999-01-01"),
                              ("--seconds", "--since=1h", "--seconds=2")):
        esctl.fails(USAGE, message, *SLOW, *options)


@test(timeout=240)
def the_nodes_are_merged_and_a_dead_node_is_named(context: Context) -> None:
    cluster = Cluster(context, tuning=ADMIN + STEADY).start()
    cluster.create_topic("orders", 3, ALWAYS_OVER)
    cluster.balance()
    esctl, web = Esctl(context, "-b", cluster.bootstrap), Web(web_port(cluster[1]))

    def has_all_nodes() -> bool:
        for partition in range(3):
            cluster.produce("orders", partition, [b"x"])
        return {each["node"] for each in esctl.json(*SLOW, "--topic", "orders")["requests"]} == {1, 2, 3}

    eventually(has_all_nodes, 60, 0.5, "each node has recorded a request")
    eventually(lambda: esctl.json(*SLOW, "--topic", "orders")["causes"] == (report := web.get("/api/slow-requests?topic=orders"))["causes"]
               and [each["hour"]["over"] for each in web.get("/api/latency-budgets")["budgets"]] == [slow_total(report)],
               what="esctl, the HTTP API and the budget agree")
    eventually(lambda: [each["node"] for each in web.get("/api/slow-requests?node=2&limit=1")["requests"]] == [2], what="one request of node 2")
    check_equal(web.get("/api/slow-requests?api=fetch&topic=orders")["requests"], [], "the Fetch requests")
    for query, status in (("node=9", 404), ("topic=absent", 404), ("api=x", 400), ("from_ms=2&to_ms=1", 400), ("from_ms=1&minutes=1", 400)):
        check_equal(web.ask("GET", f"/api/slow-requests?{query}").status, status, query)
    cluster[3].kill()
    check("The requests of node 3 are missing" in esctl(*SLOW, "--since", "1h"), "esctl does not name the dead node")
    for target in ("/api/slow-requests", "/api/latency-budgets"):
        eventually(lambda target=target: web.get(target)["missing"] == [{"node": 3, "reason": "it is unreachable"}], what=target)


@test()
def budgets_follow_their_settings_and_survive_a_restart(context: Context) -> None:
    options = ("--set", "node.latency_budget_us=50s", "--admin", "127.0.0.1:0")
    server = context.start(*options)
    esctl, web = Esctl(context, "-b", server.bootstrap), Web(web_port(server))

    def metric(name: str, **labels: str) -> list[float]:
        return Exposition(web.ask("GET", "/metrics").body.decode()).values(f"esc_latency_budget_{name}", **labels)

    eventually(lambda: metric("microseconds", topic="") == [50e6], what="the budget of the configuration file")
    for topic in ("orders", "deleted", "reset"):
        esctl("topic", "create", topic, "-c", f"{BUDGET}=0.001")
    esctl("topic", "produce", "orders", stdin=b"x\n")
    esctl("topic", "delete", "deleted")
    esctl("topic", "alter", "reset", "--set", f"{BUDGET}=0")
    expected = {1: (50_000_000, 1, 0), "orders": (1, 1, 1)}
    eventually(lambda: budgets(esctl) == expected, what="the budgets in cluster status, whose exit code stays 0")
    check_equal(sorted(metric("requests_over", window="24h")), [0, 1], "the metric")
    text = esctl("cluster", "status")
    check("topic orders is over its p99" in text and re.search(r"topic orders +0.001 ms +100 % of 1 +100 % of 1 +EXCEEDED", text), text)
    item, = eventually(lambda: [each for each in web.get("/api/attention")["items"] if each["kind"] == "latency_budget"])
    eventually(lambda: slow_total(esctl.json(*item["commands"][0])) == 1, what="the suggested command finds the request")

    server.stop()
    server.start(*options)
    esctl = Esctl(context, "-b", server.bootstrap)
    eventually(lambda: budgets(esctl) == expected, what="the budgets after a restart")
    esctl.fails(FAILURE, "0 for no budget", "config", "set", f"{BUDGET}=-1")
    esctl("config", "set", f"{BUDGET}=2.5ms")
    eventually(lambda: budgets(esctl)[1] == (2500, 0, 0), what="the dynamic budget of the node")
    printed = run_to_end(context.escd, "--data", server.data_dir, "--print-config")[1]
    check('latency_budget_us = "2500us"' in printed, printed)


@test()
def at_most_100_topics_have_a_budget(context: Context) -> None:
    esctl = Esctl(context, "-b", context.start().bootstrap)
    for number in range(100):
        esctl("topic", "create", f"t{number}", "-c", f"{BUDGET}=5")
    esctl.fails(FAILURE, "at most 100 topics", "topic", "create", "late", "-c", f"{BUDGET}=5")
    esctl("topic", "create", "late", "-c", f"{BUDGET}=0")
    esctl.fails(FAILURE, "remove it from a topic", "topic", "alter", "late", "--set", f"{BUDGET}=5")
    for topic, value in (("t0", 6), ("t1", 0), ("late", 5)):
        esctl("topic", "alter", topic, "--set", f"{BUDGET}={value}")
    eventually(lambda: "late" in (found := budgets(esctl)) and len(found) == 100, what="all budgets are shown")


@test()
def blocked_reports_are_bounded_and_delay_nothing_else(context: Context) -> None:
    server = context.start()
    esctl = Esctl(context, "-b", server.bootstrap)
    esctl("topic", "create", "orders", "-c", f"{BUDGET}=1")
    esctl("topic", "produce", "orders", stdin=b"x\n")
    stalled = eventually(lambda: list(Path(server.data_dir).glob("flight/*.flight")))[0].with_stem("999")
    os.mkfifo(stalled)  # reads of it block, like those of a stalled disk
    with open(stalled, "r+b", buffering=0), server.connect(60) as client:
        queries = [esctl.start(*SLOW, "--since", "1h") for _ in range(9)]
        eventually(lambda: any(each.poll() is not None for each in queries), 60, what="one query is rejected")
        esctl.fails(FAILURE, "busy with other queries", *SLOW, "--since", "1h")
        check_equal(client.produce("orders", 0, batch_of([b"abc" * 100_000] * 10, "gzip"))["error_code"], 0, "a batch for the side thread")
        eventually(lambda: "orders" in budgets(esctl), what="cluster status has the budget")
        stalled.unlink()
    check_equal(sorted(each.wait() for each in queries), [0] * 8 + [FAILURE], "the exit codes")
    esctl(*SLOW, "--since", "1h")


@test(timeout=240)
def a_user_sees_only_permitted_topics(context: Context) -> None:
    cluster = Cluster(context, nodes=1, tuning=ADMIN + STEADY).start()
    Esctl(context, "-b", cluster.bootstrap)("config", "set", f"{BUDGET}=50000")
    for topic in ("shown", "secret"):
        cluster.create_topic(topic, 1, ALWAYS_OVER)
        cluster.produce(topic, 0, [b"x"])
    acls = [acl("ann", "DESCRIBE", "CLUSTER", "kafka-cluster"), acl("ann", "DESCRIBE", "TOPIC", "shown"), acl("bob", "DESCRIBE", "TOPIC", "*")]
    root, _ = enforce(cluster, acls, "ann", "bob")
    ann, bob = (Esctl(context, "-b", cluster.bootstrap, "--command-config", str(properties(context, user, "pw"))) for user in ("ann", "bob"))
    web = Client(root.port, "ann")
    for target in ("/api/slow-requests", "/api/latency-budgets", "/api/attention", "/metrics"):
        eventually(lambda target=target: b'"secret"' in root.ask("GET", target).body, what=f"the administrator sees the topic in {target}")
        body = eventually(lambda target=target: b'"shown"' in (found := web.ask("GET", target).body) and found, what=target)
        check(b'"secret"' not in body, f"{target} names a hidden topic")
    check_equal({tuple(each["topics"]) for each in ann.json(*SLOW, "--since", "1h")["requests"]}, {(), ("shown",)}, "the topics of the requests")
    eventually(lambda: set(budgets(ann)) == {1, "shown"}, what="the visible budgets")
    check(Exposition(web.metrics()).values("esc_latency_budget_microseconds", topic=""), "the node's budget is hidden")
    check_equal(root.get("/api/refusals")["refusals"], [], "the denials that filtering has caused")
    for topic in ("secret", "absent"):
        ann.fails(FAILURE, "TOPIC_AUTHORIZATION_FAILED", *SLOW, "--topic", topic)
        check_equal(web.ask("GET", f"/api/slow-requests?topic={topic}").status, 403, topic)
    bob.fails(FAILURE, "CLUSTER_AUTHORIZATION_FAILED", *SLOW, "--topic", "shown")
    for target in ("/api/slow-requests", "/api/latency-budgets"):
        check_equal(Client(root.port, "bob").ask("GET", target).status, 403, target)


@test(timeout=300)
def the_console_shows_causes_timelines_and_budgets(context: Context) -> None:
    cluster, address = start(context, nodes=1)
    cluster.create_topic("orders", 1, ALWAYS_OVER)

    def history_with_latency() -> Any:
        cluster.produce("orders", 0, [b"x"])
        found = Web(web_port(cluster[1])).get("/api/history?minutes=10")
        return any(found["series"]["p99_ms"]) and found

    history = eventually(history_with_latency, 120, 0.5, "the chart has a value")
    with console(address) as opened:
        opened.route(lambda url: url.endswith("/api/history?minutes=10"), lambda route: route.fulfill(json=history))  # the points must not move
        opened.reload()
        plot, dialog = opened.get_by_role("slider", name="Produce latency"), opened.get_by_role("dialog")
        cause = opened.get_by_role("region", name="Slow requests").get_by_text(re.compile("over 0.001 ms waited for")).first
        cause.wait_for()

        def open_timelines(action: Any) -> None:
            action()
            dialog.get_by_role("list", name="Slowest requests").get_by_text("orders").first.wait_for()
            dialog.get_by_role("heading", name="Waited for").first.wait_for()

        def close_timelines() -> None:
            opened.keyboard.press("Escape")
            opened.locator("dialog").wait_for(state="detached")

        def move_to_value() -> bool:
            plot.press("End" if plot.get_attribute("aria-valuenow") == "0" else "ArrowLeft")
            return re.search(r"p99 \d", plot.get_attribute("aria-valuetext")) is not None

        eventually(move_to_value, 120, what="the cursor is on a value")
        area = plot.locator(".u-over").bounding_box()
        x = area["x"] + area["width"] * int(plot.get_attribute("aria-valuenow")) / int(plot.get_attribute("aria-valuemax"))
        open_timelines(lambda: plot.press("Enter"))
        link = opened.url
        check_accessible(opened)
        picture(context, opened, "timelines")
        command = shlex.split(dialog.locator("code").text_content())[1:-1]
        Esctl(context)(*command, str(context.dir / "trace.json"))
        check(request_tracks(context.dir / "trace.json"), "the dialog's command finds no request")
        close_timelines()
        check(plot.evaluate("element => element === document.activeElement"), "the focus has not returned to the chart")
        open_timelines(lambda: opened.mouse.click(x, area["y"] + 20))
        check_equal(opened.url, link, "the range of a click")
        open_timelines(opened.reload)
        dialog.get_by_role("button", name="Fetch").click()
        dialog.get_by_text("No fetch requests were recorded").wait_for()
        close_timelines()

        opened.get_by_role("link", name="View slow requests").click()
        opened.get_by_role("region", name="Latency budget").get_by_text("Exceeded").first.wait_for()
        cause.wait_for()
        check_accessible(opened)
        opened.set_viewport_size(PHONE)
        open_timelines(opened.get_by_role("button", name="Show timelines").click)
        fits(opened)
        close_timelines()
        opened.goto(f"{address}/#/nodes/1")
        opened.get_by_text("for this node.").wait_for()
        Esctl(context, "-b", cluster.bootstrap)("config", "set", f"{BUDGET}=2.25")
        opened.get_by_role("region", name="Latency budget").get_by_text("2.25 ms").wait_for()
