"""Withholds "holds" if the default stall ends before a node has finished counting; see ``situations.py``."""

from conclave.base.deadline import Cause
from conclave.checking.asking.follow_up import Ask, ask_explorer
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.parameters import LONGEST_STALL
from conclave.semantics.requests.request import Request
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Run, Stop, Verdict, withheld

_MAX_STATES = 200_000


def withhold_if_stall_is_short(request: Request, result: Run, ask: Ask) -> Run:
    if not any(map(_rests_on_stall, result.verdicts)):
        return result
    lengths = [verdict.needed_stall for verdict in result.verdicts if verdict.needed_stall is not None]
    if not lengths:
        explored = ask_explorer(request, result.model, NO_MODEL_ERROR.name, ask, _MAX_STATES)
        if explored.needed_stall is None:
            reason = f"the default stall was not tested, so give {LONGEST_STALL}=: {explored.reason}"
            return withheld(result, Stop(explored.cause or Cause.INCONCLUSIVE, reason, "0.10.0"), _rests_on_stall)
        lengths = [explored.needed_stall]
    if not max(lengths):
        return result
    reason = f"in some states, a node waits longer than the default stall lasts; give {LONGEST_STALL}={max(lengths)}"
    return withheld(result, Stop(Cause.INCONCLUSIVE, reason, "0.10.0"), _rests_on_stall)


def _rests_on_stall(verdict: Verdict) -> bool:
    return verdict.is_proof and verdict.extent.method is not Method.EVERY_N
