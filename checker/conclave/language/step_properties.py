"""Properties of steps: ``@step_property`` compares a state with the next one, ``@refines`` a model with another."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, TypeVar

from conclave.language.marks import REFINES, STEP_PROPERTY, mark_of, marked_names, put_mark
from conclave.language.model import Model
from conclave.language.source_places import mistake_here

F = TypeVar("F", bound=Callable[..., Any])


def step_property(function: F) -> F:
    """A property of every step: a method that takes the model ``after`` the step, while ``self`` is the one before."""
    marked = put_mark(function, STEP_PROPERTY, True)
    if function.__code__.co_argcount != 2:
        remedy = f"write def {function.__name__}(self, after): return after.x >= self.x"
        raise mistake_here(f"{function.__name__} does not take the state after the step", remedy)
    return marked


@dataclass(frozen=True)
class Abstraction:
    """The model that another one refines, and those of its parameters that are given."""

    model: type[Model]
    parameters: Mapping[str, Any]


def refines(abstract: type[Model], /, **parameters: Any) -> Callable[[F], F]:
    """The property that each step is a step of the model ``abstract``, or changes nothing there.

    The method maps a state: it returns a dict with a value for each variable of ``abstract``. Variables and parameters
    that are not given are those of the same name. Fairness is not compared.
    """
    if not (isinstance(abstract, type) and issubclass(abstract, Model)):
        raise mistake_here("@refines takes the class of the more abstract model", "write @refines(Lock)")
    for name in parameters.keys() - abstract.declared_parameters.keys():
        known = ", ".join(abstract.declared_parameters) or "none"
        raise mistake_here(f"{abstract.__name__} has no parameter {name}", f"its parameters: {known}")
    return lambda function: put_mark(function, REFINES, Abstraction(abstract, parameters))


def abstractions_of(model: type[Model]) -> dict[str, Abstraction]:
    """What a model refines, by the name of the method that maps its states."""
    return {name: mark[1] for name in marked_names(model, REFINES) if (mark := mark_of(model, name))}
