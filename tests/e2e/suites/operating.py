"""What an operator meets: host names, copied files, wrong clients, signals, a machine that is not fit, changes that are healthy."""

import contextlib
import json
import os
import signal
import socket
import threading
from typing import Any

from harness.cases import Context, Skip, check, check_equal, eventually, test
from harness.cluster import Cluster
from harness.server import free_ports, run_to_end

from .nodes import add, esctl


@test()
def nodes_and_clients_find_each_other_by_name(context: Context) -> None:
    """Names in cluster.nodes, and a server that listens on localhost takes clients of both of its addresses."""
    cluster = Cluster(context, hosts=["localhost"] * 3).start()
    cluster.create_topic("t", 3)
    for partition in range(3):
        cluster.produce("t", partition, [b"by name"])
    addresses = {socket.AF_INET: "127.0.0.1", socket.AF_INET6: "::1"} if os.path.exists("/proc/net/if_inet6") else {
        socket.AF_INET: "127.0.0.1"}
    for family, address in addresses.items():
        with socket.socket(family) as client:
            client.settimeout(10)
            client.connect((address, cluster[1].port))
    # Again at each dial.
    cluster[2].kill()
    cluster[2].spawn()
    cluster[2].wait_ready()
    cluster.settle()
    cluster.stop_all()


@test()
def the_file_of_another_node_is_known_by_its_addresses(context: Context) -> None:
    """Copied to the second machine, and node.id was not changed: nothing is written, and the message has the right id."""
    data = context.dir / "data"
    nodes = '{ id = 1, peer = "192.0.2.1:9192", kafka = "192.0.2.1:9092" }, { id = 2, peer = "127.0.0.1:9192", kafka = "127.0.0.1:9092" }'
    config = context.dir / "escd.toml"
    config.write_text(f"[node]\nid = 1\n[cluster]\nid = 'prod'\nsecret = 'a secret of sixteen'\nnodes = [ {nodes} ]\n")
    code, out, errors = run_to_end(context.escd, "--config", str(config), "--data", str(data))
    check(code == 1 and "node.id = 1 is the node at 192.0.2.1" in out + errors, out + errors)
    check("set node.id = 2" in out + errors, out + errors)
    check(not data.exists(), "a refused start has made the data directory")


@test()
def a_directory_in_place_of_a_file_is_named(context: Context) -> None:
    folder = context.dir / "escd.toml"
    folder.mkdir()
    for option in (["--config", str(folder)], ["--profile", str(folder)]):
        code, _, errors = run_to_end(context.escd, "--data", str(context.dir / "data"), *option, "--check-config")
        check(code == 2 and "Is a directory" in errors and str(folder) in errors, f"{option}: {code} {errors}")
    file = context.dir / "file"
    file.write_text("")
    code, out, errors = run_to_end(context.escd, "--data", str(file))
    check(code == 1 and "not a directory" in out + errors, f"{code} {out}{errors}")


@test()
def a_syntax_error_in_the_configuration_names_its_line(context: Context) -> None:
    config = context.dir / "escd.toml"
    for line in ("[.kafka]", "rack = [}", "rack = zürich", "rack = Москва", "é = 1", "id = 1 。"):
        config.write_text(f"[node]\n{line}\n")
        code, _, errors = run_to_end(context.escd, "--data", str(context.dir / "data"), "--config", str(config), "--check-config")
        check(code == 2 and "escd.toml:2: not valid TOML" in errors, f"{line}: {code} {errors}")


@test()
def a_configuration_to_start_from_needs_no_data_directory(context: Context) -> None:
    code, out, errors = run_to_end(context.escd, "--print-config")
    check(code == 0 and "[kafka]" in out, errors)
    check_equal(run_to_end(context.escd, "--print-plan")[0], 0, "exit code of --print-plan")


@test()
def a_service_goes_on_after_sighup(context: Context) -> None:
    server = context.start()
    server.process.send_signal(signal.SIGHUP)
    check(server.wait_log("goes_on .*SIGHUP"), server.log_tail())
    check(server.answers(), "it serves")
    check_equal(server.stop(), 0, "exit code")


@test()
def clients_of_other_protocols_are_named(context: Context) -> None:
    server = context.start()
    hello = bytes.fromhex("16030100c8010000c40303") + bytes(200)
    for first, word in ((hello, "client uses TLS"), (b"GET /metrics HTTP/1.1\r\n\r\n", "sent an HTTP request")):
        with socket.create_connection(("127.0.0.1", server.port), timeout=10) as client:
            client.sendall(first)
            check_equal(client.recv(1), b"", "the connection is closed")
        check(server.wait_log(word), server.log_tail())


@test()
def the_doctor_tells_a_fit_machine_from_one_that_is_not(context: Context) -> None:
    data = str(context.dir / "data")
    code, out, errors = run_to_end(context.escd, "doctor", "--data", data, "--kafka", "127.0.0.1:0", "--output", "json")
    findings = {finding["subject"]: finding for finding in json.loads(out)}
    check(code in (0, 10), f"{code}: {out}{errors}")
    check_equal(code == 10, any(f["grade"] == "risk" for f in findings.values()), "exit code and findings")
    check({"kernel", "io_uring", "data_dir", "open files", "locked memory", "memory", "clock", "CPUs", "interrupts"} <= set(findings), out)
    check(all(f["fix"] for f in findings.values() if f["grade"] != "good"), f"a fix for everything: {out}")
    check(not os.path.exists(data), "it has made the data directory")
    code, out, _ = run_to_end(context.escd, "doctor", "--data", "/proc/version")
    check(code == 1 and "is not a directory" in out, f"{code}: {out}")
    check(max(map(len, out.splitlines())) <= 80, f"wider than a terminal:\n{out}")


