"""Tells in an *unknown* which features have ruled out zones, so that the explorer has searched tick by tick."""

from collections.abc import Iterable

from conclave.base.deadline import Cause
from conclave.base.text import Text
from conclave.language.timeouts.timing import timing_of
from conclave.questions.time_method import TickFeature
from conclave.semantics.results.reasons import detail
from conclave.semantics.results.verdict import Run
from conclave.verdicts.decision import decide
from conclave.verdicts.evidence import Weaker


def with_tick_features(result: Run, features: Iterable[TickFeature]) -> Run:
    """Name the features in each verdict for which the search of ticks has been too long."""
    clauses = [f"since {cause}: {way_round}" for cause, way_round in features]
    if not clauses:
        return result
    sentence = f". Time passes in single ticks of {timing_of(result.model).resolution}, {'; and '.join(clauses)}"
    stopped = (one for one in result.verdicts if one.lacked_resources or one.cause is Cause.INTERRUPT)
    return decide(result, (Weaker(one.property, one.weaker, Text(one.reason, detail(sentence))) for one in stopped))
