"""The rules of a model whose parameters are known."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from fractions import Fraction
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.language.counters import counters_in
from conclave.language.domains import Domain, Uniform, declared, is_same
from conclave.language.marks import mark_of
from conclave.language.network import Links, Network
from conclave.language.params import UNLIMITED
from conclave.language.party import Parties
from conclave.language.rules import FAIR, FIRST_NODE, Fairness, Per, RuleKind, RuleMark, Timing
from conclave.language.source_places import position_of
from conclave.language.steps import Argument
from conclave.language.types import EnumType, MapType, OptionalType, Plain, Type
from conclave.language.weighted import Weighted

MOST_INSTANCES = 1_000_000
"""The most instances of one rule."""


class Action(Enum):
    """What a rule executes: a method of the model, or something that links do by themselves."""

    METHOD = "method"
    LOSE = "lose"
    DUPLICATE = "duplicate"


@dataclass(frozen=True)
class RuleParameter:
    """A parameter of a rule, its type, and whether its value is drawn."""

    name: str
    type: Type
    drawn: bool
    probabilities: tuple[tuple[Plain, Fraction], ...] = ()
    """The values that may be drawn, if they are not all of the type and as likely."""

    def values(self) -> Iterable[Plain]:
        """The values with which the rule has an instance."""
        return [value for value, _ in self.probabilities] or self.type.values()


@dataclass(frozen=True)
class Rule:
    """A rule of a model whose parameters are known."""

    name: str
    kind: RuleKind
    fairness: Fairness
    parameters: tuple[RuleParameter, ...]
    action: Action
    function: Callable[..., Any] | None
    network: str | None
    message_names: tuple[str, str, str]
    """For a rule on messages: what the target, the source and the message are called."""
    actor: int | None
    """Which argument of a step is the node that takes it, or that a fault strikes; None if it is no node's step."""
    doc: str
    position: Position | None
    receivers: frozenset[Plain] | None = None
    """For a rule on messages: who takes them; None: everybody."""
    may_never_come: bool = False
    """Whether the step takes a message off a network that forgets nothing: then nobody may count on it."""
    timing: Timing = Timing.LATE
    may_hang: bool = False
    """Whether it is a step of the half of a node that may hang."""
    named: int | None = None
    """Which argument is the first that is a node, whose step it need not be."""
    bound: str | None = None
    """For a fault: the parameter that says how often it may happen in a run."""
    is_bounded: bool = False
    """Whether it is a fault that happens only so many times in a run."""
    counter: str | None = None
    """The variable that such a fault lowers, whether or not its method does so itself."""
    per: Per = Per.STEP
    handler: Callable[..., Any] | None = None
    """The method of an ``Actor`` that the rule stands for: what reports show as its source."""

    def group(self, arguments: Sequence[Argument]) -> Hashable | None:
        """What a step has in common with those that are one with it for fairness; None if it stands alone."""
        if self.per is Per.STEP:
            return None
        node = None if self.per is Per.RULE or self.actor is None else arguments[self.actor].value
        return self.per, self.fairness, "" if self.per is Per.NODE else self.name, node

    @property
    def about(self) -> int | None:
        """Which argument is the node that a step is about: its actor, or the one that something is done to."""
        return self.named if self.actor is None else self.actor

    @property
    def is_fair(self) -> bool:
        """Whether the rule has fairness and is no fault, so that a run may not end while it is enabled."""
        return self.fairness is not Fairness.NONE and self.kind is not RuleKind.FAULT

    @property
    def acts(self) -> bool:
        """Whether a node takes the step, which it does only while it is up."""
        return self.actor is not None and self.kind is not RuleKind.FAULT


def bound_rules(
    cls: type,
    names: tuple[str, ...],
    networks: Mapping[str, Links],
    resolve: Callable[[Domain[Any]], Type],
    model: Any,
) -> Iterator[Rule]:
    """The rules of a model class, in order; first its own, then those of its links.

    ``names`` are the methods that are rules, ``resolve`` makes a declared type concrete. Raises ``ModelMistake`` where
    a rule and its decorator do not fit.
    """
    nodes = _nodes(cls) if names else []
    found = [_method_rule(cls, name, networks, resolve, model, nodes) for name in names]
    for rule in found:
        if rule.network is not None and rule.receivers is None:
            others = [other.receivers or () for other in found if other.network == rule.network]
            if any(others):
                yield replace(rule, receivers=frozenset(networks[rule.network].node).difference(*others))
                continue
        yield rule
    taken = set(names)
    for name, links in networks.items():
        if links.forgets_nothing:
            continue  # that a message never arrives, or again, takes no step
        for action, most in ((Action.LOSE, links.losses), (Action.DUPLICATE, links.duplicates)):
            if most != 0:
                plain = action.value if len(networks) == 1 else f"{action.value}_{name}"
                title = plain if plain not in taken else f"{action.value}_message_of_{name}"
                yield _link_rule(title, action, name, is_bounded=most != UNLIMITED)


