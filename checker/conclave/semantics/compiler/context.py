"""The state of a symbolic execution: the symbolic store and heap, the path condition, guards and checks.

``Cells`` holds what all executions of a model share. A ``Context`` is one execution: it maps each written cell to an
expression over the state before the step, and collects the guards, bounds and checks on the way. Paths are not
enumerated. ``branch`` executes both sides from the same store, which is copied on write, and ``join`` merges what
differs into if-then-else expressions. At the end, ``result``, ``error`` and ``updates`` describe the step.

For example, ``when(p); if q: x = 1`` is executed like this, where ``x`` is the number of a cell::

    context = Context(cells, writable=True)
    context.guard(p)
    context.branch(q, lambda: context.put(x, terms.int(1)), lambda: None)
    context.finish()
    context.result.enabled  # p
    context.updates()  # {x: ite(q, 1, the old value of x)}

The attributes of a context are grouped by their lifetime:

* ``cells``, ``terms`` and the settings are never replaced. A clone shares them.
* ``path``, ``base``, ``changes`` and ``heap`` belong to the current branch: ``fork`` saves them, and ``join`` merges.
* ``result``, ``narrowing``, ``aliasing`` and ``recorder`` go on through both sides of a branch. As with the attributes
  of the branch, ``discarding`` undoes their changes, and a clone owns a copy. It starts a new ``aliasing.history``.
* ``usage`` outlasts ``discarding``. A clone starts a new one, with a copy of the assumptions.

A *footprint* records what a piece of code reads and writes, to show that the order of evaluation does not matter.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from copy import copy
from dataclasses import dataclass, field, replace
from operator import is_
from typing import Any, Final, NamedTuple, Protocol, Self

from conclave.base.errors import Disabled, ModelMistake, Position
from conclave.base.work import COMPILED_NODE, spend
from conclave.language.data.types import CounterType, FifoLeaf, ScalarLeaf
from conclave.semantics.compiler.access_log import Access, AccessLog
from conclave.semantics.compiler.conversion import choose
from conclave.semantics.compiler.meter import Meter
from conclave.semantics.compiler.symbolic_values import Box, Place, Value
from conclave.semantics.compiler.typed_values import bool_leaves, constant_leaf, leaf_expr
from conclave.semantics.frontend.core import Node
from conclave.semantics.results.limits import Limit
from conclave.semantics.transitions.execution_log import Reached, ReachedCall
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms, subterms
from conclave.semantics.transitions.system import Cell, Check, SentMessage


class NumberChecks(Protocol):
    """Sees what an evaluator does with numbers, and may refuse or rewrite it. ``instant_uses.py`` implements this."""

    def check_operation(self, evaluator: Any, symbol: str, a: Any, b: Any, node: Node) -> None: ...
    def check_call(self, evaluator: Any, function: Any, arguments: list[Any], node: Node) -> None: ...
    def check_comparison(self, evaluator: Any, a: Any, b: Any, node: Node) -> None: ...
    def check_stored(self, evaluator: Any, value: Value, node: Node) -> None: ...
    def extreme(self, a: Any, b: Any, is_max: bool, node: Node) -> Expr | None: ...
    def less(self, left: Expr, right: Expr, strict: bool) -> Expr: ...
    def equal(self, left: Expr, right: Expr) -> Expr: ...


@dataclass
class Cells:
    """The cells of a model and its known constants, with caches shared by all of its symbolic executions."""

    cells: list[Cell]
    places: dict[str, Place]
    constants: Mapping[int, Any]
    terms: Terms
    frozen: frozenset[int] = frozenset()
    """The cells of links that do not exist. Writes are ignored, since sending on such a link is a model error."""
    pure_calls: dict[Any, Any] = field(default_factory=dict)
    """The latest memoized call for each function and arguments. See ``symbolic_execution.py``."""
    packed_entries: dict[tuple[Expr, ...], list[tuple[Expr, Expr]]] = field(default_factory=dict)
    """The packed entries of each queue or bag, keyed by its leaves."""
    scans: dict[Any, Expr] = field(default_factory=dict)
    """Results of ``any`` and ``all``, keyed by predicate, collection and quantifier. See ``iteration.py``."""
    members: dict[Any, Any] = field(default_factory=dict)
    """Resolved attributes of the model, keyed by name and by the class that ``super()`` skips."""
    parts: dict[Value, tuple[tuple[Value, Expr], ...]] = field(default_factory=dict)
    """The parts of each compound value, with their presence conditions. See ``normal_form.py``."""
    counters: dict[Value, list[tuple[CounterType, Expr, Expr]]] = field(default_factory=dict)
    """The unbounded counters in each compound value. See ``normal_form.py``."""
    elements: dict[Any, Place] = field(default_factory=dict)
    """The places of map elements, keyed by map and index."""
    tables: dict[tuple[int, str], tuple[Any, Any]] = field(default_factory=dict)
    """Each large constant collection and its symbolic value, keyed by ``id`` and name."""
    impure: set[Any] = field(default_factory=set)
    """Functions whose calls cannot be memoized."""
    constant_uses: dict[int, tuple[Any, set[str]]] = field(default_factory=dict)
    """Each opaque constant and how the model uses it, keyed by ``id``. See ``special_methods.py``."""
    possible_bits: dict[int, int] = field(default_factory=dict)
    """For some cells that hold a set, a mask of the elements that it is assumed to be limited to."""
    shares_terms: bool = False
    """Whether other searches may build expressions, too. Their number then depends on which of them run in forks."""
    inspected_networks: set[str] = field(default_factory=set)
    meter: Meter = field(default_factory=Meter)
    number_checks: NumberChecks | None = None
    _reads: dict[int, Expr] = field(default_factory=dict)
    _counted_terms: int = 0

    def count_work(self, nodes: int) -> None:
        """Add some evaluated nodes to the meter, and the expressions that were built since the last call."""
        built = self.terms.size - self._counted_terms
        self._counted_terms += built
        spend(COMPILED_NODE, nodes if self.shares_terms else nodes + built)
        self.meter.add(nodes + built)

    def read(self, number: int, used: set[int]) -> Expr:
        """Return a cell's value before the step. If that relies on an assumption, add the cell to ``used``."""
        if number in self.constants:
            used.add(number)
            cell = self.cells[number]
            value = self.constants[number]
            return self.terms.bool(bool(value)) if cell.is_bool else constant_leaf(self.terms, cell.leaf, value)

        expr = self._reads.get(number)
        if expr is None:
            cell = self.cells[number]
            if isinstance(cell.leaf, FifoLeaf):
                expr = self.terms.fifo_cell(number, cell.leaf.bits, cell.leaf.capacity)
            else:
                expr = leaf_expr(self.terms, cell.leaf, cell.is_bool, number)
            self._reads[number] = expr

        if number in self.possible_bits:
            used.add(number)
            return self.terms.bitand(expr, self.terms.int(self.possible_bits[number]))
        return expr


