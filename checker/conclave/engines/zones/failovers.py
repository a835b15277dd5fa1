"""Takes the runs that measure a failover (``kernels_failovers.py``). A seed determines each run.

The tables say when each move is taken. A fault is taken only as a strike, and then lasts as long as it may.
A step of the algorithm that has no duration is taken at once if it is fair, and otherwise only if time cannot pass.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from copy import copy
from fractions import Fraction
from functools import reduce
from itertools import pairwise
from math import prod
from random import Random
from typing import Any, NamedTuple, Self

import numpy as np

from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.search.memory.allocation import reserve
from conclave.engines.zones import kernels_failovers as paces
from conclave.engines.zones import kernels_runs as roles
from conclave.engines.zones.automaton import Automaton, Kind, Move
from conclave.engines.zones.kernels_failovers import STOPPED, FailoverRun, Measurement
from conclave.engines.zones.kernels_locations import Edge
from conclave.engines.zones.kernels_matrix import Location
from conclave.engines.zones.kernels_runs import TimedRun
from conclave.engines.zones.runs import Start, TimedWalker
from conclave.engines.zones.schedule import Schedule
from conclave.engines.zones.search import first_ages
from conclave.language.classes.bound_rules import Expiry, Rule
from conclave.language.data.types import holds_instants
from conclave.language.faults.party_crashes import crash_rules
from conclave.language.formulas.formula import Formula, atom
from conclave.language.formulas.negation_normal_form import to_nnf
from conclave.language.partitions import side_of
from conclave.language.party import PartyType
from conclave.language.properties import Property
from conclave.language.timeouts.expansion import active_repairs
from conclave.language.timeouts.waits import own_timers
from conclave.semantics.native.assembly import ModuleBuilder
from conclave.semantics.native.jit import JitModule
from conclave.semantics.transitions.expr import Expr, Sort, cells_in
from conclave.semantics.transitions.state_formulas import StateFormulas
from conclave.semantics.transitions.system import TransitionSystem
from conclave.specs.election import CAN_ELECT, uniqueness
from conclave.specs.failover import goal_of_failover, has_working_leader, reaches_service

MEASUREMENT = np.dtype([(name, np.int64) for name in Measurement.fields])
"""A ``Measurement`` as the record of an array."""
_BITS = 63
MAX_STEPS = 1 << 20
_SCRATCH = {
    *("planned", "valuation", "lateness", "spare", "delays", "labels", "edges"),
    *("left", "wishes", "observed", "observations"),
}
"""The arrays that a run writes."""
_WEIGHT = 1 << 18
"""Of a move without random arguments. The weights of one instant must add up to less than 2**32."""


class Strike(NamedTuple):
    """A kind of fault: the names of its rules, and how often it strikes."""

    rules: frozenset[str]
    times: int


class Waits(NamedTuple):
    """How long a run waits, in parts of a tick; see ``FailoverRun``."""

    scale: int
    rest: int
    patience: int
    period: int


class Cycles(NamedTuple):
    """What has happened in a stretch of a run.

    counts: for each value of a variable that takes its values in a fixed order, the times at which it has got it.
    others: the same for the other variables, and for each timer the times at which it has expired.
    """

    counts: list[Int64Array]
    others: list[Int64Array]


class History(NamedTuple):
    """A run: the rule and the time of each step, and some traits of each state, from the first one on.

    variables: the scalars of the model's own, without networks and times.
    behavior: equal for states in which the same nodes are followed, and the same timers run.
    """

    rules: list[Rule]
    times: Int64Array
    is_expiry: list[bool]
    variables: list[Int64Array]
    behavior: Int64Array


class FailoverWalker(TimedWalker):
    """Compiles the control copy of an election, and measures its runs. Without ``is_cold``, a leader settles first.

    All times count ``parts`` of a tick. Only with 1 is each run one that the interpreter can take.
    """

    _run: FailoverRun

    def __init__(
        self,
        control: TransitionSystem,
        strikes: Sequence[Strike],
        invariants: Sequence[Property],
        is_cold: bool,
        least_latency: int,
        parts: int,
        memory: int,
        on_pause: Callable[[], None],
    ) -> None:
        _observations(control, invariants)  # they decide which phases a timer has
        automaton = Automaton(control)
        super().__init__(automaton, memory, MAX_STEPS, Random(0), on_pause)
        module = ModuleBuilder()
        sent = (move.instance.sends for move in automaton.moves)
        values = [*_observations(automaton.control, invariants), *sent]
        self.space.add_function(module, "observe", values, {})
        self._code = JitModule(module.text(), optimized=False)

        kinds = {rule: kind for kind, strike in enumerate(strikes) for rule in strike.rules}
        moves = [*zip(automaton.moves, self._arrays["role"].tolist(), strict=True)]
        self._repairs = _repairs(automaton)
        fault_slots = _fault_slots(automaton, self._repairs)
        names = [*dict.fromkeys(move.rule.name for move, _ in moves)]
        tables = {
            "rule_bit": np.array([1 << names.index(move.rule.name) % _BITS for move, _ in moves]),
            "fault_slots": np.array([*fault_slots, 0]),
            "pace": np.array([_pace(move, role, kinds, self._repairs) for move, role in moves]),
            "place": np.array([move.block.place for move, _ in moves]),
            "weight": np.array([max(round(_WEIGHT * _chance(move)), 1) for move, _ in moves]),
            "is_tie": np.array([int(move.rule.is_clocked_tie) for move, _ in moves]),
            "fault": np.array([kinds.get(move.rule.name, 0) for move, _ in moves]),
            "victims": np.array([_victims(control.model, move) for move, _ in moves]),
            "budgets": np.array([*(strike.times for strike in strikes), 0]),
            "left": np.zeros(len(strikes) + 1, np.int64),
            "wishes": np.zeros(len(moves), np.int64),
            "observed": np.zeros(len(values), np.int64),
            "observations": reserve(self.space.max_locations, np.int64),
        }
        stalls = (kinds[move.rule.name] for move, role in moves if role == roles.STALL and move.rule.name in kinds)
        run = FailoverRun.new(
            kinds=len(strikes),
            stall_kind=next(stalls, -1),
            least_latency=least_latency,
            has_suspends=bool(automaton.timing.suspend_lengths),
            observe=self._code.address("observe"),
            is_cold=is_cold,
            parts=parts,
            fault_slot_count=len(fault_slots),
            **tables,
        )
        self._arrays |= tables
        run.memory[: TimedRun.size] = self._run.memory
        run.set(max_steps=MAX_STEPS)
        self._run = run
        self._start = Start(0, 0)
        self._oldest = [first_ages(self.space, location)[1] for location, _ in self._starts]

    @property
    def has_failed(self) -> bool:
        """Whether the last run has ended at a step that is a model error."""
        return bool(self._run.found)

    @property
    def is_cut_off(self) -> bool:
        """Whether it has ended at a bound of the model."""
        return bool(self._run.is_cut_off)

    def twin(self) -> Self:
        """Return a walker for another thread. It shares the machine code, and the tables that no run changes."""
        twin = copy(self)
        twin.space = self.space.twin(self._memory)
        fresh = {name: reserve(array.size, np.int64) for name, array in self._arrays.items() if name in _SCRATCH}
        twin._arrays = self._arrays | fresh
        twin._run = self._run.copy()
        twin._run.set(space=twin.space.fields, **fresh)
        twin._starts = twin._find_starts()
        return twin

    def moves_with_pace(self, pace: int) -> list[Move]:
        """Return the moves that stand for steps of the model, and are taken in this way."""
        paced = zip(self.space.automaton.moves, self._arrays["pace"].tolist(), strict=True)
        steps = (move for move, own in paced if own == pace and move.kind is Kind.STEP)
        return [move for move in steps if move.rule.method not in self._repairs]

    def measure(self, seeds: Sequence[int], waits: Waits) -> list[np.void]:
        """Take the run of each seed, and return their ``MEASUREMENT``. One that is ``STOPPED`` is the last."""
        results = np.zeros(len(seeds), MEASUREMENT)
        endings = results["ending"]
        first = results.ctypes.data
        run = self._run
        run.set(**waits._asdict())
        for k, seed in enumerate(seeds):
            self._prepare()
            rest, state = divmod(seed, len(self._starts))
            self._start = Start(state, rest % (self._oldest[state] + 1))
            run.random = seed
            self.space.kernels.take_failover_run(run, *self._beginning(self._start), first + k * Measurement.bytes)
            if endings[k] == STOPPED:
                return [*results[: k + 1]]
        return [*results]

    def last_schedule(self, events: int | None = None) -> Schedule:
        """Return the last run, or its first events. Requires whole ticks."""
        run = self._last_run(0, self._start)
        return self.schedule(run._replace(script=run.script[:events]))

    def last_cycles(self, begin: int, end: int) -> Cycles:
        """Return what the last run has done between two times."""
        times = np.cumsum(self._arrays["delays"][: self._run.length])
        is_within = (begin <= times) & (times < end)
        times = times[is_within]
        labels = self.labels[is_within]
        is_expiry = self._arrays["role"][labels] == roles.EXPIRY
        cycles = Cycles([], _grouped(times[is_expiry], self._arrays["slot"][labels[is_expiry]]))

        for _, column in self._variables_in(self.space.column(Edge.target, self.edges[is_within])):
            changes = np.flatnonzero(np.diff(column)) + 1
            values = column[changes].tolist()
            has_fixed_order = len({*pairwise(values)}) == len({*values[:-1]})
            (cycles.counts if has_fixed_order else cycles.others).extend(_grouped(times[changes], column[changes]))
        return cycles

    def last_history(self) -> History:
        space = self.space
        model = space.system.model
        start, _ = self._beginning(self._start)
        locations = np.concatenate([[start], space.column(Edge.target, self.edges)])
        timed = (name for name, declared in model.variables.items() if holds_instants(declared))
        left_out = {*model.networks, *timed, *(timer.variable for timer in own_timers(model))}
        distinct, order = np.unique(locations, return_inverse=True)
        numbers: dict[tuple[int, ...], int] = {}
        behaviors = [numbers.setdefault(self._behavior(location), len(numbers)) for location in distinct.tolist()]
        return History(
            rules=[space.automaton.moves[label].rule for label in self.labels.tolist()],
            times=np.cumsum(self._arrays["delays"][: self._run.length]),
            is_expiry=(self._arrays["role"][self.labels] == roles.EXPIRY).tolist(),
            variables=[column for name, column in self._variables_in(locations) if name not in left_out],
            behavior=np.array(behaviors)[order],
        )

    def _behavior(self, address: int) -> tuple[int, ...]:
        """Return the nodes that are followed in a location of the last run, and the slots of the timers that run."""
        space = self.space
        location = space.record(Location, address)
        labels = space.array(location.labels, location.fanout, np.int32)
        slots = self._arrays["slot"][labels[self._arrays["role"][labels] == roles.EXPIRY]]
        observed = space.array(self._arrays["observations"][location.number], paces.OBSERVATIONS, np.int64)
        return int(observed[paces.LEADERS]), *np.unique(slots).tolist()

    def _variables_in(self, locations: Int64Array) -> Iterator[tuple[str, Int64Array]]:
        """Yield each scalar of the model's own, with its values. A ``Counter`` is left out, since it never returns."""
        space = self.space
        model = space.system.model
        hidden = {*space.automaton.timing.variables, *(variable.name for variable in model.counting)}
        own = model.variables.keys() - hidden
        addresses, order = np.unique(space.column(Location.state, locations), return_inverse=True)
        states = [space.native.layout.unpack(space.array(one, space.native.words, np.uint64)) for one in addresses]
        for cell in space.system.cells:
            if cell.variable in own and cell.kind is not Sort.FIFO:
                yield cell.variable, np.array([state[cell.number] for state in states], np.int64)[order]

    def _prepare(self) -> None:
        locations = self.space.fields.count
        super()._prepare()
        if self.space.fields.count < locations:
            self._arrays["observations"][:locations] = 0


