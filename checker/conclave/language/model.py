"""``Model``: a class whose body declares parameters, types and variables, and whose methods are the rules."""

from __future__ import annotations

import difflib
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cache, partial
from types import FunctionType
from typing import TYPE_CHECKING, Any, ClassVar

from conclave.base.deadline import keep_going
from conclave.base.errors import ModelFault, ModelMistake, Position, UsageError
from conclave.language import domains, types
from conclave.language.additions import added, addition_warnings, refuse_idle_parameters, withdraw
from conclave.language.bound_rules import Action, Rule, RuleParameter, bound_rules, rule_of_time
from conclave.language.counters import Counting, counting
from conclave.language.domains import Domain
from conclave.language.fault_bounds import bounded, counters_of
from conclave.language.initial_values import InitialKind, InitialValues, declared_values, initial_values
from conclave.language.marks import (
    INITIAL,
    INVARIANT,
    KINDS,
    LEMMA,
    MARK,
    MARKED,
    MEASURE,
    TEMPORAL,
    MarkedNames,
    is_withdrawn,
    mark_of,
)
from conclave.language.network import Links, Network
from conclave.language.network_view import NetworkView
from conclave.language.overriding import overriding_warnings
from conclave.language.own_code import is_environment_class
from conclave.language.params import Parameter, Setting
from conclave.language.party import OneParty, Parties, everybody
from conclave.language.party_crashes import crash_rules, party_variables
from conclave.language.rules import FAIR, fairness_of
from conclave.language.sizes import SIZES, Overflow
from conclave.language.source_places import mistake_here, mistake_of, position_of
from conclave.language.timers import RunningDown, tick, timers_of
from conclave.language.types import Plain, Type
from conclave.language.values import MapView, RecordMaker, Slot, TypeView, lift, stored
from conclave.language.warnings import warn

__all__ = ["Action", "InitialKind", "InitialValues", "Model", "Rule", "RuleParameter", "State", "position_of"]

State = tuple[Plain, ...]
"""A value for every variable, in the order of their declaration."""

MOST_LEAVES = 100_000
"""The most scalars and queues that a state may consist of."""

_VARIABLES = (domains.Variable, domains.Map, domains.Set, domains.Bag, domains.Fifo, Network)


class _NoState(dict[str, Plain]):
    def __missing__(self, name: str) -> Plain:
        raise UsageError(
            f"{name} has no value here: a formula is about all states. Name the predicate and do not call it: "
            "eventually(self.somebody_leads), or eventually(atom(self.leads, arguments=(0,)))"
        )


