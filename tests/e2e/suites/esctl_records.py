"""`esctl topic produce` and `esctl topic consume`."""

import contextlib
import json
import signal
import subprocess
from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.esctl import FAILURE, NOT_FOUND, USAGE, Esctl, numbered
from harness.records import Record, build_batch, read_batches
from harness.server import Escd
from harness.transactions import Reader, Transactor

from .esctl import on_a_terminal
from .groups import QUICK, Member

CONSUME, PRODUCE = ("topic", "consume", "t"), ("topic", "produce", "t")


def start(context: Context, *topic_options: str) -> tuple[Escd, Esctl]:
    server = context.start(*QUICK, "--set", "tuning.consumer_groups.heartbeat_interval_ms=200")
    esctl = Esctl(context, "-b", server.bootstrap)
    esctl("topic", "create", "t", *topic_options)
    check_equal(esctl(*CONSUME), "", "an empty topic")
    return server, esctl


def keyed(first: int, end: int) -> bytes:
    return b"".join(b"%d:%07d\n" % (number, number) for number in range(first, end))


def read_lines(process: Any, count: int) -> bytes:
    return b"".join(process.stdout.readline() for _ in range(count))


@test()
def positions_and_counts_select_records(context: Context) -> None:
    _, esctl = start(context, "-p", "2", "-c", "retention.ms=-1")
    lines = "\n".join(json.dumps({"value": number, "timestamp": number * 60_000, "partition": 1}) for number in range(10))
    check_equal(esctl.json(*PRODUCE, "-f", "json", stdin=lines.encode()), {"topic": "t", "records": 10}, "the summary")
    for options, wanted in (("", "0123456789"), ("--from 7", "789"), ("--from last:2", "89"), ("--from 10", ""), ("-p 0", ""), ("--from 1h", ""),
                            ("--from 1970-01-01T00:04Z --until 6", "45"), ("--from 2 --count 3 --follow", "234"), ("--until ms:120000", "01"),
                            ("--offset -3 -c 2 -e", "78"), ("--from beginning --until -8", "01"), ("--from -1h", ""),
                            ("--from 1970-01-01T02:07:00.001+02:00", "89")):
        check_equal(esctl(*CONSUME, "-f", "%v", *options.split()), wanted, options)
    check_equal(esctl("topic", "consume", "--topic", "t", "--from-beginning", "--max-messages", "1", "-f", "text"), "0\n", "Kafka's options")
    esctl.fails(FAILURE, "ms:TIME", *CONSUME, "--from", "540000")
    esctl.fails(NOT_FOUND, "2 partitions", *CONSUME, "-p", "2")
    for command in ("consume", "produce"):
        esctl.fails(NOT_FOUND, "esctl topic list", "topic", command, "missing")
    for options in ("--from soon", "--count 0", "-f %z", "-g g -p 0", "--isolation-level all", "-o json -f %v"):
        esctl.run(*CONSUME, *options.split(), code=USAGE)
    tail = esctl.start(*CONSUME, "--from", "end", "--count", "1")
    eventually(lambda: esctl(*PRODUCE, stdin=b"new\n") and tail.poll() is not None, what="--from end waits for a record")
    check_equal((tail.wait(), tail.stdout.read()), (0, b"new\n"), "the output")


@test()
def json_copies_binary_records_exactly(context: Context) -> None:
    server, esctl = start(context)
    records = [Record(b"\xff\0", bytes(range(256)), [("a", b"\x80"), ("a", None), ("", b"")]), Record(b"", None), Record(None, b""),
               Record("é".encode(), b'\x1b[2J"\\x41\n')]
    esctl("topic", "create", "copy")
    with server.connect(60) as client:
        check_equal(client.produce("t", 0, build_batch(records))["error_code"], 0, "the error code")
        exported = esctl(*CONSUME, "-o", "json")
        esctl("topic", "produce", "copy", "-f", "json", stdin=exported.encode())
        original, copy = (read_batches(client.fetch(topic, 0, 0)["records"]) for topic in ("t", "copy"))
    check_equal((len(copy), [(r.key, r.value, r.headers, r.timestamp) for r in copy]),
                (4, [(r.key, r.value, r.headers, r.timestamp) for r in original]), "the copy")
    check_equal([json.loads(line)["value"] for line in exported.splitlines()][1:], [None, "", '\x1b[2J"\\x41\n'], "the text values")
    check_equal(esctl.run(*CONSUME, "-n", "1").stdout, bytes(range(256)) + b"\n", "the output to a pipe")
    lines, has_escapes = on_a_terminal(context, "-b", server.bootstrap, *CONSUME)
    check(not has_escapes and "\\x1b[2J" in "".join(lines), f"the output to a terminal: {lines}")


