"""Output of ``conclave explain``, as text or JSON: who led when, and whether the logs are a run of the model.

The input is an ``Explanation`` of ``systems/logs/explain.py``. ``explanation_result`` makes one verdict of it, which is
"unknown" whenever there is a doubt. ``show_explanation`` prints the tables of leaders and of failed elections, the
verdict, and then the evidence: the lines that break a rule of the protocol, or else those that no step explains, each
with what the model could have done there. ``explanation_as_dict`` has the same for ``--json``.
"""

import json
from collections.abc import Callable, Iterator, Sequence
from math import ceil, floor
from typing import Any

from conclave.base.numerals import plural
from conclave.command.show_verdicts import mark
from conclave.command.terminal import terminal_width, wrap_text
from conclave.language.parameter_text import shown_parameters
from conclave.semantics.results.engine_names import LOGS
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.trace_text import join_with_and, node_name, printable
from conclave.systems.logs.elections import FailedElection
from conclave.systems.logs.event import Event, Logs
from conclave.systems.logs.explain import Explanation
from conclave.systems.logs.leaders import Bounds, LeaderPeriod
from conclave.systems.logs.log_line import Line, abbreviate
from conclave.systems.logs.rules import Breach
from conclave.systems.logs.step_matcher import StuckEvent

PROPERTY = "explained"
MAX_LINE_LENGTH = 200

MAX_ROWS = 30
"""Longer tables show only their first and last rows."""

MAX_FINDINGS = 10

MAX_BREACHES = 3
"""Number of protocol violations shown. Later ones are often consequences of the first."""

FIXED_PARAMETERS = (
    "losses", "order", "room", "check_quorum", "lease", "final_wait", "detailed", "logs", "zxids", "rounds",
)  # fmt: skip
"""Parameters that are the same for all logs, and so are omitted from the title."""


def explanation_result(report: Explanation, name: str) -> Run:
    """Wrap an explanation in a ``Run`` with one verdict, so that every report format can show it."""
    if report.doubts:
        outcome = Outcome.UNKNOWN
    elif report.is_explained:
        outcome = Outcome.HOLDS
    elif report.is_complete or report.breaches:
        outcome = Outcome.VIOLATED
    else:
        outcome = Outcome.UNKNOWN

    scope = f"{plural(report.steps, 'step')}, {report.hidden_steps} of which left no line"
    reason = "; ".join(report.doubts)
    if report.breaches:
        first = report.breaches[0]
        reason = f"{first.lines[-1].location}: {first.rule}: {first.text}"
    elif not reason and report.stuck:
        reason = f"{_event_location(report.stuck[0].event)}: {report.stuck[0].obstacle.reason}"

    doc = "The logs are a run of the model."
    verdict = Verdict(
        property=PROPERTY, outcome=outcome, scope=scope, engine=LOGS, doc=doc, trace=report.trace, reason=reason
    )

    parameters = {key: value for key, value in shown_parameters(report.trace.model).items() if value != "unlimited"}
    if report.logs.complete:
        parameters = {key: value for key, value in parameters.items() if key not in FIXED_PARAMETERS}
    return Run(report.trace.model, name, parameters, (verdict,), notes=(*report.findings, *_guess_notes(report.logs)))


def show_explanation(report: Explanation, result: Run, diagram: bool) -> None:
    print(f"{result.title}\n")
    if report.leads:
        _print_table(_lead_rows(report.leads, report.logs.term))
    elif report.logs.evidence is not None:
        print("  no line names a leader\n")
    if report.failures and report.logs.evidence is not None:
        _show_failures(report.failures, report.logs.evidence.term)
    _show_findings(report.findings)

    _show_verdict(report, result.verdicts[0])
    _show_remarks(report)

    if report.breaches:
        _show_breaches(report.breaches)
    elif not report.logs.is_size_unknown:  # a model with too few nodes would give misleading reasons
        _show_stuck(report)

    if diagram:
        from conclave.command.reports.sequence.text import diagram_text

        names = (f"{node_name(report.trace.model, node)} is {name}" for name, node in report.names.nodes.items())
        print(f"\n{', '.join(names)}\n\n{diagram_text(report.trace, terminal_width())}")


