"""Formats a result for the terminal: the verdicts and the first counterexample, or all details.

``show_run`` joins four parts: the title, a line for each verdict, the traces, and a footer with the scope and the
notes. Nothing is said twice: a reason that several verdicts share, or a run that refutes several properties, appears
once. ``_format_trace`` chooses how a trace is shown: programs get a timeline, a property that explains its violation in
words gets a sequence diagram, and the others a list of steps with their values. ``reports/`` draws all three.
"""

from __future__ import annotations

from collections.abc import Collection, Hashable, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.base.numerals import format_count, plural
from conclave.command.terminal import colorize, fits_terminal, reworded, terminal_width, wrap_text
from conclave.language.diagnostics.warnings import EMPTY_MODEL, ModelWarning
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.budget import has_unstated_budget
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.election_properties import unclaimed_among
from conclave.semantics.results.engine_names import EVERY_N
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.model_properties import state_properties, temporal_properties
from conclave.semantics.results.verdict import Cost, Outcome, Run, Statistics, Verdict
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import format_length, printable

if TYPE_CHECKING:
    from conclave.semantics.traces.timeline import Timeline

PARAGRAPH = "\n\n"

_MIN_SECONDS_FOR_SPEED = 0.05
"""The speed of a shorter search is not shown."""


def show_run(result: Run, everything: bool = False, diagram: bool = False, printed: Collection[str] = ()) -> None:
    """Print a result. If it is taller than the terminal, the verdicts come last so that they stay visible.

    everything: print all counterexamples and statistics.
    diagram: draw a sequence diagram even if the steps are listed.
    printed: the properties whose counterexamples were already printed during the search.
    """
    violated, shown = counterexamples(result, everything, printed)
    witnesses = [verdict for verdict in result.verdicts if verdict.has_witness]
    if everything:
        reached = witnesses
    elif shown or printed:  # by default, one trace is shown in all
        reached = []
    else:
        reached = witnesses[:1]

    verdicts = verdicts_text(result)
    traces = violations_text([*shown, *reached], everything, diagram)
    traces = PARAGRAPH.join(filter(None, [traces, *map(_failed_proof_text, result.verdicts)]))
    if everything:
        traces = PARAGRAPH.join(filter(None, [traces, _outage_text(result, diagram)]))
    traces = PARAGRAPH.join(filter(None, [traces, _failover_text(result, everything)]))
    footer = [_hidden_traces_hint(violated, shown)]
    if witnesses != reached:
        footer.append("add --all to see the run to each state that is reached\n")
    footer.append(_search_summary(result, everything))
    footer += [wrap_text(note, "note: ") for note in _notes(result)]
    footer_text = "\n".join(filter(None, footer))

    parts = [result.title, verdicts, traces, footer_text]
    if not fits_terminal(PARAGRAPH.join(parts)):
        parts = [result.title, traces, verdicts, footer_text]
    print(PARAGRAPH.join(filter(None, parts)))

    if result.costs:
        _show_costs(result.costs)
    if result.chances is not None:
        from conclave.command.show_chances import show_chances

        print()
        show_chances(result.chances)


def _failed_proof_text(verdict: Verdict) -> str:
    if verdict.failed_proof is None:
        return ""
    from conclave.command.reports.failed_proof import failed_proof_text

    heading = colorize(f"{verdict.property}: no proof found", verdict.outcome)
    return f"{heading}\n{failed_proof_text(verdict.failed_proof, terminal_width() or 120)}"


def _outage_text(result: Run, diagram: bool) -> str:
    """Format the run with the longest time without a leader, unless a verdict has it."""
    trace = result.outage.trace() if result.outage else None
    if trace is None or any(verdict.trace is trace for verdict in result.verdicts):
        return ""
    timeline = Narrator.of(trace.model).timeline(trace, True)
    assert timeline is not None
    return f"the longest time without a leader: {result.outage}{PARAGRAPH}{_format_timeline(timeline, True, diagram)}"


def _failover_text(result: Run, everything: bool) -> str:
    """Format the run with the longest time without a leader. If that has no limit, the run is shown unasked."""
    failover = result.failover
    if failover is None or failover.trace is None or not (everything or failover.time is None):
        return ""
    run = _format_trace(result.verdict("recovery"), failover.trace, everything=False, diagram=True)
    return f"the longest time without a leader: {failover}{PARAGRAPH}{run}"


def _hidden_traces_hint(violated: Sequence[Verdict], shown: Sequence[Verdict]) -> str:
    hidden = len(violated) - len(shown)
    if not hidden:
        return ""

    # Unknown verdicts are sorted last. Their traces are not violations.
    noun = "run" if violated[-1].outcome is Outcome.UNKNOWN else "violation"
    pronoun = "it" if hidden == 1 else "them"
    return f"{plural(hidden, f'more {noun}')}: add --all to see {pronoun}\n"


