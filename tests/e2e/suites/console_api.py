"""What the console asks of a node: searches, pages in both directions, a day of history, what needs somebody, and every daily action."""

import json
import re
import time
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any
from urllib.parse import urlencode

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import SECRET, STEADY, TUNING, Cluster
from harness.esctl import Esctl
from harness.protocol import RawClient
from harness.transactions import Transactor
from harness.web import Web, path, web_port
from suites.compaction import COMPACTED
from suites.esctl import succeeds
from suites.logins import logged_in
from suites.rest import ADMIN, start
from suites.rest_authorization import Client, acl, enforce

JSON_EVENTS = "application/vnd.kafka.json.v2+json"
FORM = "application/x-www-form-urlencoded"
OFTEN = "retention_check_interval_ms = 200\n[tuning.checkpoint]\ninterval_ms = 200\n"  # so that compaction begins soon
SETTINGS, METRICS, HISTORY, SERVER_LOG = 1, 8, 16, 32  # the sections of NodeStatus
BUNDLE = SETTINGS | METRICS | HISTORY | SERVER_LOG


def newest_port(node: Any) -> int:
    """Where a node that was restarted serves HTTP now."""
    check(node.wait_log(" ready "), f"it is not ready: {node.log_tail()}")
    return int(re.findall(r" ready .*admin=\S*:(\d+)", node.log())[-1])


def send(web: Web, topic: str, events: list[Any], partition: int | None = None) -> None:
    place = path("topics", topic) if partition is None else path("topics", topic, "partitions", partition)
    web.post(place, {"records": events}, kind=JSON_EVENTS)
    time.sleep(0.002)  # so that the next ones have a later time


def search(web: Web, topic: str, where: str, **parameters: Any) -> tuple[list[Any], dict[str, Any]]:
    """Its hits, and its last word."""
    asked = "&".join(f"{name}={value}" for name, value in parameters.items())
    hits, last = [], {}
    for event, _, data in web.events(f"/stream/search?topic={topic}&where={path(where)[1:]}&{asked}"):
        if event == "message":
            hits.append(json.loads(data["value"]["text"])["order"])
        if event == "end":
            last = data
    return hits, last


