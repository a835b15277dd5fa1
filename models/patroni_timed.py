"""Patroni's loop with its timeouts and its watchdog, in seconds.

Source: Patroni 4.1.4 with etcd (``ha.py``, ``__main__.py``, ``config.py``, ``dcs/``, ``watchdog/base.py``).
Patroni 5.0.0 adds ``primary_race_backoff``, which is off by default, and here.

Each member is an agent and a PostgreSQL database. The member that holds a lock in etcd is the primary, and a *watchdog*
resets its host unless the agent feeds it in time. The primary's agent begins a loop every ``loop_wait``, or at once if
the last loop took longer. It reads the cluster, renews the lock for ``ttl``, feeds the watchdog, and updates its member
key. The read and the renewal each keep trying for ``retry_timeout``. If one of them fails, the agent demotes its
database. With ``party_cuts=1``, a member loses etcd.

No setting bounds ``overrun``, by which a call of etcd outlasts its time. Patroni's client tests the deadline only
between passes over etcd's addresses, gives each address at least a second, and refreshes the list of members before,
between and after these passes. So ``overrun`` has no default, and a check with ``party_cuts`` or a watchdog asks for
it. With ``synchronous_mode``, a check also asks for ``sync_delay``. A proof is about the delays that you give.

Properties, and the assumptions they need:

* Two databases never accept writes at once. If the primary loses etcd and has no watchdog, that needs
  ``loop_wait + 2 * retry_timeout + 2 * overrun + demotion <= ttl``; without the delays, this is Patroni's rule. It also
  needs ``3 * retry_timeout + 4 * overrun + sync_delay + demotion <= ttl``, since a loop may outlast ``loop_wait``. If
  ``loop_wait <= retry_timeout / 3 + overrun + sync_delay``, the member key may need a renewal of its own, which adds
  two thirds of ``retry_timeout``. If the agent is killed, only a watchdog helps. A watchdog counts from its keepalive,
  which a slow etcd or a hang delays. Every setting gives two primaries if the delays are long enough.
* After the loss of a host, another member leads within ``ttl + 2 * (retry_timeout + overrun) + promotion`` and
  ``takeover_delay``. With ``primary_race_backoff``, a replica that finds the lock free waits for ``loop_wait``, or up
  to the backoff while it receives WAL, and then for its next loop. Count that wait in ``takeover_delay``.
"""

from enum import Enum
from typing import Any

from conclave import Bool, Election, Map, Optional, Param, Party, Var, fault, restart_timer, rule, timeout, when
from conclave.errors import UsageError
from conclave.language.unbounded_delay import UnboundedDelay, Unset

_LEAST = {"ttl": 20, "loop_wait": 1, "retry_timeout": 3}


class Watchdog(Enum):
    OFF = "off"
    AUTOMATIC = "automatic"
    REQUIRED = "required"


class Phase(Enum):
    """What the agent is doing. The database accepts writes in all phases but the first."""

    FOLLOWING = 0
    SLEEPING = 1
    READING = 2
    RENEWING = 3
    FEEDING = 4
    REPORTING = 5
    DEMOTING = 6
    KILLED = 7


