"""Programs that promise exactly once keep that promise while leaders are killed, and they themselves now and then.

Numbers flow into the topic `input` all the time. A program of tests/e2e/frameworks brings each to `output`, where a stock consumer follows
what is committed. ESC_E2E_KILLS is the number of leaders that die under each program (100).
"""

import collections
import contextlib
import json
import os
import random
import subprocess
import threading
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.programs import framework_program, kafka_tool
from harness.server import free_ports
from harness.transactions import Reader, Transactor
from suites.dedup import stock_client, stock_producer
from suites.groups import QUICK_TUNING

KILLS = int(os.environ.get("ESC_E2E_KILLS", "100"))
ALL = range(3)
PATIENCE_S = 180
AHEAD_MAX = 1000  # numbers that wait for a slow program
long_test = test(timeout=600 + 30 * KILLS, long_only=True)


def kill_leaders(cluster: Cluster, goes_on: Callable[[str], None], between: Callable[[int], None] = lambda _: None) -> None:
    """Of each Raft group in turn, and so every coordinator. Every other one comes back at once, the others when work has gone on without them."""
    for number in range(KILLS):
        goes_on(f"before kill {number + 1}")
        time.sleep(random.random() / 4)  # not always right after a commit
        victim = cluster[cluster.leaders("output")[number % 3]]
        victim.kill()
        if number % 2 == 0:
            goes_on(f"after kill {number + 1}, without node {victim.number}")
        victim.start()
        between(number)


class Follower:
    """librdkafka, which reads what is committed as soon as it can: it would see what is shown too early."""

    def __init__(self, cluster: Cluster) -> None:
        kafka = stock_client()
        self.seen: list[list[tuple[int, bytes]]] = [[] for _ in ALL]  # offset and value
        self.consumer = kafka.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "unused", "enable.auto.commit": False, "log_level": 0,
                                        "isolation.level": "read_committed", "auto.offset.reset": "error", "reconnect.backoff.max.ms": 100,
                                        "fetch.error.backoff.ms": 50, "topic.metadata.refresh.interval.ms": 1000})
        self.consumer.assign([kafka.TopicPartition("output", partition, 0) for partition in ALL])
        self.reader = Reader(cluster)

    def poll(self) -> list[bytes]:
        messages = [message for message in self.consumer.consume(10_000, 0.05) if not message.error()]
        for message in messages:
            self.seen[message.partition()].append((message.offset(), message.value()))
        return [message.value() for message in messages]

    def check_against_log(self) -> None:
        """What it saw on the way is what is committed in the end, in order, with nothing skipped. No transaction hangs."""
        for partition in ALL:
            self.reader.await_stable("output", partition)
            log = [(record.offset, record.value) for record in self.reader.records("output", partition)]

            def has_all(partition: int = partition, count: int = len(log)) -> bool:
                self.poll()
                return len(self.seen[partition]) >= count

            eventually(has_all, PATIENCE_S, 0, f"the consumer reaches the end of output/{partition}")
            check(self.seen[partition] == log, f"output/{partition}: consumer and log differ in {sorted({*log} ^ {*self.seen[partition]})[:10]}")
        self.consumer.close()


