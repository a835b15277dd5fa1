"""Live runs execute less by sharing steps and what libraries build, and stay the same runs."""

from random import Random

import pytest

from conclave import check
from conclave.errors import UsageError
from conclave.loading.find_model import find_model
from conclave.semantics.results.advisor import Advisor
from conclave.systems.actors.binding import rebind
from conclave.systems.actors.sandbox import Retuned, without_collector
from conclave.systems.programs.live.behavior import LiveBehavior
from conclave.systems.programs.live.binding import live_behavior
from conclave.systems.programs.live.known_steps import KnownSteps
from conclave.systems.programs.live.run import LiveRun, Rules
from conclave.systems.programs.live.simulation import LiveSimulation
from conclave.systems.programs.live.swarm import Swarm, idle, seeded, take_any_urgent
from conclave.systems.programs.process import GARBAGE_SAMPLING
from tests.random_cases import large
from tests.systems.programs.live_programs import program
from tests.systems.programs.plain_runs import attribute_after_a_run

FAULTS = [{"partitions": 1, "losses": 1}, {"crashes": 1, "restarts": 1}, {"pauses": 1, "cut_links": 1}]
ACTIONS = [
    "self.term += random.choice([0, 1, 2])",
    "self.term += self.ask(b'INCR count')",
    "self.until = time.monotonic() + 1.5 if self.ask(b'SETNX key%d x' % (self.term % 2)) else None",
    "cycle = Litter(self); cycle.me = cycle; del cycle",
]


def generated(random):
    """The term sums up all that a process has drawn, has been told, and has finalized."""
    rounds = "\n            ".join(f"{action}; time.sleep(1)" for action in random.sample(ACTIONS, len(ACTIONS)))
    return f"""
    store = Party("redis", actor=RedisServer)
    term = 0
    until = None
    leader = property(lambda self: self.me if self.until and time.monotonic() < self.until else None)

    def ask(self, command):
        try:
            with socket.create_connection(("redis", 6379), timeout=1) as link:
                link.sendall(command + b"\\r\\n")
                return int(link.recv(64)[1:] or 0)
        except OSError:
            return 100

    def main(self):
        class Litter:
            def __init__(litter, node):
                litter.node = node

            def __del__(litter):
                litter.node.term += 1000

        while True:
            {rounds}
    """


def observed_runs(path, seed):
    """Return the choices and the views after each step of some random runs, and the moves that they have executed."""

    class Observed(LiveRun):
        def take(self, step):
            was_taken = super().take(step)
            seen.append((was_taken, self.choices[-1:], self.leadership))
            return was_taken

    model = find_model(str(path))(n=2, **FAULTS[seed % len(FAULTS)])
    with without_collector():
        while True:
            seen = []
            try:
                rules = Rules(model)
                for k in range(30):
                    Swarm(Observed(rules, ()), Random(f"{seed} {k}"), span=10).run(30)
                return seen, live_behavior(model).moves
            except Retuned:
                model = rebind(model)


@pytest.mark.parametrize("seed", [0, *map(large, range(1, 12))])
def test_runs_that_share_steps_are_those_that_execute_all(tmp_path, monkeypatch, seed):
    path = program(tmp_path, generated(Random(seed)))
    shared, fewer_moves = observed_runs(path, seed)

    monkeypatch.setattr(KnownSteps, "find", lambda *_: None)
    monkeypatch.setattr(KnownSteps, "add", lambda self, local, move, process, step: step)
    monkeypatch.delattr(LiveBehavior, "view_after")
    executed, moves = observed_runs(path, seed)
    assert shared == executed and fewer_moves < moves


LITTERING = """
    term = 0

    def main(self):
        class Litter:
            def __del__(litter):
                self.term += 1
                {last_words}

        link = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        link.bind(("", 7000 + self.me))
        time.sleep(1)
        cycle = Litter(); cycle.me = cycle; del cycle
        time.sleep(1)
"""


