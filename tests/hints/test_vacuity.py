"""Invariants about what never happens."""

from __future__ import annotations

import pytest

from conclave import Bool, Map, Model, Range, Var, check, invariant, rule, when

pytestmark = pytest.mark.quick


class Door(Model):
    """The door is opened once. Nobody locks it."""

    Node = Range(2)
    is_open = Var(Bool)
    is_locked = Var(Bool)
    inside = Map(Node, Bool)

    @rule
    def open_it(self) -> None:
        when(not self.is_open)
        self.is_open = True

    @invariant
    def a_locked_door_is_shut(self) -> bool:
        """Says nothing."""
        return not self.is_locked or not self.is_open

    @invariant
    def whoever_is_inside_has_an_open_door(self) -> bool:
        return all(self.is_open for i in self.Node if self.inside[i])

    @invariant
    def an_open_door_is_not_locked(self) -> bool:
        return not self.is_open or not self.is_locked

    @invariant
    def nobody_is_inside(self) -> bool:
        return all(not self.inside[i] for i in self.Node)


def test_a_vacuous_invariant_is_named() -> None:
    assert [note for note in check(Door).notes if "vacuously" in note] == [
        "a locked door is shut holds vacuously: no state is reachable with self.is_locked",
        "whoever is inside has an open door holds vacuously: no state is reachable with self.inside[i] for some i in "
        "self.Node",
    ]
