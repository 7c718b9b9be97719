"""Applications stop on a real Kafka and continue on its promoted copy without a missed or repeated record.

Consecutive numbers flow into the topic `input`, and each application must output each number once. An application stops between two
records that are not transactional, so a position that is wrong by one offset changes its output. The input has committed and aborted
transactions before and after that position.

Each test prints the pause in the output, in three parts:

  stop      from the last output on Kafka to the first `esctl mirror promote`
  promote   until that command succeeds
  start     until the first output on the copy, including the start of the process
"""

import collections
import re
import time
from collections.abc import Callable

from harness import records as rec
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.kafka import KafkaCluster
from harness.mirrors import Mirror, Site, check_same_rows, committed, offsets_of, rows_of, send, topics_of
from harness.programs import framework_program, python_program
from harness.protocol import fetch_body
from harness.transactions import Reader, Transactor, visible
from suites.exactly_once import ALL, Follower
from suites.groups import Process

TIMEOUT_S = 240
BATCH = 4
AHEAD_MAX = 100  # the input pauses while an application lags by this many numbers
ABORTED = [b"%d" % (1_000_000 + digit) for digit in range(3)]
long_test = test(timeout=900, long_only=True)


class Input:
    """Writes the numbers below `count` to the topic `input`."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.count = cluster, 0

    def take(self) -> list[rec.Record]:
        self.count += BATCH
        return [rec.Record(b"%d" % number, b"%d" % number) for number in range(self.count - BATCH, self.count)]

    def write_one_batch(self) -> None:
        """The batches go to each partition in turn."""
        send(self.cluster, "input", self.count // BATCH % len(ALL), self.take())

    def write_plain(self) -> None:
        for _ in ALL:
            self.write_one_batch()

    def write_mixed(self) -> None:
        """Writes transactions to each partition, with plain records before and after them."""
        self.write_plain()
        writer = Transactor(self.cluster, "input").init()
        writer.send("input", ALL, *(rec.Record(value, value) for value in ABORTED)).abort()
        for partition in ALL:
            writer.send("input", [partition], *self.take())
        writer.commit()
        self.write_plain()


class Application:
    """A program that runs first on Kafka and then on the copy. `topics` are the topics that it consumes, in the order of the data flow."""

    def __init__(self, context: Context, group: str, topics: tuple[str, ...] = ("input",)) -> None:
        self.context, self.group, self.topics = context, group, topics
        self.runs: list[Process] = []
        self.count = 0
        self.output_times: list[float] = []

    def start(self, cluster: Cluster, command: list[str]) -> None:
        self.runs.append(Process(self.context, f"{self.group}-{len(self.runs) + 1}", command))

    def read_output(self) -> list[int]:
        """Returns the whole output so far."""
        raise NotImplementedError

    def complete_output(self) -> None:
        """Waits until read_output has everything that the stopped program has written."""

    def observe(self) -> None:
        count = len(self.read_output())
        if count > self.count:
            self.count = count
            self.output_times.append(time.monotonic())

    def errors(self) -> str:
        return str(self.runs[-1].log.read_text(errors="replace"))

    def printed(self, label: str) -> list[str]:
        """Returns the rest of each line of the latest run that starts with the label."""
        return re.findall(f"^{label} (.*)$", self.runs[-1].path.read_text(), re.MULTILINE)

    def has_ended(self) -> bool:
        code = self.runs[-1].process.poll()
        if code not in (None, 0):
            raise AssertionError(f"{self.group} has ended with exit code {code}: {self.errors()[-3000:]}")
        return code == 0

    def has_consumed_all(self, cluster: Cluster) -> bool:
        """Returns whether no committed record follows the committed offsets."""
        offsets, reader = committed(cluster, self.group), Reader(cluster)
        for topic, partition in ((topic, partition) for topic in self.topics for partition in ALL):
            position = offsets.get((topic, partition), (0, ""))[0]
            while True:
                body = fetch_body(topic, partition, position, max_wait_ms=0) | {"isolation_level": 1}
                answer = reader.ask_leader(topic, partition, "Fetch", 11, body)
                if answer["error_code"]:  # Streams has committed a later offset, and has deleted the records before it
                    return False
                if position >= answer["high_watermark"]:
                    break
                records, following = visible(answer, position)
                if records or following == position:
                    return False
                position = following
        return True


class Consumer(Application):
    """The program prints each record."""

    def lines(self) -> list[tuple[int, int, bytes]]:
        return [line for run in self.runs for line in run.lines()]

    def read_output(self) -> list[int]:
        return [int(value) for _, _, value in self.lines()]


class Processor(Application):
    """The program writes to the topic `output` in transactions. A read_committed consumer reads that topic from the start on each cluster."""

    def start(self, cluster: Cluster, command: list[str]) -> None:
        super().start(cluster, [command[0], f"-Djava.io.tmpdir={self.context.dir}", *command[1:]])
        self.follower, self.is_following = Follower(cluster), True

    def read_output(self) -> list[int]:
        if self.is_following:
            self.follower.poll()
        return [int(value) for partition in self.follower.seen for _, value in partition]

    def complete_output(self) -> None:
        self.follower.check_against_log()
        self.is_following = False


class Cutover:
    """Kafka, a cluster of three nodes that mirrors it, and the steps that move the applications."""

    def __init__(self, context: Context, *applications: Application) -> None:
        self.context, self.applications = context, applications
        self.kafka, self.target = KafkaCluster(context).start(), Site(context, "target", 3).start()
        for topic in ("input", "output"):
            self.kafka.create_topic(topic, len(ALL))
        self.mirror, self.input = Mirror(self.kafka, self.target).create(), Input(self.kafka)
        self.input.write_mixed()
        self.obstacles: set[str] = set()
        self.promote_began = self.promote_ended = 0.0

    def slowest(self) -> int:
        return min(application.count for application in self.applications)

    def wait(self, condition: Callable[[], bool], what: str, with_input: bool = False) -> None:
        def step() -> bool:
            for application in self.applications:
                application.has_ended()
                application.observe()
            if with_input and self.input.count - self.slowest() < AHEAD_MAX:
                self.input.write_one_batch()
            return condition()

        eventually(step, TIMEOUT_S, 0.05, what)

    def let_numbers_flow(self) -> None:
        goal = self.input.count + AHEAD_MAX
        self.wait(lambda: self.slowest() >= goal, "the output follows the input", with_input=True)

    def await_all_output(self) -> None:
        self.wait(lambda: self.slowest() >= self.input.count, "the output has all numbers")

    def run_on_kafka(self) -> None:
        self.await_all_output()
        self.mirror.run_rounds()
        check_equal(topics_of(self.target), topics_of(self.kafka), "the copied topics")
        self.let_numbers_flow()

    def stop(self, with_input: bool) -> None:
        for application in self.applications:
            application.runs[-1].process.terminate()
        self.wait(lambda: all(each.has_ended() for each in self.applications), "the applications stop", with_input)
        for application in self.applications:
            application.complete_output()
            application.observe()

    def stop_and_promote(self, with_input: bool = True) -> None:
        """The producer stops last, so the applications must read some of Kafka's records from the copy."""
        def is_promoted(report: dict) -> bool:
            self.obstacles.update(f"{each['kind']} {each['name']}: {each['reason']}" for each in report["obstacles"])
            return bool(report["promoted"])

        self.stop(with_input)
        self.input.write_mixed()
        self.promote_began = time.monotonic()
        eventually(lambda: is_promoted(self.mirror.await_report(bool, "a report", "promote")), TIMEOUT_S, 0.3, "a clean promotion")
        self.promote_ended = time.monotonic()
        self.input.cluster = self.target

    def finish(self) -> None:
        """Lets the restarted applications process old and new input, stops them, and checks their whole output."""
        self.wait(lambda: all(each.output_times[-1] > self.promote_ended for each in self.applications), "the output continues")
        self.input.write_mixed()
        self.let_numbers_flow()
        self.wait(lambda: all(each.has_consumed_all(self.target) for each in self.applications), "the applications commit all input")
        self.stop(with_input=False)
        wanted, wrong = collections.Counter(range(self.input.count)), []
        for application in self.applications:
            got = collections.Counter(application.read_output())
            if got != wanted:
                wrong.append(f"{application.group} has missed {sorted(wanted - got)[:10]} and has added {sorted(got - wanted)[:10]}")
        check(not wrong, "; ".join(wrong))
        for topic in ("input", "output"):
            check_same_rows(rows_of(self.target, topic, ends=offsets_of(self.kafka, topic)), rows_of(self.kafka, topic), f"the copy of {topic}")
        self.report()

    def report(self) -> None:
        for application in self.applications:
            last = max(at for at in application.output_times if at < self.promote_began)
            first = min(at for at in application.output_times if at > self.promote_ended)
            self.context.note(f"{application.group}: {self.input.count} numbers once each; the output paused for {first - last:.1f} s:"
                              f" stop {self.promote_began - last:.1f} s, promote {self.promote_ended - self.promote_began:.1f} s,"
                              f" start {first - self.promote_ended:.1f} s")
        for obstacle in sorted(self.obstacles):
            self.context.note(f"promote was repeated because of {obstacle}")


