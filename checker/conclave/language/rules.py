"""The decorators that turn a method into a rule, and the guards ``when`` and ``within``.

A decorator does not wrap its method, whose source the compiler has to read. It checks its arguments and attaches them
as a ``RuleMark``; ``classes/bound_rules.py`` makes a rule of that once the parameters have values. The guards are
ordinary functions that the method calls anywhere in its body: a false ``when`` disables the step, and a false
``within`` cuts it off at the horizon.
"""

import sys
from collections.abc import Callable
from contextvars import ContextVar
from dataclasses import dataclass, field
from enum import Enum
from types import FunctionType
from typing import Any, Literal, overload

from conclave.base.errors import Disabled, Position
from conclave.language.classes.marks import INITIAL, INVARIANT, RULE_MARK, put_mark
from conclave.language.data.domains import Domain, as_domain, finite_domain
from conclave.language.diagnostics.source_positions import mistake_here
from conclave.language.network import Network
from conclave.language.steps import exceed_bound, is_bound_lifted


class Fairness(Enum):
    NONE = "none"
    WEAK = "weak"
    STRONG = "strong"


type _Weak = Literal["weak", "weak per rule", "weak per node", "weak per rule and node"]
type Fair = _Weak | Literal["strong", "strong per rule", "strong per node", "strong per rule and node"] | None


class FairnessGroup(Enum):
    """Which steps share a fairness constraint. A group is enabled, or taken, if one of its steps is."""

    STEP = ""  # each choice of arguments and message separately
    RULE = "rule"
    NODE = "node"  # across all rules with this setting
    RULE_AND_NODE = "rule and node"


class RuleKind(Enum):
    RULE = "rule"
    RECEIVE = "receive"
    FAULT = "fault"


class Pace(Enum):
    """How a step relates to time in a model with timers."""

    LATE = "late"  # can be delayed arbitrarily
    PROMPT = "prompt"  # urgent: time cannot pass while it is enabled
    TICK = "tick"  # advances time


FIRST_NODE = object()
"""Default of ``by=``: the actor is the first parameter that ranges over the nodes."""


@dataclass
class RuleMark:
    """The arguments of a rule decorator, attached to the method."""

    kind: RuleKind
    fairness: Fairness
    parameters: dict[str, Domain[Any]] = field(default_factory=dict)
    network: Any = None
    by: object = FIRST_NODE
    at: Domain[Any] | None = None
    timing: Pace = Pace.LATE
    may_hang: bool = False
    per: FairnessGroup = FairnessGroup.STEP
    is_timeout: bool = False
    is_random: bool = False
    """Whether a timeout has a random duration."""
    after: Any = None
    """The duration of a timeout, as its author wrote it."""
    after_position: Position | None = field(default=None, compare=False, repr=False)
    """The call of ``timeout`` that has given the duration."""


def _parameter_domains(parameters: dict[str, Any]) -> dict[str, Domain[Any]]:
    return {name: finite_domain(spec, f"the parameter {name} of a rule") for name, spec in parameters.items()}


def _fairness_names() -> dict[str | None, tuple[Fairness, FairnessGroup]]:
    """Return the meaning of each value of ``fair=``."""
    names: dict[str | None, tuple[Fairness, FairnessGroup]] = {None: (Fairness.NONE, FairnessGroup.STEP)}
    for kind in (Fairness.WEAK, Fairness.STRONG):
        for per in FairnessGroup:
            name = f"{kind.value} per {per.value}" if per.value else kind.value
            names[name] = (kind, per)
    return names


_FAIRNESS_BY_NAME = _fairness_names()

DEFAULT_FAIRNESS = "__fair__"
"""Class attribute that holds the default fairness set by ``class Mine(Model, fair=...)``."""


def parse_fairness(fair: object, name: str) -> tuple[Fairness, FairnessGroup]:
    """Parse the ``fair=`` argument of a rule or class; raise ``ModelMistake`` if it is invalid."""
    if (fair is None or isinstance(fair, str)) and fair in _FAIRNESS_BY_NAME:
        return _FAIRNESS_BY_NAME[fair]
    groups = 'for a group of steps, "weak per rule", "weak per node" or "weak per rule and node"'
    raise mistake_here(f"fair={fair!r} on {name}", f'write fair="weak", fair="strong" or fair=None; {groups}')


