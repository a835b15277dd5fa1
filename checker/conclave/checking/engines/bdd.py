"""The engine ``bdd``: symbolic model checking, for configurations with too many states to enumerate."""

from __future__ import annotations

from importlib.util import find_spec

from conclave.base.errors import UsageError
from conclave.checking.engine import DIAGRAMS, Engine
from conclave.checking.engines.symbolic import CERTIFICATE
from conclave.runs.request import Request
from conclave.runs.verdict import Run


def has_diagrams() -> bool:
    """Return whether OxiDD is installed. It has no wheel for some platforms."""
    return find_spec("oxidd") is not None


def demand_diagrams() -> None:
    if not has_diagrams():
        raise UsageError("decision diagrams need the package oxidd: pip install oxidd (without a wheel, it needs Rust)")


class DiagramEngine(Engine):
    """Finds an invariant and ranking functions, which Z3 confirms."""

    name = DIAGRAMS
    does = "decision diagrams, with links as sets or exactly: proves properties of states and of runs, without lemmas"
    options = (CERTIFICATE,)
    proves = True

    def answer(self, request: Request) -> Run:
        demand_diagrams()
        from conclave.checking.diagram_verdicts import DiagramRun

        return DiagramRun(request, request.option(CERTIFICATE)).answer()
