"""The entry point to all engines: takes a request to its final verdicts.

``run_engine`` is the outline of a check. It validates the options, and has the model's ``Checker`` ask the engine,
with larger sizes after each overflow. A property that the engine skips, or has no time for, becomes *unknown*. The
verdicts are then tested beyond the horizon (``beyond/``) and under other timing (``timing/``), and get their notes
and warnings. ``dispatch`` only asks the engine, for callers that need a quick search.
"""

from dataclasses import replace
from functools import partial

from conclave.base.deadline import Cause, GaveUp, time_limit
from conclave.base.errors import UsageError
from conclave.base.stack import call_on_large_stack
from conclave.checking.beyond.revision import revise_beyond_horizon
from conclave.checking.beyond.scout import Scouts
from conclave.checking.beyond.sending import send_ahead
from conclave.checking.engine import engines
from conclave.checking.hints.recovery import recovery_notes
from conclave.checking.hints.timing import with_timing_notes
from conclave.checking.knowledge.assumptions import watching_compiler, with_knowledge
from conclave.checking.quantitative.claim_hint import probability_claim_hint
from conclave.checking.questions import asks_about_rivals
from conclave.checking.second_opinion import with_second_opinion
from conclave.checking.shared_counterexamples import share_counterexamples
from conclave.checking.verdicts.credits import with_credits
from conclave.checking.verdicts.unknown import all_unknown, stop_with_remedy
from conclave.language.data.sizes import open_sizes
from conclave.language.diagnostics.warnings import sorted_warnings, warnings_of
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.expansion import is_timed
from conclave.semantics.requests.checker import Checker
from conclave.semantics.requests.request import Request
from conclave.semantics.results.covering import withdraw_uncovered
from conclave.semantics.results.election_properties import listed_claims
from conclave.semantics.results.engine_names import AUTO, EVERY_N, EXPLORER, SIMULATE
from conclave.semantics.results.limits import ROOM_FOR_DUPLICATES
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.traces.trace_text import join_with_or


def run_engine(request: Request, name: str = EXPLORER) -> Run:
    """Run the engine ``name`` and return its result, at the latest by the request's deadline.

    Raise ``UsageError`` for an unknown engine or option. Exceptions of ``Engine.check`` propagate.
    """
    _validate_options(request, name)
    with Scouts(request) as scouts:
        with watching_compiler(request.model) as compiled:
            result = _check_up_to_horizon(request, name, scouts)
        result = revise_beyond_horizon(request, result, scouts)

    if is_timed(request.model):
        result = _account_for_timing(request, result)
    if name == AUTO:
        result = with_rivals(request, result)
    result = with_credits(share_counterexamples(request, result))
    result = _name_limit_of_duplicates(result)
    result = replace(result, notes=(*result.notes, *recovery_notes(result)), unchecked=_unchecked(request, result))
    result = with_knowledge(with_timing_notes(request, result), compiled)
    return replace(result, warnings=sorted_warnings([*result.warnings, *warnings_of(request.model, result.model)]))


def with_rivals(request: Request, result: Run) -> Run:
    """Let candidates compete. A command that has the explorer stand in for the default engine calls this, too."""
    if not asks_about_rivals(request):
        return result
    from conclave.checking.timing.rivals import check_with_rivals

    return call_on_large_stack(partial(check_with_rivals, request, result, dispatch))


def _check_up_to_horizon(request: Request, name: str, scouts: Scouts) -> Run:
    # If the deadline passes, the last partial result saves the verdicts that were known by then.
    partial_results: list[Run] = []
    if request.deadline.seconds is not None:
        request = replace(request, on_partial_result=partial_results.append)
    try:
        with time_limit(request.deadline):
            result = _add_missing_verdicts(request, name, _dispatch_beside(scouts, request, name))
    except GaveUp as problem:  # the deadline passed at a point where the engine does not handle it
        result = all_unknown(request, name, stop_with_remedy(problem.cause, problem), partial_results)
    except MemoryError:
        result = all_unknown(request, name, stop_with_remedy(Cause.MEMORY, "out of memory"), partial_results)

    result = replace(result, verdicts=withdraw_uncovered(result.verdicts))
    result = with_second_opinion(request, result, _explore)
    result = Checker.of(result.model).explain_growth(result)
    return _add_hints(request, result)


def _dispatch_beside(scouts: Scouts, request: Request, name: str) -> Run:
    if name not in (SIMULATE, EVERY_N):  # nothing of theirs holds up to a horizon
        request = send_ahead(scouts, request)
    return call_on_large_stack(lambda: dispatch(request, name))


def _account_for_timing(request: Request, result: Run) -> Run:
    from conclave.checking.timing.assumptions import name_timing, notes_on_first_budget
    from conclave.checking.timing.more_early_timeouts import check_more_early_timeouts
    from conclave.checking.timing.starvation import withhold_if_starved, without_starving_loops

    def check(other: Request, engine: str) -> Run:
        with Scouts(other) as scouts:
            return revise_beyond_horizon(other, _dispatch_beside(scouts, other, engine), scouts)

    result = replace(result, notes=(*result.notes, *notes_on_first_budget(result)))
    result, covered = check_more_early_timeouts(request, result, check)
    result = withhold_if_starved(request, without_starving_loops(result), covered, check)
    return name_timing(request, result, covered)


def _unchecked(request: Request, result: Run) -> tuple[str, ...]:
    """Return the properties that are left out although the request names them, or the model claims nothing else."""
    if request.properties:
        return tuple(result.left_out)
    if any(verdict.property != NO_MODEL_ERROR.name for verdict in result.verdicts):
        return ()
    return tuple(name for name in listed_claims(type(result.model)) if name in result.left_out)


def _validate_options(request: Request, name: str) -> None:
    available = engines()
    if name not in available:
        raise UsageError(f"there is no engine {name}: there are {', '.join(available)}")

    for option in request.options.keys() - {opt.name for opt in available[name].options}:
        supporting = [e.name for e in available.values() if option in {opt.name for opt in e.options}]
        if supporting:
            hint = f"it is for --engine {join_with_or(supporting)}"
        else:
            hint = "there is no such option"
        raise UsageError(f"--{option.replace('_', '-')} does not work with --engine {name}: {hint}")


def limits_duplicates(model: Model) -> bool:
    """Return whether a link may duplicate messages only while its given capacity has room."""
    return any(links.duplicates and not links.is_open and not links.is_monotonic for links in model.networks.values())


def _name_limit_of_duplicates(result: Run) -> Run:
    """A full link of a given capacity duplicates nothing, so the verdicts cover fewer faults than the budget says."""
    if not limits_duplicates(result.model):
        return result

    def limited(verdict: Verdict) -> Verdict:
        if ROOM_FOR_DUPLICATES in verdict.limits:  # the default engine has asked another one
            return verdict
        extent = replace(verdict.extent, limits=(*verdict.limits, ROOM_FOR_DUPLICATES))
        return replace(verdict, extent=extent, scope=f"{verdict.scope}, {ROOM_FOR_DUPLICATES.text}")

    return replace(result, verdicts=tuple(map(limited, result.verdicts)))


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

    claim = probability_claim_hint(result)
    if claim and claim not in result.notes:  # the default engine has asked another one
        result = replace(result, notes=(*result.notes, claim))
    return result


def dispatch(request: Request, name: str) -> Run:
    """Let the subject have an engine answer the request."""
    _ = request.selection  # a model that is refined brings its sizes along
    if not request.finds_sizes:
        return engines()[name].check(request)
    return Checker.of(request.model).check(request, name, check_with_open_sizes)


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
