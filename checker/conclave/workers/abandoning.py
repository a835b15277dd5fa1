"""Abandons a search from within, once it has shown that another way to the same answer is cheaper.

The plan cannot choose that way beforehand: only the search tells how large a model is, and each alternative would cost
a small model more than its whole check. The alternatives are:

* if compiling takes long, the interpreter (``checking/adapters/explorer/tiers.py``);
* with durations, a search that skips ignored messages (``checking/adapters/explorer/dropping.py``);
* with durations and a bound, the copy without bounds (``checking/adapters/auto/unbounded_first.py``);
* with durations, larger sizes if a timed run needs them (``checking/sizing.py``,
  ``checking/adapters/explorer/outgrowing.py``);
* with stalls, the answers of the earlier questions and the attempts (``checking/agenda/``).

The decision falls in a callback, deep in the compiler or between two slices of a search. An exception carries it out,
so that the layers in between need no result for "abandoned".
"""

from typing import NoReturn, Self

from conclave.workers.log import note_abandoned


class _Abandoned(BaseException):
    """No ``Exception``, which the layers in between would report as an error of the model."""


class Abandonable:
    """A ``with`` block that ``abandon`` leaves. Such blocks may be nested."""

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, problem: BaseException | None, traceback: object) -> bool:
        return isinstance(problem, _Abandoned) and problem.args[0] is self

    def abandon(self, reason: str) -> NoReturn:
        """``--plan`` shows the reason as the answer of the search that is under way."""
        note_abandoned(reason)
        raise _Abandoned(self)
