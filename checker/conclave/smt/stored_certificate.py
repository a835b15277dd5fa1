"""Parses the certificate of an inductive invariant, without reference to its model."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import z3

from conclave.smt.certificate import application, script_obligations
from conclave.smt.numbers import Term
from conclave.smt.script import ProofScript
from conclave.smt.smtlib import NotSmtLib, commands, defined_name, symbol, tokenize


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
    size, steps = len(declared) // 2, [*defined][1:-2]
    names = [tokenize(part)[2] for part in declared]
    queries = commands(ProofScript((), script_obligations(steps, names[:size], names[size:])).text())
    expected = ["(set-logic QF_BV)", *declared, *defined.values(), *(part for _, part in queries)]
    if len(script) != len(expected):
        raise NotSmtLib(f"it has {len(script)} commands; its definitions demand {len(expected)}")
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

    constants = [eq.arg(0) for eq in _parse([*declared, *(f"(assert (= {name} {name}))" for name in names)])]
    if [symbol(f"{constant}'") for constant in constants[:size]] != names[size:]:
        raise NotSmtLib("the state after a step has other variables than the state before")
    return StoredCertificate(
        names[:size],
        constants[:size],
        constants[size:],
        parse_definition("initial", size),
        {name: parse_definition(name, 2 * size) for name in steps},
        parse_definition("good", size),
        parse_definition("invariant", size, defined["good"]),
    )


def _normalized_tokens(command: str) -> list[str]:
    """Tokenize a command, mapping bars in echoed step names to slashes as ``symbol`` does."""
    return [token.replace("|", "/").replace("\\", "/") if token[0] == '"' else token for token in tokenize(command)]


def _parse(parts: Sequence[str]) -> list[Term]:
    return list(z3.parse_smt2_string("\n".join(parts)))
