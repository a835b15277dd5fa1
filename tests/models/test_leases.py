"""The leases of real systems, on both sides of the borders that follow from their sources."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from conclave import Bool, Election, Param, check, timeout, when
from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from conclave.errors import UsageError
from conclave.models.client_go import ClientGo
from conclave.models.read_lease import ReadLease
from tests.models.verdicts import run_of

RELEASED = Path(__file__).parents[1] / "released" / "098c56d7" / "leases"


def uniqueness(model, **parameters) -> str:
    return run_of(model(**{"n": 2, **parameters}), "uniqueness").verdict("uniqueness").outcome.value


def failover(model, **parameters) -> int:
    return check(model, properties=["recovery"], n=2, **parameters).failover.time


def overlaps_in_client_go(lease: int, deadline: int, retry: int) -> bool:
    """Try every phase of the wall clock. The candidate reads the last second as soon as the record shows it."""
    for phase in range(1000):
        renewals = range(phase, phase + 5000, retry)
        for last in renewals:
            noticed = min(time for time in renewals if time // 1000 == last // 1000)
            if noticed + lease // 1000 * 1000 < last + retry + deadline:
                return True
    return False


@pytest.mark.parametrize(
    ("safe", "unsafe"),
    [
        ((12000, 10000, 2000), (11999, 10000, 2000)),
        ((13000, 10000, 2500), (12999, 10000, 2500)),
        ((12999, 9500, 2500), (12999, 9501, 2500)),
        ((3000, 2000, 1000), (3000, 2000, 999)),
        ((2000, 1000, 500), (2000, 1001, 500)),
        ((2000, 800, 300), (2000, 801, 300)),
    ],
    ids=str,
)
def test_the_borders_of_client_go(safe, unsafe):
    assert not overlaps_in_client_go(*safe) and overlaps_in_client_go(*unsafe)
    for (lease, deadline, retry), expected in ((safe, "holds"), (unsafe, "violated")):
        assert uniqueness(ClientGo, party_cuts=1, lease=lease, deadline=deadline, retry=retry) == expected


@pytest.mark.parametrize(("deadline", "expected"), [(2001, "holds"), (2002, "violated")])
def test_a_restart_can_write_unnoticed_at_the_end_of_a_second(deadline, expected):
    """A candidate counts 4000 from the start of that second, and the leader 1000 + deadline from 999 later."""
    faults = {"party_cuts": 1, "crashes": 1, "restarts": 1}
    assert uniqueness(ClientGo, **faults, lease=4000, deadline=deadline, retry=1000) == expected


def test_both_models_of_client_go_say_why_their_borders_differ(capsys):
    def output(words: str, status: int) -> str:
        assert main(["run", *words.split(), "n=2", "party_cuts=1", "--property", "uniqueness"]) == status
        return " ".join(capsys.readouterr().out.split())

    assert "a deadline precedes a takeover" in output("client-go lease=3s deadline=2s retry=1s", EXIT_OK)
    assert "client-go, which puts the deadline first" in output("kubernetes lease_duration=3", EXIT_FAILED)
    assert "warning" not in output("kubernetes lease_duration=4", EXIT_OK)


def test_renewals_within_one_second_lose_a_lease_without_any_fault():
    assert uniqueness(ClientGo, lease=1000, deadline=800, retry=600) == "violated"
    assert uniqueness(ClientGo, lease=2000, deadline=800, retry=600) == "holds"


def test_a_clock_that_jumps_back_repeats_a_second():
    """The next renewal, 2000 later, can show the same second only after a jump of more than 1000."""
    assert uniqueness(ClientGo, party_cuts=1, lease=12000, clock_steps=1, skew=1000) == "holds"
    assert uniqueness(ClientGo, party_cuts=1, lease=12000, clock_steps=1, skew=1001) == "violated"


def test_a_candidate_notices_a_new_holder_with_the_same_timestamp():
    """Node 1 takes over 3000 after a renewal, by a clock that is 3000 behind."""
    assert uniqueness(ClientGo, n=3, crashes=1, skew=3000, lease=3000, deadline=1300, retry=1000) == "holds"


def test_a_paused_leader_of_client_go_keeps_leading():
    assert uniqueness(ClientGo, pauses=1) == "violated"


def test_the_failover_of_client_go():
    """Two polls of under 2.2 periods, and the lease in whole seconds. The figure is the last whole millisecond."""
    assert failover(ClientGo) == 0
    assert failover(ClientGo, crashes=1, lease=15999) == 15000 + 2 * 4400 - 1
    assert failover(ClientGo, crashes=1, retry=2004) == 15000 + 2 * 4409 - 1  # 4408.8


@pytest.mark.parametrize(
    ("rejected", "accepted", "message"),
    [
        ({"lease": 10000}, {"lease": 10001}, "greater than deadline=10000"),
        ({"deadline": 2400}, {"deadline": 2401}, "1.2 times retry=2000"),
        ({"lease": 999, "deadline": 10, "retry": 2}, {"lease": 1000, "deadline": 10, "retry": 2}, "at least 1s"),
    ],
)
def test_what_client_go_rejects(rejected, accepted, message):
    ClientGo(**accepted)
    with pytest.raises(UsageError, match=message):
        ClientGo(**rejected)


def test_the_borders_of_tikv():
    """Ten ticks of 1000 take just over 9000, and nineteen at most 19000."""
    assert uniqueness(ReadLease, partitions=1, slow_links=0, latency=0) == "holds"
    assert uniqueness(ReadLease, partitions=1, slow_links=0, latency=0, lease=9001) == "violated"
    assert uniqueness(ReadLease, partitions=1, slow_links=0, drift_rate="1%") == "violated"
    assert failover(ReadLease, crashes=1, slow_links=0) == 19000 + 2


@pytest.mark.parametrize(
    ("model", "words"),
    [
        ("client-go", "take at most response=0"),
        ("read-lease", "no leader transfer"),
        ("row-lease", "store exact times"),
        ("kubernetes", "a tick is one or more whole seconds"),
    ],
)
def test_a_proof_names_what_the_model_leaves_out(model, words, capsys):
    assert main(["run", model, "n=2", "--property", "uniqueness"]) == EXIT_OK
    assert words in " ".join(capsys.readouterr().out.split())


class Exact(ClientGo):
    def has_expired(self, i):
        return self.monotonic(i) >= self.observed_at[i] + self.lease


class FromRenewal(ClientGo):
    def update(self, i):
        super().update(i)
        self.until[i] = self.monotonic(i) + self.deadline


class InSeconds(ClientGo):
    lease = Param(12)
    deadline = Param(10)
    retry = Param(2)

    def check_parameters(self):
        """Those of client-go are in milliseconds."""


class Flaky(ClientGo):
    poll_at_once = None

    @timeout(i=Election.Node, fails=Bool, after=2000)
    def poll(self, i, fails):
        when(not self.is_leader(i))
        if not fails:
            super().poll(i)


class Renamed(ClientGo):
    poll = None
    poll_at_once = None

    @timeout(i=Election.Node, after=2000)
    def look(self, i):
        ClientGo.poll(self, i)


def test_subclasses_keep_their_meaning():
    assert uniqueness(Exact, party_cuts=1, lease=12500, retry=2500) == "holds"
    assert uniqueness(FromRenewal, party_cuts=1, lease=11000) == "holds"
    assert uniqueness(InSeconds, party_cuts=1) == "holds"
    assert uniqueness(InSeconds, party_cuts=1, lease=11) == "violated"
    assert uniqueness(Flaky) == "holds"
    assert uniqueness(Renamed) == "holds"


def test_a_subclass_inherits_the_checks_of_client_go():
    with pytest.raises(UsageError, match="client-go rejects lease=10000"):
        check(FromRenewal, properties=["uniqueness"], n=2, lease=10000)


@pytest.mark.parametrize(
    ("suite", "name", "words"),
    [
        ("client-go", "the border", ""),
        ("client-go", "half a second", "ClientGo was corrected in version 0.13.0"),
        ("read-lease", "drift", "ReadLease was corrected in version 0.13.0"),
    ],
)
def test_a_suite_of_0_12_names_the_correction(suite, name, words, tmp_path, capsys):
    status = main(["check", shutil.copy(RELEASED / f"{suite}.toml", tmp_path), "--only", name])
    out = " ".join(capsys.readouterr().out.split())
    assert status == (EXIT_FAILED if words else EXIT_OK)
    assert words in out
    assert ("was corrected" in out) == bool(words)


def test_a_suite_of_0_12_with_a_setting_that_client_go_rejects_says_what_to_write(tmp_path, capsys):
    assert main(["check", shutil.copy(RELEASED / "client-go.toml", tmp_path), "--only", "in seconds"]) == EXIT_USAGE
    assert "write lease=15s, or lease=15ms if that is meant" in " ".join(capsys.readouterr().out.split())


@pytest.mark.parametrize(("margin", "is_vacuous"), [(14999, False), (15000, True)])
def test_a_margin_that_leaves_no_lease_makes_uniqueness_vacuous(margin, is_vacuous, capsys):
    assert main(["run", "row-lease", "n=2", f"margin={margin}", "--property", "uniqueness"]) == int(is_vacuous)
    assert ("○ uniqueness" in capsys.readouterr().out) == is_vacuous
