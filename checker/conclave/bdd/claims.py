"""Properties as what must not be there: bad states, and bad runs of a few shapes.

Whatever a formula says beyond these shapes is left out of its negation. That makes more runs bad, so that a proof
stands, but may not be found.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import islice, product

from conclave.bdd.encoding import Encoding, Step
from conclave.bdd.variables import Unsupported
from conclave.compiler.expr import Expr, Terms
from conclave.compiler.system import Predicate, TransitionSystem
from conclave.language.formula import TRUE as ANY_STATE
from conclave.language.formula import Atom, Branching, Formula, Implies, StepAtom, is_branching, is_propositional
from conclave.language.negation_normal_form import NO, YES, All, Freed, Literal, Normal, Some, Till, Truth, normal
from conclave.language.properties import Scope, is_asked_beside
from conclave.liveness.step_names import is_named, step_names

MOST_SHAPES = 64
"""Cases into which the negation of a formula is split."""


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
    reader = _Reader(system)
    runs = [reader.dead_ends(claim)] if is_branching(claim) else reader.shapes(normal(claim, positive=False))
    return Claim(name, reader.terms.or_(*(one.fault for one in reader.predicates.values())), runs=tuple(runs))


class _Reader:
    def __init__(self, system: TransitionSystem) -> None:
        self._system, self.terms = system, Terms()
        self.predicates: dict[Atom, Predicate] = {}

    def dead_ends(self, claim: Formula) -> BadRuns:
        """Of ``AG(p -> EF q)``: it holds if the steps that are owed lead from p to q on all fair runs."""
        match claim:
            case Branching("A", "G", (inner,)):
                premise, then = (inner.left, inner.right) if isinstance(inner, Implies) else (ANY_STATE, inner)
                match then:
                    case Branching("E", "F", (goal,)) if is_propositional(premise) and is_propositional(goal):
                        start, away = self._truth(normal(premise)), self._truth(normal(goal, positive=False))
                        return BadRuns(False, (start,), (away,), owed_only=True)
        raise Unsupported("of branching time, only AG(p -> EF q) is proved")

    def shapes(self, of: Normal) -> list[BadRuns]:
        """The runs of which a formula is true, and perhaps more."""
        cases = list(islice(_cases(of), MOST_SHAPES + 1))
        if len(cases) > MOST_SHAPES:
            raise Unsupported(f"the formula has more than {MOST_SHAPES} cases")
        return [self._shape(parts) for parts in cases]

    def _shape(self, parts: list[Normal]) -> BadRuns:
        shape = BadRuns(trigger=tuple(self._truth(part) for part in parts if _is_of_state(part)))
        for part in parts:
            if isinstance(part, Freed) and part.left == NO:
                shape = self._always(shape, part.right, is_within=True)
        for part in parts:
            if isinstance(part, Till):  # what holds until then is left out
                now = tuple(self._truth(one) for one in _conjuncts(part.right) if _is_of_state(one))
                triggers = bool(now) and shape.from_start
                shape = replace(shape, from_start=False, trigger=now) if triggers else shape
                for one in _conjuncts(part.right):
                    if isinstance(one, Freed) and one.left == NO:
                        shape = self._always(shape, one.right, is_within=triggers)
        return shape

    def _always(self, shape: BadRuns, of: Normal, is_within: bool) -> BadRuns:
        """With something that holds for ever: from the trigger on, or from some time on."""
        for part in _conjuncts(of):
            if _is_of_state(part) and is_within:
                shape = replace(shape, within=(*shape.within, self._truth(part)))
            elif _is_of_state(part):
                shape = replace(shape, lasting=(*shape.lasting, self._truth(part)))
            elif isinstance(part, Literal) and isinstance(part.of, StepAtom) and not part.positive:
                step_names(self._system.model, part.of.name)  # raises for a name that there is not
                shape = replace(shape, ceasing=(*shape.ceasing, part.of.name))
            elif isinstance(part, Till) and _is_of_state(part.right):
                shape = replace(shape, recurring=(*shape.recurring, self._truth(part.right)))
        return shape

    def _truth(self, of: Normal) -> Expr:
        terms = self.terms
        match of:
            case Literal(Atom() as atom, positive):
                if atom not in self.predicates:
                    self.predicates[atom] = self._system.compile_predicate(atom.name, atom.predicate, atom.arguments)
                return self.predicates[atom].value if positive else terms.not_(self.predicates[atom].value)
            case All(parts):
                return terms.and_(*map(self._truth, _sorted(parts)))
            case Some(parts):
                return terms.or_(*map(self._truth, _sorted(parts)))
        assert isinstance(of, Truth)
        return terms.bool(of.value)


def _cases(of: Normal) -> Iterator[list[Normal]]:
    """A formula as a disjunction of conjunctions, as far as that brings operators of time to the top."""
    if isinstance(of, All):
        for chosen in product(*(islice(_cases(part), MOST_SHAPES + 1) for part in _sorted(of.parts))):
            yield [part for case in chosen for part in case]
    elif isinstance(of, Some) and not _is_of_state(of):
        for part in _sorted(of.parts):
            yield from _cases(part)
    elif isinstance(of, Till) and isinstance(of.right, Some) and not _is_of_state(of.right):
        for part in _sorted(of.right.parts):
            yield [Till(YES, part)]
    elif of != NO:
        yield [of]


def _conjuncts(of: Normal) -> list[Normal]:
    return _sorted(of.parts) if isinstance(of, All) else [of]


def _is_of_state(of: Normal) -> bool:
    if isinstance(of, All | Some):
        return all(map(_is_of_state, of.parts))
    return isinstance(of, Truth) or (isinstance(of, Literal) and isinstance(of.of, Atom))


def _sorted(parts: frozenset[Normal]) -> list[Normal]:
    """In an order that is the same in every process: certificates count on it."""
    return sorted(parts, key=_text)


def _text(of: Normal) -> str:
    if isinstance(of, All | Some):
        return f"{type(of).__name__}({', '.join(sorted(map(_text, of.parts)))})"
    if isinstance(of, Literal):
        return f"{of.of} {of.positive}"
    return f"{type(of).__name__}({', '.join(map(_text, _operands(of)))})"


def _operands(of: Normal) -> list[Normal]:
    return [one for one in vars(of).values() if not isinstance(one, bool)]
