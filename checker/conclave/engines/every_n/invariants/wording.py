"""Writes a guessed lemma as a sentence.

A clause reads as "If ..., then ...", with its negative literals as the premises. ``Wording`` walks the Z3 term of each
literal and undoes the translation: the keys of a function become a node's variable, a message in transit or a past
value again, and flattened fields become a record. Start with ``sentence`` and ``literal``. The small methods for single
phrases exist so that ``lemma_source.py`` can override them to write Python.
"""

from collections.abc import Mapping, Sequence
from enum import Enum
from types import NoneType
from typing import Any

import z3

from conclave.engines.every_n.invariants.lemmas import Lemma, Literal, has_passed
from conclave.engines.every_n.translation.formulas import open_quantifier
from conclave.engines.every_n.translation.history import History
from conclave.engines.every_n.translation.majorities import electorate_in, majority_body
from conclave.engines.every_n.translation.records import RecordValue, alternatives, is_object
from conclave.engines.every_n.translation.signature import COPIES, NIL, Leaf, N, Term, as_bool, cases_of, is_term
from conclave.engines.every_n.translation.term_views import name_of
from conclave.engines.every_n.translation.transitions import TranslatedRules

_ARITHMETIC = {z3.Z3_OP_ADD: "+", z3.Z3_OP_SUB: "-", z3.Z3_OP_MUL: "*", z3.Z3_OP_IDIV: "//", z3.Z3_OP_MOD: "%"}
_COMPARISONS = {
    z3.Z3_OP_EQ: ("!=", "=="),
    z3.Z3_OP_DISTINCT: ("==", "!="),
    z3.Z3_OP_LT: (">=", "<"),
    z3.Z3_OP_LE: (">", "<="),
    z3.Z3_OP_GT: ("<=", ">"),
    z3.Z3_OP_GE: ("<", ">="),
}
"""The operator for a comparison that is false, and for one that is true."""

_MIRRORED = str.maketrans("<>", "><")


def as_implication(lemma: Lemma) -> tuple[list[Literal], list[Literal]]:
    """Split a clause into premises and alternative conclusions, of which there is at least one."""
    ordered = sorted(lemma.literals, key=lambda literal: literal[1])
    count = min(sum(not is_true for _, is_true in ordered), len(ordered) - 1)
    return [(atom, not is_true) for atom, is_true in ordered[:count]], ordered[count:]


def quantifier_parts(quantifier: Term) -> tuple[list[Term], list[Term], Term | None]:
    """Return the variables of a guessed quantifier, its conditions without their types, and a universal's claim."""
    names, body = open_quantifier(quantifier)
    if quantifier.is_forall():
        return names, body.arg(0).children()[len(names) :], body.arg(1)
    return names, body.children()[len(names) :], None


