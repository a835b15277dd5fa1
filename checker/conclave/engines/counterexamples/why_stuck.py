"""Explains what keeps a run from the goal of a property, in the author's own conditions and lines.

Each decision that the run keeps making (``decisions.py``) is switched in turn. It is an *obstacle* if the run then
attains its goal, and breaks no invariant to get there. One more link leads to the step that keeps it so: the last write
that the condition depends on, or the sender of the message that restarts the timer.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import islice
from time import thread_time

from conclave.base.errors import ConclaveError
from conclave.engines.counterexamples.blame import FaultEvents
from conclave.engines.counterexamples.continuation import Schedule, eager_schedule, is_scheduled
from conclave.engines.counterexamples.counterfactual import Counterfactual
from conclave.engines.counterexamples.decisions import MAX_STEPS, Decision, Decisions, Kind
from conclave.engines.counterexamples.obstacle_wording import ObstacleWording
from conclave.engines.counterexamples.switches import SiteKind, Switch, SwitchedInterpreter, attributes_of
from conclave.engines.counterexamples.why_temporal import describe_random_choices, describe_zeno
from conclave.language.model import State
from conclave.language.properties import Scope
from conclave.semantics.results.model_properties import state_properties
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.trace import TraceStep

_MAX_OBSTACLES = 2
_SECONDS_FOR_FAULTS = 0.4
"""No obstacle is tried in the last part of the time, which is left to the faults."""


def explain_obstacles(counterfactual: Counterfactual, faults: FaultEvents) -> list[str]:
    """Return a clause for each obstacle that is confirmed in time."""
    trace = counterfactual.trace
    loop = () if trace.loop_start is None else trace.steps[trace.loop_start :]
    clauses = []
    with suppress(ConclaveError, ReplayError):
        if loop and (zeno := describe_zeno(trace, loop)):
            return [zeno]
        if (luck := describe_random_choices(trace, loop)) and counterfactual.can_be_lucky():
            return [luck]
        if counterfactual.goal.tests and faults.wording.names_rules:
            search = _ObstacleSearch(counterfactual, loop)
            for obstacle in search.obstacles():
                clauses.append(ObstacleWording(search.interpreter, faults, obstacle).clause())
            if loop and not clauses and not counterfactual.is_eagerly_stuck:
                return ["the loop depends on its order of steps: it ends if each step is taken as soon as it can be"]
    return clauses


class _ObstacleSearch:
    def __init__(self, counterfactual: Counterfactual, loop: tuple[TraceStep, ...]) -> None:
        self._counterfactual = counterfactual
        self._goal = counterfactual.goal
        prefix = counterfactual.trace.steps[: len(counterfactual.trace) - len(loop)]
        self._approach = prefix[max((step.number for step in prefix if not is_scheduled(step.rule)), default=0) :]
        """The way to the loop, from the last fault or optional step on."""
        self.interpreter = SwitchedInterpreter(counterfactual.trace.model)
        self._decisions = Decisions(self.interpreter, self._goal, loop)

        properties = (prop for prop in state_properties(self.interpreter.model) if prop.scope is Scope.ALWAYS)
        self._invariants = [prop.function for prop in properties if not prop.is_witness and not prop.is_about_steps]
        for state in self._goal.loop[:MAX_STEPS]:
            self._invariants = [holds for holds in self._invariants if self.interpreter.evaluate(holds, state)]

    def obstacles(self) -> Iterator[Decision]:
        """Yield confirmed decisions that do not resemble each other. The weaker kinds count only alone."""
        found: list[Decision] = []
        for decision, start, schedule in sorted(self._trials(), key=lambda trial: trial[0].kind):
            if len(found) == _MAX_OBSTACLES or (found and decision.kind >= Kind.GUARD):
                break
            if not any(map(decision.resembles, found)) and self._is_obstacle(decision.switch, start, schedule):
                found.append(decision)
                yield decision
        if len(found) == 1 and found[0].switch.site.kind is SiteKind.CONDITION:
            yield from islice(self._decisions_behind(found[0]), 1)

    def _decisions_behind(self, obstacle: Decision) -> Iterator[Decision]:
        """Yield the obstacles on the way to the loop that decide what a condition reads, or what its step has done."""
        names = list(self.interpreter.model.variables)
        read = [names.index(name) for name in attributes_of(obstacle.switch.site) if name in names]
        for decision in reversed(self._decisions.made_in(self._approach)):
            if decision.resembles(obstacle) or decision.kind >= Kind.WRITE or decision.effects is None:
                continue
            effect, other = decision.effects
            is_own_work = not obstacle.taken and decision.switch.method == obstacle.switch.method
            if is_own_work or any(effect.state[k] != other.state[k] for k in read):
                lead_in = [step for step in self._approach if step.number >= decision.taken[0].number]
                if self._is_obstacle(decision.switch, decision.state, self._counterfactual.schedule, lead_in):
                    yield decision

    def _trials(self) -> Iterator[tuple[Decision, State, Schedule]]:
        """Yield each decision with a state and a schedule from which the run misses its goal."""
        counterfactual = self._counterfactual
        repeated = self._decisions.in_loop()
        if not self._goal.comes_and_goes and not counterfactual.is_eagerly_stuck:
            # In another order, the run passes its branches and guards. Forcing one would only be a shortcut.
            repeated = [decision for decision in repeated if decision.kind not in (Kind.BRANCH, Kind.GUARD)]
        yield from ((decision, self._goal.loop[0], counterfactual.schedule) for decision in repeated)

        if self._goal.comes_and_goes or not self._approach:
            return
        start = self._approach[0].before
        eager = eager_schedule(counterfactual.trace.model)
        if not counterfactual.attains_goal(counterfactual.rerun_from(start), eager):
            known = {decision.switch[:3] for decision in repeated}
            earlier = (decision for decision in self._decisions.made_in(self._approach) if decision.holds_back)
            yield from ((decision, start, eager) for decision in earlier if decision.switch[:3] not in known)

    def _is_obstacle(self, switch: Switch, start: State, schedule: Schedule, lead_in: Sequence[TraceStep] = ()) -> bool:
        """Return whether the switch gets the run from ``start``, through the steps ``lead_in``, to its goal."""
        if thread_time() > self._counterfactual.until - _SECONDS_FOR_FAULTS:
            return False
        run = self._counterfactual.rerun_from(start, self.interpreter)

        def on_step(is_met: bool) -> None:
            # A forced guard would go on firing after it has done its work.
            self.interpreter.switch = None if is_met and not self._goal.comes_and_goes else switch
            if not all(self.interpreter.evaluate(holds, run.state) for holds in self._invariants):
                raise ReplayError("the switch breaks an invariant")

        self.interpreter.switch = switch
        with suppress(ConclaveError, ReplayError):
            for step in lead_in:
                run.repeat(step, ())
            return self._counterfactual.attains_goal(run, schedule, on_step)
        return False
