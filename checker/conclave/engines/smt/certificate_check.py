"""Checks a certificate against the model that it names, with two solvers.

Only the invariant is taken from the file. The obligations are rebuilt from the model, and proved by Z3 and, if
installed, by cvc5. The file is also refused if its initial states, steps or property differ from the model's. That
comparison is semantic and relative to the invariant, so it is independent of how steps are compiled, which cells are
constant, and whether faults are counted in a separate variable.
"""

import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, replace

import z3

from conclave.base.deadline import interruptible
from conclave.base.numerals import plural
from conclave.engines.smt.certificate import (
    application,
    first_unmet,
    instance_name,
    invariant_script,
    script_obligations,
)
from conclave.engines.smt.goal import SafetyGoal
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Term
from conclave.engines.smt.script import CertificateCheck, ProofScript, Refused, certificate_check
from conclave.engines.smt.smtlib import NotSmtLib, commands, defined_name, symbol, tokenize
from conclave.engines.smt.solvers import session
from conclave.engines.smt.variables import flatten, literal, state_vector
from conclave.semantics.interpreter.horizon import HORIZON, HORIZONS
from conclave.semantics.transitions.system import TransitionSystem

_MAX_EXTRA_BITS = 8
"""Limit on the bits of the variables that only the certificate has; enough for a few fault counters."""


@certificate_check
def verify(text: str, goal: SafetyGoal, limits: Limits) -> CertificateCheck:
    """Check a certificate against the property of the model that it names."""
    with session(), interruptible(limits):
        comparison = _ModelComparison(read_certificate(text), goal, limits)
        if unmet := first_unmet(goal, comparison.invariant, limits):
            raise Refused(f"{unmet} fails: the invariant does not prove the property")
        comparison.check_definitions()
        script = invariant_script(goal, [comparison.invariant])
    return CertificateCheck(True, script.check_with_cvc5(limits), goal.encoding.system.horizon)


class _ModelComparison:
    """A stored certificate, translated to the model's state variables. A mismatch raises ``Refused``."""

    def __init__(self, stored: StoredCertificate, goal: SafetyGoal, limits: Limits) -> None:
        self._stored = stored
        self._goal = goal
        self._limits = limits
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

        self._typed = z3.simplify(z3.And(encoding.well_typed, *fixed))
        self._fixed_after = [encoding.at(equation, self.after) for equation in fixed]
        self.invariant = z3.And(invariant, self._typed) if unmatched else invariant

    def check_definitions(self) -> None:
        """Compare the certificate's definitions with the model's."""
        encoding = self._goal.encoding
        stored = self._stored
        self._require_equivalent("initial", self._translate(stored.initial), encoding.initial, self._typed)

        steps: defaultdict[str, tuple[list[Term], list[Term]]] = defaultdict(lambda: ([], []))
        for name, step in stored.steps.items():
            steps[_canonical_name(name)][0].append(self._translate(step))
        for instance in encoding.instances:
            _, model_steps = steps[_canonical_name(instance_name(encoding, instance))]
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
        elif self._model_has_more:
            differs = z3.And(actual, z3.Not(stored))
        else:
            differs = stored != actual
        self._require_unsat(name, z3.And(inside, differs))

    def _require_unsat(self, name: str, difference: Term) -> None:
        if self._limits.is_satisfiable(difference):
            raise Refused(f"what the certificate takes for {name} is not what the model says")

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

        solver = self._limits.solver("QF_BV")
        solver.add(encoding.initial)
        if not variables or not self._limits.is_sat(solver):
            return []

        # The candidates are the values in one initial state, as far as all initial states share them.
        fixed = [v == solver.model().eval(v, model_completion=True) for v in variables]
        fixed = [eq for eq in fixed if not self._limits.is_satisfiable(encoding.initial, z3.Not(eq))]

        def may_change(eq: Term) -> bool:
            steps = [z3.And(step.enabled, z3.Not(encoding.after(eq, step))) for step in encoding.instances]
            return self._limits.is_satisfiable(invariant, encoding.well_typed, *fixed, z3.Or(steps))

        # Each equation is proved assuming the others, so dropping one puts the rest in doubt again.
        while True:
            rest = [eq for eq in fixed if not may_change(eq)]
            if len(rest) == len(fixed):
                return fixed
            fixed = rest


