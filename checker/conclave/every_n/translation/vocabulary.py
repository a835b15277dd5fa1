"""What a model declares, for an unknown number of nodes."""

from __future__ import annotations

import inspect
from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import count, permutations
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.translation.evidence import Witness
from conclave.every_n.translation.records import AnyKind
from conclave.every_n.translation.signature import NOBODY, Kind, Leaf, N, Term, is_term, within
from conclave.language.domains import Domain, Fifo


@dataclass(frozen=True, eq=False)
class Variable:
    """A variable of a model: a function for each part of the values that it holds.

    kind: the type of these values; of the elements of a set, and of the messages of a network. declared: how it is
    declared. ends: of a network whose links are between several types, these.
    """

    leaves: tuple[Leaf, ...]
    kind: AnyKind
    declared: Domain[Any]
    ends: tuple[Kind, ...] = ()

    def has_link(self, source: Term, target: Term) -> Term:
        """Whether there is a link of a network from one to another."""
        return z3.Or([z3.And(one.holds(source), other.holds(target)) for one, other in permutations(self.ends, 2)])


@dataclass(eq=False)
class Vocabulary:
    """The variables and parameters of a model, and what is noted of them while its rules are read.

    variables: by name; a mistake where one cannot be translated, which matters only to those who use it.
    constants: functions that no step ever changes, with their value. kinds: the types of what has a name in formulas.
    declared: numeric types, by the number of their declaration. ordered: types whose values the rules compare by size.
    endless: types of endless numbers. What comes after the last one that a run gets to is as unknown as n.
    timers: types of what runs down by itself. counts: numbers of elements, see ``Count``. totals: see ``Total``.
    histories: what lemmas say of earlier states. counts_messages: whether formulas know how many messages like one are
    on their way. has_ring: whether rules count nodes modulo n. least: the smallest number of nodes. parties: the type
    of all parties that are no nodes. witnesses: by the name of an open value. capacities: of the links of networks.
    forgetting_nothing: the networks from which a message does not vanish when it arrives.
    """

    cls: type[Any]
    parameters: dict[str, Any]
    variables: dict[str, Variable | ModelMistake] = field(default_factory=dict)
    constants: dict[str, Any] = field(default_factory=dict)
    kinds: dict[str, Kind] = field(default_factory=dict)
    declared: dict[int, Kind] = field(default_factory=dict)
    ordered: set[Kind] = field(default_factory=set)
    endless: list[Kind] = field(default_factory=list)
    timers: list[Kind] = field(default_factory=list)
    counts: dict[str, Any] = field(default_factory=dict)
    totals: dict[str, Any] = field(default_factory=dict)
    histories: dict[str, Any] = field(default_factory=dict)
    witnesses: dict[str, Witness] = field(default_factory=dict)
    capacities: dict[str, Term] = field(default_factory=dict)
    forgetting_nothing: set[str] = field(default_factory=set)
    counts_messages: bool = False
    has_ring: bool = False
    has_majorities: bool = False
    least: int = 1
    parties: Kind | None = None
    numbers: Iterator[int] = field(default_factory=count)
    _kept: list[object] = field(default_factory=list)

    @property
    def leaves(self) -> dict[str, Leaf]:
        """The functions of all variables that can be translated, by name."""
        known = [one for one in self.variables.values() if isinstance(one, Variable)]
        return {leaf.name: leaf for variable in known for leaf in variable.leaves}

    def attribute(self, name: str) -> Any:
        """What ``self.name`` stands for in a method."""
        if name in self.variables:
            variable = self.variables[name]
            if isinstance(variable, ModelMistake):
                declared = self.cls.declared_variables[name]
                if isinstance(declared, Fifo) and declared.initial is None:
                    return ()  # it stays empty, since what would append to it cannot be translated
                raise variable
            return variable
        if name in self.parameters:
            return N if name == "n" else self.parameters[name]
        return inspect.getattr_static(self.cls, name, None)

    @property
    def kind_of_nodes(self) -> Kind:
        """The type of the nodes."""
        return self.declared[id(self.cls.Node)]

    def declare(self, declaration: object, kind: Kind) -> None:
        """Note the numeric type that a declaration stands for."""
        self.declared[id(declaration)] = kind
        self._kept.append(declaration)  # Python gives the number of an object that is freed to another

    def declaration(self, leaf: Leaf) -> Any:
        """How the variable is declared that a function is part of; None for one that no model declares."""
        variable = self.variables.get(leaf.variable)
        return variable.declared if isinstance(variable, Variable) else None

    def variable(self, name: str, kind: Kind) -> Term:
        """A constant of a type, which quantifiers may bind."""
        self.kinds[name] = kind
        return z3.Const(name, kind.sort)

    def kind_of(self, value: Term) -> Kind | None:
        """The type that a constant or what a variable holds is declared to have."""
        if not is_term(value) or not z3.is_app(value):
            return None
        name = value.decl().name()
        leaf = self.leaves.get(name)
        return leaf.value.bare if leaf is not None else self.kinds.get(name)

    def typing(self, formula: Term) -> list[Term]:
        """That what variables hold is of their types, for all that a formula without quantifiers reads."""
        found = [self.least <= N, *(kind.low > NOBODY for kind in self.declared.values())]
        leaves = self.leaves
        for one in filter(z3.is_app, within(formula, is_deep=False)):
            leaf = leaves.get(one.decl().name())
            if leaf is not None and leaf.value.low is not None:
                found.append(leaf.value.holds(one))
        return found
