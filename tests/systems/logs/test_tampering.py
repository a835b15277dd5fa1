"""Each kind of broken rule, put anywhere into the logs of any healthy cluster, is never called right."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path
from random import Random

import pytest

from tests.random_cases import cases
from tests.systems.logs.samples import GROUPS, Lines, judged, samples, system_of
from tests.systems.logs.variants import clocks

HEALTHY = samples("healthy")
WINS = {
    "etcd": r"became leader at term",
    "consul": r"election won",
    "nomad": r"election won",
    "mongodb": r'"id":21450,',
    "rabbitmq": r"queue .* candidate -> leader",
    "sentinel": r"\+elected-leader",
    "zookeeper": r"leave FLE.*LEADING",
    "patroni": r"by acquiring session lock",
}
VOTES = {
    "etcd": r"cast MsgVote for (?P<for>\w+) .* at term (?P<term>\d+)",
    "mongodb": r"dryRun: false, term: (?P<term>\d+), candidateIndex: (?P<for>\d+).*voteGranted: true",
    "rabbitmq": r"queue .*granting vote for \{[^,]*,(?P<for>[^}]*)\}.* for term (?P<term>\d+)",
    "sentinel": r"\+vote-for-leader (?P<for>\w+) (?P<term>\d+)",
}
TERMS = {
    "etcd": r"(?:became candidate|elected leader \w+) at term (?P<term>\d+)",
    "consul": r"entering candidate state.* term=(?P<term>\d+)",
    "nomad": r"entering candidate state.* term=(?P<term>\d+)",
    "mongodb": r'"oldTerm":[1-9]\d*,"newTerm":(?P<term>\d+)',
    "rabbitmq": r"queue .*detected a new leader .* in term (?P<term>\d+)",
    "sentinel": r"\+new-epoch (?P<term>\d+)",
}
REDIS_PROCESS = r"^\d+:X "
WRITER = r"\b[0-9a-f]{12,16}(?= became)|(?<=myid=)\d|(?<=myid:)\d|(?<=my id=)\d|(?<=My id = )\d"


def pick(logs: Lines, pattern: str, random: Random) -> tuple[str, int, re.Match[str]]:
    """Any line that matches; raises ``IndexError`` if there is none."""
    places = [(name, k, re.search(pattern, line)) for name, log in logs.items() for k, line in enumerate(log)]
    return random.choice([place for place in places if place[2]])


def replaced(found: re.Match[str], group: str, new: object) -> str:
    """The line with another text for a group."""
    return f"{found.string[: found.start(group)]}{new}{found.string[found.end(group) :]}"


def second_winner(logs: Lines, system: str, random: Random) -> None:
    """Another member writes the same line at the same time."""
    name, k, _ = pick(logs, WINS[system], random)
    other = random.choice(sorted(logs.keys() - {name}))
    line, time = logs[name][k], clocks(logs[name])[k]
    if re.search(WRITER, line):
        line = re.sub(WRITER, pick({other: logs[other]}, WRITER, random)[2][0], line)
    position = sum(one <= time for one in clocks(logs[other]))
    if process := re.match(REDIS_PROCESS, logs[other][max(position - 1, 0)]):
        line = re.sub(REDIS_PROCESS, process[0], line)
    logs[other].insert(position, line)


def second_vote(logs: Lines, system: str, random: Random) -> None:
    name, k, vote = pick(logs, VOTES[system], random)
    candidates = {found["for"] for log in logs.values() for line in log if (found := re.search(VOTES[system], line))}
    logs[name].insert(k + 1, replaced(vote, "for", random.choice(sorted(candidates - {vote["for"]}))))


def votes_not_cast(logs: Lines, system: str, random: Random) -> None:
    """Nobody but the winner votes in its term."""
    winner, k, _ = pick(logs, WINS[system], random)
    if not any(re.search("received MsgVoteResp|51799|voted for|candidate ->", line) for line in logs[winner][: k + 1]):
        raise IndexError
    terms = [
        found[1] for line in logs[winner][: k + 1] if (found := re.search(r'(?:[ "]term"?|new-epoch):? ?(\d+)', line))
    ]
    votes = [
        (name, line)
        for name in logs.keys() - {winner}
        for line in logs[name]
        if (vote := re.search(VOTES[system], line)) and vote["term"] == terms[-1]
    ]
    if not votes or any("user requested" in line for line in logs[winner]):
        raise IndexError
    for name, line in votes:
        logs[name].remove(line)


def falling_term(logs: Lines, system: str, random: Random) -> None:
    name, k, told = pick(logs, TERMS[system], random)
    logs[name].insert(k + 1, replaced(told, "term", random.choice(range(1, int(told["term"])))))


def older_log(logs: Lines, system: str, random: Random) -> None:
    name, k, told = pick(logs, r"index: (?P<own>\d+), vote: 0\] cast MsgVote.*\[logterm", random)
    line = replaced(told, "own", 10**9)
    logs[name][k] = re.sub(r"logterm: \d+", "logterm: 1", line)


def one_vote(logs: Lines, system: str, random: Random) -> None:
    name, k, told = pick(logs, r'election won.*tally(?:=|":)(?P<tally>\d+)', random)
    logs[name][k] = replaced(told, "tally", 1)


def replica_leads(logs: Lines, system: str, random: Random) -> None:
    follows = r"(?P<says>a secondary, and following a leader \(\w+\))"
    name, k, told = pick(logs, follows, random)
    logs[name].insert(k + 1, replaced(told, "says", "the leader with the lock"))


KINDS: list[tuple[Callable[[Lines, str, Random], None], str]] = [
    *((second_winner, system) for system in WINS),
    *((kind, system) for kind in (second_vote, votes_not_cast) for system in VOTES),
    *((falling_term, system) for system in TERMS),
    (older_log, "etcd"),
    (one_vote, "consul"),
    (one_vote, "nomad"),
    (replica_leads, "patroni"),
]


@pytest.mark.parametrize(("kind", "system"), KINDS)
def test_tampered_logs_are_never_accepted(tmp_path: Path, kind: Callable[..., None], system: str) -> None:
    longest = 10_000 if cases(4) > 1 else 400
    names = [
        name for name, logs in HEALTHY.items() if system_of(name) == system and sum(map(len, logs.values())) < longest
    ]
    statuses: list[int] = []
    depends_on_clocks: list[bool] = []
    seed = 0
    while len(statuses) < cases(8):
        seed += 1
        random = Random(f"{kind.__name__} {system} {seed}")
        sample = random.choice([name for name in names if name not in GROUPS])  # The change might hit another group.
        logs = {name: list(log) for name, log in HEALTHY[sample].items()}
        try:
            kind(logs, system, random)
        except IndexError:
            continue
        status, found = judged(sample, logs, tmp_path / str(seed))
        assert status != 0, (sample, seed)
        statuses.append(status)
        doubts = found.doubts if found else ()
        depends_on_clocks.append(any("both lead, unless their clocks differ" in doubt for doubt in doubts))
    assert 1 in statuses or all(depends_on_clocks)


@pytest.mark.soundness
@pytest.mark.parametrize(
    ("sample", "rule", "place"),
    [
        ("etcd-no-majority", "a leader without a quorum", ("c", 9)),
        ("etcd-old-log", "a vote for an older log", ("a", 10)),
        ("etcd-two-votes", "two votes in one term", ("a", 7)),
        ("etcd-votes-twice", "two votes in one term", ("a", 14)),
        ("etcd-vote-not-cast", "a vote that was not cast", ("b", 14)),
        ("nomad-leads-unelected", "a leader without a quorum", ("n1", 7)),
        ("nomad-two-leaders-slow", "two leaders in one term", ("n3", 12)),
        ("rabbitmq-no-vote", "a leader without a quorum", ("n3", 17)),
        ("sentinel-true-alarm-wrong-line", "a failover without a quorum", ("s1", 26)),
        ("zookeeper-follower-leads", "a leader without a quorum", ("s1", 27)),
        ("zookeeper-other-vote", "a vote that was not cast", ("s1", 12)),
    ],
)
def test_the_first_broken_rule_is_named(tmp_path: Path, sample: str, rule: str, place: tuple[str, int]) -> None:
    status, found = judged(sample, samples("tampered")[sample], tmp_path)
    first = found.breaches[0]
    assert (status, first.rule, (Path(first.lines[-1].file).stem, first.lines[-1].number)) == (1, rule, place)
