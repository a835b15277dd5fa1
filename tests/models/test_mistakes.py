"""Every mistake of ``models/mistakes`` shows, and the right model under the same parameters holds."""

from __future__ import annotations

import inspect
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from conclave.command.common import EXIT_FAILED
from conclave.command.main import main
from conclave.language.model import Model
from conclave.language.parameter_text import parameters_from_keywords
from conclave.loading.find_model import find_model, shipped_mistakes, shipped_models
from conclave.semantics.results.verdict import Outcome
from tests.models.verdicts import run_of
from tests.random_cases import large

PAGE = (Path(__file__).parents[2] / "docs" / "models.md").read_text()

LARGEST = {
    "paxos-vote-is-no-promise",
    "raft-members-changed-at-once",
    "raft-members-joint-too-short",
    "raft-members-removed-disturbs",
    "raft-members-two-at-once",
    "zookeeper-rounds-compared",
}


def right(mistake: Any) -> type[Model]:
    """The shipped model that a mistake was made in."""
    return next(base for base in mistake.__mro__ if base in shipped_models().values())


def test_the_manual_counts_the_mistakes() -> None:
    assert f"names {len(shipped_mistakes())} faulty variants" in PAGE


@pytest.mark.parametrize("name", [large(name) if name in LARGEST else name for name in shipped_mistakes()])
def test_a_mistake_shows(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    mistake: Any = find_model(name)
    assert main(["run", name]) == EXIT_FAILED
    assert re.search(rf"✗ {mistake.shows} +violated(: | in [1-9])", capsys.readouterr().out)


def test_a_forgotten_vote_is_given_again(capsys: pytest.CaptureFixture[str]) -> None:
    """Node 2 forgets its vote in step 5, and a late request gets a second one."""
    diagram = """
                 node 0                        node 1                        node 2
  1              timeout                          │                             │
  2                 │                       early_timeout                       │
  3                 ├── (1) VOTE, term=1 ─────────┼──────────────────────▶ on_request
  4            ★ on_answer ◀──────────────────────┼──────── VOTE_RESP, term=1 ──┤
  5                 ├── APP, term=1 ──────────────┼───────────────────────▶ on_leader
  6                 ┃                             ├── (2) VOTE, term=1 ──▶ on_request
  7                 ┃                        ★ on_answer ◀─ VOTE_RESP, term=1 ──┤
                  leads                         leads                       follows 0
"""
    assert main(["run", "raft-vote-forgotten"]) == EXIT_FAILED
    assert diagram in capsys.readouterr().out


def right_models() -> Iterator[Any]:
    """Mistakes that ask their right model something new. By default, each model is asked once, but for the largest."""
    asked = set()
    models = {one for one in shipped_models().values() if one.__module__.endswith(("raft_members", "zookeeper"))}
    for name, mistake in shipped_mistakes().items():
        model, question = right(mistake), (right(mistake), str(mistake.where), mistake.shows)
        if question not in asked:
            yield pytest.param(mistake, id=name, marks=[pytest.mark.full] if model in models else [])
        asked.add(question)
        models.add(model)


@pytest.mark.parametrize("mistake", list(right_models()))
def test_the_right_model_holds(mistake: Any) -> None:
    model = right(mistake)(**parameters_from_keywords(mistake, mistake.where))
    assert run_of(model, mistake.shows).verdict(mistake.shows).outcome is Outcome.HOLDS


@pytest.mark.parametrize("name", shipped_mistakes())
def test_a_mistake_documents_the_bug_and_its_source(name: str) -> None:
    summary, _, source = (inspect.getdoc(shipped_mistakes()[name]) or "").partition("\n\n")
    assert summary.endswith(".") and "\n" not in summary
    assert source
