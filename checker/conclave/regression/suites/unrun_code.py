"""Finds the code of a model that no configuration of its suite runs, from what their searches have noted in passing."""

from collections.abc import Iterator, Sequence
from types import FunctionType

from conclave.language.classes.bytecode import is_environment_class, is_user_class
from conclave.language.classes.referenced_names import names_in_user_code
from conclave.language.faults.upgrades import Upgrades
from conclave.language.model import Model
from conclave.regression.suites.result import SuiteResult
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.coverage import DeadCode, Line, UnreachedLines, lines_of
from conclave.semantics.results.verdict import Run

_HOOKS = {"forget": ("crash", "crashes"), "wake": ("restart", "restarts")}
"""The fault that calls each hook, and its parameter."""


def unrun_code(results: Sequence[SuiteResult]) -> list[UnreachedLines]:
    """``results`` are those of all configurations of a suite. A line is named only if each shows that it is not run."""
    runs = [result.run for result in results if result.run is not None]
    if len(runs) < len(results):
        return []
    found = [_dead_code(run) for run in runs]
    notable = frozenset[Line]().union(*(one.notable for one in found))
    return list(_ranges(sorted(notable.intersection(*(one.lines for one in found)))))


def _dead_code(run: Run) -> DeadCode:
    """Zones and provers do not note which lines they run."""
    if run.dead_code is not None:
        return run.dead_code
    lines = lines_of(run.unreached)
    if is_user_class(type(run.model)) and Traits.of(run.model).has_editable_rules:
        lines |= frozenset(_idle_hooks(run.model))
    return DeadCode(lines, lines)


def _idle_hooks(model: Model) -> Iterator[Line]:
    """Yield the lines of the model's hooks whose fault is off, unless its own code may call them or the fault."""
    cls = type(model)
    if isinstance(model, Upgrades):  # each of its stops and starts calls them
        return
    for hook, (step, budget) in _HOOKS.items():
        function = vars(cls).get(hook)
        is_off = model.parameters.get(budget) == 0
        if isinstance(function, FunctionType) and is_off and _is_left_to_environment(cls, hook, step):
            code = function.__code__
            yield from ((code.co_filename, line) for *_, line in code.co_lines() if line and line > code.co_firstlineno)


def _is_left_to_environment(cls: type[Model], hook: str, fault: str) -> bool:
    owner = next((base for base in cls.__mro__ if fault in vars(base)), cls)
    return is_environment_class(owner) and names_in_user_code(cls).isdisjoint((hook, fault))


def _ranges(lines: Sequence[Line]) -> Iterator[UnreachedLines]:
    starts = [(file, number) for file, number in lines if (file, number - 1) not in lines]
    ends = [number for file, number in lines if (file, number + 1) not in lines]
    for (file, first), last in zip(starts, ends, strict=True):
        yield UnreachedLines(file, first, last)
