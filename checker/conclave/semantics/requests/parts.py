"""The parts of a ``Request``.

A further question inherits ``Resources`` and ``Policy`` whole, and has its own ``CheckQuestion``, ``Tactics`` and
``Listener``. That decides where a new field belongs. The ``TypedDict`` after a part types its fields as keywords.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, TypedDict

from conclave.base.deadline import Deadline
from conclave.base.errors import UsageError
from conclave.language.model import Model
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.progress import ProgressCallback
from conclave.semantics.requests.widening import default_widening_seconds, validate_wider
from conclave.semantics.results.verdict import Run, Verdict

if TYPE_CHECKING:
    from conclave.semantics.interpreter.gaps import Gaps
    from conclave.semantics.traces.trace import Trace


@dataclass(frozen=True)
class CheckQuestion:
    """What is asked, and who asks it."""

    model: Model
    name: str = "model"
    """The name under which the model was requested."""
    properties: Sequence[str] = ()
    """The names of the properties to check; empty for all."""
    wider: int = 1
    """The factor by which the artificial limits must be widened. A proof with narrower ones is *unknown*."""
    least_early_timeouts: int = 1
    """How many a proof must cover if their number is left open. ``wider`` implies it."""
    tries_competition: bool = True
    """Whether a synchronous model is checked with competing candidates, too. Only a cross-check leaves them out."""
    asks_about_starvation: bool = False
    """Whether the explorer is to add ``Run.starvation``, which saves the plan a second search of the same states."""
    is_follow_up: bool = False
    """Whether it is a further question of a check, which knows already what is vacuous."""
    is_beside_explorer: bool = False
    """Whether the default engine asks. Then each verdict must be about this n."""
    is_single: bool = False
    """Whether it gets all that ``conclave run`` has. No suite or table then compares its states with others."""
    is_interactive: bool = False
    """Whether the output is text, not JSON. Its reader would rather fix a violation than wait for other verdicts."""
    wants_proof: bool = False
    """Whether a ◐ counts as a failure, so that it is worth a longer wait."""

    def __post_init__(self) -> None:
        validate_wider(self.wider)


class QuestionFields(TypedDict, total=False):
    wider: int
    least_early_timeouts: int
    tries_competition: bool
    asks_about_starvation: bool
    is_follow_up: bool
    is_beside_explorer: bool
    is_single: bool
    is_interactive: bool
    wants_proof: bool


@dataclass(frozen=True)
class Resources:
    """What the whole check may use of the machine."""

    memory: int
    """The memory limit of a search, in bytes."""
    deadline: Deadline
    """The time limit. Its start also counts as the start of the job."""
    threads: int | None = None
    """None for all cores."""
    has_company: bool = False
    """Whether other concurrent requests already keep all cores busy."""

    def __post_init__(self) -> None:
        if self.threads is not None and not (isinstance(self.threads, int) and self.threads >= 1):
            raise UsageError(f"--threads takes a number of at least 1, not {self.threads!r}")


class ResourcesFields(TypedDict, total=False):
    memory: int
    threads: int | None
    has_company: bool


@dataclass(frozen=True)
class Policy:
    """The choices on which all searches of a check agree."""

    is_bounded: bool = False
    """Whether the question is about the bounded model alone, so that nothing looks beyond its horizon."""
    prefers_zones: bool | None = None
    """Whether the explorer searches durations by zones where it can, or by ticks. By default, their length decides."""
    may_use_hulls: bool = False
    """Whether hulls may answer in place of exact zones. Their failover time may be an upper bound."""
    may_drop_messages: bool = False
    """Whether a long search of the explorer may skip the messages that nodes ignore, and so count fewer states."""
    zones_may_drop_messages: bool = True
    """The same for a search of zones. Suites and comparisons record no numbers of zones, so they allow it, too."""
    may_postpone_proofs: bool = False
    """Whether the proof of a reduction with durations takes turns with the search; see ``ProofAccount``."""
    ends_at_goal: bool = False
    """Whether zones end each run at the goal of the only property. Only that verdict is then true of the model."""
    races: int | None = None
    """How many races the runs of a proof must cover; None for any number."""
    is_settled: bool = False
    """Whether all searches begin where a run without faults has come to rest with a leader."""

    def __post_init__(self) -> None:
        if self.races is not None and (type(self.races) is not int or self.races < 0):
            raise UsageError(f"--races takes a whole number of at least 0, not {self.races!r}")


class PolicyFields(TypedDict, total=False):
    is_bounded: bool
    prefers_zones: bool | None
    may_use_hulls: bool
    may_drop_messages: bool
    zones_may_drop_messages: bool
    may_postpone_proofs: bool
    ends_at_goal: bool
    races: int | None
    is_settled: bool


@dataclass(frozen=True)
class Tactics:
    """How one question is searched: how far, and with what knowledge from earlier searches."""

    options: Mapping[str, Any] = field(default_factory=dict)
    """The options of the engine, by name."""
    max_states: int | None = None
    """Approximate number of states after which the explorer stops."""
    widening_seconds: float | None = field(default_factory=default_widening_seconds)
    """The nominal seconds for widening the limits unasked, and likewise for the silent link; None for the default."""
    history: SearchHistory = field(default_factory=SearchHistory, compare=False)
    may_fork: bool = False
    """Whether other processes may answer later questions of the plan ahead of their turn."""
    finds_sizes: bool = True
    """Whether to enlarge an open size and retry after an overflow, rather than report a model error."""
    is_endless: bool = False
    """Whether no size suffices. An overflow then ends one random run, and not the whole sample."""
    ends_growth: bool = True
    """Whether the explorer may saturate or bound a number that grows forever."""
    gaps: Gaps | None = None
    """The numbers that the explorer saturates. They belong to this very model and these properties."""
    sampled_sizes: Mapping[str, int] | None = field(default=None, compare=False)
    """By name, how much of each open size the first runs of the check have used, if it has taken any."""
    last_failure: Verdict | None = field(default=None, compare=False)
    """The violation by a run of an earlier check, which has been replayed in this model."""
    refuted: frozenset[str] = frozenset()
    """The properties that the first runs have refuted, and that later runs need not try."""
    outgrown_int: int = 0
    """If positive, a first run has shown that ``int`` needs this size, and that the first search would lack it."""
    known_depth: int | None = None
    """The depth of the state space, if an exhaustive search has determined it."""
    has_passed_plain_run: bool = False
    """Whether a check of the same programs without faults has taken their long plain run, and all properties hold."""


class TacticsFields(TypedDict, total=False):
    max_states: int | None
    widening_seconds: float | None
    history: SearchHistory
    may_fork: bool
    finds_sizes: bool
    is_endless: bool
    ends_growth: bool
    gaps: Gaps | None
    sampled_sizes: Mapping[str, int] | None
    last_failure: Verdict | None
    refuted: frozenset[str]
    outgrown_int: int
    known_depth: int | None
    has_passed_plain_run: bool


@dataclass(frozen=True)
class Listener:
    """Who receives reports before the answer is complete."""

    on_progress: ProgressCallback | None = None
    """Receives progress reports."""
    on_own_progress: ProgressCallback | None = None
    """Receives those of the user's own question once more, and none of a further question."""
    on_verdict: Callable[[Verdict], None] | None = None
    """Receives each violation as soon as it is confirmed. Some engines also report properties that hold."""
    on_partial_result: Callable[[Run], None] | None = None
    """Receives the verdicts of a finished phase, which stand even if the time ends in a later one."""
    on_easier_answer: Callable[[str], None] | None = None
    """Receives a line for each easier scope that has an answer while the check goes on."""
    before_search: Callable[[], None] | None = None
    """Is called once the first runs have left something to search."""
    on_overflow: Callable[[Trace], None] | None = None
    """Receives a random run that exceeds an open capacity, before a long search has got that far."""


SILENCE = Listener()


class ListenerFields(TypedDict, total=False):
    on_progress: ProgressCallback | None
    on_own_progress: ProgressCallback | None
    on_verdict: Callable[[Verdict], None] | None
    on_partial_result: Callable[[Run], None] | None
    on_easier_answer: Callable[[str], None] | None
    before_search: Callable[[], None] | None
    on_overflow: Callable[[Trace], None] | None


class RequestFields(QuestionFields, PolicyFields, TacticsFields, ListenerFields, total=False):
    """The keywords of ``Request`` that it does not name as parameters."""