def _show_findings(findings: Sequence[str]) -> None:
    for finding in findings[:MAX_FINDINGS]:
        print(wrap_text(printable(finding), "  ! ", 4))
    if len(findings) > MAX_FINDINGS:
        print(f"    and {len(findings) - MAX_FINDINGS} more; --json lists all")
    if findings:
        print()


def _show_verdict(report: Explanation, verdict: Verdict) -> None:
    if report.breaches:
        rules = join_with_and(dict.fromkeys(breach.rule for breach in report.breaches))
        print(f"  {mark(verdict.outcome)} the logs break the protocol: {rules}")
    elif report.doubts:
        print(f"  {mark(verdict.outcome)} the logs do not say enough to tell whether they are a run of the model:")
        for doubt in report.doubts:
            print(wrap_text(doubt, "    - ", 6))
        if report.is_explained and report.steps and not report.logs.is_size_unknown:
            print(f"    What they say is a run of the model: {verdict.scope}")
    elif report.is_explained:
        print(f"  {mark(verdict.outcome)} the logs are a run of the model: {verdict.scope}")
        if report.missing:
            print(f"    (if lines are missing: {', '.join(report.missing)})")
    else:
        print(f"  {mark(verdict.outcome)} no run of the model does what the logs say")
        print(f"    (the longest that was found: {verdict.scope})")


def _show_remarks(report: Explanation) -> None:
    if report.logs.total:
        verb = "is" if report.logs.relevant == 1 else "are"
        print(f"    {report.logs.relevant} of {plural(report.logs.total, 'line')} {verb} about elections")
    if report.logs.already_running and not report.breaches:
        print(wrap_text(_late_start_text(report.logs), "    ", 4))
    for note in _notes(report.logs):
        print(wrap_text(note, "    ", 6))


def _notes(logs: Logs) -> list[str]:
    notes = [*logs.notes, *_guess_notes(logs)]
    if not logs.down:
        return notes
    down = f"there is no log of {join_with_and(logs.down)}, and no message from there has arrived: taken to be down"
    return [*notes, down]


def _guess_notes(logs: Logs) -> Iterator[str]:
    for address, guess in logs.guessed_owners.items():
        owners = logs.possible_owners[address]
        options = f"one of {join_with_and(owners)}," if len(owners) > 1 else guess
        yield f"{address} is {options} or a member without a log: no line shows which, and the run assumes {guess}"


def _late_start_text(logs: Logs) -> str:
    """Describe the point from which logs that begin mid-run are explained."""
    latest = max(logs.already_running.values(), key=lambda line: line.time)
    since = latest.location
    if latest.clock:
        since = f"{latest.when} ({latest.location})"
    logs_text = "its log" if len(logs.already_running) == 1 else "their logs"
    return f"{join_with_and(logs.already_running)} already ran when {logs_text} began: explained from {since} on"


def _lead_rows(leads: Sequence[LeaderPeriod], term: str) -> list[tuple[str, ...]]:
    rows: list[tuple[str, ...]] = [
        ("leader", term, "from", "for", "nobody led for", "why the election began", "how it ended")
    ]
    for lead in leads:
        since = lead.line.when
        if lead.is_late:
            since = f"before {since}"
        gap = _bounds_text(lead.vacancy)
        leader = f"{lead.leader}, says a follower" if lead.is_hearsay else str(lead.leader)
        number = f"{lead.latest_term} or earlier" if lead.latest_term else str(lead.term or "")
        rows.append((leader, number, since, _length_text(lead), gap, lead.why, lead.how_it_ended))
    return rows


