"""What the nodes write to standard error in a run. Each life is repeated on a new process, one event at a time."""

from collections.abc import Iterator, Sequence
from contextlib import closing, suppress

from conclave.semantics.traces.timeline import format_seconds
from conclave.systems.executables.config import NodeConfig
from conclave.systems.executables.pipe import NodeError
from conclave.systems.executables.protocol import is_start_event

_TAIL = 4
_MAX_WIDTH = 160

TimedEvent = tuple[int, bytes]
"""The line of an event, after its time in milliseconds."""


def standard_error(nodes: NodeConfig, me: int, events: Sequence[TimedEvent], everything: bool) -> list[str]:
    """Return a heading and the lines of a node, each with its time; nothing if the node writes nothing."""
    starts = [k for k, (_, event) in enumerate(events) if is_start_event(event)]
    lives = (events[first:end] for first, end in zip(starts, [*starts[1:], None], strict=False))
    lines = [(format_seconds(time), line) for life in lives for time, line in _log_of(nodes, me, life)]
    if not lines:
        return []

    shown = lines
    if not everything:
        shown = [(time, line[:_MAX_WIDTH] + "..." * (len(line) > _MAX_WIDTH)) for time, line in lines[-_TAIL:]]
    width = max(len(time) for time, _ in shown)
    heading = f"standard error of node {me}{'' if shown == lines else ' (--all shows all of it)'}:"
    return [heading, *(f"  {time:>{width}}  {line}" for time, line in shown)]


def _log_of(nodes: NodeConfig, me: int, life: Sequence[TimedEvent]) -> Iterator[tuple[int, str]]:
    with closing(nodes.new_process(me)) as process, suppress(NodeError):  # the verdict has had its own replay
        for time, event in life:
            process.exchange([event])
            yield from ((time, line) for line in process.take_log())
