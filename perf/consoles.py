"""The steps of ten daily tasks, in this console and in Kafdrop."""

import re
from collections.abc import Callable
from typing import Any

TOPIC, GROUP, EVENTS, PARTITIONS = "orders", "billing", 200_000, 4
GIFT, STOLEN, SHIFT, NEWEST = "gift for Meier", "stolen card", "the shift begins", "the newest one"  # notes of four records


class Hand:
    """Operates a page and counts clicks and typed characters. `turn` is a unique name; `since` is when the shift began."""

    def __init__(self, page: Any, turn: str, since: str):
        self.page, self.turn, self.since = page, turn, since
        self.clicks = self.typed = 0

    def click(self, role: str, name: str | re.Pattern[str], within: Any = None) -> None:
        self.clicks += 1
        (within or self.page).get_by_role(role, name=name, exact=isinstance(name, str)).first.click()

    def press(self, selector: str) -> None:
        self.clicks += 1
        self.page.locator(selector).first.click()

    def write(self, field: Any, text: str) -> None:
        """Counts the click that focuses the field."""
        self.clicks += 1
        self.typed += len(text)
        field.fill(text)

    def see(self, text: str) -> None:
        self.page.get_by_text(text).first.wait_for()


Task = Callable[[Hand], None]


# --- this console ---------------------------------------------------------------------------------------


def open_topic(hand: Hand, name: str = TOPIC) -> None:
    hand.click("link", "Topics")
    hand.click("link", name)


def search_by(label: str, text: str, note: str) -> Task:
    def task(hand: Hand) -> None:
        open_topic(hand)
        hand.write(hand.page.get_by_label(label, exact=True), text or hand.since)
        hand.see(note)
    return task


def confirm(hand: Hand, name: str) -> None:
    """Submits the open dialog."""
    dialog = hand.page.get_by_role("dialog")
    hand.click("button", name, dialog)
    dialog.wait_for(state="hidden")


def see_newest(hand: Hand) -> None:
    open_topic(hand)
    hand.see(NEWEST)


def send(hand: Hand) -> None:
    open_topic(hand, "notes")
    hand.click("button", "Produce a record")
    hand.write(hand.page.get_by_label("Key", exact=True), "7")
    hand.write(hand.page.get_by_label("Value", exact=True), "paid")
    confirm(hand, "Produce a record")
    hand.see("Stored in partition")


def see_lag(hand: Hand) -> None:
    hand.click("link", "Consumer groups")
    hand.page.get_by_role("group", name="Consumer groups", exact=True).get_by_role("row").filter(has_text=GROUP).wait_for()


def reset(hand: Hand) -> None:
    hand.click("link", "Consumer groups")
    hand.click("link", GROUP)
    hand.click("button", "Reset offsets")
    confirm(hand, "Reset offsets")


def create(hand: Hand) -> None:
    hand.click("link", "Topics")
    hand.click("button", "Create a topic")
    hand.write(hand.page.get_by_label("Name", exact=True), hand.turn)
    hand.write(hand.page.get_by_label("Partitions", exact=True), "6")
    confirm(hand, "Create a topic")
    hand.page.get_by_role("heading", name=hand.turn).wait_for()


def keep_a_week(hand: Hand) -> None:
    open_topic(hand)
    hand.click("link", "Settings")
    hand.click("button", "Change", hand.page.get_by_role("row").filter(has=hand.page.get_by_text("retention.ms", exact=True)))
    hand.write(hand.page.get_by_label("Value", exact=True), "7d")
    confirm(hand, "Change")


HERE: dict[str, Task] = {
    "check that all nodes are up": lambda hand: hand.see("3 of 3 nodes are up"),
    "view the newest record of a topic": see_newest,
    "find a record by a word": search_by("Contains text", "Meier", GIFT),
    "find it by two fields": search_by("Filter", "status = DECLINED and total > 5000", STOLEN),
    "view records since a time": search_by("From", "", SHIFT),
    "produce a record": send,
    "view consumer lag": see_lag,
    "reset consumer group offsets": reset,
    "create a topic": create,
    "set retention to one week": keep_a_week,
}


# --- Kafdrop 4 ------------------------------------------------------------------------------------------


def kafdrop_newest(hand: Hand) -> None:
    """Kafdrop shows only one partition at a time."""
    hand.click("link", TOPIC)
    hand.press("#topic-messages")
    last = int(hand.page.locator("#lastOffset").inner_text())
    hand.write(hand.page.locator("#offset"), str(last - 1))
    hand.press("#viewMessagesBtn")
    hand.see(NEWEST)


def kafdrop_search(hand: Hand, word: str, note: str, since: str = "") -> None:
    hand.click("link", TOPIC)
    hand.press("#search-messages")
    hand.write(hand.page.locator("#searchText"), word)
    if since:
        hand.write(hand.page.locator("#startTimestamp"), since)
    hand.press("#searchMessagesBtn")
    hand.see(note)


def kafdrop_send(hand: Hand) -> None:
    hand.click("link", "notes")
    hand.press("#topic-messages")
    hand.press("[data-target='#addMessageModal']")
    hand.write(hand.page.locator("#messageKey"), "7")
    hand.write(hand.page.locator("#messageValue"), "paid")
    with hand.page.expect_navigation():
        hand.press("#addMessageForm [type=submit]")


def kafdrop_lag(hand: Hand) -> None:
    hand.click("link", TOPIC)
    hand.page.locator("#consumers-table").get_by_text(GROUP).wait_for()


def kafdrop_create(hand: Hand) -> None:
    hand.press("[href$='/topic/create']")
    hand.write(hand.page.locator("[name=name]"), hand.turn)
    hand.write(hand.page.locator("[name=partitionsNumber]"), "6")
    hand.press("#create-form [type=submit]")
    hand.see("Successfully created topic")


KAFDROP: dict[str, Task] = {
    "check that all nodes are up": lambda hand: hand.page.locator("#brokers tbody tr").nth(2).wait_for(),
    "view the newest record of a topic": kafdrop_newest,
    "find a record by a word": lambda hand: kafdrop_search(hand, "Meier", GIFT),
    "view records since a time": lambda hand: kafdrop_search(hand, "id", f"{hand.since}:0", f"{hand.since}:00.000"),  # in one partition
    "produce a record": kafdrop_send,
    "view consumer lag": kafdrop_lag,
    "create a topic": kafdrop_create,
}
