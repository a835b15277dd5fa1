"""``Mix``: how the model of a mixed cluster is bound. Each declaration is resolved by the version that has made it.

Binding the rules also notes how each version sees the shared types. Then the mix compares what the versions must share.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from itertools import combinations
from typing import TYPE_CHECKING, Any, ClassVar

from conclave.base.errors import ModelMistake
from conclave.language.classes.binding import resolved
from conclave.language.classes.bound_rules import Rule, RuleParameter, bound_rules
from conclave.language.classes.referenced_names import reachable
from conclave.language.data.expressions import evaluate
from conclave.language.data.initial_values import MAX_LISTED_VALUES, InitialKind, InitialValues, declared_values
from conclave.language.data.translation import Translation
from conclave.language.data.types import IntType, Type
from conclave.language.data.values import to_plain, to_view
from conclave.language.data.variant import AS_WRITTEN, VARIANT, copy_model, variant_of
from conclave.language.faults.store_faults import PARTY_CUTS, SERVICE_CUTS
from conclave.language.faults.upgrades import Upgrades
from conclave.language.faults.version_views import as_version
from conclave.language.network import Links
from conclave.language.rules import when
from conclave.language.timers import timers_of
from conclave.language.truncation import declared_units
from conclave.loading.versions.sameness import meaning_of
from conclave.loading.versions.seen_types import Mismatch, SeenTypes
from conclave.loading.versions.version import Version, conflict
from conclave.loading.versions.views import TRANSLATIONS

if TYPE_CHECKING:
    from conclave.loading.versions.dropping import Dropped
    from conclave.loading.versions.merging import Merge


class Mix(Upgrades):
    """``merging.py`` derives a class from this one and that of the newest version."""

    __merge__: ClassVar[Merge]

    def __declarer__(self, name: str) -> Any:
        having = [version for version in self.__merge__.versions if version.declares(name)]
        return as_version(self, having[-1].release) if having else self

    def __declared_values__(self, name: str) -> InitialValues:
        """A variable begins as in the oldest version that has it."""
        version = next((version for version in self.__merge__.versions if version.declares(name)), None)
        if version is None or name in self.networks:
            return super().__declared_values__(name)
        view = as_version(self, version.release)
        translation = view.__translation__(name)
        own = self.variables[name] if translation is None else translation.own
        values = declared_values(own, version.members[name], view)
        return values if translation is None else _translated(values, translation, name, version)

    def __declared_rules__(self) -> list[Rule]:
        merge = self.__merge__
        views = {version: as_version(self, version.release) for version in merge.versions}
        own = {version: version.bound_rules(view) for version, view in views.items()}
        faults = {name: _shared_rule(name, having, own) for name, having in merge.shared_rules.items()}
        vars(self)[TRANSLATIONS] = {one.release: _translations(self, one, own[one], faults) for one in merge.versions}

        rules = {}
        for name, (version, method) in merge.steps.items():
            rule = faults.get(name) or replace(own[version][method], release=version.release)
            if name in faults or not _is_for_other_parties(rule, views[version]):
                rules[name] = replace(rule, name=name, function=getattr(type(self), name), handler=rule.function)
        others = tuple(name for name in self.rule_names if name not in merge.steps)
        for rule in bound_rules(type(self), others, self.networks, partial(resolved, self), self):
            rules[rule.name] = replace(rule, release=merge.drops[rule.name][0]) if rule.name in merge.drops else rule
        return [rules.pop(name) for name in self.rule_names if name in rules] + [*rules.values()]

    def __absent_rules__(self) -> set[str]:
        merge = self.__merge__
        absent = {name for name, (release, network) in merge.drops.items() if not self.__dropped__(release, network)}
        of_versions = {version: as_version(self, version.release).__absent_rules__() for version in merge.versions}
        for name, (version, method) in merge.steps.items():
            if all(method in of_versions[one] for one in merge.shared_rules.get(name, [version])):
                absent.add(name)
        return absent | {name for name in of_versions[merge.versions[-1]] if name not in merge.steps}

    def __check_versions__(self) -> None:
        """Raise ``ModelMistake`` if the versions differ in what they must share, with these parameters."""
        merge = self.__merge__
        for version in merge.versions:
            is_asked = any(self.parameters.get(name) for name in (PARTY_CUTS, SERVICE_CUTS))
            if is_asked and version.model.__has_own_cuts__ and not self.__has_own_cuts__:
                problem = f"{PARTY_CUTS} cuts off a service in the {version.release} version, and a Party in another"
                raise ModelMistake(problem, f"give {PARTY_CUTS}=0, or make the service a Party", version.position())
        for earlier, later in combinations(merge.versions, 2):
            views = [as_version(self, version.release) for version in (earlier, later)]
            for name, problem, remedy in merge.shared_code(earlier, later):
                first, second = (_shared_meaning(view, name, merge) for view in views)
                if first != second:
                    raise conflict(problem, remedy, name, earlier, later)
            if _units_of(views[0], views[0]) != _units_of(views[0], self):
                problem = "the unit of a Truncation depends on a parameter in which they differ"
                raise conflict(problem, "write the unit as a number", None, earlier, later)
            for name, _ in sorted(_clocks_of(earlier, later, self) ^ _clocks_of(later, earlier, self), key=str):
                problem = f"the timers of {name} run on the clocks of the nodes in only one"
                raise conflict(problem, "declare it with Node in both", name, earlier, later)

    def __dropped__(self, release: str, network: str) -> Dropped:
        """Return what a version drops on a network, for the links on which it drops anything."""
        known = self.__merge__.dropped
        key = network, repr(sorted((name, value) for name, value in self.parameters.items() if name != VARIANT))
        if key not in known and _may_drop(self, network):
            from conclave.loading.versions.dropping import Dropping

            known[key] = {}  # the copy asks again when it is bound
            try:
                variant = replace(AS_WRITTEN, widening=variant_of(self).widening, is_control=self.__has_instants__)
                found = Dropping(copy_model(self, variant=variant), network).by_release()
            finally:
                del known[key]
            known[key] = found
        return known.setdefault(key, {}).get(release, {})


def _may_drop(mix: Any, network: str) -> bool:
    """Most versions have a handler without a guard for each process, which spares them the analysis."""
    handlers = [rule for rule in mix.rules if rule.network == network and rule.handler is not None]
    names, functions = reachable(type(mix), [rule.handler for rule in handlers])
    if when in functions or when.__name__ in names:  # the second is for ``conclave.when``
        return True
    served = {(rule.release, i) for rule in handlers for i in rule.receivers or mix.networks[network].node}
    return len(served) < len(mix.__views__) * len({i for _, i in served})


def _units_of(view: Any, model: Any) -> list[Any]:
    """Return the units of a version's truncations, with the parameters of ``model``."""
    return [evaluate(unit, model.parameters, model) for unit in declared_units(type(view))]


