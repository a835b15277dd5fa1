"""Finds what stops each step that could make a write, a send or a restart of a timer (``aims.py``).

The *period* is the part of the run in which that effect is missing. An *obstacle* is a fact about one line and one
step, such as a false guard or a lost message.
"""

import linecache
from collections.abc import Iterable, Iterator, Sequence
from copy import copy
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import islice, pairwise

from conclave.base.work import EXAMINED_LINE, spend
from conclave.explaining.node_versions import is_of_other_version, owner_of
from conclave.explaining.why.arrows import Arrow, MessageOutcome
from conclave.explaining.why.slicing.addressing import ANY, Addressing
from conclave.explaining.why.slicing.aims import Aim
from conclave.explaining.why.slicing.history import Point, StartCause
from conclave.explaining.why.slicing.possible_effects import EffectKind, PossibleEffect, possible_effects
from conclave.explaining.why.slicing.skipping import skipping_branch
from conclave.explaining.why.slicing.wording import (
    Wording,
    is_decided_by_parameters,
    is_trivial,
    reads_only_arguments,
)
from conclave.hints.recording.cells import cell_name, cell_value, show_cell
from conclave.hints.recording.events import (
    Branch,
    BranchKind,
    Cell,
    Effect,
    Recording,
    Send,
    Value,
    ValueKind,
    Write,
    inputs_of,
)
from conclave.language.data.types import Plain
from conclave.language.data.values import to_view
from conclave.language.faults.partial_sends import unsent
from conclave.language.model import Rule, RuleAction, State
from conclave.language.rules import RuleKind
from conclave.language.steps import Message, Step
from conclave.language.timeouts.clock import RuleTimer
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.deciding_lines import DecidingLine
from conclave.semantics.traces.trace import TraceStep

_MAX_CANDIDATES = 1000
_MAX_INSTANCES = 32
"""The steps of one rule that are tried for an aim."""
_MAX_EVENTS = 6
"""The latest executions of a step, or messages to a handler, that are looked at."""

_SILENT_KINDS = (BranchKind.BOUND, BranchKind.LOOP, BranchKind.ASSERTION)


@dataclass(frozen=True)
class Obstacle:
    """A fact of the run, with its lines.

    step: the step that the text names, or 0.
    is_taken: whether it is about what that step has done.
    awaited: the missing send, if the fact is only that a handler gets no message.
    """

    text: str
    lines: list[DecidingLine] = field(default_factory=list)
    node: Plain = None
    step: int = 0
    is_taken: bool = False
    awaited: Aim | None = None


