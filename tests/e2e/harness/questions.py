"""What a real Kafka and this server are asked alike: each API in each version, what is usual and what is odd.

The server is fresh, alone, and gives each new topic one partition. Each question leaves the others' topics and groups as they were.
"""

from collections.abc import Callable

from . import records as rec
from .interview import NOT_THERE, Body, Interview, of_a_version

EARLIEST_LOCAL = -4
TOPIC, GROUP_CONFIG, BROKER = 2, 32, 4
LOADING = (14, 15, 16)


def versions(first: int, last: int) -> range:
    return range(first, last + 1)


def of_topic(name: str, partition: Body, topic_id: bytes = b"") -> Body:
    return {"topics": [{"name": name, "partitions": [partition], **({"topic_id": topic_id} if topic_id else {})}]}


def stamped(interview: Interview, *values: bytes | None, **overrides: object) -> bytes:
    records = [rec.Record(value=value, timestamp=interview.began + number) for number, value in enumerate(values)]
    return bytes(rec.build_batch(records, **overrides))


def create(interview: Interview, name: str, partitions: int = 1, configs: dict[str, str] | None = None) -> bytes:
    error = interview.client.create_topic(name, partitions, configs)["error_code"]
    assert error == 0, f"{name}: {error}"
    for partition in range(partitions):  # it is there for everybody when its leader answers
        while interview.client.list_offset(name, partition, -1)["error_code"] != 0:
            pass
    return interview.topic_id(name)


def prepare(interview: Interview) -> None:
    """Topic t has three events in partition 0 and none in partition 1; g has committed 2 of them."""
    create(interview, "t", 2)
    create(interview, "compacted", configs={"cleanup.policy": "compact"})
    for values in ([b"a", b"b"], [b"c"]):
        assert interview.client.produce("t", 0, stamped(interview, *values))["error_code"] == 0
    while interview.client.call("FindCoordinator", 2, {"key": "g"})["error_code"] != 0:
        pass
    while interview.client.call("InitProducerId", 2, {"transactional_id": None})["error_code"] != 0:
        pass
    interview.client.call("FindCoordinator", 2, {"key": "t", "key_type": 1})  # Kafka makes the topic of transactions then
    while interview.client.call("DescribeTransactions", 0, {"transactional_ids": ["t"]})["transaction_states"][0]["error_code"] in LOADING:
        pass
    commit = {"group_id": "g", "generation_id": -1, "member_id": "", **of_topic("t", {"index": 0, "offset": 2, "leader_epoch": -1, "metadata": "m"})}
    while interview.client.call("OffsetCommit", 5, commit)["topics"][0]["partitions"][0]["error_code"] != 0:
        pass


# Events.

def ask_produce(interview: Interview) -> None:
    spoken = versions(3, 13)
    good = stamped(interview, b"a", b"b")
    for version in spoken:
        name = of_a_version("written", version)
        body = of_topic(name, {"index": 0, "records": good}, create(interview, name))
        interview.once("Produce", "two events", version, {"acks": -1, "timeout_ms": 10000, **body})
    t = interview.topic_id("t")
    compacted = interview.topic_id("compacted")

    def ask(what: str, records: bytes | None, name: str = "t", partition: int = 1, acks: int = -1, topic_id: bytes = t) -> None:
        body = of_topic(name, {"index": partition, "records": records}, topic_id)
        interview.ask("Produce", what, spoken, {"acks": acks, "timeout_ms": 10000, **body}, without=r"\.base_offset")

    ask("a topic that is not there", good, "missing", 0, topic_id=NOT_THERE)
    ask("a partition that is not there", good, partition=7)
    ask("acks of 2", good, acks=2)
    ask("a wrong checksum", stamped(interview, b"a", bad_crc=True))
    ask("a magic byte of 1", stamped(interview, b"a", magic=1))
    ask("no records", b"")
    ask("two batches in one", good + good)
    ask("fewer records than the batch says", stamped(interview, b"a", count=2))
    ask("a control batch", stamped(interview, b"a", attributes=0x20))
    ask("a codec that does not exist", stamped(interview, b"a", attributes=7))
    ask("the time of the log, set by the client", stamped(interview, b"a", attributes=8))
    later = interview.began + 2 * 86_400_000
    ask("a time in two days", stamped(interview, b"a", base_timestamp=later, max_timestamp=later))
    ask("a batch over the limit", stamped(interview, bytes(1 << 21)))
    ask("events without keys for a compacted topic", good, "compacted", 0, topic_id=compacted)
    ask("a sequence that does not begin at 0", stamped(interview, b"a", producer_id=77, producer_epoch=0, base_sequence=5))
    ask("a producer without an epoch", stamped(interview, b"a", producer_id=78, producer_epoch=-1, base_sequence=0))


