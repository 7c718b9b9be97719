"""Compares the server's responses with those that tests/e2e/real_kafka/record recorded from Kafka 4.4.

Each intended difference has a row in docs/reference/kafka-api.md, which begins with the name that it has here.
"""

import re
import time
from pathlib import Path

from harness.acl_matrix import PASSWORD, USER, outcomes_from_text, run_matrix
from harness.cases import Context, check_equal, test
from harness.interview import ASKED, Interview, differences, from_text
from harness.protocol import RawClient
from harness.questions import ask_everything
from harness.schema import APIS
from suites.logins import change, esctl

ROOT = Path(__file__).resolve().parents[3]

# Row of docs/reference/kafka-api.md -> what differs, as a Difference is written.
MEANT = {
    "Unsupported APIs": r"ApiVersions: usual .*: apis\[(34|38|39|40|41|64|7[6-9]|[89]\d)\]: .* escd None",
    "AddPartitionsToTxn 4 and 5": r"ApiVersions: usual .*: apis\[24\]: .* escd versions 0-3",
    "TxnOffsetCommit 6": r"(TxnOffsetCommit: .* \(6\): |ApiVersions: usual .*: apis\[28\]: .* escd versions 0-5)",
    "Commit of an empty transaction": r"EndTxn: (a commit of nothing \(5\): |an abort of nothing \(5\): producer_epoch)",
    "Unknown compression codec": r"Produce: a codec that does not exist .* escd 76",
    "`LogAppendTime` set by the client": r"Produce: the time of the log, set by the client .* escd (32|None)",
    "Producer id without an epoch": r"Produce: a producer without an epoch .* escd (87|None)",
    "Unknown producer that does not begin at sequence 0": r"Produce: a sequence that does not begin at 0 .* escd (19|None)",
    "Retry of an idempotent batch": r"Produce: .*log_append_time_ms: .* escd -1",
    "InitProducerId 6": r"(InitProducerId: .* \(6\): |ApiVersions: usual .*: apis\[22\]: .* escd versions 0-6)",
    "Setting with a null value": r"(CreateTopics: a setting without a value|\w*AlterConfigs: no value) ",
    "Empty `cleanup.policy`": r"IncrementalAlterConfigs: take from a list .* escd (40|None)",
    "`last_fetched_epoch`": r"Fetch: a last epoch that is to come ",
    "OffsetCommit with a generation for an unknown consumer group": r"OffsetCommit: of a generation of a group that is not there .* escd 22",
    "Finalized features": r"(UpdateFeatures: a level that does not exist .* escd (95|None)|ApiVersions: .*features\[(?!transaction).* escd None)",
    "Addresses in DescribeQuorum": r"DescribeQuorum: .*: nodes",
    "Changing users without authorization enabled": r"AlterUserScramCredentials: .* escd 31",
    "SASL authentication": r"SaslHandshake: usual ",
    "DescribeCluster for controllers": r"DescribeCluster: its controllers ",
    "Additional topic settings": r".*configs\[(dedup\.|produce\.latency\.)",
    "Topic defaults": r".*configs\[(segment.bytes|max.message.bytes|min.insync.replicas)\]\.(value|source): .* escd (\"67108864\"|\"1048576\"|5)",
    "Read-only topic settings": r".*configs\[(remote.storage|unclean.leader).*read_only: .* escd true",
    "Broker settings": r"DescribeConfigs: of a node .*(read_only|log.retention.ms)",
    "FindCoordinator with an empty group id": r"FindCoordinator: of a group without a name ",
    "Consumer heartbeat interval": r"(ConsumerGroupHeartbeat: .*heartbeat_interval_ms: .* escd 1000|DescribeConfigs: of a group .*heartbeat)",
}
# The same for authorization. A difference is written as `API: request (version) with ACLS: Kafka OUTCOME, escd OUTCOME`.
MEANT_FOR_ACLS = {
    # A user that could set an administrator's password could become an administrator.
    "AlterUserScramCredentials with Alter on the cluster": r"AlterUserScramCredentials: .*: Kafka bob\(91\), escd bob\(31\)",
    # Nodes do not replicate by Fetch, so ClusterAction need not expose records.
    "Fetch with a replica id": r"Fetch: as a follower .*: Kafka t-missing\((3|29)\), escd t-missing\((3|29)\)",
    # Both servers allow these two requests.
    "Metadata that creates a topic": r"Metadata: automatic creation .*: Kafka t-auto\(3\), escd t-auto#",
    "WriteTxnMarkers for an unknown producer and topic": r"WriteTxnMarkers: .*: Kafka t-missing\(3\), escd t-missing\(59\)",
}
REFUSED = {("Produce", version) for version in range(3)}  # advertised for librdkafka's sake


