"""Follows the plan for the user's question, and lets the attempts take turns with it once it has become long.

Start with ``Agenda.check``. The work of the question is counted as it goes. Once there is enough of it, ``turns.py``
asks the earlier questions, and starts the attempts that are due. ``stopping.py`` says whether the answers suffice.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cached_property
from math import inf
from typing import TYPE_CHECKING

from conclave.base import budgets
from conclave.base.deadline import ENDINGS, GaveUp, deferring_first_ctrl_c, interruptible
from conclave.base.thresholds import threshold
from conclave.base.work import Tally, tallying
from conclave.checking.agenda.standing import Standing
from conclave.questions.follow_up import Ask
from conclave.questions.ledger import Ledger, report_finding
from conclave.questions.search import FoldedSearch
from conclave.questions.time_method import time_method
from conclave.questions.unknown import STOPPED_AT_VIOLATION, all_unknown, stop_for_ending
from conclave.semantics.compiler.prepared import Prepared, preparing
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.questions import has_default_stall
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER, REPLAY
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.verdicts.evidence import THE_MODEL
from conclave.workers.abandoning import Abandonable
from conclave.workers.log import note_marks
from conclave.workers.runner import Runner

if TYPE_CHECKING:
    from conclave.checking.agenda.member import Plan
    from conclave.checking.agenda.turns import Turns

_SHARE_OF_LIMIT_ALONE = 0.3
"""With a time limit of a few seconds, the attempts may begin after this part of it."""


class Agenda:
    """One check. ``ask`` puts one question to an engine, and ``plan`` checks a whole scope."""

    def __init__(self, request: Request, engine: str, plan: Plan, ask: Ask, runner: Runner) -> None:
        self._request = request
        self._engine = engine
        self._plan = plan
        self._ask = ask
        self._runner = runner
        is_plain_search = engine in (AUTO, EXPLORER) and not request.options and request.policy.races is None
        self._has_attempts = is_plain_search and Traits.of(request.model).has_editable_rules

        self._standing = Standing(Ledger(request))
        self._tally = Tally()
        self._prepared = Prepared()
        self._folded = FoldedSearch()
        self._sampled: Sequence[Verdict] = ()
        self._shown_lines: set[str] = set()
        self._is_long = False
        self._has_states = False
        self._preparation = inf
        """The work until the first milestone."""
        self._question = Abandonable()
        self._stop: Stop | None = None
        """Why the user's question was abandoned."""

    def check(self, sampled: Sequence[Verdict] = ()) -> Run:
        """Return the verdicts. ``sampled`` has the violations of the first runs, which count in a long check."""
        self._sampled = sampled
        self._standing.sampled = [verdict.property for verdict in sampled]
        result = self._follow_plan()
        with deferring_first_ctrl_c():
            if self._is_long:
                self._count_last_reports(result)
            if self._is_long or self._standing.ledger.runs:
                from conclave.checking.agenda.conclusion import concluded

                result = concluded(self._request, result, self._standing, self._stop)
            for verdict in result.verdicts:
                report_finding(self._request, verdict)
        return result

    def _follow_plan(self) -> Run:
        try:
            with self._question, preparing(self._prepared):
                return self._go_on_after(self._plan(self._standing.ledger.request, self._ask_in_turns, self._folded))
            assert self._stop is not None
            stop = self._stop
        except ENDINGS as ending:
            if not (self._is_long and self._turns.has_reports):
                raise
            stop = stop_for_ending(ending, self._request.deadline)
        return note_marks(all_unknown(self._request, self._engine, stop), "as given")

    @cached_property
    def _turns(self) -> Turns:
        from conclave.checking.agenda.member import Searcher
        from conclave.checking.agenda.turns import Turns

        request = self._request
        searcher = Searcher(self._plan, self._ask)
        return Turns(request, self._has_attempts, searcher, self._runner, self._standing, self._prepared, self._show)

    # During the user's question.

    def _ask_in_turns(self, request: Request, engine: str) -> Run:
        """Put a question of the plan to an engine. The attempts take turns only with the user's own."""
        may_stop_at_violation = bool(self._sampled or request.question.is_interactive)
        is_watched = self._has_attempts or (may_stop_at_violation and time_method(request, engine).is_by_zones)
        if request.question.is_follow_up or not is_watched:
            return self._ask(request, engine)
        with self._runner.listening(self._on_poll), tallying(self._tally):
            found = self._ask(request.with_listener(on_progress=self._on_progress), engine)

        for verdict in found.verdicts:
            report_finding(request, verdict)
        if self._is_long and not found.lacked_resources:
            if any(verdict.horizon or verdict.outcome is Outcome.UNKNOWN for verdict in found.verdicts):
                self._use_up_leads()  # only such a verdict can lose to a run of an attempt
                found = replace(found, interrupted=found.interrupted or self._request.deadline.is_interrupted)
            self._turns.pause()
            self._folded.result = self._standing.folded
        return found

    def _on_progress(self, progress: Progress) -> None:
        """Do what is safe only here, where no compilation is under way."""
        if progress.is_milestone and not self._has_states:
            self._has_states = True
            self._preparation = self._tally.spent
        with tallying(None):
            self._take_turns(progress)
            if progress.is_milestone and self._is_past_head_start():
                for milestone in self._turns.ask_earlier_questions(progress):
                    self._take_turns(milestone)

    def _take_turns(self, progress: Progress) -> None:
        violated = [*progress.violated, *self._standing.sampled]
        if self._notices_length():
            self._turns.announce_violations()
            violated += self._turns.violated
        self._request.report_progress(replace(progress, violated=tuple(dict.fromkeys(violated))))
        if self._is_long and (progress.is_milestone or self._request.deadline.seconds is not None):
            self._turns.take(progress, self._tally.spent)
            self._abandon_if_enough()
            self._turns.start_and_share(progress)

    def _on_poll(self) -> None:
        """Keep the workers going, since a compilation or the analysis of a graph reports no progress."""
        if not self._is_long and not self._sampled:
            return
        with tallying(None):
            if self._notices_length():
                self._turns.show_lines()
                self._turns.give_cores()
                if not self._has_states:  # the first milestone would give the same answer
                    self._abandon_if_enough()

    def _is_past_head_start(self) -> bool:
        """A slow machine may have used much of its time limit before it has done the work."""
        limit = self._request.deadline.seconds
        is_late = limit is not None and self._runner.elapsed > _SHARE_OF_LIMIT_ALONE * limit
        return is_late or self._tally.spent > self._work_alone

    @property
    def _work_alone(self) -> float:
        """A shorter stall inherits the compiled steps of zones, so it costs little to ask it early."""
        request = self._request
        alone = threshold(budgets.WORK_ALONE, low=0.0)
        may_end_early = self._has_attempts and request.question.wider == 1 and request.tactics.widening_seconds != 0
        if may_end_early and has_default_stall(request.model) and time_method(request).is_by_zones:
            return min(alone, self._preparation + budgets.ZONE_WORK_ALONE)
        return alone

    def _notices_length(self) -> bool:
        """Return whether the check is long. A short one ends by itself, and has shorter counterexamples."""
        limit = self._request.deadline.seconds
        alone = threshold(budgets.WORK_ALONE, low=0.0)
        is_late = limit is not None and self._runner.elapsed > min(alone, _SHARE_OF_LIMIT_ALONE * limit)
        if not self._is_long and (self._tally.spent > self._work_alone or is_late):
            from conclave.hints.easier_answers import describe_random_violation

            self._is_long = True
            for verdict in (one for one in self._sampled if one.engine != REPLAY):
                self._show(describe_random_violation(verdict))
        return self._is_long

    def _abandon_if_enough(self) -> None:
        from conclave.checking.agenda.stopping import ANSWERED, reason_to_stop

        standing = self._standing
        standing.note_times(self._has_states)
        if (stop := reason_to_stop(self._request, self._engine, standing)) is None:
            return
        is_bounded = any(proof.verdict.bounded_by for proof in standing.ledger.proofs.values())
        if is_bounded or stop is STOPPED_AT_VIOLATION:
            self._use_up_leads()
            if self._request.deadline.is_interrupted:  # the user's question notices that itself
                return
        self._stop = stop
        has_violation = stop is not ANSWERED and standing.refuted
        self._question.abandon("the check has a violation" if has_violation else ANSWERED.reason)

    def _use_up_leads(self) -> None:
        with suppress(GaveUp), interruptible(self._request.deadline):
            self._turns.use_up_leads()

    def _show(self, line: str) -> None:
        show = self._request.listener.on_easier_answer
        if show is not None and line and line not in self._shown_lines:
            self._shown_lines.add(line)
            show(line)

    # After it.

    def _go_on_after(self, result: Run) -> Run:
        """If the memory has ended before the time, give the rest of that to the attempts."""
        from_runs = self._standing.ledger.runs
        is_open = any(verdict.lacked_resources and verdict.property not in from_runs for verdict in result.verdicts)
        deadline = self._request.deadline
        if not is_open or not self._has_attempts or result.interrupted or deadline.is_over:
            return result
        from conclave.checking.agenda.stopping import ANSWERED, reason_to_stop

        def is_enough() -> bool:
            self._standing.note_times(has_states=False)
            return reason_to_stop(self._request, self._engine, self._standing) is ANSWERED

        self._is_long = True
        try:
            with interruptible(deadline):
                self._turns.go_on_alone(is_enough)
        except GaveUp as problem:
            return replace(result, interrupted=deadline.is_ctrl_c(problem))
        return result

    def _count_last_reports(self, result: Run) -> None:
        """A run that the user has seen stands. If a limit has ended the check, so does all that has arrived."""
        self._turns.pause()
        self._turns.count(all_arrived=self._stop is None and (result.lacked_resources or result.interrupted))
        for run in self._turns.shown.runs.values():
            self._standing.ledger.offer(THE_MODEL, run.verdict, run.finder)
