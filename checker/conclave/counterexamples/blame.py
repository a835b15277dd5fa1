"""Attributes a violation to faults, broken links, message reordering or unlucky random choices.

This serves properties that depend on how the run continues. Only causes that a counterfactual confirms are reported.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence
from itertools import combinations, islice

from conclave.counterexamples.counterfactual import Counterfactual, Intervention
from conclave.counterexamples.fault_events import Plights
from conclave.counterexamples.why_lasso import draws, stopped_clocks
from conclave.language.model import Action
from conclave.language.rules import Timing
from conclave.language.steps import Step
from conclave.language.types import MapType, Plain
from conclave.runs.arrows import Arrow, Fate
from conclave.runs.trace import TraceStep
from conclave.runs.words import listed

MOST_INITIAL = 2000
"""Number of alternative initial states to try."""

MOST_TOGETHER = 4
"""Number of faults that may be blamed jointly if no single fault is a cause."""

MOST_OWN = 2
"""Number of essential loop steps to name."""

_Reason = tuple[str, tuple[Intervention, ...]]
"""An explanation, and the interventions that must each prevent the violation for it to be true."""


class Blame:
    """Finds the events of a trace without which the violation would not occur."""

    def __init__(self, faults: Plights, counterfactual: Counterfactual) -> None:
        self.plights, self.otherwise = faults, counterfactual
        self.trace = faults.trace
        self._loop = () if self.trace.loop_start is None else self.trace.steps[self.trace.loop_start :]

    def found(self) -> list[str]:
        """Return the confirmed explanations, most informative first."""
        causes = [[hypothesis] for hypothesis in self._links()]
        causes += [list(self._of_fault(step)) for step in self._faults()]
        causes += [[hypothesis] for hypothesis in self._order()]
        confirmed = [*self._choices(), *self._shown(causes)] or self._together() or self._hindered(causes)
        return confirmed or self._own_steps() or self._settled()

    def _together(self) -> list[str]:
        """Handle overdetermination: find a minimal set of faults that must all be removed to prevent the violation."""
        blamed = {step.number: step for step in self._faults()[:MOST_TOGETHER]}
        if len(blamed) < 2 or not self.otherwise.avoided_by(Intervention(without=frozenset(blamed))):
            return []
        for number in [*blamed]:
            rest = frozenset(blamed) - {number}
            if self.otherwise.avoided_by(Intervention(without=rest)):
                del blamed[number]
        phrases = [self._plainly(step) for step in blamed.values()]
        return [" and ".join(phrases)] if all(phrases) else []

    def _plainly(self, fault: TraceStep) -> str:
        party = self.plights.turned(fault)
        if party is not None and self.plights.is_down(fault.state, party):
            return self.plights.down(party, fault.number)
        return next((text for text, _ in self._of_fault(fault)), "")

    def _hindered(self, causes: Sequence[Sequence[_Reason]]) -> list[str]:
        """Describe the first event without which the property could hold under some schedule or random outcome."""
        if not self.otherwise.may_hold(Intervention()):
            for text, tests in (reason for cause in causes for reason in cause):
                if self.otherwise.may_hold(*tests):
                    return [f"{text}; without that, the property could still hold"]
        return []

    def _settled(self) -> list[str]:
        """Describe the step that makes the violation inevitable."""
        number = self.otherwise.settled_by()
        if number is None:
            return []
        step = self.trace.steps[number - 1]
        action = str(step.step)
        if step.received is not None and step.actor is not None:
            faults = self.plights
            sender = faults.name(step.received.source)
            action = f"{faults.name(step.actor)} takes {faults.said(step.received)} from {sender}"
        return [f"step {number} ({action}) makes this inevitable"]

    def _own_steps(self) -> list[str]:
        """Describe algorithm steps that every violating loop needs, such as the new ballots of dueling proposers."""
        occurrences: dict[Step, list[str]] = {}
        for step in self._loop:
            is_algorithm = step.rule.timing is not Timing.TICK and not step.is_fault_of_environment
            if is_algorithm and step.rule.network is None:
                occurrences.setdefault(step.step, []).append(str(step.number))
        needed = islice(filter(self.otherwise.ends_without, occurrences), MOST_OWN)
        phrases = [f"{s} in step{'s' * (len(occurrences[s]) > 1)} {listed(occurrences[s])}" for s in needed]
        return [f"without {', or without '.join(phrases)}, the property would hold"] if phrases else []

    def of_faults(self, reported: Collection[int]) -> list[str]:
        """Explain the faults that are not in ``reported`` and do not concern a party whose crash is."""
        parties = [self.plights.turned(step) for step in self.trace if step.number in reported]
        remaining = [step for step in self._faults() if step.number not in reported]
        remaining = [step for step in remaining if (party := self.plights.turned(step)) is None or party not in parties]
        return self._shown([list(self._of_fault(step)) for step in remaining])

    def _shown(self, causes: Sequence[Sequence[_Reason]]) -> list[str]:
        """Return the first confirmed explanation of each cause, dropping those that another one contains."""
        firsts = (next((text for text, tests in cause if self.otherwise.avoided_by(*tests)), "") for cause in causes)
        texts = list(dict.fromkeys(filter(None, firsts)))
        return [s for s in texts if not any(s != t and re.search(rf"{re.escape(s)}\b", t) for t in texts)]

    def _faults(self) -> list[TraceStep]:
        """Return the fault steps of the trace, message losses first."""
        faults = [step for step in self.trace if step.is_fault_of_environment]
        return sorted(faults, key=lambda step: step.rule.action is not Action.LOSE)

    def _of_fault(self, step: TraceStep) -> Iterator[_Reason]:
        """Yield candidate explanations for a fault, most informative first."""
        faults, number = self.plights, step.number
        without = Intervention(without=frozenset({number}))
        lost = [arrow for arrow in faults.arrows if arrow.fate not in (Fate.RECEIVED, Fate.UNDERWAY)]
        if step.rule.action is Action.LOSE:
            for arrow in lost:
                if arrow.end == number:
                    yield faults.lost(arrow), (without, _delivered(arrow, number, {number}))
        elif step.rule.action is Action.DUPLICATE:
            yield from ((faults.out_of_order(copy), (without,)) for copy in faults.arrows if copy.doubled == number)
        party = faults.turned(step)
        if party is not None and faults.is_down(step.state, party):
            if self._is_followed(step, party) and self._is_unnoticed(step, party):
                yield f"{faults.down(party, number)}, and no node notices", (without,)
            for arrow in reversed(lost):
                if arrow.message.target == party and arrow.end == number:
                    yield faults.lost(arrow), (without, _delivered(arrow, number, set()))
                elif arrow.message.target == party and self._is_missed(step, party, arrow):
                    yield faults.lost(arrow), (without,)
            yield faults.down(party, number), (without,)
        elif party is not None:
            crash = max((s.number for s in self.trace.steps[: number - 1] if faults.turned(s) == party), default=0)
            yield faults.down(party, number - 1), (without, Intervention(without=frozenset({crash})))
            yield f"{faults.name(party)} restarts in step {number}", (without,)
        elif step.actor is not None and faults.is_paused(step.state, step.actor):
            yield faults.paused(step.actor, number), (without,)
        yield from ((text, (without,)) for text in faults.begun(step, step.before))
        if step.rule.network is None:
            yield f"in step {number}, {step.step} happens", (without,)

    def _is_followed(self, crash: TraceStep, party: Plain) -> bool:
        """Return whether the party is leader when it crashes, or is followed by a live node in the last state."""
        view, last = self.plights.ask, self.trace.states[-1]
        survivors = (i for i in self.trace.nodes if i != party and view(last, "is_alive", i) is True)
        return view(crash.before, "is_leader", party) is True or any(
            view(last, "leader_of", i) == party for i in survivors
        )

    def _lost_anyway(self, crash: int, arrow: Arrow) -> Intervention:
        """Return an intervention that removes the crash but still loses the message."""
        name, ends = arrow.message.network, (arrow.message.source, arrow.message.target)
        path, value_type = [list(self.trace.model.variables).index(name)], self.trace.model.variables[name]
        for end in ends:
            assert isinstance(value_type, MapType)
            path.append(value_type.keys.index(end))
            value_type = value_type.of
        return Intervention(frozenset({crash}), kept={arrow.sent: (tuple(path),)})

    def _is_unnoticed(self, crash: TraceStep, party: Plain) -> bool:
        """Return whether all other parties take the same steps without the crash."""
        run = self.otherwise.run(Intervention(without=frozenset({crash.number})))
        replayed = {point.number: point.step for point in run or ()}
        later = [step for step in self.trace.steps[crash.number :] if step.actor != party]
        return run is not None and all(replayed.get(step.number) == step.step for step in later)

    def _is_missed(self, crash: TraceStep, party: Plain, arrow: Arrow) -> bool:
        """Return whether the party stays down until the message is lost, and that loss alone causes the violation."""
        assert arrow.end is not None
        is_still_down = crash.number < arrow.end and all(
            self.plights.is_down(state, party) for state in self.trace.states[crash.number : arrow.end + 1]
        )
        return is_still_down and not self.otherwise.avoided_by(self._lost_anyway(crash.number, arrow))

    def _links(self) -> Iterator[_Reason]:
        """Yield a hypothesis for each pair of nodes that is never connected but could have been."""
        faults, trace = self.plights, self.trace
        for i, j in combinations(trace.nodes, 2):
            if not all(faults.is_cut(state, i, j) for state in trace.states):
                continue
            other_pairs = [pair for pair in combinations(trace.nodes, 2) if pair != (i, j)]
            cuts = [faults.is_cut(trace.initial, *pair) for pair in other_pairs]
            for state in islice(trace.model.initial_states(), MOST_INITIAL):
                linked = not faults.is_cut(state, i, j)
                if linked and [faults.is_cut(state, *pair) for pair in other_pairs] == cuts:
                    yield faults.cut(i, j, 0), (Intervention(initial=state),)
                    break

    def _order(self) -> Iterator[_Reason]:
        for arrow in self.plights.arrows:
            if self.plights.overtaken(arrow) is not None:
                yield self.plights.out_of_order(arrow), (in_order(self.plights, arrow),)

    def _choices(self) -> list[str]:
        """Describe the loop's random choices if other outcomes could satisfy the property, or else that time stops."""
        if not self._loop:
            return []
        luck = draws(self.trace, self._loop)
        clocks = stopped_clocks(self.trace, self._loop)
        return [luck] if luck and self.otherwise.can_end_well(self._loop[0].number - 1) else [clocks] if clocks else []


def in_order(faults: Plights, arrow: Arrow) -> Intervention:
    """Return an intervention that undoes the duplication or reordering of a message."""
    if arrow.doubled is not None:
        return Intervention(without=frozenset({arrow.doubled}))
    earlier = faults.overtaken(arrow)
    return Intervention() if earlier is None or arrow.end is None else Intervention(first={arrow.end: earlier.message})


def _delivered(arrow: Arrow, number: int, without: set[int]) -> Intervention:
    return Intervention(frozenset(without), {number: arrow.message})
