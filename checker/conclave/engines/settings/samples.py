"""Points, lines and planes through a cover: round settings, the room of a setting, and polygons to draw."""

from collections.abc import Iterable, Iterator, Sequence
from fractions import Fraction
from itertools import islice, product
from math import atan2, floor
from statistics import mean
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.engines.settings.formula import Condition
from conclave.engines.settings.polytope import Face, Polytope, Setting, point_of, setting_of
from conclave.engines.settings.summary import Summary

Steps = Sequence[Fraction | int]
"""For each parameter, the number that its values must be multiples of."""

_MAX_DEAD_ENDS = 200


def round_setting(polytope: Polytope, steps: Steps, near: Setting | None = None) -> Setting | None:
    """Look for a setting with round values, and keep those of ``near`` if possible. A thin polytope may yield none."""

    def count_of_values(axis: int) -> Fraction:
        low, high = polytope.span(axis)
        return (high - low) / steps[axis - 1]

    def attempts(rest: Polytope | None, axes: list[int]) -> Iterator[Setting | None]:
        if rest and axes:
            axis = axes[0]
            for value in _round_values(*rest.span(axis), steps[axis - 1], near[axis - 1] if near else None):
                at_least = Face.of([-value, *(int(other == axis) for other in rest.axes)])
                yield from attempts(rest.meet([at_least, Face(at_least.opposite.form)]), axes[1:])
        yield setting_of(rest.corners[0]) if rest and not axes else None

    # The parameters with many values come last, since they can best make up for the others.
    found = attempts(polytope, sorted(polytope.axes, key=count_of_values))
    return next(filter(None, islice(found, _MAX_DEAD_ENDS)), None)


def _round_values(low: Fraction, high: Fraction, step: Fraction | int, wanted: Fraction | None) -> list[Fraction]:
    """Return some multiples of the step in the range: the wanted one, round ones near it, and some in the middle."""
    middle = (low + high) / 2
    target = middle if wanted is None else min(max(wanted, low), high)
    units = [Fraction(step)]
    while units[-1] * 10 <= target:
        units.append(units[-1] * 10)

    values = [] if wanted is None else [wanted]
    for unit in reversed(units):
        nearest = round(target / unit) * unit
        values += [nearest, nearest + unit, nearest - unit]
    values += [(floor(middle / step) + offset) * units[0] for offset in range(-4, 6)]
    return [value for value in dict.fromkeys(values) if low <= value <= high and value % step == 0]


class Border(NamedTuple):
    """Settings on both sides of a face of an unsafe cube. If possible, they differ by one step of one parameter."""

    cube: int
    face: Face | None
    """None if the cube is the whole domain."""
    safe: Setting | None
    unsafe: Setting | None


def borders(summary: Summary, domain: Polytope, steps: Steps, near: Setting | None = None) -> list[Border]:
    """Return a border for each face of each unsafe cube. If the formula is not exact, one for each cube will do."""
    safe_pieces = summary.safe.pieces(domain)
    if near:
        safe_pieces.sort(key=lambda piece: point_of(near) not in piece)

    found = []
    for index, cube in enumerate(summary.unsafe):
        unsafe = domain.meet(cube)
        assert unsafe is not None
        if not cube:
            found.append(Border(index, None, None, round_setting(unsafe, steps, near)))
        facing = sorted(cube, key=lambda face: not all(piece.implies(face.opposite) for piece in safe_pieces))
        for face in cube if summary.is_exact else facing[:1]:
            beyond = [rest for piece in safe_pieces if (rest := piece.cut(face.opposite))]
            found.append(Border(index, face, *_pair_across(face, beyond, unsafe, steps, near)))
    return found


