"""The note on ``can_elect`` appears if, and only if, nothing but a lost majority violates a property."""

import re
from random import Random

import pytest

from conclave import check
from conclave.checking.advice import advise
from tests.random_cases import cases
from tests.random_models import RandomModel

pytestmark = pytest.mark.usefixtures("trials")

SOURCE = """
from conclave import *

class M(Election):
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def win(self, i):
        when(not any(self.leads[j] and self.is_alive(j) for j in self.Node))
        when({quorum})
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]

    {declaration}
"""

LIVE = "sum(self.is_alive(j) for j in self.Node)"
MAJORITY = f"2 * {LIVE} > self.n"


def check_election(quorum: str, n: int, declaration: str = ""):
    model = RandomModel(SOURCE.format(quorum=quorum, declaration=declaration), ()).model_class
    return check(model, n=n, crashes=n - 1, properties="termination", engine="explorer")


@pytest.mark.parametrize("seed", range(cases(8)))
def test_the_suggested_declaration_cures_the_property(seed: int) -> None:
    random = Random(seed)
    n = random.choice([2, 3, 4])
    quorum = random.choice([MAJORITY, f"{LIVE} >= self.n // 2 + 1"])

    (note,) = [note for note in check_election(quorum, n).notes if "can_elect" in note]
    assert note.endswith("Tried: with that, termination holds")

    assert check_election(quorum, n, re.search("def [^;]*", note)[0]).holds


def test_no_note_if_a_run_with_a_majority_violates_the_property_too() -> None:
    run = check_election(f"{LIVE} == self.n", 3)
    assert run.violated
    assert not any("can_elect" in note for note in run.notes)


def test_without_the_second_search_the_note_is_about_the_counterexample(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(advise, "SECONDS", 0)
    notes = check_election(MAJORITY, 2).notes
    assert any("can_elect" in note and "gave no verdict" in note and "holds" not in note for note in notes)


def test_no_note_if_a_minority_can_elect_and_a_late_crash_blocks_it() -> None:
    blocked = f"{MAJORITY} or not any(self.leads.values())"
    model = RandomModel(SOURCE.format(quorum=blocked, declaration=""), ()).model_class
    run = check(model, n=2, crashes=1, properties="recovery", engine="explorer")
    assert run.violated and not any("can_elect" in note for note in run.notes)
