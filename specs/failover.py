"""What ``conclave failover`` observes in each state of its runs."""

from conclave.language.election import Election, is_cut_off
from conclave.language.isolation import is_working_leader
from conclave.specs.election import Goal, follows


def has_working_leader(m: Election) -> bool:
    return any(is_working_leader(m, i) for i in m.Node)


def reaches_service(m: Election, i: int) -> bool:
    return m.__reaches_service__(i)


def goal_of_failover(m: Election) -> Goal:
    """Return what has to last for one leader after a sampled failover, whose faults may last, too."""
    return works_alone if type(m).leader_of is Election.leader_of else works_with_followers


def works_alone(m: Election, leader: int) -> bool:
    """Node ``leader`` is a working leader, and no node in its reach leads."""
    return (
        is_working_leader(m, leader)
        and not m.__is_starting__()
        and not any(is_in_reach(m, i, leader) and m.is_leader(i) for i in m.Node)
    )


def works_with_followers(m: Election, leader: int) -> bool:
    return works_alone(m, leader) and all(not is_in_reach(m, i, leader) or follows(m, i, leader) for i in m.Node)


def is_in_reach(m: Election, i: int, leader: int) -> bool:
    """Node ``i`` is another live node, and can learn who leads."""
    return i != leader and m.is_alive(i) and m.can_hear(i, leader) and not is_cut_off(m, i)
