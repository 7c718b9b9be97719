"""A cluster of real escd processes, a stock producer that loads it, and the judgement of what it acknowledged."""

import contextlib
import hashlib
import os
import random
import signal
import time

from . import records as rec
from .cases import check, check_equal, eventually
from .patience import Patience
from .protocol import ProtocolError
from .server import Escd, free_ports

SECRET = "e2e-cluster-secret-0123456789"
# Small files and quick elections' worth of everything else left as it ships.
TUNING = "[tuning]\ncores = 1\npin = 'off'\n"
# For tests that need the same leaders for a while: with the defaults, a short pause of the CPU or the disk causes an election.
STEADY = TUNING + "[tuning.raft]\nelection_min_ms = 1000\nelection_max_ms = 1500\ndisk_stall_ms = 5000\n"
# With the default WAL segments, each node fills 200 MB with zeros when it starts. The suites of failures and storage keep them.
DEFAULT_WAL_SUITES = ("bit_rot/", "cluster/", "disk_faults/", "failover/", "long_messages/", "partitions/", "upgrade/")
SHORT_WAL_SEGMENTS = "[tuning.wal]\nsegment_bytes = '4MiB'\n"


class Node(Escd):
    """One node. `prefix` is put before the command, to run it elsewhere (ip netns exec NAME)."""

    def __init__(self, binary, number, directory, host, kafka_port, peer_port, data_dir=None, prefix=()):
        super().__init__(binary, data_dir or directory / f"node-{number}", directory / f"node-{number}.log")
        self.number, self.host, self.port, self.peer_port = number, host, kafka_port, peer_port
        self.prefix, self.config = list(prefix), directory / f"node-{number}.toml"

    def command(self, *args):
        return [*self.prefix, self.binary, "--config", str(self.config), "--data", self.data_dir, *args]

    def pause(self):
        os.kill(self.pid, signal.SIGSTOP)
        eventually(self.paused, 5, 0.01, f"node {self.number} stops")

    def resume(self):
        os.kill(self.pid, signal.SIGCONT)

    def serves(self):
        """Its catalog is as new as the cluster's; before that it sends clients elsewhere."""
        try:
            with self.connect(5) as client:
                return client.metadata(None) is not None
        except (OSError, ProtocolError):
            return False

    def groups(self):
        """What it knows of each of its groups; None when it does not answer."""
        try:
            with self.connect(5) as client:
                return client.call("NodeStatus", 0)["groups"]
        except (OSError, ProtocolError):
            return None

    def paused(self):
        with open(f"/proc/{self.pid}/stat") as stat:
            return stat.read().rpartition(")")[2].split()[0] == "T"


