"""ACLs and the administrator role for Group: principals, whose members come from the catalog or from a token."""

import json
import ssl

from harness import records as rec
from harness.acl_requests import HEARTBEAT
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.protocol import RawClient, fetch_body
from harness.server import Escd, free_ports, run_to_end
from harness.web import Web, web_port
from suites.logins import ADMIN, LOGIN_FAILED, change, esctl, holds_everywhere, properties
from suites.rights import OK, TOPIC_REFUSED, switch_on
from suites.secure import make_certificate
from suites.tokens import Key, bring, code_for, start_with_file
from suites.user_import import ALLOW, DENY, create_acls

CLUSTER_REFUSED = 31


def acl(context: Context, node: Escd, *words: str) -> str:
    return esctl(context, "acl", "--socket", node.own_socket, *words)


def read_code(client: RawClient, topic: str) -> int:
    return int(client.fetch(topic, 0, 0, max_wait_ms=0)["error_code"])


def topics_of(client: RawClient) -> list[str]:
    return sorted(topic["name"] for topic in client.metadata(None)["topics"] if not topic["name"].startswith("__"))


def member(node: Escd, user: str) -> RawClient:
    client = RawClient(node.port)
    check_equal(client.log_in(user, "pw"), OK, f"{user} authenticates")
    return client


@test(timeout=180)
def local_users_get_and_lose_the_acls_of_their_groups_on_all_nodes(context: Context) -> None:
    cluster = Cluster(context, tuning=ADMIN + STEADY).start()
    cluster.balance()
    for topic in ("orders", "salaries"):
        cluster.create_topic(topic, 1)
    change(cluster[1], context, "create", "root", "--administrator", password="pw")
    change(cluster[2], context, "create", "ann", "--add-group", "dev", "--add-group", "Group:CN=All Staff,DC=example", password="pw")
    change(cluster[3], context, "create", "dev", password="pw")
    holds_everywhere(cluster.nodes, "dev", "pw")
    acl(context, cluster[1], "allow", "Group:dev", "read", "--topic", "*")
    acl(context, cluster[1], "deny", "Group:interns", "all", "--topic", "sal*")
    esctl(context, "config", "set", "kafka.rights=on", "--socket", cluster[1].own_socket)
    for node in cluster.nodes:
        node.needs_login = True

    def sees(user: str, *topics: str) -> None:
        for node in cluster.nodes:
            with member(node, user) as client:
                check_equal(topics_of(client), list(topics), f"the topics of {user} at node {node.number}")
            web = Web(web_port(node), login=(user, "pw"))

            def shown(web: Web = web) -> list[list[str]]:
                pages = (web.ask("GET", page).body.decode() for page in ("/topics", "/api/topics"))
                return [[topic for topic in ("orders", "salaries") if topic in page] for page in pages]

            eventually(lambda shown=shown: shown() == [list(topics)] * 2, what=f"HTTP shows {topics} to {user}")

    sees("ann", "orders", "salaries")
    sees("dev")  # a user is no member of the group with its name
    connections = [member(node, "ann") for node in cluster.nodes]
    change(cluster[3], context, "alter", "ann", "--add-group", "interns")
    for connection in connections:
        check(connection.closed_by_server(), "a connection has outlived the change of its groups")
    sees("ann", "orders")
    listed = json.loads(acl(context, cluster[2], "list", "--user", "ann", "--output", "json"))["rules"]
    check_equal([each["user"] for each in listed], ["Group:dev", "Group:interns"], "the ACLs that apply to ann")

    cluster.stop_all()
    cluster.start()
    holds_everywhere(cluster.nodes, "ann", "pw")
    groups = ["CN=All Staff,DC=example", "dev", "interns"]
    check_equal(json.loads(change(cluster[2], context, "list", "--output", "json"))["users"][0]["groups"], groups, "groups after a restart")
    check_equal(Web(web_port(cluster[1]), login=("root", "pw")).get("/api/users")["users"][0]["groups"], groups, "groups in the console")
    change(cluster[1], context, "alter", "ann", "--remove-group", "dev")
    sees("ann")


