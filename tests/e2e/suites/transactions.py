"""Transactions of both versions on three nodes, step by step, and with everything else that a cluster does.

Topic t has a partition in each Raft group. Stock clients are in transaction_clients.py, loads under kills in exactly_once.py.
"""

import copy
import functools
import shutil

from harness import records as rec
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, TUNING, Cluster, Node
from harness.disk import SmallDisk
from harness.protocol import RawClient, fetch_body, produce_body
from harness.transactions import TRANSACTION, Reader, Transactor, code_of, of_partition, transaction_version, visible
from suites import compaction, disk_faults, rights
from suites.cluster import SMALL_WAL
from suites.dedup import WINDOW, events
from suites.logins import LoginCluster
from suites.more_groups import all_serve
from suites.nodes import esctl
from suites.settings import await_value

ALL = range(3)
VERSIONS = (1, 2)
HOUR_MS = 3_600_000
NOT_ENOUGH_REPLICAS, TOPIC_REFUSED, GROUP_REFUSED, CLUSTER_REFUSED, ID_REFUSED = 19, 29, 30, 31, 53
OLD_EPOCH, INVALID_STATE, UNKNOWN_MAPPING, INVALID_TIMEOUT = 47, 48, 49, 50
UNSTABLE, FENCED, ID_NOT_FOUND, ABORTABLE = 88, 90, 105, 120
TRANSACTIONAL_ID = 5  # as a resource of rules
OFTEN = TUNING + "[tuning.checkpoint]\ninterval_ms = 200\n"
CLEANING = OFTEN.replace("[tuning]\n", "[tuning]\nretention_check_interval_ms = 200\n")


def start(context: Context, tuning: str = TUNING, configs: dict[str, str] | None = None) -> tuple[Cluster, Reader]:
    cluster = Cluster(context, tuning=tuning).start()
    cluster.create_topic("t", 3, configs)
    return cluster, Reader(cluster)


def finish(cluster: Cluster) -> None:
    """Markers are written a moment after an abort, so a reader has seen all ends before."""
    cluster.stop_all()
    cluster.check_equal_logs()


def state_of(transactor: Transactor) -> str | int:
    """Or the error code."""
    def ask() -> str | int | None:
        body = {"transactional_ids": [transactor.name]}
        told = transactor.ask_coordinator(TRANSACTION, transactor.name, "DescribeTransactions", 0, body)["transaction_states"][0]
        return None if told["error_code"] in (14, 15, 16) else told["error_code"] or told["transaction_state"]

    state: str | int = eventually(ask, what="a coordinator describes it")
    return state


@test()
def readers_see_all_of_a_transaction_or_nothing(context: Context) -> None:
    cluster, reader = start(context)
    check_equal([transaction_version(node) for node in cluster.nodes], [2, 2, 2], "transaction.version of a new cluster")
    for version in VERSIONS:
        topic = f"v{version}"
        cluster.create_topic(topic, 3)
        one, other = (Transactor(cluster, f"{name}-{version}", version).init() for name in ("one", "other"))
        one.send(topic, ALL, b"a", b"b").commit()
        reader.check_ends_as(topic, ALL, b"a", b"b")
        later = rec.now_ms() + 60_000
        one.send(topic, ALL, rec.Record(value=b"dropped", timestamp=later))
        other.send(topic, ALL, b"c").commit()
        for partition in ALL:
            cluster.produce(topic, partition, [b"plain"])
            check_equal(reader.values(topic, partition), [b"a", b"b"], "committed, before what is open")
            check_equal(reader.values(topic, partition, committed=False), [b"a", b"b", b"dropped", b"c", b"plain"], "uncommitted")
            told = reader.fetch(topic, partition, 0, committed=False)
            check_equal((told["last_stable_offset"], told["high_watermark"], told["aborted"]), (2, 5, None), "a commit takes no offset")
            found = [reader.list_offset(topic, partition, when, committed) for committed in (True, False) for when in (-1, later)]
            check_equal(found, [2, -1, 5, 2], "the end and a time, committed and uncommitted")
        one.send(topic, ALL, b"dropped, too").abort()
        one.send(topic, ALL, b"d").commit()  # at once: it must not overtake the marker
        reader.check_ends_as(topic, ALL, b"a", b"b", b"c", b"plain", b"d")
        for partition in ALL:
            check_equal(reader.values(topic, partition, 4), [b"plain", b"d"], "from the middle of an aborted transaction")
            check_equal(reader.list_offset(topic, partition), 8, "seven records and the marker of the abort")
    finish(cluster)