# --- plain consumers ------------------------------------------------------------------------------------


@long_test
def consumers_of_both_group_protocols_continue(context: Context) -> None:
    java, python = framework_program("kafka", "Print"), python_program("group_member.py")
    commands: dict[str, Callable[[str, str], list[str]]] = {
        "java-classic": lambda bootstrap, group: [*java, bootstrap, group, "classic"],
        "java-consumer": lambda bootstrap, group: [*java, bootstrap, group, "consumer"],
        "librdkafka-classic": lambda bootstrap, group: [*python, "confluent", bootstrap, group, "input"],
        "librdkafka-consumer": lambda bootstrap, group: [*python, "consumer", bootstrap, group, "input"]}
    consumers = [Consumer(context, group) for group in commands]

    def start(cluster: Cluster) -> None:
        for consumer in consumers:
            consumer.start(cluster, commands[consumer.group](cluster.bootstrap, consumer.group))

    cutover = Cutover(context, *consumers)
    start(cutover.kafka)
    cutover.run_on_kafka()
    cutover.stop_and_promote()
    start(cutover.target)
    cutover.finish()
    stored = [(partition, row[0], row[3]) for partition, rows in enumerate(rows_of(cutover.target, "input")) for row in rows]
    for consumer in consumers:
        check(sorted(consumer.lines(), key=lambda line: line[0]) == stored, f"{consumer.group} has read other offsets, or in another order")


