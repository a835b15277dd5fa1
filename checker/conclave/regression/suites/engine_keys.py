"""Reads the keys of a configuration that say how it is decided. Each mistake names its line."""

import math
from collections.abc import Callable, Collection
from difflib import get_close_matches
from typing import Any

from conclave.base.errors import UsageError
from conclave.checking.engine import engines
from conclave.regression.suites.toml_values import get_flag, get_names, get_table
from conclave.semantics.requests.simulation_options import RUNS, STEPS
from conclave.semantics.requests.widening import MAX_WIDER
from conclave.semantics.results.election_properties import normalize_property_name
from conclave.semantics.results.engine_names import AUTO, EXPLORER, SIMULATE

ENGINE_KEYS = ("engine", "only", "options", "seconds", "decided_by", "limits", "replay", "wider", "races", "settled")
OPTIONS = ("runs", "steps", "seed", "depth", "no_lemmas", "try_proofs", "no_symmetry", "reduced_only")
"""The options of engines that a suite takes. The others write files, or have keys of their own."""


def parse_engine_keys(entry: dict[str, Any], place_of: Callable[[str], str]) -> dict[str, Any]:
    """Return the fields of a ``Configuration`` for the keys that are present."""
    fields: dict[str, Any] = {}
    for key in (key for key in ENGINE_KEYS if key in entry):
        fields[key] = _PARSERS[key](entry, place_of(key))
    return fields


def suggestion(name: object, known: Collection[str]) -> str:
    close = get_close_matches(str(name), known, n=1)
    return f" (did you mean {close[0]}?)" if close else ""


def _engine_name(name: Any, known: list[str], place: str) -> str:
    if name not in known:
        choices = ", ".join(f'"{engine}"' for engine in known)
        raise UsageError(f"{place}: there is no engine {name!r}{suggestion(name, known)}; write one of {choices}")
    return str(name)


def _engine(entry: dict[str, Any], place: str) -> str:
    return _engine_name(entry["engine"], list(engines()), place)


def _only(entry: dict[str, Any], place: str) -> tuple[str, ...]:
    names = get_names(entry, "only", place)
    if not names:
        raise UsageError(f'{place}: only = [] would check nothing; name properties, as in only = ["uniqueness"]')
    return tuple(dict.fromkeys(map(normalize_property_name, names)))


def _options(entry: dict[str, Any], place: str) -> dict[str, Any]:
    engine = entry.get("engine", EXPLORER)
    offered = engines()[SIMULATE if engine == AUTO else engine].options
    known = {option.name: option for option in offered if option.name in OPTIONS}
    options = get_table(entry, "options", place)
    for name, value in options.items():
        if name not in known:
            remedy = f"it takes {', '.join(known)}" if known else "remove options"
            raise UsageError(f'{place}: engine = "{engine}" has no option {name} in a suite; {remedy}')
        if known[name].parse is None:
            if not isinstance(value, bool):
                raise UsageError(f"{place}: {name} is true or false: {name} = true")
            continue
        least = 1 if known[name] in (RUNS, STEPS) else 0
        if type(value) is not int or value < least:
            raise UsageError(f"{place}: {name} = {value!r}; write a whole number of at least {least}")
    return options


def _seconds(entry: dict[str, Any], place: str) -> float:
    seconds = entry["seconds"]
    if type(seconds) not in (int, float) or not 0 < seconds < math.inf:
        raise UsageError(f"{place}: seconds = {seconds!r}; write a positive number, such as seconds = 60")
    return float(seconds)


def _wider(entry: dict[str, Any], place: str) -> int:
    wider = entry["wider"]
    if type(wider) is not int or not 1 <= wider <= MAX_WIDER:
        raise UsageError(f"{place}: wider = {wider!r}; write a whole number from 1 to {MAX_WIDER}")
    if wider > 1 and (counted := sorted(entry.keys() & {"bounds", "chances"})):
        raise UsageError(f"{place}: wider does not work with {counted[0]}; give each a configuration of its own")
    return wider


def _races(entry: dict[str, Any], place: str) -> int:
    races = entry["races"]
    if type(races) is not int or races < 0:
        raise UsageError(f"{place}: races = {races!r}; write a whole number of at least 0")
    _require_zones(entry, "races", place, [EXPLORER])
    return races


def _settled(entry: dict[str, Any], place: str) -> bool:
    if is_settled := get_flag(entry, "settled", place):
        _require_zones(entry, "settled", place, [EXPLORER, AUTO])
    return is_settled


def _require_zones(entry: dict[str, Any], key: str, place: str, able: Collection[str]) -> None:
    if counted := sorted(entry.keys() & {"bounds", "chances", "states"}):
        raise UsageError(f"{place}: {key} does not work with {counted[0]}; give each a configuration of its own")
    if entry.get("engine", EXPLORER) not in able:
        raise UsageError(f"{place}: {key} needs the explorer; remove engine")


def _decided_by(entry: dict[str, Any], place: str) -> dict[str, str]:
    if entry.get("engine") != AUTO:
        raise UsageError(f'{place}: decided_by belongs to engine = "{AUTO}"; remove it, or write that engine')
    known = [name for name in engines() if name != AUTO]
    table = get_table(entry, "decided_by", place)
    return {normalize_property_name(name): _engine_name(engine, known, place) for name, engine in table.items()}


def _limits(entry: dict[str, Any], place: str) -> dict[str, list[str]]:
    table = get_table(entry, "limits", place)
    return {normalize_property_name(name): sorted(get_names(table, name, place)) for name in table}


_PARSERS: dict[str, Callable[[dict[str, Any], str], Any]] = {
    "engine": _engine,
    "only": _only,
    "options": _options,
    "seconds": _seconds,
    "wider": _wider,
    "races": _races,
    "settled": _settled,
    "decided_by": _decided_by,
    "limits": _limits,
    "replay": lambda entry, place: get_names(entry, "replay", place),
}
