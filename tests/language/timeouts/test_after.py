"""What ``after=`` and ``restart_timer`` accept and refuse, and the runs that get no "holds"."""

from itertools import count

import pytest

from conclave import check
from conclave.base.errors import ModelMistake, UsageError
from conclave.language.timeouts.timing import timing_of
from conclave.loading.find_model import find_model

HEAD = """\
from conclave import *

class Clocked(Election):
    period = Param(100)
    tries = Map(Election.Node, Range(3))
    net = Network(Election.Node, carries=None)

    def is_leader(self, i):
        return self.tries[i] == 2
"""
NUMBERS = count()


@pytest.fixture
def load(tmp_path):
    def load(body, before=""):
        file = tmp_path / f"clocked_{next(NUMBERS)}.py"
        file.write_text(before + HEAD + body)
        return find_model(str(file))

    return load


def waiting(arguments, body="pass"):
    return f"\n    @timeout(i=Election.Node, {arguments})\n    def wait(self, i):\n        {body}\n"


def verdict_of(cls, name, **parameters):
    return check(cls, engine="explorer", properties=[name], **parameters).verdict(name)


@pytest.mark.parametrize("form", ["{}", "lambda m, i: {}", "lambda m, i: {} if m.tries[i] >= 0 else 1"])
@pytest.mark.parametrize(
    ("duration", "words"),
    [
        ("-5", "negative"),
        ("(-1, 2)", "negative"),
        ("1e999", "finite"),
        ("(3, 2)", "reversed"),
        ("'5ms'", "no duration"),
    ],
)
def test_an_invalid_duration_is_refused_at_its_line(load, form, duration, words):
    with pytest.raises(ModelMistake, match=words) as refusal:
        load(waiting(f"after={form.format(duration)}"))()
    assert refusal.value.position.line in (11, 12) and refusal.value.remedy


@pytest.mark.parametrize(
    ("arguments", "body", "words"),
    [
        ("after=period - 200", "pass", "negative"),
        ("after=lambda m: 3", "pass", "after=lambda m, i:"),
        ("after=(lambda m, i: 3, 4)", "pass", "one function"),
        ("after=Range(3)", "pass", "no duration"),
        ("after=3, fair=None", "pass", "leave out fair="),
        ("after=3", "restart_timer(self.is_leader, i)", "is_leader, which is no timeout"),
        ("after=3", "restart_timer(self.tries, i)", "is no timeout"),
        ("after=3", "restart_timer('wait', i)", "is no timeout"),
        ("after=3", "restart_timer(self.wait)", "restart_timer(self.wait, i)"),
        ("after=3", "restart_timer(self.wait, i=i)", "without names"),
        ("random=True", "restart_timer(self.wait, i)", "has no duration"),
    ],
)
def test_a_slip_gets_its_line_and_a_remedy(load, arguments, body, words):
    with pytest.raises(ModelMistake) as refusal:
        verdict_of(load(waiting(arguments, body)), "uniqueness", n=1)
    assert words in str(refusal.value)
    assert refusal.value.position.line in ((11, 12) if body == "pass" else (13,))


def test_a_duration_is_invalid_only_where_a_timer_starts_with_it(load):
    def outcome(limit):
        body = f"when(self.tries[i] < {limit}); self.tries[i] = min(self.tries[i] + 1, 2)"
        return verdict_of(load(waiting("after=lambda m, i: 30 - 20 * m.tries[i]", body)), "no model error", n=1)

    assert outcome(2).outcome.value == "holds"
    assert "after=-10 is negative" in outcome(3).reason


@pytest.mark.parametrize(
    ("after", "parameters", "resolution"),
    [
        ("(150, 300)", {}, 150),
        ("(150, 300)", {"latency": 100}, 50),
        ("(150, 300)", {"drift": 30}, 30),
        ("(150, 300)", {"resolution": 25}, 25),
        ("lambda m, i: m.period + 40 * i", {}, 20),
        ("lambda m, i: 90 + 60 * m.tries[i]", {}, 30),
    ],
)
def test_a_tick_is_the_common_factor(load, after, parameters, resolution):
    assert timing_of(load(waiting(f"after={after}"))(**parameters)).resolution == resolution


@pytest.mark.parametrize("latency", [1, 7, 100_001])
def test_fine_durations_are_bound_as_they_are(load, latency):
    timing = timing_of(load(waiting("after=(1500, 3001)"))(latency=latency))
    assert (timing.resolution, timing.latency, [*timing.waits.values()]) == (1, latency, [3001])


def test_a_resolution_has_to_divide_the_durations(load):
    with pytest.raises(UsageError, match="a factor of 150"):
        load(waiting("after=150"))(resolution=100)


def test_a_model_without_durations_keeps_the_names_for_itself(load):
    cls = load("""
    latency = Param("high")
    slow_links = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=Range(3))
    def wait(self, i, after):
        self.restart_timer(i, after)

    def restart_timer(self, i, after):
        self.tries[i] = after
""")
    assert not timing_of(cls()).has_durations
    assert len(verdict_of(cls, "uniqueness", n=2).trace) == 2


