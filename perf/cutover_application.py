"""The application in the cutover of perf/mirror: a producer and a consumer group of confluent-kafka with their default settings.

    cutover_application.py ADDRESS TOPIC FIRST_NUMBER RATE [BACKLOG]

The producer sends numbered records, and the consumer group has the name of the topic. The program prints a line when it has consumed its
first record, and stops at the end of its input. With BACKLOG, it first consumes that many earlier records and all of its own.
It then prints JSON with the numbers that were `acked` and `consumed`, and the times of the first and last of each on the monotonic clock.
"""

import json
import select
import sys
import time
from typing import Any

from confluent_kafka import Consumer, KafkaException, Producer

TIMEOUT_S = 120
POLL_S = 0.002


class Tally:
    def __init__(self) -> None:
        self.numbers: list[int] = []
        self.first_at = self.last_at = 0.0

    def count(self, error: Any, message: Any) -> None:
        if error:
            raise KafkaException(error)
        self.last_at = time.monotonic()
        self.first_at = self.first_at or self.last_at
        self.numbers.append(int(message.value()))


def main(address: str, topic: str, first_number: str, rate: str, backlog: str | None = None) -> None:
    acked, consumed = Tally(), Tally()
    producer = Producer({"bootstrap.servers": address, "enable.idempotence": True})
    # If the committed offsets were not copied, the consumer repeats records, which perf/mirror detects.
    consumer = Consumer({"bootstrap.servers": address, "group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    began, sent = time.monotonic(), 0

    def poll() -> None:
        if time.monotonic() > began + TIMEOUT_S:
            sys.exit(f"the application is still running after {TIMEOUT_S} s")
        producer.poll(0)
        for message in consumer.consume(500, POLL_S):
            consumed.count(message.error(), message)
            if len(consumed.numbers) == 1:
                print("consuming", flush=True)

    while not select.select([sys.stdin], [], [], 0)[0]:
        while sent <= (time.monotonic() - began) * int(rate):
            number = b"%d" % (int(first_number) + sent)
            producer.produce(topic, number, key=number, on_delivery=acked.count)
            sent += 1
        poll()
    if producer.flush(TIMEOUT_S):
        sys.exit("some records were not acknowledged")
    while backlog is not None and len(consumed.numbers) < int(backlog) + sent:
        poll()
    consumer.close()  # commits the offsets and leaves the consumer group
    print(json.dumps({"acked": vars(acked), "consumed": vars(consumed)}))


if __name__ == "__main__":
    main(*sys.argv[1:])
