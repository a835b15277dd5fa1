"""Detects pumps: loops of steps that can repeat forever and enlarge a queue or a number each time.

Segments of a run that ended in an overflow are repeated in a model with large sizes. The result is a heuristic that
guides the search for sizes; all that can depend on it is an *unknown*, or a bound that the verdict names.
"""

import re
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial, reduce
from itertools import pairwise
from types import FunctionType
from typing import Any, NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.language.classes.bytecode import reachable_functions
from conclave.language.classes.referenced_names import names_in
from conclave.language.data import types
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.lifted_bounds import slot_name
from conclave.language.data.sizes import (
    INITIAL_SIZE,
    INT_SIZE,
    INTERPRETER_CAPACITY,
    NEGATIVE_INT_SIZE,
    Overflow,
    Size,
    open_sizes,
    resized,
    with_large_sizes,
)
from conclave.language.data.types import Plain, Type
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Step
from conclave.language.timers import START_OF_RUN
from conclave.semantics.interpreter.growth import loop_key
from conclave.semantics.traces.trace import Trace

MAX_VALUE = 1 << 24
"""The largest size of a number."""
LARGE_INT = 64
"""If some ``int`` needs more, a growing one would overflow too late to be noticed."""
SHORT_CLIMB = 1 << 10
"""A number that ends by then gets no bound. The widest limits that a check tries by itself get as far."""

# A pump that is missed costs searches with ever larger sizes. A false one makes a finite model unknown, which
# ``tests/questions/sizes/test_distant_limits.py`` guards against. No benchmark measures these values.

PUMP_ITERATIONS = 100
"""A loop is executed this often before it is extrapolated. With less, more loops that end are taken for pumps."""
_MIN_ITERATIONS = 8
"""This many suffice if the loop overflows even the large sizes, as one that doubles a number does."""
_MAX_LENGTH = 5000
INT_BITS = 30
"""The large sizes. Each step copies the collections, so much longer ones would take seconds."""
_SUFFIX_STEPS = 48
"""Loops are sought in this many last steps of the run. Longer loops are missed; the segments grow with its square."""
_STEP_BUDGET = 6000
"""The search tries no further loop after this many steps. More delays every model that just needs larger sizes."""
_STEEP_FACTOR = 1.2
"""A number that mostly rises by this factor is taken to grow exponentially."""


class _Part(NamedTuple):
    """A part of the state that has an open size. ``is_element``: it is inside a collection, as a message is."""

    size: Size
    path: str
    is_element: bool

    @property
    def slot(self) -> str:
        return _slot_of(self.path)


_Usage = dict[_Part, int]
"""How much of its size each part uses."""


@dataclass(frozen=True)
class Pump:
    """A lasso whose loop makes a part of the state grow.

    prefix: the steps before the loop.
    size: the size that is exhausted.
    path: the growing part of the state.
    rule: a rule in the loop that causes the growth, preferably not a delivery.
    """

    prefix: tuple[Step, ...]
    loop: tuple[Step, ...]
    size: Size
    path: str
    rule: Rule

    @property
    def slot(self) -> str:
        """The name of the variable or field that grows."""
        return _slot_of(self.path)


def _slot_of(path: str) -> str:
    names = re.sub(r"an element of |\[.*?]", "", path).split(".")
    return reduce(slot_name, names)


class Climb(NamedTuple):
    """A number that rises far, though no loop is known to raise it forever.

    first: the size that it needs when it first exceeds the initial one.
    end: the size that it needs where a loop stops raising it, as when it wraps; None if that is not known.
    """

    slot: str
    first: int
    end: int | None


@dataclass
class PumpingResult:
    """Lower bounds on the needed sizes, and a pump or a climb if one was found.

    int_peaks: how much of the shared size of ``int`` each variable or field has needed.
    """

    needed: dict[str, int] = field(default_factory=dict)
    pump: Pump | None = None
    climb: Climb | None = None
    int_peaks: dict[str, int] = field(default_factory=dict)


