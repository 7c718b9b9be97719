"""A mirror copies another escd cluster: following, promotion, failures of both clusters, and authentication."""

import json
import random
import shutil
import subprocess
import time
from pathlib import Path

from harness import records as rec
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster, Load
from harness.esctl import FAILURE, NOT_FOUND, Esctl
from harness.mirrors import (
    EARLIEST,
    Mirror,
    Site,
    ask_leaders,
    await_setting,
    check_same_rows,
    committed,
    numbered,
    offsets_of,
    rows_of,
    scram,
    send,
    settings_of,
    topics_of,
    try_add_partitions,
    try_change,
    try_commit,
    try_configure,
    try_delete_records,
    try_delete_topic,
)
from harness.protocol import RawClient, produce_body
from harness.server import free_ports
from harness.transactions import GROUP, Caller, Reader, Transactor
from suites.certificate_formats import issue, make_authority
from suites.groups import Member
from suites.logins import change, properties
from suites.more_groups import is_healthy, restart
from suites.producers import IDEMPOTENT

CLUSTER_AUTHORIZATION_FAILED, POLICY_VIOLATION = 31, 44
ODD_GROUPS = ("with space", "ünï/cödé", "a*b", '-"quoted",\\', "g" * 1024)


def start(context: Context, *topics: str, partitions: int = 2, target_nodes: int = 1) -> tuple[Site, Site]:
    """Returns the source, which has ten records in each partition of the topics, and the target."""
    source, target = Site(context, "source").start(), Site(context, "target", target_nodes).start()
    for topic in topics:
        source.create_topic(topic, partitions)
        write(source, topic, "first")
    return source, target


def write(cluster: Cluster, topic: str, label: str, count: int = 10) -> list[int]:
    """Writes one batch to each partition, and returns the base offsets."""
    return [send(cluster, topic, partition, numbered(label, count)) for partition in range(len(cluster.leaders(topic)))]


def try_produce(cluster: Cluster, topic: str, partition: int = 0) -> int:
    batch = rec.batch_of([b"local"], producer_id=random.SystemRandom().getrandbits(62), producer_epoch=0, base_sequence=0)
    return int(Caller(cluster).ask_leader(topic, partition, "Produce", 9, produce_body(topic, partition, batch))["error_code"])


def try_join(cluster: Cluster, group: str) -> list[int]:
    """Returns the error codes of both group protocols."""
    classic = {"group_id": group, "session_timeout_ms": 30000, "rebalance_timeout_ms": 1000, "protocol_type": "consumer",
               "protocols": [{"name": "range", "metadata": b""}]}
    newer = {"group_id": group, "member_id": "any", "instance_id": None, "rack_id": None, "rebalance_timeout_ms": 1000,
             "subscribed_topic_names": ["orders"], "subscribed_topic_regex": None, "server_assignor": None}
    return [Caller(cluster).ask_coordinator(GROUP, group, api, version, body)["error_code"]
            for api, version, body in (("JoinGroup", 3, classic), ("ConsumerGroupHeartbeat", 1, newer))]


def await_retention(cluster: Cluster, topic: str) -> None:
    """Returns when retention has deleted a new record from a new topic with retention.ms=1000."""
    cluster.create_topic(topic, 1, {"retention.ms": "1000"})
    write(cluster, topic, "expires", 1)
    eventually(lambda: offsets_of(cluster, topic, EARLIEST) == [1], what=f"the record of {topic} expires")


def shorten_retention(mirror: Mirror, *topics: str) -> None:
    for topic in topics:
        check_equal(try_configure(mirror.source, topic, "retention.ms", "1000"), 0, "the change of retention.ms")
    for topic in topics:
        await_setting(mirror.target, topic, "retention.ms", "1000")


def listed(target: Site) -> dict[str, str]:
    """Maps each mirror to its state."""
    return {each["name"]: each["state"] for each in Esctl(target.context).json("mirror", "--socket", target[1].own_socket, "list")}


