"""Rejects early a model that would take too long to compile, and suggests the largest size that would work."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

from conclave.base.deadline import Deadline, until
from conclave.base.errors import ConclaveError, UsageError
from conclave.base.numerals import grouped
from conclave.compiler.compile import compile_model
from conclave.compiler.system import MOST_INITIAL, count_initial
from conclave.language.ever_sent import SaidType
from conclave.language.model import Model, Rule
from conclave.language.network import Order
from conclave.language.properties import Property
from conclave.language.types import FifoLeaf

MOST_STEPS = 250_000
"""Limit on the instances of one rule."""

MOST_ROOM = 1_000_000
"""Limit on the integers in a state, counting queues at full capacity."""

PATIENCE = 60.0
"""Limit on processor time for compiling, unless the user has set a time limit."""

_SOON = 3.0

_MANY = 20_000
"""With more cells than this, the compile time is estimated before compiling starts."""

_SIZES = (2, 3, 4, 5, 6, 8, 10, 12, 16, 20, 24, 32, 48, 64, 100, 200)

_ESTIMATES = ((1, 0.4, 2.0), (4, 2.0, 1.0))
"""For each estimate: its start in units of ``_ESTIMATE_AFTER_SECONDS``, its trial seconds, and a safety factor.

Small sizes understate the growth in time, so the second estimate tries larger ones.
"""


@contextmanager
def feasible(model: Model, properties: Sequence[Property], deadline: Deadline) -> Iterator[None]:
    """Raise ``UsageError`` in the block as soon as it is clear that compiling would take too long.

    If ``deadline`` has a time limit, the user is willing to wait that long, and only the size limits apply.
    """
    for rule in model.rules:
        steps = _count_steps(model, rule)
        if steps > MOST_STEPS:
            remedy = _remedy(
                model,
                lambda resized: all(_count_steps(resized, other_rule) <= MOST_STEPS for other_rule in resized.rules),
            )
            raise UsageError(
                f"the rule {rule.name} has {grouped(steps)} choices of its parameters, too many to compile; {remedy}"
            )
    if _room(model) > MOST_ROOM:
        remedy = _remedy(model, lambda resized: _room(resized) <= MOST_ROOM)
        raise UsageError(f"a state has room for more than {grouped(MOST_ROOM)} numbers, too many to compile; {remedy}")
    if deadline.seconds is not None:
        yield
        return
    if sum(len(value_type.leaves) for value_type in model.variables.values()) > _MANY:
        _demand_short(model, properties, *_ESTIMATES[0][1:])
    with until(_Foresight(model=model, properties=properties)):
        yield


def demand_few_initial(model: Model) -> None:
    problem = too_many_initial(model)
    if problem:
        raise UsageError(f"{problem}, or use --engine auto")


def too_many_initial(model: Model) -> str:
    """Return a message with a remedy if the initial states are too many to enumerate, else an empty string."""
    if count_initial(model) <= MOST_INITIAL:
        return ""
    remedy = _remedy(model, lambda resized: count_initial(resized) <= MOST_INITIAL)
    return f"there are more than ten million initial states, too many to search one by one; {remedy}"


@dataclass
class _Foresight(Deadline):
    """A deadline that extrapolates the compile time after a while, and also enforces ``MAX_COMPILE_SECONDS``."""

    model: Model = field(kw_only=True)
    properties: Sequence[Property] = field(kw_only=True)
    _begun: float = field(default_factory=time.thread_time)
    _estimates: list[tuple[int, float, float]] = field(default_factory=lambda: [*_ESTIMATES])
    _is_estimating: bool = False
    _next_look: float = _SOON
    """Wall-clock seconds after the start. Reading the processor time at every call would be too slow."""

    def check_time(self) -> None:
        super().check_time()
        if self.elapsed < self._next_look:
            return
        self._next_look = self.elapsed + _SOON / 4
        cpu_seconds = time.thread_time() - self._begun
        if self._estimates and cpu_seconds > self._estimates[0][0] * _SOON and not self._is_estimating:
            self._is_estimating = True  # the trial compilations also call this method
            _demand_short(self.model, self.properties, *self._estimates.pop(0)[1:])
            self._is_estimating = False
        if cpu_seconds > PATIENCE:
            raise UsageError(
                f"the model has not been compiled within {PATIENCE:.0f} seconds: choose smaller parameters, "
                "or wait for it with --seconds"
            )


def _demand_short(model: Model, properties: Sequence[Property], trial_seconds: float, margin: float) -> None:
    """Time the compilation of smaller sizes, extrapolate, and raise ``UsageError`` if the result is too long."""
    name = _scale(model)
    if name is None:
        return
    tried: list[tuple[int, float]] = []
    for size in _SIZES:
        if size >= model.parameters[name] or sum(seconds for _, seconds in tried) > trial_seconds:
            break
        started = time.thread_time()
        try:
            compile_model(_resized(model, name, size), list(properties))
        except ConclaveError:  # the model does not support this size
            continue
        tried.append((size, time.thread_time() - started))
    if len(tried) < 2:
        return
    (small, small_time), (large, large_time) = tried[-2:]
    ratio = max(1.01, large_time / small_time)
    wanted = model.parameters[name]
    seconds = large_time * float(wanted / large) ** (math.log(ratio) / math.log(large / small))  # a lower bound
    if margin * seconds > PATIENCE:
        # This is an upper bound on the size that fits.
        fitting = large + int(math.log(max(1.0, PATIENCE / 2 / large_time)) * (large - small) / math.log(ratio))
        raise UsageError(
            f"{name}={wanted} is too large: to compile the model would take {_in_words(seconds)} or more; "
            f"try {name}={min(fitting, wanted - 1)}, or wait for it with --seconds"
        )


def _room(model: Model) -> int:
    """Return the number of integers in a state, counting queues at full capacity."""
    leaves = (leaf for value_type in model.variables.values() for leaf in value_type.leaves)
    return sum(leaf.capacity if isinstance(leaf, FifoLeaf) else 1 for leaf in leaves)


def _in_words(seconds: float) -> str:
    return f"{seconds:.0f} seconds" if seconds < 100 else f"{seconds / 60:,.0f} minutes"


def _remedy(model: Model, fits: Callable[[Model], bool]) -> str:
    """Suggest the largest value of one parameter for which ``fits`` holds, found by bisection."""
    for name in sorted(_numbers(model), key=lambda name: name != "n"):
        low, high = 0, int(model.parameters[name])
        while high - low > 1:
            middle = (low + high) // 2
            try:
                is_small = fits(_resized(model, name, middle))
            except ConclaveError:
                is_small = False
            low, high = (middle, high) if is_small else (low, middle)
        if low:
            return f"the largest {name} that would do is {name}={low}"
    return "choose smaller parameters"


def _numbers(model: Model) -> list[str]:
    return [name for name, value in model.parameters.items() if type(value) is int and value > 1]


def _scale(model: Model) -> str | None:
    names = _numbers(model)
    return "n" if "n" in names else max(names, key=lambda name: model.parameters[name], default=None)


def _resized(model: Model, name: str, size: int) -> Model:
    return type(model)(**{**model.parameters, name: size})


def _count_steps(model: Model, rule: Rule) -> int:
    """Return the number of instances of a rule. A rule that receives has one for each link or slot."""
    choices = math.prod(parameter.type.size for parameter in rule.parameters)
    if rule.network is None:
        return choices
    links = model.networks[rule.network]
    link: Any = links.link
    slots = len(link.keys) if isinstance(link, SaidType) else links.capacity if links.order is Order.ANY else 1
    return choices * slots * links.node.size**2
