"""The table of the timeouts and fair rules of the live nodes: what stops each in a period, or how often it runs.

The rules keep the order of the model, and nodes with the same status share a row. A handler has a row only if a guard
keeps it from a message that no handler can take, and a rule without fairness only if it is enabled.
"""

import ast
import linecache
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import groupby, islice
from typing import NamedTuple

from conclave.base.errors import Beyond, Position
from conclave.base.work import portion
from conclave.explaining.node_versions import is_of_other_version, owner_of
from conclave.explaining.why.continuation import is_scheduled
from conclave.explaining.why.finding_rows import join_labels
from conclave.explaining.why.questions.rules import why_stopped
from conclave.explaining.why.slicing.history import Point
from conclave.explaining.why.slicing.obstacles import Obstacles, actor_of, instance_of, is_idle, is_own_rule
from conclave.explaining.why.slicing.wording import Wording, reads_only_arguments
from conclave.hints.recording.events import Branch, Recording
from conclave.language.data.types import Plain
from conclave.language.model import Rule
from conclave.language.steps import Step
from conclave.language.timeouts.clock import RuleTimer
from conclave.semantics.results.deciding_lines import DecidingFact, DecidingLine
from conclave.semantics.traces.trace_text import short_place

_MAX_INSTANCES = 200
"""Of a rule with more steps, a row says how many are left out."""
_SHARE = 0.5
"""After this share of the work for a *Why*, a row only names the question about its rule."""
_MAX_NAMED = 3
"""The instances of one node that a row names."""
_POSITIVE_OPERATORS: dict[type[ast.cmpop], ast.cmpop] = {ast.NotEq: ast.Eq(), ast.NotIn: ast.In(), ast.IsNot: ast.Is()}


class _Status(NamedTuple):
    """``is_impossible``: whether the arguments alone rule the step out, as ``when(i != j)`` does."""

    text: str
    lines: tuple[DecidingLine, ...] = ()
    is_impossible: bool = False


