"""The input of an engine: a model, the properties to check, and resource limits."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import TYPE_CHECKING, Any, Generic, Self, TypeVar

from conclave.base.deadline import Deadline
from conclave.base.errors import UsageError
from conclave.language.model import Model
from conclave.language.parameter_text import title_of
from conclave.semantics.requests.forecast import Budget
from conclave.semantics.requests.memory_limit import default_memory
from conclave.semantics.requests.progress import Progress, ProgressCallback
from conclave.semantics.requests.property_selection import PropertySelection, select_properties
from conclave.semantics.requests.widening import default_widening_seconds, validate_wider
from conclave.semantics.results.verdict import Run, Verdict

if TYPE_CHECKING:
    from conclave.semantics.interpreter.gaps import Gaps

T = TypeVar("T")


@dataclass(frozen=True)
class Option(Generic[T]):
    """An engine option: ``--depth 30`` on the command line, ``options={"depth": 30}`` in Python.

    help: a one-line description.
    metavar: the placeholder for its value in ``--help``; empty for a switch.
    parse: converts text to a value, and raises ``ValueError`` or ``UsageError`` if it is invalid.
    least: the minimum of a numeric option.
    """

    name: str
    default: T
    help: str
    metavar: str = ""
    parse: Callable[[str], T] | None = None
    least: float | None = None

    @property
    def flag(self) -> str:
        return f"--{self.name.replace('_', '-')}"

    def validate(self, value: T) -> T:
        """Return ``value``, parsed if it is text; raise ``UsageError`` if it is invalid."""
        if self.parse is not None and value != self.default:
            try:
                value = self.parse(str(value))
            except ValueError:
                number = "a whole number" if self.parse is int else "a number"
                raise UsageError(f"{self.flag} takes {number}, not {value!r}") from None
        # Unlike ``<``, this refuses nan.
        if self.least is not None and value is not None and not value >= self.least:  # type: ignore[operator]
            raise UsageError(f"{self.flag} takes a number of at least {self.least:g}, not {value}")
        return value


@dataclass(frozen=True)
class Request:
    """A model checking job for one engine.

    name: the name under which the model was requested.
    properties: the names of the properties to check; empty for all.
    memory: the memory limit of a search, in bytes.
    deadline: the time limit. Its start also counts as the start of the job.
    threads: the number of threads; None for all cores.
    options: engine-specific options by name.
    """

    model: Model
    name: str = "model"
    properties: Sequence[str] = ()
    memory: int = field(default_factory=default_memory)
    deadline: Deadline = field(default_factory=Deadline)
    threads: int | None = None
    options: Mapping[str, Any] = field(default_factory=dict)
    on_progress: ProgressCallback | None = None
    """Receives progress reports."""
    on_verdict: Callable[[Verdict], None] | None = None
    """Receives each violation as soon as it is confirmed. Some engines also report properties that hold."""
    on_partial_result: Callable[[Run], None] | None = None
    """Receives the verdicts of a finished phase, which stand even if the time ends in a later one."""
    on_easier_answer: Callable[[str], None] | None = None
    """Receives a line for each easier scope that has an answer while the check goes on."""
    is_bounded: bool = False
    """Whether the question is about the bounded model alone, so that nothing looks beyond its horizon."""
    wider: int = 1
    """The factor by which the artificial limits must be widened. A proof with narrower ones is *unknown*."""
    least_early_timeouts: int = 1
    """How many a proof must cover if their number is left open. ``wider`` implies it."""
    widening_seconds: float | None = field(default_factory=default_widening_seconds)
    """The nominal seconds for widening them unasked, and likewise for the silent link; None for the default."""
    tries_rivals: bool = True
    """Whether a synchronous model is checked with competing candidates, too. Only a cross-check leaves them out."""
    may_drop_messages: bool = False
    """Whether a long search of the explorer may skip the messages that nodes ignore, and so count fewer states."""
    zones_may_drop_messages: bool = True
    """The same for a search of zones. Suites and comparisons record no numbers of zones, so they allow it, too."""
    may_use_hulls: bool = False
    """Whether hulls may answer in place of exact zones. Their failover time may be an upper bound."""
    is_follow_up: bool = False
    """Whether it is a further question of a check, which knows already what is vacuous."""
    ends_growth: bool = True
    """Whether the explorer may saturate or bound a number that grows forever."""
    gaps: "Gaps | None" = None
    """The numbers that the explorer saturates. They belong to this very model and these properties."""
    prefers_zones: bool | None = None
    """Whether the explorer searches durations by zones where it can, or by ticks. By default, their length decides."""
    has_company: bool = False
    """Whether other concurrent requests already keep all cores busy."""
    has_passed_plain_run: bool = False
    """Whether a check of the same programs without faults has taken their long plain run, and all properties hold."""
    is_beside_explorer: bool = False
    """Whether the default engine asks. Then each verdict must be about this n."""

    known_depth: int | None = None
    """The depth of the state space, if an exhaustive search has determined it."""
    finds_sizes: bool = True
    """Whether to enlarge an open size and retry after an overflow, rather than report a model error."""
    asks_about_starvation: bool = False
    """Whether the explorer is to add ``Run.starvation``, which saves the plan a second search of the same states."""
    is_endless: bool = False
    """Whether no size suffices. An overflow then ends one random run, and not the whole sample."""
    max_states: int | None = None
    """Approximate number of states after which the explorer stops."""
    budget: Budget = field(default_factory=Budget, compare=False)
    is_single: bool = False
    """Whether the user has asked for this check alone. No suite or table then compares its states with others."""
    is_interactive: bool = False
    """Whether the output is text, not JSON. Its reader would rather fix a violation than wait for other verdicts."""
    may_fork: bool = False
    """Whether other processes may answer later questions of the plan ahead of their turn."""

    def __post_init__(self) -> None:
        if self.threads is not None and not (isinstance(self.threads, int) and self.threads >= 1):
            raise UsageError(f"--threads takes a number of at least 1, not {self.threads!r}")
        validate_wider(self.wider)

    def option(self, option: Option[T]) -> T:
        return option.validate(self.options.get(option.name, option.default))

    @cached_property
    def selection(self) -> PropertySelection:
        """The properties to check. Raises ``UsageError`` for an unknown name."""
        return select_properties(self.model, self.properties)

    def revising_partial_results(self, revise: Callable[[Run], Run]) -> Self:
        report = self.on_partial_result
        if report is None:
            return self
        return replace(self, on_partial_result=lambda result: report(revise(result)))

    def keeping_partial_results(self, kept: list[Run]) -> Self:
        def keep(result: Run) -> None:
            kept.append(result)
            if self.on_partial_result is not None:
                self.on_partial_result(result)

        return replace(self, on_partial_result=keep)

    def report_progress(self, progress: Progress) -> None:
        if self.on_progress is not None:
            self.on_progress(progress)

    def report_activity(self, activity: str, is_promising: bool, **figures: Any) -> None:
        """Report the progress of an engine that counts no states. ``figures`` sets further fields of the report."""
        if self.on_progress is None:
            return
        nothing = Progress(self.title, limit=self.memory, seconds=self.deadline.elapsed)
        self.on_progress(replace(nothing, activity=activity, is_promising=is_promising, **figures))

    @cached_property
    def title(self) -> str:
        return title_of(self.name, self.model)
