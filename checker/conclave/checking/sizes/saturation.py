"""Answers for all values of the growing numbers, by a search with saturated gaps (``semantics/interpreter/gaps.py``).

A proof about all runs carries over to the real numbers, and a run counts once it has replayed with them. A spurious run
doubles the limit of the gaps. What stays open, such as a claim that some run exists, gets the answer within a bound.
"""

from collections.abc import Callable, Collection
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake
from conclave.checking import budgets
from conclave.checking.asking.log import call_engine
from conclave.checking.asking.spurious import SPURIOUS
from conclave.checking.sizes.affordable import affordable, is_unaffordable
from conclave.checking.sizes.growing_numbers import MAX_ROOM, WIDE_INT, GrowingNumbers, growing_numbers
from conclave.checking.time_method import time_method
from conclave.engines.search.search import NoConcreteRun
from conclave.language.data.lifted_bounds import (
    FIRST_BOUND,
    gap_limit,
    is_lifted,
    replaces_bounds,
    with_gap_limit,
)
from conclave.language.data.sizes import INT_SIZE, size_overrides
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.gaps import Gaps
from conclave.semantics.interpreter.number_slots import slot_values
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.limits import ANY_SIZE
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Run, Stop, Verdict
from conclave.semantics.traces.random_loops import repeats_ties
from conclave.semantics.traces.replay import ReplayError, replay_in
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import describe_round, join_with_and

Sized = Callable[[Request, Callable[[Request], Run] | None], Run]
"""Repeats a search, by default the explorer's, until the open sizes suffice."""

_WITNESS_BOUNDS = (2, 8)
"""Most elections are over by then."""
_DOUBLINGS = 2
_LONGEST_COUNT = 256
_REAL_BITS = (16, 12, 10)
_INEXACT = Stop(Cause.UNBOUNDED, "no violation with saturated gaps, but these may add runs", Safeguard.INEXACT_GAPS)


class CannotSaturate(Exception):
    """No number qualifies, or another one grows, too."""


def check_saturated(request: Request, sized: Sized) -> Run:
    """The model is saturated. Raises ``CannotSaturate``."""
    return _Saturation(request, sized).check()


