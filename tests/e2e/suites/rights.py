"""Clients do what rules allow them: rules of Kafka's own tool, switched on while clients work, and taken away again."""

import json
import re
import subprocess
import threading
from typing import Any

from harness import records as rec
from harness.acl_requests import HEARTBEAT
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster, Load, Node
from harness.exposition import Exposition
from harness.namespaces import Network
from harness.programs import kafka_tool
from harness.protocol import ProtocolError, RawClient, fetch_body
from harness.server import Escd, run_to_end
from harness.web import Web, web_port
from suites.group_protocols import confluent, describe
from suites.groups import QUICK, Process
from suites.kafka_tools import shows
from suites.logins import JSON_EVENTS, LoginCluster, change, esctl, holds_everywhere, kcat_settings, properties, run
from suites.secure import kcat

OK, TOPIC_REFUSED, GROUP_REFUSED = 0, 29, 30
DEGRADED, UNHEALTHY = 10, 11  # exit codes of `esctl cluster status`
PASSWORDS = {"root": "first", "alice": "second", "bob": "third"}
TROUBLE = re.compile("error|exception|fail|authoriz", re.IGNORECASE)
KCAT_READS = 1024  # bytes of a pipe, before it looks for lines
# Kafka's numbers.
TOPIC, GROUP, CLUSTER = 2, 3, 4
LITERAL, ANY = 3, 1
ALL, READ, WRITE, DESCRIBE = 2, 3, 4, 8
DENY, ALLOW = 2, 3


def create_users(cluster: LoginCluster) -> None:
    for user, password in PASSWORDS.items():
        administrator = ["--administrator"] if user == "root" else []
        change(cluster[1], cluster.context, "create", user, *administrator, password=password)
    for user, password in PASSWORDS.items():
        holds_everywhere(cluster.nodes, user, password)


# --- a team gets rights while it works ------------------------------------------------------------------


class Team:
    """Alice's programs: kcat writes numbers without a pause, kcat and Java read them as members of groups."""

    def __init__(self, cluster: LoginCluster, topic: str) -> None:
        context, self.written, self.ended = cluster.context, 0, threading.Event()
        login = kcat_settings(cluster, "SCRAM-SHA-256", "alice", PASSWORDS["alice"])
        config = properties(context, "alice", PASSWORDS["alice"], authority=cluster.files["ca"])
        self.told = {name: context.dir / f"{name}.told" for name in ("producer", "kcat", "java")}
        self.errors = {name: context.dir / f"{name}.errors" for name in self.told}
        self.programs = {
            "producer": self.begin("producer", ["kcat", "-P", *login, "-t", topic, "-X", "enable.idempotence=true"]),
            "kcat": self.begin("kcat", ["kcat", *login, "-X", "auto.offset.reset=earliest", "-u", "-q", "-G", "team-kcat", topic]),
            "java": self.begin("java", [*kafka_tool("consumer.ConsoleConsumer"), "--bootstrap-server", cluster.secure_bootstrap, "--topic",
                                        topic, "--group", "team-java", "--from-beginning", "--command-config", config])}
        for program in self.programs.values():
            context.defer(program.kill)
        self.writer = threading.Thread(target=self.write)
        self.writer.start()
        context.defer(self.ended.set)

    def begin(self, name: str, command: list[str]) -> subprocess.Popen[bytes]:
        with open(self.told[name], "wb") as told, open(self.errors[name], "wb") as errors:
            return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=told, stderr=errors)

    def write(self) -> None:
        pipe = self.programs["producer"].stdin
        assert pipe is not None
        while not self.ended.wait(0.05):
            pipe.write(b"%0*d\n" % (KCAT_READS - 1, self.written))
            pipe.flush()
            self.written += 1
        pipe.close()

    def read(self, name: str) -> list[int]:
        return [int(line) for line in self.told[name].read_text().splitlines(keepends=True) if line.endswith("\n")]

    def goes_on(self, what: str) -> None:
        """Everybody reads what is written from now on."""
        wanted = self.written + 1
        for name in ("kcat", "java"):
            eventually(lambda name=name: wanted in self.read(name), 60, what=f"{name} reads on {what}; {self.errors[name].read_text()}")

    def end(self) -> None:
        """Nobody was told of an error, and nothing is missing."""
        self.ended.set()
        self.writer.join()
        check_equal(self.programs["producer"].wait(60), 0, f"kcat writes: {self.errors['producer'].read_text()}")
        wanted = list(range(self.written))
        for name in ("kcat", "java"):
            eventually(lambda name=name: len(self.read(name)) >= len(wanted), 60, what=f"{name} reads everything")
            check_equal(self.read(name), wanted, f"what {name} has read")
        for name, file in self.errors.items():
            check(not TROUBLE.search(file.read_text()), f"{name} tells of an error: {file.read_text()}")


    def is_refused(self) -> None:
        """Java's tool ends then."""
        eventually(lambda: "Topic authorization failed" in self.errors["kcat"].read_text(), 60, what="kcat says that it may not read")
        eventually(lambda: self.programs["java"].poll() is not None, 60, what="Java ends, as it may not read")


