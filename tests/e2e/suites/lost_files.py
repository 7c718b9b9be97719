"""Files of a node are missing at its next start, or its configuration lacks what its cluster has fixed."""

import shutil
from pathlib import Path

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import Cluster, Node
from harness.server import run_to_end
from suites.bit_rot import OFTEN, frames_of, group_of
from suites.members import log_ends, taken_in
from suites.nodes import add, voters


def newest_log_file(node: Node, group: int) -> Path:
    frames, _ = frames_of(group_of(node, group))
    return max(frames)[1]


@test()
def a_lost_newest_log_file_is_missed_while_another_node_is_down(context: Context) -> None:
    """Else the node votes with a log that lacks what it had acknowledged."""
    cluster = Cluster(context).start()
    cluster.create_topic("t", 1)
    cluster.produce("t", 0, [b"before"])
    cluster.settle()

    def groups() -> set[int]:
        return {int(path.parent.parent.name.split("-")[1]) for path in Path(cluster[1].data_dir).glob("group-*/partitions/*-t-0")}

    eventually(lambda: len(groups()) == 1, what="the partition has a directory")
    group, = groups()
    cluster[3].kill()
    cluster.produce("t", 0, [b"acknowledged by two"])
    cluster[2].kill()
    newest_log_file(cluster[2], group).rename(context.dir / "lost")
    cluster[1].kill()
    for number in (2, 3):
        cluster[number].spawn()
    check(cluster[2].wait_log(f"group_put_aside group={group} "), f"the file is not missed: {cluster[2].log_tail()}")
    check(".seg is missing" in cluster[2].log(), f"its name is not told: {cluster[2].log_tail()}")
    since = log_ends(cluster)
    cluster[1].spawn()
    for node in cluster.nodes:
        node.wait_ready()
    taken_in(cluster, cluster[2], since, groups=[group])
    check_equal([record.value for record in cluster.read("t", 0)], [b"before", b"acknowledged by two"], "what is left")


@test()
def a_node_alone_names_the_lost_file_and_starts_when_it_is_back(context: Context) -> None:
    cluster = Cluster(context, nodes=1, tuning=OFTEN)
    node = cluster[1]
    node.config.write_text(f"groups = 1\n[kafka]\nlisten = '{node.bootstrap}'\n{OFTEN}")
    cluster.start()
    cluster.create_topic("t", 1)
    cluster.produce("t", 0, [b"acknowledged"])
    node.kill()
    lost = newest_log_file(node, 0)
    shutil.move(lost, context.dir / "lost")
    for _ in range(2):
        node.spawn()
        check(node.wait() != 0, "it starts without its newest events")
        check(f"{lost} is missing" in node.log(), f"the file is not named: {node.log_tail()}")
    shutil.move(context.dir / "lost", lost)
    node.spawn()
    node.wait_ready()
    check_equal([record.value for record in cluster.read("t", 0)], [b"acknowledged"], "what is left")


@test()
def a_node_that_joins_takes_the_number_of_groups_from_its_cluster(context: Context) -> None:
    cluster = Cluster(context, groups=4).start()
    cluster.create_topic("t", 4)
    fourth = cluster.grow()
    named = fourth.config.read_text()
    fourth.config.write_text(named.replace("groups = 4", "groups = 5"))
    fourth.spawn()
    add(context, cluster, fourth, "--no-wait")
    check(fourth.wait_log("different initial numbers of Raft groups"), f"it does not say why it serves nobody: {fourth.log_tail()}")
    fourth.kill()
    shutil.rmtree(fourth.data_dir)
    fourth.config.write_text(named.replace("groups = 4\n", ""))
    fourth.spawn()
    eventually(lambda: voters(context, cluster) == [1, 2, 3, 4], 60, what="the new node votes in every group")
    fourth.wait_ready()
    check_equal(len(fourth.groups()), 4, "its groups")
    code, out, errors = run_to_end(context.esctl, "--bootstrap", fourth.bootstrap, "topic", "describe", "t")
    check_equal(code, 0, f"it describes a topic: {out}{errors}")
    check(fourth.alive(), f"it has ended: {fourth.log_tail()}")


@test()
def a_blank_node_tells_nobody_that_there_are_no_topics(context: Context) -> None:
    cluster = Cluster(context).start()
    cluster.create_topic("t", 1)
    cluster.settle()
    cluster[3].kill()
    cluster[2].kill()
    shutil.rmtree(cluster[2].data_dir)
    cluster[2].spawn()
    check(cluster[2].wait_log(" ready "), f"it does not take connections: {cluster[2].log_tail()}")
    code, out, errors = run_to_end(context.esctl, "--bootstrap", cluster[2].bootstrap, "topic", "list")
    check(code != 0 or "t" in out.split(), f"it says that there are no topics: {out}{errors}")
    both = f"{cluster[2].bootstrap},{cluster[1].bootstrap}"
    code, out, errors = run_to_end(context.esctl, "--bootstrap", both, "topic", "list")
    check(code == 0 and "t" in out.split(), f"who knows another node asks that: {out}{errors}")
    cluster[3].spawn()
    cluster[3].wait_ready()

    def known() -> bool:
        return "t" in run_to_end(context.esctl, "--bootstrap", cluster[2].bootstrap, "topic", "list")[1].split()

    eventually(known, 30, what="the node has learned the topics")


@test()
def an_older_copy_of_a_nodes_data_is_put_aside(context: Context) -> None:
    """A restored backup, or a virtual machine that was set back."""
    cluster = Cluster(context).start()
    cluster.create_topic("t", 1)
    cluster.produce("t", 0, [b"before"])
    cluster.settle()
    cluster[2].kill()
    shutil.copytree(cluster[2].data_dir, context.dir / "copy", ignore=shutil.ignore_patterns("*.sock"))
    cluster[2].spawn()
    cluster[2].wait_ready()
    cluster.produce("t", 0, [b"after"])
    cluster.settle()
    cluster[2].kill()
    shutil.rmtree(cluster[2].data_dir)
    shutil.copytree(context.dir / "copy", cluster[2].data_dir)
    since = log_ends(cluster)
    cluster[2].spawn()

    def put_aside() -> int:
        return cluster[2].log(False)[since[2]:].count(" group_put_aside ")

    eventually(lambda: put_aside() == len(cluster[1].groups()), 30, what="the copy is put aside, group by group")
    taken_in(cluster, cluster[2], since)
    check_equal([record.value for record in cluster.read("t", 0)], [b"before", b"after"], "what there is")
