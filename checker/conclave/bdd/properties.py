"""Properties in negated form: bad states, and bad runs that match a few temporal patterns.

Any part of the negation that does not fit a pattern is dropped. This makes more runs bad, so proofs remain sound but
may not be found.
"""

from __future__ import annotations

from dataclasses import dataclass

from conclave.bdd.encoding import EncodedStep, Encoding
from conclave.bdd.variables import Unsupported
from conclave.compiler.expr import Expr, Terms
from conclave.compiler.state_formulas import StateFormulas
from conclave.compiler.system import Predicate, TransitionSystem
from conclave.language.formula import TRUE as ANY_STATE
from conclave.language.formula import CtlFormula, Formula, Implies, is_ctl, is_propositional
from conclave.language.negation_normal_form import to_nnf
from conclave.language.patterns import MAX_CASES, Pattern, patterns_of
from conclave.language.properties import Scope, is_checked_if_enabled
from conclave.liveness.graph.step_names import matches_step_name, parse_step_names


@dataclass(frozen=True)
class BadRuns:
    """The fair runs that reach a ``trigger`` state, and satisfy ``within`` from then on.

    ``from_start``: the trigger state is the initial state.
    ``lasting``, ``recurring``: conditions that hold eventually always, and infinitely often.
    ``ceasing``: the names of the steps that are taken only finitely often.
    ``fair_only``: only fair steps are taken after the trigger.
    """

    from_start: bool = True
    trigger: tuple[Expr, ...] = ()
    within: tuple[Expr, ...] = ()
    lasting: tuple[Expr, ...] = ()
    recurring: tuple[Expr, ...] = ()
    ceasing: tuple[str, ...] = ()
    fair_only: bool = False

    def steps(self, encoding: Encoding) -> list[EncodedStep]:
        return [step for step in encoding.steps if step.is_fair or not self.fair_only]

    def loop_steps(self, encoding: Encoding) -> list[EncodedStep]:
        """Return the steps that such a run may take infinitely often."""
        model = encoding.system.model
        return [
            step
            for step in self.steps(encoding)
            if not any(matches_step_name(model, text, step.rule.name, step.block.arguments) for text in self.ceasing)
        ]

    def end(self, encoding: Encoding) -> list[Expr]:
        """Return the conditions on a state in which such a run may end."""
        parts = map(encoding.condition, (*self.within, *self.lasting, *self.recurring))
        return [*parts, *encoding.all_disabled(lambda step: step.is_fair)]


@dataclass(frozen=True)
class NegatedProperty:
    """A property that holds if no state in ``scope`` is ``bad`` and none of the ``runs`` exists."""

    name: str
    bad: Expr
    scope: Scope = Scope.ALWAYS
    runs: tuple[BadRuns, ...] = ()

    def in_scope(self, encoding: Encoding) -> list[Expr]:
        return encoding.all_disabled(lambda step: not is_checked_if_enabled(step.rule, self.scope))

    def bad_states(self, encoding: Encoding) -> list[Expr]:
        return [encoding.condition(self.bad), *self.in_scope(encoding)]


def negate_state_property(predicate: Predicate, scope: Scope) -> NegatedProperty:
    terms = Terms()
    return NegatedProperty(predicate.name, terms.or_(terms.not_(predicate.value), predicate.error), scope)


def negate_temporal_property(system: TransitionSystem, name: str, formula: Formula) -> NegatedProperty:
    """Negate a resolved temporal formula. Its bad states are those in which a predicate raises a model error."""
    formulas = StateFormulas(system)
    if is_ctl(formula):
        runs = [_negate_reachability(formula, formulas)]
    elif (patterns := patterns_of(to_nnf(formula, positive=False))) is None:
        raise Unsupported(f"the formula has more than {MAX_CASES} cases")
    else:
        runs = [_bad_runs(pattern, formulas) for pattern in patterns]
    return NegatedProperty(name, formulas.error, runs=tuple(runs))


def _negate_reachability(formula: Formula, formulas: StateFormulas) -> BadRuns:
    """Negate ``AG(p -> EF q)``, which holds if fair steps alone lead from p to q on all fair runs."""
    match formula:
        case CtlFormula("A", "G", (inner,)):
            premise, then = (inner.left, inner.right) if isinstance(inner, Implies) else (ANY_STATE, inner)
            match then:
                case CtlFormula("E", "F", (goal,)) if is_propositional(premise) and is_propositional(goal):
                    start, away = formulas.value(to_nnf(premise)), formulas.value(to_nnf(goal, positive=False))
                    return BadRuns(False, (start,), (away,), fair_only=True)
    raise Unsupported("of branching time, only AG(p -> EF q) is proved")


def _bad_runs(pattern: Pattern, formulas: StateFormulas) -> BadRuns:
    for name in pattern.finite_steps:
        parse_step_names(formulas.system.model, name)  # raises for an unknown name
    groups = pattern.first, pattern.trigger, pattern.invariant, pattern.persistent, pattern.recurring
    first, trigger, within, lasting, recurring = (tuple(map(formulas.value, parts)) for parts in groups)
    return BadRuns(not trigger, trigger or first, within, lasting, recurring, pattern.finite_steps)
