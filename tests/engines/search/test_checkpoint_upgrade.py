"""Checkpoints outlive changes of Conclave and of how a question is typed, and no change of the model gets past one."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from conclave.base.errors import UsageError
from conclave.checking.run_engine import run_engine
from conclave.engines.search import checkpoint_upgrade
from conclave.engines.search.disk.disk_search import DiskSearch
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.engines.search.resumable import ResumableSearch
from conclave.engines.search.search import SearchStatus
from conclave.loading.find_model import find_model, unload_edited
from conclave.semantics.native import assembly, layout
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run
from tests.editing import edited
from tests.random_cases import large

MODEL = """\
from conclave import Map, Model, Param, Range, Var, fault, invariant, rule, when


class Dials(Model):
    n = Param(2)
    top = Param(1)
    jams = Param(0)
    dial = Map(Range(n), Range(top + 1))
    wide = Map(Range(n), Range(1 << 20))
    # more

    @rule(i=Range(n))
    def turn(self, i):
        when(self.dial[i] < self.top)
        self.dial[i] += 1
        self.wide[i] = self.dial[i] * 1000

    @rule(i=Range(n))
    def reset(self, i):
        when(self.dial[i] == 3)
        self.dial[i] = 0
        self.wide[i] = 0

    @invariant
    def in_range(self):
        return all(self.dial[i] <= self.top for i in range(self.n))

    @invariant
    def first_is_low(self):
        return self.dial[0] < 2
"""
SWITCHED_OFF = "@fault\n    def jam(self):\n        when(self.jams > 0)\n        self.dial[0] = 0"
N, TOP = 6, 7
STATES = (TOP + 1) ** N
TRANSITIONS = N * (TOP + 1) * (TOP + 1) ** (N - 1)
"""Of the values of a dial, all but the highest can be turned, and one can be reset."""
MEMORY = {"memory": 1 << 28, "disk": 100_000}


def run_of(folder: Path, text: str = MODEL, memory: int = 1 << 28, turned: bool = False) -> Run:
    (folder / "dials.py").write_text(text)
    unload_edited()
    order = slice(None, None, -1 if turned else 1)
    model = find_model(str(folder / "dials.py"))(**dict([("n", N), ("top", TOP)][order]))
    options = {"checkpoint": folder / "kept", "exhaustive": True}
    properties = ["in range", "first is low"][order]
    return run_engine(Request(model, "dials", properties, memory, threads=1, options=options))


@pytest.fixture(params=MEMORY, scope="module")
def written(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A checkpoint of each kind; that on disk is saved in the middle of a level."""
    folder = tmp_path_factory.mktemp("written")

    def advance(self: ResumableSearch, seconds: float) -> SearchStatus:
        found = self.current
        while found.depth < 15 or (isinstance(found, DiskSearch) and not (found.can_save and found._position)):
            found.advance(1e-5)
        assert isinstance(found, DiskSearch if request.param == "disk" else MemorySearch)
        self._save()
        raise KeyboardInterrupt

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ResumableSearch, "advance", advance)
        patch.setattr("os.fsync", lambda _: None)
        assert run_of(folder, memory=MEMORY[request.param]).interrupted
    return folder / "kept"


@pytest.fixture(autouse=True)
def _copied(written: Path, tmp_path: Path) -> None:
    shutil.copytree(written, tmp_path / "kept")


def upgrade(monkeypatch: pytest.MonkeyPatch, moves_cells: bool = False) -> None:
    """Be a Conclave that writes other code for the same steps, and trusts checkpoints of any size."""
    text, arrange = assembly.ModuleBuilder.text, layout.pack_into_words
    monkeypatch.setattr(checkpoint_upgrade, "version_digest", lambda: "another")
    monkeypatch.setattr(checkpoint_upgrade, "MAX_REPEATED_TRANSITIONS", 0)
    monkeypatch.setattr(assembly.ModuleBuilder, "text", lambda self: text(self) + "\n; other code\n")
    if moves_cells:
        monkeypatch.setattr(layout, "pack_into_words", lambda *given: [word[::-1] for word in arrange(*given)[::-1]])


def is_confirmed(run: Run) -> bool:
    """Whether the search went to the depth of the checkpoint again; in any case it has to be resumed, and right."""
    assert run.figures is not None
    assert (run.figures.states, run.figures.transitions, run.figures.complete) == (STATES, TRANSITIONS, True)
    assert 0 < (run.figures.resumed or 0) < STATES
    assert {rule.name: rule.enabled for rule in run.rules}["reset"] == STATES - TOP**N
    assert [(one.property, len(one.trace)) for one in run.verdicts if one.trace] == [("first is low", 2)]
    return any("confirmed by a search" in note for note in run.notes)


def test_the_order_of_parameters_and_properties(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(checkpoint_upgrade, "MAX_REPEATED_TRANSITIONS", 0)
    assert not is_confirmed(run_of(tmp_path, turned=True))


def test_a_rule_that_is_switched_off(tmp_path: Path) -> None:
    assert not is_confirmed(run_of(tmp_path, edited(MODEL, "# more", SWITCHED_OFF)))


def test_other_code_for_the_same_text(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    upgrade(monkeypatch)
    assert not is_confirmed(run_of(tmp_path, edited(MODEL, "# more", '"""A remark."""')))


def test_another_layout(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    upgrade(monkeypatch, moves_cells=True)
    assert is_confirmed(run_of(tmp_path))
    assert not (tmp_path / "kept").exists()


@pytest.mark.parametrize("is_upgraded", [large(False), True])
def test_a_change_in_one_state(is_upgraded: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """No sample would meet it."""
    if is_upgraded:
        upgrade(monkeypatch)
    before = {path: path.read_bytes() for path in (tmp_path / "kept").iterdir()}
    rare = "int(all(self.dial[j] == 2 for j in range(self.n)))"
    with pytest.raises(UsageError, match="of the model as it was"):
        run_of(tmp_path, edited(MODEL, "* 1000", f"* 1000 + {rare}"))
    assert {path: path.read_bytes() for path in (tmp_path / "kept").iterdir()}.items() <= before.items()
    assert is_confirmed(run_of(tmp_path)) is False
