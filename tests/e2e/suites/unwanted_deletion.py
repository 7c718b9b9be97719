"""Nothing is deleted by accident: by a clock, old timestamps, a promotion, a mistyped offset or the removal of a node."""

import struct
import time
from pathlib import Path

from harness import records as rec
from harness.archives import ArchiveCluster
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import TUNING, Cluster
from harness.esctl import FAILURE, Esctl, numbered
from harness.mirrors import EARLIEST, Mirror, Site, await_setting, committed, offsets_of, send, try_commit, try_configure, try_delete_records
from harness.mirrors import TUNING as FREQUENT_RETENTION
from harness.web import Web, path, web_port

MONTH = 30 * 86_400


def old_records(count: int) -> list[rec.Record]:
    return [rec.Record(b"key", b"%d" % number, [], rec.now_ms() - 1000 * MONTH) for number in range(count)]


def status_of(context: Context, cluster: Cluster) -> str:
    return " ".join(Esctl(context, "-b", cluster.bootstrap).start("cluster", "status").communicate()[0].decode().split())


def await_status(context: Context, cluster: Cluster, text: str) -> None:
    eventually(lambda: text in status_of(context, cluster), 30, 0.3, f"the status says {text!r}")


@test()
def a_step_ages_nothing_on_a_single_node_and_a_jump_across_a_restart_pauses_expiry(context: Context) -> None:
    check_wrong_clocks(context, 1)


@test()
def a_step_of_all_clocks_ages_nothing_and_a_jump_across_a_restart_pauses_expiry(context: Context) -> None:
    check_wrong_clocks(context, 3)


def check_wrong_clocks(context: Context, nodes: int) -> None:
    cluster = ArchiveCluster(context, nodes, int(time.time()) + 5)
    cluster.retune(FREQUENT_RETENTION)
    cluster.start()
    cluster.create_topic("t", 1, {"dedup.window.ms": "3600000"})
    event = [rec.Record(value=b"", headers=[("event-id", b"1")])]
    send(cluster, "t", 0, event)
    check_equal(try_commit(cluster, "g", "t", {0: 1}), 0, "the commit")

    def set_clocks(months: int) -> None:
        with open(context.dir / "clock", "r+b") as file:
            file.write(struct.pack("<q", months * MONTH))

    def check_everything_is_there(months: int) -> None:
        send(cluster, "t", 0, [rec.Record(b"k", b"confirms", [], rec.now_ms() + 1000 * months * MONTH)])
        time.sleep(2)
        check_equal((offsets_of(cluster, "t", EARLIEST), committed(cluster, "g")), ([0], {("t", 0): (1, "")}), "the records and the offset")

    set_clocks(1)
    check(all(node.wait_log("clock_stepped") for node in cluster.nodes), "a node does not log the step")
    time.sleep(0.5)  # the other Raft groups read the clock too
    check_everything_is_there(1)
    check_equal(send(cluster, "t", 0, event), 0, "the offset of the repeated event")
    for months in (1, 2):
        for node in cluster.nodes:
            node.stop()
        set_clocks(months)
        cluster.start()
        check_everything_is_there(months)
        check_equal("expiry is paused for 59 min" in status_of(context, cluster), months == 2, "the pause")


@test()
def old_records_stay_and_the_status_names_their_topic(context: Context) -> None:
    site = Site(context, "site").start()
    for topic in ("copied", "current"):
        site.create_topic(topic, 1)
        send(site, topic, 0, old_records(10) if topic == "copied" else [rec.Record(value=b"new")])
        send(site, topic, 0, [rec.Record(value=b"new")])
    await_status(context, site, "topic copied: records with old timestamps expire in 23 h")
    check_equal(offsets_of(site, "copied", EARLIEST), [0], "the log start offset")
    check_equal(try_configure(site, "copied", "retention.ms", "-1"), 0, "the remedy")
    eventually(lambda: "copied" not in status_of(context, site), what="the end of the warning")
    check_equal(try_delete_records(site, "copied", 0, 5), 0, "DeleteRecords")
    check_equal(offsets_of(site, "copied", EARLIEST), [5], "the log start offset")


@test()
def a_copy_keeps_its_own_setting_that_equals_the_default(context: Context) -> None:
    source, target = Site(context, "source").start(), Site(context, "target").start()
    week = "604800000"
    source.create_topic("own", 1, {"retention.ms": week})
    source.create_topic("inherited", 1)
    mirror = Mirror(source, target).create()
    mirror.await_healthy()
    mirror("promote")
    Esctl(context, "-b", target.bootstrap)("config", "set", "log.retention.ms=1h")
    await_setting(target, "inherited", "retention.ms", "3600000")
    await_setting(target, "own", "retention.ms", week)