def ask_idempotent(interview: Interview) -> None:
    create(interview, "idempotent")

    def send(what: str, producer_id: int, epoch: int, sequence: int) -> None:
        records = stamped(interview, b"a", producer_id=producer_id, producer_epoch=epoch, base_sequence=sequence)
        body = of_topic("idempotent", {"index": 0, "records": records})
        interview.once("Produce", f"of an idempotent producer: {what}", 9, {"acks": -1, "timeout_ms": 10000, **body})

    for sequence in range(7):
        interview.client.produce("idempotent", 0, stamped(interview, b"a", producer_id=1000, producer_epoch=1, base_sequence=sequence))
    send("the last one again", 1000, 1, 6)
    send("the fifth last again", 1000, 1, 2)
    send("the sixth last again", 1000, 1, 1)
    send("a gap", 1000, 1, 9)
    send("an older epoch", 1000, 0, 0)
    send("a new epoch that does not begin at 0", 1000, 2, 3)
    send("a new epoch", 1000, 2, 0)


def ask_fetch(interview: Interview) -> None:
    spoken = versions(4, 18)
    t = interview.topic_id("t")

    def ask(what: str, name: str = "t", topic_id: bytes = t, spoken: range = spoken, **options: int) -> None:
        partition = {"index": 0, "fetch_offset": 0, "max_bytes": 1 << 20, "current_leader_epoch": -1, "log_start_offset": -1, **options}
        body = {"replica_id": -1, "max_wait_ms": 0, "min_bytes": 1, "max_bytes": 1 << 20, "session_epoch": -1}
        interview.ask("Fetch", what, spoken, {**body, **of_topic(name, partition, topic_id)})

    ask("from the beginning")
    ask("from within a batch", fetch_offset=1)
    ask("a single byte", max_bytes=1)
    ask("at the end", fetch_offset=3)
    ask("behind the end", fetch_offset=4)
    ask("an offset below 0", fetch_offset=-1)
    ask("a partition that is not there", index=7)
    ask("a topic that is not there", "missing", NOT_THERE)
    ask("an epoch of the leader that is to come", spoken=versions(9, 18), current_leader_epoch=1000)
    ask("a last epoch that is to come", spoken=versions(12, 18), last_fetched_epoch=1000)
    interview.ask("Fetch", "in a session that is not there", versions(7, 18), {
        "replica_id": -1, "min_bytes": 1, "session_id": 12345, "session_epoch": 3})


def ask_list_offsets(interview: Interview) -> None:
    def ask(what: str, timestamp: int, name: str = "t", index: int = 0, first: int = 1, epoch: int = -1) -> None:
        partition = {"index": index, "timestamp": timestamp, "current_leader_epoch": epoch}
        interview.ask("ListOffsets", what, versions(first, 11), {"replica_id": -1, **of_topic(name, partition)})

    ask("the end", -1)
    ask("the beginning", -2)
    ask("the newest event", -3, first=7)
    ask("the newest event of an empty partition", -3, index=1, first=7)
    ask("the beginning on the disk", EARLIEST_LOCAL, first=8)
    ask("the end in remote storage", -5, first=9)
    ask("the next to go to remote storage", -6, first=11)
    ask("a time that does not exist", -9)
    ask("by the time of the second event", interview.began + 1)
    ask("by a time after the last one", interview.began + 50_000_000)
    ask("a partition that is not there", -1, index=7)
    ask("a topic that is not there", -1, "missing")
    ask("an epoch of the leader that is to come", -1, first=4, epoch=1000)


def ask_epochs_and_deletion(interview: Interview) -> None:
    def epoch(what: str, current: int, wanted: int, name: str = "t", partition: int = 1) -> None:
        asked = {"partition": partition, "current_leader_epoch": current, "leader_epoch": wanted}
        body = {"replica_id": -1, "topics": [{"topic": name, "partitions": [asked]}]}
        interview.ask("OffsetForLeaderEpoch", what, versions(2, 4), body)

    epoch("an epoch that is to come", -1, 1000)
    epoch("a leader that is to come", 1000, 0)
    epoch("a partition that is not there", -1, 0, partition=7)
    epoch("a topic that is not there", -1, 0, "missing")
    create(interview, "shortened")
    interview.client.produce("shortened", 0, stamped(interview, b"a", b"b", b"c"))

    def delete(what: str, offset: int, name: str = "shortened", index: int = 0) -> None:
        interview.ask("DeleteRecords", what, versions(0, 2), {"timeout_ms": 10000, **of_topic(name, {"index": index, "offset": offset})})

    delete("the first one", 1)
    delete("more than there is", 9)
    delete("below 0", -2)
    delete("everything", -1)
    delete("a partition that is not there", 0, index=7)
    delete("a topic that is not there", 0, "missing")
    delete("of a compacted topic", 0, "compacted")


