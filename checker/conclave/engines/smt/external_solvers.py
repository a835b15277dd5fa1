"""Minimal wrappers of CaDiCaL and cvc5. Neither can be interrupted, so they are light enough for a child process."""

import weakref
from collections.abc import Iterable, Sequence

from conclave.base.channel import Channel


class Cadical:
    """CaDiCaL (A. Biere et al.), via PySAT."""

    def __init__(self) -> None:
        from pysat.solvers import Solver

        self._solver = Solver(name="cadical195")
        # PySAT's ``__del__`` fails during interpreter shutdown; this finalizer runs earlier.
        self.close = weakref.finalize(self, self._solver.delete)

    def solve(
        self, clauses: Iterable[Sequence[int]], assumptions: Sequence[int], conflicts: int
    ) -> tuple[bool | None, list[int]]:
        """Add clauses and solve. Return the result (None if ``conflicts`` is exceeded) and the model, if any.

        The call cannot be interrupted. In the main thread, PySAT would catch Ctrl-C and corrupt the solver.
        """
        for clause in clauses:
            self._solver.add_clause(clause)
        self._solver.conf_budget(conflicts)
        is_sat = self._solver.solve_limited(assumptions=assumptions)
        model = self._solver.get_model() if is_sat else []
        return is_sat, model


def serve_cadical(channel: Channel) -> None:
    solver = Cadical()
    while True:
        channel.send(solver.solve(*channel.receive()))


def serve_cvc5(channel: Channel) -> None:
    while True:
        channel.send(_cvc5_output(*channel.receive()))


def _cvc5_output(script: str, options: Sequence[tuple[str, str]]) -> str:
    """Return cvc5's output for a script with one ``check-sat``."""
    import cvc5

    solver = cvc5.Solver(cvc5.TermManager())
    for option in options:
        solver.setOption(*option)
    parser = cvc5.InputParser(solver)
    parser.setStringInput(cvc5.InputLanguage.SMT_LIB_2_6, script, "certificate")
    symbols = parser.getSymbolManager()

    output = ""
    try:
        while not (command := parser.nextCommand()).isNull():
            output += str(command.invoke(solver, symbols))
    except RuntimeError as error:
        return f"with an error: {error}"
    return output.strip()
