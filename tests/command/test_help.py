"""The documentation in the terminal."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

import conclave
from conclave.checking.engine import engines
from conclave.command.common import EXIT_OK, EXIT_USAGE
from conclave.command.help import find_topic, pages
from conclave.command.main import main


def test_all_pages_are_listed(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["help"]) == EXIT_OK
    out = capsys.readouterr().out
    assert {"algorithms", "language", "verdicts", "glossary"} <= {line.partition(" ")[0] for line in out.splitlines()}


@pytest.mark.parametrize(
    ("topic", "heading"),
    [
        ("verdicts", "# How to read a verdict"),
        ("time", "## Time"),
        ("diagrams", "# Proofs with decision diagrams"),
        ("play", "## Elections to play with"),
        ("ci", "## Continuous integration"),
        ("messages", "## How many messages"),
        ("partial order", "# Partial-order reduction"),
        ("majority", "### Majorities"),
        ("exit status", "## Exit status"),
        ("Permutations", "## Initial values"),  # in no heading
        ("run", "usage: conclave run"),
        ("code", "# Check a program"),  # the names of released pages and sections
        ("code", "# Actors"),
        ("real-systems", "## Unbounded counters"),
        ("reductions", "# Partial-order reduction"),
        ("time and threads", "## Time and threads"),
        ("redis", "## Redis"),
        ("what is not accepted", "## What is not accepted"),
    ],
)
def test_a_topic(topic: str, heading: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["help", *topic.split()]) == EXIT_OK
    assert heading in capsys.readouterr().out


def test_a_section_ends_where_the_next_begins() -> None:
    (section,) = find_topic("exit status")
    assert section.text.startswith("## Exit status") and section.text.count("\n## ") == 0
    assert len(pages()) > 15


def test_each_page_that_the_source_names_exists() -> None:
    package = Path(conclave.__file__).parent
    source = "".join(file.read_text() for file in package.rglob("*.py"))
    topics = set(re.findall(r"conclave help ([a-z][a-z -]*)[)\"]", source)) - {"lists the pages"}
    names = set(re.findall(r"\bdocs/([\w-]+)\.md", source))
    assert topics and names
    assert all(map(find_topic, topics))
    assert names <= {page.topic for page in pages()}


def test_an_unknown_topic(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["help", "glosary"]) == EXIT_USAGE
    assert "did you mean glossary?" in capsys.readouterr().err


@pytest.mark.parametrize("engine", engines())
def test_an_engine_has_a_page_and_a_line(
    engine: str, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    (page,) = find_topic(engine)
    assert page in pages() and (f"`{engine}`" in page.text or f"--engine {engine}" in page.text)
    monkeypatch.setenv("COLUMNS", "80")
    main(["help", "run"])
    assert f"  {engine:<9}  {engines()[engine].summary}" in capsys.readouterr().out.splitlines()


def test_an_unknown_topic_without_a_suggestion(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["help", "zzzzzz"]) == EXIT_USAGE
    assert "no topic zzzzzz; conclave help lists" in capsys.readouterr().err