def _pair_across(
    face: Face, safe_pieces: list[Polytope], unsafe: Polytope, steps: Steps, near: Setting | None
) -> tuple[Setting | None, Setting | None]:
    """Return a safe and an unsafe setting, as close to each other as can be found."""
    axes = [axis for axis in unsafe.axes if face.form[axis]]
    axes.sort(key=lambda axis: abs(face.form[axis]) * steps[axis - 1])
    for axis, piece in product(axes, safe_pieces):
        check_deadlines()
        shift = -steps[axis - 1] if face.form[axis] > 0 else steps[axis - 1]
        shifted = (Face.of([form[0] + form[axis] * shift, *form[1:]], is_strict) for form, is_strict in piece.faces)
        rim = unsafe.meet(shifted)
        if rim and (setting := round_setting(rim, steps, near)):
            return tuple(value + shift * (other == axis) for other, value in enumerate(setting, 1)), setting

    setting = round_setting(unsafe, steps, near)
    safe_settings = (round_setting(piece, steps, setting or near) for piece in safe_pieces)
    return next(filter(None, safe_settings), None), setting


def _sections(
    regions: Iterable[Iterable[Face]], domain: Polytope, setting: Setting, axes: Sequence[int]
) -> list[Polytope]:
    """Return the regions as polytopes over ``axes``, with the other parameters fixed as in the setting."""
    point = point_of(setting)
    fixed = [axis for axis in range(len(point)) if axis not in axes]

    def restricted(face: Face) -> Face:
        constant = sum(face.form[axis] * point[axis] for axis in fixed)
        return Face((constant, *(face.form[axis] * point[0] for axis in axes)), face.is_strict)

    whole = Polytope.box(map(domain.span, axes)).meet(map(restricted, domain.faces))
    if whole is None:
        return []
    return [section for faces in regions if (section := whole.meet(map(restricted, faces)))]


class Interval(NamedTuple):
    low: Fraction
    high: Fraction
    includes_low: bool
    includes_high: bool

    def has(self, value: Fraction) -> bool:
        if value == self.low:
            return self.includes_low
        return self.includes_high if value == self.high else self.low < value < self.high


def room(safe: Condition, domain: Polytope, setting: Setting) -> list[Interval | None]:
    """Return for each parameter the safe interval around its value, or else the nearest, if it alone changes."""
    pieces = [piece.faces for piece in safe.pieces(domain)]

    def nearest(axis: int) -> Interval | None:
        value = setting[axis - 1]
        intervals = _merged(_sections(pieces, domain, setting, [axis]))
        return min(intervals, key=lambda interval: max(interval.low - value, value - interval.high), default=None)

    return [nearest(axis) for axis in domain.axes]


def _merged(segments: Iterable[Polytope]) -> list[Interval]:
    """Return the union of polytopes of one parameter."""
    intervals = []
    for segment in segments:
        low, high = segment.span(1)
        intervals.append(Interval(low, high, point_of([low]) in segment, point_of([high]) in segment))
    intervals.sort(key=lambda interval: (interval.low, not interval.includes_low))

    merged = intervals[:1]
    for interval in intervals[1:]:
        last = merged[-1]
        touches = interval.low == last.high and (interval.includes_low or last.includes_high)
        if interval.low >= last.high and not touches:
            merged.append(interval)
        elif (interval.high, interval.includes_high) > (last.high, last.includes_high):
            merged[-1] = last._replace(high=interval.high, includes_high=interval.includes_high)
    return merged


def polygons(
    regions: Iterable[Iterable[Face]], domain: Polytope, setting: Setting, parameters: tuple[int, int]
) -> list[list[Setting]]:
    """Return the outlines of the regions in the plane through a setting. ``parameters`` are indices of the setting."""
    return [_outline(section) for section in _sections(regions, domain, setting, [index + 1 for index in parameters])]


def _outline(polygon: Polytope) -> list[Setting]:
    """Return the corners counterclockwise."""
    corners = [setting_of(corner) for corner in polygon.corners]
    center_x, center_y = (mean(values) for values in zip(*corners, strict=True))
    return sorted(corners, key=lambda corner: atan2(corner[1] - center_y, corner[0] - center_x))
