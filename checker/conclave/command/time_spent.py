"""Says of a check that has run out of time what took the longest, and which parameter would ask less.

The times are the rows of ``--plan``, without those of workers, which overlap the others.
"""

from collections.abc import Iterator, Mapping, Sequence

from conclave.base.stopwatch import WAITING
from conclave.base.text import parts_of
from conclave.language.model import Model
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.reasons import TimeSpent
from conclave.semantics.results.verdict import Verdict
from conclave.workers.log import PlanEntry

_SEARCHES = "searches"
_WORDS = {"between searches": "the work between searches"}
_WIDE_DRAW = 16
"""A few values show the same bugs: what matters of two draws is mostly which is the greater."""
_FEW_NODES = 3
"""Fewer hide most bugs of an election."""


def time_clauses(
    model: Model, verdict: Verdict, entries: Sequence[PlanEntry], activities: Mapping[str, float], total: float
) -> list[str]:
    """Return the clauses that the reason of an unknown lacks, each with its semicolon."""
    times = {_SEARCHES: sum(entry.seconds for entry in entries if not entry.is_in_worker), **activities}
    times[_SEARCHES] += times.pop(WAITING, 0.0)  # what it waits for are searches, too
    longest = max(times, key=times.__getitem__)
    clauses = []
    if not any(isinstance(part, TimeSpent) for part in parts_of(verdict.reason)):
        clauses.append(f"; {min(times[longest] / total, 1):.0%} went into {_WORDS.get(longest, longest)}")

    if (draw := _widest_draw(model)) is not None:
        return [f"; {draw}, and a smaller range asks less", *clauses]
    changes = [*_smaller_questions(model)]
    if longest != _SEARCHES:  # what comes before a search grows with the nodes
        changes.sort(key=lambda change: change[0] != "n")
    answered = [answer.parameters for answer in verdict.weaker]
    changes = [(name, value) for name, value in changes if {name: value} not in answered]
    return clauses + [f"; {name}={value} asks less" for name, value in changes[:1]]


def _widest_draw(model: Model) -> str | None:
    """Each value of a draw is compiled as a step of its own, and multiplies the states."""
    draws = [
        (len(one.probabilities) or one.type.size, rule.method, one.name)
        for rule in model.rules
        for one in rule.parameters
        if one.is_random
    ]
    size, rule, name = max(draws, key=lambda draw: draw[0], default=(0, "", ""))
    return f"{rule} draws {name} from {size} values" if size > _WIDE_DRAW else None


def _smaller_questions(model: Model) -> Iterator[tuple[str, int]]:
    """Yield parameters with lower values. The first usually saves a search the most."""
    parameters = model.parameters
    if parameters.get(SLOW_LINKS) and timing_of(model).links:
        yield SLOW_LINKS, 0
    if isinstance(n := parameters.get("n"), int) and n > _FEW_NODES:
        yield "n", n - 1
    for name in ("restarts", "partitions", "pauses", "losses", "duplicates", "crashes"):
        if parameters.get(name):
            yield name, 0