# --- Kafka Streams --------------------------------------------------------------------------------------


def move_streams(context: Context, closing: str, new_state_directory: str) -> tuple[Cutover, int]:
    """Returns the cutover, and the number of changelog records that the application has restored from the copy."""
    program = framework_program("kafka", "Count")
    streams = Processor(context, "count", ("input", "count-KSTREAM-AGGREGATE-STATE-STORE-0000000002-repartition"))
    cutover = Cutover(context, streams)
    streams.start(cutover.kafka, [*program, cutover.kafka.bootstrap, str(context.dir / "state"), closing])
    cutover.run_on_kafka()
    cutover.stop_and_promote()
    streams.start(cutover.target, [*program, cutover.target.bootstrap, str(context.dir / new_state_directory), "leave"])
    cutover.finish()
    return cutover, sum(map(int, streams.printed("restored")))


@long_test
def kafka_streams_continues_with_its_local_state(context: Context) -> None:
    _, restored = move_streams(context, "leave", "state")
    check_equal(restored, 0, "the changelog records that were restored although the local state was complete")


@long_test
def kafka_streams_restores_its_state_from_the_copied_changelog(context: Context) -> None:
    """The default close() does not leave the consumer group, so the promotion waits for the session timeout of 45 seconds."""
    cutover, restored = move_streams(context, "stay", "empty-state")
    check(restored > 0, "the application has restored no changelog record")
    check(any(re.match("group count: .*members", each) for each in cutover.obstacles), f"the member was no obstacle: {cutover.obstacles}")


