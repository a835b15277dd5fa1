"""``broadcast`` means the loop that it replaces, in every engine."""

from itertools import permutations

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
    (", to=None", "j != i"),
    (", to=[i] if self.heard[i] else None", "j == i if self.heard[i] else j != i"),
    (", to=self.heard[i] or None", "j in self.heard[i] if self.heard[i] else j != i"),
    (", to=None if i else range(2)", "j != i if i else j < 2"),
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


def test_targets_that_may_be_none_are_refused_for_every_n(tmp_path):
    with pytest.raises(ModelMistake, match="cannot be translated for every n"):
        checked(tmp_path, "claims.py", "self.net.broadcast(i, True, [i] if self.heard[i] else None)", engine="every-n")


NEWS = """
from conclave import *

class News(Election):
    store = Party("store")
    Clerk = Party("clerk", count=2)
    has_sent = Var(bool)
    chosen = Var(Optional(Set(Election.Node)))
    net = Network(ENDS, carries=None)

    @rule(s=SOURCE)
    def announce(self, s):
        when(not self.has_sent)
        self.has_sent = True
        self.net.broadcast(s, None)

    @receive(net)
    def on_news(self, i, sender, message):
        pass

    def is_leader(self, i):
        return False

    @invariant
    def no_node_has_mail(self):
        return all(self.net.count(self.store, i) == 0 for i in self.Node)
"""


def news(tmp_path, ends, source, *edits):
    text = edited(edited(NEWS, "ENDS", ", ".join(ends)), "SOURCE", source)
    for old, new in edits:
        text = edited(text, old, new)
    (tmp_path / "news.py").write_text(text)
    return str(tmp_path / "news.py")


@pytest.mark.parametrize(
    ("ends", "source", "states"),
    [
        *((ends, "store", 1 + 2**3) for ends in permutations(["Election.Node", "store"])),
        (("Clerk", "store", "Election.Node"), "store", 1 + 2**3),
        (("store", "Election.Node", "Clerk"), "Clerk", 2 * 2**3),
        *((ends, "store", 1 + 2**2) for ends in permutations(["Clerk", "store"])),
        *((ends, "Clerk", 2 + 2) for ends in permutations(["Clerk", "store"])),
    ],
)
def test_the_order_of_the_ends_does_not_matter(tmp_path, ends, source, states):
    """Besides the first state, there is one for each set of the messages that are still in transit."""
    model = news(tmp_path, ends, source, ("    @invariant\n", ""))
    result = check(model, n=3, properties="no model error", engine="explorer", options={"exhaustive": True})
    assert result.holds and result.figures.states == states


@pytest.mark.parametrize("ends", [*permutations(["Election.Node", "store"])])
def test_a_node_has_no_link_to_the_others_in_any_order(tmp_path, ends):
    result = check(news(tmp_path, ends, "Election.Node"), n=2, properties="no node has mail")
    assert "there is no such link" in result.violated["no model error"].reason


@pytest.mark.parametrize("engine", ["explorer", "every-n"])
@pytest.mark.parametrize(("targets", "sign"), [("", "✗"), (", to=self.Clerk", "✓")])
def test_a_store_that_is_the_first_end_reaches_the_nodes(tmp_path, engine, targets, sign):
    model = news(tmp_path, ["store", "Clerk", "Election.Node"], "store", ("(s, None)", f"(s, None{targets})"))
    assert check(model, properties="no node has mail", engine=engine).verdict("no node has mail").sign == sign


@pytest.mark.parametrize(("initial", "sign"), [("None", "✗"), ("set()", "✓")])
def test_an_optional_set_names_the_targets(tmp_path, initial, sign):
    edits = ("(s, None)", "(s, None, to=self.chosen)"), ("Node)))", f"Node)), initial={initial})")
    result = check(news(tmp_path, ["store", "Election.Node"], "store", *edits), properties="no node has mail")
    assert result.verdict("no node has mail").sign == sign
