"""Builds a model class from an actor class, and binds it to parameters with tables of sufficient size."""

from __future__ import annotations

import inspect
import math
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache, partial
from typing import Any, NamedTuple

from conclave.actors.actor import Actor, has_local_is_rightful, overrides
from conclave.actors.config import ActorConfig, config_of, declarations, is_program
from conclave.actors.formatting import format_message
from conclave.actors.local import Behavior, LocalState, MoveOutcome
from conclave.actors.model import ActorSystem
from conclave.actors.numbering import LookupKind, Numbering
from conclave.actors.predicates import predicate_mistakes
from conclave.actors.sandbox import Retuned, without_collector
from conclave.actors.tables import TABLES, GlobalPredicate, Tables, predicate_of, rightful
from conclave.base.errors import ModelMistake, UsageError
from conclave.language.classes.binding import MAX_LEAVES, parameter_values
from conclave.language.classes.bound_rules import Rule
from conclave.language.classes.marks import INVARIANT, MARK_KINDS, REACHABLE, put_mark
from conclave.language.data.sizes import INITIAL_SIZE, SIZES, open_size
from conclave.language.diagnostics.source_positions import class_position, position_of
from conclave.language.model import Model, State
from conclave.language.network import ANY
from conclave.language.params import UNLIMITED, Parameter
from conclave.language.party import Parties, party_argument
from conclave.language.properties import NEGATION
from conclave.language.rules import Fairness, RuleKind, Timing
from conclave.language.steps import Step
from conclave.language.tables import NumberedType

_STEP_KINDS = {
    "on_start": LookupKind.START,
    "on_message": LookupKind.MESSAGE,
    "on_segment": LookupKind.MESSAGE,
    "on_timed": LookupKind.TIMEOUT,
    "on_untimed": LookupKind.TIMEOUT,
    "crash_in_start": LookupKind.CUT_START,
    "crash_in_message": LookupKind.CUT_MESSAGE,
    "crash_in_segment": LookupKind.CUT_MESSAGE,
    "crash_in_timeout": LookupKind.CUT_TIMEOUT,
}
"""The kind of step that each rule of ``ActorSystem`` looks up."""
_MAX_NODES = math.isqrt(MAX_LEAVES)
"""Each pair of nodes has a link, which is part of the state."""
_PROTOCOLS = {"net": "udp", "tcp": "tcp"}
_UNSET = "unset"
_MAX_SHOWN_ATTRIBUTES = 10
_FAULT_KINDS = {"crash": LookupKind.CRASH, "restart": LookupKind.RESTART}


class _Property(NamedTuple):
    name: str
    mark: str
    doc: str
    predicate: GlobalPredicate


class _ActorModelMeta(type):
    """Instantiating a model class creates a subclass that holds the tables of that configuration."""

    def __call__(cls: Any, **parameters: Any) -> Any:
        given = {name: value for name, value in parameters.items() if name != SIZES}
        values = _parameter_values(cls, parameters)
        old: Tables | None = getattr(cls, "_tables", None)
        is_same = old is not None and values == cls._values
        numbering = old.numbering if old and is_same else _numbering_of(_new_behavior(cls, values))
        return _bind(cls._root, numbering, values, given, parameters.get(SIZES))


@lru_cache(maxsize=16)
def models_of(classes: tuple[type[Actor], ...]) -> list[type[Model]]:
    """Return the models of a file's actor classes, except for classes that implement a party."""
    parties = {party.actor for cls in classes for party in declarations(cls).values() if isinstance(party, Parties)}
    return [model_class(cls) for cls in classes if cls not in parties]


def model_class(cls: type[Actor]) -> type[Model]:
    """Create the model class that checks an actor class. Raise ``ModelMistake`` for an invalid declaration."""
    body: Any = {"__module__": cls.__module__, "__doc__": cls.__doc__ or "", "__qualname__": cls.__qualname__}
    declared = declarations(cls)
    properties = list(_properties(cls, [item for item in declared.values() if isinstance(item, Parties)]))
    attrs: Any = {name: _without_position(d) if isinstance(d, Parties) else d for name, d in declared.items()}
    attrs |= {prop.name: _property_method(k, prop) for k, prop in enumerate(properties, 1)}
    system = ActorSystem
    if any(map(is_program, [cls, *(item.actor for item in declared.values() if isinstance(item, Parties))])):
        from conclave.programs.model import ProgramSystem as system
    for name, attr in attrs.items():
        if hasattr(system, name) and not (isinstance(attr, Parameter) and name in system.declared_parameters):
            place = declared[name].position if name in declared else class_position(cls)
            raise ModelMistake(f"the name {name} belongs to Conclave", "choose another", place)
        if isinstance(party := declared.get(name), Parties):
            party.check_name(name)
    if cls.claims is not None or (properties and not _mentions_leader(cls)):
        body["claims"] = cls.claims or ()
    model: Any = _ActorModelMeta(cls.__name__, (system,), body | attrs)
    model._root, model._actor_class, model._predicates = model, cls, [prop.predicate for prop in properties]
    return model  # type: ignore[no-any-return]


