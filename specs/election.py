"""The properties of every election, stated once over the view that ``Election`` offers.

State properties are checked in every reachable state, in quiescent states (only faults are enabled), or in terminal
states (no step is enabled). Temporal properties are checked on every fair run.

No leader and no agreement is required while none can be elected (see ``Election.can_elect``: no node is live, or no
majority is up). ``termination`` and ``recovery`` define what is required of a run in which that changes.
"""

from __future__ import annotations

from functools import reduce
from operator import or_

from conclave.base.errors import ModelMistake
from conclave.language.classes.declarations import SUBJECT
from conclave.language.election import Election
from conclave.language.formulas.formula import (
    AG,
    EF,
    Formula,
    always,
    atom,
    eventually,
    eventually_always,
    implies,
    step,
)
from conclave.language.model import position_of
from conclave.language.properties import (
    LeftOut,
    empty_where,
    forgets_nothing,
    in_every_state,
    left_out,
    temporal,
    told_by,
    when_quiescent,
    when_stuck,
)
from conclave.language.rules import RuleKind

CAN_ELECT = atom("can elect")

ABOUT_FOLLOWERS = ("no dead leader", "agreement", "no stuck state", "recovery", "no dead end")
"""The properties that need ``leader_of``."""


@in_every_state
@told_by(lambda m: who_follows_whom(m))
def uniqueness(m: Election) -> bool:
    """There is at most one live leader (per term, if the model has terms)."""
    return all(
        not (m.is_alive(i) and m.is_alive(j) and m.is_leader(i) and m.is_leader(j) and m.term_of(i) == m.term_of(j))
        for i in m.Node
        for j in m.Node
        if i < j
    )


@in_every_state
@empty_where("the model never rules out a leader (see is_rightful)")
@told_by(lambda m: who_follows_whom(m))
def validity(m: Election) -> bool:
    """Every live leader is a node that the algorithm allows to lead, such as the highest live node."""
    return all(not (m.is_alive(i) and m.is_leader(i)) or m.is_rightful(i) for i in m.Node)


@when_quiescent
@empty_where("no live node can follow a crashed leader", is_left_out=True)
@told_by(lambda m: who_follows_whom(m))
def no_dead_leader(m: Election) -> bool:
    """In every quiescent state, no live node follows a leader that is down."""
    return all(not m.is_alive(i) or not any(m.leader_of(i) == j and not m.is_alive(j) for j in m.Node) for i in m.Node)


@when_quiescent
@told_by(lambda m: who_follows_whom(m))
def agreement(m: Election) -> bool:
    """In every quiescent state in which a leader can be elected, all live nodes follow the same live leader."""
    return agreed(m) or not m.can_elect()


@when_stuck
@told_by(lambda m: who_follows_whom(m))
def no_stuck_state(m: Election) -> bool:
    """In every terminal state in which a leader can be elected, all live nodes agree on one live leader."""
    return agreed(m) or not m.can_elect()


def agreed(m: Election) -> bool:
    """All live nodes follow one live leader (or, if leaders do not announce themselves, none follows another)."""
    return any(agreed_on(m, leader) for leader in m.Node)


def agreed_on(m: Election, leader: int) -> bool:
    """Node ``leader`` is live and leads, and no live node follows another (see ``agreed``)."""
    return (
        m.is_alive(leader)
        and m.is_leader(leader)
        and all(
            not m.is_alive(i) or m.leader_of(i) == leader or (m.leader_of(i) is None and not m.announces())
            for i in m.Node
        )
    )


def elected(m: Election) -> bool:
    """Some live node leads."""
    return any(m.is_alive(i) and m.is_leader(i) for i in m.Node)


@temporal(otherwise="no live node leads", told_by=lambda m: who_follows_whom(m))
def termination(m: Election) -> Formula | LeftOut:
    """Every fair run in which faults stop eventually has a live leader, unless electing one becomes permanently
    impossible.

    If no leader can be elected only for a while, one is required afterwards: once a majority is back, it has to elect.
    A run in which this changes forever also requires a leader: faults have stopped, so the model itself causes the
    changes.

    Bounded faults stop by themselves. Faults that may happen any number of times are assumed to stop, except for wrong
    suspicions: a failure detector may be wrong infinitely often.
    """
    return provided_faults_stop(m, eventually(atom(elected)) | eventually_always(~CAN_ELECT))


