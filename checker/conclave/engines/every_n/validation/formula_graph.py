"""Formulas as graphs of plain Python objects, because they are evaluated often and calls into Z3 are slow."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import Enum, auto
from typing import Any

import z3

from conclave.engines.every_n.invariants.structures import enum_index
from conclave.engines.every_n.translation.evidence import ChoiceWitness, Meaning, SumWitness, TermWitness
from conclave.engines.every_n.translation.formulas import is_havoc
from conclave.engines.every_n.translation.majorities import electorate_in, majority_body
from conclave.engines.every_n.translation.signature import ScalarKind, Term
from conclave.engines.every_n.translation.term_views import name_of, view_of
from conclave.engines.every_n.translation.vocabulary import Vocabulary


class NodeForm(Enum):
    """The form of a node that is not a Z3 operator. The comments describe its ``data``."""

    __hash__ = object.__hash__

    NUMBER = auto()  # the integer, or the index of an Enum member
    NAME = auto()  # a constant or a bound variable: its ``Symbol``
    LEAF = auto()  # a function of the state: its ``Leaf``
    COPIES = auto()  # the number of copies of a message: the ``Leaf`` of the network
    EXISTS = auto()  # the bound variables as ``Symbol`` objects, as for the next four
    FOR_ALL = auto()
    MAJORITY = auto()  # arguments: the condition and, unless all nodes vote, that of the electorate
    SUMMED = auto()  # arguments: the condition and the weight
    CHOSEN = auto()
    HAVOC = auto()  # the names of the parameters of its witness, and a list that holds the witness
    UNWITNESSED = auto()  # its name and its sort


@dataclass(frozen=True, eq=False)
class Symbol:
    """A constant or variable. ``bounds`` is the half-open range of its type, if it has one."""

    text: str
    sort: Any
    kind: ScalarKind | None
    bounds: tuple[FormulaNode, ...]


@dataclass(frozen=True, eq=False)
class FormulaNode:
    """A term with its ``free`` names. If ``is_exact``, each of its havoc values has a witness."""

    form: NodeForm | int
    arguments: tuple[FormulaNode, ...]
    data: Any
    free: tuple[str, ...]
    is_exact: bool


class FormulaGraph:
    """Converts the terms of one vocabulary to nodes, with memoization."""

    def __init__(self, vocabulary: Vocabulary) -> None:
        self._vocabulary = vocabulary
        leaves = vocabulary.leaves
        self._functions = {name: (NodeForm.LEAF, leaf) for name, leaf in leaves.items()}
        self._functions |= {leaf.copies.name(): (NodeForm.COPIES, leaf) for leaf in leaves.values() if leaf.is_network}
        self._cache: dict[tuple[int, tuple[Symbol, ...]], tuple[Term, FormulaNode]] = {}
        self._witnesses: dict[str, list[FormulaNode]] = {}

    def node(self, term: Term, bound: tuple[Symbol, ...] = ()) -> FormulaNode:
        """Convert ``term``. ``bound`` has the variables of the enclosing quantifiers, outermost first."""
        key = term.ast.value, bound
        if key not in self._cache:
            self._cache[key] = term, self._read(term, bound)  # the term is kept, or Z3 might reuse its address
        return self._cache[key][1]

    def _read(self, term: Term, bound: tuple[Symbol, ...]) -> FormulaNode:
        view = view_of(term)
        operator = view.operator
        name = view.name
        if z3.is_quantifier(term):
            return self._quantifier(term, bound)
        if operator is None:
            return _name_node(bound[-1 - z3.get_var_index(term)])
        if operator == z3.Z3_OP_ANUM:
            return _make_node(NodeForm.NUMBER, (), term.as_long())
        if operator == z3.Z3_OP_DT_CONSTRUCTOR:
            return _make_node(NodeForm.NUMBER, (), enum_index(term))

        arguments = [self.node(part.term, bound) for part in view.parts]
        if operator != z3.Z3_OP_UNINTERPRETED:
            return _make_node(operator, arguments)
        if name in self._functions:
            form, leaf = self._functions[name]
            return _make_node(form, arguments, leaf)
        if is_havoc(term):
            return self._havoc(name, term.sort(), arguments)
        if arguments:  # a history variable, which is not part of the state
            return _make_node(NodeForm.UNWITNESSED, arguments, (name, term.sort()), is_exact=False)
        return _name_node(self._name(name, term.sort()))

    def _name(self, text: str, sort: Any, prime: str = "") -> Symbol:
        kind = self._vocabulary.kinds.get(text)
        bounds: tuple[Term, ...] = ()
        if kind is not None:
            ranged = kind.element or kind  # a set has the bounds of its elements
            if ranged.low is not None:
                bounds = (ranged.low, ranged.high)
        return Symbol(text + prime, sort, kind, tuple(self.node(limit) for limit in bounds))

    def _quantifier(self, term: Term, bound: tuple[Symbol, ...]) -> FormulaNode:
        predicate = majority_body(term)
        if predicate is not None:  # the majority's own variable is bound outside and unused
            node = Symbol(f"node {len(bound)}", z3.IntSort(), None, ())
            body = self.node(predicate, (*bound, *term.num_vars() * [node], node))
            electorate = electorate_in(term, self._vocabulary.electorates)
            voters = [] if electorate is None else [self.node(electorate.body, (node,))]
            return _binder_node(NodeForm.MAJORITY, [node], [body, *voters])

        outer = [name.text for name in bound]
        texts = [(term.var_name(k), term.var_sort(k)) for k in range(term.num_vars())]
        # A variable that shadows an outer one gets a suffix, since nodes refer to variables by name.
        suffix = f" at {len(bound)}"
        names = [self._name(text, sort, suffix if text in outer else "") for text, sort in texts]
        body = self.node(term.body(), (*bound, *names))
        return _binder_node(NodeForm.FOR_ALL if term.is_forall() else NodeForm.EXISTS, names, [body])

    def _havoc(self, name: str, sort: Any, arguments: Sequence[FormulaNode]) -> FormulaNode:
        witness = self._vocabulary.witnesses.get(name)
        if witness is None:
            return _make_node(NodeForm.UNWITNESSED, arguments, (name, sort), is_exact=False)
        if name not in self._witnesses:
            self._witnesses[name] = []  # a recurrence refers to itself
            self._witnesses[name].append(self._meaning(witness.meaning))
        slot = self._witnesses[name]
        is_exact = all(node.is_exact for node in slot)
        return _make_node(NodeForm.HAVOC, arguments, ([*map(name_of, witness.parameters)], slot), is_exact)

    def _meaning(self, meaning: Meaning) -> FormulaNode:
        match meaning:
            case TermWitness(value):
                return self.node(value)
            case SumWitness(variables, condition, weight):
                names = [self.node(variable).data for variable in variables]
                return _binder_node(NodeForm.SUMMED, names, [self.node(condition), self.node(weight)])
            case ChoiceWitness(variable, condition):
                return _binder_node(NodeForm.CHOSEN, [self.node(variable).data], [self.node(condition)])


def _name_node(name: Symbol) -> FormulaNode:
    return FormulaNode(form=NodeForm.NAME, arguments=(), data=name, free=(name.text,), is_exact=True)


def _make_node(
    form: NodeForm | int, arguments: Sequence[FormulaNode], data: Any = None, is_exact: bool = True
) -> FormulaNode:
    free = dict.fromkeys(name for arg in arguments for name in arg.free)
    is_exact = is_exact and all(arg.is_exact for arg in arguments)
    return FormulaNode(form=form, arguments=tuple(arguments), data=data, free=tuple(free), is_exact=is_exact)


def _binder_node(form: NodeForm, names: Sequence[Symbol], arguments: Sequence[FormulaNode]) -> FormulaNode:
    whole = _make_node(form, arguments)
    bound = {name.text for name in names}
    return replace(whole, data=names, free=tuple(name for name in whole.free if name not in bound))
