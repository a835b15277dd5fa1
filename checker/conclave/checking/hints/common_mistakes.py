"""Diagnoses common mistakes in first drafts of a model from the results of a search.

There are three independent diagnoses. ``mark_if_trivial`` warns of a model with one state or without any leader, and
marks uniqueness as vacuous in the latter. ``violation_hints`` examines counterexamples for two leaders that differ in
something like a term, and for a step that only a bound written as a guard disables. ``out_of_range_hint`` tells from
a number's history whether its type is too narrow or it grows forever. The hints are guesses, so each names the
condition under which its remedy is right.
"""

import ast
import linecache
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import islice, pairwise
from traceback import walk_tb
from types import FrameType, TracebackType
from typing import Any, NamedTuple

from conclave.base.errors import Disabled, ModelFault
from conclave.engines.search.exploration import Exploration
from conclave.language.data.data_types import UnionType
from conclave.language.data.types import CounterType, IntType, MapType, OptionalType, OutOfRange, RecordType, Type
from conclave.language.diagnostics.source_positions import (
    SHIPPED_DIRS,
    class_position,
    is_checker_file,
    is_environment_file,
)
from conclave.language.diagnostics.warnings import EMPTY_MODEL, ModelWarning, warn
from conclave.language.election import Election
from conclave.language.faults.crashes import Crashes
from conclave.language.model import Model, State
from conclave.language.rules import RuleKind
from conclave.semantics.frontend.source import assignment_at, covers_line
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.last_tick import ends_at_last_tick
from conclave.semantics.results.scope_text import NO_FAULTS, describe_faults
from conclave.semantics.results.verdict import Outcome, Run
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.trace import Trace
from conclave.specs import election

_PROGRESS_PROPERTIES = ("no stuck state", "agreement", "termination", "recovery", "no dead end")
_TERM_NAME = re.compile(r"term|epoch|ballot|round|view|generation|era\b|token|version", re.IGNORECASE)
_NOBODY_LEADS = "no node leads in any reachable state"
_TERM_SAMPLES = 60
"""Number of states in whose steps the interpreter looks whether a number behaves like a term."""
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


def violation_hints(result: Run) -> Iterator[str]:
    """Yield hints for violations that may stem from a missing ``term_of``, or from a bound written as a guard."""
    model = result.model
    violated = result.violated
    if not isinstance(model, Election) or type(model).__module__.startswith("conclave."):
        return

    uniqueness = violated.get("uniqueness")
    if uniqueness is not None and uniqueness.trace is not None and type(model).term_of is Election.term_of:
        yield from _suggest_term_of(with_absolute_counters(uniqueness.trace))

    traces = (violated[name].trace for name in _PROGRESS_PROPERTIES if name in violated)
    hints = (hint for trace in traces if trace is not None for hint in _bounds_as_guards(model, trace.states[-1]))
    if hint := next(hints, ""):
        yield hint


def _suggest_term_of(trace: Trace) -> Iterator[str]:
    """Suggest ``term_of`` if the final leaders differ in a number that looks like a term by type, name or growth."""
    model: Any = trace.model
    model.load(trace.states[-1])
    leaders = [i for i in model.Node if model.is_alive(i) and model.is_leader(i)]

    clocks = _moving_under_leaders(trace)
    candidates = []
    for place, value_type, rows in _per_node_numbers(trace, trace.states):
        values = [rows[-1][i] for i in leaders]
        is_named = isinstance(value_type, CounterType) or _TERM_NAME.search(place) is not None
        histories = [[row[i] for row in rows] for i in leaders]
        grows = values != leaders and all(h == sorted(h) and h[0] < h[-1] for h in histories)
        if len(set(values)) == len(values) and (is_named or grows) and place not in clocks:
            candidates.append((not is_named, place, values))

    if candidates:
        # A number that is named like a term is a better guess than one that merely grows.
        _, place, values = min(candidates, key=lambda entry: entry[0])
        yield (
            f"the leaders that violate uniqueness differ in {place} ({' and '.join(map(str, values))}). If "
            f"leaders of different terms may coexist, write def term_of(self, i): return self.{place}; uniqueness "
            "then accepts this run, so something else has to stop the older leader"
        )


