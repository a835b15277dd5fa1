"""The protocol of executable nodes: events as lines, and the validation of replies.

Messages, disks and states are kept as canonical JSON text, so they can be hashed, compared and sent as they are.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, NamedTuple

VERSION = 1

Json = str
"""A JSON value as text, in the form that ``canonical`` gives it."""

canonical = json.JSONEncoder(separators=(",", ":"), sort_keys=True, allow_nan=False).encode
"""Return the same text for equal JSON values."""


class BadReply(Exception):
    """A line violates the protocol. The message has the problem and the remedy."""


class Send(NamedTuple):
    """A message that a node sends. The label is empty if the node gives none."""

    to: int
    message: Json
    label: str


class Timer(NamedTuple):
    """The range of a timer's length in milliseconds. ``most`` is None if the timer may expire at any later time."""

    least: int
    most: int | None


class Reply(NamedTuple):
    """A node's answer to an event. ``disk``, ``state`` and ``advance`` are None if they are left out."""

    send: tuple[Send, ...]
    timers: dict[str, Timer | None]
    disk: Json | None
    leader: int | None
    term: int
    values: dict[str, Any]
    state: Json | None
    advance: int | None
    reusable: bool


def start_event(
    me: int, n: int, parameters: Mapping[str, Any], parties: Mapping[str, int], disk: Json | None, seed: int, now: int
) -> bytes:
    """Return the first event of a life."""
    return (
        f'{{"event":"start","protocol":{VERSION},"me":{me},"n":{n},"parameters":{canonical(dict(parameters))},'
        f'"parties":{canonical(dict(parties))},"disk":{disk or "null"},"seed":{seed},"now":{now}}}\n'
    ).encode()


def message_event(sender: int, message: Json) -> bytes:
    """Return the event that delivers a message."""
    return f'{{"event":"message","from":{sender},"message":{message}}}\n'.encode()


def timer_event(name: str) -> bytes:
    """Return the event that a timer has expired."""
    return f'{{"event":"timer","name":{canonical(name)}}}\n'.encode()


def advance_event(milliseconds: int) -> bytes:
    """Return the event that time has passed."""
    return b'{"event":"advance","by":%d}\n' % milliseconds


def parse_reply(line: bytes, n: int, parties: int = 0, is_start: bool = False) -> Reply:
    """Return the reply on a line from one of ``n`` nodes, or raise ``BadReply``."""
    try:
        reply = json.loads(line)
    except ValueError as error:
        raise BadReply(str(error)) from None
    timers = {
        name: None if length is None else Timer(*length) if isinstance(length, list) else Timer(length, length)
        for name, length in (reply.get("timers") or {}).items()
    }
    return Reply(
        tuple(Send(one["to"], canonical(one["message"]), one.get("label", "")) for one in reply.get("send") or ()),
        timers,
        canonical(reply["disk"]) if "disk" in reply else None,
        reply.get("leader"),
        reply.get("term", 0),
        reply.get("values") or {},
        canonical(reply["state"]) if "state" in reply else None,
        reply.get("advance"),
        reply.get("reusable", False),
    )
