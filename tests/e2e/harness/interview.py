"""Asks a server that speaks Kafka's protocol, and writes its answers down so that those of two servers can be compared.

An answer is taken apart into facts: where something stands, and what. What differs from run to run is replaced by what it is:
ids of topics by their names, times by "now", addresses by "here". An error code of 0 and a flag that is not set need no fact, and
what stands beside an error is left out, as clients do not read it. The words of messages are everybody's own.
"""

import json
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from . import records as rec
from .protocol import ProtocolError, RawClient

Body = dict[str, Any]
Facts = dict[str, dict[int, str]]  # by place, then by version
Answers = dict[str, Facts]         # by question

ASKED, ENDED = "asked", "the connection ends"
DAY_MS = 86_400_000
NOT_THERE = b"m" * 16  # the id of a topic that does not exist
IDENTITIES = ("name", "user", "topic", "index", "partition", "partition_index", "key", "group_id", "resource_name", "topic_id", "feature", "node_id")
DROPPED = {"throttle_time_ms", "error_message", "message"}
READ_BESIDE_AN_ERROR = {"error_code", "record_errors", "member_id", "current_leader", *IDENTITIES}
VARYING = {"port": "here", "host": "here", "cluster_id": "cluster", "log_dir": "directory", "directory_id": "id", "documentation": "text",
           "last_fetch": "now", "last_caught_up": "now", "last_timestamp": "now",
           "leader_epoch": "an epoch", "member_epoch": "an epoch", "group_epoch": "an epoch", "assignment_epoch": "an epoch",
           "log_end_offset": "an offset"}


def of_a_version(name: str, version: int) -> str:
    """A name of its own for each version that a question is asked in; the answers say only NAME."""
    return f"{name}-v{version}"


def plain_name(name: str) -> str:
    return re.sub(r"-v\d+\b", "", name)


class Interview:
    def __init__(self, port: int, began_ms: int) -> None:
        self.port, self.began = port, began_ms
        self.client = RawClient(port)
        self.topics: dict[bytes, str] = {bytes(16): "none", NOT_THERE: "missing"}
        self.answers: Answers = {}

    def close(self) -> None:
        self.client.close()

    def reconnect(self) -> None:
        self.client.close()
        self.client = RawClient(self.port)

    def topic_id(self, name: str) -> bytes:
        found: bytes = self.client.topic_id(name)
        self.topics[found] = plain_name(name)
        return found

    def once(self, api: str, what: str, version: int, body: Body | None = None) -> Body:
        """One question in one version. The answer as it came, empty when the connection ended instead."""
        facts = self.answers.setdefault(f"{api}: {what}", {})
        answer: Body = {}
        try:
            answer = self.client.call(api, version, body)
            facts.setdefault(ASKED, {})[version] = "answered"
        except (ProtocolError, OSError):
            facts.setdefault(ASKED, {})[version] = ENDED
            self.reconnect()
        for place, value in self._facts("", answer):
            if value != "false" and not (place.endswith("error_code") and value == "0"):
                facts.setdefault(place, {})[version] = value
        return answer

    def ask(self, api: str, what: str, versions: range, body: Body | Callable[[int], Body] | None = None, without: str | None = None) -> None:
        """In each version. Facts about places that match `without` are told by another question."""
        for version in versions:
            self.once(api, what, version, body(version) if callable(body) else body)
        facts = self.answers[f"{api}: {what}"]
        for place in [place for place in facts if without and re.search(without, place)]:
            del facts[place]

    def _facts(self, place: str, value: Any, field: str = "") -> Iterator[tuple[str, str]]:
        if isinstance(value, dict):
            if value.keys() == {"key", "min", "max"}:
                yield place, f"versions {value['min']}-{value['max']}"
                return
            refused = value.get("error_code", 0) != 0
            for name, inner in value.items():
                says_the_label = name in IDENTITIES and place.endswith(f"[{self._plain(name, inner)}]")
                if name not in DROPPED and not says_the_label and not (refused and name not in READ_BESIDE_AN_ERROR):
                    yield from self._facts(f"{place}.{name}" if place else name, inner, name)
        elif isinstance(value, list) and value and isinstance(value[0], dict):
            labels = [self._label(item, number) for number, item in enumerate(value)]
            for number, item in enumerate(value):
                label = labels[number] if labels.count(labels[number]) == 1 else f"#{number}"
                yield from self._facts(f"{place}[{label}]", item)
        elif isinstance(value, list):
            yield place, json.dumps([self._plain(field, item) for item in value])
        else:
            yield place, json.dumps(self._plain(field, value))

    def _label(self, item: Body, number: int) -> str:
        for name in IDENTITIES:
            if item.get(name) not in (None, "", bytes(16)):
                return str(self._plain(name, item[name]))
        return f"#{number}"

    def _plain(self, field: str, value: Any) -> Any:
        if value is None or value == "":
            return value
        if field in VARYING and value != -1:
            return VARYING[field]
        if field == "records":
            return " ".join(f"{record.offset}:{(record.value or b'null').decode()}" for record in rec.read_batches(value))
        if isinstance(value, bytes):
            return self.topics.get(value, "an id") if len(value) == 16 else value.hex()
        if isinstance(value, str):
            return re.sub(r"(raw-e2e|instance)-[\w-]{22,36}", "a member", plain_name(value))
        if field in ("total_bytes", "usable_bytes", "size") and value >= 0:
            return "some"
        if field == "producer_id" and value >= 0:
            return "a producer"
        if isinstance(value, int) and abs(value - self.began) < DAY_MS:
            return f"began + {value - self.began}" if 0 <= value - self.began < 10 else "now"
        return value


