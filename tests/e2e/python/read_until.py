"""read_until.py BOOTSTRAP TOPIC LAST: prints the values of partition 0 up to LAST, with kafka-python."""

import sys

from kafka import KafkaConsumer, TopicPartition

bootstrap, topic, last = sys.argv[1:]
consumer = KafkaConsumer(bootstrap_servers=bootstrap, auto_offset_reset="earliest")
consumer.assign([TopicPartition(topic, 0)])
for record in consumer:
    print(record.value.decode(errors="replace"))
    if record.value == last.encode():
        break
