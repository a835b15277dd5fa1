"""The two searches of a model whose clocks drift, and what carries over from each."""

from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Cause, Deadline, GaveUp, interruptible
from conclave.base.errors import UsageError
from conclave.checking import budgets
from conclave.checking.asking.follow_up import GRACE_SECONDS, Ask, follow_up, with_grace
from conclave.checking.asking.log import asking_all
from conclave.checking.asking.search import sample
from conclave.checking.asking.unknown import out_of_time, stop_with_remedy
from conclave.checking.decision import decide, has_run
from conclave.checking.dispatch import dispatch
from conclave.checking.evidence import Answer, Carries, CutShort, Doubt, WidenedByDrift
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import ClockSetting, copy_model, variant_of
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_drifting_timers
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run, Stop, Verdict

_NEEDS_A_RUN = Stop(
    Cause.UNSUPPORTED,
    "this CTL formula asks which runs exist, and durations that are widened by the drift have too many; "
    "state it with @reachable, or with eventually",
)
_NEEDS_CHANCE = Stop(
    Cause.UNSUPPORTED,
    "no violation if ties stop, but single ticks do not show that chance stops them whatever the drift; "
    "use the default engine without resolution=, or widen the range of the random timeouts",
)
_TOO_LARGE = (Cause.NOT_NEEDED, Cause.MEMORY)
_TIME_ENDED = "durations that are widened by the drift give no proof, and the search for a real run"

Confirm = Callable[[Verdict], Verdict | None]
"""Returns the verdict with a real run, if there is one like the given."""


def with_clocks(model: Model, clocks: ClockSetting | None) -> Model:
    """Return a copy with this setting of its clocks."""
    return copy_model(model, variant=replace(variant_of(model), clocks=clocks))


def proofs_of(request: Request, widened: Run, border: Stop) -> Run:
    """Return what a result of widened durations says about real clocks. Each run becomes the unknown ``border``."""
    has_ties = any(rule.is_clocked_tie for rule in widened.model.rules)
    existential = {
        prop.name: _NEEDS_A_RUN if is_ctl(formula) else _NEEDS_CHANCE
        for prop, formula in request.selection.temporal
        if has_ties or is_ctl(formula)
    }
    carried = decide(widened, [WidenedByDrift(border, existential)])
    return replace(carried, model=with_clocks(widened.model, None), parameters=shown_parameters(request.model))


