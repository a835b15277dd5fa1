"""Finds the safe settings at which time stops, because some steps are urgent or some durations are 0.

Steps can then follow each other forever in one instant (a Zeno run). The model lacks what a timeout would do later, so
the ordinary check gives no ✓ there, and a formula must not either.
"""

from collections.abc import Iterable
from fractions import Fraction

from conclave.base.open_time import LinearForm, value_at
from conclave.checking.settings.spot_checks import SpotChecks
from conclave.engines.settings.cover import Cover
from conclave.engines.settings.formula import Condition
from conclave.engines.settings.oracle import Kind
from conclave.engines.settings.parametric import ParametricAutomaton
from conclave.engines.settings.polytope import Face, Setting, setting_of
from conclave.engines.settings.shares import spread
from conclave.verdicts.timing.urgency import prompt_rules

Deadlines = frozenset[LinearForm]

_CHECKED_TILES = 3


def may_stop_anywhere(parametric: ParametricAutomaton) -> bool:
    """Return whether some steps are due at once whatever the setting, so that any tile may have a loop of them."""
    return parametric.has_zero_deadline or bool(prompt_rules(parametric.model))


def standstill_in_tiles(cover: Cover, safe: Condition, checks: SpotChecks) -> Setting | None:
    """Look for a setting at which time stops, in the largest tiles."""
    tiles = sorted(cover.of_kind(Kind.SAFE), key=lambda tile: -spread(tile.region))
    for tile in tiles[:_CHECKED_TILES]:
        setting = checks.setting_within(safe.restricted(cover.cubes[tile]), setting_of(tile.point))
        if setting is not None and checks.stops_time(setting):
            return setting
    return None


def faces_against_standstills(parametric: ParametricAutomaton, safe: Condition, checks: SpotChecks) -> list[Face]:
    """Return the faces that cut such settings off. If time passes with some zeros, fewer of them are not tried."""
    passing: list[Deadlines] = []
    stopping: list[Deadlines] = []
    for zeros in _sets_of_zeros(parametric):
        if any(zeros <= more for more in passing):
            continue
        positive = [_any_positive([form]) for form in parametric.open_deadlines if form not in zeros]
        setting = checks.setting_within(safe.restricted([_any_positive(zeros).opposite, *positive]))
        if setting is not None:
            (stopping if checks.stops_time(setting) else passing).append(zeros)
    return [_any_positive(zeros) for zeros in stopping if not any(fewer < zeros for fewer in stopping)]


def _sets_of_zeros(parametric: ParametricAutomaton) -> list[Deadlines]:
    """Return the deadlines that are 0 on each side of the domain, the largest sets first."""
    found: set[Deadlines] = set()
    for corner in map(setting_of, parametric.domain.corners):
        zeros = frozenset(form for form in parametric.open_deadlines if value_at(form, corner) == 0)
        found |= {zeros, *(zeros & other for other in found)}
    return sorted(filter(None, found), key=lambda zeros: (-len(zeros), sorted(zeros)))


def _any_positive(deadlines: Iterable[LinearForm]) -> Face:
    """Return the face on which one of them is above 0. None is negative, so their sum tells."""
    return Face.of([sum(parts, Fraction(0)) for parts in zip(*deadlines, strict=True)], is_strict=True)
