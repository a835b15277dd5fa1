"""An attempt that has begun: its task, the work that it has been granted, and its reports."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field
from math import inf
from typing import NamedTuple

from conclave.base import budgets
from conclave.base.coroutine import end_turn
from conclave.base.errors import InternalError
from conclave.base.work import Allowance, spending, unmetered
from conclave.checking.agenda import table
from conclave.checking.agenda.table import Attempt
from conclave.checking.scopes.report import Report
from conclave.language.data.variant import copy_model
from conclave.language.model import Model
from conclave.questions.follow_up import Ask
from conclave.questions.search import FoldedSearch
from conclave.semantics.compiler.prepared import Prepared, preparing
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import SEED
from conclave.semantics.results.verdict import Outcome, Run
from conclave.verdicts.evidence import THE_MODEL
from conclave.workers.runner import detached
from conclave.workers.serialization import from_bytes, to_bytes
from conclave.workers.task import Task

Plan = Callable[[Request, Ask, FoldedSearch], Run]
"""Takes one scope to its final verdicts."""


class Envelope(NamedTuple):
    """A serialized report. Opening it replays its runs, which has to wait while a compilation is under way."""

    line: str
    has_violation: bool
    data: bytes


@dataclass
class Member:
    """granted: the work for which the user's question waits. The reports from within it count.

    allowed: the work that its worker may do. It only grows, and like ``granted`` it is the same on every machine.
    counted: the number of reports that have counted.
    has_time_limit: its processor time then counts as work, too, so that a wrong price starves no other search.
    """

    attempt: Attempt
    task: Task
    model: Model
    has_time_limit: bool
    share: float = 0.0
    granted: float = 0.0
    allowed: float = 0.0
    counted: int = 0
    _opened: dict[int, Report] = field(default_factory=dict)

    def deserved(self, share: float) -> float:
        """Return the share of its row, less what a long silence costs. A search that keeps growing is silent."""
        if self.task.spent == inf and self.granted >= self.task.known_work:
            return 0.0
        silence = self.granted - (self.task.messages[self.counted - 1].work if self.counted else 0.0)
        return share if silence <= self.attempt.patience else share * self.attempt.patience / silence

    def set_share(self, share: float) -> None:
        self.share = share
        self.allowed = max(self.allowed, self.granted + share * budgets.LEAD_WORK)

    @property
    def _used(self) -> float:
        return max(self.task.spent, self.task.seconds) if self.has_time_limit else self.task.spent

    @property
    def lags(self) -> bool:
        """An evicted worker is not awaited, so a lack of memory may change a mark."""
        return self.task.is_alive and self._used <= self.granted

    @property
    def lead(self) -> float:
        """How far it is ahead, in work of the user's question."""
        ahead = self._used - self.granted
        return ahead / self.share if self.share else ahead

    def arrived(self, work: float = inf) -> list[Envelope]:
        """Return the reports from within so much work."""
        values = self.task.collect()
        return [value for value, message in zip(values, self.task.messages, strict=False) if message.work <= work]

    def open(self, number: int) -> Report:
        """Return a report that has arrived. Raise ``InternalError`` if it is about an undeclared stand-in."""
        if number not in self._opened:
            with unmetered():
                report: Report = from_bytes(self.task.values[number].data, lambda: copy_model(self.model))
            if any(answer.stand_in not in (self.attempt.stand_in, THE_MODEL) for answer in report.answers):
                raise InternalError(f'the attempt "{self.attempt.name}" has searched what its row does not declare')
            self._opened[number] = report
        return self._opened[number]


class Searcher(NamedTuple):
    """Runs the search of an attempt, in its worker. ``ask`` puts one question to an engine."""

    plan: Plan
    ask: Ask

    def reports(self, attempt: Attempt, request: Request, memory: int, prepared: Prepared) -> Iterator[Envelope]:
        question = (
            detached(request)
            .about(copy_model(request.model))  # the user's question may be at work on the original
            .with_question(wider=1)
            .with_resources(memory=memory, threads=1)
            .with_tactics(may_fork=False, history=SearchHistory())
            .with_listener(on_progress=_end_turn)
        )
        with preparing(prepared.copy(), inherits=True), ExitStack() as stack:
            if attempt.budget < inf:
                allowance = Allowance(attempt.budget, f"the search {attempt.name}")
                question = question.until(stack.enter_context(spending(allowance, question.deadline.remaining)))
            for report in attempt.search(question, self._check_scope):
                has_violation = any(answer.verdict.outcome is Outcome.VIOLATED for answer in report.answers)
                yield Envelope(report.line, has_violation, to_bytes(report))

    def remote_reports(self, row: int, seed: int | None, request: Request) -> Iterator[Envelope]:
        """Another machine finds the attempt by its place in the table."""
        if seed is not None:
            request = request.with_options({**request.options, SEED.name: seed})
        return self.reports(table.ATTEMPTS[row], request, request.memory, Prepared())

    def _check_scope(self, scope: Request, folded: FoldedSearch) -> Run:
        return self.plan(scope.with_tactics(widening_seconds=0), self._ask_in_turns, folded)

    def _ask_in_turns(self, question: Request, engine: str) -> Run:
        return self.ask(question.with_listener(on_progress=question.listener.on_progress or _end_turn), engine)


def _end_turn(progress: Progress) -> None:
    end_turn()
