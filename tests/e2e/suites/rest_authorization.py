"""HTTP reveals nothing that the Kafka port hides from the same user at the same address."""

import http.client
import json
import re
from pathlib import Path
from string import Template
from typing import Any
from urllib.parse import urlencode

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.transactions import Transactor
from harness.web import Web, web_port
from suites.logins import ADMIN, JSON_EVENTS, change, esctl, holds_everywhere, properties

HERE, DENIED, ELSEWHERE = "127.0.0.1", "127.0.0.2", "127.0.0.3"
HIDDEN_LAG, SHOWN_LAG = 7919, 4
# These numbers derive from the records of the hidden topic. Durations can have any value.
HIDDEN_COUNT = re.compile(r'(?<!_[mu]s")[:,\[]79(19|2\d)(\.0)?[,}\]]')


class Client(Web):
    """Connects from the loopback address `source`."""

    def __init__(self, port: int, user: str = "", source: str = HERE) -> None:
        super().__init__(port, login=(user, "pw") if user else None)
        self.user, self.source = user, source

    def connection(self) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(self.host, self.port, timeout=60, source_address=(self.source, 0))

    def metrics(self) -> str:
        return self.ask("GET", "/metrics").body.decode()


def acl(user: str, operation: str, kind: str, name: str, permission: str = "ALLOW", host: str = "*") -> dict[str, str]:
    return {"principal": f"User:{user}", "operation": operation, "resource_type": kind, "resource_name": name, "pattern_type": "LITERAL",
            "permission": permission, "host": host}


def enforce(cluster: Cluster, acls: list[dict[str, str]], *users: str) -> tuple[Client, str]:
    """Creates the users and turns ACLs on. Returns the administrator's client and the cluster's path in REST v3."""
    for user in ("root", *users):
        change(cluster[1], cluster.context, "create", user, *(["--administrator"] if user == "root" else []), password="pw")
        holds_everywhere(cluster.nodes, user, "pw")
    root = Client(web_port(cluster[1]), "root")
    base = "/v3/clusters/" + root.get("/v3/clusters")["data"][0]["cluster_id"]
    config = properties(cluster.context, "root", "pw")
    esctl(cluster.context, "--bootstrap", cluster[1].bootstrap, "--command-config", config, "config", "set", "kafka.rights=on")
    for node in cluster.nodes:
        eventually(lambda node=node: Web(web_port(node)).get("/api/session")["needs_login"], what="HTTP requires authentication")
    root.post(f"{base}/acls:batch", {"data": acls}, 201)
    return root, base


@test(timeout=120)
def rest_v3_has_all_acls_of_kafka(context: Context) -> None:
    cluster = Cluster(context, nodes=1, tuning=ADMIN + STEADY)
    cluster.start()
    acls = [acl("ann", "CREATE_TOKENS", "USER", "User:bob"), acl("ann", "DESCRIBE_TOKENS", "DELEGATION_TOKEN", "id"),
            acl("ann", "TWO_PHASE_COMMIT", "TRANSACTIONAL_ID", "t", host="10.0.0.0/8"), acl("", "READ", "TOPIC", "t") | {"principal": "Group:ops"}]
    root, base = enforce(cluster, acls)
    for one in acls:
        for method in ("GET", "DELETE"):
            found = root.ask(method, f"{base}/acls?{urlencode(one)}").json["data"]
            check_equal([{key: row[key] for key in one} for row in found], [one], f"{method} of an ACL")


# --- the route table ------------------------------------------------------------------------------------

# The value of a * in a route, by the part before it. Each walk replaces $topic, $group and $user.
STARS = {"topics": "$topic", "offsets": "$topic", "lags": "$topic", "assignments": "$topic", "groups": "$group", "consumer-groups": "$group",
         "consumers": "$group", "users": "$user", "instances": "one", "partitions": "0", "brokers": "1", "replicas": "1", "assets": "none.js",
         "configs": "retention.ms", "broker-configs": "log.retention.ms", "sso": "none", "login": "none", "nodes": "1",
         "mirrors": "none"}
