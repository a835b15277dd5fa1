"""The conditions in the author's source that make a property or an assertion false."""

from dataclasses import dataclass

from conclave.base.errors import Position

NamedValues = tuple[tuple[str, str], ...]
"""Expressions with their values, both as text."""


@dataclass(frozen=True)
class Condition:
    """One evaluation of an expression. Under ``not``, or as a premise, a true one can make a property false.

    bindings: the variables of the enclosing loops and quantifiers.
    values: those of its subexpressions.
    parts: the conditions that decide it, in the function that it calls or in the cases that it quantifies over.
    omitted: the number of cases that ``parts`` leaves out.
    """

    position: Position
    expression: str
    is_true: bool
    bindings: NamedValues = ()
    values: NamedValues = ()
    parts: tuple[Condition, ...] = ()
    omitted: int = 0