class Model:
    """Base of all models: a subclass declares parameters, types, variables, rules and properties.

    Parameters (``n = Param(3, "nodes")``) come first, then types (capitalized: ``Node = Range(n)``), variables
    (lower case: ``status = Map(Node, Status)``, ``round = Var(Range(8))``), then rules, properties and helper methods.

    ``Model(n=4)`` binds the parameters (``UsageError`` for one that does not exist or does not fit) and
    holds one state at a time, which rules read and write as attributes of ``self``.
    """

    declared_parameters: ClassVar[dict[str, Parameter]] = {}
    declared_variables: ClassVar[dict[str, Domain[Any]]] = {}
    declared_parties: ClassVar[dict[str, Parties]] = {}
    rule_names: ClassVar[tuple[str, ...]] = ()
    invariant_names: ClassVar[tuple[str, ...]] = ()
    initial_names: ClassVar[tuple[str, ...]] = ()
    temporal_names: ClassVar[tuple[str, ...]] = ()
    lemma_names: ClassVar[tuple[str, ...]] = ()
    measure_names = MarkedNames(MEASURE)

    __has_check_environment__ = added("check_environment")

    counted: ClassVar[Mapping[str, str | tuple[str, ...]]] = {}
    """What ``conclave chance`` counts besides messages and steps, and by which step: ``{"rounds": "draw(i=0)"}``."""

    def __init_subclass__(cls, **keywords: Any) -> None:
        if "fair" in keywords:
            setattr(cls, FAIR, fairness_of(keywords.pop("fair"), cls.__name__))
        super().__init_subclass__(**keywords)
        cls._read_body()

    @classmethod
    def _read_body(cls) -> None:
        """Note what the class and its bases declare."""
        withdraw(cls)
        parameters: dict[str, Parameter] = {}
        variables: dict[str, Domain[Any]] = {}
        parties: dict[str, Parties] = {}
        marked: dict[str, dict[str, None]] = {kind: {} for kind in KINDS}
        tables: tuple[dict[str, Any], ...] = (parameters, variables, parties, *marked.values())
        mark_by_name = cache(partial(mark_of, cls))
        for base in reversed(cls.__mro__):
            if base in (object, Model):
                continue
            for name, value in vars(base).items():
                if is_withdrawn(cls, base, name):
                    continue
                if name in _RESERVED:
                    raise ModelMistake(
                        f"{base.__name__}.{name}: this name belongs to Model", "choose another", _place_of(value)
                    )
                if name in ("__init__", "__new__", "__getattr__", "__setattr__", "__getattribute__"):
                    from conclave.language.constructors import in_place_of

                    raise ModelMistake(
                        f"{base.__name__}.{name}: a model is set up by its declarations",
                        in_place_of(value, cls),
                        _place_of(value),
                    )
                mark = mark_by_name(name)
                if name.startswith("__"):
                    if mark is not None:
                        raise ModelMistake(
                            f"{name}: names with two underscores belong to Python", "choose another", _place_of(value)
                        )
                    continue
                if isinstance(value, Domain) and name in parameters and f"{name}_left" in variables:
                    raise ModelMistake(
                        f"{name} is a parameter: how often this fault may happen in a run",
                        "choose another name for the variable",
                        value.position,
                    )
                for table in tables:
                    if name in table and (value is None or table in (parameters, variables, parties)):
                        del table[name]
                if isinstance(value, Parameter):
                    parameters[name] = value
                elif isinstance(value, Parties):
                    value.check_name(name)
                    parties[name] = value
                elif isinstance(value, Domain):
                    _declare(name, value, variables)
                elif mark is not None and value is not None:
                    marked[mark[0]][name] = None
                elif name == "is_alive" and not isinstance(value, FunctionType):
                    raise mistake_here(
                        "is_alive is no method, but the environment asks it as one",
                        "write def is_alive(self, i): return self.alive[i]",
                    )
        cls.declared_parameters = parameters
        cls.declared_variables = variables | counters_of(cls, tuple(marked[MARK]), parameters)
        cls.declared_parties = parties
        names = {kind: tuple(found) for kind, found in marked.items()}
        setattr(cls, MARKED, names)
        cls.rule_names, cls.invariant_names, cls.initial_names = names[MARK], names[INVARIANT], names[INITIAL]
        cls.temporal_names, cls.lemma_names = names[TEMPORAL], names[LEMMA]

    def __init__(self, **parameters: Any) -> None:
        self._read_body()  # again: a notebook may have given the class another rule since
        put = self.__dict__.__setitem__
        sizes = parameters.pop(SIZES, {})
        put("parameters", self._bind(parameters) | ({SIZES: sizes} if sizes else {}))
        put("__given__", tuple(parameters))
        put("_resolved", {})
        put("_sent", [])
        for name, parameter in self.declared_parameters.items():
            if isinstance(parameter, Setting):
                self.parameters[name] = parameter.for_each(self)
        put("party_type", everybody(self))
        variables: dict[str, Type] = {}
        networks: dict[str, Links] = {}
        initial: dict[str, tuple[Any, Position | None]] = {}
        for name, declaration in self.declared_variables.items():
            of = variables[name] = self._resolve(declaration, name)
            if of.width > MOST_LEAVES:
                raise ModelMistake(
                    f"{name} consists of {of.width} values; at most {MOST_LEAVES} are possible",
                    "use smaller domains",
                    declaration.position,
                )
            initial[name] = declaration, declaration.position
            if isinstance(declaration, Network):
                networks[name] = links = declaration.links(self.parameters, self)
                for fault, most in (("losses", links.losses), ("duplicates", links.duplicates)):
                    if most > 0:
                        counter = f"{name}_{fault}_left"
                        if counter in self.declared_variables or hasattr(type(self), counter):
                            raise ModelMistake(
                                f"{counter} is what the {fault} of {name} are counted in",
                                "choose another name",
                                _place_of(getattr(type(self), counter)),
                            )
                        variables[counter] = types.IntType(0, most)
                        initial[counter] = most, declaration.position
        for name, of, start in party_variables(self):
            variables[name], initial[name] = of, (start, None)
        put("variables", variables)
        put("counting", counting(self, variables))
        put("networks", networks)
        put("_state", {name: of.first for name, of in variables.items()})
        put("_timers", timers_of(type(self), self.declared_variables, variables))
        rules = (*bound_rules(type(self), self.rule_names, networks, self._resolve, self), *crash_rules(self))
        put("rules", (*rules, rule_of_time(tick, self.rule_names)) if self._timers else rules)
        try:
            self.check_parameters()
        except Exception as problem:
            raise mistake_of(problem, "check_parameters", None) from None
        values = {}
        for name, of in variables.items():
            declared, place = initial[name]
            try:
                is_declared = isinstance(declared, Domain)
                values[name] = (declared_values if is_declared else initial_values)(of, declared, self)
            except Exception as problem:
                if isinstance(problem, Overflow) and problem.size.is_open:
                    self.__dict__.clear()
                    room = 1 << problem.needed.bit_length()
                    Model.__init__(self, **parameters, **{SIZES: {**sizes, problem.size.name: room}})
                    return
                mistake = mistake_of(problem, f"the initial value of {name}", place)
                if isinstance(mistake, ModelMistake) and not mistake.remedy:
                    mistake = ModelMistake(mistake.problem, f"initial= takes values of {of}", mistake.position)
                raise mistake from None
        put("initial_values", values)
        put("rules", tuple(bounded(rule, self, values) for rule in self.rules))
        refuse_idle_parameters(self, [rule.bound for rule in self.rules])
        _check_environment(self)
        for warning in (*overriding_warnings(type(self)), *addition_warnings(type(self))):
            warn(self, warning)
        first = next(self.initial_states(), None)
        if first is None:
            raise ModelMistake(
                f"no initial state is left by {' and '.join(self.initial_names)}",
                "let variables start with more values: initial=Anything, or initial=Among([...])",
                position_of(getattr(type(self), self.initial_names[0])),
            )
        self.load(first)

    def check_parameters(self) -> None:
        """Override to demand more of the parameters than their own bounds: raise ``UsageError``."""

    def check_environment(self) -> None:
        """For what all models share: refuse parameters that have no effect on this one, with ``UsageError``."""

    def forget_party(self, party: int) -> None:
        """What a party that is no node loses in a crash: override it to bring volatile variables to first values."""

    def wake_party(self, party: int) -> None:
        """What a party that is no node does first after a restart, as part of that step."""

    # What engines ask for.

    parameters: dict[str, Any]
    variables: dict[str, Type]
    networks: dict[str, Links]
    counting: tuple[Counting, ...]
    rules: tuple[Rule, ...]
    party_type: types.IntType | None
    """All parties that are no nodes."""
    initial_values: dict[str, InitialValues]
    _timers: list[RunningDown]
    __given__: tuple[str, ...]
    """The parameters that were given, in their order."""
    _sent: list[tuple[str, Plain, Plain, Plain, bool]]
    """Messages sent since the list was last emptied: network, source, target, message, and whether it vanished."""

    def is_initial(self, state: State) -> bool:
        """Whether a state is an initial one; they need not be listed for that."""
        values = self.initial_values.values()
        is_allowed = len(state) == len(values) and all(value in of for value, of in zip(state, values, strict=True))
        return is_allowed and self.may_start(state)

    def initial_states(self, by: Collection[str] | None = None) -> Iterator[State]:
        """Every initial state, in order; or one for all that only differ in other variables than ``by``."""
        values = self.initial_values.items()
        return filter(self.may_start, _combinations([v if by is None or name in by else v.one for name, v in values]))

    def may_start(self, state: State) -> bool:
        """Whether every initial condition holds in a state; raises ``ModelMistake`` where one cannot be told."""
        if not self.initial_names:
            return True
        keep_going()
        before = self._state
        self.load(state)
        try:
            return False not in [getattr(self, name)() for name in self.initial_names]  # all: each may go wrong
        except Exception as problem:
            values = ", ".join(f"{name} = {of.show(self._state[name])}" for name, of in self.variables.items())
            raise mistake_of(problem, f"an initial condition, where {values},", None) from None
        finally:
            self.__dict__["_state"] = before

    def load(self, state: State) -> None:
        """Make ``state`` the current one."""
        own = self.__dict__
        last, values = own.get("__loaded__", (None, None))
        if state is not last:  # most often all steps of one state are tried
            values = dict(zip(own["variables"], state, strict=True))
            own["__loaded__"] = state if type(state) is tuple else None, values
        own["_state"] = values.copy()

    @contextmanager
    def in_no_state(self) -> Iterator[None]:
        """While the block runs, to read a variable is a ``UsageError``."""
        before = self._state
        self.__dict__["_state"] = _NoState()
        try:
            yield
        finally:
            self.__dict__["_state"] = before

    def dump(self) -> State:
        """The current state."""
        return tuple(self._state.values())

    _state: dict[str, Plain]
    _resolved: dict[int, Any]

    # How attributes of ``self`` read and write.

    def read_domain(self, declaration: Domain[Any], name: str | None) -> Any:
        """What ``self.name`` is for a declared type or variable."""
        own = self.__dict__
        if name is not None and name in own["variables"]:
            of, state = own["variables"][name], own["_state"]
            if isinstance(of, types.ScalarType):
                return state[name]
            if name in own["networks"]:
                return self._read_variable(name)
            return (MapView if type(of) is types.MapType else lift)(of, state[name], Slot(state, name))
        resolved = self._resolve(declaration)
        if isinstance(declaration, OneParty):
            return resolved.first
        if isinstance(resolved, types.RecordType):
            return RecordMaker(resolved)
        return resolved if resolved.is_scalar else TypeView(resolved)

    def _read_variable(self, name: str) -> Any:
        slot = Slot(self._state, name)
        if name in self.networks:
            return NetworkView(self, name, slot)
        return lift(self.variables[name], slot.read(), slot)

    if not TYPE_CHECKING:  # a type checker is to find attributes that do not exist

        def __setattr__(self, name, value):
            if name in self.__dict__:
                raise ModelFault(f"self.{name} belongs to Model and cannot be assigned")
            self.assign(name, value)

        def __getattr__(self, name):
            if name in self.__dict__.get("variables", {}):
                return self._read_variable(name)
            known = [*self.declared_variables, *dir(type(self))]
            raise AttributeError(f"{type(self).__name__} has no {name}{nearest(name, known)}")

    def assign(self, name: str, value: Any) -> None:
        """Give the variable ``name`` a new value."""
        variables = self.__dict__.get("variables", {})
        if name in variables and name not in self.networks:
            self._state[name] = stored(variables[name], value)
            return
        if name in self.declared_parameters:
            raise ModelFault(f"self.{name} is a parameter and never changes")
        raise ModelFault(f"self.{name} is not a variable{nearest(name, variables)}")

    def disconnect(self, node: Any, source: Any = None) -> None:
        """Lose everything that is on its way to ``node``, on every network; or only what comes from ``source``."""
        for name, links in self.networks.items():
            view = NetworkView(self, name, Slot(self._state, name))
            for one in links.node if source is None else (source,):
                if not links.leaves_out(one) and not links.leaves_out(node):
                    view.drop(one, node)

    def is_up(self, party: Any) -> bool:
        """Whether a node or another party takes steps and gets messages.

        Of a node ``is_alive`` says so, where the model has that.
        """
        if self.party_type is not None and party is None:
            raise ModelFault("None is not a node that could be up")
        if self.party_type is not None and party in self.party_type:
            return "party_is_up" not in self.variables or bool(self._read_variable("party_is_up")[party])
        own: Any = self
        return not hasattr(type(self), "is_alive") or bool(own.is_alive(party))

    def gets_through(self, source: Any, target: Any) -> bool:
        """Whether what ``source`` sends now gets on its way to ``target``: ``reaches`` where the model says so."""
        own: Any = self
        return self.is_up(target) and (not hasattr(type(self), "reaches") or bool(own.reaches(source, target)))

    # Binding of parameters.

    def _bind(self, given: Mapping[str, Any]) -> dict[str, Any]:
        for name in given:
            if name not in self.declared_parameters:
                known = ", ".join(self.declared_parameters) or "none"
                raise UsageError(
                    f"{type(self).__name__} has no parameter {name}"
                    f"{nearest(name, self.declared_parameters)} (its parameters: {known})"
                )
        return {
            name: parameter.accept(given.get(name, parameter.default))
            for name, parameter in self.declared_parameters.items()
        }

    def _resolve(self, declaration: Domain[Any], name: str = "a type") -> Any:
        found = self._resolved.get(id(declaration))
        if found is None:
            try:
                found = declaration.resolve(self.parameters, self)
            except Exception as problem:
                raise mistake_of(problem, name, declaration.position) from None
            self._resolved[id(declaration)] = found
        return found