def check_changes_are_rejected(target: Site) -> None:
    codes = {"Produce": try_produce(target, "orders"), "DeleteRecords": try_delete_records(target, "orders", 0, 1),
             "IncrementalAlterConfigs": try_configure(target, "orders", "retention.ms", "5000"),
             "AlterConfigs": try_change(target, "AlterConfigs", 1, {"resources": [{"type": 2, "name": "orders", "configs": []}]}),
             "CreatePartitions": try_add_partitions(target, "orders", 5), "DeleteTopics": try_delete_topic(target, "orders"),
             "OffsetCommit": try_commit(target, "billing", "orders", {0: 1}),
             "TxnOffsetCommit": Transactor(target, "offsets").init().try_offset("billing", "orders", 1),
             "Produce in a transaction": Transactor(target, "records").init().try_send("orders", 0, b"local")}
    codes["JoinGroup"], codes["ConsumerGroupHeartbeat"] = try_join(target, "billing")
    check_equal(codes, dict.fromkeys(codes, POLICY_VIOLATION), "the error codes")


@test(timeout=400)
def copies_reject_changes_until_they_are_promoted(context: Context) -> None:
    source, target = start(context, "orders", "invoices", "brief", "private")
    check_equal([try_commit(source, "billing", "orders", {0: 4, 1: 7}), try_commit(source, "mailing", "invoices", {0: 2})], [0, 0], "OffsetCommit")
    mirror = Mirror(source, target).create("--exclude-topic", "priv*", "--exclude-topic", "local-*")
    check_equal(mirror.created, {"name": "main", "source": source.bootstrap, "source_cluster_id": "source",
                                 "topics": ["brief", "invoices", "orders"]}, "the result of the creation")
    mirror.check_copy("orders", "invoices", "brief")
    mirror.check_groups("billing", "mailing")
    check_changes_are_rejected(target)
    mirror.fails("already exists", "create", "--from", source.bootstrap, "--open")
    mirror.fails("still follows", "delete")
    Mirror(source, target, "unknown").fails("no mirror", "status", code=NOT_FOUND)

    reader = Member(target.bootstrap, "reporting", ["orders"])
    eventually(lambda: len(reader.received) == 20, 60, what="another consumer group reads the copy")
    reader.stop()
    check_equal(committed(target, "reporting"), {("orders", 0): (10, ""), ("orders", 1): (10, "")}, "the offsets of that consumer group")
    for topic in ("matching", "local-new"):
        target.ask(lambda client, topic=topic: client.metadata([topic], auto_create=True))
    eventually(lambda: "local-new" in topics_of(target), what="an excluded topic is created automatically")
    check_equal(topics_of(target), {"orders", "invoices", "brief", "local-new"}, "the topics")

    shorten_retention(mirror, "brief")
    await_retention(target, "local-brief")
    check_equal([len(rows) for rows in rows_of(target, "brief")], [10, 10], "the records that are older than retention.ms")

    check_equal(mirror.promote("--topic", "invoices", "--group", "mailing")["gap"], 0, "the gap of a clean promotion")
    eventually(lambda: try_produce(target, "invoices") == 0, what="the promoted topic accepts records")
    check_equal((try_commit(target, "mailing", "invoices", {0: 11}), offsets_of(target, "invoices")), (0, [11, 10]), "the promoted part")
    for topic in ("orders", "invoices"):
        write(source, topic, "second")
    check_equal([try_commit(source, "billing", "orders", {0: 15}), try_commit(source, "mailing", "invoices", {0: 3})], [0, 0], "OffsetCommit")
    mirror.check_copy("orders")
    mirror.check_groups("billing")
    mirror.run_rounds()
    check_equal((offsets_of(target, "invoices"), committed(target, "mailing")), ([11, 10], {("invoices", 0): (11, "")}), "the promoted part")
    check_changes_are_rejected(target)
    check_equal(listed(target), {"main": "following"}, "the mirrors")

    mirror("alter", "--delete-delay", "2s")
    mirror.promote()
    check_equal(listed(target), {"main": "promoted"}, "the mirrors")
    eventually(lambda: try_produce(target, "brief") == 0, what="the promoted topic accepts a record")
    eventually(lambda: offsets_of(target, "brief", EARLIEST) == [11, 10], what="retention works after the promotion")
    mirror("delete")
    check_equal((listed(target), write(target, "orders", "local"), try_commit(target, "billing", "orders", {0: 21})), ({}, [20, 20], 0),
                "the mirrors, a write and a commit after the deletion")


