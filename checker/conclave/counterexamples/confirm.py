"""What the temporal engine reports, seen once more by the reference interpreter.

A lasso is replayed step by step; then the interpreter itself says what is possible in each state, so that it is the
interpreter that finds the loop closed and fair, and the formula violated.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable
from typing import Any

from conclave.language.counters import ENABLED_STEPS, moved, numbers_in
from conclave.language.formula import Atom, Formula, atoms_of, steps_of
from conclave.language.model import Model, State
from conclave.language.rules import Fairness as Owed
from conclave.language.steps import Argument, Step
from conclave.language.types import Plain
from conclave.liveness.fairness import STRONG, WEAK, Kind
from conclave.liveness.lasso_check import Moment, ObservedRun, check_lasso
from conclave.liveness.step_names import is_named
from conclave.runs.interpreter import Interpreter
from conclave.runs.real_numbers import growth
from conclave.runs.replay import ReplayError
from conclave.runs.trace import Trace


class Observer:
    """Looks at the states of a model through the interpreter."""

    def __init__(self, model: Model, growing: Collection[str] = ()) -> None:
        """growing: kinds of endless numbers that grow for ever, so that no message with one stays on its way."""
        self.model = model
        self.growing = growing
        self.interpreter = Interpreter(model)
        self.kinds: list[Kind] = []
        self._rules = {rule.name: rule for rule in model.rules}
        self._groups: dict[Hashable, int] = {}
        self._enabled: dict[State, tuple[Step, ...]] = vars(model).setdefault(ENABLED_STEPS, {})
        """Shared by all observers of the model: the counterexamples of its properties pass the same states."""

    def enabled(self, state: State) -> tuple[Step, ...]:
        """Every step that is possible in a state, be it beyond the horizon."""
        found = self._enabled.get(state)
        if found is None:
            found = self._enabled[state] = tuple(self.interpreter.possible(state))
        return found

    def group(self, step: Step) -> int:
        """The number of the instance that a step belongs to, as far as fairness goes; -1 where nothing is owed."""
        rule = self._rules[step.rule]
        grows = any(kind.name in self.growing for a in step.arguments for kind, _ in numbers_in(a.type, a.value))
        group = rule.group(step.arguments)
        if rule.fairness is Owed.NONE or (grows and group is None and rule.fairness is not Owed.STRONG):
            return -1
        told = {parameter.name for parameter in rule.parameters if not parameter.drawn}
        if rule.network is not None:
            told.update(rule.message_names)
        key = group or (step.rule, tuple((a.name, self._same(a)) for a in step.arguments if a.name in told))
        if key not in self._groups:
            self._groups[key] = len(self.kinds)
            self.kinds.append(STRONG if rule.fairness is Owed.STRONG else WEAK)
        return self._groups[key]

    def _same(self, argument: Argument) -> Plain:
        """What is given for a parameter, but for endless numbers that grow for ever."""
        return moved(argument.type, argument.value, lambda kind, number: 0 if kind.name in self.growing else number)

    def holds(self, atom: Atom, state: State) -> bool:
        """Whether a predicate holds in a state."""
        return bool(self.interpreter.evaluate(applied(atom), state))

    def moment(self, state: State, step: Step | None, claim: Formula) -> Moment:
        """What a formula and fairness see of a state and the step that is taken out of it (None: none, for ever)."""
        groups = {self.group(one) for one in self.enabled(state)} - {-1}
        return Moment(
            state,
            frozenset(name for name, atom in atoms_of(claim).items() if self.holds(atom, state)),
            frozenset() if step is None else frozenset(name for name in steps_of(claim) if self.is_named(step, name)),
            frozenset(groups),
            frozenset() if step is None else frozenset({self.group(step)} - {-1}),
        )

    def is_named(self, step: Step, text: str) -> bool:
        """Whether a name in a formula means this step."""
        return is_named(self.model, text, step.rule, step.arguments)


def applied(atom: Atom) -> Callable[[Any], Any]:
    """The predicate of an atom as a function of the model alone."""
    predicate = atom.predicate
    assert predicate is not None
    return lambda model: predicate(model, *atom.arguments)


def observed(trace: Trace, claim: Formula) -> tuple[ObservedRun, list[Kind]]:
    """A lasso as the interpreter sees it, and the kind of each fairness group that it met.

    Raises ``ReplayError`` where the run is said to end in a state in which something has to happen still.
    """
    assert trace.loop_start is not None
    observer = Observer(trace.model, growth(trace))
    moments = [observer.moment(step.before, step.step, claim) for step in trace]
    last = trace.states[-1]
    if trace.loop_start == len(trace):
        due = [step for step in observer.enabled(last) if observer.group(step) >= 0]
        if due:
            raise ReplayError(f"the run is said to end where {due[0]} has to happen")
        moments.append(observer.moment(last, None, claim))
    return ObservedRun(tuple(moments), trace.loop_start, last), observer.kinds


def confirm_lasso(trace: Trace, claim: Formula) -> ObservedRun:
    """The lasso as observed; raises ``ReplayError`` unless it is fair and violates the formula."""
    run, kinds = observed(trace, claim)
    problems = check_lasso(run, claim, kinds)
    if problems:
        raise ReplayError(f"the run that is to refute {claim} does not: {'; '.join(problems)}")
    return run
