"""Translates ``for`` loops: by unrolling or, for an unknown size, as parallel writes up to the iteration that exits.

A loop over the nodes cannot be unrolled, so ``_parallel_loop`` executes its body once, for an arbitrary element. Each
write of the body then stands for that write in all iterations. This is right only if no iteration changes what another
reads or writes, which ``_merge_writes`` proves. It also accepts iterations that all write to one place, if they write
the same value or have a known order. Any other loop is refused.

A local that is carried from one iteration to the next is *havocked*: it gets an arbitrary value, which
over-approximates the loop. With ``break`` or ``return``, the last iteration is a havoc value that the guard determines.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import groupby
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.engines.every_n.translation.evaluator import Evaluator
from conclave.engines.every_n.translation.evidence import TermWitness
from conclave.engines.every_n.translation.formulas import is_unsat, subterms, symbols_in
from conclave.engines.every_n.translation.frames import Exit, Iteration, merge_exits, path_without, poisoned
from conclave.engines.every_n.translation.least import only_piece
from conclave.engines.every_n.translation.operators import is_concrete, is_sequence, term
from conclave.engines.every_n.translation.records import RecordValue, substitute
from conclave.engines.every_n.translation.rings import ring_distance
from conclave.engines.every_n.translation.sequences import merged_parts
from conclave.engines.every_n.translation.signature import (
    COPIES,
    TRUE,
    KindMismatch,
    Leaf,
    N,
    ScalarKind,
    Term,
    as_bool,
    is_term,
)
from conclave.engines.every_n.translation.statements import store
from conclave.engines.every_n.translation.symbolic_state import TranslatorState
from conclave.engines.every_n.translation.symbolic_values import SymbolicCollection, Untranslatable
from conclave.engines.every_n.translation.writes import (
    Access,
    LoopVariable,
    Write,
    are_trivially_independent,
    mentions,
    value_after,
)
from conclave.semantics.frontend import core

RLIMIT = 200_000
"""Z3's resource limit for showing that iterations are independent."""

Outcomes = Sequence[tuple[Term, Any]]
"""The paths that leave a loop, each with its condition and its result."""


def loop(ctx: Evaluator, node: core.For) -> None:
    items = ctx.collection(node.over)
    source, entry = only_piece(items) or (None, None)
    if is_sequence(items):
        breaks = _unroll(ctx, node, items)
    elif source and entry and isinstance(source.kind, ScalarKind) and not source.may_repeat:
        breaks = _parallel_loop(ctx, node, source.kind, source, entry)
    else:
        raise Untranslatable(subject=f"a loop over {node.over.text}", remedy="loop over self.Node, with if")

    ctx.block(node.otherwise)
    if breaks:
        ctx.frame.names = merge_exits(ctx, [*breaks, (ctx.path, ctx.frame.names)], node) or ctx.frame.names
        ctx.path = z3.simplify(z3.Or(ctx.path, *(path for path, _ in breaks)))


def _run_body(ctx: Evaluator, node: core.For, value: Any) -> list[Exit]:
    """Execute the body once, and return the paths that break out of the loop."""
    frame = ctx.frame
    iteration = Iteration()
    store(ctx, node.target, value)
    frame.iterations.append(iteration)
    ctx.block(node.body)
    frame.iterations.pop()
    frame.names = merge_exits(ctx, [*iteration.continues, (ctx.path, frame.names)], node) or frame.names
    return iteration.breaks


def _unroll(ctx: Evaluator, node: core.For, values: Sequence[Any]) -> list[Exit]:
    breaks: list[Exit] = []
    for value in values:
        before = ctx.path
        returns = len(ctx.frame.returns)
        exits = _run_body(ctx, node, value)
        ctx.path = path_without(before, [*ctx.frame.returns[returns:], *exits])
        breaks += exits
    return breaks


