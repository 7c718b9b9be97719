"""The metrics, the HTTP routes and the console pages of mirrors."""

import random
from typing import Any

from harness import records as rec
from harness.browser import browser, page
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.exposition import Exposition
from harness.mirrors import Mirror, Site, numbered, send, try_delete_records, try_delete_topic
from harness.web import Web, web_port
from suites.console import ADMIN, DESK
from suites.console_tasks import Console
from suites.rest_authorization import Client, acl, enforce


def start(context: Context, *topics: str, nodes: int = 1) -> tuple[Mirror, list[Web]]:
    """Each topic of the source has three partitions with ten records each. The mirror is not created yet."""
    source, target = Site(context, "source").start(), Site(context, "target", nodes, ADMIN).start()
    for topic in topics:
        source.create_topic(topic, 3)
        for partition in range(3):
            send(source, topic, partition, numbered("first", 10))
    return Mirror(source, target), [Web(web_port(node)) for node in target.nodes]


def samples(webs: list[Web], name: str, **labels: str) -> list[float]:
    """Returns the values of all nodes."""
    pages = [Exposition(web.ask("GET", "/metrics").body.decode()) for web in webs]
    return [value for each in pages for value in each.values(f"esc_mirror_{name}", **labels)]


def await_totals(webs: list[Web], **totals: int) -> None:
    for name, total in totals.items():
        eventually(lambda name=name, total=total: (found := samples(webs, name)) and sum(found) == total, 60, 0.2, f"esc_mirror_{name} is {total}")


def await_only(web: Web, *names: str) -> None:
    """Waits until the node exports these mirror metrics and no others."""
    def exported() -> set[str]:
        return {name for name in Exposition(web.ask("GET", "/metrics").body.decode()).families if name.startswith("esc_mirror_")}

    eventually(lambda: exported() == {f"esc_mirror_{name}" for name in names}, 60, 0.2, f"the only mirror metrics are {names}")


def await_details(web: Web, condition: Any, what: str) -> Any:
    return eventually(lambda: found if condition(found := web.get("/api/mirrors/main")) else None, 60, 0.2, what)


def add_backlog(source: Cluster, topic: str) -> None:
    """Writes 4 MiB in 64 records."""
    for number in range(64):
        send(source, topic, 0, [rec.Record(value=random.Random(number).randbytes(64 << 10))])


@test(timeout=300)
def every_node_reports_its_part_and_the_route_merges_them(context: Context) -> None:
    mirror, webs = start(context, "orders", "gone", "local", nodes=3)
    source, target = mirror.source, mirror.target
    check_equal((webs[0].get("/api/mirrors")["mirrors"], webs[0].ask("GET", "/api/mirrors/main").status), ([], 404), "a cluster without mirrors")
    await_only(webs[0])
    target.create_topic("local", 1)
    target.balance()
    began = rec.now_ms() // 1000
    mirror.create().check_copy("orders", "gone")
    await_totals(webs, partitions=6, lag_records=0, source_reachable=3, not_copied=1, stopped_partitions=0, security_problems=0, written_topics=0)
    eventually(lambda: [began <= value <= rec.now_ms() / 1000 for value in samples(webs, "last_round_seconds")] == [True], 60, 0.2,
               "only the controller reports a round")
    details = await_details(webs[1], lambda found: found["complete_at_ms"] and found["lag_records"] == 0, "a round has finished")
    check_equal((details["state"], details["source"], details["partitions"], [each["name"] for each in details["not_copied"]]),
                ("following", source.bootstrap, 6, ["local"]), "the mirror")

    mirror("pause")
    for web in webs:
        await_only(web, "state")
    check_equal(samples(webs, "state", state="paused"), [1] * 3, "the state")
    await_details(webs[1], lambda found: (found["state"], found["lag_ms"]) == ("paused", None), "a paused mirror has no lag")
    send(source, "orders", 0, numbered("second", 10))
    check_equal((try_delete_records(source, "orders", 0, 17), try_delete_topic(source, "gone")), (0, 0), "the deletions")
    mirror("resume")
    await_totals(webs, missed_offsets=7, stopped_partitions=3)
    details = await_details(webs[2], lambda found: (found["missed"], found["counts"]["stopped_partitions"]) == (7, 3), "the route has both problems")
    check_equal([(each["topics"], each["partition_count"], "resync" in each["message"]) for each in details["problems"]], [(["gone"], 3, True)],
                "the problems of all nodes")
    for query, rows, found in (("sort=-state&limit=1", [("gone", "stopped")], 2), ("sort=-missed&offset=1", [("gone", "stopped")], 2),
                               ("filter=ORD", [("orders", "following")], 1)):
        listed = webs[2].get(f"/api/mirrors/main?{query}")
        check_equal(([(each["name"], each["state"]) for each in listed["topics"]], listed["found"]), (rows, found), query)
    check_equal(webs[2].ask("GET", "/api/mirrors/main?sort=size").status, 400, "an unknown column")

    source[1].kill()
    await_totals(webs, source_reachable=0)
    eventually(lambda: sum(samples(webs, "retrying_partitions")) >= 3 and max(samples(webs, "topic_lag_seconds", topic="orders")) >= 2, 60, 0.2,
               "the partitions retry, and their lag grows")
    target[3].kill()
    await_details(webs[0], lambda found: found["unreachable_nodes"] == [3] and len(found["source_errors"]) == 2, "a node is missing")
    mirror("promote", "--force", "--yes")
    eventually(lambda: samples(webs[:2], "state", state="promoted") == [1, 1], 60, 0.2, "the mirror is promoted")
    check_equal([samples(webs[:2], name) for name in ("lag_seconds", "source_reachable", "last_round_seconds")], [[]] * 3, "the series that alert")
    mirror("delete")
    await_only(webs[0])