class Change(NamedTuple):
    """A write to a place or a box under a path condition. ``in_place`` marks a mutation, as opposed to rebinding."""

    target: Place | Box
    path: Expr
    in_place: bool


class Fork(NamedTuple):
    """An open branch: the path conditions of its two sides, and the context as it was before the branch."""

    condition: Expr
    starts: tuple[Expr, Expr]
    path: Expr
    base: Expr
    changes: dict[int, Expr]
    is_borrowed: bool
    heap: Mapping[Box, Any]


Footprint = dict[Any, set[Any]]
"""How each cell or part of a box is accessed: ``READ``, ``WRITE``, or a class of commuting updates."""

READ = "read"
WRITE = "write"

_CONTAINERS = (list, dict, set)


class _Group:
    """Fields of a ``Context`` that have the same lifetime. Subclasses are dataclasses."""

    def copy(self) -> Self:
        """Return a copy with lists, dictionaries and sets of its own. It shares their elements."""
        fields = vars(self).items()
        return type(self)(**{name: value.copy() if type(value) in _CONTAINERS else value for name, value in fields})


@dataclass
class ExecutionResult(_Group):
    """What an execution has collected on all of its paths. Each entry includes its own path condition."""

    enabled: Expr
    """The condition that all guards so far hold."""
    in_bounds: Expr
    """The condition that no bound has been exceeded so far."""
    horizon: dict[Limit, Expr] = field(default_factory=dict)
    """For the text of each bound, the condition under which the step exceeds it."""
    checks: list[Check] = field(default_factory=list)
    """The possible model errors."""
    guards: list[Expr] = field(default_factory=list)
    """The condition of each guard, and its path condition."""
    sent: list[SentMessage] = field(default_factory=list)
    shifts: tuple[Expr, ...] = ()
    """For each type of unbounded counter, the amount that ``normal_form.py`` subtracts after the step."""
    log: list[Reached | ReachedCall] = field(default_factory=list)
    """The nodes and calls that the execution has reached."""
    writes: int = 0
    """The number of writes to cells and to ``nonlocal`` names."""


