"""The console in a real browser, on three real nodes."""

import csv
import gzip
import json
import re
import time
from pathlib import Path
from typing import Any

from harness.browser import browser, check_accessible, page, picture
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, TUNING, Cluster
from harness.web import Proxy, Web, path, web_port

ADMIN = "[admin]\nlisten = '127.0.0.1:0'\n"
DESK = {"width": 1280, "height": 800}
TABLET = {"width": 768, "height": 1024}
PHONE = {"width": 360, "height": 740}
ODD = '<img src=x onerror="document.title=1"> "\'\\ é'


def start(context: Context, tuning: str = STEADY, nodes: int = 3) -> tuple[Cluster, str]:
    """The cluster, and the address of the first node's console."""
    cluster = Cluster(context, nodes=nodes, tuning=ADMIN + tuning).start()
    port = web_port(cluster[1])
    if b"built without its console" in Web(port).ask("GET", "/").body:
        context.skip("escd was built without Node.js")
    return cluster, f"http://127.0.0.1:{port}"


def command_of(dialog: Any) -> str:
    """Unfolds the equivalent command and returns it."""
    code = dialog.locator(".command code")
    if not code.is_visible():
        dialog.get_by_text("Equivalent command").click()
    return code.inner_text()


def fits(opened: Any) -> None:
    wide = opened.evaluate("document.documentElement.scrollWidth - document.documentElement.clientWidth")
    check(wide <= 0, f"{opened.url} is {wide} pixels wider than the screen")
    tables = "[...document.querySelectorAll('.table')]"
    hidden = opened.evaluate(f"{tables}.filter(each => each.scrollWidth > each.clientWidth).map(each => each.ariaLabel)")
    check(not hidden, f"{opened.url} hides columns of {hidden}")


@test(timeout=240)
def the_sentence_tells_of_a_killed_leader_and_of_its_return(context: Context) -> None:
    cluster, address = start(context, TUNING)
    cluster.create_topic("orders", 2)
    with browser() as running, page(running, address) as opened:
        opened.get_by_text("Healthy. 3 of 3 nodes are up; the cluster tolerates one failure.").wait_for()
        cluster[2].kill()
        opened.get_by_text("Node 2 is unreachable. Writes continue; one more node failure would stop them.").wait_for()
        check("warn" in opened.get_by_role("status").get_attribute("class"), "the sentence is marked")
        picture(context, opened, "node-2-is-gone")
        cluster[2].start()
        opened.get_by_text("Healthy. 3 of 3 nodes are up; the cluster tolerates one failure.").wait_for()
        changes = opened.get_by_role("region", name="Recent cluster changes")
        changes.get_by_text(re.compile("Node 2 (is up again|became unreachable)")).first.filter(has_text="is up again").wait_for()
        for number in (2, 3):
            cluster[number].kill()
        opened.locator(".stat", has_text="Partitions").get_by_text("Unknown").wait_for()
        opened.get_by_role("link", name="Topics").click()
        opened.get_by_role("cell", name="unknown").first.wait_for()
        opened.get_by_role("link", name="orders").click()
        opened.get_by_text("The record count is unknown").wait_for()
        opened.get_by_role("link", name="Overview").click()
        cluster[1].kill()
        opened.get_by_text("Connection lost.").wait_for()
        cluster[1].spawn("--admin", address.removeprefix("http://"))
        opened.get_by_text("Connection lost.").wait_for(state="detached")


