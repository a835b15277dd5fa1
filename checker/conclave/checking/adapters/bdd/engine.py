"""The engine ``bdd``: symbolic model checking, for configurations with too many states to enumerate."""

from conclave.base.errors import UsageError
from conclave.checking.adapters.symbolic.engine import CERTIFICATE
from conclave.checking.engine import Engine, PortfolioRole, has_bdd_library
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import BDD
from conclave.semantics.results.verdict import Run


def require_bdd_library() -> None:
    if not has_bdd_library():
        raise UsageError("decision diagrams need the package oxidd: pip install oxidd (without a wheel, it needs Rust)")


class BddEngine(Engine):
    """Finds an invariant and ranking functions, which Z3 confirms."""

    name = BDD
    summary = "decision diagrams: proves safety and liveness without lemmas"
    options = (CERTIFICATE,)
    role = (
        PortfolioRole(time_share=1.5, memory_share=0.5, has_deadline=True, long_share=6) if has_bdd_library() else None
    )

    def check(self, request: Request) -> Run:
        require_bdd_library()
        from conclave.checking.adapters.bdd.verdicts import BddCheck

        return BddCheck(request, request.option(CERTIFICATE)).check()