@test()
def a_reader_that_waits_is_woken_by_the_commit(context: Context) -> None:
    cluster, _ = start(context, STEADY)
    writer = Transactor(cluster, "writer").init()

    def is_woken() -> None:
        cluster.produce("t", 0, [b"before"])
        ends = [cluster.end_offset("t", partition) for partition in ALL]
        writer.send("t", ALL, b"a")
        waiting = [cluster[leader].connect(30) for leader in cluster.leaders("t")]
        for partition, client in enumerate(waiting):
            client.send("Fetch", 11, fetch_body("t", partition, ends[partition], max_wait_ms=HOUR_MS) | {"isolation_level": 1})
        writer.send("t", ALL, b"b").commit()
        for end, client in zip(ends, waiting, strict=True):
            check_equal([record.value for record in visible(of_partition(client.receive()), end)[0]], [b"a", b"b"], "who has waited gets")

    cluster.while_leaders_stay(is_woken)


@test()
def offsets_count_with_their_transaction(context: Context) -> None:
    cluster, reader = start(context)
    for version in VERSIONS:
        writer = Transactor(cluster, f"writer-{version}", version).init()
        for group in (f"{name}-{version}" for name in "abcd"):  # some have the coordinator of the transaction, some another one
            writer.offset(group, "t", 5)
            check_equal([reader.group_offset(group, "t", stable) for stable in (True, False)], [(UNSTABLE, -1), (0, -1)], "while it is open")
            writer.commit()
            check_equal(reader.stable_offset(group, "t"), 5, "after the commit")
            writer.offset(group, "t", 9)
            check_equal([reader.group_offset(group, "t", stable) for stable in (True, False)], [(UNSTABLE, -1), (0, 5)], "while the next is open")
            writer.abort()
            check_equal(reader.stable_offset(group, "t"), 5, "after the abort")


@test()
def every_node_serves_current_offsets(context: Context) -> None:
    cluster, reader = start(context)
    groups = list("abcd")
    asked = [{"group_id": group, "topics": [{"name": "t", "partitions": [0]}]} for group in groups]

    def check_every_node(stable: bool, expected: tuple[int, int], what: str) -> None:
        for node in cluster.nodes:
            body = {"groups": asked, "require_stable": stable}

            def fetch(node: Node = node, body: dict[str, object] = body) -> list[tuple[int, int]] | None:
                with node.connect() as client:
                    found = client.call("OffsetFetch", 8, body)["groups"]
                if any(group["error_code"] for group in found):
                    return None  # an election, or a machine that stalls for a second
                return [(one["error_code"], one["offset"]) for group in found for one in group["topics"][0]["partitions"]]

            check_equal(eventually(fetch, what="the node serves all groups"), [expected] * len(groups), what)

    writer = Transactor(cluster, "writer").init()
    for before, offset in ((-1, 5), (5, 9)):
        for group in groups:
            writer.offset(group, "t", offset)
        check_every_node(True, (UNSTABLE, -1), "stable offsets in an open transaction")
        check_every_node(False, (0, before), "offsets in an open transaction")
        writer.commit()
        check_equal([reader.stable_offset(group, "t") for group in groups], [offset] * len(groups), "at the coordinators")
        check_every_node(True, (0, offset), "after the commit")


