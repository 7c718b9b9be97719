#!/usr/bin/env python3
"""tools/check finds the changed files, and the seeds, programs and tests that follow from them."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import changes
from affected import Affected
from check_tidy import sources_for
from reworded import is_reworded

sys.path.append(str(changes.ROOT / "tests" / "e2e"))
from harness.changed_tests import changed_lines

HOUR = 3600


class InDirectory(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = Path(directory.name).resolve()

    def write(self, files: dict[str, str]) -> None:
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)


class History(InDirectory):
    def git(self, *arguments: str, hour: int = 0) -> None:
        time = f"{1_700_000_000 + hour * HOUR} +0000"
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false", *arguments],
                       cwd=self.root, env={**os.environ, "GIT_COMMITTER_DATE": time}, capture_output=True, check=True)

    def commit(self, name: str, hour: int) -> str:
        if not (self.root / ".git").exists():
            self.git("init", "--initial-branch=main")
        self.write({name: str(hour)})
        self.git("add", name)
        self.git("commit", "-m", name, hour=hour)
        return changes.commit_named("HEAD", self.root)

    def changed(self) -> list[str]:
        return changes.changed_files(changes.merge_base(self.root), self.root)

    def test_a_branch_has_all_its_commits_and_its_uncommitted_files(self) -> None:
        self.commit("old", 0)
        self.git("switch", "-c", "work")
        self.commit("first", 1)
        self.commit("second one", 100)
        self.write({"untracked": ""})
        self.assertEqual(self.changed(), ["first", "second one", "untracked"])

    def test_main_has_the_commits_that_are_not_pushed(self) -> None:
        self.git("update-ref", "refs/remotes/origin/main", self.commit("pushed", 0))
        self.commit("first", 1)
        self.commit("second", 100)
        self.assertEqual(self.changed(), ["first", "second"])

    def test_the_tip_of_main_has_the_commits_of_the_last_four_hours(self) -> None:
        for name, hour in (("oldest", 0), ("old", 5), ("recent", 7), ("newest", 10)):
            self.commit(name, hour)
        self.assertEqual(self.changed(), ["newest", "recent"])

    def test_only_cpp_sources_draw_new_seeds(self) -> None:
        def digest_after(name: str) -> str:
            self.write({name: "text"})
            return changes.source_digest.__wrapped__(self.root)
        first = digest_after("src/io/file.cpp")
        self.assertEqual({digest_after(name) for name in ("docs/page.md", "src/io/README.md", "tests/io/file_test.cpp")}, {first})
        self.assertEqual(len({first, digest_after("include/esc/io/file.h"), digest_after("tools/escsim/host.cpp")}), 3)


class Programs(InDirectory):
    def test_a_change_selects_the_tests_that_are_built_from_it_or_read_it(self) -> None:
        self.write({"src/low.h": "", "src/low.cpp": '#include "low.h"\n', "src/high.cpp": "", "tests/high/high_test.cpp": '// "page.md"\n'})
        tests = [{"name": name, "cmd": [str(self.root / "build" / f"test_{name}")]} for name in ("low", "high")]
        self.write({"build/meson-info/intro-tests.json": json.dumps([*tests, {"name": "script", "cmd": ["/usr/bin/python3"]}]),
                    "build/build.ninja": "rule compile\n  command = g++ -MD -MF $out.d -c $in -o $out\n  depfile = $out.d\n  deps = gcc\n"
                                         "rule link\n  command = touch $out\n"
                                         "root = ..\nbuild low.o: compile $root/src/low.cpp\nbuild high.o: compile $root/src/high.cpp\n"
                                         "build test_low: link low.o\nbuild test_high: link high.o low.o\n"})
        subprocess.run(["ninja"], cwd=self.root / "build", capture_output=True, check=True)
        for name, selected in {"src/low.h": ["low", "high"], "src/high.cpp": ["high"], "tests/low/golden.txt": ["low"],
                               "docs/page.md": ["high"], "docs/other.md": [], "src/meson.build": ["low", "high"]}.items():
            self.assertEqual(Affected(self.root, self.root / "build", [name]).unit_tests(), [*selected, "script"], name)

    def test_clang_tidy_sees_a_changed_header_through_a_source_that_includes_it(self) -> None:
        self.write({"include/esc/deep.h": "", "src/near.h": '#include "esc/deep.h"\n', "src/a.cpp": "", "src/b.cpp": '#include "near.h"\n',
                    "src/c.cpp": '#include "near.h"\n'})
        compiled = ["src/a.cpp", "src/b.cpp", "src/c.cpp"]
        self.assertEqual(sources_for(self.root, ["include/esc/deep.h", "src/a.cpp", "src/gone.h"], compiled), ["src/a.cpp", "src/b.cpp"])
        self.assertEqual(sources_for(self.root, ["include/esc/deep.h", "src/c.cpp"], compiled), ["src/c.cpp"])


class Rewording(unittest.TestCase):
    CODE = 'int sum(int a, int b) {  // adds\n  log("a // b");\n  return a + b + 1;\n}\n'

    def test_comments_strings_and_new_names_are_wording(self) -> None:
        for old, new in (("adds", "returns the sum"), ('"a // b"', '"two "\n"parts"'), ("sum", "total")):
            self.assertTrue(is_reworded(self.CODE, self.CODE.replace(old, new)), new)

    def test_operators_numbers_other_variables_and_suppressions_are_code(self) -> None:
        for old, new in (("a + b", "a - b"), ("1", "2"), ("a + b", "a + a"), ("adds", "NOLINT"), ('b");', 'b", a);')):
            self.assertFalse(is_reworded(self.CODE, self.CODE.replace(old, new)), new)
        self.assertFalse(is_reworded("", self.CODE))


class EndToEndTests(unittest.TestCase):
    SUITE = "LIMIT = 1\ndef helper(): return LIMIT\n@test()\ndef first(): helper()\n@test()\ndef second(): pass\n"

    def test_a_test_changes_with_its_body_and_with_the_names_that_it_uses(self) -> None:
        self.assertEqual(changed_lines(self.SUITE, self.SUITE.replace("pass", "return")), {5, 6})
        self.assertEqual(changed_lines(self.SUITE, self.SUITE.replace("= 1", "= 2")), {1, 2, 3, 4})
        self.assertEqual(changed_lines(self.SUITE, self.SUITE.replace("pass", "pass  # a comment")), set())
        self.assertEqual(changed_lines("", self.SUITE), {1, 2, 3, 4, 5, 6})


if __name__ == "__main__":
    unittest.main()
