"""Readings in whole seconds. Expected values come from a plain simulation, or are borders computed by hand."""

import re
from itertools import product
from random import Random
from typing import NamedTuple

import pytest

from conclave import (
    START,
    Election,
    Instant,
    Map,
    Network,
    Optional,
    Param,
    Party,
    Truncation,
    Var,
    check,
    invariant,
    receive,
    rule,
    timeout,
    when,
)
from conclave.checking.dispatch import dispatch
from conclave.command.main import main
from conclave.semantics.requests.request import Request


def search(model, *names):
    """Return the result of one search, with its audit and its replays, but without further questions."""
    return dispatch(Request(model, properties=names, threads=1), "explorer")


def signs(model, *names):
    result = search(model, *names)
    return "".join(result.verdict(name).sign for name in names)


# Against a simulation.


class Small(Election):
    """Its exact periods keep the phase with which a run has begun."""

    n = Param(2)
    unit = Param(4)
    shortest = Param(4)
    longest = Param(4)
    ttl = Param(8)
    hold = Param(5)
    lead = Param(0)
    grace = Param(0)
    probe = Param(0)
    reads_whole = Param(False)
    claims = ("uniqueness",)

    truncate = Truncation(unit)
    expires_at = Var(Instant, initial=lambda m: START + m.grace)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=(shortest, longest))
    def claim(self, i):
        if self.expires_at <= self.truncate(self.now(i) + self.lead):
            self.expires_at = self.truncate(self.now(i) + self.ttl)
            self.until[i] = self.now(i) + self.hold

    def is_leader(self, i):
        return (self.truncate(self.now(i)) if self.reads_whole else self.now(i)) < self.until[i]

    @invariant
    def row_outlasts(self):
        return all(self.until[i] <= self.expires_at + self.probe for i in self.Node)

    @invariant
    def is_never_stale(self):
        return self.truncate(self.now(0)) - self.expires_at <= self.probe


class Setting(NamedTuple):
    unit: int
    shortest: int
    longest: int
    ttl: int
    hold: int
    lead: int
    grace: int
    probe: int
    reads_whole: bool
    skew: int
    clock_steps: int


def simulate(s, phases):
    """Return the violated properties. Time is absolute, and goes back by a unit whenever it reaches one."""
    long_ago = -4 * s.unit - 20

    def whole(time):
        return time // s.unit * s.unit

    def successors(time, offsets, steps, waited, expires_at, until):
        for i in (0, 1):
            now = time + offsets[i]
            if waited[i] >= s.shortest:
                is_free = expires_at <= whole(now + s.lead)
                row = (whole(now + s.ttl), with_entry(until, i, now + s.hold)) if is_free else (expires_at, until)
                yield time, offsets, steps, with_entry(waited, i, 0), *row
            if steps:
                yield time, with_entry(offsets, i, s.skew - offsets[i]), steps - 1, waited, expires_at, until
        if max(waited) < s.longest:
            shift = whole(time + 1)
            older = tuple(max(one - shift, long_ago) for one in until)
            yield time + 1 - shift, offsets, steps, (waited[0] + 1, waited[1] + 1), expires_at - shift, older

    starts = product(phases, product({0, s.skew}, repeat=2))
    states = [(time, offsets, s.clock_steps, (0, 0), time + s.grace, (long_ago, long_ago)) for time, offsets in starts]
    seen = set(states)
    violated = set()
    for state in states:  # the list grows during the loop
        time, offsets, _, _, expires_at, until = state
        readings = [whole(time + offset) if s.reads_whole else time + offset for offset in offsets]
        answers = {
            "uniqueness": not all(reading < end for reading, end in zip(readings, until, strict=True)),
            "row outlasts": max(until) <= expires_at + s.probe,
            "is never stale": whole(time + offsets[0]) - expires_at <= s.probe,
        }
        violated |= {name for name, holds in answers.items() if not holds}
        new = set(successors(*state)) - seen
        seen |= new
        states += new
    return violated


def with_entry(pair, i, value):
    return (value, pair[1]) if i == 0 else (pair[0], value)


def random_setting(random):
    unit = random.randint(3, 7)
    shortest = random.choice([unit, unit, random.randint(1, 9)])
    ttl = random.randint(unit, 3 * unit)
    skew = random.choice([0, 0, 1])
    return Setting(
        unit=unit,
        shortest=shortest,
        longest=shortest + random.choice([0, 0, 0, 1]),
        ttl=ttl,
        hold=random.randint(1, ttl + 1),
        lead=random.randint(-2, 3),
        grace=random.randint(-3, 9),
        probe=random.randint(-2, 5),
        reads_whole=random.random() < 0.3,
        skew=skew,
        clock_steps=skew * random.randint(0, 1),
    )