@test()
def a_newer_producer_fences_the_older_and_aborts_what_it_has_left(context: Context) -> None:
    cluster, reader = start(context)
    kept = []
    for version in VERSIONS:
        zombie = Transactor(cluster, f"shared-{version}", version).init().send("t", ALL, b"left").offset("g", "t", 7)
        heir = Transactor(cluster, zombie.name, version).init()
        check_equal(reader.group_offset("g", "t"), (0, -1), "the offset is decided when the heir has its epoch")
        heir.send("t", ALL, b"%d" % version)
        check_equal(zombie.try_produce("t", 0, [rec.Record(value=b"late")]), OLD_EPOCH, "a batch of the older one")
        check(zombie.try_offset("g", "t", 8) in (OLD_EPOCH, FENCED), "the older one is not told that it is fenced from offsets")
        check_equal([zombie.try_end(commit) for commit in (True, False)], [FENCED, FENCED], "it commits, it aborts")
        check_equal(code_of(zombie.ask("InitProducerId", 5, transaction_timeout_ms=1000)), FENCED, "it asks for the next epoch")
        heir.commit()
        kept.append(b"%d" % version)
        reader.check_ends_as("t", ALL, *kept)
        check_equal(reader.stable_offset("g", "t"), -1, "the offset of the older one")
    finish(cluster)


@test()
def requests_that_come_late_do_not_touch_the_next_transaction(context: Context) -> None:
    cluster, reader = start(context)
    writer = Transactor(cluster, "writer").init().send("t", [0], b"a")
    before = copy.copy(writer)
    before.sequences = writer.sequences.copy()
    writer.commit()
    again = before.ask("EndTxn", 5, committed=True)
    check_equal((again["error_code"], again["producer_epoch"]), (0, writer.epoch), "the same end again")
    check_equal(before.try_end(False), INVALID_STATE, "the other end")
    writer.send("t", [0], b"b")
    for partition in ALL:
        check(before.try_send("t", partition, b"late") != 0, f"t/{partition} takes a batch of a transaction that is over")
    check(before.try_end(False) != 0, "an abort of the transaction before is taken")
    writer.commit()
    reader.check_ends_as("t", [0], b"a", b"b")
    older = Transactor(cluster, "older", 1).init().send("t", [0], b"c")
    check(older.try_produce("t", 1, [rec.Record(value=b"not announced")]) != 0, "a partition that was not added takes a batch")
    older.abort()
    reader.check_ends_as("t", [1, 2])


@test()
def a_transaction_that_takes_too_long_is_aborted_and_an_idle_id_is_forgotten(context: Context) -> None:
    cluster, reader = start(context)
    answers = [Transactor(cluster, "patient", timeout_ms=timeout).try_init() for timeout in (HOUR_MS + 1, 0, HOUR_MS)]
    check_equal(answers, [INVALID_TIMEOUT, INVALID_TIMEOUT, 0], "timeouts above the maximum, of nothing, at the maximum")
    slow = [Transactor(cluster, f"slow-{version}", version, timeout_ms=500).init() for version in VERSIONS]
    for writer in slow:
        writer.try_send("t", writer.version, b"slow")  # on a slow machine its time is over before the answer
        cluster.produce("t", writer.version, [b"behind"])
    reader.check_ends_as("t", VERSIONS, b"behind")
    for writer in slow:
        eventually(lambda writer=writer: state_of(writer) != "Ongoing", what="its coordinator has ended it")
        check(writer.try_end(True) != 0, f"{writer.name} commits after its time")
    refusals = [slow[0].try_add("t", 0), slow[0].try_offset("g", "t", 1), slow[0].try_end(True), slow[0].try_end(False)]
    check_equal(refusals, [FENCED] * 4, "both Add requests, commit and abort in the first version")
    check_equal([slow[1].try_end(commit) for commit in (True, False)], [FENCED, 0], "commit and abort in the second version")

    cluster.stop_all()
    cluster.tuning = CLEANING + "[tuning.transactions]\ntimeout_max_ms = 7200000\nid_expiration_ms = 1000\n"
    for node in cluster.nodes:
        cluster.configure(node)
    cluster.start()
    for node in cluster.nodes:  # the values apply when the controller has all three files
        await_value(node, "tuning.transactions.timeout_max_ms", "7200000")
    busy = Transactor(cluster, "busy", timeout_ms=2 * HOUR_MS)
    eventually(lambda: busy.init().try_send("t", 0, b"open") == 0, what="a transaction is open")
    idle = Transactor(cluster, "idle").init()
    eventually(lambda: state_of(idle) == ID_NOT_FOUND, 60, what="an idle id is forgotten")
    check_equal(idle.try_end(False), UNKNOWN_MAPPING, "its producer comes back")
    busy.commit()
    reader.check_ends_as("t", [0], b"open")


