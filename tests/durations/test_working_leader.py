"""While links stay broken, a leader counts only if a quorum can hear it. The times are computed by hand."""

from math import inf

import pytest

from conclave import (
    Election,
    Map,
    Network,
    Param,
    Party,
    Var,
    check,
    fault,
    override,
    receive,
    restart_timer,
    timeout,
    when,
)
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.run_engine import run_engine
from conclave.command.main import main
from conclave.language.isolation import describe_working_leader, is_working_leader
from conclave.language.partitions import Topology
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.transitions.evaluate_expr import evaluator
from tests.engines.zones.eager_searches import Searches
from tests.hints.faults.renewed_lock import Lock

ISOLATED = "01 10 02 20"


class Standby(Election):
    """Node 0 leads and never steps down. Node i takes over after 4 * i of silence, which a cut may begin."""

    lost = Param("", "the links that the outage breaks, such as 01 for that from node 0 to node 1")
    patience = Param(4)
    takes_over = Param(True)
    latency = Param(1)
    slow_links = Param(0)

    is_out = Var(bool)
    has_taken_over = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @fault()
    def outage(self):
        when(not self.is_out)
        self.is_out = True
        for link in self.lost.split():
            self.break_link(int(link[0]), int(link[1]))

    @timeout(i=Election.Node, after=2)
    def beat(self, i):
        when(self.is_leader(i))
        for j in self.Node:
            if j > i:
                self.net.send(i, j, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        restart_timer(self.take_over, i)

    @timeout(i=Election.Node, after=lambda m, i: m.patience * max(i, 1))
    def take_over(self, i):
        when(self.takes_over and not self.is_leader(i))
        self.has_taken_over[i] = True

    def is_leader(self, i):
        return i == 0 or self.has_taken_over[i]


class Majority(Standby):
    def can_elect(self):
        return self.majority_is_up()


class CountsNodes(Standby):
    def can_elect(self):
        return len([i for i in self.Node if self.alive[i]]) >= self.n // 2 + 1


class CountsLinks(Standby):
    def can_elect(self):
        return any(2 * sum(self.reaches(i, j) and self.reaches(j, i) for j in self.Node) > self.n for i in self.Node)


class AnyNode(Standby):
    def can_elect(self):
        return sum(self.is_alive(i) for i in self.Node) > 0


class Weighted(Standby):
    heavy = Param(0, "the node with three of five votes")

    def can_elect(self):
        return sum(3 if i == self.heavy else 1 for i in self.Node if self.is_alive(i)) >= 3


class Growing(Standby):
    """One node suffices until the outage."""

    def can_elect(self):
        return sum(self.is_alive(i) for i in self.Node) >= (2 if self.is_out else 1)


class Listening(Majority):
    def can_hear(self, i, leader):
        return self.reaches(leader, i)


class Forwarding(Majority):
    def can_hear(self, i, leader):
        return True


class OneCrashes(Majority):
    @fault(i=Election.Node)
    def crash(self, i):
        when(i == 1)
        super().crash(i)


class ForwarderCrashes(OneCrashes, Forwarding):
    pass


class OwnReaches(Majority):
    def reaches(self, i, j):
        return super().reaches(i, j) and not (self.is_out and i != j and 0 in (i, j))


class Unhealed(Majority):
    heal = override(None)


class WithClient(Majority):
    client = Party("client")
    is_served = Var(bool)

    @timeout(client=client, after=2)
    def ask(self, client):
        self.is_served = True


class MajorityLock(Lock):
    def can_elect(self):
        return self.majority_is_up()


def case(cls, expected, **parameters):
    return pytest.param(cls, parameters, expected, id=f"{cls.__name__} {parameters}")


CASES = [
    case(Majority, 4, lost=ISOLATED),
    case(Majority, 4, lost="01 02"),
    case(Majority, inf, lost="10 20"),  # the heartbeats still arrive, so nobody takes over
    case(Majority, inf, lost=ISOLATED, takes_over=False),
    case(Majority, 0, lost="01 10"),  # node 2 makes the majority
    case(Majority, 0, lost=f"{ISOLATED} 12", takes_over=False),  # no other node has one either
    case(Majority, 4, cut_links="0-1+0-2"),
    case(Majority, 0, cut_links=1, takes_over=False),
    case(Majority, inf, cut_links=2, takes_over=False),
    case(Majority, inf, links=Topology.ANY, takes_over=False),
    case(Majority, 0, partitions=1, takes_over=False),  # the count begins when the network has healed
    case(Unhealed, inf, partitions=1, takes_over=False),
    case(Standby, 0, lost=ISOLATED),
    case(AnyNode, 0, lost=ISOLATED),
    case(CountsNodes, 4, lost=ISOLATED),
    case(CountsLinks, 4, lost=ISOLATED),
    case(Growing, 4, lost=ISOLATED),
    case(OwnReaches, 5),  # a heartbeat in transit still arrives
    case(WithClient, 4, lost=ISOLATED),
    case(Weighted, 0, lost=ISOLATED),
    case(Weighted, 8, lost="02 20", heavy=2),
    case(Listening, 0, lost="10 20"),
    case(Listening, inf, lost="01 02", takes_over=False),
    case(Majority, inf, n=4, lost="02 20 03 30", takes_over=False),
    case(Forwarding, 0, n=4, lost="02 20 03 30", takes_over=False),
    case(Forwarding, inf, lost=ISOLATED, takes_over=False),
    case(ForwarderCrashes, inf, n=5, lost="02 03 04", takes_over=False, crashes=1),
    case(Majority, 0, n=4, lost="03 30", takes_over=False),
    case(OneCrashes, inf, n=4, lost="03 30", takes_over=False, crashes=1),
    case(MajorityLock, 3, n=3, cut_links=2),  # the first poll; the store speaks for the leader
]


def holds_within(limit, cls, parameters):
    return check(cls, properties="leader within", engine="explorer", leader_within=limit, **parameters).holds


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(("cls", "parameters", "expected"), CASES)
def test_ticks_and_zones_find_the_time(cls, parameters, expected):
    for has_zones in (False, True):
        request = Request(cls(**parameters), properties=["recovery"], prefers_zones=has_zones, threads=1)
        failover = run_engine(request, "explorer").failover
        assert failover.is_exact and failover.time == (None if expected == inf else expected)


@pytest.mark.parametrize(("cls", "parameters", "expected"), CASES[:5])
def test_leader_within_is_tight(cls, parameters, expected):
    assert expected == inf or holds_within(expected, cls, parameters)
    assert expected == 0 or not holds_within(min(expected - 1, 20), cls, parameters)


class Unheard(Majority):
    """Nothing that node 0 sends ever arrives, and the other nodes are symmetric."""

    outage = override(None)

    def reaches(self, i, j):
        return super().reaches(i, j) and (i != 0 or j == 0)


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("has_hulls", [True, False])
def test_eager_steps_find_the_time(has_hulls):
    searches = Searches(Unheard(), properties=["recovery"])
    for findings in searches.exact(), searches.eager(has_hulls):
        assert findings.runs.outages.failover(is_exact=True).time == 4


@pytest.mark.soundness
def test_no_eager_steps_if_a_step_of_a_node_changes_the_quorums():
    class Lenient(Unheard):
        has_heard = Map(Election.Node, bool)

        @receive(Unheard.net)
        def on_beat(self, i, sender, message):
            self.has_heard[i] = True

        def can_elect(self):  # always true, since no node crashes
            return self.majority_is_up() or self.has_heard[2]

    assert Searches(Lenient(), properties=["recovery"]).locality is None


class Rounds(Election):
    """Every 3, a node that hears a majority and no leader takes the lead. No leader steps down."""

    slow_links = Param(0)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=3)
    def look(self, i):
        heard = [self.can_hear(i, j) for j in self.Node]
        if 2 * sum(heard) > self.n and not any(heard[j] and self.leads[j] for j in self.Node):
            self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]

    def can_elect(self):
        return self.majority_is_up()


