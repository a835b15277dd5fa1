"""Loops. One over an unknown number of values runs all its rounds at once, up to the one that leaves it."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import groupby
from typing import TYPE_CHECKING, Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.translation.changes import Access, Round, Write, mentions, rounds_are_apart, value_after
from conclave.every_n.translation.evidence import Recurrence
from conclave.every_n.translation.frames import Exit, Turn, gathered, unknown, unless
from conclave.every_n.translation.machine import Machine
from conclave.every_n.translation.operators import is_plain, is_sequence, term
from conclave.every_n.translation.places import Elements, Untranslatable
from conclave.every_n.translation.records import Fields, parts_of
from conclave.every_n.translation.ring import distance
from conclave.every_n.translation.signature import TRUE, Kind, Leaf, N, Term, is_term, known, within
from conclave.every_n.translation.statements import store
from conclave.frontend import core
from conclave.smt.solvers import check

if TYPE_CHECKING:
    from conclave.every_n.translation.execution import Execution

EFFORT = 200_000
"""What Z3 may do to see that rounds leave each other alone."""


def loop(run: Execution, node: core.For) -> None:
    """``for target in over``."""
    over = run.collection(node.over)
    if is_sequence(over):
        breaks = _one_by_one(run, node, over)
    elif isinstance(over, Elements) and isinstance(over.kind, Kind) and not over.may_repeat:
        breaks = _in_rounds(run, node, over.kind, over)
    else:
        raise Untranslatable(what=f"a loop over {node.over.text}")
    run.block(node.otherwise)
    if breaks:
        run.frame.names = gathered(run, [*breaks, (run.path, run.frame.names)], node) or run.frame.names
        run.path = z3.simplify(z3.Or(run.path, *(path for path, _ in breaks)))


def _turn(run: Execution, node: core.For, value: Any) -> list[Exit]:
    """Execute the body once; the paths on which it breaks out of the loop."""
    frame, turn = run.frame, Turn()
    store(run, node.target, value)
    frame.turns.append(turn)
    run.block(node.body)
    frame.turns.pop()
    frame.names = gathered(run, [*turn.continues, (run.path, frame.names)], node) or frame.names
    return turn.breaks


def _one_by_one(run: Execution, node: core.For, values: Sequence[Any]) -> list[Exit]:
    breaks: list[Exit] = []
    for value in values:
        before, returns = run.path, len(run.frame.returns)
        left = _turn(run, node, value)
        run.path = unless(before, [*run.frame.returns[returns:], *left])
        breaks += left
    return breaks


def _in_rounds(run: Execution, node: core.For, kind: Kind, over: Elements) -> list[Exit]:
    """All rounds of a loop at once. Each must leave alone what others read or write."""
    frame = run.frame
    start, path, outside, returns = next(run.vocabulary.numbers), run.path, frame.names, len(frame.returns)
    variable, value, inside = _round(run, node, kind, over)
    this, last = Round(variable, inside), None
    if _may_leave(node.body, is_own=True):
        if not over.is_in_order:
            raise Untranslatable(remedy="use any(...), min(...) or max(...)", what="leaving a loop over a set")
        last = run.anything(variable.sort(), is_told=True)
        this = Round(variable, z3.And(inside, value <= _at(value, variable, last)))
    rounds, changed = _Rounds(this, value, over.is_in_order, start), sorted(core.assigned(replace(node, otherwise=())))
    states, accesses, run.accesses = dict(run.writes), run.accesses, []
    run.rounds = (*run.rounds, this)
    before = _carried(run, node, changed, outside)
    frame.names = outside | before
    run.branch(node)
    breaks = _turn(run, node, value)
    run.rounds, run.path = run.rounds[:-1], path
    after = _carried(run, node, changed, outside)
    ended = gathered(run, [*breaks, (TRUE, frame.names)], node) or {}
    for name in (one for one in changed if not isinstance(after[one], ModelMistake)):
        values = zip(*(_parts(after[name], names[name]) for names in (outside, before, ended, after)), strict=True)
        for first, at_start, at_end, in_the_end in values:
            if value is variable and kind.low is not None and kind.optional is None:
                turn = z3.If(inside, at_end, at_start)
                run.witness(at_start, Recurrence(z3.If(variable <= kind.low, first, _at(turn, variable, variable - 1))))
                run.witness(in_the_end, Recurrence(_at(turn, variable, kind.high - 1 if last is None else last)))
    frame.names = outside | after
    by_leaf = sorted(run.accesses, key=lambda one: one.leaf.name)
    for leaf, own in groupby(by_leaf, key=lambda one: one.leaf):
        _join(run, leaf, list(own), rounds, states.get(leaf.name, ()))
    run.accesses = accesses + run.accesses
    if last is None:
        return []
    frame.returns[returns:], broken = _leave(run, rounds, last, inside, frame.returns[returns:], breaks)
    run.path = unless(run.path, [*frame.returns[returns:], *broken])
    return [(condition, dict(frame.names)) for condition, _ in broken]


def _may_leave(body: Sequence[core.Statement], is_own: bool) -> bool:
    """Whether statements may return; or break, if the loop around them ``is_own``."""
    return any(
        isinstance(one, core.Return)
        or (isinstance(one, core.Break) and is_own)
        or (isinstance(one, core.If) and _may_leave((*one.then, *one.otherwise), is_own))
        or (
            isinstance(one, core.For | core.While)
            and (_may_leave(one.body, False) or _may_leave(one.otherwise, is_own))
        )
        for one in body
    )


def _round(run: Execution, node: core.For, kind: Kind, over: Elements) -> tuple[Term, Term, Term]:
    """The variable of a loop, the value that the loop gives its target in that round, and which rounds there are.

    Where k counts steps around the ring, as in (i + k) % n, the variable is the node that they lead to: solvers
    have terms for nodes, and none for their distances.
    """
    nodes, name = run.vocabulary.kind_of_nodes, node.target.name if isinstance(node.target, core.Local) else "x"
    starts = (one for one in _starts(run, node, name) if run.vocabulary.kind_of(one) is nodes)
    start = next((one for one in starts if run.is_certain(nodes.holds(one), is_here=True)), None)
    is_ring = known(z3.And(nodes.low == 0, nodes.high == N)) is True and over.is_in_order
    if start is not None and is_ring and known(z3.And(kind.low >= 0, kind.high <= N)) is True:
        variable = run.fresh(name, nodes)
        steps = distance(start, variable)
        is_round = over.is_whole and known(z3.And(kind.low == 1, kind.high == N)) is True
        return variable, steps, z3.And(nodes.holds(variable), variable != start if is_round else over.holds(steps))
    variable = run.fresh(name, kind)
    return variable, variable, over.holds(variable)


def _starts(run: Execution, node: core.For, name: str) -> Iterator[Term]:
    """What a loop adds its steps to, as in (i + k) % n."""
    for one in core.walk(node):
        match one:
            case core.Binary(_, "%", core.Binary(_, "+", core.Local(_, start), core.Local(_, steps))) if steps == name:
                if is_term(run.frame.names.get(start)):
                    yield run.frame.names[start]


def _carried(run: Machine, node: core.For, names: Sequence[str], outside: dict[str, Any]) -> dict[str, Any]:
    """What local names may hold that rounds of a loop change: any value of the type that they had before the loop."""
    found = unknown(names, "which an earlier round of a loop may have assigned", node)
    for name in (one for one in names if one in outside):
        value = outside[name]
        if isinstance(value, Fields):
            kind = value.kind.optional
            found[name] = kind.value([run.anything(part.sort) for part in kind.parts])
        elif is_term(value) or (is_plain(value) and not isinstance(value, str)):
            found[name] = run.anything(term(value).sort())
    return found


def _parts(carried: Any, value: Any) -> tuple[Term, ...]:
    """A value of a name that a loop carries, which has to keep its type."""
    if isinstance(value, ModelMistake):
        raise value
    if isinstance(carried, Fields):
        return parts_of(carried.kind, value)
    if term(value).sort() != carried.sort():
        raise Untranslatable(what="a choice between values of different types")
    return (term(value),)


# What rounds write.


def _join(run: Machine, leaf: Leaf, own: list[Access], rounds: _Rounds, before: Sequence[Write]) -> None:
    """Let all rounds write to a variable at once."""
    made: Sequence[Write] = run.writes.get(leaf.name, ())[len(before) :]
    if rounds_are_apart(rounds.this.variable, own) or _are_apart(leaf, own, rounds, before):
        made = [replace(one, rounds=(rounds.this, *one.rounds)) for one in made]
    elif len(own) == 1 and rounds.overwrite(made[0]):
        made = [_last(run, made[0], rounds)]
    else:
        raise Untranslatable(
            what=f"a loop in which a round reads or overwrites what another one has written to {leaf.title}"
        )
    if made:
        run.writes[leaf.name] = (*before, *made)


def _last(run: Machine, write: Write, rounds: _Rounds) -> Write:
    """What is left where several rounds write to one place: what the last of them has written."""
    variable, value = rounds.this.variable, rounds.value
    is_made = z3.And(rounds.this.inside, write.condition)
    last = run.anything(variable.sort(), is_told=True)
    happens = _at(is_made, variable, last)
    none_later = z3.ForAll([variable], z3.Implies(is_made, value <= _at(value, variable, last)))
    told = z3.Or(z3.And(happens, none_later), z3.ForAll([variable], z3.Not(is_made)))
    run.demand_choice(last, run.vocabulary.kinds[str(variable)], told)
    return replace(write, condition=happens, value=_at(write.value, variable, last))


def _leave(
    run: Machine, rounds: _Rounds, last: Term, all_rounds: Term, returns: Sequence[tuple[Term, Any]], breaks: list[Exit]
) -> tuple[list[tuple[Term, Any]], list[tuple[Term, Any]]]:
    """Let ``last`` be the round that leaves the loop, or the very last one if none does; its returns and breaks.

    all_rounds: which there would be otherwise.
    """
    variable, value = rounds.this.variable, rounds.value

    def at(term: Any) -> Any:
        return _at(term, variable, last)

    leaves = z3.simplify(z3.Or([condition for condition, _ in (*returns, *breaks)]))
    none_before = z3.ForAll([variable], z3.Implies(z3.And(all_rounds, leaves), at(value) <= value))
    goes_on = z3.Implies(all_rounds, z3.And(value <= at(value), z3.Not(leaves)))
    told = z3.Or(z3.And(at(all_rounds), at(leaves), none_before), z3.ForAll([variable], goes_on))
    run.demand_choice(last, run.vocabulary.kinds[str(variable)], told)
    for name, writes in run.writes.items():
        run.writes[name] = tuple(
            _in_one_round(one, variable, leaves, at) if one.rounds[:1] == (rounds.this,) else one for one in writes
        )
    returned = [(z3.And(at(all_rounds), at(condition)), at(one)) for condition, one in returns]
    return returned, [(z3.And(at(all_rounds), at(condition)), None) for condition, _ in breaks]


@dataclass(frozen=True, eq=False)
class _Rounds:
    """A loop under way: its rounds, and the ``value`` that each has, by which they are in order.

    start: whatever has a higher number has been named in a round.
    """

    this: Round
    value: Term
    is_in_order: bool
    start: int

    def other(self, access: Access) -> Access:
        """The same in another round."""
        terms = [one for one in (*access.keys, access.value, access.path) if one is not None]
        inner = {one.get_id(): one for term in terms for one in within(term) if self._is_inner(one)}
        pairs = [(one, z3.Const(f"{one}'", one.sort())) for one in (self.this.variable, *inner.values())]
        keys = tuple(z3.substitute(one, *pairs) for one in access.keys)
        value = None if access.value is None else z3.substitute(access.value, *pairs)
        return Access(access.leaf, keys, value, z3.substitute(access.path, *pairs))

    def overwrite(self, write: Write) -> bool:
        """Whether it is known which round writes last to one and the same place."""
        return (
            self.is_in_order and not write.rounds and not any(mentions(key, self.this.variable) for key in write.keys)
        )

    def _is_inner(self, term: Term) -> bool:
        number = str(term.decl().name()).rpartition("!")[2] if z3.is_const(term) else ""
        return number.isdigit() and int(number) > self.start


def _are_apart(leaf: Leaf, own: Sequence[Access], rounds: _Rounds, before: Sequence[Write]) -> bool:
    """Whether no round writes where another one reads or writes, unless the same is there anyway."""
    variable = rounds.this.variable
    another = z3.Const(f"{variable}'", variable.sort())
    for write in (one for one in own if one.value is not None):
        if mentions(write.value, variable) and not any(key.eq(variable) for key in write.keys):
            return False
        for other in map(rounds.other, own):
            there = value_after(leaf, before, write.keys) if other.value is None else other.value
            solver = z3.SimpleSolver()
            solver.set("rlimit", EFFORT)
            solver.add(variable != another, write.path, other.path, write.value != there)
            solver.add(*(one == two for one, two in zip(write.keys, other.keys, strict=True)))
            if check(solver) != z3.unsat:
                return False
    return True


def _in_one_round(write: Write, variable: Term, returned: Term, at: Callable[[Any], Any]) -> Write:
    """A write of the round that returns, if no other round does it."""
    this, *inner = write.rounds
    solver = z3.SimpleSolver()
    solver.set("rlimit", EFFORT)
    solver.add(write.condition, z3.Not(returned))
    if check(solver) != z3.unsat:
        return write
    keys, condition = tuple(map(at, write.keys)), z3.And(at(this.inside), at(write.condition))
    return replace(write, condition=condition, keys=keys, value=at(write.value), rounds=tuple(inner))


def _at(value: Any, variable: Term, round_: Term) -> Any:
    """What a value is in one round."""
    if isinstance(value, Fields):
        return value.kind.value([_at(part, variable, round_) for part in value.parts])
    if isinstance(value, tuple):
        return tuple.__new__(type(value), (_at(part, variable, round_) for part in value))
    if is_term(value):
        return z3.substitute(value, (variable, round_))
    if not is_plain(value):
        raise Untranslatable(what="returning a collection out of a loop")
    return value