# --- Flink ----------------------------------------------------------------------------------------------


class FlinkJob(Processor):
    def __init__(self, context: Context, naming: str) -> None:
        super().__init__(context, "tally")
        self.program, self.naming, self.savepoint = framework_program("flink", "Tally"), naming, ""

    def submit(self, cluster: Cluster, *settings: str, sink_uid: str = "sink") -> None:
        self.start(cluster, [*self.program, cluster.bootstrap, str(self.context.dir), self.naming, sink_uid, *settings])

    def restore(self, cluster: Cluster, with_sink_state: bool) -> None:
        """A sink with a new uid gets no state, and Flink must then be allowed to ignore the state of the old uid."""
        self.savepoint = self.savepoint or self.printed("savepoint")[0]
        path = f"execution.state-recovery.path={self.savepoint}"
        if with_sink_state:
            self.submit(cluster, path)
        else:
            self.submit(cluster, path, "execution.state-recovery.ignore-unclaimed-state=true", sink_uid="new-sink")


def move_flink(context: Context, naming: str, is_idle: bool) -> None:
    """The savepoint of an idle job has no transaction, so that job is restored without a change."""
    job = FlinkJob(context, naming)
    cutover = Cutover(context, job)
    job.submit(cutover.kafka)
    cutover.run_on_kafka()
    if is_idle:
        cutover.await_all_output()
    cutover.stop_and_promote(with_input=not is_idle)
    job.restore(cutover.target, with_sink_state=is_idle)
    cutover.finish()


@long_test
def a_busy_flink_job_with_incrementing_ids_continues_with_a_new_sink_uid(context: Context) -> None:
    move_flink(context, "INCREMENTING", is_idle=False)


@long_test
def a_busy_flink_job_with_pooled_ids_continues_with_a_new_sink_uid(context: Context) -> None:
    move_flink(context, "POOLING", is_idle=False)


@long_test
def an_idle_flink_job_with_incrementing_ids_continues_unchanged(context: Context) -> None:
    move_flink(context, "INCREMENTING", is_idle=True)


@long_test
def an_idle_flink_job_with_pooled_ids_continues_unchanged(context: Context) -> None:
    move_flink(context, "POOLING", is_idle=True)


@long_test
def a_flink_job_fails_on_a_transaction_of_kafka_and_then_continues_with_a_new_sink_uid(context: Context) -> None:
    """The job takes no checkpoint on Kafka, so its savepoint has a transaction. The printed pause includes the failed start."""
    job = FlinkJob(context, "INCREMENTING")
    cutover = Cutover(context, job)
    job.submit(cutover.kafka, "execution.checkpointing.interval=1 h", "execution.checkpointing.min-pause=1 h")
    cutover.wait(lambda: sum(offsets_of(cutover.kafka, "output")) >= cutover.input.count, "the open transaction has all numbers")
    cutover.stop_and_promote(with_input=False)
    job.restore(cutover.target, with_sink_state=True)
    eventually(lambda: job.runs[-1].process.poll() is not None, TIMEOUT_S, what="the job fails")
    check("InvalidPidMappingException" in job.errors(), f"the job has failed for another reason: {job.errors()[-3000:]}")
    job.complete_output()
    check_equal(len(job.read_output()), job.count, "the committed output after the failed start")
    job.restore(cutover.target, with_sink_state=False)
    cutover.finish()
