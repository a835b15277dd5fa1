"""A sweep reaches each place and duration, measures the time without a leader, and takes the steps of the rules."""

import signal
from functools import partial
from importlib.metadata import entry_points
from itertools import islice, repeat
from random import Random

import pytest

from conclave import ANY, check, check_faults
from conclave.base.deadline import Deadline, OutOfTime
from conclave.checking.run_engine import run_engine
from conclave.command.main import main
from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from conclave.systems.actors.binding import rebind
from conclave.systems.actors.sandbox import Retuned, without_collector
from conclave.systems.programs import behavior, checking
from conclave.systems.programs.checking import RunThenProve
from conclave.systems.programs.live.run import LiveRun, Rules
from conclave.systems.programs.live.simulation import LiveSimulation
from conclave.systems.programs.live.swarm import Swarm, run_plainly
from tests.random_cases import large, middle
from tests.systems.programs.live_programs import heartbeats, lock, program

SEEDS = [0, *map(large, range(1, 8))]


def swept(path, runs, **asked):
    return check(path, engine="simulate", options={"runs": runs}, **asked)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_pause_at_one_line_of_many_outlasts_a_duration_that_is_only_compared(tmp_path, seed):
    random = Random(seed)
    lines = ["time.sleep(1)"] * 20
    limit = random.randrange(30, 900)
    lines[random.randrange(20)] = f"end = time.time() + {limit}; time.sleep(1); assert time.time() < end"
    path = program(tmp_path, "def main(self):\n " + "\n ".join(lines))
    assert swept(path, 60, n=1, pauses=1).verdict("no model error").outcome is Outcome.MODEL_ERROR


@pytest.mark.parametrize("seed", SEEDS)
def test_an_unknown_says_what_was_swept(tmp_path, seed):
    waits = [1, 4, 16, *Random(seed).choices([1, 4], k=seed)]
    path = program(tmp_path, "def main(self):\n while True:\n" + "".join(f"  time.sleep({one})\n" for one in waits))
    reason = swept(path, 10 * len(waits), n=1, pauses=1).verdict("uniqueness").reason
    assert f"a pause at each of {len(waits) + 1} places, for just over 1, 4 and 16 s" in reason  # one is the start
    reason = swept(path, 5, n=1, pauses=1).verdict("uniqueness").reason
    assert "the sweep has reached" in reason and f" of {len(waits) + 1} places" in reason


@pytest.mark.middle
@pytest.mark.parametrize("seed", SEEDS)
def test_the_time_without_a_leader_is_that_of_the_expiry_and_refutes_a_lower_limit(tmp_path, seed):
    ttl = 2 + seed
    result = swept(program(tmp_path, lock(f"EX {ttl}", 1)), 20 + 4 * seed, n=2, crashes=1)
    assert result.outage.is_swept and ttl <= result.outage.seconds <= ttl + 1
    assert "crash" in [step.step.rule for step in result.outage.trace()]

    path = program(tmp_path, lock(f"EX {ttl}", 1, f"leader_within = {result.outage.seconds - 0.5}"))
    refuted = swept(path, 15, n=2, crashes=1, properties="leader within")
    assert refuted.violated and refuted.outage.seconds == result.outage.seconds
    path = program(tmp_path, lock(f"EX {ttl}", 1, f"leader_within = {ttl + 1}"))
    assert not swept(path, 15, n=2, crashes=1).violated


@pytest.mark.middle
@pytest.mark.parametrize("seed", SEEDS)
def test_a_run_that_refutes_a_limit_has_a_longer_time_without_a_leader(tmp_path, seed):
    path = program(tmp_path, lock(f"EX {3 + seed % 3}", 1, "leader_within = 2"))
    options = {"runs": 200, "seed": seed}
    result = check(
        path, engine="simulate", options=options, properties="leader within", n=2, crashes=1, pauses=seed % 2
    )
    assert result.violated and result.outage.seconds > 2