def find_pump(trace: Trace, overflow: Overflow, ignored: str = "") -> PumpingResult:
    """Repeat the segments of a run that increase the use of the overflowed size, shortest first.

    ignored: a size that a loop may use up without being a pump, as that of saturated numbers.
    """
    model = trace.model
    if not overflow.size.is_in_state:
        return PumpingResult()
    if not overflow.size.is_open:
        model = resized(model, {overflow.size.name: overflow.needed})
    large = with_large_sizes(model, _MAX_LENGTH + INTERPRETER_CAPACITY, INT_BITS)
    return _PumpSearch(large).search(trace, overflow.size.name, ignored)


def fullest_slot(trace: Trace, size: Size) -> str | None:
    """Return the variable or field that uses most of a size at the end of a run. Variables precede messages."""
    variables = zip(trace.model.variables.items(), trace.states[-1], strict=True)
    used = (usage for (name, typ), value in variables for usage in _size_usage(typ, value, name))
    ranked = [(number, not part.is_element, part.slot) for part, number in used if part.size.name == size.name]
    return max(ranked)[-1] if ranked else None


def constants_of(model: Model, rules: Sequence[Rule]) -> set[int]:
    """Return the magnitudes of the literals, parameters and named constants in the code of some rules."""
    cls = type(model)
    methods = {rule.function for rule in rules}
    values: list[object] = []
    for function in (f for m in methods if isinstance(m, FunctionType) for f in reachable_functions(cls, m)):
        names = set(names_in(function.__code__))
        values += function.__code__.co_consts
        values += map(function.__globals__.get, names)
        values += (model.parameters.get(name, getattr(cls, name, None)) for name in names)
    return {abs(value) for value in values if type(value) is int}


