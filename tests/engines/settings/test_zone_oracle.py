"""The ordinary search agrees with each tile and each run's polytope, at all points of a grid that lie inside."""

from fractions import Fraction
from itertools import product
from pathlib import Path
from random import Random

import numpy as np
import pytest
import z3

from conclave import ANY, Election, Network, Param, Range, Timer, Var, check, timeout, when, within
from conclave.base.deadline import Deadline, OutOfTime, under_deadline
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.engines.settings.oracle import Kind
from conclave.engines.settings.parametric import ParametricAutomaton
from conclave.engines.settings.paths import TimeConstraints
from conclave.engines.settings.polytope import Face, Polytope, dot, point_of
from conclave.engines.settings.zone_oracle import ZoneOracle
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.kernels_matrix import Location
from conclave.engines.zones.search import ZoneSearch, initial_locations
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.symmetry import identity
from conclave.language.data.sizes import resized
from conclave.language.timeouts.waits import control_copy
from conclave.loading.find_model import find_model
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.requests.request import Request
from conclave.specs.election import uniqueness

MODELS = Path(__file__).parent / "models"
MEMORY = 1 << 28
Node = Election.Node
Fischer = find_model(str(MODELS / "fischer.py"))
Heartbeat = find_model(str(MODELS / "heartbeat.py"))


class Handover(Election):
    """Node 0 resigns after some rounds, and node 1 takes over after a fixed time."""

    period = Param(10)
    wait = Param(50)

    rounds = Var(Range(0, 4))
    has_taken_over = Var(bool)

    @timeout(after=period)
    def count(self):
        when(self.rounds < 3)
        self.rounds += 1

    @timeout(after=wait)
    def take_over(self):
        when(not self.has_taken_over)
        self.has_taken_over = True

    def is_leader(self, i):
        return self.rounds < 3 if i == 0 else self.has_taken_over


class Backoff(Handover):
    @timeout(after=lambda m: m.period * (m.rounds + 1))
    def count(self):
        when(self.rounds < 3)
        self.rounds += 1


class Leased(Handover):
    lease = Var(Timer(most=20))

    @timeout(after=Handover.period)
    def count(self):
        when(self.rounds < 3)
        self.rounds += 1
        self.lease = 20

    def is_leader(self, i):
        return self.lease > 0 if i == 0 else self.has_taken_over


class Overflowing(Handover):
    @timeout(after=Handover.period)
    def count(self):
        when(not self.has_taken_over)
        self.rounds += 1

    def is_leader(self, i):
        return i == 0


class Bounded(Overflowing):
    @timeout(after=Handover.period)
    def count(self):
        when(not self.has_taken_over)
        within(self.rounds < 3)
        self.rounds += 1


class Unordered(Heartbeat):
    net = Network(Node, carries=None, order=ANY, duplicates=Election.duplicates)


def opened(model, grid, memory=MEMORY, asks_failover=False):
    model = resized(model, dict.fromkeys(model.networks, 12))
    ranges = {name: (Fraction(min(values)), Fraction(max(values))) for name, values in grid.items()}
    parametric = ParametricAutomaton(model, ranges, Request(model, properties=["uniqueness"]).selection.states)
    space = parametric.space(MEMORY, is_symmetric=True)
    return parametric, ZoneOracle(parametric, space, memory, asks_failover=asks_failover)


def points_of(grid):
    """Return the points of a grid, which have ties, and as many between them, which have none."""
    random = Random(0)
    on_grid = [point_of(setting) for setting in product(*grid.values())]
    draw = lambda values: random.randint(int(min(values) * 10**6), int(max(values) * 10**6))  # noqa: E731
    return on_grid + [(10**6, *map(draw, grid.values())) for _ in on_grid]


def ends_with_two_leaders(trace):
    trace.model.load(trace.states[-1])
    return not uniqueness(trace.model)