def _moving_under_leaders(trace: Trace) -> set[str]:
    """Return the numbers that change while their node goes on leading, near the end of a run.

    A leader keeps its term, but a logical clock goes on.
    """
    model: Any = trace.model
    interpreter = Interpreter(model)
    states = list(reversed(trace.states))
    moving = set()
    for state in islice(states, _TERM_SAMPLES):  # the list grows during the loop
        for successor in filter(None, (outcome.state for outcome in interpreter.outcomes(state))):
            if successor not in states:
                states.append(successor)
            pair = (state, successor)
            leaders = [i for i in model.Node if all(trace.view(one, "is_leader", i) for one in pair)]
            numbers = _per_node_numbers(trace, pair)
            moving |= {place for place, _, (old, new) in numbers if any(old[i] != new[i] for i in leaders)}
    return moving


def _per_node_numbers(trace: Trace, states: Sequence[State]) -> Iterator[tuple[str, Type, list[Any]]]:
    """Yield each per-node number of a model: its expression, its type, and its values by state and node."""
    for k, (name, var) in enumerate(trace.model.variables.items()):
        if not isinstance(var, MapType) or var.keys != trace.nodes:
            continue
        parts = [(f"{name}[i]", var.element_type, [state[k] for state in states])]
        if isinstance(var.element_type, RecordType):
            parts = [
                (f"{name}[i].{field}", part, [[record[j] for record in state[k]] for state in states])
                for j, (field, part) in enumerate(var.element_type.fields)
            ]
        for place, part, rows in parts:
            if isinstance(part, CounterType) or (isinstance(part, IntType) and not part.is_timer):
                yield place, part, rows


def _bounds_as_guards(model: Model, state: State) -> Iterator[str]:
    """Yield a hint for each step that is disabled in ``state`` only by a guard such as ``term < max_term``."""
    interpreter = Interpreter(model, keeps_frames=True)
    for step in interpreter.steps(state, [rule for rule in model.rules if rule.kind is not RuleKind.FAULT]):
        obstacle = interpreter.obstacle(state, step)
        if type(obstacle) is not Disabled:
            continue
        frame, line = _user_frame(obstacle.__traceback__)
        if frame is None:
            continue

        bound = _only_false_bound(model, frame, line)
        if bound:
            yield (
                f"at the end of the counterexample, {step} is disabled only by {bound} (line {line}). If that is a "
                f"bound of the model and not a part of the algorithm, move it out of when(...) into within({bound}); "
                "that stops checking what follows when the bound is reached"
            )


def _user_frame(traceback: TracebackType | None) -> tuple[FrameType | None, int]:
    """Return the innermost frame outside the checker and its line, if that is the user's code."""
    for frame, line in reversed([*walk_tb(traceback)]):
        file = frame.f_code.co_filename
        if is_checker_file(file):
            continue
        if is_environment_file(file) or file.startswith(SHIPPED_DIRS):
            return None, line
        return frame, line
    return None, 0


def _only_false_bound(model: Model, frame: FrameType, line: int) -> str:
    """Return the guard's only false conjunct if it compares a number that the method increases with a constant."""
    try:
        tree = ast.parse("".join(linecache.getlines(frame.f_code.co_filename, frame.f_globals)))
        method = [n for n in ast.walk(tree) if isinstance(n, ast.FunctionDef) and covers_line(n, line)][-1]
        calls = (n for n in ast.walk(method) if isinstance(n, ast.Call) and ast.unparse(n.func) == "when")
        guard = next(call for call in calls if covers_line(call, line)).args[0]
        if isinstance(guard, ast.BoolOp) and isinstance(guard.op, ast.And):
            terms = guard.values
        else:
            terms = [guard]
        names = {**frame.f_globals, **frame.f_locals}
        [failing] = [part for part in terms if not eval(ast.unparse(part), names)]
    except Exception:  # no source, several false conjuncts, or one that relies on short-circuit evaluation
        return ""

    match failing:
        case ast.Compare(number, [ast.Lt() | ast.LtE() | ast.NotEq()], [limit]) | ast.Compare(
            limit, [ast.Gt() | ast.GtE()], [number]
        ):
            counted = ast.unparse(number.left if isinstance(number, ast.BinOp) else number)
            sums = [n.left for n in ast.walk(method) if isinstance(n, ast.BinOp) and isinstance(n.op, ast.Add)]
            sums += [n.target for n in ast.walk(method) if isinstance(n, ast.AugAssign)]
            reads = {node.attr for node in ast.walk(limit) if isinstance(node, ast.Attribute)}
            if counted in map(ast.unparse, sums) and not reads & model.variables.keys():
                return ast.unparse(failing)
    return ""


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