def refusals(nodes: list[Node]) -> float:
    root = ("root", PASSWORDS["root"])
    return sum(Exposition(Web(web_port(node), login=root).ask("GET", "/metrics").body.decode()).total("esc_refusals_total") for node in nodes)


@test(timeout=300)
def a_team_goes_on_while_it_gets_rights_and_others_are_refused(context: Context) -> None:
    cluster = LoginCluster(context)
    cluster.start()
    create_users(cluster)
    for topic in ("team-orders", "secrets"):
        cluster.create(topic)
    configs = {user: properties(context, user, password, authority=cluster.files["ca"]) for user, password in PASSWORDS.items()}
    team = Team(cluster, "team-orders")

    def ask(user: str, *arguments: str, succeeds: bool = True) -> str:
        return esctl(context, "--bootstrap", cluster.secure_bootstrap, "--command-config", configs[user], *arguments, succeeds=succeeds)

    def change_rules(*arguments: str) -> None:
        run([*kafka_tool("AclCommand"), "--bootstrap-server", cluster.secure_bootstrap, "--command-config", configs["root"], *arguments,
             "--allow-principal", "User:alice", "--producer", "--consumer", "--topic", "team-", "--group", "team-",
             "--resource-pattern-type", "prefixed"])

    def nobody_lacks_any() -> bool:
        before = refusals(cluster.nodes)
        team.goes_on("with rules")
        return refusals(cluster.nodes) == before

    team.goes_on("without rights")
    ask("root", "config", "set", "kafka.rights=observe")
    eventually(lambda: any(re.search("access_would_be_refused .*User:alice", node.log()) for node in cluster.nodes),
               what="a log says that alice lacks rights")
    team.goes_on("while rights are observed")
    change_rules("--add")
    eventually(nobody_lacks_any, what="there are rules for everything that the team does")
    ask("root", "config", "set", "kafka.rights=on")

    # Bob is refused, and sees nothing.
    bob = kcat_settings(cluster, "SCRAM-SHA-256", "bob", PASSWORDS["bob"])

    def told(*arguments: str) -> str:
        done = kcat(*arguments, text=b"intruder\n")
        return (done.stdout + done.stderr).decode()

    eventually(lambda: "Topic authorization failed" in told("-P", *bob, "-t", "team-orders"), what="kcat says that bob may not write")
    shows(told(*bob, "-e", "-G", "team-kcat", "team-orders"), "Group authorization failed")
    groups = ["team-java", "team-kcat"]
    for user, wanted in (("root", (["secrets", "team-orders"], groups)), ("alice", (["team-orders"], groups)), ("bob", ([], []))):
        topics = json.loads(ask(user, "--output", "json", "topic", "list"))["topics"]
        seen = json.loads(ask(user, "--output", "json", "group", "list"))
        check_equal(([topic["topic"] for topic in topics], [group["group"] for group in seen]), wanted, f"topics and groups that {user} sees")
    shows(ask("bob", "node", "list", succeeds=False), "CLUSTER_AUTHORIZATION_FAILED")
    shows(ask("bob", "cluster", "upgrade", succeeds=False), "CLUSTER_AUTHORIZATION_FAILED")

    # One command gives him what is his own, another one the right to ask how the cluster is.
    ask("root", "acl", "allow", "bob", "all", "--topic", "bob-*", "--group", "bob-*", "--transactional-id", "bob-*")
    eventually(lambda: kcat("-P", *bob, "-t", "bob-news", text=b"mine\n").returncode == 0, what="bob writes to a topic of his own")
    ask("root", "acl", "allow", "bob", "describe", "--cluster")
    status = [context.esctl, "--bootstrap", cluster.secure_bootstrap, "--command-config", configs["bob"], "cluster", "status"]
    eventually(lambda: subprocess.run(status, capture_output=True, check=False).returncode == OK, 60, 0.2, "bob is told that the cluster is healthy")

    # REST goes on for an administrator, and so does the team, until its rights are taken away.
    for node in cluster.nodes:
        web = Web(web_port(node), login=("root", PASSWORDS["root"]))
        web.post("/topics/secrets", {"records": [{"value": node.number}]}, kind=JSON_EVENTS)
        eventually(lambda web=web: web.get("/api/state")["level"] == "ok", what="the console says that all is well")
    team.goes_on("when rights hold")
    team.end()
    change_rules("--remove", "--force")
    team.is_refused()


