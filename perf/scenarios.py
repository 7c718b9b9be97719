"""The scenarios of perf/run. perf/budgets.toml has their targets."""

import dataclasses
import time
from collections.abc import Callable, Collection
from functools import partial

from clients import hold_idle, kill_leader
from loads import (
    consume_from_disk,
    count_flushes,
    count_system_calls,
    drain_backlog,
    fetch_idle,
    produce,
    produce_during_copy,
    produce_in_cycles,
    produce_with,
)
from servers import Servers, steal_percent, stolen_and_all_ticks
from usage import Metrics

from search import search_all

IDLE_S = 10


@dataclasses.dataclass
class Scenario:
    name: str
    what: str
    arguments: list[str] = dataclasses.field(default_factory=list)  # for `esc-bench produce`, unless `measure` is set
    escd: tuple[str, ...] = ()  # more arguments for the servers
    against: str = ""           # the baseline, whose servers this scenario shares
    clusters: bool = False      # needs several nodes
    single: bool = False        # needs a single node
    profile: str = ""           # overrides --profile
    slow_follower: bool = False
    watched: bool = False       # consoles are open
    searched: bool = False      # one console searches continuously
    crowd: int = 0              # the number of idle topics with 1,000 partitions each
    load_floor: bool = False    # also measures the same writes without a server
    tls: bool = False           # the clients use TLS
    rights: str = ""            # kafka.authorization, off or on; in both cases the clients authenticate
    measure: Callable[[Servers, bool], Metrics] | None = None  # the second argument is `tls`
    apart: bool = False         # runs only if --only names it
    suite: str = ""             # runs only if --only names it or this suite

    def runs_on(self, nodes: int) -> bool:
        return not (self.clusters if nodes == 1 else self.single)


def run_idle(servers: Servers, _: bool) -> Metrics:
    metrics = {"disk_mb_of_all": servers.fresh_disk_mb}
    servers.esctl("topic", "create", "idle", "--partitions", "1000")
    time.sleep(IDLE_S)
    ticks = stolen_and_all_ticks()
    metrics["idle_cores_of_busiest"] = servers.idle_cores(IDLE_S)
    metrics["steal_percent"] = steal_percent(ticks)
    metrics["rss_mb_of_largest"] = servers.rss_mb_of_largest()
    servers.esctl("topic", "delete", "idle")
    return metrics


# Updates of 10,000 keys; segments so small that there is always something to compact.
UPDATES = ["--rate", "30000", "--partitions", "8", "--keyed", "--keys", "10000", "--topic-config", "segment.bytes=1048576"]
OFTEN = ("--set", "tuning.retention_check_interval_ms=100ms", "--set", "tuning.checkpoint.interval_ms=500ms")
# As many in flight as keep the disk busy: with 16 in all, the round trip sets the rate, not the server.
PEAK = ["--batch-records", "64", "--window", "16", "--connections", "4", "--partitions", "8"]
# What a request costs weighs most where each event has one of its own.
ONE_EACH = ["--preset", "c64x1", "--partitions", "8"]
# On one core all clients find room.
ROOMY = ("--set", "tuning.cores=1", "--set", "tuning.limits.connections_max=11000")

# A polling data core would count idle time as CPU time.
PARKED = ("--set", "tuning.idle=park")
ONE_CORE = (*PARKED, "--set", "tuning.cores=1")
EIGHT_CORES = (*PARKED, "--set", "tuning.cores=8", "--set", "tuning.pin=off", "--set", "raft_groups=0")
# 15 records of 1 KiB fill the Java producer's default batch of 16 KiB.
OMB = ["--idempotent", "--fetch-sessions", "--batch-records", "15"]
OMB_FIXED = [*OMB, "--connections", "4", "--consumers", "4", "--rate", "50000"]
OMB_MAX = [*OMB, "--connections", "4", "--consumers", "4", "--request-batches", "30", "--window", "150"]
SMALL_BATCHES = ["--batch-records", "15", "--request-batches", "30", "--window", "150", "--connections", "2"]
# With this many keys, every partition receives records. Small batches let the client buffer records for all partitions.
KEYED = ["--rate", "10000", "--keyed", "--keys", "10000000", "--batch-records", "4"]
# With more batches in flight or fewer consumer connections, a TLS consumer would fall behind and read from disk.
CONSUMED_PEAK = ["--batch-records", "64", "--window", "4", "--connections", "4", "--consumers", "4"]

