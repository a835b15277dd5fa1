"""A method that nothing calls, or a field with a name of the environment, changes no verdict."""

import pytest

from conclave import check
from conclave.language.classes.referenced_names import names_in_user_code
from tests.language.own_names import define

SOURCE = """
from conclave import *

class Told(Election):
    leader = Map(Election.Node, Optional(Election.Node), initial={initial})
    News = Record({field}=bool)
    net = Network(Election.Node, carries=News)

    @rule(i=Election.Node)
    def tell(self, i):
        when(i == 0 and self.leader[i] is None)
        self.leader[i] = 0
        for j in (1, 2):
            self.net.send(i, j, self.News({field}=True))

    @receive(net)
    def hear(self, i, sender, news):
        if news.{field}:
            self.leader[i] = sender

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]

    def helper(self, i=0):
        return {mention}

    {member}
"""


def told(initial=0, field="won", mention="0", member=""):
    return define(SOURCE.format(initial=initial, field=field, mention=mention, member=member))["Told"]


def outcomes(model, **faults):
    return {verdict.property: verdict.outcome for verdict in check(model, engine="explorer", **faults).verdicts}


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("name", ["suspects", "reaches", "broken"])
def test_recovery_keeps_its_meaning(name):
    plain = outcomes(told(), cut_links=2)
    assert outcomes(told(mention=f"self.{name}"), cut_links=2) == plain
    assert outcomes(told(field=name), cut_links=2) == plain


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(
    "spelling",
    [
        {"mention": "self.losses"},
        {"field": "losses"},
        {"member": "def is_rightful(self, i): return self.losses >= 0"},
        {"member": "def check_parameters(self): assert self.losses < 5"},
    ],
)
def test_messages_are_still_lost(spelling):
    assert outcomes(told(None, **spelling), losses=1) == outcomes(told(None), losses=1)


@pytest.mark.parametrize(
    "member",
    [
        "def wake(self, i): self.helper()",
        "def wake(self, i): getattr(self, 'hel' + 'per')()",
        "wake = helper",
        "Size = Range(lambda m: m.helper())",
        "@timeout(i=Election.Node, after=helper)\n    def wait(self, i): pass",
        "@temporal\n    def claim(self): return always(self.helper)",
    ],
)
def test_a_method_is_used_in_many_ways(member):
    assert "losses" in names_in_user_code(told(mention="self.losses", member=member))
