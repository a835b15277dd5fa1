"""Takes seeded random runs of an automaton (``kernels_runs.py``), and shrinks those that find something.

Locations only serve as a cache, which is emptied between two runs once it is half full.
"""

from collections.abc import Callable, Hashable
from random import Random
from typing import NamedTuple

import numpy as np

from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.search.memory.allocation import reserve
from conclave.engines.zones import kernels_runs
from conclave.engines.zones.automaton import Automaton, Kind, Move
from conclave.engines.zones.clocks import Slot
from conclave.engines.zones.kernels_locations import Edge
from conclave.engines.zones.kernels_matrix import MAX_CLOCKS
from conclave.engines.zones.kernels_runs import TimedRun
from conclave.engines.zones.schedule import Event, Schedule, schedule_to_start
from conclave.engines.zones.search import first_ages, first_valuation, initial_locations
from conclave.engines.zones.space import LeadIn, ZoneSpace
from conclave.engines.zones.symmetry import identity
from conclave.language.classes.bound_rules import Expiry
from conclave.language.timeouts.waits import longest_waits
from conclave.semantics.native.compiled import NativeSystem, compile_native
from conclave.semantics.results.scope_text import belongs_to_environment

REPAIR_PLAN = 0
"""The plan of the steps that end a fault and have no deadline."""
_REPAIRS = object()
_LEADS = {Kind.CUT_OFF: kernels_runs.TO_HORIZON, Kind.ERROR: kernels_runs.TO_ERROR}
_EVENTS_PER_CALL = 20
"""A run costs at least as much as so many events, so that empty runs use up a budget, too."""


class Start(NamedTuple):
    """The index of an initial state, and the value with which the clock of a ``Truncation`` begins."""

    state: int
    age: int


class Find(NamedTuple):
    """A run that ends in a violation.

    violated: the bits of the predicates, or ``MODEL_ERROR``.
    script: a row for each event, with its delay and its label.
    """

    violated: int
    start: Start
    script: Int64Array
    faults: int
    steps: int

    @property
    def cost(self) -> tuple[int, int]:
        """What shrinking reduces."""
        return self.faults, self.steps


