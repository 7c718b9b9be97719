"""A node that does not lead (any more) tells clients who does: they need not ask for metadata."""

import subprocess
from pathlib import Path

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.programs import debian_program, go_program, java_program, python_program
from harness.records import batch_of
from harness.server import run_to_end
from suites.groups import coordinator


@test()
def errors_name_the_leader_and_its_address(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY).start()
    cluster.create_topic("t", 1)

    def everybody_names_the_leader() -> bool:
        leader = cluster[cluster.leaders("t")[0]]
        for node in cluster.nodes:
            if node is leader:
                continue
            with node.connect() as client:
                topic = {"topic_id": client.topic_id("t"), "partitions": [{"index": 0, "records": batch_of([b"x"])}]}
                produced = client.call("Produce", 13, {"acks": -1, "timeout_ms": 1000, "topics": [topic]})
                asked = {"topic_id": client.topic_id("t"), "partitions": [{"index": 0, "max_bytes": 1000}]}
                fetched = client.call("Fetch", 18, {"max_wait_ms": 100, "max_bytes": 1000, "session_epoch": -1, "topics": [asked]})
            for answer in (produced, fetched):
                partition = answer["topics"][0]["partitions"][0]
                if partition["error_code"] != 6 or partition["current_leader"]["leader_id"] != leader.number:
                    return False  # it has moved meanwhile
                named = [(each["node_id"], each["host"], each["port"]) for each in answer["node_endpoints"]]
                check_equal(named, [(leader.number, leader.host, leader.port)], "endpoints")
        return True

    eventually(everybody_names_the_leader, what="both others name the leader")
    cluster.stop_all()


@test(timeout=300)
def a_producer_follows_a_leader_that_is_stopped_without_asking_for_metadata(context: Context) -> None:
    program = go_program("franz-go")
    cluster = Cluster(context, tuning=STEADY).start()
    cluster.create_topic("t", 1)
    told = Path(context.dir) / "offsets.txt"

    def stored() -> int:
        return len(told.read_text().splitlines())

    def goes_on(where: str) -> None:
        before = stored()
        eventually(lambda: stored() > before + 100, 40, what=f"the producer goes on {where}")

    with told.open("w") as out, subprocess.Popen([*program, "follow", cluster.bootstrap, "t"], stdout=out) as client:
        try:
            for _ in range(3):
                goes_on("while nothing happens")
                leader = cluster[cluster.leaders("t")[0]]
                check_equal(leader.stop(), 0, "exit code")
                goes_on("at the next leader")  # before it may ask for metadata, after a minute
                leader.spawn()
                leader.wait_ready()
        finally:
            client.terminate()
    check_equal([int(line) for line in told.read_text().splitlines()], list(range(stored())), "offsets")
    cluster.stop_all()


