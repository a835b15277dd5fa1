"""Finds the sizes that a model leaves open, by searching again with larger sizes after each overflow.

A search without overflow gives the same verdicts and counts as every larger size would. A search with an overflow
decides only the violations that it has found. If an ``int`` grows forever, the explorer saturates it
(``questions/sizes/saturation.py``), or else gives it a bound. One that ends too late for a search gets a bound, too.

For example, ``net = Network(Election.Node, carries=None)`` has no ``capacity=``, so its size is *open*. The first
search guesses 8 messages, say. If a step sends a ninth, it fails with an ``Overflow``, and the next search has room for
16. But if the run to that step has a *pump*, a loop that can fill the link forever, no size suffices, and whatever is
not violated stays *unknown*. Start with ``_SizeSearch.check``.
"""

from bisect import bisect_left
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from math import log2, perm

from conclave.base import budgets
from conclave.base.deadline import Cause, Deadline, GaveUp, Interrupted, OutOfTime, interruptible
from conclave.base.errors import ModelMistake
from conclave.base.stopwatch import AUDIT, COMPILATION, REDUCTIONS, WAITING, seconds_in
from conclave.base.work import is_metered
from conclave.checking.engine import call_engine
from conclave.language.data.lifted_bounds import (
    FIRST_BOUND,
    chosen_bounds,
    first_gap,
    is_lifted,
    is_saturated,
    replaces_bounds,
    with_gap_limit,
)
from conclave.language.data.loop_sizes import is_loop_size, with_whole_loops
from conclave.language.data.sizes import (
    INFINITE_SIZE,
    INITIAL_SIZE,
    INT_SIZE,
    NEGATIVE_INT_SIZE,
    Overflow,
    Size,
    SizesTooLarge,
    describe_sizes,
    open_sizes,
    resized,
    size_overrides,
)
from conclave.language.data.types import holds_instants
from conclave.language.data.variant import AS_WRITTEN, copy_model, variant_of
from conclave.language.model import Model
from conclave.language.network import Order, fifo_networks
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.timing import timing_of
from conclave.questions.ledger import report_finding
from conclave.questions.sizes.affordable import (
    MAX_CAPACITY,
    affordable,
    affordable_states,
    is_too_deep,
    is_unaffordable,
)
from conclave.questions.sizes.inherited_sizes import with_inherited_gaps, with_inherited_sizes
from conclave.questions.sizes.unrolling import reject_open_iteration, with_longer_loops, with_room_for_loops
from conclave.questions.time_method import time_method
from conclave.questions.unknown import all_unknown, stop_with_remedy
from conclave.refuting.growth.pumping import (
    LARGE_INT,
    MAX_VALUE,
    SHORT_CLIMB,
    Climb,
    PumpingResult,
    find_pump,
    fullest_slot,
)
from conclave.refuting.growth.sampling import (
    backlog_of_stalls,
    ends_with_round,
    keeps_growing,
    with_room_for_nodes,
    with_sampled_sizes,
)
from conclave.semantics.compiler.tabulation import WITHOUT_DIVISION
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.questions import has_default_stall
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import BDD, EXPLORER, POR, SIMULATE
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.traces.trace import Trace
from conclave.workers.abandoning import Abandonable

_PROBE_ROUNDS = 2
"""How often the sizes are enlarged for such a search. Each round costs a slower compilation."""
_FIRST_CAPACITY = 8
"""The capacity of a FIFO link with which partial-order reduction starts, and the explorer at most. With less,
most models that retry overflow, and are compiled twice.
"""
_FIRST_SLOTS = 80
"""The explorer starts with shorter links if they would hold more messages than this in all. With many nodes, each
further slot multiplies the states that it finds until a link that grows forever is full.
"""
_ROOM_FOR_ELECTIONS = 20
"""The elections that a stall causes add to its backlog. In eight models, links needed two to three times as much."""
_LONG_RISE = 12
"""A count of nodes, votes or hops rises less often in a model that can be searched."""
_FIRST_TIMESTAMPS = 2
_LINK_BITS = 63
"""A link whose messages have at most this many bits takes one word of the state."""


def check_with_sizing(request: Request, engine: str) -> Run:
    """Run an engine on a model with open sizes, enlarging them until they suffice."""
    reject_open_iteration(request.model)
    chosen = request.selection
    if engine in (EXPLORER, POR) or chosen.errors or not chosen.temporal or "certificate" in request.options:
        return _SizeSearch(request, engine).check()

    # A lasso search ignores failing steps, so overflows must be checked separately.
    result = _SizeSearch(request.for_properties((NO_MODEL_ERROR.name, *request.properties)), engine).check()
    kept = [v for v in result.verdicts if v.property != NO_MODEL_ERROR.name or v.outcome is Outcome.MODEL_ERROR]
    return replace(result, verdicts=tuple(kept))


