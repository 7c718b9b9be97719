"""Transactions of librdkafka as esctl, REST, streams and the console show them."""

import json
from typing import Any

from harness.browser import browser, check_accessible, page, picture
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.web import Web, path, web_port
from suites import console_logins, logins
from suites.console import ADMIN, DESK, ODD, PHONE, fits
from suites.esctl import FAILURE, NOT_FOUND, USAGE, esctl, succeeds
from suites.rest import start

TEXT_EVENTS = "application/vnd.kafka.text.v2+json"
PATIENCE = 60  # seconds


class Writer:
    """A transactional producer."""

    def __init__(self, cluster: Cluster, name: str, topic: str = "orders", login: tuple[str, str] | None = None):
        from confluent_kafka import Producer
        settings = {"transactional.id": name, "transaction.timeout.ms": 900_000, "log_level": 0}
        if login:
            settings |= {"security.protocol": "sasl_plaintext", "sasl.mechanism": "PLAIN", "sasl.username": login[0], "sasl.password": login[1]}
        self.topic = topic
        self.producer = Producer({"bootstrap.servers": cluster.bootstrap, **settings})
        self.producer.init_transactions(PATIENCE)

    def begin(self, *values: str, partition: int = 0) -> Writer:
        """Each value is a batch of its own."""
        self.producer.begin_transaction()
        for value in values:
            self.producer.produce(self.topic, value, partition=partition)
            check_equal(self.producer.flush(PATIENCE), 0, "events that are not stored")
        return self

    def commit(self) -> None:
        self.producer.commit_transaction(PATIENCE)

    def abort(self) -> None:
        self.producer.abort_transaction(PATIENCE)

    def cannot_commit(self) -> None:
        from confluent_kafka import KafkaException
        try:
            self.commit()
        except KafkaException:
            return
        check(False, "an aborted transaction was committed")


def marked(events: Any) -> list[str]:
    return [event["value"]["text"] + (f" {event['transaction']}" if "transaction" in event else "") for event in events]


def streamed(web: Web, target: str) -> list[str]:
    return marked(data for event, _, data in web.events(target) if event == "message")


def on_page(web: Web, parameters: str = "") -> list[str]:
    return marked(reversed(web.get(f"/api/topics/orders/events?{parameters}")["events"]))


def named_rows(web: Web, topic: str) -> list[Any]:
    return [row for row in web.get(path("api", "topics", topic, "transactions"))["open"] if row["transactional_id"]]


@test()
def esctl_lists_describes_and_aborts(context: Context) -> None:
    from confluent_kafka import Consumer, TopicPartition
    cluster, webs = start(context)
    cluster.create_topic("orders", 2)
    cluster.create_topic("quiet", 1)
    cluster.balance()  # coordinators stay where they are
    at = {"bootstrap": cluster.bootstrap}

    def told(*words: str) -> Any:
        return json.loads(succeeds(context, "--output", "json", "transaction", *words, **at))

    def refused(code: int, why: str, *words: str) -> None:
        got, out, errors = esctl(context, "transaction", *words, **at)
        check_equal((got, out, why in errors), (code, "", True), f"{words}: {errors}")

    check_equal(succeeds(context, "transaction", "list", **at), "No transactional ids.\n")
    odd, typed = "-a b\x1b", "-a b\\x1b"
    Writer(cluster, "done").begin("one", "two", partition=1).commit()
    stuck = Writer(cluster, odd).begin("three", partition=1)
    reader = Writer(cluster, "offsets").begin()
    consumer = Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "billing"})
    reader.producer.send_offsets_to_transaction([TopicPartition("orders", 1, 2)], consumer.consumer_group_metadata(), PATIENCE)
    consumer.close()
    eventually(lambda: told("describe", "done")["state"] == "CompleteCommit", what="the first transaction is over")
    check_equal([(one["transactional_id"], one["state"], one["topics"], one["open_ms"] is None) for one in told("list")],
                [(odd, "Ongoing", ["orders"], False), ("offsets", "Ongoing", [], False), ("done", "CompleteCommit", [], True)])
    for option, count in {"--open": 2, "--longer-than=1ms": 2, "--longer-than=1h": 0, "--topic=orders": 1, "--topic=quiet": 0}.items():
        check_equal(len(told("list", option)), count, f"listed by {option}")
    described = told("describe", "--", typed)
    check_equal((described["partitions"], described["timeout_ms"]), ([{"topic": "orders", "partition": 1, "first_offset": 2}], 900_000))
    check_equal(described["coordinator"], told("list")[0]["coordinator"], "its coordinator")
    for words in (["list"], ["describe", "--", typed]):
        out = succeeds(context, "transaction", *words, **at)
        check(typed in out and "orders" in out and "\x1b" not in out, out)
    refused(NOT_FOUND, "esctl transaction list", "describe", "nobody")
    refused(NOT_FOUND, "esctl transaction list", "abort", "nobody")
    refused(NOT_FOUND, "topic none", "list", "--topic", "none")
    refused(USAGE, "must not be empty", "describe", "")
    refused(USAGE, "soon is not a duration", "list", "--longer-than", "soon")
    refused(FAILURE, "has no open transaction: its state is CompleteCommit", "abort", "done")

    check_equal(succeeds(context, "transaction", "abort", "--", typed, **at), f"The transaction of {typed} was aborted.\n")
    check_equal(told("abort", "offsets")["aborted"], "offsets")
    eventually(lambda: told("list", "--open") == [], what="nothing is open")
    stuck.cannot_commit()
    reader.cannot_commit()
    eventually(lambda: on_page(webs[0]) == ["one", "two", "three aborted"], what="its event is aborted")


