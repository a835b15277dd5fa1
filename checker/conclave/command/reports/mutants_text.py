"""The text report of mutation testing."""

from collections import Counter
from collections.abc import Iterator, Sequence

from conclave.base.numerals import agreeing, plural
from conclave.regression.comparing.mutation_testing import NOT_PROVED, NOT_RUN, MutantResult, MutantStatus


def mutants_text(mutants: Sequence[MutantResult]) -> str:
    """List the mutants that no property catches, followed by the mutation score."""
    counts = Counter(m.status for m in mutants)
    parts = []
    for status, title in (
        (MutantStatus.SURVIVED, "Surviving mutants:"),
        (MutantStatus.UNDECIDED, "Mutants whose check has not ended:"),
        (MutantStatus.NOTICED, "Caught only by recorded values, such as sizes and rules that are never enabled:"),
    ):
        group = sorted((m for m in mutants if m.status is status), key=lambda m: m.mutant.start)
        if group:
            parts.append("\n".join([title, *(line for m in group for line in _mutant_lines(m))]))
    return "\n\n".join([*parts, "\n".join(_score_lines(mutants, counts))])


def _mutant_lines(result: MutantResult) -> Iterator[str]:
    before, after = result.mutant.lines
    yield f"\n  {result.mutant.position}  {result.mutant.kind}"
    yield f"    - {before}"
    yield f"    + {after}"
    if result.is_outside_suite:
        yield f"    a configuration with {result.configuration} would catch it: {result.evidence}"
    elif result.evidence == NOT_RUN:
        yield f"    {NOT_RUN}; add one that does"
    elif result.status is not MutantStatus.SURVIVED or result.evidence.startswith(NOT_PROVED):
        yield f"    in {result.configuration!r}: {result.evidence}"
    else:
        yield f"    behaves differently in {result.configuration!r}, so a property could catch it: {result.evidence}"


def _score_lines(mutants: Sequence[MutantResult], tally: Counter[MutantStatus]) -> Iterator[str]:
    caught = tally[MutantStatus.CAUGHT] + tally[MutantStatus.NOTICED]
    counted = caught + tally[MutantStatus.SURVIVED] + tally[MutantStatus.UNDECIDED]
    if untried := tally[MutantStatus.LEFT_OUT]:
        tried = f"{len(mutants) - untried} of {plural(len(mutants), 'mutant')} tried"
        yield f"no score: {tried}; of these, {caught} caught and {tally[MutantStatus.SURVIVED]} survived"
    elif counted:
        # Round down, so that 100 % means that every mutant is caught.
        verb = agreeing(counted, "is", "are")
        score = f"{100 * caught // counted} %: {caught} of {plural(counted, 'mutant')} {verb} caught"
        noticed = tally[MutantStatus.NOTICED]
        yield f"{score}, but only {caught - noticed} by a property" if noticed else score
    elif not tally[MutantStatus.EQUIVALENT]:
        yield "no score: no mutant is a valid model"
    else:
        yield "no mutant changes the behavior"

    by_property = Counter(m.failed_property for m in mutants if m.status is MutantStatus.CAUGHT)
    if by_property:
        yield f"  by a property: {', '.join(f'{name} {count}' for name, count in by_property.most_common())}"
    for status, label in (
        (MutantStatus.NOTICED, "by recorded values only"),
        (MutantStatus.UNDECIDED, "not decided"),
        (MutantStatus.EQUIVALENT, "not counted: equivalent to the original"),
        (MutantStatus.INVALID, "not counted: not a valid model"),
        (MutantStatus.LEFT_OUT, "not tried: out of time or interrupted"),
    ):
        if tally[status]:
            caveats = sorted({caveat for m in mutants if m.status is status for caveat in m.caveats})
            yield "; ".join([f"  {label}: {tally[status]}", *caveats])
