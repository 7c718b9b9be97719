"""Users log in: with stock clients, over TLS and without; what changes about a user holds at once, on every node, and stays."""

import json
import re
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness.cases import Context, Skip, check, check_equal, eventually, test
from harness.cluster import STEADY, Load, Node
from harness.programs import go_program, kafka_tool, node_program, python_program
from harness.protocol import ProtocolError, RawClient
from harness.server import Escd, run_to_end
from harness.web import Web, web_port
from suites.kafka_tools import shows
from suites.secure import SecureCluster, kcat

MECHANISMS = ["SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"]
OK, DEGRADED = 0, 10
LOGIN_FAILED = 58
WRITTEN = "written after a login"
# Clients name it in words of their own, or give the server's.
TELLS_OF_A_REFUSAL = re.compile(r"authenticat|login failed", re.IGNORECASE)
ADMIN = "[admin]\nlisten = '127.0.0.1:0'\n"
QUICK = "[tuning.consumer_groups]\ninitial_rebalance_delay_ms = 100\n"
JSON_EVENTS = "application/vnd.kafka.json.v2+json"


class LoginCluster(SecureCluster):
    """Each of a node's two listeners needs a login. The tests themselves come in by the nodes' own sockets."""

    def __init__(self, context: Context) -> None:
        super().__init__(context, tuning=ADMIN + STEADY + QUICK)

    def configure(self, node: Node, *arguments: Any, **options: Any) -> None:
        super().configure(node, *arguments, **options)
        node.needs_login = True
        text = node.config.read_text().replace("[kafka]\n", "[kafka]\nlogin = true\n")
        node.config.write_text(text.replace("tls = true }", "tls = true, login = true }"))

    def start(self, timeout: int = 30) -> LoginCluster:
        """A change of a user takes six seconds when the leader of group 0 hands over meanwhile."""
        super().start(timeout)
        self.balance()
        return self

    def create(self, topic: str, partitions: int = 1) -> None:
        self.ask(lambda client: client.create_topic(topic, partitions, replication=-1)["error_code"] in (0, 36) or None)
        for partition in range(partitions):
            self.end_offset(topic, partition)


# --- users ----------------------------------------------------------------------------------------------


def esctl(context: Context, *arguments: str, succeeds: bool = True) -> str:
    """What it says."""
    code, out, errors = run_to_end(context.esctl, *arguments)
    check((code == OK) == succeeds, f"esctl {' '.join(arguments)}: exit code {code}: {out}{errors}")
    return str(out + errors)


def change(node: Escd, context: Context, *arguments: str, password: str | None = None) -> str:
    """`esctl user` on the node's machine."""
    if password is not None:
        file = context.dir / "password"
        file.write_text(password + "\n")
        file.chmod(0o600)
        arguments = (*arguments, "--password-file", str(file))
    return esctl(context, "user", "--socket", node.own_socket, *arguments)


def login_code(node: Escd, user: str, password: str) -> int | None:
    """None: the node could not judge."""
    try:
        with RawClient(node.port) as client:
            return int(client.log_in(user, password))
    except (OSError, ProtocolError):
        return None


def holds_everywhere(nodes: list[Node], user: str, password: str, code: int = OK) -> None:
    """A follower hears of a change a moment later than the leader, with its next request."""
    for node in nodes:
        eventually(lambda node=node: login_code(node, user, password) == code, what=f"{code} for {user} at node {node.number}")


def properties(context: Context, user: str, password: str, mechanism: str = "SCRAM-SHA-512", authority: str = "") -> str:
    """A file for Kafka's Java tools, and for ours. Over TLS where the authority is named."""
    module = "plain.PlainLoginModule" if mechanism == "PLAIN" else "scram.ScramLoginModule"
    name, secret = (json.dumps(text, ensure_ascii=False) for text in (user, password))
    settings = {"security.protocol": "SASL_SSL" if authority else "SASL_PLAINTEXT", "sasl.mechanism": mechanism,
                "sasl.jaas.config": f"org.apache.kafka.common.security.{module} required username={name} password={secret};"}
    if authority:
        settings |= {"ssl.truststore.type": "PEM", "ssl.truststore.location": authority}
    file = context.dir / f"{user}.properties"
    file.write_text("".join(f"{key}={json.dumps(value)[1:-1]}\n" for key, value in settings.items()))
    file.chmod(0o600)
    return str(file)


