"""Many clients with a connection each: what idle ones take, and how they come back when their leader was killed.

All of them are in this process, on the machine of the nodes. What that costs is in what they measure, with TLS and without.
"""

import json
import random
import resource
import select
import ssl
import statistics
import subprocess
import threading
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor

from servers import Servers, steal_percent, stolen_and_all_ticks

from harness.protocol import ProtocolError, RawClient
from harness.records import batch_of

IDLE_CLIENTS = 10_000
ESCD_FILES = 3_000      # what a node keeps for its data, and a little more
AT_A_TIME = 8           # that connect
SETTLED_S = 5

WRITERS = 1_000
PAUSE_S = 1.0           # between two events of each
AGAIN_S = 0.1           # until the next attempt, as Kafka's clients have it
PATIENCE_S = 60
TOPICS = 8
OTHERS = ["--rate", "1000", "--warm-up", "1", "--duration", "12", "--on-disconnect", "reconnect", "--quiet"]
KILLED_AFTER_S = 6      # of these...
QUIET_SECONDS = 3       # ...hence so many of those that are measured come before, however slowly the program starts


class Client(RawClient):
    """By TLS where there is a context."""

    def __init__(self, port: int, context: ssl.SSLContext | None) -> None:
        super().__init__(port)
        if context is not None:
            self.socket = context.wrap_socket(self.socket, server_hostname="127.0.0.1")


def count_ended(clients: Sequence[RawClient], seconds: float = 0) -> int:
    """Waits until one has lost its connection. Clients that wait for no answer hear nothing else."""
    poll = select.poll()
    for client in clients:
        poll.register(client.socket, select.POLLIN)
    return len(poll.poll(1000 * seconds))


# --- idle clients ---------------------------------------------------------------------------------------


def allow_open_files(wanted: int) -> None:
    """For this process and for the nodes that it starts: each connection is one at both ends."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard != resource.RLIM_INFINITY and hard < wanted:
        raise RuntimeError(f"{wanted:,} open files are needed, and no more than {hard:,} are allowed here: raise the hard limit (ulimit -Hn)")
    if soft != resource.RLIM_INFINITY and soft < wanted:
        resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))


def hold_idle(servers: Servers, tls: bool) -> dict[str, float]:
    """Memory of a node that has just started: one that had as many clients keeps what they took."""
    allow_open_files(IDLE_CLIENTS + ESCD_FILES)
    servers.restart()
    time.sleep(SETTLED_S)
    node, ticks = servers.nodes[0], stolen_and_all_ticks()
    port, context, before = servers.port(node, tls), servers.context(tls), node.rss_mb()

    def enter(_: int) -> Client:
        try:
            client = Client(port, context)
            client.call("ApiVersions", 0)
        except (OSError, ProtocolError) as error:
            raise RuntimeError(f"a client cannot connect: {error}") from error
        return client

    with ThreadPoolExecutor(AT_A_TIME) as pool:
        clients = list(pool.map(enter, range(IDLE_CLIENTS)))
    time.sleep(SETTLED_S)
    taken, ended = node.rss_mb() - before, count_ended(clients)
    for client in clients:
        client.close()
    if ended:
        raise RuntimeError(f"{ended:,} of {IDLE_CLIENTS:,} idle clients have lost their connection")
    return {"idle_clients_mb": taken, "idle_client_kb": 1024 * taken / IDLE_CLIENTS, "steal_percent": steal_percent(ticks)}


# --- a leader is killed ---------------------------------------------------------------------------------


class Writers:
    """While it is open, each client writes an event a second to the topic's leader, and looks for the next leader when that is gone."""

    def __init__(self, topic: str, ports: list[int], context: ssl.SSLContext | None) -> None:
        self.topic, self.ports, self.context = topic, ports, context
        self.event = batch_of([bytes(512)])
        self.served_since = [0.0] * WRITERS  # by the connection that each has now
        self.over = threading.Event()
        self.threads = [threading.Thread(target=self.work, args=(number,), daemon=True) for number in range(WRITERS)]

    def work(self, number: int) -> None:
        while not self.over.is_set():
            try:
                with self.find_leader() as client:
                    self.write(client)
                    self.served_since[number] = time.monotonic()
                    while not self.over.is_set() and not count_ended([client], PAUSE_S):
                        self.write(client)
            except (OSError, ProtocolError):
                self.over.wait(AGAIN_S)

    def write(self, client: Client) -> None:
        code = client.produce(self.topic, 0, self.event)["error_code"]
        if code != 0:
            raise ProtocolError(f"a record was rejected with error code {code}")

    def find_leader(self) -> Client:
        """Any node is asked, by one connection, until it names a leader that answers. It may be that one itself."""
        port = random.choice(self.ports)
        guide = Client(port, self.context)
        while not self.over.is_set():
            told = guide.metadata([self.topic])
            leaders = [partition["leader_id"] for topic in told["topics"] for partition in topic["partitions"]]
            for leading in [node["port"] for node in told["brokers"] if node["node_id"] in leaders]:
                if leading == port:
                    return guide
                try:
                    leader = Client(leading, self.context)
                except OSError:
                    continue
                guide.close()
                return leader
            self.over.wait(AGAIN_S)
        raise ProtocolError("the search for the leader was stopped")

    def wait_served(self, since: float) -> list[float]:
        """Seconds from then until each wrote by a new connection, the quickest first."""
        deadline = time.monotonic() + PATIENCE_S
        while True:
            times = sorted(served - since for served in self.served_since)
            if times[0] > 0:
                return times
            if time.monotonic() > deadline:
                raise RuntimeError(f"{sum(each <= 0 for each in times):,} of {WRITERS:,} clients cannot write after {PATIENCE_S} s")
            time.sleep(0.05)

    def __enter__(self) -> Writers:
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.over.set()
        for thread in self.threads:
            thread.join()


