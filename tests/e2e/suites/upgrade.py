"""Nodes of earlier releases are upgraded and set back, as docs/operations.md says, with real processes of both.

What a level brings has a line in NEWS: it must not work before `esctl cluster upgrade --finalize`, and must after it.
"""

import itertools
import json
import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from harness import history
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import SECRET, STEADY, TUNING, Cluster, Load, Node
from harness.esctl import Esctl
from harness.programs import released
from harness.protocol import RawClient
from harness.records import batch_of
from harness.server import run_to_end
from harness.transactions import TRANSACTION, TRANSACTIONAL, Reader, Transactor, transaction_version
from harness.web import Web, web_port
from suites.bearer_tokens import with_token
from suites.closing import ClusterWithSecretFiles, Operator, check_no_plaintext
from suites.console_logins import CONSOLE
from suites.current_clients import CONSUMER_GROUP_HEARTBEAT
from suites.dedup import WINDOW, numbers_of, produce_events, stock_producer
from suites.esctl_bundle import RECENT_FILES, collect, missing
from suites.flight_causes import add_60000_producer_states, report
from suites.groups import Member, committed
from suites.more_groups import all_serve, join, restart
from suites.moves import has_all_records, move, operator
from suites.producers import IDEMPOTENT
from suites.revocation import check_new_password_ends_the_old
from suites.settings import alter
from suites.tokens import AUDIENCE, ISSUER, Key, code_for
from suites.user_import import DENY, create_acls

QUICK = (TUNING.replace("[tuning]\n", "[tuning]\nretention_check_interval_ms = 200\n") +
         "[tuning.checkpoint]\ninterval_ms = 500\n[tuning.consumer_groups]\ninitial_rebalance_delay_ms = 100\n")
OK, FAILED, USAGE = 0, 1, 2
NOT_CONTROLLER, POLICY_VIOLATION = 41, 44
LEVEL = 4  # of this release
TOPIC, GROUP = 2, 32  # what can be configured
ALTER_USER_SCRAM_CREDENTIALS, END_TXN = 51, 26
TOPIC_NUMBERS = itertools.count()


@dataclass(frozen=True)
class News:
    """One thing that waits for a level of the cluster."""
    since: int
    what: str
    works: Callable[[Cluster], bool]                          # asked until it does
    prepare: Callable[[Cluster], None] = lambda cluster: None  # with all nodes of the release before


def has_node_links(cluster: Cluster) -> bool:
    return any(re.search("peer_link_up.*group=-1", node.log()) for node in cluster.alive())


def write_quiet(cluster: Cluster) -> None:
    cluster.create_topic("quiet", 1, {"retention.ms": "1000"})
    cluster.produce("quiet", 0, [b"the last one for a long time"])


def quiet_is_empty(cluster: Cluster) -> bool:
    return history.records_of(cluster, "quiet") == []


def is_set(kind: int, name: str, key: str, value: str) -> Callable[[Cluster], bool]:
    return lambda cluster: alter(cluster[1], kind, name, key, value)[0] == 0


def is_offered(api_key: int) -> Callable[[Cluster], bool]:
    def asks(cluster: Cluster) -> bool:
        with cluster[1].connect() as client:
            return api_key in {api["key"] for api in client.call("ApiVersions", 0)["apis"]}
    return asks


def only_a_limit_keeps_from_more_groups(cluster: Cluster) -> bool:
    refused = cluster.ask(lambda client: client.call("RaiseGroups", 0, {"groups": 1000}))["error_message"]
    return "groups at most" in refused


def accepts_moves(cluster: Cluster) -> bool:
    """Only a cluster that can move replicas checks the nodes of a move."""
    code, _, errors = run_to_end(cluster.context.esctl, "--bootstrap", cluster.bootstrap, "--timeout", "2", "cluster", "move", "0", "99")
    return code == FAILED and "there is no node 99" in errors


