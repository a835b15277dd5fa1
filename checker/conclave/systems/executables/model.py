"""The model class of executable nodes: that of actors, with the parameters of time, all in milliseconds.

It has no rules of its own. Live runs and the search each bind it with a mix-in that says how time passes.
"""

from conclave.language.params import Param
from conclave.language.rules import invariant
from conclave.systems.actors.model import ActorSystem
from conclave.systems.programs.config import needed_parties_of
from conclave.systems.programs.leaderless import LEADER_WITHIN

_DAY = 86_400_000
_UNITS = {"latency": "ms", "longest_stall": "ms", "recovery_within": "ms", "leader_within": "s"}


class NodeSystem(ActorSystem):
    latency = Param(10, "longest time that a message takes, in milliseconds", least=0, most=_DAY, time=True)
    slow_links = Param(1, "times a link stalls in a run", least=0, unlimited=True)
    longest_stall = Param(
        0, "milliseconds for which a link may stall or a node be paused (0: any time)", least=0, most=_DAY, time=True
    )
    recovery_within = Param(
        0, "milliseconds for which a random run waits for recovery (0: minutes or more)", least=0, most=_DAY, time=True
    )
    # It comes from actors and bounds nothing here, so conclave settings must not vary it.
    last_tick = Param(8, "has no effect on executable nodes", least=0, most=100_000, time=False)

    __has_stalls__ = True
    __units__ = _UNITS

    def __stores__(self) -> list[int]:
        return [party for group in needed_parties_of(self._tables.behavior.config).values() for party in group]

    def _is_leader_in_time(self) -> bool:
        """Only live runs count the time without a leader."""
        return True


def leader_within(self: NodeSystem) -> bool:
    """Some node leads at most leader_within seconds after the start, the last leader and the last fault."""
    return self._is_leader_in_time()


WITH_PROPERTY: type[NodeSystem] = type(
    "NodeSystem", (NodeSystem,), {"__module__": __name__, LEADER_WITHIN: invariant(leader_within)}
)