def kill_leader(servers: Servers, tls: bool) -> dict[str, float]:
    """When its clients write again, and how long those of another leader wait meanwhile."""
    ticks, results = stolen_and_all_ticks(), servers.directory / "others.json"
    topics = [f"led-{number}" for number in range(TOPICS)]  # they go to all groups in turn, which have different leaders
    for name in topics:
        servers.esctl("topic", "create", name)
    with Writers(topics[0], [servers.port(node, tls) for node in servers.nodes], servers.context(tls)) as writers:
        writers.wait_served(0)
        leaders = {name: servers.leader_of(name) for name in topics}
        killed = leaders[topics[0]]
        other = next((name for name in topics if leaders[name] is not killed), None)
        if other is None:
            raise RuntimeError(f"node {killed.number} leads everything")
        command = [str(servers.options.build / "esc-bench"), "produce", *servers.way_in(leaders[other], tls), "--topic", other,
                   "--json", str(results), *OTHERS]
        with subprocess.Popen(command) as program:
            time.sleep(KILLED_AFTER_S)
            moment = time.monotonic()
            killed.kill()
            back = writers.wait_served(moment)
    if program.returncode != 0:
        raise RuntimeError(f"a client of another leader failed: exit code {program.returncode}")
    seconds = json.loads(results.read_text())["runs"][0]["ack_seconds"]
    killed.start()
    servers.wait_ready()
    for name in topics:
        servers.esctl("topic", "delete", name)
    return {"first_back_ms": 1000 * back[0], "median_back_ms": 1000 * statistics.median(back), "last_back_ms": 1000 * back[-1],
            "others_p99_us_before": max(second["p99_us"] for second in seconds[:QUIET_SECONDS]),
            "others_p99_us": max(second["p99_us"] for second in seconds[QUIET_SECONDS:]),
            "others_max_us": max(second["max_us"] for second in seconds[QUIET_SECONDS:]),
            "steal_percent": steal_percent(ticks)}
