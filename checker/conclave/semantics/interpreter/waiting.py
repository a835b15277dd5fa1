"""How long runs in the interpreter wait, so that they cost by their events and not by their ticks."""

from collections.abc import Iterator, Sequence
from random import Random

from conclave.language.model import Rule, State
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Step
from conclave.language.timeouts.clock import indices_of
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_fine_ticks, has_phases, tick_of, wait
from conclave.language.timers import START_OF_RUN
from conclave.semantics.interpreter.interpreter import Interpreter


def ticks_to_wait(
    interpreter: Interpreter, state: State, random: Random | None = None, rules: Sequence[Rule] = ()
) -> int:
    """Return the ticks until the enabled steps may change; with ``random``, perhaps others up to the next deadline.

    ``rules``: those whose steps count. The default is all.
    """
    # Clocks advance even if nothing is due.
    latest = interpreter.next_deadline(state) or timing_of(interpreter.model).waits.get(START_OF_RUN, 1)
    changes = [latest]
    if interpreter.clocked is not None:
        now = interpreter.clocked.moment(state)
        running = filter(now.counts, interpreter.clocked.clock.timers.values())
        changes += (now.duration(timer).shortest - now.waited(timer) for timer in running)
    if has_phases(interpreter.model):
        changes.append(interpreter.stretches.until_change(state, rules or interpreter.model.rules) or latest)
    soonest = min(ticks for ticks in changes if ticks > 0)
    return soonest if random is None else random.choice((soonest, soonest, latest, random.randint(1, latest)))


def prolonged(
    interpreter: Interpreter, state: State, step: Step, random: Random | None = None, rules: Sequence[Rule] = ()
) -> Step:
    """Return a wait in place of a fine tick, and any other step as it is."""
    model = interpreter.model
    if step.arguments or not has_fine_ticks(model) or step.rule != tick_of(model).name:
        return step
    return wait(model, ticks_to_wait(interpreter, state, random, rules))


def possible_ticks(interpreter: Interpreter, state: State, ticks: int) -> int:
    """Return how many of ``ticks`` can pass before another step is due."""
    left = ticks
    while left:
        length = min(interpreter.next_deadline(state) or left, left)
        outcome = interpreter.perform(state, wait(interpreter.model, length))
        if outcome is None or outcome.state is None:
            break
        state = outcome.state
        left -= length
    return ticks - left


def due_steps(interpreter: Interpreter, state: State) -> Iterator[Step]:
    """Yield the steps that keep time from passing, if they are enabled."""
    rules = [rule for rule in interpreter.model.rules if rule.kind is not RuleKind.FAULT]
    yield from interpreter.steps(state, [rule for rule in rules if rule.timing is Pace.PROMPT])
    if (clocked := interpreter.clocked) is None:
        return
    now = clocked.moment(state)
    for rule in filter(clocked.clock.is_urgent, rules):
        for step in interpreter.steps(state, [rule]):
            if timer := clocked.clock.timer_of(rule, step.arguments):
                if now.waited(timer) >= now.duration(timer).longest:
                    yield step
            elif rule.network and (rule.network, indices_of(step.arguments[1::-1])) in now.due_links:
                yield step
