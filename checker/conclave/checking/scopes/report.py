"""What an attempt tells the agenda (``agenda/``)."""

from collections.abc import Callable, Collection, Sequence
from typing import NamedTuple

from conclave.questions.search import FoldedSearch
from conclave.semantics.requests.request import Request
from conclave.semantics.results.limits import FROM_SETTLED
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.results.weaker import WeakerAnswer
from conclave.verdicts.evidence import THE_MODEL, StandIn, Tried

CheckScope = Callable[[Request, FoldedSearch], Run]
"""Takes one scope to its final verdicts."""


class StandInAnswer(NamedTuple):
    """A verdict, and what it is about."""

    stand_in: StandIn
    verdict: Verdict


class Report(NamedTuple):
    """What an attempt has found since its last report.

    line: what the user sees of it, if anything.
    answers: are offered to the ledger. Only these can change a mark.
    weaker, tried: accompany an *unknown*. A trial replaces an earlier one for its property.
    found: the check behind its proofs, which says what they cover.
    suffices_for: all properties of the check. Give them if the check may end once each has an answer.
    folded: the search with folded links, which the user's question need not repeat.
    finished: proved properties about which the user's question would tell no more, not even of model errors.
    timely: the proofs without stalls, which the explanation of a counterexample need not repeat.
    """

    line: str = ""
    answers: Sequence[StandInAnswer] = ()
    weaker: Sequence[tuple[str, WeakerAnswer]] = ()
    tried: Sequence[Tried] = ()
    found: Run | None = None
    suffices_for: Collection[str] = ()
    folded: Run | None = None
    finished: Collection[str] = ()
    timely: Sequence[Verdict] = ()


def replayed(request: Request, found: Run, violation: Verdict) -> list[StandInAnswer]:
    """Return the counterexample of another configuration as one of the user's model, if that has the same run."""
    from conclave.refuting.saved.replaying import replay_saved
    from conclave.refuting.saved.saved_run import save

    if violation.outcome is not Outcome.VIOLATED or violation.trace is None:
        return []
    real = replay_saved(request.model, save(found, violation), request.policy.is_bounded).verdict
    if real is None or real.outcome is not Outcome.VIOLATED:
        return []
    return [StandInAnswer(THE_MODEL, real.with_limit(FROM_SETTLED) if violation.is_from_settled else real)]
