"""The pages of the gallery, their pictures, and the elections that readers can play with."""

from __future__ import annotations

import base64
import hashlib
import json
import re
from pathlib import Path
from uuid import uuid4

import pytest

from conclave import explore
from conclave.command.main import main
from conclave.command.manual.gallery import model_sections
from conclave.command.manual.gallery_suites import RunArguments, first_question_of
from conclave.language.parameter_text import parse_parameters
from conclave.loading.find_model import find_model, shipped_mistakes, shipped_models
from tests.random_cases import some
from website import gallery, gallery_exhibits
from website.gallery import CHALLENGES, index_page, model_page, page_of_source, play_file, write_exhibits, write_gallery
from website.gallery_exhibits import Exhibit, GalleryError, exhibits_of

MODELS = Path(__file__).parents[2] / "models"
FIVE = ["bully", "chang-roberts", "lamport", "randomized", "ring"]
PLAYED = {challenge.question.name: challenge.question for challenge in CHALLENGES}


def exhibit_of(question: RunArguments) -> Exhibit:
    return exhibits_of([question])[question]


def told(page: str) -> list[object]:
    """What a page says of its model: the rules as their author wrote them, and the verdicts about runs."""
    line = next(line for line in page.splitlines() if line.startswith("const about = "))
    about = json.loads(line.removeprefix("const about = ").removesuffix(";"))
    rules = [(rule["name"], (rule["source"] or {}).get("lines")) for rule in about["rules"]]
    return [rules, [(one["property"], one["outcome"], one.get("steps")) for one in about["verdicts"]]]


@pytest.mark.parametrize("name", some([*PLAYED], 2))
def test_page_reports_the_verdicts_of_the_model(name: str) -> None:
    question = PLAYED[name]
    explored = explore(name, **parse_parameters(find_model(name), question.parameters))
    assert told(exhibit_of(question).page) == told(explored.html)


@pytest.mark.parametrize("name", PLAYED)
def test_browsers_run_the_scripts_of_the_written_page(name: str, tmp_path: Path) -> None:
    """The page's policy names each script by its hash, so that any edit disables it."""
    write_exhibits(tmp_path, exhibits_of([PLAYED[name]]))
    written = (tmp_path / play_file(PLAYED[name])).read_text()
    scripts = re.findall(r"<script>(.*?)</script>", written, re.S)
    hashes = [base64.b64encode(hashlib.sha256(script.encode()).digest()).decode() for script in scripts]
    assert hashes and [one for one in hashes if f"sha256-{one}" not in written] == []


@pytest.fixture(scope="module")
def stand_ins() -> dict[RunArguments, Exhibit]:
    """An exhibit for each question, without any check. Each property has its own mark."""
    verdicts = {"◐ uniqueness": "holds up to term 3", "✗ termination": "violated", "○ recovery": "holds, but vacuously"}
    return dict.fromkeys(gallery._questions(), Exhibit(verdicts, ["synchrony"], picture="<svg/>", page="<p>"))


def test_the_gallery_lists_every_challenge_with_its_command(stand_ins: dict[RunArguments, Exhibit]) -> None:
    assert len(CHALLENGES) == 5
    for question, task in CHALLENGES:
        line = f"`{question.name} {' '.join(question.parameters)}`]({play_file(question)}), and try to {task}."
        assert line in model_page(question.name, stand_ins) and line in index_page(stand_ins)


def test_the_index_keeps_the_marks_and_limits_of_the_five_algorithms(stand_ins: dict[RunArguments, Exhibit]) -> None:
    first = index_page(stand_ins).split("\n## ")[1]
    assert re.findall(r"\*\*\[`(.*?)`", first) == FIVE and first.count("<img") == 5
    assert first.count("| uniqueness | ◐ up to term 3 | ◐ up to term 3 |") == first.count("| termination | ✗ |") == 5
    assert first.count("| recovery | ○ but vacuously |") == first.count("Assumed: synchrony.") == 5
    assert first.count("✗ with no fault: ") == 1 and first.count("✗ with one crash: ") == 3


def test_the_front_page_has_a_result_and_a_playable_run_before_the_set_up() -> None:
    readme = (MODELS.parent / "README.md").read_text()
    top = gallery.with_invitation(readme, pictures=True).partition("pip install")[0]
    assert "✓ uniqueness" in top and f"](docs/gallery/{play_file(PLAYED['bully'])})" in top
    assert "/runs/" not in gallery.with_invitation(readme, pictures=False)


def test_no_two_checks_share_a_file(stand_ins: dict[RunArguments, Exhibit]) -> None:
    assert len({*map(play_file, stand_ins)}) == len(stand_ins)


def test_each_model_and_mistake_has_a_page_with_the_text_of_help(tmp_path: Path) -> None:
    write_gallery(tmp_path, tmp_path, pictures=False)
    index = (tmp_path / "gallery" / "index.md").read_text()
    for name in (*shipped_models(), *shipped_mistakes()):
        page = (tmp_path / "gallery" / f"{name}.md").read_text()
        assert all(text in page for text in model_sections(name).values()) and "<img" not in page
        assert f"class {find_model(name).__name__}(" in page
        assert f"({name}.md)" in index and f"\n{name}\n" in index


def test_the_short_form_comes_first() -> None:
    page = model_page("ring", {})
    assert page.index((MODELS / "plain" / "ring.py").read_text()) < page.index((MODELS / "ring.py").read_text())


def test_only_the_file_of_a_model_stands_for_its_page() -> None:
    pages = {"models/bully_timed.py": "gallery/bully-timed.md", "models/plain/ring.py": "gallery/plain-ring.md"}
    others = ("models/identities.py", "models/mistakes/raft.py", "models", "specs/bully.toml", "examples/raft.py", ".")
    assert {path: page_of_source(path) for path in (*pages, *others)} == pages | dict.fromkeys(others)


@pytest.mark.parametrize("name", ["bully", "lock-not-compared"])
def test_the_command_below_a_picture_draws_it(name: str, tmp_path: Path) -> None:
    question = first_question_of(name)
    exhibit = exhibit_of(question)
    caption = re.search("<figcaption><code>conclave (.*) run.svg<", model_page(name, {question: exhibit}))
    assert caption
    main([*caption[1].split(), str(tmp_path / "run.svg")])
    assert (tmp_path / "run.svg").read_text() == exhibit.picture


def test_a_model_without_a_page_to_play_with_says_why() -> None:
    question = first_question_of("row-lease-no-margin")
    page = model_page(question.name, {question: exhibit_of(question)})
    assert "reads a clock" in page and ".html" not in page.partition("## Origin")[0]
    assert "- ✗ uniqueness: violated" in page


def test_a_check_is_repeated_only_if_a_source_has_changed(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    question = RunArguments("plain-ring", ("n=2",))
    for digest in (uuid4(), uuid4()):
        monkeypatch.setattr(gallery_exhibits, "_digest_of_sources", lambda digest=digest: digest)
        assert exhibit_of(question) == exhibit_of(question)
        assert capsys.readouterr().err.count("The gallery checks") == 1


def test_a_picture_that_cannot_be_made_fails_with_the_name_of_its_model() -> None:
    with pytest.raises(GalleryError, match="no picture of lock-not-compared n=1: no run violates uniqueness"):
        exhibit_of(RunArguments("lock-not-compared", ("n=1",)))
