"""Scripts are read as they are written, and no assertion is read into another question or lost."""

from __future__ import annotations

from random import Random

import pytest
from hypothesis import given

from conclave.engines.smt.script import Obligation, ProofScript, echoed
from conclave.engines.smt.smtlib import NotSmtLib, commands
from tests.generation.drawing import seeded, strategy_of
from tests.random_cases import cases

PREAMBLE = ["(set-logic QF_BV)", "(declare-const |assert ;)| Bool)", "(define-fun p () Bool\ntrue)"]
PARTS = ["p", "|assert ;)|", "(not p)", "(and p ; (check-sat)\n p)", "p ; a comment\n"]


def random_script(rng: Random) -> ProofScript:
    names = ["".join(rng.choices('a "|;()', k=rng.randrange(6))) for _ in range(rng.randint(1, 4))]
    return ProofScript(PREAMBLE, [Obligation(name, tuple(rng.choices(PARTS, k=rng.randint(1, 3)))) for name in names])


@seeded(cases(200))
@given(strategy_of(random_script))
def test_a_script_is_read_as_it_is_written(script: ProofScript) -> None:
    expected = [Obligation(echoed(obligation.name), obligation.parts) for obligation in script.obligations]
    assert ProofScript.read(script.text(["; a header"])) == ProofScript(PREAMBLE, expected)


def spoiled_script(rng: Random) -> str:
    script = [command for _, command in commands(random_script(rng).text())]
    place = rng.choice([k for k, command in enumerate(script) if command == "(check-sat)"])
    script[place] = rng.choice(["", "(pop 1)(push 1)(check-sat)", "(reset-assertions)(check-sat)"])
    return "\n".join(script)


@seeded(cases(200))
@given(strategy_of(spoiled_script))
def test_an_assertion_without_check_sat_is_refused(text: str) -> None:
    with pytest.raises(NotSmtLib):
        ProofScript.read(text)
