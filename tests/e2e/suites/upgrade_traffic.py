"""The clients that run during the tests of upgrade.py and upgrade_scale_out.py."""

from harness.cases import check, check_equal, eventually
from harness.cluster import Cluster, Load
from suites.dedup import WINDOW, numbers_of, produce_events, stock_producer
from suites.groups import Member, committed
from suites.moves import has_all_records
from suites.producers import IDEMPOTENT


class Traffic:
    """Stock clients that go on all the time: an idempotent producer, a consumer group, and events that are sent again."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.events, self.committed = cluster, 0, dict.fromkeys(range(3), -1)
        # The clocks of an archive's nodes are in the past, so these nodes would reject the timestamps of the clients.
        timestamps = {"message.timestamp.type": "LogAppendTime"} if cluster.clock_ahead_ms else {}
        cluster.create_topic("events", 1, WINDOW | timestamps)
        cluster.create_topic("load", 3, timestamps)
        self.load = Load(cluster, rate=300, retries=True, settings=IDEMPOTENT)
        self.consumer = Member(cluster.bootstrap, "readers", ["load"], **{"session.timeout.ms": 6000})

    def goes_on(self, what: str) -> None:
        seen = len(self.consumer.received)
        self.load.wait_progress(what=f"acknowledgements {what}")
        failures: list[str] = []
        producer = stock_producer(self.cluster)
        produce_events(producer, "events", 1, range(max(0, self.events - 30), self.events + 30), failures)
        check_equal((producer.flush(60), failures), (0, []), f"events {what}")
        self.events += 30
        eventually(lambda: len(self.consumer.received) > seen, 60, what=f"the consumer gets something {what}")
        now = committed(self.cluster, "readers", "load", 3)
        check(all(now[p] >= self.committed[p] for p in now), f"committed offsets {what}: {now} after {self.committed}")
        self.committed = now

    def finish(self) -> None:
        """Each record is stored once, and came to the consumer."""
        self.load.stop()
        check_equal(self.load.errors, [], "messages that the client gave up")
        stored, twice = self.load.verify()
        check_equal(twice, 0, "records stored twice")
        check_equal(numbers_of(self.cluster, "events", 0), list(range(self.events)), "events, each sent twice")
        eventually(lambda: has_all_records(self.cluster, self.consumer), what=f"the consumer has all of {stored} records")
        self.consumer.stop()
        ends = {p: self.cluster.end_offset("load", p) for p in range(3)}
        check_equal(committed(self.cluster, "readers", "load", 3), ends, "what the group has committed in the end")
        self.cluster.context.note(f"{stored} records, none lost, none twice")
