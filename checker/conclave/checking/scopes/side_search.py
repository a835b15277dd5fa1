"""What a search beside the user's question consists of. ``beside.py`` lists these searches, and runs them."""

from collections.abc import Callable, Collection, Iterator, Mapping
from enum import Enum, auto
from math import inf
from typing import NamedTuple

from conclave.checking.asking.search import FoldedSearch
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run, Verdict

CheckScope = Callable[[Request, FoldedSearch], Run]
"""Takes one scope to its final verdicts."""


class Report(NamedTuple):
    """All that a search has found so far. Reading ``answers`` replays their runs, so that waits for the end.

    line: what the user sees at once, if anything.
    unanswered, unsettled: the properties that are not among the ``answered``, or the ``settled``.
    folded: the search with folded links, if there was one.
    refuted: the properties for which the search has a counterexample in the user's model.
    proved: those that it has proved as widely as the user's question would.
    """

    line: str
    unanswered: set[str]
    unsettled: set[str]
    answers: bytes
    folded: bytes
    refuted: Collection[str] = ()
    proved: Collection[str] = ()


class Situation(NamedTuple):
    """How a check stands.

    progress: that of the user's question; None once it has ended without a verdict, but with time to spare.
    silent: the names of the side searches that apply and have no report yet. reporting: how many each other one has.
    """

    elapsed: float
    time_limit: float | None
    progress: Progress | None
    silent: Collection[str]
    reporting: Mapping[str, int]
    has_violation: bool
    cores: int


class Need(Enum):
    NONE = auto()
    """The search does not begin, or is paused."""
    NOT_YET = auto()
    """It does not begin, but goes on if it has."""
    SOON = auto()
    """Likewise, but its worker is forked ahead, since a later fork would keep a copy of all states."""
    NOW = auto()


class SideSearch(NamedTuple):
    """A search that may run beside the user's question.

    name: that of its row in ``--plan``.
    need: is asked at the start, with each report of progress, and at the end.
    work: yields reports, and violations of the user's model, which are replayed and shown at once. It has to report
        its progress to the request, since that ends its turn if it shares the process.
    memory_share: of the limit, while the user's question is being searched.
    seconds_afterwards: how long the check waits for it after that.
    may_end_check: whether its reports can make the user's question needless.
    has_same_scope: whether it searches some runs of the user's question, to whose complete graph it adds nothing.
    is_random: whether a cluster repeats it with other values of the option ``seed``.
    """

    name: str
    need: Callable[[Situation], Need]
    work: Callable[[Request, CheckScope], Iterator[Report | Verdict]]
    applies: Callable[[Request], bool] = lambda request: True
    memory_share: float = 1.0
    seconds_afterwards: float = inf
    may_end_check: bool = False
    has_same_scope: bool = False
    is_random: bool = False
