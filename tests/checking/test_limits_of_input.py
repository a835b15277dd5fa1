"""What is too deep is refused in words, and what is late is not explained at length."""

import pytest

from conclave import Model, Range, Var, atom, check, implies, next_, rule, temporal
from conclave.base.deadline import Deadline
from conclave.base.errors import ModelMistake, UsageError
from conclave.checking import simplify_counterexample
from conclave.checking.engine import ask
from conclave.checking.suites.toml_values import read_toml
from conclave.models.bully import Bully
from conclave.runs.request import Request


def nested(operator, depth):
    class Nested(Model):
        x = Var(Range(4))

        @rule()
        def go(self):
            self.x = (self.x + 1) % 4

        def is_zero(self):
            return self.x == 0

        @temporal
        def deep(self):
            claim = atom(self.is_zero)
            for _ in range(depth):
                claim = operator(atom(self.is_zero), claim)
            return claim

    return Nested


@pytest.mark.parametrize("operator", [lambda p, q: next_(q), lambda p, q: q & p, lambda p, q: p | q, implies])
def test_deep_formulas_and_those_beyond_the_limit(operator):
    assert check(nested(operator, 400)).holds
    with pytest.raises(ModelMistake, match="nests more than 1000 operators"):
        check(nested(operator, 1001))


@pytest.mark.parametrize("text", ["x = " + "[" * 9000 + "]" * 9000, "x = " + "{a=" * 9000 + "1" + "}" * 9000], ids=len)
def test_deep_toml(text, tmp_path):
    (tmp_path / "deep.toml").write_text(text)
    with pytest.raises(UsageError, match="nested"):
        read_toml(tmp_path / "deep.toml")


def test_a_late_counterexample_is_kept_but_not_explained(monkeypatch):
    run = ask(Request(Bully(n=2, crashes=1, restarts=1), properties=["uniqueness"]))
    monkeypatch.setattr(simplify_counterexample, "_MOMENT", 0.0)
    early, late = (simplify_counterexample.retold(run, None, Deadline(one)).verdicts[-1] for one in (None, 0.0))
    assert early.why and not late.why
    assert len(late.trace) == len(early.trace)