def ask_init_producer_id(interview: Interview) -> None:
    spoken = versions(0, 6)
    nobody = {"transactional_id": None, "transaction_timeout_ms": 60000, "producer_id": -1, "producer_epoch": -1}
    interview.ask("InitProducerId", "a new one", spoken, nobody)
    interview.ask("InitProducerId", "an id without its epoch", versions(3, 6), {**nobody, "producer_id": 5})
    interview.ask("InitProducerId", "with an empty transactional id", spoken, {**nobody, "transactional_id": ""})


# Topics and nodes.

def ask_metadata(interview: Interview) -> None:
    t = interview.topic_id("t")
    interview.ask("Metadata", "of a topic", versions(0, 13), {"topics": [{"name": "t"}]})
    interview.ask("Metadata", "of no topic", versions(1, 13), {"topics": []})
    interview.ask("Metadata", "of a topic that is not there", versions(4, 13), {"topics": [{"name": "missing"}]})
    interview.ask("Metadata", "of a name that is not allowed", versions(4, 13), {"topics": [{"name": "a b"}], "allow_auto_topic_creation": True})
    interview.ask("Metadata", "by id", versions(12, 13), {"topics": [{"topic_id": t, "name": None}]})
    interview.ask("Metadata", "by an id that is not there", versions(12, 13), {"topics": [{"topic_id": NOT_THERE, "name": None}]})
    interview.ask("Metadata", "with what is allowed", versions(8, 13), {
        "topics": [{"name": "t"}], "include_cluster_authorized_operations": True, "include_topic_authorized_operations": True})
    interview.ask("DescribeTopicPartitions", "of a topic", versions(0, 0), {"topics": [{"name": "t"}], "response_partition_limit": 2000})
    interview.ask("DescribeTopicPartitions", "in parts", versions(0, 0), {"topics": [{"name": "t"}], "response_partition_limit": 1})
    interview.ask("DescribeTopicPartitions", "of a topic that is not there", versions(0, 0), {
        "topics": [{"name": "missing"}], "response_partition_limit": 2000})


def ask_about_the_cluster(interview: Interview) -> None:
    client = {"client_software_name": "e2e", "client_software_version": "1", "meant_node_id": -1}
    interview.ask("ApiVersions", "usual", versions(0, 5), client)
    interview.ask("ApiVersions", "of a client without a name", versions(3, 5), {**client, "client_software_name": ""})
    interview.ask("ApiVersions", "of another cluster", versions(5, 5), {**client, "meant_cluster_id": "other", "meant_node_id": 1})
    interview.ask("DescribeCluster", "usual", versions(0, 2), {"endpoint_type": 1})
    interview.ask("DescribeCluster", "its controllers", versions(1, 2), {"endpoint_type": 2})
    interview.ask("DescribeQuorum", "usual", versions(0, 2), {"topics": [{"name": "__cluster_metadata", "partitions": [{"index": 0}]}]},
                  without=r"\.high_watermark")
    interview.ask("DescribeQuorum", "of another topic", versions(0, 2), {"topics": [{"name": "t", "partitions": [{"index": 0}]}]})
    interview.ask("DescribeLogDirs", "of a partition", versions(1, 5), {"topics": [{"name": "t", "partitions": [0]}]})
    interview.ask("DescribeLogDirs", "of a topic that is not there", versions(1, 5), {"topics": [{"name": "missing", "partitions": [0]}]})
    interview.ask("DescribeProducers", "of a partition", versions(0, 0), {"topics": [{"name": "idempotent", "partitions": [0]}]})
    interview.ask("DescribeProducers", "of a partition that is not there", versions(0, 0), {"topics": [{"name": "t", "partitions": [7]}]})
    interview.ask("UpdateFeatures", "nothing", versions(0, 2), {"timeout_ms": 10000})
    update = {"feature": "metadata.version", "max_version_level": 1000, "upgrade_type": 1}
    interview.ask("UpdateFeatures", "a level that does not exist", versions(0, 2), {"timeout_ms": 10000, "feature_updates": [update]})
    interview.ask("SaslAuthenticate", "without a handshake", versions(0, 2), {"auth_bytes": b""})
    for version in versions(0, 1):
        interview.once("SaslHandshake", "usual", version, {"mechanism": "PLAIN"})
        interview.reconnect()  # after a handshake the server expects a SASL token


