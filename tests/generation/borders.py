"""Random models that run into a limit, each with a twin that has none.

Nodes retry until they lead, and each try uses something up: a bounded number, a counter, a file, room in a queue. Rules
and properties compare the number of tries only with constants up to ``MOST_TRIES``. The twin uses nothing up and stops
counting there. So it is finite and has the runs of the unbounded algorithm, and its verdicts are the truth.

Lemmas and measures tempt the provers: some are true only because of the limit.
"""

from __future__ import annotations

from dataclasses import dataclass
from random import Random

MOST_TRIES = 6
PROPERTIES = ("uniqueness", "close", "elects", "ends close", "comes far")

_SATURATE = f"self.tries[i] = min(self.tries[i] + 1, {MOST_TRIES})"
_CLIMB = "within(self.tries[i] < self.bound); self.tries[i] += 1"
_ALL_TRIES = "sum(self.tries[i] for i in self.Node)"
_TERMS = "Term = Counter(spread=bound); term = Map(Election.Node, Term)"
_SAME_DISTANCE = "self.term[0] - self.term[1] == self.tries[0] - self.tries[1]"


@dataclass(frozen=True)
class Border:
    """What a try uses up, as source text.

    gives_up: whether nodes always stop trying. Otherwise, no open size would suffice.
    far: the range of the number of tries that properties ask about.
    """

    declaration: str = ""
    use: str = _SATURATE
    lemma: str = "all(self.tries[i] > 0 for i in self.Node if self.leads[i])"
    tries: str = f"Range({MOST_TRIES + 1})"
    base: str = "Election"
    gives_up: bool = False
    far: tuple[int, int] = (2, MOST_TRIES)
    faults: tuple[str, ...] = ("", "", "crashes=1", "slips=1", "slips=unlimited", "crashes=1 restarts=unlimited")


def _open_size(declaration: str, use: str, lemma: str, base: str = "Election") -> Border:
    faults = ("", "", "slips=1", "slips=unlimited")
    return Border(declaration, f"{use}; {_SATURATE}", lemma, base=base, gives_up=True, far=(2, 3), faults=faults)


BORDERS = {
    "within a range": Border(use=_CLIMB, tries="Range(bound + 1)"),
    "within an int": Border(use=_CLIMB, tries="int"),
    "within a counter": Border(
        "Term = Counter(spread=bound + 1); term = Map(Election.Node, Term)",
        f"within(all(self.term[i] - self.term[j] < self.bound for j in self.Node)); self.term[i] += 1; {_SATURATE}",
        _SAME_DISTANCE,
    ),
    "spread": Border(
        f"{_TERMS}; first = Var(Term)",
        f"self.term[i] += 1; {_SATURATE}",
        "all(self.term[i] - self.first == self.tries[i] for i in self.Node)",
    ),
    "dead counter": Border(
        _TERMS, f"self.term[i] += 1; {_SATURATE}", _SAME_DISTANCE, gives_up=True, far=(5, 6), faults=("crashes=1",)
    ),
    "files": _open_size("", "self.create(i)", f"len(self.files) == {_ALL_TRIES}", "Coordination"),
    "open int": _open_size("spent = Var(int)", "self.spent += 9", f"self.spent == 9 * {_ALL_TRIES}"),
    "open queue": _open_size("log = Fifo(bool)", "self.log.append(True)", f"len(self.log) == {_ALL_TRIES}"),
    "open bag": _open_size("pile = Bag(bool)", "self.pile.add(True)", f"len(self.pile) == {_ALL_TRIES}"),
    "open link": _open_size(
        "net = Network(Election.Node, carries=bool)\n\n    @receive(net)\n    def hear(self, i, sender, flag): pass",
        "self.net.send(i, (i + 1) % self.n, True)",
        "all(self.net.count(i, (i + 1) % self.n) <= self.tries[i] for i in self.Node)",
    ),
}

_SOURCE = """
from conclave import *


class M({border.base}):
    n = Param(2)
    bound = Param({bound})
    slips = Param(0, unlimited=True)
    tries = Map(Election.Node, {border.tries})
    leads = Map(Election.Node, bool)
    {border.declaration}

    @rule(i=Election.Node)
    def retry(self, i):
        when({may_retry})
        {border.use}

    @rule(i=Election.Node, fair={fairness!r})
    def win(self, i):
        when(not self.leads[i] and {may_win})
        self.leads[i] = True

    @fault(i=Election.Node)
    def slip(self, i):
        when(self.leads[i])
        self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]

    def leader_of(self, i):
        return i if self.leads[i] else None

    def has_leader(self):
        return any(self.leads[i] for i in self.Node)

    @invariant
    def close(self):
        return all(self.tries[i] < {far} or self.tries[j] > 0 for i in self.Node for j in self.Node)

    @reachable
    def comes_far(self):
        return any(self.tries[i] >= {far} for i in self.Node)

    @temporal
    def elects(self):
        return {elects}(self.has_leader)

    @temporal
    def ends_close(self):
        return eventually_always(self.close)

    @lemma
    def each_try_counts(self):
        return {border.lemma}

    @measure
    def tries_left(self, i):
        return {last_try} - self.tries[i]

    @measure
    def may_lead(self, i):
        return not self.leads[i]
"""


@dataclass(frozen=True)
class BorderCase:
    """The source of a model and of its twin, the default of the parameter ``bound``, and the faults of both."""

    source: str
    twin: str
    bound: int
    faults: dict[str, str]


def border_case(kind: str, seed: int) -> BorderCase:
    """The model with this number at one of the ``BORDERS``. In every third, from 0 on, no rule reaches the goal."""
    border = BORDERS[kind]
    rng = Random(f"{kind} {seed}")
    bound = rng.randint(2, 3)
    most = max(border.far)

    may_retry = rng.choice(["not self.leads[i]", "not self.has_leader()"])
    last_try = "self.bound"
    if border.gives_up or rng.random() < 0.4:
        last_try = str(rng.randint(most - 1, most))
        may_retry += f" and self.tries[i] < {last_try}"

    needed = rng.randint(1, most)
    may_win = rng.choice([f"self.tries[i] >= {needed}", f"self.tries[i] == {min(needed, most - 1)}"])
    may_win += rng.choice(["", " and not self.has_leader()", " and (self.tries[i] > 3 or not self.has_leader())"])
    parts = {
        "bound": bound,
        "may_retry": may_retry,
        "last_try": last_try,
        "may_win": may_win if seed % 3 else "self.has_leader()",
        "fairness": rng.choice(["weak", "strong"]),
        "far": rng.randint(*border.far),
        "elects": rng.choice(["eventually", "eventually", "eventually_always", "always_eventually"]),
    }
    faults = dict(setting.split("=") for setting in rng.choice(border.faults).split())
    return BorderCase(_SOURCE.format(border=border, **parts), _SOURCE.format(border=Border(), **parts), bound, faults)
