"""An error names a line of the author's, and only the classes that the author has named."""

import re

import pytest

from conclave import Coordination, Election, check
from conclave.base.errors import ModelMistake
from conclave.semantics.results.verdict import Outcome
from tests.language.own_names import ROLES, define, derive

VOTERS = """from conclave import *
class Voters(Election):
    Peer = Range(Election.n + 2)
    net = Network(Peer, carries=None)
    done = Var(bool)
    def is_leader(self, i):
        return i == 0
"""


def model_error(body):
    result = check(define(VOTERS + body)["Voters"], n=2)
    return next(verdict for verdict in result.verdicts if verdict.outcome is Outcome.MODEL_ERROR)


@pytest.mark.parametrize(
    ("decorator", "statement", "line"),
    [
        ("@timeout(i=Peer, after=100)", "self.done = True", 8),
        ("@timeout(i=Peer)", "self.done = True", 8),
        ("@rule(i=Peer)", "self.done = True", 8),
        ("@rule(i=Election.Node)", "self.net.send(i, 2, None)", 10),
    ],
)
def test_a_process_that_is_no_node_is_named_at_its_rule(decorator, statement, line):
    receiver = "    @receive(net)\n    def on_ping(self, i, sender, message): pass\n"
    error = model_error(f"    {decorator}\n    def ping(self, i):\n        {statement}\n{receiver}")
    assert re.match(r"[23] is not a node, since n=2; .* let n count it", error.reason)
    assert "conclave" not in error.position.file.rpartition("checker")[2] and error.position.line == line


@pytest.mark.parametrize("base", [Election, Coordination])
def test_a_clash_names_the_base_class_of_the_model(base):
    with pytest.raises(ModelMistake, match=f"{base.__name__} already has a rule `partition`"):
        derive(base, ROLES["variable"], "partition")

    internal = "|".join(cls.__name__ for cls in base.__mro__[1:-1] if cls.__name__ != "Model")
    for name in sorted(name for cls in base.__mro__[:-1] for name in vars(cls) if name[0] != "_"):
        for role in ("variable", "rule", "helper"):
            try:
                derive(base, ROLES[role], name)(n=2)
            except ModelMistake as mistake:
                assert not re.search(rf"\b({internal})\b(?!\.Node)", mistake.problem), (name, role)


def test_a_constant_that_hides_a_rule_is_found_in_the_authors_file():
    with pytest.raises(ModelMistake, match="Election already has a rule `crash`") as refusal:
        define(VOTERS + "    crash = 3\n")
    assert not refusal.value.position.file.endswith("crashes.py")
