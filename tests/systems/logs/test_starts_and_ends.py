"""A leadership has a start, an end and a reason only from a line that says so.

The meaning of Patroni's lines is that of its ``ha.py`` in versions 1.6.5, 3.0.4 and 5.0.0.
"""

from pathlib import Path

import pytest

from conclave.systems.logs.explain import Explanation
from tests.systems.logs.explained_files import explained_lines

LEADS = "no action. I am ({}), the leader with the lock"
FOLLOWS = "no action. I am ({}), a secondary, and following a leader ({})"
OWNER = "Lock owner: {}; I am {}"
TAKES = "promoted self to leader by acquiring session lock"
RESUMES = "promoted self to leader because I had the session lock"
PENDING = "updated leader lock during promote"
STARTS = "Patroni global thread_pool_size = 5"

Log = list[tuple[int, str]]

A_LEADS: Log = [(0, LEADS.format("a")), (10, LEADS.format("a"))]
B_FOLLOWS: Log = [(0, FOLLOWS.format("b", "a")), (10, FOLLOWS.format("b", "a"))]


def explained(system: str, folder: Path, **logs: Log) -> Explanation:
    lines = {
        name: [f"2027-01-05 10:{time // 60:02}:{time % 60:02},000 INFO: {text}" for time, text in log]
        for name, log in logs.items()
    }
    return explained_lines(system, lines, folder)


def rows(result: Explanation) -> list[tuple[str, str, str, str]]:
    """Each leader, the minutes and seconds of its first line and of its end, and how it ended."""
    return [
        (lead.leader, lead.line.when[3:8], lead.end.when[3:8] if lead.end else "", lead.how_it_ended)
        for lead in result.leads
    ]


@pytest.mark.parametrize(
    ("texts", "ending"),
    [
        (["demoted self after trying and failing to obtain lock"], "it failed to obtain the lock"),
        (["demoting self because i am not the healthiest node"], "it was not the healthiest member"),
        (["demoting self because I am not allowed to become master"], "it was not allowed to be primary"),
        (["Demoting self (immediate-nolock)"], "it demoted itself"),
        (
            ["Demoting self (immediate-nolock)", "demoted self after trying and failing to obtain lock"],
            "it failed to obtain the lock",
        ),
        (["Lost lock while starting up. Demoting self."], "it could not renew its lock"),
        (["Postgresql is not running."], "it found PostgreSQL not running"),
        (["starting primary after failure"], "it found PostgreSQL not running"),
        (["starting as readonly because i had the session lock"], ""),
        (["not promoting because failed to update leader lock in DCS"], ""),
    ],
)
def test_an_outage_under_the_same_lock(tmp_path: Path, texts: list[str], ending: str) -> None:
    a = [*A_LEADS, *((20, text) for text in texts), (30, OWNER.format("a", "a")), (50, RESUMES)]
    b = [*B_FOLLOWS, (30, FOLLOWS.format("b", "a"))]
    result = explained("patroni", tmp_path, a=a, b=b)
    assert rows(result) == [("a", "00:00", "00:20", ending), ("a", "00:50", "", "")]
    assert not result.failures and not result.findings


def test_a_log_that_begins_with_a_demotion(tmp_path: Path) -> None:
    a = [
        (0, "demoted self after trying and failing to obtain lock"),
        (1, OWNER.format("a", "a")),
        (2, "updated leader lock during starting after demotion"),
        (10, OWNER.format("a", "a")),
    ]
    result = explained("patroni", tmp_path, a=a, b=B_FOLLOWS[1:])
    assert rows(result) == [("a", "00:00", "00:00", "it failed to obtain the lock")]
    assert result.leads[0].is_late and not result.failures
    assert explained("patroni", tmp_path, a=[*a, (40, RESUMES)], b=B_FOLLOWS[1:]).leads[-1].gap == 40


@pytest.mark.parametrize(
    "text",
    [
        OWNER.format("a", "a"),
        "updated leader lock during starting after demotion",
        "lost leader before promote",
        "cancelled promotion because DCS is not accessible",
        "Lost lock while starting up. Demoting self.",
        "PAUSE: removed leader lock because postgres is not running as primary",
        "Leader key released",
    ],
)
def test_the_owner_of_the_lock_need_not_be_primary(tmp_path: Path, text: str) -> None:
    assert not explained("patroni", tmp_path, a=[(0, OWNER.format("a", "a")), (1, text)]).leads


@pytest.mark.parametrize(
    ("text", "ending"),
    [
        ("PAUSE: removed leader lock because postgres is not running as primary", "gives up the lock"),
        ("not promoting because failed to update leader lock in DCS", "cannot renew the lock"),
    ],
)
@pytest.mark.parametrize("pending", [[], [(68, PENDING)]])
def test_a_promotion_lasts_until_a_line_shows_the_standby(tmp_path: Path, text: str, ending: str, pending: Log) -> None:
    consul = "Could not register service: unknown role type promoted"
    result = explained(
        "patroni", tmp_path, a=A_LEADS, b=[*B_FOLLOWS, (40, TAKES), *pending, (70, consul), (1574, text)]
    )
    (finding,) = result.findings
    assert finding.startswith("b has the lock, and is not yet primary, for 25 min 34 s") and ending in finding
    assert [lead.leader for lead in result.leads] == ["a"] and not result.logs.unread


