"""Names the number or collection that keeps growing in an actor, with a template of ``is_within``."""

import re
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing
from functools import partial
from itertools import accumulate
from random import Random
from typing import Any

from conclave.base.deadline import Deadline, check_interrupt
from conclave.base.text import Text
from conclave.language.tables import ROW_LOCK
from conclave.semantics.results.reasons import HowToBound, detail
from conclave.systems.actors.actor import overrides
from conclave.systems.actors.formatting import format_value, has_type, user_attributes
from conclave.systems.actors.local import Behavior, LocalState
from conclave.systems.actors.process import CheckedProcess
from conclave.systems.actors.sandbox import Retuned, capture_output
from conclave.systems.actors.walks import random_walk

_PROBE_WORK = 300_000
_TIED_STEPS = 400
_MIN_RECORDS = 5
"""A number counts as growing once it has reached this many new maxima in one history, or n more if in doubt."""
_ENDLESS_RECORDS = 16
_SAMPLE = 60
"""So many states are compared. To look at one means to repeat its long history."""
_PASSING_ENTRY = re.compile(r"(?:-|\w+\()?(?P<mapping>self\.locals|sys\.modules)\[(?P<key>'[^']*')\]")
"""A local variable exists only during its call, and a module only after its import."""


def probe_growth(searched: Behavior, is_endless: bool = False, until: Deadline | None = None) -> str:
    """Say what keeps growing in a few long random runs, or return "". For ``is_endless``, see ``describe_growth``."""
    if is_endless and not growth_in(searched):
        return ""  # this is far cheaper than the runs
    return _growth_in_walks(searched, map(Random, range(12)), 3000, until, is_endless)


class _FirstOptions(Random):
    """With this, all actors of a run draw alike, and timers expire before messages arrive."""

    def choice(self, options: Any) -> Any:
        return options[0]

    def choices(self, population: Any, *weights: Any, **keywords: Any) -> list[Any]:
        return [population[0]]


def probe_rare_growth(searched: Behavior, until: Deadline | None = None) -> str:
    """Say what keeps growing in the longest histories of a search, or in a run full of ties; or return "".

    Random runs miss a number that grows only as long as chance is against them, as a term does with split votes.
    """
    return growth_in(searched.renewed()) or _growth_in_walks(searched, [_FirstOptions(0)], _TIED_STEPS, until)


def _growth_in_walks(
    searched: Behavior, randoms: Iterable[Random], length: int, until: Deadline | None, is_endless: bool = False
) -> str:
    """When ``until`` is over, the steps so far give the answer."""
    behavior = searched.anew()  # long histories would count against the search's limits
    steps = (step for random in randoms for step in random_walk(behavior, behavior.unstarted, random).steps(length))
    try:
        for _ in steps:
            check_interrupt()
            if behavior.work > _PROBE_WORK or (until is not None and until.is_over):
                break
    except Retuned:
        return ""
    return growth_in(behavior, is_endless)


def growth_in(behavior: Behavior, is_endless: bool = False) -> str:
    growths = (describe_growth(behavior, local, False, is_endless) for local in _deepest(behavior))
    return next(filter(None, growths), "")


def _deepest(behavior: Behavior) -> list[LocalState]:
    """Return for each class of actors its state with the longest history."""
    by_depth = sorted(behavior.states.values(), key=lambda local: local.depth)
    deepest = {behavior.config.classes[local.me]: local for local in by_depth}
    return sorted(deepest.values(), key=lambda local: local.me)


