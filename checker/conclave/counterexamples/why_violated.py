"""Explains a violation in one sentence: the decisive steps, their causes, and what a node did not yet know."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from conclave.counterexamples.blame import Blame, in_order
from conclave.counterexamples.causes import Causes, Cell, Need, value_at, with_values
from conclave.counterexamples.counterfactual import Counterfactual, Intervention
from conclave.counterexamples.fault_events import Plights
from conclave.language.formula import Formula
from conclave.language.model import Model, State
from conclave.language.properties import Property
from conclave.language.rules import Timing
from conclave.language.types import MapType, Plain, Type
from conclave.runs.arrows import Arrow, Fate
from conclave.runs.interpreter import StepOutcome
from conclave.runs.trace import Trace, TraceStep
from conclave.runs.words import listed, printable

MOST_STEPS = 120
"""Longer traces get no causal analysis, which re-executes each step once for every earlier write."""
_MOST_EVENTS = 3
_MOST_REASONS = 2


def explained(
    trace: Trace,
    prop: Property | Formula,
    model: Model | None = None,
    cache: dict[State, list[StepOutcome]] | None = None,
) -> tuple[str, Trace]:
    """Return an explanation, and the trace with its irrelevant steps marked. For the arguments, see ``Counterfactual``.

    Only causes that a replay confirms are mentioned, so the explanation may be empty.
    """
    if trace.fault is not None:
        return "", trace
    counterfactual = Counterfactual(trace, prop, model, cache)
    causes = Causes(trace) if len(trace) <= MOST_STEPS else None
    critical = causes.of_end(counterfactual.is_bad) if causes is not None and isinstance(prop, Property) else {}
    if causes is None or not critical:
        return _sentence(Blame(Plights(trace), counterfactual).found()[:_MOST_REASONS]), trace
    irrelevant = frozenset(step.number for step in trace) - causes.before(critical)
    if irrelevant and counterfactual.is_shown_without(irrelevant):
        trace = replace(trace, aside=irrelevant)
    if not counterfactual.is_about_every_state:
        return _sentence(Blame(Plights(trace), counterfactual).found()[:_MOST_REASONS]), trace
    return _Story(trace, causes, counterfactual).told(critical), trace


@dataclass(frozen=True)
class _Reason:
    """A possible cause: how surprising it is (0 is highest), its description, and the intervention that removes it."""

    rank: int
    words: str
    otherwise: Intervention


class _Story:
    """Builds the explanation of an invariant violation, mentioning each cause once."""

    def __init__(self, trace: Trace, causes: Causes, counterfactual: Counterfactual) -> None:
        self.trace, self.causes, self.otherwise = trace, causes, counterfactual
        self.plights = Plights(trace)
        self._told: set[str] = set()
        self._blamed: set[int] = set()
        self._used: set[int] = set()
        """The backward slice of the events explained so far."""

    def told(self, critical: dict[int, list[Cell]]) -> str:
        """Describe the necessary steps among ``critical``, the result of ``critical_writes``, and their causes."""
        needed = [n for n in critical if self.otherwise.avoided_by(Intervention(without=frozenset({n})))]
        steps = [self.trace.steps[number - 1] for number in needed]
        events = [step for step in steps if self._turn(step, critical[step.number])] or steps
        clauses = []
        for step in events[:_MOST_EVENTS]:
            cells = critical[step.number]
            event = self._event(step, cells)
            clauses.append(f"{event}{self._reasons(step, cells, event)}{self._unheard(step, events)}")
        faults = Blame(self.plights, self.otherwise).of_faults({*self._blamed, *(step.number for step in events)})
        return _sentence([*faults[:_MOST_REASONS], *clauses])

    # Events

    def _leads(self, state: State | None, node: Plain) -> bool:
        query = self.plights.ask
        return query(state, "is_leader", node) is True and query(state, "is_alive", node) is not False

    def _led_by(self, step: TraceStep) -> list[Plain]:
        return [i for i in self.trace.nodes if self._leads(step.state, i) and not self._leads(step.before, i)]

    def _event(self, step: TraceStep, cells: list[Cell]) -> str:
        party, trigger, change = self.plights.turned(step), "", self._turn(step, cells)
        if party is not None and self.plights.is_down(step.state, party):
            return self.plights.down(party, step.number)
        if party is not None:
            if not change:
                return f"{self.plights.name(party)} restarts in step {step.number}"
            trigger = ", when it restarts"
        elif step.received is not None and step.actor is not None:
            trigger = f", after {self.plights.said(step.received)} from {self.plights.name(step.received.source)}"
        if change:
            return f"{change} from step {step.number} on{trigger}"
        return f"in step {step.number}, {self._value(step, cells[0], 'becomes')}{trigger}"

    def _turn(self, step: TraceStep, cells: list[Cell]) -> str:
        """Describe how the step's writes to ``cells`` change who leads or follows, or return "" if they do not."""
        assert step.state is not None
        query, name = self.plights.ask, self.plights.name
        undone = [with_values(step.state, {cell: value_at(step.before, cell)}) for cell in cells] or [step.before]
        for before in undone:
            for node in self.trace.nodes:
                leads, led = (self._leads(state, node) for state in (step.state, before))
                if leads and not led:
                    term = query(step.state, "term_of", node)
                    return f"{name(node)} leads" + (f" in term {term}" if term else "")
                if led and not leads:
                    return f"{name(node)} leads no more"
        for before in undone:
            for node in self.trace.nodes:
                followed = query(step.state, "leader_of", node)
                if followed in self.trace.nodes and followed != query(before, "leader_of", node):
                    return f"{name(node)} follows {name(followed)}"
        return ""

    def _place(self, cell: Cell) -> tuple[str, Type]:
        """Return the name of a location, such as ``voted_for[1]``, and its type."""
        name, value_type = list(self.trace.model.variables.items())[cell[0]]
        for index in cell[1:]:
            assert isinstance(value_type, MapType)
            name, value_type = f"{name}[{value_type.domain.show(value_type.keys[index])}]", value_type.of
        return printable(name), value_type

    def _value(self, step: TraceStep, cell: Cell, verb: str = "is") -> str:
        """Return text such as ``voted_for[1] is none``."""
        name, value_type = self._place(cell)
        assert step.state is not None
        value = value_type.show(value_at(step.state, cell))
        return printable(f"{name} {verb} {'empty' if value in ('<>', '{}') else value}")

    def _unheard(self, step: TraceStep, events: list[TraceStep]) -> str:
        """Name the earlier leaders whose election is not in the new leader's causal past."""
        if not self._led_by(step):
            return ""
        actor_steps = [event.number for event in self.trace.steps[: step.number] if event.actor == step.actor]
        past = self.causes.could_know(step.number) | self.causes.before(actor_steps)
        earlier = [event for event in events if event.number < step.number and event.number not in past]
        names = [self.plights.name(i) for event in earlier for i in self._led_by(event) if self._leads(step.state, i)]
        return f", and has not heard that {' and '.join(names)} leads" if names else ""

    # Causes

    def _reasons(self, step: TraceStep, cells: list[Cell], event: str) -> str:
        """Return a clause with the most surprising confirmed causes of a step, to follow the text ``event``."""
        needed = self.causes.before([step.number])
        candidates = [c for dep in self.causes.needs if dep.by in needed for c in self._reason(dep, needed)]
        texts: list[str] = []
        for reason in sorted(candidates, key=lambda c: c.rank):
            is_new = reason.words not in texts and reason.words not in self._told
            if is_new and len(texts) < _MOST_REASONS and self._is_shown(reason, step, cells):
                texts.append(reason.words)
                self._blamed |= reason.otherwise.without | reason.otherwise.kept.keys()
        self._told.update(texts)
        self._used |= needed
        subject = next(
            (f"{name} " for i in self.trace.nodes if event.startswith(f"{(name := self.plights.name(i))} ")), ""
        )
        use_pronoun = subject and step.received is None  # With a message, "it" could mean the sender.
        phrases = [
            f"it {text.removeprefix(subject)}" if use_pronoun and text.startswith(subject) else text for text in texts
        ]
        joined = (", and " if "," in phrases[0] else " and ").join(phrases) if phrases else ""
        return f", because {joined}" if phrases else ""

    def _is_shown(self, reason: _Reason, step: TraceStep, cells: list[Cell]) -> bool:
        """Return whether removing the cause prevents both the step's effect and the violation."""
        run = self.otherwise.run(reason.otherwise)
        if run is None or step.state is None:
            return False
        states = [point.state for point in run if point.number == step.number]
        recurs = [all(value_at(state, cell) == value_at(step.state, cell) for cell in cells) for state in states]
        return not any(recurs) and self.otherwise.avoided_by(reason.otherwise)

    def _reason(self, dep: Need, needed: frozenset[int]) -> Iterator[_Reason]:
        """Yield the noteworthy explanations of one dependency."""
        faults, source, dependent = self.plights, self.trace.steps[dep.on - 1], self.trace.steps[dep.by - 1]
        if dep.arrow is not None:
            if text := faults.out_of_order(dep.arrow):
                yield _Reason(1, text, in_order(faults, dep.arrow))
            return
        assert source.state is not None
        party, without = faults.turned(source), Intervention(without=frozenset({source.number}))
        undone = with_values(source.state, {cell: value_at(source.before, cell) for cell in dep.cells})
        if dep.cells[0][0] in self.causes.links:
            failed = [arrow for arrow in faults.arrows if _is_failed(arrow, source)]
            yield from (_Reason(2, faults.lost(arrow), without) for arrow in failed)
        elif party is not None and faults.is_down(source.state, party) != faults.is_down(undone, party):
            if dependent.actor != party and faults.is_down(source.state, party):
                yield _Reason(2, faults.down(party, source.number), without)
        elif resumed := [i for i in self.trace.nodes if self._is_resumed(source, i)]:
            paused = frozenset(step.number for step in self.trace if self._is_resumed(step, resumed[0], False))
            yield _Reason(0, faults.paused(resumed[0], source.number - 1), Intervention(without=paused))
        elif new_faults := list(faults.begun(source, undone)):
            yield _Reason(2, new_faults[0], without)
        else:
            yield from self._reset(source, dep.cells[0], needed)

    def _reset(self, step: TraceStep, cell: Cell, needed: frozenset[int]) -> Iterator[_Reason]:
        """Yield a cause if the step expires a timer or resets a cell to its initial value."""
        assert step.state is not None
        party, value, undo = (
            self.plights.turned(step),
            value_at(step.state, cell),
            Intervention(kept={step.number: (cell,)}),
        )
        if step.rule.timing is Timing.TICK:
            if value == 0:
                yield _Reason(3, f"{self._place(cell)[0]} runs out in step {step.number}", undo)
        elif value != value_at(self.trace.initial, cell):
            return
        elif party is not None:
            yield self._forgotten(step, party, needed)
        elif step.is_fault_of_environment or self._was_used(cell, step.number, needed):
            yield _Reason(0, f"{self._value(step, cell)} again since step {step.number}", undo)

    def _forgotten(self, crash: TraceStep, party: Plain, needed: frozenset[int]) -> _Reason:
        """Describe the state that a party loses in a crash and that the needed steps depend on."""
        assert crash.state is not None
        cells = [dep.cells[0] for dep in self.causes.needs if dep.on == crash.number and dep.by in needed]
        lost = [cell for cell in cells if value_at(crash.state, cell) == value_at(self.trace.initial, cell)]
        names = [self._place(cell)[0].removesuffix(f"[{self.plights.short(party)}]") for cell in lost]
        variables = listed(list(dict.fromkeys(names)))
        text = f"{self.plights.name(party)} forgets {variables} in step {crash.number}, when it goes down"
        return _Reason(0, text, Intervention(kept={crash.number: tuple(lost)}))

    def _was_used(self, cell: Cell, number: int, needed: frozenset[int]) -> bool:
        """Return whether step ``number``, by another actor, overwrites a value that an already explained event relied
        on.
        """
        writers = [
            step.number
            for step in self.trace.steps[: number - 1]
            if step.state is not None and value_at(step.before, cell) != value_at(step.state, cell)
        ]
        if not writers or number in self._used or writers[-1] not in self._used:
            return False
        writer, overwriter, last = (self.trace.steps[n - 1] for n in (writers[-1], number, max(needed)))
        return not writer.is_fault_of_environment and overwriter.actor != last.actor

    def _is_resumed(self, step: TraceStep, node: Plain, resumed: bool = True) -> bool:
        """Return whether the step ends a node's pause or, if ``resumed`` is false, starts it."""
        before, after = (self.plights.is_paused(state, node) for state in (step.before, step.state))
        return before != after and before is resumed


def _is_failed(arrow: Arrow, step: TraceStep) -> bool:
    return arrow.end == step.number and arrow.fate in (Fate.LOST, Fate.DROPPED)


def _sentence(clauses: Sequence[str]) -> str:
    text = "; ".join(clauses)
    return f"{text[0].upper()}{text[1:]}." if text else ""
