"""Step properties: ``@step_property`` relates a state to its successor, ``@refines`` gives a refinement mapping."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, TypeVar

from conclave.language.marks import REFINES, STEP_PROPERTY, mark_value, marked_names, put_mark
from conclave.language.model import Model
from conclave.language.source_positions import mistake_here

F = TypeVar("F", bound=Callable[..., Any])


def step_property(function: F) -> F:
    """A property of every step: a method in which ``self`` is the state before it and ``after`` the state after."""
    marked = put_mark(function, STEP_PROPERTY, True)
    if function.__code__.co_argcount != 2:
        remedy = f"write def {function.__name__}(self, after): return after.x >= self.x"
        raise mistake_here(f"{function.__name__} does not take the state after the step", remedy)
    return marked


@dataclass(frozen=True)
class Abstraction:
    """The abstract model of a refinement, with its explicitly given parameters."""

    model: type[Model]
    parameters: Mapping[str, Any]


def refines(abstract: type[Model], /, **parameters: Any) -> Callable[[F], F]:
    """The property that each step is a step of the model ``abstract``, or stutters in it.

    The method is the refinement mapping: it returns a dict of values for the variables of ``abstract``. Omitted
    variables and parameters take the values of their namesakes. Fairness is not compared.
    """
    if not (isinstance(abstract, type) and issubclass(abstract, Model)):
        raise mistake_here("@refines takes the class of the more abstract model", "write @refines(Lock)")
    for name in parameters.keys() - abstract.declared_parameters.keys():
        listed = ", ".join(abstract.declared_parameters) or "none"
        raise mistake_here(f"{abstract.__name__} has no parameter {name}", f"its parameters: {listed}")
    return lambda function: put_mark(function, REFINES, Abstraction(abstract, parameters))


def abstractions_of(model: type[Model]) -> dict[str, Abstraction]:
    """Return the models that ``model`` refines, by the name of the mapping method."""
    return {name: mark_value(model, name) for name in marked_names(model, REFINES)}
