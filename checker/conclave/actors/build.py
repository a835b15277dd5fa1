"""From a class of actors to a class of models, and from that, with parameters, to a model that fits what is known."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import lru_cache, partial
from typing import Any

from conclave.actors.actor import Actor, defines, is_rightful_alone
from conclave.actors.cast import Cast, cast_of, declarations
from conclave.actors.local import Behavior, Local, Outcome
from conclave.actors.model import ActorSystem
from conclave.actors.numbering import Numbering, Sort
from conclave.actors.predicates import check_predicates
from conclave.actors.tables import TABLES, Question, Tables, question_of, rightful
from conclave.actors.words import message_words
from conclave.base.errors import ModelMistake, UsageError
from conclave.language.binding import parameter_values
from conclave.language.bound_rules import Rule
from conclave.language.marks import INVARIANT, KINDS, REACHABLE, put_mark
from conclave.language.model import Model, State
from conclave.language.network import ANY
from conclave.language.params import UNLIMITED, Parameter
from conclave.language.party import Parties, number_of
from conclave.language.rules import Fairness, RuleKind, Timing
from conclave.language.sizes import FIRST, SIZES, size_of
from conclave.language.source_places import place_of_class, position_of
from conclave.language.steps import Step
from conclave.language.tables import NumberedType
from conclave.language.witnesses import NEGATION

_SORTS = {
    "on_start": Sort.START,
    "on_message": Sort.MESSAGE,
    "on_timed": Sort.TIMEOUT,
    "on_untimed": Sort.TIMEOUT,
    "crash_in_start": Sort.CUT_START,
    "crash_in_message": Sort.CUT_MESSAGE,
    "crash_in_timeout": Sort.CUT_TIMEOUT,
}
"""By the name of a method of ``ActorSystem``, what its rule looks up."""
_UNSET = "unset"
_FEW = 10
"""So many attributes are all shown."""
_OF_FAULTS = {"crash": Sort.CRASH, "restart": Sort.RESTART}


class _Binding(type):
    """Calling a class of models gives an instance of a subclass, which has the tables of that configuration."""

    def __call__(cls: Any, **parameters: Any) -> Any:
        given = {name: value for name, value in parameters.items() if name != SIZES}
        values = _values(cls, parameters)
        old: Tables | None = getattr(cls, "_tables", None)
        numbering = old.numbering if old is not None and values == cls._values else Numbering(_behavior(cls, values))
        return _bound(cls._root, numbering, values, given, parameters.get(SIZES))


@lru_cache(maxsize=16)
def models_of(kinds: tuple[type[Actor], ...]) -> list[type[Model]]:
    """The models of those classes of a file that are not the code of a party."""
    parties = {one.actor for kind in kinds for one in declarations(kind).values() if isinstance(one, Parties)}
    return [model_class(kind) for kind in kinds if kind not in parties]


def model_class(kind: type[Actor]) -> type[Model]:
    """The class of models that checks a class of actors. Raises ``ModelMistake`` for a declaration that is none."""
    body: dict[str, Any] = {
        "__module__": kind.__module__,
        "__doc__": kind.__doc__ or "",
        "__qualname__": kind.__qualname__,
    }
    declared = declarations(kind)
    properties = list(_properties(kind, [one for one in declared.values() if isinstance(one, Parties)]))
    own: dict[str, Any] = {name: _anew(one) if isinstance(one, Parties) else one for name, one in declared.items()}
    own |= {name: _asking(k, mark, doc) for k, (name, mark, doc, _) in enumerate(properties, 1)}
    for name, one in own.items():
        if hasattr(ActorSystem, name) and not (isinstance(one, Parameter) and name in ActorSystem.declared_parameters):
            place = declared[name].position if name in declared else place_of_class(kind)
            raise ModelMistake(f"the name {name} belongs to Conclave", "choose another", place)
        if isinstance(party := declared.get(name), Parties):
            party.check_name(name)
    if kind.claims is not None or (properties and not _names_leader(kind)):
        body["claims"] = kind.claims or ()
    made: Any = _Binding(kind.__name__, (ActorSystem,), body | own)
    made._root, made._kind, made._asked = made, kind, [question for *_, question in properties]
    return made  # type: ignore[no-any-return]


def _anew(party: Parties) -> Parties:
    """The same declaration without its place, by which the compiler would find the actor's class and read that."""
    made = type(party)(party.title, party.count, party.crashes, party.restarts, party.actor)
    made.position = None
    return made


def afresh(model: ActorSystem) -> ActorSystem:
    """The same configuration as it is when it is first bound, except that Python need not take its steps again."""
    of: Any = type(model)
    given = {name: model.parameters[name] for name in model.__given__}
    return _bound(of._root, Numbering(model._tables.behavior), of._values, given, None)


