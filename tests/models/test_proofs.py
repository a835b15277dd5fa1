"""The lemmas and measures in ``specs/proofs`` belong to their models, to subclasses, and to copies of a model."""

from __future__ import annotations

import inspect
import runpy
from importlib import import_module
from pathlib import Path

import pytest

from conclave import Model, check
from conclave.language.classes.marks import LEMMA, MEASURE, marked_names
from conclave.specs import proofs

FILES = sorted(path.stem for path in Path(proofs.__file__).parent.glob("[!_]*.py"))


def proved_in(names: dict[str, object]) -> type[Model]:
    (model,) = (
        one
        for one in names.values()
        if inspect.isclass(one) and "__proof__" in vars(one) and one.__module__ == names["__name__"]
    )
    return model


@pytest.mark.parametrize("file", FILES)
def test_subclasses_inherit_the_proof_in_its_order(file: str) -> None:
    written = vars(import_module(f"conclave.specs.proofs.{file}").Proof)
    heir = type("Heir", (proved_in(vars(import_module(f"conclave.models.{file}"))),), {})
    assert marked_names(heir, LEMMA)
    for kind in (LEMMA, MEASURE):
        assert list(marked_names(heir, kind)) == [name for name, one in written.items() if hasattr(one, kind)]


@pytest.mark.parametrize("file", FILES)
def test_the_proof_of_a_copy_reads_the_names_of_the_copy(file: str) -> None:
    copy = runpy.run_path(inspect.getfile(import_module(f"conclave.models.{file}")), run_name="copied")
    model = proved_in(copy)
    own = {name: one for name, one in copy.items() if inspect.isclass(one) and one.__module__ == "copied"}
    text = inspect.getsource(import_module(f"conclave.specs.proofs.{file}").Proof)
    read = getattr(model, marked_names(model, LEMMA)[0]).__globals__
    assert [name for name in own if f"{name}." in text and read[name] is not own[name]] == []


@pytest.mark.filterwarnings("ignore:no node leads")
def test_a_lemma_is_checked_in_a_copy(tmp_path: Path) -> None:
    text = inspect.getsource(import_module("conclave.models.randomized"))
    (tmp_path / "same.py").write_text(text)
    mistake = "\n    def tell(self, i, number):\n        self.status[i] = Status.COUNTING\n"
    (tmp_path / "wrong.py").write_text(text + mistake)
    lemma = "nodes that count have drawn"
    assert check(str(tmp_path / "same.py"), properties=[lemma], n=2).holds
    assert lemma in check(str(tmp_path / "wrong.py"), properties=[lemma], n=2).violated
