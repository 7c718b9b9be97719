"""Apache Kafka's own command-line tools administer the cluster, as operators have them in their scripts."""

import json
import re
from typing import Any

from harness import records as rec
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.programs import kafka_tool, python_program
from harness.protocol import RawClient
from harness.server import run_to_end


class Tools:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def run(self, name: str, *args: str, succeeds: bool = True) -> str:
        """What the tool prints. One takes the address behind its subcommand only."""
        where = ["--bootstrap-server", self.cluster.bootstrap]
        command = [*kafka_tool(name), *([*args, *where] if name == "ClusterTool" else [*where, *args])]
        code, out, err = run_to_end(command[0], *command[1:], timeout=90)
        check(not succeeds or code == 0, f"{name} {' '.join(args)}: exit code {code}: {out[:500]} {err[:1000]}")
        return str(out) + str(err)

    def file(self, name: str, content: object) -> str:
        path = self.cluster.context.dir / name
        path.write_text(json.dumps(content))
        return str(path)


def shows(text: str, *patterns: str) -> None:
    for pattern in patterns:
        check(re.search(pattern, text, re.MULTILINE), f"no {pattern!r} in:\n{text}")


def start(context: Context) -> tuple[Cluster, Tools]:
    cluster = Cluster(context, tuning=STEADY).start()
    tools = Tools(cluster)
    tools.run("TopicCommand", "--create", "--topic", "t", "--partitions", "3", "--config", "retention.ms=120000")
    return cluster, tools


@test(timeout=600)
def topics_are_created_described_configured_and_deleted(context: Context) -> None:
    cluster, tools = start(context)
    told = tools.run("TopicCommand", "--describe", "--topic", "t")
    shows(told, r"PartitionCount: 3\s+ReplicationFactor: 3\s+Configs: .*retention.ms=120000", r"Partition: 2\s+Leader: [123]\s+Replicas: \d,\d,\d")
    tools.run("TopicCommand", "--alter", "--topic", "t", "--partitions", "5")
    tools.run("ConfigCommand", "--alter", "--entity-type", "topics", "--entity-name", "t", "--add-config", "segment.bytes=1000000")
    told = tools.run("ConfigCommand", "--describe", "--entity-type", "topics", "--entity-name", "t")
    shows(told, r"segment.bytes=1000000 .*DYNAMIC_TOPIC_CONFIG:segment.bytes=1000000")
    shows(tools.run("ConfigCommand", "--describe", "--entity-type", "brokers", "--entity-name", "1", "--all"), r"num.partitions=\d+")
    check_equal(tools.run("ConfigCommand", "--describe", "--entity-type", "clients").strip(), "", "quotas")
    tools.run("ConfigCommand", "--alter", "--entity-type", "clients", "--entity-name", "c", "--add-config", "producer_byte_rate=1000000")
    shows(tools.run("ConfigCommand", "--describe", "--entity-type", "clients", "--entity-name", "c"), r"producer_byte_rate=1000000")
    for _ in range(4):
        cluster.produce("t", 0, [b"x"])
    shows(tools.run("GetOffsetShell", "--topic", "t"), r"^t:0:4$", r"^t:4:0$")
    wanted = {"partitions": [{"topic": "t", "partition": 0, "offset": 3}], "version": 1}
    shows(tools.run("DeleteRecordsCommand", "--offset-json-file", tools.file("delete.json", wanted)), r"low_watermark: 3")
    shows(tools.run("LogDirsCommand", "--describe", "--topic-list", "t"), r'"partition":"t-0"')
    tools.run("TopicCommand", "--delete", "--topic", "t")
    check("t" not in tools.run("TopicCommand", "--list").split(), "it is still there")
    cluster.stop_all()


