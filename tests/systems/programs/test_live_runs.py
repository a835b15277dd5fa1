"""Live runs find what the search finds, take only steps that the search has, and need no readable state."""

import gc
import weakref
from random import Random

import pytest

from conclave import check
from conclave.base.deadline import Cause
from conclave.base.work import Allowance
from conclave.checking.sizing import fit_sizes
from conclave.errors import ModelMistake
from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.results.verdict import Outcome
from conclave.systems.actors import endless
from conclave.systems.actors.binding import rebind
from conclave.systems.actors.sandbox import Retuned, without_collector
from conclave.systems.actors.steps import outcome_of
from conclave.systems.programs import checking
from conclave.systems.programs.live.run import LiveRun, Rules
from conclave.systems.programs.live.swarm import Swarm
from tests.fast_clock import FAST, set_clock_speed
from tests.random_cases import large
from tests.systems.programs.live_programs import COUNTING, UNREADABLE, heartbeats, program


@pytest.mark.parametrize("seed", [0, 1, *map(large, range(2, 30))])
def test_live_runs_have_the_verdict_of_the_search(tmp_path, seed):
    body, faults = heartbeats(seed)
    asked = {"properties": "uniqueness", "n": 2, **faults}
    searched = check(program(tmp_path, body), engine="explorer", **asked).verdict("uniqueness")
    runs = 40 if searched.outcome is Outcome.HOLDS else 3000
    live = check(program(tmp_path, body), engine="simulate", options={"runs": runs, "steps": 60}, **asked).verdict(
        "uniqueness"
    )

    assert live.outcome is {Outcome.HOLDS: Outcome.UNKNOWN, Outcome.VIOLATED: Outcome.VIOLATED}[searched.outcome]
    if live.trace is not None:
        assert len(live.trace) <= 2 * len(searched.trace) + 5, "it is shrunk"


def observed(model, state, step):
    """What the two models of a step must agree on: its rule, its process, what it sends, and who leads after it."""
    outcome = Interpreter(model).perform(state, step)
    if outcome is None:
        return None, None

    rule = next(rule for rule in model.rules if rule.name == step.rule)
    _, move = outcome_of(model, rule, step, state) or (None, None)
    sent = [] if move is None else [(target, message.value) for target, message in move.sent]
    arguments = [one.value for one in step.arguments if one.name not in ("way", "draw", "message", "count")]

    assert outcome.fault is None, (step, outcome.fault)
    model.load(outcome.state)
    return (step.rule, arguments, sent, [model.leader_of(i) for i in model.Node]), outcome.state


def live_runs(model, seed, count):
    """Return the model in the end, and some runs in it. They begin again whenever the world is retuned."""
    while True:
        try:
            runs = [LiveRun(Rules(model), ()) for _ in range(count)]
            for k, run in enumerate(runs):
                Swarm(run, Random(f"{seed} {k}"), span=8).run(30)
            return model, runs
        except Retuned:
            model = rebind(model)


@pytest.mark.parametrize("seed", [pytest.param(1, marks=pytest.mark.quick), 2, *map(large, range(3, 30))])
def test_each_live_run_is_a_run_of_the_search(tmp_path, seed):
    body, faults = heartbeats(seed)
    model_class = find_model(str(program(tmp_path, body)))
    searched = fit_sizes(Rebinder.of(model_class(n=2, **faults)).for_search())
    interpreter = Interpreter(searched)

    with without_collector():
        live, runs = live_runs(model_class(n=2, **faults), seed, count=6)
        for run in runs:
            state = run.rules.initial
            candidates = set(searched.initial_states())
            for step in run.steps:
                expected, state = observed(live, state, step)
                for _ in range(next((one.value for one in step.arguments if one.name == "count"), 1)):
                    steps = [
                        (old, one) for old in candidates for one in interpreter.steps(old) if one.rule == step.rule
                    ]
                    results = [observed(searched, old, one) for old, one in steps]
                    candidates = {new for seen, new in results if seen == expected}
                assert candidates, (run.steps, step)
    assert any(run.rules.by_name[step.rule] in run.rules.optional for run in runs for step in run.steps)


@pytest.mark.parametrize("held", [UNREADABLE, large("{id(one): one for one in (object(), object())}")])
def test_a_state_that_cannot_be_read_hides_no_violation(tmp_path, held):
    run = check(program(tmp_path, COUNTING.format(held=held, rounds=3, leader="self.me")), n=2)
    assert len(run.violated["uniqueness"].trace) == 11  # two starts, then three times a tick and two timeouts


