"""Decides when the default engine stops before the explorer has ended by itself. It runs nothing.

Stopping can only leave a property unknown, so no rule here affects soundness. The rules weigh the user's time against
the chance of another verdict. Waiting for the explorer would be simpler, but it may fill the memory for minutes after
other engines have answered. The constants are judgments of what a user will wait for: no benchmark measures them, and
``tests/checking/portfolio/`` sets its own values.

Only ``--seconds`` goes by the clock. The other rules read the explorer's counts at its milestones, in nominal seconds
(``base/work.py``), and the processor time of the other engines. So a busy machine stops at the same point.
"""

from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.checking.adapters.auto.answers import PortfolioAnswers
from conclave.checking.adapters.auto.policy import PATIENCE_SECONDS, PortfolioPolicy, SearchState
from conclave.language.timeouts.budget import has_unstated_budget
from conclave.questions.unknown import STOPPED_AT_VIOLATION, WILL_NOT_FIT, out_of_time
from conclave.semantics.requests.forecast import Forecast
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.reasons import SEARCH_ON_DISK, with_remedies
from conclave.semantics.results.verdict import (
    ALL_DECIDED,
    Outcome,
    Stop,
)

TOO_MANY_STATES = Stop(Cause.MEMORY, with_remedies(WILL_NOT_FIT, SEARCH_ON_DISK))

ENDLESS_PATIENCE_SECONDS = 10.0
"""Without a time limit, the provers get this long on an unbounded model. More delays the advice on how to bound it."""
_WORK_WITH_VIOLATION = 8.0
"""The explorer does this much in a check with a violation. With less, the other engines get no turn at the rest."""
_LONG_SEARCH_WORK = 60.0
"""A search that expects to need less goes on after a violation. With less, more properties stay unknown."""
_RESERVED_SECONDS = 5.0
_RESERVED_SHARE = 0.08
"""The smaller of these is kept at the end of a time limit to test proofs beyond the horizon and under other timing.

With less, those tests are cut off and the proof is lost. With more, a search that would just finish is cut off.
"""


class StopPolicy:
    """Reads the ``policy`` and the ``answers`` of one check, and changes neither."""

    def __init__(self, request: Request, policy: PortfolioPolicy, answers: PortfolioAnswers) -> None:
        self._request = request
        self._deadline = request.deadline
        self._policy = policy
        self._answers = answers
        self._has_time_limit = request.deadline.seconds is not None
        self._give_up_at = None if self._has_time_limit else PATIENCE_SECONDS
        """The effort after which the other engines are not awaited for what the explorer cannot decide."""

        self._forecast = Forecast()
        self._milestone = Progress(request.title)
        """The explorer's last report that is the same on every machine. Its forecast is in nominal seconds."""
        self._work = 0.0
        """That of all the explorer's searches, up to this report."""

    def note_progress(self, progress: Progress) -> None:
        if progress.has_all_states:
            self._milestone = replace(self._milestone, will_fit=True)
        elif not progress.activity and not progress.is_between_milestones:
            if progress.transitions < self._milestone.transitions or not self._milestone.transitions:  # a new search
                self._forecast = Forecast(needs_graph=bool(self._request.selection.temporal))
            account = self._request.tactics.history.proofs
            self._milestone = self._forecast.added_to(progress, account.searched)
            self._work = account.earned

    @property
    def _effort(self) -> float:
        """The explorer's work, and the time for which the other engines would have kept two idle cores busy."""
        seconds = [entrant.seconds for entrant in self._policy.entrants]
        return self._work + max([sum(seconds) / 2, *seconds])

    def note_model_error(self) -> None:
        """Allow as much time again, so that the error hides no violation that is as easy to find."""
        self._wait_at_most(self._effort)

    def note_unbounded_model(self) -> None:
        if not self._has_time_limit:
            self._wait_at_most(ENDLESS_PATIENCE_SECONDS)

    def _wait_at_most(self, seconds: float) -> None:
        end = self._effort + seconds
        if self._give_up_at is None or end < self._give_up_at:
            self._give_up_at = end

    def reason_to_stop(self, progress: Progress) -> Stop | None:
        """Return None if the check goes on. ``progress`` is the explorer's last report on its search."""
        policy = self._policy
        if policy.undecided and self._needs_time_to_test_proofs():
            return out_of_time(self._deadline)
        if not policy.is_searching:
            return TOO_MANY_STATES if self._is_late or not self._is_any_engine_awaited() else None
        if self._request.selection.names.issubset(progress.violated):
            return None  # the explorer stops by itself once it has the clearest counterexample
        if not policy.undecided and (self._answers.outcomes or self._answers.verdicts):
            return ALL_DECIDED
        if self._is_violation_enough():
            return STOPPED_AT_VIOLATION
        if not self._milestone.will_fit and not self._is_incomplete_search_useful():
            return TOO_MANY_STATES
        return None

    @property
    def _is_late(self) -> bool:
        return self._give_up_at is not None and self._effort > self._give_up_at

    def _needs_time_to_test_proofs(self) -> bool:
        limit = self._deadline.seconds
        if limit is None or limit - self._deadline.elapsed > min(_RESERVED_SECONDS, _RESERVED_SHARE * limit):
            return False
        has_other_timings = has_unstated_budget(self._request.model)
        holding = (verdict for verdict in self._answers.verdicts if verdict.outcome is Outcome.HOLDS)
        return any(verdict.horizon or has_other_timings for verdict in holding)

    def _is_any_engine_awaited(self) -> bool:
        """On an unbounded model, only a time limit would end the engines that look for violations."""
        policy = self._policy
        wants_violations = self._has_time_limit and not policy.is_only_model_error_open
        if policy.search is SearchState.UNBOUNDED and not wants_violations:
            return any(entrant.role.proves for entrant in policy.useful)
        return bool(policy.useful)

    def _is_violation_enough(self) -> bool:
        """Return whether a user who has a counterexample would have to wait long for the other verdicts."""
        if not self._request.question.is_interactive or self._has_time_limit:
            return False
        milestone = self._milestone
        is_refuted = bool(milestone.violated) or Outcome.VIOLATED in self._answers.outcomes
        is_long = milestone.expected_seconds > _LONG_SEARCH_WORK or not milestone.will_fit
        return is_refuted and is_long and self._work > _WORK_WITH_VIOLATION

    def _is_incomplete_search_useful(self) -> bool:
        """A search whose states will not fit proves nothing, but it may still refute a state property."""
        policy = self._policy
        outcomes = self._answers.outcomes
        is_invariant_open = any(prop.name in policy.undecided for prop in self._request.selection.states)
        may_refute = is_invariant_open and Outcome.MODEL_ERROR not in outcomes
        if self._is_late and not may_refute:
            return False
        if outcomes and policy.is_only_model_error_open:
            # The user has all other answers, so wait only for a near proof.
            return any(entrant.is_promising for entrant in policy.useful)
        return True
