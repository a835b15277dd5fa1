"""Compiles formulas to Python functions that evaluate them in a concrete state.

A state is a table per function: the set of keys at which it is true, or a value for each key. All values are integers:
``None`` is ``NONE``, and an Enum member is its index.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain, count
from typing import Any

import z3

from conclave.engines.every_n.invariants.structures import NONE, enum_index
from conclave.engines.every_n.translation.formulas import DETERMINED_PREFIX, is_havoc
from conclave.engines.every_n.translation.majorities import electorate_in, majority_body
from conclave.engines.every_n.translation.signature import COPIES, NIL, Leaf, N, Term
from conclave.engines.every_n.translation.term_views import TermView, name_of, subviews
from conclave.engines.every_n.translation.vocabulary import Vocabulary

Function = Callable[..., Any]
"""Takes the tables, the values of constants, the range of each type, and an oracle for havoc values."""

_INFIX_OPERATORS = {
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
_TEMPLATES = {
    z3.Z3_OP_TRUE: "True",
    z3.Z3_OP_FALSE: "False",
    z3.Z3_OP_NOT: "(not {0})",
    z3.Z3_OP_IMPLIES: "(not {0} or {1})",
    z3.Z3_OP_ITE: "({1} if {0} else {2})",
    z3.Z3_OP_UMINUS: "(-{0})",
    z3.Z3_OP_CONST_ARRAY: "frozenset()",
    z3.Z3_OP_SELECT: "({1} in {0})",
    z3.Z3_OP_STORE: "({0} | {{{1}}} if {2} else {0} - {{{1}}})",
}
_MAX_NESTING = 30
"""Python rejects expressions whose parentheses are nested much deeper."""

_MAX_INLINE_CHARS = 2000
"""Maximum length of an expression with havoc values that is repeated at each use."""


@dataclass
class FormulaCompiler:
    """Generates the Python functions for one model. ``ranges`` has the (sort, type) pairs of bound variables."""

    vocabulary: Vocabulary
    leaves: Mapping[str, Leaf]
    ranges: list[tuple[Any, Any]] = field(default_factory=list)
    _numbers: Iterator[int] = field(default_factory=count)

    def __post_init__(self) -> None:
        self.table_index = {name: k for k, name in enumerate(self.leaves)}

    def function(self, *formulas: Term) -> Function:
        """Return a function that evaluates ``formulas`` to a tuple."""
        lines: list[str] = []
        results = ", ".join(self._scope(formula, [], lines, " ") for formula in formulas)
        text = "\n".join(["def told(T, K, R, U):", " n = K['n']", *lines, f" return ({results},)"])
        namespace: dict[str, Any] = {"NONE": NONE}
        exec(compile(text, "<formula>", "exec"), namespace)
        compiled: Function = namespace["told"]
        return compiled

    def _scope(self, formula: Term, bound: list[str], lines: list[str], indent: str) -> str:
        """Return the expression for ``formula``, and append the statements that it needs to ``lines``."""
        views = list(subviews(formula, is_deep=False))
        children = [() if view.operator is None else view.parts for view in views]
        uses = Counter(chain(*children))
        emitted: dict[TermView, tuple[str, int]] = {}

        for view, parts in zip(views, children, strict=True):
            text, depth = self._term(view, [emitted[part] for part in parts], bound, lines, indent)
            has_havoc = "U(" in text and len(text) < _MAX_INLINE_CHARS  # query the oracle only where the value matters
            is_shared = uses[view] > 1 and depth > 0 and not has_havoc
            if is_shared or depth > _MAX_NESTING:
                name = f"t{next(self._numbers)}"
                lines.append(f"{indent}{name} = {text}")
                text = name
                depth = 0
            emitted[view] = text, depth
        return emitted[views[-1]][0]

    def _term(
        self, view: TermView, children: Sequence[tuple[str, int]], bound: list[str], lines: list[str], indent: str
    ) -> tuple[str, int]:
        """Return the expression for a term and its nesting depth, given those of its children."""
        term = view.term
        kind = view.operator
        if z3.is_quantifier(term):
            return self._quantifier(term, bound, lines, indent), 1
        if kind is None:
            return bound[-1 - z3.get_var_index(term)], 0  # a de Bruijn index counts from the innermost variable

        parts = [text for text, _ in children]
        depth = 1 + max((depth for _, depth in children), default=-1)
        if kind in _INFIX_OPERATORS:
            if not parts:  # an empty conjunction is true, an empty disjunction false
                return str(kind == z3.Z3_OP_AND), depth
            return f"({_INFIX_OPERATORS[kind].join(parts)})", depth
        if kind in _TEMPLATES:
            return _TEMPLATES[kind].format(*parts), depth
        if kind == z3.Z3_OP_ANUM:
            return f"({term.as_long()})", 0
        if kind == z3.Z3_OP_DT_CONSTRUCTOR:
            return str(enum_index(term)), 0

        name = view.name
        if kind != z3.Z3_OP_UNINTERPRETED:
            raise NotImplementedError(f"{name} in a formula")

        return self._uninterpreted(term, name, parts)

    def _uninterpreted(self, term: Term, name: str, parts: Sequence[str]) -> tuple[str, int]:
        """Return the expression and the depth of a state variable, a havoc value or a constant."""
        key = f"({''.join(f'{part}, ' for part in parts)})"
        if name in self.table_index:
            table = f"T[{self.table_index[name]}]"
            if z3.is_bool(term):
                return f"({key} in {table})", 1
            return f"{table}[{key}]", 1
        if name == name_of(N):
            return "n", 0
        if name == name_of(NIL):
            return "NONE", 0
        if is_havoc(term):
            return f"U({name!r}, {self._range_index(term.sort(), None)}, {key})", 1
        if parts:
            raise NotImplementedError(f"{name} in a formula")
        return f"K[{name!r}]", 0

    def _quantifier(self, term: Term, bound: list[str], lines: list[str], indent: str) -> str:
        """Emit a quantifier as a search for a witness or, if it is universal, for a counterexample."""
        body = majority_body(term)
        if body is not None:  # the majority's own variable is bound outside and unused
            node = f"x{next(self._numbers)}"
            test = self._condition(body, [*bound, *term.num_vars() * [""], node], [node], lines, indent)[0]
            voters = "n"
            if electorate := electorate_in(term, self.vocabulary.electorates):
                may_vote = self._condition(electorate.body, [node], [node], lines, indent)[0]
                voters = f"sum(bool({may_vote}) for {node} in range(n))"
            return f"(2 * sum(bool({test}) for {node} in range(n)) > {voters})"

        names = [f"x{next(self._numbers)}" for _ in range(term.num_vars())]
        parts = list(_conjuncts(term.body(), not term.is_forall()))
        table, from_table = self._table_loop([part for part, is_true in parts if is_true], names)
        order = [*from_table, *(name for name in names if name not in from_table)]

        # Each condition is tested in the outermost loop in which all its variables are bound.
        conditions: dict[str, list[str]] = {name: [] for name in order}
        for part, is_true in parts:
            test, last = self._condition(part, [*bound, *names], order, lines, indent)
            last = max(last, len(from_table) - 1)
            conditions[order[last]].append(f" if {test}" if is_true else f" if not {test}")

        loops = ""
        if from_table:
            loops = table + "".join(conditions[from_table[-1]])
        for name in order[len(from_table) :]:
            k = names.index(name)
            kind = self.vocabulary.kinds.get(term.var_name(k))
            loops += f" for {name} in R[{self._range_index(term.var_sort(k), kind)}]{''.join(conditions[name])}"

        search = f"any(True{loops})"
        return f"(not {search})" if term.is_forall() else f"({search})"

    def _table_loop(self, conditions: Sequence[Term], names: Sequence[str]) -> tuple[str, list[str]]:
        """Return a loop over the true keys of a function in ``conditions``, and the variables that it binds.

        This is far shorter than a loop over all values, such as all possible messages.
        """
        best: tuple[str, list[str]] = "", []
        for condition in map(self._entry_in, conditions):
            if z3.is_app(condition) and condition.decl().name() in self.table_index:
                variables: list[str] = []
                keys = []
                for part in condition.children():
                    index = len(names) - 1 - z3.get_var_index(part) if z3.is_var(part) else -1
                    if index >= 0 and names[index] not in variables:
                        keys.append(names[index])
                        variables.append(names[index])
                    else:
                        keys.append("_")
                if len(variables) > len(best[1]):
                    best = f" for ({', '.join(keys)},) in T[{self.table_index[condition.decl().name()]}]", variables
        return best

    def _entry_in(self, condition: Term) -> Term:
        """Return the entry of which a condition says that it has some copies, or else the condition itself."""
        if z3.is_gt(condition) and z3.is_int_value(condition.arg(1)) and condition.arg(1).as_long() >= 0:
            leaf = self.leaves.get(name_of(condition.arg(0)))
            if leaf is not None and leaf.value is COPIES:
                return condition.arg(0)
        return condition

    def _condition(
        self, formula: Term, bound: list[str], names: list[str], lines: list[str], indent: str
    ) -> tuple[str, int]:
        """Return the expression for ``formula``, and the index of the last of ``names`` that it depends on."""
        inner: list[str] = []
        text = self._scope(formula, bound, inner, indent + " ")
        mentioned = {*re.findall(r"\bx\d+", "\n".join([*inner, text]))}
        last = max((k for k, name in enumerate(names) if name in mentioned), default=0)

        # A comprehension cannot contain statements, so they move into a function.
        if inner:
            name = f"q{next(self._numbers)}"
            parameters = ", ".join(names[: last + 1])
            lines += [f"{indent}def {name}({parameters}):", *inner, f"{indent} return {text}"]
            text = f"{name}({parameters})"
        return text, last

    def _range_index(self, sort: Any, kind: Any) -> int:
        for k, (other_sort, other_kind) in enumerate(self.ranges):
            if other_sort == sort and other_kind is kind:
                return k
        self.ranges.append((sort, kind))
        return len(self.ranges) - 1


def _conjuncts(formula: Term, is_true: bool) -> Iterator[tuple[Term, bool]]:
    """Split "``formula`` has the value ``is_true``" into a conjunction of (subformula, value) pairs."""
    if z3.is_not(formula):
        yield from _conjuncts(formula.arg(0), not is_true)
    elif z3.is_implies(formula) and not is_true:
        yield from _conjuncts(formula.arg(0), True)
        yield from _conjuncts(formula.arg(1), False)
    elif (is_true and z3.is_and(formula)) or (not is_true and z3.is_or(formula)):
        for part in formula.children():
            yield from _conjuncts(part, is_true)
    else:
        yield formula, is_true


def has_havoc_values(formula: Term, ignore_determined: bool = False) -> bool:
    names = (view.name for view in subviews(formula) if is_havoc(view.term))
    return any(not (ignore_determined and name.startswith(DETERMINED_PREFIX)) for name in names)
