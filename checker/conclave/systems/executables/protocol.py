"""The protocol of executable nodes: events as lines, and the validation of replies.

Messages, disks and states are kept as canonical JSON text, so they can be hashed, compared and sent as they are.
"""

import json
import math
from collections.abc import Mapping, Sequence
from operator import attrgetter
from typing import Any, NamedTuple

from conclave.base.masking import masked
from conclave.base.numerals import plural
from conclave.language.diagnostics.mistakes import did_you_mean
from conclave.semantics.traces.trace_text import one_line

VERSION = 1
REPLY_SECONDS = 5
"""The default of the real time that a node has for a reply."""

MAX_NUMBER = 2**53
"""The largest term or time. Up to here, every language reads whole numbers exactly."""
MAX_DEPTH = 100
"""How deeply a reply may nest lists and objects. Code that walks a value can then use recursion."""
_MAX_QUOTE = 200
_DETERMINISM_REMEDIES = (
    'Seed all random numbers from the "seed" of the event "start", and read no real clock.',
    "Do not depend on the order of a hash map.",
    'In Go, set environment = {"GOMAXPROCS": "1"}, and call runtime.Gosched() after each read.',
    'If the node replies "reusable": true, then "start" must reset all its variables.',
)
_SHOWN_EVENTS = 10

_START = b'{"event":"start"'
_KEYS = frozenset({"send", "timers", "disk", "leader", "term", "values", "state"})
_START_KEYS = _KEYS | {"advance", "reusable", "refusals"}
_SEND_KEYS = frozenset({"to", "message", "label"})
_LOGS = "Standard output is only for replies, each one JSON object on one line. Write logs to standard error."

Json = str
"""A JSON value as text, in the form that ``canonical`` gives it."""

canonical = json.JSONEncoder(separators=(",", ":"), sort_keys=True, allow_nan=False).encode
"""Return the same text for equal JSON values."""


class BadReply(Exception):
    """A line violates the protocol."""

    def __init__(self, problem: str, remedy: str = "") -> None:
        super().__init__(problem)
        self.problem = problem
        self.remedy = remedy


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
    """A node's answer to an event. ``disk``, ``state`` and ``advance`` are None if they are left out.

    ``send`` is sorted by target, since only the order on each link matters.
    """

    send: tuple[Send, ...]
    timers: dict[str, Timer | None]
    disk: Json | None
    leader: int | None
    term: int
    values: dict[str, Any]
    state: Json | None
    advance: int | None
    reusable: bool
    refusals: bool = False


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


def refused_event(target: int, message: Json) -> bytes:
    """Return the event that a node's own message has not been delivered, since its target is down."""
    return f'{{"event":"refused","to":{target},"message":{message}}}\n'.encode()


def timer_event(name: str) -> bytes:
    """Return the event that a timer has expired."""
    return f'{{"event":"timer","name":{canonical(name)}}}\n'.encode()


def advance_event(milliseconds: int) -> bytes:
    """Return the event that time has passed."""
    return b'{"event":"advance","by":%d}\n' % milliseconds


def is_start_event(event: bytes) -> bool:
    return event.startswith(_START)


def quoted(line: bytes | str) -> str:
    """Return the beginning of a node's text, as one line that is safe to print."""
    text = line if isinstance(line, str) else line.decode(errors="backslashreplace")
    text = masked(text).rstrip("\r\n")
    return one_line(text[:_MAX_QUOTE]) + ("..." if len(text) > _MAX_QUOTE else "")


def other_replies(history: Sequence[bytes], one: Reply, other: Reply) -> str:
    """Return the error text for a node that has answered the last event of the same history in two ways."""
    lines = [
        f"the node is not deterministic: it gave two different replies after the same {plural(len(history), 'event')}"
    ]
    if len(history) > _SHOWN_EVENTS:
        lines.append("...")
    lines += map(quoted, history[-_SHOWN_EVENTS:])

    for key, first, second in zip(Reply._fields, _as_json(one), _as_json(other), strict=True):
        if first != second:
            same = next((k for k, pair in enumerate(zip(first, second, strict=False)) if pair[0] != pair[1]), 0)
            skipped = same - _MAX_QUOTE // 4 if same > _MAX_QUOTE // 2 else 0
            dots = "..." if skipped else ""
            lines += [f'"{key}" was once {dots}{quoted(first[skipped:])}', f"and once {dots}{quoted(second[skipped:])}"]
    return "\n    ".join([*lines, *_DETERMINISM_REMEDIES])


def other_run(name: str) -> str:
    """Return the error text for a run that has decided a property, and has not done so again on new processes."""
    problem = f"the node is not deterministic: a run has decided '{name}', but does not repeat on new processes"
    return "\n    ".join([problem, *_DETERMINISM_REMEDIES])


def _as_json(reply: Reply) -> list[Json]:
    send = [{"to": one.to, "message": json.loads(one.message), "label": one.label} for one in reply.send]
    texts = {key: canonical(value) for key, value in reply._asdict().items()}
    texts |= {"send": canonical(send), "disk": reply.disk or "left out", "state": reply.state or "left out"}
    return list(texts.values())


