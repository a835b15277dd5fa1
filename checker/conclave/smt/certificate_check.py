"""Checks a certificate against the model that it names, with two solvers.

Only the invariant is taken from the file. The obligations are rebuilt from the model, and proved by Z3 and, if
installed, by cvc5. The file is also refused if its initial states, steps or property differ from the model's. That
comparison is semantic and relative to the invariant, so it is independent of how steps are compiled, which cells are
constant, and whether faults are counted in a separate variable.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace

import z3

from conclave.base.deadline import until
from conclave.compiler.system import TransitionSystem
from conclave.runs.horizon import HORIZON, HORIZONS
from conclave.smt.certificate import script_of
from conclave.smt.goal import Goal
from conclave.smt.limits import Limits
from conclave.smt.numbers import Term, simplified
from conclave.smt.obligations import first_unmet, name_of, obligations
from conclave.smt.script import Refused, certificate_check
from conclave.smt.smtlib import symbol
from conclave.smt.solvers import session
from conclave.smt.stored_certificate import StoredCertificate, read_certificate
from conclave.smt.variables import flat, literal, state_vector

_MOST_GONE = 8
"""Limit on the bits of the variables that only the certificate has; enough for a few fault counters."""


@certificate_check
def verify(text: str, goal: Goal, limits: Limits) -> str:
    """Check a certificate against the property of the model that it names."""
    with session(), until(limits):
        comparison = _Beside(read_certificate(text), goal, limits)
        unmet = first_unmet(obligations(goal, comparison.invariant, comparison.after), limits)
        if unmet is not None:
            raise Refused(f"{unmet} fails: the invariant does not prove the property")
        comparison.demand_same()
        script = script_of(goal, [comparison.invariant])
    return script.check_with_cvc5(limits)


class _Beside:
    """A stored certificate, translated to the model's state variables. A mismatch raises ``Refused``."""

    def __init__(self, stored: StoredCertificate, goal: Goal, limits: Limits) -> None:
        self._stored, self._goal, self._limits = stored, goal, limits
        encoding = goal.encoding
        self.after = encoding.vector("'")
        unmatched = {symbol(str(term)): term for term in encoding.now.terms}
        values = _constants(encoding.system)
        self._known: list[tuple[Term, Term]] = []
        """Each variable of the certificate, current and primed, with the model's term for it."""
        self._gone: list[Term] = []
        """The variables that only the certificate has."""
        for name, now, primed in zip(stored.names, stored.now, stored.after, strict=True):
            term = unmatched.pop(name) if name in unmatched else values.get(name)
            if term is None:
                self._gone.append(now)
            elif not term.sort().eq(now.sort()):
                raise Refused(f"{name.strip('|')} has another type in the certificate than in the model")
            else:
                self._known += [(now, term), (primed, encoding.at(term, self.after))]
        invariant = self._for_some(self._term(stored.invariant))
        fixed = self._kept(invariant, [*unmatched.values()])
        self._has_more = len(fixed) < len(unmatched)
        """Whether the model has non-constant variables that the certificate lacks."""
        if self._gone and self._has_more:
            raise Refused(f"the model has no variable {self._gone[0]}")
        self._typed = simplified(z3.And(encoding.well_typed, *fixed))
        self._fixed_after = [encoding.at(equation, self.after) for equation in fixed]
        self.invariant = z3.And(invariant, self._typed) if unmatched else invariant

    def demand_same(self) -> None:
        """Compare the certificate's definitions with the model's."""
        encoding, stored = self._goal.encoding, self._stored
        self._demand_equal("initial", self._term(stored.initial), encoding.initial, self._typed)
        steps: defaultdict[str, tuple[list[Term], list[Term]]] = defaultdict(lambda: ([], []))
        for name, step in stored.steps.items():
            steps[_kind_of(name)][0].append(self._term(step))
        for instance in encoding.instances:
            steps[_kind_of(name_of(self._goal, instance))][1].append(encoding.relation(instance, self.after))
        inside = z3.And(self._term(stored.invariant), self._typed, *self._fixed_after)
        for name, (stored_steps, model_steps) in steps.items():
            self._demand_equal(name, z3.Or(stored_steps), z3.Or(model_steps), inside)
        # Outside the invariant, compiler versions may differ on model errors and on the horizon.
        horizon = [step.enabled for step in encoding.instances if encoding.system.rules[step.instance.rule] in HORIZONS]
        is_regular = z3.Not(z3.Or(self._goal.fault, *horizon))
        good = self._term(stored.good)
        self._demand_none("good", z3.And(self._typed, is_regular, good, self._goal.violated, not self._has_more))
        self._demand_none("good", z3.And(inside, z3.Not(good)))

    def _demand_equal(self, name: str, stored: Term, actual: Term, inside: Term) -> None:
        """Require equivalence, or only implication if one side has additional variables that may restrict it."""
        if self._gone:
            differs = z3.And(stored, z3.Not(actual))
        else:
            differs = z3.And(actual, z3.Not(stored)) if self._has_more else stored != actual
        self._demand_none(name, z3.And(inside, differs))

    def _demand_none(self, name: str, difference: Term) -> None:
        if self._is_possible(difference):
            raise Refused(f"what the certificate takes for {name} is not what the model says")

    def _is_possible(self, *parts: Term) -> bool:
        solver = self._limits.plain_solver()
        solver.add(*parts)
        return self._limits.holds(solver)

    def _term(self, stored: Term) -> Term:
        return z3.substitute(stored, *self._known)

    def _for_some(self, term: Term) -> Term:
        """Quantify the extra variables existentially, by expansion."""
        if sum(1 if z3.is_bool(variable) else variable.size() for variable in self._gone) > _MOST_GONE:
            raise Refused(f"the model has no variable {self._gone[0]}")
        for variable in self._gone:
            size = 0 if z3.is_bool(variable) else variable.size()
            values = [z3.BitVecVal(k, size) for k in range(1 << size)] if size else map(z3.BoolVal, (False, True))
            term = z3.Or([z3.substitute(term, (variable, value)) for value in values])
        return term

    def _kept(self, invariant: Term, variables: Sequence[Term]) -> list[Term]:
        """Return ``v == value`` for each of ``variables`` that never changes. The certificate omits such constants."""
        encoding = self._goal.encoding
        solver = self._limits.plain_solver()
        solver.add(encoding.initial)
        if not variables or not self._limits.holds(solver):
            return []
        fixed = [v == solver.model().eval(v, model_completion=True) for v in variables]
        fixed = [eq for eq in fixed if not self._is_possible(encoding.initial, z3.Not(eq))]

        def may_change(eq: Term) -> bool:
            steps = [z3.And(step.enabled, z3.Not(encoding.after(eq, step))) for step in encoding.instances]
            return self._is_possible(invariant, encoding.well_typed, *fixed, z3.Or(steps))

        while len(rest := [eq for eq in fixed if not may_change(eq)]) < len(fixed):
            fixed = rest
        return fixed


def _constants(system: TransitionSystem) -> dict[str, Term]:
    """Map the symbol that each constant cell would have as a variable to its value."""
    vector = state_vector(replace(system, constants={}))
    return {
        symbol(str(term)): value
        for number, constant in system.constants.items()
        for term, value in zip(
            vector.cell_terms[number], flat(system.cells[number], literal(system.cells[number], constant)), strict=True
        )
    }


def _kind_of(step: str) -> str:
    """Strip the compiler-dependent parts of a step name: the message slot, and which rule hits the horizon."""
    return HORIZON.name if step.startswith(HORIZON.name) else re.sub(r" slot \d+$", "", step.replace("|", "/"))
