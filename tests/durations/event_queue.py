"""A discrete-event simulation that makes every choice.

Conclave counts how long timers and messages have waited, and decides late. Here an event gets its absolute time at
once, when the timer starts or the message is sent, and the clock cannot pass an event that can happen.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from itertools import combinations, product
from typing import Any, NamedTuple

from tests.durations.notation import Effect, Handler, Program
from tests.durations.timed_graph import Edge, TimedGraph

NEVER = float("inf")
TIMEOUT = "timeout"


class Expiry(NamedTuple):
    timer: tuple[str, tuple[int, ...]]
    at: int
    latest: float
    is_random: bool


class Arrival(NamedTuple):
    link: tuple[int, int]
    content: Any
    at: int
    latest: int


class Outage(NamedTuple):
    """A paused or hung node, or a stalled link. ``kind`` is the name of its budget."""

    kind: str
    victim: Any
    until: float


class World(NamedTuple):
    now: int
    values: tuple[tuple[Any, ...], ...]
    spent: tuple[str, ...] = ()
    expiries: tuple[Expiry, ...] = ()
    arrivals: tuple[Arrival, ...] = ()
    outages: frozenset[Outage] = frozenset()
    down: frozenset[int] = frozenset()
    apart: frozenset[int] = frozenset()
    draws: frozenset[tuple[Any, int]] = frozenset()
    """Who has had a random expiry, and until when another would tie with it."""

    def suffers(self, kind: str, victim: Any) -> bool:
        return any(outage[:2] == (kind, victim) for outage in self.outages)

    def relieved(self, victim: Any) -> World:
        return self._replace(outages=frozenset(outage for outage in self.outages if outage.victim != victim))

    def without_arrival(self, k: int) -> World:
        return self._replace(arrivals=self.arrivals[:k] + self.arrivals[k + 1 :])

    def paying(self, fault: str, amount: int = 1) -> World:
        return self._replace(spent=tuple(sorted(self.spent + (fault,) * amount)))

    def at_time_zero(self) -> World:
        """Worlds that differ only by a shift of time have the same future."""

        def shifted(event: Any) -> Any:
            return event._replace(at=max(event.at - self.now, 0), latest=max(event.latest - self.now, 0))

        return self._replace(
            now=0,
            expiries=tuple(map(shifted, self.expiries)),
            arrivals=tuple(map(shifted, self.arrivals)),
            outages=frozenset(outage._replace(until=outage.until - self.now) for outage in self.outages),
            draws=frozenset((who, until - self.now) for who, until in self.draws if until >= self.now),
        )


class Move(NamedTuple):
    """A step, before the events that it causes are scheduled."""

    world: World
    effect: Effect | None = None
    duty: tuple[str, Any] | None = None
    is_tie: bool = False
    is_due: bool = False
    is_last_chance: bool = False
    """Whether it would be due whatever time had been chosen for it."""
    cause: Any = None
    """``TIMEOUT`` for an expiry, and for a receipt the index of its message in ``World.arrivals``."""


class Simulation:
    """All runs of a model whose events happen at multiples of ``grain``."""

    def __init__(self, source: str, grain: int = 1, **parameters: Any) -> None:
        self.program = Program(source, parameters)
        self.model = self.program.model
        self.grain = grain
        self._run = cache(self.program.run)

    def graph(self, most: int) -> TimedGraph:
        return TimedGraph(self._initial_worlds(), self._edges, World.at_time_zero, most)

    def _initial_worlds(self) -> Iterator[World]:
        for values in self.program.beginnings():
            yield from self._scheduled(Move(World(0, values)))

    def leaders(self, world: World) -> list[int]:
        is_leader = type(self.model).is_leader
        up = (i for i in self.program.nodes if i not in world.down)
        return [i for i in up if self.program.evaluate(is_leader, world.values, i)]

    def lacks_leader(self, world: World) -> bool:
        """Whether no node leads, though one is up and no fault lasts."""
        is_excused = world.outages or world.apart or len(world.down) == len(self.program.nodes)
        return not is_excused and not self.leaders(world)

    def _edges(self, world: World) -> Iterator[Edge]:
        moves = [*self._expiries(world), *self._receipts(world), *self._rules(world), *self._repairs(world)]
        if not any(move.is_due for move in moves):
            moves += self._ticks(world)
        if not any(move.is_last_chance for move in moves):
            moves += self._gains(world)
        for move in (*moves, *self._node_faults(world), *self._link_faults(world)):
            for after in self._scheduled(move):
                yield Edge(after, after.now - world.now, move.duty, move.is_tie, after.spent != world.spent, move.cause)

    # Scheduling

    def _scheduled(self, move: Move) -> Iterator[World]:
        effect = move.effect or Effect(move.world.values)
        world = move.world._replace(values=effect.values)
        latest = world.now + self.model.latency
        sent = [
            [Arrival((source, target), content, at, latest) for at in self._times(world.now, latest)]
            for source, target, content in effect.sent
        ]
        for new in product(*sent):
            posted = self._with_arrivals(world, (*world.arrivals, *new))
            for expiries in product(*self._running_timers(posted, effect)):
                yield posted._replace(expiries=expiries)

    def _times(self, first: int, last: int) -> range:
        assert first % self.grain == last % self.grain == 0, "the grain does not divide a duration"
        return range(first, last + 1, self.grain)

    def _with_arrivals(self, world: World, arrivals: tuple[Arrival, ...]) -> World:
        def works(source: int, target: int) -> bool:
            return target not in world.down and (source in world.apart) == (target in world.apart)

        kept = [arrival for arrival in arrivals if works(*arrival.link)]
        kept.sort(key=lambda arrival: arrival.link if self.model.order == "fifo" else arrival)
        return world._replace(arrivals=tuple(kept))

    def _running_timers(self, world: World, effect: Effect) -> Iterator[list[Expiry]]:
        """Yield the possible expiries of each timer that runs."""
        pending = {expiry.timer: expiry for expiry in world.expiries if expiry.timer not in effect.restarted}
        for handler in self._handlers("timeout"):
            for arguments in handler.choices():
                timer = (handler.name, arguments)
                if handler.process(arguments) not in world.down and self._effects(world, handler, arguments):
                    yield [pending[timer]] if timer in pending else self._started(world, handler, arguments)

    def _started(self, world: World, handler: Handler, arguments: tuple[int, ...]) -> list[Expiry]:
        timer = (handler.name, arguments)
        after = handler.after
        if after is None:
            return [Expiry(timer, at, NEVER, False) for at in (world.now, world.now + self.grain)]
        if callable(after):
            after = self.program.evaluate(after, world.values, *arguments)
        on_clock = after if isinstance(after, tuple) else (after, after)
        shortest, longest = self._in_real_time(handler.process(arguments), *on_clock)
        is_random = handler.random and longest - shortest > self.model.latency
        times = self._times(world.now + shortest, world.now + longest)
        return [Expiry(timer, at, times[-1] if self.model.drift else at, is_random) for at in times]

    def _in_real_time(self, process: int | None, shortest: int, longest: int) -> tuple[int, int]:
        return shortest, longest

    # The steps of the model

    def _handlers(self, kind: str) -> list[Handler]:
        return [handler for handler in self.program.handlers.values() if handler.kind == kind]

    def _call(self, world: World, body: Any, *arguments: Any) -> Effect | None:
        return self._run(body, arguments, world.values, tuple(arrival.link for arrival in world.arrivals))

    def _effects(self, world: World, handler: Handler, arguments: tuple[Any, ...]) -> list[Effect]:
        effects = (self._call(world, handler.body, *arguments, *drawn) for drawn in handler.choices(drawn=True))
        return [effect for effect in effects if effect]

    def _enabled(self, world: World, handler: Handler, arguments: tuple[Any, ...]) -> list[Effect]:
        process = handler.process(arguments)
        is_hung = handler.may_hang and world.suffers("hangs", process)
        if process in world.down or world.suffers("pauses", process) or is_hung:
            return []
        return self._effects(world, handler, arguments)

    def _expiries(self, world: World) -> Iterator[Move]:
        for expiry in world.expiries:
            name, arguments = expiry.timer
            handler = self.program.handlers[name]
            rest = world._replace(expiries=tuple(other for other in world.expiries if other != expiry))
            for effect in self._enabled(world, handler, arguments):
                if expiry.at > world.now:
                    if self._affords(world, "early_timeouts"):
                        yield Move(rest.paying("early_timeouts"), effect)
                elif handler.after is None:
                    yield Move(rest, effect, duty=("weak", expiry.timer), cause=TIMEOUT)
                else:
                    move = Move(rest, effect, is_due=True, is_last_chance=expiry.latest <= world.now, cause=TIMEOUT)
                    process = handler.process(arguments)
                    who = expiry.timer if process is None else process
                    yield self._as_random(move, who) if expiry.is_random else move

    def _as_random(self, move: Move, who: Any) -> Move:
        world = move.world
        rivals = frozenset((other, until) for other, until in world.draws if other != who and until >= world.now)
        draws = rivals | {(who, world.now + self.model.latency)}
        return move._replace(world=world._replace(draws=draws), is_tie=bool(rivals))

    def _next_arrivals(self, world: World) -> Iterator[tuple[int, Arrival]]:
        for k, arrival in enumerate(world.arrivals):
            if self.model.order == "any" or k == 0 or world.arrivals[k - 1].link != arrival.link:
                yield k, arrival

    def _receipts(self, world: World) -> Iterator[Move]:
        for (k, arrival), handler in product(self._next_arrivals(world), self._handlers("receive")):
            if arrival.at > world.now:
                continue
            source, target = arrival.link
            rest = world.without_arrival(k).relieved(arrival.link)
            is_due = handler.fair is not None and not world.suffers("slow_links", arrival.link)
            is_last_chance = is_due and arrival.latest <= world.now
            calls = ((target, source, arrival.content, *chosen) for chosen in handler.choices())
            for effect in (effect for arguments in calls for effect in self._enabled(rest, handler, arguments)):
                yield Move(rest, effect, is_due=is_due, is_last_chance=is_last_chance, cause=k)
                if is_last_chance and self._affords(world, "slow_links"):
                    yield self._outage(world, "slow_links", arrival.link)

    def _rules(self, world: World) -> Iterator[Move]:
        for handler in self._handlers("rule"):
            for arguments in handler.choices():
                duty = (handler.fair, (handler.name, arguments)) if handler.fair else None
                for effect in self._enabled(world, handler, arguments):
                    yield Move(world, effect, duty, is_due=handler.prompt, is_last_chance=handler.prompt)

    # Time

    def _ticks(self, world: World) -> Iterator[Move]:
        nodes = self.program.nodes
        for size in range(len(nodes) + 1):
            if not self._affords(world, "drift", size * self.grain):
                return
            for late in combinations(nodes, size):
                after = self._counted_down(self._postponed(world, late, self.grain), set(nodes) - set(late))
                yield Move(after.paying("drift", size * self.grain)._replace(now=world.now + self.grain))

    def _gains(self, world: World) -> Iterator[Move]:
        if self._affords(world, "drift", self.grain):
            for node in self.program.nodes:
                after = self._counted_down(self._postponed(world, (node,), -self.grain), {node})
                yield Move(after.paying("drift", self.grain))

    def _postponed(self, world: World, nodes: tuple[int, ...], delay: int) -> World:
        def moved(expiry: Expiry) -> Expiry:
            name, arguments = expiry.timer
            if self.program.handlers[name].process(arguments) not in nodes:
                return expiry
            return expiry._replace(at=expiry.at + delay, latest=expiry.latest + delay)

        return world._replace(expiries=tuple(map(moved, world.expiries)))

    def _counted_down(self, world: World, nodes: set[int]) -> World:
        values = tuple(
            tuple(variable.aged(value) if variable.aged and i in nodes else value for i, value in enumerate(row))
            for variable, row in zip(self.program.variables.values(), world.values, strict=True)
        )
        return world._replace(values=values)

    # Faults

    def _affords(self, world: World, fault: str, amount: int = 1) -> bool:
        return world.spent.count(fault) + amount <= getattr(self.model, fault)

    def _outage(self, world: World, kind: str, victim: Any) -> Move:
        until = world.now + self.model.longest_stall if hasattr(self.model, "net") else NEVER
        assert until > world.now, "give longest_stall"
        return Move(world.paying(kind)._replace(outages=world.outages | {Outage(kind, victim, until)}))

    def _repairs(self, world: World) -> Iterator[Move]:
        for outage in world.outages:
            is_over = outage.until <= world.now
            after = world._replace(outages=world.outages - {outage})
            if outage.kind == "slow_links" and not is_over:
                yield Move(after)
            else:
                yield Move(after, duty=("weak", outage[:2]), is_due=is_over, is_last_chance=is_over)
        if world.apart:
            yield Move(world._replace(apart=frozenset()), duty=("weak", "heal"))

    def _node_faults(self, world: World) -> Iterator[Move]:
        cls = type(self.model)
        for node in self.program.nodes:
            if node in world.down:
                if self._affords(world, "restarts"):
                    after = world.paying("restarts")._replace(down=world.down - {node})
                    yield Move(after, self._call(after, cls.wake, node))
                continue
            if self._affords(world, "crashes"):
                after = world.paying("crashes").relieved(node)._replace(down=world.down | {node})
                yield Move(after, self._call(after, cls.forget, node))
            for kind in ("pauses", "hangs"):
                if self._affords(world, kind) and not world.suffers(kind, node):
                    yield self._outage(world, kind, node)

    def _link_faults(self, world: World) -> Iterator[Move]:
        for k, arrival in enumerate(world.arrivals):
            if self._affords(world, "losses"):
                yield Move(world.paying("losses").without_arrival(k))
            if self._affords(world, "duplicates"):
                for at in self._times(world.now, max(world.now, arrival.latest)):
                    arrivals = (*world.arrivals[:k], arrival._replace(at=at), *world.arrivals[k:])
                    yield Move(world.paying("duplicates")._replace(arrivals=arrivals))
        if self._affords(world, "partitions") and not world.apart:
            others = self.program.nodes[1:]
            for size in others:
                for side in combinations(others, size):
                    yield Move(world.paying("partitions")._replace(apart=frozenset(side)))