def _parallel_loop(
    ctx: Evaluator, node: core.For, kind: ScalarKind, items: SymbolicCollection, entry: Callable[[Term], Any]
) -> list[Exit]:
    """Execute the body for the ``entry`` of all items at once. No iteration may write what another reads or writes."""
    frame = ctx.frame
    start = next(ctx.vocabulary.fresh_ids)
    path = ctx.path
    outer = frame.names
    returns = len(frame.returns)

    variable, value, in_range = _loop_variable(ctx, node, kind, items)
    var = LoopVariable(variable, in_range)
    position = value if items.position is None else items.position(value)
    last = None
    # A loop that may exit early runs only up to the havoc iteration ``last``.
    if _may_exit(node.body, counts_break=True):
        if items.position is None:
            raise Untranslatable(
                remedy="use any(...), min(...) or max(...)",
                subject=f"leaving a loop over a {'sorted list' if items.sorting else 'set'}",
            )
        last = ctx.havoc(variable.sort(), is_determined=True)
        var = LoopVariable(variable, z3.And(in_range, position <= _at(position, variable, last)))

    loop = _ParallelLoop(var, position, items.position is not None, start)
    changed = sorted(core.assigned(replace(node, otherwise=())))
    old_writes = dict(ctx.writes)
    old_conditions = len(ctx.requirements), len(ctx.bounds)
    accesses = ctx.accesses
    ctx.accesses = []
    ctx.loop_vars = (*ctx.loop_vars, var)

    # Loop-carried locals are havocked. The recurrences below give validation their real values.
    before = _havoc_carried(ctx, node, changed, outer)
    frame.names = outer | before
    ctx.branch(node)
    breaks = _run_body(ctx, node, entry(value))
    ctx.loop_vars = ctx.loop_vars[:-1]
    ctx.path = path

    after = _havoc_carried(ctx, node, changed, outer)
    ended = merge_exits(ctx, [*breaks, (TRUE, frame.names)], node) or {}
    _witness_carried(
        ctx, loop, kind, in_range, changed, last=last, outer=outer, before=before, ended=ended, after=after
    )
    frame.names = outer | after

    by_leaf = sorted(ctx.accesses, key=lambda access: access.leaf.name)
    for leaf, group in groupby(by_leaf, key=lambda access: access.leaf):
        is_unseen = partial(_is_unseen, ctx, leaf, old_writes, *old_conditions) if last is None else lambda: False
        _merge_writes(ctx, leaf, list(group), loop, old_writes.get(leaf.name, ()), is_unseen)
    ctx.accesses = accesses + ctx.accesses

    if last is None:
        return []
    frame.returns[returns:], broken = _bind_exit(ctx, loop, last, in_range, frame.returns[returns:], breaks)
    ctx.path = path_without(ctx.path, [*frame.returns[returns:], *broken])
    return [(condition, dict(frame.names)) for condition, _ in broken]


def _witness_carried(
    ctx: TranslatorState,
    loop: _ParallelLoop,
    kind: ScalarKind,
    in_range: Term,
    changed: Sequence[str],
    *,
    last: Term | None,
    outer: dict[str, Any],
    before: dict[str, Any],
    ended: dict[str, Any],
    after: dict[str, Any],
) -> None:
    """Record recurrences for the loop-carried locals, if the loop counts through a range of integers.

    The four dicts have the locals ahead of the loop, at the start and at the end of an iteration, and after the loop.
    """
    variable = loop.loop_var.variable
    is_counting = loop.value is variable and kind.low is not None and kind.optional is None
    for name in changed:
        if isinstance(after[name], ModelMistake):
            continue
        # Splitting also checks that the local keeps its type, so it is done for every loop.
        values = zip(*(_parts(ctx, after[name], names[name]) for names in (outer, before, ended, after)), strict=True)
        for init, at_start, at_end, final in values:
            if is_counting:
                new = z3.If(in_range, at_end, at_start)
                carried = z3.If(variable <= kind.low, init, _at(new, variable, variable - 1))
                ctx.witness(at_start, TermWitness(carried, is_recurrent=True))
                result = _at(new, variable, kind.high - 1 if last is None else last)
                ctx.witness(final, TermWitness(result, is_recurrent=True))