def _grouped(times: Int64Array, keys: Int64Array) -> list[Int64Array]:
    return [times[keys == key] for key in set(keys.tolist())]


def _fault_slots(automaton: Automaton, repairs: Collection[str]) -> list[int]:
    """Return the numbers of the slots whose clocks tell for how long a fault has lasted."""
    clocks = automaton.clocks
    lasting = {slot for timer, slot in clocks.timers.items() if timer.timeout.rule.method in repairs}
    lasting.update(clocks.stalls.values())
    return [number for number, slot in enumerate(clocks.slots) if slot in lasting]


def _evaluator(system: TransitionSystem) -> Callable[[Formula], Expr]:
    formulas = StateFormulas(system, system.terms)
    return lambda condition: formulas.value(to_nnf(resolve_atoms(system.model, condition), positive=True))


def _observations(system: TransitionSystem, invariants: Sequence[Property]) -> list[Expr]:
    """Return the first ``OBSERVATIONS`` of the kernel."""
    model: Any = system.model
    terms = system.terms
    value = _evaluator(system)
    followed = (value(atom(goal_of_failover(model), arguments=(node,))) for node in model.Node)
    bits = (terms.ite(is_followed, terms.int(1 << node), terms.int(0)) for node, is_followed in enumerate(followed))
    conditions = atom(has_working_leader), CAN_ELECT, atom(uniqueness)
    broken = terms.int(0)
    for number, invariant in reversed([*enumerate(invariants, 1)]):
        predicate = system.compile_predicate(invariant.name, invariant.function, ())
        broken = terms.ite(terms.and_(predicate.value, terms.not_(predicate.error)), broken, terms.int(number))
    return [reduce(terms.add, bits), *map(value, conditions), broken]


