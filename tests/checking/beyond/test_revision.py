"""What a verdict says if the runs beyond the horizon cannot be taken."""

from conclave import Model, Var, check, invariant, rule, within
from conclave.base import budgets
from conclave.base.deadline import OutOfTime
from conclave.refuting.walks import look


class Climb(Model):
    height = Var(int)

    @rule
    def climb(self):
        within(self.height < 2)
        self.height += 1

    @invariant
    def low(self):
        return self.height < 4


def test_a_note_says_that_no_run_was_tried(monkeypatch):
    assert check(Climb).violated
    monkeypatch.setattr(budgets, "WALK_STEPS", 0)
    assert any(note.startswith("no run beyond the horizon") for note in check(Climb).notes)


def test_the_bounded_proof_stands_if_their_time_runs_out(monkeypatch):
    def run_out(*_):
        raise OutOfTime

    monkeypatch.setattr(look, "look_beyond", run_out)
    result = check(Climb)
    assert result.verdict("low").sign == "◐" and result.is_cut_short
