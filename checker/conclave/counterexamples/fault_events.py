"""Detects and describes the faults in a trace: crashes, pauses, partitions, wrong suspicions and message faults."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from conclave.counterexamples.why_lasso import describe_parties
from conclave.language.data_types import ClassType, UnionType
from conclave.language.model import State
from conclave.language.tables import has_tables
from conclave.language.types import Plain
from conclave.runs.arrows import Arrow, MessageOutcome, arrows_of
from conclave.runs.interpreter import Message
from conclave.runs.trace import Trace, TraceStep
from conclave.runs.trace_text import format_content, node_name, short_node_name

_FROM_THE_START = "from the start"


class FaultEvents:
    """Queries and English descriptions of the faults in one trace. Steps are identified by number."""

    def __init__(self, trace: Trace) -> None:
        self.trace, self.model = trace, trace.model
        self.arrows = arrows_of(trace)

    def query(self, state: State | None, view: str, *arguments: Plain) -> object:
        """Evaluate a method of the model in a state. Return None if the method is missing or raises."""
        try:
            value: object = None if state is None else self.trace.view(state, view, *arguments)
        except Exception:
            return None  # A broken view only costs an explanation.
        return value

    def name(self, party: Plain) -> str:
        return node_name(self.model, party)

    def short_name(self, party: Plain) -> str:
        return short_node_name(self.model, party)

    # Messages.

    def describe_content(self, message: Message) -> str:
        """Return text such as ``VOTE (term=1)``, or ``the message 3`` if the message has no name."""
        if message.content is None:
            return "the message"
        text = format_content(self.model, message)
        is_class = isinstance(self.model.networks[message.network].carries, ClassType | UnionType)
        if is_class or has_tables(self.model):  # The text is the repr of a Python object.
            return f"the message {text}" if not text[:1].isalpha() else text
        kind, _, rest = text.partition(", ")
        if "=" in kind or kind.lstrip("-").isdigit() or kind in ("True", "False"):
            return f"the message ({text})" if rest else f"the message {text}"
        return f"{kind} ({rest})" if rest else kind

    def describe_message(self, message: Message) -> str:
        return f"{self.describe_content(message)} from {self.name(message.source)} to {self.name(message.target)}"

    def describe_loss(self, arrow: Arrow) -> str:
        assert arrow.end is not None
        source, target = arrow.message.source, arrow.message.target
        state = self.trace.states[min(arrow.end, len(self.trace.states) - 1)]
        cause = ""
        if self.crashed_or_restarted(self.trace.steps[arrow.end - 1]) == target is not None:
            message = self.describe_message(arrow.message)
            return f"{message} is lost in step {arrow.end}, when {self.name(target)} goes down"
        if self.is_down(state, target):
            cause = f", as {self.describe_downtime(target, arrow.end)}"
        elif self.is_unreachable(state, source, target):
            cause = f", as {self.describe_partition(source, target, arrow.end)}"
        return f"{self.describe_message(arrow.message)} is lost in step {arrow.end}{cause}"

    def describe_reordering(self, arrow: Arrow) -> str:
        """Describe that a message is duplicated or overtakes another, or return "" if neither is the case."""
        if arrow.duplicated_at is not None:
            return f"{self.describe_message(arrow.message)} is duplicated in step {arrow.duplicated_at}"
        earlier = self.overtaken(arrow)
        if earlier is None:
            return ""
        return f"{self.describe_message(arrow.message)} overtakes {self.describe_content(earlier.message)}"

    def overtaken(self, arrow: Arrow) -> Arrow | None:
        """Return an earlier message on the same link that has not arrived when this one does."""
        if arrow.end is None or arrow.outcome is not MessageOutcome.RECEIVED:
            return None
        if self.model.networks[arrow.message.network].is_monotonic:
            return None
        for earlier in self.arrows[: self.arrows.index(arrow)]:
            is_late = earlier.duplicated_at is None and (earlier.end is None or earlier.end > arrow.end)
            if is_late and _link_of(earlier.message) == _link_of(arrow.message):
                return earlier
        return None

    # Nodes and links.

    def is_down(self, state: State | None, party: Plain) -> bool:
        return self.query(state, "is_up", party) is False

    def is_paused(self, state: State | None, node: Plain) -> bool:
        return self.query(state, "is_paused", node) is True

    def is_unreachable(self, state: State | None, source: Plain, target: Plain) -> bool:
        return self.query(state, "reaches", source, target) is False

    def wrongly_suspects(self, state: State | None, observer: Plain, node: Plain) -> bool:
        """Return whether ``observer`` suspects a node that is up and reachable."""
        is_cut_off = self.is_unreachable(state, observer, node) or self.is_unreachable(state, node, observer)
        is_justified = is_cut_off or self.is_down(state, node)
        return not is_justified and self.query(state, "suspects", observer, node) is True

    def crashed_or_restarted(self, step: TraceStep) -> Plain | None:
        """Return the party that crashes or restarts in a step, if any."""
        if step.actor is None or step.state is None:
            return None
        return step.actor if self.is_down(step.before, step.actor) != self.is_down(step.state, step.actor) else None

    def describe_downtime(self, party: Plain, number: int) -> str:
        """Describe the interval around step ``number`` in which a party is down."""
        return f"{self.name(party)} is down {self._describe_interval(lambda state: self.is_down(state, party), number)}"

    def describe_pause(self, node: Plain, number: int) -> str:
        when = self._describe_interval(lambda state: self.is_paused(state, node), number)
        return f"{self.name(node)} is paused {when}"

    def describe_partition(self, source: Plain, target: Plain, number: int) -> str:
        state = self.trace.states[min(number, len(self.trace.states) - 1)]
        when = self._describe_interval(lambda other_state: self.is_unreachable(other_state, source, target), number)
        if self.is_unreachable(state, target, source):
            names = describe_parties(self.trace, (source, target))
            if when == _FROM_THE_START:
                return f"{names} never reach each other"
            return f"{names} do not reach each other {when}"
        return f"{self.name(source)} does not reach {self.name(target)} {when}"

    def describe_suspicion(self, observer: Plain, node: Plain, number: int) -> str:
        when = self._describe_interval(lambda state: self.wrongly_suspects(state, observer, node), number)
        return f"{self.name(observer)} wrongly suspects {self.name(node)} {when}"

    def _describe_interval(self, holds: Callable[[State], bool], number: int) -> str:
        """Describe the maximal interval around step ``number`` in which a condition holds."""
        values = [holds(state) for state in self.trace.states]
        number = min(number, len(values) - 1)
        loop = values if self.trace.loop_start is None else values[self.trace.loop_start :]
        if self.trace.loop_start is not None and values[number] and len(set(loop)) > 1:
            return "again and again"
        first = next((k for k in range(number, 0, -1) if not values[k - 1]), 0)
        last = next((k for k in range(number, len(values)) if not values[k]), None)
        if last is None:
            return f"since step {first}" if first else _FROM_THE_START
        return f"from step {first} to {last}" if first else f"up to step {last}"

    def describe_new_faults(self, step: TraceStep, baseline: State | None) -> Iterator[str]:
        """Describe the partitions and wrong suspicions that hold after a step but not in ``baseline``."""
        nodes, number = self.trace.nodes, step.number
        for i in nodes:
            for j in nodes:
                if i != j and self.is_unreachable(step.state, i, j) and not self.is_unreachable(baseline, i, j):
                    yield self.describe_partition(i, j, number)
                elif self.wrongly_suspects(step.state, i, j) and not self.wrongly_suspects(baseline, i, j):
                    yield self.describe_suspicion(i, j, number)


def _link_of(message: Message) -> tuple[str, Plain, Plain]:
    return message.network, message.source, message.target