@pytest.mark.middle
def test_no_note_contradicts_a_limit_that_the_search_has_refuted(tmp_path, monkeypatch):
    def plain_runs(simulation):
        return repeat(partial(run_plainly, length=20))

    monkeypatch.setattr(LiveSimulation, "_schedule", plain_runs)
    result = check(program(tmp_path, lock("EX 3", 1, "leader_within = 2")), properties="leader within", n=2, crashes=1)
    assert result.violated and result.outage is None


@pytest.mark.middle
@pytest.mark.parametrize("seed", SEEDS)
def test_a_pause_soon_outlasts_the_lease_although_the_successor_polls(tmp_path, seed):
    assert swept(program(tmp_path, lock(f"EX {20 + seed}", 0.1)), 5, n=2, pauses=1, properties="uniqueness").violated


@pytest.mark.parametrize("seed", SEEDS)
def test_each_run_begins_with_fresh_libraries(tmp_path, seed):
    lists = ["mimetypes.knownfiles", "logging.root.filters", "urllib.parse.uses_query", "calendar.mdays"]
    lines = ["import calendar, logging, mimetypes, urllib.parse"]
    for name in Random(seed).sample(lists, 3):
        lines += [f"assert 'mark' not in {name}", f"{name}[-1:] = ['mark']", "time.sleep(1)"]
    model = find_model(str(program(tmp_path, "def main(self):\n " + "\n ".join(lines))))(n=2, pauses=1)
    with without_collector():  # a replay would discard what a dirty library has caused, so the runs are asked
        assert list(islice(LiveSimulation(model, (), seed, 100).findings(), 20)) == [None] * 20


@pytest.mark.middle
def test_live_runs_that_have_refuted_all_may_end_before_the_search(tmp_path, monkeypatch):
    def after_the_runs(self, search):
        self._wait(bool)
        return original(self, search)

    original = RunThenProve._search
    monkeypatch.setattr(RunThenProve, "_search", after_the_runs)
    path = program(tmp_path, "def main(self):\n while int(time.time()):\n  time.sleep(1)\n  self.leader = self.me")
    result = check(path, n=2, seconds=300)
    assert result.violated and result.verdict("no model error").outcome is Outcome.HOLDS


@pytest.mark.parametrize("seed", SEEDS)
def test_random_runs_finalize_garbage(tmp_path, seed):
    body = f"""
    def main(node):
        class Guard:
            def __init__(self):
                self.cycle = self

            def __del__(self):
                node.leader = node.me

        for _ in range({seed}):
            time.sleep(1)
        Guard()
        while True:
            time.sleep(1)
    """
    assert check(program(tmp_path, body), engine="simulate", options={"runs": 60, "steps": 100}, n=2).violated


@pytest.mark.parametrize("seed", [7, *map(large, range(7))])
def test_the_sweep_alone_loses_each_segment_of_a_step(tmp_path, monkeypatch, seed):
    count = 1 + seed % 4
    body = f"""
    store = Party("redis", actor=RedisServer)

    def main(self):
        links = [socket.create_connection(("localhost", 6379)) for _ in range({count + 1})]
        time.sleep(1)
        for k, link in enumerate(links[1:]):
            link.sendall(b"SET key%d x\\r\\n" % k)
        time.sleep(1)
        links[0].sendall(b"EXISTS key{Random(seed).randrange(count)}\\r\\n")
        assert links[0].recv(64) != b":0\\r\\n"
    """
    monkeypatch.setattr(Swarm, "run", lambda *_: None)
    assert "AssertionError" in swept(program(tmp_path, body), 100, n=1, losses=1).verdict("no model error").reason


def test_a_program_finds_the_installed_entry_points(tmp_path):
    expected = sorted((one.name, one.value, one.dist.name) for one in entry_points(group="pytest11"))
    body = f"""
    def main(self):
        from importlib.metadata import entry_points
        if sorted((one.name, one.value, one.dist.name) for one in entry_points(group="pytest11")) == {expected}:
            self.leader = self.me
    """
    assert expected and swept(program(tmp_path, body), 1, n=2).violated


