"""The certificate of an inductive invariant as a file has it, read without its model."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import z3

from conclave.smt.certificate import applied, questions_about
from conclave.smt.numbers import Term
from conclave.smt.script import ProofScript
from conclave.smt.smtlib import NotSmtLib, commands, defined_name, symbol, words


@dataclass(frozen=True)
class StoredCertificate:
    """names: the symbols of a state. now, after: their constants. All else: the definitions, as terms over these."""

    names: list[str]
    now: list[Term]
    after: list[Term]
    initial: Term
    steps: dict[str, Term]
    good: Term
    invariant: Term


def read_certificate(text: str) -> StoredCertificate:
    """Raises ``NotSmtLib`` or ``Z3Exception`` unless a text declares two states, defines, and asks all obligations."""
    script = list(commands(text))
    declared = [part for name, part in script if name == "declare-const"]
    defined = {defined_name(part): part for name, part in script if name == "define-fun"}
    if len(declared) % 2 or [*defined][:1] + [*defined][-2:] != ["initial", "good", "invariant"]:
        raise NotSmtLib("it does not declare two states and define initial, good and invariant")
    size, steps = len(declared) // 2, [*defined][1:-2]
    names = [words(part)[2] for part in declared]
    asked = commands(ProofScript((), questions_about(steps, names[:size], names[size:])).text())
    demanded = ["(set-logic QF_BV)", *declared, *defined.values(), *(part for _, part in asked)]
    if len(script) != len(demanded):
        raise NotSmtLib(f"it has {len(script)} commands; its definitions demand {len(demanded)}")
    for (_, part), other in zip(script, demanded, strict=True):
        if part != other and _without_bars(part) != _without_bars(other):
            raise NotSmtLib(f"it has {' '.join(part.split())[:80]} where its definitions demand something else")

    def meaning(name: str, count: int, *used: str) -> Term:
        """A definition over the first so many constants."""
        head = [word for part in declared[:count] for word in ("(", *words(part)[2:])]
        if words(defined[name][: defined[name].find(" Bool\n")])[2:] != [symbol(name), "(", *head, ")"]:
            raise NotSmtLib(f"{name} is not defined of the variables that are declared")
        parts = [*declared[:count], *used, defined[name], f"(assert {applied(name, names[:count])})"]
        return z3.And(_parsed(parts))

    constants = [one.arg(0) for one in _parsed([*declared, *(f"(assert (= {name} {name}))" for name in names)])]
    if [symbol(f"{one}'") for one in constants[:size]] != names[size:]:
        raise NotSmtLib("the state after a step has other variables than the state before")
    return StoredCertificate(
        names[:size],
        constants[:size],
        constants[size:],
        meaning("initial", size),
        {name: meaning(name, 2 * size) for name in steps},
        meaning("good", size),
        meaning("invariant", size, defined["good"]),
    )


def _without_bars(command: str) -> list[str]:
    """The words of a command; a bar in the name of a step is a slash in its symbol, and stays in what is echoed."""
    return [word.replace("|", "/").replace("\\", "/") if word[0] == '"' else word for word in words(command)]


def _parsed(parts: Sequence[str]) -> list[Term]:
    return list(z3.parse_smt2_string("\n".join(parts)))