class _Saturation:
    """Each stage revises ``_result``. Those after the first have a limit on their states."""

    _numbers: GrowingNumbers

    def __init__(self, request: Request, sized: Sized) -> None:
        self._request = request
        self._sized = sized
        self._result = sized(request, self._search_with_room)
        states = 0 if self._result.figures is None else self._result.figures.states
        self._limited = request.with_tactics(
            max_states=request.tactics.max_states or max(budgets.SATURATION_STATES, 4 * states)
        )

    def check(self) -> Run:
        names = join_with_and(self._numbers.names)
        with suppress(CannotSaturate):
            self._double_gaps()
            self._ask_zones()
        self._answer_within_bounds()
        note = DetailNote(f"{names}: searched for all values, by their order and the gaps between them")
        return replace(self._result, notes=(*self._result.notes, note))

    def _take(self, found: Run, names: Collection[str]) -> None:
        result = self._result
        verdicts = (found.verdict(v.property) if v.property in names else v for v in result.verdicts)
        self._result = replace(result, verdicts=tuple(verdicts), interrupted=result.interrupted or found.interrupted)

    def _ask_again(self, question: Request) -> Run:
        found = self._sized(question, self._search_with_room)
        self._take(found, [name for name in question.properties if found.verdict(name).is_final])
        return found

    def _double_gaps(self) -> None:
        found = self._result
        for _ in range(_DOUBLINGS):
            if (spurious := _having(found, Safeguard.SPURIOUS_RUN)) and not found.interrupted:
                model = with_gap_limit(found.model, 2 * gap_limit(found.model))
                found = self._ask_again(_about(self._limited, model, spurious))

    def _ask_zones(self) -> None:
        inexact = _having(self._result, Safeguard.INEXACT_GAPS)
        question = _about(self._limited, self._result.model, inexact).with_policy(prefers_zones=True)
        may_change = self._request.policy.prefers_zones is None and not time_method(self._request).is_by_zones
        if inexact and may_change and not self._result.interrupted and time_method(question).is_by_zones:
            self._ask_again(question)

    def _answer_within_bounds(self) -> None:
        """Only a real run shows that a property is put to the test. In a copy, the model's own bounds do the rest."""
        result = self._result
        untested = []
        if result.is_inexact and not self._request.question.is_follow_up:
            tested = (v.property for v in result.verdicts if v.is_proof and not v.vacuous)
            untested = [name for name in tested if name != NO_MODEL_ERROR.name]
        for bound in _WITNESS_BOUNDS:
            if untested and not self._result.interrupted:
                untested = _untested(self._bounded(self._limited, bound, untested), untested)

        if replaces_bounds(result.model) or self._result.interrupted:
            verdicts = tuple(v.as_unknown(_INEXACT) if v.property in untested else v for v in result.verdicts)
            self._result = replace(self._result, verdicts=verdicts)
            return

        inexact = _having(result, Safeguard.INEXACT_GAPS)
        if inexact or untested:
            found = self._bounded(self._request, FIRST_BOUND, inexact + untested)
            self._take(found, inexact + _untested(found, untested))
        spurious = _having(result, Safeguard.SPURIOUS_RUN)
        if spurious and not self._result.interrupted:
            self._take(self._bounded(self._request, FIRST_BOUND, spurious, may_hide_loop=True), spurious)

    def _bounded(self, request: Request, bound: int, properties: Collection[str], may_hide_loop: bool = False) -> Run:
        """Search within a bound. ``may_hide_loop``: a saturated run violates the properties, so a real one may."""
        model = self._result.model
        bound = max(bound, *(numbers.anchor + 2 * numbers.increase for numbers in self._numbers.classes))
        variant = variant_of(model).with_bounds(dict.fromkeys(self._numbers.names, bound))
        variant = replace(variant, has_known_progress=not may_hide_loop)
        room = max(size_overrides(model)[INT_SIZE], 2 * bound)
        bounded = copy_model(model, sizes={INT_SIZE: room}, variant=variant)
        found = self._sized(_about(request, bounded, properties).with_tactics(ends_growth=False), None)
        self._take(found, ())
        return found

    def _search_with_room(self, request: Request) -> Run:
        numbers = growing_numbers(request)
        if numbers is None:
            raise CannotSaturate
        self._numbers = numbers
        sizes = size_overrides(request.model)
        limit = max(gap_limit(request.model), *(one.reach + 1 for one in numbers.classes))
        room = max(sizes.get(INT_SIZE, 0), 1 << (numbers.largest + 4 * limit).bit_length())
        may_be_other_number = True
        while room <= MAX_ROOM:
            variant = replace(variant_of(request.model), gap_limit=limit)
            model = copy_model(request.model, sizes={INT_SIZE: room}, variant=variant)
            if room > max(WIDE_INT, sizes.get(INT_SIZE, 0)):  # the analysis must be as wide
                return self._search_with_room(request.about(model))
            gaps = Gaps(_with_real_numbers(model, room), numbers.classes, limit)
            with suppress(NoConcreteRun, ReplayError):  # the real numbers do not have a model error of the search
                question = request.about(model).with_tactics(gaps=gaps)
                counts_far = numbers.has_other_counter and room > WIDE_INT
                found = _search(affordable(question) if counts_far else question, numbers)
                if counts_far and is_unaffordable(found):
                    raise CannotSaturate
                return found
            may_fit = room < WIDE_INT and (gaps.lacks_room or may_be_other_number)
            if gaps.has_too_many_choices or not (may_fit or room <= numbers.ceiling):
                break
            may_be_other_number &= bool(gaps.lacks_room)
            room = _next_room(model, room, 0 if gaps.lacks_room else numbers.ceiling)
        raise CannotSaturate


def _next_room(model: Model, room: int, ceiling: int) -> int:
    """Another number that exceeds this much is a duration. Each step up to its ceiling would cost a search."""
    if room >= _LONGEST_COUNT and ceiling > 4 * room:
        with suppress(CannotSaturate):  # a message has only so many bits
            _with_real_numbers(model, 1 << ceiling.bit_length())
            return 1 << ceiling.bit_length()
    return 4 * room