def is_refused_a_transaction(cluster: Cluster) -> bool:
    """At once, and with words that the developer finds in a log."""
    with cluster[1].connect() as client:
        found = client.call("FindCoordinator", 4, {"key_type": TRANSACTION, "coordinator_keys": ["any"]})["coordinators"][0]
        if found["error_code"] in (0, 15):
            return False
        begun = client.call("InitProducerId", 4, {"transactional_id": "any", "transaction_timeout_ms": 1000, "producer_id": -1, "producer_epoch": -1})
        written = client.produce("quiet", 0, batch_of([b"x"], producer_id=5, producer_epoch=0, base_sequence=0, attributes=TRANSACTIONAL))
    check_equal((found["error_code"], begun["error_code"]), (31, 53), "FindCoordinator and InitProducerId of a transactional id")
    check("transactions" in found["error_message"], f"it says: {found['error_message']}")
    check(written["error_code"] != 0, "a transactional batch is stored")
    return True


def transactions_work(cluster: Cluster) -> bool:
    if is_refused_a_transaction(cluster):
        return False
    topic = f"transacted-{next(TOPIC_NUMBERS)}"
    cluster.create_topic(topic, 3)
    writer = Transactor(cluster, "first").init()
    writer.send(topic, range(3), b"aborted").abort()
    writer.send(topic, range(3), b"committed").commit()
    Reader(cluster).check_ends_as(topic, range(3), b"committed")
    return True


def takes_acl(principal: str, host: str) -> Callable[[Cluster], bool]:
    def works(cluster: Cluster) -> bool:
        with RawClient(cluster[1].port, 30, cluster[1].host, cluster[1].own_socket) as client:
            return create_acls(client, (DENY, principal, host, "any")) == [0]
    return works


def takes_group_members(cluster: Cluster) -> bool:
    user = f"member-{next(TOPIC_NUMBERS)}"
    code, _, _ = run_to_end(cluster.context.esctl, "user", "--socket", cluster[1].own_socket, "create", user, "--generate", "--add-group", "any")
    return bool(code == OK)


def accepts_mirrors(cluster: Cluster) -> bool:
    """Only a cluster that can have mirrors requires ACLs or --open for a new one."""
    _, _, errors = run_to_end(cluster.context.esctl, "mirror", "--socket", cluster[1].own_socket, "create", "any", "--from", cluster[1].bootstrap)
    check("--open" in errors or "esctl cluster upgrade --finalize" in errors, f"esctl mirror create says: {errors}")
    return "--open" in errors


NEWS = [
    News(2, "retention deletes the newest records of a quiet partition", quiet_is_empty, write_quiet),
    News(2, "a topic has a codec of its own", is_set(TOPIC, "quiet", "compression.type", "zstd")),
    News(2, "a consumer group is configured", is_set(GROUP, "any", "consumer.session.timeout.ms", "50000")),
    News(2, "consumers may use the newer group protocol", is_offered(CONSUMER_GROUP_HEARTBEAT)),
    News(2, "a living cluster gets more groups", only_a_limit_keeps_from_more_groups),
    News(3, "the cluster keeps users", is_offered(ALTER_USER_SCRAM_CREDENTIALS)),
    News(3, "the requests of transactions are offered", is_offered(END_TXN)),
    News(3, "clients are told transaction.version 2", lambda cluster: all(transaction_version(node) == 2 for node in cluster.alive())),
    News(3, "transactions commit and abort", transactions_work),
    News(4, "the host of an ACL may be a CIDR range", takes_acl("User:any", "192.0.2.0/24")),
    News(4, "an ACL may name a user group", takes_acl("Group:any", "*")),
    News(4, "a user may be in a group", takes_group_members),
    News(4, "a consumer group may be muted", is_set(GROUP, "any", "console.muted", "true")),
    News(4, "replicas can move", accepts_moves),
    News(4, "a mirror can be created", accepts_mirrors),
]


