"""A condition disables its step wherever it stands: behind assertions, ranges and the horizon."""

from __future__ import annotations

import pytest

from conclave import Counter, Fifo, Map, Model, Range, Var, invariant, rule, when, within
from conclave.errors import ModelMistake
from conclave.language.properties import invariants_of
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.semantics.compiler.comparing import difference

pytestmark = pytest.mark.soundness


def at_most(x: int, most: int) -> int:
    assert x <= most, "too large"
    return x


class Late(Model):
    """Each way passes something first, and asks afterwards."""

    x = Var(Range(4))
    y = Map(Range(2), Range(4))

    @rule(way=Range(9), a=Range(3))
    def go(self, way: int, a: int) -> None:
        if way == 0:
            assert self.x + a < 3
            when(self.x + a < 3)
            self.x += 1
        elif way == 1:
            self.x += a
            when(self.x < 4)
        elif way == 2:
            self.y[self.x % 2] = self.x + a
            self.x = at_most(self.x + 1, 3)
            when(self.y[0] < 3 and self.x < 5)
        elif way == 3:
            within(self.x < 2)
            self.x += a
            when(self.x != 2)
        elif way == 4:
            within(self.x < 2)
            self.x += 2 + a  # may leave its range where the model does not go anyway
            assert self.x < 4
            when(self.x != 4)
        elif way == 5:
            assert self.x < 3
            within(self.x < 1)
            self.y[0] = at_most(a, 1)
            when(a < 2 or self.x == 0)
        elif way == 6:
            self.y[1] = self.y[self.x + a] + 1  # no such key: no condition behind it helps
            when(False)
        elif way == 7:
            assert self.x < 3
            when(self.x == 1)
            assert False, "nobody gets here"  # noqa: B011
            when(False)
        else:
            self.x = at_most(self.x + 1, 2)
            self.y[0] = self.x + 2
            when(self.y[0] == self.x + a + 1)


class Numbers(Model):
    """Endless numbers that get too far ahead, and are asked for afterwards."""

    Term = Counter(spread=2)
    term = Map(Range(2), Term)
    sent = Fifo(Term, capacity=2)

    @rule(way=Range(5), i=Range(2))
    def go(self, way: int, i: int) -> None:
        before = self.term[i]
        self.term[i] = max(self.term[0], self.term[1]) + 1
        if way == 0:
            when(self.term[i] - self.term[1 - i] < 2)
        elif way == 1:
            self.term[i] += 2
            when(self.term[1 - i] - before > 1)
        elif way == 2:
            self.sent.append(self.term[i] + 1)
            when(len(self.sent) < 2)
        elif way == 3:
            when(self.term[1 - i] + 1 == self.term[i] and len(self.sent) > 0)
            self.term[i] = self.sent.popleft()
        else:
            assert self.term[i] - before < 3
            when(self.term[i] - before == 1)

    @invariant
    def close(self) -> bool:
        return self.term[0] <= self.term[1] + 2


@pytest.mark.parametrize("model", [Late, Numbers], ids=lambda model: model.__name__)
def test_compiled_as_interpreted(model: type[Model]) -> None:
    problem, figures = difference(model(), invariants_of(model()), most=200)
    assert not problem
    assert figures["steps"] > 30


def test_assertions_are_back_after_a_disabled_step() -> None:
    model = Late()
    assert [one for one in Interpreter(model).outcomes(model.dump()) if one.fault] != []
    with pytest.raises(AssertionError, match="too large"):
        at_most(2, 1)


def test_a_guard_on_a_truncated_counter_is_refused() -> None:
    class M(Model):
        Term = Counter(spread=1)
        term = Map(Range(2), Term)
        sent = Fifo(Term, capacity=2)

        @rule(i=Range(2))
        def go(self, i: int) -> None:
            self.term[i] += 1
            self.sent.append(self.term[i])
            when(self.sent[-1] == self.term[1 - i])

    with pytest.raises(ModelMistake, match="depends on an unbounded counter that was put"):
        difference(M(), [])


class Base(Model):
    Term = Counter(spread=1)
    term = Map(Range(2), Term)

    @rule(i=Range(2))
    def up(self, i: int) -> None:
        when(self.term[i] <= self.term[1 - i])
        self.term[i] += 1


def test_a_variant_redeclares_a_counter_for_all_its_variables() -> None:
    class Wide(Base):
        Term = Counter(spread=2)
        high = Var(Term)

    class Bounded(Base):
        Term = Range(3)

    wide, bounded = Wide(), Bounded()
    assert str(wide.variables["term"]) == "Map(Range(0, 2), Term)"
    assert wide.variables["term"].element_type == wide.variables["high"]  # type: ignore[attr-defined]
    assert str(bounded.variables["term"]) == "Map(Range(0, 2), Range(0, 3))"
    assert difference(wide, [], most=100)[1]["states"] == 7
    assert difference(bounded, [], most=100)[1]["faults"] == 2


def test_kinds_of_one_name_are_not_mixed() -> None:
    class Other(Model):
        Term = Counter(spread=2)

    class Both(Base):
        high = Var(Other.Term)

        @rule
        def mix(self) -> None:
            when(self.high < self.term[0])

    with pytest.raises(ModelMistake, match="compare two of Term"):
        difference(Both(), [])
