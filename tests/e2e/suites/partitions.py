"""Network partitions, in network namespaces: one per node, joined by a bridge.

A direction is cut by giving the destination a false link-layer address: packets leave and nobody takes them, as
with a broken switch. Neither end is told.
"""

import random
import time

from harness.cases import check, check_equal, eventually, test
from harness.cluster import STEADY, TUNING, Cluster, Load
from harness.namespaces import Network
from harness.protocol import ProtocolError
from harness.records import batch_of
from suites.members import log_ends


def cluster_in(context, tuning=TUNING):
    network = Network(context.defer)
    return network, Cluster(context, tuning=tuning, hosts=network.hosts, prefixes=network.prefixes).start()


def acknowledges(node, topic, partition):
    try:
        with node.connect(3) as client:
            return client.produce(topic, partition, batch_of([b"probe"]), timeout_ms=1500)["error_code"] == 0
    except (OSError, ProtocolError):
        return False


def partition_of_the_leader(context, hears, is_heard):
    """The old leader can be reached by clients all the time, but not (or one way only) by its peers."""
    def each_direction(action, number):
        for other in network.others(number):
            if not is_heard:
                action(number, other)
            if not hears:
                action(other, number)

    network, cluster = cluster_in(context)
    load = Load(cluster)
    cluster.create_topic("probe", 3)
    for _ in range(6 if context.long else 1):
        number = cluster.leaders("load")[0]
        old = cluster[number]
        led = [p for p, n in enumerate(cluster.leaders("probe")) if n == number]
        began = time.monotonic() * 1000
        each_direction(network.cut, number)
        eventually(lambda: not acknowledges(old, "probe", led[0]), 30, 0.05, "the old leader stops acknowledging")
        eventually(lambda: _leaders_of(cluster, number), 30, 0.05, "the others elect leaders")
        load.wait_progress(what="acknowledgements by the majority")
        check(not any(acknowledges(old, "probe", p) for p in range(3)), "the cut-off node acknowledges")
        gap = max(load.longest_gap_ms(p, began) for p in range(3))
        each_direction(network.heal, number)
        load.run(1.5)
        load.wait_progress(what="acknowledgements after the partition healed")
        context.note(f"leader {number} cut off: longest pause of acknowledgements {gap:.0f} ms")
        check_equal(old.alive(), True, "the old leader lives")
    load.run(0.5)
    load.finish()


def _leaders_of(cluster, without):
    """What the nodes of the majority tell of leaders: none of them on the node that is cut off."""
    for node in cluster.nodes:
        if node.number == without:
            continue
        try:
            with node.connect(2) as client:
                parts = client.metadata(["load"])["topics"][0]["partitions"]
                if not parts or any(p["leader_id"] in (without, -1) for p in parts):
                    return False
        except (OSError, ProtocolError):
            return False
    return True


@test(long_timeout=400)
def leader_cut_off_both_ways(context):
    partition_of_the_leader(context, hears=False, is_heard=False)


@test(long_timeout=400)
def leader_that_hears_but_is_not_heard(context):
    partition_of_the_leader(context, hears=True, is_heard=False)


@test(long_timeout=400)
def leader_that_is_heard_but_does_not_hear(context):
    partition_of_the_leader(context, hears=False, is_heard=True)


@test()
def a_client_that_knows_only_the_cut_off_leader_finds_the_others(context):
    """Its one connection is to a node that lives, and will not learn of any leader."""
    network, cluster = cluster_in(context)
    cluster.create_topic("load", 1)
    number = cluster.leaders("load")[0]
    load = Load(cluster, partitions=1, bootstrap=cluster[number].bootstrap)
    for other in network.others(number):
        network.cut(other, number)
    eventually(lambda: _leaders_of(cluster, number), 30, 0.05, "the others elect leaders")
    cut = time.monotonic()
    load.wait_progress(what="acknowledgements by the majority")
    context.note(f"found {time.monotonic() - cut:.1f} s after the election")
    for other in network.others(number):
        network.heal(other, number)
    load.run(1.5)
    load.wait_progress(what="acknowledgements after the partition healed")
    load.finish()


@test(long_timeout=400)
def follower_cut_off_does_not_disturb_and_rejoins(context):
    network, cluster = cluster_in(context, STEADY)
    load = Load(cluster)
    leaders = cluster.leaders("load")
    number = next((n for n in (1, 2, 3) if n not in leaders), leaders[2])
    for other in network.others(number):
        network.cut(number, other)
        network.cut(other, number)
    load.wait_progress(what="acknowledgements without it")
    load.run(3)  # twice as long as it waits for a leader before it wants to be one
    before, since = cluster.reigns(without=(number,)), log_ends(cluster)
    for other in network.others(number):
        network.heal(number, other)
        network.heal(other, number)
    load.run(1.5)
    for group, (old, new) in enumerate(zip(before, cluster.reigns())):  # PreVote: its return deposes nobody
        offered = f"leadership_offered group={group} " in cluster[old[1]].log(False)[since[old[1]]:]
        check(new == old or offered, f"group {group}: term and leader were {old}, and are {new} after the return")
    load.wait_progress(what="acknowledgements with it again")
    load.finish()


@test()
def zero_copy_on_virtual_links_is_given_up_and_loses_nothing(context):
    """Between namespaces the kernel copies in any case: the first large send says so, the next ones are plain."""
    _, cluster = cluster_in(context, TUNING + "[tuning.net]\nzero_copy_send = 'auto'\n")
    cluster.create_topic("big", 3)
    for partition in range(3):
        for base in range(4):
            check_equal(cluster.produce("big", partition, [random.randbytes(900_000)]), base, "offset")
    eventually(lambda: any("peer_zero_copy_off" in node.log() for node in cluster.nodes), what="a leader says so")
    cluster.stop_all()
    cluster.check_equal_logs()
