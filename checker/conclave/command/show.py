"""Prints a result in the terminal: the verdicts, one counterexample, and what the verdicts cover.

``show_run`` takes the first part from ``show_verdicts.py``, and the last from ``show_scope.py``. ``counterexamples``
chooses the run between them, and ``show_trace.py`` its form. The sentences of *Why* come before the run, and its rows
after it. Nothing is said twice: a run that refutes several properties appears once. For example:

    heartbeat.py n=3 crashes=1                          the title
      ✗ uniqueness   violated: nodes 0 and 1 both lead  ``verdicts_text``
    The link from node 0 to node 1 stalls in step 6.    ``counterexample_text``, with the run and its rows
    covered  every order of events, ...                 ``scope_text``
    next     conclave replay --why 'leader[1]'          ``next_step.py``, which ``run.py`` calls afterwards
"""

import sys
from collections.abc import Collection, Hashable, Sequence
from dataclasses import replace

from conclave.base.extras import extra
from conclave.base.numerals import format_count, plural
from conclave.base.text import beyond_headline
from conclave.command.show_counterexamples import several_text
from conclave.command.show_scope import join_lines, notes_text, scope_text
from conclave.command.show_trace import format_timeline, format_trace
from conclave.command.show_verdicts import finding_text, mark, shown_verdicts, summary_line, verdicts_text
from conclave.command.terminal import colorize, fits_terminal, terminal_width, wrap_text
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.budget import has_unstated_budget
from conclave.language.units import time_unit_of
from conclave.semantics.results.election_properties import MAIN_PROPERTIES, election_property_names
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.verdict import Outcome, Run, Statistics, Verdict
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.trace_text import doc_summary

PARAGRAPH = "\n\n"

_MIN_SECONDS_FOR_SPEED = 0.05
"""The speed of a shorter search is not shown."""


def show_run(
    result: Run,
    everything: bool = False,
    diagram: bool = False,
    printed: Collection[str] = (),
    asked: Collection[str] = (),
    verbose: bool = False,
    title: str = "",
    on_time: Sequence[str] = (),
) -> None:
    """Print a result. If it is taller than the terminal, a last line repeats the outcomes.

    everything: print all counterexamples with all steps, and all that ``verbose`` prints.
    diagram: draw a sequence diagram even if the steps are listed.
    printed: the properties whose counterexamples were already printed during the search.
    asked: the properties that the user has named.
    verbose: print all verdicts, deciding lines, sizes and statistics.
    title: the configuration as the user has typed it.
    on_time: see ``verdicts_text``.
    """
    verbose = verbose or everything
    listed = shown_verdicts(result, asked, verbose)
    violated, shown = counterexamples(result, everything, printed)
    if not (verbose or diagram or any(one.trace is not None and one.trace.choice for one in shown)):
        # The run of an unknown refutes nothing, so it is left to the next command.
        violated = [verdict for verdict in violated if verdict.outcome is not Outcome.UNKNOWN]
        shown = [verdict for verdict in shown if verdict.outcome is not Outcome.UNKNOWN]
    is_counted = bool(result.costs or result.textbook)
    if is_counted and not (verbose or diagram or asked):  # the question is about numbers, so the runs are left out
        violated = shown = []
    witnesses = [verdict for verdict in result.verdicts if verdict.has_witness]
    if everything:
        reached = witnesses
    elif shown or printed:  # by default, one trace is shown in all
        reached = []
    else:
        reached = witnesses[:1]

    # The reason for an unknown stands with the verdicts.
    drawn = [replace(verdict, reason="") if verdict.outcome is Outcome.UNKNOWN else verdict for verdict in shown]
    drawn = [verdict for verdict in drawn if verdict.counterexamples is None]
    runs = ""
    hints = []
    with extra("the drawing of the counterexample"):
        if not verbose and len(drawn) == 1 and drawn[0].outcome is Outcome.VIOLATED:
            runs = counterexample_text(drawn[0], diagram, _sentence_naming_property(result, drawn[0], violated))
        else:
            runs = violations_text([*drawn, *reached], everything, diagram, verbose)
            hints = [_hidden_traces_hint(violated, shown)]
    if witnesses != reached:
        hints.append("add --all to see the run to each state that is reached")
    parts = [
        title or result.title,
        verdicts_text(result, asked, verbose, on_time),
        *(several_text(v, lambda one: violations_text([one], everything, diagram, verbose)) for v in result.verdicts),
        runs,
        *map(_failed_proof_text, result.verdicts),
        _outage_text(result, diagram) if everything else "",
        _failover_text(result) if everything else "",
        _isolated_failover_text(result) if everything else "",
        join_lines(hints),
        join_lines([scope_text(result, listed, verbose), notes_text(result, verbose)]),
        _statistics_text(result) if verbose else "",
    ]
    text = PARAGRAPH.join(filter(None, parts))
    print(text)

    if is_counted:
        _show_counts(result, verbose, everything)
    if result.chances is not None:
        from conclave.command.show_chances import show_chances

        print()
        show_chances(result.chances)
    if not fits_terminal(text):
        print(f"\n{summary_line(result, listed)}")
    sys.stdout.flush()


