"""Starts the systems that perf/peers, perf/transactions and perf/mirror compare, each on loopback and in a temporary directory."""

import argparse
import contextlib
import dataclasses
import http.client
import json
import os
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping
from pathlib import Path

from servers import Servers, free_ports
from stock_clients import installed

from harness.kafka import kafka_brokers
from harness.protocol import ProtocolError

# The options of kafka-server-start.sh.
KAFKA_JVM = ("-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35", "-XX:MaxInlineLevel=15")
TIMEOUT_S = 120
# By default, Kafka removes the files of a deleted topic a minute later, which would be during the next run.
PROMPT_DELETION = {"log.segment.delete.delay.ms": 1000, "log.initial.task.delay.ms": 1000}
RUN_ERRORS = (RuntimeError, OSError, AssertionError, ProtocolError, subprocess.SubprocessError)


@dataclasses.dataclass(frozen=True)
class System:
    product: str
    title: str
    flushes: bool  # before it acknowledges a record

    def acknowledged_in(self, nodes: int) -> str:
        if nodes == 1:
            return "Disk" if self.flushes else "Page cache"
        return f"{'Disks' if self.flushes else 'Page caches'} of {'the in-sync replicas' if self.product == 'kafka' else 'a majority'}"


SYSTEMS = {
    "escd": System("escd", "EventStreamCore", True),
    "kafka-flush": System("kafka", "Kafka 4.4, flushing", True),
    "nats-sync": System("nats", "NATS JetStream 2.15, syncing", True),
    "kafka": System("kafka", "Kafka 4.4, as shipped", False),
    "nats": System("nats", "NATS JetStream 2.15, as shipped", False),
}


@dataclasses.dataclass(frozen=True)
class Cluster:
    system: System
    directory: Path
    address: str  # host:port of every node, separated by commas
    pids: list[int]

    def wait_until_removed(self, topic: str) -> None:
        """Waits until the files of a deleted topic are gone and no dirty pages remain, so that neither slows down the next run."""
        deadline = time.monotonic() + TIMEOUT_S
        while any(files and topic in os.path.relpath(folder, self.directory) for folder, _, files in os.walk(self.directory)):
            if time.monotonic() > deadline:
                raise RuntimeError(f"the files of the deleted topic {topic} remain after {TIMEOUT_S} s")
            time.sleep(0.2)
        os.sync()


def in_turns(names: list[str], round_number: int) -> list[str]:
    """Each round begins with a different system."""
    first = round_number % len(names)
    return names[first:] + names[:first]


@contextlib.contextmanager
def escd_nodes(directory: Path, options: argparse.Namespace) -> Iterator[dict[int, int]]:
    servers = Servers(argparse.Namespace(**vars(options) | {"dir": directory}), options.build, options.profile, [])
    try:
        servers.wait_ready()
        yield {node.port: node.process.pid for node in servers.nodes}
    finally:
        servers.stop()


def nats_is_healthy(monitoring_port: int) -> bool:
    try:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", monitoring_port, timeout=5)) as connection:
            connection.request("GET", "/healthz")
            return connection.getresponse().status == 200
    except OSError:
        return False


@contextlib.contextmanager
def nats_servers(directory: Path, nodes: int, flushes: bool) -> Iterator[dict[int, int]]:
    program, ports = installed("nats") / "nats-server", free_ports(3 * nodes)
    clients, routes, monitors = ports[::3], ports[1::3], ports[2::3]
    with contextlib.ExitStack() as stack, open(directory / "nats.log", "ab") as log:
        processes = {}
        for index, port in enumerate(clients):
            name = f"node-{index + 1}"  # the load program finds a leader's address by this name
            config = {"server_name": name, "listen": f"127.0.0.1:{port}", "http": f"127.0.0.1:{monitors[index]}",
                      "jetstream": {"store_dir": str(directory / name), **({"sync_interval": "always"} if flushes else {})}}
            if nodes > 1:
                config["cluster"] = {"name": "perf", "listen": f"127.0.0.1:{routes[index]}", "routes": [f"nats://127.0.0.1:{to}" for to in routes]}
            file = directory / f"{name}.conf"
            file.write_text(json.dumps(config, indent=1))
            processes[port] = stack.enter_context(subprocess.Popen([program, "--config", file], stdout=log, stderr=log))
            stack.callback(processes[port].kill)
        deadline = time.monotonic() + TIMEOUT_S
        while not all(map(nats_is_healthy, monitors)):
            if time.monotonic() > deadline or any(process.poll() is not None for process in processes.values()):
                raise RuntimeError(f"NATS did not start:\n{Path(log.name).read_text()[-1000:]}")
            time.sleep(0.2)
        yield {port: process.pid for port, process in processes.items()}


@contextlib.contextmanager
def running(name: str, options: argparse.Namespace, parent: str, kafka_settings: Mapping[str, object]) -> Iterator[Cluster]:
    """Runs `options.nodes` nodes of one of SYSTEMS with their data below `parent`. No process and no file remains afterward."""
    system = SYSTEMS[name]
    os.sync()  # completes the deletions of the previous system
    with tempfile.TemporaryDirectory(prefix="esc-perf.", dir=parent) as temporary:
        directory = Path(temporary)
        if system.product == "kafka":
            settings = {"default.replication.factor": options.nodes, "min.insync.replicas": options.nodes // 2 + 1,
                        **({"log.flush.interval.messages": 1} if system.flushes else {}), **kafka_settings}
            nodes = kafka_brokers(directory, options.nodes, settings, KAFKA_JVM)
        elif system.product == "nats":
            nodes = nats_servers(directory, options.nodes, system.flushes)
        else:
            nodes = escd_nodes(directory, options)
        with nodes as pid_by_port:
            yield Cluster(system, directory, ",".join(f"127.0.0.1:{port}" for port in pid_by_port), list(pid_by_port.values()))
