"""A ✓ without faults says so, and leads to a check that finds the bug."""

import json
import re
from pathlib import Path

import pytest

from conclave import Actor, Election, Instant, Map, Network, Param, Party, Var, check, invariant, receive, rule, timeout
from conclave.errors import ModelMistake
from conclave.hints.faults.untried import faults_to_add, untried_faults, untried_in
from conclave.loading.find_model import find_model

LEASE = """
from conclave import *

class Row(Election{keywords}):
    margin = Param(0)
    expires_at = Var(Instant)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=4000)
    def acquire(self, i):
        if self.is_leader(i) or self.now(i) >= self.expires_at:
            self.expires_at = self.now(i) + 8000
            self.until[i] = self.expires_at - self.margin

    def is_leader(self, i):
        return self.now(i) < self.until[i]
"""


class Timer(Election):
    is_monotonic = Param(False)
    until = Map(Election.Node, Instant)

    def clock(self, i):
        return self.monotonic(i) if self.is_monotonic else self.now(i)

    @timeout(i=Election.Node, after=1000)
    def renew(self, i):
        self.until[i] = self.clock(i) + 500

    def is_leader(self, i):
        return i == 0 and self.clock(i) < self.until[i]


class Stored(Election):
    store = Party("store")
    holder = Var(Election.Node)

    @rule(i=Election.Node)
    def take(self, i):
        if self.reaches(i, self.store):
            self.holder = i

    def is_leader(self, i):
        return self.holder == i


