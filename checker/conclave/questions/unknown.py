"""The reasons for *unknown*, each with what to do about it, and results in which every property is unknown."""

from collections.abc import Sequence
from dataclasses import replace

from conclave.base.deadline import Cause, Deadline, GaveUp, OutOfTime
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.requests.memory_limit import memory_remedy
from conclave.semantics.requests.request import Request
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.verdict import STOPPED_AT_ERROR, USE_EXPLORER, Run, Stop, Verdict, VerdictBuilder
from conclave.semantics.traces.starved_timeouts import describe_starvation
from conclave.semantics.traces.trace import Trace
from conclave.workers.runner import stated_memory

NO_STALLS = "add slow_links=0, which stops checking late messages"
SMALLER = "choose smaller parameters"
WILL_NOT_FIT = "it needs all states, and these will probably not fit into memory"
STOPPED_AT_VIOLATION = Stop(
    Cause.TIME, with_remedies("the search stopped after a violation", "fix that first", "give --seconds")
)

ONLY_ZONES_SETTLE = Stop(Cause.UNSUPPORTED, "only zones can begin at a settled cluster: leave --settled out")


def remedy_for(cause: Cause) -> str:
    """Return how to go on after the time or the memory has ended, or after an interrupt."""
    if cause is Cause.MEMORY:
        return memory_remedy()
    if cause is Cause.INTERRUPT:
        return "run it again to finish"
    return "give more with --seconds"


def memory_note(request: Request, what: str) -> str:
    """Say that the verdicts cover less than they might, since ``what`` did not fit."""
    return f"the memory limit of {max(stated_memory(request) >> 20, 1)} MB is too low for {what}; {memory_remedy()}"


def ran_out_of_memory(result: Run) -> bool:
    return any(verdict.cause is Cause.MEMORY for verdict in result.verdicts)


def stop_with_remedy(cause: Cause, problem: object, *alternatives: str) -> Stop:
    if cause is Cause.UNSUPPORTED:  # more time would not help, and the message has its own remedy
        return Stop(cause, str(problem))
    text = problem if isinstance(problem, str) else str(problem)
    return Stop(cause, with_remedies(text, remedy_for(cause), *alternatives))


def out_of_time(deadline: Deadline) -> Stop:
    return stop_with_remedy(Cause.TIME, OutOfTime.after(deadline))


def stopped_by(problem: GaveUp, deadline: Deadline) -> Stop:
    """Return the stop for an exception."""
    if deadline.is_over:
        return out_of_time(deadline)
    return Stop(problem.cause, str(problem))


def stop_for_ending(ending: BaseException, deadline: Deadline) -> Stop:
    """Return the stop for one of the ``ENDINGS`` that no engine has handled."""
    cause = deadline.cause_of(ending)
    if cause in (Cause.TIME, Cause.MEMORY):
        return stop_with_remedy(cause, f"out of {cause.value}", SMALLER)
    return stop_with_remedy(cause, ending if isinstance(ending, GaveUp) else "interrupted")


def with_true_ending(result: Run, deadline: Deadline) -> Run:
    """Return a result that is ``interrupted`` only if the user has ended it."""
    if result.interrupted and not deadline.is_ctrl_c():
        return replace(result, interrupted=False, is_cut_short=True)
    return result


def all_unknown(request: Request, engine: str, stop: Stop, partial_results: Sequence[Run] = ()) -> Run:
    """Return a result in which every property is unknown, unless the last of ``partial_results`` has a verdict."""
    model = request.model
    chosen = request.selection
    builder = VerdictBuilder(engine, model)
    interrupted = stop.cause is Cause.INTERRUPT
    verdicts = tuple(builder.unknown(prop, stop) for prop in (NO_MODEL_ERROR, *chosen.properties))

    if partial_results:
        known = partial_results[-1]
        covered = {verdict.property for verdict in known.verdicts} | known.left_out.keys()
        return replace(known, verdicts=(*known.verdicts, *(v for v in verdicts if v.property not in covered)))
    return Run(
        model, request.name, shown_parameters(model), verdicts, left_out=chosen.left_out, interrupted=interrupted
    )


def failing_at(request: Request, engine: str, trace: Trace) -> Run:
    """Return the result of a search that has stopped at the model error with which a run ends."""
    assert trace.fault is not None
    verdict = VerdictBuilder(engine, request.model).model_error(NO_MODEL_ERROR, trace.fault, trace)
    unknown = all_unknown(request, engine, STOPPED_AT_ERROR)
    return replace(unknown, verdicts=(verdict, *unknown.verdicts[1:]))


def compilation_stopped(request: Request, engine: str, problem: GaveUp) -> Run:
    """Return the result for a model whose compilation timed out or was interrupted."""
    return all_unknown(request, engine, compilation_stop(request, problem))


def compilation_stop(request: Request, problem: GaveUp) -> Stop:
    if problem.cause is Cause.UNSUPPORTED:
        return stop_with_remedy(problem.cause, problem)
    if request.deadline.cause_of(problem) is not problem.cause:
        problem = OutOfTime.after(request.deadline)
    return stop_with_remedy(problem.cause, f"{problem}, while the model was being compiled", SMALLER)


def with_skipped_properties(request: Request, name: str, result: Run) -> Run:
    """Add an "unknown" verdict for each property that the engine skipped, so that it cannot pass unnoticed."""
    skipped = request.selection.names - {verdict.property for verdict in result.verdicts} - result.left_out.keys()
    if not skipped:
        return result

    reason = with_remedies(f"--engine {name} cannot check this property", USE_EXPLORER)
    unknown = all_unknown(request, name, Stop(Cause.UNSUPPORTED, reason))
    return replace(result, verdicts=(*result.verdicts, *(v for v in unknown.verdicts if v.property in skipped)))


def starvation_reason(verdict: Verdict) -> str:
    return describe_starvation(verdict.trace) or "a timeout never expires in this run"


def starved(verdict: Verdict) -> Verdict:
    """Return "unknown" for a verdict whose run starves a timeout."""
    return verdict.as_unknown(Stop(Cause.INCONCLUSIVE, starvation_reason(verdict)))
