"""Excerpts of real logs: a ✓ needs an election to stand on, and what a line implies counts."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.editing import edited
from tests.generation.drawing import seeded
from tests.random_cases import cases, large, some
from tests.systems.logs.excerpts import HEALTHY, SYSTEMS, explained, of_system
from tests.systems.logs.samples import judged


def matches(system: str, pattern: str) -> list[tuple[str, str, int, re.Match[str]]]:
    """Return the sample, the member, the index and the match of each line that matches."""
    return [
        (sample, member, index, match)
        for sample, logs in of_system(system).items()
        for member, log in logs.items()
        for index, line in enumerate(log)
        if (match := re.search(pattern, line))
    ]


@pytest.mark.parametrize("system", some([*SYSTEMS], 3))
def test_a_few_lines_of_one_member_are_inconclusive(tmp_path_factory: pytest.TempPathFactory, system: str) -> None:
    """All samples have several members. Only a holder of Patroni's lock needs no other member."""
    places = matches(system, r"(?i)elect|vote|leader|term|lock")

    @seeded(cases(60))
    @given(st.integers(0, len(places) - 1), st.integers(1, 8))
    def is_inconclusive(place: int, length: int) -> None:
        sample, member, index, _ = places[place]
        excerpt = HEALTHY[sample][member][index : index + length]
        status, result = judged(sample, {member: excerpt}, tmp_path_factory.mktemp("excerpt"))
        holds_lock = system == "patroni" and status == 0 and any(not lead.is_implied for lead in result.leads)
        assert status == 2 or holds_lock, (sample, excerpt)

    is_inconclusive()


NAMES_LEADER = {
    "etcd": r"(?:elected leader|changed leader from \w+ to) (?P<leader>\w+) at term",
    "rabbitmq": r"queue .*detected a new leader \{[^,]*,(?P<leader>[^}]*)\}",
    "mongodb": r'"senderAndPrimaryId":(?P<leader>\d+)',
    "consul": r'last-leader(?:-addr)?="?(?P<leader>[\d.]+:\d+)',
    "nomad": r'last-leader(?:-addr)?="?(?P<leader>[\d.]+:\d+)',
    "zookeeper": r"leave FLE instance: leader= ?(?P<leader>\d+)",
}


@pytest.mark.parametrize("system", some([*NAMES_LEADER], 2))
def test_a_wrong_leader_is_never_confirmed(tmp_path: Path, system: str) -> None:
    places = matches(system, NAMES_LEADER[system])
    statuses, confirmed = [], []
    for sample, member, index, match in places if system == "rabbitmq" else some(places, 5):
        logs = HEALTHY[sample]
        following = [re.search(NAMES_LEADER[system], line) for line in logs[member][index + 1 : index + 3]]
        if system == "rabbitmq" and any(following):
            continue  # ra itself names the previous leader in a line that it corrects at once
        for wrong in sorted({other["leader"] for name, _, _, other in places if name == sample} - {match["leader"]}):
            log = list(logs[member])
            log[index] = f"{match.string[: match.start('leader')]}{wrong}{match.string[match.end('leader') :]}"
            statuses.append(judged(sample, logs | {member: log}, tmp_path / str(len(statuses)))[0])
            confirmed += [(sample, member, index, wrong)] if statuses[-1] == 0 else []
    assert statuses and not confirmed
    assert 1 in statuses or system in ("consul", "nomad", "zookeeper")  # their lines name no term


def test_a_leader_that_names_another_leader_is_never_confirmed(tmp_path: Path) -> None:
    logs = HEALTHY["consul-leader-leaves"]
    own_address = re.search(r"Node at (\S+)", "".join(logs["n2"]))[1]
    places = matches("consul", rf"from=(?P<sender>\S+) leader={own_address}")
    places = [place for place in places if place[:2] == ("consul-leader-leaves", "n2")]
    for sample, member, index, match in some(places, 4):
        log = list(logs[member])
        log[index] = edited(match.string, own_address, match["sender"])
        assert judged(sample, logs | {member: log}, tmp_path)[0] == 2, index
    assert places


IMPLIES_LEADER = [
    ("etcd", r"lost leader (?P<leader>\w+)"),
    ("etcd", r"changed leader from (?P<leader>\w+)"),
    ("etcd", r"stepped down to follower"),
    ("consul", NAMES_LEADER["consul"]),
    ("nomad", NAMES_LEADER["nomad"]),
    ("nomad", r"failed to contact quorum"),
    ("mongodb", r'"oldState":"PRIMARY"'),
    ("rabbitmq", r"queue .*abdicates"),
    ("sentinel", r"\+promoted-slave"),
    ("zookeeper", r"leave FLE instance: leader= ?(?P<leader>\d+).*FOLLOWING"),
    ("patroni", r"Lock owner: (?!None)(?P<leader>\w+); I am (?!(?P=leader))"),
    ("patroni", r"Demoting self \((?:offline|immediate-nolock)|demot\w+ self because (?:failed|DCS|I do not)"),
]