@pytest.mark.parametrize("fault", ["partitions", "losses", *map(middle, ("broken_links", "cut_links"))])
def test_the_warm_up_of_a_search_meets_what_only_a_fault_of_a_link_leads_to(tmp_path, fault):
    body = """
    store = Party("redis", actor=RedisServer)

    def main(self):
        try:
            link = socket.create_connection(("localhost", 6379), 1)
            while link.sendall(b"PING\\r\\n") or link.recv(64):
                time.sleep(1)
        except TimeoutError:
            time.sleep(0.25)
    """
    model = find_model(str(program(tmp_path, body)))(n=1, **{fault: 1})
    assert Rebinder.of(model).for_search()._constants.world.tick == 250


def test_a_lease_that_ends_between_two_events_counts_from_its_end(tmp_path):
    body = """
    until = 0
    leader = property(lambda self: self.me if time.monotonic() < self.until else None)

    def main(self):
        while True:
            self.until = time.monotonic() + 2.5
            time.sleep(0.5)
            time.sleep(9)
    """
    assert swept(program(tmp_path, body), 2, n=1).outage.seconds == 7


@pytest.mark.middle
def test_a_run_without_a_successor_goes_with_the_unknown(tmp_path):
    verdict = swept(program(tmp_path, lock("", 1)), 6, n=2, crashes=1).verdict("recovery")
    assert verdict.outcome is Outcome.UNKNOWN and "still has no leader" in verdict.reason
    assert not verdict.is_final
    assert "crash" in [step.step.rule for step in verdict.trace]


@pytest.mark.middle
def test_a_run_without_a_successor_waits_to_be_asked_for_if_the_time_is_up(tmp_path, monkeypatch):
    monkeypatch.setattr(checking, "_HINT_SECONDS", 0)
    monkeypatch.setattr(checking, "cancel_alarm", lambda: setattr(deadline, "seconds", 0))  # just after the runs
    deadline = Deadline()
    model = find_model(str(program(tmp_path, lock("", 1))))(n=2, crashes=1)
    result = run_engine(Request(model, deadline=deadline, options={"runs": 6}), "simulate")
    verdict = result.verdict("recovery")
    assert verdict.trace is None and "still has no leader" in verdict.reason
    assert "crash" in [step.step.rule for step in result.outage.trace()]
    assert result.without_leader is result.outage


def test_all_shows_the_run_without_a_leader(tmp_path, capsys):
    path = program(tmp_path, "def main(self):\n time.sleep(7)\n self.leader = 0")
    main(["run", str(path), "n=1", "--engine", "simulate", "--runs", "3", "--all"])
    assert "the longest time without a leader: 7 s after the last fault\n" in capsys.readouterr().out


@pytest.mark.middle
def test_rows_import_nothing_again_and_have_the_time_without_a_leader(tmp_path, monkeypatch):
    log = tmp_path / "imports"
    original = behavior.Modules

    def counted(*arguments):
        with log.open("a") as file:
            file.write("x")
        return original(*arguments)

    monkeypatch.setattr(behavior, "Modules", counted)
    table = check_faults(program(tmp_path, "def main(self):\n time.sleep(7)\n self.leader = 0"), n=1, seconds=600)
    assert log.read_text() == "x"
    assert table.row("crash and restart").outage.seconds == 7


FAULTS = [
    {"crashes": 1, "restarts": 1, "pauses": 1, "partitions": 1, "losses": 1, "order": ANY, "duplicates": 1},
    {"broken_links": 2, "late_starts": 1, "delays": 2, "drift": 2, "cut_links": 1, "room": 2},
]