class _PumpSearch:
    def __init__(self, model: Model) -> None:
        from conclave.engines.search.remembering_interpreter import RememberingInterpreter

        self._model = model
        self._interpreter = RememberingInterpreter(model)
        self._usages: dict[tuple[str, Plain], _Usage] = {}
        """By variable and value. A step changes few variables, and many loops pass through the same states."""
        self._rules = {rule.name: rule for rule in model.rules}
        self._steps_left = _STEP_BUDGET
        self._result = PumpingResult()
        self._ends: _Usage = {}
        """For each number that a long loop raises, its usage when that stops."""
        self._outburst: list[State] = []
        """The states of a loop that takes a number beyond any size that a search can have."""

    def search(self, trace: Trace, name: str, ignored: str) -> PumpingResult:
        steps = [entry.step for entry in trace]
        states = list(trace.states)
        if len(states) == len(steps):
            # The last step has overflowed. With the large sizes, it may have a successor.
            last = self._interpreter.perform(states[-1], steps[-1])
            if last is not None and last.state is not None:
                states.append(last.state)

        first = max(0, len(states) - 1 - _SUFFIX_STEPS)
        used = {k: self._usage(states[k]) for k in range(first, len(states))}
        self._record_usage(states[-1])

        for length in range(1, len(states) - first):
            for start in range(first, len(states) - length):
                end = start + length
                if self._steps_left <= 0 or not self._may_pump(used[start], used[end], name):
                    continue
                loop = tuple(steps[start:end])
                grown = {size: part for size, part in self._repeat(states[end], loop).items() if size.name != ignored}
                if grown:
                    self._result.pump = self._pump(tuple(steps[:start]), loop, states[start : end + 1], grown)
                    return self._result
        if Size(name).is_int:
            self._result.climb = self._climb(states, name)
        return self._result

    def _may_pump(self, before: _Usage, after: _Usage, name: str) -> bool:
        """Return whether a segment uses more of a size, other than for a number whose end is known."""
        parts = _grown(before, after).values()
        has_known_end = {part.slot for part in parts} <= {part.slot for part in self._ends}
        return not has_known_end and any(part.size.name == name for part in parts)

    def _climb(self, states: Sequence[State], name: str) -> Climb | None:
        """Return a number that a long loop raises, or else one that grows exponentially in a run."""
        peaks: dict[str, list[int]] = {}
        for state in (*states, *self._outburst):
            check_deadlines()
            for part, number in self._usage(state).items():
                if part.size.name == name and number > peaks.get(part.slot, [INITIAL_SIZE])[-1]:
                    peaks.setdefault(part.slot, []).append(number)
        for part, end in self._ends.items():
            if part.size.name == name:
                return Climb(part.slot, min(peaks.get(part.slot, [INITIAL_SIZE])), end)

        for slot, numbers in peaks.items():
            rises = sum(high >= _STEEP_FACTOR * low for low, high in pairwise(numbers))
            if rises >= (1 if self._outburst else _MIN_ITERATIONS) and 2 * rises >= len(numbers):
                return Climb(slot, numbers[0], None)
        return None

    def _pump(
        self, prefix: tuple[Step, ...], loop: tuple[Step, ...], states: Sequence[State], grown: dict[Size, _Part]
    ) -> Pump:
        """Choose the part and the rule to blame. ``states`` are those of one iteration, with both of its ends."""
        # A number comes before a collection, since a bound on it may bound all else.
        # One with its own size comes first, since it cannot be saturated.
        part = min(grown.values(), key=lambda part: (bool(part.size.keyword), not part.size.is_own_int))
        changes = zip(loop, pairwise(map(self._usage, states)), strict=True)
        causes = [step for step, (before, after) in changes if _causes_growth(before, after, part)]
        rules = [self._rules[step.rule] for step in causes or loop[:1]]
        return Pump(
            prefix=prefix,
            loop=loop,
            size=part.size,
            path=part.path,
            rule=min(rules, key=lambda rule: bool(rule.network)),
        )

    def _repeat(self, state: State, loop: Sequence[Step]) -> dict[Size, _Part]:
        """Return the parts that grow if ``loop`` can repeat forever; otherwise an empty dict."""
        states = [state]
        try:
            while len(states) <= PUMP_ITERATIONS:
                after = self._iterate(states[-1], loop)
                if after is None:
                    break
                states.append(after)
            is_unbounded = len(states) > PUMP_ITERATIONS and self._survives_extrapolation(states[-2], states[-1], loop)
        except Overflow:
            is_unbounded = len(states) > _MIN_ITERATIONS
            self._outburst = states
        self._record_usage(states[-1])
        if max(self._usage(states[-1]).values(), default=0) > MAX_VALUE:
            self._outburst = states

        # Unless the bounded part of the state repeats, the loop uses something up, and will end.
        later = states[len(states) // 2 :]
        is_long = is_unbounded or len(states) > PUMP_ITERATIONS
        if not is_long or self._bounded_part(later[-1]) not in map(self._bounded_part, later[:-1]):
            return {}
        if is_unbounded:
            return _grown(self._usage(later[0]), self._usage(later[-1]))
        if not self._ends:
            with suppress(Overflow):
                self._ends = self._ends_of_growth(states[-2], states[-1], loop)
        return {}

    def _ends_of_growth(self, before: State, state: State, loop: Sequence[Step]) -> _Usage:
        """Find by extrapolation how far a loop raises its numbers."""
        used = self._usage(before)
        now = self._usage(state)
        rates = {part: now[part] - used.get(part, 0) for part in _grown(used, now).values()}
        if not rates or any(part.size.keyword for part in rates):
            return {}

        def has_stopped(times: int, further: int = 0) -> bool:
            start = self._extrapolated(before, state, times)
            return not self._outgrows(start, self._extrapolated(before, state, times + further), loop)

        far = open_sizes(self._model).get(Size(INT_SIZE), 0) // 2 // max(rates.values())
        near = {(constant - now[part]) // rate for constant in self._constants(loop) for part, rate in rates.items()}
        # Bisection would miss a stop at a single value, as of ``x == 1000``.
        latest = min((times for times in near if 0 <= times < far and has_stopped(times, 2)), default=far)
        iterations = bisect_left(range(latest), True, key=has_stopped)
        return {part: now[part] + iterations * rate for part, rate in rates.items()}

    def _extrapolated(self, before: State, state: State, times: int, longest: int = _MAX_LENGTH) -> State:
        parts = zip(self._model.variables.values(), before, state, strict=True)
        return tuple(_extrapolate(typ, old, new, times, longest) for typ, old, new in parts)

    def _iterate(self, state: State, loop: Sequence[Step]) -> State | None:
        """Execute ``loop`` once, with whichever messages are deliverable; None if some step is disabled."""
        check_deadlines()
        for step in loop:
            for variant in self._variants(state, step):
                self._steps_left -= 1
                outcome = self._interpreter.perform(state, variant)
                if outcome is not None and isinstance(outcome.fault, Overflow) and outcome.fault.size.is_open:
                    raise outcome.fault
                if outcome is not None and outcome.state is not None:
                    state = outcome.state
                    break
            else:
                return None
        return state

    def _variants(self, state: State, step: Step) -> list[Step]:
        """Return the steps that differ from ``step`` at most in the message, an exact match first."""
        rule = self._rules[step.rule]
        if rule.network is None:
            return [step]
        wanted = [argument.value for argument in step.arguments]
        candidates = [(s, [a.value for a in s.arguments]) for s in self._interpreter.steps(state, [rule])]
        # The third argument is the message, after the receiver and the sender.
        candidates = [(s, values) for s, values in candidates if (values[:2], values[3:]) == (wanted[:2], wanted[3:])]
        return [s for s, values in sorted(candidates, key=lambda pair: pair[1] != wanted)]

    def _survives_extrapolation(self, before: State, state: State, loop: Sequence[Step]) -> bool:
        """Return whether the growth goes on far away, past ``x < 1000``, and at each constant, as of ``x != 1000``."""
        used = self._usage(before)
        now = self._usage(state)
        rates = {key: number - used.get(key, 0) for key, number in now.items() if number > used.get(key, 0)}

        # ``far`` and ``near`` count iterations: until a number fills half its size, and until a part meets a constant.
        room = open_sizes(self._model).get(Size(INT_SIZE), 0) // 2
        far = min((room // rate for part, rate in rates.items() if not part.size.keyword), default=_MAX_LENGTH)
        constants = self._constants(loop)
        longest = min(INTERPRETER_CAPACITY + 4 * max(constants, default=0), _MAX_LENGTH)  # past a multiple, too
        near = {(constant - now[key]) // rate for constant in constants for key, rate in rates.items()}

        after = partial(self._extrapolated, before, state, longest=longest)
        jumps = [(far, far), *((times, times + 2) for times in near if 0 <= times < far)]
        return all(self._outgrows(after(start), after(end), loop) for start, end in jumps)

    def _outgrows(self, start: State, mark: State, loop: Sequence[Step]) -> bool:
        """Return whether a few iterations from ``start`` make some part larger than it is in ``mark``."""
        marked = self._usage(mark)
        state = start
        for _ in range(_MIN_ITERATIONS):
            after = self._iterate(state, loop)
            if after is None or _grown(marked, self._usage(after)):
                return after is not None
            state = after
        return False

    def _constants(self, loop: Sequence[Step]) -> set[int]:
        return constants_of(self._model, [self._rules[step.rule] for step in loop])

    def _usage(self, state: State) -> _Usage:
        """Return how much of each open size each part of a state uses."""
        used: _Usage = {}
        for name, value in zip(self._model.variables, state, strict=True):
            used |= self._variable_usage(name, value)
        return used

    def _variable_usage(self, name: str, value: Plain) -> _Usage:
        used = self._usages.get((name, value))
        if used is None:
            used = self._usages[name, value] = {}
            for part, number in _size_usage(self._model.variables[name], value, name):
                used[part] = max(number, used.get(part, 0))
        return used

    def _record_usage(self, state: State) -> None:
        needed = self._result.needed
        peaks = self._result.int_peaks
        for part, number in self._usage(state).items():
            needed[part.size.name] = max(number, needed.get(part.size.name, 0))
            if part.size.name == INT_SIZE:
                peaks[part.slot] = max(number, peaks.get(part.slot, 0))

    def _bounded_part(self, state: State) -> list[Plain]:
        recurring = (typ for name, typ in self._model.variables.items() if name != START_OF_RUN)
        parts = zip(recurring, loop_key(self._model, state), strict=True)
        return [_without_open_parts(typ, value) for typ, value in parts]


def _grown(before: _Usage, after: _Usage) -> dict[Size, _Part]:
    """Return, for each size, the first part of the state whose usage grew. Variables precede messages."""
    grown: dict[Size, _Part] = {}
    for part in sorted(after, key=lambda part: part.is_element):
        if after[part] > before.get(part, 0):
            grown.setdefault(part.size, part)
    return grown


def _causes_growth(before: _Usage, after: _Usage, part: _Part) -> bool:
    """Return whether a step enlarges this collection; for numbers, any growth counts, since they get copied."""
    if part.size.keyword:
        return after.get(part, 0) > before.get(part, 0)
    return part.size in _grown(before, after)


def _is_open(typ: Type) -> bool:
    if isinstance(typ, types.FifoType | types.BagType):
        return typ.bound is not None and typ.bound.is_open
    return isinstance(typ, types.IntType) and typ.is_open


def parts_of(typ: Type, value: Plain, path: str = "") -> list[tuple[Type, Plain, str]]:
    """Return the type, the value and the path of each direct part of a value."""
    if isinstance(typ, SentSetType):
        return [(typ.domain, message, f"an element of {path}") for message in value]
    if isinstance(typ, types.OptionalType):
        return [] if value is None else [(typ.element_type, value, path)]
    if isinstance(typ, types.RecordType):
        return [(part, item, f"{path}.{name}") for (name, part), item in zip(typ.fields, value, strict=True)]
    if isinstance(typ, types.MapType):
        return [
            (typ.element_type, item, f"{path}[{typ.domain.show(key)}]")
            for key, item in zip(typ.keys, value, strict=True)
        ]
    if isinstance(typ, types.FifoType | types.BagType | types.SetType):
        return [(typ.element_type, item, f"an element of {path}") for item in value]
    return []


def _size_usage(typ: Any, value: Plain, path: str, is_element: bool = False) -> Iterator[tuple[_Part, int]]:
    if _is_open(typ) and isinstance(typ, types.IntType):
        if value < 0:
            yield _Part(Size(NEGATIVE_INT_SIZE), path, is_element), -value
        else:
            yield _Part(Size(typ.upper_size), path, is_element), value + 1
    elif _is_open(typ):
        yield _Part(typ.bound, path, is_element), len(value)
        value = dict.fromkeys(value)  # an extrapolated collection has thousands of equal elements

    is_collection = isinstance(typ, SentSetType | types.FifoType | types.BagType | types.SetType)
    for part in parts_of(typ, value, path):
        yield from _size_usage(*part, is_element or is_collection)


def _without_open_parts(typ: Type, value: Plain) -> Plain:
    if _is_open(typ) or (isinstance(typ, types.SetType) and any(_size_usage(typ, value, ""))):
        return None
    return [_without_open_parts(part, item) for part, item, _ in parts_of(typ, value)] or value


def _extrapolate(typ: Type, old: Plain, new: Plain, times: int, longest: int) -> Plain:
    """Apply the change from ``old`` to ``new`` another ``times`` times to each number and length of open size."""
    if _is_open(typ) and isinstance(typ, types.IntType):
        return new + times * (new - old)
    if _is_open(typ) and len(new) > len(old):
        return new + new[-1:] * min(times * (len(new) - len(old)), longest - len(new))
    before = parts_of(typ, old)
    after = parts_of(typ, new)
    if not after or len(before) != len(after) or isinstance(typ, types.SetType):
        return new
    pairs = zip(before, after, strict=True)
    parts = tuple(_extrapolate(part, x, y, times, longest) for (part, x, _), (_, y, _) in pairs)
    return parts[0] if isinstance(typ, types.OptionalType) else parts
