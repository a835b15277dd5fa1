"""Answers for all values of the growing numbers, by a search with saturated gaps (``semantics/interpreter/gaps.py``).

A proof about all runs carries over to the real numbers, and a run counts once it has replayed with them. A spurious run
doubles the limit of the gaps. What stays open, such as a claim that some run exists, gets the answer within a bound.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake
from conclave.engines.search.search import NoConcreteRun
from conclave.language.data.lifted_bounds import (
    FIRST_BOUND,
    gap_limit,
    is_lifted,
    replaces_bounds,
    with_gap_limit,
)
from conclave.language.data.sizes import INT_SIZE, resized, size_overrides
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.formulas.formula import is_ctl
from conclave.language.model import Model
from conclave.questions.follow_up import Ask
from conclave.questions.search_sequence import SearchSequence, StandInSearch, may_be_vacuous
from conclave.questions.sizes.affordable import affordable, is_unaffordable
from conclave.questions.sizes.growing_numbers import MAX_ROOM, WIDE_INT, GrowingNumbers, growing_numbers
from conclave.questions.spurious import SPURIOUS
from conclave.questions.time_method import time_method
from conclave.semantics.interpreter.gaps import Gaps
from conclave.semantics.interpreter.number_slots import slot_values
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.limits import ANY_SIZE
from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Run, Stop, Verdict
from conclave.semantics.traces.replay import ReplayError, replay_in
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import describe_round, join_with_and
from conclave.verdicts.claims import evidence_of
from conclave.verdicts.decision import carried, decide
from conclave.verdicts.evidence import REPLAYED, Carries, Doubt, Relation, StandIn

Sized = Callable[[Request, Callable[[Request], Run] | None], Run]
"""Repeats a search, by default the explorer's, until the open sizes suffice."""

_WITNESS_BOUNDS = (2, 8)
"""Most elections are over by then."""
_DOUBLINGS = 2
"""Each multiplies the states, and a run that is still spurious then mostly stays so."""
_SMALL_COUNT = 16
"""Room for an exponent or a count of nodes, which still compiles fast."""
_LONGEST_COUNT = 256
"""A number that exceeds this is taken for a duration, and not for a count of nodes or attempts."""
_REAL_BITS = (16, 12, 10)
"""For the numbers of a replayed run. A message with several of them fits only with fewer bits."""
_INEXACT = Stop(Cause.UNBOUNDED, "no violation with saturated gaps, but these may add runs", Safeguard.INEXACT_GAPS)

SATURATED_GAPS = StandIn(
    Relation.OVER_APPROXIMATION,
    confirms=REPLAYED,
    explain=lambda verdict, missing: _INEXACT if verdict.is_proof else SPURIOUS,
    is_exact=lambda found: found.is_complete and not found.is_inexact,
)
"""The explorer replays each run with real numbers."""
WITHIN_BOUND = StandIn(Relation.UNDER_APPROXIMATION, names_limit=True)


class CannotSaturate(Exception):
    """No number qualifies, or another one grows, too."""


def check_saturated(request: Request, sized: Sized, ask: Ask) -> Run:
    """The model is saturated. Raises ``CannotSaturate``."""
    return _Saturation(request, sized, ask).check()


