"""Finds the variable that keeps the state of a program from being read, and the line that sets it."""

import linecache
import re
from collections.abc import Iterable, Iterator
from typing import Any

from conclave.base.errors import Position
from conclave.systems.actors.checked_code import is_users
from conclave.systems.actors.frames import UnreadableState
from conclave.systems.programs.identity.fingerprint import Fingerprint
from conclave.systems.programs.process import ProgramProcess


def unreadable_variable(process: ProgramProcess) -> tuple[str, Position | None] | None:
    """Return the variable that is closest to an unreadable object; None if only a library holds it."""
    with process.entered():
        variables = process.inspector.variables(with_callables=True)
        distances = {name: _distance(process, value) for name, value in variables.items()}
        files = [vars(module).get("__file__") or "<" for module in process.modules.loaded.values()]

    # A variable may reach it only on a detour, through the globals of some class's methods.
    holders = {name: distance for name, distance in distances.items() if distance is not None}
    if not holders:
        return None
    name = min(holders, key=holders.__getitem__)
    return name, next(_assignments(name.rpartition(".")[2], filter(is_users, files)), None)


def _distance(process: ProgramProcess, value: Any) -> int | None:
    """Return how much a breadth-first walk from a value reads until it fails; None if it does not."""
    journal = process.modules.journal
    walk = Fingerprint(journal.shared, journal.readers, process.machine, ())
    try:
        walk.digest([value], [])
    except UnreadableState, RecursionError:
        return len(walk.tokens)
    return None


def _assignments(name: str, files: Iterable[str]) -> Iterator[Position]:
    """Yield the lines that give a variable or attribute of this name a value other than None."""
    assignment = re.compile(rf"\b{re.escape(name)}\s*(:[^=]+)?=\s*(?![=\s]|None\b)|\bas {re.escape(name)}\b")
    for file in dict.fromkeys(files):
        for number, line in enumerate(linecache.getlines(file), 1):
            if assignment.search(line):
                yield Position(file, number, 1)