@test()
def a_healthy_change_logs_no_error(context: Context) -> None:
    """A node is added, all are restarted one by one, one is removed. Who asks the removed one hears of the others."""
    cluster = Cluster(context).start()
    cluster.create_topic("t", 3)
    fourth = cluster.grow()
    fourth.spawn()
    check(fourth.wait_log("group_waits"), fourth.log_tail())
    add(context, cluster, fourth)
    fourth.wait_ready()
    for node in cluster.nodes:
        check_equal(node.stop(), 0, "exit code")
        node.spawn()
        node.wait_ready()
        eventually(lambda: run_to_end(context.esctl, "-b", cluster.bootstrap, "cluster", "status")[0] == 0, 60, 0.2, "healthy")
    esctl(context, cluster, "node", "remove", "--id", "4")
    told: dict[str, Any] = {}

    def judged_by_the_others() -> bool:
        code, out, _ = run_to_end(context.esctl, "-b", fourth.bootstrap, "-o", "json", "cluster", "status")
        told.update(json.loads(out) if out else {"code": code})
        return code == 0 and [node["id"] for node in told["nodes"]] == [1, 2, 3]

    eventually(judged_by_the_others, 60, 0.2, "health as the removed node's address gives it")
    check_equal(told["asked_a_stranger"], 4, "who was asked")
    check_equal(fourth.stop(), 0, "exit code of the removed node")
    cluster.stop_all()
    errors = [line for node in cluster.nodes for line in node.log(False).splitlines() if " ERROR " in line]
    check_equal(errors, [], "errors in the logs")


@test()
def an_operator_chooses_who_leads(context: Context) -> None:
    cluster = Cluster(context).start()
    cluster.create_topic("t", 3)
    cluster.settle()
    # A node that has just returned follows closely after some seconds.
    eventually(lambda: run_to_end(context.esctl, "-b", cluster.bootstrap, "topic", "set-leader", "t", "--node", "2")[0] == 0, 60, 0.5,
               "node 2 takes over")
    eventually(lambda: cluster.leaders("t") == [2, 2, 2], 60, 0.2, "node 2 leads everything")
    esctl(context, cluster, "topic", "set-leader", "t", "--node", "9", code=3)
    esctl(context, cluster, "cluster", "balance")
    cluster.stop_all()


@test()
def a_node_behind_nat_listens_on_another_address_than_it_advertises(context: Context) -> None:
    cluster = Cluster(context)
    node, inner = cluster[3], free_ports(1)[0]
    node.config.write_text(f"{node.config.read_text()}[peer]\nlisten = '127.0.0.1:{inner}'\n")
    outer = socket.create_server(("127.0.0.1", node.peer_port))
    context.defer(outer.close)

    def copy(source: socket.socket, target: socket.socket) -> None:
        with contextlib.suppress(OSError), target:
            while data := source.recv(65536):
                target.sendall(data)

    def forward() -> None:
        while outer.fileno() >= 0:
            with contextlib.suppress(OSError):
                ends = outer.accept()[0], socket.create_connection(("127.0.0.1", inner))
                for pair in (ends, ends[::-1]):
                    threading.Thread(target=copy, args=pair, daemon=True).start()

    threading.Thread(target=forward, daemon=True).start()
    cluster.start()
    cluster.create_topic("t", 1)
    cluster[1].kill()
    cluster.produce("t", 0, [b"needs the node behind NAT"])


@test()
def a_node_waits_until_its_own_name_resolves(context: Context) -> None:
    if os.geteuid() != 0:
        raise Skip("needs root")
    hosts, switch = context.dir / "hosts", context.dir / "nsswitch.conf"
    hosts.write_text("")
    switch.write_text("hosts: files\n")
    mounts = f'mount --bind "{hosts}" /etc/hosts && mount --bind "{switch}" /etc/nsswitch.conf && exec "$@"'
    cluster = Cluster(context, nodes=1, prefixes={1: ["unshare", "--mount", "--propagation=private", "sh", "-c", mounts, "sh"]})
    node = cluster[1]
    node.config.write_text(node.config.read_text().replace('peer = "127.0.0.1', 'peer = "late.test'))
    code, _, errors = run_to_end(*node.command("--check-config"))
    check(code == 2 and "cannot resolve" in errors, f"{code} {errors}")
    check(node.spawn().wait_log("waiting_for_own_name.*cannot resolve"), node.log())
    check_equal(node.stop(), 0, "exit code while it waits")
    hosts.write_text("192.0.2.7 late.test\n")
    check(node.spawn().wait_log("waiting_for_own_name.*another machine"), node.log())
    hosts.write_text("127.0.0.1 late.test\n")
    node.wait_ready()
