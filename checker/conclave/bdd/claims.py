"""Properties in negated form: bad states, and bad runs that match a few temporal patterns.

Any part of the negation that does not fit a pattern is dropped. This makes more runs bad, so proofs remain sound but
may not be found.
"""

from __future__ import annotations

from dataclasses import dataclass

from conclave.bdd.encoding import Encoding, Step
from conclave.bdd.variables import Unsupported
from conclave.compiler.expr import Expr, Terms
from conclave.compiler.state_formulas import StateFormulas
from conclave.compiler.system import Predicate, TransitionSystem
from conclave.language.formula import TRUE as ANY_STATE
from conclave.language.formula import Branching, Formula, Implies, is_branching, is_propositional
from conclave.language.negation_normal_form import normal
from conclave.language.patterns import MOST_CASES, Pattern, patterns_of
from conclave.language.properties import Scope, is_asked_beside
from conclave.liveness.step_names import is_named, step_names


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
    owed_only: bool = False

    def steps(self, encoding: Encoding) -> list[Step]:
        return [step for step in encoding.steps if step.is_owed or not self.owed_only]

    def last_steps(self, encoding: Encoding) -> list[Step]:
        """Return the steps that such a run may take infinitely often."""
        model = encoding.system.model
        return [
            step
            for step in self.steps(encoding)
            if not any(is_named(model, text, step.rule.name, step.block.arguments) for text in self.ceasing)
        ]

    def end(self, encoding: Encoding) -> list[Expr]:
        """Return the conditions on a state in which such a run may end."""
        parts = map(encoding.condition, (*self.within, *self.lasting, *self.recurring))
        return [*parts, *encoding.idle(lambda step: step.is_owed)]


@dataclass(frozen=True)
class Claim:
    """A property that holds if no state in ``scope`` is ``bad`` and none of the ``runs`` exists."""

    name: str
    bad: Expr
    scope: Scope = Scope.ALWAYS
    runs: tuple[BadRuns, ...] = ()

    def asked(self, encoding: Encoding) -> list[Expr]:
        return encoding.idle(lambda step: not is_asked_beside(step.rule, self.scope))

    def bad_states(self, encoding: Encoding) -> list[Expr]:
        return [encoding.condition(self.bad), *self.asked(encoding)]


def about_states(predicate: Predicate, scope: Scope) -> Claim:
    terms = Terms()
    return Claim(predicate.name, terms.or_(terms.not_(predicate.value), predicate.fault), scope)


def about_runs(system: TransitionSystem, name: str, formula: Formula) -> Claim:
    """Negate a resolved temporal formula. Its bad states are those in which a predicate raises a model error."""
    formulas = StateFormulas(system)
    if is_branching(formula):
        runs = [_dead_ends(formula, formulas)]
    elif (patterns := patterns_of(normal(formula, positive=False))) is None:
        raise Unsupported(f"the formula has more than {MOST_CASES} cases")
    else:
        runs = [_bad_runs(pattern, formulas) for pattern in patterns]
    return Claim(name, formulas.fault, runs=tuple(runs))


def _dead_ends(formula: Formula, formulas: StateFormulas) -> BadRuns:
    """Negate ``AG(p -> EF q)``, which holds if fair steps alone lead from p to q on all fair runs."""
    match formula:
        case Branching("A", "G", (inner,)):
            premise, then = (inner.left, inner.right) if isinstance(inner, Implies) else (ANY_STATE, inner)
            match then:
                case Branching("E", "F", (goal,)) if is_propositional(premise) and is_propositional(goal):
                    start, away = formulas.value(normal(premise)), formulas.value(normal(goal, positive=False))
                    return BadRuns(False, (start,), (away,), owed_only=True)
    raise Unsupported("of branching time, only AG(p -> EF q) is proved")


def _bad_runs(pattern: Pattern, formulas: StateFormulas) -> BadRuns:
    for name in pattern.ceasing:
        step_names(formulas.system.model, name)  # raises for an unknown name
    first, trigger, within, lasting, recurring = (
        tuple(map(formulas.value, parts))
        for parts in (pattern.first, pattern.trigger, pattern.within, pattern.lasting, pattern.recurring)
    )
    return BadRuns(not trigger, trigger or first, within, lasting, recurring, pattern.ceasing)
