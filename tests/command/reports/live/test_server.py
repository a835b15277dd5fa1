"""The server: reachable on this machine only, deaf to whoever does not know the token, and right in its answers."""

from __future__ import annotations

import http.client
import json
import socket
import struct
import threading
from collections.abc import Iterator
from typing import Any

import pytest

from conclave.command.reports.live.server import LiveServer
from conclave.command.reports.live.session import ExplorerSession
from conclave.language.properties import Property, Scope
from conclave.semantics.results.model_properties import state_properties
from conclave.specs.election import uniqueness
from tests.command.reports.examples import Hasty, Served, made_run, two_leaders


@pytest.fixture
def server() -> Iterator[LiveServer]:
    session = ExplorerSession(
        Hasty(n=3), [Property("uniqueness", Scope.ALWAYS, uniqueness)], lambda: made_run(two_leaders())
    )
    with LiveServer(session, "hasty n=3", "an election") as made:
        threading.Thread(target=made.serve_forever, args=(0.02,), daemon=True).start()
        yield made
        made.shutdown()


def request(
    server: LiveServer, method: str, path: str, body: bytes = b"{}", **headers: str
) -> tuple[int, bytes, http.client.HTTPMessage]:
    connection = http.client.HTTPConnection("127.0.0.1", server.server_port, timeout=60)
    given = {name.replace("_", "-"): value for name, value in headers.items()}
    connection.request(method, path, body if method == "POST" else None, given)
    answer = connection.getresponse()
    return answer.status, answer.read(), answer.headers


def asked(server: LiveServer, question: str, **data: Any) -> Any:
    status, body, _ = request(server, "POST", f"/{server.token}/{question}", json.dumps(data).encode())
    assert status == 200
    return json.loads(body)


def test_only_on_this_machine(server: LiveServer) -> None:
    assert server.server_address[0] == "127.0.0.1"
    assert server.server_port != 0
    assert server.address == f"http://127.0.0.1:{server.server_port}/{server.token}/"
    assert len(server.token) >= 32


def test_without_the_token_there_is_nothing(server: LiveServer) -> None:
    for path in ("/", "/start", "/wrong/start", f"/{server.token[:-1]}/start", f"/{server.token}", "/%00/start"):
        assert request(server, "POST", path)[0] == 404
        assert request(server, "GET", path)[0] == 404
    assert request(server, "GET", f"/{server.token}/")[0] == 200
    assert request(server, "GET", f"/{server.token}/start")[0] == 404
    assert request(server, "POST", f"/{server.token}/nothing")[0] == 404


def test_other_hosts_and_origins_are_refused(server: LiveServer) -> None:
    path = f"/{server.token}/start"
    assert request(server, "POST", path, Host="evil.example:80")[0] == 404
    assert request(server, "POST", path, Origin="https://evil.example")[0] == 404
    assert request(server, "POST", path, Origin="null")[0] == 404
    assert request(server, "POST", path, Origin=f"http://127.0.0.1:{server.server_port}")[0] == 200
    assert request(server, "OPTIONS", path)[0] == 501


def test_nothing_lets_other_pages_read(server: LiveServer) -> None:
    for method, path in (("GET", f"/{server.token}/"), ("POST", f"/{server.token}/start"), ("GET", "/")):
        headers = request(server, method, path)[2]
        assert not any(name.lower().startswith("access-control") for name in headers)
        assert headers["Cache-Control"] == "no-store"
        assert headers["Referrer-Policy"] == "no-referrer"
        assert headers["Cross-Origin-Resource-Policy"] == "same-origin"


def test_malformed_requests_are_refused(server: LiveServer) -> None:
    path = f"/{server.token}/run"
    assert request(server, "POST", path, b"not json")[0] == 400
    assert request(server, "POST", path, b"[]")[0] == 400
    assert request(server, "POST", path, b"{}", Content_Length="99999999")[0] == 413


@pytest.mark.parametrize(
    ("header", "value", "status"),
    [
        ("Content-Length", "²", 400),
        ("Content-Length", "-5", 400),
        ("Content-Length", "9" * 5000, 413),
        ("Transfer-Encoding", "chunked", 411),
        ("Host", "ÿ", 404),
    ],
)
def test_odd_headers_are_refused(
    server: LiveServer, capfd: pytest.CaptureFixture[str], header: str, value: str, status: int
) -> None:
    told = said(server, "run", b"{}", **{header: value})
    assert told.startswith(f"HTTP/1.1 {status} ") and len(told.partition("\r\n\r\n")[2]) < 60
    assert capfd.readouterr().err == ""


@pytest.mark.parametrize("body", [b"[" * 100_000, b'{"a":' * 100_000, b"\xff", b'{"initial": ' + b"9" * 5000 + b"}"])
def test_odd_json_is_refused(server: LiveServer, capfd: pytest.CaptureFixture[str], body: bytes) -> None:
    assert said(server, "run", body).startswith("HTTP/1.1 400 ")
    assert capfd.readouterr().err == ""


def test_other_methods_and_protocols_get_a_line(server: LiveServer, capfd: pytest.CaptureFixture[str]) -> None:
    assert exchanged(server, b"PUT / HTTP/1.1\r\n\r\n").endswith("\r\n\r\n501 Unsupported method ('PUT')\n")
    assert exchanged(server, b"\x16\x03\x01 hello\r\n\r\n").splitlines()[-1].startswith("400 ")
    assert capfd.readouterr().err == ""


