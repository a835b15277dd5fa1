"""What ``after=`` says: the durations that a timer can have, in the author's unit.

The length of a tick has to be known before the search, but a duration may depend on the state. Such a function is
therefore tried on the values of all that it reads. If these are too many, the result is a guess, and the steps check
each duration that a run really meets.
"""

import operator
from collections import UserList
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from fractions import Fraction
from functools import lru_cache
from itertools import count, islice, product
from math import inf, prod
from numbers import Real
from types import FunctionType
from typing import TYPE_CHECKING, Any, NamedTuple

from conclave.base.errors import ModelMistake
from conclave.base.exact import exact
from conclave.language.classes.bytecode import (
    attribute_pairs,
    functions_of,
    is_environment_class,
    is_plain_arithmetic,
    named_integers,
)
from conclave.language.classes.referenced_names import names_in, reachable
from conclave.language.data import types
from conclave.language.data.expressions import Expression, evaluate
from conclave.language.data.types import Plain, Type
from conclave.language.data.variant import SIZES, VARIANT, memo_of, once_for_copies
from conclave.language.params import UNLIMITED, PerNodeParameter
from conclave.language.steps import Argument

if TYPE_CHECKING:
    from conclave.language.data.read_tracking import Location, TrackedVariables

_MAX_STATES = 2000
"""A function is tried in so many states, which takes about 50 ms. Fewer would more often guess too long a tick."""
_MAX_EXPONENT = 64


class Duration(NamedTuple):
    """A timer may expire after ``shortest``, and must after ``longest``. In the author's unit, each is a ``Time``."""

    shortest: int
    longest: int


class EndlessRange(ModelMistake):
    """A range has no longest duration."""


def endless_range(shortest: float) -> EndlessRange:
    remedy = f"""let a timeout end the shortest wait, and let a plain rule, which may take any time, do the work:
        has_waited = Map(Election.Node, bool)

        @timeout(i=Election.Node, after={shortest!r})
        def wait(self, i):
            when(YOUR_GUARD and not self.has_waited[i])
            self.has_waited[i] = True

        @rule(i=Election.Node)
        def act(self, i):
            when(YOUR_GUARD and self.has_waited[i])
            self.has_waited[i] = False
            YOUR_STEP
    also clear has_waited[i] beside restart_timer(self.wait, i), in forget, and in steps that make the guard false"""
    return EndlessRange(f"after= has a range from {shortest} without an upper end", remedy)


def parse_duration(value: Any) -> Duration:
    """Read a number or a pair of numbers. Raise ``ModelMistake``, without a position, if it is no duration."""
    if isinstance(value, UserList):
        raise ModelMistake("after= has a value for each node, but this timer is no node's", "choose one, as in wait[0]")
    ends: Sequence[Any] = value if isinstance(value, tuple | list) else (value, value)
    if len(ends) == 2 and isinstance(ends[0], Real) and 0 <= float(ends[0]) < inf and ends[1] in (inf, None, UNLIMITED):
        raise endless_range(exact(float(ends[0])))
    if len(ends) != 2 or not all(isinstance(end, Real) and not isinstance(end, bool) for end in ends):
        raise ModelMistake(f"after={value!r} is no duration", "write a number, after=50, or a range, after=(150, 300)")

    if not all(abs(end) < inf for end in ends):
        raise ModelMistake(f"after={value!r} is not finite", "let the guard stop a timer that must never expire")

    shortest, longest = map(exact, ends)
    shown = f"({shortest}, {longest})" if ends is value else str(shortest)
    if shortest < 0 or longest < 0:
        raise ModelMistake(f"after={shown} is negative", "give a duration of 0 or more")
    if shortest > longest:
        raise ModelMistake(f"after={shown} is reversed", "write the shortest duration first, then the longest")
    return Duration(shortest, longest)


@dataclass
class PossibleDurations:
    """The durations of one timer. ``is_complete``: it can have no other."""

    durations: set[Duration] = field(default_factory=set)
    reads_state: bool = False
    is_complete: bool = True


class UnsteadyDuration(Exception):
    """A function has returned different durations in one state."""


class _OwnValue(Fraction):
    """A parameter with a value for each node, as a node's timer reads it: ``wait`` is its own, ``wait[0]`` another."""

    values: Sequence[int]

    def __getitem__(self, node: int) -> int:
        return self.values[node]

    def __index__(self) -> int:
        return operator.index(exact(self))


