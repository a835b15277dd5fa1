"""A terminal shows no run of a model that is then refused."""

import sys

import pytest

from conclave import Election, Map, Model, Optional, Range, Var, rule, when
from conclave.command import progress
from conclave.command.main import main
from conclave.refuting.first_runs import acceptance
from conclave.refuting.first_runs.acceptance import Acceptance
from conclave.semantics.compiler.checks import mistakes_in_source
from conclave.semantics.requests.progress import Progress


class Grabs(Election):
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def grab(self, i):
        when(self.may_grab(i))
        self.leads[i] = True

    def may_grab(self, i):
        return not self.leads[i]

    def is_leader(self, i):
        return self.leads[i]


class NodeAsTruth(Grabs):
    favorite = Var(Optional(Election.Node))

    def may_grab(self, i):
        return not self.favorite


class InRule(Grabs):
    def may_grab(self, i):
        return bool(self.leads)


class InLastNode(Grabs):
    def may_grab(self, i):
        return i < 3 or bool(self.leads)


class InTemporalProperty(Grabs):
    def can_elect(self):
        return bool(self.leads)


def test_a_test_that_takes_node_0_for_none_is_refused_without_compiling():
    (mistake,) = mistakes_in_source(NodeAsTruth(n=2))
    assert "self.favorite is false for 0 as well as for None" in str(mistake)


class CountsFromOne(Model):
    Node = Range(1, 3)
    owner = Var(Optional(Node))

    @rule(i=Node)
    def take(self, i):
        when(not self.owner)
        self.owner = i


def test_without_a_node_0_that_test_is_accepted():
    assert not mistakes_in_source(CountsFromOne())


@pytest.mark.parametrize(
    ("name", "status"),
    [
        pytest.param("Grabs", 1, marks=pytest.mark.middle),
        ("NodeAsTruth", 2),
        ("InRule", 2),
        ("InLastNode", 2),
        ("InTemporalProperty", 2),
    ],
)
def test_only_a_run_of_an_accepted_model_is_shown_early(name, status, capsys, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(progress, "_can_overwrite", lambda: True)
    monkeypatch.setattr(progress, "_QUIET_SECONDS", 0)
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    assert main(["run", f"{__file__}:{name}", "n=4", "--threads", "1"]) == status
    out = capsys.readouterr().out
    assert "The search goes on" in out if status == 1 else not out


def test_a_large_model_is_not_accepted_before_it_is_compiled(monkeypatch):
    monkeypatch.setattr(acceptance, "_SHARE_OF_TIME", 0)
    monkeypatch.setattr(acceptance, "_FIRST_WORK", 1)
    question = Acceptance(Grabs(n=4), ())
    assert not question.is_certain()
    monkeypatch.setattr(acceptance, "_FIRST_WORK", 10**6)
    assert question.is_certain()


def test_an_early_answer_waits_for_the_compiler(capsys, monkeypatch):
    monkeypatch.setattr(progress, "_can_overwrite", lambda: True)
    is_accepted = False
    with progress.progress_display(is_accepted=lambda: is_accepted) as display:
        display.on_easier_answer("uniqueness is violated")
        assert not capsys.readouterr().err
        is_accepted = True
        display.watch(Progress(""))
        assert "so far, uniqueness is violated" in capsys.readouterr().err
