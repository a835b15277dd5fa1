"""Sizes that are left open are found, and change nothing; what grows forever is named."""

import json
import random
from collections import deque
from dataclasses import dataclass

import pytest

from conclave import (
    ANY,
    FIFO,
    Anything,
    Bag,
    Bool,
    Fifo,
    Map,
    Model,
    Network,
    Param,
    Range,
    Record,
    Var,
    check,
    eventually,
    eventually_always,
    invariant,
    receive,
    rule,
    temporal,
    when,
)
from conclave.base.errors import ModelMistake
from conclave.checking.engine import engines
from conclave.checking.run_engine import run_engine
from conclave.command.main import main
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome


def burst(order=FIFO, duplicates=0, count=5, step=3, number=int, room=None):
    """Node 0 sends so many numbers; node 1 keeps them, and adds them up."""

    class Burst(Model):
        Node = Range(2)
        Message = Record(value=number)
        sent = Var(number)
        total = Var(number)
        kept = Fifo(Bool, capacity=room)
        heap = Bag(Bool, most=room)
        net = Network(Node, carries=Message, order=order, duplicates=duplicates, capacity=room)

        @rule
        def send(self):
            when(self.sent < count)
            self.sent += 1
            self.net.send(0, 1, self.Message(value=self.sent % 2))

        @receive(net)
        def take(self, i, sender, message):
            self.total += step * message.value
            self.kept.append(message.value == 1)
            self.heap.add(True)

        @invariant
        def not_all(self):
            return len(self.kept) < count

        def is_done(self):
            return len(self.heap) >= count

        @temporal
        def ends(self):
            return eventually(self.is_done)

    return Burst


def essence(run):
    figures = run.figures
    verdicts = {one.property: (one.outcome, one.trace and len(one.trace)) for one in run.verdicts}
    return verdicts, figures.states, figures.transitions, figures.depth, figures.terminal


