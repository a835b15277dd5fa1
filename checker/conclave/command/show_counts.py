"""Prints the result of ``--count-messages``: a few lines for one configuration, and a table for several."""

from collections.abc import Iterator, Sequence

from conclave.command.reports.text import describe_maximum, format_value
from conclave.command.terminal import wrap_text
from conclave.language.election import Election, identities_of
from conclave.semantics.results.costs import Bound, TextbookCount
from conclave.semantics.results.probabilistic_results import Value
from conclave.semantics.results.verdict import Run

_MEANINGS = {
    "textbook": f"the whole run, if {TextbookCount.ASSUMPTIONS}",
    "any order": "the whole run, in any order of events; an initiator may start late, or not at all",
    "until agreed": "the same runs, but only until all live nodes first agree on a live leader",
    "never agreed": "those of the runs that end without such an agreement",
    "mean": "expected until agreement, from the best-case to the worst-case scheduler",
}
_HEADING = "messages, fewest to most; one to a node that is down counts, too"


def counts_text(result: Run) -> str:
    """Format each count beside its meaning."""
    counts = _counts(result)
    margins = max(map(len, counts)), max(map(len, counts.values()))
    starts = {name: f"  {name:<{margins[0]}}  {count:<{margins[1]}}  " for name, count in counts.items()}
    lines = [_HEADING, *(wrap_text(_MEANINGS[name], start, len(start)) for name, start in starts.items())]
    return "\n".join([*lines, *_numbering(result)])


def count_columns(results: Sequence[Run | None]) -> list[list[str]]:
    """Return the headings, and a row for each result."""
    brief = [_counts(result) for result in results if result is not None]
    names = [name for name in _MEANINGS if name == "any order" or any(name in row for row in brief)]
    complete = ({} if result is None else _counts(result, is_complete=True) for result in results)
    return [names, *([row.get(name, "-" if "any order" in row else "?") for name in names] for row in complete)]


def count_legend(columns: Sequence[Sequence[str]]) -> Iterator[str]:
    """Yield the meaning of each of the ``count_columns``."""
    yield _HEADING
    yield from (f"  {name}: {_MEANINGS[name]}" for name in columns[0])
    if any("-" in row for row in columns):
        yield "-: there is no such run, or the count is not known"


def _counts(result: Run, is_complete: bool = False) -> dict[str, str]:
    """Unless ``is_complete``, leave out the count until agreement if it equals that of the whole run."""
    counts = {} if result.textbook is None else {"textbook": _span(result.textbook.fewest, result.textbook.most)}
    costs = {cost.what: cost for cost in result.costs}
    if whole := costs.get("all messages"):
        counts["any order"] = _span(whole.fewest, whole.most)
    if agreed := costs.get("messages"):
        if (span := _span(agreed.fewest, agreed.most)) != counts["any order"] or is_complete:
            counts["until agreed"] = span
        if agreed.fewest_in_vain.value is not None:
            counts["never agreed"] = _span(agreed.fewest_in_vain, agreed.most_in_vain)
    if mean := result.mean_messages:
        counts["mean"] = value_span(mean.least, mean.most)
    return counts


def value_span(least: Value, most: Value | None) -> str:
    """Format a value under the best-case and the worst-case scheduler, once if they agree."""
    return " to ".join(dict.fromkeys([format_value(least), "unbounded" if most is None else format_value(most)]))


def _span(fewest: Bound, most: Bound) -> str:
    if fewest.value is None:
        return "no such run"
    return " to ".join(dict.fromkeys([str(fewest), describe_maximum(most)]))


def _numbering(result: Run) -> Iterator[str]:
    """Exercises count from 1, so an initiator that is given by its number is easily off by one."""
    model = result.model
    has_initiators = model.parameters.get("initiators")
    if isinstance(model, Election) and has_initiators and not identities_of(model, next(model.initial_states())):
        remedy = "; identities= gives them other numbers" if "identities" in model.parameters else ""
        yield f"initiators= counts the nodes from 0 to {model.n - 1}{remedy}"
