"""``HttpServer``: a server whose requests and replies are JSON over HTTP/1.1."""

import json
import re
from http import HTTPStatus
from typing import Any, NamedTuple
from urllib.parse import parse_qsl, unquote

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import position_of
from conclave.systems.programs.servers.server import Connection, Server

_REQUEST_LINE = re.compile(rb"([A-Z]+) (\S+) HTTP/1\.([01])\r\n")
_STATUS_LINE = re.compile(rb"HTTP/1\.[01] (\d+ [^\r]*)\r\n")
_CHUNK = re.compile(rb"([0-9a-fA-F]+)[^\r]*\r\n")
_BLANK_LINE = b"\r\n\r\n"
_PHRASES = {status.value: status.phrase for status in HTTPStatus}
_WITHOUT_BODY = (204, 304)


class HttpRequest(NamedTuple):
    """``path`` and ``query`` are decoded; the names of ``headers`` are in lower case."""

    method: str
    path: str
    query: dict[str, str]
    headers: dict[str, str]
    body: bytes

    def json(self) -> Any:
        """Return the value in the body, or None if that is empty."""
        return json.loads(self.body) if self.body else None


class HttpServer(Server):
    """A server for JSON over HTTP or HTTPS: a subclass sets ``port`` and defines ``respond``.

    A request has ``method``, ``path``, ``query``, ``headers``, ``body`` and ``json()``.

    Example::

        from urllib.request import urlopen

        class FirstWins(HttpServer):
            port = 8500

            def respond(self, request):
                return 200, self.disk.setdefault("first", int(request.query["node"]))

        class Node(Program):
            store = Party("store", actor=FirstWins)
            claims = ("uniqueness",)

            def main(self):
                with urlopen(f"http://localhost:8500/leader?node={self.me}") as reply:
                    self.leader = int(reply.read())
    """

    # These are replaced, never changed. So a subclass need not call ``on_start`` of this class.
    _unread: tuple[tuple[Connection, bytes], ...] = ()

    def respond(self, request: HttpRequest) -> tuple[int, Any] | tuple[int, Any, dict[str, str]]:
        """Return the status, the body, and optionally headers. The body is sent as JSON, unless it is bytes."""
        self.refuse(f"{request.method} {request.path}", "define respond(self, request)")

    def on_data(self, connection: Connection, data: bytes) -> None:
        data = dict(self._unread).get(connection, b"") + data
        while _BLANK_LINE in data or not _may_begin_request(data):
            if not _REQUEST_LINE.match(data):
                self.refuse(f"{data[:40]!r}", "it speaks HTTP/1.1")
            parsed = _first_request(data)
            if parsed is None:
                break

            request, is_last, data = parsed
            self.write(connection, self._reply(request, is_last))
            if is_last:
                self.hang_up(connection)
                data = b""
        self._keep(connection, data)

    def on_close(self, connection: Connection) -> None:
        self._keep(connection, b"")

    def _keep(self, connection: Connection, data: bytes) -> None:
        unread = dict(self._unread) | {connection: data}
        self._unread = tuple(sorted((who, rest) for who, rest in unread.items() if rest))
        if not self._unread:
            del self._unread  # the state is the one that the server began with

    def _reply(self, request: HttpRequest, is_last: bool) -> bytes:
        result: Any = self.respond(request)
        if not (isinstance(result, tuple) and len(result) in (2, 3) and isinstance(result[0], int)):
            problem = f"respond returns {result!r} for {request.method} {request.path}"
            remedy = "return the status and the body, as in: return 200, True"
            raise ModelMistake(problem, remedy, position_of(type(self).respond))

        status = int(result[0])
        body = result[1]
        headers = {}
        if status in _WITHOUT_BODY:
            body = b""
        elif not isinstance(body, bytes):
            body = json.dumps(body, separators=(",", ":")).encode()
            headers["Content-Type"] = "application/json"
        headers["Content-Length"] = str(len(body))
        if is_last:
            headers["Connection"] = "close"
        headers.update(*result[2:])

        lines = [f"HTTP/1.1 {status} {_PHRASES.get(status, '')}", *(f"{name}: {v}" for name, v in headers.items())]
        head = "\r\n".join(lines).encode("latin-1") + _BLANK_LINE
        return head if request.method == "HEAD" else head + body

    @staticmethod
    def describe(data: bytes, is_request: bool) -> str | None:
        if line := _REQUEST_LINE.match(data):
            first = b"%b %b" % (line[1], line[2])
        elif line := _STATUS_LINE.match(data):
            first = line[1]
        else:
            return None
        body = data.partition(_BLANK_LINE)[2]
        return " ".join((first + b" " + body).decode(errors="replace").split())


def _may_begin_request(data: bytes) -> bool:
    if b"\n" in data:
        return bool(_REQUEST_LINE.match(data))
    return bool(re.fullmatch(rb"[A-Z]*( [ -~]*\r?)?", data))


def _first_request(data: bytes) -> tuple[HttpRequest, bool, bytes] | None:
    """Split off a request, with whether it is the last of its connection. Return None if it is incomplete."""
    head, _, rest = data.partition(_BLANK_LINE)
    first, *lines = head.decode("latin-1").split("\r\n")
    method, target, version = first.split(" ")
    headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}

    if headers.get("transfer-encoding", "").lower() == "chunked":
        split = _join_chunks(rest)
    else:
        size = int(headers.get("content-length", 0))
        split = (rest[:size], rest[size:]) if len(rest) >= size else None
    if split is None:
        return None

    path, _, query = re.sub(r"^https?://[^/]*", "", target).partition("?")
    request = HttpRequest(method, unquote(path), dict(parse_qsl(query, keep_blank_values=True)), headers, split[0])
    is_last = version == "HTTP/1.0" or "close" in headers.get("connection", "").lower()
    return request, is_last, split[1]


def _join_chunks(data: bytes) -> tuple[bytes, bytes] | None:
    body = b""
    while header := _CHUNK.match(data):
        size = int(header[1], 16)
        end = header.end() + size + len(b"\r\n")
        if len(data) < end:
            return None
        body += data[header.end() : header.end() + size]
        data = data[end:]
        if size == 0:
            return body, data
    return None