def _may_exit(body: Sequence[core.Statement], counts_break: bool) -> bool:
    """Return whether ``body`` may return or, if ``counts_break``, break out of the enclosing loop."""
    return any(
        isinstance(stmt, core.Return)
        or (isinstance(stmt, core.Break) and counts_break)
        or (isinstance(stmt, core.If) and _may_exit((*stmt.then, *stmt.otherwise), counts_break))
        or (isinstance(stmt, core.For) and (_may_exit(stmt.body, False) or _may_exit(stmt.otherwise, counts_break)))
        for stmt in body
    )


def _loop_variable(
    ctx: Evaluator, node: core.For, kind: ScalarKind, items: SymbolicCollection
) -> tuple[Term, Term, Term]:
    """Return the loop's variable, the value of its target in that iteration, and the range of the variable.

    If k counts hops around a ring, as in (i + k) % n, the variable is the node that is reached, because solvers have
    terms to match for nodes but not for distances.
    """
    nodes = ctx.vocabulary.node_kind
    name = node.target.name if isinstance(node.target, core.Local) else "x"
    starts = (term for term in _ring_origins(ctx, node, name) if ctx.vocabulary.kind_of(term) is nodes)
    start = next((term for term in starts if ctx.is_valid(nodes.contains(term), on_path=True)), None)

    is_ring = as_bool(z3.And(nodes.low == 0, nodes.high == N)) is True and items.is_in_order
    least = next((k for k in (0, 1) if is_ring and as_bool(z3.And(kind.low >= k, kind.high <= N + k)) is True), None)
    if start is not None and least is not None:
        variable = ctx.fresh(name, nodes)
        steps = ring_distance(start, variable, least)
        is_lap = items.is_whole and as_bool(z3.And(kind.low == 1, kind.high == N)) is True
        return variable, steps, z3.And(nodes.contains(variable), variable != start if is_lap else items.contains(steps))

    variable = ctx.fresh(name, kind)
    return variable, variable, items.contains(variable)


def _ring_origins(ctx: Evaluator, node: core.For, name: str) -> Iterator[Term]:
    """Yield each i for which the loop contains (i + ``name``) % n."""
    for child in core.walk(node):
        match child:
            case core.Binary(_, "%", core.Binary(_, "+", core.Local(_, start), core.Local(_, steps))) if steps == name:
                if is_term(ctx.frame.names.get(start)):
                    yield ctx.frame.names[start]


def _havoc_carried(ctx: TranslatorState, node: core.For, names: Sequence[str], outer: dict[str, Any]) -> dict[str, Any]:
    """Havoc the loop-carried local ``names``, keeping the types that they had before the loop."""
    values = poisoned(names, "which an earlier round of a loop may have assigned", node)
    for name in (name for name in names if name in outer):
        value = outer[name]
        if isinstance(value, RecordValue):
            kind = value.kind.optional
            values[name] = kind.value([ctx.havoc(part.sort) for part in kind.parts])
        elif is_term(value) or (is_concrete(value) and not isinstance(value, str)):
            values[name] = ctx.havoc(term(value).sort())
    return values


def _parts(ctx: TranslatorState, carried: Any, value: Any) -> tuple[Term, ...]:
    """Split the value of a loop-carried local into scalars, and check that it has kept its type."""
    if isinstance(value, ModelMistake):
        raise value
    if isinstance(carried, RecordValue):
        return merged_parts(ctx, carried.kind, value)
    if term(value).sort() != carried.sort():
        raise Untranslatable(subject="a choice between values of different types")
    return (term(value),)


# Writes of parallel loops.


