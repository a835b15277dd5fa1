"""Runs cvc5. It belongs in a child process, since its Python API cannot interrupt a query."""

from __future__ import annotations

from collections.abc import Sequence


class Cvc5:
    """Runs SMT-LIB scripts, each in a fresh solver."""

    def answer(self, script: str, options: Sequence[tuple[str, str]]) -> str:
        """Return cvc5's output for a script with one ``check-sat``."""
        import cvc5

        solver = cvc5.Solver()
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
