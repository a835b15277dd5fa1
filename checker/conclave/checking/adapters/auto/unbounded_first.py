"""Lets the unbounded copy answer in place of a large model with durations.

Timers keep the terms of the nodes close together. So the copy mostly has the states of one term, which the bounded
model repeats for each. If all properties hold in it, that is the answer. The search of the bounded model waits
meanwhile, and goes on if the copy has a violation.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake
from conclave.language.data.sizes import open_sizes, resized, size_overrides
from conclave.language.model import Model
from conclave.questions.time_method import time_method
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.verdict import Run
from conclave.workers.abandoning import Abandonable
from conclave.workers.log import asking

_LARGE = 200_000
"""Finding so many states takes less time than compiling the copy. A draft with a bug rarely has more."""
_MANY_ZONES = 10_000


class UnboundedFirst:
    """``search`` is the explorer. The copy is searched within a progress report of the bounded model."""

    def __init__(self, request: Request, search: Callable[[Request], Run]) -> None:
        self._request = request
        self._search = search
        self._bounded_search = Abandonable()
        self._unbounded_search = Abandonable()
        self._history = SearchHistory(has_many_states=True)
        self._large = _LARGE
        if time_method(request).is_by_zones:  # near a ``within``, they decide little
            self._large = _MANY_ZONES if request.model.counting else 0
        self._is_tried = False
        self._has_all_states = False
        self._unbounded: Run | None = None

    def check(self) -> Run:
        with self._bounded_search:
            watched = self._request.with_listener(on_progress=self._watch, on_partial_result=self._take_states)
            result = self._search(watched)
            return replace(result, counted=self._unbounded)
        assert self._unbounded is not None
        self._request.tactics.history.drops_messages |= self._history.drops_messages
        self._request.tactics.history.has_many_zones |= self._history.has_many_zones
        self._request.tactics.history.proofs.include(self._history.proofs)
        model = _copy_capacities(self._unbounded.model, self._request.model)
        return replace(self._unbounded, model=model, sizes=(), counted=self._unbounded)

    def _watch(self, progress: Progress) -> None:
        self._request.report_progress(progress)
        if progress.is_between_milestones:
            return
        if progress.states > self._large and not progress.violated and not progress.has_all_states:
            self._try_copy()

    def _take_states(self, result: Run) -> None:
        """The search may have ended between two reports."""
        if result.figures is not None and result.figures.states > _LARGE and result.has_only_proofs:
            self._has_all_states = True
            self._try_copy()
        if self._request.listener.on_partial_result is not None:
            self._request.listener.on_partial_result(replace(result, counted=self._unbounded))

    def _try_copy(self) -> None:
        request = self._request
        if self._is_tried or request.deadline.is_over:
            return
        self._is_tried = True
        from conclave.questions.lifted.unbounded_copy import unbounded_copy

        quiet = request.withholding_verdicts().with_listener(on_progress=self._watch_copy)
        question = quiet.with_tactics(history=self._history)
        with suppress(ModelMistake), self._unbounded_search, asking("without bounds"):
            if (model := unbounded_copy(_use_first_capacities(request))) is not None:
                self._take_unbounded(self._search(question.about(model)))

    def _take_unbounded(self, found: Run) -> None:
        loses_verdicts = self._has_all_states and found.lacked_resources
        if _stands_for_model(found) and not loses_verdicts:
            note = DetailNote("searched with saturated gaps, in place of the model's bound")
            self._unbounded = replace(found, notes=(*found.notes, note))
            self._bounded_search.abandon("the copy without bounds answers")
        if found.interrupted:
            raise KeyboardInterrupt
        if all(verdict.is_final and not verdict.horizon for verdict in found.verdicts):
            self._unbounded = found  # the look beyond the horizon need not search the copy again

    def _watch_copy(self, progress: Progress) -> None:
        if progress.violated and not progress.is_between_milestones:
            self._unbounded_search.abandon("a violation needs the bounded model")
        self._request.report_progress(progress)


def _use_first_capacities(request: Request) -> Request:
    """Give zones their capacities early, so that one compiled copy serves both analyses of its numbers."""
    from conclave.checking.sizing import guess_first_sizes
    from conclave.semantics.traces.widened_model import has_within

    if time_method(request).is_by_zones and has_within(request.model):
        with suppress(ModelMistake):  # a message has only so many bits
            return request.about(guess_first_sizes(request, request.model))
    return request


def _stands_for_model(found: Run) -> bool:
    """Each property has to hold, unless no time is left for the bounded model either."""
    decided = (verdict for verdict in found.verdicts if verdict.cause not in (Cause.TIME, Cause.INTERRUPT))
    # A range may be too small for its bound, which is an error of the bounded model alone.
    has_ranges = any(name.startswith("range ") for name in size_overrides(found.model))
    return not has_ranges and all(verdict.is_proof for verdict in decided)


def _copy_capacities(copy: Model, model: Model) -> Model:
    """The walks beyond the horizon need them."""
    names = {size.name for size in open_sizes(model)}
    return resized(model, {name: value for name, value in size_overrides(copy).items() if name in names})