def _properties(kind: type[Actor], parties: Iterable[Parties]) -> Iterator[tuple[str, str, str, Question]]:
    """The name, the mark, the docstring and the question of each property of a class and of its parties."""
    names = set()
    for owner in dict.fromkeys([kind, *(one.actor for one in parties)]):
        for name in dict.fromkeys(name for base in reversed(owner.__mro__) for name in vars(base)):
            members = [vars(base)[name] for base in owner.__mro__ if name in vars(base)]
            functions = [one.__func__ if isinstance(one, staticmethod | classmethod) else one for one in members]
            marks = [mark for one in functions if inspect.isfunction(one) for mark in KINDS if hasattr(one, mark)]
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
            question = question_of(function, owner, owner is not kind, all if marks[0] == INVARIANT else any)
            yield title, marks[0], inspect.getdoc(function) or "", question


def _asking(question: int, mark: str, doc: str) -> Callable[[ActorSystem], bool]:
    def holds(self: ActorSystem) -> bool:
        return self._answer(question, 0)

    def fails(self: ActorSystem) -> bool:
        return not self._answer(question, 0)

    holds.__doc__ = fails.__doc__ = doc
    setattr(holds, NEGATION, fails)
    return put_mark(holds, mark, True)


def _names_leader(kind: type[Actor]) -> bool:
    """Whether the word is anywhere in the files of a class; if they cannot be read, it may be."""
    try:
        modules = {inspect.getmodule(base) for base in kind.__mro__[:-1] if base is not Actor}
        return any(module is None or "leader" in inspect.getsource(module) for module in modules)
    except (OSError, TypeError):
        return True


def _values(of: Any, parameters: Mapping[str, Any]) -> dict[str, Any]:
    """The value of each parameter; raises ``UsageError`` as ``Model`` does."""
    values = parameter_values(of, {name: one for name, one in parameters.items() if name != SIZES})
    for name, value in values.items():
        if hasattr(of.declared_parameters[name], "for_each") and not isinstance(value, tuple):
            values[name] = (value,) * values["n"]
    if values["hangs"]:
        raise UsageError("hangs= needs a model, in which rules say may_hang=True; an actor pauses as a whole: pauses=")
    if (
        values["losses"] == values["duplicates"] == UNLIMITED
        and values["order"] is ANY
        and (values["room"] or values["delays"])
    ):
        raise UsageError("links that lose, duplicate and reorder without bound need neither room= nor delays=")
    return values


def _behavior(of: Any, values: dict[str, Any]) -> Behavior:
    cast = cast_of(of._kind, values)
    for kind in dict.fromkeys(cast.kinds):
        check_predicates(kind)
    return Behavior(cast, [bool(values["crashes"])] * cast.n + [bool(most) for _, most in _parties(cast)])


def _parties(cast: Cast) -> list[tuple[int, int]]:
    """For each party, the number of its declaration and how often these may crash."""
    return [
        (k, number_of(party, "crashes", cast.as_model))
        for k, party in enumerate(cast.parties.values())
        for _ in range(number_of(party, "count", cast.as_model))
    ]


def _bound(root: Any, numbering: Numbering, values: dict[str, Any], given: dict[str, Any], sizes: Any) -> ActorSystem:
    sizes = dict(sizes or {})
    sizes.setdefault("net", _first_capacity(numbering, values))
    cast, kind = numbering.behavior.cast, root._kind
    questions = [(partial(rightful, cast.n), cast.n), *((question, 1) for question in root._asked)]
    tables = Tables(numbering, sizes.get(TABLES.name, FIRST), questions)
    shape = tables.shape
    constants = {
        "tables": tables,
        "values": values,
        "types": _types(tables),
        "initial": [numbering.numbers[local] for local in numbering.initial],
        "size": cast.size,
        "states": shape.states,
        **{name: getattr(tables, name) for name in ("steps", "views", "pairs", "prefixes", "questions", "clock")},
        **{name: tuple(getattr(tables, name)) for name in ("radices", "posts", "folds", "awaited", "watched")},
        "ticking": tuple(timer in shape.timed for timer in range(shape.timers)),
        "waiting": tuple(timer in shape.untimed for timer in range(shape.timers)),
        "has_bound": any(defines(one, "is_within") for one in cast.kinds),
        "is_rightful_alone": is_rightful_alone(kind),
        "has_rightful": defines(kind, "is_rightful"),
        "announces": bool(kind.announces),
        "needs_majority": bool(kind.needs_majority),
        "party_kinds": tuple(k for k, _ in _parties(cast)),
        "party_crashes": tuple(most for _, most in _parties(cast)),
    }
    body = {f"_{name}": value for name, value in constants.items()}
    body |= {name: getattr(root, name) for name in ("__module__", "__doc__", "__qualname__")}
    body["__conclave_output__"] = output_of
    model: ActorSystem = type.__call__(_Binding(root.__name__, (root,), body), **given, **{SIZES: sizes})
    size_of(model, TABLES.name, FIRST)
    vars(model)["rules"] = tuple(filter(None, (_fitted(rule, model) for rule in model.rules)))
    return model


def _first_capacity(numbering: Numbering, values: Mapping[str, Any]) -> int:
    """A guess. Random runs seldom fill a link as far as the worst run does; in a bag, each place is code of its own."""
    longest = numbering.longest_link
    guess = min(longest + (1 if values["order"] is ANY else 4), 16)
    return int(min(guess, values["room"] or guess) + max(values["duplicates"], 0))


