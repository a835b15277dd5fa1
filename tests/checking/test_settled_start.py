"""``--settled`` on the command line, in Python, and in a suite."""

import json
from inspect import getsource
from pathlib import Path

import pytest

from conclave import (
    Election,
    Instant,
    Map,
    Network,
    Optional,
    Param,
    Range,
    Var,
    check,
    invariant,
    reachable,
    receive,
    restart_timer,
    timeout,
    when,
)
from conclave.base.errors import UsageError
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.command.main import main
from conclave.engines.zones import settled
from conclave.engines.zones.settled import NOBODY, settled_stretch
from conclave.explaining.shrinking.settling import beginning_of
from conclave.language.data.sizes import INT_SIZE
from conclave.refuting.first_runs.first_runs import take_first_runs
from conclave.refuting.timed.timed_runs import TimedRuns
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Verdict
from tests.editing import edited

MAIN = ("uniqueness", "termination", "recovery")


class Beats(Election):
    """Node i takes over after 300 + 250 i without a heartbeat of a lower node."""

    n = Param(3)
    latency = Param(10)
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=None)

    def patience(self, i):
        return 300 + 250 * i

    @timeout(i=Election.Node, after=lambda m, i: m.patience(i))
    def take_over(self, i):
        when(not self.is_leader(i))
        self.leader[i] = i

    @timeout(i=Election.Node, after=100)
    def beat(self, i):
        when(self.is_leader(i))
        for j in self.Node:
            if j != i:
                self.net.send(i, j, None)

    @receive(net)
    def on_heartbeat(self, i, sender, message):
        if sender < i:
            self.leader[i] = sender
            restart_timer(self.take_over, i)

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]


class HastyStart(Beats):
    """Its only bug: nodes that have never had a leader all take over at once."""

    def patience(self, i):
        return 2000 if self.leader[i] is None else 300 + 250 * i


class Stubborn(Beats):
    """A stall makes a second leader, which never steps down."""

    @receive(Beats.net)
    def on_heartbeat(self, i, sender, message):
        if not self.is_leader(i):
            self.leader[i] = sender
            restart_timer(self.take_over, i)


class Deaf(Beats):
    @receive(Beats.net)
    def on_heartbeat(self, i, sender, message):
        pass


class Polling(Election):
    """Node 1 polls in the middle between two heartbeats, as late as the first one was."""

    n = Param(2)
    latency = Param(10)
    has_heard = Var(bool)
    polls = Var(Range(4))
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @receive(net)
    def hear(self, i, sender, message):
        self.has_heard = True
        self.polls = max(self.polls, 1)

    @timeout(i=Election.Node, after=lambda m, i: 50 if m.polls == 1 else 100)
    def poll(self, i):
        when(i == 1 and self.polls in (1, 2))
        self.polls = 2 if self.has_heard else 3
        self.has_heard = False

    def is_leader(self, i):
        return self.polls == 3 if i else self.polls > 0


class Counting(Beats):
    """The number outgrows its first size on the way to the settled cluster."""

    beats = Var(int)

    @timeout(by=None, after=7)
    def count(self):
        when(self.beats < 40)
        self.beats += 1

    @invariant
    def has_counted(self):
        return self.beats == 40

    @reachable
    def has_not_begun(self):
        return self.beats == 0


@pytest.fixture
def widening(monkeypatch) -> None:
    monkeypatch.setenv("CONCLAVE_WIDENING_SECONDS", "2.5")


def signs(result, names=MAIN) -> str:
    return "".join(result.verdict(name).sign for name in names)


def command(model: type, *words: str) -> list[str]:
    return ["run", f"{__file__}:{model.__name__}", *words]


@pytest.mark.soundness
def test_a_bug_of_the_cold_start_is_hidden_but_never_proved_away() -> None:
    assert signs(check(HastyStart, crashes=1, slow_links=0)) == "✗✓✓"
    result = check(HastyStart, crashes=1, slow_links=0, settled=True)
    assert signs(result) == "◐◐◐" and "✓" not in [verdict.sign for verdict in result.verdicts]
    assert result.verdict("uniqueness").qualifier == " from a settled cluster"
    # The last heartbeat takes the whole latency, and node 1 then waits for 550.
    assert (result.failover.time, result.failover.is_exact) == (560, True)


@pytest.mark.soundness
@pytest.mark.parametrize("arguments", [{}, {"wider": 2}, {"races": 5, "slow_links": 0}, {"early_timeouts": 1}])
@pytest.mark.usefixtures("widening")
def test_no_further_question_lifts_the_limit(arguments) -> None:
    verdict = check(Beats, n=2, crashes=1, settled=True, properties="recovery", **arguments).verdict("recovery")
    assert verdict.sign == "◐" and [cutoff.text for cutoff in verdict.bounded_by] == ["from a settled cluster"]