def ask_create_topics(interview: Interview) -> None:
    spoken = versions(2, 7)
    usual = {"num_partitions": 2, "replication_factor": 1}

    def ask(what: str, topics: Callable[[int], list[Body]], validate: bool = False, first: int = 2, without: str | None = r"\.configs") -> None:
        interview.ask("CreateTopics", what, range(first, spoken.stop),
                      lambda version: {"topics": topics(version), "timeout_ms": 10000, "validate_only": validate}, without)

    def refused(what: str, **options: object) -> None:
        ask(what, lambda version: [{"name": "refused", **usual, **options}], validate=True)

    def setting(name: str, value: str | None) -> list[Body]:
        return [{"name": name, "value": value}]

    ask("a new one", lambda version: [{"name": of_a_version("created", version), **usual, "configs": setting("retention.ms", "3600000")}],
        without=None)
    ask("with the server's defaults", lambda version: [{"name": "usual", "num_partitions": -1, "replication_factor": -1}], validate=True, first=4)
    ask("where a node is chosen", lambda version: [{
        "name": "chosen", "num_partitions": -1, "replication_factor": -1, "assignments": [{"partition": 0, "brokers": [1]}]}], validate=True)
    ask("one that is there", lambda version: [{"name": "t", **usual}])
    ask("one twice", lambda version: [{"name": "twice", **usual}] * 2)
    create(interview, "a.dot")
    ask("a name that differs from another in . and _ only", lambda version: [{"name": "a_dot", **usual}])
    refused("a name with a space", name="a b")
    refused("no name", name="")
    refused("a name of two dots", name="..")
    refused("a name of 250 characters", name="n" * 250)
    refused("no partitions", num_partitions=0)
    refused("replicas on more nodes than there are", replication_factor=2)
    refused("no replicas", replication_factor=0)
    refused("partitions counted and placed", assignments=[{"partition": 0, "brokers": [1]}])
    refused("on a node that is not there", num_partitions=-1, replication_factor=-1, assignments=[{"partition": 0, "brokers": [9]}])
    refused("a setting that does not exist", configs=setting("retention", "1"))
    refused("a setting that is no number", configs=setting("retention.ms", "long"))
    refused("a setting without a value", configs=setting("retention.ms", None))


def ask_other_changes(interview: Interview) -> None:
    for version in versions(1, 6):
        name = of_a_version("deleted", version)
        create(interview, name)
        interview.once("DeleteTopics", "one", version, {"topics": [{"name": name}], "topic_names": [name], "timeout_ms": 10000})
    interview.ask("DeleteTopics", "one that is not there", versions(1, 6), {
        "topics": [{"name": "missing"}], "topic_names": ["missing"], "timeout_ms": 10000})
    interview.ask("DeleteTopics", "an id that is not there", versions(6, 6), {"topics": [{"name": None, "topic_id": NOT_THERE}], "timeout_ms": 10000})

    def grow(what: str, name: str, count: int, **options: object) -> None:
        topic = {"name": name, "count": count, "assignments": None, **options}
        interview.ask("CreatePartitions", what, versions(0, 3), {"topics": [topic], "timeout_ms": 10000, "validate_only": True})

    grow("one more", "t", 3)
    grow("as many as there are", "t", 2)
    grow("fewer", "t", 1)
    grow("of a topic that is not there", "missing", 3)
    grow("on a node that is not there", "t", 3, assignments=[{"brokers": [9]}])
    interview.ask("ElectLeaders", "of a partition", versions(0, 2), {"topics": [{"name": "t", "partitions": [0]}], "timeout_ms": 10000})
    interview.ask("ElectLeaders", "of a partition that is not there", versions(0, 2), {
        "topics": [{"name": "t", "partitions": [7]}], "timeout_ms": 10000})
    interview.ask("ElectLeaders", "uncleanly", versions(1, 2), {
        "election_type": 1, "topics": [{"name": "t", "partitions": [0]}], "timeout_ms": 10000})

    def move(what: str, replicas: list[int] | None, index: int = 0) -> None:
        interview.ask("AlterPartitionReassignments", what, versions(0, 1), {
            "timeout_ms": 10000, "allow_replication_factor_change": True, **of_topic("t", {"index": index, "replicas": replicas})})

    move("where it is", [1])
    move("to a node that is not there", [9])
    move("nothing to cancel", None)
    move("a partition that is not there", [1], 7)
    interview.ask("ListPartitionReassignments", "all", versions(0, 0), {"timeout_ms": 10000, "topics": None})