@test(timeout=240)
def an_event_sent_from_the_page_arrives_in_it_and_in_the_topic(context: Context) -> None:
    cluster, address = start(context)
    with browser() as running, page(running, address) as opened:
        opened.get_by_role("link", name="Topics").click()
        opened.get_by_role("button", name="Create a topic").click()
        dialog = opened.get_by_role("dialog")
        dialog.get_by_label("Name").fill("orders.v1")
        dialog.get_by_label("Partitions").fill("2")
        check("topic create orders.v1 --partitions 2" in command_of(dialog), "the command that does the same")
        dialog.get_by_role("button", name="Create a topic").click()
        opened.get_by_text("Waiting for records.").wait_for()

        opened.get_by_role("button", name="Produce a record").click()
        dialog.get_by_label("Key", exact=True).fill(ODD)
        dialog.get_by_label("Value", exact=True).fill(ODD)
        dialog.get_by_role("button", name="Produce a record").click()
        opened.get_by_text("on a majority of the nodes").wait_for()
        event = opened.locator(".record").first
        event.wait_for()
        check_equal(event.locator(".value").inner_text(), ODD, "the event as it is")
        check(opened.title() != "1", "text of users is text")
        event.locator("time").click()
        check_accessible(opened)
        picture(context, opened, "event")
        stored = [record for partition in range(2) for record in cluster.read("orders.v1", partition)]
        check_equal([(record.key, record.value) for record in stored], [(ODD.encode(), ODD.encode())], "as Kafka clients read it")

        event.locator("time").click()   # the list goes on when nothing is read
        cluster.produce("orders.v1", 0, [b"blue", b"green"])
        opened.get_by_text("green").wait_for()
        opened.get_by_label("Contains text").fill("blu")
        opened.get_by_label("From", exact=True).fill("start")
        opened.get_by_text("blue").wait_for()
        fitting = opened.locator(".record")
        eventually(lambda: fitting.count() == 1, what="only the event with the text")
        opened.get_by_role("button", name="Clear filters").click()
        opened.get_by_text("green").wait_for()


@test(timeout=240)
def a_topic_opens_with_its_newest_events_and_one_that_is_not_there_says_so(context: Context) -> None:
    cluster, address = start(context)
    cluster.create_topic("orders", 2)
    cluster.create_topic("wide", 64)
    for partition in (1, 0):
        cluster.produce("orders", partition, [b"%d-%02d" % (partition, number) for number in range(30)])
        time.sleep(0.1)   # their times differ
    with browser() as running, page(running, address) as opened:
        opened.goto(f"{address}/#/topics/orders")
        values = opened.locator(".record .value")
        every = [f"{partition}-{number:02}" for partition in (0, 1) for number in range(29, -1, -1)]
        eventually(lambda: values.all_inner_texts() == every[:50], what="the newest events of both partitions, the newest first")
        cluster.produce("orders", 1, [b"live"])
        eventually(lambda: values.all_inner_texts() == ["live", *every[:50]], what="what comes is on top")
        opened.mouse.wheel(0, 10_000)
        eventually(lambda: values.all_inner_texts() == ["live", *every], what="the older ones come as one scrolls")
        check_equal(opened.get_by_role("button", name="Older records").count(), 0, "that was all")

        values.first.click()
        cluster.produce("orders", 0, [b"burst %d" % number for number in range(120)])
        opened.get_by_text("Live updates are paused while you read.").wait_for()
        opened.get_by_text("New records are available").wait_for()
        check_equal(values.all_inner_texts(), ["live", *every], "what is read stays where it is")
        picture(context, opened, "read")
        values.first.click()
        eventually(lambda: values.first.inner_text() == "burst 119", what="of many at once the newest is shown")

        cluster.ask(lambda client: client.delete_topic("orders")["error_code"] == 0 or None)
        cluster.create_topic("orders", 2)
        cluster.produce("orders", 1, [b"anew"])
        eventually(lambda: values.all_inner_texts() == ["anew"], what="a topic that was made anew has its own events only")

        cluster.produce("wide", 63, [b"%02d" % number for number in range(40)])
        opened.goto(f"{address}/#/topics/wide")
        eventually(lambda: values.all_inner_texts()[:2] == ["39", "38"], what="many partitions hide no events")

        opened.goto(f"{address}/#/topics/order")
        opened.get_by_text("topic order does not exist").wait_for()
        check_equal(opened.get_by_role("main").get_by_role("button").count(), 0, "nothing can be done with it")
        opened.goto(f"{address}/#/groups/100%")
        opened.get_by_role("heading", name="100%").wait_for()
        opened.goto(f"{address}/#/groups/.")
        opened.get_by_text('Browsers do not support the names "." and ".." in a URL.').wait_for()


@test(timeout=240)
def a_topic_with_a_thousand_partitions_shows_older_events_and_those_that_come(context: Context) -> None:
    cluster, address = start(context)
    cluster.create_topic("wide", 1000)
    cluster.produce("wide", 700, [b"%03d" % number for number in range(120)])
    every = [f"{number:03}" for number in range(119, -1, -1)]
    with browser() as running, page(running, address) as opened:
        opened.goto(f"{address}/#/topics/wide")
        values = opened.locator(".record .value")
        eventually(lambda: values.all_inner_texts() == every[:50], what="the newest events")
        cluster.produce("wide", 999, [b"live"])
        eventually(lambda: values.all_inner_texts() == ["live", *every[:50]], what="what comes is on top")

        def scrolled() -> bool:
            opened.mouse.wheel(0, 10_000)
            return values.all_inner_texts() == ["live", *every]

        eventually(scrolled, what="the older ones come as one scrolls")