class PatroniTimed(Election, survives="crashes=1"):
    """The primary renews a lock in etcd in every loop, and demotes its database if that fails.

    Leaves out: ``failsafe_mode``, ``primary_race_backoff``, the paused mode, replication lag, and stores other than
    etcd. A real replica also refrains from taking the lock if the old primary's agent tells it that its database still
    accepts writes. Here it never gets that answer, as if a member that loses etcd lost the other members, too. A crash
    is the loss of a host, and not of PostgreSQL alone, which Patroni restarts while it keeps the lock.
    """

    __assumes__ = {
        (
            "a cut-off primary cannot tell the others",
            "a member that loses etcd cannot tell the others that it is still primary",
        ): "acquire answer last_try",
        (
            "calls are at most {overrun} late",
            "a call of etcd outlasts its share of retry_timeout by at most {overrun}, and the keepalive follows a "
            "renewal within two thirds of retry_timeout and that overrun; Patroni does not bound it, and a "
            "silent etcd has given two primaries, even with the defaults",
        ): "",
        (
            "synchronous replication takes at most {sync_delay} of a loop",
            "a loop spends at most {sync_delay} on synchronous replication; with synchronous_mode, Patroni does not "
            "bound that",
        ): "",
        (
            "PostgreSQL stops within {demotion}",
            "PostgreSQL stops within {demotion} after a call has failed; Patroni does not bound that",
        ): "",
        (
            "takeovers are at most {takeover_delay} late",
            "a takeover needs two calls of etcd, promotion= and at most {takeover_delay} more; Patroni does not bound"
            " that",
        ): "",
        (
            "no primary_race_backoff",
            "primary_race_backoff of Patroni 5 is 0; any other value lets a replica wait for loop_wait or longer, even "
            "if the primary is down, so count that wait in takeover_delay=",
        ): "",
        (
            "wall clocks never jump",
            "wall clocks never jump; before 5.0, Patroni times its loop and its retries by the wall clock",
        ): "",
        (
            "only whole hosts crash",
            "a crash takes the whole host; if only PostgreSQL crashes, Patroni keeps the lock while it restarts it, "
            "and a failover can take primary_start_timeout (by default 300 s) and more",
        ): "",
        (
            "reboots are instant",
            "a host that its watchdog resets is back at once, so a real failover can take longer",
        ): "",
        (
            "promotions are never early or hung",
            "a takeover takes at least promotion=, and no agent hangs between taking the lock and promoting",
        ): "",
        (
            "no failsafe_mode or pause mode; timeouts are whole seconds",
            "failsafe_mode is off, the cluster is not paused, and the timeouts are whole seconds",
        ): "",
    }
    __unsafe_delays__ = ("overrun", "demotion")

    time_unit = "s"

    ttl = Param(30, "time after its last renewal at which the lock expires", least=1)
    loop_wait = Param(10, "time between the beginnings of two loops", least=1)
    retry_timeout = Param(10, "time that a call of etcd keeps trying", least=1)
    enforces_rule = Param(True, "whether Patroni changes timeouts that break its rule, as it does since 3.2")
    watchdog = Param(Watchdog.OFF, "the mode of the watchdog; without a device, automatic is the same as off")
    safety_margin = Param(
        5, "the watchdog expires after ttl - safety_margin; with -1, after ttl // 2", least=-1, time=True
    )
    demotion = Param(0, "longest time from the end of retry_timeout until the database takes no writes", least=0)
    promotion = Param(0.1, "shortest time from the expiry of the lock until a replica takes writes", least=0)
    kills = Param(0, "times in a run that the primary's agent is killed while its database goes on", least=0)
    overrun: Any = UnboundedDelay("longest time by which a call of etcd outlasts its share of retry_timeout")
    synchronous_mode = Param(False, "whether Patroni manages synchronous replication, which needs sync_delay")
    sync_delay: Any = UnboundedDelay("longest time that a loop spends on synchronous replication")
    takeover_delay = Param(
        0, "longest further time that a takeover needs, such as to replay the log", least=0, time=True
    )

    etcd = Party("etcd")
    lock = Var(Optional(Election.Node))

    phase = Map(Election.Node, Phase)
    is_loop_due = Map(Election.Node, Bool)
    has_late_call = Map(Election.Node, Bool)

    def check_parameters(self) -> None:
        """Refuse a setting that Patroni would not use as it is written, and say what Patroni does instead."""
        if self.enforces_rule and not self.follows_rule():
            adjusted = _adjusted(self.ttl, self.loop_wait, self.retry_timeout)
            raise UsageError(
                "Patroni requires loop_wait + 2 * retry_timeout <= ttl, ttl >= 20 and retry_timeout >= 3, and would "
                f"run with {adjusted}: check that setting, or add enforces_rule=false to check yours unchanged"
            )
        if self.watchdog is not Watchdog.OFF and self.watchdog_timeout() < self.loop_wait:
            effect = "promotes no replica" if self.watchdog is Watchdog.REQUIRED else "runs as with watchdog=off"
            raise UsageError(
                f"the watchdog would expire before loop_wait has passed, so Patroni {effect}: "
                "raise ttl, or lower loop_wait or safety_margin"
            )
        if isinstance(self.overrun, Unset) and (self.party_cuts or self.watchdog is not Watchdog.OFF):
            raise UsageError(
                "with party_cuts or a watchdog, the result depends on how long a call of etcd can outlast its share of "
                "retry_timeout, which no setting of Patroni bounds: add overrun=SECONDS, the longest that you assume"
            )
        if isinstance(self.sync_delay, Unset) and self.synchronous_mode:
            raise UsageError(
                "with synchronous_mode, a loop may write to etcd several times and wait for a standby, which no "
                "setting of Patroni bounds: add sync_delay=SECONDS, the longest time that you assume for that"
            )

    def follows_rule(self) -> bool:
        given = {"ttl": self.ttl, "loop_wait": self.loop_wait, "retry_timeout": self.retry_timeout}
        has_minimums = all(given[name] >= least for name, least in _LEAST.items())
        return has_minimums and self.loop_wait + 2 * self.retry_timeout <= self.ttl

    def watchdog_timeout(self) -> Any:
        return self.ttl // 2 if self.safety_margin == -1 else self.ttl - self.safety_margin

    def _longest_call(self) -> Any:
        return self.retry_timeout + self.overrun

    # A single request gets a third of retry_timeout, and a call that is retried gets all of it.
    def time_to_feed(self) -> Any:
        """Return the time from a renewal to the keepalive, without overrun: a late answer, and then the status."""
        return 2 * self.retry_timeout / 3

    def time_to_report(self) -> Any:
        """Return the time from the keepalive to the end of the loop, without overrun.

        Once loop_wait has passed since etcd's answer, the agent renews its lease before it writes the member key. If
        that succeeds, the lock is renewed too, so only a failure takes up the time of the lock.
        """
        may_renew = self.loop_wait <= self.retry_timeout / 3 + self.overrun + self.sync_delay
        return self.sync_delay + (self.retry_timeout if may_renew else self.retry_timeout / 3)

    def _time_of_call(self, i: int) -> Any:
        if self.phase[i] is Phase.FEEDING:
            return self.time_to_feed()
        return self.time_to_report() if self.phase[i] is Phase.REPORTING else self.retry_timeout

    def _longest_takeover(self) -> Any:
        return self.promotion + 2 * self._longest_call() + self.takeover_delay

    def _earliest_reboot(self) -> Any:
        """A watchdog that is off must not restrict safety_margin, so any valid duration does."""
        return self.ttl if self.watchdog is Watchdog.OFF else self.watchdog_timeout()

    def _latest_reboot(self, i: int) -> Any:
        """A new primary activates its watchdog only after further calls of etcd."""
        is_activating = self.watchdog is not Watchdog.OFF and self.phase[i] is Phase.FEEDING
        return self._earliest_reboot() + (self.overrun if is_activating else 0)

    @timeout(etcd=etcd, after=ttl)
    def expire(self, etcd: int) -> None:
        """The lock expires."""
        when(self.lock is not None)
        self.lock = None

    @timeout(i=Election.Node, after=lambda m, i: (m.promotion, m._longest_takeover()), may_hang=True)
    def acquire(self, i: int) -> None:
        """A replica finds the lock free or its own, writes it, and promotes its database."""
        when(self.phase[i] is Phase.FOLLOWING and self.reaches(i, self.etcd) and self.lock in (None, i))
        self.write_lock(i)

    @timeout(i=Election.Node, after=loop_wait)
    def loop_is_due(self, i: int) -> None:
        """The primary's last loop began loop_wait ago."""
        when(self.is_leader(i) and not self.is_loop_due[i])
        self.is_loop_due[i] = True

    @rule(i=Election.Node, prompt=True, may_hang=True)
    def begin_loop(self, i: int) -> None:
        """The agent begins to read the cluster."""
        when(self.phase[i] is Phase.SLEEPING and self.is_loop_due[i])
        self.is_loop_due[i] = False
        self._enter(i, Phase.READING)

    @rule(i=Election.Node, may_hang=True)
    def answer(self, i: int) -> None:
        """The read or the renewal reaches etcd."""
        when(self.is_calling(i) and self.reaches(i, self.etcd))
        self.end_call(i)

    @timeout(i=Election.Node, after=lambda m, i: (m.retry_timeout, m._longest_call()), may_hang=True)
    def last_try(self, i: int) -> None:
        """The read or the renewal reaches etcd at the last moment, or fails."""
        when(self.is_calling(i))
        self.end_call(i)

    def is_calling(self, i: int) -> bool:
        return self.phase[i] in (Phase.READING, Phase.RENEWING)

    def end_call(self, i: int) -> None:
        if not self.reaches(i, self.etcd) or self.lock not in (None, i):
            self._enter(i, Phase.DEMOTING)
        elif self.phase[i] is Phase.READING:
            self._enter(i, Phase.RENEWING)
            restart_timer(self.last_try, i)
        else:
            self.write_lock(i)

    def write_lock(self, i: int) -> None:
        self.lock = i
        restart_timer(self.expire, self.etcd)
        self._enter(i, Phase.FEEDING)

    @timeout(i=Election.Node, after=lambda m, i: (0, m.time_to_feed() + m.overrun), may_hang=True)
    def feed_watchdog(self, i: int) -> None:
        """The agent has written its status to etcd, and feeds the watchdog."""
        when(self.phase[i] is Phase.FEEDING)
        restart_timer(self.reboot, i)
        self._enter(i, Phase.REPORTING)

    @timeout(i=Election.Node, after=lambda m, i: (0, m.time_to_report() + m.overrun), may_hang=True)
    def end_loop(self, i: int) -> None:
        """The agent has updated its member key, or has failed to."""
        when(self.phase[i] is Phase.REPORTING)
        self._enter(i, Phase.SLEEPING)

    @timeout(i=Election.Node, after=lambda m, i: m._time_of_call(i), may_hang=True)
    def call_is_late(self, i: int) -> None:
        """A call of etcd has used up its share of retry_timeout, and the overrun begins."""
        is_waiting = self.is_calling(i) or self.phase[i] in (Phase.FEEDING, Phase.REPORTING)
        when(is_waiting and not self.has_late_call[i])
        self.has_late_call[i] = True

    def _enter(self, i: int, phase: Phase) -> None:
        self.phase[i] = phase
        self.has_late_call[i] = False
        restart_timer(self.call_is_late, i)

    @timeout(i=Election.Node, after=(0, demotion))
    def demote(self, i: int) -> None:
        """The database stops taking writes, and the agent disables the watchdog."""
        when(self.phase[i] is Phase.DEMOTING)
        self.forget(i)

    @timeout(i=Election.Node, after=lambda m, i: (m._earliest_reboot(), m._latest_reboot(i)))
    def reboot(self, i: int) -> None:
        """The watchdog resets the host, which comes back as a replica."""
        when(self.watchdog is not Watchdog.OFF and self.is_leader(i))
        self.forget(i)

    @fault(i=Election.Node)
    def kill(self, i: int) -> None:
        """The primary's agent is killed, while its database goes on."""
        when(self.is_leader(i) and self.phase[i] is not Phase.KILLED)
        self._enter(i, Phase.KILLED)

    def forget(self, i: int) -> None:
        """Reset the member: its database comes back as a replica."""
        self._enter(i, Phase.FOLLOWING)
        self.is_loop_due[i] = False

    def is_leader(self, i: int) -> bool:
        return self.phase[i] is not Phase.FOLLOWING


def _adjusted(ttl: int, loop_wait: int, retry_timeout: int) -> str:
    """Return the setting that Patroni uses: it shortens ``loop_wait`` first, and ``retry_timeout`` only if it must."""
    ttl = max(ttl, _LEAST["ttl"])
    shortest_loop = _LEAST["loop_wait"]
    retry = max(retry_timeout, _LEAST["retry_timeout"])
    if shortest_loop + 2 * retry > ttl:
        return f"ttl={ttl} loop_wait={shortest_loop} retry_timeout={(ttl - shortest_loop) // 2}"
    return f"ttl={ttl} loop_wait={min(loop_wait, ttl - 2 * retry)} retry_timeout={retry}"
