"""Turns the random runs of ``engines/zones/runs.py`` into verdicts on invariants and model errors.

The runs choose their own open sizes. An overflow ends one run, and a size grows only if that happens to many.
"""

import time
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from math import inf
from random import Random

import numpy as np

from conclave.base.deadline import REPORT_SECONDS, check_deadlines
from conclave.base.errors import ModelMistake
from conclave.base.numerals import format_count
from conclave.checking import budgets
from conclave.checking.asking.log import logged
from conclave.checking.sizes.sampling import with_room_for_nodes
from conclave.checking.sizes.sizing import MAX_CAPACITY, reject_open_iteration
from conclave.checking.verdicts.states import inapplicable_properties
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.following import run_of
from conclave.engines.zones.kernels_runs import MODEL_ERROR
from conclave.engines.zones.runs import Find, TimedWalker
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.counters import with_dead_counters_of
from conclave.language.data.sizes import INT_SIZE, Overflow, open_sizes, resized
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import control_copy
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import SEED, STEPS, TIMED_STEPS
from conclave.semantics.results.engine_names import SIMULATE
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Verdict, VerdictBuilder
from conclave.semantics.traces.pumping import MAX_VALUE
from conclave.semantics.traces.trace import Trace

_FIRST_CAPACITY = 16
"""Of a link without a backlog. Each step copies the whole state, so spare room slows the runs down."""
_UNORDERED_PLACES = 4
"""An unordered link gets so many places at a time, since each compiles to its own steps."""
_FIRST_INT_SIZES = (16, 8)
_MIN_OVERFLOWS = 4
_RUNS_PER_OVERFLOW = 8
"""Rarer overflows are not worth a compilation."""
_MAX_ENLARGEMENTS = 4