def parse_reply(line: bytes, n: int, parties: int = 0, is_start: bool = False) -> Reply:
    """Return the reply on a line from one of ``n`` nodes, or raise ``BadReply``."""
    reply = _decoded(line)
    if not reply.keys() <= (_START_KEYS if is_start else _KEYS):
        raise _unknown_key(reply, _START_KEYS if is_start else _KEYS, "the reply")

    leader = reply.get("leader")
    if leader is not None and (type(leader) is not int or not 0 <= leader < n):
        raise _wrong('"leader"', leader, f"the number of a node, from 0 to {n - 1}, or null for nobody")
    term = reply.get("term", 0)
    if not _is_count(term):
        raise _wrong('"term"', term, "a whole number from 0 to 2^53")
    values = reply.get("values")
    if values is not None and type(values) is not dict:
        raise _wrong('"values"', values, 'an object, such as {"commit": 7}')

    advance = reply.get("advance")
    if "advance" in reply and not (_is_count(advance) and advance):
        raise _wrong('"advance"', advance, "a whole number of milliseconds, at least 1")
    if is_start:
        for key in ("reusable", "refusals"):
            if type(reply.get(key, False)) is not bool:
                raise _wrong(f'"{key}"', reply[key], "true or false")

    return Reply(
        _sends(reply.get("send"), n + parties),
        _timers(reply.get("timers")),
        canonical(reply["disk"]) if "disk" in reply else None,
        leader,
        term,
        values or {},
        canonical(reply["state"]) if "state" in reply else None,
        advance,
        reply.get("reusable", False),
        reply.get("refusals", False),
    )


def _finite(text: str) -> float:
    number = float(text)
    if not math.isfinite(number):
        raise BadReply(f"the reply has the number {quoted(text)}, which is not finite", "Write it as a string.")
    return number


_decode = json.JSONDecoder(parse_float=_finite, parse_constant=_finite).decode


def _decoded(line: bytes) -> dict[str, Any]:
    try:
        reply = _decode(line.decode())
        is_deep = line.count(b"[") + line.count(b"{") > MAX_DEPTH and _depth(reply) > MAX_DEPTH
    except UnicodeDecodeError as error:
        raise BadReply(f"the reply is not UTF-8 at byte {error.start + 1}", "Encode binary data as Base64.") from None
    except json.JSONDecodeError as error:
        if not line.strip():
            raise BadReply("the reply is an empty line", f"{_LOGS} The shortest reply is {{}}.") from None
        raise BadReply(f"the reply is not JSON at column {error.colno}", _LOGS) from None
    except ValueError:
        raise BadReply("the reply has a number with too many digits", "Write it as a string.") from None
    except RecursionError:
        is_deep = True

    if is_deep:
        raise BadReply(f"the reply is nested more than {MAX_DEPTH} levels deep", "Write the deep part as a string.")
    if type(reply) is not dict:
        raise BadReply("the reply is not a JSON object", _LOGS)
    return reply


def _depth(value: object) -> int:
    depth = 0
    level = [value]
    while containers := [one for one in level if isinstance(one, list | dict)]:
        depth += 1
        level = [part for one in containers for part in (one.values() if isinstance(one, dict) else one)]
    return depth


def _sends(sends: object, targets: int) -> tuple[Send, ...]:
    if sends is None:
        return ()
    if type(sends) is not list:
        raise _wrong('"send"', sends, 'a list, such as [{"to": 1, "message": "hello"}]')

    found = []
    for index, send in enumerate(sends):
        if type(send) is not dict:
            raise _wrong(f"send[{index}]", send, 'an object with "to" and "message"')
        if not send.keys() <= _SEND_KEYS:
            raise _unknown_key(send, _SEND_KEYS, f"send[{index}]")
        if "to" not in send or "message" not in send:
            missing = "message" if "to" in send else "to"
            raise BadReply(f'send[{index}] has no "{missing}"', 'Each send needs "to" and "message", also for node 0.')

        to = send["to"]
        if type(to) is not int or not 0 <= to < targets:
            raise _wrong(f'"to" of send[{index}]', to, f"the number of a node or party, from 0 to {targets - 1}")
        label = send.get("label", "")
        if type(label) is not str:
            raise _wrong(f'"label" of send[{index}]', label, "a string")
        found.append(Send(to, canonical(send["message"]), label and one_line(masked(label))))
    found.sort(key=_target)
    return tuple(found)


_target = attrgetter("to")


def _timers(timers: object) -> dict[str, Timer | None]:
    if timers is None:
        return {}
    if type(timers) is not dict:
        raise _wrong('"timers"', timers, 'an object, such as {"election": [150, 300]}')
    return {name: _timer(name, length) for name, length in timers.items()}


def _timer(name: str, length: Any) -> Timer | None:
    if not name.isprintable():
        raise BadReply(f'the name of the timer "{quoted(name)}" has a control character', "Use a printable name.")
    if length is None:
        return None
    least, most = length if type(length) is list and len(length) == 2 else (length, length)
    if _is_count(least) and (most is None or (_is_count(most) and least <= most)):
        return Timer(least, most)
    expected = "whole milliseconds from 0 to 2^53, a range [least, most] or [least, null], or null to cancel it"
    raise _wrong(f'the timer "{quoted(name)}"', length, expected)


def _is_count(value: object) -> bool:
    return type(value) is int and 0 <= value <= MAX_NUMBER


def _wrong(place: str, value: object, expected: str) -> BadReply:
    return BadReply(f"{place} is {quoted(canonical(value))}", f"It must be {expected}.")


def _unknown_key(found: Mapping[str, Any], known: frozenset[str], place: str) -> BadReply:
    key = next(key for key in found if key not in known)
    if known is _KEYS and key in _START_KEYS:
        return BadReply(f'the reply has the key "{key}"', 'Only the one reply to the event "start" may have it.')
    hint = did_you_mean(key[:_MAX_QUOTE].lower(), known)
    remedy = f"The keys are {', '.join(sorted(known))}."
    if known is not _SEND_KEYS:
        remedy += ' Put your own data in "values", and write logs to standard error.'
    return BadReply(f'{place} has the unknown key "{quoted(key)}"{hint}', remedy)
