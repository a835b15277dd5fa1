"""The lines of a model's source that a step executes."""

import inspect
from dataclasses import dataclass
from functools import lru_cache
from types import CodeType, FrameType
from typing import Any

from conclave.base.annotations import own_members
from conclave.base.errors import Position
from conclave.base.tracing import traced_lines
from conclave.language.diagnostics.source_positions import is_conclave_file
from conclave.language.model import Model, RuleAction
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.author_code import AuthorCode
from conclave.semantics.traces.trace import TraceStep
from conclave.semantics.traces.trace_text import format_position


@dataclass(frozen=True)
class MethodSource:
    """The dedented source of a method, which starts at line ``first`` of ``file``."""

    name: str
    file: str
    first: int
    lines: tuple[str, ...]

    def as_data(self) -> dict[str, Any]:
        place = format_position(Position(self.file, self.first, 1))
        return {"place": place, "name": self.name, "first": self.first, "lines": self.lines}


class LineTracer:
    """Re-executes steps under ``sys.settrace`` to record the model's lines."""

    def __init__(self, model: Model) -> None:
        self._code = AuthorCode.of(model)
        self._has_rules = Traits.of(model).has_editable_rules
        self._methods = _method_sources(self._code)

    def executed_lines(self, step: TraceStep) -> dict[MethodSource, set[int]]:
        """Return the lines that a step executed by method, in order of entry; none for link steps or without source."""
        if step.rule.action is not RuleAction.METHOD or step.rule.function is None:
            return {}

        by_method: dict[MethodSource, set[int]] = {}
        for file, line in self._record_lines(step, inspect.unwrap(step.rule.function).__code__):
            enclosing = [m for m in self._methods if m.file == file and m.first <= line < m.first + len(m.lines)]
            # The environment is traced only because it calls the model's own methods.
            if enclosing and not is_conclave_file(file):
                innermost = min(enclosing, key=lambda method: len(method.lines))
                by_method.setdefault(innermost, set()).add(line)
        return by_method

    def _record_lines(self, step: TraceStep, start: CodeType) -> dict[tuple[str, int], None]:
        """Return the lines of the rule and of the model code that it calls directly, in order of first execution."""
        files = {method.file for method in self._methods}
        traced: set[FrameType] = set()

        def is_traced(frame: FrameType) -> bool:
            # Only a rule is the start of its step. Handlers and threads are called from a runtime.
            is_called = frame.f_back in traced or not self._has_rules
            if frame.f_code is not start and not (is_called and frame.f_code.co_filename in files):
                return False
            traced.add(frame)
            return True

        with self._code.prepared_step(step) as execute, traced_lines(is_traced) as lines:
            execute()
        return dict.fromkeys((code.co_filename, line) for code, line in lines)


def _method_sources(code: AuthorCode) -> list[MethodSource]:
    """Return the source of each method of the author's classes, and of those of their bases that are traced."""
    bases = dict.fromkeys(base for cls in code.source_classes() for base in cls.__mro__ if code.is_traced(base))
    functions = (value for base in bases for value in own_members(base).values() if inspect.isfunction(value))
    return list(filter(None, map(method_source, functions)))


@lru_cache(maxsize=1000)
def method_source(function: Any) -> MethodSource | None:
    try:
        lines, first = inspect.getsourcelines(inspect.unwrap(function))
    except OSError, TypeError:
        return None

    margin = min((len(line) - len(line.lstrip()) for line in lines if line.strip()), default=0)
    text = tuple(line.rstrip("\n")[margin:] for line in lines)
    return MethodSource(function.__name__, inspect.unwrap(function).__code__.co_filename, first, text)
