"""States are renamed as they are by hand, and what they refute is no symmetry."""

from __future__ import annotations

from conclave.engines.search.exploration import explore
from conclave.engines.search.symmetry.proof import SampledStates, SymmetryProver
from conclave.engines.search.symmetry.renaming import Renaming
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.transitions.expr import Terms
from tests.engines.search.symmetry.alike_models import alike_model, renamed
from tests.engines.search.symmetry.test_proof import EXCHANGE, TURN, first_states
from tests.random_cases import cases


def test_plain_states_are_renamed() -> None:
    for seed in range(cases(40)):
        made, source, _ = alike_model(seed, False)
        model = made()
        for to in (EXCHANGE, TURN):
            renaming = Renaming(Terms(), made.Node, to)  # type: ignore[attr-defined]
            declared = model.declared_variables
            for state in first_states(Interpreter(model)):
                values = zip(model.variables.items(), state, strict=True)
                found = tuple(renaming.value(declared[name], of, value) for (name, of), value in values)
                assert found == renamed(model, state, to), f"seed {seed}, {to}\n{source}"


def test_no_symmetry_is_wrongly_refuted() -> None:
    refuted = 0
    for seed in range(cases(40)):
        made, source, properties = alike_model(seed, seed % 2 == 0)
        found = explore(Request(made(), "model", (), 12 << 20, threads=1), properties)
        node = made.Node  # type: ignore[attr-defined]
        assert found.search.unreduced is not None
        samples = SampledStates(found.native, node, found.search.unreduced)
        prover = SymmetryProver(compile_model(made(), properties), node)
        for to in (EXCHANGE, TURN):
            if samples.refutes(to):
                assert not prover.is_symmetry(to), f"seed {seed}, {to}\n{source}"
                refuted += 1
    assert refuted > 2


def test_no_proof_is_attempted_if_identities_differ() -> None:
    found = explore(Request(ChangRoberts(n=4, identities=(2, 4, 1, 3)), "model", (), 12 << 20, threads=1))
    assert found.search.unreduced is not None
    samples = SampledStates(found.native, ChangRoberts.Node, found.search.unreduced)
    assert samples.refutes((1, 0, 2, 3))
    assert samples.refutes((1, 2, 3, 0))