def ask_configs(interview: Interview) -> None:
    def describe(what: str, kind: int, name: str, keys: list[str] | None, spoken: range = versions(1, 4), without: str | None = None) -> None:
        interview.ask("DescribeConfigs", what, spoken, {
            "resources": [{"type": kind, "name": name, "keys": keys}], "include_synonyms": True, "include_documentation": True}, without)

    describe("all of a topic", TOPIC, "t", None, versions(4, 4), r"\.synonyms")
    describe("one of a topic", TOPIC, "compacted", ["cleanup.policy"])
    describe("an empty list of names", TOPIC, "t", [], without=r"configs\[(?!cleanup)")
    describe("one that does not exist", TOPIC, "t", ["nonsense"])
    describe("of a topic that is not there", TOPIC, "missing", None)
    describe("of a node", BROKER, "1", ["num.partitions", "log.retention.ms", "auto.create.topics.enable"])
    describe("of a node that is not there", BROKER, "9", None)
    describe("of a node without a number", BROKER, "one", None)
    describe("of a group", GROUP_CONFIG, "g", ["consumer.session.timeout.ms", "consumer.heartbeat.interval.ms"])
    describe("of a kind that does not exist", 99, "t", None)

    def alter(what: str, name: str, value: str | None, operation: int = 0, topic: str = "t") -> None:
        change = {"name": name, "operation": operation, "value": value}
        body = {"resources": [{"type": TOPIC, "name": topic, "configs": [change]}], "validate_only": True}
        interview.ask("IncrementalAlterConfigs", what, versions(0, 1), body)
        if operation == 0:
            body = {"resources": [{"type": TOPIC, "name": topic, "configs": [{"name": name, "value": value}]}], "validate_only": True}
            interview.ask("AlterConfigs", what, versions(0, 2), body)

    alter("a time", "retention.ms", "1000")
    alter("a word for a number", "retention.ms", "long")
    alter("no value", "retention.ms", None)
    alter("one that does not exist", "nonsense", "1")
    alter("a policy that does not exist", "cleanup.policy", "shrink")
    alter("of a topic that is not there", "retention.ms", "1000", topic="missing")
    alter("back to the default", "retention.ms", None, 1)
    alter("append to a list", "cleanup.policy", "compact", 2)
    alter("append to a number", "retention.ms", "1", 2)
    alter("take from a list", "cleanup.policy", "delete", 3)
    interview.ask("ListConfigResources", "of client metrics", versions(0, 1), {"resource_types": [16]})
    interview.ask("ListConfigResources", "of a kind that does not exist", versions(1, 1), {"resource_types": [99]})


def ask_what_is_not_there(interview: Interview) -> None:
    anybody = {"resource_type_filter": 1, "resource_name_filter": None, "pattern_type_filter": 1, "principal_filter": None, "host_filter": None,
               "operation": 1, "permission_type": 1}
    interview.ask("DescribeAcls", "all", versions(1, 3), anybody)
    rule = {"resource_type": 2, "resource_name": "t", "resource_pattern_type": 3,
            "principal": "User:a", "host": "*", "operation": 3, "permission_type": 3}
    interview.ask("CreateAcls", "one", versions(1, 3), {"creations": [rule]})
    interview.ask("DeleteAcls", "all", versions(1, 3), {"filters": [anybody]})
    interview.ask("DescribeClientQuotas", "all", versions(0, 1), {"components": []})
    interview.ask("DescribeUserScramCredentials", "all", versions(0, 0), {"users": None})
    interview.ask("DescribeUserScramCredentials", "one that is not there, and one twice", versions(0, 0), {
        "users": [{"name": name} for name in ("missing", "twice", "twice")]})
    interview.ask("AlterUserScramCredentials", "delete one that is not there", versions(0, 0), {"deletions": [{"name": "missing", "mechanism": 1}]})
    interview.ask("DescribeTransactions", "one that is not there", versions(0, 0), {"transactional_ids": ["missing"]})
    interview.ask("ListTransactions", "all", versions(0, 2), {"duration_filter": -1, "transactional_id_pattern": None})
    interview.ask("ListTransactions", "in a state that does not exist", versions(0, 2), {
        "state_filters": ["Odd"], "duration_filter": -1, "transactional_id_pattern": None})


