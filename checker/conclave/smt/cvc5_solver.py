"""cvc5, for a process of its own: its Python interface has no way to stop a question."""

from __future__ import annotations

from collections.abc import Sequence


class Cvc5:
    """Answers scripts in SMT-LIB, each with a new solver."""

    def answer(self, script: str, options: Sequence[tuple[str, str]]) -> str:
        """What cvc5 prints for a script with one question."""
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
        except RuntimeError as problem:
            return f"with an error: {problem}"
        return output.strip()