def _length_text(lead: LeaderPeriod) -> str:
    if lead.is_late and lead.end is not None:
        return f"until {lead.end.when}" if lead.is_end_exact else f"at most until {lead.end.when}"
    if lead.is_lasting and lead.line.time:
        return "to the end"
    return _bounds_text(lead.length)


def _bounds_text(bounds: Bounds) -> str:
    """Describe a duration. Bounds are rounded outward, so that they stay true."""
    if bounds.least == bounds.most:
        return _duration(bounds.least)

    least = _duration(bounds.least, floor)
    has_least = least != _duration(0)
    if bounds.most is None:
        return f"at least {least}" if has_least else ""
    most = _duration(bounds.most, ceil)
    return f"{least} to {most}" if has_least else f"at most {most}"


def _show_failures(failures: Sequence[FailedElection], term: str) -> None:
    rows: list[tuple[str, ...]] = [("not elected", "stood", term, "from", "last", "votes", "why")]
    for f in failures:
        times = {0: "never", 1: "once"}.get(f.times, f"{f.times} times")
        terms = " to ".join(map(str, dict.fromkeys(f.terms)))
        votes = _votes_text(f)
        last = "" if f.last is f.first else f.last.when
        first = f.first.when
        if f.is_inferred:
            times = f"at least {times}"
            first = f"before {first}"
        rows.append((f.candidate, times, terms, first, last, votes, printable(f.why)))
    _print_table(rows)


def _votes_text(failure: FailedElection) -> str:
    if failure.votes is None:
        return ""

    text = str(failure.votes)
    if failure.voters > 1:
        text += f" of {failure.voters}"

    # The quorum goes without saying if it is a simple majority of the voters that are shown.
    majority = failure.voters // 2 + 1
    if failure.needed > majority or (failure.needed and failure.voters < 2):
        text += f", needs {failure.needed}"
    return text


def _print_table(rows: Sequence[tuple[str, ...]]) -> None:
    """Print rows, of which the first is the header. Empty columns are omitted."""
    if len(rows) > MAX_ROWS + 1:
        half = MAX_ROWS // 2
        gap = (f"… {len(rows) - 1 - 2 * half} more", *[""] * (len(rows[0]) - 1))
        rows = [*rows[: half + 1], gap, *rows[-half:]]

    kept = [k for k in range(len(rows[0])) if any(row[k] for row in rows[1:])]
    widths = {k: max(len(row[k]) for row in rows) for k in kept}
    for row in rows:
        print("  " + "  ".join(row[k].ljust(widths[k]) for k in kept).rstrip())
    print()


def _duration(seconds: float, rounded: Callable[[float], int] = round) -> str:
    milliseconds = round(1000 * seconds)  # a difference of timestamps has floating-point noise
    if seconds < 120:
        return f"{rounded(milliseconds / 100) / 10:.1f} s"
    minutes = rounded(milliseconds / 60_000)
    if minutes < 120:
        return f"{minutes} min"
    return f"{minutes // 60} h {minutes % 60} min"


def _show_stuck(report: Explanation) -> None:
    blocked = [stuck for stuck in report.stuck if not stuck.obstacle.awaits_message]
    waiting = [stuck for stuck in report.stuck if stuck.obstacle.awaits_message]
    for stuck in blocked or waiting:
        _show_obstacle(stuck)

    if waiting and blocked:
        print("\nwaiting for a message that nobody sent, which may be a consequence:")
        for stuck in waiting:
            print(f"  {_event_location(stuck.event)}")


def _show_obstacle(stuck: StuckEvent) -> None:
    print(f"\n{_event_location(stuck.event)}")
    for line in stuck.event.lines:
        print(f"    {_quoted(line)}")
    print(f"  {printable(stuck.obstacle.reason)}")
    if stuck.possible:
        print(f"  possible there: {printable(', '.join(stuck.possible))}")


