"""Counts the faults of a run by kind, and derives the variants of the model that allow fewer."""

import sys
from collections import Counter
from contextlib import suppress

from conclave.base.errors import ConclaveError
from conclave.explaining.shrinking.changes import Change
from conclave.language.params import UNLIMITED
from conclave.language.rules import RuleKind
from conclave.questions.fault_kinds import kind_of
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.traces.trace import Trace

_ENDLESS = sys.maxsize
"""The count of a fault in a loop."""


def count_faults(trace: Trace) -> Counter[str]:
    counts = Counter[str]()
    for step in trace:
        if step.is_fault_of_environment:
            kind = kind_of(trace.model, step.rule)
            is_repeated = trace.loop_start is not None and step.number > trace.loop_start
            counts[kind] = _ENDLESS if is_repeated else counts[kind] + 1
    return counts


def lower_counts(trace: Trace) -> list[Counter[str]]:
    """Return the largest counts below those of a run to which its model can be limited."""
    counts = count_faults(trace)
    lowered = []
    for kind, count in counts.items():
        if kind == "crashes" and 0 < count == counts["restarts"]:
            continue  # A run with fewer crashes has fewer restarts, too.
        lower = counts.copy()
        lower[kind] = count - 1 if kind in trace.model.parameters and count != _ENDLESS else 0
        lowered.append(lower)
    return lowered


def limited_to(counts: Counter[str], trace: Trace, name: str) -> Change:
    """Return the variant of a run's model that has at most these faults, and the property ``name``."""
    model = trace.model
    faults = [(rule, kind_of(model, rule)) for rule in model.rules if rule.kind is RuleKind.FAULT]
    budgets = {}
    removed = []
    for rule, kind in faults:
        if kind in model.parameters:
            allowed = _ENDLESS if model.parameters[kind] == UNLIMITED else getattr(model, kind)
            if counts[kind] < allowed:
                budgets[kind] = counts[kind]
        elif not counts[kind]:
            removed.append(rule.name)

    variant = Change(tuple(budgets.items()), tuple(removed))
    with suppress(ConclaveError):
        if name in select_properties(variant.bind(model), [name]).names:
            return variant

    # A budget may not be 0, or the property is then left out.
    removed += [rule.name for rule, kind in faults if budgets.get(kind) == 0]
    return Change(tuple((kind, count) for kind, count in budgets.items() if count), tuple(removed))
