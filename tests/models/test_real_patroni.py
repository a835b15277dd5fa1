"""Patroni's own client of etcd takes no longer than ``patroni-timed`` allows.

Each case runs a primary's loop and the beginning of the next, with the calls of ``ha.py`` in its order, while mock
members fail. Its overrun is the most by which one call outlasts its share. The model gets that overrun, and has to
cover all that was measured. A slow machine lengthens the overrun, too, and so does not fail a case.
"""

from __future__ import annotations

import logging
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from fractions import Fraction
from itertools import pairwise, product
from math import ceil, floor
from multiprocessing import get_context
from time import monotonic, sleep
from typing import Any, NamedTuple

import pytest

from conclave.base.errors import UsageError
from conclave.models.patroni_timed import PatroniTimed
from tests.models.mock_etcd import PRIMARY, SCOPE, MockEtcd, Reaction
from tests.models.verdicts import length_of_refutation

pytest.importorskip("patroni.dcs.etcd3", reason="needs Patroni: pip install 'patroni[etcd3]==4.1.4'")
pytestmark = pytest.mark.full

FAILURES: dict[str, Callable[[int, str, float], Reaction]] = {
    "slow": lambda member, call, slow: slow,
    "silent": lambda member, call, slow: "silent",
    "first silent": lambda member, call, slow: slow if member else "silent",
    "refusing": lambda member, call, slow: "refusing",
    "failing": lambda member, call, slow: "failing",
    "no renewals": lambda member, call, slow: {"keepalive": "silent", "range": slow}.get(call, 0),
}
"""What a member does with a call. ``slow`` is a delay within the time of one request."""


class Case(NamedTuple):
    loop_wait: int
    retry_timeout: int
    members: int
    synchronous_mode: bool
    failure: str
    fails_from: str


STAGGER_SECONDS = 0.4
"""If all clients started at once, their first renewals might time out."""

SETTINGS = ((1, 6), (5, 6), (10, 4))
CASES = [
    Case(*setting, *rest)
    for setting, *rest in product(SETTINGS, (1, 3), (False, True), FAILURES, ("status", "member key"))
]


@dataclass
class Delays:
    """Seconds.

    to_feed: from the renewal, as etcd sees it, to the watchdog's keepalive.
    to_report: from the keepalive, or from a later renewal, to the end of the loop.
    unrenewed: the longest time from a renewal until the next one, or until the agent knows that it has to demote.
    """

    overrun: float
    sync_delay: float
    to_feed: float
    to_report: float
    unrenewed: float


def timed(call: Callable[[], object]) -> float:
    start = monotonic()
    call()
    return monotonic() - start


def measure(case: Case) -> Delays:
    from patroni.dcs.etcd3 import Etcd3
    from patroni.exceptions import DCSError
    from patroni.postgresql.mpp import get_mpp

    retry = case.retry_timeout
    slow = retry / 4
    etcd = MockEtcd(case.members)
    settings = {"ttl": 30, "loop_wait": case.loop_wait, "retry_timeout": retry}
    dcs = Etcd3({"name": PRIMARY, "scope": SCOPE, "hosts": etcd.hosts, **settings}, get_mpp({}))

    def fail(member: int, call: str) -> Reaction:
        return FAILURES[case.failure](member, call, slow)

    def has_status() -> bool:
        return "put" in etcd.calls

    cluster = dcs.get_cluster()
    began = monotonic()
    etcd.react = lambda member, call: fail(member, call) if case.fails_from == "status" and has_status() else slow
    assert dcs.update_leader(cluster, 1)
    renewed, fed = etcd.renewals[-1], monotonic()
    excess = [fed - (renewed + slow) - retry / 3]

    etcd.react = fail
    sync_delay = timed(lambda: dcs.write_sync_state(PRIMARY, ["standby"], 0)) if case.synchronous_mode else 0
    etcd.calls.clear()
    member_key = timed(lambda: dcs.touch_member({"role": "primary"}))
    ended = monotonic()
    to_report = ended - max(fed, etcd.renewals[-1])
    share = retry if "keepalive" in etcd.calls else retry / 3
    excess.append(min(member_key, to_report) - share)

    if (nap := began + case.loop_wait - ended) > 0:
        dcs.watch(None, nap)
    times = [monotonic()]
    with suppress(DCSError):
        cluster = dcs.get_cluster()
        times.append(monotonic())
        dcs.update_leader(cluster, None)
    times.append(monotonic())
    excess += [end - start - retry for start, end in pairwise(times)]

    etcd.react = lambda member, call: "silent"  # the client's watcher goes on, and should not keep the machine busy
    unrenewed = max(end - start for start, end in pairwise([*etcd.renewals, times[-1]]))
    return Delays(max(0, *excess), sync_delay, fed - renewed, to_report, unrenewed)


