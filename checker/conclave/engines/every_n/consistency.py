"""The one question of a certificate that must be ``sat``: some state satisfies all axioms and lemmas at once.

Assumptions that contradict each other would make every obligation ``unsat``. A solver seldom finds a state
for formulas with quantifiers by itself, so the question fixes n, and gives variables their initial values.
"""

import re
from collections.abc import Iterator, Sequence
from typing import Any

import z3

from conclave.engines.every_n.invariants.lemma_selection import FIRST_RLIMIT
from conclave.engines.every_n.translation.formulas import subterms, symbols_in
from conclave.engines.every_n.translation.signature import N, Term
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.smt.script import Obligation, Refused
from conclave.engines.smt.solvers import check, new_context

_NAME = "must be sat: the assumptions are consistent for n = "
_NODES = (3, 2, 1)
"""The numbers of nodes that are tried. A state with fewer shows less."""


def initial_constants(rules: TranslatedRules, formulas: Sequence[Term]) -> Iterator[Term]:
    """Yield the initial value of each variable in ``formulas``, if that is one constant for all its entries."""
    mentioned = {name for formula in formulas for name in symbols_in(formula)}
    for name, (write, *later) in rules.initially.writes.items():
        is_for_all = not later and len(write.loop_vars) == len(write.keys) and z3.is_true(write.condition)
        if name in mentioned and is_for_all and _is_constant(write.value):
            is_initial = rules.leaves[name](*write.keys) == write.value
            yield z3.ForAll([*write.keys], is_initial) if write.keys else is_initial


def _is_constant(value: Term) -> bool:
    return all(z3.is_app(term) and term.decl().kind() != z3.Z3_OP_UNINTERPRETED for term in subterms(value))


def consistency_question(assumptions: Sequence[str], nodes: int) -> Obligation:
    return Obligation(f"{_NAME}{nodes}", ((N == nodes).sexpr(), *assumptions))  # noqa: SIM300


def satisfiable_question(preamble: Sequence[str], assumptions: Sequence[str]) -> Obligation | None:
    """Return the first question to which Z3 answers ``sat``. On another, a reviewer's solver might never end."""
    questions = (consistency_question(assumptions, nodes) for nodes in _NODES)
    return next((question for question in questions if _answer(preamble, question) == z3.sat), None)


def nodes_in(question: Obligation) -> int | None:
    """Return the n of such a question, or None for an obligation."""
    found = re.fullmatch(rf"{_NAME}(\d{{1,3}})", question.name)
    return int(found[1]) if found else None


def check_consistency(preamble: Sequence[str], question: Obligation) -> str:
    """Return what Z3 says. Raise ``Refused`` if the answer is ``unsat``."""
    answer = _answer(preamble, question)
    if answer == z3.unsat:
        raise Refused(f"its assumptions contradict each other for n = {nodes_in(question)}")
    # Another version of Z3 may not find the state, which says nothing against the proof.
    return "the assumptions are consistent" if answer == z3.sat else "Z3 cannot tell if the assumptions are consistent"


def _answer(preamble: Sequence[str], question: Obligation) -> Any:
    solver = z3.SimpleSolver(ctx=new_context())
    solver.set("rlimit", FIRST_RLIMIT)
    solver.from_string("\n".join([*preamble, *question.assertions]))
    return check(solver)
