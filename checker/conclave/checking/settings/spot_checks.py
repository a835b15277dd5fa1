"""Holds a formula against the ordinary search, at a setting on each side of each border.

A disagreement is a bug in Conclave, and raises ``InternalError``. A check without a verdict raises ``GaveUp``,
and so does one that the user interrupts.
"""

from dataclasses import replace
from itertools import product

from conclave.base.deadline import Cause, Deadline, GaveUp, Interrupted, under_deadline
from conclave.base.errors import InternalError
from conclave.base.exact import as_fraction
from conclave.base.work import part_of
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.checking.settings.question import SettingsQuestion
from conclave.checking.settings.replaying import Replay
from conclave.engines.settings.failover import Failover
from conclave.engines.settings.formula import Condition
from conclave.engines.settings.parametric import ParametricAutomaton
from conclave.engines.settings.polytope import Setting, point_of
from conclave.engines.settings.samples import Border, borders, round_setting
from conclave.engines.settings.summary import Summary
from conclave.language.data.variant import copy_model
from conclave.questions.follow_up import Ask
from conclave.questions.search import search
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Outcome, Run, Verdict

_SHARE_OF_EXACT_FAILOVER = 1 / 3
_SHARE_OF_BOUND = 1 / 30
"""Of the remaining time or work, for the check of a time without a leader."""
_SHARE_BEYOND_LIMITS = 1 / 10


