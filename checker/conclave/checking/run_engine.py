"""The entry point to all engines: takes a request to its final verdicts. Start with ``_check_in_steps``.

A single check takes its first runs, and unless they suffice, follows ``plan.py`` in turns with the rows of
``agenda/``. If its clocks drift, ``drift/`` repeats that for copies of the model.

For example, ``run_engine(Request(Bully(n=3, crashes=1)), "auto").verdict("uniqueness")`` is a proof. The functions on
the way there each add one thing:

    run_engine               rejects options that the engine lacks, and opens a checkpoint
    _check_with_runner  keeps the violations, even after Ctrl-C or the deadline
    _check_all_clocks        checks several copies of the model if its clocks drift
    _check_in_steps          takes the first runs, and follows ``plan.py`` in turns with the attempts
"""

from dataclasses import replace
from functools import partial
from pathlib import Path

from conclave.base.deadline import ENDINGS, Cause
from conclave.base.errors import UsageError
from conclave.base.outputs import check_output, deferring_failures
from conclave.base.stack import on_large_stack
from conclave.base.stopwatch import recording_activities
from conclave.base.work import recording_backstops
from conclave.checking.agenda.agenda import Agenda
from conclave.checking.dispatch import dispatch
from conclave.checking.engine import engines
from conclave.checking.plan import follow_plan, with_stale_leader
from conclave.language.classes.bytecode import is_user_class
from conclave.language.diagnostics.warnings import sorted_warnings, warnings_of
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.questions.backstops import with_notes_on
from conclave.questions.follow_up import Ask
from conclave.questions.ledger import Ledger
from conclave.questions.search import FoldedSearch
from conclave.questions.time_method import Drift, Fallback, method_of_timed_runs, time_method
from conclave.questions.unknown import all_unknown, with_true_ending
from conclave.refuting.first_runs.first_runs import take_first_runs
from conclave.semantics.compiler.prepared import storing
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.election_properties import listed_claims
from conclave.semantics.results.engine_names import AUTO, EVERY_N, EXPLORER, POR, SIMULATE
from conclave.semantics.results.verdict import ALL_DECIDED, Run
from conclave.semantics.traces.trace_text import join_with_or
from conclave.verdicts.decision import decide
from conclave.verdicts.evidence import only_runs
from conclave.workers.log import note_marks
from conclave.workers.runner import Runner

_OF_ONE_SCOPE = ("count_messages", "certificate", "chances", "checkpoint")
"""The options whose files and figures are about the first search of a check."""


def run_engine(request: Request, name: str = EXPLORER) -> Run:
    """Run the engine ``name`` and return its result, at the latest by the request's deadline.

    Raise ``UsageError`` for an unknown engine or option. Exceptions of ``Engine.check`` propagate.
    """
    _validate_options(request, name)
    if request.policy.is_settled:
        from conclave.checking.settled_start import with_zones_for_settled

        request = with_zones_for_settled(request, name)
    if request.policy.races is not None:
        from conclave.checking.race_limit import with_zones_for_races

        request = with_zones_for_races(request, name)
    request = _allow_reductions(request, name)
    if timing_of(request.model).has_durations:
        from conclave.questions.tie_tick import with_tick_for_ties

        request = with_tick_for_ties(request, name)
    if request.options.get("checkpoint"):
        from conclave.checking.zone_checkpoint import check_with_checkpoint

        with storing():
            return check_with_checkpoint(request, name, _check_with_runner)
    if certificate := request.options.get("certificate"):
        from conclave.checking.answers.certificates import without_unwritten_certificate

        with deferring_failures():
            return without_unwritten_certificate(_check_with_runner(request, name), Path(certificate))
    return _check_with_runner(request, name)


@on_large_stack
def _check_with_runner(request: Request, name: str) -> Run:
    """Find the verdicts, and keep the findings however that ends."""
    ledger = Ledger(request)
    with Runner.of(request).in_charge() as runner:
        try:
            with recording_backstops() as overdue, recording_activities():
                if request.options.get("cluster"):
                    result = _check_on_cluster(ledger.request, name, runner)
                else:
                    result = _check_all_clocks(ledger.request, name, runner)
            result = with_notes_on(overdue, result)
            result = _add_warnings(result, ledger.request)
            return ledger.added_to(result)
        except ENDINGS as ending:
            return ledger.after(ending, name)


def _check_on_cluster(request: Request, name: str, runner: Runner) -> Run:
    from conclave.checking.timed_cluster import check_with_cluster

    return check_with_cluster(request, partial(_check_all_clocks, name=name, runner=runner), runner)


def _check_all_clocks(request: Request, name: str, runner: Runner) -> Run:
    """Check the model itself, or let ``drift/`` check copies of it if its clocks drift."""
    _require_zones_for_instants(request, name)
    check_copy = partial(_check_in_steps, runner=runner)
    match time_method(request, name).drift:
        case Drift.AS_MODELED | Drift.STEPS:
            return _check_in_steps(request, name, runner)
        case Drift.RATE:
            from conclave.checking.drift.rate import check_with_rate

            return check_with_rate(request, name, check_copy)
        case Drift.BUDGET:
            from conclave.checking.drift.budget import check_with_budget

            return check_with_budget(request, name, check_copy)