@pytest.mark.parametrize("seed", [0, *map(middle, (1, 2, 3)), *map(large, range(4, 24))])
def test_the_interpreter_takes_each_random_run_through_the_same_states(tmp_path, seed):
    class Compared(LiveRun):
        def take(self, step):
            before = self.queue.dump()
            expected = self.rules.interpreter.perform(before, step)
            was_taken = super().take(step)
            assert was_taken == (expected is not None)
            assert self.queue.dump() == ((expected and expected.state) or before)
            model = self.rules.model
            model.load(self.queue.dump())
            assert self.leaders() == [i for i in model.Node if model.is_alive(i) and model.is_leader(i)]

            urgent = self.rules.interpreter.steps(self.queue.dump(), self.rules.urgent)
            omitted = set(urgent) - set(self.urgent_steps())
            assert not any(self.rules.interpreter.perform(self.queue.dump(), one) for one in omitted)

            for fault in filter(self.is_spent, self.rules.optional):
                assert not any(map(self.is_enabled, self.steps_of(fault)))
            return was_taken

    body = lock("EX 2", 1, "leader_within = 2") if seed % 4 < 2 else heartbeats(seed)[0]
    model = find_model(str(program(tmp_path, body)))(n=2, **FAULTS[seed % 2])
    steps = 0
    with without_collector():
        while steps < 300:
            try:
                run = Compared(Rules(model), ())
                Swarm(run, Random(f"{seed} {steps}"), span=10).run(60)
                steps += len(run.steps)
            except Retuned:
                model = rebind(model)


@pytest.mark.quick
def test_one_pause_outlasts_a_lease_of_minutes(tmp_path, monkeypatch):
    monkeypatch.setattr("conclave.systems.programs.live.sweep._WAITING_STEPS", 50)
    monkeypatch.setattr(LiveSimulation, "_schedule", lambda simulation: simulation._sweep.runs())
    body = """
    def main(self):
        for _ in range(150 * self.me):
            time.sleep(1)
        self.leader = self.me
        time.sleep(120)
        self.leader = None
    """
    assert swept(program(tmp_path, body), 3, n=2, pauses=1, properties="uniqueness").violated


@pytest.mark.quick
def test_a_sweep_names_a_loop_that_stops_time(tmp_path, monkeypatch):
    for name in ("_SURVEY_STEPS", "_WAITING_STEPS", "_AFTERMATH_STEPS"):
        monkeypatch.setattr(f"conclave.systems.programs.live.sweep.{name}", 60)
    body = """
    shared = "/var/lock"

    def main(self):
        import os
        while self.me:
            os.path.exists("/var/lock/a")
        time.sleep(1)
    """
    result = check(program(tmp_path, body), engine="simulate", options={"runs": 30, "steps": 100}, n=2, crashes=1)
    assert "no time passes" in result.verdict("uniqueness").reason


@pytest.mark.quick
def test_a_model_error_does_not_end_the_sweep(tmp_path):
    body = "def main(self):\n end = time.time() + 3\n time.sleep(1)\n assert time.time() < end"
    assert "a pause at" in check(program(tmp_path, body), n=1, pauses=1).verdict("uniqueness").reason


@pytest.mark.parametrize("seed", SEEDS)
def test_a_lease_expires_between_any_two_requests_of_its_last_tick(tmp_path, seed):
    before = Random(seed).randrange(8, 14)
    body = f"""
    store = Party("redis", actor=RedisServer)

    def main(self):
        link = socket.create_connection(("localhost", 6379))
        ask = lambda line: link.sendall(line + b"\\r\\n") or link.recv(64)
        ask(b"SET key x EX {2 + seed}")
        time.sleep({2 + seed})
        {"ask(b'PING'); " * before}
        assert ask(b"EXISTS key") == ask(b"EXISTS key")
    """
    result = swept(program(tmp_path, body), 2 * before + 8, n=1)
    assert result.verdict("no model error").outcome is Outcome.MODEL_ERROR


@pytest.mark.parametrize("seed", SEEDS)
def test_a_delay_goes_on_while_another_node_has_timeouts(tmp_path, seed):
    ticks = 20 + seed
    body = f"""
    store = Party("redis", actor=RedisServer)

    def main(self):
        while self.me:
            time.sleep(1)
        link = socket.create_connection(("localhost", 6379), timeout={ticks})
        link.sendall(b"PING\\r\\n")
        link.recv(64)
    """
    result = swept(program(tmp_path, body), 6, n=2, delays=ticks)
    assert result.verdict("no model error").outcome is Outcome.MODEL_ERROR


@pytest.mark.middle
def test_a_leader_that_comes_after_many_steps_is_struck(tmp_path):
    body = """
    def main(self):
        for _ in range(350):
            time.sleep(1)
        self.leader = self.me
        time.sleep(1)
        time.sleep(1)
        threading.Event().wait()
    """
    places = "a crash at each of 5 places"  # before the start, and at each wait
    assert places in swept(program(tmp_path, body), 25, n=1, crashes=1).verdict("uniqueness").reason


