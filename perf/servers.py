"""escd processes of a measurement: one node, or a cluster on this machine, in a temporary directory."""

import json
import os
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from certificates import Certificates

START_TIMEOUT_S = 20
STOP_TIMEOUT_S = 20
REMOVAL_TIMEOUT_S = 60
SETTLE_S = 7            # leaders move to their preferred nodes
STOPPED_S, RUNNING_S = 0.2, 0.8


def free_ports(count):
    """Different from each other, below the range from which the kernel gives to clients."""
    found = []
    for port in random.sample(range(15000, 32000), 1000):
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
                found.append(port)
            except OSError:
                continue
        if len(found) == count:
            return found
    raise RuntimeError(f"cannot find {count} free ports")


def stolen_and_all_ticks():
    """CPU time that the host gave to others, and all of it."""
    fields = [int(field) for field in Path("/proc/stat").read_text().split("\n", 1)[0].split()[1:9]]
    return fields[7], sum(fields)


def steal_percent(ticks):
    """Of the CPUs, since `ticks` were read."""
    stolen, every = (now - was for now, was in zip(stolen_and_all_ticks(), ticks))
    return 100 * stolen / max(every, 1)


def process_cpu_seconds(pid):
    """Returns the CPU time of all threads, including io_uring workers and threads that have exited."""
    return time.clock_gettime(~pid << 3 | 2)  # the clock id of clock_getcpuclockid(3)


