"""A function in a declaration that does not take the model alone is refused with its line and a remedy."""

from pathlib import Path

import pytest

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.warnings import warnings_of
from conclave.language.model import Model
from conclave.loading.find_model import find_model
from conclave.semantics.requests.property_selection import select_properties
from tests.editing import edited

HEAD = """from conclave import *
class Sample(Model):
    Node = Range(3)
    y = Map(Node, bool)
    @rule
    def go(self): self.y[0] = True
    """
DECLARATIONS = [
    "x = Map(Node, int, initial=lambda ARGS: 1)",
    "x = Map(Node, Range(lambda ARGS: 3))",
    "x = Network(Node, carries=bool, capacity=lambda ARGS: 1)",
    "x = Network(Node, carries=bool, losses=lambda ARGS: 1)",
    "x = Timer(Node, most=lambda ARGS: 1)",
    "x = Map(Node, Counter(spread=lambda ARGS: 1))",
    "x = Map(Node, Fifo(bool, capacity=lambda ARGS: 1))",
    "x = Party('store', crashes=lambda ARGS: 1)",
    "@rule(c=Weighted({True: lambda ARGS: 0.5, False: ...}))\n    def toss(self, c): self.y[0] = c",
    "@reachable\n    def goal(ARGS): return True",
    "@temporal\n    def ends(ARGS): return True",
    "def check_parameters(ARGS): pass",
]
PER_KEY = "write initial=lambda m: [... for i in m.Node]"


def bound(folder: Path, declaration: str) -> Model:
    file = folder / "sample.py"
    file.write_text(f"{HEAD}{declaration}\n")
    return find_model(str(file))()


@pytest.mark.parametrize("arguments", ["", "self, i"])
@pytest.mark.parametrize("declaration", DECLARATIONS)
def test_wrong_arity(tmp_path: Path, declaration: str, arguments: str) -> None:
    with pytest.raises(ModelMistake, match=r"sample\.py:7:.* is called with the model alone") as refusal:
        select_properties(bound(tmp_path, edited(declaration, "ARGS", arguments)))
    assert refusal.value.remedy


@pytest.mark.parametrize("function", ["m, i: i", "i: i", "i: i + 1", "k: [4, 5, 6][k]"])
def test_initial_value_per_key(tmp_path: Path, function: str) -> None:
    with pytest.raises(ModelMistake) as refusal:
        bound(tmp_path, f"x = Map(Node, int, initial=lambda {function})")
    assert PER_KEY in refusal.value.remedy


def test_function_of_a_key_that_accepts_the_model(tmp_path: Path) -> None:
    with pytest.raises(ModelMistake, match="written for a key") as refusal:
        bound(tmp_path, "x = Map(Node, bool, initial=lambda i: i == 0)")
    assert PER_KEY in refusal.value.remedy


@pytest.mark.parametrize("function", ["s: [i == 0 for i in s.Node]", "s: True"])
def test_function_of_the_model_may_call_it_anything(tmp_path: Path, function: str) -> None:
    assert not warnings_of(bound(tmp_path, f"x = Map(Node, bool, initial=lambda {function})"))