@test(timeout=240)
def a_link_leads_to_an_event_and_to_a_search(context: Context) -> None:
    cluster, address = start(context)
    cluster.create_topic("orders", 2)
    orders = [{"id": number, "status": "PAID" if number % 3 else "OPEN", "total": 10 * number} for number in range(60)]
    cluster.produce("orders", 1, [json.dumps(order).encode() for order in orders])
    web = Web(int(address.rpartition(":")[2]))
    web.post("/consumers/billing", {"name": "one"})
    web.post("/consumers/billing/instances/one/assignments", {"partitions": [{"topic": "orders", "partition": 1}]}, 204)
    web.post("/consumers/billing/instances/one/offsets", {"offsets": [{"topic": "orders", "partition": 1, "offset": 6}]})
    with browser() as running, page(running, address) as opened:
        opened.goto(f"{address}/#/groups/billing")
        opened.get_by_role("link", name="7", exact=True).click()   # where the group stands
        event = opened.locator(".record")
        event.first.get_by_text("Link to this record").wait_for()
        check_equal(event.first.locator(".partition, .offset").all_inner_texts(), ["1", "7"], "the event at which the group stands is open")
        check(opened.url.endswith("#/topics/orders/1/7"), f"its link: {opened.url}")

        event.first.get_by_role("button", name='"PAID"').click()   # only such events
        opened.get_by_label("Filter", exact=True).fill('status = "PAID" and total > 550')
        opened.get_by_text(": 3 records found").wait_for()
        opened.get_by_text("Columns").click()
        opened.get_by_label("total", exact=True).check()
        totals = ["560", "580", "590"]
        eventually(lambda: event.locator("[data-field=total]").all_inner_texts() == totals, what="a column")
        picture(context, opened, "columns")
        opened.reload()
        eventually(lambda: event.locator("[data-field=total]").all_inner_texts() == totals, what="the same search by its link")


@test(timeout=240)
def bytes_are_shown_as_what_they_are(context: Context) -> None:
    cluster, address = start(context)
    cluster.create_topic("binary", 1)
    events = {b"\x82\xa2id\x07\xa4paid\xc3": 'MessagePack{"id": 7, "paid": true}',
              b"\xa1\x62id\x07": 'CBOR{"id": 7}',
              b"\x0a\x07ORDER-1\x10\x96\x01": 'Protobuf, partial{"1": "ORDER-1", "2": 150}',
              gzip.compress(b'{"id": 7}'): 'gzip{"id": 7}',
              b"\0\0\0\0\x2a\x02\x0aMeier\x80": "Avro with schema 42, partialMeier",
              b"\xff\xfe": "0xfffe"}
    cluster.produce("binary", 0, list(events))
    with browser() as running, page(running, address) as opened:
        opened.goto(f"{address}/#/topics/binary?from=start")
        shown = opened.locator(".record .value")
        eventually(lambda: shown.all_inner_texts() == list(events.values()), what="each in its own way")
        shown.last.click()
        eventually(lambda: "ff fe" in opened.get_by_label("Value").inner_text(), what="byte by byte")
        picture(context, opened, "binary")
        shown.filter(has_text="Meier").click()
        opened.get_by_text("need the Avro schema").wait_for()
        shown.first.click()
        opened.get_by_title("Filter by id = 7").click()
        opened.get_by_text("3 records found").wait_for()
        opened.get_by_label("Filter", exact=True).fill("di = 7")
        opened.get_by_text("No scanned record has the field di.").wait_for()


