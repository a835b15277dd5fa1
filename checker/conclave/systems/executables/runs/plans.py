"""Plans: the plain data that decides a run, and how it is drawn and mutated.

Faults at uniform times miss races. So a fault strikes at a *place*, which is a kind of step, when that has occurred so
many times since the previous fault. Its length is a share of the measured failover, or ends at an event.
"""

from collections import Counter
from collections.abc import Hashable, Iterator, Mapping, Sequence
from enum import Enum, auto
from random import Random
from typing import NamedTuple

from conclave.systems.programs.live.behavior import SEEDS

SEND = "a step that sends"
TO_LEADER = "a step that sends to a leader"
ELECTED = "a step from that on in which a node has last begun to lead"
WAKING = "the moment before a timer makes a node send that does not lead"
END = "the end of a fault"
"""The places that every run can have. The steps of the instant in which a fault ends come before its place."""

Places = dict[str, dict[Hashable, int]]
"""By the rule of the previous fault, or "": how often each place has occurred after it, at most."""

STALL = "slow_link"
_RATES = (0.5, 1.0, 1.0, 1.5)
"""How often a fault of a brief run strikes in n steps that send."""
_RIVAL = 0.2
"""The probability that a plan makes a rival, if its faults allow that."""
_CUTS = (STALL, "link_fails")
_AT_ONCE = 0.7
"""The probability that a node is back at once, and so has lost only its memory."""
_FOR_GOOD = 0.15
_OUTAGE = 0.08
"""The probability that a fault lasts for so many failovers that nodes may give up their attempts."""
_AFTER_ELECTION = 0.3
"""The probability that a fault comes soon after a change of the leader, where most mistakes are."""
_LATE = 0.3
"""The probability that a fault may wait for more than two rounds of heartbeats, and for up to ``_MOST_ROUNDS``."""
_MOST_ROUNDS = 20
_COUNTED_TICKS = 40
"""A node may count so many expiries of a timer before it takes over."""
_MOST_PEERS = 4


class Victim(Enum):
    """Whom a fault strikes: the process that has taken the step, one that it deals with in it, or the leader."""

    SELF = auto()
    PEER = auto()
    LEADER = auto()


class Until(Enum):
    """When a fault ends."""

    TIME = auto()
    """After its ``length``."""
    SUCCESSOR = auto()
    """Its ``length`` after another node has begun to lead."""
    DEADLINE = auto()
    """Just before its victim would react by a timer; earlier by ``length`` thousandths of that time."""
    WAKING = auto()
    """At the next place of that name."""
    NEVER = auto()


class Fault(NamedTuple):
    """``occurrence`` 0 means together with the previous fault. ``pick`` seeds the choices that are left.

    peer: if given, the place among the other nodes of the one at the far end of a link.
    """

    rule: str
    place: Hashable
    occurrence: int
    victim: Victim
    until: Until
    length: int
    pick: int
    peer: int | None = None


class Plan(NamedTuple):
    """A run with these faults, one after the other.

    seeds, order: see ``PlainRun``.
    brief: if positive, the run ends so many steps after the first leader, and need not recover.
    linger: the time for which it waits for a place, and lasts at least, though it has recovered.
    patience: the time for which a fault waits at least for a successor.
    """

    seeds: tuple[int, ...]
    order: int
    faults: tuple[Fault, ...] = ()
    brief: int = 0
    linger: int = 0
    patience: int = 0


class Scale(NamedTuple):
    """What the probing run has measured.

    failover: in milliseconds; without a successor, the longest wait of a node.
    election: the steps that send until the first leader.
    waits: the lengths of the nodes' timers.
    """

    failover: int
    election: int
    has_leader: bool
    has_followers: bool
    waits: tuple[int, ...]