class Wording:
    """Formats terms with Python's operators, and messages and majorities in words."""

    prefix = ""
    """What precedes the name of a variable of the model."""

    is_in = ("is not in", "is in")

    def __init__(self, rules: TranslatedRules) -> None:
        self.rules = rules
        self.vocabulary = rules.vocabulary
        self.histories = {history.leaf: history for history in rules.histories}
        self.tallies = {leaf: one for one in self.vocabulary.tallies.values() for leaf in (one.members, one.size)}
        self.bound: dict[str, str] = {}

    def sentence(self, lemma: Lemma) -> str:
        premises, conclusions = ([self.literal(*literal) for literal in part] for part in as_implication(lemma))
        if premises:
            return f"If {' and '.join(premises)}, then {' or '.join(conclusions)}."
        return f"In every state, {' or '.join(conclusions)}."

    def entry_in(self, atom: Term) -> tuple[Leaf, Sequence[Term]] | None:
        """Return the function and the keys, if ``atom`` says that a set, a link or a history has an element."""
        if z3.is_gt(atom) and atom.arg(1).eq(z3.IntVal(0)):
            atom = atom.arg(0)
        leaf = self.rules.leaves.get(name_of(atom))
        if leaf is not None and (leaf.is_set or leaf.is_network or leaf in self.histories):
            return leaf, atom.children()
        return None

    def literal(self, atom: Term, is_true: bool = True) -> str:
        if z3.is_not(atom):
            return self.literal(atom.arg(0), not is_true)
        if z3.is_quantifier(atom) and majority_body(atom) is None:
            return self.quantified(atom, is_true)
        if nodes := _ring_interval(atom):
            return self.on_the_way(nodes, is_true)
        if entry := self.entry_in(atom):
            return self.membership(*entry, is_true)
        if z3.is_select(atom):
            return f"{self.term(atom.arg(1))} {self.is_in[is_true]} {self.term(atom.arg(0))}"
        if name_of(atom).endswith(".is_some"):
            return f"{self._place(atom).removesuffix('.is_some')} is {'not ' * is_true}None"
        if z3.is_app(atom) and atom.decl().kind() in _COMPARISONS:
            operator = _COMPARISONS[atom.decl().kind()][is_true]
            left, right = atom.children()
            if z3.is_int_value(left):
                return self.comparison(right, operator.translate(_MIRRORED), left)
            return self.comparison(left, operator, right)
        return f"{'not ' * (not is_true)}{self._condition(atom)}"

    def comparison(self, left: Term, operator: str, right: Term) -> str:
        if right.eq(NIL):
            operator = "is" if operator == "==" else "is not"
        return f"{self.term(left)} {operator} {self.term(right)}"

    def _condition(self, formula: Term) -> str:
        if (body := majority_body(formula)) is not None:
            node = z3.Int("w")
            vote = z3.substitute_vars(body, node)
            if electorate := electorate_in(formula, self.vocabulary.electorates):
                return self.majority(self.literal(vote.arg(1)), self.literal(electorate.contains(node)))
            return self.majority(self.literal(vote), "")
        if z3.is_and(formula) or z3.is_or(formula):
            parts = [self.literal(part) for part in formula.children()] or [str(z3.is_and(formula))]
            if z3.is_and(formula):
                parts = [part for part in parts if part not in ("w >= 0", f"w < {self.prefix}n", "True")] or ["True"]
            return parts[0] if len(parts) == 1 else f"({f' {name_of(formula)} '.join(parts)})"
        return self._value(formula)

    def term(self, term: Term) -> str:
        return self.literal(term) if z3.is_bool(term) else self._value(term)

    def _value(self, term: Term) -> str:
        name = name_of(term)
        operator = term.decl().kind()
        if name in self.rules.leaves:
            return self._place(term)
        if operator == z3.Z3_OP_CONST_ARRAY:
            return "set()"
        parts = [self.term(part) for part in term.children()]
        if operator in _ARITHMETIC:
            return f"({f' {_ARITHMETIC[operator]} '.join(parts)})"
        if operator == z3.Z3_OP_UMINUS:
            return f"-{parts[0]}"
        if operator == z3.Z3_OP_ITE:
            return f"({parts[1]} if {parts[0]} else {parts[2]})"
        if operator == z3.Z3_OP_DT_CONSTRUCTOR or term.eq(NIL):
            ((_, member),) = cases_of(term)
            if isinstance(member, Enum):
                return f"{self.class_name(type(member))}.{member.name}"
            return repr(member)
        if term.eq(N):
            return f"{self.prefix}n"
        return self.bound.get(name, str(term).partition(" ")[0])

    def _place(self, entry: Term) -> str:
        leaf = self.rules.leaves[name_of(entry)]
        if leaf in self.tallies:
            return f"len({self.collection(leaf, entry.children())})"
        if leaf.value is COPIES:
            return self.copies(leaf, entry.children())
        return self.indexed(leaf.title, entry.children())

    def indexed(self, title: str, keys: Sequence[Term]) -> str:
        variable, dot, fields = title.partition(".")
        return f"{self.prefix}{variable}{''.join(f'[{self.term(key)}]' for key in keys)}{dot}{fields}"

    def split(self, leaf: Leaf, keys: Sequence[Term]) -> tuple[Sequence[Term], Any]:
        """Return the keys that select a set or a link, and the element."""
        if leaf in self.tallies:
            return keys[:1], keys[1]
        kind = leaf.message or self.vocabulary.variable_of(leaf).kind
        depth = len(keys) - len(kind.parts)
        return keys[:depth], kind.value(keys[depth:])

    def collection(self, leaf: Leaf, owners: Sequence[Term]) -> str:
        if leaf in self.tallies:
            return f"counted({self.indexed(self.tallies[leaf].number.title, owners)})"
        return self.indexed(leaf.title, owners)

    def membership(self, leaf: Leaf, keys: Sequence[Term], is_true: bool) -> str:
        negation = "" if is_true else "not "
        if leaf in self.histories and leaf.message is None:
            return self._has_held(self.histories[leaf], keys, is_true)
        owners, element = self.split(leaf, keys)
        if leaf.message is None:
            return f"{self.element(element)} is {negation}in {self.collection(leaf, owners)}"
        source, target = map(self.term, owners)
        if leaf.is_network:
            return f"{self._message(leaf, element)} is {negation}in transit from {source} to {target}"
        return f"{source} has {negation}sent {self._message(self.histories[leaf].tracked[0], element)} to {target}"

    def _has_held(self, history: History, keys: Sequence[Term], is_true: bool) -> str:
        values = (f"{leaf.title} {self.term(key)}" for leaf, key in zip(history.tracked, keys[1:], strict=True))
        return f"{self.term(keys[0])} {'once' if is_true else 'never'} had {' with '.join(values)}"

    def _message(self, network: Leaf, message: Any) -> str:
        text = self.element(message)
        if text == "None":
            text = "a message"
        is_only = sum(leaf.is_network for leaf in self.rules.leaves.values()) == 1
        return text if is_only else f"{text} on {network.title}"

    def copies(self, leaf: Leaf, keys: Sequence[Term]) -> str:
        return f"the number of copies of {self.message_on_link(leaf, keys)}"

    def message_on_link(self, leaf: Leaf, keys: Sequence[Term]) -> str:
        (source, target), message = self.split(leaf, keys)
        return f"{self._message(leaf, message)} from {self.term(source)} to {self.term(target)}"

    def majority(self, vote: str, may_vote: str) -> str:
        return f"{vote} for a majority of the nodes w{f' with {may_vote}' if may_vote else ''}"

    def quantified(self, atom: Term, is_true: bool) -> str:
        names, conditions, _ = quantifier_parts(atom)
        text = " and ".join(map(self.literal, conditions))
        return f"(for {'some' if is_true else 'no'} {', '.join(map(self.term, names))}: {text})"

    def on_the_way(self, nodes: Sequence[Term], is_true: bool) -> str:
        start, node, target = map(self.term, nodes)
        return f"{node} {self.is_in[is_true]} the ring's interval from {start} to the node before {target}"

    def element(self, value: Any) -> str:
        if is_term(value):
            return self.term(z3.simplify(value))
        cls, fields = class_and_fields(value)
        if cls is None and value.kind.is_sequence:
            return self.sequence(*map(z3.simplify, fields.values()))
        texts = {name: self.element(field) for name, field in fields.items()}
        if cls is NoneType:
            return "None"
        if cls is tuple:
            return f"({', '.join(texts.values())}{',' * (len(texts) == 1)})"
        name = self.record_name(value) if cls is None else self.class_name(cls)
        return f"{name}({', '.join(f'{field}={text}' for field, text in texts.items())})"

    def sequence(self, is_filled: Term, first: Term, members: Term) -> str:
        return "()" if z3.is_false(is_filled) else f"{self.term(members)} beginning with {self.term(first)}"

    def class_name(self, cls: type) -> str:
        return cls.__name__

    def record_name(self, record: RecordValue) -> str:
        return record.kind.name


def _ring_interval(atom: Term) -> Sequence[Term]:
    """Return the arguments of ``has_passed`` if it has made the atom, and otherwise nothing."""
    if not z3.is_app_of(atom, z3.Z3_OP_ITE):
        return ()
    operands = [operand for comparison in atom.arg(1).children() for operand in comparison.children()]
    if len(operands) != 4 or not all(map(z3.is_int, operands)):
        return ()
    start, node, _, target = operands
    return (start, node, target) if atom.eq(has_passed(start, node, target)) else ()


def class_and_fields(value: Any) -> tuple[type | None, Mapping[str, Any]]:
    """Take apart a value whose class is certain. The class of a ``Record`` is None."""
    if is_object(value):
        case = next(case for case in alternatives(value) if as_bool(case.condition) is not False)
        return case.cls, case.fields
    if as_bool(value.is_some) is False:
        return NoneType, {}
    return None, {name: value.field(name) for name in value.kind.fields}
