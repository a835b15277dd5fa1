"""Rules with resolved parameter types, built from the decorated methods of a bound model.

A decorator leaves a ``RuleMark`` on its method. ``bound_rules`` checks that mark against the method's signature, and
makes a ``Rule`` of the two, which is what the interpreter, the compiler and the reports know of a step. It settles what
the author may leave unsaid: the acting node, the fairness, and who receives by which rule. Where a wrong guess of the
acting node would remove runs, it raises ``ModelMistake`` instead. The faults of links are rules without a method.
"""

import inspect
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from fractions import Fraction
from functools import partial
from math import prod
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.language.classes.early_reads import reading_variables, reject_read
from conclave.language.classes.marks import mark_value
from conclave.language.data.counters import counters_in
from conclave.language.data.domains import Domain, Uniform, as_domain, is_same_domain
from conclave.language.data.types import EnumType, MapType, OptionalType, Plain, Type, holds_instants
from conclave.language.data.weighted import Weighted
from conclave.language.diagnostics.mistakes import map_all
from conclave.language.diagnostics.remedies import missing_self, typed_parameters
from conclave.language.diagnostics.source_positions import is_environment_file, position_of
from conclave.language.network import Links, Network
from conclave.language.params import UNLIMITED
from conclave.language.party import Parties
from conclave.language.rules import DEFAULT_FAIRNESS, FIRST_NODE, Fairness, FairnessGroup, Pace, RuleKind, RuleMark
from conclave.language.steps import Argument

MAX_INSTANCES = 1_000_000
"""Maximum number of instances of one rule."""

_RECEIVER = 0
"""Index of the target among the arguments of a rule on messages."""


class RuleAction(Enum):
    """The effect of a rule: a method of the model, or a built-in link fault."""

    METHOD = "method"
    LOSE = "lose"
    DUPLICATE = "duplicate"


def after_fault(queue: tuple[Plain, ...], place: int, action: RuleAction) -> tuple[Plain, ...]:
    """Return a queue in which an item is doubled, or else removed."""
    if action is RuleAction.DUPLICATE:
        return queue[: place + 1] + queue[place:]
    return queue[:place] + queue[place + 1 :]


class Expiry(Enum):
    """The ways in which a ``@timeout`` expires. Each is a rule, named by the method and this suffix."""

    ON_TIME = ""
    TOGETHER = "_together"
    EARLY = "_early"
    # A timer whose range begins with 0 could expire in every state. A fair rule would then have to, however often the
    # timer is restarted. So the expiry before the first tick has rules of its own, without fairness.
    AT_ONCE = "_at_once"
    TOGETHER_AT_ONCE = "_together_at_once"

    @property
    def is_tie(self) -> bool:
        return self in (Expiry.TOGETHER, Expiry.TOGETHER_AT_ONCE)

    @property
    def is_instant(self) -> bool:
        return self in (Expiry.AT_ONCE, Expiry.TOGETHER_AT_ONCE)


@dataclass(frozen=True)
class RuleParameter:
    """A rule parameter. Its value is chosen nondeterministically, or at random if ``is_random``."""

    name: str
    type: Type
    is_random: bool
    probabilities: tuple[tuple[Plain, Fraction], ...] = ()
    """The distribution of a random parameter; empty if it is uniform."""

    def values(self) -> Iterable[Plain]:
        return [value for value, _ in self.probabilities] or self.type.values()