@dataclass
class Narrowing(_Group):
    """Tracks whether a guard depends on a number that was narrowed to fit its cell."""

    may_overflow: bool = False
    """Whether a number that may be out of range has been stored."""
    has_late_guard: bool = False
    """Whether a guard follows a possible overflow, and therefore needs the exact number."""
    truncated: set[Expr] = field(default_factory=set)
    """Unbounded counters that were narrowed to their spread when packed into a queue, bag or message."""
    reads_truncated: bool = False
    """Whether an element with such a counter has been read."""
    guard_reads_truncated: bool = False
    """Whether a guard follows such a read."""

    def note_guard(self) -> None:
        self.has_late_guard |= self.may_overflow
        self.guard_reads_truncated |= self.reads_truncated

    def note_element_read(self, collection: Value) -> None:
        """Note that the elements of a queue or bag are read, and not just its length."""
        if self.truncated and not self.reads_truncated:
            self.reads_truncated = not self.truncated.isdisjoint(subterms(collection.leaves))


@dataclass
class Aliasing(_Group):
    """What ``aliases.py`` needs to tell whether a local name still refers to a part of the state."""

    history: list[Change] = field(default_factory=list)
    """All writes to places and boxes, in their order."""
    stored: dict[Box, Place] = field(default_factory=dict)
    """The boxes whose content was copied into the state, each with its latest destination."""


@dataclass
class FootprintRecorder(_Group):
    """Records the footprints of the enclosing blocks. Each block restores the fields that it has set."""

    footprints: list[Footprint] = field(default_factory=list)
    """The footprints being recorded, for example for the current iterations of loops over sets."""
    loop_start: int = 0
    """The number of the first box allocated inside the innermost loop over a set."""
    commutation_class: Any = None
    """If set, accesses are recorded as updates of this class, which commute with each other."""

    def record(self, location: Any, access: Any) -> None:
        for footprint in self.footprints:
            footprint.setdefault(location, set()).add(self.commutation_class or access)

    def is_shared(self, box: Box) -> bool:
        """Return whether a box was allocated before the current loop over a set."""
        return box.number < self.loop_start

    @contextmanager
    def recording(self) -> Iterator[Footprint]:
        """Yield the footprint of the block, which grows while the block runs."""
        footprint: Footprint = {}
        self.footprints.append(footprint)
        try:
            yield footprint
        finally:
            self.footprints.pop()

    @contextmanager
    def unrecorded(self) -> Iterator[None]:
        """Exclude the block from the innermost footprint."""
        footprints = self.footprints
        self.footprints = footprints[:-1]
        try:
            yield
        finally:
            self.footprints = footprints

    @contextmanager
    def commuting(self, kind: str | None) -> Iterator[None]:
        """Record the accesses in the block as updates that commute with their own class, such as adding to a set."""
        before = self.commutation_class
        self.commutation_class = kind
        try:
            yield
        finally:
            self.commutation_class = before


