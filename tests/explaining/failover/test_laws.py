"""No sampled time exceeds a proved worst case, and the interpreter measures each run as the kernel does."""

from itertools import accumulate, groupby, pairwise
from random import Random

import pytest

from conclave import check
from conclave.engines.zones.failovers import Waits
from conclave.engines.zones.kernels_failovers import RECOVERED, UNSETTLED
from conclave.explaining.failover.model_sampler import ModelSampler
from conclave.explaining.failover.planning import plan_experiment
from conclave.language.rules import Pace, RuleKind
from conclave.language.timeouts.waits import ticks_of
from conclave.language.timers import has_instants
from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.specs.failover import goal_of_failover, has_working_leader
from tests.language.snippets import load_class
from tests.random_cases import large, middle

pytestmark = pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")

ELECTION = """
from conclave import *

class Drawn(Election):
    n = Param(3)
    slow_links = Param(0)
    latency = Param({latency})
    waits = Map(Election.Node, bool)
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, after={period})
    def beat(self, i):
        when(self.leader[i] == i)
        self.tell_all(i, True)

    @timeout(i=Election.Node, after=lambda m, i: ({silence} + {stagger} * i, {silence} + {stagger} * i + {spread}))
    def watch(self, i):
        when(self.leader[i] != i and not self.waits[i])
        self.leader[i] = None
        self.waits[i] = True
        self.tell_all(i, False)

    @timeout(i=Election.Node, after={answer})
    def win(self, i):
        when(self.waits[i])
        self.waits[i] = False
        self.leader[i] = i
        if {announces}:
            self.tell_all(i, True)

    @receive(net)
    def hear(self, i, sender, leads):
        if sender {order} i and (leads or {gives_way}):
            self.waits[i] = False
            self.leader[i] = sender if leads else None
            restart_timer(self.watch, i)

    def tell_all(self, i, leads):
        for j in self.Node:
            if j != i:
                self.net.send(i, j, leads)

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
"""


def draw_election(rng):
    latency = rng.randint(0, 2)
    period = rng.randint(2, 5)
    answer = rng.randint(1, 4)
    numbers = {"latency": latency, "period": period, "answer": answer, "stagger": rng.randint(0, 2)}
    numbers |= {"silence": period + answer + latency + rng.randint(1, 3), "spread": rng.choice([0, 0, 1, 3])}
    choices = {"announces": rng.random() < 0.7, "gives_way": rng.random() < 0.5, "order": rng.choice("<>")}
    return ELECTION.format(**numbers, **choices)


def sampler_of(cls, values, is_cold=False, is_replayable=False):
    experiment = plan_experiment(cls, values, is_cold=is_cold)
    sampler = ModelSampler(Request(experiment.model), experiment, is_replayable)
    longest = sampler.longest_duration
    return sampler, Waits(longest, 2 * longest, 20 * longest, longest)


def slowest_outage(cls, values, is_cold=False):
    """Return the longest time without a leader in the runs that have no tie."""
    sampler, waits = sampler_of(cls, values, is_cold)
    runs = sampler.measure_all(range(1, 3000), waits)
    return max(run["outage"] for run in runs if not run["ties"] and run["ending"] != UNSETTLED) * sampler.tick


@pytest.mark.parametrize("seed", [*range(12), *map(large, range(12, 200))])
def test_no_run_of_a_generated_election_exceeds_the_worst_case(seed):
    cls = load_class(draw_election(Random(seed)))
    worst = check(cls, crashes=1, properties="recovery").failover
    assert worst.is_exact
    slowest = max(slowest_outage(cls, {"crashes": 1}, is_cold) for is_cold in (False, True))
    assert worst.time / 2 < slowest <= worst.time


@pytest.mark.parametrize(
    ("name", "values"),
    [
        ("raft-timed", {"latency": 50, "crashes": 1}),
        middle("raft-timed", {"latency": 50, "cut_links": "leader-all"}),
        middle("bully-timed", {"crashes": 1}),
        middle("client-go", {"n": 2, "crashes": 1}),
        middle("patroni-timed", {"n": 2, "crashes": 1}),
        middle("kubernetes", {"n": 2, "crashes": 1}),
    ],
)
def test_no_run_of_a_shipped_model_exceeds_the_worst_case(name, values):
    cls = find_model(name)
    no_stalls = {"slow_links": 0} if "slow_links" in cls.declared_parameters else {}
    worst = check(cls, properties="recovery", **values, **no_stalls).failover
    assert worst is not None or name == "kubernetes"
    if worst is not None:
        assert 0.8 * worst.time < slowest_outage(cls, values) <= worst.time


@pytest.mark.parametrize(
    ("name", "values"),
    [
        ("raft-timed", {"n": 4, "latency": 80, "crashes": 1}),
        ("raft-timed", {"latency": 20, "pauses": 1}),
        ("raft-timed", {"latency": 20, "slow_links": 1}),
        ("raft-timed", {"latency": 20, "suspends": 1}),
        ("raft-timed", {"latency": 20, "partitions": 1, "longest_outage": 900, "pre_vote": True}),
        ("raft-timed", {"latency": 60, "crashes": 1, "losses": 1, "order": "any"}),
        ("ring-timed", {"crashes": 1, "restarts": 1}),
        ("client-go", {"party_cuts": 1}),
    ],
)
def test_the_interpreter_takes_each_run_and_measures_the_same(name, values):
    cls = find_model(name)
    values = {key: cls.declared_parameters[key].parse(str(value)) for key, value in values.items()}
    sampler, waits = sampler_of(cls, values, is_replayable=has_instants(cls))
    for seed in range(1, 4):
        (measured,) = sampler.measure_all([seed], waits)
        assert measured["ending"] == RECOVERED
        assert measured_by_interpreter(sampler.trace(seed, waits, None), measured["strike"]) == tuple(
            measured[key] for key in ("outage", "recovery", "messages")
        )


def measured_by_interpreter(trace, strike):
    """Return the longest outage of a run, and the time and the messages until its last calm."""
    model = trace.model
    interpreter = Interpreter(model)
    ends = [*accumulate(ticks_of(step.step) if step.rule.timing is Pace.TICK else 0 for step in trace.steps)]
    first = next(
        k for k, step in enumerate(trace.steps) if step.rule.kind is RuleKind.FAULT and not step.rule.is_clocked_tie
    )
    assert ends[first] >= strike

    rows = []
    for step, end, after in zip(trace.steps, ends, trace.states[1:], strict=True):
        if end >= strike:
            sent = len(interpreter.perform(step.before, step.step).sent)
            model.load(after)
            followed = [i for i in model.Node if goal_of_failover(model)(model, i)]
            rows.append((end, has_working_leader(model), followed, sent))

    outage = 0
    changes = [next(group) for _, group in groupby(rows, key=lambda row: row[1])]
    for (begin, works, _, _), (end, *_) in pairwise(changes):
        outage = max(outage, 0 if works else end - begin)
    calm = max((k for k in range(1, len(rows)) if rows[k][2] != rows[k - 1][2]), default=None)
    if calm is None:
        return outage, 0, 0
    return outage, rows[calm][0] - strike, sum(row[3] for row in rows[: calm + 1])
