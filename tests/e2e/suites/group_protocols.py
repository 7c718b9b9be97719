"""Groups whose coordinator assigns the partitions (group.protocol=consumer), with current clients.

Also beside members of the classic protocol, while a living group changes from one to the other, and when the
coordinator dies.
"""

import itertools
import json
from collections.abc import Callable

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.programs import java_program, python_program
from harness.protocol import RawClient
from harness.server import run_to_end
from suites.groups import QUICK, QUICK_TUNING, Process, committed, coordinator, kafkajs_member, one_client, produce, python_member, values

Command = Callable[[Context, str, str, str], list[str]]


def confluent(_: Context, bootstrap: str, group: str, topic: str) -> list[str]:
    return [*python_program("group_member.py"), "consumer", bootstrap, group, topic]


def java(_: Context, bootstrap: str, group: str, topic: str) -> list[str]:
    return [*java_program("Client"), "group", bootstrap, topic, group, "consumer"]


def java_classic(_: Context, bootstrap: str, group: str, topic: str) -> list[str]:
    return [*java_program("Client"), "group", bootstrap, topic, group]


def describe(context: Context, bootstrap: str, group: str) -> dict | None:
    code, out, _ = run_to_end(context.esctl, "--bootstrap", bootstrap, "--output", "json", "group", "describe", group)
    return json.loads(out) if code == 0 else None


def settled(context: Context, bootstrap: str, members: int, partitions: int) -> dict | None:
    """The group `g`, when it is stable and its members have all partitions."""
    told = describe(context, bootstrap, "g")
    if told is None or told["state"] != "Stable" or len(told["members"]) != members:
        return None
    owned = [number for member in told["members"] for numbers in member["assignment"].values() for number in numbers]
    return told if len(owned) == partitions else None


def kind(port: int, group: str) -> str | None:
    with RawClient(port) as client:
        listed = {each["group_id"]: each["group_type"] for each in client.call("ListGroups", 5)["groups"]}
    return listed.get(group)


@test(timeout=500)
def librdkafka_survives_its_coordinator(context: Context) -> None:
    one_client(context, "confluent-kafka", confluent)


@test(timeout=500, turns=4)
def the_java_client_survives_its_coordinator(context: Context) -> None:
    one_client(context, "Java client", java)


@test(timeout=500)
def members_of_both_protocols_share_one_group_and_lose_their_coordinator(context: Context) -> None:
    cluster = Cluster(context, tuning=QUICK_TUNING).start()
    cluster.create_topic("t", 6)
    commands: dict[str, Command] = {"java": java, "librdkafka": confluent, "kafkajs": kafkajs_member}
    members = {name: Process(context, name, command(context, cluster.bootstrap, "g", "t")) for name, command in commands.items()}

    def received() -> set[bytes]:
        return set().union(*(member.values() for member in members.values()))

    def send(first: int, count: int) -> None:
        for number in range(6):
            produce(cluster.bootstrap, "t", values(first, count)[number::6], partition=number)

    send(0, 300)
    eventually(lambda: settled(context, cluster.bootstrap, 3, 6), 60, what="three members share six partitions")
    eventually(lambda: received() >= set(values(0, 300)), 60, what="everything is consumed")
    victim = cluster[coordinator(cluster, "g")]
    victim.kill()
    send(300, 300)
    eventually(lambda: received() >= set(values(0, 600)), 60, what="consumption goes on without the coordinator")
    eventually(lambda: settled(context, cluster.bootstrap, 3, 6), 90, what="three members share six partitions again")
    ends = {p: cluster.end_offset("t", p) for p in range(6)}
    eventually(lambda: committed(cluster, "g", "t", 6) == ends, 60, what="everything is committed")
    victim.start()
    for name, member in members.items():
        member.stop(stubborn=name == "kafkajs")


@test(timeout=500)
def a_living_group_changes_its_protocol_and_back(context: Context) -> None:
    server = context.start(*QUICK)
    with RawClient(server.port) as client:
        client.call("CreateTopics", 5, {"topics": [{"name": "t", "num_partitions": 4, "replication_factor": 1}], "timeout_ms": 9000})
    names, everything, sent = itertools.count(1), set(), itertools.count(0, 100)
    members: list[Process] = []
    ended: list[Process] = []

    def replace(command: Command, count: int) -> None:
        """One more member; the oldest one goes when there are too many. Records flow all the time."""
        members.append(Process(context, f"member-{next(names)}", command(context, server.bootstrap, "g", "t")))
        if len(members) > count:
            ended.append(members.pop(0))
            ended[-1].stop()
        batch = values(next(sent), 100)
        produce(server.bootstrap, "t", batch)
        everything.update(batch)
        eventually(lambda: settled(context, server.bootstrap, len(members), 4), 60, what="the members share the partitions")
        eventually(lambda: set().union(*(each.values() for each in members + ended)) >= everything, 60, what="everything is consumed")

    replace(java_classic, 2)
    replace(python_member("confluent"), 2)
    check_equal(kind(server.port, "g"), "classic", "two classic members")
    replace(java, 2)
    check_equal(kind(server.port, "g"), "consumer", "the first member of the newer protocol")
    replace(confluent, 2)
    replace(java_classic, 2)
    check_equal(kind(server.port, "g"), "consumer", "one of each")
    replace(java_classic, 2)
    eventually(lambda: kind(server.port, "g") == "classic", what="the last member of the newer protocol is gone")
    for member in members:
        member.stop()


@test(timeout=300)
def a_pattern_is_followed_by_the_coordinator(context: Context) -> None:
    server = context.start(*QUICK)

    def create(name: str) -> None:
        with RawClient(server.port) as client:
            client.call("CreateTopics", 5, {"topics": [{"name": name, "num_partitions": 4, "replication_factor": 1}], "timeout_ms": 9000})

    create("orders-eu")
    create("payments")
    member = Process(context, "member", confluent(context, server.bootstrap, "g", "^orders-.*"))
    produce(server.bootstrap, "orders-eu", values(0, 40))
    produce(server.bootstrap, "payments", values(1000, 40))
    eventually(lambda: member.values() == set(values(0, 40)), 60, what="the topic that matches is read")
    create("orders-us")
    produce(server.bootstrap, "orders-us", values(40, 40))
    eventually(lambda: member.values() == set(values(0, 80)), 60, what="a topic that came later is read, too")
    told = describe(context, server.bootstrap, "g")
    check(told is not None, "the group is described")
    member.stop()
