"""What expressions stand for besides values: parts of the state, what can be gone through, methods, and calls."""

from __future__ import annotations

import ast
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, NoReturn

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.translation.changes import Keys
from conclave.every_n.translation.records import AnyKind
from conclave.every_n.translation.signature import Kind, Leaf, Term, as_term
from conclave.frontend.source import FunctionSource

REMEDY = "only small numbers of nodes can be checked here: leave out --engine every-n, and give n=3"


class SelfReference:
    """The model, as its methods know it."""


SELF = SelfReference()


@dataclass(frozen=True, eq=False)
class Place:
    """A variable, or the part of it under some keys: one function, or one for each part of a record."""

    leaves: tuple[Leaf, ...]
    kind: AnyKind
    keys: Keys = ()

    @property
    def leaf(self) -> Leaf:
        """The only function, or the first one."""
        return self.leaves[0]

    @property
    def is_set(self) -> bool:
        """Whether a set is there."""
        return self.leaf.is_set and len(self.keys) == len(self.leaf.keys) - len(self.kind.parts)

    @property
    def is_value(self) -> bool:
        """Whether a value is there that can be read and written as a whole."""
        return len(self.keys) == len(self.leaf.keys)

    @property
    def is_queue(self) -> bool:
        """Whether a queue is there."""
        return self.leaf.is_length and self.is_value

    @property
    def is_map(self) -> bool:
        """Whether a map is there."""
        return not self.is_value and not self.leaf.is_set and not self.leaf.is_network


@dataclass(frozen=True, eq=False)
class Elements:
    """What can be gone through, or looked for something in: the values of a type for which ``holds`` is true.

    may_repeat: whether Python may come by one of them several times. copies: how often, where that is known.
    is_in_order: it begins with the lowest number.
    """

    kind: AnyKind
    holds: Callable[[Any], Term]
    may_repeat: bool = False
    copies: Callable[[Any], Term] | None = None
    is_in_order: bool = False
    weight: Callable[[Any], Term] | None = None
    most: Term = None

    @property
    def is_set(self) -> bool:
        """Whether Python takes them for a set, and neither for a type nor for the messages of a link."""
        return not self.is_in_order and not self.may_repeat


@dataclass(frozen=True, eq=False)
class Count:
    """What is known of a number of elements: whether there are any, or several; of nodes, whether these are most."""

    is_any: Term
    is_several: Term | None = None
    is_majority: Term | None = None


@dataclass(frozen=True, eq=False)
class ForEach:
    """A value for each of some numbers, of which ``first`` is the lowest; there are as many as nodes."""

    node: Term
    value: Any
    first: Term

    def at(self, key: Term, kind: Kind) -> Term:
        """The value for a key of a type that has as many values."""
        return z3.substitute(as_term(self.value), (self.node, z3.simplify(key - kind.low + self.first)))


@dataclass(frozen=True, eq=False)
class Method:
    """A method of the model, or of one of its variables (``name`` of ``place``)."""

    function: Callable[..., Any] | None = None
    place: Place | None = None
    name: str = ""


@dataclass(eq=False)
class Frame:
    """A call under way: the values of local names, and what is returned on which path."""

    source: FunctionSource
    names: dict[str, Any]
    returns: list[tuple[Term, Any]] = field(default_factory=list)

    def refuse(self, problem: str, node: ast.AST, remedy: str = REMEDY) -> NoReturn:
        """Raise the mistake that something cannot be said of an unknown number of nodes."""
        raise ModelMistake(f"{problem} cannot be translated for every n", remedy, self.source.position(node))