def _untested(bounded: Run, names: Collection[str]) -> list[str]:
    return [verdict.property for verdict in map(bounded.verdict, names) if verdict.vacuous or not verdict.is_proof]


def _having(found: Run, safeguard: Safeguard) -> list[str]:
    return [verdict.property for verdict in found.verdicts if safeguard in verdict.safeguards]


def _about(request: Request, model: Model, names: Collection[str]) -> Request:
    return request.about(model).for_properties(tuple(names)).withholding_verdicts()


def _with_real_numbers(model: Model, room: int) -> Model:
    for bits in _REAL_BITS:
        with suppress(ModelMistake):  # a message has only so many bits
            size = max(1 << bits, 2 * room)
            variant = replace(variant_of(model), lifted_room=size)
            return copy_model(model, sizes={INT_SIZE: size}, variant=variant)
    raise CannotSaturate


def _search(request: Request, numbers: GrowingNumbers) -> Run:
    assert request.tactics.gaps is not None
    gaps = request.tactics.gaps

    def for_real_numbers(found: Run) -> Run:
        verdicts = tuple(_with_real_runs(_carried_over(request, numbers, verdict)) for verdict in found.verdicts)
        if found.starvation is not None:
            stands = found.starvation.is_proof and not numbers.blurs_fairness
            found = replace(found, starvation=_with_real_runs(found.starvation) if stands else None)
        return replace(found, model=request.model, verdicts=verdicts, is_inexact=bool(gaps.has_choice))

    def report(verdict: Verdict) -> None:
        if request.listener.on_verdict is not None and verdict.is_final:
            request.listener.on_verdict(_with_real_runs(verdict))

    def report_partial(found: Run) -> None:
        if request.listener.on_partial_result is not None:
            request.listener.on_partial_result(for_real_numbers(found))

    on_verdict = None if request.listener.on_verdict is None else report
    return for_real_numbers(
        call_engine(request.with_listener(on_verdict=on_verdict, on_partial_result=report_partial), EXPLORER)
    )


def _carried_over(request: Request, numbers: GrowingNumbers, verdict: Verdict) -> Verdict:
    """Withdraw a verdict that needs some run to exist. Zones have more paths than runs, and never rely on one."""
    assert request.tactics.gaps is not None
    for prop, formula in request.selection.temporal:
        if prop.name != verdict.property or not verdict.is_final:
            continue
        has_ties = prop is not NO_STARVED_TIMEOUT and bool(
            timing_of(request.model).random_timeouts(request.model.rules)
        )
        needs_run = is_ctl(formula) or prop.is_almost_sure
        if not verdict.is_proof:
            if request.tactics.gaps.has_choice and (
                needs_run or (verdict.trace is not None and repeats_ties(verdict.trace))
            ):
                return verdict.as_unknown(SPURIOUS, keeps_trace=False)
        elif (numbers.blurs_fairness and not is_ctl(formula)) or (
            request.tactics.gaps.has_choice and (needs_run or has_ties) and verdict.extent.unit != "zone"
        ):
            return verdict.as_unknown(_INEXACT)
    return verdict


def _with_real_runs(verdict: Verdict) -> Verdict:
    if verdict.failover is not None and verdict.failover.trace is not None:
        verdict = replace(verdict, failover=replace(verdict.failover, trace=_in_own_model(verdict.failover.trace)))
    if verdict.trace is None or verdict.overflow is not None:
        return verdict
    trace = _in_own_model(verdict.trace)
    return replace(verdict, trace=trace, beyond=ANY_SIZE if is_lifted(trace.model) else "")


def _in_own_model(trace: Trace) -> Trace:
    """Only a loop whose numbers grow needs the lifted copy."""
    real = trace.model
    if trace.loop_start is not None and (
        growth := describe_round(real, trace.states[trace.loop_start], trace.states[-1])
    ):
        return replace(trace, remark=f"Each time round, {growth}. {trace.remark}".strip())
    highest = max((value for state in trace.states for _, value in slot_values(real, state)), default=0)
    variant = replace(variant_of(real), lifted_room=None)
    own = copy_model(real, sizes={INT_SIZE: 4 << highest.bit_length()}, variant=variant)
    return replay_in(own, trace)
