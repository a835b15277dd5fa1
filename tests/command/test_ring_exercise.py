"""An exercise on a ring is typed as it is set, and reports name its nodes and messages as the exercise does."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from conclave import Election, Map, Param
from conclave.command.main import main
from conclave.errors import ModelMistake
from conclave.explaining.example_runs import find_example
from conclave.language.election import identities_of
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.echo import Echo
from conclave.models.franklin import Franklin
from conclave.models.hirschberg_sinclair import HirschbergSinclair
from conclave.models.peterson import Peterson
from conclave.models.plain.chang_roberts import PlainChangRoberts
from conclave.models.ring import Beginning, Removal, Ring
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import format_content
from conclave.specs.election import who_follows_whom
from tests.models.verdicts import refuted

EXERCISE = (3, 7, 12, 5, 9)


def example(model: Election) -> tuple[Trace, str]:
    found = find_example(model)
    assert found is not None
    return found.trace, found.shows


def messages(trace: Trace) -> list[str]:
    return [format_content(trace.model, message) for step in trace for message in step.sent]


def test_the_picture_of_an_exercise(tmp_path: Path) -> None:
    picture = tmp_path / "ring.svg"
    words = "run chang-roberts identities=3,7,12,5,9 initiators=7 announcement=true --picture"
    assert main([*words.split(), str(picture)]) == 0

    texts = re.findall(r">([^<>]+)<", picture.read_text())
    assert {"id 12 (node 2)", "ELECTION 7", "discards 7", "ELECTED 12", "follows id 12"} <= set(texts)
    assert not [text for text in texts if "-12" in text]


def test_the_run_is_the_one_on_paper() -> None:
    trace, shows = example(ChangRoberts(identities=EXERCISE, initiators=(7, 9)))
    # 7 makes one hop, 9 passes 3 and 7, and 12 goes around.
    assert sorted(messages(trace)) == sorted(["ELECTION 7"] + ["ELECTION 9"] * 3 + ["ELECTION 12"] * 5)
    assert shows == "id 12 is elected, and the identities 7 and 9 are discarded"


def test_steps_keep_their_stored_labels() -> None:
    trace, _ = example(ChangRoberts(identities=(2, 1), announcement=True))
    assert "on_identity(i=1, sender=0, candidate=-2)" in trace.names


@pytest.mark.parametrize("election", [ChangRoberts, Franklin, HirschbergSinclair, Peterson, Echo, Ring])
def test_only_the_initiator_starts_and_yet_a_rightful_leader_is_elected(election: type[Election]) -> None:
    model = election(identities=(40, 0, 7), initiators=(0,))
    first_steps = Interpreter(model).enabled_steps(next(model.initial_states()))
    assert [step.value("i") for step in first_steps] == [1]
    assert not refuted(model)

    trace, shows = example(model)
    assert shows.startswith("id 0 is elected" if election is Echo else "id 40 is elected")
    assert not [text for text in messages(trace) if "-" in text]


def test_the_list_of_a_ring_has_identities() -> None:
    model = Ring(identities=(3, 12, 5), initiators=(5,), beginning=Beginning.FAILED_LEADER, removal=Removal.STARTER)
    trace, _ = example(model)
    assert messages(trace)[:3] == [
        "ELECTION, passed={5}, starter=5",
        "ELECTION, passed={3, 5}, starter=5",
        "COORDINATOR, leader=5, passed={5}, starter=5",
    ]


def test_sentences_take_the_identities_from_their_own_state() -> None:
    model = PlainChangRoberts(n=2)
    sentences = []
    for state in model.initial_states():
        model.load(state)
        sentences.append(str(who_follows_whom(model)))
    assert sentences == ["ids 1 and 2 know of no leader", "ids 2 and 1 know of no leader"]


def test_the_plain_form_shows_a_discarded_identity() -> None:
    trace, shows = example(PlainChangRoberts(n=2))
    assert messages(trace) == ["identity 1", "identity 2", "identity 2"]
    assert shows == "id 2 is elected, and the identity 1 is discarded"


def test_identities_that_change_or_repeat_name_no_node() -> None:
    class Changing(PlainChangRoberts):
        def win(self, i: int) -> None:
            self.identity[i] = 1

    class Repeated(PlainChangRoberts):
        identity = Map(Election.Node, PlainChangRoberts.Identity, initial=[1, 1, 2])

    for election, expected in ((PlainChangRoberts, (1, 2, 3)), (Changing, ()), (Repeated, ())):
        model = election()
        assert identities_of(model, next(model.initial_states())) == expected


def test_a_subclass_cannot_make_a_number_of_the_initiators() -> None:
    class Counting(ChangRoberts):
        initiators = Param(2, "how many nodes may start")

    with pytest.raises(ModelMistake, match=r"has `initiators` as .*, but it is a parameter that takes a whole number"):
        Counting()