class _LocationCache(ZoneSpace):
    def clear(self) -> None:
        """Forget all records. Their addresses become invalid."""
        self._heap[: self.memory // 8] = 0
        self._arrays["buckets"][:] = 0
        self.fields.set(free=self._base, count=0, obstacle=0, described=0, expanded=0)
        vars(self).pop("edges_to_start", None)


class TimedWalker:
    """Compiles an automaton, and takes its runs in ``memory`` bytes. It calls ``on_pause`` before each run.

    With a ``lead_in``, the runs begin at its end.
    """

    def __init__(
        self,
        automaton: Automaton,
        memory: int,
        max_steps: int,
        random: Random,
        on_pause: Callable[[], None],
        native: NativeSystem | None = None,
        lead_in: LeadIn | None = None,
    ) -> None:
        native = native or compile_native(automaton.system, optimized=False)
        self.space = _LocationCache(automaton, native, memory, [identity(automaton)], lead_in=lead_in)
        self.work = 0
        """The events of all runs, with those of shrinking."""
        self._memory = memory
        self._max_steps = max_steps
        self._random = random
        self._on_pause = on_pause

        self._rules = np.array([move.block.rule for move in automaton.moves])
        tables = _move_tables(automaton)
        timing = automaton.timing
        durations = sorted({*longest_waits(automaton.system.model)}) or [max(timing.latency, 1)]
        self._arrays = {
            **tables,
            **{name: np.zeros(MAX_CLOCKS, np.int64) for name in ("valuation", "lateness", "spare")},
            **{name: reserve(max_steps + 1, np.int64) for name in ("delays", "labels", "edges")},
            "durations": np.array(durations, np.int64),
        }
        self._run = TimedRun.new(
            space=self.space.fields,
            plans=tables["planned"].size,
            duration_count=len(durations),
            longest_stall=timing.longest_stall,
            **self._arrays,
        )
        self._starts = self._find_starts()

    @property
    def labels(self) -> Int64Array:
        """The moves of the last run."""
        return self._arrays["labels"][: self._run.length]

    @property
    def edges(self) -> Int64Array:
        """The addresses of its edges, which are valid until the next run."""
        return self._arrays["edges"][: self._run.length]

    @property
    def faults(self) -> int:
        """How many faults have struck in the last run, with its stalls."""
        return self._run.faults

    @property
    def stalls(self) -> int:
        return self._run.stalls

    def steps_by_rule(self) -> dict[str, int]:
        """Count the moves of the last run."""
        counts = np.bincount(self._rules[self.labels]).tolist()
        return {rule.name: count for rule, count in zip(self.space.system.rules, counts, strict=False)}

    def walk(self, wanted: int) -> Find | None:
        """Take a random run, until it violates one of the ``wanted`` predicates or a step fails."""
        return self._walk(wanted, self._max_steps, self._max_steps)

    def branch(self, earlier: Find, events: int) -> Find:
        """Return a run that goes on at random after so many events of an earlier one. ``edges`` has only the rest."""
        self._follow(earlier, earlier.script[:events])
        run = self._run
        prefix = self._last_run(run.found, earlier.start)
        if not run.goes_on:
            return prefix
        run.set(max_steps=self._max_steps - prefix.steps, random=self._random.getrandbits(64))
        self.space.kernels.take_timed_run(run, run.location, self._arrays["valuation"])
        self._finish(earlier.start)
        rest = self._last_run(run.found, earlier.start)
        script = np.concatenate([prefix.script, rest.script])
        return rest._replace(script=script, faults=prefix.faults + rest.faults, steps=prefix.steps + rest.steps)

    def empty_run(self) -> Find:
        """Return a run without events, from a random start."""
        return Find(0, self._plan_run(0, self._max_steps, self._max_steps), np.empty((0, 2), np.int64), 0, 0)

    def shrink(self, find: Find, events: int) -> Find:
        """Return a run with the same violation, and with as few faults and steps as so many events can find."""
        end = self.work + events // 2
        while self.work < end and find.steps:
            if find.faults and self._random.random() < 0.5:
                other = self._walk(find.violated, min(2 * find.steps, self._max_steps), find.faults - 1)
            else:
                other = self._walk(find.violated, find.steps - 1, find.faults)
            find = _simpler(find, other)
        return self._without_needless_events(find, end + events // 2)

    def schedule(self, find: Find) -> Schedule:
        """Return the edges of a run, which are valid until the next run."""
        self._follow(find, find.script)
        edges = self.edges.tolist()
        delays = self._arrays["delays"][: self._run.length].tolist()
        records = (self.space.record(Edge, edge) if edge else None for edge in edges)
        if self.space.lead_in is None:
            return Schedule(self._starts[find.start.state][0], [*map(Event, delays, records)], age=find.start.age)
        way = schedule_to_start(self.space)
        return way._replace(prefix=[*way.prefix, *map(Event, delays, records)])

    def _without_needless_events(self, find: Find, end: int) -> Find:
        """Delete ever shorter pieces of a run, from its last to its first, until the work reaches ``end``."""
        size = len(find.script) // 2
        while size:
            for first in range(len(find.script) - size, -1, -size):
                if self.work >= end:
                    return find
                script = np.delete(find.script, slice(first, first + size), axis=0)
                find = _simpler(find, self._follow(find, script))
            size //= 2
        return find

    def _walk(self, wanted: int, max_steps: int, max_faults: int) -> Find | None:
        start = self._plan_run(wanted, max_steps, max_faults)
        self.space.kernels.take_timed_run(self._run, *self._beginning(start))
        return self._finish(start)

    def _plan_run(self, wanted: int, max_steps: int, max_faults: int) -> Start:
        """Set the limits and the seed of a random run, and return its start."""
        self._prepare()
        start = self._draw_start()
        self._run.set(wanted=wanted, max_steps=max_steps, max_faults=max_faults, random=self._random.getrandbits(64))
        return start

    def _draw_start(self) -> Start:
        """Half of the ages lie at an end of their range, where truncation takes off the most or the least."""
        random = self._random
        state = random.randrange(len(self._starts))
        _, oldest = first_ages(self.space, self._starts[state][0])
        if not oldest or self.space.lead_in is not None:
            return Start(state, 0)
        return Start(state, random.choice([0, oldest]) if random.randrange(2) else random.randint(0, oldest))

    def _beginning(self, start: Start) -> tuple[int, Int64Array]:
        """Return the location and the valuation in which a run begins."""
        location, valuation = self._starts[start.state]
        if start.age:
            clock, _ = first_ages(self.space, location)
            valuation = valuation.copy()
            valuation[clock] += start.age
        return location, valuation

    def _follow(self, find: Find, script: Int64Array) -> Find | None:
        self._prepare()
        self._run.set(wanted=find.violated, max_steps=self._max_steps)
        self.space.kernels.follow_script(self._run, *self._beginning(find.start), script, len(script))
        return self._finish(find.start)

    def _prepare(self) -> None:
        self._on_pause()
        if self.space.fields.obstacle or self.space.memory > self._memory // 2:
            self.space.clear()
            self._starts = self._find_starts()

    def _finish(self, start: Start) -> Find | None:
        """Count the work of the last run, and return what it has found."""
        run = self._run
        self.work += max(run.length, _EVENTS_PER_CALL)
        return self._last_run(run.found, start) if run.found else None

    def _last_run(self, violated: int, start: Start) -> Find:
        run = self._run
        script = np.column_stack([self._arrays["delays"][: run.length], self.labels])
        return Find(violated, start, script, run.faults, run.steps)

    def _find_starts(self) -> list[tuple[int, Int64Array]]:
        starts = initial_locations(self.space).tolist()
        if self.space.lead_in is not None:
            return [(starts[0], self.space.lead_in.valuation)]
        return [(start, first_valuation(self.space, start)) for start in starts]


def _simpler(find: Find, other: Find | None) -> Find:
    if other is None or other.violated != find.violated:
        return find
    return min(find, other, key=lambda one: one.cost)


def _move_tables(automaton: Automaton) -> dict[str, Int64Array]:
    """Return the fields of ``TimedRun`` that describe the moves."""
    slots = {slot: number for number, slot in enumerate(automaton.clocks.slots)}
    plans: dict[Hashable, int] = {_REPAIRS: REPAIR_PLAN}
    roles = [_role_of(automaton, move) for move in automaton.moves]
    return {
        "role": np.array([role for role, _, _ in roles]),
        "leads": np.array([_LEADS.get(move.kind, kernels_runs.TO_TARGET) for move in automaton.moves]),
        "slot": np.array([-1 if slot is None else slots[slot] for _, slot, _ in roles]),
        "plan": np.array([plans.setdefault(subject, len(plans)) for _, _, subject in roles]),
        "planned": np.zeros(len(plans), np.int64),
    }


def _role_of(automaton: Automaton, move: Move) -> tuple[int, Slot | None, Hashable]:
    """Return the role of a move, the slot that it waits for, and the link or the fault whose plan it follows."""
    timing = automaton.timing
    if move.kind is Kind.IDLING:
        return kernels_runs.IDLING, None, None
    if move.kind is Kind.LEAVING:
        return kernels_runs.RIPENING, None, None
    if move.kind is Kind.CROSSING:
        return kernels_runs.RIPENING, None if move.bounds[0].is_upper else move.bounds[0].slot, None
    if move.kind is Kind.RIPENING:
        return kernels_runs.RIPENING, move.bounds[0].slot if move.bounds else None, None

    for link, slot in automaton.clocks.links.items():
        if timing.stalled_by(move.rule) and link.stall in move.instance.own_updates:
            return kernels_runs.STALL, None, link.ends
        if timing.released_by(move.rule) and link.stall in move.instance.own_updates:
            return kernels_runs.PLAIN, None, link.ends
        if move.block.queue == link.queue and not move.is_fault:
            return kernels_runs.RECEIPT, slot, link.ends

    if move.bounds and move.rule.expiry is not Expiry.EARLY:
        timeout = timing.timeouts.get(move.rule.method)
        if timeout is not None and timeout.has_deadline:
            return kernels_runs.EXPIRY, move.bounds[0].slot, None
    if move.is_fault:
        return kernels_runs.FAULT, None, move.rule.name
    return kernels_runs.PLAIN, None, _REPAIRS if belongs_to_environment(move.rule) else None
