"""``Actor``: all that the author of an actor sees."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, Any, ClassVar, TypeVar

from conclave.actors.predicates import truth_of
from conclave.language.election import AllBut
from conclave.language.params import Parameter
from conclave.language.party import Parties

if TYPE_CHECKING:
    from conclave.actors.runtime import Runtime

T = TypeVar("T")


class Actor:
    """A node written in ordinary Python: Conclave checks the class itself, and ``conclave serve`` runs it.

    Each call of a handler is one step. A crash loses all attributes and timers; only the dict ``disk`` survives.
    The body of the class may declare parameters (``Param``), parties (``Party``) and invariants (``@invariant``).
    """

    __slots__ = ("__dict__", "__weakref__", "_runtime")
    _runtime: Runtime

    leader: Any = None
    """The node that this one follows: ``me`` if it leads, None for nobody."""
    term: Any = 0
    """Leaders of different terms may coexist."""

    claims: ClassVar[tuple[str, ...] | AllBut | None] = None
    """The properties of elections to check, as in ``Election``."""
    announces: ClassVar[bool] = True
    """Whether the leader tells the others."""
    needs_majority: ClassVar[bool] = False
    """Whether no leader is required while half of the nodes are down."""
    harmless: ClassVar[tuple[str, ...]] = ()
    """Names of globals and class attributes that change without any effect on actors, such as a cache."""

    def __init_subclass__(cls, **keywords: Any) -> None:
        super().__init_subclass__(**keywords)
        for name, value in list(vars(cls).items()):
            if isinstance(value, Parameter | Parties):
                setattr(cls, name, Declared(name, value))

    # What happens to an actor.

    def on_start(self) -> None:
        """The process starts."""

    def on_restart(self) -> None:
        """The process starts again after a crash."""
        self.on_start()

    def on_message(self, sender: int, message: Any) -> None:
        """A message arrives for which ``run`` is not waiting."""

    def on_timeout(self, timer: Any) -> None:
        """A timer expires, once."""

    def on_request(self, sender: int, request: Any) -> Any:
        """Return the reply to a ``request`` of another actor."""
        raise NotImplementedError(f"{type(self).__name__} gets a request: define on_request(self, sender, request)")

    async def run(self) -> None:
        """A loop that begins after ``on_start`` or ``on_restart``. From one ``await`` to the next is one step."""

    # What it knows.

    @property
    def me(self) -> int:
        """Its number: nodes count from 0, and parties follow."""
        return self._runtime.me

    @property
    def n(self) -> int:
        """The number of nodes."""
        return self._runtime.cast.n

    @property
    def others(self) -> list[int]:
        """All other nodes."""
        return [j for j in range(self.n) if j != self.me]

    @property
    def disk(self) -> dict[Any, Any]:
        """Stable storage. A write is durable before the next message leaves, and when the step ends."""
        return self._runtime.disk

    def suspects(self, j: int) -> bool:
        """Whether the failure detector suspects ``j`` to be down."""
        return self._runtime.cast.member(j) != self.me and self._runtime.suspects(j)

    def now(self) -> int:
        """The ticks on this process's own clock, which starts at the first call: only differences have a meaning."""
        return self._runtime.now()

    # What it can do.

    def send(self, target: int, message: Any) -> None:
        """Send a copy of a message."""
        self._runtime.send(self._runtime.cast.member(target), message)

    def set_timer(self, name: Hashable, ticks: int | None = None) -> None:
        """Have ``on_timeout(name)`` called after so many ticks; without ticks, at any later time."""
        self._runtime.set_timer(name, ticks)

    def cancel_timer(self, name: Hashable) -> None:
        """Stop a timer, if it runs."""
        self._runtime.cancel_timer(name)

    def choose(self, options: Iterable[T]) -> T:
        """One of the options, at random. The checker tries all."""
        listed = list(options)
        if not listed:
            raise ValueError("choose() needs at least one option")
        if isinstance(options, set | frozenset):
            listed.sort(key=repr)
        return listed[self._runtime.choose(listed)]

    async def sleep(self, ticks: int | None = None) -> None:
        """Wait so many ticks; without ticks, for any time."""
        await self._runtime.sleep(ticks)

    async def receive(self, timeout: int | None = None) -> tuple[int, Any]:
        """The sender and the next message. Raises ``TimeoutError`` after ``timeout`` ticks."""
        return await self._runtime.receive(timeout)

    async def request(self, target: int, request: Any, timeout: int | None = None) -> Any:
        """What ``on_request`` of the target returns. Raises ``TimeoutError`` after ``timeout`` ticks."""
        return await self._runtime.request(self._runtime.cast.member(target), request, timeout)

    # For the checker alone.

    def is_within(self) -> bool:
        """False in states that the search is not to enter, although the actor would: ``self.term <= 3``."""
        return True

    def is_rightful(self, actors: Actors) -> bool:
        """Whether the algorithm allows this node to lead: what *validity* asks of a leader.

        If it does not look at others, leave the parameter ``actors`` out: that is faster.
        """
        return True

    def awaits_message(self, timer: Any, source: int, target: int, message: Any) -> bool:
        """Assume that a timer does not expire while this message, from or to this actor, is in transit."""
        return False

    def awaits_actor(self, timer: Any, other: Any) -> bool:
        """Assume that a timer does not expire while another running actor is in this state."""
        return False

    def state(self) -> Any:
        """For adapters: all that the actor's future depends on, besides disk, timers and ``run``. Default: all."""
        return self