def _check_in_steps(request: Request, name: str, runner: Runner) -> Run:
    """Check a model with the clocks that it has."""
    if not request.question.is_single:  # a suite or a table gets exactly its question
        return _explain_unknowns(follow_plan(request, name, dispatch, run_engine), request, name)

    # Sample.
    first_runs = take_first_runs(request, name)
    refuted = frozenset(violation.property for violation in first_runs.violations)
    request = request.with_tactics(
        sampled_sizes=first_runs.sizes, outgrown_int=first_runs.outgrown_int, refuted=refuted
    )

    # Search.
    if first_runs.are_enough:
        result = replace(all_unknown(request, name, ALL_DECIDED), has_only_runs=True)
    else:
        if request.listener.before_search is not None:
            request.listener.before_search()
        request = request.with_resources(memory=runner.search_memory)
        result = Agenda(request, name, partial(_check_scope, name), dispatch, runner).check(first_runs.violations)

    # Decide.
    result = note_marks(decide(result, only_runs(first_runs.evidence(result))), "first runs")
    if _has_open_goals(request, result):
        from conclave.checking.further.initial_goals import initial_goals

        result = note_marks(decide(result, initial_goals(request, result)), "initial states")
    if request.model.parameters.get(SLOW_LINKS):
        result = with_stale_leader(request, result, dispatch)
    return _explain_unknowns(result, request, name)


def _check_scope(name: str, scope: Request, ask: Ask, folded: FoldedSearch) -> Run:
    """Follow the plan for the user's question, or for that of an attempt."""
    return follow_plan(scope, name, ask, run_engine, folded)


# Before the search.


def _validate_options(request: Request, name: str) -> None:
    available = engines()
    if name not in available:
        raise UsageError(f"there is no engine {name}: there are {', '.join(available)}")

    if request.question.wider > 1 and (fixed := [option for option in _OF_ONE_SCOPE if request.options.get(option)]):
        remedy = "give longest_stall=, or widen the bounds in the model"
        raise UsageError(f"--wider does not work with --{fixed[0].replace('_', '-')}: {remedy}")

    for option in request.options.keys() - {opt.name for opt in available[name].options}:
        supporting = [e.name for e in available.values() if option in {opt.name for opt in e.options}]
        if supporting:
            hint = f"it is for --engine {join_with_or(supporting)}"
        else:
            hint = f"there is no such option; its options are {', '.join(one.name for one in available[name].options)}"
        raise UsageError(f"--{option.replace('_', '-')} does not work with --engine {name}: {hint}")

    for output in available[name].options:
        if output.writes and (path := request.option(output)) is not None:
            check_output(path, output.writes, output.flag)

    is_saved = request.options.get("checkpoint") or request.options.get("cluster") or request.options.get("disk")
    if request.options.get("checkpoint_every") is not None and not is_saved:
        raise UsageError("--checkpoint-every goes with --checkpoint DIR")


def _allow_reductions(request: Request, name: str) -> Request:
    """Return the request with the reductions that the choice of this engine allows."""
    if name == AUTO and request.question.is_single:  # suites and comparisons record exact failover times
        request = request.with_policy(may_use_hulls=True, may_postpone_proofs=True)
    if name in (AUTO, POR):
        request = request.with_policy(may_drop_messages=True)
    elif request.question.is_single:  # the user has chosen this engine, perhaps for a second opinion
        request = request.with_policy(zones_may_drop_messages=False)
    return request


def _require_zones_for_instants(request: Request, name: str) -> None:
    """Raise ``UsageError`` if the user's model has an ``Instant``, and anything rules out zones."""
    method = method_of_timed_runs(request) if name == SIMULATE else time_method(request, name)
    if method.fallback is Fallback.NONE_FOR_INSTANTS and method.obstacles and not request.question.is_follow_up:
        cause, way_round = method.obstacles[0]
        raise UsageError(f"a model with an Instant needs zones, but {cause}: {way_round}")


# After the search.


def _has_open_goals(request: Request, result: Run) -> bool:
    """Return whether a search of the author's rules has ended too early for a temporal property."""
    asked = (verdict for verdict in result.verdicts if verdict.property in request.selection.temporal_names)
    is_open = any(one.lacked_resources or one.cause in (Cause.UNBOUNDED, Cause.NOT_NEEDED) for one in asked)
    return is_open and not result.interrupted and Traits.of(request.model).has_editable_rules


def _explain_unknowns(result: Run, request: Request, name: str) -> Run:
    """Say why a verdict is missing."""
    result = _explain_use_of_ticks(result, request, name)
    return with_true_ending(result, request.deadline)


def _explain_use_of_ticks(result: Run, request: Request, name: str) -> Run:
    method = time_method(request, name)
    if not method.are_ticks_fine or name in (SIMULATE, EVERY_N):  # these two do not search every tick
        return result
    from conclave.checking.tick_features import with_tick_features

    return with_tick_features(result, method.obstacles)


def _add_warnings(result: Run, request: Request) -> Run:
    warnings = sorted_warnings([*result.warnings, *warnings_of(request.model, result.model)])
    lints = []
    if is_user_class(type(request.model)):
        from conclave.hints.replaced_faults import faults_without_super

        lints = [note for note in faults_without_super(request.model) if note not in result.notes]
    return replace(
        result, notes=(*lints, *result.notes), unchecked=_unchecked_properties(request, result), warnings=warnings
    )


def _unchecked_properties(request: Request, result: Run) -> tuple[str, ...]:
    """Return the properties that are left out although the request names them, or the model claims nothing else."""
    if request.properties:
        return tuple(result.left_out)
    if any(verdict.property != NO_MODEL_ERROR.name for verdict in result.verdicts):
        return tuple(request.selection.undecided(result)) if result.has_only_proofs else ()
    return tuple(name for name in listed_claims(type(result.model)) if name in result.left_out)
