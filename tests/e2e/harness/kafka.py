"""A real Kafka on loopback, from Maven's packages. Each node is broker and controller."""

import contextlib
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from .cases import check
from .patience import Patience
from .programs import install
from .protocol import ProtocolError, RawClient
from .server import free_ports


def brokers_known_at(port: int) -> int:
    try:
        with RawClient(port) as client:
            return len(client.metadata([])["brokers"])
    except (OSError, ProtocolError):
        return 0


@contextlib.contextmanager
def real_kafka(directory: Path, nodes: int, settings: dict[str, object], java_options: tuple[str, ...] = ("-Xmx512m",),
               sasl_port: int | None = None) -> Iterator[list[int]]:
    """Its ports for clients. Data and logs are in `directory`. The first node also listens for SASL_PLAINTEXT at `sasl_port`."""
    with kafka_brokers(directory, nodes, settings, java_options, sasl_port) as pid_by_port:
        yield list(pid_by_port)


@contextlib.contextmanager
def kafka_brokers(directory: Path, nodes: int, settings: dict[str, object], java_options: tuple[str, ...],
                  sasl_port: int | None = None) -> Iterator[dict[int, int]]:
    """Works like real_kafka, but maps each port to the process id of its broker."""
    java = ["java", *java_options, "-cp", f"{install('kafka')}/*"]
    ports, controllers = free_ports(nodes), free_ports(nodes)
    voters = ",".join(f"{number}@127.0.0.1:{port}" for number, port in enumerate(controllers, 1))
    files = [directory / f"kafka-{number + 1}.properties" for number in range(nodes)]
    for number, file in enumerate(files):
        sasl = f",SASL_PLAINTEXT://127.0.0.1:{sasl_port}" if sasl_port and number == 0 else ""
        own = {"process.roles": "broker,controller", "node.id": number + 1, "controller.quorum.voters": voters,
               "listeners": f"PLAINTEXT://127.0.0.1:{ports[number]},CONTROLLER://127.0.0.1:{controllers[number]}{sasl}",
               "controller.listener.names": "CONTROLLER", "log.dirs": file.with_suffix("")}
        file.write_text("".join(f"{key}={value}\n" for key, value in (own | settings).items()))
        subprocess.run([*java, "kafka.tools.StorageTool", "format", "-t", "AAAAAAAAAAAAAAAAAAAAAQ", "-c", str(file)],
                       check=True, stdout=subprocess.DEVNULL)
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
