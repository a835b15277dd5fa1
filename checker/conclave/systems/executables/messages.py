"""How the messages of executable nodes are shown."""

from conclave.base.masking import masked
from conclave.semantics.traces.trace_text import truncate
from conclave.systems.executables.protocol import Json

_MAX_LENGTH = 60


def describe(message: Json, label: str) -> str:
    """Return the label of a message, or else the beginning of its JSON."""
    return label or shortened(message)


def shortened(value: Json) -> str:
    return truncate(masked(value), _MAX_LENGTH)
