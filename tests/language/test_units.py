"""Times with units: which parameters take them, what they mean, and the warning on a bare number."""

from datetime import timedelta
from fractions import Fraction

import pytest

from conclave import Election, Instant, Map, Param, Range, Timer, Var, rule, timeout, when
from conclave.base.errors import ModelMistake, UsageError
from conclave.checking.settings.ranges import split_assignments, split_keywords
from conclave.language.classes.time_inference import own_times
from conclave.language.diagnostics.warnings import warnings_of
from conclave.language.parameter_text import instantiate, parameters_from_table, parse_parameters
from conclave.language.units import time_unit_of
from conclave.models.bully_timed import BullyTimed
from conclave.models.lease import Lease
from conclave.regression.suites.grid import Grid, parse_ranges


class Row(Election):
    time_unit = "ms"
    lease = Param(15000, least=1)
    margin = Param(500)
    retry = Param(2000)
    patience = Param(4000, per=Election.Node)
    missed = Param(3)
    seconds = Param(2)
    stagger = Param(100, time=True)
    tries = Param(5000)

    until = Map(Election.Node, Instant)
    tried = Var(Range(3))

    @timeout(i=Election.Node, after=(retry, missed * retry))
    def renew(self, i):
        when(self.tried < self.tries)
        expiry = self.expiry(i)
        self.until[i] = expiry - self.margin

    @timeout(i=Election.Node, after=lambda m, i: m.patience[i] + i * m.stagger + 1000 * m.seconds)
    def give_up(self, i):
        self.until[i] = 0

    def expiry(self, i):
        return self.now(i) + self.lease

    def is_leader(self, i):
        return self.now(i) < self.until[i]

    def check_parameters(self):
        if self.lease < 10:
            raise UsageError("the lease is too short")


class Seconds(Election):
    time_unit = "s"
    ttl = Param(30)
    wait = Param(0.5)

    @timeout(i=Election.Node, after=(wait, ttl))
    def act(self, i):
        pass


def bound(cls, line):
    return instantiate(cls, parse_parameters(cls, line.split()))


def warned(model):
    return [warning.words for warning in warnings_of(model) if warning.kind == "unit of time"]


@pytest.mark.parametrize(
    ("cls", "assignment", "value"),
    [
        (Row, "lease=15s", 15000),
        (Row, "lease=500ms", 500),
        (Row, "lease=2m", 120_000),
        (Row, "lease=1.5s", 1500),
        (Row, "lease=1m30s", 90_000),
        (Row, "lease=1h0m0.25s", 3_600_250),
        (Row, "patience=1s,2000,3.5s", (1000, 2000, 3500)),
        (Row, "stagger=1s", 1000),
        (Row, "skew=0.5s", 500),
        (Row, "start_within=2s", 2000),
        (Row, "leader_within=1m", 60_000),
        (Row, "longest_outage=30s", 30_000),
        (BullyTimed, "latency=500us", Fraction(1, 2)),
        (BullyTimed, "longest_stall=2s", 2000),
        (BullyTimed, "drift=10ms", 10),
        (Seconds, "ttl=2m", 120),
        (Seconds, "ttl=1500ms", Fraction(3, 2)),
        (Seconds, "wait=250ms", Fraction(1, 4)),
    ],
)
def test_a_unit_is_converted_in_commands_suites_and_python(cls, assignment, value):
    name, text = assignment.split("=")
    models = bound(cls, assignment), cls(**{name: text}), instantiate(cls, parameters_from_table(cls, {name: text}))
    for model in models:
        assert model.parameters[name] == value
        assert type(model.parameters[name]) is type(value)


def test_where_and_a_timedelta():
    class Failing(Row):
        where = {"lease": "12s"}

    assert bound(Failing, "").lease == 12000
    assert Row(lease=timedelta(seconds=12, milliseconds=5)).lease == 12005


def test_sums_and_comparisons_make_a_time_and_products_do_not():
    assert own_times(Row) == {"lease", "margin", "retry", "patience", "stagger"}


def test_a_timer_makes_a_time_and_the_author_has_the_last_word():
    class Counting(Election):
        time_unit = "s"
        longest = Param(5)
        early = Param(1)
        offset = Param(1, time=False)
        left = Timer(Election.Node, most=longest)

        @rule(i=Election.Node)
        def start(self, i):
            when(self.left[i] <= self.early)
            self.left[i] = self.offset

    class Later(Row):
        stagger = Param(200)

    assert own_times(Counting) == {"longest", "early"}
    assert "stagger" in own_times(Later)
    with pytest.raises(ModelMistake, match="time=True on a number"):
        Param("15s", time=True)