@pytest.mark.usefixtures("widening")
def test_all_searches_of_a_check_begin_in_one_cluster(monkeypatch) -> None:
    """They differ in their stalls, sizes and reductions."""
    ways = []

    def find_settled(automaton, native, model, find=settled.find_settled):
        lead_in = find(automaton, native, model)
        moves = (automaton.moves[label] for label in lead_in.labels)
        ways.append((automaton.is_folded, lead_in.delays, [(move.rule.name, move.block.arguments) for move in moves]))
        return lead_in

    monkeypatch.setattr(settled, "find_settled", find_settled)
    check(Beats, crashes=1, latency=0, settled=True, properties="recovery", threads=1)
    check(Beats, restarts=1, crashes=2, latency=0, slow_links=0, settled=True, properties="recovery", threads=1)
    assert {way[0] for way in ways} == {False, True}
    assert all(way[1:] == ways[0][1:] for way in ways)


@pytest.mark.soundness
def test_the_start_has_all_delays_that_fit_its_steps() -> None:
    """The run to it delivers at once, which would give 150."""
    assert check(Polling, crashes=1, slow_links=0, settled=True, properties="recovery").failover.time == 160


def test_hulls_begin_there(monkeypatch) -> None:
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    assert signs(check(HastyStart, crashes=1, slow_links=0, settled=True)) == "◐◐◐"


def test_random_runs_begin_there() -> None:
    def refuted(model, is_settled: bool) -> dict[str, Verdict]:
        runs = TimedRuns(Request(model, properties=MAIN, is_settled=is_settled))
        return {verdict.property: verdict for verdict in runs.verdicts(runs=200)}

    assert refuted(HastyStart(slow_links=0), is_settled=False).keys() == {"uniqueness"}
    assert not refuted(HastyStart(slow_links=0), is_settled=True)
    found = refuted(Stubborn(n=2), is_settled=True)
    assert found.keys() == {"uniqueness", "recovery"} and found["recovery"].trace.loop_start
    assert all(verdict.is_from_settled and beginning_of(verdict.trace) for verdict in found.values())


def test_a_violation_is_a_whole_run_that_stays_behind_the_cold_start() -> None:
    trace = check(HastyStart, n=2, settled=True, properties="uniqueness").verdict("uniqueness").trace
    assert trace.initial == next(trace.model.initial_states())
    assert [trace.view(trace.states[trace.beginning], "leader_of", i) for i in range(2)] == [0, 0]
    faults = [step.number for step in trace if step.is_fault_of_environment]
    assert faults and faults[0] > trace.beginning


def test_reordering_moves_no_fault_into_the_beginning() -> None:
    faults = {"crashes": 1, "restarts": 1, "losses": 1, "slow_links": 0, "order": "any"}
    assert check("bully-timed", n=2, settled=True, properties="uniqueness", **faults).with_traces[0].trace.beginning


def test_termination_needs_no_proof_that_ties_stop() -> None:
    result = check("raft-timed", n=5, crashes=1, slow_links=0, resolution=100, settled=True, properties=MAIN)
    assert signs(result) == "◐◐?"


@pytest.mark.middle
def test_random_timers_get_enough_ticks_to_end_their_ties() -> None:
    assert signs(check("raft-timed", n=5, crashes=1, slow_links=0, settled=True, properties=MAIN)) == "◐◐◐"


def test_the_terminal_and_the_page_fold_the_beginning(tmp_path, capsys) -> None:
    page = tmp_path / "run.html"
    assert main(command(Beats, "--settled", "--property", "uniqueness", "--report", str(page))) == 1
    output = capsys.readouterr().out
    assert "the cluster settles, without a fault" in output and output.count("★ take_over") == 1
    assert "uniqueness holds from a settled cluster" in " ".join(output.split())
    assert "steps that lead to the settled cluster" in page.read_text()


def test_termination_says_that_it_is_true_at_once(capsys) -> None:
    assert main(command(Beats, "slow_links=0", "crashes=1", "--settled")) == 0
    assert "◐ termination  holds from a settled cluster: it has a leader already" in capsys.readouterr().out
    assert main(command(Beats, "slow_links=0", "crashes=1", "--settled", "--require-proof")) == 1


@pytest.mark.usefixtures("widening")
def test_json(capsys) -> None:
    main(command(Beats, "n=2", "crashes=1", "--settled", "--json"))
    properties = json.loads(capsys.readouterr().out)["properties"]
    assert properties["recovery"]["bounded_by"] == [{"kind": "settled", "text": "from a settled cluster"}]
    assert 0 < properties["uniqueness"]["settled_after"] < len(properties["uniqueness"]["trace"])