def ask_quotas(interview: Interview) -> None:
    def alter(what: str, entity: list[Body], *ops: Body) -> None:
        interview.ask("AlterClientQuotas", what, versions(0, 1), {"entries": [{"entity": entity, "ops": list(ops)}]})

    def wait_for(count: int) -> None:  # a change is known a moment later
        while len(interview.client.call("DescribeClientQuotas", 1, {"components": []})["entries"]) != count:
            pass

    def describe(what: str, *components: Body, strict: bool = False) -> None:
        interview.ask("DescribeClientQuotas", what, versions(0, 1), {"components": list(components), "strict": strict})

    quick = {"key": "producer_byte_rate", "value": 1e12}
    user = {"entity_type": "user", "entity_name": "q"}
    by_name = {"entity_type": "user", "match_type": 0, "match": "q"}
    alter("of a user", [user], quick)
    wait_for(1)
    describe("of this user", by_name)
    describe("of this user, strictly", by_name, strict=True)
    describe("of any user", {"entity_type": "user", "match_type": 2, "match": None})
    describe("of the default user", {"entity_type": "user", "match_type": 1, "match": None})
    describe("of any client", {"entity_type": "client-id", "match_type": 2, "match": None})
    describe("of a type that does not exist", {"entity_type": "odd", "match_type": 2, "match": None})
    describe("of a type without a name", {"entity_type": "", "match_type": 2, "match": None})
    describe("of a user twice", by_name, by_name)
    describe("of a name that is null", {"entity_type": "user", "match_type": 0, "match": None})
    describe("of a match type that does not exist", {"entity_type": "user", "match_type": 3, "match": None})
    describe("of a user and an address", by_name, {"entity_type": "ip", "match_type": 2, "match": None})
    alter("taken back", [user], {"key": "producer_byte_rate", "value": 0.0, "remove": True})
    wait_for(0)
    alter("that is not there taken back", [user], {"key": "producer_byte_rate", "value": 0.0, "remove": True})
    alter("of nobody", [], quick)
    alter("of a type that does not exist", [{"entity_type": "odd", "entity_name": "q"}], quick)
    alter("of an empty name", [{"entity_type": "user", "entity_name": ""}], quick)
    alter("of a user and an address", [user, {"entity_type": "ip", "entity_name": "127.0.0.1"}], quick)


# Groups.

def ask_offsets(interview: Interview) -> None:
    t = interview.topic_id("t")

    def commit(what: str, group: str = "g", name: str = "t", topic_id: bytes = t, generation: int = -1, member: str = "", **options: object) -> None:
        partition = {"index": 1, "offset": 5, "leader_epoch": -1, "metadata": "", **options}
        body = {"group_id": group, "generation_id": generation, "member_id": member, "retention_time_ms": -1, **of_topic(name, partition, topic_id)}
        interview.ask("OffsetCommit", what, versions(2, 10), body)

    commit("usual")
    commit("of a partition that is not there", index=7)
    commit("of a topic that is not there", name="missing", topic_id=NOT_THERE)
    commit("with 5,000 bytes of text", metadata="m" * 5000)
    commit("of a member that is not there", generation=3, member="nobody")
    commit("of a generation of a group that is not there", "absent", generation=3, member="nobody")

    def fetch(what: str, group: str, name: str | None = "t", partition: int = 0, topic_id: bytes = t) -> None:
        old = None if name is None else [{"name": name, "partitions": [partition]}]
        new = None if name is None else [{"name": name, "topic_id": topic_id, "partitions": [partition]}]
        interview.ask("OffsetFetch", what, versions(2 if name is None else 1, 10), {
            "group_id": group, "topics": old, "groups": [{"group_id": group, "topics": new, "member_id": None, "member_epoch": -1}]})

    fetch("usual", "g")
    fetch("of all topics", "g", None)
    fetch("of a partition without one", "g", partition=7)
    fetch("of a topic that is not there", "g", "missing", topic_id=NOT_THERE)
    fetch("of a group that is not there", "absent")

    def forget(what: str, group: str, name: str, index: int) -> None:
        interview.ask("OffsetDelete", what, versions(0, 0), {"group_id": group, **of_topic(name, {"index": index})})

    forget("usual", "g", "t", 1)
    forget("of a partition without one", "g", "t", 7)
    forget("of a topic that is not there", "g", "missing", 0)
    forget("of a group that is not there", "absent", "t", 0)


def ask_coordinators(interview: Interview) -> None:
    def ask(what: str, key: str, kind: int = 0, spoken: range = versions(0, 6)) -> None:
        interview.ask("FindCoordinator", what, spoken, {"key": key, "key_type": kind, "coordinator_keys": [key]})

    ask("of a group", "g")
    ask("of a group without a name", "")
    ask("of a kind that does not exist", "g", 9, versions(1, 6))


