"""Builds the error for a difference between the compiled model and Python: the line, and each side's result.

Each ``..._discrepancy`` function returns an ``AuditError``, which takes the place of the verdict. To find the line,
Python repeats the step or predicate under ``sys.settrace``, and the compiler's log of the same code is evaluated in the
same state. The first ``if`` at which the two take different branches is shown. If there is none, the line is a guess,
such as a guard that fails or an assignment to a variable that differs.
"""

from __future__ import annotations

import linecache
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from types import FrameType
from typing import Any, NamedTuple

from conclave.base.errors import Beyond, InternalError, ModelFault, Position
from conclave.language.diagnostics.source_positions import (
    LIBRARY_DIRS,
    SHIPPED_DIRS,
    exception_position,
    is_checker_file,
    is_environment_file,
)
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Step
from conclave.semantics.frontend import core
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.execution_log import ExecutionLog, Reached, ReachedCall
from conclave.semantics.transitions.system import CellState, Predicate, TransitionSystem

_MAX_STATE_CHARACTERS = 600


class AuditError(InternalError):
    """The compiled model differs from the model's own Python in a reachable state."""


class Line(NamedTuple):
    file: str
    number: int

    @property
    def text(self) -> str:
        return linecache.getline(*self).strip()


def step_discrepancy(
    system: TransitionSystem,
    state: State,
    step: Step,
    outcome: StepOutcome | None,
    compiled: Mapping[Step, CellState | None],
) -> AuditError:
    """Return the error for a step. ``outcome`` is None if Python disables it, and ``compiled`` maps steps to cells."""
    model = system.model
    cells = system.encode(state)
    interpreter = Interpreter(model, keeps_frames=True)
    obstacle = interpreter.obstacle(state, step)
    python_lines = _executed_lines(lambda: interpreter.obstacle(state, step))

    reached = _reached_by(system, step, cells)

    # The suspects are the lines to show if both sides take the same branches, the most likely one first.
    after = compiled.get(step)
    python_result = "the step is enabled"
    compiled_result = "the step is enabled"
    suspects: Sequence[Line | None] = []

    if outcome is None or outcome.fault is not None:
        python_result = _why_no_successor(outcome, is_cut_off=isinstance(obstacle, Beyond))
        suspects = [None if obstacle is None else _line(exception_position(obstacle))]
        if isinstance(obstacle, Beyond):
            suspects += [line for line in python_lines if "within(" in line.text]

    if step not in compiled:
        compiled_result = "the step is disabled"
        suspects = [*suspects, *(_line(entry.node.position) for entry in reached if _is_failed_guard(entry, cells))]
    elif after is None:
        compiled_result = "model error"
    elif outcome is not None and outcome.state is not None:
        compiled_state = system.decode(after)
        names = [name for name, a, b in zip(model.variables, outcome.state, compiled_state, strict=True) if a != b]
        python_result = _format_state(model, outcome.state, names)
        compiled_result = _format_state(model, compiled_state, names)
        suspects = _line_that_writes(names, python_lines)

    rule = next(rule for rule in model.rules if rule.name == step.rule)
    line = next(filter(None, [_first_divergence(python_lines, reached), *suspects, _line(rule.position)]), None)
    return _error(line, f"the step {step}", _format_state(model, state), python_result, compiled_result)


def _reached_by(system: TransitionSystem, step: Step, cells: CellState) -> list[Reached]:
    """Return what the compiled model executes when it attempts a step."""
    reached: list[Reached] = []
    for execution in system.executions:
        if system.rules[execution.rule].name == step.rule and set(execution.arguments) <= set(step.arguments):
            reached += _reached_in(execution.log, cells)
    return reached


def _why_no_successor(outcome: StepOutcome | None, is_cut_off: bool) -> str:
    if outcome is not None and outcome.fault is not None:
        return f"model error: {outcome.fault.problem}"
    if is_cut_off:
        return "a bound cuts off the step"
    return "the step is disabled"


def _line_that_writes(names: Sequence[str], lines: Sequence[Line]) -> list[Line]:
    """Return the line that most likely assigns one of these variables, or none. This is a guess from the text."""
    named = re.compile(rf"\.({'|'.join(names)})\b")
    mentions = [line for line in lines if named.search(line.text)]

    # A condition only reads the variable, so it comes last.
    mentions.sort(key=lambda line: bool(re.match(r"(if|elif|for|while|when)\b", line.text)))
    return mentions[:1]


def predicate_discrepancy(
    system: TransitionSystem, state: State, predicate: Predicate, python: bool | ModelFault, compiled: bool | None
) -> AuditError:
    """Return the error for a predicate. ``compiled`` is None for a model error."""
    assert predicate.python is not None
    divergence = _first_divergence(
        _lines_of_predicate(system.model, predicate.python, state),
        list(_reached_in(predicate.log, system.encode(state))),
    )
    compiled_result = "model error" if compiled is None else str(compiled)
    return property_discrepancy(
        system.model, state, predicate.name, predicate.python, python, compiled_result, divergence
    )