def _pace(move: Move, role: int, chosen: Collection[str], repairs: Collection[str]) -> int:
    rule = move.rule
    if rule.name in chosen:
        return paces.AS_STRIKE
    if role == roles.RECEIPT:
        return paces.IN_TRANSIT
    if role == roles.RIPENING:
        return paces.AT_DEADLINE
    if role == roles.EXPIRY:
        return paces.AT_DEADLINE if rule.method in repairs else paces.IN_RANGE
    if role != roles.PLAIN:
        return paces.NOT_AT_ALL
    return paces.AT_ONCE if rule.is_fair and rule.method not in repairs else paces.IF_FORCED


def _repairs(automaton: Automaton) -> set[str]:
    """Return the steps that end a built-in fault, or one that ``party_cuts`` limits."""
    model = automaton.system.model
    wake_ups = (rule.name for rule in model.rules if rule.ends_suspend)
    own = _reconnections(automaton) if model.__store_fault__ else ()
    return {*active_repairs(model), *(rule.name for rule in crash_rules(model)), *wake_ups, *own}


def _reconnections(automaton: Automaton) -> Iterator[str]:
    """Yield the steps that write the cells by which the ``__store_fault__`` cuts a node off from its service."""
    model: Any = automaton.system.model
    value = _evaluator(automaton.control)
    read = cells_in(value(atom(reaches_service, arguments=(node,))) for node in model.Node)
    faults = (move for move in automaton.moves if move.rule.name == model.__store_fault__)
    cut = read & {cell for move in faults for cell in move.instance.own_updates}
    steps = (move for move in automaton.moves if move.kind is Kind.STEP and not move.is_fault)
    return (move.rule.method for move in steps if not cut.isdisjoint(move.instance.own_updates))


def _chance(move: Move) -> Fraction:
    """Return the probability of the random arguments of a move."""
    arguments = move.block.arguments
    chosen = zip(move.rule.parameters, arguments[len(arguments) - len(move.rule.parameters) :], strict=False)
    chances = (
        dict(parameter.probabilities).get(argument.value, Fraction(1, parameter.type.size))
        for parameter, argument in chosen
        if parameter.is_random
    )
    return prod(chances, start=Fraction(1))


def _victims(model: Any, move: Move) -> int:
    """Return the bits of the nodes that a move names. An early timeout hits the others, a partition its small side."""
    if move.rule.name != "partition" or len(move.block.arguments) != 1:
        nodes = {one.value for one in move.block.arguments if one.type == model.Node or isinstance(one.type, PartyType)}
        return sum(1 << node for node in model.Node if (node in nodes) != (move.rule.expiry is Expiry.EARLY))
    sides = [side_of(model, move.block.arguments[0].value, node) for node in model.Node]
    return sum(1 << node for node, side in enumerate(sides) if 2 * sides.count(side) <= model.n)
