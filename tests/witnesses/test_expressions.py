"""Expressions at the edge of a type. The compiled step must give what Python gives."""

import pytest

from tests.semantics.frontend.beside_python import compare

pytestmark = pytest.mark.soundness

EXPRESSIONS = [
    # A value outside of a set's type is no member, although its code may be that of one.
    "sum((u, self.x + 7) in self.wide for u in (0, 1, 8))",
    "sum((u, self.x - 7) in self.wide for u in (1, 2))",
    "sum((self.x + u, v) in self.wide for u in (-2, 7) for v in (1, 7))",
    "(self.x + 3 in self.s) + 2 * (self.x - 3 in self.s)",
    "((self.maybe, 1) in self.wide) + 2 * ((3, self.maybe) in self.wide) + 4 * (self.maybe in self.s)",
]


@pytest.mark.parametrize("expression", EXPRESSIONS)
def test_the_value_is_that_of_python(expression):
    assert compare(f"self.out = int({expression})", states=30).steps == 30