def fit_sizes(model: Model, seconds: float | None = None) -> Model:
    """Return the model with sizes that suffice, as far as a search of a few seconds can tell."""
    return fit_sizes_with_caveat(model, seconds)[0]


def fit_sizes_with_caveat(model: Model, seconds: float | None = None) -> tuple[Model, str]:
    """Like ``fit_sizes``, but also return why the sizes may not suffice (empty if they do)."""
    if not open_sizes(model):
        return model, ""
    rebinder = Rebinder.of(model)
    request = _sizing_request(Request(model, deadline=Deadline(seconds), threads=rebinder.sizing_threads))
    if rebinder.sizing_states is not None:
        request = request.with_tactics(max_states=rebinder.sizing_states)
    result = _SizeSearch(request, EXPLORER).check()
    verdict = result.verdict(NO_MODEL_ERROR.name)
    caveat = verdict.reason if verdict.outcome is Outcome.UNKNOWN else ""
    return with_whole_loops(result.model), caveat


def guess_sizes_for_widening(copy: Model, original: Model, factor: int) -> Model:
    """Guess the sizes of a copy whose limits are ``factor`` times as wide. Each overflow would cost a compilation."""
    sizes = _sizes_by_name(original)
    backlog = backlog_of_stalls(original) if has_default_stall(original) else {}
    guesses = {name: min(factor * length, MAX_CAPACITY) for name, length in backlog.items() if name in sizes}
    if INT_SIZE in sizes and not is_saturated(copy):
        guesses[INT_SIZE] = factor * sizes[INT_SIZE]

    larger = {name: guesses[name] for name, size in _sizes_by_name(copy).items() if guesses.get(name, 0) > size}
    with suppress(SizesTooLarge):
        return resized(copy, larger)
    return copy


def guess_first_sizes(request: Request, model: Model) -> Model:
    """Return the model with the sizes for a first search."""
    backlog = {}
    sampled = request.tactics.sampled_sizes
    with suppress(GaveUp), interruptible(request.deadline):
        model = with_room_for_nodes(model, sampled)
        if _unsized_links(model):
            backlog = backlog_of_stalls(model)

    # Spare room costs zones next to nothing, since their matrices are far larger than their states.
    has_zones = time_method(request).is_by_zones
    capacities = _guess_capacities(model)
    for size, value in open_sizes(model).items():
        needed = backlog.get(size.name, 0)
        if has_zones and not _has_timestamps(model, size.name):
            needed += min(2 * needed, max(needed, _ROOM_FOR_ELECTIONS))
        needed = max(needed, (sampled or {}).get(size.name, 0))
        if size.name in _unsized_links(model) and needed > capacities.get(size.name, value):
            capacities[size.name] = needed if has_zones else _round_up(model, size, needed)
    guessed = with_room_for_loops(resized(model, capacities) if capacities else model, sampled)
    return with_inherited_sizes(request, guessed)


def enlarge_after_overflow(request: Request, trace: Trace) -> Model:
    """Return the model with a larger size than a run has overflowed, or with a bound on a number that keeps growing.

    The run may have other durations. Raise ``GaveUp`` if no size will do.
    """
    model = request.model
    overflow = trace.fault
    assert isinstance(overflow, Overflow)
    size = overflow.size
    if is_loop_size(size.name):
        return with_longer_loops(model, trace)
    if overflow.needed > (MAX_CAPACITY if size.keyword else MAX_VALUE):
        raise GaveUp(f"{size.name.lstrip('-')} needs more room than Conclave gives by itself")
    if not size.keyword:
        growth = find_pump(trace, overflow)
        rising = growth.pump or (growth.climb if overflow.needed > LARGE_INT else None)
        slot = None if rising is None else rising.slot
        if slot is None and size.name == INT_SIZE and _seems_to_grow(request, trace, overflow):
            slot = fullest_slot(trace, size)
        if slot is not None and slot not in chosen_bounds(model):
            return _bound_number(model, slot, size, overflow.needed)
    return with_inherited_sizes(request, resized(model, {size.name: _round_up(model, size, overflow.needed)}))


def suggest_sizes(request: Request, result: Run) -> Run:
    """If a size given in the model overflows, add the size that is needed to the verdict's reason."""
    failed = next((v for v in result.verdicts if v.overflow is not None and not v.overflow.size.is_open), None)
    if failed is None or failed.overflow is None:
        return result

    sizing = _SizeSearch(_sizing_request(request.about(result.model)), EXPLORER, grows_given=True)
    try:
        remedy = sizing.describe_needed(failed)
    except GaveUp, KeyboardInterrupt:
        return result

    reason = f"{failed.overflow.problem}; {remedy}"
    return replace(result, verdicts=tuple(replace(v, reason=reason) if v is failed else v for v in result.verdicts))


def _sizing_request(request: Request) -> Request:
    return (
        request.for_properties((NO_MODEL_ERROR.name,))
        .with_options({})
        .with_tactics(max_states=budgets.SIZING_STATES, ends_growth=False)
        .with_listener(on_verdict=None)
    )


