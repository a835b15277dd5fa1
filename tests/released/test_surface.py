"""What a release offers goes on working: its ``surface.txt`` has it, a line each. None of them may go.

A name that should go stays as an alias whose documentation says what took its place.
"""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.quick

HERE = Path(__file__).parent

RESPELLED_DEFAULTS = {
    ("import check", "engine", " explorer"): " auto",
    ("import Network", "capacity", " 1"): " None",
}
"""Defaults that a release showed, and how the signature shows what leaving out the argument means."""


def parameters(line: str) -> tuple[str, list[str], dict[str, str | None]]:
    """A callable's name, its positional parameters, and each parameter with its default, None where it has none."""
    name, _, rest = line.partition("(")
    depth, parts = 1, [""]
    for sign in rest:
        depth += (sign in "([{") - (sign in ")]}")
        if not depth:
            break
        if sign == "," and depth == 1:
            parts.append("")
        else:
            parts[-1] += sign
    defaults: dict[str, str | None] = {}
    positional: list[str] = []
    is_positional = True
    for part in filter(None, map(str.strip, parts)):
        named = re.match(r"(\**\w*)[^=]*(?:=(.*))?", part)
        assert named, part
        is_positional &= not named[1].startswith("*")
        if is_positional:
            positional.append(named[1])
        if named[1] != "*":
            defaults[named[1]] = named[2]
    return name, positional, defaults


def goes_on(old: str, new: str) -> bool:
    """Whether who relies on the old line can rely on the new one: choices and optional parameters may be added."""
    choices = [re.fullmatch(r"(command .*)\{(.*)\}", line) for line in (old, new)]
    if choices[0] and choices[1]:
        return choices[0][1] == choices[1][1] and {*choices[0][2].split(",")} <= {*choices[1][2].split(",")}
    if "(" not in old or "(" not in new:
        return False
    (name, positional, defaults), (new_name, new_positional, new_defaults) = parameters(old), parameters(new)
    defaults = {one: RESPELLED_DEFAULTS.get((name, one, default or ""), default) for one, default in defaults.items()}
    added = {one: default for one, default in new_defaults.items() if one not in defaults}
    return (
        name == new_name
        and new_positional[: len(positional)] == positional
        and all(one in new_defaults and default in (None, new_defaults[one]) for one, default in defaults.items())
        and all(default is not None or one.startswith("*") for one, default in added.items())
    )


def broken(old: set[str], new: set[str]) -> list[str]:
    """The old lines that no new one stands for."""
    return sorted(line for line in old - new if not any(goes_on(line, other) for other in new - old))


def test_all_that_was_released_goes_on_working() -> None:
    done = subprocess.run([sys.executable, HERE / "surface.py"], capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    offered = set(done.stdout.splitlines())
    releases = {path.parent.name: set(path.read_text().splitlines()) for path in HERE.glob("*/surface.txt")}
    assert len(releases) >= 2
    assert {name: gone for name, lines in releases.items() if (gone := broken(lines, offered))} == {}


@pytest.mark.parametrize(
    ("old", "new", "is_fine"),
    [
        ("import f(a: int, *, b: str = x) -> None", "import f(a: float, c: int = 1, *, b: str = x, d: int = 2)", True),
        ("import f(a: int)", "import f(a: int, b: int)", False),
        ("import f(a: int)", "import f(a: int = 1)", True),
        ("import f(a: int, b: int = 0)", "import f(b: int = 0, a: int)", False),
        ("import f(a: dict[int, str] = {})", "import f(a: dict[int, str] = 1)", False),
        ("import Network(capacity: Bound = 1)", "import Network(capacity: Bound = None)", True),
        ("import Fifo(capacity: Bound = 1)", "import Fifo(capacity: Bound = None)", False),
        ("import f(a)", "import f(b)", False),
        ("import f(a)", "import f", False),
        ("command run --engine {a,b}", "command run --engine {b,c,a}", True),
        ("command run --engine {a,b}", "command run --engine {a,c}", False),
        ("command run --seed K", "command run --seed", False),
    ],
)
def test_what_may_be_added(old: str, new: str, is_fine: bool) -> None:
    assert broken({old}, {new}) == ([] if is_fine else [old])