class Run:
    """A cluster, numbers that flow, and the program."""

    def __init__(self, context: Context, input_partitions: int = 3) -> None:
        self.context, self.cluster = context, Cluster(context, tuning=QUICK_TUNING).start()
        self.cluster.create_topic("input", input_partitions)
        self.cluster.create_topic("output", 3)
        self.follower, self.counts = Follower(self.cluster), collections.Counter[int]()
        self.limit, self.log = context.dir / "limit", context.dir / "program.log"
        self.command: list[str] = []
        self.fed, self.ended = 0, threading.Event()
        self.feeder = threading.Thread(target=self.feed, daemon=True)
        self.mend: Callable[[], None] = lambda: None  # what an operator does while nothing comes

    def feed(self) -> None:
        """The file `limit` says how many."""
        # With more in flight Debian's librdkafka may give up after a lost connection: "rewound sequence number" (its pull request 4438).
        producer = stock_producer(self.cluster, **{"enable.idempotence": True, "message.timeout.ms": 0, "max.in.flight": 1})
        while not self.ended.wait(0.05):
            if self.fed - len(self.counts) > AHEAD_MAX:
                continue
            for number in range(self.fed, self.fed + 10):
                producer.produce("input", key=b"%d" % number, value=b"%d" % number)
            producer.poll(0)
            self.fed += 10
            self.limit.with_suffix(".new").write_text(str(self.fed))
            self.limit.with_suffix(".new").replace(self.limit)
        producer.flush(PATIENCE_S)

    def begin(self) -> None:
        with open(self.log, "ab") as log:
            self.program = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.context.defer(self.program.kill)

    def await_output(self, is_enough: Callable[[], bool], what: str) -> None:
        def look() -> bool:
            check(self.feeder.is_alive() or self.ended.is_set(), f"the producer of the input has ended {what}")
            code = self.program.poll()
            check(code in (None, 0), f"the program has ended {what}: {self.log.read_text()[-3000:]}")
            if code == 0:  # it has done what there was at its start
                self.begin()
            numbers = [int(value) for value in self.follower.poll()]
            self.counts.update(numbers)
            check_equal([number for number in numbers if self.counts[number] > 1][:10], [], f"numbers that come twice {what}")
            if not numbers:
                self.mend()
            return is_enough()

        eventually(look, PATIENCE_S, 0, f"numbers come {what} (see {self.log})")

    def goes_on(self, what: str) -> None:
        """Until as many have come as there were just now, and more."""
        goal = self.fed
        self.await_output(lambda: len(self.counts) > goal, what)

    def judge(self, command: list[str], is_killed_too: bool = True) -> None:
        def restart(number: int) -> None:
            if is_killed_too and number % 10 == 1:
                self.program.kill()
                self.program.wait()
                self.begin()

        self.feeder.start()
        eventually(self.limit.exists, what="numbers flow")
        self.command = command
        self.begin()
        kill_leaders(self.cluster, self.goes_on, restart)
        self.ended.set()
        self.feeder.join()
        self.await_output(lambda: len(self.counts) >= self.fed, "in the end")
        self.follower.check_against_log()
        numbers = sorted(int(value) for partition in self.follower.seen for _, value in partition)
        check(numbers == list(range(self.fed)), f"{len(numbers)} numbers of {self.fed}; wrong: {sorted({*numbers} ^ {*range(self.fed)})[:10]}")
        self.program.kill()
        written = sum(len(self.follower.reader.values("output", partition, committed=False)) for partition in ALL)
        self.context.note(f"{KILLS} kills: each of {self.fed} numbers once, and {written - self.fed} aborted")


@long_test
def a_java_loop_copies(context: Context) -> None:
    program, run = framework_program("kafka", "Copy"), Run(context)
    run.judge([*program, run.cluster.bootstrap])


@long_test
def kafka_streams_counts(context: Context) -> None:
    program, run = framework_program("kafka", "Count"), Run(context)
    run.judge([program[0], f"-Djava.io.tmpdir={context.dir}", *program[1:], run.cluster.bootstrap, str(context.dir / "state")])


@long_test
def the_message_copier_of_kafka_copies(context: Context) -> None:
    program, run = kafka_tool("TransactionalMessageCopier"), Run(context, input_partitions=1)
    run.judge([*program, "--broker-list", run.cluster.bootstrap, "--input-topic", "input", "--input-partition", "0", "--output-topic", "output",
               "--transactional-id", "copier", "--consumer-group", "copier", "--enable-random-aborts", "--transaction-size", "100"])


def flink_copies(context: Context, naming: str) -> None:
    """It fails by itself, and goes on from its checkpoint."""
    program, run = framework_program("flink", "Pipe"), Run(context)
    run.judge([program[0], f"-Djava.io.tmpdir={context.dir}", *program[1:], run.cluster.bootstrap, str(context.dir), naming], is_killed_too=False)


@long_test
def flink_copies_with_ever_new_ids(context: Context) -> None:
    flink_copies(context, "INCREMENTING")


@long_test
def flink_copies_with_a_pool_of_ids(context: Context) -> None:
    flink_copies(context, "POOLING")