def unasked(interview: Interview) -> set[tuple[str, int]]:
    """What the server advertises, and nobody has asked for."""
    asked = {(question.split(":")[0], version) for question, facts in interview.answers.items() for version in facts[ASKED]}
    names = {api.key: api.name for api in APIS.values()}
    offered = interview.client.call("ApiVersions", 0)["apis"]
    return {(names[api["key"]], version) for api in offered for version in range(api["min"], api["max"] + 1)} - asked - REFUSED


def check_only_documented(found: list[str], meant: dict[str, str]) -> None:
    new = [one for one in found if not any(re.fullmatch(pattern, one) for pattern in meant.values())]
    check_equal(new, [], "other than Kafka")
    gone = [name for name, pattern in meant.items() if not any(re.fullmatch(pattern, one) for one in found)]
    check_equal(gone, [], "no difference any more, but still a row in docs/reference/kafka-api.md")
    manual = (ROOT / "docs/reference/kafka-api.md").read_text()
    check_equal([name for name in meant if f"\n| {name} |" not in manual], [], "not in docs/reference/kafka-api.md")


@test()
def each_answer_is_that_of_kafka_or_the_manual_says_otherwise(context: Context) -> None:
    server = context.start("--set", "tuning.consumer_groups.initial_rebalance_delay_ms=0")
    interview = Interview(server.port, int(time.time() * 1000))
    ask_everything(interview)
    found = list(differences(from_text((ROOT / "tests/e2e/real_kafka/answers.txt").read_text()), interview.answers))
    check_only_documented([str(one) for one in found], {name: pattern + ".*" for name, pattern in MEANT.items()})
    check_equal(sorted(unasked(interview)), [], "a version that no question is asked in")
    interview.close()
    server.stop()


@test(timeout=300)
def authorization_equals_kafkas_or_the_manual_says_otherwise(context: Context) -> None:
    server = context.start()
    change(server, context, "create", "root", "--administrator", password=PASSWORD)
    change(server, context, "create", USER, password=PASSWORD)
    esctl(context, "config", "set", "kafka.authorization=on", "--socket", server.own_socket)
    with RawClient(server.port, path=server.own_socket) as admin:
        advertised = {api["key"] for api in admin.call("ApiVersions", 0)["apis"]}
        got = run_matrix(admin, server.port)
    sent = {"SaslHandshake", "SaslAuthenticate", *(request.split(":")[0] for request, _ in got)}
    check_equal(advertised - {APIS[name].key for name in sent}, set(), "advertised APIs without a request in harness/acl_requests.py")
    wanted = outcomes_from_text((ROOT / "tests/e2e/real_kafka/authorization.txt").read_text())
    check_equal({(key, acls) for key in got for acls in got[key]} ^ {(key, acls) for key in wanted for acls in wanted[key]}, set(),
                "the recording is out of date: run tests/e2e/real_kafka/record authorization")
    found = [f"{request} ({version}) with {acls}: Kafka {wanted[request, version][acls]}, escd {outcome}"
             for (request, version), outcomes in got.items() for acls, outcome in outcomes.items() if outcome != wanted[request, version][acls]]
    check_only_documented(found, MEANT_FOR_ACLS)
    server.stop()
