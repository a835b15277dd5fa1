"""Prints probabilities and expected costs."""

from conclave.base.numerals import in_units
from conclave.checking.further.assumed_timing import notes_on_first_budget
from conclave.command.reports.text import format_count, probability_rows, trace_text
from conclave.command.terminal import terminal_width
from conclave.semantics.results.covering import shared_cutoffs
from conclave.semantics.results.election_properties import unclaimed_properties
from conclave.semantics.results.probabilistic_results import DEFAULT_GOAL, Chances, Distribution, format_percent
from conclave.semantics.results.verdict import Run

BAR_WIDTH = 20
"""Length in characters of the bar for probability 1."""

MAX_ROWS = 8


def show_chances(chances: Chances) -> None:
    """Print the probability, the expected costs, their distribution, and a run of the worst-case scheduler."""
    rows = probability_rows(chances)
    width = max(len(label) for label, _ in rows)
    for label, value in rows:
        print(f"  {label:<{width}}   {value}")

    if chances.distribution is not None and len(chances.distribution.worst) > 1:
        noun = "elections" if chances.event == DEFAULT_GOAL else "runs"
        _show_distribution(chances.distribution, noun)

    for average in chances.averages:
        if average.trace is not None:
            print(f"\na run under the worst-case scheduler for {average.what}:")
            print(trace_text(average.trace, terminal_width()))
            break

    if chances.trap is not None and len(chances.trap) == 0:
        print("\nThe goal may never be reached, even from the initial state.")
    elif chances.trap is not None:
        print("\na run to a state from which the goal may never be reached:")
        print(trace_text(chances.trap, terminal_width()))


def notes_on_chances(result: Run, until: str) -> list[str]:
    """Return the limits of the figures, and a hint if their goal is not the model's."""
    notes = [f"the runs are followed only {cutoff.text}" for cutoff in shared_cutoffs(result.verdicts)]
    notes += notes_on_first_budget(result)
    may_fail = result.chances is not None and not result.chances.is_certain
    if may_fail and not until and "agreement" in unclaimed_properties(type(result.model)):
        notes.append("the model does not claim agreement; --until elected asks only for a live leader")
    return notes


def _show_distribution(distribution: Distribution, noun: str) -> None:
    unit = distribution.what
    marks = [(cost, worst, best) for cost, worst, best in distribution.marks if best][-MAX_ROWS:]
    rows = [
        (format_count(cost), f"{format_percent(worst):>5} %", f"{format_percent(best):>5} %", worst)
        for cost, worst, best in marks
    ]
    differ = any(low != high for _, low, high, _ in rows)
    width = max([len(unit), *(len(row[0]) for row in rows)])

    # If the scheduler makes no visible difference, one column suffices.
    legend = " (worst-case and best-case scheduler)" if differ else ""
    print(f"\n  {unit:>{width}}   finished by then{legend}")
    for cost, low, high, fraction in rows:
        percentages = f"{low}  {high}" if differ else low
        bar = "█" * int(fraction * BAR_WIDTH)
        print(f"  {cost:>{width}}   {percentages}  {bar}".rstrip())

    if distribution.quantile is not None:
        print(f"  99 of 100 {noun} take at most {in_units(distribution.quantile, unit)}")
