"""Formulas as Python functions, which tell their truth in a state with a known number of nodes.

What a state holds is given as tables, one for each function of a model: the keys for which it is true, or a value for
each key. All numbers are plain ones, ``None`` is ``NONE``, and a member of an Enum is its place.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import count
from typing import Any

import z3

from conclave.every_n.invariants.worlds import NONE, place_of
from conclave.every_n.translation.majorities import told_of_most
from conclave.every_n.translation.signature import NOBODY, Leaf, N, Term, is_any, is_told, within
from conclave.every_n.translation.vocabulary import Vocabulary

Function = Callable[..., Any]
"""Takes tables, the values of constants, the values that types have, and what tells unknown values."""

_JOINED = {
    z3.Z3_OP_AND: " and ",
    z3.Z3_OP_OR: " or ",
    z3.Z3_OP_EQ: " == ",
    z3.Z3_OP_DISTINCT: " != ",
    z3.Z3_OP_LE: " <= ",
    z3.Z3_OP_LT: " < ",
    z3.Z3_OP_GE: " >= ",
    z3.Z3_OP_GT: " > ",
    z3.Z3_OP_ADD: " + ",
    z3.Z3_OP_SUB: " - ",
    z3.Z3_OP_MUL: " * ",
    z3.Z3_OP_IDIV: " // ",
    z3.Z3_OP_MOD: " % ",
}
_OF_SETS = {
    z3.Z3_OP_CONST_ARRAY: "frozenset()",
    z3.Z3_OP_SELECT: "({1} in {0})",
    z3.Z3_OP_STORE: "({0} | {{{1}}} if {2} else {0} - {{{1}}})",
}
_DEEP = 30
"""Python takes no expressions with many more parentheses in each other."""

_LONG = 2000
"""Characters of an expression that is written out wherever it is used."""


@dataclass
class Coder:
    """Writes functions for the formulas of one model.

    ranges: for each variable that quantifiers bind, by its place here, the sort and the type that it has.
    """

    vocabulary: Vocabulary
    leaves: Mapping[str, Leaf]
    ranges: list[tuple[Any, Any]] = field(default_factory=list)
    _numbers: Iterator[int] = field(default_factory=count)

    def __post_init__(self) -> None:
        self.places = {name: k for k, name in enumerate(self.leaves)}

    def function(self, *formulas: Term) -> Function:
        """A function that tells the values of some formulas, as a tuple."""
        lines: list[str] = []
        told = ", ".join(self._scope(formula, [], lines, " ") for formula in formulas)
        text = "\n".join(["def told(T, K, R, U):", " n = K['n']", *lines, f" return ({told},)"])
        space: dict[str, Any] = {"NONE": NONE}
        exec(compile(text, "<formula>", "exec"), space)
        found: Function = space["told"]
        return found

    def _scope(self, formula: Term, bound: list[str], lines: list[str], indent: str) -> str:
        """An expression for a formula; ``lines`` get what has to be known before."""
        parts = list(within(formula, is_deep=False))
        uses = Counter(child.get_id() for one in parts if not z3.is_quantifier(one) for child in one.children())
        told: dict[int, tuple[str, int]] = {}
        for one in parts:
            text, depth = self._term(one, told, bound, lines, indent)
            is_open = "U(" in text and len(text) < _LONG  # asked only where it matters
            if (uses[one.get_id()] > 1 and depth and not is_open) or depth > _DEEP:
                name = f"t{next(self._numbers)}"
                lines.append(f"{indent}{name} = {text}")
                text, depth = name, 0
            told[one.get_id()] = text, depth
        return told[formula.get_id()][0]

    def _term(
        self, one: Term, told: Mapping[int, tuple[str, int]], bound: list[str], lines: list[str], indent: str
    ) -> tuple[str, int]:
        """The text for a term whose parts have theirs, and how deep it is."""
        if z3.is_quantifier(one):
            return self._quantifier(one, bound, lines, indent), 1
        if z3.is_var(one):
            return bound[-1 - z3.get_var_index(one)], 0
        parts = [told[part.get_id()][0] for part in one.children()]
        depth = 1 + max((told[part.get_id()][1] for part in one.children()), default=-1)
        kind, name = one.decl().kind(), one.decl().name()
        if kind in _JOINED:
            return (f"({_JOINED[kind].join(parts)})" if parts else str(kind == z3.Z3_OP_AND)), depth
        if kind == z3.Z3_OP_NOT:
            return f"(not {parts[0]})", depth
        if kind == z3.Z3_OP_IMPLIES:
            return f"(not {parts[0]} or {parts[1]})", depth
        if kind == z3.Z3_OP_ITE:
            return f"({parts[1]} if {parts[0]} else {parts[2]})", depth
        if kind == z3.Z3_OP_UMINUS:
            return f"(-{parts[0]})", depth
        if kind in (z3.Z3_OP_TRUE, z3.Z3_OP_FALSE):
            return str(kind == z3.Z3_OP_TRUE), 0
        if z3.is_int_value(one):
            return f"({one.as_long()})", 0
        if kind == z3.Z3_OP_DT_CONSTRUCTOR:
            return str(place_of(one)), 0
        if kind in _OF_SETS:
            return _OF_SETS[kind].format(*parts), depth
        if kind != z3.Z3_OP_UNINTERPRETED:
            raise NotImplementedError(f"{name} in a formula")
        key = f"({''.join(f'{part}, ' for part in parts)})"
        if name in self.places:
            table = f"T[{self.places[name]}]"
            return (f"({key} in {table})" if one.sort() == z3.BoolSort() else f"{table}[{key}]"), 1
        if one.eq(N):
            return "n", 0
        if one.eq(NOBODY):
            return "NONE", 0
        if is_any(one):
            return f"U({name!r}, {self._range(one.sort(), None)}, {key})", 1
        if parts:
            raise NotImplementedError(f"{name} in a formula")
        return f"K[{name!r}]", 0

    def _quantifier(self, one: Term, bound: list[str], lines: list[str], indent: str) -> str:
        """Whether some values of variables meet every condition; for all, whether none violate what is said."""
        told = told_of_most(one)
        if told is not None:  # the majority is bound outside of the node, and not spoken of
            node = f"x{next(self._numbers)}"
            asked = self._condition(told, [*bound, *one.num_vars() * [""], node], [node], lines, indent)[0]
            return f"(2 * sum(bool({asked}) for {node} in range(n)) > n)"
        names = [f"x{next(self._numbers)}" for _ in range(one.num_vars())]
        parts = list(_conjuncts(one.body(), not one.is_forall()))
        table, told = self._table([part for part, is_true in parts if is_true], names)
        order = [*told, *(name for name in names if name not in told)]
        conditions: dict[str, list[str]] = {name: [] for name in order}
        for part, is_true in parts:
            asked, last = self._condition(part, [*bound, *names], order, lines, indent)
            last = max(last, len(told) - 1)
            conditions[order[last]].append(f" if {asked}" if is_true else f" if not {asked}")
        loops = f"{table}{''.join(conditions[told[-1]])}" if told else ""
        for k, name in ((names.index(name), name) for name in order[len(told) :]):
            kind = self.vocabulary.kinds.get(one.var_name(k))
            loops += f" for {name} in R[{self._range(one.var_sort(k), kind)}]{''.join(conditions[name])}"
        return f"({'not ' if one.is_forall() else ''}any(True{loops}))"

    def _table(self, conditions: Sequence[Term], names: Sequence[str]) -> tuple[str, list[str]]:
        """A loop through all keys for which a function is true, if that is a condition, and the variables it tells.

        There are fewer of these than of values, such as of all messages that there might be.
        """
        best: tuple[str, list[str]] = "", []
        for one in conditions:
            if z3.is_app(one) and one.decl().name() in self.places:
                told: list[str] = []
                keys = []
                for part in one.children():
                    place = len(names) - 1 - z3.get_var_index(part) if z3.is_var(part) else -1
                    is_new = place >= 0 and names[place] not in told
                    keys.append(names[place] if is_new else "_")
                    told += [names[place]] if is_new else []
                if len(told) > len(best[1]):
                    best = f" for ({', '.join(keys)},) in T[{self.places[one.decl().name()]}]", told
        return best

    def _condition(
        self, formula: Term, bound: list[str], names: list[str], lines: list[str], indent: str
    ) -> tuple[str, int]:
        """An expression for a formula, and the last of these variables that it needs: it is asked right after that."""
        inner: list[str] = []
        text = self._scope(formula, bound, inner, indent + " ")
        spoken = {*re.findall(r"\bx\d+", "\n".join([*inner, text]))}
        last = max((k for k, name in enumerate(names) if name in spoken), default=0)
        if inner:
            name, known = f"q{next(self._numbers)}", ", ".join(names[: last + 1])
            lines += [f"{indent}def {name}({known}):", *inner, f"{indent} return {text}"]
            text = f"{name}({known})"
        return text, last

    def _range(self, sort: Any, kind: Any) -> int:
        """The place of the values that a variable may have."""
        for k, (known, of) in enumerate(self.ranges):
            if known == sort and of is kind:
                return k
        self.ranges.append((sort, kind))
        return len(self.ranges) - 1


def _conjuncts(formula: Term, is_true: bool) -> Iterator[tuple[Term, bool]]:
    """What has to be true and what false for a formula to be so, as far as that can be told part by part."""
    if z3.is_not(formula):
        yield from _conjuncts(formula.arg(0), not is_true)
    elif z3.is_implies(formula) and not is_true:
        yield from _conjuncts(formula.arg(0), True)
        yield from _conjuncts(formula.arg(1), False)
    elif (z3.is_and if is_true else z3.is_or)(formula):
        for part in formula.children():
            yield from _conjuncts(part, is_true)
    else:
        yield formula, is_true


def speaks_of_unknowns(formula: Term, but_told: bool = False) -> bool:
    """Whether a formula leaves something open that the model decides. but_told: what it tells otherwise is known."""
    return any(is_any(one) and not (but_told and is_told(one)) for one in within(formula))
