"""The note on a timeout whose timer runs, but never long enough."""

import pytest

from conclave import Election, Param, Var, check, restart_timer, rule, timeout, when


class Watchdog(Election):
    n = Param(1)
    period = Param(2)
    patience = Param(5)
    stops = Param(False)

    is_armed = Var(bool, initial=True)

    @timeout(i=Election.Node, after=period)
    def feed(self, i):
        if self.stops:
            self.is_armed = not self.is_armed
        else:
            restart_timer(self.bite, i)

    @timeout(i=Election.Node, after=patience)
    def bite(self, i):
        when(self.is_armed)

    @rule(i=Election.Node)
    def idle(self, i):
        when(self.is_armed and not self.is_armed)

    def is_leader(self, i):
        return True


@pytest.mark.parametrize("stops", [False, True])
@pytest.mark.parametrize(("period", "patience", "has_zones"), [(2, 5, False), (1000, 3611, True)])
def test_a_timeout_that_is_restarted_or_stopped_is_not_called_disabled(stops, period, patience, has_zones):
    result = check(Watchdog(stops=stops, period=period, patience=patience), properties=["uniqueness"])
    assert result.figures.has_zones == has_zones
    assert "timeouts that never expired, and so were not checked: bite" in result.notes
    assert "rules that were never enabled, and so not checked: idle" in result.notes
