"""``conclave help MODEL``. What it must say is read from the suites' TOML and the models' files, by other means."""

from __future__ import annotations

import re
import tomllib
from pathlib import Path
from typing import Any

import pytest

from conclave.command.common import EXIT_OK
from conclave.command.main import main
from conclave.command.manual.gallery import model_sections, model_text
from conclave.command.manual.gallery_suites import recommended_question_of
from conclave.command.manual.gallery_verdicts import recorded_verdicts
from conclave.language.parameter_text import instantiate, parse_parameters
from conclave.loading.find_model import find_model, shipped_mistakes, shipped_models
from conclave.regression.suites.suite import read_suite

SPECS = Path(__file__).parents[3] / "specs"
NAMES = [*shipped_models(), *shipped_mistakes()]


def printed(capsys: pytest.CaptureFixture[str], *arguments: str) -> str:
    assert main(list(arguments)) == EXIT_OK
    return capsys.readouterr().out


@pytest.fixture(scope="module")
def sections() -> dict[str, dict[str, str]]:
    return {name: model_sections(name) for name in NAMES}


@pytest.mark.parametrize(
    ("topic", "name"), [("bully", "bully"), ("Kubernetes", "kubernetes"), ("client_go", "client-go")]
)
def test_help_shows_the_model_first(topic: str, name: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert printed(capsys, "help", topic).startswith(model_text(name) or "?")


def test_help_points_to_the_other_meanings(capsys: pytest.CaptureFixture[str]) -> None:
    for name, page in (("kubernetes", "stores"), ("raft", "choose-timeouts")):
        assert f"`conclave help {page} " in printed(capsys, "help", name).partition("## Elsewhere in the manual")[2]


def test_a_word_that_only_begins_like_a_model_is_none() -> None:
    assert model_text("raft-nonsense") is None


def test_each_text_has_its_parts_and_links_to_shipped_names(sections: dict[str, dict[str, str]]) -> None:
    for name, parts in sections.items():
        own = {"Origin"} if name in shipped_mistakes() else {"Recorded verdicts"}
        assert {name, "What it leaves out", "Parameters", "Source", *own} <= parts.keys(), name
        assert {*re.findall(r"\]\(([\w-]+)\.md\)", " ".join(parts.values()))} <= {*NAMES}, name


def test_the_command_of_each_text_is_valid(sections: dict[str, dict[str, str]]) -> None:
    for name in shipped_models():
        question = recommended_question_of(name)
        assert f"\n{question.command}\n" in sections[name][name]
        instantiate(find_model(name), parse_parameters(find_model(name), question.parameters))


def test_the_command_has_the_faults_that_the_model_should_survive(sections: dict[str, dict[str, str]]) -> None:
    introductions = (sections[name][name] for name in shipped_models())
    found = [re.search("meant to survive `(.*?)`.*\n(conclave run .*?)\n", text, re.S) for text in introductions]
    commands = {one[2]: one[1].split() for one in found if one}
    assert len(commands) > 20
    assert [command for command, faults in commands.items() if not {*faults} <= {*command.split()}] == []


def test_the_command_of_client_go_finds_an_unsafe_lease() -> None:
    words = recommended_question_of("client-go").command.split()[1:]
    assert main([*words, "lease=11s", "--property", "uniqueness"]) == 1


def test_a_model_and_its_relatives_link_to_each_other(sections: dict[str, dict[str, str]]) -> None:
    pairs = [("bully", "plain-bully"), ("bully", "bully-timed"), ("lease", "locking-lease"), ("raft", "raft-joint")]
    for one, other in (*pairs, ("raft-joint", "raft-members-joint-too-short"), ("lock", "lock-not-compared")):
        assert f"({other}.md)" in sections[one]["Related models"]
        assert f"({one}.md)" in sections[other]["Related models"]


def test_a_mistake_says_what_it_violates_and_where_it_was_made(sections: dict[str, dict[str, str]]) -> None:
    parts = sections["raft-vote-forgotten"]
    assert "violates *uniqueness* where `n=3 early_timeouts=1`" in parts["raft-vote-forgotten"]
    assert "Zeebe" in parts["Origin"] and "| `early_timeouts=1` |" in parts["Parameters"]


def test_the_table_has_the_own_parameters_with_their_units(sections: dict[str, dict[str, str]]) -> None:
    rows = dict(re.findall(r"^\| `(.*?)` \| (.*)", sections["client-go"]["Parameters"], re.M))
    assert list(rows) == ["lease=15000", "deadline=10000", "retry=2000", "response=0", "demotion=0", "own_lease=false"]
    assert [name for name, meaning in rows.items() if "(in ms, " not in meaning] == ["own_lease=false"]
    assert "| `session_timeout=" in sections["latch"]["Parameters"]


def test_each_recorded_violation_is_shown_and_no_row_claims_a_proof(sections: dict[str, dict[str, str]]) -> None:
    for file in SPECS.glob("*.toml"):
        suite: dict[str, Any] = tomllib.loads(file.read_text())
        rows = sections[suite["model"]]["Recorded verdicts"].replace("\\", "").splitlines()
        for recorded in suite["configuration"]:
            row = next(row for row in rows if row.startswith(f"| {recorded['name']}: `"))
            shown = {name for names in re.findall(r"✗ ([^:.]+)", row) for name in names.split(", ")}
            expected = recorded.get("expect", {})
            assert shown == {re.sub("[_-]", " ", name) for name in expected if expected[name] == "violated"}, row
            assert "✓" not in row


def test_a_row_with_cuts_does_not_say_that_the_server_is_reachable(sections: dict[str, dict[str, str]]) -> None:
    rows = sections["client-go"]["Recorded verdicts"].splitlines()
    row = next(row for row in rows if "party_cuts=1 drift_rate=11%" in row)
    assert "server is reachable unless a step finds it cut off;" in row


def test_only_what_is_recorded_to_hold_is_said_to_hold_with_its_limits(tmp_path: Path) -> None:
    file = tmp_path / "suite.toml"
    file.write_text("""
        model = "bully"
        vacuous = ["empty"]
        [[configuration]]
        name = "a | b"
        parameters = { n = 3, initiators = [0, 1], asks_suspects = false }
        properties = ["bounded", "broken", "empty", "open", "sampled", "sure", "undecided"]
        skipped = ["undecided"]
        expect = { broken = "violated", open = "unknown", sampled = "no violation found" }
        because = { broken = "two lead", open = "the horizon" }
        limits = { "*" = ["timing 2", "reads net in notice"], bounded = ["a later kind", "spread Term 3"] }
    """)
    row, _, assumed = recorded_verdicts(read_suite(file).configurations).splitlines()[2:]
    assert row == (
        r"| a \| b: `n=3 initiators=0,1 asks_suspects=false` | ✗ broken: two lead. ? open: the horizon. "
        "? sampled: no violation found. ○ empty. "
        "Holds (a later kind; while Term is at most 3 ahead of the lowest): bounded. Holds: sure. "
        "Scope: at most 2 early timeouts. |"
    )
    assert "read what no real node can know" in assumed
