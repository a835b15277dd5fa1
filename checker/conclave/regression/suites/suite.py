"""The suite format: configurations of a model, with expected verdicts and recorded sizes.

A suite is a TOML file::

    model = "bully"                       # a shipped name, or a path relative to the file
    vacuous = ["validity"]                # properties that hold vacuously in all configurations

    [[configuration]]
    name = "one crash"
    parameters = { n = 3, crashes = 1 }
    upgrade_from = "v1.4:bully.py"        # or a list, the oldest first: checks the rolling upgrade to the model
    old = { lease = "60s" }               # the parameters of the oldest version alone; likewise new
    expect = { uniqueness = "violated" }  # all other properties are expected to hold
    because = { uniqueness = "…" }        # also for weakenings (reasons.py); an empty reason fails
    never = ["trust_again"]               # rules that are expected never to be enabled
    large = true                          # checked only with --large
    engine = "auto"                       # any engine; only the explorer has sizes; --record may write this one
    only = ["uniqueness"]                 # the properties to check
    options = { runs = 100, seed = 0 }    # of the engine; with "auto", of its random runs
    seconds = 60                          # the time limit of an engine
    replay = ["bug.json"]                 # saved runs, which are tried before any search
    decided_by = { uniqueness = "bdd" }   # with "auto", the engine that is asked first
    limits = { uniqueness = ["…"] }       # what each proof assumes; a further entry is a difference
    names = { rule = ["take"] }           # the names beside those in limits, which tell a renaming from a change
    unbounded = ["uniqueness"]            # the properties that hold for all numbers, if limits does not show that
    defaults = { n = "3" }                # parameters that were left to the model when a proof was recorded
    bounded = true                        # asks about the bounded model alone
    wider = 16                            # searches so many times the limits of a ◐
    races = 3                             # settles for the runs with up to so many races
    settled = true                        # begins at a settled cluster, and leaves the cold start out
    require_proof = true                  # a ◐ is a difference
    properties = ["uniqueness"]           # the checked properties; dropping one is a difference
    skipped = ["no dead end"]             # may stay unchecked, if the engine cannot decide them
    states = 150                          # --record writes this and the other results
    recorded_with = "0.16.0"              # the version of Conclave that recorded the results
    machine = 2                           # for programs, the version of the virtual machine that gave the sizes
    counterexamples = { uniqueness = 9 }  # lengths of shortest counterexamples
    without_leader = "300"                # with durations, the longest time without a leader
    durations = { longest = "2 s" }       # for programs, the times that the sizes do not show
    bounds = { messages = [3, 6] }        # minimum and maximum until agreement; {} makes --record count them
    chances = { rounds = "8/3" }          # see conclave chance; {} makes --record compute them
"""

import re
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import lru_cache, partial
from pathlib import Path
from typing import Any

from conclave.base.commands import command_line
from conclave.base.errors import Position, UsageError
from conclave.base.is_file import is_file
from conclave.base.version import VERSION, is_version, version_key
from conclave.language.election import Election
from conclave.language.faults.clocks import has_drift_steps
from conclave.language.model import Model
from conclave.loading.corrections import former_defaults
from conclave.loading.versions.paths import ARROW, relocated
from conclave.regression.suites.engine_keys import ENGINE_KEYS, OPTIONS, parse_engine_keys, suggestion
from conclave.regression.suites.toml_values import as_int, as_text, get_flag, get_names, get_table, read_toml
from conclave.semantics.results.costs import COST_KINDS
from conclave.semantics.results.election_properties import normalize_property_name
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.outage import STORED_WITHOUT_TIES
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.traces.trace_text import printable

SIZES = ("states", "transitions", "depth", "terminal")
"""The recorded statistics of a state space."""

UNTIL = "until"
"""The key in ``chances`` that names the goal predicate."""

NO_VIOLATION_FOUND = "no violation found"
"""The expectation that random runs or a bounded search end without a counterexample. Its outcome is unknown."""

_MACHINE_OF_0_7 = 4
_WITHOUT_TIES_OF_0_12 = " in outages without a tie"

_TOP_KEYS = {"model", "configuration", "vacuous"}
_KEYS = {
    "name", "parameters", "expect", "because", "never", "properties", "large", "vacuous", "counterexamples",
    "bounds", "chances", "machine", "bounded", "skipped", "recorded_with", "defaults", "without_leader",
    "durations", "require_proof", "names", "unbounded", "upgrade_from", "old", "new", *SIZES, *ENGINE_KEYS,
}  # fmt: skip


