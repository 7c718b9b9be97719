"""A server that was built without Node.js says why it has no console."""

import ast
import gzip
import re
import sys
import tempfile
from pathlib import Path

from machine import ROOT, output

FILE = re.compile(r"^constexpr unsigned char kFile\d+\[\] = \{(.*)\};$", re.MULTILINE)


def test_console() -> None:
    with tempfile.TemporaryDirectory() as directory:
        source = Path(directory, "console_files.cpp")
        output("env", "PATH=/nowhere", sys.executable, ROOT / "src/http/pack_console.py", source, f"{source}.d", ROOT / "src/console", directory)
        output("g++", "-std=c++23", "-fsyntax-only", f"-I{ROOT}", source)
        pages = [gzip.decompress(bytes(ast.literal_eval(f"[{numbers}]"))).decode() for numbers in FILE.findall(source.read_text())]
    assert len(pages) == 1, f"the server has {len(pages)} pages"
    assert "This server was built without its console" in pages[0] and "install Node.js" in pages[0], pages[0]