@test(timeout=400)
def consumer_groups_are_copied_and_local_names_are_left_alone(context: Context) -> None:
    source, target = start(context, "orders", "taken")
    target.create_topic("taken", 1)
    write(target, "taken", "local", 3)
    local = rows_of(target, "taken")
    check_equal(try_commit(target, "taken-group", "taken", {0: 1}), 0, "OffsetCommit")
    for number, group in enumerate((*ODD_GROUPS, "taken-group", "deleted", "reduced", "excluded")):
        check_equal(try_commit(source, group, "orders", {0: number, 1: 10}, f"metadata {number}"), 0, f"OffsetCommit of {group!r}")
    check_equal(try_commit(source, "ahead", "orders", {0: 500}), 0, "OffsetCommit")
    mirror = Mirror(source, target).create("--exclude-group", "excl*")
    mirror.check_groups(*ODD_GROUPS, "deleted", "reduced")
    mirror.await_report(lambda status: {each["name"] for each in status["not_copied"]} >= {"taken", "taken-group"}, "the local names are reported")
    mirror.await_obstacles("topic taken: .*already exists", "group taken-group: .*already exists")
    mirror.fails("", "promote")
    check_equal([each["topic"] for each in json.loads(mirror.run("verify").stdout)["differences"]], ["taken"], "the differences")

    def ask_source(group: str, api: str, version: int, **body: object) -> None:
        Caller(source).ask_coordinator(GROUP, group, api, version, body)

    ask_source("deleted", "DeleteGroups", 1, groups_names=["deleted"])
    ask_source("reduced", "OffsetDelete", 0, group_id="reduced", topics=[{"name": "orders", "partitions": [{"index": 0}]}])
    check_equal((committed(source, "deleted"), list(committed(source, "reduced"))), ({}, [("orders", 1)]), "the offsets at the source")
    check_equal(try_commit(source, ODD_GROUPS[0], "orders", {1: 2}), 0, "a commit of a lower offset")
    mirror.run_rounds()
    mirror.check_groups(*ODD_GROUPS, "reduced")
    eventually(lambda: committed(target, "deleted") == {}, what="the deleted consumer group disappears")
    check_equal([committed(target, group) for group in ("ahead", "excluded", "taken-group")],
                [{("orders", 0): (10, "")}, {}, {("taken", 0): (1, "")}], "the capped, the excluded and the local offsets")
    check_same_rows(rows_of(target, "taken"), local, "the local topic")

    check_equal(try_delete_topic(target, "taken"), 0, "the deletion of the local topic")
    mirror.check_copy("orders", "taken")


def delete_and_await(mirror: Mirror, topic: str, offset: int) -> float:
    """Deletes records at the source, and returns the seconds until the copy's log start offset has followed."""
    began = time.time()
    check_equal(try_delete_records(mirror.source, topic, 0, offset), 0, "DeleteRecords")

    def has_followed() -> bool:
        mirror.run("promote", "--dry-run")
        return offsets_of(mirror.target, topic, EARLIEST) == [offset, 0]

    eventually(has_followed, 60, 0.3, "the log start offset follows")
    return time.time() - began


@test(timeout=400)
def deleted_records_stay_for_the_delay_and_missed_records_are_counted(context: Context) -> None:
    source, target = start(context, "slow", "quick")
    slow = Mirror(source, target, "slow").create("--topic", "slow", "--group", "slow")
    quick = Mirror(source, target, "quick").create("--topic", "quick", "--group", "quick", "--delete-delay", "4s")
    slow.check_copy("slow")
    quick.check_copy("quick")
    first = rows_of(target, "slow")
    check_equal(try_delete_records(source, "slow", 0, 10), 0, "DeleteRecords")
    seconds = delete_and_await(quick, "quick", 4)
    check(seconds > 3.5, f"the log start offset has followed after {seconds:.1f} s")
    slow.run_rounds()
    check_same_rows(rows_of(target, "slow"), first, "the copy with the default delay")

    slow("pause")
    restart(target[1])
    check_equal(listed(target), {"quick": "following", "slow": "paused"}, "the mirrors after a restart")
    for topic in ("slow", "quick"):
        write(source, topic, "second")
    check_equal(try_delete_records(source, "slow", 0, 17), 0, "DeleteRecords")
    quick.check_copy("quick")
    check_equal((offsets_of(target, "slow"), try_produce(target, "slow")), ([10, 10], POLICY_VIOLATION), "the paused copy")
    slow("resume")
    slow.check_copy("slow")
    check_equal([row[0] for row in rows_of(target, "slow")[0]], [*range(10), 17, 18, 19], "the offsets of the records")
    slow.await_report(lambda status: (status["missed"], [topic["missed"] for topic in status["topics"]]) == (7, [7]), "seven offsets are missed")


