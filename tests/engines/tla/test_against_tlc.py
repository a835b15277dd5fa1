"""TLC counts our states in an export, and reaches our verdicts."""

import re
from dataclasses import dataclass
from enum import Enum
from pathlib import Path
from typing import Literal
from zipfile import ZipFile

import pytest

from conclave import (
    ANY,
    Bag,
    Election,
    Fifo,
    Map,
    Model,
    Network,
    Optional,
    Range,
    Set,
    Var,
    always_eventually,
    eventually,
    eventually_always,
    implies,
    invariant,
    leads_to,
    reachable,
    receive,
    rule,
    step,
    temporal,
    timeout,
    when,
)
from conclave.command.export import checked_export
from conclave.language.parameter_text import instantiate, parse_parameters
from conclave.loading.find_model import find_model, shipped_models
from tests.engines.tla.fair_models import fair_model
from tests.engines.tla.tlc import JAR, confirmed, needs_tlc
from tests.random_cases import middle
from tests.random_models import RandomModel, model_of

pytestmark = [needs_tlc, pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]

WITH_THREE = """bully bully-timed chang-roberts franklin garcia-molina invitation itai-rodeh kubernetes latch lease lock
locking-lease patroni peterson plain-bully plain-chang-roberts promotion raft randomized-timed sentinel"""
WITH_INSTANTS = {"client-go", "read-lease", "row-lease"}
WITH_MANY_TICKS = {"etcd", "patroni-timed"}
CONFIGURATIONS = dict.fromkeys(shipped_models().keys() - WITH_INSTANTS - WITH_MANY_TICKS, "n=2 crashes=1")
CONFIGURATIONS |= dict.fromkeys(WITH_THREE.split(), "n=3 crashes=1")
CONFIGURATIONS |= {"hirschberg-sinclair": "n=3", "raft-timeouts": "n=2", "raft-timed": "n=3 crashes=1 slow_links=0"}


@pytest.mark.parametrize("name", ["raft", *map(middle, sorted(CONFIGURATIONS.keys() - {"raft"}))])
def test_a_shipped_model(tmp_path, name):
    cls = find_model(name)
    result, exported = confirmed(instantiate(cls, parse_parameters(cls, CONFIGURATIONS[name].split())), tmp_path)
    assert exported.configurations[0].states == result.figures.states > 1


def test_the_readme_counts_these_models():
    assert (
        f"{len(CONFIGURATIONS)} of the {len(shipped_models())} models"
        in (Path(__file__).parents[3] / "README.md").read_text()
    )


@pytest.mark.parametrize("seed", [0, *map(middle, range(1, 40))])
def test_fairness_and_formulas(tmp_path, seed):
    _, exported = confirmed(fair_model(seed), tmp_path)
    assert any("PROPERTY" in one.text for one in exported.configurations)


@pytest.mark.middle
@pytest.mark.parametrize("seed", range(60))
def test_types_and_operators(tmp_path, seed):
    result, exported = confirmed(model_of(seed).model(), tmp_path, ["no model error"])
    assert exported.configurations[0].finds_violation == (not result.holds)


class TwoRests(Model):
    """A run may rest in either of two places, and so violates the claim. None rests in both."""

    place = Var(Range(3))

    @rule(to=Range(1, 3))
    def leave(self, to):
        when(self.place == 0)
        self.place = to

    def is_left(self):
        return self.place == 1

    def is_right(self):
        return self.place == 2

    def is_home(self):
        return self.place == 0

    @temporal
    def returns(self):
        return implies(
            eventually_always(self.is_left) | eventually_always(self.is_right), always_eventually(self.is_home)
        )


def test_a_premise_with_two_ways_to_hold(tmp_path):
    result, _ = confirmed(TwoRests(), tmp_path)
    assert "returns" in result.violated


Tone = Enum("Tone", {"LOW": 0, 'ünter "(*': 1})


@dataclass(frozen=True)
class Ask:
    tone: Tone
    hops: int


@dataclass(frozen=True)
class Tell:
    seen: frozenset[Literal["a", "b"]]