class Planner:
    """Draws plans for ``n`` nodes among ``size`` processes. ``budget`` has each fault as often as it may strike."""

    def __init__(self, random: Random, n: int, size: int, budget: Sequence[str], scale: Scale, places: Places) -> None:
        self._random = random
        self._n = n
        self._size = size
        self._budget = budget
        self._scale = scale
        self._places = places

    def plain(self) -> Plan:
        return Plan((self._random.randrange(1, SEEDS),) * self._size, self._random.getrandbits(30))

    def brief(self) -> Plan:
        """Most mistakes of elections need two candidates and a fault between two of their messages."""
        random = self._random
        if rival := self._rival([*self._budget], SEND):
            return self.plain()._replace(faults=tuple(rival), brief=20 * self._n)
        sends = {k: 1 + int(random.expovariate(random.choice(_RATES) / self._n)) for k in range(len(self._budget))}
        faults = []
        previous = 0
        for k in sorted(sends, key=lambda k: (sends[k], random.random())):
            if sends[k] <= self._scale.election:
                faults.append(self._brief_fault(self._budget[k], sends[k] - previous))
                previous = sends[k]
        return self.plain()._replace(faults=tuple(faults), brief=random.choice((3, 3, 3, 10)) * self._n)

    def long(self) -> Plan:
        random = self._random
        rules = self._some_rules()
        faults = self._rival(rules, ELECTED)
        if not faults and STALL in rules and rules[1:] and random.random() < 0.25:
            rules.remove(STALL)
            faults = self._late_answer(rules.pop())
        for rule in rules:
            faults.append(self._fault(rule, faults))
        return self.plain()._replace(faults=tuple(faults), linger=random.choice((0, 0, 0, 3)) * self._scale.failover)

    def sweep(self, plan: Plan, place: Hashable, time: int) -> Iterator[Plan]:
        """Yield a plan for each fault at a place that another plan has reached by that time, before its own faults."""
        for rule in dict.fromkeys(self._budget):
            until = Until.TIME if rule.startswith("crash") else Until.SUCCESSOR
            yield Plan(plan.seeds, plan.order, (Fault(rule, place, 1, Victim.SELF, until, 0, 0),), linger=time + 1)

    def outlasting(self, plan: Plan, rule: str) -> Iterator[Plan]:
        """Yield plans in which one fault strikes a settled leader, and lasts until a node that counts ticks takes over.

        The measured failover may miss that time, since such a node need not take over after the probing crash.
        """
        patience = _COUNTED_TICKS * max(self._scale.waits, default=self._scale.failover)
        sends = self._scale.election + 2 * self._n
        for peer in range(min(self._n - 1, _MOST_PEERS)) if rule in _CUTS else [None]:
            fault = Fault(rule, SEND, sends, Victim.LEADER, Until.SUCCESSOR, 0, 0, peer)
            yield plan._replace(faults=(fault,), linger=patience // 4, patience=patience)

    def mutated(self, plan: Plan) -> Plan:
        random = self._random
        faults = [*plan.faults]
        how = random.random()
        if how < 0.3 or not faults:
            other = self.plain()
            one = random.randrange(self._size)
            seeds = (*plan.seeds[:one], other.seeds[0], *plan.seeds[one + 1 :])
            return random.choice((plan._replace(seeds=seeds), plan._replace(seeds=other.seeds, order=other.order)))

        k = random.randrange(len(faults))
        fault = faults[k]
        if how < 0.5:
            length = round((fault.length + 1) * 2 ** random.uniform(-1.5, 1.5))
            faults[k] = fault._replace(length=min(length, max(fault.length, 10 * self._scale.failover)))
        elif how < 0.7:
            new = self._fault(fault.rule, faults[:k])
            fields = random.choice((("place", "occurrence"), ("victim", "pick"), ("until", "length")))
            faults[k] = fault._replace(**{name: getattr(new, name) for name in fields})
        elif how < 0.85 and fault.rule != STALL and STALL in self._budget:
            faults[k:] = self._late_answer(fault.rule)
            faults[:k] = [one for one in faults[:k] if one.rule != STALL]
        else:
            unused = [*(Counter(self._budget) - Counter(one.rule for one in faults)).elements()]
            rule = random.choice(unused) if unused else faults.pop(k).rule
            k = random.randint(0, len(faults))
            faults.insert(k, self._fault(rule, faults[:k]))
        return plan._replace(faults=tuple(faults))

    def _some_rules(self) -> list[str]:
        rules = [rule for rule in self._budget if self._random.random() < 0.8] or [*self._budget]
        self._random.shuffle(rules)
        return rules

    def _brief_fault(self, rule: str, occurrence: int) -> Fault:
        random = self._random
        victim = Victim.PEER if rule == "pause" and random.random() < 0.5 else Victim.SELF
        return self._lasting(rule, SEND, occurrence, victim, Until.TIME, self._log_uniform(1, self._scale.failover))

    def _late_answer(self, rule: str) -> list[Fault]:
        """A message reaches the leader just in time, and makes it confident. Then another fault strikes it."""
        count = self._log_uniform(0.51, 2 * self._n)
        stall = self._lasting(STALL, TO_LEADER, count, Victim.SELF, Until.DEADLINE, self._earliness())
        return [stall, self._lasting(rule, END, 1, Victim.LEADER, Until.SUCCESSOR, self._aftermath())]

    def _rival(self, rules: list[str], place: Hashable) -> list[Fault]:
        """Sometimes take two of the rules: a node does not hear a candidate or leader, and a third one crashes.

        That one crashes when it has answered, or just before the first one wakes. It is back in time for its request.
        """
        random = self._random
        cuts = [rule for rule in rules if rule in _CUTS]
        crashes = [rule for rule in rules if rule.startswith("crash")]
        if not cuts or not crashes or self._n < 3 or random.random() > _RIVAL:
            return []
        cut = random.choice(cuts)
        crash = random.choice(crashes)
        rules.remove(cut)
        rules.remove(crash)
        timings = (SEND, Victim.SELF, Until.TIME), (SEND, Victim.SELF, Until.WAKING), (WAKING, Victim.PEER, Until.TIME)
        when, whom, until = random.choice(timings)
        count = 1 if place == SEND else self._log_uniform(0.51, 4 * self._n)
        victim = Victim.SELF if place == SEND else Victim.LEADER
        return [
            self._lasting(cut, place, count, victim, Until.TIME, 2 * self._scale.failover),
            Fault(crash, when, 1, whom, until, 0, random.getrandbits(30)),
        ]

    def _fault(self, rule: str, earlier: Sequence[Fault]) -> Fault:
        random = self._random
        seen: Mapping[Hashable, int] = self._places.get(earlier[-1].rule if earlier else "") or self._places[""]
        place = ELECTED if random.random() < _AFTER_ELECTION else random.choice([*seen] or [SEND])
        most = seen.get(place, 1) if random.random() < _LATE else min(seen.get(place, 1), 2 * self._n)
        count = self._log_uniform(0.51, min(most, _MOST_ROUNDS * self._n) + 0.49)
        if earlier and random.random() < 0.1:
            count = 0

        how = random.random()
        if how < 0.45:
            return self._lasting(rule, place, count, Victim.LEADER, Until.SUCCESSOR, self._aftermath())
        victim = random.choice((Victim.SELF, Victim.SELF, Victim.PEER))
        if how < 0.6:
            return self._lasting(rule, place, count, victim, Until.DEADLINE, self._earliness())
        failover = self._scale.failover
        length = self._log_uniform(failover / 30, 5 * failover)
        if how < 0.7 and self._scale.waits:
            length = 1 + int(random.choice(self._scale.waits) * random.choice((0.5, 1, 1, 2, 3)))
        elif how > 1 - _OUTAGE:
            length = self._log_uniform(5 * failover, 50 * failover)
        return self._lasting(rule, place, count, victim, Until.TIME, length)

    def _lasting(self, rule: str, place: Hashable, count: int, victim: Victim, until: Until, length: int) -> Fault:
        how = self._random.random()
        if rule.startswith("crash") and how < _AT_ONCE + _FOR_GOOD:
            until = Until.TIME if how < _AT_ONCE else Until.NEVER
            length = 0
        return Fault(rule, place, count, victim, until, length, self._random.getrandbits(30))

    def _aftermath(self) -> int:
        return self._log_uniform(1, self._scale.failover) - 1

    def _earliness(self) -> int:
        """A node that reads a clock may give up well before it shows that."""
        return self._random.choice((0, self._random.randrange(600), self._random.randrange(600)))

    def _log_uniform(self, least: float, most: float) -> int:
        return round(float(least * (most / least) ** self._random.random()))
