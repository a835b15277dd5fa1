"""Extends a proof of *leader within* to the outages with a tie, or says that it leaves them out.

As an invariant, the property ignores an outage from its first tie on: ties may repeat, and no limit would hold. But if
the time without a leader is bounded with ties, the limit is about that time, which only the state graph shows.
"""

from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.checking.asking.follow_up import Ask, ask_explorer
from conclave.language.timeouts.expansion import with_endless_ties
from conclave.language.timeouts.parameters import LEADER_WITHIN
from conclave.semantics.requests.request import Request
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.outage import TIME_LIMIT, WITHOUT_TIES
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT

_NO_TIE = Assumption(AssumptionKind.UNTIED_OUTAGES, condition="no tie during an outage")


def with_tied_outages(request: Request, result: Run, ask: Ask) -> Run:
    verdicts = (
        _revised(request, result, v, ask) if v.property == TIME_LIMIT and v.is_proof else v for v in result.verdicts
    )
    revised = replace(result, verdicts=tuple(verdicts))
    return revised.with_assumptions(lambda proof: [_NO_TIE] if proof.excludes_ties else [])


def _revised(request: Request, result: Run, proof: Verdict, ask: Ask) -> Verdict:
    model = result.model
    figure = result.failover or (None if result.starvation is None else result.starvation.failover)
    if figure is None:
        explored = ask_explorer(request, model, NO_STARVED_TIMEOUT.name, ask)
        if (figure := explored.failover) is None:
            return _unknown(proof, explored.reason, explored.cause)

    if figure.has_forced_ties:
        return _unknown(proof, f"the time is {figure}; widen the range, or give a smaller resolution=")
    if figure.time is not None and figure.time <= model.parameters[LEADER_WITHIN]:
        return replace(proof, excludes_ties=figure.excludes_ties)

    with_ties = ask_explorer(request, with_endless_ties(model), TIME_LIMIT, ask)
    if with_ties.outcome is Outcome.VIOLATED:
        return with_ties
    return _unknown(proof, f"the time is {figure}", with_ties.cause)


def _unknown(proof: Verdict, reason: str, cause: Cause | None = None) -> Verdict:
    text = f"no violation {WITHOUT_TIES}, but the others are open: {reason}"
    return proof.as_unknown(Stop(cause or Cause.INCONCLUSIVE, text, since="0.10.0"))
