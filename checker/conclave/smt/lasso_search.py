"""Bounded model checking of LTL: searches for a shortest fair lasso that violates a formula.

A run of k steps is closed either by a loop back to an earlier state, or by stuttering in a state that enables no fair
step. Fairness and each subformula of the negated formula become constraints per position (A. Biere, A. Cimatti, E.
Clarke, Y. Zhu, *Symbolic Model Checking without BDDs*, TACAS 1999). The encoding of the formula is the linear one of T.
Latvala, A. Biere, K. Heljanko, T. Junttila, *Simple Bounded LTL Model Checking*, FMCAD 2004.
"""

from __future__ import annotations

import z3

from conclave.base.deadline import GaveUp, Interrupted, keep_going
from conclave.language.formula import Atom, Formula, atoms_of
from conclave.language.negation_normal_form import After, All, Freed, Literal, Normal, Some, Till, Truth, normal
from conclave.runs.verdict import Outcome
from conclave.smt.encoding import Encoding
from conclave.smt.limits import Limits
from conclave.smt.numbers import Term, simplified
from conclave.smt.result import SymbolicResult
from conclave.smt.unrolled_moments import Matches, Moments, Owing
from conclave.smt.unrolling import Unrolling


class LassoSearch:
    """The lasso search for one LTL formula with resolved atoms. A CTL formula raises ``UsageError``."""

    def __init__(self, encoding: Encoding, formula: Formula, matches: Matches, limits: Limits) -> None:
        self._wrong = normal(formula, positive=False)
        self._limits = limits
        self._runs = Unrolling(encoding, limits)
        self._runs.assert_at(encoding.initial, 0)
        self._moments = Moments(self._runs, matches)
        atom_errors = [self._moments.predicate(atom).fault for atom in atoms_of(formula).values()]
        truth = encoding.translator.truth
        self._defect = simplified(z3.Or(encoding.fault, *[truth(error) for error in atom_errors]))
        self._flawless: list[Term] = []
        self._clean = -1

    def search(self, depth: int) -> SymbolicResult:
        """Search all lassos of up to ``depth`` steps. Reaching a limit gives ``UNKNOWN``."""
        unrolling = self._runs
        try:
            while True:
                self._limits.check_time()
                lasso = _Closed(self._moments, self._wrong)
                if self._limits.holds(unrolling.solver, lasso.flag, *self._without_defect()):
                    return self._found(lasso)
                unrolling.solver.add(z3.Not(lasso.flag))
                self._clean = unrolling.length
                if unrolling.length >= depth:
                    return self._unknown(f"no fair run of up to {depth} steps, its loop included, violates it")
                unrolling.extend()
                if not self._limits.holds(unrolling.solver):
                    return self._ended()
        except GaveUp as error:
            progress = f", no violation by a lasso of up to {self._clean} steps" if self._clean >= 0 else ""
            return self._unknown(f"{error}{progress}", isinstance(error, Interrupted))

    def _without_defect(self) -> list[Term]:
        """Return assumptions that no step and no atom has a model error in any frame."""
        while len(self._flawless) <= self._runs.length:
            self._flawless.append(self._runs.named(z3.Not(self._defect), "flawless", len(self._flawless)))
        return self._flawless

    def _ended(self) -> SymbolicResult:
        """Conclude when no run can be extended: the formula holds, unless a run ended in a model error."""
        longest = self._runs.length - 1
        unrolling = Unrolling(self._runs.encoding, self._limits)
        unrolling.assert_at(unrolling.encoding.initial, 0)
        for k in range(longest + 1):
            if k:
                unrolling.extend()
            if self._limits.holds(unrolling.solver, unrolling.named(self._defect, "defect", k)):
                return self._unknown(f"after {k} steps a run comes to a fault of the model")
        return SymbolicResult(
            Outcome.HOLDS,
            f"no run has more than {longest} steps, and all have been searched",
            longest,
        )

    def _found(self, lasso: _Closed) -> SymbolicResult:
        model = self._runs.solver.model()
        initial, steps = self._runs.run(model)
        start = next(
            (k for k, flag in enumerate(lasso.back_to) if z3.is_true(model.eval(flag, model_completion=True))),
            len(steps),
        )
        return SymbolicResult(
            Outcome.VIOLATED,
            "a fair run violates it",
            self._clean if self._clean >= 0 else None,
            initial,
            steps,
            start,
        )

    def _unknown(self, reason: str, interrupted: bool = False) -> SymbolicResult:
        depth = self._clean if self._clean >= 0 else None
        return SymbolicResult(Outcome.UNKNOWN, reason, depth, interrupted=interrupted)