@pytest.mark.parametrize(("n", "longest"), [(2, 2), (3, 2), (3, 3), (4, 3)])
def test_ties_can_stop_only_if_each_timer_finds_an_instant_of_its_own(load, n, longest):
    cls = load(waiting(f"after=(1, {longest}), random=True", "self.tries[i] = 2"))
    verdict = verdict_of(cls, "termination", n=n)
    assert verdict.outcome.value == ("holds" if n <= longest else "unknown")
    assert n <= longest or "ties of wait cannot stop" in verdict.reason


@pytest.mark.parametrize(("latency", "outcome"), [(0, "unknown"), (1, "holds")])
def test_messages_that_go_round_in_no_time_stop_the_clock(load, latency, outcome):
    echo = "\n    @receive(net)\n    def echo(self, i, sender, message):\n        self.net.send(i, sender, None)\n"
    body = "when(i == 0 and self.tries[i] < 2); self.tries[i] += 1; self.net.send(0, 1, None)"
    verdict = verdict_of(load(waiting("after=2", body) + echo), "termination", n=2, latency=latency)
    assert verdict.outcome.value == outcome
    assert latency or "time cannot pass" in verdict.reason


@pytest.mark.parametrize("shortest", [0, 1, 2])
@pytest.mark.filterwarnings("ignore:no node leads")
def test_a_timer_that_is_always_restarted_need_not_expire(load, shortest):
    beat = "\n    @timeout(after=1)\n    def beat(self):\n        restart_timer(self.wait, 0)\n"
    cls = load(waiting(f"after=({shortest}, 3)", "when(self.tries[i] == 0); self.tries[i] = 2") + beat)
    assert verdict_of(cls, "termination", n=1).outcome.value == "violated"


@pytest.mark.parametrize("waits", [(100, 400), (400, 100), (5, 7, 9)])
@pytest.mark.parametrize(
    ("after", "duration"),
    [
        ("own", lambda own, _: (own, own)),
        ("2 * own", lambda own, _: (2 * own, 2 * own)),
        ("(own, own + own[0])", lambda own, first: (own, own + first)),
    ],
)
def test_a_timer_reads_the_parameter_of_its_own_node(load, waits, after, duration):
    cls = load("\n    own = Param(1, per=Election.Node)\n" + waiting(f"after={after}"))
    timers = timing_of(cls(n=len(waits), own=waits, resolution=1)).timers
    assert [timer.duration for timer in timers.values()] == [duration(own, waits[0]) for own in waits]


def test_a_timer_of_no_node_has_no_own_parameter(load):
    cls = load("\n    own = Param(1, per=Election.Node)\n" + waiting("by=None, after=own"))
    with pytest.raises(ModelMistake, match="a value for each node"):
        cls(n=2, own=(1, 4))


@pytest.mark.parametrize("engine", ["auto", "explorer", "bmc", "bdd", "simulate"])
def test_too_many_ticks_are_unknown(engine):
    verdict = check("raft-timed", engine=engine, properties="uniqueness", latency=100_001, resolution=1).verdict(
        "uniqueness"
    )
    assert verdict.outcome.sign == "?" and (engine == "bdd" or "100001 ticks" in verdict.reason)


TOKEN = """\
from conclave import *

class Token(Election):
    holder = Var(Optional(Election.Node))
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=100)
    def take(self, i):
        when(self.holder is None)
        self.holder = i

    @receive(net)
    def ignore(self, i, sender, message):
        pass

    def is_leader(self, i):
        return self.holder == i
"""


def test_the_engine_that_is_advised_for_too_many_ticks_answers(tmp_path):
    path = tmp_path / "holder.py"
    path.write_text(TOKEN)
    question = {"properties": "uniqueness", "latency": 100_001, "resolution": 1}
    assert "--engine every-n" in check(str(path), engine="explorer", **question).verdict("uniqueness").reason
    assert check(str(path), engine="every-n", **question).verdict("uniqueness").is_proof


RECORD = """\
from itertools import count
from typing import NamedTuple

CALLS = count()

class Entry(NamedTuple):
    root: int
    cost: int
    age: int

    def penalty(self):
        return 5 * self.cost

"""
BEST = "\n    best = Map(Election.Node, Entry)\n"


def test_a_duration_that_reads_a_field_is_tried_on_few_records(load):
    cls = load(BEST + waiting("after=lambda m, i: 0 * next(CALLS) + 100 + 20 * min(m.best[i].age, 3)"), RECORD)
    assert timing_of(cls(n=1)).resolution == 20
    assert next(cls.wait.__globals__["CALLS"]) < 500


def test_a_field_that_only_a_method_of_its_record_reads_counts_for_the_tick(load):
    after = "after=lambda m, i: 100 + 20 * min(m.best[i].age, 3) + min(m.best[i].penalty(), 10)"
    cls = load(BEST + waiting(after), RECORD)
    assert timing_of(cls(n=1)).resolution == 5


@pytest.mark.parametrize(
    "condition",
    [
        "m.best[i].penalty() == 10",
        "m.best[i][1] == 2",
        "m.best[i] == Entry(3, 2, 1)",
        "any(cost == 2 for _, cost, _ in [m.best[i]])",
    ],
)
def test_a_record_that_is_read_as_a_whole_is_tried_with_all_values_of_its_fields(load, condition):
    after = f"after=lambda m, i: 100 + 20 * min(m.best[i].age, 3) + (5 if {condition} else 0)"
    cls = load(BEST + waiting(after), RECORD)
    assert timing_of(cls(n=1)).resolution == 5
