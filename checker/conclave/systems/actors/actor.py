"""The public base class ``Actor``, and the view of all actors that invariants receive.

An actor does nothing by itself: it passes each query and action to its ``_runtime``. The checker and ``conclave serve``
supply different runtimes, so the class that is checked is the class that runs. This module knows the runtime only as a
protocol.
"""

from collections.abc import Hashable, Iterable, Iterator, Mapping, Sequence
from typing import Any, ClassVar, Protocol

from conclave.language.election import Claims
from conclave.language.faults.survived import SURVIVED_FAULTS, SURVIVES
from conclave.language.params import Parameter
from conclave.language.party import Parties

HANDLERS = ("on_start", "on_restart", "on_message", "on_timeout", "on_request", "run")


class _Config(Protocol):
    """What an actor reads of its ``ActorConfig``."""

    @property
    def n(self) -> int: ...
    @property
    def values(self) -> Mapping[str, Any]: ...
    @property
    def parties(self) -> Mapping[str, Parties]: ...
    def member(self, number: Any) -> int: ...


class _Runtime(Protocol):
    """What an actor needs of the ``Runtime`` that drives it."""

    me: int
    disk: dict[Any, Any]
    actor: Actor | None

    @property
    def config(self) -> _Config: ...
    def suspects(self, j: int) -> bool: ...
    def now(self) -> int: ...
    def send(self, target: int, message: Any) -> None: ...
    def set_timer(self, name: Hashable, ticks: int | None) -> None: ...
    def cancel_timer(self, name: Hashable) -> None: ...
    def choose(self, options: Sequence[Any], at_random: bool) -> int: ...
    async def sleep(self, ticks: int | None) -> None: ...
    async def receive(self, timeout: int | None) -> tuple[int, Any]: ...
    async def request(self, target: int, request: Any, timeout: int | None) -> Any: ...


class Actor:
    """A node written in ordinary Python: Conclave checks the class itself, and ``conclave serve`` runs it.

    Each call of a handler is one step. A crash loses all attributes and timers; only the dict ``disk`` survives.
    The body of the class may declare parameters (``Param``), parties (``Party``) and invariants (``@invariant``).

    Example::

        class Follower(Actor):
            def on_start(self):
                if self.me == 0:
                    self.leader = 0
                    for j in self.others:
                        self.send(j, "I lead")

            def on_message(self, sender, message):
                self.leader = sender
    """

    __slots__ = ("__dict__", "__weakref__", "_runtime")
    _runtime: _Runtime

    leader: Any = None
    """The node that this one follows: ``me`` if it leads, None for nobody."""
    term: Any = 0
    """The current term. Leaders of different terms may coexist."""

    claims: ClassVar[Claims | None] = None
    """The properties of elections to check, as in ``Election``."""
    announces: ClassVar[bool] = True
    """Whether the leader announces itself to the others."""
    needs_majority: ClassVar[bool] = False
    """Whether no leader is required while half of the nodes are down."""
    harmless: ClassVar[tuple[str, ...]] = ()
    """Names of globals and class attributes that change without any effect on actors, such as a cache."""

    __is_virtual__: ClassVar[bool] = False
    """Whether the class exists only on the checker's virtual machine, so that it cannot be served."""
    __has_own_modules__: ClassVar[bool] = False
    """Whether each process imports the class anew, and so has its own version of each property."""

    def __init_subclass__(cls, **keywords: Any) -> None:
        if SURVIVES in keywords:  # its model class validates it
            setattr(cls, SURVIVED_FAULTS, keywords.pop(SURVIVES))
        super().__init_subclass__(**keywords)
        for name, value in list(vars(cls).items()):
            if isinstance(value, Parameter | Parties):
                setattr(cls, name, DeclaredAttribute(name, value))

    # Handlers

    def on_start(self) -> None:
        """Called when the process starts."""

    def on_restart(self) -> None:
        """Called when the process restarts after a crash."""
        self.on_start()

    def on_message(self, sender: int, message: Any) -> None:
        """Called for a message that ``run`` is not waiting for."""

    def on_timeout(self, timer: Any) -> None:
        """Called once when a timer expires."""

    def on_request(self, sender: int, request: Any) -> Any:
        """Return the reply to a ``request`` of another actor."""
        raise NotImplementedError(f"{type(self).__name__} gets a request: define on_request(self, sender, request)")

    async def run(self) -> None:
        """The main loop, started after ``on_start`` or ``on_restart``. The code between two awaits is one step."""

    # Queries

    @property
    def me(self) -> int:
        """This actor's number. Nodes count from 0, and parties follow them."""
        return self._runtime.me

    @property
    def n(self) -> int:
        """The number of nodes."""
        return self._runtime.config.n

    @property
    def others(self) -> list[int]:
        """All other nodes."""
        return [j for j in range(self.n) if j != self.me]

    @property
    def disk(self) -> dict[Any, Any]:
        """Stable storage. A write is durable before the next message leaves, and when the step ends."""
        return self._runtime.disk

    def suspects(self, j: int) -> bool:
        """Return whether the failure detector suspects that ``j`` is down."""
        return self._runtime.config.member(j) != self.me and self._runtime.suspects(j)

    def now(self) -> int:
        """Return the local clock in ticks. It starts at the first call, so only differences are meaningful."""
        return self._runtime.now()

    # Actions

    def send(self, target: int, message: Any) -> None:
        """Send a copy of a message."""
        self._runtime.send(self._runtime.config.member(target), message)

    def set_timer(self, name: Hashable, ticks: int | None = None) -> None:
        """Call ``on_timeout(name)`` after ``ticks``, or at any later time if ``ticks`` is None."""
        self._runtime.set_timer(name, ticks)

    def cancel_timer(self, name: Hashable) -> None:
        """Cancel a timer if it is running."""
        self._runtime.cancel_timer(name)

    def choose[T](self, options: Iterable[T], *, at_random: bool = False) -> T:
        """Return one of the options. The checker explores all; with ``at_random``, each has the same probability."""
        choices = list(options)
        if not choices:
            raise ValueError("choose() needs at least one option")
        if isinstance(options, set | frozenset):
            # The order of a set differs between processes, and a choice is replayed by its index.
            choices.sort(key=repr)
        return choices[self._runtime.choose(choices, bool(at_random))]

    async def sleep(self, ticks: int | None = None) -> None:
        """Wait for ``ticks``, or for any time if ``ticks`` is None."""
        await self._runtime.sleep(ticks)

    async def receive(self, timeout: int | None = None) -> tuple[int, Any]:
        """Return the sender and the next message. Raise ``TimeoutError`` after ``timeout`` ticks."""
        return await self._runtime.receive(timeout)

    async def request(self, target: int, request: Any, timeout: int | None = None) -> Any:
        """Return the reply of the target's ``on_request``. Raise ``TimeoutError`` after ``timeout`` ticks."""
        return await self._runtime.request(self._runtime.config.member(target), request, timeout)

    # Used only by the checker

    def is_within(self) -> bool:
        """Bound the search: return False in states that it must not enter, as in ``self.term <= 3``."""
        return True

    def is_rightful(self, actors: Actors) -> bool:
        """Return whether the algorithm allows this node to lead; *validity* requires this of every leader.

        Omit the parameter ``actors`` if it is not needed, which makes checking faster.
        """
        return True

    def awaits_message(self, timer: Any, source: int, target: int, message: Any) -> bool:
        """Assume that a timer does not expire while this message, from or to this actor, is in transit."""
        return False

    def awaits_actor(self, timer: Any, other: Any) -> bool:
        """Assume that a timer does not expire while another running actor is in this state."""
        return False

    def state(self) -> Any:
        """Return everything that the actor's future depends on, besides disk, timers and ``run``. For adapters."""
        return self