def ordinary_zones_violate_uniqueness(model):
    properties = Request(model, properties=["uniqueness"]).selection.states
    automaton = Automaton(compile_model(control_copy(model), properties, for_search=True))
    space = ZoneSpace(automaton, compile_native(automaton.system, optimized=False), MEMORY, [identity(automaton)])
    search = ZoneSearch(space).from_start(initial_locations(space))
    if any(space.column(Location.violated, space.locations).any() for _ in search.slices()):
        return True
    assert not search.has_failed
    return False


def beating(model=Heartbeat, **parameters):
    return model(**{"n": 2, "patience": 30, "period": 20, "latency": 5, "slow_links": 0} | parameters)


STAGGERS = {"stagger": [24, 25, 26, 30, 31, 45, 46, 70], "latency": [5, 10]}
CASES = {
    "rounds": lambda: (Handover(n=2), {"period": [10, 11], "wait": [30, 31, 33, 34]}),
    "tenths": lambda: (Handover(n=2), {"period": [Fraction("0.1"), 1], "wait": [Fraction("0.3"), Fraction("0.4")]}),
    "symmetry": lambda: (Fischer(n=3), {"write": [0, 20, 21], "wait": [10, 20, 21, 22]}),
    "backoff": lambda: (Backoff(n=2), {"period": [10, 11], "wait": [30, 60, 61, 66, 67]}),
    "phases": lambda: (Leased(n=2), {"period": [10, 25], "wait": [30, 49, 50, 94, 95]}),
    "crash": lambda: (beating(n=3, crashes=1), STAGGERS),
    "loss": lambda: (beating(losses=1), STAGGERS),
    "duplicate": lambda: (beating(Unordered, duplicates=1), STAGGERS),
    "stall": lambda: (beating(slow_links=1, longest_stall=20), STAGGERS),
    "stalls": lambda: (beating(slow_links=2, longest_stall=10), STAGGERS),
    "open stall": lambda: (beating(slow_links=1, latency=0), {"stagger": [25, 26, 45, 46], "longest_stall": [5, 25]}),
    "pause": lambda: (beating(pauses=1, longest_stall=20), STAGGERS),
    "late start": lambda: (beating(start_within=20), STAGGERS),
}


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("case", CASES)
def test_parts_agree_with_the_ordinary_search(case) -> None:
    model, grid = CASES[case]()
    parametric, oracle = opened(model, grid)
    parts = [oracle.decide(point, parametric.domain) for point in points_of(grid)]
    assert {part.kind for part in parts} == {Kind.SAFE, Kind.UNSAFE}

    for setting in product(*grid.values()):
        ordinary = parametric.model_at(setting)
        is_violated = ordinary_zones_violate_uniqueness(ordinary)
        containing = [part for part in parts if point_of(setting) in part.region]
        assert {part.kind for part in containing} == {Kind.UNSAFE if is_violated else Kind.SAFE}, setting
        if is_violated:
            for path in {tuple(part.evidence.edges): part.evidence for part in containing}.values():
                assert ends_with_two_leaders(path.trace(ordinary, setting))


def test_the_limit_of_a_failover_is_one_more_parameter() -> None:
    grid = {"stagger": [50, 70], "latency": [5, 10]}
    parametric, oracle = opened(beating(crashes=1), grid, asks_failover=True)
    domain = parametric.domain.with_range(0, 200)
    parts = [oracle.decide(point, domain) for point in points_of(grid | {"limit": [1, 85, 86, 110, 111]})]
    for setting in product(*grid.values()):
        verdicts = check(parametric.model_at(setting), bounded=True, threads=1).verdicts
        longest = next(int(verdict.failover.time) for verdict in verdicts if verdict.failover)
        for limit, kind in ((longest, Kind.UNSAFE), (longest + 1, Kind.SAFE)):
            assert {part.kind for part in parts if (1, *setting, limit) in part.region} == {kind}


BOX = {"period": [5, 20], "wait": [5, 100]}


def test_a_model_error_has_its_settings_and_its_run() -> None:
    parametric, oracle = opened(Overflowing(n=2), BOX)
    part = oracle.decide((1, 10, 45), parametric.domain)
    assert part.kind is Kind.MODEL_ERROR
    assert part.faces_within(parametric.domain) == (Face((0, -4, 1)),)
    assert part.evidence.trace(parametric.model_at((20, 80)), (20, 80)).fault is not None


