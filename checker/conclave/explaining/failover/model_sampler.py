"""Compiles the copy of a model that the runs of an experiment take, and enlarges it when a run needs more room.

The copy is lifted, since a bound on terms would cut off just the slow failovers. Its tick is so short that no figure
shows it. A model that reads a ``Timer`` or a clock keeps its tick, and the runs divide that into as many parts.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from fractions import Fraction
from itertools import chain, repeat
from math import floor, log10

import numpy as np

from conclave.base import budgets
from conclave.base.cores import usable_cores
from conclave.base.deadline import GaveUp, OutOfMemory, check_deadlines
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.exact import as_fraction, exact
from conclave.base.numerals import format_count
from conclave.base.waiting import Threads
from conclave.checking.settled_start import from_settled
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.zones.failovers import MAX_STEPS, FailoverWalker, Waits
from conclave.engines.zones.following import run_of
from conclave.engines.zones.kernels_failovers import AT_ONCE, STOPPED, UNSETTLED
from conclave.engines.zones.kernels_locations import FULL, TOO_MANY_CLOCKS
from conclave.engines.zones.kernels_matrix import MAX_CLOCKS
from conclave.engines.zones.undecided import Undecided
from conclave.explaining.failover.experiment import Experiment
from conclave.explaining.failover.healing import require_lasting
from conclave.explaining.failover.periods import Period, has_open_cycle, period_of
from conclave.explaining.failover.sampler import Sampler
from conclave.hints.idle_parameters import idle_in_model, idle_warnings
from conclave.language.classes.bytecode import is_environment_class
from conclave.language.data.counters import with_dead_counters_of
from conclave.language.data.sizes import Overflow, SizesTooLarge, open_sizes, resized
from conclave.language.data.types import holds_instants
from conclave.language.diagnostics.warnings import warnings_of
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.rules import Pace
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import control_copy, has_phases, longest_waits
from conclave.questions.lifted.lifting import extensible_ranges, lift_by
from conclave.questions.sizes.affordable import MAX_CAPACITY
from conclave.questions.sizes.unrolling import reject_open_iteration, with_room_for_loops
from conclave.questions.time_method import time_method
from conclave.refuting.growth.sampling import backlog_of_stalls, with_room_for_nodes
from conclave.refuting.walks.passed_bounds import passes_bound
from conclave.semantics.requests.questions import with_finer_tick
from conclave.semantics.requests.request import Request
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.traces.absolute_counters import absolute_model
from conclave.semantics.traces.trace import Trace

_TICKS = 1 << 26
"""The most that a duration gets. A link's latency is added to some, and none may pass ``MAX_TICKS``."""
_MAX_PARTS = 10_000
"""Of a tick that is fixed. No bound of a clock may come near the kernel's endless delay."""
_STRETCHES = (10, 50, 250, 1250)
"""In longest durations. Half of a calm that is searched for cycles."""
_TRIES_FOR_TRACE = 200
_RUNS_PER_THREAD = 16
_MAX_THREADS = 8
"""Each finds the same locations again, and they take turns in Python between two runs."""
_FIRST_CAPACITY = 4
"""Each step copies the whole state, so spare room slows the runs down."""
_FIRST_CAPACITY_WITH_INSTANTS = 2
"""Each place for an instant is compared with the others, so spare room also slows the compiler down."""
_ROOMS = (1 << 12, 1 << 10, 1 << 8, 1 << 6, 1 << 4)
"""For numbers that grow. They are tried in turn, since several may have to fit into one message."""


