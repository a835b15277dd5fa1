"""A model, a suite and a test to begin with: all three pass as they are written."""

from __future__ import annotations

import json
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from conclave.command.main import main
from conclave.language.parameter_text import parse_parameters
from conclave.loading.find_model import find_model
from tests.editing import edited


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty working directory."""
    monkeypatch.chdir(tmp_path)
    return tmp_path


def test_all_that_is_written_passes(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["new", "Loudest Voice"]) == 0
    names = {"loudest_voice.py", "loudest_voice.toml", "test_loudest_voice.py", "pyproject.toml"}
    assert {path.name for path in folder.iterdir()} == names
    assert "class LoudestVoice(Election):" in (folder / "loudest_voice.py").read_text()
    assert main(["check", "loudest_voice.toml", "--processes", "1"]) == 0
    configurations = (folder / "loudest_voice.toml").read_text().count("\n[[configuration]]")
    done = subprocess.run([sys.executable, "-m", "pytest", "-q"], capture_output=True, text=True, timeout=120)
    assert done.returncode == 0 and f"{3 + configurations} passed" in done.stdout, done.stdout
    checked = subprocess.run([sys.executable, "-m", "ruff", "check", "--isolated", "--select=I,F", "--line-length=120"])
    assert checked.returncode == 0


def test_the_name_that_is_shown_everywhere(folder: Path) -> None:
    assert main(["new", "my_election"]) == 0
    assert "class MyElection(Election):" in (folder / "my_election.py").read_text()


@pytest.mark.parametrize("name", ["MyRing", "my-ring", "my ring!", "my_ring.py"])
def test_odd_names_are_made_valid(folder: Path, name: str) -> None:
    assert main(["new", name]) == 0
    assert "class MyRing(Election):" in (folder / "my_ring.py").read_text()


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("3nodes", "begin with a letter"),
        ("", "begin with a letter"),
        ("class", "class is a keyword of Python"),
        ("While", "while is a keyword of Python"),
        ("a²", "use only letters"),
        ("a/b", "a name alone"),
        ("random", "try my_random"),
        ("election", "try my_election"),
        ("network", "try my_network"),
        ("none", "try my_none"),
    ],
)
def test_other_names_are_refused(folder: Path, capsys: pytest.CaptureFixture[str], name: str, message: str) -> None:
    assert main(["new", name]) == 2
    assert message in capsys.readouterr().err
    assert list(folder.iterdir()) == []


def test_nothing_is_overwritten(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (folder / "my_ring.toml").write_text("mine")
    assert main(["new", "my_ring"]) == 2
    assert "my_ring.toml is there already" in capsys.readouterr().err
    assert [path.name for path in folder.iterdir()] == ["my_ring.toml"]
    assert (folder / "my_ring.toml").read_text() == "mine"


def test_a_bare_check_runs_the_new_suites(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["new", "routers"]) == 0
    assert main(["new", "switches"]) == 0
    output = capsys.readouterr().out
    assert "pyproject.toml    extended" in output and output.count("  conclave check\n") == 2
    assert main(["check", "--only", "one lost message, with more time", "--processes", "1", "--json"]) == 0
    assert [result["suite"] for result in json.loads(capsys.readouterr().out)] == ["routers", "switches"]
    assert (folder / "pyproject.toml").read_text() == '[tool.conclave]\nsuites = ["**/*.toml"]\n'

    (folder / "pyproject.toml").write_text('[tool.conclave]\nsuites = ["routers.toml", "switches.toml"]\n')
    (folder / "routers.toml").unlink()
    assert main(["check"]) == 2
    assert "pyproject.toml: there is no suite file routers.toml" in capsys.readouterr().err
    for name in ("routers.py", "test_routers.py"):
        (folder / name).unlink()
    assert main(["new", "routers"]) == 0
    assert (folder / "pyproject.toml").read_text() == '[tool.conclave]\nsuites = ["routers.toml", "switches.toml"]\n'


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ('[project]\nname = "x" # é', '[project]\nname = "x" # é\n\n[tool.conclave]\nsuites = ["**/*.toml"]\n'),
        ("\ufeff[tool.a]\r\n", '\ufeff[tool.a]\r\n\r\n[tool.conclave]\r\nsuites = ["**/*.toml"]\r\n'),
        (
            "[tool.conclave]\nseconds = 5  # enough\n\n[tool.b]\n",
            '[tool.conclave]\nseconds = 5  # enough\nsuites = ["**/*.toml"]\n\n[tool.b]\n',
        ),
        (
            '[tool.conclave]\nsuites = [\n    "bully",  # theirs\n]\n',
            '[tool.conclave]\nsuites = [\n    "bully",  # theirs\n    "mine.toml",\n]\n',
        ),
        ('tool.conclave.suites = ["bully"]\n', 'tool.conclave.suites = ["bully", "mine.toml"]\n'),
    ],
)
def test_a_project_keeps_its_text(folder: Path, before: str, after: str) -> None:
    (folder / "pyproject.toml").write_bytes(before.encode())
    assert main(["new", "mine"]) == 0
    assert (folder / "pyproject.toml").read_bytes() == after.encode()


@pytest.mark.parametrize("text", [b"[project", b"tool = 3", b"tool = { a = 1 }", b"# \xff"])
def test_a_file_that_cannot_be_extended_stays(folder: Path, capsys: pytest.CaptureFixture[str], text: bytes) -> None:
    (folder / "pyproject.toml").write_bytes(text)
    assert main(["new", "mine"]) == 0
    output = capsys.readouterr().out
    assert "add the suite to suites in [tool.conclave]" in output and "  conclave check mine.toml\n" in output
    assert (folder / "pyproject.toml").read_bytes() == text


@pytest.fixture
def below(folder: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The working directory, in a folder of ``folder``."""
    (folder / "specs").mkdir()
    monkeypatch.chdir(folder / "specs")
    return folder / "specs"