@dataclass(frozen=True)
class Configuration:
    """One ``[[configuration]]`` table of a suite. Most fields correspond to the keys shown in the module docstring."""

    suite: Path
    index: int
    model: str
    name: str
    parameters: dict[str, Any]
    expect: dict[str, Outcome] = field(default_factory=dict)
    because: dict[str, str] = field(default_factory=dict)
    never: tuple[str, ...] = ()
    large: bool = False
    sizes: dict[str, int] = field(default_factory=dict)
    counterexamples: dict[str, int] = field(default_factory=dict)
    vacuous: tuple[str, ...] = ()
    bounds: dict[str, list[int | str]] | None = None
    """Recorded minimum and maximum of each cost, or None if costs are not counted."""
    chances: dict[str, str] | None = None
    """Recorded probability and expected costs, and optionally the goal under ``UNTIL``. None if not requested."""
    properties: tuple[str, ...] = ()
    """The properties that were checked at the time of recording."""
    engine: str = "explorer"
    names_engine: bool = False
    """Whether the suite has that key. Without it, recording may choose ``auto``; see ``single_check.py``."""
    machine: int | None = None
    """The version of the virtual machine with which the sizes of a program were recorded. The first wrote none."""
    bounded: bool | None = None
    """Whether nothing looks beyond the horizon. Version 0.7.0 recorded false if a bound mattered."""
    wider: int = 1
    races: int | None = None
    settled: bool = False
    require_proof: bool = False
    only: tuple[str, ...] = ()
    options: dict[str, Any] = field(default_factory=dict)
    seconds: float | None = None
    replay: tuple[str, ...] = ()
    decided_by: dict[str, str] = field(default_factory=dict)
    limits: dict[str, list[str]] | None = None
    """The stored assumptions of each proof; None if the key is absent."""
    skipped: tuple[str, ...] = ()
    unrefuted: tuple[str, ...] = ()
    """The properties with the expectation ``NO_VIOLATION_FOUND``."""
    defaults: dict[str, str] = field(default_factory=dict)
    """The recorded values of parameters that the configuration does not give, as on the command line."""
    without_leader: str = ""
    durations: dict[str, str] = field(default_factory=dict)
    recorded_with: str = ""
    """Versions before 0.8.0 wrote none. Those before 0.16.0 may name an earlier one: 0.15.0 wrote 0.14.0."""
    names: dict[str, list[str]] = field(default_factory=dict)
    """The model's names at the time of recording; see ``renaming.py``."""
    unbounded: tuple[str, ...] = ()
    """The properties whose proofs needed no bound on an ``int``."""
    of_versions: tuple[dict[str, Any], ...] = ()
    """For an upgrade, the parameters of each version alone. ``model`` then names all versions."""

    @property
    def is_recorded(self) -> bool:
        return bool(self.recorded_with or self.sizes or self.properties or self.machine)

    @property
    def is_shipped(self) -> bool:
        return self.suite.resolve().parent == _shipped_folder().resolve()

    @property
    def earliest_version(self) -> str:
        """The first version that may have recorded the results. Without results, it is the present one."""
        if not self.is_recorded:
            return VERSION
        if self.recorded_with:
            return self.recorded_with
        has_keys_of_0_7 = self.bounded is not None or self.limits is not None or self.only or self.replay
        if has_keys_of_0_7 or (self.machine or 0) >= _MACHINE_OF_0_7:
            return "0.7.0"
        return "0.3.0" if self.properties else "0.1.0"

    def may_predate(self, version: str) -> bool:
        """Return whether the file leaves it possible that a version before ``version`` has recorded the results."""
        return version_key(self.earliest_version) < version_key(version)

    def with_former_defaults(self, model: type[Model]) -> Configuration:
        """Return the configuration with the defaults that a correction has taken from the model since the recording."""
        former = former_defaults(model, self.parameters, self.earliest_version)
        return replace(self, parameters=self.parameters | former)

    def migrated(self, model: type[Model]) -> Configuration:
        """Return the configuration with all parameters that the model is to get."""
        whole = self.with_former_defaults(model)
        if not self.of_versions:
            return whole
        from conclave.loading.versions.names import upgrade_parameters

        return replace(self, parameters=upgrade_parameters(model, whole.parameters, self.of_versions))

    def expects_ticks(self, model: Model) -> bool:
        """Return whether the configuration expects figures that only a search of single ticks gives."""
        if self.sizes:
            return True
        has_exact_figures = bool(self.counterexamples) or self.without_leader[:1].isdigit()
        may_be_of_zones = self.is_recorded and not self.may_predate("0.12.0")
        return has_drift_steps(model) and has_exact_figures and not may_be_of_zones

    @property
    def record_command(self) -> str:
        return command_line("check", self.suite, "--record", *["--large"] * self.large)

    @property
    def line(self) -> int:
        """The line (from 1) at which the table begins, or 1 if that cannot be determined."""
        return self.line_of("")

    def line_of(self, key: str) -> int:
        return _line_of(self.suite, self.index, key)

    @property
    def position(self) -> Position:
        return Position(str(self.suite.resolve()), self.line, 1)

    def place_of(self, key: str) -> str:
        return _place_of(self.suite, self.index, key)

    def expected(self, name: str) -> Outcome:
        return self.expect.get(name, Outcome.HOLDS)


