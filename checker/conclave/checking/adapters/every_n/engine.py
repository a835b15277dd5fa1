"""The engine ``every-n``. Each check imports this file, so the work is in ``proving.py``."""

from conclave.checking.adapters.symbolic.engine import CERTIFICATE, LEMMAS
from conclave.checking.engine import Engine, PortfolioRole
from conclave.language.formulas.formula import Formula
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.verdict import Run


class EveryNEngine(Engine):
    """Proves properties. One without a proof is "violated" if a small instance violates it, and else "unknown"."""

    name = EVERY_N
    summary = "proofs for every number of nodes (ignores n=)"
    options = (CERTIFICATE, LEMMAS)
    role = PortfolioRole(time_share=2, memory_share=0.25)

    def supports(self, formula: Formula | None) -> bool:
        return formula is None

    def decidable(self, request: Request) -> frozenset[str]:
        from conclave.checking.adapters.every_n.proving import provable

        return frozenset(provable(request))

    def check(self, request: Request) -> Run:
        from conclave.checking.adapters.every_n.proving import prove_for_every_n

        return prove_for_every_n(request)