def defaults_in(folder: Path) -> object:
    return tomllib.loads((folder / "pyproject.toml").read_text())["tool"]["conclave"]


def test_a_project_above_is_not_hidden(folder: Path, below: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (folder / "pyproject.toml").write_text('[project]\nname = "x"\n')
    assert main(["new", "mine"]) == 0
    assert "../pyproject.toml  extended" in capsys.readouterr().out
    assert not (below / "pyproject.toml").exists()

    (below / "pyproject.toml").write_text('[project]\nname = "y"\n')
    assert main(["new", "yours"]) == 0
    assert defaults_in(folder) == {"suites": ["**/*.toml"]}


@pytest.mark.parametrize("above", ["another repository", "the home folder", "conclave"])
def test_a_file_of_others_stays(folder: Path, below: Path, monkeypatch: pytest.MonkeyPatch, above: str) -> None:
    text = f'[project]\nname = "{above}"\n[tool.conclave]\nmemory = "1G"\nsuites = ["bully"]\n'
    (folder / "pyproject.toml").write_text(text)
    if above == "another repository":
        (below / ".git").mkdir()
    if above == "the home folder":
        monkeypatch.setenv("HOME", str(folder))

    assert main(["new", "mine"]) == 0
    assert (folder / "pyproject.toml").read_text() == text
    assert defaults_in(below) == {"memory": "1G", "suites": ["**/*.toml"]}


@pytest.mark.parametrize("algorithm", ["chang-roberts", "bully"])
def test_a_textbook_algorithm_is_copied_without_a_checkout(folder: Path, algorithm: str) -> None:
    assert main(["new", "mine", "--from", algorithm]) == 0
    assert [path.name for path in folder.iterdir()] == ["mine.py"]
    assert f"class Plain{algorithm.title().replace('-', '')}(" in (folder / "mine.py").read_text()
    assert main(["run", "mine.py", "n=2"]) == 0


@pytest.mark.parametrize("words", ["kept --from ring", "mine --from raft", "mine --from ring --language go"])
def test_a_refused_copy_changes_nothing(folder: Path, words: str) -> None:
    (folder / "kept.py").write_text("mine")
    assert main(["new", *words.split()]) == 2
    assert {path.name: path.read_text() for path in folder.iterdir()} == {"kept.py": "mine"}


@pytest.mark.parametrize("algorithm", ["ring", "bully"])
def test_a_copy_begins_with_the_highest_identity_and_needs_no_internal_name(folder: Path, algorithm: str) -> None:
    assert main(["new", "mine", "--from", algorithm]) == 0
    assert "__" not in (folder / "mine.py").read_text()
    cls = find_model("mine.py")
    model = cls(**parse_parameters(cls, ["identities=3,9,5", "beginning=leader"]))
    assert [model.leader_of(i) for i in model.Node] == [1, 1, 1]


def test_a_copy_differs_from_its_original_only_by_the_edit(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """The messages of ``ring`` have one more field, which is always 0 with the default parameters."""
    assert main(["new", "mine", "--from", "ring"]) == 0
    file = folder / "mine.py"
    file.write_text(edited(file.read_text(), "largest = max(", "largest = min("))
    assert main(["diff", "ring", "mine.py", "n=2"]) == 1
    text = capsys.readouterr().out
    assert "begins to follow 0" in text and "no longer holds <(kind=ELECTION" in text and "starter" not in text