def prepare_news(cluster: Cluster) -> None:
    for news in NEWS:
        news.prepare(cluster)


def check_news(cluster: Cluster, level: int) -> None:
    for news in NEWS:
        if news.since <= level:
            eventually(lambda news=news: news.works(cluster), what=f"at level {level} {news.what}")
        else:
            check(not news.works(cluster), f"at level {level} already {news.what}")


def esctl(context: Context, cluster: Cluster, *arguments: str, code: int = OK, programs: Path | None = None) -> str:
    """What it says, from the nodes that are up."""
    alive = ",".join(node.bootstrap for node in cluster.alive())
    got, out, errors = run_to_end((programs or context.build_dir) / "esctl", "--bootstrap", alive, "--timeout", "10", *arguments)
    check_equal(got, code, f"esctl {' '.join(arguments)}: {out}{errors}")
    return str(out + errors)


def levels(context: Context, cluster: Cluster) -> tuple[int, dict[int, int]]:
    """Of the cluster, and what each node can do."""
    told = json.loads(esctl(context, cluster, "--output", "json", "cluster", "upgrade"))
    return told["level"], {node["id"]: node["level_max"] for node in told["nodes"]}


def install(nodes: list[Node], programs: Path) -> None:
    """From their next start on."""
    for node in nodes:
        node.binary = str(programs / "escd")


def start_with(context: Context, programs: Path) -> Cluster:
    cluster = Cluster(context, tuning=QUICK)
    install(cluster.nodes, programs)
    return cluster.start()


class Traffic:
    """Stock clients that go on all the time: an idempotent producer, a consumer group, and events that are sent again."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.events, self.committed = cluster, 0, dict.fromkeys(range(3), -1)
        cluster.create_topic("events", 1, WINDOW)
        self.load = Load(cluster, rate=300, retries=True, settings=IDEMPOTENT)
        self.consumer = Member(cluster.bootstrap, "readers", ["load"], **{"session.timeout.ms": 6000})

    def goes_on(self, what: str) -> None:
        seen = len(self.consumer.received)
        self.load.wait_progress(what=f"acknowledgements {what}")
        failures: list[str] = []
        producer = stock_producer(self.cluster)
        produce_events(producer, "events", 1, range(max(0, self.events - 30), self.events + 30), failures)
        check_equal((producer.flush(60), failures), (0, []), f"events {what}")
        self.events += 30
        eventually(lambda: len(self.consumer.received) > seen, 60, what=f"the consumer gets something {what}")
        now = committed(self.cluster, "readers", "load", 3)
        check(all(now[p] >= self.committed[p] for p in now), f"committed offsets {what}: {now} after {self.committed}")
        self.committed = now

    def finish(self) -> None:
        """Each record is stored once, and came to the consumer."""
        self.load.stop()
        check_equal(self.load.errors, [], "messages that the client gave up")
        stored, twice = self.load.verify()
        check_equal(twice, 0, "records stored twice")
        check_equal(numbers_of(self.cluster, "events", 0), list(range(self.events)), "events, each sent twice")
        eventually(lambda: has_all_records(self.cluster, self.consumer), what=f"the consumer has all of {stored} records")
        self.consumer.stop()
        ends = {p: self.cluster.end_offset("load", p) for p in range(3)}
        check_equal(committed(self.cluster, "readers", "load", 3), ends, "what the group has committed in the end")
        self.cluster.context.note(f"{stored} records under all releases, none lost, none twice")


def replace(context: Context, cluster: Cluster, node: Node, programs: Path, traffic: Traffic) -> None:
    """One step of docs/operations.md, "Restart node by node"."""
    if node.alive():
        check_equal(node.stop(), 0, f"exit code of node {node.number}")
    traffic.load.wait_progress(what=f"acknowledgements without node {node.number}")
    install([node], programs)
    node.spawn()
    node.wait_ready()
    status = (programs / "esctl", "--bootstrap", cluster.bootstrap, "cluster", "status")
    eventually(lambda: run_to_end(*status)[0] == OK, 60, 0.2, f"the cluster is healthy with node {node.number} as {programs.name}")
    traffic.goes_on(f"with node {node.number} as {programs.name}")


def refuses_to_start(node: Node, programs: Path, why: str) -> None:
    """With a sentence, and its data stay as they are."""
    install([node], programs)
    before = files_of(node)
    node.spawn()
    check(node.wait() != 0, f"{programs.name} starts on newer data")
    check(why in node.log(), f"{why!r} is not the reason: {node.log_tail()}")
    check_equal(files_of(node), before, "the files of a node that was refused")


def files_of(node: Node) -> dict[str, bytes]:
    """But for the list of the log's files, which the release before removes (docs/formats/wal.md)."""
    root = Path(node.data_dir)
    return {str(path.relative_to(root)): path.read_bytes() for path in sorted(root.rglob("*"))
            if path.is_file() and path.suffix != ".tmp"}


