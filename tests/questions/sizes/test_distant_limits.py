"""A queue or a number that the model's own code stops is not said to grow without bound, however late that is."""

from itertools import product

import pytest

from conclave import check
from conclave.language.data.sizes import Overflow
from conclave.language.model import Model
from conclave.refuting.growth.pumping import find_pump
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.replay import replay
from tests.random_models import RandomModel

MODEL = """\
from conclave import *
LIMIT = {limit}
class M(Model):
    limit = Param({limit})
    x = {declaration}
    @rule
    def grow(self):
        {body}
"""
RECEIVER = "\n    @receive(x)\n    def take(self, i, sender, message): when(False)"
GROWING = [
    ("Fifo(bool)", "len(self.x)", "self.x.append(True)"),
    ("Bag(bool)", "len(self.x)", "self.x.add(True)"),
    ("Map(bool, Fifo(bool))", "len(self.x[True])", "self.x[True].append(False)"),
    (f"Network(Range(2), carries=bool){RECEIVER}", "self.x.count(0, 1)", "self.x.send(0, 1, True)"),
    ("Var(int)", "self.x", "self.x += 1"),
    ("Var(int)", "-self.x", "self.x -= 1"),
]
STOPS = [
    "when({size} < self.limit); {step}",
    "when({size} != self.limit); {step}",
    "when({size} < 2 * LIMIT); {step}; {step}; {step}",
    "if {size} != LIMIT: {step}",
]


def model_of(declaration: str, body: str, limit: int) -> Model:
    return RandomModel(MODEL.format(declaration=declaration, body=body, limit=limit), ()).model()


def is_called_endless(model: Model) -> bool:
    interpreter = Interpreter(model)
    start = next(model.initial_states())
    outcomes = list(interpreter.outcomes(start))
    while outcomes[-1].state is not None:
        outcomes += interpreter.outcomes(outcomes[-1].state)
    trace = replay(model, start, [outcome.step for outcome in outcomes])
    assert isinstance(trace.fault, Overflow)
    return find_pump(trace, trace.fault).pump is not None


@pytest.mark.parametrize(("declaration", "size", "step"), GROWING)
def test_only_endless_growth_is_called_so(declaration: str, size: str, step: str) -> None:
    for stop, limit in product(STOPS, (127, 300)):
        body = stop.format(size=size, step=step)
        assert not is_called_endless(model_of(declaration, body, limit)), (body, limit)
    assert is_called_endless(model_of(declaration, step, 1000))
    assert is_called_endless(model_of(declaration, f"when({size} + 1000 >= self.limit); {step}", 1000))


@pytest.mark.parametrize("limit", [200, 1_000_000, 10_000_000])
@pytest.mark.parametrize(
    "value",
    ["min(self.x + 1, {})", "(self.x + 1) % {}", "0 if self.x == {} else self.x + 1", "min(2 * self.x + 1, {})"],
)
def test_a_number_that_is_capped_or_wraps_around(value: str, limit: int) -> None:
    assert not is_called_endless(model_of("Var(int)", f"self.x = {value.format(limit)}", 0))


def test_the_longest_queue_is_searched_and_a_longer_one_names_that_length() -> None:
    body = "when(len(self.x) < self.limit); self.x.append(True)"
    fitting = check(model_of("Fifo(bool)", body, 128), engine="explorer")
    assert fitting.holds and fitting.figures is not None and fitting.figures.states == 129
    (verdict,) = check(model_of("Fifo(bool)", body, 129), engine="explorer").verdicts
    assert "give it capacity= above 128" in verdict.reason
    assert check(model_of("Fifo(bool, capacity=129)", body, 129), engine="explorer").holds
    (verdict,) = check(model_of("Fifo(bool, capacity=100)", body, 300), engine="explorer").verdicts
    assert "needs at least capacity=" in verdict.reason
