"""Checks a model, and returns what a user sees of the verdicts."""

from conclave import check


def marks(model, *properties: str, **arguments) -> str:
    """Return the mark of each property, such as "✓✗"."""
    run = check(model, properties=properties, threads=1, **arguments)
    return "".join(run.verdict(name).sign for name in properties)
