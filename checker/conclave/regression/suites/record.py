"""Records results in suite files, and preserves their comments and layout.

``_with_results`` computes each configuration as it should be, and ``_changes`` compares that with the file, key by
key. Only the keys that differ are edited, and only for complete checks. A new violation or weakening
(``weakenings.py``) gets an empty reason, which fails the suite until the user fills it in.

A check can take long, so ``record`` locks the file, reads it again, and replaces it atomically. It keeps what was
edited meanwhile, and refuses the result of a configuration whose inputs have changed.
"""

import contextlib
import fcntl
import os
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import chain
from pathlib import Path
from typing import Any, NamedTuple

from conclave.base.errors import UsageError
from conclave.base.exact import with_rounded_times
from conclave.base.outputs import defer, deferring_failures
from conclave.base.replace_file import replace_file
from conclave.base.version import VERSION
from conclave.language.classes.bytecode import is_user_class
from conclave.language.timeouts.parameters import AUTOMATIC, LONGEST_STALL, RESOLUTION
from conclave.regression.suites.compare import (
    bounds_entry,
    chances_entry,
    checked_properties,
    counterexample_lengths,
    sizes_entry,
)
from conclave.regression.suites.dead_rules import dead_rules
from conclave.regression.suites.evidence import defaults_of, is_unrefuted, simulation_options
from conclave.regression.suites.limits import count_zones
from conclave.regression.suites.reasons import as_written, missing_reasons
from conclave.regression.suites.renaming import names_entry
from conclave.regression.suites.result import SuiteResult
from conclave.regression.suites.single_check import takes_single_check
from conclave.regression.suites.suite import NO_VIOLATION_FOUND, UNTIL, Configuration, read_suite
from conclave.regression.suites.toml_editing import LIMITS, KeyPath, edited, set_names, set_value
from conclave.regression.suites.weakenings import reasons_after
from conclave.regression.suites.weaker_proofs import limits_entry, proved_beyond_limits, unbounded_entry
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.election_properties import normalize_property_name
from conclave.semantics.results.engine_names import AUTO, BDD, EXPLORER, REPLAY, SIMULATE
from conclave.semantics.results.verdict import Outcome, Run

_FINDINGS = ("engine", "expect", "never", "vacuous", "replay", "without_leader", "durations", "bounds", "chances")
"""The keys that tell the user something about the model. The others only serve to notice a change."""


class _Change(NamedTuple):
    """A change to one key of a configuration. None stands for an absent key."""

    path: KeyPath
    old: Any
    new: Any

    def describe(self, is_first: bool) -> str:
        """Before the first recording, an absent expectation stands for no verdict."""
        texts = [self._format(self.old), self._format(self.new)]
        if is_first and self.old is None and self.path[0] == "expect":
            del texts[0]
        if self.path[0] in ("without_leader", "limits"):
            texts = with_rounded_times(*texts)
        return f"{' '.join(self.path)}: {' -> '.join(texts)}"

    def _format(self, value: Any) -> str:
        if value is None:
            return Outcome.HOLDS.value if self.path[0] == "expect" else "nothing"
        if self.path[0] in ("properties", "replay", "limits", "names", "unbounded", "vacuous", "never", "skipped"):
            return ", ".join(value) or "none"
        if self.path in (("defaults", LONGEST_STALL), ("defaults", RESOLUTION)) and value == str(AUTOMATIC):
            return f"{value} (automatic)"
        if isinstance(value, bool):
            return str(value).lower()
        return str(value)


def _title(checked: SuiteResult) -> str:
    return f"{checked.configuration.suite.name}: {checked.configuration.name}"


def describe_changes(checked: Sequence[SuiteResult]) -> list[str]:
    """Return one line for each change that recording would make, except empty reasons (see ``unexplained``).

    Of the keys that a first recording adds, only the findings get a line.
    """
    lines = []
    for result in checked:
        changes = [change for change in _changes(result) if change.new != ""]
        if changes and not result.configuration.is_recorded:
            lines.append(f"{_title(result)}: recorded for the first time")
            changes = [change for change in changes if change.old is not None or change.path[0] in _FINDINGS]
        others = [change for change in changes if change.path != ("recorded_with",)]
        for change in others or changes:
            text = change.describe(is_first=not result.configuration.is_recorded)
            lines.append(f"{_title(result)}: {text}{_meaning(change, result)}")
    return lines


