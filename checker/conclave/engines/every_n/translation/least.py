"""Translates what means "the least element such that": min, max, next, and the first or last element of a list.

With an unknown number of elements, that element is a havoc value which the guard determines.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any, Literal

import z3

from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.generators import (
    Case,
    Source,
    cases_of_reduction,
    eager_argument,
)
from conclave.engines.every_n.translation.operators import choose, compare_order, term
from conclave.engines.every_n.translation.records import substitute
from conclave.engines.every_n.translation.rings import lap_in
from conclave.engines.every_n.translation.signature import TRUE, Term, as_bool, is_term
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import (
    Image,
    Sorting,
    SymbolicCollection,
    Untranslatable,
    all_of,
)
from conclave.engines.every_n.translation.writes import LoopVariable, mentions
from conclave.semantics.frontend import core

_MISSING = object()
"""Stands for an absent default or result. None cannot, because it is a valid default."""

Tie = Literal["first", "last"] | None
"""Which of several elements with the best key is taken. None if it makes no difference."""

_UNORDERED = "whose result may depend on the order of a set or a link"
_UNKNOWN_ORDER = "of a collection whose order a proof does not know"
_NOT_ONE_COLLECTION = "which does not go through one collection, such as self.Node"
_USE_EXTREME = "use min(...) or max(...), or count with sum"


def extreme(ctx: Evaluator, node: core.Reduce) -> Any:
    cases = _keyed_cases(ctx, node)
    tie: Tie = None
    if node.key is not None and _may_tie(cases):
        tie = "first"
    if node.key is None:
        cases = [_projected(ctx, case) for case in cases]
    return _best(ctx, node, cases, "<" if node.kind == "min" else ">", tie)


def _projected(ctx: Evaluator, case: Case) -> Case:
    """If a case yields one of its several variables, such as a field of a record, go through that variable alone."""
    value, _ = case.value
    others = [variable for variable in case.variables if not (is_term(value) and variable.eq(value))]
    if len(others) in (0, len(case.variables)):
        return case
    values = all_of(ctx.vocabulary.kinds[str(value)])
    in_range = values.contains(value)
    if any(mentions(in_range, other) for other in others):  # as in ``for j in ... for k in range(j)``
        return case
    return Case((Source(values, value, (value,), in_range),), (z3.Exists(others, case.guard),), case.value)


def _keyed_cases(ctx: Evaluator, node: core.Reduce) -> list[Case]:
    """Return cases that yield (value, key) pairs."""
    key = None if node.key is None else eager_argument(ctx, node.key)
    return cases_of_reduction(ctx, node, lambda item: (item, item if key is None else ctx.apply(key, [item])))


def _may_tie(cases: Sequence[Case]) -> bool:
    """Return whether two elements may have the same key. If so, their order decides, and has to be known."""
    if len(cases) == 1 and len(cases[0].variables) == 1:
        _, key = cases[0].value
        parts = key if type(key) is tuple else (key,)
        if any(is_term(part) and part.eq(cases[0].variables[0]) for part in parts):
            return False

    if any(source.items.position is None for case in cases for source in case.sources):
        raise Untranslatable(_UNORDERED, "end the key with the element itself: key=lambda j: (..., j)")
    return True


def first_yielded(ctx: Evaluator, node: core.Reduce) -> Any:
    """Translate ``next`` as the element with the least position."""
    is_iterator = isinstance(node.over, core.Builtin) and node.over.name in ("iter", "reversed")
    if not isinstance(node.over, core.Generator) and not is_iterator:
        raise Untranslatable("of something that is no generator")
    cases = cases_of_reduction(ctx, node)
    if len(cases) == 1 and len(cases[0].sources) == 1 and cases[0].sources[0].items.sorting is not None:
        keyed_case, order, tie = _as_extreme(cases[0], is_first=True)
        return _best(ctx, node, [keyed_case], order, tie)
    if any(source.items.position is None for case in cases for source in case.sources):
        raise Untranslatable(_UNORDERED, "use min(...) or max(...)")
    keyed = [replace(case, value=(case.value, _position(case) if case.sources else 0)) for case in cases]
    return _best(ctx, node, keyed, "<", tie=None)


def _position(case: Case) -> Term:
    """Return where the element of the first source stands in it, or the element itself if that is unknown."""
    position = case.sources[0].items.position
    return case.variables[0] if position is None else position(case.variables[0])


def sorted_list(ctx: Evaluator, node: core.Reduce) -> Image:
    """Translate ``sorted`` with a key or with ``reverse``."""
    is_reversed = node.reverse is not None and as_bool(term(eager_argument(ctx, node.reverse)))
    if is_reversed is None:
        raise Untranslatable("whose reverse= is no constant", "sort in each branch of an if")

    cases = _keyed_cases(ctx, node)
    if len(cases) != 1 or len(cases[0].sources) != 1:
        raise Untranslatable(_NOT_ONE_COLLECTION, _USE_EXTREME)
    items, entry = cases[0].as_piece()
    may_tie = node.key is not None and _may_tie(cases)  # sorting is stable, also in reverse
    sorting = Sorting(lambda element: entry(element)[1], is_reversed, items.position if may_tie else None)
    return _sorted(items, lambda element: entry(element)[0], sorting)


def sorted_by_value(collection: Any) -> Image:
    piece = only_piece(collection)
    if piece is None:
        raise Untranslatable(_NOT_ONE_COLLECTION, _USE_EXTREME)
    items, value = piece
    return _sorted(items, value, Sorting(value, is_reversed=False, position=None))


def _sorted(items: SymbolicCollection, value: Callable[[Any], Any], sorting: Sorting) -> Image:
    return Image([(replace(items, is_set=False, is_in_order=False, order=None, sorting=sorting), value)], is_set=False)


def only_piece(collection: Any) -> tuple[SymbolicCollection, Callable[[Any], Any]] | None:
    """Return the elements from which a collection of unknown size is computed, and the function that does so."""
    if isinstance(collection, SymbolicCollection):
        return collection, lambda element: element
    if isinstance(collection, Image) and not collection.is_set and len(collection.pieces) == 1:
        ((items, value),) = collection.pieces
        if items is not None:
            return items, value
    return None


def element_at(ctx: Evaluator, collection: SymbolicCollection | Image, index: Any) -> Any:
    """Translate ``collection[0]`` or ``collection[-1]``. An empty list is a model error, so any value will do."""
    if type(index) is not int or index not in (0, -1):
        raise Untranslatable("which is neither the first nor the last element of a list", _USE_EXTREME)
    piece = only_piece(collection)
    if piece is None:
        raise Untranslatable(_UNKNOWN_ORDER, _USE_EXTREME)

    items, value = piece
    element, parts = ctx.fresh_value("x", items.kind)
    case = Case((Source(items, element, parts, items.contains(element)),), (), value(element))
    _, best = _best_quantified(ctx, *_as_extreme(case, is_first=index == 0))
    return best


def _as_extreme(case: Case, is_first: bool) -> tuple[Case, str, Tie]:
    """Return the case with keys, the order and the tie under which its first or last value is the best one."""
    (source,) = case.sources
    sorting = source.items.sorting
    if source.items.position is not None:
        sorting = Sorting(source.items.position, is_reversed=False, position=None)
    if sorting is None:
        raise Untranslatable(_UNKNOWN_ORDER, _USE_EXTREME)
    if len(source.parts) != 1:
        raise Untranslatable("of a collection of records", "choose among nodes, and look up their records")

    tie: Tie = None
    if sorting.position is not None:
        tie = "first" if is_first else "last"
        source = replace(source, items=replace(source.items, order=sorting.position))
    order = "<" if is_first != sorting.is_reversed else ">"
    return Case((source,), case.conditions, (case.value, sorting.key(source.element))), order, tie


def _best(ctx: Evaluator, node: core.Reduce, cases: Sequence[Case], order: str, tie: Tie) -> Any:
    """Return the value whose key is extreme under ``order``. Each case yields a (value, key) pair."""
    default = _MISSING if node.default is None else eager_argument(ctx, node.default)
    if any(case.sources for case in cases):
        if len(cases) > 1 or len(cases[0].variables) > 1:
            raise Untranslatable("over more than one simple variable", "nest the calls: max(max(...) for j in ...)")
        is_empty, best = _best_quantified(ctx, cases[0], order, tie)
    else:
        is_empty, best = _best_unrolled(ctx, cases, order)

    if default is _MISSING and best is _MISSING:
        raise Untranslatable("of no values", "give it a default")
    if default is _MISSING or best is _MISSING:  # the extreme of no values is a model error
        return best if default is _MISSING else default
    return choose(ctx, is_empty, default, best)


def _best_unrolled(ctx: TranslatorState, cases: Sequence[Case], order: str) -> tuple[Term, Any]:
    """Return the condition that there is no value, and the best value, for a fixed list of cases."""
    if not cases:
        return TRUE, _MISSING

    best = cases[0].value
    is_empty = z3.simplify(z3.Not(cases[0].guard))
    for case in cases[1:]:
        keys = case.value[1], best[1]
        if all(is_term(key) or type(key) is int for key in keys) and all(z3.is_int(term(key)) for key in keys):
            is_better = term(keys[0] < keys[1] if order == "<" else keys[0] > keys[1])  # no rewriting of havoc values
        else:
            is_better = term(compare_order(ctx, order, *keys))
        if case.conditions or as_bool(is_empty) is not False:
            is_better = z3.And(case.guard, z3.Or(is_empty, is_better))
        best = choose(ctx, is_better, case.value, best)
        is_empty = z3.simplify(z3.And(is_empty, z3.Not(case.guard)))
    return is_empty, best[0]


def _best_quantified(ctx: TranslatorState, case: Case, order: str, tie: Tie) -> tuple[Term, Any]:
    """Return the condition that there is no value, and the best value, for a collection of unknown size."""
    (variable,) = case.variables
    position = _position(case)
    value, key = case.value
    guard = case.guard
    in_range = case.sources[0].in_range
    if lap := lap_in(ctx, variable, guard):
        by_node = substitute((value, key, guard, in_range, position), (lap.reached, lap.node))
        value, key, guard, in_range, position = substitute(by_node, (variable, lap.hops))
        variable = lap.node
        is_node = ctx.vocabulary.node_kind.contains(variable)
        guard = z3.And(is_node, guard)
        in_range = z3.And(is_node, in_range)

    best = ctx.havoc(variable.sort(), is_determined=True)

    # A comparison of counts is a havoc value. As a function of both elements, its witness does not depend on ``best``.
    kind = ctx.vocabulary.kinds[str(variable)]
    rival = ctx.vocabulary.variable(f"rival of {variable}", kind)
    rival_key, rival_in_range, rival_position = substitute((key, in_range, position), (variable, rival))
    with ctx.for_each(LoopVariable(variable, in_range), LoopVariable(rival, rival_in_range)):
        wins = term(compare_order(ctx, f"{order}=", rival_key, key))
        if tie is not None:
            # The best element must strictly beat those that a tie would favor.
            is_better = term(compare_order(ctx, order, rival_key, key))
            wins = z3.If(position < rival_position if tie == "first" else position > rival_position, is_better, wins)
    is_best = substitute(wins, (rival, best))

    is_optimal = z3.ForAll([variable], z3.Implies(guard, is_best))
    is_empty = z3.ForAll([variable], z3.Not(guard))
    constraint = z3.Or(z3.And(substitute(guard, (variable, best)), is_optimal), is_empty)
    ctx.require_choice(best, kind, constraint)
    return is_empty, substitute(value, (variable, best))
