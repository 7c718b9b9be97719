"""The lane between nodes on each of its ports, and polling of the card: three nodes in network namespaces.

Times are noted and not judged: other tests share the processors. tests/peer/datagram_path_test.cpp has them on virtual time.
"""

import contextlib
import itertools
import json
import os
import platform
import random
import re
import socket
import threading
import time
from pathlib import Path
from typing import Any

from harness.cases import Context, Skip, check, check_equal, eventually, test
from harness.cluster import STEADY, TUNING, Cluster, Load, Node
from harness.exposition import Exposition
from harness.namespaces import Network, run
from harness.protocol import ProtocolError
from harness.records import batch_of
from harness.server import run_to_end
from harness.web import Web, web_port

LINKS = 6  # of a node: three groups, two peers
SMALL = "esc_lane_small_messages_total"
UDP, TCP = "ip protocol udp", "ip protocol tcp"


class LaneCluster(Cluster):
    def __init__(self, context: Context, ports: list[str], tuning: str = TUNING) -> None:
        self.network = Network(context.defer)
        self.ports = ports
        super().__init__(context, tuning=tuning, hosts=self.network.hosts, prefixes=self.network.prefixes)
        for node in self.nodes:
            if "built without DPDK" in (plan_of(node)["lane"]["why_not"] or ""):
                raise Skip("escd was built without DPDK")

    def configure(self, node: Node, *arguments: Any, **options: Any) -> None:
        super().configure(node, *arguments, **options)
        keys = "".join(f"{key} = '{value}'\n" for key, value in self.network.lane(node.number, self.ports[node.number - 1]).items())
        node.config.write_text(f"{node.config.read_text()}[admin]\nlisten = '{node.host}:0'\n[tuning.net]\n{keys}")

    def total(self, name: str, **labels: str) -> float:
        return sum(metrics(node).total(name, **labels) for node in self.alive())

    def await_lanes(self, count: int = 3 * LINKS) -> float:
        """By the logs: on a busy machine some are closed for a millisecond at any time. Returns the seconds that it took."""
        def usable(node: Node) -> int:
            last = {link: event for event, link in re.findall(r"peer_(lane_open|lane_silent|link_down) (group=\d+ peer=\d+)", node.log())}
            return list(last.values()).count("lane_open")

        began = time.monotonic()
        eventually(lambda: sum(map(usable, self.alive())) == count, 40, 0.02, f"{count} lanes are used")
        return time.monotonic() - began

    def share_of_lane(self, messages: int) -> float:
        """Of the next so many small ones."""
        def counts() -> list[float]:
            return [self.total(SMALL, way=way) for way in ("lane", "tcp")]

        before = counts()
        eventually(lambda: sum(counts()) - sum(before) >= messages, 60, 0.3, f"{messages} small messages")
        by_lane, by_tcp = (now - was for now, was in zip(counts(), before, strict=True))
        return by_lane / (by_lane + by_tcp)

    def check_no_nonsense(self) -> None:
        check_equal(self.total("esc_lane_refused_total"), 0, "datagrams that were refused")
        check_equal([node.number for node in self.nodes if "peer_protocol_error" in node.log(False)], [], "nodes that were told nonsense")


def metrics(node: Node) -> Exposition:
    return Exposition(Web(web_port(node), node.host).ask("GET", "/metrics").body.decode())


def plan_of(node: Node, *settings: str) -> Any:
    code, out, errors = run_to_end(*node.command("--print-plan", "--output=json", *(f"--set={each}" for each in settings)))
    check_equal(code, 0, f"exit code of --print-plan: {errors}")
    return json.loads(out)


class Prober:
    """Tries all nodes at once, and so measures the cluster: librdkafka takes a second to leave a leader that is cut off."""

    def __init__(self, cluster: Cluster) -> None:
        cluster.create_topic("probe", 1)
        self.times, self.over = list[float](), threading.Event()
        self.threads = [threading.Thread(target=self.run, args=[node], daemon=True) for node in cluster.nodes]
        for thread in self.threads:
            thread.start()
        eventually(lambda: self.times, what="the first acknowledgement")

    def run(self, node: Node) -> None:
        while not self.over.wait(0.01):
            with contextlib.suppress(OSError, ProtocolError), node.connect(5) as client:
                while not self.over.wait(0.01):
                    if client.produce("probe", 0, batch_of([b"probe"]), timeout_ms=3000)["error_code"] == 0:
                        self.times.append(time.monotonic())

    def pause_ms(self, since: int) -> float:
        """The longest between two acknowledgements, from so many on, once they go on."""
        count = len(self.times)
        eventually(lambda: len(self.times) > count + 10, what="acknowledgements go on")
        return 1000 * max(after - before for before, after in itertools.pairwise(self.times[since - 1:]))

    def stop(self) -> None:
        self.over.set()
        for thread in self.threads:
            thread.join()