@dataclass(frozen=True)
class Rule:
    """A guarded command of a bound model."""

    name: str
    kind: RuleKind
    fairness: Fairness
    parameters: tuple[RuleParameter, ...]
    action: RuleAction = RuleAction.METHOD
    function: Callable[..., Any] | None = None
    network: str | None = None
    message_names: tuple[str, str, str] = ("", "", "")
    """For a rule on messages, the parameter names of the target, the source and the message."""
    actor: int | None = None
    """Index of the argument that is the acting (or faulty) node; None if the step belongs to no node."""
    doc: str = ""
    position: Position | None = None
    receivers: frozenset[Plain] | None = None
    """For a rule on messages, the processes that receive by this rule; None means all."""
    is_delivery_optional: bool = False
    """Whether the rule receives from a monotonic network, on which delivery is never guaranteed."""
    timing: Pace = Pace.LATE
    may_hang: bool = False
    """Whether the step belongs to the part of a node that can hang."""
    first_node: int | None = None
    """Index of the first argument that is a node, which need not be the actor."""
    bound: str | None = None
    """For a fault, the parameter that limits its occurrences in a run."""
    is_bounded: bool = False
    """Whether the rule is a fault with a finite budget."""
    counter: str | None = None
    """The variable that a bounded fault decrements, whether or not its method does so itself."""
    per: FairnessGroup = FairnessGroup.STEP
    handler: Callable[..., Any] | None = None
    """The method of an ``Actor`` or of a version that the rule wraps, which reports show as its source."""
    release: str = ""
    """In an upgrade, the version whose rule it is. A fault that several have is of none."""
    expiry: Expiry | None = None
    """How the rule lets a timeout expire, if it does."""
    delays_timeouts: bool = False
    """Whether timeouts wait while the step is enabled and has an effect."""
    is_clocked_tie: bool = False
    """Whether it is the tie of a random duration. Liveness assumes that these stop, but they are no faults: a timer
    that is due has no other way to expire."""
    at_head: Rule | None = None
    """For the fault of a queued message, the same fault at the head of its link."""
    is_start: bool = False
    """Whether it is the first start of a node, which ``start_within`` adds."""
    ends_suspend: bool = False
    """Whether a host wakes up in it, which ``suspends`` adds."""

    @property
    def method(self) -> str:
        """The name under which the rule is declared."""
        return self.name if self.expiry is None else self.name.removesuffix(self.expiry.value)

    def fairness_group(self, arguments: Sequence[Argument]) -> Hashable | None:
        """Return a key shared by all steps under the same fairness constraint; None if the step has its own."""
        if self.per is FairnessGroup.STEP and self.expiry is None:
            return None
        if self.per is FairnessGroup.STEP:  # a timeout is served whether it expires alone or together
            chosen = zip(self.parameters, arguments, strict=True)
            return self.method, self.fairness, *(given.value for declared, given in chosen if not declared.is_random)

        node = None
        if self.per is not FairnessGroup.RULE and self.actor is not None:
            node = arguments[self.actor].value
        rule_name = "" if self.per is FairnessGroup.NODE else self.method
        return self.per, self.fairness, rule_name, node

    @property
    def subject(self) -> int | None:
        """Index of the argument that is the actor, or else the node that the step affects."""
        return self.first_node if self.actor is None else self.actor

    @property
    def is_fair(self) -> bool:
        """Whether the rule has fairness and is no fault, so that a run may not end while it is enabled."""
        return self.fairness is not Fairness.NONE and self.kind is not RuleKind.FAULT

    @property
    def is_node_step(self) -> bool:
        """Whether a node takes the step, which requires that the node is up."""
        return self.actor is not None and (self.kind is not RuleKind.FAULT or self.expiry is not None)


def bound_rules(
    cls: type,
    names: tuple[str, ...],
    networks: Mapping[str, Links],
    resolve: Callable[[Domain[Any]], Type],
    model: Any,
) -> Iterator[Rule]:
    """Yield the model's own rules, then its link faults. Raise ``ModelMistake`` if a decorator does not fit.

    names: the methods that are rules.
    resolve: maps a declaration to its concrete type.
    """
    nodes = _process_domains(cls) if names else []
    rules = map_all(partial(_method_rule, cls, networks=networks, resolve=resolve, model=model, nodes=nodes), names)
    for rule in rules:
        yield _with_remaining_receivers(rule, rules, networks)
    yield from _link_rules(networks, taken=set(names))


def _with_remaining_receivers(rule: Rule, rules: Sequence[Rule], networks: Mapping[str, Links]) -> Rule:
    """Restrict a receiving rule without ``at=`` to the processes that no other rule of its network names."""
    if rule.network is None or rule.receivers is not None:
        return rule
    claimed = [sibling.receivers or () for sibling in rules if sibling.network == rule.network]
    if not any(claimed):
        return rule
    return replace(rule, receivers=frozenset(networks[rule.network].node).difference(*claimed))


def _link_rules(networks: Mapping[str, Links], taken: set[str]) -> Iterator[Rule]:
    """Yield the faults that lose and duplicate messages, under names that the model has not ``taken``."""
    for name, links in networks.items():
        if links.is_monotonic:
            continue  # Loss and duplication need no steps on a monotonic network.
        for action, budget in ((RuleAction.LOSE, links.losses), (RuleAction.DUPLICATE, links.duplicates)):
            if budget == 0:
                continue
            title = action.value if len(networks) == 1 else f"{action.value}_{name}"
            if title in taken:
                title = f"{action.value}_message_of_{name}"
            yield _link_rule(title, action, name, is_bounded=budget != UNLIMITED)


