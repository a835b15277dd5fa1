"""The checks of a rolling upgrade: each version alone, the mixed cluster, its rollback, skipped releases, and faults.

Each row is an ordinary check, of a version or of the model that ``loading/versions/`` makes of several.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import combinations
from typing import Any, NamedTuple

from conclave.base.errors import NoEffect, UsageError
from conclave.hints.faults.faults import switched_off
from conclave.language.faults.rollouts import NO_STUCK_ROLLOUT, NO_UPGRADE, has_rollout, may_get_stuck
from conclave.language.faults.upgrades import Rollout, releases_of, starts_in_rollout
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parameters_from_keywords, parse_parameters
from conclave.language.params import UNLIMITED
from conclave.loading.versions.names import merged, upgrade_parameters
from conclave.loading.versions.old_tree import ModelVersion
from conclave.loading.versions.paths import ARROW
from conclave.loading.versions.views import RESTART_BUDGETS
from conclave.regression.comparing.declared_faults import declarations_in
from conclave.semantics.requests.property_selection import existing_properties
from conclave.semantics.results.election_properties import normalize_property_name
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
    """One check.

    is_repeated: the result is that of the row above, whose violation this row has, too.
    declared: the parameters that come from ``survives`` or from a suite, as on the command line.
    deciding_row: for a stricter rollout, the title of the row that has decided, unless that is the first to fail.
    only: for a stricter rollout, the properties to which it is limited, since a version violates others alone.
    """

    title: str
    result: Run
    is_mixed: bool = True
    is_repeated: bool = False
    declared: tuple[str, ...] = ()
    deciding_row: str = ""
    only: tuple[str, ...] = ()

    @property
    def lacks_upgrades(self) -> bool:
        """Whether it is about a rollout in which no node is ever upgraded."""
        reasons = (verdict.vacuous for verdict in self.result.verdicts)
        return self.is_mixed and (not has_rollout(self.result.model) or NO_UPGRADE in reasons)

    @property
    def statuses(self) -> list[Status]:
        return [*self.result.statuses(), *[Status.UNCHECKED] * self.lacks_upgrades]

    @property
    def holds(self) -> bool:
        return passes(self.statuses)


@dataclass(frozen=True)
class UpgradeResult:
    """What ``check_upgrade`` has found.

    rows: the checks, each with a ``title`` and a ``result`` like that of ``check``.
    rollouts: after a violation, the worst of all rows with each stricter order of the nodes.
    not_tried: the declared faults that have no row, each with the reason.
    """

    rows: list[UpgradeRow] = field(default_factory=list)
    rollouts: list[UpgradeRow] = field(default_factory=list)
    not_tried: list[str] = field(default_factory=list)

    @property
    def statuses(self) -> list[Status]:
        return [status for row in self.rows for status in row.statuses]

    @property
    def holds(self) -> bool:
        """Whether all properties hold in all rows."""
        return passes(self.statuses)


class _Question(NamedTuple):
    """What a row asks about a mixed cluster."""

    title: str
    releases: Sequence[Release]
    shared: Mapping[str, Any]
    properties: tuple[str, ...]
    declared: tuple[str, ...] = ()


class UpgradeCheck:
    """``shared``: the parameters of all versions, and those of the rollout. Raises if the versions cannot be mixed."""

    def __init__(
        self, releases: Sequence[Release], shared: Mapping[str, Any], properties: Sequence[str], check: CheckModel
    ) -> None:
        self._releases = releases
        self._check = check
        self._known: dict[object, Run] = {}
        self._failed: _Question | None = None
        self._widest = _Question(
            "upgrade and rollback", releases, {**shared, "rollbacks": shared.get("rollbacks", 1)}, tuple(properties)
        )
        self._model = self._mixed(self._widest)
        self.result = UpgradeResult()

    def rows(self) -> Iterator[UpgradeRow]:
        """Yield each row as soon as it is checked, until one is interrupted."""
        for row in self._rows():
            self.result.rows.append(row)
            yield row
            if row.result.interrupted:
                return

    def _rows(self) -> Iterator[UpgradeRow]:
        widest = self._widest
        yield from self._alone_rows(widest)

        rollout = self._model.parameters["rollout"]
        title = f"upgrade, {rollout.value}" if rollout is Rollout.ANY_ORDER else "upgrade"
        upgrade = self._own_row(widest._replace(title=title, shared={**widest.shared, "rollbacks": 0}))
        yield upgrade
        if self._model.parameters["rollbacks"]:
            is_repeated = bool(upgrade.result.refuted)
            yield replace(upgrade, title=widest.title, is_repeated=True) if is_repeated else self._own_row(widest)
        yield from map(self._own_row, self._skipping(widest))

        for question in self._with_declared_faults(widest, self.result.not_tried):
            # More faults only add runs, so a violation would remain.
            if any(row.is_mixed and (row.result.violated or row.lacks_upgrades) for row in self.result.rows):
                return
            row = self._own_row(question)
            if row.result.refuted:
                yield from self._alone_rows(question)
            yield row

    def _own_row(self, question: _Question) -> UpgradeRow:
        row = self._mixed_row(question)
        if self._failed is None and row.result.refuted:
            self._failed = question
        return row

    # Stricter rollouts.

    def rollouts(self) -> Iterator[UpgradeRow]:
        """Try the stricter orders if a mixed cluster violates what no version does alone."""
        rows = self.result.rows
        alone = {name for row in rows if not row.is_mixed for name in row.result.refuted}
        names = {name: None for row in rows if row.is_mixed for name in row.result.refuted if name not in alone}
        if self._failed is None or not names or "rollout" in self._widest.shared or rows[-1].result.interrupted:
            return
        failed = self._failed._replace(properties=tuple(names))
        only = failed.properties if alone else ()
        for rollout in (one for one in Rollout if one is not Rollout.ANY_ORDER):
            held: list[UpgradeRow] = []
            for row in self._rows_with(rollout, failed, only):
                if not row.holds:
                    break
                held.append(row)
            else:
                row = max((one for one in held if one.is_mixed), key=lambda one: bool(one.result.bounded))
            deciding_row = "" if row.title == failed.title else row.title
            self.result.rollouts.append(replace(row, title=rollout.value, deciding_row=deciding_row, only=only))
            yield self.result.rollouts[-1]
            if row.result.interrupted:
                return

    def _rows_with(self, rollout: Rollout, failed: _Question, only: tuple[str, ...]) -> Iterator[UpgradeRow]:
        """Yield rows that cover all those of the command with this rollout, the likeliest to fail first."""
        widest = self._widest._replace(
            shared={**self._widest.shared, "rollout": rollout}, properties=only or self._widest.properties
        )
        if rollout is not Rollout.ALL_STOP_FIRST:  # the versions still meet, and this search ends at the violation
            again = failed._replace(shared={**failed.shared, "rollout": rollout})
            yield self._mixed_row(again, asks_about_end=False)
        yield self._mixed_row(widest if self._model.parameters["rollbacks"] else widest._replace(title="upgrade"))
        yield from map(self._mixed_row, self._skipping(widest))
        yield from map(self._mixed_row, self._with_declared_faults(widest, []))
        yield from self._alone_rows(widest)

    # The questions.

    def _skipping(self, widest: _Question) -> Iterator[_Question]:
        releases = self._releases
        names = releases_of(len(releases))
        for first, last in combinations(range(len(releases)), 2):
            if last - first > 1:
                title = f"{names[first]} straight to {names[last]}"
                shared = {**widest.shared, "rollbacks": 0}
                yield _Question(title, [releases[first], releases[last]], shared, widest.properties)

    def _with_declared_faults(self, widest: _Question, not_tried: list[str]) -> Iterator[_Question]:
        """A declaration replaces the user's other faults. The user's values take precedence over its own."""
        off = switched_off(type(self._model))
        tried = self._model.parameters
        own = {name for release in self._releases for name in release.parameters}
        seen = []
        for declaration in (one for release in self._releases[::-1] for one in declarations_in(release.version)):
            values = declaration.parameters
            kept = {
                name: value
                for name, value in widest.shared.items()
                if name in values or name not in off or tried[name] == off[name]
            }
            added = {name: value for name, value in values.items() if name not in kept and name not in own}
            key = {*_assignments(added)}, declaration.only, declaration.failing
            if added.keys().isdisjoint(off) or key in seen:
                continue
            seen.append(key)
            try:
                model = _without_idle(added, partial(self._with_added, widest._replace(shared=kept)))
            except UsageError as refusal:
                not_tried.append(f"{' '.join(_assignments(added))}: {str(refusal).partition('\n')[0]}")
                continue

            properties = declaration.properties(model, widest.properties)
            if properties is None or all(model.parameters[name] in (off[name], tried[name]) for name in off):
                continue
            if declaration.is_large:
                not_tried.append(f"{' '.join(_assignments(added))}: the configuration is large; give its parameters")
            else:
                yield _Question(
                    "upgrade, declared faults", widest.releases, kept | added, properties, _assignments(added)
                )

    def _with_added(self, question: _Question, added: Mapping[str, Any]) -> Model:
        return self._mixed(question._replace(shared={**question.shared, **added}))

    # The searches.

    def _mixed_row(self, question: _Question, asks_about_end: bool = True) -> UpgradeRow:
        model = self._mixed(question)
        names = question.properties
        if names and asks_about_end and may_get_stuck(model):
            names = tuple(dict.fromkeys([*map(normalize_property_name, names), NO_STUCK_ROLLOUT]))
        result = self._check_mixed(model, ARROW.join(one.name for one in question.releases), names)
        return UpgradeRow(question.title, result, declared=question.declared)

    def _check_mixed(self, model: Model, name: str, properties: Sequence[str]) -> Run:
        """A stopped node falls behind, so a bug may need a wider spread of terms than either version alone does."""
        result = self._check(model, name, properties, 1)
        is_small = result.figures is not None and result.figures.states < _FEW_STATES
        narrow = [one.property for one in result.bounded.values() if one.widening == 1 and one.horizon]
        if not (model.counting and narrow and is_small and result.has_only_proofs):
            return result
        wider = self._check(model, name, properties, 2)
        return wider if wider.refuted or wider.has_only_proofs or wider.interrupted else result

    def _mixed(self, question: _Question) -> Model:
        releases = question.releases
        model = merged(*(one.version for one in releases))
        others = (one.version.model for one in self._releases if one not in releases)
        skipped = {name for other in others for name in other.declared_parameters} - model.declared_parameters.keys()
        shared = {name: value for name, value in question.shared.items() if name not in skipped}
        return _bound(model, upgrade_parameters(model, shared, [one.parameters for one in releases]))

    def _alone_rows(self, question: _Question) -> Iterator[UpgradeRow]:
        releases = self._releases
        mix = self._mixed(question)
        asked = [one for one in question.properties if normalize_property_name(one) != NO_STUCK_ROLLOUT]
        for release, name in zip(releases, releases_of(len(releases)), strict=True):
            model = _alone(release, question.shared, mix, starts_in_rollout(mix.parameters, len(releases)))
            is_newest = release is releases[-1]  # only its properties are all known
            own = [one for one in asked if is_newest or existing_properties(model, [one])]
            if own or not question.properties:
                key = release.name, type(model), repr(model.parameters), *own
                if key not in self._known:
                    self._known[key] = self._check(model, release.name, own, 1)
                title = f"{name} alone, {'declared faults' if question.declared else 'with restarts'}"
                yield UpgradeRow(title, self._known[key], is_mixed=False, declared=question.declared)


def _alone(release: Release, shared: Mapping[str, Any], mix: Model, starts: int) -> Model:
    """Return a version with a crash and a restart for each start in the mix, without the faults of other versions."""
    model = release.version.model
    given = {name: value for name, value in shared.items() if name in model.declared_parameters}
    budgets = {name: UNLIMITED if (k := mix.parameters[name]) == UNLIMITED else k + starts for name in RESTART_BUDGETS}
    try:
        return _without_idle(given, lambda values: _bound(model, {**values, **budgets, **release.parameters}))
    except NoEffect as refusal:
        raise UsageError(f"{release.name}: {refusal}") from None


def _without_idle(values: dict[str, Any], bind: Callable[[Mapping[str, Any]], Model]) -> Model:
    """Bind a model, and remove from ``values`` the parameters that have no effect on it."""
    while True:
        try:
            return bind(values)
        except NoEffect as refusal:
            if values.pop(refusal.parameter, None) is None:
                raise


def _assignments(values: Mapping[str, Any]) -> tuple[str, ...]:
    return tuple(f"{name}={str(value).lower() if isinstance(value, bool) else value}" for name, value in values.items())


def _bound(model: type[Model], values: Mapping[str, Any]) -> Model:
    return instantiate(model, parse_parameters(model, []) | parameters_from_keywords(model, values))