class _Closed:
    """Constraints that, if ``flag`` is assumed, close the unrolling to a fair lasso that satisfies a formula.

    back_to: for each position, whether the loop starts there.
    stutters: whether the run instead stays in its last state.
    """

    def __init__(self, positions: Moments, formula: Normal) -> None:
        self._moments = positions
        self._runs = positions.runs
        self._last = self._runs.length
        self.flag = positions.flag("closed")
        self.back_to = [positions.flag(f"back to {k}") for k in range(self._last)]
        self.stays = positions.flag("stays")
        self._inside: list[Term] = []
        self._parts: dict[tuple[Normal, int], Term] = {}
        self._close()
        for group in positions.owing:
            self._be_fair(group)
        self._demand(self.flag, self._part(formula, 0))

    def _demand(self, *clause: Term) -> None:
        """Assert that the first term implies one of the others."""
        keep_going()
        self._runs.solver.add(z3.Or(z3.Not(clause[0]), *clause[1:]))

    # The loop.

    def _close(self) -> None:
        unrolling, closings = self._runs, [*self.back_to, self.stays]
        self._demand(self.flag, *closings)
        for k, a in enumerate(closings):
            for b in closings[:k]:
                unrolling.solver.add(z3.Or(z3.Not(a), z3.Not(b)))
        last = unrolling.frames[self._last]
        for k, loops_here in enumerate(self.back_to):
            for x, y in zip(last.terms, unrolling.frames[k].terms, strict=True):
                self._demand(loops_here, x == y)
            in_loop = self._moments.flag(f"inside {k}")
            unrolling.solver.add(in_loop == z3.Or(self.back_to[: k + 1]))
            self._inside.append(in_loop)
        for group in self._moments.owing:
            for index in group.members:
                self._demand(self.stays, z3.Not(self._moments.enabled(index, self._last)))

    def _be_fair(self, group: Owing) -> None:
        """Require the loop to take each member, unless it is disabled somewhere (weak) or everywhere (strong)."""
        last = self._last
        if group.is_strong:
            for k in range(last):
                for a in range(len(group.members)):
                    enabled = self._moments.enabled(group.members[a], k)
                    self._demand(z3.And(self._inside[k], enabled), *self._takings(group, a, k))
            return
        for a in range(len(group.members)):
            enabled = self._moments.enabled(group.members[a], last)
            disabled = [z3.And(self._inside[k], self._pauses(group, a, k)) for k in range(last)]
            self._demand(enabled, self.stays, z3.Not(self.flag), *self._takings(group, a, last), *disabled)

    def _takings(self, group: Owing, a: int, frame: int) -> list[Term]:
        """Return the ways in which the loop can take the step that member ``a`` has in ``frame``."""
        keep_going()
        return [
            z3.And(self._inside[k], self._runs.selectors[k][index], self._moments.same_message(group, a, frame, b, k))
            for k in range(self._last)
            for b, index in enumerate(group.members)
        ]

    def _pauses(self, group: Owing, a: int, k: int) -> Term:
        """Return the condition that the step that member ``a`` has in the last state is disabled at position ``k``."""
        keep_going()
        return z3.And(
            [
                z3.Not(z3.And(self._moments.enabled(index, k), self._moments.same_message(group, a, self._last, b, k)))
                for b, index in enumerate(group.members)
            ]
        )

    # The formula.

    def _part(self, formula: Normal, k: int) -> Term:
        """Return a flag that implies ``formula`` at position ``k``. The last position repeats the loop's first."""
        if (formula, k) not in self._parts:
            flag = self._moments.flag(f"holds at {k}")
            self._parts[formula, k] = flag
            self._define(formula, k, flag)
        return self._parts[formula, k]

    def _define(self, formula: Normal, k: int, flag: Term) -> None:
        is_last = k == self._last
        match formula:
            case Truth(value):
                self._runs.solver.add(flag == z3.BoolVal(value))
            case Literal(Atom() as atom, positive):
                truth = self._moments.holds(atom, k)
                self._demand(flag, truth if positive else z3.Not(truth))
            case Literal(step, positive):
                if not is_last:
                    truth = self._moments.taken(step.name, k)
                    self._demand(flag, truth if positive else z3.Not(truth))
                else:
                    self._like_the_first(formula, flag)
                    if positive:  # stuttering matches no step atom
                        self._demand(flag, z3.Not(self.stays))
            case All(parts):
                for operand in parts:
                    self._demand(flag, self._part(operand, k))
            case Some(parts):
                self._demand(flag, *[self._part(operand, k) for operand in parts])
            case After(inner):
                if not is_last:
                    self._demand(flag, self._part(inner, k + 1))
                else:
                    self._like_the_first(formula, flag)
                    self._demand(z3.And(flag, self.stays), self._part(inner, k))
            case Till(left, right):
                if not is_last:
                    self._demand(flag, self._part(right, k), self._part(left, k))
                    self._demand(flag, self._part(right, k), self._part(formula, k + 1))
                else:
                    self._like_the_first(formula, flag)
                    self._demand(z3.And(flag, self.stays), self._part(right, k))
                    fulfilled = [z3.And(self._inside[i], self._part(right, i)) for i in range(k)]
                    self._demand(flag, self.stays, *fulfilled)
            case Freed(left, right):
                self._demand(flag, self._part(right, k))
                if not is_last:
                    self._demand(flag, self._part(left, k), self._part(formula, k + 1))
                else:
                    self._like_the_first(formula, flag)

    def _like_the_first(self, formula: Normal, flag: Term) -> None:
        """Require that ``flag``, at the last position, implies ``formula`` at the start of the loop."""
        for k, loops_here in enumerate(self.back_to):
            self._demand(z3.And(loops_here, flag), self._part(formula, k))