def describe_growth(behavior: Behavior, local: LocalState, is_certain: bool = True, is_endless: bool = False) -> str:
    """Say what grows in the history of a state. Unless growth ``is_certain``, return "" if no number grows.

    is_endless: count only numbers that grow often, and until the end.
    """
    config = behavior.config
    cls = config.classes[local.me]
    series = _series_in_history(behavior, local)
    records = {name: sorted(set(accumulate(numbers, max))) for name, numbers in series.items()}

    threshold = _MIN_RECORDS if is_certain else _MIN_RECORDS + config.n
    if is_endless:
        late = [name for name, numbers in series.items() if numbers.index(max(numbers)) > 0.8 * len(numbers)]
        records = {name: records[name] for name in late}
        threshold = max(threshold, _ENDLESS_RECORDS)

    growing = [name for name, maxima in records.items() if len(maxima) > threshold]
    if growing:
        name = max(growing, key=lambda name: len(records[name]))
        if behavior.is_internal(local.me, name):
            return f"a counter of {cls.__name__}, such as a version, keeps growing, so the states never repeat"
        problem = f"{name} keeps growing, to {records[name][-1]} so far"
        bound = f"{name} <= {records[name][3]}"  # an early maximum keeps the bounded search small
        if entry := _PASSING_ENTRY.match(name):
            bound = f"{entry['key']} not in {entry['mapping']} or {bound}"
    elif is_certain:
        problem = f"an actor gets into ever new states{_most_varied(behavior, local.me)}"
        bound = "..."
    else:
        return ""

    remedy = "Bound it, as in: def is_within(self): return"
    if overrides(cls, "is_within"):
        remedy = "Add it to is_within, as in:"
        if config.is_widened:
            remedy = "--wider drops is_within; raise its limit yourself, as in"
    owner = f"in {cls.__name__}, " if local.me >= config.n else ""
    return Text(owner, problem, detail(". "), HowToBound(f"{remedy} {bound}"))


def _series_in_history(behavior: Behavior, local: LocalState) -> dict[str, list[int]]:
    """Return the successive values of each number, by the code that reads it."""
    series = defaultdict[str, list[int]](list)
    with ROW_LOCK, capture_output(), closing(behavior.replay(local, [])) as process:
        for move in local.history():
            process.take(move)
            for name, number in _numbers_of_actor(behavior, process):
                series[name].append(number)
    return series


def _most_varied(behavior: Behavior, me: int) -> str:
    """Say which variable takes the most values in the latest states of an actor."""
    states = [state for state in behavior.states.values() if state.is_running and state.me == me]
    values = {pair for state in states[-_SAMPLE:] for pair in behavior.parts(state).items()}
    counts = Counter(name for name, _ in sorted(values) if not name.endswith(" waits at"))  # lines are finitely many
    varied = (f", in which {name} takes the most values" for name, count in counts.most_common(1) if count > 1)
    return next(varied, "")


def _numbers_of_actor(behavior: Behavior, process: CheckedProcess) -> Iterator[tuple[str, int]]:
    if process.actor is None:
        return
    roots, depth = behavior.growth_roots(process)
    is_skipped = partial(behavior.is_endless_anyway, process.me)
    attributes = {f"self.{name}": item for name, item in user_attributes(process.actor).items()}
    for name, item in (attributes | roots).items():
        yield from _numbers(item, name, depth - 1, is_skipped)


def _numbers(value: Any, name: str, depth: int, is_skipped: Callable[[str, Any], bool]) -> Iterator[tuple[str, int]]:
    """Yield each integer and each length in the value ``name``, with the code that reads it."""
    if is_skipped(name, value):
        return
    if type(value) is int:
        yield f"-{name}" if value < 0 else name, abs(value)
    elif has_type(value, str | tuple | list | deque | set | frozenset | dict):
        yield f"len({name})", len(value)

    if depth and has_type(value, tuple | list | dict):
        is_dict = has_type(value, dict)
        for key, item in value.items() if is_dict else enumerate(value):
            entry = f"{name}.get({format_value(key)}, 0)"  # the first states may lack the key
            if is_dict and type(item) is bytes and item.isdigit():  # a counter in a store
                yield f"int({entry})", int(item)
            element = entry if is_dict and type(item) is int else f"{name}[{format_value(key)}]"
            yield from _numbers(item, element, depth - 1, is_skipped)
    elif depth and not has_type(value, type) and not _is_conclaves(value):
        for attribute, item in user_attributes(value).items():
            yield from _numbers(item, f"{name}.{attribute}", depth - 1, is_skipped)


def _is_conclaves(value: Any) -> bool:
    """Such as a reading of a clock, or the machine behind a socket."""
    return str(type(value).__module__).startswith("conclave.")
