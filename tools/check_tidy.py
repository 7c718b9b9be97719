"""The clang-tidy step of tools/check.

It checks every changed file, and then as many of the critical files as fit into CRITICAL_SECONDS. A file that has passed with the same
preprocessed text and the same configuration is not checked again on this machine.

One file takes about 20 seconds, so a rename across the whole tree would take hours. If more than REWORDED_MAX files were only reworded
(reworded.py), these files are therefore checked in one bundle per build target. A bundle gets every check except the static analyzer,
which follows control flow, and a rewording leaves that unchanged. A file with a finding in its bundle is then checked alone.
Other files are not bundled, because the analyzer then follows calls between them and takes longer than for each file alone.
"""

import hashlib
import json
import random
import re
import shlex
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from changes import changed_files, source_digest
from check_results import one
from check_run import CACHE, JOBS, LOGS, ROOT, Outcome, Runner
from reworded import reworded_files

TIDY = "clang-tidy-22"
BUILD = ROOT / "build" / "tidy"
PASSED = CACHE / "tidy"
CRITICAL = ["src/raft/*.cpp", "src/wal/*.cpp", "src/ring/*.cpp", "src/logfmt/*.cpp", "src/io/*.cpp", "src/store/*.cpp", "src/replica/**/*.cpp"]
CRITICAL_SECONDS = 120
REWORDED_MAX = 100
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
    """Some test programs also compile files of the product. The command of the product's own target counts."""
    listed = sorted(json.loads((BUILD / "compile_commands.json").read_text()), key=lambda entry: not entry["output"].startswith("tests/"))
    entries = (((BUILD / entry["file"]).resolve(), entry["command"]) for entry in listed)
    return {str(path.relative_to(ROOT)): shlex.split(command) for path, command in entries if ROOT / "build" not in path.parents}


def compiler_and_options(command: list[str]) -> list[str]:
    return [word for word in command[:command.index("-MD")] if word != "ccache"]


def fingerprint(name: str, command: list[str]) -> str:
    """A hash of everything that decides the result. It is the same in every clone. Comments count, because NOLINT is one."""
    options = compiler_and_options(command)
    text = subprocess.run([*options, "-E", "-C", "-dD", command[-1]], cwd=BUILD, capture_output=True, check=False).stdout
    setup = subprocess.run([TIDY, "--dump-config", name, "--"], cwd=ROOT, capture_output=True, check=True).stdout
    return hashlib.sha256((shlex.join(options).encode() + setup + text).replace(bytes(ROOT), b"")).hexdigest()


def check_bundle(runner: Runner, target: str, names: list[str], command: list[str]) -> list[str]:
    """Checks source files of one build target together, and returns those that must be checked alone."""
    bundle, log = BUILD / f"tidy-{target}.cpp", LOGS / f"tidy-{target}.log"
    bundle.write_text("".join(f'#include "{ROOT / name}"\n' for name in names))
    passed = PASSED / fingerprint(str(bundle), [*command[:-1], str(bundle)])
    if passed.exists():
        return []
    code = runner.command(TIDY, "--quiet", "--checks=-clang-analyzer-*", r"--header-filter=(include/esc|src|perf|tools)/|\.cpp$", bundle, "--",
                          f"-working-directory={BUILD}", *compiler_and_options(command)[1:], "-Wno-error", env=FASTER, log=log)
    output = log.read_text(errors="replace")
    runner.note(f"bundle of {len(names)} files of {target}" + (f"\n{output}" if code else ""))
    log.unlink()
    if code == 0:
        passed.touch()
        return []
    if "clang-diagnostic-error" in output:   # the bundle did not compile
        return names
    found = {(BUILD / path).resolve() for path in re.findall(r"^(.+?):\d+:\d+: error:", output, re.MULTILINE)}
    return sources_for(ROOT, sorted(str(path.relative_to(ROOT)) for path in found if ROOT in path.parents), names) or names


def check_in_bundles(runner: Runner, names: list[str], commands: dict[str, list[str]]) -> list[str]:
    """Returns the source files that must be checked alone."""
    targets: dict[str, list[str]] = {}
    for name in names:
        object_file = Path(commands[name][commands[name].index("-o") + 1])
        targets.setdefault(object_file.parent.name, []).append(name)
    with ThreadPoolExecutor(max_workers=JOBS) as pool:
        results = pool.map(lambda target: check_bundle(runner, target, targets[target], commands[targets[target][0]]), targets)
        return [name for result in results for name in result]


def run_tidy(runner: Runner, base: str, with_critical: bool) -> Outcome:
    if runner.command("tools/build", "--werror", "tidy") != 0:
        return one(1, "tools/build could not configure build/tidy")
    commands = compile_commands()
    PASSED.mkdir(parents=True, exist_ok=True)
    files = changed_files(base)
    changed = alone = sources_for(ROOT, files, sorted(commands))
    if len(reworded := reworded_files(ROOT, base, files)) > REWORDED_MAX:
        alone = sources_for(ROOT, [name for name in files if name not in reworded], sorted(commands))
        alone += check_in_bundles(runner, sorted(set(changed) - set(alone)), commands)
    critical = sorted({name for pattern in CRITICAL for path in ROOT.glob(pattern) if (name := str(path.relative_to(ROOT))) in commands}
                      - set(alone)) if with_critical else []
    random.Random(source_digest()).shuffle(critical)

    def check(name: str, end: float) -> Outcome:
        if time.monotonic() > end:
            return Outcome()
        passed = PASSED / fingerprint(name, commands[name])
        if passed.exists():
            return Outcome(passed=1)
        log = LOGS / f"tidy-{name.replace('/', '-')}.log"
        code = runner.command(TIDY, "-p", BUILD, "--quiet", "--extra-arg=-Wno-unknown-warning-option", name, env=FASTER, log=log)
        runner.note(name if code == 0 else log.read_text(errors="replace"))
        log.unlink()
        if code == 0:
            passed.touch()
        return one(code, f"failed: clang-tidy {name}")

    end = time.monotonic() + CRITICAL_SECONDS
    with ThreadPoolExecutor(max_workers=JOBS) as pool:
        ends = [float("inf")] * len(alone) + [end] * len(critical)
        outcome = sum(pool.map(check, alone + critical, ends), Outcome())
    checked = outcome.passed + outcome.failed
    outcome.notes.append(f"checked {len(alone)} changed files alone, {len(set(changed) - set(alone))} in bundles, "
                         f"and {checked - len(alone)} of {len(critical)} critical files")
    return outcome
