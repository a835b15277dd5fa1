"""Actors and programs with a violation that one careless condition in their environment would hide."""

import pytest

from conclave import Actor, check
from tests.systems.actors.written_actors import written
from tests.systems.programs.program_files import write_program
from tests.witnesses.marks import marks

pytestmark = [
    pytest.mark.soundness,
    pytest.mark.usefixtures("short_audit"),
    pytest.mark.filterwarnings("ignore:the model has only one state"),
]


class Waits(Actor):
    """Node 1 takes over only if no other actor runs. Node 0 leads, and does so again after a restart."""

    def on_start(self):
        if self.me == 0:
            self.leader = 0
        else:
            self.set_timer("take over")

    def awaits_actor(self, timer, other):
        return True

    def on_timeout(self, timer):
        self.leader = self.me


@pytest.mark.parametrize(("faults", "mark"), [(1, "✗"), (0, "✓")])
def test_only_a_running_actor_holds_back_a_timer(faults, mark):
    assert marks(Waits, "uniqueness", n=2, crashes=faults, restarts=faults) == mark


class Counts(Actor):
    """Each node leads if it has one other."""

    def on_start(self):
        if self.others == [1 - self.me]:
            self.leader = self.me


def test_the_others_are_all_but_oneself():
    assert marks(Counts, "uniqueness", n=2) == "✗"


def test_an_invariant_reads_the_globals_of_its_own_process(tmp_path):
    members = "@invariant\ndef is_calm(self): return not alarms"
    path = write_program(tmp_path, "alarms.append(1)\ntime.sleep(1)", "alarms = []", members)
    assert check(path, n=1, properties="is calm").verdict("is calm").sign == "✗"


PLAN = "def plan():\n    yield from (0, 0, 0, 1)\n"
"""Only a position tells its states apart, which Python 3.15 keeps in no iterator."""


def test_an_actor_gets_to_the_end_of_a_yield_from(tmp_path):
    path = written(tmp_path, "if next(self.plan, 0):\n    self.leader = self.me", start="self.plan = plan()", top=PLAN)
    assert marks(path, "uniqueness", n=2) == "✗"
