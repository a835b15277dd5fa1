"""Models that would take too long to get ready: told soon after the start, with the largest size that would do."""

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
"""Rules with values for their parameters that are compiled."""

MOST_ROOM = 1_000_000
"""Numbers that a state has room for, those in full queues included."""

PATIENCE = 60.0
"""Seconds of work that compiling may take, unless a time was given."""

_SOON = 3.0
"""Seconds of work after which it is estimated how much is to come."""

_MANY = 20_000
"""Cells from which on it is estimated at once."""

_SIZES = (2, 3, 4, 5, 6, 8, 10, 12, 16, 20, 24, 32, 48, 64, 100, 200)
"""Those that are tried for this."""

_ESTIMATES = ((1, 0.4, 2.0), (4, 2.0, 1.0))
"""After so many times ``_SOON``, sizes are tried for so many seconds; most models take so many times their estimate.

Small sizes understate how the time grows, so a second estimate looks further.
"""


@contextmanager
def feasible(model: Model, properties: Sequence[Property], deadline: Deadline) -> Iterator[None]:
    """Raise ``UsageError`` while a model is compiled, as soon as it is known that this would take too long.

    deadline: if it has a time, somebody is ready to wait until then.
    """
    for rule in model.rules:
        steps = _count_steps(model, rule)
        if steps > MOST_STEPS:
            remedy = _remedy(model, lambda other: all(_count_steps(other, one) <= MOST_STEPS for one in other.rules))
            raise UsageError(
                f"the rule {rule.name} has {grouped(steps)} choices of its parameters, too many to compile; {remedy}"
            )
    if _room(model) > MOST_ROOM:
        remedy = _remedy(model, lambda other: _room(other) <= MOST_ROOM)
        raise UsageError(f"a state has room for more than {grouped(MOST_ROOM)} numbers, too many to compile; {remedy}")
    if deadline.seconds is not None:
        yield
        return
    if sum(len(of.leaves) for of in model.variables.values()) > _MANY:
        _demand_short(model, properties, *_ESTIMATES[0][1:])
    with until(_Foresight(model=model, properties=properties)):
        yield


def demand_few_initial(model: Model) -> None:
    """Raise ``UsageError`` for a model with more initial states than can be listed."""
    problem = too_many_initial(model)
    if problem:
        raise UsageError(f"{problem}, or use --engine auto")


def too_many_initial(model: Model) -> str:
    """That a model has more initial states than can be listed, and the remedy; nothing if it has not."""
    if count_initial(model) <= MOST_INITIAL:
        return ""
    remedy = _remedy(model, lambda other: count_initial(other) <= MOST_INITIAL)
    return f"there are more than ten million initial states, too many to search one by one; {remedy}"


@dataclass
class _Foresight(Deadline):
    """Estimates, after a while, how long compiling is going to take, and ends what takes too long all the same."""

    model: Model = field(kw_only=True)
    properties: Sequence[Property] = field(kw_only=True)
    _begun: float = field(default_factory=time.thread_time)
    _estimates: list[tuple[int, float, float]] = field(default_factory=lambda: [*_ESTIMATES])
    _is_estimating: bool = False
    _next_look: float = _SOON
    """Seconds since the start, by the clock: to ask for the time of work each time would take long itself."""

    def check_time(self) -> None:
        super().check_time()
        if self.elapsed < self._next_look:
            return
        self._next_look = self.elapsed + _SOON / 4
        worked = time.thread_time() - self._begun
        if self._estimates and worked > self._estimates[0][0] * _SOON and not self._is_estimating:
            self._is_estimating = True  # the trials come by here, too
            _demand_short(self.model, self.properties, *self._estimates.pop(0)[1:])
            self._is_estimating = False
        if worked > PATIENCE:
            raise UsageError(
                f"the model has not been compiled within {PATIENCE:.0f} seconds: choose smaller parameters, "
                "or wait for it with --seconds"
            )


def _demand_short(model: Model, properties: Sequence[Property], trial: float, margin: float) -> None:
    """Try smaller sizes for some seconds, and see how the time grows."""
    name = _scale(model)
    if name is None:
        return
    tried: list[tuple[int, float]] = []
    for size in _SIZES:
        if size >= model.parameters[name] or sum(seconds for _, seconds in tried) > trial:
            break
        begun = time.thread_time()
        try:
            compile_model(_resized(model, name, size), list(properties))
        except ConclaveError:  # it is not made for this size
            continue
        tried.append((size, time.thread_time() - begun))
    if len(tried) < 2:
        return
    (small, less), (large, most) = tried[-2:]
    ratio = max(1.01, most / less)
    wanted = model.parameters[name]
    seconds = most * float(wanted / large) ** (math.log(ratio) / math.log(large / small))  # at least
    if margin * seconds > PATIENCE:
        fitting = large + int(math.log(max(1.0, PATIENCE / 2 / most)) * (large - small) / math.log(ratio))  # at most so
        raise UsageError(
            f"{name}={wanted} is too large: to compile the model would take {_in_words(seconds)} or more; "
            f"try {name}={min(fitting, wanted - 1)}, or wait for it with --seconds"
        )


def _room(model: Model) -> int:
    """How many numbers a state has room for: a queue for as many as it may hold."""
    leaves = (leaf for of in model.variables.values() for leaf in of.leaves)
    return sum(leaf.capacity if isinstance(leaf, FifoLeaf) else 1 for leaf in leaves)


def _in_words(seconds: float) -> str:
    return f"{seconds:.0f} seconds" if seconds < 100 else f"{seconds / 60:,.0f} minutes"


def _remedy(model: Model, fits: Callable[[Model], bool]) -> str:
    """The largest size that would do, as far as one parameter decides it."""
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
    """The parameters that are numbers above 1."""
    return [name for name, value in model.parameters.items() if type(value) is int and value > 1]


def _scale(model: Model) -> str | None:
    """The parameter that tells how large a model is, if there is any."""
    names = _numbers(model)
    return "n" if "n" in names else max(names, key=lambda name: model.parameters[name], default=None)


def _resized(model: Model, name: str, size: int) -> Model:
    return type(model)(**{**model.parameters, name: size})


def _count_steps(model: Model, rule: Rule) -> int:
    """The choices of what a rule takes, a message counted by the link or the slot that it arrives on."""
    own = math.prod(parameter.type.size for parameter in rule.parameters)
    if rule.network is None:
        return own
    links = model.networks[rule.network]
    link: Any = links.link
    slots = len(link.keys) if isinstance(link, SaidType) else links.capacity if links.order is Order.ANY else 1
    return own * slots * links.node.size**2
