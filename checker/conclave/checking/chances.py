"""How likely a leader is agreed on, and how soon: a question about one configuration, and its answer."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from decimal import ROUND_FLOOR
from pathlib import Path
from types import FunctionType
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import GaveUp
from conclave.base.deadline import until as until_deadline
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.base.replace_file import replace_file
from conclave.checking.message_bounds import goal_of, messages_of
from conclave.compiler.system import TransitionSystem
from conclave.language.clocks import Clocks
from conclave.language.formula import OR, Atom, atom
from conclave.language.model import Model, Rule
from conclave.language.rules import RuleKind, Timing
from conclave.liveness import lasso
from conclave.liveness.graph import BoolArray
from conclave.liveness.run_graph import RunGraph
from conclave.liveness.step_names import step_names
from conclave.probability.chances import Prospect
from conclave.probability.process import steps_of
from conclave.probability.umb import umb_archive
from conclave.probability.values import Solver
from conclave.runs.chances import LEADER, Average, Chances, Unfinished, rounded
from conclave.runs.progress import Progress
from conclave.runs.replay import replay
from conclave.runs.request import Request
from conclave.runs.trace import Trace

_MAY_MISS = "under some fair scheduler, the goal may never be reached"


_EXAMPLE = 'write counted = {"rounds": "draw(i=0)", "failures": ("crash", "lose")}'


def chances_of(runs: RunGraph, until: str = "", umb: Path | None = None) -> Chances:
    """The answer, over all fair schedulers.

    until: the name of a predicate of the model, or none for an election. umb: a file to write for other tools.

    Raises ``UsageError`` where the question makes no sense, ``ModelMistake`` where what is drawn decides whether a step
    is possible, ``MemoryError`` where there is no room, ``Unfinished`` at a deadline or Ctrl-C.
    """
    request, counters = runs.exploration.request, counters_of(runs)
    solver, known = Solver(_teller(request)), list[tuple[str, str]]()
    prospect, event = _prospect(runs, until, solver)
    if umb is not None:
        replace_file(
            umb, umb_archive(prospect.steps, prospect.initial, prospect.goal, {c.what: c.weights for c in counters})
        )
    working = ""
    try:
        with until_deadline(request.deadline):
            least, most = prospect.probability()
            known += Chances(event, least, most).summary.items()
            ways, averages = prospect if least.low == 1 else prospect.when_certain, []
            for counter in counters:
                if ways is None:
                    break
                working = counter.what
                averages.append(_average(runs, ways, counter, is_certain=ways is prospect))
                known = [*Chances(event, least, most, tuple(averages)).summary.items()]
            working = ""
            if least.low < 1:
                return Chances(event, least, most, tuple(averages), trap=_replayed(runs, prospect.way_into_trap()))
            distribution = prospect.distribution(averages[0], counters[0].weights)
            return Chances(event, least, most, tuple(averages), distribution)
    except (GaveUp, KeyboardInterrupt):
        if working and solver.reached:
            known.append((working, f"at least {rounded(solver.reached, 6, ROUND_FLOOR)}"))
        raise Unfinished(", ".join(f"{what} {value}" for what, value in known)) from None


def _average(runs: RunGraph, ways: Prospect, counter: Counter, is_certain: bool) -> Average:
    """is_certain: whether all fair schedulers get to the goal, and not only those of ``ways``."""
    if not is_certain:
        return replace(ways.average(counter.what, counter.weights, has_most=False)[0], why_no_most=_MAY_MISS)
    delay = why_time_may_pass(runs, ways) if counter.is_time else ""
    average, path = ways.average(counter.what, counter.weights, has_most=not delay)
    if delay:
        return replace(average, why_no_most=delay)
    if path is not None:
        average = replace(average, trace=_replayed(runs, path))
        if not _has_faults(runs.exploration.system):
            average = replace(average, at_random=ways.average_at_random(counter.weights))
    return average


def _teller(request: Request) -> Callable[[str], None]:
    """What shows progress, five times a second at most."""
    last = 0.0

    def tell(doing: str) -> None:
        nonlocal last
        if request.watcher is not None and request.deadline.elapsed > last + 0.2:
            last = request.deadline.elapsed
            request.watcher(Progress(request.title, 0, 0, 0, 0, 0, request.memory, 0, last, doing=doing))

    return tell


def _has_faults(system: TransitionSystem) -> bool:
    return any(system.rules[instance.rule].kind is RuleKind.FAULT for instance in system.instances)


def is_certain(runs: RunGraph) -> bool:
    """Whether a leader is agreed on with probability 1, as far as that can be told."""
    try:
        return not _prospect(runs)[0].traps.any()
    except (UsageError, ModelMistake, ModelFault, MemoryError):
        return False


def _prospect(runs: RunGraph, until: str = "", solver: Solver | None = None) -> tuple[Prospect, str]:
    """The way to what is asked about, and what to call that; raises as ``chances_of`` does."""
    model = runs.exploration.model
    goal = _named(model, until) if until else goal_of(model)
    if goal is None:
        raise UsageError(
            f"{type(model).__name__} is not an election: name the goal with --until NAME, a method of the model"
        )
    runs.evaluate([goal])
    if runs.values(goal).fault >= 0:
        raise ModelFault(f"in some state it cannot be told whether {goal.name}")
    prospect = Prospect(
        steps_of(runs), runs.fairness, runs.graph.initial, runs.values(goal).holds, runs.growing(), solver
    )
    horizon = runs.exploration.system.horizon
    if horizon and prospect.may_take(runs.labels.horizon()[runs.graph.labels]):
        raise UsageError(
            f"a run may come to the horizon ({' and '.join(horizon)}), and probabilities beyond it are not known; "
            "choose larger bounds, or a model without"
        )
    return prospect, goal.name if until else LEADER


def _named(model: Model, name: str) -> Atom:
    """A predicate of a model as a goal."""
    function = getattr(type(model), name, None)
    if not isinstance(function, FunctionType) or function.__code__.co_argcount != 1 or name in model.rule_names:
        raise UsageError(f"--until {name}: {type(model).__name__} has no method {name}(self) that says yes or no")
    return atom(function, name.replace("_", " "))


def _replayed(runs: RunGraph, path: lasso.Path) -> Trace:
    """A run whose steps are given by transitions, as the model's own Python makes it."""
    labels = ((int(runs.graph.labels[transition]), target) for transition, target in path.steps)
    return replay(runs.exploration.model, *runs.run(path.initial, tuple(labels)))


# What is counted on the way to a goal: messages, and the steps that the attribute ``counted`` of a model names.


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
