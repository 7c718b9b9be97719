"""esctl dev, esctl cluster status and esctl drill: a cluster for development, and what an operator is told."""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from harness.cases import Context, check, check_equal, eventually, test
from harness.disk import SmallDisk
from harness.server import claim_dev_ports
from harness.protocol import RawClient
from harness.records import batch_of

OK, FAILURE, NOT_FOUND, TIMEOUT, DEGRADED, UNHEALTHY = 0, 1, 3, 5, 10, 11


class Dev:
    """A cluster of the test's own, run by esctl dev; ended with the test whatever happens."""

    def __init__(self, context, nodes=3, parent=None):
        self.context, self.directory = context, (parent or context.dir) / "dev"
        self.port = claim_dev_ports(nodes)
        context.defer(lambda: self.run("dev", "down", "--dir", self.directory, "--timeout", "2"))

    def run(self, *args, timeout=120):
        done = subprocess.run([str(self.context.esctl), *map(str, args)], capture_output=True, text=True, timeout=timeout)
        return done.returncode, done.stdout, done.stderr

    def dev(self, command, *args, wanted=OK):
        code, out, errors = self.run("dev", command, "--dir", self.directory, "--output", "json", *args)
        check_equal(code, wanted, f"esctl dev {command}: {errors}{out}")
        return json.loads(out) if out else errors

    def up(self, *args, wanted=OK):
        return self.dev("up", "--kafka-port", self.port, "--timeout", "30", *args, wanted=wanted)

    def status(self, wanted):
        """Once the exit code is the one wanted: while leaders are elected it is another one."""
        bootstrap = ",".join(f"127.0.0.1:{self.port + n}" for n in range(3))

        def ask():
            code, out, errors = self.run("-b", bootstrap, "cluster", "status", "--output", "json")
            return code, json.loads(out) if out else errors

        return eventually(lambda: (lambda told: told if told[0] == wanted else None)(ask()), what=f"status {wanted}")[1]


def kill(pid):
    os.kill(pid, signal.SIGKILL)


@test()
def dev_up_and_down_may_be_repeated(context):
    dev = Dev(context)
    first = dev.up()
    check_equal((first["started"], len(first["nodes"])), (3, 3), "first up")
    context.note(f"three nodes ready in {first['ready_ms']} ms")
    with RawClient(dev.port) as client:  # ready means ready: every node serves, every group commits
        eventually(lambda: len(client.metadata(None)["brokers"]) == 3, what="three brokers")
    for node in first["nodes"]:
        with urllib.request.urlopen(node["metrics"], timeout=5) as page:
            check(b"\nesc_raft_leader{" in page.read(), f"{node['metrics']} shows no metrics")
    again = dev.up()
    check_equal((again["started"], [n["pid"] for n in again["nodes"]]), (0, [n["pid"] for n in first["nodes"]]), "again")
    kill(first["nodes"][1]["pid"])
    repaired = dev.up()
    check_equal(repaired["started"], 1, "only the missing node")
    check_equal(repaired["nodes"][0]["pid"], first["nodes"][0]["pid"], "the others stay")
    check_equal(dev.dev("down")["stopped"], 3, "down")
    check_equal(dev.dev("down")["stopped"], 0, "down again")
    check(dev.dev("up", "--timeout", "30")["bootstrap"].startswith(f"127.0.0.1:{dev.port},"), "settings are remembered")
    dev.dev("down", "--remove-data")
    check(not dev.directory.exists(), "the directory is still there")
    dev.dev("status", wanted=NOT_FOUND)


@test(timeout=300)
def nine_nodes_bootstrap_and_spread_their_replicas(context):
    dev = Dev(context, 9)
    bootstrap = dev.dev("up", "--kafka-port", dev.port, "--timeout", "120", "--nodes", "9", "--set", "tuning.wal.segment_bytes=4MiB")["bootstrap"]
    check_equal(dev.run("-b", bootstrap, "-t", "60", "topic", "create", "orders", "--partitions", "9")[0], OK, "topic create")
    code, out, errors = dev.run("-b", bootstrap, "-t", "60", "-o", "json", "balance", "--wait", timeout=240)
    check_equal(code, OK, errors)
    check(all(node["replicas"] >= 2 for node in json.loads(out)["nodes"]), out)