# --- clients --------------------------------------------------------------------------------------------


def run(command: list[str], text: str = "") -> str:
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=90, check=False)
    check_equal(done.returncode, 0, f"{' '.join(command)}: {done.stdout[-500:]}{done.stderr[-1000:]}")
    return done.stdout


def wait_for_refusal(context: Context, name: str, command: list[str], refusal: re.Pattern[str] = TELLS_OF_A_REFUSAL) -> None:
    """Many clients dial for ever: what counts is what they say meanwhile."""
    told = context.dir / f"told to {name}"
    with open(told, "wb") as output:
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    try:
        eventually(lambda: refusal.search(told.read_text(errors="replace")) or process.poll() is not None, 60,
                   what=f"{name} says why it is refused")
    finally:
        process.kill()
        process.wait()
    said = told.read_text(errors="replace")
    check(refusal.search(said), f"{name} does not say why it is refused: {said[-1000:]}")
    check(WRITTEN not in said, f"{name} has written although it is refused")


def kcat_settings(cluster: SecureCluster, mechanism: str, user: str, password: str) -> list[str]:
    settings = {"security.protocol": "sasl_ssl", "ssl.ca.location": cluster.files["ca"], "sasl.mechanism": mechanism,
                "sasl.username": user, "sasl.password": password}
    return ["-b", cluster.secure_bootstrap, *(word for key, value in settings.items() for word in ("-X", f"{key}={value}"))]


# They take BOOTSTRAP TOPIC CA MECHANISM USER PASSWORD, write an event and print what they read.
PROGRAMS: dict[str, Callable[[], list[str]]] = {
    "confluent-kafka": lambda: [*python_program("log_in.py"), "confluent-kafka"],
    "aiokafka": lambda: [*python_program("log_in.py"), "aiokafka"],
    "kafka-python": lambda: [*python_program("log_in.py"), "kafka-python"],
    "franz-go": lambda: [*go_program("franz-go"), "login"],
    "kafkajs": lambda: [*node_program("login.mjs"), "kafkajs"],
}


def use_java(context: Context, cluster: SecureCluster, mechanism: str, user: str, password: str) -> None:
    """The Java client, as Kafka's own console tools use it."""
    config = ["--command-config", properties(context, user, password, mechanism, cluster.files["ca"])]
    where = ["--bootstrap-server", cluster.secure_bootstrap, "--topic", "java"]
    run([*kafka_tool("ConsoleProducer"), *where, *config], WRITTEN + "\n")
    told = run([*kafka_tool("consumer.ConsoleConsumer"), *where, *config, "--from-beginning", "--max-messages", "1"])
    check_equal(told.strip(), WRITTEN, f"what Java reads after a login by {mechanism}")


@test(timeout=300)
def stock_clients_log_in(context: Context) -> None:
    cluster, (user, password) = LoginCluster(context), ("alice", "open sesame")
    cluster.start()
    change(cluster[1], context, "create", user, password=password)
    holds_everywhere(cluster.nodes, user, password)
    for topic in ("java", "kcat", *PROGRAMS):
        cluster.create(topic)
    missing = []
    for name, program in PROGRAMS.items():
        try:
            command = [*program(), cluster.secure_bootstrap, name, cluster.files["ca"]]
        except Skip as reason:
            missing.append(f"{name}: {reason}")
            continue
        for mechanism in context.sample(MECHANISMS, 2):
            check_equal(run([*command, mechanism, user, password]).strip(), WRITTEN, f"what {name} reads after a login by {mechanism}")
        wait_for_refusal(context, name, [*command, MECHANISMS[0], user, "open barley"])
    for mechanism in MECHANISMS:
        settings = kcat_settings(cluster, mechanism, user, password)
        done = kcat("-P", *settings, "-t", "kcat", text=f"{mechanism}\n".encode())
        check_equal(done.returncode, 0, f"kcat writes after a login by {mechanism}: {done.stderr.decode()}")
    done = kcat("-C", *settings, "-t", "kcat", "-o", "beginning", "-e", "-q")
    check_equal(done.stdout.decode().split(), MECHANISMS, f"what kcat reads: {done.stderr.decode()}")
    wait_for_refusal(context, "kcat", ["kcat", "-L", *kcat_settings(cluster, "SCRAM-SHA-512", user, "open barley")])
    try:
        for mechanism in context.sample(MECHANISMS, 1):
            use_java(context, cluster, mechanism, user, password)
        wrong = properties(context, user, "open barley", authority=cluster.files["ca"])
        wait_for_refusal(context, "Java", [*kafka_tool("TopicCommand"), "--bootstrap-server", cluster.secure_bootstrap,
                                           "--command-config", wrong, "--list"])
    except Skip as reason:
        missing.append(f"Java: {reason}")
    if missing:
        raise Skip("; ".join(missing))


