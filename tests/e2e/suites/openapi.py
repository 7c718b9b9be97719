"""docs/reference/openapi.yaml describes the routes, parameters and fields that a node has."""

import gzip
import re
from collections.abc import Callable, Iterator
from typing import Any
from urllib.parse import urlencode

from harness import records as rec
from harness.cases import Context, check, check_equal, eventually, test
from harness.esctl import Esctl
from harness.mirrors import Mirror, Site, numbered, send, try_commit, try_delete_topic
from harness.programs import ROOT
from harness.web import Web, web_port
from suites.console import ADMIN
from suites.rest_authorization import Client, acl, enforce
from suites.transaction_tools import Writer

METHODS = ("get", "post", "put", "patch", "delete")
FORM = "application/x-www-form-urlencoded"
PAGE = {"offset": 0, "limit": 200}
RECORD_FILTER: dict[str, Any] = {"partition": 0, "key": "k", "text": "7", "where": "id = 7", "fields": "id", "cut": 100}

# The parts of the specification that the test need not see, with everything below them.
NOT_REACHED = (
    "POST /api/session/sso/", "SsoRequest", "SsoRedirect", "SsoResult",  # need an issuer
    "State.balance.moves.", "MissingNode", "History.marks.",  # need several nodes or a failure
    "Problems.summaries.", "Problem.node", "Problem.transactional_id",  # need problems that take minutes to appear
    "MirrorDetails.source_errors.",  # needs a timeout
    "SlowRequests.requests.events.",  # depends on background work
)


def specification() -> Any:
    import yaml
    return yaml.safe_load((ROOT / "docs/reference/openapi.yaml").read_text(encoding="utf-8"))


def operations(spec: Any) -> list[tuple[str, str]]:
    return [(method.upper(), route) for route, item in spec["paths"].items() for method in METHODS if method in item]


def closed(schema: Any) -> Any:
    """Forbids undocumented fields. The published schemas allow them, so that a new field breaks no client."""
    return schema | {"unevaluatedProperties": False}


class Api:
    """Sends requests, validates both directions, and tracks the operations, parameters and fields that have not occurred yet."""

    def __init__(self, web: Web) -> None:
        from jsonschema import Draft202012Validator, validators
        self.web, self.spec = web, specification()
        self.unseen = {f"{method} {route}" for method, route in operations(self.spec)}
        self.unseen |= {f"{method} {route}?{name}" for method, route in operations(self.spec) for name in self.parameters(method, route)}
        for name, schema in self.spec["components"]["schemas"].items():
            Draft202012Validator.check_schema(schema)
            self.prepare(schema, name)
        self.validator = validators.extend(Draft202012Validator, {"x-field": self.note_field})

    def prepare(self, schema: Any, name: str) -> None:
        """Closes and names the nested schemas. A component stays open, because allOf may extend it."""
        if "items" in schema:
            schema["items"] = closed(schema["items"])
            self.prepare(schema["items"], name)
        for field, inner in schema.get("properties", {}).items():
            self.unseen.add(f"{name}.{field}")
            schema["properties"][field] = closed(inner) | {"x-field": f"{name}.{field}"}
            self.prepare(schema["properties"][field], f"{name}.{field}")

    def note_field(self, _validator: Any, name: str, _value: Any, _schema: Any) -> None:
        self.unseen.discard(name)

    def resolved(self, item: Any) -> Any:
        if "$ref" not in item:
            return item
        kind, name = item["$ref"].split("/")[-2:]
        return self.spec["components"][kind][name]

    def parameters(self, method: str, route: str) -> dict[str, Any]:
        listed = self.spec["paths"][route][method.lower()].get("parameters", [])
        return {each["name"]: each["schema"] for each in map(self.resolved, listed)}

    def validate(self, value: Any, schema: Any, what: str) -> None:
        errors = self.validator(closed(schema) | {"components": self.spec["components"]}).iter_errors(value)
        check_equal([f"{error.json_path}: {error.message[:200]}" for error in errors], [], f"the differences from the schema in {what}")

    def operation(self, method: str, target: str, query: dict[str, Any]) -> Any:
        route, = (route for route in self.spec["paths"] if re.fullmatch(re.sub(r"{\w+}", "[^/]+", route), target))
        parameters = self.parameters("GET" if method == "POST" and query else method, route)  # a form has the parameters of the GET
        self.validate(query, {"properties": parameters}, f"the parameters of {target}")
        self.unseen -= {f"{method} {route}", *(f"{method} {route}?{name}" for name in query)}
        return self.spec["paths"][route][method.lower()]

    def __call__(self, method: str, target: str, body: Any = None, status: int = 200, **query: Any) -> Any:
        operation = self.operation(method, target, query)
        if body is not None:
            self.validate(body, operation["requestBody"]["content"]["application/json"]["schema"], f"the request to {target}")
        if method == "POST" and body is None:
            response = self.web.ask(method, target, encoded(query).encode(), kind=FORM)
        else:
            response = self.web.ask(method, f"{target}?{encoded(query)}", body, X_EventStreamCore_Console="1")
        check_equal(response.status, status, f"{method} {target}: {response.body[:300]!r}")
        described = self.resolved(operation["responses"]["default" if status >= 400 else str(status)])
        if "content" not in described:
            return check_equal(response.body, b"", f"the body of {method} {target}")
        if "application/json" not in described["content"]:
            return check_equal([response.fields["content-type"]], list(described["content"]), f"the type of {method} {target}")
        self.validate(response.json, described["content"]["application/json"]["schema"], f"{method} {target}")
        return response.json

    def wait(self, target: str, condition: Callable[[Any], Any], **query: Any) -> None:
        eventually(lambda: condition(self("GET", target, **query)), 60, 0.2, f"{target} has the expected data")

    def events(self, target: str, **query: Any) -> Iterator[str]:
        """Yields the type of each event."""
        schemas = self.operation("GET", target, query)["responses"]["200"]["content"]["text/event-stream"]["x-events"]
        for event, _, data in self.web.events(f"{target}?{encoded(query)}"):
            self.validate(data, schemas[event], f"the event {event} of {target}")
            yield event


