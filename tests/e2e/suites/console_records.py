"""The record pages in a real browser: search, filter errors, and the esctl commands that the pages display."""

import gzip
import json
import shlex
import struct
from typing import Any

from harness.browser import browser, page, picture
from harness.cases import Context, check, check_equal, eventually, test
from harness.esctl import Esctl
from suites.console import command_of, start
from suites.search import SCHEMA

AVRO = SCHEMA + b"\x14PAY-000017" + struct.pack("<d", 49.9) + b"\x06USD"
FORMATS = [("Avro with schema 7, partial", AVRO), ("Protobuf with schema 7, partial", SCHEMA + b"\0\x0a\x05proto\x10\x96\x01"),
           ("", rb'{"status":"PAID","name":"M\u00fcller","items":[{"sku":"A"}]}'), ("JSON with schema 7", SCHEMA + b'{"wire":1}'),
           ("gzip", gzip.compress(b'{"zipped":[1,2]}')), ("UTF-16", "wide text".encode("utf-16")), ("MessagePack", b"\x81\xa4pack\x01"),
           ("CBOR", b"\xa1\x64cbor\x02"), ("64-bit number", struct.pack(">q", 987654)), ("", b"failed\n\tat  main"), ("", b"\xff\xfd" * 50)]


def wait_for_offsets(opened: Any, offsets: list[int], what: str) -> None:
    eventually(lambda: opened.locator(".record .offset").all_inner_texts() == [str(offset) for offset in offsets], what=what)


@test(timeout=240)
def displayed_text_is_found_and_a_misread_filter_is_an_error(context: Context) -> None:
    cluster, address = start(context, nodes=1)
    cluster.create_topic("t", 1)
    cluster.produce("t", 0, [value for _, value in FORMATS])
    with browser() as running, page(running, address) as opened:
        opened.goto(f"{address}/#/topics/t?from=start")
        wait_for_offsets(opened, list(range(len(FORMATS))), "all records")
        copied = []
        for offset, (label, _) in enumerate(FORMATS):
            cell = opened.locator(".record .value").nth(offset)
            check(cell.inner_text().startswith(label), f"{cell.inner_text()} has the label {label}")
            copied.append((offset, cell.inner_text().removeprefix(label).strip()))
            cell.click()
        check_equal(copied[0][1], "PAY-000017 USD", "the Avro text")
        opened.get_by_text("need the Avro schema").wait_for()
        opened.get_by_text("need the Protobuf schema").wait_for()
        picture(context, opened, "formats")
        copied += enumerate(opened.locator(".value-viewer pre").all_inner_texts()[:-1])  # the last value is a hex dump
        for offset, text in copied:
            opened.get_by_label("Contains text").fill(text)
            wait_for_offsets(opened, [offset], f"the match for {text!r}")

        opened.get_by_label("Contains text").fill("items[0].sku = A")
        opened.get_by_role("button", name="Use as filter").click()
        wait_for_offsets(opened, [2], "the match for the filter")
        for where, fix in (("lower(name) = x", "ilike"), ("status resembles PAID", "no known operator")):
            opened.get_by_label("Filter", exact=True).fill(where)
            opened.get_by_role("alert").get_by_text(fix).wait_for()
            check_equal(opened.get_by_text("No matching records").count(), 0, "empty results beside the error")
        picture(context, opened, "error")


@test(timeout=240)
def displayed_commands_read_and_write_the_same_records(context: Context) -> None:
    cluster, address = start(context, nodes=1)
    cluster.create_topic("t", 2)
    esctl = Esctl(context)
    for partition, count in ((0, 25), (1, 3)):
        esctl("-b", cluster.bootstrap, "topic", "produce", "t", "-p", str(partition), "--key=-k", "-H", "h=a, b",
              stdin=b"".join(b"--it's $%d.%d\n" % (partition, offset) for offset in range(count)))
    with browser() as running, page(running, address) as opened:
        def listed_and_command(route: str, count: int) -> tuple[list[str], list[str]]:
            opened.goto(f"{address}/#/topics/t{route}")
            eventually(lambda: opened.locator(".record").count() == count, what=f"{count} records at {route}")
            opened.get_by_role("button", name="Command", exact=True).click()
            command = opened.locator(".record-status .command code").inner_text()
            opened.keyboard.press("Escape")
            return opened.locator(".record .value").all_inner_texts(), shlex.split(command)[1:]

        # Consecutive counts differ, so that a list is never mistaken for the previous one.
        for route, count in (("", 28), ("?from=20", 5), ("?from=1.5 Hours 30min ago", 28), ("?from=earliest&partition=1", 3), ("?from=ms:1", 28)):
            listed, command = listed_and_command(route, count)
            printed = esctl(*command, *(["--count", str(count)] if "--follow" in command else []))
            check_equal(sorted(printed.splitlines()), sorted(listed), shlex.join(command))
        listed, command = listed_and_command("/1/1", 2)
        check_equal(esctl(*command).splitlines(), listed[:1], "the linked record")

        opened.get_by_role("button", name="Produce a copy").click()
        esctl(*shlex.split(command_of(opened.get_by_role("dialog")))[1:])
        records = map(json.loads, esctl("-b", cluster.bootstrap, "topic", "consume", "t", "-f", "json").splitlines())
        original, copy = ((record["key"], record["headers"]) for record in records if record["value"] == listed[0])
        check_equal(copy, original, "the key and the headers of the copy")