def _timing(prompt: bool, fair: object, name: str) -> Pace:
    if prompt and fair is None:
        raise mistake_here(f"{name} is prompt, but may be put off for ever", "leave out fair=None, or prompt=True")
    return Pace.PROMPT if prompt else Pace.LATE


@overload
def rule[F: Callable[..., Any]](function: F, /) -> F: ...
@overload
def rule[F: Callable[..., Any]](
    *,
    fair: Fair = "weak",
    by: object = FIRST_NODE,
    prompt: bool = False,
    may_hang: bool = False,
    **parameters: Any,
) -> Callable[[F], F]: ...
def rule(
    *bare: Any,
    fair: Fair = "weak",
    by: object = FIRST_NODE,
    prompt: bool = False,
    may_hang: bool = False,
    **parameters: Any,
) -> Any:
    """A step of the algorithm, with one instance for every combination of parameter values.

    fair: with ``"weak"``, an instance that stays enabled is eventually taken; with ``"strong"``, so is one that is
        enabled infinitely often; with None, it can be postponed forever. ``"weak per rule"`` applies to all instances
        as a group, ``"weak per node"`` to a node's steps in all rules with this setting, and ``"weak per rule and
        node"`` to a node's steps in this rule; likewise for ``"strong"``.
    by: the parameter that is the acting node, which must be up. The default is the first that ranges over ``Node``.
        Name it if it ranges over a subset: ``@rule(i=Range(1, n), by="i")``. None means that no node takes the step.
    prompt: the step is urgent. In a model with timers, time does not pass while it is enabled.
    may_hang: the step belongs to the part of a node that can hang while the rest continues; see ``Clocks``.
    parameters: a finite type for each parameter of the method. ``@rule(i=Node)`` has one instance for each node.

    Example, in a model::

        @rule(i=Node, j=Node, fair=None)
        def hand_over(self, i, j):
            when(self.leads[i] and i != j)
            self.leads[i] = False
            self.leads[j] = True
    """
    if bare and (len(bare) > 1 or parameters or not hasattr(bare[0], "__code__")):
        raise mistake_here("@rule takes its parameters by name", "write @rule(i=Node), or @rule(i=Election.Node)")

    if by is not FIRST_NODE and by is not None and by not in list(parameters):
        choices = " or ".join(f'by="{name}"' for name in parameters)
        raise mistake_here(f"by={by!r} names no parameter of the rule", f"write {choices or 'nothing'}, or by=None")

    def decorate[F: Callable[..., Any]](function: F) -> F:
        fairness, per = parse_fairness(fair, function.__name__)
        domains = _parameter_domains(parameters)
        timing = _timing(prompt, fair, function.__name__)
        mark = RuleMark(RuleKind.RULE, fairness, domains, per=per, by=by, timing=timing, may_hang=may_hang)
        return put_mark(function, RULE_MARK, mark)

    return decorate(bare[0]) if bare else decorate


@overload
def fault[F: Callable[..., Any]](function: F, /) -> F: ...
@overload
def fault[F: Callable[..., Any]](**parameters: Any) -> Callable[[F], F]: ...
def fault(*bare: Any, **parameters: Any) -> Any:
    """A fault: a step that may happen but need not; the model bounds how often it happens.

    A parameter with the plural of its name is that bound.

    parameters: as for ``rule``.

    Example, in a model::

        slips = Param(1, "times a leader forgets that it leads")

        @fault(i=Node)
        def slip(self, i):
            when(self.leads[i])
            self.leads[i] = False
    """
    if bare and (len(bare) > 1 or parameters or not hasattr(bare[0], "__code__")):
        raise mistake_here("@fault takes its parameters by name", "write @fault(i=Node)")

    def decorate[F: Callable[..., Any]](function: F) -> F:
        return put_mark(function, RULE_MARK, RuleMark(RuleKind.FAULT, Fairness.NONE, _parameter_domains(parameters)))

    return decorate(bare[0]) if bare else decorate