def encoded(query: dict[str, Any]) -> str:
    return urlencode({name: str(value).lower() if isinstance(value, bool) else value for name, value in query.items()})


@test()
def the_routes_are_those_of_the_server(context: Context) -> None:
    served = re.findall(r'\{"([A-Z]+)",\s+"(/(?:api|stream)/[^"]*)"', (ROOT / "src/http/routes.cpp").read_text(encoding="utf-8"))
    described = {(method, re.sub(r"{\w+}", "*", route)) for method, route in operations(specification())}
    check_equal(sorted(described ^ set(served)), [], "the routes that are only in openapi.yaml or only in routes.cpp")


def visit_records(api: Api) -> None:
    page = api("GET", "/api/topics/orders/events", limit=3)
    api("GET", "/api/topics/orders/events", before=page["before"])
    api("GET", "/api/topics/orders/events", after=page["after"])
    api("GET", "/api/topics/orders/events", at="earliest", cut=2)
    api("GET", "/api/topics/orders/events", **RECORD_FILTER)
    api("GET", "/api/topics/orders/events", where="missing = 1")
    api("POST", "/api/topics/orders/events", before=page["before"])
    start: dict[str, Any] = {"topic": "orders", "from": "earliest"}
    check_equal(list(api.events("/stream/records", **start, until="end", after="0:0", **RECORD_FILTER)), ["message", "end"], "a stream")
    check("skipped" in api.events("/stream/records", **start, per_second=1, limit=5, isolation="read_uncommitted"), "a stream skips records")
    found = set(api.events("/stream/search", **start, to="latest", order="oldest", limit=5, behind="0:0", **RECORD_FILTER))
    check_equal(found, {"message", "progress", "end"}, "the events of a search")
    api("POST", "/stream/records", **start, until="end")
    api("POST", "/stream/search", **start)


def visit_topics(api: Api) -> None:
    api("GET", "/api/topics", filter="o", sort="-bytes", internal=False, filled=False, **PAGE)
    api("GET", "/api/topics/orders", **PAGE)
    api("GET", "/api/topics/absent", status=404)
    api("GET", "/api/topic-settings")
    api("GET", "/api/topics/orders/settings")
    api("POST", "/api/topics/orders/copy", {"name": "copy", "partitions": 2, "settings": {"retention.ms": "60000"}}, 201)
    api("POST", "/api/topics/orders/empty", {"before": "1", "partitions": [0], "execute": False})


def visit_consumer_groups(api: Api, site: Site) -> None:
    from confluent_kafka import Consumer
    member = Consumer({"bootstrap.servers": site.bootstrap, "group.id": "active", "enable.auto.commit": False, "log_level": 0})
    member.subscribe(["orders"])
    api.wait("/api/groups", lambda found: found["found"] == 3, filter="", sort="-lag_ms", topic="orders", **PAGE)
    api.wait("/api/groups/active", lambda found: found["members"], sort="partition", **PAGE)
    member.close()
    api.wait("/api/groups/blocked", lambda found: found["blocked_by"])
    api.wait("/api/attention", lambda found: {"latency_budget", "group_unread"} <= {item["kind"] for item in found["items"]})
    api.wait("/api/history", lambda found: found["groups"], minutes=10, points=5, top_groups=1)
    api("GET", "/api/history", hours=1, group="idle")
    api("PATCH", "/api/groups/idle", {"muted": True}, 204)
    api("POST", "/api/groups/idle/reset", {"topic": "orders", "to": "earliest", "partitions": [0], "execute": True})
    api("DELETE", "/api/groups/idle/offsets/orders", status=204, partition=0)
    api("DELETE", "/api/groups/blocked", status=204)