def setting_where_the_phase_matters(seed):
    """Return a setting with a violation that a run from the start of a unit lacks."""
    random = Random(seed)
    while True:
        setting = random_setting(random)
        setting = setting._replace(shortest=setting.unit, longest=setting.unit, clock_steps=0)
        if simulate(setting, [0]) != simulate(setting, range(setting.unit)):
            return setting


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("seed", range(12))
def test_the_verdicts_are_those_of_a_simulation(seed):
    setting = setting_where_the_phase_matters(seed) if seed % 2 else random_setting(Random(seed))
    names = ["uniqueness", "row outlasts", "is never stale"]
    violated = simulate(setting, range(setting.unit))
    expected = "".join("✗" if name in violated else "✓" for name in names)
    assert signs(Small(**setting._asdict()), *names) == expected, setting


# Borders.


class Row(Election):
    """A row expires at a truncated time. Its holder counts ``hold`` from the exact one."""

    n = Param(2)
    hold = Param(3000)
    added = Param(0, "0 truncates, 500 rounds, and 999 rounds up")
    claims = ("uniqueness",)

    truncate = Truncation(1000)
    expires_at = Var(Instant)
    until = Map(Election.Node, Instant)

    @rule(i=Election.Node)
    def acquire(self, i):
        when(self.expires_at <= self.now(i))
        self.expires_at = self.truncate(self.now(i) + 3000 + self.added)
        self.until[i] = self.monotonic(i) + self.hold

    def is_leader(self, i):
        return self.monotonic(i) < self.until[i]


class AtStore(Election):
    """A store sees only whole seconds. A client counts ``hold`` from its request."""

    n = Param(2)
    hold = Param(2000)
    claims = ("uniqueness",)

    truncate = Truncation(1000)
    store = Party("store")
    net = Network(Election.Node, store, carries=Optional(Instant))
    expires_at = Var(Instant)
    is_asking = Map(Election.Node, bool)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=(900, 1100))
    def ask(self, i):
        when(not self.is_asking[i])
        self.is_asking[i] = True
        self.net.send(i, self.store, self.now(i))

    @receive(net, at=store)
    def grant(self, store, i, asked_at):
        second = self.truncate(self.now(store))
        is_free = self.expires_at <= second
        if is_free:
            self.expires_at = second + 2000
        self.net.send(store, i, asked_at if is_free else None)

    @receive(net)
    def learn(self, i, store, asked_at):
        self.is_asking[i] = False
        if asked_at is not None:
            self.until[i] = asked_at + self.hold

    def is_leader(self, i):
        return self.now(i) < self.until[i]


@pytest.mark.parametrize(
    ("model", "parameters", "longest_hold"),
    [
        (Row, {}, 2001),
        (Row, {"added": 500}, 2501),
        (Row, {"added": 999}, 3000),
        (Row, {"skew": 300}, 1701),
        (Row, {"crashes": 1, "restarts": 1, "start_within": 1500}, 2001),
        (AtStore, {}, 1001),
    ],
)
def test_a_lease_is_safe_up_to_its_shortest_life(model, parameters, longest_hold):
    assert signs(model(hold=longest_hold, **parameters), "uniqueness") == "✓"
    assert signs(model(hold=longest_hold + 1, **parameters), "uniqueness") == "✗"


def test_a_slow_clock_outlasts_a_truncated_lease():
    """A hold of 1900 lasts for 1919 on a clock that is 1% slow, and for 2111 on one that is 10% slow."""
    assert check(Row, hold=1900, drift_rate="1%").verdict("uniqueness").sign == "✓"
    assert check(Row, hold=1900, drift_rate="10%").verdict("uniqueness").sign == "✗"


# The clock itself.


class Watch(Election):
    """Only compares readings, and has no step."""

    n = Param(2)
    claims = ("uniqueness",)

    truncate = Truncation(1000)
    began = Var(Instant, initial=START)

    def is_leader(self, i):
        return i == 0

    @invariant
    def is_less_than_a_second_behind(self):
        return all(0 <= self.now(i) - self.truncate(self.now(i)) <= 999 for i in self.Node)

    @invariant
    def is_never_999_behind(self):
        return self.now(0) - self.truncate(self.now(0)) != 999

    @invariant
    def seconds_are_equal_or_one_apart(self):
        return self.truncate(self.now(0)) - self.truncate(self.now(1)) in (-1000, 0, 1000)

    @invariant
    def seconds_are_equal(self):
        return self.truncate(self.now(0)) == self.truncate(self.now(1))

    @invariant
    def never_begins_at_637(self):
        return self.began - self.truncate(self.now(0)) != 637

    @invariant
    def never_begins_at_1000(self):
        return self.began - self.truncate(self.now(0)) != 1000


def test_a_run_begins_at_any_phase():
    assert signs(Watch(), "never begins at 637", "never begins at 1000") == "✗✓"


