"""Every client that has transactions, and Kafka's tools for them.

A client is a program that is given BOOTSTRAP and NAME. With the transactional id NAME it writes to the three partitions of topic NAME
`first`, with offset 1 of input/0 for the group NAME, and commits; `aborted`, with offset 2, and aborts; `last`, and commits. Then it reads
what is committed, and prints `partition value` for each record until it has `last` from all.
"""

import os
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from harness.cases import Context, check, check_equal, test
from harness.cluster import STEADY, Cluster
from harness.kafka import real_kafka
from harness.programs import OLDER_JAVA, ROOT, debian_program, go_program, install, java_program, node_program, python_program
from harness.server import run_to_end
from harness.transactions import Reader, Transactor
from suites.kafka_tools import Tools, shows

ALL = range(3)
TUNING = STEADY + "[tuning.consumer_groups]\ninitial_rebalance_delay_ms = 100\n"
# Debian's kafka-python and kafka-go's Writer have no transactions.
CLIENTS: dict[str, Callable[[], list[str]]] = {
    "java": lambda: java_program("Transact"),
    "confluent-kafka": lambda: [*python_program("transact.py"), "confluent-kafka"],
    "older-java": lambda: java_program("Transact", OLDER_JAVA),
    "python3-confluent-kafka": lambda: [*debian_program("transact.py"), "confluent-kafka"],
    "kafka-python": lambda: [*python_program("transact.py"), "kafka-python"],
    "aiokafka": lambda: [*python_program("transact.py"), "aiokafka"],
    "franz-go": lambda: [*go_program("franz-go"), "transact"],
    "sarama": lambda: [*go_program("sarama"), "transact"],
    "kafkajs": lambda: [*node_program("transact.mjs"), "kafkajs"],
    "platformatic": lambda: [*node_program("transact.mjs"), "platformatic"],
}


def start(context: Context) -> Cluster:
    """Leaders have moved to where they stay: some clients give up when they do."""
    cluster = Cluster(context, tuning=TUNING).start()
    if context.long:
        cluster.balance()
    return cluster


def judge(cluster: Cluster, name: str) -> None:
    cluster.create_topic(name, 3)
    code, out, errors = run_to_end(*CLIENTS[name](), cluster.bootstrap, name, timeout=120)
    check_equal(code, 0, f"{name}: {errors[-1000:]}")
    check_equal(sorted(out.splitlines()), [f"{partition} {value}" for partition in ALL for value in ("first", "last")], f"what {name} reads")
    reader = Reader(cluster)
    reader.check_ends_as(name, ALL, b"first", b"last")
    check_equal(reader.values(name, 0, committed=False), [b"first", b"aborted", b"last"], f"what {name} has written")
    check_equal(reader.stable_offset(name, "input"), 1, f"the offset of {name}")


@test(timeout=600)
def stock_clients_commit_abort_and_read_what_is_committed(context: Context) -> None:
    """Without --long one of each transaction version."""
    cluster, wrong = start(context), []
    cluster.create_topic("input", 1)
    cluster.produce("input", 0, [b"one", b"two"])
    for name in list(CLIENTS)[:None if context.long else 2]:
        try:
            judge(cluster, name)
        except AssertionError as error:
            wrong.append(str(error))
    check(not wrong, "\n".join(wrong))