def visit_cluster(api: Api) -> None:
    api("GET", "/api/state")
    next(api.events("/stream/state"))
    api("GET", "/api/nodes/1")
    api("GET", "/api/history", topic="orders")
    api.wait("/api/slow-requests", lambda found: found["causes"] and found["requests"], minutes=60, topic="orders", node=1, api="produce", limit=5)
    api("GET", "/api/slow-requests", from_ms=1, to_ms=2)
    api.wait("/api/latency-budgets", lambda found: found["budgets"])
    api("GET", "/api/proxy", page="https://events.example/events/", websocket=False)
    for entity in ({"user": "ann", "client-id": None}, {"ip": "192.0.2.1"}):
        api("PUT", "/api/quotas", {"entity": entity, "values": {"connection_creation_rate" if "ip" in entity else "producer_byte_rate": 5000}}, 204)
    api.wait("/api/quotas", lambda found: found["found"] == 2, filter="", **PAGE)


def visit_access(api: Api, site: Site) -> None:
    root, _ = enforce(site, [acl("ann", "DESCRIBE", "TOPIC", "orders")], "ann")
    api.web = Client(root.port, "ann")
    api.wait("/api/state", lambda found: found.get("hidden"))
    for target in ("/api/topics", "/api/topics/orders", "/api/topic-settings", "/api/groups", "/api/attention"):
        api("GET", target)  # hidden values are null or absent
    api("GET", "/api/quotas", status=403)
    api.web = root
    api("GET", "/api/session")
    api("POST", "/api/session", {"user": "ann", "password": "pw"}, 204)
    api("DELETE", "/api/session", status=204)
    api.wait("/api/refusals", lambda found: found["refusals"])
    api("GET", "/api/users", filter="", **PAGE)
    api("PATCH", "/api/users/ann", {"locked": True}, 204)
    api("DELETE", "/api/users/ann", status=204)


@test(timeout=240)
def requests_and_responses_match_the_schemas(context: Context) -> None:
    source, site = Site(context, "source", 1, ADMIN).start(), Site(context, "target", 1, ADMIN).start()
    api = Api(Web(web_port(site[1])))
    Esctl(context, "-b", site.bootstrap)("topic", "create", "orders", "-p", "1", "-c", "produce.latency.budget.ms=1us")
    long_ago = rec.now_ms() - 3_600_000
    # JSON, compressed text, and Protobuf in Confluent's wire format
    values = (b'{"id": 7}', gzip.compress(b"compressed text"), b"\0\0\0\0\7\0\x08\x96\x01\x12\x05hello", *(b"plain" for _ in range(200)))
    send(site, "orders", 0, [rec.Record(b"k", value, [("trace", b"1")], long_ago) for value in values])
    for group, offset in (("idle", 1), ("blocked", len(values))):
        check_equal(try_commit(site, group, "orders", {0: offset}), 0, f"the commit of {group}")
    writer = Writer(site, "writer").begin("undecided")
    for topic in ("orders", "deleted"):  # the mirror cannot copy orders, because that name is taken
        source.create_topic(topic, 1)
        send(source, topic, 0, numbered(topic, 1))
    Mirror(source, site).create().check_copy("deleted")
    check_equal(try_delete_topic(source, "deleted"), 0, "the deletion in the source")

    visit_records(api)
    visit_topics(api)
    visit_cluster(api)
    visit_consumer_groups(api, site)
    api("GET", "/api/mirrors")
    api.wait("/api/mirrors/main", lambda found: found["not_copied"] and found["problems"], filter="", sort="-state", **PAGE)
    api("GET", "/api/topics/orders/transactions", filter="", **PAGE)
    started = api("GET", "/api/transactions", filter="", **PAGE)["transactions"][0]["started_ms"]
    api("POST", "/api/transactions/abort", {"transactional_id": "writer", "started_ms": started}, 204)
    writer.cannot_commit()
    visit_access(api, site)
    check_equal(sorted(name for name in api.unseen if not name.startswith(NOT_REACHED)), [], "the documented parts that never occurred")