def receive[F: Callable[..., Any]](
    network: Any,
    *,
    at: Any = None,
    fair: Fair = "weak",
    prompt: bool = False,
    may_hang: bool = False,
    **parameters: Any,
) -> Callable[[F], F]:
    """The step in which a node receives a message: ``def on_message(self, i, sender, message)``.

    There is one instance for each deliverable message: the head of a FIFO link, or any message of an unordered one.

    network: the ``Network`` from which the message comes.
    at: the receivers that use this rule, as in ``at=store``. A rule without ``at`` serves all others.
    fair: with ``"weak"``, a message that stays deliverable eventually arrives, but a link may still lose every message
        first. With ``"strong"``, a message that is deliverable infinitely often arrives infinitely often, however many
        copies are lost.
    prompt: messages are faster than timers. Time does not pass while one is deliverable.
    may_hang: as for ``rule``.
    parameters: further parameters of the method, random or nondeterministic, as for ``rule``.

    Example, in a model::

        net = Network(Node, carries=None)
        follows = Map(Node, Optional(Node))

        @rule(i=Node)
        def take(self, i):
            super().take(i)
            self.net.send(i, (i + 1) % self.n, None)

        @receive(net)
        def on_announcement(self, i, sender, message):
            self.follows[i] = sender
    """
    if isinstance(network, FunctionType):
        raise mistake_here("@receive does not say from which network", "write @receive(net), if net is its name")
    if not isinstance(network, Network):
        description = f"a {type(network).__name__}" if isinstance(network, Domain) else repr(network)
        if type(network) is tuple and len(network) == 1:
            raise mistake_here("@receive is given a tuple", "delete the comma after the declaration of the network")
        raise mistake_here(f"@receive is given {description}, not a network", "write @receive(net), net = Network(...)")

    def decorate(function: F) -> F:
        fairness, per = parse_fairness(fair, function.__name__)
        domains = _parameter_domains(parameters)
        receivers = None if at is None else as_domain(at)
        timing = _timing(prompt, fair, function.__name__)
        mark = RuleMark(
            RuleKind.RECEIVE, fairness, domains, network, per=per, at=receivers, timing=timing, may_hang=may_hang
        )
        return put_mark(function, RULE_MARK, mark)

    return decorate


def when(condition: bool) -> None:
    """The guard of a step: it is disabled if ``condition`` is false, wherever in the body the call is.

    A false guard also cancels earlier errors that execution can continue after: a failed assertion, a number out of
    range, or an exceeded bound. A missing key, a full queue and the like remain model errors.

    condition: what the step waits for.

    Example, in a model::

        @rule(i=Node)
        def step_down(self, i):
            when(self.leads[i])
            self.leads[i] = False
    """
    if not condition:
        raise Disabled


ON_BOUND: ContextVar[Callable[[bool], None]] = ContextVar("on_bound", default=lambda _: None)
"""Gets the condition of each ``within`` that Python executes."""


def within(condition: bool) -> None:
    """A bound of the model: it stops if ``condition`` is false, although the algorithm would continue.

    A state in which a bound cuts off a step is on the *horizon*. It is neither quiescent nor terminal, unless only
    faults are cut off. Errors before the call count; later ones do not.

    condition: whether the step stays within the bound. Write it after the guards.

    Example, in a model::

        beats = Var(int)

        @rule(i=Node)
        def beat(self, i):
            when(self.leads[i])
            within(self.beats < 3)
            self.beats += 1
    """
    ON_BOUND.get()(bool(condition))
    if not condition and not is_bound_lifted(sys._getframe(1).f_lineno):
        exceed_bound()


def invariant[F: Callable[..., Any]](function: F) -> F:
    """A property of the model that must hold in every reachable state: a method that returns a truth value.

    Example, in a model::

        @invariant
        def leaders_are_up(self):
            return all(self.is_alive(i) for i in self.Node if self.leads[i])
    """
    return put_mark(function, INVARIANT, True)


def initial[F: Callable[..., Any]](function: F) -> F:
    """A constraint on initial states: the model starts only in those in which this method returns true.

    Example, in a model::

        votes = Map(Node, bool, initial=Anything)

        @initial
        def somebody_votes(self):
            return any(self.votes.values())
    """
    return put_mark(function, INITIAL, True)