def survives_everything(context: Context, port: str) -> None:
    cluster = LaneCluster(context, [port] * 3)
    cluster.start()
    cluster.await_lanes()
    idle = cluster.share_of_lane(500)
    check(idle >= 0.95, f"only {idle:.1%} of an idle cluster's small messages come by the lane")
    eventually(lambda: cluster.total("esc_lane_open_links") == 3 * LINKS, what="the metric counts all lanes")
    load = Load(cluster, retries=True, rate=300, settings={"enable.idempotence": True})
    cluster.create_topic("sizes", 1)
    values = [random.randbytes(size) for size in (1, 1300, 1500, 9000, 15_000, 17_000, 500_000, 10)]
    for value in values:
        cluster.produce("sizes", 0, [value])
    pauses: dict[str, list[float]] = {"lanes cut": [], "TCP cut": [], "leader killed": []}
    back, prober = [], Prober(cluster)
    for _ in range(5 if context.long else 1):
        leader = cluster[cluster.leaders("probe")[0]]
        plug = f"{'l' if port == 'dpdk' else 'v'}{leader.number}"
        began, told = len(prober.times), len(leader.log())
        with cluster.network.drop(f'{UDP} iifname "{plug}"'):  # one direction
            eventually(lambda leader=leader, told=told: "peer_lane_silent" in leader.log()[told:], what="the leader says that lanes are silent")
            pauses["lanes cut"].append(prober.pause_ms(began))
        back.append(cluster.await_lanes())
        # The lanes go on until the link has been silent for two seconds, and end with it.
        began = len(prober.times)
        with cluster.network.drop(f'{TCP} iifname "v{leader.number}"', f'{TCP} oifname "v{leader.number}"'):
            cluster.await_lanes(LINKS)
            pauses["TCP cut"].append(prober.pause_ms(began))
        cluster.await_lanes()
        leader = cluster[cluster.leaders("probe")[0]]
        began = len(prober.times)
        leader.kill()
        pauses["leader killed"].append(prober.pause_ms(began))
        leader.start()
        cluster.await_lanes()
        load.wait_progress()
    prober.stop()
    check_equal([record.value for record in cluster.read("sizes", 0)] == values, True, "events of all sizes are whole")
    cluster.check_no_nonsense()
    context.note(f"idle: {idle:.1%} by the lane; used again {max(back):.2f} s after a cut; longest pauses: "
                 + ", ".join(f"{what} {max(times):.0f} ms" for what, times in pauses.items()))
    load.stop()
    check_equal(load.verify()[1], 0, "records that are stored twice")
    load.finish()


@test(timeout=240, long_timeout=600)
def by_udp(context: Context) -> None:
    survives_everything(context, "udp")


@test(timeout=240, long_timeout=600)
def by_xdp(context: Context) -> None:
    survives_everything(context, "xdp")


@test(timeout=240, long_timeout=600)
def by_dpdk(context: Context) -> None:
    survives_everything(context, "dpdk")


@test()
def three_ports_understand_each_other_and_encrypt_as_their_links_do(context: Context) -> None:
    cluster = LaneCluster(context, ["udp", "xdp", "dpdk"], STEADY + "[peer]\ntls = 'require'\n")
    cluster.start()
    cluster.await_lanes()
    cluster.create_topic("t", 3)
    secret = b"nobody on the way reads this"
    # All that node 1 says to other nodes, and hears of them. Clients come from the bridge's own address.
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3)) as tap:
        tap.setsockopt(socket.SOL_SOCKET, 33, 1 << 26)  # SO_RCVBUFFORCE
        tap.bind(("v1", 0))
        for number in range(30):
            cluster.produce("t", number % 3, [secret * 20])
        tap.setblocking(False)
        datagrams = []
        while True:
            try:
                packet = tap.recv(65536)
            except BlockingIOError:
                break
            if packet[12:14] == b"\x08\x00" and packet[23] == socket.IPPROTO_UDP:
                datagrams.append(packet)
    check(any(len(secret) * 20 < len(packet) < 1400 for packet in datagrams), "no event has taken the lane")
    check(not any(secret in packet for packet in datagrams), "events can be read on the lane")
    for node in cluster.nodes:
        check(node.wait_log("peer_lane_open.*encrypted=true"), f"node {node.number} does not say that its lanes are encrypted")
    cluster.check_no_nonsense()
    cluster.stop_all()
    cluster.check_equal_logs()