def tick_rule(tick: Callable[..., Any], taken: tuple[str, ...]) -> Rule:
    """Return the rule that advances time. It has no actor and is strongly fair, even against prompt steps."""
    name = "tick" if "tick" not in taken else "time_passes"
    doc = inspect.getdoc(tick) or ""
    return Rule(name, RuleKind.RULE, Fairness.STRONG, (), function=tick, doc=doc, timing=Pace.TICK)


def _method_rule(
    cls: type,
    name: str,
    networks: Mapping[str, Links],
    resolve: Callable[[Domain[Any]], Type],
    model: Any,
    nodes: list[Domain[Any]],
) -> Rule:
    mark: RuleMark = mark_value(cls, name)
    function = getattr(cls, name)
    pos = position_of(function)
    arguments = _plain_arguments(name, function, mark, pos)

    network = None
    message_names = ("", "", "")
    receivers = None
    if mark.network is not None:
        network = _network_of(cls, mark.network, networks, rule=name, pos=pos)
        message_names = _message_names(name, arguments, pos)
        arguments = arguments[len(message_names) :]
        receivers = _receivers(mark, networks[network], resolve, pos)
    if set(arguments) != set(mark.parameters):
        message = () if network is None else message_names
        raise _signature_mismatch(cls, mark, name, arguments, message=message, pos=pos)

    parameters = []
    for argument in arguments:
        declaration = mark.parameters[argument]
        typ = resolve(declaration)
        _check_parameter_type(name, argument, typ, pos)
        with reading_variables(model, partial(reject_read, f"a probability of {argument}", position=pos)):
            distribution = declaration.probabilities(typ, model) if isinstance(declaration, Weighted) else ()
        parameters.append(RuleParameter(argument, typ, isinstance(declaration, Uniform), distribution))
    _check_instance_count(name, parameters, pos)

    actor: int | None
    if mark.kind is RuleKind.RECEIVE:
        actor = _RECEIVER
    else:
        actor = _actor(cls, name, mark, parameters=parameters, resolve=resolve, pos=pos, nodes=nodes)

    fairness, per = _fairness(cls, mark, function, actor)
    is_delivery_optional = network is not None and networks[network].is_monotonic
    if is_delivery_optional:
        _reject_forced_delivery(name, mark, network, pos)
        fairness = Fairness.NONE

    return Rule(
        name=name,
        kind=mark.kind,
        fairness=fairness,
        parameters=tuple(parameters),
        action=RuleAction.METHOD,
        function=function,
        network=network,
        message_names=message_names,
        actor=actor,
        doc=inspect.getdoc(function) or "",
        position=pos,
        receivers=receivers,
        is_delivery_optional=is_delivery_optional,
        timing=mark.timing,
        may_hang=mark.may_hang,
        first_node=_first_node(nodes, mark, [parameter.name for parameter in parameters]),
        per=per,
    )


def _plain_arguments(name: str, function: Callable[..., Any], mark: RuleMark, pos: Position) -> list[str]:
    """Return the names of a method's arguments after ``self``; raise ``ModelMistake`` unless all are positional."""
    code = function.__code__
    if hasattr(function, "__wrapped__"):
        raise ModelMistake(f"{name} has a decorator that changes it", "keep to the decorators of the language", pos)

    is_variadic = code.co_flags & (inspect.CO_VARARGS | inspect.CO_VARKEYWORDS)
    if code.co_argcount == 0 or code.co_kwonlyargcount or is_variadic:
        problem = f"{name} is no method with plain parameters"
        raise ModelMistake(problem, f"write def {name}({', '.join(['self', *mark.parameters])}): ...", pos)

    names = code.co_varnames[: code.co_argcount]
    implicit = 0 if mark.network is None else 3  # the target, the source and the message
    if "self" not in names and len(names) >= implicit and set(names[implicit:]) == set(mark.parameters):
        raise missing_self(name, names, pos)
    return list(names[1:])


