"""A search finds the text that the console displays, and reports what it could not examine."""

import gzip
import json
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from harness.cases import Context, check, check_equal, test
from harness.cluster import STEADY, Cluster
from harness.web import Web, web_port
from suites.rest import ADMIN

CLICKS = Path(__file__).parents[3] / "src/console/test/clicks.json"
SCHEMA = b"\0\0\0\0\7"


def node_with(context: Context, values: list[bytes]) -> Web:
    cluster = Cluster(context, nodes=1, tuning=ADMIN + STEADY).start()
    cluster.create_topic("t", 1)
    cluster.produce("t", 0, values)
    return Web(web_port(cluster.nodes[0]))


def search(web: Web, **parameters: str) -> tuple[list[int], dict[str, Any]]:
    """Returns the offsets of the matches, and the end message."""
    messages = list(web.events("/stream/search?topic=t&order=oldest&" + urlencode(parameters)))
    return [data["offset"] for kind, _, data in messages if kind == "message"], messages[-1][2]


@test()
def all_displayed_formats_are_searched_and_gaps_are_reported(context: Context) -> None:
    order, name = json.dumps({"name": "Müller"}), "Müller".encode()
    named = [order.encode(), SCHEMA + order.encode(), gzip.compress(order.encode()), order.encode("utf-8-sig"), order.encode("utf-16"),
             b"\x81\xa4name\xa7" + name, b"\xa1\x64name\x67" + name]
    protobuf, avro = SCHEMA + b"\0\x0a\x07" + name + b"\x10\x96\x01", SCHEMA + b"\x0e" + name + b"\x80\x01"
    web = node_with(context, [*named, protobuf, avro, b"\xff\xfe\xfd"])
    check_equal(search(web, text="Müller")[0], list(range(9)), "text search")
    check_equal(search(web, where="$.name in (“Müller”, Meier)")[0], list(range(7)), "a filter by field name")
    check_equal(search(web, where="2 > 100 && 1 = Müller")[0], [7], "a filter by field number")
    live = web.events("/stream/records?topic=t&from=earliest&until=end&fields=name&where=has(name)")
    check_equal([data["fields"] for kind, _, data in live if kind == "message"], [["Müller"]] * 7, "fields in a live stream")

    found, end = search(web, where="value.name = Müller")
    check_equal((found, end["missing_fields"], end["partly_decoded"], end["undecoded"]), ([], ["value.name"], 2, 1), "the report")
    check("@value.name" in end["hints"][0], f"the hint names the fix: {end}")
    live = web.events("/stream/records?topic=t&from=earliest&until=end&where=name=M*")
    for report in (search(web, where="name=M*")[1], list(live)[-1][2], web.get("/api/topics/t/events?where=name=M*")):
        check("use like" in report["filter_error"], f"a misread filter is an error: {report}")
    page = web.get("/api/topics/t/events?at=8&limit=1&cut=4")
    check_equal(page["events"][0]["value"]["decoded"],
                {"format": "avro", "text": "Mül", "schema_id": 7, "partial": "strings_only", "truncated": True}, "a partly decoded value")
    rejected = web.ask("GET", "/stream/search?topic=t&" + urlencode({"where": "a = 1 and lower(name) = x"}))
    check_equal(rejected.status, 400, "the status for an unsupported function")
    check('ilike "text" (at character 11)' in rejected.json["message"], f"the error has a fix and a position: {rejected.json}")


@test()
def the_filter_of_a_click_matches_its_record(context: Context) -> None:
    clicks = json.loads(CLICKS.read_text(encoding="utf-8"))
    values = []
    for click in clicks:
        # Each sample has two records with the value, directly and in an array, and one with another value.
        for value in (click["json"], f'["other", {click["json"]}]', '"other"'):
            opening = "".join(f"{{{json.dumps(name)}: " for name in click["names"])
            values.append((opening + value + "}" * len(click["names"])).encode())
    web = node_with(context, values)
    for index, click in enumerate(clicks):
        found = [offset % 3 for offset in search(web, where=click["filter"])[0] if offset // 3 == index]
        check_equal(found, [0, 1], click["filter"])


@test()
def a_record_that_needs_too_much_work_is_skipped_and_reported(context: Context) -> None:
    web = node_with(context, [gzip.compress(b"".join(b"%1000d" % number for number in range(4000)) + b"end", 1), b"small"])
    for where in ("@value like '%end'", " || ".join(["absent"] * 50 + ["end"])):
        offsets, report = search(web, where=where)
        check_equal((offsets, report["hints"]), ([0], []), f"an ordinary filter on 4 MB: {where}")
    for where in ("@value matches /a[ab]{990}c/", " || ".join(['"absent"'] * 200)):
        check("Simplify the filter" in search(web, where=where)[1]["filter_error"], f"the error for {where}")
        offsets, report = search(web, where=f"not ({where})")
        check(offsets == [1] and "Simplify the filter" in report["hints"][0], f"the opposite of {where}: {offsets}, {report}")
