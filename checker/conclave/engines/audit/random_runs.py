"""The audit for engines that list no states: it evaluates the proved properties along random runs in Python."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from functools import lru_cache, partial
from itertools import islice
from random import Random

from conclave.base.errors import ModelFault, ModelMistake
from conclave.base.work import unmetered
from conclave.engines.audit.budget import SampleBudget
from conclave.engines.audit.comparison import StateComparison, value_of
from conclave.engines.audit.discrepancy import AuditError, error_discrepancy, property_discrepancy
from conclave.language.data.sizes import Overflow, with_large_sizes
from conclave.language.model import Model, Rule, State
from conclave.language.properties import NO_MODEL_ERROR, Property, is_checked_if_enabled
from conclave.language.steps import Argument, Step
from conclave.language.timeouts.waits import is_wait, wait
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.interpreter.swarm import random_run
from conclave.semantics.transitions.evaluate_expr import apply_updates, evaluate
from conclave.semantics.transitions.system import CellState, Instance, TransitionSystem

_MIN_STEPS = 700
"""Comparing so many steps with expressions takes about 25 ms."""

_STEPS_PER_INSTANCE = 5
"""A large model tries many steps in each state, so its sample grows with the instances of its rules."""

_MAX_RUN_LENGTH = 200

_PREDICATES_EVERY = 8
"""Steps between two comparisons of the predicates that are not state properties, such as atoms of formulas."""


class RandomRunAudit:
    """Simulates the runs once, when the first proof is to be confirmed.

    subject: the compiled model, against which every attempted step is compared; or the model, if the engine has none.
    properties: the state properties that the engine may prove.
    searched_states: the states that the engine has listed, if any. The sample grows with them.
    """

    def __init__(
        self, subject: TransitionSystem | Model, properties: Sequence[Property], searched_states: int = 0
    ) -> None:
        self._system: TransitionSystem | None = None
        if isinstance(subject, TransitionSystem):
            self._system = subject
            self._model = subject.model
        else:
            self._model = subject
        self._properties = properties
        self._searched_states = searched_states
        self._contradictions: dict[str, Callable[[], AuditError]] | None = None

    @unmetered()
    def confirm(self, names: Iterable[str]) -> None:
        """Raise ``AuditError`` if a run contradicts the compiled model, or one of the properties with these names."""
        if self._contradictions is None:
            self._contradictions = self._find_contradictions()

        for name in names:
            if name in self._contradictions:
                raise self._contradictions[name]()

    def _find_contradictions(self) -> dict[str, Callable[[], AuditError]]:
        instances = 0 if self._system is None else len(self._system.instances)
        budget = SampleBudget(max(_MIN_STEPS, _STEPS_PER_INSTANCE * instances), self._searched_states)
        random = Random(0)  # a fixed seed, so that an error can be reproduced
        contradictions: dict[str, Callable[[], AuditError]] = {}
        runs = _RandomRuns(self._model, self._system, self._properties, random, budget, contradictions)

        while not budget.is_spent:
            has_outgrown_size = runs.run()
            # A proof may be for every size, so the runs go on in a larger model, which has no compiled form.
            if has_outgrown_size and runs.model is self._model:
                runs = _RandomRuns(
                    with_large_sizes(self._model), None, self._properties, random, budget, contradictions
                )
        return contradictions


class _RandomRuns:
    """Random runs of a model. ``contradictions`` receives an error factory for each violated property."""

    def __init__(
        self,
        model: Model,
        system: TransitionSystem | None,
        properties: Sequence[Property],
        random: Random,
        budget: SampleBudget,
        contradictions: dict[str, Callable[[], AuditError]],
    ) -> None:
        self.model = model
        self._random = random
        self._budget = budget
        self._contradictions = contradictions
        self._comparison = None if system is None else StateComparison(system)
        self._interpreter = Interpreter(model)
        self._rules = {rule.name: rule for rule in model.rules}
        self._properties = [prop for prop in properties if prop.name != NO_MODEL_ERROR.name]

        self._instances: defaultdict[tuple[str, tuple[Argument, ...]], list[Instance]] = defaultdict(list)
        if system is not None:
            self._encode = lru_cache(maxsize=1)(system.encode)
            for instance in system.instances:
                self._instances[system.rules[instance.rule].name, instance.arguments].append(instance)

    def run(self) -> bool:
        """Simulate one run, and return whether it ends because an open size is too small."""
        start = random_initial_state(self.model, self._random)
        run = random_run(self._interpreter, start, self._random, self._perform)
        for length, (state, outcome) in enumerate(islice(run, _MAX_RUN_LENGTH)):
            self._budget.count_state()
            self._check_properties(state, None if outcome is None else self._rules[outcome.step.rule])
            if length % _PREDICATES_EVERY == _PREDICATES_EVERY // 2:
                self._compare_predicates(state)

            if outcome is None or self._budget.is_spent:
                break
            if isinstance(outcome.fault, Overflow) and outcome.fault.size.is_open:
                return True
            if outcome.fault is not None:
                error = partial(error_discrepancy, self.model, state, outcome.step, outcome.fault)
                self._contradictions.setdefault(NO_MODEL_ERROR.name, error)
        return False

    def _compare_predicates(self, state: State) -> None:
        if self._comparison is None:
            return
        cells = self._encode(state)
        for predicate in self._comparison.system.later_predicates:
            self._comparison.check_predicate(state, predicate, value_of(predicate, cells))

    def _perform(self, state: State, step: Step) -> StepOutcome | None:
        """Try a step, and compare the result with that of the compiled model."""
        self._budget.count_steps(1)
        if is_wait(step):  # the compiled model has only its first tick
            self._perform(state, wait(self.model, 1))
        if self._comparison is None or is_wait(step):
            return self._interpreter.perform(state, step)
        cells = self._encode(state)
        compiled = self._compiled_outcome(self._comparison.system, self._rules[step.rule], step, cells)
        return next(iter(self._comparison.check_steps(state, cells, [step], compiled)), None)

    def _compiled_outcome(
        self, system: TransitionSystem, rule: Rule, step: Step, cells: CellState
    ) -> dict[Step, CellState | None]:
        """Evaluate a step in the compiled model, in the form that ``StateComparison.check_steps`` takes."""
        for instance in self._instances.get((rule.name, system.instance_arguments(step)), ()):
            code = [] if instance.message_code is None else [instance.message_code]
            is_enabled, is_error, *message = evaluate([instance.guard, instance.error, *code], cells)
            if (is_enabled or is_error) and system.step(instance.label + sum(message), cells) == step:
                if is_error:
                    return {step: None}
                return {step: apply_updates(instance, cells, evaluate([*instance.updates.values()], cells))}
        return {}

    def _check_properties(self, state: State, enabled_rule: Rule | None) -> None:
        for prop in self._properties:
            # One enabled rule is often enough to rule the state out. ``_is_in_scope`` tries all steps, so it is asked
            # last.
            is_out_of_scope = enabled_rule is not None and not is_checked_if_enabled(enabled_rule, prop.scope)
            if is_out_of_scope or prop.name in self._contradictions:
                continue

            try:
                value: bool | ModelFault = bool(self._interpreter.evaluate(prop.function, state))
            except ModelFault as error:
                value = error
            except ModelMistake:  # it speaks of earlier states, with ever(...)
                continue

            if value is not True and not isinstance(value, Overflow) and self._is_in_scope(prop, state):
                self._contradictions[prop.name] = partial(
                    property_discrepancy, self.model, state, prop.name, prop.function, value, "True in every state"
                )

    def _is_in_scope(self, prop: Property, state: State) -> bool:
        """Return whether a state is in the scope of a property, such as the quiescent states."""
        return all(
            is_checked_if_enabled(self._rules[step.rule], prop.scope) for step in self._interpreter.enabled_steps(state)
        )
