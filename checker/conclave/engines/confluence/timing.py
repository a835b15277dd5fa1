"""Keeps the timing of ``@timeout`` out of the proof, in which it would make every step depend on every other.

Two kinds of timeouts depend on the whole state (``semantics/interpreter/timed_steps.py``). Neither is ever enabled
beside a confluent step, so no step has to commute with them:

* A timeout expires *on time* only at a halt. A step is confluent only where it has an effect that keeps the model from
  halting. Dropping messages is no such effect, and neither is sending on a monotonic network.
* It expires *together* with another only at a node that is due. All conditions demand that no node is due. Other steps
  make no node due, so the proof leaves these flags out.

The invariant has to cover what such timeouts do, and a variable that they read is live. Both analyses assume that they
may expire at any time. A variable is also live if it decides whether a step has an effect, since halts depend on that.
"""

from collections.abc import Sequence
from dataclasses import replace

from conclave.language.timeouts.expansion import DUE
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.transitions.system import Instance, TransitionSystem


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
    return timing_of(system.model).waits_for_others(system.rules[instance.rule])
