"""Property-directed reachability by Z3's Spacer: the model as Horn clauses about a relation, the reachable states.

A. Komuravelli, A. Gurfinkel, S. Chaki, *SMT-Based Model Checking for Recursive Programs* (CAV 2014). The invariant that
it finds is not taken on trust: other solvers prove its obligations.
"""

from __future__ import annotations

from functools import cached_property
from typing import Any

import z3

from conclave.base.deadline import keep_going
from conclave.base.numerals import plural
from conclave.runs.verdict import Outcome
from conclave.smt.goal import Goal
from conclave.smt.limits import NO_LIMIT, Limits
from conclave.smt.numbers import Term, simplified
from conclave.smt.obligations import first_unmet, invariant_of, obligations
from conclave.smt.result import SymbolicResult
from conclave.smt.solvers import new_context, stoppable

_KEEP_THE_RELATION = ("xform.slice", "xform.inline_linear", "xform.inline_eager")
"""Transformations after which Spacer's invariant would be about other relations."""


class Spacer:
    """The proof of one property. is_refuted: Spacer has found that a bad state is reachable."""

    def __init__(self, goal: Goal, limits: Limits) -> None:
        self._goal, self._limits = goal, limits
        self.is_refuted = False

    @cached_property
    def _context(self) -> Any:
        """To interrupt Spacer is to interrupt its context, which other solvers must not notice."""
        return new_context()

    def prove(self, work: int) -> SymbolicResult | None:
        """The proof, if Spacer finds one with so much work, by Z3's own count. Raises ``GaveUp``."""
        context = self._context
        problem, reachable, bad = self._clauses(context)
        problem.set("rlimit", min(work, NO_LIMIT))
        try:
            answer = stoppable(lambda: problem.query(bad), context.interrupt)
        except z3.Z3Exception as stopped:  # which is how it says that its work is spent
            if "memory" in str(stopped):
                raise
            return None
        self.is_refuted = answer == z3.sat
        if answer != z3.unsat:
            return None
        goal, encoding = self._goal, self._goal.encoding
        found = problem.get_cover_delta(-1, reachable).translate(z3.main_ctx())
        invariant = _standard(simplified(z3.substitute_vars(found, *encoding.now.terms)), {})
        parts = [] if z3.is_true(invariant) else invariant.children() if z3.is_and(invariant) else [invariant]
        if first_unmet(obligations(goal, invariant_of(goal, parts), encoding.vector("'")), self._limits) is not None:
            return None
        learned = f" and {plural(len(parts), 'learned clause')}" if parts else ""
        reason = f"every step preserves the property{learned}"
        return SymbolicResult(Outcome.HOLDS, reason, invariant=tuple(parts)).by("PDR (Z3's Spacer)")

    def _clauses(self, context: Any) -> tuple[Any, Any, Term]:
        """The clauses, their relation, and the query."""
        encoding, after = self._goal.encoding, self._goal.encoding.vector("'")
        now, then = ([term.translate(context) for term in state.terms] for state in (encoding.now, after))
        typed, initial, bad = (
            term.translate(context) for term in (encoding.well_typed, encoding.initial, self._goal.bad)
        )
        problem = z3.Fixedpoint(ctx=context)
        problem.set("engine", "spacer")
        problem.set("ctrl_c", False)
        for name in _KEEP_THE_RELATION:
            problem.set(name, False)
        truth = z3.BoolSort(context)
        reachable = z3.Function("is reachable", *(term.sort() for term in now), truth)
        goes_wrong = z3.Function("goes wrong", truth)
        problem.register_relation(reachable, goes_wrong)
        problem.declare_var(*now, *then)
        problem.rule(reachable(*now), [typed, initial])
        problem.rule(goes_wrong(), [reachable(*now), typed, bad])
        steps = [z3.BoolVal(False)]
        for instance in encoding.instances:
            keep_going()
            steps.append(encoding.relation(instance, after))
        problem.rule(reachable(*then), [reachable(*now), typed, z3.Not(bad), z3.Or(steps).translate(context)])
        return problem, reachable, goes_wrong()


def _standard(term: Term, known: dict[int, Term]) -> Term:
    """A term without Z3's own operators on single bits, which other solvers do not read in a certificate."""
    if term.get_id() not in known:
        parts = [_standard(part, known) for part in term.children()]
        name = term.decl().name() if z3.is_app(term) and parts else ""
        if name == "bit2bool":
            (place,) = term.decl().params()
            found = z3.Extract(place, place, parts[0]) == 1
        elif name == "mkbv":
            bits = [z3.If(part, z3.BitVecVal(1, 1), z3.BitVecVal(0, 1)) for part in reversed(parts)]
            found = z3.Concat(bits) if len(bits) > 1 else bits[0]
        else:
            found = term.update(*parts) if name else term
        known[term.get_id()] = found
    return known[term.get_id()]
