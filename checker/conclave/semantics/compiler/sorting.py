"""Symbolic ``sorted``, ``min`` and ``max``."""

from contextlib import suppress
from functools import partial
from itertools import combinations, product
from typing import Any

from conclave.base.deadline import check_deadlines
from conclave.language.data.types import EnumType
from conclave.semantics.compiler.comparison import compare, equal, less
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.iteration import visit
from conclave.semantics.compiler.kinds import has_type, is_none, is_set
from conclave.semantics.compiler.sequences import arranged, require_order
from conclave.semantics.compiler.special_methods import ORDER, custom_method
from conclave.semantics.compiler.symbolic_values import LIST, NOTHING, Aggregate, Cases
from conclave.semantics.compiler.typed_values import integer, truth
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr

Keyed = list[tuple[Any, Any, Expr]]
"""Items, each with its sort key and its presence condition."""


def _key_of(evaluator: Evaluator, key: Any, item: Any, present: Expr, node: Node) -> Any:
    if key is None or is_none(key):
        return item
    if callable(key):  # a key function supplied by the compiler
        return key(item)

    writes = evaluator.context.result.writes
    result = evaluator.apply_under(present, key, [item], node)
    if evaluator.context.result.writes != writes:
        raise node.refuse(f"the key of {node.text} changes the state", "compute the key without assigning")
    return result


def _may_tie(evaluator: Evaluator, keyed: Keyed, node: Node) -> bool:
    """Return whether two different items may have equal keys."""
    for (a, x, has_a), (b, y, has_b) in combinations(keyed, 2):
        both = evaluator.terms.and_(has_a, has_b)
        if a is not x and a != b and evaluator.test_under(both, partial(equal, evaluator, x, y, node)).high:
            return True
    return False


def _has_set(key: Any) -> bool:
    if isinstance(key, Cases):
        return any(_has_set(case) for case, _ in key.cases)
    return is_set(key) or (isinstance(key, Aggregate) and any(map(_has_set, key.items)))


def _with_ranks(evaluator: Evaluator, keyed: Keyed) -> Keyed:
    """Replace enum keys that have a custom ``__lt__`` with their ranks, if that method is a strict weak order."""
    keys = [key for _, key, _ in keyed]
    has_own_order = keys and custom_method(evaluator, keys[0], ORDER)
    if has_own_order and all(has_type(key, EnumType) and key.type == keys[0].type for key in keys):
        members = keys[0].type.members
        with suppress(Exception):  # comparing the keys is then rejected later
            ranks = [sum(rival < member for rival in members) for member in members]
            if all((a < b) == (x < y) for (a, x), (b, y) in product(zip(members, ranks, strict=True), repeat=2)):
                numbers = list(map(evaluator.terms.int, ranks))
                return [(item, integer(evaluator.terms.pick(key.leaf, numbers)), has) for item, key, has in keyed]
    return keyed


def sort_elements(evaluator: Evaluator, elements: Aggregate, key: Any, reverse: Expr, node: Node) -> Aggregate:
    """Sort stably, by counting for each item how many others precede it."""
    terms = evaluator.terms
    entries = elements.entries(evaluator.terms)
    keyed = [(item, _key_of(evaluator, key, item, present, node), present) for item, present in entries]
    keyed = _with_ranks(evaluator, keyed)
    if any(_has_set(evaluator.snapshot(key, node)) for _, key, _ in keyed):
        raise node.refuse(f"{node.text} sorts sets, which are only partly ordered", "sort by key=len or key=sorted")

    indices = [terms.int(0)] * len(keyed)
    fixed_indices = [0] * len(keyed)
    is_fixed = True  # whether only the presence of items depends on the state, not their order
    for (i, (_, x, has_x)), (j, (_, y, has_y)) in combinations(enumerate(keyed), 2):
        check_deadlines()

        def is_inverted(x: Any = x, y: Any = y) -> Expr:
            descending = evaluator.test_under(reverse, lambda: less(evaluator, x, y, True, node))
            ascending = evaluator.test_under(terms.not_(reverse), lambda: less(evaluator, y, x, True, node))
            return terms.ite(reverse, descending, ascending)

        inverted = evaluator.eval_under(terms.and_(has_x, has_y), lambda: truth(is_inverted()))
        swapped = terms.false if inverted is NOTHING else inverted.leaf
        is_fixed &= inverted is not NOTHING and swapped.is_const
        fixed_indices[i if swapped is terms.true else j] += 1
        indices[i] = terms.add(indices[i], terms.number(terms.and_(has_y, swapped)))
        indices[j] = terms.add(indices[j], terms.number(terms.and_(has_x, terms.not_(swapped))))

    # Sorting gives a set an order, unless ties leave some of it to the order of the set.
    is_ordered = elements.is_ordered or not _may_tie(evaluator, keyed, node)
    if is_fixed:
        order = sorted(range(len(fixed_indices)), key=fixed_indices.__getitem__)
        return LIST.with_entries([entries[k] for k in order], is_ordered)
    return LIST.with_entries(arranged(evaluator, entries, indices), is_ordered)


def extreme(
    evaluator: Evaluator, collection: Any, key: Any, is_max: bool, source: Node, node: Node
) -> tuple[Any, Expr]:
    """Return the first minimal or maximal element, and the condition that the collection is not empty."""
    terms = evaluator.terms
    keyed: Keyed = []
    best: Any = NOTHING
    best_key: Any = NOTHING
    nonempty = terms.false

    def on_item(item: Any, present: Expr) -> None:
        nonlocal best, best_key, nonempty
        new_key = _key_of(evaluator, key, item, present, node)
        keyed.append((item, new_key, present))

        checks = evaluator.context.cells.number_checks
        if checks and new_key is item and best_key is best and (both := checks.extreme(best, item, is_max, node)):
            best = best_key = evaluator.choose(present, evaluator.choose(nonempty, integer(both), item), best)
            nonempty = terms.or_(nonempty, present)
            return

        # The comparison is strict, so that the first of equal elements wins, as in Python.
        is_better = partial(compare, evaluator, ">" if is_max else "<", new_key, best_key, node)
        better = evaluator.test_under(terms.and_(present, nonempty), is_better)
        take = terms.and_(present, terms.or_(terms.not_(nonempty), better))

        items_are_keys = new_key is item and best_key is best
        best = evaluator.choose(take, item, best)
        best_key = best if items_are_keys else evaluator.choose(take, new_key, best_key)
        nonempty = terms.or_(nonempty, present)

    if not visit(evaluator, collection, source, on_item):
        has_own_order = any(custom_method(evaluator, key, ORDER) for _, key, _ in keyed)
        require_order(not has_own_order and not _may_tie(evaluator, keyed, node), node)
    return best, nonempty