def _notes(result: Run) -> list[str]:
    """Return the notes to print, without one that repeats the scope."""
    scope = result.verdicts[0].scope if result.verdicts else ""
    names = [verdict.property for verdict in result.verdicts]
    repeated = {
        f"{', '.join(names)}: {detail}" for v in result.verdicts for detail in v.extent.details if detail in scope
    }
    notes = [reworded(note) for note in result.remarks if note not in repeated]
    if unclaimed := unclaimed_among(type(result.model), names):
        notes.insert(0, f"not claimed by the model: {', '.join(unclaimed)}; the algorithm does not promise this")
    return notes


def counterexamples(result: Run, everything: bool, printed: Collection[str]) -> tuple[list[Verdict], list[Verdict]]:
    """Return the verdicts whose counterexample has not been printed yet, and the subset to print now."""
    unprinted = [verdict for verdict in result.verdicts if verdict.property not in printed]
    violated = [verdict for verdict in unprinted if verdict.trace is not None and not verdict.has_witness]
    # Violations come first, then model errors, then unknown verdicts.
    violated.sort(key=lambda verdict: (verdict.outcome is Outcome.UNKNOWN, verdict.outcome is Outcome.MODEL_ERROR))

    if everything:
        return violated, violated
    if printed:
        return violated, []
    return violated, violated[:1]


def verdicts_text(result: Run) -> str:
    """Format one line per verdict. Warnings, and reasons shared by several verdicts, appear once."""
    width = max(map(len, [*(verdict.property for verdict in result.verdicts), *result.unchecked]), default=0)
    unknown: dict[str, list[str]] = {}
    for verdict in result.verdicts:
        if verdict.outcome is Outcome.UNKNOWN:
            unknown.setdefault(verdict.reason, []).append(verdict.property)
    shared = {reason: names for reason, names in unknown.items() if len(names) > 1}

    # That the model is empty comes first, since it makes the verdicts meaningless.
    lines = [warning_text(w) for w in result.warnings if w.kind == EMPTY_MODEL]
    for verdict in result.verdicts:
        if verdict.reason in shared:
            status = colorize("unknown", Outcome.UNKNOWN)
        else:
            status = _status_text(verdict, result.verdicts[0])
        if verdict.failover is not None and verdict.is_proof:
            status += f"; longest time without a leader: {verdict.failover}"
        if type(result.model).__module__.startswith("conclave.models."):  # the user cannot edit a shipped model
            status = status.replace(" (see is_rightful)", "")
        lines.append(wrap_text(status, f"  {mark(verdict.outcome)} {verdict.property:<{width}}  ", width + 6))
    for name in result.unchecked:
        status = f"{colorize('not checked', Outcome.UNKNOWN)}: {result.left_out[name]}"
        lines.append(wrap_text(status, f"  {mark(Outcome.UNKNOWN)} {name:<{width}}  ", width + 6))
    lines += [warning_text(w) for w in result.warnings if w.kind != EMPTY_MODEL]

    for reason, names in shared.items():
        subjects = f" ({', '.join(names)})" if len(shared) > 1 else ""
        lines.append(wrap_text(reason, f"\nunknown{subjects}: "))
    return "\n".join(lines)


def warning_text(warning: ModelWarning, indent: int = 2) -> str:
    place = f"{warning.position}: " if warning.position else ""
    start = f"{' ' * indent}{colorize('warning', Outcome.UNKNOWN)}: "
    lines = [wrap_text(printable(place + warning.problem), start, indent + 4)]
    if warning.remedy:
        lines.append(wrap_text(printable(warning.remedy), " " * (indent + 4), indent + 4))
    return "\n".join(lines)


def violations_text(verdicts: Sequence[Verdict], everything: bool = False, diagram: bool = False) -> str:
    """Format the counterexamples of ``verdicts``. A trace that refutes several properties appears once."""
    first_use: dict[Hashable, str] = {}
    blocks = []
    for verdict in verdicts:
        if verdict.trace is not None:
            trace = verdict.trace
            # A lasso with an empty loop has the same steps as the finite trace.
            loop_start = trace.loop_start if trace.loop_start != len(trace) else None
            same = first_use.setdefault((trace.initial, *trace.names, loop_start), verdict.property)
            heading = _heading(verdict, everything)
            if same != verdict.property:
                blocks.append(f"{heading}\n  (the same run as for {same})")
            else:
                blocks.append(f"{heading}\n\n{_format_trace(verdict, trace, everything, diagram)}")
    return PARAGRAPH.join(blocks)