# --- one node -------------------------------------------------------------------------------------------


@test()
def an_open_node_is_closed(context: Context) -> None:
    """In the order of docs/security.md: users, then their clients' settings, then the node asks for logins."""
    server = context.start()
    change(server, context, "create", "root", "--administrator", password="first")
    told = kcat("-P", "-b", server.bootstrap, "-t", "events", text=b"from a time without logins\n")
    check_equal(told.returncode, 0, told.stderr.decode())
    login = ["-X", "security.protocol=sasl_plaintext", "-X", "sasl.mechanism=SCRAM-SHA-256", "-X", "sasl.username=root",
             "-X", "sasl.password=first"]
    read = ["-C", "-b", server.bootstrap, "-t", "events", "-o", "beginning", "-e", "-q"]
    check_equal(kcat(*read, *login).stdout, b"from a time without logins\n", "where no login is needed, one is taken")
    check_equal(server.stop(), 0, "exit code")

    server.start("--set", "kafka.login=true")
    refused = kcat("-L", "-b", server.bootstrap, "-m", "5")
    check(refused.returncode != 0, "a client without a login is served")
    check(server.wait_log("this listener requires authentication"), f"the log does not say what the client has to do: {server.log_tail()}")
    said = esctl(context, "--bootstrap", server.bootstrap, "topic", "list", succeeds=False)
    check("--command-config" in said, f"esctl does not say how to log in: {said}")
    config = properties(context, "root", "first")
    check("events" in esctl(context, "--bootstrap", server.bootstrap, "--command-config", config, "topic", "list"), "esctl has logged in")
    check_equal(kcat(*read, *login).stdout, b"from a time without logins\n", "what is read after a login")
    check("root" in change(server, context, "list"), "the user is listed")
    check_equal(Path(server.own_socket).stat().st_mode & 0o777, 0o600, "who may open the node's own socket")


# --- changes --------------------------------------------------------------------------------------------


def logged_in(node: Escd, user: str, password: str) -> RawClient:
    client = RawClient(node.port)
    check_equal(client.log_in(user, password), OK, f"{user} logs in")
    client.metadata(None)
    return client


def loses_its_connection(nodes: list[Node], user: str, password: str, what: str, act: Callable[[], object]) -> None:
    """At every node."""
    clients = [logged_in(node, user, password) for node in nodes]
    act()
    for node, client in zip(nodes, clients, strict=True):
        check(client.closed_by_server(30), f"node {node.number} goes on serving a user who {what}")
        client.close()


@test()
def a_change_holds_at_once_on_every_node(context: Context) -> None:
    cluster = LoginCluster(context)
    cluster.start()
    nodes = cluster.nodes
    change(nodes[0], context, "create", "bob", password="one")
    holds_everywhere(nodes, "bob", "one")
    loses_its_connection(nodes, "bob", "one", "has a new password",
                         lambda: change(nodes[1], context, "password", "bob", password="two"))
    holds_everywhere(nodes, "bob", "two")
    holds_everywhere(nodes, "bob", "one", LOGIN_FAILED)
    loses_its_connection(nodes, "bob", "two", "is locked", lambda: change(nodes[2], context, "alter", "bob", "--lock"))
    holds_everywhere(nodes, "bob", "two", LOGIN_FAILED)
    change(nodes[0], context, "alter", "bob", "--unlock")
    holds_everywhere(nodes, "bob", "two")
    loses_its_connection(nodes, "bob", "two", "is deleted", lambda: change(nodes[0], context, "delete", "bob"))
    holds_everywhere(nodes, "bob", "two", LOGIN_FAILED)
    cluster.stop_all()


