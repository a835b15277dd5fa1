"""The table of faults as plain data, and its wording.

A ``FaultTable`` has a ``FaultRow`` for each fault or pair that was checked, and a reason for each that was not. A row
holds only if all its properties do. It keeps a ``Violation`` for each one that fails, with the command that shows the
counterexample in place of the trace. Nothing here refers to the model, so a row can come from another process. The
command prints these objects, and the Python interface returns them.
"""

import builtins
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, NoReturn

from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.base.text import Text
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.results.assumptions import gained
from conclave.semantics.results.covering import shared_cutoffs
from conclave.semantics.results.cutoffs import Cutoff
from conclave.semantics.results.election_properties import election_property_names
from conclave.semantics.results.limits import Limit
from conclave.semantics.results.outage import Failover, IsolatedFailover, Outage, a_leader
from conclave.semantics.results.passing import Status, passes
from conclave.semantics.results.verdict import BOUNDED_SIGN, UNIQUENESS, VACUOUS_SIGN, Outcome, Verdict

_WORST_FIRST = (Outcome.MODEL_ERROR, Outcome.VIOLATED, Outcome.UNKNOWN, Outcome.HOLDS)
_HEADLINES = ("uniqueness", "agreement", "termination", "recovery")
_MAX_NAMED = 4
"""Of more properties than this, a row names the headlines and counts the others."""


def overall(outcomes: Iterable[Outcome]) -> Outcome:
    """Return the outcome of a configuration, given those of its properties. It holds only if all of them do."""
    return min(outcomes, key=_WORST_FIRST.index, default=Outcome.HOLDS)


def telling(cls: type[Model], names: Sequence[str]) -> list[str]:
    """Return the violated properties that a table names. The other properties of elections mostly fail with these."""
    common = election_property_names(cls)
    return [name for name in names if name in _HEADLINES or name not in common] or list(names)


def caveat_of(holding: Sequence[Verdict]) -> str:
    """Return what must follow "holds" for these verdicts: " up to term 12; validity only vacuously"."""
    qualifiers = {verdict.qualifier for verdict in holding}
    if len(qualifiers) == 1:
        return qualifiers.pop()

    proofs = [verdict for verdict in holding if verdict.is_proof]
    caveat = _weakest(proofs).limit_qualifier if proofs else ""
    if vacuous := [verdict.property for verdict in holding if verdict.vacuous]:
        caveat += f"; {', '.join(vacuous)} only vacuously"
    return caveat


def _weakest(proofs: Sequence[Verdict]) -> Verdict:
    """Return a verdict that has the limits of all these. Of two bounds on one fault, that is the lower."""
    limits = tuple(dict.fromkeys(limit for proof in proofs for limit in proof.limits))
    assumptions = [one for proof in proofs for one in proof.assumptions if one.condition]
    stored = {one.stored for one in assumptions}
    # An assumption is dropped if another proof makes a stronger one, such as a lower bound on early timeouts.
    strongest = tuple(dict.fromkeys(one for one in assumptions if gained([one], stored - {one.stored})))
    weakest = max(proofs, key=lambda proof: proof.is_almost_sure)
    extent = replace(weakest.extent, limits=limits)
    return replace(weakest, extent=extent).revise_proof(assumptions=strongest, bounded_by=shared_cutoffs(proofs))


def _listed(names: Sequence[str]) -> str:
    if len(names) <= _MAX_NAMED:
        return ", ".join(names)
    named = [name for name in names if name in _HEADLINES and name != "agreement"] or names[: _MAX_NAMED - 1]
    return f"{', '.join(named)} and {len(names) - len(named)} more"


@dataclass(frozen=True)
class Violation:
    """A property that a fault violates, or a model error that it leads to.

    steps: the length of the counterexample; None if there is none, as for a state that is never reached.
    length: the same as text, such as "7 steps and a loop of 2".
    command: the command line that shows the counterexample.
    is_telling: whether the row names it, or only counts it.
    """

    property: str
    outcome: Outcome
    steps: int | None
    length: str
    reason: str
    command: str
    is_telling: bool = True

    @builtins.property
    def text(self) -> str:
        length = f" in {self.length}" if self.length else ""
        if self.outcome is Outcome.MODEL_ERROR:
            return f"model error{length}: {self.reason}"
        return f"{self.property} violated{length}"

    @builtins.property
    def short_text(self) -> str:
        """The text after that of another violation: "agreement in 9 steps"."""
        if self.outcome is Outcome.VIOLATED and self.length:
            return f"{self.property} in {self.length}"
        return self.text