def _message_names(name: str, arguments: list[str], pos: Position) -> tuple[str, str, str]:
    """Return what a receiving method calls the target, the source and the message."""
    if len(arguments) < 3:
        problem = f"{name} takes ({', '.join(['self', *arguments])}), too little for a @receive"
        remedy = f"take the node, the sender and the message: def {name}(self, i, sender, message)"
        raise ModelMistake(problem, remedy, pos)

    # The three are passed by position, so only their names can reveal that the author expects another order.
    target, source, message = arguments[:3]
    if "sender" in (target, message) or "message" in (target, source):
        takes = f"self, {target}, {source}, {message}"
        problem = f"{name} takes ({takes}), but is given the receiver first, then the sender"
        raise ModelMistake(problem, f"write def {name}(self, i, sender, message)", pos)
    return target, source, message


def _check_parameter_type(rule: str, parameter: str, typ: Type, pos: Position) -> None:
    if typ.holds_queue:
        remedy = "let it range over simple values, and look for the queue in the state"
        raise ModelMistake(f"parameter {parameter} of {rule}: {typ} holds a Fifo", remedy, pos)
    if counters_in(typ):
        remedy = "choose a node, and take its number"
        raise ModelMistake(f"parameter {parameter} of {rule} is an unbounded counter", remedy, pos)


def _check_instance_count(rule: str, parameters: Sequence[RuleParameter], pos: Position) -> None:
    count = prod(parameter.type.size for parameter in parameters)
    if count <= MAX_INSTANCES:
        return

    if is_environment_file(pos.file):
        raise ModelMistake(f"the fault {rule} can happen in {count} ways, too many to check", "choose a smaller n")

    if any(holds_instants(parameter.type) for parameter in parameters):
        raise ModelMistake(f"{rule} cannot choose an Instant", "choose a duration, and add it to self.now(i)", pos)

    remedy = "give its parameters smaller types"
    if any(isinstance(parameter.type, MapType) for parameter in parameters):
        remedy += ", or choose for one key at a time, in a rule of its own"
    problem = f"{rule} has {count} instances for each state; at most {MAX_INSTANCES} are possible"
    raise ModelMistake(problem, remedy, pos)


def _reject_forced_delivery(name: str, mark: RuleMark, network: str | None, pos: Position) -> None:
    """Raise ``ModelMistake`` if a rule that receives from a monotonic network is strongly fair or urgent."""
    if mark.fairness is Fairness.STRONG:
        raise ModelMistake(
            f'{name} is fair="strong", but {network} loses, duplicates and reorders messages without bound: '
            "how often one is sent is not known there",
            "leave fair= away, or give duplicates= a number",
            pos,
        )
    if mark.timing is Pace.PROMPT:
        raise ModelMistake(
            f"{name} is prompt, but {network} loses, duplicates and reorders messages without bound: "
            "each may arrive again at any later time",
            "leave prompt=True away, or give duplicates= a number",
            pos,
        )


def _fairness(
    cls: type, mark: RuleMark, function: Callable[..., Any], actor: int | None
) -> tuple[Fairness, FairnessGroup]:
    """Return the rule's fairness, or else the default of its class. Environment rules ignore that default."""
    per_node = (FairnessGroup.NODE, FairnessGroup.RULE_AND_NODE)
    stated = mark.fairness, mark.per
    if mark.per in per_node and actor is None:
        problem = f"{function.__name__} is fair per {mark.per.value}, but is no node's step"
        remedy = f'name the node with by="i", or write fair="{mark.fairness.value} per rule"'
        raise ModelMistake(problem, remedy, position_of(function))

    is_default = stated == (Fairness.WEAK, FairnessGroup.STEP) and not mark.is_timeout
    if not is_default or function.__module__.startswith("conclave.language."):
        return stated

    fairness, per = getattr(cls, DEFAULT_FAIRNESS, stated)
    if fairness is Fairness.NONE and mark.timing is Pace.PROMPT:
        return stated
    if per in per_node and actor is None:
        return fairness, FairnessGroup.RULE
    return fairness, per


def _receivers(
    mark: RuleMark, links: Links, resolve: Callable[[Domain[Any]], Type], pos: Position
) -> frozenset[Plain] | None:
    """Return the processes that ``at=`` restricts a receiving rule to, or None without ``at=``."""
    if mark.at is None:
        return None
    typ = resolve(mark.at)
    receivers = frozenset(typ) if typ.is_scalar else frozenset()
    if not receivers or not receivers <= frozenset(links.node):
        raise ModelMistake(f"at={typ} is not connected to the network", "name one of the types that it connects", pos)
    return receivers


