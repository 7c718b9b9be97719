"""esctl: every command, both outputs, every exit code."""

import fcntl
import json
import os
import pty
import re
import socket
import struct
import subprocess
import termios

from harness.cases import check, check_equal, eventually, test
from harness.protocol import RawClient
from harness.records import batch_of
from harness.server import run_to_end

OK, FAILURE, USAGE, NOT_FOUND, TIMEOUT = 0, 1, 2, 3, 5


def esctl(context, *args, bootstrap=None, env=None):
    if not context.esctl.exists():
        context.skip("esctl is not built")
    command = [str(context.esctl), *(["--bootstrap", bootstrap] if bootstrap else []), *args]
    done = subprocess.run(command, capture_output=True, text=True, timeout=30, env={**os.environ, **(env or {})})
    return done.returncode, done.stdout, done.stderr


def succeeds(context, *args, **options):
    code, out, errors = esctl(context, *args, **options)
    check_equal(code, OK, f"esctl {' '.join(args)}: {errors}")
    check_equal(errors, "", f"esctl {' '.join(args)}: standard error")
    return out


@test()
def topics_are_created_listed_described_and_deleted(context):
    server = context.start()
    at = {"bootstrap": server.bootstrap}
    orders = "orders.eu-west_1.".ljust(249, "x")  # as long as names may be
    out = succeeds(context, "topic", "create", orders, "--partitions", "3", "--config", "retention.ms=1234567", **at)
    check("orders" in out and "3 partitions" in out, out)
    out = succeeds(context, "topic", "list", **at)
    check_equal(out.split()[:3], ["TOPIC", "PARTITIONS", "ID"], "header")
    check("orders" in out, out)
    with RawClient(server.port) as client:
        client.produce(orders, 1, batch_of([b"x"] * 7))
    out = succeeds(context, "topic", "describe", orders, **at)
    check("retention.ms" in out and "1234567" in out and "LEADER" in out, out)
    succeeds(context, "topic", "alter", orders, "--set", "max.message.bytes=4321", "-d", "retention.ms", **at)
    out = succeeds(context, "topic", "describe", orders, **at)
    check("4321" in out and "1234567" not in out, out)
    code, _, errors = esctl(context, "topic", "alter", orders, "--set", "flush.sm=1", **at)
    check(code == FAILURE and "flush.ms" in errors, f"{code}: {errors}")
    out = succeeds(context, "topic", "delete", orders, **at)
    check("orders" in out, out)
    check("orders" not in succeeds(context, "topic", "list", **at), "the deleted topic is listed")


@test()
def json_output_is_one_document_with_stable_names(context):
    server = context.start()
    at = {"bootstrap": server.bootstrap}

    def document(*args):
        return json.loads(succeeds(context, *args, "--output", "json", **at))

    name = "t" * 249  # the longest that there may be
    created = document("topic", "create", name, "-p", "2")
    check_equal((created["topic"], created["created"], created["partitions"]), (name, True, 2), "create")
    listed = document("topic", "list")
    check_equal([(t["topic"], t["partitions"], t["internal"]) for t in listed["topics"]], [(name, 2, False)], "list")
    with RawClient(server.port) as client:
        client.produce(name, 0, batch_of([b"x"] * 5))
    described = document("topic", "describe", name)
    check_equal([(p["partition"], p["earliest_offset"], p["latest_offset"]) for p in described["partitions"]],
                [(0, 0, 5), (1, 0, 0)], "describe")
    check_equal(described["id"], listed["topics"][0]["id"], "id")
    check({c["name"]: c["value"] for c in described["configs"]}.get("cleanup.policy") == "delete", "configs")
    status = document("cluster", "status")
    check_equal((status["healthy"], len(status["nodes"]), status["topics"], status["partitions"]), (True, 1, 1, 2),
                "status")
    check_equal(status["nodes"][0]["port"], server.port, "port")
    check_equal(document("topic", "delete", name)["deleted"], [name], "delete")
    check_equal(document("topic", "list")["topics"], [], "nothing left")


@test()
def cluster_status_is_readable(context):
    server = context.start()
    out = succeeds(context, "cluster", "status", bootstrap=server.bootstrap)
    check("healthy" in out and server.bootstrap in out, out)
    out = succeeds(context, "cluster", "status", env={"ESC_BOOTSTRAP": server.bootstrap})
    check("healthy" in out, f"ESC_BOOTSTRAP: {out}")


