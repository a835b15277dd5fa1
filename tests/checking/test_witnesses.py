"""``@reachable`` holds if some run gets there, and shows a shortest one."""

import json
from functools import partial

import pytest
from hypothesis import strategies as st

from conclave import Among, Election, Map, Model, Range, Var, check, explore, reachable, rule, when, within
from conclave.command.main import main
from conclave.semantics.results.verdict import Outcome
from tests.generation.examples import map_examples

SIZE = 7


def walk_of(table):
    class Walk(Model):
        x = Var(Range(SIZE), initial=Among([0, 1]))

        @rule(way=Range(2))
        def go(self, way):
            self.x = table[2 * self.x + way]

    def is_at(goal):
        def there(self):
            return self.x == goal

        return reachable(there)

    for goal in range(SIZE):
        setattr(Walk, f"at_{goal}", is_at(goal))
    distance = {0: 0, 1: 0}
    for steps in range(1, SIZE):
        distance = {table[2 * x + way]: steps for x in distance for way in (0, 1)} | distance
    return Walk, distance


def compare_witnesses(engine, table):
    model, distance = walk_of(table)
    run = check(model, engine=engine)
    for goal in range(SIZE):
        verdict = run.verdict(f"at {goal}")
        if goal in distance:
            assert verdict.outcome is Outcome.HOLDS and verdict.trace.states[-1] == (goal,)
            assert len(verdict.trace) == distance[goal] or not verdict.is_shortest
        else:
            assert verdict.trace is None
            assert verdict.outcome is Outcome.VIOLATED or (engine, verdict.outcome) == ("bmc", Outcome.UNKNOWN)


@pytest.mark.parametrize(("seeds", "engine"), [([0], "auto"), ([1, 2], "explorer"), ([1], "bmc"), ([4], "pdr")])
def test_witnesses_are_shortest_runs(seeds, engine):
    tables = st.tuples(*[st.integers(0, SIZE - 2)] * (2 * SIZE))
    map_examples(partial(compare_witnesses, engine), tables, seeds=seeds)


class Bounded(Model):
    x = Var(int)

    @rule
    def up(self):
        within(self.x < 6)
        self.x += 1

    @reachable
    def near(self):
        return self.x == 5

    @reachable
    def far(self):
        return self.x == 9


class Endless(Bounded):
    def up(self):
        self.x += 2


class Doubling(Bounded):
    def up(self):
        self.x = 2 * self.x + 2


def test_a_goal_that_a_growing_number_skips_is_unreachable():
    assert list(check(Endless).violated) == ["near", "far"]


def test_a_goal_unreached_in_a_partial_search_is_unknown():
    assert [one.outcome for one in check(Bounded).verdicts[1:]] == [Outcome.HOLDS, Outcome.UNKNOWN]
    assert {one.outcome for one in check(Doubling).verdicts[1:]} == {Outcome.UNKNOWN}
    assert check(Bounded, engine="simulate").verdict("far").outcome is Outcome.UNKNOWN


def test_a_proof_for_every_n_does_not_decide_a_witness():
    class Never(Election):
        leads = Map(Election.Node, bool)

        @rule(i=Election.Node)
        def resign(self, i):
            when(self.leads[i])
            self.leads[i] = False

        def is_leader(self, i):
            return self.leads[i]

        @reachable
        def led(self):
            return any(self.leads[i] for i in self.Node)

    assert check(Never, engine="every-n", properties="led").verdict("led").outcome is Outcome.UNKNOWN


def test_a_page_has_the_witness():
    assert '"property":"near","outcome":"holds"' in explore(Bounded).html


SOURCE = """
from conclave import Model, Range, Var, reachable, rule

class Ring(Model):
    x = Var(Range(4))

    @rule
    def up(self):
        self.x = (self.x + 1) % 3

    @reachable
    def two(self):
        return self.x == 2

    @reachable
    def three(self):
        return self.x == 3
"""


def test_witnesses_in_commands(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "ring.py").write_text(SOURCE)
    assert main(["run", "./ring.py", "--property", "two", "--json", "--report", "ring.html"]) == 0
    assert json.loads(capsys.readouterr().out)["properties"]["two"]["trace"] == ["up()", "up()"]
    assert "✓ two: reached" in (tmp_path / "ring.html").read_text()
    assert main(["run", "./ring.py", "--report", "ring.html"]) == 1
    (tmp_path / "ring.toml").write_text('model = "ring.py"\n[[configuration]]\nname = "a"\n')
    assert main(["check", "ring.toml"]) == 1
    (tmp_path / "ring.toml").write_text(
        'model = "ring.py"\n[[configuration]]\nname = "a"\nexpect = { three = "violated" }\nbecause = { three = "mod" }'
    )
    assert main(["check", "ring.toml", "--record"]) == 0
    assert main(["check", "ring.toml", "--report", "suite.html", "--junit", "j.xml"]) == 0