@test(timeout=240)
def daily_actions_are_on_the_page_with_their_commands(context: Context) -> None:
    cluster, address = start(context)
    places = [{"topic": topic, "partition": 0} for topic in ("archive", "orders")]
    for place in places:
        cluster.create_topic(place["topic"], 1)
        cluster.produce(place["topic"], 0, [b"%d" % number for number in range(10)])
    web = Web(int(address.rpartition(":")[2]))
    web.post("/consumers/billing", {"name": "one"})
    web.post("/consumers/billing/instances/one/assignments", {"partitions": places}, 204)
    web.post("/consumers/billing/instances/one/offsets", {"offsets": [place | {"offset": 1} for place in places]})
    with browser() as running, page(running, address) as opened:
        dialog = opened.get_by_role("dialog")

        def act(name: str, command: str, **fields: str) -> None:
            opened.get_by_role("button", name="More actions").click()
            opened.get_by_role("button", name=name, exact=True).click()
            for label, value in fields.items():
                dialog.get_by_label(re.compile(label)).fill(value)
            eventually(lambda: command in command_of(dialog), what=f"the command: {command}")
            dialog.get_by_role("button", name=name, exact=True).click()
            dialog.wait_for(state="hidden")

        opened.goto(f"{address}/#/topics/orders")
        act("Add partitions", "topic alter orders --partitions 3", Partitions="3")
        opened.locator(".stat", has_text="Partitions").get_by_text("3").wait_for()
        act("Delete records", "topic delete-records orders --execute", Type="orders")
        eventually(lambda: web.get("/api/topics/orders")["events"] == 0, what="its events are gone")
        act("Clone topic", "topic create copies --like orders", Name="copies")
        opened.get_by_role("heading", name="copies").wait_for()
        check_equal(web.get("/api/topics/copies")["total"], 3, "its partitions")

        opened.goto(f"{address}/#/groups/billing")
        opened.get_by_role("heading", name="billing").wait_for()
        act("Delete offsets for a topic", "group delete billing --topic archive")
        act("Delete consumer group", "group delete billing")
        opened.get_by_text("There are no consumer groups yet.").wait_for()


@test(timeout=240)
def a_group_that_nobody_reads_for_is_named_first(context: Context) -> None:
    cluster, address = start(context)
    cluster.create_topic("orders", 1)
    cluster.produce("orders", 0, [b"%d" % number for number in range(5000)])
    web = Web(int(address.rpartition(":")[2]))
    web.post("/consumers/billing", {"name": "one"})
    web.post("/consumers/billing/instances/one/assignments", {"partitions": [{"topic": "orders", "partition": 0}]}, 204)
    web.post("/consumers/billing/instances/one/offsets", {"offsets": [{"topic": "orders", "partition": 0, "offset": 1}]})
    web.ask("DELETE", "/consumers/billing/instances/one")
    with browser() as running, page(running, address) as opened:
        needs = opened.get_by_role("region", name="Needs attention")
        needs.get_by_text("billing", exact=False).first.wait_for()
        picture(context, opened, "needs-you")
        needs.get_by_role("listitem").filter(has_text="billing").get_by_text("Next steps").click()
        check_equal(needs.get_by_role("link", name="orders", exact=True).get_attribute("href"), "#/topics/orders/readers", "the topic")
        needs.get_by_role("link", name="View consumer group").click()
        opened.get_by_role("heading", name="billing").wait_for()
        opened.locator(".page-header .badge", has_text="Empty").wait_for()
        check_equal(opened.locator(".page .ok").count(), 0, "green elements of a consumer group with a problem")


@test(timeout=240)
def a_search_says_what_it_has_searched_and_when_it_has_ended(context: Context) -> None:
    cluster, address = start(context)
    cluster.create_topic("orders", 2)
    cluster.produce("orders", 0, [b"needle"] + [b"hay %d" % number for number in range(300)])
    with browser() as running, page(running, address) as opened:
        opened.goto(f"{address}/#/topics/orders")
        values = opened.locator(".record .value")
        eventually(lambda: values.count() == 50, what="the newest events")
        opened.get_by_label("Contains text").fill("needle")
        opened.get_by_text("Searched all records. New matches appear here.").wait_for()
        eventually(lambda: values.all_inner_texts() == ["needle"], what="an event that is far back")
        opened.get_by_label("Contains text").fill("pin")
        opened.get_by_label("From", exact=True).fill("start")
        opened.get_by_text("Searched all records: no matches.").wait_for()
        opened.get_by_label("Contains text").fill("hay")
        opened.get_by_text("Searched all records. Showing the first 200 matches.").wait_for()
        opened.get_by_label("Partition").fill("7")
        opened.get_by_text("topic orders has no such partition").wait_for()
        check_accessible(opened)
        picture(context, opened, "refused")


# Dispatches a scroll event after each message of a stream, before the browser can render the message.
SCROLL_AFTER_EACH_MESSAGE = """
window.WebSocket = class extends WebSocket {
  set onmessage(handle) {
    super.onmessage = (message) => {
      handle(message)
      window.dispatchEvent(new Event('scroll'))
    }
  }
}
"""


