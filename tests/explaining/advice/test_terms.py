"""``term_of`` is proposed for a fencing token, and never for the end of a lease."""

import pytest

from conclave import check
from conclave.explaining.advice.terms import declare_term
from tests.language.snippets import load_class

STAMPS = """
from conclave import *

class Stamps(Election):
    now = Var(Range(9))
    expires = Var(Range(20))
    {end} = Map(Election.Node, Range(20))
    epoch = Map(Election.Node, Range(20))

    @rule
    def second(self):
        when(self.now < 8)
        self.now += 1

    @rule(i=Election.Node)
    def take(self, i):
        when(self.expires <= self.now + i and self.{end}[i] == 0)
        self.expires = self.{end}[i] = self.now + i + {lease}
        self.epoch[i] = {epoch}

    def is_leader(self, i):
        return {leads}
"""


def proposals(end, lease, leads="self.now + i < self.{}[i]", epoch="0"):
    cls = load_class(STAMPS.format(end=end, lease=lease, leads=leads.format(end), epoch=epoch))
    run = check(cls, n=2, properties="uniqueness", engine="explorer")
    assert "uniqueness" in run.violated
    verdict = run.violated["uniqueness"]
    return [suggestion.label for suggestion in declare_term(run, verdict, verdict.trace)]


@pytest.mark.parametrize("case", [("until", 3), ("until", 1), ("term_ends", 3), ("token", 3, "self.{}[i] > 0")])
def test_the_end_of_a_lease_is_no_term(case):
    assert not proposals(*case)


VERSIONS = """
from conclave import *

class TwoLocks(Election):
    version = Map(Election.Node, Range(3))
    upgraded = Map(Election.Node, bool)
    holder = Map(Range(3), Optional(Election.Node))

    @rule(i=Election.Node)
    def take(self, i):
        when(self.holder[self.version[i]] is None)
        self.holder[self.version[i]] = i

    @{decorator}
    def upgrade(self, i):
        when(self.version[i] == 0 and not self.is_leader(i))
        self.version[i] = 1
        self.upgraded[i] = {is_noted}

    def is_leader(self, i):
        return self.holder[self.version[i]] == i
"""


@pytest.mark.parametrize(
    ("decorator", "is_noted"),
    [("fault(i=Election.Node)", True), ("rule(i=Election.Node, fair=None)", True), ("rule(i=Election.Node)", False)],
)
def test_the_version_of_the_software_is_no_term(decorator, is_noted):
    cls = load_class(VERSIONS.format(decorator=decorator, is_noted=is_noted))
    run = check(cls, n=2, properties="uniqueness", engine="explorer")
    verdict = run.violated["uniqueness"]
    assert not list(declare_term(run, verdict, verdict.trace))


def test_a_term_beside_a_lease_is_proposed():
    (proposal,) = proposals("term_ends", 3, epoch="max(self.epoch.values()) + 1")
    assert "return self.epoch[i]" in proposal
