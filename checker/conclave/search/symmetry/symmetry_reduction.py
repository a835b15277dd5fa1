"""Looks for symmetry once a search grows long and, if it finds any, restarts the search on the quotient."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import Deadline, GaveUp, Interrupted, interruptible
from conclave.language.domains import Domain
from conclave.language.formula import is_ctl
from conclave.runs.forecast import speculation_budget

if TYPE_CHECKING:
    from conclave.language.model import Model
    from conclave.native.compiled import NativeSystem
    from conclave.runs.request import Request
    from conclave.search.memory.search_problem import SearchProblem
    from conclave.search.search import Search, SearchStatus
    from conclave.search.symmetry.quotient_search import QuotientSearch

DETECT_AFTER = 3_000_000
"""Transitions after which detecting symmetry pays off: one or two seconds of search."""

POSTPONE_FACTOR = 10
"""Detection is postponed by this factor if LTL properties will need all states anyway."""

MIN_DETECTION_SECONDS = 0.2
BUDGET_SHARE = 0.12
"""An attempt may take this share of the expected time of the search, but not much more than the search so far."""
RETRY_FACTOR = 3
"""After an attempt has run out of time, the next one waits until it can have this many times as long."""


class SymmetryReduction:
    """A ``SearchDriver`` that switches an in-memory search to orbit representatives.

    expected_seconds: the forecast of the search, which the caller keeps up to date.
    new_search: starts an unreduced search, which takes over again if canonicalization costs more than it saves.
    """

    def __init__(
        self,
        request: Request,
        native: NativeSystem,
        problem: SearchProblem,
        new_search: Callable[[], Search],
        decided_after: int | None = None,
        for_graph: bool = False,
    ) -> None:
        self._request, self._native, self._problem = request, native, problem
        self._decided_after, self._for_graph = decided_after, for_graph
        self._should_detect = True
        self._last_limit = self.expected_seconds = 0.0
        formulas = request.selection.temporal if native.system.model.counting else ()
        self._detect_after = DETECT_AFTER * (
            POSTPONE_FACTOR if any(not is_ctl(formula) for _, formula in formulas) else 1
        )
        self._new_search = new_search
        self._reduced: QuotientSearch | None = None
        self.current: Search = new_search()

    def advance(self, seconds: float) -> SearchStatus:
        deadline = self._request.deadline
        budget = min(speculation_budget(self.expected_seconds, BUDGET_SHARE), RETRY_FACTOR * deadline.elapsed)
        limit = max(MIN_DETECTION_SECONDS, budget)
        is_due = self.current.transitions >= self._detect_after and limit >= RETRY_FACTOR * self._last_limit
        if self._should_detect and is_due:
            self._should_detect, self._last_limit = False, limit
            limit = limit if deadline.remaining is None else min(limit, deadline.remaining / 2)  # time to report
            try:
                with interruptible(Deadline(limit)):
                    self._reduced = self._quotient()
                self.current = self._reduced or self.current
            except Interrupted:
                raise KeyboardInterrupt from None
            except GaveUp:
                self._should_detect = True
            except MemoryError:  # continue without reduction
                pass
        if self._reduced is not None and self._reduced.costs_more_than_it_saves:
            self.current, self._reduced = self._reduced.before or self._new_search(), None
            self.current.replace_code(self._problem.step, self._problem.check)
        return self.current.advance(seconds)

    def replace_code(self, step: int, check: int) -> None:
        self._problem = replace(self._problem, step=step, check=check)
        self.current.replace_code(step, check)

    def _quotient(self) -> QuotientSearch | None:
        """Start a search of representatives, or return None if the symmetry group is trivial."""
        from conclave.search.symmetry.group import find_group
        from conclave.search.symmetry.proof import SymmetryProver
        from conclave.search.symmetry.sampled_states import SampledStates

        system, request = self._native.system, self._request
        node = node_domain(system.model)
        if node is None:
            return None
        unreduced = self.current.unreduced
        samples = None if unreduced is None else SampledStates(self._native, node, unreduced)
        prover = SymmetryProver(system, node, lambda permutation: samples is not None and samples.refutes(permutation))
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
            fanout=self._problem.fanout + symmetry.extra_states,
            initial=np.unique(symmetry.canonicalize(self._problem.initial)[0], axis=0),
        )
        search = problem.search(request.memory, request.threads, None, self._decided_after, self._for_graph)
        unreduced_search = self.current.unreduced if max(self.current.first_violation) >= 0 else None
        if unreduced_search is not None and unreduced_search.memory > request.memory // 16:
            unreduced_search = None
        if unreduced_search is not None:
            unreduced_search.drop_log()
        return QuotientSearch(symmetry, prover, search, self._problem.initial, unreduced_search)


def node_domain(model: Model) -> Domain[Any] | None:
    """Return the domain of the model's nodes, which is named ``Node``."""
    domain = getattr(type(model), "Node", None)
    return domain if isinstance(domain, Domain) else None
