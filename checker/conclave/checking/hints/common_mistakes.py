"""Diagnoses common mistakes in first drafts of a model from the results of a search.

``mark_if_trivial`` warns of a model with one state or without any leader, and marks uniqueness as vacuous in the
latter. ``out_of_range_hint`` tells from a number's history whether its type is too narrow or it grows forever.
"""

import ast
from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise
from typing import Any, NamedTuple

from conclave.base.errors import ModelFault
from conclave.engines.search.exploration import Exploration
from conclave.language.data.data_types import UnionType
from conclave.language.data.types import IntType, MapType, OptionalType, OutOfRange, RecordType, Type
from conclave.language.diagnostics.source_positions import (
    class_position,
)
from conclave.language.diagnostics.warnings import EMPTY_MODEL, ModelWarning, warn
from conclave.language.election import Election
from conclave.language.faults.crashes import Crashes
from conclave.semantics.frontend.source import assignment_at
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.last_tick import ends_at_last_tick
from conclave.semantics.results.scope_text import NO_FAULTS, describe_faults
from conclave.semantics.results.verdict import Outcome, Run
from conclave.semantics.traces.trace import Trace
from conclave.specs import election

_NOBODY_LEADS = "no node leads in any reachable state"
_LEADER_SAMPLES = 30
"""Number of states in which the interpreter looks for a leader before compiled code scans all states."""


def mark_if_trivial(exploration: Exploration, result: Run) -> Run:
    """Warn if the model has only one state, or if no node ever leads. Uniqueness then holds vacuously."""
    model = exploration.model
    search = exploration.search
    if not exploration.is_complete or type(model).__module__.startswith("conclave."):
        return result

    if search.states == 1:
        cause = "no step is enabled in it" if search.terminal_states else "no step changes it"
        remedy = "check the guards and the initial values; a variable starts with the first value of its type"
        if isinstance(model, Crashes) and describe_faults(model) == NO_FAULTS:
            remedy = f"if all steps wait for a fault, allow one, such as crashes=1; otherwise {remedy}"
        remedy = Advisor.of(model).idle_remedy(remedy)
        problem = f"the model has only one state: {cause}"
        warn(model, ModelWarning(EMPTY_MODEL, problem, remedy, class_position(type(model))))

    advice = Advisor.of(model).leaderless_advice()
    if advice is None or not _nobody_leads(exploration):
        return result
    if search.states > 1 and any(map(ends_at_last_tick, result.verdicts)):
        remedy = f"if an election takes longer, give a larger last_tick; otherwise, {advice.remedy}"
        warn(model, ModelWarning(EMPTY_MODEL, "no node leads before the last tick", remedy, advice.position))
    elif search.states > 1:
        warn(model, ModelWarning(EMPTY_MODEL, _NOBODY_LEADS, advice.remedy, advice.position))

    reason = "; ".join(filter(None, (_NOBODY_LEADS, Advisor.of(model).leaderless_cause())))
    is_of_leaders = any(prop.function is election.uniqueness for prop in exploration.properties)
    verdicts = (
        replace(verdict, vacuous=reason, is_leaderless=True)
        if is_of_leaders and verdict.property == "uniqueness" and verdict.outcome is Outcome.HOLDS
        else verdict
        for verdict in result.verdicts
    )
    return replace(result, verdicts=tuple(verdicts))


