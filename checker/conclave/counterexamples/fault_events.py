"""What befalls nodes and messages in a run, in words: who is down, stands still or is cut off, and what gets lost."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from conclave.counterexamples.why_lasso import names_of
from conclave.language.data_types import ClassType, UnionType
from conclave.language.model import State
from conclave.language.tables import has_tables
from conclave.language.types import Plain
from conclave.runs.arrows import Arrow, Fate, arrows_of
from conclave.runs.interpreter import Message
from conclave.runs.trace import Trace, TraceStep
from conclave.runs.words import content_words, node_name, short_node_name

_ALWAYS = "from the start"


class Plights:
    """The words about one run. Steps are known by their numbers."""

    def __init__(self, trace: Trace) -> None:
        self.trace, self.model = trace, trace.model
        self.arrows = arrows_of(trace)

    def ask(self, state: State | None, question: str, *arguments: Plain) -> object:
        """What a method of the model says in a state; None where it cannot tell."""
        try:
            answer: object = None if state is None else self.trace.view(state, question, *arguments)
        except Exception:
            return None  # a view that fails explains nothing
        return answer

    def name(self, party: Plain) -> str:
        """What a party is called."""
        return node_name(self.model, party)

    def short(self, party: Plain) -> str:
        """The same in the fewest words."""
        return short_node_name(self.model, party)

    # Messages.

    def said(self, message: Message) -> str:
        """``VOTE (term=1)``; a message without a name by its content: ``the message 3``."""
        if message.content is None:
            return "the message"
        words = content_words(self.model, message)
        is_class = isinstance(self.model.networks[message.network].carries, ClassType | UnionType)
        if is_class or has_tables(self.model):  # the words are the repr of a Python object
            return f"the message {words}" if not words[:1].isalpha() else words
        kind, _, rest = words.partition(", ")
        if "=" in kind or kind.lstrip("-").isdigit() or kind in ("True", "False"):
            return f"the message ({words})" if rest else f"the message {words}"
        return f"{kind} ({rest})" if rest else kind

    def message(self, message: Message) -> str:
        """The same with its ends."""
        return f"{self.said(message)} from {self.name(message.source)} to {self.name(message.target)}"

    def lost(self, arrow: Arrow) -> str:
        """Where a message is lost, and why."""
        assert arrow.end is not None
        source, target = arrow.message.source, arrow.message.target
        state = self.trace.states[min(arrow.end, len(self.trace.states) - 1)]
        why = ""
        if self.turned(self.trace.steps[arrow.end - 1]) == target is not None:
            return f"{self.message(arrow.message)} is lost in step {arrow.end}, when {self.name(target)} goes down"
        if self.is_down(state, target):
            why = f", as {self.down(target, arrow.end)}"
        elif self.is_cut(state, source, target):
            why = f", as {self.cut(source, target, arrow.end)}"
        return f"{self.message(arrow.message)} is lost in step {arrow.end}{why}"

    def out_of_order(self, arrow: Arrow) -> str:
        """That a message arrives twice, or before one that was sent earlier; empty where it does neither."""
        if arrow.doubled is not None:
            return f"{self.message(arrow.message)} is duplicated in step {arrow.doubled}"
        other = self.overtaken(arrow)
        return "" if other is None else f"{self.message(arrow.message)} overtakes {self.said(other.message)}"

    def overtaken(self, arrow: Arrow) -> Arrow | None:
        """An earlier message of the same link that has not arrived when this one does."""
        if arrow.end is None or arrow.fate is not Fate.RECEIVED:
            return None
        if self.model.networks[arrow.message.network].forgets_nothing:
            return None
        for other in self.arrows[: self.arrows.index(arrow)]:
            is_late = other.doubled is None and (other.end is None or other.end > arrow.end)
            if is_late and _ends(other.message) == _ends(arrow.message):
                return other
        return None

    # Nodes and links.

    def is_down(self, state: State | None, party: Plain) -> bool:
        """Whether a party is down."""
        return self.ask(state, "is_up", party) is False

    def is_paused(self, state: State | None, node: Plain) -> bool:
        """Whether a node stands still."""
        return self.ask(state, "is_paused", node) is True

    def is_cut(self, state: State | None, source: Plain, target: Plain) -> bool:
        """Whether nothing gets from one party to the other."""
        return self.ask(state, "reaches", source, target) is False

    def is_suspected(self, state: State | None, by: Plain, node: Plain) -> bool:
        """Whether a node takes another one for dead that is up and within reach."""
        is_right = self.is_down(state, node) or self.is_cut(state, by, node) or self.is_cut(state, node, by)
        return not is_right and self.ask(state, "suspects", by, node) is True

    def turned(self, step: TraceStep) -> Plain | None:
        """Who goes down or comes back in a step."""
        if step.actor is None or step.state is None:
            return None
        return step.actor if self.is_down(step.before, step.actor) != self.is_down(step.state, step.actor) else None

    def down(self, party: Plain, number: int) -> str:
        """Since when somebody is down who is so after a step, and until when."""
        return f"{self.name(party)} is down {self._while(lambda state: self.is_down(state, party), number)}"

    def paused(self, node: Plain, number: int) -> str:
        """The same of a node that stands still."""
        return f"{self.name(node)} is paused {self._while(lambda state: self.is_paused(state, node), number)}"

    def cut(self, source: Plain, target: Plain, number: int) -> str:
        """The same of parties that do not reach each other, or of which one does not reach the other."""
        state = self.trace.states[min(number, len(self.trace.states) - 1)]
        when = self._while(lambda one: self.is_cut(one, source, target), number)
        if self.is_cut(state, target, source):
            both = names_of(self.trace, (source, target))
            return f"{both} do not reach each other {when}" if when != _ALWAYS else f"{both} never reach each other"
        return f"{self.name(source)} does not reach {self.name(target)} {when}"

    def suspected(self, by: Plain, node: Plain, number: int) -> str:
        """The same of a node that wrongly takes another one for dead."""
        when = self._while(lambda state: self.is_suspected(state, by, node), number)
        return f"{self.name(by)} wrongly suspects {self.name(node)} {when}"

    def _while(self, holds: Callable[[State], bool], number: int) -> str:
        """From which step to which something holds that does so after step ``number``."""
        held = [holds(state) for state in self.trace.states]
        number = min(number, len(held) - 1)
        loop = held if self.trace.loop_start is None else held[self.trace.loop_start :]
        if self.trace.loop_start is not None and held[number] and len(set(loop)) > 1:
            return "again and again"
        first = next((k for k in range(number, 0, -1) if not held[k - 1]), 0)
        last = next((k for k in range(number, len(held)) if not held[k]), None)
        if last is None:
            return f"since step {first}" if first else _ALWAYS
        return f"from step {first} to {last}" if first else f"up to step {last}"

    def begun(self, step: TraceStep, otherwise: State | None) -> Iterator[str]:
        """What befalls somebody from a step on, but would not have in another state."""
        nodes, number = self.trace.nodes, step.number
        for i in nodes:
            for j in nodes:
                if i != j and self.is_cut(step.state, i, j) and not self.is_cut(otherwise, i, j):
                    yield self.cut(i, j, number)
                elif self.is_suspected(step.state, i, j) and not self.is_suspected(otherwise, i, j):
                    yield self.suspected(i, j, number)


def _ends(message: Message) -> tuple[str, Plain, Plain]:
    return message.network, message.source, message.target
