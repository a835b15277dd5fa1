"""Counts messages under the schedule that textbooks assume. Start with ``with_textbook_count``.

Every node that can take a step initially takes one, in the order of the nodes. Then messages arrive in the order in
which they were sent, and other steps, such as timeouts, wait until none can arrive. No fault happens.
This leaves so few runs that the interpreter follows them all, even if the model is too large for a search.
"""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from conclave.base import budgets
from conclave.base.deadline import check_deadlines
from conclave.base.work import Allowance, spending
from conclave.checking.sizing import fit_sizes
from conclave.engines.liveness.graph.labels import is_tick
from conclave.language.model import Model, State
from conclave.language.network import Order
from conclave.language.rules import Fairness, RuleKind
from conclave.language.steps import Message, Step
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.costs import Bound, TextbookCount
from conclave.semantics.results.verdict import Run
from conclave.semantics.traces.replay import replay

_MAX_STEPS = 3000
"""A longer run probably has heartbeats, and never ends."""


class _NoCount(Exception):
    """The schedule does not apply, or one of its runs cannot be followed to its end."""


class _Point(NamedTuple):
    """``starts`` has the first steps of each node that has yet to start. ``in_transit`` begins with the oldest."""

    state: State
    starts: tuple[tuple[Step, ...], ...]
    in_transit: tuple[Message, ...] = ()
    sent: int = 0


def with_textbook_count(result: Run) -> Run:
    """Add the count, unless time or chance decides, a run does not end, or there are too many runs."""
    model = result.model
    is_scheduled = any(is_tick(rule) or any(p.is_random for p in rule.parameters) for rule in model.rules)
    # Counters are normalized in transit, so on an unordered link their values do not tell which message is older.
    has_unknown_ages = model.counting and any(links.order is not Order.FIFO for links in model.networks.values())
    if model.networks and Traits.of(model).has_editable_rules and not is_scheduled and not has_unknown_ages:
        with suppress(_NoCount):
            return replace(result, textbook=_Schedule(Rebinder.of(model).for_single_runs(fit_sizes)).count())
    return result


class _Schedule:
    def __init__(self, model: Model) -> None:
        self._model = model
        self._interpreter = Interpreter(model)
        self._receipts = [rule for rule in model.rules if rule.kind is RuleKind.RECEIVE]
        self._own = [rule for rule in model.rules if rule.kind is RuleKind.RULE]
        self._allowance = Allowance(budgets.TEXTBOOK_WORK, "the textbook's count")

    def count(self) -> TextbookCount:
        with spending(self._allowance):
            runs = {sent: (start, steps) for start in self._model.initial_states() for sent, steps in self._runs(start)}
        if not runs:
            raise _NoCount
        return TextbookCount(*(Bound(sent, replay(self._model, *runs[sent])) for sent in (min(runs), max(runs))))

    def _runs(self, initial: State) -> Iterator[tuple[int, tuple[Step, ...]]]:
        """Yield the number of messages and the steps of each run."""
        if any(self._interpreter.steps(initial, self._receipts)):  # nothing says in which order these were sent
            raise _NoCount
        stack = [(_Point(initial, self._starts(initial)), tuple[Step, ...]())]
        seen = set()
        while stack:
            check_deadlines()
            point, steps = stack.pop()
            if len(steps) > _MAX_STEPS or self._allowance.is_spent():
                raise _NoCount
            if point not in seen:
                seen.add(point)
                successors = next(filter(None, self._by_priority(point)), [])
                stack += [(after, (*steps, step)) for step, after in successors]
                if not successors:
                    yield point.sent, steps

    def _starts(self, state: State) -> tuple[tuple[Step, ...], ...]:
        by_node: dict[int, list[Step]] = {}
        for rule in self._own:
            for step in self._interpreter.steps(state, [rule]):
                if self._interpreter.is_enabled(state, step):
                    actor = None if rule.actor is None else step.arguments[rule.actor]
                    node = -1 if actor is None else list(actor.type.values()).index(actor.value)
                    by_node.setdefault(node, []).append(step)
        return tuple(tuple(by_node[node]) for node in sorted(by_node))

    def _by_priority(self, point: _Point) -> Iterator[list[tuple[Step, _Point]]]:
        """Yield the successors by each start, then by each message, and last by the steps that have waited."""
        for k, steps in enumerate(point.starts, 1):
            yield self._take(steps, point._replace(starts=point.starts[k:]))

        point = point._replace(starts=())
        for k, message in enumerate(point.in_transit):
            rest = point.in_transit[:k] + point.in_transit[k + 1 :]
            yield self._take(self._deliveries(point.state, message), point._replace(in_transit=rest))

        fair = [rule for rule in self._own if rule.fairness is not Fairness.NONE]
        yield [one for one in self._take(self._interpreter.steps(point.state, fair), point) if one[1] != point]

    def _deliveries(self, state: State, message: Message) -> Iterator[Step]:
        is_fifo = self._model.networks[message.network].order is Order.FIFO
        for step in self._interpreter.steps(state, [r for r in self._receipts if r.network == message.network]):
            target, source, content = (argument.value for argument in step.arguments[:3])
            if (source, target) == (message.source, message.target) and (is_fifo or content == message.content):
                yield step

    def _take(self, steps: Iterable[Step], point: _Point) -> list[tuple[Step, _Point]]:
        successors = []
        for step in steps:
            outcome = self._interpreter.perform(point.state, step)
            if outcome is not None and outcome.state is not None:
                in_transit = (*point.in_transit, *(message for message in outcome.sent if not message.vanished))
                after = _Point(outcome.state, point.starts, in_transit, point.sent + len(outcome.sent))
                successors.append((step, after))
            elif self._interpreter.is_enabled(point.state, step):  # a model error, or a bound cuts it off
                raise _NoCount
        return successors
