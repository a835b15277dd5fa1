"""What stands below a run in the terminal: how it ends, what is still in transit, and how its clocks run."""

import textwrap
from collections.abc import Iterator
from dataclasses import replace

from conclave.base.numerals import plural
from conclave.command.reports.flow import MessageFlow
from conclave.explaining.run_ending import describe_loop
from conclave.explaining.timing.clock_rates import footnote
from conclave.explaining.why.arrows import MessageOutcome
from conclave.explaining.why.reordering import REORDERED
from conclave.semantics.traces.trace_text import format_content, join_with_and, printable

_IN_TRANSIT = "still in transit:"


def remark_lines(flow: MessageFlow, width: int, is_brief: bool, has_transit: bool = True) -> list[str]:
    """If ``is_brief``, the messages in transit take one line, and the order of independent steps is not mentioned."""
    trace = flow.trace
    ending = describe_loop(trace)
    error = printable(f"model error: {trace.fault}") if trace.fault is not None else ""
    in_transit = list(_in_transit(flow)) if has_transit else []
    if is_brief:
        note = footnote(replace(trace, remark=trace.remark.replace(REORDERED, "").strip()))
        summary = _summarize_transit(flow, in_transit, width) if in_transit else ""
        texts = [error, summary, ". ".join(filter(None, [ending, note]))]
    else:
        listed = [_IN_TRANSIT, *(f"  {line}" for line in in_transit)] if in_transit else []
        texts = [ending, error, *listed, footnote(trace)]
    return [line for text in texts for line in textwrap.wrap(text, width, subsequent_indent="    ")]


def _in_transit(flow: MessageFlow) -> Iterator[str]:
    """Yield one line for a broadcast, and one for a message that was sent again and again."""
    model = flow.trace.model
    steps_of: dict[tuple[str, str, str], list[int]] = {}
    for arrow in flow.arrows:
        if arrow.outcome is MessageOutcome.UNDERWAY:
            message = arrow.message
            source, target = (flow.short_name(end) for end in (message.source, message.target))
            steps_of.setdefault((source, target, format_content(model, message)), []).append(arrow.sent)

    targets_of: dict[tuple[str, str], list[str]] = {}
    for (source, target, content), steps in steps_of.items():
        text = f"{content} (sent in {'steps' if steps[1:] else 'step'} {join_with_and(steps)})"
        targets_of.setdefault((source, text), []).append(target)
    for (source, text), targets in targets_of.items():
        yield f"{source} → {', '.join(targets)}: {text}"


def _summarize_transit(flow: MessageFlow, in_transit: list[str], width: int) -> str:
    """Return the most detailed form that fits one line: the messages, their links, or their number."""
    messages = [arrow.message for arrow in flow.arrows if arrow.outcome is MessageOutcome.UNDERWAY]
    targets_of: dict[str, set[str]] = {}
    for message in messages:
        source, target = (flow.short_name(end) for end in (message.source, message.target))
        targets_of.setdefault(source, set()).add(target)

    links = "; ".join(f"{source} → {', '.join(sorted(targets))}" for source, targets in sorted(targets_of.items()))
    count = f"{_IN_TRANSIT} {plural(len(messages), 'message')}"
    forms = f"{_IN_TRANSIT} {'; '.join(in_transit)}", f"{count} ({links})"
    return next((form for form in forms if len(form) <= width), count)