@dataclass
class Usage:
    """What an execution has looked at. Discarded code counts, too, since the result may depend on it."""

    assumed: set[int] = field(default_factory=set)
    """The cells whose assumed values it relies on. If an assumption falls, the execution must be repeated."""
    reads: dict[int, Expr] = field(default_factory=dict)
    """The value of each cell when it was last read."""
    accesses: AccessLog = field(default_factory=list)
    """The reads, writes and calls of the current function, in their order."""


class Context:
    """One symbolic execution of a rule or property. The module's docstring has the lifetimes of the attributes.

    ``path`` is the path condition of the current statement. ``base`` is the condition under which ``changes`` describes
    the state. They differ after a branch has returned early, and a write is then conditional on ``path``.
    """

    SENT = -1
    """The pseudo cell that counts the messages sent."""

    def __init__(self, cells: Cells, writable: bool, defer_range_checks: bool = False) -> None:
        self.cells: Final = cells
        self.terms: Final = cells.terms
        self.writable: Final = writable
        self.defer_range_checks: Final = defer_range_checks
        """Whether an out-of-range number is stored unchanged, and checked only at the end of the step."""

        # The current branch. A ``Fork`` saves exactly these attributes.
        self.path = self.terms.true
        self.base = self.terms.true
        self.changes: dict[int, Expr] = {}
        self._is_borrowed = False
        """Whether ``changes`` is shared with an enclosing fork, and must be copied before a write."""
        self.heap: Mapping[Box, Any] = {}
        """The current content of each box that has changed. The mapping is replaced, never mutated."""

        self.result = ExecutionResult(enabled=self.terms.true, in_bounds=self.terms.true)
        self.narrowing = Narrowing()
        self.aliasing = Aliasing()
        self.recorder = FootprintRecorder()
        self.usage = Usage()

    def clone(self) -> Context:
        """Return a copy in which a finished execution can continue without affecting this context."""
        duplicate = copy(self)
        duplicate._stop_sharing()
        duplicate.aliasing.history.clear()
        duplicate.usage = Usage(assumed=set(self.usage.assumed))
        return duplicate

    @contextmanager
    def discarding(self) -> Iterator[None]:
        """Undo all that the block does, except that it adds to ``usage`` and to the enclosing footprints."""
        saved = dict(vars(self))
        self._stop_sharing()
        try:
            yield
        finally:
            vars(self).update(saved)

    def _stop_sharing(self) -> None:
        """Replace all that an execution mutates with a copy, except for ``cells`` and ``usage``."""
        self.changes = dict(self.changes)
        self.result = self.result.copy()
        self.narrowing = self.narrowing.copy()
        self.aliasing = self.aliasing.copy()
        self.recorder = self.recorder.copy()

    @property
    def effects(self) -> tuple[int, Expr, Expr]:
        """A summary that changes with every side effect: a write, a guard or a bound."""
        return self.result.writes, self.result.enabled, self.result.in_bounds

    # Cells.

    def current(self, number: int) -> Expr:
        value = self.changes.get(number)
        if value is None:
            value = self.terms.int(0) if number == self.SENT else self.cells.read(number, self.usage.assumed)
        self.usage.reads[number] = value
        return value

    def reads_match(self, reads: Mapping[int, Expr]) -> bool:
        """Return whether the cells in ``reads`` still hold the recorded values."""
        return all(map(is_, map(self.current, reads), reads.values()))

    def put(self, number: int, value: Expr, condition: Expr | None = None) -> None:
        """Write a cell, under the path condition and ``condition``."""
        if number in self.cells.frozen:
            return
        if self.recorder.footprints and number != self.SENT:
            self.recorder.record(number, WRITE)

        if self.path is not self.base:
            condition = self.path if condition is None else self.terms.and_(self.path, condition)
        if condition is not None:
            value = self.terms.ite(condition, value, self.current(number))
        self._writable_changes()[number] = value
        self.result.writes += 1

    def updates(self) -> dict[int, Expr]:
        """Return the new value of each cell that changes, narrowed to the cell's range."""
        updates = {}
        for number, value in self.changes.items():
            if number != self.SENT and value is not self.cells.read(number, self.usage.assumed):
                leaf = self.cells.cells[number].leaf
                if value.kind is Sort.INT and isinstance(leaf, ScalarLeaf):
                    value = self.terms.narrow(value, leaf.low, leaf.high)
                updates[number] = value
        return updates

    def _writable_changes(self) -> dict[int, Expr]:
        if self._is_borrowed:
            self.changes = dict(self.changes)
            self._is_borrowed = False
        return self.changes

    def load(self, place: Place) -> Value:
        self.usage.accesses.append(Access(place, self.path, self.result.enabled))
        if self.recorder.footprints:
            for row in place.rows:
                for number in row:
                    self.recorder.record(number, READ)

        if place.selector is None:
            return Value(place.type, tuple(map(self.current, place.rows[0])))

        # Which row is meant depends on the state, so each leaf is picked from its column.
        width = len(place.rows[0])
        columns = ([self.current(row[k]) for row in place.rows] for k in range(width))
        leaves = tuple(self.terms.pick(place.selector, column) for column in columns)
        return Value(place.type, leaves)

    def store(self, place: Place, value: Value, position: Position) -> None:
        flags = bool_leaves(place.type)
        for k, leaf in enumerate(value.leaves):
            typed = self.terms.truth(leaf) if flags[k] else leaf
            before = self.recorder.commutation_class
            self.recorder.commutation_class = before or typed  # writes of the same value commute
            self.update(place, k, lambda _, typed=typed: typed, position)  # type: ignore[misc]
            self.recorder.commutation_class = before

    def update(self, place: Place, k: int, change: Callable[[Expr], Expr], position: Position) -> None:
        """Replace leaf ``k`` of a place with ``change(old_value)``."""
        if not self.writable:
            raise ModelMistake(
                f"a property changes {place.text}",
                "compute without assigning: a property must not change the state",
                position,
            )

        self.usage.accesses.append(Access(place, self.path, self.result.enabled, position))
        for r, row in enumerate(place.rows):
            condition = None
            if place.selector is not None:
                condition = self.terms.eq(place.selector, self.terms.int(r))
                if condition is self.terms.false:
                    continue
            self.put(row[k], change(self.current(row[k])), condition)

    # Boxes.

    def load_box(self, box: Box, part: Any = None) -> Any:
        """Return the content of a box. ``part`` is the index or key being accessed, if it is a constant."""
        if self.recorder.footprints:
            self.recorder.record((box, part), READ)
        return self.heap.get(box, box.first)

    def store_box(self, box: Box, content: Any, part: Any = None) -> None:
        self.recorder.record((box, part), WRITE)
        if self.path is not self.base and self.path is not box.allocated_on:
            content = choose(self.terms, self.path, content, self.heap.get(box, box.first))
        self.heap = {**self.heap, box: content}

    def record_nonlocal_write(self, name: str) -> None:
        """Record an assignment to a ``nonlocal`` name, which is a side effect like a write to the state."""
        self.result.writes += 1
        self.recorder.record(name, WRITE)

    # Guards, bounds and checks.

    def guard(self, condition: Expr) -> None:
        """Execute ``when(condition)``. Raise ``Disabled`` if the step is then disabled in every state."""
        terms = self.terms
        self.result.guards += self.path, condition
        self.narrowing.note_guard()
        if self.result.horizon:  # Python stops at a model error beyond a bound, so later guards disable nothing
            errors = (check for check in self.result.checks if not check.is_assertion)
            failed = (terms.and_(check.path, terms.not_(check.holds)) for check in errors)
            condition = terms.or_(condition, *failed)

        self.result.enabled = terms.and_(self.result.enabled, terms.or_(terms.not_(self.path), condition))
        if self.result.enabled is terms.false:
            raise Disabled

    def bound(self, condition: Expr, limit: Limit) -> None:
        """Execute ``within(condition)``. Execution continues, since a later guard may still disable the step."""
        terms = self.terms
        if terms.ignores_bound(condition):
            return
        exceeded = terms.and_(self.path, self.result.in_bounds, terms.not_(condition))
        self.result.horizon[limit] = terms.or_(self.result.horizon.get(limit, terms.false), exceeded)
        self.result.in_bounds = terms.and_(self.result.in_bounds, terms.or_(terms.not_(self.path), condition))

    def check(
        self, holds: Expr, problem: str, position: Position | None, path: Expr | None = None, is_assertion: bool = False
    ) -> None:
        """Add a model error for the states in which ``holds`` is false. Assertions do not count in a disabled step."""
        path = self.path if path is None else self.terms.and_(self.path, path)
        if holds is self.terms.true or path is self.terms.false or self.result.enabled is self.terms.false:
            return
        guard = self.result.in_bounds if is_assertion else self.terms.and_(self.result.enabled, self.result.in_bounds)
        self.result.checks.append(Check(path, guard, holds, problem, position, is_assertion))

    def check_capacity(self, queue: Expr, problem: str, position: Position | None) -> None:
        """Check that a queue has a free slot, and record the queue as the origin of that check."""
        terms = self.terms
        count = len(self.result.checks)
        self.check(terms.lt(terms.length(queue), terms.int(terms.shape(queue)[1])), problem, position)
        self.result.checks[count:] = [replace(check, capacity_of=queue) for check in self.result.checks[count:]]

    def error(self) -> Expr:
        """Return the condition under which some check fails."""
        terms = self.terms
        return terms.or_(
            *(terms.and_(check.path, check.guard, terms.not_(check.holds)) for check in self.result.checks)
        )

    def finish(self) -> None:
        """End the step: restrict assertions and exceeded bounds to the states in which all guards hold."""
        terms = self.terms
        enabled = self.result.enabled
        self.result.checks = [
            replace(check, guard=terms.and_(check.guard, enabled)) if check.is_assertion else check
            for check in self.result.checks
            if not check.is_assertion or enabled is not terms.false
        ]
        if self.result.horizon:
            no_error = terms.not_(self.error())
            self.result.horizon = {
                limit: terms.and_(exceeded, enabled, no_error) for limit, exceeded in self.result.horizon.items()
            }

        self.result.enabled = terms.and_(enabled, self.result.in_bounds)

    # Branches.

    def reach(self, node: Node, value: Expr | None = None) -> None:
        """Log that execution reaches a node. ``value`` is given for a condition."""
        self.result.log.append(Reached(node, self.path, self.result.enabled, value))

    def branch(self, condition: Expr, then: Callable[[], Any], otherwise: Callable[[], Any]) -> None:
        """Execute both sides of a branch and merge the resulting states."""
        if condition.is_const:
            (then if condition.data else otherwise)()
            return
        fork = self.fork(condition)
        if self.path is not self.terms.false:
            then()
        self.join(fork, otherwise)

    def fork(self, condition: Expr) -> Fork:
        """Start the side on which ``condition`` holds. ``join`` ends it."""
        terms = self.terms
        path = self.path
        starts = terms.and_(path, condition), terms.and_(path, terms.not_(condition))
        fork = Fork(condition, starts, path, self.base, self.changes, self._is_borrowed, self.heap)
        self._begin(fork, starts[0])
        return fork

    def _begin(self, fork: Fork, start: Expr) -> None:
        self.path = self.base = start
        self.changes = fork.changes
        self._is_borrowed = True
        self.heap = fork.heap

    def join(self, fork: Fork, otherwise: Callable[[], Any]) -> None:
        """Execute the other side of a fork, and merge the resulting states."""
        terms = self.terms
        condition, starts, path, base, before, is_borrowed, heap = fork
        path_a = self.path
        a = self.changes
        heap_a = self.heap

        self._begin(fork, starts[1])
        if self.path is not terms.false:
            otherwise()
        path_b = self.path
        b = self.changes
        heap_b = self.heap

        self.changes = before
        self._is_borrowed = is_borrowed
        self.base = base
        self.path = path

        # Writes copy the changes first, so the two sides share them only if neither wrote.
        written = () if a is b else a.keys() | b.keys()
        for number in written:
            x = a[number] if number in a else self.current(number)
            y = b[number] if number in b else self.current(number)
            if x is y is before.get(number):  # unchanged on both sides
                continue
            merged = terms.ite(condition, x, y)
            if path is not base:
                merged = terms.ite(path, merged, self.current(number))
            self._writable_changes()[number] = merged

        self.heap = heap
        if heap_a is not heap_b:
            for box in {**heap_a, **heap_b}:
                self._merge(box, condition, heap_a.get(box, box.first), heap_b.get(box, box.first))

        if (path_a, path_b) == starts:  # no path has ended, so keep the simpler condition
            self.path = path
        else:
            self.path = terms.or_(path_a, path_b)

    def _merge(self, box: Box, condition: Expr, a: Any, b: Any) -> None:
        """Merge the contents of a box. A box allocated on one side does not exist on the other."""
        terms = self.terms
        old = self.heap.get(box, box.first)
        if a is b is old:
            return

        if self.are_disjoint(box.allocated_on, condition):
            content = b
        elif self.are_disjoint(box.allocated_on, terms.not_(condition)):
            content = a
        else:
            content = choose(terms, condition, a, b)

        if self.path is not self.base and not self.are_disjoint(box.allocated_on, terms.not_(self.path)):
            content = choose(terms, self.path, content, old)
        self.heap = {**self.heap, box: content}

    def are_disjoint(self, a: Expr, b: Expr) -> bool:
        """Return whether two conditions are mutually exclusive by a syntactic test, which is incomplete."""
        return _partial_eval(b, _conjuncts(a), {}) is False or _partial_eval(a, _conjuncts(b), {}) is False