def _failed_proof_text(verdict: Verdict) -> str:
    if verdict.failed_proof is None:
        return ""
    from conclave.command.reports.failed_proof import failed_proof_text

    heading = colorize(f"{verdict.property}: no proof found", verdict.outcome)
    return f"{heading}\n{failed_proof_text(verdict.failed_proof, terminal_width())}"


def _outage_text(result: Run, diagram: bool) -> str:
    """Format the run with the longest time without a leader, unless a verdict has it."""
    trace = result.outage.trace() if result.outage else None
    if trace is None or any(verdict.trace is trace for verdict in result.verdicts):
        return ""
    timeline = Narrator.of(trace.model).timeline(trace, True)
    assert timeline is not None and result.outage is not None
    run = format_timeline(timeline, True, diagram)
    return f"the longest time without a leader: {result.outage.text}{PARAGRAPH}{run}"


def _isolated_failover_text(result: Run) -> str:
    """Format the run with the longest time without a working leader."""
    figure = result.isolated_failover
    if figure is None or figure.failover is None or figure.failover.trace is None:
        return ""
    asked = next(verdict for verdict in result.verdicts if verdict.property in ("recovery", TIME_LIMIT))
    run = format_trace(asked, figure.failover.trace, everything=True, diagram=True)
    return f"{figure.text_in(time_unit_of(type(result.model)))}{PARAGRAPH}{run}"


def _failover_text(result: Run) -> str:
    """Format the run with the longest time without a leader."""
    failover = result.failover
    if failover is None or failover.trace is None:
        return ""
    run = format_trace(result.verdict("recovery"), failover.trace, everything=True, diagram=True)
    length = failover.text_in(time_unit_of(type(result.model)))
    return f"the longest time without a leader: {length}{PARAGRAPH}{run}"


def _sentence_naming_property(result: Run, shown: Verdict, with_runs: Sequence[Verdict]) -> str:
    """Return the sentence that says whose run follows, if that is not obvious."""
    if len(with_runs) > 1:
        return f"This run violates {shown.property} (--all shows the others)."
    return f"This run violates {shown.property}." if len(result.refuted) > 1 else ""


def _hidden_traces_hint(violated: Sequence[Verdict], shown: Sequence[Verdict]) -> str:
    hidden = sum(verdict.counterexamples is None for verdict in violated[len(shown) :])
    if not hidden:
        return ""

    # Unknown verdicts are sorted last. Their traces are not violations.
    noun = "run" if violated[-1].outcome is Outcome.UNKNOWN else "violation"
    pronoun = "it" if hidden == 1 else "them"
    return f"{plural(hidden, f'more {noun}')}: add --all to see {pronoun}"


def counterexamples(result: Run, everything: bool, printed: Collection[str]) -> tuple[list[Verdict], list[Verdict]]:
    """Return the verdicts whose counterexample has not been printed yet, and the subset to print now."""
    unprinted = [verdict for verdict in result.verdicts if verdict.property not in printed]
    violated = [verdict for verdict in unprinted if verdict.trace is not None and not verdict.has_witness]
    violated.sort(key=_explanatory_order)

    if everything:
        return violated, violated
    if printed:
        return violated, []
    return violated, violated[:1]