def measure_in_turn(case: Case) -> Delays:
    """A case begins with a renewal that succeeds. If a busy machine makes that time out, the case begins again."""
    from patroni.exceptions import DCSError

    sleep(CASES.index(case) * STAGGER_SECONDS)
    for _ in range(3):
        with suppress(DCSError):
            return measure(case)
    return measure(case)


def measure_all() -> list[Delays]:
    logging.disable()
    with ThreadPoolExecutor(len(CASES)) as threads:
        return list(threads.map(measure_in_turn, CASES))


@pytest.fixture(scope="module")
def measured() -> dict[Case, Delays]:
    """The client's threads never end, so it gets a process of its own."""
    with ProcessPoolExecutor(1, get_context("spawn")) as process:
        return dict(zip(CASES, process.submit(measure_all).result(), strict=True))


def model_of(case: Case, delays: Delays, **parameters: Any) -> Any:
    """The delays are rounded up, by at least 0.1 s for the time between the calls."""
    overrun, sync_delay = (Fraction(ceil(10 * delay) + 1, 10) for delay in (delays.overrun, delays.sync_delay))
    parameters |= {"synchronous_mode": True, "sync_delay": sync_delay} if case.synchronous_mode else {}
    timeouts = {"loop_wait": case.loop_wait, "retry_timeout": case.retry_timeout, "enforces_rule": False}
    return PatroniTimed(n=2, party_cuts=1, overrun=overrun, **timeouts, **parameters)


@pytest.mark.parametrize("case", CASES, ids=lambda case: "-".join(map(str, case)))
def test_the_model_covers_each_delay(case: Case, measured: dict[Case, Delays]) -> None:
    delays = measured[case]
    model = model_of(case, delays)
    assert delays.to_feed <= model.time_to_feed() + model.overrun
    assert delays.to_report <= model.time_to_report() + model.overrun


@pytest.mark.parametrize("failure", FAILURES)
@pytest.mark.parametrize("setting", SETTINGS, ids=str)
def test_a_ttl_that_the_client_outlasts_is_refuted(
    setting: tuple[int, int], failure: str, measured: dict[Case, Delays]
) -> None:
    """Of the cases with this setting and failure, take the one whose time its overrun and sync_delay explain least."""
    cases = [case for case in CASES if (case.loop_wait, case.retry_timeout, case.failure) == (*setting, failure)]
    case = max(cases, key=lambda one: measured[one].unrenewed - measured[one].overrun - measured[one].sync_delay)
    model = model_of(case, measured[case], ttl=floor(measured[case].unrenewed))
    assert length_of_refutation(model, "uniqueness"), case


def test_retry_timeout_does_not_bound_the_delays_without_a_default(measured: dict[Case, Delays]) -> None:
    assert any(delays.overrun > case.retry_timeout / 2 for case, delays in measured.items())
    assert any(delays.sync_delay > case.retry_timeout for case, delays in measured.items())
    with pytest.raises(UsageError, match="add overrun="):
        PatroniTimed(party_cuts=1)
    with pytest.raises(UsageError, match="add sync_delay="):
        PatroniTimed(synchronous_mode=True)
