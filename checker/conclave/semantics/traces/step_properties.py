"""The semantics of step properties and refinements, as the invariant "every outgoing step is allowed".

Any engine that checks invariants can thus check them. A counterexample is a run to such a state plus one step.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from functools import cached_property
from typing import Any

from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.language.classes.marks import STEP_PROPERTY, marked_names
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.data import types
from conclave.language.data.counters import ABSOLUTE_SPREAD
from conclave.language.data.expressions import evaluate
from conclave.language.data.shallow_copy import shallow_copy
from conclave.language.data.sizes import Overflow, Size, open_size, open_sizes, size_overrides
from conclave.language.data.types import Plain, Type
from conclave.language.data.values import MapView, to_plain, to_view
from conclave.language.data.variant import SIZES
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.model import Model, State, did_you_mean
from conclave.language.properties import Abstraction, Property, Scope, abstractions_of
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter, as_model_error
from conclave.semantics.traces.trace import Trace, changes_between


class EveryStep:
    """A state predicate: whether ``method`` holds for every step from the model's current state."""

    def __init__(self, method: Callable[..., Any]) -> None:
        self.method = method
        self.__doc__ = method.__doc__

    def __call__(self, model: Model) -> bool:
        state = model.dump()
        holds = self.may_start(model, state) and self._forbidden_step(model, state) is None
        model.load(state)
        return holds

    def may_start(self, model: Model, state: State) -> bool:
        """Return False for an initial state that violates the property by itself."""
        return True

    def allows(self, model: Model, before: State, after: State) -> bool:
        """Evaluate the property on one transition; raise ``ModelFault`` if that fails."""
        # A model holds one state at a time, and the property needs two.
        successor = shallow_copy(model)
        successor.load(after)
        return bool(Interpreter(model).evaluate(lambda m: self.method(m, successor), before))

    def counterexample(self, trace: Trace) -> Trace:
        """Cut or extend a run so that it ends with its first forbidden step; raise ``ReplayError`` if it has none."""
        model = trace.model
        if not self.may_start(model, trace.initial):
            return replace(trace, steps=())

        from conclave.semantics.traces.replay import ReplayError, replay

        for k, state in enumerate(trace.states):
            step = self._forbidden_step(model, state)
            if step is not None:
                return replay(model, trace.initial, [*(entry.step for entry in trace[:k]), step])
        raise ReplayError(f"a step is said to violate {self.method.__name__}; the interpreter finds none")

    def describe_violation(self, trace: Trace, is_shortest: bool) -> str:
        from conclave.semantics.traces.absolute_counters import with_absolute_counters

        absolute = with_absolute_counters(trace)
        remark = " (a shortest counterexample)" if is_shortest else ""
        return f"Step {len(absolute)}{remark}, {absolute[-1].step}, {self._describe_last_step(absolute)}."

    def _describe_last_step(self, trace: Trace) -> str:
        return "violates the property"

    def _forbidden_step(self, model: Model, state: State) -> Step | None:
        interpreter = Interpreter(model)
        for outcome in interpreter.outcomes(state):
            if outcome.state is not None:
                interpreter.obstacle(state, outcome.step)  # Re-execute, to get the counters before normalization.
                if not self.allows(model, state, model.dump()):
                    return outcome.step
        return None