PARTITION = {"topic": "$topic", "partition": 0}
NEW_ACL = acl("$user", "READ", "TOPIC", "$topic")
# The queries and bodies of routes, by a pattern for "METHOD path".
QUERIES = {"/api/proxy": ["page=http://localhost/"], "/api/slow-requests": ["", "topic=$topic"],
           "/api/history": ["", "minutes=10&top_groups=5", "minutes=10&group=$group", "topic=$topic", "group=$group"],
           "/api/groups": ["", "topic=$topic", "sort=-lag_events", "filter=$group"], "/api/topics": ["", "sort=-bytes", "filter=$topic"],
           "/stream/records": ["topic=$topic&from=earliest&until=end"], "/stream/search": ["topic=$topic"],
           "DELETE .*/acls": ["resource_name=$topic"], "partitions/./records": ["offset=0"], "instances/./records": ["timeout=0"]}
BODIES: dict[str, Any] = {
    "PUT /api/quotas": {"entity": {"user": "$user"}, "values": {}}, "PATCH /api/groups/.": {"muted": True},
    "/abort": {"transactional_id": "$user"},
    "POST /api/session": {"user": "$user", "password": "wrong"}, "PATCH /api/users/.": {"locked": True}, "/empty": {}, "/copy": {"name": "copy"},
    "/reset": {"topic": "$topic", "to": "start"}, "/(begin|finish)": {"page": "/"}, "POST .*/acls": NEW_ACL, "/acls:batch": {"data": [NEW_ACL]},
    "POST /v3.*/topics": {"topic_name": "$topic"}, "PATCH /v3.*": {"partitions_count": 9}, "PUT .*": {"value": "1000000"},
    ":alter": {"data": [{"name": "retention.ms", "value": "1000000"}]}, "POST /v3.*/records": {"value": {"data": 1}},
    "/records:batch": {"entries": [{"id": "1", "value": {"data": 1}}]}, "POST /topics/.*": {"records": [{"value": "AA=="}]},
    "POST /consumers/.": {"name": "one"}, "POST .*/subscription": {"topics": ["$topic"]},
    "POST .*/(assignments|beginning|end)|GET /consumers.*/offsets": {"partitions": [PARTITION]},
    "POST .*/(positions|offsets)": {"offsets": [PARTITION | {"offset": 0}]}}


def route_table() -> list[tuple[str, str]]:
    source = (Path(__file__).parents[3] / "src/http/routes.cpp").read_text()
    table = source.partition("kRoutes[] = {")[2].partition("};")[0]
    routes = re.findall(r'\{"([A-Z]+)",\s*"(\S+)",', table)
    check(0 < len(routes) == table.count("{"), "the test cannot parse the route table")
    routes.sort(key=lambda route: route == ("DELETE", "/consumers/*/instances/*"))  # the other routes need the instance
    return [*routes, ("GET", "/livez"), ("GET", "/readyz")]


def lookup(table: dict[str, Any], route: str) -> Any:
    return next((value for pattern, value in table.items() if re.search(f"({pattern})$", route)), None)


def walk(client: Client, base: str, **names: str) -> dict[str, tuple[int, str]]:
    """Returns the status and body of each request. In the bodies, the names that the request had are variables again."""
    responses = {}
    for method, pattern in route_table():
        route = f"{method} {pattern}"
        target = re.sub(r"([\w-]+)/\*", lambda part: f"{part[1]}/{STARS[part[1]]}", pattern.replace("/v3/clusters/*", base))
        body = lookup(BODIES, route)
        for query in lookup(QUERIES, route) or [""]:
            request = Template(f"{target}?{query} {'' if body is None else json.dumps(body)}")
            address, _, data = request.substitute(names).partition(" ")
            if pattern == "/stream/state":
                status, text = 200, json.dumps(next(client.events(address))[2], separators=(",", ":"))
            else:
                kind = "application/json" if data else "application/x-www-form-urlencoded"
                answer = client.ask(method, address, data.encode(), kind=kind, X_EventStreamCore_Console="1")
                status, text = answer.status, answer.body.decode(errors="replace")
            check(status not in (400, 405, 415, 422) and status < 500, f"add a valid request for {route} to QUERIES or BODIES: {status} {text}")
            for variable in request.get_identifiers():
                text = text.replace(names[variable], f"${variable}")
            responses[f"{route}?{query}"] = (status, text)
    return responses