@test(timeout=300)
def a_running_cluster_gets_further_nodes_and_keeps_them_after_a_restart(context):
    dev = Dev(context, 5)
    dev.dev("add-node", wanted=NOT_FOUND)
    bootstrap = dev.up("--set", "tuning.wal.segment_bytes=4MiB")["bootstrap"]
    check_equal(dev.run("-b", bootstrap, "-t", "60", "topic", "create", "orders", "--partitions", "10")[0], OK, "topic create")
    check_equal([dev.dev("add-node", "--timeout", "60")["node"] for _ in range(2)], [4, 5], "the added nodes")
    code, out, errors = dev.run("-b", bootstrap, "-t", "60", "-o", "json", "balance", "--wait", timeout=240)
    check_equal(code, OK, errors)
    check(all(0 < node["partitions"] < 10 for node in json.loads(out)["nodes"]), out)
    dev.dev("down")
    check("esctl dev up" in dev.dev("add-node", wanted=FAILURE), "a stopped cluster cannot grow")
    check_equal(dev.up()["started"], 5, "the nodes after a restart")


@test()
def one_node_is_a_cluster_too(context):
    dev = Dev(context, 1)
    nodes = dev.up("--nodes", "1", "--set", "admin.listen=")["nodes"]
    check_equal([node["metrics"] for node in nodes], [None], "nodes, whose metrics are switched off")
    with RawClient(dev.port) as client:
        client.create_topic("t")
        check_equal(client.produce("t", 0, batch_of([b"x"]))["error_code"], 0, "produce")


@test(timeout=150)
def dev_and_drill_use_the_number_of_raft_groups_that_the_nodes_report(context: Context) -> None:
    for key, count in (("groups", 1), ("raft_groups", 4)):
        dev = Dev(context)
        dev.up("--set", f"{key}={count}")
        status = dev.dev("status")
        check_equal((status["groups"], status["groups_committing"]), (count, count), "Raft groups")
        code, out, errors = dev.run("drill", "failover", "--dir", dev.directory, "--rounds", 1, "--output", "json")
        check_equal(code, OK, f"{errors}{out}")
        check(1 <= json.loads(out)["each_round"][0]["groups_led"] <= count, out)
        dev.dev("down", "--remove-data")


@test()
def every_profile_runs_beside_others_on_one_machine(context):
    """As the example of esctl(1) has it."""
    dev = Dev(context)
    check_equal(dev.up("--profile", "latency")["started"], 3, "nodes")


@test()
def dev_up_explains_what_is_in_its_way(context):
    dev = Dev(context)
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", dev.port + 1))
        taken.listen()
        errors = dev.up(wanted=FAILURE)
        check(str(dev.port + 1) in errors and str(os.getpid()) in errors and "--kafka-port" in errors, errors)
    dev.up()
    errors = dev.up("--nodes", "5", wanted=FAILURE)
    check("3" in errors and "5" in errors and "--dir" in errors, errors)
    dev.dev("down")
    foreign = context.dir / "foreign"
    foreign.mkdir()
    (foreign / "precious").write_text("x")
    code, _, errors = dev.run("dev", "up", "--dir", foreign)
    check_equal(code, FAILURE, errors)
    check(str(foreign) in errors and list(foreign.iterdir()) == [foreign / "precious"], errors)


@test()
def one_of_two_simultaneous_clusters_gets_the_ports(context):
    port = claim_dev_ports()
    for attempt in range(5):
        clusters = [Dev(context, parent=context.dir / f"{attempt}-{number}") for number in range(2)]
        with ThreadPoolExecutor() as pool:
            results = list(pool.map(lambda dev: dev.run("dev", "up", "--dir", dev.directory, "--kafka-port", port, "--timeout", "30"), clusters))
        check_equal(sorted(code for code, _, _ in results), [OK, FAILURE], results)
        for dev, (code, _, errors) in zip(clusters, results, strict=True):
            check(code == OK or "is in use by" in errors, errors)
            check_equal(dev.dev("down", "--remove-data")["stopped"], 3 if code == OK else 0, "nodes that were running")


@test()
def a_process_that_only_has_the_number_of_a_node_is_left_alone(context):
    dev = Dev(context)
    nodes = dev.up()["nodes"]
    stranger = subprocess.Popen(["sleep", "60"])
    context.defer(stranger.kill)
    pid_file = dev.directory / "node-1" / "escd.pid"
    _, started, boot = pid_file.read_text().split()
    kill(nodes[0]["pid"])
    pid_file.write_text(f"{stranger.pid} {started} {boot}\n")
    check_equal(dev.dev("down")["stopped"], 2, "nodes stopped")
    check_equal(stranger.poll(), None, "the stranger was killed")