class Cluster:
    def __init__(self, context, nodes=3, tuning=TUNING, hosts=None, prefixes=None, data_dirs=None, groups=3):
        self.context, self.groups, self.tuning = context, groups, tuning
        self.clock_ahead_ms = 0  # the nodes' clocks, where a test has set them
        hosts = hosts or ["127.0.0.1"] * nodes
        ports = free_ports(2 * nodes)
        self.nodes = [Node(context.escd, n + 1, context.dir, hosts[n], ports[2 * n], ports[2 * n + 1],
                           (data_dirs or {}).get(n + 1), (prefixes or {}).get(n + 1, ())) for n in range(nodes)]
        context.servers += self.nodes
        for node in self.nodes:
            self.configure(node)

    def configure(self, node, secret=SECRET, cluster_id="e2e"):
        peers = ", ".join(f'{{ id = {n.number}, peer = "{n.host}:{n.peer_port}", kafka = "{n.bootstrap}" }}'
                          for n in self.nodes)
        unchanged = self.context.long or self.context.name.startswith(DEFAULT_WAL_SUITES) or "[tuning.wal]" in self.tuning
        wal = "" if unchanged else SHORT_WAL_SEGMENTS
        node.config.write_text(f"groups = {self.groups}\n{wal}[node]\nid = {node.number}\n[cluster]\nid = '{cluster_id}'\n"
                               f"secret = '{secret}'\nnodes = [{peers}]\n{self.tuning}")

    def grow(self):
        """Another machine: its configuration names everybody, the others' files stay as they are."""
        ports = free_ports(2)
        node = Node(self.context.escd, len(self.nodes) + 1, self.context.dir, "127.0.0.1", *ports)
        self.nodes.append(node)
        self.context.servers.append(node)
        self.configure(node)
        node.config.write_text(node.config.read_text().replace("[cluster]\n", "[cluster]\njoin = true\n"))
        return node

    def now_ms(self):
        return rec.now_ms() + self.clock_ahead_ms

    def __getitem__(self, number):
        return self.nodes[number - 1]

    @property
    def bootstrap(self):
        return ",".join(n.bootstrap for n in self.nodes)

    def start(self, timeout=30):
        for node in self.nodes:
            node.spawn()
        for node in self.nodes:
            node.wait_ready(timeout)
        for node in self.nodes:
            eventually(node.serves, timeout, 0.02, f"node {node.number} serves clients")
        return self

    def alive(self):
        return [n for n in self.nodes if n.alive()]

    def ask(self, function, timeout=30):
        """function(client) with any node that can answer, again until it does so without an error of transition."""
        patience, trouble = Patience(timeout), "no node is alive"
        while not patience.ended():
            for node in self.alive():
                try:
                    if node.paused():
                        continue
                    with node.connect(3) as client:
                        value = function(client)
                        if value is not None:
                            return value
                        trouble = f"node {node.number} has no answer yet"
                except (OSError, ProtocolError) as error:
                    trouble = f"node {node.number}: {error}"
            time.sleep(0.03)
        raise AssertionError(f"the cluster gave no answer in {timeout} s: {trouble}")

    def create_topic(self, name, partitions, configs=None, timeout=30):
        """Through whoever is the controller; returns when every partition has a leader, and the leader has it.

        One that is still creating its partition, or has yet to hear of the topic, refuses who wants to read.
        """
        def create(client):
            where = client.metadata(None)
            controller = next((b for b in where["brokers"] if b["node_id"] == where["controller_id"]), None)
            if controller is None:
                return None
            with self[controller["node_id"]].connect(10) as direct:
                code = direct.create_topic(name, partitions, configs, replication=-1)["error_code"]
            check(code in (0, 36, 41, 7, 5), f"create {name}: error {code}")
            return True if code in (0, 36) else None

        self.ask(create, timeout)
        missing = set(range(partitions))

        def complete():
            leaders = self.leaders(name, timeout)
            for number in {leaders[p] for p in missing}:
                wanted = [p for p in missing if leaders[p] == number]
                with contextlib.suppress(OSError, ProtocolError), self[number].connect(5) as client:
                    missing.difference_update(client.list_ends(name, wanted))
            return not missing

        eventually(complete, timeout, 0.03, what=f"every partition of {name} is there")

    def leaders(self, topic, timeout=30, avoid=()):
        """Node numbers by partition, once every partition has a living leader outside `avoid`."""
        def find(client):
            answer = client.metadata([topic])["topics"][0]
            parts = sorted(answer["partitions"], key=lambda p: p["index"])
            found = [p["leader_id"] for p in parts]
            good = answer["error_code"] == 0 and found and all(
                n > 0 and n not in avoid and self[n].alive() for n in found)
            return found if good else None

        return self.ask(find, timeout)

    def call_leader(self, topic, partition, function, timeout=30):
        """function(client) at the partition's leader; again while it returns None."""
        patience, trouble = Patience(timeout), ""
        while not patience.ended():
            leader = self[self.leaders(topic, timeout)[partition]]
            try:
                with leader.connect(5) as client:
                    value = function(client)
                    if value is not None:
                        return value
                    trouble = f"node {leader.number} has no answer yet"
            except (OSError, ProtocolError) as error:
                trouble = str(error)
            time.sleep(0.03)
        raise AssertionError(f"the leader of {topic}/{partition} gave no answer in {timeout} s: {trouble}")

    def end_offset(self, topic, partition, timeout=30):
        def ask(client):
            answer = client.list_offset(topic, partition, -1)
            return answer["offset"] if answer["error_code"] == 0 else None

        return self.call_leader(topic, partition, ask, timeout)

    def read(self, topic, partition, timeout=40):
        """Every record, from the leader, each checked against its batch's checksum; offsets must be dense."""
        records, patience = [], Patience(timeout)
        end = self.end_offset(topic, partition)

        def some(client):
            while len(records) < end and not patience.ended():
                answer = client.fetch(topic, partition, len(records), partition_max_bytes=1 << 20, max_wait_ms=200)
                if answer["error_code"] != 0:
                    return None
                for record in rec.read_batches(answer["records"]):
                    if record.offset >= len(records):
                        check_equal(record.offset, len(records), f"{topic}/{partition}: offsets not dense")
                        records.append(record)
            return True

        self.call_leader(topic, partition, some, timeout)
        check(len(records) >= end, f"{topic}/{partition}: only {len(records)} of {end} could be read")
        return records

    def produce(self, topic, partition, values, timeout=30):
        """One batch that is acknowledged, wherever the leader is; returns its base offset.

        Stored once, also when it has to be sent again: each is the first one of an idempotent producer of its own.
        """
        producer = random.SystemRandom().getrandbits(62)
        batch = rec.batch_of(values, producer_id=producer, producer_epoch=0, base_sequence=0)

        def send(client):
            answer = client.produce(topic, partition, batch, timeout_ms=3000)
            return answer["base_offset"] if answer["error_code"] == 0 else None

        return self.call_leader(topic, partition, send, timeout)

    def settle(self, timeout=60):
        """Until every living node has, and knows to be committed, all that any of them has.

        Followers hear of the last commit with a heartbeat, after the client has heard of it.
        """
        told = {}

        def settled():
            told.clear()
            told.update({node.number: node.groups() for node in self.alive()})
            ends = [{group["group_id"]: (group["last_index"], group["commit_index"], group["applied_index"])
                     for group in groups or []} for groups in told.values()]
            return ends[0] and all(end == ends[0] and all(len(set(three)) == 1 for three in end.values()) for end in ends)

        try:
            eventually(settled, timeout, 0.03)
        except AssertionError:
            raise AssertionError(f"the nodes do not come to have the same log within {timeout} s: {told}") from None

    def reigns(self, without=()):
        """(term, leader) of each group, once all living nodes say the same."""
        def agreed():
            told = [[(group["term"], group["leader_id"]) for group in node.groups() or []]
                    for node in self.alive() if node.number not in without]
            return told[0] if all(one == told[0] for one in told) and all(leader > 0 for _, leader in told[0]) else None

        return eventually(agreed, 30, 0.03, "all nodes know the same leaders")

    def balance(self):
        """Until each group is led by the node that is meant to: what hands over leaders some seconds after a start is done."""
        eventually(lambda: [leader for _, leader in self.reigns()] == [1 + group % len(self.nodes) for group in range(self.groups)],
                   60, what="each node leads its groups")

    def while_leaders_stay(self, function, attempts=20):
        """What function() returns, or finds to be wrong, while no group changes its leader.

        On a busy machine a leader that stands still for a moment loses its office at any time. What was wrong meanwhile is told.
        """
        for _ in range(attempts):
            before = self.reigns()
            try:
                value = function()
            except AssertionError as error:
                if self.reigns() == before:
                    raise
                self.context.note(f"asked again, as a leader has changed: {error}")
            else:
                if self.reigns() == before:
                    return value
        raise AssertionError(f"leaders have changed {attempts} times")

    def stop_all(self):
        """SIGTERM to all at once; every exit code must be 0."""
        self.settle()
        running = self.alive()
        for node in running:
            node.process.terminate()
        for node in running:
            check_equal(node.wait(), 0, f"exit code of node {node.number} after SIGTERM")

    def check_equal_logs(self, numbers=None, but_for=()):
        """Nodes are stopped: the partitions' files must hold the same bytes on all of them.

        But for topics that have one of the words `but_for` in their name: each node compacts when it comes to it.
        """
        images = {n.number: _image(n.data_dir) for n in self.nodes if numbers is None or n.number in numbers}
        first, wanted = next(iter(images.items()))
        check(wanted, f"node {first} stored nothing")
        for number, image in images.items():
            for name in sorted(set(image) | set(wanted)):
                if any(word in name for word in but_for):
                    continue
                check(image.get(name) == wanted.get(name),
                      f"{name} differs: node {first} has {wanted.get(name)}, node {number} has {image.get(name)}")
        return len(wanted)