class _SizeSearch:
    """Repeated searches of one configuration. With ``grows_given``, sizes given in the model may grow too."""

    def __init__(
        self, request: Request, engine: str, grows_given: bool = False, call: Callable[[Request], Run] | None = None
    ) -> None:
        """``call`` searches in place of the engine."""
        self._call = call
        self._ends_growth = engine == EXPLORER and call is None and not grows_given and _may_end_growth(request)
        self._request = request
        self._engine = engine
        self._grows_given = grows_given
        self._reported: set[str] = set()
        self._violated: dict[str, Verdict] = {}
        self._minimum: dict[Size, int] = {}
        """Known lower bounds of the sizes that have overflowed."""
        self._bounded: Run | None = None
        """The answer within a bound, in case that a search to the end of a climb gets too large."""
        self._growth_reason = ""
        """The reason why no size suffices, once that is known."""

    def check(self) -> Run:
        model = self._request.model
        is_follow_up = self._request.question.is_follow_up
        if self._ends_growth and not is_follow_up and is_saturated(inherited := with_inherited_gaps(model)):
            model = with_inherited_sizes(self._request, inherited)
        is_untried = self._ends_growth and not is_follow_up and variant_of(model).gap_limit is None
        if is_untried:
            model = _with_first_gaps(self._request, model)
        if self._ends_growth and is_saturated(model):
            if (saturated := self._search_saturated(model)) is not None:
                return saturated
            if replaces_bounds(model):
                return all_unknown(self._request, EXPLORER, Stop(Cause.UNBOUNDED, "its numbers cannot be saturated"))
            self._request = self._request.about(with_gap_limit(model, 0))

        result = self._first_search()
        try:
            return self._enlarge_until_enough(result)
        except GaveUp as problem:
            is_interrupted = self._request.deadline.is_ctrl_c(problem)
            result = replace(result, interrupted=result.interrupted or is_interrupted)
            return self._give_up(result, problem)

    def _give_up(self, result: Run, problem: GaveUp) -> Run:
        deadline = self._request.deadline
        if problem.cause is Cause.INTERRUPT and not deadline.is_ctrl_c(problem):
            problem = OutOfTime.after(deadline)
        return self._mark_unknown(result, stop_with_remedy(problem.cause, f"{problem}, while sizes were being found"))

    def describe_needed(self, failed: Verdict) -> str:
        """Describe the sizes that the model should declare. ``failed`` is the verdict of the first overflow."""
        result = self._enlarge_until_enough(Run(self._request.model, self._request.name, {}, (failed,)))
        given = [size for size in self._minimum if not size.is_open]
        if self._growth_reason and not any(verdict.exceeded for verdict in result.verdicts):
            return f"more room does not help, since {self._growth_reason}"
        if not result.has_only_proofs:
            parts = [f"{size.name} needs at least {size.keyword}={self._minimum[size]}" for size in given]
        else:
            parts = [f"{size.name} needs {size.keyword}={self._smallest_size(result.model, size)}" for size in given]
        return f"{', '.join(parts)} (or leave {given[0].keyword}= out)"

    def _smallest_size(self, model: Model, size: Size) -> int:
        """Find the smallest sufficient value of ``size`` by bisection. Its value in ``model`` suffices."""

        def suffices(value: int) -> bool:
            result = self._search(resized(model, {size.name: value}))
            if not result.has_only_proofs and self._first_overflow(result) is None:
                raise GaveUp("no answer")
            return result.has_only_proofs

        return bisect_left(range(_sizes_by_name(model)[size.name]), True, lo=self._minimum[size], key=suffices)

    def _first_search(self) -> Run:
        model = self._request.model
        if self._engine == POR:  # each round would repeat the proof, and longer links cost next to nothing
            links = fifo_networks(model)
            least = _FIRST_CAPACITY * (2 if timing_of(model).has_timeouts else 1)  # a timeout sends its messages again
            longer = {name: max(size, least) for name, size in _sizes_by_name(model).items() if name in links}
            model = resized(model, longer)
        elif self._engine == BDD:  # only its slowest encoding can show an overflow
            with suppress(GaveUp), interruptible(self._request.deadline):
                model = with_sampled_sizes(model)

        if self._engine in (EXPLORER, POR) and _may_guess(self._request):
            with suppress(ModelMistake):  # the larger types may not compile
                if (guessed := guess_first_sizes(self._request, model)) is not model:
                    return self._search(guessed)

        # A search that resumes needs the sizes with which its states were written.
        directory = self._request.options.get("checkpoint")
        if directory:
            from conclave.engines.search.persistence import checkpoint_sizes

            sizes, stored = checkpoint_sizes(directory)
            kept = {name: value for name, value in sizes.items() if name in _sizes_by_name(model)}
            if kept:
                model = resized(model, kept)
            if stored.extra_stall:  # version 0.10.0 may have chosen a longer stall
                model = copy_model(model, variant=replace(variant_of(model), extra_stall=stored.extra_stall))
        return self._search_or_equalize(model)

    def _enlarge_until_enough(self, result: Run) -> Run:
        while (failed := self._first_overflow(result)) is not None and not result.interrupted:
            overflow = failed.overflow
            trace = failed.trace
            assert overflow is not None and trace is not None
            if overflow.needed == INFINITE_SIZE:
                return self._probe_infinite_states(result, overflow.problem)
            if is_loop_size(overflow.size.name):
                result = self._search(with_longer_loops(result.model, trace))
                continue

            # If the trace has a loop that can be repeated forever, no size suffices.
            may_saturate = self._ends_growth and variant_of(result.model).gap_limit is None
            with interruptible(self._request.deadline):
                is_int = may_saturate and overflow.size.name == INT_SIZE
                is_growing = is_int and _seems_to_grow(self._request, trace, overflow)
                # No size is left to find, and nobody reads why a search that nobody has asked for stays unknown.
                is_moot = is_metered() and bool(overflow.size.keyword) and overflow.needed > MAX_CAPACITY
                may_pump = not is_growing and not is_moot and not self._is_first_backlog(trace, overflow)
                growth = find_pump(trace, overflow, self._saturated_size(overflow)) if may_pump else PumpingResult()
                is_growing = is_growing or (is_int and _outgrows_constants(self._request, trace, overflow, growth))
            if self._saturated_size(overflow):
                growth = self._growth_beside_gaps(trace, overflow, growth)
            pump = growth.pump
            if is_growing or (may_saturate and pump is not None and pump.size.name == INT_SIZE):
                saturated = self._search_saturated(with_gap_limit(result.model, first_gap(result.model)))
                if saturated is not None:
                    return saturated
                result = replace(result, model=with_gap_limit(result.model, 0))
                continue
            if pump is not None:
                if pump.size.keyword or not self._may_bound(result.model, pump.slot):
                    from conclave.hints.growth_text import describe_growth

                    return self._probe_infinite_states(result, describe_growth(pump, result.model))
                result = self._search(_bound_number(result.model, pump.slot, pump.size, overflow.needed))
                continue

            size = overflow.size
            key = next((s for s in self._minimum if s.name == size.name), size)
            needed = max(overflow.needed, growth.needed.get(size.name, 0))
            climb = growth.climb
            has_known_end = climb is not None and climb.end is not None
            if not has_known_end and (ended := self._end_timed_growth(result.model, trace, size)) is not None:
                return ended
            if climb is not None and (climb.end or needed) > SHORT_CLIMB and self._may_bound(result.model, climb.slot):
                needed = max(needed, climb.end or 0)
                if (bounded := self._search_bounded_if_too_large(result.model, climb, size, needed)) is not None:
                    return self._add_earlier_runs(bounded)
            self._minimum[key] = needed

            place = f" (line {overflow.position.line})" if overflow.position else ""
            too_big = f"{size.name.lstrip('-')} needs more room than Conclave gives by itself{place}"
            limit = MAX_CAPACITY if size.keyword else MAX_VALUE
            if needed > limit:
                remedy = f"give it {f'{size.keyword}=' if size.keyword else 'a Range'} above {limit}"
                return self._probe_infinite_states(
                    result, with_remedies(too_big, remedy, "bound it with within(...)"), size.name
                )

            try:
                result = self._search_larger(result.model, {**growth.needed, size.name: needed}, size)
            except ModelMistake as mistake:
                if self._bounded is not None:
                    return self._add_earlier_runs(self._bounded)
                reason = with_remedies(f"{too_big}: {mistake.problem}", "use a Range", "bound it with within(...)")
                if mistake.remedy == WITHOUT_DIVISION:
                    reason = f"{mistake.position}: {mistake.problem}; {mistake.remedy}"
                return self._mark_unknown(result, Stop(Cause.UNBOUNDED, reason), size.name)

        if failed is not None:
            return self._give_up(result, Interrupted("interrupted"))
        if self._bounded is not None and is_unaffordable(result):
            return self._add_earlier_runs(self._bounded)
        return self._add_violations_and_sizes(result)

    def _saturated_size(self, overflow: Overflow) -> str:
        """Return the size of the saturated numbers if another one has overflowed, since their growth needs no room."""
        return INT_SIZE if self._call is not None and overflow.size.name != INT_SIZE else ""

    def _growth_beside_gaps(self, trace: Trace, overflow: Overflow, growth: PumpingResult) -> PumpingResult:
        """Leave out the growth of the saturated numbers. Raise ``CannotSaturate`` if another one needs a bound."""
        from conclave.questions.sizes.saturation import CannotSaturate

        needed = {name: size for name, size in growth.needed.items() if name != INT_SIZE}
        if overflow.size.keyword:
            return replace(growth, needed=needed)
        climb = growth.climb
        climbs_far = climb is not None and (climb.end or overflow.needed) > SHORT_CLIMB
        if growth.pump is not None or climbs_far or overflow.needed > MAX_VALUE:
            raise CannotSaturate
        if self._timed_growth(trace, overflow.size) is not None:
            raise CannotSaturate
        return PumpingResult(needed)

    def _timed_growth(self, trace: Trace, size: Size) -> Climb | None:
        from conclave.refuting.growth.timed_growth import find_timed_growth

        with interruptible(self._request.deadline):
            return find_timed_growth(trace, size)

    def _end_timed_growth(self, model: Model, trace: Trace, size: Size) -> Run | None:
        """Answer with saturated gaps, or else with a bound, if a number grows while timers are out of phase."""
        if not self._ends_growth or is_lifted(model):
            return None
        climb = self._timed_growth(trace, size)
        if climb is None or not self._may_bound(model, climb.slot):
            return None
        may_saturate = size.name == INT_SIZE and variant_of(model).gap_limit is None
        if may_saturate and (saturated := self._search_saturated(with_gap_limit(model, first_gap(model)))) is not None:
            return saturated
        bounded = _bound_number(with_gap_limit(model, 0), climb.slot, size, climb.first)
        return self._enlarge_until_enough(self._search(bounded))

    def _add_earlier_runs(self, bounded: Run) -> Run:
        """Add to the answer within a bound the runs that the searches without it have found."""
        runs = {name: verdict for name, verdict in self._violated.items() if verdict.trace is not None}
        return replace(bounded, verdicts=tuple(runs.get(verdict.property, verdict) for verdict in bounded.verdicts))

    def _may_bound(self, model: Model, slot: str) -> bool:
        return self._ends_growth and not is_lifted(model) and slot not in chosen_bounds(model)

    def _search_bounded_if_too_large(self, model: Model, climb: Climb, size: Size, needed: int) -> Run | None:
        """Search with a bound on a number. Return None if a search to its end is likely to be affordable."""
        may_be_exact = needed <= MAX_VALUE and not chosen_bounds(model)
        if may_be_exact and self._bounded is not None and climb.end is not None:  # else the end has moved
            return None

        # The proofs of these searches are no answers yet, so nobody is told of them.
        trial = self._request.withholding_verdicts()
        narrow = _bound_number(with_gap_limit(model, 0), climb.slot, size, climb.first)
        bounded = _SizeSearch(trial.about(narrow), self._engine).check()
        if not may_be_exact or bounded.figures is None or not bounded.is_complete:
            return bounded

        bounds = chosen_bounds(bounded.model)
        doubled = variant_of(bounded.model).with_bounds({slot: 2 * bound for slot, bound in bounds.items()})
        room = max(_sizes_by_name(bounded.model)[size.name], 4 * abs(bounds[climb.slot]))
        doublings = max(1, log2(needed / abs(bounds[climb.slot])))
        # Each doubling of the bound is taken to multiply the states by the same factor.
        factor = (affordable_states(bounded.figures.has_zones) / bounded.figures.states) ** (1 / doublings)
        limit = int(factor * bounded.figures.states)
        try:
            copy = copy_model(bounded.model, sizes={size.name: room}, variant=doubled)
            counting = _sizing_request(trial).about(copy).with_tactics(max_states=limit)
            wider = _SizeSearch(counting.with_policy(prefers_zones=bounded.figures.has_zones), self._engine).check()
        except ModelMistake:  # a message has only so many bits
            return bounded
        if wider.figures is None or not wider.is_complete or wider.figures.states > limit:
            return replace(bounded, interrupted=bounded.interrupted or wider.interrupted)
        if climb.end is not None and is_too_deep(bounded, wider, needed / abs(bounds[climb.slot])):
            return bounded
        self._bounded = bounded
        self._request = affordable(self._request)
        return None

    def _is_first_backlog(self, trace: Trace, overflow: Overflow) -> bool:
        """A stall ends, and so does its backlog. Showing that takes seconds, so it waits for a second overflow."""
        timing = timing_of(trace.model)
        is_first = overflow.size.name in timing.links and overflow.size not in self._minimum
        return is_first and any(timing.stalled_by(entry.rule) for entry in trace)

    def _search_saturated(self, model: Model) -> Run | None:
        """The violations that are known have the shorter runs."""
        from conclave.questions.sizes.saturation import CannotSaturate, check_saturated

        def sized(request: Request, call: Callable[[Request], Run] | None) -> Run:
            return _SizeSearch(request, EXPLORER, call=call).check()

        report = None if self._request.listener.on_verdict is None else self._report
        with suppress(CannotSaturate):
            found = check_saturated(self._request.about(model).with_listener(on_verdict=report), sized, call_engine)
            return replace(found, verdicts=tuple(self._violated.get(v.property, v) for v in found.verdicts))
        return None

    def _search_larger(self, model: Model, needed: Mapping[str, int], overflowed: Size) -> Run:
        """Search with headroom, or with the exact sizes if larger types do not compile."""
        current = _sizes_by_name(model)
        sizes = {size.name: size for size in (*open_sizes(model), overflowed)}
        exact = {name: n for name, n in needed.items() if name in sizes and n > current.get(name, 0)}
        spare = {name: _round_up(model, sizes[name], number) for name, number in exact.items()}

        # If one network needs more than a single message on a link, so will most.
        spare |= {
            name: INITIAL_SIZE
            for name in model.networks
            if current.get(name, INITIAL_SIZE) < INITIAL_SIZE and name not in spare
        }

        with suppress(*self._refusals_of_headroom(overflowed)):
            return self._search_or_equalize(with_inherited_sizes(self._request, resized(model, spare)))
        # Another number may be unable to get as large. The search shows again which one has to.
        if separate := self._separate_sizes(model, overflowed):
            with suppress(ModelMistake):
                return self._search(resized(model, separate))
        return self._search_or_equalize(resized(model, exact))

    def _refusals_of_headroom(self, overflowed: Size) -> tuple[type[Exception], ...]:
        """With headroom for an exponent, ``term += 2 ** tries`` may take steps that are too large for saturation."""
        if not overflowed.is_own_int:
            return (ModelMistake,)
        from conclave.questions.sizes.saturation import CannotSaturate

        return ModelMistake, CannotSaturate

    def _separate_sizes(self, model: Model, overflowed: Size) -> dict[str, int]:
        from conclave.questions.sizes.growing_numbers import separate_sizes

        is_wanted = overflowed.name == INT_SIZE and self._ends_growth
        return separate_sizes(self._request.about(model)) if is_wanted else {}

    def _search_or_equalize(self, model: Model) -> Run:
        """Search. If the compiler refuses to copy a collection into a smaller one, give all the same capacity."""
        try:
            return self._search(model)
        except ModelMistake as mistake:
            sizes = {size.name: value for size, value in open_sizes(model).items() if size.keyword}
            sizes = {name: value for name, value in sizes.items() if name not in model.networks}
            largest = max(sizes.values(), default=0)
            for capacity in (largest, 4 * largest):
                if any(value != capacity for value in sizes.values()):
                    with suppress(ModelMistake):
                        return self._search(resized(model, dict.fromkeys(sizes, capacity)))
            raise mistake from None

    def _search(self, model: Model, probe: Request | None = None) -> Run:
        report = None if self._request.listener.on_verdict is None else self._report
        request = (probe or self._request).about(model).with_tactics(finds_sizes=False).with_listener(on_verdict=report)
        # A search with a budget may end before its overflow.
        may_restart = _may_guess(request) and request.tactics.max_states is None and not is_metered()
        started = _search_seconds(request)
        result = self._search_with_restarts(request, may_restart and self._engine == EXPLORER)
        if self._first_overflow(result) is not None:
            request.tactics.history.outgrown_seconds += _search_seconds(request) - started
        self._violated |= result.refuted | {v.property: v for v in result.verdicts if v.has_witness}
        for verdict in result.verdicts:
            report_finding(request, verdict)
        return result

    def _search_with_restarts(self, request: Request, may_restart: bool = False) -> Run:
        """Search. With ``may_restart``, begin again with more room as soon as a random run needs it."""
        attempt = Abandonable()
        sizes: dict[str, int] = {}

        def restart(trace: Trace) -> None:
            overflow = trace.fault
            assert isinstance(overflow, Overflow)
            if (room := self._room_for(trace, overflow)) is not None:
                self._minimum[overflow.size] = overflow.needed
                sizes[overflow.size.name] = room
                attempt.abandon(f"{overflow.size.name} outgrew its size in a random run")

        with attempt:
            watched = request.with_listener(on_overflow=restart if may_restart else None)
            return call_engine(watched, self._engine) if self._call is None else self._call(watched)
        with suppress(ModelMistake):  # the larger types may not compile
            return self._search_with_restarts(request.about(resized(request.model, sizes)), may_restart=True)
        return self._search_with_restarts(request)

    def _room_for(self, trace: Trace, overflow: Overflow) -> int | None:
        """Return a larger capacity for a random run, or None if none suffices: a small one shows that sooner."""
        if overflow.needed > MAX_CAPACITY:
            return None
        ignored = self._saturated_size(overflow)
        if not self._is_first_backlog(trace, overflow) and find_pump(trace, overflow, ignored).pump is not None:
            return None
        needed = overflow.needed + overflow.needed // 2  # random runs rarely meet the worst case
        return min(_round_up(trace.model, overflow.size, needed), MAX_CAPACITY)

    def _report(self, verdict: Verdict) -> None:
        assert self._request.listener.on_verdict is not None
        # Each search finds the earlier violations again, and an overflow is no verdict while sizes can grow.
        if verdict.property not in self._reported and not self._may_grow(verdict.overflow):
            self._request.listener.on_verdict(verdict)
            if verdict.outcome is not Outcome.UNKNOWN:
                self._reported.add(verdict.property)

    def _may_grow(self, overflow: Overflow | None) -> bool:
        return overflow is not None and (overflow.size.is_open or self._grows_given)

    def _first_overflow(self, result: Run) -> Verdict | None:
        return next((v for v in result.verdicts if self._may_grow(v.overflow)), None)

    def _probe_infinite_states(self, result: Run, reason: str, exceeded: str = "") -> Run:
        """Handle an infinite state space: search for shallow violations, and report the rest as unknown."""
        self._growth_reason = reason
        requested = {prop.name for prop in self._request.selection.states}
        options = {} if self._engine == EXPLORER else self._request.options

        # Only a further question of the plan limits the states of random runs.
        is_sample = self._engine == SIMULATE and self._request.tactics.max_states is not None
        for _ in range(1 if is_sample else _PROBE_ROUNDS):
            if self._grows_given or requested <= self._violated.keys() or self._first_overflow(result) is None:
                break
            growing = {size: n for size, n in open_sizes(result.model).items() if size.is_in_state and n}
            sizes = {size.name: _round_up(result.model, size, max(n, 7) + 1) for size, n in growing.items()}
            try:
                larger = resized(result.model, sizes)
                probe = self._request.with_tactics(max_states=budgets.PROBE_STATES, is_endless=is_sample)
                result = self._search(larger, probe.with_options(options))
            except ModelMistake, GaveUp:
                break

        return self._mark_unknown(result, Stop(Cause.UNBOUNDED, reason), exceeded)

    def _mark_unknown(self, result: Run, stop: Stop, exceeded: str = "") -> Run:
        """Replace the verdicts that depend on sizes by "unknown"."""
        verdicts = []
        for verdict in result.verdicts:
            if verdict.outcome is Outcome.UNKNOWN or self._may_grow(verdict.overflow):
                verdict = verdict.as_unknown(stop, keeps_trace=False).revise_undecided(exceeded=exceeded)
            verdicts.append(verdict)
        return self._add_violations_and_sizes(replace(result, verdicts=tuple(verdicts)))

    def _add_violations_and_sizes(self, result: Run) -> Run:
        """Add the violations found by earlier searches, and the sizes if they sufficed."""
        from conclave.semantics.traces.replay import replay_in

        def restore(verdict: Verdict) -> Verdict:
            earlier = self._violated.get(verdict.property)
            if verdict.outcome is not Outcome.UNKNOWN or earlier is None or earlier.trace is None:
                return verdict
            if self._call is not None or chosen_bounds(result.model):  # its numbers need not fit
                return earlier
            if verdict.lacked_resources or result.interrupted or not _has_room_of(earlier.trace.model, result.model):
                return earlier
            return replace(earlier, trace=replay_in(result.model, earlier.trace))

        if result.figures is not None:
            is_enough = result.figures.complete and result.verdicts[0].engine != POR  # it keeps links short
        else:
            errors = (v.outcome for v in result.verdicts if v.property == NO_MODEL_ERROR.name)
            is_enough = Outcome.HOLDS in errors and self._engine != BDD  # BDDs may ignore capacities

        sizes: tuple[str, ...] = ()
        if is_enough and not self._growth_reason and self._call is None:
            sizes = tuple(describe_sizes(result.model))
        return replace(result, verdicts=tuple(map(restore, result.verdicts)), sizes=sizes)