def _clocks_of(version: Version, other: Version, mix: Any) -> set[tuple[str, Any]]:
    """Return the clocks on which a version runs the timers that it shares with another."""
    declared = {name: one for name, one in version.model.declared_variables.items() if other.declares(name)}
    return {(timer.variable, timer.clock) for timer in timers_of(version.model, declared, mix.variables)}


def _shared_meaning(view: Any, name: str, merge: Merge) -> list[str]:
    rule = view.__version__.bound_rules(view).get(name)
    signature = [] if rule is None else [rule.kind, rule.fairness, rule.timing, *map(_shown, rule.parameters)]
    return [*map(str, signature), *meaning_of(view, name, merge.hooks)]


def _shown(parameter: RuleParameter) -> str:
    return f"{parameter.name} {parameter.is_random} {[*map(parameter.type.show, parameter.values())]}"


def _is_for_other_parties(rule: Rule, view: Any) -> bool:
    """Return whether only parties take a step, and none whose steps are the version's."""
    if rule.network is not None:
        processes = rule.receivers or view.networks[rule.network].node
    else:
        processes = () if rule.subject is None else rule.parameters[rule.subject].type
    are_parties = view.party_type is not None and processes and all(one in view.party_type for one in processes)
    return bool(are_parties) and {*view.__own_parties__}.isdisjoint(processes)


