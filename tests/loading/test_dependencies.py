"""What an answer depends on: every file of the author's, and nothing that cannot be told by files."""

from __future__ import annotations

import os
import py_compile
import sys
from pathlib import Path

import pytest

from conclave.loading import dependencies
from conclave.loading.dependencies import checker_files, dependencies_of, is_as_loaded
from conclave.loading.find_model import find_model
from conclave.loading.sibling_modules import unload_siblings

MODEL = """\
from conclave import Model, Range, Var, rule
{imports}


class M(Model):
    x = Var(Range(3))

    @rule
    def go(self) -> None:
        self.x = 1
"""


def files_of(folder: Path, imports: str, **others: str) -> set[str] | None:
    """The names of the files that a model with these imports is made of. others: the texts of modules beside it."""
    folder.mkdir(exist_ok=True)
    for name, text in others.items():
        (folder / f"{name}.py").write_text(text)
    (folder / "model.py").write_text(MODEL.format(imports=imports))
    found = dependencies_of(find_model(f"{folder}/model.py"))
    return {path.name for path in found.files} if found.is_complete else None


def test_the_model_and_all_that_it_imports(tmp_path: Path) -> None:
    assert files_of(tmp_path / "a", "import math") == {"model.py"}
    one = {"sizes": "from numbers_of_it import SIZE\n", "numbers_of_it": "SIZE = 3\n", "unused": ""}
    assert files_of(tmp_path / "b", "from sizes import SIZE", **one) == {"model.py", "sizes.py", "numbers_of_it.py"}


def test_a_variant_of_a_shipped_model(tmp_path: Path) -> None:
    expected = {"model.py", "__init__.py", "ring.py", "beginnings.py", "identities.py"}
    for k, imports in enumerate(("from conclave.models.ring import Ring", "from conclave.models import ring")):
        assert files_of(tmp_path / f"{k}", imports) == expected


def test_a_package_with_all_that_it_runs(tmp_path: Path) -> None:
    texts = {"__init__": "__all__ = ['sizes']", "sizes": "SIZE = 3\n"}
    for k, imports in enumerate(
        ("from .sizes import SIZE", "from . import sizes", "import p{}.sizes", "from . import *")
    ):
        folder = tmp_path / f"p{k}"
        assert files_of(folder, imports.format(k), **texts) == {"model.py", "__init__.py", "sizes.py"}


def test_a_module_of_the_user_with_the_name_of_one_of_python(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delitem(sys.modules, "textwrap")
    assert files_of(tmp_path / "a", "import textwrap", textwrap="") == {"model.py", "textwrap.py"}
    unload_siblings(tmp_path / "a")


def test_a_module_that_stands_elsewhere(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "src").mkdir()
    (tmp_path / "src" / "far_sizes.py").write_text("SIZE = 3\n")
    monkeypatch.syspath_prepend(tmp_path / "src")
    assert files_of(tmp_path / "models", "from far_sizes import SIZE") == {"model.py", "far_sizes.py"}


@pytest.mark.parametrize(
    "imports",
    [
        "import os",
        "from random import randrange",
        "import numpy",
        "SIZE = len(open(__file__).read())",
        "try:\n    import missing\nexcept ImportError:\n    pass",
        "from sizes import SIZE",
    ],
)
def test_outside_input_makes_dependencies_incomplete(tmp_path: Path, imports: str) -> None:
    assert files_of(tmp_path / "c", imports, sizes="import os\nSIZE = int(os.environ.get('SIZE', '3'))\n") is None


def test_a_plain_model_is_one_file_and_the_properties_belong_to_the_checker() -> None:
    (ring,) = dependencies_of(find_model("plain-ring")).files
    assert ring.name == "ring.py"
    names = {"/".join(path.parts[-2:]) for path in checker_files()}
    assert {"specs/election.py", "language/model.py", "base/cache.py", "search/search.py"} <= names
    assert "models/ring.py" not in names


def test_a_file_that_has_changed_is_not_as_loaded(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "sizes.py"
    path.write_text("SIZE = 3\n")
    assert not is_as_loaded(path)  # this process is older
    monkeypatch.setattr(dependencies, "_STARTED_NS", path.stat().st_ctime_ns + 10**9)
    assert is_as_loaded(path)
    path.unlink()
    assert not is_as_loaded(path)


def test_bytecode_of_an_older_text_of_the_same_second(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Python takes it for that of the new text."""
    path = tmp_path / "sizes.py"
    path.write_text("SIZE = 3\n")
    os.utime(path, ns=(0, 5_100_000_000))
    bytecode = Path(py_compile.compile(str(path)) or "")
    os.utime(bytecode, ns=(0, 5_200_000_000))
    monkeypatch.setattr(dependencies, "_STARTED_NS", path.stat().st_ctime_ns + 10**9)
    assert is_as_loaded(path)
    os.utime(path, ns=(0, 5_900_000_000))
    assert not is_as_loaded(path)
    os.utime(path, ns=(0, 6_000_000_000))  # Python notices that
    assert is_as_loaded(path)
