"""The questions on which the default engine is tuned and measured, as arguments of ``conclave run``."""

import re

from benchmarks.chang_roberts import one_order
from benchmarks.process import ROOT

UNIQUENESS = "--property uniqueness"
TERMINATION = "--property termination"
THREE = f"{UNIQUENESS} {TERMINATION} --property recovery"

QUESTIONS = (
    f"drafts/hasty.py n=5 crashes=1 {TERMINATION}",
    f"drafts/tally.py n=5 crashes=1 fixed=true {UNIQUENESS}",
    f"chang-roberts n=20 identities=ORDER {UNIQUENESS}",
    f"drafts/tally.py n=5 duplicates=1 {UNIQUENESS}",
    f"chang-roberts n=14 identities=ORDER {TERMINATION}",
    f"bully n=4 {UNIQUENESS}",
    "ring n=3 crashes=1 restarts=1",
    "chang-roberts n=7",
    "bully n=4",
    f"bully n=5 crashes=1 {THREE}",
    f"bully n=5 crashes=1 {UNIQUENESS}",
    f"bully n=6 {TERMINATION}",
    f"ring n=5 crashes=1 {TERMINATION}",
    f"ring n=6 {UNIQUENESS}",
    f"lamport n=5 crashes=1 {UNIQUENESS}",
    f"lamport n=4 {UNIQUENESS}",
    "lamport n=3 crashes=1 restarts=1",
    "lamport n=5 losses=1 --property agreement",
    f"zookeeper n=5 crashes=1 {UNIQUENESS}",
    "zookeeper n=3 crashes=1 restarts=1",
    "zookeeper n=3 led=true crashes=2 restarts=2 room=2",
    "raft n=3 early_timeouts=unlimited",
    f"raft n=5 early_timeouts=2 {UNIQUENESS}",
    "raft n=6 crashes=1",
    "paxos n=3 proposers=3",
    f"paxos n=5 crashes=1 {TERMINATION}",
    "franklin n=6",
    f"hirschberg-sinclair n=7 identities=ORDER {UNIQUENESS} {TERMINATION}",
    "echo n=4 links=any identities=1,2,3,4",
    f"randomized n=5 {TERMINATION}",
    f"itai-rodeh n=5 {UNIQUENESS}",
    f"kubernetes n=7 crashes=2 {UNIQUENESS}",
    "garcia-molina n=6 crashes=4",
    "raft-log n=4 terms=2 reads=true",
    f"lease n=5 crashes=1 restarts=1 losses=1 {UNIQUENESS}",
    "promotion n=6 crashes=2 partitions=1",
    "drafts/kraft.py n=3 crashes=1",
    "drafts/vr.py n=3 crashes=1",
    f"drafts/kraft.py n=5 {UNIQUENESS}",
    f"drafts/hasty.py n=5 crashes=1 {UNIQUENESS}",
    f"zookeeper n=3 crashes=1 restarts=1 {TERMINATION}",
    f"raft-log n=4 terms=2 reads=true {UNIQUENESS}",
    f"garcia-molina n=6 crashes=4 {THREE}",
    f"raft n=3 early_timeouts=unlimited {TERMINATION}",
    "drafts/vr.py n=4 crashes=1 wrong_suspicions=2",
    f"zookeeper n=4 room=1 {TERMINATION}",
    "paxos n=5 crashes=1 restarts=1 disk=false --property one-value",
    "drafts/kraft.py n=3 crashes=1 max_epoch=3",
    "paxos-any-vote-taken-over n=5 --property one-value",
    f"raft-vote-not-on-disk n=5 crashes=1 restarts=1 early_timeouts=1 {UNIQUENESS}",
    f"lease-counted-from-answer n=5 pauses=1 {UNIQUENESS}",
    f"elections/vote.py n=5 crashes=1 {UNIQUENESS}",
    f"bully n=6 crashes=1 restarts=1 {UNIQUENESS}",
    f"elections/ballots.py n=5 crashes=1 {UNIQUENESS}",
    f"elections/vote.py n=5 stale=true {UNIQUENESS}",
    f"elections/ballots.py n=5 disk=false crashes=1 restarts=1 {UNIQUENESS}",
)
HELD_OUT = QUESTIONS[3::4]
"""Leave these out while you tune the policy, and look at them last."""


def arguments_of(question: str) -> list[str]:
    if size := re.search(r"n=(\d+) identities=ORDER", question):
        question = question.replace("ORDER", ",".join(map(str, one_order(int(size[1]))[0])))
    model, *rest = question.split()
    return [str(ROOT / "benchmarks" / model) if model.endswith(".py") else model, *rest]
