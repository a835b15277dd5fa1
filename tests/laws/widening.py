"""How far the limits have to grow for a bug, and the question that a printed scope stands for."""

import re
from collections.abc import Iterable
from dataclasses import replace

from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from tests.laws.question import Question
from tests.laws.timing import with_bounds

FACTORS = (4, 16, 64)
"""The stages that the manual promises."""


def factor_for(limit: int, needed: int) -> int:
    """The first stage at which a limit has grown to what a bug needs."""
    return next(factor for factor in FACTORS if factor * limit >= needed)


def within_scope(question: Question, cutoffs: Iterable[Cutoff]) -> Question:
    """Write the numbers that a ◐ prints into the model and its parameters, and ask about nothing beyond them.

    The model may have one bound, on a number that starts at 0 and grows by 1. Up to k, it is also at most k ahead.
    """
    explicit = replace(question, is_bounded=True, wider=1, has_time_to_widen=False)
    for cutoff in cutoffs:
        match cutoff.kind:
            case CutoffKind.STALL:
                explicit = explicit.given(longest_stall=_number_in(cutoff))
            case CutoffKind.EARLY_TIMEOUTS:
                explicit = explicit.given(early_timeouts=_number_in(cutoff))
            case CutoffKind.WITHIN | CutoffKind.SPREAD:
                limit = _number_in(cutoff) + (" <= " in cutoff.text)
                explicit = with_bounds(explicit, lambda _, limit=limit: limit)
    return explicit


def _number_in(cutoff: Cutoff) -> int:
    """The last number, since an index may precede it. Spaces may group its digits."""
    return int(re.findall(r"\d+(?: \d{3})*", cutoff.text)[-1].replace(" ", ""))