def test_client_disconnect_prints_nothing(server: LiveServer, capfd: pytest.CaptureFixture[str]) -> None:
    for _ in range(20):
        for data in (
            b"",
            b"GE",
            question(server, "run", b"{}"),
            question(server, "run", b"{", **{"Content-Length": "9"}),
        ):
            with socket.create_connection(("127.0.0.1", server.server_port)) as client:
                client.sendall(data)
                client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))  # a reset, no good-bye
        # The answer also empties the server's backlog. If that overflows, a client waits a second to connect.
        assert len(asked(server, "start")["initial"]) == 1
    assert capfd.readouterr().err == ""


def test_internal_error_is_reported_to_the_page(server: LiveServer, capfd: pytest.CaptureFixture[str]) -> None:
    def fails(model: Hasty) -> bool:
        raise SystemError("out of order")

    server.session.endpoints["run"] = fails  # type: ignore[assignment]
    assert said(server, "run", b"{}").endswith("500 SystemError: out of order\n")
    assert capfd.readouterr().err == ""


def question(server: LiveServer, place: str, body: bytes, **headers: str) -> bytes:
    """The bytes of a request, with these headers instead of the usual ones."""
    usual = {"Host": f"127.0.0.1:{server.server_port}", "Content-Length": str(len(body)), "Connection": "close"}
    lines = [f"POST /{server.token}/{place} HTTP/1.1", *(f"{k}: {v}" for k, v in (usual | headers).items())]
    return ("\r\n".join(lines) + "\r\n\r\n").encode("latin-1") + body


def said(server: LiveServer, place: str, body: bytes, **headers: str) -> str:
    """The whole answer to such a request."""
    return exchanged(server, question(server, place, body, **headers))


def exchanged(server: LiveServer, data: bytes) -> str:
    with socket.create_connection(("127.0.0.1", server.server_port), timeout=30) as client:
        client.sendall(data)
        with client.makefile("rb") as answer:
            return answer.read().decode()


def test_responses(server: LiveServer) -> None:
    start = asked(server, "start")
    assert start["initial"] == ["the initial state"]
    assert start["predicates"][0] == "uniqueness"
    assert "1 leads" in start["predicates"]
    here = asked(server, "next", initial=0, steps=["ask(i=0)"])
    assert [one["name"] for one in here["possible"]] == [
        "ask(i=1)",
        "ask(i=2)",
        "win(i=0)",
        "on_message(i=1, sender=0, message=(kind=ASK, who=0))",
        "on_message(i=2, sender=0, message=(kind=ASK, who=0))",
    ]
    assert here["true"] == ["uniqueness", "0 is up", "1 is up", "2 is up"]
    assert here["violated"] == []
    assert here["election"]["steps"] == ["win(i=0)"]
    run = asked(server, "run", initial=0, steps=two_leaders().names)
    assert len(run["data"]["steps"]) == 4
    assert run["picture"].startswith("<svg")


def test_violations_are_reported() -> None:
    """A property of quiescent states is asked where only faults are enabled."""
    model = Hasty(n=3)
    session = ExplorerSession(model, state_properties(model))
    assert session.handle("next", {"steps": []})["violated"] == []
    assert session.handle("next", {"steps": two_leaders().names})["violated"] == ["uniqueness"]


def test_a_server_that_is_no_node() -> None:
    session = ExplorerSession(Served(n=2))
    assert ">server<" in session.handle("run", {"steps": ["ask(i=0)"]})["picture"]
    possible = session.handle("next", {"steps": ["ask(i=0)"]})["possible"]
    assert [(one["name"].split("(")[0], one["node"]) for one in possible] == [("ask", "1"), ("answer", "server")]


def test_searches(server: LiveServer) -> None:
    found = asked(server, "search", initial=0, steps=["ask(i=0)"], what="predicate", name="uniqueness", value=False)
    assert len(found["steps"]) == 3
    place = asked(server, "start")["places"].index("leader[2]")
    found = asked(server, "search", initial=0, steps=[], what="cell", place=place, text="2")
    assert found["steps"] == ["ask(i=2)", "win(i=2)"]


@pytest.mark.parametrize(
    ("question", "data", "words"),
    [
        ("run", {"steps": ["win(i=0)"]}, "is not possible"),
        ("run", {"steps": "x"}, "a list of steps"),
        ("run", {"steps": ["ask(i=0)"] * 500}, "more than 400"),
        ("run", {"initial": True}, "the number of an initial state"),
        ("search", {"what": "predicate", "name": "__class__"}, "no predicate"),
        ("search", {"what": "predicate", "name": ["uniqueness"]}, "no predicate"),
        ("search", {"what": "cell", "place": 10**6, "text": ""}, "which variable"),
        ("search", {}, "what to search for"),
    ],
)
def test_usage_errors_are_reported(server: LiveServer, question: str, data: dict[str, Any], words: str) -> None:
    assert words in asked(server, question, **data)["problem"]


def test_verdicts_to_jump_into(server: LiveServer) -> None:
    holding, violated, _ = asked(server, "check")["verdicts"]
    assert holding["outcome"] == "holds"
    assert violated["steps"] == two_leaders().names
    assert violated["initial"] == 0
