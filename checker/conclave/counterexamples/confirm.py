"""Confirms the lassos of the temporal engine with the reference interpreter.

The interpreter replays the lasso and recomputes the enabled steps in each state. It thus establishes independently that
the loop closes, is fair and violates the formula.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable
from typing import Any

from conclave.language.counters import ENABLED_STEPS, counter_values, map_counters
from conclave.language.formula import Atom, Formula, atoms_of, steps_of
from conclave.language.model import Model, State
from conclave.language.rules import Fairness
from conclave.language.steps import Argument, Step
from conclave.language.types import Plain
from conclave.liveness.graph.fairness import STRONG, WEAK, FairnessKind
from conclave.liveness.graph.step_names import matches_step_name
from conclave.liveness.ltl.lasso_check import ObservedRun, Position, check_lasso
from conclave.runs.absolute_counters import loop_growth
from conclave.runs.interpreter import Interpreter
from conclave.runs.replay import ReplayError
from conclave.runs.trace import Trace


class Observer:
    """Evaluates atoms, enabled steps and fairness groups with the interpreter."""

    def __init__(self, model: Model, growing: Collection[str] = ()) -> None:
        """``growing`` names the counters that grow forever; a message that holds one cannot stay in transit."""
        self.model = model
        self.growing = growing
        self.interpreter = Interpreter(model)
        self.kinds: list[FairnessKind] = []
        self._rules = {rule.name: rule for rule in model.rules}
        self._groups: dict[Hashable, int] = {}
        self._enabled: dict[State, tuple[Step, ...]] = vars(model).setdefault(ENABLED_STEPS, {})
        """Cached on the model, because the counterexamples of its properties share many states."""

    def enabled(self, state: State) -> tuple[Step, ...]:
        """Return the enabled steps, including those that cross the horizon."""
        if state not in self._enabled:
            self._enabled[state] = tuple(self.interpreter.enabled_steps(state))
        return self._enabled[state]

    def fairness_group(self, step: Step) -> int:
        """Return the index of a step's fairness constraint, or -1 if it has none."""
        rule = self._rules[step.rule]
        counters = (counter for a in step.arguments for counter, _ in counter_values(a.type, a.value))
        grows = any(counter.name in self.growing for counter in counters)
        group = rule.fairness_group(step.arguments)
        if rule.fairness is Fairness.NONE or (grows and group is None and rule.fairness is not Fairness.STRONG):
            return -1
        key_names = {parameter.name for parameter in rule.parameters if not parameter.is_random}
        if rule.network is not None:
            key_names.update(rule.message_names)
        arguments = ((a.name, self._without_growing(a)) for a in step.arguments if a.name in key_names)
        key = group or (step.rule, tuple(arguments))
        if key not in self._groups:
            self._groups[key] = len(self.kinds)
            self.kinds.append(STRONG if rule.fairness is Fairness.STRONG else WEAK)
        return self._groups[key]

    def _without_growing(self, argument: Argument) -> Plain:
        """Return an argument's value with the growing counters set to 0."""
        return map_counters(argument.type, argument.value, lambda kind, n: 0 if kind.name in self.growing else n)

    def holds(self, atom: Atom, state: State) -> bool:
        return bool(self.interpreter.evaluate(atom_function(atom), state))

    def observe(self, state: State, step: Step | None, formula: Formula) -> Position:
        """Return the atoms and fairness groups at one position. ``step`` is None if the run stutters forever."""
        groups = {self.fairness_group(enabled) for enabled in self.enabled(state)} - {-1}
        return Position(
            state,
            frozenset(name for name, atom in atoms_of(formula).items() if self.holds(atom, state)),
            frozenset() if step is None else frozenset(name for name in steps_of(formula) if self.is_named(step, name)),
            frozenset(groups),
            frozenset() if step is None else frozenset({self.fairness_group(step)} - {-1}),
        )

    def is_named(self, step: Step, text: str) -> bool:
        """Return whether a step name in a formula matches this step."""
        return matches_step_name(self.model, text, step.rule, step.arguments)


def atom_function(atom: Atom) -> Callable[[Any], Any]:
    """Return the atom's predicate with its arguments bound."""
    predicate = atom.predicate
    assert predicate is not None
    return lambda model: predicate(model, *atom.arguments)


def observe_lasso(trace: Trace, formula: Formula) -> tuple[ObservedRun, list[FairnessKind]]:
    """Return the lasso as the interpreter sees it, and the kind of each fairness group.

    Raises ``ReplayError`` if the run stops although a fair step is enabled.
    """
    assert trace.loop_start is not None
    observer = Observer(trace.model, loop_growth(trace))
    positions = [observer.observe(step.before, step.step, formula) for step in trace]
    last = trace.states[-1]
    if trace.loop_start == len(trace):
        fair_steps = [step for step in observer.enabled(last) if observer.fairness_group(step) >= 0]
        if fair_steps:
            raise ReplayError(f"the run is said to end where {fair_steps[0]} has to happen")
        positions.append(observer.observe(last, None, formula))
    return ObservedRun(tuple(positions), trace.loop_start, last), observer.kinds


def confirm_lasso(trace: Trace, formula: Formula) -> ObservedRun:
    """Return the observed lasso, or raise ``ReplayError`` unless it is fair and violates the formula."""
    run, kinds = observe_lasso(trace, formula)
    problems = check_lasso(run, formula, kinds)
    if problems:
        raise ReplayError(f"the run that is to refute {formula} does not: {'; '.join(problems)}")
    return run
