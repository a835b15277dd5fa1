"""Probabilities and averages, printed for people."""

from __future__ import annotations

from conclave.command.terminal import terminal_width
from conclave.reports.quantity_words import count_words, rows_of
from conclave.reports.text import trace_text
from conclave.runs.chances import LEADER, Chances, Distribution, percent

WIDTH = 20
"""Signs that stand for all runs."""

ROWS = 8
"""Of the table."""


def show_chances(chances: Chances) -> None:
    """Print all that is known: how likely, how much on average, how soon, and what the worst scheduler does."""
    rows = rows_of(chances)
    width = max(len(what) for what, _ in rows)
    for what, words in rows:
        print(f"  {what:<{width}}   {words}")
    if chances.distribution is not None and len(chances.distribution.worst) > 1:
        _show(chances.distribution, "elections" if chances.event == LEADER else "runs")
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


def _show(distribution: Distribution, runs: str) -> None:
    what, marks = distribution.what, [mark for mark in distribution.marks if mark[2]][-ROWS:]
    rows = [(count_words(k), f"{percent(low):>5} %", f"{percent(high):>5} %", low) for k, low, high in marks]
    differ = any(low != high for _, low, high, _ in rows)
    width = max([len(what), *(len(row[0]) for row in rows)])
    print(f"\n  {what:>{width}}   finished by then{' (worst-case and best-case scheduler)' if differ else ''}")
    for k, low, high, part in rows:
        print(f"  {k:>{width}}   {low}{f'  {high}' if differ else ''}  {'█' * int(part * WIDTH)}".rstrip())
    if distribution.quantile is not None:
        print(f"  99 of 100 {runs} take at most {count_words(distribution.quantile)} {what}")
