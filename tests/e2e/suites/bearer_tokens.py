"""REST clients authenticate with bearer tokens, and get the ACLs of the token's user and groups."""

import json
import socket

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.server import Escd
from harness.web import Web, web_port
from suites.console_logins import CONSOLE, names
from suites.logins import ADMIN, JSON_EVENTS, change
from suites.tokens import AUDIENCE, ISSUER, SHORT, Key, start_with_file
from suites.user_groups import acl


def with_token(node: Escd, token: str) -> Web:
    web = Web(web_port(node))
    web.login = {"Authorization": f"Bearer {token}"}
    return web


def start_cluster(context: Context, oauth: str, nodes: int = 3) -> Cluster:
    """Group ops administers, group dev reads both topics, and group interns is denied the topic salaries."""
    kafka = "[kafka]\nlogin = true\nrights = 'on'\nadministrators = 'Group:ops'\n[audit]\nlog = true\n"
    cluster = Cluster(context, nodes=nodes, tuning=f"{ADMIN}{STEADY}{kafka}[oauth]\n{oauth}")
    for node in cluster.nodes:
        node.needs_login = True
    cluster.start().balance()
    for topic in ("orders", "salaries"):
        cluster.ask(lambda client, topic=topic: client.create_topic(topic, 1, replication=-1)["error_code"] in (0, 36) or None)
        cluster.end_offset(topic, 0)
    acl(context, cluster[1], "allow", "Group:dev", "consume", "--topic", "*", "--group", "*")
    acl(context, cluster[1], "deny", "Group:interns", "all", "--topic", "salaries")
    return cluster


@test(timeout=240)
def a_token_has_the_acls_of_its_groups_at_every_node(context: Context) -> None:
    key, file = Key(context.dir, "first"), context.dir / "keys.json"
    file.write_text(json.dumps({"keys": [key.jwk()]}))
    cluster = start_cluster(context, f"issuer = '{ISSUER}'\naudience = '{AUDIENCE}'\njwks_file = '{file}'\ngroups_claim = 'groups'\n")
    many = [f"é,{number}" if number < 10 else f"g-{number:04}" for number in range(998)]
    # All tokens have the same user, so a cache that ignored the groups would fail here.
    for groups, topics in ((["dev"], ["orders", "salaries"]), (["dev", *many, "interns"], ["orders"]), ([], [])):
        token = key.token("ann", groups=groups)
        for node in cluster.nodes:
            web = with_token(node, token)
            check_equal([sorted(web.get("/topics")), names(web)], [topics] * 2, f"the topics for {len(groups)} groups at node {node.number}")
            check_equal([web.ask("GET", page).status for page in ("/metrics", "/api/users")], [403, 403], "pages for administrators")
    root = with_token(cluster[2], key.token("olga", groups=["ops"]))
    check_equal([root.ask("GET", page).status for page in ("/metrics", "/api/users")], [200, 200], "the same pages for an administrator")
    root.post("/topics/orders", {"records": [{"value": "paid"}]}, kind=JSON_EVENTS)
    check(cluster[2].wait_log("audit act=login result=done principal=User:olga.*OAUTHBEARER Group:ops"), cluster[2].log_tail())

    token = key.token("ann", groups=["dev", *many])
    here, there = with_token(cluster[1], token), with_token(cluster[3], token)
    denied, = here.post("/topics/orders", {"records": [{"value": 1}]}, kind=JSON_EVENTS)["offsets"]
    check_equal([denied["offset"], denied["error_code"], cluster.end_offset("orders", 0)], [None, 1, 1], "a write without the ACL")
    here.post("/consumers/g", {"name": "one", "format": "json", "auto.offset.reset": "earliest"})
    there.post("/consumers/g/instances/one/subscription", {"topics": ["orders"]}, 204)
    records = "/consumers/g/instances/one/records"
    check_equal(with_token(cluster[3], key.token("ann")).ask("GET", records).status, 403, "the same user without the group")
    check_equal(eventually(lambda: there.get(records))[0]["value"], "paid", "a record that another node has relayed")

    change(cluster[1], context, "create", "ann", "--administrator", password="pw")
    for web in (here, there):
        eventually(lambda web=web: "a local user has that name" in web.ask("GET", "/topics").body.decode(), what="the token is locked out")


@test()
def an_invalid_token_is_rejected_logged_and_audited(context: Context) -> None:
    key = Key(context.dir, "first")
    node = start_with_file(context, key, "admin.listen=127.0.0.1:0", "audit.log=true")
    good = key.token("ann")
    cases = ((key.token("ann", -60), "has expired"), (key.token("ann", aud="mail"), "match oauth.audience"),
             (key.token("ann", iss="https://other.example"), "match oauth.issuer"), (key.token("ANONYMOUS"), "user name in the token"),
             (key.token("root").rpartition(".")[0] + "." + good.rpartition(".")[2], "signature"), ("opaque", "not a signed JWT"),
             (key.token("ann", more="x" * 13_000), "longer than 16 KiB"), (Key(context.dir, "other").token("ann"), "no RS256 key"))
    for token, cause in cases:
        response = with_token(node, token).ask("GET", "/topics")
        check(response.status == 401 and cause in response.json["message"], f"{cause}: {response}")
        check_equal(response.fields["www-authenticate"], 'Bearer realm="EventStreamCore", error="invalid_token"', "the challenge")
        for line in ("login_failed", "audit act=login result=refused"):
            check(node.wait_log(f"{line} .*{cause}"), f"no {line} with '{cause}': {node.log_tail()}")
        check(token not in node.log(), "the log has the token")
    check_equal(with_token(node, good).get("/api/session")["user"], "ann", "a valid token")
    check_equal(with_token(node, good).get("/api/session", **CONSOLE)["user"], None, "a token that a proxy adds to the console's requests")


@test()
def streams_end_when_their_token_expires(context: Context) -> None:
    key = Key(context.dir, "first")
    node = start_with_file(context, key, "admin.listen=127.0.0.1:0")
    lasting = with_token(node, key.token("ann"))
    lasting.post("/topics/t", {"records": [{"value": 0}]}, kind=JSON_EVENTS)
    target = f"/v3/clusters/{lasting.get('/v3/clusters')['data'][0]['cluster_id']}/topics/t/records"
    token, record = key.token("ann", SHORT), '{"value": {"data": 1}}'
    chunk = f"{len(record):x}\r\n{record}\r\n".encode()
    with socket.create_connection(("127.0.0.1", lasting.port), 60) as producer, producer.makefile() as responses:
        producer.sendall(f"POST {target} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\nContent-Type: application/json\r\n"
                         "Transfer-Encoding: chunked\r\n\r\n".encode() + chunk)
        codes = (json.loads(line)["error_code"] for line in responses if line.startswith("{"))
        check_equal(next(codes), 200, "a record while the token is valid")
        check(list(with_token(node, token).events("/stream/state")), "the live stream had no events before it ended")
        producer.sendall(chunk)
        check_equal(list(codes), [40101], "a record after the expiry")
    check_equal(lasting.get("/topics/t/partitions/0/offsets")["end_offset"], 2, "the stored records")