def _shared_rule(name: str, having: Sequence[Version], own: dict[Version, dict[str, Rule]]) -> Rule:
    """Return a rule with the values that any version allows. Each strikes a node only with those of its version."""
    newest = own[having[-1]][name]
    parameters = [*newest.parameters]
    for version in having[:-1]:
        for k, (earlier, later) in enumerate(zip(own[version][name].parameters, parameters, strict=True)):
            if (earlier.is_random and _shown(earlier) != _shown(later)) or earlier.probabilities != later.probabilities:
                problem = f"the fault {name} draws {earlier.name} differently"
                raise conflict(problem, "give one of them another name", name, version, having[-1])
            if type(earlier.type) is IntType and type(later.type) is IntType:
                hull = IntType(min(earlier.type.least, later.type.least), max(earlier.type.most, later.type.most))
                parameters[k] = replace(later, type=later.type if hull == later.type else hull)
    return replace(newest, parameters=tuple(parameters))


def _translations(
    mix: Any, version: Version, rules: dict[str, Rule], faults: dict[str, Rule]
) -> dict[Any, Translation]:
    """Return how a version sees the variables, and the arguments of its rules, whose types are not its own."""
    view = as_version(mix, version.release)
    pairs: dict[Any, tuple[Type, Type]] = {}
    for name in filter(version.declares, version.model.declared_variables):
        if name in mix.networks:
            pairs[name] = _own_message(view, name), mix.networks[name].message
        else:
            pairs[name] = resolved(view, version.members[name], name), mix.variables[name]
    for name in faults.keys() & rules.keys():
        for k, (own, shared) in enumerate(zip(rules[name].parameters, faults[name].parameters, strict=True)):
            pairs[name, k] = own.type, shared.type

    types = SeenTypes()
    translations = {}
    try:
        for key, (own_type, shared_type) in pairs.items():
            if not (isinstance(key, tuple) and isinstance(own_type, IntType) and isinstance(shared_type, IntType)):
                types.pair(own_type, shared_type)
        for key, (own_type, shared_type) in pairs.items():
            if own_type != shared_type:
                translations[key] = Translation(shared_type, types.seen(shared_type), own_type)
    except Mismatch as mismatch:
        name = key if isinstance(key, str) else key[0]
        later = [one for one in mix.__merge__.versions if name in one.members][-1]
        raise conflict(f"{name} has two types: {mismatch}", mismatch.remedy, name, version, later) from None
    messages = ((name, translations.get(rule.network)) for name, rule in rules.items())
    return translations | {(name, 2): translation for name, translation in messages if translation is not None}


def _own_message(view: Any, network: str) -> Type:
    own: Links = view.__version__.members[network].links(view.parameters, view)
    shared = view.networks[network]
    for key in ("capacity", "is_open", "order", "losses", "duplicates", "node", "groups"):
        if str(getattr(own, key)) != str(getattr(shared, key)):
            later = view.__declarer__(network).__version__
            raise conflict(f"{network} differs in {key}", "give both the same", network, view.__version__, later)
    return own.message


def _translated(values: InitialValues, translation: Translation, name: str, version: Version) -> InitialValues:
    if values.kind is not InitialKind.LISTED and translation.own.size == translation.shared.size:
        return replace(values, type=translation.shared)
    if values.count > MAX_LISTED_VALUES:
        problem = f"{name} has over {MAX_LISTED_VALUES} initial values, and a type that grows in a later version"
        raise ModelMistake(problem, "list some with Among([...])", version.position(name))
    seen = (to_plain(translation.seen, to_view(translation.own, plain)) for plain in values)
    return InitialValues(InitialKind.LISTED, translation.shared, tuple(map(translation.to_shared, seen)))