# --- a right ends ---------------------------------------------------------------------------------------


def allow(client: RawClient, principal: str, operation: int, kind: int, name: str, permission: int = ALLOW) -> None:
    rule = {"resource_type": kind, "resource_name": name, "resource_pattern_type": LITERAL, "principal": principal, "host": "*",
            "operation": operation, "permission_type": permission}
    check_equal(client.call("CreateAcls", 3, {"creations": [rule]})["results"][0]["error_code"], OK, f"a rule for {principal}")


def revoke(client: RawClient, principal: str, name: str | None = None) -> int:
    """Everything, or all for the resource. Returns how many rules there were."""
    wanted = {"resource_type_filter": ANY, "resource_name_filter": name, "pattern_type_filter": ANY, "principal_filter": principal,
              "host_filter": None, "operation": ANY, "permission_type": ANY}
    found = client.call("DeleteAcls", 3, {"filters": [wanted]})["filter_results"][0]
    check_equal(found["error_code"], OK, "rules are deleted")
    return len(found["matching_acls"])


def switch_on(server: Escd) -> None:
    """As an administrator who needs no login."""
    with server.connect() as client:
        wanted = {"type": 4, "name": "", "configs": [{"name": "kafka.rights", "operation": 0, "value": "on"}]}
        answer = client.call("IncrementalAlterConfigs", 1, {"resources": [wanted]})["responses"][0]
        check_equal(answer["error_code"], OK, f"rights are switched on: {answer}")


def enter(server: Escd, user: str) -> RawClient:
    client = RawClient(server.port)
    check_equal(client.log_in(user, PASSWORDS[user]), OK, f"{user} logs in")
    return client


@test()
def a_right_ends_at_every_node_also_for_who_waits(context: Context) -> None:
    cluster = LoginCluster(context)
    cluster.start()
    create_users(cluster)
    cluster.create("events", 3)
    switch_on(cluster[1])
    event = rec.batch_of([b"secret"])

    def codes(client: RawClient) -> list[int]:
        """Of writing and reading at this node, which may send the client to the leader."""
        return [client.produce("events", 0, event)["error_code"], client.fetch("events", 0, 0, max_wait_ms=0)["error_code"]]

    def is_refused() -> None:
        with cluster[1].connect() as administrator:
            allow(administrator, "User:alice", ALL, TOPIC, "events")
            clients = [enter(node, "alice") for node in cluster.nodes]
            for client in clients:
                eventually(lambda client=client: TOPIC_REFUSED not in codes(client), what="alice may write and read")
            waiting = []
            for partition, leader in enumerate(cluster.leaders("events")):
                reader = enter(cluster[leader], "alice")
                end = cluster.end_offset("events", partition)
                reader.send("Fetch", 11, fetch_body("events", partition, end, max_wait_ms=60_000))
                waiting.append(reader)
            check_equal(revoke(administrator, "User:alice"), 1, "rules of alice")
        for client in clients:
            eventually(lambda client=client: codes(client) == [TOPIC_REFUSED] * 2, what="alice may no more")
        for partition, reader in enumerate(waiting):
            cluster.produce("events", partition, [b"secret"])
            answer = reader.receive()["topics"][0]["partitions"][0]
            check_equal((answer["error_code"], answer["records"] or b""), (TOPIC_REFUSED, b""), "what is told to who has waited")

    cluster.while_leaders_stay(is_refused)
    cluster.stop_all()


def seen_at(node: Node) -> list[str] | None:
    """The topics that somebody without a login is told of there. None: the node sends him elsewhere."""
    try:
        with RawClient(node.port, host=node.host) as client:
            return sorted(topic["name"] for topic in client.metadata(None)["topics"])
    except (OSError, ProtocolError):
        return None