@test()
def codecs_and_partitions_agree_with_kcat(context: Context) -> None:
    server, esctl = start(context, "-p", "5")
    kcat = ["kcat", "-b", server.bootstrap, "-t", "t", "-m", "60"]
    lines = b"".join(b"key-%d:%s\n" % (number * 37, b"v" * 200) for number in range(20))
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        esctl(*PRODUCE, "-K:", "-z", codec, "-H", "a=b=c", "-H", "d:e:f", stdin=lines)
        subprocess.run([*kcat, "-P", "-K:", "-z", codec, "-H", "a=b=c", "-H", "d=e:f", "-X", "partitioner=murmur2_random"], input=lines, check=True)
    layout = r"%p %k %s %h\n"
    ours = sorted(esctl(*CONSUME, "-f", layout).splitlines())
    check_equal(ours, sorted(subprocess.check_output([*kcat, "-Ceq", "-f", layout], text=True).splitlines()), "the records that kcat reads")
    check_equal((len(ours), len(set(ours))), (200, 20), "all records, and the distinct pairs of key and partition")


@test()
def lines_become_records_up_to_the_first_error(context: Context) -> None:
    _, esctl = start(context, "-c", "cleanup.policy=compact", "-c", "max.message.bytes=4000")
    esctl.fails(FAILURE, "line 3: the key separator", *PRODUCE, "-K", r"\t", "-Z", stdin=b"a\t1\t2\r\nb\t\nwrong\nc\t3\n")
    esctl("topic", "send", "t", "-k", "all", stdin=b"1\n2\n")
    esctl(*PRODUCE, "-k", "empty", "-v", "", stdin=b"not read")
    check_equal(esctl(*CONSUME, "-f", "%k=%V "), "a=3 b=-1 all=4 empty=0 ", "keys and value lengths")
    esctl.fails(FAILURE, "line 2 to topic t: INVALID_RECORD", *PRODUCE, "-K:", "-Z", stdin=b"\n:no key\n")
    esctl.fails(NOT_FOUND, "--repartition", *PRODUCE, "-f", "json", stdin=b'{"value": 1, "partition": 1}')
    esctl.fails(FAILURE, "UTF-16", *PRODUCE, stdin="text".encode("utf-16"))
    esctl.fails(FAILURE, "line 1001 to topic t: MESSAGE_TOO_LARGE", *PRODUCE, "-K:", stdin=keyed(0, 1000) + b"k:" + b"x" * 5000)
    check_equal(esctl.run(*CONSUME, "--from", "4").stdout, numbered(0, 1000), "the records that needed smaller batches")
    esctl("topic", "create", "large", "-c", "max.message.bytes=4MiB")
    large = b"x" * 3_000_000 + b"\n"
    esctl("topic", "produce", "large", stdin=large)
    check(esctl.run("topic", "consume", "large").stdout == large, "a record larger than a batch")


@test()
def slow_pipes_signals_and_closed_pipes(context: Context) -> None:
    _, esctl = start(context)
    producer, consumer = esctl.start(*PRODUCE), esctl.start(*CONSUME, "--follow", stderr=subprocess.PIPE)
    for written, wanted in ((b"one\ntw", b"one\n"), (b"o\nincomplete", b"two\n")):
        producer.stdin.write(written)
        check_equal(read_lines(consumer, 1), wanted, "a line arrives while the input is open")
    producer.send_signal(signal.SIGINT)
    check_equal((producer.wait(), producer.stdout.read()), (-signal.SIGINT, b"Produced 2 records to topic t.\n"), "the interrupted producer")
    esctl("topic", "alter", "t", "-p", "2")
    esctl(*PRODUCE, "-p", "1", stdin=b"added\n")
    check_equal(read_lines(consumer, 1), b"added\n", "the record of a new partition")
    consumer.stdout.close()
    check_equal((consumer.wait(), consumer.stderr.read()), (0, b""), "an idle consumer whose pipe is closed")
    consumer = esctl.start(*CONSUME, "--follow")
    read_lines(consumer, 3)
    esctl("topic", "delete", "t")
    check_equal(consumer.wait(), NOT_FOUND, "the exit code after the topic was deleted")


