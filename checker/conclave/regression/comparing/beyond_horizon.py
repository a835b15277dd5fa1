"""A comparison of two versions ends at their limits. Their verdicts do not, so both get the runs beyond these."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.base.errors import ConclaveError
from conclave.base.stack import call_on_large_stack
from conclave.base.work import Allowance, spending, unmetered
from conclave.checking.run_engine import run_engine
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import has_counterexample, save
from conclave.refuting.walks.look import walk_beyond
from conclave.regression.comparing.difference import EnterTree
from conclave.regression.suites.missed_violations import FAILURES, with_longer_widening
from conclave.semantics.interpreter.rebinder import Rebinder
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
    """Add the counterexamples of ``other`` that ``own`` has as well, but that its search has missed."""
    verdicts = {verdict.property: verdict for verdict in own.verdicts}
    for verdict in filter(has_counterexample, other.verdicts):
        name = verdict.property
        if name in own.bounded or (name in verdicts and not verdicts[name].is_final):
            with in_other():
                saved = save(other, verdict)
            with in_own():
                replayed = replay_saved(own.model, saved).verdict
            if replayed is not None:
                verdicts[name] = replayed.revise_search(needs_wider_limits=verdict.needs_wider_limits)
    return replace(own, verdicts=tuple(verdicts.values()))


def with_shared_violations(new: Run, in_new: EnterTree, old: Run, in_old: EnterTree, request: Request) -> Run:
    """Ask the old version about the new one's violations, if it has lacked the time. ``request`` is the old one's."""
    decided = {verdict.property for verdict in old.verdicts if verdict.is_final}
    with in_old():
        undecided = request.selection.names - decided
    failed = tuple(v for v in new.verdicts if v.outcome in FAILURES and v.property in undecided)
    if not failed or request.deadline.is_interrupted:
        return old

    names = [verdict.property for verdict in failed]
    verdicts = {verdict.property: verdict for verdict in old.verdicts}
    # The work of the comparison may be spent by now.
    with unmetered(), spending(Allowance(budgets.NEIGHBOR_WORK)) as deadline, in_old(), suppress(ConclaveError):
        question = request.about(Rebinder.of(request.model).fresh()).for_properties(names).until(deadline)
        answer = run_engine(question.with_options({}).with_tactics(widening_seconds=0))
        request.deadline.is_interrupted |= answer.interrupted
        verdicts |= {v.property: v for v in answer.verdicts if v.property in names and v.outcome in FAILURES}
    return with_runs_of(replace(new, verdicts=failed), in_new, replace(old, verdicts=tuple(verdicts.values())), in_old)


def with_wider_runs_of(other: Run, in_other: EnterTree, own: Run, in_own: EnterTree, request: Request) -> Run:
    """Add the violations that only the widening of ``other`` has reached in time. ``request`` is that of ``own``."""
    missed = tuple(v for v in other.verdicts if v.needs_wider_limits and v.property in own.bounded)
    own = with_runs_of(replace(other, verdicts=missed), in_other, own, in_own)
    with in_own():
        longer = with_longer_widening(request, own, [v.property for v in missed if v.property in own.bounded])
    request.deadline.is_interrupted |= longer.interrupted and not own.interrupted
    return longer
