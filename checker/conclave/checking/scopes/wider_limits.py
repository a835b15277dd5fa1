"""The one loop that widens all artificial limits together: the horizon, the default stall, offsets and suspends.

Each stage is a whole check of a wider model, so its proofs are true of the scope that they name. It may refute a
property with a run that replays, prove it, or widen the scope of its ◐. A stage that does not end changes nothing,
unless the user has demanded it with ``--wider``.
"""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from typing import Any

from conclave.base import budgets
from conclave.base.deadline import Cause, Deadline, GaveUp, interruptible, time_limit
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.text import Text
from conclave.base.work import Allowance, spending
from conclave.checking.sizing import guess_sizes_for_widening
from conclave.language.data.lifted_bounds import ceilings_of, ignores_bounds, is_widened, lifted_lines
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.questions.follow_up import Ask, follow_up, widening_work
from conclave.questions.search import Check
from conclave.questions.unknown import all_unknown, remedy_for, stop_with_remedy
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.checker import Checker
from conclave.semantics.requests.questions import has_default_stall, longest_stall, with_longer_stall
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.widening import FACTORS
from conclave.semantics.results.assumptions import AssumptionKind, gained
from conclave.semantics.results.cutoffs import HORIZON_KINDS, CutoffKind, describe_cutoffs
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.limits import describe_bounds
from conclave.semantics.results.missing_run import may_lack_run
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.verdicts.cutoffs import cutoffs_of
from conclave.verdicts.decision import decide, has_run
from conclave.verdicts.evidence import Carries, CutShort, Doubt, Evidence, Ran, RelatedAnswer, Widened
from conclave.workers.log import asking_all


def wider_limits(check: Check, run_check: Ask) -> Iterator[Evidence]:
    """``run_check`` takes a request to its final verdicts."""
    if check.request.question.wider > 1:
        return _Widening(check, run_check).as_demanded()
    return _Widening(check, run_check).within_budget()


