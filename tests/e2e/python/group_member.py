#!/usr/bin/python3
"""A group member of a stock Python client in a process of its own.

  group_member.py confluent|consumer|python BOOTSTRAP GROUP TOPIC

`consumer` is confluent with group.protocol=consumer; a topic that begins with ^ is a pattern.

Prints 'partition offset value' for every record and commits what it has printed; SIGTERM ends it cleanly.
"""

import signal
import sys
import threading
from collections.abc import Callable
from typing import Any

SESSION_MS = 30000  # outlasts a machine that stands still
STOP = threading.Event()


def confluent(bootstrap: str, group: str, topic: str, **settings: Any) -> None:
    import confluent_kafka as ck
    settings = settings or {"session.timeout.ms": SESSION_MS, "heartbeat.interval.ms": 500}
    consumer = ck.Consumer({"bootstrap.servers": bootstrap, "group.id": group, "auto.offset.reset": "earliest",
                            "enable.auto.commit": False, "topic.metadata.refresh.interval.ms": 1000, "fetch.wait.max.ms": 100,
                            "log_level": 0, "reconnect.backoff.max.ms": 500, **settings})
    consumer.subscribe([topic])
    while not STOP.is_set():
        message = consumer.poll(0.1)
        if message is None or message.error():
            continue
        print(message.partition(), message.offset(), (message.value() or b"").decode(), flush=True)
        try:
            consumer.commit(message=message, asynchronous=False)
        except ck.KafkaException:
            pass  # a rebalance: the next owner begins where the last commit was
    consumer.close()


def consumer_protocol(bootstrap: str, group: str, topic: str) -> None:
    confluent(bootstrap, group, topic, **{"group.protocol": "consumer"})


def python(bootstrap: str, group: str, topic: str) -> None:
    import kafka
    from kafka.errors import KafkaError
    consumer = kafka.KafkaConsumer(topic, group_id=group, bootstrap_servers=bootstrap.split(","),
                                   auto_offset_reset="earliest", enable_auto_commit=False, session_timeout_ms=SESSION_MS,
                                   heartbeat_interval_ms=500, metadata_max_age_ms=1000, request_timeout_ms=SESSION_MS + 1000,
                                   reconnect_backoff_max_ms=300, api_version_auto_timeout_ms=5000)
    while not STOP.is_set():
        try:
            for records in consumer.poll(timeout_ms=100).values():
                for record in records:
                    print(record.partition, record.offset, record.value.decode(), flush=True)
                consumer.commit()
        except KafkaError:
            pass  # likewise
    consumer.close(autocommit=False)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: STOP.set())
    clients: dict[str, Callable[[str, str, str], None]] = {"confluent": confluent, "consumer": consumer_protocol, "python": python}
    clients[sys.argv[1]](*sys.argv[2:5])