@pytest.mark.parametrize("last_words", ["pass", "link.sendto(b'bye', ('localhost', 7001 - self.me))"])
def test_only_a_seed_that_looks_for_garbage_shares_a_step_that_finalizes_it(tmp_path, last_words):
    """Otherwise a counterexample would not repeat in its replay."""

    def finalizes(rules, seed):
        run = LiveRun(rules, ())
        while take_any_urgent(run):
            pass
        assert idle(run) and run.take(seeded(next(run.urgent_steps()), seed))
        return any(term for _, term in run.leadership)

    looking = [1 + k * GARBAGE_SAMPLING for k in range(6)]
    model = find_model(str(program(tmp_path, LITTERING.format(last_words=last_words))))(n=2)
    with without_collector():
        while True:
            try:
                rules = Rules(model)
                seeds = {seed for seed in (*looking, *range(GARBAGE_SAMPLING)) if finalizes(rules, seed)}
                break
            except Retuned:
                model = rebind(model)
    assert seeds and seeds <= set(looking)


def test_the_deferred_validators_of_a_library_are_built_once(tmp_path, monkeypatch):
    pytest.importorskip("pydantic")
    library = tmp_path / "site-packages"
    library.mkdir()
    (library / "lazily.py").write_text(
        "import pydantic\n"
        "@pydantic.validate_call(config=pydantic.ConfigDict(defer_build=True))\n"
        "def double(number: int): return 2 * number\n"
        "def is_built(): return double.__closure__[0].cell_contents.__self__.__pydantic_complete__\n"
    )
    monkeypatch.syspath_prepend(library)
    body = """
    def main(self):
        import lazily
        self.result = lazily.is_built(), lazily.double("21")
    """
    assert attribute_after_a_run(program(tmp_path, body), "result", n=2)[1] == (True, 42)


def test_each_process_has_the_proxies_of_its_own_environment(tmp_path):
    body = """
    def main(self):
        import urllib.request
        os.environ.clear()
        if self.me:
            os.environ[["", "http_proxy", "HTTPS_PROXY"][self.me]] = "http://node0"
        self.result = urllib.request.getproxies()
    """
    expected = [{}, {"http": "http://node0"}, {"https": "http://node0"}]
    assert attribute_after_a_run(program(tmp_path, body), "result", n=3) == expected


def test_a_connection_that_hangs_is_no_thread_to_preempt(tmp_path):
    path = program(tmp_path, generated(Random(0)))
    run = check(path, n=1, partitions=1, losses=1, engine="simulate", options={"runs": 15, "steps": 30})
    assert "preemptions" in Advisor.of(run.model).idle_faults()


def test_brief_runs_follow_the_sweep_only_if_they_are_asked_for(tmp_path):
    path = program(tmp_path, "def main(self):\n self.leader = 0\n while True: time.sleep(1)")

    def steps(**options):
        run = check(path, n=2, engine="simulate", options={"runs": 12, "steps": 300, **options})
        return run.verdict("uniqueness").extent.steps

    assert steps(brief_runs=12) < 100 < steps()
    with pytest.raises(UsageError, match="--brief-runs works only"):
        check("bully", n=2, engine="simulate", options={"brief_runs": 1})


@pytest.mark.parametrize("values", [{}, {"crashes": 1}, {"pauses": 1}])
def test_the_count_of_runs_says_how_many_are_brief(tmp_path, monkeypatch, values):
    def recorded(simulation):
        for drive in brief_runs(simulation):
            yield lambda run, drive=drive: (drive(run), runs.append(run))

    runs = []
    brief_runs = LiveSimulation._brief_runs
    monkeypatch.setattr(LiveSimulation, "_brief_runs", recorded)
    path = program(tmp_path, "def main(self):\n self.leader = 0\n while True: time.sleep(1)")
    result = check(path, n=2, engine="simulate", options={"runs": 40, "brief_runs": 40}, **values)
    assert result.verdict("uniqueness").reason.endswith(f"; this includes {len(runs)} brief runs")


@pytest.mark.parametrize("n", [2, 3, 4])
def test_a_host_may_be_named_before_its_process_has_bound_the_common_port(tmp_path, n):
    body = """
    def main(self):
        link = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        link.bind(("0.0.0.0", 7000))
        for _ in range(2):
            link.sendto(b"%d" % self.me, (f"node{(self.me + 1) % self.n}", 7000))
            time.sleep(1)
        self.result = int(link.recv(8))
    """
    assert attribute_after_a_run(program(tmp_path, body), "result", n=n) == [(i - 1) % n for i in range(n)]
