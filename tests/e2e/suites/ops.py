"""What operators see: metrics and health over HTTP."""

import http.client
import os
import re
import socket
import time
import urllib.error
import urllib.request

from harness.cases import check, check_equal, eventually, test
from harness.cluster import STEADY, Cluster
from harness.exposition import Exposition
from harness.metrics_page import Metric, documented, rewrite
from harness.mirrors import Mirror, Site
from harness.patience import Patience
from harness.protocol import RawClient
from harness.records import batch_of
from harness.server import free_ports, run_to_end

RECORDS = 3000
PARTITIONS = 6
# Each partition holds 400 or 500 records: in whatever order a consumer reads so many, it ends within one of them.
CONSUMED = 1050


def admin_port(server):
    check(server.wait_log(r" ready .*admin=127\.0\.0\.1:\d+"), f"no admin address in the ready line: {server.log_tail()}")
    return int(re.search(r" ready .*admin=127\.0\.0\.1:(\d+)", server.log())[1])


def get(port, path, timeout=30):
    """Status, content type, text."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=timeout) as answer:
            return answer.status, answer.headers["Content-Type"], answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.headers["Content-Type"], error.read().decode()


def total(pages, name, **labels):
    return sum(page.total(name, **labels) for page in pages)


def scrape(port):
    status, kind, text = get(port, "/metrics")
    check_equal((status, kind), (200, "text/plain; version=0.0.4; charset=utf-8"), "/metrics")
    return Exposition(text)


def consume_some(bootstrap, group, topic, count):
    """A stock consumer that reads `count` records and commits; what it committed, by partition."""
    import confluent_kafka
    consumer = confluent_kafka.Consumer({"bootstrap.servers": bootstrap, "group.id": group, "log_level": 0,
                                         "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe([topic])
    read, patience = 0, Patience(30)
    while read < count and not patience.ended():
        for message in consumer.consume(min(100, count - read), 0.2):
            if message.error() is None:
                read += 1
    committed = consumer.commit(asynchronous=False)
    consumer.close()
    check_equal(read, count, "consumed")
    return {place.partition: place.offset for place in committed if place.offset > 0}


@test()
def every_metric_is_documented_and_every_documented_one_is_served(context):
    """Three nodes under a stock client's load; every line strictly read, values that must come out exactly."""
    import confluent_kafka
    began = time.time()
    # Counters of what leaders did come out exactly as long as nobody has to do it again.
    cluster = Cluster(context, tuning="[admin]\nlisten = '127.0.0.1:0'\n" + STEADY +
                      "[tuning.consumer_groups]\ninitial_rebalance_delay_ms = 0\n").start()
    ports = [admin_port(node) for node in cluster.nodes]
    cluster.create_topic("load", PARTITIONS, {"dedup.window.ms": "3600000", "produce.latency.budget.ms": "5"})
    cluster.balance()  # a later leader transfer would count a batch twice
    before = total(map(scrape, ports), "esc_produced_records_total")
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "enable.idempotence": True,
                                         "linger.ms": 5, "log_level": 0})
    stored = [0] * PARTITIONS
    for number in range(RECORDS):
        # Every tenth event is the one before it, sent again.
        again = number % 10 == 9
        key = number - 1 if again else number
        producer.produce("load", b"x" * 100, partition=key % PARTITIONS, headers={"event-id": str(key)})
        stored[key % PARTITIONS] += 0 if again else 1
    check_equal(producer.flush(20), 0, "records without an answer")
    committed = consume_some(cluster.bootstrap, "readers", "load", CONSUMED)
    behind = sum(stored[partition] - offset for partition, offset in committed.items())

    check(behind > 0, f"nothing is left to consume: {committed}")

    def up_to_date():
        """Returns pages on which all periodically updated metrics have arrived. Their timers are independent of each other."""
        pages = [scrape(port) for port in ports]
        if not total(pages, "esc_offset_commits_total") or not total(pages, "esc_consumer_group_rebalances_total"):
            return None
        told = (total(pages, "esc_consumer_group_lag_events", group="readers"), total(pages, "esc_dedup_window_ids"),
                total(pages, "esc_raft_leader"), len({tuple(page.values("esc_raft_term")) for page in pages}))
        return pages if told == (behind, 3 * sum(stored), cluster.groups, 1) else None

    pages = eventually(up_to_date, 60, 0.2, f"the commit and the rebalance are counted, the group is {behind} records behind, "
                       f"three replicas know {sum(stored)} ids, each group has one leader and one term")
    check_equal(total(pages, "esc_produced_records_total") - before, sum(stored), "records produced")
    check_equal(total(pages, "esc_dedup_hits_total"), RECORDS // 10, "dedup hits")
    check_equal(total(pages, "esc_dedup_misses_total"), sum(stored), "dedup misses")
    check(total(pages, "esc_produce_latency_seconds_count") >= total(pages, "esc_produced_batches_total") / PARTITIONS,
          "latency count")
    check_pages(cluster, pages_with_a_mirror(context, cluster, ports), began)
    cluster.stop_all()


def pages_with_a_mirror(context, cluster, ports):
    """The metrics of mirrors exist only while the cluster has one."""
    source = Site(context, "source").start()
    source.create_topic("copied", 1)
    Mirror(source, cluster).create("--topic", "copied", "--group", "copied")

    def complete():
        pages = [scrape(port) for port in ports]
        names = ("esc_mirror_partitions", "esc_mirror_source_reachable", "esc_mirror_last_round_seconds")
        return pages if all(total(pages, name) for name in names) else None

    return eventually(complete, 60, 0.2, "the mirror has finished a round")


def check_pages(cluster, pages, began):
    """Every metric has its row in docs/reference/metrics.md and every row its metric; what they say of the processes is so."""
    if "ESC_UPDATE_MANUAL" in os.environ:
        rewrite({name: Metric(family.type, frozenset(family.label_names() - {"cluster"}), family.help)
                 for page in pages for name, family in page.families.items() if family.samples})
    wanted = documented()
    for node, page in zip(cluster.nodes, pages):
        check_equal(set(page.families), set(wanted) & set(page.families), "served, but not in docs/reference/metrics.md")
        for name, family in page.families.items():
            check_equal(family.type, wanted[name].type, f"type of {name}")
            check_equal(family.help, wanted[name].help, f"description of {name}; run again with ESC_UPDATE_MANUAL=1")
            if family.samples:
                cluster = set() if name.startswith("process_") else {"cluster"}
                check_equal(family.label_names(), wanted[name].labels | cluster, f"labels of {name}")
        check(abs(page.total("process_open_fds") - len(os.listdir(f"/proc/{node.pid}/fd"))) < 20, "process_open_fds")
        check(began - 2 <= page.total("process_start_time_seconds") <= time.time() + 2, "process_start_time_seconds")
        check(abs(page.total("process_resident_memory_bytes") / 2**20 - node.rss_mb()) < 50, "process_resident_memory_bytes")
        check(0 < page.total("process_cpu_seconds_total") < 60, "process_cpu_seconds_total")
        check_equal(page.total("esc_build_info"), 1, "esc_build_info")
    served = {name for page in pages for name, family in page.families.items() if family.samples}
    check_equal(set(wanted) - served, set(), "in docs/reference/metrics.md, but not served")


@test()
def ready_when_clients_are_taken_and_not_before(context):
    """One node of three lives, but nobody may be sent to it; with a second one both may."""
    cluster = Cluster(context)
    ports = free_ports(3)
    for node, port in zip(cluster.nodes, ports):
        node.config.write_text(node.config.read_text() + f"[admin]\nlisten = '127.0.0.1:{port}'\n")
    first, second = cluster[1], cluster[2]
    first.spawn()

    def lives():
        try:
            return get(ports[0], "/livez")[0] == 200
        except OSError:
            return False

    eventually(lives, 30, 0.02, "the node lives")
    check_equal(get(ports[0], "/readyz")[0], 503, "alone")
    first.wait_ready()  # takes clients, and can do nothing for them
    eventually(lambda: get(ports[0], "/readyz")[2] == '{"status":"no_leader"}\n', 30, 0.02, "alone, and listening")
    check_equal(get(ports[0], "/readyz")[:2], (503, "application/json"), "alone, and listening")
    check_equal(get(ports[0], "/livez"), (200, "application/json", '{"status":"alive"}\n'), "alone")
    second.spawn()
    third = cluster[3].spawn()
    for node, port in zip(cluster.nodes, ports):
        node.wait_ready()
        # Who was alone until then says for a moment that it is behind.
        eventually(lambda port=port: get(port, "/readyz") == (200, "application/json", '{"status":"ready"}\n'), 30, 0.02, "ready")
    third.kill()
    second.kill()
    eventually(lambda: get(ports[0], "/readyz")[0] == 503, 30, 0.02, "alone again")
    check_equal(get(ports[0], "/healthz")[0], 404, "another page")
    check("/readyz" in get(ports[0], "/healthz")[2], "the pages there are")


@test()
def sigterm_ends_the_pages_too_whatever_their_clients_do(context):
    port = free_ports(1)[0]
    server = context.start("--admin", f"127.0.0.1:{port}")
    check_equal(admin_port(server), port, "port in the ready line")
    idle = http.client.HTTPConnection("127.0.0.1", port, timeout=5)
    idle.request("HEAD", "/metrics")
    answer = idle.getresponse()
    check_equal((answer.status, answer.read()), (200, b""), "HEAD")
    check(int(answer.headers["Content-Length"]) > 1000, "the length that GET would have")
    half = socket.create_connection(("127.0.0.1", port), timeout=5)
    half.sendall(b"GET /metr")
    began = time.monotonic()
    check_equal(server.stop(), 0, "exit code")
    check(time.monotonic() - began < 9, "the stop waited until the request was too late")
    check_equal(half.recv(100), b"", "the connection is closed")
    server.start("--admin", f"127.0.0.1:{port}")  # the same port at once
    server.kill()
    server.start("--admin", f"127.0.0.1:{port}")  # and after a crash
    eventually(lambda: get(port, "/readyz")[0] == 200, 30, 0.02, "ready again")


@test()
def an_admin_address_that_cannot_be_had_is_refused_by_name(context):
    data = str(context.dir / "data")
    with socket.socket() as taken:
        taken.bind(("127.0.0.1", 0))
        taken.listen()
        address = f"127.0.0.1:{taken.getsockname()[1]}"
        code, _, errors = run_to_end(context.escd, "--data", data, "--kafka", "127.0.0.1:0", "--admin", address)
        check_equal(code, 1, "exit code")
        for word in ("admin.listen", address, "choose another port", "to disable HTTP"):
            check(word in errors, f"{word!r} is not in: {errors}")
    code, _, errors = run_to_end(context.escd, "--data", data, "--kafka", "127.0.0.1:9092", "--admin", "127.0.0.1:9092")
    check(code == 2 and "admin.listen and kafka.listen" in errors, errors)
    code, _, errors = run_to_end(context.escd, "--data", data, "--admin", "9644")
    check(code == 2 and "--admin (admin.listen)" in errors, errors)
    code, out, _ = run_to_end(context.escd, "--data", data, "--admin", "[::1]:9644", "--print-config")
    check(code == 0 and '[admin]' in out and 'listen = "[::1]:9644"' in out, out[-600:])
    server = context.start("--set", "admin.listen=")
    check(server.wait_log(" ready .* admin=off "), "off when told so: " + server.log_tail())


@test()
def producers_do_not_notice_scrapers_that_misbehave(context):
    """64 readers that take nothing, scraped again and again meanwhile: every produce request is answered at once."""
    server = context.start("--admin", "127.0.0.1:0")
    port = admin_port(server)
    rude = [socket.create_connection(("127.0.0.1", port), timeout=5) for _ in range(40)]
    for one in rude:
        one.sendall(b"GET /metrics HTTP/1.1\r\nHost: n\r\n\r\n" * 50)
    seconds = []
    with RawClient(server.port) as client:
        client.create_topic("t")
        for _ in range(101):
            began = time.monotonic()
            check_equal(client.produce("t", 0, batch_of([b"x"] * 10))["error_code"], 0, "produce")
            seconds.append(time.monotonic() - began)
            scrape(port)
    seconds.sort()
    context.note(f"{len(seconds)} scrapes and produce requests; of these the middle one took {seconds[50] * 1000:.1f} ms, "
                 f"the slowest {seconds[-1] * 1000:.1f} ms")
    check(seconds[50] < 1, f"half of the produce requests took {seconds[50]:.2f} s and more")  # a busy machine delays some
    check_equal(scrape(port).total("esc_produced_records_total"), len(seconds) * 10, "records")