SCENARIOS = [
    Scenario("sync1", "one record in flight", ["--preset", "sync1", "--require-durable"]),
    Scenario("open70k", "70,000 records/s open loop, 8 partitions", ["--rate", "70000", "--partitions", "8"], load_floor=True),
    Scenario("watched", "open70k with 50 open consoles, 20 streams and one scrape per second", ["--rate", "70000", "--partitions", "8"],
             against="open70k", watched=True, load_floor=True),
    Scenario("searched", "like watched, with a continuous search", ["--rate", "70000", "--partitions", "8"],
             against="open70k", watched=True, searched=True, load_floor=True),
    Scenario("peak", "batches of 64, 4 connections with 16 in flight each, 8 partitions", PEAK),
    Scenario("peak_searched", "peak with open consoles and a continuous search", PEAK, against="peak", watched=True, searched=True),
    Scenario("peak_consumers", "peak with a consumer that reads every record", PEAK + ["--consumers", "1"]),
    Scenario("peak_behind", "peak with a consumer that starts after the warm-up", PEAK + ["--consumers", "1", "--consumers-late"]),
    Scenario("b64x16", "batches of 64, 16 in flight, 8 partitions", ["--preset", "b64x16", "--partitions", "8"]),
    Scenario("partitions_1", "batches of 64, 16 in flight, 1 partition", ["--preset", "b64x16"]),
    Scenario("partitions_1000", "the same over 1,000 partitions", ["--preset", "b64x16", "--partitions", "1000"],
             against="partitions_1"),
    Scenario("slow_follower", "one partition, a follower is paused for 200 ms of every second",
             ["--preset", "b64x16"], against="partitions_1", clusters=True, slow_follower=True),
    Scenario("alone", "1,000 partitions", ["--preset", "b64x16", "--partitions", "1000"], clusters=True),
    Scenario("crowded", "1,000 of 100,000 partitions", ["--preset", "b64x16", "--partitions", "1000"],
             against="alone", clusters=True, crowd=99),
    Scenario("search", "a search of a whole topic, compared with reading its files", [], measure=search_all),
    Scenario("idle", "1,000 partitions, no producers, default profile", [], clusters=True, profile="laptop", measure=run_idle),
    Scenario("b64x1", "batches of 64, one in flight", ["--preset", "b64x1"]),
    Scenario("c64x1", "64 connections, one record each", ONE_EACH),
    Scenario("keyed", "70,000 keyed records/s open loop, 64 partitions", ["--rate", "70000", "--partitions", "64", "--keyed"]),
    Scenario("compressed", "the peak, compressed with lz4", PEAK + ["--compression", "lz4"]),
    Scenario("dedup_off", "peak with event ids, without deduplication", PEAK + ["--event-ids"]),
    Scenario("dedup_on", "peak with a one-minute deduplication window",
             PEAK + ["--event-ids", "--topic-config", "dedup.window.ms=60000", "--topic-config", "dedup.window.bytes=17179869184"],
             against="dedup_off"),
    Scenario("compact_off", "30,000 updates/s of 10,000 keys, not compacted", UPDATES, escd=OFTEN),
    Scenario("compact_on", "the same, compacted continuously",
             UPDATES + ["--topic-config", "cleanup.policy=compact", "--topic-config", "min.cleanable.dirty.ratio=0.01"],
             escd=OFTEN, against="compact_off"),
    Scenario("peak_tls", "peak with TLS", PEAK, against="peak", tls=True, apart=True),
    Scenario("sync1_tls", "one record in flight, TLS", ["--preset", "sync1", "--require-durable"], against="sync1", tls=True, apart=True),
    Scenario("rights_off", "64 connections, one record each, authenticated", ONE_EACH, rights="off", apart=True),
    Scenario("rights_on", "the same with ACLs enforced", ONE_EACH, against="rights_off", rights="on", apart=True),
    Scenario("clients_idle", "10,000 idle clients", [], escd=ROOMY, measure=hold_idle, apart=True),
    Scenario("clients_idle_tls", "the same with TLS", [], escd=ROOMY, against="clients_idle", tls=True, measure=hold_idle, apart=True),
    Scenario("leader_killed", "a leader with 1,000 clients is killed", [], clusters=True, measure=kill_leader, apart=True),
    Scenario("leader_killed_tls", "the same with TLS", [], against="leader_killed", clusters=True, tls=True, measure=kill_leader, apart=True),
    Scenario("replica_copy", "20,000 records/s while a node refills an empty disk", clusters=True, apart=True, escd=ONE_CORE,
             measure=partial(produce_during_copy, 9, ["--rate", "20000"])),

    Scenario("omb_fixed", "50,000 records/s, 100 partitions, 4 idempotent producers, 4 consumers", suite="omb",
             measure=partial(produce, 100, OMB_FIXED)),
    Scenario("omb_max", "the same at the maximum rate", suite="omb", measure=partial(produce, 100, OMB_MAX)),
    Scenario("omb_backlog", "omb_fixed with consumers that start late", suite="omb", measure=partial(drain_backlog, 100, OMB_FIXED)),

    Scenario("java_fixed", "50,000 records/s, 100 partitions, Java clients", suite="stock", measure=partial(produce_with, "java", 50_000)),
    Scenario("java_max", "the same at the maximum rate", suite="stock", measure=partial(produce_with, "java", 0)),
    Scenario("librdkafka_fixed", "50,000 records/s, 100 partitions, librdkafka", suite="stock", measure=partial(produce_with, "librdkafka", 50_000)),
    Scenario("librdkafka_max", "the same at the maximum rate", suite="stock", measure=partial(produce_with, "librdkafka", 0)),

    Scenario("replication", "100 partitions, 30 batches of 15 per request", suite="release", escd=ONE_CORE, clusters=True,
             measure=partial(produce, 100, SMALL_BATCHES)),
    Scenario("peak_cpu", "the CPU time of all nodes at the peak", suite="release", escd=ONE_CORE, clusters=True, measure=partial(produce, 8, PEAK)),
    Scenario("cold_read", "one consumer reads 100 partitions from disk", suite="release", escd=ONE_CORE, single=True,
             measure=partial(consume_from_disk, 100, SMALL_BATCHES)),

    Scenario("keyed_100", "10,000 keyed records/s, 100 partitions", suite="cost", escd=ONE_CORE, single=True,
             measure=partial(produce_in_cycles, 100, KEYED)),
    Scenario("keyed_10000", "the same over 10,000 partitions", suite="cost", against="keyed_100", single=True,
             measure=partial(produce_in_cycles, 10_000, KEYED)),
    Scenario("idle_fetch_1", "incremental fetches of an idle partition", suite="cost", escd=ONE_CORE, single=True, measure=partial(fetch_idle, 1)),
    Scenario("idle_fetch_10000", "the same with 10,000 partitions", suite="cost", against="idle_fetch_1", single=True,
             measure=partial(fetch_idle, 10_000)),
    Scenario("plaintext_cpu", "batches of 64 with a consumer", suite="cost", escd=ONE_CORE, single=True, measure=partial(produce, 8, CONSUMED_PEAK)),
    Scenario("tls_cpu", "the same with TLS", suite="cost", against="plaintext_cpu", single=True, tls=True,
             measure=partial(produce, 8, CONSUMED_PEAK)),
    Scenario("system_calls", "one replicated record in flight", suite="cost", escd=ONE_CORE, clusters=True, measure=count_system_calls),
    Scenario("flushes", "50 records/s", suite="cost", escd=ONE_CORE, clusters=True, measure=count_flushes),
    Scenario("flushes_delayed", "the same with an idle watermark delay of 200 ms", suite="cost", clusters=True,
             escd=(*ONE_CORE, "--set", "tuning.wal.idle_watermark_delay_ms=200ms"), measure=count_flushes),
    Scenario("eight_cores", "10,000 records/s, 100 partitions, eight data cores", suite="cost", escd=EIGHT_CORES, profile="laptop",
             measure=partial(produce, 100, [*OMB, "--rate", "10000", "--connections", "8", "--consumers", "8"])),
]
SUITES = sorted({scenario.suite for scenario in SCENARIOS if scenario.suite})


def select(only: Collection[str], nodes: int) -> list[list[Scenario]]:
    """Returns the scenarios to run. Each list has a baseline, followed by the scenarios that alternate with it."""
    possible = [s for s in SCENARIOS if s.runs_on(nodes)]
    wanted = {s.name for s in possible if (s.name in only or s.suite in only if only else not s.apart and not s.suite)}
    wanted |= {s.against for s in possible if s.name in wanted and s.against}
    return [[base] + [s for s in possible if s.against == base.name and s.name in wanted]
            for base in possible if not base.against and base.name in wanted]
