"""A count agrees with its noun: "1 state", "2 states"."""

import ast
import re
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

import pytest

import conclave
from conclave.base.numerals import in_units

PACKAGE = Path(conclave.__file__).parent

COUNTED = re.compile(
    r" (?:initial |reachable |random |further )?"
    r"(?:state|step|transition|node|edge|obligation|configuration|mutant|verdict|round|element|member|line)s\b"
    r"(?! down\b)"  # in "a leader steps down", the word is a verb
)

ABOVE_ONE = {"hints/growth_text.py": "len(names) - 6"}
"""Counts that the code around them keeps above one."""


def fixed_plurals(source: str) -> Iterator[str]:
    """Yield the values in f-strings that a plural noun follows, apart from constants."""
    for node in ast.walk(ast.parse(source)):
        if not isinstance(node, ast.JoinedStr):
            continue

        for value, text in pairwise(node.values):
            if isinstance(value, ast.FormattedValue) and isinstance(text, ast.Constant) and COUNTED.match(text.value):
                count = ast.unparse(value.value)
                if not re.search(r"[A-Z]{3}", count):
                    yield count


def test_no_message_puts_a_fixed_plural_after_a_count() -> None:
    found = []
    for path in PACKAGE.rglob("*.py"):
        source = path.read_text("utf-8")
        name = path.relative_to(PACKAGE).as_posix()
        if re.search(r"\}" + COUNTED.pattern, source):
            found += [(name, count) for count in fixed_plurals(source) if count != ABOVE_ONE.get(name)]

    assert found == [], "write plural(count, noun)"


@pytest.mark.parametrize(
    ("number", "unit", "text"),
    [(1, "rounds", "1 round"), (2, "rounds", "2 rounds"), (1, "time", "1 time"), (1, "retries", "1 of the retries")],
)
def test_units_that_a_model_names(number: int, unit: str, text: str) -> None:
    assert in_units(number, unit) == text
