"""transact.py confluent-kafka|kafka-python|aiokafka BOOTSTRAP NAME: what suites/transaction_clients.py says."""

import asyncio
import sys

STEPS = ((b"first", 1), (b"aborted", 2), (b"last", None))  # value, and offset of the group
PARTITIONS = range(3)
ended: set[int] = set()


def show(partition: int, value: bytes) -> None:
    print(partition, value.decode())
    if value == b"last":
        ended.add(partition)


def with_confluent_kafka(bootstrap: str, name: str) -> None:
    from confluent_kafka import Consumer, Producer, TopicPartition
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": name, "enable.auto.commit": False})
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": name})
    producer.init_transactions()
    producer.list_topics(name)  # else it asks a second later
    for value, offset in STEPS:
        producer.begin_transaction()
        for partition in PARTITIONS:
            producer.produce(name, value, partition=partition)
        producer.flush()
        if offset:
            producer.send_offsets_to_transaction([TopicPartition("input", 0, offset)], consumer.consumer_group_metadata())
        (producer.abort_transaction if value == b"aborted" else producer.commit_transaction)()
    consumer.assign([TopicPartition(name, partition, 0) for partition in PARTITIONS])
    while len(ended) < len(PARTITIONS):
        message = consumer.poll(1)
        if message is not None and not message.error():
            show(message.partition() or 0, message.value() or b"")
    consumer.close()


def with_kafka_python(bootstrap: str, name: str) -> None:
    from kafka import KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition
    producer = KafkaProducer(bootstrap_servers=bootstrap.split(","), transactional_id=name)
    producer.init_transactions()
    for value, offset in STEPS:
        producer.begin_transaction()
        for partition in PARTITIONS:
            producer.send(name, value, partition=partition).get()
        if offset:
            producer.send_offsets_to_transaction({TopicPartition("input", 0): OffsetAndMetadata(offset, "", -1)}, name)
        (producer.abort_transaction if value == b"aborted" else producer.commit_transaction)()
    producer.close()
    consumer = KafkaConsumer(name, bootstrap_servers=bootstrap.split(","), isolation_level="read_committed", auto_offset_reset="earliest")
    while len(ended) < len(PARTITIONS):
        message = next(consumer)
        show(message.partition, message.value)
    consumer.close()


async def with_aiokafka(bootstrap: str, name: str) -> None:
    from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
    async with AIOKafkaProducer(bootstrap_servers=bootstrap, transactional_id=name) as producer:
        for value, offset in STEPS:
            await producer.begin_transaction()
            for partition in PARTITIONS:
                await producer.send_and_wait(name, value, partition=partition)
            if offset:
                await producer.send_offsets_to_transaction({TopicPartition("input", 0): offset}, name)
            await (producer.abort_transaction if value == b"aborted" else producer.commit_transaction)()
    async with AIOKafkaConsumer(name, bootstrap_servers=bootstrap, isolation_level="read_committed", auto_offset_reset="earliest") as consumer:
        while len(ended) < len(PARTITIONS):
            message = await consumer.getone()
            show(message.partition, message.value)


if __name__ == "__main__":
    library, *arguments = sys.argv[1:]
    if library == "aiokafka":
        asyncio.run(with_aiokafka(*arguments))
    else:
        {"confluent-kafka": with_confluent_kafka, "kafka-python": with_kafka_python}[library](*arguments)
