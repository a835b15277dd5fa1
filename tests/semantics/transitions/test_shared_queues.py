"""If both sides of each branch send, a queue has exponentially many paths. No walk may follow them all."""

import pytest

from conclave.engines.search.memory.sleep_sets import _pushed_terms
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.expr import Expr, Sort, Terms
from conclave.semantics.transitions.system import _keeps_head

pytestmark = pytest.mark.soundness

QUEUE = 0
BRANCHES = 60


def after_branches(terms: Terms, queue: Expr) -> Expr:
    """Each branch sends one message if its cell is true, and else two."""
    for cell in range(1, BRANCHES + 1):
        longer = terms.push(queue, terms.int(0))
        queue = terms.ite(terms.cell(cell, 0, 1, Sort.BOOL), longer, terms.push(longer, terms.int(1)))
    return queue


def test_the_length_of_a_queue_that_branches_may_leave_alone() -> None:
    terms = Terms()
    queue = terms.fifo_cell(QUEUE, 1, 2 * BRANCHES)
    for cell in range(1, 2 * BRANCHES, 2):
        first, second = (terms.cell(number, 0, 1, Sort.BOOL) for number in (cell, cell + 1))
        sides = [terms.ite(second, terms.push(queue, terms.int(message)), queue) for message in (0, 1)]
        queue = terms.ite(first, *sides)
    (length,) = evaluate([terms.length(queue)], [(), *[1, 1, 0, 0] * (BRANCHES // 2)])
    assert length == BRANCHES // 2


def test_sending_keeps_the_head() -> None:
    terms = Terms()
    queue = terms.fifo_cell(QUEUE, 1, 2 * BRANCHES)
    empty = terms.fifo_empty(1, 2 * BRANCHES)
    may_be_dropped = terms.ite(terms.cell(1, 0, 1, Sort.BOOL), empty, queue)
    assert _keeps_head(after_branches(terms, queue), QUEUE)
    assert _keeps_head(may_be_dropped, QUEUE)
    assert not _keeps_head(after_branches(terms, may_be_dropped), QUEUE)
    assert not _keeps_head(after_branches(terms, terms.pop(queue)), QUEUE)


def test_sending_only_appends() -> None:
    terms = Terms()
    queue = terms.fifo_cell(QUEUE, 1, 2 * BRANCHES)
    conditions = {terms.cell(cell, 0, 1, Sort.BOOL) for cell in range(1, BRANCHES + 1)}
    assert set(_pushed_terms(QUEUE, after_branches(terms, queue)) or ()) == {*conditions, terms.int(0), terms.int(1)}
    assert _pushed_terms(QUEUE, after_branches(terms, terms.pop(queue))) is None
