"""Holds the steps and hooks of a mixed cluster against each version's own class, bound alone.

The interpreter calls this for its steps, and so for the states that the audit of any engine samples, and for each run
that is replayed. The walks that look for a counterexample do not. The comparison knows nothing of views or seen types:
it copies the state by the names of variables, fields and members. It skips what a version alone cannot have, such as a
member that it lacks, or the answer to ``version_of`` and ``as_node``.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import cache, partial
from typing import Any, NoReturn

from conclave.base.errors import Disabled, InternalError
from conclave.language.classes.binding import bind, resolved
from conclave.language.classes.bound_rules import Rule
from conclave.language.classes.model_state import State, in_state, sent_messages
from conclave.language.data.data_types import UnionType
from conclave.language.data.initial_values import InitialKind, InitialValues
from conclave.language.data.sizes import size_overrides
from conclave.language.data.types import BagType, EnumType, FifoType, MapType, OptionalType, RecordType, SetType, Type
from conclave.language.data.values import to_view
from conclave.language.data.variant import variant_of
from conclave.language.faults.version_views import as_version
from conclave.language.model import Model
from conclave.language.steps import LimitRecorder, Step
from conclave.loading.versions.version import Version

_FIRST_STEPS = 300
_THEN_EVERY = 50
"""So many steps of each rule are compared, and then every so many."""

_ALONE = "__conclave_alone__"
_COMPARED = "__conclave_compared__"


class _Unknown(BaseException):
    """The version alone has no such value, or cannot answer for a node of another. No model's code may catch it."""


class _OfMix:
    """A member of which the answer depends on the rollout."""

    def __get__(self, model: Any, owner: type) -> NoReturn:
        raise _Unknown


def versions_alone(mix: Any) -> list[Any]:
    """Return an instance of each version's class, with its parameters in the mix, and with its numbers of parties."""
    if _ALONE not in vars(mix):
        vars(mix)[_ALONE] = [_bound_alone(mix, version) for version in mix.__merge__.versions]
    alone: list[Any] = vars(mix)[_ALONE]
    return alone


def _bound_alone(mix: Any, version: Version) -> Any:
    """A fault that has no effect on this version, or that its ``check_parameters`` refuses, may still be asked for."""

    def any_value(model: Any, name: str) -> InitialValues:
        return InitialValues(InitialKind.LISTED, model.variables[name], (model.variables[name].first,))

    body = {"__module__": version.model.__module__, "__declared_values__": any_value}
    cls: Any = type(version.model.__name__, (version.model,), body | {"check_parameters": Model.check_parameters})
    if [*cls.declared_parties] != [*mix.declared_parties]:
        cls.declared_parties = mix.declared_parties
        cls.__declarer__ = lambda model, name: model if version.declares(name) else mix.__declarer__(name)
    cls.__has_own_cuts__ = mix.__has_own_cuts__
    parameters = as_version(mix, version.release).parameters
    variant = replace(variant_of(mix), removed_rules=frozenset(), barred=frozenset())
    model = object.__new__(cls)
    bind(model, {name: parameters[name] for name in cls.declared_parameters}, size_overrides(mix), variant)
    cls.__views__ = cls.never_returns = cls.restart = _OfMix()
    return model


