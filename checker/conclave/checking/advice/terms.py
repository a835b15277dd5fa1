"""Suggests ``term_of`` if two leaders differ in a number that looks like a term."""

import re
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Any

from conclave.checking.advice.suggestion import Suggestion
from conclave.checking.advice.views import leaders_in
from conclave.checking.shrinking.changes import Change
from conclave.language.data.types import CounterType, IntType, MapType, RecordType, Type
from conclave.language.election import Election
from conclave.language.model import State
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.trace import Trace

_TERM_NAME = re.compile(r"term|epoch|ballot|round|view|generation|era\b|token|version", re.IGNORECASE)
_TERM_SAMPLES = 60
"""Number of states in whose steps the interpreter looks whether a number behaves like a term."""


def declare_term(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    if verdict.property != "uniqueness" or getattr(type(result.model), "term_of", None) is not Election.term_of:
        return
    leaders = leaders_in(trace, trace.states[-1])

    candidates = {}
    for place, value_type, rows in _per_node_numbers(trace, trace.states):
        values = [rows[-1][i] for i in leaders]
        histories = [[row[i] for row in rows] for i in leaders]
        grows = values != leaders and all(h == sorted(h) and h[0] < h[-1] for h in histories)
        may_be_term = _TERM_NAME.search(place) or grows or isinstance(value_type, CounterType)
        if may_be_term and 1 < len(set(values)) == len(values):
            candidates[place] = " and ".join(map(str, values))
    if not candidates:
        return

    clocks = _moving_under_leaders(trace)
    named = [place for place in candidates if _TERM_NAME.search(place) and place not in clocks]
    if clocks and not named:  # beside a logical clock, such a number is rather a timestamp, which excuses no leader
        return

    place = next(iter(named or candidates))
    definition = f"def term_of(self, i): return self.{place}"
    text = (
        f"the leaders differ in {place} ({candidates[place]}). If leaders of different terms may coexist, "
        f"write {definition}; uniqueness then accepts this run, so something else has to stop the older leader"
    )
    yield Suggestion(text, Change(definition=definition))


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
