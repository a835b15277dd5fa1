"""Before ``conclave check --record`` accepts a changed model, this searches the neighbors of its configurations.

Each neighbor with a violation is *offered*: it is added to the suite with an empty reason, which fails the suite.
If Git has the model as it was at the last commit of the suite, the violations of that version are left out.
Without Git, a model counts as changed if a recorded result differs, or if its files are no older than the suite.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

from tomlkit.items import Table

from conclave.base import budgets
from conclave.base.errors import ConclaveError, UsageError
from conclave.base.replace_file import replace_file
from conclave.base.version import VERSION
from conclave.language.classes.bytecode import is_user_class
from conclave.language.model import Model
from conclave.loading.dependencies import dependencies_of
from conclave.loading.find_model import find_model
from conclave.loading.versions.git import git
from conclave.loading.versions.old_tree import ModelVersion, load_version
from conclave.regression.comparing.changed_code import has_other_code
from conclave.regression.comparing.neighbors import (
    NeighborResult,
    NeighborSearch,
    Origin,
    Side,
    counts_of,
    neighbors_of,
)
from conclave.regression.suites.missed_violations import FAILURES
from conclave.regression.suites.record import locked
from conclave.regression.suites.result import SuiteResult
from conclave.regression.suites.suite import Configuration, read_suite
from conclave.regression.suites.toml_editing import edited, set_value
from conclave.semantics.results.engine_names import AUTO


@dataclass(frozen=True)
class Offer:
    """A configuration that a suite lacks. ``keys`` are those of its table."""

    suite: Path
    name: str
    violated: Sequence[str]
    keys: Mapping[str, Any]


@dataclass
class Offers:
    """What the neighbors of all suites have shown. ``undecided`` has those whose searches have not ended."""

    found: list[Offer] = field(default_factory=list)
    undecided: dict[Path, list[NeighborResult]] = field(default_factory=dict)

    @property
    def is_late(self) -> bool:
        """Whether a faster machine might have found more."""
        return any(one.is_late for findings in self.undecided.values() for one in findings)


@dataclass(frozen=True)
class _Failure:
    """Properties that are known to fail with these parameters."""

    parameters: Mapping[str, Any]
    names: Sequence[str]

    def extends_to(self, parameters: Mapping[str, Any], counts: Mapping[str, int]) -> bool:
        """With more nodes or faults, and nothing else changed, the same violation is no news."""
        return all(
            value == parameters[name] or (name in counts and type(value) is int and 0 <= value < parameters[name])
            for name, value in self.parameters.items()
        )


def find_offers(results: Sequence[SuiteResult], memory: int | None) -> Offers:
    """Call this before the results are recorded. A suite that fails anyway, by a new violation, gets none."""
    by_suite: dict[Path, list[SuiteResult]] = {}
    for result in results:
        by_suite.setdefault(result.configuration.suite, []).append(result)

    offers = Offers()
    for path, checked in by_suite.items():
        recorded = [result for result in checked if result.configuration.is_recorded]
        if recorded and not any(map(_has_failed, checked)):
            with ExitStack() as stack:
                _add_offers(offers, path, recorded, memory, stack)
    return offers


def _has_failed(result: SuiteResult) -> bool:
    return result.run is None or result.interrupted or any(entry.is_new_violation for entry in result.differences)


def _add_offers(
    offers: Offers, path: Path, results: Sequence[SuiteResult], memory: int | None, stack: ExitStack
) -> None:
    run = results[0].run
    first = results[0].configuration
    if run is None or not is_user_class(type(run.model)):
        return
    new = ModelVersion(first.model, type(run.model))
    old = _committed_version(first, stack)
    if all(result.as_expected for result in results) and not _is_edited(first, old, new):
        return

    listed = dict(_bound(new, read_suite(path).without_upgrades))
    configurations = [result.configuration for result in results if result.configuration.name in listed]
    sound = [config for config in configurations if not _expected_failures(config)]
    origins = [Origin(listed[config.name][1], config.parameters, config) for config in sound or configurations]
    failures = [_Failure(model.parameters, _expected_failures(config)) for config, model in listed.values()]

    # Without the old version, each fault that the model has never survived would be offered.
    neighbors = neighbors_of(origins, [model for _, model in listed.values()], with_new_faults=old is not None)
    search = NeighborSearch(Side(old) if old else None, Side(new), budgets.RECORD_NEIGHBORS_WORK, memory)
    for finding in search.findings(neighbors):
        origin = finding.neighbor.origin
        parameters = {**origin.model.parameters, **finding.neighbor.counts}
        counts = counts_of(origin.model)
        known = {name for one in failures if one.extends_to(parameters, counts) for name in one.names}
        assert origin.configuration is not None
        if {*finding.unshared} - known - {*_expected_failures(origin.configuration)}:
            failures.append(_Failure(parameters, finding.violated))
            offers.found.append(_offer(finding, origin.configuration))
        elif not finding.is_decided and not finding.unshared:
            offers.undecided.setdefault(path, []).append(finding)


def _bound(
    version: ModelVersion, configurations: Sequence[Configuration]
) -> Iterator[tuple[str, tuple[Configuration, Model]]]:
    """Yield each configuration with its model, by name. The check reports those that are invalid."""
    for config in configurations:
        with suppress(ConclaveError):
            yield config.name, (config, version.instantiate(config.parameters))


def _expected_failures(config: Configuration) -> list[str]:
    return [name for name, outcome in config.expect.items() if outcome in FAILURES]


def _committed_version(config: Configuration, stack: ExitStack) -> ModelVersion | None:
    """Return the model as it was at the last commit of its suite, if Git has it."""
    with suppress(ConclaveError):
        if commit := git(Path(), "log", "-1", "--format=%H", "--", str(config.suite)).strip():
            return stack.enter_context(load_version(f"{commit}:{config.model}", find_model))
    return None


def _is_edited(config: Configuration, old: ModelVersion | None, new: ModelVersion) -> bool:
    if old is None:
        # After an upgrade, a suite is recorded again although nobody has edited its model.
        edited_at = max((file.stat().st_mtime for file in dependencies_of(new.model).files), default=0)
        return not config.may_predate(VERSION) and edited_at >= config.suite.stat().st_mtime
    try:
        before, after = (version.instantiate(config.parameters) for version in (old, new))
        return has_other_code(before, after, old.entered, new.entered)
    except ConclaveError:
        return True


def _offer(finding: NeighborResult, origin: Configuration) -> Offer:
    """If the states were too many for the search, the suite asks only for the violations, and of all engines."""
    assert finding.new is not None
    name = f"{origin.name}, but {' '.join(finding.neighbor.assignments)}"
    outcomes = {one: finding.new.verdict(one).outcome.value for one in finding.violated}
    keys: dict[str, Any] = {"name": name, "parameters": {**origin.parameters, **finding.neighbor.counts}}
    if not finding.is_decided:
        keys |= {"engine": AUTO, "only": finding.violated}
    elif origin.only:
        keys["only"] = [*origin.only]
    keys |= {key: True for key, is_set in (("bounded", origin.bounded), ("settled", origin.settled)) if is_set}
    if origin.races is not None:
        keys["races"] = origin.races
    keys |= {"expect": outcomes, "because": dict.fromkeys(outcomes, "")}
    return Offer(origin.suite, name, finding.violated, keys)


def add_offer(offer: Offer) -> str:
    """Append the configuration to its suite, and return its place. May raise ``UsageError``."""
    try:
        with locked(offer.suite):
            if all(config.name != offer.name for config in read_suite(offer.suite).configurations):
                text = edited(offer.suite.read_bytes().decode(), partial(_append, offer.keys))
                if text is None:
                    raise UsageError(f"{offer.name} cannot be added to {offer.suite}; simplify its layout")
                replace_file(offer.suite, text)
    except OSError as problem:
        raise UsageError(f"{offer.name} cannot be added to {offer.suite}: {problem}") from None
    added = next(config for config in read_suite(offer.suite).configurations if config.name == offer.name)
    return f"{offer.suite}:{added.line_of('because')}"


def _append(keys: Mapping[str, Any], document: Any) -> None:
    entries = document["configuration"]
    entries.append({})
    if isinstance(entries[-1], Table):
        entries[-1].trivia.indent = "\n"
    for key, value in keys.items():
        set_value(entries[-1], (key,), value)
