"""A constant that a class derives from n has Python's value for every n, or is not translated."""

import operator
from itertools import product

import z3

from conclave import Anything
from conclave.engines.every_n.translation.declarations import vocabulary_of
from conclave.engines.every_n.translation.kinds import declared_value
from conclave.engines.every_n.translation.signature import N
from conclave.engines.every_n.translation.translator import RuleTranslator
from conclave.models.chang_roberts import ChangRoberts


def test_arithmetic_on_n() -> None:
    translator = RuleTranslator(vocabulary_of(ChangRoberts()))
    n = ChangRoberts.n
    operators = (operator.add, operator.sub, operator.mul, operator.floordiv, operator.mod)
    translated = 0
    for left, operation, right in product((n, 9 - n, n * 0.5, (n > 40) * 3), operators, (-2, 1, 2)):
        expression = operation(left, right)
        term = declared_value(translator, expression)
        if term is Anything:
            continue
        translated += 1
        for nodes in (3, 41):
            is_right = z3.substitute(term, (N, z3.IntVal(nodes))) == expression.compute({"n": nodes})
            assert z3.is_true(z3.simplify(is_right)), expression
    assert translated >= 26
