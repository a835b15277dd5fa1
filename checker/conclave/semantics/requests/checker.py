"""``Checker``: what a subject does before and after an engine answers a request about it.

A model of rules needs nothing: the engines audit its compiled steps and replay its traces themselves.
"""

from collections.abc import Callable, Sequence

from conclave.language.model import Model
from conclave.semantics.interpreter.subject import Facet
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run, Stop

EngineCall = Callable[[Request, str], Run]
"""Runs the engine of this name, and enlarges open sizes until they suffice."""
Explore = Callable[[Model, list[str], int], Run]
"""Checks these properties in at most so many states."""


class Checker(Facet):
    def check(self, request: Request, engine: str, call: EngineCall) -> Run:
        """Have an engine answer a request, then confirm its traces and audit its proofs.

        Raise ``UsageError`` if the engine does not apply to this subject.
        """
        return call(request, engine)

    def doubt_bounds(self, request: Request, result: Run, names: list[str], explore: Explore) -> Stop | None:
        """Return why the named proofs cannot stand, if a bound that the compiler cannot see into stops time."""
        return None

    def durations(self) -> dict[str, str]:
        """Measure the times that neither the states nor the declarations show."""
        return {}

    def explain_growth(self, result: Run) -> Run:
        """Add to the verdicts of an unfinished search what keeps growing, unless the engine has done so."""
        return result

    def for_page(self, properties: Sequence[str], call: EngineCall) -> Model:
        """Return the model in a form whose steps and ``properties`` a page can compute without Python."""
        return self.model