class Refinement(EveryStep):
    """Checks a refinement mapping: initial states map to initial states, and each step to a step or a stutter.

    See Abadi and Lamport, "The Existence of Refinement Mappings", 1991.
    """

    def __init__(self, model: Model, method: Callable[..., Any], abstraction: Abstraction) -> None:
        super().__init__(method)
        self.name = abstraction.model.__name__.lstrip("_")
        self.__doc__ = method.__doc__ or f"Every step is a step of {self.name}, or changes nothing there."
        self.abstract = self._bind_abstract(model, abstraction)
        for size, value in open_sizes(self.abstract).items():
            open_size(model, self._concrete_size(size).name, value, size.keyword)

    def _bind_abstract(self, model: Model, abstraction: Abstraction) -> Model:
        from conclave.semantics.traces.absolute_counters import absolute_model

        cls = abstraction.model
        pos = position_of(self.method)
        if "within" in reachable_names(cls, cls.rule_names):
            problem = f"{self.name} has a bound, beyond which its steps are not known"
            raise ModelMistake(problem, f"take within(...) out of {self.name}: only this model is explored", pos)

        parameters = {name: model.parameters[name] for name in cls.declared_parameters.keys() & model.parameters.keys()}
        parameters |= {name: evaluate(value, model.parameters, model) for name, value in abstraction.parameters.items()}
        sizes = {name: value for name, value in size_overrides(model).items() if Size(name).is_in_state}
        stem = f"{self.name}."
        sizes |= {
            name.removeprefix(stem): value for name, value in size_overrides(model).items() if name.startswith(stem)
        }

        try:
            abstract = cls(**parameters, **{SIZES: sizes})
        except UsageError as problem:
            raise ModelMistake(str(problem), f"give the parameter: @refines({self.name}, name=value)", pos) from None
        return absolute_model(abstract, ABSOLUTE_SPREAD) if abstract.counting else abstract

    def _concrete_size(self, size: Size) -> Size:
        """Return the concrete model's name for a size of the abstract one. Both share the range of ``int``."""
        return replace(size, name=f"{self.name}.{size.name}") if size.keyword else size

    @contextmanager
    def _abstract_errors(self) -> Iterator[None]:
        try:
            yield
        except Overflow as error:
            if not error.size.is_open:
                raise ModelFault(f"in {self.name}, {error.problem}", position_of(self.method)) from None
            raise Overflow(
                error.problem, self._concrete_size(error.size), error.needed, position_of(self.method)
            ) from None
        except ModelFault as error:
            raise ModelFault(f"in {self.name}, {error.problem}", position_of(self.method)) from None

    def implicit_sources(self, model: Model, mapped: Mapping[Any, Any]) -> dict[str, str]:
        """Map each variable that the mapping omits to its concrete namesake, or to "" if it has only one value.

        Raise ``ModelMistake`` for a name that the abstract model lacks, and for a variable that gets no value.
        """
        variables = self.abstract.variables
        pos = position_of(self.method)
        for name in mapped.keys() - variables.keys():
            problem = f"{self.name} has no variable {name}{did_you_mean(str(name), variables)}"
            raise ModelMistake(problem, f"its variables: {', '.join(variables)}", pos)

        sources = {}
        for name, typ in variables.items():
            if name not in mapped and typ.size > 1 and name not in model.variables:
                remedy = f'return a dict with it: {{"{name}": ...}}'
                raise ModelMistake(f"{self.method.__name__} gives no value for {name} of {self.name}", remedy, pos)
            if name not in mapped:
                sources[name] = name if typ.size > 1 else ""
        return sources

    def not_a_dict_mistake(self) -> ModelMistake:
        name = next(iter(self.abstract.variables), "variable")
        remedy = f'return the variables of {self.name} by name: {{"{name}": ...}}'
        return ModelMistake(f"{self.method.__name__} does not return a dict", remedy, position_of(self.method))

    def image(self, model: Model, state: State) -> State:
        """Return the abstract state; raise ``ModelFault`` if the mapping fails."""
        model.load(state)
        try:
            mapped = self.method(model)
        except Exception as error:
            raise as_model_error(error) from None
        if not isinstance(mapped, Mapping):
            raise self.not_a_dict_mistake()

        concrete = dict(zip(model.variables, state, strict=True))
        values = dict(mapped)
        sources = self.implicit_sources(model, mapped)
        values |= {name: to_view(model.variables[name], concrete[name]) for name, source in sources.items() if source}
        with self._abstract_errors():
            variables = self.abstract.variables.items()
            return tuple(
                _to_abstract_value(typ, values[name]) if name in values else typ.first for name, typ in variables
            )

    def may_start(self, model: Model, state: State) -> bool:
        return not model.is_initial(state) or self.abstract.is_initial(self.image(model, state))

    def allows(self, model: Model, before: State, after: State) -> bool:
        start = self.image(model, before)
        end = self.image(model, after)
        if start == end:  # a stutter
            return True
        outcomes = self._interpreter.outcomes(start)
        if any(outcome.state == end for outcome in outcomes):
            return True

        with self._abstract_errors():
            for outcome in outcomes:
                if isinstance(outcome.fault, Overflow) and outcome.fault.size.is_open:
                    raise outcome.fault  # With a larger size, this step might match.
        return False

    @cached_property
    def _interpreter(self) -> Interpreter:
        return Interpreter(self.abstract)

    def describe_violation(self, trace: Trace, is_shortest: bool) -> str:
        if len(trace):
            return super().describe_violation(trace, is_shortest)
        values = zip(self.abstract.variables.items(), self.image(trace.model, trace.initial), strict=True)
        shown = ", ".join(f"{name} = {typ.show(value)}" for (name, typ), value in values if typ.size > 1)
        return f"An initial state is mapped to one that is not initial in {self.name}: {shown}."

    def _describe_last_step(self, trace: Trace) -> str:
        start, end = (self.image(trace.model, state) for state in trace.states[-2:])
        changes = [f"{c.place} from {c.before} to {c.after}" for c in changes_between(self.abstract, start, end)]
        return f"changes {', '.join(changes) or 'messages in transit'}, which no step of {self.name} does there"


def _to_abstract_value(typ: Type, value: Any) -> Plain:
    """Convert a value to an abstract type, elementwise for maps with the same keys."""
    if isinstance(value, MapView) and isinstance(typ, types.MapType) and value.type.keys == typ.keys:
        return tuple(_to_abstract_value(typ.element_type, value[key]) for key in typ.keys)
    return to_plain(typ, value)


def step_properties_of(model: Model) -> list[Property]:
    cls = type(model)
    checks = {name: EveryStep(getattr(cls, name)) for name in marked_names(cls, STEP_PROPERTY)}
    checks |= {name: Refinement(model, getattr(cls, name), target) for name, target in abstractions_of(cls).items()}
    return [Property(name.replace("_", " "), Scope.ALWAYS, f, is_about_steps=True) for name, f in checks.items()]