def test_a_tile_without_a_cut_off_has_none_anywhere() -> None:
    parametric, oracle = opened(Bounded(n=2), BOX)
    cut = oracle.decide((1, 10, 45), parametric.domain)
    assert cut.is_bounded
    assert [move.rule.name for move in cut.evidence.cut_off] == ["count"]
    whole = oracle.decide((1, 10, 35), parametric.domain)
    assert not whole.is_bounded
    assert whole.region.implies(Face((0, 4, -1), True))


def test_large_numbers_get_the_right_answer_or_none() -> None:
    parametric, oracle = opened(Handover(n=2), BOX, asks_failover=True)
    domain = parametric.domain.with_range(0, 100)
    parts = [oracle.decide((1 << bits, 10 << bits, 50 << bits, (20 << bits) + 1), domain) for bits in range(40, 70)]
    assert {part and part.kind for part in parts} == {Kind.SAFE, None}


def test_little_memory_gives_the_right_answer_or_none() -> None:
    parametric, _ = opened(Fischer(n=3), {"write": [1, 100], "wait": [1, 100]})
    space = parametric.space(MEMORY)
    oracles = (ZoneOracle(parametric, space, memory) for memory in range(0, 100_000, 1000))
    tiles = [oracle.decide((1, 10, 27), parametric.domain) for oracle in oracles]
    assert {tile and tile.faces_within(parametric.domain) for tile in tiles} == {None, (Face((0, -1, 1), True),)}


def test_an_oracle_that_was_stopped_goes_on_in_short_turns(monkeypatch) -> None:
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    parametric, oracle = opened(Fischer(n=3), {"write": [1, 100], "wait": [1, 100]})
    with pytest.raises(OutOfTime), under_deadline(Deadline(0)):
        oracle.decide((1, 10, 5), parametric.domain)
    assert oracle.decide((1, 10, 10), parametric.domain).kind is Kind.UNSAFE
    assert oracle.decide((1, 10, 11), parametric.domain).kind is Kind.SAFE


def test_a_path_of_hulls_refutes_only_if_it_is_a_run(monkeypatch) -> None:
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    dynamo = find_model(str(MODELS / "dynamo.py"))(n=2, crashes=1, slow_links=0, heartbeat=10_000, latency=10)
    leases = [5999, 6000, 6121]
    parametric, oracle = opened(dynamo, {"lease": leases})
    for lease in leases:
        part = oracle.decide((1, lease), parametric.domain)
        is_violated = ordinary_zones_violate_uniqueness(parametric.model_at((lease,)))
        assert part.kind is (Kind.UNSAFE if is_violated else Kind.SAFE)
        assert is_violated or not oracle._search.has_hulls


@pytest.mark.parametrize("scale", [1, 10**20])
def test_the_settings_of_constraints_agree_with_z3(scale) -> None:
    random = Random(0)
    times = z3.RealVector("time", 3)
    parameters = z3.RealVector("parameter", 2)
    points = [(1, x * scale, y * scale) for x, y in product(range(3), repeat=2)]
    for _ in range(150):
        forms = [(random.randint(0, 1) * scale, random.randint(-1, 1), random.randint(-1, 1)) for _ in range(6)]
        bounds = [Face(form, random.random() < 0.3) for form in forms]
        rows = [(*random.sample(range(3), 2), k) for k in range(6)]
        solver = z3.SimpleSolver()
        for i, j, k in rows:
            slack = dot(forms[k], [1, *parameters]) - times[i] + times[j]
            solver.add(slack > 0 if bounds[k].is_strict else slack >= 0)
        expected = [solver.check(parameters[0] == x, parameters[1] == y) == z3.sat for _, x, y in points]
        if any(expected):
            region = TimeConstraints(3, np.array(rows), bounds).region(Polytope.box([(0, 2 * scale)] * 2))
            assert [point in region for point in points] == expected
