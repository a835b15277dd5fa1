"""The operations on DBMs do what their formulas say of sets of valuations, which these tests enumerate."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import product
from random import Random

import numpy as np
import pytest

from conclave.engines.zones import kernels_matrix
from conclave.engines.zones.kernels_matrix import (
    UNBOUNDED,
    Location,
    apply_delay,
    assign_clocks,
    canonicalize_dbm,
    intersect,
    is_included,
    is_lu_simulated,
    join_hull,
    merge_zones,
    summary_of,
    widen_hull,
)
from conclave.semantics.native.kernels.kernel_compiler import compile_kernels
from conclave.semantics.native.kernels.kernel_language import Bytes, Ints, Kernel, kernels
from conclave.semantics.native.kernels.kernel_machine import higher_lanes
from conclave.semantics.native.kernels.load_kernels import Kernels, compile_object
from tests.random_cases import cases

pytestmark = pytest.mark.soundness

SIZE = 4
HIGHEST = 3
VALUES = range(-1, HIGHEST + 2)  # one beyond each end, so that a missing bound shows
GRID = np.array([(0, *values) for values in product(VALUES, repeat=SIZE - 1)])

Valuation = tuple[int, ...]


def call_canonicalize(dbm: Ints) -> int:
    return int(canonicalize_dbm(dbm, SIZE))


def call_intersect(dbm: Ints, other: Ints) -> int:
    return int(intersect(dbm, other, SIZE))


def call_is_included(dbm: Ints, other: Ints) -> int:
    return int(is_included(dbm, other, SIZE))


def call_assign(source: Ints, origins: Bytes, target: Ints) -> int:
    assign_clocks(source, SIZE, origins, target, SIZE)
    return 0


def call_delay(dbm: Ints, location: Location) -> int:
    apply_delay(dbm, location)
    return 0


def call_is_simulated(small: Ints, large: Ints, location: Location) -> int:
    return int(is_lu_simulated(small, large, location))


def call_has_higher_summary(small: Ints, large: Ints, location: Location) -> int:
    return higher_lanes(summary_of(small, location), summary_of(large, location))


def call_merge(dbm: Ints, other: Ints, location: Location) -> int:
    return int(merge_zones(dbm, other, location))


def call_widen(dbm: Ints, earlier: Ints, location: Location) -> int:
    join_hull(dbm, earlier, location.clocks)
    widen_hull(dbm, earlier, location)
    return 0


@pytest.fixture(scope="module")
def native() -> Kernels:
    callers = [Kernel(function, is_exported=True) for name, function in globals().items() if name.startswith("call_")]
    operations = [kernel for kernel in kernels if kernel.function.__module__ == kernels_matrix.__name__]
    return Kernels(compile_object(compile_kernels([*operations, *callers]), optimized=False))


def differences(points: np.ndarray) -> np.ndarray:
    return points[:, :, None] - points[:, None, :]


def valuations(dbm: np.ndarray) -> set[Valuation]:
    is_inside = (differences(GRID) <= dbm).all(axis=(1, 2))
    return set(map(tuple, GRID[is_inside].tolist()))


def least_dbm(points: Iterable[Valuation]) -> np.ndarray:
    return differences(np.array([*points])).max(axis=0).astype(np.int32)


def is_canonical(dbm: np.ndarray) -> bool:
    bounds = np.where(dbm == UNBOUNDED, np.inf, dbm)
    return not dbm.diagonal().any() and all((bounds <= bounds[:, [k]] + bounds[k]).all() for k in range(SIZE))


class Case:
    """A random location, which draws DBMs within its invariant."""

    def __init__(self, seed: int) -> None:
        random = self.random = Random(seed)
        self.invariant = np.array([0, *random.choices([2, HIGHEST, UNBOUNDED], k=SIZE - 1)], np.int32)
        self.l_bound = np.array(self.valuation(), np.int32)
        is_urgent = random.random() < 0.3
        self.location = Location.new(clocks=SIZE, l_bound=self.l_bound, invariant=self.invariant, is_urgent=is_urgent)

    def valuation(self) -> Valuation:
        return tuple(self.random.randint(0, min(bound, HIGHEST)) for bound in self.invariant.tolist())

    def dbm(self) -> np.ndarray:
        return least_dbm(self.valuation() for _ in range(self.random.randint(1, 4)))

    def normal_dbm(self, native: Kernels) -> np.ndarray:
        dbm = self.dbm()
        native.call_delay(dbm, self.location)
        return dbm

    def simulates(self, large: set[Valuation], small: set[Valuation]) -> bool:
        others = np.array([*large])
        return all(((np.minimum(v, self.l_bound) <= others) & (others <= v)).all(axis=1).any() for v in small)

    def extrapolated(self, valuation: Valuation) -> Iterator[Valuation]:
        choices = (
            range(VALUES.start, min(value, l_bound) + 1) if invariant == UNBOUNDED else [value]
            for value, l_bound, invariant in zip(valuation, self.l_bound, self.invariant, strict=True)
        )
        return product(*choices)


def random_cases() -> Iterator[Case]:
    return map(Case, range(cases(300)))


def test_inclusion_intersection_and_the_canonical_form(native: Kernels) -> None:
    for case in random_cases():
        dbm, other = case.dbm(), case.dbm()
        common = valuations(dbm) & valuations(other)
        conjunction = np.minimum(dbm, other)

        assert native.call_is_included(dbm, other) == (valuations(dbm) == common)
        assert native.call_canonicalize(conjunction) == native.call_intersect(dbm, other) == bool(common)
        if common:
            assert dbm.tolist() == conjunction.tolist() == least_dbm(common).tolist()


def test_each_clock_gets_the_value_of_its_origin(native: Kernels) -> None:
    for case in random_cases():
        source, target = case.dbm(), case.dbm()
        origins = np.array([0, *case.random.choices(range(SIZE), k=SIZE - 1)], np.uint8)
        native.call_assign(source, origins, target)

        assert valuations(target) == {tuple(v[origin] for origin in origins) for v in valuations(source)}
        assert is_canonical(target)


def test_a_delay_keeps_the_invariant_and_extrapolates_the_free_clocks(native: Kernels) -> None:
    for case in random_cases():
        dbm = case.dbm()
        delays = [0] if case.location.is_urgent else range(HIGHEST + 1)
        later = {(0, *(value + delay for value in v[1:])) for v in valuations(dbm) for delay in delays}
        native.call_delay(dbm, case.location)

        assert valuations(dbm) == {w for v in later if (v <= case.invariant).all() for w in case.extrapolated(v)}
        assert is_canonical(dbm)


def test_subsumption_is_the_simulation_of_each_valuation(native: Kernels) -> None:
    for case in random_cases():
        large = case.normal_dbm(native)
        for small in (case.dbm(), case.normal_dbm(native)):
            is_subsumed = case.simulates(valuations(large), valuations(small))

            assert native.call_is_simulated(small, large, case.location) == is_subsumed
            assert not (is_subsumed and native.call_has_higher_summary(small, large, case.location))


def test_a_widened_hull_includes_both_zones_and_keeps_the_invariant(native: Kernels) -> None:
    for case in random_cases():
        dbm, earlier = case.normal_dbm(native), case.normal_dbm(native)
        union = valuations(dbm) | valuations(earlier)
        native.call_widen(dbm, earlier, case.location)

        assert union <= valuations(dbm) and is_canonical(dbm)
        assert all((v <= case.invariant).all() for v in valuations(dbm))


def test_zones_merge_if_their_hull_adds_no_behaviour(native: Kernels) -> None:
    for case in random_cases():
        dbm, other = case.normal_dbm(native), case.normal_dbm(native)
        hull = np.maximum(dbm, other)
        has_gap = (dbm.astype(np.int64) + other.T < -1).any()
        may_merge = not has_gap and case.simulates(valuations(other), valuations(hull) - valuations(dbm))
        expected = (hull if may_merge else dbm).tolist()

        assert native.call_merge(dbm, other, case.location) == may_merge
        assert dbm.tolist() == expected and is_canonical(dbm)