@test(timeout=300)
def the_rate_limits_the_copy(context: Context) -> None:
    """A pause of the machine can only make the copy slower."""
    source, target = start(context, "bulk", partitions=1)
    for number in range(64):
        send(source, "bulk", 0, [rec.Record(value=random.Random(number).randbytes(128 << 10))])
    began = time.monotonic()
    mirror = Mirror(source, target).create("--rate", "1MiB")
    mirror.await_ends("bulk", [74])
    seconds = time.monotonic() - began
    check(seconds > 5, f"8 MiB were copied in {seconds:.1f} s")
    mirror.check_copy("bulk")


def copy_directory(origin: Path, destination: Path) -> None:
    subprocess.run(["cp", "--archive", origin, destination], check=True)


def check_truncation(mirror: Mirror, source: Site, backup: Path) -> None:
    """The backup lacks the last ten records of partition 0 of `restored`."""
    copied = rows_of(mirror.target, "restored")
    source[1].stop()
    shutil.rmtree(source[1].data_dir)
    copy_directory(backup, Path(source[1].data_dir))
    source.start()
    check_equal(mirror.await_stop("restored", "lost records.*resync")["partitions"], [0], "the stopped partitions")
    write(source, "restored", "diverged", 25)
    for restarts in (False, True):
        if restarts:
            restart(mirror.target[1])
        mirror.await_ends("restored", [20, send(source, "restored", 1, numbered("continues", 1)) + 1])
        mirror.await_stop("restored", "lost records.*resync")
    check_same_rows(rows_of(mirror.target, "restored"), [copied[0], rows_of(source, "restored")[1]], "the copy after the source has grown")
    done = mirror.run("verify", "--topic", "restored")
    report = json.loads(done.stdout)
    check_equal((done.returncode, report["equal"], [(each["topic"], each["partition"], each["offset"]) for each in report["differences"]][:1]),
                (FAILURE, False, [("restored", 0, 10)]), "the result of verify")


def check_other_cluster(mirror: Mirror, source: Site) -> None:
    """Another cluster takes the address of the source for a while."""
    copied, node = rows_of(mirror.target, "steady"), source[1]
    node.kill()
    mirror.await_source_error(str(node.port))
    directory, node.data_dir = node.data_dir, f"{node.data_dir}-other"
    source.configure(node, cluster_id="stranger")
    source.start().create_topic("steady", 2)
    write(source, "steady", "stranger", 100)
    mirror.await_source_error("stranger")
    check_same_rows(rows_of(mirror.target, "steady"), copied, "the copy while another cluster has the address")
    node.kill()
    node.data_dir = directory
    source.configure(node)
    write(source.start(), "steady", "returned")
    mirror.check_copy("steady")


@test(timeout=600)
def a_source_that_loses_data_costs_no_copied_record(context: Context) -> None:
    topics = ("steady", "restored", "recreated", "deleted")
    source, target = start(context, *topics)
    source[1].stop()
    copy_directory(Path(source[1].data_dir), context.dir / "backup")
    send(source.start(), "restored", 0, numbered("lost", 10))
    mirror = Mirror(source, target).create()
    mirror.check_copy(*topics)
    report = mirror("verify")
    check_equal((report["equal"], report["records"], report["partitions"]), (True, 90, 8), "the result of verify")
    check_truncation(mirror, source, context.dir / "backup")

    copied = {topic: rows_of(target, topic) for topic in ("recreated", "deleted")}
    for topic in copied:
        try_delete_topic(source, topic)
    source.create_topic("recreated", 3)
    write(source, "recreated", "new", 30)
    check_equal(try_commit(source, "readers", "recreated", {0: 5}), 0, "OffsetCommit")
    mirror.await_stop("deleted", "deleted")
    mirror.await_stop("recreated", "created it again")
    check_other_cluster(mirror, source)
    mirror.await_obstacles(".*(restored|recreated).*resync")
    check_equal(committed(target, "readers"), {}, "the offsets for the recreated topic")
    mirror.fails("--yes", "resync", "--topic", "recreated")
    for topic, rows in copied.items():
        check_same_rows(rows_of(target, topic), rows, f"the stopped copy of {topic}")

    for topic in ("restored", "recreated"):
        mirror("resync", "--topic", topic, "--yes")
    mirror.check_copy("restored", "recreated", "steady")
    mirror.check_groups("readers")
    mirror.await_report(lambda status: {each["topic"] for each in status["problems"]} == {"deleted"}, "only the deleted topic has a problem")
    mirror("promote", "--force", "--yes", "--gap", "0")
    check_same_rows(rows_of(target, "deleted"), copied["deleted"], "the promoted copy of the deleted topic")