def _heading(verdict: Verdict, everything: bool) -> str:
    if verdict.property == NO_MODEL_ERROR.name:  # the trace ends with the reason
        title = colorize("model error (for remedies: conclave help model error)", verdict.outcome)
        return "\n".join([title, *_false_part_lines(verdict, everything)])

    lines = [colorize(f"{verdict.property}: {verdict.outcome.value}", verdict.outcome)]
    if verdict.doc:
        first_paragraph = verdict.doc.split(PARAGRAPH)[0]
        lines.append(wrap_text(printable(" ".join(first_paragraph.split())), "  "))
    if verdict.reason:
        lines.append(wrap_text(verdict.reason, "  "))
    lines += _false_part_lines(verdict, everything)
    if verdict.why:
        lines.append(wrap_text(verdict.why, "  Why: ", piped_width=120))
    return "\n".join(lines)


def _false_part_lines(verdict: Verdict, everything: bool) -> list[str]:
    from conclave.command.reports.false_parts import false_part_lines

    lines = []
    for line in false_part_lines(verdict.false_parts, everything):
        indent = 2 + len(line) - len(line.lstrip())
        lines.append(wrap_text(line.lstrip(), " " * indent, indent + 4))
    return lines


def _format_trace(verdict: Verdict, trace: Trace, everything: bool, diagram: bool) -> str:
    """Format a counterexample as a sequence diagram, a list of steps, or both."""
    if timeline := Narrator.of(trace.model).timeline(trace, everything):
        return _format_timeline(timeline, everything, diagram)

    has_text = _explains_itself(verdict.property, trace.model)
    views = []
    folded = frozenset[int]()
    holds_objects = Traits.of(trace.model).holds_objects
    if holds_objects and not everything and not trace.choice.shown:
        from conclave.command.reports.flow import message_flow, routine_steps

        folded = routine_steps(message_flow(trace))

    if everything or not has_text or holds_objects or trace.choice:  # only the list shows variables
        from conclave.command.reports.text import trace_text

        views.append(trace_text(trace, terminal_width(), folded))

    if has_text or diagram or everything or folded:
        from conclave.command.reports.sequence.text import diagram_text

        if views:  # the list has the remark already
            trace = replace(trace, remark="")
        views.append(diagram_text(trace, terminal_width() or 100, folded))

    if folded:
        views.append(f"{plural(len(folded), 'routine step')} folded (⋮): add --all to see every step")
    return PARAGRAPH.join(views)


def _format_timeline(timeline: Timeline, everything: bool, diagram: bool) -> str:
    from conclave.command.reports.timeline.diagram import timeline_diagram
    from conclave.command.reports.timeline.text import timeline_text

    width = terminal_width() or 120
    views = [timeline_text(timeline, width, has_steps=everything)]
    if diagram:
        views.append(timeline_diagram(timeline, width))
    if any(entry.is_folded for entry in timeline.entries):
        views[0] += "\n(--all shows the folded lines, and all variables)"
    return PARAGRAPH.join(views)


def _explains_itself(name: str, model: Model) -> bool:
    """Return whether the property describes its violation in text, so that a diagram without values suffices."""
    return any(p.name == name and p.told_by is not None for p in state_properties(model)) or any(
        p.name == name and bool(p.hints.told_by or p.hints.otherwise) for p in temporal_properties(model, [name])
    )


def mark(outcome: Outcome) -> str:
    return colorize(outcome.sign, outcome)


def _scope_lines(result: Run) -> list[str]:
    """Return a line for each scope. Verdicts of different engines differ in it, and then each names its properties."""
    unrefuted = [verdict for verdict in result.verdicts if verdict.trace is None]  # a trace needs no scope
    names: dict[str, list[str]] = {}
    for verdict in unrefuted or result.verdicts[:1]:
        names.setdefault(verdict.scope, []).append(verdict.property)

    if len(names) == 1:
        return [wrap_text(scope) for scope in names]
    return [wrap_text(f"{', '.join(properties)}: {scope}") for scope, properties in names.items()]


