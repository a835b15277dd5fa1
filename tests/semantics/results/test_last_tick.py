"""Only actors and programs have a last tick, however a model words its bound."""

from pathlib import Path

import pytest

from conclave import check
from conclave.semantics.results.limits import LimitKind

pytestmark = pytest.mark.soundness

SOURCE = """
from conclave import *
class WarmUp(Model):
    now = Var(int)
    done = Var(bool)
    @rule
    def advance(self):
        when(not self.done)
        last_tick = self.now <= 6
        within({bound})
        self.now += 1
    @rule
    def finish(self):
        when(self.leads() and not self.done)
        self.done = True
    def leads(self):
        return self.now in (1, 3) or self.now >= 5
    @temporal
    def settles(self):
        return eventually_always(self.leads)
"""


@pytest.mark.parametrize("bound", ["self.now <= 6", "last_tick", "self.now < 7"])
def test_the_words_of_a_bound_change_no_verdict(bound: str, tmp_path: Path) -> None:
    (tmp_path / "warm_up.py").write_text(SOURCE.format(bound=bound))
    run = check(str(tmp_path / "warm_up.py"))
    assert run.holds
    assert [limit.kind for limit in run.verdict("settles").limits] == [LimitKind.WITHIN]
