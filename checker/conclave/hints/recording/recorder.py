"""Executes a step or a property with the model's own Python, and records what the author's code does."""

from collections.abc import Callable
from contextlib import suppress
from types import CodeType, FunctionType
from typing import Any

from conclave.base.deadline import check_deadlines
from conclave.base.errors import Disabled, InternalError, ModelMistake
from conclave.base.work import RECORDED_STEP, spend
from conclave.hints.recording.events import Recording, Value, ValueKind
from conclave.hints.recording.observer import Observer
from conclave.hints.recording.rewriting import is_authored, observed_code
from conclave.language.model import Model, Rule, State
from conclave.language.steps import Step
from conclave.language.timeouts.waits import is_wait
from conclave.semantics.interpreter.instrumented import Instrumentation, user_functions
from conclave.semantics.interpreter.interpreter import Interpreter

_MESSAGE = 2
"""The place of the message among the arguments of a receipt."""


class Recorder(Interpreter):
    """The functions have their rewritten code only during ``step`` and ``call``."""

    def __init__(self, model: Model) -> None:
        super().__init__(model)
        self._observer = Observer(model)
        self._codes: dict[FunctionType, CodeType] = dict(self._code.codes)
        self._recording_code = Instrumentation(self._codes, self._code.may_log)
        self._known: set[FunctionType] = set()
        self._recordings: dict[tuple[State, Step], Recording] = {}
        self._rewrite(None)

    def step(self, state: State, step: Step) -> Recording:
        """Record a step, enabled or not. Durations do not count, and a wait is a single tick."""
        if (state, step) not in self._recordings:
            self._recordings[state, step] = self._record(state, Step(step.rule, ()) if is_wait(step) else step)
        return self._recordings[state, step]

    def call(self, function: Callable[..., Any], state: State, *arguments: Any) -> Recording:
        """Record ``function(model, *arguments)``. Of Conclave's own code, only its calls of the author's show."""
        check_deadlines()
        spend(RECORDED_STEP)
        if isinstance(function, FunctionType) and function not in self._known and is_authored(function):
            self._rewrite(function)
        self.model.load(state)
        self._observer.start({})
        result = obstacle = None
        try:
            with self._recording_code.applied():
                result = function(self.model, *arguments)
        except Exception as error:
            obstacle = error
        recording = self._observer.finish()
        recording.result = result
        recording.obstacle = obstacle
        return recording

    def records(self, rule: Rule) -> bool:
        """Return whether the author has written a rule."""
        return (rule.handler if rule.release else rule.function) in self._known

    def _record(self, state: State, step: Step) -> Recording:
        check_deadlines()
        spend(RECORDED_STEP)
        arguments = {}
        for place, argument in enumerate(step.arguments):
            is_message = place == _MESSAGE and self._rules[step.rule].network is not None
            kind = ValueKind.MESSAGE if is_message else ValueKind.ARGUMENT
            arguments[argument.name] = Value(kind, argument.name, argument.type.show(argument.value))

        start = state if self.clocked is None else self.clocked.start_of(state, step)
        self._observer.start(arguments)
        first, last = self._attempt(start, step, self._recording_code)
        recording = self._observer.finish()
        recording.obstacle = last if isinstance(last, Disabled) else first
        if last is None:
            recording.values = ()
        elif not isinstance(last, Disabled):
            _, unobserved = self._attempt(start, step, self._code)
            if type(unobserved) is not type(last):
                raise InternalError(f"recording has changed the step {step}") from last
            recording.obstacle = self._untimed_obstacle(start, step)  # a later guard cancels a failed assertion
        if recording.obstacle is None:
            recording.state = self.model.dump()
        return recording

    def _rewrite(self, extra: FunctionType | None) -> None:
        for function, is_method in user_functions(type(self.model), extra).items():
            if function not in self._known and is_authored(function):
                self._known.add(function)
                with suppress(ModelMistake):  # a function without source runs as it is
                    self._codes[function] = observed_code(function, is_method, self._observer)
