"""Explains unbounded growth: what grows, through which steps, and how to bound it.

If a search did not finish and no such steps are known, a sample of its states shows which variables are large.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence
from itertools import accumulate
from random import Random
from typing import TYPE_CHECKING

from conclave.base.numerals import plural
from conclave.base.text import Text
from conclave.checking.asking.unknown import NO_STALLS, SMALLER, Remedies
from conclave.language.classes.bound_rules import Expiry
from conclave.language.data.lifted_bounds import chosen_bounds
from conclave.language.model import Model, RuleAction, State
from conclave.language.rules import Pace, RuleKind
from conclave.language.timeouts.budget import AnyTiming, budget_of
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.number_slots import number_slots
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.traces.pumping import Pump
from conclave.semantics.traces.shown_variables import shown_variables
from conclave.semantics.traces.trace_text import join_with_or

if TYPE_CHECKING:
    from conclave.engines.search.exploration import Exploration

ELEMENT_PREFIX = "an element of "

_MAX_SAMPLE = 80
_MAX_SAMPLED_CELLS = 4_000
"""Limits on the sample of one level: in states, and in cells, which determine the time."""
_MAX_LISTED_STEPS = 8
_LAST_STEPS = 6
"""Of a run that is too long to list, this many steps are named."""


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
    return f"{place} grows without bound: {prefix}{_format_steps(pump.loop)} can be repeated forever. {remedy}"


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


def advice_on(exploration: Exploration, *more: str) -> str:
    """Return what makes the state space large, and the remedy. ``more`` says how to get more time or memory."""
    model = exploration.model
    system = exploration.system
    if not Traits.of(model).has_editable_rules:
        return Remedies(*more, SMALLER)
    if _has_slow_links(model) and SLOW_LINKS not in model.__given__:
        more = (*more, NO_STALLS)
    search = exploration.sample_search
    if search is None or search.depth < 3:
        return Remedies(*more, SMALLER)

    starts = [0, *accumulate(search.level_sizes)]
    size = max(10, min(_MAX_SAMPLE, _MAX_SAMPLED_CELLS // len(system.cells)))

    def sample(depth: int) -> list[State]:
        level = range(*starts[depth : depth + 2])
        numbers = Random(0).sample(level, min(size, len(level)))
        return [system.decode(exploration.native.unpack(search.state(number))) for number in numbers]

    states = [state for third in (1, 2, 3) for state in sample(search.depth * third // 3)]
    return Text(most_varied(model, states), "; ", Remedies(*more, SMALLER))


def most_varied(model: Model, states: Sequence[State], ignored: Collection[str] = ()) -> str:
    shown = [one for one in shown_variables(model) if one.name not in ignored]
    counts = {one.label: len({state[one.number] for state in states}) for one in shown}
    largest = [f"{name} ({counts[name]})" for name in sorted(counts, key=lambda name: -counts[name])[:3]]
    return f"the most different values in {plural(len(states), 'sampled state')} are in {', '.join(largest)}"