@pytest.mark.middle
def test_a_state_that_cannot_be_read_is_unknown_with_its_variable_and_line(tmp_path, monkeypatch):
    monkeypatch.setattr(checking, "RUN_WORK", 3)
    path = program(tmp_path, COUNTING.format(held=UNREADABLE, rounds=200, leader=0))
    line = next(k for k, text in enumerate(path.read_text().splitlines(), 1) if "self.held" in text)
    verdict = check(path, n=1).verdict("uniqueness")
    assert verdict.outcome is Outcome.UNKNOWN and f"node.py:{line}:1: held holds" in verdict.reason, verdict.reason


@pytest.mark.middle
@pytest.mark.parametrize("faults", [{}, large({"pauses": 1})], ids=str)
def test_a_violation_beyond_the_reach_of_the_search_is_found(tmp_path, faults):
    path = program(tmp_path, COUNTING.format(held=None, rounds=600, leader="self.me"))
    verdict = check(path, n=2, properties="uniqueness", **faults).violated["uniqueness"]
    assert (verdict.engine, len(verdict.trace)) == ("simulate", 2 + 3 * 600)


@pytest.mark.parametrize("lease", [2, large(3), large(5)])
@pytest.mark.middle
def test_a_pause_between_the_check_of_a_lease_and_its_renewal_is_found(tmp_path, lease):
    """The leader must resume after another node has taken the key, and within the second that it had left."""
    body = f"""
    store = Party("redis", actor=RedisServer)
    until = None
    leader = property(lambda self: self.me if self.until and time.monotonic() < self.until else None)

    def main(self):
        link = socket.create_connection(("localhost", 6379))

        def ask(command):
            link.sendall(command.encode() + b"\\r\\n")
            return link.recv(64).split()[-1].decode()

        while True:
            began = time.monotonic()
            is_mine = ask("GET key") == str(self.me) and ask("EXPIRE key {lease}") == ":1"
            if is_mine or ask(f"SET key {{self.me}} NX EX {lease}") == "+OK":
                self.until = began + {lease}
            time.sleep(1)
    """
    path = program(tmp_path, body)
    assert (
        "uniqueness"
        in check(path, n=2, pauses=1, properties="uniqueness", engine="simulate", options={"runs": 300}).violated
    )


@pytest.mark.middle
def test_the_shorter_counterexample_of_the_search_is_shown(tmp_path):
    path = program(tmp_path, COUNTING.format(held=None, rounds=2, leader="self.me"))
    verdict = check(path, n=2).violated["uniqueness"]
    assert (verdict.engine, verdict.is_shortest) == ("explorer", True)


DRAWING = """
def main(self):
    self.leader = self.me
    self.draws = 0
    while True:
        time.sleep(1)
        self.draws = (2 * self.draws + random.choice([0, 1])) % 16
"""


def test_a_long_search_stops_once_it_has_refuted_all_that_was_asked(tmp_path, monkeypatch):
    monkeypatch.setattr(checking, "_FINISHING_TURNS", 0)
    monkeypatch.setattr(checking, "_SHORTENING_TURNS", 600)
    monkeypatch.setattr(endless, "_PATIENCE_WORK", 600)
    result = check(program(tmp_path, DRAWING), n=5, properties="uniqueness", seconds=600)
    assert result.violated["uniqueness"].engine == "explorer"
    assert result.verdict("no model error").cause is Cause.NOT_NEEDED


def test_a_search_for_model_errors_alone_ends_after_a_violation(tmp_path, monkeypatch):
    monkeypatch.setattr(checking, "_TURNS_AFTER_FINDING", 0)
    result = check(program(tmp_path, DRAWING), n=3)
    assert list(result.violated) == ["uniqueness"]
    assert result.verdict("no model error").cause is Cause.NOT_NEEDED


@pytest.mark.parametrize("asked", [{"seconds": 600}, {"properties": ["uniqueness", "no model error"]}], ids=str)
def test_a_search_for_model_errors_goes_on_if_the_user_asks(tmp_path, monkeypatch, asked):
    monkeypatch.setattr(checking, "_TURNS_AFTER_FINDING", 0)
    result = check(program(tmp_path, DRAWING), n=2, **asked)
    assert result.verdict("no model error").outcome is Outcome.HOLDS


