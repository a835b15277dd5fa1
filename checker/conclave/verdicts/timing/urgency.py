"""What a *holds* assumes of urgent steps, for which time waits, and of the pauses that delay them."""

from collections.abc import Iterator

from conclave.language.diagnostics.source_positions import is_shipped_model
from conclave.language.faults.clocks import Clocks
from conclave.language.model import Model, Rule
from conclave.language.rules import Pace
from conclave.language.timeouts.suspend_parameters import has_suspend_parameter, suspends_of
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.trace_text import join_with_and, join_with_or


def has_clock(model: Model) -> bool:
    return any(rule.timing is Pace.TICK and rule.is_fair for rule in model.rules)


def prompt_rules(model: Model) -> list[Rule]:
    """Return the rules of the algorithm with ``prompt=True``, if there is time for them to hold up."""
    if not has_clock(model) or not Traits.of(model).has_editable_rules:
        return []
    return [rule for rule in model.rules if rule.timing is Pace.PROMPT and not belongs_to_environment(rule)]


def assumed_delays(model: Model, proof: Verdict) -> Iterator[Assumption]:
    """A bound on the messages of a link stops time until one of them arrives, if it cuts off an urgent step."""
    bounds = [limit for limit in proof.limits if limit.is_horizon and limit.is_on_link]
    urgent = filter(timing_of(model).is_urgent, model.rules) if has_clock(model) else ()
    cut = (rule.method for rule in urgent if any(not bound.cuts or rule.name in bound.cuts for bound in bounds))
    names = [*dict.fromkeys(cut)]

    condition = "no message later than the bound on its link allows"
    problem = f"time stops if a bound on a link cuts off {join_with_or(names)}, which limits how late a message can be"
    text = f"{problem}; raise the bound until the link holds all that is sent during the longest timer"
    brief = "no message is later than its link's bound allows"
    return (
        Assumption(AssumptionKind.SHORT_DELAYS, name, text=text, condition=condition, brief=brief) for name in names
    )


def assumed_clocks(model: Model) -> Iterator[Assumption]:
    """A lease on a monotonic clock survives a pause only because that clock runs on."""
    if not model.parameters.get("pauses") or not isinstance(model, Clocks) or suspends_of(model):
        return
    from conclave.language.faults.suspends import has_node_clocks

    if Traits.of(model).has_editable_rules and has_node_clocks(model):
        hint = " (see suspends=)" if has_suspend_parameter(model) else ""
        yield Assumption(
            AssumptionKind.CLOCKS_RUN_ON,
            text=f"the clocks of a paused node run on{hint}",
            brief="clocks run on in a pause",
        )


def assumed_urgency(model: Model) -> Iterator[Assumption]:
    names = [rule.name for rule in prompt_rules(model)]
    text = f"no time passes while {join_with_or(names)} is enabled (prompt=True), so late steps are not checked"
    unless_paused = ""
    if model.parameters.get("pauses"):
        unless_paused = " unless paused"
        text += ", except those of a paused node"
    elif isinstance(model, Clocks):
        text += "; pauses=1 makes a node late"
    by_name = f"{join_with_and(names)} {'is' if len(names) == 1 else 'are'} never late{unless_paused}"
    brief = f"nodes act at once{unless_paused}" if is_shipped_model(type(model)) else by_name
    return (Assumption(AssumptionKind.PROMPT, name, text=text, brief=brief) for name in names)