class Obstacles:
    def __init__(self, wording: Wording) -> None:
        """The period is the whole run; ``between`` gives a part of it."""
        self._history = wording.history
        self._trace = wording.trace
        self._model = wording.model
        self._wording = wording
        self._events = self._wording.events
        self._interpreter = Interpreter(self._model)
        self._addressing = Addressing(self._model)
        self._lines = [line for line in possible_effects(self._model) if is_own_rule(line.rule)]
        self._period = range(len(self._trace.states))

    def between(self, first: int, last: int) -> Obstacles:
        """Return the obstacles in the states from number ``first`` to ``last``, whatever happens later."""
        part = copy(self)
        part._period = range(first, last + 1)
        return part

    def of_method(self, name: str) -> Obstacles:
        """Return the obstacles to the lines of one rule."""
        part = copy(self)
        part._lines = [line for line in self._lines if line.rule.method == name]
        return part

    @property
    def _is_cut_short(self) -> bool:
        return self._period[-1] < len(self._trace)

    @property
    def _during(self) -> str:
        first = self._period[0]
        last = self._period[-1]
        if first == last:
            return describe_state(last)
        return f"after steps {first} to {last}" if first else f"from the start to step {last}"

    @property
    def _is_loop(self) -> bool:
        return self._period.start == self._trace.loop_start and not self._is_cut_short

    @property
    def _last_state(self) -> State:
        return self._trace.states[self._period[-1]]

    def _sent(self, send: Send, step: TraceStep) -> Obstacle:
        content = self._events.describe_content(send.message)
        text = f"{_name(step.rule, step.step)} sends {content} in step {step.number}"
        return Obstacle(text, self._lines_of(send, step.number), step.actor, step.number)

    def _lines_of(self, effect: Effect, number: int) -> list[DecidingLine]:
        """Return an effect after the conditions that it depends on. All but the nearest two are details."""
        branches = [*effect.controls, *_branches_behind(effect.sources)]
        telling = [one for one in branches if one.kind not in _SILENT_KINDS and not self._is_for_others(one)]
        telling = [one for one in telling if one.site.line != effect.site.line and not _picks_targets(one, effect)]
        telling = [one for one in telling if not self._wording.only_arms(one, number)]
        calls = [DecidingLine(call.position, call.text, step=number) for call in effect.callers[-1:]]
        lines = (self._condition(branch, number - 1, number, branch in telling[-2:]) for branch in branches)
        assignments = self._wording.assignments(effect.sources, number - 1, number)
        return _without_repeats([*lines, *calls, *assignments, self._wording.effect(effect, number)])

    def _condition(self, branch: Branch, at: int, number: int | None, is_shown: bool = True) -> DecidingLine:
        return replace(self._wording.condition(branch, at, number), is_detail=not is_shown)

    def to_aim(self, aim: Aim) -> Iterator[Obstacle]:
        for line in self._lines:
            if of_line := aim.at_line(self._model, line):
                yield from self._of_line(of_line, line)

    def _of_line(self, aim: Aim, line: PossibleEffect) -> Iterator[Obstacle]:
        spend(EXAMINED_LINE)
        if aim.handler is not None:
            if not self._addressing.can_trigger(line, aim.handler):
                return
            kinds = self._addressing.kinds_of(line) & self._addressing.awaited(aim.handler)
            aim = replace(aim, action=self._sending(kinds, aim.keys[1]))
        if line.rule.network is not None:
            for source, target in self._links_to(line, aim.keys):
                yield from self._of_handler(aim, line, source, target)
            return
        instances: dict[object, Step] = {}
        for step in islice(self._interpreter.steps(self._trace.initial, [line.rule]), _MAX_CANDIDATES):
            if self._addressing.fits(line, aim.keys, {argument.name: argument.value for argument in step.arguments}):
                instances.setdefault(instance_of(line.rule, step), step)
        for step in islice(instances.values(), _MAX_INSTANCES):
            keys = tuple(argument.value for argument in instance_of(line.rule, step).arguments)
            is_own_timer = aim.kind is EffectKind.RESTART and (line.rule.method, keys) == (aim.name, aim.keys)
            if not is_own_timer:
                yield from self._of_step(aim, line, step)

    def _ends_in_other_version(self, rule: Rule, process: Plain) -> bool:
        """Of such a rule, only the steps count that the process has taken in the period."""
        return is_of_other_version(self._model, self._last_state, rule, process)

    def _sending(self, kinds: Iterable[str], target: Plain) -> str:
        return " ".join(filter(None, ["send", " or ".join(sorted(kinds)), "to", self._events.name(target)]))

    # Steps that are taken.

    def _of_execution(self, aim: Aim, line: PossibleEffect, step: TraceStep) -> Iterator[Obstacle]:
        """Yield the branch that skips a line, or else what makes its write useless."""
        number = step.number
        recording = self._history.recording(number)
        effects = list(filter(aim.is_target_of, line.effects_in(recording)))
        event = self._event(step)
        if not effects:
            branch = skipping_branch(self._addressing, aim, line, recording)
            if branch is not None and not self._is_for_others(branch) and (omission := _omission(aim, line, recording)):
                text = f"{event} without effect, and {omission}" if is_idle(recording) else f"{event}, but {omission}"
                obstacle = self._stopped(text, branch, number - 1, number)
                yield replace(obstacle, node=step.actor, step=number, is_taken=True)
        elif aim.cell is not None and isinstance(effects[-1], Write):
            yield from self._of_write(aim, aim.cell, effects[-1], step)
        elif aim.handler is not None and isinstance(send := effects[-1], Send):
            of_step = self._history.arrows_by_step.get(number, ())
            arrows = (arrow for arrow in of_step if (arrow.sent, arrow.message) == (number, send.message))
            if not any(self._can_lead_to(aim.handler, arrow, *aim.keys) for arrow in arrows):
                yield self._sent(send, step)

    def _of_write(self, aim: Aim, cell: Cell, write: Write, step: TraceStep) -> Iterator[Obstacle]:
        """Yield a write if its value is of no use."""
        number = step.number
        after = self._trace.states[number]
        if not aim.is_wanted(cell_value(self._model, cell, after)):
            name = cell_name(self._model, cell)
            value = show_cell(self._model, cell, after)
            is_kept = self._history.last_change(cell, number).number < number
            change = f"leaves {name} at {value}" if is_kept else f"sets {name} to {value}"
            last = next(filter(aim.is_target_of, reversed(self._history.recording(number).writes)), write)
            text = f"{self._event(step)}, and {change}"
            yield Obstacle(text, self._lines_of(last, number), step.actor, number, is_taken=True)

    def _event(self, step: TraceStep) -> str:
        action = f"gets {self._events.describe_receipt(step.received)}" if step.received else "runs"
        return f"{_name(step.rule, step.step)} {action} in step {step.number}"

    def _is_for_others(self, branch: Branch) -> bool:
        """Return whether a condition only reserves a line for another kind of message."""
        reads_cell = any(value.cell is not None for value in inputs_of(branch.deciding_values))
        tests = (operand.site.node for operand in branch.operands or [branch])
        return not reads_cell and all(map(self._addressing.is_dispatch, tests))

    def _stopped(self, text: str, branch: Branch, at: int, number: int | None = None) -> Obstacle:
        """Return a condition as an obstacle, with the assignments and the helpers behind its values."""
        inner = sorted(_branches_behind(branch.deciding_values), key=lambda one: one.result != branch.result)
        lines = [*self._wording.assignments(branch.deciding_values, at, number), self._condition(branch, at, number)]
        lines += (
            self._condition(one, at, number, not is_trivial(one) and not reads_only_arguments(one)) for one in inner
        )
        return Obstacle(text, _without_repeats(lines))

    # Rules and timeouts.

    def _of_step(self, aim: Aim, line: PossibleEffect, step: Step) -> Iterator[Obstacle]:
        instance = instance_of(line.rule, step)
        past = self._trace[: self._period[-1]]
        taken = [one for one in past if one.state and instance_of(one.rule, one.step) == instance]
        repeated = [one for one in taken if one.number > self._period.start]
        if not repeated and self._ends_in_other_version(line.rule, owner_of(line.rule, step)):
            return
        if not repeated:
            yield from self._of_absent_step(aim, line, step)
        if not self._stays_down(actor_of(line.rule, step)):
            for execution in reversed(repeated[-_MAX_EVENTS:] or taken[-1:]):
                yield from self._of_execution(aim, line, execution)

    def _of_absent_step(self, aim: Aim, line: PossibleEffect, step: Step) -> Iterator[Obstacle]:
        actor = actor_of(line.rule, step)
        could = f"{step} could {aim.action}, but"
        if self._stays_down(actor):
            yield Obstacle(f"{could} {self._events.name(actor)} is down", node=actor)
            return

        owner = owner_of(line.rule, step)
        points = list(self._history.points(line.rule, self._period))
        own = [point for point in points if not is_of_other_version(self._model, point.state, line.rule, owner)]
        is_throughout = len(own) == len(points)
        recordings = {point: self._history.recorder.step(point.state, step) for point in own}
        guards = {point: recording.false_guard for point, recording in recordings.items() if recording.false_guard}
        enabled = [point for point, recording in recordings.items() if recording.obstacle is None]
        during = (
            self._during if is_throughout else f"while {self._events.name(owner)} runs the {line.rule.release} version"
        )
        if enabled:
            last = enabled[-1]
            timer = self._history.timer_of(step)
            branch = skipping_branch(self._addressing, aim, line, recordings[last])
            if timer is not None and self._ends_down(actor):
                yield Obstacle(f"{could} {self._events.describe_downtime(actor, self._period[-1])}", node=actor)
            elif timer is not None:
                yield from self._of_timer(could, timer, actor)
            elif not guards:
                is_forever = self._trace.loop_start is not None
                fairness = ", and has no fairness" if is_forever and not line.rule.is_fair else ""
                text = f"{could} is not taken {during}{fairness}"
                yield Obstacle(text, [_unexecuted(line)], actor)
            elif window := self._last_window(recordings):
                text = f"{could} is not taken while it is enabled, {describe_times(window[0], window[-1])}"
                yield Obstacle(text, [_unexecuted(line)], actor, window[-1].at)
            if branch is not None and (omission := _omission(aim, line, recordings[last])):
                text = f"if {step} runs {_describe_point(last)}, it {omission}"
                yield replace(self._stopped(text, branch, last.at), node=actor, step=last.at)
        elif not guards:
            is_paused = self._events.is_paused(self._last_state, actor)
            how = "suspended" if self._events.is_suspended(self._last_state, actor) else "paused"
            reason = f"{self._events.name(actor)} is {how}" if is_paused else "cannot be taken"
            yield Obstacle(f"{could} {reason} {describe_state(self._period[-1])}", [_unexecuted(line)], actor)

        latest = {decision_of(guard): point for point, guard in guards.items()}
        for point in latest.values():
            varies = bool(enabled) or len(latest) > 1
            when = _describe_point(point) if varies else during
            obstacle = self._stopped(f"{could} is disabled {when}", guards[point], point.at)
            yield replace(obstacle, node=actor, step=point.at if varies else 0)

    def _last_window(self, recordings: dict[Point, Recording]) -> list[Point]:
        """Return the last points in a row at which a step is enabled until time disables it, if there are any."""
        points = list(recordings)
        is_enabled = [recording.obstacle is None for recording in recordings.values()]
        for end in range(len(points) - 1, 0, -1):
            if is_enabled[end - 1] and not is_enabled[end] and self._history.is_reached_by_time(points[end]):
                first = next((k for k in range(end - 1, 0, -1) if not is_enabled[k - 1]), 0)
                return points[first:end]
        return []

    def _of_timer(self, could: str, timer: RuleTimer, actor: Plain) -> Iterator[Obstacle]:
        """Yield the lines that restart a timer in the period, or else the time that it has left."""
        points = self._history.points(self._history.rule_of(timer), self._period)
        start_at = {point: self._history.timer_start_at(timer, point) for point in points}
        starts = [start for start in start_at.values() if start]
        if not starts:
            return
        oldest = max(starts, key=lambda start: start.waited)
        again = [one for one in starts if one.number > self._period.start and one.cause is not StartCause.EXPIRY]
        if again and again[0] is starts[0] and starts[0].cause is StartCause.ENABLED and not self._is_loop:
            again = [one for one in again if one.number > starts[0].number]  # the first start is no restart
        restarts = {one.effect.site: (one.number, one.effect) for one in again if one.effect is not None}
        progress = f"{could} its timer gets only to {oldest.waited} of {oldest.duration}"
        for number, effect in restarts.values():
            step = self._trace[number - 1]
            receipt = f", on {self._events.describe_receipt(step.received)}" if step.received else ""
            text = f"{progress}: {step.rule.method} restarts it in step {number}{receipt}"
            yield Obstacle(text, self._lines_of(effect, number), actor, number)
        if not restarts:
            lines = self.duration(timer, oldest.number)
            if oldest.effect is not None:
                note = "starts the timer" if isinstance(oldest.effect, Write) else ""
                lines.append(replace(self._wording.effect(oldest.effect, oldest.number), note=note))
            text = f"{could} its timer has run for {oldest.waited} of {oldest.duration} since {oldest.origin}"
            stops = (later for one, later in pairwise(start_at) if start_at[one] == oldest and not start_at[later])
            if (stop := next(stops, None)) is not None:
                when = f"at time {stop.time}" if self._history.is_reached_by_time(stop) else f"in step {stop.at}"
                text = f"{progress}: it runs from {oldest.origin}, and stops {when}"
            yield Obstacle(text, lines, actor, oldest.number)

    def duration(self, timer: RuleTimer, at: int) -> list[DecidingLine]:
        """Return the declaration of a timeout, with the values from which a function computes its duration."""
        position = timer.timeout.rule.position
        if position is None:
            return []
        values = self._history.duration_sources(timer, at)
        source = linecache.getline(position.file, position.line).strip()
        return [DecidingLine(position, source, readings=self._wording.readings(values, at))]

    def _stays_down(self, party: Plain) -> bool:
        return party is not None and all(self._events.is_down(self._trace.states[at], party) for at in self._period)

    def _ends_down(self, party: Plain) -> bool:
        """In a loop, a party that is down in the last state may restart in each round."""
        return party is not None and not self._is_loop and self._events.is_down(self._last_state, party)

    # Handlers.

    def _links_to(self, line: PossibleEffect, keys: Sequence[Plain]) -> Iterator[tuple[Plain, Plain]]:
        """Yield the sources and targets for which a handler's line has these keys. The source may be ``ANY``."""
        rule = line.rule
        target_name, source_name, _ = rule.message_names
        parties = self._model.networks[str(rule.network)].type.keys
        for target in parties:
            if (rule.receivers is None or target in rule.receivers) and not self._stays_down(target):
                fits = partial(self._addressing.fits, line, keys)
                sources = [source for source in parties if fits({target_name: target, source_name: source})]
                if len(sources) == len(parties):
                    sources = [ANY]
                yield from ((source, target) for source in sources if source != target)

    def _of_handler(self, aim: Aim, line: PossibleEffect, source: Plain, target: Plain) -> Iterator[Obstacle]:
        arrows = [arrow for arrow in self._arrows() if self._can_lead_to(line, arrow, source, target)]
        is_replaced = self._ends_in_other_version(line.rule, target)
        if is_replaced:
            received = (arrow for arrow in arrows if arrow.outcome is MessageOutcome.RECEIVED)
            arrows = [arrow for arrow in received if (arrow.end or 0) > self._period.start]
        latest = {(arrow.message, arrow.outcome): arrow for arrow in arrows}
        for arrow in sorted(latest.values(), key=lambda arrow: -arrow.sent)[:_MAX_EVENTS]:
            yield from self._of_message(aim, line, arrow)

        last_receipt = max((arrow.end or 0 for arrow in arrows if arrow.outcome is MessageOutcome.RECEIVED), default=0)
        if is_replaced or last_receipt > self._period.start:
            return
        branch = line.stopped_by(self._history.recording(last_receipt)) if last_receipt else None
        if branch is not None and is_decided_by_parameters(branch):  # No further message would get there.
            return
        kind = " or ".join(sorted(self._addressing.awaited(line)))
        name = self._events.name(target)
        send = Aim(EffectKind.SEND, str(line.rule.network), (source, target), self._sending((), target), handler=line)
        origin = "" if source is ANY else f" from {self._events.name(source)}"
        awaited = f"message {kind}{origin}" if kind else f"message{origin} that leads to line {line.site.line}"
        since = f" after step {last_receipt}" if last_receipt else ""
        text = f"{line.rule.method} could {aim.action}, but {name} gets no {awaited}{since}"
        lines = [replace(_unexecuted(line), is_detail=True)]
        yield Obstacle(text, lines, target, last_receipt, awaited=send)

    def _arrows(self) -> Iterator[Arrow]:
        """Yield the messages as they stand at the end of the period."""
        end = self._period[-1]
        for arrow in self._history.arrows:
            if not self._is_cut_short or 0 < (arrow.end or 0) <= end:
                yield arrow
            elif arrow.sent <= end:
                yield replace(arrow, end=None, outcome=MessageOutcome.UNDERWAY)

    def _can_lead_to(self, line: PossibleEffect, arrow: Arrow, source: Plain, target: Plain) -> bool:
        message = arrow.message
        if (message.network, message.target) != (line.rule.network, target) or source not in (ANY, message.source):
            return False
        if arrow.outcome is MessageOutcome.RECEIVED and arrow.end is not None:
            if self._trace[arrow.end - 1].rule.method != line.rule.method:
                return False
            recording = self._history.recording(arrow.end)
            if line.effects_in(recording):
                return True
            if (branch := line.stopped_by(recording)) and self._is_for_others(branch):
                return False
        send = self._history.send_of(arrow)
        return send is None or self._addressing.can_trigger(send, line, self._events.describe_content(message))

    def _of_message(self, aim: Aim, line: PossibleEffect, arrow: Arrow) -> Iterator[Obstacle]:
        if arrow.end is None:
            yield from self._of_message_in_transit(line, arrow)
        elif arrow.outcome is not MessageOutcome.RECEIVED:
            if self._would_reach(line, arrow.message, arrow.end - 1):
                named = 0 if self._trace[arrow.end - 1].rule.function is unsent else arrow.end
                yield Obstacle(self._events.describe_loss(arrow), node=arrow.message.target, step=named)
        elif self._trace[arrow.end - 1].state is not None:
            yield from self._of_execution(aim, line, self._trace[arrow.end - 1])

    def _would_reach(self, line: PossibleEffect, message: Message, at: int) -> bool:
        """Return whether a handler would execute a line for a message, in a state or in the last one."""
        rule = line.rule
        assert rule.function is not None
        content = to_view(self._model.networks[message.network].carries, message.content)
        drawn = (to_view(parameter.type, next(iter(parameter.values()))) for parameter in rule.parameters)
        arguments = message.target, message.source, content, *drawn
        states = self._trace.states[at], self._last_state
        return any(line.effects_in(self._history.recorder.call(rule.function, state, *arguments)) for state in states)

    def _of_message_in_transit(self, line: PossibleEffect, arrow: Arrow) -> Iterator[Obstacle]:
        is_of_loop = self._trace.loop_start is not None and arrow.sent > self._trace.loop_start
        if is_of_loop and not self._is_cut_short:
            return  # it may arrive in the next round
        message = arrow.message
        state = self._last_state
        obstacle = Obstacle(f"{self._events.describe_message(message)} is still in transit")
        for step in self._interpreter.steps(state, [line.rule]):
            is_delivery = [a.value for a in step.arguments[:3]] == [message.target, message.source, message.content]
            if is_delivery and (guard := self._history.recorder.step(state, step).false_guard):
                obstacle = self._stopped(obstacle.text, guard, self._period[-1])
        yield replace(obstacle, node=message.target)


