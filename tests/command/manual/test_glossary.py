"""Each mark, label and property of the output has an entry in the glossary, which ``conclave help`` opens."""

import re
from pathlib import Path

import pytest

import conclave
from conclave import Election
from conclave.command.common import EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from conclave.command.manual.pages import pages
from conclave.command.progress import progress_line
from conclave.hints.faults import faults
from conclave.semantics.requests.progress import Progress
from conclave.semantics.results.election_properties import NO_DEPOSAL, election_property_names

Capture = pytest.CaptureFixture[str]

COMMAND = Path(conclave.__file__).parent / "command"
ORDINARY = set("×≤≥…–")
"""Characters that mean what they mean everywhere."""
SELF_EXPLAINING = {"no fault", "no further fault", "leader completeness", "lasting leader"}
"""Two rows of the table of faults, and the properties that Raft's model describes itself."""
COMMANDS = {"run", "new"}
"""Words that ``help`` takes for commands first."""

_VERDICT = re.compile(r"^  [✓◐○✗?!] ([a-z]+(?: [a-z]+)*)(?:  |, )", re.M)
_LABEL = re.compile(r"^(?=[a-z ]{9}\S)([a-z]+)(?: {2,}|(?<=^.{8}) )", re.M)
_ROW_OF_SUITE = re.compile(r"^  (\w+) +.* \d+ (?:state|zone)s? ", re.M)


def entries_under(heading: str) -> list[str]:
    """Return the paragraphs of a section. This does not use the product's parser."""
    text = pages()["glossary"].text.partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    return text.strip().split("\n\n")


def words_of(entry: str) -> list[str]:
    return re.findall(r"\*\*(.+?)\*\*", entry)


ENTRIES = [entry for heading in ("Marks", "Properties", "Words") for entry in entries_under(heading)]
ENTRY_OF = {word: entry for entry in ENTRIES for word in words_of(entry)}


def marks_in(text: str) -> set[str]:
    return {char for char in text if not char.isascii()} - ORDINARY


def unexplained(words: set[str], capsys: Capture) -> list[str]:
    """Return the words that have no entry, or for which ``help`` shows something else first."""

    def opens_entry(word: str) -> bool:
        status = main(["help", *word.split()])
        text = capsys.readouterr().out
        if word in COMMANDS:
            text = text.partition("also defines the word:\n\n")[2]
        return status == EXIT_OK and text.startswith(ENTRY_OF[word])

    return sorted(word for word in words if word not in ENTRY_OF or not opens_entry(word))


@pytest.mark.parametrize(
    ("command", "some"),
    [
        ("run bully n=2 partitions=1", "✓ ✗ ★ ┃ ╌ ┄ ╎ covered assumed agreement"),
        ("run bully-timed n=2 period=1000 silence=900 --property recovery", "╭ ╰ ▶ searched next recovery"),
        ("run raft n=2 crashes=1", "○ assumed"),
        ("faults bully n=2 --property uniqueness", "◐ reordering"),
        ("settings bully-timed n=2 answer=10..500", "box own unsafe"),
        ("settings row-lease n=2 skew=0..1", "borders samples"),
        ("check suite.toml", "ok FAIL"),
    ],
)
def test_what_a_check_prints_has_an_entry(
    command: str, some: str, capsys: Capture, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    rows = (f'[[configuration]]\nname = "{n} nodes"\nparameters = {{ n = {n} }}\nstates = 150\n' for n in (2, 3))
    Path("suite.toml").write_text('model = "chang-roberts"\n' + "".join(rows))
    assert main(command.split()) != EXIT_USAGE
    output = capsys.readouterr().out.partition("\n")[2]

    names = {name for pattern in (_VERDICT, _LABEL, _ROW_OF_SUITE) for name in pattern.findall(output)}
    printed = marks_in(output) | names - SELF_EXPLAINING
    assert set(some.split()) <= printed, output
    assert unexplained(printed, capsys) == []


def test_what_the_source_can_print_has_an_entry(capsys: Capture) -> None:
    files = "text.py", "short_list.py", "sequence/text.py", "sequence/text_lanes.py", "timeline/diagram.py"
    drawings = [COMMAND / "reports" / file for file in files]
    marks = marks_in("".join(file.read_text() for file in drawings)) - {"≈"}
    sources = "".join(file.read_text() for file in COMMAND.glob("*.py"))
    labels = set(re.findall(r'\blabeled\(\s*"(\w+)"', sources))
    assert {"↺", "⋮"} <= marks and {"advice", "failed"} <= labels
    properties = set(election_property_names(Election)) - {NO_DEPOSAL}
    rows = {one.name for one in vars(faults).values() if isinstance(one, faults.Fault)} - SELF_EXPLAINING
    assert unexplained(marks | labels | properties | rows | {"?", "!"}, capsys) == []


def test_the_words_of_progress_have_entries(capsys: Capture) -> None:
    line = progress_line(Progress("", states=1, transitions=1))
    words = set(re.findall(r"\b[a-z]{2,}", line)) - {"million", "of"}
    assert "frontier" in words
    assert unexplained(words, capsys) == []


def test_each_word_opens_its_entry(capsys: Capture) -> None:
    assert sum(len(words_of(entry)) for entry in ENTRIES) == len(ENTRY_OF), "a word has two entries"
    assert unexplained(set(ENTRY_OF), capsys) == []


@pytest.mark.quick
def test_entries_are_sorted_and_short_and_lead_on() -> None:
    for heading in ("Properties", "Words"):
        words = [words_of(entry)[0].lower() for entry in entries_under(heading)]
        assert words == sorted(words)
    assert [entry for entry in ENTRIES if entry.count("\n") > 1 or ".md" not in entry] == []


@pytest.mark.parametrize(
    ("topic", "shown"),
    [
        ("stall", "Read on: `conclave help time stalls`"),
        ("stalls", "It begins when a message is due"),
        ("room", "From actors.md"),
        ("split brain", "Uniqueness says"),
        ("├╌╌✗", f"{ENTRY_OF['╌']}\n"),
        ("glossary words", "## Words"),
    ],
)
def test_what_else_help_shows(topic: str, shown: str, capsys: Capture) -> None:
    assert main(["help", topic]) == EXIT_OK
    assert shown in capsys.readouterr().out


@pytest.mark.parametrize(("name", "word"), [("next_", "next"), ("@fault", "fault"), ("step()", "step")])
def test_a_name_is_not_taken_for_a_word_of_the_output(name: str, word: str, capsys: Capture) -> None:
    assert main(["help", name]) == EXIT_OK
    assert ENTRY_OF[word] not in capsys.readouterr().out