@pytest.mark.parametrize("pending", [[(41, PENDING)], [(50, "promote in progress")], [(50, RESUMES), (60, RESUMES)]])
@pytest.mark.parametrize("after", [[], [(90, STARTS)], [(90, "Postgresql is not running.")]])
def test_a_promotion_that_has_not_ended(tmp_path: Path, pending: Log, after: Log) -> None:
    result = explained("patroni", tmp_path, a=A_LEADS, b=[*B_FOLLOWS, (40, TAKES), *pending, *after])
    assert [lead.leader for lead in result.leads] == ["a"]
    assert result.findings[0].endswith("no line shows that the promotion ends") and result.doubts


def test_a_leader_begins_after_its_last_pending_line(tmp_path: Path) -> None:
    b = [*B_FOLLOWS, (40, TAKES), (50, PENDING), (55, LEADS.format("b"))]
    result = explained("patroni", tmp_path, a=A_LEADS, b=b)
    assert rows(result)[-1] == ("b", "00:55", "", "") and result.leads[-1].is_late


def test_a_primary_outlives_a_restart_of_patroni(tmp_path: Path) -> None:
    a = [*A_LEADS, (15, STARTS), (16, LEADS.format("a")), (26, "acquired session lock as a leader")]
    assert rows(explained("patroni", tmp_path, a=a, b=B_FOLLOWS)) == [("a", "00:00", "", "")]


@pytest.mark.soundness
def test_a_primary_that_is_demoted_only_after_a_restart_of_patroni(tmp_path: Path) -> None:
    a = [*A_LEADS, (60, STARTS), (61, "Demoting self (immediate-nolock)"), (65, FOLLOWS.format("a", "b"))]
    result = explained("patroni", tmp_path, a=a, b=[*B_FOLLOWS, (40, TAKES), (50, LEADS.format("b"))])
    assert result.findings[0].startswith("a and b lead at once") and result.doubts
    assert rows(result)[0] == ("a", "00:00", "01:01", "it demoted itself")


@pytest.mark.parametrize("is_released", [False, True])
def test_a_switchover_ends_with_the_release(tmp_path: Path, is_released: bool) -> None:
    a = [*A_LEADS, (12, "switchover: demoting myself"), (12, "Demoting self (graceful)")]
    b = list(B_FOLLOWS)
    if is_released:
        a += [(14, "Leader key released"), *((time, "switchover: demote in progress") for time in (14, 16))]
        b += [(15, TAKES)]
    result = explained("patroni", tmp_path, a=a, b=b)
    assert result.leads[0].how_it_ended == "it released the lock" * is_released
    assert ["no line shows that the demotion ends" in text for text in result.findings] == [True] * (not is_released)


def test_a_leader_without_a_log_is_hearsay(tmp_path: Path) -> None:
    (lead,) = explained("patroni", tmp_path, b=B_FOLLOWS).leads
    assert (lead.leader, lead.is_hearsay) == ("a", True)


@pytest.mark.parametrize(
    "again",
    [
        ["a1 is starting a new election at term 2", "a1 became candidate at term 3"],
        ["a1 became follower at term 2", "a1 became candidate at term 3"],
    ],
)
def test_two_leaders_of_one_term_after_a_restart_without_a_line(tmp_path: Path, again: list[str]) -> None:
    a = [(0, "a1 became leader at term 2"), *((2, text) for text in (*again, "a1 became leader at term 3"))]
    result = explained("etcd", tmp_path, a=a, b=[(1, "b2 became leader at term 3")])
    (finding,) = result.findings
    assert finding.startswith("b and a lead at once") and finding.endswith("their terms are 3 and 3")
    assert rows(result)[1] == ("b", "00:01", "", "")


def test_a_later_leader_of_the_same_term_ends_no_leadership(tmp_path: Path) -> None:
    logs = {"a": [(0, "a1 became leader at term 3")], "b": [(60, "b2 became leader at term 3")]}
    assert rows(explained("etcd", tmp_path, **logs)) == [("a", "00:00", "", ""), ("b", "01:00", "", "")]


def test_an_etcd_follower_does_not_still_lead(tmp_path: Path) -> None:
    a = [(0, "a1 became leader at term 2"), (60, "a1 became follower at term 3")]
    assert not explained("etcd", tmp_path, a=a, b=[(30, "b2 became leader at term 3")]).findings


@pytest.mark.parametrize(
    "text", ["[Candidate] entering Candidate state in term 4", '[Follower] entering Follower state (Leader: "")']
)
def test_a_consul_server_in_another_role_does_not_still_lead(tmp_path: Path, text: str) -> None:
    def won(address: str, time: int, term: int) -> Log:
        texts = (f"Node at {address} [Candidate] entering Candidate state in term {term}", "Election won. Tally: 2")
        return [(time, f"raft: {text}") for text in (*texts, f"Node at {address} [Leader] entering Leader state")]

    a = [*won("192.0.2.1:8300", 0, 2), (60, f"raft: Node at 192.0.2.1:8300 {text}")]
    result = explained("consul", tmp_path, a=a, b=won("192.0.2.2:8300", 30, 3))
    assert [lead.leader for lead in result.leads] == ["a", "b"] and not result.findings
