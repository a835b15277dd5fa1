"""Checks a model, and returns what a user sees of the verdicts."""

from conclave import check


def marks(model, *properties: str, **arguments) -> str:
    """Return the mark of each property, such as "✓✗"."""
    run = check(model, properties=properties, threads=1, **arguments)
    return "".join(run.verdict(name).sign for name in properties)


def assert_borders(model, **arguments) -> None:
    """Assert that each goal ``may_...`` has a witness, and that each invariant ``never_...`` is proved."""
    names = [name.replace("_", " ") for name in vars(model) if name.startswith(("may_", "never_"))]
    assert names
    found = dict(zip(names, marks(model, *names, **arguments), strict=True))
    assert found == dict.fromkeys(names, "✓"), found
