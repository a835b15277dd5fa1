"""The premise that timing settles, held against a direct evaluation of formulas on lassos."""

from itertools import product
from types import SimpleNamespace

from hypothesis import given, settings
from hypothesis import strategies as st

from conclave.language.classes.bound_rules import Expiry
from conclave.language.formulas import formula as ltl
from conclave.language.rules import RuleKind
from conclave.language.timeouts.settling import once_timing_settles
from tests.random_cases import cases

RULES = [
    SimpleNamespace(name="tie", expiry=Expiry.TOGETHER, kind=RuleKind.FAULT, is_bounded=False, is_clocked_tie=False)
]


def combined(parts):
    unary = st.sampled_from([ltl.Not, ltl.Next, ltl.Eventually, ltl.Always])
    binary = st.sampled_from([ltl.And, ltl.Or, ltl.Implies, ltl.Until, ltl.WeakUntil, ltl.Release, ltl.LeadsTo])
    return st.builds(lambda make, *operands: make(*operands), unary, parts) | st.builds(
        lambda make, *operands: make(*operands), binary, parts, parts
    )


formulas = st.recursive(st.sampled_from([ltl.Atom("p"), ltl.Atom("q")]), combined, max_leaves=4)
letters = st.frozensets(st.sampled_from(["p", "q", "tie"]))
prefixes = st.lists(letters, max_size=2)
loops = st.lists(letters, min_size=1, max_size=2)


def holds(formula, prefix, loop):
    word = [*prefix, *loop]

    def after(k):
        return k + 1 if k + 1 < len(word) else len(prefix)

    def until(left, right, k):
        for _ in word:
            if at(right, k) or not at(left, k):
                return at(right, k)
            k = after(k)
        return False

    def at(part, k):
        match part:
            case ltl.Constant(value):
                return value
            case ltl.Atom(name) | ltl.StepAtom(name):
                return name in word[k]
            case ltl.Not(p):
                return not at(p, k)
            case ltl.Next(p):
                return at(p, after(k))
            case ltl.And(p, q):
                return at(p, k) and at(q, k)
            case ltl.Or(p, q):
                return at(p, k) or at(q, k)
            case ltl.Implies(p, q):
                return not at(p, k) or at(q, k)
            case ltl.Until(p, q):
                return until(p, q, k)
            case ltl.Eventually(p):
                return until(ltl.TRUE, p, k)
            case ltl.Always(p):
                return not until(ltl.TRUE, ~p, k)
            case ltl.Release(p, q):
                return not until(~p, ~q, k)
            case ltl.WeakUntil(p, q):
                return until(p, q, k) or at(ltl.Always(p), k)
            case ltl.LeadsTo(p, q):
                return at(ltl.Always(~p | ltl.Eventually(q)), k)
        raise AssertionError(part)

    return at(formula, 0)


@settings(max_examples=cases(600), derandomize=True)
@given(formulas, prefixes, loops)
def test_a_run_that_settles_is_judged_by_the_formula(formula, prefix, loop):
    loop = [letter - {"tie"} for letter in loop]
    assert holds(once_timing_settles(RULES, formula), prefix, loop) == holds(formula, prefix, loop)


@settings(max_examples=cases(600), derandomize=True)
@given(formulas)
def test_endless_ties_refute_only_what_a_finite_part_of_the_run_refutes(formula):
    settled = once_timing_settles(RULES, formula)
    for before, after in product([set(), {"p"}, {"q"}, {"p", "q"}], repeat=2):
        if holds(formula, [before] * 6, [after]):
            assert holds(settled, [], [before | {"tie"}])


def test_a_finite_run_refutes_the_safety_in_a_formula():
    p_until_q = ltl.Until(ltl.Atom("p"), ltl.Atom("q"))
    assert not holds(once_timing_settles(RULES, p_until_q), [], [{"tie"}])
    assert holds(once_timing_settles(RULES, p_until_q), [], [{"p", "tie"}])
