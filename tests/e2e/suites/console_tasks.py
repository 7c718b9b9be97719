"""Daily tasks in a real browser. Each result is checked with esctl or a Kafka client, and the displayed commands run in a shell."""

import json
import os
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any
from urllib.parse import quote

from harness.browser import browser, check_accessible, page, picture
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.transactions import Transactor
from harness.web import Web, web_port
from suites.console import DESK, ODD, PHONE, fits, start
from suites.console_logins import log_in
from suites.esctl import succeeds
from suites.rest_authorization import acl, enforce

NAME = f"-a/b?#%41 $HOME, {ODD}{'x' * 150}"
HUGE = "9223372036854775806"  # a JavaScript number cannot hold it


class Console:
    def __init__(self, cluster: Cluster, address: str, opened: Any) -> None:
        self.cluster, self.address, self.page = cluster, address, opened
        self.dialog = opened.get_by_role("dialog")
        self.submit_button = self.dialog.locator("[type=submit]")

    def go(self, *parts: str) -> None:
        self.page.goto(f"{self.address}/#/{'/'.join(quote(part, safe='') for part in parts)}")

    def row(self, text: str) -> Any:
        return self.page.get_by_role("main").get_by_role("row").filter(has=self.page.get_by_text(text, exact=True))

    def click(self, name: str, within: Any = None) -> None:
        (within or self.page).get_by_role("button", name=name, exact=True).click()

    def field(self, label: str) -> Any:
        return self.dialog.get_by_label(label, exact=True)

    def see(self, text: str) -> None:
        self.page.get_by_text(text).first.wait_for()

    def rejects(self, label: str, text: str, message: str) -> None:
        self.field(label).fill(text)
        self.see(message)
        check(self.submit_button.is_disabled(), f"the dialog accepts {text} as {label}")

    def submit(self) -> list[str]:
        """Submits the dialog and returns its equivalent commands."""
        eventually(self.submit_button.is_enabled, what="the dialog is ready")
        commands = self.dialog.locator(".command code").all_text_contents()
        self.submit_button.click()
        self.dialog.wait_for(state="hidden")
        return commands

    def run(self, commands: list[str]) -> None:
        check(commands, "the dialog has no command")
        environment = os.environ | {"PATH": f"{self.cluster.context.esctl.parent}:{os.environ['PATH']}"}
        for command in commands:
            done = subprocess.run(["sh", "-c", command], env=environment, capture_output=True, text=True, timeout=60, check=False)
            check_equal(done.returncode, 0, f"{command}: {done.stderr}")

    def submit_and_repeat(self, read: Callable[[], Any], expected: Any, undo: Callable[[], Any]) -> None:
        """Checks that the dialog and, after `undo`, its commands have the same result."""
        commands = self.submit()
        check_equal(read(), expected, "the result of the dialog")
        undo()
        check(read() != expected, "the change was not undone")
        self.run(commands)
        check_equal(read(), expected, f"the result of {commands}")
        self.page.reload()

    def esctl(self, *words: str) -> str:
        return succeeds(self.cluster.context, *words, bootstrap=self.cluster.bootstrap)

    def check_layout(self, name: str) -> None:
        check_accessible(self.page)
        for size in (PHONE, DESK):
            self.page.set_viewport_size(size)
            self.page.wait_for_function("() => [...document.querySelectorAll('.table, form > *')].every(e => e.scrollWidth <= e.clientWidth)")
            picture(self.cluster.context, self.page, f"{name}-{size['width']}")
            fits(self.page)


@contextmanager
def console(context: Context) -> Iterator[Console]:
    cluster, address = start(context, nodes=1)
    cluster.create_topic("orders", 2)
    with browser() as running, page(running, address, viewport=DESK) as opened:
        yield Console(cluster, address, opened)


