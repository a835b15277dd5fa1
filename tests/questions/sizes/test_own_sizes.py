"""A small ``int`` that cannot be wide gets a size of its own, and leaves the term its proof."""

import pytest

from conclave import check
from conclave.language.data.lifted_bounds import chosen_bounds
from conclave.language.data.sizes import resized
from conclave.questions.sizes.growing_numbers import growing_numbers, numbers_in_the_way
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from conclave.workers.log import recording
from tests.questions.sizes.model_files import model_of
from tests.random_cases import middle

pytestmark = pytest.mark.soundness

BACKOFF = """
from dataclasses import dataclass
from conclave import *

@dataclass(frozen=True)
class Note:
    term: int
    a: int = 0
    b: int = 0
    c: int = 0
    d: int = 0
    e: int = 0
    f: int = 0

class Backoff(Model):
    term = Var(int)
    tries = Var(int)
    wait = Var(int)
    {more}

    @rule()
    def retry(self):
        {advance}
        {count}
        {use}

    @invariant
    def is_patient(self):
        return {claim}
"""


def backoff(folder, **blanks):
    usual = {
        "more": "",
        "advance": "self.term += 1",
        "count": "self.tries += self.tries < 5",
        "use": "self.wait = 2**self.tries",
        "claim": "self.wait <= 32",
    }
    return model_of(BACKOFF.format(**usual | blanks), folder)


def verdict_of(model):
    return check(type(model), threads=1).verdict("is patient")


@pytest.mark.parametrize(
    "blanks",
    [
        {},
        middle({"use": "self.wait = 1 << self.tries"}),
        middle({"use": "self.wait = sum(k for k in range(self.tries))"}),
        middle({"use": "self.wait = int(self.tries / (self.wait + 1))"}),
        middle({"advance": "self.term += self.tries + 1", "use": "pass"}),
        middle({"advance": "self.term += 2**self.tries"}),
        middle({"advance": "within(self.term < 9); self.term += 1"}),
        middle({"more": "last = Fifo(Note, capacity=1)", "use": "self.last = [Note(self.term, a=self.tries)]"}),
        middle({"more": "pair = Var(tuple[int, int])", "use": "self.pair = self.term, 2**self.tries"}),
    ],
)
def test_the_term_keeps_its_proof(blanks, tmp_path):
    verdict = verdict_of(backoff(tmp_path, **blanks))
    assert verdict.is_proof and not verdict.bounded_by


def test_a_violation_beyond_the_first_own_size_is_found(tmp_path):
    verdict = verdict_of(backoff(tmp_path, count="self.tries += self.tries < 6"))
    assert verdict.outcome is Outcome.VIOLATED
    assert verdict.trace.depth == 6


def test_a_number_with_its_own_size_is_not_saturated(tmp_path):
    model = backoff(tmp_path, count="self.tries += 1", use="pass", claim="True")
    assert growing_numbers(Request(model)).names == ["term", "tries"]
    assert growing_numbers(Request(resized(model, {"int tries": 8}))).names == ["term"]


@pytest.mark.middle
def test_an_exponent_that_grows_forever_gets_a_bound(tmp_path):
    model = backoff(tmp_path, count="self.tries += 1", use="self.wait = 2**self.tries % 3")
    verdict = verdict_of(model)
    assert verdict.outcome is Outcome.HOLDS and verdict.bounded_by


@pytest.mark.middle
def test_a_long_finite_count_does_not_widen_the_exponent(tmp_path):
    model = backoff(tmp_path, advance="self.term = (self.term + 1) % 200")
    result = check(type(model), threads=1)
    assert result.verdict("is patient").is_proof and not chosen_bounds(result.model)
    assert "tries as Range(0, 64)" not in result.sizes


@pytest.mark.parametrize(
    ("blanks", "culprits"),
    [
        ({"count": "self.wait = self.tries % 2", "use": "self.tries = self.term"}, ["tries"]),
        middle({"count": "self.tries += 1", "use": "self.wait = self.tries % 2"}, ["tries"]),
        middle({"use": "self.wait = 2**self.tries + self.term % 2"}, ["term"]),
    ],
)
def test_the_number_in_the_way_is_named(blanks, culprits, tmp_path):
    assert numbers_in_the_way(Request(backoff(tmp_path, **blanks)), {"term"}) == culprits


def test_the_first_runs_make_room_for_negative_numbers(tmp_path):
    model = backoff(tmp_path, more="n = Param(4)", advance="self.term = 3 - self.n", count="pass", use="pass")
    with recording() as entries:
        assert verdict_of(model).is_proof
    assert not [entry.answer for entry in entries if "outgrew" in entry.answer]
