"""time_out.py confluent-kafka|kafka-python|aiokafka BOOTSTRAP NAME STEP...: what suites/transaction_clients.py says."""

import asyncio
import sys
import time
from collections.abc import Callable

TIMEOUT_MS = 2000
Steps = dict[str, Callable[[], object]]


def with_confluent_kafka(bootstrap: str, name: str) -> Steps:
    from confluent_kafka import KafkaException, Producer
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": name, "transaction.timeout.ms": TIMEOUT_MS,
                         "socket.timeout.ms": TIMEOUT_MS})
    producer.init_transactions(60)
    producer.list_topics("t")

    def send() -> None:
        errors = []
        producer.produce("t", b"value", on_delivery=lambda error, _: errors.append(error))
        producer.flush()
        if errors[0]:
            raise KafkaException(errors[0])

    return {"begin": producer.begin_transaction, "send": send, "commit": lambda: producer.commit_transaction(30),
            "abort": lambda: producer.abort_transaction(30)}


def with_kafka_python(bootstrap: str, name: str) -> Steps:
    from kafka import KafkaProducer
    producer = KafkaProducer(bootstrap_servers=bootstrap, transactional_id=name, transaction_timeout_ms=TIMEOUT_MS)
    producer.init_transactions()
    return {"begin": producer.begin_transaction, "send": lambda: producer.send("t", b"value").get(30),
            "commit": producer.commit_transaction, "abort": producer.abort_transaction}


def with_aiokafka(bootstrap: str, name: str) -> Steps:
    from aiokafka import AIOKafkaProducer

    async def start() -> AIOKafkaProducer:
        started = AIOKafkaProducer(bootstrap_servers=bootstrap, transactional_id=name, transaction_timeout_ms=TIMEOUT_MS)
        await started.start()
        return started

    run = asyncio.new_event_loop().run_until_complete
    producer = run(start())
    return {"begin": lambda: run(producer.begin_transaction()), "send": lambda: run(producer.send_and_wait("t", b"value")),
            "commit": lambda: run(producer.commit_transaction()), "abort": lambda: run(producer.abort_transaction())}


if __name__ == "__main__":
    library, address, transactional_id, *names = sys.argv[1:]
    libraries = {"confluent-kafka": with_confluent_kafka, "kafka-python": with_kafka_python, "aiokafka": with_aiokafka}
    steps = libraries[library](address, transactional_id)
    steps["wait"] = lambda: time.sleep(3 * TIMEOUT_MS / 1000)
    for step in names:
        try:
            steps[step]()
            print(step, "ok", flush=True)
        except Exception as error:
            print(step, error.args[0].name() if error.args and hasattr(error.args[0], "name") else type(error).__name__, flush=True)
