"""``StateWording``: which parts of a subject's state mean something to its author, and how their values read."""

from collections.abc import Callable, Sequence
from typing import Any, ClassVar

from conclave.language.data.types import Type
from conclave.language.data.values import TypeView, show_nested
from conclave.language.model import Model
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.subject import SubjectInterface
from conclave.semantics.traces.trace import Trace


class StateWording(SubjectInterface):
    hidden_variables: ClassVar[frozenset[str]] = frozenset()
    """Variables of the model that mean nothing to the author."""

    def variables_in(self, trace: Trace) -> set[str]:
        """Return the paths of the author's variables in a run."""
        return set(self.model.variables)

    def value_formatter(self, trace: Trace) -> Callable[[Any], str | None]:
        """Return the function that formats values at the end of a run. It returns None for the model and for types."""
        return self._format_value

    def _format_value(self, value: Any) -> str | None:
        if isinstance(value, Model | Type | TypeView | range):
            return None
        if not has_instants(self.model):
            return show_nested(value)
        from conclave.language.instants import with_readable_instants

        return with_readable_instants(show_nested(value))

    def networked_parties(self) -> Sequence[int]:
        """Return the parties that a partition divides, as it does the nodes."""
        return ()