def go_up_and_back_and_up(context: Context, cluster: Cluster, old: Path, traffic: Traffic) -> list[history.Contents]:
    """Node by node. What was written on the way is there each time."""
    told = [history.write(cluster, "old")]
    for programs, name in ((context.build_dir, "up"), (old, "back"), (context.build_dir, "again")):
        for node in cluster.nodes:
            replace(context, cluster, node, programs, traffic)
            if node.number == 2:  # both releases lead something
                told.append(history.write(cluster, name))
        for contents in told:
            history.check_contents(cluster, contents)
    return told


@test(timeout=400)
def nodes_of_the_last_release_go_up_and_back_and_up_for_good_under_load(context: Context) -> None:
    go_up_for_good(context, released("0.3.0"), 3, "knows levels up to 3")


@test()
def an_encrypted_lane_works_with_a_node_of_the_last_release(context: Context) -> None:
    """Nodes 2 and 3 rotate their lane keys, and keep a fixed key with node 1."""
    cluster = Cluster(context, tuning=TUNING + "[peer]\ntls = 'require'\n[tuning.net]\nlane = 'udp'\nlane_port = 0\n")
    install(cluster.nodes, released("0.3.0"))
    cluster.start()
    for node in cluster.nodes[1:]:
        check_equal(node.stop(), 0, f"exit code of node {node.number}")
        install([node], context.build_dir)
        node.start()
    # A lane opens when a probe and its echo have been decrypted.
    for number, peer in ((2, 1), (3, 1), (3, 2)):
        check(cluster[number].wait_log(f"peer_lane_open .*peer={peer} .*encrypted=true", 30), cluster[number].log_tail())
    check(not any("peer_protocol_error" in node.log() for node in cluster.nodes), "a node has rejected a lane offer")


@test(timeout=400)
def nodes_of_the_second_release_go_up_and_back_and_up_for_good_under_load(context: Context) -> None:
    go_up_for_good(context, released("0.2.0"), 2, "knows levels up to 2")


@test(timeout=400)
def nodes_of_the_first_release_go_up_and_back_and_up_for_good_under_load(context: Context) -> None:
    go_up_for_good(context, released(), 1, "has format version 6")