@test()
def administrators_get_the_response_to_a_change_of_their_own_user(context: Context) -> None:
    """Over TLS, at the controller and at both followers. Each change closes the connection that requested it."""
    cluster = LoginCluster(context)
    cluster.start()
    for number, address in enumerate(cluster.secure_bootstrap.split(",")):
        for command, *flags in (("password", "--generate"), ("alter", "--lock"), ("delete",)):
            user = f"{command}{number}"
            change(cluster[1], context, "create", user, "--administrator", password="one")
            holds_everywhere(cluster.nodes, user, "one")
            config = properties(context, user, "one", authority=cluster.files["ca"])
            output = esctl(context, "--bootstrap", address, "--command-config", config, "--output", "json", "user", command, user, *flags)
            check_equal(login_code(cluster[1], user, "one"), LOGIN_FAILED, f"the old password after {command}")
            if command == "password":
                holds_everywhere(cluster.nodes, user, json.loads(output)["password"])
    cluster.stop_all()


@test(timeout=200)
def a_service_gets_another_password_while_it_works(context: Context) -> None:
    """And somebody else is locked out, which it does not notice."""
    cluster = LoginCluster(context)
    cluster.start()
    nodes = cluster.nodes
    for user in ("billing", "mallory"):
        change(nodes[0], context, "create", user, password="one")
        holds_everywhere(nodes, user, "one")
    settings = {"security.protocol": "sasl_ssl", "ssl.ca.location": cluster.files["ca"], "sasl.mechanism": "SCRAM-SHA-512",
                "sasl.username": "billing"}

    def begin(topic: str, password: str) -> Load:
        return Load(cluster, topic, retries=True, settings=settings | {"sasl.password": password}, bootstrap=cluster.secure_bootstrap)

    first = begin("first", "one")
    change(nodes[1], context, "password", "billing", "--keep-old", "1h", password="two")
    for password in ("one", "two"):
        holds_everywhere(nodes, "billing", password)
    first.wait_progress()
    second = begin("second", "two")
    first.stop()
    change(nodes[2], context, "password", "billing", password="two")
    holds_everywhere(nodes, "billing", "one", LOGIN_FAILED)
    loses_its_connection(nodes, "mallory", "one", "is locked", lambda: change(nodes[0], context, "alter", "mallory", "--lock"))
    second.wait_progress()
    second.stop()
    check_equal(first.errors + second.errors, [], "what the service was told")
    first.verify()
    second.finish()


@test()
def users_and_rules_are_taken_over_from_kafka(context: Context) -> None:
    """Whose APIs another node has, too."""
    kafka, server = context.start(name="kafka"), context.start()

    def rules(node: Escd) -> list[dict[str, Any]]:
        return list(json.loads(esctl(context, "--output", "json", "acl", "--socket", node.own_socket, "list"))["rules"])

    for user in ("billing", "shop"):
        change(kafka, context, "create", user, password="old")
    change(kafka, context, "create", "root", "--administrator", password="old")   # others are not told of rules that do not count yet
    esctl(context, "acl", "--socket", kafka.own_socket, "allow", "billing", "all", "--topic", "billing-*", "--group", "billing-*",
          "--transactional-id", "billing-*")
    change(server, context, "create", "shop", password="own")
    told = json.loads(esctl(context, "--output", "json", "user", "--socket", server.own_socket, "import", "--from", kafka.bootstrap,
                            "--from-config", properties(context, "root", "old"), "--generate"))
    billing, _, shop = told["users"]
    check_equal((billing["user"], billing["created"], shop["user"], shop["created"]), ("billing", True, "shop", False), "who is new")
    check_equal(login_code(server, "billing", billing["password"]), OK, "billing logs in by the password that was made")
    check_equal(login_code(server, "shop", "own"), OK, "who was here has the password that he had")
    check_equal(len(rules(server)), 3, "rules")
    check_equal(rules(server), rules(kafka), "rules of both")


# Names and passwords that somebody has chosen.
ODD = [("Zoë Müller", "пароль €"), ("a,b=c", "x=1,y=2"), ("it's \"quoted\"", " \"both\" 'kinds' \\ and #; "), ("n" * 200, "p" * 200)]


