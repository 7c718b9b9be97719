"""The current build opens each archive of data directories in tests/data, finds all of its contents, and continues with them."""

import re
from pathlib import Path

from harness.archives import DATA, LEVEL_MIN, Archive
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Node

CONFIGURATIONS = ("printed-config", "secured")  # suites/kept_config.py tests these


def checkpoints(node: Node) -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in Path(node.data_dir).glob("group-*/checkpoint")}


def start_alone(node: Node) -> None:
    """The earlier release can still read the data of a node that finds no majority."""
    before = checkpoints(node)
    node.start()
    check(not node.serves(), "a node without a majority serves clients")
    check_equal(node.stop(), 0, "the exit code")
    check(checkpoints(node) == before, "the node has replaced a checkpoint")


def migrate_with_crashes(archive: Archive, nodes: list[Node]) -> None:
    """Kills the nodes when the first Raft group has a leader, and again when one has raised its level."""
    for event in (r"group_leader.*leader=[1-9]", rf"group_level.*level={LEVEL_MIN}"):
        for node in nodes:
            node.spawn()
        eventually(lambda event=event: any(re.search(event, node.log()) for node in nodes), 30, 0.001, f"a node logs {event}")
        for node in nodes:
            node.kill()
    for node in nodes:
        node.spawn()
    for node in nodes:
        node.wait_ready()
        eventually(node.serves, what=f"node {node.number} serves clients")
    archive.history.verify()
    for node in nodes:
        node.kill()


def open_and_continue(context: Context, name: str) -> None:
    archive = Archive(context, name)
    first, *others = archive.cluster.nodes
    if archive.level < LEVEL_MIN and others:
        start_alone(first)
    if archive.level < LEVEL_MIN or "missed-finalization" in name:  # without node 1, the majority needs the node that lags
        migrate_with_crashes(archive, others or [first])
    cluster = archive.start()
    archive.verify()
    archive.finalize()
    archive.history.write("now")
    archive.resume()
    cluster.stop_all()
    archive.start()  # from the checkpoints of the current build
    archive.verify()
    cluster.stop_all()
    cluster.check_equal_replicas()


def register(name: str) -> None:
    def run(context: Context) -> None:
        open_and_continue(context, name)

    run.__name__ = re.sub(r"\W", "_", name)
    test(timeout=240)(run)


for path in sorted(DATA.glob("*/*.tar.xz")):
    if not path.name.startswith(CONFIGURATIONS):
        register(str(path.relative_to(DATA)).removesuffix(".tar.xz"))
