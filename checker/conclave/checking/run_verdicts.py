"""The explorer's second phase: temporal properties, cost bounds and probabilities on the finished state graph."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.base.deadline import GaveUp
from conclave.base.errors import ModelFault
from conclave.checking.state_verdicts import judge_of, why_stopped
from conclave.checking.temporal_verdicts import evaluate_all, never_within_reach, temporal_verdict
from conclave.language.model import Model
from conclave.liveness.run_graph import RunGraph, room_beside
from conclave.runs.chances import Unfinished
from conclave.runs.memory_limit import more_memory
from conclave.runs.verdict import Cost, Judge, Outcome, Run, Verdict
from conclave.search.exploration import Exploration, explore

if TYPE_CHECKING:
    from conclave.runs.chances import Chances

CERTAIN = "under every fair scheduler, a leader is agreed on with probability 1; conclave chance shows how soon"


def with_runs(
    exploration: Exploration, result: Run, bounds: bool, get_chances: Callable[[RunGraph], Chances] | None
) -> Run:
    """Add the verdicts on temporal properties to ``result``, and costs and probabilities if requested.

    ``get_chances`` computes the probabilities, or is None. Anything that an incomplete search, the memory limit, the
    deadline or Ctrl-C prevents is reported as unknown.
    """
    builder, temporal = judge_of(exploration), exploration.request.chosen.temporal
    verdicts: dict[str, Verdict] = {}
    costs: tuple[Cost, ...] = ()
    chances: Chances | None = None
    notes: list[str] = []
    interrupted, so_far = result.interrupted, ""
    stopped = why_stopped(exploration) or (_stopped(exploration) if interrupted else "")
    if not stopped:
        try:
            if exploration.is_reduced:
                _decide_by_representatives(exploration, builder, verdicts)
                remaining = [prop.name for prop, _ in temporal if prop.name not in verdicts]
                if remaining:
                    exploration = _one_by_one(exploration)
                    notes.append(f"all states were searched one by one for {' and '.join(remaining)}")
                    interrupted = exploration.interrupted
                    builder, stopped = judge_of(exploration), why_stopped(exploration)
            elif exploration.search.is_remote:
                exploration = _one_by_one(exploration)
                notes.append("what runs do was decided on this machine, which searched all states again")
                interrupted = exploration.interrupted
                builder, stopped = judge_of(exploration), why_stopped(exploration)
            pending = [(p, formula) for p, formula in temporal if p.name not in verdicts]
            if (pending or bounds or get_chances is not None) and not stopped:
                runs = RunGraph(exploration)
                evaluate_all(runs, pending)
                for prop, formula in pending:
                    try:
                        verdict = verdicts[prop.name] = temporal_verdict(runs, prop, formula, builder)
                        if verdict.outcome is Outcome.HOLDS and (note := never_within_reach(runs, prop, formula)):
                            notes.append(note)
                    except MemoryError as problem:
                        verdicts[prop.name] = builder.says(prop, Outcome.UNKNOWN, _out_of_memory(problem))
                if bounds:
                    from conclave.checking.message_bounds import costs_of

                    costs = costs_of(runs)
                if get_chances is not None:
                    chances = get_chances(runs)
                elif any(map(_is_endless, verdicts.values())) and _draws(exploration.model):
                    from conclave.checking.chances import is_certain

                    notes += [CERTAIN] if is_certain(runs) else []
        except MemoryError as problem:
            stopped = _out_of_memory(problem)
        except ModelFault as error:
            stopped = error.problem
        except GaveUp:
            if not exploration.is_late:
                raise
            stopped = _stopped(exploration)
        except (KeyboardInterrupt, Unfinished) as end:
            interrupted, so_far = not exploration.is_late, str(end)
            stopped = _stopped(exploration)
    added = [verdicts.get(p.name, builder.says(p, Outcome.UNKNOWN, stopped)) for p, _ in temporal]
    if stopped and bounds:
        notes.append(f"messages and steps were not counted: {stopped}")
    if stopped and get_chances is not None:
        notes.append(
            f"{stopped}; known so far: {so_far}" if so_far else f"nothing is known of probabilities: {stopped}"
        )
    if costs and builder.horizon:
        notes.append("messages and steps are counted up to the horizon")
    return replace(
        result,
        verdicts=(*result.verdicts, *added),
        costs=costs,
        chances=chances,
        notes=(*result.notes, *notes),
        interrupted=interrupted,
    )


def _decide_by_representatives(exploration: Exploration, builder: Judge, verdicts: dict[str, Verdict]) -> None:
    """Add to ``verdicts`` the temporal properties that can be decided on the symmetry-reduced graph."""
    from conclave.liveness.quotient_graph import QuotientGraph, TakesWholeGraph

    try:
        runs = QuotientGraph(exploration)
        for prop, formula in exploration.request.chosen.temporal:
            try:
                evaluate_all(runs, [(prop, formula)])
                verdicts[prop.name] = temporal_verdict(runs, prop, formula, builder)
            except TakesWholeGraph:
                pass
    except (TakesWholeGraph, MemoryError):
        pass


def _one_by_one(exploration: Exploration) -> Exploration:
    """Search again, locally and without symmetry. Raise ``MemoryError`` at once if the graph will not fit."""
    search, request = exploration.search, exploration.request
    room_beside(search.states, search.transitions, search.memory, request.memory)
    in_use = 0 if search.is_remote else search.memory
    return explore(replace(request, memory=request.memory - in_use), for_graph=True)


def _draws(model: Model) -> bool:
    return any(parameter.drawn for rule in model.rules for parameter in rule.parameters)


def _is_endless(verdict: Verdict) -> bool:
    trace = verdict.trace
    return trace is not None and trace.loop_start is not None and trace.loop_start < len(trace)


def _stopped(exploration: Exploration) -> str:
    if exploration.is_late:
        return "out of time after all states were found; give more with --seconds"
    return "interrupted after all states were found; run it again to finish"


def _out_of_memory(problem: MemoryError) -> str:
    return f"out of memory: {problem}; {more_memory()}, or choose smaller parameters"
