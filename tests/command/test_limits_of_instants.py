"""What the commands say about the clock offsets of a model with a skew."""

import pytest

from conclave.command.main import main
from conclave.command.reports.live.simulator import StepSimulator
from conclave.loading.find_model import find_model

STAMP = """
from conclave import *

class Stamp(Election):
    claims = ("uniqueness",)
    until = Var(Optional(Instant))
    leads = Var(bool)

    @rule(i=Election.Node, prompt=True)
    def stamp(self, i):
        when(i == 0 and self.until is None)
        self.until = self.now(i) + 5000

    @timeout(i=Election.Node, after=10)
    def look(self, i):
        when(i == 1 and self.until is not None and not self.leads)
        self.leads = self.now(i) < self.until

    def is_leader(self, i):
        return self.leads and i == 1
"""


@pytest.mark.parametrize(("wider", "hint"), [(4, "skew=640 --wider 16\n"), (32, ", and no --wider searches")])
def test_wider_is_proposed_only_if_it_tries_more_offsets(tmp_path, capsys, wider, hint):
    (tmp_path / "stamp.py").write_text(STAMP)
    assert main(["run", str(tmp_path / "stamp.py"), "n=2", "skew=640", "--wider", str(wider), "--verbose"]) == 0
    assert hint in capsys.readouterr().out


def test_too_many_offsets_are_the_reason_for_unknown(capsys):
    assert main(["run", "row-lease", "n=30", "skew=500"]) == 1
    output = capsys.readouterr().out
    assert "unknown: there are more than ten million initial states" in output
    assert "only zones" not in output and "worked alone" not in output


def test_initial_states_are_named_by_their_offsets():
    names = StepSimulator(find_model("row-lease")(n=2, skew=501)).describe_initial_states()
    assert names[0].startswith("clock offsets: all 0") and not any("_" in name for name in names)