class DriftSearches:
    """Checks ``model``, a copy with widened durations, and then looks for real runs.

    check: takes a request to its final verdicts.
    result: what is known about real clocks.
    """

    def __init__(self, request: Request, engine: str, check: Ask, model: Model, border: Stop) -> None:
        self._request = request
        self._check = check
        self._after_ctrl_c: Deadline | None = None
        """The time for confirming all runs that an interrupted search has found."""
        quiet = request.about(model).with_listener(on_verdict=None, on_easier_answer=None, on_progress=self._report)
        self._widened = check(quiet.revising_partial_results(lambda run: proofs_of(request, run, border)), engine)
        self.result = proofs_of(request, self._widened, border)

    def _report(self, progress: Progress) -> None:
        self._request.report_progress(replace(progress, violated=()))

    @property
    def suspects(self) -> list[Verdict]:
        """The runs of widened durations, for the properties that are still undecided."""
        undecided = {verdict.property for verdict in self.result.verdicts if not verdict.is_final}
        found = self._widened.with_traces
        if has_drifting_timers(self._request.model):  # the interpreter cannot follow a path of widened phases
            found += [v for v in self._widened.verdicts if v.cause is Cause.INCONCLUSIVE and v.trace is None]
        return [verdict for verdict in found if verdict.property in undecided]

    def accept(self, verdict: Verdict | None) -> None:
        """Take over a verdict with a real run."""
        if verdict is None:
            return
        shown = replace(verdict, is_shortest=False)  # other rates may have a shorter run
        self.result = decide(self.result, [Answer(shown, Carries.RUNS | Carries.DOUBTS)])

    def accept_if_confirmed(self, verdict: Verdict, confirm: Confirm) -> None:
        """Take over the real run that ``confirm`` makes of a verdict, unless the time ends or the user interrupts."""
        deadline = self._request.deadline
        if self.result.interrupted and self._after_ctrl_c is None:
            self._after_ctrl_c = Deadline(GRACE_SECONDS)
        try:
            with interruptible(self._after_ctrl_c or with_grace(deadline)):
                self.accept(confirm(verdict))
        except GaveUp as problem:
            self.result = decide(self.result, [CutShort(deadline.is_ctrl_c(problem))])

    def refute(self, models: Iterable[Model], confirm: Confirm) -> None:
        """Search copies with fixed rates. Each gets a short search before any gets a long one."""
        for max_states in budgets.FIXED_RATES_STATES:
            limit = min(filter(None, [max_states, self._request.tactics.max_states]), default=None)
            models = [*self._unfinished(models, confirm, limit)]
        if (stop := self._stop(has_unfinished=bool(models))) is not None and self.suspects:
            names = [verdict.property for verdict in self.suspects]
            self.result = decide(self.result, [Doubt(names, stop), CutShort(stop.cause is Cause.INTERRUPT)])

    def _stop(self, has_unfinished: bool = False) -> Stop | None:
        if self.result.interrupted:
            return stop_with_remedy(Cause.INTERRUPT, f"{_TIME_ENDED} was interrupted")
        if self._request.deadline.is_over:
            return out_of_time(self._request.deadline)
        return (
            Stop(Cause.INCONCLUSIVE, f"{_TIME_ENDED} has too many states; try fewer nodes") if has_unfinished else None
        )

    def _unfinished(self, models: Iterable[Model], confirm: Confirm, max_states: int | None) -> Iterator[Model]:
        """Search the copies while a property is undecided, and yield those with more states."""
        for model in models if self.suspects else ():
            if self._stop() is not None:
                return
            question = self._question(model, max_states)
            with asking_all("fixed rates"):
                found = self._check(question, EXPLORER)
                self._take(found, confirm)
                is_unfinished = any(v.cause in _TOO_LARGE for v in found.verdicts if v.property in question.properties)
                if is_unfinished and self.suspects and not found.is_complete and self._stop() is None:
                    self._take(sample(dispatch, self._question(model, None)), confirm)
                    yield model
            if not self.suspects:
                return

    def _question(self, model: Model, max_states: int | None) -> Request:
        suspects = self.suspects
        stall = max((variant_of(v.trace.model).extra_stall for v in suspects if v.trace is not None), default=0)
        sizes = size_overrides(self._widened.model)
        with suppress(UsageError):
            copy = copy_model(model, sizes=sizes, variant=replace(variant_of(model), extra_stall=stall))
            model = model if timing_of(copy).too_long else copy
        question = follow_up(self._request, model, [verdict.property for verdict in suspects], max_states)
        if any(verdict.needs_wider_limits or verdict.widening > 1 for verdict in suspects):
            question = question.with_question(wider=self._request.question.wider).with_tactics(
                widening_seconds=self._request.tactics.widening_seconds
            )
        return question.with_question(is_follow_up=False).with_listener(on_progress=self._report)

    def _take(self, found: Run, confirm: Confirm) -> None:
        if found.interrupted:
            self.result = decide(self.result, [CutShort(True)])
        names = {verdict.property for verdict in self.suspects}
        doubted = {verdict.property for verdict in self.suspects if not has_run(verdict)}
        for verdict in found.with_traces:
            if verdict.property in (names if has_run(verdict) else doubted):
                self.accept_if_confirmed(verdict, confirm)

    @property
    def lacks_failover(self) -> bool:
        return self._widened.failover is not None and self.result.failover is None

    def confirm_failover(self, model: Model) -> None:
        """Take the time without a leader from a copy whose runs are real, if widened durations give no upper bound."""
        for proof in self._widened.verdicts:
            if proof.failover is None or not self.result.verdict(proof.property).is_proof or self._stop() is not None:
                continue
            question = follow_up(self._request, model, [proof.property], budgets.FIXED_RATES_STATES[0])
            with asking_all("fixed rates"):
                real = self._check(question.with_question(is_follow_up=False), EXPLORER).failover
            if real is not None and not real.is_upper_bound:
                known = self.result.verdict(proof.property)
                failover = real if real.time is None else replace(real, is_exact=False)
                self.result = self.result.with_proof(replace(known, failover=failover))
