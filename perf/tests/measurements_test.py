#!/usr/bin/env python3
"""perf/run measures what it was asked for, and compares it rightly; its clients trust the nodes that it starts."""

import contextlib
import operator
import os
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import tomllib
import unittest
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any

sys.dont_write_bytecode = True
PERF = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(PERF))


def load(name: str, path: Path) -> Any:
    module: Any = ModuleType(name)
    module.__file__ = str(path)
    sys.modules[name] = module
    SourceFileLoader(name, str(path)).exec_module(module)
    return module


run = load("perf_run", PERF / "run")
clients = sys.modules["clients"]
certificates = sys.modules["certificates"]
loads, results, scenarios, servers, usage = (sys.modules[name] for name in ("loads", "results", "scenarios", "servers", "usage"))


class Scenarios(unittest.TestCase):
    def chosen(self, *only: str, nodes: int = 1) -> list[list[str]]:
        groups = scenarios.select(only, nodes)
        return [[scenario.name for scenario in group] for group in groups]

    def test_one_that_is_compared_brings_the_other_along(self) -> None:
        self.assertEqual(self.chosen("peak_tls", "sync1_tls"), [["sync1", "sync1_tls"], ["peak", "peak_tls"]])
        self.assertEqual(self.chosen("leader_killed_tls", nodes=3), [["leader_killed", "leader_killed_tls"]])

    def test_what_stands_apart_runs_only_when_it_is_named(self) -> None:
        for nodes in (1, 3):
            usual = [name for group in self.chosen(nodes=nodes) for name in group]
            self.assertIn("peak", usual)
            self.assertFalse({scenario.name for scenario in run.SCENARIOS if scenario.apart or scenario.suite}.intersection(usual))

    def test_a_suite_selects_the_scenarios_that_fit_the_number_of_nodes(self) -> None:
        self.assertEqual(self.chosen("release"), [["cold_read"]])
        self.assertEqual(self.chosen("release", nodes=3), [["replication"], ["peak_cpu"]])
        self.assertIn(["keyed_100", "keyed_10000"], self.chosen("cost"))
        self.assertFalse(set(scenarios.SUITES) & {scenario.name for scenario in run.SCENARIOS})

    def test_every_budget_belongs_to_a_scenario_that_can_check_it(self) -> None:
        single = tomllib.loads((PERF / "budgets.toml").read_text())
        del single["peers"]  # peers_test.py covers the targets of perf/peers
        del single["mirror"]  # mirror_test.py covers the targets of perf/mirror
        for nodes, budgets in ((3, single.pop("nodes_3")), (1, single)):
            possible = [scenario for scenario in run.SCENARIOS if scenario.runs_on(nodes)]
            ratios, added = (budgets.pop(kind, {}) for kind in ("ratios", "added"))
            self.assertLessEqual({*ratios, *added}, {scenario.name for scenario in possible if scenario.against})
            self.assertLessEqual(set(budgets), {scenario.name for scenario in possible})
            keys = [key for table in (budgets, ratios, added) for limits in table.values() for key in limits]
            self.assertEqual([key for key in keys if not key.endswith(("_min", "_max"))], [])

    def test_comparisons_are_the_median_of_the_rounds(self) -> None:
        rounds = [{"tls": {"p50_us": tls}, "plain": {"p50_us": plain}} for tls, plain in ((300, 200), (900, 100), (440, 400))]
        self.assertEqual(results.compare(rounds, "tls", "plain"), {"p50_us": 1.5})
        self.assertEqual(results.compare(rounds, "tls", "plain", operator.sub), {"p50_us": 100})


class Targets(unittest.TestCase):
    def rows(self, *rounds: dict[str, dict[str, float]]) -> dict[str, tuple[str, str]]:
        """Returns the measurement and the verdict of each scenario."""
        table = results.Table()
        table.add_scenarios([scenarios.Scenario("load", "")], list(rounds), {"load": {"p99_us_max": 10}})
        return {row[0]: (row[2], row[4]) for row in table.rows}

    def test_ratios_to_a_release_are_reported_only_if_it_ran(self) -> None:
        self.assertEqual(self.rows({"load": {"p99_us": 8}}), {"load": ("8", "ok")})
        self.assertEqual(self.rows({"load": {"p99_us": 8}, "load_beside": {"p99_us": 16}}),
                         {"load": ("8", "ok"), "load_beside": ("16", ""), "load : load_beside": ("0.5", "")})

    def test_a_missing_measurement_misses_its_target(self) -> None:
        self.assertEqual(self.rows(), {"load": ("-", "MISSED")})
        self.assertEqual(self.rows({"load": {"p99_us": 1}}, {"load": {}}), {"load": ("-", "MISSED")})


