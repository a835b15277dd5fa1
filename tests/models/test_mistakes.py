"""Every mistake of ``models/mistakes`` shows, and the right model under the same parameters holds."""

from __future__ import annotations

import inspect
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from conclave.checking.loading.find_model import find_model, shipped_mistakes, shipped_models
from conclave.command.common import EXIT_FAILED
from conclave.command.main import main
from conclave.language.model import Model
from conclave.language.parameter_text import parameters_from_keywords
from conclave.semantics.results.verdict import Outcome
from tests.models.verdicts import run_of
from tests.random_cases import large

PAGE = (Path(__file__).parents[2] / "docs" / "models.md").read_text().partition("## Mistakes that")[2]
IN_DIAGRAMS = re.findall(r"^\$ conclave run ([\w-]+)$", PAGE, re.M)
"""Mistakes whose counterexamples tests/test_docs.py compares with the page."""
IN_TABLES = re.findall(r"^\| `conclave run (.+?)` \|", PAGE, re.M)
"""The arguments of each command in a table: a mistake, or a right model with parameters."""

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


def test_the_manual_has_shipped_mistakes_once() -> None:
    named = [arguments for arguments in (*IN_DIAGRAMS, *IN_TABLES) if "=" not in arguments]
    assert named and sorted(named) == sorted(set(shipped_mistakes()).intersection(named))
    assert f"ships {len(shipped_mistakes())} faulty variants" in PAGE


@pytest.mark.parametrize(
    "name", [large(name) if name in IN_DIAGRAMS or name in LARGEST else name for name in shipped_mistakes()]
)
def test_a_mistake_shows(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    mistake: Any = find_model(name)
    assert main(["run", name]) == EXIT_FAILED
    assert re.search(rf"✗ {mistake.shows} +violated in [1-9]", capsys.readouterr().out)


@pytest.mark.parametrize("arguments", [arguments for arguments in IN_TABLES if "=" in arguments])
def test_a_right_model_has_two_leaders_where_the_manual_says(
    arguments: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["run", *arguments.split()]) == EXIT_FAILED
    assert re.search("✗ (uniqueness|one primary) +violated", capsys.readouterr().out)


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