@test()
def failures_have_their_exit_codes_and_say_what_to_do(context):
    server = context.start()
    at = {"bootstrap": server.bootstrap}
    succeeds(context, "topic", "create", "t", **at)
    cases = [
        (FAILURE, ["topic", "create", "t"], "TOPIC_ALREADY_EXISTS"),
        (FAILURE, ["topic", "create", "a/b"], "a/b"),
        (FAILURE, ["topic", "create", "c", "--config", "no.such.key=1"], "no.such.key"),
        (FAILURE, ["topic", "create", "r", "--replication-factor", "3"], "REPLICATION_FACTOR"),
        (NOT_FOUND, ["topic", "describe", "nowhere"], "nowhere"),
        (NOT_FOUND, ["topic", "delete", "nowhere"], "nowhere"),
        (NOT_FOUND, ["wal", "dump", "/no/such/directory"], "/no/such/directory"),
        (USAGE, [], ""),
        (USAGE, ["topic"], ""),
        (USAGE, ["topic", "create"], "NAME"),
        (USAGE, ["topic", "create", "x", "--partitions", "0"], "partitions"),
        (USAGE, ["topic", "create", "x", "--config", "oops"], "KEY=VALUE"),
        (USAGE, ["topic", "list", "--output", "xml"], "output"),
        (USAGE, ["no-such-command"], ""),
    ]
    for wanted, args, word in cases:
        code, out, errors = esctl(context, *args, **at)
        check_equal(code, wanted, f"esctl {' '.join(args)}: {errors}")
        check(word in errors, f"esctl {' '.join(args)}: the message does not name {word!r}: {errors}")
        check_equal(out, "", f"esctl {' '.join(args)}: standard output")
    succeeds(context, "topic", "create", "t", "--if-not-exists", **at)
    succeeds(context, "topic", "delete", "nowhere", "--if-exists", **at)
    succeeds(context, "topic", "create", "dry", "--validate-only", **at)
    check("dry" not in succeeds(context, "topic", "list", **at), "--validate-only created the topic")


@test()
def of_several_names_the_wrong_ones_are_named_and_the_others_done(context):
    server = context.start()
    at = {"bootstrap": server.bootstrap}
    for kind in ("topic", "group"):
        for name in ("a", "b"):
            succeeds(context, "topic", "create", name, "--if-not-exists", **at)
            succeeds(context, "group", "reset", name, "--topic", name, "--to", "earliest", "--create", "--execute", **at)
        code, out, errors = esctl(context, "-o", "json", kind, "delete", "a", "wrong", "b", "wrong too", **at)
        check_equal((code, json.loads(out)["deleted"]), (NOT_FOUND, ["a", "b"]), f"{kind}s: {errors}")
        check("wrong:" in errors and "wrong too:" in errors, errors)


@test()
def times_and_sizes_are_taken_as_people_write_them(context):
    server = context.start()
    at = {"bootstrap": server.bootstrap}
    succeeds(context, "--timeout", "1min", "topic", "create", "t", "--config", "retention.ms=7d", "--config", "segment.bytes=64M", **at)
    described = json.loads(succeeds(context, "-o", "json", "topic", "describe", "t", **at))
    configs = {config["name"]: config["value"] for config in described["configs"]}
    check_equal((configs["retention.ms"], configs["segment.bytes"]), (str(7 * 86400000), str(64 << 20)), "settings")
    succeeds(context, "topic", "alter", "t", "--partitions", "4", "--set", "retention.ms=90m", **at)
    described = json.loads(succeeds(context, "-o", "json", "topic", "describe", "t", **at))
    check_equal(len(described["partitions"]), 4, "partitions")
    code, _, errors = esctl(context, "topic", "alter", "t", "--partitions", "2", **at)
    check(code == FAILURE and "topic t to 2" in errors, errors)


