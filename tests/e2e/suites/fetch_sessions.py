"""Fetch sessions (KIP-227): consumers of many partitions say and hear only what changes, and miss nothing."""

import itertools
import random
from collections.abc import Callable
from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.programs import go_program, java_program
from harness.protocol import RawClient
from harness.records import batch_of
from harness.server import Escd
from suites.groups import Process
from suites.ops import admin_port, scrape

MANY = 1000


def fetch(client: RawClient, session: int, epoch: int, offsets: dict[int, int], forgotten: tuple[int, ...] = (),
          **options: int) -> dict[str, Any]:
    partitions = [{"index": index, "fetch_offset": offset, "max_bytes": 1 << 20, "current_leader_epoch": -1, "log_start_offset": -1}
                  for index, offset in offsets.items()]
    body = {"replica_id": -1, "max_wait_ms": 0, "min_bytes": 0, "max_bytes": 1 << 24, "session_id": session, "session_epoch": epoch,
            "topics": [{"name": "t", "partitions": partitions}] if partitions else [],
            "forgotten": [{"name": "t", "partitions": list(forgotten)}] if forgotten else [], **options}
    answer: dict[str, Any] = client.call("Fetch", 11, body)
    return answer


def told(answer: dict[str, Any]) -> list[int]:
    return sorted(partition["index"] for topic in answer["topics"] for partition in topic["partitions"])


def start(context: Context, *arguments: str) -> Escd:
    server: Escd = context.start("--admin", "127.0.0.1:0", *arguments)
    with server.connect() as client:
        check_equal(client.create_topic("t", MANY)["error_code"], 0, "creating the topic")
    return server


@test()
def a_session_names_only_what_changes(context: Context) -> None:
    server = start(context)
    with server.connect() as client, server.connect() as other:
        first = fetch(client, 0, 0, dict.fromkeys(range(MANY), 0))
        session = first["session_id"]
        check_equal((first["error_code"], told(first)), (0, list(range(MANY))), "the first answer")
        check(session > 0, "there is no session")
        check_equal(told(fetch(client, session, 1, {})), [], "nothing has changed")
        for partition in (7, 800):
            client.produce("t", partition, batch_of([b"x"]))
        check_equal(told(fetch(client, session, 2, {})), [7, 800], "two have records")
        check_equal(told(fetch(client, session, 3, {7: 1}, forgotten=(800,))), [], "one is read, one no longer wanted")
        check_equal(fetch(client, session, 3, {})["error_code"], 71, "the same epoch again")
        check_equal(fetch(other, session, 4, {})["error_code"], 70, "over another connection")
        check_equal(fetch(client, session, 4, {})["error_code"], 0, "it lives on")
        check_equal(fetch(client, session, -1, {1: 0})["session_id"], 0, "the last request")
        check_equal(fetch(client, session, 5, {})["error_code"], 70, "it has ended")


def follow(context: Context, program: Callable[[], list[str]]) -> None:
    """A consumer of a thousand partitions gets every record of a few, also from a server that knows no session of its."""
    command = program()
    server = start(context)
    consumer = Process(context, "consumer", [*command, "group", server.bootstrap, "t", "g"])
    chance = random.Random(227)
    sent: set[bytes] = set()

    def write_some(rounds: int) -> None:
        with server.connect() as client:
            for _ in range(rounds):
                value = b"%06d" % len(sent)
                check_equal(client.produce("t", chance.randrange(MANY), batch_of([value]))["error_code"], 0, "producing")
                sent.add(value)

    write_some(20)
    eventually(lambda: consumer.values() == sent, 60, what="the first records")
    check(scrape(admin_port(server)).total("esc_fetch_sessions") > 0, "the consumer has no session")
    for _ in range(10):
        write_some(10)
        eventually(lambda: consumer.values() == sent, 30, what="records of a few partitions")
    server.kill()
    server.start("--admin", "127.0.0.1:0")
    write_some(50)
    eventually(lambda: consumer.values() == sent, 60, what="records after a restart of the server")
    consumer.stop()


@test(timeout=300, turns=4)
def the_java_client_follows_a_thousand_partitions(context: Context) -> None:
    follow(context, lambda: java_program("Client"))


@test(timeout=300, turns=4)
def franz_go_follows_a_thousand_partitions(context: Context) -> None:
    follow(context, lambda: go_program("franz-go"))


@test()
def sessions_save_most_of_the_servers_work(context: Context) -> None:
    server = start(context)
    every = dict.fromkeys(range(MANY), 0)
    with server.connect() as client:
        session = fetch(client, 0, 0, every)["session_id"]
        before = server.cpu_seconds()
        for number in range(2000):
            fetch(client, session, 1 + number, {})
        between = server.cpu_seconds()
        for _ in range(200):
            fetch(client, 0, -1, every)
        after = server.cpu_seconds()
    used, without = (between - before) / 2000, (after - between) / 200
    context.note(f"CPU of the server for a fetch of {MANY} quiet partitions: {used * 1e6:.0f} us in a session, {without * 1e6:.0f} us without")
    check(2 * used < without, "a session saves too little")


@test()
def an_idle_session_reports_lost_leadership(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY).start()
    cluster.create_topic("t", 1)

    def reported_by_the_leader() -> bool:
        leader = cluster[cluster.leaders("t")[0]]
        followers = [node for node in cluster.nodes if node is not leader]
        with leader.connect() as client:
            session = fetch(client, 0, 0, {0: 0})["session_id"]
            if told(fetch(client, session, 1, {})):
                return False  # the leader has moved
            epochs = itertools.count(2)

            def errors() -> list[int]:
                return [each["error_code"] for topic in fetch(client, session, next(epochs), {})["topics"] for each in topic["partitions"]]

            for node in followers:
                node.pause()
            eventually(lambda: errors() == [6], 60, what="NOT_LEADER_OR_FOLLOWER (6) from a leader without a majority")
            for node in followers:
                node.resume()
        return True

    eventually(reported_by_the_leader, what="a session on the leader")
    cluster.stop_all()