def check_routes(client: Client, base: str) -> None:
    # Describe on the cluster allows ListGroups, DescribeAcls and the lists of users and denials, and shows the total of all records.
    open_to_operator = r"GET (/api/(users|refusals|state)|/stream/state|.*/acls)\?"
    shown = walk(client, base, topic="shown-topic", group="shown-group", user="root")
    for topic, group in (("{}-topic", "{}-group"), ("{}-topic", "shown-group"), ("shown-topic", "{}-group")):
        secret, absent = (walk(client, base, topic=topic.format(word), group=group.format(word), user=f"{word}-user")
                          for word in ("secret", "absent"))
        for route, (status, text) in secret.items():
            what, both = f"{client.user}, {route}", text + shown[route][1]
            check_equal(status, absent[route][0], f"{what}: the status for a hidden and a missing resource")
            if status >= 400 and "/api/session" not in route:  # a failed authentication has a random log id
                check_equal(text, absent[route][1], f"{what}: the error for a hidden and a missing resource")
            if client.user == "operator" and re.match(open_to_operator, route):
                continue
            if client.user == "operator" and re.search(r"groups\?", route):
                both = both.replace("secret-group", "")
            check("secret-" not in both and not HIDDEN_COUNT.search(both), f"{what} reveals a hidden resource: {both[:2000]}")


def values(client: Client, query: str, series: str) -> list[float]:
    return [value for value in client.get(f"/api/history?{query}")["series"][series] if value is not None]


def check_counts(clients: dict[str, Client]) -> None:
    for user, topics, groups in (("none", 0, 0), ("group", 0, 1), ("topic", 1, 0), ("describer", 1, 1), ("remote", 0, 0)):
        client, page = clients[user], clients[user].get("/api/topics")
        check_equal([page["total"], page["partitions"], client.get("/api/state")["topics"]], [topics] * 3, f"the topics of {user}")
        check_equal(client.get("/api/groups")["total"], groups, f"the consumer groups of {user}")
        check_equal(client.get("/api/groups?topic=secret-topic")["found"], 0, f"the readers of a hidden topic, for {user}")
    operator, describer, monitor = clients["operator"], clients["describer"], clients["monitor"]
    check(all(row["members"] is None for row in operator.get("/api/groups")["groups"]), "the operator sees member counts")
    order = [row["group"] for row in operator.get("/api/groups?sort=-lag_events")["groups"]]
    check_equal(order, sorted(order), "the order of consumer groups with hidden lag")
    check_equal(operator.get("/api/groups?topic=shown-topic")["found"], 0, "the readers of a topic, for the operator")
    check_equal([item for item in operator.get("/api/attention")["items"] if "group" in item], [], "the operator's lag warnings")
    check_equal([bool(values(each, "", "lag_ms")) for each in (operator, monitor)], [False, True], "the history of the total lag")
    for metric in ("esc_transactional_ids", "esc_consumer_group_members", "esc_consumer_group_lag_events"):
        check_equal([metric in each.metrics() for each in (operator, monitor)], [False, True], metric)
    check_equal(describer.get("/api/groups/shown-group")["lag_events"], SHOWN_LAG, "the lag on the visible topic")
    for client, sees in ((describer, False), (clients["topic"], True), (monitor, True)):
        topic = client.get("/api/topics/shown-topic")
        sizes = [topic["bytes"], topic["partitions"][0]["bytes"], client.get("/api/topics?filter=shown")["topics"][0]["bytes"],
                 values(client, "topic=shown-topic", "bytes")]
        check_equal([bool(size) for size in sizes], [sees] * 4, f"the size of a topic, for {client.user}")
        check_equal(topic["retention"], None, "the retention without DescribeConfigs")


