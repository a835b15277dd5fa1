"""Executable nodes that are bound for a search: each ``SubjectInterface`` in which they differ from actors."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from conclave.base.errors import UsageError
from conclave.language.model import Model
from conclave.semantics.requests.checker import EngineCall
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from conclave.systems.actors.sandbox import Retuned
from conclave.systems.actors.subject import (
    ActorChecker,
    ActorReplayer,
    ActorTraits,
    ActorWording,
)
from conclave.systems.executables.search.behavior import SearchBehavior
from conclave.systems.executables.search.checking import search
from conclave.systems.executables.search.fit import has_late_message, real_times
from conclave.systems.executables.search.model import SearchedNodes, bound_for_search, search_behavior
from conclave.systems.programs.checking import search_alone

if TYPE_CHECKING:
    from conclave.semantics.requests.request import Request
    from conclave.semantics.results.verdict import Run, Verdict
    from conclave.semantics.traces.trace import Trace


NO_DEBUGGER = "--debug replays the code of an Actor; for an executable node, --all shows each step"
NO_PAGE = "a page cannot take the steps of an executable node; a report of conclave run shows its runs"
SEARCH_TICK = "search_tick"
"""In the setup of a saved run that a search has found, its tick in milliseconds; 0 without time."""
_COUNTS_LIVES = "counts_lives"


class SearchTraits(ActorTraits):
    fits = SearchedNodes
    bounding_parameters = ("room",)
    has_timeline = True
    is_explorable = False

    model: SearchedNodes

    def tick_length(self) -> int:
        return search_behavior(self.model).tick or 1


class SearchChecker(ActorChecker):
    fits = SearchedNodes

    def check(self, request: Request, engine: str, call: EngineCall) -> Run:
        return search_alone(request, lambda asked: search(asked, engine, call))

    def for_page(self, properties: Sequence[str], call: EngineCall) -> Model:
        raise UsageError(NO_PAGE)

    def cutoffs(self, proof: Verdict) -> Iterator[Cutoff]:
        yield from super().cutoffs(proof)
        behavior = search_behavior(self.model)
        if behavior.lessons.uses_seed:
            yield Cutoff(CutoffKind.ENVIRONMENT, f"for one seed of each {'life of a ' * behavior.counts_lives}node")


class SearchReplayer(ActorReplayer):
    fits = SearchedNodes

    def replay_setup(self) -> dict[str, Any]:
        behavior = search_behavior(self.model)
        lives = {_COUNTS_LIVES: True} if behavior.counts_lives else {}
        return {SEARCH_TICK: behavior.tick or 0, **lives, **super().replay_setup()}

    def replaying[T](self, setup: Mapping[str, Any], attempt: Callable[[Model, int], T]) -> T:
        """This also works for a model that is bound for live runs."""
        tick = setup.get(SEARCH_TICK)
        if type(tick) is not int or tick < 0:
            raise UsageError('the "setup" of this saved run is invalid; save the run again')
        model = self._with_limits_of(setup)
        untimed = SearchBehavior.untimed(model._tables.behavior)
        untimed.lessons.durations.add(tick)
        untimed.lessons.has_ranges = True  # the run may name their rule
        untimed.lessons.counts_lives = _COUNTS_LIVES in setup
        while True:
            with suppress(Retuned):  # a changed node may need a finer tick
                bound = bound_for_search(model, untimed.with_tick(untimed.lessons.tick if tick else None))
                return attempt(bound, max(1, tick // untimed.lessons.tick))

    def fits_real_times(self, trace: Trace) -> bool:
        behavior = search_behavior(self.model)
        if behavior.tick is not None:
            return not has_late_message(trace)
        if not behavior.lessons.has_lengths:
            return True
        return trace.loop_start is None and real_times(trace) is not None

    def debugger(self) -> Callable[[Trace], None]:
        raise UsageError(NO_DEBUGGER)


class SearchWording(ActorWording):
    fits = SearchedNodes
    hidden_variables = frozenset({"phase", "stall_ticks", "pause_ticks"})


SEARCH_IMPLEMENTATIONS = (SearchTraits, SearchChecker, SearchReplayer, SearchWording)