def idempotent_producer_id(cluster: Cluster, node: int) -> int:
    return int(Caller(cluster).insist(lambda: node, "InitProducerId", 1, {"transaction_timeout_ms": 1000})["producer_id"])


@test(timeout=400)
def a_forced_promotion_needs_no_source_and_skips_offsets(context: Context) -> None:
    source, target = start(context, "orders", "kept", "brief", partitions=3, target_nodes=3)
    check_equal(try_commit(source, "billing", "orders", {0: 4}), 0, "OffsetCommit")
    mirror = Mirror(source, target).create()
    mirror.check_copy("orders", "kept", "brief")
    mirror.check_groups("billing")
    copied = {topic: rows_of(target, topic) for topic in ("orders", "kept")}
    shorten_retention(mirror, "kept", "brief")
    mirror.await_healthy()  # a lag would enlarge the default gap
    source[1].kill()
    restart(target[target.reigns()[0][1]])
    mirror.await_report(lambda status: status["complete_at_ms"], "the next controller knows the time of a finished round")
    mirror.await_source_error(str(source[1].port))
    mirror.await_obstacles("mirror main: the round did not finish")
    mirror.fails("--yes", "promote", "--force")
    check_equal((listed(target), try_produce(target, "orders")), ({"main": "following"}, POLICY_VIOLATION), "the mirror and a write")

    check_equal(mirror("promote", "--force", "--yes", "--topic", "kept", "--keep", "--gap", "1000")["gap"], 1000, "the chosen gap")
    mirror("alter", "--delete-delay", "2s")
    target[3].kill()
    report = mirror("promote", "--force", "--yes")
    check_equal((report["promoted"], report["gap"]), (True, 10_000_000), "the promotion with the default gap")
    target[3].start()
    for topic, gap in (("orders", 10_000_000), ("kept", 1000)):
        mirror.await_ends(topic, [10 + gap] * 3)
    eventually(lambda: min(offsets_of(target, "brief", EARLIEST)) >= 10, what="retention works after a promotion without --keep")
    await_retention(target, "local")
    check_equal(settings_of(target, "kept")["retention.ms"], "-1", "retention.ms after --keep")
    for topic, rows in copied.items():
        check_same_rows(rows_of(target, topic), rows, f"the promoted topic {topic}")
    check_equal([write(target, topic, "local", 1) for topic in copied], [[10_000_010] * 3, [1010] * 3], "the offsets of new records")
    check_equal(Reader(target).values("orders", 0, 5000), [b"local-0"], "the records after an offset that only the source had")
    check_equal((committed(target, "billing"), try_commit(target, "billing", "orders", {0: 5})), ({("orders", 0): (4, "")}, 0), "the consumer group")

    producers = [Transactor(target, f"job-{number}").init().producer for number in range(6)]
    producers += [idempotent_producer_id(target, node.number) for node in target.nodes]
    check(min(producers) >= 1 << 32, f"the producer ids {producers} may collide with those of the source")