@test()
def a_node_that_cannot_start_is_told_with_its_log(context):
    dev = Dev(context)
    errors = dev.up("--set", "tuning.wal.segment_bytes=7", wanted=FAILURE)
    check("escd.log" in errors and "segment_bytes" in errors, errors)
    check_equal(dev.dev("status", wanted=UNHEALTHY)["health"], "unhealthy", "status")


@test()
def cluster_status_judges_by_what_commits(context):
    dev = Dev(context)
    nodes = dev.up()["nodes"]
    whole = dev.status(OK)
    check_equal((whole["health"], whole["healthy"], whole["canary"]), ("healthy", True, {"groups": 3, "committed": 3}), "whole")
    check_equal((whole["may_be_stopped"], whole["trouble"]), ([1, 2, 3], []), "any one of them may be stopped")
    check(all(node["disks"][0]["free_bytes"] > 0 for node in whole["nodes"]), whole["nodes"])
    for group in whole["groups"]:
        check(group["leader"] in (1, 2, 3) and group["term"] >= 1 and group["likely_reason"], f"group {group}")
        check_equal(len(group["followers"]), 2, "followers")
    victim = next(n for n in nodes if n["id"] != whole["groups"][0]["leader"])
    kill(victim["pid"])
    degraded = dev.status(DEGRADED)
    check_equal((degraded["health"], degraded["may_be_stopped"]), ("degraded", []), "one node down")
    check(any(f"node {victim['id']}" in t for t in degraded["trouble"]), degraded["trouble"])
    check_equal([n["answers"] for n in degraded["nodes"] if n["id"] == victim["id"]], [False], "the dead node")
    kill(next(n for n in nodes if n["id"] != victim["id"])["pid"])
    broken = dev.status(UNHEALTHY)
    check_equal((broken["health"], broken["healthy"]), ("unhealthy", False), "two nodes down")
    check_equal(dev.dev("status", wanted=UNHEALTHY)["groups_committing"], 0, "dev status")
    dev.up()
    check_equal(dev.status(OK)["health"], "healthy", "whole again")
    dev.dev("down")
    errors = dev.status(UNHEALTHY)
    check("refused" in errors, errors)
    for number in (1, 2):  # as if their disks were not mounted
        shutil.rmtree(dev.directory / f"node-{number}" / "data")
    dev.dev("up", "--timeout", "3", wanted=TIMEOUT)
    eventually(lambda: isinstance(dev.status(UNHEALTHY), dict), what="a node answers")
    eventually(lambda: any("nodes 1 and 2 are running but have no replica data" in trouble for trouble in dev.status(UNHEALTHY)["trouble"]),
               what="the status says whose data are missing")


@test(long_timeout=900)
def a_failover_drill_loses_nothing(context):
    dev = Dev(context)
    dev.up()
    rounds = 100 if context.long else 6
    code, out, errors = dev.run("drill", "failover", "--dir", dev.directory, "--rounds", rounds, "--output", "json",
                                timeout=800)
    check_equal(code, OK, f"{errors}{out}")
    result = json.loads(out)
    check_equal((result["rounds"], result["lost"], result["misplaced"]), (rounds, 0, 0), "drill")
    check(result["acknowledged"] > 20 * rounds and result["gap_max_ms"] > 0, out)
    context.note(f"{rounds} leaders killed: pause p50 {result['gap_p50_ms']} ms, p99 {result['gap_p99_ms']} ms, "
                 f"max {result['gap_max_ms']} ms; {result['acknowledged']} acknowledged, none lost")


@test(timeout=150)
def a_drill_waits_for_a_disk_that_stands_still(context):
    """A killed process ends only when its writes have, and its ports are free only then."""
    disk = SmallDisk(context, megabytes=2000)
    dev = Dev(context, parent=disk.path)
    dev.up()
    frozen = threading.Thread(target=lambda: (time.sleep(2), disk.stand_still(8)))
    frozen.start()
    code, out, errors = dev.run("drill", "failover", "--dir", dev.directory, "--rounds", 8, "--output", "json")
    frozen.join()
    check_equal(code, OK, f"{errors}{out}")
    check_equal((json.loads(out)["lost"], json.loads(out)["misplaced"]), (0, 0), "drill")
    logs = "".join((dev.directory / f"node-{number}" / "escd.log").read_text() for number in (1, 2, 3))
    check("disk_hangs" in logs and "disk_answers" in logs, "no log says that the disk stood still")


