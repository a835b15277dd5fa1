"""A random rule takes the same step from arbitrary states in all readings.

They are CPython with its own containers, the interpreter, machine code, Z3, JavaScript, and the formulas for every n.
More programs are looked at with ``CONCLAVE_PROGRAMS=5000 CONCLAVE_RANDOM_FROM=1000``.
"""

from __future__ import annotations

import os
import random
from collections import Counter
from contextlib import suppress

import pytest
from hypothesis import strategies as st

from conclave.base.errors import ModelMistake
from conclave.engines.every_n.invariants.goals import translate_predicate
from conclave.engines.every_n.translation.transitions import translate_rules
from conclave.engines.every_n.validation.compiled_instance import CompiledInstance, InstanceSize, with_size
from conclave.engines.every_n.validation.errors import Inconclusive
from conclave.engines.every_n.validation.formula_graph import FormulaGraph
from conclave.engines.every_n.validation.refinement import RefinementChecker
from conclave.language.diagnostics.warnings import warnings_of
from conclave.language.model import InitialKind, InitialValues
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.generation.examples import choices, map_examples
from tests.generation.node_programs import NodeProgram, as_state, in_python, node_programs
from tests.generation.source import Source
from tests.generation.typed_programs import typed_programs
from tests.random_cases import cases, middle
from tests.readings import differences
from tests.semantics.frontend import beside_python
from tests.semantics.frontend.programs import programs as everyday_programs

PROGRAMS = int(os.environ.get("CONCLAVE_PROGRAMS", cases(48)))
FIRST = int(os.environ.get("CONCLAVE_RANDOM_FROM", "0"))
STATES = 6
NODES = st.sampled_from([2, 3] * 13 + [1, 3, 3, 4, 4, 7, 9])


def compare_back_ends(program: NodeProgram, n: int, chance: random.Random) -> int:
    """Assert that all readings but the formulas agree; how many steps led to a state."""
    model = program.model_class(n=n)
    model.initial_values["net"] = InitialValues(InitialKind.ANYTHING, model.variables["net"])  # it is no constant
    system, interpreter, states, steps = compile_model(model, []), Interpreter(model), [], 0
    for _ in range(STATES):
        plain, node = program.any_state(n, chance), chance.randrange(n)
        states.append(state := as_state(plain))
        outcome = interpreter.perform(state, list(interpreter.steps(state))[node])
        is_full = outcome is not None and any(words in str(outcome.fault) for words in ("is outside", "is full"))
        if not is_full and not warnings_of(model):  # Python's containers have no bounds
            interpreted = "disabled" if outcome is None else outcome.state or "fault"
            assert interpreted == in_python(plain, node), f"node {node} in {state}"
            steps += isinstance(interpreted, tuple)
    assert not list(differences(system, states))
    return steps


def compare_formulas(program: NodeProgram, n: int, counts_messages: bool) -> str:
    """Assert that the formulas have all steps of the compiled rule, in all states; or say why that is not known."""
    rules = None
    try:
        rules = translate_rules(program.model_class(), counts_messages=counts_messages)
        instance = CompiledInstance(with_size(program.model_class(), InstanceSize(n)), rules, InstanceSize(n))
        refinement = RefinementChecker(instance, FormulaGraph(rules.vocabulary))
        with suppress(ModelMistake):
            refinement.check_predicate(translate_predicate(rules.vocabulary, program.model_class.claim))
        refinement.check_initial_states()
        refinement.check_rule(instance.model.rules[0])
    except ModelMistake as mistake:
        assert rules is None and "cannot be translated" in mistake.problem and mistake.position, mistake
        return "refused"
    except Inconclusive:
        return "no answer"
    return "validated"


def compare(program: NodeProgram, n: int, counts_messages: bool, seed: int) -> Counter[str]:
    """How much of a program was compared."""
    try:
        steps = compare_back_ends(program, n, random.Random(seed))
    except ModelMistake as mistake:
        assert mistake.position is not None
        return Counter({"not in the language": 1})
    return Counter({"steps": steps, compare_formulas(program, n, counts_messages): 1})


@pytest.mark.soundness
def test_all_readings_agree() -> None:
    seeds = range(FIRST, FIRST + PROGRAMS)
    total = sum(map_examples(compare, node_programs(), NODES, st.booleans(), choices(), seeds=seeds), Counter[str]())
    assert total["steps"] > 2 * PROGRAMS, total
    assert total["validated"] > PROGRAMS // 2, total


@pytest.mark.soundness
def test_formulas_agree_on_every_type() -> None:
    seeds = range(FIRST, FIRST + PROGRAMS // 2)
    results = Counter(map_examples(compare_formulas, typed_programs(), st.just(2), st.booleans(), seeds=seeds))
    assert results["validated"] >= 0.8 * results.total(), results


def compare_everyday_python(body: Source, seed: int) -> None:
    scope = beside_python.load(body.source)
    chance = random.Random(seed)
    states = [beside_python._as_state(beside_python._any_state(scope, chance)) for _ in range(STATES)]
    try:
        system = compile_model(scope["M"](), [])
    except ModelMistake as mistake:  # a few depend on the order of a set
        assert "sorted(" in mistake.remedy or "min(" in mistake.remedy, mistake
    else:
        assert not list(differences(system, states))
    with pytest.raises(ModelMistake, match="cannot be translated for every n"):
        translate_rules(scope["M"]())


@pytest.mark.parametrize("seeds", [range(FIRST, FIRST + 1), middle(range(FIRST + 1, FIRST + PROGRAMS // 4))], ids=str)
def test_back_ends_agree_on_the_python_that_formulas_lack(seeds: range) -> None:
    """tests/semantics/frontend/test_programs.py compares the same programs in CPython and the interpreter."""
    map_examples(compare_everyday_python, everyday_programs(), choices(), seeds=seeds)
