"""A predicate whose truth does not depend on its conditions is refused, wherever it stands."""

import pytest

from conclave import check
from conclave.errors import ModelMistake
from tests.random_cases import large, share

MODEL = """\
from conclave import *

def forgetful(m):
    m.is_fine()

class Flags(Election):
    claims = ("uniqueness",)
    up = Map(Election.Node, Bool)

    @rule(i=Election.Node)
    def lift(self, i):
        self.up[i] = True

    def is_leader(self, i):
        return False

    def leader_of(self, i):
        return None

    def is_fine(self):
        return not self.up[0]

    def helper(self):
        {body}

class Asking(Flags):
    {use}
del Flags
"""

USES = {
    "invariant": "@invariant\n    def p(self):\n        BODY",
    "reachable": "@reachable\n    def p(self):\n        BODY",
    "lemma": "@lemma\n    def p(self):\n        BODY",
    "step property": "@step_property\n    def p(self, after):\n        BODY",
    "is_leader": "def is_leader(self, i):\n        BODY",
    "atom": "@temporal\n    def p(self):\n        return always(self.helper)",
    "negated": "@invariant\n    def p(self):\n        return not self.helper()",
    "inside all": "@invariant\n    def p(self):\n        return all(self.helper() for i in self.Node)",
    "bool": "@invariant\n    def p(self):\n        return bool(self.helper())",
    "when": "@rule\n    def go(self):\n        when(self.helper())",
    "within": "@rule\n    def go(self):\n        within(self.helper())",
    "local": "@rule\n    def go(self):\n        ok = self.helper()\n        when(ok)",
}
WRONG = [
    "return (not self.up[j] for j in self.Node)",
    "return map(lambda j: not self.up[j], self.Node)",
    "return [not self.up[j] for j in self.Node]",
    "return [not self.up[j] for j in self.Node if self.up[0]]",
    "return {not self.up[j] for j in self.Node}",
    "return [[self.up[j] == self.up[k] for j in self.Node] for k in self.Node]",
    "return tuple(not self.up[j] for j in self.Node)",
    "return not self.up[0],",
    "return not self.up[0], 'node 0 is down'",
    "return self.up[0] and [self.up[1]]",
    "return self.up",
    "return self.is_fine",
    "return forgetful(self)",
    "if self.up[0]:\n            return\n        any(self.up[j] for j in self.Node)",
    "all(not self.up[j] for j in self.Node)",
]
RIGHT = [
    "return [j for j in self.Node if self.up[j]]",
    "return {j for j in self.Node if self.up[j]}",
    "return [True for j in self.Node if self.up[j]]",
    "return [self.up[j] for j in self.Node if self.up[j]]",
    "return [(j, self.up[0]) for j in self.Node if self.up[j]]",
    "if self.up[0] or self.up[1]:\n            return True",
]


def checked(tmp_path, use, body, engine="explorer"):
    file = tmp_path / f"flags_{len(list(tmp_path.iterdir()))}.py"
    helper = body if "helper" in USES[use] else "return True"
    file.write_text(MODEL.format(body=helper, use=USES[use].replace("BODY", body)))
    return check(file, n=2, engine=engine, properties="p" if use == "lemma" else ())


@pytest.mark.parametrize("use", USES)
def test_a_result_that_ignores_its_conditions_is_refused_in_the_authors_file(tmp_path, use):
    for body in share(WRONG, [*USES].index(use)):
        with pytest.raises(ModelMistake, match=r"truth value|always returns None") as caught:
            checked(tmp_path, use, body)
        assert caught.value.position.file.startswith(str(tmp_path)), body
        assert "bool(" not in caught.value.remedy, body


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("engine", ["auto", "bmc", "bdd", "simulate", large("every-n")])
def test_no_engine_says_holds(tmp_path, engine):
    for use, body in zip(
        ("invariant", "is_leader", "when", "lemma"), (WRONG[0], WRONG[2], WRONG[7], WRONG[-1]), strict=True
    ):
        with pytest.raises(ModelMistake, match=r"truth value|always returns None"):
            checked(tmp_path, use, body, engine)


@pytest.mark.filterwarnings("ignore:no node leads")
@pytest.mark.parametrize("body", RIGHT)
def test_a_collection_may_be_tested_for_emptiness(tmp_path, body):
    assert len(checked(tmp_path, "is_leader", body).violated["uniqueness"].trace) == 1
    assert len(checked(tmp_path, "negated", body).violated["p"].trace) == 1
    assert checked(tmp_path, "reachable", body).verdict("p").outcome.value == "holds"


@pytest.mark.parametrize("order", ["FIFO", "ANY"])
def test_a_link_of_truth_values_may_be_tested_for_emptiness(tmp_path, order):
    (tmp_path / "link.py").write_text(f"""\
from conclave import *
class Link(Model):
    net = Network(Range(2), carries=Bool, order={order}, capacity=2)
    @rule(bit=Bool)
    def send(self, bit):
        when(not self.net.between(0, 1))
        work = [bit, not bit]
        while work:
            self.net.send(0, 1, work.pop())
    @receive(net)
    def take(self, i, sender, bit):
        pass
    @reachable
    def busy(self):
        return self.net.between(0, 1)
""")
    assert check(tmp_path / "link.py").verdict("busy").outcome.value == "holds"
