"""Derives the class of a rolling upgrade from its versions, or refuses to mix them.

``Merge`` first compares the versions in pairs, then copies the older ones, and stacks three classes: one with all
versions as its bases, one with the methods that choose by a node's version, and ``Upgrades`` on top.
"""

import inspect
from collections.abc import Iterator, Mapping, Sequence
from copy import copy as shallow_copy
from itertools import combinations, pairwise
from typing import Any

from conclave.base.errors import ModelMistake, UsageError
from conclave.language.classes.bound_rules import Rule
from conclave.language.classes.marks import INITIAL, marked_names
from conclave.language.classes.referenced_names import names_in, reachable_names
from conclave.language.classes.time_inference import own_times
from conclave.language.data.domains import Domain
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import AS_WRITTEN, variant_of
from conclave.language.election import Election
from conclave.language.faults.upgrades import Upgrades, all_follow
from conclave.language.model import Model
from conclave.language.params import TIME_UNIT, Parameter
from conclave.language.party import Parties
from conclave.language.rules import DEFAULT_FAIRNESS, RuleKind
from conclave.loading.versions.copying import HOOKS, Copy
from conclave.loading.versions.dispatch import chosen_method, dropping_rules, guarded_rules
from conclave.loading.versions.growth import Difference, differences
from conclave.loading.versions.shared_types import syntax_of
from conclave.loading.versions.uses import require_calls_for_own_node
from conclave.loading.versions.version import Version, conflict
from conclave.semantics.interpreter.subject import Traits

MERGE = "__merge__"
"""The attribute of the class of an upgrade that holds its ``Merge``."""


class Merge:
    """The versions of an upgrade, the oldest first, and its ``model``."""

    def __init__(self, versions: Sequence[Version]) -> None:
        self.versions = versions
        for version in versions:
            _require_plain_election(version)
            require_calls_for_own_node(version)
        for earlier, later in combinations(versions, 2):
            _require_same_settings(earlier, later)
            _require_growth(earlier, later, earlier.default, later.default, has_defaults=True)
        self._copies: list[Copy] = []
        for k in reversed(range(len(versions) - 1)):
            self._copies.append(Copy(versions[k], versions[k + 1 :], self._copies))
        self.model = self._derive()

    def parameter(self, version: Version, name: str) -> str:
        """Return what the upgrade calls a parameter of a version."""
        copy = self._copy_of(version)
        return name if copy is None else copy.name_of(name)

    def _copy_of(self, version: Version) -> Copy | None:
        return next((copy for copy in self._copies if copy.version is version), None)

    def _derive(self) -> type[Election]:
        newest = self.versions[-1].model
        like_newest = {name: vars(newest)[name] for name in ("__module__", "__firstlineno__") if name in vars(newest)}
        variables = {name: variable for copy in self._copies for name, variable in copy.variables.items()}
        bases = newest, *(copy.model for copy in self._copies)
        declared: dict[str, Any] = variables | dict(self._times()) | dict.fromkeys(self._later_conditions())
        declared["claims"] = inspect.getattr_static(newest, "claims")  # else an older one would hide the default
        united = type(newest.__name__, bases, like_newest | declared)
        merged = type(newest.__name__, (united,), like_newest | dict(self._methods(united)))

        def check_environment(model: Any) -> None:
            merged.check_environment(model)  # type: ignore[attr-defined]
            if variant_of(model) == AS_WRITTEN and not size_overrides(model):
                self._check_versions(model.parameters)

        releases = tuple(version.release for version in self.versions)
        body = {
            "__doc__": f"A rolling upgrade to {newest.__name__}.",
            "__neighbors__": tuple(pairwise(releases)),
            "__switched_off__": lambda model: [*self._switched_off(model)],
            "check_environment": check_environment,
            MERGE: self,
        }
        if newest.leader_of is not Election.leader_of:
            body["__all_follow__"] = all_follow
        return type(newest.__name__, (Upgrades, merged), like_newest | body)

    def _methods(self, united: Any) -> Iterator[tuple[str, Any]]:
        versions = self.versions
        for k, version in enumerate(versions):
            copy = self._copy_of(version)
            base, names = (version.model, {}) if copy is None else (copy.model, copy.names)
            yield from guarded_rules(version, base, names, versions[k + 1 :])
            yield from dropping_rules(version, versions, self._copies, united)
        faults = (name for one in versions for name, rule in one.rules.items() if _is_own_fault(one, rule))
        hooks = (name for name in HOOKS if any(name in version.members for version in versions))
        for name in dict.fromkeys([*hooks, *faults]):
            if (method := chosen_method(name, versions, self._copies)) is not None:
                yield name, method

    def _times(self) -> Iterator[tuple[str, Parameter]]:
        """Yield the parameters that are times, marked so. Their inference does not see through the choice of a rule."""
        for version in self.versions:
            copy = self._copy_of(version)
            for name in sorted(own_times(version.model) & {*version.parameters}):
                own = self.parameter(version, name)
                parameter = shallow_copy(getattr(version.model if copy is None else copy.model, own))
                parameter.time = True
                yield own, parameter

    def _later_conditions(self) -> Iterator[str]:
        """Yield the ``@initial`` conditions of later versions on variables that begin as the oldest has them."""
        first = self.versions[0].model.declared_variables.keys()
        for version in self.versions[1:]:
            for name in marked_names(version.model, INITIAL):
                names = set(names_in(version.function(name).__code__))
                if name in version.members and not first.isdisjoint(names | reachable_names(version.model, names)):
                    yield self.parameter(version, name)

    def _switched_off(self, model: Any) -> Iterator[str]:
        for version in self.versions:
            if "__switched_off__" in version.members:
                copy = self._copy_of(version)
                owner = version.model if copy is None else copy.model
                rules = getattr(owner, self.parameter(version, "__switched_off__"))(model)
                yield from (self.parameter(version, rule) for rule in rules)

    def _check_versions(self, values: Mapping[str, Any]) -> None:
        """Bind each version alone, which checks its parameters, and compare the types that they lead to."""
        alone = {}
        for version in self.versions:
            own = {name: values[self.parameter(version, name)] for name in version.parameters}
            shared = {name: values[name] for name in ("n", "latency") if name in version.model.declared_parameters}
            try:
                alone[version] = version.model(**shared, **own)
            except UsageError as refusal:
                raise UsageError(f"the {version.release} version: {refusal}") from None
        for earlier, later in combinations(self.versions, 2):
            _require_growth(earlier, later, alone[earlier], alone[later], has_defaults=False)


