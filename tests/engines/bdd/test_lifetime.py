"""Diagrams take tens of megabytes that Python's collector does not see, so they must not wait for it."""

import gc
import weakref

import pytest

from conclave.engines.bdd.prover import BddProver, Proved
from conclave.engines.bdd.subject import proof_subject
from conclave.models.bully import Bully
from conclave.semantics.requests.property_selection import select_properties


@pytest.mark.quick
def test_diagrams_are_freed_with_their_prover() -> None:
    model = Bully(n=2)
    subject = proof_subject(model, select_properties(model, ["uniqueness"]).states, {}, True, None)
    gc.disable()
    try:
        prover = BddProver([subject], ["uniqueness"], 1 << 28, lambda *_: None)
        found = next(prover.findings())
        assert isinstance(found, Proved)
        diagrams = weakref.ref(prover.attempt_of(found).search.diagrams)
        del prover
        assert diagrams() is None
    finally:
        gc.enable()
