"""Whenever the old version of a model reads a file, it reads the file of its commit."""

from __future__ import annotations

import sys
from operator import methodcaller

import pytest

from conclave.base.sent_files import PACKAGE
from conclave.base.worker import FreshWorker
from conclave.command.common import EXIT_FAILED
from conclave.command.main import main
from conclave.loading.versions import old_tree
from tests.command.repositories import git
from tests.random_cases import some

HEADER = """
import importlib, pathlib, sys
from conclave import *

def limit():
    sys.limits_read.append((pathlib.Path(__file__).with_name("limit.py").read_text().split()[-1], {read}))
    return int(sys.limits_read[-1][1])
"""
READS = {
    "file": 'pathlib.Path("limit.py").read_text().split()[-1]',
    "import": 'str(importlib.import_module("limit").LIMIT)',
}
CLIMB = """
class M(Model):
    {x}
    top = Var(Range(20), initial=lambda m: limit())

    @rule
    def up(self):
        when({size} < self.top)
        {grow}

    @invariant
    def small(self):
        return {size} < 8

    @temporal
    def rises(self):
        return eventually(atom(self.is_at, arguments=(limit(),)))

    def is_at(self, level):
        return {size} == level
"""
MODELS = {
    "range": CLIMB.format(x="x = Var(Range(20))", size="self.x", grow="self.x += 1"),
    "int": CLIMB.format(x="x = Var(int)", size="self.x", grow="self.x += 1"),
    "queue": CLIMB.format(x="x = Fifo(Bool)", size="len(self.x)", grow="self.x.append(True)"),
    "counter": CLIMB.format(
        x="x = Var(Range(20))\n    Term = Counter(spread=1)\n    term = Var(Term)",
        size="self.x",
        grow="self.x += 1; self.term += 1",
    ),
}


@pytest.mark.parametrize(("read", "old", "new"), [("file", "6", "9"), ("import", "9", "6")])
@pytest.mark.parametrize("model", some([*MODELS], 1))
def test_each_version_reads_its_own_files(model, read, old, new, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    monkeypatch.setattr(sys, "limits_read", [], raising=False)
    (tmp_path / "m.py").write_text(HEADER.format(read=READS[read]) + MODELS[model])
    (tmp_path / "limit.py").write_text(f"LIMIT = {old}")
    for words in (["init"], ["add", "-A"], ["commit", "-m", "old"]):
        git(*words)
    (tmp_path / "limit.py").write_text(f"LIMIT = {new}")
    try:
        assert main(["diff", "--since", "HEAD", "--summary", "summary.md"]) == EXIT_FAILED
    finally:
        sys.modules.pop("limit", None)
    assert set(sys.limits_read) == {("6", "6"), ("9", "9")}
    verdicts = {"6": "holds", "9": "violated in 8 steps"}
    assert f"small: {verdicts[old]} → {verdicts[new]}" in capsys.readouterr().out


def test_a_child_process_does_not_run_the_checker_of_the_old_tree(tmp_path):
    (tmp_path / PACKAGE.parent.name / "conclave").mkdir(parents=True)
    (tmp_path / PACKAGE.parent.name / "conclave" / "__init__.py").write_text("raise SystemExit(7)")
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(PACKAGE.parent)
        with old_tree.OldTree("HEAD", PACKAGE.resolve().parents[1], tmp_path).entered():
            worker = FreshWorker("three", methodcaller("send", 3))
    assert worker.receive() == 3