class _Widening:
    def __init__(self, check: Check, run_check: Ask) -> None:
        self._request = check.request.about(check.result.model)
        self._engine = check.engine
        self._run_check = run_check
        self._first = check.result
        self._last_parameters: dict[str, Any] = {}

    def within_budget(self) -> Iterator[Evidence]:
        request = self._request
        result = self._first
        if request.policy.is_bounded or result.interrupted or result.lacked_resources:
            return
        if _cost(result) > budgets.WIDENED_STATES_PER_SECOND * widening_work(request):
            return

        allowance = Allowance(widening_work(request), "the search with wider limits")
        names = [verdict.property for verdict in result.verdicts if self._is_open(verdict)]
        stage_seconds = 0.0
        for factor in FACTORS:
            # Each stage takes more work than the last.
            is_hopeless = allowance.remaining <= stage_seconds or allowance.is_spent() or request.deadline.is_over
            if request.selection.names.isdisjoint(names) or is_hopeless:
                return
            spent_before = allowance.spent
            with spending(allowance, request.deadline.remaining) as deadline:
                found = self._stage(factor, names, deadline)
            stage_seconds = allowance.spent - spent_before
            if found is None:
                return

            evidence = [*self._refutations(found, names, factor)]
            evidence += self._wider_proofs(result, found, names, factor)
            if found.interrupted or request.deadline.is_over:
                evidence.append(CutShort(found.interrupted))
            yield from evidence
            result = decide(result, evidence)
            names = [] if result.interrupted else [name for name in names if self._is_open(found.verdict(name))]

    def as_demanded(self) -> Iterator[Evidence]:
        factor = self._request.question.wider
        names = [v.property for v in self._first.verdicts if self._is_open(v) or _is_open_at_horizon(v)]
        if not names:
            return
        found = None if self._first.interrupted else self._stage(factor, names, self._request.deadline)
        if found is None:
            cause = Cause.INTERRUPT if self._first.interrupted else Cause.HORIZON
            problem = "interrupted" if self._first.interrupted else "the model has no room for them; widen its bounds"
            yield from (self._unmet(name, Stop(cause, problem)) for name in names)
            return

        refutations = [*self._refutations(found, names, factor)]
        for name in names:
            stop = _why_no_proof(self._request, found, name)
            yield Widened(found.verdict(name), factor, is_demanded=True) if stop is None else self._unmet(name, stop)
        yield from refutations
        if found.is_complete:
            yield Ran(found)
        if found.interrupted or found.lacked_resources:
            yield CutShort(found.interrupted)

    def _is_open(self, verdict: Verdict) -> bool:
        if may_lack_run(verdict):
            lacks_times = self._lacks(verdict, CutoffKind.OFFSETS) or self._lacks(verdict, CutoffKind.SUSPENDS)
            return has_default_stall(self._first.model) or lacks_times
        return verdict.is_narrow

    def _lacks(self, verdict: Verdict, kind: CutoffKind) -> bool:
        return any(cutoff.kind is kind for cutoff in cutoffs_of(self._first, verdict))

    def _unmet(self, name: str, stop: Stop) -> Doubt:
        if stop.safeguard is Safeguard.MISSING_RUN:  # its reason names the wider limits
            return Doubt([name], stop)
        known = self._first.verdict(name).bounded_by
        so_far = f"no violation {describe_cutoffs(known)}, but " if known else ""
        reason = Text(f"{so_far}no answer with limits {self._request.question.wider} times as wide: ", stop.reason)
        return Doubt([name], Stop(stop.cause, reason))

    # One stage.

    def _stage(self, factor: int, names: list[str], deadline: Deadline) -> Run | None:
        """Return None if there is no wider model that the compiler accepts."""
        request = self._request
        is_demanded = request.question.wider > 1
        # A search ends at the last violation unless it is asked about model errors, which it reports in any case.
        asked = [name for name in names if name != NO_MODEL_ERROR.name or name in request.selection.names]
        # Other engines would join the explorer only after the budget has ended.
        engine = EXPLORER if self._engine == AUTO and not is_demanded else self._engine

        has_rules = Traits.of(self._first.model).has_editable_rules
        try:
            models = self._wider_models(names, factor) if has_rules else self._wider_subject(factor, deadline)
        except GaveUp as problem:
            return all_unknown(request, engine, stop_with_remedy(problem.cause, problem))

        for model in models:
            if has_rules and model.parameters == self._last_parameters:  # no further offsets are affordable
                return None
            self._last_parameters = model.parameters
            question = (
                follow_up(request, model, asked or names)
                .with_question(least_early_timeouts=request.question.wider)
                .until(deadline)
                .with_options(request.options if is_demanded else {})
                .with_tactics(history=request.tactics.history.for_further_search())
                .with_listener(on_progress=request.listener.on_progress)
            )
            with suppress(ModelMistake, UsageError), asking_all(f"limits × {factor}"):
                return self._run_check(question, engine)
        return None

    def _wider_subject(self, factor: int, deadline: Deadline) -> Iterable[Model]:
        """Binding actors or programs executes their code, so it counts against the budget."""
        with suppress(ModelMistake, UsageError), time_limit(deadline), interruptible(deadline):
            return filter(None, [Checker.of(self._first.model).widened(self._first, factor)])
        return ()

    def _wider_models(self, names: list[str], factor: int) -> Iterator[Model]:
        first = self._first
        model = first.model
        copies = iter([model])
        # A longer stall needs more room, too.
        if model.counting or first.counted is not None or any(verdict.horizon for verdict in first.verdicts):
            from conclave.checking.beyond.widening import widened_copies

            copies = widened_copies(self._request, first, names, factor)
        if any(self._lacks(first.verdict(name), CutoffKind.OFFSETS) for name in names):
            from conclave.verdicts.offsets import with_more_offsets

            copies = (with_more_offsets(copy, factor, is_demanded=self._request.question.wider > 1) for copy in copies)
        if any(self._lacks(first.verdict(name), CutoffKind.SUSPENDS) for name in names):
            copies = self._with_more_lengths(copies, factor)
        extra_stall = (factor - 1) * longest_stall(model) if has_default_stall(model) else 0
        for copy in copies:
            with suppress(ModelMistake):  # the stall may have too many ticks
                wider = with_longer_stall(copy, extra_stall) if extra_stall else copy
                yield guess_sizes_for_widening(wider, model, factor)

    def _with_more_lengths(self, copies: Iterable[Model], factor: int) -> Iterator[Model]:
        from conclave.verdicts.suspend_lengths import with_more_lengths

        for copy in copies:
            with suppress(UsageError):  # the longest may have too many ticks
                yield with_more_lengths(copy, factor, is_demanded=self._request.question.wider > 1)

    def _wider_proofs(self, result: Run, found: Run, names: list[str], factor: int) -> Iterator[Evidence]:
        if result.costs or result.chances:  # these figures are about the first limits
            return
        proved = [name for name in names if _why_no_proof(self._request, found, name) is None]
        wider = [found.verdict(name) for name in proved if _covers(found.verdict(name), result.verdict(name))]
        yield from (Widened(proof, factor) for proof in wider)
        if wider and found.is_complete:
            yield Ran(found)

    def _refutations(self, found: Run, names: list[str], factor: int) -> Iterator[Evidence]:
        """The sizes that a model declares were chosen for its own limits, so an overflow refutes nothing."""
        for verdict in found.verdicts:
            is_asked = verdict.property in names or verdict.outcome is Outcome.MODEL_ERROR
            if is_asked and has_run(verdict) and verdict.overflow is None:
                try:
                    with interruptible(self._request.deadline):
                        confirmed = self._confirmed(found, verdict)
                except GaveUp as problem:
                    yield CutShort(problem.cause is Cause.INTERRUPT)
                    return
                if confirmed is not None:
                    wider = confirmed.revise_search(is_shortest=False, widening=factor, needs_wider_limits=True)
                    yield RelatedAnswer(wider, Carries.RUNS)

    def _confirmed(self, found: Run, verdict: Verdict) -> Verdict | None:
        """Return the verdict with a run of the user's model. One beyond a ``within`` may turn out to be spurious."""
        copy = found.model
        has_rules = Traits.of(copy).has_editable_rules
        if has_rules and not is_widened(copy):  # only its stall, its offsets and its suspends differ
            return verdict
        if has_rules:
            from conclave.refuting.saved.replaying import replay_of_copy

            replayed = replay_of_copy(self._first, found, verdict)
            if replayed is not None or ignores_bounds(copy) or ceilings_of(copy) or lifted_lines(copy):
                return replayed

        # No single run shows a dead end or a trap, but this copy has only real runs.
        limits = dict.fromkeys(limit for first in self._first.verdicts for limit in first.limits)
        return replace(verdict, beyond=verdict.beyond or describe_bounds(limits))


