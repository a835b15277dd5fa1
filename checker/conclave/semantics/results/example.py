"""A run that is drawn if no verdict has one. It decides nothing."""

from dataclasses import dataclass

from conclave.semantics.traces.trace import Trace


@dataclass(frozen=True)
class Example:
    """A replayed run. ``shows`` says what happens in it, such as "node 2 is elected"."""

    trace: Trace
    shows: str

    @property
    def heading(self) -> str:
        return f"An example, not a counterexample: {self.shows}"
