"""What is noticed of a model before anything of it runs."""

from __future__ import annotations

from conclave import Map, Model, Param, Range, check, rule


class Room(Model):
    """Its author forgot to say what is to hold."""

    n = Param(2, "nodes")
    Node = Range(n)
    inside = Map(Node, bool)

    @rule(i=Node)
    def enter(self, i: int) -> None:
        self.inside[i] = self.may_enter(i)

    def may_enter(self, i: int) -> bool:
        return not self.inside[i]

    def one_at_a_time(self):  # type: ignore[no-untyped-def]
        return sum(self.inside[i] for i in self.Node) <= 1


def test_an_unchecked_predicate_is_reported() -> None:
    assert list(check(Room).left_out) == ["one at a time"]
    assert "@invariant" in check(Room).left_out["one at a time"]
    assert not check(Room, properties="no model error").left_out