def _without_padding(data, path):
    """The active segment's batches: zeroes may follow them, less than the 1 MiB that four direct appends take."""
    end = 0
    while end + 12 <= len(data) and (length := int.from_bytes(data[end + 8:end + 12], "big")) > 0:
        end += 12 + length
    check(len(data) - end < 1 << 20 and not any(data[end:]), f"{path}: something lies behind the batches, from byte {end} on")
    return data[:end]


def _image(data_dir):
    """Partition -> (bytes, hash) of its segment files in the order of their offsets."""
    image = {}
    for root, _, files in sorted(os.walk(data_dir)):
        segments = sorted(f for f in files if f.endswith(".log"))
        if not segments or ".damaged-" in root:  # put aside
            continue
        digest, size = hashlib.sha256(), 0
        for name in segments:
            with open(os.path.join(root, name), "rb") as file:
                data = file.read()
            if name == segments[-1]:
                data = _without_padding(data, os.path.join(root, name))
            digest.update(data)
            size += len(data)
        image[os.path.relpath(root, data_dir)] = (size, digest.hexdigest()[:16])
    return image


def value_of(partition, sequence):
    head = f"{partition}:{sequence}:"
    return (head + "abcdefghij" * (sequence * 37 % 40)).encode()


def _producer(bootstrap, ack_path, topic, partitions, rate, settings):
    """Never returns. One line per report: 'A partition sequence offset milliseconds' or 'E partition sequence code'."""
    import confluent_kafka
    out = os.open(ack_path, os.O_WRONLY | os.O_CREAT | os.O_APPEND)

    def delivered(error, message):
        sequence = message.value().split(b":", 2)[1].decode()
        if error is None:
            line = f"A {message.partition()} {sequence} {message.offset()} {time.monotonic() * 1000:.1f}\n"
        else:
            line = f"E {message.partition()} {sequence} {error.name()}\n"
        os.write(out, line.encode())

    producer = confluent_kafka.Producer({
        "bootstrap.servers": bootstrap, "acks": "all", "linger.ms": 2, "message.timeout.ms": 60000,
        "reconnect.backoff.ms": 20, "reconnect.backoff.max.ms": 100, "log_level": 0, "retry.backoff.ms": 50,
        "socket.nagle.disable": True, "topic.metadata.refresh.fast.interval.ms": 50, **settings})
    sequences, sent, began = [0] * partitions, 0, time.monotonic()
    while True:
        partition = sent % partitions
        try:
            producer.produce(topic, value_of(partition, sequences[partition]), partition=partition,
                             on_delivery=delivered)
            sequences[partition] += 1
            sent += 1
        except BufferError:
            producer.poll(0.05)
        ahead = sent / rate - (time.monotonic() - began)
        producer.poll(max(0.0, min(ahead, 0.05)) if ahead > 0.005 else 0)
        if ahead < -1:  # the cluster was away: do not catch up in one burst
            sent, began = 0, time.monotonic()


