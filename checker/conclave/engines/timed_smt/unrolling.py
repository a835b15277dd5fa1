"""Unrolls a timed encoding in rounds. A path begins with a delay, and each round is followed by another.

In a round, every move may be taken once, in a fixed order and at one instant. So k rounds have every path of k moves,
and far longer ones. A frame keeps the *birth* of each clock in place of its age, so a delay changes a single variable.
"""

from typing import NamedTuple

import z3

from conclave.engines.smt.connectives import and_, or_
from conclave.engines.smt.encoding import Substitution
from conclave.engines.smt.limits import SEED
from conclave.engines.smt.numbers import Term
from conclave.engines.smt.variables import state_vector
from conclave.engines.timed_smt.encoding import TimedEncoding
from conclave.engines.zones.automaton import Kind, Move
from conclave.semantics.transitions.system import CellState


class Path(NamedTuple):
    """An initial location, and the labels of the moves from it."""

    start: CellState
    labels: list[int]


class TimedUnrolling:
    """All paths of some rounds, none of them empty, in one solver. ``rounds`` says by label which moves are taken."""

    def __init__(self, encoding: TimedEncoding) -> None:
        self._encoding = encoding
        self.solver = z3.SimpleSolver()
        self.solver.set(random_seed=SEED, relevancy=0)
        self.rounds: list[dict[int, Term]] = []

        self._time = z3.Int("time")
        self._frame = [*encoding.variables, self._time]
        clocks = [*filter(z3.is_arith, encoding.variables)]
        self._with_births = Substitution(clocks, [self._time - clock for clock in clocks])
        self._is_within_deadlines = encoding.may_delay(z3.IntVal(0))

        # Idling changes nothing, and a delay may be as long without it.
        moves = sorted(enumerate(encoding.automaton.moves), key=lambda pair: _turn(pair[1]))
        labels = (label for label, move in moves if move.has_target and move.kind is not Kind.IDLING)
        self._selectors = {label: z3.Bool(f"move {label}") for label in labels}
        self._next = _renamed(self._frame, "'")
        self._round = z3.simplify(self._encode_round())

        self._first = state_vector(encoding.automaton.system, "@0")
        self._last = _renamed(self._frame, "@0")
        self._at_last = Substitution(self._frame, self._last)
        start = z3.IntVal(0)
        self.solver.add(self._at_last(z3.substitute(self._with_births(encoding.initial), (self._time, start))))
        self._add_delay(start)

    def at_end(self, term: Term) -> Term:
        """Return the value of a term of the encoding after the last delay."""
        return self._at_last(self._with_births(term))

    def extend(self) -> None:
        """Add a round and a delay."""
        before = self._last
        suffix = f"@{len(self.rounds) + 1}"
        self._last = _renamed(self._frame, suffix)
        self._at_last = Substitution(self._frame, self._last)
        selectors = [*self._selectors.values()]
        taken = _renamed(selectors, suffix)
        rename = Substitution([*self._frame, *self._next, *selectors], [*before, *self._last, *taken])
        self.solver.add(rename(self._round))
        self._add_delay(before[-1])
        self.rounds.append(dict(zip(self._selectors, taken, strict=True)))

    def path(self, model: z3.ModelRef) -> Path:
        """Return the path in a model of the solver."""
        labels = [label for taken in self.rounds for label in taken if z3.is_true(model[taken[label]])]
        return Path(self._first.read(model), labels)

    def _add_delay(self, arrival: Term) -> None:
        time = self._last[-1]
        self.solver.add(arrival <= time, self.at_end(self._is_within_deadlines))
        self.solver.add(z3.Implies(self.at_end(self._encoding.is_urgent), time <= arrival))

    def _encode_round(self) -> Term:
        """Return the condition that the selected moves lead from the frame to the next one."""
        variables = self._encoding.variables
        state = [*variables]
        conditions = [or_(*self._selectors.values())]
        for label, selector in self._selectors.items():
            move = self._encoding.moves[label]
            in_state = Substitution(variables, state)
            conditions.append(z3.Implies(selector, in_state(self._with_births(move.enabled))))
            for index, value in move.updates.items():
                new = self._birth(value) if z3.is_arith(value) else value
                state[index] = z3.If(selector, in_state(new), state[index])
        return and_(*conditions, *(variable == value for variable, value in zip(self._next[:-1], state, strict=True)))

    def _birth(self, age: Term) -> Term:
        """Return the birth of a clock after a move, which either copies a clock or resets it."""
        if z3.is_app_of(age, z3.Z3_OP_ITE):
            condition, then, otherwise = age.children()
            return z3.If(condition, self._birth(then), self._birth(otherwise))
        return self._time if z3.is_int_value(age) else age


def _turn(move: Move) -> int:
    """Return the place of a move in a round. Any order is right, but causes before effects need fewer rounds."""
    if move.kind is Kind.CROSSING:
        return 0
    if move.kind is not Kind.STEP:
        return 4
    if move.is_fault:
        return 3
    return 1 if move.rule.network is None else 2


def _renamed(variables: list[Term], suffix: str) -> list[Term]:
    return [z3.Const(variable.decl().name() + suffix, variable.sort()) for variable in variables]