def _line_of(path: Path, index: int, key: str) -> int:
    """Return the line of a key of a configuration, or else the first line of its table."""
    with suppress(OSError, UnicodeError, IndexError):
        lines, starts = _lines_and_table_starts(path.read_text("utf-8-sig"))
        table = range(starts[index], [*starts, len(lines)][index + 1])
        pattern = re.compile(rf"""\s*(\[\s*configuration\.)?["']?{re.escape(key)}["']?\s*[=.\]]""")
        return 1 + next((k for k in table if key and pattern.match(lines[k])), table.start)
    return 1


@lru_cache(maxsize=1)  # each configuration of a suite asks
def _lines_and_table_starts(text: str) -> tuple[Sequence[str], Sequence[int]]:
    lines = text.splitlines()
    return lines, [k for k, line in enumerate(lines) if re.match(r"\s*\[\[\s*configuration\s*\]\]", line)]


def _place_of(path: Path, index: int, key: str) -> str:
    return f"{path}:{_line_of(path, index, key)}: configuration {index + 1}"


@dataclass(frozen=True)
class Suite:
    path: Path
    model: str
    configurations: tuple[Configuration, ...]

    @property
    def without_upgrades(self) -> tuple[Configuration, ...]:
        """The configurations of the model alone."""
        return tuple(config for config in self.configurations if not config.of_versions)


def _shipped_folder() -> Path:
    from conclave import specs

    return Path(next(iter(specs.__path__)))


def suite_files() -> list[Path]:
    return sorted(_shipped_folder().glob("*.toml"))


def suites_in(folder: Path) -> list[Path]:
    return list(filter(is_suite, sorted(filter(is_file, folder.glob("*.[tT][oO][mM][lL]")))))


def is_suite(file: Path) -> bool:
    """Return whether a TOML file is meant as a suite. One that does not parse counts, so that reading reports it."""
    try:
        values = read_toml(file)
    except UsageError:
        return True
    has_model = isinstance(values.get("model"), str)
    if has_model and ("configuration" in values or values.keys() <= _TOP_KEYS):
        return True
    candidates = values.values() if has_model else [values.get("configuration")]
    entries = [entry for value in candidates if isinstance(value, list) for entry in value]
    return any(isinstance(entry, dict) and (not entry or entry.keys() & _KEYS) for entry in entries)


def find_suite(name: str) -> Path:
    """Resolve a path or the name of a shipped suite. Raise ``UsageError`` if there is no such suite."""
    path = Path(name)
    if path.suffix.lower() == ".toml":
        if not is_file(path):
            raise UsageError(f"there is no suite file {name}")
        return path

    if path.suffix == ".py":
        raise UsageError(f"{name} is a model, not a suite: {command_line('run', name)} checks it")
    if path.is_dir():
        raise UsageError(f"{name} is a folder, not a suite; {command_line('check', name)} checks the suites in it")

    by_name = {file.stem: file for file in suite_files()}
    if name not in by_name and name.partition("=")[0].isidentifier() and "=" in name:
        raise UsageError(f"{name} is a parameter, but a suite has its own: give it to conclave run MODEL")
    if name not in by_name:
        remedy = f"shipped are {', '.join(by_name)}; a suite of your own is a .toml file"
        raise UsageError(f"there is no suite {name or repr(name)}; {remedy}")
    return by_name[name]


