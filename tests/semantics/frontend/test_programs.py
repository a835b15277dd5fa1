"""Random programs do the same in CPython with its own containers, in the interpreter, and as compiled steps."""

from __future__ import annotations

from collections import Counter

import pytest

from conclave.base.errors import ModelMistake
from tests.generation.examples import choices, map_examples
from tests.generation.source import Source
from tests.random_cases import cases
from tests.semantics.frontend.beside_python import compare
from tests.semantics.frontend.programs import programs


def compare_program(body: Source, seed: int) -> Counter[str]:
    try:
        found = compare(body.source, states=10, seed=seed)
    except ModelMistake as mistake:
        assert "order" in mistake.problem, mistake
        return Counter()
    return Counter(accepted=int(not found.warnings), steps=found.steps)


@pytest.mark.soundness
def test_random_programs_do_what_they_do_in_python() -> None:
    seeds = range(cases(240))
    total = sum(map_examples(compare_program, programs(), choices(), seeds=seeds), Counter[str]())
    assert total["accepted"] > 0.8 * len(seeds) and total["steps"] > 5 * len(seeds), total
