"""kafka-python on the tour of tour.py. Runs with the newest and with Debian's, whose names differ."""

from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import kafka
from kafka import admin as ka

import tour


class KafkaPython:
    def __init__(self, bootstrap: str) -> None:
        self.version = kafka.__version__
        self.is_current = int(self.version.split(".")[0]) >= 3
        self.bootstrap = bootstrap.split(",")
        self.admin: Any = ka.KafkaAdminClient(bootstrap_servers=self.bootstrap)

    def topics(self) -> list[str]:
        return list(self.admin.list_topics())

    def create(self, topic: str, partitions: int) -> None:
        self.admin.create_topics([ka.NewTopic(topic, partitions, 3)])

    def send(self, records: Iterable[tuple[str, int, str]]) -> int:
        # Version 2.0.2 does not retry by default, so a leader change would fail its records.
        retries = kafka.KafkaProducer.DEFAULT_CONFIG["retries"] or 100
        producer = kafka.KafkaProducer(bootstrap_servers=self.bootstrap, acks="all", retries=retries)
        with ThreadPoolExecutor(32) as pool:  # each first record of a topic waits until the client has heard of the topic
            sent = list(pool.map(lambda record: producer.send(record[0], record[2].encode(), partition=record[1]), records))
        producer.flush(tour.PATIENCE)
        producer.close()
        return sum(future.succeeded() for future in sent)

    def read(self, group: str, protocol: str, topic: str, is_enough: Callable[[str, str], bool]) -> None:
        consumer = kafka.KafkaConsumer(group_id=group, bootstrap_servers=self.bootstrap, auto_offset_reset="earliest")
        consumer.subscribe(pattern=topic) if topic.startswith("^") else consumer.subscribe([topic])
        enough, idle = False, 0
        while not enough and idle < tour.PATIENCE:
            batches = consumer.poll(timeout_ms=1000)
            idle = 0 if batches else idle + 1
            for where, records in batches.items():
                for record in records:
                    enough = is_enough(where.topic, record.value.decode()) or enough
        consumer.commit()
        consumer.close()

    def partitions(self, topic: str) -> int | None:
        return len(self.admin.describe_topics([topic])[0]["partitions"])

    def set_retention(self, topic: str, value: str) -> None:
        self.admin.alter_configs([ka.ConfigResource(ka.ConfigResourceType.TOPIC, topic, {"retention.ms": value})])

    def retention(self, topic: str) -> str | None:
        answer = self.admin.describe_configs([ka.ConfigResource(ka.ConfigResourceType.TOPIC, topic)])
        if self.is_current:
            return answer["topic"][topic].get("retention.ms", {}).get("value", "")  # only what is not as by default
        return next(entry[1] for entry in answer[0].resources[0][4] if entry[0] == "retention.ms")

    def groups(self) -> list[str] | None:
        if self.is_current:
            return [group["group_id"] for group in self.admin.list_groups()]
        return [group for group, _ in self.admin.list_consumer_groups()]

    def group_state(self, group: str) -> str | None:
        if self.is_current:
            return self.admin.describe_groups([group])[group]["group_state"]
        return self.admin.describe_consumer_groups([group])[0].state

    def committed(self, group: str, topic: str) -> int | None:
        offsets = self.admin.list_group_offsets(group)[group] if self.is_current else self.admin.list_consumer_group_offsets(group)
        return sum(at.offset for where, at in offsets.items() if where.topic == topic)

    def delete_records(self, topic: str, before: int) -> int | None:
        if not self.is_current:
            return None
        partition = kafka.TopicPartition(topic, 0)
        return self.admin.delete_records({partition: before})[partition]["low_watermark"]

    def delete_group(self, group: str) -> bool | None:
        if self.is_current:
            return self.admin.delete_groups([group])[group] == "OK"
        return self.admin.delete_consumer_groups([group])[0][1].errno == 0

    def delete_topic(self, topic: str) -> None:
        self.admin.delete_topics([topic])


if __name__ == "__main__":
    tour.run(KafkaPython)