def _without_position(party: Parties) -> Parties:
    """Copy a declaration without its position, from which the compiler would find and read the actor class."""
    copy = type(party)(party.title, party.count, party.crashes, party.restarts, party.actor)
    copy.position = None
    return copy


def rebind(model: ActorSystem, behavior: Behavior | None = None) -> ActorSystem:
    """Bind the same configuration with a new numbering, reusing the executed steps that are still valid."""
    model_type: Any = type(model)
    given = {name: model.parameters[name] for name in model.__given__}
    numbering = _numbering_of(behavior or model._tables.behavior)
    return _bind(model_type._root, numbering, model_type._values, given, None)


def _numbering_of(behavior: Any) -> Numbering:
    while True:
        behavior = behavior.renewed() if behavior.config.world else behavior
        with suppress(Retuned), without_collector(bool(behavior.config.world)):
            return Numbering(behavior)


def _properties(cls: type[Actor], parties: Iterable[Parties]) -> Iterator[_Property]:
    """Yield the properties of a class and of its parties."""
    names = set()
    for owner in dict.fromkeys([cls, *(party.actor for party in parties)]):
        for name in dict.fromkeys(name for base in reversed(owner.__mro__) for name in vars(base)):
            members = [vars(base)[name] for base in owner.__mro__ if name in vars(base)]
            functions = [m.__func__ if isinstance(m, staticmethod | classmethod) else m for m in members]
            marks = [mark for f in functions if inspect.isfunction(f) for mark in MARK_KINDS if hasattr(f, mark)]
            if not marks or not inspect.isfunction(function := functions[0]):
                continue
            if marks[0] not in (INVARIANT, REACHABLE):
                remedy = "an actor has handlers, @invariant and @reachable; all else needs a model"
                raise ModelMistake(f"{name} has a decorator of models", remedy, position_of(function))
            if function.__code__.co_argcount not in (1, 2):
                remedy = f"write def {name}(actors), or def {name}(self) to ask it of each actor"
                raise ModelMistake(f"the property {name} takes other arguments", remedy, position_of(function))
            title = f"{owner.__name__.lower()}_{name}" if name in names else name
            names.add(name)
            predicate = predicate_of(function, owner, owner is not cls, all if marks[0] == INVARIANT else any)
            yield _Property(title, marks[0], inspect.getdoc(function) or "", predicate)


def _property_method(index: int, prop: _Property) -> Callable[[ActorSystem], bool]:
    def holds(self: ActorSystem) -> bool:
        return self._answer(index, 0)

    def fails(self: ActorSystem) -> bool:
        return not self._answer(index, 0)

    holds.__doc__ = fails.__doc__ = prop.doc
    setattr(holds, NEGATION, fails)
    return put_mark(holds, prop.mark, True)


def _mentions_leader(cls: type[Actor]) -> bool:
    """Return whether "leader" occurs in the source files of a class; True if they cannot be read."""
    try:
        modules = {inspect.getmodule(base) for base in cls.__mro__[:-1] if base is not Actor}
        return any(module is None or "leader" in inspect.getsource(module) for module in modules)
    except (OSError, TypeError):
        return True


