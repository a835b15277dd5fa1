"""Odd uses of Python's classes: how large each model is, and how far a violation, as Python's own rules have it.

The figures come from a search in plain Python that knows nothing of this project, or follow by hand.
"""

from __future__ import annotations

import pytest

from conclave import Crashes, Map, Model, Range, Var, invariant, rule, when
from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request


class Base(Model):
    x = Var(Range(40))

    def by(self) -> int:
        return 1

    @rule
    def go(self) -> None:
        when(self.x < 8)
        self.x += self.by()

    @invariant
    def low(self) -> bool:
        return self.x < 20


class Two(Base):
    def by(self) -> int:
        return 2


class Above(Base):
    def by(self) -> int:
        return super().by()

    def low(self) -> bool:
        return super().low() and self.x < 3


class TakenOver(Two, Above):
    """``super()`` goes on after the class in which the method was written: a step adds 1, not 2."""

    by = Above.by


class Renamed(Above):
    """By 10 + (2 + 1 - 1) under the new name: 12 at once, which is the end."""

    old = Above.by

    def by(self) -> int:
        return 10 + 2 * super().by() - self.old() + 1


class RuleTakenOver(Two, Above):
    """A rule under two names, one of them from the middle of the order."""

    def go(self) -> None:
        super().go()
        self.x += 2

    again = Base.go


class AliveTakenOver(Crashes):
    """Who is alive is asked by a method of another class: node 0 acts on when it is down."""

    done = Map(Crashes.Node, Range(3))

    @rule(i=Crashes.Node)
    def act(self, i: int) -> None:
        when(self.done[i] < 2)
        self.done[i] += 1


class FirstLives(AliveTakenOver):
    def is_alive(self, i: int) -> bool:
        return super().is_alive(i) or i == 0


class SecondDecides(AliveTakenOver):
    def is_alive(self, i: int) -> bool:
        return self.alive[1]


class Undying(SecondDecides, FirstLives):
    is_alive = FirstLives.is_alive


@pytest.mark.parametrize(
    ("model", "states", "transitions", "low"),
    [
        (TakenOver(), 9, 8, 3),
        (Renamed(), 2, 1, 1),
        (RuleTakenOver(), 6, 8, 1),
        (Undying(n=2, crashes=1), 27, 48, None),
    ],
    ids=lambda case: type(case).__name__ if isinstance(case, Model) else "",
)
def test_as_python_has_it(model: Model, states: int, transitions: int, low: int | None) -> None:
    run = run_engine(Request(model, memory=1 << 28, threads=1, options={"exhaustive": True}))
    assert run.figures is not None
    assert (run.figures.states, run.figures.transitions) == (states, transitions)
    assert [len(v.trace.steps) for v in run.verdicts if v.trace is not None] == ([] if low is None else [low])