def _meaning(change: _Change, checked: SuiteResult) -> str:
    """Say in words what the new entries of ``limits`` assume, since a form such as "ties stop stand" does not."""
    if change.path[0] != "limits" or checked.run is None:
        return ""
    added = {*(change.new or ())} - {*(change.old or ())}
    assumptions = (one for verdict in checked.run.within_first_limits().verdicts for one in verdict.assumptions)
    phrases = dict.fromkeys(one.phrase for one in assumptions if one.stored in added and one.phrase)
    return f" (assumed: {'; '.join(phrases)})" if phrases else ""


def unexplained(checked: Sequence[SuiteResult]) -> list[str]:
    """Return one line for each configuration that has an empty reason in its file, with the place of that."""
    names = {(result.configuration.suite, result.configuration.name) for result in checked}
    lines = []
    for path in dict.fromkeys(result.configuration.suite for result in checked):
        for config in read_suite(path).configurations:
            if (path, config.name) in names and (keys := missing_reasons(config)):
                lines.append(f"{path}:{config.line_of('because')}: {config.name}: {', '.join(map(as_written, keys))}")
    return lines


def is_recordable(checked: SuiteResult) -> bool:
    """Return whether recording resolves all differences, apart from missing reasons."""
    return _complete_result(checked) is not None and not any(diff.is_permanent for diff in checked.differences)


def unfinished(checked: Sequence[SuiteResult]) -> list[str]:
    """Return one line for each configuration whose check is incomplete and so cannot be recorded."""
    return [_title(result) for result in checked if _complete_result(result) is None]


def record(checked: Sequence[SuiteResult]) -> list[SuiteResult]:
    """Write the verdicts, sizes and counterexample lengths of all complete checks into their suites.

    Concurrent edits are preserved. Return the results, without those that a suite could not take.
    If a suite cannot be written, or a configuration was edited meanwhile, record the others and raise ``UsageError``.
    """
    by_file: dict[Path, list[SuiteResult]] = {}
    for result in checked:
        by_file.setdefault(result.configuration.suite, []).append(result)
    written: list[SuiteResult] = []
    with deferring_failures():
        for path, results in by_file.items():
            try:
                taken = _record_in(path, results)
                written += [r for r in results if r.configuration.name in taken]
                lost = (r.configuration.name for r in results if r.configuration.name not in taken)
                if names := ", ".join(f"{path}: {name}" for name in lost):
                    cause = "it has changed while it was checked"
                    raise UsageError(f"not recorded, since {cause}: {names}; check it again")
            except OSError as problem:
                defer(UsageError(f"what was found cannot be recorded in {path}: {problem}"), path)
            except UsageError as problem:
                defer(problem, path)
    return written


def _record_in(path: Path, checked: Sequence[SuiteResult]) -> set[str]:
    """Record results in one suite. Return the names of the configurations, except those edited during the check."""
    with locked(path):
        while True:
            before = path.read_bytes()
            latest = {c.name: c for c in read_suite(path).configurations}
            current = [
                replace(r, configuration=latest[r.configuration.name])
                for r in checked
                if _inputs(r.configuration) == _inputs(latest.get(r.configuration.name))
            ]

            update = partial(_update_document, checked=current, configurations=latest.values())
            after = edited(before.decode(), update)
            if after is None:
                raise UsageError(f"{path} is unchanged, since it would not read back as recorded; simplify its layout")
            if path.read_bytes() != before:  # an editor, which ignores the lock, has saved the file
                continue
            if any(True for r in current for _ in _changes(r)):
                _write_runs(path.parent, current)
                replace_file(path, after)
            return {r.configuration.name for r in current}


def _write_runs(folder: Path, checked: Sequence[SuiteResult]) -> None:
    for result in checked:
        for name, text in result.new_runs.items():
            (folder / name).parent.mkdir(exist_ok=True)
            replace_file(folder / name, text)


def _inputs(configuration: Configuration | None) -> Any:
    """Return the fields that determine a configuration's result, as opposed to its expectations."""
    if configuration is None:
        return None
    goal = (configuration.chances or {}).get(UNTIL)
    method = configuration.engine, configuration.only, configuration.options, configuration.wider, configuration.races
    scope = bool(configuration.bounded), configuration.settled
    return configuration.model, configuration.parameters, method, goal, scope


