"""Who logs in at the console, or by REST, does there what rules allow, and no more."""

import json
from typing import Any

from harness.browser import browser, check_accessible, page, picture
from harness.cases import Context, check, check_equal, eventually, test
from harness.web import Web, path, web_port
from suites.console import DESK, PHONE, command_of, fits
from suites.logins import JSON_EVENTS, LoginCluster, change, esctl, holds_everywhere, properties

PASSWORDS = {"root": "first", "ann": "second"}
ROOT, ANN = (("root", PASSWORDS["root"]), ("ann", PASSWORDS["ann"]))
CONSOLE = {"X_EventStreamCore_Console": "1"}


def start(context: Context) -> LoginCluster:
    """Root administers; ann may read what begins with ann-."""
    cluster = LoginCluster(context)
    cluster.start()
    for user, password in PASSWORDS.items():
        change(cluster[1], context, "create", user, *(["--administrator"] if user == "root" else []), password=password)
        holds_everywhere(cluster.nodes, user, password)
    for topic in ("ann-orders", "secrets"):
        cluster.create(topic)
    config = properties(context, "root", PASSWORDS["root"], authority=cluster.files["ca"])
    as_root = ["--bootstrap", cluster.secure_bootstrap, "--command-config", config]
    esctl(context, *as_root, "acl", "allow", "ann", "read", "--topic", "ann-*", "--group", "ann-*")
    esctl(context, *as_root, "config", "set", "kafka.authorization=on")
    return cluster


def names(web: Web, **fields: str) -> list[str]:
    return [topic["name"] for topic in web.get("/api/topics", **fields)["topics"]]


@test(timeout=240)
def rest_gives_what_the_user_may_have(context: Context) -> None:
    cluster = start(context)
    port = web_port(cluster[1])
    stranger, ann, root = Web(port), Web(port, login=ANN), Web(port, login=ROOT)

    check_equal({target: stranger.ask("GET", target).status for target in ("/", "/livez", "/readyz", "/api/session")},
                {"/": 200, "/livez": 200, "/readyz": 200, "/api/session": 200}, "what is open")
    for target in ("/metrics", "/api/state", "/topics", "/v3/clusters", "/stream/state"):
        refused = stranger.ask("GET", target)
        check_equal(refused.status, 401, f"{target} without a login")
        check(refused.fields["www-authenticate"].startswith("Basic "), "programs are told how to log in")
    refused = Web(port, login=("ann", "guess")).ask("GET", "/topics")
    check_equal(refused.status, 401, "a wrong password")
    number = refused.json["message"].split()[-1]
    check(any(f"number={number}" in node.log() for node in cluster.nodes), f"no log has the cause: {refused.json}")

    eventually(lambda: names(ann) == ["ann-orders"], what="ann sees only what she may")
    check_equal(names(root), ["ann-orders", "secrets"], "what root sees")
    check("need the Describe permission" in ann.get("/api/state")["sentence"], "ann is told how the cluster is")
    pages = {"attention": 200, "history": 403, "history?topic=ann-orders": 200, "topics/ann-orders": 200, "groups": 200}
    check_equal({each: ann.ask("GET", f"/api/{each}").status for each in pages}, pages, "what the console asks for by itself")
    config = properties(context, *ANN, authority=cluster.files["ca"])
    check("ann-orders" in esctl(context, "--bootstrap", cluster.secure_bootstrap, "--command-config", config, "topic", "list"), "ann's list")
    check_equal(root.get("/api/refusals")["refusals"], [], "refusals of one who has only looked")
    topics = path("v3", "clusters", root.get("/v3/clusters")["data"][0]["cluster_id"], "topics")
    check_equal(ann.ask("DELETE", f"{topics}/ann-orders").status, 403, "ann may not delete")
    lacked = ["User:ann", "DELETE", "TOPIC", "ann-orders"]
    eventually(lambda: lacked in [[each[name] for name in ("principal", "operation", "resource_type", "resource_name")]
                                  for each in root.get("/api/refusals")["refusals"]], what="root sees what ann lacked")
    check_equal([web.ask("GET", "/metrics").status for web in (ann, root)], [403, 200], "/metrics needs the right to describe the cluster")
    check_equal(ann.ask("GET", "/api/users").status, 403, "ann does not see the users")
    rules = root.get(topics.replace("/topics", "/acls"))["data"]
    check_equal(sorted((rule["principal"], rule["operation"], rule["resource_type"], rule["pattern_type"], rule["resource_name"]) for rule in rules),
                [("User:ann", "READ", kind, "PREFIXED", "ann-") for kind in ("GROUP", "TOPIC")], "rules by REST v3")
    slip = root.ask("DELETE", topics.replace("/topics", "/acls?principal=User:ann&topic=ann-orders"))
    check_equal(slip.status, 400, "a parameter that is unknown would let all rules of ann go")
    config = properties(context, *ROOT, authority=cluster.files["ca"])
    esctl(context, "--bootstrap", cluster.secure_bootstrap, "--command-config", config, "config", "set", "kafka.authorization=observe")
    eventually(lambda: b"esc_consumer_group_members" in ann.ask("GET", "/metrics").body, what="ACLs that are not enforced hide no metrics")


