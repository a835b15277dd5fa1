"""Formats numbers for messages."""


def format_count(number: int) -> str:
    """Separate thousands by spaces: ``1 204 331``."""
    return f"{number:,}".replace(",", " ")


def plural(number: int, noun: str) -> str:
    """Format a count with a regular noun: ``1 step``, ``2 steps``."""
    return f"{format_count(number)} {noun}{'' if number == 1 else 's'}"


def agreeing(number: int, singular: str, other: str) -> str:
    """Choose the form of a verb whose subject is a count: ``agreeing(count, "is", "are")``."""
    return singular if number == 1 else other


def in_units(number: int, unit: str) -> str:
    """Format a count with a unit that a model names, usually in the plural: ``1 round``, ``2 rounds``.

    The singular of a name such as ``retries`` or ``crashes`` cannot be told from its letters: ``1 of the crashes``.
    """
    if number != 1 or not unit.endswith("s"):
        return f"{format_count(number)} {unit}"
    if unit.endswith(("ies", "ches", "shes", "ses", "xes", "ss", "us")):
        return f"1 of the {unit}"
    return f"1 {unit[:-1]}"