@test()
def a_signal_never_cuts_a_record(context: Context) -> None:
    _, esctl = start(context)
    line = b"x" * 999 + b"\n"
    producer = esctl.start(*PRODUCE)
    producer.stdin.write(line + b"incomplete")
    eventually(lambda: esctl.run(*CONSUME).stdout == line, what="the complete line is stored")
    producer.send_signal(signal.SIGTERM)
    producer.stdin.close()
    check_equal((producer.wait(), esctl.run(*CONSUME).stdout), (-signal.SIGTERM, line), "after the input ended with the signal")

    esctl(*PRODUCE, stdin=line * 500)
    consumer = esctl.start(*CONSUME)
    read_lines(consumer, 1)
    consumer.send_signal(signal.SIGTERM)
    consumer.wait()
    check_equal(consumer.stdout.read().replace(line, b""), b"", "the partial record in a full pipe")

    esctl(*PRODUCE, stdin=b"y" * 500_000)
    consumer = esctl.start(*CONSUME, "--from", "501")
    consumer.stdout.read(1)
    consumer.send_signal(signal.SIGTERM)
    with contextlib.suppress(subprocess.TimeoutExpired):
        consumer.wait(1.5)  # longer than the command waits between two records
    check_equal(len(consumer.stdout.read()), 500_000, "the rest of a record that is larger than the pipe")


@test()
def a_consumer_does_not_continue_in_a_recreated_topic(context: Context) -> None:
    _, esctl = start(context)
    esctl(*PRODUCE, stdin=numbered(0, 10))
    consumer = esctl.start(*CONSUME, "--follow", "-n", "11", stderr=subprocess.PIPE)
    read_lines(consumer, 10)
    consumer.send_signal(signal.SIGSTOP)
    esctl("topic", "delete", "t")
    esctl("topic", "create", "t")
    esctl(*PRODUCE, stdin=numbered(100, 115))
    consumer.send_signal(signal.SIGCONT)
    output, errors = consumer.communicate()
    check_equal((consumer.returncode, output), (NOT_FOUND, b""), f"the exit code and output, with {errors!r}")


@test()
def a_member_commits_only_what_it_has_delivered(context: Context) -> None:
    _, esctl = start(context)
    esctl(*PRODUCE, stdin=numbered(0, 30_000))
    member = (*CONSUME, "--group", "g")
    check_equal((esctl.run(*member, "-n", "3").stdout, esctl.committed("g")), (numbered(0, 3), [3]), "after --count")
    with open("/dev/full", "wb") as full:
        check_equal((esctl.start(*member, stdout=full).wait(), esctl.committed("g")), (FAILURE, [3]), "after a write error")
    closed = subprocess.call(["sh", "-c", '"$@" >&-', "sh", *esctl.command, *member])
    check_equal((closed, esctl.committed("g")), (FAILURE, [3]), "without a standard output")
    head = esctl.start(*member)
    check_equal(read_lines(head, 2), numbered(3, 5), "the member resumes")
    head.stdout.close()
    check_equal((head.wait(), esctl.committed("g")), (0, [5]), "after the pipe was closed")
    blocked = esctl.start(*member)
    read_lines(blocked, 2)
    eventually(lambda: esctl.committed("g") == [7], what="a commit while the pipe is full")
    read_lines(blocked, 1)
    blocked.send_signal(signal.SIGINT)
    check_equal((blocked.wait(), esctl.committed("g")), (-signal.SIGINT, [8]), "after SIGINT")
    check_equal(esctl.json("group", "describe", "g")["members"], [], "the member has left")
    esctl("topic", "delete-records", "t", "--before", "29990", "--execute")
    done = esctl.run(*member)
    check_equal((done.stdout, esctl.committed("g")), (numbered(29_990, 30_000), [30_000]), "after records were deleted")
    check(b"offset 8 of t-0 is out of range" in done.stderr, done.stderr)


@test()
def a_member_shares_partitions_with_a_classic_member(context: Context) -> None:
    server, esctl = start(context, "-p", "4")
    esctl(*PRODUCE, "-K:", stdin=keyed(0, 40))
    output = context.dir / "output"
    with output.open("wb") as file:
        ours = esctl.start(*CONSUME, "-g", "g", "--follow", stdout=file)
    eventually(lambda: len(output.read_bytes().split()) == 40, what="esctl reads all partitions")
    stock = Member(server.bootstrap, "g", ["t"])

    def received() -> list[bytes]:
        return sorted(output.read_bytes().split() + [each[3] for each in stock.received])

    eventually(lambda: len(stock.owned) == 2, 60, what="esctl releases two partitions")
    esctl(*PRODUCE, "-K:", stdin=keyed(40, 80))
    eventually(lambda: sum(esctl.committed("g")) == 80, what="both members commit")
    check(0 < len(stock.received) < 40, "both members have read records")
    ours.terminate()
    check_equal(ours.wait(), -signal.SIGTERM, "the exit status")
    eventually(lambda: len(stock.owned) == 4, 60, what="the classic member takes over")
    check_equal(received(), numbered(0, 80).split(), "each record once")
    stock.stop()
    idle = Member(server.bootstrap, "uncommitted", ["t"], commit=False)
    eventually(lambda: len(idle.owned) == 4, 60, what="a classic member owns all partitions")
    check_equal(len(set(esctl(*CONSUME, "-g", "uncommitted", "-f", "%p"))), 2, "esctl waits for its partitions before it stops at the end")
    idle.stop()


