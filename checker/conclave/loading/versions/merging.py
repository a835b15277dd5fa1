"""Derives the class of a rolling upgrade from the classes of its versions, or refuses to mix them.

The class inherits the newest version. It gains the variables of the others, their parameters under names of their own,
and a rule for each of their rules, which calls the version's own function on its *view* (``views.py``).
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import combinations, pairwise
from types import FunctionType
from typing import TYPE_CHECKING, Any

from conclave.base.errors import ModelMistake, UsageError
from conclave.language.classes.bytecode import is_environment_class
from conclave.language.classes.marks import DECLARES_NOTHING, INITIAL, RULE_MARK, STANDS_FOR, mark_value
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.classes.time_inference import own_times
from conclave.language.data.domains import Domain
from conclave.language.data.expressions import Expression
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import AS_WRITTEN, variant_of
from conclave.language.election import Election
from conclave.language.faults.fault_bounds import is_self_limiting
from conclave.language.faults.upgrade_steps import drop_of, hook_of, no_effect, of_version, rule_of, step_of
from conclave.language.faults.upgrades import Upgrades, all_follow
from conclave.language.model import Model
from conclave.language.network import Network
from conclave.language.params import TIME_UNIT, Parameter
from conclave.language.party import Parties
from conclave.language.rules import DEFAULT_FAIRNESS, receive
from conclave.loading.versions.audit import VersionAudit, versions_alone
from conclave.loading.versions.mix import Mix
from conclave.loading.versions.version import Version, conflict
from conclave.loading.versions.views import OwnParameters, View
from conclave.semantics.interpreter.subject import Traits

if TYPE_CHECKING:
    from conclave.loading.versions.dropping import Dropped

_HOOKS = (
    *("is_leader", "leader_of", "term_of", "is_rightful", "forget", "wake", "suspects"),
    *("forget_party", "wake_party"),
)
"""Each is asked of one node or party, whose version answers."""
_HOOKS_OF_CLIENTS = ("on_event", "on_lost", "on_back", "on_expired")
"""Those of ``Coordination``. In a model without it, the names are free."""
_OF_NEWEST = (
    *("can_elect", "can_hear", "announces", "takes_turns", "has_ended"),
    *("check_parameters", "check_environment"),
)
"""The versions may differ in these, which belong to the question that is asked of the mix."""
_OPTIONAL_HOOKS = ("is_hung", "is_paused", "never_returns", "reaches")


class Merge:
    """The versions of an upgrade, the oldest first, and its ``model``.

    steps: for each rule of the mix that a version has written, that version and its own name for the rule.
    drops: for each rule that drops messages, its release and its network.
    """

    def __init__(self, versions: Sequence[Version]) -> None:
        self.versions = versions
        for version in versions:
            _require_plain_election(version)
        for earlier, later in combinations(versions, 2):
            _require_same_kinds(earlier, later)
        self.steps: dict[str, tuple[Version, str]] = {}
        self.drops: dict[str, tuple[str, str]] = {}
        self.dropped: dict[tuple[str, str], dict[str, Dropped]] = {}
        self.model = self._derive()

    def parameter(self, version: Version, name: str) -> str:
        """Return what the upgrade calls a parameter or a rule of a version."""
        later = self.versions[self.versions.index(version) + 1 :]
        is_shared = version.is_of_environment(name) or name in (*version.budgets, *version.budgets.values())
        is_taken = any(name in other.members for other in later)
        return f"{name}_in_{version.release}" if is_taken and not is_shared else name

    @cached_property
    def hooks(self) -> list[str]:
        def is_hook(name: str) -> bool:
            return all(one.is_of_environment(name) or not hasattr(one.model, name) for one in self.versions)

        names = (*_HOOKS, *filter(is_hook, _HOOKS_OF_CLIENTS))
        return [name for name in names if any(name in version.members for version in self.versions)]

    @cached_property
    def shared_rules(self) -> dict[str, list[Version]]:
        """The rules of a process that stay one, with the versions that have them; see ``Version.may_share``."""
        names = (name for one in self.versions for name in one.rules if one.subject(name) is not None)
        having = {name: [one for one in self.versions if one.may_share(name)] for name in names}
        return {name: versions for name, versions in having.items() if len(versions) > 1}

    def shared_code(self, earlier: Version, later: Version) -> Iterator[tuple[str, str, str]]:
        """Yield each member of which the mix runs only one version, with the problem and the remedy if it differs."""
        for name, member in {**earlier.members, **later.members}.items():
            if name in earlier.rules and name in later.rules and earlier.subject(name) is None:
                remedy = "give it a parameter for the node that takes the step, or make it the same in both"
                yield name, f"the rule {name} or what it reads differs, but belongs to no node", remedy
            is_free = name in (*self.hooks, *_OF_NEWEST) or name.startswith("__")
            is_called = name in _OPTIONAL_HOOKS or earlier.is_of_environment(name) or later.is_of_environment(name)
            if isinstance(member, FunctionType | property | None) and is_called and not is_free:
                problem = f"{name} is a part of the environment, and differs in its code or in what it reads"
                yield name, problem, f"give both the same {name}"

    def _derive(self) -> type[Election]:
        versions = self.versions
        newest = versions[-1].model
        views: dict[str, Any] = {}
        common = {name: vars(newest)[name] for name in ("__module__", "__firstlineno__") if name in vars(newest)}
        common |= {"__views__": views, "__neighbors__": tuple(pairwise(one.release for one in versions))}
        common |= {name: self._hook(name) for name in self.hooks}
        if newest.leader_of is not Election.leader_of:
            common["__all_follow__"] = all_follow

        body = dict([*self._declarations(), *self._parameters(), *self._conditions(), *self._rules()])
        body |= {
            "__doc__": f"A rolling upgrade to {newest.__name__}.",
            "__merge__": self,
            "__store_fault__": max(version.model.__store_fault__ for version in versions),
            "__alone__": versions_alone,
            "__version_audit__": VersionAudit,
            "check_parameters": self._check_parameters(),
        }
        environments = {base: None for one in versions for base in one.model.__mro__ if is_environment_class(base)}
        others = [base for base in environments if not issubclass(newest, base)]
        others = [base for base in others if not any(base in heir.__mro__[1:] for heir in others)]
        bases: tuple[Any, ...] = Mix, newest, *others, *(code for version in versions for code in _code_of(version))
        model: Any = type(newest.__name__, bases, common | body)

        for version in versions:
            names = {name: self.parameter(version, name) for name in version.parameters}
            own = {"__version__": version, "__release__": version.release, "__names__": names, "__mix__": model}
            own |= {"__module__": version.model.__module__}
            views[version.release] = type(version.model.__name__, (View, version.model), common | own)
            views[version.release].declared_parties = model.declared_parties
        mix: type[Election] = model
        return mix

    def _hook(self, name: str) -> Callable[..., Any]:
        methods = [(version.release, getattr(version.model, name, None)) for version in self.versions]
        absent = None, vars(Model).get(name)
        hook = hook_of([(release, no_effect if one in absent else one) for release, one in methods])
        return _named(hook, name, methods[-1][1])

    def _declarations(self) -> Iterator[tuple[str, Any]]:
        """Yield the variables, parties and settings of the environment that only earlier versions have."""
        newest = self.versions[-1]
        for version in self.versions[:-1]:
            for name, member in version.members.items():
                is_setting = name in version.model.declared_parameters and version.is_of_environment(name)
                if (version.declares(name) or is_setting) and not hasattr(newest.model, name):
                    yield name, member

    def _parameters(self) -> Iterator[tuple[str, Parameter]]:
        for version in self.versions:
            times = own_times(version.model)  # their inference does not see through the choice of a rule
            for name in version.parameters:
                parameter = version.members[name].renamed(self.parameter(version, name))
                parameter.time = True if name in times else parameter.time
                yield parameter.name, parameter

    def _conditions(self) -> Iterator[tuple[str, Any]]:
        """Yield the ``@initial`` conditions, except those of later versions on what begins as in an earlier one."""
        for k, version in enumerate(self.versions):
            earlier = {name for one in self.versions[:k] for name in one.model.declared_variables}
            for name in version.model.initial_names:
                condition = None
                if earlier.isdisjoint(reachable_names(version.model, [name])):
                    function = version.function(name)
                    condition = _named(of_version(version.release, function), name, function)
                    setattr(condition, INITIAL, mark_value(version.model, name))
                if not version.is_of_environment(name):
                    yield self.parameter(version, name), condition

    def _rules(self) -> Iterator[tuple[str, Callable[..., Any]]]:
        for version in self.versions:
            later = self.versions[self.versions.index(version) + 1 :]
            for name in version.rules:
                having = self.shared_rules.get(name, ())
                is_shared = version in having or version.subject(name) is None
                if not (is_shared and any(name in other.rules for other in later)):
                    known_as = name if version in having else self.parameter(version, name)
                    self.steps[known_as] = version, name
                    yield known_as, self._rule(version, name, having if version in having else [version])

        networks = {name: member for one in self.versions for name, member in one.members.items()}
        for network, declaration in networks.items():
            for version in self.versions if isinstance(declaration, Network) else ():
                name = f"drop_unknown_{network}_in_{version.release}"
                self.drops[name] = version.release, network
                yield name, receive(declaration)(_named(drop_of(version.release, network), name, None))

    def _rule(self, version: Version, name: str, having: Sequence[Version]) -> Callable[..., Any]:
        subject = version.subject(name)
        if subject is None:
            step = of_version(version.release, version.function(name))
        else:
            steps = [(one.release, step_of(one.release, name, one.function(name), subject)) for one in having]
            step = steps[0][1] if len(steps) == 1 else rule_of(steps, subject)
        mark = mark_value(version.model, name)
        setattr(step, RULE_MARK, replace(mark, after=self._duration(version, mark.after)))
        setattr(step, STANDS_FOR, (version.model, name))
        return _named(step, name, version.function(name))

    def _duration(self, version: Version, after: Any) -> Any:
        """Return an ``after=`` that reads the members of its version."""
        if isinstance(after, FunctionType):
            return of_version(version.release, after)
        if isinstance(after, Expression):
            names = {name: self.parameter(version, name) for name in version.parameters}
            count = len(self.versions)
            return Expression(lambda values: after.compute(OwnParameters(values, names, count)), after.text)
        return tuple(self._duration(version, end) for end in after) if isinstance(after, tuple | list) else after

    def _check_parameters(self) -> Callable[[Any], None]:
        def check_parameters(model: Any) -> None:
            if variant_of(model) == AS_WRITTEN and not size_overrides(model):
                for version in self.versions:
                    self._require_valid(version, model.parameters)
                model.__check_versions__()

        return check_parameters

    def _require_valid(self, version: Version, values: dict[str, Any]) -> None:
        own = {name: values[self.parameter(version, name)] for name in version.parameters}
        shared = {name: values[name] for name in ("n", "latency") if name in version.model.declared_parameters}
        try:
            version.model(**shared, **own)
        except UsageError as refusal:
            raise UsageError(f"the {version.release} version: {refusal}") from None


def _named(function: Callable[..., Any], name: str, written: Any) -> Callable[..., Any]:
    """Let reports take a function of the mix for the one that the user has written."""
    function.__name__ = name
    if written is not None:
        function.__doc__ = written.__doc__
        function.__module__ = written.__module__
    return function


def _code_of(version: Version) -> Iterator[type]:
    """Yield a class with the code of each of the version's own, for the analyses that read all bases of a model.

    These come last among the bases of the mix, where they hide nothing. The second name of a method is for those
    analyses that skip what is hidden.
    """
    for base in reversed(version.classes):
        members = {
            name: member
            for name, member in vars(base).items()
            if not isinstance(member, Domain | Expression | Parties | None)
            and not name.startswith("__")
            and (callable(member) or not version.is_of_environment(name))
        }
        members |= {name: vars(base)[name] for name in ("__assumes__", "Node") if name in vars(base)}
        aliases = {f"{name} of {version.release}": one for name, one in members.items() if callable(one)}
        yield type(base.__name__, (), members | aliases | {"__module__": base.__module__, DECLARES_NOTHING: True})


def _require_plain_election(version: Version) -> None:
    model: type[Model] = version.model
    if not Traits.of_class(model).has_editable_rules:
        remedy = "write a model of its election, or let a program's script differ by node (conclave help upgrades)"
        raise ModelMistake(
            f"{model.__name__} is real code, whose upgrade cannot be checked", remedy, version.position()
        )
    if not issubclass(model, Election) or model.is_leader is Election.is_leader:
        remedy = "derive it from Election, and define is_leader"
        raise ModelMistake(f"{model.__name__} is no election", remedy, version.position())
    if issubclass(model, Upgrades):
        raise UsageError("a version is an upgrade itself: name all versions in a row")
    for name in filter(version.members.__contains__, ("crash", *vars(Upgrades))):
        if name in ("crash", "restart"):
            problem = f"{model.__name__} has its own {name}, but an upgrade must stop and start each node"
            raise ModelMistake(problem, "keep its effects in forget and wake, and leave it out", version.position(name))
        if not (name.startswith("__") or version.is_of_environment(name)):
            raise ModelMistake(f"an upgrade needs the name {name} for itself", "choose another", version.position(name))


def _require_same_kinds(earlier: Version, later: Version) -> None:
    """Compare what does not depend on the parameters."""
    for name, word in ((TIME_UNIT, TIME_UNIT), (DEFAULT_FAIRNESS, "fair=")):
        if getattr(earlier.model, name, None) != getattr(later.model, name, None):
            raise conflict(f"their {word} differs", "give both the same", name, earlier, later)
    if len({earlier.model.__store_fault__, later.model.__store_fault__} - {""}) > 1:
        problem = "each has a fault of its own that cuts a node off from its store"
        raise conflict(problem, "make one of the stores a Party", later.model.__store_fault__, earlier, later)
    for name in ("leader_of", "term_of"):
        if (name in earlier.members) != (name in later.members):
            raise conflict(f"only one of them defines {name}", "define it in both", name, earlier, later)
    for name in filter(earlier.declares, earlier.members):
        kinds = [[isinstance(one.members.get(name), kind) for kind in (Parties, Network)] for one in (earlier, later)]
        if hasattr(later.model, name) and not (later.declares(name) and kinds[0] == kinds[1]):
            problem = f"{name} is a variable or a party in one, and something else in the other"
            raise conflict(problem, "rename one of them", name, earlier, later)
    for name, budget in earlier.budgets.items():
        if later.members.get(name) is not None and not later.is_fault(name):
            raise conflict(f"{name} is a fault with a budget in only one", "rename one of them", name, earlier, later)
        if later.members.get(budget) is not None and budget not in later.model.declared_parameters:
            raise conflict(f"{budget} is a parameter in only one", "rename one of them", budget, earlier, later)
    for name in (name for name in earlier.rules if name in later.rules):
        if (earlier.subject(name) is None) != (later.subject(name) is None):
            raise conflict(f"{name} is a node's step in only one", "rename one of them", name, earlier, later)
        is_shared = earlier.may_share(name) and later.may_share(name)
        if is_shared and _shared_form(earlier, name) != _shared_form(later, name):
            problem = f"{name} has other parameters, another fairness, or another kind of budget"
            raise conflict(problem, "give both the same, or one of them another name", name, earlier, later)


def _shared_form(version: Version, name: str) -> tuple[object, ...]:
    rule = version.rules[name]
    budget = version.budgets.get(name)
    is_counted = budget is not None and not is_self_limiting(version.model, name, budget)
    kind = rule.kind, rule.fairness, rule.timing, rule.may_hang, rule.actor, rule.subject
    return [(one.name, one.is_random) for one in rule.parameters], kind, budget, is_counted
