"""What a *holds* assumes of timeouts without a duration: where real timers have runs that these lack."""

from collections.abc import Iterator

from conclave.language.classes.bound_rules import Expiry
from conclave.language.classes.marks import mark_value
from conclave.language.model import Model, Rule
from conclave.language.rules import RuleKind
from conclave.language.timeouts.expansion import DUE
from conclave.language.timeouts.parameters import has_durations
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.parties import is_party_of, node_type
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.traces.trace_text import join_with_and, join_with_or


def declared_timeouts(model: Model) -> list[Rule]:
    """Return one rule for each ``@timeout``, even if ``early_timeouts=any`` has bound it as a plain rule."""
    cls = type(model)
    return [rule for rule in model.rules if rule.name in cls.rule_names and mark_value(cls, rule.name).is_timeout]


def assumed_expiries(model: Model) -> Iterator[Assumption]:
    """Yield what liveness assumes. A real timer may never expire: a message restarts it, or a shorter one stops it."""
    clock = timing_of(model)
    fair = [rule.name for rule in declared_timeouts(model) if rule.is_fair]
    names = [name for name in fair if not clock.has_durations or not clock.timeouts[name].has_deadline]

    text = f"every timeout ({', '.join(names)}) expires eventually: no message keeps restarting it"
    if clock.has_durations:
        text = f"every timeout without after= ({', '.join(names)}) expires eventually, if its guard stays true"
    elif has_durations(type(model)):
        text += ", since early_timeouts=any ignores after= and restart_timer"
    else:
        text += ", and no other is always first; after= and restart_timer check that"
    return (
        Assumption(AssumptionKind.EXPIRES, name, text=text, brief="every timeout expires eventually") for name in names
    )


def assumed_waiting(model: Model) -> Iterator[Assumption]:
    """Yield what a proof assumes of the timeouts that are not early."""
    if timing_of(model).waits_for_halts:
        yield from _awaited_steps(model)
        yield from _missing_ties(model)


def _awaited_steps(model: Model) -> Iterator[Assumption]:
    own = [rule for rule in model.rules if rule.network is None and not belongs_to_environment(rule)]
    steps = [rule.name for rule in own if rule.delays_timeouts]
    faults = [rule.name for rule in own if rule.kind is RuleKind.FAULT and rule.expiry is None]

    has_messages = any(rule.delays_timeouts and rule.network for rule in model.rules)
    obstacles = []
    if has_messages:
        obstacles.append("a message is in transit")
    if steps:
        obstacles.append(f"{join_with_or(steps)} is enabled")
    if not obstacles:
        return

    names = ", ".join(rule.name for rule in declared_timeouts(model))
    text = f"unless it is early, no timeout ({names}) expires while {' or '.join(obstacles)}"
    if stops := [fault for fault in ("pause", "hang") if model.parameters.get(f"{fault}s")]:
        text += f", not even after a long {join_with_or(stops)}"
    if steps and faults:
        text += f"; if such a step ends {join_with_or(faults)}, that fault never outlasts a timeout"
    awaited = ["messages", *steps] if has_messages else steps
    brief = f"timeouts wait for {join_with_and(awaited)} unless early"
    yield Assumption(AssumptionKind.WAITS, text=f"{text}; a timeout with after= does not wait", brief=brief)


def _missing_ties(model: Model) -> Iterator[Assumption]:
    """Only nodes join a tie."""
    timeouts = [rule for rule in model.rules if rule.expiry is Expiry.ON_TIME]
    apart = [rule for rule in timeouts if not _is_of_nodes(model, rule)]
    names = [rule.name for rule in apart if len(timeouts) > 1 or any(p.type.size > 1 for p in rule.parameters)]

    brief = f"no two steps of {join_with_or(names)} expire together"
    text = brief
    if DUE in model.variables:
        text += f", since only nodes join a tie; give {join_with_and(names)} a duration with after= to allow such ties"
    else:
        text += "; name the type of the processes Node to allow such ties"
    return (Assumption(AssumptionKind.NO_TIES, name, text=text, brief=brief) for name in names)


def _is_of_nodes(model: Model, rule: Rule) -> bool:
    nodes = node_type(model)
    if DUE not in model.variables or nodes is None or rule.actor is None:
        return False
    return all(is_party_of(nodes, process) for process in rule.parameters[rule.actor].values())
