"""What lowering decides about Python: scopes, truth tests, order of evaluation, and arguments."""

from __future__ import annotations

import pytest

from conclave.base.errors import ModelMistake
from conclave.semantics.frontend import core
from conclave.semantics.frontend.binding import bind, default_of
from conclave.semantics.frontend.lowering import lower

pytestmark = pytest.mark.quick

j = 7


def scopes(xs):
    return [j for j in xs if (last := j)], j, last


def test_the_names_of_a_generator_are_its_own() -> None:
    names = [(type(one).__name__, one.name) for one in lower(scopes).nodes if isinstance(one, core.Local | core.Outer)]
    assert names[-2:] == [("Outer", "j"), ("Local", "last")]
    assert ("Outer", "j") not in names[:-2]


def junctions(a, b):
    if a or b:
        return a or b
    return None


def test_operands_become_conditions_only_in_a_test() -> None:
    asked, returned = (one for one in lower(junctions).nodes if isinstance(one, core.Junction))
    assert [type(one) for one in asked.operands] == [core.Truth] * 2
    assert [type(one) for one in returned.operands] == [core.Local] * 2


def chained(f):
    return 0 < f() < 3


def test_the_middle_of_a_comparison_is_evaluated_once() -> None:
    assert sum(isinstance(one, core.Call) for one in lower(chained).nodes) == 1


def signature(a, /, b, c=3, *rest, d, e=5):
    return {"a": a, "b": b, "c": c, "rest": rest, "d": d, "e": e}


@pytest.mark.parametrize("count", range(5))
@pytest.mark.parametrize("names", ["", "d", "ad", "bd", "cde", "bcd", "dx"])
def test_arguments_are_bound_as_python_binds_them(count: int, names: str) -> None:
    function, arguments, named = lower(signature), range(count), {name: name for name in names}
    try:
        expected = signature(*arguments, **named)
    except TypeError:
        with pytest.raises(ModelMistake):
            bind(function, arguments, named, None, lambda name: default_of(function, name))
    else:
        assert bind(function, arguments, named, None, lambda name: default_of(function, name)) == expected