def spans(versions: list[int]) -> str:
    """[0, 1, 2, 5] is "0-2,5"."""
    out: list[list[int]] = []
    for version in versions:
        if out and out[-1][1] == version - 1:
            out[-1][1] = version
        else:
            out.append([version, version])
    return ",".join(str(first) if first == last else f"{first}-{last}" for first, last in out)


def versions_of(text: str) -> list[int]:
    found: list[int] = []
    for part in text.split(","):
        first, _, last = part.partition("-")
        found += range(int(first), int(last or first) + 1)
    return found


def to_text(answers: Answers) -> str:
    """Line by line, for people and for diff: a question with its versions, then `place = value`, or `place (versions) = value`."""
    lines = []
    for question, facts in answers.items():
        everywhere = spans(sorted(facts[ASKED]))
        lines.append(f"\n# {question} ({everywhere})")
        for place, by_version in facts.items():
            for value in dict.fromkeys(by_version.values()):
                where = spans([version for version in sorted(by_version) if by_version[version] == value])
                if (place, value) != (ASKED, "answered"):
                    lines.append(f"{place}{'' if where == everywhere else f' ({where})'} = {value}")
    return "\n".join(lines).strip() + "\n"


def from_text(text: str) -> Answers:
    answers: Answers = {}
    facts: Facts = {}
    for line in text.splitlines():
        if question := re.fullmatch(r"# (.*) \(([\d,-]+)\)", line):
            everywhere = versions_of(question[2])
            facts = answers[question[1]] = {ASKED: dict.fromkeys(everywhere, "answered")}
        elif fact := re.fullmatch(r"(.*?)(?: \(([\d,-]+)\))? = (.*)", line):
            facts.setdefault(fact[1], {}).update(dict.fromkeys(versions_of(fact[2]) if fact[2] else everywhere, fact[3]))
    return answers


@dataclass(frozen=True)
class Difference:
    question: str
    place: str
    versions: str
    wanted: str | None
    got: str | None

    def __str__(self) -> str:
        return f"{self.question} ({self.versions}): {self.place}: Kafka {self.wanted}, escd {self.got}"


def differences(wanted: Answers, got: Answers) -> Iterator[Difference]:
    for question in dict.fromkeys([*wanted, *got]):
        one, other = wanted.get(question, {}), got.get(question, {})
        for place in dict.fromkeys([*one, *other]):
            found: dict[tuple[str | None, str | None], list[int]] = {}
            left, right = one.get(place, {}), other.get(place, {})
            for version in sorted({*left, *right}):
                if left.get(version) != right.get(version):
                    found.setdefault((left.get(version), right.get(version)), []).append(version)
            for (there, here), versions in found.items():
                yield Difference(question, place, spans(versions), there, here)