def _is_open_at_horizon(verdict: Verdict) -> bool:
    return verdict.cause is Cause.HORIZON and bool(verdict.horizon)


def _why_no_proof(request: Request, found: Run, name: str) -> Stop | None:
    """Return None if a stage has a proof that is about the user's model."""
    verdict = found.verdict(name)
    failure = next((other for other in found.verdicts if other.outcome is Outcome.MODEL_ERROR), None)
    if failure is not None:
        return Stop(Cause.HORIZON, f"they lead to a model error: {failure.reason}")
    if may_lack_run(verdict):
        return Stop(Cause.HORIZON, verdict.reason, Safeguard.MISSING_RUN)
    if verdict.cause is not None:
        return Stop(verdict.cause, verdict.reason or remedy_for(verdict.cause))
    if not verdict.is_proof:
        return Stop(Cause.HORIZON, "it fails in a run that may rely on the number of a bound; widen that in the model")
    if is_widened(found.model):
        from conclave.checking.beyond.widening import may_end_early

        if may_end_early(request, found.model, verdict):
            return Stop(Cause.HORIZON, "a range may end with the bound; raise the bound in the model, or remove it")
    return None


def _covers(wider: Verdict, proof: Verdict) -> bool:
    """A wider model may be too large for what the first check has shown, such as any number of early timeouts."""

    def kinds(verdict: Verdict) -> set[CutoffKind]:
        return {CutoffKind.WITHIN if one.kind in HORIZON_KINDS else one.kind for one in verdict.bounded_by}

    timing = [one for one in wider.assumptions if one.kind is AssumptionKind.EARLY_TIMEOUTS]
    has_fewer_early = bool(gained(timing, [one.stored for one in proof.assumptions]))
    is_less_confirmed = proof.extent.is_confirmed and not wider.extent.is_confirmed
    return kinds(wider) <= kinds(proof) and not has_fewer_early and not is_less_confirmed and proof.certificate is None


def _cost(found: Run) -> int:
    """Return the number of states that take as long as a search."""
    figures = found.figures
    return 0 if figures is None else figures.states * (budgets.STATES_PER_ZONE if figures.has_zones else 1)
