"""Runs searches with eager steps to their end. In a check of a small model, the exact search would answer first."""

from functools import partial

from conclave.checking.adapters.explorer.zones.ahead import PiecesAhead
from conclave.checking.adapters.explorer.zones.eager import EagerFindings
from conclave.checking.adapters.explorer.zones.findings import ZoneFindings
from conclave.checking.adapters.explorer.zones.temporal import Conditions
from conclave.checking.answers.goals import final_goal
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.zones.audit import random_walk
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.locality import locality_of
from conclave.engines.zones.search import ZoneSearch
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.symmetry import find_renamings, identity
from conclave.language.data.counters import with_dead_counters_of
from conclave.language.data.sizes import open_sizes, resized
from conclave.language.timeouts.waits import control_copy
from conclave.questions.ahead import JobsAhead
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.requests.request import Request

ROOM = 6


class Searches:
    """The exact search of a model, and those with eager steps. ``locality`` is None if it can have none."""

    def __init__(self, model, properties=(), is_symmetric=False, ends_at_goal=False):
        model = resized(model, {size.name: ROOM for size in open_sizes(model) if size.keyword})
        request = Request(model, properties=properties, threads=1)
        self._request = request = request.with_policy(ends_at_goal=ends_at_goal)
        control = compile_for_search(request.about(control_copy(model)), request.selection.states)
        self._model = with_dead_counters_of(control.model, model)
        automaton = Automaton(control, goal=final_goal(request))
        self._conditions = Conditions(automaton.control, request.selection.temporal)
        renamings = find_renamings(automaton, self._conditions.sets) if is_symmetric else [identity(automaton)]
        self.space = ZoneSpace(automaton, compile_native(automaton.system, optimized=False), 256 << 20, renamings)
        self.locality = locality_of(automaton, self.space.initial_cells())

    def _findings(self):
        return ZoneFindings(self._request, self._model, self._conditions, ZoneSearch(self.space))

    def exact(self, max_work=3_000_000):
        """Return the findings of all zones, or None at a model error. Raise ``Undecided`` if they are too many."""
        exact = self._findings()
        if exact.search.finished(max_work).has_failed:
            return None
        exact.decide(PiecesAhead("audit", partial(random_walk, exact.search, self._model)), JobsAhead())
        return exact

    def eager(self, has_hulls=True, only_refreshes=False):
        """Return the findings with eager steps. Their ``verdicts`` lack what they leave open.

        With ``only_refreshes``, return None if no delivery is refreshing.
        """
        eager = EagerFindings(self._request, self._model, self._conditions, self._findings(), self.locality)
        if not has_hulls:
            eager.begin_without_hulls()
        if only_refreshes and not eager.begin_with_refreshing():
            return None
        while not eager.is_over and eager.search.seconds < 2:
            eager.advance(None, JobsAhead())
        return eager