def _has_room_of(other: Model, model: Model) -> bool:
    """Return whether no size of ``model`` is smaller than that of ``other``."""
    sizes = _sizes_by_name(model)
    return all(value <= sizes.get(name, value) for name, value in _sizes_by_name(other).items())


def _with_first_gaps(request: Request, model: Model) -> Model:
    """Return a saturated copy if an ``int`` is large, or a first run has driven one past its size and its constants."""
    needed = request.tactics.outgrown_int
    if LARGE_INT < needed <= MAX_VALUE:
        with suppress(SizesTooLarge):
            model = resized(model, {INT_SIZE: _round_up(model, Size(INT_SIZE), needed)})
    is_large = _sizes_by_name(model).get(INT_SIZE, 0) > LARGE_INT
    if is_large or (needed and _passes_constants(request, model, needed)):
        return with_gap_limit(model, first_gap(model))
    return model


def _seems_to_grow(request: Request, trace: Trace, overflow: Overflow) -> bool:
    """A term may grow only by ties, which random runs lack. A wrong guess changes only the number of states."""
    is_round = request.question.is_single and ends_with_round(trace, overflow)
    may_grow = is_round or overflow.needed > LARGE_INT or keeps_growing(trace)
    return may_grow and _passes_constants(request, trace.model, overflow.needed)


