"""The checks of a rolling upgrade: each version alone, the mixed cluster, its rollback, and skipped releases.

Each row is an ordinary check, of a version or of the model that ``loading/versions/`` makes of several.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import combinations
from typing import Any, NamedTuple

from conclave.base.errors import NoEffect, UsageError
from conclave.language.faults.upgrades import Rollout, releases_of
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parameters_from_keywords, parse_parameters
from conclave.language.params import UNLIMITED
from conclave.loading.versions.names import merged, upgrade_parameters
from conclave.loading.versions.old_tree import ModelVersion
from conclave.loading.versions.paths import ARROW
from conclave.semantics.requests.property_selection import existing_properties
from conclave.semantics.results.passing import Status, passes
from conclave.semantics.results.verdict import Run

CheckModel = Callable[[Model, str, Sequence[str], int], Run]
"""Checks a bound model under a name, with a value of ``--wider``."""

_FEW_STATES = 1_000_000


class Release(NamedTuple):
    """A version under the name that its user has given, with the parameters that it alone gets."""

    name: str
    version: ModelVersion
    parameters: Mapping[str, Any]


def with_own_parameters[V](
    versions: Sequence[V], old: Mapping[str, Any], new: Mapping[str, Any]
) -> list[tuple[V, Mapping[str, Any]]]:
    """Give ``old`` to the first version and ``new`` to the last. With either, one version stands for both."""
    if len(versions) == 1 and (old or new):
        versions = [*versions, *versions]
    if len(versions) < 2:
        raise UsageError("give two or more versions, the oldest first, or one model with --old NAME=VALUE")
    return [(versions[0], old), *((version, {}) for version in versions[1:-1]), (versions[-1], new)]


@dataclass(frozen=True)
class UpgradeRow:
    """is_repeated: the result is that of the row above, whose violation this row has, too."""

    title: str
    result: Run
    is_mixed: bool = True
    is_repeated: bool = False


@dataclass(frozen=True)
class UpgradeResult:
    """What ``check_upgrade`` has found.

    rows: the checks, each with a ``title`` and a ``result`` like that of ``check``.
    rollouts: after a violation, the checks of the violated properties with a stricter order of the nodes.
    """

    rows: list[UpgradeRow] = field(default_factory=list)
    rollouts: list[UpgradeRow] = field(default_factory=list)

    @property
    def statuses(self) -> list[Status]:
        return [status for row in self.rows for status in row.result.statuses()]

    @property
    def holds(self) -> bool:
        """Whether all properties hold in all rows."""
        return passes(self.statuses)


class UpgradeCheck:
    """``shared``: the parameters of all versions, and those of the rollout. Raises if the versions cannot be mixed."""

    def __init__(
        self, releases: Sequence[Release], shared: Mapping[str, Any], properties: Sequence[str], check: CheckModel
    ) -> None:
        self._properties = properties
        self._releases = releases
        self._shared = shared
        self._check = check
        self._model = self._mixed(releases)
        self.result = UpgradeResult()

    def rows(self) -> Iterator[UpgradeRow]:
        """Yield each row as soon as it is checked, until one is interrupted."""
        for row in self._rows():
            self.result.rows.append(row)
            yield row
            if row.result.interrupted:
                return

    def _rows(self) -> Iterator[UpgradeRow]:
        releases = self._releases
        names = releases_of(len(releases))
        for release, name in zip(releases, names, strict=True):
            model = self._alone(release)
            is_newest = release is releases[-1]  # only its properties are all known
            own = [one for one in self._properties if is_newest or existing_properties(model, [one])]
            if own or not self._properties:
                yield UpgradeRow(f"{name} alone, with restarts", self._check(model, release.name, own, 1), False)

        upgrade = self._search(releases, rollbacks=0)
        yield UpgradeRow(f"upgrade, {self._model.parameters['rollout'].value}", upgrade)
        rollbacks = self._model.parameters["rollbacks"] if "rollbacks" in self._shared else 1
        if rollbacks:
            result = upgrade if upgrade.refuted else self._search(releases, rollbacks=rollbacks)
            yield UpgradeRow("upgrade and rollback", result, is_repeated=result is upgrade)
        for first, last in combinations(range(len(releases)), 2):
            if last - first > 1:
                result = self._search([releases[first], releases[last]], rollbacks=0)
                yield UpgradeRow(f"{names[first]} straight to {names[last]}", result)

    def rollouts(self) -> Iterator[UpgradeRow]:
        """Try the stricter orders on the first mixed cluster that violates what no version does alone."""
        rows = self.result.rows
        alone = {name for row in rows if not row.is_mixed for name in row.result.refuted}
        failed = next((row.result for row in rows if row.is_mixed and row.result.refuted.keys() - alone), None)
        if failed is None or "rollout" in self._shared or rows[-1].result.interrupted:
            return
        names = [name for name in failed.refuted if name not in alone]
        given = {name: failed.model.parameters[name] for name in failed.parameters}
        for rollout in (one for one in Rollout if one is not Rollout.ANY_ORDER):
            model = instantiate(type(failed.model), given | {"rollout": rollout})
            row = UpgradeRow(rollout.value, self._check_mixed(model, failed.name, names))
            self.result.rollouts.append(row)
            yield row
            if row.result.interrupted:
                return

    def _search(self, releases: Sequence[Release], **changes: Any) -> Run:
        return self._check_mixed(
            self._mixed(releases, **changes), ARROW.join(one.name for one in releases), self._properties
        )

    def _check_mixed(self, model: Model, name: str, properties: Sequence[str]) -> Run:
        """A stopped node falls behind, so a bug may need a wider spread of terms than either version alone does."""
        result = self._check(model, name, properties, 1)
        is_small = result.figures is not None and result.figures.states < _FEW_STATES
        narrow = [one.property for one in result.bounded.values() if one.widening == 1 and one.horizon]
        if not (model.counting and narrow and is_small and result.has_only_proofs):
            return result
        wider = self._check(model, name, properties, 2)
        return wider if wider.refuted or wider.has_only_proofs or wider.interrupted else result

    def _mixed(self, releases: Sequence[Release], **changes: Any) -> Model:
        model = merged(*(one.version for one in releases))
        others = (one.version.model for one in self._releases if one not in releases)
        skipped = {name for other in others for name in other.declared_parameters} - model.declared_parameters.keys()
        shared = {name: value for name, value in {**self._shared, **changes}.items() if name not in skipped}
        return _bound(model, upgrade_parameters(model, shared, [one.parameters for one in releases]))

    def _alone(self, release: Release) -> Model:
        """Return a version with one more crash and restart, and without the faults that only others are open to."""
        model = release.version.model
        given = {name: value for name, value in self._shared.items() if name in model.declared_parameters}
        for fault in ("crashes", "restarts"):
            budget = self._model.parameters[fault]
            given[fault] = budget if budget == UNLIMITED else budget + 1
        while True:
            try:
                return _bound(model, given | {**release.parameters})
            except NoEffect as refusal:
                if refusal.parameter not in self._shared or given.pop(refusal.parameter, None) is None:
                    raise UsageError(f"{release.name}: {refusal}") from None


def _bound(model: type[Model], values: Mapping[str, Any]) -> Model:
    return instantiate(model, parse_parameters(model, []) | parameters_from_keywords(model, values))
