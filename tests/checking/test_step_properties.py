"""Properties of steps and refinements, against what the transitions of small random models say."""

import json

import pytest
from hypothesis import given, note

from conclave import (
    Among,
    Bool,
    Counter,
    Crashes,
    Fifo,
    Map,
    Model,
    Network,
    Param,
    Range,
    Var,
    check,
    explore,
    receive,
    refines,
    rule,
    step_property,
    when,
    within,
)
from conclave.command.main import main
from conclave.errors import ModelMistake
from conclave.models.raft import Raft
from conclave.semantics.results.verdict import Outcome
from tests.generation.drawing import seeded, strategy_of
from tests.generation.examples import map_examples
from tests.random_cases import cases

SIZE = 6


def walk(table, starts):
    """A model whose steps lead from x to table[2x] and table[2x + 1], where that is not negative."""

    class Walk(Model):
        x = Var(Range(len(table) // 2), initial=Among(starts))

        @rule(way=Range(2))
        def go(self, way):
            when(table[2 * self.x + way] >= 0)
            self.x = table[2 * self.x + way]

        def place(self):
            return self.x

    return Walk


def edges(table):
    return [(k // 2, y) for k, y in enumerate(table) if y >= 0]


def first_forbidden(table, starts, is_allowed):
    """The length of a shortest run whose last step is not allowed; None if there is none."""
    near = set(starts)
    for steps in range(1, len(table)):
        if any(x in near and not is_allowed(x, y) for x, y in edges(table)):
            return steps
        near |= {y for x, y in edges(table) if x in near}
    return None


def random_case(chance):
    """A model with a property of steps and a refinement, and the lengths of their shortest counterexamples."""
    table = tuple(chance.randrange(-2, SIZE) for _ in range(2 * SIZE))
    table = (chance.randint(1, 3), *table[1:])
    allowed = tuple(chance.random() < 0.85 for _ in range(SIZE * SIZE))
    image, coarse = tuple(chance.randrange(3) for _ in range(SIZE)), tuple(chance.randrange(3) for _ in range(6))
    starts = [(image[0] + 1) % 3] if chance.random() < 0.2 else [image[0]]
    note(f"{table=}, {allowed=}, {image=}, {coarse=}, {starts=}")

    class Checked(walk(table, [0])):
        @step_property
        def steps(self, after):
            return allowed[SIZE * self.x + after.place()]

        @refines(walk(coarse, starts))
        def coarser(self):
            return {"x": image[self.x]}

    def is_abstract(x, y):
        return image[x] == image[y] or (image[x], image[y]) in edges(coarse)

    return Checked, {
        "steps": first_forbidden(table, [0], lambda x, y: allowed[SIZE * x + y]),
        "coarser": first_forbidden(table, [0], is_abstract) if image[0] in starts else 0,
    }


def test_random_models():
    def compare(case):
        model, expected = case
        run = check(model, engine="explorer")
        assert {name: len(one.trace) for name, one in run.violated.items()} == {
            name: length for name, length in expected.items() if length is not None
        }
        assert all(run.verdict(name).outcome is Outcome.HOLDS for name in expected if expected[name] is None)
        return expected.values()

    lengths = map_examples(compare, strategy_of(random_case), seeds=range(cases(48)))
    assert {None, 0, 1, 2} <= set().union(*lengths)


def test_an_image_may_leave_the_only_state_of_the_abstract_model():
    """The abstract model stays at 0, but has a step from 1 to 2. The audit compares that step, too."""

    class Leaves(walk((1, -1, 2, -1, -1, -1), [0])):
        @refines(walk((0, -1, 2, -1, -1, -1), [0]))
        def stays(self):
            return {}

    assert len(check(Leaves, engine="explorer").violated["stays"].trace) == 1


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("engine", ["bmc", "induction", "simulate"])
@seeded(4)
@given(strategy_of(random_case))
def test_other_engines_agree(engine, case):
    model, expected = case
    run = check(model, engine=engine)
    assert run.violated.keys() == {name for name, length in expected.items() if length is not None}


class Terms(Raft):
    @step_property
    def never_fall(self, after):
        return all(after.term[i] >= self.term[i] for i in self.Node)

    @step_property
    def never_grow(self, after):
        return all(after.term[i] == self.term[i] for i in self.Node)


@pytest.mark.middle
def test_terms_of_raft_never_fall():
    run = check(Terms, n=2, crashes=1, properties=["never fall", "never grow"])
    assert run.verdict("never fall").outcome is Outcome.HOLDS
    assert len(run.violated["never grow"].trace) == 1
    assert run.figures.states == check(Raft, n=2, crashes=1).figures.states
    assert check(Terms, engine="every-n", properties="never fall").verdict("never fall").outcome is Outcome.UNKNOWN


class Clock(Model):
    """In its lowest form, the state never changes."""

    now = Var(Counter())
    odd = Var(Bool)

    @rule
    def tick(self):
        self.now += 1
        self.odd = not self.odd

    @step_property
    def grows(self, after):
        return after.now - self.now == 1

    @step_property
    def stands(self, after):
        return after.now == self.now or after.odd


@pytest.mark.parametrize("engine", ["explorer", "bmc"])
def test_counters_are_compared_as_the_step_leaves_them(engine):
    run = check(Clock, engine=engine)
    assert run.violated.keys() == {"stands"} and len(run.violated["stands"].trace) == 2


class Mail(Crashes):
    sent = Var(int)
    got = Fifo(int)
    net = Network(Crashes.Node, carries=int)

    @rule(i=Range(1), by="i")
    def send(self, i):
        when(self.sent < 6)
        self.sent += 1
        self.net.send(0, 1, self.sent)

    @receive(net)
    def take(self, i, sender, message):
        self.got.append(message)

    @step_property
    def log_only_grows(self, after):
        return after.got[: len(self.got)] == self.got

    @step_property
    def one_by_one(self, after):
        return abs(after.net.count(0, 1) - self.net.count(0, 1)) <= 1


class Numbers(Model):
    """The numbers arrive in order."""

    got = Fifo(int)

    @rule
    def arrive(self):
        self.got.append(len(self.got) + 1)


class Ordered(Mail):
    @refines(Numbers)
    def in_order(self):
        return {}


class Count(Model):
    total = Var(int)

    @rule
    def add(self):
        self.total += 10


class Summed(Mail):
    @refines(Count)
    def by_tens(self):
        return {"total": 10 * len(self.got)}


@pytest.mark.middle
def test_networks_queues_and_open_sizes():
    assert check(Ordered, n=2).holds
    assert check(Summed, n=2).holds
    assert check(Mail, n=2, crashes=1).violated.keys() == {"one by one"}


def test_a_lease_refines_a_lock_unless_clocks_drift():
    assert check("locking-lease", n=2, crashes=1, properties="refines lock").holds
    verdict = check("locking-lease", n=2, drift=1, properties="refines lock").violated["refines lock"]
    assert "changes holders from" in verdict.reason and "to {0, 1}" in verdict.reason


def test_what_makes_no_sense_is_refused():
    class Bounded(Count):
        def add(self):
            within(self.total < 3)

    class Wide(Model):
        k = Param(1)
        other = Map(Range(2), Bool)

    def mapped(abstract, method):
        class Mapped(Mail):
            @refines(abstract)
            def image(self):
                return method(self)

        return Mapped

    def mapping(self):
        return {"totl": 0}

    def nothing(self):
        return {}

    def number(self):
        return self.sent

    for abstract, method, words in [
        (Count, mapping, "did you mean total"),
        (Wide, nothing, "no value for other"),
        (Count, number, "does not return a dict"),
        (Bounded, nothing, "has a bound"),
    ]:
        with pytest.raises(ModelMistake, match=words):
            check(mapped(abstract, method), n=2)
    with pytest.raises(ModelMistake, match="state after the step"):
        step_property(lambda self: True)
    with pytest.raises(ModelMistake, match="no parameter j"):
        refines(Wide, j=2)


def test_a_method_of_one_state_is_not_given_the_other():
    class Mixed(Mail):
        def differs(self, other):
            return self.sent != other.sent

        @step_property
        def this_way(self, after):
            return self.differs(after) or after.sent == self.sent

        @step_property
        def that_way(self, after):
            return after.differs(self)

    assert check(Mixed, n=2, properties="this way").holds
    with pytest.raises(ModelMistake, match="between the two states"):
        check(Mixed, n=2, properties="that way")


SOURCE = """
from conclave import Model, Range, Var, refines, rule, step_property

class Hours(Model):
    hour = Var(Range(2))

    @rule
    def strike(self):
        self.hour = 1 - self.hour

class Minutes(Model):
    minute = Var(Range(6))

    @rule
    def tick(self):
        self.minute = (self.minute + 1) % 6

    @refines(Hours)
    def shows_hours(self):
        return {"hour": self.minute // 3}

    @step_property
    def rises(self, after):
        return after.minute > self.minute
"""


def test_in_commands(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "clock.py").write_text(SOURCE)
    assert main(["run", "./clock.py", "--json", "--report", "clock.html"]) == 1
    found = json.loads(capsys.readouterr().out)["properties"]
    assert (found["shows hours"]["verdict"], len(found["rises"]["trace"])) == ("holds", 6)
    assert '"property":"rises","outcome":"violated"' in explore("clock.py").html
    suite = 'model = "clock.py"\n[[configuration]]\nname = "a"\nexpect = { rises = "violated" }\n'
    (tmp_path / "clock.toml").write_text(suite + "counterexamples = { rises = 6 }")
    assert main(["check", "clock.toml"]) == 0
