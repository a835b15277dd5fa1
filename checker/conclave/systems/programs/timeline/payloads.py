"""The words for the content of packets. Each is decoded by the protocol of its connection."""

import re
from collections.abc import Sequence
from datetime import UTC, datetime

from conclave.base.masking import masked
from conclave.semantics.traces.timeline import format_seconds
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.formatting import format_bytes, format_packet, without_redis_passwords
from conclave.systems.programs.machine.clock import WALL
from conclave.systems.programs.machine.packets import Datagram, FileCall, FileResult, Segment
from conclave.systems.programs.machine.volume import Opened
from conclave.systems.programs.servers.http_server import HttpServer
from conclave.systems.programs.servers.kubernetes_server import KubernetesServer
from conclave.systems.programs.servers.postgres.server import PostgresServer
from conclave.systems.programs.servers.postgres.wire import Conversation
from conclave.systems.programs.servers.redis_server import RedisServer, split_commands
from conclave.systems.programs.servers.server import Server
from conclave.systems.programs.timeline.moments import Letter, Moment

_REDIS_GREETINGS = (b"HELLO", b"CLIENT", b"AUTH")
_POSTGRES_GREETINGS = ("SSL?", "log in")

_RANDOM_ID = re.compile(r"(?<![0-9a-f])(?=[0-9-]*[a-f])([0-9a-f]{4})[0-9a-f]{4}[0-9a-f-]{3,}[0-9a-f](\.\.\.)?")
_RELATIVE = re.compile(r"(before )?\bnow(?:([+-][\d.e+]+)s)?(?![\w('\"=])")
_WALL_TIME = re.compile(r"(?<![\w.])1(?:700|699)\d{6}(?:\.\d+|(?P<milliseconds>\d{3}))?(?![\w.])")
_UPTIME = re.compile(r"(?<![\w.])\d{6,7}\.\d+(?![\w.])")
_DATE = re.compile(r"\b2023-11-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z|\+00(:00)?)?")
_ECHO = re.compile(r" (?!resourceVersion)\S+=(?:<[^>]*>|\S*)")
_NEAR = 1800
"""Seconds. The monotonic clocks of two processes are further apart."""


def with_plain_times(text: str) -> str:
    """Write the times of day as ``<3 s>``, in the time of the timeline."""

    def number(match: re.Match[str]) -> str:
        return _point(float(match[0]) / (1000 if match["milliseconds"] else 1) - WALL)

    def date(match: re.Match[str]) -> str:
        try:
            return _point(datetime.fromisoformat(match[0]).replace(tzinfo=UTC).timestamp() - WALL)
        except ValueError:
            return match[0]

    return _DATE.sub(date, _WALL_TIME.sub(number, text))


def with_own_times(text: str, now: int, uptime: int) -> str:
    """Also rewrite ``now+3s``, and the readings of a monotonic clock that has begun at ``uptime`` seconds."""

    def relative(match: re.Match[str]) -> str:
        return f"<{match[1] or ''}{format_seconds(now + round(float(match[2] or 0) * 1000))}>"

    def reading(match: re.Match[str]) -> str:
        seconds = float(match[0]) - uptime
        return _point(seconds) if -_NEAR < seconds < now / 1000 + _NEAR else match[0]

    return with_plain_times(_UPTIME.sub(reading, _RELATIVE.sub(relative, text)))


def _point(seconds: float) -> str:
    return f"<{format_seconds(round(seconds * 1000))}>"


def with_short_ids(text: str) -> str:
    return _RANDOM_ID.sub(r"\1…", text)


class Payloads:
    """The text of each packet of a run. It is empty for a segment without data.

    greetings: the requests by which a library sets up a connection or a statement, and their replies.
    """

    def __init__(self, config: ProgramConfig, moments: Sequence[Moment]) -> None:
        self._classes = config.classes
        self._texts: dict[Letter, str] = {}
        self.greetings: set[Letter] = set()
        self._conversations: dict[object, Conversation] = {}
        self._files: dict[tuple[int, int], str] = {}
        """The path of each open file, by process and handle."""

        for moment in moments:
            for letter in moment.sent:
                self._texts[letter] = with_plain_times(self._decode(letter))
                if letter.request in self.greetings and "ERROR" not in self._texts[letter]:
                    self.greetings.add(letter)
                if letter.request is not None and issubclass(config.classes[letter.source], KubernetesServer):
                    self._drop_echo(letter, self[letter.request])

    def _drop_echo(self, reply: Letter, request: str) -> None:
        """Kubernetes answers a write with the whole object."""
        self._texts[reply] = _ECHO.sub(lambda field: "" if field[0] in request else field[0], self._texts[reply])

    def __getitem__(self, letter: Letter) -> str:
        if letter not in self._texts:
            self._texts[letter] = with_plain_times(self._decode(letter))
        return self._texts[letter]

    def _decode(self, letter: Letter) -> str:
        packet = letter.packet
        if isinstance(packet, Segment):
            return self._decode_segment(letter, packet) if packet.data else ""
        if isinstance(packet, FileCall) and packet.arguments and type(packet.arguments[0]) is int:
            name = f"file {packet.arguments[0]}"
            return format_packet(packet).replace(name, self._files.get((letter.source, packet.arguments[0]), name), 1)
        if isinstance(packet, FileResult) and isinstance(packet.value, Opened) and letter.request is not None:
            self._files[letter.target, packet.value.handle] = letter.request.packet.arguments[0]
            return "opened"
        if isinstance(packet, Datagram) and not packet.is_refusal:
            return format_bytes(packet.data) or "an empty datagram"
        return format_packet(packet)

    def _decode_segment(self, letter: Letter, segment: Segment) -> str:
        server = self._classes[letter.target if segment.from_client else letter.source]
        text = None
        if issubclass(server, PostgresServer) and server.describe is PostgresServer.describe:
            conversation = self._conversations.setdefault(letter.channel, Conversation())
            text = conversation.describe(segment.data, segment.from_client)
            if segment.from_client and (text in _POSTGRES_GREETINGS or conversation.only_prepares):
                self.greetings.add(letter)
        elif issubclass(server, RedisServer) and segment.from_client:
            commands = split_commands(without_redis_passwords(segment.data))
            text = "; ".join(map(_format_command, commands))
            if commands and all(command[0].upper() in _REDIS_GREETINGS for command in commands if command):
                self.greetings.add(letter)
        elif issubclass(server, Server):
            text = server.describe(segment.data, segment.from_client)
        text = text or HttpServer.describe(segment.data, segment.from_client)
        return masked(text) if text else format_bytes(segment.data)


def _format_command(command: Sequence[bytes]) -> str:
    return " ".join(format_bytes(b" ".join(word.split())) for word in command)