class DeclaredAttribute:
    """Descriptor for a parameter or party of an actor class. Instances read its value, or the party's number."""

    def __init__(self, name: str, declaration: Parameter | Parties) -> None:
        self.name = name
        self.declaration = declaration

    def __get__(self, actor: Actor | None, owner: type) -> Any:
        return self.declaration if actor is None else actor._runtime.config.values[self.name]

    def __set__(self, actor: Actor, value: Any) -> None:
        raise AttributeError(f"self.{self.name} is declared in the class and never changes")


class Actors:
    """The argument of an invariant. Iteration yields the running nodes; ``actors[i]`` is None if ``i`` is down.

    Parties are attributes, as in ``actors.store``. ``disks[i]`` is available even while ``i`` is down.
    """

    def __init__(self, runtimes: Sequence[_Runtime]) -> None:
        self._runtimes = runtimes
        self._config = runtimes[0].config

    def __iter__(self) -> Iterator[Any]:
        return (runtime.actor for runtime in self._runtimes[: self._config.n] if runtime.actor is not None)

    def __len__(self) -> int:
        return sum(1 for _ in self)

    def __getitem__(self, number: int) -> Any:
        return self._runtimes[number].actor

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or name not in self._config.parties:
            raise AttributeError(f"there is no party {name}; loop over the nodes: for actor in actors")
        numbers = self._config.values[name]
        if isinstance(numbers, int):
            return self[numbers]
        return [self[k] for k in numbers]

    def everybody(self) -> list[Any]:
        return [runtime.actor for runtime in self._runtimes if runtime.actor is not None]

    @property
    def disks(self) -> list[dict[Any, Any]]:
        """The disk of each node and party."""
        return [runtime.disk for runtime in self._runtimes]


def overrides(cls: type[Actor], name: str) -> bool:
    """Return whether ``cls`` overrides a method of ``Actor``."""
    method = getattr(cls, name)
    return callable(method) and not isinstance(method, type) and method is not getattr(Actor, name)


def has_local_is_rightful(cls: type[Actor]) -> bool:
    """Return whether ``cls`` has an ``is_rightful`` without the parameter ``actors``."""
    return overrides(cls, "is_rightful") and cls.is_rightful.__code__.co_argcount == 1


def election_view(actor: Any) -> tuple[Any, Any, bool]:
    """Return what the election properties read: the leader, the term, and the local ``is_rightful``."""
    leader = actor.leader
    if leader != actor.me or not has_local_is_rightful(type(actor)):
        return leader, actor.term, True
    from conclave.systems.actors.predicates import truth_of

    return leader, actor.term, truth_of(actor.is_rightful(), actor.is_rightful)


def state_of(actor: Actor) -> Any:
    """Return the result of ``state()``, allowing for actors that use ``state`` as an attribute."""
    cls = type(actor)
    return cls.state(actor) if overrides(cls, "state") else actor
