"""Rules: the decorators that make a method a step, and ``when``, which disables one."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum
from typing import Any, TypeVar, overload

from conclave.base.errors import Disabled
from conclave.language.beyond import go_beyond
from conclave.language.domains import Domain, declared, listed
from conclave.language.marks import INITIAL, INVARIANT, MARK, put_mark
from conclave.language.source_places import mistake_here

F = TypeVar("F", bound=Callable[..., Any])


class Fairness(Enum):
    """What a run owes an instance of a rule."""

    NONE = "none"
    WEAK = "weak"
    STRONG = "strong"


class Per(Enum):
    """Which steps count as one for fairness: it is enabled if one of them is, and taken if one of them is."""

    STEP = ""  # each value of the parameters, and each message, by itself
    RULE = "rule"
    NODE = "node"  # across all rules that say so
    RULE_AND_NODE = "rule and node"


class RuleKind(Enum):
    """Who takes the step: the algorithm, a delivery of the network, or the environment."""

    RULE = "rule"
    RECEIVE = "receive"
    FAULT = "fault"


class Timing(Enum):
    """What a step is to time, in a model that has timers."""

    LATE = "late"  # it may come as late as it likes
    PROMPT = "prompt"  # time does not pass while it is possible
    TICK = "tick"  # it is time that passes


FIRST_NODE = object()
"""The step is that of the first parameter which ranges over the nodes."""


@dataclass
class RuleMark:
    """What a decorator noted on a method."""

    kind: RuleKind
    fairness: Fairness
    parameters: dict[str, Domain[Any]] = field(default_factory=dict)
    network: Any = None
    by: object = FIRST_NODE
    at: Domain[Any] | None = None
    timing: Timing = Timing.LATE
    may_hang: bool = False
    per: Per = Per.STEP


def _declared(parameters: dict[str, Any]) -> dict[str, Domain[Any]]:
    return {name: listed(of, f"the parameter {name} of a rule") for name, of in parameters.items()}


_FAIR: dict[str | None, tuple[Fairness, Per]] = {None: (Fairness.NONE, Per.STEP)} | {
    f"{kind.value} per {per.value}" if per.value else kind.value: (kind, per)
    for kind in (Fairness.WEAK, Fairness.STRONG)
    for per in Per
}

FAIR = "__fair__"
"""Where a class keeps the fairness that takes the place of the default: ``class Mine(Model, fair=...)``."""


def fairness_of(fair: object, name: str) -> tuple[Fairness, Per]:
    """What an argument ``fair=`` of a rule or class says; raises ``ModelMistake`` if it is none."""
    if (fair is None or isinstance(fair, str)) and fair in _FAIR:
        return _FAIR[fair]
    groups = 'for a group of steps, "weak per rule", "weak per node" or "weak per rule and node"'
    raise mistake_here(f"fair={fair!r} on {name}", f'write fair="weak", fair="strong" or fair=None; {groups}')


def _timing(prompt: bool, fair: object, name: str) -> Timing:
    if prompt and fair is None:
        raise mistake_here(f"{name} is prompt, but may be put off for ever", "leave out fair=None, or prompt=True")
    return Timing.PROMPT if prompt else Timing.LATE


@overload
def rule(function: F, /) -> F: ...
@overload
def rule(
    *,
    fair: object = "weak",
    by: object = FIRST_NODE,
    prompt: bool = False,
    may_hang: bool = False,
    **parameters: Any,
) -> Callable[[F], F]: ...
def rule(
    *bare: Any,
    fair: object = "weak",
    by: object = FIRST_NODE,
    prompt: bool = False,
    may_hang: bool = False,
    **parameters: Any,
) -> Any:
    """A step of the algorithm, for every combination of values of its parameters.

    ``@rule(i=Node)``: one instance for each node. Each instance is weakly fair by default (one that stays
    enabled is taken in the end); ``fair="strong"``: one enabled again and again is taken; ``fair=None``:
    it may be put off for ever. ``fair="weak per rule"`` makes all instances one for fairness, ``"weak per node"`` all
    steps of a node in rules that say so, ``"weak per rule and node"`` its steps of this rule; likewise ``"strong"``.

    The step is that of the first parameter which ranges over ``Node``, and a node that is down takes none.
    ``by="i"`` names another one, as a step of a part of the nodes needs it: ``@rule(i=Range(1, n), by="i")``;
    ``by=None``: it is no node's step.

    ``prompt=True``: time does not overtake it. In a model with timers, no time passes while the step is possible.

    ``may_hang=True``: it is a step of the half of a node that may hang while the other half goes on; see ``Clocks``.
    """
    if bare and (len(bare) > 1 or parameters or not hasattr(bare[0], "__code__")):
        raise mistake_here("@rule takes its parameters by name", "write @rule(i=Node)")
    if by is not FIRST_NODE and by is not None and by not in list(parameters):
        known = " or ".join(f'by="{name}"' for name in parameters)
        raise mistake_here(f"by={by!r} names no parameter of the rule", f"write {known or 'nothing'}, or by=None")

    def decorate(function: F) -> F:
        return put_mark(
            function,
            MARK,
            RuleMark(
                RuleKind.RULE,
                fairness_of(fair, function.__name__)[0],
                _declared(parameters),
                per=fairness_of(fair, function.__name__)[1],
                by=by,
                timing=_timing(prompt, fair, function.__name__),
                may_hang=may_hang,
            ),
        )

    return decorate(bare[0]) if bare else decorate


@overload
def fault(function: F, /) -> F: ...
@overload
def fault(**parameters: Any) -> Callable[[F], F]: ...
def fault(*bare: Any, **parameters: Any) -> Any:
    """A fault: a step that may happen but need not; the model bounds how often it happens."""
    if bare and (len(bare) > 1 or parameters or not hasattr(bare[0], "__code__")):
        raise mistake_here("@fault takes its parameters by name", "write @fault(i=Node)")

    def decorate(function: F) -> F:
        return put_mark(
            function,
            MARK,
            RuleMark(RuleKind.FAULT, Fairness.NONE, _declared(parameters)),
        )

    return decorate(bare[0]) if bare else decorate


def receive(
    network: Any,
    *,
    at: Any = None,
    fair: object = "weak",
    prompt: bool = False,
    may_hang: bool = False,
    **parameters: Any,
) -> Callable[[F], F]:
    """The step of a node that takes a message off a link: ``def on_message(self, i, sender, message)``.

    There is one instance for each message that may arrive next: the head of a FIFO link, any message of
    an unordered one. Further parameters may be drawn or chosen as in ``@rule``.

    ``at=store``: what the ``store`` does with a message. One without ``at`` is for all who have none of their own.

    A message that can arrive from some time on does arrive (``fair="weak"``). That says nothing of a link that loses
    every message before it arrives; ``fair="strong"``: a message that is sent again and again, so that it can
    arrive again and again, does arrive again and again, however many are lost.

    ``prompt=True``: messages are faster than timers. No time passes while one can arrive. ``may_hang=True``: as in
    ``rule``.
    """
    from conclave.language.network import Network

    if not isinstance(network, Network):
        given = f"a {type(network).__name__}" if isinstance(network, Domain) else repr(network)
        raise mistake_here(f"@receive is given {given}, not a network", "write @receive(net), net = Network(...)")

    def decorate(function: F) -> F:
        return put_mark(
            function,
            MARK,
            RuleMark(
                RuleKind.RECEIVE,
                fairness_of(fair, function.__name__)[0],
                _declared(parameters),
                network,
                per=fairness_of(fair, function.__name__)[1],
                at=None if at is None else declared(at),
                timing=_timing(prompt, fair, function.__name__),
                may_hang=may_hang,
            ),
        )

    return decorate


def when(condition: bool) -> None:
    """The guard of a step: it is not enabled if ``condition`` is false, wherever in the body it stands.

    What went wrong before does not count then, if Python can go on behind it: an assertion that fails, a number that
    leaves its range, a bound that is passed. A missing key, a full queue and the like are model errors all the same.
    """
    if not condition:
        raise Disabled


def within(condition: bool) -> None:
    """A bound of the model: it stops if ``condition`` is false, although the algorithm would continue.

    Such a state is at the *horizon*. Unless only a fault leads further, it is neither at rest nor stuck. What comes
    behind it refutes nothing; what went wrong before does: ``within(self.ballot[i] < self.ballots)``.
    """
    if not condition:
        go_beyond()


def invariant(function: F) -> F:
    """A property of the model that must hold in every reachable state: a method that returns a truth value."""
    return put_mark(function, INVARIANT, True)


def initial(function: F) -> F:
    """A condition on initial states: of those that the variables allow, the model starts in the ones where it holds."""
    return put_mark(function, INITIAL, True)