@test(timeout=300)
def a_topic_is_created_with_settings_that_are_then_changed_and_reset(context: Context) -> None:
    with console(context) as ui:
        def overrides() -> dict[str, str]:
            configs = json.loads(ui.esctl("--output", "json", "topic", "describe", "--", "-table"))["configs"]
            return {each["name"]: each["value"] for each in configs if each["source"] == "topic"}

        ui.cluster.create_topic("__own", 1)
        ui.go("topics")
        ui.see("Show internal topics (1)")
        check_equal(ui.row("__own").count(), 0, "internal topics")
        ui.page.get_by_label("Show internal topics").check()
        ui.row("__own").get_by_text("Internal").wait_for()

        ui.click("Create a topic")
        ui.rejects("Name", "a/b", "A topic name has")
        ui.field("Name").fill("-table")
        ui.field("Cleanup policy").select_option("compact,delete")
        ui.rejects("Retention time", "soon", "Enter a duration")
        ui.click("No time limit")
        ui.field("Retention size per partition").fill(HUGE)
        ui.dialog.get_by_text("More settings").click()
        ui.field("Filter settings").press("Enter")
        ui.rejects("segment.bytes", "2GiB", "The maximum is 1 GiB.")
        ui.field("segment.bytes").fill("1.5 MiB")
        ui.check_layout("create")
        commands = ui.submit()
        expected = {"cleanup.policy": "compact,delete", "retention.ms": "-1", "retention.bytes": HUGE, "segment.bytes": "1572864"}
        check_equal(overrides(), expected, "the settings from the dialog")
        ui.esctl("topic", "delete", "--", "-table")
        ui.run(commands)
        check_equal(overrides(), expected, "the settings from the command")

        ui.go("topics", "-table", "settings")
        ui.row("dedup.window.ms").get_by_text("Disabled").first.wait_for()
        ui.row("retention.bytes").get_by_text(HUGE).wait_for()
        ui.check_layout("settings")
        ui.page.get_by_label("Only changed (4)").check()
        eventually(lambda: ui.page.locator("td code").all_inner_texts() == list(expected), what="only the changed settings")
        ui.click("Change", ui.row("retention.ms"))
        check_equal(ui.field("Value").input_value(), "No time limit", "the current value")
        ui.field("Value").fill("1 day 12h")
        ui.see("can permanently delete existing records")
        expected["retention.ms"] = "129600000"
        ui.submit_and_repeat(overrides, expected, lambda: ui.esctl("topic", "alter", "--set", "retention.ms=-1", "--", "-table"))
        ui.click("Reset", ui.row("segment.bytes"))
        del expected["segment.bytes"]
        ui.submit_and_repeat(overrides, expected, lambda: ui.esctl("topic", "alter", "--set", "segment.bytes=1MiB", "--", "-table"))
        ui.page.get_by_label("Only changed").uncheck()
        ui.page.get_by_label("Filter settings").fill("Tombstone")
        eventually(lambda: ui.page.locator("td code").all_inner_texts() == ["delete.retention.ms"], what="a match in an explanation")


