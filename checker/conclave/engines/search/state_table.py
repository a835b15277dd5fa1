"""All states and steps of a small model, found by its own Python.

``StateTable`` searches breadth first, and stops whenever compiling seems faster. It does not try every step:
``PruningInterpreter`` skips those that it knows to be disabled, and a parameter that chooses from a set or bag takes
only the elements that are present. The plain interpreter confirms a sample of what was skipped.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import reduce
from itertools import islice
from operator import getitem
from random import Random
from typing import Any

from conclave.base.errors import Beyond, Disabled, InternalError
from conclave.engines.search.pruning_interpreter import Effect, PruningInterpreter
from conclave.language.data.counters import normal_form
from conclave.language.data.types import BagType, SetType
from conclave.language.model import Model, Rule, State
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.semantics.compiler.chosen_elements import chosen_element
from conclave.semantics.compiler.compile import Compiler
from conclave.semantics.compiler.size_limits import count_candidates
from conclave.semantics.compiler.survey import Observations
from conclave.semantics.frontend import core
from conclave.semantics.interpreter.instrumented import instrumentation
from conclave.semantics.interpreter.interpreter import LIVE_STEPS, Interpreter, instance_arguments
from conclave.semantics.interpreter.marks import Marks, TooMuchWork
from conclave.semantics.traces.starved_timeouts import must_expire

_MAX_INITIAL = 100_000
"""Limit on the initial values that Python filters by the model's initial condition."""

_AUDITED_STEPS = 300

_GROWTH_EXPONENT = 3
_MAX_GROWTH = 8


