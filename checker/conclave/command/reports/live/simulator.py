"""Steps through a model with the reference interpreter, and looks ahead for a limited time.

``StepSimulator`` turns the names of steps, which is all that the page keeps, into a ``Trace``, and describes the
enabled steps and the verdicts as JSON. The interpreter is slow, so ``look_ahead`` searches breadth first only until its
time or its number of states is used up. It says how far it came, so that "not found" is not taken for "unreachable".
"""

import re
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache
from itertools import islice
from typing import Any

from conclave.base.errors import ModelFault, UsageError
from conclave.command.reports.flow import live_leaders, partition_variables
from conclave.command.reports.run_words import format_step_kind
from conclave.command.reports.text import trace_text
from conclave.explaining.lookahead import LookaheadResult, nearest_goal
from conclave.language.data.lifted_bounds import is_lifted
from conclave.language.faults.skew import OFFSET_LABELS
from conclave.language.model import InitialKind, Model, State
from conclave.language.timeouts.competition import present_timing
from conclave.language.timeouts.waits import has_waits, tick_of, wait
from conclave.refuting.saved.normalized_steps import normalized_step_names
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.interpreter.waiting import prolonged
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.absolute_counters import AbsoluteStepper, with_absolute_counters
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.replay import replay, trace_step
from conclave.semantics.traces.replayer import Replayer
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import (
    doc_summary,
    format_send,
    format_step,
    format_variable,
    partition_sides,
    printable,
    short_node_name,
)

MAX_INITIAL_STATES = 500

_CACHED_STATES = 2000
"""Each request replays its trace from the beginning, so the enabled steps of recent states are kept."""