class Server:
    """One escd on a free port with a directory of its own; `cluster` is the text of its [cluster] table."""

    def __init__(self, options, build, profile, directory, number, host, port, cluster, arguments, prefix):
        self.directory, self.number, self.host, self.port = directory, number, host, port
        directory.mkdir()
        command = [*prefix, str(build / "escd"), "--data", str(directory / "data"), "--profile", profile]
        if cluster:
            config = directory / "escd.toml"
            config.write_text(f"{cluster}[node]\nid = {number}\n")
            # Each would pin its cores to the same CPUs: they do not know of each other.
            command += ["--config", str(config), "--pin", "off"]
        else:
            command += ["--kafka", f"127.0.0.1:{port}"]
        self.command = command + list(arguments) + options.escd
        self.start()

    def start(self):
        self.log = open(self.directory / "escd.log", "ab")
        # The data is temporary. Earlier releases ignore this variable, but would reject the setting.
        self.process = subprocess.Popen(self.command, stdout=self.log, stderr=self.log, env=os.environ | {"ESCD_ALLOW_VOLATILE_STORAGE": "true"})
        self.started = time.monotonic()

    def wait_ready(self):
        deadline = time.monotonic() + START_TIMEOUT_S
        while time.monotonic() < deadline and self.process.poll() is None:
            try:
                socket.create_connection((self.host, self.port), timeout=1).close()
                return
            except OSError:
                time.sleep(0.02)
        raise RuntimeError(f"escd did not start:\n{self.log_tail()}")

    def cpu_seconds(self):
        return process_cpu_seconds(self.process.pid)

    def rss_mb(self):
        return next(int(line.split()[1]) / 1024
                    for line in Path(f"/proc/{self.process.pid}/status").read_text().splitlines()
                    if line.startswith("VmRSS"))

    def has_topics(self):
        """Files of partitions: those of a deleted topic go a second later, a megabyte at a time. Not those of esctl's own."""
        return any(path.is_file() and "-__" not in path.parent.name
                   for path in (self.directory / "data").glob("group-*/partitions/*/*"))

    def disk_mb(self):
        return sum(path.stat().st_blocks for path in (self.directory / "data").rglob("*") if path.is_file()) / 2048

    def log_tail(self):
        return "\n".join((self.directory / "escd.log").read_text(errors="replace").splitlines()[-15:])

    def stop(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
            try:
                self.process.wait(STOP_TIMEOUT_S)
            except subprocess.TimeoutExpired:
                self.kill()
        self.log.close()

    def kill(self):
        """As a crash."""
        self.process.kill()
        self.process.wait()


class Servers:
    """All nodes of a cluster, or the only one, below one temporary directory. `build` has their escd.

    With `tls` clients may also come by TLS, to another port. With a `network` of namespaces each node is in its own.
    `disks` has a directory for each node.
    """

    def __init__(self, options, build, profile, arguments, tls=False, network=None, arguments_of=lambda _: (), disks=None):
        self.options = options
        self.directory = Path(tempfile.mkdtemp(prefix="esc-perf.", dir=options.dir))
        self.administrator = self.load = None  # files that esctl and esc-bench log in by, where rights matter
        ports = free_ports(3 * options.nodes)
        self.warm = False  # whether the nodes have served a full warm-up
        self.peer_ports = ports[1:2 * options.nodes:2]
        self.tls_ports = {n + 1: ports[2 * options.nodes + n] for n in range(options.nodes)}
        self.certificates = Certificates(self.directory) if tls else None
        hosts = network.hosts if network else ["127.0.0.1"] * options.nodes
        peers = ", ".join(f'{{ id = {n + 1}, peer = "{hosts[n]}:{ports[2 * n + 1]}", kafka = "{hosts[n]}:{ports[2 * n]}" }}'
                          for n in range(options.nodes))
        cluster = ""
        if options.nodes > 1:
            cluster = f"[cluster]\nid = 'perf'\nsecret = 'measured in the open'\nnodes = [{peers}]\n"
        listeners = [self.certificates.listener(self.tls_ports, n + 1) if tls else [] for n in range(options.nodes)]
        homes = disks or [self.directory] * options.nodes
        self.nodes = [Server(options, build, profile, homes[n] / f"node-{n + 1}", n + 1, hosts[n], ports[2 * n], cluster,
                             [*arguments, *listeners[n], *arguments_of(n + 1)], network.prefixes[n + 1] if network else ())
                      for n in range(options.nodes)]

    def port(self, node, tls):
        return self.tls_ports[node.number] if tls else node.port

    def context(self, tls):
        """For clients in Python; None: they do without TLS."""
        return self.certificates.context() if tls else None

    def way_in(self, node, tls):
        """Arguments of esc-bench."""
        settings = ["--command-config", str(self.certificates.settings)] if tls else []
        return ["--bootstrap", f"{node.host}:{self.port(node, tls)}", *settings]

    def restart(self):
        for node in self.nodes:
            node.stop()
        for node in self.nodes:
            node.start()
        self.warm = False
        self.wait_ready()

    def reset(self):
        """Restarts the nodes without their data and server logs. This is faster than deleting thousands of partitions."""
        for node in self.nodes:
            node.kill()
            shutil.rmtree(node.directory / "data")
            (node.directory / "escd.log").unlink()
        self.restart()

    def wait_ready(self):
        for node in self.nodes:
            node.wait_ready()
        if len(self.nodes) > 1:
            time.sleep(max(0, self.nodes[-1].started + SETTLE_S - time.monotonic()))
        self.fresh_disk_mb = sum(node.disk_mb() for node in self.nodes)

    def wait_until_removed(self):
        """What the last run has left would be removed during the next one."""
        deadline = time.monotonic() + REMOVAL_TIMEOUT_S
        while any(node.has_topics() for node in self.nodes):
            if time.monotonic() > deadline:
                raise RuntimeError(f"files of deleted topics are still there after {REMOVAL_TIMEOUT_S} s")
            time.sleep(0.1)
        time.sleep(1)

    def alive(self):
        return all(node.process.poll() is None for node in self.nodes)

    def cpu_seconds(self):
        return [node.cpu_seconds() for node in self.nodes]

    def rss_mb_of_largest(self):
        return max(node.rss_mb() for node in self.nodes)

    def idle_cores(self, seconds):
        """Of a core, what the busiest node takes when nobody asks it for anything."""
        before = self.cpu_seconds()
        time.sleep(seconds)
        return max((now - was) / seconds for now, was in zip(self.cpu_seconds(), before))

    def esctl(self, *words):
        login = ["--command-config", str(self.administrator)] if self.administrator else []
        done = subprocess.run([str(self.options.build / "esctl"), "--bootstrap", f"{self.nodes[0].host}:{self.nodes[0].port}", *login,
                               "--output", "json", *words], capture_output=True, text=True, timeout=60)
        if done.returncode != 0:
            raise RuntimeError(f"esctl {' '.join(words)}: {done.stderr.strip()}")
        return json.loads(done.stdout)

    def healthy(self) -> bool:
        try:
            self.esctl("cluster", "status")
        except RuntimeError:
            return False
        return True

    def leader_of(self, topic):
        """Of its first partition."""
        deadline = time.monotonic() + START_TIMEOUT_S
        while time.monotonic() < deadline:
            leader = self.esctl("topic", "describe", topic)["partitions"][0]["leader"]
            for node in self.nodes:
                if node.number == leader:
                    return node
            time.sleep(0.1)
        raise RuntimeError(f"topic {topic} has no leader")

    def follower_of(self, topic):
        """A node that leads no partition of the topic, and of those the one that leads the fewest groups."""
        leaders = {partition["leader"] for partition in self.esctl("topic", "describe", topic)["partitions"]}
        led = [group["leader"] for group in self.esctl("cluster", "status")["groups"]]
        free = [node for node in self.nodes if node.number not in leaders]
        if not free:
            raise RuntimeError(f"every node leads a partition of {topic}")
        return min(free, key=lambda node: led.count(node.number))

    def log(self):
        return "".join((node.directory / "escd.log").read_text(errors="replace") for node in self.nodes)

    def log_tail(self):
        return "\n".join(node.log_tail() for node in self.nodes)

    def stop(self):
        for node in self.nodes:
            node.stop()
        for directory in (self.directory, *(node.directory for node in self.nodes)):
            shutil.rmtree(directory, ignore_errors=True)


class SlowNode:
    """While it is open, the node stands still for 200 ms of every second."""

    def __init__(self, node):
        self.node, self.over = node, threading.Event()
        self.thread = threading.Thread(target=self.run)

    def run(self):
        while not self.over.wait(RUNNING_S):
            self.node.process.send_signal(signal.SIGSTOP)
            time.sleep(STOPPED_S)
            self.node.process.send_signal(signal.SIGCONT)

    def __enter__(self):
        self.thread.start()

    def __exit__(self, *_):
        self.over.set()
        self.thread.join()
