"""What the lines leave open is shown as open: names, and times."""

from itertools import permutations
from math import inf

import pytest

from conclave.base.errors import UsageError
from conclave.systems.logs.files import LogFiles
from conclave.systems.logs.leader_facts import facts_from_lines
from conclave.systems.logs.leaders import leader_periods
from tests.systems.logs.excerpts import HEALTHY, SYSTEMS, explained, of_system
from tests.systems.logs.samples import judged, saved

REJECTION = "Rejecting vote request from 192.0.2.3:8300 since we have a leader: 192.0.2.2:8300"


def syslog(leader, follower, time="Apr 24 10:00:00"):
    lines = [
        ("z", "Node at 192.0.2.3:8300 [Candidate] entering Candidate state in term 8"),
        (follower, REJECTION),
        (leader, REJECTION),
        (leader, "Failed to contact 192.0.2.3:8300 in 500.1ms"),
    ]
    return [f"{time} {host} consul[1]: raft: {message}" for host, message in lines]


@pytest.mark.parametrize("time", ["Apr 24 10:00:00", "2026-04-24T10:00:00+0000"])
@pytest.mark.parametrize(("leader", "follower"), [*permutations("xy")])
def test_the_host_that_acts_as_the_leader_is_named(tmp_path, capsys, leader, follower, time):
    _, output = explained(tmp_path, capsys, "consul", syslog(leader, follower, time))
    assert f"from {leader} before 10:00:00" in output and "z once" in output and "assumes" not in output


@pytest.mark.parametrize(("length", "owners"), [(2, "x or a member without a log"), (3, "one of x and y")])
def test_an_address_that_no_line_ties_to_a_host_is_shown(tmp_path, capsys, length, owners):
    _, output = explained(tmp_path, capsys, "consul", syslog("y", "x")[:length])
    assert "from 192.0.2.2:8300 before" in output and f"192.0.2.2:8300 is {owners}" in output


def test_a_periodic_line_does_not_date_an_election(tmp_path, capsys):
    lines = [
        "08:00:00 INFO: no action. I am (x), the leader with the lock",
        "08:00:30 INFO: demoted self because failed to update leader lock in DCS",
        "08:00:50 INFO: no action. I am (x), a secondary, and following a leader (y)",
    ]
    _, output = explained(tmp_path, capsys, "patroni", lines)
    assert "x before 08:00:00 until 08:00:30" in output
    assert "y, says a follower before 08:00:50 at most 20.0 s" in output
    assert "could not renew its lock" in output and "y already ran" not in output


def test_the_address_of_an_anonymous_winner_is_neither_a_loser_nor_another_leader(tmp_path):
    sample = "rabbitmq-leader-paused"
    logs = {f"host-{name}": [line for line in log if "queue '" in line] for name, log in HEALTHY[sample].items()}
    _, result = judged(sample, logs, tmp_path)
    assert [lead.leader for lead in result.leads] == ["host-n1", "host-n3"]
    assert not result.failures


def periods(lines, folder):
    try:
        logs = LogFiles(saved(lines, folder)).read().stated
    except UsageError:  # such as the log of an observer
        return []
    return leader_periods(facts_from_lines(logs), logs)


def test_the_bounds_contain_the_moment_of_a_kill(tmp_path):
    """The primary took the lock at 13:31:10.022 and was killed at 13:31:19.161. The next took it at 13:31:38.734."""
    first, second = periods(HEALTHY["patroni-1-primary-killed"], tmp_path)
    assert 7 < first.length.least < 9.139 < first.length.most
    assert second.vacancy.least < 19.573 < second.vacancy.most < 22


def overlap(*bounds):
    return max(one.least for one in bounds) <= min(inf if one.most is None else one.most for one in bounds)


@pytest.mark.parametrize("system", SYSTEMS)
def test_a_part_of_the_logs_never_contradicts_the_whole(tmp_path, system):
    contradictions = []
    for sample, logs in of_system(system).items():
        whole = {lead.line.text: lead for lead in periods(logs, tmp_path)}
        alone = [{name: log} for name, log in logs.items()]
        without = [{other: logs[other] for other in logs if other != name} for name in logs if len(logs) > 2]
        for part in (*alone, *without):
            for position, lead in enumerate(periods(part, tmp_path)):
                if lead.is_late:
                    continue
                real = whole[lead.line.text]
                # The first vacancy is counted from the first start that the given logs show.
                if not overlap(lead.length, real.length) or (position and not overlap(lead.vacancy, real.vacancy)):
                    contradictions.append((sample, [*part], lead.line.when, lead.length, real.length, lead.vacancy))
    assert not contradictions