class SlowerRounds(Rounds):
    """After the first election, a node needs two looks."""

    has_looked = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=3)
    def look(self, i):
        is_alone = not any(self.can_hear(i, j) and self.leads[j] for j in self.Node)
        if self.has_looked[i] or not any(self.leads[j] for j in self.Node):
            super().look(i)
        self.has_looked[i] = is_alone


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("has_zones", [False, True], ids=["ticks", "zones"])
def test_symmetry_and_hulls_find_the_time(has_zones, monkeypatch):
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    model = SlowerRounds(cut_links=2)
    assert len(Searches(model, properties=["recovery"], is_symmetric=True).space.renamings) > 1
    assert run_engine(Request(model, properties=["recovery"], prefers_zones=has_zones), "explorer").failover.time == 6


@pytest.mark.parametrize(
    ("model", "step", "works", "words"),
    [
        (Majority(partitions=1), "partition(apart=1)", False, "that a majority can hear"),
        (Majority(partitions=1), "partition(apart=2)", True, "that a majority can hear"),
        (Majority(n=2, broken_links=1), "link_fails(i=1, j=0)", False, "that a majority can hear"),
        (Majority(n=2, crashes=1), "crash(i=1)", False, "that a majority can hear"),
        (Majority(pauses=1), "pause(i=0)", False, "that a majority can hear"),
        (Majority(n=2, pauses=1), "pause(i=1)", False, "that a majority can hear"),
        (Forwarding(partitions=1), "partition(apart=1)", False, "that a majority can hear"),
        (Weighted(heavy=1, partitions=1), "partition(apart=2)", False, "that a quorum can hear"),
        (Weighted(partitions=1), "partition(apart=1)", True, "that a quorum can hear"),
        (Standby(partitions=1), "partition(apart=1)", False, "that no partition leaves on the smaller side"),
        (Standby(lost=ISOLATED), "outage()", True, ""),
    ],
)
def test_both_definitions_of_a_working_leader(model, step, works, words):
    system = compile_model(model)
    compiled = evaluator(system.compile_predicate("works", is_working_leader, (0,)).value)
    interpreter = Interpreter(model)
    before = next(model.initial_states())
    after = next(outcome.state for outcome in interpreter.outcomes(before) if str(outcome.step) == step)
    for state, expected in (before, True), (after, works):
        assert interpreter.evaluate(lambda m: is_working_leader(m, 0), state) == expected
        assert compiled(system.encode(state))[0] == expected
    assert describe_working_leader(model) == words


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["run", f"{__file__}:Majority", f"lost={ISOLATED}"], "within 4 after the last fault (one that a majority can"),
        (["run", f"{__file__}:Majority", "lost=10 20"], "time without a leader that a majority can hear: unbounded"),
        (["run", f"{__file__}:Weighted", "lost=02 20", "heavy=2"], "within 8 after the last fault (one that a quorum"),
        (["run", f"{__file__}:AnyNode", f"lost={ISOLATED}"], "within 0 after the last fault covered"),
        (["run", "raft-timed", "n=2", "slow_links=0"], "unless nodes time out together covered"),
        (["settings", f"{__file__}:Majority", "lost=01 02", "patience=4..5"], "a majority can hear is then 4"),
        (
            ["faults", f"{__file__}:Rounds", "n=2"],
            "while links stay broken, only a leader that a majority can hear counts",
        ),
    ],
    ids=lambda value: value if isinstance(value, str) else value[0],
)
def test_the_output_says_which_leader_counts(arguments, words, capsys):
    main([*arguments, "--property", "recovery"])
    assert words in " ".join(capsys.readouterr().out.split())


def test_a_suite_with_a_recorded_0_fails(tmp_path, capsys):
    suite = tmp_path / "standby.toml"
    suite.write_text(
        f'model = "{__file__}:Majority"\n[[configuration]]\nname = "outage"\nparameters = {{ lost = "{ISOLATED}" }}\n'
        'only = ["recovery"]\nrecorded_with = "0.14.0"\nwithout_leader = "0"\n'
    )
    assert main(["check", str(suite)]) == 1
    assert "expected 0, found 4" in capsys.readouterr().out
