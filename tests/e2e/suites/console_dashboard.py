"""The console's overview and node pages in a real browser."""

import re
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from harness.browser import browser, check_accessible, page, picture
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import SECRET, Cluster
from harness.history import call_coordinator
from harness.web import web_port
from suites.console import PHONE, fits, start
from suites.console_logins import log_in
from suites.esctl import succeeds
from suites.rest_authorization import acl, enforce

SCREEN = {"width": 1440, "height": 900}
CHARTS = ("Record throughput", "Byte throughput", "Produce latency", "Consumer lag")


@contextmanager
def console(address: str, *other_nodes: str) -> Iterator[Any]:
    with browser() as running, page(running, address, other_nodes, viewport=SCREEN) as opened:
        opened.set_default_timeout(120_000)  # most values appear only after a periodic measurement
        yield opened


def add_idle_groups(cluster: Cluster, names: list[str]) -> None:
    cluster.create_topic("orders", 1)
    cluster.produce("orders", 0, [b"a", b"b", b"c"])
    offsets = [{"name": "orders", "partitions": [{"index": 0, "offset": 1, "leader_epoch": -1, "metadata": ""}]}]
    for name in names:
        response = call_coordinator(cluster, name, "OffsetCommit", 7, {"generation_id": -1, "member_id": "", "topics": offsets})
        check_equal(response["error_code"], 0, f"the commit of {name}")


def check_first_screen(opened: Any) -> None:
    parts = {title: opened.get_by_role("figure").filter(has_text=title) for title in CHARTS}
    parts |= {"health": opened.get_by_role("status"), "nodes": opened.get_by_role("group", name="Nodes"), "problem": opened.locator(".entry").first}
    for name, part in parts.items():
        eventually(lambda part=part: part.evaluate("element => element.getBoundingClientRect().bottom + scrollY <= innerHeight"),
                   what=f"{name} is on the first screen")
    fits(opened)


@test(timeout=400)
def a_dead_node_comes_first_and_many_warnings_leave_room_for_the_charts(context: Context) -> None:
    cluster, address = start(context)
    add_idle_groups(cluster, [f"idle-{number}" for number in range(120)])
    second = f"http://127.0.0.1:{web_port(cluster[2])}"
    cluster[3].kill()
    with console(address, second) as opened:
        attention = opened.get_by_role("region", name="Needs attention")
        attention.get_by_text("120 consumer groups have no active members.").wait_for()
        entries = attention.get_by_role("listitem")
        entries.first.filter(has_text="Node 3").wait_for()
        eventually(lambda: entries.filter(has_text="no active members").count() == 1, what="the idle consumer groups share one entry")
        opened.get_by_role("group", name="Nodes").get_by_role("row").nth(1).filter(has_text=re.compile("Node 3.*Unreachable")).wait_for()
        check_first_screen(opened)
        check_accessible(opened)
        entries.filter(has_text="no active members").get_by_role("button", name="Show list").click()
        attention.get_by_text("20 more are not listed.").wait_for()
        check_first_screen(opened)
        picture(context, opened, "warnings")

        opened.get_by_role("link", name="Node 3", exact=True).click()
        opened.get_by_role("link", name="Configuration").click()
        opened.get_by_text("Node 3 does not respond, so its settings are unknown.").wait_for()
        cluster[1].kill()
        opened.locator(".page.stale").wait_for()
        opened.get_by_role("link", name="Open on node 2").click()
        opened.wait_for_url(f"{second}/#/nodes/3/configuration")
        opened.get_by_role("link", name="View details").click()
        attention.get_by_text("Nodes 1 and 3 are unreachable.", exact=True).wait_for()


