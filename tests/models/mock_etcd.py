"""Members of etcd on 127.0.0.1 that answer what Patroni's client asks, or misbehave as a test tells them to."""

from __future__ import annotations

import json
import time
from base64 import b64encode
from collections.abc import Callable
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event, Thread
from typing import Any, Literal

Reaction = float | Literal["silent", "refusing", "failing"]
"""The delay of a correct answer in seconds, or: no answer, a closed connection, or etcd's error "no leader"."""

SCOPE = "cluster"
PRIMARY = "primary"
_LEASE = "1"
_UNAVAILABLE = {"error": "etcdserver: no leader", "message": "etcdserver: no leader", "code": 14}


class MockEtcd:
    """A cluster in which ``PRIMARY`` holds the lock. Its threads end with the process.

    react: what a member, given by its index, does with a call such as "keepalive".
    calls: the name of each call that has arrived.
    renewals: the times at which the lease was renewed. The answer may come later.
    """

    def __init__(self, size: int) -> None:
        self.react: Callable[[int, str], Reaction] = lambda member, call: 0
        self.calls: list[str] = []
        self.renewals: list[float] = []
        self.hosts = [self._start(member) for member in range(size)]

    def _start(self, member: int) -> str:
        handler = type("Member", (_Member,), {"cluster": self, "index": member})
        server = ThreadingHTTPServer(("127.0.0.1", 0), handler)
        Thread(target=server.serve_forever, args=(3600,), daemon=True).start()
        return f"127.0.0.1:{server.server_port}"

    def execute(self, call: str) -> dict[str, Any]:
        if call == "keepalive":
            self.renewals.append(time.monotonic())
        key, value = (b64encode(text.encode()).decode() for text in (f"/service/{SCOPE}/leader", PRIMARY))
        answers: dict[str, dict[str, Any]] = {
            "version": {"etcdserver": "3.5.0", "etcdcluster": "3.5.0"},
            "list": {"members": [{"clientURLs": [f"http://{host}"]} for host in self.hosts]},
            "grant": {"ID": _LEASE},
            "keepalive": {"result": {"TTL": "30"}},
            "range": {"kvs": [{"key": key, "value": value, "lease": _LEASE, "mod_revision": "1"}]},
        }
        return {"header": {"revision": "1"}, **answers.get(call, {})}


class _Member(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    cluster: MockEtcd
    index: int

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        call = self.path.rpartition("/")[2]
        self.cluster.calls.append(call)
        reaction = self.cluster.react(self.index, call)

        if reaction == "refusing":
            self.close_connection = True
        elif reaction == "failing":
            self._answer(503, _UNAVAILABLE)
        elif reaction == "silent":
            Event().wait()
        elif call == "watch":  # a stream without events
            self.send_response(200)
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
            Event().wait()
        else:
            answer = self.cluster.execute(call)
            time.sleep(reaction)
            self._answer(200, answer)

    def do_GET(self) -> None:
        self.do_POST()

    def _answer(self, status: int, answer: dict[str, Any]) -> None:
        body = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def handle(self) -> None:
        with suppress(ConnectionError):  # the client has given up
            super().handle()

    def log_message(self, format: str, *args: Any) -> None:
        """Print nothing."""
