"""A search that looks, once it gets long, whether the nodes of the model are alike, and goes on without names then."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import Deadline, GaveUp, Interrupted, until
from conclave.language.domains import Domain
from conclave.language.formula import is_branching

if TYPE_CHECKING:
    from conclave.language.model import Model
    from conclave.native.compiled import Native
    from conclave.runs.request import Request
    from conclave.search.memory.search_problem import SearchProblem
    from conclave.search.search import Search, Status
    from conclave.search.symmetry.quotient_search import QuotientSearch

AFTER = 3_000_000
"""Transitions after which it pays to find out whether nodes are alike: one or two seconds of search."""

LATER = 10
"""So many times as many, where all states will have to be searched anyway for the sake of runs; and where to find out
would take more than a quarter of the time that the search has taken until then."""

LEAST_SECONDS = 5.0
"""Seconds that it may take in any case."""


class AlikeSearch:
    """A search in memory; ``current`` is what finds the states at the moment.

    begin: makes a search of all states, which takes over again if symmetry costs more than it saves.
    """

    def __init__(
        self,
        request: Request,
        native: Native,
        problem: SearchProblem,
        begin: Callable[[], Search],
        decided_after: int | None = None,
        for_graph: bool = False,
    ) -> None:
        self._request, self._native, self._problem = request, native, problem
        self._decided_after, self._for_graph = decided_after, for_graph
        self._is_open = True
        temporal = request.chosen.temporal if native.system.model.counting else ()
        self._after = AFTER * (LATER if any(not is_branching(claim) for _, claim in temporal) else 1)
        self._begin = begin
        self._reduced: QuotientSearch | None = None
        self.current: Search = begin()

    def advance(self, seconds: float) -> Status:
        """Explore for about so many seconds, and say what it came to so far."""
        if self._is_open and self.current.transitions >= self._after:
            deadline = self._request.deadline
            most = max(LEAST_SECONDS, deadline.elapsed / 4)
            self._is_open = False
            try:
                with until(
                    Deadline(most if deadline.left is None else min(most, deadline.left / 2))
                ):  # time to tell what is known
                    self._reduced = self._quotient()
                self.current = self._reduced or self.current
            except Interrupted:
                raise KeyboardInterrupt from None
            except GaveUp:
                self._is_open, self._after = True, LATER * self._after
            except MemoryError:  # the search goes on as it is
                pass
        if self._reduced is not None and self._reduced.costs_more_than_it_saves:
            self.current, self._reduced = self._reduced.before or self._begin(), None
            self.current.go_over_to(self._problem.step, self._problem.check)
        return self.current.advance(seconds)

    def go_over_to(self, step: int, check: int) -> None:
        """Other code for the same step and check, at any time."""
        self._problem = replace(self._problem, step=step, check=check)
        self.current.go_over_to(step, check)

    def _quotient(self) -> QuotientSearch | None:
        """The search of representatives from the beginning; None if no two nodes are alike."""
        from conclave.search.symmetry.group import find_group
        from conclave.search.symmetry.proof import Prover
        from conclave.search.symmetry.sampled_states import SampledStates

        system, request = self._native.system, self._request
        node = node_of(system.model)
        if node is None:
            return None
        searched = self.current.nearest
        samples = None if searched is None else SampledStates(self._native, node, searched)
        prover = Prover(system, node, lambda to: samples is not None and samples.show_a_difference(to))
        group = find_group(node.resolve(system.model.parameters, system.model).size, prover.is_symmetry)
        if group.size == 1:
            return None
        import numpy as np

        from conclave.search.symmetry.native_symmetry import NativeSymmetry
        from conclave.search.symmetry.quotient_search import QuotientSearch

        symmetry = NativeSymmetry(self._native, node, group)
        problem = replace(
            self._problem,
            step=symmetry.step,
            fanout=self._problem.fanout + symmetry.room,
            initial=np.unique(symmetry.canonical(self._problem.initial)[0], axis=0),
        )
        search = problem.search(request.memory, request.threads, None, self._decided_after, self._for_graph)
        before = self.current.nearest if max(self.current.first_violation) >= 0 else None
        if before is not None and before.memory > request.memory // 16:
            before = None
        if before is not None:
            before.drop_log()
        return QuotientSearch(symmetry, prover, search, self._problem.initial, before)


def node_of(model: Model) -> Domain[Any] | None:
    """The type whose values are the nodes of a model: it is called ``Node``."""
    found = getattr(type(model), "Node", None)
    return found if isinstance(found, Domain) else None