def _merge_writes(
    ctx: TranslatorState,
    leaf: Leaf,
    accesses: list[Access],
    loop: _ParallelLoop,
    before: Sequence[Write],
    is_unseen: Callable[[], bool],
) -> None:
    """Turn the body's writes to ``leaf`` into writes of all iterations."""
    writes: Sequence[Write] = ctx.writes.get(leaf.name, ())[len(before) :]
    if are_trivially_independent(loop.loop_var.variable, accesses) or _are_independent(leaf, accesses, loop, before):
        writes = [replace(write, loop_vars=(loop.loop_var, *write.loop_vars)) for write in writes]
    elif len(writes) == 1 and _is_same_in_all(writes[0], leaf, loop) and is_unseen():
        # The first iteration that writes has read the old value, and no later one can undo its write.
        writes = [replace(writes[0], loop_vars=(loop.loop_var,))]
    elif len(accesses) == 1 and loop.has_last_writer(writes[0]):
        writes = [_last_write(ctx, writes[0], loop)]
    else:
        subject = f"a loop in which a round reads or overwrites what another one has written to {leaf.title}"
        raise Untranslatable(subject=subject, remedy="let round j touch only entry j; count with sum, any, min or max")
    if writes:
        ctx.writes[leaf.name] = (*before, *writes)


def _is_same_in_all(write: Write, leaf: Leaf, loop: _ParallelLoop) -> bool:
    """Return whether all iterations would write the same value to the same place."""
    terms = (*write.keys, write.value)
    depends = (mentions(term, loop.loop_var.variable) or leaf.name in symbols_in(term) for term in terms)
    return not write.loop_vars and not any(depends)


def _is_unseen(
    ctx: TranslatorState, leaf: Leaf, old_writes: Mapping[str, Sequence[Write]], requirements: int, bounds: int
) -> bool:
    """Return whether nothing in a loop but its writes to ``leaf`` depends on that variable.

    The last three arguments are from the start of the loop. An earlier write could hide a read, so none may precede it.
    """
    terms = [condition for condition, _ in ctx.requirements[requirements:]]
    terms += [bound.is_exceeded for bound in ctx.bounds[bounds:]]
    for name in ctx.writes.keys() - {leaf.name}:
        for write in ctx.writes[name][len(old_writes.get(name, ())) :]:
            terms += [write.condition, write.value, *write.keys, *(inner.in_range for inner in write.loop_vars)]

    is_scalar = len(ctx.vocabulary.variable_of(leaf).leaves) == 1 and leaf.value is not COPIES
    is_first = all(is_unsat(RLIMIT, ctx.path, write.condition) for write in old_writes.get(leaf.name, ()))
    return is_scalar and is_first and not any(leaf.name in symbols_in(term) for term in terms)


def _last_write(ctx: TranslatorState, write: Write, loop: _ParallelLoop) -> Write:
    """Return the write of the last iteration, for iterations that all write to the same place."""
    variable = loop.loop_var.variable
    value = loop.value
    is_written = z3.And(loop.loop_var.in_range, write.condition)
    last = ctx.havoc(variable.sort(), is_determined=True)
    happens = _at(is_written, variable, last)
    none_later = z3.ForAll([variable], z3.Implies(is_written, value <= _at(value, variable, last)))

    is_last = z3.Or(z3.And(happens, none_later), z3.ForAll([variable], z3.Not(is_written)))
    ctx.require_choice(last, ctx.vocabulary.kinds[str(variable)], is_last)
    return replace(write, condition=happens, value=_at(write.value, variable, last))


