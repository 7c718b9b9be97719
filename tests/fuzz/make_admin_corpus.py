#!/usr/bin/env python3
"""Writes what nodes tell each other, as docs/formats/peer.md has it: tests/fuzz/corpus/admin_relay_fuzz, orders and outcomes
(services 67, 68), and the corpora of node_report_fuzz and catalog_transfer_fuzz."""

import pathlib
import struct

CREATE, DELETE, PARTITIONS, CONFIGURE, CONFIGURE_NODE = range(5)
CHANGE_USER, REMOVE_USER, CHANGE_RULES = 8, 9, 10


def text(value):
    return struct.pack("<I", len(value)) + value.encode()


def order(kind, name, partitions=-1, overrides=(), changes=(), replaces=0, topic_id=b"\0" * 16):
    out = struct.pack("<BBhi", kind, replaces, -1, partitions) + topic_id + text(name)
    out += struct.pack("<I", len(overrides)) + b"".join(text(k) + text(v) for k, v in overrides)
    return out + struct.pack("<I", len(changes)) + b"".join(bytes([how]) + text(k) + text(v) for how, k, v in changes)


def change_user(name, *hashes):
    credentials = b"".join(struct.pack("<bi", hash_of, 4096) + text("salt") + text("stored") + text("server") for hash_of in hashes)
    return bytes([CHANGE_USER]) + text(name) + struct.pack("<Bbb", 0, 1, -1) + struct.pack("<I", len(hashes)) + credentials + struct.pack("<Ib", 1, 2)


def rule(topic):
    return struct.pack("<bb", 2, 3) + text(topic) + text("User:u") + text("*") + struct.pack("<bb", 3, 3)


def outcome(code, message="", name="", partitions=-1):
    return struct.pack("<hi", code, partitions) + b"\3" * 16 + text(name) + text(message)


def case(orders, outcomes, index=9, validate_only=0):
    asked = bytes([validate_only]) + b"".join(orders)
    return struct.pack("<H", len(asked)) + asked + struct.pack("<Q", index) + b"".join(outcomes)


CASES = {
    "configure": case([order(CONFIGURE, "t", changes=[(0, "retention.ms", "1"), (2, "cleanup.policy", "compact")])], [outcome(0)]),
    "asked_again": case([order(CONFIGURE, "t", changes=[(1, "retention.ms", "")])], [outcome(41, "another node leads")]),
    "one_of_two_asked_again": case([order(PARTITIONS, "t", 9), order(CONFIGURE_NODE, "2")], [outcome(0), outcome(41)]),
    "create": case([order(CREATE, "t", 3, [("retention.bytes", "5")])], [outcome(36, "it exists")]),
    "delete_by_id": case([order(DELETE, "", topic_id=b"\7" * 16)], [outcome(0, name="t")]),
    "several": case([order(PARTITIONS, "t", 9), order(CONFIGURE, "u", replaces=1)], [outcome(0), outcome(40, "no")], validate_only=1),
    "users": case([change_user("a", 1, 2), bytes([REMOVE_USER]) + text("b")], [outcome(0), outcome(91, "no such user")]),
    "rules": case([bytes([CHANGE_RULES]) + struct.pack("<I", 1) + rule("old") + struct.pack("<I", 1) + rule("new")], [outcome(44, "too many")]),
    "too_few_outcomes": case([order(PARTITIONS, "t", 9), order(CREATE, "u")], [outcome(0)]),
}


def in_sync(*nodes):
    return struct.pack("<I", len(nodes)) + b"".join(struct.pack("<I", node) for node in nodes)


NODE_REPORTS = {
    "empty": bytes(68),
    "leader": struct.pack("<q4QIB", 1, 100, 50, 0, 0, 1, 7) + struct.pack("<IIIQQ", 1, 2, 0, 9, 4096)
    + struct.pack("<IIQQ", 1, 2, 5, 17) + struct.pack("<IIQB", 1, 3, 9, 1) + in_sync(3) + struct.pack("<QIQQ", 12, 8, 13, 6),
}

EMPTY_CATALOG = struct.pack("<IQII", 1, 2, 1, 0)
CATALOG_TRANSFERS = {
    "layout": struct.pack("<IQHIII", 1, 9, 4, 0, 0, 0),
    "snapshot_and_command": struct.pack("<QHQI3QI", 1, 4, 0, 0, 2, len(EMPTY_CATALOG), 0, len(EMPTY_CATALOG)) + EMPTY_CATALOG + bytes(26)
    + struct.pack("<QHQIQI", 1, 4, 2, 1, 3, 17) + bytes([2]) + bytes(16) + bytes(28) + struct.pack("<QH2Q", 2, 4, 0, 0),
}

if __name__ == "__main__":
    for target, cases in (("admin_relay_fuzz", CASES), ("node_report_fuzz", NODE_REPORTS),
                          ("catalog_transfer_fuzz", CATALOG_TRANSFERS)):
        directory = pathlib.Path(__file__).parent / "corpus" / target
        directory.mkdir(parents=True, exist_ok=True)
        for name, data in cases.items():
            (directory / name).write_bytes(data)