def go_up_for_good(context: Context, old: Path, old_level: int, refusal: str) -> None:
    """`refusal`: why the old release does not start on data of the new level."""
    new = context.build_dir
    cluster = start_with(context, old)
    prepare_news(cluster)
    traffic = Traffic(cluster)
    told = go_up_and_back_and_up(context, cluster, old, traffic)
    check_equal(levels(context, cluster), (old_level, dict.fromkeys((1, 2, 3), LEVEL)), "before it is finalized")
    check_news(cluster, old_level)
    check(not has_node_links(cluster), "a node link has opened before the upgrade is finalized")
    if old_level >= 3:
        cluster.create_topic("aborted-before", 3)
        writer = Transactor(cluster, "before").init()
        writer.send("aborted-before", range(3), b"aborted").abort()
        writer.send("aborted-before", range(3), b"committed").commit()

    # One that is down counts by what it ran last, and misses it. Then somebody starts the old release there.
    late = cluster[3]
    late.stop()
    check(f"level {LEVEL}" in esctl(context, cluster, "cluster", "upgrade", "--finalize"), "the answer names the level")
    install([late], old)
    late.spawn()
    others = cluster.nodes[:2]
    check(any(node.wait_log("too old for the cluster's feature level") for node in others), f"nobody says why it is refused: {others[0].log_tail()}")
    check(late.wait_log("peer_refused"), f"node 3 does not say that it is refused: {late.log_tail()}")
    traffic.goes_on("with a node that is too old at the door")
    late.kill()
    replace(context, cluster, late, new, traffic)
    check_equal(levels(context, cluster)[0], LEVEL, "the level")
    check_news(cluster, LEVEL)
    eventually(lambda: has_node_links(cluster), what="the nodes open node links")
    check_equal(late.stop(), 0, "exit code")  # with a checkpoint of the new level
    refuses_to_start(late, old, refusal)
    traffic.goes_on("without a node that is too old")
    replace(context, cluster, late, new, traffic)
    told.append(history.write(cluster, "new"))
    for contents in told:
        history.check_contents(cluster, contents)
    traffic.finish()
    if old_level >= 3:
        cluster.stop_all()
        cluster.start()
        Reader(cluster).check_ends_as("aborted-before", range(3), b"committed")
    cluster.stop_all()
    # A node that learns a quiet partition by snapshot keeps the file of its deleted records until it is written to again.
    cluster.check_equal_logs(but_for=[".table", "quiet"])


@test(timeout=200)
def a_single_node_goes_up_and_back_and_up_for_good(context: Context) -> None:
    old, new = released(), context.build_dir
    cluster = Cluster(context, nodes=1)
    node = cluster[1]
    only_at_the_end = QUICK.replace("[tuning.checkpoint]\ninterval_ms = 500", "[tuning.checkpoint]\ninterval_ms = 3600000")
    node.config.write_text(f"groups = 2\n[kafka]\nlisten = '{node.bootstrap}'\n{only_at_the_end}")
    install([node], old)
    cluster.start()
    prepare_news(cluster)
    told = [history.write(cluster, "old")]
    for programs, name in ((new, "up"), (old, "back"), (new, "again")):
        check_equal(node.stop(), 0, "exit code")
        install([node], programs)
        node.spawn()
        node.wait_ready()
        told.append(history.write(cluster, name))
        for contents in told:
            history.check_contents(cluster, contents)
    check_news(cluster, 1)
    esctl(context, cluster, "cluster", "upgrade", "--finalize")
    check_equal(levels(context, cluster), (LEVEL, {1: LEVEL}), "after it is finalized")
    check_news(cluster, LEVEL)
    node.kill()  # the log alone says it
    refuses_to_start(node, old, "written by an incompatible build")
    install([node], new)
    node.spawn()
    node.wait_ready()
    for contents in told:
        history.check_contents(cluster, contents)


