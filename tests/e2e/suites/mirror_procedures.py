"""Runs the manual's procedures for migration, failover and backup word for word, with librdkafka clients as the applications."""

import copy
import json
import os
import random
import re
import threading
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.disk import SmallDisk
from harness.esctl import FAILURE, Esctl
from harness.kafka import KafkaCluster
from harness.mirrors import committed, offsets_of, settings_of
from harness.pages import Block
from harness.procedures import Procedure, SecuredSite, renamed, write_client_settings
from harness.programs import kafka_tool
from harness.records import now_ms
from suites.certificate_formats import PASSWORD, make_authority
from suites.dedup import stock_client
from suites.groups import Member

MIGRATING, RECOVERY = "docs/migrating.md", "docs/disaster-recovery.md"
Record = tuple[str, int, int, bytes]  # topic, partition, offset, value
PASSWORDS = {"shop": "password-of-shop", "billing": "password-of-billing"}
TOPICS, PARTITIONS = ["orders", "payments"], 4
PROBLEMS = re.compile(r"^(Problems|Errors from the source|Unreachable nodes|Not copied|ACLs, quotas and users|Unreported):", re.MULTILINE)
GAP = 10_000_000
DISK_MB = 200  # each of four nodes stores three quarters of the data, and the rest must hold its WALs
FACTOR = "[topics]\ndefault_replication_factor = 3\n"
SMALL_WAL = "[tuning.wal]\nsegment_bytes = '2MiB'\nspare_segments = 1\nbytes_max = '8MiB'\n[tuning.checkpoint]\nbytes = '1MiB'\n"


class Applications:
    """The user `shop` produces, and the user `billing` consumes in its consumer group. Both use the cluster at `addresses`."""

    def __init__(self, context: Context, addresses: Iterable[str], passwords: dict[str, str], mechanism: str = "SCRAM-SHA-512") -> None:
        self.context, self.bootstrap, self.passwords, self.mechanism = context, ",".join(addresses), passwords, mechanism
        self.acknowledged: list[Record] = []

    def login(self, user: str) -> dict[str, Any]:
        return {"security.protocol": "SASL_SSL", "ssl.ca.location": str(self.context.dir / "root.pem"), "sasl.mechanism": self.mechanism,
                "sasl.username": user, "sasl.password": self.passwords[user], "log_level": 0}

    def try_produce(self, user: str, records: Iterable[tuple[str, int, bytes]]) -> set[str]:
        """Returns the names of the errors."""
        errors: set[str] = set()

        def delivered(error: Any, message: Any) -> None:
            if error is None:
                self.acknowledged.append((message.topic(), message.partition(), message.offset(), message.value()))
            else:
                errors.add(error.name())

        # With one request in flight, librdkafka reports the offset of every record, also after a retry.
        producer = stock_client().Producer({"bootstrap.servers": self.bootstrap, "enable.idempotence": user == "shop", "max.in.flight": 1,
                                            **self.login(user)})
        for topic, partition, value in records:
            producer.produce(topic, value, partition=partition, on_delivery=delivered)
            producer.poll(0)
        check_equal(producer.flush(90), 0, "the records without a response")
        return errors

    def produce(self, label: str, topics: Iterable[str] = TOPICS, partitions: Iterable[int] = range(PARTITIONS)) -> list[Record]:
        """Returns the new records."""
        count = len(self.acknowledged)
        records = [(topic, partition, f"{label}-{n}".encode()) for topic in topics for partition in partitions for n in range(25)]
        check_equal(self.try_produce("shop", records), set(), f"the errors of the records {label!r}")
        return self.acknowledged[count:]

    def keep_producing(self, stopping: threading.Event) -> threading.Thread:
        def records() -> Iterable[tuple[str, int, bytes]]:
            for number in range(100_000):
                if stopping.wait(0.02):
                    return
                yield "orders", number % PARTITIONS, b"live-%d" % number

        thread = threading.Thread(target=self.try_produce, args=("shop", records()), daemon=True)
        self.context.defer(stopping.set)
        thread.start()
        return thread

    def consumer(self) -> Member:
        return Member(self.bootstrap, "billing", TOPICS, **self.login("billing"))

    def check_consumer_gets(self, wanted: list[Record], what: str) -> None:
        """The consumer group must continue with exactly these records."""
        member, missing = self.consumer(), {record[:3] for record in wanted}
        try:
            eventually(lambda: missing <= {record[:3] for record in list(member.received)}, 90, what=f"the consumer reads {what}")
        finally:
            member.stop()
        check_same(member.received, wanted, what)

    def check_can_read(self, wanted: list[Record]) -> None:
        """Reads all partitions without joining the consumer group, which also works while the cluster follows."""
        kafka, received = stock_client(), list[Record]()
        consumer = kafka.Consumer({"bootstrap.servers": self.bootstrap, "group.id": "billing", "enable.auto.commit": False, **self.login("billing")})
        consumer.assign([kafka.TopicPartition(topic, partition, 0) for topic in TOPICS for partition in range(PARTITIONS)])

        def has_all() -> bool:
            for message in consumer.consume(1000, 0.1):
                check(message.error() is None, f"the consumer of the copy gets {message.error()}")
                received.append((message.topic(), message.partition(), message.offset(), message.value()))
            return len(received) >= len(wanted)

        try:
            eventually(has_all, 90, what="the consumer reads the copy")
        finally:
            consumer.close()
        check_same(received, wanted, "the records of the copy")

    def check_acls_are_enforced(self) -> None:
        check_equal(self.try_produce("billing", [("orders", 0, b"denied")]), {"TOPIC_AUTHORIZATION_FAILED"}, "the errors of a user without Write")


