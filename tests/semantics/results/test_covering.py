"""Whether an answer with limits covers the question, and that reports keep the limits."""

from __future__ import annotations

import json
import re
from itertools import combinations

import pytest

from conclave import UNLIMITED, check, invariant
from conclave.command.main import main
from conclave.models.bully import Bully
from conclave.semantics.results.contradictions import contradictions
from conclave.semantics.results.covering import covers, withdraw_uncovered
from conclave.semantics.results.limits import WITHOUT_MODEL_ERRORS, Limit, LimitKind
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import Outcome, Verdict

pytestmark = pytest.mark.soundness

BOUND = Limit(LimitKind.WITHIN, "term < 2")
OF_ENGINE = Limit(LimitKind.SPREAD, "counters are at most 3 apart", is_of_engine=True)
OPEN_SIZE = Limit(LimitKind.OPEN_SIZE, "runs with at most 2 files")


def verdict(*limits, name="uniqueness", outcome=Outcome.HOLDS):
    return Verdict(name, outcome, "", "induction", extent=Extent(Method.SYMBOLIC, limits=limits))


@pytest.mark.parametrize(
    ("known", "harmless"),
    [
        ([], {BOUND, WITHOUT_MODEL_ERRORS}),
        ([verdict(name="no model error")], {BOUND, WITHOUT_MODEL_ERRORS, OPEN_SIZE}),
        ([verdict(OF_ENGINE, name="no model error")], {BOUND, WITHOUT_MODEL_ERRORS}),
        ([verdict(name="no model error", outcome=Outcome.MODEL_ERROR)], {BOUND}),
    ],
)
def test_a_proof_covers_the_question_if_each_limit_is_harmless(known, harmless):
    for count in range(5):
        for limits in combinations([BOUND, OF_ENGINE, OPEN_SIZE, WITHOUT_MODEL_ERRORS], count):
            assert covers(verdict(*limits), known) == harmless.issuperset(limits), limits


def test_a_limit_of_the_engine_gives_unknown_and_contradicts_no_run():
    (withdrawn,) = withdraw_uncovered([verdict(OF_ENGINE)])
    assert withdrawn.outcome is Outcome.UNKNOWN and OF_ENGINE.text in withdrawn.reason

    refuted = check("bully", n=2, crashes=1, restarts=1, properties="uniqueness")
    assert not list(contradictions(refuted, [verdict(OF_ENGINE)]))
    assert list(contradictions(refuted, [verdict(BOUND)]))


class Pile(Bully):
    @invariant
    def short_link(self) -> bool:
        return self.net.count(1, 0) <= 3


@pytest.mark.middle
def test_unlimited_faults_hide_nothing_that_three_show():
    assert check(Pile, n=2, crashes=3, restarts=3, properties="short link").violated
    found = check(Pile, n=2, crashes=UNLIMITED, restarts=UNLIMITED, properties="short link").verdict("short link")
    assert found.outcome is Outcome.VIOLATED or "net.count" in found.horizon


@pytest.mark.parametrize("model", ["bully", "ring", "lamport"])
@pytest.mark.middle
def test_a_bound_on_messages_is_named(model, capsys):
    main(["run", model, "n=2", "crashes=unlimited", "restarts=unlimited", "--property", "no model error", "--json"])
    limits = json.loads(capsys.readouterr().out)["properties"]["no model error"]["extent"]["limits"]
    assert any(limit["kind"] == "within" and "room()" in limit["text"] for limit in limits)


@pytest.mark.middle
def test_each_report_of_a_suite_names_the_horizon(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    parameters = '{ n = 2, crashes = "unlimited", restarts = "unlimited" }'
    (tmp_path / "suite.toml").write_text(f'model = "bully"\n[[configuration]]\nparameters = {parameters}\n')
    main(["check", "suite.toml", "--junit", "a.xml", "--summary", "a.md", "--report", "a.html"])

    assert re.search(r"◐ \d+ hold while ", capsys.readouterr().out)
    for name in ("a.xml", "a.md", "a.html"):
        assert "holds while " in (tmp_path / name).read_text(), name
