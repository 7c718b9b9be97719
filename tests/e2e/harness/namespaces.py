"""Nodes in network namespaces: one each, joined by a bridge."""

import contextlib
import ctypes
import os
import shutil
import subprocess
from collections.abc import Callable

from .cases import Skip, eventually

CLONE_NEWNET = 0x40000000
NOBODY = "02:00:00:00:00:99"


def run(*command: str) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Skip(f"{' '.join(command)}: {done.stderr.strip()}")
    return done.stdout


class Network:
    """This process moves into a network namespace with the bridge; node n gets one of its own, with 10.77.0.n on eth0.

    Namespaces are held by a sleeping process each instead of a name, so that nothing stays: `defer` is given what ends them.
    """

    def __init__(self, defer: Callable[[Callable[[], None]], object], count: int = 3) -> None:
        if os.geteuid() != 0 or shutil.which("ip") is None or shutil.which("nsenter") is None:
            raise Skip("needs root, ip and nsenter")
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
            raise Skip(f"no network namespace: {os.strerror(ctypes.get_errno())}")
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "br0", "type", "bridge")
        run("ip", "addr", "add", "10.77.0.254/24", "dev", "br0")
        run("ip", "link", "set", "br0", "up")
        self.holders: dict[int, int] = {}
        self.prefixes: dict[int, tuple[str, ...]] = {}
        self.hosts = [f"10.77.0.{number}" for number in range(1, count + 1)]
        own = os.readlink("/proc/self/ns/net")
        for number, host in enumerate(self.hosts, 1):
            holder = subprocess.Popen(["unshare", "--net", "--kill-child", "sleep", "infinity"])
            defer(holder.kill)
            self.holders[number] = holder.pid
            self.prefixes[number] = ("nsenter", "--target", str(holder.pid), "--net", "--")
            eventually(lambda pid=holder.pid: os.readlink(f"/proc/{pid}/ns/net") != own, 30, 0.01, "namespace")
            self._plug(number, f"v{number}", "eth0")
            self.inside(number, "ip", "addr", "add", f"{host}/24", "dev", "eth0")
            self.inside(number, "ip", "link", "set", "lo", "up")

    def _plug(self, number: int, plug: str, card: str) -> None:
        run("ip", "link", "add", plug, "type", "veth", "peer", "name", card, "netns", str(self.holders[number]))
        run("ip", "link", "set", plug, "master", "br0", "up")
        self.inside(number, "ip", "link", "set", card, "up")

    def inside(self, number: int, *command: str) -> str:
        return run(*self.prefixes[number], *command)

    def others(self, number: int) -> list[int]:
        return [n for n in self.holders if n != number]

    def lane(self, number: int, port: str) -> dict[str, str]:
        """Keys of tuning.net. DPDK gets a card of its own, as a virtual function would be."""
        if port != "dpdk":
            return {"datagram_path": port}
        if "lane0" not in self.inside(number, "ip", "link"):
            self._plug(number, f"l{number}", "lane0")
            self.inside(number, "ip", "link", "set", "lane0", "arp", "off")
        return {"datagram_path": port, "datagram_device": "lane0", "datagram_address": f"10.77.0.{100 + number}"}

    def cut(self, source: int, target: int) -> None:
        """From now on nothing that the kernel of `source` sends reaches `target`. Neither end is told, as with a broken switch."""
        self.inside(source, "ip", "neigh", "replace", f"10.77.0.{target}", "lladdr", NOBODY, "nud", "permanent", "dev", "eth0")

    def heal(self, source: int, target: int) -> None:
        self.inside(source, "ip", "neigh", "del", f"10.77.0.{target}", "dev", "eth0")

    def drop(self, *rules: str) -> contextlib.ExitStack:
        """Until the result is closed, the bridge drops what one of these nftables expressions matches between nodes."""
        if shutil.which("nft") is None:
            raise Skip("needs nft")
        drops = "".join(f"{rule} drop; " for rule in rules)
        run("nft", f"add table bridge cut {{ chain between {{ type filter hook forward priority 0; {drops}}}; }}")
        mend = contextlib.ExitStack()
        mend.callback(run, "nft", "delete table bridge cut")
        return mend