@test(timeout=900)
def copying_continues_through_failovers_moves_and_splits(context: Context) -> None:
    source, target = Site(context, "source", 4).start(), Site(context, "target", 4).start()
    load = Load(source, partitions=6, rate=200, retries=True, settings=IDEMPOTENT | {"message.timeout.ms": 0, "linger.ms": 20})
    mirror = Mirror(source, target).create()

    def copying_continues() -> None:
        load.wait_progress(more=5, timeout=90)
        ends = offsets_of(source, "load")
        check_equal(try_commit(source, "readers", "load", dict(enumerate(ends))), 0, "OffsetCommit")
        mirror.await_ends("load", ends)

    copying_continues()
    for cluster in (source, target):
        for group in (0, 1):  # the leader of Raft group 0 is the controller
            node = cluster[cluster.reigns()[group][1]]
            node.kill()
            copying_continues()
            if cluster is target and group == 0:
                mirror.check_groups("readers")
            node.start()
            eventually(lambda cluster=cluster: is_healthy(context, cluster), 60, 0.3, "the cluster is healthy")
        esctl = Esctl(context, "--bootstrap", cluster.bootstrap)
        esctl("cluster", "move", "1", "4,1,3")
        copying_continues()
        eventually(lambda esctl=esctl: esctl.json("cluster", "placement")["groups"][2]["copies"] == [], what="all nodes are voters")
        check_equal(esctl.json("cluster", "split", "2")["partitions"], 1, "the partitions of the new Raft group")
        copying_continues()
    for node in target.nodes:
        node.kill()
    load.wait_progress()
    target.start()
    copying_continues()
    load.stop()
    mirror.check_copy("load")
    mirror.run_rounds()
    mirror.check_groups("readers")
    check_equal((load.verify()[1], load.errors), (0, []), "duplicated and failed records")
    check_equal(mirror.await_healthy()["missed"], 0, "the missed offsets")
    mirror.promote()
    ends = offsets_of(source, "load")
    for partition in range(6):
        eventually(lambda partition=partition: try_produce(target, "load", partition) == 0, what=f"partition {partition} accepts records")
    check_equal(offsets_of(target, "load"), [end + 1 for end in ends], "the end offsets after the promotion")


@test(timeout=300)
def only_administrators_change_mirrors_and_only_nodes_write_copies(context: Context) -> None:
    source, target = start(context, "orders")
    mirror, node = Mirror(source, target), target[1]
    mirror.fails("--open", "create", "--from", source.bootstrap)
    mirror.fails("id of this cluster", "create", "--from", target.bootstrap, "--open")
    unused = free_ports(1)[0]
    mirror.fails(str(unused), "create", "--from", f"127.0.0.1:{unused}", "--open")
    check_equal(listed(target), {}, "the mirrors after failed creations")
    mirror.create().check_copy("orders")

    change(node, context, "create", "ann", password="secret")
    for login in ((), ("--command-config", properties(context, "ann", "secret"))):
        esctl = Esctl(context, "--bootstrap", target.bootstrap, *login)
        for command in (f"create other --from {source.bootstrap} --open", "pause main --force", "resume main", "promote main --force --yes",
                        "resync main --topic orders --yes", "delete main", "alter main --users"):
            esctl.fails(FAILURE, "administrator", "mirror", *command.split())
    for path in (None, node.own_socket):
        with RawClient(node.port, path=path) as client:
            codes = [client.call(api, 0)["error_code"] for api in ("CopyTopics", "CopyRecords", "CopyOffsets", "CopyAccess")]
        check_equal(codes, [CLUSTER_AUTHORIZATION_FAILED] * 4, f"the error codes through {path or 'TCP'}")
    check_equal(listed(target), {"main": "following"}, "the mirrors")

    change(node, context, "create", "root", "--administrator", password="secret")
    Esctl(context)("config", "set", "kafka.authorization=on", "--socket", node.own_socket)
    node.needs_login = True
    Esctl(context, "--bootstrap", target.bootstrap, "--command-config", properties(context, "ann", "secret")).run("mirror", "list", code=FAILURE)
    root = Esctl(context, "--bootstrap", target.bootstrap, "--command-config", properties(context, "root", "secret"))
    root("mirror", "create", "second", "--from", source.bootstrap, "--topic", "later", "--group", "later")
    write(source, "orders", "second")
    mirror.check_copy("orders")


def start_with_tls(context: Context) -> tuple[Site, str, str]:
    """Returns the source, the address of its listener for SASL, and the address of its listener for client certificates."""
    make_authority(context)
    issue(context, "client")
    addresses = [f"127.0.0.1:{port}" for port in free_ports(2)]
    listeners = ", ".join(f"{{ name = '{name}', listen = '{address}', advertise = {{ 1 = '{address}' }}, tls = true, require_authentication = true, "
                          f"certificates = '{certificates}' }}"
                          for name, address, certificates in zip(("sasl", "mutual"), addresses, ("off", "require"), strict=True))
    source = Site(context, "source", more=f"[kafka]\nlisteners = [{listeners}]\n[tls]\ncertificate_file = '{context.dir}/leaf.chain'\n"
                                          f"key_file = '{context.dir}/leaf.key'\nclient_ca_file = '{context.dir}/root.pem'\n")
    return source.start(), addresses[0], addresses[1]