class VersionAudit:
    def __init__(self, mix: Any) -> None:
        self._mix = mix
        self._counts: dict[str, int] = {}
        self._compared: set[int] = vars(mix).setdefault(_COMPARED, set())
        self._bound_rules = cache(Version.bound_rules)

    def compare(self, state: State, rule: Rule, step: Step) -> None:
        """Raise ``InternalError`` if the step, or a hook in this state, does something else than its version's own."""
        mix = self._mix
        merge = mix.__merge__
        state_key = hash(state)
        if self._is_due("", state_key):
            for hook in merge.hooks:
                is_of_party = hook.endswith("_party")
                for process in (mix.party_type or ()) if is_of_party else mix.Node:
                    arguments = [process, *[(process + 1) % len(mix.Node)] * (hook == "suspects")]
                    self._compare_call(state, getattr(type(mix), hook), hook, process, arguments, None)
            self._compared.add(state_key)

        if rule.method in merge.steps and self._is_due(rule.name, step_key := hash((state_key, step))):
            version, name = merge.steps[rule.method]
            subject = version.subject(name)
            process = None if subject is None else step.arguments[subject].value
            release = version.release if process is None else self._release_of(state, process)
            if rule.release in ("", release):
                self._compare_call(state, rule.function, name, process, step.arguments, release)
            self._compared.add(step_key)

    def _is_due(self, key: str, case: int) -> bool:
        """Shrinking and explaining repeat a run many times, so a case counts only until it has been compared."""
        if case in self._compared:
            return False
        count = self._counts[key] = self._counts.get(key, 0) + 1
        return count <= _FIRST_STEPS or count % _THEN_EVERY == 0

    def _release_of(self, state: State, process: int) -> str:
        mix = self._mix
        if process in mix.Node:
            return str(state[[*mix.variables].index("installed")][process])
        party = next(name for name, party in mix.declared_parties.items() if process in resolved(mix, party))
        return str([one for one in mix.__merge__.versions if party in one.model.declared_parties][-1].release)

    def _compare_call(
        self, state: State, function: Any, name: str, process: Any, arguments: Sequence[Any], release: str | None
    ) -> None:
        """``arguments`` are those of a step if ``release`` is given, and else those of a hook."""
        mix = self._mix
        is_hook = release is None
        release = release or self._release_of(state, process)
        version = mix.__views__[release].__version__
        alone = versions_alone(mix)[mix.__merge__.versions.index(version)]
        try:
            if is_hook and hasattr(version.model, name):
                given = own = arguments
            elif not is_hook and name in version.rules:
                given = [to_view(one.type, one.value) for one in arguments]
                own = self._own_arguments(alone, version, name, arguments)
            else:
                return
            for hook in mix.__merge__.hooks:
                vars(alone)[hook] = partial(self._own_hook, state, alone, release, hook)
            expected = self._effects(alone, alone, self._own_state(alone, state), getattr(type(alone), name), own)
            found = self._effects(mix, alone, state, function, given)
        except _Unknown:
            return
        if found != expected:
            differing = [key for key in {*found, *expected} if found.get(key) != expected.get(key)]
            problem = f"{name} of the {release} version differs from that class alone in {min(differing)}"
            raise InternalError(f"{problem}: {found.get(min(differing))} for {expected.get(min(differing))}")

    def _own_hook(self, state: State, alone: Any, release: str, hook: str, process: Any, *arguments: Any) -> Any:
        if process not in self._mix.Node and process not in (self._mix.party_type or ()):
            raise _Unknown
        if self._release_of(state, process) != release:
            raise _Unknown
        return getattr(type(alone), hook)(alone, process, *arguments)

    def _own_arguments(self, alone: Any, version: Version, name: str, arguments: Sequence[Any]) -> list[Any]:
        rule = self._bound_rules(version, alone)[name]
        types = [parameter.type for parameter in rule.parameters]
        if rule.network is not None:
            links = alone.networks[rule.network]
            types = [links.node, links.node, links.carries, *types]
        values = [_projected(one.value, one.type, typ) for one, typ in zip(arguments, types, strict=True)]
        if version.is_fault(name) and not all(typ.contains(value) for typ, value in zip(types, values, strict=True)):
            raise _Unknown
        return [*map(to_view, types, values)]

    def _own_state(self, alone: Any, state: State) -> State:
        shared = {name: (value, typ) for (name, typ), value in zip(self._mix.variables.items(), state, strict=True)}
        return tuple(
            _projected(*shared[name], typ) if name in shared else typ.first for name, typ in alone.variables.items()
        )

    def _effects(
        self, model: Any, alone: Any, state: State, function: Callable[..., Any], arguments: Sequence[Any]
    ) -> dict[str, Any]:
        """Return what a call does to the variables that ``alone`` has, in its types."""
        sent = sent_messages(model)
        count = len(sent)
        try:
            with in_state(model, state), LimitRecorder(False, frozenset()):
                effects = {"its result": function(model, *arguments)}
                after = dict(zip(model.variables, model.dump(), strict=True))
        except Disabled:
            return {"its guard": False}
        except Exception:
            return {"its model error": True}
        finally:
            messages = sent[count:]
            del sent[count:]

        for name in alone.declared_variables:
            effects[name] = _projected(after[name], model.variables[name], alone.variables[name])
        for k, one in enumerate(messages):
            content = _projected(one.content, model.networks[one.network].carries, alone.networks[one.network].carries)
            effects[f"its message {k + 1}"] = replace(one, content=content)
        return effects


def _projected(plain: Any, shared: Any, own: Type) -> Any:
    """Return a value of the shared state in a version's own type. Raise ``_Unknown`` if that has no such value."""
    if plain is None or shared == own:
        return plain
    if isinstance(shared, UnionType):
        variant, payload = shared.variant(plain)
        for k, candidate in enumerate(getattr(own, "variants", [own])):
            if candidate.cls.__name__ == variant.cls.__name__:
                value = _projected(payload, variant, candidate)
                return own.inject(k, value) if isinstance(own, UnionType) else value
        raise _Unknown
    match own:
        case EnumType():
            if plain.name not in own.element_type.__members__:
                raise _Unknown
            return own.element_type[plain.name]
        case RecordType():
            fields = {name: (part, typ) for (name, typ), part in zip(shared.fields, plain, strict=True)}
            return tuple(_projected(*fields[name], typ) for name, typ in own.fields)
        case OptionalType():
            return _projected(plain, shared.element_type, own.element_type)
        case MapType() | SetType() | BagType() | FifoType():
            parts = [_projected(part, shared.element_type, own.element_type) for part in plain]
            if isinstance(own, BagType):
                return own.canonical(parts)
            return frozenset(parts) if isinstance(own, SetType) else tuple(parts)
    if isinstance(plain, str) and not own.contains(plain):
        raise _Unknown
    return plain
