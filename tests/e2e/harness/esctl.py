"""Runs esctl against one cluster, to completion or in the background."""

import json
import subprocess
from typing import Any

from .cases import Context, check, check_equal

FAILURE, USAGE, NOT_FOUND = 1, 2, 3


class Esctl:
    def __init__(self, context: Context, *options: str, timeout: int = 90) -> None:
        self.context, self.command = context, [str(context.esctl), "--timeout", str(timeout), *options]

    def run(self, *words: str, stdin: bytes = b"", code: int = 0) -> subprocess.CompletedProcess[bytes]:
        done = subprocess.run([*self.command, *words], input=stdin, capture_output=True, check=False)
        check_equal(done.returncode, code, f"the exit code of esctl {' '.join(words)}: {done.stderr!r}")
        return done

    def __call__(self, *words: str, stdin: bytes = b"") -> str:
        return self.run(*words, stdin=stdin).stdout.decode()

    def json(self, *words: str, stdin: bytes = b"") -> Any:
        return json.loads(self("--output", "json", *words, stdin=stdin))

    def fails(self, code: int, message: str, *words: str, stdin: bytes = b"") -> None:
        errors = self.run(*words, stdin=stdin, code=code).stderr.decode()
        check(message in errors, f"esctl {' '.join(words)} does not say {message!r}: {errors}")

    def start(self, *words: str, **streams: Any) -> Any:
        """Returns the process, whose standard input and output are unbuffered pipes by default."""
        process = subprocess.Popen([*self.command, *words], bufsize=0, **{"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, **streams})
        self.context.defer(process.kill)
        return process

    def committed(self, group: str) -> list[int]:
        """Returns the committed offsets, sorted by topic and partition."""
        return [each["committed_offset"] for each in self.json("group", "lag", group)["partitions"]]


def numbered(first: int, end: int) -> bytes:
    """Returns one line of 8 bytes for each number."""
    return b"".join(b"%07d\n" % number for number in range(first, end))
