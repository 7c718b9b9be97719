"""Mirrors, each with a topic that follows, a promoted topic and a copied consumer group."""

import json
import subprocess
from typing import Any

from .. import records as rec
from ..cases import check_equal, eventually
from ..cluster import Cluster
from ..esctl import Esctl
from . import access, groups, topics
from .common import Contents, await_equal

POLICY_VIOLATION = 44


def words(target: Cluster, *arguments: str) -> list[str]:
    return ["--output", "json", "mirror", "--socket", target[1].own_socket, *arguments]


def mirror(target: Cluster, *arguments: str) -> Any:
    return json.loads(Esctl(target.context)(*words(target, *arguments)) or "null")


def state_of(target: Cluster, name: str) -> list[str]:
    return [each["state"] for each in mirror(target, "list") if each["name"] == name]


def await_copy(source: Cluster, target: Cluster, topic: str) -> list[str]:
    lines = topics.lines_of(source, topic)
    await_equal(lines, f"the copy of {topic}", topics.lines_of, target, topic)
    return lines


def write(source: Cluster, target: Cluster, name: str, with_acls: bool, paused: bool) -> Contents:
    following, promoted = f"{name}.following", f"{name}.promoted"
    for topic in (following, promoted):
        topics.write_records(source, topic)
    offset = groups.commit(source, f"{name}.group", following, 4, "copied")
    copied = access.write_acls(source, name, level=3) | access.write_quotas(source, name, 0) if with_acls else {}
    mirror(target, "create", name, "--from", source.bootstrap, "--open", "--topic", f"{name}.*", "--group", f"{name}.*",
           *(["--acls"] if with_acls else []))
    records = {topic: await_copy(source, target, topic) for topic in (following, promoted)}
    promote = [*Esctl(target.context).command, *words(target, "promote", name, "--topic", promoted)]
    eventually(lambda: subprocess.run(promote, capture_output=True, check=False).returncode == 0, 60, what=f"{promoted} is promoted")
    if paused:
        mirror(target, "pause", name)
    contents = {"name": name, "state": "paused" if paused else "following", "records": records, "offsets": [offset], **copied}
    verify(target, contents)
    return contents


def verify(target: Cluster, contents: Contents) -> None:
    name = contents["name"]
    await_equal([contents["state"]], f"the state of mirror {name}", state_of, target, name)
    batch = rec.batch_of([b"rejected"], base_timestamp=target.now_ms())
    check_equal(topics.send(target, f"{name}.following", batch)[0], POLICY_VIOLATION, "a write to a topic that follows")
    for topic, lines in contents["records"].items():
        check_equal(topics.lines_of(target, topic), lines, f"{topic}: records")
    groups.verify(target, contents)
    access.verify(target, contents)


def resume(source: Cluster, target: Cluster, contents: Contents) -> None:
    """The mirror continues at the source's new address, and the promoted topic accepts writes. `verify` then expects these results."""
    name = contents["name"]
    following, promoted = f"{name}.following", f"{name}.promoted"
    mirror(target, "alter", name, "--from", source.bootstrap)
    if contents["state"] == "paused":
        mirror(target, "resume", name)
    topics.send_once(source, following, [rec.Record(value=b"after the upgrade")])
    topics.send_once(target, promoted, [rec.Record(value=b"after the upgrade")])
    records = {following: await_copy(source, target, following), promoted: topics.lines_of(target, promoted)}
    check_equal({topic: lines[:-1] for topic, lines in records.items()}, contents["records"], f"mirror {name}: the records before the new ones")
    offset = groups.commit(source, f"{name}.group", following, 5, "copied later")
    await_equal(offset[2], "the copy of a later offset", groups.offset_of, target, *offset[:2])
    contents.update(state="following", records=records, offsets=[offset])
