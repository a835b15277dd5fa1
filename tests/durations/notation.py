"""Reads the source of a model without Conclave: each name of the language gets a plain stand-in.

A type is the sequence of its values, of which the first is the initial one.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import product
from typing import Any, NamedTuple, get_args

FAULTS = ("crashes", "restarts", "losses", "duplicates", "partitions", "pauses", "hangs", "drift", "early_timeouts")
DEFAULTS = {"n": 3, "latency": 0, "slow_links": 1, "longest_stall": 0, "order": "fifo", **dict.fromkeys(FAULTS, 0)}
LONG_AGO = -6


class Refused(Exception):
    """A guard is false."""


class Variable(NamedTuple):
    initial: Callable[[Any], list[Any]]
    aged: Callable[[int], int] | None = None
    """What a tick makes of each value, if time changes it."""
    view: Callable[[Any], Any] = list
    """What the model's methods see of the values."""
    other_beginnings: tuple[tuple[int, ...], ...] = ()


class Instant:
    """Its value is its distance from the present, so a clock reads 0. No comparison may reach back to ``LONG_AGO``."""


class Phase(list[int]):
    """Holds the time since the last multiple of ``unit``, and truncates a reading if it is called."""

    def __init__(self, unit: int, values: Sequence[int]) -> None:
        super().__init__(values)
        self.unit = unit

    def __call__(self, reading: int) -> int:
        return reading - (reading + self[0]) % self.unit


class Processes(tuple[int, ...]):
    """The nodes, or the members of a party."""


class Drawn(tuple[int, ...]):
    """The values of a parameter that is drawn when the step is taken."""


@dataclass(eq=False)
class Handler:
    """A method with its decorator."""

    kind: str
    body: Callable[..., None]
    domains: dict[str, Sequence[int]]
    after: Any = None
    random: bool = False
    prompt: bool = False
    may_hang: bool = False
    fair: str | None = "weak"

    @property
    def name(self) -> str:
        return self.body.__name__

    def choices(self, drawn: bool = False) -> Iterator[tuple[int, ...]]:
        return product(*(values for values in self.domains.values() if isinstance(values, Drawn) == drawn))

    def process(self, arguments: tuple[int, ...]) -> int | None:
        has_process = self.kind == "receive" or isinstance(next(iter(self.domains.values()), None), Processes)
        return arguments[0] if has_process else None


class Effect(NamedTuple):
    values: tuple[tuple[Any, ...], ...]
    sent: tuple[tuple[int, int, Any], ...] = ()
    restarted: frozenset[tuple[str, tuple[int, ...]]] = frozenset()


def _decorator(kind: str, *_network: Any, **domains: Any) -> Callable[[Any], Handler]:
    options = {name: domains.pop(name) for name in ("after", "random", "prompt", "may_hang", "fair") if name in domains}
    return lambda body: Handler(kind, body, domains, **options)


def _when(condition: bool) -> None:
    if not condition:
        raise Refused


def _map(keys: Sequence[int], values: Any) -> Variable:
    if values is Instant:
        return Variable(lambda model: [LONG_AGO] * len(keys), lambda distance: max(distance - 1, LONG_AGO))
    first = 0 if values is int else (get_args(values) or values)[0]
    return Variable(lambda model: [first] * len(keys))


def _truncation(unit: int) -> Variable:
    later_phases = tuple((phase,) for phase in range(1, unit))
    return Variable(lambda model: [0], lambda phase: (phase + 1) % unit, partial(Phase, unit), later_phases)


def _count_down(left: int) -> int:
    return max(left - 1, 0)


class Program:
    """The last class of a source. It stands in for that model's network, too."""

    def __init__(self, source: str, parameters: Mapping[str, Any]) -> None:
        self.parameters = parameters
        declared = re.search(r"\bn = Param\((\d+)", source)
        n = parameters.get("n", int(declared[1]) if declared else DEFAULTS["n"])
        self.nodes = Processes(range(n))

        scope = self._language()
        source = re.sub(r"(?m)^from conclave import .*", "", source)
        exec(re.sub(r"(\w+) = Param\(", r"\1 = Param('\1', ", source), scope)
        cls = scope["Election"].__subclasses__()[-1]
        self.model = cls()
        self.variables = {name: value for name, value in vars(cls).items() if isinstance(value, Variable)}
        self.handlers = {name: value for name, value in vars(cls).items() if isinstance(value, Handler)}
        self.initial = tuple(tuple(variable.initial(self.model)) for variable in self.variables.values())
        self._load(self.initial, ())

    def beginnings(self) -> Iterator[tuple[tuple[Any, ...], ...]]:
        """Yield the values of each initial state."""
        rows = zip(self.initial, self.variables.values(), strict=True)
        return product(*((first, *variable.other_beginnings) for first, variable in rows))

    def _language(self) -> dict[str, Any]:
        hooks = dict.fromkeys(("forget", "wake"), lambda model, i: None)
        clocks = dict.fromkeys(("now", "monotonic"), lambda model, i: 0)
        n = len(self.nodes)
        return {
            "Election": type("Election", (), {**DEFAULTS, **self.parameters, **hooks, **clocks, "Node": self.nodes}),
            "Param": lambda name, default, doc="": self.parameters.get(name, default),
            "Range": range,
            "Optional": lambda values: (None, *values),
            "Uniform": Drawn,
            "Party": lambda name, count: Processes(range(n, n + count)),
            "Map": _map,
            "Timer": lambda nodes, most, initial=lambda model: [0] * n: Variable(initial, _count_down),
            "Instant": Instant,
            "Truncation": _truncation,
            "Network": lambda *ends, **arguments: self,
            "ANY": "any",
            "when": _when,
            "restart_timer": lambda handler, *arguments: self._restarted.add((handler.name, arguments)),
            **{kind: partial(_decorator, kind) for kind in ("rule", "receive", "timeout")},
            **dict.fromkeys(("invariant", "reachable", "temporal"), lambda method: method),
        }

    def _load(self, values: Any, in_transit: Sequence[tuple[int, int]]) -> None:
        for (name, variable), row in zip(self.variables.items(), values, strict=True):
            setattr(self.model, name, variable.view(row))
        self._in_transit = in_transit
        self._sent: list[tuple[int, int, Any]] = []
        self._restarted: set[tuple[str, tuple[int, ...]]] = set()

    def send(self, source: int, target: int, content: Any) -> None:
        self._sent.append((source, target, content))

    def count(self, source: int, target: int) -> int:
        return [*self._in_transit, *(message[:2] for message in self._sent)].count((source, target))

    def evaluate(self, function: Callable[..., Any], values: Any, *arguments: Any) -> Any:
        self._load(values, ())
        return function(self.model, *arguments)

    def run(self, body: Callable[..., None], arguments: Any, values: Any, in_transit: Any) -> Effect | None:
        """Return what a method does, or None if a guard is false. ``in_transit`` has the link of each message."""
        self._load(values, in_transit)
        try:
            body(self.model, *arguments)
        except Refused:
            return None
        after = tuple(tuple(getattr(self.model, name)) for name in self.variables)
        return Effect(after, tuple(self._sent), frozenset(self._restarted))