@pytest.mark.parametrize(
    ("cls", "assignment", "message"),
    [
        (Row, "n=3s", "n is no time"),
        (Row, "crashes=1s", "crashes is no time"),
        (Row, "slow_links=1s", "slow_links is no time"),
        (Row, "missed=3s", r"declare missed = Param\(..., time=True\)"),
        (Row, "lease=1500us", "write lease=1ms or lease=2ms"),
        (Row, "skew=0.5ms", "write skew=1ms$"),
        (Row, "lease=15sec", "ns, us, ms, s, m or h"),
        (Row, "leader_within=-1ms", "0 or more"),
        (Row, "lease=1s,2s", "takes one value"),
        (Row, "lease=9999h", "below 2"),
        (Lease, "duration=2s", "Lease has no unit of time"),
        (Row, "clock_skew=500", "did you mean skew"),
        (Row, "drift=1%", "write drift_rate=1%"),
    ],
)
def test_a_refusal_has_its_remedy(cls, assignment, message):
    with pytest.raises(UsageError, match=message):
        bound(cls, assignment)


def test_a_bare_number_in_another_unit_keeps_its_meaning_and_warns():
    for model in (bound(Row, "lease=15"), Row(lease=15)):
        assert model.lease == 15
        assert warned(model) == [
            "lease=15 means 15 ms, and its default is 15000 ms; write lease=15s, or lease=15ms if that is meant"
        ]
    assert "write ttl=30000ms" in warned(bound(Seconds, "ttl=30000"))[0]
    assert "write patience=3s,4s,5s" in warned(bound(Row, "patience=3,4,5"))[0]


def test_a_rejected_value_gets_the_warning_too():
    with pytest.raises(UsageError, match=r"too short\n.*write lease=5s"):
        bound(Row, "lease=5")

    class Strict(Row):
        lease = Param(15000, least=1000)

    with pytest.raises(UsageError, match=r"at least 1000, not 15\n.*write lease=15s"):
        parameters_from_table(Strict, {"lease": 15})


@pytest.mark.parametrize("line", ["lease=15ms", "lease=1000", "latency=5", "skew=1", "margin=1", "tries=5"])
def test_no_false_alarm(line):
    assert not warned(bound(Row, line))


def test_a_subclass_with_times_of_another_scale_has_no_unit_until_it_declares_one():
    class InSeconds(Row):
        lease = Param(15)

    class Declared(InSeconds):
        time_unit = "s"

    class Shorter(Row):
        lease = Param(4000)

    assert not warned(bound(InSeconds, "lease=12 retry=2"))
    with pytest.raises(UsageError, match=r"default of lease .* write time_unit"):
        bound(InSeconds, "lease=12s")
    assert bound(Declared, "lease=1m").lease == 60
    assert bound(Shorter, "lease=1m").lease == 60_000


def test_a_model_keeps_its_own_time_unit():
    class Own(BullyTimed):
        time_unit = Param(10)

    assert Own(time_unit=5).time_unit == 5
    assert time_unit_of(Own) is None
    with pytest.raises(UsageError, match="time_unit of Own is none of"):
        bound(Own, "period=1s")


def test_ranges_of_grids_and_settings():
    assert parse_ranges(Row, ["lease=10s..11s:500ms", "skew=0..1s:1s"]) == {
        "lease": [10000, 10500, 11000],
        "skew": [0, 1000],
    }
    assert split_assignments(Row, ["lease=500ms..1m"])[1] == {"lease": (500, 60_000)}
    assert split_keywords(Seconds, {"ttl": ("500ms", timedelta(minutes=1))})[1] == {"ttl": (Fraction(1, 2), 60)}

    line = ["lease=10ms..20ms:10ms"]
    for configuration in Grid("row", line, parse_ranges(Row, line)).configurations(Row):
        assert not warned(instantiate(Row, parameters_from_table(Row, configuration.parameters)))


@pytest.mark.parametrize(
    ("assignment", "message"),
    [
        ("lease=10..15s:1s", "10 has no unit"),
        ("lease=10s..15s:1", "1 has no unit"),
        ("lease=10s..15s", "needs a step"),
        ("lease=15s..10s:1s", r"write lease=10s\.\.15s:1s"),
        ("n=2s..3s", "n is no time"),
    ],
)
def test_a_wrong_range_has_its_remedy(assignment, message):
    with pytest.raises(UsageError, match=message):
        parse_ranges(Row, [assignment])
