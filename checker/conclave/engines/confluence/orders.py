"""Makes a condition depend only on the order of saturated numbers, so that it means the same for the real ones.

If no step leaves such a condition, no real step does: it has a twin with narrow gaps, provided that ``int`` has room.
"""

from collections.abc import Collection
from functools import reduce
from itertools import permutations
from operator import or_

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.engines.confluence.abstract_steps import Abstraction
from conclave.engines.search.symmetry.renaming import cells_of
from conclave.semantics.interpreter.gaps import NumberClass
from conclave.semantics.interpreter.number_slots import number_slots
from conclave.semantics.transitions.expr import Expr

_MAX_ORDERS = 2000


def for_all_gaps(
    abstraction: Abstraction, numbers: NumberClass, condition: Bdd, cells: Collection[int], is_valid: Bdd
) -> Bdd:
    """Return the valid states in which a condition on ``cells`` holds however wide the gaps of a class are."""
    variables = abstraction.variables
    system = variables.system
    terms = system.terms
    contents = cells_of(terms, system)
    # A step reads the variables and one message, and the condition is about another.
    fields = {(slot.variable, slot.field) for slot in numbers.slots if slot.field is not None}
    at_once = sum(slot.field is None for slot in numbers.slots) + 2 * len(fields)

    values = []
    tests: list[Expr] = []
    bits: list[Bdd] = []
    for slot in sorted(numbers.slots, key=str):
        cell = system.places[slot.variable][1][slot.leaf]
        encoding = number_slots(system.model)[slot]
        is_in_collection = slot.field is not None and slot.variable not in system.model.networks
        if is_in_collection or numbers.anchor + at_once * (numbers.reach + 1) + numbers.increase > encoding.type.most:
            return variables.false
        if cell in cells:
            code = contents[cell]
            if slot.field is not None:
                code = terms.extract(terms.item(code, terms.int(0)), encoding.shift, encoding.bits)
            values.append(terms.sub(code, terms.int(encoding.offset)))
            tests += (terms.le(values[-1], terms.int(k)) for k in range(values[-1].low, numbers.anchor + 1))
            bits += variables.of(cell)[encoding.shift :][: encoding.bits or None]

    orders = [is_valid]
    for test in map(abstraction.truth, [*tests, *(terms.lt(*pair) for pair in permutations(values, 2))]):
        orders = [part for order in orders for part in (order & test, order & ~test) if part.satisfiable()]
        if len(orders) > _MAX_ORDERS:
            return variables.false
    cube = variables.conjunction(bits)
    return reduce(or_, (order & ~(order & ~condition).exists(cube) for order in orders), variables.false)
