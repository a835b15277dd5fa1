"""Logs of three members that are elected in turn, any number of times, in each format."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta

Said = Iterator[tuple[int, str]]
"""Who says what in one election. A format gets its number from 1 on, the winner, the voter and the third member."""


def etcd(k: int, new: int, voter: int, old: int) -> Said:
    me, term, end = f"{0xA0000000 + new:x}", k + 1, f"[logterm: {k}, index: {k}"
    ids = {one: f"{0xA0000000 + one:x}" for one in (voter, old)}
    yield new, f"{me} is starting a new election at term {k}"
    yield new, f"{me} became candidate at term {term}"
    yield new, f"{me} received MsgVoteResp from {me} at term {term}"
    for it in ids.values():
        yield new, f"{me} {end}] sent MsgVote request to {it} at term {term}"
    for one, it in ids.items():
        yield one, f"{it} [term: {k}] received a MsgVote message with higher term from {me} [term: {term}]"
        yield one, f"{it} became follower at term {term}"
        yield one, f"{it} {end}, vote: 0] cast MsgVote for {me} {end}] at term {term}"
    yield new, f"{me} received MsgVoteResp from {ids[voter]} at term {term}"
    yield new, f"{me} became leader at term {term}"
    for one, it in {new: me, **ids}.items():
        yield one, f"raft.node: {it} elected leader {me} at term {term}"


def consul(k: int, new: int, voter: int, old: int) -> Said:
    def node(one: int, role: str) -> str:
        return f'"Node at 10.0.0.{one}:8300 [{role}]"'

    for one in (new, voter, old) if k == 1 else (old,):
        yield one, f"raft: entering follower state: follower={node(one, 'Follower')} leader="
    yield new, f"raft: heartbeat timeout reached, starting election: last-leader={f'10.0.0.{old}:8300' * (k > 1)}"
    yield new, f"raft: entering candidate state: node={node(new, 'Candidate')} term={k + 1}"
    yield new, "raft: election won: tally=2"
    yield new, f"raft: entering leader state: leader={node(new, 'Leader')}"


def rabbitmq(k: int, new: int, voter: int, old: int) -> Said:
    queue, me = "queue 'q' in vhost '/':", f"{{'%2F_q',rabbit@n{new}}}"
    if k > 1:
        yield old, f"{queue} leader saw request_vote_rpc from {me} for term {k} abdicates term: {k - 1}!"
        yield old, f"{queue} leader -> follower in term: {k} machine version: 7"
    yield voter, f"{queue} granting vote for {me} with last indexterm {{0,0}} for term {k} previous term was {k - 1}"
    yield new, f"{queue} candidate -> leader in term: {k} machine version: 7"
    for one in (voter, old):
        yield one, f"{queue} detected a new leader {me} in term {k}"


def mongodb(k: int, new: int, voter: int, old: int) -> Said:
    def line(number: int, **fields: object) -> str:
        return json.dumps({"c": "ELECTION", "id": number, "ctx": "main", "msg": "", "attr": fields})

    def asked(dry: bool) -> Said:
        request = f"dryRun: {str(dry).lower()}, term: {k - dry}, candidateIndex: {new}"
        yield voter, line(23980, request=request, response="voteGranted: true")
        yield new, line(51799, term=k - dry, dryRun=dry, vote="yes", **{"from": f"n{voter}:27017"})

    for one in range(3) if k == 1 else ():
        yield one, line(21392, config={"_id": "rs", "members": [{"_id": j, "host": f"n{j}:27017"} for j in range(3)]})
        yield one, line(21393, hostAndPort=f"n{one}:27017")
    yield new, line(4615652)
    yield from asked(True)
    yield new, line(21444, newTerm=k)
    if k > 1:
        yield old, line(21402, term=k)
    for one in range(3):
        yield one, line(21827, oldTerm=k - 1, newTerm=k)
    yield from asked(False)
    yield new, line(21450, term=k)
    for one in (voter, old):
        yield one, line(2903000, senderAndPrimaryId=new, senderTerm=k)


def sentinel(k: int, new: int, voter: int, old: int) -> Said:
    ids, was, now = [str(one + 1) * 40 for one in range(3)], f"10.0.0.{k % 2} 6379", f"10.0.0.{1 - k % 2} 6379"
    for one in range(3):
        yield from [(one, f"* Sentinel ID is {ids[one]}")] if k == 1 else []
        yield one, f"# +sdown master m {was}"
    yield new, f"# +odown master m {was} #quorum 2/2"
    yield new, f"# +new-epoch {k}"
    yield new, f"# +try-failover master m {was}"
    for one in (new, voter, old):
        yield from [] if one == new else [(one, f"# +new-epoch {k}")]
        yield one, f"# +vote-for-leader {ids[new]} {k}"
    yield new, f"* {ids[voter]} voted for {ids[new]} {k}"
    yield new, f"# +elected-leader master m {was}"
    yield new, f"# +promoted-slave slave r {now} @ m {was}"
    for one in (voter, old, new):
        yield from [] if one == new else [(one, f"# +config-update-from sentinel {ids[new]} s{new} 26379 @ m {was}")]
        yield one, f"# +switch-master m {was} {now}"


def patroni(k: int, new: int, voter: int, old: int) -> Said:
    if k > 1:
        yield old, "INFO: Leader key released"
    yield new, "INFO: promoted self to leader by acquiring session lock"
    yield new, f"INFO: no action. I am (n{new}), the leader with the lock"
    for one in (voter, old):
        yield one, f"INFO: no action. I am (n{one}), a secondary, and following a leader (n{new})"


def zookeeper(k: int, new: int, voter: int, old: int) -> Said:
    """The winner has the longest log; each server hears its own vote and that of the winner."""
    zxids = {one: (k << 32) + (one == new) for one in range(3)}

    def send(one: int, leader: int) -> Said:
        for to in range(3):
            vote = f"{leader + 1} (n.leader), {zxids[leader]:#x} (n.zxid), {k:#x} (n.round), {to + 1} (recipient)"
            yield one, f"Sending Notification: {vote}, {one + 1} (myid), {k:#x} (n.peerEpoch)"

    def hear(one: int, sender: int) -> Said:
        vote = f"n.leader:{new + 1}, n.round:{k:#x}, n.peerEpoch:{k:#x}, n.zxid:{zxids[new]:#x}"
        yield one, f"Notification: my state:LOOKING; n.sid:{sender + 1}, n.state:LOOKING, {vote}"
        if one != new == sender:
            yield one, f"Updating proposal: {new + 1} (newleader), {zxids[new]:#x} (newzxid)"
            yield from send(one, new)
        vote = f"proposed leader={new + 1}, proposed zxid={zxids[new]:#x}, proposed election epoch={k:#x}"
        yield one, f"Adding vote: from={sender + 1}, {vote}"

    for one in range(3):
        yield one, f"New election. My id = {one + 1}, proposed zxid={zxids[one]:#x}"
        yield from send(one, one)
    for one, sender in ((new, new), (voter, new), (old, new), (voter, voter), (old, old), (new, voter)):
        yield from hear(one, sender)
    for one in range(3):
        state = "LEADING" if one == new else "FOLLOWING"
        yield one, f"About to leave FLE instance: leader={new + 1}, zxid=0x0, my id={one + 1}, my state={state}"


def steps(k: int, new: int, voter: int, old: int) -> Said:
    def step(node: int, **told: object) -> tuple[int, str]:
        return node, json.dumps({"node": f"n{node}", **told})

    yield step(new, message=None, has={"role": "CANDIDATE", "term": k})
    for one in (voter, old):
        yield step(one, message={"kind": "VOTE", "term": k}, has={"voted_for": f"n{new}"}, **{"from": f"n{new}"})
    yield step(new, message={"kind": "VOTE_RESP", "term": k}, has={"role": "LEADER"}, **{"from": f"n{voter}"})
    for one in (voter, old):
        yield step(one, message={"kind": "APP", "term": k}, has={"leader": f"n{new}"}, **{"from": f"n{new}"})


FORMATS: dict[str, Callable[[int, int, int, int], Said]] = {
    one.__name__: one for one in (etcd, consul, rabbitmq, mongodb, sentinel, patroni, zookeeper, steps)
}


def elections(system: str, times: int) -> dict[str, list[str]]:
    """The lines of n0, n1 and n2."""
    logs: dict[str, list[str]] = {f"n{one}": [] for one in range(3)}
    for k in range(1, times + 1):
        for place, (one, said) in enumerate(FORMATS[system](k, k % 3, (k + 1) % 3, (k + 2) % 3)):
            time = f"{datetime(2026, 1, 1) + timedelta(seconds=5 * k, milliseconds=place):%Y-%m-%dT%H:%M:%S.%f}Z"
            logs[f"n{one}"].append(f'{{"time": "{time}", {said[1:]}' if said[0] == "{" else f"{time} {said}")
    return logs
