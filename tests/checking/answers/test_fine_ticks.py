"""A run that a search of single ticks has found is replayed in waits."""

from unittest.mock import patch

import pytest

from conclave import Election, Map, Param, timeout, when
from conclave.checking.run_engine import run_engine
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request

PATIENCE = 1501


class Impatient(Election):
    n = Param(2)
    rivals = Param(2)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=PATIENCE)
    def take_over(self, i):
        when(i < self.rivals and not self.leads[i])
        self.leads[i] = True

    @timeout(i=Election.Node, after=700)
    def refresh(self, i):
        when(self.leads[i])

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.parametrize(("name", "rivals"), [("uniqueness", 2), ("recovery", 2), ("recovery", 1)])
def test_the_interpreter_takes_fewer_steps_than_the_run_has_ticks(name: str, rivals: int) -> None:
    with patch.object(Interpreter, "perform", autospec=True, side_effect=Interpreter.perform) as perform:
        result = run_engine(Request(Impatient(rivals=rivals, resolution=1), properties=[name]))

    if rivals == 1:
        assert result.failover.time == PATIENCE
    else:
        assert result.verdict(name).trace.depth >= PATIENCE + rivals
    assert perform.call_count < PATIENCE
