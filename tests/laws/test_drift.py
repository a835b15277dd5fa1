"""Time has one meaning, however a model states it and whichever command asks."""

from contextlib import nullcontext
from fractions import Fraction

import pytest

from conclave import (
    Election,
    Instant,
    Map,
    Network,
    Optional,
    Param,
    Timer,
    Var,
    always,
    atom,
    eventually,
    receive,
    rule,
    temporal,
    timeout,
    when,
)
from conclave.checking.run_engine import run_engine
from conclave.regression.comparing.by_rules import control_differences
from conclave.semantics.requests.request import Request
from tests.command.features.commands import command

RATE = Fraction(1, 100)


def full(*values):
    return pytest.param(*values, marks=pytest.mark.full)


class Handover(Election):
    """Node 0 leads for ``hold``, and node 1 from ``wait`` on."""

    n = Param(2)
    hold = Param(980)
    wait = Param(1000)
    leads = Map(Election.Node, bool, initial=[True, False])

    @timeout(i=Election.Node, after=hold)
    def step_down(self, i):
        when(i == 0 and self.leads[0])
        self.leads[0] = False

    @timeout(i=Election.Node, after=wait)
    def take_over(self, i):
        when(i == 1 and not self.leads[1])
        self.leads[1] = True
        self.stamp(i)

    def stamp(self, i):
        pass

    def is_leader(self, i):
        return self.leads[i]

    @temporal
    def never_both(self):
        return always(atom(lambda m: not (m.is_leader(0) and m.is_leader(1)), "one leads at most"))


class UnreadInstant(Handover):
    since = Map(Election.Node, Instant)

    def stamp(self, i):
        self.since[i] = self.monotonic(i)


class UnreadTimer(Handover):
    fresh = Timer(Election.Node, most=500)

    def stamp(self, i):
        self.fresh[i] = 500


class ByTimer(Handover):
    left = Timer(Election.Node, most=Handover.wait, initial=Handover.wait)

    def is_leader(self, i):
        return self.leads[0] if i == 0 else self.left[1] == 0


class ByMessage(Handover):
    """Node 1 gets its own deadline back from node 0."""

    latency = Param(7)
    slow_links = Param(0)
    net = Network(Election.Node, carries=Instant)
    has_asked = Var(bool)
    begins = Var(Optional(Instant))

    @rule(prompt=True)
    def ask(self):
        when(not self.has_asked)
        self.has_asked = True
        self.net.send(1, 0, self.monotonic(1) + self.wait)

    @receive(net)
    def hear(self, i, sender, deadline):
        if i == 0:
            self.net.send(0, 1, deadline)
        else:
            self.begins = deadline

    def is_leader(self, i):
        return self.leads[0] if i == 0 else self.begins is not None and self.monotonic(1) >= self.begins


def sign(cls, name: str, **parameters) -> str:
    return run_engine(Request(cls(drift_rate=RATE, **parameters), properties=[name])).verdict(name).sign


@pytest.mark.parametrize(("hold", "wait"), [(980, 1000), full(294, 300), full(1470, 1500), full(933, 952)])
@pytest.mark.parametrize("name", ["uniqueness", full("never both")])
@pytest.mark.parametrize("cls", [UnreadInstant, UnreadTimer, full(ByTimer), ByMessage])
def test_a_further_time_refutes_no_proof(cls, name: str, hold: int, wait: int) -> None:
    assert hold / (1 - RATE) < wait / (1 + RATE) < (hold + 1) / (1 - RATE)
    assert sign(Handover, name, hold=hold, wait=wait) == "✓"
    assert sign(cls, name, hold=hold, wait=wait) != "✗"
    assert sign(cls, name, hold=hold + 3, wait=wait) == "✗"


class Renewal(Election):
    """At 10%, a renewal can take 1100, and the row can expire after 910."""

    n = Param(1)
    row = Timer(most=1000, initial=1000)

    @timeout(i=Election.Node, after=990)
    def renew(self, i):
        self.row = 1000

    def is_leader(self, i):
        return self.row > 0

    @temporal
    def settles(self):
        return eventually(always(atom(lambda m: m.row > 0, "the row is held")))


def test_a_loop_that_needs_the_drift_is_real() -> None:
    assert run_engine(Request(Renewal(drift_rate="10%"), properties=["settles"])).verdict("settles").sign == "✗"


def test_rounding_keeps_no_saved_run_alive(tmp_path) -> None:
    saved = str(tmp_path / "run.json")
    command(
        "run", f"{__file__}:UnreadInstant", "hold=981", "drift_rate=1%", "--property", "uniqueness", "--save", saved
    )
    assert "still violated" in command("replay", saved)[1]
    assert "rounded" in command("replay", saved, "hold=980")[1]


def test_why_counts_a_timeout_on_its_own_clock() -> None:
    words = ["hold=9802", "wait=10000", "drift_rate=1%", "--property", "uniqueness", "--why", "leads[0]"]
    _, text = command("run", f"{__file__}:UnreadInstant", *words)
    assert "9802 of 9802" in text


class Ranked(Election):
    n = Param(2)
    claims = ("uniqueness",)
    left = Timer(Election.Node, most=1010, initial=[1000, 1010])
    holder = Var(Optional(Election.Node))

    @rule(i=Election.Node, prompt=True)
    def claim(self, i):
        when(self.left[i] == 0 and self.holder is None)
        self.holder = i

    def is_leader(self, i):
        return self.holder == i


def covered(model: str, parameter: str) -> str:
    _, text = command("run", model, parameter)
    return text.partition("\ncovered")[2].partition("(")[0]


@pytest.mark.parametrize(
    ("name", "old", "new"),
    [
        ("Ranked", "drift_rate=0", "drift_rate=1%"),
        full("Ranked", "drift_rate=1%", "drift_rate=0"),
        full("Ranked", "drift_rate=1ppm", "drift_rate=2ppm"),
        full("Ranked", "crashes=2", "crashes=3"),
        full("Ranked", "start_within=0", "start_within=5"),
        full("Handover", "drift_rate=0.001ppm", "drift_rate=0.002ppm"),
        full("UnreadInstant", "drift_rate=1ppm", "drift_rate=2ppm"),
        full("UnreadInstant", "skew=0", "skew=5"),
    ],
)
def test_diff_sees_what_changes_the_covered_runs(name: str, old: str, new: str) -> None:
    model = f"{__file__}:{name}"
    assert covered(model, old) != covered(model, new)
    status, text = command("diff", model, "--old", old, "--new", new)
    assert status == 1
    assert "CHANGED" in text


@pytest.mark.parametrize("cls", [Ranked, UnreadInstant])
def test_equal_rules_are_a_proof_only_with_equal_rates(cls) -> None:
    def differences(*rates: str) -> str:
        return control_differences(*((Request(cls(drift_rate=rate)), nullcontext) for rate in rates))

    assert differences("1ppm", "2ppm") == "their timing"
    assert differences("1ppm", "1ppm") == ""