@test(timeout=600, turns=4)
def who_leads_is_chosen_and_elected(context: Context) -> None:
    cluster, tools = start(context)

    def reassign(action: str, replicas: list[int], *more: str, succeeds: bool = True) -> str:
        plan = {"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": replicas}]}
        told = ["--reassignment-json-file", tools.file("plan.json", plan), *more]
        return tools.run("reassign.ReassignPartitionsCommand", action, *told, succeeds=succeeds)

    def elect() -> str:
        return tools.run("LeaderElectionCommand", "--election-type", "preferred", "--topic", "t", "--partition", "0")

    before = cluster.ask(lambda client: client.metadata(["t"])["topics"][0]["partitions"][0]["replicas"])
    wanted = before[::-1]
    shows(reassign("--execute", wanted, "--throttle", "1000000"), "The inter-broker throttle limit was set to 1000000 B/s",
          "Successfully started partition reassignment for t-0")
    shows(reassign("--verify", wanted), "Reassignment of partition t-0 is completed", "Clearing broker-level throttles")
    shows(tools.run("reassign.ReassignPartitionsCommand", "--list"), "No partition reassignments found")
    eventually(lambda: cluster.leaders("t")[0] == wanted[0], what="the first of them leads")
    shows(elect(), "Valid replica already elected for partitions t-0")
    shows(reassign("--execute", before[:1], succeeds=False), "can only reorder the current replicas")

    # It was away, and gets its leadership back at once when somebody asks.
    first = cluster[wanted[0]]
    first.stop()
    cluster.leaders("t", avoid=[first.number])
    first.spawn()
    first.wait_ready()
    cluster.settle()
    shows(elect(), "(Successfully completed leader election|Valid replica already elected)")
    check_equal(cluster.leaders("t")[0], first.number, "leader")
    cluster.stop_all()


@test(timeout=600, turns=4)
def the_quorum_producers_and_what_there_is_not_are_told(context: Context) -> None:
    cluster, tools = start(context)

    def tells_status() -> None:
        controller = cluster.ask(lambda client: client.metadata(None)["controller_id"])
        status = tools.run("MetadataQuorumCommand", "describe", "--status")
        shows(status, rf"LeaderId:\s+{controller}$", r"HighWatermark:\s+\d+", r'CurrentVoters:.*"id": ?3')

    cluster.while_leaders_stay(tells_status)
    replication = tools.run("MetadataQuorumCommand", "describe", "--replication")
    check_equal(len(re.findall(r"(Leader|Follower)\s*$", replication, re.MULTILINE)), 3, f"members in:\n{replication}")
    batch = rec.batch_of([b"a", b"b"], producer_id=77, producer_epoch=1, base_sequence=0)

    def produce(client: RawClient) -> bool | None:
        return client.produce("t", 0, batch)["error_code"] == 0 or None

    cluster.call_leader("t", 0, produce)
    shows(tools.run("TransactionsCommand", "describe-producers", "--topic", "t", "--partition", "0"), r"^77\s+1\s+-1\s+1\s+\d+\s+None")
    tools.run("TransactionsCommand", "list")
    shows(tools.run("AclCommand", "--list", succeeds=False), "ACLs are disabled")
    tools.run("FeatureCommand", "describe")
    shows(tools.run("ClusterTool", "cluster-id"), "Cluster ID: e2e")
    shows(tools.run("BrokerApiVersionsCommand"), r"Produce\(0\): 0 to 13 \[usable: 13\]")
    cluster.stop_all()


@test(timeout=300, turns=4)
def stock_admin_clients_read_the_answers(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY).start()
    cluster.create_topic("t", 2)
    replicas = cluster.ask(lambda client: client.metadata(["t"])["topics"][0]["partitions"][0]["replicas"])
    eventually(lambda: cluster.leaders("t")[0] == replicas[0], what="leaders are where they shall be")
    end = cluster.produce("t", 0, [b"a", b"b"]) + 2

    def ask(library: str) -> dict[str, Any]:
        command = [*python_program("administer.py"), library, cluster.bootstrap, "t"]
        code, out, err = run_to_end(command[0], *command[1:], timeout=60)
        check_equal(code, 0, f"{library}: {err[-1000:]}")
        answers: dict[str, Any] = json.loads(out.splitlines()[-1])
        return answers

    of_topic = ["ALTER", "ALTER_CONFIGS", "CREATE", "DELETE", "DESCRIBE", "DESCRIBE_CONFIGS", "READ", "WRITE"]
    of_cluster = ["ALTER", "ALTER_CONFIGS", "CLUSTER_ACTION", "CREATE", "DESCRIBE", "DESCRIBE_CONFIGS", "IDEMPOTENT_WRITE"]
    check_equal(ask("confluent-kafka"), {
        "nodes": 3, "cluster_operations": of_cluster, "topic_operations": of_topic, "replicas": replicas,
        "elected": "ELECTION_NOT_NEEDED", "acls": "SECURITY_DISABLED", "end": end}, "confluent-kafka")
    answers = ask("kafka-python")
    check_equal(len(answers.pop("producers")), 1, "producers")
    check_equal(answers, {
        "replicas": replicas, "reassigned": [None, "InvalidReplicationAssignmentError"], "under_way": 0, "elected": "0",
        "voters": [1, 2, 3], "transactions": 0, "resources": {"broker": 3, "topic": 1}}, "kafka-python")
    cluster.stop_all()
