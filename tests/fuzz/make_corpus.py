#!/usr/bin/env python3
"""Seeds corpus/request_fuzz and corpus/record_batch_fuzz from the goldens of tests/wire/golden."""

import pathlib
import re
import struct

HERE = pathlib.Path(__file__).parent
GOLDEN = HERE.parent / "wire" / "golden"
SEEDED = {
    "Produce", "Fetch", "ListOffsets", "Metadata", "OffsetCommit", "OffsetFetch", "FindCoordinator", "JoinGroup",
    "Heartbeat", "LeaveGroup", "SyncGroup", "ApiVersions", "CreateTopics", "DeleteTopics", "InitProducerId",
    "DescribeConfigs", "CreatePartitions", "DescribeCluster", "AddPartitionsToTxn", "AddOffsetsToTxn", "EndTxn",
    "WriteTxnMarkers", "TxnOffsetCommit",
}
ROWS = re.findall(r'api\(\w+, +"(\w+)", +(\d+), +\d+, +\d+, +(\w+),', (HERE.parents[1] / "include/esc/wire/api.h").read_text())
# Name: (key, position in kApis, first flexible version).
APIS = {name: (int(key), index, int(flexible)) for index, (name, key, flexible) in enumerate(ROWS) if name in SEEDED}


def main():
    requests = HERE / "corpus" / "request_fuzz"
    batches = HERE / "corpus" / "record_batch_fuzz"
    for directory in (requests, batches):
        directory.mkdir(parents=True, exist_ok=True)
    for name, (key, index, flexible_from) in APIS.items():
        lines = (GOLDEN / f"{name}.txt").read_text().splitlines()
        for title, body in zip(lines[::3], lines[1::3]):
            message, version, variant = title.split()
            version, body = int(version), bytes.fromhex(body)
            if variant != "full":
                continue
            if message.endswith("Request"):
                tags = b"\0" if version >= flexible_from else b""
                seed = b"\0" + struct.pack(">hhih", key, version, 7, 4) + b"fuzz" + tags + body
            else:
                seed = bytes([1, index, version]) + body
            (requests / f"{message}-{version}").write_bytes(seed)
    for line in (GOLDEN / "record_batches.txt").read_text().splitlines():
        codec, batch = line.split()
        (batches / codec).write_bytes(bytes.fromhex(batch))


if __name__ == "__main__":
    main()