@test(timeout=300)
def one_record_is_skipped_one_partition_is_reset_and_a_group_is_muted(context: Context) -> None:
    with console(context) as ui:
        def rewind() -> None:
            ui.esctl("group", "reset", "--topic", "orders", "--to", "1", "--create", "--execute", "--", NAME)

        def offsets() -> list[int]:
            lines = ui.esctl("group", "reset", "--all-topics", "--shift-by", "0", "--export", "--", NAME).split()
            return [int(line.split(",")[2]) for line in lines]

        ui.cluster.produce("orders", 0, [b"a", b"b"])
        Transactor(ui.cluster, "writer").init().send("orders", [1], b"aborted").abort()
        eventually(lambda: ui.cluster.end_offset("orders", 1) == 2, what="the abort marker has offset 1")
        ui.cluster.produce("orders", 1, [NAME.encode(), b"good"])
        rewind()
        ui.go("groups", NAME)
        ui.click("Skip record", ui.row("orders").nth(1))
        ui.dialog.get_by_role("link", name="Partition 1, offset 2").wait_for()
        check_equal(ui.dialog.locator(".panel code").all_inner_texts(), ["null", NAME], "the key and the value")
        ui.check_layout("skip")
        ui.submit_and_repeat(offsets, [1, 3], rewind)

        ui.click("Reset", ui.row("orders").nth(1))
        check_equal(ui.field("Partitions").input_value(), "1", "the partition of the row")
        ui.rejects("Partitions", ",", "Enter partition numbers")
        ui.rejects("Partitions", "7", "no such partition")
        ui.field("Partitions").fill("")
        ui.see("The same offset applies to 2 partitions.")
        ui.field("Partitions").fill("1")
        ui.field("Reset to").fill("1 day 2 hours ago")
        eventually(lambda: ui.dialog.get_by_role("cell").all_inner_texts() == ["1", "3", "0", "Replays 3"], what="the preview")
        ui.submit_and_repeat(offsets, [1, 0], rewind)

        ui.row("orders").first.wait_for()
        ui.check_layout("group")
        web = Web(web_port(ui.cluster[1]))
        for verb, badges in (("Mute", ["Empty", "Muted"]), ("Unmute", ["Empty"])):
            ui.click("More actions")
            ui.click(verb, ui.page.locator(".menu"))
            ui.submit()
            eventually(lambda badges=badges: ui.page.locator(".page-header .badge").all_inner_texts() == badges, what=f"the badges {badges}")
            check_equal(web.get("/api/groups")["groups"][0]["muted"], verb == "Mute", "the stored setting")


@test(timeout=300)
def quotas_are_created_changed_and_deleted(context: Context) -> None:
    with console(context) as ui:
        def quotas() -> list[Any]:
            return [each["entity"] | each["quotas"] for each in json.loads(ui.esctl("--output", "json", "quota", "list"))["quotas"]]

        def fill_form() -> None:
            ui.click("Create a quota")
            ui.field("Applies to").select_option("user client-id")
            ui.field("Default user").check()
            ui.field("Client id").fill(NAME)
            ui.rejects("Produce rate (bytes/s)", "0", "enter a size per second")
            ui.field("Produce rate (bytes/s)").fill("5 MB/s")

        def restore() -> None:
            ui.esctl("quota", "set", *options, "producer_byte_rate=5MB")

        entity, options = {"user": None, "client-id": NAME}, ("--user", "*", "--client-id", NAME)
        ui.go("quotas")
        fill_form()
        ui.check_layout("create")
        ui.submit_and_repeat(quotas, [entity | {"producer_byte_rate": 5_000_000}], lambda: ui.esctl("quota", "remove", *options))
        ui.row(NAME).get_by_text("5 MB/s").wait_for()
        ui.check_layout("quotas")
        fill_form()
        ui.submit_button.click()
        ui.see("This quota already exists.")
        ui.click("Cancel")

        ui.click("Change")
        ui.field("Produce rate (bytes/s)").fill("")
        ui.field("Request time (%)").fill("12.5")
        ui.submit_and_repeat(quotas, [entity | {"request_percentage": 12.5}], restore)
        ui.click("Delete")
        ui.submit_and_repeat(quotas, [], lambda: ui.esctl("quota", "set", *options, "request_percentage=1"))

        ui.click("Create a quota")
        ui.field("Applies to").select_option("ip")
        ui.field("IP address").fill("192.0.2.1")
        ui.field("New connections (connections/s)").fill("1,000")
        expected = [{"ip": "192.0.2.1", "connection_creation_rate": 1000}]
        ui.submit_and_repeat(quotas, expected, lambda: ui.esctl("quota", "remove", "--ip", "192.0.2.1"))


