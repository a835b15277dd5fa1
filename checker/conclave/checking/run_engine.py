"""The entry point to all engines: takes a request to its final verdicts. ``plan.py`` says how."""

from dataclasses import replace
from functools import partial

from conclave.base.errors import UsageError
from conclave.base.stack import call_on_large_stack
from conclave.checking.asking.backstops import with_backstop_notes
from conclave.checking.asking.findings import keeping_findings
from conclave.checking.asking.follow_up import Ask
from conclave.checking.asking.search import FoldedSearch
from conclave.checking.asking.supervisor import Supervisor
from conclave.checking.asking.unknown import with_true_ending
from conclave.checking.dispatch import dispatch
from conclave.checking.engine import engines
from conclave.checking.hints.replaced_faults import faults_without_super
from conclave.checking.plan import follow_plan
from conclave.checking.scopes.beside import SideSearches
from conclave.language.data.variant import variant_of
from conclave.language.diagnostics.warnings import sorted_warnings, warnings_of
from conclave.language.faults.clocks import has_drift_steps
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_fine_ticks
from conclave.language.timers import has_instants
from conclave.semantics.requests.request import Request
from conclave.semantics.results.election_properties import listed_claims
from conclave.semantics.results.engine_names import AUTO, EVERY_N, EXPLORER, POR, SIMULATE
from conclave.semantics.results.verdict import Run
from conclave.semantics.traces.trace_text import join_with_or

_OF_ONE_SCOPE = ("bounds", "certificate", "chances", "checkpoint")
"""The options whose files and figures are about the first search of a check."""


def run_engine(request: Request, name: str = EXPLORER) -> Run:
    """Run the engine ``name`` and return its result, at the latest by the request's deadline.

    Raise ``UsageError`` for an unknown engine or option. Exceptions of ``Engine.check`` propagate.
    """
    _validate_options(request, name)
    if has_instants(request.model) and not request.is_follow_up:
        from conclave.checking.tick_features import require_zones

        require_zones(request, name)
    if name == AUTO and request.is_single:  # suites and comparisons record exact failover times
        request = replace(request, may_use_hulls=True)
    if name in (AUTO, POR):
        request = replace(request, may_drop_messages=True)
    elif request.is_single:  # the user has chosen this engine, perhaps for a second opinion
        request = replace(request, zones_may_drop_messages=False)

    with Supervisor.of(request).supervising() as supervisor:
        check = partial(_check_with_warnings, name=name, supervisor=supervisor)
        return keeping_findings(check, request, name)


def _check_with_warnings(request: Request, name: str, supervisor: Supervisor) -> Run:
    check = partial(_check_any_clocks, request, name, supervisor)
    result = with_backstop_notes(partial(call_on_large_stack, check))
    warnings = sorted_warnings([*result.warnings, *warnings_of(request.model, result.model)])
    lints = [note for note in faults_without_super(request.model) if note not in result.notes]
    return replace(result, notes=(*lints, *result.notes), unchecked=_unchecked(request, result), warnings=warnings)


def _check_any_clocks(request: Request, name: str, supervisor: Supervisor) -> Run:
    """Hand a model whose clocks drift to ``drift/``, which checks copies of it."""
    check = partial(_check, supervisor=supervisor)
    model = request.model
    may_drift = model.parameters.get("drift_rate") or (timing_of(model).has_durations and has_drift_steps(model))
    if not may_drift or variant_of(model).clocks is not None:
        return check(request, name)
    from conclave.language.timeouts.rates import drift_rate_of

    if drift_rate_of(model):
        from conclave.checking.drift.rate import check_with_rate

        return check_with_rate(request, name, check)
    if has_drift_steps(model) and (request.prefers_zones or has_fine_ticks(model)):
        from conclave.checking.drift.budget import can_widen, check_with_budget

        if can_widen(request, name):
            return check_with_budget(request, name, check)
    return check(request, name)


def _check(request: Request, name: str, supervisor: Supervisor) -> Run:
    def plan(scope: Request, ask: Ask, folded: FoldedSearch | None = None) -> Run:
        # A side search has its own process, and so takes its own notes.
        return with_backstop_notes(partial(follow_plan, scope, name, ask, run_engine, folded))

    if request.is_single:
        request = replace(request, memory=supervisor.search_memory)
        result = SideSearches(request, name, plan, dispatch, supervisor).check()
    else:  # a suite or a table gets exactly its question
        result = plan(request, dispatch)
    if has_fine_ticks(request.model) and name not in (SIMULATE, EVERY_N):
        from conclave.checking.tick_features import tick_features, with_tick_features

        result = with_tick_features(result, tick_features(request, name))
    return with_true_ending(result, request.deadline)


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

    if request.wider > 1 and (fixed := [option for option in _OF_ONE_SCOPE if request.options.get(option)]):
        remedy = "give longest_stall=, or widen the bounds in the model"
        raise UsageError(f"--wider does not work with --{fixed[0]}: {remedy}")

    for option in request.options.keys() - {opt.name for opt in available[name].options}:
        supporting = [e.name for e in available.values() if option in {opt.name for opt in e.options}]
        if supporting:
            hint = f"it is for --engine {join_with_or(supporting)}"
        else:
            hint = "there is no such option"
        raise UsageError(f"--{option.replace('_', '-')} does not work with --engine {name}: {hint}")
