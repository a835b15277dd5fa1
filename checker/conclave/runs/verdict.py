"""What an engine concludes about a property, how far that goes, and the evidence."""

from __future__ import annotations

import builtins
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path
from typing import TYPE_CHECKING, Any, NoReturn

from conclave.base.errors import ModelFault, Position, UsageError
from conclave.base.numerals import plural
from conclave.language.model import Model
from conclave.language.parameter_words import titled
from conclave.language.properties import Property, TemporalProperty
from conclave.language.sizes import Overflow
from conclave.language.warnings import ModelWarning
from conclave.runs.claims import plain
from conclave.runs.coverage import UnreachedLines, coverage_note
from conclave.runs.pictures import picture
from conclave.runs.trace import Trace

if TYPE_CHECKING:
    from conclave.runs.chances import Chances


class Outcome(Enum):
    """The four answers."""

    HOLDS = "holds"
    VIOLATED = "violated"
    UNKNOWN = "unknown"
    MODEL_ERROR = "model error"

    @property
    def sign(self) -> str:
        """A sign that tells it apart without colors."""
        return _SIGNS[self]

    @property
    def marked(self) -> str:
        """The sign and the words."""
        return f"{self.sign} {self.value}"


_SIGNS = {Outcome.HOLDS: "✓", Outcome.VIOLATED: "✗", Outcome.UNKNOWN: "?", Outcome.MODEL_ERROR: "!"}


WHAT = ("messages", "steps", "all messages", "all steps")
"""What may be counted of runs: until a leader is agreed on, and in all."""


@dataclass(frozen=True, repr=False)
class Verdict:
    """The answer of one engine about one property of one configuration.

    property: its name; doc: what it says. scope: how far the answer goes, in words ("all interleavings, n=4, at most 1
    crash, 1 204 331 states, exhaustive"). reason: for a violation one sentence what is wrong, for an unknown what
    stopped the engine and how to go on, for a model error what went wrong. why: what made a violation possible.
    position: the line to look at, if there is one. vacuous: why a property that holds says nothing, or None.
    certificate: a file that proves the answer.
    """

    property: str
    outcome: Outcome
    scope: str
    engine: str
    doc: str = ""
    trace: Trace | None = None
    reason: str = ""
    why: str = ""
    position: Position | None = None
    vacuous: str | None = None
    certificate: Path | None = None
    seconds: float = 0.0
    depth: int | None = None
    """Up to how many steps all runs were searched for a violation, where that is not all."""
    is_shortest: bool = True
    """Whether no run to a violation is shorter than the one that is shown."""
    horizon: str = ""
    """The bounds of the model that cut runs short (see ``within``): what holds does so up to there."""
    overflow: Overflow | None = None
    """The model error, if it is that a size does not suffice."""

    @builtins.property
    def has_witness(self) -> bool:
        """Whether its run shows that the property holds: see ``reachable``."""
        return self.outcome is Outcome.HOLDS and self.trace is not None

    @builtins.property
    def is_final(self) -> bool:
        """Whether more time or memory would change nothing: what is unknown with a run is so because of the horizon."""
        return self.outcome is not Outcome.UNKNOWN or self.trace is not None

    def __bool__(self) -> NoReturn:
        """``assert run.verdict(name)`` would pass whatever the answer is."""
        raise UsageError(f"{self!r} is neither true nor false: compare its outcome, or ask for the run's .violated")

    def __repr__(self) -> str:
        length = "" if self.trace is None else f" in {len(self.trace)} steps"
        return f"<{self.property}: {self.outcome.value}{length}>"

    def _repr_html_(self) -> str | None:
        return picture(self)


AT_FIRST = "is true in every initial state"
"""Why a property holds vacuously that claims what there is from the start: the end of the reason."""


@dataclass(frozen=True)
class Judge:
    """Who answers, and how far the answers go: makes the verdicts of an engine about a configuration.

    finds_shortest: whether no run to a violation is shorter than the one that it shows. horizon: see ``Verdict``.
    """

    engine: str
    scope: str
    finds_shortest: bool = True
    horizon: str = ""

    def says(self, one: Property | TemporalProperty, outcome: Outcome, reason: str = "", **evidence: Any) -> Verdict:
        """The verdict about a property; evidence: further fields of it."""
        if isinstance(one, Property) and one.is_witness:
            outcome, reason = self._of_witness(outcome, reason)
        return Verdict(
            one.name,
            outcome,
            f"{self.scope}, up to the horizon: {self.horizon}" if self.horizon else self.scope,
            self.engine,
            one.doc,
            reason=reason,
            is_shortest=self.finds_shortest,
            horizon=self.horizon,
            **evidence,
        )

    def _of_witness(self, outcome: Outcome, reason: str) -> tuple[Outcome, str]:
        """Whether a state is reachable, given the answer about the invariant that it is not."""
        if outcome is Outcome.HOLDS and self.horizon:
            return Outcome.UNKNOWN, "not reached before the horizon; widen the bound of the model"
        if outcome is Outcome.HOLDS:
            return Outcome.VIOLATED, "no run reaches such a state"
        return Outcome.HOLDS if outcome is Outcome.VIOLATED else outcome, reason.replace("no violation", "no witness")

    def failed(self, one: Property | TemporalProperty, fault: ModelFault, trace: Trace, about: str = "") -> Verdict:
        """The verdict that a run comes to a model error. about: words before what is wrong."""
        overflow, reason = fault if isinstance(fault, Overflow) else None, f"{about}{fault.problem}"
        if overflow is not None and not overflow.size.is_open:
            reason += f"; leave {overflow.size.keyword}= out, and Conclave finds the room that is needed"
        return self.says(one, Outcome.MODEL_ERROR, reason, trace=trace, position=fault.position, overflow=overflow)