def _nobody_leads(exploration: Exploration) -> bool:
    import numpy as np

    from conclave.engines.search.memory.state_graph import evaluate

    search = exploration.search
    interpreter = Interpreter(exploration.model)
    if not exploration.has_random_access or type(exploration.model).is_leader is Election.is_leader:  # type: ignore[attr-defined]
        return False

    last = (search.representatives or search.states) - 1
    # A leader is most likely in the deepest states, so the sample starts there.
    try:
        sample = dict.fromkeys(last * k // _LEADER_SAMPLES for k in range(_LEADER_SAMPLES, -1, -1))
        if any(interpreter.evaluate(election.elected, exploration.state(number)) for number in sample):
            return False
    except ModelFault:
        return False

    leads = exploration.system.compile_predicate("elected", election.elected)
    # Representatives speak for all states only if the predicate is symmetric, too.
    prover = getattr(search, "prover", None)
    if prover is not None and not all(prover.maps_to(leads, leads, perm) for perm in prover.proved):
        return False
    address = exploration.native.predicates_address([leads])
    return not np.any(evaluate(search.all_in_memory, address, exploration.request.threads))


class _Number(NamedTuple):
    """An integer in a state. ``names`` are its variable and fields, and ``keys`` its indices in maps."""

    names: tuple[str, ...]
    keys: tuple[Any, ...]
    type: IntType


def out_of_range_hint(trace: Trace) -> str:
    """Return advice for a trace whose last step assigns a number that does not fit; otherwise an empty string."""
    if not trace.steps or not Traits.of(trace.model).has_editable_rules:
        return ""
    error = trace.steps[-1].fault
    if not isinstance(error, OutOfRange) or error.position is None:
        return ""
    statement = assignment_at(error.position)
    if not statement:
        return ""

    # The error does not name the number, so it is inferred from its type and from the assignment's target.
    target: ast.expr
    if isinstance(statement, ast.AugAssign):
        target = statement.target
    else:
        target = statement.targets[0]
    history = [_numbers_in(trace, step.before) for step in trace.steps]
    written = _attribute_names(target)
    numbers = [number for number in history[0] if number.type == error.type and written and written <= {*number.names}]
    fields = {keyword.arg: keyword.value for keyword in getattr(statement.value, "keywords", ())}
    numbers = [number for number in numbers if number.names[-1] in fields] or numbers
    if not numbers:
        return ""

    names = list(dict.fromkeys(".".join(number.names) for number in numbers))
    wider = f"Range({min(error.type.least, error.number)}, {max(error.type.most, error.number) + 1})"
    problem = f"{' or '.join(names)} cannot hold {error.number}"
    if not _only_grow(numbers, history) or error.number < error.type.least or len(names) > 1:
        return f"{problem}. If that value is intended, declare it with at least {wider}"

    field = numbers[0].names[-1]
    value = statement.value
    if isinstance(statement, ast.AugAssign):
        value = ast.BinOp(target, statement.op, value)
    if field in written:
        assigned = value
    else:
        assigned = fields.get(field, ast.Name(f"new_{field}"))
    bound = ast.unparse(ast.Compare(assigned, [ast.LtE()], [ast.Constant(error.type.most)]))
    return (
        f"{problem}, and only grows in this run. To bound the model, write within({bound}) before line "
        f"{statement.lineno}. Or, if the number is only compared, copied and increased, declare Term = Counter() "
        f"and use it in place of {error.type}"
    )


def _only_grow(numbers: list[_Number], history: list[dict[_Number, int | None]]) -> bool:
    """Return whether one of the numbers increases during the run, and none decreases."""
    has_increased = False
    for number in numbers:
        values = [held for state in history if (held := state[number]) is not None]
        for before, after in pairwise(values):
            if after < before:
                return False
            has_increased |= after > before
    return has_increased


def _attribute_names(target: ast.expr) -> set[str]:
    """Return the variable and the fields that a target names: ``peer`` and ``term`` for ``self.peer[i].term``."""
    if isinstance(target, ast.Attribute):
        return _attribute_names(target.value) | {target.attr}
    if isinstance(target, ast.Subscript):
        return _attribute_names(target.value)
    return set()


def _numbers_in(trace: Trace, state: tuple[Any, ...]) -> dict[_Number, int | None]:
    variables = zip(trace.model.variables.items(), state, strict=True)
    return dict(pair for (name, value_type), value in variables for pair in _numbers(value_type, value, (name,), ()))


def _numbers(
    value_type: Type, value: Any, names: tuple[str, ...], keys: tuple[Any, ...]
) -> Iterator[tuple[_Number, int | None]]:
    """Yield each integer of a type with its value, which is None inside an absent optional."""
    if isinstance(value_type, IntType):
        yield _Number(names, keys, value_type), value
    elif isinstance(value_type, OptionalType):
        yield from _numbers(value_type.element_type, value, names, keys)
    elif isinstance(value_type, RecordType) and not isinstance(value_type, UnionType):
        for k, (field, field_type) in enumerate(value_type.fields):
            yield from _numbers(field_type, value and value[k], (*names, field), keys)
    elif type(value_type) is MapType:
        for k in range(len(value_type.keys)):
            yield from _numbers(value_type.element_type, value and value[k], names, (*keys, k))
