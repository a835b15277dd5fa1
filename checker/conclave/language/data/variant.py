"""Variants: copies of a model that mean something else than the author's, for the further questions of a check.

A bound model is determined by its class, its parameters, its open sizes (``sizes.py``) and its ``Variant``.
``copy_model`` changes any of these, and keeps the rest::

    variant = replace(variant_of(model), requires_lasting_leader=True)
    copy = copy_model(model, variant=variant)

To add a variant, add a field, and read it with ``variant_of``. Copies, caches and worker processes then respect it.
"""

from collections.abc import Callable, Hashable, Mapping
from contextvars import ContextVar
from dataclasses import dataclass, replace
from fractions import Fraction
from typing import Any, NamedTuple, Self

from conclave.base.exact import Time

SIZES = "__sizes__"
VARIANT = "__variant__"
"""Keys of the enlarged sizes and of the variant, among the arguments of a model's class and in ``model.parameters``."""

_COPIED_MEMO: ContextVar[dict[Hashable, Any]] = ContextVar("memo of the original")


class LeafCeiling(NamedTuple):
    """The limit of one leaf of a variable. ``slot`` is the name by which the author knows that number."""

    variable: str
    leaf: int
    slot: str
    limit: int


GAIN_TICK = "gain_tick"
DRIFT_RULES = (GAIN_TICK, "miss_tick")


class ClockSetting(NamedTuple):
    """How the clocks run in one search of ``checking/drift/``; see ``language/timeouts/stretching.py``.

    rates: the name of each clock with its fixed rate. Without them, the durations are widened.
    replaces_drift: whether the copy lacks the steps of ``drift``. A node's timers are then widened by all of it.
    halves_drift: whether all times are widened by half of it instead, latencies too. That covers every run: if a step
        of drift counts as half a tick, each clock and real time deviate by half a tick in it.
    """

    rates: tuple[tuple[str, Fraction], ...] | None = None
    replaces_drift: bool = False
    halves_drift: bool = False


@dataclass(frozen=True, kw_only=True)
class Variant:
    """How a copy differs from the model as it is written."""

    # The limits that keep a search finite; see ``with_limits_of`` and ``lifted_bounds.py``.
    lifted_room: int | None = None
    """If set, the copy is *lifted*: it ignores ``within``, and has so much room for a number without a bound."""
    gap_limit: int | None = None
    """If positive, the copy is *saturated*, with gaps up to this limit. 0 rules that out, and None leaves it open."""
    replaces_bounds: bool = False
    """Whether it is a saturated copy of a model that has a horizon of its own."""
    lifted_lines: frozenset[int] = frozenset()
    """The lines whose ``within`` it ignores."""
    chosen_bounds: tuple[tuple[str, int], ...] = ()
    """The slots of growing numbers, each with the bound that Conclave has chosen."""
    has_known_progress: bool | None = None
    """Whether no saturated run violates the properties, so that the chosen bounds hide no loop; None if not asked."""
    widening: int | None = None
    """If set, the factor by which all spreads, chosen bounds and ceilings are multiplied."""
    ceilings: tuple[LeafCeiling, ...] = ()
    """The limits that take the place of ``within`` in a widened copy."""
    extra_stall: Time = 0
    """The time that is added to the default stall. It is negative for a shorter one."""
    offsets: tuple[int, ...] = ()
    """The offsets of wall clocks that are tried beside 0 and the skew."""
    suspend_lengths: tuple[Time, ...] = ()
    """The lengths of suspends that are tried beside the default one."""

    # The runs that count, and what is asked of them.
    removed_rules: frozenset[str] = frozenset()
    barred: frozenset[str] = frozenset()
    """The rules and faults that stay enabled, but that no run may use; see ``language/barring.py``."""
    clocks: ClockSetting | None = None
    has_lasting_faults: bool = False
    """Whether the rules have ``fairness_for_starvation``."""
    has_endless_ties: bool = False
    """Whether a run with ties can be a counterexample."""
    asks_only_untied: bool = False
    """Whether to skip the question if ties can prolong an outage forever."""
    requires_lasting_leader: bool = False
    """Whether *recovery* forbids leaders to take turns."""
    counts_isolation: bool = False
    """Whether the failover time is the time without a working leader while a node is isolated."""

    # The representation of states.
    absolute_limit: int = 0
    """If positive, counters are not normalized, and keep their absolute values up to this one."""
    tick_parts: int = 1
    """The number of ticks into which the default tick is divided."""
    is_control: bool = False
    """Whether times are kept in zones, outside the state; see ``semantics/compiler/control_steps.py``."""
    folds_links: bool = False
    """Whether zones stand for a stall of any length. They then prove properties, but refute none."""

    def with_bounds(self, bounds: Mapping[str, int]) -> Self:
        """Return the variant with these chosen bounds. Other slots keep theirs."""
        merged = {**dict(self.chosen_bounds), **bounds}
        return replace(self, chosen_bounds=tuple(merged.items()))

    def with_clocks_only(self) -> Variant:
        """Return the model as it is written, but with these clocks. What is barred stays so."""
        lengths = self.suspend_lengths
        return Variant(clocks=self.clocks, offsets=self.offsets, suspend_lengths=lengths, barred=self.barred)

    @property
    def absent_rules(self) -> frozenset[str]:
        has_no_drift = self.clocks is not None and self.clocks.replaces_drift
        return self.removed_rules.union(DRIFT_RULES if has_no_drift else ())

    def with_limits_of(self, other: Variant) -> Self:
        """Return the variant with each limit that ``other`` sets. Its question and its representation stay."""
        limits = {name: getattr(other, name) for name in _LIMITS if getattr(other, name) != getattr(AS_WRITTEN, name)}
        return replace(self, **limits).with_bounds(dict(other.chosen_bounds))