def _passes_constants(request: Request, model: Model, needed: int) -> bool:
    """Return whether a number that needs this size has passed the constants of a class. If not, it may end at one."""
    from conclave.questions.sizes.growing_numbers import growing_numbers

    numbers = growing_numbers(request.about(with_gap_limit(model, 1)))
    return numbers is not None and any(one.anchor + one.increase < needed - 1 for one in numbers.classes)


def _outgrows_constants(request: Request, trace: Trace, overflow: Overflow, growth: PumpingResult) -> bool:
    """Guess whether an ``int`` grows forever, since a loop of the run that is no pump raises it far past its constants.

    Such a loop may raise the number only every other time, or a timer may interrupt it.
    """
    risen = {slot: peak for slot, peak in growth.int_peaks.items() if peak >= overflow.needed + _LONG_RISE}
    if not request.question.is_single or not risen or growth.pump is not None:
        return False
    climb = growth.climb
    may_go_on = time_method(request).is_by_zones if climb is None else (climb.end or 0) <= risen.get(climb.slot, 0)
    if not may_go_on:
        return False
    from conclave.questions.sizes.growing_numbers import growing_numbers

    numbers = growing_numbers(request.about(with_gap_limit(trace.model, 1)))
    classes = [] if numbers is None else numbers.classes
    passed = {slot.name: one.anchor + _LONG_RISE * one.increase for one in classes for slot in one.slots}
    return all(slot in passed and peak > passed[slot] for slot, peak in risen.items())


