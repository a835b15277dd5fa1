"""What the output says of initial states, and of how a model was read."""

import pytest

from conclave import Election, Model, check
from conclave.base.errors import ModelMistake
from conclave.command.reports.run_page import run_report
from conclave.command.show import show_run
from conclave.hints.lints import reading_notes
from tests.language.own_names import derive

WAIT = "\n    @rule\n    def wait(self):\n        self.level[0] = 1"


@pytest.mark.parametrize(
    ("declaration", "initial", "is_noted"),
    [
        ("Map(Range(3), Range(3), initial=Among([1, 2]))", 2, True),
        ("Map(Range(3), Range(3), initial=lambda m: Among([1, 2]))", 2, True),
        ("Map(Range(3), Var(Range(3), initial=Among([1, 2])))", 2**3, False),
        ("Map(Range(2), Range(3), initial=Among([[1, 1], [2, 2]]))", 2, False),
        ("Map(Range(3), Range(3), initial=1)", 1, False),
    ],
)
def test_initial_states_are_counted_and_among_is_explained(declaration, initial, is_noted, capsys):
    run = check(derive(Model, f"    vote = {declaration}{WAIT}"), engine="explorer")
    show_run(run, verbose=True)
    for text in (capsys.readouterr().out, run_report(run)):
        assert (f"{initial} initial states" in text) == (initial > 1)
        assert ("all keys of vote start with the same value" in text) == is_noted


@pytest.mark.parametrize(("guard", "is_noted"), [("self.level[0] < self.slips", True), ("self.slips != 0", False)])
def test_a_parameter_that_bounds_a_fault_besides_is_noted(guard, is_noted):
    body = f"""
    slips = Param(1)
    @fault
    def slip(self):
        self.level[0] = 0
    @rule
    def climb(self):
        when({guard})
        self.level[0] = 1
"""
    assert bool(reading_notes(derive(Model, body)())) == is_noted


def test_report_does_not_describe_a_model_with_the_docstring_of_its_base():
    run = check(derive(Model, f"    vote = Var(bool){WAIT}"), engine="explorer")
    assert Model.__doc__.partition("\n")[0] not in run_report(run)


@pytest.mark.parametrize(
    ("declared", "statement", "is_noted"),
    [
        ("k=Range(8), random=True", "self.priority[i] = k", True),
        ("k=Uniform(Range(8)), random=True", "self.priority[i] = k", False),
        ("k=Range(8)", "self.priority[i] = k", False),
        ("k=Range(8), random=True", "self.asked[k] = True", False),
        ("k=Election.Node, random=True", "self.priority[i] = k", False),
    ],
)
def test_a_parameter_that_random_does_not_draw_is_noted(declared, statement, is_noted):
    body = f"""
    priority = Map(Election.Node, Range(8))
    asked = Map(Range(8), bool)
    @timeout(i=Election.Node, {declared}, after=(3, 6))
    def stand(self, i, k):
        {statement}
    def is_leader(self, i):
        return False
"""
    assert ("write k=Uniform(...)" in " ".join(reading_notes(derive(Election, body)()))) == is_noted


def test_a_restart_without_the_undrawn_parameter_says_how_to_draw():
    body = """
    @timeout(i=Election.Node, k=Range(8), after=(3, 6), random=True)
    def stand(self, i, k):
        restart_timer(self.stand, i)
    def is_leader(self, i):
        return False
"""
    with pytest.raises(ModelMistake, match=r"declare k=Uniform"):
        check(derive(Election, body), n=2)