def _update_document(document: Any, checked: Sequence[SuiteResult], configurations: Collection[Configuration]) -> None:
    """Write results into a parsed suite. ``configurations`` are all of its current entries."""
    entries = document["configuration"]
    for result in checked:
        for place, _, new in _changes(result):
            if place in (("never",), ("properties",), ("skipped",), ("unbounded",)):
                set_names(entries[result.configuration.index], place[0], new or ())
            elif place == LIMITS:
                set_value(entries[result.configuration.index], place, {})
            elif place != ("vacuous",):
                set_value(entries[result.configuration.index], place, new)

    _update_vacuous(document, checked, configurations)


def _update_vacuous(document: Any, checked: Sequence[SuiteResult], configurations: Collection[Configuration]) -> None:
    """Write the vacuous properties. The suite's own list applies to all entries, so a change may affect each."""
    entries = document["configuration"]
    vacuous = {c.index: {*c.vacuous} for c in configurations}
    for result in checked:
        complete = _complete_result(result)
        if complete is not None:
            vacuous[result.configuration.index] = {*_vacuous(result.configuration, complete.within_first_limits())}

    # A name stays in the suite's list only while it is vacuous in every configuration.
    everywhere = document.get("vacuous", [])
    shared = [name for name in everywhere if all(normalize_property_name(name) in names for names in vacuous.values())]
    if len(shared) < len(everywhere):
        set_names(document, "vacuous", shared)

    for index, names in vacuous.items():
        listed = {*map(normalize_property_name, entries[index].get("vacuous", []))}
        # An entry need not repeat a shared name, but keeps one that it lists already.
        wanted = (names - {*map(normalize_property_name, shared)}) | (names & listed)
        if wanted != listed:
            set_names(entries[index], "vacuous", sorted(wanted))


def _complete_result(checked: SuiteResult) -> Run | None:
    result = checked.run
    if result is None or checked.interrupted:
        return None

    if result.figures is not None:
        is_complete = result.figures.complete
    else:  # only the explorer is expected to have figures
        is_complete = checked.as_checked.engine != EXPLORER
    return result if is_complete else None


def _changes(checked: SuiteResult) -> Iterator[_Change]:
    result = _complete_result(checked)
    if result is not None:
        old = _entries(checked.configuration)
        files = (*checked.configuration.replay, *checked.new_runs)
        new = _entries(replace(_with_results(checked.as_checked, result), replay=tuple(dict.fromkeys(files))))
        for path in {**new, **old}:
            if old.get(path) != new.get(path) and (path != LIMITS or path in new):
                yield _Change(path, old.get(path), new.get(path))


def recorded_values(result: Run, engine: str) -> dict[KeyPath, Any]:
    """Return what recording writes into a new configuration, by key path."""
    empty = Configuration(Path(), 0, result.name, "", {}, engine=engine)
    return _entries(_with_results(empty, result))


def _with_results(configuration: Configuration, result: Run) -> Configuration:
    """Return the configuration as it is after recording."""
    configuration = configuration.with_former_defaults(type(result.model))
    result = result.within_first_limits()
    # A verdict that is not final leaves the expectation as it is.
    outcomes = {v.property: v.outcome if v.is_final else configuration.expected(v.property) for v in result.verdicts}
    unrefuted = [
        v.property
        for v in result.verdicts
        if is_unrefuted(v) or (not v.is_final and v.property in configuration.unrefuted)
    ]
    outcomes |= dict.fromkeys(unrefuted, Outcome.UNKNOWN)

    recorded = replace(
        _with_evidence(configuration, result),
        unrefuted=tuple(unrefuted),
        recorded_with=VERSION,
        expect=outcomes,
        properties=tuple(checked_properties(result)),
        skipped=tuple(name for name in configuration.skipped if name not in outcomes),
        never=tuple(dead_rules(configuration, result) or ()),
        vacuous=tuple(_vacuous(configuration, result)),
        sizes=sizes_entry(result),
        machine=Traits.of(result.model).machine_version,
        counterexamples=counterexample_lengths(result) if configuration.engine in (EXPLORER, BDD) else {},
        without_leader="" if result.failover is None else result.failover.stored,
        durations=dict(result.durations),
        bounds=bounds_entry(result) or configuration.bounds,
        chances=configuration.chances if result.chances is None else chances_entry(configuration, result),
    )
    return replace(recorded, because=reasons_after(configuration, recorded, result))


