"""Finds the lines of the model's source that each step of a trace executes."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Sequence
from contextlib import nullcontext
from dataclasses import dataclass
from functools import lru_cache, partial
from types import CodeType, FrameType
from typing import Any

from conclave.actors.replay import classes_of, prepared_step
from conclave.base.errors import Position
from conclave.language.model import Model, RuleAction
from conclave.language.tables import has_tables
from conclave.runs.interpreter import Interpreter
from conclave.runs.trace import Trace, TraceStep
from conclave.runs.trace_text import format_position


@dataclass(frozen=True)
class MethodSource:
    """The dedented source of a method, which starts at line ``first`` of ``file``."""

    name: str
    file: str
    first: int
    lines: tuple[str, ...]

    @property
    def location(self) -> str:
        return format_position(Position(self.file, self.first, 1))


@dataclass(frozen=True)
class ExecutedLines:
    """The line numbers of one method that a step executed."""

    method: MethodSource
    lines: frozenset[int]


class LineTracer:
    """Re-executes steps under ``sys.settrace`` to record the model's lines."""

    def __init__(self, model: Model) -> None:
        self._interpreter = Interpreter(model)
        self._methods = _method_sources(classes_of(model) if has_tables(model) else [type(model)])

    def lines_per_step(self, trace: Trace) -> list[tuple[ExecutedLines, ...]]:
        return [self.executed_lines(step) for step in trace]

    def executed_lines(self, step: TraceStep) -> tuple[ExecutedLines, ...]:
        """Return the methods that a step executed, in order of entry; none for link steps or without source."""
        if step.rule.action is not RuleAction.METHOD or step.rule.function is None:
            return ()
        seen = self._record_lines(step, inspect.unwrap(step.rule.function).__code__)
        by_method: dict[MethodSource, set[int]] = {}
        for file, line in seen:
            method = self._method_at(file, line)
            if method is not None:
                by_method.setdefault(method, set()).add(line)
        return tuple(ExecutedLines(method, frozenset(lines)) for method, lines in by_method.items())

    def _method_at(self, file: str, line: int) -> MethodSource | None:
        """Return the innermost method that contains a line."""
        enclosing = [m for m in self._methods if m.file == file and m.first <= line < m.first + len(m.lines)]
        return min(enclosing, key=lambda method: len(method.lines), default=None)

    def _record_lines(self, step: TraceStep, start: CodeType) -> dict[tuple[str, int], None]:
        """Return the lines of the rule and of the model code that it calls directly, in order of first execution."""
        files = {method.file for method in self._methods}
        seen: dict[tuple[str, int], None] = {}
        traced: set[FrameType] = set()
        model = self._interpreter.model

        def trace_function(frame: FrameType, event: str, argument: Any) -> Any:
            code = frame.f_code
            if event == "call":
                is_called = frame.f_back in traced or has_tables(model)
                if code is not start and not (is_called and code.co_filename in files):
                    return None
                traced.add(frame)
            elif event == "line":
                seen.setdefault((code.co_filename, frame.f_lineno))
            return trace_function

        perform = partial(self._interpreter.perform, step.before, step.step)
        with prepared_step(model, step) if has_tables(model) else nullcontext(perform) as execute:
            previous = sys.gettrace()
            sys.settrace(trace_function)
            try:
                execute()
            finally:
                sys.settrace(previous)
        return seen


def _method_sources(classes: Sequence[type]) -> list[MethodSource]:
    """Return the source of each method of the classes and their bases, excluding Conclave's base classes."""
    methods = []
    for base in dict.fromkeys(base for cls in classes for base in cls.__mro__):
        if base in Model.__mro__ or base.__module__.startswith("conclave.actors."):
            continue
        for value in vars(base).values():
            if inspect.isfunction(value) and (method := _method_source(value)):
                methods.append(method)
    return methods


@lru_cache(maxsize=1000)
def _method_source(function: Any) -> MethodSource | None:
    try:
        lines, first = inspect.getsourcelines(inspect.unwrap(function))
    except (OSError, TypeError):
        return None
    margin = min((len(line) - len(line.lstrip()) for line in lines if line.strip()), default=0)
    text = tuple(line.rstrip("\n")[margin:] for line in lines)
    return MethodSource(function.__name__, inspect.unwrap(function).__code__.co_filename, first, text)
