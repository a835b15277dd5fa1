"""Probabilistic model checking of one configuration: the probability and the expected cost of reaching a goal.

``compute_chances`` reads the state graph as a Markov decision process, in which the scheduler chooses the step and
chance its outcome. It turns the goal and the model's ``counted`` costs into a query for ``engines/probability/``,
which finds the minimum and the maximum over all fair schedulers. If a scheduler can miss the goal, the result has a
replayed run into such a trap. A query in which a run may reach the horizon is refused, since the probabilities beyond
it are unknown.

``almost_sure_notes`` tells the reader of a lasso with random choices what still holds with probability 1.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import ROUND_FLOOR
from pathlib import Path
from types import FunctionType
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import REPORT_SECONDS, GaveUp, interruptible
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.base.outputs import FileKind, try_output
from conclave.checking.answers.temporal import starving_run, valuation_of
from conclave.checking.quantitative.message_bounds import election_goal, goal_states, message_weights
from conclave.engines.liveness.graph import lasso
from conclave.engines.liveness.graph.csr import BoolArray
from conclave.engines.liveness.graph.labels import is_tick
from conclave.engines.liveness.graph.step_names import parse_step_names
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.probability.almost_sure import TrapSearch
from conclave.engines.probability.mdp import build_mdp
from conclave.engines.probability.queries import ReachabilityQuery
from conclave.engines.probability.umb import umb_archive
from conclave.engines.probability.values import MdpSolver
from conclave.engines.search.search import NoConcreteRun
from conclave.language.election import Election
from conclave.language.faults.clocks import Clocks
from conclave.language.formulas.formula import OR, Atom, Formula, atom
from conclave.language.model import Model, Rule
from conclave.language.properties import TemporalProperty
from conclave.language.rules import RuleKind
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.election_properties import MAY_BE_ALMOST_SURE
from conclave.semantics.results.limits import describe_bounds
from conclave.semantics.results.notes import AlmostSureNote
from conclave.semantics.results.probabilistic_results import DEFAULT_GOAL, Average, Chances, Unfinished, format_rounded
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.starved_timeouts import describe_starvation
from conclave.semantics.traces.trace import Trace
from conclave.semantics.transitions.system import LabeledSystem
from conclave.specs.election import elected

_AGREED_ALMOST_SURELY = AlmostSureNote(
    "under every fair scheduler, a leader is agreed on with probability 1; conclave chance shows how soon",
    "a leader is agreed on with probability 1",
)
_MAY_MISS = "under some fair scheduler, the goal may never be reached"
_EXAMPLE = 'write counted = {"rounds": "draw(i=0)", "failures": ("crash", "lose")}'


def compute_chances(runs: RunGraph, until: str = "", umb: Path | None = None) -> Chances:
    """Compute minimum and maximum probabilities and expected costs over all fair schedulers.

    until: name of the model's predicate that is the goal, or "" for agreement on a leader.
    umb: file to which the MDP is exported for other tools.

    Raise ``UsageError`` for an invalid query, ``ModelMistake`` if a guard depends on a random choice, ``MemoryError``
    if memory runs out, and ``Unfinished`` at the deadline or on Ctrl-C.
    """
    request = runs.exploration.request
    rewards = reward_structures(runs)
    solver = MdpSolver(_progress_reporter(request))
    partial_results = list[tuple[str, str]]()
    query, event = _reachability_problem(runs, until, solver)
    may_miss_in_time = timing_of(runs.exploration.model).has_durations and query.traps.any()
    if may_miss_in_time and (standstill := describe_starvation(starving_run(runs))):
        raise UsageError(standstill)
    if umb is not None:
        archive = umb_archive(query.mdp, query.initial, query.goal, {c.name: c.weights for c in rewards})
        try_output(umb, archive, FileKind.UMB)

    current_cost = ""
    try:
        with interruptible(request.deadline):
            p_min, p_max = query.probability()
            partial_results += Chances(event, p_min, p_max).summary.items()

            # If some scheduler may miss the goal, costs are taken over those that reach it almost surely.
            certain = query if p_min.low == 1 else query.almost_sure
            averages = []
            for reward in rewards:
                if certain is None:
                    break
                current_cost = reward.name
                averages.append(_expected_cost(runs, certain, reward, is_certain=certain is query))
                partial_results = [*Chances(event, p_min, p_max, tuple(averages)).summary.items()]
            current_cost = ""

            if p_min.low < 1:
                trap = _replay_path(runs, query.path_into_trap())
                infinite = tuple(reward.name for reward in rewards if certain is None)
                return Chances(event, p_min, p_max, tuple(averages), trap=trap, infinite=infinite)
            distribution = query.distribution(averages[0], rewards[0].weights)
            return Chances(event, least=p_min, most=p_max, averages=tuple(averages), distribution=distribution)
    except GaveUp, KeyboardInterrupt:
        if current_cost and solver.lower_bound:
            partial_results.append((current_cost, f"at least {format_rounded(solver.lower_bound, 6, ROUND_FLOOR)}"))
        raise Unfinished(", ".join(f"{name} {value}" for name, value in partial_results)) from None


def mean_messages(runs: RunGraph) -> Average | None:
    """Return the expected number of messages until agreement; None unless that has probability 1."""
    try:
        query, _ = _reachability_problem(runs)
        with interruptible(runs.exploration.request.deadline):
            return None if query.traps.any() else query.average("messages", message_weights(runs))[0]
    except UsageError, ModelMistake:
        return None


def _expected_cost(runs: RunGraph, query: ReachabilityQuery, reward: RewardStructure, is_certain: bool) -> Average:
    """Compute an expected cost. ``is_certain``: all fair schedulers reach the goal, not only those of ``query``."""
    if not is_certain:
        return replace(query.average(reward.name, reward.weights, has_maximum=False)[0], why_no_most=_MAY_MISS)

    delay = explain_unbounded_time(runs, query) if reward.is_time else ""
    average, path = query.average(reward.name, reward.weights, has_maximum=not delay)
    if delay:
        return replace(average, why_no_most=delay)
    if path is not None:
        average = replace(average, trace=_replay_path(runs, path))
        if not _has_faults(runs.exploration.system):
            average = replace(average, at_random=query.uniform_average(reward.weights))
    return average


def _progress_reporter(request: Request) -> Callable[[str], None]:
    """Return a callback that reports progress at most five times a second."""
    last = 0.0

    def report(activity: str) -> None:
        nonlocal last
        if request.deadline.elapsed > last + REPORT_SECONDS:
            last = request.deadline.elapsed
            request.report_activity(activity, is_promising=False)

    return report


def _has_faults(system: LabeledSystem) -> bool:
    return any(system.rules[instance.rule].kind is RuleKind.FAULT for instance in system.instances)


def almost_sure_notes(runs: RunGraph, violated: Sequence[tuple[TemporalProperty, Formula]]) -> list[str]:
    """Say what holds with probability 1, given the properties whose loops repeat random choices."""
    if not isinstance(runs.exploration.model, Election) or all(prop.is_almost_sure for prop, _ in violated):
        return []
    if runs.exploration.system.ignored:
        raise NoConcreteRun("without its ignored messages, a graph lacks some choices of the scheduler")

    notes: list[str] = []
    is_agreed = _elects_almost_surely(runs)
    if is_agreed:
        notes.append(_AGREED_ALMOST_SURELY)
    for prop, formula in violated:
        is_implied = is_agreed and prop.name == "termination"
        if prop.name not in MAY_BE_ALMOST_SURE or prop.is_almost_sure or is_implied:
            continue
        if not _holds_almost_surely(runs, formula):
            continue

        note = f"under every fair scheduler, {prop.name} holds with probability 1"
        brief = f"{prop.name} holds with probability 1"
        if runs.sink is not None:
            note += " up to the horizon"
            brief += " within the model's bounds"
        elif prop.name == "termination":
            note += "; conclave chance --until elected shows how soon"
        notes.append(AlmostSureNote(note, brief))
    return notes


def _elects_almost_surely(runs: RunGraph) -> bool:
    """Return whether a leader is agreed on with probability 1; False if that cannot be determined."""
    try:
        return not _reachability_problem(runs)[0].traps.any()
    except UsageError, ModelMistake, ModelFault, MemoryError:
        return False


def _holds_almost_surely(runs: RunGraph, formula: Formula) -> bool:
    """Return whether the formula holds with probability 1; False if that cannot be determined."""
    formula = resolve_atoms(runs.exploration.model, formula)
    try:
        search = TrapSearch(runs, formula, valuation_of(runs, formula))
        return not search.traps.any() and search.cut_lasso() is None
    except ModelMistake, MemoryError:
        return False


def _reachability_problem(
    runs: RunGraph, until: str = "", solver: MdpSolver | None = None
) -> tuple[ReachabilityQuery, str]:
    """Return the query for reaching the goal, and the goal's name. Raise the errors of ``compute_chances``."""
    model = runs.exploration.model
    goal = _goal_atom(model, until) if until else election_goal(model)
    if goal is None:
        raise UsageError(
            f"{type(model).__name__} is not an election: name the goal with --until NAME, a method of the model"
        )

    is_goal = goal_states(runs, goal)
    query = ReachabilityQuery(
        mdp=build_mdp(runs),
        fairness=runs.fairness,
        initial=runs.graph.initial,
        goal=is_goal,
        growing=runs.growth_cases(),
        solver=solver,
    )
    horizon = runs.exploration.system.horizon
    if horizon and query.may_take(runs.labels.horizon()[runs.graph.labels]):
        raise UsageError(
            f"a run may come to the horizon ({describe_bounds(horizon)}), and probabilities beyond it are not known; "
            "choose larger bounds, or a model without"
        )
    return query, goal.name if until else DEFAULT_GOAL


