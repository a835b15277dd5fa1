"""Explains what keeps a run from the goal of a property, in the author's own conditions and lines.

Each decision that the run keeps making (``decisions.py``) is switched in turn. It is an *obstacle* if the run then
attains its goal, and breaks no invariant to get there. One more link leads to the step that keeps it so: the last write
that the condition depends on, or the sender of the message that restarts the timer.
"""

import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import islice
from pathlib import Path
from time import thread_time

from conclave.base.errors import ConclaveError
from conclave.engines.counterexamples.blame import FaultEvents
from conclave.engines.counterexamples.causality import StatePath, value_at, with_values
from conclave.engines.counterexamples.continuation import Schedule, eager_schedule, is_scheduled
from conclave.engines.counterexamples.counterfactual import Counterfactual
from conclave.engines.counterexamples.decisions import MAX_STEPS, Decision, Decisions, Kind
from conclave.engines.counterexamples.false_parts.scope import text_of
from conclave.engines.counterexamples.switches import Site, SiteKind, Switch, SwitchedInterpreter, attributes_of
from conclave.engines.counterexamples.why_temporal import describe_random_choices, describe_zeno
from conclave.language.model import State
from conclave.language.properties import Scope
from conclave.language.steps import Step
from conclave.language.timeouts.clock import RuleTimer
from conclave.semantics.results.model_properties import state_properties
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.state_wording import StateWording
from conclave.semantics.traces.trace import TraceStep
from conclave.semantics.traces.trace_text import join_with_and, printable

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
                clauses.append(_Wording(search.interpreter, faults, obstacle).clause())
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
        """Yield confirmed decisions of different kinds. Those from a guard on count only if there is no other."""
        found: list[Decision] = []
        for decision, start, schedule in sorted(self._trials(), key=lambda trial: trial[0].kind):
            if len(found) == _MAX_OBSTACLES or (found and decision.kind >= Kind.GUARD):
                break
            is_news = all(decision.kind != one.kind and decision.switch.site is not one.switch.site for one in found)
            if is_news and self._is_obstacle(decision.switch, start, schedule):
                found.append(decision)
                yield decision
        if len(found) == 1 and found[0].switch.site.kind is SiteKind.CONDITION:
            yield from islice(self._decisions_behind(found[0]), 1)

    def _decisions_behind(self, obstacle: Decision) -> Iterator[Decision]:
        """Yield the obstacles on the way to the loop that decide what a condition reads, or what its step has done."""
        site = obstacle.switch.site
        names = list(self.interpreter.model.variables)
        read = [names.index(name) for name in attributes_of(site) if name in names]
        for decision in reversed(self._decisions.made_in(self._approach)):
            if decision.switch.site is site or decision.kind >= Kind.WRITE or decision.effects is None:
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
        start, eager = self._approach[0].before, eager_schedule(counterfactual.trace.model)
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