@test(timeout=300)
def producers_that_begin_without_a_majority_lose_nothing(context: Context) -> None:
    """The node does not know which topics there are, and must neither say that there are none nor end a client's hope."""
    programs = {"franz-go": go_program("franz-go"), "java": java_program("Client")}
    cluster = Cluster(context).start()
    cluster.create_topic("t", 4)
    cluster.settle()
    for node in cluster.nodes:
        node.kill()
    alone = cluster[1]
    alone.spawn()
    check(alone.wait_log(" ready "), f"it does not take connections: {alone.log_tail()}")
    task = ["produce", alone.bootstrap, "t", "0", "40"]
    clients = {name: subprocess.Popen([*program, *task], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
               for name, program in programs.items()}
    try:
        check(alone.wait_log("client_sent_elsewhere"), "nobody is sent elsewhere")
        for node in cluster.nodes[1:]:
            node.spawn()
        for name, client in clients.items():
            out, err = client.communicate(timeout=120)
            check_equal((client.returncode, out.strip()), (0, "40"), f"{name}: {err[-500:]}")
    finally:
        for client in clients.values():
            client.kill()
    cluster.stop_all()


@test(timeout=300)
def librdkafka_gets_committed_offsets_after_its_coordinator_has_moved(context: Context) -> None:
    programs = [python_program("assign_later.py"), debian_program("assign_later.py")]
    cluster = Cluster(context, tuning=STEADY, groups=1).start()
    cluster.create_topic("t", 1)
    cluster.produce("t", 0, [b"before", b"committed", b"behind"])
    cluster.balance()

    def move_coordinator() -> None:
        node = coordinator(cluster, "g") % 3 + 1
        eventually(lambda: run_to_end(context.esctl, "--bootstrap", cluster.bootstrap, "topic", "set-leader", "t", "--node", str(node))[0] == 0,
                   what="another node is chosen")
        eventually(lambda: cluster.reigns()[0][1] == node, what="another node coordinates")

    for program in programs:
        with subprocess.Popen([*program, cluster.bootstrap, "g", "t"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as consumer:
            assert consumer.stdout is not None
            check_equal(consumer.stdout.readline(), "ready\n", "the consumer has found its coordinator")
            for _ in range(2):
                move_coordinator()
                print(file=consumer.stdin, flush=True)
                check_equal(consumer.stdout.readline(), "committed\n", f"what {program[0]} reads first")
    check(not any("another node coordinates" in node.log() for node in cluster.nodes), "a node closed a connection instead of forwarding")


def benchmark_while_leaders_move(context: Context, producing: list[str], verifying: list[str]) -> str:
    """Returns the output of `esc-bench verify`."""
    cluster = Cluster(context).start()
    bench = [str(context.program("esc-bench")), "--bootstrap", cluster[1].bootstrap]
    acks = str(context.dir / "bench.acks")
    load = ["--topic", "t", "--preset", "b64x16", *producing, "--duration", "120", "--warm-up", "0", "--ack-log", acks]
    with subprocess.Popen([bench[0], "produce", *bench[1:], *load], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as producer:
        moves = 0
        while producer.poll() is None:
            run_to_end(context.esctl, "--bootstrap", cluster.bootstrap, "topic", "set-leader", "t", "--node", str(moves % 3 + 1))
            moves += 1
        check_equal(producer.returncode, 0, f"exit code of the producer: {producer.communicate()[0][-500:]}")
    code, out, err = run_to_end(bench[0], "verify", *bench[1:], "--topic", "t", "--ack-log", acks, *verifying)
    check_equal(code, 0, f"after {moves} moves: {out}{err}")
    context.note(f"{moves} times another leader was asked for")
    return out


@test(timeout=300)
def the_benchmark_keeps_its_order_while_leaders_move(context: Context) -> None:
    benchmark_while_leaders_move(context, ["--partitions", "4", "--records", "400000"], [])


@test(timeout=300)
def the_idempotent_benchmark_writes_each_record_once_while_leaders_move(context: Context) -> None:
    report = benchmark_while_leaders_move(context, ["--partitions", "6", "--records", "64000", "--idempotent", "--drain", "120"],
                                          ["--fetch-sessions", "--fetch-max-bytes", "200000"])
    check("read 64000 records" in report and "found 64000 of 64000" in report, report)


@test(timeout=300)
def the_benchmark_looks_up_offsets_at_the_current_leader(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY).start()
    cluster.create_topic("t", 1)
    cluster.balance()
    next_leader = cluster.leaders("t")[0] % 3 + 1
    command = [str(context.program("esc-bench")), "produce", "--bootstrap", cluster.bootstrap, "--topic", "t", "--partitions", "1",
               "--consumers", "1", "--rate", "100", "--duration", "1", "--warm-up", "0", "--drain", "120", "--repeat", "3"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as bench:
        eventually(lambda: cluster.end_offset("t", 0) > 0, what="the first run has begun")
        eventually(lambda: run_to_end(context.esctl, "-b", cluster.bootstrap, "topic", "set-leader", "t", "--node", str(next_leader))[0] == 0,
                   what="another node leads")
        output = bench.communicate()[0]
    check_equal(bench.returncode, 0, f"the exit code of esc-bench ({output[-500:]})")


@test(timeout=300)
def the_benchmark_verifies_a_pipeline_that_outlasts_the_reelection_of_its_leader(context: Context) -> None:
    cluster = Cluster(context, tuning=STEADY, groups=1).start()
    cluster.create_topic("t", 1)
    bench, acks = str(context.program("esc-bench")), context.dir / "bench.acks"
    common = ["--bootstrap", cluster.bootstrap, "--topic", "t", "--ack-log", str(acks)]
    load = ["--rate", "50", "--in-flight", "1000", "--duration", "6", "--warm-up", "0", "--drain", "120"]

    def accepts_a_batch_early() -> bool:
        cluster.balance()
        end = cluster.end_offset("t", 0)
        cluster[3].kill()
        with subprocess.Popen([bench, "produce", *common, *load], stdout=subprocess.DEVNULL) as producer:
            eventually(lambda: cluster.end_offset("t", 0) > end + 10, what="the first records")
            cluster[2].kill()  # node 1 now gets the longest Raft log, so only node 1 can be elected
            eventually(lambda: cluster[1].groups()[0]["leader_id"] != 1, what="node 1 steps down")
            cluster[2].start()
        check_equal(producer.returncode, 0, "exit code of the producer")
        cluster[3].start()
        return "early" in acks.read_text()
    eventually(accepts_a_batch_early, 200)
    code, out, err = run_to_end(bench, "verify", *common)
    check_equal(code, 0, out + err)