@test(timeout=300)
def no_route_names_or_counts_a_hidden_resource(context: Context) -> None:
    cluster = Cluster(context, nodes=1, tuning=ADMIN + STEADY)
    cluster.start()
    web = Web(web_port(cluster[1]))
    for topic, records in (("shown-topic", SHOWN_LAG), ("secret-topic", HIDDEN_LAG + 1)):
        cluster.create_topic(topic, 1)
        web.post(f"/topics/{topic}", {"records": [{"value": 1}] * records}, kind=JSON_EVENTS)
    Transactor(cluster, "secret-transaction").init().send("shown-topic", [0], b"1")
    for group, topics in (("shown-group", ["shown-topic", "secret-topic"]), ("secret-group", ["shown-topic"])):
        web.post(f"/consumers/{group}", {"name": "one"})
        web.post(f"/consumers/{group}/instances/one/offsets", {"offsets": [{"topic": topic, "partition": 0, "offset": 0} for topic in topics]})
    everything = [("CLUSTER", "kafka-cluster"), ("TOPIC", "*"), ("GROUP", "*"), ("TRANSACTIONAL_ID", "*")]
    acls = [acl("operator", "DESCRIBE", *everything[0]), acl("group", "DESCRIBE", "GROUP", "shown-group"),
            acl("topic", "READ", "TOPIC", "shown-topic"),
            acl("describer", "DESCRIBE", "GROUP", "shown-group"), acl("describer", "DESCRIBE", "TOPIC", "shown-topic")]
    for resource in everything:
        acls += [acl("monitor", "DESCRIBE", *resource), acl("remote", "ALL", *resource), acl("remote", "ALL", *resource, "DENY", DENIED)]
    restricted = ("none", "operator", "group", "topic", "describer", "remote")
    root, base = enforce(cluster, acls, *restricted, "monitor", "secret-user")
    clients = {user: Client(web.port, user, DENIED) for user in (*restricted, "monitor")}
    eventually(lambda: HIDDEN_LAG + SHOWN_LAG in values(root, "group=shown-group", "lag_events") and values(root, "group=secret-group", "lag_events")
               and any(values(root, "topic=shown-topic", "bytes")) and "secret-topic" in root.metrics(), 90,
               what="the node has measured the hidden data")
    check_equal(Client(web.port, "remote").get("/api/topics")["total"], 2, "a response that is cached for the allowed address")
    check_counts(clients)
    check_equal(root.get("/api/refusals")["refusals"], [], "the denials that filtering has caused")
    control = walk(clients["monitor"], base, topic="shown-topic", group="shown-group", user="root")
    for route in ("GET /api/history?group=$group", "GET /api/groups/*?", "GET /api/topics?", "GET /api/attention?"):
        check(HIDDEN_COUNT.search(control[route][1]), f"the walk does not find the count in {route} for a user with permission")
    for user in restricted:
        check_routes(clients[user], base)


# --- the client's address -------------------------------------------------------------------------------


