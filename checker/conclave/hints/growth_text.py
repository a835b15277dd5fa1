"""Explains unbounded growth: what grows, through which steps, and how to bound it.

If a search did not finish and no such steps are known, a sample of its states shows which variables are large.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate
from pathlib import Path
from random import Random
from typing import TYPE_CHECKING

from conclave import language
from conclave.base.numerals import plural
from conclave.base.stopwatch import COMPILATION, REDUCTIONS, seconds_in
from conclave.base.text import Text
from conclave.language.classes.bound_rules import Expiry
from conclave.language.data.lifted_bounds import chosen_bounds
from conclave.language.data.types import MapType
from conclave.language.faults.fault_bounds import budget_counter
from conclave.language.model import Model, RuleAction, State
from conclave.language.rules import Pace, RuleKind
from conclave.language.timeouts.budget import AnyTiming, budget_of
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.questions.unknown import NO_STALLS, SMALLER
from conclave.refuting.growth.pumping import Pump
from conclave.semantics.interpreter.number_slots import number_slots
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.reasons import HowToBound, TimeSpent, detail, with_remedies
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.traces.shown_variables import ShownVariable, shown_variables
from conclave.semantics.traces.trace_text import join_with_and, join_with_or

if TYPE_CHECKING:
    from conclave.engines.search.exploration import Exploration

ELEMENT_PREFIX = "an element of "

_MAX_SAMPLE = 80
_MAX_SAMPLED_CELLS = 4_000
"""Limits on the sample of one level: in states, and in cells, which determine the time."""
_MANY_VALUES = 8
"""A variable with fewer values in a sample is not what makes a search large."""
_LONG_LINK = 4
"""With this many messages on one link, its length matters more than the number of links."""
_LANGUAGE = Path(language.__file__).parent
_MAX_LISTED_VARIABLES = 3
_MAX_LISTED_STEPS = 8
_LAST_STEPS = 6
"""Of a run that is too long to list, this many steps are named."""
_LEAST_BLAMED_SECONDS = 3.0
"""A shorter preparation is no reason why a model is hard to check."""


def describe_growth(pump: Pump, model: Model) -> str:
    """Describe the loop that makes the state space infinite, and suggest a remedy."""
    place = pump.path
    name = pump.size.name
    if name in model.networks:
        source, target = place.removeprefix(name)[1:-1].split("][")
        place, remedy = Advisor.of(model).describe_growing_link(name, source, target, _link_remedy(model, name, pump))
    else:
        remedy = _variable_remedy(model, pump)
        holder = re.split(r"[.\[]", place.removeprefix(ELEMENT_PREFIX))[0]
        field = place.rpartition("]")[2].lstrip(".")
        if place.startswith(ELEMENT_PREFIX) and holder in model.networks:
            place = f"{field or 'a number'} in the messages of {holder}"

    taken = {step.rule for step in pump.loop}
    expires = any(rule.expiry is Expiry.ON_TIME and rule.name in taken for rule in model.rules)
    if expires and timing_of(model).waits_for_halts:
        remedy = f"If real durations rule this loop out, give each @timeout its after=. {remedy}"

    prefix = f"after {_format_steps(pump.prefix)}, the loop " if pump.prefix else ""
    if len(pump.loop) > _MAX_LISTED_STEPS:
        prefix = f"{prefix or 'a loop '}of "
    rules = join_with_and(list(dict.fromkeys(step.rule for step in pump.loop)))
    loop = detail(f": {prefix}{_format_steps(pump.loop)} can be repeated forever", f", in a loop of {rules}")
    return Text(f"{place} grows without bound", loop, detail(". "), HowToBound(remedy))


def _link_remedy(model: Model, network: str, pump: Pump) -> str:
    rule = pump.rule
    if rule.action is RuleAction.DUPLICATE or rule.function is None:
        return "Give duplicates= a number, or the network a capacity="

    bound = f"write within(self.{network}.count(source, target) < 2) before each send of {rule.method}"
    # A guard that lets the sender wait would remove runs, and on a ring makes each node wait for the next.
    repeated = [other for other in model.rules if any(step.rule == other.name for step in pump.loop)]
    if isinstance(budget_of(model), AnyTiming) or any(other.expiry is Expiry.EARLY for other in repeated):
        return f"Give early_timeouts= a number, or {bound}"
    timing = timing_of(model)
    if any(map(timing.time_taken, repeated)):
        if any(map(timing.stalled_by, repeated)):
            return "Give slow_links= a number"
        if rule.expiry is not None:
            return "Let a fair @receive take these messages, if only to ignore them; a bound on the link stops time"
    plain = [other for other in repeated if other.kind is RuleKind.RULE and other.expiry is None]
    if timers := [one.name for one in plain if one.timing is not Pace.TICK and not belongs_to_environment(one)]:
        remedy = f"If a timer drives {join_with_or(timers)}, write @timeout in place of @rule, and give it after="
        return f"{remedy}. Or, to bound the model, {bound}"
    return f"To bound the model, {bound}"


def _variable_remedy(model: Model, pump: Pump) -> str:
    if not pump.size.keyword:
        # It may grow in the other direction, too, or its message may also hold a collection.
        if pump.slot in chosen_bounds(model) or all(slot.name != pump.slot for slot in number_slots(model)):
            return f"To bound the model, limit that number with within(...) in {pump.rule.method}"
        return "Only the explorer, in memory and without figures, checks a number that has no within(...)"
    return f"To bound the model, begin {pump.rule.method} with within(len(...) < 3) for that collection"


def _has_slow_links(model: Model) -> bool:
    return bool(timing_of(model).links and model.parameters[SLOW_LINKS])


def _format_steps(steps: Iterable[object]) -> str:
    names = list(map(str, steps))
    if len(names) <= _MAX_LISTED_STEPS:
        return ", ".join(names)
    return f"{plural(len(names), 'step')} (the last {_LAST_STEPS} are {', '.join(names[-_LAST_STEPS:])})"


def with_advice(problem: str, exploration: Exploration, *more: str) -> str:
    """Add what makes the state space large, and the remedies. ``more`` says how to get more time or memory."""
    model = exploration.model
    if not Traits.of(model).has_editable_rules:
        return with_remedies(problem, *more, SMALLER)
    if _has_slow_links(model) and SLOW_LINKS not in model.__given__:
        more = (*more, NO_STALLS)
    cause = describe_preparation(exploration.request) or describe_largest(model, _sample_states(exploration))
    return with_remedies(Text(problem, cause), *more, SMALLER)


def _sample_states(exploration: Exploration) -> list[State]:
    """Return some states of three levels of a search; none if it has hardly begun."""
    system = exploration.system
    search = exploration.sample_search
    if search is None or search.depth < 3:
        return []

    starts = [0, *accumulate(search.level_sizes)]
    size = max(10, min(_MAX_SAMPLE, _MAX_SAMPLED_CELLS // len(system.cells)))

    def sample(depth: int) -> list[State]:
        level = range(*starts[depth : depth + 2])
        numbers = Random(0).sample(level, min(size, len(level)))
        return [system.decode(exploration.native.unpack(search.state(number))) for number in numbers]

    return [state for third in (1, 2, 3) for state in sample(search.depth * third // 3)]


def describe_largest(model: Model, states: Sequence[State]) -> str:
    """Return a clause, with its semicolon, on the links and variables that have the most values in a sample."""
    counts = {one: len({state[one.number] for state in states}) for one in _variables_of_author(model)}
    varied = sorted((one for one in counts if counts[one] > 1), key=lambda one: -counts[one])
    if not varied:
        return ""
    listed = ", ".join(f"{one.label} ({counts[one]})" for one in varied[:_MAX_LISTED_VARIABLES])
    clause = f"; the most different contents in {plural(len(states), 'sampled state')} are in {listed}"

    # Late messages vary more than anything else, so a variable that comes close to them is named as well.
    least = max(_MANY_VALUES, counts[varied[0]] / 2)
    large = [one for one in varied if counts[one] >= least]
    networks = [_describe_traffic(one, states) for one in large if one.name in model.networks]
    variables = [_describe_variety(one, counts[one]) for one in large if one.name not in model.networks]
    facts = ", and ".join([*networks[:1], *variables[:1]])
    return Text(detail(clause), f"; {facts}" if facts else "")


def _variables_of_author(model: Model) -> Iterator[ShownVariable]:
    """Yield the variables and timers of the algorithm, without those in which Conclave keeps track of faults."""
    budgets = {budget_counter(name, model.declared_parameters) for name in model.parameters}
    for variable in shown_variables(model):
        declaration = model.declared_variables.get(variable.name)
        position = None if declaration is None else declaration.position
        is_declared = position is not None and not Path(position.file).is_relative_to(_LANGUAGE)
        is_timer = variable.label != variable.name
        if is_timer or (is_declared and variable.name not in {*budgets, "alive"}):
            yield variable


def _describe_variety(variable: ShownVariable, count: int) -> str:
    """``count`` is about the whole variable, and may exceed the values of each of its parts."""
    name = variable.name if variable.label == variable.name else f"the time {variable.label}"
    if isinstance(variable.type, MapType):
        return f"{name}, as a whole, takes at least {count} values"
    return f"{name} takes at least {count} values"


def _describe_traffic(network: ShownVariable, states: Sequence[State]) -> str:
    """Say whether messages pile up on one link, or are in transit on many."""
    lengths = [[len(link) for links in state[network.number] for link in links] for state in states]
    on_one_link = max(map(max, lengths))
    in_all = max(map(sum, lengths))
    if on_one_link >= _LONG_LINK:
        return f"{on_one_link} messages can pile up on one link of {network.name}"
    return f"{plural(in_all, 'message')} of {network.name} can be in transit at once"


def describe_preparation(request: Request) -> str:
    """Return a clause, with its semicolon, if most of the time that has run out did not go into the last search."""
    elapsed = request.deadline.elapsed
    if not request.deadline.is_over or not request.question.is_single or request.question.is_follow_up:
        return ""
    outgrown = {"searches with sizes that were too small": request.tactics.history.outgrown_seconds}
    for parts in (outgrown, {name: seconds_in(name) for name in (COMPILATION, REDUCTIONS)}):
        if sum(parts.values()) > max(elapsed / 2, _LEAST_BLAMED_SECONDS):
            name = max(parts, key=parts.__getitem__)
            return TimeSpent(f"; {min(parts[name] / elapsed, 1):.0%} of it went into {name}")
    return ""
