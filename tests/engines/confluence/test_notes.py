"""What ``por`` says about a result is true: where its figures come from, and why a model is not reduced."""

from pathlib import Path

import pytest

from conclave import check

MODEL = """
from conclave import *


class Greetings(Model):
    Node = Range(2)
    phase = Map(Node, Range(3))
    net = Network(Node, carries=Range(3){network})

    @rule(i=Node)
    def greet(self, i):
        when(self.phase[i] < 2)
        self.phase[i] += 1
        self.net.send(i, 1 - i, self.phase[i])

    @receive(net{fairness})
    def hear(self, i, sender, message):
        {hear}
"""


def greetings(folder: Path, network: str = "", fairness: str = "", hear: str = "pass") -> str:
    file = folder / "greetings.py"
    file.write_text(MODEL.format(network=network, fairness=fairness, hear=hear))
    return str(file)


def test_all_figures_are_those_of_the_explorer_if_it_decides_everything(tmp_path: Path) -> None:
    model = greetings(tmp_path, network=", capacity=2")
    run = check(model, engine="por")
    truth = check(model, engine="explorer")
    assert "no model error: by a search without the reduction" in run.notes
    for figure in ("states", "transitions", "depth", "terminal"):
        assert getattr(run.figures, figure) == getattr(truth.figures, figure)


@pytest.mark.parametrize(
    ("hear", "reason"),
    [
        ("self.phase[i] = max(self.phase[i], min(2, self.net.count(i, sender)))", "computes with the number"),
        ("assert sum(m for m in self.net.between(i, sender)) < 9", "one by one"),
        ("assert all(m <= self.phase[i] for m in self.net.between(i, sender))", "with its variables"),
        ("assert all(m != 1 for m in self.net.between(sender, i))", "after changing it"),
    ],
)
def test_the_note_names_what_the_model_does_with_a_link(hear: str, reason: str, tmp_path: Path) -> None:
    run = check(greetings(tmp_path, hear=hear), engine="por")
    assert any(reason in note for note in run.notes), run.notes