@pytest.mark.middle
def test_a_search_that_ends_too_early_waits_for_the_sweep(tmp_path):
    waits = "\n ".join(["[time.sleep(1) for _ in range(9)]"] * 30)
    path = program(tmp_path, f"def main(self):\n int(time.time()); self.leader = 0; time.sleep(200)\n {waits}")
    assert "a crash at each of" in check(path, n=2, crashes=1, last_tick=2).verdict("uniqueness").reason


@pytest.mark.middle
@pytest.mark.parametrize("seed", SEEDS)
def test_a_lost_request_is_repeated_just_after_the_longest_duration(tmp_path, capsys, seed):
    body = f"""
    store = Party("redis", actor=RedisServer)

    def main(self):
        with socket.create_connection(("localhost", 6379)) as slow:
            slow.sendall(b"DEL key\\r\\n")
        time.sleep({Random(seed).randrange(120, 200)})
        try:
            link = socket.create_connection(("localhost", 6379))
            link.sendall(b"SET key x\\r\\n") or link.recv(64)
            time.sleep(3)
            assert (link.sendall(b"EXISTS key\\r\\n") or link.recv(64)) != b":0\\r\\n"
        except OSError:
            pass
    """
    main(["run", str(program(tmp_path, body)), "n=1", "losses=1", "--engine", "simulate", "--runs", "60"])
    timeline = capsys.readouterr().out
    assert "TCP repeats the lost segment" in timeline and "expires" not in timeline
    assert ":18  DEL key" not in timeline  # that line only sleeps


@pytest.mark.parametrize("seed", SEEDS)
def test_a_sweep_reaches_the_leader_although_equal_timeouts_tie_forever(tmp_path, seed):
    timeout = Random(seed).choice(["random.uniform(1, 3)", "random.randint(10, 30) / 10", "1 + random.random()"])
    body = f"""
    def main(self):
        import random, select
        link = socket.socket(type=socket.SOCK_DGRAM)
        link.bind(("localhost", 7000 + self.me))
        if not select.select([link], [], [], {timeout})[0]:
            time.sleep(0.5)
            link.sendto(b"me", ("localhost", 7001 - self.me))
            if not select.select([link], [], [], 1)[0]:
                self.leader = self.me
        while True:
            time.sleep(1)
    """
    model = find_model(str(program(tmp_path, body)))(n=2, crashes=1)
    simulation = LiveSimulation(model, (), seed, 3000)
    with without_collector():
        next(_ for _ in simulation.findings() if simulation._sweep._places)
    assert any(place.strikes_leader for place in simulation._sweep._places)


@pytest.mark.middle
@pytest.mark.parametrize(
    ("engine", "owner", "method"),
    [
        ("auto", RunThenProve, "_await_runs"),
        ("auto", RunThenProve, "_await_sweep"),
        ("auto", checking.Replayer, "confirm"),
        ("simulate", checking.Replayer, "confirm"),
    ],
)
def test_the_end_of_the_time_loses_no_violation_of_a_live_run(tmp_path, monkeypatch, engine, owner, method):
    def with_alarm(*arguments):
        deadline.seconds = 0
        if signal.getitimer(signal.ITIMER_REAL)[0]:
            raise KeyboardInterrupt
        return original(*arguments)

    def search_in_vain(self, search):
        def wait(request):
            self._wait(lambda: self._runs.findings)
            self._confirm_findings(unless=())
            raise OutOfTime("out of time")

        return run_search(self, wait)

    deadline = Deadline(600)
    original = getattr(owner, method)
    run_search = RunThenProve._search
    monkeypatch.setattr(owner, method, with_alarm)
    monkeypatch.setattr(RunThenProve, "_search", search_in_vain)
    model = find_model(str(program(tmp_path, "def main(self):\n time.sleep(1)\n self.leader = self.me")))(n=2)
    assert "uniqueness" in run_engine(Request(model, deadline=deadline), engine).violated