def read_suite(path: Path) -> Suite:
    """Parse a suite. Raise ``UsageError`` with the location if it is invalid."""
    table = read_toml(path)
    model = table.get("model")
    if not isinstance(model, str):
        raise UsageError(f'{path}: say which model it is about: model = "bully"')
    # The path of a model is relative to the suite, so that the suite works from any directory.
    if re.search(r"\.py(:[^/]*)?$", model):
        model = str(path.parent / model)

    entries = table.get("configuration")
    unknown = set(table) - _TOP_KEYS
    if unknown or not isinstance(entries, list) or not entries:
        extra = "write [[configuration]], with two brackets: " if isinstance(entries, dict) else ""
        if unknown:
            extra = f"{', '.join(sorted(unknown))} means nothing here{suggestion(min(unknown), _TOP_KEYS)}; "
        raise UsageError(f"{path}: {extra}a suite has a model and one or more [[configuration]] tables")

    vacuous = get_names(table, "vacuous", str(path))
    configurations = tuple(
        _parse_configuration(path, index=k, model=model, entry=entry, vacuous=vacuous)
        for k, entry in enumerate(entries)
    )
    for name, count in Counter(config.name for config in configurations).items():
        if count > 1:
            raise UsageError(f"{path}: two configurations are called {name!r}")
    return Suite(path, model, configurations)


def _parse_configuration(path: Path, index: int, model: str, entry: Any, vacuous: Sequence[str]) -> Configuration:
    place = f"{path}: configuration {index + 1}"
    if not isinstance(entry, dict):
        raise UsageError(f"{place} is no table: write [[configuration]]")
    place_of = partial(_place_of, path, index)
    unknown = set(entry) - _KEYS
    if unknown:
        key = min(unknown)
        remedy = f"write options = {{ {key} = ... }}" if key in OPTIONS else f"known are {', '.join(sorted(_KEYS))}"
        if key in Election.declared_parameters:
            remedy = f"write parameters = {{ {key} = ... }}"
        raise UsageError(f"{place_of(key)}: unknown key {', '.join(sorted(unknown))}; {remedy}{suggestion(key, _KEYS)}")
    how = parse_engine_keys(entry, place_of)
    counted = sorted(entry.keys() & {*SIZES, "bounds", "chances"})
    if counted and how.get("engine", EXPLORER) != EXPLORER:
        remedy = f'remove that, or engine = "{how["engine"]}"'
        raise UsageError(f"{place_of(counted[0])}: only the explorer finds {', '.join(counted)}; {remedy}")

    name = as_text(entry.get("name", f"configuration {index + 1}"), "name", place)
    if not name.strip() or "\n" in name or printable(name) != name:
        raise UsageError(f"{place}: name = {name!r}; a name is one line of printable characters")

    _require_distinct_properties(entry, place_of)
    expect = _parse_expectations(entry, place, place_of)

    def by_property(key: str, parse: Callable[[Any, str, str], Any]) -> dict[str, Any]:
        return {normalize_property_name(k): parse(value, k, place) for k, value in get_table(entry, key, place).items()}

    earlier = _parse_upgrade(entry, model, path, place_of)
    tables = (get_table(entry, side, place_of(side)) for side in ("old", *[""] * (len(earlier) - 1), "new"))
    return Configuration(
        suite=path,
        index=index,
        model=ARROW.join([*earlier, model]),
        of_versions=tuple(tables) if earlier else (),
        name=name,
        parameters=get_table(entry, "parameters", place),
        expect=expect,
        because=by_property("because", as_text),
        never=get_names(entry, "never", place),
        large=get_flag(entry, "large", place),
        names_engine="engine" in entry,
        sizes={key: as_int(entry[key], key, place) for key in SIZES if key in entry},
        counterexamples=by_property("counterexamples", as_int),
        vacuous=(
            *map(normalize_property_name, vacuous),
            *map(normalize_property_name, get_names(entry, "vacuous", place)),
        ),
        bounds=_parse_bounds(entry, place),
        chances=_parse_chances(entry, place),
        properties=tuple(map(normalize_property_name, get_names(entry, "properties", place))),
        skipped=tuple(map(normalize_property_name, get_names(entry, "skipped", place_of("skipped")))),
        machine=as_int(entry["machine"], "machine", place) if "machine" in entry else None,
        bounded=get_flag(entry, "bounded", place) if "bounded" in entry else None,
        require_proof=get_flag(entry, "require_proof", place_of("require_proof")),
        unrefuted=tuple(name for name, text in by_property("expect", as_text).items() if text == NO_VIOLATION_FOUND),
        defaults={key: as_text(text, key, place) for key, text in get_table(entry, "defaults", place).items()},
        without_leader=str(entry.get("without_leader", "")).replace(_WITHOUT_TIES_OF_0_12, STORED_WITHOUT_TIES),
        durations={key: as_text(text, key, place) for key, text in get_table(entry, "durations", place).items()},
        recorded_with=_parse_version(entry, place_of),
        names=_parse_names(entry, place_of("names")),
        unbounded=tuple(map(normalize_property_name, get_names(entry, "unbounded", place_of("unbounded")))),
        **how,
    )