def ask_classic_groups(interview: Interview) -> None:
    for version in versions(0, 9):
        group = of_a_version("classic", version)
        joining = {"group_id": group, "session_timeout_ms": 30000, "rebalance_timeout_ms": 30000, "member_id": "", "protocol_type": "consumer",
                   "protocols": [{"name": "range", "metadata": b"x"}]}
        joined = interview.once("JoinGroup", "first", version, joining)
        if joined["error_code"]:
            joining["member_id"] = joined["member_id"]
            joined = interview.once("JoinGroup", "with the id that was given", version, joining)
        member = {"group_id": group, "generation_id": joined["generation_id"], "member_id": joined["member_id"]}
        protocol = {"protocol_type": "consumer", "protocol_name": "range"}
        sync, beat, leave = min(version, 5), min(version, 4), min(version, 5)
        interview.once("Heartbeat", "before the assignment", beat, member)
        assigned = {"member_id": joined["member_id"], "assignment": b"y"}
        interview.once("SyncGroup", "with an assignment", sync, {**member, **protocol, "assignments": [assigned]})
        interview.once("SyncGroup", "of another protocol", sync, {**member, "protocol_type": "consumer", "protocol_name": "other"})
        interview.once("SyncGroup", "of an older generation", sync, {**member, **protocol, "generation_id": 0})
        interview.once("Heartbeat", "usual", beat, member)
        interview.once("Heartbeat", "of an older generation", beat, {**member, "generation_id": 0})
        interview.once("Heartbeat", "of a member that is not there", beat, {**member, "member_id": "nobody"})
        interview.once("JoinGroup", "of another protocol", version, {**joining, "member_id": "", "protocols": [{"name": "other", "metadata": b"x"}]})
        interview.once("DescribeGroups", "of a classic group", min(version, 6), {"groups": [group]})
        interview.once("DeleteGroups", "one with a member", min(version, 3), {"groups_names": [group]})
        leaving = {"group_id": group, "member_id": joined["member_id"], "members": [{"member_id": joined["member_id"]}]}
        interview.once("LeaveGroup", "usual", leave, leaving)
        interview.once("LeaveGroup", "again", leave, leaving)
    joining = {"group_id": "odd", "session_timeout_ms": 30000, "rebalance_timeout_ms": 30000, "member_id": "", "protocol_type": "consumer",
               "protocols": [{"name": "range", "metadata": b"x"}]}
    interview.ask("JoinGroup", "without a name", versions(0, 9), {**joining, "group_id": ""})
    interview.ask("JoinGroup", "with a session of a millisecond", versions(0, 9), {**joining, "session_timeout_ms": 1})
    interview.ask("JoinGroup", "without a protocol", versions(0, 9), {**joining, "protocols": []})
    interview.ask("JoinGroup", "as a member that is not there", versions(0, 9), {**joining, "member_id": "nobody"})


def ask_groups(interview: Interview) -> None:
    interview.ask("DescribeGroups", "that is not there", versions(0, 6), {"groups": ["absent"]})
    interview.ask("DescribeGroups", "of offsets alone", versions(0, 6), {"groups": ["g"]})
    interview.ask("ListGroups", "all", versions(0, 5))
    interview.ask("ListGroups", "empty ones", versions(4, 5), {"states_filter": ["Empty"]})
    interview.ask("ListGroups", "in a state that does not exist", versions(4, 5), {"states_filter": ["Odd"]})
    interview.ask("ListGroups", "of a type that does not exist", versions(5, 5), {"types_filter": ["odd"]})
    interview.ask("DeleteGroups", "that is not there", versions(0, 3), {"groups_names": ["absent"]})


def ask_consumer_groups(interview: Interview) -> None:
    interview.topic_id("t")
    for version in versions(0, 1):
        group = of_a_version("consumers", version)
        name = "instance-aaaaaaaaaaaaaaaaaaaaa" + str(version)
        joining = {"group_id": group, "member_id": name, "member_epoch": 0, "instance_id": None, "rack_id": None, "rebalance_timeout_ms": 30000,
                   "subscribed_topic_names": ["t"], "subscribed_topic_regex": None, "server_assignor": None, "topic_partitions": []}
        quiet = {**joining, "subscribed_topic_names": None, "rebalance_timeout_ms": -1, "topic_partitions": None}
        epoch = interview.once("ConsumerGroupHeartbeat", "first", version, joining).get("member_epoch", 0)
        interview.once("ConsumerGroupHeartbeat", "usual", version, {**quiet, "member_epoch": epoch})
        interview.once("ConsumerGroupHeartbeat", "of an epoch that is to come", version, {**quiet, "member_epoch": epoch + 5})
        interview.once("ConsumerGroupHeartbeat", "of a member that is not there", version, {**quiet, "member_id": "nobody", "member_epoch": 1})
        interview.once("ConsumerGroupHeartbeat", "with an assignor that does not exist", version, {
            **joining, "member_id": "other", "server_assignor": "odd"})
        interview.once("ConsumerGroupHeartbeat", "without topics", version, {**joining, "member_id": "other", "subscribed_topic_names": None})
        interview.once("ConsumerGroupDescribe", "usual", version, {"group_ids": [group]})
        interview.once("ConsumerGroupDescribe", "that is not there", version, {"group_ids": ["absent"]})
        interview.once("ConsumerGroupHeartbeat", "last", version, {**quiet, "member_epoch": -1})