@test()
def the_delete_delay_continues_after_a_promotion(context: Context) -> None:
    source, target = Site(context, "source").start(), Site(context, "target").start()
    topics = ("erased", "mistaken", "rescued")
    for topic in topics:
        source.create_topic(topic, 1, {"retention.ms": "-1"})
        send(source, topic, 0, old_records(10))
    mirror = Mirror(source, target).create("--delete-delay", "15s")
    mirror.check_copy(*topics)
    check_equal([try_configure(source, topic, "retention.ms", "100") for topic in topics[1:]], [0, 0], "the mistake")
    eventually(lambda: all(offsets_of(source, topic, EARLIEST) == [10] for topic in topics[1:]), what="the loss in the source")
    check_equal(try_delete_records(source, "erased", 0, 4), 0, "DeleteRecords")
    mirror("promote")
    await_status(context, target, "topics erased, mistaken, rescued: the delete delay ends after a promotion")
    check_equal([offsets_of(target, topic, EARLIEST) for topic in topics], [[0]] * 3, "the log start offsets after the promotion")
    mirror("promote", "--force", "--yes", "--keep", "--topic", "rescued")
    mirror("delete")
    target[1].stop()
    target.start()
    eventually(lambda: [offsets_of(target, topic, EARLIEST) for topic in topics] == [[4], [10], [0]], 60, 0.3, "the deletions")
    time.sleep(3)  # the hold ends after the last deletion
    check_equal((offsets_of(target, "rescued", EARLIEST), offsets_of(target, "rescued")), ([0], [10]), "the rescued topic")


@test()
def an_offset_beyond_the_end_is_rejected(context: Context) -> None:
    cluster = Cluster(context, nodes=1, tuning="[admin]\nlisten = '127.0.0.1:0'\n" + TUNING).start()
    web, esctl = Web(web_port(cluster[1])), Esctl(context, "-b", cluster.bootstrap)
    cluster.create_topic("t", 2)
    esctl("topic", "produce", "t", "--partition", "0", stdin=numbered(0, 10))
    esctl("topic", "produce", "t", "--partition", "1", stdin=numbered(0, 3))
    check_equal(try_commit(cluster, "g", "t", {0: 1, 1: 1}), 0, "the commit")
    for offset, cause in ((str(rec.now_ms()), "ms:TIME"), ("20260301", "which is 10"), ("5", "of a partition, which is 3")):
        esctl.fails(FAILURE, cause, "topic", "delete-records", "t", "--before", offset, "--execute")
        check(cause in web.post(path("api", "topics", "t", "empty"), {"before": offset, "execute": True}, 400)["message"], "the cause")
    esctl.fails(FAILURE, "beyond the end", "group", "reset", "g", "--topic", "t", "--to", "11", "--execute")
    esctl.fails(FAILURE, "beyond the end", "group", "reset", "g", "--from-file", "-", "--execute", stdin=b"t,1,4\n")
    web.post(path("api", "groups", "g", "reset"), {"topic": "t", "to": "11", "execute": True}, 400)
    for option in ("--from", "--until"):
        esctl.fails(FAILURE, "beyond the end", "topic", "consume", "t", option, "11")
    check_equal(web.ask("GET", path("api", "topics", "t", "events") + "?at=11").status, 400, "the status of a page")
    check_equal((offsets_of(cluster, "t", EARLIEST), esctl.committed("g")), ([0, 0], [1, 1]), "the offsets")
    check_equal(esctl("topic", "consume", "t", "--from", "5").encode(), numbered(5, 10), "a read that one partition can serve")
    esctl("topic", "delete-records", "t", "--before", "10", "--partition", "0", "--execute")
    check_equal(offsets_of(cluster, "t", EARLIEST), [10, 0], "the deletion up to the end")


@test()
def a_removal_below_the_replication_factor_needs_a_flag_and_degrades_the_cluster(context: Context) -> None:
    cluster = Cluster(context, tuning="[topics]\ndefault_replication_factor = 3\n" + TUNING).start()
    esctl = Esctl(context, "-b", cluster[1].bootstrap)
    cluster.create_topic("t", 1)
    eventually(lambda: esctl.start("cluster", "status").wait() == 0, 30, 0.3, "health")
    esctl.fails(FAILURE, "only 2 of 3 replicas", "node", "remove", "--id", "3")
    esctl("node", "remove", "--id", "3", "--reduce-replicas")
    cluster.nodes.pop().stop()
    await_status(context, cluster, "under-replicated and lack 1 replica,")
    check(esctl.start("cluster", "status").wait() != 0, "the cluster is healthy")


@test()
def timeouts_of_background_threads_ignore_the_wall_clock(context: Context) -> None:
    """The kernel does not see the shift, so a deadline by the wall clock has always passed, and the thread spins."""
    node = ArchiveCluster(context, 1, now=int(time.time()) - MONTH).start()[1]
    time.sleep(2)
    threads = [task for task in Path(f"/proc/{node.process.pid}/task").iterdir() if (task / "comm").read_text() == "esc-host\n"]
    check_equal(len(threads), 1, "the threads that check the host once a minute")
    cpu_ms = int((threads[0] / "schedstat").read_text().split()[0]) // 10**6
    check(cpu_ms < 100, f"the idle thread has used {cpu_ms} ms of CPU time")
