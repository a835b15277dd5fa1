"""An unordered link has a label for each message, and a search takes only so many labels."""

import pytest

from conclave import check
from conclave.base.deadline import Cause
from conclave.semantics.results.verdict import Outcome
from tests.random_models import RandomModel

SOURCE = """from conclave import *
class M(Model):
    Node = Range(2)
    Message = Record({fields})
    sent = Var(bool)
    net = Network(Node, carries=Message, order=ANY, capacity=1)
    @rule
    def send(self):
        when(not self.sent)
        self.sent = True
        self.net.send(0, 1, {message})
    @receive(net)
    def take(self, i, sender, message):
        pass
    @invariant
    def is_quiet(self):
        return not self.sent
"""


def model(widths: tuple[int, ...]) -> type:
    fields = ", ".join(f"f{k}=Range({1 << width})" for k, width in enumerate(widths))
    message = f"self.Message({', '.join(f'f{k}=1' for k in range(len(widths)))})"
    return RandomModel(SOURCE.format(fields=fields, message=message), ()).model_class


@pytest.mark.parametrize("widths", [(16, 16), (12, 12, 12, 12)])
def test_the_explorer_says_unknown_and_its_remedy_works(widths: tuple[int, ...]) -> None:
    verdict = check(model(widths), engine="explorer").verdict("is quiet")
    assert (verdict.outcome, verdict.cause) == (Outcome.UNKNOWN, Cause.UNSUPPORTED)
    assert f"a message of net has {sum(widths)} bits" in verdict.reason
    assert "--engine bmc" in verdict.reason
    assert "is quiet" in check(model(widths), engine="bmc", properties="is quiet").violated