class RuleTable:
    def __init__(self, wording: Wording, period: range) -> None:
        """``period`` has the numbers of the states."""
        self._wording = wording
        self._events = wording.events
        self._history = wording.history
        self._trace = wording.trace
        self._period = period
        self._is_spent = portion(_SHARE)
        self._steps = self._trace[period.start :]

    def rows(self) -> Iterator[DecidingFact]:
        recorder = self._history.recorder
        rules = [rule for rule in self._trace.model.rules if is_own_rule(rule)]
        rows = [row for rule in rules if recorder.records(rule) for row in self._rows(rule)]
        when = "At the end"
        if len(self._period) > 1:
            when = "In the loop" if self._is_loop else self._since
        if rows:
            yield DecidingFact(f"{when}, the timeouts and rules of the live nodes", is_heading=True)
        yield from rows

    @property
    def _is_loop(self) -> bool:
        return len(self._period) > 1 and self._period.start == self._trace.loop_start

    @property
    def _since(self) -> str:
        return f"After step {self._period.start}" if self._period.start else "From the start"

    def _rows(self, rule: Rule) -> Iterator[DecidingFact]:
        steps = self._instances(rule)
        labels: dict[str, list[str]] = {}
        lines: dict[str, list[DecidingLine]] = {}
        by_actor: dict[Plain, dict[Step, _Status]] = {}
        for step in islice(steps, _MAX_INSTANCES):
            if (status := self._status(rule, step)) is not None:
                by_actor.setdefault(actor_of(rule, step), {})[instance_of(rule, step)] = status
        for actor, statuses in by_actor.items():
            possible = {step: status for step, status in statuses.items() if not status.is_impossible} or statuses
            for text in dict.fromkeys(status.text for status in possible.values()):
                same = [step for step, status in possible.items() if status.text == text]
                is_partial = len(same) < len(possible) or rule.network is not None
                labels.setdefault(text, []).append(self._label(rule, actor, same if is_partial else []))
                lines.setdefault(text, []).extend(possible[same[0]].lines)

        for text, same_labels in labels.items():
            yield _row(rule, join_labels(same_labels), text, lines[text])
        if rest := sum(1 for _ in steps):
            yield _row(rule, "", f"{rest} more of its steps are not listed", [])

    def _instances(self, rule: Rule) -> Iterator[Step]:
        """Yield one step for each choice of arguments, whatever it draws at random, unless its node ends down.

        In an upgrade, the node has to end in the version of the rule.
        """
        states = [self._trace.states[at] for at in (self._period if self._is_loop else self._period[-1:])]
        seen = set()
        for step in self._history.recorder.steps(states[-1], [rule]):
            actor = actor_of(rule, step)
            if all(is_of_other_version(self._trace.model, state, rule, owner_of(rule, step)) for state in states):
                continue
            if instance_of(rule, step) not in seen:
                seen.add(instance_of(rule, step))
                if actor is None or not all(self._events.is_down(state, actor) for state in states):
                    yield step

    def _label(self, rule: Rule, actor: Plain, steps: Sequence[Step]) -> str:
        """Name a node, and the other arguments of some of its steps."""
        name = "" if actor is None else self._events.name(actor)
        others = ([one for place, one in enumerate(step.arguments) if place != rule.actor] for step in steps)
        choices = [", ".join(f"{one.name}={one.type.show(one.value)}" for one in given) for given in others]
        if len(choices) > _MAX_NAMED:
            choices[_MAX_NAMED:] = ["…"]
        return f"{name} ({'; '.join(choices)})".lstrip() if choices else name

    def _status(self, rule: Rule, step: Step) -> _Status | None:
        instance = instance_of(rule, step)
        taken = [one.number for one in self._steps if instance_of(one.rule, one.step) == instance]
        if taken:
            return None if rule.network else self._of_executions(taken)

        if self._is_spent():
            return None if rule.network else _Status(f"is not taken; --why {rule.method} says why")

        points = self._history.points(rule, self._period)
        recordings = {point: self._history.recorder.step(point.state, step) for point in points}
        guards = {point: recording.false_guard for point, recording in recordings.items() if recording.false_guard}
        passing = {point: recording for point, recording in recordings.items() if recording.obstacle is None}
        if rule.network is not None and (passing or not guards or self._can_be_received(rule, step)):
            return None
        if not passing and rule.network is None and not is_scheduled(rule):
            return None
        if passing:
            return self._of_enabled(rule, step, passing, guards)
        if guards:
            return self._of_guards("stopped", guards)
        if any(isinstance(recording.obstacle, Beyond) for recording in recordings.values()):
            return _Status("would pass a bound of the model")
        actor = actor_of(rule, step)
        cause = "" if actor is None else why_stopped(self._events, rule, actor, self._trace.states[-1])
        return _Status(f"stopped: the node is {cause}" if cause else "cannot run")

    def _can_be_received(self, rule: Rule, delivery: Step) -> bool:
        """Return whether some handler passes its guards for the message of a step, at some point of the period."""
        recorder = self._history.recorder
        handlers = [one for one in self._trace.model.rules if one.network == rule.network and is_own_rule(one)]
        return any(
            _message_of(step) == _message_of(delivery) and recorder.step(point.state, step).obstacle is None
            for handler in handlers
            for point in self._history.points(handler, self._period)
            for step in recorder.steps(point.state, [handler])
        )

    def _of_executions(self, numbers: Sequence[int]) -> _Status:
        times = {1: "once", 2: "twice"}.get(len(numbers), f"{len(numbers)} times")
        rule = self._trace[numbers[-1] - 1].rule
        is_useless = all(is_idle(self._history.recording(number)) for number in numbers)
        return _at_declaration(f"runs {times}{', and changes nothing' if is_useless else ''}", rule)

    def _of_guards(self, verb: str, guards: dict[Point, Branch]) -> _Status:
        """Name each guard that is false at some point, by the operand that decides it."""
        latest = {_false_part(guard): (point, guard) for point, guard in guards.items()}
        lines = tuple(self._wording.condition(guard, point.at) for point, guard in latest.values())
        is_impossible = all(reads_only_arguments(guard) for _, guard in latest.values())
        by_place = groupby(latest, lambda part: _place(latest[part][1].site.position))
        text = ", or ".join(", or ".join(parts) + place for place, parts in by_place)
        return _Status(f"{verb}: {text}", tuple(replace(line, is_detail=False) for line in lines), is_impossible)

    def _of_enabled(
        self, rule: Rule, step: Step, passing: dict[Point, Recording], guards: dict[Point, Branch]
    ) -> _Status:
        timer = self._history.timer_of(step)
        if timer is not None and (status := self._of_timer(timer, passing, guards)) is not None:
            return status
        if guards and is_scheduled(rule):
            return self._of_guards("stopped at times", guards)
        if all(map(is_idle, passing.values())):
            return _at_declaration("would change nothing", rule)
        if not is_scheduled(rule):
            return _at_declaration("could run, but need not: it has no fairness", rule)
        is_enabled = any(self._history.recorder.is_enabled(point.state, step) for point in passing)
        return _at_declaration("could run" if is_enabled else "passes its guards, but is not due", rule)

    def _of_timer(
        self, timer: RuleTimer, passing: dict[Point, Recording], guards: dict[Point, Branch]
    ) -> _Status | None:
        """Say how far a timer gets, and which lines restart it or which guard stops it. None if it has no duration."""
        starts = {point: start for point in passing if (start := self._history.timer_start_at(timer, point))}
        if not starts:
            return None
        furthest = max(starts, key=lambda point: starts[point].waited)
        oldest = starts[furthest]
        progress = f"{oldest.waited} of {oldest.duration}"

        restarts = {}
        waits = set()
        for step in self._steps:
            for restart in self._history.recording(step.number).restarts:
                if restart.timer is timer and (start := self._history.timer_start(timer, step.number - 1)):
                    line = self._wording.effect(restart, step.number)
                    restarts[f"{step.rule.method}{_place(restart.site.position)}"] = line
                    waits.add(start.waited)
        if restarts and (oldest.waited in waits or (self._is_loop and not guards)):
            bound = "" if waits == {oldest.waited} else "at most "
            return _Status(f"restarted after {bound}{progress}, by {' and '.join(restarts)}", tuple(restarts.values()))
        if stops := {point: guard for point, guard in guards.items() if self._is_loop or _is_after(point, furthest)}:
            return self._of_guards(f"stopped after {progress}", stops)
        lines = tuple(Obstacles(self._wording).duration(timer, oldest.number))
        return _Status(f"has waited {progress}{_place(timer.timeout.rule.position)}", lines)


