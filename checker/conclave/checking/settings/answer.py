"""Takes a question about settings to its answer: covers the box, confirms the formula, and adds the failover.

The result begins without claims, and each stage adds only what it has confirmed. So it is true whenever the time ends.
"""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import replace
from fractions import Fraction

from conclave.base import budgets
from conclave.base.deadline import (
    ENDINGS,
    Cause,
    Deadline,
    GaveUp,
    Interrupted,
    OutOfTime,
    interruptible,
    on_each_poll,
    time_limit,
)
from conclave.base.exact import exact
from conclave.base.extras import extra
from conclave.base.form_text import number_text
from conclave.base.numerals import plural
from conclave.base.open_time import CannotOpen, value_at
from conclave.base.stack import call_on_large_stack
from conclave.base.text import Summarized, brief_of
from conclave.base.work import Allowance, part_of, spending, unmetered
from conclave.checking.settings.question import SettingsQuestion, Unopened, invariants_of, open_question
from conclave.checking.settings.ranges import Box
from conclave.checking.settings.replaying import Replay, ReplayingOracle
from conclave.checking.settings.result import Bug, Clause, FailoverFormula, SafeSettings, conjuncts, shares_text
from conclave.checking.settings.sampled import SampledSettings
from conclave.checking.settings.sampling import OwnCallback, Sampling, ending_text
from conclave.checking.settings.scope import assumed_in_box, covered_runs, cutoffs_in_box, proviso_in_box
from conclave.checking.settings.spot_checks import SpotChecks
from conclave.checking.settings.standstills import faces_against_standstills, may_stop_anywhere, standstill_in_tiles
from conclave.engines.settings.cover import Cover
from conclave.engines.settings.failover import Failover, longest_failover
from conclave.engines.settings.formula import Condition, Cube
from conclave.engines.settings.machine_code import settings_kernels
from conclave.engines.settings.notation import clause_text, cube_text, face_text, lattice_texts
from conclave.engines.settings.oracle import Kind
from conclave.engines.settings.polytope import Face, Polytope, point_of, satisfies, setting_of
from conclave.engines.settings.samples import Interval, room
from conclave.engines.settings.summary import Summary, summarize
from conclave.hints.faults.untried import UntriedFaults, faults_to_add, untried_faults, untried_in
from conclave.language.diagnostics.warnings import warnings_of
from conclave.language.isolation import describe_counted_leader
from conclave.language.parameter_text import shown_parameters
from conclave.language.time_values import UNIT_WARNING
from conclave.language.units import time_unit_of
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.property_selection import existing_properties
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from conclave.workers.memory_guard import within_memory

_REPORT_SECONDS = 0.5
_SHARE_OF_COVER = 0.75
"""Of the time or work. The rest is for the ordinary checks."""
_SHARE_OF_FAILOVER = 1 / 20
_GRACE_SECONDS = 1.0
"""After the time limit or Ctrl-C. An ordinary check adds its own grace, and both together stay below 3 s."""
_LONGEST_FAILOVER = 16
"""Times the longest duration. A longer outage most likely has no end."""
_OUTCOMES = {
    Kind.SAFE: Outcome.HOLDS,
    Kind.UNSAFE: Outcome.VIOLATED,
    Kind.MODEL_ERROR: Outcome.MODEL_ERROR,
    Kind.UNKNOWN: Outcome.UNKNOWN,
}
_NARROWER = "fewer or narrower ranges"


def safe_settings(
    request: Request, box: Box, on_own: OwnCallback | None = None, counts_work: bool = False
) -> SafeSettings:
    """Decide the invariants of a request for all settings in a box, or without one, around the model's own.

    If there is no formula, check samples. ``on_own`` then receives the verdict on the model's own setting at once.
    counts_work: whether a budget of work takes the place of the request's deadline.
    """
    if counts_work:
        with spending(Allowance(budgets.SETTINGS_WORK)) as deadline:
            return safe_settings(request.until(deadline), box, on_own)

    def report_own(result: SampledSettings) -> None:
        if on_own is not None:
            on_own(_with_unit(result, request))

    def find() -> SafeSettings:
        deadline = with_grace(request.deadline)
        try:
            with within_memory(request.memory):
                with _ending_at(deadline):
                    question = open_question(request, box)
                answer = (
                    Sampling(question, report_own) if isinstance(question, Unopened) else _prepared(question, deadline)
                )
        except ENDINGS as problem:
            return _unanswered(request, box, deadline.cause_of(problem), problem)
        return answer.find()

    return _with_unit(call_on_large_stack(find), request)