class Declared:
    """A parameter or a party in the body of an actor's class. An actor reads its value, or the party's number."""

    def __init__(self, name: str, declaration: Parameter | Parties) -> None:
        self.name, self.declaration = name, declaration

    def __get__(self, actor: Actor | None, owner: type) -> Any:
        return self.declaration if actor is None else actor._runtime.cast.values[self.name]

    def __set__(self, actor: Actor, value: Any) -> None:
        raise AttributeError(f"self.{self.name} is declared in the class and never changes")


class Actors:
    """What an invariant sees. It iterates over the running nodes; ``actors[i]`` is None if ``i`` does not run.

    A party is an attribute: ``actors.store``. ``disks[i]`` is also there while ``i`` is down.
    """

    def __init__(self, runtimes: Sequence[Runtime]) -> None:
        self._runtimes, self._cast = runtimes, runtimes[0].cast

    def __iter__(self) -> Iterator[Any]:
        return (one.actor for one in self._runtimes[: self._cast.n] if one.actor is not None)

    def __len__(self) -> int:
        return sum(1 for _ in self)

    def __getitem__(self, number: int) -> Any:
        return self._runtimes[number].actor

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or name not in self._cast.parties:
            raise AttributeError(f"there is no party {name}; loop over the nodes: for actor in actors")
        numbers = self._cast.values[name]
        return self[numbers] if isinstance(numbers, int) else [self[k] for k in numbers]

    def everybody(self) -> list[Any]:
        """The running nodes and parties."""
        return [one.actor for one in self._runtimes if one.actor is not None]

    @property
    def disks(self) -> list[dict[Any, Any]]:
        """The disk of each node and party."""
        return [one.disk for one in self._runtimes]


def defines(kind: type[Actor], name: str) -> bool:
    """Whether a class has a method of its own in place of that of ``Actor``."""
    method = getattr(kind, name)
    return callable(method) and not isinstance(method, type) and method is not getattr(Actor, name)


def is_rightful_alone(kind: type[Actor]) -> bool:
    """Whether a class has an ``is_rightful`` that takes no other actors."""
    return defines(kind, "is_rightful") and kind.is_rightful.__code__.co_argcount == 1


def view_of(actor: Any) -> tuple[Any, Any, bool]:
    """What the properties of an election read: the leader, the term, and whether it may lead as far as it can tell."""
    leader = actor.leader
    is_asked = leader == actor.me and is_rightful_alone(type(actor))
    return leader, actor.term, not is_asked or truth_of(actor.is_rightful(), actor.is_rightful)


def state_of(actor: Actor) -> Any:
    """What ``state`` returns. Many actors have an attribute of that name instead."""
    kind = type(actor)
    return kind.state(actor) if defines(kind, "state") else actor