class Len(Model):
    """Each kind of type, under names that TLA+ has, too."""

    Node = Range(2)
    vars = Var(Optional(Ask))
    größe = Bag(Tone, most=2)
    _k = Map(Tone, Set(Node))
    t1 = Fifo(tuple[bool, Tone], capacity=1)
    net = Network(Node, carries=Ask | Tell, order=ANY, capacity=2)

    @rule(tone=Tone, by=None)
    def Next(self, tone):
        """Ends a comment: *) ===="""
        when(self.net.count(0, 1) == 0 and len(self.größe) < 2)
        self.größe.add(tone)
        self.net.send(0, 1, Ask(tone, -1))
        self.net.send(0, 1, Tell(frozenset({"b"})))

    @receive(net)
    def Append(self, i, sender, message):
        if isinstance(message, Ask):
            self.vars = message
            self._k[message.tone] ^= {sender}
        elif "b" in message.seen and not self.t1 and self.vars is not None:
            self.t1.append((self.vars.hops < 0, self.vars.tone))

    @invariant
    def Init(self):
        return not self.t1 or self.t1[0][0]

    @reachable
    def Spec(self):
        return len(self.größe) == 2


def test_each_kind_of_type_under_awkward_names(tmp_path):
    result, exported = confirmed(Len(), tmp_path)
    assert result.holds and [one.finds_violation for one in exported.configurations] == [False, True]


@dataclass(frozen=True)
class Ping:
    ID: bool
    the_ID: bool


class Fields(Model):
    """Both fields would have the same name, since one in capitals may be a keyword."""

    last = Var(Ping)
    either = Var(Ping | Tell)

    @rule(a=bool)
    def note(self, a):
        self.either = self.last
        self.last = Ping(a, isinstance(self.either, Ping) and self.either.ID and not self.either.the_ID)


def test_fields_keep_distinct_names(tmp_path):
    result, exported = confirmed(Fields(), tmp_path)
    assert exported.configurations[0].states == result.figures.states > 2


def standard_modules():
    with ZipFile(JAR) as jar:
        files = (file for file in jar.namelist() if re.fullmatch(r"tla2sany/StandardModules/\w+\.tla", file))
        return {Path(file).stem: jar.read(file).decode() for file in files}


def test_a_model_may_use_every_name_of_the_standard_modules(tmp_path):
    modules = standard_modules()
    names = {name for text in modules.values() for name in re.findall(r"^(\w+)(?:\(.*\))? *==", text, re.MULTILINE)}
    lines = ["from conclave import *", "class M(Model):", "    x = Var(bool)", "    @rule", "    def flip(self):"]
    lines.append("        self.x = not self.x")
    for name in sorted(names | modules.keys()):
        lines += ["    @invariant", f"    def {name}(self):", "        return self.x or not self.x"]
    _, exported = confirmed(RandomModel("\n".join(lines) + "\n", ()).model(), tmp_path)
    assert {"TLCGet", "Nat", "Cardinality", "Append"} <= {*exported.configurations[0].properties}


def test_no_module_hides_a_standard_one():
    modules = standard_modules()
    exports = (checked_export(type(name, (Fields,), {})(), "model", [], None)[1] for name in modules)
    assert "Bags" in modules and modules.keys().isdisjoint(one.name for one in exports)


class Wait(Election):
    """A tick may change nothing, so its fairness asks whether it does."""

    time_unit = "ms"
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=lambda m, i: 300 + 100 * i)
    def take_over(self, i):
        when(not any(self.leads.values()))
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


def test_a_timed_model_gets_no_warning_and_states_its_tick(tmp_path):
    _, exported = confirmed(Wait(n=2), tmp_path)
    assert "ENABLED" in exported.text and "A tick is 100 ms." in exported.text.partition("EXTENDS")[0]


@dataclass(frozen=True)
class Put:
    value: Literal["a", "b"]


@dataclass(frozen=True)
class Ack:
    value: bool
    class_: bool


class Replies(Model):
    """Values that TLC cannot compare with each other, or negate."""

    Node = Range(2)
    value = Var(Put | Ack)
    vote = Var(Optional(bool))
    net = Network(Node, carries=bool, order=ANY, capacity=2)

    @rule(is_good=bool)
    def reply(self, is_good):
        when(self.net.count(0, 1) < 2 and False not in self.net.between(0, 1) and self.vote is not False)
        self.net.send(0, 1, is_good)
        self.value = Put("b")

    @receive(net)
    def on_reply(self, i, sender, message):
        self.vote = message
        self.value = Ack(message, not message)

    @temporal
    def goes_on(self):
        return always_eventually(step("reply")) | eventually(self.is_refused)

    @temporal
    def goes_on_after_a_refusal(self):
        return leads_to(self.is_refused, always_eventually(step("reply")))

    def is_refused(self):
        return self.vote is False


def test_mixed_values_and_formulas_about_steps(tmp_path):
    _, exported = confirmed(Replies(), tmp_path)
    assert [*exported.left_out] == ["goes on after a refusal"]
    assert [bool(one.caveat) for one in exported.configurations] == [False, True]
