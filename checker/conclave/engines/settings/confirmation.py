"""Z3's word on which settings the parts cover. It reads only faces, and shares no geometry with the cover."""

from collections.abc import Iterable

import z3

from conclave.base.deadline import GaveUp
from conclave.base.errors import InternalError
from conclave.engines.settings.formula import Condition, Cube
from conclave.engines.settings.lattice import DENSE, Lattice
from conclave.engines.settings.polytope import Face, Point, Polytope
from conclave.engines.smt.solvers import check, new_context, session


def _inequality(face: Face) -> str:
    constant, *factors = (f"{number}" if number >= 0 else f"(- {-number})" for number in face.form)
    terms = " ".join(f"(* {factor} x{axis})" for axis, factor in enumerate(factors, 1))
    return f"({'>' if face.is_strict else '>='} (+ {constant} {terms}) 0)"


def in_any(cubes: Iterable[Cube]) -> str:
    """Return their union in SMT-LIB. Z3 parses a text far faster than Python builds its terms."""
    conjunctions = (f"(and true {' '.join(map(_inequality, cube))})" for cube in cubes)
    return f"(or false {' '.join(conjunctions)})"


def in_none(cubes: Iterable[Cube]) -> str:
    return f"(not {in_any(cubes)})"


class Region:
    """The settings of a domain that satisfy some formulas."""

    def __init__(self, domain: Polytope, *formulas: str, lattice: Lattice = DENSE) -> None:
        self._axes = domain.axes
        sort = "Int" if lattice.steps else "Real"
        multiples = (f"(= (mod x{axis} {step}) 0)" for axis, step in enumerate(lattice.steps, 1) if step > 1)
        self._declarations = "".join(f"(declare-const x{axis} {sort})" for axis in domain.axes)
        with session():
            self._solver = z3.SimpleSolver(ctx=new_context())
            self._add(in_any([domain.faces]), *multiples, *formulas)

    def _add(self, *formulas: str) -> None:
        text = self._declarations + "".join(f"(assert {formula})" for formula in formulas)
        self._solver.add(z3.parse_smt2_string(text, ctx=self._solver.ctx))

    def excludes(self, *formulas: str) -> bool:
        """Return whether Z3 proves that no setting of the region satisfies all formulas."""
        with session():
            self._solver.push()
            self._add(*formulas)
            result = check(self._solver)
            self._solver.pop()
        return bool(result == z3.unsat)

    def whole_point(self) -> Point | None:
        """Return a setting of a region whose lattice has steps, or None if Z3 proves that there is none."""
        with session():
            result = check(self._solver)
            if result == z3.unknown:
                raise GaveUp("Z3 cannot tell whether a region has a whole setting")
            if result == z3.unsat:
                return None
            model = self._solver.model()
            return 1, *(model[z3.Int(f"x{axis}", self._solver.ctx)].as_long() for axis in self._axes)

    def confirm(self, safe: Condition, unsafe: Iterable[Cube], tiles: list[Cube], runs: list[Cube]) -> None:
        """Raise unless the safe settings have only tiles, and the unsafe ones only runs."""
        is_safe = in_none(safe.excluded)
        is_unsafe = in_any(unsafe)
        obligations = {
            "each safe setting has a proof": (is_safe, in_none(tiles)),
            "no safe setting has a counterexample": (is_safe, in_any(runs)),
            "each unsafe setting has a counterexample": (is_unsafe, in_none(runs)),
            "no unsafe setting has a proof": (is_unsafe, in_any(tiles)),
        }
        for claim, denial in obligations.items():
            if not self.excludes(*denial):
                raise InternalError(f"Z3 does not confirm that {claim}")


def existing_point(polytope: Polytope, lattice: Lattice, near: Point | None = None) -> Point | None:
    """Return a point of the lattice in a polytope, if there is any. Prefer one beside ``near``, or in the middle."""
    middle = tuple(map(sum, zip(*polytope.corners, strict=True)))
    guesses = map(lattice.nearest, (near or middle, middle, *polytope.corners))
    found = next((point for point in guesses if point in polytope), None)
    return found or Region(polytope, lattice=lattice).whole_point()
