"""A model whose text would be checked as something else is refused, and one that only looks like it is not."""

import textwrap

import pytest

from conclave import assert_holds, check, check_faults
from conclave.command.main import main
from conclave.errors import ModelMistake

MODEL = """\
import random
from conclave import *
{module}

class _Base(Election):
    claims = ("uniqueness",)
    leader = Map(Election.Node, Optional(Election.Node))
    votes = Map(Election.Node, Set(Election.Node))
    term = Map(Election.Node, Optional(Range(2)))

    def is_quorum(self, count):
        return 2 * count > self.n

    def is_leader(self, i):
        return self.leader[i] == i


class First(_Base):
    @rule(i=Election.Node)
    def take(self, i):
        when({guard})
        self.leader[i] = i

{member}
{after}
"""
pytestmark = pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")


def written(folder, guard="i == 0", member="", after="", module=""):
    file = folder / "first.py"
    file.write_text(MODEL.format(guard=guard, member=textwrap.indent(member, "    "), after=after, module=module))
    return str(file)


@pytest.mark.parametrize(
    ("parts", "words"),
    [
        ({"member": "def leaderof(self, i): return i"}, "rename it to leader_of"),
        ({"member": "def termOf(self, i): return 0", "guard": "self.termOf(i) == i"}, "rename it to term_of"),
        ({"member": "def is_rigthful(self, i): return False  # not is_rigthful"}, "rename it to is_rightful"),
        ({"member": "def is_qourum(self, count): return True"}, "rename it to is_quorum"),
        ({"after": "@invariant\ndef never(self): return False  # never"}, "not indented"),
        ({"after": "@invariant\ndef never(m): return False"}, "not indented"),
        ({"after": "def leader_of(self, i): return i"}, "not indented"),
        ({"guard": "not self.leader[1 - i] and i == 0"}, "false for 0"),
        ({"guard": "len(self.votes) > self.n or i == 0"}, "whole Map"),
        ({"guard": "i == 0 and self.is_quorum(len(self.votes))"}, "whole Map"),
        ({"guard": "i not in self.votes or i == 0"}, "whole Map"),
        ({"guard": "i == CHOSEN", "module": "CHOSEN = random.randrange(2)"}, "only one value"),
        ({"guard": "i == self.chosen", "member": "chosen = Param(random.randrange(2))"}, "only one value"),
        ({"member": "x = Var(bool, initial=random.random() < 0.5)"}, "only one value"),
    ],
)
def test_a_slip_that_changes_the_question_is_refused(tmp_path, parts, words):
    with pytest.raises(ModelMistake, match=words) as caught:
        check(written(tmp_path, **parts), n=2)
    assert caught.value.position is not None


@pytest.mark.parametrize(
    "parts",
    [
        {"member": "def describe(self, i): return self.leader[i]"},
        {"member": "def can_heal(self): return True"},
        {"member": "def is_quorum2(self, count): return True"},
        {"member": "def terms_of(self, i): return 0", "guard": "self.terms_of(i) == i"},
        {"member": "if True:\n    @invariant\n    def fine(self): return True"},
        {"after": "def describe(self, i): return self.leader[i]"},
        {"after": "@invariant\ndef fine(self): return True\nShared = [fine]"},
        {"guard": "i == 0 and self.n is not None and self.n > 0"},
        {"guard": "i == 0 and not self.term[i]"},
        {"guard": "i == 0 and len(self.votes[i]) < len(self.votes)"},
        {"guard": "i == 0 and self.leader[i] not in self.votes"},
        {"guard": "i == CHOSEN", "module": "CHOSEN = 0\nPORT = random.randrange(2)"},
    ],
)
def test_a_harmless_model_is_accepted(tmp_path, parts):
    assert check(written(tmp_path, **parts), n=2).holds


@pytest.mark.parametrize("parts", [{"guard": "False"}, {"guard": "True", "member": "def term_of(self, i): return i"}])
def test_a_vacuous_uniqueness_fails(tmp_path, capsys, parts):
    file = written(tmp_path, **parts)
    assert main(["run", file, "n=2"]) == 1
    assert "nothing puts uniqueness to the test" in capsys.readouterr().out
    assert main(["run", file, "n=2..3"]) == 1
    assert not check(file, n=2).holds
    with pytest.raises(AssertionError, match="vacuously"):
        assert_holds(file, n=2)
    table = check_faults(file, n=2)
    assert not table.holds and not table.survived


def test_the_property_of_a_known_mistake_counts_as_claimed(tmp_path):
    assert main(["run", written(tmp_path, member='shows = "termination"'), "n=2..3", "crashes=1"]) == 1


def test_all_properties_are_checked_if_the_known_mistake_does_not_show(tmp_path, capsys):
    file = written(tmp_path, member='shows = "uniqueness"\nclaims = ("uniqueness", "termination")')
    assert main(["run", file, "n=2", "crashes=1"]) == 1
    assert "termination  violated" in capsys.readouterr().out
    assert main(["run", file, "n=2..3", "crashes=1"]) == 1
    assert "termination" in check_faults(file, n=2).row("crash").violated
