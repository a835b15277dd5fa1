"""A student counts the messages of an exercise, draws that run, and repeats the count in her own copy."""

import re
from pathlib import Path

import pytest

from conclave import check
from conclave.command.main import main
from conclave.loading.find_model import find_model
from tests.random_cases import middle

Capture = pytest.CaptureFixture[str]
WORST_CASE = "beginning=failed_leader initiators=0"
TANENBAUM = "identities=1,2,3,4,5,6,7,8 beginning=failed_leader initiators=5"


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def worst_case(n: int) -> int:
    """Each live node asks all higher ones, each live one answers all lower ones, and the winner tells the others."""
    return n * (n - 1) // 2 + (n - 1) * (n - 2) // 2 + n - 2


def drawn_messages(picture: str) -> int:
    return len({k for group in re.findall(r'data-arrows="([\d ]+)"', picture) for k in group.split()})


@pytest.mark.parametrize("options", ["", "--count-messages"])
@pytest.mark.parametrize(
    ("exercise", "count"),
    [
        (f"bully n=4 {WORST_CASE}", worst_case(4)),
        middle(f"bully {TANENBAUM}", (3 + 2 + 1) + (2 + 1) + 6),
        middle("ring n=5 beginning=failed_leader initiators=0,2", 2 * 2 * 4),  # two rounds each, among four nodes
    ],
)
def test_the_picture_has_the_messages_of_the_textbook(exercise: str, count: int, options: str, capsys: Capture) -> None:
    assert main(["run", *exercise.split(), *options.split(), "--picture", "run.svg", "--report", "run.html"]) == 0
    assert drawn_messages(Path("run.svg").read_text()) == count
    if options:
        assert f"the textbook run, with {count} messages" in capsys.readouterr().err
        assert f"<th>textbook</th><td>{count}</td>" in Path("run.html").read_text()


@pytest.mark.parametrize(
    ("algorithm", "exercise", "count"),
    [
        ("bully", f"n=4 {WORST_CASE}", worst_case(4)),
        middle("bully", "identities=8,5,7,6 beginning=failed_leader initiators=5", worst_case(4)),
        middle("bully", "n=3 beginning=failed_leader initiators=1", 1 + 1),
        ("ring", "identities=4,9,2,7 beginning=failed_leader initiators=2", 2 * 3),
        ("chang-roberts", "identities=3,7,12,5,9 initiators=7,9", 1 + 3 + 5),
    ],
)
def test_a_copy_takes_the_exercise(algorithm: str, exercise: str, count: int, capsys: Capture) -> None:
    assert main(["new", "mine", "--from", algorithm]) == 0
    tables = []
    for model in (algorithm, "mine.py"):
        capsys.readouterr()
        assert main(["run", model, *exercise.split(), "--count-messages"]) == 0
        text = capsys.readouterr().out
        assert "warning" not in text
        tables.append(text.partition("messages, fewest to most")[2].partition("--all")[0])
    assert re.search(rf"textbook +{count} ", tables[1])
    assert tables[0] == tables[1]


@pytest.mark.parametrize("algorithm", ["bully", middle("ring"), middle("chang-roberts")])
def test_without_an_exercise_a_copy_is_the_short_form(algorithm: str) -> None:
    assert main(["new", "mine", "--from", algorithm]) == 0
    assert "__assumes__" not in Path("mine.py").read_text(), "it has no effect on the methods of a user"
    models = find_model("mine.py"), find_model(f"plain-{algorithm}")
    mine, plain = (check(model, engine="explorer", n=2, crashes=1) for model in models)
    assert mine.figures is not None and plain.figures is not None
    assert (mine.figures.states, [*mine.violated]) == (plain.figures.states, [*plain.violated])


def test_a_copy_rejects_an_initiator_that_is_no_node(capsys: Capture) -> None:
    assert main(["new", "mine", "--from", "bully"]) == 0
    assert main(["run", "mine.py", "n=4", "initiators=4"]) == 2
    assert "there is no node 4" in capsys.readouterr().err


@pytest.mark.parametrize("model", ["bully", "plain-bully", "ring"])
@pytest.mark.parametrize("name", ["slow_links", "longest_stall"])
def test_without_durations_a_stall_is_a_wrong_suspicion(model: str, name: str, capsys: Capture) -> None:
    assert main(["run", model, f"{name}=1"]) == 2
    first_line = capsys.readouterr().err.splitlines()[0]
    assert first_line.endswith("wrong_suspicions=1") and "did you mean" not in first_line


def test_that_hint_leads_to_two_leaders() -> None:
    assert "uniqueness" in check("bully", n=2, wrong_suspicions=1, properties="uniqueness").violated


def test_a_model_without_suspicions_is_not_sent_to_them(capsys: Capture) -> None:
    assert main(["run", "chang-roberts", "slow_links=1"]) == 2
    assert capsys.readouterr().err.splitlines()[0].endswith("such as @timeout(after=150), has stalls")
