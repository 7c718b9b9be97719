"""Uses Debian's python3-kafka, which runs only on Debian's Python.

    debian_kafka.py produce BOOTSTRAP TOPIC CODEC               reads records in the line format of harness/records.py
    debian_kafka.py consume BOOTSTRAP TOPIC PARTITION COUNT     prints records in that format
    debian_kafka.py administer BOOTSTRAP TIME                   creates, uses and deletes a topic, and prints the results as JSON
    debian_kafka.py alter BOOTSTRAP TOPIC KEY=VALUE...          prints the error code
    debian_kafka.py log_in BOOTSTRAP MECHANISM TOKEN            produces a record as the user ann, and prints its offset
"""

import json
import sys
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType, KafkaAdminClient, NewPartitions, NewTopic

sys.path.append(str(Path(__file__).resolve().parent.parent))

from harness.records import Record, from_line, to_line


def produce(bootstrap: str, topic: str, codec: str) -> None:
    producer = KafkaProducer(bootstrap_servers=bootstrap, acks="all", linger_ms=5, retries=3, compression_type=None if codec == "none" else codec)
    records = (from_line(f"0\t{line}") for line in sys.stdin.read().splitlines())
    futures = [producer.send(topic, r.value, r.key, r.headers, r.partition, r.timestamp) for r in records]
    producer.flush(30)
    for future in futures:
        future.get(10)
    producer.close(10)


def consume(bootstrap: str, topic: str, partition: str, count: str) -> None:
    consumer = KafkaConsumer(bootstrap_servers=bootstrap, check_crcs=True, auto_offset_reset="earliest", max_partition_fetch_bytes=4 << 20)
    consumer.assign([TopicPartition(topic, int(partition))])
    for _ in range(int(count)):
        got = next(consumer)
        print(got.offset, to_line(Record(got.key, got.value, got.headers, got.timestamp, partition=got.partition)), sep="\t")
    consumer.close()


def administer(bootstrap: str, time: str) -> None:
    admin = KafkaAdminClient(bootstrap_servers=bootstrap)
    admin.create_topics([NewTopic("made", 2, 1)])
    admin.create_partitions({"made": NewPartitions(4)})
    producer = KafkaProducer(bootstrap_servers=bootstrap, acks="all")
    for i in range(10):
        producer.send("made", f"{i}".encode(), partition=1, timestamp_ms=int(time) + i * 1000).get(10)
    producer.close(10)
    consumer, target = KafkaConsumer(bootstrap_servers=bootstrap), TopicPartition("made", 1)
    results = {"partitions": sorted(consumer.partitions_for_topic("made")),
               "start": consumer.beginning_offsets([target])[target], "end": consumer.end_offsets([target])[target],
               "by_time": consumer.offsets_for_times({target: int(time) + 4500})[target].offset,
               "after_the_end": consumer.offsets_for_times({target: int(time) + 99999999})[target]}
    consumer.close()
    responses = admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, "made")])
    results["has_policy"] = any(entry[0] == "cleanup.policy" for response in responses for entry in response.resources[0][4])
    admin.delete_topics(["made"])
    results["still_listed"] = "made" in admin.list_topics()
    admin.close()
    print(json.dumps(results))


def alter(bootstrap: str, topic: str, *settings: str) -> None:
    admin = KafkaAdminClient(bootstrap_servers=bootstrap.split(","))
    response = admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, dict(setting.split("=") for setting in settings))])
    print(*(resource[0] for resource in response.resources))
    admin.close()


def log_in(bootstrap: str, mechanism: str, token: str) -> None:
    producer = KafkaProducer(bootstrap_servers=bootstrap, security_protocol="SASL_PLAINTEXT", sasl_mechanism=mechanism,
                             sasl_plain_username="ann", sasl_plain_password="secret", api_version_auto_timeout_ms=30_000,
                             sasl_oauth_token_provider=SimpleNamespace(token=lambda: token))
    print(producer.send("events", b"x", partition=0).get(30).offset)
    producer.close(5)


COMMANDS: dict[str, Callable[..., None]] = {"produce": produce, "consume": consume, "administer": administer, "alter": alter, "log_in": log_in}

if __name__ == "__main__":
    COMMANDS[sys.argv[1]](*sys.argv[2:])