@test()
def odd_names_and_passwords_are_taken(context: Context) -> None:
    server = context.start("--set", "kafka.login=true")
    for user, password in ODD:
        change(server, context, "create", user, password=password)
        check_equal(login_code(server, user, password), OK, f"{user} logs in by PLAIN")
        for mechanism in MECHANISMS[:2]:
            config = properties(context, user, password, mechanism)
            esctl(context, "--bootstrap", server.bootstrap, "--command-config", config, "topic", "list")
    listed = json.loads(esctl(context, "--output", "json", "user", "--socket", server.own_socket, "list"))
    check_equal(sorted(each["user"] for each in listed["users"]), sorted(user for user, _ in ODD), "who is listed")
    user, password = ODD[2]
    tool = [*kafka_tool("TopicCommand"), "--bootstrap-server", server.bootstrap, "--list"]
    run([*tool, "--command-config", properties(context, user, password)])


@test(timeout=200)
def kafka_configs_changes_passwords(context: Context) -> None:
    server = context.start("--set", "kafka.login=true")
    change(server, context, "create", "root", "--administrator", password="first")
    change(server, context, "create", "bob", password="second")

    def configure(user: str, password: str, *arguments: str) -> str:
        """Of alice, as that user."""
        command = [*kafka_tool("ConfigCommand"), "--bootstrap-server", server.bootstrap, "--command-config", properties(context, user, password)]
        _, out, errors = run_to_end(command[0], *command[1:], "--entity-type", "users", "--entity-name", "alice", *arguments, timeout=90)
        return str(out + errors)

    configure("root", "first", "--alter", "--add-config", "SCRAM-SHA-256=[iterations=8192,password=open-sesame]")
    shows(configure("root", "first", "--describe"), r"alice.*SCRAM-SHA-256=iterations=8192")
    check_equal(login_code(server, "alice", "open-sesame"), OK, "alice logs in")
    shows(configure("bob", "second", "--alter", "--delete-config", "SCRAM-SHA-256"), "only an administrator may change users")
    check_equal(login_code(server, "alice", "open-sesame"), OK, "alice still logs in")


# --- a cluster goes on ----------------------------------------------------------------------------------


def status_code(context: Context, cluster: SecureCluster, config: str) -> int:
    return int(run_to_end(context.esctl, "--bootstrap", cluster.secure_bootstrap, "--command-config", config, "cluster", "status")[0])


@test(timeout=200)
def a_cluster_with_logins_goes_on_as_any_other(context: Context) -> None:
    cluster = LoginCluster(context)
    cluster.start()
    change(cluster[1], context, "create", "alice", password="one")
    holds_everywhere(cluster.nodes, "alice", "one")
    config = properties(context, "alice", "one", authority=cluster.files["ca"])
    eventually(lambda: status_code(context, cluster, config) == OK, 60, 0.2, "the cluster is healthy")

    cluster.create("events")
    webs = [Web(web_port(node), login=("alice", "one")) for node in cluster.nodes]
    for number, web in enumerate(webs):
        web.post("/topics/events", {"records": [{"value": number}]}, kind=JSON_EVENTS)
    for web in webs:
        found = web.get("/topics/events/partitions/0/records?offset=0", Accept=JSON_EVENTS)
        check_equal([record["value"] for record in found], [0, 1, 2], "events by REST")
        eventually(lambda web=web: web.get("/api/state")["level"] == "ok", what="the console says that all is well")

    # Without the node that keeps the users, others go on with them, and take new ones.
    leader = cluster[cluster.ask(lambda client: client.metadata(None)["controller_id"])]
    leader.kill()
    others = cluster.alive()
    holds_everywhere(others, "alice", "one")
    eventually(lambda: status_code(context, cluster, config) == DEGRADED, 60, 0.2, "the status tells of the dead node")
    change(others[0], context, "create", "bob", password="two")
    leader.spawn()
    leader.wait_ready()
    holds_everywhere(cluster.nodes, "bob", "two")
    cluster.stop_all()
    cluster.start()
    for user, password in (("alice", "one"), ("bob", "two")):
        holds_everywhere(cluster.nodes, user, password)
    cluster.stop_all()
