"""One function for each kind of archive. Each leaves its files in the context's directory, and returns the description of their contents."""

from collections.abc import Callable

from configurations import write_printed, write_secured

from harness.archives import NO_CHECKPOINTS, Archive, ArchiveCluster, source_context
from harness.cases import Context, check, check_equal
from harness.history import History, access, feature_level, layout, mirrors, settings
from harness.history.common import Contents

# The catalog stores addresses, to which the nodes of a later test connect until they learn the new ones. No test listens on these hosts.
HOSTS = [f"127.77.0.{number}" for number in range(1, 5)]
SOURCE_HOST = "127.77.0.9"


def start(context: Context, nodes: int) -> tuple[ArchiveCluster, History]:
    cluster = ArchiveCluster(context, nodes, hosts=HOSTS[:nodes]).start()
    return cluster, History(cluster)


def restart_without_checkpoints(cluster: ArchiveCluster) -> None:
    """Everything so far is in checkpoints and partition logs. Everything that follows stays in the WAL."""
    cluster.stop_all()
    cluster.retune(NO_CHECKPOINTS)
    cluster.start()


def write_compacted(history: History, name: str) -> None:
    history.write(name)
    for node in history.cluster.nodes:
        check(node.wait_log(f"compacted .*{name}"), f"node {node.number} does not compact: {node.log_tail()}")


def crash(history: History, **more: object) -> Contents:
    cluster = history.cluster
    level = feature_level(cluster)
    cluster.settle()
    for node in cluster.nodes:
        node.kill()
    return {"made": cluster.now_ms() // 1000 + 1, "nodes": len(cluster.nodes), "level": level, "told": history.parts, **more}


def write_single(context: Context) -> Contents:
    cluster, history = start(context, 1)
    write_compacted(history, "saved")
    restart_without_checkpoints(cluster)
    history.write("logged")
    return crash(history)


def write_cluster(context: Context) -> Contents:
    cluster, history = start(context, 2)
    changes = layout.add_node(cluster, HOSTS[2])
    write_compacted(history, "saved")
    changes |= layout.prefer_leader(cluster, "saved.records") | layout.add_raft_group(cluster)
    restart_without_checkpoints(cluster)
    layout.verify(cluster, changes)
    history.write("logged")
    return crash(history, layout=changes)


def write_moved(context: Context) -> Contents:
    cluster, history = start(context, 4)
    write_compacted(history, "saved")
    first = layout.split(cluster, 1)
    layout.move(cluster, first, [4, 2, 3])
    restart_without_checkpoints(cluster)
    history.write("logged")
    layout.split(cluster, 2)
    layout.move(cluster, 1, [1, 4, 3])
    layout.move(cluster, first, [1, 2, 3])
    final = {"placement": layout.placement(cluster), "replicas": layout.replicas(cluster, layout.topic_names(cluster))}
    # The archive interrupts a move that leads back to this placement.
    layout.move(cluster, first, [4, 2, 3])
    cluster.settle()
    check_equal(cluster[1].stop(), 0, "the exit code of node 1")
    layout.move(cluster, first, [1, 2, 3], "--no-wait")
    check(layout.placement(cluster)[first][2], "the move does not wait for node 1")
    return crash(history, layout=final)


def write_mirrored(context: Context) -> Contents:
    target, history = start(context, 1)
    source = ArchiveCluster(source_context(context), 1, hosts=[SOURCE_HOST]).start()
    access.create_user(source, "administrator", "--administrator")
    settings.change(source, settings.NODE, "", "kafka.authorization", "observe", as_administrator=True)  # or the source shows no ACLs
    saved = mirrors.write(source, target, "saved", with_acls=True, paused=False)
    restart_without_checkpoints(target)
    logged = mirrors.write(source, target, "logged", with_acls=False, paused=True)
    contents = crash(history, mirrors=[saved, logged])
    source.stop_all()
    return contents


def upgrade(context: Context, earlier: str) -> Archive:
    """Starts the programs on the cluster of an earlier release."""
    archive = Archive(context, f"{earlier}/cluster", hosts=HOSTS[:3])
    archive.cluster.start()
    archive.check_level()
    return archive


def write_unfinalized(context: Context, earlier: str) -> Contents:
    archive = upgrade(context, earlier)
    write_compacted(archive.history, "upgraded")
    restart_without_checkpoints(archive.cluster)
    archive.history.write("unfinalized")
    return crash(archive.history, layout=archive.contents.get("layout", {}))


def write_missed_finalization(context: Context, earlier: str) -> Contents:
    archive = upgrade(context, earlier)
    cluster = archive.cluster
    cluster.settle()
    check_equal(cluster[3].stop(), 0, "the exit code of node 3")
    level = archive.level
    archive.finalize()
    check(archive.level > level, f"the programs support no higher feature level than release {earlier}")
    archive.history.write("finalized")
    return crash(archive.history, layout=archive.contents.get("layout", {}))


WRITERS: dict[str, Callable[[Context], Contents]] = {
    "single": write_single, "cluster": write_cluster, "moved": write_moved, "mirrored": write_mirrored,
    "printed-config": write_printed, "secured": write_secured}
UPGRADERS: dict[str, Callable[[Context, str], Contents]] = {"unfinalized": write_unfinalized, "missed-finalization": write_missed_finalization}
