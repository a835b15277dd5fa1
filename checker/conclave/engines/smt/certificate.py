"""Writes certificates: an inductive invariant and its proof obligations, as an SMT-LIB 2 script.

The script defines the initial states, the property, each rule instance and the invariant, then checks the negation of
each obligation. Any solver must answer ``unsat`` throughout. ``certificate_check.py`` additionally verifies that the
definitions match the model.

The obligations are formulas that must be unsatisfiable:
- Initiation: an initial state violates the invariant.
- Consecution, for each rule instance: a step leads from the invariant to a state outside it.
- Safety: a state of the invariant violates the property or has a model error.

The invariant always includes type correctness and the goal itself, besides the lemmas.
"""

import shlex
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import z3

from conclave.base.deadline import GaveUp
from conclave.base.errors import UsageError
from conclave.base.version import VERSION
from conclave.engines.smt.encoding import EncodedInstance, Encoding
from conclave.engines.smt.goal import SafetyGoal
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Term
from conclave.engines.smt.script import Obligation, ProofScript
from conclave.engines.smt.smtlib import sort_of, symbol
from conclave.engines.smt.state_conditions import well_typed
from conclave.engines.smt.variables import StateVector

TITLE = "; Conclave certificate, form 1: an inductive invariant"


@dataclass(frozen=True)
class CertificateSubject:
    """The subject of a certificate: a model's name or path, its ``name=value`` parameters, and a property."""

    model: str
    parameters: tuple[str, ...]
    property: str


def certificate(goal: SafetyGoal, lemmas: Sequence[Term], origin: CertificateSubject) -> str:
    return invariant_script(goal, lemmas).text(header(TITLE, origin))


def invariant_script(goal: SafetyGoal, lemmas: Sequence[Term]) -> ProofScript:
    """Build the script that shows that the goal and the lemmas together are an inductive invariant."""
    encoding = goal.encoding
    now = encoding.now
    after = encoding.vector("'")
    steps = step_names(encoding)
    return ProofScript([*_preamble(goal, lemmas, now, after)], script_obligations(steps, symbols(now), symbols(after)))


def _preamble(goal: SafetyGoal, lemmas: Sequence[Term], now: StateVector, after: StateVector) -> Iterator[str]:
    encoding = goal.encoding
    yield "; Numbers are held as their distance from the least value of their type."
    yield "(set-logic QF_BV)"

    for vector, caption in ((now, "a state"), (after, "the state after a step")):
        yield f"\n; {caption}"
        for term in vector.terms:
            yield f"(declare-const {symbol(str(term))} {sort_of(term)})"

    yield "\n; what the model says"
    yield from definition("initial", [now], [encoding.initial])
    for instance in encoding.instances:
        yield from definition(instance_name(encoding, instance), [now, after], [encoding.relation(instance, after)])

    yield "\n; the property where it is asked, and no step is a fault of the model"
    yield from definition("good", [now], [z3.simplify(z3.Not(goal.bad))])

    yield "\n; type-correct states, the property, and what else holds in all reachable states"
    parts = [*well_typed(now), application("good", symbols(now)), *lemmas]
    yield from definition("invariant", [now], parts)
    yield "\n; what is to be shown: unsat throughout"


def script_obligations(steps: Sequence[str], now: Sequence[str], after: Sequence[str]) -> list[Obligation]:
    """Return initiation, consecution and safety, given the step names and the symbols of two states."""
    before = application("invariant", now)
    broken = f"(not {application('invariant', after)})"
    return [
        Obligation("initiation", (application("initial", now), f"(not {before})")),
        *(Obligation(f"consecution of {name}", (before, application(name, [*now, *after]), broken)) for name in steps),
        Obligation("safety", (before, f"(not {application('good', now)})")),
    ]


def header(title: str, origin: CertificateSubject) -> list[str]:
    """Return the comment lines with which a certificate starts."""
    fields = {"model": origin.model, "parameters": shlex.join(origin.parameters), "property": origin.property}
    fields["version"] = VERSION  # last, since older certificates lack it and ``parse_subject`` reads by position
    return [title, *(f"; {name}: {value}" for name, value in fields.items())]