@test()
def events_are_searched_on_the_node_by_their_fields(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("orders", 3)
    for begin in range(0, 900, 100):
        events = [{"value": {"order": n, "status": "PAID" if n % 3 == 0 else "OPEN", "customer": {"city": f"city {n % 7}"}}}
                  for n in range(begin, begin + 100)]
        send(webs[0], "orders", events, begin // 100 % 3)
    paid = [n for n in range(900) if n % 3 == 0]
    found, last = search(webs[1], "orders", "status = PAID", limit=1000)
    check_equal(sorted(found), paid, "all that are paid, each once")
    check_equal((last["reason"], last["behind"], last["searched"]), ("that was all", None, 900), "the end of the search")
    newest = [n for n in reversed(paid) if n >= 800]
    check_equal(found[:len(newest)], newest, "the newest come first")
    first, last = search(webs[2], "orders", "status = PAID and order < 450", order="oldest", limit=100)
    check_equal(last["reason"], "the limit is reached", "a search with a limit")
    rest, _ = search(webs[0], "orders", "status = PAID and order < 450", order="oldest", behind=last["behind"])
    check_equal(first + rest, [n for n in paid if n < 450], "what is behind the limit")
    check_equal(search(webs[0], "orders", 'customer.city = "city 3" and order > 890')[0], [899, 892], "a field within a field")
    check_equal(search(webs[0], "orders", "status = PAID", to="0")[0], [], "a range without events")
    refused = webs[0].ask("GET", "/stream/search?topic=orders&where=total%20%3E")
    check_equal((refused.status, "expected a value after >" in refused.json["message"]), (400, True), "what cannot be read is told")
    live = [data for event, _, data in webs[0].events("/stream/records?topic=orders&from=earliest&until=end&where=order=7"
                                                    "&fields=status,customer.city")
            if event == "message"]
    check_equal([event["fields"] for event in live], [["OPEN", "city 0"]], "fields apart, in a stream")


def orders_on(page: Any) -> list[int]:
    return [json.loads(event["value"]["text"])["order"] for event in page["events"]]


@test()
def pages_lead_to_every_event_in_both_directions(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("orders", 2)
    for begin in range(0, 240, 20):
        send(webs[0], "orders", [{"value": {"order": n}} for n in range(begin, begin + 20)], begin // 20 % 2)
    events = "/api/topics/orders/events?limit=50"
    back = [webs[0].get(events)]
    while back[-1]["before"]:
        back.append(webs[1].get(f"{events}&before={back[-1]['before']}"))
    check_equal(sum(map(orders_on, back), []), list(reversed(range(240))), "from the newest event to the oldest")
    forth = [webs[2].get(f"{events}&at=start")]
    while forth[-1]["newer"]:
        forth.append(webs[0].get(f"{events}&after={forth[-1]['after']}"))
    check_equal(sum(map(orders_on, reversed(forth)), []), list(reversed(range(240))), "from the oldest to the newest")
    send(webs[0], "orders", [{"value": {"order": 240}}], 1)
    more = webs[1].get(f"{events}&after={back[0]['after']}")
    check_equal((orders_on(more), more["newer"]), ([240], 0), "what has come since the first page")
    one = webs[0].get("/api/topics/orders/events?partition=1&at=20&limit=1")
    check_equal((one["events"][0]["offset"], orders_on(one)), (20, [60]), "one event by its offset")
    check_equal(webs[0].ask("GET", f"{events}&at=noon").status, 400, "no place")
    check_equal(webs[0].ask("GET", f"{events}&before=abc").status, 400, "no position")


@test(timeout=240)
def positions_in_a_thousand_partitions_are_asked_for_in_the_body(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("wide", 1000)
    for begin in range(0, 120, 20):
        send(webs[0], "wide", [{"value": {"order": n}} for n in range(begin, begin + 20)], begin * 8)

    def page(web: Web, **parameters: Any) -> Any:
        answer = web.ask("POST", "/api/topics/wide/events", urlencode({"limit": 50} | parameters).encode(), kind=FORM)
        check_equal(answer.status, 200, f"a page: {answer.body[:300]!r}")
        return answer.json

    back = [page(webs[0])]
    while back[-1]["before"]:
        check(len(urlencode({"before": back[-1]["before"]})) > 8192, "this position would fit into an address")
        back.append(page(webs[1], before=back[-1]["before"]))
    check_equal(sum(map(orders_on, back), []), list(reversed(range(120))), "from the newest event to the oldest")
    rest = {"topic": "wide", "where": "order < 30", "behind": back[1]["before"]}
    found = webs[2].ask("POST", "/stream/search", urlencode(rest).encode(), kind=FORM)
    check_equal((found.status, found.body.count(b'\\"order\\"')), (200, 20), "a search goes on behind a page")
    refused = webs[0].ask("POST", "/api/topics/wide/events", {"limit": 1})
    check_equal(refused.status, 415, "parameters that nobody would read")


@test(timeout=180)
def a_page_of_long_events_is_short_and_the_next_one_goes_on(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("films", 1)
    for _ in range(40):
        cluster.produce("films", 0, [b"x" * 900_000])
    sizes: list[int] = []
    before = ""
    while before is not None:
        page = webs[0].get(f"/api/topics/films/events?limit=200&before={before}")
        sizes.append(len(page["events"]))
        before = page["before"]
    check_equal(sum(sizes), 40, "events on all pages")
    check(max(sizes) < 40, f"a page has more than 32 MiB: {sizes}")


@test(timeout=180)
def a_page_of_a_compacted_topic_is_as_long_as_any(context: Context) -> None:
    cluster = Cluster(context, tuning=ADMIN + TUNING + OFTEN).start()
    web = Web(web_port(cluster[1]))
    cluster.create_topic("table", 1, COMPACTED)
    send(web, "table", [{"key": f"customer {n}", "value": n} for n in range(100)])
    fill = {"key": "counter", "value": "x" * 1000}

    def compacted() -> bool:
        send(web, "table", [fill] * 10)  # a batch fits into a segment
        ends = [event for event, _, _ in web.events("/stream/records?topic=table&from=earliest&until=end")]
        return len(ends) < web.get("/api/topics/table")["events"] - 300

    eventually(compacted, 120, what="most of the counter is gone")
    keys: list[str] = []
    before = ""
    while before is not None:
        page = web.get(f"/api/topics/table/events?limit=40&before={before}")
        check(len(page["events"]) == 40 or page["before"] is None, f"a page of {len(page['events'])} events, with more behind it")
        keys += [event["key"]["text"] for event in page["events"]]
        before = page["before"]
    check_equal([key for key in keys if key != '"counter"'], [f'"customer {n}"' for n in reversed(range(100))], "every customer")


@test(timeout=400)
def any_node_has_the_history_of_all_also_of_one_that_is_gone(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("orders", 1)

    def measured(web: Web, node: int) -> bool:
        send(webs[0], "orders", [{"value": 1}] * 10)
        history = web.get("/api/history?points=1440")
        disks = {each["id"]: each["series"]["disk_free_bytes"] for each in history["nodes"]}
        return any(disks.get(node, [])) and any(history["series"]["events_per_second"])

    eventually(lambda: measured(webs[1], 3), 120, what="node 2 has measured node 3")
    cluster[3].kill()
    eventually(lambda: "lost" in [mark["kind"] for mark in webs[1].get("/api/history")["marks"]], 120, what="the loss is marked")
    check(measured(webs[1], 3), "the history of the lost node is gone")
    cluster[2].stop()
    cluster[2].start()
    again = Web(newest_port(cluster[2]))
    eventually(lambda: measured(again, 3), 120, what="the history is there after a restart")
    marks = again.get("/api/history")["marks"]
    check("election" in [mark["kind"] for mark in marks], f"no election in {marks}")
    check_equal([mark["at"] for mark in marks], sorted(mark["at"] for mark in marks), "the order of the marks")


@test(timeout=240)
def the_state_does_not_wait_for_topics_on_a_node_that_starts_without_a_quorum(context: Context) -> None:
    cluster, _ = start(context)
    cluster.stop_all()
    web = Web(web_port(cluster[1].start()))

    def state_comes_first() -> Any:
        with ThreadPoolExecutor() as pool:
            topics = pool.submit(web.ask, "GET", "/api/topics")
            states = [web.get("/api/state") for _ in range(2)]
            return not topics.done() and states[-1]

    state = eventually(state_comes_first, 60, what="two states arrive before the topic list times out")
    check_equal((state["level"], state["topics"]), ("bad", None), "the health and the number of topics")


@test(timeout=180)
def lag_is_sorted_for_the_selected_topic_and_across_pages(context: Context) -> None:
    cluster = Cluster(context, nodes=1, tuning=ADMIN + STEADY).start()
    web, esctl = Web(web_port(cluster[1])), Esctl(context, "-b", cluster.bootstrap)
    for topic, records in (("orders", 5), ("views", 50)):
        cluster.create_topic(topic, 3)
        cluster.produce(topic, 1, [b"v"] * records)
    for group, topic, position in (("a", "orders", "latest"), ("a", "views", "earliest"), ("b", "orders", "earliest")):
        esctl("group", "reset", group, "--topic", topic, "--to", position, "--create", "--execute")
    first = web.get("/api/groups/a?sort=-lag_events&limit=1")["partitions"]
    check_equal([(row["topic"], row["partition"], row["lag_events"]) for row in first], [("views", 1, 50)], "the first page")

    def order(parameters: str) -> list[str]:
        return [row["group"] for row in web.get(f"/api/groups?{parameters}")["groups"]]

    eventually(lambda: order("sort=lag_events") == order("sort=-lag_events&topic=orders") == ["b", "a"], 90,
               what="b has the lowest total lag, and the highest lag on orders")


@test(timeout=180)
def what_needs_somebody_comes_first_with_its_next_step(context: Context) -> None:
    _, webs = start(context)
    send(webs[0], "orders", [{"value": n} for n in range(20)], 0)
    group = "/consumers/billing"
    webs[0].post(group, {"name": "one"})
    webs[0].post(f"{group}/instances/one/assignments", {"partitions": [{"topic": "orders", "partition": 0}]}, 204)
    webs[0].post(f"{group}/instances/one/offsets", {"offsets": [{"topic": "orders", "partition": 0, "offset": 4}]})
    check_equal(webs[0].ask("DELETE", f"{group}/instances/one").status, 204, "the consumer leaves")

    def needs() -> list[Any]:
        return [item for item in webs[1].get("/api/attention")["items"] if item["kind"] == "group_unread"]

    items = eventually(needs, 60, what="a group that nobody reads for needs somebody")
    check_equal((items[0]["group"], items[0]["commands"]), ("billing", [["group", "describe", "billing"]]), "its next step")
    check("Lag on orders: 15 records" in items[0]["sentence"], items[0]["sentence"])
    check_equal([(late["topic"], late["lag_events"], late["unread"]) for late in items[0]["topics"]], [("orders", 15, [])], "on which topic")
    row = webs[2].get("/api/groups?topic=orders&sort=-lag_events")["groups"][0]
    check_equal((row["group"], row["lag_events"], row["level"] in ("warn", "bad"), row["topics"]), ("billing", 15, True, ["orders"]),
                "who reads the topic")
    topic = eventually(lambda: (found := webs[2].get("/api/topics?sort=-bytes&filled=true")["topics"][0])["bytes"] is not None and found, 60,
                       what="the bytes of topics are measured")
    check_equal(topic["name"], "orders", "the largest topic")
    for muted in (True, False):
        check_equal(webs[0].ask("PATCH", "/api/groups/billing", {"muted": muted}).status, 204, "the change of the mute")
        eventually(lambda muted=muted: bool(needs()) != muted and webs[1].get("/api/attention")["muted_count"] == muted
                   and webs[2].get("/api/groups/billing")["muted"] == muted, 60, what="the other nodes have the change")
    check_equal(webs[0].ask("PATCH", "/api/groups/missing", {"muted": True}).status, 404, "muting an unknown consumer group")


@test()
def every_daily_action_has_its_line(context: Context) -> None:
    cluster, webs = start(context)
    at = {"bootstrap": cluster.bootstrap}
    cluster.create_topic("orders", 2, {"retention.ms": "12345678"})
    send(webs[0], "orders", [{"value": n} for n in range(10)], 0)
    for target, body in (("empty?before=4", {"execute": True}), ("empty", {"before": "abc", "execute": True})):
        check_equal(webs[0].ask("POST", f"/api/topics/orders/{target}", body).status, 400, f"{target} {body}")
    would = webs[0].post("/api/topics/orders/empty", {"before": "4", "partitions": [0]})
    check_equal((would["executed"], would["events"]), (False, 4), "what would go")
    check_equal(webs[0].get("/api/topics/orders")["events"], 10, "nothing has gone yet")
    webs[1].post("/api/topics/orders/empty", {"before": "4", "partitions": [0], "execute": True})
    eventually(lambda: webs[0].get("/api/topics/orders")["events"] == 6, what="four events are gone")
    check("Nothing was changed" in succeeds(context, "topic", "delete-records", "orders", **at), "a preview")
    succeeds(context, "topic", "delete-records", "orders", "--execute", **at)
    eventually(lambda: webs[0].get("/api/topics/orders")["events"] == 0, what="the topic is empty")

    made = webs[0].post("/api/topics/orders/copy", {"name": "copy", "settings": {"segment.bytes": "1MiB"}}, 201)
    check_equal((made["partitions"], made["settings"]), (2, {"retention.ms": "12345678", "segment.bytes": "1048576"}), "a topic like it")
    succeeds(context, "topic", "create", "second", "--like", "copy", "--partitions", "3", **at)
    described = json.loads(succeeds(context, "topic", "describe", "second", "--output", "json", **at))
    check_equal(len(described["partitions"]), 3, "what is given goes before")

    succeeds(context, "topic", "produce", "second", "--key", "7", "--value", "{}", "--header", "source=shell", "--header", "empty",
             "--partition", "1", **at)
    succeeds(context, "topic", "produce", "second", "--key", "AAE=", "--tombstone", "--base64", "--partition", "1", **at)
    records = cluster.read("second", 1)
    check_equal([(record.key, record.value) for record in records], [(b"7", b"{}"), (b"\0\1", None)], "what was sent")

    for group in ("first", "other"):
        succeeds(context, "group", "reset", group, "--topic", "orders", "--to", "earliest", "--create", "--execute", **at)
        succeeds(context, "group", "reset", group, "--topic", "copy", "--to", "earliest", "--execute", **at)
    check_equal(webs[0].ask("DELETE", "/api/groups/first/offsets/orders").status, 204, "offsets of a topic")
    succeeds(context, "group", "delete", "other", "--topic", "orders", **at)
    for group in ("first", "other"):
        eventually(lambda group=group: webs[1].get(f"/api/groups/{group}")["topics"] == ["copy"], what="the offsets are gone")
    check_equal(webs[0].ask("DELETE", "/api/groups/first").status, 204, "a group")
    check_equal(webs[0].ask("DELETE", "/api/groups/first").status, 404, "there is none any more")


def single_node(context: Context) -> tuple[Cluster, Web]:
    cluster = Cluster(context, nodes=1, tuning=ADMIN + STEADY).start()
    cluster.create_topic("orders", 2, {"retention.ms": "-1"})
    return cluster, Web(web_port(cluster[1]))


def by_name(rows: list[Any]) -> dict[str, Any]:
    return {row["name"]: row for row in rows}


@test(timeout=300)
def a_node_describes_other_nodes_and_itself_without_a_quorum(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("orders", 1)

    def charted() -> bool:
        send(webs[0], "orders", [{"value": 1}])
        webs[0].get("/api/topics/orders/events?limit=1")
        series = webs[0].get("/api/history?minutes=10")["series"]
        rate = webs[0].get("/api/history?minutes=10&topic=orders")["series"]["events_per_second"]
        return any(rate) and all(any(points) for name, points in series.items() if not name.startswith(("lag", "behind")))

    eventually(charted, 120, 0.5, "every series has a value")
    with cluster[2].connect() as client:
        client.metadata(None)
        node = eventually(lambda: (found := webs[0].get("/api/nodes/2"))["clients"] and found["load"]["cpu_percent"] and found, 60,
                          what="node 1 shows the clients and the load of node 2")
    check_equal(node["console_url"], f"http://127.0.0.1:{webs[1].port}/", "the console of node 2")
    check_equal(sorted(group["group"] for core in node["data_cores"] for group in core["raft_groups"]), [0, 1, 2], "the Raft groups")
    settings = by_name(node["settings"])
    check_equal([(settings[name]["value"], settings[name]["changed"]) for name in ("node.id", "kafka.authorization", "cluster.secret")],
                [("2", True), ("off", False), (None, True)], "the settings")
    check_equal(webs[0].ask("GET", "/api/nodes/9").status, 404, "an unknown node")

    cluster[2].kill()
    cluster[3].kill()
    check(cluster[1].wait_log("no_leader", 60), "node 1 has not noticed the loss of the quorum")
    eventually(lambda: not webs[0].get("/api/nodes/2")["answers"], what="node 2 is shown as down")
    eventually(lambda: not webs[0].get("/api/transactions")["complete"], 60, what="the list of transactions is marked as incomplete")
    with RawClient(0, 60, path=cluster[1].own_socket) as client:
        status = client.call("NodeStatus", 0, {"sections": BUNDLE})
    documents = {each["section"]: each["content"].decode() for each in status["documents"]}
    check("process_cpu_seconds_total" in documents[METRICS] and "no_leader" in documents[SERVER_LOG], "the metrics or the log lines are missing")
    check(any(json.loads(documents[HISTORY])["hour"]["nodes"][1]["series"]["memory_bytes"]), "the history of node 2 is missing")
    check(status["settings"] and SECRET not in repr(status), "the settings are missing or have the cluster secret")


@test(timeout=180)
def node_details_and_daily_tasks_need_their_permissions(context: Context) -> None:
    cluster, web = single_node(context)
    Transactor(cluster, "checkout").init().send("orders", [0], b"1")
    resources = (("CLUSTER", "kafka-cluster"), ("TOPIC", "*"), ("GROUP", "*"), ("TRANSACTIONAL_ID", "*"))
    enforce(cluster, [acl("viewer", "DESCRIBE", *each) for each in resources] + [acl("operator", "ALL", *resources[0])], "none", "viewer", "operator")
    none, viewer, operator = (Client(web.port, user) for user in ("none", "viewer", "operator"))
    for user, denied in (("viewer", BUNDLE), ("operator", BUNDLE - SETTINGS), ("root", 0)):
        with logged_in(cluster[1], user, "pw") as client:
            status = client.call("NodeStatus", 0, {"sections": BUNDLE})
        check_equal((status.get("denied_sections", 0), "settings" in status, "documents" in status), (denied, user != "viewer", user == "root"), user)
    node = eventually(lambda: (found := viewer.get("/api/nodes/1"))["data_cores"] and found, what="the node responds")
    check_equal((node["settings"], node["clients"], node["denied"]), (None, None, ["settings", "clients"]), "the node, for a viewer")
    eventually(lambda: operator.get("/api/nodes/1")["settings"], what="the operator sees the settings")
    check_equal(none.ask("GET", "/api/nodes/1").status, 403, "a node without Describe on the cluster")
    check_equal(set(none.get("/api/state")["load"].values()), {None}, "the load without Describe on the cluster")
    check_equal(by_name(none.get("/api/topic-settings")["settings"])["retention.ms"]["default"], None, "a default without DescribeConfigs")
    for method, target, body in (("GET", "/api/quotas", None), ("PUT", "/api/quotas", {"entity": {"user": "a"}, "values": {}}),
                                 ("GET", "/api/topics/orders/settings", None), ("PATCH", "/api/groups/g", {"muted": False}),
                                 ("POST", "/api/transactions/abort", {"transactional_id": "checkout"})):
        check_equal(viewer.ask(method, target, body).status, 403, f"{method} {target}")
    eventually(lambda: [each.get("/api/transactions")["total"] for each in (none, viewer)] == [0, 1], what="only the viewer sees the transaction")


@test(timeout=180)
def a_transaction_that_blocks_a_group_is_named_and_aborted(context: Context) -> None:
    cluster, web = single_node(context)
    cluster.produce("orders", 1, [b"a", b"b"])
    writer = Transactor(cluster, "check/out").init().send("orders", [1], b"c")
    Transactor(cluster, "offsets").init().offset("other", "orders", 0)
    succeeds(context, "group", "reset", "billing", "--topic", "orders", "--to", "earliest", "--create", "--execute", bootstrap=cluster.bootstrap)
    reset = web.post("/api/groups/billing/reset", {"topic": "orders", "partitions": [1], "to": "2", "execute": True})
    check_equal(reset["partitions"], [{"partition": 1, "from": 0, "to": 2}], "the reset of one partition")
    group = eventually(lambda: (found := web.get("/api/groups/billing"))["blocked_by"]["transactional_id"] and found, what="the transaction is named")
    check_equal((group["state"], group["blocked_by"]["transactional_id"], group["blocked_by"]["partition"]), ("Empty", "check/out", 1), "the group")
    row = eventually(lambda: web.get("/api/transactions?filter=check")["transactions"], what="the transaction is listed")[0]
    check_equal(row["topics"], [{"topic": "orders", "partitions": [1]}], "its partitions")
    web.post("/api/transactions/abort", {"transactional_id": "check/out", "started_ms": row["started_ms"] - 1}, 409)
    web.post("/api/transactions/abort", {"transactional_id": "missing"}, 404)
    web.post("/api/transactions/abort", {"transactional_id": "x" * 40_000}, 413)
    web.post("/api/transactions/abort", {"transactional_id": "check/out", "started_ms": row["started_ms"]}, 204)
    web.post("/api/transactions/abort", {"transactional_id": "offsets"}, 204)
    check(writer.try_end(True) != 0, "the producer has committed an aborted transaction")
    eventually(lambda: web.get("/api/transactions")["total"] == 0 and not web.get("/api/groups/billing")["blocked_by"], what="nothing is open")
    eventually(lambda: (topic := web.get("/api/topics/orders"))["events"] == 4 and topic["records"] == 3, 60, what="the marker is not counted")


@test(timeout=180)
def topic_settings_are_described_and_quotas_are_replaced(context: Context) -> None:
    cluster, web = single_node(context)
    base = "/v3/clusters/" + web.get("/v3/clusters")["data"][0]["cluster_id"]
    check_equal(web.ask("PUT", f"{base}/broker-configs/log.retention.ms", {"value": "7200000"}).status, 204, "a new default")
    cluster.create_topic("__own", 3)
    described = by_name(web.get("/api/topic-settings")["settings"])
    check_equal({name: row["default"] for name, row in described.items()},
                {row["name"]: row["value"] for row in web.get(f"{base}/topics/__own/configs")["data"]}, "the defaults of all settings")
    for name, row in described.items():
        for value in [*row["choices"], *row["special_values"]]:
            check_equal(web.ask("PUT", f"{base}/topics/__own/configs/{name}", {"value": value}).status, 204, f"{name} = {value}")
    own = by_name(web.get("/api/topics/orders/settings")["settings"])["retention.ms"]
    check_equal((own["special_values"][own["value"]], own["default"], own["changed"]), ("No time limit", "7200000", True), "an override")
    page = web.get("/api/topics?internal=false")
    check_equal((list(by_name(page["topics"])), page["total"], page["partitions"], page["internal_topics"]), (["orders"], 1, 2, 1), "the list")

    default_client = {"user": "ann", "client-id": None}
    for entity, values in ((default_client, {"producer_byte_rate": 5000}), (default_client, {"request_percentage": 12.5}), (default_client, {}),
                           ({"ip": "192.0.2.1"}, {"connection_creation_rate": 9})):
        quota = {"entity": entity, "values": values}
        check_equal(web.ask("PUT", "/api/quotas", quota).status, 204, str(quota))
        check_equal(web.get("/api/quotas")["quotas"], [quota] if values else [], "the quotas")
    for invalid in (None, [1], {"producer_rate": 1}, {"producer_byte_rate": "5MB"}, {"producer_byte_rate": -1}, {"connection_creation_rate": 1}):
        check_equal(web.ask("PUT", "/api/quotas", {"entity": {"user": "ann"}, "values": invalid}).status, 400, str(invalid))


@test(timeout=240)
def a_page_of_records_is_complete_while_leaders_change(context: Context) -> None:
    cluster = Cluster(context, tuning=ADMIN + STEADY).start()
    cluster.create_topic("orders", 1)
    cluster.produce("orders", 0, [b"%d" % number for number in range(3)])

    def change_leaders() -> None:
        for turn in range(40):
            partition = {"index": 0, "replicas": [1 + (turn + place) % 3 for place in range(3)]}
            request = {"timeout_ms": 10_000, "topics": [{"name": "orders", "partitions": [partition]}]}
            cluster.ask(lambda client, request=request: client.call("AlterPartitionReassignments", 0, request))
            time.sleep(0.05)

    def read_pages(changing: Future[None]) -> int:
        web, pages = Web(web_port(cluster[1])), 0
        while not changing.done():
            answer = web.ask("GET", "/api/topics/orders/events?limit=1")
            if answer.status != 503:
                check_equal((len(answer.json["events"]), answer.json["older"]), (1, 2), "the records on the page and before it")
                pages += 1
        return pages

    with ThreadPoolExecutor(4) as pool:
        changing = pool.submit(change_leaders)
        readers = [pool.submit(read_pages, changing) for _ in range(3)]
        changing.result()
        check(sum(reader.result() for reader in readers) > 0, "no page was returned")
