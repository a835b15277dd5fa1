"""The form of a condition, which decides how much TLC evaluates, and names that do not clash."""

import pytest

from conclave.engines.tla.syntax import Names, atom, conjunction, disjunction, layout, negation, short_circuited

A, B, C = map(atom, "abc")
LONG = atom("a_test_that_is_long_enough_to_get_a_name_of_its_own")
ONE, OTHER = (atom(f"{name}[", LONG, "]") for name in "fg")
BOUND = r"(\E t1 \in {LONG} : "


@pytest.mark.parametrize(
    ("condition", "text"),
    [
        (conjunction(ONE, A, OTHER), rf"a /\ {BOUND}f[t1] /\ g[t1])"),
        (disjunction(conjunction(ONE, A), conjunction(A, OTHER)), rf"a /\ {BOUND}f[t1] \/ g[t1])"),
        (disjunction(A, conjunction(B, A)), "a"),
        (negation(disjunction(C, conjunction(ONE, OTHER, B))), rf"~(c \/ (b /\ {BOUND}f[t1] /\ g[t1])))"),
    ],
)
def test_short_tests_come_before_any_name_is_computed(condition, text):
    assert layout(short_circuited(condition, Names([])), 0).replace(layout(LONG, 0), "LONG") == text


@pytest.mark.quick
def test_no_definition_gets_the_name_of_a_temporary():
    names = Names([])
    temporary = next(names.temporaries())
    assert names.new(temporary) != temporary
