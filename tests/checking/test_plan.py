"""The plan asks nothing twice, and its shortcuts change no verdict."""

import json
import re
from collections import Counter
from dataclasses import replace
from pathlib import Path
from random import Random

import pytest

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.checking.adapters.auto import unbounded_first
from conclave.checking.dispatch import dispatch
from conclave.checking.further import more_early_timeouts
from conclave.checking.run_engine import run_engine
from conclave.command.main import main
from conclave.language.params import UNLIMITED
from conclave.questions.ahead import JobsAhead
from conclave.questions.follow_up import as_sample, follow_up
from conclave.questions.search import Check
from conclave.semantics.compiler.compile import Compiler
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.widening import WIDENING_SECONDS
from conclave.semantics.results.verdict import Stop, withheld
from conclave.workers.log import recording
from tests.checking.beyond.elections import SOURCE, election_blanks
from tests.checking.scopes.heartbeats import SOURCE as HEARTBEATS
from tests.editing import edited
from tests.language.own_names import define
from tests.random_cases import large, middle

PATIENT = {"impatient": "self.lacks_leader(i)", "waits": "True", "resigns": "False", "grants": "True"}
TIMEOUTS = ("@timeout(i=Election.Node, random=True)", "@timeout(i=Election.Node, after=(2, 3), random=True)")


def seeds(default, more):
    return [*range(default), *(pytest.param(seed, marks=pytest.mark.middle) for seed in range(default, more))]