class _Saturation:
    """The searches for one request."""

    _numbers: GrowingNumbers

    def __init__(self, request: Request, sized: Sized, ask: Ask) -> None:
        self._request = request
        self._sized = sized
        self._ask = ask
        self._sequence = SearchSequence(request)
        self._gaps = SATURATED_GAPS
        if request.question.is_follow_up:  # the first question has shown what is vacuous
            self._gaps = replace(SATURATED_GAPS, confirms=REPLAYED | Carries.NON_VACUITY)

    def check(self) -> Run:
        sequence = self._sequence
        sequence.run_all([StandInSearch(self._gaps, self._search_gaps)])
        names = join_with_and(self._numbers.names)
        with suppress(CannotSaturate):
            sequence.run_all(self._sharper_gaps())
        result = sequence.run_all(self._bounds())
        note = DetailNote(f"{names}: searched for all values, by their order and the gaps between them")
        return decide(result, [Doubt(sequence.wanted(may_be_vacuous), sequence.stop or _INEXACT), note])

    def _sharper_gaps(self) -> Iterator[StandInSearch]:
        for _ in range(_DOUBLINGS):
            if any(map(_is_spurious, self._last_verdicts())):
                yield StandInSearch(self._gaps, self._search_doubled, _is_spurious)
        if self._request.policy.prefers_zones is None and not time_method(self._request).is_by_zones:
            yield StandInSearch(self._gaps, self._search_zones, lambda one: _is_inexact(one) or _needs_chance(one))

    def _bounds(self) -> Iterator[StandInSearch]:
        """Only a real run shows that a property is put to the test. In a copy, the model's own bounds do the rest."""
        for bound in _WITNESS_BOUNDS:
            yield StandInSearch(WITHIN_BOUND, partial(self._search_witnesses, bound), may_be_vacuous)
        if not replaces_bounds(self._sequence.result.model):
            search = partial(self._search_bounded, FIRST_BOUND)
            yield StandInSearch(
                WITHIN_BOUND, search, lambda one: _is_inexact(one) or one.may_be_vacuous, has_last_word=True
            )
            yield StandInSearch(
                WITHIN_BOUND, partial(search, may_hide_loop=True), _has_saturated_run, has_last_word=True
            )

    def _last_verdicts(self) -> Iterator[Verdict]:
        found = self._sequence.results[-1]
        return (carried(evidence_of(self._gaps.as_searched(found), self._request, one)) for one in found.verdicts)

    def _limited(self, request: Request, model: Model) -> Request:
        first = self._sequence.result.figures
        states = max(budgets.SATURATION_STATES, 0 if first is None else budgets.SATURATION_FACTOR * first.states)
        return request.about(model).with_tactics(max_states=request.tactics.max_states or states)

    def _search_gaps(self, request: Request) -> Run:
        return self._sized(request, self._search_with_room)

    def _search_doubled(self, request: Request) -> Run:
        model = self._sequence.results[-1].model
        return self._search_gaps(self._limited(request, with_gap_limit(model, 2 * gap_limit(model))))

    def _search_zones(self, request: Request) -> Run | None:
        question = self._limited(request, self._sequence.result.model).with_policy(prefers_zones=True)
        return self._search_gaps(question) if time_method(question).is_by_zones else None

    def _search_witnesses(self, bound: int, request: Request) -> Run:
        return self._search_bounded(bound, self._limited(request, request.model))

    def _search_bounded(self, bound: int, request: Request, may_hide_loop: bool = False) -> Run:
        """Search within a bound. ``may_hide_loop``: a saturated run violates the properties, so a real one may."""
        model = self._sequence.result.model
        bound = max(bound, *(numbers.anchor + 2 * numbers.increase for numbers in self._numbers.classes))
        variant = variant_of(model).with_bounds(dict.fromkeys(self._numbers.names, bound))
        variant = replace(variant, has_known_progress=not may_hide_loop)
        room = max(size_overrides(model)[INT_SIZE], 2 * bound)
        bounded = copy_model(model, sizes={INT_SIZE: room}, variant=variant)
        return self._sized(request.about(bounded).with_tactics(ends_growth=False), None)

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
            model = copy_model(request.model, sizes={**numbers.own_sizes, INT_SIZE: room}, variant=variant)
            if room > max(WIDE_INT, sizes.get(INT_SIZE, 0)):  # the analysis must be as wide
                return self._search_with_room(request.about(model))
            gaps = Gaps(with_real_numbers(model, room), numbers.classes, limit)
            with suppress(NoConcreteRun, ReplayError):  # the real numbers do not have a model error of the search
                question = request.about(model).with_tactics(gaps=gaps)
                counts_far = numbers.has_other_counter and room > WIDE_INT
                found = _search(affordable(question) if counts_far else question, numbers, self._ask)
                if counts_far and is_unaffordable(found):
                    raise CannotSaturate
                return found
            # A spurious run to an overflow does not tell whose it is.
            tight = [name for name, size in numbers.own_sizes.items() if size < _SMALL_COUNT]
            if tight and not (gaps.lacks_room or gaps.has_too_many_choices):
                with suppress(ModelMistake):  # a message has only so many bits
                    return self._search_with_room(request.about(resized(model, dict.fromkeys(tight, _SMALL_COUNT))))
            may_fit = room < WIDE_INT and (gaps.lacks_room or may_be_other_number)
            if gaps.has_too_many_choices or not (may_fit or room <= numbers.ceiling):
                break
            may_be_other_number &= bool(gaps.lacks_room)
            room = _next_room(model, room, 0 if gaps.lacks_room else numbers.ceiling)
        raise CannotSaturate