@test(timeout=200)
def the_routes_need_alter_and_the_metrics_need_describe(context: Context) -> None:
    mirror, webs = start(context, "orders", "secret")
    mirror.create().check_copy("orders", "secret")
    await_totals(webs, partitions=6)
    cluster = ("CLUSTER", "kafka-cluster")
    enforce(mirror.target, [acl("admin", "ALTER", *cluster), acl("ann", "DESCRIBE", *cluster), acl("ann", "DESCRIBE", "TOPIC", "orders"),
                            *(acl("monitor", "DESCRIBE", *each) for each in (cluster, ("TOPIC", "*"), ("GROUP", "*")))], "admin", "ann", "monitor")
    admin, ann, monitor = (Client(webs[0].port, user) for user in ("admin", "ann", "monitor"))
    eventually(lambda: admin.ask("GET", "/api/mirrors/main").status == 200, what="Alter on the cluster is enough")
    for target in ("/api/mirrors", "/api/mirrors/main", "/api/mirrors/absent"):
        check_equal([each.ask("GET", target).status for each in (webs[0], ann, monitor)], [401, 403, 403], target)
    for client, expected in ((ann, [0, 1, 0]), (monitor, [1, 1, 1])):
        found = [samples([client], "lag_records"), *(samples([client], "topic_lag_records", topic=topic) for topic in ("orders", "secret"))]
        check_equal([len(each) for each in found], expected, f"the series for {client.user}")


@test(timeout=300)
def the_console_shows_lag_and_problems(context: Context) -> None:
    mirror, webs = start(context, "orders", "payments", "local")
    if b"built without its console" in webs[0].ask("GET", "/").body:
        context.skip("escd was built without Node.js")
    address = f"http://127.0.0.1:{webs[0].port}"
    with browser() as running, page(running, address, viewport=DESK) as opened:
        ui = Console(mirror.target, address, opened)
        opened.get_by_role("link", name="Mirrors", exact=True).click()
        ui.see("There are no mirrors.")
        mirror.target.create_topic("local", 1)
        mirror.create("--rate", "16KiB").check_copy("orders", "payments")
        check_equal(try_delete_topic(mirror.source, "payments"), 0, "DeleteTopics")
        await_totals(webs, stopped_partitions=3)
        add_backlog(mirror.source, "orders")
        eventually(lambda: sum(samples(webs, "topic_lag_records", topic="orders")) > 0, 60, 0.2, "the copy lags")
        check(sum(samples(webs, "lag_records")) > 0, "the total has no lag")
        ui.row("main").get_by_text("Stopped partitions").wait_for()
        ui.check_layout("mirrors")
        opened.get_by_role("link", name="main", exact=True).click()
        for text in ("The mirror has stopped copying 3 partitions", "esctl mirror resync", "Topic local: "):
            ui.see(text)
        lag = ui.row("orders").locator("[data-column='Lag (records)']")
        eventually(lambda: 0 < int(lag.inner_text()) <= 64, what="the page shows the lag")
        ui.check_layout("mirror")
        opened.get_by_label("Filter by name").fill("pay")
        ui.row("orders").wait_for(state="hidden")
        ui.row("payments").get_by_text("Stopped").wait_for()
