"""Collects the verdicts of the engines beside the explorer, and merges them with the explorer's result."""

from collections.abc import Iterable
from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.base.deadline import Cause
from conclave.base.text import Text
from conclave.checking.adapters.auto.policy import PortfolioPolicy
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import (
    Outcome,
    Run,
    Stop,
    Verdict,
    horizon_of,
    withheld,
)
from conclave.verdicts.decision import has_run

if TYPE_CHECKING:
    from conclave.checking.adapters.auto.worker import SerializedVerdict


class PortfolioAnswers:
    """An answer counts for the scheduler on arrival. It becomes one of the ``verdicts`` when its run is replayed.

    The two are separate because an answer may arrive whenever the explorer polls its deadline, even in the middle of a
    compilation. The replay waits for the explorer's next report of progress.
    """

    def __init__(self, request: Request) -> None:
        self._request = request
        self.outcomes: set[Outcome] = set()
        """Those of all answers that have arrived."""
        self.verdicts: list[Verdict] = []
        self._unreplayed: list[SerializedVerdict] = []
        self._reported: set[str] = set()
        self._unshared: list[Verdict] = []
        """The violations whose runs have not yet been tried on the other properties."""

    @property
    def violated(self) -> list[str]:
        return [verdict.property for verdict in self.verdicts if verdict.outcome is Outcome.VIOLATED]

    def add(self, answer: SerializedVerdict) -> None:
        self.outcomes.add(answer.outcome)
        self._unreplayed.append(answer)

    def replay(self) -> None:
        while self._unreplayed:
            verdict = self._unreplayed[0].verdict(self._request.model).revise_search(is_beside_explorer=True)
            self.verdicts.append(verdict)
            del self._unreplayed[0]  # only now, so that an answer survives an alarm during its replay
            if verdict.outcome is Outcome.VIOLATED:
                self.report(verdict)

    def report(self, verdict: Verdict) -> None:
        """Pass the first verdict on each property to the caller, whichever engine has it."""
        if verdict.property in self._reported:
            return
        self._reported.add(verdict.property)
        if verdict.outcome is Outcome.VIOLATED:
            self._unshared.append(verdict)
        if self._request.listener.on_verdict is not None:
            self._request.listener.on_verdict(verdict)

    def add_counterexamples(self, violations: Iterable[Verdict]) -> None:
        self._unshared += violations

    def share_counterexamples(self, policy: PortfolioPolicy) -> None:
        """Try each new counterexample on the undecided properties, so that no engine goes on with a refuted one."""
        while self._unshared:
            from conclave.refuting.shared_counterexamples import refutations

            source = self._unshared.pop()
            for verdict in filter(has_run, refutations(self._request, policy.undecided, [source])):
                self.verdicts.append(verdict.revise_search(is_beside_explorer=source.is_beside_explorer))
                policy.undecided.discard(verdict.property)

    def merged_with(self, searched: Run) -> Run:
        """Raise ``InternalError`` if an answer contradicts the explorer."""
        from conclave.semantics.results.merging import merge

        self.replay()
        result = merge(self._without_refuted_spreads(searched), self.verdicts)
        # Only the explorer's own verdicts may have been tested beyond the horizon.
        others = {verdict.property for verdict in result.verdicts if verdict.is_beside_explorer}
        return replace(result, looked_beyond=result.looked_beyond - others)

    def _without_refuted_spreads(self, searched: Run) -> Run:
        """A proof with counters up to some spread does not contradict a counterexample with a wider spread."""
        refuted = searched.looked_beyond.intersection(self.violated)
        stop = Stop(Cause.HORIZON, Text("it fails beyond ", horizon_of(())))
        return withheld(searched, stop, lambda verdict: verdict.property in refuted and verdict.trace is None)