def _next_room(model: Model, room: int, ceiling: int) -> int:
    """Jump to the ceiling of a duration, since each step up to it would cost a search."""
    if room >= _LONGEST_COUNT and ceiling > 4 * room:
        with suppress(CannotSaturate):  # a message has only so many bits
            with_real_numbers(model, 1 << ceiling.bit_length())
            return 1 << ceiling.bit_length()
    return 4 * room


def _is_spurious(verdict: Verdict) -> bool:
    return Safeguard.SPURIOUS_RUN in verdict.safeguards


def _needs_chance(verdict: Verdict) -> bool:
    return Safeguard.UNCLEAR_CHANCE in verdict.safeguards


def _has_saturated_run(verdict: Verdict) -> bool:
    """Return whether a saturated run violates the property, although it refutes nothing."""
    return _is_spurious(verdict) or _needs_chance(verdict)


def _is_inexact(verdict: Verdict) -> bool:
    return Safeguard.INEXACT_GAPS in verdict.safeguards


def with_real_numbers(model: Model, room: int) -> Model:
    for bits in _REAL_BITS:
        with suppress(ModelMistake):  # a message has only so many bits
            size = max(1 << bits, 2 * room)
            variant = replace(variant_of(model), lifted_room=size)
            return copy_model(model, sizes={INT_SIZE: size}, variant=variant)
    raise CannotSaturate


def _search(request: Request, numbers: GrowingNumbers, ask: Ask) -> Run:
    assert request.tactics.gaps is not None
    gaps = request.tactics.gaps

    def for_real_numbers(found: Run) -> Run:
        verdicts = tuple(with_real_runs(_unless_blurred(request, numbers, verdict)) for verdict in found.verdicts)
        if found.starvation is not None:
            stands = found.starvation.is_proof and not numbers.blurs_fairness
            found = replace(found, starvation=with_real_runs(found.starvation) if stands else None)
        return replace(found, model=request.model, verdicts=verdicts, is_inexact=bool(gaps.has_choice))

    def report(verdict: Verdict) -> None:
        if request.listener.on_verdict is not None and verdict.is_final:
            request.listener.on_verdict(with_real_runs(verdict))

    def report_partial(found: Run) -> None:
        if request.listener.on_partial_result is not None:
            request.listener.on_partial_result(for_real_numbers(found))

    on_verdict = None if request.listener.on_verdict is None else report
    return for_real_numbers(
        ask(request.with_listener(on_verdict=on_verdict, on_partial_result=report_partial), EXPLORER)
    )


def _unless_blurred(request: Request, numbers: GrowingNumbers, verdict: Verdict) -> Verdict:
    """Withdraw a proof about fair runs if a fair run may become unfair by saturation."""
    about_fair_runs = {prop.name for prop, formula in request.selection.temporal if not is_ctl(formula)}
    if numbers.blurs_fairness and verdict.is_proof and verdict.property in about_fair_runs:
        return verdict.as_unknown(_INEXACT)
    return verdict


def with_real_runs(verdict: Verdict) -> Verdict:
    if verdict.failover is not None and verdict.failover.trace is not None:
        verdict = verdict.revise_proof(failover=replace(verdict.failover, trace=_in_own_model(verdict.failover.trace)))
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
