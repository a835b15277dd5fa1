"""The answer to "which settings are safe?", with the sentences that the terminal and the page share.

Its defaults claim nothing, and ``answer.py`` fills in each field once that is confirmed. The outcome at a setting
is read from the printed clauses and bugs, so the two always agree.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NoReturn

from conclave.base.deadline import Cause
from conclave.base.errors import UsageError
from conclave.base.exact import as_fraction, with_rounded_times
from conclave.checking.settings.ranges import box_text, setting_text
from conclave.engines.settings.lattice import DENSE, Lattice
from conclave.engines.settings.polytope import Face, Polytope, point_of, satisfies
from conclave.hints.faults.untried import UntriedFaults
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.parameter_text import format_title
from conclave.semantics.results.cutoffs import Cutoff, describe_cutoffs
from conclave.semantics.results.outage import AFTER_LAST_FAULT, a_leader
from conclave.semantics.results.verdict import BOUNDED_SIGN, VACUOUS_SIGN, Outcome, Verdict

Faces = tuple[Face, ...]

_SHARE_NAMES = {
    Outcome.HOLDS: "proved",
    Outcome.VIOLATED: "refuted",
    Outcome.MODEL_ERROR: "with a model error",
    Outcome.UNKNOWN: "unknown",
}


@dataclass(frozen=True)
class Clause:
    """Inequalities of which at least one is true."""

    text: str
    faces: Faces = field(repr=False)


@dataclass(frozen=True)
class Bug:
    """Settings that all have a counterexample or a model error: those that satisfy each of the faces.

    setting: one of them, just beyond a border if there is one. ``command`` checks it, with the result ``verdict``.
    """

    condition: str
    setting: Mapping[str, float]
    command: str
    verdict: Verdict = field(repr=False)
    faces: Faces = field(repr=False)

    @property
    def text(self) -> str:
        where = f"if {self.condition}" if self.faces else "in the whole box"
        return f"model error {where}" if self.verdict.outcome is Outcome.MODEL_ERROR else where


@dataclass(frozen=True)
class FailoverFormula:
    """The longest time without a leader at the safe settings, or at all if none is safe. It may be an upper bound.

    counted: the words that say which leader counts, if not every one does.
    """

    formula: str
    is_exact: bool
    counted: str = ""

    @property
    def text(self) -> str:
        return self.formula if self.is_exact else f"at most {self.formula}"


@dataclass(frozen=True, repr=False)
class SafeSettings:
    """What is known about a box of settings. Nothing is claimed outside it.

    parameters: those that stay fixed.
    requirements: the conditions under which a setting of the box gives valid durations.
    clauses: the properties hold where all of them are true; None if no setting is proved safe.
    is_exact: they fail at every other setting.
    own: the model's own setting. The parameters in ``moved`` lie outside the box, and have its nearest value instead.
    room: the safe values of each parameter near its own one, if the others keep theirs.
    shares: the estimated part of the box with each outcome.
    reason, cause: why the answer is not exact.
    untried: the faults that the proofs leave out.
    proviso: the delays of a real system that the proofs take as bounded.
    is_untested: uniqueness is vacuous at each setting that was checked, or with samples at the model's own.
    """

    model: str
    parameters: Mapping[str, str]
    properties: tuple[str, ...]
    box: Mapping[str, tuple[float, float]]
    domain: Polytope
    own: Mapping[str, float]
    moved: tuple[str, ...] = ()
    requirements: tuple[str, ...] = ()
    clauses: tuple[Clause, ...] | None = None
    is_exact: bool = False
    bugs: tuple[Bug, ...] = ()
    failover: FailoverFormula | None = None
    room: Mapping[str, str] = field(default_factory=dict)
    shares: Mapping[Outcome, float] = field(default_factory=lambda: {Outcome.UNKNOWN: 1.0})
    bounded_by: tuple[Cutoff, ...] = ()
    scope: str = ""
    assumptions: tuple[str, ...] = ()
    reason: str = ""
    cause: Cause | None = None
    notes: tuple[str, ...] = ()
    warnings: tuple[ModelWarning, ...] = ()
    lattice: Lattice = DENSE
    untried: UntriedFaults | None = None
    proviso: str = ""
    time_unit: str | None = None
    is_untested: bool = False

    @property
    def title(self) -> str:
        return format_title(self.model, self.parameters)

    @property
    def outcome(self) -> Outcome:
        """*Holds* means that there are safe settings, and that the formula has exactly these."""
        if any(bug.verdict.outcome is Outcome.MODEL_ERROR for bug in self.bugs):
            return Outcome.MODEL_ERROR
        if not self.is_exact:
            return Outcome.UNKNOWN
        return Outcome.VIOLATED if self.clauses is None else Outcome.HOLDS

    @property
    def formula(self) -> str | None:
        """The condition under which the properties are proved: "true" for the whole box, and None for no setting."""
        return None if self.clauses is None else " and ".join(self._clause_texts) or "true"

    @property
    def succeeds(self) -> bool:
        """Whether the command exits with 0: the whole box is decided, and some setting in it is safe."""
        return self.outcome is Outcome.HOLDS and self.cause is None and not self.is_untested

    @property
    def has_limits(self) -> bool:
        return bool(self.bounded_by)

    @property
    def headline(self) -> tuple[str, Outcome]:
        """The sign before the names of the properties, and the outcome that it stands for."""
        return self.sign_of(self.outcome), self.outcome

    def outcome_at(self, **values: float) -> Outcome:
        """Return what is known about a setting. An omitted parameter has its value in ``own``."""
        if strangers := values.keys() - self.box.keys():
            raise UsageError(f"{min(strangers)} has no range; the open parameters are {', '.join(self.box)}")
        point = point_of([as_fraction(values.get(name, self.own[name])) for name in self.box])
        if point not in self.domain or point not in self.lattice:
            return Outcome.UNKNOWN
        truths = (any(satisfies(point, [face]) for face in clause.faces) for clause in self.clauses or ())
        if self.clauses is not None and all(truths):
            return Outcome.HOLDS
        return next((bug.verdict.outcome for bug in self.bugs if satisfies(point, bug.faces)), Outcome.UNKNOWN)

    def sign_of(self, outcome: Outcome) -> str:
        if outcome is Outcome.HOLDS and self.is_untested:
            return VACUOUS_SIGN
        return BOUNDED_SIGN if outcome is Outcome.HOLDS and self.bounded_by else outcome.sign

    def statement(self) -> list[str]:
        """Return the lines that follow the names of the properties."""
        holds = f"holds {describe_cutoffs(self.bounded_by)}," if self.bounded_by else "holds"
        if self.clauses is None:
            lines = ["violated in the whole box" if self.is_exact else "no setting is proved safe"]
        elif self.clauses:
            first, *others = self._clause_texts
            lines = [f"{holds} {'exactly' if self.is_exact else 'at least'} if {first}"]
            lines += [f"  and {text}" for text in others]
        else:
            lines = [f"{holds} in the whole box"]
        if self.is_untested:
            lines[-1] += ", but vacuously at each setting that was checked"
        if self.proviso:
            lines.append(f"that is {self.proviso}")
        if self.failover:
            then = "then " if self.clauses else ""
            leader = a_leader(self.failover.counted)
            lines.append(f"{AFTER_LAST_FAULT}, the longest time without {leader} is {then}{self.failover.text}")
        return lines

    def details(self) -> dict[str, list[str]]:
        """Return the lines about the box, the model's own setting and what is unknown, by their label."""
        if not self.box:  # the work has ended before any range was chosen
            return {"unknown": [self.reason]}
        valid = f", where {' and '.join(self.requirements)}" if self.requirements else ""
        unknown = ["" if self.is_exact else f"of the box, {shares_text(self.shares)}", self.reason]
        return {"box": [box_text(self.box) + valid], "own": [*self._own_lines()], "unknown": unknown}

    def remarks(self) -> dict[str, list[str]]:
        """Return the lines about the scope, by their label."""
        untried = [] if self.untried is None else [self.untried.text]
        return {
            "covered": [self.scope],
            "assumed": [*self.assumptions],
            "note": [*self.notes, *([f"times are in {self.time_unit}"] if self.time_unit else [])],
            "next": untried,
        }

    @property
    def _clause_texts(self) -> list[str]:
        return conjuncts(self.clauses or ())

    def _own_lines(self) -> Iterator[str]:
        outcome = self.outcome_at()
        outside = f" ({', '.join(self.moved)} moved into the box)" if self.moved else ""
        yield f"{self.sign_of(outcome)} {setting_text(self.own)}{outside}"
        if self.room and self.clauses:
            purpose = "room" if outcome is Outcome.HOLDS else "safe"
            yield f"{purpose} in the box, if only one changes: {'; '.join(with_rounded_times(*self.room.values()))}"

    def __bool__(self) -> NoReturn:
        """Raise, since ``assert find_settings(...)`` would otherwise always pass."""
        raise UsageError("safe settings are neither true nor false: ask .formula, .is_exact or .outcome_at(...)")

    def __repr__(self) -> str:
        statement = "\n  ".join(self.statement())
        names = ", ".join(self.properties)
        return f"{self.title} {box_text(self.box)}\n  {self.sign_of(self.outcome)} {names} {statement}"


def conjuncts(clauses: Sequence[Clause]) -> list[str]:
    """Return the texts of the clauses, ready to be joined with "and"."""
    return [f"({one.text})" if len(clauses) > 1 and " or " in one.text else one.text for one in clauses]


def shares_text(shares: Mapping[Outcome, float]) -> str:
    """Word estimated shares. That of the unknown is never left out, or rounded to nothing."""
    parts = []
    for outcome, name in _SHARE_NAMES.items():
        percent = round(100 * shares.get(outcome, 0))
        if shares.get(outcome) or outcome is Outcome.UNKNOWN:
            parts.append(f"about {percent}% {name}" if percent else f"under 1% {name}")
    return ", ".join(parts)
