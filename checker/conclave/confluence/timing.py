"""Keeps the timing of ``@timeout`` out of the proof, in which it would make every step depend on every other.

Two kinds of timeouts depend on the whole state (``runs/timed_steps.py``). Neither is ever enabled beside an eager step,
so no step has to commute with them:

* A timeout expires *on time* only at a halt. Only a step that keeps the model from halting is eager, unless it changes
  nothing.
* It expires *together* with another only at a node that is due. All conditions demand that no node is due. Other steps
  make no node due, so the proof leaves these flags out.

The invariant has to cover what such timeouts do, and dead variables what they read. There, they may expire at any time.
Whether the model has halted also depends on whether a step has an effect, so that keeps a variable live, too.
"""

from collections.abc import Sequence
from dataclasses import replace

from conclave.language.classes.bound_rules import Expiry
from conclave.language.rules import RuleKind
from conclave.language.timeouts.expansion import DUE, is_timed
from conclave.transitions.system import Instance, TransitionSystem


def due_cells(system: TransitionSystem) -> Sequence[int]:
    return system.places[DUE][1] if DUE in system.places else ()


def without_timing(system: TransitionSystem, instance: Instance) -> Instance:
    """Return a step that waits for nothing, and leaves the flags alone."""
    if instance.untimed is not None:
        return replace(instance.untimed, label=instance.label)

    due = due_cells(system)
    updates = {cell: value for cell, value in instance.updates.items() if cell not in due}
    if instance.raw_updates is None:
        return replace(instance, updates=updates)
    raw_updates = {cell: value for cell, value in instance.raw_updates.items() if cell not in due}
    return replace(instance, updates=updates, raw_updates=raw_updates)


def waits_for_others(system: TransitionSystem, instance: Instance) -> bool:
    return system.rules[instance.rule].expiry in (Expiry.ON_TIME, Expiry.TOGETHER)


def delays_timeouts(system: TransitionSystem, instance: Instance) -> bool:
    """Return whether no timeout expires on time in a state that a step changes.

    Timeouts do not wait for a step that changes only the messages in transit, by sending on a monotonic network or by
    shifting their counters, unless it receives one.
    """
    rule = system.rules[instance.rule]
    if not is_timed(system.model):
        return True
    has_monotonic = any(links.is_monotonic for links in system.model.networks.values())
    may_change_messages_alone = has_monotonic or instance.raw_updates is not None
    return rule.delays_timeouts and (rule.kind is RuleKind.RECEIVE or not may_change_messages_alone)