def _goal_atom(model: Model, name: str) -> Atom:
    function = getattr(type(model), name, None)
    if not isinstance(function, FunctionType) or function.__code__.co_argcount != 1 or name in model.rule_names:
        if name == "elected" and isinstance(model, Election):
            return atom(elected, "a leader is elected")
        raise UsageError(f"--until {name}: {type(model).__name__} has no method {name}(self) that says yes or no")
    return atom(function, name.replace("_", " "))


def _replay_path(runs: RunGraph, path: lasso.Path) -> Trace:
    labels = ((int(runs.graph.labels[transition]), target) for transition, target in path.steps)
    return with_absolute_counters(replay(runs.exploration.model, *runs.decode_path(path.initial, tuple(labels))))


# Costs: messages, and the steps listed in the model's attribute ``counted``.


@dataclass(frozen=True)
class RewardStructure:
    """A cost with a weight for each transition. ``is_time`` is true if it counts ticks of real time."""

    name: str
    weights: NDArray[Any]
    is_time: bool = False


def reward_structures(runs: RunGraph) -> list[RewardStructure]:
    """Return the model's costs; by default, the number of steps. Raise ``ModelMistake`` if ``counted`` is invalid."""
    model = runs.exploration.model
    if not isinstance(model.counted, Mapping):
        raise ModelMistake(f"counted of {type(model).__name__} is {model.counted!r}, not a dict", _EXAMPLE)
    rewards = [_parse_reward(runs, name, steps) for name, steps in model.counted.items()]
    if model.networks and "messages" not in model.counted:
        rewards.append(RewardStructure("messages", message_weights(runs)))
    return rewards or [RewardStructure("steps", np.ones(runs.graph.transitions, np.uint8))]