@test(timeout=240)
def a_search_continues_only_when_the_end_of_its_list_is_in_view(context: Context) -> None:
    cluster, address = start(context, nodes=1)
    cluster.create_topic("orders", 1)
    cluster.produce("orders", 0, [b"hay %d" % number for number in range(300)])
    with browser() as running, page(running, address) as opened:
        opened.add_init_script(SCROLL_AFTER_EACH_MESSAGE)
        opened.goto(f"{address}/#/topics/orders?from=start&text=hay")
        opened.reload()
        opened.get_by_text("Searched all records. Showing the first 200 matches.").wait_for()
        opened.locator(".record").last.scroll_into_view_if_needed()
        opened.get_by_text("Searched all records: 300 records found.").wait_for()


@test(timeout=240)
def the_console_works_below_a_path_of_a_proxy_that_lets_no_websocket_through(context: Context) -> None:
    cluster, address = start(context)
    cluster.create_topic("orders", 1)
    cluster.produce("orders", 0, [b"0"])
    with Proxy(int(address.rpartition(":")[2]), "/events") as proxy, browser() as running, page(running, f"{proxy.address}/") as opened:
        opened.get_by_text("Healthy. 3 of 3 nodes are up; the cluster tolerates one failure.").wait_for()
        opened.get_by_text("proxy_set_header Upgrade $http_upgrade;").wait_for()   # what it has left out
        opened.get_by_text("proxy_set_header Host $http_host;").wait_for()
        opened.get_by_role("link", name="Topics").click()
        opened.get_by_role("link", name="orders").click()
        values = opened.locator(".record .value")
        eventually(lambda: values.all_inner_texts() == ["0"], what="the events that are there")
        opened.get_by_role("button", name="Produce a record").click()
        dialog = opened.get_by_role("dialog")
        check("topic produce orders --value" in command_of(dialog), "the command that does the same")
        dialog.get_by_label("Value", exact=True).fill("1")
        dialog.get_by_role("button", name="Produce a record").click()
        eventually(lambda: values.all_inner_texts() == ["1", "0"], what="and those that come")


@test(timeout=240)
def many_tabs_show_a_topic_and_go_on_when_their_node_was_away(context: Context) -> None:
    cluster, address = start(context)
    cluster.create_topic("orders", 1)
    cluster.produce("orders", 0, [b"0"])
    with browser() as running, page(running, address) as opened:
        tabs = [opened.context.new_page() for _ in range(7)]   # a browser has six connections to a host
        for tab in tabs:
            tab.goto(f"{address}/#/topics/orders")
            tab.locator(".record .value").get_by_text("0").first.wait_for()
        tabs[-1].get_by_role("button", name="Produce a record").click()
        tabs[-1].get_by_label("Value", exact=True).fill("1")
        tabs[-1].get_by_role("dialog").get_by_role("button", name="Produce a record").click()
        values = [tab.locator(".record .value") for tab in tabs]
        eventually(lambda: all(each.all_inner_texts() == ["1", "0"] for each in values), what="the event is in every tab")

        cluster[1].kill()
        cluster.produce("orders", 0, [b"%d" % number for number in range(2, 52)])
        cluster[1].spawn("--admin", address.removeprefix("http://"))
        wanted = [str(number) for number in range(51, -1, -1)]
        eventually(lambda: all(each.all_inner_texts() == wanted for each in values), 60, what="what came meanwhile is there, once")


def saved(opened: Any, button: str) -> tuple[str, str]:
    """The name and the text of the file that a button makes."""
    opened.get_by_role("button", name="Export").click()
    with opened.expect_download() as download:
        opened.get_by_role("button", name=button).click()
    return download.value.suggested_filename, Path(download.value.path()).read_bytes().decode("utf-8")