@test()
def the_isolation_level_hides_aborted_and_open_transactions(context: Context) -> None:
    cluster = Cluster(context, nodes=1)
    cluster.start()
    cluster.create_topic("t", 1)
    esctl, writer = Esctl(context, "-b", cluster.bootstrap), Transactor(cluster, "writer").init()
    writer.send("t", [0], b"committed").commit()
    writer.send("t", [0], b"aborted").abort()
    Reader(cluster).await_stable("t", 0)
    writer.send("t", [0], b"open")
    done = esctl.run(*CONSUME, "-g", "g")
    check_equal((done.stdout, esctl.committed("g")), (b"committed\n", [3]), "read_committed")
    check(b"open transaction" in done.stderr, done.stderr)
    check_equal(esctl(*CONSUME, "--isolation-level", "read_uncommitted").split(), ["committed", "aborted", "open"], "read_uncommitted")


@test(timeout=240)
def a_failover_neither_repeats_nor_reorders_records(context: Context) -> None:
    cluster = Cluster(context, groups=1)  # one node is the leader, the coordinator and the only bootstrap server
    cluster.start()
    cluster.create_topic("t", 1)
    cluster.settle()
    leader = cluster[cluster.leaders("t")[0]]
    esctl, anywhere = Esctl(context, "-b", leader.bootstrap), Esctl(context, "-b", cluster.bootstrap)
    producer, consumer = esctl.start(*PRODUCE), esctl.start(*CONSUME, "-g", "g", "--follow", "-n", "30000")
    producer.stdin.write(numbered(0, 1))
    first = read_lines(consumer, 1)
    for start_at in range(1, 30_000, 1000):
        producer.stdin.write(numbered(start_at, min(start_at + 1000, 30_000)))
        if start_at == 20_001:
            leader.kill()
            anywhere("group", "reset", "other", "--topic", "t", "--to", "latest", "--create", "--execute")
    producer.stdin.close()
    check(first + consumer.stdout.read() == numbered(0, 30_000), "the output equals the input")
    check_equal((producer.wait(), consumer.wait(), cluster.end_offset("t", 0), anywhere.committed("g")), (0, 0, 30_000, [30_000]), "the result")


@test()
def acls_apply_to_both_commands(context: Context) -> None:
    server, anonymous = start(context)
    own, properties = ("--socket", str(server.own_socket)), context.dir / "ann.properties"
    anonymous("user", "create", "admin", "--administrator", "--generate", *own)
    anonymous("user", "create", "ann", *own, stdin=b"ann-password-1")
    anonymous("acl", "allow", "ann", "read,write", "--topic", "t", "--group", "allowed", *own)
    anonymous("acl", "allow", "ANONYMOUS", "describe", "--topic", "t", "--cluster", *own)
    anonymous("config", "set", "kafka.authorization=on", *own)
    properties.write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.username=ann\nsasl.password=ann-password-1\n")
    anonymous("context", "create", "ann", "--command-config", str(properties))
    ann = Esctl(context, "--context", "ann")
    ann(*PRODUCE, stdin=b"secret\n")
    check_equal(ann(*CONSUME, "-g", "allowed"), "secret\n", "the output")
    ann.fails(FAILURE, "GROUP_AUTHORIZATION_FAILED", *CONSUME, "-g", "denied", "--follow")
    anonymous.fails(FAILURE, "TOPIC_AUTHORIZATION_FAILED", *CONSUME, "--follow")
    anonymous.fails(FAILURE, "AUTHORIZATION_FAILED", *PRODUCE, stdin=b"x\n")
    check_equal([user.json("group", "list")[0]["lag_events"] for user in (ann, anonymous)], [0, None], "the lag needs Describe")


@test()
def consume_crosses_the_gaps_of_a_compacted_topic(context: Context) -> None:
    server = context.start("--set", "tuning.retention_check_interval_ms=200", "--set", "tuning.checkpoint.interval_ms=200")
    esctl = Esctl(context, "-b", server.bootstrap)
    esctl("topic", "create", "t", "-c", "cleanup.policy=compact", "-c", "segment.bytes=16384", "-c", "min.cleanable.dirty.ratio=0.01")
    esctl(*PRODUCE, "-K:", "-z", "lz4", stdin=b"old:0\nkept:1\nold:2\nold:3\n")
    eventually(lambda: esctl(*PRODUCE, "-k", "old", stdin=b"x" * 9000) and esctl(*CONSUME, "--until", "4") == "1\n", 90, 0.3, "compaction")
    check_equal((esctl(*CONSUME, "--from", "2", "--until", "4"), esctl(*CONSUME, "--from", "2", "-n", "1", "-f", "%V")), ("", "9000"), "a gap")
