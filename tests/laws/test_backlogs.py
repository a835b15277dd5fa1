"""In a longer stall, enough messages pile up to keep a node busy beyond its timers."""

from random import Random
from typing import NamedTuple

import pytest

from tests.laws.question import BOUNDED, VIOLATED, Figure, Question, answer
from tests.laws.relations import assert_verdict, require
from tests.laws.widening import factor_for
from tests.random_cases import some

pytestmark = pytest.mark.soundness

STANDBY = """
from conclave import Election, Map, Network, Param, receive, restart_timer, timeout, when

N = Election.Node


class M(Election):
    n = Param(2)
    leads = Map(N, bool, initial=[True, False])
    busy = Map(N, bool)
    net = Network(N, carries=None)

    @timeout(i=N, after={period})
    def ship(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @receive(net)
    def on_record(self, i, sender, record):
        when(not self.busy[i])
        self.busy[i] = True

    @timeout(i=N, after={write})
    def written(self, i):
        when(self.busy[i])
        self.busy[i] = False

    @timeout(i=N, after={write})
    def probe(self, i):
        when(i == 1 and not self.busy[i] and self.is_alive(0))
        restart_timer(self.promote, i)

    @timeout(i=N, after={patience})
    def promote(self, i):
        when(not self.leads[i] and {condition})
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""


class Standby(NamedTuple):
    write: int
    period: int
    patience: int

    def promoting_if(self, condition: str) -> Question:
        return Question(STANDBY.format(**self._asdict(), condition=condition))

    @property
    def default_stall(self) -> int:
        """All durations, and a tick."""
        return self.period + 2 * self.write + self.patience + self.write

    def factor_for_backlog(self, batch: int = 1) -> int:
        """Find the stall whose backlog keeps the standby busy for its patience, if a write takes a batch of records."""
        return factor_for(self.default_stall, batch * self.period * self.patience // self.write)


def draw_standby(seed: int) -> Standby:
    """The first seeds have the smallest searches."""
    random = Random(seed)
    write = random.choice([1, 5, 20])
    period = write * (4 + seed // 2)
    return Standby(write, period, patience=period * (2 + seed % 2))


@pytest.mark.parametrize("seed", some(range(6), 1))
def test_a_backlog_starves_a_watchdog(seed: int) -> None:
    standby = draw_standby(seed)
    question = standby.promoting_if("True").about("uniqueness")
    assert_verdict(question.widened(standby.factor_for_backlog()), VIOLATED)


@pytest.mark.middle
@pytest.mark.parametrize("seed", some(range(3), 1))
def test_a_takeover_that_waits_for_a_backlog_takes_longer_after_a_longer_stall(seed: int) -> None:
    standby = draw_standby(seed)
    question = standby.promoting_if("self.suspects(i, 0) and not self.busy[i]").given(crashes=1)
    backlog = standby.default_stall // standby.period + 2
    limited = question.given(leader_within=standby.patience + backlog * standby.write).about("leader within")
    assert_verdict(limited, BOUNDED)
    assert_verdict(limited.widened(4), VIOLATED)


@pytest.mark.parametrize("seed", some(range(6), 1))
def test_a_backlog_that_delays_nothing_leaves_the_verdicts(seed: int) -> None:
    standby = draw_standby(seed)
    question = standby.promoting_if("self.suspects(i, 0)").given(crashes=1)
    assert_verdict(question.about("uniqueness").widened(standby.factor_for_backlog()), BOUNDED)
    expected = Figure(standby.patience)
    require(answer(question.about("recovery")).figure == expected, f"the figure is not {expected}", question)


@pytest.mark.full
def test_a_backlog_that_is_written_in_batches_starves_a_watchdog() -> None:
    standby = draw_standby(0)
    counted = "self.unwritten[i] = (self.unwritten[i] + 1) % 2; self.busy[i] = self.unwritten[i] == 0"
    question = standby.promoting_if("True").edited("    net =", "    unwritten = Map(N, int)\n    net =")
    question = question.edited("self.busy[i] = True", counted).about("uniqueness")
    assert_verdict(question.widened(standby.factor_for_backlog(batch=2)), VIOLATED)


FLUSH = """self.dirty[i] = True

    dirty = Map(N, bool)

    @rule(i=N, prompt=True)
    def flush(self, i):
        when(self.dirty[i])
        self.dirty[i] = False
        self.busy[i] = True"""


@pytest.mark.middle
@pytest.mark.parametrize("seed", some(range(4), 1))
def test_another_step_may_begin_the_work(seed: int) -> None:
    standby = draw_standby(seed)
    question = standby.promoting_if("True").edited("timeout, when", "rule, timeout, when")
    question = question.edited("self.busy[i] = True", FLUSH).about("uniqueness")
    assert_verdict(question.widened(standby.factor_for_backlog()), VIOLATED)
