"""Finds the tests that are new or changed since a commit, for tests/e2e/run --changed-since."""

import ast
import sys
from functools import cache
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[3] / "tools"))
from changes import ROOT, git, source_digest

__all__ = ["changed_lines", "is_changed", "source_digest"]


def defined_by(statement: ast.stmt) -> set[str]:
    if isinstance(statement, ast.FunctionDef | ast.ClassDef):
        return {statement.name}
    return {node.id for node in ast.walk(statement) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}


def changed_lines(old: str, new: str) -> set[int]:
    """The lines of the top-level statements that differ from the old text, or that use a name which such a statement defines.

    Comments and layout do not count.
    """
    known = {ast.dump(statement) for statement in ast.parse(old).body}
    statements = ast.parse(new).body
    changed = [statement for statement in statements if ast.dump(statement) not in known]
    for statement in changed:   # the list grows meanwhile
        names = defined_by(statement)
        changed += [user for user in statements
                    if user not in changed and any(isinstance(node, ast.Name) and node.id in names for node in ast.walk(user))]
    return {line for statement in changed
            for line in range(min(node.lineno for node in ast.walk(statement) if hasattr(node, "lineno")), (statement.end_lineno or 0) + 1)}


@cache
def changed_in(file: Path, base: str) -> set[int]:
    return changed_lines(git(ROOT, "show", f"{base}:{file.relative_to(ROOT)}"), file.read_text())


def is_changed(file: Path, line: int, base: str) -> bool:
    return line in changed_in(file, base)