def _types(tables: Tables) -> dict[str, NumberedType]:
    numbering, shape, behavior = tables.numbering, tables.shape, tables.behavior
    cast = behavior.cast

    def parts(number: int) -> dict[str, str]:
        return behavior.parts(numbering.states[number])

    def usual(number: int) -> dict[str, str]:
        """Of an actor with many attributes, what it starts with: only the rest is worth telling."""
        first = next(
            (one for one in numbering.states if one.me == numbering.states[number].me and one.is_running), None
        )
        return {} if first is None or len(behavior.parts(first)) <= _FEW else behavior.parts(first)

    def state(number: int) -> str:
        if number >= len(numbering.states):
            return "?"
        told = [f"{name}={value}" for name, value in parts(number).items() if usual(number).get(name) != value]
        if not numbering.states[number].is_running:
            return f"<{' '.join(['not running', *told])}>"
        return f"<{' '.join([*told, '...'] if usual(number) else told)}>"

    def changes(old: int, new: int) -> list[tuple[str, str, str]]:
        before, after = parts(old), parts(new)
        plain = usual(old) if numbering.states[old].is_running != numbering.states[new].is_running else {}
        found = [(name, before.get(name, _UNSET), after.get(name, _UNSET)) for name in before | after]
        return [(name, x, y) for name, x, y in found if x != y and {x, y} != {_UNSET, plain.get(name)}]

    def message(number: int) -> str:
        return message_words(numbering.messages[number].value) if number < len(numbering.messages) else "?"

    def timer(number: int) -> str:
        return message_words(numbering.timers[number]) if number < len(numbering.timers) else "none"

    return {
        **{sort.name: NumberedType(0, max(shape.ways[sort] - 1, 0), str, is_told=False) for sort in Sort},
        "members": NumberedType(0, cast.size - 1, lambda i: str(i) if i < cast.n else cast.names[i]),
        "states": NumberedType(0, shape.states - 1, state, changes),
        "messages": NumberedType(0, shape.messages - 1, message),
        "timers": NumberedType(0, shape.timers - 1, timer),
    }


def _fitted(rule: Rule, model: ActorSystem) -> Rule | None:
    """A rule of ``ActorSystem`` as these actors have it, at the author's line; None if they have no such step."""
    sort, shape = _SORTS.get(rule.name), model._tables.shape
    if sort is None:
        return None if rule.name == "delay" and not model.delays else rule
    timers = {"on_timed": shape.timed, "on_untimed": shape.untimed}
    if not shape.ways[sort] or not timers.get(rule.name, True):
        return None
    if shape.ways[sort] == 1:
        rule = replace(rule, parameters=rule.parameters[:-1])
    if rule.name == ("on_timed" if model._tables.numbering.shape(FIRST).timed else "on_untimed"):
        rule = replace(rule, name="on_timeout")
    if sort is Sort.MESSAGE and not rule.may_never_come:
        rule = replace(rule, timing=Timing.PROMPT)
    if sort >= Sort.CUT_START:
        is_bounded = UNLIMITED not in (model.crashes, *model._party_crashes)
        rule = replace(rule, kind=RuleKind.FAULT, fairness=Fairness.NONE, is_bounded=is_bounded)
    kind = model._tables.behavior.cast.kinds[0]
    name = next((one for one in (f"on_{sort.kind.name.lower()}", "run") if defines(kind, one)), "")
    handler = inspect.unwrap(getattr(kind, name)) if name else None
    if not inspect.isfunction(handler):
        return replace(rule, position=None)
    return replace(rule, position=position_of(handler), handler=handler)


def outcome_of(model: ActorSystem, rule: Rule, step: Step, before: State) -> tuple[Local, Outcome] | None:
    """The state of the actor that takes a step of a run, and what it does; None for a step of the environment."""
    sort = (_SORTS | _OF_FAULTS).get(getattr(rule.function, "__name__", ""))
    if sort is None:
        return None
    given = {one.name: one.value for one in step.arguments}
    model.load(before)
    what = given.get("message", given.get("timer", 0))
    key = model._key(step.arguments[0].value, sort, what, given.get("sender", 0), given.get("way", 0))
    local, outcome = model._tables.outcome(key)
    return None if outcome is None else (local, outcome)


def output_of(model: ActorSystem, rule: Rule, step: Step, before: State, number: int) -> tuple[str, ...]:
    """What an actor chooses, prints and raises in a step; the first one also has what was printed before it."""
    numbering, found = model._tables.numbering, outcome_of(model, rule, step, before)
    early = [
        f"{line} ({numbering.behavior.cast.names[local.me]}, at its start)"
        for local in (numbering.initial if number == 1 else ())
        if local.parent is not None and local.move is not None
        for line in numbering.behavior.step(local.parent, local.move.event).outcomes[0].output
    ]
    return (*early, *(found[1].output if found else ()))
