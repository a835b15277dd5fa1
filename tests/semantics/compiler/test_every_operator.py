"""Every back end computes every ``Op`` as ``evaluate_expr.py`` does: a new operator needs a sample here."""

from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path
from random import Random

import numpy as np
import pytest
import z3

import conclave
from conclave.command.reports.standalone.javascript import JavaScriptPrinter, as_script, cell_encodings
from conclave.engines.search.symmetry.normal_terms import NormalTerms
from conclave.engines.smt import numbers, queue_slots
from conclave.engines.smt.translate import Translator
from conclave.language.data.types import FifoLeaf, ScalarLeaf
from conclave.language.tables import Table
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.transitions.batch import BatchEvaluator
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.expr import Op, Sort, Terms, postorder
from conclave.semantics.transitions.substitution import substitute
from conclave.semantics.transitions.system import Cell, Instance
from tests.semantics.native.calling import native_words
from tests.semantics.native.expressions import bare_system, undefined

pytestmark = pytest.mark.soundness

BITS, CAPACITY = 2, 3
LEAVES = [ScalarLeaf(0, 1), ScalarLeaf(0, 1), ScalarLeaf(-4, 4), ScalarLeaf(-3, 5), ScalarLeaf(0, 3), ScalarLeaf(0, 7)]
CELLS = [Cell(k, f"cell{k}", "cells", leaf, k < 2) for k, leaf in enumerate([*LEAVES, FifoLeaf(BITS, CAPACITY)])]
TERMS = Terms()
P, Q, X, Y, SMALL, MASK = (TERMS.cell(cell.number, cell.leaf.low, cell.leaf.high, cell.kind) for cell in CELLS[:-1])
QUEUE = TERMS.fifo_cell(len(LEAVES), BITS, CAPACITY)
COLUMN = Table(lambda key: [3 * key % 8], [3], is_total=True).field_offsets[0][0]

OPERATORS = [member for member in vars(Op).values() if isinstance(member, Op)]
SAMPLES = {
    Op.CONST: TERMS.int(-7),
    Op.CELL: X,
    Op.NOT: TERMS.not_(P),
    Op.AND: TERMS.and_(P, Q),
    Op.OR: TERMS.or_(P, Q),
    Op.EQ: TERMS.eq(SMALL, Y),
    Op.LT: TERMS.lt(X, Y),
    Op.LE: TERMS.le(X, Y),
    Op.ADD: TERMS.add(X, Y),
    Op.SUB: TERMS.sub(X, Y),
    Op.MUL: TERMS.mul(X, Y),
    Op.FLOORDIV: TERMS.floordiv(X, Y),
    Op.MOD: TERMS.mod(X, Y),
    Op.ITE: TERMS.ite(P, X, Y),
    Op.PICK: TERMS.pick(SMALL, [X, Y, MASK, TERMS.int(9)]),
    Op.NARROW: TERMS.narrow(X, -1, 3),
    Op.BITAND: TERMS.bitand(SMALL, MASK),
    Op.BITOR: TERMS.bitor(SMALL, MASK),
    Op.BITXOR: TERMS.bitxor(SMALL, MASK),
    Op.BIT: TERMS.bit(SMALL),
    Op.POPCOUNT: TERMS.popcount(MASK),
    Op.EXTRACT: TERMS.extract(MASK, 1, 2),
    Op.CONCAT: TERMS.concat([(SMALL, 2), (MASK, 3)]),
    Op.FIFO_EMPTY: TERMS.fifo_empty(BITS, CAPACITY),
    Op.FIFO_CELL: QUEUE,
    Op.PUSH: TERMS.push(QUEUE, SMALL),
    Op.PREPEND: TERMS.prepend(QUEUE, SMALL),
    Op.POP: TERMS.pop(QUEUE),
    Op.LENGTH: TERMS.length(QUEUE),
    Op.ITEM: TERMS.item(QUEUE, SMALL),
    Op.ENTRY: TERMS.entry(COLUMN, MASK),
}


def as_number(expr):
    """A number that determines the value of an expression; for a queue, its length and its elements."""
    if expr.kind is Sort.INT:
        return expr
    if expr.kind is Sort.BOOL:
        return TERMS.number(TERMS.eq(expr, Q))  # ``number`` alone would simplify a negation away
    # A choice hides the queue from the simplifications of ``Terms``, which would remove an empty one.
    queue = TERMS.pop(TERMS.ite(P, expr, QUEUE)) if expr.op is Op.FIFO_EMPTY else expr
    length = TERMS.length(queue)
    places = map(TERMS.int, range(CAPACITY))
    items = [TERMS.ite(TERMS.lt(place, length), TERMS.item(queue, place), TERMS.int(0)) for place in places]
    return TERMS.concat([(part, BITS) for part in (length, *items)])


def random_state(random):
    queue = tuple(random.getrandbits(BITS) for _ in range(random.randint(0, CAPACITY)))
    return (*(random.randint(leaf.low, leaf.high) for leaf in LEAVES), queue)


SYSTEM = bare_system(CELLS, [], [])
STATES = [random_state(Random(seed)) for seed in range(40)]

# Each back end returns, for each expression, its value in each of ``STATES``.


