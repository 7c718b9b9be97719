"""Every client in ordinary use, on one cluster with many topics: python/tour.py says what each does.

A client is a line of CLIENTS and a program that answers with one line of JSON. docs/clients.md names the same versions.
"""

import json
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from harness.cases import Context, Skip, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.programs import ROOT, debian_program, go_program, java_program, node_program, python_program
from harness.protocol import RawClient

MANY = 500
CONSUMER_GROUP_HEARTBEAT = 68


@dataclass(frozen=True)
class Client:
    name: str
    program: Callable[[], list[str]]
    protocols: tuple[str, ...] = ("classic",)
    lacks: tuple[str, ...] = ()     # answers that the library has no function for
    is_pinned: bool = True          # Debian's have the versions of their release


BOTH = ("classic", "consumer")
CLIENTS = [
    Client("Java client", lambda: java_program("Tour"), BOTH),
    Client("confluent-kafka", lambda: python_program("confluent_client.py"), BOTH),
    Client("franz-go", lambda: [*go_program("franz-go"), "tour"], BOTH),
    Client("Sarama", lambda: [*go_program("sarama"), "tour"]),
    Client("kafka-go", lambda: [*go_program("kafka-go"), "tour"], lacks=("by_pattern", "low_watermark")),
    Client("kafkajs", lambda: node_program("kafkajs_tour.mjs")),
    Client("@platformatic/kafka", lambda: node_program("platformatic_tour.mjs"), BOTH),
    Client("aiokafka", lambda: python_program("aiokafka_client.py"), lacks=("cleaned_up",)),
    Client("kafka-python", lambda: python_program("kafka_python_client.py")),
    Client("python3-confluent-kafka", lambda: debian_program("confluent_client.py"), lacks=("low_watermark", "cleaned_up"), is_pinned=False),
    Client("python3-kafka", lambda: debian_program("kafka_python_client.py"), lacks=("low_watermark",), is_pinned=False),
]


def expected(client: Client, protocols: list[str]) -> dict[str, Any]:
    groups = len(protocols) + ("by_pattern" not in client.lacks)
    answers = {
        "listed": MANY, "produced": MANY, "by_pattern": MANY, "created": True, "own": 20, **dict.fromkeys(protocols, 20),
        "partitions": 2, "retention": "120000", "listed_groups": groups, "state": "Empty", "committed": 20, "low_watermark": 3,
        "cleaned_up": True}
    return answers | dict.fromkeys(client.lacks)


def go_on_tour(client: Client, bootstrap: str, protocols: list[str]) -> tuple[dict[str, Any], float, str]:
    """Returns the client's results, its running time and the end of its standard error."""
    began = time.monotonic()
    name = client.name.replace("/", "-").replace("@", "").replace(" ", "-")
    command = [*client.program(), bootstrap, name, str(MANY), *protocols]
    done = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
    lines = [line for line in done.stdout.splitlines() if line.startswith("{")]
    check(lines, f"{client.name} ended with {done.returncode}: {done.stderr[-500:]}")
    return json.loads(lines[-1]), time.monotonic() - began, done.stderr[-400:]


def judge(context: Context, client: Client, bootstrap: str, protocols: list[str]) -> list[str]:
    """What is wrong."""
    try:
        answers, seconds, errors = go_on_tour(client, bootstrap, protocols)
    except (AssertionError, subprocess.TimeoutExpired) as error:
        return [str(error)]
    version = answers.pop("version")
    context.note(f"{client.name} {version}: {', '.join(protocols)}; {seconds:.1f} s")
    wrong = [f"{client.name} {version}: {step}: {answers.get(step)!r} instead of {wanted!r}"
             for step, wanted in expected(client, protocols).items() if answers.get(step) != wanted]
    if wrong and errors:
        wrong[-1] += f"; standard error: {errors!r}"
    if client.is_pinned and f"| {client.name} | {version} |" not in (ROOT / "docs" / "clients.md").read_text():
        wrong.append(f"docs/clients.md has no line '| {client.name} | {version} |'")
    return wrong


def create_many(cluster: Cluster) -> set[str]:
    """The group protocols that the cluster speaks, too."""
    names = [f"many.{i:03}" for i in range(MANY)]

    def create(client: RawClient) -> bool | None:
        topics = [{"name": name, "num_partitions": 1, "replication_factor": 3} for name in names]
        answer = client.call("CreateTopics", 5, {"topics": topics, "timeout_ms": 30000})
        return all(topic["error_code"] in (0, 36) for topic in answer["topics"]) or None

    cluster.ask(create, 60)
    with cluster[1].connect() as client:
        offered = {api["key"] for api in client.call("ApiVersions", 0)["apis"]}
    return set(BOTH if CONSUMER_GROUP_HEARTBEAT in offered else BOTH[:1])


def left_over(cluster: Cluster) -> list[str]:
    """Topics that clients have made."""
    names: list[str] = cluster.ask(lambda client: [topic["name"] for topic in client.metadata(None)["topics"]])
    return [name for name in names if name.startswith("own.")]


@test(timeout=900)
def every_current_client_does_its_ordinary_work_among_many_topics(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY + "[tuning.consumer_groups]\ninitial_rebalance_delay_ms = 100\n").start()
    spoken, missing, wrong = create_many(cluster), [], []
    with ThreadPoolExecutor(2) as pool:  # they wait more than they compute
        judged = [(client, pool.submit(judge, context, client, cluster.bootstrap, [each for each in client.protocols if each in spoken]))
                  for client in context.sample(CLIENTS, 4)]
        for client, future in judged:
            try:
                wrong += future.result()
            except Skip as reason:
                missing.append(f"{client.name}: {reason}")
    check(not wrong, "\n".join(wrong))
    eventually(lambda: not left_over(cluster), what="every topic that was deleted is gone")
    cluster.stop_all()
    check_equal(cluster.check_equal_logs(), MANY, "partitions with records")
    if missing:
        raise Skip("; ".join(missing))
