"""Withholds "with probability 1" if a ``within`` cuts off the loops with random choices.

A bound on the rounds ends every series of ties, and with it every trap. Single runs beyond the bound cannot tell one
from the other, so only the counted copy supports the verdict.
"""

from conclave.base.deadline import Cause
from conclave.checking.beyond.counting import Counted
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, withheld
from conclave.semantics.traces.random_loops import chooses_at_random

_REMEDY = "count rounds with a Counter and without within(...), or use --bounded to check the bounded model alone"


def without_unsupported_chances(result: Run, counted: Counted) -> Run:
    if not any(map(chooses_at_random, result.model.rules)):
        return result

    def is_unsupported(verdict: Verdict) -> bool:
        is_cut = any(limit.kind is LimitKind.WITHIN for limit in verdict.limits)
        is_claimed = verdict.is_almost_sure and verdict.outcome is Outcome.HOLDS
        return is_claimed and is_cut and verdict.property not in counted.holding

    reason = f"loops with random choices beyond the bound are not decided; {_REMEDY}"
    return withheld(result, Stop(Cause.HORIZON, reason), is_unsupported)
