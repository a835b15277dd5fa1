"""What is counted on the way to a goal: the steps that a model's ``counted`` names, and messages."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.errors import ModelMistake, UsageError
from conclave.checking.message_bounds import messages_of
from conclave.language.clocks import Clocks
from conclave.language.formula import OR
from conclave.language.model import Rule
from conclave.language.rules import RuleKind, Timing
from conclave.liveness.graph import BoolArray
from conclave.liveness.run_graph import RunGraph
from conclave.liveness.step_names import step_names
from conclave.probability.chances import Prospect

_EXAMPLE = 'write counted = {"rounds": "draw(i=0)", "failures": ("crash", "lose")}'


@dataclass(frozen=True)
class Counter:
    """weights: for each transition, how much of it. is_time: whether it counts the ticks of true time."""

    what: str
    weights: NDArray[Any]
    is_time: bool = False


def counters_of(runs: RunGraph) -> list[Counter]:
    """All that is counted; steps, if nothing else is. Raises ``ModelMistake`` where ``counted`` makes no sense."""
    model = runs.exploration.model
    if not isinstance(model.counted, Mapping):
        raise ModelMistake(f"counted of {type(model).__name__} is {model.counted!r}, not a dict", _EXAMPLE)
    found = [_counter(runs, what, steps) for what, steps in model.counted.items()]
    if model.networks and "messages" not in model.counted:
        found.append(Counter("messages", messages_of(runs)))
    return found or [Counter("steps", np.ones(runs.graph.transitions, np.uint8))]


def _counter(runs: RunGraph, what: Any, steps: Any) -> Counter:
    model, names = runs.exploration.model, [steps] if isinstance(steps, str) else steps
    is_listed = isinstance(names, tuple | list | set | frozenset) and all(isinstance(name, str) for name in names)
    if not isinstance(what, str) or not is_listed or not names:
        raise ModelMistake(f"counted of {type(model).__name__} has {what!r}: {steps!r}, which names no steps", _EXAMPLE)
    text = OR.join(sorted(names))
    try:
        named = {name.rule for name in step_names(model, text)}
    except UsageError as problem:
        raise ModelMistake(f"counted of {type(model).__name__}, {what!r}: {problem}", _EXAMPLE) from None
    is_time = any(rule.name in named and _is_tick(rule) for rule in model.rules)
    if is_time:  # true time passes, too, when some clocks miss the tick
        text = OR.join([text, *(rule.name for rule in model.rules if rule.function is Clocks.miss_tick)])
    return Counter(what, runs.named(text)[runs.graph.labels], is_time)


def _is_tick(rule: Rule) -> bool:
    return rule.timing is Timing.TICK and rule.kind is not RuleKind.FAULT


def why_time_may_pass(runs: RunGraph, ways: Prospect) -> str:
    """Why any time may pass on the way to a goal, if it may; empty otherwise.

    If no timer runs, time passes without a step, unless a prompt one holds it back. If timers are started again and
    again, ticks go round in a loop.
    """
    rules = runs.exploration.model.rules
    ticks = _where(runs, [rule for rule in rules if _is_tick(rule)])
    unseen = ways.before & ~ticks & ~_where(runs, [rule for rule in rules if rule.timing is Timing.PROMPT])
    tick = OR.join(rule.name for rule in rules if _is_tick(rule))
    waiting = unseen | (ways.looping(runs.named(tick)[runs.graph.labels]) & ticks)
    slow = [rule for rule in rules if rule.kind is not RuleKind.FAULT and not _is_tick(rule)]
    names = [rule.name for rule in slow if (waiting & _where(runs, [rule])).any()] if waiting.any() else []
    if not names:
        return "time may pass while no timer runs" if unseen.any() else ""
    return f"{' and '.join(names)} {'is' if len(names) == 1 else 'are'} not prompt, and may take any time"


def _where(runs: RunGraph, rules: list[Rule]) -> BoolArray:
    """The states in which one of some rules is enabled."""
    graph = runs.graph
    if not rules:
        return np.zeros(graph.states, np.bool_)
    seen = np.concatenate([[0], np.cumsum(runs.named(OR.join(rule.name for rule in rules))[graph.labels])])
    return np.asarray(np.diff(seen[graph.offsets]) > 0)