def _parameters_of(model: Any, process: Argument | None) -> dict[str, Any]:
    parameters = dict(model.parameters)
    for name, declared in model.declared_parameters.items():
        values = parameters[name]
        if not isinstance(declared, PerNodeParameter) or type(values[0]) not in (int, Fraction):
            continue
        if process is not None and process.value in range(len(values)):
            parameters[name] = _OwnValue(values[process.value])
            parameters[name].values = values
        else:
            parameters[name] = UserList(values)  # no tuple, since two values would pass for a range
    return parameters


def possible_durations(
    model: Any,
    after: Any,
    arguments: Sequence[Plain],
    process: Argument | None,
    numbers: Sequence[int],
    repeats: int,
    parse: Callable[[Any], Duration] = parse_duration,
) -> PossibleDurations:
    """Evaluate ``after=`` for one timer. An ``int`` that it reads takes the values ``numbers``.

    An error is raised only if it does not depend on the state: otherwise, no run may ever get there.
    To detect an ``UnsteadyDuration``, a function is called again: ``repeats // k`` times in the k-th state.
    """
    parameters = _parameters_of(model, process)
    if isinstance(after, tuple | list):
        return PossibleDurations({parse([evaluate(end, parameters) for end in after])})
    if not isinstance(after, FunctionType):
        return PossibleDurations({parse(evaluate(after, parameters))})

    state_numbers = count(1)

    def compute() -> Duration:
        value = after(model, *arguments)
        duration = parse(value)
        if any(after(model, *arguments) != value for _ in range(repeats // next(state_numbers))):
            raise UnsteadyDuration
        return duration

    def listed(numbers: Sequence[int]) -> PossibleDurations:
        sampling = _Sampling(tuple(numbers), once_for_copies(model, _attributes_behind, type(model), after))
        if parse is not parse_duration:  # open parameters record what is asked about them
            return _in_all_states(model, compute, sampling, set())
        return _listed_once(model, (type(model), after, tuple(arguments), repeats), compute, sampling)

    found = listed(numbers)
    if not found.durations and not found.is_complete:  # ``(100, m.wait[i])`` is reversed for all small numbers
        found = replace(found, durations=set(sorted(listed(large_numbers(model, after)).durations)[:1]))
    if not found.durations and numbers[0] == 0:
        compute()  # it fails in every state
    return found


def large_numbers(model: Any, after: FunctionType) -> list[int]:
    """Return values that show what a duration does with a variable that holds a time, the largest first.

    Its caps and thresholds are likely to be among the numbers that the model names.
    """
    _, functions = reachable(type(model), [after])
    if not all(map(is_plain_arithmetic, functions)):
        return [_MAX_EXPONENT, _MAX_EXPONENT // 2, 0]
    named = {value for value in model.parameters.values() if type(value) is int}.union(*map(named_integers, functions))
    named |= {1 << k for k in range(4, 31, 2)}
    return sorted({abs(number + step) for number in named for step in (-1, 0, 1)}, reverse=True)


def longest_named_time(model: Any, limit: int) -> int:
    """Guess the longest duration that a model adds to an ``Instant``: the largest number that its methods name.

    The guess chooses only default limits, which a verdict states.
    """
    cls = type(model)
    own = [base for base in cls.__mro__ if not is_environment_class(base)]
    functions = [*functions_of(own)]
    numbers = {1}.union(*map(named_integers, functions))
    for name in {name for function in functions for name in names_in(function.__code__)}:
        if isinstance(getattr(cls, name, None), Expression | int):
            value = getattr(model, name)
            numbers.update(part for part in (value if isinstance(value, tuple) else [value]) if type(part) is int)
    return max(number for number in numbers if number <= limit)


class _Sampling(NamedTuple):
    """What to try where a type has too many values: ``numbers`` for an ``int``, in the fields that are read."""

    numbers: tuple[int, ...]
    attributes: frozenset[tuple[str, str]]

    def values(self, model: Any, location: Location) -> list[Plain]:
        fields = frozenset(field for variable, field in self.attributes if variable == location[0])
        return _first_values(_type_at(model, location), self.numbers, fields)


def _attributes_behind(cls: type, after: FunctionType) -> frozenset[tuple[str, str]]:
    _, functions = reachable(cls, [after])
    return frozenset(pair for function in functions for pair in attribute_pairs(function.__code__))


_Listing = tuple[object, set["Location"], object, PossibleDurations]
"""The parameters, what the function has read, the values that were tried there, and the result."""


def _listed_once(
    model: Any, timer: tuple[object, ...], compute: Callable[[], Duration], sampling: _Sampling
) -> PossibleDurations:
    """Like ``_in_all_states``, unless a copy of the model with the same parameters has tried the same states."""

    parameters = {name: value for name, value in model.parameters.items() if name not in (SIZES, VARIANT)}

    def inputs(reads: set[Location]) -> object:
        read_types = [_type_at(model, location) for location in sorted(reads)]
        first = [entry(model._state[name], indices) for name, *indices in sorted(reads)]
        return first, [*map(_is_listed, read_types)], [sampling.values(model, one) for one in sorted(reads)]

    known: list[_Listing] = memo_of(model).setdefault((timer, sampling), [])
    for given, reads, tried, found in known:
        if given == parameters and tried == inputs(reads):
            return found
    reads = set()
    found = _in_all_states(model, compute, sampling, reads)
    known.append((parameters, reads, inputs(reads), found))
    return found


@lru_cache(8)  # the timers of a rule mostly read the same types
def _first_values(typ: Type, numbers: tuple[int, ...], fields: frozenset[str]) -> list[Plain]:
    return list(islice(_sample(typ, numbers, fields), _MAX_STATES + 1))


def _in_all_states(
    model: Any, compute: Callable[[], Duration], sampling: _Sampling, reads: set[Location]
) -> PossibleDurations:
    """Add to ``reads`` what the function reads."""
    found = PossibleDurations()
    first_state = model._state

    # Other values may lead the function to other variables, so go on until it reads nothing new.
    while True:
        varied = sorted(reads)
        read_types = [_type_at(model, location) for location in varied]
        samples = [sampling.values(model, location) for location in varied]
        for values in islice(product(*samples), _MAX_STATES):
            state = dict(first_state)
            for (name, *indices), value in zip(varied, values, strict=True):
                state[name] = with_entry(state[name], indices, value)
            vars(model)["_state"] = _tracking(model, state, reads)
            try:
                found.durations.add(compute())
            except UnsteadyDuration:
                raise
            except Exception:  # no run may ever reach this state
                continue
        if len(reads) == len(varied):
            break

    vars(model)["_state"] = first_state
    found.reads_state = bool(reads)
    found.is_complete = all(map(_is_listed, read_types)) and prod(map(len, samples)) <= _MAX_STATES
    return found


def _tracking(model: Any, state: dict[str, Plain], reads: set[Location]) -> TrackedVariables:
    from conclave.language.data.read_tracking import LazilyTrackedVariables

    variables = LazilyTrackedVariables(state)
    variables.types = model.variables
    variables.reads = reads
    variables.accessed = set()
    return variables


def _type_at(model: Any, location: Location) -> Any:
    typ = model.variables[location[0]]
    for _ in location[1:]:
        typ = typ.element_type
    return typ


def _is_listed(typ: Type) -> bool:
    """Return whether ``_sample`` yields all values of a type."""
    if isinstance(typ, types.RecordType):
        return all(map(_is_listed, typ.types))
    if isinstance(typ, types.OptionalType | types.MapType | types.SetType):
        return _is_listed(typ.element_type)
    return typ.is_scalar and not isinstance(typ, types.CounterType) and not getattr(typ, "is_open", False)


def _sample(typ: Type, numbers: Sequence[int], fields: frozenset[str] = frozenset()) -> Iterator[Plain]:
    """Yield values of a type. They do not depend on open sizes, since the length of a tick must not."""
    if isinstance(typ, types.MapType):
        yield from product(islice(_sample(typ.element_type, numbers, fields), _MAX_STATES + 1), repeat=len(typ.keys))
    elif isinstance(typ, types.IntType) and _is_listed(typ) and typ.size > _MAX_EXPONENT < numbers[0]:
        yield from (typ.most, *filter(typ.contains, numbers))
    elif _is_listed(typ):
        yield from typ.values()
    elif isinstance(typ, types.RecordType):
        # Any use of a record but the choice of a field may read them all: a method, an index or a comparison.
        read = fields if fields and fields.issubset(typ.names) else typ.names
        counts = (_MAX_STATES if name in read else 1 for name in typ.names)
        yield from product(*map(islice, (_sample(part, numbers) for part in typ.types), counts))
    elif isinstance(typ, types.OptionalType):
        yield None
        yield from _sample(typ.element_type, numbers, fields)
    elif isinstance(typ, types.FifoType | types.BagType):
        yield from ((typ.element_type.first,) * length for length in numbers if length < _MAX_EXPONENT)
    elif typ.is_scalar:
        yield from numbers
    else:
        yield typ.first


def entry(value: Plain, indices: Sequence[int]) -> Plain:
    """Return an entry of nested maps."""
    for index in indices:
        value = value[index]
    return value


def with_entry(value: Plain, indices: Sequence[int], new: Plain) -> Plain:
    """Return nested maps with one entry replaced."""
    if not indices:
        return new
    k = indices[0]
    return (*value[:k], with_entry(value[k], indices[1:], new), *value[k + 1 :])