@pytest.mark.parametrize(("system", "pattern"), IMPLIES_LEADER)
def test_the_leader_before_the_excerpt_is_shown(tmp_path: Path, system: str, pattern: str) -> None:
    places = some(matches(system, pattern), 5)
    for number, (sample, _, _, match) in enumerate(places):
        _, result = judged(sample, {"a": [match.string]}, tmp_path / str(number))
        first, leader = result.leads[0], match.groupdict().get("leader", "a")
        is_writer = len(re.findall(rf"\b{leader}\b", match.string)) > 1
        is_named_after_file = is_writer and f"I am {leader}" not in match.string
        assert first.is_implied and first.leader == ("a" if is_named_after_file else leader), match.string
        assert first.end or "leader" in match.groupdict()
    assert places


@pytest.mark.parametrize("size", [3, 5, 7])
@pytest.mark.parametrize(
    ("system", "line"),
    [
        ("sentinel", "# +odown master m h 1 #quorum {size}/2"),
        ("etcd", "aaaaaaaa1 [quorum:{majority}] has received 1 MsgVoteResp votes and 0 vote rejections"),
        ("nomad", "nomad.raft: calculated votes needed: needed={majority} term=9"),
        ("consul", "[DEBUG] raft: Votes needed: {majority}"),
    ],
)
def test_a_number_implies_the_size(tmp_path: Path, capsys, system: str, line: str, size: int) -> None:
    lines = ["2026-01-01 10:00:00 " + line.format(size=size, majority=size // 2 + 1)]
    status, output = explained(tmp_path, capsys, system, lines)
    assert status == 2 and f" n={size} " in output
    assert f" n={size + 2} " in explained(tmp_path, capsys, system, lines, f"n={size + 2}")[1]
    assert "n=1 is too small: " in explained(tmp_path, capsys, system, lines, "n=1")[1]


def test_a_cluster_of_one_is_confirmed(tmp_path: Path, capsys) -> None:
    says = ["is starting a new election at term 1", "became candidate at term 2", "became leader at term 2"]
    lines = [f"aaaaaaaa1 {text}" for text in says]
    assert explained(tmp_path, capsys, "etcd", lines)[0] == 2
    assert explained(tmp_path, capsys, "etcd", lines, "n=1")[0] == 0
    lines.insert(2, "aaaaaaaa1 received MsgVoteResp from aaaaaaaa1 at term 2")
    assert explained(tmp_path, capsys, "etcd", lines)[0] == 0


@pytest.mark.parametrize("size", [3, 5])
def test_denied_pre_votes_name_the_peers(tmp_path: Path, capsys, size: int) -> None:
    lines = [
        'entering candidate state: node="Node at h0:1 [Candidate]" term=9',
        *(f"asking for pre-vote: term=9 from=id{k} address=h{k}:1" for k in range(1, size)),
        f"calculated votes needed: needed={size // 2 + 1} term=9",
        "pre-vote granted: from=id0 term=9 tally=1",
        *(f"pre-vote denied: from=id{k} term=9 tally=1" for k in range(1, size)),
    ]
    status, output = explained(tmp_path, capsys, "nomad", [f"nomad.raft: {line}" for line in lines])
    assert status == 2 and f"1 of {size} " in output and f"h{size - 1}:1 denied the pre-vote; lost the" in output


def test_a_later_term_ends_an_attempt(tmp_path: Path) -> None:
    places = some(matches("etcd", r"(\w+) became candidate at term (\d+)"), 5)
    for number, (sample, _, _, match) in enumerate(places):
        later = f"{match[1]} [term: {match[2]}] received a MsgVote message with higher term from bbbbbbbb [term: 9999]"
        (failure,) = judged(sample, {"a": [match.string, later]}, tmp_path / str(number))[1].failures
        assert "when bbbbbbbb stood in term 9999" in failure.why and "no result" not in failure.why


def test_a_first_line_without_a_step_does_not_change_the_doubts(tmp_path: Path) -> None:
    places = some(matches("sentinel", r"\+try-failover"), 5)
    for sample, member, index, _ in places:
        excerpt = HEALTHY[sample][member][index - 1 : index + 2]
        delay = "9:X 01 Jan 2020 10:00:00.000 # Next failover delay: I will not start a failover before noon"
        doubts = [judged(sample, {"a": [first, *excerpt]}, tmp_path)[1].doubts for first in ("", delay)]
        assert doubts[0] == doubts[1]


OLD_PATRONI = [
    (r"I am \(\w+\), the (.*leader with the lock)", r" i am the \1"),
    (r"(.*INFO: )no action. I am \((\w+)\), a secondary, and following (.*) \((\w+)\)",
     r"\1Lock owner: \4; I am \2\n\1no action.  i am a secondary and i am following \3"),
    (r"Demoting self \(.*", ""),
]  # fmt: skip
PATRONI_2_1 = [(r"I am \((\w+)\), a secondary,", r"I am a secondary (\1)"), (r"\), the ", ") the ")]
OLD_HASHICORP = [
    (r'entering follower state: follower="(.*?)" leader=(\S*)', r'\1 entering Follower state (Leader: "\2")'),
    (r'entering candidate state: node="(.*?)" term=', r"\1 entering Candidate state in term "),
    (r'entering leader state: leader="(.*?)"', r"\1 entering Leader state"),
    (r"heartbeat timeout (reached, starting election): last-leader=(\S*)", r'Heartbeat timeout from "\2" \1'),
    (r"election won: tally=", "Election won. Tally: "),
    (r'initial configuration: index=(\d+) servers="?([^"]*)"?', r"Initial configuration (index=\1): \2"),
    (r"rejecting (vote request) (since we have a leader): from=(\S+) leader=", r"Rejecting \1 from \3 \2: "),
    (r'failed to make requestVote RPC: target="(.*?)" error=', r"Failed to make RequestVote RPC to \1: "),
    (r"failed to contact", "Failed to contact"),
]
OLD_ETCD = [
    (r"received MsgVoteResp", "received vote"),
    (r"sent MsgVote", "sent vote"),
    (r"cast MsgVote for", "voted for"),
    (r"(rejected|ignored) MsgVote from", r"\1 vote from"),
]
OLD_SENTINEL = [(r"(\d+ \w{3}) \d{4} ", r"\1 ")]


@pytest.mark.parametrize(
    ("system", "wording"),
    [
        large("patroni", OLD_PATRONI),
        ("patroni", PATRONI_2_1),
        ("consul", OLD_HASHICORP),
        ("etcd", OLD_ETCD),
        ("sentinel", OLD_SENTINEL),
    ],
)
def test_an_older_wording_gives_the_same_leaders(tmp_path: Path, system: str, wording: list[tuple[str, str]]) -> None:
    def reworded(line: str) -> list[str]:
        for pattern, replacement in wording:
            line = re.sub(pattern, replacement, line)
        return line.split("\n")

    for sample in some([name for name in of_system(system) if "debug" not in name], 5):
        old = {name: [text for line in log for text in reworded(line)] for name, log in HEALTHY[sample].items()}
        (status, result), (_, expected) = (judged(sample, logs, tmp_path / sample) for logs in (old, HEALTHY[sample]))
        assert status == 0, (sample, result.doubts, result.breaches)
        assert [lead.leader for lead in result.leads] == [lead.leader for lead in expected.leads], sample


@pytest.mark.parametrize(
    ("system", "line"),
    [
        ("mongodb", "2019-03-02T10:00:48.850+0000 I REPL     [replexec-0] conducting a dry run election"),
        ("mongodb", "2020-03-02T10:00:48.850+0000 I  ELECTION [replexec-0] election succeeded"),
        ("consul", "2016/03/02 10:00:16 [INFO] raft: Node at h:8300 [Candidate] entering Candidate state"),
        ("etcd", "[etcd] Mar  2 10:00:16.000 INFO | a: state changed from 'follower' to 'candidate'."),
        ("sentinel", f"[9] 02 Mar 10:00:16.000 # 192.0.2.1:26379 voted for {'a' * 40} 2"),
        ("zookeeper", "2011-03-02 10:00:16,000 - INFO - New election. My id =  1, Proposed zxid = 0"),
        ("zookeeper", "2011-03-02 10:00:16,000 - INFO - Notification: 1, 0, 1, 1, LOOKING, LOOKING, 1"),
    ],
)
def test_a_wording_that_is_not_read_is_named(tmp_path: Path, capsys, system: str, line: str) -> None:
    readable = next(iter(next(iter(of_system(system).values())).values()))
    for lines in ([line], [line, *readable]):
        status, output = explained(tmp_path, capsys, system, lines)
        assert status == 2 and re.search(rf"(?i)in the wording of [\w ]*{system}[\w /]* before", output)
        assert "cut off" not in output
