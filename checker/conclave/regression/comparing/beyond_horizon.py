"""A proof that two versions agree ends at the horizon. Their verdicts do not, so both get the runs beyond it."""

from collections.abc import Sequence
from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.base.stack import call_on_large_stack
from conclave.checking.beyond.look import walk_beyond
from conclave.checking.saved.replaying import replay_saved
from conclave.checking.saved.saved_run import save
from conclave.regression.comparing.difference import EnterTree
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import SIMULATE
from conclave.semantics.results.limits import Limit
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Run, Verdict


def violations_beyond(request: Request, horizon: Sequence[Limit]) -> Run:
    """Return what the runs beyond the horizon refute. All other verdicts are unknown."""
    names = sorted(request.selection.names)
    extent = Extent(Method.NONE, limits=tuple(horizon))
    unknown = tuple(Verdict(name, Outcome.UNKNOWN, "", SIMULATE, cause=Cause.HORIZON, extent=extent) for name in names)
    return call_on_large_stack(lambda: walk_beyond(Run(request.model, request.name, {}, unknown), names))


def with_runs_of(other: Run, in_other: EnterTree, own: Run, in_own: EnterTree) -> Run:
    """Add the counterexamples of ``other`` that ``own`` has as well, but that its random runs have missed."""
    verdicts = {verdict.property: verdict for verdict in own.verdicts}
    for verdict in other.verdicts:
        name = verdict.property
        if verdict.is_final and not verdicts[name].is_final:
            with in_other():
                saved = save(other, verdict)
            with in_own():
                verdicts[name] = replay_saved(own.model, saved).verdict or verdicts[name]
    return replace(own, verdicts=tuple(verdicts.values()))