@test()
def readers_by_http_get_what_their_isolation_says(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("orders", 1)
    web = webs[0]
    writer = Writer(cluster, "billing")
    writer.begin("a").commit()
    writer.begin("x", "y").abort()
    writer.begin("b").commit()
    writer.begin("z").abort()
    writer.begin("open")  # offset 7
    web.post("/topics/orders", {"records": [{"value": "plain"}]}, kind=TEXT_EVENTS)
    everything = ["a", "x aborted", "y aborted", "b", "z aborted", "open undecided", "plain"]
    check_equal(on_page(web), everything, "the newest page")
    check_equal(on_page(web, "at=start"), everything, "the oldest page")
    check_equal(on_page(web, "at=2&limit=1"), ["y aborted"], "within a transaction")
    check_equal(streamed(web, "/stream/search?topic=orders&order=oldest&where=@transaction=aborted"), ["x aborted", "y aborted", "z aborted"])
    live = "/stream/records?topic=orders&until=end&from="
    check_equal(streamed(web, live + "start"), ["a", "b"], "a stream ends before what is open")
    check_equal(streamed(web, live + "last:2"), ["a", "b"], "the last two")
    check_equal(streamed(web, live + "last:3&isolation=read_uncommitted"), ["z unknown", "open unknown", "plain"])
    check_equal(web.ask("GET", live + "start&isolation=committed").status, 400, "no isolation")

    def values(target: str) -> list[str]:
        return [record["value"] for record in web.get(target, Accept=TEXT_EVENTS)]

    records = "/topics/orders/partitions/0/records?offset="
    check_equal(values(records + "1&max_bytes=1"), ["b"], "behind more that is aborted than an answer holds")
    check_equal(values(records + "5"), [], "nothing is committed there")
    check_equal(values(records + "5&isolation=read_uncommitted"), ["z", "open", "plain"])
    [row] = eventually(lambda: named_rows(web, "orders"), what="what is open has its id")
    check_equal((row["transactional_id"], row["partition"], row["first_offset"], row["timeout_ms"]), ("billing", 0, 7, 900_000))

    def consumer(group: str, options: dict[str, str]) -> str:
        web.post(path("consumers", group), {"name": "one", "format": "text", "auto.offset.reset": "earliest"} | options)
        web.post(path("consumers", group, "instances", "one", "assignments"), {"partitions": [{"topic": "orders", "partition": 0}]}, 204)
        return path("consumers", group, "instances", "one", "records") + "?timeout=100"

    def gets(target: str, wanted: list[str]) -> None:
        got: list[str] = []

        def has_enough() -> bool:
            got.extend(values(target))
            return len(got) >= len(wanted)
        eventually(has_enough, what=f"{wanted} from {target}")
        check_equal(got, wanted, target)

    careful, late = consumer("careful", {}), consumer("late", {"auto.offset.reset": "latest"})
    gets(careful, ["a", "b"])
    gets(consumer("hasty", {"isolation.level": "READ_UNCOMMITTED"}), [each.split()[0] for each in everything])
    check_equal(values(late), [], "who begins at the end")
    eventually(lambda: values(careful) == [] and web.get("/api/groups/careful")["partitions"][0]["committed"] == 7,
               what="the group is behind what was aborted")
    web.post("/consumers/other", {"isolation.level": "serializable"}, 422)
    writer.commit()
    gets(careful, ["open", "plain"])
    gets(late, ["open", "plain"])
    eventually(lambda: web.get("/api/topics/orders/transactions") == {"found": 0, "complete": True, "open": []}, what="nothing is open")


@test()
def the_console_shows_what_is_open_and_what_was_aborted(context: Context) -> None:
    cluster = Cluster(context, nodes=1, tuning=ADMIN + STEADY).start()
    web = Web(web_port(cluster[1]))
    if b"built without its console" in web.ask("GET", "/").body:
        context.skip("escd was built without Node.js")
    cluster.create_topic("orders", 1)
    address = f"http://127.0.0.1:{web.port}"
    writer = Writer(cluster, ODD)
    writer.begin("first").commit()
    with browser() as running, page(running, address, viewport=DESK) as opened:
        def event(text: str, mark: str) -> Any:
            return opened.locator(".record", has_text=text).get_by_text(mark, exact=True)

        opened.goto(f"{address}/#/topics/orders")
        opened.locator(".record", has_text="first").wait_for()
        writer.begin("second")
        event("second", "undecided").wait_for()
        writer.abort()
        event("second", "aborted").wait_for()
        writer.begin("third")
        event("third", "undecided").wait_for()
        picture(context, opened, "events")
        opened.get_by_role("main").get_by_role("link", name="Transactions").click()
        opened.get_by_role("cell", name=ODD).wait_for()
        picture(context, opened, "transactions")
        opened.set_viewport_size(PHONE)
        opened.locator("table.stacked").wait_for()
        fits(opened)
        check_accessible(opened)
        opened.get_by_role("link", name="3", exact=True).click()
        event("third", "undecided").wait_for()
        writer.commit()
        event("third", "undecided").wait_for(state="detached")
        check_equal(opened.locator(".record").count(), 1, "it stays, without a mark")
        opened.get_by_role("main").get_by_role("link", name="Transactions").click()
        opened.get_by_text("No transaction is open in this topic.").wait_for()
        opened.get_by_role("link", name="Show aborted records").click()
        opened.get_by_text("Searched all records.").wait_for()
        event("second", "aborted").wait_for()
        check_equal(opened.locator(".record").count(), 1, "events that were aborted")


@test(timeout=600, long_only=True)
def an_old_transaction_needs_those_who_may_see_it(context: Context) -> None:
    """It takes its five minutes."""
    cluster = console_logins.start(context)
    ann, root = (Web(web_port(cluster[1]), login=login) for login in (console_logins.ANN, console_logins.ROOT))

    def run(login: tuple[str, str], *words: str, succeeds: bool = True) -> str:
        config = logins.properties(context, *login)
        return logins.esctl(context, "--bootstrap", cluster.bootstrap, "--command-config", config, *words, succeeds=succeeds)

    def needs(web: Web) -> list[Any]:
        return [item for item in web.get("/api/attention")["items"] if item["kind"] == "transaction_open"]

    run(console_logins.ROOT, "acl", "allow", "ann", "describe", "--topic", "secrets", "--transactional-id", "ann-*")
    writers = [Writer(cluster, name, "ann-orders", console_logins.ROOT).begin(name) for name in ("secret", "ann-own")]
    eventually(lambda: [row["transactional_id"] for row in ann.get("/api/topics/ann-orders/transactions")["open"]] == ["ann-own", None],
               what="ann sees both, and one id")
    check_equal(ann.ask("GET", "/api/topics/secrets/transactions").status, 403, "a topic that she may not read")
    check("secret" not in run(console_logins.ANN, "transaction", "list"), "an id that she may not describe is listed")
    check_equal(needs(root), [], "young transactions")
    eventually(lambda: len(needs(root)) == 2, 400, 2, "both are old")
    check_equal([(item["transactional_id"], item["topic"]) for item in needs(ann)], [("ann-own", "ann-orders")], "what needs ann")
    check_equal(root.get("/api/refusals")["refusals"], [], "refusals of one who has only looked")
    check("Alter permission on the cluster" in run(console_logins.ANN, "transaction", "abort", "ann-own", succeeds=False), "ann aborts")
    for item in needs(root):
        run(console_logins.ROOT, *item["commands"][-1])
        run(console_logins.ROOT, "transaction", "abort", item["transactional_id"])
    eventually(lambda: needs(root) == [], what="nothing needs anybody")
    for writer in writers:
        writer.cannot_commit()