def _conjuncts(condition: Expr) -> set[Expr]:
    return {condition, *(condition.args if condition.op is Op.AND else ())}


def _partial_eval(expr: Expr, assumed: set[Expr], cache: dict[Expr, bool | None]) -> bool | None:
    """Evaluate a condition in three-valued logic, given that ``assumed`` hold. None means unknown."""
    if expr.is_const:
        return bool(expr.data)
    if expr in assumed:
        return True
    if expr.opposite in assumed:
        return False
    if expr.op not in (Op.AND, Op.OR, Op.NOT):
        return None

    if expr not in cache:
        values = {_partial_eval(part, assumed, cache) for part in expr.args}
        absorbing = expr.op is Op.OR
        if absorbing in values:
            result = absorbing
        elif None in values:
            result = None
        else:
            result = not absorbing

        # A negation was evaluated like a conjunction of its one argument.
        if expr.op is Op.NOT and result is not None:
            result = not result
        cache[expr] = result
    return cache[expr]


def interferes(writer: Footprint, reader: Footprint) -> bool:
    """Return whether ``writer`` changes a cell or a part of a box that ``reader`` accesses."""
    changed = [location for location, uses in writer.items() if uses != {READ}]
    return any(_overlap(a, b) for a in changed for b in reader)


def _overlap(a: Any, b: Any) -> bool:
    if isinstance(a, tuple) and isinstance(b, tuple):
        return a[0] is b[0] and (a[1] is None or b[1] is None or a[1] == b[1])
    return bool(a == b)
