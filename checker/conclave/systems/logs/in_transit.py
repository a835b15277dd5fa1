"""Adds the messages in transit to a run that the search found with empty links."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from conclave.language.model import State
from conclave.language.types import Plain
from conclave.runs.interpreter import Message
from conclave.systems.logs.hidden_steps import MatchedStep
from conclave.systems.logs.sent_messages import SentMessages


def with_messages_in_transit(history: SentMessages, moves: Sequence[MatchedStep]) -> list[MatchedStep]:
    """Keep each message in transit from its sending to its last receipt. One that never arrives is lost at once."""
    sent: dict[Message, int] = {}
    until: dict[tuple[int, Message], int] = {}  # (sending step, message) -> last receiving step
    for k, move in enumerate(moves):
        taken = _received(history, move)
        if taken is not None and taken in sent:
            until[sent[taken], taken] = k
        sent |= dict.fromkeys(move.outcome.sent, k)
    result = []
    in_transit: dict[Message, int] = {}
    for k, move in enumerate(moves):
        taken = _received(history, move)
        arriving = [] if taken is None or taken in in_transit else [taken]
        before = _with_links(history, move.before, [*in_transit, *arriving])
        in_transit = {message: last for message, last in in_transit.items() if last != k}
        in_transit |= {message: until[k, message] for message in move.outcome.sent if (k, message) in until}
        assert move.outcome.state is not None
        after = _with_links(history, move.outcome.state, list(in_transit))
        result.append(replace(move, before=before, outcome=replace(move.outcome, state=after)))
    return result


def _received(history: SentMessages, move: MatchedStep) -> Message | None:
    network = history.matcher.rules[move.outcome.step.rule].network
    if network is None:
        return None
    target, source, content = (argument.value for argument in move.outcome.step.arguments[:3])
    return Message(network, source, target, content)


def _with_links(history: SentMessages, state: State, messages: Sequence[Message]) -> State:
    """Return ``state`` with exactly these messages in transit."""
    for name, index in history.variable_indexes.items():
        links = history.networks[name]

        def link(source: Plain, target: Plain, name: str = name) -> Plain:
            contents = [m.content for m in messages if (m.network, m.source, m.target) == (name, source, target)]
            return links.link.canonical(contents) if contents else ()  # type: ignore[attr-defined]  # noqa: B023

        table = tuple(tuple(link(source, target) for target in links.node) for source in links.node)
        state = (*state[:index], table, *state[index + 1 :])
    return state