class Usage(unittest.TestCase):
    def test_cpu_time_includes_threads_that_have_exited(self) -> None:
        def work() -> None:
            while time.thread_time() < 0.03:
                pass

        before = servers.process_cpu_seconds(os.getpid())
        thread = threading.Thread(target=work)
        thread.start()
        thread.join()
        self.assertGreaterEqual(servers.process_cpu_seconds(os.getpid()) - before, 0.03)

    def test_the_balance_is_that_of_the_worst_node(self) -> None:
        self.assertEqual(usage.busiest_over_mean([[9, 9, 9, 9], usage.increases({1: 5, 2: 1, 3: 7}, {1: 8, 2: 1, 3: 7, 4: 1})]), 3)

    @unittest.skipUnless(shutil.which("ss"), "needs iproute2")
    def test_received_bytes_cover_both_directions_until_a_connection_closes(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener, socket.create_connection(listener.getsockname()) as client:
            def sample() -> dict[tuple[str, str], int]:
                ours = {f"127.0.0.1:{end.getsockname()[1]}" for end in (listener, client)}
                return {ends: count for ends, count in usage.received_bytes([listener.getsockname()[1]]).items() if set(ends) == ours}

            with listener.accept()[0] as server:
                before = sample()
                for sender, receiver, size in ((client, server, 1000), (server, client, 20)):
                    sender.sendall(bytes(size))
                    receiver.recv(size, socket.MSG_WAITALL)
                self.assertEqual(usage.received_between(before, sample()), 1020)
            self.assertIsNone(usage.received_between(before, sample()))

    def test_an_uncounted_tracepoint_is_an_error(self) -> None:
        self.assertEqual(usage.enters_in("# started on Tue\n\n6671;;syscalls:sys_enter_io_uring_enter;1188569;100.00;;\n"), 6671)
        with self.assertRaises(RuntimeError):
            usage.enters_in("<not counted>;;syscalls:sys_enter_io_uring_enter;0;100.00;;\n")

    def test_a_write_cycle_ends_with_a_checkpoint_after_all_partitions_were_written(self) -> None:
        group = Path(self.enterContext(tempfile.TemporaryDirectory()))

        def append(partition: int) -> None:
            directory = group / "partitions" / f"7-load-1-{partition}"
            directory.mkdir(parents=True, exist_ok=True)
            with (directory / "0.log").open("a") as segment:
                segment.write("batch")

        def checkpoint(second: int) -> None:
            (group / "checkpoint").touch()
            os.utime(group / "checkpoint", (second, second))

        append(0)
        cycle = loads.WriteCycle(group, lambda: loads.log_sizes(group, "load-1", [0, 1]))
        append(1)
        checkpoint(1)
        self.assertFalse(cycle.ended(), "the write to partition 0 is still deferred")
        append(0)
        self.assertFalse(cycle.ended(), "partition 0 is not synced")
        checkpoint(2)
        self.assertTrue(cycle.ended())


class Clients(unittest.TestCase):
    def test_who_may_not_open_enough_files_is_told_so(self) -> None:
        program = ("import resource, clients; resource.setrlimit(resource.RLIMIT_NOFILE, (64, 100)); clients.allow_open_files(100);"
                   "print(resource.getrlimit(resource.RLIMIT_NOFILE)[0]); clients.allow_open_files(1000)")
        path = f"{PERF}:{PERF.parent / 'tests' / 'e2e'}"
        done = subprocess.run([sys.executable, "-B", "-c", program], env={"PYTHONPATH": path}, capture_output=True, text=True, check=False)
        self.assertEqual(done.stdout, "100\n", done.stderr)
        self.assertIn("1,000 open files are needed, and no more than 100 are allowed here", done.stderr)

    def test_a_lost_connection_is_noticed(self) -> None:
        pairs = [socket.socketpair() for _ in range(3)]
        here = [SimpleNamespace(socket=pair[0]) for pair in pairs]
        self.assertEqual(clients.count_ended(here), 0)
        pairs[1][1].close()
        self.assertEqual(clients.count_ended(here, 10), 1)
        for each in (end for pair in pairs for end in pair):
            each.close()


class Certificates(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = Path(directory.name)

    def make(self, name: str) -> Any:
        (self.directory / name).mkdir()
        return certificates.Certificates(self.directory / name)

    def shake_hands(self, trusted: Any, shown: Any) -> ssl.SSLObject:
        """The client, when both have said everything."""
        node = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        node.load_cert_chain(shown.node, shown.key)
        asked, answered = ssl.MemoryBIO(), ssl.MemoryBIO()
        client = trusted.context().wrap_bio(answered, asked, server_hostname="127.0.0.1")
        server = node.wrap_bio(asked, answered, server_side=True)
        for side in (client, server, client, server):
            with contextlib.suppress(ssl.SSLWantReadError):
                side.do_handshake()
        return client

    def test_clients_trust_the_nodes_of_their_own_measurement_only(self) -> None:
        ours, others = self.make("ours"), self.make("others")
        certificate = self.shake_hands(ours, ours).getpeercert()
        self.assertEqual(certificate and certificate["subjectAltName"], (("IP Address", "127.0.0.1"),))
        with self.assertRaises(ssl.SSLCertVerificationError):
            self.shake_hands(others, ours)

    def test_each_node_of_a_cluster_tells_where_all_are(self) -> None:
        made = self.make("cluster")
        self.assertIn("kafka.listeners=encrypted=127.0.0.1:72/1@127.0.0.1:71/2@127.0.0.1:72/tls", made.listener({1: 71, 2: 72}, 2))
        self.assertIn("kafka.listeners=encrypted=127.0.0.1:71/tls", made.listener({1: 71}, 1))


if __name__ == "__main__":
    unittest.main()
