"""``broadcast`` means the loop that it replaces, in every engine."""

import pytest

from conclave import check
from conclave.errors import ModelMistake
from tests.editing import edited

pytestmark = [pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]

CLAIMS = """
from conclave import *

class Claims(Election):
    has_sent = Map(Election.Node, bool)
    heard = Map(Election.Node, Set(Election.Node))
    net = Network(Election.Node, carries=bool)

    @rule(i=Election.Node)
    def claim(self, i):
        when(not self.has_sent[i])
        self.has_sent[i] = True
        SEND

    @receive(net)
    def on_claim(self, i, sender, message):
        self.heard[i].add(sender)

    def is_leader(self, i):
        return False

    @invariant
    def hears_only_others(self):
        return all(i not in self.heard[i] for i in self.Node)

    @lemma
    def sends_only_to_others(self):
        return all(self.net.count(i, i) == 0 for i in self.Node)
"""
CASES = [
    ("", "j != i"),
    (", to=self.heard[i]", "j in self.heard[i]"),
    (", to=[k for k in self.Node if k > i]", "j > i"),
    (", (k for k in self.Node if k < i)", "j < i"),
    (", to=[0, i, 0]", "j in (0, i)"),
]


def checked(tmp_path, name, statement, **options):
    (tmp_path / name).write_text(edited(CLAIMS, "SEND", statement))
    return check(str(tmp_path / name), properties="hears only others", **options)


@pytest.mark.parametrize(("targets", "test"), CASES)
def test_it_has_the_states_of_a_loop(tmp_path, targets, test):
    options = {"crashes": 1, "partial_sends": True, "engine": "explorer", "options": {"exhaustive": True}}
    loop = f"for j in self.Node:\n            if {test}:\n                self.net.send(i, j, True)"
    found = checked(tmp_path, "short.py", f"self.net.broadcast(i, True{targets})", **options)
    expected = checked(tmp_path, "long.py", loop, **options)
    assert (found.holds, found.figures.states) == (expected.holds, expected.figures.states)
    assert found.figures.transitions == expected.figures.transitions


@pytest.mark.parametrize(
    ("targets", "sign"), [("", "✓"), (", to=[k for k in self.Node if k > i]", "✓"), (", to=[i]", "✗")]
)
def test_for_every_n(tmp_path, targets, sign):
    result = checked(tmp_path, "claims.py", f"self.net.broadcast(i, True{targets})", engine="every-n")
    assert result.verdict("hears only others").sign == sign


def test_a_target_that_is_no_node_is_a_model_error(tmp_path):
    result = checked(tmp_path, "claims.py", "self.net.broadcast(i, True, to=[i + 1])")
    assert "3 is outside" in result.violated["no model error"].reason


def test_the_arguments_of_send_get_a_remedy(tmp_path):
    with pytest.raises(ModelMistake, match=r"broadcast\(source, message\)"):
        checked(tmp_path, "claims.py", "self.net.broadcast(True)")
