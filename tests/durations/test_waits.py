"""A wait is one step that does what its ticks do: in the interpreter, in walks, in reports and in saved runs."""

import json
from dataclasses import replace
from itertools import islice
from pathlib import Path
from random import Random

import pytest

from conclave import Election, Map, Network, Param, check, receive, restart_timer, timeout, when, within
from conclave.command.main import main
from conclave.command.reports.live.simulator import StepSimulator
from conclave.command.reports.standalone.standalone_page import embedded_explorer
from conclave.engines.counterexamples.confirm import shortest_bad_prefix
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.explaining.time_axis import TimeAxis
from conclave.explaining.timing.lost_contests import lost_contest
from conclave.language.data.sizes import with_large_sizes
from conclave.language.formulas.formula import next_, step
from conclave.language.timeouts import clock_binding
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import wait
from conclave.models.raft_timed import RaftTimed
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import save
from conclave.refuting.walks.look import walk_beyond
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.swarm import random_run
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.verdict import Outcome, Run, VerdictBuilder
from conclave.semantics.traces.replay import ReplayError, replay_in
from conclave.workers.serialization import from_bytes, to_bytes
from tests.random_cases import cases


class Pair(Election):
    n = Param(2)
    period = Param(200)
    silence = Param(300)
    stagger = Param(100)
    slow_links = Param(0)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=lambda m, i: m.silence + i * m.stagger)
    def rise(self, i):
        when(not self.leads[i])
        self.leads[i] = True
        self.net.send(i, 1 - i, None)

    @timeout(i=Election.Node, after=period)
    def pulse(self, i):
        when(self.leads[i])
        self.net.send(i, 1 - i, None)

    @receive(net)
    def hear(self, i, sender, message):
        restart_timer(self.rise, i)

    def is_leader(self, i):
        return self.leads[i]


class Impatient(Election):
    n = Param(2)
    unit = Param(1)
    tries = Map(Election.Node, int)

    @timeout(i=Election.Node, after=lambda m, i: (2 * m.unit + 1, 4 * m.unit))
    def retry(self, i):
        within(self.tries[i] < 2)
        self.tries[i] += 1

    def is_leader(self, i):
        return self.tries[i] > 5


def drawn_model(seed):
    random = Random(seed)
    values = {name: random.randint(0, 2) for name in ("slow_links", "pauses", "losses", "duplicates", "drift")}
    values |= {"latency": random.randint(1, 4), "period": 5, "leader_within": random.randint(5, 30)}
    if seed % 2:
        return with_large_sizes(Pair(silence=7, stagger=3, **values))
    return with_large_sizes(RaftTimed(n=2, shortest=7, longest=14, **values))


def run_of(interpreter, seed):
    return islice(random_run(interpreter, next(interpreter.initial_states()), Random(seed), interpreter.perform), 80)


def after(interpreter, state, taken):
    outcome = state and interpreter.perform(state, taken)
    return outcome and outcome.state


@pytest.mark.parametrize("seed", range(cases(10)))
def test_a_wait_does_what_its_ticks_do(seed):
    model = drawn_model(seed)
    interpreter = Interpreter(model)
    for state, _ in run_of(interpreter, seed):
        ticked = state
        for ticks in range(1, 16):
            ticked = after(interpreter, ticked, wait(model, 1))
            assert after(interpreter, state, wait(model, ticks)) == ticked
            if ticked is None:
                break


@pytest.mark.parametrize("seed", range(cases(10)))
def test_both_forms_of_a_latency_agree(seed, monkeypatch):
    older = Interpreter(drawn_model(seed))
    monkeypatch.setattr(clock_binding, "_MAX_LATENCY", 0)
    ages = Interpreter(drawn_model(seed))
    assert [bool(timing_of(one.model).links["net"].ages) for one in (older, ages)] == [False, True]
    shared = older.model.variables.keys() & ages.model.variables.keys()

    def seen(interpreter, state):
        now = interpreter.clocked.moment(state)
        return [now.values[name] for name in shared], [*now.ages("net")], [*map(str, interpreter.enabled_steps(state))]

    other = next(ages.initial_states())
    for state, outcome in run_of(older, seed):
        assert seen(older, state) == seen(ages, other)
        if later := after(older, state, wait(older.model, 3)):
            assert seen(older, later) == seen(ages, after(ages, other, wait(ages.model, 3)))
        other = outcome and after(ages, other, outcome.step)


