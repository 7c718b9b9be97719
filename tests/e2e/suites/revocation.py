"""A replaced password and a session after its logout stop working, on every node and after a restart."""

from harness.cases import Context, check, check_equal, eventually, test
from harness.programs import kafka_tool
from harness.server import Escd
from harness.web import Web, web_port
from suites.console_logins import CONSOLE, PASSWORDS, start
from suites.logins import MECHANISMS, change, esctl, properties, run


def check_new_password_ends_the_old(context: Context, server: Escd, user: str, old: str) -> None:
    """Changes the password of the user to `new`. The administrator `root` has the password `old`."""
    run([*kafka_tool("ConfigCommand"), "--bootstrap-server", server.bootstrap, "--command-config", properties(context, "root", "old"),
         "--entity-type", "users", "--entity-name", user, "--alter", "--add-config", "SCRAM-SHA-512=[password=new]"])
    for mechanism in MECHANISMS:
        for password in (old, "new"):
            esctl(context, "--bootstrap", server.bootstrap, "--command-config", properties(context, user, password, mechanism), "topic", "list",
                  succeeds=password == "new" and mechanism != "SCRAM-SHA-256")


@test(timeout=180)
def kafka_configs_ends_a_password_of_esctl_for_all_mechanisms(context: Context) -> None:
    server = context.start("--set", "kafka.login=true", "--set", "admin.listen=127.0.0.1:0")
    change(server, context, "create", "root", "--administrator", password="old")
    change(server, context, "create", "ann", password="old")
    check_new_password_ends_the_old(context, server, "ann", "old")
    check_equal([Web(web_port(server), login=("ann", password)).ask("GET", "/topics").status for password in ("old", "new")], [401, 200], "HTTP")


@test(timeout=240)
def logging_out_ends_one_session_on_every_node(context: Context) -> None:
    cluster = start(context)
    webs = [Web(web_port(node)) for node in cluster.nodes]

    def log_in() -> str:
        return webs[0].ask("POST", "/api/session", {"user": "ann", "password": PASSWORDS["ann"]}, **CONSOLE).fields["set-cookie"].partition(";")[0]

    def check_only_the_other_works() -> None:
        for web in (Web(web_port(node)) for node in cluster.nodes):
            eventually(lambda web=web: [web.ask("GET", "/api/topics", Cookie=each).status for each in (ended, other)] == [401, 200], 30,
                       what="one session has ended, and the other one works")

    ended, other = log_in(), log_in()
    stream = webs[2].events("/stream/state", Cookie=ended)
    next(stream)
    response = webs[1].ask("DELETE", "/api/session", Cookie=ended, **CONSOLE)
    check(response.status == 204 and "Max-Age=0" in response.fields["set-cookie"], f"the logout: {response.status} {response.body!r}")
    check_equal(webs[1].ask("GET", "/api/topics", Cookie=ended).status, 401, "a copy of the cookie, at the same node")
    check(all(event == "state" for event, _, _ in stream), "the stream ends")
    check_only_the_other_works()
    check_equal(webs[0].ask("DELETE", "/api/session", Cookie=ended, **CONSOLE).status, 204, "a second logout")
    cluster.stop_all()
    cluster.start()
    check_only_the_other_works()


@test(timeout=120)
def a_node_with_logouts_and_no_users_restarts(context: Context) -> None:
    settings = ("--set", "kafka.login=true", "--set", "admin.listen=127.0.0.1:0")
    server = context.start(*settings)
    change(server, context, "create", "ann", password="secret")
    web = Web(web_port(server))
    session = web.ask("POST", "/api/session", {"user": "ann", "password": "secret"}, **CONSOLE).fields["set-cookie"].partition(";")[0]
    check_equal(web.ask("DELETE", "/api/session", Cookie=session, **CONSOLE).status, 204, "the logout")
    change(server, context, "delete", "ann")
    check_equal(server.stop(), 0, "the exit code")
    server.start(*settings)
    change(server, context, "create", "bob", password="secret")
