"""A real Kafka on loopback, from Maven's packages. Each node is broker and controller."""

import contextlib
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from .cases import Context, check, eventually
from .cluster import Cluster, Node
from .patience import Patience
from .programs import install
from .protocol import ProtocolError, RawClient
from .server import free_ports

CLUSTER_ID = "AAAAAAAAAAAAAAAAAAAAAQ"
SHORT_LIVED_JVM = ("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")


def java_command(options: tuple[str, ...]) -> list[str]:
    return ["java", *options, "-cp", f"{install('kafka')}/*"]


def format_storage(java: list[str], file: Path, settings: dict[str, object], *options: str) -> None:
    """Writes the settings to the file, and formats the log directory that they name."""
    file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    subprocess.run([*java, "kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", str(file), *options], check=True, stdout=subprocess.DEVNULL)


def brokers_known_at(port: int) -> int:
    try:
        with RawClient(port) as client:
            return len(client.metadata([])["brokers"])
    except (OSError, ProtocolError):
        return 0


@contextlib.contextmanager
def real_kafka(directory: Path, nodes: int, settings: dict[str, object], java_options: tuple[str, ...] = SHORT_LIVED_JVM,
               sasl_port: int | None = None) -> Iterator[list[int]]:
    """Its ports for clients. Data and logs are in `directory`. The first node also listens for SASL_PLAINTEXT at `sasl_port`."""
    with kafka_brokers(directory, nodes, settings, java_options, sasl_port) as pid_by_port:
        yield list(pid_by_port)


@contextlib.contextmanager
def kafka_brokers(directory: Path, nodes: int, settings: dict[str, object], java_options: tuple[str, ...],
                  sasl_port: int | None = None) -> Iterator[dict[int, int]]:
    """Works like real_kafka, but maps each port to the process id of its broker."""
    java = java_command(java_options)
    ports, controllers = free_ports(nodes), free_ports(nodes)
    voters = ",".join(f"{number}@127.0.0.1:{port}" for number, port in enumerate(controllers, 1))
    files = [directory / f"kafka-{number + 1}.properties" for number in range(nodes)]
    for number, file in enumerate(files):
        sasl = f",SASL_PLAINTEXT://127.0.0.1:{sasl_port}" if sasl_port and number == 0 else ""
        own = {"process.roles": "broker,controller", "node.id": number + 1, "controller.quorum.voters": voters,
               "listeners": f"PLAINTEXT://127.0.0.1:{ports[number]},CONTROLLER://127.0.0.1:{controllers[number]}{sasl}",
               "controller.listener.names": "CONTROLLER", "log.dirs": file.with_suffix("")}
        format_storage(java, file, own | settings)
    with contextlib.ExitStack() as stack:
        processes = []
        for file in files:
            with open(file.with_suffix(".log"), "wb") as log:
                processes.append(stack.enter_context(subprocess.Popen([*java, "kafka.Kafka", str(file)], stdout=log, stderr=log)))
            stack.callback(processes[-1].kill)
        patience = Patience(180)
        while any(brokers_known_at(port) < nodes for port in ports):
            check(all(process.poll() is None for process in processes) and not patience.ended(),
                  f"Kafka does not start: {''.join(file.with_suffix('.log').read_text()[-1000:] for file in files)}")
            time.sleep(0.2)
        yield {port: process.pid for port, process in zip(ports, processes, strict=True)}


class Broker(Node):
    """A Kafka process that a test can kill and start again. Its peer port is the port of the controller."""

    def __init__(self, directory: Path) -> None:
        port, controller_port = free_ports(2)
        super().__init__("java", 1, directory, "127.0.0.1", port, controller_port, directory / "kafka")
        self.config, self.log_path = directory / "kafka.properties", str(directory / "kafka.log")
        self.java = java_command(SHORT_LIVED_JVM)

    def command(self, *args: str) -> list[str]:
        return [*self.java, "kafka.Kafka", str(self.config), *args]


class KafkaCluster(Cluster):
    """One broker, for the methods of Cluster that use only Kafka's protocol. A second listener accepts USER with SCRAM-SHA-512.

    `more` adds or replaces settings of the broker. `users` maps the names of further users to their passwords.
    """

    USER, PASSWORD = "ann", "secret-of-ann"

    def __init__(self, context: Context, more: dict[str, object] | None = None, users: dict[str, str] | None = None) -> None:
        super().__init__(context, nodes=0)
        broker = Broker(context.dir)
        self.nodes.append(broker)
        context.servers.append(broker)
        self.sasl_bootstrap = f"127.0.0.1:{free_ports(1)[0]}"
        controller = f"127.0.0.1:{broker.peer_port}"
        settings: dict[str, object] = {
            "process.roles": "broker,controller", "node.id": 1, "controller.quorum.voters": f"1@{controller}", "log.dirs": broker.data_dir,
            "listeners": f"PLAINTEXT://{broker.bootstrap},CONTROLLER://{controller},SASL_PLAINTEXT://{self.sasl_bootstrap}",
            "controller.listener.names": "CONTROLLER", "sasl.enabled.mechanisms": "SCRAM-SHA-512",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
            "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
            "offsets.topic.replication.factor": 1, "offsets.topic.num.partitions": 1, "group.initial.rebalance.delay.ms": 0,
            "transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1, "transaction.state.log.num.partitions": 1,
            "log.cleaner.backoff.ms": 200, "log.cleaner.dedupe.buffer.size": 4 << 20}
        passwords = {self.USER: self.PASSWORD} | (users or {})
        format_storage(broker.java, broker.config, settings | (more or {}),
                       *(f"--add-scram=SCRAM-SHA-512=[name={name},password={password}]" for name, password in passwords.items()))

    def start(self, timeout: int = 180) -> KafkaCluster:
        self[1].start(timeout=timeout)
        eventually(lambda: brokers_known_at(self[1].port) == 1, timeout, 0.2, "the broker is registered")
        return self
