"""What an unknown verdict says of configurations with fewer nodes or faults."""

from collections.abc import Sequence
from typing import NamedTuple


class WeakerAnswer(NamedTuple):
    """parameters: those that differ from the user's. qualifier: as in a verdict."""

    parameters: dict[str, int]
    holds: bool
    qualifier: str


def describe_weaker(answers: Sequence[WeakerAnswer]) -> str:
    """Return text such as "holds with slow_links=0, and with n=4 (up to term 12)"."""
    groups: dict[tuple[bool, str], list[str]] = {}
    for answer in answers:
        assignments = " ".join(f"{name}={value}" for name, value in answer.parameters.items())
        groups.setdefault((answer.holds, answer.qualifier), []).append(f"with {assignments}")

    clauses = []
    for (holds, qualifier), configurations in groups.items():
        clause = f"{'holds' if holds else 'violated'} {', and '.join(configurations)}"
        clauses.append(f"{clause} ({qualifier})" if qualifier else clause)
    return "; ".join(clauses)
