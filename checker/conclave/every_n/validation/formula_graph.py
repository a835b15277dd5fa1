"""Formulas as graphs of plain Python objects, because they are evaluated often and calls into Z3 are slow."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any

import z3

from conclave.every_n.invariants.worlds import place_of
from conclave.every_n.translation.evidence import Chosen, Exactly, Meaning, Recurrence, Summed
from conclave.every_n.translation.majorities import told_of_most
from conclave.every_n.translation.signature import Kind, Term, is_any
from conclave.every_n.translation.vocabulary import Vocabulary


class Form(Enum):
    """The form of a node that is not a Z3 operator. The comments describe its ``data``."""

    __hash__ = object.__hash__

    NUMBER = auto()  # the integer, or the index of an Enum member
    NAME = auto()  # a constant or a bound variable: its ``Symbol``
    LEAF = auto()  # a function of the state: its ``Leaf``
    COPIES = auto()  # the number of copies of a message: the ``Leaf`` of the network
    EXISTS = auto()  # the bound variables as ``Symbol`` objects, as for the next four
    FOR_ALL = auto()
    MOST = auto()
    SUMMED = auto()  # arguments: the condition and the weight
    CHOSEN = auto()
    OPEN = auto()  # the names of the parameters of its witness, and a list that holds the witness
    UNWITNESSED = auto()  # its name and its sort


@dataclass(frozen=True, eq=False)
class Name:
    """A constant or variable. ``bounds`` is the half-open range of its type, if it has one."""

    text: str
    sort: Any
    kind: Kind | None
    bounds: tuple[Node, ...]


@dataclass(frozen=True, eq=False)
class Node:
    """A term with its ``free`` names. If ``is_exact``, each of its havoc values has a witness."""

    form: Form | int
    arguments: tuple[Node, ...]
    data: Any
    free: tuple[str, ...]
    is_exact: bool


class FormulaGraph:
    """Converts the terms of one vocabulary to nodes, with memoization."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        self._vocabulary = vocabulary
        leaves = vocabulary.leaves
        self._functions = {name: (Form.LEAF, leaf) for name, leaf in leaves.items()}
        self._functions |= {leaf.copies.name(): (Form.COPIES, leaf) for leaf in leaves.values() if leaf.is_network}
        self._known: dict[tuple[int, tuple[Name, ...]], tuple[Term, Node]] = {}
        self._witnesses: dict[str, list[Node]] = {}

    def node(self, term: Term, bound: tuple[Name, ...] = ()) -> Node:
        """Convert ``term``. ``bound`` has the variables of the enclosing quantifiers, outermost first."""
        key = term.get_id(), bound
        if key not in self._known:
            self._known[key] = term, self._read(term, bound)
        return self._known[key][1]

    def _read(self, term: Term, bound: tuple[Name, ...]) -> Node:
        if z3.is_var(term):
            return _named(bound[-1 - z3.get_var_index(term)])
        if z3.is_quantifier(term):
            return self._quantifier(term, bound)
        if z3.is_int_value(term):
            return _made(Form.NUMBER, (), term.as_long())
        declared = term.decl()
        operator, name = declared.kind(), declared.name()
        if operator == z3.Z3_OP_DT_CONSTRUCTOR:
            return _made(Form.NUMBER, (), place_of(term))
        arguments = [self.node(child, bound) for child in term.children()]
        if operator != z3.Z3_OP_UNINTERPRETED:
            return _made(operator, arguments)
        if name in self._functions:
            return _made(self._functions[name][0], arguments, self._functions[name][1])
        if is_any(term):
            return self._open(name, term.sort(), arguments)
        if arguments:  # a history variable, which is not part of the state
            return _made(Form.UNWITNESSED, arguments, (name, term.sort()), is_exact=False)
        return _named(self._name(name, term.sort()))

    def _name(self, text: str, sort: Any, prime: str = "") -> Name:
        kind = self._vocabulary.kinds.get(text)
        ranged = None if kind is None else kind.element or kind
        bounds = () if ranged is None or ranged.low is None else (ranged.low, ranged.high)
        return Name(text + prime, sort, kind, tuple(self.node(limit) for limit in bounds))

    def _quantifier(self, term: Term, bound: tuple[Name, ...]) -> Node:
        predicate = told_of_most(term)
        if predicate is not None:  # the majority's own variable is bound outside and unused
            node = Name(f"node {len(bound)}", z3.IntSort(), None, ())
            return _binding(Form.MOST, [node], [self.node(predicate, (*bound, *term.num_vars() * [node], node))])
        outer = [name.text for name in bound]
        texts = [(term.var_name(k), term.var_sort(k)) for k in range(term.num_vars())]
        names = [self._name(text, sort, f" at {len(bound)}" * (text in outer)) for text, sort in texts]
        body = self.node(term.body(), (*bound, *names))
        return _binding(Form.FOR_ALL if term.is_forall() else Form.EXISTS, names, [body])

    def _open(self, name: str, sort: Any, arguments: Sequence[Node]) -> Node:
        witness = self._vocabulary.witnesses.get(name)
        if witness is None:
            return _made(Form.UNWITNESSED, arguments, (name, sort), is_exact=False)
        if name not in self._witnesses:
            self._witnesses[name] = []  # a recurrence refers to itself
            self._witnesses[name].append(self._meaning(witness.meaning))
        slot = self._witnesses[name]
        is_exact = all(node.is_exact for node in slot)
        return _made(Form.OPEN, arguments, ([str(param) for param in witness.parameters], slot), is_exact)

    def _meaning(self, meaning: Meaning) -> Node:
        match meaning:
            case Exactly(value) | Recurrence(value):
                return self.node(value)
            case Summed(variables, condition, weight):
                names = [self.node(variable).data for variable in variables]
                return _binding(Form.SUMMED, names, [self.node(condition), self.node(weight)])
            case Chosen(variable, condition):
                return _binding(Form.CHOSEN, [self.node(variable).data], [self.node(condition)])


def _named(name: Name) -> Node:
    return Node(Form.NAME, (), name, (name.text,), True)


def _made(form: Form | int, arguments: Sequence[Node], data: Any = None, is_exact: bool = True) -> Node:
    free = dict.fromkeys(name for arg in arguments for name in arg.free)
    return Node(form, tuple(arguments), data, tuple(free), is_exact and all(arg.is_exact for arg in arguments))


def _binding(form: Form, names: Sequence[Name], arguments: Sequence[Node]) -> Node:
    whole, bound = _made(form, arguments), {name.text for name in names}
    return Node(form, whole.arguments, names, tuple(name for name in whole.free if name not in bound), whole.is_exact)
