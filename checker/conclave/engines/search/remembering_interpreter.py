"""An interpreter for walks, which looks a step up if it has executed it on the same values before.

A step is a function of the variables that it accesses, and most states differ from earlier ones only in others, such
as the timers. The audit, the replay of counterexamples and the proofs of loops use the plain interpreter.
"""

from collections.abc import Hashable
from typing import Any, NamedTuple

from conclave.base.errors import Disabled
from conclave.language.classes.model_state import current_state, sent_messages
from conclave.language.data.types import Plain
from conclave.language.model import Model, State
from conclave.language.steps import Message, Step
from conclave.semantics.interpreter.instrumented import Instrumentation
from conclave.semantics.interpreter.interpreter import Interpreter

_Problems = tuple[Exception | None, Exception | None]


class _Accesses(dict[str, Plain]):
    """Takes the place of a model's state, and notes the variables that are read or written, in that order."""

    names: dict[str, None]

    def __getitem__(self, name: str) -> Plain:
        self.names[name] = None
        return self.get(name)

    def __setitem__(self, name: str, value: Plain) -> None:
        self.names[name] = None
        dict.__setitem__(self, name, value)

    def values(self) -> Any:
        self.names.update(dict.fromkeys(self))
        return dict.values(self)


class _Effect(NamedTuple):
    problems: _Problems
    values: dict[str, Plain]
    sent: tuple[Message, ...]


class _Decision(NamedTuple):
    """The place of the variable that a step accesses next, and what follows for each of its values."""

    place: int
    children: dict[Hashable, _Decision | _Effect]


class RememberingInterpreter(Interpreter):
    def __init__(self, model: Model) -> None:
        super().__init__(model)
        self._places = {name: k for k, name in enumerate(model.variables)}
        self._trees: dict[Hashable, _Decision | _Effect] = {}
        self._accesses = _Accesses()

    def _load(self, state: State) -> None:
        super()._load(state)
        self._accesses = vars(self.model)["_state"] = _Accesses(current_state(self.model))
        self._accesses.names = {}

    def _attempt(self, state: State, step: Step, code: Instrumentation) -> _Problems:
        if code is not self._code:
            return super()._attempt(state, step, code)
        model = self.model
        key = step.rule, self._ignores_pauses, *[argument.value for argument in step.arguments]
        known = self._trees.get(key)
        while isinstance(known, _Decision):
            known = known.children.get(state[known.place])
        if known is not None:
            model.load(state)
            current_state(model).update(known.values)
            sent_messages(model)[:] = known.sent
            return known.problems

        problems = super()._attempt(state, step, code)
        has_error = any(problem is not None and not isinstance(problem, Disabled) for problem in problems)
        if not has_error and current_state(model) is self._accesses:  # else the step has loaded another state
            values = {name: self._accesses.get(name) for name in self._accesses.names}
            self._remember(key, state, _Effect(problems, values, tuple(sent_messages(model))))
        return problems

    def _remember(self, key: Hashable, state: State, effect: _Effect) -> None:
        children = self._trees
        for place in map(self._places.__getitem__, effect.values):
            decision = children.setdefault(key, _Decision(place, {}))
            if not isinstance(decision, _Decision) or decision.place != place:
                return  # the order of a set may have decided the order of the accesses
            children = decision.children
            key = state[place]
        children[key] = effect
