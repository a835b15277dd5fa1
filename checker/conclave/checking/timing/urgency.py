"""What a *holds* assumes of urgent steps, for which time waits."""

from collections.abc import Iterator

from conclave.language.faults.clocks import Clocks
from conclave.language.model import Model, Rule
from conclave.language.rules import Pace
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.traces.trace_text import join_with_or


def has_clock(model: Model) -> bool:
    return any(rule.timing is Pace.TICK and rule.is_fair for rule in model.rules)


def waits_in_rules(model: Model) -> bool:
    """Return whether the author has written a model with timers or timeouts of any kind."""
    return Traits.of(model).has_editable_rules and (has_clock(model) or timing_of(model).has_timeouts)


def prompt_rules(model: Model) -> list[Rule]:
    """Return the rules of the algorithm with ``prompt=True``, if there is time for them to hold up."""
    if not has_clock(model) or not Traits.of(model).has_editable_rules:
        return []
    return [rule for rule in model.rules if rule.timing is Pace.PROMPT and not belongs_to_environment(rule)]


def assumed_urgency(model: Model) -> Iterator[Assumption]:
    names = [rule.name for rule in prompt_rules(model)]
    condition = "no delay of steps with prompt=True"
    text = f"no time passes while {join_with_or(names)} is enabled (prompt=True), so late steps are not checked"
    if model.parameters.get("pauses"):
        condition += " except by a pause"
        text += ", except those of a paused node"
    elif isinstance(model, Clocks):
        text += "; pauses=1 makes a node late"
    return (Assumption(AssumptionKind.PROMPT, name, text=text, condition=condition) for name in names)
