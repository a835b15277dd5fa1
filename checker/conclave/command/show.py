"""A run printed for people: a screen with the verdicts and the first counterexample, or everything that is known."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import Any

from conclave.base.numerals import grouped, plural
from conclave.command.terminal import filled, fits_terminal, paint, terminal_width
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.tables import has_tables
from conclave.language.warnings import EMPTY_MODEL, ModelWarning
from conclave.runs.choose import state_properties, temporal_properties
from conclave.runs.trace import Trace
from conclave.runs.verdict import Cost, Figures, Outcome, Run, Verdict
from conclave.runs.words import printable

PARAGRAPH = "\n\n"


def show_run(run: Run, everything: bool = False, diagram: bool = False, told: Collection[str] = ()) -> None:
    """Print a run on standard output: a screen, or ``everything``.

    diagram: draw counterexamples also where their steps are listed. told: properties whose counterexamples were printed
    during the search, and are not repeated. If the screen is taller than the terminal, it ends with the verdicts, so
    that they stay in sight.
    """
    violated, shown = counterexamples(run, everything, told)
    witnesses = [verdict for verdict in run.verdicts if verdict.has_witness]
    reached = witnesses if everything else witnesses[: 0 if shown or told else 1]
    parts = [verdicts_text(run), violations_text([*shown, *reached], everything, diagram)]
    more = len(violated) - len(shown)
    what = "run" if violated and violated[-1].outcome is Outcome.UNKNOWN else "violation"
    end = [
        f"{plural(more, f'more {what}')}: add --all to see {'it' if more == 1 else 'them'}\n" if more else "",
        "add --all to see the run to each state that is reached\n" if witnesses != reached else "",
        _sizes(run, everything),
        *(filled(note, "note: ") for note in run.remarks),
    ]
    parts.append("\n".join(filter(None, end)))
    if not fits_terminal(PARAGRAPH.join([run.title, *parts])):
        parts[:2] = parts[1::-1]
    print(PARAGRAPH.join(filter(None, [run.title, *parts])))
    if run.costs:
        _show_costs(run.costs)
    if run.chances is not None:
        from conclave.command.show_chances import show_chances

        print()
        show_chances(run.chances)


def counterexamples(run: Run, everything: bool, told: Collection[str]) -> tuple[list[Verdict], list[Verdict]]:
    """The verdicts with a counterexample that has not been told, and those of them that are shown."""
    violated = [
        verdict
        for verdict in run.verdicts
        if verdict.trace is not None and not verdict.has_witness and verdict.property not in told
    ]
    # What the author asked about comes first, and what is certain before what is not.
    violated.sort(key=lambda verdict: (verdict.outcome is Outcome.UNKNOWN, verdict.outcome is Outcome.MODEL_ERROR))
    return violated, violated if everything else violated[: 0 if told else 1]


def verdicts_text(run: Run) -> str:
    """A line for each verdict; a reason that several share stands below them, once, as do the warnings."""
    width = max((len(verdict.property) for verdict in run.verdicts), default=0)
    unknown: dict[str, list[str]] = {}
    for verdict in run.verdicts:
        if verdict.outcome is Outcome.UNKNOWN:
            unknown.setdefault(verdict.reason, []).append(verdict.property)
    shared = {reason: names for reason, names in unknown.items() if len(names) > 1}
    lines = [warning_text(one) for one in run.warnings if one.kind == EMPTY_MODEL]
    for verdict in run.verdicts:
        words = paint("unknown", Outcome.UNKNOWN) if verdict.reason in shared else _words(verdict)
        lines.append(filled(words, f"  {mark(verdict.outcome)} {verdict.property:<{width}}  ", width + 6))
    lines += [warning_text(one) for one in run.warnings if one.kind != EMPTY_MODEL]
    for reason, names in shared.items():
        about = f" ({', '.join(names)})" if len(shared) > 1 else ""
        lines.append(filled(reason, f"\nunknown{about}: "))
    return "\n".join(lines)


def warning_text(warning: ModelWarning, indent: int = 2) -> str:
    """A warning: its place and problem, and below them the remedy."""
    place = f"{warning.position}: " if warning.position else ""
    start = f"{' ' * indent}{paint('warning', Outcome.UNKNOWN)}: "
    lines = [filled(printable(place + warning.problem), start, indent + 4)]
    lines += [filled(printable(warning.remedy), " " * (indent + 4), indent + 4)] if warning.remedy else []
    return "\n".join(lines)


def violations_text(verdicts: Sequence[Verdict], everything: bool = False, diagram: bool = False) -> str:
    """The counterexamples of verdicts that have any; one that refutes several properties is told once."""
    told: dict[Any, str] = {}
    found = []
    for verdict in verdicts:
        if verdict.trace is not None:
            trace = verdict.trace
            goes_on = trace.loop_start if trace.loop_start != len(trace) else None
            same = told.setdefault((trace.initial, *trace.names, goes_on), verdict.property)
            run = f"  (the same run as for {same})" if same != verdict.property else ""
            found.append(
                _heading(verdict) + (f"\n{run}" if run else f"\n\n{_run(verdict, trace, everything, diagram)}")
            )
    return PARAGRAPH.join(found)


def _heading(verdict: Verdict) -> str:
    """What is violated, how, and why."""
    if verdict.property == NO_MODEL_ERROR.name:  # the run ends with the reason
        return paint("model error (for remedies: conclave help model error)", verdict.outcome)
    lines = [paint(f"{verdict.property}: {verdict.outcome.value}", verdict.outcome)]
    lines += [filled(printable(" ".join(verdict.doc.split(PARAGRAPH)[0].split())), "  ")] if verdict.doc else []
    lines += [filled(verdict.reason, "  ")] if verdict.reason else []
    lines += [filled(verdict.why, "  Why: ")] if verdict.why else []
    return "\n".join(lines)


def _run(verdict: Verdict, trace: Trace, everything: bool, diagram: bool) -> str:
    """The counterexample as a diagram, step by step, or both."""
    has_words = _has_words(verdict.property, trace.model)
    runs = []
    if everything or not has_words or has_tables(trace.model):  # what actors hold and print is in the list alone
        from conclave.reports.text import trace_text

        runs.append(trace_text(trace, terminal_width()))
    if has_words or diagram or everything:
        from conclave.reports.sequence.text import diagram_text

        runs.append(diagram_text(replace(trace, remark="") if runs else trace, terminal_width() or 100))
    return PARAGRAPH.join(runs)


def _has_words(name: str, model: Model) -> bool:
    """Whether the property says in words what is wrong, so that a diagram without values is enough."""
    return any(one.name == name and one.told_by is not None for one in state_properties(model)) or any(
        one.name == name and bool(one.telling.told_by or one.telling.otherwise) for one in temporal_properties(model)
    )


def mark(outcome: Outcome) -> str:
    """The sign of an outcome, in its color on a terminal."""
    return paint(outcome.sign, outcome)


def _sizes(run: Run, everything: bool) -> str:
    """How far the verdicts go, and in a line how much was explored."""
    lines = [filled(run.verdicts[0].scope)] if run.verdicts else []
    figures = run.figures
    starts = f"{grouped(figures.initial)} initial states, " if figures is not None and figures.initial > 1 else ""
    if figures is not None and everything:
        lines += [filled(starts + figures_in_words(figures)), *filter(None, [_rules(run)])]
    elif figures is not None:
        ends = plural(figures.terminal, "terminal state")
        lines.append(
            f"{starts}{grouped(figures.transitions)} transitions, depth {figures.depth}, {ends}, {figures.total:.1f} s"
        )
    return "\n".join(lines)


def figures_in_words(figures: Figures) -> str:
    """Sizes and times in a line."""
    rate = figures.transitions / max(figures.seconds, 1e-9) / 1e6
    speed = f", {rate:.1f} million transitions/s" if figures.seconds > 0.05 else ""
    stand = f"; {grouped(figures.representatives)} representatives" if figures.representatives is not None else ""
    return (
        f"{grouped(figures.states)} states ({figures.bits} bits each{stand}), "
        f"{grouped(figures.transitions)} transitions, depth {figures.depth}, {grouped(figures.terminal)} terminal; "
        f"{figures.total:.2f} s in all, search {figures.seconds:.2f} s{speed}, {max(figures.memory >> 20, 1)} MB"
    )


def length_in_words(trace: Trace) -> str:
    """How long a run is: ``7 steps``, or ``2 steps and a loop of 5``."""
    start = len(trace) if trace.loop_start is None else trace.loop_start
    loop = len(trace) - start
    words = plural(start, "step")
    return f"{words} and a loop of {loop}" if loop and start else f"a loop of {loop}" if loop else words


def _words(verdict: Verdict) -> str:
    words = paint(verdict.outcome.value, verdict.outcome)
    if verdict.outcome is Outcome.VIOLATED and verdict.trace is not None and not len(verdict.trace):
        words += _without_steps(verdict)
    elif verdict.outcome is Outcome.VIOLATED and verdict.trace is not None:
        words += f" in {length_in_words(verdict.trace)}"
    elif verdict.has_witness and verdict.trace is not None:
        words += f": reached in {length_in_words(verdict.trace) if len(verdict.trace) else 'an initial state'}"
    elif verdict.outcome is Outcome.HOLDS and verdict.horizon:
        words += " up to the horizon"
    elif verdict.reason:
        words += f": {verdict.reason}"
    if verdict.vacuous:
        words += f", but vacuously: {verdict.vacuous}"
    return words


def _without_steps(verdict: Verdict) -> str:
    """How a property is violated if no step is needed to show it: by a state, or by what cannot follow from it."""
    assert verdict.trace is not None
    if any(one.name == verdict.property for one in state_properties(verdict.trace.model)):
        return " in an initial state"
    return f": {verdict.reason[:1].lower()}{verdict.reason[1:].partition(': ')[0].removesuffix('.')}"


def _rules(run: Run) -> str:
    """How often each rule was enabled and taken."""
    if not run.rules:
        return ""
    width = max(len(rule.name) for rule in run.rules)
    lines = [f"\n  {'rule':<{width}}  {'enabled in states':>18}  {'taken':>14}  {'new states':>14}"]
    for rule in run.rules:
        name = f"{rule.name:<{width}}"
        lines.append(f"  {name}  {grouped(rule.enabled):>18}  {grouped(rule.taken):>14}  {grouped(rule.fresh):>14}")
    return "\n".join(lines)


def _show_costs(costs: tuple[Cost, ...]) -> None:
    """Print how many messages and steps runs take, then each run that attains a bound, once."""
    from conclave.reports.quantity_words import cost_words, extremes, most_words
    from conclave.reports.text import trace_text

    for until in dict.fromkeys(cost.until for cost in costs):
        print(f"\nuntil {until}, over all runs:")
        for cost in costs:
            if cost.until == until:
                print(f"  {cost.what.removeprefix('all '):<8}  {cost_words(cost)}")
    told: dict[Any, str] = {}
    for words, bound in extremes(costs):
        trace = bound.trace
        assert trace is not None
        same = told.setdefault((trace.initial, *trace.names, trace.loop_start), words)
        run = f" (the same run as for {same})" if same != words else f"\n{trace_text(trace, terminal_width())}"
        print(f"\n{words}: {most_words(bound)}{run}")
