"""Loops over an unknown number of values: all rounds at once, up to the one in which the method returns."""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import groupby
from typing import Any

import z3

from conclave.base.errors import Position
from conclave.every_n.translation.changes import Access, Round, Write, mentions, rounds_are_apart, value_after
from conclave.every_n.translation.expressions import Expressions
from conclave.every_n.translation.places import Elements, Frame
from conclave.every_n.translation.records import Fields, OneOf
from conclave.every_n.translation.ring import distance
from conclave.every_n.translation.signature import Kind, Leaf, N, Term, is_term, known, within
from conclave.smt.solvers import check

EFFORT = 200_000
"""What Z3 may do to see that rounds leave each other alone."""


class Loops(Expressions):
    """Executes loops. Each round must leave alone what others read or write."""

    def block(self, body: Sequence[ast.stmt], frame: Frame) -> None:
        """Execute statements until none can be reached any more."""
        raise NotImplementedError

    def demand(self, condition: Term, position: Position | None = None) -> None:
        """The step is possible only if a condition is true here, in every round of the loops that are under way."""
        raise NotImplementedError

    def _do_for(self, statement: ast.For, frame: Frame) -> None:
        over, target = self.listed(self.evaluate(statement.iter, frame)), statement.target
        can_be_told = (isinstance(over, tuple) and not isinstance(over, OneOf)) or (
            isinstance(over, Elements) and not over.may_repeat
        )
        if not isinstance(target, ast.Name) or statement.orelse or not can_be_told:
            frame.refuse(f"a loop over {ast.unparse(statement.iter)}", statement)
        if isinstance(over, Elements):
            self._in_rounds(statement, target.id, over, frame)
            return
        for value in over:
            before, returns = self.path, len(frame.returns)
            frame.names[target.id] = value
            self.block(statement.body, frame)
            self.path = _unless_returned(before, frame.returns[returns:])

    def _in_rounds(self, statement: ast.For, name: str, over: Elements, frame: Frame) -> None:
        """All rounds of a loop at once."""
        if not isinstance(over.kind, Kind):
            frame.refuse("a loop over records", statement)
        start, path, outside, returns = next(self.vocabulary.numbers), self.path, frame.names, len(frame.returns)
        variable, value, inside = self._round(statement, name, over.kind, over, frame)
        this, last = Round(variable, inside), None
        if any(isinstance(one, ast.Return) for one in ast.walk(statement)):
            if not over.is_in_order:
                frame.refuse("a return out of a loop over a set", statement, "use any(...), min(...) or max(...)")
            last = self.anything(variable.sort(), is_told=True)
            this = Round(variable, z3.And(inside, value <= _at(value, variable, last)))
        rounds = _Rounds(this, value, over.is_in_order, start)
        states, accesses, self.accesses = dict(self.writes), self.accesses, []
        carried = [one for one in outside if one in _assigned(statement)]
        self.rounds = (*self.rounds, this)
        frame.names = outside | {one: self._unknown(outside[one], statement, frame) for one in carried} | {name: value}
        self.block(statement.body, frame)
        self.rounds, self.path = self.rounds[:-1], path
        for one in carried:  # what stands for its values has the type that it had before the loop
            self.choose(self.anything(z3.BoolSort()), outside[one], frame.names[one], statement, frame)
        frame.names = outside | {one: self._unknown(outside[one], statement, frame) for one in carried}
        by_leaf = sorted(self.accesses, key=lambda one: one.leaf.name)
        for leaf, own in groupby(by_leaf, key=lambda one: one.leaf):
            self._join(leaf, list(own), rounds, states.get(leaf.name, ()), statement, frame)
        self.accesses = accesses + self.accesses
        if last is not None:
            self._return(rounds, last, inside, frame, returns)

    def _round(
        self, statement: ast.For, name: str, kind: Kind, over: Elements, frame: Frame
    ) -> tuple[Term, Term, Term]:
        """The variable of a loop, the value that the loop gives a name in its round, and which rounds there are.

        Where k counts steps around the ring, as in (i + k) % n, the variable is the node that they lead to: solvers
        have terms for nodes, and none for their distances.
        """
        node = self.vocabulary.kind_of_nodes
        start = next((one for one in _starts(statement, name, frame) if self.vocabulary.kind_of(one) is node), None)
        if start is not None and over.is_in_order and known(z3.And(kind.low >= 0, kind.high <= N)) is True:
            variable = self.fresh(name, node)
            steps = distance(start, variable)
            is_there = variable != start if known(z3.And(kind.low == 1, kind.high == N)) is True else over.holds(steps)
            return variable, steps, z3.And(node.holds(variable), is_there)
        variable = self.fresh(name, kind)
        return variable, variable, over.holds(variable)

    def _unknown(self, value: Any, node: ast.AST, frame: Frame) -> Any:
        """What a local name may hold that each round of a loop changes."""
        if isinstance(value, Fields):
            kind = value.kind.optional
            return kind.value([self.anything(part.sort) for part in kind.parts])
        return self.anything(self.term(value, node, frame).sort())

    # What rounds write.

    def _join(
        self, leaf: Leaf, own: list[Access], rounds: _Rounds, before: Sequence[Write], node: ast.AST, frame: Frame
    ) -> None:
        """Let all rounds write to a variable at once."""
        made: Sequence[Write] = self.writes.get(leaf.name, ())[len(before) :]
        if rounds_are_apart(rounds.this.variable, own) or _are_apart(leaf, own, rounds, before):
            made = [replace(one, rounds=(rounds.this, *one.rounds)) for one in made]
        elif len(own) == 1 and rounds.overwrite(made[0]):
            made = [self._last(made[0], rounds)]
        else:
            problem = f"a loop in which a round reads or overwrites what another one has written to {leaf.title}"
            frame.refuse(problem, node)
        self.writes[leaf.name] = (*before, *made)

    def _last(self, write: Write, rounds: _Rounds) -> Write:
        """What is left where several rounds write to one place: what the last of them has written."""
        variable, value = rounds.this.variable, rounds.value
        is_made = z3.And(rounds.this.inside, write.condition)
        last = self.anything(variable.sort(), is_told=True)
        happens = _at(is_made, variable, last)
        none_later = z3.ForAll([variable], z3.Implies(is_made, value <= _at(value, variable, last)))
        told = z3.Or(z3.And(happens, none_later), z3.ForAll([variable], z3.Not(is_made)))
        self.demand_choice(last, self.vocabulary.kinds[str(variable)], told)
        return replace(write, condition=happens, value=_at(write.value, variable, last))

    # A return out of a loop.

    def _return(self, rounds: _Rounds, last: Term, all_rounds: Term, frame: Frame, first: int) -> None:
        """Let ``last`` be the round in which the method returns, or the very last one if it does not.

        all_rounds: which there would be without a return. first: the returns from this one on are in the loop.
        """
        variable, value = rounds.this.variable, rounds.value

        def at(term: Any) -> Any:
            return _at(term, variable, last)

        made = frame.returns[first:]
        returned = z3.simplify(z3.Or([condition for condition, _ in made]))
        none_before = z3.ForAll([variable], z3.Implies(z3.And(all_rounds, returned), at(value) <= value))
        goes_on = z3.Implies(all_rounds, z3.And(value <= at(value), z3.Not(returned)))
        told = z3.Or(z3.And(at(all_rounds), at(returned), none_before), z3.ForAll([variable], goes_on))
        self.demand_choice(last, self.vocabulary.kinds[str(variable)], told)
        for name, writes in self.writes.items():
            self.writes[name] = tuple(
                _in_one_round(one, variable, returned, at) if one.rounds[:1] == (rounds.this,) else one
                for one in writes
            )
        frame.returns[first:] = [(z3.And(at(all_rounds), at(condition)), at(one)) for condition, one in made]
        self.path = _unless_returned(self.path, frame.returns[first:])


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