@test(timeout=200)
def passwords_and_sessions_of_the_release_before_can_be_ended(context: Context) -> None:
    old = released("0.3.0")
    cluster = Cluster(context, nodes=1)
    node = cluster[1]
    key, keys = Key(context.dir, "first"), context.dir / "keys.json"
    keys.write_text(json.dumps({"keys": [key.jwk()]}))
    node.config.write_text(f"[kafka]\nlisten = '{node.bootstrap}'\nlogin = true\n[admin]\nlisten = '127.0.0.1:0'\n{QUICK}"
                           f"[oauth]\nissuer = '{ISSUER}'\naudience = '{AUDIENCE}'\njwks_file = '{keys}'\n")
    node.needs_login = True
    install([node], old)
    cluster.start()
    password = context.dir / "password"
    password.write_text("old")
    for user in (["root", "--administrator"], ["ann"]):
        code, _, errors = run_to_end(old / "esctl", "user", "--socket", node.own_socket, "create", *user, "--password-file", str(password))
        check_equal(code, OK, errors)
    code, _, errors = run_to_end(context.esctl, "user", "--socket", node.own_socket, "alter", "ann", "--add-group", "ops")
    check(code != OK and "a release without user groups" in errors, f"an older node must not ignore groups: {errors}")

    def restart(programs: Path) -> None:
        check_equal(node.stop(), 0, "exit code")
        install([node], programs)
        cluster.start()

    restart(context.build_dir)
    check_new_password_ends_the_old(context, node)
    web = Web(web_port(node))
    cookie = web.ask("POST", "/api/session", {"user": "ann", "password": "new"}, **CONSOLE).fields["set-cookie"].partition(";")[0]
    check_equal(web.ask("DELETE", "/api/session", Cookie=cookie, **CONSOLE).status, 204, "a logout at level 3")
    check_equal(web.ask("GET", "/api/topics", Cookie=cookie).status, 401, "the session after it")
    check_equal(code_for(node, key.token("job")), 0, "a Kafka client's token at level 3")
    check("feature level 4" in with_token(node, key.token("job")).ask("GET", "/topics").json["message"], "a bearer token at level 3")
    restart(old)
    with RawClient(node.port) as client:
        check_equal(client.log_in("ann", "new"), 0, "the old release reads the changed user")


@test(timeout=200)
def an_operator_is_told_what_an_upgrade_needs(context: Context) -> None:
    old, new = released(), context.build_dir
    cluster = start_with(context, old)

    def ask(*arguments: str, code: int, words: str) -> None:
        said = esctl(context, cluster, "cluster", *arguments, code=code)
        check(all(word in said for word in words.split(",")), f"{words!r} is not all in: {said}")

    def restart(number: int, programs: Path) -> None:
        cluster[number].stop()
        install([cluster[number]], programs)
        cluster[number].spawn()
        cluster[number].wait_ready()

    ask("upgrade", code=FAILED, words="without feature levels,one at a time")
    ask("upgrade", "--finalize", code=FAILED, words="without feature levels,one at a time")
    ask("upgrade", "--finalise", code=USAGE, words="--finalise")
    ask("upgrade", "now", code=USAGE, words="now")
    ask("upgrde", code=USAGE, words="did you mean upgrade")
    # One that the new ones have never heard.
    restart(1, new)
    restart(2, new)
    ask("upgrade", code=OK, words=f"Feature level: 1,highest supported: {LEVEL},Not ready,new release on node 3 (feature level 1)")
    ask("upgrade", "--finalize", code=FAILED, words="node 3 (feature level 1),esctl node remove")
    cluster[3].stop()
    ask("upgrade", "--finalize", code=FAILED, words="node 3 (feature level 1)")

    def insist(client: RawClient) -> int | None:
        code = int(client.call("Upgrade", 0, {"finalize": True})["error_code"])
        return None if code == NOT_CONTROLLER else code

    check_equal(cluster.ask(insist), POLICY_VIOLATION, "what the controller says to who does not look first, as esctl does")
    for number in (1, 2):
        restart(number, new)
    ask("upgrade", "--finalize", code=FAILED, words="node 3")
    check_equal(levels(context, cluster)[0], 1, "the level after all that was refused")
    # It comes back as it was, is upgraded, and may be down then.
    cluster[3].spawn()
    cluster[3].wait_ready()
    restart(3, new)
    eventually(lambda: levels(context, cluster)[1] == dict.fromkeys((1, 2, 3), LEVEL), what="all nodes can follow")
    ask("upgrade", code=OK, words="Feature level: 1,Ready to finalize: run esctl cluster upgrade --finalize")
    cluster[3].stop()
    ask("upgrade", "--finalize", code=OK, words=f"Feature level: {LEVEL},The upgrade is complete")
    ask("upgrade", "--finalize", code=OK, words=f"Feature level: {LEVEL},The upgrade is complete")
    cluster[3].spawn()
    cluster[3].wait_ready()
    cluster.stop_all()


