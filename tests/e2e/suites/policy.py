"""All nodes use the cluster's retention, access settings and limits, whatever their own files say."""

import re

from harness import records as rec
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster, Load, Node
from harness.esctl import FAILURE, Esctl
from harness.history import feature_level
from harness.history.common import await_equal
from harness.history.layout import esctl_of
from harness.mirrors import EARLIEST, offsets_of, send
from harness.programs import released
from harness.protocol import RawClient
from harness.server import run_to_end
from suites.bearer_tokens import with_token
from suites.closing import plaintext_ports
from suites.logins import change, properties
from suites.producers import IDEMPOTENT
from suites.rights import OK, TOPIC_REFUSED
from suites.settings import NODE, alter, described
from suites.tokens import Key, bring, start_with_file
from suites.unwanted_deletion import old_records
from suites.upgrade import install, restart_with
from suites.upgrade_features import LEVEL
from suites.user_groups import CLUSTER_REFUSED, member, read_code
from suites.user_import import ALLOW, create_acls

DAY_MS = 86_400_000
RETENTION, PARTITIONS = "log.retention.ms", "num.partitions"
INVALID_CONFIG = 40
DYNAMIC_DEFAULT_BROKER_CONFIG = 3
FREQUENT_RETENTION = STEADY.replace("[tuning]\n", "[tuning]\nretention_check_interval_ms = 200\n")
UNLIMITED = "[topics]\nretention_ms = 'unlimited'\n"


def append(node: Node, text: str) -> None:
    node.config.write_text(node.config.read_text() + text)


def edit(cluster: Cluster, node: Node, text: str) -> None:
    """Restarts the node with a file that has the cluster's tuning and `text`."""
    cluster.configure(node)
    append(node, text)
    restart_with(node, cluster.context.build_dir)


def values(cluster: Cluster, key: str) -> list[str]:
    return [described(node, NODE, str(node.number))[key]["value"] for node in cluster.nodes]


def await_everywhere(cluster: Cluster, key: str, value: object) -> None:
    await_equal([str(value)] * len(cluster.nodes), f"{key} on each node", values, cluster, key)


def await_status(esctl: Esctl, text: str) -> str:
    """Waits until `cluster status` has exit code 0 and prints the text."""
    printed = ""

    def says_it() -> bool:
        nonlocal printed
        code, out, errors = run_to_end(*esctl.command, "cluster", "status")
        printed = " ".join((out + errors).split())
        return code == OK and text in printed

    try:
        eventually(says_it, 30, 0.2)
    except AssertionError:
        raise AssertionError(f"the status is unhealthy or lacks {text!r}: {printed}") from None
    return printed


def join_as_leader(cluster: Cluster, esctl: Esctl, text: str) -> Node:
    """Adds a node whose file has `text` instead of the cluster's tuning. The node then leads the topic ledger."""
    cluster.tuning = FREQUENT_RETENTION + text
    node = cluster.grow()
    node.needs_login = cluster[1].needs_login
    node.spawn()
    esctl("node", "add", "--id", str(node.number), "--peer", f"{node.host}:{node.peer_port}", "--kafka", node.bootstrap)
    esctl("topic", "set-leader", "ledger", "--node", str(node.number))
    await_equal([node.number], "the leader", cluster.leaders, "ledger")
    return node


def unencrypted_links(node: Node) -> list[str]:
    """Returns the links whose latest connection has no TLS."""
    latest = dict(re.findall(r"peer_link_up (.*) encrypted=(\w+)", node.log()))
    check(latest, f"node {node.number} has no link")
    return [link for link, encrypted in latest.items() if encrypted != "true"]