@pytest.mark.parametrize("unit", [1, 100, 1_000_000])
def test_walks_pass_a_bound_with_any_number_of_ticks(unit):
    model = Impatient(unit=unit)
    holds = VerdictBuilder("explorer", model).build(select_properties(model, ["uniqueness"]).states[0], Outcome.HOLDS)
    verdict = walk_beyond(Run(model, "", {}, (holds,)), ["uniqueness"]).verdict("uniqueness")
    assert verdict.outcome is Outcome.VIOLATED and len(verdict.trace) <= 26


@pytest.mark.parametrize("resolution", [100, 1])
def test_a_search_by_ticks_shows_waits(resolution):
    result = check(Pair, engine="explorer", properties=["uniqueness"], stagger=0, resolution=resolution)
    verdict = result.verdict("uniqueness")
    assert verdict.trace.names == [f"tick(ticks={300 // resolution})", "rise(i=0)", "rise(i=1)"]
    assert verdict.reason.startswith("After 3 steps")


def test_a_wait_passes_between_processes():
    trace = StepSimulator(Pair(resolution=1)).trace(0, ["tick(ticks=293)"])
    assert from_bytes(to_bytes(trace), Pair).states == trace.states


def test_a_wait_refutes_no_formula_that_counts_steps():
    trace = StepSimulator(Pair()).trace(0, ["tick(ticks=3)", "rise(i=0)"])
    with pytest.raises(ReplayError, match="counts steps"):
        shortest_bad_prefix(trace, next_(step("tick")))


def test_a_run_of_a_model_that_cannot_be_compiled_is_explained_and_shown():
    coarse = check(Pair, properties=["uniqueness"], losses=1, period=2_000_000, silence=3_000_000, stagger=1_000_000)
    model = Pair(losses=1, period=2_000_000, silence=3_000_000, stagger=1_000_000, latency=5003)
    verdict = replay_saved(model, save(coarse, coarse.verdict("uniqueness"))).verdict
    result = simplify_traces(Run(model, "pair", {}, (replace(verdict, engine="explorer"),)))
    trace = result.verdicts[0].trace
    assert TimeAxis(replay_in(model, trace)).times[-1] == 4_000_000 and len(trace) == 5
    assert result.verdicts[0].why == coarse.verdict("uniqueness").why
    assert lost_contest(trace, "uniqueness").sentence.endswith("5005003 (rise 3000000 + pulse 2000000 + latency 5003)")
    assert embedded_explorer(result).page is None
    assert "tick(ticks=3000000)" in [str(one.step) for one in StepSimulator(model).enabled_steps(trace.initial)]


@pytest.mark.parametrize(
    ("waits", "change", "words"),
    [
        ([{"time": "300"}], "period=50", "still violated"),
        ([{}, {}, {}], "period=50", "still violated"),
        ([{"time": "293"}, {"time": "7"}], "period=300", "still violated"),
        ([{"time": "300"}], "stagger=100", "the timer has run for 300 of 400"),
        ([{"time": "300"}], "silence=200", "a timeout is due earlier"),
        ([{"time": "-1"}], "period=50", "must be a positive"),
    ],
)
def test_a_saved_run_keeps_its_times_with_other_settings(waits, change, words, tmp_path, capsys):
    file = tmp_path / "run.json"
    main(["run", f"{Path(__file__)}:Pair", "stagger=0", "--property", "uniqueness", "--save", str(file)])
    saved = json.loads(file.read_text())
    assert saved["steps"][0] == ["tick", {"time": "300"}]
    saved["steps"][:1] = [["tick", arguments] for arguments in waits]
    file.write_text(json.dumps(saved))
    main(["replay", str(file), change])
    assert words in " ".join("".join(capsys.readouterr()).split())
