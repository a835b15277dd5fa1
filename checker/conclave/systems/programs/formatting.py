"""Formats the packets and the state of a program."""

import linecache
import os
import re
import textwrap
from collections import defaultdict
from collections.abc import Iterable
from typing import TYPE_CHECKING, cast

from conclave.base.masking import MASK, masked, masked_bytes
from conclave.systems.actors.formatting import election_parts, flatten, format_message, format_value, has_type
from conclave.systems.programs.machine import pids
from conclave.systems.programs.machine.file_system import INTERRUPT
from conclave.systems.programs.machine.packets import Datagram, FileCall, FileResult, Reset, Segment
from conclave.systems.programs.machine.scheduler import Phrase
from conclave.systems.programs.machine.volume import Opened, Status
from conclave.systems.programs.pickles import format_pickles

if TYPE_CHECKING:
    from conclave.systems.programs.process import ProgramProcess
    from conclave.systems.programs.servers.server import Server

_MAX_WORD = 36
_MAX_PAYLOAD = 160
_WORD = rb"\$\d+\r\n.*\r\n"
_AUTH = rb"\$4\r\nAUTH\r\n"
_REDIS_LOGIN = re.compile(rb"(?i)(\*2\r\n%b|(?:\*3|\nHELLO\r\n\$1\r\n\d)\r\n%b%b)%b" % (_AUTH, _AUTH, _WORD, _WORD))
_RESP = re.compile(rb"([*$%>:]-?\d+|_|[+-][A-Z].*?)\r\n(.*\r\n)?", re.DOTALL)


def format_packet(message: object, servers: Iterable[type[Server]] = ()) -> str:
    """Format a packet, or the message of an actor that is no program."""
    if isinstance(message, Datagram):
        return "[port unreachable]" if message.is_refusal else format_bytes(message.data)
    if isinstance(message, Segment):
        return _format_segment(message, servers)
    if isinstance(message, Reset):
        return "[connection reset]"
    if isinstance(message, FileCall):
        return masked(_format_call(message))
    if isinstance(message, FileResult):
        return masked(_format_result(message))
    return format_message(message)


def _format_call(call: FileCall) -> str:
    if call.name == INTERRUPT:
        return "stop waiting for the lock"
    target = call.arguments[0] if call.arguments else ""
    words = [call.name.replace("_", " "), f"file {target}" if isinstance(target, int) else target]
    if call.name == "open":
        words += [name for name in ("O_CREAT", "O_EXCL", "O_TRUNC") if call.arguments[1] & getattr(os, name)]
    elif call.name in ("link", "rename"):
        words += ["to", call.arguments[1]]
    elif call.name == "write":
        words.append(format_bytes(call.arguments[2]))
    elif call.name in ("lock", "wait_for_lock") and not call.arguments[1][-1]:
        words.append("(shared)")
    return " ".join(filter(None, words))


def _format_result(result: FileResult) -> str:
    if result.error:
        return os.strerror(result.error).lower()
    if result.name in ("lock", "wait_for_lock"):
        return "locked" if result.value else "not locked"
    if result.name == pids.FIND:
        return "exists" if result.value else "no such process"
    if isinstance(result.value, bytes):
        return format_bytes(result.value)
    if isinstance(result.value, Opened):
        return f"opened as file {result.value.handle}"
    if isinstance(result.value, Status):
        return "exists"
    if result.name == "listdir":
        return ", ".join(entry[0] for entry in result.value) or "empty"
    return "done"


def _format_segment(segment: Segment, servers: Iterable[type[Server]]) -> str:
    parts = []
    if segment.opens:
        parts.append(f"[connect to {segment.opens}]")
    if segment.data:
        texts = (server.describe(segment.data, segment.from_client) for server in servers)
        parts.append(masked(next(filter(None, texts), "")) or format_bytes(segment.data))
    if segment.resets:
        parts.append("[reset]")
    elif segment.closes:
        parts.append("[close]")
    elif segment.ends:
        parts.append("[end of data]")
    return " ".join(parts)


def _without_length_prefix(data: bytes) -> bytes:
    for width in (2, 4, 8):
        payload = data[width:]
        if payload and int.from_bytes(data[:width]) == len(payload):
            return payload
    return data


def without_redis_passwords(data: bytes) -> bytes:
    """Mask the last argument of ``AUTH``, and the password in ``HELLO``."""
    return _REDIS_LOGIN.sub(rb"\1$3\r\n%b\r\n" % MASK.encode(), data)


def format_bytes(data: bytes) -> str:
    """Format text, which includes JSON, as it is; Redis's protocol without its framing; a pickle by its value."""
    payload = _without_length_prefix(data)
    text = masked_bytes(without_redis_passwords(payload))

    if _RESP.fullmatch(text):
        lines = (re.sub(rb"^[+:-]", b"", re.sub(rb"^(_|[$*]-1)$", b"nil", line)) for line in text.split(b"\r\n"))
        words = [b" ".join(line.split()) for line in lines if line and not re.fullmatch(rb"[*$%>~]\d+", line)]
        text = b" ".join(word if len(word) <= _MAX_WORD else word[: _MAX_WORD // 2] + b"..." for word in words)

    decoded = text.decode(errors="replace").rstrip("\r\n").replace("\r\n", "\n").replace("\n", " ⏎ ")
    is_text = decoded.strip() and decoded.isprintable() and "\ufffd" not in decoded
    shown = decoded if is_text else format_pickles(payload) or repr(data.removesuffix(payload) + text)
    return shown if len(shown) <= _MAX_PAYLOAD else f"{shown[:_MAX_PAYLOAD]}..."


def format_program(process: ProgramProcess) -> dict[str, str]:
    """Return by name the variables and files of a program, and the line at which each thread or task waits."""
    inspector = process.inspector
    stacks = inspector.stacks()  # it walks through all objects
    parts = dict(flatten("", inspector.variables(stacks=stacks), 2, {id(process.actor)}, inspector.is_own))
    if process.actor is not None:
        parts |= election_parts(process.actor)

    places = defaultdict[str, list[str]](list)
    for name, position in inspector.waits(stacks):
        source = textwrap.shorten(masked(linecache.getline(position.file, position.line)).partition("  #")[0], 60)
        places[f"{name} waits at"].append(f"{os.path.basename(position.file)}:{position.line} `{source}`")
    parts |= {name: " and ".join(sorted(lines)) for name, lines in places.items()}
    return parts | format_files(process)


def format_files(process: ProgramProcess) -> dict[str, str]:
    files = {key: format_bytes(v) if type(v) is bytes else format_value(v) for key, v in process.disk.items()}
    return {f"disk[{format_value(key)}]": text for key, text in files.items()}


def format_option(option: object) -> str:
    """A phrase keeps its class, which tells a timeline how to show it."""
    return cast(Phrase, option) if has_type(option, Phrase) else format_value(option)
