"""What a declaration gets if it reads a variable, although it is evaluated only once, before any state exists.

An ``initial=`` gets the initial value of the variable, if there is only one. A type or a probability gets an error.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, NoReturn

from conclave.base.errors import ModelMistake, Position
from conclave.language.data.initial_values import InitialValues
from conclave.language.data.types import Plain
from conclave.language.diagnostics.mistakes import map_all


class _StateOnDemand(dict[str, Plain]):
    def __init__(self, read: Callable[[str], Plain]) -> None:
        super().__init__()
        self._read = read

    def __missing__(self, name: str) -> Plain:
        return self._read(name)


@contextmanager
def reading_variables(model: Any, read: Callable[[str], Plain]) -> Iterator[None]:
    """Within the block, ``read`` gives the value of each variable of the model."""
    attributes = vars(model)
    state = attributes.get("_state", {})
    attributes["_state"] = _StateOnDemand(read)
    try:
        yield
    finally:
        attributes["_state"] = state


def reject_read(reader: str, variable: str, position: Position | None = None) -> NoReturn:
    problem = f"{reader} depends on the variable {variable}, but is computed only once"
    remedy = f"use a parameter or a constant, and test {variable} in a rule, with when(...)"
    raise ModelMistake(problem, remedy, position)


def in_order_of_reads(model: Any, evaluate: Callable[[str], InitialValues]) -> dict[str, InitialValues]:
    """Return the initial values of all variables. Each is evaluated before those whose ``initial=`` reads it."""
    found: dict[str, InitialValues] = {}
    readers: list[str] = []

    def values_of(name: str) -> InitialValues:
        if name not in found:
            readers.append(name)
            try:
                with reading_variables(model, only_value_of):
                    found[name] = evaluate(name)
            finally:
                readers.pop()
        return found[name]

    def only_value_of(name: str) -> Plain:
        reader = readers[-1]
        remedy = f"give {reader} initial=Anything, and relate it to {name} in a method marked @initial"
        if name in readers:
            cycle = ", which reads ".join([*readers[readers.index(name) + 1 :], name])
            raise ModelMistake(f"the initial value of {name} reads {cycle}", f"give {reader} a value of its own")
        if values_of(name).count > 1:
            raise ModelMistake(f"the initial value of {reader} reads {name}, which has several initial values", remedy)
        return next(iter(found[name]))

    return dict(zip(model.variables, map_all(values_of, model.variables), strict=True))
