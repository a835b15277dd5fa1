"""Messages appear as the model spells them."""

from pathlib import Path

from tests.command.features.commands import command

MODEL = """\
from typing import Literal
from conclave import *
class Race(Election):
    n = Param(2)
    leads = Map(Election.Node, bool)
    heard = Map(Election.Node, bool)
    net = Network(Election.Node, carries={carries})
    @rule(i=Election.Node)
    def win(self, i):
        when(not self.leads[i] and not self.heard[i] and {guard})
        self.leads[i] = True
        self.net.send(i, 1 - i, {content})
    @receive(net)
    def hear(self, i, sender, message):
        self.heard[i] = True
    def is_leader(self, i):
        return self.leads[i]
    def is_heard(self):
        return self.heard[1]
    @temporal
    def arrives(self):
        return eventually(self.is_heard)
"""


def run(folder: Path, *words: str, **parts: str) -> str:
    (folder / "race.py").write_text(MODEL.format(**parts))
    return command("run", str(folder / "race.py"), *words)[1]


def test_a_message_without_content_is_not_none(tmp_path: Path) -> None:
    output = run(tmp_path, "--property", "uniqueness", carries="None", content="None", guard="True")
    assert "0 → 1: a message (sent in step" in output


def test_a_sentence_keeps_the_spelling_of_a_message(tmp_path: Path) -> None:
    carries = "Literal['ask', 'grant']"
    output = run(tmp_path, "losses=1", "--property", "arrives", carries=carries, content="'ask'", guard="i == 0")
    assert ". ask from node 0 to node 1 is lost" in output
