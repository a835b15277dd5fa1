"""Which lines of the author's Python ran in each step of a trace, and the text of the methods they stand in."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Sequence
from contextlib import nullcontext
from dataclasses import dataclass
from functools import lru_cache, partial
from types import CodeType, FrameType
from typing import Any

from conclave.actors.actor import Actor
from conclave.actors.replay import classes_of, ready_for
from conclave.base.errors import Position
from conclave.language.model import Action, Model
from conclave.language.tables import has_tables
from conclave.runs.interpreter import Interpreter
from conclave.runs.trace import Trace, TraceStep
from conclave.runs.words import place_words


@dataclass(frozen=True)
class MethodSource:
    """The source of a method: its name, file, number of its first line, and its lines, without common indentation."""

    name: str
    file: str
    first: int
    lines: tuple[str, ...]

    @property
    def place(self) -> str:
        """Where it stands, briefly."""
        return place_words(Position(self.file, self.first, 1))


@dataclass(frozen=True)
class Ran:
    """The lines of one method that ran in a step, by their numbers in the file."""

    method: MethodSource
    lines: frozenset[int]


class SourceLines:
    """Runs steps once more, with an eye on the lines of the model."""

    def __init__(self, model: Model) -> None:
        self._interpreter = Interpreter(model)
        self._methods = _methods_of(classes_of(model) if has_tables(model) else [type(model)])

    def of_trace(self, trace: Trace) -> list[tuple[Ran, ...]]:
        """For each step of the trace, the methods that ran, in the order in which they were entered."""
        return [self.of_step(step) for step in trace]

    def of_step(self, step: TraceStep) -> tuple[Ran, ...]:
        """The methods that ran in a step; none for what a link does by itself, or where there is no source to read."""
        if step.rule.action is not Action.METHOD or step.rule.function is None:
            return ()
        seen = self._lines_of(step, inspect.unwrap(step.rule.function).__code__)
        found: dict[MethodSource, set[int]] = {}
        for file, line in seen:
            method = self._method_at(file, line)
            if method is not None:
                found.setdefault(method, set()).add(line)
        return tuple(Ran(method, frozenset(lines)) for method, lines in found.items())

    def _method_at(self, file: str, line: int) -> MethodSource | None:
        """The innermost method that holds a line."""
        holders = [m for m in self._methods if m.file == file and m.first <= line < m.first + len(m.lines)]
        return min(holders, key=lambda method: len(method.lines), default=None)

    def _lines_of(self, step: TraceStep, start: CodeType) -> dict[tuple[str, int], None]:
        """Lines in the order of their first run: those of the rule and of what model code calls directly."""
        files = {method.file for method in self._methods}
        seen: dict[tuple[str, int], None] = {}
        followed: set[FrameType] = set()
        model = self._interpreter.model

        def follow(frame: FrameType, event: str, argument: Any) -> Any:
            code = frame.f_code
            if event == "call":
                is_called = frame.f_back in followed or has_tables(model)
                if code is not start and not (is_called and code.co_filename in files):
                    return None
                followed.add(frame)
            elif event == "line":
                seen.setdefault((code.co_filename, frame.f_lineno))
            return follow

        perform = partial(self._interpreter.perform, step.before, step.step)
        with ready_for(model, step) if has_tables(model) else nullcontext(perform) as take:
            before = sys.gettrace()
            sys.settrace(follow)
            try:
                take()
            finally:
                sys.settrace(before)
        return seen


def _methods_of(classes: Sequence[type]) -> list[MethodSource]:
    """Every method that classes and their bases define, but for ``Model`` and ``Actor``, if its source can be read."""
    found = []
    for base in dict.fromkeys(base for one in classes for base in one.__mro__):
        if base in (*Model.__mro__, Actor):
            continue
        for value in vars(base).values():
            if inspect.isfunction(value):
                method = _method_of(value)
                if method is not None:
                    found.append(method)
    return found


@lru_cache(maxsize=1000)
def _method_of(function: Any) -> MethodSource | None:
    try:
        lines, first = inspect.getsourcelines(inspect.unwrap(function))
    except (OSError, TypeError):
        return None
    margin = min((len(line) - len(line.lstrip()) for line in lines if line.strip()), default=0)
    text = tuple(line.rstrip("\n")[margin:] for line in lines)
    return MethodSource(function.__name__, inspect.unwrap(function).__code__.co_filename, first, text)
