"""Whether a rollout begins, and whether it can always be finished."""

import sys
from collections.abc import Collection
from typing import TypeIs

from conclave.language.faults.upgrades import Rollout, Upgrades
from conclave.language.formulas.formula import AG, Atom, Formula, implies, reachable_without_faults
from conclave.language.model import Model
from conclave.language.params import UNLIMITED
from conclave.language.properties import TemporalProperty, temporal, temporal_in

NO_STUCK_ROLLOUT = "no stuck rollout"
NO_UPGRADE = "no node is ever upgraded"


def has_rollout(model: Model) -> TypeIs[Upgrades]:
    return isinstance(model, Upgrades) and model.upgrades != 0


def may_get_stuck(model: Model) -> bool:
    """Return whether the operator waits for something that the versions decide."""
    return has_rollout(model) and model.rollout in (Rollout.FOLLOWERS_FIRST, Rollout.WAITS_FOR_HEALTH)


def rollout_properties(model: Model, asked: Collection[str]) -> list[TemporalProperty]:
    """Other rollouts never wait, and so have the property only on request."""
    return temporal_in(sys.modules[__name__]) if may_get_stuck(model) or NO_STUCK_ROLLOUT in asked else []


def has_upgraded_node(m: Upgrades) -> bool:
    """Some node has started in a later version."""
    return any(m.installed[i] != "old" and not m.is_stopped[i] for i in m.Node)


def can_go_on(m: Upgrades) -> bool:
    """The rollout is finished, or the operator may upgrade a node, or waits only for one that is down."""
    if all(m.installed[i] == "new" for i in m.Node) or (m.upgrades != UNLIMITED and m.upgrades_left == 0):
        return True
    return any(
        not m.is_alive(i) or (m.installed[i] == earlier and m.__may_replace__(i, later))
        for i in m.Node
        for earlier, later in m.__neighbors__
    )


@temporal(otherwise="the rollout is stuck half done")
def no_stuck_rollout(m: Upgrades) -> Formula:
    """Once a node has been upgraded, the remaining upgrades can always be completed without a further fault.

    A rollout is excused while a node is down.
    """
    # Upgrades count as faults. But only finitely many remain, so it suffices that the next one is always within reach.
    has_begun = Atom("has upgraded node", has_upgraded_node, if_never=NO_UPGRADE)
    return AG(implies(has_begun, reachable_without_faults(can_go_on)))
