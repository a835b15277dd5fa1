"""The tables have the steps of the interpreter, and notice a model that does not fit them."""

from random import Random

import pytest

from conclave import ANY
from conclave.engines.tables.layout import Unfit
from conclave.engines.tables.tables import NodeTables
from conclave.loading.find_model import find_model
from conclave.questions.lifted.lifting import lift
from conclave.refuting.table_runs.observations import Observations
from conclave.refuting.table_runs.runs import Ending, Simulation
from conclave.refuting.table_runs.schedules import Schedules
from conclave.refuting.table_runs.steps import named_run
from conclave.semantics.interpreter.random_states import random_initial_state
from conclave.semantics.traces.replay import replay
from tests.engines.tables.models import FEATURES, STORE, beats

SHIPPED = {name: lambda name=name: find_model(name)(n=3, crashes=1) for name in ("bully-timed", "ring-timed")}
LONGEST = 60


def runs_of(model, count):
    """Yield the tables, an initial state, and a run from it."""
    random = Random(0)
    tables = NodeTables(lift(model, {}))
    initial = [random_initial_state(tables.model, random) for _ in range(4)]
    simulation = Simulation(tables, Observations(tables, [], []), [*map(tables.start, initial)])
    schedules = Schedules(tables.model, tables.layout, random)
    for number in range(count):
        schedule = schedules.draw(is_patient=number % 2 == 0, max_span=LONGEST // 3)
        yield tables, initial[schedule.start % 4], simulation.run(schedule, 0, seeks_loop=True, max_steps=LONGEST)


def compare(model, count) -> set[str]:
    """Replay runs, compare the variables after each step, and return the rules that were taken."""
    rules = set()
    for tables, initial, run in runs_of(model, count):
        named = named_run(tables, run)
        trace = replay(tables.model, initial, named.steps, named.loop_start)
        if run.ending is Ending.LOOP:
            assert trace.states[named.loop_start] == trace.states[-1]
        taken = [step for step in trace if step.rule.name != "tick"]
        for step, (_, _, outcome, _) in zip(taken, run.steps, strict=False):
            if outcome is not None:
                assert tables.confinement.split(step.state)[0][outcome.local.process] == outcome.local.values
        rules |= {step.rule.name for step in trace}
    return rules


NEEDED = {
    "restarts": "restart",
    "a party": "expire",
    "two networks": "slow_link_acks",
    "plain rules": "finish",
    "suspects": "give_up_at_once",
    "an own fault": "amnesia",
    "ties": "take_over_together",
}


@pytest.mark.quick
@pytest.mark.parametrize("name", ["plain", "a party", "suspects"])
def test_a_few_runs_replay(name):
    assert {"crash", "beat"} <= compare(FEATURES[name](), 6)


@pytest.mark.parametrize("name", [*FEATURES, *SHIPPED])
def test_each_run_is_one_of_the_interpreter(name):
    assert {"crash", NEEDED.get(name, "tick")} <= compare((FEATURES | SHIPPED)[name](), 40)


def test_an_entry_is_filled_once():
    *_, (tables, _, _) = runs_of(beats(), 300)
    assert tables.entry_count < 200


@pytest.mark.parametrize(
    ("members", "take", "problem"),
    [
        ("", "self.leader[i] = 7", "7 is outside"),
        ("", "assert i != 0, 'not me'", "an assertion fails: not me"),
        ("", "self.net.send(i, 9, 0)", "9 is outside"),
        ("", "self.leader[i + 3] = i", "is outside"),
        ("small = Map(Node, Range(2))", "self.small[i] = 2", "2 is outside"),
    ],
)
def test_a_model_error_is_that_of_the_interpreter(members, take, problem):
    tables, initial, run = next(one for one in runs_of(beats(members, take), 20) if one[2].ending is Ending.MODEL_ERROR)
    error = run.steps[-1][2].error
    fault = replay(tables.model, initial, named_run(tables, run).steps).fault
    assert problem in error.problem and problem in fault.problem and error.position == fault.position


@pytest.mark.quick
@pytest.mark.parametrize(
    ("parts", "parameters", "reason"),
    [
        (("", "self.leader[i] = i if self.leader[0] is None else None"), {}, "a node uses leader of another node"),
        (("", "self.leader[(i + 1) % 3] = i"), {}, "a node uses leader of another node"),
        (("", "self.net.broadcast(i, sum(v is None for v in self.leader.values()))"), {}, "leader of another node"),
        (("", "self.leader = [i, i, i]"), {}, "a step assigns leader for all nodes"),
        (("old = Map(Node, Optional(Node))", "when(self.leader != self.old)"), {}, "as a whole"),
        (("total = Var(Range(4))", "self.total = 1"), {}, "total is shared between processes"),
        ((STORE, "self.holder = i"), {}, "holder is shared between processes"),
        (("", "restart_timer(self.take_over, (i + 1) % 3)"), {}, "restarts a timer of another process"),
        (("", "self.net.broadcast(i, self.net.count(0, 1))"), {}, "a step looks into net"),
        (("", "self.net.drop(0, i)"), {}, "a step looks into net"),
        (("", "self.disconnect(i)"), {}, "a step drops messages in transit"),
        (("", "self.alive[0] = False"), {}, "changes the environment"),
        (("", "pass", "when(sender == 0)"), {}, "a guard keeps a message in its link"),
        (("left = Timer(Node, most=5)", "self.left[i] = 5"), {}, "a Timer or an Instant"),
        (("def reaches(self, a, b):\n        assert a != b\n        return True",), {}, "not known of each link"),
        ((), {"partitions": 1}, "the model has the step partition"),
        ((), {"losses": 1}, "the model has the step lose"),
        ((), {"pauses": 1}, "the model has the step pause"),
        ((), {"early_timeouts": 1}, "the model has the step take_over_early"),
        ((), {"order": ANY}, "net may reorder its messages"),
        ((), {"leader_within": 100}, "leader_within="),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_what_does_not_fit_is_noticed(parts, parameters, reason):
    with pytest.raises(Unfit, match=reason):
        [*runs_of(beats(*parts, **parameters), 30)]