@test()
def an_operator_aborts_all_of_a_transaction_at_one_partition(context: Context) -> None:
    cluster, reader = start(context)
    for version in VERSIONS:
        stuck = Transactor(cluster, f"stuck-{version}", version).init().send("t", ALL, b"stuck").offset("g", "t", 1)
        marker = {"producer_id": stuck.producer, "producer_epoch": stuck.epoch, "topics": [{"name": "t", "partitions": [1]}]}

        def aborts(client: RawClient, marker: dict[str, object] = marker, version: int = version) -> bool | None:
            return code_of(client.call("WriteTxnMarkers", version, {"markers": [marker]})["markers"][0]) == 0 or None

        cluster.call_leader("t", 1, aborts)
        reader.check_ends_as("t", ALL)
        check_equal(reader.stable_offset("g", "t"), -1, "its offset")
        check(stuck.try_end(True) != 0, "it commits what was aborted")


@test()
def a_transactional_id_needs_a_right(context: Context) -> None:
    cluster = LoginCluster(context)
    cluster.start()
    rights.create_users(cluster)
    for topic in ("t", "secret"):
        cluster.create(topic, 3)
    rights.switch_on(cluster[1])
    with cluster[1].connect() as administrator:
        for user in ("alice", "bob"):
            for kind, name in ((rights.TOPIC, "t"), (rights.GROUP, "g"), (TRANSACTIONAL_ID, user)):
                rights.allow(administrator, f"User:{user}", rights.ALL, kind, name)
    cluster.settle()
    alice, bob = (Transactor(cluster, user, 1, connect=functools.partial(rights.enter, user=user)) for user in ("alice", "bob"))
    for node in cluster.nodes:
        with rights.enter(node, "bob") as client:
            def find(client: RawClient = client) -> list[int]:
                return [client.call("FindCoordinator", 3, {"key": key, "key_type": TRANSACTION})["error_code"] for key in ("alice", "bob")]
            eventually(lambda: find() == [ID_REFUSED, 0], what=f"node {node.number} names only the coordinator of his own id")
    alice.init().send("t", ALL, b"hers").offset("g", "t", 1)
    check_equal([alice.try_add("secret", 0), alice.try_offset("other", "t", 1)], [TOPIC_REFUSED, GROUP_REFUSED], "a topic, a group of others")

    bob.init()
    bob.name, bob.producer, bob.epoch, bob.sequences = alice.name, alice.producer, alice.epoch, alice.sequences.copy()
    his = [rec.Record(value=b"his")]
    answers = [bob.try_init(), bob.try_add("t", 0), bob.try_produce("t", 0, his), bob.try_offset("g", "t", 2), bob.try_end(False)]
    bob.version = 2
    check_equal([*answers, bob.try_offset("g", "t", 2)], [ID_REFUSED] * 6, "every request with her id")
    bob.name = "bob"
    check_equal(bob.try_end(False), UNKNOWN_MAPPING, "his id with her producer")
    marker = {"producer_id": alice.producer, "producer_epoch": alice.epoch, "topics": [{"name": "t", "partitions": [0]}]}
    with rights.enter(cluster[1], "bob") as client:
        check_equal(code_of(client.call("WriteTxnMarkers", 1, {"markers": [marker]})["markers"][0]), CLUSTER_REFUSED, "he writes a marker")
    alice.commit()
    reader = Reader(cluster)
    reader.check_ends_as("t", ALL, b"hers")
    check_equal(reader.stable_offset("g", "t"), 1, "her offset")