def _check_environment(model: Model) -> None:
    """Call ``check_environment``; that of the environment, where the model has the name for something of its own."""
    owner: Any = type(model)
    if not model.__has_check_environment__:
        owner = next(base for base in owner.__mro__ if is_environment_class(base) and "check_environment" in vars(base))
    owner.check_environment(model)


def _combinations(values: Sequence[InitialValues]) -> Iterator[State]:
    """Every choice of one value for each variable; the values of the last one change fastest."""
    several = [k for k, of in enumerate(values) if of.kind is not InitialKind.LISTED or len(of.listed) > 1]
    state = [of.listed[0] if of.kind is InitialKind.LISTED else None for of in values]

    def choose(at: int) -> Iterator[State]:
        if at == len(several):
            yield tuple(state)
            return
        for value in values[several[at]]:
            state[several[at]] = value
            yield from choose(at + 1)

    return choose(0)


_RESERVED = frozenset(
    name
    for name in (*vars(Model), *Model.__annotations__)
    if not name.startswith(("__", "declared_"))
    and name not in ("check_parameters", "check_environment", "forget_party", "wake_party")
) - {"rule_names", "invariant_names", "initial_names", "temporal_names", "lemma_names", "measure_names", "counted"}
"""Names of ``Model`` that a subclass must not use for anything else."""