def check_same(got: list[Record], wanted: list[Record], what: str) -> None:
    def some(records: set[Record]) -> list[Record]:
        return [(*record[:3], record[3][:20]) for record in sorted(records)[:5]]

    check(sorted(got) == sorted(wanted), f"{what}: {len(got)} records instead of {len(wanted)}; missing are {some(set(wanted) - set(got))}, "
                                         f"and unexpected are {some(set(got) - set(wanted))}")


def stored(site: SecuredSite) -> list[Record]:
    lines = site.esctl("topic", "consume", *TOPICS, "--format", r"%t %p %o %v{hex}\n").splitlines()
    return [(topic, int(partition), int(offset), bytes.fromhex(value)) for topic, partition, offset, value in map(str.split, lines)]


def set_up_applications(cluster: Cluster, esctl: Esctl) -> None:
    for topic in TOPICS:
        cluster.create_topic(topic, PARTITIONS)
        esctl("acl", "allow", "shop", "write", "--topic", topic)
        esctl("acl", "allow", "billing", "consume", "--topic", topic, "--group", "billing")
    esctl("quota", "set", "--user", "billing", "consumer_byte_rate=1GB")


def has_no_problems(code: int, output: str) -> bool:
    """Tests the output of `esctl mirror status` as the pages describe it."""
    return code == 0 and "Last round: began" in output and not PROBLEMS.search(output)


def await_round(target: SecuredSite) -> None:
    """Waits until the target has all records and committed offsets that the primary has now."""
    began = now_ms()
    eventually(lambda: (target.esctl.json("mirror", "status", "primary")["complete_at_ms"] or 0) > began, 90, 0.3, "a new round finishes")


# --- migrate from Kafka ---------------------------------------------------------------------------------