@test(timeout=240)
def acls_and_the_audit_log_use_the_address_of_the_client(context: Context) -> None:
    cluster = Cluster(context, tuning=ADMIN + STEADY + "[audit]\nlog = true\n")
    cluster.start()
    cluster.balance()
    ports = [web_port(node) for node in cluster.nodes]

    def logged(pattern: str) -> None:
        eventually(lambda: any(re.search(pattern, node.log()) for node in cluster.nodes), what=f"a log has {pattern}")

    anonymous = Client(ports[0], source=ELSEWHERE)
    anonymous.post(f"/v3/clusters/{anonymous.get('/v3/clusters')['data'][0]['cluster_id']}/topics", {"topic_name": "t", "partitions_count": 1}, 201)
    logged(f"audit .*principal=User:ANONYMOUS host={ELSEWHERE} name=t")
    cluster.end_offset("t", 0)
    root, _ = enforce(cluster, [acl("ann", "READ", "TOPIC", "t"), acl("ann", "READ", "GROUP", "g"),
                                acl("ann", "READ", "TOPIC", "t", "DENY", DENIED)], "ann")
    root.post("/topics/t", {"records": [{"value": "private"}] * 2}, kind=JSON_EVENTS)
    check_equal(Client(ports[0], "unknown", DENIED).ask("GET", "/topics").status, 401, "an unknown user")
    logged(f"login_failed .*{DENIED}")

    ann, denied = Client(ports[0], "ann"), Client(ports[0], "ann", DENIED)
    for target in ("/topics/t/partitions/0/records?offset=0", "/api/topics/t/events", "/stream/search?topic=t",
                   "/stream/records?topic=t&from=0&until=end"):
        eventually(lambda target=target: b"private" in ann.ask("GET", target, Accept=JSON_EVENTS).body, what=f"{target} from an allowed address")
        for headers in ({"X_Forwarded_For": HERE, "Forwarded": f"for={HERE}", "X_EventStreamCore_Relayed": "1"}, {"X_EventStreamCore_Client": HERE}):
            check(b"private" not in denied.ask("GET", target, Accept=JSON_EVENTS, **headers).body, f"{target} from the denied address")
    logged(f"audit .*result=refused principal=User:ann host={DENIED}")

    instance = "/consumers/g/instances/one"
    ann.post("/consumers/g", {"name": "one", "format": "json", "auto.offset.reset": "earliest"})
    Client(ports[1], "ann", DENIED).post(f"{instance}/offsets", {"offsets": [{"topic": "t", "partition": 0, "offset": 0}]}, 403)
    ann.post(f"{instance}/subscription", {"topics": ["t"]}, 204)
    check_equal(eventually(lambda: ann.get(f"{instance}/records?max_bytes=1"), what="a record")[0]["offset"], 0, "the first record")
    for port in ports[:2]:  # the second node relays the requests
        for method, target in (("GET", "/records"), ("GET", "/assignments"), ("DELETE", "")):
            check_equal(Client(port, "ann", DENIED).ask(method, instance + target).status, 403, f"{method} {target} from the denied address")
    moved = Client(ports[1], "ann", ELSEWHERE)
    check_equal(eventually(lambda: moved.get(f"{instance}/records"), what="a record")[0]["offset"], 1, "the next record, at another allowed address")
    check_equal(ann.ask("DELETE", instance).status, 204, "the consumer closes")


# --- a consumer's prefetched records --------------------------------------------------------------------


@test(timeout=120)
def a_consumer_gets_no_prefetched_record_after_its_acl_is_removed(context: Context) -> None:
    cluster = Cluster(context, nodes=1, tuning=ADMIN + STEADY)
    cluster.start()
    for topic in ("a", "b"):
        cluster.create_topic(topic, 1)
    read_a = acl("ann", "READ", "TOPIC", "a")
    root, base = enforce(cluster, [read_a, acl("ann", "DESCRIBE", "TOPIC", "a"), acl("ann", "READ", "TOPIC", "b"),
                                   acl("ann", "READ", "GROUP", "g")], "ann")
    root.post("/topics/a", {"records": [{"value": number} for number in range(3)]}, kind=JSON_EVENTS)
    ann, instance = Client(root.port, "ann"), "/consumers/g/instances/one"
    ann.post("/consumers/g", {"name": "one", "format": "json", "auto.offset.reset": "earliest", "auto.commit.enable": False})
    ann.post(f"{instance}/assignments", {"partitions": [{"topic": topic, "partition": 0} for topic in ("a", "b")]}, 204)
    check_equal(eventually(lambda: ann.get(f"{instance}/records?max_bytes=1"), what="a record")[0]["offset"], 0, "the first record")

    def poll() -> Any:
        response = ann.ask("GET", f"{instance}/records")
        return response.json if response.status == 200 else response.status

    check_equal(len(root.ask("DELETE", f"{base}/acls?{urlencode(read_a)}").json["data"]), 1, "the removed ACLs")
    check_equal(eventually(poll, what="a denial"), 403, "a poll while one of two topics is denied")
    root.post(f"{base}/acls", read_a, 201)
    records = eventually(lambda: found if isinstance(found := poll(), list) else None, what="records with the ACL restored")
    check_equal([record["offset"] for record in records], [1, 2], "the remaining records")
