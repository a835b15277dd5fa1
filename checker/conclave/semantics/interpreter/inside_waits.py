"""The states within a wait. A ``Timer`` or an ``Instant`` may change a guard or a predicate there, and change it back.

So code that says "never", "since" or "at most" of a run must not read only the states between its steps. It asks
``inner_states``, or has ``with_inner_states`` of ``traces/trace.py`` make steps of the parts of each wait.
"""

from collections.abc import Iterator, Sequence

from conclave.language.model import Rule, State
from conclave.language.steps import Step
from conclave.language.timeouts.waits import has_phases, is_wait, ticks_of, wait
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.timer_waits import Predicate


def inner_states(
    interpreter: Interpreter,
    before: State,
    step: Step,
    rules: Sequence[Rule] = (),
    predicates: Sequence[Predicate] = (),
) -> Iterator[tuple[int, State]]:
    """Yield the states within a step on both sides of each change to the guards or predicates, with the ticks so far.

    The last state before a change matters, since a timer that time stops has waited longest there.
    """
    if not is_wait(step) or not has_phases(interpreter.model):
        return
    passed = 0
    for ticks, changed in changes_within(interpreter, before, step, rules, predicates):
        yield from _before_last_tick(interpreter, before, ticks, passed)
        passed += ticks
        before = changed
        yield passed, changed
    yield from _before_last_tick(interpreter, before, ticks_of(step) - passed, passed)


def _before_last_tick(interpreter: Interpreter, state: State, ticks: int, passed: int) -> Iterator[tuple[int, State]]:
    if ticks > 1 and (last := _after(interpreter, state, ticks - 1)) is not None:
        yield passed + ticks - 1, last


def changes_within(
    interpreter: Interpreter, state: State, step: Step, rules: Sequence[Rule], predicates: Sequence[Predicate]
) -> Iterator[tuple[int, State]]:
    """Yield each state within a wait in which an answer may have changed, with the ticks since the last."""
    left = ticks_of(step)
    while left > 1 and (ticks := _steady_ticks(interpreter, state, rules, predicates)) and ticks < left:
        changed = _after(interpreter, state, ticks)
        if changed is None:
            return
        yield ticks, changed
        state = changed
        left -= ticks


def _steady_ticks(
    interpreter: Interpreter, state: State, rules: Sequence[Rule], predicates: Sequence[Predicate]
) -> int | None:
    """Return the ticks of real time until an answer may change; None if never."""
    lengths = [interpreter.stretches.until_change(state, rules, predicates)]
    if any(rule.expiry for rule in rules):  # a timer also runs while its node is paused, and takes no step
        lengths.append(interpreter.stretches.length(state))
    return interpreter.in_real_ticks(min(filter(None, lengths), default=None))


def _after(interpreter: Interpreter, state: State, ticks: int) -> State | None:
    """Return the state after a part of a wait; None if the part has the model error in which the wait ends."""
    outcome = interpreter.perform(state, wait(interpreter.model, ticks))
    assert outcome is not None, "the whole wait has been replayed"
    return outcome.state
