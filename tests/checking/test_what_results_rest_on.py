"""A result names strong fairness, terminal states and stale leaders."""

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from conclave.command.as_json import run_as_dict
from conclave.command.show_scope import notes_text, scope_text
from conclave.refuting.stale_leader import STALE_LEADER
from conclave.semantics.results.assumptions import AssumptionKind
from conclave.semantics.results.verdict import Verdict
from tests.editing import edited
from tests.language.snippets import load_class

DOOR = """
from conclave import Election, Map, Var, rule, when

class Door(Election):
    claims = ("uniqueness", "termination")
    is_open = Var(bool)
    leads = Map(Election.Node, bool)

    @rule(fair="strong")
    def toggle(self):
        self.is_open = not self.is_open

    @rule(i=Election.Node, fair="strong")
    def enter(self, i):
        when(self.is_open and not any(self.leads.values()))
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""

LOCKS = """
from conclave import Map, Model, Range, invariant, rule, when

class Locks(Model):
    holder = Map(Range(2), Range(3), initial=2)

    @rule(i=Range(2), k=Range(2))
    def take(self, i, k):
        when(self.holder[k] == 2)
        self.holder[k] = i

    @rule(i=Range(2))
    def release(self, i):
        when(self.holder[0] == i and self.holder[1] == i)
        self.holder[0] = 2
        self.holder[1] = 2

    @invariant
    def is_in_range(self):
        return self.holder[0] <= 2
"""
ORDERED_LOCKS = edited(LOCKS, "self.holder[k] == 2)", "self.holder[k] == 2 and (k == 0 or self.holder[0] == i))")

SUCCESSOR = """
from conclave import Election, Map, Param, invariant, rule, when

class Successor(Election):
    claims = ("uniqueness", "recovery")
    steps_down = Param(False)
    leads = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])

    @rule
    def take_over(self):
        when(not self.leads[1] and not self.can_hear(1, 0))
        self.leads[1] = True

    @rule
    def step_down(self):
        when(self.leads[0] and self.leads[1] and (self.steps_down or self.can_hear(0, 1)))
        self.leads[0] = False

    def is_leader(self, i):
        return self.leads[i]

    def term_of(self, i):
        return int(i == 1 and self.leads[1])
"""


def strongly_fair(proof: Verdict) -> list[str]:
    assert proof.is_proof
    return [one.subject for one in proof.assumptions if one.kind is AssumptionKind.STRONG_FAIRNESS]


def test_a_proof_names_the_strong_fairness_that_it_needs():
    result = check(load_class(DOOR), n=2)
    assert strongly_fair(result.verdict("termination")) == ["enter"]
    assert not strongly_fair(result.verdict("uniqueness"))
    assert "enter is strongly fair" in scope_text(result, result.verdicts)
    assert "fairness: strong for toggle, enter" in scope_text(result, result.verdicts, verbose=True)
    assert run_as_dict(result)["fairness"] == {"toggle": "strong", "enter": "strong"}


@pytest.mark.parametrize("group", ["", " per rule", " per node", " per rule and node"])
@pytest.mark.parametrize("guard", ["(self.is_open)", "True"])
def test_strong_fairness_is_named_exactly_if_the_weak_model_fails(guard, group):
    source = edited(DOOR, "self.is_open and", f"{guard} and")
    strong = edited(source, 'Node, fair="strong"', f'Node, fair="strong{group}"')
    weak = check(load_class(edited(source, 'Node, fair="strong"', f'Node, fair="weak{group}"')), n=3)
    assert bool(strongly_fair(check(load_class(strong), n=3).verdict("termination"))) == bool(weak.violated)


def test_an_engine_without_a_graph_names_all_strong_fairness():
    assert strongly_fair(check(load_class(DOOR), n=2, engine="bdd").verdict("termination")) == ["toggle", "enter"]


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("engine", ["explorer", "por", "bdd", "pdr"])
def test_a_deadlock_violates_only_the_property_that_forbids_it(engine):
    def mark(source: str) -> str:
        return check(load_class(source), properties="no_deadlock", engine=engine).verdict("no deadlock").sign

    assert mark(LOCKS) == "✗"
    assert mark(ORDERED_LOCKS) == "✓"


def test_a_terminal_state_is_noted_and_fails_only_if_claimed():
    result = check(load_class(LOCKS))
    assert result.holds and "--property no_deadlock" in notes_text(result)
    assert "terminal" not in notes_text(check(load_class(ORDERED_LOCKS)))
    for claims in ('("no_deadlock",)', '("no_deadlock")', '{"no_deadlock"}'):
        assert [*check(load_class(f"{LOCKS}    claims = {claims}")).violated] == ["no deadlock"]


@pytest.mark.parametrize("name", ["no_deadlocks", "deadlock", "NoDeadlock"])
def test_a_misspelled_claim_of_a_plain_model_is_refused(name):
    with pytest.raises(ModelMistake, match=r"there is no claim .*\s+write .no_deadlock"):
        check(load_class(f'{LOCKS}    claims = ("{name}",)'))


def test_a_plain_model_may_have_claims_of_its_own():
    assert check(load_class(f'{LOCKS}    claims = ("insurance", "warranty")')).holds


def test_a_property_of_the_model_keeps_its_name():
    locks = load_class(edited(LOCKS, "is_in_range", "no_deadlock"))
    assert check(locks, properties="no_deadlock").holds and "no_deadlock" not in notes_text(check(locks))

    own = load_class(
        SUCCESSOR + "    @invariant\n    def no_stale_leader(self):\n        return self.leads[0] or self.leads[1]"
    )
    assert check(own, n=2, cut_links=2, properties="no_stale_leader").holds
    assert STALE_LEADER not in check(own, n=2, cut_links=2).notes


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("steps_down", [False, True])
def test_a_stale_leader_is_noted_and_fails_only_if_claimed(steps_down):
    result = check(load_class(SUCCESSOR), n=2, cut_links=2, steps_down=steps_down)
    assert result.holds and (STALE_LEADER in result.notes) != steps_down

    claimed = load_class(edited(SUCCESSOR, '"recovery"', '"no stale leader"'))
    assert check(claimed, n=2, cut_links=2, steps_down=steps_down).holds == steps_down


def test_a_stale_leader_is_noted_in_a_model_with_stalls():
    timed = edited(SUCCESSOR, "@rule\n    def take_over", "@timeout(after=2)\n    def take_over")
    timed = edited(timed, "rule, when", "rule, timeout, when")
    assert STALE_LEADER in check(load_class(timed), n=2, cut_links=2, slow_links=1).notes
