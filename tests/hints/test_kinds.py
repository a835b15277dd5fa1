"""Remarks depend on what a thing is, and not on how it is named or printed."""

import pytest

from conclave import atom, leads_to
from conclave.command.main import main
from conclave.engines.liveness.decide import find_vacuity
from conclave.specs.election import CAN_ELECT

NODE = """
import random
import time

leads = False
while True:
    leads = leads or {wins}
    time.sleep(1)
"""
PROGRAM = """
from conclave import Program

class Lottery(Program):
    script = "lottery.py"

    @property
    def leader(self):
        return self.me if self.globals.get("leads") else None
"""


@pytest.mark.middle
@pytest.mark.parametrize(
    ("wins", "is_random"),
    [("random.randint(0, 1) == 1", True), ("random.random() > 0.5", True), ("bool(print('chooses 1'))", False)],
    ids=["integer", "fraction", "output"],
)
def test_only_random_numbers_make_a_loop_improbable(wins, is_random, tmp_path, capsys):
    (tmp_path / "lottery.py").write_text(NODE.format(wins=wins))
    (tmp_path / "check_lottery.py").write_text(PROGRAM)
    assert main(["run", str(tmp_path / "check_lottery.py"), "n=1", "--property", "termination"]) == 1
    assert ("the same random numbers" in " ".join(capsys.readouterr().out.split())) == is_random


def test_only_the_standard_premise_says_that_no_leader_can_be_elected():
    def reason(premise):
        return find_vacuity(leads_to(premise, atom("done")), holds=lambda _: True)

    assert reason(CAN_ELECT) == "no leader can ever be elected"
    assert "can elect is never true" in reason(atom(lambda m: False, "can elect"))