def all_states(model):
    interpreter = Interpreter(model)
    seen = set(model.initial_states())
    waiting = deque(seen)
    while waiting:
        for outcome in interpreter.outcomes(waiting.popleft()):
            assert outcome.fault is None
            if outcome.state not in seen:
                seen.add(outcome.state)
                waiting.append(outcome.state)
    return seen


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("seed", range(4))
def test_found_sizes_change_no_verdict_and_no_count(seed):
    chance = random.Random(seed)
    shape = ([FIFO, ANY][seed % 2], seed // 2, chance.randrange(1, 7), chance.choice([-7, -1, 2, 9]))
    given = burst(*shape, number=Range(0, 64) if shape[3] > 0 else int, room=8)
    found, expected = check(burst(*shape)), check(given)
    assert essence(found) == essence(expected)
    assert found.figures.states == len(all_states(expected.model))
    assert any(size.startswith("net capacity=") for size in found.sizes)


@pytest.mark.soundness
@pytest.mark.parametrize("order", [FIFO, ANY])
def test_an_open_link_is_never_too_full_to_duplicate(order):
    run = check(burst(order, duplicates=1, count=1))
    assert {one.name: one.taken for one in run.rules}["duplicate"] > 0


@pytest.mark.parametrize("engine", ["bmc", "pdr", "simulate"])
def test_other_engines_find_sizes_too(engine):
    run = check(burst(count=5), engine=engine, properties="not all")
    assert len(run.violated["not all"].trace) >= 10


def test_a_size_that_is_given_binds_and_the_error_names_the_one_that_is_needed():
    reason = check(burst(count=7, room=2, duplicates=1)).verdict("no model error").reason
    for needed in ("net needs capacity=8", "kept needs capacity=8", "heap needs most=8"):
        assert needed in reason


def test_given_sizes_are_not_reported():
    assert check(burst(count=2, number=Range(9), room=2)).sizes == ()


class Terms(Model):
    most = Param(-1)
    term = Map(Range(2), int)

    @rule(i=Range(2))
    def timeout(self, i):
        when(self.most < 0 or (i == 0 and self.term[i] < self.most))
        self.term[i] += 1

    @invariant
    def small(self):
        return self.term[0] + self.term[1] < 11

    @invariant
    def positive(self):
        return self.term[0] >= 0


class Heartbeat(Model):
    ready = Var(Bool)
    net = Network(Range(2), carries=Bool)

    @rule
    def prepare(self):
        self.ready = True

    @rule
    def beat(self):
        when(self.ready)
        self.ready = False
        self.net.send(0, 1, True)

    @receive(net)
    def hear(self, i, sender, message):
        pass


def test_a_number_that_grows_forever_in_a_sum_is_bounded_and_violations_are_reported():
    run = check(Terms)
    assert len(run.violated["small"].trace) == 11
    for verdict in map(run.verdict, ("positive", "no model error")):
        assert verdict.sign == "◐" and [limit.text for limit in verdict.limits] == ["term < 16"]
    assert check(Terms, properties="positive").verdict("positive").sign == "✓"


def test_a_link_that_fills_forever_is_named_with_its_steps():
    reason = check(Heartbeat, engine="explorer").verdict("no model error").reason
    assert all(word in reason for word in ("from 0 to 1", "prepare()", "beat()", "each send of beat"))
    assert "within(self.net.count(source, target) < 2)" in reason


def test_the_remedy_is_about_the_link_that_grows():
    class Answers(Model):
        net = Network(Range(2), carries=Bool)

        @rule
        def ask(self):
            when(self.net.count(0, 1) == 0)
            self.net.send(0, 1, True)

        @receive(net)
        def answer(self, i, sender, message):
            if i == 1:
                self.net.send(1, 0, True)

    reason = check(Answers, engine="explorer").verdict("no model error").reason
    assert "from 1 to 0" in reason and "each send of answer" in reason


@pytest.mark.parametrize("most", [60, 700])
def test_a_number_with_a_distant_bound_does_not_grow_forever(most):
    run = check(Terms, most=most, properties=["no model error", "positive"])
    assert run.holds and run.figures.states == most + 1


def test_sizes_cover_initial_values_and_literals():
    class Large(Model):
        x = Var(int, initial=-100)
        queue = Fifo(int, initial=[9] * 6)
        other = Fifo(int)

        @rule
        def fill(self):
            self.other = (1, 2, 3, 4, 5, 6, 7, 8, 9)

        @invariant
        def as_declared(self):
            return self.x == -100 and len(self.queue) == 6

    run = check(Large)
    assert run.holds and run.figures.states == 2


@pytest.mark.soundness
def test_size_dependent_code_is_refused():
    with pytest.raises(ModelMistake, match="parameter x"):
        rule(x=int)(lambda self, x: None)
    with pytest.raises(ModelMistake, match="keys of a Map"):
        Map(int, Bool)

    class Any(Model):
        x = Var(int, initial=Anything)

    class Listing(Model):
        Entry = Record(term=int)
        x = Var(Entry)

        @invariant
        def few(self):
            return all(one.term < 5 for one in self.Entry)

    for model in (Any, Listing):
        with pytest.raises(ModelMistake, match="list"):
            check(model)


SOURCE = """
from conclave import Bool, Fifo, Model, invariant, rule, when

class Pile(Model):
    queue = Fifo(Bool)

    @rule
    def push(self):
        when(len(self.queue) < 6)
        self.queue.append(True)

    @invariant
    def few(self):
        return len(self.queue) < 6

    @invariant
    def bounded(self):
        return len(self.queue) < 7
"""


@pytest.mark.middle
def test_commands_work_with_found_sizes(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "pile.py").write_text(SOURCE)
    (tmp_path / "pile.toml").write_text(
        'model = "pile.py"\n'
        + "".join(f'[[configuration]]\nname = "{k}"\nexpect = {{ few = "violated" }}\nstates = 7\n' for k in "ab")
    )
    assert main(["run", "./pile.py", "--json"]) == 1
    assert json.loads(capsys.readouterr().out)["states"] == 7
    assert main(["graph", "./pile.py", "--output", "pile.aut"]) == 0
    assert "7 nodes" in capsys.readouterr().out
    assert main(["run", "./pile.py", "--engine", "pdr", "--property", "bounded", "--certificate", "c.smt2"]) == 0
    assert main(["verify-certificate", "c.smt2"]) == 0
    assert main(["explore", "./pile.py", "--output", "pile.html"]) == 0
    for _ in ("searched", "from the cache"):
        assert main(["check", "pile.toml"]) == 0


def test_a_checkpoint_is_resumed_with_the_sizes_that_were_found(tmp_path):
    class Wide(Model):
        x = Map(Range(6), int)

        @rule(i=Range(6))
        def up(self, i):
            when(self.x[i] < 11)
            self.x[i] += 1

    options = {"checkpoint": tmp_path / "kept", "checkpoint_every": 0}
    assert not run_engine(Request(Wide(), options=options, threads=1, max_states=300_000)).figures.complete
    figures = run_engine(Request(Wide(), options={"checkpoint": tmp_path / "kept"})).figures
    assert figures.resumed and figures.states == 12**6


@dataclass(frozen=True)
class Ping:
    hops: int
    trail: tuple[bool, ...] = ()


@dataclass(frozen=True)
class Stop:
    pass


class Hops(Model):
    most = Param(6)
    started = Var(Bool)
    net = Network(Range(2), carries=Ping | Stop)

    @rule
    def start(self):
        when(not self.started)
        self.started = True
        self.net.send(0, 1, Ping(0))

    @receive(net)
    def pass_on(self, i, sender, message):
        if isinstance(message, Ping) and message.hops != self.most:
            self.net.send(i, sender, Ping(message.hops + 1, (*message.trail, True) if self.most > 0 else ()))


def test_sizes_inside_of_messages():
    run = check(Hops)
    assert run.holds and run.figures.states == 9
    reason = check(Hops, most=-1).verdicts[0].reason
    assert "hops in the messages of net grows" in reason and reason.endswith("within(...) in pass_on")
    with pytest.raises(ModelMistake, match="parameter message"):
        rule(message=Ping | Stop)(lambda self, message: None)


class Late(Model):
    """Each property is true as far as the first sizes go."""

    x = Var(int)
    net = Network(Range(2), carries=Bool)

    @rule
    def up(self):
        when(self.x < 6)
        self.x += 1

    @rule
    def send(self):
        when(self.net.count(0, 1) < 3)
        self.net.send(0, 1, True)

    @invariant
    def small(self):
        return self.x < 6

    @invariant
    def short(self):
        return self.net.count(0, 1) < 3

    @temporal
    def stays_small(self):
        return eventually_always(self.small)


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("engine", [name for name in engines() if name not in ("every-n", "auto", "simulate")])
def test_no_engine_proves_what_holds_of_small_sizes_alone(engine):
    for name in ("small", "short", "stays small"):
        assert check(Late, engine=engine, properties=name).verdict(name).outcome in (Outcome.VIOLATED, Outcome.UNKNOWN)


def test_a_proof_for_links_of_any_length_names_no_size():
    run = check(Heartbeat, engine="bdd")
    assert run.holds and run.sizes == ()
