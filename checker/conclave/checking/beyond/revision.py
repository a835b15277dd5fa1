"""Decides which verdicts of an engine are tested beyond the horizon."""

from collections.abc import Collection, Iterator
from functools import partial
from typing import TYPE_CHECKING

from conclave.base.deadline import Cause, GaveUp, interruptible
from conclave.language.classes.bytecode import is_user_class
from conclave.language.data.lifted_bounds import is_widened
from conclave.language.formulas.formula import atoms_of, is_ctl
from conclave.language.properties import NO_MODEL_ERROR
from conclave.questions.ahead import Job, JobsAhead
from conclave.questions.search import Check
from conclave.questions.unknown import memory_note, ran_out_of_memory
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N, SIMULATE
from conclave.semantics.results.limits import LimitKind, chosen_among
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.verdicts.decision import decide
from conclave.verdicts.evidence import (
    CutShort,
    Evidence,
    only_runs,
)

if TYPE_CHECKING:
    from conclave.questions.lifted.walks import Unbounded, WalkReport, WalksBeyond


def beyond_horizon(check: Check) -> Iterator[Evidence]:
    return _look_beyond(check.request, check.result, check.ahead, is_brief=False)


def revise_beyond_horizon(request: Request, result: Run, ahead: JobsAhead | None = None, is_brief: bool = False) -> Run:
    """The same question about another search. ``is_brief``: an earlier question allows a brief sample."""
    return decide(result, _look_beyond(request, result, ahead or JobsAhead(), is_brief))


def _may_look_beyond(request: Request) -> bool:
    """Only a model with rules of its own can be lifted. A widened one is itself a look beyond."""
    model = request.model
    return not request.policy.is_bounded and Traits.of(model).has_editable_rules and not is_widened(model)


def start_first_walks(check: Check) -> None:
    """Let a worker run ahead with the walks, if the model is likely to reach a ``within``."""
    request = check.request
    model = request.model
    if not _may_look_beyond(request) or check.engine in (SIMULATE, EVERY_N):  # nothing of theirs holds up to a horizon
        return
    if request.policy.is_settled:
        return
    if not model.counting and not is_user_class(type(model)):  # most bounds of shipped models belong to options
        return
    from conclave.semantics.traces.widened_model import has_bound

    # For LTL the unbounded copy comes first, and may leave nothing to sample.
    if has_bound(model) and all(is_ctl(formula) for _, formula in request.selection.temporal):
        # The guess is that every property will hold up to the horizon.
        from conclave.questions.lifted.walks import WalksBeyond, walks_key

        sample = WalksBeyond(_testable(request), {}, is_brief=False)
        check.ahead.start(Job(walks_key(model, sample), model, partial(_first_walks, request, sample)))


def _first_walks(request: Request, sample: WalksBeyond) -> WalkReport | None:
    """These walks may be ahead of the compiler, so they must not execute a call that it may refuse."""
    from conclave.engines.liveness.resolve import resolve_atoms
    from conclave.refuting.walks.look import has_near_bound, report_on_walks
    from conclave.semantics.compiler.checks import may_interpret_first
    from conclave.semantics.traces.step_properties import EveryStep

    model = request.model
    functions = [prop.function for prop in request.selection.states]
    predicates = [function.method if isinstance(function, EveryStep) else function for function in functions]
    for _, formula in request.selection.temporal:
        atoms = atoms_of(resolve_atoms(model, formula)).values()
        predicates += [atom.predicate for atom in atoms if atom.predicate is not None]
    if may_interpret_first(model, predicates) and has_near_bound(model, sample):
        return report_on_walks(model, sample)
    return None


def _testable(request: Request) -> tuple[str, ...]:
    states = (prop.name for prop in request.selection.states if not prop.is_witness)
    return NO_MODEL_ERROR.name, *states, *(prop.name for prop, _ in request.selection.temporal)


def _names_to_test(request: Request, result: Run) -> list[str]:
    names = [verdict.property for verdict in result.verdicts if _ends_at_horizon(verdict)]
    temporal = {prop.name for prop, _ in request.selection.temporal}
    names += [v.property for v in result.verdicts if v.cause is Cause.UNBOUNDED and v.property in temporal]
    return [name for name in names if name not in result.looked_beyond]


def _look_beyond(request: Request, result: Run, ahead: JobsAhead, is_brief: bool) -> Iterator[Evidence]:
    names = _names_to_test(request, result)
    if not names or not _may_look_beyond(request):
        return
    from conclave.checking.beyond.unbounded_search import check_unbounded, unbounded_evidence
    from conclave.questions.lifted.walks import Unbounded

    is_over = result.interrupted or request.deadline.is_over
    unbounded = Unbounded() if is_over else check_unbounded(request, result, names)
    if unbounded.is_cut_short or unbounded.is_interrupted or request.deadline.is_over:
        yield CutShort(unbounded.is_interrupted)
    if unbounded.run is not None and ran_out_of_memory(unbounded.run):
        yield memory_note(request, "the search beyond the horizon")

    walked: list[Evidence] = []
    if unproved := [name for name in names if name not in unbounded.proved]:
        from conclave.refuting.walks.look import look_beyond

        is_covered = {*unproved} <= {*unbounded.holding, *unbounded.counterexamples}
        sample = _sample(request, result, unproved, unbounded, is_brief or is_covered)
        try:
            with interruptible(request.deadline):
                if not result.interrupted and not unbounded.is_interrupted:
                    walked += only_runs(look_beyond(result, sample, unbounded, ahead))
        except GaveUp as problem:
            yield CutShort(request.deadline.is_ctrl_c(problem))
    yield from walked
    yield from unbounded_evidence(decide(result, walked), names, unbounded)


def _sample(
    request: Request, result: Run, names: Collection[str], unbounded: Unbounded, is_covered: bool
) -> WalksBeyond:
    """The properties that the compiler has left out stay in, since the first walks begin before that is known."""
    from conclave.questions.lifted.walks import WalksBeyond

    tested = tuple(name for name in _testable(request) if name in names or name in result.left_out)
    from conclave.semantics.traces.widened_model import has_bound

    is_bounded = has_bound(result.model) or any(chosen_among(verdict.limits) for verdict in result.verdicts)
    is_brief = is_covered or result.is_unbounded or not is_bounded
    return WalksBeyond(tested, unbounded.ranges, is_brief, has_walks=not request.policy.is_settled)


def _ends_at_horizon(verdict: Verdict) -> bool:
    """Return whether a property holds up to the horizon, or is unknown because runs reach it in vain."""
    if verdict.cause is Cause.HORIZON and verdict.trace is not None:
        return any(limit.kind in (LimitKind.WITHIN, LimitKind.SPREAD) for limit in verdict.limits)
    return verdict.outcome is Outcome.HOLDS and bool(verdict.horizon) and not verdict.has_witness
