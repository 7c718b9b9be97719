#!/usr/bin/env python3
"""Writes the seeds of decode_fuzz and filter_fuzz."""

import gzip
from pathlib import Path

CORPUS = Path(__file__).parent / "corpus"
VALUE = rb'{"a": 1, "b": [{"c": "M\u00fcller"}, null, [2]], "d": 18446744073709551615}'
PROTOBUF = bytes.fromhex("0a0178 109601 1a050a03616263 2001 2002 29000000000000f83f 350000c03f")
SCHEMA = b"\0\0\0\0\7"
PAYLOADS = {
    "msgpack": bytes.fromhex("83 a161 cfffffffffffffffff 01 93 ca3dcccccd d6ff00000001 c0 a162 c402fffe"),
    "cbor": bytes.fromhex("d9d9f7 bf 6161 9f 20 f93c00 7f6178ff c2420100 c11a514b67b0 ff ff"),
    "protobuf": PROTOBUF, "schema_protobuf": SCHEMA + b"\2\2" + PROTOBUF, "schema_json": SCHEMA + VALUE,
    "avro": SCHEMA + b"\2\x0aMeier\x80\1", "gzip": gzip.compress(VALUE, mtime=0), "utf16": "a😀".encode("utf-16"), "number": bytes(8),
}
FILTERS = {
    "sql": "where a not in (2, 'x') and b.c ilike 'm_%' and d between 1 and 2 or e is not null;",
    "jq": 'select(.b[-1][0] == 2) and .b | length > 1 and .b[].c | test("l+")',
    "json_path": "$[?(@.a >= 1 && $['b'][*].c =~ /m/i)]",
    "cel": '!has(e) && size(@value) > 1 && b.includes(2) && "x" in b || startswith(b.c, “M”)',
    "lucene": "+a:[1 TO 2} -b.c:(x* OR y) d:>1 _exists_:a",
    "attributes": "@time > 2 hours ago or @size > 1 MB or @header.h contains 0xff or @key = a||b c or @transaction = null",
    "text": "'\"a\":1' Müller",
}


def main() -> None:
    filters = {name: text.encode() + b"\n" + VALUE for name, text in FILTERS.items()}
    for target, seeds in {"decode_fuzz": PAYLOADS, "filter_fuzz": filters}.items():
        (CORPUS / target).mkdir(parents=True, exist_ok=True)
        for name, data in seeds.items():
            (CORPUS / target / name).write_bytes(data)


if __name__ == "__main__":
    main()