class TimedRuns:
    """The random runs for one request, with their counts."""

    def __init__(self, request: Request) -> None:
        self.runs = 0
        self.steps = 0
        self.max_steps = request.option(STEPS) if STEPS.name in request.options else TIMED_STEPS
        self.taken = Counter[str]()
        """The steps by rule."""
        self._request = request
        self._random = Random(request.option(SEED))
        self._invariants = [p for p in request.selection.states if p.scope is Scope.ALWAYS and p.name != TIME_LIMIT]
        self.checked = {prop.name for prop in (NO_MODEL_ERROR, *self._invariants)}
        self._decided: set[str] = set()
        self._enlargements = 0
        self._steps_left = inf
        self._seconds = 0.0
        self._reported_at = time.perf_counter()

    @property
    def rate(self) -> int:
        """The steps per second of processor time, without compilation, shrinking and replay."""
        return round(self.steps / self._seconds) if self._seconds else 0

    def verdicts(self, runs: float = inf, steps: float = inf) -> Iterator[Verdict]:
        """Yield what so many runs or steps decide. A violation shortens the steps, and a model error ends them."""
        self._steps_left = steps
        while (verdict := self._logged_verdict(runs)) is not None:
            self._decided.add(verdict.property)
            yield verdict
            if verdict.outcome is Outcome.MODEL_ERROR:
                return
            if verdict.outcome is Outcome.VIOLATED and (steps < inf or not self._wanted):
                self._steps_left = min(self._steps_left, budgets.TIMED_STEPS_AFTER_VIOLATION)

    def _logged_verdict(self, runs: float) -> Verdict | None:
        """Return the next verdict, and give its search a row in ``--plan``."""
        before = self.steps
        verdict = None
        with logged("timed runs", self._request.model) as entry:
            try:
                verdict = self._next_verdict(runs)
            finally:
                entry.states = self.steps - before
                entry.unit = "step"
                entry.answer = "no violation" if verdict is None else f"1 {verdict.sign}"
        return verdict

    def _next_verdict(self, runs: float) -> Verdict | None:
        while self.runs < runs and self._steps_left > 0 and (self._wanted or self._request.selection.errors):
            if not self.runs:
                self._compile_first()
            find = self._walk()
            if find is None:
                continue
            verdict = self._model_error(find) if find.violated == MODEL_ERROR else self._violation(find)
            if verdict is not None:
                return verdict
        return None

    @property
    def _wanted(self) -> int:
        return sum(1 << k for k, prop in enumerate(self._invariants) if prop.name not in self._decided)

    def _compile_first(self) -> None:
        """Compile with sizes that most runs get along with, or else with smaller numbers."""
        reject_open_iteration(self._request.model)
        model = with_room_for_nodes(self._request.model)
        sizes = {size.name: value for size, value in open_sizes(model).items()}
        links = {name: max(sizes[name], _first_capacity(model, name)) for name in sizes if name in model.networks}
        for values in _FIRST_INT_SIZES:
            if sizes.get(INT_SIZE, values) < values:
                with suppress(ModelMistake):  # a message has only so many bits
                    self._compile(resized(model, {**links, INT_SIZE: values}))
                    return
        self._compile(resized(model, links))

    def _compile(self, model: Model) -> None:
        request = self._request
        control = compile_for_search(request.about(control_copy(model)), self._invariants)
        memory = min(request.memory, budgets.TIMED_RUNS_BYTES)
        self._walker = TimedWalker(Automaton(control), memory, self.max_steps, self._random, self._on_pause)
        self._model = with_dead_counters_of(control.model, model)
        self._decided.update(inapplicable_properties(self._invariants, control))
        self._rules = np.array([move.block.rule for move in self._walker.space.automaton.moves])

        extent = Extent(Method.RANDOM_RUNS, steps=self.max_steps, details=(f"seed {request.option(SEED)}",))
        self._builder = VerdictBuilder(SIMULATE, self._model, extent, finds_shortest=False)
        self._first_run = self.runs
        self._ends = Counter[int]()

    def _walk(self) -> Find | None:
        """Take a run and count it. Return its find, if that is worth a replay."""
        walker = self._walker
        started = time.thread_time()
        before = walker.work
        find = walker.walk(self._wanted)
        self._steps_left -= walker.work - before
        for rule, count in zip(walker.space.system.rules, np.bincount(self._rules[walker.labels]), strict=False):
            self.taken[rule.name] += int(count)
        self._seconds += time.thread_time() - started
        self.runs += 1
        self.steps += walker.labels.size
        if find is None:
            return None

        # A replay costs as much as a hundred runs, so an end that has given no verdict is tried ever more rarely.
        find = find._replace(violated=find.violated & -find.violated)
        self._ends[find.violated] += 1
        return find if self._ends[find.violated].bit_count() == 1 else None

    def _violation(self, find: Find) -> Verdict | None:
        trace = self._replay(self._walker.shrink(find, budgets.TIMED_SHRINKING_STEPS))
        if trace is None:
            trace = self._replay(find)
        if trace is None:
            return None
        verdict = confirm_violation(self._builder, self._invariants[find.violated.bit_length() - 1], trace)
        return verdict if verdict.overflow is None else None

    def _model_error(self, find: Find) -> Verdict | None:
        """Return the verdict for a failing step, unless it only needs a larger open size."""
        trace = self._replay(find)
        if trace is None:
            return None
        if (overflow := _open_overflow(trace)) is not None:
            self._enlarge_if_frequent(overflow)
            return None
        shorter = self._replay(self._walker.shrink(find, budgets.TIMED_SHRINKING_STEPS))
        if shorter is not None and _open_overflow(shorter) is None:
            trace = shorter
        assert trace.fault is not None
        return self._builder.model_error(NO_MODEL_ERROR, trace.fault, trace)

    def _replay(self, find: Find) -> Trace | None:
        """Return the trace that the model's Python makes of a run, or None if it is no run of the model."""
        try:
            run = run_of(self._walker.space, self._model, self._walker.schedule(find))
        except (Undecided, FullLink):
            return None
        if find.violated != MODEL_ERROR:
            return run.trace()
        failing = (outcome.step for outcome in run.interpreter.outcomes(run.state) if outcome.fault is not None)
        return next(map(run.trace, failing), None)

    def _enlarge_if_frequent(self, overflow: Overflow) -> None:
        is_frequent = self._ends[MODEL_ERROR] >= max(_MIN_OVERFLOWS, (self.runs - self._first_run) / _RUNS_PER_OVERFLOW)
        size = overflow.size
        roomy = min(3 * overflow.needed, MAX_CAPACITY) if size.keyword else min(4 * overflow.needed, MAX_VALUE)
        if size.name in self._model.networks and not self._model.networks[size.name].keeps_order:
            roomy = min(roomy, overflow.needed - 1 + _UNORDERED_PLACES)
        if not is_frequent or roomy < overflow.needed or self._enlargements == _MAX_ENLARGEMENTS:
            return
        self._enlargements += 1
        for value in (roomy, overflow.needed):
            with suppress(ModelMistake):  # a message has only so many bits
                self._compile(resized(self._model, {size.name: value}))
                return

    def _on_pause(self) -> None:
        check_deadlines()
        request = self._request
        if time.perf_counter() - self._reported_at >= REPORT_SECONDS:
            title = f"{request.title}, random run {format_count(self.runs + 1)}"
            seconds = request.deadline.elapsed
            request.report_progress(
                Progress(title, self.steps, self.steps, limit=request.memory, rate=self.rate, seconds=seconds)
            )
            self._reported_at = time.perf_counter()


def _first_capacity(model: Model, network: str) -> int:
    """Guess the room that a link needs, from how often the shortest timeout expires during a stall."""
    if not model.networks[network].keeps_order:
        return _UNORDERED_PLACES
    timing = timing_of(model)
    period = min(filter(None, timing.waits.values()), default=0)
    if not period or not (model.parameters[SLOW_LINKS] or timing.pauses):
        return _FIRST_CAPACITY
    return min(_FIRST_CAPACITY + 2 * timing.longest_stall // period, MAX_CAPACITY // 2)


def _open_overflow(trace: Trace) -> Overflow | None:
    return trace.fault if isinstance(trace.fault, Overflow) and trace.fault.size.is_open else None
