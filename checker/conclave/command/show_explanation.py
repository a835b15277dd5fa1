"""What became of logs, for people and for machines: who led when, and whether a run of the model explains it."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

from conclave.command.show import mark
from conclave.command.terminal import filled, terminal_width
from conclave.language.parameter_words import shown_parameters
from conclave.runs.verdict import Outcome, Run, Verdict
from conclave.runs.words import listed, node_name, printable
from conclave.systems.logs.elections import Failure
from conclave.systems.logs.event import Event, Line, Logs
from conclave.systems.logs.explain import Explanation
from conclave.systems.logs.leaders import Lead
from conclave.systems.logs.rules import Breach
from conclave.systems.logs.told_steps import Stuck

PROPERTY = "explained"
LONGEST = 200
"""Characters of a line that are shown."""

MOST_LEADS = 30
"""Rows of a table; of more, the first and the last are shown."""

MOST_BREACHES = 3
"""Broken rules that are shown: later ones are often consequences."""

ENVIRONMENT = ("losses", "order", "room", "check_quorum", "lease", "final_wait", "detailed", "logs", "zxids", "rounds")
"""Parameters that logs always have alike: no news in a title."""


def run_of(found: Explanation, name: str) -> Run:
    """The explanation as a run with one verdict, which all reports can tell."""
    is_open = found.doubts or not (found.is_complete or found.breaches)
    outcome = Outcome.UNKNOWN if is_open else Outcome.HOLDS if found.is_explained else Outcome.VIOLATED
    if found.is_explained and not found.doubts:
        outcome = Outcome.HOLDS
    scope = f"{found.steps} steps, {found.unseen} of which left no line"
    reason = "; ".join(found.doubts)
    if found.breaches:
        reason = f"{_at(found.breaches[0].lines[-1])}: {found.breaches[0].rule}: {found.breaches[0].words}"
    elif not reason and found.stuck:
        reason = f"{_place(found.stuck[0].event)}: {found.stuck[0].obstacle.reason}"
    doc = "The logs are a run of the model."
    verdict = Verdict(PROPERTY, outcome, scope, "logs", doc, trace=found.trace, reason=reason)
    parameters = {key: value for key, value in shown_parameters(found.trace.model).items() if value != "unlimited"}
    if found.logs.complete:
        parameters = {key: value for key, value in parameters.items() if key not in ENVIRONMENT}
    return Run(found.trace.model, name, parameters, (verdict,))


def show_explanation(found: Explanation, run: Run, diagram: bool) -> None:
    """Print it on standard output: first what happened, then the verdict."""
    print(f"{run.title}\n")
    if found.leads:
        _table(_lead_rows(found.leads, found.logs.term))
    elif found.logs.evidence is not None:
        print("  no line tells of a leader\n")
    if found.failures and found.logs.evidence is not None:
        _show_failures(found.failures, found.logs.evidence.term)
    verdict = run.verdicts[0]
    if found.breaches:
        rules = listed(dict.fromkeys(one.rule for one in found.breaches))
        print(f"  {mark(verdict.outcome)} the logs break the protocol: {rules}")
    elif found.doubts:
        print(f"  {mark(verdict.outcome)} the logs do not say enough to tell whether they are a run of the model:")
        for doubt in found.doubts:
            print(filled(doubt, "    - ", 6))
        if found.is_explained and found.steps and not found.logs.is_size_unknown:
            print(f"    What they say is a run of the model: {verdict.scope}")
    elif found.is_explained:
        print(f"  {mark(verdict.outcome)} the logs are a run of the model: {verdict.scope}")
        if found.missing:
            print(f"    (if lines are missing: {', '.join(found.missing)})")
    else:
        print(f"  {mark(verdict.outcome)} no run of the model does what the logs say")
        print(f"    (the longest that was found: {verdict.scope})")
    if found.logs.total:
        print(f"    {_lines(found)}")
    if found.logs.joined and not found.breaches:
        print(filled(_joined(found.logs), "    ", 4))
    for note in _notes(found.logs):
        print(filled(note, "    ", 6))
    if found.breaches:
        _show_breaches(found.breaches)
    elif not found.logs.is_size_unknown:  # a model with too few nodes would give misleading reasons
        _show_stuck(found)
    if diagram:
        from conclave.reports.sequence.text import diagram_text

        names = (f"{node_name(found.trace.model, node)} is {name}" for name, node in found.names.nodes.items())
        print(f"\n{', '.join(names)}\n\n{diagram_text(found.trace, terminal_width() or 100)}")


def _lines(found: Explanation) -> str:
    logs = found.logs
    verb = "is" if logs.about == 1 else "are"
    return f"{logs.about} of {logs.total} lines {verb} about elections"


def _notes(logs: Logs) -> list[str]:
    down = f"there is no log of {listed(logs.down)}, and no message from there has arrived: taken to be down"
    return [*logs.notes, down] if logs.down else list(logs.notes)


def _joined(logs: Logs) -> str:
    """From where on logs are explained that begin in the middle."""
    latest = max(logs.joined.values(), key=lambda line: line.time)
    place = f"{latest.file}:{latest.number}"
    since = f"{latest.clock[:12]} ({place})" if latest.clock else place
    whose = "its log" if len(logs.joined) == 1 else "their logs"
    return f"{listed(logs.joined)} already ran when {whose} began: explained from {since} on"


def _lead_rows(leads: Sequence[Lead], term: str) -> list[tuple[str, ...]]:
    """Who led when."""
    rows: list[tuple[str, ...]] = [("leader", term, "from", "for", "nobody led for", "why the election began")]
    for one in leads:
        until = "" if not one.line.time else "to the end" if one.seconds is None else _duration(one.seconds)
        gap = "" if one.gap is None or not one.line.time else _duration(one.gap)
        since = f"before {_when(one.line)}" if one.is_implied else _when(one.line)
        if one.end is not None:
            until = f"until {_when(one.end)}"
        elif one.is_implied:
            until = ""
        rows.append((str(one.leader), str(one.term or ""), since, until, gap, one.why))
    return rows


def _show_failures(failures: Sequence[Failure], term: str) -> None:
    """Who stood in vain, and why."""
    rows: list[tuple[str, ...]] = [("not elected", "stood", term, "from", "last", "votes", "why")]
    for one in failures:
        times = {0: "never", 1: "once"}.get(one.times, f"{one.times} times")
        terms = " to ".join(map(str, dict.fromkeys(one.terms)))
        of = f", needs {one.needed}" if one.needed > one.voters // 2 + 1 or (one.needed and one.voters < 2) else ""
        votes = "" if one.votes is None else f"{one.votes}{f' of {one.voters}' if one.voters > 1 else ''}{of}"
        last = "" if one.last is one.first else _when(one.last)
        rows.append((one.candidate, times, terms, _when(one.first), last, votes, printable(one.why)))
    _table(rows)


def _when(line: Line) -> str:
    return line.clock[:12] or _at(line)


def _table(rows: Sequence[tuple[str, ...]]) -> None:
    """Print a heading and rows, without the columns that are empty."""
    if len(rows) > MOST_LEADS + 1:
        half = MOST_LEADS // 2
        more = (f"… {len(rows) - 1 - 2 * half} more", *[""] * (len(rows[0]) - 1))
        rows = [*rows[: half + 1], more, *rows[-half:]]
    kept = [k for k in range(len(rows[0])) if any(row[k] for row in rows[1:])]
    widths = {k: max(len(row[k]) for row in rows) for k in kept}
    for row in rows:
        print("  " + "  ".join(row[k].ljust(widths[k]) for k in kept).rstrip())
    print()


def _duration(seconds: float) -> str:
    if seconds < 120:
        return f"{seconds:.1f} s"
    minutes = int(seconds // 60)
    return f"{minutes} min" if minutes < 120 else f"{minutes // 60} h {minutes % 60} min"


def _show_stuck(found: Explanation) -> None:
    against = [one for one in found.stuck if not one.obstacle.waits]
    for one in against:
        _show(one)
    waiting = [one for one in found.stuck if one.obstacle.waits]
    if waiting and against:
        print("\nwaiting for a message that nobody sent, which may be a consequence:")
        for one in waiting:
            print(f"  {_place(one.event)}")
    for one in [] if against else waiting:
        _show(one)


def _show(stuck: Stuck) -> None:
    print(f"\n{_place(stuck.event)}")
    for line in stuck.event.lines:
        print(f"    {_quoted(line)}")
    print(f"  {printable(stuck.obstacle.reason)}")
    if stuck.possible:
        print(f"  possible there: {printable(', '.join(stuck.possible))}")


def _show_breaches(breaches: Sequence[Breach]) -> None:
    for one in breaches[:MOST_BREACHES]:
        print(f"\n{_at(one.lines[-1])}: {printable(one.words)}")
        for line in dict.fromkeys(one.lines):
            print(f"    {_at(line)}: {_quoted(line)}")
    if len(breaches) > MOST_BREACHES:
        print(f"\nand {len(breaches) - MOST_BREACHES} more; --json lists all")


def _quoted(line: Line) -> str:
    """The message of a line, with the fields that a structured log keeps apart."""
    fields = line.fields.get("attr") or {
        key: value for key, value in line.fields.items() if "@module" in line.fields and key[0] != "@"
    }
    text = printable(f"{line.message or line.text} {json.dumps(fields) if fields else ''}".strip())
    return text if len(text) <= LONGEST else f"{text[: LONGEST // 2]} … {text[-LONGEST // 2 :]}"


def _place(event: Event) -> str:
    return _at(event.lines[0])


def _at(line: Line) -> str:
    return f"{line.file}:{line.number}"


def _lines_as_dicts(lines: Sequence[Line]) -> list[dict[str, Any]]:
    return [{"file": line.file, "line": line.number, "text": line.text} for line in lines]


def explanation_as_dict(found: Explanation, run: Run) -> dict[str, Any]:
    """The same as plain dictionaries."""
    return {
        "model": run.name,
        "parameters": run.parameters,
        "explained": found.is_explained and not found.doubts,
        "complete": found.is_complete,
        "doubts": list(found.doubts),
        "begins": {str(node): f"{line.file}:{line.number}" for node, line in found.logs.joined.items()},
        "lines": {"about elections": found.logs.about, "all": found.logs.total},
        "leaders": [
            {
                "leader": str(one.leader),
                "term": one.term,
                "line": f"{one.line.file}:{one.line.number}",
                "time": one.line.clock,
                "seconds": one.seconds,
                "nobody before": one.gap,
                "why": one.why,
            }
            for one in found.leads
        ],
        "failed elections": [
            {
                "candidate": one.candidate,
                "times": one.times,
                "terms": list(one.terms),
                "line": _at(one.first),
                "time": one.first.clock,
                "votes": one.votes,
                "voters": one.voters or None,
                "needed": one.needed or None,
                "others": dict(one.refusals),
                "why": one.why,
            }
            for one in found.failures
        ],
        "broken rules": [
            {"rule": one.rule, "reason": one.words, "lines": _lines_as_dicts(one.lines)} for one in found.breaches
        ],
        "notes": _notes(found.logs),
        "missing": list(found.missing),
        "nodes": {str(name): str(node) for name, node in found.names.nodes.items()},
        "steps": [
            {"step": name, "lines": [] if event is None else [f"{line.file}:{line.number}" for line in event.lines]}
            for name, event in zip(found.trace.names, found.told, strict=True)
        ],
        "unexplained": [
            {"lines": _lines_as_dicts(one.lines[-1:]), "waits": False, "reason": one.words, "possible": []}
            for one in found.breaches
        ]
        or [
            {
                "lines": _lines_as_dicts(one.event.lines),
                "waits": one.obstacle.waits,
                "reason": one.obstacle.reason,
                "possible": one.possible,
            }
            for one in found.stuck
        ],
    }
