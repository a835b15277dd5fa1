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

from conclave.base.deadline import interruptible
from conclave.compiler.system import TransitionSystem
from conclave.runs.horizon import HORIZON, HORIZONS
from conclave.smt.certificate import invariant_script
from conclave.smt.goal import SafetyGoal
from conclave.smt.limits import Limits
from conclave.smt.numbers import Term, simplified
from conclave.smt.obligations import first_unmet, instance_name, obligations
from conclave.smt.script import Refused, certificate_check
from conclave.smt.smtlib import symbol
from conclave.smt.solvers import session
from conclave.smt.stored_certificate import StoredCertificate, read_certificate
from conclave.smt.variables import flatten, literal, state_vector

_MAX_EXTRA_BITS = 8
"""Limit on the bits of the variables that only the certificate has; enough for a few fault counters."""


@certificate_check
def verify(text: str, goal: SafetyGoal, limits: Limits) -> str:
    """Check a certificate against the property of the model that it names."""
    with session(), interruptible(limits):
        comparison = _ModelComparison(read_certificate(text), goal, limits)
        unmet = first_unmet(obligations(goal, comparison.invariant, comparison.after), limits)
        if unmet is not None:
            raise Refused(f"{unmet} fails: the invariant does not prove the property")
        comparison.check_definitions()
        script = invariant_script(goal, [comparison.invariant])
    return script.check_with_cvc5(limits)


class _ModelComparison:
    """A stored certificate, translated to the model's state variables. A mismatch raises ``Refused``."""

    def __init__(self, stored: StoredCertificate, goal: SafetyGoal, limits: Limits) -> None:
        self._stored, self._goal, self._limits = stored, goal, limits
        encoding = goal.encoding
        self.after = encoding.vector("'")
        unmatched = {symbol(str(term)): term for term in encoding.now.terms}
        values = _constants(encoding.system)
        self._substitution: list[tuple[Term, Term]] = []
        """Each variable of the certificate, current and primed, with the model's term for it."""
        self._extra: list[Term] = []
        """The variables that only the certificate has."""
        for name, now, primed in zip(stored.names, stored.now, stored.after, strict=True):
            term = unmatched.pop(name) if name in unmatched else values.get(name)
            if term is None:
                self._extra.append(now)
            elif not term.sort().eq(now.sort()):
                raise Refused(f"{name.strip('|')} has another type in the certificate than in the model")
            else:
                self._substitution += [(now, term), (primed, encoding.at(term, self.after))]
        invariant = self._project(self._translate(stored.invariant))
        fixed = self._constant_equations(invariant, [*unmatched.values()])
        self._model_has_more = len(fixed) < len(unmatched)
        """Whether the model has non-constant variables that the certificate lacks."""
        if self._extra and self._model_has_more:
            raise Refused(f"the model has no variable {self._extra[0]}")
        self._typed = simplified(z3.And(encoding.well_typed, *fixed))
        self._fixed_after = [encoding.at(equation, self.after) for equation in fixed]
        self.invariant = z3.And(invariant, self._typed) if unmatched else invariant

    def check_definitions(self) -> None:
        """Compare the certificate's definitions with the model's."""
        encoding, stored = self._goal.encoding, self._stored
        self._require_equivalent("initial", self._translate(stored.initial), encoding.initial, self._typed)
        steps: defaultdict[str, tuple[list[Term], list[Term]]] = defaultdict(lambda: ([], []))
        for name, step in stored.steps.items():
            steps[_canonical_name(name)][0].append(self._translate(step))
        for instance in encoding.instances:
            _, model_steps = steps[_canonical_name(instance_name(self._goal, instance))]
            model_steps.append(encoding.relation(instance, self.after))
        inside = z3.And(self._translate(stored.invariant), self._typed, *self._fixed_after)
        for name, (stored_steps, model_steps) in steps.items():
            self._require_equivalent(name, z3.Or(stored_steps), z3.Or(model_steps), inside)
        # Outside the invariant, compiler versions may differ on model errors and on the horizon.
        horizon = [step.enabled for step in encoding.instances if encoding.system.rules[step.instance.rule] in HORIZONS]
        is_regular = z3.Not(z3.Or(self._goal.error, *horizon))
        good = self._translate(stored.good)
        is_violated = z3.And(self._typed, is_regular, good, self._goal.violated, not self._model_has_more)
        self._require_unsat("good", is_violated)
        self._require_unsat("good", z3.And(inside, z3.Not(good)))

    def _require_equivalent(self, name: str, stored: Term, actual: Term, inside: Term) -> None:
        """Require equivalence, or only implication if one side has additional variables that may restrict it."""
        if self._extra:
            differs = z3.And(stored, z3.Not(actual))
        else:
            differs = z3.And(actual, z3.Not(stored)) if self._model_has_more else stored != actual
        self._require_unsat(name, z3.And(inside, differs))

    def _require_unsat(self, name: str, difference: Term) -> None:
        if self._is_sat(difference):
            raise Refused(f"what the certificate takes for {name} is not what the model says")

    def _is_sat(self, *parts: Term) -> bool:
        solver = self._limits.plain_solver()
        solver.add(*parts)
        return self._limits.is_sat(solver)

    def _translate(self, stored: Term) -> Term:
        return z3.substitute(stored, *self._substitution)

    def _project(self, term: Term) -> Term:
        """Quantify the extra variables existentially, by expansion."""
        if sum(1 if z3.is_bool(variable) else variable.size() for variable in self._extra) > _MAX_EXTRA_BITS:
            raise Refused(f"the model has no variable {self._extra[0]}")
        for variable in self._extra:
            size = 0 if z3.is_bool(variable) else variable.size()
            values = [z3.BitVecVal(k, size) for k in range(1 << size)] if size else map(z3.BoolVal, (False, True))
            term = z3.Or([z3.substitute(term, (variable, value)) for value in values])
        return term

    def _constant_equations(self, invariant: Term, variables: Sequence[Term]) -> list[Term]:
        """Return ``v == value`` for each of ``variables`` that never changes. The certificate omits such constants."""
        encoding = self._goal.encoding
        solver = self._limits.plain_solver()
        solver.add(encoding.initial)
        if not variables or not self._limits.is_sat(solver):
            return []
        fixed = [v == solver.model().eval(v, model_completion=True) for v in variables]
        fixed = [eq for eq in fixed if not self._is_sat(encoding.initial, z3.Not(eq))]

        def may_change(eq: Term) -> bool:
            steps = [z3.And(step.enabled, z3.Not(encoding.after(eq, step))) for step in encoding.instances]
            return self._is_sat(invariant, encoding.well_typed, *fixed, z3.Or(steps))

        while len(rest := [eq for eq in fixed if not may_change(eq)]) < len(fixed):
            fixed = rest
        return fixed


def _constants(system: TransitionSystem) -> dict[str, Term]:
    """Map the symbol that each constant cell would have as a variable to its value."""
    vector = state_vector(replace(system, constants={}))
    values: dict[str, Term] = {}
    for number, constant in system.constants.items():
        cell, names = system.cells[number], [symbol(str(term)) for term in vector.cell_terms[number]]
        values.update(zip(names, flatten(cell, literal(cell, constant)), strict=True))
    return values


def _canonical_name(step: str) -> str:
    """Strip the compiler-dependent parts of a step name: the message slot, and which rule hits the horizon."""
    return HORIZON.name if step.startswith(HORIZON.name) else re.sub(r" slot \d+$", "", step.replace("|", "/"))