@test()
def what_was_changed_while_a_node_ran_is_shown_and_taken_back(context):
    server = context.start("--set", "topics.default_partitions=3")
    at = {"bootstrap": server.bootstrap}

    def changed():
        return [(s["name"], s["node"], s["value"], s["file"])
                for s in json.loads(succeeds(context, "-o", "json", "config", "show", **at))["settings"]]

    check_equal(changed(), [], "nothing yet")
    succeeds(context, "config", "set", "num.partitions=7", "log.retention.ms=2d", "log.level=warn", **at)
    succeeds(context, "config", "set", "log.level=debug", "--node", "1", **at)
    eventually(lambda: len(changed()) == 4, what="four changes")
    check_equal(changed(), [("log.level", None, "warn", "info"), ("log.level", 1, "debug", "info"),
                            ("log.retention.ms", None, "172800000", "604800000"), ("num.partitions", None, "7", "3")], "changed")
    command = ["--data", server.data_dir, "--kafka", server.bootstrap, "--set", "topics.default_partitions=3", "--print-config"]
    code, shown, errors = run_to_end(context.escd, *command)
    check(code == OK and "\ndefault_partitions = 7\n" in shown and "num.partitions); the static value is 3" in shown, errors + shown[-900:])
    check('\nlevel = "debug"\n' in shown, f"the node's own value: {shown[-900:]}")
    succeeds(context, "config", "remove", "log.level", "--node", "1", **at)
    succeeds(context, "config", "remove", "num.partitions", "log.retention.ms", "log.level", **at)
    eventually(lambda: changed() == [], what="the files hold again")
    everything = succeeds(context, "config", "show", "--all", **at)
    check("num.partitions" in everything and "data_dir" in everything, everything)
    for args, word in ((["set", "num.partition=3"], "num.partitions"), (["show", "log.retention.m"], "log.retention.ms"),
                       (["set", "listeners=x"], "kafka.listen"), (["set", "num.partitions=5", "--node", "1"], "cluster-wide")):
        code, _, errors = esctl(context, "config", *args, **at)
        check(code != OK and word in errors, f"config {args}: {errors}")
    server.stop()
    code, shown, _ = run_to_end(context.escd, *command)
    check(code == OK and "default_partitions = 3\n" in shown and "esctl config" in shown, shown[:300])


@test()
def what_is_mistyped_is_named(context):
    for args, word in ((["topc", "list"], "did you mean topic?"), (["topic", "lst"], "did you mean list?"),
                       (["topic", "create", "t", "--partition", "3"], "--partitions"), (["cluster", "x"], "status")):
        code, out, errors = esctl(context, *args)
        check(code == USAGE and word in errors and out == "", f"esctl {' '.join(args)}: {code} {errors}")
    for program, args, word in (("esctl", ["-o", "jsn", "topic", "list"], "jsn not in {table,json}"),
                                ("esc-bench", ["produce", "-z", "zip"], "zip not in {gzip,lz4,none,snappy,zstd}")):
        code, _, errors = run_to_end(context.program(program), *args)
        check(code == USAGE and word in errors, f"{program} {' '.join(args)}: {code} {errors}")


@test()
def an_answer_that_nobody_gets_is_a_failure(context):
    server = context.start()
    for args in (["-o", "json", "topic", "list"], ["--help"]):
        with open("/dev/full", "w") as full:
            done = subprocess.run([str(context.esctl), "-b", server.bootstrap, *args], stdout=full, stderr=subprocess.PIPE,
                                  text=True, timeout=30, check=False)
        check(done.returncode == FAILURE and "No space left" in done.stderr, f"{args}: {done.returncode} {done.stderr}")


