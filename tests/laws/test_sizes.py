"""Timers that do nothing make a search large. Conclave still has to try a longer stall and a wider bound."""

from random import Random

import pytest

from tests.laws.question import HOLDS, VIOLATED, Question, answer
from tests.laws.relations import require
from tests.random_cases import some

pytestmark = pytest.mark.soundness

IDLE = """
    @timeout(i=N, after=(100, {longest}))
    def {name}(self, i):
        pass
"""

FLAGS = """
from conclave import Election, Map, Network, Param, Var, receive, timeout, when

N = Election.Node
CODES = {codes}
COUNTS = tuple(map(CODES.index, range(16)))


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    a = Var(bool)
    b = Var(bool)
    c = Var(bool)
    d = Var(bool)
    net = Network(N, carries=None)

    def suspicion(self):
        return COUNTS[int(self.a) + 2 * int(self.b) + 4 * int(self.c) + 8 * int(self.d)]

    def set_suspicion(self, count):
        self.a = CODES[count] % 2 == 1
        self.b = CODES[count] // 2 % 2 == 1
        self.c = CODES[count] // 4 % 2 == 1
        self.d = CODES[count] // 8 == 1

    @timeout(i=N, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.set_suspicion(0)

    @timeout(i=N, after=(100, 200))
    def probe(self, i):
        when(not self.leads[i])
        self.set_suspicion(self.suspicion() + 1)
        self.leads[i] = self.suspicion() == 15

    @timeout(i=N, after=200)
    def decay(self, i):
        when(i == 1)
        self.set_suspicion(max(self.suspicion() - 1, 0))

    def is_leader(self, i):
        return self.leads[i]
"""

TURNS = """
from conclave import Counter, Election, Map, Param, Party, Var, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    store = Party("store", crashes=1, restarts=1)
    term = Map(N, Counter(spread={spread}))
    leads = Map(N, bool)
    route = Var(N)
    relay = Var(N)
    witness = Var(N)

    @timeout(i=N, after=(1000, 2000))
    def campaign(self, i):
        when(i == 1 and not self.leads[i] and not (self.route == self.relay == self.witness == 1))
        self.term[i] += 1
        if self.is_up(self.store):
            self.leads[i] = True
            return
        if self.route == self.relay == 1:
            self.witness = 1
        if self.route == 1:
            self.relay = 1 - self.relay
        self.route = 1 - self.route

    def is_leader(self, i):
        return self.leads[i]

    def can_elect(self):
        return self.is_up(self.store)
"""


@pytest.mark.parametrize("seed", some(range(6), 1))
def test_idle_timers_hide_no_count_in_flags_however_it_is_encoded(seed: int) -> None:
    codes = (0, *Random(seed).sample(range(1, 16), 15))
    idle = "".join(IDLE.format(name=name, longest=300) for name in ("poll", "log"))
    question = Question(FLAGS.format(codes=codes) + idle).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] != HOLDS, "uniqueness holds", question)


@pytest.mark.parametrize("spread", some([3, 2, 4], 1))
def test_an_idle_timer_hides_no_count_in_names_of_nodes(spread: int) -> None:
    question = Question(TURNS.format(spread=spread) + IDLE.format(name="poll", longest=1900)).about("termination")
    require(answer(question).verdicts["termination"] == VIOLATED, "termination is not violated", question)
