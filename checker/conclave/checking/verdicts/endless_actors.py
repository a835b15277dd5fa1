"""The default for actors: a search of all states, and random runs if the states do not end."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from conclave.actors.growth import probe_growth
from conclave.actors.tables import TABLES
from conclave.base.deadline import Cause, Deadline
from conclave.checking.engine import EXPLORER
from conclave.checking.engines.simulate import RUNS, STEPS, SimulateEngine
from conclave.language.network import ANY
from conclave.language.sizes import INITIAL_SIZE, resized
from conclave.runs.progress import Progress
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Run

_PATIENCE_SECONDS = 6.0
"""A search that takes longer, or a quarter of its time limit, is tested for endless growth, then ever more rarely."""
_BATCHES = ((1000, 200), (5, 1000))
"""Numbers of runs and their lengths. Long runs are costly, since each new state of an actor repeats its history."""
_BATCH_SECONDS = 10.0
_CAPACITY = 64
_MAX_STATES = 20_000_000
"""Without a time limit, a search whose states do not end stops here."""

_Search = Callable[[Request, str], Run]


def search_or_simulate(request: Request, search: _Search) -> Run:
    """Search. If the states do not end and nothing is violated, add what random runs find."""
    result, growth = _search_until_endless(request, search)
    notes: tuple[str, ...] = ()
    if _is_open(result) and (growth or any(v.cause is Cause.UNBOUNDED for v in result.verdicts)):
        result, notes = _with_random_runs(request, result, search)
    if growth and _is_open(result):  # a narrow path to a violation escapes random runs
        result = search(replace(request, max_states=None if request.deadline.seconds else _MAX_STATES), EXPLORER)
    if growth and not result.interrupted:
        stop: Any = {"cause": Cause.UNBOUNDED, "reason": growth}
        verdicts = (replace(v, **stop) if v.outcome is Outcome.UNKNOWN and not v.trace else v for v in result.verdicts)
        result = replace(result, verdicts=tuple(verdicts))
    return replace(result, notes=(*result.notes, *notes))


def _is_open(result: Run) -> bool:
    return not result.interrupted and all(v.trace is None or v.has_witness for v in result.verdicts)


def _search_until_endless(request: Request, search: _Search) -> tuple[Run, str]:
    """Stop a long search if a number keeps growing in a random run, and say which."""
    model: Any = request.model
    deadline, growth = replace(request.deadline), ""
    patience = min(_PATIENCE_SECONDS, (deadline.seconds or float("inf")) / 4)

    def on_progress(progress: Progress) -> None:
        nonlocal growth, patience
        if not growth and progress.states and deadline.elapsed >= patience:
            growth = "" if model._has_bound else probe_growth(model._tables.behavior, is_endless=True)
            patience = 3 * deadline.elapsed
        deadline.is_cancelled = bool(growth) or request.deadline.is_cancelled
        if request.on_progress is not None:
            request.on_progress(progress)

    result = search(replace(request, deadline=deadline, on_progress=on_progress), EXPLORER)
    return result, growth


def _with_random_runs(request: Request, result: Run, search: _Search) -> tuple[Run, tuple[str, ...]]:
    """Return the result with the shrunk counterexamples of random runs, and a note on these runs."""
    searched: Any = request.model
    model = searched._root(**{name: searched.parameters[name] for name in searched.__given__})
    model._tables.numbering.has_limits = False  # these tables are its own, so a later search keeps its limits
    capacity = {"net": _CAPACITY} if model.parameters["order"] is not ANY else {}  # a larger bag costs compiled code
    model = resized(model, {TABLES.name: INITIAL_SIZE + 1, **capacity})
    unknown, tried = {v.property for v in result.verdicts if v.outcome is Outcome.UNKNOWN}, []
    for runs, steps in _BATCHES:
        remaining = request.deadline.remaining
        deadline = Deadline(_BATCH_SECONDS if remaining is None else min(_BATCH_SECONDS, remaining / 2))
        batch = replace(request, model=model, deadline=deadline, options={RUNS.name: runs, STEPS.name: steps})
        random = search(replace(batch, on_partial_result=None), SimulateEngine.name)
        found = {v.property: v for v in random.verdicts if v.trace is not None and v.property in unknown}
        verdicts = tuple(found.get(v.property, v) for v in result.verdicts)
        model, result = random.model, replace(result, verdicts=verdicts, interrupted=random.interrupted)
        tried += [f"{note.partition(',')[0]} of up to {steps} steps" for note in random.notes[:1]]
        if not _is_open(result):
            break
    note = f"the states do not end, so Conclave went on with {' and '.join(tried)} (for more: --engine simulate)"
    return result, (note,) if tried else ()
