"""The features of each level work on archived data: those up to level 4 by themselves, and later ones after the finalization.

Each feature has an entry in NEWS.
"""

import itertools
import re
from collections.abc import Callable
from dataclasses import dataclass

from harness.archives import Archive
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.esctl import FAILURE, USAGE, Esctl
from harness.history import feature_level, topics
from harness.history.layout import esctl_of
from harness.protocol import RawClient
from harness.records import Record
from harness.server import run_to_end
from harness.transactions import Reader, Transactor, transaction_version
from suites.current_clients import CONSUMER_GROUP_HEARTBEAT
from suites.settings import alter
from suites.user_import import DENY, create_acls

LEVEL = 5  # the highest feature level of the current build
OK = 0
NOT_CONTROLLER, POLICY_VIOLATION = 41, 44
TOPIC, NODE, GROUP = 2, 4, 32  # resource types
ALTER_USER_SCRAM_CREDENTIALS, END_TXN = 51, 26
TOPIC_NUMBERS = itertools.count()


@dataclass(frozen=True)
class News:
    """A feature that needs a feature level."""
    since: int
    what: str
    works: Callable[[Cluster], bool]                          # repeated until it returns True
    prepare: Callable[[Cluster], None] = lambda cluster: None  # runs before the finalization


def has_node_links(cluster: Cluster) -> bool:
    return any(re.search("peer_link_up.*group=-1", node.log()) for node in cluster.alive())


def writes_fences(cluster: Cluster) -> bool:
    """The response to the change follows the commit of the fence, which a majority then has in its WAL."""
    check(is_set(TOPIC, "quiet", "max.message.bytes", "100000")(cluster), "a topic is configured")
    return any("catalog_fence" in run_to_end(cluster.context.esctl, "wal", "dump", node.data_dir, "--entries")[1] for node in cluster.alive())


def write_quiet(cluster: Cluster) -> None:
    cluster.create_topic("quiet", 1, {"retention.ms": "1000"})
    topics.send_once(cluster, "quiet", [Record(value=b"the last one for a long time")])


def quiet_is_empty(cluster: Cluster) -> bool:
    return topics.records_of(cluster, "quiet") == []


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
    code, _, errors = run_to_end(cluster.context.esctl, "--bootstrap", cluster.bootstrap, "--timeout", "2", "cluster", "move", "0", "99")
    return code == FAILURE and "there is no node 99" in errors


def transactions_work(cluster: Cluster) -> bool:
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
    _, _, errors = run_to_end(cluster.context.esctl, "mirror", "--socket", cluster[1].own_socket, "create", "any", "--from", cluster[1].bootstrap)
    return "--open" in errors


def has_latency_budgets(cluster: Cluster) -> bool:
    commands = (("config", "set"), ("topic", "alter", "quiet", "--set"), ("topic", "create", f"budget-{next(TOPIC_NUMBERS)}", "-c"))
    esctl = (cluster.context.esctl, "--bootstrap", cluster[1].bootstrap)
    return all(run_to_end(*esctl, *command, "produce.latency.budget.ms=5000")[0] == OK for command in commands)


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
    News(4, "nodes and topics have latency budgets", has_latency_budgets),
    News(4, "replicas can move", accepts_moves),
    News(4, "a mirror can be created", accepts_mirrors),
    News(5, "the limits of consumer groups are dynamic", is_set(NODE, "", "tuning.consumer_groups.members_max", "5000")),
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
    if len(cluster.nodes) > 1:
        eventually(lambda: has_node_links(cluster), what="the nodes open node links")
        eventually(lambda: writes_fences(cluster) == (level >= 5), what=f"fences are written only from level 5 (now {level})")


def levels(cluster: Cluster) -> tuple[int, dict[int, int]]:
    """Returns the cluster's feature level, and the highest one that each node supports."""
    report = esctl_of(cluster).json("cluster", "upgrade")
    return report["level"], {node["id"]: node["level_max"] for node in report["nodes"]}