def _bind_exit(
    ctx: TranslatorState, loop: _ParallelLoop, last: Term, in_range: Term, returns: Outcomes, breaks: Outcomes
) -> tuple[Outcomes, Outcomes]:
    """Constrain ``last`` to the iteration that exits, or else the final one, and return its returns and breaks.

    ``in_range`` is the range of the loop variable without early exits.
    """
    variable = loop.loop_var.variable
    value = loop.value

    def at(term: Any) -> Any:
        return _at(term, variable, last)

    exits = z3.simplify(z3.Or([condition for condition, _ in (*returns, *breaks)]))
    none_before = z3.ForAll([variable], z3.Implies(z3.And(in_range, exits), at(value) <= value))
    continues = z3.Implies(in_range, z3.And(value <= at(value), z3.Not(exits)))
    is_last = z3.Or(z3.And(at(in_range), at(exits), none_before), z3.ForAll([variable], continues))
    ctx.require_choice(last, ctx.vocabulary.kinds[str(variable)], is_last)

    for name, writes in ctx.writes.items():
        ctx.writes[name] = tuple(_specialize(w, exits, at) if loop.loop_var in w.loop_vars[:1] else w for w in writes)
    returned = [(z3.And(at(in_range), at(condition)), at(result)) for condition, result in returns]
    return returned, [(z3.And(at(in_range), at(condition)), None) for condition, _ in breaks]


@dataclass(frozen=True, eq=False)
class _ParallelLoop:
    """A loop whose iterations are ordered by ``value``. Constants numbered above ``start`` belong to its body."""

    loop_var: LoopVariable
    value: Term
    is_in_order: bool
    start: int

    def primed(self, access: Access) -> Access:
        """Return a copy of ``access`` for another iteration."""
        terms = [part for part in (*access.keys, access.value, access.path) if part is not None]
        inner = {part.get_id(): part for term in terms for part in subterms(term) if self._is_inner(part)}
        pairs = [(part, z3.Const(f"{part}'", part.sort())) for part in (self.loop_var.variable, *inner.values())]
        keys = tuple(z3.substitute(part, *pairs) for part in access.keys)
        value = None if access.value is None else z3.substitute(access.value, *pairs)
        return Access(access.leaf, keys, value, z3.substitute(access.path, *pairs))

    def has_last_writer(self, write: Write) -> bool:
        """Return whether all iterations write to the same place in a known order."""
        is_one_place = not write.loop_vars and not any(mentions(key, self.loop_var.variable) for key in write.keys)
        return self.is_in_order and is_one_place

    def _is_inner(self, term: Term) -> bool:
        if not z3.is_const(term):
            return False
        _, _, number = str(term.decl().name()).rpartition("!")  # a fresh constant is called "name!number"
        return number.isdigit() and int(number) > self.start


def _are_independent(leaf: Leaf, accesses: Sequence[Access], loop: _ParallelLoop, before: Sequence[Write]) -> bool:
    """Return whether no iteration writes where another reads or writes, unless the value is the same anyway."""
    variable = loop.loop_var.variable
    primed = z3.Const(f"{variable}'", variable.sort())
    for write in (access for access in accesses if access.value is not None):
        if mentions(write.value, variable) and not any(key.eq(variable) for key in write.keys):
            return False
        for peer in map(loop.primed, accesses):
            existing = value_after(leaf, before, write.keys) if peer.value is None else peer.value
            same_keys = (a == b for a, b in zip(write.keys, peer.keys, strict=True))
            if not is_unsat(RLIMIT, variable != primed, write.path, peer.path, write.value != existing, *same_keys):
                return False
    return True


def _specialize(write: Write, exits: Term, at: Callable[[Any], Any]) -> Write:
    """Drop the loop variable from a write that only the exiting iteration performs."""
    loop_var, *inner = write.loop_vars
    if not is_unsat(RLIMIT, write.condition, z3.Not(exits)):
        return write
    keys = tuple(map(at, write.keys))
    condition = z3.And(at(loop_var.in_range), at(write.condition))
    return replace(write, condition=condition, keys=keys, value=at(write.value), loop_vars=tuple(inner))


def _at(value: Any, variable: Term, iteration: Term) -> Any:
    try:
        return substitute(value, (variable, iteration))
    except KindMismatch:
        raise Untranslatable(subject="returning a collection out of a loop") from None
