"""``Upgrades``: the steps of a rolling upgrade. ``loading/versions/merging.py`` puts the versions beneath them."""

from enum import Enum
from typing import Any, ClassVar, Literal, get_args

from conclave.base.numerals import plural
from conclave.language.data.domains import Bool, Map, Range, Var
from conclave.language.election import Election
from conclave.language.params import UNLIMITED, Param
from conclave.language.rules import fault, when

Release = Literal["old", "second", "third", "fourth", "new"]
RELEASES: tuple[str, ...] = get_args(Release)


class Rollout(Enum):
    """The order in which an operator replaces the nodes."""

    ANY_ORDER = "in any order"
    ALL_STOP_FIRST = "if all nodes stop first"
    FOLLOWERS_FIRST = "if the leader is replaced last"
    WAITS_FOR_HEALTH = "if each node waits for a healthy cluster"


def releases_of(count: int) -> tuple[str, ...]:
    """Return the names of so many versions, the oldest first."""
    return (*RELEASES[: count - 1], RELEASES[-1])


def all_follow(m: Election) -> bool:
    return not m.announces() or all(m.leader_of(i) == j for j in m.Node if m.is_leader(j) for i in m.Node)


def _single_rollbacks(m: Any) -> int:
    """If all nodes stop first, none starts again until all have gone back."""
    return int(m.rollbacks * (m.n if m.rollout == Rollout.ALL_STOP_FIRST else 1))


class Upgrades(Election):
    """Each node runs one version. An upgrade stops a node like a crash, and may start it again in the next version.

    One node is stopped at a time, and no two nodes are more than one version apart.
    """

    __neighbors__: ClassVar[tuple[tuple[str, str], ...]] = ()

    upgrades = Param(UNLIMITED, "upgrades in a run, of all nodes together", least=0, unlimited=True)
    rollbacks = Param(0, "rollbacks in a run, of all nodes together", least=0)
    rollout = Param(Rollout.ANY_ORDER, "the order in which the nodes are replaced")

    installed = Map(Election.Node, Release, initial="old")
    is_stopped = Map(Election.Node, Bool)
    upgrades_left = Var(Range(lambda m: max(m.upgrades, 0) + 1), initial=lambda m: max(m.upgrades, 0))
    rollbacks_left = Var(Range(lambda m: _single_rollbacks(m) + 1), initial=_single_rollbacks)
    # A stop and a start borrow one more from these budgets, so that they have all effects of a crash and a restart.
    crashes_left = Var(Range(lambda m: max(m.crashes, 0) + 2), initial=lambda m: max(m.crashes, 0))
    restarts_left = Var(Range(lambda m: max(m.restarts, 0) + 2), initial=lambda m: max(m.restarts, 0))

    @fault(i=Election.Node, to=Release)
    def upgrade(self, i: int, to: str) -> None:
        """A node is stopped, and gets the next version."""
        when(any(self.installed[i] == earlier and to == later for earlier, later in self.__neighbors__))
        if self.upgrades != UNLIMITED:
            when(self.upgrades_left > 0)
            self.upgrades_left -= 1
        self.__replace__(i, to)

    @fault(i=Election.Node, to=Release)
    def rollback(self, i: int, to: str) -> None:
        """A node is stopped, and gets the version before."""
        when(any(self.installed[i] == later and to == earlier for earlier, later in self.__neighbors__))
        when(self.rollbacks_left > 0)
        self.rollbacks_left -= 1
        self.__replace__(i, to)

    def __replace__(self: Any, i: int, to: str) -> None:
        when(all(self.installed[j] == self.installed[i] or self.installed[j] == to for j in self.Node))
        if self.rollout != Rollout.ALL_STOP_FIRST:
            when(not any(self.is_stopped[j] for j in self.Node))
        if self.rollout == Rollout.FOLLOWERS_FIRST and self.is_leader(i):
            when(all(j == i or self.installed[j] == to for j in self.Node))
        if self.rollout == Rollout.WAITS_FOR_HEALTH:
            when(self.__is_healthy__())
        if self.crashes != UNLIMITED:
            self.crashes_left += 1
        self.crash(i)
        self.installed[i] = to
        self.is_stopped[i] = True

    def __is_healthy__(self) -> bool:
        """Return whether all nodes are up, one leads, and the others follow it if they follow anyone."""
        are_up = all(self.is_alive(i) for i in self.Node)
        return are_up and sum(self.is_leader(i) for i in self.Node) == 1 and self.__all_follow__()

    def __all_follow__(self) -> bool:
        """``all_follow`` replaces this in a model that defines ``leader_of``."""
        return True

    @fault(i=Election.Node)
    def start_again(self, i: int) -> None:
        """A stopped node starts in the version that it has got."""
        when(self.is_stopped[i])
        if self.rollout == Rollout.ALL_STOP_FIRST:
            when(all(self.installed[j] == self.installed[i] for j in self.Node))
        self.is_stopped[i] = False
        if self.restarts != UNLIMITED:
            self.restarts_left += 1
        self.restart(i)

    def restart(self, i: int) -> None:
        when(not self.is_stopped[i])
        super().restart(i)

    def never_returns(self, i: int) -> bool:
        return not self.is_stopped[i] and super().never_returns(i)

    def __may_crash__(self, i: int) -> bool:
        return i in self.Node and self.is_alive(i)

    def __fault_phrases__(self) -> list[str]:
        """Return what the scope of a verdict says of the rollout."""
        upgrades = "upgrades" if self.upgrades == UNLIMITED else f"at most {plural(self.upgrades, 'upgrade')}"
        rollbacks = f"at most {plural(self.rollbacks, 'rollback')}"
        return [f"{upgrades} {self.rollout.value}"] * (self.upgrades != 0) + [rollbacks] * (self.rollbacks != 0)

    def __runs__(self, i: Any, release: str) -> bool:
        """Return whether a process is a node with this version."""
        return i in self.Node and self.installed[i] == release
