"""Says that two leaders overlap because their clocks differ, if the difference covers the overlap.

Each sentence needs a replay in which the clocks agree, and the second leader does no harm.
"""

from typing import NamedTuple

from conclave.checking.timing.passed_instants import stored_readings, with_moved_instant
from conclave.engines.counterexamples.causality import StatePath, value_at, with_values
from conclave.engines.counterexamples.counterfactual import Counterfactual
from conclave.language.data.types import Plain
from conclave.language.faults.skew import OFFSET_VARIABLES, skew_of
from conclave.language.instants import NODE_CLOCKS, elapsed
from conclave.language.model import Model, State
from conclave.semantics.traces.clock_readings import monotonic_reading, processes_of, wall_reading
from conclave.semantics.traces.trace_text import node_name


class OffsetSentence(str):
    """Names the clock offset that decides a run, so that no other sentence has to."""


class Overlap(NamedTuple):
    """In the last step of a run, ``new`` takes over, ``length`` before ``old`` steps down.

    origin: the step from which both have waited.
    is_timed_by_new: whether ``new`` has waited on its own clock, and not on that of another process.
    """

    new: Plain
    old: Plain
    length: int
    origin: int
    is_timed_by_new: bool


def describe_clocks(trials: Counterfactual, overlap: Overlap, end: State) -> str:
    """Return a sentence on the clocks of a model with instants, or "". The old leader has stepped down in ``end``."""
    return _describe_offset(trials, overlap) or _describe_lag(trials, overlap, end)


def _describe_offset(trials: Counterfactual, overlap: Overlap) -> str:
    trace = trials.trace
    model = trace.model
    if not skew_of(model):
        return ""
    before = trace[-1].before
    reading = wall_reading(model, overlap.new, before)
    lead = reading - wall_reading(model, overlap.old, before)
    if lead < overlap.length or not _is_prevented_by_equal_offsets(trials, overlap):
        return ""

    # With equal clocks, the takeover must stay harmless until the old leader has stepped down.
    delay = lead - overlap.length + 1
    for name, instant in stored_readings(model, before):
        if trials.is_prevented_from(with_moved_instant(model, before, name, instant, delay), len(trace) - 1):
            new = node_name(model, overlap.new)
            old = node_name(model, overlap.old)
            sees = f"sees {name} pass, and " if instant <= reading < instant + delay else ""
            return OffsetSentence(
                f"{_capitalized(new)}'s clock is {lead} ahead of {old}'s, "
                f"so it {sees}takes over {overlap.length} before {old} steps down."
            )
    return ""


def _is_prevented_by_equal_offsets(trials: Counterfactual, overlap: Overlap) -> bool:
    """Give the new leader the offset of the old one, from the last step on that has changed either."""
    states = trials.trace.states
    new, old = (_cell(trials.trace.model, OFFSET_VARIABLES[0], node) for node in (overlap.new, overlap.old))
    offsets = [(value_at(state, new), value_at(state, old)) for state in states]
    since = max((k for k in range(1, len(states)) if offsets[k] != offsets[k - 1]), default=0)
    return trials.is_prevented_from(with_values(states[since], {new: offsets[since][1]}), since)


def _describe_lag(trials: Counterfactual, overlap: Overlap, end: State) -> str:
    """A monotonic clock deviates through drift or a suspend. That of each leader counts up to its own event."""
    trace = trials.trace
    model = trace.model
    if NODE_CLOCKS not in model.variables:
        return ""
    start = trace.states[overlap.origin]
    loss = max(-_gain(model, overlap.old, start, end), 0)
    gain = max(_gain(model, overlap.new, start, trace.states[-1]), 0) if overlap.is_timed_by_new else 0
    if gain + loss < overlap.length:
        return ""

    before = trace[-1].before
    clock = _cell(model, NODE_CLOCKS, overlap.old)
    caught_up = with_values(before, {clock: value_at(before, clock) + gain + loss})
    if not trials.is_prevented_from(caught_up, len(trace) - 1):
        return ""
    new = node_name(model, overlap.new)
    old = node_name(model, overlap.old)
    changes = [f"{new}'s monotonic clock gains {gain}"] if gain else []
    if loss:
        changes.append(f"{old}'s {'' if gain else 'monotonic clock '}loses {loss}")
    origin = f"step {overlap.origin}" if overlap.origin else "the start"
    return f"From {origin} on, {' and '.join(changes)}, so {new} takes over {overlap.length} before {old} steps down."


def _gain(model: Model, node: Plain, start: State, end: State) -> int:
    """Return what the monotonic clock of a node gains on real time."""
    first, last = (monotonic_reading(model, node, state) - elapsed(model, state) for state in (start, end))
    return last - first


def _cell(model: Model, variable: str, node: Plain) -> StatePath:
    return [*model.variables].index(variable), processes_of(model).index(node)


def _capitalized(text: str) -> str:
    return text[0].upper() + text[1:]
