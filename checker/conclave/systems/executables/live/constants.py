"""What the rules of ``model.py`` know about one configuration of executable nodes."""

from collections.abc import Mapping, Sequence
from typing import Any, cast

from conclave.systems.actors.constants import ActorConstants
from conclave.systems.actors.tables import Tables
from conclave.systems.executables.live.behavior import NodeBehavior
from conclave.systems.executables.live.states import TimedState, View
from conclave.systems.programs.config import leader_within_of, needed_parties_of


class NodeConstants(ActorConstants):
    """Has the members of ``ProgramConstants`` that live runs read. A tick is a millisecond."""

    has_timed_views = False

    def __init__(self, tables: Tables, parameters: Mapping[str, Any]) -> None:
        super().__init__(tables, parameters)
        behavior = tables.behavior
        assert isinstance(behavior, NodeBehavior)
        config = behavior.config
        self.behavior = behavior
        self.world = behavior.world
        self.local_states = cast("list[TimedState]", tables.numbering.states)
        self.is_program = tuple(i < config.n for i in range(config.size))
        self.leader_within = leader_within_of(config)
        self.allowed_ticks = self.leader_within or 0
        self.needed_parties = tuple(needed_parties_of(config).values())
        self._tables = tables
        self._answers: dict[int, tuple[list[View], Sequence[bool]]] = {}

    def answers(self, predicate: int, states: Sequence[TimedState]) -> Sequence[bool]:
        """Evaluate an invariant of the user, unless nothing that it can read has changed since the last call."""
        views = [state.view for state in states]
        known, results = self._answers.get(predicate, ([], ()))
        if known != views:
            processes = [self.behavior.live(state) for state in states]
            results = self._tables.evaluate(self._tables.predicates[predicate], processes)
            self._answers[predicate] = views, results
        return results
