"""Write what was found into suite files, comments and layout kept, each file replaced at once."""

from __future__ import annotations

import contextlib
import fcntl
import os
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import tomlkit

from conclave.base.errors import UsageError
from conclave.base.replace_file import replace_file
from conclave.checking.engine import EXPLORER
from conclave.checking.suites.compare import (
    Checked,
    bounds_of,
    chances_of,
    dead_rules,
    lengths_of,
    properties_of,
    sizes_of,
)
from conclave.checking.suites.suite import UNTIL, Configuration, read_suite
from conclave.checking.suites.toml_editing import Place, put, put_names
from conclave.runs.claims import plain
from conclave.runs.verdict import Outcome, Run


def changes(checked: Sequence[Checked]) -> list[str]:
    """What recording would change, a line each; of reasons that are to be filled in, see ``unexplained``."""
    return [
        f"{one.configuration.suite.name}: {one.configuration.name}: {' '.join(place)}: {_shown(place, old, new)}"
        for one in checked
        for place, old, new in _changes(one)
        if new != ""
    ]


def unexplained(checked: Sequence[Checked]) -> list[str]:
    """For each configuration that recording leaves without a reason, the properties that need one, a line each."""
    lines = []
    for one in checked:
        names = [place[1] for place, _, new in _changes(one) if new == ""]
        if names:
            lines.append(f"{one.configuration.suite.name}: {one.configuration.name}: {', '.join(names)}")
    return lines


def is_recorded(checked: Checked) -> bool:
    """Whether recording makes it as expected, but for the reasons of violations."""
    return _complete(checked) is not None and not any(one.stays for one in checked.differences)


def unfinished(checked: Sequence[Checked]) -> list[str]:
    """The configurations of which nothing can be recorded, since they were not checked to the end, a line each."""
    return [f"{one.configuration.suite.name}: {one.configuration.name}" for one in checked if _complete(one) is None]


def record(checked: Sequence[Checked]) -> None:
    """Write the verdicts, the sizes and the lengths of counterexamples of all complete runs into their suites.

    What others have written meanwhile stays. What is newly violated gets an empty reason, which the suite asks for from
    then on. Raises ``UsageError`` for configurations that are another question by now; all others are recorded.
    """
    by_file: dict[Path, list[Checked]] = {}
    for one in checked:
        by_file.setdefault(one.configuration.suite, []).append(one)
    changed = [line for path, ones in by_file.items() for line in _record_in(path, ones)]
    if changed:
        raise UsageError(
            f"not recorded, since it has changed while it was checked: {', '.join(changed)}; check it again"
        )


def _record_in(path: Path, checked: Sequence[Checked]) -> list[str]:
    """Record in one suite; the configurations that have changed."""
    with locked(path):
        while True:
            before = path.read_bytes()
            now = {one.name: one for one in read_suite(path).configurations}
            current = [
                replace(one, configuration=now[one.configuration.name])
                for one in checked
                if _question(one.configuration) == _question(now.get(one.configuration.name))
            ]
            text = before.decode("utf-8-sig")
            line_end = next((end for end in ("\r\n", "\n", "\r") if end in text), "\n")
            document = tomlkit.parse(re.sub("\r\n?", "\n", text))
            _change(document, current, now.values())
            after = tomlkit.dumps(document).replace("\n", line_end).encode()
            if path.read_bytes() != before:  # an editor has saved it, which heeds no lock
                continue
            if any(True for one in current for _ in _changes(one)):
                replace_file(path, after)
            recorded = {one.configuration.name for one in current}
            return [f"{path}: {one.configuration.name}" for one in checked if one.configuration.name not in recorded]


def _question(configuration: Configuration | None) -> Any:
    """What a configuration asks; the rest of it says what is expected."""
    if configuration is None:
        return None
    return configuration.model, configuration.parameters, configuration.engine, (configuration.chances or {}).get(UNTIL)


def _change(document: Any, checked: Sequence[Checked], configurations: Collection[Configuration]) -> None:
    """Put what was found into a suite. configurations: all that it has, as it says them."""
    entries = document["configuration"]
    for one in checked:
        for place, _, new in _changes(one):
            if place in (("never",), ("properties",)):
                put_names(entries[one.configuration.index], place[0], new or ())
            elif place != ("vacuous",):
                put(entries[one.configuration.index], place, new)
    vacuous = {one.index: {*one.vacuous} for one in configurations}
    for one in checked:
        run = _complete(one)
        if run is not None:
            vacuous[one.configuration.index] = {*_vacuous(one.configuration, run)}
    in_all = [name for name in document.get("vacuous", []) if all(plain(name) in own for own in vacuous.values())]
    if len(in_all) < len(document.get("vacuous", [])):
        put_names(document, "vacuous", in_all)
    for index, names in vacuous.items():
        own = {*map(plain, entries[index].get("vacuous", []))}
        wanted = names - {*map(plain, in_all)} | names & own
        if wanted != own:
            put_names(entries[index], "vacuous", sorted(wanted))