@test(timeout=300)
def a_right_ends_at_a_node_that_is_cut_off(context: Context) -> None:
    network = Network(context.defer)
    cluster = Cluster(context, tuning=STEADY, hosts=network.hosts, prefixes=network.prefixes).start()
    cluster.create_topic("secrets", 1)
    load = Load(cluster, retries=True)
    for node in cluster.nodes:
        node.needs_login = True  # the test itself comes by the nodes' own sockets
    change(cluster[1], context, "create", "root", "--administrator", password=PASSWORDS["root"])
    with cluster[1].connect() as administrator:
        for topic in ("load", "secrets"):
            allow(administrator, "User:ANONYMOUS", ALL, TOPIC, topic)
    switch_on(cluster[1])
    cluster.balance()
    for node in cluster.nodes:
        eventually(lambda node=node: seen_at(node) == ["load", "secrets"], what=f"node {node.number} goes by the rules")

    controller = cluster.ask(lambda client: client.metadata(None)["controller_id"])
    lonely = cluster[next(number for number in cluster.leaders("load") if number != controller)]
    others = network.others(lonely.number)
    for other in others:
        network.cut(lonely.number, other)
        network.cut(other, lonely.number)
    with cluster[controller].connect(30) as administrator:
        check_equal(revoke(administrator, "User:ANONYMOUS", "secrets"), 1, "rules that are taken away")
    # The node cannot have heard of it, and what was allowed has ended there all the same.
    check_equal(seen_at(lonely), None, "topics at the node that is cut off, once the change is answered")
    for other in others:
        eventually(lambda other=other: seen_at(cluster[other]) == ["load"], what="the others go by the new rules")
    load.wait_progress(what="who is sent elsewhere goes on there")

    for other in others:
        network.heal(lonely.number, other)
        network.heal(other, lonely.number)
    eventually(lambda: seen_at(lonely) == ["load"], 60, what="the node serves again, by the new rules")
    load.wait_progress(what="acknowledgements after the node is back")
    load.finish()
    check_equal(load.errors, [], "what a client was told that tries again")


# --- how the cluster is ---------------------------------------------------------------------------------


@test(timeout=300)
def who_may_only_describe_the_cluster_is_told_how_it_is(context: Context) -> None:
    cluster = LoginCluster(context)
    cluster.start()
    create_users(cluster)
    cluster.create("secrets", 3)
    switch_on(cluster[1])
    with cluster[1].connect() as administrator:
        allow(administrator, "User:bob", DESCRIBE, CLUSTER, "kafka-cluster")

    def status(user: str, wanted: int) -> dict[str, Any]:
        """As soon as it has this exit code. Nothing: no node lets the user in."""
        config = properties(context, user, PASSWORDS[user], authority=cluster.files["ca"])
        told: dict[str, Any] = {}

        def has_come() -> bool:
            code, out, _ = run_to_end(context.esctl, "-b", cluster.secure_bootstrap, "--command-config", config, "-o", "json", "cluster", "status")
            told.clear()
            told.update(json.loads(out) if out else {})
            return bool(code == wanted)

        eventually(has_come, 60, 0.2, f"exit code {wanted} for {user}")
        return told

    numbers = ("canary", "topics", "partitions", "partitions_without_leader", "trouble")
    healthy = status("bob", OK)
    check_equal(healthy["canary"], {"groups": 3, "committed": 3}, "events that were committed for bob")
    check_equal([healthy[key] for key in numbers], [status("root", OK)[key] for key in numbers], "what bob and an administrator are told")
    cluster[3].kill()
    degraded = status("bob", DEGRADED)
    check(degraded["canary"]["committed"] == 3 and any("3" in trouble for trouble in degraded["trouble"]), f"one node is gone: {degraded}")
    cluster[2].kill()
    check(not status("bob", UNHEALTHY).get("healthy"), "two nodes are gone")


# --- who comes without a login --------------------------------------------------------------------------


@test(timeout=180)
def http_stays_closed_at_a_node_that_starts_without_the_others(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY).start()
    first, *others = cluster.nodes
    change(first, context, "create", "root", "--administrator", password=PASSWORDS["root"])
    first.needs_login = True
    switch_on(first)
    eventually(lambda: Web(web_port(first)).ask("GET", "/metrics").status == 401, 30, what="HTTP needs a login")
    first.stop()
    for node in others:
        node.kill()
    first.spawn()
    check_equal(Web(web_port(first)).ask("GET", "/metrics").status, 401, "/metrics before the catalog is read")


