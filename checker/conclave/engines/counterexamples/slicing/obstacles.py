"""Finds what stops each step that could make a write, and then what keeps it stopped.

The *period* is the part of the run in which the write is missing: the loop of a lasso, the last states, or the state
before a step that the write would have prevented. An *obstacle* is a fact about one line and one step, such as a false
guard or a lost message. It leads to further aims (``aims.py``): another value for a cell that the guard reads, or a
send of the message that a handler waits for.
"""

import ast
import linecache
from collections.abc import Callable, Iterable, Iterator, Sequence
from copy import copy
from dataclasses import replace
from functools import partial
from itertools import chain, islice, pairwise

from conclave.base.work import EXAMINED_LINE, portion, spend
from conclave.engines.counterexamples.false_parts.scope import stored_names
from conclave.engines.counterexamples.slicing.addressing import ANY, Addressing
from conclave.engines.counterexamples.slicing.aims import Aim, changes_of
from conclave.engines.counterexamples.slicing.cells import cell_name, cell_value, show_cell
from conclave.engines.counterexamples.slicing.chains import Obstacle, follow_chains
from conclave.engines.counterexamples.slicing.entries import Entry, Kind
from conclave.engines.counterexamples.slicing.events import (
    Branch,
    BranchKind,
    Cell,
    Effect,
    Recording,
    Send,
    Site,
    Value,
    ValueKind,
    Write,
    inputs_of,
)
from conclave.engines.counterexamples.slicing.history import Point, StartCause
from conclave.engines.counterexamples.slicing.possible_effects import EffectKind, PossibleEffect, possible_effects
from conclave.engines.counterexamples.slicing.skipping import skipping_branch
from conclave.engines.counterexamples.slicing.wording import (
    Wording,
    is_decided_by_parameters,
    is_switched_off,
    is_trivial,
    reads_only_arguments,
    reads_state,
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
from conclave.semantics.traces.arrows import Arrow, MessageOutcome
from conclave.semantics.traces.trace import TraceStep

_SHARE = 0.4
"""A slice that overruns its budget is lost, so the search ends well before that."""
_MAX_CANDIDATES = 1000
_MAX_INSTANCES = 32
"""The steps of one rule that are tried for an aim."""
_MAX_EVENTS = 6
"""The latest executions of a step, or messages to a handler, that are looked at."""

_SILENT_KINDS = (BranchKind.BOUND, BranchKind.LOOP, BranchKind.ASSERTION)


class Obstacles:
    def __init__(self, wording: Wording, first: int) -> None:
        """The period consists of the states from number ``first`` on."""
        self._is_spent = portion(_SHARE)
        self._history = wording.history
        self._trace = wording.trace
        self._model = wording.model
        self._period = range(first, len(self._trace.states))
        self._wording = wording
        self._events = self._wording.events
        self._interpreter = Interpreter(self._model)
        self._addressing = Addressing(self._model)
        self._lines = [line for line in possible_effects(self._model) if _is_own_rule(line.rule)]

        self._prevented: TraceStep | None = None
        self._before = ""
        self._before_step = 0
        self._is_cut_short = False
        self._at_end = self._during = "at the end"
        self._during_step = 0
        if len(self._period) > 1 and first == self._trace.loop_start:
            self._during = "in the loop"
        elif len(self._period) > 1:
            self._during = f"from step {first + 1} on"
            self._during_step = first + 1

    def before(self, number: int) -> "Obstacles":
        """Return the obstacles to the effects that would have prevented a step."""
        earlier = copy(self)
        earlier._period = range(number - 1, number)
        earlier._prevented = self._trace[number - 1]
        earlier._before = f" before step {number}"
        earlier._before_step = number
        earlier._is_cut_short = True
        earlier._at_end = earlier._during = "then"
        earlier._during_step = 0
        return earlier

    def between(self, first: int, last: int) -> "Obstacles":
        """Return the obstacles in the states from number ``first`` to ``last``, whatever happens later."""
        part = copy(self)
        part._period = range(first, last + 1)
        part._is_cut_short = last < len(self._trace)
        part._at_end = part._during = describe_state(last)
        part._during_step = 0
        if first < last:
            part._during = f"after steps {first} to {last}" if first else f"from the start to step {last}"
        return part

    @property
    def _is_loop(self) -> bool:
        return self._period.start == self._trace.loop_start and not self._is_cut_short

    @property
    def _last_state(self) -> State:
        return self._trace.states[self._period[-1]]

    def follow(self, starts: Iterable[Aim | Obstacle], depth: int, parent: Entry | None = None) -> list[Entry]:
        return follow_chains(starts, self.to_aim, depth, parent, self._is_spent)

    def of_ignored_messages(self) -> Iterator[Obstacle]:
        """Yield the branches by which handlers do nothing. The line that is missing may belong there."""
        receipts = {step.step: step for step in self._trace if step.received and _is_own_rule(step.rule)}
        for step in sorted(receipts.values(), key=lambda step: -step.number)[:_MAX_INSTANCES]:
            if self._is_spent():
                return
            recording = self._history.recording(step.number)
            if _is_idle(recording) and not self._stays_down(step.actor):
                tests = [one for one in recording.branches if one.kind not in _SILENT_KINDS]
                tests = [one for one in tests if not self._wording.is_setting(one)]
                reasons = [one for one in tests if not self._is_for_others(one)]
                lines = [self._condition(one, step.number - 1, step.number) for one in (reasons or tests)[-1:]]
                kind = Kind.SETBACK if reasons and step.number > self._period.start else Kind.ABSENCE
                yield Obstacle(f"{self._event(step)} without effect", lines, step.actor, kind, step=step.number)

    def of_refusals(self) -> Iterator[Obstacle]:
        """Yield the branches by which handlers of the period leave a message unanswered, whatever else they do."""
        receipts = {step.step: step for step in self._trace[self._period.start :] if step.received}
        for step in islice(receipts.values(), _MAX_INSTANCES):
            assert step.received is not None
            recording = self._history.recording(step.number)
            if self._is_spent() or recording.sends:
                continue
            source = step.received.target
            target = step.received.source
            for line in self._lines:
                is_send = line.kind is EffectKind.SEND and line.rule.method == step.rule.method
                branch = line.stopped_by(recording) if is_send else None
                if branch is not None and _weighs_message(branch):
                    aim = Aim(EffectKind.SEND, line.name, (source, target), f"answer {self._events.name(target)}")
                    yield from self._of_execution(aim, line, step)

    def of_last_steps(self) -> Iterator[Obstacle]:
        """Yield the conditions and loops in the last step of each live node. The missing line may belong there."""
        last_steps = {step.actor: step for step in self._trace if _is_own_rule(step.rule)}
        for actor, step in last_steps.items():
            if actor in self._trace.nodes and not self._stays_down(actor):
                branches = filter(reads_state, self._history.recording(step.number).branches)
                lines = _without_repeats(self._condition(one, step.number - 1, step.number) for one in branches)
                text = f"{self._event(step)}, the last of {self._events.name(actor)}"
                yield Obstacle(text, lines, actor, Kind.ABSENCE, step=step.number)

    def of_disabled(self, is_wanted: Callable[[Step], bool]) -> Iterator[Obstacle]:
        """Yield the guards that disable some steps in the last state."""
        state = self._last_state
        for rule in filter(_is_own_rule, self._model.rules):
            for step in islice(filter(is_wanted, self._interpreter.steps(state, [rule])), _MAX_INSTANCES):
                if (guard := self._history.recorder.step(state, step).false_guard) is not None:
                    obstacle = self._stopped(f"{step} is disabled at the end", guard, step, self._period[-1])
                    yield replace(obstacle, node=_actor(rule, step))

    def last_change(self, cell: Cell, at: int, kind: Kind = Kind.WRITE) -> Iterator[Obstacle]:
        """Yield the author's write that has given a cell its value, if any."""
        number, write = self._wording.writer(cell, at)
        if write is not None and self._events.crashed_or_restarted(self._trace[number - 1]) is None:
            step = self._trace[number - 1]
            value = show_cell(self._model, cell, self._trace.states[number])
            change = f"{cell_name(self._model, cell)} becomes {value}"
            text = f"{change} in step {number}, {self._wording.trigger(number)}"
            lines = self._lines_of(write, number)
            # The line that reads the cell names its value and this write, so these alone say nothing new.
            read = {reading.name for line in lines if not line.is_detail for reading in line.readings}
            is_plain = read <= {cell_name(self._model, cell)} and not lines[-1].readings
            is_link = is_plain and number <= self._period.start and not self._wording.is_reset(cell, at)
            yield Obstacle(text, lines, step.actor, kind, self._occasion(step, write), is_link=is_link, step=number)

    def _occasion(self, step: TraceStep, effect: Effect) -> Iterator[Aim | Obstacle]:
        """Yield what has led to an unwanted effect: a message, a timer that nothing restarts, or earlier writes."""
        yield from self._sending(step)
        if step.number > self._period.start:
            if (timer := self._history.timer_of(step.step)) is not None:
                keys = tuple(argument.value for argument in timer.arguments)
                yield Aim(EffectKind.RESTART, step.rule.method, keys, f"restart {_name(step.rule, step.step)}")
            yield from self._premises(effect, step.number)

    def _premises(self, effect: Effect, number: int) -> Iterator[Aim | Obstacle]:
        """Yield the changes to the values and conditions that an effect comes from."""
        tested = (value for branch in effect.controls[-2:] for value in branch.deciding_values)
        yield from self._changes([*effect.sources, *tested], number - 1)

    def _sending(self, receipt: TraceStep) -> Iterator[Obstacle]:
        sender = self._history.sender(receipt.number) if receipt.received else None
        if sender is not None and sender.send is not None:
            yield self._sent(sender.send, self._trace[sender.number - 1])

    def _sent(self, send: Send, step: TraceStep) -> Obstacle:
        text = (
            f"{_name(step.rule, step.step)} sends {self._events.describe_content(send.message)} in step {step.number}"
        )
        lines = self._lines_of(send, step.number)
        return Obstacle(text, lines, step.actor, Kind.MESSAGE, self._premises(send, step.number), step=step.number)

    def _lines_of(self, effect: Effect, number: int) -> list[DecidingLine]:
        """Return an effect after the conditions that it depends on. All but the nearest two are details."""
        branches = [*effect.controls, *_branches_behind(effect.sources)]
        telling = [one for one in branches if one.kind not in _SILENT_KINDS and not self._is_for_others(one)]
        telling = [one for one in telling if one.site.line != effect.site.line and not _picks_targets(one, effect)]
        telling = [one for one in telling if not self._wording.is_setting(one)]
        telling = [one for one in telling if not self._wording.only_arms(one, number)]
        calls = [DecidingLine(call.position, call.text, step=number) for call in effect.callers[-1:]]
        lines = (self._condition(branch, number - 1, number, branch in telling[-2:]) for branch in branches)
        return _without_repeats([*lines, *calls, self._wording.effect(effect, number)])

    def _condition(self, branch: Branch, at: int, number: int | None, is_shown: bool = True) -> DecidingLine:
        return replace(
            self._wording.condition(branch, at, number), is_detail=not is_shown or self._wording.is_setting(branch)
        )

    def to_aim(self, aim: Aim) -> Iterator[Obstacle]:
        candidates = [(of_line, line) for line in self._lines if (of_line := aim.at_line(self._model, line))]
        for of_line, line in candidates:
            yield from self._of_line(of_line, line)
        if aim.cell is not None and not aim.is_wanted(cell_value(self._model, aim.cell, self._last_state)):
            # If no line can replace a value, its write is all there is to see.
            yield from self.last_change(aim.cell, self._period[-1], Kind.WRITE if candidates else Kind.SETBACK)
            yield from self._of_repeated_value(aim, aim.cell, is_final=not candidates)

    def _of_repeated_value(self, aim: Aim, cell: Cell, is_final: bool) -> Iterator[Obstacle]:
        """Yield a last write that leaves a cell as it was, if it is by a fault or by a node that is down.

        is_final: whether no line can write a wanted value, so that any such write counts. Else aims lead to the others.
        """
        end = self._period[-1]
        number, write = self._history.last_assignment(cell, end)
        if write is None or number <= self._history.last_change(cell, end).number:
            return
        step = self._trace[number - 1]
        is_computed = any(value.cell for value in inputs_of(write.sources))
        if step.rule.kind is RuleKind.FAULT and is_computed:
            yield from self._of_write(aim, cell, write, step, Kind.SETBACK)
        elif _is_own_rule(step.rule) and (is_final or self._stays_down(step.actor)):
            yield from self._of_write(aim, cell, write, step, Kind.WRITE)

    def _of_line(self, aim: Aim, line: PossibleEffect) -> Iterator[Obstacle]:
        spend(EXAMINED_LINE)
        if aim.handler is not None and not self._addressing.can_trigger(line, aim.handler):
            return
        if line.rule.network is not None:
            for source, target in self._links_to(line, aim.keys):
                yield from self._of_handler(aim, line, source, target)
            return
        instances: dict[object, Step] = {}
        for step in islice(self._interpreter.steps(self._trace.initial, [line.rule]), _MAX_CANDIDATES):
            if self._addressing.fits(line, aim.keys, {argument.name: argument.value for argument in step.arguments}):
                instances.setdefault(_instance(line.rule, step), step)
        for step in islice(instances.values(), _MAX_INSTANCES):
            yield from self._of_step(aim, line, step)

    def _changes(
        self,
        values: Iterable[Value],
        at: int,
        helps: Callable[[State], bool] = lambda _: True,
        reader: Site | None = None,
    ) -> Iterator[Aim | Obstacle]:
        """Yield an aim for each cell that is read in a state, or only its writer if the value is gone by the period."""
        state = self._trace.states[at]
        later = self._trace.states[max(at, self._period.start)]
        for aim in changes_of(self._model, values, state, helps, reader):
            assert aim.cell is not None
            is_kept = cell_value(self._model, aim.cell, state) == cell_value(self._model, aim.cell, later)
            yield from [aim] if is_kept else self.last_change(aim.cell, at)

    # Steps that are taken.

    def _of_execution(self, aim: Aim, line: PossibleEffect, step: TraceStep) -> Iterator[Obstacle]:
        """Yield the branch that skips a line, or else what makes its write useless."""
        number = step.number
        recording = self._history.recording(number)
        effects = list(filter(aim.is_target_of, line.effects_in(recording)))
        event = self._event(step)
        if not effects:
            branch = skipping_branch(self._addressing, aim, line, recording)
            if branch is not None and not self._is_for_others(branch):
                omission = _omission(aim, line, recording)
                text = f"{event} without effect, and {omission}" if _is_idle(recording) else f"{event}, but {omission}"
                obstacle = self._stopped(text, branch, step.step, number - 1, number)
                further = chain(self._content_origin(step, branch.deciding_values), obstacle.further)
                skips_key = aim.cell is not None and bool(branch.loops) and not is_switched_off(branch)
                kind = Kind.SETBACK if obstacle.kind is Kind.GUARD or skips_key else obstacle.kind
                yield replace(obstacle, node=step.actor, kind=kind, further=further, subject=number, step=number)
        elif aim.cell is not None and isinstance(effects[-1], Write):
            kind = Kind.SETBACK if number > self._period.start else Kind.WRITE
            yield from self._of_write(aim, aim.cell, effects[-1], step, kind)
        elif aim.handler is not None and isinstance(send := effects[-1], Send):
            arrows = (arrow for arrow in self._history.arrows if (arrow.sent, arrow.message) == (number, send.message))
            if not any(self._can_lead_to(aim.handler, arrow, *aim.keys) for arrow in arrows):
                yield self._sent(send, step)

    def _of_write(self, aim: Aim, cell: Cell, write: Write, step: TraceStep, kind: Kind) -> Iterator[Obstacle]:
        """Yield a write if its value is of no use, or else the writes that replace it."""
        number = step.number
        after = self._trace.states[number]
        if not aim.is_wanted(cell_value(self._model, cell, after)):
            name = cell_name(self._model, cell)
            value = show_cell(self._model, cell, after)
            change = f"sets {name} to {value}"
            if self._history.last_change(cell, number).number < number:
                change = f"leaves {name} at {value}"
                kind = kind if step.rule.kind is RuleKind.FAULT else Kind.WRITE
            last = next(filter(aim.is_target_of, reversed(self._history.recording(number).writes)), write)
            further = chain(self._content_origin(step, last.sources), self._premises(last, number))
            text = f"{self._event(step)}, and {change}"
            yield Obstacle(text, self._lines_of(last, number), step.actor, kind, further, subject=number, step=number)
        elif number > self._period.start:
            yield from self._undoing(aim, cell)

    def _event(self, step: TraceStep) -> str:
        action = f"gets {self._events.describe_receipt(step.received)}" if step.received else "runs"
        return f"{_name(step.rule, step.step)} {action} in step {step.number}"

    def _undoing(self, aim: Aim, cell: Cell) -> Iterator[Obstacle]:
        """Yield the writes of the period that take a wanted value away."""
        is_wanted = {at: aim.is_wanted(cell_value(self._model, cell, self._trace.states[at])) for at in self._period}
        for at in self._period[1:]:
            if is_wanted[at - 1] and not is_wanted[at]:
                yield from self.last_change(cell, at, Kind.SETBACK)

    def _content_origin(self, step: TraceStep, values: Iterable[Value]) -> Iterator[Obstacle]:
        if any(value.kind is ValueKind.MESSAGE for value in inputs_of(values)):
            yield from self._sending(step)

    def _is_for_others(self, branch: Branch) -> bool:
        """Return whether a condition only reserves a line for another kind of message."""
        reads_cell = any(value.cell is not None for value in inputs_of(branch.deciding_values))
        tests = (operand.site.node for operand in branch.operands or [branch])
        return not reads_cell and all(map(self._addressing.is_dispatch, tests))

    def _stopped(self, text: str, branch: Branch, step: Step, at: int, number: int | None = None) -> Obstacle:
        """Return a condition as an obstacle, with the aim of changing each cell that decides it."""

        def helps(state: State) -> bool:
            branches = self._history.recorder.step(state, step).branches
            return _decision(branch) not in (_decision(one) for one in branches if _is_same_iteration(one, branch))

        inner = sorted(_branches_behind(branch.deciding_values), key=lambda one: one.result != branch.result)
        lines = [self._condition(branch, at, number)]
        lines += (
            self._condition(one, at, number, not is_trivial(one) and not reads_only_arguments(one)) for one in inner
        )
        further = self._changes(branch.deciding_values, at, helps, branch.site)
        is_fixed = is_switched_off(branch) or (is_trivial(branch) and reads_only_arguments(branch))
        kind = Kind.ABSENCE if is_fixed else Kind.GUARD
        is_setting = self._wording.is_setting(branch)
        return Obstacle(text, _without_repeats(lines), None, kind, further, starts_with_main=True, is_link=is_setting)

    # Rules and timeouts.

    def _of_step(self, aim: Aim, line: PossibleEffect, step: Step) -> Iterator[Obstacle]:
        instance = _instance(line.rule, step)
        past = self._trace[: self._period[-1]]
        taken = [one for one in past if one.state and _instance(one.rule, one.step) == instance]
        repeated = [one for one in taken if one.number > self._period.start]
        is_prevented = self._prevented and _instance(self._prevented.rule, self._prevented.step) == instance
        if not repeated and not is_prevented:
            yield from self._of_absent_step(aim, line, step)
        if not self._stays_down(_actor(line.rule, step)):
            for execution in reversed(repeated[-_MAX_EVENTS:] or taken[-1:]):
                yield from self._of_execution(aim, line, execution)

    def _of_absent_step(self, aim: Aim, line: PossibleEffect, step: Step) -> Iterator[Obstacle]:
        actor = _actor(line.rule, step)
        could = f"{step} could {aim.action}{self._before}, but"
        if self._stays_down(actor):
            text = f"{could} {self._events.name(actor)} is down"
            yield Obstacle(text, node=actor, kind=Kind.ABSENCE, subject=("down", actor), step=self._before_step)
            return

        points = self._history.points(line.rule, self._period)
        recordings = {point: self._history.recorder.step(point.state, step) for point in points}
        guards = {point: recording.false_guard for point, recording in recordings.items() if recording.false_guard}
        enabled = [point for point, recording in recordings.items() if recording.obstacle is None]
        if enabled:
            last = enabled[-1]
            timer = self._history.timer_of(step)
            branch = skipping_branch(self._addressing, aim, line, recordings[last])
            if timer is not None:
                for obstacle in self._of_timer(could, timer, actor):
                    # An expiry is of no help if the step then skips the line.
                    yield obstacle if branch is None else replace(obstacle, kind=Kind.ABSENCE, further=())
            elif not guards:
                is_forever = self._trace.loop_start is not None
                fairness = ", and has no fairness" if is_forever and not line.rule.is_fair else ""
                text = f"{could} is not taken {self._during}{fairness}"
                kind = Kind.GUARD if is_forever else Kind.ABSENCE
                named = self._before_step or self._during_step
                yield Obstacle(text, [_unexecuted(line)], actor, kind, subject=str(step), step=named)
            elif window := self._last_window(recordings):
                text = f"{could} is not taken while it is enabled, {describe_times(window[0], window[-1])}"
                named = self._before_step or window[-1].at
                yield Obstacle(text, [_unexecuted(line)], actor, Kind.GUARD, subject=str(step), step=named)
            if branch is not None:
                text = f"if {step} runs {_describe_point(last)}, it {_omission(aim, line, recordings[last])}"
                yield replace(self._stopped(text, branch, step, last.at), node=actor, step=last.at)
        elif not guards:
            is_paused = self._events.is_paused(self._last_state, actor)
            how = "suspended" if self._events.is_suspended(self._last_state, actor) else "paused"
            reason = f"{self._events.name(actor)} is {how}" if is_paused else "cannot be taken"
            text = f"{could} {reason} {self._at_end}"
            yield Obstacle(text, [_unexecuted(line)], actor, Kind.GUARD, subject=str(step), step=self._before_step)

        latest = {_decision(guard): point for point, guard in guards.items()}
        for point in latest.values():
            varies = bool(enabled) or len(latest) > 1
            when = _describe_point(point) if varies else self._during
            obstacle = self._stopped(f"{could} is disabled {when}", guards[point], step, point.at)
            obstacle.step = self._before_step or (point.at if varies else self._during_step)
            yield replace(obstacle, node=actor, kind=Kind.ABSENCE if is_trivial(guards[point]) else obstacle.kind)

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
        needed = str(oldest.longest) if oldest.shortest == oldest.longest else f"{oldest.shortest} to {oldest.longest}"
        again = [one for one in starts if one.number > self._period.start and one.cause is not StartCause.EXPIRY]
        if again and again[0] is starts[0] and starts[0].cause is StartCause.ENABLED and not self._is_loop:
            again = [one for one in again if one.number > starts[0].number]  # the first start is no restart
        restarts = {one.effect.site: (one.number, one.effect) for one in again if one.effect is not None}
        progress = f"{could} its timer gets only to {oldest.waited} of {needed}"
        for number, effect in restarts.values():
            step = self._trace[number - 1]
            receipt = f", on {self._events.describe_receipt(step.received)}" if step.received else ""
            text = f"{progress}: {step.rule.method} restarts it in step {number}{receipt}"
            further = chain(self._sending(step), self._premises(effect, number))
            lines = self._lines_of(effect, number)
            yield Obstacle(text, lines, actor, Kind.SETBACK, further, step=self._before_step or number)
        if not restarts:
            lines = self.duration(timer, oldest.number)
            if oldest.effect is not None:
                note = "starts the timer" if isinstance(oldest.effect, Write) else ""
                lines.append(replace(self._wording.effect(oldest.effect, oldest.number), note=note))
            text = f"{could} its timer has run for {oldest.waited} of {needed} since {oldest.origin}"
            stops = (later for one, later in pairwise(start_at) if start_at[one] == oldest and not start_at[later])
            if (stop := next(filter(self._history.is_reached_by_time, stops), None)) is not None:
                text = f"{progress}: it runs from {oldest.origin}, and stops at time {stop.time}"
            named = self._before_step or oldest.number
            kind = Kind.SETBACK if oldest.waited else Kind.ABSENCE
            yield Obstacle(text, lines, actor, kind, starts_with_main=True, step=named)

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
        latest = {(arrow.message, arrow.outcome): arrow for arrow in arrows}
        for arrow in sorted(latest.values(), key=lambda arrow: -arrow.sent)[:_MAX_EVENTS]:
            yield from self._of_message(aim, line, arrow)

        last_receipt = max((arrow.end or 0 for arrow in arrows if arrow.outcome is MessageOutcome.RECEIVED), default=0)
        is_too_late = self._prevented is not None and any(arrow.end is None for arrow in arrows)
        if last_receipt > self._period.start or is_too_late:
            return
        branch = line.stopped_by(self._history.recording(last_receipt)) if last_receipt else None
        if branch is not None and is_decided_by_parameters(branch):  # No further message would get there.
            return
        kind = " or ".join(sorted(self._addressing.awaited(line)))
        name = self._events.name(target)
        action = f"send {kind} to {name}" if kind else f"send to {name}"
        send = Aim(EffectKind.SEND, str(line.rule.network), (source, target), action, handler=line)
        origin = "" if source is ANY else f" from {self._events.name(source)}"
        awaited = f"message {kind}{origin}" if kind else f"message{origin} for line {line.site.line}"
        since = f" after step {last_receipt}" if last_receipt else ""
        text = f"{line.rule.method} could {aim.action}{self._before}, but {name} gets no {awaited}{since}"
        lines = [replace(_unexecuted(line), is_detail=True)]
        named = self._before_step or last_receipt
        yield Obstacle(text, lines, target, Kind.ABSENCE, [send], awaits_message=True, step=named)

    def _arrows(self) -> Iterator[Arrow]:
        """Yield the messages as they stand at the end of the period, but for one that the prevented step takes."""
        end = self._period[-1]
        for arrow in self._history.arrows:
            if not self._is_cut_short or 0 < (arrow.end or 0) <= end:
                yield arrow
            elif arrow.sent <= end and not (self._prevented and arrow.end == self._prevented.number):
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
                yield Obstacle(
                    self._events.describe_loss(arrow), node=arrow.message.target, kind=Kind.SETBACK, step=named
                )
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
        if is_of_loop and (self._prevented or not self._is_cut_short):
            return  # it may arrive in the next round
        message = arrow.message
        state = self._last_state
        is_taken_later = self._prevented is not None and arrow not in self._history.arrows
        when = self._before if is_taken_later else ""
        obstacle = Obstacle(f"{self._events.describe_message(message)} is still in transit{when}")
        obstacle.kind = Kind.SETBACK if self._would_reach(line, message, arrow.sent) else Kind.ABSENCE
        for step in self._interpreter.steps(state, [line.rule]):
            is_delivery = [a.value for a in step.arguments[:3]] == [message.target, message.source, message.content]
            if is_delivery and (guard := self._history.recorder.step(state, step).false_guard):
                obstacle = self._stopped(obstacle.text, guard, step, self._period[-1])
        yield replace(obstacle, node=message.target, step=self._before_step if is_taken_later else 0)


def _is_own_rule(rule: Rule) -> bool:
    return rule.kind is not RuleKind.FAULT and rule.action is RuleAction.METHOD and rule.name == rule.method


def _instance(rule: Rule, step: Step) -> object:
    """Identify a step, whatever it draws at random and however its timer expires."""
    drawn = {parameter.name for parameter in rule.parameters if parameter.is_random}
    return rule.method, tuple(argument for argument in step.arguments if argument.name not in drawn)


def _actor(rule: Rule, step: Step) -> Plain:
    return None if rule.actor is None else step.arguments[rule.actor].value


def _name(rule: Rule, step: Step) -> str:
    return str(Step(rule.method, step.arguments[:1] if rule.network else step.arguments))


def describe_state(at: int) -> str:
    return f"after step {at}" if at else "at the start"


def _describe_point(point: Point) -> str:
    return f"at time {point.time}" if point.is_inner else describe_state(point.at)


def describe_times(first: Point, last: Point) -> str:
    return f"at time {first.time}" if first.time == last.time else f"from time {first.time} to {last.time}"


def _decision(branch: Branch) -> object:
    return branch.site, branch.result, tuple(operand.site for operand in branch.operands)


def _is_same_iteration(one: Branch, other: Branch) -> bool:
    loops = (loop.site.node for loop in other.loops if isinstance(loop.site.node, ast.For))
    names = {name for loop in loops for name in stored_names(loop.target)}
    return all(one.locals.get(name) == other.locals.get(name) for name in names)


def _branches_behind(values: Iterable[Value]) -> list[Branch]:
    return [branch for value in inputs_of(values) for branch in value.branches]


def _picks_targets(branch: Branch, effect: Effect) -> bool:
    """Return whether a condition is like the ``j != i`` of a broadcast."""
    kinds = {value.kind for value in inputs_of(branch.deciding_values)}
    return isinstance(effect, Send) and bool(branch.loops) and kinds <= {ValueKind.ARGUMENT, ValueKind.LOCAL}


def _weighs_message(branch: Branch) -> bool:
    """Return whether a condition is decided by both the message and the state."""
    return {ValueKind.MESSAGE, ValueKind.CELL} <= {value.kind for value in inputs_of(branch.deciding_values)}


def _is_idle(recording: Recording) -> bool:
    return all(isinstance(effect, Write) and effect.before == effect.after for effect in recording.effects)


def _omission(aim: Aim, line: PossibleEffect, recording: Recording) -> str:
    """Say that a step leaves a line out. Another of its lines may have a similar effect."""
    if any(map(aim.is_target_of, recording.effects)):
        return f"skips line {line.site.line}, which would {aim.action}"
    return f"does not {aim.action}"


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
