"""What the questions of a check find out. ``decision.py`` says what follows from it.

Each kind of evidence is a small value. One about a changed model says what carries over from it: a further question
states that as ``Carries``, and a ``StandIn`` declares its ``Relation`` to the model.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, Flag, auto
from typing import TYPE_CHECKING, NamedTuple

from conclave.base.deadline import Cause
from conclave.base.errors import InternalError
from conclave.language.model import Model
from conclave.semantics.results.assumptions import Assumption
from conclave.semantics.results.coverage import UnreachedLines
from conclave.semantics.results.cutoffs import Cutoff
from conclave.semantics.results.limits import Limit
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Run, Stop, Verdict
from conclave.semantics.results.weaker import Trial, WeakerAnswer

if TYPE_CHECKING:
    from conclave.semantics.results.outage import Failover


class Carries(Flag):
    """Which answers about a variant are answers to the user's question."""

    NOTHING = 0
    RUNS = auto()
    """Counterexamples, witnesses and model errors: the question covers each run of the variant."""
    PROOFS = auto()
    """The variant has each run of the model."""
    DOUBTS = auto()
    """An *unknown* whose run shows why the property cannot be decided."""
    NON_VACUITY = auto()
    """Some run puts a proved property to the test."""
    CTL = auto()
    """Which runs can follow a state. More runs may change that, and so may fewer."""
    PROBABILITY = auto()
    """Whether chance can force a run out of a loop."""
    TIES = auto()
    """Whether chance can stop the ties of random timeouts."""
    UPPER_BOUNDS = auto()
    """No run is without a leader for longer."""
    LOWER_BOUNDS = auto()
    """Some run is without a leader for so long."""


REPLAYED = Carries.RUNS | Carries.DOUBTS | Carries.LOWER_BOUNDS
"""What a search confirms by replaying each of its runs in the model."""


class Relation(Enum):
    """The runs of a stand-in, compared with those of the model."""

    OVER_APPROXIMATION = auto()
    """It has every run of the model, and perhaps more."""
    UNDER_APPROXIMATION = auto()
    """It has only runs of the model, but perhaps not all."""
    EQUIVALENT = auto()


def _inconclusive(verdict: Verdict, missing: Carries) -> Stop:
    return Stop(Cause.INCONCLUSIVE, "only a search with other runs than the model's has an answer")


def _never(found: Run) -> bool:
    return False


@dataclass(frozen=True)
class StandIn:
    """What is searched in place of the model. ``decision.py`` derives from its ``relation`` what carries over."""

    relation: Relation
    confirms: Carries = Carries.NOTHING
    """What carries over besides. The declaration says why."""
    names_limit: bool = False
    """Whether each verdict names the limit that leaves out runs, and so is true as it stands."""
    cutoffs: tuple[Cutoff, ...] | None = field(default=None, compare=False)
    """If given, a proof carries over, and gets these limits even if its search has not listed them."""
    scope: str = ""
    """The words after "is vacuous" for a stand-in with fewer runs. Without any, it shows only non-vacuity."""
    explain: Callable[[Verdict, Carries], Stop] = _inconclusive
    """Says why a verdict is unknown for the model, given its claims that do not carry over."""
    is_exact: Callable[[Run], bool] = _never
    """Tells whether a search has neither added nor left out any run after all."""

    def as_searched(self, found: Run) -> StandIn:
        return replace(self, relation=Relation.EQUIVALENT) if self.is_exact(found) else self


THE_MODEL = StandIn(Relation.EQUIVALENT)
"""For a verdict about the model itself, such as a run that has been replayed in it."""


class OfStandIn(NamedTuple):
    """A verdict about a stand-in, with its ``claims`` (``claims.py``).

    has_last_word: it replaces an open verdict even if it is no answer.
    """

    stand_in: StandIn
    verdict: Verdict
    claims: Carries
    has_last_word: bool = False


class RelatedAnswer(NamedTuple):
    verdict: Verdict
    carries: Carries


class RelatedModel(NamedTuple):
    """A changed model, and what carries over from it."""

    model: Model
    carries: Carries

    def answers(self, found: Run) -> Iterator[RelatedAnswer]:
        return (RelatedAnswer(verdict, self.carries) for verdict in found.verdicts)


