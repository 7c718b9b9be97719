"""Runs MirrorMaker 2 for perf/mirror, as a connector in a standalone Kafka Connect worker. One JVM can therefore serve all rounds."""

import contextlib
import http.client
import json
import os
import subprocess
from collections.abc import Iterator, Mapping
from pathlib import Path

from loads import wait_for
from servers import free_ports
from stock_clients import installed

# The parallel collector has the highest throughput.
JVM = ("-Xms1g", "-Xmx1g", "-XX:+UseParallelGC", "-XX:+AlwaysPreTouch", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn")
CONVERTER = "org.apache.kafka.connect.converters.ByteArrayConverter"
# Connect's defaults are batches of 16 KiB and one request in flight. A socket buffer of -1 lets the kernel choose the size.
PRODUCER = {"acks": "all", "enable.idempotence": "true", "max.in.flight.requests.per.connection": 5, "linger.ms": 10, "batch.size": 256 << 10,
            "max.request.size": 2 << 20, "buffer.memory": 64 << 20, "send.buffer.bytes": -1}
CONSUMER = {"max.poll.records": 2000, "fetch.max.bytes": 16 << 20, "receive.buffer.bytes": -1}
# MirrorMaker only copies records. Its other work is off.
CONNECTOR = {"connector.class": "org.apache.kafka.connect.mirror.MirrorSourceConnector", "target.cluster.alias": "target",
             "emit.offset-syncs.enabled": "false", "sync.topic.acls.enabled": "false", "sync.topic.configs.enabled": "false",
             "refresh.topics.enabled": "false", "tasks.max": len(os.sched_getaffinity(0)),
             **{f"producer.override.{key}": value for key, value in PRODUCER.items()},
             **{f"source.consumer.{key}": value for key, value in CONSUMER.items()}}


class MirrorMaker:
    def __init__(self, process: subprocess.Popen[bytes], port: int, source: str, log: Path) -> None:
        self.process, self.port, self.source, self.log = process, port, source, log

    def request(self, method: str, path: str, body: Mapping[str, str] | None = None) -> None:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)) as connection:
            connection.request(method, path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
            response = connection.getresponse()
            if response.status >= 300:
                raise RuntimeError(f"Kafka Connect responds to {method} {path} with {response.status}: {response.read().decode()[:500]}")

    def log_tail(self) -> str:
        return self.log.read_text(errors="replace")[-1500:]

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise RuntimeError(f"Kafka Connect has exited:\n{self.log_tail()}")
        try:
            self.request("GET", "/health")
        except (OSError, RuntimeError):
            return False
        return True

    @contextlib.contextmanager
    def copying(self, topic: str, target: str, alias: str) -> Iterator[None]:
        """Copies the topic from its start to the topic ALIAS.TOPIC. Each call needs a new alias."""
        settings = CONNECTOR | {"topics": topic, "source.cluster.alias": alias, "source.cluster.bootstrap.servers": self.source,
                                "target.cluster.bootstrap.servers": target, "producer.override.bootstrap.servers": target}
        self.request("PUT", f"/connectors/{alias}/config", {key: str(value) for key, value in settings.items()})
        try:
            yield
        except RuntimeError as error:
            raise RuntimeError(f"{error}; the log of MirrorMaker ends with:\n{self.log_tail()}") from None
        self.request("DELETE", f"/connectors/{alias}")


@contextlib.contextmanager
def running_mirror_maker(directory: Path, source: str) -> Iterator[MirrorMaker]:
    """The worker reads only the cluster id from its own bootstrap address. Each connector names its target."""
    port, file, log = free_ports(1)[0], directory / "connect.properties", directory / "connect.log"
    settings = {"bootstrap.servers": source, "listeners": f"http://127.0.0.1:{port}", "plugin.discovery": "service_load",
                "key.converter": CONVERTER, "value.converter": CONVERTER, "header.converter": CONVERTER,
                "offset.storage.file.filename": directory / "connect.offsets"}
    file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    command = ["java", *JVM, "-cp", f"{installed('mirror-maker')}/*", "org.apache.kafka.connect.cli.ConnectStandalone", str(file)]
    with open(log, "wb") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            worker = MirrorMaker(process, port, source, log)
            wait_for(worker.is_ready, "Kafka Connect to start")
            yield worker
        finally:
            process.kill()
