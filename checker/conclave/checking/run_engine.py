"""The entry point to all engines: validates the options, enforces the deadline and resolves open sizes."""

from dataclasses import replace

from conclave.base.deadline import Cause, Deadline, GaveUp, interruptible, time_limit
from conclave.base.errors import UsageError
from conclave.base.stack import call_on_large_stack
from conclave.checking.engine import engines
from conclave.checking.verdicts.unknown import all_unknown, remedy_for, stop_with_remedy
from conclave.language.data.sizes import open_sizes
from conclave.language.diagnostics.warnings import sorted_warnings, warnings_of
from conclave.language.properties import NO_MODEL_ERROR
from conclave.runs.covering import withdraw_uncovered
from conclave.runs.engine_names import AUTO, EXPLORER
from conclave.runs.limits import ROOM_FOR_DUPLICATES, LimitKind
from conclave.runs.request import Request
from conclave.runs.subject import subject_of
from conclave.runs.verdict import Outcome, Run, Stop, Verdict

_GRACE_SECONDS = 2.0
"""Time for looking beyond the horizon if an engine has used up the time limit on other properties."""


def run_engine(request: Request, name: str = EXPLORER) -> Run:
    """Run the engine ``name`` and return its result, at the latest by the request's deadline.

    Raise ``UsageError`` for an unknown engine or option. Exceptions of ``Engine.check`` propagate.
    """
    _validate_options(request, name)

    # If the deadline passes, the last partial result saves the verdicts that were known by then.
    partial_results: list[Run] = []
    if request.deadline.seconds is not None:
        request = replace(request, on_partial_result=partial_results.append)
    try:
        with time_limit(request.deadline):
            result = _add_missing_verdicts(request, name, call_on_large_stack(lambda: dispatch(request, name)))
    except GaveUp as problem:  # the deadline passed at a point where the engine does not handle it
        result = all_unknown(request, name, stop_with_remedy(problem.cause, problem), partial_results)

    result = replace(result, verdicts=withdraw_uncovered(result.verdicts))
    result = subject_of(result.model).explain_growth(result)
    result = _add_hints(request, result)
    result = _without_refuted_certificates(result, _look_beyond(request, result))
    result = _name_limit_of_duplicates(result)
    return replace(result, warnings=sorted_warnings([*result.warnings, *warnings_of(request.model, result.model)]))


def _validate_options(request: Request, name: str) -> None:
    available = engines()
    if name not in available:
        raise UsageError(f"there is no engine {name}: there are {', '.join(available)}")

    for option in request.options.keys() - {opt.name for opt in available[name].options}:
        supporting = [e.name for e in available.values() if option in {opt.name for opt in e.options}]
        if supporting:
            hint = f"it is for --engine {' or '.join(supporting)}"
        else:
            hint = "there is no such option"
        raise UsageError(f"--{option.replace('_', '-')} does not work with --engine {name}: {hint}")


def _look_beyond(request: Request, result: Run) -> Run:
    """Test what holds up to the horizon on runs beyond it. Only a model with rules of its own can be lifted."""
    if request.is_bounded or not subject_of(result.model).has_editable_rules:
        return result
    names = [verdict.property for verdict in result.verdicts if _ends_at_horizon(verdict)]
    if not names:
        return result

    from conclave.checking.beyond.look import look_beyond

    remaining = 0.0 if result.interrupted else request.deadline.remaining
    limit = Deadline(None if remaining is None else remaining + _GRACE_SECONDS)
    try:
        with interruptible(limit):
            return call_on_large_stack(lambda: look_beyond(result, names))
    except GaveUp as problem:
        reason = f"no violation up to the horizon, but the runs beyond it did not finish; {remedy_for(problem.cause)}"
        verdicts = tuple(
            replace(v, outcome=Outcome.UNKNOWN, cause=problem.cause, reason=reason, vacuous=None)
            if v.property in names and v.outcome is Outcome.HOLDS
            else v
            for v in result.verdicts
        )
        return replace(result, verdicts=verdicts, interrupted=result.interrupted or limit.is_interrupted)