@test(timeout=400)
def a_mirror_authenticates_with_the_credentials_for_its_source(context: Context) -> None:
    source, sasl, mutual = start_with_tls(context)
    target, trust = Site(context, "target").start(), f"ssl.ca.location={context.dir}/root.pem"
    change(source[1], context, "create", "ann", password="first-password")
    for topic in ("by-password", "by-certificate"):
        source.create_topic(topic, 2)
        write(source, topic, "first")
    login = ("security.protocol=SASL_SSL", trust, *scram("ann", "first-password"))
    mirror = Mirror(source, target)
    target.write_credentials("scram", sasl, *login)
    (target.credentials_dir / "nested").mkdir()
    target.write_credentials("nested/scram", sasl, *login)
    target.write_credentials("wrong", sasl, "security.protocol=SASL_SSL", trust, *scram("ann", "wrong-password"))
    target.write_credentials("untrusted", sasl, "security.protocol=SASL_SSL", *scram("ann", "first-password"))
    target.write_credentials("plain", source.bootstrap, "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=PLAIN", "sasl.username=ann",
                             "sasl.password=first-password")
    for name, address, cause in (("scram", mutual, "bootstrap.servers"), ("scram", f"{sasl},{mutual}", "bootstrap.servers"),
                                 ("nested/scram", sasl, "letters"), ("missing", sasl, "missing.properties"), ("wrong", sasl, "authentication failed"),
                                 ("untrusted", sasl, "not trusted"), ("plain", source.bootstrap, "without encryption")):
        mirror.fails(cause, "create", "--from", address, "--credentials", name, "--open")
    check_equal(listed(target), {}, "the mirrors after failed creations")

    mirror.create("--credentials", "scram", "--topic", "by-password", "--group", "by-password", address=sasl).check_copy("by-password")
    file = target.write_credentials("mutual", mutual, "security.protocol=SSL", trust, f"ssl.certificate.location={context.dir}/client.chain",
                                    f"ssl.key.location={context.dir}/client.key")
    other = Mirror(source, target, "other").create("--credentials", "mutual", "--topic", "by-certificate", "--group", "none", address=mutual)
    other.check_copy("by-certificate")
    check_equal(other("verify", "--source-config", file)["records"], 20, "the verified records")

    change(source[1], context, "password", "ann", password="second-password")
    restart(source[1])
    for topic in ("by-password", "by-certificate"):
        write(source, topic, "second")
    mirror.await_source_error("authentication failed")
    other.check_copy("by-certificate")
    check_equal([len(rows) for rows in rows_of(target, "by-password")], [10, 10], "the records while the source rejects the password")
    shown = mirror.run("status").stdout + target[1].log(False)
    check("first-password" not in shown and "wrong-password" not in shown, "the status or the server log shows a password")
    target.write_credentials("scram", sasl, "security.protocol=SASL_SSL", trust, *scram("ann", "second-password"))
    mirror.check_copy("by-password")
    mirror.await_healthy()


@test(timeout=600)
def two_thousand_partitions_are_copied_and_promoted(context: Context) -> None:
    source, target = start(context, target_nodes=3)
    count = 2000
    source.create_topic("wide", count, timeout=120)

    def write_all(cluster: Cluster, producer: int) -> None:
        waiting = {index: rec.batch_of([b"%d from %d" % (index, producer)], producer_id=producer, producer_epoch=0, base_sequence=0)
                   for index in range(count)}

        def has_written() -> bool:
            batches = [{"index": index, "records": batch} for index, batch in waiting.items()]
            for answer in ask_leaders(cluster, "wide", "Produce", 9, {"acks": -1, "timeout_ms": 5000}, batches):
                del waiting[answer["index"]]
            return not waiting

        eventually(has_written, 120, what="each partition accepts a record")

    write_all(source, 1)
    check_equal(try_commit(source, "readers", "wide", dict.fromkeys(range(count), 1)), 0, "OffsetCommit")
    mirror = Mirror(source, target).create()
    mirror.await_ends("wide", [1] * count)
    write_all(source, 2)
    mirror.check_copy("wide")
    mirror.check_groups("readers")
    check_equal(mirror.await_healthy()["partitions"], count, "the partitions in the status")
    mirror.promote()
    write_all(target, 3)
    check_equal(offsets_of(target, "wide"), [3] * count, "the end offsets after the promotion")
