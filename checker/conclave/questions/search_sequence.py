"""Asks one stand-in after the other about what is still open, and keeps what carries over from each.

To add a search of a changed model, declare a ``StandIn`` (``evidence.py``) and yield a ``StandInSearch`` for it. The
sequence ends at the deadline or on Ctrl-C, keeps partial results, and lets the caller hear only what is true of the
model. Hulls take turns with the exact search instead, but ``carries_of`` applies to them, too.

``tests/stand_ins/test_declarations.py`` lists all stand-ins, with their modules and what carries over from each.
"""

from collections.abc import Callable, Collection, Iterable
from dataclasses import replace
from functools import cached_property, partial
from typing import NamedTuple

from conclave.base.deadline import ENDINGS, Cause, Deadline, GaveUp, interruptible
from conclave.questions.follow_up import GRACE_SECONDS, with_grace
from conclave.questions.ledger import cut_short, report_finding
from conclave.questions.unknown import out_of_time, ran_out_of_memory, stop_for_ending, stop_with_remedy
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.verdicts.claims import evidence_of
from conclave.verdicts.decision import carried, carried_result, carries_of, decide
from conclave.verdicts.evidence import Carries, CutShort, Doubt, RelatedAnswer, Relation, StandIn
from conclave.workers.log import note_marks

Replay = Callable[[Verdict], Verdict | None]
"""Returns the verdict with a run of the model, if there is one like the given."""


def is_open(verdict: Verdict) -> bool:
    return not verdict.is_final and verdict.cause is not Cause.NOT_NEEDED


def may_be_vacuous(verdict: Verdict) -> bool:
    return verdict.may_be_vacuous


def seems_vacuous(verdict: Verdict) -> bool:
    """Return whether a proof is vacuous in the real runs that have been searched, but not in those of its stand-in."""
    return verdict.may_be_vacuous and bool(verdict.vacuous)


class StandInSearch(NamedTuple):
    """One search of a stand-in.

    run: gets the request for the model, with the wanted properties. It returns None if it has no result.
    wants: chooses these properties by what is known of them. The first search gets all.
    replay: if given, a run of the stand-in counts only after it.
    has_last_word: its verdicts replace the open ones, even by another *unknown*.
    """

    stand_in: StandIn
    run: Callable[[Request], Run | None]
    wants: Callable[[Verdict], bool] = is_open
    replay: Replay | None = None
    has_last_word: bool = False


