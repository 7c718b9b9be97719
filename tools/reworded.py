"""Finds the C++ files in which a change has touched only comments, string literals, names and the order of includes."""

import re
from pathlib import Path

from changes import git

TOKEN = re.compile(r'''//[^\n]*|/\*.*?\*/|#include[^\n]*|R"(\w*)\(.*?\)\1"|(?:"(?:\\.|[^"\\\n])*"\s*)+|\d[\w.']*|'(?:\\.|[^'\\\n])+'|\w+|\S''',
                   re.DOTALL)


def tokens(text: str) -> list[str]:
    """The code without includes and comments, except NOLINT comments. All string literals become the same token."""
    found = (match[0] for match in TOKEN.finditer(text))
    return ['""' if token.startswith(('"', 'R"')) else token for token in found
            if "NOLINT" in token or not token.startswith(("//", "/*", "#include"))]


def is_reworded(old: str, new: str) -> bool:
    """Whether the texts have the same tokens, apart from names that the new text introduces or no longer uses."""
    before, after = tokens(old), tokens(new)
    shared = set(before) & set(after)
    return len(before) == len(after) and all(a == b or (a.isidentifier() and b.isidentifier() and not {a, b} <= shared)
                                             for a, b in zip(before, after, strict=True))


def reworded_files(root: Path, base: str, changed: list[str]) -> set[str]:
    """The changed C++ files that were only reworded since the base. A file may also have been renamed."""
    renames = (line.split("\t") for line in git(root, "diff", "--name-status", "--diff-filter=R", "-M20%", base).splitlines())
    old_names = {new: old for _, old, new in renames}
    return {name for name in changed if name.endswith((".h", ".cpp")) and (root / name).exists()
            and is_reworded(git(root, "show", f"{base}:{old_names.get(name, name)}"), (root / name).read_text())}