@test(timeout=900, long_only=True)
def stock_clients_report_a_timeout_as_they_do_with_a_real_kafka(context: Context) -> None:
    """A program takes the given steps with one producer, and prints the result of each. `wait` lets the transaction time out."""
    programs = {"java": java_program("TimeOut"), "older-java": java_program("TimeOut", OLDER_JAVA),
                "python3-confluent-kafka": [*debian_program("time_out.py"), "confluent-kafka"],
                **{name: [*python_program("time_out.py"), name] for name in ("confluent-kafka", "kafka-python", "aiokafka")}}
    settings: dict[str, object] = {"transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1,
                                   "transaction.state.log.num.partitions": 1, "transaction.abort.timed.out.transaction.cleanup.interval.ms": 200}

    def results(address: str, client: str, step: str) -> str:
        steps = ["begin", "send", "wait", step, "abort", "begin", "send", "commit"]
        return ", ".join(run_to_end(*programs[client], address, f"{client}-{step}", *steps, timeout=180)[1].splitlines())

    with real_kafka(context.dir, 1, settings) as ports, ThreadPoolExecutor(2) as pool:
        addresses, different = (f"127.0.0.1:{ports[0]}", context.start().bootstrap), []
        for address in addresses:
            check_equal(run_to_end(context.esctl, "--bootstrap", address, "topic", "create", "t")[0], 0, f"a topic at {address}")
            run_to_end(*programs["confluent-kafka"], address, "warm-up", "begin", "send", "commit")
        for client in programs:
            for step in ("send", "commit", "abort"):
                kafka, escd = pool.map(results, addresses, [client] * 2, [step] * 2)
                check(kafka.startswith("begin ok, send ok, wait ok"), f"{client}: {kafka}")
                context.note(f"{client}: {escd}")
                if client == "java" and step == "commit":  # KAFKA-20785 changes this after 4.4
                    kafka = kafka.replace("InvalidTxnState", "ProducerFenced")
                if kafka != escd:
                    different.append(f"{client}: Kafka: {kafka}\n{client}: escd:  {escd}")
    check(not different, "\n".join(different))


@test(timeout=600, long_only=True)
def kafka_transactions_lists_describes_and_aborts(context: Context) -> None:
    cluster = start(context)
    cluster.create_topic("t", 3)
    tools, reader = Tools(cluster), Reader(cluster)
    Transactor(cluster, "done").init().send("t", ALL, b"done").commit()
    reader.check_ends_as("t", ALL, b"done")
    stuck = Transactor(cluster, "stuck", 1).init().send("t", ALL, b"stuck")

    def run(*words: str) -> str:
        return tools.run("TransactionsCommand", *words)

    shows(run("list"), r"^done\s+\d\s+\d+\s+CompleteCommit", rf"^stuck\s+\d\s+{stuck.producer}\s+Ongoing")
    shows(run("describe", "--transactional-id", "stuck"), rf"stuck\s+{stuck.producer}\s+{stuck.epoch}\s+Ongoing\s+600000\s", "t-0", "t-1", "t-2")
    shows(run("describe-producers", "--topic", "t", "--partition", "1"), rf"^{stuck.producer}\s+{stuck.epoch}\s+-?\d+\s+0\s+\d+\s+1\s*$")
    hanging = run("find-hanging", "--topic", "t", "--max-transaction-timeout", "0")
    check_equal(hanging.splitlines()[1:], [], "transactions that their coordinator does not know")
    run("abort", "--topic", "t", "--partition", "1", "--start-offset", "1")
    reader.check_ends_as("t", ALL, b"done")


@test(timeout=600, long_only=True)
def kafka_producer_perf_test_writes_in_transactions(context: Context) -> None:
    cluster = start(context)
    cluster.create_topic("t", 3)
    said = Tools(cluster).run("ProducerPerformance", "--topic", "t", "--num-records", "5000", "--record-size", "100", "--throughput", "2000",
                              "--transaction-duration-ms", "50", "--transactional-id", "perf")
    shows(said, "^5000 records sent")
    reader = Reader(cluster)
    for partition in ALL:
        reader.await_stable("t", partition)
    check_equal(sum(len(reader.values("t", partition)) for partition in ALL), 5000, "committed records")


@test(timeout=1800, long_only=True)
def franz_go_passes_its_own_test_of_transactions(context: Context) -> None:
    """Chains of groups that copy in transactions while members come and go, with each balancer and both group protocols."""
    environment = {**os.environ, "PATH": f"{install('python') / 'bin'}:{os.environ['PATH']}", "GOTOOLCHAIN": "local",
                   "KGO_SEEDS": start(context).bootstrap, "KGO_TEST_RF": "3", "KGO_TEST_RECORDS": "30000", "KGO_LOG_LEVEL": "none"}
    done = subprocess.run(["go", "test", "-count=1", "-vet=off", "-v", "-timeout=25m", "-run", "^TestTxnEtl$", "github.com/twmb/franz-go/pkg/kgo"],
                          cwd=ROOT / "tests" / "e2e" / "go", env=environment, capture_output=True, text=True, check=False)
    check(done.returncode == 0 and "--- PASS: TestTxnEtl " in done.stdout, f"{done.stdout[-3000:]}{done.stderr[-1000:]}")
