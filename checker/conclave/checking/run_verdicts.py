"""What an exploration amounts to beyond its states: temporal properties decided over all fair runs, and their cost."""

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
    exploration: Exploration, run: Run, bounds: bool, ask_chances: Callable[[RunGraph], Chances] | None
) -> Run:
    """The run with the verdicts about temporal properties, and what runs cost and what is likely if asked for.

    ask_chances: what tells that; None where nobody asks.

    Unknown is what the search, the memory, the time or somebody's Ctrl-C does not allow.
    """
    judge, temporal = judge_of(exploration), exploration.request.chosen.temporal
    verdicts: dict[str, Verdict] = {}
    costs: tuple[Cost, ...] = ()
    likely: Chances | None = None
    notes: list[str] = []
    interrupted, so_far = run.interrupted, ""
    stopped = why_stopped(exploration) or (_stopped(exploration) if interrupted else "")
    if not stopped:
        try:
            if exploration.is_reduced:
                _decide_by_representatives(exploration, judge, verdicts)
                others = [one.name for one, _ in temporal if one.name not in verdicts]
                if others:
                    exploration = _one_by_one(exploration)
                    notes.append(f"all states were searched one by one for {' and '.join(others)}")
                    interrupted = exploration.interrupted
                    judge, stopped = judge_of(exploration), why_stopped(exploration)
            elif exploration.search.is_remote:
                exploration = _one_by_one(exploration)
                notes.append("what runs do was decided on this machine, which searched all states again")
                interrupted = exploration.interrupted
                judge, stopped = judge_of(exploration), why_stopped(exploration)
            left = [(one, claim) for one, claim in temporal if one.name not in verdicts]
            if (left or bounds or ask_chances is not None) and not stopped:
                runs = RunGraph(exploration)
                evaluate_all(runs, left)
                for one, claim in left:
                    try:
                        found = verdicts[one.name] = temporal_verdict(runs, one, claim, judge)
                        if found.outcome is Outcome.HOLDS and (unseen := never_within_reach(runs, one, claim)):
                            notes.append(unseen)
                    except MemoryError as problem:
                        verdicts[one.name] = judge.says(one, Outcome.UNKNOWN, _out_of_memory(problem))
                if bounds:
                    from conclave.checking.message_bounds import costs_of

                    costs = costs_of(runs)
                if ask_chances is not None:
                    likely = ask_chances(runs)
                elif any(map(_is_endless, verdicts.values())) and _draws(exploration.model):
                    from conclave.checking.chances import is_certain

                    notes += [CERTAIN] if is_certain(runs) else []
        except MemoryError as problem:
            stopped = _out_of_memory(problem)
        except ModelFault as fault:
            stopped = fault.problem
        except GaveUp:
            if not exploration.is_late:
                raise
            stopped = _stopped(exploration)
        except (KeyboardInterrupt, Unfinished) as end:
            interrupted, so_far = not exploration.is_late, str(end)
            stopped = _stopped(exploration)
    told = [verdicts.get(one.name, judge.says(one, Outcome.UNKNOWN, stopped)) for one, _ in temporal]
    if stopped and bounds:
        notes.append(f"messages and steps were not counted: {stopped}")
    if stopped and ask_chances is not None:
        notes.append(
            f"{stopped}; known so far: {so_far}" if so_far else f"nothing is known of probabilities: {stopped}"
        )
    if costs and judge.horizon:
        notes.append("messages and steps are counted up to the horizon")
    return replace(
        run,
        verdicts=(*run.verdicts, *told),
        costs=costs,
        chances=likely,
        notes=(*run.notes, *notes),
        interrupted=interrupted,
    )


def _decide_by_representatives(exploration: Exploration, judge: Judge, verdicts: dict[str, Verdict]) -> None:
    """Enter the verdicts about those temporal properties, by name, that need no more than one state of many."""
    from conclave.liveness.quotient_graph import QuotientGraph, TakesWholeGraph

    try:
        runs = QuotientGraph(exploration)
        for one, claim in exploration.request.chosen.temporal:
            try:
                evaluate_all(runs, [(one, claim)])
                verdicts[one.name] = temporal_verdict(runs, one, claim, judge)
            except TakesWholeGraph:
                pass
    except (TakesWholeGraph, MemoryError):
        pass


def _one_by_one(exploration: Exploration) -> Exploration:
    """A search of all states, of which it is known how many they are; ``MemoryError`` if they will be too many."""
    search, request = exploration.search, exploration.request
    room_beside(search.states, search.transitions, search.memory, request.memory)
    beside = 0 if search.is_remote else search.memory
    return explore(replace(request, memory=request.memory - beside), for_graph=True)


def _draws(model: Model) -> bool:
    return any(parameter.drawn for rule in model.rules for parameter in rule.parameters)


def _is_endless(verdict: Verdict) -> bool:
    """Whether a run refutes the property by going on for ever."""
    trace = verdict.trace
    return trace is not None and trace.loop_start is not None and trace.loop_start < len(trace)


def _stopped(exploration: Exploration) -> str:
    if exploration.is_late:
        return "out of time after all states were found; give more with --seconds"
    return "interrupted after all states were found; run it again to finish"


def _out_of_memory(problem: MemoryError) -> str:
    return f"out of memory: {problem}; {more_memory()}, or choose smaller parameters"
