"""Compiles optimized machine code in the background while a long search runs."""

from typing import TYPE_CHECKING

from conclave.base.thresholds import has_low_thresholds
from conclave.semantics.requests.forecast import SLOWDOWN, SearchHistory

if TYPE_CHECKING:
    from conclave.engines.search.search import SearchDriver
    from conclave.semantics.native.compiled import NativeSystem
    from conclave.semantics.native.jit import SubprocessJitModule


_DELAY_IF_ALONE = 0.25
_DELAY_IF_SHARING = 5
"""Search time, in multiples of the compile time, after which a speedup of 5 to 20 percent is likely to pay off. The
delay is longer if the compiler takes a core from another search.
"""
_MIN_DELAY = 0.8
"""Seconds. A shorter search would end about when the code is ready, having shared its cores for nothing."""


class BackgroundCompile:
    """Starts the optimizing compiler in a subprocess and switches the search to its code."""

    def __init__(
        self, native: NativeSystem, search: SearchDriver, history: SearchHistory, shares_cores: bool = False
    ) -> None:
        self._native = native
        self._search = search
        self._history = history
        factor = _DELAY_IF_SHARING if shares_cores else _DELAY_IF_ALONE
        self._delay = max(_MIN_DELAY, factor * native.optimization_seconds)
        self._compilation: SubprocessJitModule | None = None

    def poll(self, seconds: float) -> None:
        """Start compiling once the search is long enough to pay for it, and switch to the code when it is ready."""
        if self._native.is_optimized:
            return

        if self._compilation is None:
            cost = SLOWDOWN * self._native.optimization_seconds
            if has_low_thresholds() or (seconds >= self._delay and cost <= self._history.credit):
                self._history.spent += cost
                self._compilation = self._native.compile_optimized()
        elif self._compilation.is_ready:
            self._native.switch_to(self._compilation)
            self._search.replace_code(self._native.step, self._native.check)

    def stop(self) -> None:
        if self._compilation is not None and not self._native.is_optimized:
            self._compilation.stop()
