"""The REST API and the live streams of three nodes, as users of Confluent's API ask for them."""

import base64
import json
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from harness.cases import Context, check, check_equal, eventually, test
from harness.cluster import STEADY, TUNING, Cluster
from harness.rest_shapes import check_shapes
from harness.web import Web, WebSocket, path, web_port

ADMIN = "[admin]\nlisten = '127.0.0.1:0'\n"
QUICK = "[tuning.consumer_groups]\ninitial_rebalance_delay_ms = 0\nheartbeat_interval_ms = 500\n"
# What a name and a value may hold.
ODD = '<script>alert(1)</script> "\\ é\n'


def start(context: Context, tuning: str = STEADY) -> tuple[Cluster, list[Web]]:
    cluster = Cluster(context, tuning=ADMIN + tuning + QUICK).start()
    return cluster, [Web(web_port(node)) for node in cluster.nodes]


def text64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def related(resource: Any, kind: str, *members: str) -> None:
    """The shape of every resource of REST v3."""
    check_equal(resource["kind"], kind, "kind")
    check(resource["metadata"]["self"].startswith("http://127.0.0.1:") and resource["metadata"]["resource_name"].startswith("crn:///kafka="),
          f"metadata of {resource}")
    check(set(members) <= set(resource), f"{kind} lacks {set(members) - set(resource)}")


@test()
def topics_and_settings_through_any_node(context: Context) -> None:
    _, webs = start(context)
    clusters = webs[0].get("/v3/clusters")
    check_equal(clusters["kind"], "KafkaClusterList", "kind")
    related(clusters["data"][0], "KafkaCluster", "cluster_id", "controller", "acls", "brokers", "broker_configs", "consumer_groups",
            "topics", "partition_reassignments")
    base = path("v3", "clusters", clusters["data"][0]["cluster_id"])
    brokers = webs[1].get(f"{base}/brokers")["data"]
    check_equal([broker["broker_id"] for broker in brokers], [1, 2, 3], "brokers")
    settings = webs[0].get(f"{base}/brokers/-/configs")["data"]
    check_equal({setting["broker_id"] for setting in settings}, {1, 2, 3}, "whose settings")
    related(brokers[0], "KafkaBroker", "host", "port", "rack")

    wish = {"topic_name": "orders", "partitions_count": 4, "configs": [{"name": "retention.ms", "value": "3600000"}]}
    created = webs[2].post(f"{base}/topics", wish, 201)
    related(created, "KafkaTopic", "cluster_id", "topic_name", "is_internal", "replication_factor", "partitions_count", "partitions",
            "configs", "partition_reassignments")
    check_equal((created["partitions_count"], created["replication_factor"]), (4, 3), "the new topic")
    again = webs[0].ask("POST", f"{base}/topics", {"topic_name": "orders"})
    check_equal((again.status, again.json["error_code"]), (400, 40002), "a topic that exists")
    for web in webs:
        eventually(lambda web=web: web.ask("GET", f"{base}/topics/orders").status == 200, what="every node knows the topic")
    partitions = webs[1].get(f"{base}/topics/orders/partitions")["data"]
    related(partitions[0], "KafkaPartition", "partition_id", "replicas", "reassignment")

    def replicas() -> list[dict]:
        return webs[1].get(f"{base}/topics/orders/partitions/3/replicas")["data"]

    related(replicas()[0], "KafkaReplica", "broker_id", "is_leader", "is_in_sync", "broker")
    eventually(lambda: sum(replica["is_leader"] for replica in replicas()) == 1, what="a partition has one leader")

    webs[0].post(f"{base}/topics", {"topic_name": "parcels"}, 201)
    all_settings = f"{base}/topics/-/configs?page_size=1"
    page = eventually(lambda: (found := webs[1].get(all_settings))["metadata"]["next"] and found, what="settings of two topics")
    check_equal({setting["topic_name"] for setting in page["data"]}, {"orders"}, "the first page")
    rest = webs[1].get(page["metadata"]["next"].removeprefix(f"http://127.0.0.1:{webs[1].port}"))
    check_equal(({setting["topic_name"] for setting in rest["data"]}, rest["metadata"]["next"]), ({"parcels"}, None), "the last page")
    config = f"{base}/topics/orders/configs"
    related(webs[0].get(f"{config}/retention.ms"), "KafkaTopicConfig", "name", "value", "is_default", "is_read_only", "is_sensitive",
            "source", "synonyms")
    check_equal(webs[0].get(f"{config}/retention.ms")["value"], "3600000", "retention.ms")
    check_equal(webs[1].ask("PUT", f"{config}/retention.ms", {"value": "60000"}).status, 204, "a changed setting")
    eventually(lambda: webs[2].get(f"{config}/retention.ms")["value"] == "60000", what="every node knows the setting")
    changes = [{"name": "retention.ms", "operation": "DELETE"}, {"name": "max.message.bytes", "value": "2000"}]
    webs[2].post(f"{config}:alter", {"data": changes}, 204)
    eventually(lambda: webs[0].get(f"{config}/retention.ms")["is_default"], what="the setting is back at its default")
    bad = webs[0].ask("PUT", f"{config}/retention.ms", {"value": "soon"})
    check_equal((bad.status, bad.json["error_code"]), (400, 40002), "a setting that makes no sense")

    check_equal(webs[1].ask("PATCH", f"{base}/topics/orders", {"partitions_count": 6}).status, 200, "more partitions")
    first = webs[0].get(f"{base}/topics?page_size=1")
    check_equal(len(first["data"]), 1, "a page")
    check_equal(webs[0].ask("DELETE", f"{base}/topics/orders").status, 204, "deleting")
    eventually(lambda: webs[1].ask("GET", f"{base}/topics/orders").status == 404, what="every node forgets the topic")
    gone = webs[0].ask("GET", f"{base}/topics/orders")
    check_equal((gone.status, gone.json["error_code"]), (404, 40403), "a topic that is not there")