class SpotChecks:
    """Checks single settings with the sizes and the bounds of ``parametric``."""

    def __init__(self, question: SettingsQuestion, parametric: ParametricAutomaton, deadline: Deadline) -> None:
        self._question = question
        self._parametric = parametric
        self._deadline = deadline
        self._history = SearchHistory()  # it remembers which reductions pay
        self.results: dict[Setting, Run] = {}
        self.proved: Run | None = None
        """The first check of a safe setting. Only it asks the further questions, which tell what a proof assumes."""

    def typical_setting(self, safe: Condition) -> Setting | None:
        """Return a safe setting near the model's own, if there is any."""
        found = self.setting_within(safe)
        if found is None and safe.pieces(self._parametric.domain):
            raise GaveUp("the safe region is too thin for a check in whole ticks")
        return found

    def setting_within(self, region: Condition, wanted: Setting | None = None) -> Setting | None:
        """Look for a round setting near ``wanted``, or the model's own. Avoid the value 0, which would hide a term."""
        question = self._question
        pieces = sorted(region.pieces(self._parametric.domain), key=lambda piece: point_of(question.own) not in piece)
        near = tuple(value or step for value, step in zip(wanted or question.own, question.steps[0], strict=True))
        settings = (round_setting(piece, steps, near) for steps, piece in product(question.steps, pieces))
        return next(filter(None, settings), None)

    def stops_time(self, setting: Setting) -> bool:
        """Return whether the ordinary check withholds its proof of a safe setting, because a timeout starves."""
        result = self.results[setting] = _checked(run_engine, self._request_at(setting))
        if any(Safeguard.STARVATION in verdict.safeguards for verdict in result.verdicts):
            return True
        self._require_proof(setting)
        return False

    def command_beyond_limits(self, setting: Setting) -> str | None:
        """Look briefly beyond the bounds and the default stall, and return the command if it has a counterexample."""
        question = self._question
        values = question.named(setting)
        request = (
            question.request.about(copy_model(question.request.model, parameters=values))
            .with_question(is_single=True)
            .with_listener(on_progress=None)
        )
        with part_of(self._deadline, _SHARE_BEYOND_LIMITS) as part:
            result = _checked(run_engine, request.until(part), AUTO)
        is_violated = any(verdict.outcome is Outcome.VIOLATED for verdict in result.verdicts)
        return question.commands.at(values, request.properties) if is_violated else None

    def confirm_failover(self, formula: Failover, region: Condition, typical: Setting) -> Failover | None:
        """Check each term of the formula at a setting of the region where it gives the value."""
        regimes = (Condition((*region.clauses, *regime.clauses)) for regime in formula.regimes())
        for setting in [*filter(None, map(self.setting_within, regimes))] or [typical]:
            confirmed = self._confirm_failover_at(formula, setting)
            if confirmed is None:
                return None
            formula = confirmed
        return formula

    def _confirm_failover_at(self, formula: Failover, setting: Setting) -> Failover | None:
        """Return the formula if ``conclave run`` prints its value, and as an upper bound if that prints less.

        Ticks may not attain a supremum of dense time. A time that leaves out ties is another figure.
        """
        request = self._request_at(setting)
        with part_of(request.deadline, _SHARE_OF_EXACT_FAILOVER if formula.is_exact else _SHARE_OF_BOUND) as deadline:
            measured = _checked(_search, request.for_properties(("recovery",)).until(deadline)).failover
        if measured is None or measured.time is None or measured.excludes_ties:
            return None
        excess = as_fraction(measured.time) - formula.at(setting)
        if excess > 0 and not measured.is_upper_bound:
            command = self._question.command_at(setting, "recovery")
            raise InternalError(f"a time without a leader exceeds its formula: {command}")
        return None if excess > 0 else replace(formula, is_exact=formula.is_exact and not excess)

    def confirm_borders(self, summary: Summary) -> dict[int, Replay]:
        """Return a counterexample just inside each unsafe cube, by its index."""
        found: dict[int, Replay] = {}
        for border in self._borders(summary):
            if border.unsafe is None:
                raise GaveUp("an unsafe region is too thin for a check in whole ticks")
            failure = self._failure_at(border.unsafe)
            if failure is None:
                raise InternalError(f"a refuted setting holds: {self._question.command_at(border.unsafe)}")
            if failure.outcome is Outcome.VIOLATED:  # a model error may have ended that search first
                found.setdefault(border.cube, Replay(border.unsafe, failure))
            if border.safe is not None:
                self.confirm_safe(border.safe)
        return found

    def _borders(self, summary: Summary) -> list[Border]:
        """Return each border in the coarsest precision that has a setting on both of its sides."""
        found: list[Border] = []
        for steps in self._question.steps:
            with under_deadline(self._deadline):
                finer = borders(summary, self._parametric.domain, steps, self._question.own)
            found = [old if _is_complete(old) else new for old, new in zip(found or finer, finer, strict=True)]
            if all(map(_is_complete, found)):
                break
        return found

    def confirm_safe(self, setting: Setting) -> None:
        if self.proved is None:
            self.results[setting] = _checked(run_engine, self._request_at(setting))
        self._require_proof(setting)
        if self.proved is None:
            self.proved = self.results[setting]

    def _require_proof(self, setting: Setting) -> None:
        if self._failure_at(setting) is not None:
            raise InternalError(f"a proved setting fails: {self._question.command_at(setting)}")

    def _failure_at(self, setting: Setting) -> Verdict | None:
        """Return a violation or a model error, or None if all properties hold."""
        if setting not in self.results:
            self.results[setting] = _checked(_search, self._request_at(setting))
        verdicts = {verdict.outcome: verdict for verdict in self.results[setting].verdicts}
        failure = verdicts.get(Outcome.VIOLATED, verdicts.get(Outcome.MODEL_ERROR))
        if failure is None and Outcome.UNKNOWN in verdicts:
            problem = GaveUp(f"the ordinary search has not confirmed a setting: {self._question.command_at(setting)}")
            problem.cause = verdicts[Outcome.UNKNOWN].cause or Cause.INCONCLUSIVE
            del self.results[setting]  # it is no spot check
            raise problem
        return failure

    def _request_at(self, setting: Setting) -> Request:
        return (
            self._question.request.about(self._parametric.model_at(setting))
            .until(self._deadline)
            .with_policy(is_bounded=True, prefers_zones=True, may_use_hulls=True)
            .with_tactics(history=self._history, widening_seconds=0)
            .with_listener(on_progress=None)
        )


def _search(request: Request, engine: str) -> Run:
    """Answer by the deadline, without the further questions of a check."""
    return search(dispatch, request, engine)


def _checked(ask: Ask, request: Request, engine: str = EXPLORER) -> Run:
    """Raise after Ctrl-C, which an engine turns into a partial result."""
    result = ask(request, engine)
    if result.interrupted:
        raise Interrupted("interrupted")
    return result


def _is_complete(border: Border) -> bool:
    return border.unsafe is not None and (border.safe is not None or border.face is None)
