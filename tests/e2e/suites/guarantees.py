"""tests/guarantees.md names the tests of each guarantee."""

import re
from pathlib import Path

from harness.cases import Context, check, check_equal, load_all, test

ROOT = Path(__file__).resolve().parents[3]


@test()
def every_test_that_is_named_runs_for_each_commit(context: Context) -> None:
    table = (ROOT / "tests/guarantees.md").read_text().split("## Tests by guarantee")[1].split("\n## ")[0]
    named = {name for row in table.splitlines() if row.startswith("| ") for name in re.findall(r"`(\w+)`", row)}
    check(len(named) > 30, f"only {len(named)} tests are named")
    run = {case.name.split("/")[1] for case in load_all() if case.turns == 1 and not case.long_only}
    for path in ROOT.glob("tests/**/*_test.cpp"):
        run |= set(re.findall(r"^TEST(?:_\w+)?\(\w+,\s*(\w+)\)", path.read_text(), re.MULTILINE))
    check_equal(sorted(named - run), [], "named, and nowhere to be found, or not run for each commit")
