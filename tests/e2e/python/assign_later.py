"""A consumer of confluent-kafka that finds its coordinator first, and takes a partition when it is told to.

  assign_later.py BOOTSTRAP GROUP TOPIC

Prints 'ready'. For each line of its input it begins anew at the committed offset of partition 0, and prints the first
value there, or what is wrong.
"""

import sys

import confluent_kafka as ck


def main(bootstrap: str, group: str, topic: str) -> None:
    consumer = ck.Consumer({"bootstrap.servers": bootstrap, "group.id": group, "enable.auto.commit": False, "fetch.wait.max.ms": 100})
    consumer.commit(offsets=[ck.TopicPartition(topic, 0, 1)], asynchronous=False)
    print("ready", flush=True)
    for _ in sys.stdin:
        consumer.assign([ck.TopicPartition(topic, 0)])
        message = consumer.poll(60)
        print("nothing" if message is None else message.error() or (message.value() or b"").decode(), flush=True)
        consumer.unassign()
    consumer.close()


if __name__ == "__main__":
    main(*sys.argv[1:4])
