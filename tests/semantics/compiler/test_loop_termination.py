"""A loop that empties a collection is unrolled as far as it can go, and no loop ends earlier than in Python."""

import pytest

from conclave.semantics.compiler import execute
from conclave.semantics.compiler.compile import compile_model
from tests.semantics.frontend.beside_python import compare, load

pytestmark = pytest.mark.soundness

EMPTYING = [
    "while self.s:\n    k = min(self.s)\n    self.s.remove(k)\n    self.out = 2 * self.out + k",
    "while len(self.log) > 0:\n    self.out = 2 * self.out + self.log.pop(0)",
    "while self.log and self.log[-1] in self.s:\n    self.out += 1 + self.log.pop()",
    "while self.s - self.t:\n    self.t.add(max(self.s - self.t))\n    self.out += 1",
]
REFILLING = [
    "while self.log:\n    if k := self.log.pop(0):\n        self.log.append(k - 1)\n    self.out += 1",
    "while self.s:\n    k = max(self.s)\n    self.s.remove(k)\n    self.out += 1\n    if k:\n        self.s.add(k - 1)",
    "while self.log:\n    self.out += 1\n    if self.out % 3 == 0:\n        self.log.pop()",
]


@pytest.mark.parametrize("body", EMPTYING + REFILLING)
def test_it_does_what_python_does(body):
    assert compare(body, states=30).steps > 15


@pytest.mark.parametrize("body", EMPTYING)
def test_it_is_not_unrolled_beyond_the_size_of_the_collection(body, monkeypatch):
    turns, turn = [], execute.Executor._iterate
    monkeypatch.setattr(execute.Executor, "_iterate", lambda *given: turns.append(turn(*given)))
    compile_model(load(body)["M"](), [])
    assert 3 <= len(turns) <= 2 * 4  # a step is compiled up to twice