@test()
def an_interrupted_drill_leaves_nothing_behind(context):
    dev = Dev(context)
    dev.up()
    drill = subprocess.Popen([str(context.esctl), "drill", "failover", "--dir", str(dev.directory), "--rounds", "1000"],
                             stdout=subprocess.PIPE, text=True)
    context.defer(drill.kill)
    assert drill.stdout is not None
    check("round" in drill.stdout.readline(), "the first round is over")
    drill.send_signal(signal.SIGINT)
    drill.stdout.read()
    check_equal(drill.wait(120), -signal.SIGINT, "ended by the signal, as whoever started it has to know")
    check_equal([node["running"] for node in dev.dev("status")["nodes"]], [True] * 3, "nodes")
    code, out, errors = dev.run("-b", f"127.0.0.1:{dev.port}", "topic", "list")
    check(code == OK and "esctl-drill" not in out, f"{out}{errors}")


@test()
def a_drill_goes_on_when_another_server_takes_the_port_of_a_dead_nodes_pages(context):
    dev = Dev(context)
    dev.up()
    taken, over = {}, threading.Event()

    def take():
        while not over.wait(0.001):
            for port in {dev.port + 552 + node for node in range(3)} - taken.keys():
                with contextlib.suppress(OSError):  # its node is alive
                    taken[port] = socket.create_server(("127.0.0.1", port))

    taker = threading.Thread(target=take)
    taker.start()
    code, out, errors = dev.run("drill", "failover", "--dir", dev.directory, "--rounds", 3, "--output", "json")
    over.set()
    taker.join()
    for other in taken.values():
        other.close()
    check_equal((code, json.loads(out)["lost"] if out else errors), (OK, 0), "drill")
    check(taken, "nobody was in its way")


@test()
def the_tools_find_leaders_and_controller_by_themselves(context):
    dev = Dev(context)
    dev.up()
    for number in range(3):  # whichever node is named
        bootstrap = f"127.0.0.1:{dev.port + number}"
        code, _, errors = dev.run("-b", bootstrap, "topic", "create", f"t{number}", "-p", "3")
        check_equal(code, OK, errors)
        code, out, errors = dev.run("-b", bootstrap, "topic", "describe", f"t{number}", "-o", "json")
        check_equal(code, OK, errors)
        check_equal([p["latest_offset"] for p in json.loads(out)["partitions"]], [0, 0, 0], "offsets from every leader")
        code, _, errors = dev.run("-b", bootstrap, "topic", "delete", f"t{number}")
        check_equal(code, OK, errors)
    code, out, _ = dev.run("-b", f"127.0.0.1:{dev.port}", "topic", "list")
    check("__esctl_canary" not in out, "the canary is in everybody's way")
    code, out, _ = dev.run("-b", f"127.0.0.1:{dev.port}", "topic", "list", "--internal")
    check("__esctl_canary" in out, out)


@test()
def dev_commands_work_if_clients_must_authenticate(context):
    dev = Dev(context, parent=context.dir / ("long" * 30))  # longer than the address of a Unix socket
    dev.up("--set", "kafka.login=true")
    eventually(lambda: dev.run("dev", "status", "--dir", dev.directory)[0] == OK, what="the cluster is healthy")

    def bundle_has_no_findings():
        """The other nodes reject esctl, but the manifest must not report them as down."""
        path, admin = context.dir / "bundle", dev.directory / "node-1/data/admin.sock"
        path.unlink(missing_ok=True)
        manifest = json.loads(dev.run("debug", "bundle", path, "--socket", admin, "-o", "json", "-t", "60")[1])
        return manifest["findings"] is None and [each["node"] for each in manifest["missing"] if each["files"] == ["*"]] == [2, 3]

    eventually(bundle_has_no_findings, what="a bundle through the admin socket")
    for command, wanted, message in (("dev up", OK, "admin.sock"), ("drill failover", FAILURE, "without TLS and authentication")):
        code, out, errors = dev.run(*command.split(), "--dir", dev.directory, "--timeout", "60")
        check_equal((code, message in out + errors), (wanted, True), out + errors)
