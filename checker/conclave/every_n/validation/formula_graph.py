"""Formulas as plain Python objects: they are evaluated many times, and each call of Z3 is slow."""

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
    """What a node is, unless it is an operator of Z3. The comments say what its data are."""

    __hash__ = object.__hash__

    NUMBER = auto()  # the number; of a member of an Enum, its place
    NAME = auto()  # a constant or a bound variable: its ``Name``
    LEAF = auto()  # a function of the state: its ``Leaf``
    COPIES = auto()  # how many messages like one are on a link: the ``Leaf`` of the network
    EXISTS = auto()  # the variables, as ``Name``s; so for the next four
    FOR_ALL = auto()
    MOST = auto()
    SUMMED = auto()  # arguments: the condition and the weight
    CHOSEN = auto()
    OPEN = auto()  # the names of the parameters of its witness, and a list that holds the witness
    UNWITNESSED = auto()  # its name and its sort


@dataclass(frozen=True, eq=False)
class Name:
    """A constant or a variable. bounds: the first number of its type and the one after the last, if it has any."""

    text: str
    sort: Any
    kind: Kind | None
    bounds: tuple[Node, ...]


@dataclass(frozen=True, eq=False)
class Node:
    """A term. free: the names in it that it does not bind. is_exact: it has a witness for all that it leaves open."""

    form: Form | int
    arguments: tuple[Node, ...]
    data: Any
    free: tuple[str, ...]
    is_exact: bool


class FormulaGraph:
    """Reads terms of one vocabulary, each once."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        self._vocabulary = vocabulary
        leaves = vocabulary.leaves
        self._functions = {name: (Form.LEAF, leaf) for name, leaf in leaves.items()}
        self._functions |= {one.copies.name(): (Form.COPIES, one) for one in leaves.values() if one.is_network}
        self._known: dict[tuple[int, tuple[Name, ...]], tuple[Term, Node]] = {}
        self._witnesses: dict[str, list[Node]] = {}

    def node(self, term: Term, bound: tuple[Name, ...] = ()) -> Node:
        """bound: the variables of the quantifiers around the term, the outermost first."""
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
        arguments = [self.node(one, bound) for one in term.children()]
        if operator != z3.Z3_OP_UNINTERPRETED:
            return _made(operator, arguments)
        if name in self._functions:
            return _made(self._functions[name][0], arguments, self._functions[name][1])
        if is_any(term):
            return self._open(name, term.sort(), arguments)
        if arguments:  # a history, which no state holds
            return _made(Form.UNWITNESSED, arguments, (name, term.sort()), is_exact=False)
        return _named(self._name(name, term.sort()))

    def _name(self, text: str, sort: Any, prime: str = "") -> Name:
        kind = self._vocabulary.kinds.get(text)
        ranged = None if kind is None else kind.element or kind
        bounds = () if ranged is None or ranged.low is None else (ranged.low, ranged.high)
        return Name(text + prime, sort, kind, tuple(self.node(one) for one in bounds))

    def _quantifier(self, term: Term, bound: tuple[Name, ...]) -> Node:
        told = told_of_most(term)
        if told is not None:  # the majority is bound outside of the node, and not spoken of
            node = Name(f"node {len(bound)}", z3.IntSort(), None, ())
            return _binding(Form.MOST, [node], [self.node(told, (*bound, *term.num_vars() * [node], node))])
        outer = [one.text for one in bound]
        texts = [(term.var_name(k), term.var_sort(k)) for k in range(term.num_vars())]
        names = [self._name(text, sort, f" at {len(bound)}" * (text in outer)) for text, sort in texts]
        body = self.node(term.body(), (*bound, *names))
        return _binding(Form.FOR_ALL if term.is_forall() else Form.EXISTS, names, [body])

    def _open(self, name: str, sort: Any, arguments: Sequence[Node]) -> Node:
        witness = self._vocabulary.witnesses.get(name)
        if witness is None:
            return _made(Form.UNWITNESSED, arguments, (name, sort), is_exact=False)
        if name not in self._witnesses:
            self._witnesses[name] = []  # a recurrence comes by here again
            self._witnesses[name].append(self._meaning(witness.meaning))
        found = self._witnesses[name]
        is_exact = all(one.is_exact for one in found)
        return _made(Form.OPEN, arguments, ([str(one) for one in witness.parameters], found), is_exact)

    def _meaning(self, meaning: Meaning) -> Node:
        match meaning:
            case Exactly(value) | Recurrence(value):
                return self.node(value)
            case Summed(variables, condition, weight):
                names = [self.node(one).data for one in variables]
                return _binding(Form.SUMMED, names, [self.node(condition), self.node(weight)])
            case Chosen(variable, condition):
                return _binding(Form.CHOSEN, [self.node(variable).data], [self.node(condition)])


def _named(name: Name) -> Node:
    return Node(Form.NAME, (), name, (name.text,), True)


def _made(form: Form | int, arguments: Sequence[Node], data: Any = None, is_exact: bool = True) -> Node:
    free = dict.fromkeys(name for one in arguments for name in one.free)
    return Node(form, tuple(arguments), data, tuple(free), is_exact and all(one.is_exact for one in arguments))


def _binding(form: Form, names: Sequence[Name], arguments: Sequence[Node]) -> Node:
    whole, own = _made(form, arguments), {one.text for one in names}
    return Node(form, whole.arguments, names, tuple(one for one in whole.free if one not in own), whole.is_exact)