def _explanatory_order(verdict: Verdict) -> tuple[int, ...]:
    """Put the violation first that explains the others. Model errors follow the violations, and unknowns come last.

    A broken invariant explains what goes wrong later. Of the failures to make progress, a run that ends violates
    agreement, recovery and "no dead end" alike, whereas a loop need not. Shrinking may turn one into the other, so the
    one that has been explained stays first.
    """
    trace = verdict.trace
    assert trace is not None
    outcome = (Outcome.VIOLATED, Outcome.MODEL_ERROR, Outcome.UNKNOWN).index(verdict.outcome)
    is_standard = verdict.property in election_property_names(type(trace.model))
    is_minor = is_standard and verdict.property not in MAIN_PROPERTIES
    is_about_progress = is_standard and verdict.property not in ("uniqueness", "validity")
    if trace.loop_start is None and not is_about_progress:
        return outcome, 0, is_minor
    goes_on = verdict.property == "no dead end" or trace.loop_start not in (None, len(trace))
    return outcome, 1, not verdict.why, goes_on, is_minor


def violation_text(verdict: Verdict, everything: bool, diagram: bool, verbose: bool) -> str:
    """Format one counterexample under the line of its verdict."""
    if everything or verbose or verdict.outcome is not Outcome.VIOLATED:
        return violations_text([verdict], everything, diagram, verbose)
    start = f"{mark(verdict.outcome)} {verdict.property}  {colorize(verdict.outcome.value, verdict.outcome)}"
    return PARAGRAPH.join([wrap_text(finding_text(verdict), start), counterexample_text(verdict, diagram)])


def counterexample_text(violation: Verdict, diagram: bool = False, opening: str = "") -> str:
    """Format a counterexample for a reader who has the line of its verdict: sentences, the run, and rows."""
    from conclave.command.reports.why_text import SliceLayout, sentences_of

    assert violation.trace is not None
    sentences = " ".join(filter(None, [opening, beyond_headline(violation.reason), sentences_of(violation)]))
    run = format_trace(violation, violation.trace, False, diagram)
    has_own_lines = any(finding.label is not None for finding in violation.deciding_lines)
    false_parts = [] if has_own_lines else _false_part_lines(violation, False, margin=0)
    rows = [*false_parts, *SliceLayout(terminal_width()).rows(violation)]
    return PARAGRAPH.join(filter(None, [wrap_text(sentences, hang=0), run, join_lines(rows)]))


def violations_text(
    verdicts: Sequence[Verdict], everything: bool = False, diagram: bool = False, verbose: bool = False
) -> str:
    """Format counterexamples, each under a heading. A trace that refutes several properties appears once."""
    if not verdicts:
        return ""
    from conclave.command.reports.why_text import SliceLayout, sentences_of

    layout = SliceLayout(terminal_width(), verbose or everything)
    first_use: dict[Hashable, str] = {}
    blocks = []
    for verdict in verdicts:
        if verdict.trace is not None:
            trace = verdict.trace
            # A lasso with an empty loop has the same steps as the finite trace.
            loop_start = trace.loop_start if trace.loop_start != len(trace) else None
            same = first_use.setdefault((trace.initial, *trace.names, loop_start), verdict.property)
            sentences = "" if verdict.property == NO_MODEL_ERROR.name else sentences_of(verdict)
            heading = join_lines([_heading(verdict, everything), sentences and wrap_text(sentences, "  Why: ")])
            if same != verdict.property:
                blocks.append(f"{heading}\n  (the same run as for {same})")
            else:
                blocks += [heading, format_trace(verdict, trace, everything, diagram)]
            blocks.append(join_lines(layout.rows(verdict, same)))
    return PARAGRAPH.join(filter(None, blocks))