class StepSimulator:
    """Lists enabled steps and builds traces. Steps are identified by their printed names."""

    def __init__(self, model: Model) -> None:
        self.model = model
        self.interpreter = Interpreter(model)
        self.initial = list(islice(model.initial_states(), MAX_INITIAL_STATES))
        self._rules = {rule.name: rule for rule in model.rules}
        self.enabled_steps = lru_cache(_CACHED_STATES)(self._enabled_steps)

    def describe_initial_states(self) -> list[str]:
        """Describe each initial state by the variables that have several initial values."""
        values = self.model.initial_values
        varying = [name for name, v in values.items() if v.kind is not InitialKind.LISTED or len(v.listed) > 1]

        types = self.model.variables
        descriptions = []
        for state in self.initial:
            by_name = dict(zip(types, state, strict=True))
            parts = [
                f"{OFFSET_LABELS.get(name, name)}: {format_variable(types[name], by_name[name])}" for name in varying
            ]
            descriptions.append(printable("; ".join(parts)) or "the initial state")
        return descriptions

    def _enabled_steps(self, state: State) -> list[TraceStep]:
        outcomes = (self._as_wait(state, outcome) for outcome in self.interpreter.outcomes(state))
        return [trace_step(self.model, self._rules[outcome.step.rule], 1, state, outcome) for outcome in outcomes]

    def _as_wait(self, state: State, outcome: StepOutcome) -> StepOutcome:
        """A fine tick gives way to the wait for the next event."""
        longer = prolonged(self.interpreter, state, outcome.step)
        return (longer is not outcome.step and self.interpreter.perform(state, longer)) or outcome

    def _take(self, state: State, name: str) -> TraceStep | StepOutcome | None:
        named = re.fullmatch(r"(\w+)\((?:ticks=([1-9][0-9]{0,17}))?\)", name)
        if named and has_waits(self.model) and named[1] == tick_of(self.model).name:
            return self.interpreter.perform(state, wait(self.model, int(named[2] or 1)))
        return next((enabled for enabled in self.enabled_steps(state) if str(enabled.step) == name), None)

    def trace(self, initial: int, names: Sequence[str]) -> Trace:
        """Replay the named steps from an initial state, or raise ``UsageError``.

        If the last state occurred earlier, the trace is a lasso.
        """
        if not 0 <= initial < len(self.initial):
            raise UsageError(f"there is no initial state {initial}; there are {len(self.initial)}")

        state: State | None = self.initial[initial]
        steps = []
        states = [state]
        for number, name in enumerate(names, start=1):
            if state is None:
                raise UsageError(f"step {number}, {name}, comes after a model error")
            match = self._take(state, name)
            if match is None:
                raise UsageError(f"step {number}, {name}, is not possible there")
            steps.append(match.step)
            state = match.state
            states.append(state)

        first_visit = states.index(state)
        loop_start = first_visit if first_visit < len(steps) else None
        return replay(self.model, self.initial[initial], steps, loop_start)

    def has_value(self, predicate: Callable[..., object], value: bool, state: State) -> bool:
        """Return whether a predicate has this value in a state. A model error matches neither value."""
        try:
            return bool(self.interpreter.evaluate(predicate, state)) is value
        except ModelFault:
            return False

    def trace_json(self, trace: Trace | None) -> dict[str, Any]:
        """Return the arguments with which ``trace`` rebuilds a trace; nothing if the page lacks its states."""
        if trace is None or is_lifted(trace.model) or trace.initial not in self.initial:
            return {}
        if present_timing(trace.model) != present_timing(self.model):
            return {}
        return {"initial": self.initial.index(trace.initial), "steps": normalized_step_names(self.model, trace)}

    def verdict_json(self, verdict: Verdict, default_reason: str = "") -> dict[str, Any]:
        if verdict.vacuous:
            reason = f"vacuously: {verdict.vacuous}"
        else:
            reason = verdict.reason or default_reason
        reason = ", ".join(filter(None, [verdict.limit_qualifier.strip(), reason]))

        entry = {"property": printable(verdict.property), "outcome": verdict.outcome.value, "reason": printable(reason)}
        entry["sign"] = verdict.sign
        if verdict.short_qualifier:
            entry["qualifiers"] = printable(verdict.short_qualifier)
        if verdict.trace is not None and Traits.of(self.model).has_timeline:
            entry["timeline"] = trace_text(verdict.trace)
            return entry | self._repeated_json(verdict.trace)
        steps = self.trace_json(verdict.trace)
        if verdict.trace is not None and not steps:
            entry["timeline"] = trace_text(verdict.trace)
        return entry | steps

    def _repeated_json(self, trace: Trace) -> dict[str, Any]:
        """Like ``trace_json``, for programs. Another binding of them may have other ticks and choices."""
        with Replayer.of(self.model).speculation(), suppress(UsageError):
            own = replace(self.trace(0, trace.names), loop_start=trace.loop_start)
            if trace_text(own) == trace_text(trace):
                return {"initial": 0, "steps": trace.names}
        return {}

    def next_steps_json(self, trace: Trace) -> list[dict[str, Any]]:
        """Describe the steps that are enabled at the end of a trace, with the counters that it has reached."""
        enabled = shown = self.enabled_steps(trace.states[-1])
        if Traits.of(self.model).has_timeline:
            return [self._entry_json(trace, step) for step in enabled]
        if self.model.counting:
            stepper = AbsoluteStepper(self.model)
            state = with_absolute_counters(trace).states[-1]
            shown = [stepper.take(state, step) for step in enabled]
        return [self.step_json(real) | {"name": str(step.step)} for step, real in zip(enabled, shown, strict=True)]

    def _entry_json(self, trace: Trace, step: TraceStep) -> dict[str, Any]:
        """Describe a step by the entry that it would add to the timeline."""
        longer = Trace(self.model, trace.initial, (*trace, replace(step, number=len(trace) + 1)))
        timeline = Narrator.of(self.model).stepwise_timeline(longer, len(longer))
        assert timeline is not None
        (entry,) = timeline.entries
        return {
            "name": str(step.step),
            "words": f"{timeline.name_of(entry)} {entry.place}".strip() + f": {entry.text}",
            "kind": format_step_kind(step),
            "doc": "",
            "effects": [*entry.details, *filter(None, [entry.outcome])],
            "error": step.fault is not None,
        }

    def step_json(self, step: TraceStep) -> dict[str, Any]:
        actor = "" if step.actor is None else short_node_name(self.model, step.actor, step.before)
        effects = [format_send(self.model, message, step.before) for message in step.sent]
        hidden = partition_variables(self.model) if partition_sides(self.model, step.rule, step.step) else ()
        effects += [printable(f"{c.place}: {c.before} → {c.after}") for c in step.changes if c.variable not in hidden]
        if step.fault is not None:
            effects.append(printable(f"model error: {step.fault}"))
        return {
            "name": str(step.step),
            "words": format_step(self.model, step),
            "kind": format_step_kind(step),
            "node": actor,
            "doc": doc_summary(step.rule.doc),
            "effects": effects,
            "error": step.fault is not None,
        }


def look_ahead(
    simulator: StepSimulator, start: State, is_goal: Callable[[State], bool], seconds: float, max_states: int = 50_000
) -> LookaheadResult[str]:
    """Search breadth-first for the nearest goal state other than ``start``, and return the names of the steps."""
    deadline = time.monotonic() + seconds

    def successors(state: State) -> list[tuple[str, State | None]]:
        return [(str(enabled.step), enabled.state) for enabled in simulator.enabled_steps(state)]

    return nearest_goal(start, successors, is_goal, lambda seen: time.monotonic() > deadline or seen > max_states)


def new_leader_goal(simulator: StepSimulator, start: State) -> Callable[[State], bool]:
    """Return a predicate for states with a live leader that is not a leader in ``start``."""
    before = live_leaders(simulator.model, start)
    return lambda state: any(node not in before for node in live_leaders(simulator.model, state))
