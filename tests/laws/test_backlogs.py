"""The default stall is long enough for the messages that pile up in it to keep a node busy beyond its timers."""

import re
from random import Random

import pytest

from conclave.checking.timing.own_steps import may_have_backlog
from conclave.models.raft_timed import RaftTimed
from conclave.semantics.compiler.compile import compile_model
from tests.laws.question import HOLDS, VIOLATED, Figure, Question, answer
from tests.laws.relations import require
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


def standby(seed: int, condition: str) -> Question:
    random = Random(seed)
    write = random.choice([1, 5, 20])
    period = write * random.randint(4, 6)
    patience = period * random.randint(2, 3)
    return Question(STANDBY.format(write=write, period=period, patience=patience, condition=condition))


@pytest.mark.parametrize("seed", some(range(6), 1))
def test_a_backlog_starves_a_watchdog(seed: int) -> None:
    question = standby(seed, "True").about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == VIOLATED, "uniqueness is not violated", question)


@pytest.mark.parametrize("seed", some(range(6), 1))
def test_a_takeover_that_waits_for_a_backlog_has_no_longest_time(seed: int) -> None:
    question = standby(seed, "self.suspects(i, 0) and not self.busy[i]").given(crashes=1)
    figure = answer(question).figure
    require(not figure.is_exact, "the figure is exact", question)
    limited = question.given(leader_within=3 * figure.time).about("leader within")
    require(answer(limited).verdicts["leader within"] == VIOLATED, "leader within is not violated", limited)


@pytest.mark.parametrize("seed", some(range(6), 1))
def test_a_backlog_that_delays_nothing_leaves_the_proofs(seed: int) -> None:
    source = standby(seed, "self.suspects(i, 0)").source
    question = Question(source).given(crashes=1)
    found = answer(question)
    patience = max(map(int, re.findall(r"after=(\d+)", source)))
    require(found.verdicts["uniqueness"] == HOLDS and found.figure == Figure(patience), "a proof is lost", question)


@pytest.mark.middle
@pytest.mark.parametrize("batch", some([3, 2, 4], 1))
def test_a_backlog_that_is_written_in_batches_gets_no_proof(batch: int) -> None:
    source = standby(batch, "True").source.replace("    net =", "    unwritten = Map(N, int)\n    net =")
    counted = f"self.unwritten[i] = (self.unwritten[i] + 1) % {batch}; self.busy[i] = self.unwritten[i] == 0"
    question = Question(source.replace("self.busy[i] = True", counted)).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] != HOLDS, "uniqueness holds", question)


@pytest.mark.middle
@pytest.mark.parametrize("probe", some([20, 15, 24], 1))
def test_a_slow_probe_hides_no_backlog(probe: int) -> None:
    source = STANDBY.replace("{write})\n    def probe", f"{probe})\n    def probe")
    question = Question(source.format(write=1, period=100, patience=200, condition="True")).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] != HOLDS, "uniqueness holds", question)


@pytest.mark.middle
@pytest.mark.parametrize("write", some([5, 4], 1))
def test_a_limit_that_is_checked_alone_meets_the_backlog(write: int) -> None:
    source = STANDBY.replace("self.busy[i] = True", "self.busy[i] = True; restart_timer(self.promote, i)")
    question = Question(source.format(write=write, period=100, patience=200, condition="self.suspects(i, 0)"))
    limited = question.given(crashes=1, leader_within=5000).about("leader within")
    require(answer(limited).verdicts["leader within"] != HOLDS, "leader within holds", limited)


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
    source = "from conclave import rule" + standby(seed, "True").source.replace("self.busy[i] = True", FLUSH)
    question = Question(source).about("uniqueness")
    require(answer(question).verdicts["uniqueness"] == VIOLATED, "uniqueness is not violated", question)


def test_a_bound_on_terms_is_not_taken_for_a_backlog() -> None:
    assert not may_have_backlog(compile_model(RaftTimed(), []))
