"""Formats numbers for messages."""


def format_count(number: int) -> str:
    """Separate thousands by spaces: ``1 204 331``."""
    return f"{number:,}".replace(",", " ")


def plural(number: int, noun: str) -> str:
    """Format a count with a regular noun: ``1 step``, ``2 steps``."""
    return f"{format_count(number)} {noun}{'' if number == 1 else 's'}"