def is_own_rule(rule: Rule) -> bool:
    return rule.kind is not RuleKind.FAULT and rule.action is RuleAction.METHOD and rule.name == rule.method


def instance_of(rule: Rule, step: Step) -> Step:
    """Identify a step, whatever it draws at random and however its timer expires."""
    drawn = {parameter.name for parameter in rule.parameters if parameter.is_random}
    return Step(rule.method, tuple(argument for argument in step.arguments if argument.name not in drawn))


def actor_of(rule: Rule, step: Step) -> Plain:
    return None if rule.actor is None else step.arguments[rule.actor].value


def _name(rule: Rule, step: Step) -> str:
    return str(Step(rule.method, step.arguments[:1] if rule.network else step.arguments))


def describe_state(at: int) -> str:
    return f"after step {at}" if at else "at the start"


def _describe_point(point: Point) -> str:
    return f"at time {point.time}" if point.is_inner else describe_state(point.at)


def describe_times(first: Point, last: Point) -> str:
    return f"at time {first.time}" if first.time == last.time else f"from time {first.time} to {last.time}"


def decision_of(branch: Branch) -> object:
    return branch.site, branch.result, tuple(operand.site for operand in branch.operands)


def _branches_behind(values: Iterable[Value]) -> list[Branch]:
    return [branch for value in inputs_of(values) for branch in value.branches]


