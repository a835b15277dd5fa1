"""Looks for symmetry once a search grows long and, if it finds any, restarts the search on the quotient.

Sampled states refute most permutations, and the others need a proof. An attempt has a budget in proportion to the
work so far, and is repeated if the search lasts. Each search proves its own symmetries, since its sizes may differ.
All this happens at milestones, and seconds are nominal (``base/work.py``), so every machine restarts at the same point.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import GaveUp, Interrupted, interruptible
from conclave.base.stopwatch import REDUCTIONS, activity
from conclave.base.thresholds import threshold
from conclave.base.work import RENAMED_TERM, SUCCESSOR_WORD, Allowance, is_metered, spend, spending
from conclave.engines.search.memory.memory_search import MemorySearch, RandomAccessSearch
from conclave.language.data.domains import Domain
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.forecast import SPECULATION_SHARE, rough_growth
from conclave.semantics.requests.progress import Progress
from conclave.semantics.transitions.expr import subterms

if TYPE_CHECKING:
    from conclave.engines.search.memory.search_problem import SearchProblem
    from conclave.engines.search.search import SearchStatus
    from conclave.engines.search.symmetry.quotient_search import QuotientSearch
    from conclave.language.model import Model
    from conclave.semantics.native.compiled import NativeSystem
    from conclave.semantics.requests.request import Request

DETECT_AFTER = 3_000_000
"""Transitions after which detecting symmetry pays off: one or two seconds of search."""
_USUAL_WORDS = 2
"""A wider state makes each transition slower, so fewer suffice."""
_EARLY_FACTOR = 10
"""Reduced steps and steps with a clock are slower still."""

_COST_OF_RENAMING = 2
"""A transition takes so many times as long if its successor is replaced by a representative."""

_WORTHWHILE_FACTOR = 3
"""Without a state graph, a search that seems to end within this many times as many is faster than the detection."""

_TAIL_FACTOR = 3
"""A search slows down as it outgrows the caches, and its state graph may follow."""

MIN_DETECTION_SECONDS = 0.2
"""An attempt has this long, or a share of the expected search, but not much more than the work so far."""
_AMPLE_SECONDS = 60.0
"""Enough for the proof of any small model."""
PROOF_SECONDS_PER_TERM = 6e-5
"""Twice the usual time of a proof, per subexpression and node. No attempt starts with less, or with durations half."""
_PROOF = "the proof of symmetry"
_COMPILE_SECONDS_PER_TERM = 1e-4
"""Estimates the work before the search."""
RETRY_FACTOR = 3
"""After an attempt has run out of time, the next one waits until it can have this many times as long."""


class SymmetryReduction:
    """A ``SearchDriver`` that switches an in-memory search to orbit representatives.

    new_search: starts an unreduced search, which takes over again if canonicalization costs more than it saves.
    """

    def __init__(
        self,
        request: Request,
        native: NativeSystem,
        problem: SearchProblem,
        new_search: Callable[[], MemorySearch],
        decided_after: int | None = None,
        for_graph: bool = False,
    ) -> None:
        self._request = request
        self._native = native
        self._problem = problem
        self._decided_after = decided_after
        self._for_graph = for_graph

        self._should_detect = True
        self._last_limit = self._spent = 0.0

        self._has_clock = timing_of(native.system.model).has_durations
        self._is_paced = self._has_clock and request.policy.may_postpone_proofs and not is_metered()
        self._detect_after = DETECT_AFTER * _USUAL_WORDS // max(native.words, _USUAL_WORDS)
        if self._has_clock:
            self._detect_after //= _EARLY_FACTOR
        elif native.system.reduction:
            self._detect_after = DETECT_AFTER // _EARLY_FACTOR

        self._new_search = new_search
        self._reduced: QuotientSearch | None = None
        self.current: RandomAccessSearch = new_search()

    def advance(self, seconds: float) -> SearchStatus:
        if not self.current.is_between_milestones:
            self._choose_search()
        return self.current.advance(seconds)

    def _choose_search(self) -> None:
        if self._should_detect and self._is_long():
            self._detect_if_affordable()
        if self._reduced is not None and self._reduced.costs_more_than_it_saves:
            self.current = self._reduced.before or self._new_search()
            self._reduced = None
            self.current.replace_code(self._problem.step, self._problem.check)

    def replace_code(self, step: int, check: int) -> None:
        self._problem = replace(self._problem, step=step, check=check)
        self.current.replace_code(step, check)

    def _is_long(self) -> bool:
        least = threshold(self._detect_after, low=0)
        transitions = self.current.transitions
        if transitions < least or self._for_graph:
            return transitions >= least
        return transitions * self._growth() >= _WORTHWHILE_FACTOR * least

    def _growth(self) -> float:
        return rough_growth(Progress("", states=self.current.states, frontier=self.current.frontier))

    def _affordable_seconds(self) -> float:
        """Return the budget of an attempt."""
        searched = SUCCESSOR_WORD.seconds(self.current.transitions * self.current.all_in_memory.transition_words)
        earned = RETRY_FACTOR * (searched + _COMPILE_SECONDS_PER_TERM * self._terms)
        if not self._has_clock:  # else other engines rarely decide the model, so the proof is the best hope
            earned = min(earned, SPECULATION_SHARE * _TAIL_FACTOR * searched * self._growth() - self._spent)
        elif self._is_paced:  # it goes before the proof of obsolete messages, which waits until the debt is paid
            proofs = self._request.tactics.history.proofs
            earned = min(earned, proofs.allowed - proofs.spent.get(_PROOF, 0))
        return max(earned, threshold(MIN_DETECTION_SECONDS, low=_AMPLE_SECONDS))

    @cached_property
    def _terms(self) -> int:
        steps = self._native.system.instances
        conditions = [expr for step in steps for expr in (step.guard, step.error)]
        updates = [expr for step in steps for expr in (step.raw_updates or step.updates).values()]
        return len(subterms([*conditions, *updates]))

    def _detect_if_affordable(self) -> None:
        model = self._native.system.model
        deadline = self._request.deadline
        history = self._request.tactics.history
        node = node_domain(model)
        started = deadline.elapsed
        if node is None:
            return

        nodes = node.resolve(model.parameters, model).size
        limit = self._affordable_seconds()
        needed = PROOF_SECONDS_PER_TERM * self._terms * (nodes - 1)
        if needed > (2 * limit if self._is_paced else limit) or limit < RETRY_FACTOR * self._last_limit:
            return

        self._should_detect = False
        self._last_limit = limit
        allowance = Allowance(limit, _PROOF)
        time_limit = None if deadline.remaining is None else deadline.remaining / 2  # leaves time to report
        try:
            with spending(allowance, time_limit) as attempt, interruptible(attempt):
                self._reduced = self._quotient(node, nodes)
            self.current = self._reduced or self.current
        except Interrupted:
            raise KeyboardInterrupt from None
        except GaveUp:
            self._should_detect = True
        except MemoryError:  # continue without reduction
            pass

        self._spent += allowance.spent
        history.proofs.charge(_PROOF, allowance.spent)
        history.spent += deadline.elapsed - started

    @activity(REDUCTIONS)
    def _quotient(self, node: Domain[Any], nodes: int) -> QuotientSearch | None:
        """Start a search of representatives, or return None if the symmetry group is trivial."""
        from conclave.engines.search.symmetry.group import Permutation, find_group
        from conclave.engines.search.symmetry.proof import SampledStates, SymmetryProver

        system = self._native.system
        request = self._request

        unreduced = self.current.unreduced
        samples = None
        if unreduced is not None:
            samples = SampledStates(self._native, node, unreduced.state, unreduced.states, self._terms)
        known = request.tactics.history.symmetries
        asked = tuple(predicate.name for predicate in system.predicates)

        def is_refuted(permutation: Permutation) -> bool:
            if (asked, permutation) in known:
                return not known[asked, permutation]
            return samples is not None and samples.refutes(permutation)

        def is_symmetry(permutation: Permutation) -> bool:
            known[asked, permutation] = prover.is_symmetry(permutation)
            if known[asked, permutation]:  # most others are refuted by a sample
                spend(RENAMED_TERM, self._terms)
            return known[asked, permutation]

        prover = SymmetryProver(system, node, is_refuted)
        group = find_group(nodes, is_symmetry)
        if group.size == 1:
            return None

        import numpy as np

        from conclave.engines.search.symmetry.native_symmetry import NativeSymmetry
        from conclave.engines.search.symmetry.quotient_search import QuotientSearch

        symmetry = NativeSymmetry(self._native, node, group)
        problem = replace(
            self._problem,
            step=symmetry.step,
            fanout=self._problem.fanout + symmetry.extra_states,
            initial=np.unique(symmetry.canonicalize(self._problem.initial)[0], axis=0),
        )

        words = self.current.all_in_memory.transition_words * _COST_OF_RENAMING
        search = MemorySearch(
            problem,
            request.memory,
            self._decided_after,
            request.threads,
            for_graph=self._for_graph,
            transition_words=words,
        )
        return QuotientSearch(symmetry, prover, search, self._problem.initial, self._search_to_keep())

    def _search_to_keep(self) -> MemorySearch | None:
        """Return the unreduced search if it has found a violation and takes little memory, otherwise None."""
        has_violation = max(self.current.first_violation) >= 0
        if not has_violation:
            return None

        search = self.current.unreduced
        if search is None or search.memory > self._request.memory // 16:
            return None
        search.drop_log()
        return search


def node_domain(model: Model) -> Domain[Any] | None:
    """Return the domain of the model's nodes, which is named ``Node``."""
    domain = getattr(type(model), "Node", None)
    return domain if isinstance(domain, Domain) else None
