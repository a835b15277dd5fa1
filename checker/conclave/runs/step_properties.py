"""What a property of steps means. It is an invariant: "every step out of this state is allowed".

So every engine that checks invariants checks it, and the counterexample is a run to that state and one step more.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from functools import cached_property
from typing import Any

from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.language import types
from conclave.language.counters import ENDLESS
from conclave.language.expressions import evaluate
from conclave.language.marks import STEP_PROPERTY, marked_names
from conclave.language.model import Model, State, nearest
from conclave.language.names_read import names_reached
from conclave.language.properties import Property, Scope
from conclave.language.sizes import SIZES, Overflow, Size, enlarged, open_sizes, size_of
from conclave.language.source_places import position_of
from conclave.language.step_properties import Abstraction, abstractions_of
from conclave.language.steps import Step
from conclave.language.types import Plain, Type
from conclave.language.values import MapView, lift, lower
from conclave.runs.interpreter import Interpreter, fault_of
from conclave.runs.real_numbers import that_counts_on, with_real_numbers
from conclave.runs.replay import ReplayError, replay
from conclave.runs.trace import Trace, changes_between


class EveryStep:
    """Of a model in a state: whether ``method`` is true of every step out of it."""

    def __init__(self, method: Callable[..., Any]) -> None:
        self.method = method
        self.__doc__ = method.__doc__

    def __call__(self, model: Model) -> bool:
        state = model.dump()
        holds = self.may_start(model, state) and self._forbidden(model, state) is None
        model.load(state)
        return holds

    def may_start(self, model: Model, state: State) -> bool:
        """False for an initial state that violates the property by itself."""
        return True

    def allows(self, model: Model, before: State, after: State) -> bool:
        """Whether the property is true of a step between two states; raises ``ModelFault`` if it cannot be told."""
        later = object.__new__(type(model))
        vars(later).update(vars(model))
        later.load(after)
        return bool(Interpreter(model).evaluate(lambda m: self.method(m, later), before))

    def counterexample(self, trace: Trace) -> Trace:
        """A run up to the first step that is not allowed, which may be one more. ``ReplayError`` if there is none."""
        model = trace.model
        if not self.may_start(model, trace.initial):
            return replace(trace, steps=())
        for taken, state in enumerate(trace.states):
            if (step := self._forbidden(model, state)) is not None:
                return replay(model, trace.initial, [*(one.step for one in trace[:taken]), step])
        raise ReplayError(f"a step is said to violate {self.method.__name__}; the interpreter finds none")

    def told(self, trace: Trace, is_shortest: bool) -> str:
        """What is wrong at the end of a counterexample, in a sentence."""
        real = with_real_numbers(trace)
        fewest = " (a shortest counterexample)" if is_shortest else ""
        return f"Step {len(real)}{fewest}, {real[-1].step}, {self._wrong_with(real)}."

    def _wrong_with(self, trace: Trace) -> str:
        return "violates the property"

    def _forbidden(self, model: Model, state: State) -> Step | None:
        interpreter = Interpreter(model)
        for outcome in interpreter.outcomes(state):
            if outcome.state is not None:
                interpreter.obstacle(state, outcome.step)  # leaves counters as the step does, not in their lowest form
                if not self.allows(model, state, model.dump()):
                    return outcome.step
        return None


class Refinement(EveryStep):
    """Under the mapping ``method``, initial states are those of an abstract model, and each step is one or none."""

    def __init__(self, model: Model, method: Callable[..., Any], abstraction: Abstraction) -> None:
        super().__init__(method)
        self.name = abstraction.model.__name__.lstrip("_")
        self.__doc__ = method.__doc__ or f"Every step is a step of {self.name}, or changes nothing there."
        self.abstract = self._bound(model, abstraction)
        for size, value in open_sizes(self.abstract).items():
            size_of(model, self._here(size).name, value, size.keyword)

    def _bound(self, model: Model, abstraction: Abstraction) -> Model:
        kind, place = abstraction.model, position_of(self.method)
        if "within" in names_reached(kind, kind.rule_names):
            problem = f"{self.name} has a bound, beyond which its steps are not known"
            raise ModelMistake(problem, f"take within(...) out of {self.name}: only this model is explored", place)
        given = {name: model.parameters[name] for name in kind.declared_parameters.keys() & model.parameters.keys()}
        given |= {name: evaluate(value, model.parameters, model) for name, value in abstraction.parameters.items()}
        sizes = {name: value for name, value in enlarged(model).items() if Size(name).is_in_state}
        own = f"{self.name}."
        sizes |= {name.removeprefix(own): value for name, value in enlarged(model).items() if name.startswith(own)}
        try:
            abstract = kind(**given, **{SIZES: sizes})
        except UsageError as problem:
            raise ModelMistake(str(problem), f"give the parameter: @refines({self.name}, name=value)", place) from None
        return that_counts_on(abstract, ENDLESS) if abstract.counting else abstract

    def _here(self, size: Size) -> Size:
        """What the model calls a size of the abstract one; both have the same range of ``int``."""
        return replace(size, name=f"{self.name}.{size.name}") if size.keyword else size

    @contextmanager
    def _about_abstract(self) -> Iterator[None]:
        try:
            yield
        except Overflow as fault:
            if not fault.size.is_open:
                raise ModelFault(f"in {self.name}, {fault.problem}", position_of(self.method)) from None
            raise Overflow(fault.problem, self._here(fault.size), fault.needed, position_of(self.method)) from None
        except ModelFault as fault:
            raise ModelFault(f"in {self.name}, {fault.problem}", position_of(self.method)) from None

    def sources(self, model: Model, given: Mapping[Any, Any]) -> dict[str, str]:
        """For each variable that the mapping does not give, the model's own of that name, or "" if it has one value.

        Raises ``ModelMistake`` for a name that the abstract model lacks, and for a variable that gets no value.
        """
        variables, place = self.abstract.variables, position_of(self.method)
        for name in given.keys() - variables.keys():
            problem = f"{self.name} has no variable {name}{nearest(str(name), variables)}"
            raise ModelMistake(problem, f"its variables: {', '.join(variables)}", place)
        found = {}
        for name, of in variables.items():
            if name not in given and of.size > 1 and name not in model.variables:
                remedy = f'return a dict with it: {{"{name}": ...}}'
                raise ModelMistake(f"{self.method.__name__} gives no value for {name} of {self.name}", remedy, place)
            if name not in given:
                found[name] = name if of.size > 1 else ""
        return found

    def no_dict(self) -> ModelMistake:
        """The mistake that the mapping returns something else."""
        name = next(iter(self.abstract.variables), "variable")
        remedy = f'return the variables of {self.name} by name: {{"{name}": ...}}'
        return ModelMistake(f"{self.method.__name__} does not return a dict", remedy, position_of(self.method))

    def image(self, model: Model, state: State) -> State:
        """The abstract state; raises ``ModelFault`` if the mapping fails."""
        model.load(state)
        try:
            given = self.method(model)
        except Exception as problem:
            raise fault_of(problem) from None
        if not isinstance(given, Mapping):
            raise self.no_dict()
        own, values = dict(zip(model.variables, state, strict=True)), dict(given)
        sources = self.sources(model, given)
        values |= {name: lift(model.variables[name], own[name]) for name, source in sources.items() if source}
        with self._about_abstract():
            variables = self.abstract.variables.items()
            return tuple(_plain(of, values[name]) if name in values else of.first for name, of in variables)

    def may_start(self, model: Model, state: State) -> bool:
        return not model.is_initial(state) or self.abstract.is_initial(self.image(model, state))

    def allows(self, model: Model, before: State, after: State) -> bool:
        start, end = self.image(model, before), self.image(model, after)
        outcomes = [] if start == end else self._interpreter.outcomes(start)
        if start == end or any(outcome.state == end for outcome in outcomes):
            return True
        with self._about_abstract():
            for outcome in outcomes:
                if isinstance(outcome.fault, Overflow) and outcome.fault.size.is_open:
                    raise outcome.fault  # with more room, this may be the step
        return False

    @cached_property
    def _interpreter(self) -> Interpreter:
        return Interpreter(self.abstract)

    def told(self, trace: Trace, is_shortest: bool) -> str:
        if len(trace):
            return super().told(trace, is_shortest)
        values = zip(self.abstract.variables.items(), self.image(trace.model, trace.initial), strict=True)
        shown = ", ".join(f"{name} = {of.show(value)}" for (name, of), value in values if of.size > 1)
        return f"An initial state is mapped to one that is not initial in {self.name}: {shown}."

    def _wrong_with(self, trace: Trace) -> str:
        start, end = (self.image(trace.model, state) for state in trace.states[-2:])
        changes = [
            f"{one.place} from {one.before} to {one.after}" for one in changes_between(self.abstract, start, end)
        ]
        return f"changes {', '.join(changes) or 'messages in transit'}, which no step of {self.name} does there"


def _plain(of: Type, value: Any) -> Plain:
    """A value as one of a type; a map may be one of other values."""
    if isinstance(value, MapView) and isinstance(of, types.MapType) and value.type.keys == of.keys:
        return tuple(_plain(of.of, value[key]) for key in of.keys)
    return lower(of, value)


def step_properties_of(model: Model) -> list[Property]:
    """The properties of steps that a model carries, refinements included."""
    kind = type(model)
    found = {name: EveryStep(getattr(kind, name)) for name in marked_names(kind, STEP_PROPERTY)}
    found |= {name: Refinement(model, getattr(kind, name), one) for name, one in abstractions_of(kind).items()}
    return [Property(name.replace("_", " "), Scope.ALWAYS, one, is_about_steps=True) for name, one in found.items()]
