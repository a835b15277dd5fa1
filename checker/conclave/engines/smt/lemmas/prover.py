"""Proves claims with a SAT solver. What is cheap to refute comes first, so that a proof that fails does so early."""

from collections.abc import Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass
from enum import Enum, auto
from functools import cached_property

from conclave.base.numerals import plural
from conclave.engines.smt.bit_blasting import SystemCircuit
from conclave.engines.smt.certificate import step_names
from conclave.engines.smt.circuit import FALSE, TRUE, Literal
from conclave.engines.smt.lemmas.claims import Claim, ProofSystem
from conclave.engines.smt.lemmas.invariant import Dropped, drop_lemmas
from conclave.engines.smt.lemmas.queries import StepSolver
from conclave.engines.smt.lemmas.ranking import Ranking, find_ranking
from conclave.engines.smt.lemmas.signals import guess_signals
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Term
from conclave.language.data.sizes import describe_sizes
from conclave.semantics.results.limits import WITHOUT_FULL_LINKS, WITHOUT_MODEL_ERRORS, Limit, LimitKind

_MAX_VALUE_LENGTH = 120
"""Longer values are cut to this many characters in a message for the user."""


class OpenErrors(Enum):
    """The model errors that an invariant does not exclude."""

    NONE = auto()
    FULL_LINK = auto()
    ANY = auto()


@dataclass(frozen=True)
class LemmaProof:
    """The names of the lemmas in the invariant, and those of the signals on each level of the ranking function."""

    lemmas: tuple[str, ...]
    levels: tuple[tuple[str, ...], ...]
    open_errors: OpenErrors


def proof_limits(subject: ProofSystem, open_errors: OpenErrors) -> tuple[Limit, ...]:
    """Return all that a proof leaves out."""
    if open_errors is OpenErrors.NONE:
        return subject.horizon
    if open_errors is OpenErrors.FULL_LINK:
        return (*subject.horizon, WITHOUT_FULL_LINKS)
    if sizes := describe_sizes(subject.model):
        return (*subject.horizon, Limit(LimitKind.OPEN_SIZE, f"runs without a model error, with {', '.join(sizes)}"))
    return (*subject.horizon, WITHOUT_MODEL_ERRORS)


Result = tuple[Claim, LemmaProof | str]
"""A claim with its proof, or with the reason why there is none."""


class LemmaProver:
    """Proves claims about one system. Any method may raise ``GaveUp``."""

    def __init__(self, subject: ProofSystem, limits: Limits) -> None:
        self._subject = subject
        self._limits = limits
        self._system = SystemCircuit(subject.encoding)
        self._dropped: list[Dropped] = []
        self._plain_rankings: dict[frozenset[int], Ranking] = {}

    def prove(self, claims: Sequence[Claim], tolerated: OpenErrors) -> Iterator[Result]:
        """Yield a result for each claim. A proof leaves at most the ``tolerated`` model errors open."""
        system = self._system
        lemmas = {name: system.literal(term) for name, term in self._subject.lemmas.items()}
        with closing(StepSolver(system, self._limits)) as solver:
            solver.assume(system.types)
            solver.include([*lemmas.values()])
            assumed = dict(lemmas)
            dropping = drop_lemmas(system, lemmas, self._limits)

            pending = list(claims)
            while True:
                gaps = {claim: gap for claim in pending if (gap := self._gap(solver, assumed, claim, tolerated))}
                yield from gaps.items()
                pending = [claim for claim in pending if claim not in gaps]
                if not pending:
                    return

                dropped = next(dropping, None)
                if dropped is None:
                    break
                self._dropped.append(dropped)
                del assumed[dropped.lemma]
            open_errors = self._open_errors(solver, assumed)

        invariant = [lemmas[name] for name in assumed]
        for claim in pending:
            ranking = self._ranking(claim, invariant)
            if ranking.endless:
                yield claim, self._describe_loop(ranking)
            else:
                yield claim, LemmaProof(tuple(assumed), ranking.levels, open_errors)

    def _gap(self, solver: StepSolver, assumed: dict[str, Literal], claim: Claim, tolerated: OpenErrors) -> str:
        """Return why the lemmas would not prove the claim even if they were true, or an empty text."""
        if self._is_possible(solver, assumed, claim.bad):
            problem = "it may be violated in a state" if claim.finite is None else "a run may end in a state"
            if claim.finite is not None:
                problem += " in which it is not fulfilled, and"
            return f"{problem} that no lemma rules out: {self._describe_state(solver)}{self._describe_dropped()}"

        if tolerated is not OpenErrors.ANY and self._is_possible(solver, assumed, self._subject.grave_error):
            return f"no lemma rules out a model error in this state: {self._describe_state(solver)}"
        return ""

    def _open_errors(self, solver: StepSolver, assumed: dict[str, Literal]) -> OpenErrors:
        if self._is_possible(solver, assumed, self._subject.grave_error):
            return OpenErrors.ANY
        if self._is_possible(solver, assumed, self._subject.encoding.error):
            return OpenErrors.FULL_LINK
        return OpenErrors.NONE

    def _is_possible(self, solver: StepSolver, assumed: dict[str, Literal], condition: Term) -> bool:
        return solver.is_possible(self._system.literal(condition), *assumed.values())

    def _ranking(self, claim: Claim, invariant: Sequence[Literal]) -> Ranking:
        """Try without the invariant first: that is much cheaper, and serves all claims about the same steps."""
        steps = claim.finite
        if steps is None or claim.fulfilled is None:
            return Ranking((), ())

        for ranked, ranking in self._plain_rankings.items():
            if steps <= ranked and not ranking.endless:
                return ranking

        if steps not in self._plain_rankings:
            plain = self._plain_rankings[steps] = find_ranking(self._system, self._signals, steps, (), self._limits)
            if not plain.endless:
                return plain

        assumed = [*invariant, self._system.literal(claim.fulfilled) ^ 1]
        return find_ranking(self._system, self._signals, steps, assumed, self._limits)

    @cached_property
    def _signals(self) -> dict[str, Literal]:
        names: dict[Literal, str] = {}
        for name, literal in guess_signals(self._system).items():
            names.setdefault(literal, name)
        return {name: literal for literal, name in names.items() if literal not in (FALSE, TRUE)}

    # Reasons.

    def _describe_loop(self, ranking: Ranking) -> str:
        compiled = self._subject.system
        rules = dict.fromkeys(compiled.rules[compiled.instances[index].rule].name for index in ranking.endless)
        return f"these steps may repeat forever: {', '.join(rules)}"

    def _describe_state(self, solver: StepSolver) -> str:
        compiled = self._subject.system
        state = compiled.decode(solver.state())

        parts = []
        for (name, (value_type, cells)), value in zip(compiled.places.items(), state, strict=True):
            if any(cell not in compiled.constants for cell in cells):
                text = value_type.show(value)
                if len(text) > _MAX_VALUE_LENGTH:
                    text = f"{text[:_MAX_VALUE_LENGTH]}..."
                parts.append(f"{name}={text}")
        return ", ".join(parts)

    def _describe_dropped(self) -> str:
        if not self._dropped:
            return ""

        lemma, step = self._dropped[0]
        culprit = "an initial state"
        if step is not None:
            culprit = step_names(self._subject.encoding)[step.instance]
        text = f". {lemma} is not proved, since {culprit} may violate it"
        if len(self._dropped) > 1:
            text += f"; nor are {plural(len(self._dropped) - 1, 'further lemma')}"
        return text
