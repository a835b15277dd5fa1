"""No form of a false formula is proved, whether ticks search its model or zones do."""

import pytest

from conclave import (
    Model,
    Param,
    Range,
    Var,
    always,
    always_eventually,
    atom,
    eventually,
    eventually_always,
    leads_to,
    next_,
    recoverable,
    rule,
    step,
    temporal,
    timeout,
    until,
    when,
)
from tests.witnesses.marks import marks

pytestmark = pytest.mark.soundness

RED, GREEN, AMBER, OFF = range(4)


def shows(light, color):
    return light.color == color


red, green, amber, off = (atom(shows, arguments=(color,)) for color in range(4))


class Light(Model):
    """Red, green and amber follow each other. While it is green, the light may fail permanently."""

    wait = Param(23)
    color = Var(Range(4))

    @timeout(after=lambda m: (m.wait, m.wait + 1))
    def change(self):
        when(self.color != OFF)
        self.color = (self.color + 1) % 3

    @rule(fair=None)
    def fail(self):
        when(self.color == GREEN)
        self.color = OFF


FALSE = {
    "always": always(~amber),
    "eventually": eventually(amber),
    "a goal that only a failure reaches": eventually(off),
    "infinitely often": always_eventually(red),
    "permanently": eventually_always(off),
    "leads to": leads_to(green, amber),
    "a goal that a loop avoids": leads_to(amber, off),
    "until": until(red, amber),
    "until forever": until(~off, off),
    "the second conjunct": eventually(green) & eventually(amber),
    "a disjunction": eventually_always(~red) | eventually_always(~green),
    "a premise of fairness": ~always_eventually(green) | eventually(off),
    "a step that never ceases": eventually_always(~step("change")),
    "a premise about a step": always_eventually(step("change")) | eventually_always(red),
    "a dead end": recoverable(red),
}


@pytest.mark.parametrize("wait", [23, 1])
def test_no_false_formula_is_proved(wait):
    def declared(name, formula):
        def asked(self):
            return formula

        asked.__name__ = name
        return temporal(asked)

    formulas = {**FALSE, "a true one": leads_to(amber, red)}
    names = {name: name.replace(" ", "_") + "_holds" for name in formulas}
    model = type("Asked", (Light,), {names[name]: declared(names[name], one) for name, one in formulas.items()})
    found = marks(model, *(name.replace("_", " ") for name in names.values()), wait=wait)
    assert dict(zip(formulas, found, strict=True)) == {**dict.fromkeys(FALSE, "✗"), "a true one": "✓"}


@pytest.mark.parametrize("wait", [23, 1])
def test_a_formula_whose_predicate_fails_is_not_proved(wait):
    class Dividing(Light):
        def has_ratio(self):
            return 6 // (OFF - self.color) >= 0

        @temporal
        def keeps_a_ratio(self):
            return always_eventually(atom(type(self).has_ratio) | off)

    assert marks(Dividing, "keeps a ratio", wait=wait) not in "✓◐○"


class Blinker(Model):
    """After eight right guesses, the lamp blinks forever. The guesses hide that run from random runs."""

    guessed = Var(Range(9))
    has_failed = Var(bool)
    is_lit = Var(bool)

    @rule(digit=Range(4))
    def guess(self, digit):
        when(not self.has_failed and self.guessed < 8)
        if digit == self.guessed // 2:
            self.guessed += 1
        else:
            self.has_failed = True

    @rule
    def blink(self):
        when(self.guessed == 8)
        self.is_lit = not self.is_lit

    def is_dark(self):
        return not self.is_lit

    @temporal
    def goes_dark(self):
        return eventually(next_(always(self.is_dark)))


def test_an_expansion_that_postpones_an_until_does_not_subsume_one_that_fulfils_it():
    assert marks(Blinker, "goes dark") == "✗"