def on_a_terminal(context, *args, columns=80):
    """What a person sees there: the lines, and whether there were colours."""
    terminal, end = pty.openpty()
    fcntl.ioctl(end, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
    with subprocess.Popen([str(context.esctl), *args], stdin=subprocess.DEVNULL, stdout=end, stderr=subprocess.PIPE,
                          env={**os.environ, "TERM": "xterm", "NO_COLOR": ""}) as process:
        os.close(end)
        seen = b""
        while True:
            try:
                part = os.read(terminal, 65536)
            except OSError:   # all have closed it
                break
            if not part:
                break
            seen += part
        check_equal(process.wait(30), OK, f"esctl {' '.join(args)}: {seen.decode()} {process.stderr.read().decode()}")
    os.close(terminal)
    text = seen.decode()
    return re.sub(r"\x1b\[[0-9;]*m", "", text).splitlines(), "\x1b[" in text


@test()
def tables_fit_a_terminal_and_have_colours_only_there(context):
    server = context.start()
    at = {"bootstrap": server.bootstrap}
    succeeds(context, "topic", "create", "a-topic-with-a-name-as-long-as-where-teams-have-prefixes", **at)
    for args in (["topic", "list"], ["cluster", "status"], ["node", "list"], ["cluster", "disk"],
                 ["topic", "describe", "a-topic-with-a-name-as-long-as-where-teams-have-prefixes"]):
        lines, _ = on_a_terminal(context, "-b", server.bootstrap, *args)
        check(lines and max(map(len, lines)) <= 80, "esctl {}:\n{}".format(" ".join(args), "\n".join(lines)))
    check(on_a_terminal(context, "-b", server.bootstrap, "cluster", "status")[1], "no colours on a terminal")
    check("\x1b" not in succeeds(context, "cluster", "status", **at), "colours in a file")


@test()
def disks_and_what_is_slow_have_numbers(context):
    server = context.start()
    at = {"bootstrap": server.bootstrap}
    succeeds(context, "topic", "create", "t", **at)
    with RawClient(server.port) as client:
        client.produce("t", 0, batch_of([b"x" * 1000] * 500))

    def topics():
        told = json.loads(succeeds(context, "-o", "json", "cluster", "disk", **at))
        check(0 < told["nodes"][0]["free_bytes"] < told["nodes"][0]["disk_bytes"], told)
        return {topic["topic"]: topic for topic in told["topics"]}

    eventually(lambda: topics().get("t", {}).get("bytes", 0) >= 500_000, 60, 0.5, "the topic's size, once it is in its files")
    check(topics()["t"]["bytes_per_day"] > 0, topics())
    for number in range(25):
        succeeds(context, "topic", "create", f"empty-{number}", **at)
    text = succeeds(context, "cluster", "disk", **at)
    check(re.search(r"^t +\d", text, re.MULTILINE) and re.search(r"^\d+ smaller topics use", text, re.MULTILINE), text)
    slow = json.loads(succeeds(context, "-o", "json", "cluster", "slow", "--seconds", "1", **at))
    node = slow["nodes"][0]
    check(node["log_writes"] > 0 and node["log_write_us"] > 0 and node["produce_us"] > 0, slow)
    succeeds(context, "cluster", "balance", **at)


@test()
def a_dead_a_mute_and_a_foreign_server_are_told_apart(context):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address = "127.0.0.1:%d" % closed.getsockname()[1]
        code, _, errors = esctl(context, "topic", "list", bootstrap=address)
        check_equal(code, FAILURE, f"refused connection: {errors}")
        check(address in errors and "refused" in errors and "--bootstrap" in errors, errors)
    with socket.socket() as mute:
        mute.bind(("127.0.0.1", 0))
        mute.listen()
        address = "127.0.0.1:%d" % mute.getsockname()[1]
        code, _, errors = esctl(context, "--timeout", "0.5", "topic", "list", bootstrap=address)
        check_equal(code, TIMEOUT, f"mute server: {errors}")
        check(address in errors and "--timeout" in errors, errors)
    code, _, errors = esctl(context, "topic", "list", bootstrap="no-port")
    check_equal(code, USAGE, f"malformed address: {errors}")


@test()
def help_is_complete(context):
    for args in (["--help"], ["topic", "--help"], ["topic", "create", "--help"], ["wal", "dump", "--help"],
                 ["cluster", "status", "--help"], ["dev", "up", "--help"], ["drill", "failover", "--help"], ["--version"]):
        out = succeeds(context, *args)
        check(out.strip(), f"esctl {' '.join(args)} printed nothing")
    out = succeeds(context, "--help")
    for word in ("EXIT CODES", "EXAMPLES", "ESC_BOOTSTRAP", "--timeout", "--output", "topic", "cluster", "wal", "dev", "drill"):
        check(word in out, f"--help does not mention {word}")


@test()
def wal_dump_reads_a_live_and_a_dead_directory(context):
    server = context.start("--cores", "2")
    with RawClient(server.port) as client:
        client.create_topic("t", 4)
        for i in range(40):
            client.produce("t", i % 4, batch_of([b"x" * 500] * 10))
    for state in ("running", "killed"):
        if state == "killed":
            server.kill()
        out = succeeds(context, "wal", "dump", server.data_dir)
        check("group" in out.lower(), f"{state}: {out[:300]}")
        document = json.loads(succeeds(context, "wal", "dump", server.data_dir, "--output", "json", "--entries"))
        check(len(document["groups"]) >= 1, f"{state}: no group")
        entries = [e for g in document["groups"] for s in g["segments"] for f in s["frames"]
                   for e in f.get("entries", [])]
        check(sum(e["kind"] == "batch" for e in entries) >= 40, f"{state}: {len(entries)} entries")
    code, _, errors = esctl(context, "wal", "dump", server.data_dir, "--raft-group", "77")
    check_equal(code, NOT_FOUND, f"an unknown group: {errors}")
