"""Covers of regions that are known in advance. Python evaluates the printed formulas on grids."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from fractions import Fraction
from itertools import count, product
from random import Random

import pytest

from conclave.base.deadline import Cause, Deadline
from conclave.base.errors import InternalError
from conclave.engines.settings.confirmation import Region
from conclave.engines.settings.cover import Cover
from conclave.engines.settings.failover import longest_failover
from conclave.engines.settings.formula import Condition, Cube
from conclave.engines.settings.lattice import DENSE, Lattice
from conclave.engines.settings.notation import clause_text, cube_text
from conclave.engines.settings.oracle import Kind, Oracle, Part
from conclave.engines.settings.polytope import Face, Point, Polytope, point_of, satisfies, setting_of
from conclave.engines.settings.samples import Interval, borders, polygons, room, round_setting
from conclave.engines.settings.summary import summarize

SQUARE = Polytope.box([(0, 100), (0, 100)])
ALWAYS = Condition(())


@dataclass
class Cells:
    """Answers with one cell of the arrangement of all faces, so the cover must put the region together."""

    unsafe: Sequence[Cube]
    noise: Sequence[Face] = ()
    directions: Sequence[int] = ()
    lattice: Lattice = DENSE
    ctrl_c_after: int | None = None
    asked: list[Point] = field(default_factory=list)

    def is_safe(self, point: Point) -> bool:
        return not any(satisfies(point, cube) for cube in self.unsafe)

    def decide(self, point: Point, domain: Polytope) -> Part:
        if len(self.asked) == self.ctrl_c_after:
            raise KeyboardInterrupt
        self.asked.append(point)
        faces = [*self.noise, *(face for cube in self.unsafe for face in cube)]
        cell = domain.meet(face if satisfies(point, [face]) else face.opposite for face in faces)
        assert cell
        return Part(Kind.SAFE if self.is_safe(point) else Kind.UNSAFE, cell, point)


@dataclass
class Scripted:
    answer: Callable[..., tuple[Kind | None, list[Face]]]
    directions: Sequence[int] = ()
    lattice: Lattice = DENSE

    def decide(self, point: Point, domain: Polytope) -> Part | None:
        kind, faces = self.answer(*setting_of(point))
        region = domain.meet(faces)
        assert region
        return Part(kind, region, point) if kind else None


def covered(oracle: Oracle, domain: Polytope = SQUARE, start: Sequence[int] = ()) -> Cover:
    cover = Cover(oracle, domain)
    cover.run(Deadline(), setting_of((1, *start)) or None)
    return cover


def random_cells(seed: int) -> Cells:
    random = Random(seed)

    def face() -> Face:
        factors = [random.choice([-2, -1, 1, 2]), random.randint(-2, 2), random.randint(-1, 1)]
        return Face.of([random.randint(-2, 2) - 2 * sum(factors), *factors], random.random() < 0.5)

    plane = face()
    flat = (Face(plane.form), Face(plane.opposite.form), face())
    return Cells([(face(), face()), (face(), face(), face()), flat], [face()])


def is_true(text: str, point: Point) -> bool:
    python = text.translate(str.maketrans({"×": "*", "≥": ">=", "≤": "<=", "≠": "!=", "=": "=="}))
    return bool(eval(python, {"true": True, "false": False, **dict(zip("abc", setting_of(point), strict=True))}))


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("ctrl_c_after", [None, 12])
@pytest.mark.parametrize("seed", range(8))
def test_the_printed_formula_agrees_with_the_region(seed: int, ctrl_c_after: int | None) -> None:
    oracle = random_cells(seed)
    oracle.ctrl_c_after = ctrl_c_after
    cover = covered(oracle, Polytope.box([(0, 4)] * 3))
    summary = summarize(cover)
    assert (summary.is_exact, cover.ending) == ((False, Cause.INTERRUPT) if ctrl_c_after else (True, None))

    safe = " and ".join(f"({clause_text(clause, 'abc')})" for clause in summary.safe.clauses) or "true"
    unsafe = " or ".join(cube_text(cube, "abc") for cube in summary.unsafe) or "false"
    grid = list(product([2], range(9), range(9), range(0, 9, 2)))
    proved = {point for point in grid if is_true(safe, point)}
    refuted = {point for point in grid if is_true(unsafe, point)}
    assert proved | refuted
    assert all(map(oracle.is_safe, proved))
    assert not any(map(oracle.is_safe, refuted))
    assert (len(proved | refuted) == len(grid)) == summary.is_exact

    for border in borders(summary, cover.domain, [1, 1, 1]):
        assert border.safe is None or oracle.is_safe(point_of(border.safe))
        assert border.unsafe is None or not oracle.is_safe(point_of(border.unsafe))


def wedge() -> Cells:
    """Return an oracle that is safe if a > 2 b."""
    return Cells([(Face((0, -1, 2)),)], [Face((-50, 1, 0)), Face((-70, 1, 1), True)], directions=(0, 1))


def test_a_cover_begins_at_the_given_setting_and_repeats_itself() -> None:
    first = wedge()
    second = wedge()
    covered(first, start=(60, 10))
    covered(second, start=(60, 10))
    assert first.asked[0] == (1, 60, 10)
    assert first.asked == second.asked


@pytest.mark.quick
def test_what_is_read_from_a_cover() -> None:
    cover = covered(wedge())
    summary = summarize(cover)
    own = setting_of((1, 60, 10))
    assert [clause_text(clause, "ab") for clause in summary.safe.clauses] == ["a > 2 × b"]
    assert cover.shares()[Kind.SAFE] == pytest.approx(0.25, abs=0.01)
    assert [(one.safe, one.unsafe) for one in borders(summary, SQUARE, [1, 1], own)] == [((21, 10), (20, 10))]
    assert [tuple(one or ()) for one in room(summary.safe, SQUARE, own)] == [
        (20, 100, False, True),
        (0, 30, True, False),
    ]
    assert polygons(summary.unsafe, SQUARE, own, (0, 1)) == [[(0, 0), (100, 50), (100, 100), (0, 100)]]


def test_room_ends_at_a_single_unsafe_value() -> None:
    cover = covered(Cells([(Face((-40, 1, 0)), Face((40, -1, 0)))]))
    assert room(summarize(cover).safe, SQUARE, setting_of((1, 60, 10)))[0] == Interval(
        Fraction(40), Fraction(100), False, True
    )
    assert room(summarize(cover).safe, SQUARE, setting_of((1, 40, 10)))[1] is None


@pytest.mark.parametrize(("form", "has_one"), [((1, -3, 7), True), ((1, -2, 2), False)])
def test_a_whole_setting_on_a_line(form: tuple[int, ...], has_one: bool) -> None:
    line = SQUARE.meet([Face(form), Face(Face(form).opposite.form)])
    assert line
    setting = round_setting(line, [1, 1])
    assert (setting is not None) == has_one
    assert setting is None or (1, *map(int, setting)) in line


@pytest.mark.parametrize("kind", [Kind.UNKNOWN, Kind.MODEL_ERROR, None])
def test_one_undecided_line_prevents_an_exact_formula(kind: Kind | None) -> None:
    above = Face((0, 1, -1), True)
    below = Face((0, -1, 1), True)

    def answer(a: Fraction, b: Fraction) -> tuple[Kind | None, list[Face]]:
        if a == b:
            return kind, [above.opposite, below.opposite]
        return (Kind.SAFE, [above]) if a > b else (Kind.UNSAFE, [below])

    summary = summarize(covered(Scripted(answer)))
    assert (summary.is_exact, summary.safe.clauses, summary.unsafe) == (False, ((above,),), ((below,),))


@pytest.mark.parametrize(("tile", "run"), [(51, 50), (49, 50), (50, 49), (50, 51)])
def test_z3_rejects_a_gap_or_an_overlap(tile: int, run: int) -> None:
    safe = Condition.inside((Face((-50, 1, 0), True),))
    with pytest.raises(InternalError):
        Region(SQUARE).confirm(safe, safe.excluded, [(Face((-tile, 1, 0), True),)], [(Face((run, -1, 0)),)])


@pytest.mark.parametrize(
    ("clause", "text"),
    [
        ([Face((25, -128, 0, 0), True)], "a < 25/128"),
        ([Face((0, 5, -5, -22))], "a ≥ b + 4.4 × c"),
        ([Face((609, 1, -1, -1), True)], "a > b + c - 609"),
        ([Face((0, 2, -1, 0))], "b ≤ 2 × a"),
        ([Face((0, 3, -7, 0))], "3 × a ≥ 7 × b"),
        ([Face((1, -4, -4, 0))], "a + b ≤ 0.25"),
        ([Face((0, 1, -1, 0), True), Face((0, -1, 1, 0), True)], "a ≠ b"),
    ],
)
def test_notation(clause: list[Face], text: str) -> None:
    assert clause_text(tuple(clause), "abc") == text


UP_TO_A = Face((0, 1, 0, -1))
UP_TO_2B = Face((0, 0, 2, -1))


@pytest.mark.parametrize(
    ("reached", "safe", "text", "value"),
    [
        ([(Face((0, 5, 22, -5)),)], ALWAYS, "a + 4.4 × b", 74),
        ([(UP_TO_A,), (UP_TO_2B,)], ALWAYS, "max(a, 2 × b)", 30),
        ([(UP_TO_A,), (UP_TO_2B,)], Condition.inside((Face((0, 1, -2)),)), "a", 30),
        ([(UP_TO_A, UP_TO_2B)], ALWAYS, "min(a, 2 × b)", 20),
        ([(UP_TO_2B,), (UP_TO_A, Face((-20, 0, 1, 0)))], ALWAYS, "max(2 × b, a if b ≥ 20)", 20),
    ],
)
def test_an_exact_failover(reached: list[Cube], safe: Condition, text: str, value: int) -> None:
    failover = longest_failover(Cells(reached, directions=(0, 0, -1)), SQUARE, safe, 1000, Deadline())
    assert failover
    assert (failover.is_exact, failover.text("ab"), failover.at(setting_of((1, 30, 10)))) == (True, text, value)


def test_no_failover_is_claimed_beyond_the_highest_limit() -> None:
    assert longest_failover(Cells([(UP_TO_2B,)], directions=(0, 0, -1)), SQUARE, ALWAYS, 199, Deadline()) is None


@pytest.mark.parametrize("searches_before_ctrl_c", [30, 1000])
def test_a_failover_with_infinitely_many_cases_gets_an_upper_bound(searches_before_ctrl_c: int) -> None:
    searches = count()

    def answer(lease: Fraction, poll: Fraction, limit: Fraction) -> tuple[Kind, list[Face]]:
        """A leader comes with the first poll after the lease."""
        if next(searches) == searches_before_ctrl_c:
            raise KeyboardInterrupt
        if limit > lease + poll:
            return Kind.SAFE, [Face((0, -1, -1, 1), True)]
        polls = lease // poll + 1
        is_reached = Face((0, 0, polls, -1))
        if limit <= polls * poll:
            return Kind.UNSAFE, [is_reached, Face((0, 1, 1 - polls, 0))]
        return Kind.SAFE, [is_reached.opposite, Face((0, -1, polls, 0), True)]

    polling = Condition.inside((Face((0, 0, 1), True),))
    failover = longest_failover(Scripted(answer, (0, 0, -1)), SQUARE, polling, 1000, Deadline())
    assert failover
    assert (failover.is_exact, failover.text("ab")) == (False, "a + b")


def test_a_border_of_infinitely_many_runs_leaves_a_short_sufficient_condition() -> None:
    runs = []

    def answer(a: Fraction, b: Fraction) -> tuple[Kind, list[Face]]:
        """The safe side has a thin strip, which the largest pieces would keep waiting."""
        border = Face((0, 1, -1), True)
        if a > b:
            strip = Face((-1, 0, 10**6))
            return Kind.SAFE, [border, strip if satisfies(point_of([a, b]), [strip]) else strip.opposite]
        runs.append(b)
        if len(runs) > 60:
            raise KeyboardInterrupt
        return Kind.UNSAFE, [border.opposite, Face.of([-b, 0, 1]), Face.of([b + Fraction(1, 10), 0, -1])]

    summary = summarize(covered(Scripted(answer)))
    assert not summary.is_exact
    assert [clause_text(clause, "ab") for clause in summary.safe.clauses] == ["a > b"]
    assert [border.cube for border in borders(summary, SQUARE, [1, 1])] == [0]


def test_the_safe_side_of_a_model_error_need_not_be_convex() -> None:
    def answer(a: Fraction, b: Fraction) -> tuple[Kind, list[Face]]:
        halves = [Face((-50, 1, 0)), Face((-50, 0, 1))]
        quarter = [half if satisfies(point_of([a, b]), [half]) else half.opposite for half in halves]
        return Kind.MODEL_ERROR if quarter == halves else Kind.SAFE, quarter

    summary = summarize(covered(Scripted(answer)))
    assert (summary.is_exact, summary.unsafe) == (False, ())
    assert [clause_text(clause, "ab") for clause in summary.safe.clauses] == ["a < 50 or b < 50"]
