"""Certificates checked: against the model that they name, and by a second solver.

The obligations are made anew from the model, with nothing but the invariant taken from the file, and proved by Z3 and,
where it is installed, by cvc5. The file is also refused if its initial states, its steps or its property are not those
of the model. They are compared by what they mean in the states of the invariant, so that it does not matter how a step
is compiled, which cells a compiler finds constant, or whether it counts a fault in a variable of its own.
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
"""Bits of all variables that a certificate has and its model does not: room for a few counters of faults."""


@certificate_check
def verify(text: str, goal: Goal, limits: Limits) -> str:
    """Check a certificate against the property of the model that it names."""
    with session(), until(limits):
        stored = _Beside(read_certificate(text), goal, limits)
        unmet = first_unmet(obligations(goal, stored.invariant, stored.after), limits)
        if unmet is not None:
            raise Refused(f"{unmet} fails: the invariant does not prove the property")
        stored.demand_same()
        script = script_of(goal, [stored.invariant])
    return script.check_with_cvc5(limits)


class _Beside:
    """A certificate beside its model, as terms over the states of the model. Raises ``Refused``."""

    def __init__(self, stored: StoredCertificate, goal: Goal, limits: Limits) -> None:
        self._stored, self._goal, self._limits = stored, goal, limits
        encoding = goal.encoding
        self.after = encoding.vector("'")
        own = {symbol(str(term)): term for term in encoding.now.terms}
        values = _constants(encoding.system)
        self._known: list[tuple[Term, Term]] = []
        """The variables of the certificate, before and after a step, with what they are in the model."""
        self._gone: list[Term] = []
        """Those that the model does not have."""
        for name, now, later in zip(stored.names, stored.now, stored.after, strict=True):
            term = own.pop(name) if name in own else values.get(name)
            if term is None:
                self._gone.append(now)
            elif not term.sort().eq(now.sort()):
                raise Refused(f"{name.strip('|')} has another type in the certificate than in the model")
            else:
                self._known += [(now, term), (later, encoding.at(term, self.after))]
        said = self._for_some(self._term(stored.invariant))
        fixed = self._kept(said, [*own.values()])
        self._has_more = len(fixed) < len(own)
        """Whether the model has variables that the certificate does not, and changes them."""
        if self._gone and self._has_more:
            raise Refused(f"the model has no variable {self._gone[0]}")
        self._typed = simplified(z3.And(encoding.well_typed, *fixed))
        self._fixed_after = [encoding.at(one, self.after) for one in fixed]
        self.invariant = z3.And(said, self._typed) if own else said

    def demand_same(self) -> None:
        """Compare the definitions with the model's."""
        encoding, stored = self._goal.encoding, self._stored
        self._demand_equal("initial", self._term(stored.initial), encoding.initial, self._typed)
        steps: defaultdict[str, tuple[list[Term], list[Term]]] = defaultdict(lambda: ([], []))
        for name, step in stored.steps.items():
            steps[_kind_of(name)][0].append(self._term(step))
        for instance in encoding.instances:
            steps[_kind_of(name_of(self._goal, instance))][1].append(encoding.relation(instance, self.after))
        inside = z3.And(self._term(stored.invariant), self._typed, *self._fixed_after)
        for name, (theirs, ours) in steps.items():
            self._demand_equal(name, z3.Or(theirs), z3.Or(ours), inside)
        # Outside of the invariant, compilers may differ in which steps go wrong, and versions at the horizon.
        horizon = [one.enabled for one in encoding.instances if encoding.system.rules[one.instance.rule] in HORIZONS]
        plain = z3.Not(z3.Or(self._goal.fault, *horizon))
        good = self._term(stored.good)
        self._demand_none("good", z3.And(self._typed, plain, good, self._goal.violated, not self._has_more))
        self._demand_none("good", z3.And(inside, z3.Not(good)))

    def _demand_equal(self, name: str, theirs: Term, ours: Term, inside: Term) -> None:
        """A variable that only one of the two has may restrict that one."""
        if self._gone:
            differs = z3.And(theirs, z3.Not(ours))
        else:
            differs = z3.And(ours, z3.Not(theirs)) if self._has_more else theirs != ours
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
        """That a term is true for some values of the variables that the model does not have."""
        if sum(1 if z3.is_bool(one) else one.size() for one in self._gone) > _MOST_GONE:
            raise Refused(f"the model has no variable {self._gone[0]}")
        for one in self._gone:
            size = 0 if z3.is_bool(one) else one.size()
            values = [z3.BitVecVal(k, size) for k in range(1 << size)] if size else map(z3.BoolVal, (False, True))
            term = z3.Or([z3.substitute(term, (one, value)) for value in values])
        return term

    def _kept(self, invariant: Term, variables: Sequence[Term]) -> list[Term]:
        """For those of some variables that never change, their value: the certificate took them for constants."""
        encoding = self._goal.encoding
        solver = self._limits.plain_solver()
        solver.add(encoding.initial)
        if not variables or not self._limits.holds(solver):
            return []
        fixed = [one == solver.model().eval(one, model_completion=True) for one in variables]
        fixed = [one for one in fixed if not self._is_possible(encoding.initial, z3.Not(one))]

        def may_change(one: Term) -> bool:
            steps = [z3.And(step.enabled, z3.Not(encoding.after(one, step))) for step in encoding.instances]
            return self._is_possible(invariant, encoding.well_typed, *fixed, z3.Or(steps))

        while len(rest := [one for one in fixed if not may_change(one)]) < len(fixed):
            fixed = rest
        return fixed


def _constants(system: TransitionSystem) -> dict[str, Term]:
    """The values of the constant cells, by the symbols that they would have as variables."""
    vector = state_vector(replace(system, constants={}))
    return {
        symbol(str(term)): value
        for number, constant in system.constants.items()
        for term, value in zip(
            vector.cell_terms[number], flat(system.cells[number], literal(system.cells[number], constant)), strict=True
        )
    }


def _kind_of(step: str) -> str:
    """The name of a step without what a compiler may choose: the slot of a message, who goes beyond the horizon."""
    return HORIZON.name if step.startswith(HORIZON.name) else re.sub(r" slot \d+$", "", step.replace("|", "/"))