@test(timeout=300)
def idle_consumer_groups_are_muted_and_unmuted(context: Context) -> None:
    cluster, address = start(context, nodes=1)
    odd = "<b>a/b?c #%"
    add_idle_groups(cluster, ["billing", odd])
    with console(address) as opened:
        attention = opened.get_by_role("region", name="Needs attention")

        def click(name: str) -> None:
            attention.get_by_role("button", name=name, exact=True).click()

        click("Show list")
        click(f"Mute {odd}")
        billing = attention.get_by_role("listitem").filter(has_text="Consumer group billing has no active members.")
        billing.get_by_role("button", name="Next steps").click()
        check_equal(billing.locator("code").inner_text(), f"esctl -b {cluster.bootstrap} group describe billing", "the only suggested command")
        opened.get_by_role("region", name="Highest lag").get_by_role("link", name=odd).wait_for()
        check_equal(opened.get_by_text("Produce your first record").count(), 0, "first steps in a cluster that has records")
        click("Show muted")
        check_accessible(opened)
        click("Mute billing")
        billing.wait_for(state="detached")
        opened.reload()
        attention.get_by_text("2 idle consumer groups are muted.").wait_for()
        click("Show muted")
        picture(context, opened, "muted")
        click("Unmute these 2")
        attention.get_by_text("2 consumer groups have no active members.").wait_for()


@test(timeout=300)
def a_new_cluster_shows_working_commands_and_then_a_curve(context: Context) -> None:
    cluster, address = start(context, nodes=1)
    with console(address) as opened:
        guide = opened.get_by_role("region", name="Produce your first record")
        guide.wait_for()
        check_accessible(opened)
        picture(context, opened, "new")
        outputs = [succeeds(context, *shlex.split(command)[1:]) for command in guide.locator("code").all_inner_texts()]
        check_equal(outputs[-1].strip(), "hello", "the consumed record")
        guide.get_by_role("button", name="Dismiss").click()
        guide.wait_for(state="detached")
        with opened.expect_response(lambda response: response.url.endswith("/api/history?minutes=10") and response.ok) as history:
            plot = opened.get_by_role("slider", name="Record throughput")
        check_equal(history.value.json()["step_ms"], 5000, "the step of the default range")

        def has_rate() -> bool:
            cluster.produce("greetings", 0, [b"x"])
            return re.search(r"produced [0.]*[1-9]", plot.get_attribute("aria-valuetext")) is not None

        eventually(has_rate, 120, 0.5, "the curve ends above zero")


@test(timeout=300)
def a_node_page_shows_resources_clients_and_settings_to_permitted_users(context: Context) -> None:
    cluster, address = start(context, nodes=1)
    with console(address) as opened:
        def show_tab(name: str, table: str) -> Any:
            opened.get_by_role("link", name=name, exact=True).click()
            rows = opened.get_by_role("group", name=table).locator("tbody tr")
            rows.first.wait_for()
            return rows

        opened.get_by_role("link", name="Node 1", exact=True).click()
        opened.get_by_role("figure").filter(has_text="Memory").get_by_text(re.compile(r"\d [MG]iB")).first.wait_for()
        check(str(context.dir) in show_tab("Metrics", "Disks").first.inner_text(), "the data directory is missing")
        check_accessible(opened)
        show_tab("Cores and Raft groups", "Raft groups").filter(has_text="Leader").nth(2).wait_for()
        check_accessible(opened)
        with cluster[1].connect() as client:
            client.metadata(None)
            show_tab("Clients", "Clients").filter(has_text="User:ANONYMOUS").first.wait_for()
            check_accessible(opened)

        settings = show_tab("Configuration", "Settings")
        settings.filter(has=opened.get_by_text("cluster.secret", exact=True)).get_by_text("Hidden").wait_for()
        check(SECRET not in opened.content(), "the page has the cluster secret")
        opened.get_by_label("Only changed").click()
        eventually(lambda: settings.filter(has_not=opened.locator(".badge")).count() == 0, what="only changed settings")
        opened.get_by_label("Filter settings").fill("ELECTION 1500")
        eventually(lambda: settings.locator("td > code").all_inner_texts() == ["tuning.raft.election_max_ms", "1500ms"], what="one setting")
        check_accessible(opened)
        opened.set_viewport_size(PHONE)
        opened.locator("table.stacked").wait_for()
        fits(opened)
        opened.goto(f"{address}/#/nodes/9")
        opened.get_by_text("The cluster has no node 9.").wait_for()

        root, _ = enforce(cluster, [acl("viewer", "DESCRIBE", "CLUSTER", "kafka-cluster")], "viewer")
        log_in(opened, "viewer", "pw")
        opened.goto(f"{address}/#/nodes/1/configuration")
        opened.get_by_text("You need the DescribeConfigs permission on the cluster").wait_for()
        show_tab("Cores and Raft groups", "Data cores")
        check("viewer" not in str(root.get("/api/refusals")), "viewing the page has recorded a denial")