def _constants(system: TransitionSystem) -> dict[str, Term]:
    """Map the symbol that each constant cell would have as a variable to its value."""
    vector = state_vector(replace(system, constants={}))
    values: dict[str, Term] = {}
    for number, constant in system.constants.items():
        cell = system.cells[number]
        names = [symbol(str(term)) for term in vector.cell_terms[number]]
        values.update(zip(names, flatten(cell, literal(cell, constant)), strict=True))
    return values


def _canonical_name(step: str) -> str:
    """Strip the compiler-dependent parts of a step name: the message slot, and which rule hits the horizon."""
    if step.startswith(HORIZON.name):
        return HORIZON.name
    return re.sub(r" slot \d+$", "", step.replace("|", "/"))


@dataclass(frozen=True)
class StoredCertificate:
    """A parsed certificate.

    names: the symbols of the state variables.
    now, after: their Z3 constants, current and primed. The other fields are definitions over these.
    """

    names: list[str]
    now: list[Term]
    after: list[Term]
    initial: Term
    steps: dict[str, Term]
    good: Term
    invariant: Term


def read_certificate(text: str) -> StoredCertificate:
    """Parse a certificate, which must declare two states, define its predicates and check every obligation.

    Raise ``NotSmtLib`` or ``Z3Exception`` otherwise.
    """
    script = list(commands(text))
    declared = [part for name, part in script if name == "declare-const"]
    defined = {defined_name(part): part for name, part in script if name == "define-fun"}
    if len(declared) % 2 or [*defined][:1] + [*defined][-2:] != ["initial", "good", "invariant"]:
        raise NotSmtLib("it does not declare two states and define initial, good and invariant")

    size = len(declared) // 2
    steps = [*defined][1:-2]
    names = [tokenize(part)[2] for part in declared]

    # Other solvers may run the file as it is, so it must ask exactly what its definitions demand.
    queries = commands(ProofScript((), script_obligations(steps, names[:size], names[size:])).text())
    expected = ["(set-logic QF_BV)", *declared, *defined.values(), *(part for _, part in queries)]
    if len(script) != len(expected):
        raise NotSmtLib(f"it has {plural(len(script), 'command')}; its definitions demand {len(expected)}")
    for (_, part), expected_part in zip(script, expected, strict=True):
        if part != expected_part and _normalized_tokens(part) != _normalized_tokens(expected_part):
            raise NotSmtLib(f"it has {' '.join(part.split())[:80]} where its definitions demand something else")

    def parse_definition(name: str, count: int, *used: str) -> Term:
        """Return a definition applied to the first ``count`` constants."""
        head = [token for part in declared[:count] for token in ("(", *tokenize(part)[2:])]
        if tokenize(defined[name][: defined[name].find(" Bool\n")])[2:] != [symbol(name), "(", *head, ")"]:
            raise NotSmtLib(f"{name} is not defined of the variables that are declared")
        parts = [*declared[:count], *used, defined[name], f"(assert {application(name, names[:count])})"]
        return z3.And(_parse(parts))

    # Z3's parser returns only assertions. A trivial one for each name yields its constant.
    constants = [eq.arg(0) for eq in _parse([*declared, *(f"(assert (= {name} {name}))" for name in names)])]
    if [symbol(f"{constant}'") for constant in constants[:size]] != names[size:]:
        raise NotSmtLib("the state after a step has other variables than the state before")
    return StoredCertificate(
        names=names[:size],
        now=constants[:size],
        after=constants[size:],
        initial=parse_definition("initial", size),
        steps={name: parse_definition(name, 2 * size) for name in steps},
        good=parse_definition("good", size),
        invariant=parse_definition("invariant", size, defined["good"]),
    )


def _normalized_tokens(command: str) -> list[str]:
    """Tokenize a command, mapping bars in echoed step names to slashes as ``symbol`` does."""
    return [token.replace("|", "/").replace("\\", "/") if token[0] == '"' else token for token in tokenize(command)]


def _parse(parts: Sequence[str]) -> list[Term]:
    return list(z3.parse_smt2_string("\n".join(parts)))
