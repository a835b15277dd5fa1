"""Compares the translation of a formula with its direct meaning (``lasso_check.py``), on random short lassos.

A translation that loses a lasso would give a false proof, and the model need not reach that lasso to show it here.
"""

from collections.abc import Callable
from functools import cache, partial
from random import Random

from conclave.engines.liveness.ltl.lasso_check import Lassos
from conclave.language.formulas.formula import Atom, Formula, StepAtom

_FORMS = ((3, 2), (4, 2), (7, 4))
"""The length of some lassos, and the start of their loop. A shorter lasso is one of them when it is unrolled."""
_LASSOS = 2048
"""Of each form. They are the bits of an integer, and so cost little more than one."""


def audit_translation(formula: Formula, name: str, accepted: Callable[[Lassos], int]) -> None:
    """Raise ``AuditError`` unless ``accepted`` returns exactly the lassos that satisfy the formula."""
    random = Random(0)  # a fixed seed, so that an error can be reproduced
    for length, loop_start in _FORMS:
        lassos = Lassos(length, loop_start, cache(partial(_draw_values, random, length)), (1 << _LASSOS) - 1)
        satisfying = lassos.evaluate(formula)[0]
        if wrong := satisfying ^ accepted(lassos):
            from conclave.engines.audit.discrepancy import translation_discrepancy

            lasso = wrong & -wrong
            raise translation_discrepancy(name, formula, _format(formula, lassos, lasso), bool(satisfying & lasso))


def _draw_values(random: Random, length: int, _: Atom | StepAtom) -> list[int]:
    """In each lasso, the atom is mostly true, mostly false or neither. Else ``always(p)`` would hardly ever hold."""
    draw = partial(random.getrandbits, _LASSOS)
    usual = draw()
    is_unsteady = draw() & draw()
    return [usual ^ (draw() & (is_unsteady | (draw() & draw()))) for _ in range(length)]


def _format(formula: Formula, lassos: Lassos, lasso: int) -> str:
    """Format one lasso as the atoms that hold at each position."""
    atoms = dict.fromkeys(part for part in formula.walk() if isinstance(part, Atom | StepAtom))
    positions = [
        "{" + ", ".join(str(atom) for atom in atoms if lassos.values_of(atom)[k] & lasso) + "}"
        for k in range(lassos.length)
    ]
    return f"{' '.join(positions[: lassos.loop_start])}, then forever {' '.join(positions[lassos.loop_start :])}"
