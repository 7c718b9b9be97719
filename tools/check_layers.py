#!/usr/bin/env python3
"""Holds the house rules that a compiler does not: floors, purity, sizes, dead files, banned words.

  tools/check_layers.py [ROOT]

Prints 'file:line: what is wrong' for every violation. Exit code 0 when there is none, 1 otherwise.
Each rule is a function from a source file (or the tree) to findings; the table of floors is FLOORS.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

# Lowest first. A module may include lower floors only: nothing sideways, no cycles.
FLOORS = [
    ["base"],
    ["ring", "topo", "obs", "migration"],
    ["raft", "wire", "logfmt", "dedup", "auth", "pki", "json"],
    ["flight", "settings"],
    ["catalog"],
    ["io", "coord"],
    ["wal", "store", "peer", "tls", "sim", "client", "txn", "dpdk", "host"],
    ["replica"],
    ["controller"],
    ["broker", "ops"],
    ["shard", "async", "oauth"],
    ["async_client"],
    ["search", "monitor", "mirror"],
    ["http"],
    ["app"],
]
FLOOR_OF = {module: floor for floor, modules in enumerate(FLOORS) for module in modules}
PURE_FLOOR = 2
PURE_MODULES = {"migration", "settings", "catalog", "coord", "txn"}  # pure as well, though they need something of floor 2
# These run inside the simulator: the outside world reaches them through interfaces only.
SIMULATED = {"raft", "wire", "logfmt", "dedup", "auth", "coord", "txn", "wal", "store", "peer", "tls", "replica", "controller",
             "broker"}

SOURCE_MAP = Path("docs/reference/source-map.md")

FILE_LINES_MAX = 800
FUNCTION_LINES_MAX = 70
CODE_SUFFIXES = {".h", ".cpp"}
TEXT_SUFFIXES = CODE_SUFFIXES | {".py", ".sh", ".js", ".toml", ".md", ".build", ".txt", ".in", ".yml", ".yaml"}
SKIPPED_DIRECTORIES = {"build", ".git", "node_modules", "__pycache__", ".cache", "corpus"}

INCLUDE = re.compile(r'^\s*#\s*include\s+([<"])([^>"]+)[>"]')
MODULE_OF_INCLUDE = re.compile(r"^esc/([a-z_]+)/")

# (pattern, what to use instead); looked for in code without comments and strings.
IMPURE = [
    (re.compile(r"\bstd::(jthread|thread|mutex|shared_mutex|condition_variable|atomic\w*|future|async)\b"), "threads and atomics"),
    (re.compile(r"\bstd::chrono\b|\b(steady|system|high_resolution)_clock\b|\bclock_gettime\b"), "clocks"),
    (re.compile(r"\bstd::(ifstream|ofstream|fstream|filesystem|cout|cerr|clog)\b"), "files and streams"),
    (re.compile(r"(?<![\w>])::(socket|connect|open|pread|pwrite|read|write|fsync|fdatasync)\s*\("), "system calls"),
    (re.compile(r"\bstd::(random_device|mt19937\w*|\w+_distribution)\b|\b(rand|random)\s*\(\s*\)"), "foreign randomness"),
]
IMPURE_HEADERS = {
    "thread": "threads", "atomic": "atomics", "mutex": "locks", "shared_mutex": "locks", "condition_variable": "locks",
    "future": "threads", "stop_token": "threads", "chrono": "clocks", "time.h": "clocks", "ctime": "clocks",
    "fstream": "files", "iostream": "streams", "filesystem": "files", "unistd.h": "system calls", "fcntl.h": "files",
    "random": "foreign randomness", "sys/socket.h": "sockets", "netinet/in.h": "sockets", "liburing.h": "system calls",
}
SIMULATED_BANS = [
    (re.compile(r"\bstd::(jthread|thread|mutex|condition_variable)\b"), "threads"),
    (re.compile(r"\b(steady|system|high_resolution)_clock::now\b|\bclock_gettime\b|[^\w.>]time\s*\(\s*(nullptr|0|NULL)\s*\)"), "clocks"),
    (re.compile(r"\bstd::(random_device|mt19937\w*|\w+_distribution)\b"), "foreign randomness"),
    (re.compile(r"\bstd::(ifstream|ofstream|fstream)\b|\bstd::filesystem\b"), "files (use the contracts of io)"),
]
LIBRARY_BANS = [
    (re.compile(r"\busing\s+namespace\s+std\b"), "'using namespace std'"),
    (re.compile(r"(?<![\w_])assert\s*\("), "assert(): use ESC_ASSERT, which stays on in release builds"),
    (re.compile(r"\bthrow\b(?!\s*\()"), "throw: fallible calls return Result or std::expected"),
    (re.compile(r"__builtin_prefetch\((?!line\);)"), "__builtin_prefetch: use esc::prefetch, whose calls the compiler does not drop"),
]
# Names of lower layers that a module must not use, in source files or headers.
MODULE_BANS = {
    "broker": (re.compile(r"\b(store|wal)::|\besc/(store|wal)/|\b(frame_ring|FrameRing|EntryRecord|TailCache\w*|\w*tail_cache\w*)\b"
                          r"|(\.|->)(wal|ring|tail|backlog)\(\)|\bpartition(\.|->)log\(\)"),
               "the store, the WAL or the frame ring: use replica::PartitionReader"),
    "app": (re.compile(r"\bRaftGroup::open|<shard::(Shard|Mesh)>\("), "the constructors of a node's cores and replicas: use shard::Node"),
}
# The only other modules that these may include, although more are in lower layers.
MAY_INCLUDE = {
    "settings": {"migration", "base", "wire", "dedup", "auth"},
    "catalog": {"base", "auth", "wire", "settings"},
    "replica": {"base", "obs", "migration", "raft", "wire", "logfmt", "dedup", "flight", "io", "wal", "store", "peer", "txn"},
    "controller": {"base", "obs", "raft", "wire", "catalog", "io", "peer", "replica"},
}
# (pattern, the only files and directories of the module broker that may contain it, what to do elsewhere)
BROKER_ACCESS = [
    (re.compile(r'[/"]broker\.h"|\.\./api/'),
     ("src/broker/broker.cpp", "src/broker/raft_callbacks.cpp", "src/broker/lifecycle.cpp", "src/broker/api/"),
     "a component must not include broker.h or a header of api/: pass what it needs to its constructor"),
    (re.compile(r"\bcomponent_of<"),
     ("src/broker/broker.cpp", "include/esc/broker/call.h", "src/broker/core/every_core.h"),
     "component_of() only serves to deliver calls: name the component in the signature of the callback"),
    (re.compile(r"\b(replica_of|resolve_item)\("),
     ("include/esc/broker/call.h", "src/broker/core/scatter.h", "src/broker/core/service_router.cpp", "src/broker/fetch/fetch_call.h",
      "src/broker/fetch/fetch_wait.cpp", "src/broker/admin/metadata_receiver.cpp", "src/broker/api/describe_producers.cpp",
      "src/broker/api/transactions.cpp", "src/broker/api/write_txn_markers.cpp", "src/broker/core/coordinator_table.h",
      "src/broker/transactions/transactions.cpp"),
     "the node may have no replica of a Raft group: send a RaftGroupCall or a Part, or use local_groups()"),
    (re.compile(r"\besc/controller/(controller|committed_catalog)\.h|\bcommitted_catalog\("),
     ("src/broker/broker.cpp", "src/broker/raft_callbacks.cpp", "src/broker/lifecycle.cpp", "src/broker/admin/controller_client.cpp",
      "src/broker/admin/catalog_source.cpp", "include/esc/broker/broker.h", "include/esc/broker/lifecycle.h"),
     "the node may have no controller: read the ClusterView, and send changes to the ControllerClient"),
    (re.compile(r"\bsend_service\("), ("src/broker/core/service_router.cpp",),
     "the node may have no link of a Raft group: use peer::Rpc"),
]
# (the beginnings of paths, a pattern that those files must not contain, the rule)
FILE_BANS = [
    (("tools/escsim/world/", "tools/escsim/checks/"), re.compile(r'"(faults|clients|operators|mirror)/'),
     "the simulated nodes and the checks must not know who acts on them"),
    (("tools/escsim/clients/",), re.compile(r'"(faults|operators|mirror)/'), "a simulated client must not know the faults or the operators"),
    (("include/esc/controller/committed_catalog.", "src/controller/committed_catalog.", "src/broker/core/coordinator_host."),
     re.compile(r"\b(RaftGroup|replica_of|local_groups)\b|/raft_group\.h"),
     "a state machine must not know its Raft group: append through replica::CommandLog"),
    (("include/esc/txn/", "src/txn/", "src/broker/transactions/"),
     re.compile(r"\bcoord(::(?!ProposalQueue\b)|/(?!proposal_queue\.h))|\bgroups/|\bCoordinators\b"),
     "transactions must not know consumer groups: their results reach offsets through replica::TransactionalState"),
    (("include/esc/peer/node_links.", "src/peer/node_links.", "src/broker/cluster/node_reports.", "src/broker/cluster/report_exchange."),
     re.compile(r"\b(RaftGroup|replica_of|local_groups)\b|/raft_group\.h"),
     "node links and reports must work without a replica: let CoreReporter describe the replicas"),
    (("src/broker/groups/",), re.compile(r"\btxn::Coordinator\b|\btxn/coordinator\.h|\btransactions/"),
     "consumer groups must not know the transaction coordinator"),
    (("src/coord/ledger.", "src/coord/classic_groups.", "src/coord/join.", "src/coord/members."),
     re.compile(r'"(consumer_groups?|offsets)\.h"'), "the ledger and the classic groups must not know KIP-848 groups or Offsets"),
]
BANNED_TEXT = [
    (re.compile(r"\b(TODO|FIXME|XXX|HACK)\b"), "an unfinished note: finish it, or open an issue"),
    (re.compile(r"(?<![\w.$}])/(work|home|Users|root)/[A-Za-z]"), "a machine-specific path"),
]
# Words that must not replace the standard terms. They are banned in pages and in the comments of C++ files.
RETIRED_WORDS = {
    r"anew": "again", r"mend(?:s|ed|ing)?": "fix", r"patience": "timeout", r"strangers?": "unauthenticated client", r"doors?": "listener",
    r"put aside": "quarantine", r"carr(?:y|ies|ied) out": "apply", r"whoever": "a named subject", r"rights": "authorization, permissions or ACLs",
    r"judge[sd]?": "validate, authorize or evaluate", r"trouble": "error", r"desk": "request manager", r"lanes?": "datagram path",
    r"parcels?": "message", r"poured": "resent by TCP", r"planted": "injected",
}
RETIRED = re.compile(r"(?<![\w./-])(?:" + "|".join(f"({word})" for word in RETIRED_WORDS) + r")(?![\w/-]|\.\w)", re.IGNORECASE)
QUOTED_NAME = re.compile(r'`[^`]*`|\*\*\w+\*\*|"\w+"')  # published names keep their spelling
RELATIVE_PATH = re.compile(r"""(?:^|[\s"'`(<])((?:\.\./)+[A-Za-z][\w./-]*)""")

NAMED_PATH = re.compile(r"`((?:src|include|tools|tests|perf|docs|tuning)/[\w./-]+)`")  # in pages


class Finding:
    def __init__(self, path, line, message):
        self.path, self.line, self.message = path, line, message


def module_of(path):
    """'wal' for src/wal/x.cpp and include/esc/wal/x.h, otherwise None."""
    parts = path.parts
    if len(parts) > 2 and parts[0] == "src":
        return parts[1]
    if len(parts) > 3 and parts[:2] == ("include", "esc"):
        return parts[2]
    return None


def strip_comments_and_strings(text):
    """Same length and lines, with the contents of comments, strings and characters blanked."""
    pattern = re.compile(r'//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])\'', re.DOTALL)
    return pattern.sub(lambda match: re.sub(r"[^\n]", " ", match.group()), text)


def leaves_module(path, include):
    """True when a relative include climbs out of the module's own directory."""
    depth = len(path.parts) - len(("src", "module", "file.cpp"))
    return include.count("../") > depth


def check_includes(path, text):
    module = module_of(path)
    for number, line in enumerate(text.splitlines(), 1):
        match = INCLUDE.match(line)
        if not match:
            continue
        name = match.group(2)
        other_match = MODULE_OF_INCLUDE.match(name)
        if other_match:
            other = other_match.group(1)
            if other not in FLOOR_OF:
                yield Finding(path, number, f"includes unknown module {other}: add it to FLOORS")
            elif module in FLOOR_OF and other != module and FLOOR_OF[other] >= FLOOR_OF[module]:
                yield Finding(path, number, f"{module} (layer {FLOOR_OF[module]}) includes {other} (layer {FLOOR_OF[other]}): "
                                            "only lower layers may be included")
            elif module in MAY_INCLUDE and other != module and other not in MAY_INCLUDE[module]:
                yield Finding(path, number, f"{module} includes {other}, but may know only {', '.join(sorted(MAY_INCLUDE[module]))}")
        elif module and match.group(1) == '"' and name.startswith("..") and leaves_module(path, name):
            yield Finding(path, number, f"includes {name}: another module's private header; include a public header instead")


def check_meson_needs(root):
    for build in sorted(root.glob("src/*/meson.build")):
        module = build.parent.name
        path = build.relative_to(root)
        if module not in FLOOR_OF:
            yield Finding(path, 1, f"module {module} has no layer: add it to FLOORS")
            continue
        match = re.search(r"module_needs\s*=\s*\[(.*?)\]", build.read_text(), re.DOTALL)
        for need in re.findall(r"'([a-z_]+)'", match.group(1)) if match else []:
            if need not in FLOOR_OF or FLOOR_OF[need] >= FLOOR_OF[module]:
                yield Finding(path, 1, f"{module} links {need}, which is not in a lower layer")


def check_source_map(path: Path, text: str) -> Iterator[Finding]:
    """Compares the page's table of layers with FLOORS. The table has the pure modules in bold."""
    if path != SOURCE_MAP:
        return
    listed = {}
    for number, line in enumerate(text.splitlines(), 1):
        if row := re.match(r"\| (\d+) \|", line):
            listed[int(row[1])] = (number, sorted(re.findall(r"((?:\*\*)?`\w+`(?:\*\*)?) \(", line)))
    for layer, modules in enumerate(FLOORS):
        expected = sorted(f"**`{name}`**" if layer == PURE_FLOOR or name in PURE_MODULES else f"`{name}`" for name in modules)
        number, found = listed.pop(layer, (1, []))
        if found != expected:
            yield Finding(path, number, f"layer {layer} must list {', '.join(expected)}")
    for layer, (number, _) in listed.items():
        yield Finding(path, number, f"FLOORS has no layer {layer}")


def check_purity(path, text, code):
    module = module_of(path)
    if module is None:
        return
    if FLOOR_OF.get(module) == PURE_FLOOR or module in PURE_MODULES:
        bans, why = IMPURE, f"{module} is pure"
        for number, line in enumerate(text.splitlines(), 1):
            match = INCLUDE.match(line)
            if match and match.group(1) == "<" and match.group(2) in IMPURE_HEADERS:
                yield Finding(path, number, f"{why}: no {IMPURE_HEADERS[match.group(2)]} (<{match.group(2)}>)")
            if match and match.group(2) == "esc/obs/log.h":
                yield Finding(path, number, f"{why}: no logger")
    elif module in SIMULATED:
        bans, why = SIMULATED_BANS, f"{module} runs in the simulator"
    else:
        bans, why = [], ""
    for number, line in enumerate(code.splitlines(), 1):
        for pattern, what in bans:
            if pattern.search(line):
                yield Finding(path, number, f"{why}: no {what}")
        for pattern, what in LIBRARY_BANS:
            if pattern.search(line):
                yield Finding(path, number, f"banned: {what}")


def matching_lines(pattern: re.Pattern[str], text: str, code: str) -> Iterator[int]:
    """Yields the numbers of the includes and of the lines of code that match."""
    for number, (line, stripped) in enumerate(zip(text.split("\n"), code.split("\n"), strict=True), 1):
        if pattern.search(line if INCLUDE.match(line) else stripped):
            yield number


def check_module_bans(path: Path, text: str, code: str) -> Iterator[Finding]:
    module = module_of(path)
    if module not in MODULE_BANS:
        return
    pattern, what = MODULE_BANS[module]
    for number in matching_lines(pattern, text, code):
        yield Finding(path, number, f"{module} must not use {what}")


def check_broker_access(path: Path, text: str, code: str) -> Iterator[Finding]:
    if module_of(path) != "broker":
        return
    for pattern, allowed, message in BROKER_ACCESS:
        if not path.as_posix().startswith(allowed):
            for number in matching_lines(pattern, text, code):
                yield Finding(path, number, message)


def check_file_bans(path: Path, text: str, code: str) -> Iterator[Finding]:
    for files, pattern, message in FILE_BANS:
        if path.as_posix().startswith(files):
            for number in matching_lines(pattern, text, code):
                yield Finding(path, number, message)


def check_awaits(path, code):
    """What g++ 12 gets wrong: see include/esc/async/task.h."""
    for match in re.finditer(r"\b(?:if|while|switch) \(", code):
        depth, end = 1, match.end()
        while depth > 0 and end < len(code):
            depth += {"(": 1, ")": -1}.get(code[end], 0)
            end += 1
        if "co_await" in code[match.end():end]:
            yield Finding(path, code.count("\n", 0, match.start()) + 1, "co_await in a condition: use a named variable")
    for match in re.finditer(r"\bco_await\b[^;{]*(\{)", code):
        expression = code[match.start():match.start(1)]
        lambda_or_block = re.search(r"\]\s*(\([^()]*\))?\s*$", expression) or expression.count(")") > expression.count("(")
        if not lambda_or_block:
            yield Finding(path, code.count("\n", 0, match.start(1)) + 1, "braces in an expression with co_await: use a named variable")


def check_function_lengths(path, code):
    """Relies on clang-format: a body ends with a brace in the column where its head's line began."""
    lines = code.splitlines()
    opening = re.compile(r"[)\w>]\s*(const|noexcept|override|final|&|&&|\s)*\{\s*$")
    other = re.compile(r"(namespace|class|struct|enum|union|extern|if|for|while|switch|else|do|try|case|default|return)\b|}|\[")
    for begin, line in enumerate(lines):
        if not opening.search(line):
            continue
        head = begin   # parameters and member initialisers may have wrapped onto further lines
        while head > 0 and lines[head - 1].strip() and not re.search(r"[;{}:]\s*$", lines[head - 1]):
            head -= 1
        indent = re.match(" *", lines[head]).group()
        what = re.sub(r"^template <.*?>(?= \w|$)", "", " ".join(body.strip() for body in lines[head:begin + 1])).strip()
        if len(indent) > 4 or other.match(what):
            continue
        closing = indent + "}"
        for end in range(begin + 1, len(lines)):
            if lines[end].startswith(closing):
                # A switch that maps names one to a line is a table, however long.
                length = sum(not re.match(r"\s*case .*: return .*;$", body) for body in lines[begin + 1:end])
                if length > FUNCTION_LINES_MAX:
                    yield Finding(path, begin + 1, f"function of {length} lines: at most {FUNCTION_LINES_MAX}")
                break


def check_text(root, path, text):
    lines = text.splitlines()
    if path.suffix in CODE_SUFFIXES | {".py", ".sh", ".js"} and len(lines) > FILE_LINES_MAX:
        yield Finding(path, 1, f"{len(lines)} lines: at most {FILE_LINES_MAX}; split the file")
    if path.name in ("check_layers.py", "check_layers_test.py"):
        return  # they spell the words they look for
    for number, line in enumerate(lines, 1):
        for pattern, what in BANNED_TEXT:
            if pattern.search(line):
                yield Finding(path, number, f"banned: {what}")
        for relative in RELATIVE_PATH.findall(line):
            if not ((root / path).parent / relative.rstrip(".")).exists():
                yield Finding(path, number, f"{relative}: no such path in this repository")
        for named in NAMED_PATH.findall(line) if path.suffix == ".md" else ():
            if not (root / named).exists() and not any(part.isupper() for part in Path(named).parts):
                yield Finding(path, number, f"{named}: no such path in this repository")


def check_wording(path: Path, text: str) -> Iterator[Finding]:
    if path.suffix not in CODE_SUFFIXES | {".md"}:
        return
    for number, line in enumerate(text.splitlines(), 1):
        prose = line if path.suffix == ".md" else line.partition("// ")[2]
        for match in RETIRED.finditer(QUOTED_NAME.sub("", prose)):
            yield Finding(path, number, f"retired word '{match[0]}': use {list(RETIRED_WORDS.values())[match.lastindex - 1]}")


def check_dead_files(root):
    for pattern in ("src/*/**/*.cpp", "tests/*/**/*.cpp"):
        for source in sorted(root.glob(pattern)):
            directory = root / Path(*source.relative_to(root).parts[:2])
            names = "".join(build.read_text() for build in directory.glob("**/meson.build"))
            if source.name not in names and source.stem not in names:
                yield Finding(source.relative_to(root), 1, f"dead file: no meson.build below {directory.relative_to(root)} names it")


def source_files(root):
    for path in sorted(root.rglob("*")):
        relative = path.relative_to(root)
        if SKIPPED_DIRECTORIES.intersection(relative.parts) or not path.is_file() or path.is_symlink():
            continue
        script = path.suffix == "" and relative.parts[0] in ("tools", ".ci", "tests") and path.stat().st_size < 1 << 20
        if path.suffix in TEXT_SUFFIXES or script:
            yield relative


def check_tree(root):
    findings = list(check_meson_needs(root)) + list(check_dead_files(root))
    for path in source_files(root):
        try:
            text = (root / path).read_text()
        except UnicodeDecodeError:
            continue
        findings += check_text(root, path, text)
        findings += check_wording(path, text)
        findings += check_source_map(path, text)
        if path.suffix not in CODE_SUFFIXES:
            continue
        code = strip_comments_and_strings(text)
        findings += check_includes(path, text)
        findings += check_purity(path, text, code)
        findings += check_module_bans(path, text, code)
        findings += check_broker_access(path, text, code)
        findings += check_file_bans(path, text, code)
        findings += check_awaits(path, code)
        if path.parts[0] != "tests":
            findings += check_function_lengths(path, code)
        if path.suffix == ".h" and "#pragma once" not in text:
            findings.append(Finding(path, 1, "header without #pragma once"))
    return findings


def main():
    root = Path(sys.argv[1] if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent)
    findings = check_tree(root)
    for finding in findings:
        print(f"{finding.path}:{finding.line}: {finding.message}")
    print(f"{len(findings)} violation{'' if len(findings) == 1 else 's'} of the source rules" if findings
          else "The source rules pass.")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