def _row(rule: Rule, nodes: str, status: str, lines: Sequence[DecidingLine]) -> DecidingFact:
    text = f"{rule.method}{f' of {nodes}' if nodes else ''}: {status}"
    return DecidingFact(text, tuple(dict.fromkeys(lines)), columns=(rule.method, nodes, status))


def _at_declaration(text: str, rule: Rule) -> _Status:
    if rule.position is None:
        return _Status(text)
    source = linecache.getline(rule.position.file, rule.position.line).strip()
    return _Status(text + _place(rule.position), (DecidingLine(rule.position, source),))


def _message_of(delivery: Step) -> list[Plain]:
    """Return the target, the source and the content."""
    return [argument.value for argument in delivery.arguments[:3]]


def _is_after(point: Point, other: Point) -> bool:
    return (point.at, point.time) > (other.at, other.time)


def _false_part(guard: Branch) -> str:
    """Say which condition makes a guard false, without a double negation."""
    part = guard.operands[0] if len(guard.operands) == 1 else guard
    condition, value = _without_negation(part.site.node, part.result)
    text = ast.unparse(condition)
    is_identity = isinstance(condition, ast.Compare) and isinstance(condition.ops[-1], ast.Is)
    if is_identity or isinstance(condition, ast.BoolOp | ast.IfExp):
        text = f"({text})"
    return f"{text} is {str(value).lower()}"


def _without_negation(condition: ast.expr, value: bool) -> tuple[ast.expr, bool]:
    """Return the positive form of a condition that has this value, and the value of that form."""
    match condition:
        case ast.UnaryOp(ast.Not(), operand):
            return _without_negation(operand, not value)
        case ast.Compare(left, [operator], right) if type(operator) in _POSITIVE_OPERATORS:
            return ast.Compare(left, [_POSITIVE_OPERATORS[type(operator)]], right), not value
    return condition, value


def _place(position: Position | None) -> str:
    return "" if position is None else f" ({short_place(position)})"