def _with_unit[Settings: SafeSettings](result: Settings, request: Request) -> Settings:
    """Add the unit of time. Only the user's own values can be meant in another, so only they get that warning."""
    own = [warning for warning in warnings_of(request.model) if warning.kind == UNIT_WARNING]
    others = [warning for warning in result.warnings if warning.kind != UNIT_WARNING]
    return replace(result, time_unit=time_unit_of(type(request.model)), warnings=(*own, *others))


def _prepared(question: SettingsQuestion, deadline: Deadline) -> _Answer:
    with question.request.deadline.paused(), deadline.paused(), unmetered():
        settings_kernels()  # only the first use compiles them
    with _ending_at(deadline):
        return _Answer(question)


def _unanswered(request: Request, box: Box, cause: Cause, problem: BaseException) -> SafeSettings:
    """Return the result of work that has ended before the first search."""
    properties = tuple(request.properties)
    with suppress(CannotOpen):
        properties = invariants_of(request)
    ending = ending_text(cause, "fewer nodes") or problem
    return SafeSettings(
        model=request.name,
        parameters={name: text for name, text in shown_parameters(request.model).items() if name not in box},
        properties=properties,
        box={name: (exact(low), exact(high)) for name, (low, high) in box.items()},
        domain=Polytope.box(box.values()),
        own={name: exact(request.model.parameters[name]) for name in box},
        reason=f"while compiling the model: {ending}",
        cause=cause,
    )