@temporal(
    otherwise="the live nodes do not agree on one live leader permanently",
    told_by=lambda m: who_follows_whom(m),
    witness=lambda m: leader_crashes(m) if m.crashes else CAN_ELECT,
    lacking="no leader ever crashes",
)
def recovery(m: Election) -> Formula | LeftOut:
    """In every fair run in which faults stop, the live nodes eventually agree on one live leader permanently, even
    after crashes.

    From some state on, a live node leads and every live node follows it, except in states in which no leader can be
    elected: after each of them it is the same leader. Faults stop as in ``termination``. The property is checked only
    if nodes may crash. It holds vacuously if no leader ever crashes.
    """
    if m.crashes == 0 and not hasattr(m, SUBJECT):  # actors check it on request, or if they are never quiescent
        return left_out("no node can crash")
    if _is_lock(m):  # nodes may take turns
        return provided_faults_stop(m, always(eventually(atom(elected) | ~CAN_ELECT)))
    settled = [eventually_always(atom(agreed_on, arguments=(i,)) | ~CAN_ELECT) for i in m.Node]
    return provided_faults_stop(m, reduce(or_, settled))


def _is_lock(m: Election) -> bool:
    """Return whether the model is of programs that only ever know whether they lead themselves."""
    return hasattr(m, "__is_lock__") and bool(m.__is_lock__())


def recovery_if_runs_end(m: Election) -> Formula | LeftOut:
    """``recovery`` without naming a node. In a run that ends, the leader of the last state leads permanently."""
    return provided_faults_stop(m, eventually_always(atom(agreed) | ~CAN_ELECT))


@temporal(
    otherwise="agreement on a live leader is no longer reachable",
    told_by=lambda m: who_follows_whom(m),
)
def no_dead_end(m: Election) -> Formula:
    """From every reachable state in which a leader can be elected, a state is reachable in which all live nodes follow
    one live leader.

    Further crashes do not count as a way to get there. If ``termination`` fails and this property holds, an election
    may go on forever, but agreement always stays reachable.
    """
    return AG(implies(CAN_ELECT, EF(atom(agreed))))


def provided_faults_stop(m: Election, claim: Formula) -> Formula | LeftOut:
    """Restrict ``claim`` to runs with finitely many faults, if the model allows infinitely many.

    Wrong suspicions do not count as faults here.
    """
    if forgets_nothing(m):
        return left_out("a network that may lose, duplicate and reorder any number of messages may lose all of them")
    unbounded = [
        rule.name
        for rule in m.rules
        if rule.kind is RuleKind.FAULT and rule.name != "suspect_wrongly" and not rule.is_bounded
    ]
    return implies(eventually_always(~step(*unbounded)), claim) if unbounded else claim


def leader_crashes(m: Election) -> Formula:
    """A leader crashes."""
    return reduce(or_, [step(f"crash(i={i})") & atom(leads, arguments=(i,)) for i in m.Node])


def leads(m: Election, i: int) -> bool:
    """Node ``i`` is up and leads."""
    return m.is_alive(i) and m.is_leader(i)


def who_follows_whom(m: Election) -> str:
    """Describe whom the nodes follow: "node 0 is down; node 1 leads; node 2 knows of no leader"."""
    nodes_by_belief: dict[tuple[str, str], list[int]] = {}
    for i in m.Node:
        nodes_by_belief.setdefault(belief(m, i), []).append(i)
    clauses = []
    for (singular, plural), nodes in nodes_by_belief.items():
        *rest, last = nodes
        clauses.append(f"nodes {', '.join(map(str, rest))} and {last} {plural}" if rest else f"node {last} {singular}")
    return "; ".join(clauses)


def belief(m: Election, i: int) -> tuple[str, str]:
    """Describe whom node ``i`` follows, as a verb phrase in the singular and in the plural."""
    if not m.is_alive(i):
        return "is down", "are down"
    if hasattr(m, "__has_ended__") and m.__has_ended__(i):
        return "has ended", "have ended"
    if m.is_leader(i):
        return "leads", "lead"
    if type(m).leader_of is Election.leader_of or _is_lock(m):
        return "does not lead", "do not lead"
    leader = m.leader_of(i)
    if leader is None:
        return "knows of no leader", "know of no leader"
    if leader not in m.Node:
        position = position_of(type(m).leader_of)
        raise ModelMistake(f"leader_of({i}) is {leader}, which is no node", "return None for nobody", position)
    state = ", which is down" if not m.is_alive(leader) else "" if m.is_leader(leader) else ", which does not lead"
    return f"follows node {leader}{state}", f"follow node {leader}{state}"
