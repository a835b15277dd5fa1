"""Conditions as an operator would write them."""

from collections.abc import Sequence
from fractions import Fraction
from math import gcd

from conclave.base.form_text import form_text
from conclave.engines.settings.formula import Clause, Cube
from conclave.engines.settings.lattice import Lattice
from conclave.engines.settings.polytope import Face

_MIRRORED = {">": "<", "≥": "≤", "=": "=", "≠": "≠"}


def face_text(face: Face, names: Sequence[str]) -> str:
    return _comparison_text(face.form, ">" if face.is_strict else "≥", names)


def _comparison_text(form: Sequence[int], relation: str, names: Sequence[str]) -> str:
    """Compare a form with 0. Solve for a parameter that is alone on its side, if the factors remain plain."""
    factors = form[1:]
    positive = [factor for factor in factors if factor > 0]
    negative = [factor for factor in factors if factor < 0]
    lone = [side[0] for side in (positive, negative) if len(side) == 1]
    plain = [divisor for divisor in lone if all(1000 * factor % divisor == 0 for factor in factors)]
    common = gcd(*factors) or 1
    divisor = min(plain, key=abs, default=common if positive else -common)

    constant, *scaled = (Fraction(number, divisor) for number in form)
    left = [Fraction(0), *(max(factor, Fraction(0)) for factor in scaled)]
    right = [-constant, *(max(-factor, Fraction(0)) for factor in scaled)]
    return f"{form_text(left, names)} {relation if divisor > 0 else _MIRRORED[relation]} {form_text(right, names)}"


def _comparisons(faces: Sequence[Face], names: Sequence[str], is_clause: bool) -> list[str]:
    """Write the faces. Two of them may amount to an equation in a cube, or to its negation in a clause."""
    texts = []
    for face in faces:
        mirror = Face(face.opposite.form, face.is_strict)
        if face.is_strict != is_clause or mirror not in faces:
            texts.append(face_text(face, names))
        elif face.form[1:] > mirror.form[1:]:
            texts.append(_comparison_text(face.form, "≠" if is_clause else "=", names))
    return texts


def clause_text(clause: Clause, names: Sequence[str]) -> str:
    return " or ".join(_comparisons(clause, names, is_clause=True)) or "false"


def cube_text(cube: Cube, names: Sequence[str]) -> str:
    return " and ".join(_comparisons(cube, names, is_clause=False)) or "true"


def lattice_texts(lattice: Lattice, names: Sequence[str]) -> list[str]:
    """Return the conditions under which a setting exists."""
    multiples = [f"{names[k]} is a multiple of {step}" for k, step in enumerate(lattice.steps) if step > 1]
    return ["all values are whole", *multiples] if 1 in lattice.steps else multiples
