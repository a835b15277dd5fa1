"""Suite files: the configurations of a model, what is expected of each property, and the recorded sizes.

A suite is a TOML file::

    model = "bully"                       # a shipped name, or a path relative to the file
    vacuous = ["validity"]                # properties that say nothing in any of the configurations

    [[configuration]]
    name = "one crash"
    parameters = { n = 3, crashes = 1 }
    expect = { uniqueness = "violated" }  # all other properties are expected to hold
    because = { uniqueness = "…" }        # why; an empty reason fails until it is filled in
    never = ["trust_again"]               # rules that are expected never to be enabled
    large = true                          # only on request
    engine = "bdd"                        # where the states are too many to be listed; there are no sizes then
    properties = ["uniqueness"]           # those that were checked: one that is lost is a difference
    states = 150                          # recorded sizes; --record writes them, and all else that is found
    counterexamples = { uniqueness = 9 }  # recorded lengths of shortest counterexamples
    bounds = { messages = [3, 6] }        # fewest and most until a leader is agreed on; {} asks --record to count
    chances = { rounds = "8/3" }          # what is likely, see conclave chance; {} asks --record to find out
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError
from conclave.checking.suites.toml_values import flag, names, number, read_toml, table_in, text
from conclave.runs.claims import plain
from conclave.runs.verdict import WHAT, Outcome
from conclave.runs.words import printable

SIZES = ("states", "transitions", "depth", "terminal")
"""What is recorded of a state space."""

UNTIL = "until"
"""Among chances: the name of the method that says whether has come what they are about."""

_KEYS = {
    "name",
    "parameters",
    "expect",
    "because",
    "never",
    "properties",
    "large",
    "engine",
    "vacuous",
    "counterexamples",
    "bounds",
    "chances",
    *SIZES,
}


@dataclass(frozen=True)
class Configuration:
    """One entry of a suite. ``sizes``: the recorded ones."""

    suite: Path
    index: int
    model: str
    name: str
    parameters: dict[str, Any]
    expect: dict[str, Outcome]
    because: dict[str, str]
    never: tuple[str, ...]
    large: bool
    sizes: dict[str, int]
    counterexamples: dict[str, int]
    vacuous: tuple[str, ...] = ()
    """Properties that are expected to hold for an empty reason."""
    bounds: dict[str, list[int | str]] | None = None
    """The recorded fewest and most of ``WHAT``; None where they are not to be counted."""
    chances: dict[str, str] | None = None
    """The recorded probability and averages; under ``UNTIL`` what is to come, if no leader; None if nobody asks."""
    properties: tuple[str, ...] = ()
    """Those that were checked when it was recorded."""
    engine: str = "explorer"

    @property
    def line(self) -> int:
        """Where it begins in its suite, from 1; the first line if that cannot be told."""
        with suppress(OSError, UnicodeError, IndexError):
            lines = self.suite.read_text("utf-8-sig").splitlines()
            return [k for k, line in enumerate(lines, 1) if re.match(r"\s*\[\[\s*configuration\s*\]\]", line)][
                self.index
            ]
        return 1

    def expected(self, name: str) -> Outcome:
        """What is expected of a property."""
        return self.expect.get(name, Outcome.HOLDS)


@dataclass(frozen=True)
class Suite:
    """A suite file."""

    path: Path
    model: str
    configurations: tuple[Configuration, ...]


def suite_files() -> list[Path]:
    """The shipped suites, in order of name."""
    from conclave import specs

    return sorted(Path(next(iter(specs.__path__))).glob("*.toml"))


def suites_in(folder: Path) -> list[Path]:
    """The suites in a folder, in order of name: files that are about a model."""
    return list(filter(is_suite, sorted(folder.glob("*.toml"))))


def is_suite(file: Path) -> bool:
    """Whether a TOML file names a model and has configurations."""
    return bool(_ABOUT_A_MODEL.search(file.read_text("utf-8-sig", "replace")))


_ABOUT_A_MODEL = re.compile(r"^\s*model\s*=.*^\s*(\[\[\s*configuration\s*\]\]|configuration\s*=)", re.S | re.M)


def find_suite(name: str) -> Path:
    """The suite file that ``name`` stands for: a path, or the name of a shipped suite; raises ``UsageError``."""
    path = Path(name)
    if path.suffix.lower() == ".toml":
        if not path.is_file():
            raise UsageError(f"there is no suite file {name}")
        return path
    if path.suffix == ".py":
        raise UsageError(f"{name} is a model, not a suite: conclave run {name} checks it")
    if path.is_dir():
        raise UsageError(f"{name} is a folder, not a suite; conclave check {name} checks the suites in it")
    known = {file.stem: file for file in suite_files()}
    if name not in known:
        shipped = ", ".join(known)
        raise UsageError(
            f"there is no suite {name or repr(name)}; shipped are {shipped}; a suite of your own is a .toml file"
        )
    return known[name]


def read_suite(path: Path) -> Suite:
    """The suite in a file; raises ``UsageError`` with the place where it is not one."""
    table = read_toml(path)
    model = table.get("model")
    if not isinstance(model, str):
        raise UsageError(f'{path}: say which model it is about: model = "bully"')
    if re.search(r"\.py(:[^/]*)?$", model):
        model = str(path.parent / model)
    entries = table.get("configuration")
    unknown = set(table) - {"model", "configuration", "vacuous"}
    if unknown or not isinstance(entries, list) or not entries:
        extra = f"{', '.join(sorted(unknown))} means nothing here; " if unknown else ""
        raise UsageError(f"{path}: {extra}a suite has a model and one or more [[configuration]] tables")
    vacuous = names(table, "vacuous", str(path))
    found = tuple(_configuration(path, k, model, entry, vacuous) for k, entry in enumerate(entries))
    for name, count in Counter(one.name for one in found).items():
        if count > 1:
            raise UsageError(f"{path}: two configurations are called {name!r}")
    return Suite(path, model, found)


def _configuration(path: Path, index: int, model: str, entry: Any, vacuous: Sequence[str]) -> Configuration:
    place = f"{path}: configuration {index + 1}"
    if not isinstance(entry, dict):
        raise UsageError(f"{place} is no table: write [[configuration]]")
    unknown = set(entry) - _KEYS
    if unknown:
        raise UsageError(f"{place}: unknown key {', '.join(sorted(unknown))}; known are {', '.join(sorted(_KEYS))}")
    name = text(entry.get("name", f"configuration {index + 1}"), "name", place)
    if not name.strip() or "\n" in name or printable(name) != name:
        raise UsageError(f"{place}: name = {name!r}; a name is one line of printable characters")
    expect = {}
    for key, word in table_in(entry, "expect", place).items():
        try:
            expect[plain(key)] = Outcome(word)
        except ValueError:
            words = ", ".join(f'"{outcome.value}"' for outcome in Outcome)
            raise UsageError(f"{place}: {key} = {word!r}; an expectation is one of {words}") from None
    return Configuration(
        path,
        index,
        model,
        name,
        table_in(entry, "parameters", place),
        expect,
        {plain(key): text(value, key, place) for key, value in table_in(entry, "because", place).items()},
        names(entry, "never", place),
        flag(entry, "large", place),
        {key: number(entry[key], key, place) for key in SIZES if key in entry},
        {plain(key): number(value, key, place) for key, value in table_in(entry, "counterexamples", place).items()},
        (*map(plain, vacuous), *map(plain, names(entry, "vacuous", place))),
        _bounds(entry, place),
        {key: str(value) for key, value in table_in(entry, "chances", place).items()} if "chances" in entry else None,
        tuple(map(plain, names(entry, "properties", place))),
        _engine(entry, place),
    )


def _engine(entry: dict[str, Any], place: str) -> str:
    engine = text(entry.get("engine", "explorer"), "engine", place)
    if engine not in ("explorer", "bdd"):
        raise UsageError(f'{place}: engine = {engine!r}; a suite takes "explorer" or "bdd"')
    counted = sorted(entry.keys() & {*SIZES, "never", "bounds", "chances"})
    if engine != "explorer" and counted:
        raise UsageError(f"{place}: only the explorer finds {', '.join(counted)}; remove that, or engine = {engine!r}")
    return engine


def _bounds(entry: dict[str, Any], place: str) -> dict[str, list[int | str]] | None:
    if "bounds" not in entry:
        return None
    table = {plain(what): pair for what, pair in table_in(entry, "bounds", place).items()}
    for what, pair in table.items():
        fits = isinstance(pair, list) and len(pair) == 2 and all(isinstance(end, int | str) for end in pair)
        if what not in WHAT or not fits:
            raise UsageError(
                f"{place}: bounds are the fewest and the most: bounds = {{ messages = [3, 6], steps = [4, 9] }}; "
                'in place of a number "unbounded" or "no such run"'
            )
    return table
