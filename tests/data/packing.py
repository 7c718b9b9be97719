"""Packs the files that a writer has left into an archive."""

import json
import tarfile
from pathlib import Path

from harness.archives import CONTENTS
from harness.cases import check
from harness.history.common import Contents
from harness.programs import ROOT

PACKED = (CONTENTS, "node-[0-9]", "source/node-1", "etc-1", "escd-secure")


def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
    member.uid = member.gid = 0
    member.uname = member.gname = "root"
    return member


def pack(directory: Path, contents: Contents, archive: Path) -> None:
    (directory / CONTENTS).write_text(json.dumps(contents))
    paths = [path for pattern in PACKED for path in sorted(directory.glob(pattern))]
    for file in (file for path in paths for file in (path, *path.rglob("*")) if file.is_file()):
        check(bytes(ROOT) not in file.read_bytes(), f"{file} contains a path of this machine")
    archive.parent.mkdir(exist_ok=True)
    with tarfile.open(archive, "x:xz") as tar:
        for path in paths:
            tar.add(path, str(path.relative_to(directory)), filter=without_owner)