def _without_refuted_certificates(bounded: Run, result: Run) -> Run:
    """Delete a certificate that the engine has just written, if a run beyond the horizon overturns its verdict."""
    for proved, final in zip(bounded.verdicts, result.verdicts, strict=True):
        path = proved.certificate
        if path is None or final.certificate is not None:
            continue
        if path.is_file() and not path.is_symlink():  # the user may have named a stream
            path.unlink()
        notes = [note for note in result.notes if not note.endswith(str(path))]
        notes.append(f"no certificate is kept: {final.property} is proved only with --bounded")
        result = replace(result, notes=tuple(notes))
    return result


def _name_limit_of_duplicates(result: Run) -> Run:
    """A full link of a given capacity duplicates nothing, so the verdicts cover fewer faults than the budget says."""
    networks = result.model.networks.values()
    if not any(links.duplicates and not links.is_open and not links.is_monotonic for links in networks):
        return result

    def limited(verdict: Verdict) -> Verdict:
        if ROOM_FOR_DUPLICATES in verdict.limits:  # from a worker of the default engine
            return verdict
        extent = replace(verdict.extent, limits=(*verdict.limits, ROOM_FOR_DUPLICATES))
        return replace(verdict, extent=extent, scope=f"{verdict.scope}, {ROOM_FOR_DUPLICATES.text}")

    return replace(result, verdicts=tuple(map(limited, result.verdicts)))


def _ends_at_horizon(verdict: Verdict) -> bool:
    """Return whether a property holds up to the horizon, or is unknown because runs reach a ``within`` in vain."""
    if verdict.cause is Cause.HORIZON and verdict.trace is not None:
        return any(limit.kind is LimitKind.WITHIN for limit in verdict.limits)
    return verdict.outcome is Outcome.HOLDS and bool(verdict.horizon) and not verdict.has_witness


def _add_hints(request: Request, result: Run) -> Run:
    """Add notes on the likely causes of model errors and violations. Their modules are imported only if needed."""
    for trace in [v.trace for v in result.verdicts if v.outcome is Outcome.MODEL_ERROR and v.trace is not None]:
        from conclave.checking.hints.common_mistakes import out_of_range_hint

        hint = out_of_range_hint(trace)
        if hint and hint not in result.notes:
            result = replace(result, notes=(*result.notes, hint))

    if result.violated:
        from conclave.checking.hints.majority import majority_hints

        result = replace(result, notes=(*result.notes, *majority_hints(request, result, _explore)))
    return result


def dispatch(request: Request, name: str) -> Run:
    """Let the subject have an engine answer the request."""
    _ = request.selection  # a model that is refined brings its sizes along
    if not request.finds_sizes:
        return engines()[name].check(request)
    return subject_of(request.model).check(request, name, check_with_open_sizes)


def check_with_open_sizes(request: Request, name: str) -> Run:
    """The ``EngineCall`` that subjects get."""
    if name == AUTO or not open_sizes(request.model):  # each engine of the default finds sizes for itself
        return engines()[name].check(request)
    from conclave.checking.sizes.sizing import check_with_sizing

    return check_with_sizing(request, name)


def _explore(request: Request) -> Run:
    return call_on_large_stack(lambda: dispatch(request, EXPLORER))


def _add_missing_verdicts(request: Request, name: str, result: Run) -> Run:
    """Add an "unknown" verdict for each property that the engine skipped, so that it cannot pass unnoticed."""
    covered = {verdict.property for verdict in result.verdicts} | result.left_out.keys()
    if not request.selection.errors:
        covered.add(NO_MODEL_ERROR.name)
    requested = {p.name for p in request.selection.states} | {p.name for p, _ in request.selection.temporal}
    if {NO_MODEL_ERROR.name, *requested} <= covered:
        return result

    reason = f"--engine {name} cannot check this property; use --engine {EXPLORER}"
    unknown = all_unknown(request, name, Stop(Cause.UNSUPPORTED, reason))
    return replace(result, verdicts=(*result.verdicts, *(v for v in unknown.verdicts if v.property not in covered)))
