"""One question to an engine: which model, which of its properties, and how much may be spent on the answer."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, Generic, TypeVar

from conclave.base.deadline import Deadline
from conclave.base.errors import UsageError
from conclave.language.model import Model
from conclave.language.parameter_words import title_of
from conclave.runs.choose import Chosen, choose
from conclave.runs.memory_limit import default_memory
from conclave.runs.progress import Watcher
from conclave.runs.verdict import Verdict

T = TypeVar("T")


@dataclass(frozen=True)
class Option(Generic[T]):
    """What may be said to an engine besides: ``--depth 30`` on a command line, ``options={"depth": 30}`` in Python.

    help: what it does, in a line. metavar: what stands for its value on a command line; none for a switch. parse: makes
    the value from a word; raises ``ValueError`` or ``UsageError`` for one that does not fit. least: for numbers.
    """

    name: str
    default: T
    help: str
    metavar: str = ""
    parse: Callable[[str], T] | None = None
    least: float | None = None

    @property
    def flag(self) -> str:
        """How it is written on a command line."""
        return f"--{self.name.replace('_', '-')}"

    def checked(self, value: T) -> T:
        """The value, which may be given as a word, too; raises ``UsageError`` for one that does not fit."""
        if self.parse is not None and value != self.default:
            try:
                value = self.parse(str(value))
            except ValueError:
                number = "a whole number" if self.parse is int else "a number"
                raise UsageError(f"{self.flag} takes {number}, not {value!r}") from None
        if self.least is not None and value is not None and not value >= self.least:  # type: ignore[operator]
            raise UsageError(f"{self.flag} takes a number of at least {self.least:g}, not {value}")
        return value


@dataclass(frozen=True)
class Request:
    """What is asked of an engine.

    name: under which the model was asked for. properties: names, or none for all. memory: bytes that a search may take.
    deadline: until when there has to be an answer; the work has begun when the deadline has. threads: all cores if
    None. options: by name, for the engine that is asked.
    """

    model: Model
    name: str = "model"
    properties: Sequence[str] = ()
    memory: int = field(default_factory=default_memory)
    deadline: Deadline = field(default_factory=Deadline)
    threads: int | None = None
    options: Mapping[str, Any] = field(default_factory=dict)
    watcher: Watcher | None = None
    """Who is told how far a search has come."""
    tell: Callable[[Verdict], None] | None = None
    """Who is told of a violation as soon as it is known and confirmed; by some engines also of what holds."""
    has_company: bool = False
    """Whether it is one of many questions that are being answered, which keep all cores busy."""

    known_depth: int | None = None
    """The depth of the state space, where an exhaustive search has found it."""
    finds_sizes: bool = True
    """Whether to search again with more room after an overflow of an open size; otherwise that is a model error."""
    most_states: int | None = None
    """About so many states the explorer may find before it stops."""

    def __post_init__(self) -> None:
        if self.threads is not None and not (isinstance(self.threads, int) and self.threads >= 1):
            raise UsageError(f"--threads takes a number of at least 1, not {self.threads!r}")

    def option(self, option: Option[T]) -> T:
        """What was said of an option, or what it is by default."""
        return option.checked(self.options.get(option.name, option.default))

    @cached_property
    def chosen(self) -> Chosen:
        """The properties that are asked about; raises ``UsageError`` for a name that there is not."""
        return choose(self.model, self.properties)

    @property
    def title(self) -> str:
        """The configuration in a line: ``bully n=3 crashes=1``."""
        return title_of(self.name, self.model)
