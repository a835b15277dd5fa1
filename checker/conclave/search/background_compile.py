"""Compiles optimized machine code in the background while a long search runs."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from conclave.native.compiled import Native
    from conclave.native.machine_code import CompiledApart
    from conclave.search.search import Searching


_EARLY = 0.25
_LATE = 5
"""Search time, in multiples of the compile time, after which a speedup of 5 to 20 percent is likely to pay off. The
delay is longer if the compiler takes a core from another search.
"""


class BackgroundCompile:
    """Starts the optimizing compiler in a subprocess and switches the search to its code."""

    def __init__(
        self,
        native: Native,
        search: Searching,
        has_company: bool = False,
    ) -> None:
        self._native, self._search = native, search
        self._after = (_LATE if has_company else _EARLY) * native.optimizing_takes
        self._made: CompiledApart | None = None

    def if_worthwhile(self, seconds: float) -> None:
        """Start compiling once the search has run for long enough, and switch to the code when it is ready."""
        if self._native.is_optimized:
            return
        if self._made is None:
            if seconds >= self._after:
                self._made = self._native.compile_well()
        elif self._made.is_ready:
            self._native.go_over_to(self._made)
            self._search.go_over_to(self._native.step, self._native.check)

    def stop(self) -> None:
        if self._made is not None and not self._native.is_optimized:
            self._made.stop()
