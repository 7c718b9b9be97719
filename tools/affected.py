"""Finds the programs and unit tests that a change can affect, from the dependencies that ninja recorded in a finished build."""

import json
import os
import re
import subprocess
from pathlib import Path

# A change to one of these files can alter any program, although no compiler reads the file.
BUILD_FILES = re.compile(r"(^|/)meson(\.build|_options\.txt)$|^tools/(build|precompiled\.h|sanitizer_ignorelist\.txt)$|^tuning/|\.in$")


class Affected:
    def __init__(self, root: Path, build: Path, changed: list[str]) -> None:
        self.root, self.build, self.changed = root, build, changed
        self.everything = any(BUILD_FILES.search(name) for name in changed)
        self.paths = {str(root / name) for name in changed}
        # `ninja -t deps` prints each output, and below it the files that its compiler has read.
        blocks = (block.strip().splitlines() for block in self.output("ninja", "-t", "deps").split("\n\n") if block.strip())
        self.objects = {lines[0].split(":")[0] for lines in blocks if any(self.is_changed(line.strip()) for line in lines[1:])}

    def output(self, *command: str) -> str:
        return subprocess.run(command, cwd=self.build, capture_output=True, text=True, check=True).stdout

    def is_changed(self, path: str) -> bool:
        return os.path.normpath(self.build / path) in self.paths

    def program(self, target: str) -> bool:
        """True if the program links an object that was compiled from a changed file."""
        return self.everything or not self.objects.isdisjoint(self.output("ninja", "-t", "inputs", target).splitlines())

    def data_of(self, directory: Path) -> bool:
        """True if a file in this test directory has changed, or a page or data file whose name one of its sources contains."""
        text = "".join(path.read_text() for path in directory.glob("*.cpp"))
        return any(directory in (self.root / name).parents or (not name.endswith((".cpp", ".h")) and Path(name).name in text)
                   for name in self.changed)

    def unit_tests(self) -> list[str]:
        """The names for `meson test`. A test that is a script is always among them, because ninja does not know what it reads."""
        names = []
        for test in json.loads((self.build / "meson-info" / "intro-tests.json").read_text()):
            program = Path(test["cmd"][0])
            if (self.build not in program.parents or self.program(str(program.relative_to(self.build)))
                    or self.data_of(self.root / "tests" / program.name.removeprefix("test_"))):
                names.append(test["name"])
        return names
