"""IC3/PDR with Z3's Spacer, on constrained Horn clauses that define the reachable states.

See A. Komuravelli, A. Gurfinkel, S. Chaki, *SMT-Based Model Checking for Recursive Programs* (CAV 2014). Spacer's
invariant is not trusted: fresh solvers check its obligations.
"""

from functools import cached_property

import z3

from conclave.base.deadline import check_deadlines
from conclave.base.numerals import plural
from conclave.base.work import SPACER_STEP, count_until_spent, spend
from conclave.engines.smt.certificate import first_unmet, full_invariant
from conclave.engines.smt.goal import SafetyGoal, SymbolicResult
from conclave.engines.smt.limits import NO_LIMIT, Limits
from conclave.engines.smt.numbers import Term
from conclave.engines.smt.solvers import new_context, stoppable
from conclave.semantics.results.verdict import Outcome

_DISABLED_TRANSFORMS = ("xform.slice", "xform.inline_linear", "xform.inline_eager")
"""These transformations would replace the relation whose invariant we need."""

_BUDGET_SPENT = ("resource limit", "canceled")
"""Parts of the messages with which Spacer raises at its resource limit. Some of Z3's solvers only say "canceled"."""


class Spacer:
    """PDR for one property. ``is_refuted`` is set once Spacer finds that a bad state is reachable."""

    def __init__(self, goal: SafetyGoal, limits: Limits) -> None:
        self._goal = goal
        self._limits = limits
        self.is_refuted = False

    @cached_property
    def _context(self) -> z3.Context:
        """A private context, since interrupting Spacer interrupts every solver in its context."""
        return new_context()

    def prove(self, rlimit: int) -> SymbolicResult | None:
        """Return a proof if Spacer finds one within Z3's resource limit ``rlimit``. May raise ``GaveUp``."""
        context = self._context
        engine, reachable, bad = self._horn_clauses(context)
        steps = min(rlimit, count_until_spent(SPACER_STEP) or NO_LIMIT, NO_LIMIT)
        engine.set("rlimit", steps)

        try:
            result = stoppable(lambda: engine.query(bad), context.interrupt)
        except z3.Z3Exception as error:
            if any(text in str(error) for text in _BUDGET_SPENT):
                spend(SPACER_STEP, steps)
                return None
            raise

        self.is_refuted = result == z3.sat
        if result != z3.unsat:
            return None

        goal = self._goal
        encoding = goal.encoding
        # Level -1 holds the lemmas that are true at every depth.
        cover = engine.get_cover_delta(-1, reachable).translate(z3.main_ctx())
        invariant = _to_standard_ops(z3.simplify(z3.substitute_vars(cover, *encoding.now.terms)), {})
        if z3.is_true(invariant):
            parts = []
        elif z3.is_and(invariant):
            parts = invariant.children()
        else:
            parts = [invariant]

        if first_unmet(goal, full_invariant(goal, parts), self._limits) is not None:
            return None

        learned = f" and {plural(len(parts), 'learned clause')}" if parts else ""
        reason = f"every step preserves the property{learned}"
        return SymbolicResult(Outcome.HOLDS, reason, invariant=tuple(parts)).with_method("PDR (Z3's Spacer)")

    def _horn_clauses(self, context: z3.Context) -> tuple[z3.Fixedpoint, z3.FuncDeclRef, Term]:
        """Return the fixedpoint engine, the reachability relation and the query."""
        encoding = self._goal.encoding
        after = self._goal.encoding.vector("'")
        now, primed = ([term.translate(context) for term in state.terms] for state in (encoding.now, after))
        typed, initial, bad = (t.translate(context) for t in (encoding.well_typed, encoding.initial, self._goal.bad))

        engine = z3.Fixedpoint(ctx=context)
        engine.set("engine", "spacer")
        engine.set("ctrl_c", False)
        for name in _DISABLED_TRANSFORMS:
            engine.set(name, False)

        truth = z3.BoolSort(context)
        reachable = z3.Function("is reachable", *(term.sort() for term in now), truth)
        error = z3.Function("goes wrong", truth)
        engine.register_relation(reachable, error)
        engine.declare_var(*now, *primed)

        engine.rule(reachable(*now), [typed, initial])
        engine.rule(error(), [reachable(*now), typed, bad])

        steps = [z3.BoolVal(False)]
        for instance in encoding.instances:
            check_deadlines()
            steps.append(encoding.relation(instance, after))
        engine.rule(reachable(*primed), [reachable(*now), typed, z3.Not(bad), z3.Or(steps).translate(context)])
        return engine, reachable, error()


def _to_standard_ops(term: Term, cache: dict[int, Term]) -> Term:
    """Rewrite Z3's internal bit operators, which other solvers would reject in a certificate."""
    if term.get_id() not in cache:
        parts = [_to_standard_ops(part, cache) for part in term.children()]
        name = term.decl().name() if z3.is_app(term) and parts else ""
        if name == "bit2bool":
            (bit,) = term.decl().params()
            rewritten = z3.Extract(bit, bit, parts[0]) == 1
        elif name == "mkbv":
            bits = [z3.If(part, z3.BitVecVal(1, 1), z3.BitVecVal(0, 1)) for part in reversed(parts)]
            rewritten = z3.Concat(bits) if len(bits) > 1 else bits[0]
        else:
            rewritten = term.update(*parts) if name else term
        cache[term.get_id()] = rewritten
    return cache[term.get_id()]
