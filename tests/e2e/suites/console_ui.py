"""The console's shared interface in a real browser: themes, charts, density, keyboard use and stale data."""

import os
import re
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from harness.browser import browser, check_accessible, page
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from suites.console import PHONE, start


@contextmanager
def console(context: Context, route: str) -> Iterator[tuple[Cluster, Any]]:
    """Opens a route on a single node that has a topic with 60 records."""
    cluster, address = start(context, nodes=1)
    cluster.create_topic("orders", 1)
    cluster.produce("orders", 0, [b'{"id": %d, "status": "PAID"}' % number for number in range(60)])
    with browser() as running, page(running, address, viewport={"width": 1440, "height": 900}, color_scheme="light") as opened:
        opened.goto(f"{address}/#/{route}")
        yield cluster, opened


@test(timeout=120)
def the_theme_follows_the_system_until_it_is_overridden(context: Context) -> None:
    with console(context, "groups") as (_, opened):
        light, dark = (opened.locator(f"html[data-theme={theme}]") for theme in ("light", "dark"))
        light.wait_for()
        opened.emulate_media(color_scheme="dark")
        dark.wait_for()
        opened.get_by_role("button", name="Light theme").click()
        opened.reload()
        light.wait_for()
        opened.get_by_role("button", name="System theme").click()
        dark.wait_for()


@test(timeout=120)
def the_first_screen_shows_many_records_below_their_headers(context: Context) -> None:
    with console(context, "topics/orders") as (_, opened):
        def visible() -> int:
            return opened.locator(".record").evaluate_all("rows => rows.filter(row => row.getBoundingClientRect().bottom <= innerHeight).length")

        eventually(lambda: visible() >= 20, what="20 records on a desktop")
        headers = ["Timestamp", "Partition", "Offset", "Key", "Value", "Headers", "Size"]
        check_equal(opened.locator(".records th").all_inner_texts(), headers, "the column headers")
        eventually(lambda: opened.evaluate("[...document.fonts].map(font => font.status)") == ["loaded"] * 2, what="the bundled fonts")
        opened.set_viewport_size(PHONE)
        eventually(lambda: 4 <= visible() < 20, what="several records on a phone")
        opened.get_by_role("button", name="Filters").click()
        opened.get_by_label("Filter", exact=True).fill("id = 7")
        eventually(lambda: opened.locator(".record .offset").all_inner_texts() == ["7"], what="the filtered record")


@test(timeout=120)
def a_chart_shows_values_and_keeps_its_range_in_the_url(context: Context) -> None:
    with console(context, "nodes") as (_, opened):
        plot = opened.get_by_role("slider", name="Free disk space")
        tooltip = plot.locator(".tooltip")
        plot.hover()
        tooltip.get_by_text("Node 1", exact=True).wait_for()
        opened.get_by_role("button", name="24 h").click()
        check(opened.url.endswith("#/nodes?range=24h"), f"the URL: {opened.url}")
        opened.reload()
        opened.get_by_role("button", name="24 h", pressed=True).wait_for()
        check_equal(plot.get_attribute("aria-valuemax"), "287", "the last of a day's five-minute points")

        def reading(key: str) -> str:
            plot.press(key)
            return tooltip.locator("strong").inner_text()

        check_equal(reading("Home"), "\u2013", "the value before the node started")
        eventually(lambda: any(re.fullmatch(r"[\d.,]+ .iB", reading(key)) for key in ("End", "ArrowLeft")), what="the latest value")
        opened.set_viewport_size(PHONE)
        eventually(lambda: plot.locator("canvas").bounding_box()["width"] < PHONE["width"], what="the chart shrinks")


@test(timeout=120)
def pages_records_menus_and_dialogs_work_by_keyboard(context: Context) -> None:
    with console(context, "") as (_, opened):
        def press(*keys: str) -> None:
            for key in keys:
                opened.keyboard.press(key)

        opened.get_by_role("heading", name="Overview").wait_for()
        press("Tab", "Tab", "Tab", "Enter")   # past "Skip to content" and Overview
        opened.locator("main:focus").get_by_role("button", name="Create a topic").wait_for()
        press("Tab", "Enter")
        opened.get_by_role("dialog").wait_for()
        press("Escape")
        opened.locator("button:focus", has_text="Create a topic").wait_for()

        opened.get_by_role("link", name="orders").press("Enter")
        opened.locator(".record button").first.press("Enter")
        opened.get_by_role("link", name="Link to this record").wait_for()
        opened.get_by_role("button", name="More actions").press("Enter")
        press("Tab", "Tab", "Enter")
        opened.get_by_role("dialog", name="Clone topic orders").wait_for()
        press("Escape")
        opened.locator("[aria-label='More actions']:focus").wait_for()


@test(timeout=240)
def data_looks_stale_while_the_node_is_frozen_or_down(context: Context) -> None:
    with console(context, "") as (cluster, opened):
        opened.get_by_role("slider").first.wait_for()
        os.kill(cluster[1].pid, signal.SIGSTOP)
        try:
            opened.get_by_text("The node is not responding.").wait_for()
            opened.locator(".page.stale").get_by_text("Cluster health is unknown").wait_for()
            check_equal(opened.locator(".ok").count(), 0, "elements that claim health")
            check_accessible(opened)
        finally:
            os.kill(cluster[1].pid, signal.SIGCONT)
        opened.locator(".page.stale").wait_for(state="detached")

        opened.get_by_role("link", name="Topics", exact=True).click()
        opened.get_by_role("link", name="orders").click()
        opened.get_by_text("Newest first, live").wait_for()
        cluster[1].kill()
        opened.get_by_role("alert").filter(has_text="Connection lost. Data is from").wait_for()
        opened.get_by_text("Not updating").wait_for()
        check_equal(opened.locator(".page.stale .record").count(), 50, "the records that remain readable")