@test(timeout=200)
def the_upgrade_command_reports_a_node_that_has_just_restarted(context: Context) -> None:
    old, new = released("0.3.0"), context.build_dir
    cluster = start_with(context, old)
    eventually(lambda: levels(context, cluster)[0] == 3, what="the initial feature level")
    through_node_1 = Esctl(context, "--bootstrap", cluster[1].bootstrap)

    def restart(number: int, programs: Path) -> None:
        cluster[number].stop()
        install([cluster[number]], programs)
        cluster[number].start()

    restart(2, new)
    report = esctl(context, cluster, "cluster", "upgrade")
    check("new release on node 1 (feature level 3), node 3 (feature level 3)." in report, f"with an old node as the first address: {report}")
    restart(1, new)
    restart(3, new)
    check_equal(through_node_1.json("cluster", "upgrade")["ready"], True, "ready to finalize right after the last restart")
    restart(3, old)
    through_node_1.fails(FAILED, "node 3 (feature level 3)", "cluster", "upgrade", "--finalize")
    restart(3, new)
    check_equal(through_node_1.json("cluster", "upgrade", "--finalize")["level"], LEVEL, "the finalized feature level")

    # No running node has seen node 3, which does not matter once the upgrade is complete.
    cluster.stop_all()
    for node in cluster.nodes[:2]:
        node.start()
    eventually(lambda: levels(context, cluster)[0] == LEVEL, what="the feature level after a restart")
    check("The upgrade is complete" in through_node_1("cluster", "upgrade", "--finalize"), "finalizing again")


@test(timeout=300)
def a_cluster_that_the_release_before_has_closed_loses_its_plaintext_ports(context: Context) -> None:
    old = released("0.3.0")
    cluster = ClusterWithSecretFiles(context, nodes=1, tuning=STEADY)
    operator, node = Operator(context, cluster), cluster[1]
    operator.esctl, node.binary = str(old / "esctl"), str(old / "escd")
    cluster.start()
    operator.follow(node)
    operator.follow(node, "--close")
    operator.says("The cluster is closed", "--close")

    operator.esctl = str(context.esctl)
    state = operator.state()
    check_equal((state["closed"], state["encrypted"], state["clients_complete"]), (True, False, False), "the state")
    operator.enter(node, operator.is_told(node, "--close"))  # the certificate gets the loopback names
    eventually(lambda: "is next" not in operator.run("--close")[1], 60, what="the node takes the certificate")
    operator.fails("runs a release without kafka.tls", "--close", "--force")
    node.binary = str(context.escd)
    operator.carry_out(node, [])
    operator.follow(node, "--close")
    operator.says("no node has a plaintext port", "--close")
    check_no_plaintext(operator)
    check_equal(Web(web_port(node), "localhost", str(operator.directory / "ca.pem")).ask("GET", "/livez").status, 200, "a probe on the node")


@test(timeout=240)
def a_debug_bundle_has_the_status_and_settings_of_earlier_releases(context: Context) -> None:
    for version in ("0.1.0", "0.2.0", "0.3.0"):
        cluster = Cluster(context, nodes=1, groups=1, data_dirs={1: context.dir / version})
        cluster[1].binary = str(released(version) / "escd")
        cluster.start().create_topic("orders", 1)
        files = collect(Esctl(context, "-b", cluster.bootstrap))
        check_equal(missing(files, 1, "earlier release"), RECENT_FILES, version)
        check(files["node-1/status.json"]["groups"] and files["node-1/settings.json"] and files["node-1/end-offsets.json"], version)
        check(SECRET not in repr(files), f"the bundle of {version} contains the cluster secret")
        cluster[1].kill()


