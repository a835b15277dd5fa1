"""The resets of dead cells as expressions, so that a symmetry can be proved to commute with them."""

from collections.abc import Iterable, Mapping

from conclave.engines.search.symmetry.renaming import Cells
from conclave.language.data.types import ScalarLeaf
from conclave.semantics.transitions.expr import Expr, Terms
from conclave.semantics.transitions.system import Condition, TransitionSystem


def after_resets(terms: Terms, system: TransitionSystem, cells: Cells) -> Cells:
    """Return the value of each cell that has a reset, once all that are dead in the state ``cells`` are reset."""
    return {} if system.reduction is None else reset_values(terms, system, system.reduction.resets, cells)


def reset_values(
    terms: Terms, system: TransitionSystem, resets: Iterable[tuple[Condition, Mapping[int, int]]], cells: Cells
) -> Cells:
    after: Cells = {}
    for condition, values in resets:
        is_dead = as_expr(terms, system, condition, cells)
        for number, value in values.items():
            constant = terms.bool(bool(value)) if system.cells[number].is_bool else terms.int(int(value))
            after[number] = terms.ite(is_dead, constant, cells[number])
    return after


def as_expr(terms: Terms, system: TransitionSystem, condition: Condition, cells: Cells) -> Expr:
    """Return a condition on scalars and on the heads of links that are not empty."""
    # A decision refers to its children by their index. The two leaves come first, and the root is last.
    nodes = [terms.false, terms.true]
    for decision in condition:
        leaf = system.cells[decision.cell].leaf
        if isinstance(leaf, ScalarLeaf):
            offset = terms.sub(terms.number(cells[decision.cell]), terms.int(leaf.low))
        else:
            offset = terms.item(cells[decision.cell], terms.int(0))
        is_set = terms.truth(terms.extract(offset, decision.bit, 1))
        nodes.append(terms.ite(is_set, nodes[decision.if_set], nodes[decision.if_clear]))
    return nodes[-1]