@test(timeout=300)
def only_the_confirmed_transaction_is_aborted(context: Context) -> None:
    with console(context) as ui:
        ui.esctl("group", "reset", "billing", "--topic", "orders", "--to", "earliest", "--create", "--execute")
        writer = Transactor(ui.cluster, NAME).init().send("orders", [1], b"first")
        ui.go("groups", "billing")
        ui.page.get_by_role("link", name=f"the open transaction of {NAME}").click()
        ui.click("Abort transaction", ui.row(NAME))
        ui.see("orders (1 partition)")
        ui.check_layout("abort")
        commands = ui.submit()
        check(writer.try_end(True) != 0, "the producer committed after the abort")
        ui.see("No transaction is open in this topic.")
        ui.page.locator(".stat", has=ui.page.get_by_text("Records", exact=True)).get_by_text("1", exact=True).wait_for()

        writer.init().send("orders", [0], b"second")
        ui.go("transactions")
        ui.row(NAME).get_by_role("link", name="orders").wait_for()
        ui.check_layout("transactions")
        ui.click("Abort transaction")
        ui.page.route("**/api/transactions?*", lambda route: route.abort())  # the page does not learn of the next transaction
        ui.see("The refresh failed")
        ui.run(commands)
        check(writer.try_end(True) != 0, "the producer committed after the command")
        writer.init().send("orders", [0], b"third")
        ui.submit_button.click()
        ui.see("has begun another one")
        writer.commit()


@test(timeout=300)
def missing_permissions_are_explained(context: Context) -> None:
    cluster, address = start(context, nodes=1)
    cluster.create_topic("orders", 1)
    Transactor(cluster, "checkout").init().send("orders", [0], b"1")
    root, base = enforce(cluster, [acl("ann", "READ", "TOPIC", "*"), acl("ann", "DESCRIBE", "TRANSACTIONAL_ID", "*")], "ann")
    with browser() as running, page(running, address, viewport=DESK) as opened:
        ui = Console(cluster, address, opened)
        log_in(opened, "ann", "pw")
        ui.go("transactions")
        ui.click("Abort transaction")
        ui.submit_button.click()
        ui.see("requires the Alter permission on the cluster")
        for route, what in ((["topics", "orders", "settings"], "the settings"), (["access"], "users"), (["mirrors"], "mirrors"),
                            (["quotas"], "quotas")):
            ui.go(*route)
            ui.see(f"You are not allowed to view {what}")
        check_equal(opened.get_by_role("main").get_by_role("button").all_inner_texts(), ["Try again"], "the buttons")
        ui.check_layout("denied")
        root.post(f"{base}/acls", acl("ann", "DESCRIBE_CONFIGS", "CLUSTER", "kafka-cluster"), 201)
        ui.click("Try again")
        ui.see("There are no quotas yet.")


@test(timeout=300)
def a_read_only_console_offers_no_changes(context: Context) -> None:
    cluster = Cluster(context, nodes=1, tuning="[admin]\nlisten = '0.0.0.0:0'\n[http]\nallow_read = true\n" + STEADY).start()
    port = web_port(cluster[1])
    if b"built without its console" in Web(port).ask("GET", "/").body:
        context.skip("escd was built without Node.js")
    cluster.create_topic("orders", 1, {"retention.ms": "-1"})
    Transactor(cluster, "checkout").init().send("orders", [0], b"1")
    address = f"http://127.0.0.1:{port}"
    with browser() as running, page(running, address, viewport=DESK) as opened:
        ui = Console(cluster, address, opened)
        ui.esctl("group", "reset", "billing", "--topic", "orders", "--to", "earliest", "--create", "--execute")
        ui.esctl("quota", "set", "--user", "ann", "producer_byte_rate=1MB")
        rows = {"topics/orders/settings": "retention.ms", "groups/billing": "orders", "quotas": "ann", "transactions": "checkout"}
        for route, text in rows.items():
            ui.go(*route.split("/"))
            ui.row(text).wait_for()
            check_equal(opened.locator("[aria-haspopup=dialog]").all_inner_texts(), [], f"the actions of {route}")