def _picks_targets(branch: Branch, effect: Effect) -> bool:
    """Return whether a condition is like the ``j != i`` of a broadcast."""
    kinds = {value.kind for value in inputs_of(branch.deciding_values)}
    return isinstance(effect, Send) and bool(branch.loops) and kinds <= {ValueKind.ARGUMENT, ValueKind.LOCAL}


def is_idle(recording: Recording) -> bool:
    return all(isinstance(effect, Write) and effect.before == effect.after for effect in recording.effects)


def _omission(aim: Aim, line: PossibleEffect, recording: Recording) -> str:
    """Say that a step leaves a line out. Another of its lines may have a similar effect.

    The text is empty if the step has such an effect and executes the line, too, as by another call of its helper.
    """
    if not any(map(aim.is_target_of, recording.effects)):
        return f"does not {aim.action}"
    if any((effect.site.file, effect.site.line) == (line.site.file, line.site.line) for effect in recording.effects):
        return ""
    return f"skips line {line.site.line}, which would {aim.action}"


def _without_repeats(lines: Iterable[DecidingLine]) -> list[DecidingLine]:
    """Make a detail of each line that comes again with the same result, as in a loop."""
    seen = set()
    marked = []
    for line in dict.fromkeys(lines):
        marked.append(replace(line, is_detail=True) if (line.position, line.result) in seen else line)
        if not line.is_detail:
            seen.add((line.position, line.result))
    return marked


def _unexecuted(line: PossibleEffect) -> DecidingLine:
    return DecidingLine(line.site.position, line.site.text)
