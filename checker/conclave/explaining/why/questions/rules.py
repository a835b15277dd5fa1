"""Answers a question about a rule: what it did when it ran, and what keeps it from running in a state.

The steps that the run has taken are grouped by their branches. A step that it could take is recorded in the state that
is asked about; if a guard is false, the run is followed back, through its waits, to the last point that passed it.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import islice, pairwise, takewhile

from conclave.base.errors import Beyond, Disabled
from conclave.base.numerals import plural
from conclave.explaining.answers import Section
from conclave.explaining.node_versions import is_of_other_version, owner_of, release_of
from conclave.explaining.why.arrows import MessageOutcome
from conclave.explaining.why.blame import FaultEvents
from conclave.explaining.why.questions.listing import Listing
from conclave.explaining.why.questions.question import RulePattern
from conclave.explaining.why.questions.values import ValueAnswers
from conclave.explaining.why.slicing.history import Point, StartCause
from conclave.explaining.why.slicing.obstacles import describe_state, describe_times
from conclave.hints.recording.cells import cell_value
from conclave.hints.recording.events import Cell
from conclave.language.data.read_tracking import locations_read
from conclave.language.data.types import Plain
from conclave.language.data.values import to_view
from conclave.language.model import Rule, State
from conclave.language.steps import Step
from conclave.language.timeouts.clock import RuleTimer
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.deciding_lines import DecidingFact
from conclave.semantics.traces.shown_variables import hidden_names
from conclave.semantics.traces.trace_text import format_step, join_with_and

_MAX_INSTANCES = 12
_MAX_PATHS = 4
"""The ways through a rule that are listed line by line."""
_MAX_NUMBERS = 8


class RuleAnswers:
    def __init__(self, listing: Listing, values: ValueAnswers) -> None:
        self._listing = listing
        self._values = values
        self._wording = listing.wording
        self._events = listing.wording.events
        self._history = listing.wording.history
        self._trace = listing.wording.trace
        self._model = listing.wording.model

    def of_step(self, number: int) -> tuple[Section, ...]:
        facts = self._execution([number]), *self._values.trigger(number)
        return Section("what it did", facts), *self._values.missing_restarts(number)

    def sections(self, pattern: RulePattern, at: int) -> tuple[Section, ...]:
        """Describe a rule in state ``at``, and its steps up to there. ``at`` may be a last step that fails."""
        rules = [rule for rule in self._model.rules if rule.name == rule.method and pattern.names(rule)]
        taken = [step.number for step in self._trace[:at] if pattern.matches(step.rule, step.step)]
        at = min(at, len(self._trace.states) - 1)
        present = (self._instances if rules[-1].network is None else self._messages)(pattern, rules, at)
        executions = tuple(self._executions(taken)) or (DecidingFact("it has not run"),)
        return Section(describe_state(at), tuple(present)), Section("when it ran", executions)

    def timer_since(self, pattern: RulePattern, at: int) -> int:
        """Return the state in which the timer of a rule has last started or stopped."""
        timers = timing_of(self._model).timers.values()
        named = [one for one in timers if pattern.matches(one.timeout.rule, Step(pattern.name, one.arguments))]
        timer = next((one for one in named if self._history.timer_start(one, at)), named[-1])
        if (start := self._history.timer_start(timer, at)) is not None:
            return start.number
        points = self._history.points_back(self._history.rule_of(timer), self._history.point(at))
        stops = (later.at for later, earlier in pairwise(points) if self._history.timer_start_at(timer, earlier))
        return next(stops, 0)

    # The steps that the run has taken.

    def _executions(self, numbers: Sequence[int]) -> Iterator[DecidingFact]:
        """Yield the last step for each way through the rule, the latest first."""
        paths: dict[object, list[int]] = {}
        for number in reversed(numbers):
            path = frozenset((branch.site, branch.result) for branch in self._history.recording(number).branches)
            paths.setdefault(path, []).append(number)
        groups = list(paths.values())
        yield from map(self._execution, groups[:_MAX_PATHS])
        if rest := [number for group in groups[_MAX_PATHS:] for number in group]:
            yield DecidingFact(f"it took other branches in {_steps(rest)}")

    def _execution(self, numbers: Sequence[int]) -> DecidingFact:
        number, *earlier = numbers
        step = self._trace[number - 1]
        text = f"step {number} is {format_step(self._model, step)}"
        if not (trigger := self._wording.trigger(number)).startswith("through "):
            text = f"{step.step if step.received is None else _handler(step.step)} runs in step {number}, {trigger}"
        if step.fault is not None:
            text += f", and fails: {step.fault}"
        if earlier:
            text += f"; the same branches in {_steps(earlier)}"
        return DecidingFact(text, self._listing.of_step(number))

    # The steps that it could take.

    def _candidates(self, pattern: RulePattern, rules: Sequence[Rule], at: int) -> Iterator[tuple[Rule, Step]]:
        """Yield the steps that a question names. If several versions have the rule, a node has that of its own."""
        state = self._trace.states[at]
        for rule in rules:
            for step in filter(partial(pattern.matches, rule), self._history.recorder.steps(state, [rule])):
                release = release_of(self._model, state, owner_of(rule, step))
                if release == rule.release or all(other.release != release for other in rules):
                    yield rule, step

    def _instances(self, pattern: RulePattern, rules: Sequence[Rule], at: int) -> Iterator[DecidingFact]:
        steps = self._candidates(pattern, rules, at)
        for rule, step in islice(steps, _MAX_INSTANCES):
            yield self._status(rule, step, str(step), at)
            if (timer := self._history.timer_of(step)) is not None:
                yield from self._restarts(timer, at)
        if rest := sum(1 for _ in steps):
            yield DecidingFact(f"{plural(rest, 'further instance')}: name the arguments to see one")

    def _messages(self, pattern: RulePattern, rules: Sequence[Rule], at: int) -> Iterator[DecidingFact]:
        waiting = list(self._candidates(pattern, rules, at))
        yield from (self._status(rule, step, str(step), at) for rule, step in waiting[:_MAX_INSTANCES])
        if not waiting:
            yield DecidingFact("it is disabled: no such message can arrive next")

        missed = (MessageOutcome.LOST, MessageOutcome.DROPPED, MessageOutcome.VANISHED)
        lost = [arrow for arrow in self._history.arrows if arrow.outcome in missed and (arrow.end or 0) <= at]
        lost = [
            arrow for arrow in lost if any(pattern.matches_message(self._model, rule, arrow.message) for rule in rules)
        ]
        yield from (DecidingFact(self._events.describe_loss(arrow)) for arrow in lost[-_MAX_PATHS:])

    def _status(self, rule: Rule, step: Step, name: str, at: int) -> DecidingFact:
        state = self._trace.states[at]
        if is_of_other_version(self._model, state, rule, owner := owner_of(rule, step)):
            release = release_of(self._model, state, owner)
            return DecidingFact(f"{name} is disabled: {self._events.name(owner)} runs the {release} version")
        recording = self._history.recorder.step(state, step)
        if (guard := recording.false_guard) is not None:
            return DecidingFact(f"{name} is disabled {self._since(rule, step, at)}", self._listing.of_guard(guard, at))
        if isinstance(recording.obstacle, Beyond):
            return DecidingFact(f"{name} would pass a bound of the model")
        if isinstance(recording.obstacle, Disabled):
            return DecidingFact(f"{name} is disabled{self._hindrance(rule, step, at)}")

        lines = tuple(line for guard in recording.guards for line in self._listing.of_guard(guard, at))
        timer = self._history.timer_of(step)
        if timer is not None and (start := self._history.timer_start(timer, at)) is not None:
            progress = f"{start.waited} of {start.duration} since {start.origin}"
            text = f"{name} passes its guards, and its timer has run for {progress}"
            return DecidingFact(text, (*self._values.obstacles.duration(timer, start.number), *lines))
        if not self._history.recorder.is_enabled(state, step):
            return DecidingFact(f"{name} passes its guards, but the model's timing holds it back", lines)
        is_optional = self._trace.loop_start is not None and not rule.is_fair
        return DecidingFact(f"{name} is enabled{', and has no fairness' if is_optional else ''}", lines)

    def _since(self, rule: Rule, step: Step, at: int) -> str:
        """Say since when a step has been disabled, by whichever guard. If time has done that, say when it was not."""

        def passes_guards(point: Point) -> bool:
            return not isinstance(self._history.recorder.step(point.state, step).obstacle, Disabled)

        def is_replaced(point: Point) -> bool:
            return is_of_other_version(self._model, point.state, rule, owner_of(rule, step))

        pairs = pairwise(self._history.points_back(rule, self._history.point(at)))
        change = next(((later, one) for later, one in pairs if is_replaced(one) or passes_guards(one)), None)
        if change is None:
            return "from the start"
        since, last = change
        if is_replaced(last):
            return f"since step {since.at}, in which the node gets the {rule.release} version"
        if not self._history.is_reached_by_time(since):
            return f"since step {since.at}"
        *_, first = takewhile(passes_guards, self._history.points_back(rule, last))
        was = "was enabled" if rule.expiry is None else "passed its guards"
        return f"since time {since.time}, in step {since.at}; it {was} {describe_times(first, last)}"

    def _hindrance(self, rule: Rule, step: Step, at: int) -> str:
        """Say what disables a step if no guard of the author does: its node, its budget, or a guard of Conclave."""
        state = self._trace.states[at]
        actor = step.arguments[rule.actor].value if rule.actor is not None and rule.is_node_step else None
        if actor is not None and (word := why_stopped(self._events, rule, actor, state)):
            return f": {self._events.name(actor)} is {word}"
        if rule.counter is not None and cell_value(self._model, Cell(rule.counter), state) == 0:
            return f": {self._wording.cell(Cell(rule.counter), at)}"
        if rule.function is None:
            return ""
        values = [to_view(argument.type, argument.value) for argument in step.arguments]
        locations = locations_read(self._model, state, partial(rule.function, self._model, *values))
        hidden = hidden_names(self._model).union(self._model.networks)
        readings = [self._wording.cell(Cell(name, tuple(path)), at) for name, *path in locations if name not in hidden]
        return f"; it reads {'; '.join(map(str, readings))}" if readings else ""

    def _restarts(self, timer: RuleTimer, at: int) -> Iterator[DecidingFact]:
        """Yield each line that has started a timer anew, latest first. Its own expiry does not count."""
        starts = {}
        while at > 0:
            if (start := self._history.timer_start(timer, at)) is not None:
                starts[start.number] = start
            at = (at if start is None else start.number) - 1
        by_site: dict[object, list[int]] = {}
        for number, start in starts.items():
            if start.effect is not None:
                by_site.setdefault((start.effect.site, start.effect.callers), []).append(number)

        name = Step(timer.timeout.rule.method, timer.arguments)
        for number, *earlier in by_site.values():
            start = starts[number]
            assert start.effect is not None
            verb = "restarts" if start.cause is StartCause.RESTART else "starts"
            text = f"the timer of {name} {verb} in step {number}, {self._wording.trigger(number)}"
            if earlier:
                text += f"; the same line in {_steps(earlier)}"
            yield DecidingFact(text, self._listing.of_effect(start.effect, number))


def why_stopped(events: FaultEvents, rule: Rule, actor: Plain, state: State) -> str:
    """Return the word for the fault that keeps a node from taking a step; it is empty if there is none."""
    conditions = {
        "down": events.is_down(state, actor),
        "suspended": events.is_suspended(state, actor),
        "paused": events.is_paused(state, actor),
        "hung": rule.may_hang and events.query(state, "is_hung", actor) is True,
    }
    return next((word for word, is_so in conditions.items() if is_so), "")


def _handler(step: Step) -> Step:
    return Step(step.rule, step.arguments[:1])


def _steps(numbers: Sequence[int]) -> str:
    latest = sorted(numbers)[-_MAX_NUMBERS:]
    text = f"step{'s' * (len(latest) > 1)} {join_with_and(map(str, latest))}"
    return text + (f", and {len(numbers) - len(latest)} earlier" if len(numbers) > len(latest) else "")