@test(timeout=240)
def a_session_counts_at_every_node_and_ends_with_the_user(context: Context) -> None:
    cluster = start(context)
    webs = [Web(web_port(node)) for node in cluster.nodes]
    login = {"user": "ann", "password": PASSWORDS["ann"]}
    check_equal(webs[0].ask("POST", "/api/session", login).status, 403, "a page of others cannot log anybody in")
    answer = webs[0].ask("POST", "/api/session", login, **CONSOLE)
    check_equal(answer.status, 204, f"a login: {answer.body!r}")
    cookie = answer.fields["set-cookie"]
    check(cookie.endswith("; HttpOnly; SameSite=Strict"), f"the cookie is open to others: {cookie}")
    proxy = {"X_Forwarded_Proto": "https", "X_Forwarded_Prefix": "/events"}
    behind = webs[0].ask("POST", "/api/session", login, **CONSOLE, **proxy).fields["set-cookie"]
    check(behind.startswith("__Secure-") and "; Path=/events;" in behind and behind.endswith("; Secure"), f"behind a proxy with TLS: {behind}")
    check_equal(webs[1].get("/api/session", Cookie=behind.partition(";")[0], **proxy)["user"], "ann", "who comes through the proxy")
    session = cookie.partition(";")[0]
    for web in webs:
        check_equal(web.get("/api/session", Cookie=session)["user"], "ann", "who it is")
        check_equal(names(web, Cookie=session), ["ann-orders"], "what ann sees")
    body = {"name": "one", "format": "binary"}
    check_equal(webs[1].ask("POST", "/consumers/ann-readers", body, Cookie=session).status, 403, "a cookie alone changes nothing")

    stream = webs[2].events("/stream/state", Cookie=session)
    next(stream)
    change(cluster[1], context, "alter", "ann", "--lock")
    check(all(event == "state" for event, _, _ in stream), "the stream ends")
    for web in webs:
        eventually(lambda web=web: web.ask("GET", "/api/topics", Cookie=session).status == 401, what="the session is over")


def log_in(opened: Any, user: str, password: str) -> None:
    opened.get_by_label("User").fill(user)
    opened.get_by_label("Password").fill(password)
    opened.get_by_role("button", name="Log in").click()