@test()
def who_cannot_have_a_lane_says_why_and_stays_on_tcp(context: Context) -> None:
    cluster = LaneCluster(context, ["udp", "udp", "xdp"], STEADY.replace("cores = 1", "cores = 2"))
    third = cluster[3]
    for settings, why in ((["datagram_device=eht0"], 'there is no network interface "eht0"'),
                          (["datagram_device=lo"], "lo is not an Ethernet interface"),
                          (["datagram_address=10.77.0.33"], "no local network interface has the address 10.77.0.33")):
        lane = plan_of(third, *(f"tuning.net.{each}" for each in settings))["lane"]
        check(lane["port"] == "off" and lane["why_not"].startswith(why), f"{settings}: {lane}")
    lane = plan_of(third)["lane"]
    check_equal((lane["device"], lane["driver"], lane["cores"]), ("eth0", "veth", [{"core": 0, "numa_node": 0, "queue": 0, "udp_port": 9400}]))
    check("1 queue(s) of eth0" in lane["warnings"][0], f"two cores and one queue: {lane}")
    third.prefix += ["setpriv", "--bounding-set=-net_raw"]
    cluster.start()
    check(third.wait_log("no_lane.*lacks CAP_NET_RAW.*drop-in"), f"the log does not say why: {third.log_tail()}")
    cluster.await_lanes(LINKS)  # between the other two, on two cores each
    load = Load(cluster, retries=True, rate=600)
    check_equal(third.stop(), 0, "exit code")
    del third.prefix[-2:]
    third.start()
    cluster.await_lanes(LINKS + 8)  # the groups of its first core
    load.wait_progress()
    with cluster.network.drop(f"{UDP} ip length gt 1000"):
        check_equal(third.stop(), 0, "exit code")
        third.start()
        check(third.wait_log("peer_lane_silent.*to=10.77.0.[12]:9400"), "a switch that drops full frames is not noticed")
        load.wait_progress()
    load.finish()


@test()
def xdp_works_with_jumbo_frames_and_dpdk_stays_on_the_housekeeping_cpus(context: Context) -> None:
    cpu = min(os.sched_getaffinity(0))
    cluster = LaneCluster(context, ["xdp", "xdp", "dpdk"], STEADY.replace("[tuning]\n", f"[tuning]\nhousekeeping_cpu_list = '{cpu}'\n"))
    for number in (1, 2, 3):
        run("ip", "link", "set", f"v{number}", "mtu", "9000")
        cluster.network.inside(number, "ip", "link", "set", "eth0", "mtu", "9000")
    cluster.start()
    cluster.await_lanes()
    cluster.create_topic("t", 3)
    for size in (100, 2500, 8000):
        cluster.produce("t", 0, [b"x" * size])
    cluster.check_no_nonsense()
    threads = [task for task in Path(f"/proc/{cluster[3].pid}/task").iterdir() if "intr" in (task / "comm").read_text()]
    check_equal([os.sched_getaffinity(int(task.name)) for task in threads], [{cpu}], "CPUs of DPDK's interrupt thread")


@test()
def cores_that_spin_poll_the_card(context: Context) -> None:
    """A veth has a queue to poll when it merges what it receives."""
    if tuple(map(int, platform.release().split(".")[:2])) < (6, 11):
        raise Skip("escd polls cards from Linux 6.11 on")
    cluster = LaneCluster(context, ["off"] * 3, STEADY)
    spinning = cluster[1].config.read_text().replace("pin = 'off'", "pin = 'prefer'\nidle = 'spin'")
    cluster[1].config.write_text(spinning)
    for number in (1, 2):
        cluster.network.inside(number, "ethtool", "--features", "eth0", "gro", "on")
        run("ethtool", "--features", f"v{number}", "tso", "off")
    plans = [plan_of(cluster[1]), plan_of(cluster[1], "tuning.net.busy_poll=off"), plan_of(cluster[2])]
    check_equal([plan["polls_card"] for plan in plans], [True, False, False], "who plans to poll")
    cluster.start()
    load = Load(cluster, retries=True, rate=600)
    eventually(lambda: [metrics(node).total("esc_polls_card") for node in cluster.nodes] == [1, 0, 0], what="only node 1 polls")
    load.wait_progress()
    load.finish()