class _Wording:
    def __init__(self, interpreter: SwitchedInterpreter, faults: FaultEvents, obstacle: Decision) -> None:
        self._interpreter = interpreter
        self._faults = faults
        self._trace = faults.trace
        self._obstacle = obstacle
        self._site = obstacle.switch.site

    def clause(self) -> str:
        obstacle = self._obstacle
        if obstacle.timer is not None:
            return self._restart(obstacle.timer)
        if not obstacle.taken:
            return f"{obstacle.step} stays disabled, because {self._condition()}"

        step, *again = obstacle.taken
        action = "expires" if step.rule.expiry else "is taken"
        event = f"in step {step.number}, {_name(step)} {f'takes {self._receipt(step)}' if step.received else action}"
        if obstacle.kind is Kind.GUARD:
            return f"{event}, as in every round; without that step, the run settles"
        if self._site.kind is SiteKind.WRITE:
            return f"{event}{self._difference(step)}; the violation needs that write ({self._line(self._site)})"
        if obstacle.kind is Kind.IDLE_STEP:
            numbers = [str(other.number) for other in again[:2]]
            event += " without effect" + (f" (as in step {join_with_and(numbers)})" if again else "")
            return f"{event}, because {self._condition()}"
        return f"{event}{self._difference(step)}, because {self._condition()}"

    def _difference(self, step: TraceStep) -> str:
        """Say what a step does, or leaves undone, that the switch would change."""
        assert self._obstacle.effects is not None
        effect, other = self._obstacle.effects
        cells = list(self._faults.graph.differences(effect.state, other.state))[:2]
        verbs = [
            "stays" if value_at(step.before, cell) == value_at(effect.state, cell) else "becomes" for cell in cells
        ]
        parts = [self._faults.describe_value(effect.state, cell, verb) for cell, verb in zip(cells, verbs, strict=True)]
        sent = [f"it sends {self._faults.describe_content(one)}" for one in effect.sent if one not in other.sent]
        unsent = [
            f"it does not send {self._faults.describe_content(one)}" for one in other.sent if one not in effect.sent
        ]
        parts += (sent or unsent)[:1]
        return f", and {join_with_and(parts)}" if parts else ""

    def _receipt(self, step: TraceStep) -> str:
        assert step.received is not None
        arrows = (arrow for arrow in self._faults.arrows if arrow.end == step.number and arrow.message == step.received)
        sender = next((self._trace[arrow.sent - 1] for arrow in arrows if arrow.sent), None)
        origin = f" (sent by {sender.rule.method})" if sender and sender.received is None else ""
        return self._faults.describe_receipt(step.received) + origin

    def _restart(self, timer: RuleTimer) -> str:
        clocked = self._interpreter.clocked
        assert clocked is not None
        step = max(self._obstacle.taken, key=lambda step: clocked.moment(step.before).waited(timer))
        now = clocked.moment(step.before)
        waited, needed = (ticks * clocked.clock.resolution for ticks in (now.waited(timer), now.duration(timer)[0]))
        trigger = f", on {self._receipt(step)}" if step.received else ""
        restart = f"{step.rule.method} restarts it after {waited} in step {step.number} ({self._line(self._site)})"
        return (
            f"{Step(timer.timeout.rule.name, timer.arguments)} never expires: it needs {needed}, but {restart}{trigger}"
        )

    def _condition(self) -> str:
        obstacle = self._obstacle
        text = text_of(self._site.node)
        formatter = StateWording.of(self._trace.model).value_formatter(self._trace)
        read = dict(self._interpreter.values_read(obstacle.state, obstacle.step, self._site, formatter))
        values = ", ".join(f"{name} = {value}" for name, value in read.items() if name != text and name != "i")
        details = "; ".join(filter(None, [self._line(self._site), values]))
        return printable(f"`{text}` is {str(obstacle.switch.value).lower()} ({details}){self._keeper()}")

    def _keeper(self) -> str:
        """Name the last write without which the condition would have the other value."""
        obstacle = self._obstacle
        graph = self._faults.graph
        number = obstacle.taken[0].number if obstacle.taken else (self._trace.loop_start or len(self._trace)) + 1
        for writer, cells in reversed(graph.live_writes(number).items()):
            for cell in (cell for cell in cells if cell[0] not in graph.links):
                visits = self._interpreter.attempt(
                    with_values(obstacle.state, {cell: cells[cell]}), obstacle.step
                ).visits
                if {visit.value for visit in visits if visit.site is self._site} == {not obstacle.switch.value}:
                    return f", since {self._write(self._trace[writer - 1], cell)}"
        return ""

    def _write(self, step: TraceStep, cell: StatePath) -> str:
        assert step.state is not None
        variable = self._faults.resolve_path(cell[:1])[0]
        sites = (visit.site for visit in self._interpreter.attempt(step.before, step.step).visits)
        writes = [site for site in sites if site.kind is SiteKind.WRITE and variable in attributes_of(site)]
        line = f" ({self._line(writes[-1])})" if writes else ""
        return f"{_name(step)} sets {self._faults.describe_value(step.state, cell, 'to')} in step {step.number}{line}"

    def _line(self, site: Site) -> str:
        own_file = getattr(sys.modules.get(type(self._trace.model).__module__), "__file__", site.file)
        return f"line {site.node.lineno}" if site.file == own_file else f"{Path(site.file).name}:{site.node.lineno}"


def _name(step: TraceStep) -> str:
    arguments = step.step.arguments
    return str(Step(step.rule.method, arguments[:1] if step.received else arguments))