def _complete(one: Checked) -> Run | None:
    """The run, if all of it may be recorded."""
    run = one.run
    if run is None or one.interrupted:
        return None
    is_complete = run.figures.complete if run.figures is not None else one.configuration.engine != EXPLORER
    return run if is_complete else None


def _changes(one: Checked) -> Iterator[tuple[Place, Any, Any]]:
    """Each place with what stands there and what is to, None for nothing."""
    run = _complete(one)
    if run is not None:
        old, new = _recorded(one.configuration), _found(one.configuration, run)
        for place in {**new, **old}:
            if old.get(place) != new.get(place):
                yield place, old.get(place), new.get(place)


def _recorded(configuration: Configuration) -> dict[Place, Any]:
    return _places(
        {name: outcome.value for name, outcome in configuration.expect.items() if outcome is not Outcome.HOLDS},
        configuration.because,
        configuration.properties,
        configuration.never,
        configuration.vacuous,
        configuration.sizes,
        configuration.counterexamples,
        configuration.bounds or {},
        configuration.chances or {},
    )


def _found(configuration: Configuration, run: Run) -> dict[Place, Any]:
    outcomes = {
        one.property: one.outcome if one.is_final else configuration.expected(one.property) for one in run.verdicts
    }
    because = dict(configuration.because)
    for name, outcome in outcomes.items():
        if outcome is Outcome.HOLDS and configuration.expected(name) is not Outcome.HOLDS:
            because.pop(name, None)
        elif outcome is not Outcome.HOLDS and configuration.expected(name) is Outcome.HOLDS:
            because.setdefault(name, "")
    return _places(
        {name: outcome.value for name, outcome in outcomes.items() if outcome is not Outcome.HOLDS},
        because,
        properties_of(run),
        dead_rules(run),
        _vacuous(configuration, run),
        sizes_of(run),
        lengths_of(run),
        bounds_of(run) or configuration.bounds or {},
        (configuration.chances or {}) if run.chances is None else chances_of(configuration, run),
    )


def _vacuous(configuration: Configuration, run: Run) -> list[str]:
    """The properties that hold vacuously, and those of which this is expected and that nothing contradicts."""
    contradicted = {one.property for one in run.verdicts if one.outcome is Outcome.HOLDS and not one.vacuous}
    return [
        *(one.property for one in run.verdicts if one.vacuous),
        *(name for name in configuration.vacuous if name not in contradicted),
    ]


def _places(
    expect: dict[str, str],
    because: dict[str, str],
    properties: Sequence[str],
    never: Sequence[str],
    vacuous: Sequence[str],
    sizes: dict[str, int],
    counterexamples: dict[str, int],
    bounds: dict[str, list[int | str]],
    chances: dict[str, str],
) -> dict[Place, Any]:
    """The places of all that is recorded, in the order in which it is written."""
    named = {"properties": properties, "never": never, "vacuous": vacuous}
    lists: dict[Place, Any] = {(key,): sorted({*names}) for key, names in named.items() if names}
    return {
        **_in_table("expect", expect),
        **_in_table("because", because),
        **lists,
        **{(size,): number for size, number in sizes.items()},
        **_in_table("counterexamples", counterexamples),
        **_in_table("bounds", bounds),
        **_in_table("chances", chances),
    }


def _in_table(key: str, table: Mapping[str, Any]) -> dict[Place, Any]:
    return {(key, name): value for name, value in table.items()}


def _shown(place: Place, old: Any, new: Any) -> str:
    nothing = Outcome.HOLDS.value if place[0] == "expect" else "nothing"
    return " -> ".join(
        nothing if value is None else ", ".join(value) if place == ("properties",) else str(value)
        for value in (old, new)
    )


@contextlib.contextmanager
def locked(path: Path) -> Iterator[None]:
    """Wait until no other process is in such a block for this file. It may be replaced meanwhile, by any of them.

    Where the file system has no locks, this does not wait. Raises ``OSError`` where the file cannot be opened.
    """
    while True:
        with path.open("rb") as file:
            with contextlib.suppress(OSError):
                fcntl.flock(file, fcntl.LOCK_EX)
            if not os.path.samestat(os.fstat(file.fileno()), path.stat()):
                continue  # the lock is on a file that has been replaced
            yield
            return
