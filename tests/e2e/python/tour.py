"""What every client does in ordinary use; the other languages' tours do the same under the same names.

    python CLIENT.py BOOTSTRAP NAME MANY PROTOCOL...

prints one line of JSON. There are MANY topics many.000 and so on, others may exist. `version` and the answers of the steps in `Answers`
are in it: null where the client does not offer it, {"error": TEXT} where it failed.
"""

import json
import sys
import time
from collections.abc import Callable, Iterable
from typing import Any, Protocol

PARTITIONS = 2
RECORDS = 20
RETENTION_MS = "120000"
DELETED_BEFORE = 3
PATIENCE = 60.0


class Client(Protocol):
    """One library. What it does not have is answered with None."""

    version: str

    def topics(self) -> list[str]: ...
    def create(self, topic: str, partitions: int) -> None: ...
    def send(self, records: Iterable[tuple[str, int, str]]) -> int: ...
    """(topic, partition, value) each; how many were acknowledged"""
    def read(self, group: str, protocol: str, topic: str, is_enough: Callable[[str, str], bool]) -> None: ...
    """Joins the group, gives (topic, value) of each record to `is_enough` until that says so, commits and leaves. A topic
    that begins with ^ is a pattern."""
    def partitions(self, topic: str) -> int | None: ...
    def set_retention(self, topic: str, value: str) -> None: ...
    def retention(self, topic: str) -> str | None: ...
    def groups(self) -> list[str] | None: ...
    def group_state(self, group: str) -> str | None: ...
    def committed(self, group: str, topic: str) -> int | None: ...
    """The sum of all partitions' offsets"""
    def delete_records(self, topic: str, before: int) -> int | None: ...
    """Of partition 0; the partition's new first offset"""
    def delete_group(self, group: str) -> bool | None: ...
    def delete_topic(self, topic: str) -> None: ...


def wait_for(ask: Callable[[], Any], wanted: Any) -> Any:
    """Nodes hear of a change one after the other, and a client asks any of them."""
    end = time.monotonic() + PATIENCE
    while (answer := ask()) not in (wanted, None) and time.monotonic() < end:
        time.sleep(0.1)
    return answer


def read_own(client: Client, group: str, protocol: str, topic: str, name: str, wanted: int) -> int:
    """How many different records that begin with the client's name came."""
    seen: set[tuple[str, str]] = set()
    end = time.monotonic() + PATIENCE

    def is_enough(where: str, value: str) -> bool:
        if value.startswith(name + " "):
            seen.add((where, value))
        return len(seen) >= wanted or time.monotonic() > end

    client.read(group, protocol, topic, is_enough)
    return len(seen)


def steps(client: Client, name: str, many: int, protocols: list[str]) -> dict[str, Callable[[], Any]]:
    own = f"own.{name}"
    first = f"{name}-{protocols[0]}"
    groups = [f"{name}-pattern", *(f"{name}-{protocol}" for protocol in protocols)]

    def create() -> bool:
        client.create(own, PARTITIONS)
        return True

    def configure() -> str | None:
        client.set_retention(own, RETENTION_MS)
        return wait_for(lambda: client.retention(own), RETENTION_MS)

    def clean_up() -> bool | None:
        client.delete_topic(own)
        return all(done) if (done := [answer for group in groups if (answer := client.delete_group(group)) is not None]) else None

    return {
        "listed": lambda: sum(topic.startswith("many.") for topic in client.topics()),
        "produced": lambda: client.send((f"many.{i:03}", 0, f"{name} {i}") for i in range(many)),
        "by_pattern": lambda: read_own(client, groups[0], "classic", r"^many\..*", name, many),
        "created": create,
        "own": lambda: client.send((own, i % PARTITIONS, f"{name} {i}") for i in range(RECORDS)),
        **{protocol: lambda protocol=protocol: read_own(client, f"{name}-{protocol}", protocol, own, name, RECORDS)
           for protocol in protocols},
        "partitions": lambda: wait_for(lambda: client.partitions(own), PARTITIONS),
        "retention": configure,
        "listed_groups": lambda: None if (all_of := client.groups()) is None else len(set(groups) & set(all_of)),
        "state": lambda: client.group_state(first),
        "committed": lambda: client.committed(first, own),
        "low_watermark": lambda: client.delete_records(own, DELETED_BEFORE),
        "cleaned_up": clean_up,
    }


def run(connect: Callable[[str], Client]) -> None:
    bootstrap, name, many, *protocols = sys.argv[1:]
    client = connect(bootstrap)
    answers: dict[str, Any] = {"version": client.version}
    for step, act in steps(client, name, int(many), protocols).items():
        began = time.monotonic()
        try:
            answers[step] = act()
        except Exception as error:  # the suite judges; the other steps are worth knowing
            answers[step] = {"error": f"{type(error).__name__}: {error}"[:300]}
        if (seconds := time.monotonic() - began) > PATIENCE / 2:
            print(f"{step} took {seconds:.0f} s", file=sys.stderr)
    print(json.dumps(answers), flush=True)
