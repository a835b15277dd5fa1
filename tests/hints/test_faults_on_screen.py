"""The default output says if a fault has lost its effect, or if a parameter limits it."""

import pytest

from conclave import UNLIMITED, Election, Map, Param, Range, Var, check, fault, override, rule, timeout, when
from conclave.command.show import show_run


class First(Election):
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def lead(self, i):
        when(i == 0 and not self.leads[i])
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


class Undying(First):
    @override
    def crash(self, i):
        super().forget(i)
        self.leads[i] = False


class Inheriting(Undying):
    @override
    def crash(self, i):
        super().crash(i)


class Timed(Undying):
    @timeout(i=Election.Node, after=(997, 1000))
    def resign(self, i):
        when(self.leads[i])
        self.leads[i] = False


class Mortal(First):
    @override
    def crash(self, i):
        Election.crash(self, i)
        self.leads[i] = False


class Slipping(First):
    slips = Param(2, least=UNLIMITED)
    slipped = Var(Range(4))

    @fault
    def slip(self):
        when(self.slipped < 3)
        self.slipped += 1


def screen_of(run, capsys):
    show_run(run)
    return " ".join(capsys.readouterr().out.split())


@pytest.mark.parametrize(
    ("model", "engine", "notes"),
    [(Undying, "auto", 1), (Undying, "induction", 1), (Inheriting, "auto", 1), (Timed, "auto", 1), (Mortal, "auto", 0)],
)
def test_a_crash_without_effect_is_noted(capsys, model, engine, notes):
    run = check(model, n=2, crashes=1, properties="uniqueness", engine=engine)
    assert screen_of(run, capsys).count("crash does not call super().crash") == notes


@pytest.mark.parametrize(
    ("options", "phrase"),
    [({}, 'the fault "slip" at most 2 times'), ({"slips": 0}, "no slip (slips=0)")],
)
def test_the_limit_of_a_fault_is_covered(capsys, options, phrase):
    run = check(Slipping, n=2, properties="uniqueness", **options)
    assert phrase in screen_of(run, capsys).partition("covered")[2]


def test_an_unlimited_fault_names_no_limit(capsys):
    assert "slip at most" not in screen_of(check(Slipping, n=2, slips=UNLIMITED, properties="uniqueness"), capsys)
