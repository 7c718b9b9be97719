"""The console is built with the Node.js of Debian 12, and a server without Node.js says why it has none.

In a bare root that has no network: the packages come from a cache that is filled outside.
"""

import ast
import gzip
import re
import shutil
import sys
from pathlib import Path

from machine import PACKAGES, ROOT, Unavailable, bare_root, output

sys.path.append(str(ROOT / "tools"))
import pinned

CONSOLE = ROOT / "src" / "console"
FILE = re.compile(r"^constexpr unsigned char kFile\d+\[\] = \{(.*)\};$", re.MULTILINE)
NAME = re.compile(r'^    \{"(.*)", "(.*)", kFile', re.MULTILINE)


def packed(root: Path, path: str) -> dict[str, str]:
    """Name and text of the files that the build packs in the root, with the programs in `path`. What it writes compiles."""
    inside = ("unshare", "--net", "--pid", "--fork", "--mount-proc", f"--root={root}", "--wd=/srv",
              "/usr/bin/env", "-i", "HOME=/srv", f"PATH={path}", "npm_config_offline=true", "npm_config_cache=/srv/cache")
    output(*inside, "/usr/bin/python3", "pack_console.py", "build/console_files.cpp", "build/console_files.d", "console", "build/console")
    source = root / "srv" / "build" / "console_files.cpp"
    output("g++", "-std=c++23", "-fsyntax-only", f"-I{ROOT}", source)
    text = source.read_text()
    files = (gzip.decompress(bytes(ast.literal_eval(f"[{numbers}]"))).decode(errors="replace") for numbers in FILE.findall(text))
    return {name: content for (name, _), content in zip(NAME.findall(text), files, strict=True)}


def test_console() -> None:
    base = bare_root("bookworm-node", "bookworm", ["nodejs", "npm", "python3-minimal"])
    home = base / "srv"
    shutil.rmtree(home)
    shutil.copytree(CONSOLE, home / "console", ignore=shutil.ignore_patterns("node_modules", "dist"))
    shutil.copy(ROOT / "src" / "http" / "pack_console.py", home)
    (home / "build").mkdir()
    filled = PACKAGES / "console"
    shutil.rmtree(filled, ignore_errors=True)
    filled.mkdir()
    for name in ("package.json", "package-lock.json"):
        shutil.copy(CONSOLE / name, filled)
    try:
        pinned.install_all(["python"])   # it has an npm
        pinned.run("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--cache", home / "cache", cwd=filled)
    except pinned.Unavailable as error:
        raise Unavailable(str(error)) from error

    console = packed(base, "/usr/bin:/bin")
    assert '<div id="root">' in console["/"], console["/"]
    assert any(name.endswith(".js") for name in console), f"the page has no script: {list(console)}"
    without = packed(base, "/nowhere")
    assert list(without) == ["/"], f"more than one page: {list(without)}"
    assert "This server was built without its console" in without["/"] and "nodejs" in without["/"], without["/"]