def definition(name: str, vectors: Sequence[StateVector], parts: Sequence[Term | str]) -> Iterator[str]:
    """Yield a ``define-fun`` of the conjunction of ``parts`` over the constants of ``vectors``."""
    arguments = [f"({symbol(str(term))} {sort_of(term)})" for vector in vectors for term in vector.terms]
    yield f"(define-fun {symbol(name)} ({' '.join(arguments)}) Bool"
    yield "  (and true"
    for part in parts:
        text = part if isinstance(part, str) else part.sexpr()
        yield "    " + text.replace("\n", "\n    ")
    yield "  ))"


def application(name: str, arguments: Sequence[str]) -> str:
    """Format the application of a defined function to symbols."""
    return f"({symbol(name)} {' '.join(arguments)})" if arguments else symbol(name)


def symbols(vector: StateVector) -> list[str]:
    return [symbol(str(term)) for term in vector.terms]


def parse_subject(text: str, title: str = TITLE) -> CertificateSubject:
    """Parse the header of a certificate. Raise ``UsageError`` if it is malformed."""
    lines = text.splitlines()
    if not lines or lines[0] != title:
        raise UsageError("this is no certificate of Conclave: its first line is not that of one")

    pairs = (line.removeprefix("; ").partition(":") for line in lines[1:4])
    fields = {name: value.strip() for name, colon, value in pairs if colon}
    if fields.keys() != {"model", "parameters", "property"}:
        raise UsageError("this certificate does not say what it is about: model, parameters and property are missing")

    try:
        return CertificateSubject(fields["model"], tuple(shlex.split(fields["parameters"])), fields["property"])
    except ValueError as error:
        raise UsageError(f"the parameters in this certificate cannot be read: {error}") from None


def step_names(encoding: Encoding) -> list[str]:
    """Return the names of all instances."""
    return [instance_name(encoding, instance) for instance in encoding.instances]


def instance_name(encoding: Encoding, instance: EncodedInstance) -> str:
    """Return a name such as ``stand(i=0)``, plus the slot for a delivery from an unordered link."""
    step = instance.instance
    name = f"{encoding.system.rules[step.rule].name}({', '.join(str(argument) for argument in step.arguments)})"

    same_rule = (i for i in encoding.instances if i.instance.rule == step.rule)
    slots = [i for i in same_rule if i.instance.arguments == step.arguments]
    if len(slots) == 1:
        return name
    position = next(k for k, slot in enumerate(slots) if slot is instance)
    return f"{name} slot {position}"


def full_invariant(goal: SafetyGoal, lemmas: Sequence[Term]) -> Term:
    """Return the conjunction of type correctness, the goal and the lemmas."""
    return z3.And(goal.encoding.well_typed, z3.Not(goal.bad), *lemmas)


def obligations(goal: SafetyGoal, invariant: Term) -> list[tuple[str, Term]]:
    """Return the name and the formula of each obligation of an invariant over ``now``, in a fixed order."""
    encoding = goal.encoding
    after = goal.encoding.vector("'")
    primed = encoding.at(invariant, after)

    result = [("initiation", z3.And(encoding.initial, z3.Not(invariant)))]
    for instance in encoding.instances:
        escapes = z3.And(invariant, encoding.relation(instance, after), z3.Not(primed))
        result.append((f"consecution of {instance_name(encoding, instance)}", escapes))
    return [*result, ("safety", z3.And(invariant, goal.bad))]


def first_unmet(goal: SafetyGoal, invariant: Term, limits: Limits) -> str | None:
    """Return the name of the first obligation that fails, or None. Each gets a fresh solver. May raise ``GaveUp``."""
    return next((name for name, formula in obligations(goal, invariant) if limits.is_satisfiable(formula)), None)


def verify_inductive(goal: SafetyGoal, parts: Sequence[Term], limits: Limits) -> None:
    """Raise ``GaveUp`` unless fresh solvers confirm the invariant that ``parts`` strengthen."""
    if unmet := first_unmet(goal, full_invariant(goal, parts), limits):
        raise GaveUp(f"a second look refutes the invariant that was found: {unmet}")
