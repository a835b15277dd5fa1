"""A wrong translation of a formula gives no verdict, even if the model has no run on which it is wrong."""

from dataclasses import replace

import pytest

from conclave import Model, Var, always, always_eventually, check, eventually, next_, rule, temporal, until
from conclave.engines.audit.discrepancy import AuditError
from conclave.engines.liveness.ltl import buchi, shapes, streett
from conclave.language.formulas import negation_normal_form
from conclave.language.formulas.formula import TRUE, Atom

pytestmark = pytest.mark.soundness

p, q = Atom("p"), Atom("q")


def ignoring_postponed(expansions):
    kept = []
    for branch in sorted(expansions, key=lambda branch: [*map(len, branch)]):
        if not any(weaker.literals <= branch.literals and weaker.pending <= branch.pending for weaker in kept):
            kept.append(branch)
    return kept


class Dark(Model):
    is_lit = Var(bool)

    @rule
    def switch_off(self):
        self.is_lit = False

    def is_dark(self):
        return not self.is_lit

    @temporal
    def goes_dark(self):
        return eventually(next_(always(self.is_dark)))


def test_a_wrong_automaton_stops_the_check(monkeypatch):
    monkeypatch.setattr(buchi, "_drop_subsumed", ignoring_postponed)
    with pytest.raises(AuditError, match=r"(?s)differs from its automaton.*then forever.*formula is True"):
        check(Dark, threads=1)


@pytest.mark.parametrize(
    "formula", [until(p, next_(next_(q))), always_eventually(p) & always_eventually(q), eventually(p & always(q))]
)
def test_each_lost_transition_is_noticed(formula):
    automaton = buchi.to_buchi(formula)
    for state, row in enumerate(automaton.transitions):
        rows = [*automaton.transitions]
        # No other transition replaces the one that requires the least, or all those that fulfil an until.
        weakest = min(row, key=lambda one: (one.positive | one.negative).bit_count())
        for lost in ([weakest], [one for one in row if one.accepts & 1]):
            rows[state] = tuple(one for one in row if one not in lost)
            if lost:
                with pytest.raises(AuditError):
                    buchi.audit_translation(formula, "automaton", replace(automaton, transitions=tuple(rows)).accepted)


def test_an_automaton_that_accepts_too_much_is_noticed():
    automaton = replace(buchi.to_buchi(always_eventually(p)), sets=0)
    with pytest.raises(AuditError, match="formula is False"):
        buchi.audit_translation(always_eventually(p), "automaton", automaton.accepted)


def test_a_wrong_normal_form_is_noticed(monkeypatch):
    """The automata of a formula and of its negation would still be complements."""
    monkeypatch.setattr(negation_normal_form, "make_next", lambda operand: operand)
    with pytest.raises(AuditError):
        buchi.to_buchi(until(p, next_(q)))


def test_a_wrong_shape_is_noticed(monkeypatch):
    match = shapes._match_shape
    monkeypatch.setattr(shapes, "_match_shape", lambda formula: replace(match(formula), trigger=None))
    with pytest.raises(AuditError, match="its shape"):
        shapes.shape_of(always(~p | eventually(q)))


def test_a_wrong_streett_pair_is_noticed(monkeypatch):
    as_pair = streett._as_pair
    monkeypatch.setattr(streett, "_as_pair", lambda formula: (one := as_pair(formula)) and replace(one, request=TRUE))
    with pytest.raises(AuditError, match="Streett"):
        streett.split_negation(~(~always_eventually(p) | always_eventually(q)) | eventually(p & q))