@dataclass(frozen=True)
class FaultRow:
    """The result for one fault, or for a pair.

    switches: the parameters that switch the fault on, in command-line syntax; ``parameters`` has the others, too.
    command: the command line that checks this row, and shows its first violation.
    holding: the properties that hold. ``undecided`` has those that are unknown.
    caveat: what limits "holds", such as " up to term 12".
    proviso: the delays of a real system that the proofs take as bounded.
    reason: why the outcome is unknown, or why the model cannot be checked with this fault.
    rendered: what the caller has asked for of the ``Run`` in the row's process, by name.
    vacuous: why a property holds only vacuously, by its name. ``limits`` has what its verdict leaves out.
    never_enabled: the rules of the fault, if none of them is enabled in any state.
    swept: for a program, the places and durations at which live runs have put the fault, if they got to the end.
    outage: the longest time without a leader: for a program in these runs, for a model with durations in all.
    counted_leader: the words that say which leader counts for a model's ``outage``, if not every one does.
    isolated_failover: the longest time without a working leader while the fault isolates a node.
    left_out: the reason for each property that is not checked in this row.
    why_idle: why the fault happens, but can change nothing.
    is_endless: whether the reason names a number that keeps growing, so that more time would not help.
    covered: the limits of the row's proofs, one phrase each. ``assumed`` has their assumptions.
    bounded_by: the artificial limits within which the properties in ``holding`` hold.
    """

    fault: str
    switches: Mapping[str, str]
    parameters: Mapping[str, str]
    outcome: Outcome
    command: str
    violations: tuple[Violation, ...] = ()
    holding: tuple[str, ...] = ()
    undecided: tuple[str, ...] = ()
    caveat: str = ""
    proviso: str = ""
    reason: str = ""
    warnings: tuple[ModelWarning, ...] = ()
    rendered: Mapping[str, Any] = field(default_factory=dict, repr=False, compare=False)
    vacuous: Mapping[str, str] = field(default_factory=dict)
    limits: Mapping[str, tuple[Limit, ...]] = field(default_factory=dict)
    never_enabled: tuple[str, ...] = ()
    swept: str | None = None
    outage: Outage | Failover | None = None
    left_out: Mapping[str, str] = field(default_factory=dict)
    why_idle: str = ""
    is_endless: bool = False
    covered: tuple[str, ...] = ()
    assumed: tuple[str, ...] = ()
    bounded_by: tuple[Cutoff, ...] = ()
    time_unit: str | None = None
    counted_leader: str = ""
    isolated_failover: IsolatedFailover | None = None

    @property
    def outage_text(self) -> str:
        if isinstance(self.outage, Failover):
            return self.outage.text_in(self.time_unit)
        return "" if self.outage is None else self.outage.text

    @property
    def holds(self) -> bool:
        """Whether every property holds, and uniqueness not only vacuously."""
        return passes([self.status()])

    def status(self, requires_proof: bool = False) -> Status:
        if self.outcome is Outcome.UNKNOWN or UNIQUENESS in self.vacuous or (requires_proof and self.bounded_by):
            return Status.UNCHECKED
        return Status.of(self.outcome is Outcome.HOLDS)

    @property
    def sign(self) -> str:
        if self.outcome is Outcome.HOLDS and not self.holds:
            return VACUOUS_SIGN
        return BOUNDED_SIGN if self.bounded_by and self.outcome is Outcome.HOLDS else self.outcome.sign

    @property
    def has_no_effect(self) -> bool:
        """Whether the row holds only because its fault never happens, or changes nothing."""
        return self.holds and bool(self.never_enabled or self.why_idle)

    @property
    def checked(self) -> list[str]:
        """The properties that have a verdict in this row, except for "no model error"."""
        return [name for name in (*self.holding, *self.violated, *self.undecided) if name != NO_MODEL_ERROR.name]

    @property
    def checked_text(self) -> str:
        """The properties that were put to the test, in few words: "uniqueness, termination, recovery and 4 more"."""
        return _listed([name for name in self.checked if name not in self.vacuous] or [NO_MODEL_ERROR.name])

    @property
    def violated(self) -> dict[str, Violation]:
        """The violations by the name of the property."""
        return {violation.property: violation for violation in self.violations}

    @property
    def switch_text(self) -> str:
        return " ".join(f"{name}={value}" for name, value in self.switches.items())

    @property
    def result_text(self) -> str:
        """The result in words: "uniqueness violated in 7 steps, agreement in 9 steps"."""
        text = self.describe(self.caveat)
        return f"{text} (checked: {self.checked_text})" if self.outcome is Outcome.HOLDS else text

    def describe(self, caveat: str) -> str:
        """Return the result in words, with this ``caveat`` after "holds"."""
        if self.proviso:
            caveat = f" {self.proviso}{caveat and ';'}{caveat.removeprefix(';')}"
        if self.outcome is Outcome.HOLDS:
            unused = f"; never enabled: {', '.join(self.never_enabled)}" if self.never_enabled else ""
            idle = f"; no effect on the model: {self.why_idle}" if self.why_idle else ""
            return f"holds{caveat}{unused}{idle}"
        tested = [name for name in self.holding if name not in self.vacuous]
        holding = f"{_listed(tested)} {'holds' if len(tested) == 1 else 'hold'}{caveat}"
        if tested and not self.violations:
            return Text(f"{holding}; {_listed(self.undecided) or 'the rest'} {self.outcome.value}: ", self.reason)
        if not self.violations:
            return Text(f"{self.outcome.value}: ", self.reason)

        first, *others = (violation for violation in self.violations if violation.is_telling)
        parts = [first.text, *(violation.short_text for violation in others)]
        if more := len(self.violations) - len(parts):
            parts.append(f"and {more} more {'property' if more == 1 else 'properties'}")
        text = ", ".join(parts)
        if not self.undecided:
            return text
        return "; ".join([text, *([holding] if tested else []), f"{_listed(self.undecided)} undecided"])