def _actor(
    cls: type,
    name: str,
    mark: RuleMark,
    parameters: list[RuleParameter],
    resolve: Callable[[Domain[Any]], Type],
    pos: Position,
    nodes: list[Domain[Any]],
) -> int | None:
    """Return the index of the acting node's parameter; raise ``ModelMistake`` if it matters and is ambiguous."""
    names = [parameter.name for parameter in parameters]
    if mark.by is not FIRST_NODE:
        return None if mark.by is None else names.index(str(mark.by))

    # A node that is down takes no steps, so in a model with crashes a wrong guess would remove runs.
    first = _first_node(nodes, mark, names)
    if mark.kind is RuleKind.RULE and hasattr(cls, "is_alive"):
        kinds = [_type_family(resolve(node)) for node in nodes]
        for parameter in parameters[:first]:
            may_be_node = not kinds or _type_family(parameter.type) in kinds
            is_drawn_by_node = parameter.is_random and first is not None
            if may_be_node and not is_drawn_by_node:
                declared = ", ".join(f"{p}=..." for p in names)
                raise ModelMistake(
                    f"{name} does not say whose step it is: {parameter.name} may be a node, which takes no steps "
                    "while it is down, or something else",
                    f'write @rule({declared}, by="{parameter.name}"), or by=None if it is no node\'s step',
                    pos,
                )
    return first


def _first_node(nodes: list[Domain[Any]], mark: RuleMark, names: list[str]) -> int | None:
    domains = (mark.parameters[name] for name in names)
    return next((k for k, domain in enumerate(domains) if any(is_same_domain(domain, node) for node in nodes)), None)


def _process_domains(cls: type) -> list[Domain[Any]]:
    """Return the domains whose members can take steps: ``Node``, the parties, and the endpoints of networks."""
    domains = []
    for base in cls.__mro__:
        domains += [as_domain(value) for name, value in vars(base).items() if name == "Node"]
        domains += [value for value in vars(base).values() if isinstance(value, Parties)]
        domains += [end for value in vars(base).values() if isinstance(value, Network) for end in value.ends]
    return domains


def _type_family(typ: Type) -> object:
    """Return a key that is equal for two types if their values may overlap."""
    typ = typ.element_type if isinstance(typ, OptionalType) else typ
    return typ if isinstance(typ, EnumType) else type(typ)


def _signature_mismatch(
    cls: type, mark: RuleMark, name: str, arguments: list[str], message: tuple[str, ...], pos: Position
) -> ModelMistake:
    start = "net" if mark.network is not None else ""
    declared = ", ".join(part for part in (start, *typed_parameters(cls, arguments)) if part)
    extra = [p for p in mark.parameters if p not in arguments]
    missing = [a for a in arguments if a not in mark.parameters]

    problems = []
    if missing:
        problems.append(f"its decorator gives no type for {', '.join(missing)}")
    if extra:
        problems.append(f"its decorator declares {', '.join(extra)}, which it does not take")

    takes = ", ".join(["self", *message, *arguments])
    word = "timeout" if mark.is_timeout else mark.kind.value
    decorator = f"@{word}({declared})" if declared else f"@{word}"
    remedy = f"declare each parameter once: {decorator}"
    if not missing:
        remedy = f"write def {name}({', '.join([takes, *extra])}), or {remedy}"
    return ModelMistake(f"{name} takes ({takes}), but {' and '.join(problems)}", remedy, pos)


def _network_of(cls: type, declared: Network[Any, Any], networks: Mapping[str, Links], rule: str, pos: Position) -> str:
    """Return the variable that ``@receive(net)`` refers to, even if a subclass redeclares ``net``."""
    for base in cls.__mro__:
        for name, value in vars(base).items():
            if value is declared and name in networks:
                return name
    problem = f"{rule} receives from a network that is no variable of the model"
    raise ModelMistake(problem, "declare net = Network(...) in the class and write @receive(net)", pos)


def _link_rule(title: str, action: RuleAction, network: str, *, is_bounded: bool) -> Rule:
    doc = f"The network loses a message of {network}."
    if action is RuleAction.DUPLICATE:
        doc = f"The network delivers a message of {network} once more."

    return Rule(
        name=title,
        kind=RuleKind.FAULT,
        fairness=Fairness.NONE,
        parameters=(),
        action=action,
        network=network,
        message_names=("target", "source", "message"),
        actor=_RECEIVER,
        doc=doc,
        is_bounded=is_bounded,
    )
