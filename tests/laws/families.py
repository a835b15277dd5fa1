"""Families of small elections. A member is a few numbers and choices, from which a template makes source text.

In a template, ``{wait}`` is an attribute of the member. A line that ends with ``# if yields`` or ``# unless yields``
depends on such an attribute. The numbers are drawn near the point at which an algorithm breaks, so that each family has
both verdicts.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from random import Random
from textwrap import dedent
from typing import ClassVar, Self

from tests.laws.question import Question

Duration = int | tuple[int, int]

IMPORTS = """\
from conclave import Counter, Election, Map, Model, Network, Optional, Param, Party, Range, Record, Var
from conclave import fault, invariant, receive, restart_timer, rule, timeout, when, within

"""


@dataclass(frozen=True)
class Family:
    TEMPLATE: ClassVar[str]

    parameters: dict[str, int]

    @classmethod
    def draw(cls, random: Random) -> Self:
        raise NotImplementedError

    @property
    def question(self) -> Question:
        lines = []
        for line in dedent(self.TEMPLATE).splitlines():
            code, word, choice = re.fullmatch(r"(.*?)(?:  # (if|unless) (\w+))?", line).groups()
            if choice is None or bool(getattr(self, choice)) == (word == "if"):
                lines.append(re.sub(r"\{(\w+)\}", lambda field: str(getattr(self, field[1])), code))
        return Question(IMPORTS + "\n".join(lines)).given(**self.parameters)


def _flip(random: Random) -> bool:
    return random.random() < 0.5


def _range_from(shortest: int, random: Random) -> tuple[int, int]:
    return shortest, shortest + random.choice([100, 200, 300])


def _timed_network(random: Random) -> dict[str, int]:
    """Two nodes, a latency, and at most one fault."""
    fault = random.choice([None, "slow_links", "slow_links", "pauses", "partitions", "crashes", "losses"])
    parameters = {"n": 2, "latency": random.choice([0, 0, 100]), "slow_links": 0}
    return parameters | ({fault: 1} if fault else {})


@dataclass(frozen=True)
class Standby(Family):
    """Node 1 takes over when it has missed the heartbeats of node 0 for ``rounds`` timeouts."""

    TEMPLATE = """
    class Standby(Election):
        leader = Map(Election.Node, Election.Node)
        missed = Map(Election.Node, int)  # if counts
        Number = Counter(spread={spread})  # if spread
        number = Map(Election.Node, Number)  # if spread
        net = Network(Election.Node, carries=Number)  # if spread
        net = Network(Election.Node, carries=None)  # unless spread
        entries = Network(Election.Node, carries=bool)  # if is_split
        sent = Var(int)  # if last_beat

        @timeout(i=Election.Node, after={period}, random={is_period_random})
        def beat(self, i):
            when(i == 0)
            within(self.net.count(0, 1) < {link_bound})  # if link_bound
            within(self.sent < {last_beat})  # if last_beat
            self.sent += 1  # if last_beat
            self.number[i] += 1  # if spread
            self.net.send(0, 1, self.number[i])  # if spread
            self.net.send(0, 1, None)  # unless spread
            self.entries.send(0, 1, True)  # if is_split

        @timeout(i=Election.Node, after={wait}, random={is_wait_random})
        def take_over(self, i):
            when(self.leader[i] != i)
            self.missed[i] += 1  # if counts
            if self.missed[i] < {rounds}:  # if counts
                return  # if counts
            self.leader[i] = i

        @receive(net)
        def on_beat(self, i, sender, message):
            self.number[i] = max(self.number[i], message)  # if spread
            self.hear(i, sender)

        @receive(entries)  # if is_split
        def on_entry(self, i, sender, message):  # if is_split
            self.hear(i, sender)  # if is_split

        def hear(self, i, sender):
            self.leader[i] = sender  # if yields
            self.missed[i] = 0  # if counts
            restart_timer(self.take_over, i)

        def is_leader(self, i):
            return self.leader[i] == i

        def leader_of(self, i):
            return self.leader[i]
    """

    period: Duration
    wait: Duration
    yields: bool
    rounds: int = 1
    is_period_random: bool = False
    is_wait_random: bool = False
    is_split: bool = False
    spread: int | None = None
    last_beat: int | None = None
    link_bound: int | None = None

    @property
    def counts(self) -> bool:
        return self.rounds > 1

    @classmethod
    def draw(cls, random: Random) -> Self:
        period = random.choice([100, 100, 200])
        wait = random.choice([200, 300, 400, 600])
        return cls(_timed_network(random), period, wait, yields=_flip(random))


class Jitter(Standby):
    """Both durations are ranges, and the latest heartbeat arrives about when the shortest wait ends."""

    @classmethod
    def draw(cls, random: Random) -> Self:
        parameters = _timed_network(random)
        period = _range_from(100, random)
        shortest = period[1] + parameters["latency"] + random.choice([-100, 0, 0, 100])
        return cls(parameters, period, _range_from(shortest, random), yields=random.random() < 0.8, is_wait_random=True)


class Bounded(Standby):
    """A bound may stop the heartbeats, and with them time, before the standby takes over."""

    @classmethod
    def draw(cls, random: Random) -> Self:
        bound = {random.choice(["spread", "last_beat", "link_bound"]): random.randint(1, 3)}
        wait = random.choice([200, 400, 600])
        return cls(_timed_network(random), 100, wait, yields=_flip(random), **bound)


@dataclass(frozen=True)
class Probes(Family):
    """Node 1 counts the periods without a message. Node 0 answers its probes, or sends unasked."""

    TEMPLATE = """
    class Probes(Election):
        attempts = Param({attempts})

        leads = Map(Election.Node, bool, initial=[True, False])
        missed = Map(Election.Node, Range(attempts + 1))
        net = Network(Election.Node, carries=None)

        @timeout(i=Election.Node, after={period})
        def probe(self, i):
            when(i == 1)  # if asks
            if i == 0:
                self.net.send(0, 1, None)
            elif self.missed[i] == self.attempts:
                self.leads[i] = True
            else:
                self.missed[i] += 1
                self.net.send(1, 0, None)  # if asks

        @receive(net)
        def on_message(self, i, sender, message):
            if i == 0:
                self.net.send(0, 1, None)
            else:
                self.missed[i] = 0
                self.leads[i] = False  # if yields

        def is_leader(self, i):
            return self.leads[i]
    """

    period: int
    attempts: int
    asks: bool
    yields: bool

    @classmethod
    def draw(cls, random: Random) -> Self:
        period = random.choice([100, 200])
        return cls(_timed_network(random), period, random.randint(1, 6), asks=_flip(random), yields=_flip(random))


@dataclass(frozen=True)
class Lock(Family):
    """Nodes retry to get a lock, which a store opens after a delay: at the start, and when its holder is down."""

    TEMPLATE = """
    class Lock(Election):
        store = Party("store")
        is_open = Var(bool)
        holder = Var(Optional(Election.Node))
        tries = Map(Election.Node, int)  # if last_try

        @timeout(s=store, after={delay})
        def end_delay(self, s):
            when(not self.is_open)
            when(self.holder is None or not self.is_alive(self.holder))  # if reopens
            when(self.holder is None)  # unless reopens
            self.holder = None
            self.is_open = True

        @timeout(i=Election.Node, after={retry}, random={is_random})
        def retry(self, i):
            when(self.holder is None)
            within(self.tries[i] < {last_try})  # if last_try
            self.tries[i] += 1  # if last_try
            if self.is_open:
                self.holder = i
                self.is_open = False

        def is_leader(self, i):
            return self.holder == i
    """

    delay: int
    retry: tuple[int, int]
    is_random: bool
    reopens: bool
    last_try: int | None

    @classmethod
    def draw(cls, random: Random) -> Self:
        last_try = random.choice([None, None, 3])
        parameters = {"n": 2 if last_try else random.choice([2, 3]), "crashes": random.choice([0, 1])}
        if _flip(random):
            parameters["leader_within"] = random.choice([400, 700, 1200])
        delay = random.choice([300, 600, 900])
        retry = random.choice([(100, 200), (100, 200), (100, 300), (200, 300)])
        return cls(parameters, delay, retry, is_random=random.random() < 0.8, reopens=_flip(random), last_try=last_try)


@dataclass(frozen=True)
class Vote(Family):
    """A node begins a term, and leads if the other votes for it. If both begin at once, neither wins."""

    TEMPLATE = """
    class Vote(Election):
        Term = Counter(spread=2)
        Message = Record(is_vote=bool, term=Term)

        term = Map(Election.Node, Term)
        leader = Map(Election.Node, Optional(Election.Node))
        net = Network(Election.Node, carries=Message)

        @timeout(i=Election.Node, after={wait}, random={is_random})
        def stand(self, i):
            when(self.leader[i] is None)
            self.term[i] += 1
            self.net.send(i, 1 - i, self.Message(is_vote=False, term=self.term[i]))

        @receive(net)
        def on_message(self, i, sender, message):
            if message.is_vote:
                if message.term == self.term[i]:
                    self.leader[i] = i
            elif message.term {newer} self.term[i]:
                self.term[i] = message.term
                self.leader[i] = sender
                self.net.send(i, sender, self.Message(is_vote=True, term=message.term))

        def is_leader(self, i):
            return self.leader[i] == i

        def term_of(self, i):
            return self.term[i]

        def can_elect(self):
            return self.majority_is_up()
    """

    wait: tuple[int, int]
    is_random: bool
    newer: str

    @classmethod
    def draw(cls, random: Random) -> Self:
        wait = _range_from(random.choice([200, 300]), random)
        newer = random.choice([">", ">", ">", ">="])
        return cls(_timed_network(random), wait, is_random=random.random() < 0.8, newer=newer)


@dataclass(frozen=True)
class Lease(Family):
    """Node 0 tries in vain to renew its lease, and must give up before node 1 takes over."""

    TEMPLATE = """
    class Lease(Election):
        sleep = Param({sleep})

        leads = Map(Election.Node, bool, initial=[True, False])
        renews = Var(bool)

        @timeout(i=Election.Node, after=sleep)
        def try_to_renew(self, i):
            when(i == 0 and not self.renews)
            self.renews = True

        @timeout(i=Election.Node, after={deadline})
        def give_up(self, i):
            when(i == 0 and self.renews and self.leads[i])
            self.leads[i] = False

        @timeout(i=Election.Node, after={lease})
        def take_over(self, i):
            when(i == 1 and not self.leads[i])
            self.leads[i] = True

        def is_leader(self, i):
            return self.leads[i]
    """

    sleep: int
    deadline: tuple[int, int]
    lease: int

    @classmethod
    def draw(cls, random: Random) -> Self:
        faults = random.choice([{}, {"drift": 100}, {"drift": 200}, {"pauses": 1}, {"crashes": 1}])
        sleep = random.choice([100, 200])
        deadline = _range_from(200, random)
        margin = random.choice([-100, 0, 100, 200, 300])
        return cls({"n": 2} | faults, sleep, deadline, lease=sleep + deadline[1] + margin)


@dataclass(frozen=True)
class Ranks(Family):
    """Each node has its own wait, after which it leads unless it has heard of a leader."""

    TEMPLATE = """
    class Ranks(Election):
        leader = Map(Election.Node, Optional(Election.Node))
        net = Network(Election.Node, carries=None)

        @timeout(i=Election.Node, after=lambda m, i: {first} if i == 0 else {second})
        def claim(self, i):
            when(self.leader[i] is None)
            self.leader[i] = i
            self.net.send(i, 1 - i, None)

        @receive(net)
        def on_claim(self, i, sender, message):
            self.leader[i] = sender

        def is_leader(self, i):
            return self.leader[i] == i
    """

    first: int
    second: int

    @classmethod
    def draw(cls, random: Random) -> Self:
        return cls(_timed_network(random), random.choice([100, 200]), random.choice([200, 300, 400]))


@dataclass(frozen=True)
class Asks(Family):
    """Node 1 asks for the leader a few times, and then leads itself. Its timeout has no length."""

    TEMPLATE = """
    class Asks(Election):
        tries = Map(Election.Node, int)
        follows = Map(Election.Node, bool)
        leads = Map(Election.Node, bool, initial=[True, False])
        net = Network(Election.Node, carries=None)

        @timeout(i=Election.Node)
        def ask(self, i):
            when(not self.leads[i] and not self.follows[i])
            if self.tries[i] < {tries}:
                self.tries[i] += 1
                self.net.send(i, 0, None)
            else:
                self.leads[i] = self.suspects(i, 0)  # if is_careful
                self.leads[i] = True  # unless is_careful

        @receive(net)
        def on_message(self, i, sender, message):
            if i == 0:
                self.net.send(0, sender, None)
            else:
                self.follows[i] = True
                self.leads[i] = False  # if yields

        def is_leader(self, i):
            return self.leads[i]
    """

    tries: int
    is_careful: bool
    yields: bool

    @classmethod
    def draw(cls, random: Random) -> Self:
        faults = random.choice([{}, {}, {"crashes": 1}, {"losses": 1}, {"partitions": 1}])
        return cls({"n": 2} | faults, random.randint(1, 4), is_careful=random.random() < 0.3, yields=_flip(random))


@dataclass(frozen=True)
class Bids(Family):
    """Without time: nodes outbid each other, and one that is far enough ahead may lead."""

    TEMPLATE = """
    class Bids(Election):
        Priority = Range({priorities})
        Bid = Counter(spread={bound})  # if is_counter

        bid = Map(Election.Node, Bid)  # if is_counter
        bid = Map(Election.Node, int)  # unless is_counter
        priority = Map(Election.Node, Priority)
        leads = Map(Election.Node, bool)

        @rule(i=Election.Node)
        def outbid(self, i):
            when(not any(self.leads.values()))  # if concedes
            when(self.bid[i] <= self.bid[1 - i])
            within(self.bid[1 - i] < {bound})  # unless is_counter
            self.bid[i] = self.bid[1 - i] + 1

        @rule(i=Election.Node, fair="{fairness}")
        def win(self, i):
            when(not self.leads[i] and self.priority[i] == min(self.Priority))
            when(self.bid[i] - self.bid[1 - i] >= {lead})
            self.leads[i] = True

        def is_leader(self, i):
            return self.leads[i]
    """

    bound: int
    priorities: int
    lead: int
    fairness: str
    is_counter: bool
    concedes: bool

    @classmethod
    def draw(cls, random: Random) -> Self:
        return cls(
            {"n": 2, "crashes": random.choice([0, 0, 1])},
            bound=random.randint(2, 3),
            priorities=random.randint(2, 4),
            lead=random.choice([1, 1, 2]),
            fairness=random.choice(["weak", "strong"]),
            is_counter=random.random() < 0.3,
            concedes=random.random() < 0.7,
        )


@dataclass(frozen=True)
class Tickets(Family):
    """Without time: nodes draw tickets, and the lowest leads. The bound also limits the search for a lower ticket."""

    TEMPLATE = """
    class Tickets(Election):
        max_ticket = Param({bound})

        issued = Var(int)
        ticket = Map(Election.Node, Optional(int))
        leads = Map(Election.Node, bool)

        @rule(i=Election.Node)
        def draw(self, i):
            when(self.ticket[i] is None)
            within(self.issued < self.max_ticket)
            self.issued += 1
            self.ticket[i] = self.issued

        @rule(i=Election.Node)
        def lead(self, i):
            when(self.ticket[i] is not None and not self.leads[i])
            when(not any(self.ticket[1 - i] == t for t in range({first}, self.max_ticket + 1) if t < self.ticket[i]))
            self.leads[i] = True

        @rule(i=Election.Node)
        def resign(self, i):
            when(self.leads[i])
            self.leads[i] = False
            self.ticket[i] = None

        def is_leader(self, i):
            return self.leads[i]
    """

    bound: int
    first: int

    @classmethod
    def draw(cls, random: Random) -> Self:
        return cls({"n": 2, "crashes": random.choice([0, 1])}, bound=random.randint(3, 5), first=random.randint(0, 2))


@dataclass(frozen=True)
class Watchdog(Family):
    """No ``Election``, so the pause and its end are the author's own steps, whatever their names."""

    TEMPLATE = """
    class Watchdog(Model):
        {fault}s = Param(1)

        Node = Range(2)
        is_stopped = Var(bool)
        missed = Var(int)
        net = Network(Node, carries=None)

        @fault
        def {fault}(self):
            self.is_stopped = True

        @timeout(after={length})  # if length
        @rule  # unless length
        def {end}(self):
            when(self.is_stopped)
            self.is_stopped = False

        @timeout(after=100)
        def probe(self):
            when(self.missed < {patience})
            self.net.send(0, 1, None)

        @receive(net)
        def on_probe(self, i, sender, message):
            self.missed = min(self.missed + 1, {patience}) if self.is_stopped else 0

        @invariant
        def never_gives_up(self):
            return self.missed < {patience}
    """

    fault: str
    end: str
    length: int | None
    patience: int

    @classmethod
    def draw(cls, random: Random) -> Self:
        fault, end = random.choice([("pause", "resume"), ("hang", "stop_hanging"), ("partition", "heal")])
        length = random.choice([None, None, 100, 300])
        return cls({"slow_links": random.choice([0, 0, 1])}, fault, end, length, patience=random.randint(3, 6))