def test_the_clock_of_a_paused_or_crashed_node_goes_on():
    model = Watch(skew=300, clock_steps=1, crashes=1, start_within=2500)
    assert signs(model, "is less than a second behind", "is never 999 behind") == "✓✗"


@pytest.mark.parametrize(("skew", "expected"), [(0, "✓✓"), (1, "✓✗"), (1001, "✗✗")])
def test_all_wall_clocks_have_the_same_seconds(skew, expected):
    assert signs(Watch(skew=skew), "seconds are equal or one apart", "seconds are equal") == expected


class Once(Election):
    """Node 0 takes one step, in the last unit of some second, and leads from the third second after that on."""

    n = Param(1)
    ever_leads = Param(True)

    truncate = Truncation(1000)
    noted = Var(Optional(Instant))

    @rule(i=Election.Node, prompt=True)
    def note(self, i):
        when(self.noted is None and self.truncate(self.now(i) + 1) > self.now(i))
        self.noted = self.truncate(self.now(i))

    def is_leader(self, i):
        return self.ever_leads and self.noted is not None and self.truncate(self.now(i)) > self.noted + 2500

    def leader_of(self, i):
        return 0 if self.is_leader(0) else None


@pytest.mark.soundness
def test_passing_seconds_hide_no_stuck_state_and_make_none():
    names = ("no stuck state", "no dead end", "termination")
    assert signs(Once(), *names) == "✓✓✓"
    assert signs(Once(ever_leads=False), *names) == "✗✗✗"


class Flicker(Once):
    """After its step, node 0 leads in the first half of each second."""

    def is_leader(self, i):
        return self.noted is not None and self.now(i) - self.truncate(self.now(i)) < 500


def test_a_property_of_quiescent_states_must_hold_throughout_the_second():
    assert signs(Flicker(), "agreement", "uniqueness") == "✗✓"


def test_the_time_without_a_leader_covers_the_worst_phase():
    """The step may have to wait for 999, and the third second begins 2001 after it."""
    assert search(Once(), "recovery").verdict("recovery").failover.time == 3000


LONG = """
from conclave import Election, Instant, Map, Truncation, Var, rule, when

class Long(Election):
    truncate = Truncation(1000)
    expires_at = Var(Instant)
    until = Map(Election.Node, Instant)

    @rule(i=Election.Node)
    def acquire(self, i):
        when(self.expires_at <= self.truncate(self.now(i)))
        self.expires_at = self.truncate(self.now(i)) + 60000
        self.until[i] = self.now(i) + 60000

    def is_leader(self, i):
        return self.now(i) < self.until[i]
"""


def test_a_counterexample_has_no_step_for_a_second_and_can_be_replayed(tmp_path, capsys):
    file = tmp_path / "long.py"
    file.write_text(LONG)
    saved = str(tmp_path / "run.json")
    assert main(["run", str(file), "n=2", "--property", "uniqueness", "--save", saved, "--verbose"]) == 1
    printed = " ".join(capsys.readouterr().out.split())
    assert re.search("violated in [34] steps", printed)
    assert "A clock shows a whole multiple of 1000 when it reads" in printed
    assert main(["replay", saved]) == 1
    assert "violated" in capsys.readouterr().out


@pytest.mark.soundness
@pytest.mark.parametrize("engine", ["bmc", "induction"])
def test_a_solver_gives_no_verdict_for_one_phase_alone(engine):
    verdict = check(Watch, properties="never begins at 1000", engine=engine).verdict("never begins at 1000")
    assert verdict.sign == "?" and "do not encode a Truncation" in verdict.reason


def test_the_seconds_go_on_in_a_suspend():
    """The monotonic clock of the holder misses 500, so its hold must be shorter by that."""
    suspend = {"suspends": 1, "suspend_length": 500}
    assert signs(Row(hold=1501, **suspend), "uniqueness") == "✓"
    assert signs(Row(hold=1502, **suspend), "uniqueness") == "✗"


class Overtaken(Election):
    """Node 0 takes a lease at 1000. Node 1 looks once, ``margin`` before a lease without truncation would end."""

    n = Param(2)
    margin = Param(100)
    claims = ("uniqueness",)

    truncate = Truncation(1000)
    expires_at = Var(Instant)
    has_tried = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=lambda m, i: 4000 - m.margin if i else 1000)
    def acquire(self, i):
        when(not self.has_tried[i])
        self.has_tried[i] = True
        if self.expires_at <= self.now(i):
            self.expires_at = self.truncate(self.now(i)) + 3000
            self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.parametrize(("margin", "expected"), [(100, "✗"), (999, "✗"), (1000, "?")])
def test_random_runs_begin_at_any_phase(margin, expected):
    result = check(Overtaken, margin=margin, engine="simulate", options={"runs": 100})
    assert result.verdict("uniqueness").sign == expected
