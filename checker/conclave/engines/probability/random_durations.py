"""An MDP in which chance, and not the scheduler, decides in which tick a random timer expires.

Each doubt goes against the scheduler, so a trap of this MDP refutes a claim, but the lack of one proves nothing.
"""

from dataclasses import dataclass

import numpy as np

from conclave.engines.liveness.graph.csr import BoolArray
from conclave.engines.liveness.graph.labels import is_tick
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.probability.mdp import ModelMdp
from conclave.language.rules import RuleKind
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.traces.random_loops import drawn_timers


@dataclass(frozen=True)
class TimedMdp(ModelMdp):
    """Each field is a mask of choices.

    is_expiry: a random timer expires.
    is_tick: time passes.
    is_urgent: any other step for which time may have to wait.
    """

    is_expiry: BoolArray
    is_tick: BoolArray
    is_urgent: BoolArray

    def enforceable(self, choices: BoolArray) -> BoolArray:
        """The scheduler can take an expiry or a tick only if it accepts each one that chance may pick instead."""
        is_drawn = self.is_expiry | self.is_tick
        may_leave = self._beside(is_drawn & ~choices)
        # If time cannot pass, chance need not let a timer expire: it may wait for a step that is due.
        is_awaited = self.is_urgent & ~self._beside(self.is_tick)
        may_leave |= self._beside(is_awaited) & ~self._beside(is_awaited & choices)
        return choices & ~(is_drawn & may_leave)

    def _beside(self, choices: BoolArray) -> BoolArray:
        """Return all choices of the states that have one of these."""
        sources = self.sources
        return np.asarray(np.bincount(sources[choices], minlength=self.states)[sources] > 0)


def with_random_durations(mdp: ModelMdp, runs: RunGraph) -> TimedMdp:
    model = runs.exploration.model
    random = {timer.timeout.rule.name for timer in drawn_timers(model)}
    is_regular = runs.labels_of(lambda rule: rule.kind is not RuleKind.FAULT)
    expiries = is_regular & runs.labels_of(lambda rule: rule.method in random)
    expiries |= runs.labels.horizon()  # the step that a bound cuts off may be one
    ticks = is_regular & runs.labels_of(is_tick)
    urgent = runs.labels_of(timing_of(model).is_urgent) & ~expiries & ~ticks
    masks = (np.append(labels, False)[mdp.labels] for labels in (expiries, ticks, urgent))
    return TimedMdp(mdp.choices, mdp.branches, mdp.targets, mdp.labels, mdp.transitions, *masks)