class Beating(Election):
    net = Network(Election.Node, carries=None)
    has_heard = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=10)
    def beat(self, i):
        self.net.send(i, 0, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.has_heard[i] = True

    def is_leader(self, i):
        return i == 0


def write_lease(keywords=""):
    Path("row.py").write_text(LEASE.format(keywords=keywords))


def proposed(output):
    return re.search(r"(?s:to check that|\nnext .*?):\s+(conclave .*)", output)[1]


@pytest.mark.parametrize(
    ("model", "expected"),
    [
        (Stored(), {"party_cuts": "1"}),
        (Timer(), {"pauses": "1", "skew": "100", "start_within": "1000"}),
        (Timer(is_monotonic=True), {"pauses": "1", "drift_rate": "1%", "start_within": "1000"}),
        (Timer(pauses=1, start_within=5), {"skew": "100"}),
        (Timer(pauses=1, skew=1), {"start_within": "1000"}),
        (Timer(pauses=1, skew=1, start_within=5), {}),
        (Beating(), {"crashes": "1"}),
        (Beating(losses=1), {}),
    ],
)
def test_the_faults_follow_from_what_the_compiled_model_uses(model, expected):
    assert faults_to_add(model) == expected


@pytest.mark.parametrize(
    ("model", "finding"),
    [
        (Timer(), "no fault was tried"),  # its default stall has no link
        (Timer(start_within=100), "no fault was tried"),
        (Stored(restarts=1), "no fault was tried"),
        (Beating(), "only a slow link was tried"),
        (Beating(slow_links=0), "no fault was tried"),
        (Timer(drift_rate="1%"), "drift_rate does not affect now()"),
        (Timer(is_monotonic=True, skew=5), "skew does not affect monotonic()"),
    ],
)
def test_a_fault_that_cannot_matter_is_none(model, finding):
    untried = untried_faults(model)
    assert untried.is_faultless and untried.text.startswith(finding)


def test_a_declaration_is_inherited_and_keeps_to_what_can_happen():
    class Declared(Beating, survives="crashes=2 restarts=1 partitions=1"):
        pass

    class Heir(Declared):
        pass

    assert "is meant to survive crashes=2 restarts=1 partitions=1" in untried_faults(Heir()).text
    assert faults_to_add(Heir(n=1)) == {"crashes": "2", "restarts": "1"}


def test_a_model_may_declare_that_it_survives_nothing():
    class Frail(Stored, survives=""):
        pass

    assert untried_faults(Frail()).text == "no fault was tried; the model is meant to survive none"


def test_a_model_keeps_its_own_member_of_that_name():
    class Declared(Stored, survives="crashes=1"):
        pass

    class Own(Declared):
        @invariant
        def survives(self):
            return True

    assert "survives" in Own.invariant_names
    assert faults_to_add(Own()) == {"crashes": "1"}


@pytest.mark.parametrize(
    ("declared", "problem"),
    [("crashs=1", "did you mean crashes"), ("crashes", "name=value"), ("crashes=x", "takes"), (["a"], "no string")],
)
def test_a_wrong_declaration_is_refused(declared, problem):
    with pytest.raises(ModelMistake, match=problem):

        class Wrong(Stored, survives=declared):
            pass


@pytest.mark.parametrize("asked", ["", "pauses=0", "pauses=1 drift_rate=1%"])
def test_the_next_step_of_a_run_finds_the_bug(conclave, asked):
    write_lease()
    status, output = conclave(f"run row.py n=2 {asked} --property uniqueness")
    assert status == 0
    status, output = conclave(proposed(output))
    assert status == 1 and "✗ uniqueness" in output


def test_a_grid_says_what_it_covers_and_its_next_step_finds_the_bug(conclave):
    write_lease(', survives="pauses=1 skew=100"')
    grid = "run row.py n=2 margin=99..100 --property uniqueness"
    sentence = "no fault was tried; the model is meant to survive pauses=1 skew=100"
    status, output = conclave(f"{grid} --report grid.html")
    assert status == 0
    for text in (output, Path("grid.html").read_text()):
        assert "covered: no faults" in text and sentence in text

    for cell in json.loads(conclave(f"{grid} --json")[1]):
        assert cell["faults"] == "no faults" and sentence in cell["untried_faults"]["text"]

    _, output = conclave(proposed(output))
    assert "margin=99   ✗" in output and "1 of 2 cells hold" in output
    assert "covered: at most 1 pause, clocks up to 100" in output and "was tried" not in output


def test_a_grid_names_the_cells_without_faults(conclave):
    _, output = conclave("run bully n=2 crashes=0..1 --property uniqueness")
    assert re.search(r"no fault was tried;.* \(crashes=0\)", output) and "to check that" not in output


def test_a_grid_whose_cells_with_faults_fail_has_tried_them(conclave):
    _, output = conclave("run ring n=3 crashes=0..1 --property termination")
    assert "crashes=1  ✗" in output
    assert re.search(r"no fault was tried;.* \(crashes=0\)", output) and "to check that" not in output


@pytest.mark.parametrize("algorithm", ["ring", "chang-roberts", "randomized"])
def test_a_copy_is_not_asked_to_survive_what_its_algorithm_does_not(conclave, algorithm):
    name = f"my_{algorithm.replace('-', '_')}"
    conclave(f"new {name} --from {algorithm}")
    assert (
        untried_faults(find_model(f"{name}.py")(n=3)).text == "no fault was tried; the model is meant to survive none"
    )


def test_the_json_and_the_page_of_a_run_say_it(conclave):
    _, output = conclave("run bully n=2 --property uniqueness --json --report page.html")
    assert json.JSONDecoder().raw_decode(output)[0]["untried_faults"]["parameters"] == {"crashes": "1"}
    assert "no fault was tried" in Path("page.html").read_text()


def test_a_parameter_is_not_given_under_both_of_its_names():
    kubernetes = find_model("kubernetes")
    assert "party_cuts=0" not in untried_faults(kubernetes(party_cuts=0)).added_to(["party_cuts=0"])


def test_an_actor_declares_its_faults_in_the_same_way():
    class Quiet(Actor, survives="crashes=2"):
        def on_start(self):
            self.leader = 0

    assert untried_in(check(Quiet, properties="uniqueness", n=2)).parameters == {"crashes": "2"}


@pytest.mark.parametrize("asked", ["bully-timed n=2 answer=100..300", "client-go n=2 lease=11000..13000"])
def test_settings_name_the_faults_with_a_formula_and_with_samples(conclave, asked):
    _, output = conclave(f"settings {asked}")
    assert "no fault was tried; the model is meant to survive" in output


def test_a_program_loses_its_store_by_a_partition():
    pytest.importorskip("redis")
    result = check(Path(__file__).parents[3] / "examples" / "redis_lock.py", properties="uniqueness", n=2)
    assert untried_in(result).parameters == {"partitions": "1"}