def test_a_model_that_never_settles_gets_that_answer(capsys) -> None:
    assert main(command(Deaf, "slow_links=0", "--settled")) == 1
    output = capsys.readouterr().out
    assert "unknown: the cluster does not settle" in output
    assert output.rstrip().endswith("Deaf slow_links=0")


def test_sizes_grow_on_the_way_and_a_missing_witness_is_no_violation() -> None:
    names = "has counted", "has not begun"
    assert signs(check(Counting, n=2, slow_links=0, settled=True, properties=names), names) == "◐?"


def test_the_first_runs_give_the_size_of_int_but_no_violation() -> None:
    cold, warm = (
        take_first_runs(Request(Counting(n=2, slow_links=0), is_settled=is_settled), "auto")
        for is_settled in (False, True)
    )
    assert cold.violations and not warm.violations
    assert warm.sizes == cold.sizes and INT_SIZE in warm.sizes


def test_a_rule_of_the_cold_start_is_not_called_dead() -> None:
    result = check(Counting, n=2, slow_links=0, settled=True, properties="uniqueness")
    assert not [note for note in result.notes if "never enabled" in note]


@pytest.mark.parametrize(
    ("leaders", "stays", "expected"),
    [
        ([NOBODY, 0, 0, 0], [9, 3, 0, 3], range(1, 4)),
        ([0, 0, 1, 1, 1], [2, 3, 3, 3, 3], range(2, 4)),
        ([0, NOBODY, 0], [5, 0, 5], None),
        ([NOBODY], [float("inf")], None),
    ],
)
def test_a_leader_has_to_last(leaders, stays, expected) -> None:
    assert settled_stretch(leaders, stays, rest=5) == expected


class Row(Election):
    """Two nodes lead if their clocks are more than 500 apart."""

    expires_at = Var(Instant)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=(4000, 5000))
    def acquire(self, i):
        if self.is_leader(i) or self.now(i) >= self.expires_at:
            self.expires_at = self.now(i) + 15000
            self.until[i] = self.expires_at - 500

    def is_leader(self, i):
        return self.now(i) < self.until[i]


@pytest.mark.parametrize(
    ("model", "arguments", "message"),
    [
        ("bully", {}, "with durations"),
        (Path(__file__).parents[2] / "examples" / "file_lock.py", {}, "real code"),
        ("bully-timed", {"engine": "bmc"}, "--engine bmc"),
        ("bully-timed", {"options": {"checkpoint": "unused"}}, "--checkpoint"),
        ("bully-timed", {"drift_rate": 0.01}, "drift"),
        ("bully-timed", {"links": "any"}, "one topology"),
        (Row, {"n": 2, "pauses": 1, "skew": 501}, "one offset"),
    ],
)
def test_usage_errors(model, arguments, message) -> None:
    with pytest.raises(UsageError, match=message):
        check(model, settled=True, **arguments)


# Suites.


def suite_of(tmp_path, model: str, keys: str = "settled = true") -> str:
    suite = tmp_path / "beats.toml"
    suite.write_text(f"model = '{model}'\n[[configuration]]\nparameters = {{ crashes = 1, slow_links = 0 }}\n{keys}\n")
    return str(suite)


def test_a_suite_records_and_compares(tmp_path) -> None:
    suite = suite_of(tmp_path, f"{__file__}:HastyStart")
    assert main(["check", suite, "--record"]) == 0
    recorded = (tmp_path / "beats.toml").read_text()
    assert 'without_leader = "560"' in recorded and "violated" not in recorded
    assert main(["check", suite]) == 0
    (tmp_path / "beats.toml").write_text(edited(recorded, "settled = true", ""))
    assert main(["check", suite]) == 1


def test_diff_compares_from_there(tmp_path, monkeypatch, capsys) -> None:
    """A cold start would have a failover time of 2000 in both versions."""
    monkeypatch.chdir(tmp_path)
    slow_start = "return 2000 if self.leader[i] is None else 300"
    source = "from conclave import *\n" + edited(getsource(Beats), "return 300", slow_start)
    (tmp_path / "old.py").write_text(source)
    (tmp_path / "new.py").write_text(edited(source, "else 300", "else 320"))
    assert main(["check", suite_of(tmp_path, "old.py"), "--record"]) == 0
    assert main(["diff", "old.py", "new.py"]) == 1
    assert "560 → 580" in capsys.readouterr().out


def test_a_suite_refuses_other_engines(tmp_path, capsys) -> None:
    assert main(["check", suite_of(tmp_path, "bully-timed", "settled = true\nengine = 'bmc'")]) == 2
    assert "settled needs the explorer" in capsys.readouterr().err


def test_a_grid_begins_there(capsys) -> None:
    assert main(command(HastyStart, "n=2..3", "slow_links=0", "--settled", "--property", "uniqueness")) == 0
    assert "from a settled cluster" in capsys.readouterr().out
