"""The clang-tidy step of tools/check.

It checks every changed file. If fewer than FILES_MIN have changed, critical files make up the difference.

Most of clang-tidy's time goes into headers, so the files of one build target are checked together, in a bundle. Each file is also parsed
alone, which finds missing includes and runs the checks that only see the main file. A bundle that has passed with the same preprocessed text
and the same configuration is not checked again on this machine.
"""

import hashlib
import json
import random
import re
import shlex
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from changes import changed_files, source_digest
from check_results import one
from check_run import CACHE, JOBS, LOGS, ROOT, Outcome, Runner

TIDY = "clang-tidy-19"
BUILD = ROOT / "build" / "tidy"
PASSED = CACHE / "tidy"
CRITICAL = ["src/raft/*.cpp", "src/wal/*.cpp", "src/ring/*.cpp", "src/logfmt/*.cpp", "src/io/*.cpp", "src/store/*.cpp", "src/replica/**/*.cpp"]
FILES_MIN = 35
MAIN_FILE_CHECKS = "-*,misc-unused-using-decls"
FASTER = {"LD_PRELOAD": "libjemalloc.so.2", "MALLOC_CONF": "thp:always"}   # as for the compilers in tools/build
INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)


def included_by(root: Path, name: str) -> set[str]:
    """The project's headers that a file includes directly."""
    path = root / name
    places = (path.parent, root / "include", root / "tests", root / "tools" / "esctl", root / "tools" / "escsim")
    found = (next((place / text for place in places if (place / text).is_file()), None) for text in INCLUDE.findall(path.read_text()))
    return {str(header.resolve().relative_to(root)) for header in found if header}


def sources_for(root: Path, changed: list[str], compiled: list[str]) -> list[str]:
    """The changed source files, and for each changed header a source file that includes it, directly or through other headers."""
    def headers_of(source: str) -> set[str]:
        found, unread = set[str](), [source]
        while unread:
            name = unread.pop()
            if name not in direct:
                direct[name] = included_by(root, name)
            unread += direct[name] - found
            found |= direct[name]
        return found

    direct: dict[str, set[str]] = {}
    sources = [name for name in changed if name in compiled]
    for header in (name for name in changed if name.endswith(".h") and (root / name).exists()):
        candidates = sources + sorted(compiled, key=lambda name: Path(name).stem != Path(header).stem)
        source = next((name for name in candidates if header in headers_of(name)), None)
        if source and source not in sources:
            sources.append(source)
    return sources


def compile_commands() -> dict[str, list[str]]:
    """If several targets compile a file, the first one counts, which is the file's own module."""
    listed = reversed(json.loads((BUILD / "compile_commands.json").read_text()))
    entries = (((BUILD / entry["file"]).resolve(), entry["command"]) for entry in listed)
    return {str(path.relative_to(ROOT)): shlex.split(command) for path, command in entries if ROOT / "build" not in path.parents}


def compiler_and_options(command: list[str]) -> list[str]:
    return [word for word in command[:command.index("-MD")] if word != "ccache"]


def fingerprint(bundle: Path, options: list[str], configuration: bytes) -> str:
    """A hash of everything that decides the result. It is the same in every clone. Comments count, because NOLINT is one."""
    text = subprocess.run([*options, "-E", "-C", "-dD", bundle], cwd=BUILD, capture_output=True, check=False).stdout
    return hashlib.sha256((shlex.join(options).encode() + configuration + text).replace(bytes(ROOT), b"")).hexdigest()


def by_target(names: list[str], commands: dict[str, list[str]]) -> dict[str, list[str]]:
    targets: dict[str, list[str]] = {}
    for name in names:
        object_file = Path(commands[name][commands[name].index("-o") + 1])
        targets.setdefault(object_file.parent.name, []).append(name)
    return targets


def check_target(runner: Runner, target: str, names: list[str], options: list[str]) -> Outcome:
    """The static analyzer also covers the included files, because the bundle's name contains UnifiedSource."""
    bundle, log = BUILD / f"UnifiedSource-{target}.cpp", LOGS / f"tidy-{target}.log"
    bundle.write_text("".join(f'#include "{ROOT / name}"\n' for name in names))
    configuration = subprocess.run([TIDY, "--dump-config", names[0], "--"], cwd=ROOT, capture_output=True, check=True).stdout
    bundle.with_suffix(".yml").write_bytes(configuration)
    passed = PASSED / fingerprint(bundle, options, configuration)
    if passed.exists():
        return Outcome(passed=len(names))

    def passes(source: Path, *arguments: str) -> bool:
        code = runner.command(TIDY, "--quiet", *arguments, source, "--", f"-working-directory={BUILD}", *options[1:], "-Wno-error",
                              env=FASTER, log=log)
        if code != 0:
            runner.note(log.read_text(errors="replace"))
        log.unlink()
        return code == 0

    runner.note(f"{target}: {' '.join(names)}")
    if len(names) == 1:
        results = [passes(ROOT / names[0])]
    else:
        results = [passes(ROOT / name, f"--checks={MAIN_FILE_CHECKS}") for name in names]
        results.append(passes(bundle, f"--config-file={bundle.with_suffix('.yml')}", r"--header-filter=(include/esc|src|perf|tools)/|\.cpp$"))
    if not all(results):
        return one(1, f"failed: clang-tidy on the files of {target}")
    passed.touch()
    return Outcome(passed=len(names))


def critical_files(count: int, compiled: set[str]) -> list[str]:
    """Neighbors share a bundle. Another part of the list is chosen after every change of the sources."""
    names = sorted({str(path.relative_to(ROOT)) for pattern in CRITICAL for path in ROOT.glob(pattern)} & compiled)
    first = random.Random(source_digest()).randint(0, len(names))
    return (names[first:] + names[:first])[:max(count, 0)]


def run_tidy(runner: Runner, base: str, with_critical: bool) -> Outcome:
    if runner.command("tools/build", "--werror", "tidy") != 0:
        return one(1, "tools/build could not configure build/tidy")
    commands = compile_commands()
    PASSED.mkdir(parents=True, exist_ok=True)
    changed = sources_for(ROOT, changed_files(base), sorted(commands))
    critical = critical_files(FILES_MIN - len(changed) if with_critical else 0, commands.keys() - set(changed))
    targets = by_target(sorted(changed + critical), commands)
    with ThreadPoolExecutor(max_workers=JOBS) as pool:
        outcome = sum(pool.map(lambda target: check_target(runner, target, targets[target], compiler_and_options(commands[targets[target][0]])),
                               sorted(targets, key=lambda target: -len(targets[target]))), Outcome())
    outcome.notes.append(f"checked {len(changed)} changed and {len(critical)} critical files in {len(targets)} bundles")
    return outcome