def _search_summary(result: Run, everything: bool) -> str:
    stats = result.figures
    lines = _scope_lines(result)

    starts = ""
    if stats is not None and stats.initial > 1:
        starts = f"{plural(stats.initial, 'initial state')}, "
    if has_unstated_budget(result.model):  # the verdicts may be those of larger searches
        starts = f"with 1 early timeout: {starts}"

    if stats is not None and everything:
        lines += [wrap_text(starts + format_statistics(stats)), *filter(None, [_rule_table(result)])]
    elif stats is not None and not stats.complete and result.verdicts[0].outcome is Outcome.HOLDS:
        lines.append(f"{stats.total:.1f} s")  # the scope is that of a proof, not of the explorer that it stopped
    elif stats is not None:
        transitions = plural(stats.transitions, "transition")
        ends = plural(stats.terminal, "terminal state")
        lines.append(f"{starts}{transitions}, depth {stats.depth}, {ends}, {stats.total:.1f} s")
    return "\n".join(lines)


def format_statistics(stats: Statistics) -> str:
    speed = ""
    if stats.seconds > _MIN_SECONDS_FOR_SPEED:
        speed = f", {stats.transitions / stats.seconds / 1e6:.1f} million transitions/s"

    reduced = ""
    if stats.representatives is not None:
        reduced = f"; {plural(stats.representatives, 'representative')}"

    return (
        f"{plural(stats.states, 'state')} ({plural(stats.bits, 'bit')} each{reduced}), "
        f"{plural(stats.transitions, 'transition')}, depth {stats.depth}, {format_count(stats.terminal)} terminal; "
        f"{stats.total:.2f} s in all, search {stats.seconds:.2f} s{speed}, {max(stats.memory >> 20, 1)} MB"
    )


def _status_text(verdict: Verdict, first: Verdict) -> str:
    """Describe a verdict. The scope of ``first`` is printed below, so its restrictions need no repeating."""
    text = colorize(verdict.outcome.value, verdict.outcome)
    if verdict.engine == EVERY_N and verdict.trace is not None:
        text += f" for n={verdict.trace.model.parameters['n']}"

    if verdict.outcome is Outcome.VIOLATED and verdict.trace is not None and not len(verdict.trace):
        text += _empty_trace_text(verdict)
    elif verdict.outcome is Outcome.VIOLATED and verdict.trace is not None:
        text += f" in {format_length(verdict.trace)}"
    elif verdict.has_witness and verdict.trace is not None:
        where = format_length(verdict.trace) if len(verdict.trace) else "an initial state"
        text += f": reached in {where}"
    elif verdict.limit_qualifier and (verdict.limits != first.limits or _is_always_qualified(verdict)):
        text += verdict.limit_qualifier
    elif verdict.reason:
        text += f": {reworded(verdict.reason)}"

    if verdict.vacuous:
        text += f", but vacuously: {verdict.vacuous}"
    return text


def _is_always_qualified(verdict: Verdict) -> bool:
    return bool(verdict.horizon) or verdict.is_almost_sure or _is_timed(verdict)


def _is_timed(verdict: Verdict) -> bool:
    return any(limit.kind is LimitKind.TIMING for limit in verdict.limits)


def _empty_trace_text(verdict: Verdict) -> str:
    """Describe a violation with an empty trace: a bad initial state, or a goal that is unreachable from it."""
    assert verdict.trace is not None
    if any(prop.name == verdict.property for prop in state_properties(verdict.trace.model)):
        return " in an initial state"
    return f": {verdict.reason[:1].lower()}{verdict.reason[1:].partition(': ')[0].removesuffix('.')}"


def _rule_table(result: Run) -> str:
    if not result.rules:
        return ""
    width = max(len(rule.name) for rule in result.rules)
    lines = [f"\n  {'rule':<{width}}  {'enabled in states':>18}  {'taken':>14}  {'new states':>14}"]
    for rule in result.rules:
        enabled, taken, fresh = map(format_count, (rule.enabled, rule.taken, rule.fresh))
        lines.append(f"  {rule.name:<{width}}  {enabled:>18}  {taken:>14}  {fresh:>14}")
    return "\n".join(lines)


def _show_costs(costs: tuple[Cost, ...]) -> None:
    """Print the bounds on messages and steps, then each distinct run that attains a bound."""
    from conclave.command.reports.text import attained_bounds, describe_cost, describe_maximum, trace_text

    for until in dict.fromkeys(cost.until for cost in costs):
        print(f"\nuntil {until}, over all runs:")
        for cost in costs:
            if cost.until == until:
                print(f"  {cost.what.removeprefix('all '):<8}  {describe_cost(cost)}")

    first_use: dict[Hashable, str] = {}
    for label, bound in attained_bounds(costs):
        trace = bound.trace
        assert trace is not None
        same = first_use.setdefault((trace.initial, *trace.names, trace.loop_start), label)
        if same == label:
            shown = f"\n{trace_text(trace, terminal_width())}"
        else:
            shown = f" (the same run as for {same})"
        print(f"\n{label}: {describe_maximum(bound)}{shown}")
