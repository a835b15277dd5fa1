"""How a check stands: the reports that have counted so far. Shares and the rule for the end read nothing else."""

from collections import Counter
from collections.abc import Collection
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING

from conclave.questions.ledger import Ledger
from conclave.questions.search import FoldedSearch
from conclave.semantics.requests.questions import longest_stall
from conclave.semantics.results.verdict import Run
from conclave.semantics.results.weaker import Trial, WeakerAnswer
from conclave.verdicts.decision import decide
from conclave.verdicts.evidence import THE_MODEL, ForAnyStall, Tried

if TYPE_CHECKING:
    from conclave.checking.scopes.report import Report


@dataclass
class Standing:
    """ledger: has the verdicts of the attempts, and the findings of the user's question.

    sampled: the properties that the first runs have refuted.
    work: that of the questions, at the last milestone.
    reports: by name, for each attempt that applies.
    widest: the last check with a proof that the ledger has taken.
    refuted_at: the work at the first violation.
    stood_at: the work when each property first had an answer, of which further work can only widen the limits.
    has_earlier_question: whether one has its turn.
    has_ended: whether the user's question has run out of memory.
    is_hopeless: whether it has, or is unlikely to end within ``--seconds``.
    """

    ledger: Ledger
    sampled: Collection[str] = ()
    work: float = 0.0
    reports: dict[str, list[Report]] = field(default_factory=dict)
    widest: Run | None = None
    refuted_at: float | None = None
    stood_at: float | None = None
    has_earlier_question: bool = False
    has_ended: bool = False
    is_hopeless: bool = False

    def count(self, name: str, report: Report) -> None:
        self.reports[name].append(report)
        for stand_in, verdict in report.answers:
            kept = self.ledger.offer(stand_in, verdict, name)
            if kept is not None and kept.is_proof and report.found is not None:
                self.widest = report.found
        if report.found is not None and (folded := self.folded) is not None:
            self._extend_to_any_stall(folded)

    @property
    def folded(self) -> Run | None:
        return next((report.folded for report in self.all_reports if report.folded is not None), None)

    def _extend_to_any_stall(self, folded: Run) -> None:
        """Offer the folded proofs for each check with a shorter stall. Those of the longest come last, and so stay."""
        from conclave.checking.scopes.any_stall import any_stall
        from conclave.checking.scopes.folded_links import ANY_STALL

        checks = (report.found for report in self.all_reports if report.found is not None)
        for found in sorted(checks, key=lambda found: longest_stall(found.model)):
            evidence = [*any_stall(self.ledger.request, found, FoldedSearch(folded))]
            wider = replace(decide(found, evidence), figures=folded.figures, rules=folded.rules, unreached=())
            for name in (piece.folded.property for piece in evidence if isinstance(piece, ForAnyStall)):
                if self.ledger.offer(THE_MODEL, wider.verdict(name), ANY_STALL) is not None:
                    self.widest = wider

    def has_heard(self, name: str) -> bool:
        return bool(self.reports.get(name))

    def awaits(self, name: str) -> bool:
        """Return whether an attempt applies, but has no report yet."""
        return name in self.reports and not self.reports[name]

    @property
    def all_reports(self) -> list[Report]:
        return [report for reports in self.reports.values() for report in reports]

    @property
    def refuted(self) -> set[str]:
        return {*self.sampled, *self.ledger.refuted}

    @property
    def answered(self) -> set[str]:
        return {*self.ledger.runs, *self.ledger.proofs}

    @property
    def asked(self) -> set[str]:
        """All properties of the check, once an earlier question has named them; until then, none."""
        return {name for report in self.all_reports for name in report.suffices_for}

    def note_times(self, has_states: bool) -> None:
        """Note the work at which the first violation is known, and that at which the answers stand."""
        if self.refuted_at is None and self.refuted and has_states:
            self.refuted_at = self.work
        if self.stood_at is None and self.asked and self.asked <= {*self.answered, *self.sampled}:
            self.stood_at = self.work

    @property
    def finished(self) -> set[str]:
        return {name for report in self.all_reports for name in report.finished}

    def weaker_answers(self) -> dict[str, list[WeakerAnswer]]:
        """Return them by property: first those of the more valuable attempt, and of these first the latest."""
        answers: dict[str, list[WeakerAnswer]] = {}
        for reports in self.reports.values():
            for name, answer in (pair for report in reversed(reports) for pair in report.weaker):
                answers.setdefault(name, []).append(answer)
        return answers

    def trials(self) -> list[Tried]:
        """Return the last trials of each attempt. Runs with different seeds add up."""
        amounts = Counter[tuple[str, Trial]]()
        for reports in reversed(self.reports.values()):
            last = {tried.name: tried for report in reports for tried in report.tried}
            for name, trial in last.values():
                amounts[name, trial._replace(amount=0)] += trial.amount
        return [Tried(name, trial._replace(amount=amount)) for (name, trial), amount in amounts.items()]