class ModelSampler(Sampler):
    pilots = 16
    batch = 200
    default_events = budgets.FAILOVER_EVENTS

    def __init__(self, request: Request, experiment: Experiment, is_replayable: bool = False) -> None:
        self._request = request.for_properties([NO_MODEL_ERROR.name]).with_listener(
            on_progress=lambda progress: request.report_progress(replace(progress, title=request.title))
        )
        self._experiment = experiment
        self._ranges: dict[str, int] = {}
        self._memory = min(request.memory // 2, budgets.FAILOVER_BYTES)
        self._threads = min(request.threads or usable_cores(), request.memory // 2 // self._memory, _MAX_THREADS)
        if obstacles := time_method(from_settled(self._request)).obstacles:
            raise UsageError("these runs skip the ticks between two steps, but {}: {}".format(*obstacles[0]))
        reject_open_iteration(experiment.model)
        timing_of(experiment.model).require_ticks()
        roomy = _with_room_in_links(with_room_for_loops(with_room_for_nodes(experiment.model)))
        self._bounded = roomy if is_replayable or has_phases(roomy) else _with_fine_tick(roomy)
        self._parts = min(_parts_of_tick(roomy), _MAX_PARTS) if has_phases(roomy) and not is_replayable else 1
        timing = timing_of(self._bounded)
        self.tick = as_fraction(timing.resolution) / self._parts
        self.longest_duration = self._parts * max([*longest_waits(self._bounded), timing.latency, 1])
        self._compile()

    def measure_all(self, seeds: Sequence[int], waits: Waits) -> list[np.void]:
        count = min(self._threads, len(seeds) // _RUNS_PER_THREAD)
        if count < 2:
            return [self._measure(seed, waits) for seed in seeds]
        self._twins += [self.walker.twin() for _ in range(count - 1 - len(self._twins))]
        parts = [seeds[k::count] for k in range(count)]
        with Threads(count) as threads:
            taken = threads.map(FailoverWalker.measure, [self.walker, *self._twins], parts, repeat(waits))
        pairs = chain.from_iterable(map(zip, parts, taken))
        measured = {seed: one for seed, one in pairs if one["ending"] != STOPPED}  # the others may need a compilation
        return [measured[seed] if seed in measured else self._measure(seed, waits) for seed in seeds]

    def _measure(self, seed: int, waits: Waits) -> np.void:
        check_deadlines()
        while (measured := self.walker.measure([seed], waits)[0])["ending"] == STOPPED:
            if not self.walker.has_failed:
                raise self._obstacle()
            if (trace := self._failing_trace(seed, waits)) is None:
                self._guess_room()
            else:
                self._make_room(trace)
            self._compile()
        return measured

    def _failing_trace(self, seed: int, waits: Waits) -> Trace | None:
        """Return the last run, which has failed, or one with whole ticks that fails, too."""
        walker = self.walker
        if self._parts > 1:
            walker = self._new_walker(parts=1)
            walker.measure(range(seed, seed + _TRIES_FOR_TRACE), Waits(*(time // self._parts for time in waits)))
        if walker.has_failed:
            with suppress(Undecided):  # the automaton lets more links stall in one instant than the interpreter
                return run_of(walker.space, self._model, walker.last_schedule()).failing_trace()
        return None

    def period(self, seed: int, waits: Waits) -> Period:
        period = Period()
        for stretch in _STRETCHES:
            half = stretch * waits.scale
            (measured,) = self.walker.measure([seed], Waits(half, 0, waits.patience, 1))
            if measured["ending"] in (STOPPED, UNSETTLED):
                break
            cycles = self.walker.last_cycles(measured["strike"] - 2 * half, measured["strike"])
            period = period_of(cycles)
            if not has_open_cycle(cycles):
                break
        return period

    def require_lasting_faults(self, seeds: Sequence[int], waits: Waits) -> None:
        model = self._experiment.model
        striking = {name for strike in self._experiment.strikes.values() for name in strike.rules}
        inherited = {name for base in filter(is_environment_class, type(model).__mro__) for name in vars(base)}
        own = (rule for rule in model.rules if rule.expiry is None and not belongs_to_environment(rule))
        if faults := striking & {rule.name for rule in own} - inherited:
            histories = []
            for seed in seeds:
                self._measure(seed, waits)
                histories.append(self.walker.last_history())
            require_lasting(faults, histories)

    def trace(self, seed: int, waits: Waits, events: str | None) -> Trace | None:
        if self._parts > 1:
            return None
        measured = self._measure(seed, waits)
        length = int(measured[events]) if events else None
        with suppress(Undecided, FullLink):
            return run_of(self.walker.space, self._model, self.walker.last_schedule(length)).trace()
        return None

    def own_steps(self, pace: int) -> tuple[str, ...]:
        rules = (move.rule for move in self.walker.moves_with_pace(pace))
        own = (rule for rule in rules if rule.name in self._experiment.model.rule_names)
        free = (rule for rule in own if rule.timing is not Pace.PROMPT and rule.bound is None)
        is_shown = (rule for rule in free if pace == AT_ONCE or not belongs_to_environment(rule))
        return tuple(dict.fromkeys(rule.name for rule in is_shown))

    def _compile(self) -> None:
        copies = (self._lifted(room) for room in _ROOMS)
        model = next(filter(None, copies), None)
        if model is None:
            raise GaveUp("the messages have no room for numbers that grow: give their other fields smaller types")
        control = compile_for_search(self._request.about(control_copy(model)), self._experiment.invariants)
        self._model = with_dead_counters_of(control.model, model)

        experiment = self._experiment
        idle = idle_warnings(experiment.model, idle_in_model(experiment.model), experiment.added)
        self.warnings = (*warnings_of(experiment.model, control.model), *idle)

        self._control = control
        self._twins: list[FailoverWalker] = []
        self.walker = self._new_walker(self._parts)

    def _new_walker(self, parts: int) -> FailoverWalker:
        experiment = self._experiment
        timing = timing_of(self._model)
        least_latency = parts * min(experiment.least_latency / as_fraction(timing.resolution), Fraction(timing.latency))
        strikes = [*experiment.strikes.values()]
        poll = self._request.deadline.check_time
        try:
            return FailoverWalker(
                self._control,
                strikes,
                experiment.invariants,
                experiment.is_cold,
                round(least_latency),
                parts,
                self._memory,
                poll,
            )
        except Undecided as problem:
            raise GaveUp(problem.with_remedy()) from None

    def _lifted(self, room: int) -> Model | None:
        """Counters are absolute, since normalizing them would double the time of the compiler."""
        with suppress(ModelMistake):  # a message has only so many bits
            return lift_by(absolute_model(self._bounded, room - 1), self._ranges, room, extra_capacity=0)
        return None

    def _make_room(self, trace: Trace) -> None:
        """Enlarge what the last step of a run has overflowed. Raise ``ModelMistake`` if it has failed otherwise."""
        fault = trace.fault
        assert fault is not None
        if isinstance(fault, Overflow) and fault.size.is_open:
            sizes = {size.name: value for size, value in open_sizes(self._bounded).items()}
            roomy = min(2 * fault.needed, MAX_CAPACITY) if fault.size.keyword else 4 * fault.needed
            with suppress(SizesTooLarge):
                if roomy >= fault.needed > sizes.get(fault.size.name, 0):
                    self._bounded = resized(self._bounded, {fault.size.name: roomy})
                    return
            raise GaveUp(f"a run outgrows the room that it can get: {fault.problem}")

        steps = ((step.before, step.step) for step in trace.steps)
        if not self._ranges and passes_bound(self._model, steps) and (ranges := extensible_ranges(self._model)):
            self._ranges = ranges
            return
        remedy = "conclave run with the same faults looks for the shortest such run"
        raise ModelMistake(f"a random run has a model error: {fault.problem}", remedy, fault.position)

    def _guess_room(self) -> None:
        """Enlarge all links, and then the ranges, if no trace tells why a step has failed."""
        model = self._bounded
        sizes = open_sizes(model).items()
        links = {size.name: value for size, value in sizes if size.name in model.networks and value < MAX_CAPACITY}
        with suppress(SizesTooLarge):
            if links:
                self._bounded = resized(model, {name: min(2 * value, MAX_CAPACITY) for name, value in links.items()})
                return
        if self._ranges or not (ranges := extensible_ranges(self._model)):
            problem = "a random run has a model error, or fills a link"
            raise GaveUp(f"{problem}; conclave run with the same faults looks for the shortest such run")
        self._ranges = ranges

    def _obstacle(self) -> GaveUp:
        walker = self.walker
        if walker.space.fields.obstacle == FULL:
            return OutOfMemory("the states of one run do not fit into memory: give more with --memory, or lower n")
        if walker.space.fields.obstacle == TOO_MANY_CLOCKS:
            return GaveUp(f"a run has more than {MAX_CLOCKS} timers and messages at once: lower n")
        if walker.is_cut_off:
            return GaveUp("a counter outgrows the room in a message: give the other fields smaller types")
        if 2 * walker.labels.size < MAX_STEPS:
            return GaveUp("a run has come to a state in which time cannot pass, and only a fault is possible")
        counts = walker.steps_by_rule()
        busiest = max(counts, key=counts.__getitem__)
        problem = f"a run takes more than {format_count(MAX_STEPS)} steps, most of them {busiest}"
        return GaveUp(f"{problem}: if these take no time, give them after=, or the messages a latency=")


def _with_room_in_links(model: Model) -> Model:
    """Guess the capacities, since a run that overflows one costs a compilation."""
    backlog = backlog_of_stalls(model)
    sizes = {size.name: value for size, value in open_sizes(model).items() if size.name in model.networks}
    guesses = {name: _first_capacity(model, name) + backlog.get(name, 0) for name in sizes}
    return resized(model, {name: max(value, guesses[name]) for name, value in sizes.items()})


def _first_capacity(model: Model, network: str) -> int:
    return _FIRST_CAPACITY_WITH_INSTANTS if holds_instants(model.networks[network].carries) else _FIRST_CAPACITY


def _with_fine_tick(model: Model) -> Model:
    return with_finer_tick(model, exact(as_fraction(timing_of(model).resolution) / _parts_of_tick(model)))


def _parts_of_tick(model: Model) -> int:
    timing = timing_of(model)
    limits = (timeout.most for timeout in timing.timeouts.values() if timeout.has_deadline)
    longest = max(*limits, *timing.suspend_lengths, timing.longest_stall, timing.latency, timing.leader_within or 1)
    return int(10 ** max(floor(log10(_TICKS / longest)), 0))
