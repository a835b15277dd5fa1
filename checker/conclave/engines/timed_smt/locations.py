"""The encoding in one location at a time. Z3 puts in the values of the cells, which leaves formulas about clocks.

The *code* of a location is the number that has the bits of all its cells.
"""

from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate, groupby
from typing import NamedTuple

import z3

from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Term
from conclave.engines.timed_smt.encoding import TimedEncoding
from conclave.engines.timed_smt.invariant import TIED, clock_name
from conclave.semantics.transitions.system import CellState

DELAY = "delay"
"""The integer that says how many ticks pass."""


class Successor(NamedTuple):
    """A move or a delay. ``target`` is the code of a location, and ``updates`` has the variables that change."""

    guard: str
    target: int
    updates: Mapping[str, str]


class LocationFormulas(NamedTuple):
    """When a state of one location is initial, when it is bad, and its successors."""

    initial: str
    bad: str
    successors: list[Successor]


def location_code(encoding: TimedEncoding, widths: Sequence[int], cells: CellState) -> int:
    """Return the code of a location. ``widths`` is the result of ``cell_widths``."""
    code = 0
    for width, value in zip(widths, encoding.now.numbers(cells), strict=True):
        code = code << width | value
    return code


def cell_widths(encoding: TimedEncoding) -> list[int]:
    return [_as_bits(term).size() for term in encoding.now.terms]


class LocationEvaluator:
    """Evaluates an encoding, and the condition of a ``bad`` state, in given locations.

    ``variables`` has the names of what remains of a state.
    """

    def __init__(self, encoding: TimedEncoding, bad: Term) -> None:
        self._encoding = encoding
        clocks = [clock_name(slot, k) for slot, terms in enumerate(encoding.clocks) for k in range(len(terms))]
        self.variables = [TIED, *clocks]
        self._code = z3.FreshConst(_packed(encoding.now.terms).sort())
        self._offsets = [*accumulate(cell_widths(encoding), initial=0)]

        # Each call of Z3 from Python costs more than a small formula does, so the terms go in bundles.
        delay = z3.Int(DELAY)
        moves = [timed for timed in encoding.moves if timed.move.has_target]
        guards = [encoding.may_delay(delay), *(timed.enabled for timed in moves)]
        names = dict(enumerate(self.variables, start=len(encoding.now.terms)))
        later = encoding.delayed(_bundle([encoding.variables[k] for k in names]), delay)
        delayed = dict(zip(names, later.children(), strict=True))
        updates = [delayed, *(timed.updates for timed in moves)]
        self._changed = [[names[k] for k in values if k in names] for values in updates]
        whole = _bundle([_bundle([encoding.initial, bad, *guards]), *map(self._effect, updates)])
        replacements = [*self._cells_in_code(), z3.Bool(TIED), *map(z3.Int, clocks)]
        renamed = z3.substitute(whole, *zip(encoding.variables, replacements, strict=True))
        self._conditions, *self._effects = renamed.children()

        self._formatted: dict[int, tuple[Term, list[str]]] = {}
        """By the number of a bundle, which stays its own only while the term is kept."""

    def initial_locations(self, limits: Limits) -> Iterator[int]:
        """Yield the code of each location that has an initial state."""
        solver = z3.SimpleSolver()
        solver.add(self._conditions.arg(0))
        solver.add(z3.ULT(self._code, 1 << self._offsets[-1]))
        while limits.is_sat(solver):
            code = solver.model().eval(self._code, model_completion=True)
            yield code.as_long()
            solver.add(self._code != code)

    def formulas_in(self, location: int) -> LocationFormulas:
        """Return what the encoding says about the location with this code."""
        values = z3.Model()
        values.update_value(self._code, z3.BitVecVal(location, self._code.sort()))
        initial, bad, *guards = self._texts(values.eval(self._conditions))
        successors = []
        for guard, effect, changed in zip(guards, self._effects, self._changed, strict=True):
            if guard != "false":
                target, updates = values.eval(effect).children()
                next_values = dict(zip(changed, self._texts(updates), strict=True))
                successors.append(Successor(guard, target.as_long(), next_values))
        return LocationFormulas(initial, bad, successors)

    def _effect(self, updates: Mapping[int, Term]) -> Term:
        """Return the bundle of the next code and the next values of the other variables that change."""
        count = len(self._encoding.now.terms)
        parts = []
        for is_changed, group in groupby(range(count), updates.__contains__):
            indices = list(group)
            parts += [updates[k] for k in indices] if is_changed else [self._bits(indices[0], indices[-1])]
        return _bundle([_packed(parts), _bundle([value for k, value in updates.items() if k >= count])])

    def _bits(self, first: int, last: int) -> Term:
        """Return the part of the code for the terms from ``first`` to ``last``."""
        width = self._offsets[-1]
        return z3.Extract(width - self._offsets[first] - 1, width - self._offsets[last + 1], self._code)

    def _cells_in_code(self) -> Iterator[Term]:
        for k, term in enumerate(self._encoding.now.terms):
            yield self._bits(k, k) == 1 if z3.is_bool(term) else self._bits(k, k)

    def _texts(self, bundle: Term) -> list[str]:
        """Return the terms of a bundle in SMT-LIB."""
        number = bundle.get_id()
        if number not in self._formatted:
            self._formatted[number] = bundle, [*_argument_texts(bundle)]
        return self._formatted[number][1]


def _argument_texts(bundle: Term) -> Iterator[str]:
    """Yield each argument on one line. Most are constants, for which a Python object would cost the most time."""
    context = bundle.ctx_ref()
    for k in range(bundle.num_args()):
        text = z3.Z3_ast_to_string(context, z3.Z3_get_app_arg(context, bundle.ast, k))
        yield " ".join(text.split())


def _bundle(terms: Sequence[Term]) -> Term:
    """Return an unknown function of the terms, of which Z3 can evaluate only the arguments."""
    return z3.Function("bundle", *(term.sort() for term in terms), z3.BoolSort())(*terms)


def _packed(terms: Sequence[Term]) -> Term:
    """Return the bits of the terms. Two leading zeros give ``Concat`` enough arguments."""
    zero = z3.BitVecVal(0, 1)
    return z3.Concat(zero, zero, *map(_as_bits, terms))


def _as_bits(term: Term) -> Term:
    return z3.If(term, z3.BitVecVal(1, 1), z3.BitVecVal(0, 1)) if z3.is_bool(term) else term
