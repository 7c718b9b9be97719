"""Raft groups split on three nodes: esctl cluster split."""

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, TUNING, Cluster, Load
from harness.esctl import FAILURE, NOT_FOUND, USAGE, Esctl
from harness.transactions import Reader, Transactor
from suites.groups import QUICK_TUNING, Member
from suites.more_groups import is_healthy, restart
from suites.moves import has_all_records, operator
from suites.producers import IDEMPOTENT


def start(context: Context) -> tuple[Cluster, Esctl]:
    cluster = Cluster(context, tuning=QUICK_TUNING.replace(TUNING, STEADY)).start()
    return cluster, operator(context, cluster)


def split(esctl: Esctl, group: int, *options: str) -> int:
    """Returns the number of the child's partitions."""
    eventually(lambda: esctl.json("cluster", "placement")["groups"][group]["copies"] == [], what="all nodes are voters")
    child = esctl.json("cluster", "split", str(group), *options)
    check_equal((child["voters"], child["splitting_from"]), ([1, 2, 3], None), "the result of the split")
    return int(child["partitions"])


@test(timeout=400)
def stock_clients_lose_nothing_while_their_raft_groups_split(context: Context) -> None:
    cluster, esctl = start(context)
    load = Load(cluster, rate=600, retries=True, settings=IDEMPOTENT)
    member = Member(cluster.bootstrap, "readers", ["load"])
    for group in (0, 1, 3):
        load.wait_progress()
        check_equal(split(esctl, group, "--topic", "load"), 1, f"the partitions from Raft group {group}")
    esctl.fails(USAGE, "RAFT-GROUP", "cluster", "split")
    esctl.fails(NOT_FOUND, "no such Raft group", "cluster", "split", "9")
    esctl.fails(FAILURE, "no partition of topic", "cluster", "split", "0", "--topic", "load")
    cluster[3].stop()
    esctl.fails(FAILURE, "cannot split Raft group 2", "cluster", "split", "2")
    cluster[3].spawn()
    eventually(lambda: is_healthy(context, cluster), 60, what="the cluster is healthy")
    check("splitting" not in esctl("cluster", "placement"), esctl("cluster", "placement"))
    load.wait_progress()
    load.stop()
    _, twice = load.verify()
    check_equal((load.errors, twice), ([], 0), "failed and duplicated records")
    eventually(lambda: has_all_records(cluster, member), 90, what="the consumer has all records")
    member.stop()


@test(timeout=400)
def open_transactions_end_in_both_raft_groups(context: Context) -> None:
    cluster, esctl = start(context)
    partitions = range(12)
    cluster.create_topic("orders", len(partitions))
    writers = {(version, commits): Transactor(cluster, f"job-{version}-{commits}", version).init()
               for version in (1, 2) for commits in (True, False)}
    for (version, commits), writer in writers.items():
        writer.send("orders", partitions, b"%d before" % version if commits else b"aborted")
    check_equal([split(esctl, group) for group in (1, 3, 0)], [2, 1, 2], "the partitions of the children")
    restart(cluster[2])
    for (version, commits), writer in writers.items():
        writer.send("orders", partitions, b"%d after" % version if commits else b"aborted")
        if commits:
            writer.commit()
        else:
            writer.abort()
    for partition in partitions:
        Reader(cluster).await_stable("orders", partition)
        check_equal(Reader(cluster).values("orders", partition), [b"1 before", b"2 before", b"1 after", b"2 after"],
                    f"the committed records of partition {partition}")