class SearchSequence:
    """Answers a request, or improves a ``known`` result. A generator of searches may read what is known so far."""

    def __init__(self, request: Request, known: Run | None = None) -> None:
        self._request = request
        self._known = known
        self.results: list[Run] = []
        """The results of the stand-ins. They are not true of the model, and only guide the choice of the next."""

    def run_all(self, searches: Iterable[StandInSearch]) -> Run:
        """Return what is known after these searches. An ending is raised only if nothing is."""
        try:
            for search in searches:
                names = self.wanted(search.wants)
                if self._known is None:
                    self._search_first(search)
                elif names and self.stop is None:
                    self._search_again(search, names)
                if names and self.stop is not None and self.wanted(search.wants):
                    self._end(search, self.stop)
                    break
        except ENDINGS as ending:
            if self._known is None:
                raise
            self._known = cut_short(self._request, self._known, ending)
        return self.result

    def take(self, search: StandInSearch, found: Run) -> None:
        """Add what carries over from a search, which may have been made elsewhere."""
        self.results.append(found)
        if self._known is None:
            verdicts = [*found.verdicts]
            self._known = self._for_model(search, found)
        else:
            verdicts = [verdict for verdict in found.verdicts if self._is_heard(search, verdict)]
            self._add(search, found, verdicts)
        for verdict in verdicts:
            if search.replay is not None and verdict.trace is not None:
                self._add_replayed(search.replay, verdict)

    def note_marks(self, question: str) -> None:
        """Attribute to this question the marks that have changed, for ``--plan``."""
        if self._known is not None:
            self._known = note_marks(self._known, question)

    @property
    def result(self) -> Run:
        assert self._known is not None
        return self._known

    @property
    def stop(self) -> Stop | None:
        """Why no further search may begin, if the time or the user has ended the work."""
        if self._request.deadline.is_over:
            return out_of_time(self._request.deadline)
        if self._known is not None and self._known.interrupted:
            return stop_with_remedy(Cause.INTERRUPT, "interrupted")
        return None

    @property
    def has_model_error(self) -> bool:
        return bool(self.wanted(lambda verdict: verdict.outcome is Outcome.MODEL_ERROR))

    def wanted(self, wants: Callable[[Verdict], bool]) -> list[str]:
        return [] if self._known is None else [verdict.property for verdict in self._known.verdicts if wants(verdict)]

    def _search_first(self, search: StandInSearch) -> None:
        question = self._reporting_what_carries(search).revising_partial_results(partial(self._for_model, search))
        if (found := search.run(question)) is not None:
            self.take(search, found)

    def _search_again(self, search: StandInSearch, names: list[str]) -> None:
        """The caller gets no partial result of this search, since that would lack what is known."""
        question = self._reporting_what_carries(search).for_properties(names).with_listener(on_partial_result=None)
        try:
            if (found := search.run(question)) is not None:
                self.take(search, found)
        except ENDINGS as ending:
            self._end(search, stop_for_ending(ending, self._request.deadline))
            raise

    def _reporting_what_carries(self, search: StandInSearch) -> Request:
        request = self._request
        if search.stand_in.relation is Relation.EQUIVALENT:
            return request

        def report(verdict: Verdict) -> None:
            if search.replay is None and self._is_heard(search, verdict):
                report_finding(request, carried(evidence_of(search.stand_in, request, verdict)))

        def report_progress(progress: Progress) -> None:
            has_real_runs = search.replay is None and Carries.RUNS in carries_of(search.stand_in)
            request.report_progress(progress if has_real_runs else replace(progress, violated=()))

        return request.with_listener(
            on_verdict=request.listener.on_verdict and report,
            on_progress=request.listener.on_progress and report_progress,
            on_easier_answer=None,
        )

    def _is_heard(self, search: StandInSearch, verdict: Verdict) -> bool:
        """A stand-in is made for its questions, but the same runs may also show a model error on the way."""
        is_error = verdict.outcome is Outcome.MODEL_ERROR and search.stand_in.relation is Relation.EQUIVALENT
        return self._known is None or is_error or verdict.property in self.wanted(search.wants)

    def _for_model(self, search: StandInSearch, found: Run) -> Run:
        stand_in = search.stand_in.as_searched(found)
        evidence = [evidence_of(stand_in, self._request, verdict, found.model) for verdict in found.verdicts]
        return carried_result(found, evidence)

    def _add(self, search: StandInSearch, found: Run, verdicts: Collection[Verdict]) -> None:
        stand_in = search.stand_in.as_searched(found)
        for verdict in verdicts:
            if search.replay is None or verdict.trace is None:
                evidence = evidence_of(stand_in, self._request, verdict, found.model)
                self._known = decide(self.result, [evidence._replace(has_last_word=search.has_last_word)])
        if found.interrupted or ran_out_of_memory(found):
            self._known = decide(self.result, [CutShort(found.interrupted)])

    def _add_replayed(self, replay: Replay, verdict: Verdict) -> None:
        deadline = self._request.deadline
        try:
            with interruptible(self._after_ctrl_c if self.result.interrupted else with_grace(deadline)):
                if (real := replay(verdict)) is not None:
                    real = real.revise_search(is_shortest=False)  # another stand-in may have a shorter run
                    self._known = decide(self.result, [RelatedAnswer(real, Carries.RUNS | Carries.DOUBTS)])
                    report_finding(self._request, real)
        except GaveUp as ending:
            self._known = cut_short(self._request, self.result, ending)

    @cached_property
    def _after_ctrl_c(self) -> Deadline:
        """The time for replaying all runs that an interrupted search has found."""
        return Deadline(GRACE_SECONDS)

    def _end(self, search: StandInSearch, stop: Stop) -> None:
        """Blame the ending for what this search might have decided."""
        names = self.wanted(lambda one: search.wants(one) and not one.is_final and one.cause is not stop.cause)
        self._known = decide(self.result, [Doubt(names, stop), CutShort(stop.cause is Cause.INTERRUPT)])