@test()
def every_link_of_rest_v3_leads_somewhere(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("orders", 2)
    webs[0].post("/consumers/readers", {"name": "one", "format": "binary", "auto.offset.reset": "earliest"})
    consumer = "/consumers/readers/instances/one"
    webs[0].post(f"{consumer}/subscription", {"topics": ["orders"]}, 204)
    webs[0].post("/topics/orders", {"records": [{"value": text64("v")}]})
    eventually(lambda: webs[0].get(f"{consumer}/records?timeout=1000"), what="the consumer gets the event")
    webs[0].post(f"{consumer}/offsets", None)
    origin = f"http://127.0.0.1:{webs[1].port}"
    asked: dict[str, int] = {}
    left = ["/v3/clusters", "/v3/clusters/{}/consumer-groups/readers/lags".format(webs[0].get("/v3/clusters")["data"][0]["cluster_id"])]
    while left:
        target = left.pop()
        if target in asked:
            continue
        answer = webs[1].ask("GET", target)
        asked[target] = answer.status
        # What Confluent's API refuses as well: there is no access control, and nothing is being moved.
        one_reassignment = target.endswith("/reassignment") and not target.endswith("/-/reassignment")
        wanted = 400 if target.endswith("/acls") else 404 if one_reassignment else 200
        check_equal(answer.status, wanted, f"{target}: {answer.body[:300]!r}")
        if answer.status == 200:
            check_shapes(answer.json)
        links = linked(answer.json)
        check(all(link.startswith(origin) for link in links), f"{target} leads to others: {links}")
        left += [link.removeprefix(origin) for link in links]
    kinds = ("/broker-configs/log.retention.ms", "/brokers/3/configs/log.retention.ms", "/brokers/2/partition-replicas", "/configs/retention.ms",
             "/partitions/1/replicas/3", "/lags/orders/partitions/1", "/assignments/orders/partitions/1", "/lag-summary")
    for kind in kinds:
        check(any(target.endswith(kind) for target in asked), f"nothing leads to {kind}")


def linked(found: Any) -> list[str]:
    if isinstance(found, list):
        return [link for one in found for link in linked(one)]
    if not isinstance(found, dict):
        return []
    own = [found[name] for name in ("self", "related", "next") if isinstance(found.get(name), str)]
    return own + [link for value in found.values() for link in linked(value)]


@test()
def settings_of_brokers_through_any_node(context: Context) -> None:
    _, webs = start(context)
    base = path("v3", "clusters", webs[0].get("/v3/clusters")["data"][0]["cluster_id"])
    key = "connections.max.idle.ms"
    all_brokers, second, third = (f"{base}/{owner}/{key}" for owner in ("broker-configs", "brokers/2/configs", "brokers/3/configs"))
    check(all(webs[0].get(target)["is_default"] for target in (second, f"{base}/brokers/2/configs/kafka.when_isolated")), "both have defaults")
    check_equal(webs[0].ask("PUT", all_brokers, {"value": "7200000"}).status, 204, "for all brokers")
    check_equal(webs[2].ask("PUT", second, {"value": "3600000"}).status, 204, "for one broker")

    def seen(target: str) -> tuple[str, str]:
        setting = webs[0].get(target)
        return setting["value"], setting["source"]

    eventually(lambda: seen(second) == ("3600000", "DYNAMIC_BROKER_CONFIG"), what="its own value counts")
    eventually(lambda: seen(third) == ("7200000", "DYNAMIC_DEFAULT_BROKER_CONFIG"), what="the others have that of all")
    webs[1].post(f"{base}/brokers/2/configs:alter", {"data": [{"name": key, "operation": "DELETE"}]}, 204)
    eventually(lambda: seen(second) == ("7200000", "DYNAMIC_DEFAULT_BROKER_CONFIG"), what="its own value is gone")
    fixed = webs[0].ask("PUT", f"{base}/brokers/2/configs/node.id", {"value": "7"})
    check_equal((fixed.status, fixed.json["error_code"]), (400, 40002), "a setting of the file")
    common = webs[0].ask("PUT", f"{base}/brokers/2/configs/log.retention.ms", {"value": "3600000"})
    check(common.status == 400 and "cluster-wide setting" in common.json["message"], f"a setting of the cluster for one broker: {common}")
    for wrong in (f"{base}/brokers/9/configs", f"{base}/brokers/2/configs/nonsense", path("v3", "clusters", "another", "topics"), f"{base}/nonsense"):
        missing = webs[0].ask("GET", wrong)
        check_equal(missing.status, 404, wrong)
        check(missing.json["message"], f"{wrong} is refused without a word")


@test()
def events_go_in_and_out_as_they_are(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("events", 3)
    base = path("v3", "clusters", webs[0].get("/v3/clusters")["data"][0]["cluster_id"], "topics", "events")
    event = {"partition_id": 1, "key": {"type": "STRING", "data": ODD}, "value": {"type": "JSON", "data": {"b": 1, "a": [1.1]}},
             "headers": [{"name": ODD, "value": text64("h")}], "timestamp": "2021-02-05T19:14:42Z"}
    stored = webs[0].post(f"{base}/records", event)
    check_equal([stored[name] for name in ("error_code", "partition_id", "offset", "timestamp")], [200, 1, 0, "2021-02-05T19:14:42.000Z"],
                "stored")
    check_equal(stored["value"], {"type": "JSON", "size": len('{"b": 1, "a": [1.1]}')}, "what was stored")
    binary = bytes(range(256))
    webs[1].post(f"{base}/records", {"partition_id": 1, "value": {"type": "BINARY", "data": base64.b64encode(binary).decode()}})
    records = cluster.read("events", 1)
    check_equal((records[0].key, records[0].value), (ODD.encode(), b'{"b": 1, "a": [1.1]}'), "as a Kafka client reads it")
    check_equal(records[1].value, binary, "every byte")

    read = webs[2].get("/topics/events/partitions/1/records?offset=0", Accept="application/vnd.kafka.binary.v2+json")
    check_equal([(r["offset"], r["key"], r["value"]) for r in read],
                [(0, text64(ODD), text64('{"b": 1, "a": [1.1]}')), (1, None, base64.b64encode(binary).decode())], "read")
    check_equal((read[0]["timestamp"], read[0]["headers"]), (1612552482000, [{"key": ODD, "value": text64("h")}]), "time, headers")
    refused = webs[2].ask("GET", "/topics/events/partitions/1/records?offset=0", Accept="application/vnd.kafka.json.v2+json")
    check_equal(refused.status, 406, "binary is no JSON")

    one_by_one = b'{"value":{"data":1}}{"valeu":{"data":2}}\r\n{"value":{"data":3}}{"partition_id":9,"value":{"data":4}} {"value"'
    several = webs[0].ask("POST", f"{base}/records", one_by_one)
    codes = [json.loads(line)["error_code"] for line in several.body.splitlines()]
    check(codes[:3] == [200, 400, 200] and codes[3] != 200 and codes[4:] == [400], f"one answer for each: {several.body!r}")
    entries = [{"id": "a", "value": {"data": 1}}, {"id": "b", "value": {"type": "AVRO", "data": 1}}]
    batch = webs[0].post(f"{base}/records:batch", {"entries": entries}, 207)
    check_equal(([one["id"] for one in batch["successes"]], [one["id"] for one in batch["failures"]]), (["a"], ["b"]), "a batch")

    same_key = {"records": [{"key": "abc", "value": {"n": n}} for n in range(3)]}
    keyed = webs[1].post("/topics/events", same_key, kind="application/vnd.kafka.json.v2+json")
    check_equal({offset["partition"] for offset in keyed["offsets"]}, {hash_of_abc(3)}, "events of one key")
    check_equal([offset["error_code"] for offset in keyed["offsets"]], [None] * 3, "errors")


@test()
def a_topic_begins_with_its_first_event_unless_the_configuration_forbids_it(context: Context) -> None:
    """As it does for producers of the Kafka protocol, and in the examples of Confluent's REST proxy."""
    event, kind = {"records": [{"value": {"foo": "bar"}}]}, "application/vnd.kafka.json.v2+json"
    _, webs = start(context)
    base = path("v3", "clusters", webs[0].get("/v3/clusters")["data"][0]["cluster_id"], "topics")
    for number, web in enumerate(webs):
        check_equal(web.post(f"/topics/jsontest{number}", event, kind=kind)["offsets"][0]["offset"], 0, "the first event")
        check_equal(web.post(f"{base}/other{number}/records", {"value": {"data": 1}})["offset"], 0, "the first event by v3")
        check_equal(web.ask("GET", "/topics/jsontes").status, 404, "who only asks makes nothing")
    config = context.dir / "strict.toml"
    config.write_text(ADMIN + "[topics]\nauto_create = false\n")
    strict = Web(web_port(context.start("--config", str(config), name="strict")))
    refused = strict.ask("POST", "/topics/jsontest", event, kind=kind)
    check_equal((refused.status, refused.json["error_code"]), (404, 40403), "no such topic")


def hash_of_abc(partitions: int) -> int:
    """Of '"abc"' with its quotes, as JSON has it: murmur2, reckoned by Kafka's Java client."""
    data, seed, mix = b'"abc"', 0x9747B28C, 0x5BD1E995
    value = seed ^ len(data)
    four = int.from_bytes(data[:4], "little") * mix & 0xFFFFFFFF
    four = (four ^ four >> 24) * mix & 0xFFFFFFFF
    value = (value * mix & 0xFFFFFFFF) ^ four
    value = (value ^ data[4]) * mix & 0xFFFFFFFF
    value = (value ^ value >> 13) * mix & 0xFFFFFFFF
    return ((value ^ value >> 15) & 0x7FFFFFFF) % partitions


@test()
def an_event_id_is_stored_once_and_answered_with_its_first_offset(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("payments", 1, {"dedup.window.ms": "3600000"})
    base = path("v3", "clusters", webs[0].get("/v3/clusters")["data"][0]["cluster_id"], "topics", "payments")

    def pay(web: Web, number: int) -> int:
        return web.post(f"{base}/records", {"value": {"data": number}, "headers": [{"name": "event-id", "value": text64(str(number))}]})["offset"]

    first = [pay(webs[n % 3], n) for n in range(5)]
    check_equal([pay(webs[(n + 1) % 3], n) for n in range(5)], first, "offsets of events sent again")
    check_equal(len(cluster.read("payments", 0)), 5, "events stored")


@test()
def what_is_misspelt_or_of_another_kind_is_refused_by_its_name(context: Context) -> None:
    """Passed over, it would be a deletion, another partition, or the first event."""
    web = Web(web_port(context.start("--admin", "127.0.0.1:0")))
    base = path("v3", "clusters", web.get("/v3/clusters")["data"][0]["cluster_id"], "topics")
    records, config, kind = f"{base}/t/records", f"{base}/t/configs", "application/vnd.kafka.json.v2+json"
    made = web.post(base, {"topic_name": "t", "partitions_count": "6", "configs": [{"name": "retention.ms", "value": 3600000}]}, 201)
    check_equal(made["partitions_count"], 6, "a number may be text")
    web.post("/consumers/g", {"name": "one", "fetch.min.bytes": "1"})
    one = "/consumers/g/instances/one"
    spot = {"topic": "t", "partition": 0}
    for method, target, body, named in (
            ("POST", records, {"key": {"data": "7"}, "valeu": {"data": 1}}, "valeu"),
            ("POST", records, {"value": "Bob"}, "value"),
            ("POST", records, {"value": {"dat": "Bob"}}, "value.dat"),
            ("POST", records, {"value": {"data": 1}, "partition_id": "two"}, "partition_id"),
            ("POST", records, {"value": {"data": 1}, "headers": {"a": "b"}}, "headers"),
            ("POST", "/topics/t", {"records": [{"value": 1}, {"key": "7", "vaule": "Bob"}]}, "records[1].vaule"),
            ("POST", "/topics/t", {"records": [{"value": 1, "timestamp": "now"}]}, "records[0].timestamp"),
            ("POST", "/topics/t", {"recrods": [{"value": 1}]}, "recrods"),
            ("POST", base, {"topic_name": "u", "partition_count": 6}, "partition_count"),
            ("PUT", f"{config}/retention.ms", {"valu": "1"}, "valu"),
            ("PUT", f"{config}/retention.ms", {}, "value"),
            ("POST", f"{config}:alter", {"data": [{"name": "retention.ms", "vale": "1"}]}, "data[0].vale"),
            ("POST", f"{one}/offsets", {"ofsets": [spot]}, "ofsets"),
            ("POST", f"{one}/offsets", {"offsets": [spot]}, "offsets[0].offset"),
            ("POST", f"{one}/positions", {"offsets": [spot | {"offset": "1O"}]}, "offsets[0].offset"),
            ("POST", "/consumers/g", {"auto.commit.enable": "fals"}, "auto.commit.enable"),
            ("POST", f"{one}/subscription", {"topic_pattern": "("}, "INVALID_REGULAR_EXPRESSION"),
            ("GET", "/topics/t/partitions/0/records?offset=16O", None, "offset"),
            ("GET", "/topics/t/partitions/0/records?ofset=16", None, "ofset"),
            ("GET", "/stream/records?topic=t&partition=one", None, "partition")):
        answer = web.ask(method, target, body, kind=kind)
        check(answer.status in (400, 422) and named in answer.json["message"], f"{method} {target} {body}: {answer}")
    check_equal(web.get(f"{config}/retention.ms")["value"], "3600000", "the setting")
    ends = [web.get(f"/topics/t/partitions/{partition}/offsets")["end_offset"] for partition in range(6)]
    check_equal((ends, web.ask("GET", f"{base}/u").status), ([0] * 6, 404), "nothing was done")
    web.post(f"{one}/assignments", {"partitions": [spot]}, 204)
    committed = web.post(f"{one}/offsets", {"offsets": [spot | {"offset": "100"}]})
    check_equal(committed, [spot | {"consumed": 100, "committed": 100}], "what a commit answers")
    check_equal(web.ask("GET", f"{one}/offsets", {"partitions": [spot]}).json["offsets"][0]["offset"], 101, "behind the event 100")


@test()
def a_consumer_gets_again_what_did_not_reach_its_client(context: Context) -> None:
    web = Web(web_port(context.start("--admin", "127.0.0.1:0")))
    kind, spot = "application/vnd.kafka.json.v2+json", {"topic": "t", "partition": 0}

    def produce(key: Any, value: str, kind: str = kind) -> None:
        web.post("/topics/t", {"records": [{"key": key, "value": value, "partition": 0}]}, kind=kind)

    def consumer(name: str, **options: str) -> str:
        web.post("/consumers/g", {"name": name, "auto.offset.reset": "earliest", **options})
        web.post(f"/consumers/g/instances/{name}/assignments", {"partitions": [spot]}, 204)
        return f"/consumers/g/instances/{name}"

    def values(target: str) -> list[str]:
        answer = web.ask("GET", f"{target}/records?timeout=1000")
        return [record["value"] for record in answer.json] if answer.status == 200 else []

    def committed() -> list[int]:
        return [one["offset"] for one in web.ask("GET", "/consumers/g/instances/x/offsets", {"partitions": [spot]}).json["offsets"]]

    produce(7, "good")
    produce("order-1", '{"n":1}', "application/vnd.kafka.text.v2+json")
    one = consumer("one", format="json")
    eventually(lambda: values(one) == ["good"], what="the event before the bad one")
    for _ in range(2):
        refused = web.ask("GET", f"{one}/records?timeout=5000")
        check(refused.status == 406 and "the key of the record at offset 1" in refused.json["message"], f"it stays: {refused}")
    check_equal(committed(), [1], "committed without being told to")
    check_equal(web.ask("DELETE", one).status, 204, "deleting")

    two = consumer("two", format="text")
    eventually(lambda: values(two) == ['{"n":1}'], what="the bad event as text")
    with socket.create_connection(("127.0.0.1", web.port)) as client:
        client.sendall(f"GET {two}/records?timeout=10000 HTTP/1.1\r\nHost: 127.0.0.1:{web.port}\r\n\r\n".encode())
        eventually(lambda: web.ask("GET", f"{two}/assignments").status == 409, what="the long poll has begun")
    produce("8", "late", "application/vnd.kafka.text.v2+json")
    eventually(lambda: values(two) == ["late"], what="what came after the client had given up")

    big = [str(number) * 90_000 for number in range(10)]
    web.post("/topics/t", {"records": [{"value": value, "partition": 0} for value in big]}, kind="application/vnd.kafka.text.v2+json")
    with socket.create_connection(("127.0.0.1", web.port)) as client:
        client.sendall(f"GET {two}/records?timeout=10000 HTTP/1.1\r\nHost: 127.0.0.1:{web.port}\r\n\r\n".encode())
        check(client.recv(1000).startswith(b"HTTP/1.1 200"), "an answer that the client does not read to its end")
    got = eventually(lambda: values(two), what="the events come again")
    check(got == big[:len(got)], f"from the first one on: {[value[:3] for value in got]}")
    check_equal(committed(), [3], "what was not asked for again is not done")


@test()
def a_relayed_poll_counts_only_if_the_client_reads_it(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("t", 1)
    target = "/consumers/g/instances/one"
    webs[0].post("/consumers/g", {"name": "one", "format": "text", "auto.offset.reset": "earliest"})
    webs[2].post(f"{target}/assignments", {"partitions": [{"topic": "t", "partition": 0}]}, 204)

    def values() -> list[str]:
        answer = webs[2].ask("GET", f"{target}/records?timeout=1000")
        return [record["value"] for record in answer.json] if answer.status == 200 else []

    def leave_unread() -> bool:
        with socket.create_connection(("127.0.0.1", webs[2].port), 60) as client:
            client.sendall(f"GET {target}/records?timeout=1000 HTTP/1.1\r\nHost: 127.0.0.1:{webs[2].port}\r\n\r\n".encode())
            return b"second" in client.recv(4096, socket.MSG_PEEK)  # closing with unread bytes resets the connection

    cluster.produce("t", 0, [b"first"])
    check_equal(eventually(values, what="records through another node"), ["first"], "the first poll")
    cluster.produce("t", 0, [b"second"])
    eventually(leave_unread, what="a response that the client does not read")
    check_equal(eventually(values, what="the unread record comes again"), ["second"], "only the unread record")


@test()
def what_a_client_got_last_before_it_crashed_comes_to_the_next_one(context: Context) -> None:
    settings = ("--set", "http.consumer_idle_ms=5000", "--set", "tuning.consumer_groups.heartbeat_interval_ms=500")
    web = Web(web_port(context.start("--admin", "127.0.0.1:0", *settings)))
    web.post("/topics/t", {"records": [{"value": value} for value in ("a", "b", "c")]}, kind="application/vnd.kafka.json.v2+json")

    def taken(name: str) -> list[str]:
        """What a new consumer gets; the name is its own again when a slow machine has let it end."""
        web.ask("POST", "/consumers/g", {"name": name, "format": "json", "auto.offset.reset": "earliest"})
        web.ask("POST", f"/consumers/g/instances/{name}/subscription", {"topics": ["t"]})
        answer = web.ask("GET", f"/consumers/g/instances/{name}/records?timeout=2000")
        return [record["value"] for record in answer.json] if answer.status == 200 else []

    check_equal(eventually(lambda: taken("crashes"), 60, what="a client gets the events"), ["a", "b", "c"], "events")
    eventually(lambda: not web.get("/api/groups/g")["members"], 60, what="nobody asks for its consumer, which is given up")
    check_equal(eventually(lambda: taken("next"), 60, what="the next client gets them"), ["a", "b", "c"], "events")


@test()
def a_consumer_is_deleted_while_one_of_its_client_waits_and_goes_to_a_time(context: Context) -> None:
    web = Web(web_port(context.start("--admin", "127.0.0.1:0")))
    spot, kind = {"topic": "t", "partition": 0}, "application/vnd.kafka.json.v2+json"
    records = [{"value": number, "partition": 0, "timestamp": 1_600_000_000_000 + number * 1000} for number in range(5)]
    web.post("/topics/t", {"records": records}, kind=kind)
    web.post("/consumers/g", {"name": "one", "format": "json"})
    one = "/consumers/g/instances/one"
    web.post(f"{one}/assignments", {"partitions": [spot]}, 204)
    for time_of_2, left in (("2020-09-13T12:26:42Z", [2, 3, 4]), (1_600_000_003_000, [3, 4])):
        web.post(f"{one}/positions", {"timestamps": [spot | {"timestamp": time_of_2}]}, 204)
        got: list[int] = []
        while len(got) < len(left):
            got += [record["value"] for record in web.get(f"{one}/records?timeout=1000")]
        check_equal(got, left, f"events since {time_of_2}")
    web.post(f"{one}/positions", {"timestamps": [spot | {"timestamp": "2100-01-01T00:00:00Z"}]}, 204)
    with ThreadPoolExecutor() as pool:
        waits = pool.submit(web.ask, "GET", f"{one}/records?timeout=60000")
        eventually(lambda: web.ask("GET", f"{one}/assignments").status == 409, what="somebody waits for events")
        check_equal(web.ask("DELETE", one).status, 204, "deleting")
        check_equal((waits.result().status, waits.result().json), (200, []), "who has waited")
    check_equal(web.ask("GET", f"{one}/assignments").status, 404, "it is gone")


@test(timeout=240)
def events_are_stored_once_while_leaders_die_or_their_outcome_is_told_as_unknown(context: Context) -> None:
    cluster, webs = start(context, TUNING)
    cluster.create_topic("t", 3)
    base = path("v3", "clusters", webs[0].get("/v3/clusters")["data"][0]["cluster_id"], "topics", "t")
    told: dict[str, int] = {}  # event -> code
    over = threading.Event()

    def produce(writer: int) -> None:
        number = 0
        while not over.is_set():
            event, number = f"{writer}-{number}", number + 1
            if writer % 2:
                told[event] = webs[0].ask("POST", f"{base}/records", {"value": {"data": event}}).json["error_code"]
            else:
                answer = webs[0].ask("POST", "/topics/t", {"records": [{"value": event}]}, kind="application/vnd.kafka.json.v2+json").json
                told[event] = 200 if "offsets" in answer and answer["offsets"][0]["error_code"] is None else 50003

    with ThreadPoolExecutor() as pool:
        writers = [pool.submit(produce, writer) for writer in range(6)]
        try:
            for victim in (2, 3, 2, 3):
                before = len(told)
                eventually(lambda before=before: len(told) > before + 60, 60, what="events are stored")
                cluster[victim].kill()
                cluster.leaders("t", avoid=(victim,))
                cluster[victim].start()
                cluster.reigns()
        finally:
            over.set()
        for writer in writers:
            writer.result()
    stored = [json.loads(record.value) for partition in range(3) for record in cluster.read("t", partition)]
    check_equal(len(stored), len(set(stored)), "no event is there twice")
    for event, code in told.items():
        check(code in (200, 50002, 50003, 50302), f"{event}: {code}")
        check(code != 200 or event in stored, f"{event} was acknowledged and is gone")
        check(code in (200, 50003) or event not in stored, f"{event} was refused with {code} and is there")
    context.note(f"{len(told)} events, {sum(code != 200 for code in told.values())} of them not acknowledged")

    def leads() -> int:
        return cluster.leaders("t").index(1)  # a partition of the node that is asked

    # For one second after an election, node 1 gets metadata from the other nodes. If they were paused then, it would never send the record.
    time.sleep(1)
    cluster.balance()
    partition = eventually(lambda: leads() + 1 if 1 in cluster.leaders("t") else None, 60, what="node 1 leads a partition") - 1
    for number in (2, 3):
        cluster[number].pause()
    try:
        alone = webs[0].ask("POST", f"{base}/records", {"partition_id": partition, "value": {"data": "alone"}})
        check_equal((alone.status, alone.json["error_code"]), (500, 50003), f"the leader has it, and no majority: {alone.json}")
        check("may or may not have been applied" in alone.json["message"], f"{alone.json}")
    finally:
        for number in (2, 3):
            cluster[number].resume()


@test()
def events_in_a_request_that_goes_on_are_answered_one_by_one(context: Context) -> None:
    web = Web(web_port(context.start("--admin", "127.0.0.1:0")))
    target = path("v3", "clusters", web.get("/v3/clusters")["data"][0]["cluster_id"], "topics", "t", "records")
    head = f"POST {target} HTTP/1.1\r\nHost: 127.0.0.1:{web.port}\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\n"

    def chunk(text: str) -> bytes:
        return f"{len(text):x}\r\n{text}\r\n".encode()

    with socket.create_connection(("127.0.0.1", web.port), 60) as client:
        client.sendall(head.encode())
        answers = client.makefile("rb")
        for number in range(5):
            event = json.dumps({"value": {"type": "JSON", "data": {"}": f'{number} "{{'}}})
            client.sendall(chunk(event[:9]))
            client.sendall(chunk(event[9:]))
            if number == 0:
                check_equal(int(answers.readline().split()[1]), 200, "status")
                while answers.readline().strip():
                    pass
            answer = json.loads(answers.readline())
            check_equal((answer["error_code"], answer["offset"]), (200, number), "answered before the next one is sent")
        client.sendall(chunk('{"valeu": 1}') + chunk('{"value": {"data": 5}} nonsense'))
        check_equal([json.loads(line)["error_code"] for line in answers], [400, 200, 400], "what is wrong is told, and nonsense ends it")
    with socket.create_connection(("127.0.0.1", web.port), 60) as client:  # reads nothing before it has sent all
        events = "".join(json.dumps({"value": {"data": number}}) for number in range(6, 5006))
        client.sendall(head.encode())
        for at in range(0, len(events), 1000):
            client.sendall(chunk(events[at:at + 1000]))
        client.sendall(b"0\r\n\r\n")
        lines = client.makefile("rb").read().partition(b"\r\n\r\n")[2].splitlines()
        check_equal([json.loads(line)["offset"] for line in lines], list(range(6, 5006)), "all, in their order")
    one = web.ask("POST", target, chunk('{"value": ') + chunk('{"type": "AVRO"}}') + b"0\r\n\r\n", Transfer_Encoding="chunked")
    check_equal((one.status, one.json["error_code"]), (400, 400), "a single one is answered with its status")


@test()
def consumers_share_partitions_and_go_on_where_one_stopped(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("work", 4)
    for partition in range(4):
        cluster.produce("work", partition, [f"{partition}-{n}".encode() for n in range(10)])
    kind = "application/vnd.kafka.v2+json"

    def consumer(web: Web, name: str) -> str:
        made = web.post("/consumers/workers", {"name": name, "format": "binary", "auto.offset.reset": "earliest"}, kind=kind)
        target = made["base_uri"].removeprefix(f"http://127.0.0.1:{web.port}")
        web.post(f"{target}/subscription", {"topics": ["work"]}, 204, kind=kind)
        return target

    def read(web: Web, target: str) -> list[str]:
        records = web.get(f"{target}/records?timeout=2000", Accept="application/vnd.kafka.binary.v2+json")
        return [base64.b64decode(record["value"]).decode() for record in records]

    one, two = consumer(webs[0], "one"), consumer(webs[1], "two")

    def shared() -> bool:
        read(webs[0], one), read(webs[1], two)
        return [len(web.get(f"{target}/assignments")["partitions"]) for web, target in ((webs[0], one), (webs[1], two))] == [2, 2]

    eventually(shared, 60, what="the two share the partitions")
    for web in webs:  # behind a balancer nobody chooses the node
        taken = web.ask("POST", "/consumers/workers", {"name": "one"}, kind=kind)
        check_equal((taken.status, taken.json["error_code"]), (409, 40902), "a name that is taken")
        check_equal(web.get(f"{one}/subscription"), {"topics": ["work"]}, "any node answers for the consumer")
    # From the first event on again: what was read while the members found each other is not committed.
    seen: set[str] = set()

    def read_all_of(web: Web, target: str, wanted: int) -> bool:
        seen.update(read(web, target))
        return len(seen) == wanted

    for web, target, wanted in ((webs[0], one, 20), (webs[1], two, 40)):
        own = web.get(f"{target}/assignments")["partitions"]
        web.post(f"{target}/positions/beginning", {"partitions": own}, 204, kind=kind)
        eventually(lambda web=web, target=target, wanted=wanted: read_all_of(web, target, wanted), 60, what="each reads its two partitions")
        check_equal(web.ask("POST", f"{target}/offsets", None).status, 200, "committing")
    check_equal(seen, {f"{partition}-{n}" for partition in range(4) for n in range(10)}, "events")
    check_equal(webs[1].ask("DELETE", two).status, 204, "deleting a consumer")
    cluster.produce("work", 3, [b"new"])
    check_equal(eventually(lambda: read(webs[2], one), 60, what="the other takes over"), ["new"], "only what is new")
    webs[1].post(f"{one}/offsets", None, kind=kind)
    cluster_id = webs[0].get("/v3/clusters")["data"][0]["cluster_id"]
    summary = webs[2].get(path("v3", "clusters", cluster_id, "consumer-groups", "workers", "lag-summary"))
    check_equal((summary["max_lag_topic_name"], summary["total_lag"]), ("work", 0), "lag of the group")
    check_equal(webs[0].ask("GET", "/consumers/workers/instances/nobody/records").json["error_code"], 40403, "no such consumer")


@test()
def streams_go_on_where_a_browser_was_cut_off(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("live", 2)
    cluster.produce("live", 0, [b"a0", b"a1"])
    cluster.produce("live", 1, [b"b0"])

    def take(count: int, **fields: str) -> tuple[list[str], str]:
        values: list[str] = []
        for event, identity, data in webs[2].events("/stream/records?topic=live&from=earliest", **fields):
            if event == "message":
                values.append(data["value"]["text"])
            if len(values) == count:
                return values, identity
        raise AssertionError("the stream has ended")

    first, position = take(2)
    rest, position = take(1, Last_Event_ID=position)
    check_equal(sorted(first + rest), ["a0", "a1", "b0"], "each once")
    later = threading.Timer(0.5, cluster.produce, ("live", 1, [b"b1"]))
    later.start()
    check_equal(take(1, Last_Event_ID=position)[0], ["b1"], "what comes later")
    later.join()
    with_b = webs[0].events("/stream/records?topic=live&from=earliest&text=b&until=end")
    found = [data["value"]["text"] for event, _, data in with_b if event == "message"]
    check_equal(found, ["b0", "b1"], "those with a text, up to the end")
    event, identity, _ = list(webs[0].events("/stream/records?topic=live&from=earliest&limit=2"))[-1]
    check_equal(event, "end", "behind the limit")
    over = webs[1].ask("GET", "/stream/records?topic=live&from=earliest&limit=2", Last_Event_ID=identity)
    check_equal(over.status, 204, "with this a browser stops asking")
    more = [event for event, _, _ in webs[1].events(f"/stream/records?topic=live&until=end&after={identity}")]
    check_equal(more, ["message", "message", "end"], "who asks for more gets all that the limit had cut off")
    check_equal(webs[0].ask("GET", "/stream/records?topic=nowhere").json["error_code"], 40403, "no such topic")
    stream = webs[0].events("/stream/records?topic=live&from=earliest")
    next(stream)
    cluster.ask(lambda client: client.delete_topic("live")["error_code"] == 0 or None)
    check_equal(list(stream)[-1][2], {"reason": "the topic is gone"}, "the end of a topic ends its streams")


@test()
def a_stream_of_some_events_counts_those_it_passes_over(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("busy", 2)
    for partition in range(2):
        cluster.produce("busy", partition, [b"%d" % n for n in range(500)])
    seen = passed = 0
    newest = asked = False
    for event, _, data in webs[1].events("/stream/records?topic=busy&from=earliest&per_second=5"):
        seen += event == "message"
        passed += data["events"] if event == "skipped" else 0
        check(seen + passed <= 1001, f"{seen} events and {passed} passed over, of 1,001")
        newest = newest or event == "message" and (data["partition"], data["value"]["text"]) == (1, "499")
        if seen + passed == 1000 and not asked:
            asked = True
            check(newest, "the newest event is not among them")
            cluster.produce("busy", 0, [b"later"])
        if event == "message" and data["value"]["text"] == "later":
            break
    check(seen < 100, f"{seen} events, and not some of them")


@test()
def a_websocket_gets_as_much_as_it_has_credits_for(context: Context) -> None:
    cluster, webs = start(context)
    cluster.create_topic("live", 1)
    cluster.produce("live", 0, [b"%d" % n for n in range(10)])
    client = WebSocket(webs[1].port, "/stream/records?topic=live&from=earliest")
    check_equal(client.status, 101, "the upgrade")
    check(client.receive(1) is None, "nothing without credits")
    for credits in (1, 3):
        client.send({"credits": credits})
        check(all(client.receive()["event"] == "message" for _ in range(credits)), "as many as credits")
        check(client.receive(1) is None, "and no more")
    client.send({"credits": 1})
    check_equal(client.receive()["data"]["value"]["text"], "4", "in order, none left out")
    client.close()
    over = WebSocket(webs[1].port, "/stream/records?topic=live&from=earliest&limit=1")
    over.send({"credits": 9})
    check_equal([over.receive()["event"], over.receive()["event"], over.receive(), over.closed_with], ["message", "end", None, 1000], "its end")
    foreign = WebSocket(webs[1].port, "/stream/state", Origin="http://evil.example")
    check_equal(foreign.status, 403, "a page of another origin")


@test()
def the_state_names_a_node_that_was_killed(context: Context) -> None:
    cluster, webs = start(context, TUNING)
    cluster.create_topic("t", 1)
    state = eventually(lambda: (now := webs[0].get("/api/state"))["level"] == "ok" and now, what="all is well")
    check_equal(state["sentence"], "Healthy. 3 of 3 nodes are up; the cluster tolerates one failure.", "the sentence")
    names = [f"group-{number}" for number in range(12)]
    for name in names:
        webs[0].post(f"/consumers/{name}", {"name": "one"})
        webs[0].post(f"/consumers/{name}/instances/one/offsets", {"offsets": [{"topic": "t", "partition": 0, "offset": 0}]})
    groups = path("v3", "clusters", state["cluster_id"], "consumer-groups")
    cluster[3].kill()
    check_equal([group["consumer_group_id"] for group in webs[0].get(groups)["data"]], sorted(names), "groups, as soon as they are all known")
    changed = eventually(lambda: (now := webs[0].get("/api/state"))["level"] == "warn" and now, what="the state tells of the loss")
    check_equal(changed["sentence"], "Node 3 is unreachable. Writes continue; one more node failure would stop them.", "the sentence")
    check(any("Node 3 became unreachable" in event["text"] for event in changed["log"]), f"the change is remembered: {changed['log']}")
    cluster[2].kill()
    eventually(lambda: webs[0].get("/api/state")["level"] == "bad", what="the state tells that writes have stopped")
    with ThreadPoolExecutor() as pool:
        for answer in pool.map(lambda target: webs[0].ask("GET", target), (groups, "/api/groups", "/stream/records?topic=t")):
            check_equal((answer.status, answer.json["error_code"]), (503, 50302), "without a majority nobody knows")
    check_equal(webs[0].ask("GET", "/livez").status, 200, "/livez")


@test()
def strangers_pages_and_too_much_are_refused(context: Context) -> None:
    server = context.start("--admin", "127.0.0.1:0")
    web = Web(web_port(server))
    check_equal(web.ask("GET", "/v3/clusters", Host="evil.example").status, 403, "another name: DNS rebinding")
    check_equal(web.ask("GET", "/metrics", Host="evil.example").status, 200, "/metrics takes any name")
    check_equal(web.ask("POST", "/topics/t", {"records": [{"value": ""}]}, Origin="http://evil.example").status, 403, "another origin")
    check_equal(web.ask("GET", "/v3/clusters", Host=f"localhost:{web.port}").status, 200, "localhost")
    long = web.ask("POST", "/topics/t", b"[" * (3 << 20))
    check_equal((long.status, long.json["error_code"]), (413, 413), "a body over 2 MiB")
    check_equal(web.ask("POST", "/topics/t", b"[" * (1 << 20)).status, 400, "nested too deep")
    check_equal(web.ask("PUT", "/topics", None).status, 405, "a method that the path does not have")
    check_equal(web.ask("GET", "/nothing").status, 404, "a path that is not there")
    check_equal(web.ask("GET", "/v3/clusters/other/topics").status, 404, "another cluster")


@test()
def a_node_takes_so_many_consumers_and_streams_and_no_more(context: Context) -> None:
    web = Web(web_port(context.start("--admin", "127.0.0.1:0")))
    with ThreadPoolExecutor(8) as pool:
        made = list(pool.map(lambda _: web.ask("POST", "/consumers/g", {}), range(1000)))
    check_equal({answer.status for answer in made}, {200}, "1,000 consumers")
    one_more = web.ask("POST", "/consumers/g", {})
    check_equal((one_more.status, one_more.json["error_code"]), (429, 42901), "one more")
    check_equal(web.ask("DELETE", f"/consumers/g/instances/{made[0].json['instance_id']}").status, 204, "deleting one")
    check_equal(web.ask("POST", "/consumers/g", {}).status, 200, "makes room for another")

    web.post("/topics/t", {"records": [{"value": ""}]})
    streams = [socket.create_connection(("127.0.0.1", web.port), 60) for _ in range(256)]
    for stream in streams:
        stream.sendall(f"GET /stream/records?topic=t HTTP/1.1\r\nHost: 127.0.0.1:{web.port}\r\n\r\n".encode())
    check(all(stream.recv(12) == b"HTTP/1.1 200" for stream in streams), "256 streams")
    refused = web.ask("GET", "/stream/records?topic=t")
    check_equal((refused.status, refused.json["error_code"]), (503, 50301), "one more")
    for stream in streams:
        stream.close()
    eventually(lambda: web.ask("GET", "/stream/records?topic=t&from=earliest&limit=1").status == 200, 60, what="there is room again")


@test()
def only_metrics_and_health_are_open_to_others_until_the_configuration_says_so(context: Context) -> None:
    closed = Web(web_port(context.start("--admin", "0.0.0.0:0", name="closed")))
    check_equal([closed.ask("GET", page).status for page in ("/metrics", "/livez", "/readyz")], [200] * 3, "today's pages")
    refused = closed.ask("GET", "/v3/clusters")
    check(refused.status == 403 and "http.allow_read" in refused.json["message"], f"closed: {refused}")
    read = Web(web_port(context.start("--admin", "0.0.0.0:0", "--set", "http.allow_read=true", name="read")))
    check_equal(read.ask("GET", "/v3/clusters").status, 200, "reading is allowed")
    check_equal(read.ask("POST", "/topics/t", {"records": [{"value": ""}]}).status, 403, "changes are not")


@test()
def http_is_on_unless_told_otherwise_and_gives_way(context: Context) -> None:
    first, second = context.start(name="first"), context.start(name="second")
    ports = [web_port(first), web_port(second)]
    check(ports[0] != ports[1], f"each has a port of its own: {ports}")
    for server, port in zip((first, second), ports, strict=True):   # another server of this machine may have the default meanwhile
        warned = server.wait_log(rf"admin_port_taken .*wanted=\S*9644 .*used=127\.0\.0\.1:{port}", 30 if port != 9644 else 0)
        check_equal(warned, port != 9644, f"a warning names the port: {server.log_tail()}")
    for port in ports:
        check_equal(Web(port).ask("GET", "/").status, 200, "the console")
    none = context.start("--set", "admin.listen=", name="none")
    check(none.wait_log(r" ready .*admin=off"), f'admin.listen = "" is off: {none.log_tail()}')


@test(timeout=180)
def long_lists_come_page_by_page(context: Context) -> None:
    _, webs = start(context)
    wide = "topic-030"   # more partitions than a broker tells at a time
    names = [f"topic-{number:03}" for number in range(60)]
    topics = path("v3", "clusters", webs[0].get("/v3/clusters")["data"][0]["cluster_id"], "topics")
    for name in names:
        webs[0].post(topics, {"topic_name": name, "partitions_count": 2500 if name == wide else 1}, 201)
    eventually(lambda: webs[1].get("/api/topics")["total"] == 60, what="the node knows all topics")
    began = time.monotonic()
    page = webs[1].get("/api/topics?filter=IC-0&limit=20&offset=20")
    context.note(f"a page of 20 out of 60 topics in {(time.monotonic() - began) * 1000:.0f} ms")
    check_equal((page["found"], [topic["name"] for topic in page["topics"]]), (60, names[20:40]), "the second page")
    check_equal([topic["partitions"] for topic in page["topics"]], [2500 if name == wide else 1 for name in names[20:40]], "partitions")
    check_equal(webs[2].get("/topics"), names, "all topics of REST v2")
    stream = webs[2].ask("GET", f"/stream/records?topic={wide}&until=end")
    check(stream.status == 400 and "partition=" in stream.json["message"], f"too many partitions for a stream: {stream}")
    check_equal([event for event, _, _ in webs[2].events(f"/stream/records?topic={wide}&partition=2000&until=end")], ["end"], "one of them")
    group = "/consumers/billing/instances/one"
    spots = [{"topic": wide, "partition": number} for number in range(120)]
    webs[0].post("/consumers/billing", {"name": "one"})
    webs[0].post(f"{group}/assignments", {"partitions": spots}, 204)
    webs[0].post(f"{group}/offsets", {"offsets": [spot | {"offset": 0} for spot in spots]})
    described = webs[1].get("/api/groups/billing?offset=100")
    check_equal((described["total"], described["topics"], [row["partition"] for row in described["partitions"]]),
                (120, [wide], list(range(100, 120))), "the last partitions of a group")
    parts, target = [], f"{topics}?page_size=25"
    while target:
        answer = webs[0].get(target)
        parts.append([topic["topic_name"] for topic in answer["data"]])
        target = (answer["metadata"]["next"] or "").removeprefix(f"http://127.0.0.1:{webs[0].port}")
    check_equal(([len(part) for part in parts], sum(parts, [])), ([25, 25, 10], names), "the pages of REST v3")
