"""read_in_rack.py BOOTSTRAP TOPIC RACK: prints the committed values of partition 0 until it is killed, with librdkafka."""

import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition

bootstrap, topic, rack = sys.argv[1:]
consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "unused", "enable.auto.commit": False, "client.rack": rack,
                     "auto.offset.reset": "error", "isolation.level": "read_committed"})
consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
while True:
    record = consumer.poll(1)
    if record is not None and not record.error():
        print((record.value() or b"").decode(), flush=True)