def _search_seconds(request: Request) -> float:
    """Return the time so far, without that which ``--plan`` lists under another name."""
    return request.deadline.elapsed - sum(map(seconds_in, (COMPILATION, REDUCTIONS, AUDIT, WAITING)))


def _may_guess(request: Request) -> bool:
    """Spare room costs a search little, unless whole states are written to files or sent to other machines."""
    is_in_memory = not any(map(request.options.get, ("disk", "checkpoint", "cluster")))
    return is_in_memory and Traits.of(request.model).has_compiled_steps


def _may_end_growth(request: Request) -> bool:
    """The other options are about the states and runs of the model as it is."""
    options = {name for name, value in request.options.items() if value}
    return (
        request.tactics.ends_growth
        and Traits.of(request.model).has_editable_rules
        and options <= {"exhaustive", "no_symmetry"}
    )


def _bound_number(model: Model, slot: str, size: Size, needed: int) -> Model:
    """A number that starts high or takes large steps gets room for a few."""
    bound = FIRST_BOUND if needed <= FIRST_BOUND + 1 else 4 * (needed - 1)
    sign = -1 if size.name == NEGATIVE_INT_SIZE else 1
    room = max(_sizes_by_name(model)[size.name], 1 << bound.bit_length())
    variant = variant_of(model).with_bounds({slot: sign * bound})
    return copy_model(model, sizes={size.name: room}, variant=variant)