def _heading(verdict: Verdict, everything: bool) -> str:
    if verdict.property == NO_MODEL_ERROR.name:  # the trace ends with the reason
        title = colorize("model error (for remedies: conclave help model error)", verdict.outcome)
        return "\n".join([title, *_false_part_lines(verdict, everything)])

    lines = [colorize(f"{verdict.property}: {verdict.outcome.value}", verdict.outcome)]
    if verdict.doc:
        lines.append(wrap_text(doc_summary(verdict.doc), "  "))
    if verdict.reason:
        lines.append(wrap_text(verdict.reason, "  "))
    lines += _false_part_lines(verdict, everything)
    return "\n".join(lines)


def _false_part_lines(verdict: Verdict, everything: bool, margin: int = 2) -> list[str]:
    from conclave.command.reports.false_parts import false_part_lines

    lines = []
    for line in false_part_lines(verdict.false_parts, everything):
        indent = margin + len(line) - len(line.lstrip())
        lines.append(wrap_text(line.lstrip(), " " * indent, indent + 4))
    return lines


def _statistics_text(result: Run) -> str:
    stats = result.figures
    if stats is None:
        return ""
    text = format_statistics(stats)
    if stats.initial > 1:
        text = f"{plural(stats.initial, 'initial state')}, {text}"
    if has_unstated_budget(result.model):  # the verdicts may be those of larger searches
        text = f"with 1 early timeout: {text}"
    elif cut := max((verdict.extent.states_at_horizon or 0 for verdict in result.verdicts), default=0):
        text += f"; the horizon is reached in {plural(cut, stats.unit)}"
    return join_lines([wrap_text(text), _rule_table(result)])


def format_statistics(stats: Statistics) -> str:
    speed = ""
    if stats.seconds > _MIN_SECONDS_FOR_SPEED:
        speed = f", {stats.transitions / stats.seconds / 1e6:.1f} million transitions/s"

    reduced = ""
    if stats.representatives is not None:
        reduced = f"; {plural(stats.representatives, 'representative')}"

    return (
        f"{plural(stats.states, stats.unit)} ({plural(stats.bits, 'bit')} each{reduced}), "
        f"{plural(stats.transitions, 'transition')}, depth {stats.depth}, {format_count(stats.terminal)} terminal; "
        f"{stats.total:.2f} s in all, search {stats.seconds:.2f} s{speed}, {max(stats.memory >> 20, 1)} MB"
    )


def _rule_table(result: Run) -> str:
    if not result.rules:
        return ""
    width = max(len(rule.name) for rule in result.rules)
    lines = [f"\n  {'rule':<{width}}  {'enabled in states':>18}  {'taken':>14}  {'new states':>14}"]
    for rule in result.rules:
        enabled, taken, fresh = map(format_count, (rule.enabled, rule.taken, rule.fresh))
        lines.append(f"  {rule.name:<{width}}  {enabled:>18}  {taken:>14}  {fresh:>14}")
    return "\n".join(lines)


def _show_counts(result: Run, verbose: bool, everything: bool) -> None:
    """Print the counts of messages. ``verbose`` adds those of steps, and ``everything`` a run for each bound."""
    from conclave.command.reports.text import attained_bounds, describe_cost, describe_maximum, trace_text
    from conclave.command.show_counts import counts_text

    print(f"\n{counts_text(result)}")
    costs = result.costs
    for until in dict.fromkeys(cost.until for cost in costs if verbose):
        print(f"\nuntil {until}, over all runs:")
        for cost in costs:
            if cost.until == until:
                print(f"  {cost.what.removeprefix('all '):<8}  {describe_cost(cost)}")

    if not everything:
        print("--all shows the runs, and counts their steps")
        return

    bounds = attained_bounds(costs)
    if textbook := result.textbook:
        bounds = [("textbook's minimum", textbook.fewest), ("textbook's maximum", textbook.most), *bounds]
    first_use: dict[Hashable, str] = {}
    for label, bound in bounds:
        trace = bound.trace
        assert trace is not None
        same = first_use.setdefault((trace.initial, *trace.names, trace.loop_start), label)
        if same == label:
            shown = f"\n{trace_text(trace, terminal_width())}"
        else:
            shown = f" (the same run as for {same})"
        print(f"\n{label}: {describe_maximum(bound)}{shown}")
