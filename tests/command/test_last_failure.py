"""After an edit, a check first replays the model's last counterexample."""

import os
import time

import pytest

from conclave.command.main import main
from conclave.loading.find_model import unload_edited
from conclave.semantics.requests.widening import WIDENING_SECONDS
from tests.engines.tables.models import source

STILL = "after the edit, the last counterexample still violates uniqueness"
SAFE = "30 + 25 * i", "30 + 500 * i"
QUESTION = "n=2", "longest_stall=60", "--property", "uniqueness"


@pytest.fixture
def run(tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(WIDENING_SECONDS, "0.01")

    def run(text=None, arguments=QUESTION, name="beats.py"):
        if text is not None:
            (tmp_path / name).write_text(text)
            later = time.time_ns() + 10**7  # the clock of files is coarse
            os.utime(tmp_path / name, ns=(later, later))
            unload_edited()
            time.sleep(0.02)
        status = main(["run", name, *arguments])
        output = capsys.readouterr()
        return status, " ".join(output.err.split())

    assert run(source()) == (1, "")
    return run


@pytest.mark.quick
def test_it_still_fails_and_needs_no_other(run, monkeypatch):
    monkeypatch.setattr("conclave.refuting.table_runs.table_runs.TableRuns._verdict", lambda *_: pytest.fail("another"))
    assert run(source("# a comment")) == (1, STILL)


def test_it_is_gone_if_its_steps_do_no_harm(run):
    status, said = run(source("def term_of(self, i): return i if self.is_leader(i) else 0"))
    assert status == 0 and said.startswith("after the edit, the last counterexample to uniqueness is gone: its")


def test_one_that_does_not_fit_is_named_once(run):
    status, said = run(source("", "pass", "pass", SAFE))
    assert status == 0 and said.startswith(
        "after the edit, the last counterexample to uniqueness no longer fits the model: step"
    )
    assert run() == (0, "")


def test_without_an_edit_nothing_is_said(run):
    assert run() == (1, "")


def test_each_model_has_its_own(run):
    assert run(source(), name="other.py") == (1, "")
    assert run(source("# a comment")) == (1, STILL)


@pytest.mark.parametrize(
    "arguments",
    [("n=3", *QUESTION[1:]), (*QUESTION[:-1], "termination"), (*QUESTION, "--json"), (*QUESTION, "--bounded")],
    ids=" ".join,
)
def test_another_question_does_not_get_it(run, arguments):
    assert "after the edit" not in run(source("# a comment"), arguments)[1]
