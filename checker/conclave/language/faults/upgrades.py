"""``Upgrades``: the steps of a rolling upgrade. ``loading/versions/merging.py`` puts the versions beneath them."""

from collections.abc import Mapping
from enum import Enum
from typing import Any, ClassVar, Literal, get_args

from conclave.base.numerals import plural
from conclave.language.data.domains import Bool, Map, Range, Var
from conclave.language.data.expressions import Expression
from conclave.language.election import Election
from conclave.language.faults.version_views import as_version, releases_in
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


def _single_rollbacks(values: Mapping[str, Any]) -> int:
    """If all nodes stop first, none starts again until all have gone back."""
    return int(values["rollbacks"] * (values["n"] if values["rollout"] == Rollout.ALL_STOP_FIRST else 1))


def starts_in_rollout(values: Mapping[str, Any], versions: int) -> int:
    """Return how often nodes may be stopped and started, with these parameters and so many versions."""
    rollbacks = _single_rollbacks(values)
    upgrades = values["n"] * (versions - 1) + rollbacks
    return int(rollbacks + (upgrades if values["upgrades"] == UNLIMITED else min(upgrades, values["upgrades"])))


def version_of(m: Any, i: int) -> Release:
    """Return the version that a node runs in a rolling upgrade: ``"old"``, ``"second"`` and so on, or ``"new"``.

    m: the model. If it is checked alone, all nodes are ``"new"``.
    i: the node.

    Example, in a model::

        @invariant
        def leaders_are_new(self):
            return all(version_of(self, i) == "new" for i in self.Node if self.leads[i])
    """
    for release in releases_in(m)[:-1]:
        if m.installed[i] == release:
            return release  # type: ignore[return-value]
    return "new"


def as_node[M](m: M, i: int) -> M:
    """Return the model as a node sees it in a rolling upgrade, with the helpers and parameters of its version.

    m: the model. If it is checked alone, the result is the model itself.
    i: the node.

    Example, in a model::

        def may_lead(self, i):
            return self.is_alive(i)

        @invariant
        def leaders_may_lead(self):
            return all(as_node(self, i).may_lead(i) for i in self.Node if self.leads[i])
    """
    mix: Any = m
    view: M = as_version(m, "new")
    for release in releases_in(m)[:-1]:
        if mix.installed[i] == release:
            view = as_version(m, release)
    return view


_ROLLBACKS: Any = Expression(_single_rollbacks, "rollbacks")


class Upgrades(Election):
    """Each node runs one version. An upgrade stops a node like a crash, and may start it again in the next version.

    One node is stopped at a time, and no two nodes are more than one version apart.
    """

    __neighbors__: ClassVar[tuple[tuple[str, str], ...]] = ()
    __views__: ClassVar[Mapping[str, Any]]
    """By release, the class by which a version's code sees the mix; see ``loading/versions/views.py``."""

    upgrades = Param(UNLIMITED, "upgrades in a run, of all nodes together", least=0, unlimited=True)
    rollbacks = Param(0, "rollbacks in a run, of all nodes together", least=0)
    rollout = Param(Rollout.ANY_ORDER, "the order in which the nodes are replaced")

    installed = Map(Election.Node, Release, initial="old")
    is_stopped = Map(Election.Node, Bool)
    upgrades_left = Var(Range(lambda m: max(m.upgrades, 0) + 1), initial=lambda m: max(m.upgrades, 0))
    rollbacks_left = Var(Range(_ROLLBACKS + 1), initial=_ROLLBACKS)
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
        when(self.__may_replace__(i, to))
        if self.crashes != UNLIMITED:
            self.crashes_left += 1
        self.crash(i)
        self.installed[i] = to
        self.is_stopped[i] = True

    def __may_replace__(self, i: int, to: str) -> bool:
        if not all(self.installed[j] == self.installed[i] or self.installed[j] == to for j in self.Node):
            return False
        if self.rollout != Rollout.ALL_STOP_FIRST and any(self.is_stopped[j] for j in self.Node):
            return False
        if self.rollout == Rollout.FOLLOWERS_FIRST and self.is_leader(i):
            return all(j == i or self.installed[j] == to for j in self.Node)
        return self.rollout != Rollout.WAITS_FOR_HEALTH or self.__is_healthy__()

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

    def __as_instance_of__(self, cls: type) -> Any:
        """Return an instance of the class of the mix, or of that of a version, which shares all state with this one."""
        other: Any = object.__new__(cls)
        object.__setattr__(other, "__dict__", vars(self))
        return other
