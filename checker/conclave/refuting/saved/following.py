"""Takes the steps of a saved run in the interpreter, as far as the model has them.

Only enabled steps are taken, so the result is a run of the model, whatever the file says.
"""

import linecache
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from itertools import islice, product, repeat
from operator import eq
from typing import Any

from conclave.base.deadline import check_deadlines
from conclave.base.errors import Beyond, Disabled
from conclave.base.masking import fits, masked
from conclave.language.data.initial_values import InitialValues
from conclave.language.data.types import MapType, Plain, Type
from conclave.language.diagnostics.source_positions import exception_position
from conclave.language.model import Model, Rule, State
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Argument, Step
from conclave.language.tables import NumberedType
from conclave.language.timeouts.waits import has_waits, tick_of, wait
from conclave.language.timers import has_instants
from conclave.refuting.saved.saved_run import TIME, SavedRun, SavedStep, value_text
from conclave.refuting.saved.times import saved_ticks
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.interpreter.waiting import possible_ticks
from conclave.semantics.traces.replay import rule_signature, trace_step
from conclave.semantics.traces.trace import DeferredChanges, Trace, TraceStep
from conclave.semantics.traces.trace_text import step_name

_MESSAGE = 2
"""The place of the message among the arguments of a rule on messages."""
_MAX_VALUES = 100_000
"""So many values are tried in the search for the initial state."""


@dataclass(frozen=True)
class Followed:
    """The steps that were taken. The loop of ``trace`` is that of the saved run, and need not close.

    obstacle: the first step that is not possible as it was saved, and why. The trace goes on if only a message differs.
    is_cut_off: whether a bound has ended the trace.
    """

    trace: Trace
    obstacle: str = ""
    is_cut_off: bool = False


def follow(model: Model, saved: SavedRun, ticks: int = 1) -> Followed:
    """``ticks``: how many ticks of the model make one of the saved run."""
    initial = initial_state(model, saved)
    if initial is None:
        return Followed(Trace(model, next(model.initial_states()), ()), _why_not_initial(model, saved))

    follower = Follower(model, initial)
    loop_start = None
    obstacle = ""
    for number, wanted in enumerate(saved.steps, 1):
        if saved.loop_start == number - 1:
            loop_start = len(follower.steps)
        is_taken = all(map(follower.take, follower.in_ticks(wanted, ticks)))
        if follower.reason and not obstacle:
            name = _name_of(model, wanted)
            obstacle = f"step {number} of {len(saved.steps)}, {name}, is no longer possible: {follower.reason}"
        if not is_taken:
            return Followed(Trace(model, initial, tuple(follower.steps)), obstacle, follower.is_cut_off)

    if saved.loop_start == len(saved.steps):
        loop_start = len(follower.steps)
    return Followed(Trace(model, initial, tuple(follower.steps), loop_start), obstacle)


def _name_of(model: Model, saved: SavedStep) -> str:
    """Name a step as the file does, but a partition by its sides."""
    apart = str(saved.arguments.get("apart"))
    for rule in model.rules:
        if rule.name == saved.rule and len(rule.parameters) == 1 and apart.isdecimal():
            return step_name(model, rule, Step(rule.name, (Argument("apart", rule.parameters[0].type, int(apart)),)))
    return masked(str(saved))


def initial_state(model: Model, saved: SavedRun) -> State | None:
    choices = [_initial_values(values, saved.initial.get(name)) for name, values in model.initial_values.items()]
    return next(filter(model.is_initial, islice(product(*choices), _MAX_VALUES)), None)


def _why_not_initial(model: Model, saved: SavedRun) -> str:
    if has_instants(model):
        from conclave.language.faults.skew import OFFSET_VARIABLES, skew_of

        for name in model.variables.keys() & OFFSET_VARIABLES:
            if not _initial_values(model.initial_values[name], saved.initial.get(name)):
                return f"its wall clocks are further off than skew={skew_of(model)} allows"
    return "its first state is no longer an initial state"


def _initial_values(values: InitialValues, text: Any) -> list[Plain]:
    if text is None or values.count == 1:
        return list(islice(values, _MAX_VALUES))
    if values.listed:
        return [value for value in values if value_text(values.type, value) == text]
    return _parsed(values.type, text)


def _parsed(typ: Type, text: Any) -> list[Plain]:
    """Return a list with the value that has this text, or an empty one."""
    if isinstance(typ, MapType) and isinstance(text, list):
        return list(product(*(_parsed(typ.element_type, element) for element in text)))
    matching = (value for value in islice(typ.values(), _MAX_VALUES) if typ.show(value) == text)
    return list(islice(matching, 1))


