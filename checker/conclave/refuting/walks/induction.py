"""Proves that a loop repeats forever: from the state ``s + k * growth``, it leads to ``s + (k + 1) * growth``.

The interpreter executes the loop on linear numbers. One execution covers all k up to the first at which a comparison
changes its answer, and the next execution starts there. It also evaluates the formula's atoms and every guard, so the
run violates the formula and is fair if its first round says so.

Instants keep their values of the first round in each execution, and ``endless_time.py`` proves that they may advance.
"""

from collections.abc import Collection, Hashable, Sequence
from enum import Enum, auto
from itertools import combinations

from conclave.base.errors import ModelFault
from conclave.engines.counterexamples.confirm import Observer, predicates_of
from conclave.engines.liveness.ltl.lasso_check import ObservedRun, starved_groups
from conclave.language.data.types import BagType, Plain, Type
from conclave.language.formulas.formula import Formula
from conclave.language.model import Model, State
from conclave.language.steps import Step
from conclave.language.timers import has_instants
from conclave.refuting.growth.pumping import parts_of
from conclave.refuting.walks.choices import chooses_among_growing, runs_out_of_choices
from conclave.refuting.walks.linear_numbers import NotLinear, Validity, coefficients, linear
from conclave.refuting.walks.stepper import Move, Stepper, Vertex
from conclave.semantics.interpreter.growth import numbers_in, numbers_of, shape_of, with_numbers

_MAX_EXECUTIONS = 24
"""A loop whose comparisons change their answers more often stays undecided. Each execution costs a whole round."""


class Repetition(Enum):
    FOREVER = auto()
    ENDS = auto()
    """In some round, a step is disabled, or an atom or the last shape differs; or the loop becomes unfair."""
    UNDECIDED = auto()


class _LoopObserver(Observer):
    """It does not share the model's cache, since a cached guard would not note its comparisons."""

    def __init__(self, stepper: Stepper, growing: Collection[str]) -> None:
        super().__init__(stepper.model, growing)
        self.interpreter = stepper.interpreter
        self._enabled = {}


class _ProofObserver(_LoopObserver):
    """It knows which numbers grow. A message with any other number is owed its own delivery."""

    def _number_key(self, number: int) -> Hashable:
        return None if coefficients(number)[1] else number


def is_fair(stepper: Stepper, loop: Sequence[tuple[State, Step]], formula: Formula, growing: Collection[str]) -> bool:
    """Return whether a loop is fair. ``growing``: see ``Observer``."""
    return _is_fair(_LoopObserver(stepper, growing), loop, formula)


def _is_fair(observer: Observer, loop: Sequence[tuple[State, Step]], formula: Formula) -> bool:
    positions = tuple(observer.observe(state, step, formula) for state, step in loop)
    return not starved_groups(ObservedRun(positions, 0, None), observer.kinds)


def prove_repetition(
    stepper: Stepper,
    entry: State,
    moves: Sequence[Move],
    *,
    growth: Sequence[int],
    formula: Formula,
    growing: Collection[str],
) -> Repetition:
    """Decide whether ``moves`` repeat forever from ``entry``, fairly and with the same atoms in each round."""
    model = stepper.model
    observer = Observer(model)
    numbers = list(zip(numbers_of(model, entry), growth, strict=True))

    def state_in_round(k: int, validity: Validity, rest: State = entry) -> State:
        return with_numbers(model, rest, [linear(start + slope * k, slope, validity) for start, slope in numbers])

    first = 0
    patterns = set()
    end = entry
    try:
        for _ in range(_MAX_EXECUTIONS):
            if has_instants(model):
                plain = with_numbers(model, entry, [start + slope * first for start, slope in numbers])
                shifted = _shifted_end(stepper, plain, moves, formula)
                if shifted is None:
                    return Repetition.ENDS
                end = end if first else shifted

            validity = Validity()
            executed = _execute(stepper, state_in_round(first, validity), moves)
            if executed is None:
                return Repetition.ENDS
            loop, last = executed
            positions = [observer.observe_atoms(state, step, formula) for state, step in loop]
            patterns.add(tuple((position.atoms, position.steps) for position in positions))
            if len(patterns) > 1 or shape_of(model, last) != shape_of(model, end):
                return Repetition.ENDS
            if last != state_in_round(first + 1, validity, end):
                return Repetition.UNDECIDED

            _compare_messages(model, [state for state, _ in loop], validity)
            # Fairness depends only on the rounds that never end. Its guards may show that these begin later.
            is_owed_nothing = validity.rounds is None and _is_fair(_ProofObserver(stepper, growing), loop, formula)
            if is_owed_nothing and _may_lack_choices(model, loop):
                return Repetition.UNDECIDED
            if validity.rounds is None:
                return Repetition.FOREVER if is_owed_nothing else Repetition.ENDS
            first += validity.rounds
    except NotLinear, ModelFault:
        return Repetition.UNDECIDED
    return Repetition.UNDECIDED


def _shifted_end(stepper: Stepper, entry: State, moves: Sequence[Move], formula: Formula) -> State | None:
    """Return the state after one round; None unless the round stays the same however far the clocks advance."""
    from conclave.semantics.interpreter.endless_time import repeats_forever

    if (executed := _execute(stepper, entry, moves)) is None:
        return None
    loop, last = executed
    states, steps = zip(*loop, strict=True)
    return last if repeats_forever(stepper.interpreter, [*states, last], steps, predicates_of(formula)) else None


def _may_lack_choices(model: Model, loop: Sequence[tuple[State, Step]]) -> bool:
    """Return whether the loop may be fair only because the range of a rule's parameter ends."""
    names = {step.rule for _, step in loop}
    taken = [rule for rule in model.rules if rule.is_fair and rule.name in names]
    idle = [rule for rule in model.rules if rule.is_fair and rule.name not in names]
    return any(runs_out_of_choices(model, s, idle) or chooses_among_growing(model, s, taken) for s, _ in loop)


def _execute(stepper: Stepper, state: State, moves: Sequence[Move]) -> tuple[list[tuple[State, Step]], State] | None:
    """Return each step with the state before it, and the last state; None if a step is disabled."""
    loop = []
    for move in moves:
        step = stepper.interpreter.step_of(Vertex(state), move)
        outcome = None if step is None else stepper.interpreter.perform(state, step)
        if outcome is None:
            return None
        if outcome.state is None:
            raise NotLinear
        loop.append((state, outcome.step))
        state = outcome.state
    return loop, state


def _compare_messages(model: Model, states: Sequence[State], validity: Validity) -> None:
    """Limit ``validity`` to the rounds in which the numbers in messages and bags keep their order."""
    numbers = set[tuple[int, int]]()
    for state in states:
        for (name, typ), value in zip(model.variables.items(), state, strict=True):
            if name in model.networks or _has_bag(typ, value):
                numbers.update(map(coefficients, numbers_in(typ, value)))
    for left, right in combinations([linear(start, slope, validity) for start, slope in numbers], 2):
        _ = left < right, left > right


def _has_bag(typ: Type, value: Plain) -> bool:
    return isinstance(typ, BagType) or any(_has_bag(part, item) for part, item, _ in parts_of(typ, value))