def finalize_with_news(context: Context, name: str) -> None:
    archive = Archive(context, name)
    cluster = archive.start()
    supported = {node.number: LEVEL for node in cluster.nodes}
    eventually(lambda: levels(cluster) == (archive.level, supported), what=f"all nodes support feature level {LEVEL}")
    prepare_news(cluster)
    check_news(cluster, archive.level)
    archive.finalize()
    check_equal(levels(cluster), (LEVEL, supported), "the feature levels after the finalization")
    check_news(cluster, LEVEL)
    for node in cluster.nodes:
        node.kill()
    archive.start()


@test(timeout=200)
def a_single_node_of_level_1_gets_the_new_features(context: Context) -> None:
    finalize_with_news(context, "0.1.0/single")


@test(timeout=200)
def a_cluster_of_level_1_gets_the_new_features(context: Context) -> None:
    finalize_with_news(context, "0.1.0/cluster")


@test(timeout=200)
def a_cluster_of_level_2_gets_the_new_features(context: Context) -> None:
    finalize_with_news(context, "0.2.0/cluster")


@test(timeout=200)
def a_cluster_of_level_3_gets_the_new_features(context: Context) -> None:
    finalize_with_news(context, "0.3.0/cluster")


@test(timeout=200)
def a_cluster_of_level_4_gets_the_new_features(context: Context) -> None:
    finalize_with_news(context, "0.4.0/cluster")


@test(timeout=200)
def an_operator_is_told_what_an_upgrade_needs(context: Context) -> None:
    cluster = Archive(context, "0.1.0/cluster").cluster
    esctl = Esctl(context, "--bootstrap", cluster[1].bootstrap)

    def says(*arguments: str, code: int = OK, words: str) -> None:
        done = esctl.run("cluster", *arguments, code=code)
        output = (done.stdout + done.stderr).decode()
        check(all(word in output for word in words.split(",")), f"{words!r} is not all in: {output}")

    def finalize_without_esctl(client: RawClient) -> int | None:
        code = int(client.call("Upgrade", 0, {"finalize": True})["error_code"])
        return None if code == NOT_CONTROLLER else code

    def start_without_node_3() -> None:
        for node in cluster.nodes[:2]:
            node.start()
        for node in cluster.nodes[:2]:
            eventually(node.serves, what=f"node {node.number} serves clients")

    start_without_node_3()  # no running node knows the release of node 3
    says("upgrade", "--finalise", code=USAGE, words="--finalise")
    says("upgrade", "now", code=USAGE, words="now")
    says("upgrde", code=USAGE, words="did you mean upgrade")
    says("upgrade", words=f"Feature level: 4,highest supported: {LEVEL},Not ready,node 3")
    says("upgrade", "--finalize", code=FAILURE, words="node 3,esctl node remove")
    check_equal(cluster.ask(finalize_without_esctl), POLICY_VIOLATION, "the controller's response")
    check_equal(feature_level(cluster), 4, "the feature level after the rejections")

    cluster[3].start()
    check_equal(esctl.json("cluster", "upgrade")["ready"], True, "ready to finalize right after the last start")
    eventually(lambda: levels(cluster)[1] == dict.fromkeys((1, 2, 3), LEVEL), what=f"all nodes support feature level {LEVEL}")
    says("upgrade", words="Feature level: 4,Ready to finalize: run esctl cluster upgrade --finalize")
    cluster[3].stop()  # a node that is down counts with the release that it ran last
    says("upgrade", "--finalize", code=FAILURE, words="node 3 is down,add --yes")
    check_equal(feature_level(cluster), 4, "the feature level without a confirmation")
    for _ in range(2):
        says("upgrade", "--finalize", "--yes", words=f"Feature level: {LEVEL},The upgrade is complete")

    cluster.stop_all()
    start_without_node_3()
    eventually(lambda: feature_level(cluster) == LEVEL, what="the feature level after a restart")
    says("upgrade", "--finalize", words="The upgrade is complete")
    cluster[3].start()
    eventually(lambda: feature_level(cluster) == LEVEL, what="node 3 follows")
    cluster.stop_all()
