"""Reduces an LTL formula to a state property, for systems in which all runs end.

A run may end, and stutter forever, in a state in which no fair step is enabled. That final state decides most formulas,
such as "eventually always p".
"""

from itertools import islice
from random import Random

from conclave.language.formulas.final_conditions import final_condition
from conclave.language.formulas.formula import Formula
from conclave.language.formulas.negation_normal_form import to_nnf
from conclave.language.model import Model, State
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.interpreter.swarm import random_run
from conclave.semantics.transitions.state_formulas import StateFormulas
from conclave.semantics.transitions.system import Predicate, TransitionSystem

_RUNS = 30
_RUN_STEPS = 500
"""With too few or too short runs the solver is asked, and a verdict may become unknown. The values are not tuned."""


def final_state_predicate(system: TransitionSystem, formula: Formula, ends_at_horizon: bool = False) -> Predicate:
    """Return the state property "if a run may end here, it satisfies the formula". Sufficient, but not necessary.

    ends_at_horizon: whether a run also ends if its only fair steps would cross the horizon.
    """
    formulas = StateFormulas(system)
    ignored = HORIZONS if ends_at_horizon else ()
    steps = [step for step in system.instances if system.rules[step.rule] not in ignored]
    fair_guards = [step.guard for step in steps if system.rules[step.rule].is_fair]
    value = formulas.terms.or_(*fair_guards, formulas.value(final_condition(to_nnf(formula))))
    checks = tuple(check for predicate in formulas.predicates.values() for check in predicate.checks)
    return Predicate("ends well", value, checks, formulas.error)


def ends_without_faults(model: Model) -> bool:
    """Return whether one of some random runs without faults may end before the horizon."""
    interpreter = Interpreter(model)
    random = Random(0)
    faults = {rule.name for rule in model.rules if rule.kind is RuleKind.FAULT}
    fair = [rule for rule in model.rules if rule.is_fair]

    def perform(state: State, step: Step) -> StepOutcome | None:
        return None if step.rule in faults else interpreter.perform(state, step)

    for _ in range(_RUNS):
        run = random_run(interpreter, random_initial_state(model, random), random, perform)
        for state, _ in islice(run, _RUN_STEPS):
            if not any(interpreter.is_enabled(state, step) for step in interpreter.steps(state, fair)):
                return True
    return False
