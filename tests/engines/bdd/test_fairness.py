"""Z3 takes the fairness constraints on trust, so these must claim no more than the model does."""

from __future__ import annotations

import pytest

from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.random_models import RandomModel

MODEL = """
from conclave import *


class M(Model):
    has_sent = Var(bool)
    is_done = Var(bool)
    net = Network(Range(2), carries=bool)

    @rule(ends=bool, fair={choosing!r})
    def choose(self, ends):
        self.is_done = self.is_done or (ends and {may_choose})

    @rule
    def send(self):
        when(not self.has_sent)
        self.has_sent = True
        for message in {messages}:
            self.net.send(0, 1, message)

    @receive(net, fair={receiving!r})
    def on_message(self, i, sender, message):
        when(message)
        self.is_done = True

    def has_ended(self):
        return self.is_done

    @temporal
    def ends(self):
        return eventually(self.has_ended)
"""


def is_proved(**parts: object) -> bool:
    made = RandomModel(MODEL.format(**parts), ())
    return run_engine(Request(made.model(), "model", ["ends"]), "bdd").verdict("ends").outcome is Outcome.HOLDS


@pytest.mark.parametrize("fair", ["weak", "strong"])
def test_any_step_of_a_group_serves_it(fair: str) -> None:
    parts = {"may_choose": True, "messages": (False,), "receiving": "weak"}
    assert is_proved(choosing=fair, **parts)
    assert not is_proved(choosing=f"{fair} per rule", **parts)


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("fair", ["weak", "strong", "strong per rule"])
def test_a_message_behind_a_blocked_one_need_not_arrive(fair: str) -> None:
    parts = {"may_choose": False, "choosing": "weak", "receiving": fair}
    assert is_proved(messages=(True,), **parts)
    assert not is_proved(messages=(False, True), **parts)
