"""Known bugs of Patroni's timing."""

from conclave import when
from conclave.models.patroni_timed import PatroniTimed, Phase


class WatchdogDisabledEarly(PatroniTimed):
    """The agent disables the watchdog while its database is still stopping, and may take writes.

    Nothing resets the host then, so the database may still be primary when the lock expires and a replica is promoted.
    Patroni did so before 4.1.4, once ``primary_stop_timeout`` had passed
    (https://github.com/patroni/patroni/pull/3661). Here that timeout is 0.
    """

    shows = "uniqueness"
    where = {"n": 2, "party_cuts": 1, "watchdog": "required", "demotion": 60, "overrun": 0}
    where |= {"loop_wait": 9, "retry_timeout": 9, "safety_margin": 6, "promotion": 3}  # few ticks, for every engine

    def reboot(self, i: int) -> None:
        when(self.phase[i] is not Phase.DEMOTING)
        super().reboot(i)
