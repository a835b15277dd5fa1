"""The text report of mutation testing."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from conclave.checking.comparing.mutation_testing import End, MutantFate


def mutants_text(mutants: Sequence[MutantFate]) -> str:
    """List the mutants that no property catches, followed by the mutation score."""
    counts = Counter(m.end for m in mutants)
    parts = []
    for status, title in (
        (End.SURVIVED, "Surviving mutants:"),
        (End.NOTICED, "Caught only by recorded values, such as sizes and rules that are never enabled:"),
    ):
        group = sorted((m for m in mutants if m.end is status), key=lambda m: m.mutant.start)
        if group:
            parts.append("\n".join([title, *(line for m in group for line in _lines(m))]))
    return "\n\n".join([*parts, "\n".join(_score(mutants, counts))])


def _lines(result: MutantFate) -> Iterator[str]:
    before, after = result.mutant.lines
    yield f"\n  {result.mutant.position}  {result.mutant.kind}"
    yield f"    - {before}"
    yield f"    + {after}"
    if result.is_forgotten:
        yield f"    a configuration with {result.configuration} would catch it: {result.why}"
    else:
        yield f"    behaves differently in {result.configuration!r}, so a property could catch it: {result.why}"


def _score(mutants: Sequence[MutantFate], tally: Counter[End]) -> Iterator[str]:
    caught, counted = (
        tally[End.CAUGHT] + tally[End.NOTICED],
        tally[End.CAUGHT] + tally[End.NOTICED] + tally[End.SURVIVED],
    )
    if counted:
        # Round down, so that 100 % means that every mutant is caught.
        yield f"{100 * caught // counted} %: {caught} of {counted} mutants are caught"
    else:
        yield "no mutant changes the behavior"
    by_property = Counter(m.why.partition(": ")[0] for m in mutants if m.end is End.CAUGHT)
    if by_property:
        yield f"  by a property: {', '.join(f'{name} {count}' for name, count in by_property.most_common())}"
    for status, label in (
        (End.NOTICED, "by recorded values only"),
        (End.SAME, "not counted: equivalent to the original"),
        (End.NO_MODEL, "not counted: not a valid model"),
        (End.LEFT_OUT, "not tried: out of time or interrupted"),
    ):
        if tally[status]:
            yield f"  {label}: {tally[status]}"