def test_a_slow_machine_takes_the_same_live_runs(tmp_path, monkeypatch):
    def verdict(leader):
        path = program(tmp_path, COUNTING.format(held=None, rounds=30, leader=leader))
        return check(path, n=2, engine="simulate").verdict("uniqueness")

    monkeypatch.setattr(checking, "RUN_WORK", 0.5)
    usual = verdict(leader=0).reason
    monkeypatch.setattr(Allowance, "is_overdue", lambda _: False)
    set_clock_speed(monkeypatch, FAST)
    assert verdict(leader=0).reason == usual
    assert verdict(leader="self.me").outcome is Outcome.VIOLATED


def test_the_changes_of_a_live_run_can_be_read_in_any_order(tmp_path):
    body = "def main(self):\n for self.round in range(4): time.sleep(1)\n self.leader = self.me"
    trace = check(program(tmp_path, body), n=2, engine="simulate", options={"runs": 1}).violated["uniqueness"].trace
    rounds = [one.after for step in reversed(trace.steps) for one in step.changes if one.place == "actor[1].round"]
    assert rounds == ["3", "2", "1", "0"]


def test_time_jumps_to_the_next_deadline(tmp_path):
    body = "def main(self):\n time.sleep(0.001)\n time.sleep(3600)\n self.leader = self.me"
    trace = check(program(tmp_path, body), n=2, engine="simulate", options={"runs": 1}).violated["uniqueness"].trace
    assert [step.step.arguments[0].value for step in trace if step.step.rule == "tick"] == [1, 3_600_000]


def test_exceptions_invariants_and_witnesses_count(tmp_path):
    body = """
    count = 0

    def main(self):
        for self.count in range(9):
            time.sleep(1)
        raise KeyError("late")

    @invariant
    def stays_low(self):
        return self.count < 5

    @reachable
    def gets_high(self):
        return self.count == 7
    """
    run = check(program(tmp_path, body), n=1, engine="simulate", options={"runs": 20})
    lengths = {verdict.property: len(verdict.trace) for verdict in run.with_traces}
    assert lengths == {"stays low": 11, "gets high": 15, "no model error": 19}
    assert "KeyError: 'late'" in run.verdict("no model error").reason
    assert run.verdict("gets high").outcome is Outcome.HOLDS


def test_a_property_of_quiescent_states_counts(tmp_path):
    body = "claims = ('agreement',)\ndef main(self):\n time.sleep(1)\n self.leader = self.me"
    assert "agreement" in check(program(tmp_path, body), n=2, engine="simulate", options={"runs": 5}).violated


def test_a_crash_within_a_step_is_taken(tmp_path):
    body = """
    def main(self):
        if os.path.exists("second") and not os.path.exists("first"):
            raise RuntimeError("half written")
        time.sleep(1)
        os.mkdir("first")
        os.mkdir("second")
        os.rmdir("first")
        os.rmdir("second")
    """
    asked = {"properties": "no model error", "n": 1, "crashes": 1, "restarts": 1}
    verdict = check(program(tmp_path, body), engine="simulate", options={"runs": 2000}, **asked).verdict(
        "no model error"
    )
    assert "crash_in_timeout" in [step.step.rule for step in verdict.trace]


def test_what_only_a_late_step_does_is_refused_with_its_line(tmp_path):
    path = program(tmp_path, COUNTING.format(held=UNREADABLE, rounds=20, leader="input()"))
    with pytest.raises(ModelMistake, match=r"node.py:\d+:1: .*reads from the terminal"):
        check(path, n=1)


def test_the_steps_of_earlier_runs_are_freed(tmp_path, monkeypatch):
    def noting(*arguments):
        model = rebind(*arguments)
        classes.append(weakref.ref(type(model)))  # it has the tables
        return model

    classes = []
    monkeypatch.setattr("conclave.systems.programs.live.simulation.rebind", noting)
    monkeypatch.setattr("conclave.systems.programs.live.simulation._STATES_PER_MODEL", 50)
    path = program(tmp_path, heartbeats(1)[0])
    check(path, n=2, properties="uniqueness", engine="simulate", options={"runs": 20, "steps": 100})
    gc.collect()
    assert len(classes) > 5
    assert not any(cls() for cls in classes[:-1])
