"""The default for actors: a search of all states, and random runs if the states do not end.

Without a time limit, each phase ends by counted work (``base/work.py``).
"""

from collections.abc import Callable
from dataclasses import replace
from typing import Any, cast

from conclave.base.deadline import Cause
from conclave.base.numerals import plural
from conclave.base.work import SNAPSHOT_VALUE, Allowance, spending
from conclave.language.data.sizes import INITIAL_SIZE, resized, size_overrides
from conclave.language.network import ANY
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE
from conclave.semantics.results.merging import merge
from conclave.semantics.results.verdict import Outcome, Run, Stop, withheld
from conclave.systems.actors.binding import rebind
from conclave.systems.actors.growth import probe_growth
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.sandbox import Retuned
from conclave.systems.actors.tables import TABLES

_PATIENCE_WORK = 3.0
"""A search that needs more, or a quarter of its time limit, is tested for endless growth, then ever more rarely."""
_BATCHES = ((1000, 200), (5, 1000))
"""Numbers of runs and their lengths. Long runs are costly, since each new state of an actor repeats its history."""
_BATCH_WORK = 15.0
_CAPACITY = 64
_RESUMED_WORK = 40.0
"""Without a time limit, a search whose states do not end gets this after the random runs."""
_CUT_SHORT = (Cause.TIME, Cause.MEMORY, Cause.NOT_NEEDED)

_Search = Callable[[Request, str], Run]


def search_or_simulate(request: Request, search: _Search, has_live_runs: bool) -> Run:
    """Search. If the states do not end and nothing is violated, add random runs, unless live ones go on anyway."""
    result, growth = _search_until_endless(request, search)
    notes: tuple[str, ...] = ()
    is_endless = growth or result.is_unbounded
    if _is_open(result) and is_endless and not has_live_runs:
        result, notes = _with_random_runs(request, result, search)
    if growth and _is_open(result):  # a narrow path to a violation escapes random runs
        result = search(request, EXPLORER) if request.deadline.seconds else _resume_within_budget(request, search)

    if growth:
        result = withheld(result, Stop(Cause.UNBOUNDED, growth), lambda verdict: verdict.cause in _CUT_SHORT)
    return replace(result, notes=(*result.notes, *notes))


def _resume_within_budget(request: Request, search: _Search) -> Run:
    outer = request.deadline
    with spending(Allowance(_RESUMED_WORK, "the search of states that do not end")) as budget:
        deadline = replace(outer, is_needless=lambda: budget.is_over or outer.is_needless())
        return search(request.until(deadline).with_resources(threads=1), EXPLORER)  # threads would change the count


def _is_open(result: Run) -> bool:
    return not result.interrupted and all(v.trace is None or v.has_witness for v in result.verdicts)


def _search_until_endless(request: Request, search: _Search) -> tuple[Run, str]:
    """Stop a long search if a number keeps growing in a random run, and say which."""
    model: Any = request.model
    deadline = replace(request.deadline)
    growth = ""
    is_testable = not model._constants.has_bound and not request.options.get("exhaustive")
    account = request.tactics.history.proofs
    earlier_work = SNAPSHOT_VALUE.seconds(model._tables.behavior.work) + account.earned
    patience = 1.0

    def used() -> float:
        """Return a multiple of the first patience."""
        work = SNAPSHOT_VALUE.seconds(model._tables.behavior.work) + account.earned - earlier_work
        share_of_time = deadline.elapsed / deadline.seconds if deadline.seconds else 0.0
        return max(work / _PATIENCE_WORK, 4 * share_of_time)

    def on_progress(progress: Progress) -> None:
        nonlocal growth, patience
        if is_testable and not growth and progress.states and used() >= patience:
            growth = probe_growth(model._tables.behavior, is_endless=True, until=request.deadline)
            patience = 3 * used()
        deadline.is_cancelled = bool(growth) or request.deadline.is_cancelled
        if request.listener.on_progress is not None:
            request.listener.on_progress(progress)

    result = search(request.until(deadline).with_listener(on_progress=on_progress), EXPLORER)
    return result, growth


def _with_random_runs(request: Request, result: Run, search: _Search) -> tuple[Run, tuple[str, ...]]:
    """Return the result with the shrunk counterexamples of random runs, and a note on these runs."""
    searched: Any = request.model
    model = rebind(searched, searched._tables.behavior.anew())  # a later search keeps its short histories
    unknown = {v.property for v in result.verdicts if v.outcome is Outcome.UNKNOWN}
    tried = []

    for runs, steps in _BATCHES:
        remaining = request.deadline.remaining
        time_limit = None if remaining is None else remaining / 2  # half of the time stays for what follows
        with spending(Allowance(_BATCH_WORK, "a batch of random runs"), time_limit) as deadline:
            batch = request.until(deadline).with_options({"runs": runs, "steps": steps}).with_resources(threads=1)
            random = simulate(batch.with_listener(on_partial_result=None), model, search)

        found = [verdict for verdict in random.verdicts if verdict.trace is not None and verdict.property in unknown]
        result = replace(merge(result, found), interrupted=random.interrupted)
        model = cast(Any, random.model)
        tried += [f"runs of up to {plural(steps, 'step')} ({summary})" for summary in random.notes[:1]]
        if not _is_open(result):
            break

    note = f"the states do not end, so Conclave went on with {' and '.join(tried)}; for more: --engine simulate"
    return result, (note,) if tried else ()


def simulate(request: Request, model: ActorSystem, search: _Search) -> Run:
    while True:
        numbering = model._tables.numbering
        numbering.deadline = request.deadline
        numbering.unbounded_reason = "out of time"
        capacity = {"net": _CAPACITY} if model.parameters["order"] is not ANY else {}  # a larger bag costs more code
        generation = max(size_overrides(model).get(TABLES.name, 0), INITIAL_SIZE + 1)
        try:
            roomy = resized(model, {TABLES.name: generation, **capacity})
            return search(request.about(roomy), SIMULATE)
        except Retuned:
            model = rebind(model)