# Transactions. The last ones: Kafka's markers take offsets, and ids would be listed.

def begin(interview: Interview, name: str, adds: bool = True) -> Body:
    """Who has a new transactional id. With `adds` it has begun with partition 0 of topic `transacted`."""
    asked = {"transactional_id": name, "transaction_timeout_ms": 60000, "producer_id": -1, "producer_epoch": -1}
    answer = interview.client.call("InitProducerId", 4, asked)
    who = {"transactional_id": name, "producer_id": answer["producer_id"], "producer_epoch": answer["producer_epoch"]}
    if adds:
        interview.client.call("AddPartitionsToTxn", 3, {**who, "topics": [{"name": "transacted", "partitions": [0]}]})
    return who


def ask_transactions(interview: Interview) -> None:
    topic_id = create(interview, "transacted", 2)

    def ask(api: str, spoken: range, body: Body) -> None:
        """Of its owner, of one who was fenced, of a stranger."""
        def owner(version: int) -> Body:
            return begin(interview, of_a_version(api, version)) | body

        def fenced(version: int) -> Body:
            name = of_a_version(f"{api}-fenced", version)
            older = begin(interview, name, adds=False)
            begin(interview, name)
            return older | body

        interview.ask(api, "usual", spoken, owner)
        interview.ask(api, "of a producer that is fenced", spoken, fenced)
        interview.ask(api, "of an id that is not there", spoken, {"transactional_id": "missing", "producer_id": 5, **body})

    def new(what: str, timeout_ms: int) -> Callable[[int], Body]:
        return lambda version: {"transactional_id": of_a_version(what, version), "transaction_timeout_ms": timeout_ms,
                                "producer_id": -1, "producer_epoch": -1}

    interview.ask("FindCoordinator", "of a transactional id", versions(1, 6), {"key_type": 1, "key": "id", "coordinator_keys": ["id"]})
    interview.ask("InitProducerId", "with a transactional id", versions(0, 5), new("new", 60000))
    interview.ask("InitProducerId", "with a timeout of a day", versions(0, 5), new("patient", 86_400_000))
    ask("AddPartitionsToTxn", versions(0, 3), {"topics": [{"name": "transacted", "partitions": [0, 1]}]})
    interview.ask("AddPartitionsToTxn", "one of them is not there", versions(0, 3), {
        **begin(interview, "partly"), "topics": [{"name": "transacted", "partitions": [1, 7]}]})
    ask("AddOffsetsToTxn", versions(0, 4), {"group_id": "transacting"})
    ask("EndTxn", versions(0, 5), {"committed": True})
    interview.ask("EndTxn", "a commit of nothing", versions(0, 5), {**begin(interview, "empty", adds=False), "committed": True})
    interview.ask("EndTxn", "an abort of nothing", versions(0, 5), {**begin(interview, "empty", adds=False), "committed": False})

    def offsets(what: str, **member: object) -> Callable[[int], Body]:
        def body(version: int) -> Body:
            who = {**begin(interview, of_a_version(what, version)), "group_id": "g"}
            interview.client.call("AddOffsetsToTxn", 3, who)
            return {**who, "generation_id": -1, **member, **of_topic("transacted", {"index": 0, "offset": 1, "leader_epoch": -1}, topic_id)}
        return body

    interview.ask("TxnOffsetCommit", "usual", versions(0, 6), offsets("offsets"))
    interview.ask("TxnOffsetCommit", "of a member that is not there", versions(3, 6), offsets("stranger", generation_id=1, member_id="nobody"))
    interview.ask("OffsetFetch", "stable ones, while a transaction has some", versions(7, 7), {
        "group_id": "g", "topics": [{"name": "transacted", "partitions": [0, 1]}], "require_stable": True})
    interview.ask("DescribeTransactions", "one that is open", versions(0, 0), {"transactional_ids": [begin(interview, "open")["transactional_id"]]})
    interview.ask("WriteTxnMarkers", "nothing", versions(1, 2), {"markers": []})


def ask_everything(interview: Interview) -> None:
    prepare(interview)
    for ask in (ask_produce, ask_idempotent, ask_fetch, ask_list_offsets, ask_epochs_and_deletion, ask_init_producer_id,
                ask_metadata, ask_about_the_cluster, ask_create_topics, ask_other_changes, ask_configs, ask_what_is_not_there,
                ask_quotas, ask_offsets, ask_coordinators, ask_groups, ask_classic_groups, ask_consumer_groups, ask_transactions):
        ask(interview)