def _parameter_values(model_type: Any, parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Return the value of each parameter. Raise ``UsageError`` as ``Model`` does."""
    values = parameter_values(model_type, {name: argument for name, argument in parameters.items() if name != SIZES})
    if values["n"] > _MAX_NODES:
        raise UsageError(f"n={values['n']} is too large: actors allow at most {_MAX_NODES} nodes. Begin with n=3")
    for name, value in values.items():
        if hasattr(model_type.declared_parameters[name], "expand") and not isinstance(value, tuple):
            values[name] = (value,) * values["n"]
    if values["hangs"]:
        raise UsageError("hangs= needs a model, in which rules say may_hang=True; an actor pauses as a whole: pauses=")
    is_monotonic = values["losses"] == values["duplicates"] == UNLIMITED and values["order"] is ANY
    if is_monotonic and (values["room"] or values["delays"]):
        raise UsageError("links that lose, duplicate and reorder without bound need neither room= nor delays=")
    return values


def _new_behavior(model_type: Any, values: dict[str, Any]) -> Behavior:
    config = config_of(model_type._actor_class, values, predicate_mistakes)
    party_may_crash = [bool(limit) for _, limit in _party_crash_limits(config)]
    kind = Behavior
    if any(map(is_program, config.classes)):
        from conclave.programs.behavior import ProgramBehavior as kind
    return kind(config, [bool(values["crashes"])] * config.n + party_may_crash)


def _party_crash_limits(config: ActorConfig) -> list[tuple[int, int]]:
    """Return for each party the index of its declaration and that declaration's crash limit."""
    return [
        (k, party_argument(party, "crashes", config.as_model))
        for k, party in enumerate(config.parties.values())
        for _ in range(party_argument(party, "count", config.as_model))
    ]


def _bind(root: Any, numbering: Numbering, values: dict[str, Any], given: dict[str, Any], sizes: Any) -> ActorSystem:
    sizes = dict(sizes or {})
    config, cls = numbering.behavior.config, root._actor_class
    for network in _networks(config):
        sizes.setdefault(network, _initial_capacity(numbering, values))
    predicates = [(partial(rightful, config.n), config.n), *((predicate, 1) for predicate in root._predicates)]
    tables = Tables(numbering, sizes.get(TABLES.name, INITIAL_SIZE), predicates)
    shape = tables.shape
    constants = {
        "tables": tables,
        "values": values,
        "types": _types(tables),
        "initial": [numbering.numbers[local] for local in numbering.initial],
        "size": config.size,
        "states": shape.states,
        **{name: getattr(tables, name) for name in ("steps", "views", "pairs", "prefixes", "predicate_tables")},
        **{name: getattr(tables, name) for name in ("clock", "ways", "posts", "folds", "awaited", "watched")},
        "radices": tuple(tables.radices),
        "ticking": tuple(timer in shape.timed for timer in range(shape.timers)),
        "waiting": tuple(timer in shape.untimed for timer in range(shape.timers)),
        "has_bound": any(overrides(member_class, "is_within") for member_class in config.classes),
        "is_rightful_alone": has_local_is_rightful(cls),
        "has_rightful": overrides(cls, "is_rightful"),
        "announces": bool(cls.announces),
        "needs_majority": bool(cls.needs_majority),
        "party_kinds": tuple(k for k, _ in _party_crash_limits(config)),
        "party_crashes": tuple(limit for _, limit in _party_crash_limits(config)),
    }
    if config.world:
        from conclave.programs.model import constants_of

        constants |= constants_of(tables)
    body = {f"_{name}": value for name, value in constants.items()}
    body |= {name: getattr(root, name) for name in ("__module__", "__doc__", "__qualname__")}
    body["__conclave_output__"] = output_of
    model: ActorSystem = type.__call__(_ActorModelMeta(root.__name__, (root,), body), **given, **{SIZES: sizes})
    open_size(model, TABLES.name, INITIAL_SIZE)
    vars(model)["rules"] = tuple(filter(None, (_specialize(rule, model) for rule in model.rules)))
    return model


def _networks(config: ActorConfig) -> list[str]:
    features = config.world.features if config.world else {"udp"}
    return [name for name, protocol in _PROTOCOLS.items() if protocol in features]


def _initial_capacity(numbering: Numbering, values: Mapping[str, Any]) -> int:
    """Guess the link capacity. Random runs underestimate it, but each slot of a bag costs compiled code."""
    longest = numbering.longest_link
    guess = min(longest + (1 if values["order"] is ANY else 4), 16)
    return int(min(guess, values["room"] or guess) + max(values["duplicates"], 0))


def _types(tables: Tables) -> dict[str, NumberedType]:
    numbering, shape, behavior = tables.numbering, tables.shape, tables.behavior
    config, states = behavior.config, numbering.states

    def parts(number: int) -> dict[str, str]:
        return behavior.parts(states[number])

    def defaults(number: int) -> dict[str, str]:
        """Return the initial attributes of an actor that has many; only deviations from them are shown."""
        me = states[number].me
        first = next((local for local in states if local.me == me and local.is_running), None)
        return {} if first is None or len(behavior.parts(first)) <= _MAX_SHOWN_ATTRIBUTES else behavior.parts(first)

    def state(number: int) -> str:
        if number >= len(states):
            return "?"
        shown = [f"{name}={value}" for name, value in parts(number).items() if defaults(number).get(name) != value]
        if not states[number].is_running:
            return f"<{' '.join(['not running', *shown])}>"
        return f"<{' '.join([*shown, '...'] if defaults(number) else shown)}>"

    def changes(old: int, new: int) -> list[tuple[str, str, str]]:
        before, after = parts(old), parts(new)
        omitted = defaults(old) if states[old].is_running != states[new].is_running else {}
        triples = [(name, before.get(name, _UNSET), after.get(name, _UNSET)) for name in before | after]
        return [(name, x, y) for name, x, y in triples if x != y and {x, y} != {_UNSET, omitted.get(name)}]

    def message(number: int) -> str:
        return format_message(numbering.messages[number].value) if number < len(numbering.messages) else "?"

    def timer(number: int) -> str:
        return format_message(numbering.timers[number]) if number < len(numbering.timers) else "none"

    def hidden(count: int) -> NumberedType:
        return NumberedType(0, max(count - 1, 0), str, is_shown=False)

    return {
        **{kind.name: hidden(shape.max_outcomes[kind]) for kind in LookupKind},
        **{f"{kind.name} draws": hidden(shape.draws[kind]) for kind in LookupKind},
        "members": NumberedType(0, config.size - 1, lambda i: str(i) if i < config.n else config.names[i]),
        "states": NumberedType(0, shape.states - 1, state, changes, lambda k: (parts(k), states[k].is_running)),
        "messages": NumberedType(0, shape.messages - 1, message),
        "timers": NumberedType(0, shape.timers - 1, timer),
    }


def _specialize(rule: Rule, model: ActorSystem) -> Rule | None:
    """Adapt a rule of ``ActorSystem`` to these actors and to the user's source. Return None if it is unused."""
    step_kind, shape = _STEP_KINDS.get(rule.name), model._tables.shape
    if rule.network is not None and rule.network not in _networks(model._tables.behavior.config):
        return None
    if step_kind is None:
        return None if rule.name == "delay" and not model.delays else rule
    timers = {"on_timed": shape.timed, "on_untimed": shape.untimed}
    if not shape.max_outcomes[step_kind] or not timers.get(rule.name, True):
        return None
    while rule.parameters and rule.parameters[-1].name in ("way", "draw") and rule.parameters[-1].type.size == 1:
        rule = replace(rule, parameters=rule.parameters[:-1])
    if rule.name == ("on_timed" if model._tables.numbering.shape(INITIAL_SIZE).timed else "on_untimed"):
        rule = replace(rule, name="on_timeout")
    if step_kind is LookupKind.MESSAGE and not rule.is_delivery_optional:
        rule = replace(rule, timing=Timing.PROMPT)
    if step_kind >= LookupKind.CUT_START:
        is_bounded = UNLIMITED not in (model.crashes, *model._party_crashes)
        rule = replace(rule, kind=RuleKind.FAULT, fairness=Fairness.NONE, is_bounded=is_bounded)
    cls = model._tables.behavior.config.classes[0]
    name = next((method for method in (f"on_{step_kind.kind.name.lower()}", "run") if overrides(cls, method)), "")
    handler = inspect.unwrap(getattr(cls, name)) if name else None
    if not inspect.isfunction(handler):
        return replace(rule, position=None)
    return replace(rule, position=position_of(handler), handler=handler)


def outcome_of(model: ActorSystem, rule: Rule, step: Step, before: State) -> tuple[LocalState, MoveOutcome] | None:
    """Return the acting actor's state and the outcome of a step; None for a step of the environment."""
    step_kind = (_STEP_KINDS | _FAULT_KINDS).get(getattr(rule.function, "__name__", ""))
    if step_kind is None:
        return None
    given = {argument.name: argument.value for argument in step.arguments}
    model.load(before)
    payload = given.get("message", given.get("timer", 0))
    way = given.get("way", 0) + model._ways * given.get("draw", 0)
    key = model._key(step.arguments[0].value, step_kind, payload, given.get("sender", 0), way)
    local, outcome = model._tables.outcome(key)
    return None if outcome is None else (local, outcome)


def output_of(model: ActorSystem, rule: Rule, step: Step, before: State, number: int) -> tuple[str, ...]:
    """Return what an actor chooses, prints and raises in a step. Step 1 includes the output of silent starts."""
    numbering, result = model._tables.numbering, outcome_of(model, rule, step, before)
    early = [
        f"{line} ({numbering.behavior.config.names[local.me]}, at its start)"
        for local in (numbering.initial if number == 1 else ())
        if local.parent is not None and local.move is not None
        for line in numbering.behavior.step(local.parent, local.move.event).outcomes[0].output
    ]
    return (*early, *(result[1].output if result else ()))