AS_WRITTEN = Variant()

_LIMITS = (
    "lifted_room",
    "gap_limit",
    "replaces_bounds",
    "lifted_lines",
    "has_known_progress",
    "widening",
    "ceilings",
    "extra_stall",
    "offsets",
    "suspend_lengths",
)


def variant_of(model: Any) -> Variant:
    """Return the variant of a model. A type may be resolved without a bound model, and is then as written."""
    variant: Variant = getattr(model, "parameters", {}).get(VARIANT, AS_WRITTEN)
    return variant


def copy_model[M](
    model: M,
    *,
    parameters: Mapping[str, Any] | None = None,
    sizes: Mapping[str, int] | None = None,
    variant: Variant | None = None,
    keeps_sizes: bool = True,
    fixes_parameters: bool = False,
    cls: type[M] | None = None,
) -> M:
    """Bind a model again, with some changes. Raise ``UsageError`` or ``ModelMistake`` if it rejects them.

    parameters: those that change. They count as given, beside those that the user has given.
    sizes: the open sizes that change. Without ``keeps_sizes``, all others return to their defaults.
    variant: replaces that of the model.
    fixes_parameters: whether all parameters count as given, so that a check of the copy varies none of them.
    cls: replaces its class, and must have the same parameters.
    """
    original: Any = model
    given = original.declared_parameters if fixes_parameters else original.__given__
    arguments = {name: original.parameters[name] for name in given}
    arguments.update(parameters or {})
    kept_sizes = original.parameters.get(SIZES, {}) if keeps_sizes else {}
    arguments[SIZES] = {**kept_sizes, **(sizes or {})}
    arguments[VARIANT] = variant or variant_of(model)
    token = _COPIED_MEMO.set(memo_of(model))
    try:
        copy = (cls or type(model))(**arguments)
        memo_of(copy)
    finally:
        _COPIED_MEMO.reset(token)
    return copy


def memo_of(model: object) -> dict[Hashable, Any]:
    """Return a table that a model shares with all its copies, also while they are being bound."""
    memo: dict[Hashable, Any] = vars(model).setdefault("__memo__", _COPIED_MEMO.get({}))
    return memo


def once_for_copies[*A, R](model: object, function: Callable[[*A], R], *arguments: *A) -> R:
    """Call a function that reads only the source of a model, unless one of its copies has done so."""
    memo = memo_of(model)
    key = function, arguments
    if key not in memo:
        memo[key] = function(*arguments)
    result: R = memo[key]
    return result


def with_clocks[M](model: M, clocks: ClockSetting | None) -> M:
    """Return a copy with this setting of its clocks."""
    return copy_model(model, variant=replace(variant_of(model), clocks=clocks))
