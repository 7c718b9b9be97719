"""The man pages agree with the --help output of the programs.

After a change of a command of esctl: ESC_UPDATE_MANUAL=1 tests/e2e/run --filter man_pages/
"""

import os
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from harness.cases import Context, check, check_equal, test
from harness.programs import ROOT
from harness.server import run_to_end

PAGES = ROOT / "docs/man"
OPTION = re.compile(r"(?<![\w-])--?[a-zA-Z][\w-]*")
# A line of the section COMMANDS that begins with a command in bold.
SYNOPSIS = re.compile(r"^\*\*([a-z][a-z -]*)\*\*.*$", re.MULTILINE)


@dataclass(frozen=True)
class Entry:
    """An argument, option or subcommand in the help, such as: -p,--partition INT ...  Apply only to this partition"""

    name: str
    value: str
    description: str


@dataclass(frozen=True)
class Command:
    name: str
    usage: list[str]  # the words after [OPTIONS]
    arguments: list[Entry]
    options: list[Entry]


def entries(text: str, title: str) -> list[Entry]:
    """Parses one section of CLI11's help, which starts all descriptions in the same column."""
    first_option = re.search(r"^  -h,--help +", text, re.MULTILINE)
    assert first_option, f"no --help in: {text}"
    column = len(first_option[0])
    section = re.search(rf"^{title}:\n((?:  .*\n)+)", text, re.MULTILINE)
    found = []
    for line, next_line in re.findall(r"^(  \S.*)\n(   .*)?", section[1] if section else "", re.MULTILINE):
        head, description = (line, next_line) if next_line else (line[:column], line[column:])
        name, _, value = head.strip().partition(" ")
        found.append(Entry(name, value, description.strip()))
    return found


def commands(program: Path, *words: str) -> Iterator[Command]:
    """Yields a command and all commands below it. The program itself has an empty name."""
    code, text, errors = run_to_end(program, *words, "--help")
    check_equal(code, 0, f"{program.name} {' '.join(words)} --help: {errors}")
    usage = text.split("[OPTIONS]")[1].split("\n")[0].split()
    yield Command(" ".join(words), usage, entries(text, "Positionals"), entries(text, "Options"))
    for subcommand in entries(text, "Subcommands"):
        yield from commands(program, *words, subcommand.name)


def placeholder(entry: Entry) -> str:
    """Renders the value of an argument or option. The result is empty for a flag."""
    if choices := re.search(r":\{(.*?)\}", entry.value):
        return "|".join(f"**{choice}**" for choice in choices[1].split(","))
    kind = re.sub(r"=[a-z\d].*|:(U?INT|FLOAT)$", "", entry.value.split(" ")[0])  # without the default and the range
    if kind in ("", "Needs:", "Excludes:"):
        return ""
    if "|" in kind:
        return "|".join(f"**{choice}**" for choice in kind.split("|"))
    if kind in ("TEXT", "INT", "UINT", "FLOAT"):
        is_option = entry.name.startswith("-")
        kind = entry.name if not is_option else entry.name.split("-")[-1].upper() if kind == "TEXT" else "N"
    return re.sub(r"[A-Z][A-Z:=-]*", r"*\g<0>*", kind)


def synopsis(command: Command) -> str:
    parts = [f"**{command.name}**"]
    parts += [word.replace(argument.name, placeholder(argument)) for word, argument in zip(command.usage, command.arguments, strict=False)]
    for option in command.options:
        # The help lists an argument that also has an option name twice.
        if option.name == "-h,--help" or any(option.description == argument.description for argument in command.arguments):
            continue
        text = f"{'|'.join(f'**{name}**' for name in option.name.split(','))} {placeholder(option)}".strip()
        repeats = "..." in option.value.split() or "may be repeated" in option.description
        parts.append((text if "REQUIRED" in option.value else f"[{text}]") + ("..." if repeats else ""))
    return " ".join(parts)


def option_names(found: list[Command]) -> set[str]:
    return {name for command in found for option in command.options for name in OPTION.findall(option.name)}


@test()
def esctl_has_the_synopsis_of_every_command(context: Context) -> None:
    found = list(commands(context.esctl))
    wanted = {command.name: synopsis(command) for command in found if "SUBCOMMAND" not in command.usage}
    page = PAGES / "esctl.1.md"
    before, section, after = re.split(r"(?s)(?<=\n# COMMANDS\n)(.*?)(?=\n# )", page.read_text())
    check_equal(sorted(SYNOPSIS.findall(section)), sorted(wanted), "the commands of the page; write a paragraph for each new command")
    if "ESC_UPDATE_MANUAL" in os.environ:
        section = SYNOPSIS.sub(lambda line: wanted[line[1]], section)
        page.write_text(before + section + after)
    for line in SYNOPSIS.finditer(section):
        check_equal(line[0], wanted[line[1]], "a synopsis is out of date; run again with ESC_UPDATE_MANUAL=1")
    shared = option_names([command for command in found if command.name not in wanted])
    check_equal(sorted(shared - set(OPTION.findall(before + after))), [], "options of several commands that the page does not describe")


def check_options(program: Path, page: str) -> None:
    offered = option_names(list(commands(program)))
    check(len(offered) > 20, f"only {len(offered)} options were found")
    named = set(OPTION.findall((PAGES / page).read_text()))
    check_equal((sorted(offered - named), sorted(named - offered)), ([], []), f"options that only the help has, and that only {page} has")


@test()
def escd_has_the_options_of_its_page(context: Context) -> None:
    check_options(context.escd, "escd.8.md")


@test()
def esc_bench_has_the_options_of_its_page(context: Context) -> None:
    check_options(context.program("esc-bench"), "esc-bench.1.md")
