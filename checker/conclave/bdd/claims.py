"""Properties as what must not be there: bad states, and bad runs of a few shapes.

Whatever a formula says beyond these shapes is left out of its negation. That makes more runs bad, so that a proof
stands, but may not be found.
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
    """Fair runs that come to a state with ``trigger`` (``from_start``: that begin in one), and stay ``within``.

    From some time on ``lasting`` holds, and no step is taken that has a name in ``ceasing``. Each of ``recurring``
    holds again and again. owed_only: from the trigger on, they take only steps that are owed.
    """

    from_start: bool = True
    trigger: tuple[Expr, ...] = ()
    within: tuple[Expr, ...] = ()
    lasting: tuple[Expr, ...] = ()
    recurring: tuple[Expr, ...] = ()
    ceasing: tuple[str, ...] = ()
    owed_only: bool = False

    def steps(self, encoding: Encoding) -> list[Step]:
        """The steps that they may take from the trigger on."""
        return [step for step in encoding.steps if step.is_owed or not self.owed_only]

    def last_steps(self, encoding: Encoding) -> list[Step]:
        """The steps that they may take for ever."""
        model = encoding.system.model
        return [
            step
            for step in self.steps(encoding)
            if not any(is_named(model, text, step.rule.name, step.block.arguments) for text in self.ceasing)
        ]

    def end(self, encoding: Encoding) -> list[Expr]:
        """What is true of a state in which such a run stays for ever."""
        parts = map(encoding.condition, (*self.within, *self.lasting, *self.recurring))
        return [*parts, *encoding.idle(lambda step: step.is_owed)]


@dataclass(frozen=True)
class Claim:
    """A property. ``bad`` is true in no state of its ``scope``, and there are no bad ``runs``."""

    name: str
    bad: Expr
    scope: Scope = Scope.ALWAYS
    runs: tuple[BadRuns, ...] = ()

    def asked(self, encoding: Encoding) -> list[Expr]:
        """What is true of a state in its scope."""
        return encoding.idle(lambda step: not is_asked_beside(step.rule, self.scope))

    def bad_states(self, encoding: Encoding) -> list[Expr]:
        """What is true of a bad state."""
        return [encoding.condition(self.bad), *self.asked(encoding)]


def about_states(predicate: Predicate, scope: Scope) -> Claim:
    """A property of states."""
    terms = Terms()
    return Claim(predicate.name, terms.or_(terms.not_(predicate.value), predicate.fault), scope)


def about_runs(system: TransitionSystem, name: str, claim: Formula) -> Claim:
    """A temporal property, whose predicates are resolved. Its bad states are those in which one of them goes wrong."""
    formulas = StateFormulas(system)
    if is_branching(claim):
        runs = [_dead_ends(claim, formulas)]
    elif (patterns := patterns_of(normal(claim, positive=False))) is None:
        raise Unsupported(f"the formula has more than {MOST_CASES} cases")
    else:
        runs = [_bad_runs(pattern, formulas) for pattern in patterns]
    return Claim(name, formulas.fault, runs=tuple(runs))


def _dead_ends(claim: Formula, formulas: StateFormulas) -> BadRuns:
    """Of ``AG(p -> EF q)``: it holds if the steps that are owed lead from p to q on all fair runs."""
    match claim:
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
