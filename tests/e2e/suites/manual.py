"""Checks the manual: its commands run, its links resolve, and it explains every warning and error of the server log."""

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
LOGGED = [
    re.compile(r"\.(?:warn|error)\(([^{;]*?)(?:,\s*\{|\);)"),
    re.compile(r"log_limited\([^,{;]+,(?!\s*obs::LogLevel::(?:info|debug))[^,{;]+,([^{;]*?),\s*\{"),
    re.compile(r"(?:[Ff]inding|Level::warn)[^;]*?\.event = ([^,;]*)[,;]"),  # what a variable may be
]


def events_of(source: str) -> Iterator[str]:
    """Names of the warnings and errors that it logs."""
    for argument in (found[1] for pattern in LOGGED for found in pattern.finditer(source)):
        yield from re.findall(r'"([a-z_]+)"', argument)


@test()
def the_playbook_explains_every_warning_and_error(context: Context) -> None:
    logged = {event for path in (ROOT / "src").rglob("*.cpp") for event in events_of(path.read_text())}
    explained = [match[1] for match in (re.fullmatch(r"### `(\w+)`", heading) for heading in headings(PLAYBOOK)) if match]
    check_equal(sorted(explained), explained, "the order of the headings")
    check_equal((sorted(logged - set(explained)), sorted(set(explained) - logged)), ([], []), "events without a heading, headings without an event")
    context.note(f"{len(logged)} events")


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
