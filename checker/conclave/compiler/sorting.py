"""Elements in the order of their keys: ``sorted``, ``min`` and ``max``."""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from itertools import combinations, product
from typing import Any

from conclave.base.deadline import keep_going
from conclave.compiler.comparison import compare, equal, less
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.iteration import visit
from conclave.compiler.sequences import arranged, demand_order
from conclave.compiler.special_methods import ORDER, own_method
from conclave.compiler.symbolic_values import LIST, NOTHING, Cases, Display, integer, is_none, is_of, is_set, truth
from conclave.frontend.core import Node
from conclave.language.types import EnumType

Keyed = list[tuple[Any, Any, Expr]]
"""Items, each with its key, and whether it is there."""


def _key_of(run: Evaluator, key: Any, item: Any, there: Expr, node: Node) -> Any:
    if key is None or is_none(key):
        return item
    if callable(key):  # of the compiler's own
        return key(item)
    writes = run.context.writes
    found = run.where(there, lambda: run.held(run.apply(key, [item], {}, node), node))
    if run.context.writes != writes:
        raise run.refuse(f"the key of {node.text} changes the state", "compute the key without assigning", node)
    return found


def _may_tie(run: Evaluator, keyed: Keyed, node: Node) -> bool:
    """Whether two items that differ may have equal keys."""
    terms = run.terms
    for (a, x, here), (b, y, there) in combinations(keyed, 2):
        both = terms.and_(here, there)
        if a is not x and a != b and run.under(both, partial(equal, run, x, y, node)) is not terms.false:
            return True
    return False


def _has_set(key: Any) -> bool:
    if isinstance(key, Cases):
        return any(_has_set(one) for one, _ in key.cases)
    return is_set(key) or (isinstance(key, Display) and any(map(_has_set, key.items)))


def _with_ranks(run: Evaluator, keyed: Keyed) -> Keyed:
    """Keys of an enum with its own ``__lt__`` as numbers, if that method is a strict weak order."""
    keys = [key for _, key, _ in keyed]
    if keys and own_method(run, keys[0], ORDER) and all(is_of(k, EnumType) and k.type == keys[0].type for k in keys):
        members = keys[0].type.members
        with suppress(Exception):  # the comparison of the keys is refused then
            ranks = [sum(other < member for other in members) for member in members]
            if all((a < b) == (x < y) for (a, x), (b, y) in product(zip(members, ranks, strict=True), repeat=2)):
                numbers = list(map(run.terms.int, ranks))
                return [(item, integer(run.terms.pick(key.leaf, numbers)), there) for item, key, there in keyed]
    return keyed


def in_order(run: Evaluator, elements: Display, key: Any, reverse: Expr, node: Node) -> Display:
    """The sorted list. As in Python, items with equal keys stay in the order that they have."""
    terms, entries = run.terms, elements.entries(run.terms)
    keyed = [(item, _key_of(run, key, item, there, node), there) for item, there in entries]
    keyed = _with_ranks(run, keyed)
    if any(_has_set(run.frozen(key, node)) for _, key, _ in keyed):
        raise run.refuse(
            f"{node.text} sorts sets, which are only partly ordered", "sort by key=len or key=sorted", node
        )
    places, known = [terms.int(0)] * len(keyed), [0] * len(keyed)
    is_known = True  # whether the order does not depend on the state, but only which items are there
    for (i, (_, x, here)), (j, (_, y, there)) in combinations(enumerate(keyed), 2):
        keep_going()

        def overtakes(x: Any = x, y: Any = y) -> Expr:
            down = run.under(reverse, lambda: less(run, x, y, True, node))
            return terms.ite(reverse, down, run.under(terms.not_(reverse), lambda: less(run, y, x, True, node)))

        answer = run.where(terms.and_(here, there), lambda: truth(overtakes()))
        swapped = terms.false if answer is NOTHING else answer.leaf
        is_known &= answer is not NOTHING and swapped.is_const
        known[i if swapped is terms.true else j] += 1
        places[i] = terms.add(places[i], terms.number(terms.and_(there, swapped)))
        places[j] = terms.add(places[j], terms.number(terms.and_(here, terms.not_(swapped))))
    is_ordered = elements.is_ordered or not _may_tie(run, keyed, node)
    if is_known:
        order = sorted(range(len(known)), key=known.__getitem__)
        return LIST.holding([entries[k] for k in order], is_ordered)
    return LIST.holding(arranged(run, entries, places), is_ordered)


def extreme(run: Evaluator, collection: Any, key: Any, is_max: bool, over: Node, node: Node) -> tuple[Any, Expr]:
    """The first of the least or largest elements, and whether there is any."""
    terms = run.terms
    keyed: Keyed = []
    best: list[Any] = [NOTHING, NOTHING, terms.false]

    def note(item: Any, there: Expr) -> None:
        new = _key_of(run, key, item, there, node)
        keyed.append((item, new, there))
        old_item, old, some = best
        better = run.under(terms.and_(there, some), lambda: compare(run, ">" if is_max else "<", new, old, node))
        take = terms.and_(there, terms.or_(terms.not_(some), better))
        chosen = run.choose(take, item, old_item)
        best[:] = (
            chosen,
            chosen if new is item and old is old_item else run.choose(take, new, old),
            terms.or_(some, there),
        )

    if not visit(run, collection, over, note):
        has_own_order = any(own_method(run, key, ORDER) for _, key, _ in keyed)
        demand_order(run, not has_own_order and not _may_tie(run, keyed, node), node)
    return best[0], best[2]