def _parse_upgrade(entry: dict[str, Any], model: str, path: Path, place_of: Callable[[str], str]) -> list[str]:
    """Return the versions before the suite's model. With only ``old`` or ``new``, that is the model itself."""
    if "upgrade_from" not in entry:
        return [model] if entry.keys() & {"old", "new"} else []
    given = entry["upgrade_from"]
    names = [given] if isinstance(given, str) else get_names(entry, "upgrade_from", place_of("upgrade_from"))
    return [relocated(name, lambda file: str(path.parent / file)) for name in names]


def _parse_names(entry: dict[str, Any], place: str) -> dict[str, list[str]]:
    groups = get_table(entry, "names", place)
    return {group: list(get_names(groups, group, place)) for group in groups}


def _require_distinct_properties(entry: dict[str, Any], place_of: Callable[[str], str]) -> None:
    """``no_dead_end`` and ``"no dead end"`` are two keys for TOML, of which only one would be checked."""
    for key in ("expect", "counterexamples", "limits"):
        names = Counter(map(normalize_property_name, get_table(entry, key, place_of(key)))) if key in entry else {}
        for name, count in names.items():
            if count > 1:
                raise UsageError(f"{place_of(key)}: {key} names {name} twice; remove one")


def _parse_version(entry: dict[str, Any], place_of: Callable[[str], str]) -> str:
    version = entry.get("recorded_with")
    if version is None:
        return ""
    if not is_version(version):
        remedy = "leave it out, and --record writes it"
        raise UsageError(f"{place_of('recorded_with')}: recorded_with = {version!r} is no version; {remedy}")
    return str(version)


def _parse_expectations(entry: dict[str, Any], place: str, place_of: Callable[[str], str]) -> dict[str, Outcome]:
    expect = {}
    for key, value in get_table(entry, "expect", place).items():
        try:
            expect[normalize_property_name(key)] = Outcome.UNKNOWN if value == NO_VIOLATION_FOUND else Outcome(value)
        except ValueError:
            allowed = ", ".join(f'"{outcome.value}"' for outcome in Outcome)
            allowed += f', "{NO_VIOLATION_FOUND}"'
            raise UsageError(f"{place_of('expect')}: {key} = {value!r}; an expectation is one of {allowed}") from None
    return expect


def _parse_chances(entry: dict[str, Any], place: str) -> dict[str, str] | None:
    if "chances" not in entry:
        return None
    return {key: str(value) for key, value in get_table(entry, "chances", place).items()}


def _parse_bounds(entry: dict[str, Any], place: str) -> dict[str, list[int | str]] | None:
    # An absent table differs from an empty one, which asks for the bounds to be counted.
    if "bounds" not in entry:
        return None

    table = {normalize_property_name(key): pair for key, pair in get_table(entry, "bounds", place).items()}
    for key, pair in table.items():
        fits = isinstance(pair, list) and len(pair) == 2 and all(isinstance(end, int | str) for end in pair)
        if key not in COST_KINDS or not fits:
            raise UsageError(
                f"{place}: bounds are the fewest and the most: bounds = {{ messages = [3, 6], steps = [4, 9] }}; "
                'in place of a number "unbounded" or "no such run"'
            )
    return table
