"""A tile has only settings at which its proof stands."""

import pytest

from conclave import Election, Param, Var, find_settings, timeout, when

pytestmark = pytest.mark.soundness


class Watchdog(Election):
    """The assertion fails if patience <= work."""

    n = Param(1)
    work = Param(20)
    patience = Param(500)
    is_done = Var(bool)

    @timeout(after=work)
    def finish(self):
        when(not self.is_done)
        self.is_done = True

    @timeout(after=patience)
    def bark(self):
        when(not self.is_done)
        assert self.is_done

    def is_leader(self, i):
        return self.is_done


def test_a_model_error_stays_disabled():
    safe = find_settings(Watchdog, work=(10, 100), patience=(10, 1000))
    assert [safe.outcome_at(work=50, patience=patience).value for patience in (50, 51)] == ["model error", "holds"]