@test(timeout=240)
def events_are_saved_as_they_are_and_no_spreadsheet_runs_them(context: Context) -> None:
    cluster, address = start(context)
    cluster.create_topic("orders", 1)
    values = [ODD, "-12.5", '=HYPERLINK("http://localhost")', "two\nlines, and a comma", "long" * 10_000, "\x1b[31mred\u2028", "null"]
    cluster.produce("orders", 0, [value.encode() for value in values] + [b"\xff\xfe", None])
    with browser() as running, page(running, address) as opened:
        opened.goto(f"{address}/#/topics/orders")
        shown = opened.locator(".record")
        eventually(lambda: shown.count() == 9, what="the events are there")
        texts = shown.locator(".value")
        check({"null", "\\x1b[31mred\u2028"} <= set(texts.all_inner_texts()), f"text is shown as text: {texts.all_inner_texts()}")
        check_equal(texts.locator("em").all_inner_texts(), ["no value"], "an event without a value")
        name, text = saved(opened, "Save as JSON")
        records = [json.loads(line) for line in text.splitlines()]
        found = {record["offset"]: record["value"] and (record["value"].get("text") or record["value"]["base64"]) for record in records}
        check_equal((name, [found[offset] for offset in range(9)]), ("orders.ndjson", [*values, "//4=", None]), "as JSON")
        name, text = saved(opened, "Save as CSV")
        head, *rows = csv.reader(text.removeprefix("\ufeff").splitlines(keepends=True))
        check_equal((name, head), ("orders.csv", ["partition", "offset", "time", "key", "value", "headers"]), "columns")
        cells = [row[4] for row in sorted(rows, key=lambda row: int(row[1]))]
        check_equal(cells, [ODD, "-12.5", "'" + values[2], *values[3:], "base64 //4=", ""], "as CSV")


@test(timeout=240)
def a_group_is_reset_after_a_preview_and_a_topic_deleted_after_its_name(context: Context) -> None:
    cluster, address = start(context)
    cluster.create_topic("orders", 1)
    cluster.produce("orders", 0, [b"%d" % n for n in range(10)])
    web = Web(int(address.rpartition(":")[2]))
    web.post("/consumers/billing", {"name": "one"})
    web.post("/consumers/billing/instances/one/assignments", {"partitions": [{"topic": "orders", "partition": 0}]}, 204)
    with browser() as running, page(running, address) as opened:
        opened.goto(f"{address}/#/groups/billing")
        opened.get_by_text("group billing does not exist").wait_for()
        for offset in (2, 6):   # the page is older than what it is asked for
            web.post("/consumers/billing/instances/one/offsets", {"offsets": [{"topic": "orders", "partition": 0, "offset": offset}]})
            opened.get_by_role("cell", name=str(offset + 1), exact=True).first.wait_for()
        opened.get_by_role("button", name="Reset offsets").click()
        dialog = opened.get_by_role("dialog")
        dialog.get_by_role("cell").first.wait_for()  # the preview is asked for
        check_equal(dialog.get_by_role("cell").all_inner_texts(), ["0", "7", "0", "Replays 7"], "the preview")
        check("group reset billing --topic orders --to earliest --execute" in command_of(dialog), "the command")
        check_accessible(opened)
        picture(context, opened, "reset")
        check_equal(web.get("/api/groups/billing")["partitions"][0]["committed"], 7, "a preview changes nothing")
        dialog.get_by_role("button", name="Reset offsets").click()
        eventually(lambda: web.get("/api/groups/billing")["partitions"][0]["committed"] == 0, what="the group begins anew")
        opened.locator("dialog").wait_for(state="detached")
        opened.get_by_role("button", name="Reset offsets").click()
        dialog.get_by_role("cell").first.wait_for()
        check_equal(dialog.get_by_role("cell").all_inner_texts(), ["0", "0", "0", "No change"], "where it is since the reset")

        opened.goto(f"{address}/#/topics/orders")
        opened.get_by_role("heading", name="orders").wait_for()
        opened.get_by_role("button", name="More actions").click()
        opened.get_by_role("button", name="Delete topic").click()
        confirm = dialog.get_by_role("button", name="Delete topic")
        check(confirm.is_disabled(), "nothing is deleted without its name")
        dialog.get_by_label(re.compile("Type the topic")).fill("orders")
        confirm.click()
        opened.get_by_text("There are no topics yet.").wait_for()
        check_equal(web.ask("GET", "/topics/orders").status, 404, "the topic")


