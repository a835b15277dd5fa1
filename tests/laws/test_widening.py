"""What a check finds unasked if it has the time, and that ``conclave replay`` repeats what lies beyond a limit."""

import pytest

from conclave.command.main import main
from tests.laws.question import BOUNDED, PROVED, VIOLATED, Question, answer
from tests.laws.relations import assert_verdict, require
from tests.laws.subjects import subject
from tests.laws.widening import FACTORS, factor_for
from tests.random_cases import middle

pytestmark = pytest.mark.soundness


@pytest.mark.parametrize(
    ("name", "limit", "needed"),
    [
        ("cases/missed_beats,limit=7", 200, 700),
        ("cases/numbered_beats,partitions=1,wait=2000", 2, 20),
        ("cases/wrapping_epochs,size=256", 4, 256),
    ],
)
def test_a_bug_is_found_by_the_first_stage_that_reaches_it(name: str, limit: int, needed: int) -> None:
    question = subject(name).about("uniqueness").with_time_to_widen()
    assert_verdict(question, VIOLATED)
    require(answer(question).widening["uniqueness"] <= factor_for(limit, needed), "a stage has missed it", question)


def test_a_bug_beyond_the_last_stage_leaves_the_scope_of_that_stage() -> None:
    question = subject("cases/wrapping_epochs,size=60000").about("uniqueness").with_time_to_widen()
    assert_verdict(question, BOUNDED)
    (cutoff,) = answer(question).cutoffs["uniqueness"]
    require(str(4 * FACTORS[-1]) in cutoff.text.split(), "the scope is another", question)


def test_a_run_that_relies_on_the_number_of_a_bound_refutes_nothing() -> None:
    assert_verdict(subject("cases/listed_tickets,n=2").about("uniqueness").with_time_to_widen(), BOUNDED)


SILENT = subject("cases/jittered_polls,limit=20").about("uniqueness").widened(4)
"""Twenty polls of at least 90 outlast four times the default stall of 110 + 10."""


def test_only_a_silent_link_reaches_a_stall_beyond_the_widened_one() -> None:
    assert_verdict(SILENT, BOUNDED)
    assert_verdict(SILENT.with_time_to_widen(), VIOLATED)


def test_a_silent_link_does_not_refute_a_correct_model() -> None:
    assert_verdict(subject("cases/adaptive_timeout,n=2").about("uniqueness").widened(4).with_time_to_widen(), PROVED)


def assert_is_saved_and_replayed(question: Question, capsys: pytest.CaptureFixture[str]) -> None:
    (name,) = question.properties
    with question.as_file() as path:
        saved = str(path.with_name("run.json"))
        for command in (
            ["run", f"{path}:{question.class_name}", *question.arguments, "--save", saved],
            ["replay", saved],
        ):
            status = main(command)
            printed = capsys.readouterr().out
            assert status == 1 and f"✗ {name}" in printed, f"{question}\n\n$ conclave {command[0]}\n{printed}"


BEYOND_LIMITS = {
    "stall": subject("cases/missed_beats,limit=7").about("uniqueness").widened(4),
    "spread": subject("cases/numbered_beats,partitions=1,wait=2000").about("uniqueness").widened(16),
    "within": subject("cases/wrapping_epochs,size=256").about("uniqueness").with_time_to_widen(),
    "loop": subject("cases/numbered_beats,partitions=1,wait=2000").about("recovery").widened(16),
    "silent link": SILENT.with_time_to_widen(),
    "pause": subject("cases/counted_probes,pauses=1,slow_links=0").about("uniqueness").widened(4),
    "stall and spread": subject("cases/term_gap,n=2").about("uniqueness").widened(4),
    "within of a count": subject("cases/counted_timer,partitions=1").about("uniqueness").widened(16),
}


@pytest.mark.parametrize("kind", [*[*BEYOND_LIMITS][:5], *map(middle, [*BEYOND_LIMITS][5:])])
def test_a_run_beyond_a_limit_is_saved_and_replayed(kind: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert_is_saved_and_replayed(BEYOND_LIMITS[kind], capsys)