@test()
def a_node_that_joins_with_a_default_file_keeps_records_enforces_acls_and_uses_tls(context: Context) -> None:
    secured = ("[kafka]\nauthorization = 'on'\n[peer]\ntls = 'require'\n[audit]\nlog = true\n"
               "[tuning.consumer_groups]\noffsets_retention_ms = '365d'\n")
    cluster = Cluster(context, groups=1, tuning=FREQUENT_RETENTION + UNLIMITED + secured)
    for node in cluster.nodes:
        node.needs_login = True
    cluster.start()
    change(cluster[1], context, "create", "root", "--administrator", password="pw")
    change(cluster[1], context, "create", "guest", password="pw")
    esctl = Esctl(context, "--bootstrap", cluster.bootstrap, "--command-config", properties(context, "root", "pw"))
    cluster.create_topic("ledger", 1)
    cluster.create_topic("weekly", 1, {"retention.ms": str(7 * DAY_MS)})
    joined = join_as_leader(cluster, esctl, "")

    for key, value in ((RETENTION, -1), ("kafka.authorization", "on"), ("peer.tls", "require"), ("audit.log", "true"),
                       ("tuning.consumer_groups.offsets_retention_ms", 365 * DAY_MS)):
        await_everywhere(cluster, key, value)
    # Old records stay for a day after their append in any case. The status names each topic that will then lose them.
    for topic in ("ledger", "weekly"):
        send(cluster, topic, 0, old_records(10))
        send(cluster, topic, 0, [rec.Record(value=b"seals the segment")])
    status = await_status(esctl, "records with old timestamps expire")
    check("topic weekly: records with old timestamps" in status and "ledger" not in status, status)
    check_equal(len(cluster.read("ledger", 0)), 11, "the records")

    with member(joined, "guest") as guest:
        check_equal(read_code(guest, "ledger"), TOPIC_REFUSED, "a Fetch without an ACL")
    check(joined.wait_log("audit act=Fetch result=refused principal=User:guest"), f"the denial is not audited: {joined.log_tail()}")
    check_equal(unencrypted_links(joined), [], "links without TLS")
    check(joined.peer_port not in plaintext_ports(joined), "the node accepts a peer without TLS")
    check(joined.wait_log("setting_of_cluster .*name=topics.retention_ms value=unlimited"), "the log does not name the cluster's value")
    check("setting_ignored" not in joined.log(), "the node warns of a key that its file lacks")


@test()
def the_shorter_retention_of_a_node_that_joins_is_ignored_and_reported(context: Context) -> None:
    cluster = Cluster(context, groups=1, tuning=FREQUENT_RETENTION + UNLIMITED).start()
    esctl = esctl_of(cluster)
    cluster.create_topic("ledger", 1)
    cluster.create_topic("brief", 1, {"retention.ms": "1000"})
    joined = join_as_leader(cluster, esctl, "[topics]\nretention_ms = '1s'\n")
    check(joined.wait_log("WARN .*setting_ignored .*name=topics.retention_ms value=unlimited in_file=1s"), joined.log_tail())
    await_status(esctl, "topics.retention_ms is 1s in the configuration of node 4 but is ignored, because the cluster has unlimited")
    for topic in ("ledger", "brief"):
        send(cluster, topic, 0, [rec.Record(value=b"record")])
    await_equal([1], "the log start offset of a topic that has this retention", offsets_of, cluster, "brief", EARLIEST)
    check_equal(offsets_of(cluster, "ledger", EARLIEST), [0], "the log start offset")
    await_everywhere(cluster, RETENTION, -1)


@test()
def removing_a_dynamic_setting_restores_the_base_value(context: Context) -> None:
    cluster = Cluster(context, groups=1, tuning=STEADY)
    append(cluster[2], UNLIMITED)  # a new cluster takes the longest retention of its files
    esctl = esctl_of(cluster.start())

    def replace_all_settings() -> None:
        body = {"resources": [{"type": NODE, "name": "", "configs": [{"name": PARTITIONS, "value": "2"}]}]}
        check_equal(cluster.ask(lambda client: client.call("AlterConfigs", 2, body))["responses"][0]["error_code"], OK, "AlterConfigs")

    for remove in (lambda: esctl("config", "remove", RETENTION), replace_all_settings):
        esctl("config", "set", f"{RETENTION}=30d")
        await_everywhere(cluster, RETENTION, 30 * DAY_MS)
        remove()
        await_everywhere(cluster, RETENTION, -1)
    check_equal(alter(cluster[1], NODE, "3", RETENTION, "1000"),
                (INVALID_CONFIG, f"{RETENTION} is a cluster-wide setting; change it without specifying a node"), "a value of one node")
    check_equal(values(cluster, RETENTION), ["-1"] * 3, "the retention after the rejection")


@test()
def all_files_lower_the_retention_one_raises_it_and_a_deleted_key_keeps_it(context: Context) -> None:
    def topics(retention: str) -> str:
        return f"[topics]\ndefault_partitions = 77\nretention_ms = '{retention}'\n"

    cluster = Cluster(context, groups=1, tuning=STEADY)
    for node in cluster.nodes:
        append(node, topics("30d"))
    esctl = esctl_of(cluster.start())
    default_partitions = described(cluster[1], NODE, "1")[PARTITIONS]["synonyms"][-1]["value"]
    for number, edited in ((1, "node 1"), (2, "nodes 1 and 2")):
        edit(cluster, cluster[number], topics("10d"))
        await_status(esctl, f"topics.retention_ms is 10d in the configuration of {edited} but is ignored")
        check_equal(values(cluster, RETENTION), [str(30 * DAY_MS)] * 3, f"the retention after the edit of {edited}")
    edit(cluster, cluster[3], topics("10d"))
    await_everywhere(cluster, RETENTION, 10 * DAY_MS)

    edit(cluster, cluster[2], topics("unlimited"))
    await_everywhere(cluster, RETENTION, -1)

    for node in cluster.nodes:
        edit(cluster, node, "")
    await_everywhere(cluster, PARTITIONS, default_partitions)  # the cluster has taken all three files
    check_equal(values(cluster, RETENTION), ["-1"] * 3, "the retention that no file has")