def _at(term: Any, variable: Term, round_: Term) -> Any:
    """What something is in one round."""
    if isinstance(term, Fields):
        return term.kind.value([_at(part, variable, round_) for part in term.parts])
    return z3.substitute(term, (variable, round_)) if is_term(term) else term


def _unless_returned(path: Term, returns: Sequence[tuple[Term, Any]]) -> Term:
    """The path that goes on after some returns."""
    return z3.simplify(z3.And(path, z3.Not(z3.Or([condition for condition, _ in returns])))) if returns else path


def _starts(loop: ast.For, name: str, frame: Frame) -> Iterator[Term]:
    """What a loop adds its steps to, as in (i + k) % n."""
    for one in ast.walk(loop):
        if isinstance(one, ast.BinOp) and isinstance(one.op, ast.Mod) and isinstance(one.left, ast.BinOp):
            start, steps = one.left.left, one.left.right
            is_sum = isinstance(one.left.op, ast.Add) and isinstance(steps, ast.Name) and steps.id == name
            if is_sum and isinstance(start, ast.Name) and is_term(frame.names.get(start.id)):
                yield frame.names[start.id]


def _assigned(loop: ast.For) -> set[str]:
    """The local names that a loop gives other values."""
    return {one.id for one in ast.walk(loop) if isinstance(one, ast.Name) and isinstance(one.ctx, ast.Store)}
