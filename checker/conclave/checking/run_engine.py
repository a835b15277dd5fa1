"""The entry point to all engines: takes a request to its final verdicts.

``run_engine`` validates the options, asks the questions of ``plan.py``, and adds limits, assumptions and notes.
``dispatch`` asks a single question, with larger sizes after each overflow.
"""

from contextlib import suppress
from dataclasses import replace
from functools import partial

from conclave.base.deadline import GaveUp, time_limit
from conclave.base.errors import UsageError
from conclave.base.stack import call_on_large_stack
from conclave.checking.asking.background import Background
from conclave.checking.asking.log import call_engine
from conclave.checking.engine import engines
from conclave.checking.further.shared_counterexamples import share_counterexamples
from conclave.checking.hints.reachable_parties import assumed_reachable
from conclave.checking.hints.recovery import recovery_notes
from conclave.checking.hints.timing import with_timing_notes
from conclave.checking.knowledge.assumptions import watching_compiler, with_knowledge
from conclave.checking.plan import follow_plan
from conclave.checking.questions import asks_about_rivals, with_default_stall
from conclave.checking.verdicts.credits import with_credits
from conclave.language.data.sizes import open_sizes
from conclave.language.diagnostics.warnings import sorted_warnings, warnings_of
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.requests.checker import Checker
from conclave.semantics.requests.request import Request
from conclave.semantics.results.election_properties import listed_claims
from conclave.semantics.results.engine_names import AUTO, EVERY_N, EXPLORER, POR
from conclave.semantics.results.limits import ROOM_FOR_DUPLICATES
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.trace_text import join_with_or


def run_engine(request: Request, name: str = EXPLORER) -> Run:
    """Run the engine ``name`` and return its result, at the latest by the request's deadline.

    Raise ``UsageError`` for an unknown engine or option. Exceptions of ``Engine.check`` propagate.
    """
    _validate_options(request, name)
    if name in (AUTO, POR):
        request = replace(request, may_drop_messages=True)
    with suppress(GaveUp), time_limit(request.deadline):  # the first question then says that the time has ended
        request = call_on_large_stack(partial(_with_stall, request, name))
    with watching_compiler(request.model) as compiled:
        result = call_on_large_stack(partial(follow_plan, request, name, dispatch, run_engine))

    result = _add_hints(result)
    result = with_credits(share_counterexamples(request, result))
    result = _name_limit_of_duplicates(result)
    result = result.with_assumptions(lambda _: assumed_reachable(request.model))
    result = replace(result, notes=(*result.notes, *recovery_notes(result)), unchecked=_unchecked(request, result))
    result = with_knowledge(with_timing_notes(request, result), compiled)
    return replace(result, warnings=sorted_warnings([*result.warnings, *warnings_of(request.model, result.model)]))


def with_rivals(request: Request, result: Run) -> Run:
    """Let candidates compete, for a command that has the explorer stand in for the default engine."""
    if not asks_about_rivals(request):
        return result
    from conclave.checking.further.rivals import check_with_rivals

    return call_on_large_stack(partial(check_with_rivals, request, result, dispatch, Background()))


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


def _add_hints(result: Run) -> Run:
    """Add notes on the likely causes of model errors. Their module is imported only if needed."""
    for trace in [v.trace for v in result.verdicts if v.outcome is Outcome.MODEL_ERROR and v.trace is not None]:
        from conclave.checking.hints.common_mistakes import out_of_range_hint

        hint = out_of_range_hint(trace)
        if hint and hint not in result.notes:
            result = replace(result, notes=(*result.notes, hint))
    return result


def _with_stall(request: Request, engine: str) -> Request:
    model = request.model if engine == EVERY_N else with_default_stall(request.model)
    return request if model is request.model else replace(request, model=model)


def dispatch(request: Request, name: str) -> Run:
    """Let the subject have an engine answer the request."""
    request = _with_stall(request, name)
    _ = request.selection  # a model that is refined brings its sizes along
    if not request.finds_sizes:
        return call_engine(request, name)
    return Checker.of(request.model).check(request, name, check_with_open_sizes)


def check_with_open_sizes(request: Request, name: str) -> Run:
    """The ``EngineCall`` that subjects get."""
    if name == AUTO:  # each of its engines finds sizes for itself
        return engines()[name].check(request)
    if not open_sizes(request.model):
        return call_engine(request, name)
    from conclave.checking.sizes.sizing import check_with_sizing

    return check_with_sizing(request, name)
