"""Zones with an ``Instant`` agree with two references: ticks of a ``Timer``, and a search of the interpreter."""

import re
from collections import Counter, deque

import pytest

from conclave.checking.dispatch import dispatch
from conclave.language.timeouts.waits import wait
from conclave.loading.find_model import find_model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.editing import edited
from tests.engines.zones import generated_timers
from tests.engines.zones.against_ticks import require_answers
from tests.engines.zones.generated_instants import generated
from tests.generation.examples import batches

pytestmark = pytest.mark.soundness


def searched(model, seed, **settings):
    """Odd seeds use the reductions."""
    history = SearchHistory(has_many_zones=seed % 2 == 1, drops_messages=seed % 2 == 1)
    request = Request(model, memory=512 << 20, threads=1, options={"exhaustive": True}, history=history, **settings)
    return dispatch(request, "explorer")


def with_instants(source: str) -> str:
    """Replace each ``Timer`` by the instant at which it expires."""
    timer = r"self\.(?:own\[i\]|row)"
    source = re.sub(rf"{timer}(?! = )", r"max(\g<0> - self.now(i), 0)", source)
    source = re.sub(rf"{timer} = ", r"\g<0>self.now(i) + ", source)
    source = edited(source, "Timer(Election.Node, most=30)", "Map(Election.Node, Instant)")
    return edited(source, "Timer(most=30, initial=", "Var(Instant, initial=START + ")


def compared_with_timers(seed, folder) -> Counter:
    number = 4 * seed + 2  # these models have durations
    original = generated_timers.generated(number, folder)
    ticks = searched(original, 0, prefers_zones=False, max_states=300_000)
    if not ticks.is_complete:
        return Counter()
    path = folder / f"instants_{seed}.py"
    path.write_text(with_instants((folder / f"timers_{number}.py").read_text()))
    zones = searched(find_model(str(path))(**{name: original.parameters[name] for name in original.__given__}), seed)

    pairs = Counter()
    for expected in ticks.verdicts:
        found = zones.verdict(expected.property)
        pairs[expected.outcome, found.outcome] += 1
        assert found.outcome in (expected.outcome, Outcome.UNKNOWN), f"seed {seed}, {expected.property}"
        if found.failover is not None:
            assert found.failover == expected.failover, f"seed {seed}"
    return pairs


@pytest.mark.middle
@batches(1, middle=3, full=400)
def test_an_instant_can_replace_a_timer(seeds: range, tmp_path) -> None:
    require_answers(sum((compared_with_timers(seed, tmp_path) for seed in seeds), Counter()))


def first_states(model, count):
    """Search breadth first, tick by tick."""
    interpreter = Interpreter(model)
    seen = dict.fromkeys(model.initial_states())
    waiting = deque(seen)
    while waiting and len(seen) < count:
        for outcome in interpreter.outcomes(waiting.popleft()):
            if outcome.state not in seen:
                seen[outcome.state] = None
                waiting.append(outcome.state)
    return [*seen]


@batches(1, middle=4, full=300)
def test_zones_find_each_violation_of_the_interpreter(seeds: range, tmp_path) -> None:
    """The converse holds, since each counterexample is replayed."""
    for seed in seeds:
        model = generated(seed, tmp_path)
        result = searched(model, seed)
        interpreter = Interpreter(model)
        states = first_states(model, 400)
        for name in model.invariant_names:
            holds = all(interpreter.evaluate(getattr(type(model), name), state) for state in states)
            allowed = (Outcome.HOLDS, Outcome.VIOLATED) if holds else (Outcome.VIOLATED,)
            assert result.verdict(name).outcome in allowed, f"seed {seed}: {result.verdict(name).reason}"


@batches(2, middle=4, full=300)
def test_a_wait_is_its_ticks(seeds: range, tmp_path) -> None:
    for seed in seeds:
        model = generated(seed, tmp_path)
        interpreter = Interpreter(model)
        for state in first_states(model, 30):
            expected = interpreter.perform(state, wait(model, 1))
            for ticks in range(2, 5):
                expected = expected and interpreter.perform(expected.state, wait(model, 1))
                found = interpreter.perform(state, wait(model, ticks))
                assert (found and found.state) == (expected and expected.state), f"seed {seed}"