def _with_evidence(configuration: Configuration, result: Run) -> Configuration:
    """Record how the verdicts came about."""
    limits = limits_entry(configuration, result)
    has_sizes = configuration.engine == EXPLORER and not count_zones(result)
    defaults = defaults_of(configuration, result.model, has_sizes)
    if is_user_class(type(result.model)) and Traits.of(result.model).has_editable_rules:
        names = names_entry(result.model, chain(*limits.values()))
        unbounded = unbounded_entry(result) if has_sizes else []
        configuration = replace(configuration, names=names, unbounded=tuple(unbounded))
    is_single = takes_single_check(configuration, result.model)
    if is_single:
        configuration = replace(configuration, unbounded=tuple(proved_beyond_limits(result)))
    if has_sizes and configuration.limits is None:
        return replace(configuration, limits=limits or None, defaults=defaults)

    decided_by = {}
    for verdict in result.verdicts:
        name = verdict.property
        is_answer = is_unrefuted(verdict) or (verdict.is_final and not is_single)
        if configuration.engine == AUTO and is_answer and verdict.engine != REPLAY:
            decided_by[name] = verdict.engine
        elif name in configuration.decided_by and not (is_single and verdict.is_proof):
            decided_by[name] = configuration.decided_by[name]

    has_runs = SIMULATE in (configuration.engine, *decided_by.values())
    has_limits = configuration.limits is not None or any(v.outcome is Outcome.HOLDS for v in result.verdicts)
    return replace(
        configuration,
        decided_by=decided_by,
        defaults=defaults,
        limits=limits if has_limits else None,
        options=simulation_options(configuration, result.model) if has_runs else configuration.options,
    )


def _entries(config: Configuration) -> dict[KeyPath, Any]:
    """Return all recorded values by key path, in the order in which they are written."""

    def table(key: str) -> dict[KeyPath, Any]:
        return {(key, name): value for name, value in (getattr(config, key) or {}).items()}

    expect = {path: outcome.value for path, outcome in table("expect").items() if outcome is not Outcome.HOLDS}
    expect |= {("expect", name): NO_VIOLATION_FOUND for name in config.unrefuted}
    evidence = table("defaults") | table("options") | table("decided_by") | table("limits") | table("names")
    if config.limits == {}:
        evidence[LIMITS] = {}
    if config.replay:
        evidence["replay",] = list(config.replay)
    keys = ("properties", "skipped", "never", "vacuous", "unbounded")
    lists = {(key,): sorted({*names}) for key in keys if (names := getattr(config, key))}
    sizes: dict[KeyPath, Any] = {(size,): number for size, number in config.sizes.items()}
    if config.machine is not None:
        sizes["machine",] = config.machine
    if config.without_leader:
        sizes["without_leader",] = config.without_leader
    if config.bounded is not None:
        sizes["bounded",] = config.bounded
    version = {("recorded_with",): config.recorded_with} if config.recorded_with else {}
    counts = table("counterexamples") | table("durations") | table("bounds") | table("chances")
    engine: dict[KeyPath, Any] = {("engine",): config.engine} if config.engine != EXPLORER else {}
    return table("parameters") | engine | expect | table("because") | version | lists | sizes | counts | evidence


def _vacuous(configuration: Configuration, result: Run) -> list[str]:
    """Return the properties that hold vacuously, or are expected to without evidence to the contrary."""
    contradicted = {v.property for v in result.verdicts if v.outcome is Outcome.HOLDS and not v.vacuous}
    return [
        *(v.property for v in result.verdicts if v.vacuous),
        *(name for name in configuration.vacuous if name not in contradicted),
    ]


@contextlib.contextmanager
def locked(path: Path) -> Iterator[None]:
    """Hold an exclusive lock on a file that lock holders may replace.

    On a file system without locks, this does not wait. Raise ``OSError`` if the file cannot be opened.
    """
    while True:
        with path.open("rb") as file:
            with contextlib.suppress(OSError):
                fcntl.flock(file, fcntl.LOCK_EX)
            if not os.path.samestat(os.fstat(file.fileno()), path.stat()):
                continue  # the lock is on a file that has been replaced
            yield
            return