class Undecided:
    """A committed transaction, an aborted one, and two of each version that are open: for whatever happens to the cluster next."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.reader = cluster, Reader(cluster)
        first = Transactor(cluster, "first").init()
        first.send("t", ALL, b"committed").commit()
        first.send("t", ALL, b"aborted").abort()
        self.open = {(version, commits): Transactor(cluster, f"open-{version}-{commits}", version).init()
                     for version in VERSIONS for commits in (True, False)}
        for (version, _), writer in self.open.items():
            writer.send("t", ALL, b"%d" % version).offset(writer.name, "t", 3)

    def check_open(self) -> None:
        for partition in ALL:
            eventually(lambda partition=partition: self.reader.list_offset("t", partition) == 3, what="the oldest open one is the stable end")
            check_equal(self.reader.values("t", partition), [b"committed"], f"t/{partition} while they are open")
        for writer in self.open.values():
            check_equal(self.reader.group_offset(writer.name, "t"), (UNSTABLE, -1), f"the offset of {writer.name}")

    def end(self) -> None:
        for (_, commits), writer in self.open.items():
            check_equal(writer.send("t", ALL, b"more").try_end(commits), 0, f"{writer.name} ends")

    def check_ended(self) -> None:
        self.reader.check_ends_as("t", ALL, b"committed", b"1", b"2", b"more", b"more")
        for (_, commits), writer in self.open.items():
            check_equal(self.reader.stable_offset(writer.name, "t"), 3 if commits else -1, f"the offset of {writer.name}")


@test()
def open_transactions_outlive_a_stop_and_a_crash_of_all_nodes(context: Context) -> None:
    cluster, _ = start(context)
    undecided = Undecided(cluster)

    def crash() -> None:
        for node in cluster.nodes:
            node.kill()
        cluster.start()

    crash()  # the log says it
    undecided.check_open()
    cluster.stop_all()  # a checkpoint says it
    cluster.start()
    undecided.check_open()
    undecided.end()
    crash()  # other groups may not have heard of the last end
    undecided.check_ended()
    finish(cluster)


@test()
def open_transactions_outlive_every_leader(context: Context) -> None:
    cluster, _ = start(context)
    undecided = Undecided(cluster)
    for partition, meanwhile in enumerate((undecided.check_open, undecided.end, undecided.check_ended)):
        victim = cluster[cluster.leaders("t")[partition]]
        victim.kill()
        meanwhile()
        victim.start()
    finish(cluster)


@test()
def a_replaced_disk_learns_open_and_aborted_transactions_by_snapshot(context: Context) -> None:
    cluster, _ = start(context, SMALL_WAL)
    undecided = Undecided(cluster)
    cluster.create_topic("bulk", 3)
    for number in range(150):  # more than the write-ahead log keeps
        cluster.produce("bulk", number % 3, [b"s" * 100_000])
    for node in cluster.nodes:  # in the end nobody has seen them being written
        cluster.settle()
        node.kill()
        shutil.rmtree(node.data_dir)
        node.start()
        eventually(lambda node=node: node.log().count("snapshot_installed") >= 3, 60, what=f"node {node.number} gets a snapshot of each group")
        eventually(lambda node=node: all(node.number in group["voters"] for group in node.groups() or [{"voters": []}]), what="it votes")
    undecided.check_open()
    undecided.end()
    undecided.check_ended()
    finish(cluster)


@test()
def transactions_go_on_while_the_cluster_gets_more_groups(context: Context) -> None:
    cluster, reader = start(context)
    undecided = Undecided(cluster)
    esctl(context, cluster, "cluster", "raft-groups", "5")
    all_serve(context, cluster, 5)
    cluster.create_topic("wide", 5)
    undecided.check_open()
    for (_, commits), writer in undecided.open.items():
        writer.send("wide", range(5), b"kept" if commits else b"dropped")
    undecided.end()
    undecided.check_ended()
    reader.check_ends_as("wide", range(5), b"kept", b"kept")
    for writer in undecided.open.values():
        check_equal(Transactor(cluster, writer.name).init().producer, writer.producer, f"the producer of {writer.name}")


@test()
def compaction_keeps_the_newest_committed_value_of_each_key(context: Context) -> None:
    cluster, reader = start(context, CLEANING, compaction.COMPACTED)
    writer, slow = Transactor(cluster, "writer").init(), Transactor(cluster, "slow", 1).init()
    table: dict[bytes, bytes] = {}

    def fill(rounds: range) -> None:
        """Each round leaves a key of its own, so that survivors stand right before aborted batches of the same producer."""
        for number in rounds:
            new = {b"own-%d" % number: b"kept", b"shared": b"%04d" % number * 500}
            writer.send("t", [0], *(rec.Record(key, value) for key, value in new.items())).commit()
            writer.send("t", [0], *(rec.Record(key, b"aborted" * 100) for key in new)).abort()
            table.update(new)

    def old_values() -> int:
        return sum(record.key == b"shared" for record in reader.records("t", 0))

    def check_table(wanted: dict[bytes, bytes]) -> None:
        check_equal({record.key: record.value for record in reader.records("t", 0)}, wanted, "the table, read as Java does")
        check_equal(compaction.consume(cluster.bootstrap, "t")[0], wanted, "the table of librdkafka")

    fill(range(20))
    reader.await_stable("t", 0)
    stable = dict(table)
    slow.send("t", [0], rec.Record(b"own-0", b"undecided"), rec.Record(b"own-1", None))
    fill(range(20, 40))
    eventually(lambda: old_values() < 10, 60, what="it is compacted up to the open transaction")
    check_table(stable)
    slow.abort()
    fill(range(40, 50))
    reader.await_stable("t", 0)
    eventually(lambda: old_values() < 15, 60, what="it is compacted beyond")
    check_table(table)


@test()
def retention_waits_for_an_open_transaction(context: Context) -> None:
    brief = {"retention.ms": "100", "segment.bytes": "16384"}
    cluster, reader = start(context, CLEANING, brief)
    cluster.produce("t", 0, [b"x" * 10_000])
    writer = Transactor(cluster, "writer").init().send("t", [0], b"open")
    for _ in range(3):
        cluster.produce("t", 0, [b"x" * 10_000])
    cluster.create_topic("younger", 3, brief)
    for partition in ALL:
        cluster.produce("younger", partition, [b"x" * 10_000])
    eventually(lambda: all(reader.list_offset("younger", partition, -2) == 1 for partition in ALL), 60, what="younger records are deleted")
    check(reader.list_offset("t", 0, -2) <= 1, "an open transaction has lost its record")
    check_equal(reader.values("t", 0, 1, committed=False)[0], b"open", "its record")
    writer.commit()
    eventually(lambda: reader.list_offset("t", 0, -2) == 5, 60, what="everything is deleted after the commit")


@test()
def event_ids_count_when_their_transaction_commits(context: Context) -> None:
    cluster, reader = start(context, configs=WINDOW)
    one, other = Transactor(cluster, "one").init(), Transactor(cluster, "other", 1).init()
    one.send("t", ALL, *events([1, 2])).send("t", ALL, *events([2, 3]))
    for partition in ALL:
        check_equal(other.try_send("t", partition, *events([1])), ABORTABLE, "an id that an open transaction holds")
        other.abort()
    plain = produce_body("t", 0, rec.build_batch(events([1])), timeout_ms=200)
    check_equal(reader.ask_leader("t", 0, "Produce", 9, plain, again=(3, 6, 7))["error_code"], NOT_ENOUGH_REPLICAS, "without a transaction")
    one.abort()
    reader.check_ends_as("t", ALL)
    other.send("t", ALL, *events([2, 1, 2])).commit()
    reader.check_ends_as("t", ALL, b"event 2", b"event 1")
    one.send("t", ALL, *events([1, 3])).commit()
    reader.check_ends_as("t", ALL, b"event 2", b"event 1", b"event 3")
    check_equal(reader.ask_leader("t", 0, "Produce", 9, plain)["error_code"], 0, "a committed event again, without a transaction")
    reader.check_ends_as("t", [0], b"event 2", b"event 1", b"event 3")


@test()
def a_full_disk_tears_no_transaction(context: Context) -> None:
    disk = SmallDisk(context, 300)
    cluster = Cluster(context, nodes=1, tuning=TUNING + disk_faults.CONFIG, data_dirs={1: disk.path / "data"}).start()
    for topic in ("t", "bulk"):
        cluster.create_topic(topic, 3)
    undecided = Undecided(cluster)
    last = Transactor(cluster, "last").init().send("bulk", [1, 2], b"last")
    disk.fill()
    with cluster[1].connect() as client:
        disk_faults.produce_until_refused(client, "bulk")
        client.send("EndTxn", 5, last.identity() | {"committed": True})  # it may be refused, or wait for space
        undecided.check_open()
        disk.release()
    last.commit()
    undecided.reader.check_ends_as("bulk", [1, 2], b"last")
    undecided.end()
    undecided.check_ended()