def rule_of_time(tick: Callable[..., Any], taken: tuple[str, ...]) -> Rule:
    """The step by which time passes; it is nobody's. No loop puts it off, also not one of prompt steps."""
    name, doc = "tick" if "tick" not in taken else "time_passes", inspect.getdoc(tick) or ""
    names = ("", "", "")
    return Rule(
        name, RuleKind.RULE, Fairness.STRONG, (), Action.METHOD, tick, None, names, None, doc, None, timing=Timing.TICK
    )


def _method_rule(
    cls: type,
    name: str,
    networks: Mapping[str, Links],
    resolve: Callable[[Domain[Any]], Type],
    model: Any,
    nodes: list[Domain[Any]],
) -> Rule:
    found = mark_of(cls, name)
    assert found is not None
    mark: RuleMark = found[1]
    function = getattr(cls, name)
    place = position_of(function)
    code = function.__code__
    arguments = list(code.co_varnames[: code.co_argcount])[1:]
    if hasattr(function, "__wrapped__"):
        raise ModelMistake(f"{name} has a decorator that changes it", "keep to the decorators of the language", place)
    if code.co_argcount == 0 or code.co_kwonlyargcount or code.co_flags & (inspect.CO_VARARGS | inspect.CO_VARKEYWORDS):
        raise ModelMistake(
            f"{name} is no method with plain parameters",
            f"write def {name}(self{''.join(f', {p}' for p in mark.parameters)}): ...",
            place,
        )
    network, names, receivers = None, ("", "", ""), None
    if mark.network is not None:
        network = _network_of(cls, mark.network, networks, name, place)
        if len(arguments) < 3:
            raise ModelMistake(
                f"{name} takes ({', '.join(['self', *arguments])}), too little for a @receive",
                f"take the node, the sender and the message: def {name}(self, i, sender, message)",
                place,
            )
        names = (arguments[0], arguments[1], arguments[2])
        if "sender" in (names[0], names[2]) or "message" in names[:2]:
            raise ModelMistake(
                f"{name} takes ({', '.join(['self', *names])}), but is given the receiver first, then the sender",
                f"write def {name}(self, i, sender, message)",
                place,
            )
        arguments = arguments[3:]
        receivers = _receivers(mark, networks[network], resolve, place)
    if set(arguments) != set(mark.parameters):
        raise _unfit(mark, name, arguments, names if mark.network is not None else (), place)
    parameters = []
    for argument in arguments:
        declaration = mark.parameters[argument]
        of = resolve(declaration)
        if of.holds_queue:
            remedy = "let it range over simple values, and look for the queue in the state"
            raise ModelMistake(f"parameter {argument} of {name}: {of} holds a Fifo", remedy, place)
        if counters_in(of):
            remedy = "choose a node, and take its number"
            raise ModelMistake(f"parameter {argument} of {name} is an unbounded counter", remedy, place)
        drawn = declaration.probabilities(of, model) if isinstance(declaration, Weighted) else ()
        parameters.append(RuleParameter(argument, of, isinstance(declaration, Uniform), drawn))
    count = 1
    for parameter in parameters:
        count *= parameter.type.size
    if count > MOST_INSTANCES:
        has_map = any(isinstance(parameter.type, MapType) for parameter in parameters)
        raise ModelMistake(
            f"{name} has {count} instances for each state; at most {MOST_INSTANCES} are possible",
            "give its parameters smaller types"
            + (", or choose for one key at a time, in a rule of its own" if has_map else ""),
            place,
        )
    actor = 0 if mark.kind is RuleKind.RECEIVE else _actor(cls, name, mark, parameters, resolve, place, nodes)
    may_never_come = network is not None and networks[network].forgets_nothing
    fairness, per = _fairness(cls, mark, function, actor)
    if may_never_come and mark.fairness is Fairness.STRONG:
        raise ModelMistake(
            f'{name} is fair="strong", but {network} loses, duplicates and reorders messages without bound: '
            "how often one is sent is not known there",
            "leave fair= away, or give duplicates= a number",
            place,
        )
    if may_never_come and mark.timing is Timing.PROMPT:
        raise ModelMistake(
            f"{name} is prompt, but {network} loses, duplicates and reorders messages without bound: "
            "each may arrive again at any later time",
            "leave prompt=True away, or give duplicates= a number",
            place,
        )
    return Rule(
        name,
        mark.kind,
        Fairness.NONE if may_never_come else fairness,
        tuple(parameters),
        Action.METHOD,
        function,
        network,
        names,
        actor,
        inspect.getdoc(function) or "",
        place,
        receivers,
        may_never_come,
        mark.timing,
        mark.may_hang,
        _first_node(nodes, mark, [p.name for p in parameters]),
        per=per,
    )


