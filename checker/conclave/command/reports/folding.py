"""Chooses the steps that a long run shows, and describes the stretches between them, which take one line each.

A run always shows its faults, its last step, the first step of its loop, and the steps that change a variable on which
the verdict depends. The lines that are left go to the changes of leader, the loop, and the steps before the end, from
the last one backward.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from functools import cache
from itertools import groupby

from conclave.command.reports.flow import MessageFlow, step_subject
from conclave.command.reports.margin import Margin
from conclave.command.reports.step_words import plain_words
from conclave.explaining.why.arrows import MessageOutcome
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import printable

_MAX_ALIKE = 4
"""If a node has more periods as leader, or a fault recurs more often, only the first and the last must be shown."""
_LAST_STEPS = 2
"""So many steps before the end, or before the loop, take precedence over earlier changes of leader."""
_LONG_RUN = 20
"""A page shows a run of actors in full if it has at most so many rows."""
_RARE_STEPS = 14
"""A change in a run of actors is rare as long as all rare steps stay within this number."""
_LEAST_BEGINNING = 2
"""The way to a settled cluster is folded if it has so many rows, however much room there is."""
_HINT = " (--all shows them)"

Fold = list[int]
"""The numbers of the steps with a row for which one line stands."""


def fold_to_fit(flow: MessageFlow, margin: Margin, height: Callable[[int], int], room: int) -> list[int | Fold]:
    """Return the steps to show and the folds between them, in at most ``room`` lines or as few as possible.

    height: the number of lines that a step takes, by its number.
    """
    beginning = [number for number in margin.rows if number <= flow.trace.beginning]
    if len(beginning) < _LEAST_BEGINNING:
        return _fit(flow, margin, margin.rows, cache(height), room)
    return [beginning, *_fit(flow, margin, margin.rows[len(beginning) :], cache(height), room - 1)]


def _fit(
    flow: MessageFlow, margin: Margin, rows: Sequence[int], height: Callable[[int], int], room: int
) -> list[int | Fold]:

    def layout(shown: set[int]) -> Iterator[int | Fold]:
        for is_shown, group in groupby(rows, shown.__contains__):
            stretch = list(group)
            if is_shown or (len(stretch) == 1 and height(stretch[0]) == 1):  # a fold takes a line itself
                yield from stretch
            else:
                yield stretch

    def fits(shown: set[int]) -> bool:
        if len(shown) > room:
            return False
        return sum(height(row) if isinstance(row, int) else 1 for row in layout(shown)) <= room

    if fits(set(rows)):
        return list(rows)

    loop_start = len(flow.trace) if flow.trace.loop_start is None else flow.trace.loop_start
    prefix = [number for number in rows if number <= loop_start]
    loop = rows[len(prefix) :]
    shown = {*_faults(flow.trace), *_decisive_steps(flow).intersection(rows), *loop[:1], *rows[-1:]}
    if fits(shown | {*loop}):
        shown.update(loop)
    for wanted in _wishes(flow, margin, prefix, loop):
        for number in (number for number in wanted if number >= rows[0]):
            if not fits(shown | {number}):
                break
            shown.add(number)
    return list(layout(shown))


def _wishes(flow: MessageFlow, margin: Margin, prefix: Sequence[int], loop: Sequence[int]) -> Iterator[Iterable[int]]:
    """Yield sequences of steps, the most telling first. Each is shown from its beginning, as far as there is room."""
    trace = flow.trace
    last = len(trace.states) - 1
    yield (span.first for span in reversed(flow.leading) if span.last == last and span.first)
    yield prefix[: -_LAST_STEPS - 1 : -1]
    yield sorted(_turning_points(flow), reverse=True)[:_MAX_ALIKE]
    if Traits.of(trace.model).holds_objects:
        yield sorted(_rare_steps(flow) & {*margin.rows}, reverse=True)
    yield _without_routine(trace, margin, loop, shows_one_round=True)
    yield _without_routine(trace, margin, prefix[::-1], shows_one_round=False)
    yield loop


def _without_routine(trace: Trace, margin: Margin, numbers: Sequence[int], shows_one_round: bool) -> Iterator[int]:
    """Skip the irrelevant steps, and those that recur and change nothing but timers, as heartbeats do."""
    counts = Counter((trace[number - 1].step, trace[number - 1].sent) for number in numbers)
    seen: set[Hashable] = set()
    for number in numbers:
        step = trace[number - 1]
        recurs = (step.step, step.sent) in seen or (not shows_one_round and counts[step.step, step.sent] > _MAX_ALIKE)
        seen.add((step.step, step.sent))
        is_routine = recurs and all(one.variable in margin.timers for one in step.changes)
        if not is_routine and number not in trace.aside:
            yield number


def _decisive_steps(flow: MessageFlow) -> frozenset[int]:
    """The attributes of an actor cannot be tried one by one, so each counts unless it changes again and again."""
    if not Traits.of(flow.trace.model).holds_objects:
        return flow.decisive
    return frozenset().union(*(numbers for numbers in _steps_by_attribute(flow.trace) if len(numbers) <= _MAX_ALIKE))


def _faults(trace: Trace) -> set[int]:
    alike = defaultdict[Hashable, list[int]](list)
    for step in trace:
        if step.is_fault_of_environment:
            alike[step.rule.name, step_subject(step)].append(step.number)
    return {number for numbers in alike.values() for number in _ends_if_many(numbers)}


def _turning_points(flow: MessageFlow) -> set[int]:
    """Return the steps in which a node begins or ceases to lead, to be down, to be paused or to be cut off."""
    alike = defaultdict[Hashable, list[int]](list)
    for kind, spans in enumerate((flow.leading, flow.down, flow.paused)):
        for span in spans:
            alike[kind, span.lane, "begins"].append(span.first)
            alike[kind, span.lane, "ends"].append(span.last + 1)
    alike["heals"] = [span.last + 1 for span in flow.partitions]
    return {number for numbers in alike.values() for number in _ends_if_many(numbers) if 0 < number <= len(flow.trace)}


def _ends_if_many(numbers: Sequence[int]) -> Sequence[int]:
    return numbers if len(numbers) <= _MAX_ALIKE else (numbers[0], numbers[-1])


def routine_steps(flow: MessageFlow) -> frozenset[int]:
    """Return the steps that a page can fold in a long run of actors."""
    rows = {step.number for step in flow.trace} - flow.axis.merged
    return frozenset(rows - _rare_steps(flow)) if len(rows) > _LONG_RUN else frozenset()


def _rare_steps(flow: MessageFlow) -> set[int]:
    """Heartbeats and retries of actors change the same attributes again and again, so a rare change tells most."""
    trace = flow.trace
    shown = _faults(trace) | _turning_points(flow) | _decisive_steps(flow) | {len(trace)}
    if trace.loop_start is not None:
        shown.add(trace.loop_start + 1)
    for tick in sorted(flow.axis.merged):  # On a page, ticks in a row have the row of the last one.
        if tick in shown:
            shown.add(tick + 1)

    lost = [a.sent for a in flow.arrows if a.outcome not in (MessageOutcome.RECEIVED, MessageOutcome.UNDERWAY)]
    shown.update(lost[:_RARE_STEPS], lost[-1:])
    for numbers in sorted(_steps_by_attribute(trace), key=len):
        if len(shown | numbers) <= _RARE_STEPS:
            shown |= numbers
    return shown


def _steps_by_attribute(trace: Trace) -> list[set[int]]:
    """Return for each attribute the relevant steps that change it in any actor, other than that actor's start."""
    steps = defaultdict[str, set[int]](set)
    for step in trace:
        if step.number not in trace.aside and step.rule.name != "on_start":
            for change in step.changes:
                if change.variable == "actor":
                    _, _, attribute = change.place.partition("].")
                    steps[attribute].add(step.number)
    return list(steps.values())


def describe_fold(trace: Trace, margin: Margin, fold: Fold, width: int, has_hint: bool) -> str:
    """Return text such as "steps 3 to 14: 4 × beat, 8 × on_beat". Faults come first, since the end may not fit."""

    def name_of(step: TraceStep) -> str:
        return "waiting" if margin.is_wait(step) else plain_words(trace.model, step) or printable(step.step.rule)

    steps = sorted((trace[number - 1] for number in fold), key=lambda step: not step.is_fault_of_environment)
    counts = [name if count == 1 else f"{count} × {name}" for name, count in Counter(map(name_of, steps)).items()]
    numbers = f"steps {fold[0]} to {fold[-1]}" if fold[1:] else f"step {fold[0]}"
    hint = _HINT if has_hint else ""
    if not fold[1:]:
        hint = hint.replace("them", "it")
    if fold[-1] <= trace.beginning:
        counts = ["the cluster settles, without a fault"]
    for kept in range(len(counts), 0, -1):
        text = f"{numbers}: {', '.join(counts[:kept])}{', …' if counts[kept:] else ''}{hint}"
        if len(text) <= width:
            return text
    return numbers + hint
