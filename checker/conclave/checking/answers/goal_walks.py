"""A copy of a model with wider bounds, in which the interpreter can continue from states on the horizon."""

from collections.abc import Callable, Container, Hashable, Sequence
from random import Random

from conclave.base.deadline import check_deadlines
from conclave.language.data.lifted_bounds import UNBOUNDED, ignores_bounds
from conclave.language.data.types import Plain
from conclave.language.model import Model, State
from conclave.language.steps import Step
from conclave.questions.lifted.lifting import TypeTooSmall, check_room, extensible_capacities, extensible_ranges, lift
from conclave.questions.lifted.named_numbers import Named, bounds_of, named_values, raised, widening_numbers
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.interpreter.waiting import prolonged
from conclave.semantics.traces.absolute_counters import absolute_model
from conclave.semantics.traces.widened_model import embed_state, has_bound

_IsGoal = Callable[[Step, State], bool]

_AMOUNT = 4
"""By how much the numbers of the bounds are raised, for the types and ranges that grow with them."""


class _NewNumbers(Exception):
    """A walk has passed a bound whose numbers are not raised yet."""


class WidenedModel:
    """A copy with absolute counters that ignores its bounds. One of actors only has larger parameters.

    ``numbers``: those that are raised. A walk begins again if it adds one, or extends a type.
    """

    def __init__(self, model: Model) -> None:
        self._narrow = model
        traits = Traits.of(model)
        self.numbers = {Named(name, model.parameters[name]) for name in traits.bounding_parameters}
        self.is_lifted = traits.has_editable_rules and has_bound(model)
        self._named = named_values(model) if self.is_lifted else []
        self._seen_bounds: set[Hashable] = set()
        self._ranges: dict[str, int] = {}
        self._build()

    def _build(self) -> None:
        with raised(self._narrow, self.numbers, _AMOUNT) as wide:
            lifted = lift(wide, self._ranges) if self.is_lifted else None
            self.model = absolute_model(lifted or wide) if wide.counting else lifted or wide
        sizes = extensible_ranges(lifted) | extensible_capacities(lifted) if lifted else {}
        self._extensible = {name: size for name, size in sizes.items() if name not in self._ranges}
        self.interpreter = Interpreter(self.model)
        self._successors: dict[State, dict[tuple[str, tuple[Plain, ...]], State | None]] = {}
        """Cache of successors by state and step, since walks to different goals often share a prefix."""
        self._values: dict[State, dict[Hashable, bool]] = {}

    def walks_to(self, end: State, names: Container[str], is_goal: _IsGoal, steps: int, random: Random) -> bool:
        """Return whether a random walk over the named rules reaches a goal from a state of the original model."""
        while True:
            try:
                with raised(self._narrow, [one for one in self.numbers if one.owner is not None], _AMOUNT):
                    return self._walk(embed_state(self._narrow, self.model, end), names, is_goal, steps, random)
            except _NewNumbers:
                self._build()
            except TypeTooSmall as error:
                # A rule may choose among all records that hold such a number, so it gets only what a walk needs.
                size = self._extensible[error.args[0]]
                self._ranges[error.args[0]] = steps if size == UNBOUNDED else size
                self._build()

    def _walk(self, state: State, names: Container[str], is_goal: _IsGoal, steps: int, random: Random) -> bool:
        rules = [rule for rule in self.model.rules if rule.name in names]
        for _ in range(steps):
            check_deadlines()
            candidates = [prolonged(self.interpreter, state, s, random) for s in self.interpreter.steps(state, rules)]
            random.shuffle(candidates)
            taken = self._first_change(state, candidates)
            if taken is None:
                return False
            step, state = taken
            if is_goal(step, state):
                return True
        return False

    def holds(self, name: Hashable, predicate: Callable[[Model], object], state: State) -> bool:
        """Evaluate a predicate in a state, cached under the unique ``name``. May raise ``ModelFault``."""
        cache = self._values.setdefault(state, {})
        if name not in cache:
            cache[name] = bool(self.interpreter.evaluate(predicate, state))
        return cache[name]

    def _check_numbers(self, state: State, step: Step) -> None:
        key = step.rule, *bounds_of(self.model, state, step)
        if key in self._seen_bounds:
            return
        self._seen_bounds.add(key)
        found = {(one.name, id(one.owner)) for one in widening_numbers(self.model, [(state, step)], _AMOUNT)}
        if new := {one for one in self._named if (one.name, id(one.owner)) in found} - self.numbers:
            self.numbers |= new
            raise _NewNumbers

    def _first_change(self, state: State, steps: Sequence[Step]) -> tuple[Step, State] | None:
        """Return the first of ``steps`` that changes the state, with its successor."""
        cache = self._successors.setdefault(state, {})
        for step in steps:
            key = step.rule, tuple([argument.value for argument in step.arguments])
            if key not in cache:
                outcome = self.interpreter.perform(state, step)
                if self.is_lifted and (outcome or not ignores_bounds(self.model)):
                    self._check_numbers(state, step)
                check_room(outcome and outcome.fault, self._extensible)
                cache[key] = None if outcome is None or outcome.state == state else outcome.state
            successor = cache[key]
            if successor is not None:
                return step, successor
        return None
