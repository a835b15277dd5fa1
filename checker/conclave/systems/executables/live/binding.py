"""Binds the model of executable nodes for live runs. That starts no process."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from conclave.base.errors import ModelMistake, UsageError
from conclave.language.classes.bound_rules import Rule
from conclave.language.diagnostics.source_positions import class_position, position_of
from conclave.language.network import ANY
from conclave.language.params import UNLIMITED
from conclave.language.partitions import Topology
from conclave.systems.actors.actor import HANDLERS, overrides
from conclave.systems.actors.binder import Binder
from conclave.systems.actors.config import ActorConfig
from conclave.systems.actors.local import LocalState, MoveOutcome
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.numbering import LookupKind, Numbering
from conclave.systems.actors.process import ActorEvent
from conclave.systems.executables.live.behavior import NodeBehavior
from conclave.systems.executables.live.constants import NodeConstants
from conclave.systems.executables.live.model import LiveNodes, tick, with_refusals
from conclave.systems.programs.live.binding import LiveNumbering, LiveTables, for_live_runs

REFUSED_FAULTS = {
    "delays": "messages take up to latency= milliseconds, and longer with slow_links=",
    "drift": "their clocks all run at the same speed",
    "wrong_suspicions": "they have no failure detector but their timeouts; try slow_links= or pauses=",
}
LINK_CAPACITY = 1024


class _Numbering(LiveNumbering):
    def _initial_state(self, unstarted: LocalState) -> LocalState:
        """Each start is a step, which gives the run its seeds."""
        return self._add_state(unstarted)

    def number(self, outcome: MoveOutcome) -> None:
        if outcome.after is not None and outcome.after not in self.numbers:
            self.numbers[outcome.after] = len(self.states)
            self.states.append(outcome.after)
            for _, message in outcome.sent:  # no two steps share a message
                self.numbers[message] = len(self.messages)
                self.messages.append(message)


class _Tables(LiveTables):
    def _outcome(self, local: LocalState, lookup: LookupKind, event: ActorEvent, choice: int) -> MoveOutcome | None:
        outcomes = self.numbering.outcomes(local, lookup, event._replace(seed=choice))
        return outcomes[0] if outcomes else None


class NodeBinder(Binder):
    numbering_class = _Numbering
    tables_class = _Tables
    constants_class = NodeConstants
    mixins = (LiveNodes,)

    def new_behavior(self, config: ActorConfig, may_crash: Sequence[bool]) -> NodeBehavior:
        _refuse_python_code(config)
        values = config.values
        for name, reason in REFUSED_FAULTS.items():
            if values[name]:
                raise UsageError(f"{name}= does not work with executable nodes: {reason}")
        if values["links"] is Topology.ANY:
            raise UsageError("links=any does not work with executable nodes; use cut_links= to cut links permanently")
        if values["losses"] == values["duplicates"] == UNLIMITED and values["order"] is ANY:
            raise UsageError("with order=any, executable nodes need a number for losses= or duplicates=")

        behavior = NodeBehavior.new(config, may_crash)
        behavior.dialogues.processes.config.launch(0)  # a mistake in the class or its build comes before any run
        return behavior

    def link_capacity(self, numbering: Numbering, values: Mapping[str, Any]) -> int:
        return LINK_CAPACITY

    def specialize(self, rule: Rule, model: ActorSystem) -> Rule | None:
        if rule.name.startswith("crash_in_"):  # a reply is one atomic step
            return None
        if rule.function is not None and rule.function.__name__ == "crash":
            rule = replace(rule, function=with_refusals(rule.function))
        return for_live_runs(rule, tick, lambda: Binder.specialize(self, rule, model))


def _refuse_python_code(config: ActorConfig) -> None:
    """Refuse a handler that would never be called, and a party that needs the virtual machine or a command."""
    node_class = config.classes[0]
    for name in HANDLERS:
        if overrides(node_class, name):
            problem = f"{node_class.__name__}.{name} is never called: the command of an Executable gets all events"
            raise ModelMistake(problem, "remove it, or derive from Actor", position_of(getattr(node_class, name)))
    for cls, name in zip(config.classes[config.n :], config.names[config.n :], strict=True):
        if cls.__is_virtual__:
            problem = f"executable nodes cannot talk to the party {name}, since {cls.__name__} is no plain actor"
            remedy = "write the store as a subclass of Actor, which gets their messages in on_message"
            raise ModelMistake(problem, remedy, class_position(node_class))