@test(timeout=300)
def an_earlier_release_has_no_slow_requests_and_prevents_latency_budgets(context: Context) -> None:
    cluster = start_with(context, released("0.3.0"))
    cluster.create_topic("orders", 1)
    tool = Esctl(context, "-b", cluster[1].bootstrap)
    tool.fails(FAILED, "earlier release", "cluster", "slow", "--since", "1h")
    for node in cluster.nodes:
        node.binary = context.escd
        restart(node)
        older = [each.number for each in cluster.nodes[node.number:]]
        eventually(lambda older=older: [each["node"] for each in tool.json("cluster", "slow", "--since", "1h")["missing"]
                                        if "earlier release" in each["reason"]] == older, what=f"nodes {older} are missing")
    cluster.settle()
    for command in (("config", "set"), ("topic", "alter", "orders", "--set"), ("topic", "create", "new", "-c")):
        tool.fails(FAILED, "needs feature level 4", *command, "produce.latency.budget.ms=5")


@test(timeout=240)
def the_flight_recorder_names_a_checkpoint_with_60000_producer_states(context: Context) -> None:
    """Until the upgrade is finalized, each checkpoint writes all states."""
    server = context.server()
    options = ("--profile", "ci", "--cores", "1", "--set", "tuning.checkpoint.interval_ms=200")
    server.binary = str(released("0.3.0") / "escd")
    server.start(*options).stop()
    server.binary = context.escd
    with server.start(*options).connect(60) as client:
        client.create_topic("t")
        client.create_topic("other", 100)
        eventually(lambda: client.produce("other", 99, batch_of([b"first"]))["error_code"] == 0)
        add_60000_producer_states(client)

        def sentences() -> list[str]:
            for _ in range(2000):
                check_equal(client.produce("t", 0, batch_of([b"x"]))["error_code"], 0, "produce")
            found = [cause["sentence"] for cause in report(context, server)["causes"]]
            return found if any(each.endswith("mostly during a checkpoint") for each in found) else []
        context.note("; ".join(eventually(sentences, 120)))


@test(timeout=300)
def added_raft_groups_start_when_the_node_of_the_last_release_has_restarted(context: Context) -> None:
    old = released("0.3.0")
    cluster = start_with(context, old)
    for node in cluster.nodes[:2]:
        node.binary = context.escd
        restart(node)
    check("0.3.0 or older needs a restart" in esctl(context, cluster, "cluster", "raft-groups", "4"), "the command names the next step")
    restart(cluster[3])
    all_serve(context, cluster, 4)
    cluster.create_topic("wide", 4)
    install([cluster[1]], old)  # the last release opens a replica that was created at run time
    restart(cluster[1])
    all_serve(context, cluster, 4)
    check("group_put_aside" not in cluster[1].log(), "the node has kept its replicas")


@test(timeout=300)
def data_of_the_last_release_moves_to_a_new_node(context: Context) -> None:
    cluster = start_with(context, released("0.3.0"))
    cluster.create_topic("orders", 3)
    for partition in range(3):
        cluster.produce("orders", partition, [b"old"] * 50)
    for node in cluster.nodes:
        node.binary = context.escd
        restart(node)
    join(context, cluster)
    upgraded = operator(context, cluster)
    upgraded.fails(FAILED, "esctl cluster upgrade --finalize", "cluster", "move", "1", "4,2,3")
    upgraded("cluster", "upgrade", "--finalize")
    move(cluster, upgraded, 1, 4, 2, 3)
    move(cluster, upgraded, 1, 1, 4, 2)
    move(cluster, upgraded, 0, 4, 3, 2)
    restart(cluster[1])
    for partition in range(3):
        check_equal([record.value for record in cluster.read("orders", partition)], [b"old"] * 50, f"partition {partition}")
