"""``TrialResult``: the statement that only a finished check or replay can make."""

from collections.abc import Callable, Sequence

from conclave.base.numerals import plural
from conclave.semantics.results.statements import ReplayForm, Statement, as_sentence
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.trace_text import join_with_and


class TrialResult(Statement):
    """Each constructor returns a list, which is empty if the trial has no result."""

    @classmethod
    def of_check(cls, change: str, verdicts: Sequence[Verdict], scope: str = "", sums: str = "") -> list[TrialResult]:
        """State the verdicts on a changed model. A vacuous proof has tested nothing, so it is no result.

        change: such as "with ttl=31".
        scope: the limits of the proofs, such as " up to term 12".
        sums: the contest from which the change was computed. Only a proof confirms it.
        """
        holding = [verdict.property for verdict in verdicts if verdict.is_proof and not verdict.vacuous]
        if holding:
            result = as_sentence(f"{change}, {join_with_and(holding)} {'hold' if holding[1:] else 'holds'}{scope}")
            return [cls._made(f"{as_sentence(sums)} {result}" if sums else result, None)]

        failing = [verdict for verdict in verdicts if verdict.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR)]
        return [cls._made(as_sentence(f"{change}, {verdict.property} fails, too"), None) for verdict in failing]

    @classmethod
    def of_runs(cls, change: str, runs: int) -> list[TrialResult]:
        """State that so many random runs of a changed model have all satisfied the property."""
        text = f"{change}, there is no violation in {plural(runs, 'random run')}"
        return [cls._made(as_sentence(text), None)] if runs else []

    @classmethod
    def of_shorter_run(cls, change: str, verdict: Verdict) -> list[TrialResult]:
        """State the length of a counterexample in a changed model."""
        if verdict.outcome is not Outcome.VIOLATED or verdict.trace is None:
            return []
        steps = plural(len(verdict.trace), "step")
        return [cls._made(as_sentence(f"{change}, {verdict.property} is violated in only {steps}"), None)]

    @classmethod
    def of_replay(cls, form: ReplayForm, replay: Callable[[], bool | None], **parts: object) -> list[TrialResult]:
        """Run a replay, and state its result if it ends as ``form`` says."""
        if not isinstance(form, ReplayForm):
            raise TypeError("the result of a replay needs a form")
        return [cls._made(as_sentence(form.value.format(**parts)), form)] if replay() is True else []
