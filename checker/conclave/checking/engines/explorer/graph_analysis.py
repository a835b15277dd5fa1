"""The explorer's second phase: temporal properties, cost bounds and probabilities on the finished state graph."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.audit.by_coverage import audit_atoms
from conclave.base.deadline import Cause, GaveUp, cancel_alarm
from conclave.base.errors import ModelFault
from conclave.checking.verdicts.states import stop_reason, verdict_builder_for
from conclave.checking.verdicts.temporal import evaluate_all, temporal_verdict, unreached_goal_note
from conclave.checking.verdicts.unknown import SMALLER, stop_with_remedy
from conclave.language.model import Model
from conclave.liveness.run_graph import RunGraph, memory_after_graph
from conclave.runs.probabilistic_results import Unfinished
from conclave.runs.verdict import Cost, Outcome, Run, Stop, Verdict, VerdictBuilder
from conclave.search.exploration import Exploration, explore

if TYPE_CHECKING:
    from conclave.runs.probabilistic_results import Chances

ALMOST_SURELY = "under every fair scheduler, a leader is agreed on with probability 1; conclave chance shows how soon"


def analyze_graph(
    exploration: Exploration, result: Run, bounds: bool, get_chances: Callable[[RunGraph], Chances] | None
) -> Run:
    """Add the verdicts on temporal properties to ``result``, and costs and probabilities if requested.

    ``get_chances`` computes the probabilities, or is None. Anything that an incomplete search, the memory limit, the
    deadline or Ctrl-C prevents is reported as unknown.
    """
    builder = verdict_builder_for(exploration)
    temporal = exploration.request.selection.temporal
    verdicts: dict[str, Verdict] = {}
    costs: tuple[Cost, ...] = ()
    chances: Chances | None = None
    notes: list[str] = []
    interrupted = result.interrupted
    so_far = ""
    first = result.verdicts[0]  # on model errors; its advice takes time, which may be up
    stopped = Stop(first.cause, first.reason) if first.cause else stop_reason(exploration)
    stopped = stopped or (_stop_reason(exploration) if interrupted else None)
    if not stopped:
        try:
            if exploration.is_reduced:
                _decide_on_quotient(exploration, builder, verdicts)
                remaining = [prop.name for prop, _ in temporal if prop.name not in verdicts]
                if remaining:
                    exploration = _explore_unreduced(exploration)
                    notes.append(f"all states were searched one by one for {' and '.join(remaining)}")
                    interrupted = exploration.interrupted
                    builder = verdict_builder_for(exploration)
                    stopped = stop_reason(exploration)
            elif exploration.search.is_remote:
                exploration = _explore_unreduced(exploration)
                notes.append("what runs do was decided on this machine, which searched all states again")
                interrupted = exploration.interrupted
                builder = verdict_builder_for(exploration)
                stopped = stop_reason(exploration)
            pending = [(p, formula) for p, formula in temporal if p.name not in verdicts]
            if (pending or bounds or get_chances is not None) and not stopped:
                runs = RunGraph(exploration)
                evaluate_all(runs, pending)
                audit_atoms(exploration)
                for prop, formula in pending:
                    try:
                        verdict = verdicts[prop.name] = temporal_verdict(runs, prop, formula, builder)
                        if verdict.outcome is Outcome.HOLDS and (note := unreached_goal_note(runs, prop, formula)):
                            notes.append(note)
                    except MemoryError as problem:
                        verdicts[prop.name] = builder.unknown(prop, _out_of_memory(problem))
                if bounds:
                    from conclave.checking.quantitative.message_bounds import compute_costs

                    costs = compute_costs(runs)
                if get_chances is not None:
                    chances = get_chances(runs)
                elif any(map(_has_lasso, verdicts.values())) and _has_random_choice(exploration.model):
                    from conclave.checking.quantitative.probabilities import elects_almost_surely

                    notes += [ALMOST_SURELY] if elects_almost_surely(runs) else []
        except MemoryError as problem:
            stopped = _out_of_memory(problem)
        except ModelFault as error:
            stopped = Stop(Cause.MODEL_ERROR, error.problem)
        except GaveUp:
            if not exploration.is_out_of_time:
                raise
            stopped = _stop_reason(exploration)
        except (KeyboardInterrupt, Unfinished) as end:
            interrupted = not exploration.is_out_of_time
            so_far = str(end)
            stopped = _stop_reason(exploration)
    if exploration.is_out_of_time:
        cancel_alarm()  # what is decided must get out
    if stopped:
        verdicts = {prop.name: builder.unknown(prop, stopped) for prop, _ in temporal} | verdicts
    if stopped and bounds:
        notes.append(f"messages and steps were not counted: {stopped.reason}")
    if stopped and get_chances is not None:
        reason = stopped.reason
        notes.append(f"{reason}; known so far: {so_far}" if so_far else f"nothing is known of probabilities: {reason}")
    if costs and builder.horizon:
        notes.append("messages and steps are counted up to the horizon")
    return replace(
        result,
        verdicts=(*result.verdicts, *(verdicts[prop.name] for prop, _ in temporal)),
        costs=costs,
        chances=chances,
        notes=(*result.notes, *notes),
        interrupted=interrupted,
    )


def _decide_on_quotient(exploration: Exploration, builder: VerdictBuilder, verdicts: dict[str, Verdict]) -> None:
    """Add to ``verdicts`` the temporal properties that can be decided on the symmetry-reduced graph."""
    from conclave.liveness.symmetry.quotient_graph import QuotientGraph
    from conclave.liveness.symmetry.quotient_lasso import NeedsFullGraph

    try:
        runs = QuotientGraph(exploration)
        for prop, formula in exploration.request.selection.temporal:
            try:
                evaluate_all(runs, [(prop, formula)])
                audit_atoms(exploration)
                verdicts[prop.name] = temporal_verdict(runs, prop, formula, builder)
            except NeedsFullGraph:
                pass
    except (NeedsFullGraph, MemoryError):
        pass


def _explore_unreduced(exploration: Exploration) -> Exploration:
    """Search again, locally and without symmetry. Raise ``MemoryError`` at once if the graph will not fit."""
    search = exploration.search
    request = exploration.request
    memory_after_graph(search.states, search.transitions, search.memory, request.memory)
    in_use = 0 if search.is_remote else search.memory
    return explore(replace(request, memory=request.memory - in_use), for_graph=True)


def _has_random_choice(model: Model) -> bool:
    return any(parameter.is_random for rule in model.rules for parameter in rule.parameters)


def _has_lasso(verdict: Verdict) -> bool:
    trace = verdict.trace
    return trace is not None and trace.loop_start is not None and trace.loop_start < len(trace)


def _stop_reason(exploration: Exploration) -> Stop:
    if exploration.is_out_of_time:
        return stop_with_remedy(Cause.TIME, "out of time after all states were found")
    return stop_with_remedy(Cause.INTERRUPT, "interrupted after all states were found")


def _out_of_memory(problem: MemoryError) -> Stop:
    return stop_with_remedy(Cause.MEMORY, f"out of memory: {problem}", SMALLER)