def property_discrepancy(
    model: Model,
    state: State,
    name: str,
    function: Callable[[Model], Any],
    python: bool | ModelFault,
    compiled_result: str,
    line: Line | None = None,
) -> AuditError:
    """Return the error for a property whose value in Python contradicts an engine's result."""
    python_result = f"model error: {python.problem}" if isinstance(python, ModelFault) else str(python)
    line = line or next(reversed(_lines_of_predicate(model, function, state)), None)
    return _error(line, f"the property {name}", _format_state(model, state), python_result, compiled_result)


def error_discrepancy(model: Model, state: State, step: Step, error: ModelFault) -> AuditError:
    """Return the error for a step that fails in Python, although an engine has proved that none does."""
    python_result = f"model error: {error.problem}"
    return _error(
        _line(error.position), f"the step {step}", _format_state(model, state), python_result, "no model error"
    )


def horizon_discrepancy(model: Model, state: State, rule: Rule) -> AuditError:
    """Return the error for a rule that a bound cuts off only in the compiled model."""
    results = "no bound cuts off a step", "a bound cuts off a step"
    return _error(_line(rule.position), f"the rule {rule.name}", _format_state(model, state), *results)


def _lines_of_predicate(model: Model, function: Callable[[Model], Any], state: State) -> list[Line]:
    return _executed_lines(lambda: Interpreter(model).evaluate(function, state))


def _error(line: Line | None, subject: str, state: str, python_result: str, compiled_result: str) -> AuditError:
    headline = f"the compiled model differs from Python in {subject}, so there is no verdict"
    if line is None:
        rows = [headline]
    else:
        rows = [f"{Position(*line, 1).short_file}:{line.number}: {headline}", line.text]

    rows += [
        f"in the state: {state}",
        f"Python:       {python_result}",
        f"compiled:     {compiled_result}",
        "Write this line, or what it computes from, in plainer Python, and please report the difference.",
    ]
    return AuditError("\n    ".join(rows))


def _format_state(model: Model, state: State, names: Sequence[str] | None = None) -> str:
    """Format the variables ``names``; by default, all that can have more than one value."""
    if names is None:
        names = [name for name, value_type in model.variables.items() if value_type.size > 1]

    variables = zip(model.variables.items(), state, strict=True)
    text = ", ".join(f"{name} = {value_type.show(value)}" for (name, value_type), value in variables if name in names)
    if len(text) > _MAX_STATE_CHARACTERS:
        return f"{text[:_MAX_STATE_CHARACTERS]} ..."
    return text


def _line(position: Position | None) -> Line | None:
    return None if position is None else Line(position.file, position.line)


def _executed_lines(action: Callable[[], object]) -> list[Line]:
    """Return the lines of the model's code that ``action`` executes, in order."""
    from conclave.base.tracing import traced_lines  # only a failed audit needs it

    with suppress(ModelFault), traced_lines(_is_of_model) as lines:
        action()
    return [Line(code.co_filename, number) for code, number in lines]


def _is_of_model(frame: FrameType) -> bool:
    file = frame.f_code.co_filename
    is_library = file.startswith((*LIBRARY_DIRS, "<frozen", "<string>")) and not file.startswith(SHIPPED_DIRS)
    return not (is_checker_file(file) or is_environment_file(file) or is_library)


def _reached_in(log: ExecutionLog, cells: CellState) -> Iterator[Reached]:
    """Yield the entries of a log that the compiled model reaches in a state, in order."""
    values = evaluate([condition for entry in log for condition in (entry.path, entry.enabled)], cells)
    for entry, is_on_path, is_enabled in zip(log, values[::2], values[1::2], strict=True):
        if is_on_path and is_enabled:
            if isinstance(entry, ReachedCall):
                yield from _reached_in(entry.log, cells)
            elif not is_environment_file(entry.node.at.file):
                yield entry


def _is_failed_guard(entry: Reached, cells: CellState) -> bool:
    is_guard = isinstance(entry.node, core.Builtin) and entry.node.name in ("when", "within")
    return is_guard and entry.value is not None and not evaluate([entry.value], cells)[0]


def _first_divergence(python_lines: Sequence[Line], reached: Sequence[Reached]) -> Line | None:
    """Return the line of the first ``if`` at which the compiled model and Python take different branches."""
    ran = set(python_lines)
    compiled = {entry.node for entry in reached}

    for entry in reached:
        statement = entry.node
        line = Line(entry.node.at.file, entry.node.position.line)
        if isinstance(statement, core.If) and line in ran:
            for first in (block[0] for block in (statement.then, statement.otherwise) if block):
                first_line = Line(line.file, first.position.line)
                # Python reports only lines, so a branch on the line of its ``if`` cannot be told from the test.
                if first_line != line and (first in compiled) != (first_line in ran):
                    return line
    return None
