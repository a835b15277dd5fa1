"""Suggests ``term_of`` if two leaders differ in a number that looks like a term."""

import re
from collections.abc import Iterator, Sequence
from itertools import accumulate, chain, islice, pairwise
from typing import Any, NamedTuple

from conclave.explaining.advice.suggestion import Suggestion
from conclave.explaining.advice.views import leaders_in
from conclave.explaining.shrinking.changes import Change
from conclave.explaining.why.slicing.wording import own_names
from conclave.language.data.types import CounterType, IntType, MapType, RecordType, Type
from conclave.language.election import Election
from conclave.language.model import State
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.trace import Trace, TraceStep

_TERM_NAME = re.compile(r"term|epoch|ballot|round|view|generation|era\b|token|version", re.IGNORECASE)
_TERM_SAMPLES = 60
"""Number of states in whose steps the interpreter looks whether a number behaves like a term."""


class _Transition(NamedTuple):
    """The states before and after a step, and the values of each per-node number in these."""

    states: tuple[State, State]
    numbers: dict[str, list[Any]]
    is_receipt: bool

    def keeps(self, place: str) -> bool:
        old, new = self.numbers[place]
        return bool(old == new)


def declare_term(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    if verdict.property != "uniqueness" or getattr(type(result.model), "term_of", None) is not Election.term_of:
        return
    leaders = leaders_in(trace, trace.states[-1])

    candidates = []
    for place, value_type, rows in _per_node_numbers(trace, trace.states):
        values = [rows[-1][i] for i in leaders]
        histories = [[row[i] for row in rows] for i in leaders]
        grows = values != leaders and all(h == sorted(h) and h[0] < h[-1] for h in histories)
        may_be_term = _TERM_NAME.search(place) or grows or isinstance(value_type, CounterType)
        if may_be_term and 1 < len(set(values)) == len(values) and _is_raised_by_algorithm(trace, histories):
            candidates.append(place)
    if not candidates:
        return

    steps = list(_steps_near_end(trace))
    candidates = [place for place in candidates if not _may_be_time(trace, steps, place)]
    if not candidates:
        return

    clocks = _moving_under_leaders(trace, steps)
    named = [place for place in candidates if _TERM_NAME.search(place) and place not in clocks]
    if clocks and not named:  # beside a logical clock, such a number is rather a timestamp, which excuses no leader
        return

    place = next(iter(named or candidates))
    definition = f"def term_of(self, i): return self.{place}"
    yield Suggestion(Change(definition=definition), f'"{definition}", which allows one leader in each term')


def _is_raised_by_algorithm(trace: Trace, histories: Sequence[Sequence[int]]) -> bool:
    """Return whether the number of some leader rises in a run, and only in steps that do more than to set it.

    A number that the environment chooses, such as the version of a node's software, excuses no second leader.
    """
    changes = (zip(trace, pairwise(history), strict=False) for history in histories)
    raising = [step for step, (old, new) in chain(*changes) if new > old]
    return bool(raising) and all(_is_part_of_election(trace, step) for step in raising)


def _is_part_of_election(trace: Trace, step: TraceStep) -> bool:
    is_timeout = step.rule.expiry is not None
    if step.is_fault_of_environment and not is_timeout:
        return False
    changed = {change.variable for change in step.changes} & own_names(trace.model)
    before, after = (leaders_in(trace, state) for state in trace.states[step.number - 1 : step.number + 1])
    does_more = len(changed) > 1 or before != after
    return bool(step.sent or step.received) or ((is_timeout or step.rule.is_fair) and does_more)


def _steps_near_end(trace: Trace) -> Iterator[_Transition]:
    """Yield the steps that are enabled in the last states of a run, and in some of their successors."""
    interpreter = Interpreter(trace.model)
    receipts = {rule.name for rule in trace.model.rules if rule.network is not None}
    states = list(reversed(trace.states))
    for state in islice(states, _TERM_SAMPLES):  # the list grows during the loop
        for outcome in interpreter.outcomes(state):
            if outcome.state is None:
                continue
            if outcome.state not in states:
                states.append(outcome.state)
            pair = (state, outcome.state)
            numbers = {place: rows for place, _, rows in _per_node_numbers(trace, pair)}
            yield _Transition(pair, numbers, outcome.step.rule in receipts)


def _moving_under_leaders(trace: Trace, steps: Sequence[_Transition]) -> set[str]:
    """Return the numbers that change while their node goes on leading.

    A leader keeps its term, but a logical clock goes on.
    """
    moving = set()
    for step in steps:
        leaders = [i for i in trace.nodes if all(trace.view(one, "is_leader", i) for one in step.states)]
        moving |= {place for place, (old, new) in step.numbers.items() if any(old[i] != new[i] for i in leaders)}
    return moving


def _may_be_time(trace: Trace, steps: Sequence[_Transition], place: str) -> bool:
    """Return whether a number may be read from a clock, as the end of a lease is.

    Any other number that grows may be that clock. A term then needs one of two signs: it has the name of a term, or it
    counts up by one. It needs both if the other number grows by itself, as time does.
    """
    is_named = bool(_TERM_NAME.search(place))
    rows = next(rows for name, _, rows in _per_node_numbers(trace, trace.states) if name == place)
    counts_up = all(new <= old + 1 for old, new in pairwise(accumulate(map(max, rows), max)))

    growing = [step for step in steps if _grown_numbers(trace, *step.states) - {place}]
    if any(not step.is_receipt and step.keeps(place) for step in growing):
        return not (is_named and counts_up)
    return bool(growing) and not (is_named or counts_up)


def _grown_numbers(trace: Trace, before: State, after: State) -> set[str]:
    model = trace.model
    variables = zip(model.variables.items(), before, after, strict=True)
    declared = (_grown(name, typ, old, new) for (name, typ), old, new in variables if name in model.declared_variables)
    return set(chain(*declared))


def _grown(place: str, typ: Type, old: Any, new: Any) -> Iterator[str]:
    """Yield the expression of each number within a value that has grown."""
    if isinstance(typ, MapType):
        for entries in zip(old, new, strict=True):
            yield from _grown(f"{place}[i]", typ.element_type, *entries)
    elif isinstance(typ, RecordType):
        for k, (field, part) in enumerate(typ.fields):
            yield from _grown(f"{place}.{field}", part, old[k], new[k])
    elif _is_number(typ) and new > old:
        yield place


def _is_number(typ: Type) -> bool:
    return isinstance(typ, CounterType) or (isinstance(typ, IntType) and not typ.is_timer)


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
            if _is_number(part):
                yield place, part, rows
