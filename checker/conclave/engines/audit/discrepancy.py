"""Builds the error for a difference between the compiled model and Python: where it is, and each side's result.

Each ``..._discrepancy`` function returns an ``AuditError``, which takes the place of the verdict.
"""

from collections.abc import Callable, Mapping, Sequence
from types import FunctionType
from typing import Any

from conclave.base.errors import Beyond, InternalError, ModelFault, Position
from conclave.language.diagnostics.source_positions import is_checker_file, position_of
from conclave.language.formulas.formula import Formula
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.transitions.system import CellState, TransitionSystem

_MAX_STATE_CHARACTERS = 600


class AuditError(InternalError):
    """What an engine searches differs from the model's own Python, or from a formula."""


def step_discrepancy(
    system: TransitionSystem,
    state: State,
    step: Step,
    outcome: StepOutcome | None,
    compiled: Mapping[Step, CellState | None],
) -> AuditError:
    """Return the error for a step. ``outcome`` is None if Python disables it, and ``compiled`` maps steps to cells."""
    model = system.model
    python_result = "the step is enabled"
    if outcome is None:
        is_cut_off = isinstance(Interpreter(model).obstacle(state, step), Beyond)
        python_result = "a bound cuts off the step" if is_cut_off else "the step is disabled"
    elif outcome.fault is not None:
        python_result = f"model error: {outcome.fault.problem}"

    after = compiled.get(step)
    compiled_result = "the step is enabled"
    if step not in compiled:
        compiled_result = "the step is disabled"
    elif after is None:
        compiled_result = "model error"
    elif outcome is not None and outcome.state is not None:
        compiled_state = system.decode(after)
        names = [name for name, a, b in zip(model.variables, outcome.state, compiled_state, strict=True) if a != b]
        python_result = _format_state(model, outcome.state, names)
        compiled_result = _format_state(model, compiled_state, names)

    rule = next(rule for rule in model.rules if rule.name == step.rule)
    return _error(rule.position, f"the step {step}", _format_state(model, state), python_result, compiled_result)


def property_discrepancy(
    model: Model,
    state: State,
    name: str,
    function: Callable[[Model], Any],
    python: bool | ModelFault,
    compiled_result: str,
) -> AuditError:
    """Return the error for a property or a predicate whose value in Python contradicts an engine's result."""
    python_result = f"model error: {python.problem}" if isinstance(python, ModelFault) else str(python)
    position = _property_position(model, name, function)
    return _error(position, f"the property {name}", _format_state(model, state), python_result, compiled_result)


def _property_position(model: Model, name: str, function: Callable[[Model], Any]) -> Position | None:
    """Conclave wraps goals, step properties and predicates with arguments, so their methods are found by name."""
    method = getattr(type(model), name.partition("(")[0].replace(" ", "_"), None)
    for candidate in (function, method):
        if isinstance(candidate, FunctionType) and not is_checker_file(candidate.__code__.co_filename):
            return position_of(candidate)
    return None


def error_discrepancy(model: Model, state: State, step: Step, error: ModelFault) -> AuditError:
    """Return the error for a step that fails in Python, although an engine has proved that none does."""
    python_result = f"model error: {error.problem}"
    return _error(error.position, f"the step {step}", _format_state(model, state), python_result, "no model error")


def horizon_discrepancy(model: Model, state: State, rule: Rule) -> AuditError:
    """Return the error for a rule that a bound cuts off only in the compiled model."""
    results = "no bound cuts off a step", "a bound cuts off a step"
    return _error(rule.position, f"the rule {rule.name}", _format_state(model, state), *results)


def translation_discrepancy(name: str, formula: Formula, lasso: str, is_satisfied: bool) -> AuditError:
    """Return the error for a lasso on which a formula differs from its translation, such as its automaton."""
    rows = [
        f"a formula differs from its {name}, so there is no verdict",
        f"formula: {formula}",
        f"lasso:   {lasso}",
        f"The formula is {is_satisfied} on this lasso, and its {name} says {not is_satisfied}.",
    ]
    return AuditError("\n    ".join(rows))


def dead_variable_discrepancy(
    model: Model, state: State, changed: State, reader: Step | tuple[str, Callable[[Model], Any]]
) -> AuditError:
    """Return the error for a step, or a predicate with its name, that tells apart two states which a search merges."""
    if isinstance(reader, Step):
        subject = f"the step {reader}"
        position = next(rule.position for rule in model.rules if rule.name == reader.rule)
    else:
        subject = f"the property {reader[0]}"
        position = _property_position(model, *reader)

    names = [name for name, a, b in zip(model.variables, state, changed, strict=True) if a != b]
    headline = f"{subject} depends on a variable that the search forgets, so there is no verdict"
    rows = [
        headline if position is None else f"{position}: {headline}",
        f"in the state:     {_format_state(model, state)}",
        f"one result with:  {_format_state(model, state, names)}",
        f"another one with: {_format_state(model, changed, names)}",
    ]
    return AuditError("\n    ".join(rows))


def _error(position: Position | None, subject: str, state: str, python_result: str, compiled_result: str) -> AuditError:
    headline = f"the compiled model differs from Python in {subject}, so there is no verdict"
    rows = [
        headline if position is None else f"{position}: {headline}",
        f"in the state: {state}",
        f"Python:       {python_result}",
        f"compiled:     {compiled_result}",
        "Write this code, or what it calls, in plainer Python, and please report the difference.",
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
