"""What the console asks of a node: searches, pages in both directions, a day of history, what needs somebody, and every daily action."""

import json
import re
import time
from typing import Any
from urllib.parse import urlencode

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import TUNING, Cluster
from harness.web import Web, path, web_port
from suites.compaction import COMPACTED
from suites.esctl import succeeds
from suites.rest import ADMIN, start

JSON_EVENTS = "application/vnd.kafka.json.v2+json"
FORM = "application/x-www-form-urlencoded"
OFTEN = "retention_check_interval_ms = 200\n[tuning.checkpoint]\ninterval_ms = 200\n"  # so that compaction begins soon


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
    check_equal((items[0]["group"], items[0]["commands"][1]), ("billing", ["group", "delete", "billing"]), "its next step")
    check("Lag on orders: 15 records" in items[0]["sentence"], items[0]["sentence"])
    check_equal([(late["topic"], late["lag_events"], late["unread"]) for late in items[0]["topics"]], [("orders", 15, [])], "on which topic")
    row = webs[2].get("/api/groups?topic=orders&sort=-lag_events")["groups"][0]
    check_equal((row["group"], row["lag_events"], row["level"] in ("warn", "bad"), row["topics"]), ("billing", 15, True, ["orders"]),
                "who reads the topic")
    topic = eventually(lambda: (found := webs[2].get("/api/topics?sort=-bytes&filled=true")["topics"][0])["bytes"] is not None and found, 60,
                       what="the bytes of topics are measured")
    check_equal(topic["name"], "orders", "the largest topic")


@test()
def every_daily_action_has_its_line(context: Context) -> None:
    cluster, webs = start(context)
    at = {"bootstrap": cluster.bootstrap}
    cluster.create_topic("orders", 2, {"retention.ms": "12345678"})
    send(webs[0], "orders", [{"value": n} for n in range(10)], 0)
    for target, body in (("empty?before=4", {"execute": True}), ("empty", {"before": "abc", "execute": True})):
        check_equal(webs[0].ask("POST", f"/api/topics/orders/{target}", body).status, 400, f"{target} {body}")
    would = webs[0].post("/api/topics/orders/empty", {"before": "4"})
    check_equal((would["executed"], would["events"]), (False, 4), "what would go")
    check_equal(webs[0].get("/api/topics/orders")["events"], 10, "nothing has gone yet")
    webs[1].post("/api/topics/orders/empty", {"before": "4", "execute": True})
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
