"""Random programs do the same in CPython with its own containers, in the interpreter, and as compiled steps."""

from __future__ import annotations

from conclave.base.errors import ModelMistake
from tests.random_cases import cases
from tests.semantics.frontend.beside_python import compare
from tests.semantics.frontend.programs import program


def test_random_programs_do_what_they_do_in_python() -> None:
    accepted = steps = 0
    for seed in range(total := cases(240)):
        try:
            found = compare(program(seed), states=10, seed=seed)
        except ModelMistake as mistake:
            assert "order" in mistake.problem, f"{mistake}\n{program(seed)}"
            continue
        accepted += not found.warnings
        steps += found.steps
    assert accepted > 0.8 * total and steps > 5 * total
