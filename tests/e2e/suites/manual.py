"""Checks the manual: its commands run, its links resolve, and every warning and error of the server log has a remedy."""

import os
import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

from harness.cases import Context, check, check_equal, test
from harness.pages import Block, commands, headings
from harness.programs import ROOT
from harness.reader import follow

PLAYBOOK = "docs/reference/log-messages.md"
# The argument that is the event: a name, a choice between two, or a variable.
CALLS = [
    re.compile(r"\.(?:warn|error)\(([^{;]*?)(?:,\s*\{|\);)"),
    re.compile(r"log_limited\([^,{;]+,(?!\s*obs::LogLevel::(?:info|debug))[^,{;]+,([^{;]*?),\s*\{"),
]
# What a variable may be. The function that sets the event also sets the fix.
ASSIGNMENT = re.compile(r"(?:[Ff]inding|Level::warn)[^;]*?\.event = ([^,;]*)[,;]")
FIX = re.compile(r'\{"fix",|\.fix =')


def sites_of(source: str) -> Iterator[tuple[str, str]]:
    """Yields the event argument of each warning or error, and the code that gives it its fields."""
    for found in (found for pattern in CALLS for found in pattern.finditer(source)):
        yield found[1], source[found.start():].partition(");\n")[0]
    for found in ASSIGNMENT.finditer(source):
        yield found[1], source[:found.end()].rpartition("\n}\n")[2] + source[found.end():].partition("\n}\n")[0]


@test()
def the_playbook_explains_every_warning_and_error(context: Context) -> None:
    """An event needs no entry if each of its call sites has a `fix` field."""
    sources = [path.read_text() for path in (ROOT / "src").rglob("*.cpp")]
    sites = [(event, code) for source in sources for argument, code in sites_of(source) for event in re.findall(r'"([a-z_]+)"', argument)]
    logged = {event for event, _ in sites}
    without_fix = {event for event, code in sites if not FIX.search(code)}
    explained = [match[1] for match in (re.fullmatch(r"### `(\w+)`", heading) for heading in headings(PLAYBOOK)) if match]
    check_equal(sorted(explained), explained, "the order of the headings")
    check_equal(sorted(without_fix - set(explained)), [], "events that have neither a heading nor a fix field at each call site")
    check_equal(sorted(set(explained) - logged), [], "headings without an event")
    cells = re.findall(r"^\| (`[a-z_`, ]+`) \|", (ROOT / PLAYBOOK).read_text(), re.MULTILINE)
    listed = re.findall(r"\w+", " ".join(cells))
    check_equal([event for event in listed if not any(f'"{event}"' in source for source in sources)], [], "rows without an event")
    context.note(f"{len(logged)} events, {len(without_fix)} without a fix field")


def anchor(heading: str) -> str:
    """As repositories on the web make it."""
    return re.sub(r"[^\w -]", "", heading.lstrip("# ").lower()).replace(" ", "-")


def markdown_files() -> Iterator[Path]:
    """Yields the project's Markdown files, without those of build output and dependencies."""
    for directory, subdirectories, files in os.walk(ROOT):
        subdirectories[:] = [name for name in subdirectories if name not in ("build", "node_modules", ".git", ".cache")]
        yield from (Path(directory, name) for name in files if name.endswith(".md"))


@test()
def links_lead_somewhere(context: Context) -> None:
    pages = sorted(markdown_files())
    lost = []
    for page in pages:
        for path, name in re.findall(r"\]\(([^)#:]*)#?([\w-]*)\)", page.read_text()):
            target = (page.parent / path if path else page).resolve()
            if not target.exists() or (name and name not in map(anchor, headings(str(target.relative_to(ROOT))))):
                lost.append(f"{page.relative_to(ROOT)}: {path}#{name}")
    check_equal(lost, [], "links that lead nowhere")
    context.note(f"{len(pages)} pages")


# What the commands of a page print once, among other things.
PRINTED = {
    "README.md": ["\nhello\n", "0 lost, 0 out of order"],
    "docs/clients.md": ["durable at offset 0", "b'from python'", "topicName: 'orders'", "consumer group billing: 0 records", "paid 7"],
    "docs/reference/failures.md": ["0 lost, 0 out of order"],
}
# These build what all tests run: tools/check does it with the same commands. suites/operate.py installs the package, and
# suites/quickstart.py does the main job.
ELSEWHERE = re.compile(r"(tools/(quickstart|check|build release|package/build)|sudo) *( .*)?")


def without_builds(block: Block) -> Block:
    lines = [line for line in block.text.splitlines() if not ELSEWHERE.fullmatch(line)]
    return replace(block, text="\n".join(lines) + "\n")


def check_page(context: Context, page: str) -> None:
    printed = follow(context, [without_builds(block) for block in commands(page)])
    for words in PRINTED[page]:
        check(printed.count(words) == 1, f"{words!r} is not printed once: {printed}")


@test(timeout=300)
def the_readme_can_be_followed(context: Context) -> None:
    check_page(context, "README.md")


@test(timeout=300)
def the_examples_of_clients_run(context: Context) -> None:
    check_page(context, "docs/clients.md")


@test(timeout=300)
def a_failover_can_be_measured(context: Context) -> None:
    check_page(context, "docs/reference/failures.md")