@test()
def a_token_gives_its_groups_until_the_client_authenticates_again(context: Context) -> None:
    key = Key(context.dir, "first")
    server = start_with_file(context, key, "oauth.groups_claim=realm_access.roles", "kafka.administrators=Group:sre", "audit.log=true")
    server.needs_login = True
    with server.connect() as client:
        for topic in ("orders-eu", "orders-us"):
            client.create_topic(topic)
        ids = {client.topic_id(topic): topic for topic in ("orders-eu", "orders-us")}
    switch_on(server)  # without a local administrator
    for region in ("eu", "us"):
        acl(context, server, "allow", f"Group:{region}", "all", "--topic", f"orders-{region}", "--group", "g")

    def bearer(*roles: str, client: RawClient | None = None) -> RawClient:
        client = client or RawClient(server.port)
        check_equal(bring(client, key.token("ann", realm_access={"roles": roles}))[0], OK, f"a token with {roles}")
        return client

    def assigned(client: RawClient, name: str) -> list[str]:
        join = {**HEARTBEAT, "group_id": "g", "member_id": name, "subscribed_topic_regex": "orders-.*"}
        found = eventually(lambda: (client.call("ConsumerGroupHeartbeat", 1, join).get("assignment") or {}).get("topic_partitions"))
        return [ids[each["topic_id"]] for each in found]

    with bearer("eu") as eu, bearer("us") as us:
        check_equal((topics_of(eu), topics_of(us)), (["orders-eu"], ["orders-us"]), "the topics of two tokens of one user")
        check_equal([eu.produce(topic, 0, rec.batch_of([b"x"]))["error_code"] for topic in ids.values()], [OK, TOPIC_REFUSED], "Produce")
        check_equal((assigned(eu, "eu"), assigned(us, "us")), (["orders-eu"], ["orders-us"]), "subscriptions by one pattern")
        bearer("us", client=eu)
        check_equal((read_code(eu, "orders-eu"), read_code(eu, "orders-us")), (TOPIC_REFUSED, OK), "Fetch with the next token")

        us.send("Fetch", 11, fetch_body("orders-us", 0, 0, max_wait_ms=60000))
        acl(context, server, "remove", "Group:us", "all", "--topic", "orders-us")
        with bearer("sre") as administrator:
            administrator.produce("orders-us", 0, rec.batch_of([b"secret"]))
            check_equal(create_acls(administrator, (ALLOW, "User:bob", "*", "t")), [OK], "an administrator by its group")
        check_equal(us.receive()["topics"][0]["partitions"][0]["error_code"], TOPIC_REFUSED, "a waiting Fetch after the ACL is removed")
        check_equal(create_acls(us, (ALLOW, "User:ann", "*", "t")), [CLUSTER_REFUSED], "CreateAcls by another group")
    check("no_users" not in server.log(), "the node asks for a local administrator")
    check(server.wait_log('act=login .*detail="OAUTHBEARER Group:sre"'), f"the audit names no groups: {server.log_tail()}")
    check_equal(code_for(server, key.token("ann", realm_access={"roles": {"eu": True}})), LOGIN_FAILED, "a token with unreadable groups")
    check(server.wait_log("login_failed .*oauth.groups_claim"), f"the log has no cause: {server.log_tail()}")


@test()
def a_group_makes_local_and_certificate_users_administrators(context: Context) -> None:
    files, own = make_certificate(context.dir), make_certificate(context.dir, "client")
    port = free_ports(1)[0]
    keys = [f"tls.certificate_file={files['certificate']}", f"tls.key_file={files['key']}", f"tls.client_ca_file={own['ca']}",
            "tls.principal_rules=RULE:^.*$/ann/", f"kafka.listeners=tls=127.0.0.1:{port}/tls/certificates=require", "kafka.rights=on",
            "kafka.administrators=Group:ops; Group:sre"]
    server = context.start(*(f"--set={key}" for key in keys))

    def by_certificate() -> RawClient:
        tls = ssl.create_default_context(cafile=files["ca"])
        tls.load_cert_chain(own["certificate"], own["key"])
        client = RawClient(port)
        client.socket = tls.wrap_socket(client.socket, server_hostname="127.0.0.1")
        return client

    def administers(client: RawClient) -> bool:
        return create_acls(client, (DENY, "User:bob", "*", "t")) == [OK]

    with by_certificate() as client:
        check(not administers(client), "a certificate without a user is an administrator")
        change(server, context, "create", "ann", "--add-group", "sre", password="pw")
        check(client.closed_by_server(), "the connection has outlived the change of its groups")
    with by_certificate() as client:
        check(administers(client), "the certificate lacks the role of its user's group")
    ann = ["--bootstrap", server.bootstrap, "--command-config", properties(context, "ann", "pw")]
    esctl(context, *ann, "user", "create", "bob", "--generate")
    check("still an administrator" in change(server, context, "alter", "ann", "--no-administrator"), "esctl hides that the role remains")
    change(server, context, "alter", "ann", "--remove-group", "sre")
    check("only an administrator" in esctl(context, *ann, "user", "alter", "ann", "--add-group", "ops", succeeds=False), "a user joins by itself")


@test()
def wrong_groups_are_rejected_and_change_nothing(context: Context) -> None:
    server = context.start()
    hundred = [f"--add-group={number:0255}" for number in range(100)]
    change(server, context, "create", "ann", *hundred, password="pw")
    before = change(server, context, "list")
    for group, reason in (("one more", "most 100 user groups"), ("*", "User:* means all users"), ("g" * 256, "1 to 255 bytes"), ("a\tb", "control")):
        said = esctl(context, "user", "--socket", server.own_socket, "alter", "ann", "--lock", "--add-group", group, succeeds=False)
        check(reason in said, f"{group!r}: {said}")
    check_equal(change(server, context, "list"), before, "the users after rejected changes")
    for value, reason in (("User:ann", "esctl user alter"), ("Group:a,Group:b", "semicolons")):
        code, out, errors = run_to_end(context.escd, "--data", str(context.dir / "none"), f"--set=kafka.administrators={value}", "--check-config")
        check(code != OK and reason in out + errors, f"{value}: exit code {code}: {out}{errors}")
