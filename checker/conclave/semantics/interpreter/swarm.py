"""Random runs in the interpreter.

Each run draws its own weights for the rules (swarm testing). Uniform choices would rarely fill a link, since messages
would be delivered as fast as they are sent.
"""

from collections.abc import Callable, Iterator, Set
from random import Random

from conclave.language.model import State
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.interpreter.waiting import prolonged

_WEIGHT_DECADES = 1.5
"""The weight of a rule is at most this many powers of ten above or below 1."""


def run_without_faults(
    interpreter: Interpreter, start: State, random: Random
) -> Iterator[tuple[State, StepOutcome | None]]:
    faults = {rule.name for rule in interpreter.model.rules if rule.kind is RuleKind.FAULT}
    return random_run(interpreter, start, random, interpreter.perform, excluded=faults)


def random_run(
    interpreter: Interpreter,
    state: State,
    random: Random,
    perform: Callable[[State, Step], StepOutcome | None],
    may_wait: bool = True,
    excluded: Set[str] = frozenset(),
) -> Iterator[tuple[State, StepOutcome | None]]:
    """Yield each state with the step taken from it, until no step is enabled or one fails. ``perform`` tries a step.

    ``excluded``: the rules that the run neither takes nor waits for.
    """
    rules = interpreter.model.rules
    awaited = [rule for rule in rules if rule.name not in excluded]
    weights = {rule.name: 10 ** random.uniform(-_WEIGHT_DECADES, _WEIGHT_DECADES) for rule in rules}

    def attempts(state: State) -> Iterator[StepOutcome | None]:
        # Sorting by exponential draws is a weighted shuffle: a rule comes first in proportion to its weight.
        for rule in sorted(rules, key=lambda rule: random.expovariate(weights[rule.name])):
            steps = list(interpreter.steps(state, [rule]))
            for step in random.sample(steps, len(steps)):
                if rule.name not in excluded:
                    yield perform(state, prolonged(interpreter, state, step, random, awaited) if may_wait else step)

    while True:
        outcome = next(filter(None, attempts(state)), None)
        yield state, outcome
        if outcome is None or outcome.state is None:
            return
        state = outcome.state
