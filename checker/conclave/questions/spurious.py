"""A search with saturated gaps may find a run that the real numbers do not have. That is no bug, and no verdict."""

from collections.abc import Callable

from conclave.base.deadline import Cause
from conclave.engines.search.search import NoConcreteRun
from conclave.language.properties import Property, TemporalProperty
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Stop, Verdict, VerdictBuilder
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.transitions.system import LabeledSystem

SPURIOUS = Stop(Cause.UNBOUNDED, "a run with saturated gaps does not replay with real numbers", Safeguard.SPURIOUS_RUN)


def unless_spurious(
    system: LabeledSystem, builder: VerdictBuilder, prop: Property | TemporalProperty, decide: Callable[[], Verdict]
) -> Verdict:
    try:
        return decide()
    except NoConcreteRun, ReplayError:
        if system.gaps is None:
            raise
        return builder.unknown(prop, SPURIOUS).as_unknown(SPURIOUS)