@test(timeout=200)
def finalizing_an_upgrade_merges_different_values_after_a_confirmation(context: Context) -> None:
    old, new = released(), context.build_dir
    cluster = Cluster(context, groups=1, tuning=STEADY)
    append(cluster[1], "[topics]\nretention_ms = '30d'\n")
    append(cluster[3], "[audit]\nlog = true\n")
    install(cluster.nodes, old)
    old_level, esctl = feature_level(cluster.start()), esctl_of(cluster)
    check_equal(alter(cluster[1], NODE, "2", PARTITIONS, "77"), (OK, ""), "a value of one node in the last release")

    def check_values_are_separate() -> None:
        check_equal(feature_level(cluster), old_level, "the feature level")
        check_equal(values(cluster, RETENTION), [str(days * DAY_MS) for days in (30, 7, 7)], "the retention of each node")
        await_equal([False, True, False], "the nodes with the dynamic value", lambda: [each == "77" for each in values(cluster, PARTITIONS)])

    for programs in (new, old, new):
        for node in cluster.nodes:
            restart_with(node, programs)
        check_values_are_separate()

    retention = "topics.retention_ms is 30d on node 1, 7d on nodes 2 and 3; when the upgrade is finalized, all nodes use 30d"
    differences = eventually(lambda: len(found := esctl.json("cluster", "upgrade")["differences"]) == 3 and retention in found and found,
                             what="three differences are listed")
    check_equal(sorted(each.split()[0] for each in differences), ["audit.log", "topics.default_partitions", "topics.retention_ms"], "their keys")
    check(retention in esctl("cluster", "upgrade"), "the text output lacks the difference")
    await_status(esctl, retention)
    errors = esctl.run("cluster", "upgrade", "--finalize", code=FAILURE).stderr.decode()
    check(retention in errors and "add --yes" in errors, errors)
    check_values_are_separate()

    check_equal(esctl.json("cluster", "upgrade", "--finalize", "--yes")["level"], LEVEL, "the feature level")
    for key, value in ((RETENTION, 30 * DAY_MS), ("audit.log", "true"), (PARTITIONS, 77)):
        await_everywhere(cluster, key, value)
    await_equal(DYNAMIC_DEFAULT_BROKER_CONFIG, "the source of node 2's value", lambda: described(cluster[2], NODE, "2")[PARTITIONS]["source"])


@test()
def a_dynamic_peer_tls_encrypts_the_links_under_load(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY).start()
    cluster.balance()
    load = Load(cluster, rate=300, retries=True, settings=IDEMPOTENT)
    check(all(unencrypted_links(node) for node in cluster.nodes), "a node uses TLS before the change")
    esctl_of(cluster).fails(FAILURE, "only an administrator", "config", "set", "peer.tls=require")
    Esctl(context)("config", "set", "peer.tls=require", "--socket", cluster[1].own_socket)
    for node in cluster.nodes:
        await_equal([], f"the links of node {node.number} without TLS", unencrypted_links, node)
    check(cluster[2].peer_port not in plaintext_ports(cluster[2]), "a node accepts a peer without TLS")
    load.wait_progress()
    load.finish()
    check_equal(load.errors, [], "the producer's errors")


@test()
def a_dynamic_list_of_administrators_gives_and_takes_the_role(context: Context) -> None:
    key = Key(context.dir, "first")
    server = start_with_file(context, key, "admin.listen=127.0.0.1:0", "oauth.groups_claim=groups", "kafka.authorization=on")
    token = key.token("olga", groups=["ops"])
    web = with_token(server, token)

    def connect(is_administrator: bool) -> RawClient:
        client = RawClient(server.port)
        check_equal(bring(client, token)[0], OK, "the token")
        check_equal(create_acls(client, (ALLOW, "User:bob", "*", "t")), [OK if is_administrator else CLUSTER_REFUSED], "CreateAcls")
        await_equal(200 if is_administrator else 403, "the status of the console's user list", lambda: web.ask("GET", "/api/users").status)
        return client

    client = connect(is_administrator=False)
    for words, is_administrator in ((("set", "kafka.administrators=Group:sre;Group:ops"), True), (("remove", "kafka.administrators"), False)):
        Esctl(context)("config", *words, "--socket", server.own_socket)
        with client:
            check(client.closed_by_server(), "a connection has outlived the change of its role")
        client = connect(is_administrator)
    client.close()
