"""How a run with an ``Instant`` goes on forever. It never returns to a state, since the clocks advance.

A loop closes *up to a shift*: each instant advances with a clock or stays, and nothing else changes. It repeats forever
if no comparison gets another result as these drift apart, which the model's Python shows on readings (``readings.py``).

A run may also end, although time passes: if waiting changes nothing that can be observed, the tick is a stutter step.
"""

from collections.abc import Collection, Iterator, Sequence

from conclave.language.classes.bound_rules import Rule
from conclave.language.instants import clock_variables, elapsed, instants_of
from conclave.language.model import Model, State
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Step
from conclave.language.timeouts.waits import ticks_of, wait
from conclave.language.truncation import truncation_unit
from conclave.semantics.interpreter.growth import closes_loop
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.timer_waits import Predicate

_MAX_STRETCHES = 1000
"""Of an endless wait. Code that computes with the value of a clock has a stretch for every tick."""


def is_idle(interpreter: Interpreter, state: State, predicates: Sequence[Predicate]) -> bool:
    """Return whether any time can pass, and changes neither a predicate nor the enabled steps, apart from faults."""
    assert interpreter.clocked is not None
    model = interpreter.model
    rules = _regular_rules(model)
    first = _observation(interpreter, state, predicates)
    unit = truncation_unit(model)
    round_start = state
    for _ in range(_MAX_STRETCHES):
        if interpreter.clocked.moment(state).waiting_clocks or _observation(interpreter, state, predicates) != first:
            return False
        ticks = interpreter.stretches.until_change(state, rules, predicates)
        if ticks is not None and unit > 1:  # a truncated reading never stops changing, but its rounds may be alike
            waited = elapsed(model, state) - elapsed(model, round_start)
            if waited == unit:
                if repeats_forever(interpreter, [round_start, state], [wait(model, unit)], predicates):
                    return True
                round_start = state
            ticks = min(ticks, unit - waited % unit)
        later = _after(interpreter, state, wait(model, ticks or 1))
        if ticks is None or later is None:
            return later is not None
        state = later
    return False


def rests_in_rounds(
    interpreter: Interpreter, state: State, predicates: Sequence[Predicate], busy: Collection[Rule]
) -> bool:
    """Return whether all rounds of a ``Truncation`` are alike from a state on, and enable none of the ``busy`` rules.

    The predicates may change within a round. Their present values then recur forever.
    """
    assert interpreter.clocked is not None
    unit = truncation_unit(interpreter.model)
    one_round = wait(interpreter.model, unit)
    if unit == 1 or (later := _after(interpreter, state, one_round)) is None:
        return False
    for inner in _within(interpreter, state, one_round, predicates):
        is_busy = any(interpreter.is_enabled(inner, step) for step in interpreter.steps(inner, [*busy]))
        if is_busy or interpreter.clocked.moment(inner).waiting_clocks:
            return False
    return repeats_forever(interpreter, [state, later], [one_round], predicates)


def repeats_forever(
    interpreter: Interpreter, states: Sequence[State], steps: Sequence[Step], predicates: Sequence[Predicate] = ()
) -> bool:
    """Return whether each further round of a loop has the same steps, guards and values of the predicates.

    states: those before each step, and the one after the last.
    """
    model = interpreter.model
    if not closes_loop(model, states[0], states[-1]):
        return False
    shifts = _shifts(model, states[0], states[-1])
    if shifts is None or not {0, *_clock_shifts(model, states[0], states[-1])}.issuperset(shifts):
        return False

    rules = {rule.name: rule for rule in model.rules}
    later = states[-1]
    for state, step in zip(states, steps, strict=False):
        rule = rules[step.rule]
        advances = _shifts(model, state, later)
        if advances is None or min(advances) < 0:
            return False
        asked = [rule, *_regular_rules(model)]
        inner = _within(interpreter, state, step, predicates) if rule.timing is Pace.TICK else [state]
        if not all(interpreter.stretches.survives_shifts(one, advances, asked, predicates) for one in inner):
            return False

        if rule.network is not None:  # the message has advanced, too
            counterparts = zip(interpreter.steps(state, [rule]), interpreter.steps(later, [rule]), strict=False)
            step = next((new for old, new in counterparts if old == step), step)
        if (successor := _after(interpreter, later, step)) is None:
            return False
        later = successor
    return closes_loop(model, states[-1], later) and _shifts(model, states[-1], later) == shifts


def _regular_rules(model: Model) -> list[Rule]:
    return [rule for rule in model.rules if rule.kind is not RuleKind.FAULT]


def _observation(interpreter: Interpreter, state: State, predicates: Sequence[Predicate]) -> list[bool]:
    steps = interpreter.steps(state, _regular_rules(interpreter.model))
    guards = [interpreter.is_enabled(state, step) for step in steps]
    return guards + [bool(interpreter.evaluate(predicate, state)) for predicate in predicates]


def _after(interpreter: Interpreter, state: State, step: Step) -> State | None:
    outcome = interpreter.perform(state, step)
    return None if outcome is None else outcome.state


def _shifts(model: Model, before: State, after: State) -> list[int] | None:
    """Return by how much each instant has advanced; None if the states differ in their number."""
    old = instants_of(model, before)
    new = instants_of(model, after)
    return [end - start for start, end in zip(old, new, strict=True)] if len(old) == len(new) else None


def _clock_shifts(model: Model, before: State, after: State) -> list[int]:
    clocks = clock_variables(model)
    mixed = tuple(new if name in clocks else old for name, old, new in zip(model.variables, before, after, strict=True))
    return _shifts(model, before, mixed) or []


def _within(interpreter: Interpreter, state: State, step: Step, predicates: Sequence[Predicate]) -> Iterator[State]:
    """Yield each state of a wait from which the model's code takes another path."""
    model = interpreter.model
    ticks_left = ticks_of(step)
    while True:
        yield state
        changes = interpreter.stretches.until_change(state, _regular_rules(model), predicates)
        ticks = min(filter(None, [ticks_left, changes, interpreter.next_deadline(state)]))
        ticks_left -= ticks
        if not ticks_left or (later := _after(interpreter, state, wait(model, ticks))) is None:
            return
        state = later