@long_test
def a_source_of_kafka_connect_writes(context: Context) -> None:
    program, run = framework_program("kafka", "org.apache.kafka.connect.cli.ConnectDistributed"), Run(context)
    address, strings = f"http://127.0.0.1:{free_ports(1)[0]}", "org.apache.kafka.connect.storage.StringConverter"
    settings = {"bootstrap.servers": run.cluster.bootstrap, "group.id": "connect", "exactly.once.source.support": "enabled", "listeners": address,
                "key.converter": strings, "value.converter": strings, "offset.storage.partitions": 3, "status.storage.partitions": 1,
                "scheduled.rebalance.max.delay.ms": 0, "plugin.discovery": "only_scan"}
    for kind in ("config", "offset", "status"):
        settings |= {f"{kind}.storage.topic": f"connect-{kind}", f"{kind}.storage.replication.factor": -1}
    file = context.dir / "worker.properties"
    file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    connector = {"connector.class": "Numbers", "exactly.once.support": "required", "limit.file": str(run.limit)}
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def create() -> None:
        request = urllib.request.Request(f"{address}/connectors/numbers/config", json.dumps(connector).encode(),
                                         {"Content-Type": "application/json"}, method="PUT")
        try:
            opener.open(request, timeout=60).close()
            run.mend = lambda: None
        except OSError:  # the worker is not up yet
            time.sleep(0.5)

    run.mend = create
    run.judge([*program, str(file)])


# ---- the checks of Jepsen's queue workload

@dataclass
class Attempt:
    """A transaction as its producer knows it."""
    values: list[bytes] = field(default_factory=list)
    committed: bool = False


def transact(cluster: Cluster, number: int, history: list[Attempt], ended: threading.Event) -> None:
    """Each transaction has its own number as the offset of the producer's group."""
    writer = Transactor(cluster, f"writer-{number}", 1 + number % 2).init()
    while not ended.wait(0.02):
        attempt = Attempt()
        history.append(attempt)
        for step in range(random.randint(1, 4)):
            attempt.values.append(b"%d %d %d" % (number, len(history), step))
            writer.send("output", [random.choice(ALL)], attempt.values[-1])
        writer.offset(writer.name, "output", len(history))
        fate = random.choices(("commit", "abort", "crash", "crash in the commit"), (7, 1, 1, 1))[0]
        if fate == "commit":
            writer.commit()
            attempt.committed = True
        elif fate == "abort":
            writer.abort()
        else:
            if fate == "crash in the commit":
                for connection in writer.connections.values():
                    with contextlib.suppress(OSError):
                        connection.send("EndTxn", 3 + writer.version, writer.identity() | {"committed": True})
            writer = Transactor(cluster, writer.name, writer.version).init()
            if fate == "crash in the commit":  # the offset tells, and the records must agree
                attempt.committed = Reader(cluster).group_offset(writer.name, "output", stable=False) == (0, len(history))


@long_test
def no_write_is_lost_torn_doubled_or_read_after_its_abort(context: Context) -> None:
    cluster = Cluster(context).start()
    cluster.create_topic("output", 3)
    follower, ended = Follower(cluster), threading.Event()
    histories: list[list[Attempt]] = [[] for _ in range(4)]
    with ThreadPoolExecutor(len(histories)) as pool:
        writers = [pool.submit(transact, cluster, number, history, ended) for number, history in enumerate(histories)]

        def goes_on(what: str) -> None:
            goals = [len(history) + 3 for history in histories]

            def all_did() -> bool:
                follower.poll()
                for writer in writers:
                    if writer.done():
                        writer.result()
                return all(len(history) >= goal for history, goal in zip(histories, goals, strict=True))

            eventually(all_did, PATIENCE_S, 0, f"every producer goes on {what}")

        try:
            kill_leaders(cluster, goes_on)
        finally:
            ended.set()
    for writer in writers:
        writer.result()
    follower.check_against_log()
    read = collections.Counter(value for partition in follower.seen for _, value in partition)
    wanted = collections.Counter(value for history in histories for attempt in history if attempt.committed for value in attempt.values)
    check_equal(list(wanted - read)[:10], [], "committed, and lost")
    check_equal(list(read - wanted)[:10], [], "aborted or doubled, and read")
    for number, history in enumerate(histories):
        for partition in follower.seen:
            steps = [step for _, value in partition if (step := [int(word) for word in value.split()])[0] == number]
            check(steps == sorted(steps), f"records of producer {number} are out of order")
        last = max((index + 1 for index, attempt in enumerate(history) if attempt.committed), default=-1)
        check_equal(follower.reader.stable_offset(f"writer-{number}", "output"), last, f"the offset of producer {number}")
    cluster.stop_all()
    cluster.check_equal_logs()
    context.note(f"{KILLS} kills: {sum(map(len, histories))} transactions, {len(read)} committed records")
