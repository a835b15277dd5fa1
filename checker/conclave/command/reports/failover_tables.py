"""The words and figures of ``conclave failover``, which the terminal and the page of ``--report`` share.

Each configuration is a ``Row``. What all rows have in common stands once: in the headline, or in a remark that names no
row. A figure has the digits of its ``Estimate``, and its interval below it.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from math import isfinite

import numpy as np

from conclave.base.commands import command_line
from conclave.base.deadline import Cause
from conclave.base.exact import exact
from conclave.base.numerals import format_count, plural
from conclave.checking.settled_start import refusal_to_settle
from conclave.explaining.failover.distribution import FIGURES, Distribution, Estimate, Values
from conclave.explaining.failover.experiment import CRASHES, Experiment
from conclave.explaining.failover.failures import FAILURES, LATE, NEVER_LED, NEVER_RECOVERED, TWO_LEADERS, Failure
from conclave.explaining.failover.result import FailoverTimes
from conclave.explaining.failover.sampling import DEFAULT_RUNS
from conclave.explaining.failover.subject import Failovers
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.isolation import describe_working_leader
from conclave.language.parameter_text import shown_parameters
from conclave.language.timeouts.parameters import LATENCY, LEADER_WITHIN
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO

HEADINGS = ("mean", "median", "99 %", "99.9 %")
WITHOUT_LEADER = "without a working leader"
UNTIL_ALL_FOLLOW = "until all follow one"
_QUANTITIES = {
    "without_leader": WITHOUT_LEADER,
    "until_all_follow": UNTIL_ALL_FOLLOW,
    "messages": "messages until then",
}
_TOO_FEW = "–"
_NEVER = "∞"
_CONFIDENCE = "95 % confidence"
_MOST_LABELS = 4

Table = list[list[str]]
"""Its lines. One with a single cell is the heading of those below it."""


@dataclass
class Row:
    """One configuration. Without ``times``, ``obstacle`` says why."""

    name: str
    assignments: Sequence[str]
    plan: Callable[[], Experiment]
    has_range: bool = False
    experiment: Experiment | None = None
    times: FailoverTimes | None = None
    obstacle: str = "interrupted"

    def bind(self) -> Experiment:
        """Return the ``experiment``. Raise ``UsageError`` if the configuration is invalid."""
        self.experiment = self.experiment or self.plan()
        return self.experiment

    def as_dict(self) -> dict[str, object]:
        if self.times is not None:
            return self.times.as_dict()
        given = dict(assignment.split("=", 1) for assignment in self.assignments)
        parameters = given if self.experiment is None else shown_parameters(self.experiment.model)
        return {"model": self.name, "parameters": parameters, "reason": self.obstacle}


def worst_row(rows: Sequence[Row]) -> Row | None:
    """Return the first of those with the most runs that have the worst failure; None if no row has times."""

    def rank(row: Row) -> tuple[int, ...]:
        assert row.times is not None
        return bool(row.times.violated), *map(row.times.count, FAILURES)

    return max((row for row in rows if row.times), key=rank, default=None)


def warnings_in(rows: Sequence[Row]) -> list[ModelWarning]:
    return [*dict.fromkeys(warning for _, times in measured(rows) for warning in times.warnings)]


def headline(rows: Sequence[Row]) -> str:
    """Return what all rows have in common."""
    events = {_event(row.experiment) for row in rows if row.experiment}
    counts = {row.times.runs for row in rows if row.times}
    runs = (
        f"in {plural(min(counts), 'random run')}{' each' * (len(rows) > 1)}" if len(counts) == 1 else "in random runs"
    )
    subject = " ".join(_shared_words(rows))
    return f"{subject}{': ' * bool(subject)}{events.pop() if len(events) == 1 else 'after the faults'}, {runs}"


def _event(experiment: Experiment) -> str:
    strikes = experiment.strikes
    if experiment.is_cold:
        return f"after a cold start{' with the faults' * bool(strikes)}"
    if [*strikes] != [CRASHES]:
        return f"after {', '.join(steps)}" if (steps := experiment.own_faults) else "after the faults"
    others = strikes[CRASHES].times - 1
    return f"after the leader and {plural(others, 'other node')} crash" if others else "after the leader crashes"


def _shared_words(rows: Sequence[Row]) -> list[str]:
    first = rows[0]
    return [word for word in (first.name, *first.assignments) if all(word in (r.name, *r.assignments) for r in rows)]


def measured(rows: Sequence[Row]) -> list[tuple[str, FailoverTimes]]:
    """Return the rows that have times, each with what tells it from the others."""
    shared = _shared_words(rows)
    return [(_label(row, shared), row.times) for row in rows if row.times]


def _label(row: Row, shared: Sequence[str]) -> str:
    return " ".join(word for word in (row.name, *row.assignments) if word not in shared) or "defaults"


def tables(rows: Sequence[Row]) -> list[Table]:
    """Return the table of the distributions, and that of the figures which have none."""
    labeled_times = measured(rows)
    if not labeled_times:
        return []
    has_one_unit = len({times.unit for _, times in labeled_times}) == 1
    has_marks = len(rows) > 1 and any(times.two_leaders for _, times in labeled_times)
    figures = [["", *HEADINGS, *[""] * has_marks]]
    for name, quantity in _QUANTITIES.items():
        heading = quantity + _unit(labeled_times[0][1], name) * has_one_unit
        having = [(label, times) for label, times in labeled_times if getattr(times, name) is not None]
        figures += [[heading]] * bool(having and len(rows) > 1)
        for label, times in having:
            title = f"  {label}{_unit(times, name) * (not has_one_unit)}" if len(rows) > 1 else heading
            estimates = [*map(getattr(times, name).estimate, FIGURES)]
            mark = [TWO_LEADERS.words if times.two_leaders else ""] * has_marks
            figures.append([title, *(_TOO_FEW if one is None else str(one) for one in estimates), *mark])
            intervals = [one.interval_text() if one and isfinite(one.low) else "" for one in estimates]
            if any(intervals):
                figures.append([f"{'  ' * (len(rows) > 1)}  {_CONFIDENCE}", *intervals, *[""] * has_marks])

    found = {failure for _, times in labeled_times for failure in times.failures}
    seen = {NEVER_RECOVERED, TWO_LEADERS} | found - {LATE}
    facts: dict[str, Callable[[FailoverTimes], str]] = {
        failure.words: partial(_failed, failure) for failure in reversed(FAILURES) if failure in seen
    }
    if any(times.missed_share for _, times in labeled_times):
        facts[LATE.words] = _late
    if any(times.without_fault for _, times in labeled_times):
        facts["had no fault"] = lambda times: _share(times.without_fault, times)
    if any(times.message_rate for _, times in labeled_times):
        facts = {"messages at rest": _rate, **facts}
    if len(rows) == 1:
        return [figures, [[name, text(labeled_times[0][1])] for name, text in facts.items()]]
    return [
        figures,
        [["", *facts], *([label, *(text(one) for text in facts.values())] for label, one in labeled_times)],
    ]


def _unit(times: FailoverTimes, quantity: str) -> str:
    return f" ({times.unit})" if times.unit and quantity != "messages" else ""


def _late(times: FailoverTimes) -> str:
    if times.missed_share is None:
        return _TOO_FEW
    percent = Estimate(*(100 * one for one in vars(times.missed_share).values()))
    return f"{_failed(LATE, times)}: {percent.value:.4g} % ({percent.interval_text()} %)"


def _rate(times: FailoverTimes) -> str:
    if times.rate_per_second is not None:
        return f"{times.rate_per_second} a second"
    return _TOO_FEW if times.message_rate is None else f"{times.message_rate} a unit of time"


def _failed(failure: Failure, times: FailoverTimes) -> str:
    return _share(times.count(failure), times)


def _share(count: int, times: FailoverTimes) -> str:
    return f"{format_count(count)} of {plural(times.runs, 'run')}"


def finite_values(distribution: Distribution) -> Values:
    return distribution.values[np.isfinite(distribution.values)]


def remarks(rows: Sequence[Row]) -> dict[str, list[str]]:
    """Return the lines below the tables, by their label."""
    notes = _grouped(rows, _notes)
    figures = [cell for table in tables(rows)[:1] for line in table for cell in line]
    if _TOO_FEW in figures:
        notes.append(f"{_TOO_FEW}: the runs are too few for this figure; give more with --runs")
    if (worst := worst_row(rows)) and worst.times:
        purpose = "to look for worse ones" if Traits.of(worst.bind().model).has_live_runs else "for the worst case"
        notes.append(f"random runs are no proof; {purpose}: {_command_for_worst_case(worst, worst.times)}")
    return {
        "violated": _grouped(rows, _violations),
        "unknown": [*_obstacles(rows)],
        "counted": _grouped(rows, _definitions),
        "assumed": _grouped(rows, _assumptions),
        "note": notes,
    }


def _obstacles(rows: Sequence[Row]) -> Iterator[str]:
    shared = _shared_words(rows)
    groups: dict[str, list[str]] = {}
    for row in rows:
        if row.times is None:
            groups.setdefault(row.obstacle, []).append(_label(row, shared))
    for obstacle, labels in groups.items():
        more = labels[_MOST_LABELS:]
        others = f" and {plural(len(more), 'further row')}" if more else ""
        yield f"{'; '.join(labels[:_MOST_LABELS])}{others}: {obstacle}"


def _violations(times: FailoverTimes) -> Iterator[str]:
    """A run that was given up refutes nothing, so it does not stand here."""
    if TWO_LEADERS in times.violated:
        yield f"uniqueness: some runs {TWO_LEADERS.words}, so their times are not those of a safe failover"
    for name, count in times.invariants.items():
        yield f"{name}: in {_share(count, times)}"
    if times.missed_deadline:
        yield f"{LEADER_WITHIN}: some runs {LATE.words}"


def _grouped(rows: Sequence[Row], remarks_on: Callable[[FailoverTimes], Iterator[str]]) -> list[str]:
    """Return each remark once. If it is not about all rows, name those that it is about."""
    groups: dict[str, list[str]] = {}
    everything = measured(rows)
    for label, times in everything:
        for remark in remarks_on(times):
            groups.setdefault(remark, []).append(label)
    return [text if len(of) == len(everything) else f"{text} ({'; '.join(of)})" for text, of in groups.items()]


def _definitions(times: FailoverTimes) -> Iterator[str]:
    model = times.experiment.model
    if words := describe_working_leader(model):
        yield f"a working leader is one {words}"
    rest, patience = (times.experiment.with_unit(time) for time in (times.rest, times.patience))
    if times.never_had_leader:
        yield f"never had a leader ({_NEVER}): within {patience} of the start, no leader came that all kept following"
    if (deadline := times.experiment.deadline) is not None:
        limit = times.experiment.with_unit(exact(deadline))
        yield f"{LATE.words}: {WITHOUT_LEADER} for more than {limit} ({LEADER_WITHIN}), also while a fault lasts"
    if (
        times.recovered + sum(map(times.count, (TWO_LEADERS, NEVER_LED, NEVER_RECOVERED))) + times.without_fault
        > times.runs
    ):
        yield "a run that had two leaders may stand in a second count, too"
    if times.never_recovered:
        yield f"never recovered ({_NEVER}): within {patience}, no leader came that all then followed for {rest}"


def _assumptions(times: FailoverTimes) -> Iterator[str]:
    experiment = times.experiment
    model = experiment.model
    yield "each timeout is uniform in its range, and all draws are independent"
    if Failovers.of(model).has_latency():
        least = exact(experiment.least_latency)
        most = model.parameters[LATENCY]
        if not most:
            yield f"messages take no time; {LATENCY}= changes that"
        elif least == most:
            yield f"a message takes exactly {times.experiment.with_unit(most)}"
        else:
            yield f"a message takes from {float(least):g} to {times.experiment.with_unit(most)}, uniformly"
    yield from Failovers.of(model).assumptions()
    if times.uncovered_period:
        period = experiment.with_unit(times.uncovered_period)
        yield f"the timers repeat only every {period}, and the faults strike early in that time"
    if times.steps_at_once:
        yield f"taken at once, since they have no duration: {', '.join(times.steps_at_once)}"
    if times.steps_left_out:
        yield f"never taken, since they are optional or faults (see --fault): {', '.join(times.steps_left_out)}"

    if [*experiment.strikes] not in ([], [CRASHES]):
        yield "a fault strikes as soon as it can, first at the leader; a built-in one lasts as long as it may"


def _notes(times: FailoverTimes) -> Iterator[str]:
    if times.unelectable:
        yield f"in {plural(times.unelectable, 'run')}, the faults leave no way to elect a leader (can_elect is false)"
    for name, count in times.missed.items():
        yield f"in {plural(count, 'run')}, {name} could not strike as often as asked"
    if times.without_fault:
        yield "a run in which no fault could strike has no times"
    for failure in times.failures:
        if failure not in times.violated:
            yield f"some runs {failure.words}, but the model does not claim {' or '.join(failure.properties)}"
    if times.experiment.unchecked:
        yield f"these runs do not check {', '.join(times.experiment.unchecked)}; conclave run does"
    if times.violated:
        yield "--save FILE.json writes a run that has failed, for conclave replay"
    if times.ended_by is not None:
        yield "Ctrl-C has ended the runs" if times.ended_by is Cause.INTERRUPT else "--seconds has ended the runs"
    elif times.is_shortened and times.is_precise:
        yield f"the runs have stopped since the figures are precise; --runs {DEFAULT_RUNS} may show rarer failures"
    elif times.is_shortened:
        yield f"the runs are long, so they are fewer; --runs {DEFAULT_RUNS} takes all"


def _command_for_worst_case(row: Row, times: FailoverTimes) -> str:
    experiment = times.experiment
    may_settle = not (experiment.is_cold or times.never_had_leader or times.two_leaders or times.invariants)
    is_settled = may_settle and not refusal_to_settle(Request(experiment.model), AUTO)
    asked = "uniqueness" if times.two_leaders else next(iter(times.invariants), "recovery")
    options = ["--settled"] * is_settled + ["--property", asked]
    return command_line("run", row.name, *row.assignments, experiment.added, *options)
