"""Starts a long search again without the messages that are ignored; see ``engines/confluence/ignored_messages.py``.

For example, a vote that reaches a candidate after it has won changes nothing, but each moment of its arrival adds
states. If enough states hold such a message, and a proof shows that it stays ignored, the new search drops it.
The proof takes turns with the first search, which earns its work (``ProofAccount``).
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from math import inf
from typing import NoReturn

from conclave.base.deadline import OutOfTime
from conclave.base.thresholds import threshold
from conclave.base.work import is_metered
from conclave.checking.adapters.explorer.obsolete_proof import ObsoleteProof
from conclave.checking.adapters.explorer.tiers import reporting_once
from conclave.checking.answers.states import violation_verdict
from conclave.engines.search.exploration import Exploration, transition_words
from conclave.engines.search.restored_runs import FullLink, satisfies
from conclave.engines.search.search import NoConcreteRun
from conclave.questions.unknown import failing_at, ran_out_of_memory
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.transitions.system import TransitionSystem
from conclave.workers.abandoning import Abandonable
from conclave.workers.log import logged_search, note_abandoned

_LONG_SEARCH = 12_000_000
"""Words in the successors so far: about a second. If it is lower, small checks pay for the proof and for new machine
code, and name a horizon that they may not reach. If it is higher, ``benchmarks.commands five-nodes`` slows down."""

_SAMPLE = 50
_MIN_SHARE = 0.2
"""If fewer of the sampled states hold such a message, a new search would cost more than it saves."""


class DroppingCheck:
    """``check`` is the explorer. It takes a request, a ``system`` or None, and ``on_milestone``."""

    def __init__(self, request: Request, check: Callable[..., Run]) -> None:
        self._request = reporting_once(request)
        self._check = check
        self._full_search = Abandonable()
        self._has_tried = False
        self._pending: tuple[ObsoleteProof, TransitionSystem] | None = None
        self._reduced: TransitionSystem | None = None
        self._shortest: dict[str, Verdict] = {}
        """The violations that the search of all states has found."""

    def run(self, system: TransitionSystem | None) -> Run:
        try:
            with self._full_search:
                result = self._check(self._request, system=system, on_milestone=self._restart_if_long)
                if self._pending is not None and _lacks_room(self._request, result):
                    with suppress(OutOfTime):
                        self._prove(inf)
                if self._reduced is None:
                    return result
                self._take_over()
        finally:
            if self._pending is not None:
                self._pending[0].close()

        result = logged_search(EXPLORER, self._check_reduced, self._request)
        return replace(result, verdicts=tuple(self._shortest.get(v.property, v) for v in result.verdicts))

    def _restart_if_long(self, exploration: Exploration) -> None:
        history = self._request.tactics.history
        search = exploration.search
        work = exploration.all_in_memory.transitions * transition_words(exploration.native)
        is_long = history.drops_messages or work >= threshold(_LONG_SEARCH, low=0)
        if self._has_tried or not is_long or search.is_resizing:
            return

        request = exploration.request
        if self._pending is None:
            if any(prop.is_almost_sure for prop, _ in request.selection.temporal):  # ticks need the exact graph
                return
            system = exploration.compiled.system
            self._pending = ObsoleteProof(request, system, wants_idle=True), system
        try:
            self._prove(history.proofs.credit if request.policy.may_postpone_proofs else inf)
        except OutOfTime:  # the search notices that itself, and says how far it came
            return
        if self._reduced is None:
            return

        # An earlier search may have taken the sample, and this one has too few states yet.
        if not history.drops_messages and _share_with_ignored(exploration, self._reduced) < threshold(
            _MIN_SHARE, low=0
        ):
            self._reduced = None
            return
        for k, prop in enumerate(exploration.properties):
            if search.first_violation[k] >= 0:
                self._shortest[prop.name] = violation_verdict(exploration, k)
        self._take_over()

    def _prove(self, limit: float) -> None:
        """Go on with the proof. If it ends and finds such messages, make the system that drops them."""
        assert self._pending is not None
        proof, system = self._pending
        if (links := proof.advance(limit)) is not None:
            self._has_tried = True
            self._pending = None
            self._reduced = replace(system, ignored=links) if links else None

    def _take_over(self) -> NoReturn:
        self._request.tactics.history.drops_messages = True
        self._full_search.abandon("a search that skips ignored messages takes over")

    def _check_reduced(self, request: Request) -> Run:
        assert self._reduced is not None
        try:
            return self._check(request, system=self._reduced)
        except FullLink as error:  # the caller asks again with longer links
            return failing_at(request, EXPLORER, error.trace)
        except NoConcreteRun:  # a run lies beyond the horizon, or the graph is no help
            note_abandoned("the answer needs the skipped messages")
        except ReplayError as error:
            # This need not be a bug: a loop may be unfair to a message that the reduced system does not have. If it
            # is a bug of the compiler, the full search meets it too, and reports it.
            note_abandoned(f"a run does not replay ({str(error).splitlines()[0]})")
        return logged_search(EXPLORER, partial(self._check, system=replace(self._reduced, ignored=())), request)


def _lacks_room(request: Request, result: Run) -> bool:
    """Return whether a search has ended at a limit that one without ignored messages might not reach."""
    most = request.tactics.max_states
    if most is not None and result.figures is not None and result.figures.states > most:
        return not is_metered()
    sizes = (verdict.overflow.size.name for verdict in result.verdicts if verdict.overflow is not None)
    return ran_out_of_memory(result) or any(name in result.model.networks for name in sizes)


def _share_with_ignored(exploration: Exploration, system: TransitionSystem) -> float:
    search = exploration.all_in_memory
    found = 0
    for k in range(_SAMPLE):
        cells = exploration.native.unpack(search.state(k * search.states // _SAMPLE))
        messages = ((link, message) for link in system.ignored for message in cells[link.cell])
        found += any(satisfies(system, link.idle or link.obsolete, cells, message) for link, message in messages)
    return found / _SAMPLE
