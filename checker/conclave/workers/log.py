"""The log of a check: an entry for each search and each sample, and the changes of its marks.

``conclave run --plan`` prints both.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, replace

from conclave.base.stopwatch import Lap, timing
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import Variant, variant_of
from conclave.language.model import Model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import MarkChange, Run, Verdict
from conclave.verdicts.cutoffs import with_cutoffs


@dataclass
class PlanEntry:
    """question: its name in the plan. sizes: those that were enlarged."""

    question: str
    engine: str
    parameters: dict[str, str]
    sizes: dict[str, int]
    variant: Variant
    states: int | None = None
    seconds: float = 0.0
    answer: str = ""
    is_in_worker: bool = False
    unit: str = "state"
    reductions: dict[str, str] | None = None


_LOG: ContextVar[list[PlanEntry]] = ContextVar("log")
_QUESTION = ContextVar("question", default="advice")
_CURRENT = ContextVar[PlanEntry | None]("current", default=None)


@contextmanager
def recording() -> Iterator[list[PlanEntry]]:
    entries: list[PlanEntry] = []
    token = _LOG.set(entries)
    try:
        yield entries
    finally:
        _LOG.reset(token)


@contextmanager
def asking(question: str) -> Iterator[None]:
    token = _QUESTION.set(question)
    try:
        yield
    finally:
        _QUESTION.reset(token)


@contextmanager
def asking_all(question: str) -> Iterator[None]:
    """Like ``asking``, for a whole check, whose questions have names of their own."""
    log = _LOG.get([])
    earlier = len(log)
    try:
        yield
    finally:
        for entry in log[earlier:]:
            entry.question = question


def new_entry(engine: str, model: Model) -> PlanEntry:
    parameters = {name: declared.show(model.parameters[name]) for name, declared in model.declared_parameters.items()}
    return PlanEntry(_QUESTION.get(), engine, parameters, dict(size_overrides(model)), variant_of(model))


def record(entry: PlanEntry) -> None:
    _LOG.get([]).append(entry)


@contextmanager
def logged(engine: str, model: Model) -> Iterator[PlanEntry]:
    """Record the time of the block, which fills in the answer. A question or an activity within it has its own."""
    entry = new_entry(engine, model)
    record(entry)
    lap = Lap()
    token = _CURRENT.set(entry)
    try:
        with timing(lap):
            yield entry
    finally:
        _CURRENT.reset(token)
        entry.seconds = lap.seconds


def note_abandoned(reason: str) -> None:
    if entry := _CURRENT.get():
        entry.answer = f"stopped, since {reason}"


def note_reductions(describe: Callable[[], dict[str, str]]) -> None:
    if (entry := _CURRENT.get()) and _LOG.get(None) is not None:
        entry.reductions = describe()


def note_marks(result: Run, question: str, marked: Iterable[Verdict] | None = None) -> Run:
    """Return the result with a note that ``question`` has set each mark that differs from the last one noted.

    marked: the verdicts to look at, in place of all those of the result.
    """
    last = {change.property: change.sign for change in result.mark_changes}
    changed = (one for one in (result.verdicts if marked is None else marked) if one.sign != last.get(one.property))
    changes = tuple(MarkChange(verdict.property, verdict.sign, question) for verdict in changed)
    return replace(result, mark_changes=result.mark_changes + changes) if changes else result


def logged_search(engine: str, search: Callable[[Request], Run], request: Request) -> Run:
    with logged(engine, request.model) as entry:
        result = search(request)
    _enter(result, entry)
    return result


def _enter(result: Run, entry: PlanEntry) -> None:
    if entry.answer:  # it was abandoned, and the result is that of a later entry
        return
    if result.figures is not None:
        entry.states = result.figures.states
        entry.unit = result.figures.unit
    entry.answer = _summary(result)


def _summary(result: Run) -> str:
    for verdict in result.verdicts:
        if verdict.overflow is not None:
            return f"{verdict.overflow.size.name} outgrew the size of this search"
    counts = Counter(verdict.sign for verdict in with_cutoffs(result).verdicts)
    return ", ".join(f"{count} {sign}" for sign, count in counts.items())
