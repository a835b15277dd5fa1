"""Names the number or collection that keeps growing in an actor, and writes the ``is_within`` that bounds it."""

import re
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing
from functools import partial
from itertools import accumulate
from random import Random
from typing import Any

from conclave.language.tables import ROW_LOCK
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


def probe_growth(searched: Behavior, is_endless: bool = False) -> str:
    """Say what keeps growing in a few long random runs, or return "". For ``is_endless``, see ``describe_growth``."""
    if is_endless and not growth_in(searched):
        return ""  # this is far cheaper than the runs
    return _growth_in_walks(searched, map(Random, range(12)), 3000, is_endless)


class _FirstOptions(Random):
    """With this, all actors of a run draw alike, and timers expire before messages arrive."""

    def choice(self, options: Any) -> Any:
        return options[0]

    def choices(self, population: Any, *weights: Any, **keywords: Any) -> list[Any]:
        return [population[0]]


def probe_rare_growth(searched: Behavior) -> str:
    """Say what keeps growing in the longest histories of a search, or in a run full of ties; or return "".

    Random runs miss a number that grows only as long as chance is against them, as a term does with split votes.
    """
    return growth_in(searched.renewed()) or _growth_in_walks(searched, [_FirstOptions(0)], _TIED_STEPS)


def _growth_in_walks(searched: Behavior, randoms: Iterable[Random], length: int, is_endless: bool = False) -> str:
    behavior = searched.anew()  # long histories would count against the search's limits
    steps = (step for random in randoms for step in random_walk(behavior, behavior.unstarted, random).steps(length))
    try:
        for _ in steps:
            if behavior.work > _PROBE_WORK:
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
    series, steps = _series_in_history(behavior, local)

    records = {key: sorted(set(accumulate(numbers, max))) for key, numbers in series.items()}
    varied = _most_varied(behavior, local.me) if is_certain else ""
    detail = f"in which {varied} takes the most values" if varied else "perhaps because a library counts something"
    problem = f"an actor gets into ever new states, {detail}"
    bound = "..."

    threshold = _MIN_RECORDS
    if not is_certain:
        threshold += behavior.config.n
    if is_endless:
        late = [key for key, numbers in series.items() if numbers.index(max(numbers)) > 0.8 * len(numbers)]
        records = {key: records[key] for key in late}
        threshold = max(threshold, _ENDLESS_RECORDS)

    growing = [key for key, maxima in records.items() if len(maxima) > threshold]
    if growing:
        name, bound = key = max(growing, key=lambda key: (varied in key[0], len(records[key])))
        shown = behavior.name_of_growing(local.me, name)
        if shown is None:
            store = behavior.config.classes[local.me].__name__
            return f"a counter of {store}, such as a version, keeps growing, so the states never repeat"
        problem = f"{shown} keeps growing, to {records[key][-1]} so far"
        bound = bound.replace("#", str(records[key][3]))  # an early maximum keeps the bounded search small
        if len(series[key]) < steps:  # it may be None or unset at first
            bound = f"({_root_of(name)} is None or {bound})"

    has_bound = overrides(behavior.config.classes[local.me], "is_within")
    remedy = "Add to is_within:" if has_bound else "Bound it: def is_within(self): return"
    if has_bound and behavior.config.is_widened:
        remedy = "--wider drops is_within; raise its limit yourself, as in"
    if local.me >= behavior.config.n:
        problem = f"in {behavior.config.classes[local.me].__name__}, {problem}"
    return f"{problem}. {remedy} {bound}" if growing or is_certain else ""


def _root_of(path: str) -> str:
    """Return code that reads the attribute or the variable with which a path begins, and None if that is unset."""
    attribute, variable = re.findall(r"self\.(\w+)(?:\[('\w+')\])?", path)[0]
    if attribute in ("globals", "locals") and variable:
        return f"self.{attribute}.get({variable})"
    return f"getattr(self, {attribute!r}, None)"


def _series_in_history(behavior: Behavior, local: LocalState) -> tuple[dict[tuple[str, str], list[int]], int]:
    """Return the successive values of each number, by its name and bound, and after how many steps the actor ran."""
    series = defaultdict[tuple[str, str], list[int]](list)
    steps = 0
    with ROW_LOCK, capture_output(), closing(behavior.replay(local, [])) as process:
        for move in local.history():
            process.take(move)
            if process.actor is not None:
                steps += 1
            for name, bound, number in _numbers_of_actor(behavior, process):
                series[name, bound].append(number)
    return series, steps


def _most_varied(behavior: Behavior, me: int) -> str:
    """Return the variable that takes the most values in the latest states of an actor, or "" if none varies."""
    states = [state for state in behavior.states.values() if state.is_running and state.me == me]
    values = {pair for state in states[-_SAMPLE:] for pair in behavior.parts(state).items()}
    counts = Counter(name for name, _ in sorted(values) if not name.endswith(" waits at"))  # lines are finitely many
    return next((name for name, count in counts.most_common(1) if count > 1), "")


def _numbers_of_actor(behavior: Behavior, process: CheckedProcess) -> Iterator[tuple[str, str, int]]:
    if process.actor is None:
        return
    roots, depth = behavior.growth_roots(process)
    is_skipped = partial(behavior.is_endless_anyway, process.me)
    for attribute, item in (user_attributes(process.actor) | roots).items():
        yield from _numbers(item, f"self.{attribute}", f"self.{attribute}", "@", depth - 1, is_skipped)


def _numbers(
    value: Any, name: str, expr: str, bound: str, depth: int, is_skipped: Callable[[str, Any], bool]
) -> Iterator[tuple[str, str, int]]:
    """Yield the name, the bound and the value of each integer and length in a value.

    expr: the value as ``bound`` refers to it. A bound covers all elements of a collection, since keys differ by node.
    bound: the code around the comparison, which replaces ``@``. In the results, ``#`` stands for the limit.
    """
    if is_skipped(name, value):
        return
    if type(value) is int:
        sign = "-" if value < 0 else ""
        yield sign + name, bound.replace("@", f"{sign}{expr} <= #"), abs(value)
    elif has_type(value, str | tuple | list | deque | set | frozenset | dict):
        yield f"len({name})", bound.replace("@", f"len({expr}) <= #"), len(value)

    if depth and has_type(value, tuple | list | dict):
        is_dict = has_type(value, dict)
        x = "wzyxv"[depth - 1]
        elements = f"{expr}.values()" if is_dict else expr
        each = bound.replace("@", f"all(@ for {x} in {elements})")
        entries = value.items() if has_type(value, dict) else enumerate(value)
        for key, item in entries:
            shown = format_value(key)
            field = f"{expr}.get({shown}, 0)" if is_dict and type(item) is int else f"{expr}[{shown}]"
            if is_dict and type(item) is bytes and item.isdigit():  # a counter in a store
                yield f"{name}[{shown}]", bound.replace("@", f"int({expr}.get({shown}, 0)) <= #"), int(item)
            inner = (field, bound) if has_type(key, str) or has_type(value, tuple) else (x, each)
            yield from _numbers(item, f"{name}[{shown}]", *inner, depth - 1, is_skipped)
    elif depth and not has_type(value, type) and not _is_conclaves(value):
        for attribute, item in user_attributes(value).items():
            yield from _numbers(item, f"{name}.{attribute}", f"{expr}.{attribute}", bound, depth - 1, is_skipped)


def _is_conclaves(value: Any) -> bool:
    """Such as a reading of a clock, or the machine behind a socket."""
    return str(type(value).__module__).startswith("conclave.")