def start_kafka(context: Context) -> KafkaCluster:
    """The listener for SASL also uses TLS. The harness uses the other listener as a super user.

    Debian's librdkafka cannot authenticate to Kafka 4.4 with SCRAM, so the users of the applications can also use PLAIN.
    """
    users = " ".join(f'user_{name}="{password}"' for name, password in PASSWORDS.items())
    settings: dict[str, object] = {
        "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_SSL",
        "sasl.enabled.mechanisms": "SCRAM-SHA-512,PLAIN",
        "listener.name.sasl_plaintext.plain.sasl.jaas.config": f"org.apache.kafka.common.security.plain.PlainLoginModule required {users};",
        "ssl.keystore.type": "PKCS12", "ssl.keystore.location": context.dir / "leaf.p12", "ssl.keystore.password": PASSWORD,
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": f"User:ANONYMOUS;User:{KafkaCluster.USER}"}
    write_client_settings(context, "kafka", KafkaCluster.USER, KafkaCluster.PASSWORD)
    return KafkaCluster(context, settings, PASSWORDS | {"mirror": "password-of-mirror"}).start()


def is_verified(code: int, output: str) -> bool:
    """Tests the output of `status` and `verify`. A difference fails the test as soon as the status is good."""
    if not has_no_problems(0, output):
        return False
    check(code == 0 and "No differences" in output, f"verify ended with {code}: {output}")
    return True


def move_applications(steps: Procedure, old: Applications, kafka_esctl: Esctl) -> tuple[dict[str, str], list[Record]]:
    """Follows steps 3 to 7 while the applications run. Returns the new passwords, and the records that the consumer has read."""
    stopping = threading.Event()
    producer, consumer = old.keep_producing(stopping), old.consumer()
    check("2 topics: orders, payments" in steps.step("mirror create"), "the mirror lists the topics")
    steps.repeat(steps.take("mirror verify"), is_verified)
    passwords = dict(re.findall(r"^(\w+) +(\S{24})$", steps.step("user import"), re.MULTILINE))
    kafka_esctl("acl", "remove", "billing", "write", "--topic", "orders")  # the mirror must copy this revocation
    eventually(lambda: len({record[:2] for record in list(consumer.received)}) == len(TOPICS) * PARTITIONS, 90, what="the consumer reads")
    dry_run = steps.take("--dry-run")
    steps.repeat(dry_run, lambda code, output: code == FAILURE and "topic orders" in output and "consumer group billing" in output)
    consumer.stop()
    old.produce("unread")
    stopping.set()
    producer.join()
    check("Nothing was changed" in steps.repeat_while_obstacles(dry_run), "the dry run changes nothing")
    check("Promoted 2 topics" in steps.repeat_while_obstacles(steps.take("mirror promote")), "the promotion")
    return passwords, consumer.received


@test(timeout=400)
def applications_migrate_from_a_kafka_with_sasl_and_acls(context: Context) -> None:
    make_authority(context)
    kafka = start_kafka(context)
    kafka_esctl = Esctl(context, "--bootstrap", kafka.bootstrap)
    set_up_applications(kafka, kafka_esctl)
    kafka_esctl("acl", "allow", "billing", "write", "--topic", "orders")
    site = SecuredSite(context, "new", 3).install()
    steps = Procedure(context, MIGRATING, "Migrate with a mirror")
    steps.words["kafka-1:9093"] = kafka.sasl_bootstrap
    steps.programs["kafka-acls.sh"] = kafka_tool("AclCommand")
    steps.environment |= {"ESC_BOOTSTRAP": ",".join(site.addresses), "ESC_COMMAND_CONFIG": str(context.dir / "new-admin.properties")}

    steps.step("kafka-acls.sh")
    steps.save_credentials(steps.take("sasl.username=mirror"), "kafka", "password-of-mirror", site)
    old = Applications(context, [kafka.sasl_bootstrap], PASSWORDS, "PLAIN")
    old.produce("history")
    passwords, read = move_applications(steps, old, kafka_esctl)
    check_equal(len(set(read)), len(read), "the different records that the consumer has read from Kafka")

    new = Applications(context, site.addresses, passwords)
    site.settle()  # every node knows the promotion
    new.produce("moved")
    new.check_consumer_gets(list({*old.acknowledged, *new.acknowledged} - set(read)), "the records that it has not read from Kafka")
    check("were not copied" not in steps.step("mirror delete"), "the status names a topic that was written to after the promotion")
    steps.finish()
    kafka[1].kill()
    new.check_acls_are_enforced()
    new.check_consumer_gets(new.produce("without Kafka"), "the records after the deletion of the mirror")
    check_same(stored(site), old.acknowledged + new.acknowledged, "the records of the new cluster")
    check("billing" in site.esctl("quota", "list"), "the quota is copied")
    check_equal(site.esctl.json("mirror", "list"), [], "the mirrors")


# --- fail over to a standby and back --------------------------------------------------------------------


def prepare_sources(steps: Procedure, *sources_and_targets: tuple[SecuredSite, SecuredSite]) -> None:
    commands, file = steps.take("user create mirror"), steps.take("sasl.username=mirror")
    for source, target in sources_and_targets:
        def adapted(block: Block, source: SecuredSite = source) -> Block:
            return renamed(block if len(source.nodes) > 1 else renamed(block, ",primary-2:9093", ""), "primary", source.cluster_id)

        password = steps.run(adapted(commands)).split("Password: ")[1].split()[0]
        steps.save_credentials(adapted(file), source.cluster_id, password, target)


def start_applications(context: Context, primary: SecuredSite) -> Applications:
    for user, password in PASSWORDS.items():
        primary.esctl("user", "create", user, stdin=password.encode())
    set_up_applications(primary, primary.esctl)
    return Applications(context, primary.addresses, PASSWORDS)


def topic_ids(site: SecuredSite) -> dict[str, object]:
    return {topic["name"]: topic["topic_id"] for topic in site.ask(lambda client: client.metadata(TOPICS, version=12))["topics"]}


def fail_over(steps: Procedure, old: Applications, new: Applications) -> list[Record]:
    """Returns the records that only the primary has."""
    primary, standby = steps.sites["primary"], steps.sites["standby"]
    old.check_consumer_gets(old.produce("read"), "the first records")
    steps.step("mirror create primary")
    steps.repeat(steps.take("mirror status primary"), has_no_problems)
    unread = old.produce("unread")
    await_round(standby)
    new.check_can_read(old.acknowledged)  # before the restart, which loads all ACLs again
    standby.kill()  # the standby cannot copy the next records and commits
    lost = old.produce("lost", ["payments"], [0])
    old.check_consumer_gets(unread + lost, "the last records of the primary")
    primary.kill()
    standby.start(90)
    standby.await_preferred_leaders()

    warning = steps.step("--force")
    check("The last finished round began" in warning and "[y/N]" in warning, f"the promotion lacks the time or the confirmation: {warning}")
    eventually(lambda: all(min(offsets_of(standby, topic)) >= GAP for topic in TOPICS), what="each partition skips the gap")
    standby.settle()
    new.check_consumer_gets(unread + new.produce("on the standby"), "the records after the last copied commit")
    new.check_acls_are_enforced()
    return lost


def reverse(steps: Procedure, lost: list[Record], old: Applications) -> None:
    """Follows steps 1 to 5 of the way back."""
    primary = steps.sites["primary"]
    primary.start(90)
    primary.await_preferred_leaders()
    ids = topic_ids(primary)
    steps.await_output(steps.take("mirror status primary"), r"not copied before the promotion of 1 topic: payments\.")
    steps.step("--reverse")
    status = steps.take("mirror status standby")
    pattern = r"topic payments, partition 0 \(stopped.*only this cluster has the offsets (\d+) to (\d+)"
    first, last = re.findall(pattern, steps.await_output(status, pattern))[0]
    check_equal((int(first), int(last)), (lost[0][2], lost[-1][2]), "the offsets that only the primary has")
    check_equal(old.try_produce("shop", [("payments", 0, b"too late")]), {"POLICY_VIOLATION"}, "the errors of a producer at the primary")
    steps.words["OFFSET"] = first
    steps.step("topic consume")
    saved = [json.loads(line) for line in (steps.context.dir / "payments-0.json").read_text().splitlines()]
    check_same([(each["topic"], each["partition"], each["offset"], each["value"].encode()) for each in saved], lost, "the saved records")
    check("[y/N]" in steps.step("mirror resync"), "the resync asks for confirmation")
    steps.repeat(status, lambda code, output: has_no_problems(code, output) and "2 following" in output)
    check_equal({topic: topic_ids(primary)[topic] == ids[topic] for topic in TOPICS}, {"orders": True, "payments": False}, "the kept topics")


@test(timeout=400)
def applications_fail_over_to_a_standby_and_back(context: Context) -> None:
    make_authority(context)
    steps = Procedure(context, RECOVERY, "Prepare a source", "Set up the standby", "Fail over", "Fail back")
    primary, standby = (steps.add(SecuredSite(context, name, 3).install()) for name in ("primary", "standby"))
    prepare_sources(steps, (primary, standby), (standby, primary))
    old, new = start_applications(context, primary), Applications(context, standby.addresses, PASSWORDS)
    lost = fail_over(steps, old, new)
    reverse(steps, lost, old)

    new.check_consumer_gets(new.produce("while the primary follows"), "the last records that it reads from the standby")
    unread = new.produce("unread on the standby")
    check("Promoted 2 topics" in steps.repeat_while_obstacles(steps.take("mirror promote standby")), "the promotion of the primary")
    primary.settle()
    old.check_consumer_gets(unread + old.produce("back on the primary"), "the records that it has not read from the standby")
    old.check_acls_are_enforced()

    ids = topic_ids(standby)
    steps.step("mirror delete standby")
    steps.finish()
    old.check_consumer_gets(old.produce("while the standby follows"), "the last records")
    await_round(standby)
    check_equal(topic_ids(standby), ids, "the ids of the standby's topics, which change if a topic is copied again")
    check_equal(committed(standby, "billing"), committed(primary, "billing"), "the committed offsets of the standby")
    for site in (primary, standby):
        check_same(stored(site), list({*old.acknowledged, *new.acknowledged} - set(lost)), f"the records of {site.cluster_id}")


# --- back up and restore --------------------------------------------------------------------------------


def on_small_disks(context: Context, site: SecuredSite) -> int:
    """Gives each node its own disk, and returns the size of one disk in bytes."""
    for node in site.nodes:
        own = copy.copy(context)
        own.dir = site.context.dir / f"machine-{node.number}"
        own.dir.mkdir()
        node.data_dir = str(SmallDisk(own, DISK_MB).path / "escd")
    disk = os.statvfs(Path(site[1].data_dir).parent)
    return disk.f_blocks * disk.f_frsize


def fill_beyond_one_disk(applications: Applications, disk_bytes: int) -> None:
    size, places = 100_000, [(topic, partition) for topic in TOPICS for partition in range(PARTITIONS)]
    values = random.Random(1)
    records = ((*places[number % len(places)], values.randbytes(size)) for number in range(disk_bytes // size + 10))
    check_equal(applications.try_produce("shop", records), set(), "the errors of the large records")
    total = sum(len(record[3]) for record in applications.acknowledged)
    check(total > disk_bytes, f"the {total} bytes of the records fit on a disk of {disk_bytes} bytes")


def take_backup(steps: Procedure, old: Applications) -> None:
    """Also checks that the mirror continues afterward."""
    primary, backup = steps.sites["primary"], steps.sites["backup"]
    steps.step("mirror pause")
    old.produce("after the backup")
    steps.step("cp -a")
    steps.step("mirror resume")
    await_round(backup)
    check_equal([offsets_of(backup, topic) for topic in TOPICS], [offsets_of(primary, topic) for topic in TOPICS], "the ends after the resumption")


@test(timeout=600)
def a_cluster_that_is_larger_than_one_disk_is_backed_up_and_restored(context: Context) -> None:
    make_authority(context)
    steps = Procedure(context, RECOVERY, "Prepare a source", "Set up the backup cluster", "Take a backup", "Restore a backup")
    primary, restored = (steps.add(SecuredSite(context, name, 4, FACTOR + more, raft_groups=4))
                         for name, more in (("primary", SMALL_WAL), ("new", "")))
    disk_bytes = on_small_disks(context, primary)
    primary.install()
    backup = steps.add(SecuredSite(context, "backup", 1).install())
    prepare_sources(steps, (primary, backup), (backup, restored))
    old = start_applications(context, primary)
    read = old.produce("read")
    old.check_consumer_gets(read, "the first records")
    fill_beyond_one_disk(old, disk_bytes)
    steps.step("mirror create primary")
    saved = list(old.acknowledged)
    take_backup(steps, old)

    primary.kill()
    steps.words["YYYY-MM-DD-HHMMSS"] = next((context.dir / "backups").iterdir()).name.removeprefix("escd-")
    steps.step("YYYY-MM-DD")
    check_equal(backup.esctl.json("mirror", "status", "primary")["state"], "paused", "the state of the restored mirror")
    restored.install()
    steps.step("mirror create backup")
    steps.repeat(steps.take("mirror status backup"), has_no_problems)
    steps.step("--force --keep")
    steps.finish()
    backup.kill()

    eventually(lambda: all(min(offsets_of(restored, topic)) >= GAP for topic in TOPICS), what="each partition skips the gap")
    for topic in TOPICS:
        check_equal([settings_of(restored, topic)[key] for key in ("retention.ms", "retention.bytes")], ["-1", "-1"], f"the retention of {topic}")
    new = Applications(context, restored.addresses, PASSWORDS)
    new.check_consumer_gets(saved[len(read):] + new.produce("restored"), "the records after its last commit")
    new.check_acls_are_enforced()
    check("billing" in restored.esctl("quota", "list"), "the quota is restored")
    check_same(stored(restored), saved + new.acknowledged, "the records of the new cluster")