class Load:
    """A stock producer in a process of its own.

    It is not idempotent: a message whose acknowledgement was lost may be stored twice. That holds even without
    retries (the default), since librdkafka repeats what a leader in abdication answered with
    NOT_LEADER_OR_FOLLOWER. First appearances must be in order under the first leader. Under those that follow, whatever
    another node has refused is repeated a moment later, and messages behind it may have been stored meanwhile: the old
    leader as it ended, the new one before it had begun, or one that the client was sent to by a node that was behind.
    An idempotent one keeps the order under all leaders. Always: what was acknowledged is at its offset, and no offset
    is acknowledged twice.
    """

    def __init__(self, cluster, topic="load", partitions=3, rate=1500, retries=False, settings=None,
                 bootstrap=None):
        self.cluster, self.topic, self.partitions = cluster, topic, partitions
        self.path = str(cluster.context.dir / f"acks-{topic}")
        self.acknowledged = [{} for _ in range(partitions)]  # offset -> sequence
        self.implied = [set() for _ in range(partitions)]    # sequences that were acknowledged without an offset
        self.times = [[] for _ in range(partitions)]         # milliseconds of each acknowledgement
        self.errors, self.position, self.rest = [], 0, ""
        open(self.path, "w").close()
        cluster.create_topic(topic, partitions)
        more = dict(settings or {})
        self.idempotent = more.get("enable.idempotence", False)
        more.setdefault("message.send.max.retries", 1000000 if retries else 0)
        if retries:
            more.setdefault("max.in.flight.requests.per.connection", 1)  # else retries change the order
        self.pid = os.fork()
        if self.pid == 0:
            try:
                _producer(bootstrap or cluster.bootstrap, self.path, topic, partitions, rate, more)
            except BaseException as error:  # whoever waits for acknowledgements is told
                with open(self.path, "a", encoding="ascii", errors="replace") as file:
                    file.write(f"X {' '.join(repr(error).split())}\n")
            finally:
                os._exit(1)
        cluster.context.defer(self.stop)
        self.wait_progress(what="the load starts")

    def stop(self):
        if self.pid:
            os.kill(self.pid, signal.SIGKILL)
            os.waitpid(self.pid, 0)
            self.pid = 0
        self.poll()

    def poll(self):
        with open(self.path, encoding="ascii") as file:
            file.seek(self.position)
            text = self.rest + file.read()
            self.position = file.tell()
        lines = text.split("\n")
        self.rest = lines.pop()
        for line in lines:
            check(not line.startswith("X"), f"the producer has ended: {line[2:]}")
            kind, partition, sequence, *more = line.split()
            if kind == "E":
                self.errors.append(more[0])
                continue
            partition = int(partition)
            self.times[partition].append(float(more[1]))
            if self.idempotent and more[0] == "None":
                # When a later batch succeeds, librdkafka reports the batches that await a retry as delivered, without offsets.
                self.implied[partition].add(int(sequence))
                continue
            other = self.acknowledged[partition].setdefault(int(more[0]), int(sequence))
            check_equal(other, int(sequence), f"offset {more[0]} of partition {partition} was acknowledged twice")
        return self.count()

    def count(self):
        return sum(map(len, self.times))

    def wait_progress(self, partitions=None, more=20, timeout=40, what="acknowledgements go on"):
        """Until each of these partitions has had `more` further acknowledgements."""
        self.poll()
        chosen = range(self.partitions) if partitions is None else partitions
        goal = {p: len(self.times[p]) + more for p in chosen}
        patience = Patience(timeout)
        while any(len(self.times[p]) < goal[p] for p in chosen):
            check(not patience.ended(),
                  f"{what}: not within {timeout} s ({ {p: more - goal[p] + len(self.times[p]) for p in chosen} }"
                  f" of {more} new ones by partition; errors {sorted(set(self.errors))})")
            time.sleep(0.02)
            self.poll()

    def wait_silence(self, seconds=2, what="acknowledgements end"):
        """Until none has come for so long, although the producer goes on."""
        patience = Patience(40)
        while True:
            before = self.poll()
            time.sleep(seconds)
            if self.poll() == before:
                return
            check(not patience.ended(), f"{what}: they still come")

    def run(self, seconds):
        time.sleep(seconds)
        self.poll()

    def longest_gap_ms(self, partition, since_ms):
        """Between two acknowledgements, of which the later one came after `since_ms` (time.monotonic)."""
        times = sorted(self.times[partition])
        return max((b - a for a, b in zip(times, times[1:]) if b >= since_ms), default=0.0)

    def verify(self):
        """Everything acknowledged is at its offset; order kept; nothing twice, as far as the client allows."""
        self.poll()
        stored = duplicates = 0
        for partition in range(self.partitions):
            records = self.cluster.read(self.topic, partition)
            sequences, seen, highest = [], set(), -1
            late, first_leader = set(), records[0].epoch if records else 0
            for record in records:
                where, sequence, _ = record.value.split(b":", 2)
                sequence = int(sequence)
                check_equal(int(where), partition, f"offset {record.offset} of partition {partition}: foreign record")
                check_equal(record.value, value_of(partition, sequence), f"partition {partition} offset {record.offset}")
                if record.epoch > first_leader and not self.idempotent:
                    late.update(range(highest + 1, sequence))
                if sequence <= highest:
                    check(sequence in late or sequence in seen,
                          f"partition {partition} offset {record.offset}: sequence {sequence} after {highest}")
                    duplicates += sequence in seen
                seen.add(sequence)
                highest = max(highest, sequence)
                sequences.append(sequence)
            for offset, sequence in self.acknowledged[partition].items():
                check(offset < len(sequences), f"partition {partition}: acknowledged offset {offset} is lost "
                                               f"(the log ends at {len(sequences)})")
                check_equal(sequences[offset], sequence, f"partition {partition}: acknowledged offset {offset}")
            check_equal(self.implied[partition] - seen, set(), f"partition {partition}: lost records that a later batch acknowledged")
            stored += len(records)
        check(self.count() > 50, f"only {self.count()} acknowledgements: no real load")
        return stored, duplicates

    def finish(self):
        """Ends the load, verifies through clients, stops the nodes, compares their files."""
        self.stop()
        stored, duplicates = self.verify()
        self.cluster.stop_all()
        self.cluster.check_equal_logs()
        self.cluster.context.note(f"{self.count()} acknowledged, {stored} stored, none lost"
                                  + (f", {duplicates} stored twice by retries" if duplicates else "")
                                  + (f", {len(self.errors)} refused or unknown" if self.errors else ""))