def _parse_reward(runs: RunGraph, key: Any, steps: Any) -> RewardStructure:
    model = runs.exploration.model
    names = [steps] if isinstance(steps, str) else steps
    is_listed = isinstance(names, tuple | list | set | frozenset) and all(isinstance(name, str) for name in names)
    if not isinstance(key, str) or not is_listed or not names:
        raise ModelMistake(f"counted of {type(model).__name__} has {key!r}: {steps!r}, which names no steps", _EXAMPLE)

    text = OR.join(sorted(names))
    try:
        rule_names = {name.rule for name in parse_step_names(model, text)}
    except UsageError as problem:
        raise ModelMistake(f"counted of {type(model).__name__}, {key!r}: {problem}", _EXAMPLE) from None

    is_time = any(rule.name in rule_names and is_tick(rule) for rule in model.rules)
    if is_time:  # real time also passes when some clocks miss the tick
        text = OR.join([text, *(rule.name for rule in model.rules if rule.function is Clocks.miss_tick)])
    return RewardStructure(key, runs.step_mask(text)[runs.graph.labels], is_time)


def explain_unbounded_time(runs: RunGraph, query: ReachabilityQuery) -> str:
    """Return the reason why unbounded time may pass before the goal is reached, or "" if there is none.

    If no timer runs, time passes without a step, unless an urgent step is enabled. If timers are restarted infinitely
    often, ticks form a cycle.
    """
    rules = runs.exploration.model.rules
    clock = timing_of(runs.exploration.model)
    graph = runs.graph

    def steps_of(chosen: Iterable[Rule]) -> BoolArray:
        names = OR.join(rule.name for rule in chosen)
        return graph.labeled(runs.step_mask(names)) if names else np.zeros(graph.transitions, np.bool_)

    ticks = steps_of(filter(is_tick, rules))
    can_tick = graph.origins(ticks)
    untimed = query.before_goal & ~can_tick & ~graph.origins(steps_of(filter(clock.is_urgent, rules)))
    waiting = untimed | (query.costly_cycle_states(ticks) & can_tick)

    names = []
    if waiting.any():
        slow = [rule for rule in rules if rule.kind is not RuleKind.FAULT and not is_tick(rule)]
        slow = [rule for rule in slow if not clock.is_urgent(rule)]
        names = [rule.name for rule in slow if (waiting & graph.origins(steps_of([rule]))).any()]

    if names:
        verb = "is" if len(names) == 1 else "are"
        return f"{' and '.join(names)} {verb} not prompt, and may take any time"
    if untimed.any():
        return "time may pass while no timer runs"
    return ""