@test(timeout=600)
def every_screen_is_accessible_in_both_themes_and_fits_a_phone(context: Context) -> None:
    cluster, address = start(context)
    long = "a" * 249
    for name in ("orders", long):
        cluster.create_topic(name, 3)
    cluster.produce("orders", 0, [b'{"n": %d}' % n for n in range(5)])
    web = Web(int(address.rpartition(":")[2]))
    web.post("/consumers/billing", {"name": "one"})
    web.post("/consumers/billing/instances/one/assignments", {"partitions": [{"topic": "orders", "partition": 0}]}, 204)
    web.post("/consumers/billing/instances/one/offsets", {"offsets": [{"topic": "orders", "partition": 0, "offset": 1}]})
    screens = {"overview": "", "topics": "topics", "topic": "topics/orders", "event": "topics/orders/0/3", "readers": "topics/orders/readers",
               "metrics": "topics/orders/metrics",
               "partitions": "topics/orders/partitions", "settings": "topics/orders/settings", "long": f"topics/{long}", "groups": "groups",
               "group": "groups/billing", "nodes": "nodes", "access": "access"}
    with browser() as running:
        for theme, size in (("light", DESK), ("dark", DESK), ("light", TABLET), ("dark", PHONE)):
            with page(running, address, color_scheme=theme, viewport=size) as opened:
                for name, place in screens.items():
                    opened.goto(f"{address}/#/{place}")
                    opened.get_by_role("heading", level=1).wait_for()
                    opened.wait_for_function("() => !document.body.innerText.includes('Loading...')")
                    opened.wait_for_timeout(300)
                    picture(context, opened, f"{name}-{theme}-{size['width']}")
                    fits(opened)
                    if size is not TABLET:
                        check_accessible(opened)


@test(timeout=240)
def a_long_list_is_shown_a_page_at_a_time_and_found_again(context: Context) -> None:
    _, address = start(context)
    web = Web(int(address.rpartition(":")[2]))
    topics = path("v3", "clusters", web.get("/v3/clusters")["data"][0]["cluster_id"], "topics")
    for name in [f"topic-{number:03}" for number in range(120)]:
        web.post(topics, {"topic_name": name, "partitions_count": 1}, 201)
    with browser() as running, page(running, address) as opened:
        opened.get_by_role("link", name="Topics").click()
        rows = opened.locator("tbody tr")
        opened.get_by_text("120 topics, 120 partitions").wait_for()
        eventually(lambda: rows.count() == 50, what="a page of rows")
        opened.get_by_role("button", name="Next").click()
        opened.get_by_text("51 to 100 of 120").wait_for()
        opened.get_by_role("link", name="topic-050").wait_for()
        eventually(lambda: rows.count() == 50, what="the next page of rows")
        opened.get_by_label("Filter by name").press_sequentially("Topic-11")
        opened.get_by_role("link", name="topic-110").wait_for()
        eventually(lambda: rows.count() == 10, what="the rows that fit")
        opened.get_by_role("link", name="topic-117").click()
        opened.get_by_role("heading", name="topic-117", level=1).wait_for()
        opened.go_back()
        opened.get_by_role("link", name="topic-110").wait_for()
        check_equal(opened.get_by_label("Filter by name").input_value(), "Topic-11", "the filter when one comes back")
        opened.get_by_role("link", name="Topics").click()
        opened.get_by_text("1 to 50 of 120").wait_for()
        check_equal(web.ask("DELETE", f"{topics}/topic-000").status, 204, "deleting")
        opened.get_by_text("119 topics").wait_for()


@test(timeout=120)
def a_form_begins_with_what_is_set_and_its_command_can_be_copied(context: Context) -> None:
    cluster, address = start(context)
    cluster.create_topic("orders", 1)
    with browser() as running, page(running, address) as opened:
        # As where the page came over http by a host's name.
        opened.add_init_script("Object.defineProperty(window, 'isSecureContext', {value: false}); delete Navigator.prototype.clipboard")
        opened.goto(f"{address}/#/topics/orders/settings")
        opened.reload()
        change = opened.get_by_role("row").filter(has=opened.get_by_text("retention.ms", exact=True)).get_by_role("button", name="Change")
        field = opened.get_by_role("dialog").get_by_label("Value")
        change.click()
        before = field.input_value()
        field.fill("12345678")
        check(not opened.locator(".command").is_visible(), "the command is folded at first")
        opened.get_by_text("Equivalent command").click()
        opened.get_by_role("button", name="Copy the command").click()
        opened.get_by_role("button", name="Copied").wait_for()
        field.fill("")
        field.press("Control+V")
        check(field.input_value().endswith("topic alter orders --set retention.ms=12345678"), f"copied: {field.input_value()}")
        opened.get_by_role("button", name="Cancel").click()
        change.click()
        check_equal(field.input_value(), before, "what was cancelled is forgotten")