def _fairness(cls: type, mark: RuleMark, function: Callable[..., Any], actor: int | None) -> tuple[Fairness, Per]:
    """What a rule says of fairness, or its class in place of the default. The environment keeps its own."""
    of_nodes = (Per.NODE, Per.RULE_AND_NODE)
    said = mark.fairness, mark.per
    if mark.per in of_nodes and actor is None:
        raise ModelMistake(
            f"{function.__name__} is fair per {mark.per.value}, but is no node's step",
            f'name the node with by="i", or write fair="{mark.fairness.value} per rule"',
            position_of(function),
        )
    if said != (Fairness.WEAK, Per.STEP) or function.__module__.startswith("conclave.language."):
        return said
    fairness, per = getattr(cls, FAIR, said)
    if fairness is Fairness.NONE and mark.timing is Timing.PROMPT:
        return said
    return fairness, Per.RULE if per in of_nodes and actor is None else per


def _receivers(
    mark: RuleMark, links: Links, resolve: Callable[[Domain[Any]], Type], place: Position
) -> frozenset[Plain] | None:
    """Who takes messages by a rule that says so."""
    if mark.at is None:
        return None
    of = resolve(mark.at)
    found = frozenset(of) if of.is_scalar else frozenset()
    if not found or not found <= frozenset(links.node):
        raise ModelMistake(f"at={of} is not connected to the network", "name one of the types that it connects", place)
    return found


def _actor(
    cls: type,
    name: str,
    mark: RuleMark,
    parameters: list[RuleParameter],
    resolve: Callable[[Domain[Any]], Type],
    place: Position,
    nodes: list[Domain[Any]],
) -> int | None:
    """Which parameter is the node whose step it is. Raises ``ModelMistake`` where that matters and cannot be told."""
    names = [parameter.name for parameter in parameters]
    if mark.by is not FIRST_NODE:
        return None if mark.by is None else names.index(str(mark.by))
    found = _first_node(nodes, mark, names)
    if mark.kind is RuleKind.RULE and hasattr(cls, "is_alive"):
        kinds = [_kind(resolve(node)) for node in nodes]
        for parameter in parameters[:found]:
            if (not kinds or _kind(parameter.type) in kinds) and not (parameter.drawn and found is not None):
                declared = ", ".join(f"{p}=..." for p in names)
                raise ModelMistake(
                    f"{name} does not say whose step it is: {parameter.name} may be a node, which takes no steps "
                    "while it is down, or something else",
                    f'write @rule({declared}, by="{parameter.name}"), or by=None if it is no node\'s step',
                    place,
                )
    return found


def _first_node(nodes: list[Domain[Any]], mark: RuleMark, names: list[str]) -> int | None:
    """Which parameter is the first that ranges over those who may take a step."""
    return next((k for k, p in enumerate(names) if any(is_same(mark.parameters[p], node) for node in nodes)), None)


def _nodes(cls: type) -> list[Domain[Any]]:
    """Who may take a step: ``Node``, the parties, and the ends of networks."""
    found = []
    for base in cls.__mro__:
        found += [declared(value) for name, value in vars(base).items() if name == "Node"]
        found += [value for value in vars(base).values() if isinstance(value, Parties)]
        found += [of for value in vars(base).values() if isinstance(value, Network) for of in value.ends]
    return found


def _kind(of: Type) -> object:
    """What values of two types must have in common so that some may be the same: an enum, or being numbers."""
    of = of.of if isinstance(of, OptionalType) else of
    return of if isinstance(of, EnumType) else type(of)


def _unfit(mark: RuleMark, name: str, arguments: list[str], message: tuple[str, ...], place: Position) -> ModelMistake:
    """The decorator and the method name different parameters."""
    start = "net" if mark.network is not None else ""
    declared = ", ".join(part for part in (start, *(f"{p}=..." for p in arguments)) if part)
    extra = [p for p in mark.parameters if p not in arguments]
    lacking = [a for a in arguments if a not in mark.parameters]
    wrong = []
    if lacking:
        wrong.append(f"its decorator gives no type for {', '.join(lacking)}")
    if extra:
        wrong.append(f"its decorator declares {', '.join(extra)}, which it does not take")
    takes = ", ".join(["self", *message, *arguments])
    return ModelMistake(
        f"{name} takes ({takes}), but {' and '.join(wrong)}",
        f"declare each parameter once: @{mark.kind.value}{f'({declared})' if declared else ''}",
        place,
    )


def _network_of(
    cls: type, declared: Network[Any, Any], networks: Mapping[str, Links], rule: str, place: Position
) -> str:
    """The variable that a ``@receive(net)`` means: also where a subclass declares ``net`` anew."""
    for base in cls.__mro__:
        for name, value in vars(base).items():
            if value is declared and name in networks:
                return name
    raise ModelMistake(
        f"{rule} receives from a network that is no variable of the model",
        "declare net = Network(...) in the class and write @receive(net)",
        place,
    )


def _link_rule(title: str, action: Action, network: str, *, is_bounded: bool) -> Rule:
    """What the links of a network do by themselves."""
    doc = f"The network loses a message of {network}."
    if action is Action.DUPLICATE:
        doc = f"The network delivers a message of {network} once more."
    names = ("target", "source", "message")
    return Rule(
        title, RuleKind.FAULT, Fairness.NONE, (), action, None, network, names, 0, doc, None, is_bounded=is_bounded
    )
