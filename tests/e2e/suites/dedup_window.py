"""A deduplication window holds for its whole time: at its limit, through every interface, and after a promotion."""

import base64
import time

from harness import records as rec
from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import TUNING, Cluster
from harness.esctl import FAILURE, Esctl
from harness.mirrors import Mirror, Site, offsets_of, send, try_add_partitions, try_configure
from harness.transactions import Transactor
from harness.web import Web, path, web_port

DAY = {"dedup.window.ms": "86400000"}
NOT_ENOUGH_REPLICAS, POLICY_VIOLATION = 19, 44


def events(*numbers: int, header: str = "event-id") -> list[rec.Record]:
    return [rec.Record(value=b"", headers=[(header, b"%d" % number)]) for number in numbers]


def attempt(cluster: Cluster, topic: str, records: list[rec.Record]) -> tuple[int, int]:
    answer = cluster.call_leader(topic, 0, lambda client: client.produce(topic, 0, rec.build_batch(records)))
    return answer["error_code"], answer["base_offset"]


@test()
def a_full_window_rejects_new_ids_and_the_status_warns_before(context: Context) -> None:
    cluster = Cluster(context, nodes=1).start()
    esctl = Esctl(context, "-b", cluster.bootstrap)
    cluster.create_topic("roomy", 1, DAY)
    cluster.create_topic("t", 1, DAY | {"dedup.window.bytes": "1048576"})
    send(cluster, "roomy", 0, events(*range(30_000)))
    send(cluster, "t", 0, events(*range(21_000)))
    warning = "event_ids is nearly reached (21000 of 26214), and the largest user is topic t"
    eventually(lambda: warning in " ".join(esctl("cluster", "status").split()), what="the warning")
    send(cluster, "t", 0, events(*range(21_000, 27_000)))
    check_equal(attempt(cluster, "t", events(0, 27_000)), (NOT_ENOUGH_REPLICAS, -1), "a new id")
    check_equal(attempt(cluster, "t", events(0)), (0, 0), "the oldest id")
    check_equal(attempt(cluster, "t", [rec.Record(value=b"plain")]), (0, 27_000), "a record without an id")
    Esctl(context, "-b", cluster.bootstrap, timeout=3).fails(5, "raise dedup.window.bytes", "topic", "send", "t", "-v", "x", "-H", "event-id=new")
    check_equal(try_configure(cluster, "t", "dedup.window.bytes", "2097152"), 0, "the higher limit")
    check_equal(attempt(cluster, "t", events(0, 27_000)), (0, 27_001), "the new id below the higher limit")
    check_equal(try_configure(cluster, "t", "dedup.window.bytes", "1048576"), 0, "the lower limit")
    check_equal(attempt(cluster, "t", events(0)), (0, 0), "the oldest id above the lower limit")
    check_equal(try_configure(cluster, "t", "dedup.window.ms", "100"), 0, "the shorter window")
    eventually(lambda: attempt(cluster, "t", events(27_001))[0] == 0, what="a new id after the others have expired")


@test()
def a_change_that_would_defeat_the_window_is_rejected_with_the_remedy(context: Context) -> None:
    cluster = Cluster(context, nodes=1).start()
    esctl = Esctl(context, "-b", cluster.bootstrap)
    cluster.create_topic("t", 2, DAY)
    esctl.fails(FAILURE, "set dedup.window.ms=-1", "topic", "alter", "t", "--partitions", "3")
    check_equal(try_add_partitions(cluster, "t", 3), POLICY_VIOLATION, "more partitions")
    check_equal(try_configure(cluster, "t", "dedup.id", "key"), POLICY_VIOLATION, "another id")
    check_equal(try_configure(cluster, "t", "dedup.id", "header:event-id"), 0, "the same id")
    check_equal([try_configure(cluster, "t", "dedup.window.ms", "-1"), try_add_partitions(cluster, "t", 3),
                 try_configure(cluster, "t", "dedup.id", "key"), try_configure(cluster, "t", "dedup.window.ms", "1000")], [0] * 4, "the remedy")


@test()
def rest_and_esctl_store_an_event_without_a_key_once(context: Context) -> None:
    cluster = Cluster(context, nodes=1, tuning="[admin]\nlisten = '127.0.0.1:0'\n" + TUNING).start()
    web, esctl = Web(web_port(cluster[1])), Esctl(context, "-b", cluster.bootstrap)
    topics = path("v3", "clusters", web.get("/v3/clusters")["data"][0]["cluster_id"], "topics")
    for name in ("event-id", "payment"):
        cluster.create_topic(name, 8, DAY | {"dedup.id": f"header:{name}"})
        for number in range(8):
            headers = [{"name": key, "value": base64.b64encode(value.encode()).decode()}
                       for key, value in (("trace", str(number)), (name, "7"))]
            check_equal(web.post(f"{topics}/{name}/records", {"value": {"data": 1}, "headers": headers})["offset"], 0, "the offset")
            esctl("topic", "send", name, "-v", "1", "-H", f"{name}=7")
        check_equal(sum(offsets_of(cluster, name)), 1, f"the records with the header {name}")
    cluster.create_topic("keyed", 1, DAY | {"dedup.id": "key"})
    body = {"records": [{"key": key, "value": 1} for key in "abac"]}
    offsets = web.post("/topics/keyed", body, kind="application/vnd.kafka.json.v2+json")["offsets"]
    check_equal([each["offset"] for each in offsets], [0, 1, 0, 2], "the offsets of records whose key is the id")


@test(timeout=400)
def a_promoted_copy_has_the_event_ids_of_the_sources_window(context: Context) -> None:
    source, target = Site(context, "source").start(), Site(context, "target").start()
    source.create_topic("t", 1, DAY)
    source.create_topic("later", 1)
    source.create_topic("expired", 1, {"dedup.window.ms": "1"})
    send(source, "expired", 0, events(1))
    time.sleep(1.1)  # the next id starts a new slice
    send(source, "expired", 0, events(2))
    check_equal(try_configure(source, "expired", "dedup.window.ms", "86400000"), 0, "the longer window")
    old = events(1, 2)
    for record in old:
        record.timestamp = 1_000_000_000_000
    check_equal(try_configure(source, "t", "retention.ms", "-1"), 0, "the unlimited retention")
    send(source, "t", 0, old, "zstd")
    transactor = Transactor(source, "job").init()
    transactor.send("t", [0], *events(3)).abort()
    transactor.send("t", [0], *events(4, 5)).commit()
    original = send(source, "t", 0, events(5))
    mirror = Mirror(source, target).create()
    mirror.check_copy("t", "later", "expired")
    check_equal(try_configure(source, "later", "dedup.window.ms", "86400000"), 0, "the new window")
    send(source, "later", 0, events(1))
    mirror.promote()
    target[1].kill()
    target[1].spawn()
    target[1].wait_ready()
    check_equal([send(target, "t", 0, events(number)) for number in (1, 2, 5)], [0, 1, original], "the offsets of the originals")
    check(send(target, "t", 0, events(3)) > original, "the id of an aborted record is a duplicate")
    check_equal(send(target, "later", 0, events(1)), 0, "an id from just after the window was enabled")
    check_equal([send(target, "expired", 0, events(number)) for number in (2, 1)], [1, 2], "a kept id and an expired one")