@test()
def who_has_not_logged_in_gets_what_everybody_gets(context: Context) -> None:
    server = context.start()
    for topic in ("news", "secrets"):
        with server.connect() as client:
            client.create_topic(topic)
    change(server, context, "create", "root", "--administrator", password=PASSWORDS["root"])
    server.needs_login = True
    switch_on(server)
    with server.connect() as administrator:
        allow(administrator, "User:*", READ, TOPIC, "news")
        allow(administrator, "User:ANONYMOUS", WRITE, TOPIC, "news")
        allow(administrator, "User:*", ALL, TOPIC, "secrets", DENY)
    event = rec.batch_of([b"x"])
    with RawClient(server.port) as anybody, enter(server, "root") as root, server.connect() as administrator:
        for client, code, topics in ((anybody, TOPIC_REFUSED, ["news"]), (root, OK, ["news", "secrets"]), (administrator, OK, ["news", "secrets"])):
            check_equal(sorted(topic["name"] for topic in client.metadata(None)["topics"]), topics, "topics")
            for topic, wanted in (("news", OK), ("secrets", code)):
                check_equal(client.produce(topic, 0, event)["error_code"], wanted, f"writing to {topic}")
                check_equal(client.fetch(topic, 0, 0)["error_code"], wanted, f"reading {topic}")


@test(timeout=180)
def a_pattern_means_the_topics_that_one_may_know_of(context: Context) -> None:
    server = context.start(*QUICK)
    change(server, context, "create", "root", "--administrator", password=PASSWORDS["root"])
    server.needs_login = True
    with server.connect() as administrator:
        for topic in ("orders-eu", "orders-us"):
            administrator.create_topic(topic)
        allow(administrator, "User:ANONYMOUS", READ, TOPIC, "orders-eu")
        allow(administrator, "User:ANONYMOUS", READ, GROUP, "g")
    switch_on(server)
    member = Process(context, "member", confluent(context, server.bootstrap, "g", "^orders-.*"))

    def has(*topics: str) -> None:
        def owned() -> list[str]:
            told = describe(context, server.bootstrap, "g")  # which is refused while the group has a topic that one may not know of
            return [] if told is None else sorted(topic for each in told["members"] for topic in each["assignment"])

        eventually(lambda: owned() == list(topics), 60, what=f"the member has {topics}")
        with server.connect() as administrator:
            ends = {(0, administrator.produce(topic, 0, rec.batch_of([topic.encode()]))["base_offset"], topic.encode()) for topic in topics}
        eventually(lambda: ends <= set(member.lines()), 60, what=f"the member reads {topics}")

    has("orders-eu")
    with server.connect() as administrator:
        allow(administrator, "User:ANONYMOUS", READ, TOPIC, "orders-us")
    has("orders-eu", "orders-us")
    with server.connect() as administrator:
        revoke(administrator, "User:ANONYMOUS", "orders-eu")
    has("orders-us")
    member.stop()


@test()
def each_missing_permission_is_logged_and_a_denial_is_audited_with_its_operation(context: Context) -> None:
    server = context.start("--set", "audit.log=true")
    change(server, context, "create", "root", "--administrator", password="first")

    def logged(pattern: str) -> None:
        check(server.wait_log(pattern), f"{pattern} is not in the log: {server.log_tail()}")

    with RawClient(server.port) as client:
        check_equal(client.create_topic("orders")["error_code"], OK, "CreateTopics")
        esctl(context, "config", "set", "kafka.rights=observe", "--socket", server.own_socket)
        names = {f"topic-{number}" for number in range(300)}
        client.metadata(sorted(names))
        eventually(lambda: set(re.findall(r"access_would_be_refused .* name=(topic-\d+)", server.log())) == names, what="a line for each topic")
        join = {**HEARTBEAT, "member_id": "member", "subscribed_topic_regex": "ord.*"}
        eventually(lambda: client.call("ConsumerGroupHeartbeat", 1, join)["error_code"] == OK, what="a subscription by pattern")
        logged("access_would_be_refused .* api=ConsumerGroupHeartbeat operation=Describe resource=topic name=orders .* list_only=true")

        esctl(context, "config", "set", "kafka.rights=on", "--socket", server.own_socket)
        response = client.call("OffsetCommit", 5, {"group_id": "g", "topics": [{"name": "orders", "partitions": [{"index": 0}]}]})
        check_equal(response["topics"][0]["partitions"][0]["error_code"], GROUP_REFUSED, "OffsetCommit")
        logged("access_refused .* operation=Read resource=group name=g ")
        logged("access_refused .* operation=Read resource=topic name=orders ")
        logged("audit act=OffsetCommit result=refused .* name=g detail=group times=1 operation=Read")
    server.stop()