@test(timeout=300)
def an_ordinary_user_sees_her_topics_and_groups_and_is_told_nothing_wrong(context: Context) -> None:
    cluster = start(context)
    port = web_port(cluster[1])
    root, place = Web(port, login=ROOT), {"topic": "ann-orders", "partition": 0}
    root.post("/topics/ann-orders", {"records": [{"value": 1}, {"value": 2}]}, kind=JSON_EVENTS)
    for group in ("ann-readers", "others"):
        root.post(f"/consumers/{group}", {"name": "one"})
        root.post(f"/consumers/{group}/instances/one/assignments", {"partitions": [place]}, 204)
        root.post(f"/consumers/{group}/instances/one/offsets", {"offsets": [place | {"offset": 0}]})
    with browser() as running, page(running, f"http://127.0.0.1:{port}", viewport=DESK) as opened:
        log_in(opened, *ANN)
        opened.get_by_text("You need the Describe permission on the cluster").wait_for()
        picture(context, opened, "overview")
        opened.get_by_role("link", name="consumer groups", exact=True).click()
        opened.get_by_role("heading", name="Consumer groups", level=1).wait_for()
        opened.get_by_role("link", name="ann-readers").wait_for()
        check_equal(opened.get_by_role("link", name="others").count(), 0, "groups of others")
        opened.get_by_role("link", name="Topics", exact=True).click()
        opened.get_by_role("link", name="ann-orders").click()
        opened.get_by_role("link", name="ann-readers").wait_for()   # who reads it
        picture(context, opened, "topic")
        opened.get_by_role("link", name="Nodes").click()
        opened.get_by_text("You need the Describe permission on the cluster").wait_for()
        check_equal(opened.get_by_text("No node is reachable.").count(), 0, "what is not so")
    check_equal(root.get("/api/refusals")["refusals"], [], "refusals of one who has only looked")


@test(timeout=300)
def an_administrator_locks_a_user_out_and_gives_rights_on_the_page(context: Context) -> None:
    cluster = start(context)
    port = web_port(cluster[1])
    if b"built without its console" in Web(port).ask("GET", "/").body:
        context.skip("escd was built without Node.js")
    address = f"http://127.0.0.1:{port}"
    with browser() as running:
        with page(running, address, viewport=DESK) as opened:
            opened.get_by_role("heading", name="Log in").wait_for()
            check_accessible(opened)
            picture(context, opened, "log-in")
            log_in(opened, "root", "guess")
            opened.get_by_text("the cause is in the server log under number").wait_for()
            log_in(opened, "root", PASSWORDS["root"])
            opened.get_by_text("Healthy. 3 of 3 nodes are up; the cluster tolerates one failure.").wait_for()

            opened.get_by_role("link", name="Access").click()
            opened.get_by_text("ACLs: enforced", exact=True).wait_for()
            opened.get_by_role("cell", name="topic ann-*").wait_for()
            check_accessible(opened)
            picture(context, opened, "access")
            opened.get_by_role("button", name="Add ACL").click()
            dialog = opened.get_by_role("dialog")
            dialog.get_by_label("User").fill("ann")
            dialog.get_by_label("Operation").select_option("produce")
            dialog.get_by_label("Topic").fill("secrets")
            check("acl allow ann produce --topic secrets" in command_of(dialog), "the command that does the same")
            dialog.get_by_role("button", name="Add ACL").click()
            opened.get_by_role("cell", name="topic secrets").wait_for()
            eventually(lambda: names(Web(port, login=ANN)) == ["ann-orders", "secrets"], what="the right holds")

            row = opened.get_by_role("row").filter(has_text="active").filter(has_text="ann")
            row.get_by_role("button", name="Lock").click()
            check("user alter ann --lock" in command_of(dialog), "the command that does the same")
            dialog.get_by_role("button", name="Lock").click()
            opened.get_by_role("cell").get_by_text("Locked", exact=True).wait_for()
            eventually(lambda: Web(port, login=ANN).ask("GET", "/topics").status == 401, what="ann is locked out")
            opened.get_by_role("button", name="Log out").click()
            opened.get_by_role("heading", name="Log in").wait_for()
        with page(running, address, viewport=PHONE, color_scheme="dark") as opened:
            fits(opened)
            log_in(opened, "root", PASSWORDS["root"])
            opened.get_by_role("button", name="Menu").click()
            opened.get_by_role("link", name="Access").click()
            opened.get_by_role("cell").get_by_text("Locked", exact=True).wait_for()
            fits(opened)
            picture(context, opened, "access-phone")
    told = json.loads(esctl(context, "--output", "json", "user", "--socket", cluster[2].own_socket, "list"))
    check_equal([user["locked"] for user in told["users"] if user["user"] == "ann"], [True], "as esctl tells it")