def _show_breaches(breaches: Sequence[Breach]) -> None:
    for breach in breaches[:MAX_BREACHES]:
        print(f"\n{breach.lines[-1].location}: {printable(breach.text)}")
        for line in dict.fromkeys(breach.lines):
            print(f"    {line.location}: {_quoted(line)}")
    if len(breaches) > MAX_BREACHES:
        print(f"\nand {len(breaches) - MAX_BREACHES} more; --json lists all")


def _quoted(line: Line) -> str:
    """Return the message of a log line, followed by its structured fields."""
    hashicorp_fields = {key: value for key, value in line.fields.items() if "@module" in line.fields and key[0] != "@"}
    fields = line.fields.get("attr") or hashicorp_fields
    suffix = json.dumps(fields) if fields else ""
    return abbreviate(printable(f"{line.message or line.text} {suffix}".strip()), MAX_LINE_LENGTH)


def _event_location(event: Event) -> str:
    return event.lines[0].location


def _lines_as_dicts(lines: Sequence[Line]) -> list[dict[str, Any]]:
    return [{"file": line.file, "line": line.number, "text": line.text} for line in lines]


def explanation_as_dict(report: Explanation, result: Run) -> dict[str, Any]:
    return {
        "model": result.name,
        "parameters": result.parameters,
        "explained": report.is_explained and not report.doubts,
        "complete": report.is_complete,
        "doubts": list(report.doubts),
        "begins": {str(node): line.location for node, line in report.logs.already_running.items()},
        "lines": {"about elections": report.logs.relevant, "all": report.logs.total},
        "leaders": [_lead_as_dict(lead) for lead in report.leads],
        "failed elections": [_failure_as_dict(failure) for failure in report.failures],
        "findings": report.findings,
        "broken rules": [
            {"rule": b.rule, "reason": b.text, "lines": _lines_as_dicts(b.lines)} for b in report.breaches
        ],
        "notes": _notes(report.logs),
        "missing": list(report.missing),
        "nodes": {str(name): str(node) for name, node in report.names.nodes.items()},
        "guessed addresses": dict(report.logs.guessed_owners),
        "steps": [
            {"step": name, "lines": [] if event is None else [line.location for line in event.lines]}
            for name, event in zip(report.trace.names, report.events, strict=True)
        ],
        "unexplained": _unexplained_as_dicts(report),
    }


def _lead_as_dict(lead: LeaderPeriod) -> dict[str, Any]:
    return {
        "leader": str(lead.leader),
        "term": lead.term,
        "latest term": lead.term or lead.latest_term,
        "line": lead.line.location,
        "time": lead.line.clock,
        "seconds": lead.seconds,
        "nobody before": lead.gap,
        "why": lead.why,
        "how it ended": lead.how_it_ended,
        "elected earlier": lead.is_late,
        "bounds": {"seconds": list(lead.length), "nobody before": list(lead.vacancy)},
    }


def _failure_as_dict(failure: FailedElection) -> dict[str, Any]:
    return {
        "candidate": failure.candidate,
        "times": failure.times,
        "terms": list(failure.terms),
        "line": failure.first.location,
        "time": failure.first.clock,
        "votes": failure.votes,
        "voters": failure.voters or None,
        "needed": failure.needed or None,
        "others": dict(failure.refusals),
        "why": failure.why,
        "seen by voters only": failure.is_inferred,
    }


def _unexplained_as_dicts(report: Explanation) -> list[dict[str, Any]]:
    """Return the breaches of the protocol or, if there are none, the events that no step explains."""
    if report.breaches:
        return [
            {"lines": _lines_as_dicts(breach.lines[-1:]), "waits": False, "reason": breach.text, "possible": []}
            for breach in report.breaches
        ]

    return [
        {
            "lines": _lines_as_dicts(stuck.event.lines),
            "waits": stuck.obstacle.awaits_message,
            "reason": stuck.obstacle.reason,
            "possible": stuck.possible,
        }
        for stuck in report.stuck
    ]