def _guess_capacities(model: Model) -> dict[str, int]:
    """Return the capacities with which open FIFO links start, if their messages are small.

    Few algorithms get along with one message on a link, and each overflow costs a compilation.
    """
    guess = {}
    for name in _unsized_links(model):
        links = model.networks[name]
        fitting = _LINK_BITS // max(1, links.carries.bits)
        share = _FIRST_SLOTS // max(1, perm(links.node.size, 2))
        if _has_timestamps(model, name):
            guess[name] = _FIRST_TIMESTAMPS
        elif fitting >= INITIAL_SIZE:
            guess[name] = min(fitting, max(share, INITIAL_SIZE), _FIRST_CAPACITY)
        elif size_overrides(model) or variant_of(model) != AS_WRITTEN:  # as after any overflow; see ``_search_larger``
            guess[name] = INITIAL_SIZE
    return guess


def _has_timestamps(model: Model, name: str) -> bool:
    """Return whether a size is that of links with instants. Each pair of their places may cost an order bit."""
    return name in model.networks and holds_instants(model.networks[name].carries)


def _unsized_links(model: Model) -> set[str]:
    return {
        name for name in fifo_networks(model) if name in _sizes_by_name(model) and name not in size_overrides(model)
    }


def _sizes_by_name(model: Model) -> dict[str, int]:
    return {size.name: value for size, value in open_sizes(model).items()}


def _round_up(model: Model, size: Size, needed: int) -> int:
    """Round ``needed`` up to the next size to try. Bags grow more slowly, since each slot compiles to its own code."""
    if _has_timestamps(model, size.name):
        return needed + needed // 2
    is_bag = size.keyword == "most" or (size.name in model.networks and model.networks[size.name].order is Order.ANY)
    grows_fast = size.is_int or (size.keyword and not is_bag)

    value = INITIAL_SIZE
    while value < needed:
        is_long_collection = size.keyword and value >= 16
        value *= 4 if grows_fast and not is_long_collection else 2
    return value
