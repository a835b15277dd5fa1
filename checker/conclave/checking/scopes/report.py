"""What an attempt tells the agenda (``agenda/``), and the lines that the user sees of it."""

from collections.abc import Callable, Collection, Sequence
from typing import NamedTuple

from conclave.deciding.asking.search import FoldedSearch
from conclave.deciding.evidence import THE_MODEL, StandIn, Tried
from conclave.semantics.requests.request import Request
from conclave.semantics.results.cutoffs import CutoffKind, describe_cutoffs
from conclave.semantics.results.election_properties import MAIN_PROPERTIES
from conclave.semantics.results.limits import FROM_SETTLED
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.results.weaker import WeakerAnswer
from conclave.semantics.traces.trace_text import join_with_and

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
    weaker, tried: accompany an *unknown*. A trial replaces an earlier one of its kind.
    found: the check behind its proofs, which says what they cover.
    suffices_for: all properties of the check. Give them if the check may end once each has an answer.
    folded: the search with folded links, which the user's question need not repeat.
    finished: proved properties about which the user's question would tell no more, not even of model errors.
    """

    line: str = ""
    answers: Sequence[StandInAnswer] = ()
    weaker: Sequence[tuple[str, WeakerAnswer]] = ()
    tried: Sequence[Tried] = ()
    found: Run | None = None
    suffices_for: Collection[str] = ()
    folded: Run | None = None
    finished: Collection[str] = ()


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


def describe_answers(title: str, verdicts: Sequence[Verdict], unit: str | None = None) -> str:
    """Return a line on what an easier scope has decided, or "". It names a minor property only if that fails."""
    shown = [verdict for verdict in verdicts if verdict.property in MAIN_PROPERTIES] or verdicts
    clauses = [f"{one.property} is violated" for one in verdicts if one.outcome is Outcome.VIOLATED]
    clauses += ["a model error" for one in verdicts if one.outcome is Outcome.MODEL_ERROR][:1]
    holding: dict[str, list[str]] = {}
    for verdict in (verdict for verdict in shown if verdict.outcome is Outcome.HOLDS):
        limits = [cutoff for cutoff in verdict.bounded_by if cutoff.kind is not CutoffKind.STALL]
        chance = " with probability 1" if verdict.is_almost_sure else ""
        holding.setdefault(f"{chance} {describe_cutoffs(limits)}" if limits else chance, []).append(verdict.property)
    clauses += [f"{join_with_and(names)} hold{'s' * (len(names) == 1)}{limit}" for limit, names in holding.items()]
    clauses += filter(None, (describe_failover(verdict, unit) for verdict in shown))
    return f"{title}: {'; '.join(clauses)}" if clauses else ""


def describe_random_violation(verdict: Verdict) -> str:
    return f"in a random run: {verdict.sign} {verdict.property} is violated"


def describe_failover(verdict: Verdict, unit: str | None = None) -> str:
    return "" if verdict.failover is None else f"longest time without a leader: {verdict.failover.text_in(unit)}"
