"""The forms of SMT-LIB that a lemma of a certificate may have.

A step is applied to a lemma by replacing each application of a variable. A form that speaks of a variable in another
way, such as ``(_ as-array f)``, would keep its value from before the step. So every form that is not listed is refused.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import Any

import z3

from conclave.every_n.translation.signature import Term, within
from conclave.smt.smtlib import NotSmtLib, commands

OPERATORS = frozenset({
    z3.Z3_OP_TRUE, z3.Z3_OP_FALSE, z3.Z3_OP_NOT, z3.Z3_OP_AND, z3.Z3_OP_OR, z3.Z3_OP_XOR, z3.Z3_OP_IMPLIES,
    z3.Z3_OP_EQ, z3.Z3_OP_DISTINCT, z3.Z3_OP_ITE,
    z3.Z3_OP_ANUM, z3.Z3_OP_LE, z3.Z3_OP_LT, z3.Z3_OP_GE, z3.Z3_OP_GT,
    z3.Z3_OP_ADD, z3.Z3_OP_SUB, z3.Z3_OP_UMINUS, z3.Z3_OP_MUL, z3.Z3_OP_IDIV, z3.Z3_OP_MOD,
    z3.Z3_OP_SELECT, z3.Z3_OP_STORE, z3.Z3_OP_CONST_ARRAY, z3.Z3_OP_DT_CONSTRUCTOR,
})  # fmt: skip
"""Besides ``forall``, ``exists``, ``let``, and the functions of the model."""


def admitted(text: str, functions: Mapping[str, Any], enums: Mapping[str, Any]) -> Term:
    """The formula that a text says of some functions and sorts. Raises ``NotSmtLib`` or ``Z3Exception``."""
    script = f"(assert {text}\n)"
    if len(list(commands(script))) != 1:
        raise NotSmtLib("a lemma is no single formula")
    found = list(z3.parse_smt2_string(script, sorts=enums, decls=functions))
    if len(found) != 1:
        raise NotSmtLib("a lemma is no single formula")
    _check(found[0], functions, enums.values())
    return found[0]


def _check(formula: Term, functions: Mapping[str, Any], enums: Collection[Any]) -> None:
    for one in within(formula):
        sorts = [one.sort()]
        if z3.is_quantifier(one):
            if one.is_lambda():
                raise _not_admitted("lambda")
            sorts += [one.var_sort(k) for k in range(one.num_vars())]
            for term in (part for k in range(one.num_patterns()) for part in one.pattern(k).children()):
                _check(term, functions, enums)
        elif z3.is_app(one):
            name, operator = one.decl().name(), one.decl().kind()
            if operator == z3.Z3_OP_UNINTERPRETED and not (name in functions and functions[name].eq(one.decl())):
                raise NotSmtLib(f"the model does not say what {name} is")
            if operator != z3.Z3_OP_UNINTERPRETED and operator not in OPERATORS:
                raise _not_admitted(name)
        for sort in sorts:
            is_set = sort.kind() == z3.Z3_ARRAY_SORT and sort.range() == z3.BoolSort()
            if (sort.domain() if is_set else sort) not in (z3.BoolSort(), z3.IntSort(), *enums):
                raise _not_admitted(f"the sort {sort.sexpr()}")


def _not_admitted(form: str) -> NotSmtLib:
    return NotSmtLib(f"a lemma uses {form}, which certificates do not admit")