class SimplerRun(NamedTuple):
    """A counterexample that replaces the one that its property has."""

    verdict: Verdict


class Doubt(NamedTuple):
    """A reason not to trust the verdicts on these properties. ``shown_by`` has a run that shows it."""

    names: Collection[str]
    stop: Stop
    shown_by: Verdict | None = None


class Guarded(NamedTuple):
    """The property would have an answer without these safeguards."""

    name: str
    safeguards: Collection[Safeguard]


class Assumed(NamedTuple):
    name: str
    assumptions: Sequence[Assumption]


class Weakened(NamedTuple):
    """A proof needs only these assumptions in place of those of the same kinds."""

    name: str
    assumptions: Sequence[Assumption]


class Vacuous(NamedTuple):
    name: str
    reason: str


class Unasked(NamedTuple):
    """No search has decided this property in passing, and the user has not asked for it."""

    name: str


class Weaker(NamedTuple):
    """What easier scopes say of an unknown. The ``reason`` names one of them."""

    name: str
    answers: tuple[WeakerAnswer, ...]
    reason: str


class Tried(NamedTuple):
    """What has failed to refute an unknown."""

    name: str
    trial: Trial


class CoveredBy(NamedTuple):
    """The proofs come from the check of an easier scope, so the figures and notes do, too."""

    found: Run


class HoldsToHorizon(NamedTuple):
    """The copy without bounds has no violation, so the run that has reached the horizon in vain is none either."""

    answer: Verdict


class LookedBeyond(NamedTuple):
    """Of these properties, some hold in the ``search`` of a copy without bounds, and some of those in all runs."""

    names: Collection[str]
    holding_with_counters: Mapping[str, Verdict]
    proved: Collection[str] = ()
    search: Run | None = None


class Unreached(NamedTuple):
    """The lines that even the widest complete search has not executed."""

    lines: tuple[UnreachedLines, ...]


class Figure(NamedTuple):
    """Replaces the known time without a leader."""

    failover: Failover


class BoundedBy(NamedTuple):
    """All artificial limits that may have cut off a step of the search behind a verdict."""

    name: str
    cutoffs: tuple[Cutoff, ...]


class ForAnyStall(NamedTuple):
    """A search with folded links extends a proof to stalls of any length. It needs only these weaker assumptions."""

    folded: Verdict
    assumptions: Sequence[Assumption]


class Widened(NamedTuple):
    """Replaces a verdict by a proof with other limits. ``is_demanded``: they do not depend on the machine's speed."""

    proof: Verdict
    factor: int
    is_demanded: bool = False


class Ran(NamedTuple):
    """A complete search with wider limits, which tells better which rules and lines never run."""

    found: Run


class SkippedNearTies(NamedTuple):
    names: Collection[str]


class CutShort(NamedTuple):
    """A search has ended for lack of time or memory, or by Ctrl-C."""

    is_interrupted: bool = False


Evidence = (
    RelatedAnswer
    | BoundedBy
    | ForAnyStall
    | Widened
    | SimplerRun
    | Doubt
    | Guarded
    | Assumed
    | Weakened
    | SkippedNearTies
    | Vacuous
    | Unasked
    | Weaker
    | Tried
    | CoveredBy
    | HoldsToHorizon
    | LookedBeyond
    | Unreached
    | Ran
    | CutShort
    | Limit
    | Figure
    | OfStandIn
    | str
)
"""A ``Limit`` applies to all verdicts, and a string is a note."""


def only_runs(evidence: Iterable[Evidence]) -> Iterator[Evidence]:
    """Pass on the evidence of code that no proof trusts. Raise ``InternalError`` if a piece could make or widen one."""
    for piece in evidence:
        match piece:
            case RelatedAnswer(_, carries) if Carries.PROOFS not in carries:
                yield piece
            case SimplerRun(verdict) if not verdict.is_proof:
                yield piece
            case CutShort() | Doubt() | str():
                yield piece
            case _:
                raise InternalError(f"a search for counterexamples has returned a {type(piece).__name__}")


def if_cut_short(found: Run) -> Iterator[CutShort]:
    if found.interrupted or found.lacked_resources:
        yield CutShort(found.interrupted)
