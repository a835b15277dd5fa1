"""What is asked of any element of a queue or a bag is the same expression as if each were looked at by itself."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import ANY
from conclave.language.model import Model
from conclave.models.bully import Bully
from conclave.models.garcia_molina import GarciaMolina
from conclave.models.lamport import Lamport
from conclave.models.raft import Raft
from conclave.models.ring import Ring
from conclave.models.zookeeper import Zookeeper
from conclave.semantics.compiler import iteration
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.transitions.expr import Expr, Op, postorder
from conclave.semantics.transitions.system import TransitionSystem
from tests.generation.examples import map_examples
from tests.random_cases import cases, large
from tests.random_models import RandomModel, random_models

pytestmark = pytest.mark.soundness


class Numbers:
    """The same number for expressions that are built alike, whichever system they belong to."""

    def __init__(self) -> None:
        self.known: dict[Any, int] = {}

    def of(self, *roots: Expr) -> list[int]:
        found: dict[Expr, int] = {}
        for one in postorder(roots):
            args = tuple(found[arg] for arg in one.args)
            if one.op in (Op.EQ, Op.MUL):  # in either order
                args = tuple(sorted(args))
            found[one] = self.known.setdefault((one.op, one.kind, one.data, one.low, one.high, args), len(self.known))
        return [found[root] for root in roots]

    def all_in(self, system: TransitionSystem) -> list[Any]:
        """All that a system says."""
        steps = [
            (one.rule, one.label, one.arguments, list(one.updates), self.of(one.guard, one.error, one.sends))
            for one in system.instances
        ]
        updates = [self.of(*one.updates.values()) for one in system.instances]
        asked = [(one.name, len(one.checks), self.of(one.value, one.error)) for one in system.predicates]
        return [system.constants, steps, updates, asked]


def both(model: Model, monkeypatch: pytest.MonkeyPatch) -> tuple[list[Any], list[Any]]:
    properties = list(select_properties(model, ()).states) if type(model).__module__.startswith("conclave.") else None
    numbers = Numbers()
    with monkeypatch.context() as patched:
        patched.setattr(iteration, "MIN_GENERIC_SCAN", 1)
        at_once = numbers.all_in(compile_model(model, properties))
        patched.setattr(iteration, "MIN_GENERIC_SCAN", 1 << 30)
        return at_once, numbers.all_in(compile_model(model, properties))


@pytest.mark.parametrize(
    "model",
    [
        Bully(n=4, crashes=1),
        large(Bully(n=3, order=ANY, duplicates=1)),
        large(GarciaMolina(n=3, crashes=1, restarts=1)),
        Lamport(n=2),
        large(Raft(n=3, early_timeouts=1)),
        Ring(n=3, crashes=1, time_outs=True),
        large(Zookeeper(n=2, crashes=1)),
    ],
    ids=lambda model: type(model).__name__,
)
@pytest.mark.middle
def test_shipped_models(model: Model, monkeypatch: pytest.MonkeyPatch) -> None:
    at_once, one_by_one = both(model, monkeypatch)
    assert at_once == one_by_one


def test_random_models(monkeypatch: pytest.MonkeyPatch) -> None:
    def compare(random: RandomModel) -> None:
        at_once, one_by_one = both(random.model(), monkeypatch)
        assert at_once == one_by_one

    map_examples(compare, random_models(), seeds=range(cases(30)))