class StateTable:
    """A breadth-first search in turns, which ends after the first level with a model error. Raises ``TooMuchWork``.

    numbers: the number of each state. The initial states come first.
    steps: by expanded state, the steps that have a successor or exceed a bound, each with the index of its rule.
    failing: the states in which a step is a model error.
    with_timeout: the states in which a timeout runs that must expire.
    passed: the marks that these steps and the predicates so far have passed.
    """

    def __init__(self, model: Model, marks: Marks) -> None:
        if count_candidates(model) > _MAX_INITIAL:
            raise TooMuchWork

        self.model = model
        self.marks = marks
        self._interpreter = PruningInterpreter(model, marks)
        self._plain = Interpreter(model)
        cells = Compiler(model).cells
        # The survey has to hear of each rule that may read counters.
        rules = () if model.counting else model.rules
        self._chosen = {rule.name: chosen_element(model, cells, rule, (SetType, BagType)) for rule in rules}
        self._initial_states = model.initial_states()
        self.states: list[State] = []
        self.initial = 0
        self.numbers: dict[State, int] = {}
        self.steps: list[list[tuple[int, Step, Effect]]] = []
        self.failing: set[int] = set()
        self.with_timeout: set[int] = set()
        self.passed: set[int] = set()
        self.observed = Observations(self.states, counter_users=self._interpreter.counter_users)

        self._live: dict[State, list[Step]] = {}
        self._dead: list[set[tuple[str, int]]] = []
        self._witnessed: set[tuple[int, Any]] = set()
        self._level_end = 0
        self._timing = None if self._plain.timing is None else self._plain.timing.among(self._live)

    @property
    def forecast(self) -> float:
        """A guess at the number of all states. The fewer of those found are expanded, the more are still to come."""
        growth = (len(self.states) / max(1, len(self.steps))) ** _GROWTH_EXPONENT
        return len(self.states) * min(growth, _MAX_GROWTH)

    def advance(self, max_forecast: float) -> bool:
        """Search until the forecast exceeds a limit. Return whether the search has ended."""
        for state in self._initial_states:
            self.numbers[state] = self.initial
            self.states.append(state)
            self.initial += 1
            if self.forecast > max_forecast:
                return False

        with self.marks.code.applied():
            while len(self.steps) < self._level_end or self._begin_level():
                if self.forecast > max_forecast:
                    return False
                self._expand(self.states[len(self.steps)])

        self._audit()
        self._note_revivals()
        LIVE_STEPS[self.model] = self._live
        return True

    def _begin_level(self) -> bool:
        self._level_end = len(self.states)
        return len(self.steps) < self._level_end and not self.failing

    def _expand(self, state: State) -> None:
        self._interpreter.enter(state)
        self._dead.append(self._interpreter.dead)
        rules = self.model.rules
        live = [(r, *found) for r, rule in enumerate(rules) for found in self._live_steps(rule, state)]
        self._live[state] = [step for _, step, _ in live]
        is_urgent = any(rules[r].timing is Pace.PROMPT for r, _, _ in live)
        if any(must_expire(rules[r]) for r, _, _ in live):
            self.with_timeout.add(len(self.steps))

        steps = []
        for r, step, untimed in live:
            self._witness(r, step, untimed)
            effect = self._with_timing(state, step, untimed)
            if effect.obstacle is Disabled:
                continue
            if is_urgent and rules[r].timing is Pace.TICK and effect.obstacle is not Beyond:
                continue
            if effect.obstacle not in (None, Beyond):
                self.failing.add(len(self.steps))
                continue

            steps.append((r, step, effect))
            if effect.successor is not None:
                self.passed.update(effect.marks)
                if self.numbers.setdefault(effect.successor, len(self.states)) == len(self.states):
                    self.states.append(effect.successor)
        self.steps.append(steps)

    def _live_steps(self, rule: Rule, state: State) -> list[tuple[Step, Effect]]:
        chosen = self._chosen.get(rule.name)
        if chosen is None:
            return self._interpreter.live_steps(rule)

        variables = dict(zip(self.model.variables, state, strict=True))
        choices = []
        for others, collection in chosen.collections.items():
            values = [other.value for other in others]
            elements = set(reduce(getitem, collection.indices, variables[collection.variable]))
            choices += [(*values[: chosen.position], element, *values[chosen.position :]) for element in elements]
        return self._interpreter.live_among(rule, choices)

    def _with_timing(self, state: State, step: Step, effect: Effect) -> Effect:
        """Apply the timing of ``@timeout``. It depends on the whole state, so the pruning interpreter leaves it out."""
        if self._timing is None:
            return effect
        self.marks.reset()
        if type(self._timing.obstacle(state, step)) is Disabled:
            return effect._replace(obstacle=Disabled)
        return effect if effect.successor is None else effect._replace(successor=normal_form(self.model))

    def _witness(self, r: int, step: Step, effect: Effect) -> None:
        """Keep an instance for the survey if it is the first of its rule to pass some mark, or to end in this way."""
        news = {(r, mark) for mark in (*effect.marks, effect.obstacle)} - self._witnessed
        if news:
            self._witnessed |= news
            self.observed.nodes |= self.marks.nodes(effect.marks)
            arguments = instance_arguments(self.model.rules[r], step)
            self.observed.witnesses.add((step.rule, tuple(argument.value for argument in arguments)))

    def _note_revivals(self) -> None:
        """Record the rules that make dead counters live again, since such a step depends on their values."""
        for dead, steps in zip(self._dead, self.steps, strict=True):
            if dead:
                for _, step, effect in steps:
                    target = len(self._dead) if effect.successor is None else self.numbers[effect.successor]
                    if target < len(self._dead) and not dead <= self._dead[target]:
                        self.observed.counter_users.add(step.rule)

    def _audit(self) -> None:
        """Have the plain interpreter confirm that some of the skipped steps are disabled."""
        random = Random(0)
        plain = self._plain
        for state in random.sample(list(self._live), min(3, len(self._live))):
            steps = list(islice(plain.steps(state), 10 * _AUDITED_STEPS))
            for step in random.sample(steps, min(_AUDITED_STEPS // 3, len(steps))):
                if type(plain.obstacle(state, step)) is not Disabled and step not in self._live[state]:
                    raise InternalError(f"the interpreter has skipped {step}, which is enabled")

    def evaluate(self, predicate: Callable[[Any], Any], source: Any) -> tuple[list[bool | None], set[core.Node]]:
        """Return a predicate's value in each state, None for a model error, and the code that it has run.

        ``source`` is the user's function, which ``predicate`` calls.
        """
        passed: set[int] = set()
        values = []
        with self._code_for(source):
            for state in self.states:
                self._interpreter.enter(state)
                values.append(self._interpreter.holds(predicate, passed))
        self.model.load(self.states[-1])
        self.passed |= passed
        return values, self.marks.nodes(passed)

    @contextmanager
    def _code_for(self, source: Any) -> Iterator[None]:
        extra = source if hasattr(source, "__code__") else None
        with instrumentation(type(self.model), extra).applied(), self.marks.code.applied():
            yield