class Follower:
    """``reason`` says why the latest step that could not be taken as it was saved is not possible."""

    def __init__(self, model: Model, initial: State) -> None:
        self._model = model
        self._interpreter = Interpreter(model, keeps_frames=True)
        self._rules = {rule.name: rule for rule in model.rules}
        self._wait = tick_of(model) if has_waits(model) else None
        self.state = initial
        self.steps: list[TraceStep] = []
        self.reason = ""
        self.is_cut_off = False

    def in_ticks(self, wanted: SavedStep, ticks: int) -> Iterable[SavedStep]:
        rule = self._rules.get(wanted.rule)
        if rule is not None and rule.timing is Pace.TICK and rule is not self._wait and TIME in wanted.arguments:
            return repeat(wanted, saved_ticks(self._model, wanted))
        if ticks == 1 or rule is None or rule.timing is not Pace.TICK or rule.kind is RuleKind.FAULT:
            return [wanted]
        if not wanted.arguments:
            return [wanted] * ticks
        return [SavedStep(wanted.rule, {name: count * ticks for name, count in wanted.arguments.items()})]

    def take(self, wanted: SavedStep) -> bool:
        """Take a step, if need be with another message of the same link. Return whether the run can go on."""
        check_deadlines()
        rule = self._rules.get(wanted.rule)
        if rule is None:
            self.reason = f"there is no rule {wanted.rule} with these parameters"
            return False

        names = [name for name, _ in rule_signature(self._model, rule)]
        arguments = wanted.arguments
        if len(names) == len(arguments) and {*names} != {*arguments}:  # parameters were renamed
            arguments = dict(zip(names, arguments.values(), strict=True))

        steps = list(self._matching(rule, arguments)) or list(self._matching(rule, arguments, fits))
        if rule is self._wait:
            ticks = saved_ticks(self._model, wanted)
            possible = possible_ticks(self._interpreter, self.state, ticks)
            steps = [wait(self._model, possible or 1)]
        is_exact = bool(steps)
        if not steps and rule.network is not None:
            steps = list(self._matching(rule, {k: v for k, v in arguments.items() if k != names[_MESSAGE]}))
            others = " or ".join(dict.fromkeys(str(step.arguments[_MESSAGE]) for step in steps))
            self.reason = f"the link delivers {others} instead" if steps else "no message is in transit on this link"
        elif not steps:
            self.reason = "the rule does not take these arguments"

        for step in steps:
            outcome = self._interpreter.perform(self.state, step)
            if outcome is not None:
                number = len(self.steps) + 1
                self.steps.append(trace_step(self._model, rule, number, self.state, outcome, DeferredChanges))
                self.state = outcome.state or self.state
                if rule is self._wait and possible < ticks:  # the time that has passed may show the violation
                    break
                return outcome.state is not None
        if is_exact:
            self.reason = self._why_disabled(rule, steps[0])
        return False

    def _matching(
        self, rule: Rule, wanted: dict[str, str | int], agree: Callable[[str, str], bool] = eq
    ) -> Iterator[Step]:
        for step in self._interpreter.steps(self.state, [rule]):
            arguments = []
            for argument in step.arguments:
                value = wanted.get(argument.name)
                if isinstance(value, str) and not agree(argument.type.show(argument.value), value):
                    break
                # Seeds and counts are too many for the interpreter to list.
                is_free = not argument.is_shown or rule.timing is Pace.TICK
                is_number = is_free and isinstance(argument.type, NumberedType) and isinstance(value, int)
                arguments.append(replace(argument, value=value) if is_number and value in argument.type else argument)
            else:
                yield Step(rule.name, tuple(arguments))

    def _why_not_now(self, rule: Rule, step: Step) -> str:
        clocked = self._interpreter.clocked
        if clocked is None:
            return ""
        now = clocked.moment(self.state)
        if rule.timing is Pace.TICK and (now.has_due_timer or now.due_ends):
            return f"a {'timeout' if now.has_due_timer else 'message'} is due earlier"
        timer = clocked.clock.timer_of(rule, step.arguments)
        if timer is None or not now.runs(timer) or now.waited(timer) >= now.duration(timer).shortest:
            return ""
        tick = clocked.clock.resolution
        return f"the timer has run for {now.waited(timer) * tick} of {now.duration(timer).shortest * tick}"

    def _why_disabled(self, rule: Rule, step: Step) -> str:
        model = self._model
        obstacle = self._interpreter.obstacle(self.state, step)
        if isinstance(obstacle, Beyond):
            self.is_cut_off = True
            return "a bound cuts it off"
        if not isinstance(obstacle, Disabled):
            enabled = self._interpreter.enabled_steps(self.state)
            urgent = next(other for other in enabled if self._rules[other.rule].timing is Pace.PROMPT)
            shown = replace(urgent, arguments=tuple(argument for argument in urgent.arguments if argument.is_shown))
            return f"time cannot pass before {shown}"

        model.load(self.state)
        if rule.counter is not None and getattr(model, rule.counter) == 0:
            return "the parameters allow no further fault of this kind"
        if not Traits.of(model).has_editable_rules:
            if rule.timing is Pace.TICK:
                return "a timeout expires earlier, or none is set"
            if rule.kind is RuleKind.FAULT:
                return "this fault cannot happen here"
            return "the process does not wait for this event, or its timeout has not expired"

        position = exception_position(obstacle)
        if position is None:
            return self._why_not_now(rule, step) or "its node is down or paused, or the parameters do not allow it"
        return f"the guard at {position} is false: {linecache.getline(position.file, position.line).strip()}"
