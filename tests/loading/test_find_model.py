"""Finding models by name and by path, and the mistakes one makes with either."""

from __future__ import annotations

import linecache
import os
import sys
from pathlib import Path

import pytest

from conclave.base.errors import ModelMistake, UsageError
from conclave.loading.find_model import find_model, name_of, shipped_models
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.compiler.compile import compile_model
from tests.editing import edited

EXAMPLES = Path(__file__).parents[1] / "examples" / "coin.py"


@pytest.mark.quick
def test_shipped_names() -> None:
    known = shipped_models()
    assert known["chang-roberts"] is ChangRoberts
    assert find_model("chang-roberts") is ChangRoberts
    assert all(name_of(model) == name for name, model in known.items())


def test_a_misspelt_name_gets_the_nearest() -> None:
    with pytest.raises(UsageError, match=r"did you mean chang-roberts\?"):
        find_model("chang-robert")


@pytest.mark.parametrize("name", ["", ".", "..", "suite.json", "a.b", "bully.Bully", "bully ", "é", "\0"])
def test_an_invalid_name(name: str) -> None:
    with pytest.raises(UsageError, match="there is no model"):
        find_model(name)


def test_a_path_with_and_without_a_class() -> None:
    assert find_model(f"{EXAMPLES}:Greedy").__name__ == "Greedy"
    assert find_model(f"{EXAMPLES}:greedy") is find_model(f"{EXAMPLES}:Greedy")
    with pytest.raises(UsageError, match="defines 2 models; say which"):
        find_model(str(EXAMPLES))
    with pytest.raises(UsageError, match="defines no model Gready; it defines Greedy, Counter"):
        find_model(f"{EXAMPLES}:Gready")
    with pytest.raises(UsageError, match="there is no file"):
        find_model("./nowhere.py:Model")


@pytest.mark.parametrize(
    ("text", "line", "words"),
    [
        ("class M(\n", 1, "Python cannot read this"),
        ("import no_such_module_at_all\n", 1, "No module named"),
        ("from conclave import Model\n\nclass M(Model):\n    x = Vra(3)\n", 4, "'Vra' is not defined"),
        ("from conclave import *\n\nclass M(Election):\n    x = Map(Node, bool)\n", 4, "write Election.Node in an"),
        ("from conclave import *\n\nclass M(Election):\n    x = Set(self.Node)\n", 4, "none outside of methods"),
        ("from conclave import Modle\n", 1, "conclave has no Modle; did you mean Model"),
        ("from conclave import invariant\n\n@invariant()\ndef x(m): ...\n", 3, "@invariant without parentheses"),
        ("x = 1\n1 / 0\n", 2, "ZeroDivisionError"),
        ("import sys\nsys.exit(0)\n", 2, "under if __name__ =="),
        ("from conclave import Model, Range\nclass M(Model):\n    x = Range(3)\n", 3, "only a type"),
    ],
)
def test_a_file_that_cannot_be_loaded(tmp_path: Path, text: str, line: int, words: str) -> None:
    path = tmp_path / "broken.py"
    path.write_text(text if "class M" in text else f"{text}import conclave\nclass M(conclave.Model): ...\n")
    with pytest.raises(ModelMistake, match=words) as caught:
        find_model(f"{path}:M")
    assert caught.value.position is not None
    assert caught.value.position.line == line
    assert caught.value.position.file == str(path)


@pytest.mark.parametrize("name", ["mine", "mine.py:", "mien.py"])
def test_a_misspelt_file_gets_the_nearest(tmp_path: Path, name: str) -> None:
    (tmp_path / "mine.py").write_text("")
    with pytest.raises(UsageError, match=r"there is no file .*; did you mean .*/mine\.py\?"):
        find_model(f"{tmp_path}/{name}:M")


def test_a_file_without_a_model(tmp_path: Path) -> None:
    path = tmp_path / "empty.py"
    path.write_text("x = 1\n")
    with pytest.raises(UsageError, match="defines no model"):
        find_model(str(path))


MODEL = """\
from conclave import Model, Range, Var, rule


class M(Model):
    x = Var(Range(4))

    @rule
    def go(self):
        self.x = 1
"""


def test_the_current_file_content_is_loaded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Even in the second in which it was loaded before, and nothing is left beside it."""
    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    path = tmp_path / "quick.py"
    for value in (1, 2, 3):
        path.write_text(edited(MODEL, "self.x = 1", f"self.x = {value}"))
        os.utime(path, (7, 7))
        (instance,) = compile_model(find_model(str(path))()).instances
        assert [expr.data for expr in instance.updates.values()] == [value]
        for name in [name for name in sys.modules if name.startswith("model_")]:
            monkeypatch.delitem(sys.modules, name)
        linecache.cache.pop(str(path), None)  # the generated models of other tests have no source but this cache
    assert list(tmp_path.iterdir()) == [path]


ELECTION = """\
from {place}sizes import SIZE
from conclave import Model, Range, Var, rule


class M(Model):
    x = Var(Range(SIZE))

    @rule
    def go(self):
        self.x = 1
"""


def model_beside(folder: Path, size: int, name: str = "model", place: str = "") -> str:
    """The path of a model that imports its size from a module beside it."""
    folder.mkdir(exist_ok=True)
    (folder / "sizes.py").write_text(f"SIZE = {size}\n")
    path = folder / f"{name}.py"
    path.write_text(ELECTION.format(place=place))
    return str(path)


def test_each_folder_has_its_own_siblings(tmp_path: Path) -> None:
    before, known = set(sys.modules), list(sys.path)
    first, second = model_beside(tmp_path / "a", 3), model_beside(tmp_path / "b", 5)
    again = model_beside(tmp_path / "a", 3, "another")
    sizes = [find_model(name)().variables["x"].size for name in (first, second, again)]
    assert sizes == [3, 5, 3]
    assert sys.path == known
    assert {name for name in set(sys.modules) - before if "model_" not in name} == {"sizes"}


def test_files_whose_names_differ_by_a_sign_are_different_models(tmp_path: Path) -> None:
    names = [model_beside(tmp_path / "a", 3, "my-model"), model_beside(tmp_path / "a", 3, "my_model")]
    Path(names[1]).write_text(edited(Path(names[1]).read_text(), "class M(", "class Other("))
    assert [find_model(name).__name__ for name in names] == ["M", "Other"]


@pytest.mark.parametrize("place", [".", "", "elections."])
def test_a_model_in_a_package_imports_as_the_package_does(tmp_path: Path, place: str) -> None:
    """Or as a script beside it would."""
    path = model_beside(tmp_path / "elections", 4, place=place)
    (tmp_path / "elections" / "__init__.py").write_text("")
    assert find_model(path)().variables["x"].size == 4


def test_the_election_base_class_is_not_a_model() -> None:
    assert not {"identities", "both-ways"} & shipped_models().keys()