@dataclass(frozen=True)
class RuleFigures:
    """How often a rule was enabled (states in which some instance was), taken (transitions), and found new states."""

    name: str
    enabled: int
    taken: int
    fresh: int
    position: Position | None
    is_fault: bool


@dataclass(frozen=True)
class Figures:
    """The size of an explored state space.

    memory: bytes. seconds: of the search; total: from the model to the verdicts.
    """

    states: int
    transitions: int
    depth: int
    terminal: int
    quiescent: int
    memory: int
    seconds: float
    total: float
    complete: bool
    bits: int = 0
    """Bits of a packed state."""
    on_disk: int = 0
    """Bytes of the files that the states are in, if they are."""
    resumed: int | None = None
    """The states that were known from a checkpoint, if the search went on from one."""
    representatives: int | None = None
    """The states that were looked at, if each stood for all that differ from it in the names of nodes alone."""
    initial: int = 1
    """The initial states."""


@dataclass(frozen=True)
class Bound:
    """The most or the fewest of something that runs of some kind take.

    value: exact, over all such runs; None where there is no such run, or no bound. trace: a run that attains it, or one
    that goes round for ever. fair: whether an unbounded run is a fair one; if not, every fair run takes finitely many,
    but no number bounds them all.
    """

    value: int | None
    trace: Trace | None = None
    unbounded: bool = False
    fair: bool = True

    def __str__(self) -> str:
        if self.unbounded:
            return "unbounded"
        return "no such run" if self.value is None else str(self.value)


@dataclass(frozen=True)
class Cost:
    """How many messages (or steps) runs take until a goal is first reached, or until they end.

    what: ``messages`` or ``steps``; ``all messages`` or ``all steps`` where runs are followed to their ends. until: the
    goal, in words. fewest: of the runs that reach it. most: of all runs, whether they reach it or not. fewest_in_vain,
    most_in_vain: of the runs that end without.
    """

    what: str
    until: str
    fewest: Bound
    most: Bound
    fewest_in_vain: Bound
    most_in_vain: Bound


@dataclass(frozen=True, repr=False)
class Run:
    """The outcome of checking one configuration of a model: a verdict for each property, sizes, rules."""

    model: Model
    name: str
    """The name under which the model was asked for."""
    parameters: dict[str, str]
    """The parameters that differ from their defaults, as one writes them on a command line; ``n`` always."""
    verdicts: tuple[Verdict, ...]
    figures: Figures | None = None
    rules: tuple[RuleFigures, ...] = ()
    notes: tuple[str, ...] = field(default=())
    """What a reader should know besides, such as rules that were never enabled."""
    costs: tuple[Cost, ...] = field(default=())
    """How many messages and steps runs take, where that was asked for."""
    chances: Chances | None = None
    """How likely a leader is agreed on and how soon, where that was asked for."""
    interrupted: bool = False
    """Whether somebody stopped the work before its end."""
    left_out: Mapping[str, str] = field(default_factory=dict)
    """Properties that are not asked with these parameters, and what is lacking."""
    sizes: tuple[str, ...] = ()
    """The sizes that the author has left open, with values that suffice: "net capacity=4"."""
    warnings: tuple[ModelWarning, ...] = ()
    """Why the verdicts may be about something other than the author of the model meant."""
    unreached: tuple[UnreachedLines, ...] = ()
    """After a complete search, the lines of the author's rules that no reachable step ran."""

    @property
    def holds(self) -> bool:
        """Whether every property holds."""
        return all(verdict.outcome is Outcome.HOLDS for verdict in self.verdicts)

    def __bool__(self) -> NoReturn:
        """``assert check(...)`` would pass whatever is found."""
        raise UsageError(f"{self!r} is neither true nor false: ask .holds, or write assert_holds(...) in a test")

    @property
    def remarks(self) -> list[str]:
        """The notes, and which properties were left out."""
        names: dict[str, list[str]] = {}
        for name, why in self.left_out.items():
            names.setdefault(why, []).append(name)
        return [
            *self.notes,
            *([coverage_note(self.unreached)] if self.unreached else []),
            *([f"sizes that suffice: {', '.join(self.sizes)}"] if self.sizes else []),
            *(f"not checked ({why}): {', '.join(of)}" for why, of in names.items()),
        ]

    def verdict(self, name: str) -> Verdict:
        """The verdict about a property; raises ``KeyError`` where there is none."""
        for verdict in self.verdicts:
            if verdict.property == plain(name):
                return verdict
        raise KeyError(f"no verdict about {name}: there are {', '.join(one.property for one in self.verdicts)}")

    @property
    def title(self) -> str:
        """The configuration in a line: ``bully n=3 crashes=1``."""
        return titled(self.name, self.parameters)

    @property
    def violated(self) -> dict[str, Verdict]:
        """The verdicts about what is violated, by property."""
        return {verdict.property: verdict for verdict in self.verdicts if verdict.outcome is Outcome.VIOLATED}

    @property
    def with_traces(self) -> list[Verdict]:
        """The verdicts that have a run to show, counterexamples before witnesses."""
        return sorted((one for one in self.verdicts if one.trace is not None), key=lambda one: one.has_witness)

    def __repr__(self) -> str:
        count = Counter(verdict.outcome for verdict in self.verdicts)
        words = ", ".join(f"{number} {outcome.value}" for outcome, number in count.items())
        warned = f", {plural(len(self.warnings), 'warning')}" if self.warnings else ""
        return f"<{self.title}: {words}{warned}>"

    def _repr_html_(self) -> str | None:
        return picture(self)
