"""Runs the commands and the Python in README.md and in the pages of docs, except for blocks that are marked.

The blocks of a page are taken in order, in an empty directory:

* a block whose first line names a file (``# my_election.py``) is written to it;
* a ``diff`` replaces its ``-`` lines by its ``+`` lines, in the last written model that has them;
* a page in ``BUILDS_ON`` may import the files of another;
* other Python is executed, and ``pycon`` must print what is shown;
* commands in ``bash`` must succeed: all is as expected, or holds;
* those in ``console`` may find something, and must print what is shown (``...``: more lines, or more words);
* output that begins with ``[1] `` has a margin of that width, for numbers to which the text refers;
* in the tutorial, the commands within sentences are run, too, and may find something;
* ``<!-- not run: why -->`` before a block skips it, and ``<!-- run with --full -->`` leaves it to that option.

``python -m tests.test_docs`` draws the pictures of the manual anew.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from conclave.checking.engine import engines
from conclave.command.common import EXIT_FAILED, EXIT_OK
from conclave.command.main import main
from conclave.loading.find_model import shipped_models
from tests import random_cases, toolchains
from tests.page_reader import TOP, Block, Reader
from tests.published.figures import FILES as PUBLISHED

pytestmark = pytest.mark.usefixtures("wrapping")

PAGES = [TOP / "README.md", *sorted((TOP / "docs").glob("*.md"))]
NEEDS = {"start-go": toolchains.EXAMPLES["hashicorp"]}
"""The pages that are skipped if a tool is missing."""
BUILDS_ON = {"faults": "time", "services": "time"}
"""The pages that extend a model of another page, each with that page."""

PICTURES = {
    "bully.svg": "run bully n=3 crashes=1 restarts=1 --property uniqueness",
    "ring.svg": "run chang-roberts identities=3,7,12,5,9 initiators=7",
}

_BLOCK = re.compile(
    r"^(?:<!-- (?P<mark>not run: .+?|the test command|run with --full) -->\n)?```(?P<language>\w*)\n(?P<text>.*?)^```$",
    re.S | re.M,
)
_SENTENCE = re.compile(r"add `--[^`]+`(?: to `conclave run`)?|`conclave [^`]+`")
_GENERATED = re.compile(r"<!-- (?:measured:|\S+ writes this part).*?<!-- end", re.S)
_QUOTED = re.compile(r'`[^`]*`|"[^"]*"|\[[^]]*\]')
_SENTENCE_BREAK = re.compile(r"[A-Za-z].*[\w)*%][.?!][)*]* +[A-Z*]")


def blocks(page: str) -> Iterator[Block]:
    """The blocks of a page that are to be tried."""
    for found in _BLOCK.finditer(page):
        if found["mark"] is None or (found["mark"] == "run with --full" and random_cases.is_full):
            yield Block(found["language"], found["text"], page.count("\n", 0, found.start("text")) + 1)


def instructions(page: Path) -> list[Block]:
    """The blocks of a page, and for the tutorial the parts of sentences that give a command, in their order."""
    text = page.read_text()
    found = _SENTENCE.finditer(text) if page.stem == "tutorial" else ()
    sentences = [Block("sentence", one[0], text.count("\n", 0, one.start()) + 1) for one in found]
    return sorted([*blocks(text), *sentences], key=lambda block: block.line)


def draw(name: str, folder: Path) -> Path:
    """Let its command write a picture of the manual."""
    main([*PICTURES[name].split(), "--picture", str(folder / name)])
    return folder / name


@pytest.mark.parametrize(
    "page",
    [pytest.param(page, marks=NEEDS.get(page.stem, ())) for page in PAGES],
    ids=lambda page: str(page.relative_to(TOP)),
)
def test_everything_works_as_it_is_written(
    page: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    modules = set(sys.modules)
    reader = Reader(capsys)
    if page.stem in BUILDS_ON:
        for block in blocks(page.with_stem(BUILDS_ON[page.stem]).read_text()):
            if block.language == "python":
                reader.follow(block)
    try:
        for block in instructions(page):
            try:
                reader.follow(block)
            except BaseException as problem:
                problem.add_note(f"{page.relative_to(TOP)}:{block.line}")
                raise
    finally:
        for name in set(sys.modules) - modules:  # those of the page, whose names the next one may use anew
            if str(getattr(sys.modules[name], "__file__", "")).startswith(str(tmp_path)):
                del sys.modules[name]


@pytest.mark.quick
@pytest.mark.parametrize("page", [*PAGES, TOP / "CONTRIBUTING.md"], ids=lambda page: str(page.relative_to(TOP)))
def test_links_lead_somewhere(page: Path) -> None:
    links = re.findall(r"(?:\]\(|src=\")([^)\"]+)", page.read_text())
    assert links
    for link in links:
        path, _, section = link.partition(" ")[0].partition("#")
        target = (page.parent / path).resolve() if path else page
        assert re.match("https?:", link) or target.exists(), link
        if section:
            titles = re.findall(r"^#+ (.*)$", target.read_text(), re.M)
            assert section in {re.sub(r"[^\w -]", "", title).lower().replace(" ", "-") for title in titles}, link


@pytest.mark.quick
def test_no_line_has_two_sentences() -> None:
    pages = {*PAGES, *TOP.glob("*.md"), TOP / "benchmarks" / "README.md"}
    pages.remove(TOP / "docs" / "reference.md")  # generated
    crowded = []
    for page in sorted(pages):
        prose = _GENERATED.sub("", _BLOCK.sub("", page.read_text()))
        for line in prose.splitlines():
            if not line.startswith(("|", "#")) and _SENTENCE_BREAK.search(_QUOTED.sub("Quoted", line)):
                crowded.append(f"{page.relative_to(TOP)}: {line}")
    assert crowded == []


@pytest.mark.parametrize("name", PICTURES)
def test_the_picture_is_what_is_drawn(name: str, tmp_path: Path) -> None:
    drawn = draw(name, tmp_path).read_text()
    assert (TOP / "docs" / name).read_text() == drawn, "draw it anew: python -m tests.test_docs"


@pytest.mark.parametrize(
    ("model", "change"), [("client-go", "lease=11s"), ("client-go", "pauses=1"), ("patroni-timed", "overrun=1")]
)
def test_the_unsafe_timeouts_give_two_leaders(model: str, change: str, capsys: pytest.CaptureFixture[str]) -> None:
    page = (TOP / "docs" / "start-timeouts.md").read_text()
    assert f"`{change}`" in page
    (given,) = re.findall(rf"^\$ conclave run {model} (.*)", page, re.M)
    parameters = dict(word.split("=") for word in [*given.split(), change])
    words = [f"{name}={value}" for name, value in parameters.items()]
    assert main(["run", model, *words, "--property", "uniqueness"]) == EXIT_FAILED
    assert "✗ uniqueness  violated" in capsys.readouterr().out


def test_as_many_published_models_as_the_readme_says() -> None:
    assert f"{len(PUBLISHED)} models that others have published" in PAGES[0].read_text()


def test_as_many_shipped_models_as_the_readme_says() -> None:
    assert f"{len(shipped_models())} models, from Bully" in PAGES[0].read_text()


def test_every_engine_is_in_the_table() -> None:
    rows = (TOP / "docs" / "engines.md").read_text().partition("\n## ")[0].splitlines()
    told = {name for row in rows if row.startswith("| `") for name in re.findall(r"`(\w[\w-]*)`", row.split("|")[1])}
    assert told == set(engines())


def test_the_first_command_line_proves_the_three_properties(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(TOP)
    line = PAGES[0].read_text().partition("```bash\n")[2].partition("\n")[0]
    program, *words = line.rpartition("&&")[2].split()
    assert program == "conclave" and "crashes=1" in words
    assert main(words) == EXIT_OK
    assert re.findall(r"✓ (\w+)", capsys.readouterr().out) == ["uniqueness", "termination", "recovery"]


def test_the_first_command_line_checks_the_model_of_the_first_screen() -> None:
    model = next(blocks(PAGES[0].read_text())).text.removeprefix("# heartbeat.py\n")
    assert (TOP / "examples" / "heartbeat.py").read_text().endswith(f'"""\n\n{model}')


def test_the_test_command_is_where_ci_looks_for_it() -> None:
    command = PAGES[0].read_text().partition("<!-- the test command -->\n")[2].partition("```\n")[0]
    assert command.startswith("```bash\n")
    assert "pytest" in command.split("&&")[-1], ".ci/run appends arguments for pytest"


if __name__ == "__main__":
    for name in PICTURES:
        draw(name, TOP / "docs")
