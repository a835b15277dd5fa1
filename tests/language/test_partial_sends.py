"""A crash while sending, against an enumeration of the subsets of a step's messages."""

from collections.abc import Iterator
from itertools import compress, product
from random import Random
from typing import Any

import pytest

from conclave import (
    ANY,
    FIFO,
    Crashes,
    Election,
    Fifo,
    Map,
    Network,
    Param,
    Range,
    Var,
    receive,
    rule,
    timeout,
    when,
)
from conclave.command.main import main
from conclave.hints.faults.faults import faults_of
from conclave.language.model import Model, State
from conclave.loading.find_model import find_model
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter
from tests.readings import differences

Sends = tuple[tuple[int, int], ...]
"""Targets and messages."""
Logs = tuple[tuple[int, ...], ...]

TARGETS = (1, 2)
FAREWELL = 2


def speaker(first: Sends, second: Sends, farewell: Sends, step: Any) -> Any:
    """Node 0 takes two steps, and is the only one to crash. The others log what they receive."""

    class Speaker(Election):
        claims = ()
        taken = Var(Range(3))
        log = Map(Election.Node, Fifo(Range(3), capacity=6))
        net = Network(Election.Node, carries=Range(3), capacity=6)

        @step
        def speak(self, i: int) -> None:
            when(i == 0 and self.taken < 2)
            self.taken += 1
            if self.taken == 1:
                self.send_all(first)
            else:
                self.send_all(second)

        def send_all(self, sends: Sends) -> None:
            for target, message in sends:
                self.net.send(0, target, message)

        @receive(net)
        def listen(self, i: int, sender: int, message: int) -> None:
            self.log[i].append(message)

        def forget(self, i: int) -> None:
            when(i == 0)
            self.send_all(farewell)

    return Speaker


def by_target(sends: Sends) -> Logs:
    return tuple(tuple(message for to, message in sends if to == target) for target in TARGETS)


def subsets(sends: Sends, is_ordered: bool) -> Iterator[Sends]:
    for chosen in product((False, True), repeat=len(sends)):
        subset = tuple(compress(sends, chosen))
        links = zip(by_target(subset), by_target(sends), strict=True)
        if not is_ordered or all(part == whole[: len(part)] for part, whole in links):
            yield subset


def reachable(model: Model) -> list[State]:
    interpreter = Interpreter(model)
    states = list(model.initial_states())
    seen = set(states)
    for state in states:
        for outcome in interpreter.outcomes(state):
            assert outcome.state is not None, outcome.fault
            if outcome.state not in seen:
                seen.add(outcome.state)
                states.append(outcome.state)
    return states


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("seed", [0, *(pytest.param(seed, marks=pytest.mark.middle) for seed in (1, 2))])
@pytest.mark.parametrize("timing", ["rule", "timeout", "duration"])
@pytest.mark.parametrize("is_ordered", [True, False])
def test_exactly_the_subsets_of_the_last_step_arrive(seed: int, timing: str, is_ordered: bool) -> None:
    random = Random(f"{seed} {timing} {is_ordered}")
    sizes = random.choice([(1, 3), (3, 1), (2, 2)])
    first, second = (tuple((random.choice(TARGETS), random.randrange(2)) for _ in range(size)) for size in sizes)
    farewell = random.choice([(), ((1, FAREWELL),)])
    step, parameters = {
        "rule": (rule(i=Election.Node), {}),
        "timeout": (timeout(i=Election.Node), {"early_timeouts": 0}),
        "duration": (timeout(i=Election.Node, after=1), {"latency": 1, "slow_links": seed % 2, "longest_stall": 1}),
    }[timing]
    cls = speaker(first, second, farewell, step)
    model = cls(crashes=1, partial_sends=True, order=FIFO if is_ordered else ANY, **parameters)

    def normal(logs: Logs) -> Logs:
        return logs if is_ordered else tuple(tuple(sorted(log)) for log in logs)

    expected = set()
    for taken, (earlier, last) in enumerate([((), ()), ((), first), (first, second)]):
        expected |= {(taken, normal(by_target(earlier + part + farewell))) for part in subsets(last, is_ordered)}

    states = reachable(model)
    found = set()
    for state in states:
        values = dict(zip(model.variables, state, strict=True))
        if not values["alive"][0] and not any(values["net"][0]):
            found.add((values["taken"], normal(values["log"][1:])))
    assert found == expected
    assert not list(differences(compile_model(model), states[:20] + random.sample(states, 20)))


def test_without_the_fault_nothing_is_added() -> None:
    bully = find_model("bully")
    for model in (bully(crashes=1), bully(partial_sends=True)):
        assert not any("sent" in name for name in (*model.variables, *(rule.name for rule in model.rules)))


def test_a_parameter_of_that_name_is_the_fault_even_if_it_is_read() -> None:
    class Own(Crashes):
        partial_sends = Param(True)
        net = Network(Crashes.Node, carries=None)

        @rule(i=Crashes.Node)
        def greet(self, i: int) -> None:
            when(self.partial_sends)
            self.net.send(i, 0, None)

    assert [rule.name for rule in Own(crashes=1).rules] == ["crash", "restart", "greet", "unsent"]
    assert "crash while sending" in [fault.name for fault in faults_of(Own)]


def test_every_n_refuses(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", "chang-roberts", "crashes=1", "partial_sends=true", "--engine", "every-n"]) != 0
    assert "leave out partial_sends" in "".join(capsys.readouterr())