def timed_election(seed, timeout, **given):
    random = Random(seed)
    source = edited(SOURCE, "@rule(i=Election.Node, fair={fair!r})", timeout)
    blanks = election_blanks(random) | {"term": "int", "bound": "within(self.term[i] < 2)"} | given
    return define(source.format(**blanks))["Generated"](n=2, crashes=seed // 2 % 2)


def subject_of(entry):
    """Walks are led by their properties. No other purpose counts."""
    return entry.question if entry.engine == "random runs" else ""


def outcomes(result):
    return {verdict.property: verdict.outcome for verdict in result.verdicts}


@pytest.fixture(autouse=True)
def few_walks(monkeypatch):
    for name in ("WALK_STEPS", "BRIEF_WALK_STEPS", "SETTLING_WALK_STEPS"):
        monkeypatch.setattr(budgets, name, 1_000)
    monkeypatch.setattr(budgets, "COMPILED_WALK_STEPS", 5_000)


@pytest.mark.parametrize("seed", seeds(2, 8))
def test_nothing_is_asked_or_compiled_twice(seed, monkeypatch):
    compiled = Counter()
    system = Compiler.system

    def count(compiler, *arguments):
        compiled[repr(compiler.model.parameters), len(compiler.model.rules)] += 1
        return system(compiler, *arguments)

    monkeypatch.setattr(Compiler, "system", count)
    properties = ["uniqueness"] if seed % 3 == 1 else []
    with recording() as log:
        run_engine(Request(timed_election(seed, TIMEOUTS[seed % 2]), properties=properties, threads=1))

    asked = Counter(
        repr((subject_of(entry), entry.engine, entry.unit, entry.parameters, entry.sizes, entry.variant))
        for entry in log
    )
    assert len(asked) > 1 or seed % 2  # with durations, some of these models never reach their bound
    assert {*asked.values()} == {*compiled.values()} == {1}

    found = [entry for entry in log if entry.question == "as given"][-1].sizes
    later = [entry for entry in log if entry.question != "as given"]
    assert all(entry.sizes[name] >= value for entry in later for name, value in found.items())


@pytest.mark.parametrize("seed", seeds(0, 3))
def test_searches_that_run_ahead_change_no_verdict(seed):
    model = timed_election(seed, TIMEOUTS[0])
    with recording() as log:
        ahead = run_engine(Request(model, threads=2, may_fork=True))
    plain = run_engine(Request(model, threads=2))
    assert any(entry.is_in_worker and entry.question == "more early timeouts" for entry in log)
    assert [(v.outcome, v.scope) for v in ahead.verdicts] == [(v.outcome, v.scope) for v in plain.verdicts]


@pytest.mark.soundness
@pytest.mark.parametrize("seed", [*seeds(1, 3), large(3), large(4), middle(5)])
def test_the_unbounded_copy_answers_like_the_bounded_model(seed, monkeypatch):
    monkeypatch.setattr(unbounded_first, "_LARGE", 0)
    model = timed_election(seed, TIMEOUTS[1], **({} if seed % 2 else PATIENT))
    model = type(model)(**{**model.parameters, "slow_links": seed // 4})
    with recording() as log:
        first = run_engine(Request(model, threads=1, is_single=True), "auto")
    assert outcomes(first) == outcomes(run_engine(Request(model, threads=1)))
    if seed == 0:
        # "up to the goal" joins a slow search.
        asked = [entry for entry in log if entry.engine == "explorer" and entry.question != "up to the goal"]
        assert [entry.question for entry in asked] == ["as given", "without bounds", "near ties"]
        assert asked[0].answer == "stopped, since the copy without bounds answers"
        assert first.holds and not any(verdict.horizon for verdict in first.verdicts)


@pytest.mark.middle
def test_a_loop_of_the_unbounded_copy_is_passed_on_and_confirmed(monkeypatch):
    monkeypatch.setattr(unbounded_first, "_LARGE", 0)
    tying = timed_election(0, "@timeout(i=Election.Node, after=2)", higher="self.term[i] + 1", **PATIENT)
    model = type(tying)(n=2, slow_links=0)
    with recording() as log:
        result = run_engine(Request(model, properties=["termination"], threads=1, is_single=True), "auto")
    assert result.violated["termination"].beyond
    assert [entry.question for entry in log if entry.engine == "explorer"] == ["as given", "without bounds"]


@pytest.mark.parametrize(
    ("states", "fitting", "expected"),
    [(10_000, 3, [3]), (10_000, 2, [3, 2]), (70_000, 1, [2]), (70_000, 2, [2, 3]), (70_000, 3, [2, 3])],
)
def test_the_largest_budget_that_fits_is_covered_with_few_searches(states, fitting, expected):
    source = edited(edited(BEATS, "(after={period})", ""), "self.net.send(0, 1, True)", "pass")
    request = Request(define(source)["Beats"]())
    first = dispatch(request, "explorer")
    first = replace(first, figures=replace(first.figures, states=states))
    searched = []

    def ask(question, engine):
        budget = question.model.parameters["early_timeouts"]
        if engine == "explorer":
            searched.append(budget)
        return withheld(first, Stop(Cause.INCONCLUSIVE, ""), lambda _: budget == UNLIMITED or budget > fitting)

    check = Check(request, "explorer", ask, JobsAhead())
    check.result = first
    list(more_early_timeouts.more_early_timeouts(check))
    assert searched == [UNLIMITED, *expected]
    assert {*check.early_timeouts.values()} == {fitting}


CLIMBS = """
from conclave import *

class Climbs(Model):
    term = Map(Range(2), int, initial={first})
    turns = Var(Range(9))

    @timeout(after=1)
    def stand(self):
        if self.turns > 0:
            within({bound})
        self.term[0] += {stride}
        self.turns += 1

    @invariant
    def is_early(self):
        return self.turns < {turns}

    @temporal
    def starts(self):
        return eventually(atom(lambda m: m.turns > 0, "started"))
"""


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("stride", [1, 3])
@pytest.mark.parametrize(("first", "bound"), [(0, "{} < 4"), (-1, "{} < 4"), (2, "2 <= {} < 6")])
def test_the_unbounded_copy_has_the_longest_run_of_the_bounded_model(first, bound, stride, monkeypatch):
    monkeypatch.setattr(unbounded_first, "_LARGE", -1)
    turns = next(k for k in range(1, 9) if not eval(bound.format(first + k * stride)))
    source = CLIMBS.format(first=first, bound=bound.format("self.term[0]"), stride=stride, turns=turns)
    request = Request(define(source)["Climbs"](), threads=1)

    def search(question):
        question.listener.on_progress(Progress(""))  # as a large search does before it finds the violation
        return dispatch(question, "explorer")

    assert list(unbounded_first.UnboundedFirst(request, search).check().violated) == ["is early"]


BEATS = """
from conclave import *

class Beats(Model):
    Node = Range(2)
    net = Network(Node, carries=bool)

    @timeout(after={period})
    def beat(self):
        self.net.send(0, 1, True)

    @receive(net)
    def hear(self, i, sender, message):
        pass
"""


@pytest.mark.parametrize(("period", "stall"), [(1, 9), (1, 14), (2, 21)])
def test_links_start_with_room_for_a_stall(period, stall):
    model = define(BEATS.format(period=period))["Beats"](longest_stall=stall)
    with recording() as log:
        assert run_engine(Request(model)).holds
    assert [entry.sizes for entry in log if entry.question == "as given"] == [{"net": 16}]


def test_the_first_search_also_rules_out_starved_timeouts():
    with recording() as log:
        assert run_engine(Request(define(BEATS.format(period=1))["Beats"]())).holds
    assert len(log) == 1


def test_a_sample_goes_on_after_a_link_has_overflowed():
    model = define(
        edited(BEATS, "timeout(after={period})", "rule") + "\n    @invariant\n    def claim(self): return True"
    )["Beats"]()
    result = dispatch(as_sample(follow_up(Request(model), model, (), max_states=1)), "simulate")
    assert any(note.startswith("2 000 random runs") for note in result.notes)


def test_the_option_prints_the_searches_beside_the_json(capsys):
    assert main(["run", "chang-roberts", "n=3", "--property", "uniqueness", "--plan", "--json"]) == 0
    printed = capsys.readouterr()
    states = json.loads(printed.out)["states"]
    assert ["as", "given", "explorer", str(states)] in [row.split()[:4] for row in printed.err.splitlines()]


def test_the_plan_says_which_question_last_changed_each_mark(tmp_path, capsys, monkeypatch):
    """A stall makes a second leader. Recovery holds for the default stall, and then for any."""
    (tmp_path / "beats.py").write_text(HEARTBEATS.format(guard="True"))
    monkeypatch.setenv(WIDENING_SECONDS, "0.01")
    assert main(["run", str(tmp_path / "beats.py"), "crashes=1", "--plan", "--threads", "1", "--json"]) == 1
    table = capsys.readouterr().err.rpartition("\nproperty")[2]
    rows = {name: rest for name, *rest in (re.split("  +", row) for row in table.splitlines())}
    assert rows["recovery"] == ["✓", "any stall", "◐ as given"]
    assert rows["uniqueness"] == ["✗", "as given"]


@pytest.mark.parametrize("resolution", [0, 50])
def test_the_rows_of_the_plan_add_up(resolution, capsys):
    arguments = f"run bully-timed n=3 period=1050 silence=3000 slow_links=0 resolution={resolution} --plan --threads 1"
    assert main(arguments.split()) == 0
    rows = re.findall(r"^(\S.*?)  .*?(\d+\.\d) s", capsys.readouterr().out.rpartition("\nquestion")[2], re.M)
    *parts, (_, total) = rows
    assert {"as given", "start-up", "compilation", "audit"} <= {name for name, _ in parts}
    assert sum(float(seconds) for _, seconds in parts) == pytest.approx(float(total), abs=0.05 * len(rows))


@pytest.mark.middle
def test_the_architecture_quotes_a_real_plan(capsys, monkeypatch):
    monkeypatch.chdir(Path(__file__).parents[2])
    monkeypatch.delenv("CONCLAVE_WIDENING_SECONDS")
    command, table = re.search(r"\$ conclave (.*?)\n(.*?)```", Path("ARCHITECTURE.md").read_text(), re.S).groups()
    assert main([*command.split(), "--threads", "1"]) == 1
    printed = [re.sub(r"\d+\.\d s\b", "", line).split() for line in capsys.readouterr().out.splitlines()]
    quoted = [line.split() for line in table.splitlines() if line != "..."]
    assert [line for line in printed if line in quoted] == quoted


@pytest.mark.middle
def test_a_proof_for_every_n_tests_a_property_once_in_an_infinite_instance(monkeypatch):
    # Model errors have a search of their own, which the log does not tell apart.
    monkeypatch.setattr("conclave.checking.adapters.every_n.proving.find_model_error", lambda _: None)
    source = """
from conclave import *

class Flood(Election):
    net = Network(Election.Node, carries=bool)

    @rule(i=Election.Node, j=Election.Node)
    def ping(self, i, j):
        when(i != j)
        self.net.send(i, j, True)

    @receive(net)
    def on_ping(self, i, sender, message):
        pass

    def is_leader(self, i):
        return i == 0
"""
    with recording() as log:
        assert run_engine(Request(define(source)["Flood"](), properties=["uniqueness"], threads=1), "every-n").holds
    asked = Counter(repr((entry.engine, entry.parameters, entry.sizes, entry.variant)) for entry in log)
    assert len(asked) > 2 and {*asked.values()} == {1}
