"""All engines by name; whatever stops one, the answer is unknown and says why."""

from __future__ import annotations

import pytest
import z3

from conclave.base.deadline import Interrupted
from conclave.base.errors import UsageError
from conclave.engines.smt.bmc import BoundedSearch
from conclave.engines.smt.effort import METHODS, Effort
from conclave.engines.smt.symbolic_engines import SymbolicEngines
from conclave.language.properties import Scope
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.results.verdict import Outcome
from tests.engines.smt.mutants import PROPERTIES, Forwarding
from tests.engines.smt.sample_models import Token

TOKEN = SymbolicEngines(compile_model(Token()))
LONG = compile_model(ChangRoberts(n=3, crashes=1), [PROPERTIES["one leader"]])


@pytest.mark.quick
@pytest.mark.parametrize("name", METHODS)
def test_every_engine_proves_and_refutes(name: str) -> None:
    found = TOKEN.check(TOKEN.system.predicates[0], Scope.ALWAYS, name)
    assert found.outcome is Outcome.HOLDS, found
    wrong = SymbolicEngines(compile_model(Forwarding(n=3, identities=(3, 1, 2)), [PROPERTIES["one leader"]]))
    found = wrong.check(wrong.system.predicates[0], Scope.ALWAYS, name)
    assert found.outcome is Outcome.VIOLATED and found.initial is not None


@pytest.mark.parametrize("name", METHODS)
@pytest.mark.parametrize(
    ("effort", "reason"), [(Effort(seconds=0.001), "out of time"), (Effort(memory=1), "out of memory")]
)
def test_limits(name: str, effort: Effort, reason: str) -> None:
    engines = SymbolicEngines(LONG)
    found = engines.check(LONG.predicates[0], Scope.ALWAYS, name, effort)
    assert found.outcome is Outcome.UNKNOWN and not found.interrupted
    assert reason in found.reason
    if effort.seconds:
        assert engines.check(LONG.predicates[0], Scope.ALWAYS, name).outcome is Outcome.HOLDS, "without the limit"


@pytest.mark.parametrize(
    ("problem", "reason", "interrupted"),
    [
        (KeyboardInterrupt(), "interrupted", True),
        (Interrupted("interrupted after 3 s"), "interrupted", True),
        (MemoryError(), "out of memory", False),
        (z3.Z3Exception("out of memory"), "out of memory: Z3 needs more than", False),
        (z3.Z3Exception("something else"), "Z3 gave up: something else", False),
    ],
)
def test_an_interruption_gives_unknown(
    problem: BaseException, reason: str, interrupted: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    def stop(*_: object) -> None:
        raise problem

    monkeypatch.setattr(BoundedSearch, "search", stop)
    found = TOKEN.check(TOKEN.system.predicates[0], Scope.ALWAYS, "bmc")
    assert found.outcome is Outcome.UNKNOWN
    assert found.reason.startswith(reason) and found.interrupted == interrupted


def test_a_defect_is_not_hidden(monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: object) -> None:
        raise AssertionError("a defect")

    monkeypatch.setattr(BoundedSearch, "search", fail)
    with pytest.raises(AssertionError, match="a defect"):
        TOKEN.check(TOKEN.system.predicates[0], Scope.ALWAYS, "bmc")


def test_no_such_engine() -> None:
    with pytest.raises(UsageError, match="no engine magic; there are bmc, induction, pdr"):
        TOKEN.check(TOKEN.system.predicates[0], Scope.ALWAYS, "magic")


def test_lemmas_are_an_invariant_and_rounds_are_not() -> None:
    ring = SymbolicEngines(compile_model(ChangRoberts(n=2), [PROPERTIES["one leader"]]))
    predicate = ring.system.predicates[0]
    assert ring.check(predicate, Scope.ALWAYS, "induction").invariant is not None
    plain = ring.check(predicate, Scope.ALWAYS, "induction", Effort(use_lemmas=False))
    assert plain.outcome is Outcome.HOLDS and plain.invariant is None