def native(roots):
    results = [
        Cell(number, f"result{number}", "cells", ScalarLeaf(root.low, root.high), False)
        for number, root in enumerate(roots, len(CELLS))
    ]
    steps = [
        Instance(0, label, (), TERMS.true, TERMS.int(0), (), TERMS.false, {cell.number: root})
        for label, (cell, root) in enumerate(zip(results, roots, strict=True))
    ]
    code = compile_native(bare_system([*CELLS, *results], steps, []), optimized=False)
    successors = [dict(native_words(code, (*state, *(root.low for root in roots)))) for state in STATES]
    return [
        [code.layout.unpack(by_label[label])[cell.number] for by_label in successors]
        for label, cell in enumerate(results)
    ]


def smt(roots):
    # Cells are bit-vector literals, not ``numbers.constant``, so that the operators build terms for Z3 to evaluate.
    def translator(state):
        cells = [z3.BoolVal(bool(value)) for value in state[:2]]
        for value, leaf in zip(state[2:-1], LEAVES[2:], strict=True):
            cells.append(numbers.Number(z3.BitVecVal(value - leaf.low, leaf.bits), leaf.low, leaf.high))
        return Translator(dict(enumerate([*cells, queue_slots.literal(BITS, CAPACITY, state[-1])])))

    def value(number):
        return number.low + (0 if number.term is None else z3.simplify(number.term).as_long())

    translators = [translator(state) for state in STATES]
    return [[value(translator.value(root)) for translator in translators] for root in roots]


def batch(roots):
    batches = BatchEvaluator(SYSTEM)
    return [np.broadcast_to(column, len(STATES)).tolist() for column in batches.evaluate(roots, batches.rows(STATES))]


def bdd(roots):
    manager = pytest.importorskip("oxidd.bcdd").BCDDManager(1 << 12, 1 << 12, 1)
    from conclave.engines.bdd.bit_vectors import Arithmetic, BitVector
    from conclave.engines.bdd.queues import QueueFlattener
    from conclave.engines.bdd.variables import Role, VariableTable

    terms, true = Terms(), manager.true()
    variables, arithmetic = VariableTable(SYSTEM, terms), Arithmetic(true)
    lowered = [QueueFlattener(terms, variables, {}).scalar(root) for root in roots]

    def constant(variable, state):
        value = state[variable.cell]
        if variable.role is not Role.SCALAR:
            is_used = variable.index < len(value)
            value = is_used and (variable.role is Role.USED or value[variable.index])
        bits = tuple(true if value - variable.expr.low >> k & 1 else ~true for k in range(variable.width))
        return bits[0] if variable.expr.kind is Sort.BOOL else BitVector(bits, variable.expr.low)

    def value(root, state):
        values = {variable.expr: constant(variable, state) for variable in variables.read_by([root])}
        for expr in postorder([root], values):
            values[expr] = arithmetic.apply(expr, [values[arg] for arg in expr.args])
        return next(arithmetic.cases(values[root]))[0]

    return [[value(root, state) for state in STATES] for root in lowered]


def javascript(roots):
    if shutil.which("node") is None:
        pytest.skip("node is not installed")
    printer = JavaScriptPrinter(SYSTEM)
    script = [
        (Path(conclave.__file__).parent / "command/reports/standalone/machine.js").read_text(),
        f"const about={json.dumps({'cells': cell_encodings(SYSTEM)})};",
        as_script(printer, {"VALUES": [printer.value(root) for root in roots]}),
        f"console.log(JSON.stringify(VALUES.map(value=>{json.dumps(STATES)}.map(encode).map(value))));",
    ]
    return json.loads(subprocess.check_output(["node"], input="\n".join(script), text=True))


def rebuilding(roots, terms_class=Terms):
    terms = terms_class()
    cells = {cell.number: terms.cell(cell.number, cell.leaf.low, cell.leaf.high, cell.kind) for cell in CELLS[:-1]}
    cells[len(LEAVES)] = terms.fifo_cell(len(LEAVES), BITS, CAPACITY)
    copies = [substitute(terms, root, cells, {}) for root in roots]
    return [[evaluate([copy], state)[0] for state in STATES] for copy in copies]


def normal_form(roots):
    return rebuilding(roots, NormalTerms)


WITHOUT_TABLES = (smt, batch, bdd)
"""These back ends lack ``Op.ENTRY``: they never get a model that has live tables (``language/tables.py``)."""


def test_every_operator_has_a_sample():
    assert set(OPERATORS) == SAMPLES.keys()


@pytest.mark.parametrize("op", OPERATORS, ids=lambda op: op.value)
def test_a_sample_uses_its_operator(op):
    assert SAMPLES[op].op is op
    root = as_number(SAMPLES[op])
    assert SAMPLES[op] in postorder([root])
    assert sum(not undefined(root, state) for state in STATES) >= 10


@pytest.mark.parametrize("back_end", [native, smt, batch, bdd, javascript, rebuilding, normal_form])
def test_a_back_end_computes_every_operator(back_end):
    ops = [op for op in OPERATORS if not (op is Op.ENTRY and back_end in WITHOUT_TABLES)]
    roots = [as_number(SAMPLES[op]) for op in ops]
    expected = [evaluate(roots, state) for state in STATES]  # This also fills the live table that JavaScript copies.
    for k, (op, values) in enumerate(zip(ops, back_end(roots), strict=True)):
        for state, value, reference in zip(STATES, values, expected, strict=True):
            assert undefined(roots[k], state) or value == reference[k], (op, state)