@dataclass(frozen=True)
class FaultTable:
    """Which faults a model survives.

    title: the model and the parameters that all rows share.
    not_tried: the reason for each fault that has no row.
    """

    title: str
    rows: tuple[FaultRow, ...]
    not_tried: Mapping[str, str]
    notes: tuple[str, ...]
    warnings: tuple[ModelWarning, ...]
    seconds: float
    interrupted: bool
    is_cut_short: bool = False
    """Whether the table has ended before its jobs did."""

    def row(self, fault: str) -> FaultRow:
        """Return the row of a fault, such as ``"pause"``; raise ``KeyError`` if there is none."""
        for row in self.rows:
            if row.fault == fault:
                return row
        if fault in self.not_tried:
            raise KeyError(f"{fault} was not tried: {self.not_tried[fault]}")
        raise KeyError(f"no row for {fault}: there are {', '.join(row.fault for row in self.rows)}")

    @property
    def holds(self) -> bool:
        """Whether every property holds in every row."""
        return passes(self.statuses())

    def statuses(self, requires_proof: bool = False) -> list[Status]:
        return [*(row.status(requires_proof) for row in self.rows), *[Status.UNCHECKED] * self.interrupted]

    @property
    def survived(self) -> list[str]:
        """The names of the rows in which every property holds, unless the fault is never enabled."""
        return [row.fault for row in self.rows if row.holds and not row.never_enabled]

    @property
    def bounded(self) -> list[str]:
        """The names of the rows that hold only within artificial limits."""
        return [row.fault for row in self.rows if row.sign == BOUNDED_SIGN]

    @property
    def summary(self) -> str:
        """The number of rows with each outcome: "3 hold, 2 violated, 1 without effect"."""
        tested = [row for row in self.rows if row.sign != VACUOUS_SIGN and not row.has_no_effect]
        parts = []
        for outcome in Outcome:
            count = sum(row.outcome is outcome for row in tested)
            if count > 1 and outcome is Outcome.HOLDS:
                parts.append(f"{count} hold")
            elif count > 1 and outcome is Outcome.MODEL_ERROR:
                parts.append(f"{count} model errors")
            elif count:
                parts.append(f"{count} {outcome.value}")
        if vacuous := sum(row.sign == VACUOUS_SIGN for row in self.rows):
            parts.append(f"{vacuous} vacuous")
        if idle := sum(row.has_no_effect for row in self.rows):
            parts.append(f"{idle} without effect")
        return ", ".join(parts)

    @property
    def coverage(self) -> list[str]:
        """Lines that name the properties of all rows, and those that rows have left out."""
        left_out = {name: reason for row in self.rows for name, reason in row.left_out.items()}
        asked = dict.fromkeys(name for row in self.rows for name in row.checked)
        common = [name for name in asked if name not in left_out]
        lines = [f"properties of every row: {', '.join(common)}"] if common else []

        groups: dict[tuple[str, str], list[str]] = {}
        for name, reason in left_out.items():
            faults = [row.fault for row in self.rows if name in row.left_out]
            place = f" in {plural(len(faults), 'row')}" if name in asked else ""
            groups.setdefault((place, reason), []).append(name)
        return lines + [f"not checked{place}: {', '.join(names)} ({why})" for (place, why), names in groups.items()]

    @property
    def checked_text(self) -> str:
        """The properties of all rows, in few words. A row that lacks a main property names its own."""
        left_out = {name for row in self.rows for name in row.left_out}
        asked = dict.fromkeys(name for row in self.rows for name in row.checked)
        return _listed([name for name in asked if name not in left_out])

    @property
    def counted_leaders(self) -> list[str]:
        """A line that says which leader counts while links stay broken, if a row has such a time."""
        words = (row.outage.counted if isinstance(row.outage, Outage) else row.counted_leader for row in self.rows)
        return [f"while links stay broken, only {a_leader(one)} counts" for one in dict.fromkeys(words) if one]

    @property
    def isolated_failovers(self) -> list[str]:
        """A line for each row whose fault isolates a node."""
        figures = ((row, row.isolated_failover) for row in self.rows)
        return [Text(row.fault, ": ", figure.text_in(row.time_unit)) for row, figure in figures if figure is not None]

    @property
    def not_tried_by_reason(self) -> dict[str, list[str]]:
        groups: dict[str, list[str]] = {}
        for fault, reason in self.not_tried.items():
            groups.setdefault(reason, []).append(fault)
        return groups

    def __bool__(self) -> NoReturn:
        """Raise, since ``assert check_faults(...)`` would otherwise always pass."""
        raise UsageError("a table of faults is neither true nor false: ask .holds, .survived or .row(name)")

    def __repr__(self) -> str:
        width = max((len(row.fault) for row in self.rows), default=0)
        lines = (f"  {row.sign} {row.fault:<{width}}  {row.result_text}" for row in self.rows)
        return "\n".join([self.title, *lines])