class _Answer:
    def __init__(self, question: SettingsQuestion) -> None:
        parametric = question.parametric
        self._question = question
        self._deadline = question.request.deadline
        self._names = parametric.names
        self._oracle = ReplayingOracle(question)
        self._cover = Cover(self._oracle, parametric.domain)
        self._summary: Summary | None = None
        self._time_passes: list[Face] = []
        self._stage = ""
        self._last_report = 0.0
        self._result = SafeSettings(
            model=question.request.name,
            parameters=question.commands.fixed,
            properties=tuple(question.request.properties),
            box={name: (exact(low), exact(high)) for name, (low, high) in parametric.ranges.items()},
            domain=parametric.domain,
            own=question.named(question.own),
            moved=question.moved,
            requirements=(
                *(face_text(face, self._names) for face in parametric.conditions),
                *lattice_texts(parametric.lattice, self._names),
            ),
            lattice=parametric.lattice,
            notes=question.notes,
            warnings=tuple(warnings_of(parametric.model)),
        )

    def find(self) -> SafeSettings:
        deadline = with_grace(self._deadline)
        try:
            with on_each_poll(self._report_progress):
                self._search()
                self._stage = "confirming the result"
                self._confirm(self._summarize(deadline), deadline)
        except ENDINGS as problem:
            self._end_early(deadline.cause_of(problem), problem)
        return replace(self._result, shares=self._stated_shares())

    def _search(self) -> None:
        with suppress(OutOfTime), part_of(self._deadline, _SHARE_OF_COVER) as deadline, time_limit(deadline):
            self._cover.run(deadline, self._question.own)
        if self._cover.ending is Cause.INTERRUPT:
            raise Interrupted

    def _summarize(self, deadline: Deadline) -> Summary:
        with _ending_at(deadline):
            self._summary = summarize(self._cover, deadline.remaining)
        self._add_bugs(self._summary, {})
        return self._summary

    def _end_early(self, cause: Cause, problem: BaseException) -> None:
        """Say why the work has ended, and add what is known without any further search."""
        reason = f"while {self._stage or 'searching'}: {ending_text(cause, _NARROWER) or problem}"
        self._result = replace(self._result, cause=cause, reason=reason)
        if self._summary is None and cause is Cause.INTERRUPT:
            with suppress(*ENDINGS):
                self._summarize(Deadline(_GRACE_SECONDS))

        if self._summary is None:
            first_run = tuple(self._cover.cubes_of(Kind.UNSAFE)[:1])
            self._add_bugs(Summary(Condition.outside([()]), first_run, is_exact=False), {})
        elif self._result.clauses is None and ending_text(cause, _NARROWER) and self._cover.of_kind(Kind.SAFE):
            formula = " and ".join(conjuncts(self._clauses(self._summary.safe)))
            where = f"if {formula}" if formula else "in the whole box"
            note = f"unconfirmed, since spot checks are missing: within its limits, the search finds no bug {where}"
            self._result = replace(self._result, notes=(*self._result.notes, note))

    def _report_progress(self) -> None:
        request = self._question.request
        elapsed = self._deadline.elapsed
        if request.listener.on_progress is not None and elapsed > self._last_report + _REPORT_SECONDS:
            self._last_report = elapsed
            activity = self._stage or shares_text(self._shares())
            request.listener.on_progress(Progress(self._result.title, seconds=elapsed, activity=activity))

    def _shares(self) -> dict[Outcome, float]:
        return {_OUTCOMES[kind]: share for kind, share in self._cover.shares().items()}

    def _stated_shares(self) -> dict[Outcome, float]:
        """Return the shares, in which proofs that the ordinary search has not confirmed count as unknown."""
        shares = self._shares()
        if self._result.clauses is None:
            shares[Outcome.UNKNOWN] += shares[Outcome.HOLDS]
            shares[Outcome.HOLDS] = 0.0
        return shares

    def _confirm(self, summary: Summary, deadline: Deadline) -> None:
        checks = SpotChecks(self._question, self._oracle.parametric, deadline)
        self._cut_off_standstills(summary.safe, checks)
        safe = summary.safe.restricted(self._time_passes)
        if may_stop_anywhere(self._oracle.parametric) and (stop := standstill_in_tiles(self._cover, safe, checks)):
            raise GaveUp(f"time can stop, which may hide a bug: {self._question.command_at(stop)}")
        if summary.is_exact:
            try:
                self._add_bugs(summary, checks.confirm_borders(replace(summary, safe=safe)))
            except ENDINGS:
                if checks.proved is not None:  # that is as much as an unfinished cover has
                    self._add_formula(summary.safe, checks.proved, [*checks.results.values()])
                raise
        else:
            self._add_reason()
        if checks.proved is None and (typical := checks.typical_setting(safe)):
            checks.confirm_safe(typical)

        if checks.proved is not None:
            self._add_formula(summary.safe, checks.proved, [*checks.results.values()])
        self._result = replace(self._result, is_exact=summary.is_exact)
        if self._result.bounded_by:
            self._stage = "looking beyond the limits"
            self._look_beyond_limits(safe, checks)
        if summary.is_exact and existing_properties(self._question.request.model, ["recovery"]):
            self._stage = "finding the longest time without a leader"
            self._add_failover(Condition(()) if checks.proved is None else safe, checks)

    def _cut_off_standstills(self, safe: Condition, checks: SpotChecks) -> None:
        result = self._result
        self._time_passes = faces_against_standstills(self._oracle.parametric, safe, checks)
        if not self._time_passes:
            return
        domain = result.domain.meet(self._time_passes)
        if domain is None or not safe.pieces(domain):
            raise GaveUp("time can stop at the safe settings: begin the ranges above 0")
        needed = [face_text(face, self._names) for face in self._time_passes]
        note = f"the box needs {' and '.join(needed)}, or steps can follow each other forever in one instant"
        requirements = (*result.requirements, *needed)
        self._result = replace(result, domain=domain, requirements=requirements, notes=(*result.notes, note))

    def _look_beyond_limits(self, safe: Condition, checks: SpotChecks) -> None:
        setting = checks.setting_within(safe)
        if setting and (command := checks.command_beyond_limits(setting)):
            note = f"beyond its limits, the formula is not enough; this setting meets it and fails: {command}"
            self._result = replace(self._result, notes=(*self._result.notes, note))

    def _add_reason(self) -> None:
        cause = self._cover.ending or Cause.INCONCLUSIVE
        reasons = [*self._oracle.obstacles[:1], ending_text(cause, _NARROWER)]
        if cause is Cause.TIME and self._oracle.parametric.default_stall is not None:
            reasons.append("the default stall is long, so try slow_links=0, or a short range for longest_stall")
        if self._cover.of_kind(Kind.MODEL_ERROR):
            reasons.append("a model error ends the search at some settings")
        self._result = replace(self._result, cause=cause, reason="; ".join(filter(None, reasons)))

    def _add_bugs(self, summary: Summary, at_borders: Mapping[int, Replay]) -> None:
        """Give each unsafe cube its run at the border, or else another. Of the model errors, one is enough."""
        cover = self._cover
        replays = [part.evidence for part in cover.of_kind(Kind.UNSAFE)]
        bugs = [self._bug(cover.cubes[part], part.evidence) for part in cover.of_kind(Kind.MODEL_ERROR)[:1]]
        for index, cube in enumerate(summary.unsafe):
            inside = (replay for replay in replays if satisfies(point_of(replay.setting), cube))
            if replay := at_borders.get(index) or next(inside, None):
                bugs.append(self._bug(cube, replay))
        self._result = replace(self._result, bugs=tuple(bugs))

    def _bug(self, cube: Cube, replay: Replay) -> Bug:
        question = self._question
        setting, verdict = replay
        return Bug(cube_text(cube, self._names), question.named(setting), question.command_at(setting), verdict, cube)

    def _clauses(self, safe: Condition) -> tuple[Clause, ...]:
        return tuple(Clause(clause_text(clause, self._names), clause) for clause in safe.clauses)

    def _add_formula(self, safe: Condition, proved: Run, checked: list[Run]) -> None:
        parametric = self._oracle.parametric
        effort = [
            plural(len(self._cover.of_kind(Kind.SAFE)), "proof"),
            plural(len(self._cover.of_kind(Kind.UNSAFE)), "replayed run"),
            plural(len(checked), "spot check"),
        ]
        rooms = room(safe.restricted(self._time_passes), parametric.domain, self._question.own)
        intervals = zip(self._names, rooms, strict=True)
        vacuous = (
            f"{one.property} is vacuous at a safe setting: {one.vacuous}" for one in proved.verdicts if one.vacuous
        )
        self._result = replace(
            self._result,
            clauses=self._clauses(safe),
            room={name: _room_text(name, one, *parametric.ranges[name]) for name, one in intervals if one},
            bounded_by=tuple(dict.fromkeys(cutoffs_in_box(parametric, proved, self._oracle.horizon))),
            scope=Summarized(f"{covered_runs(proved)} ({', '.join(effort)})", brief_of(covered_runs(proved))),
            assumptions=tuple(dict.fromkeys(assumed_in_box(parametric, proved))),
            proviso=proviso_in_box(parametric, proved),
            notes=(*self._result.notes, *vacuous),
            warnings=proved.warnings,
            is_untested=all(one.empty_uniqueness for one in checked),
            untried=self._untried(proved),
        )

    def _untried(self, proved: Run) -> UntriedFaults | None:
        """The window of the start follows the user's own times, rather than those of a spot check."""
        untried = untried_in(proved)
        with extra("the hint on a late start"):
            own = untried_faults(self._question.request.model)
            if untried and untried.start and own and own.start:
                return replace(untried, start=own.start)
        return untried

    def _add_failover(self, settings: Condition, checks: SpotChecks) -> None:
        result = self._result
        typical = checks.typical_setting(settings)
        assert typical is not None
        parametric = self._oracle.parametric
        # An outage may go on beyond a bound. And without a safe setting, no ◐ names the limit of a default stall.
        is_limited = self._oracle.horizon or (result.clauses is None and parametric.default_stall is not None)
        formula = None if is_limited else self._failover_formula(settings)
        if formula is not None and (confirmed := checks.confirm_failover(formula, settings, typical)):
            counted = describe_counted_leader(self._question.request.model)
            failover = FailoverFormula(confirmed.text(self._names), confirmed.is_exact, counted)
            self._result = replace(result, failover=failover)
        elif result.clauses is not None:
            commands = self._question.commands
            commands = replace(commands, fixed={**commands.fixed, **faults_to_add(self._question.request.model)})
            command = commands.at(parametric.parameters_at(typical), ["recovery"])
            note = f"no formula for the time without a leader was found; for one setting: {command}"
            self._result = replace(result, notes=(*result.notes, note))

    def _failover_formula(self, settings: Condition) -> Failover | None:
        parametric = self._oracle.parametric
        domain = parametric.domain
        longest = max(value_at(form, setting_of(corner)) for form in parametric.forms for corner in domain.corners)
        highest = _LONGEST_FAILOVER * longest
        with part_of(self._deadline, _SHARE_OF_FAILOVER) as deadline:
            formula = longest_failover(self._oracle.for_failover(), domain, settings, highest, deadline)
        if deadline.is_interrupted:
            raise Interrupted
        return None if formula is None or formula.is_bounded else formula


def with_grace(deadline: Deadline) -> Deadline:
    """Return the deadline for work without which there is no result at all. All such work shares one grace."""
    if not deadline.has_grace:
        return deadline
    return Deadline(None if deadline.seconds is None else deadline.seconds + _GRACE_SECONDS, deadline.started)


@contextmanager
def _ending_at(deadline: Deadline) -> Iterator[None]:
    """End the block at the deadline, even if it does not poll, or on Ctrl-C."""
    with time_limit(deadline), interruptible(deadline):
        yield


def _room_text(name: str, interval: Interval, lowest: Fraction, highest: Fraction) -> str:
    """Write the safe values of a parameter, without the ends that only the box sets."""
    low = number_text(interval.low)
    upper = f"{name} {'≤' if interval.includes_high else '<'} {number_text(interval.high)}"
    if interval.has(lowest):
        return f"any {name}" if interval.has(highest) else upper
    if interval.has(highest):
        return f"{name} {'≥' if interval.includes_low else '>'} {low}"
    return f"{low} {'≤' if interval.includes_low else '<'} {upper}"
