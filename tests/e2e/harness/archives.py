"""Unpacks the data directories in tests/data as a cluster that a test can start and verify."""

import copy
import json
import struct
import tarfile
import time
from pathlib import Path
from typing import Any

from .cases import Context, eventually
from .cluster import TUNING, Cluster, Node
from .history import History, feature_level, layout, mirrors
from .history.common import Contents, await_equal
from .programs import ROOT

DATA = ROOT / "tests" / "data"
CONTENTS = "contents.json"
EARLY_LEVELS = {"0.1.0": 1, "0.2.0-dev": 2}  # these archives do not state their feature level
LEVEL_MIN = 4  # the current build raises older data to this feature level by itself
FREQUENT_CHECKPOINTS = (
    TUNING.replace("[tuning]\n", "[tuning]\nretention_check_interval_ms = 100\n") +
    "[tuning.wal]\nsegment_bytes = '1MiB'\nbytes_max = '8MiB'\nspare_segments = 1\n[tuning.batch]\nframe_bytes_max = '256KiB'\n"
    "[tuning.consumer_groups]\ninitial_rebalance_delay_ms = 100\n[topics]\nmax_message_bytes = '128KiB'\n"
    "[tuning.checkpoint]\nbytes = '1MiB'\ninterval_ms = 100\n")
NO_CHECKPOINTS = FREQUENT_CHECKPOINTS.removesuffix("100\n") + "3600000\n"


def has_replica(node: Node, group: int) -> bool:
    return Path(node.data_dir, f"group-{group}", "incarnation").exists()


class ArchiveCluster(Cluster):
    """A cluster with small files. A single node has no [cluster] table. With `now`, the clocks of the nodes start at that Unix time."""

    def __init__(self, context: Context, nodes: int, now: int | None = None, hosts: list[str] | None = None) -> None:
        self.prefix: list[str] = []
        ahead = 0 if now is None else now - int(time.time())
        if ahead:
            shift = context.dir / "clock"
            shift.write_bytes(struct.pack("<q", ahead))
            self.prefix = ["env", f"LD_PRELOAD={context.program('tests/e2e/libwall_clock.so')}", f"ESC_E2E_CLOCK={shift}"]
        super().__init__(context, nodes, FREQUENT_CHECKPOINTS, hosts)
        self.clock_ahead_ms = 1000 * ahead

    def configure(self, node: Node, *arguments: Any, **options: Any) -> None:
        node.prefix = self.prefix
        super().configure(node, *arguments, **options)
        if len(self.nodes) == 1:
            node.config.write_text(f"groups = {self.groups}\n[kafka]\nlisten = '{node.bootstrap}'\n{self.tuning}")

    def retune(self, tuning: str) -> None:
        """Takes effect at the next start."""
        self.tuning = tuning
        for node in self.nodes:
            self.configure(node)

    def start(self, timeout: int = 30) -> ArchiveCluster:
        """Also waits until the nodes have replaced the addresses of an archive's node list."""
        super().start(timeout)

        def advertises_all(node: Node) -> bool:
            with node.connect() as client:
                return {f"{each['host']}:{each['port']}" for each in client.metadata([])["brokers"]} == set(self.bootstrap.split(","))

        for node in self.nodes:
            eventually(lambda node=node: advertises_all(node), timeout, what=f"node {node.number} advertises the current addresses")
        return self

    def settle(self, timeout: int = 60) -> None:
        """Compares only the replicas that exist, because a node need not have every Raft group."""
        def is_settled() -> bool:
            reports = {node: node.groups() for node in self.alive()}
            indexes = {(each["group_id"], each[key]) for node, groups in reports.items() for each in groups or []
                       if has_replica(node, each["group_id"]) for key in ("last_index", "commit_index", "applied_index")}
            return all(reports.values()) and len(indexes) == len(dict(indexes))

        eventually(is_settled, timeout, 0.03, "all replicas have applied the same Raft log")

    def check_equal_replicas(self) -> None:
        """The nodes must be stopped. Each node compacts at its own time, so compacted topics may differ."""
        holders: dict[str, list[int]] = {}
        for node in self.nodes:
            for directory in Path(node.data_dir).glob("group-*/incarnation"):
                holders.setdefault(f"{directory.parent.name}/", []).append(node.number)
        for numbers in set(map(tuple, holders.values())):
            self.check_equal_logs(numbers, [".table", *(group for group in holders if tuple(holders[group]) != numbers)])


def source_context(context: Context) -> Context:
    """Returns a context for the source of the mirrors. It has its own directory, but shares the servers and cleanups."""
    own = copy.copy(context)
    own.dir = context.dir / "source"
    own.dir.mkdir(exist_ok=True)
    return own


def unpack(context: Context, path: Path) -> Contents:
    with tarfile.open(path) as tar:
        tar.extractall(context.dir)
    return dict(json.loads((context.dir / CONTENTS).read_text()))


class Archive:
    """An unpacked archive, such as `0.3.0/cluster`.

    The clocks of the nodes continue from the time at which the archive was written, so that no offset, event id or transaction expires.
    A test that needs the real time passes `real_time`, and cannot call `verify`.
    """

    def __init__(self, context: Context, name: str, real_time: bool = False, hosts: list[str] | None = None) -> None:
        self.contents = unpack(context, DATA / f"{name}.tar.xz")
        self.level: int = self.contents.get("level") or EARLY_LEVELS[name.partition("/")[0]]
        now = None if real_time else self.contents["made"]
        self.cluster = ArchiveCluster(context, self.contents["nodes"], now, hosts)
        self.history = History(self.cluster, self.contents["told"])
        self.source = ArchiveCluster(source_context(context), 1, now) if "mirrors" in self.contents else None

    def start(self) -> ArchiveCluster:
        """Starts the nodes, and checks that they have the archive's feature level or have raised it to LEVEL_MIN."""
        self.cluster.start()
        self.level = max(self.level, LEVEL_MIN)
        self.check_level()
        return self.cluster

    def verify(self) -> None:
        layout.verify(self.cluster, self.contents.get("layout", {}))
        self.history.verify()
        for mirror in self.contents.get("mirrors", []):
            mirrors.verify(self.cluster, mirror)

    def resume(self) -> None:
        """Continues the transactions and mirrors that the archive has interrupted."""
        self.history.end_transactions()
        if self.source:
            self.source.start()
            for mirror in self.contents["mirrors"]:
                mirrors.resume(self.source, self.cluster, mirror)

    def finalize(self) -> None:
        """Releases after 0.4.0 need a confirmation if a node is down."""
        confirms = self.level >= LEVEL_MIN and self.cluster.alive() != self.cluster.nodes
        self.level = layout.esctl_of(self.cluster).json("cluster", "upgrade", "--finalize", *["--yes"] * confirms)["level"]
        self.check_level()

    def check_level(self) -> None:
        await_equal(self.level, "the feature level", feature_level, self.cluster)