def _place_of(value: Any) -> Position | None:
    """Where something in the body of a class was declared, as far as it knows."""
    if isinstance(value, Domain | Parameter):
        return value.position
    return position_of(value) if hasattr(value, "__code__") else None


def _declare(name: str, value: Domain[Any], variables: dict[str, Domain[Any]]) -> None:
    """Enter a declaration that stands under ``name`` in the body of a class."""
    if name == "is_alive":
        raise ModelMistake(
            "is_alive is a variable, but the environment asks it as a method",
            "name the variable alive and write def is_alive(self, i): return self.alive[i]",
            value.position,
        )
    if value.name not in (None, name) and not name[:1].isupper():
        raise mistake_here(f"{name} is a second name for {value.name}", f"declare it anew: {name} = Var(...)")
    if name.lstrip("_")[:1].isupper():
        if isinstance(value, domains.Variable | Network):
            raise ModelMistake(
                f"{name} is a variable with the name of a type",
                f"names of variables start in lower case: {name.lower()} = ...",
                value.position,
            )
        return
    if not isinstance(value, _VARIABLES):
        shown = repr(value) if type(value).__repr__ is not object.__repr__ else "it"
        raise ModelMistake(
            f"{name} is in lower case, so it should be a variable, but {shown} is only a type",
            f"write {name} = Var(...) for a variable, or {name.capitalize()} = ... for a type",
            value.position,
        )
    variables[name] = value


def nearest(name: str, known: Any) -> str:
    """ "; did you mean ...?" for a name that is nearly one of those ``known``, otherwise nothing."""
    close = difflib.get_close_matches(name, [str(k) for k in known], n=1)
    return f"; did you mean {close[0]}?" if close else ""
