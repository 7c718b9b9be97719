"""The requests of the authorization comparison (acl_matrix.py), and the topics, groups and transactions that they name.

Most requests change nothing when they are allowed: they only validate, or fail at a later check. `Resources.restore` undoes the others.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from . import records as rec
from .cases import check_equal, eventually
from .interview import NOT_THERE, Body
from .protocol import RawClient

TOPICS = ("t", "t-missing", "other")
GROUPS = ("g", "g-modern", "g-missing", "other")
TRANSACTIONAL_IDS = ("x", "x-missing", "other")
TOPIC_CONFIG, BROKER_CONFIG, GROUP_CONFIG = 2, 4, 32
TIMEOUT: Body = {"timeout_ms": 10000}
ANY_ACL: Body = {"resource_type_filter": 1, "resource_name_filter": None, "pattern_type_filter": 1, "principal_filter": None, "host_filter": None,
                 "operation": 1, "permission_type": 1}
HEARTBEAT: Body = {"group_id": "g-modern", "instance_id": None, "rack_id": None, "rebalance_timeout_ms": 60000, "subscribed_topic_regex": None,
                   "server_assignor": None}


@dataclass(frozen=True)
class Request:
    api: str
    what: str
    versions: tuple[int, ...]
    body: Body


class Resources:
    """Groups g and other have offsets of topics t and other. A member of g-modern reads t. Transactions x and other include both topics."""

    def __init__(self, admin: RawClient) -> None:
        self.admin = admin
        self.ids = {"t-missing": NOT_THERE}
        self.producers: dict[str, Body] = {}
        for name in ("t", "other"):
            self._create(name)
            check_equal(admin.produce(name, 0, rec.build_batch([rec.Record(value=b"a")]))["error_code"], 0, f"Produce to {name}")
        for group in ("g", "other"):
            self._commit(group)
        for name in ("x", "other"):
            self._begin(name)
        self.restore()

    def _create(self, name: str) -> None:
        check_equal(self.admin.create_topic(name)["error_code"], 0, f"CreateTopics {name}")
        eventually(lambda: self.admin.list_offset(name, 0, -1)["error_code"] == 0, what=f"a leader of {name}")
        self.ids[name] = self.admin.topic_id(name)

    def _commit(self, group: str) -> None:
        self.admin.call("FindCoordinator", 2, {"key": group})
        body = {"group_id": group, "generation_id": -1, **self.topics({"index": 0, "offset": 1}, names=("t", "other"))}
        eventually(lambda: self.admin.call("OffsetCommit", 5, body)["topics"][0]["partitions"][0]["error_code"] == 0, 60, what="a commit")

    def _begin(self, name: str) -> None:
        self.admin.call("FindCoordinator", 2, {"key": name, "key_type": 1})

        def initialized() -> bool:
            response = self.admin.call("InitProducerId", 2, {"transactional_id": name, "transaction_timeout_ms": 900_000})
            self.producers[name] = {"transactional_id": name, "producer_id": response["producer_id"], "producer_epoch": response["producer_epoch"]}
            return bool(response["error_code"] == 0)

        eventually(initialized, 60, what="a producer id")
        added = self.admin.call("AddPartitionsToTxn", 3, {**self.producers[name], **self.topics(0, names=("t", "other"))})
        check_equal(added["topics"][0]["partitions"][0]["error_code"], 0, "AddPartitionsToTxn")

    def names(self) -> set[str]:
        return {topic["name"] for topic in self.admin.metadata(None)["topics"]}

    def restore(self) -> None:
        names = self.names()
        for name in sorted({"t-by-name", "t-by-id"} - names):
            self._create(name)
        if "t-auto" in names:
            self.admin.delete_topic("t-auto")
            eventually(lambda: "t-auto" not in self.names(), what="the deletion of t-auto")
        join = {**HEARTBEAT, "member_id": "member", "subscribed_topic_names": ["t"]}
        eventually(lambda: (self.admin.call("ConsumerGroupHeartbeat", 1, join)["assignment"] or {}).get("topic_partitions"), what="an assignment")

    def topics(self, partition: Body | int, ids: bool = False, names: tuple[str, ...] = TOPICS) -> Body:
        return {"topics": [{"name": name, "partitions": [partition], **({"topic_id": self.ids[name]} if ids else {})} for name in names]}


def record_requests(resources: Resources) -> Iterator[Request]:
    topics = resources.topics
    batch = {"index": 0, "records": rec.build_batch([rec.Record(value=b"a")])}
    yield Request("Produce", "records", (3, 13), {"acks": -1, **TIMEOUT, **topics(batch, True)})
    fetch = {"max_bytes": 1 << 20, "session_epoch": -1, **topics({"index": 0, "max_bytes": 100}, True)}
    yield Request("Fetch", "as a consumer", (4, 18), fetch)
    yield Request("Fetch", "with a new session", (12, 18), {**fetch, "session_epoch": 0})
    yield Request("Fetch", "as a follower", (12,), {**fetch, "replica_id": 7, **topics({"index": 0}, names=("t-missing",))})
    yield Request("ListOffsets", "latest", (1, 11), {**TIMEOUT, **topics({"index": 0, "timestamp": -1})})
    yield Request("DeleteRecords", "before offset 0", (2,), {**TIMEOUT, **topics({"index": 0})})
    yield Request("OffsetForLeaderEpoch", "epoch 0", (2, 4), {"topics": [{"topic": name, "partitions": [{"partition": 0}]} for name in TOPICS]})
    yield Request("DescribeProducers", "by name", (0,), topics(0))


def topic_requests(resources: Resources) -> Iterator[Request]:
    named = [{"name": name} for name in TOPICS]
    operations = {"include_cluster_authorized_operations": True, "include_topic_authorized_operations": True}
    yield Request("Metadata", "all topics", (1, 10), {"topics": None, **operations})
    yield Request("Metadata", "by name", (4, 13), {"topics": [*named, {"name": "t invalid"}], **operations})
    yield Request("Metadata", "by id", (13,), {"topics": [{"name": None, "topic_id": resources.ids[name]} for name in TOPICS]})
    yield Request("DescribeTopicPartitions", "all topics", (0,), {"response_partition_limit": 100})
    yield Request("DescribeTopicPartitions", "by name", (0,), {"topics": named, "response_partition_limit": 100})
    validate = {**TIMEOUT, "validate_only": True}
    new = [{"name": name, "num_partitions": 1, "replication_factor": 1} for name in TOPICS]
    yield Request("CreateTopics", "validation", (2, 7), {"topics": new, **validate})
    yield Request("CreatePartitions", "validation", (3,), {"topics": [{**topic, "count": 2, "assignments": None} for topic in named], **validate})
    for what, kind, names, key in (("topics", TOPIC_CONFIG, TOPICS, "retention.ms"), ("a broker", BROKER_CONFIG, ("1",), "log.retention.ms"),
                                   ("groups", GROUP_CONFIG, ("g", "other"), "consumer.session.timeout.ms")):
        yield Request("DescribeConfigs", what, (4,), {"resources": [{"type": kind, "name": name, "keys": [key]} for name in names]})
        # The retention cannot be set for one node of escd, and the throttle can be set for one broker of both servers.
        config = {"name": "leader.replication.throttled.rate" if kind == BROKER_CONFIG else key, "value": "50000"}
        change = {"resources": [{"type": kind, "name": name, "configs": [config]} for name in names], "validate_only": True}
        yield Request("AlterConfigs", what, (2,), change)
        yield Request("IncrementalAlterConfigs", what, (1,), change)
    yield Request("ListConfigResources", "topics", (1,), {"resource_types": [TOPIC_CONFIG]})


def group_requests(resources: Resources) -> Iterator[Request]:
    topics = resources.topics
    yield Request("FindCoordinator", "a group", (0,), {"key": "g"})
    yield Request("FindCoordinator", "groups", (6,), {"coordinator_keys": GROUPS})
    yield Request("ListGroups", "all groups", (0, 5), {})
    yield Request("DescribeGroups", "by name", (3, 6), {"groups": GROUPS, "include_authorized_operations": True})
    yield Request("ConsumerGroupDescribe", "by name", (1,), {"group_ids": GROUPS, "include_authorized_operations": True})
    member = {"group_id": "g", "member_id": "unknown"}
    join = {**member, "session_timeout_ms": 30000, "protocol_type": "consumer", "protocols": [{"name": "range", "metadata": b""}]}
    yield Request("JoinGroup", "an unknown member", (0, 9), join)
    yield Request("SyncGroup", "an unknown member", (0, 5), member)
    yield Request("Heartbeat", "an unknown member", (4,), member)
    yield Request("LeaveGroup", "an unknown member", (0, 5), {**member, "members": [{"member_id": "unknown"}]})
    for names in (["t", "t-missing"], ["t", "other"], None):
        yield Request("ConsumerGroupHeartbeat", f"an unknown member that subscribes to {' and '.join(names or ['nothing new'])}", (1,),
                      {**HEARTBEAT, "member_id": "unknown", "member_epoch": 1, "subscribed_topic_names": names})
    yield Request("OffsetCommit", "offset 1", (2, 10), {"group_id": "g", "generation_id": -1, **topics({"index": 0, "offset": 1}, True)})
    yield Request("OffsetFetch", "named topics", (1, 7), {"group_id": "g", **topics(0)})
    yield Request("OffsetFetch", "all topics", (7,), {"group_id": "g", "topics": None})
    for what, wanted in (("named", topics(0, True)), ("all", {"topics": None})):
        groups = [{"group_id": name, "member_id": None, "member_epoch": -1, **wanted} for name in ("g", "other")]
        yield Request("OffsetFetch", f"{what} topics of two groups", (8, 10), {"groups": groups})
    yield Request("OffsetDelete", "an active group", (0,), {"group_id": "g-modern", **topics({"index": 0})})
    yield Request("DeleteGroups", "an active and a missing group", (2,), {"groups_names": ["g-modern", "g-missing"]})


def transaction_requests(resources: Resources) -> Iterator[Request]:
    topics, producer = resources.topics, resources.producers["x"]
    new = {"producer_id": -1, "producer_epoch": -1}
    yield Request("FindCoordinator", "a transactional id", (1,), {"key": "x", "key_type": 1})
    yield Request("FindCoordinator", "transactional ids", (6,), {"coordinator_keys": TRANSACTIONAL_IDS, "key_type": 1})
    yield Request("InitProducerId", "an idempotent producer", (0, 5), new)
    yield Request("InitProducerId", "too long a timeout", (5,), {**new, "transactional_id": "x", "transaction_timeout_ms": 2**31 - 1})
    yield Request("AddPartitionsToTxn", "one topic", (3,), {**producer, **topics(0, names=("t",))})
    yield Request("AddPartitionsToTxn", "three topics", (3,), {**producer, **topics(0)})
    batch = rec.build_batch([rec.Record(value=b"a")], attributes=0x10, producer_id=producer["producer_id"], producer_epoch=0, base_sequence=0)
    yield Request("Produce", "in a transaction", (11,), {"transactional_id": "x", "acks": -1, **TIMEOUT, **topics({"index": 0, "records": batch})})
    yield Request("AddOffsetsToTxn", "a group", (4,), {**producer, "group_id": "g"})
    yield Request("TxnOffsetCommit", "offset 1", (0, 4), {**producer, "group_id": "g", "generation_id": -1, **topics({"index": 0, "offset": 1})})
    yield Request("EndTxn", "an unknown producer", (0, 5), {**producer, "transactional_id": "x-missing"})
    yield Request("WriteTxnMarkers", "a missing topic", (1,), {"markers": [{"producer_id": 987654, **topics(0, names=("t-missing",))}]})
    yield Request("DescribeTransactions", "by name", (0,), {"transactional_ids": TRANSACTIONAL_IDS})
    yield Request("ListTransactions", "all transactions", (0,), {})


def cluster_requests(resources: Resources) -> Iterator[Request]:
    partition = resources.topics(0, names=("t",))
    yield Request("ApiVersions", "after authentication", (0,), {})
    yield Request("DescribeCluster", "brokers", (0, 2), {"include_authorized_operations": True, "endpoint_type": 1})
    yield Request("DescribeQuorum", "the metadata log", (2,), resources.topics({"index": 0}, names=("__cluster_metadata",)))
    yield Request("DescribeLogDirs", "a partition", (1, 4), partition)
    yield Request("DescribeLogDirs", "a topic without ACLs", (4,), resources.topics(0, names=("other",)))
    yield Request("ElectLeaders", "a partition", (0, 2), {**TIMEOUT, **partition})
    yield Request("AlterPartitionReassignments", "a cancellation", (0,), {**TIMEOUT, **resources.topics({"replicas": None}, names=("t",))})
    yield Request("ListPartitionReassignments", "all topics", (0,), {**TIMEOUT, "topics": None})
    yield Request("UpdateFeatures", "an unknown feature", (2,),
                  {**TIMEOUT, "feature_updates": [{"feature": "unknown", "max_version_level": 1, "upgrade_type": 1}]})
    acl = {"resource_type": 2, "resource_name": "t", "resource_pattern_type": 3, "principal": "User:bob", "host": "*", "operation": 3,
           "permission_type": 3}
    yield Request("DescribeAcls", "a principal without ACLs", (1, 3), {**ANY_ACL, "principal_filter": "User:carol"})
    yield Request("CreateAcls", "for another principal", (3,), {"creations": [acl]})
    yield Request("DeleteAcls", "a principal without ACLs", (3,), {"filters": [{**ANY_ACL, "principal_filter": "User:carol"}]})
    quota = {"entity": [{"entity_type": "user", "entity_name": "bob"}], "ops": [{"key": "producer_byte_rate", "value": 1e6}]}
    yield Request("DescribeClientQuotas", "all quotas", (1,), {})
    yield Request("AlterClientQuotas", "validation", (1,), {"entries": [quota], "validate_only": True})
    yield Request("DescribeUserScramCredentials", "a missing user", (0,), {"users": [{"name": "bob"}]})
    yield Request("AlterUserScramCredentials", "a missing user", (0,), {"deletions": [{"name": "bob", "mechanism": 1}]})


def all_requests(resources: Resources) -> Iterator[Request]:
    for requests in (record_requests, topic_requests, group_requests, transaction_requests, cluster_requests):
        yield from requests(resources)
    # These come last, because they change the list of topics.
    yield Request("Metadata", "automatic creation", (13,), {"topics": [{"name": "t-auto"}], "allow_auto_topic_creation": True})
    yield Request("DeleteTopics", "by name", (5,), {**TIMEOUT, "topic_names": ["t-by-name", "t-missing"]})
    by_id = [{"name": None, "topic_id": resources.ids[name]} for name in ("t-by-id", "t-missing")]
    yield Request("DeleteTopics", "by id", (6,), {**TIMEOUT, "topics": by_id})