def _is_own_fault(version: Version, rule: Rule) -> bool:
    return rule.kind is RuleKind.FAULT and rule.expiry is None and not version.is_of_environment(rule.method)


def _require_plain_election(version: Version) -> None:
    model: type[Model] = version.model
    if not Traits.of_class(model).has_editable_rules:
        remedy = "write a model of its election, as conclave new does"
        raise ModelMistake(
            f"{model.__name__} is real code, whose upgrade cannot be checked", remedy, version.position()
        )
    if not issubclass(model, Election) or model.is_leader is Election.is_leader:
        remedy = "derive it from Election, and define is_leader"
        raise ModelMistake(f"{model.__name__} is no election", remedy, version.position())
    if issubclass(model, Upgrades):
        raise UsageError("a version is an upgrade itself: name all versions in a row")
    for name in vars(Upgrades).keys() & version.members.keys():
        if name == "restart" or not (name.startswith("__") or version.is_of_environment(name)):
            _reject_member(version, name)
    if "crash" in version.members:
        _reject_member(version, "crash")


def _reject_member(version: Version, name: str) -> None:
    if name in ("crash", "restart"):
        problem = f"{version.model.__name__} has its own {name}, but an upgrade must stop and start each node"
        raise ModelMistake(problem, "keep its effects in forget and wake, and leave it out", version.position(name))
    raise ModelMistake(f"an upgrade needs the name {name} for itself", "choose another", version.position(name))


def _require_same_settings(earlier: Version, later: Version) -> None:
    for name, word in ((TIME_UNIT, TIME_UNIT), (DEFAULT_FAIRNESS, "fair=")):
        if getattr(earlier.model, name, None) != getattr(later.model, name, None):
            raise conflict(f"their {word} differs", "give both the same", name, earlier, later)
    if ("leader_of" in earlier.members) != ("leader_of" in later.members):
        raise conflict("only one of them defines leader_of", "define it in both", "leader_of", earlier, later)
    for name in (name for name, rule in earlier.rules.items() if name in later.rules and rule.subject is None):
        is_alike = syntax_of(earlier.function(name)) == syntax_of(later.function(name))
        if not is_alike and earlier.actor(name) is None:
            remedy = "give it a parameter for the node that takes the step, or make it the same in both"
            raise conflict(f"the rule {name} differs, but belongs to no node", remedy, name, earlier, later)


def _require_growth(earlier: Version, later: Version, old: Model, new: Model, has_defaults: bool) -> None:
    """Compare the variables and types of one name. With ``has_defaults``, a parameter may yet make them equal."""
    for name in filter(earlier.declares, earlier.members):
        is_party = isinstance(earlier.members[name], Parties)
        if not later.declares(name) or is_party or not isinstance(earlier.members[name], Domain):
            continue
        is_network = name in old.networks and name in new.networks
        pair = [one.networks[name].carries if is_network else _type_of(one, name) for one in (old, new)]
        found = differences(*pair)
        if is_network:
            found += (Difference(f"the networks differ in {key}", True) for key in _differences(old, new, name))
        elif name in old.variables and _initial(earlier, name) is None and len({t.show(t.first) for t in pair}) > 1:
            found.append(Difference("it begins with the first value of its type, which differs", True))
        for difference in (one for one in found if not (has_defaults and one.is_of_size)):
            remedy = "a type may only gain members or classes at its end; give anything else a new name"
            raise conflict(f"{name} has two types: {difference.text}", remedy, name, earlier, later)


def _type_of(model: Model, name: str) -> Any:
    return (
        model.variables[name]
        if name in model.variables
        else getattr(type(model), name).resolve(model.parameters, model)
    )


def _differences(old: Model, new: Model, network: str) -> Iterator[str]:
    """A handler without ``at=`` serves all receivers that no other names, so these names must agree, too."""
    for key in ("capacity", "is_open", "order", "losses", "duplicates", "node"):
        if len({str(getattr(one.networks[network], key)) for one in (old, new)}) > 1:
            yield key
    served = [{i for rule in one.rules if rule.network == network for i in rule.receivers or ()} for one in (old, new)]
    if served[0] != served[1]:
        yield "the at= of their handlers"


def _initial(version: Version, name: str) -> object:
    return getattr(version.members[name], "initial", None)
