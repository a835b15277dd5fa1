"""Puts an obstacle into words: the step, the condition with its line and values, and the write that keeps it so."""

import sys
from itertools import islice
from pathlib import Path

from conclave.engines.counterexamples.blame import FaultEvents
from conclave.engines.counterexamples.causality import StatePath, value_at, with_values
from conclave.engines.counterexamples.decisions import Decision, Kind
from conclave.engines.counterexamples.false_parts.scope import text_of
from conclave.engines.counterexamples.switches import Site, SiteKind, SwitchedInterpreter, attributes_of
from conclave.language.steps import Step
from conclave.language.timeouts.clock import RuleTimer
from conclave.semantics.traces.state_wording import StateWording
from conclave.semantics.traces.trace import TraceStep
from conclave.semantics.traces.trace_text import join_with_and, printable


class ObstacleWording:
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

        step = obstacle.taken[0]
        action = "expires" if step.rule.expiry else "is taken"
        event = f"in step {step.number}, {_name(step)} {f'takes {self._receipt(step)}' if step.received else action}"
        if obstacle.kind is Kind.DISTURBANCE:
            return f"{event}, as in every round; without that step, the run settles"
        if self._site.kind is SiteKind.WRITE:
            return f"{event}{self._difference(step)}; the violation needs that write ({self._line(self._site)})"
        if obstacle.kind is Kind.IDLE_STEP:
            return f"{event} without effect, because {self._condition()}"
        return f"{event}{self._difference(step)}, because {self._condition()}"

    def _difference(self, step: TraceStep) -> str:
        """Say what a step does, or leaves undone, that the switch would change."""
        assert self._obstacle.effects is not None
        effect, other = self._obstacle.effects
        parts = []
        for cell in islice(self._faults.graph.differences(effect.state, other.state), 2):
            verb = "stays" if value_at(step.before, cell) == value_at(effect.state, cell) else "becomes"
            parts.append(self._faults.describe_value(effect.state, cell, verb))
        differing = (one for one in (*effect.sent, *other.sent) if (one in effect.sent) != (one in other.sent))
        if message := next(differing, None):
            verb = "sends" if message in effect.sent else "does not send"
            parts.append(f"it {verb} {self._faults.describe_content(message)}")
        return f", and {join_with_and(parts)}" if parts else ""

    def _receipt(self, step: TraceStep) -> str:
        assert step.received is not None
        sent = self._faults.graph.sending_step(step)
        sender = self._trace[sent - 1] if sent else None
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
        name = Step(timer.timeout.rule.name, timer.arguments)
        return f"{name} never expires: it needs {needed}, but {restart}{trigger}"

    def _condition(self) -> str:
        obstacle = self._obstacle
        text = text_of(self._site.node)
        formatter = StateWording.of(self._trace.model).value_formatter(self._trace)
        read = dict(self._interpreter.values_read(obstacle.state, obstacle.step, self._site, formatter))
        known = {text, *(argument.name for argument in obstacle.step.arguments)}
        values = ", ".join(f"{name} = {value}" for name, value in read.items() if name not in known)
        details = "; ".join(filter(None, [self._line(self._site), values]))
        return printable(f"`{text}` is {str(obstacle.switch.value).lower()} ({details}){self._keeper()}")

    def _keeper(self) -> str:
        """Name the last write without which the condition would have the other value."""
        obstacle = self._obstacle
        graph = self._faults.graph
        number = obstacle.taken[0].number if obstacle.taken else (self._trace.loop_start or len(self._trace)) + 1
        for writer, cells in reversed(graph.live_writes(number).items()):
            for cell in (cell for cell in cells if cell[0] not in graph.links):
                undone = with_values(obstacle.state, {cell: cells[cell]})
                visits = self._interpreter.attempt(undone, obstacle.step).visits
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
