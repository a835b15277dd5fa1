"""Notes on the verdict about ``recovery``: what its weaker form covers, and how a model disclaims it."""

from collections.abc import Callable, Iterator
from typing import Any

from conclave.base.errors import ModelFault
from conclave.language.classes.referenced_names import names_in_user_code
from conclave.language.election import AllBut, AlmostSure, Election, takes_turns
from conclave.language.timeouts.clock import clock_of
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.election_properties import normalize_property_name, unclaimed_properties
from conclave.semantics.results.verdict import Outcome, Run
from conclave.specs.election import one_leads_alone

_RECOVERY = "recovery"
_HEARTBEATS = (
    "all live nodes follow a leader that is down; to notice that, keep a @timeout(..., after=...) running at each "
    "follower, and call restart_timer on each heartbeat of the leader"
)
_STEPPED_DOWN = (
    "a node follows one that is up but no longer leads, for which suspects is false. Let leaders send heartbeats, "
    "which restart a @timeout(after=...) of their followers"
)
_TAKE_TURNS = (
    "If leaders are meant to come and go, as the holders of a lock do, let takes_turns() return True; that stops "
    "checking that one leader stays"
)


def recovery_notes(result: Run) -> Iterator[str]:
    model = result.model
    verdict = next((verdict for verdict in result.verdicts if verdict.property == _RECOVERY), None)
    if verdict is None or not isinstance(model, Election):
        return

    if verdict.outcome is Outcome.HOLDS and verdict.failover is None and clock_of(model) is not None:
        yield "the longest time without a leader needs --engine explorer; other engines check a limit, leader_within="

    has_rules = Traits.of(model).has_editable_rules
    if verdict.outcome is Outcome.HOLDS and has_rules and takes_turns(model):
        reason = "leaders take turns"
        if type(model).leader_of is Election.leader_of:
            reason = "the model has no leader_of(i)"
        yield f"recovery means that a live node leads infinitely often, and not that it is the same one: {reason}"

    if {"uniqueness", "termination"} & result.violated.keys():  # recovery then fails as a consequence
        return

    is_shipped = type(model).__module__.startswith("conclave.")  # the user cannot edit it
    if verdict.outcome is Outcome.VIOLATED and not is_shipped and _RECOVERY not in unclaimed_properties(type(model)):
        note = f"if the algorithm is not meant to recover, {_how_to_disclaim(model)}; that stops checking recovery"
        if has_rules and not takes_turns(model) and _leads_in_loop(result):
            note += f". {_TAKE_TURNS}"
        if has_rules and _ends_in(result, _all_follow_crashed_leader):
            note = f"{_HEARTBEATS}. Or, {note}"
        elif has_rules and "suspects" in names_in_user_code(type(model)) and _ends_in(result, _follows_former_leader):
            note = f"{_STEPPED_DOWN}. Or, {note}"
        yield note


def _leads_in_loop(result: Run) -> bool:
    """A loop without a sole leader violates the weaker recovery, too."""
    trace = result.verdict(_RECOVERY).trace
    if trace is None or trace.loop_start is None:
        return False
    interpreter = Interpreter(trace.model)
    return any(interpreter.evaluate(one_leads_alone, step.before) for step in trace.steps[trace.loop_start :])


def _ends_in(result: Run, situation: Callable[[Any], bool]) -> bool:
    trace = result.verdict(_RECOVERY).trace
    if trace is None:
        return False
    interpreter = Interpreter(trace.model)
    lasting = trace.states[-1 if trace.loop_start is None else trace.loop_start :]
    try:
        return all(interpreter.evaluate(situation, state) for state in lasting)
    except ModelFault:  # the model has no leader_of, or one that fails in a state without a leader
        return False


def _all_follow_crashed_leader(m: Election) -> bool:
    followed = [m.leader_of(i) for i in m.Node if m.is_alive(i)]
    down = [j for j in m.Node if not m.is_alive(j)]
    return bool(followed) and all(leader in down for leader in followed)


def _follows_former_leader(m: Election) -> bool:
    live = [i for i in m.Node if m.is_alive(i)]
    return any(m.leader_of(i) == j and not m.is_leader(j) for i in live for j in live if i != j)


def _how_to_disclaim(model: Election) -> str:
    if isinstance(model.claims, AlmostSure):
        return 'leave "recovery" out of with_probability_1, and write besides=all_but("recovery")'
    if not isinstance(model.claims, AllBut):
        return 'take "recovery" out of claims'
    names = [*map(normalize_property_name, model.claims.names), _RECOVERY]
    listed = ", ".join(f'"{name}"' for name in names)
    return f"write claims = all_but({listed})"
