"""Searches a variant within a budget, or else samples it. A lack of time or memory is an answer, and no exception.

For example, if ``--seconds 10`` ends while the explorer analyzes its graph, ``answer`` still returns a ``Run``: it has
the verdicts on state properties, and the temporal ones are *unknown*.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace

from conclave.base.deadline import Cause, GaveUp, time_limit
from conclave.language.data.lifted_bounds import is_widened
from conclave.language.model import Model
from conclave.questions.ahead import JobsAhead
from conclave.questions.follow_up import Ask, as_sample, as_search, follow_up, with_limits_of
from conclave.questions.ledger import Ledger
from conclave.questions.unknown import (
    ONLY_ZONES_SETTLE,
    all_unknown,
    out_of_time,
    stop_for_ending,
    stop_with_remedy,
    with_true_ending,
)
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Run, Verdict
from conclave.verdicts.decision import has_run


@dataclass
class FoldedSearch:
    """Keeps the search with folded links, which is the same for all scopes that differ only in their stall."""

    result: Run | None = None


@dataclass
class Check:
    """What the questions of one check share."""

    request: Request
    engine: str
    ask: Ask
    ahead: JobsAhead
    folded: FoldedSearch = field(default_factory=FoldedSearch)
    result: Run = field(init=False)
    """The verdicts so far."""
    early_timeouts: dict[str, int] = field(default_factory=dict)
    """How many a property has been checked with, if that is more than the model has."""

    @property
    def proofs(self) -> list[Verdict]:
        return [verdict for verdict in self.result.verdicts if verdict.is_proof]

    @property
    def widest_model(self) -> Model:
        """The copy without bounds, if its search has ended."""
        return self.result.model if self.result.counted is None else self.result.counted.model

    def explore(
        self, model: Model, names: Iterable[str], max_states: int | None = None, may_interpret: bool = False
    ) -> Run:
        """Search the states. A proof depends on the answer, so it gets all the time that is left."""
        question = follow_up(self.request, model, names, max_states)
        if self.result.interrupted and self.request.deadline.is_ctrl_c():
            return all_unknown(question, EXPLORER, stop_with_remedy(Cause.INTERRUPT, "interrupted"))
        history = SearchHistory(has_many_states=self.request.tactics.history.has_many_states or not may_interpret)
        # It needs at least the reductions of the user's question.
        if is_widened(model) or (self.request.policy.may_use_hulls and self.request.tactics.history.has_many_zones):
            history = replace(
                self.request.tactics.history.for_further_search(), has_many_states=history.has_many_states
            )
        question = question.with_tactics(history=history).with_listener(on_progress=self.request.listener.on_progress)
        return search(self.ask, question)


def answer(ask: Ask, request: Request, engine: str) -> Run:
    """Return by the deadline. If the time ends, the findings and the last partial result are kept."""
    ledger = Ledger(request)
    partial_results: list[Run] = []
    try:
        with time_limit(request.deadline):
            return ledger.added_to(ask(ledger.request.keeping_partial_results(partial_results), engine))
    except GaveUp as problem:  # the deadline passed at a point where the engine does not handle it
        is_alarm = problem.cause is Cause.INTERRUPT and request.deadline.is_over
        stop = out_of_time(request.deadline) if is_alarm else stop_with_remedy(problem.cause, problem)
    except KeyboardInterrupt as ending:
        if not (ledger.runs or partial_results or request.question.is_follow_up):
            raise
        stop = stop_for_ending(ending, request.deadline)
    except MemoryError:
        stop = stop_with_remedy(Cause.MEMORY, "out of memory")
    known = all_unknown(request, engine, stop, partial_results)
    return ledger.added_to(replace(known, interrupted=stop.cause is Cause.INTERRUPT))


def search(ask: Ask, request: Request, engine: str = EXPLORER) -> Run:
    """Answer a further question. The result ``is_cut_short`` if its time has ended."""
    deadline = request.deadline
    if deadline.is_over:
        return replace(all_unknown(request, engine, out_of_time(deadline)), is_cut_short=True)
    if request.policy.is_settled and engine == SIMULATE:
        return all_unknown(request, engine, ONLY_ZONES_SETTLE)
    found = answer(ask, request, engine)
    return replace(with_true_ending(found, deadline), is_cut_short=found.is_cut_short or deadline.is_over)


def search_or_sample(ask: Ask, request: Request, engine: str = EXPLORER) -> Run:
    return sample_unless_decided(ask, request, search(ask, as_search(request), engine))


def sample_unless_decided(ask: Ask, request: Request, searched: Run) -> Run:
    has_failure = any(has_run(verdict) and verdict.overflow is None for verdict in searched.verdicts)
    if searched.has_only_proofs or has_failure or searched.interrupted:
        return searched
    return sample(ask, request.about(with_limits_of(searched.model, request.model)))


def sample(ask: Ask, request: Request) -> Run:
    return search(ask, as_sample(request), SIMULATE)


def obstacle_of(sampled: Run) -> Cause | None:
    """Return what has kept a sample from being taken, if anything."""
    if sampled.interrupted:
        return Cause.INTERRUPT
    if any(verdict.cause is Cause.MEMORY for verdict in sampled.verdicts):
        return Cause.MEMORY
    return Cause.TIME if sampled.lacked_resources else None
