"""Decides what holds up to the horizon on the copy without bounds, unless that has far more states."""

from collections.abc import Collection, Iterator

from conclave.base import budgets
from conclave.base.deadline import Cause, GaveUp
from conclave.base.errors import ModelMistake
from conclave.checking.sizing import check_with_sizing
from conclave.language.timeouts.parameters import AUTOMATIC, RESOLUTION
from conclave.language.timeouts.settling import tying_timeouts
from conclave.questions.follow_up import follow_up
from conclave.questions.lifted.unbounded_copy import unbounded_copy
from conclave.questions.lifted.walks import Unbounded
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.scope_text import early_timeouts_suffix
from conclave.semantics.results.verdict import Outcome, Run
from conclave.verdicts.decision import extends
from conclave.verdicts.evidence import (
    Evidence,
    Figure,
    Guarded,
    HoldsToHorizon,
    LookedBeyond,
    Ran,
)


def check_unbounded(request: Request, bounded: Run, names: Collection[str]) -> Unbounded:
    if bounded.counted is not None:
        return Unbounded(bounded.counted)
    is_needed = any(v.property in names and v.outcome is Outcome.UNKNOWN for v in bounded.verdicts)
    states = bounded.figures.states if bounded.figures is not None and bounded.is_complete else None
    has_loops = any(prop.name in names for prop, _ in request.selection.temporal) and not bounded.model.counting
    is_small = states is not None and states <= budgets.MAX_STATES_BEFORE_COPY
    may_prove = is_small and not early_timeouts_suffix(bounded.model)
    if not (is_needed or has_loops or may_prove):
        return Unbounded()

    limit = max(budgets.UNBOUNDED_COPY_STATES, int(budgets.UNBOUNDED_COPY_SHARE * (states or 0)))
    if is_needed:
        limit *= budgets.UNBOUNDED_COPY_FACTOR_IF_UNKNOWN
    question = follow_up(request, bounded.model, names, limit)
    history = request.tactics.history.for_further_search()
    try:
        if (copy := unbounded_copy(question)) is None:
            return Unbounded()
        question = question.about(copy).with_tactics(history=history)
        question = question.with_question(asks_about_starvation=bounded.starvation is not None)
        # Ticks need an exact search to show that chance stops ties, and such ties drive the numbers apart.
        if (
            copy.parameters.get(RESOLUTION) == AUTOMATIC
            and request.policy.prefers_zones is None
            and tying_timeouts(copy.rules)
        ):
            question = question.with_policy(prefers_zones=True)
        found = check_with_sizing(question, EXPLORER)
    except ModelMistake:
        return Unbounded()
    except GaveUp as problem:
        return Unbounded(is_interrupted=problem.cause is Cause.INTERRUPT, is_cut_short=True)
    return Unbounded(found, found.interrupted, found.lacked_resources)


def unbounded_evidence(result: Run, names: Collection[str], found: Unbounded) -> Iterator[Evidence]:
    """Yield what the copy adds to ``result``, which has the findings of the walks."""
    answers = [(result.verdict(answer.property), answer) for answer in found.verdicts if answer.property in names]
    for verdict, answer in answers:
        if verdict.cause is not Cause.HORIZON or verdict.beyond:
            continue
        if answer.property in found.holding:
            yield HoldsToHorizon(answer)
        elif answer.cause is not Cause.UNBOUNDED:
            yield Guarded(verdict.property, answer.safeguards)

    timing = early_timeouts_suffix(result.model)
    proved = [one.property for known, one in answers if one.property in found.proved and extends(one, known)]
    if proved and found.run is not None:
        yield Ran(found.run)
        yield DetailNote(f"{', '.join(proved)}: proved beyond the horizon, too, with saturated gaps{timing}")
    yield from (Figure(answer.failover) for _, answer in answers if answer.failover and answer.property in proved)
    yield LookedBeyond(names, found.holding, () if timing else proved, found.run if found.holding else None)
