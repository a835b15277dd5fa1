"""No output of a check of real code has a secret, and its saved runs replay with another value. All are made up."""

import json
import os
import sys
from unittest.mock import patch

import pytest

from conclave.command.main import main
from tests.editing import edited

SECRET = "MADE-UP-0123456789-abcdefghijklmnopqrstuvwxyz-0123456789"
STORE = """
import os, time
from conclave import Party, PostgresServer, Program, RedisServer, ZooKeeperServer
class Node(Program):
    store = Party("store", actor={})
    claims = ("uniqueness",)
    def main(self):
        self.value = value = os.environ["CLUSTER"]
        print("uses", value)
        {}
        self.leader = self.me
        time.sleep(1)
"""
ACTOR = """
import os
from conclave import Actor
VALUE = os.environ["CLUSTER"]
class Node(Actor):
    claims = ("uniqueness",)
    def on_start(self):
        self.value = self.disk["value"] = VALUE
        self.send(1 - self.me, ("join", VALUE))
    def on_message(self, sender, message):
        print(message)
        {}
"""
ADAPTER = """
import json, os, sys
value = os.environ["CLUSTER"]
for line in sys.stdin:
    event = json.loads(line)
    print(value, file=sys.stderr)
    reply = {"state": {"value": value}, "disk": value}
    if event["event"] == "start":
        me = event["me"]
        reply["send"] = [{"to": 1 - me, "message": value}, {"to": 1 - me, "message": 0, "label": "x" * 30 + value}]
    elif event["event"] == "message" and sys.argv[1:]:
        sys.exit(value)
    elif event["event"] == "message":
        reply["leader"] = me
    print(json.dumps(reply), flush=True)
"""
EXECUTABLE = f"""
from conclave import Executable
class Node(Executable):
    command = "{sys.executable} adapter.py{{}}"
    claims = ("uniqueness",)
"""
HTTP = """
import socket, time
from conclave import Program
class Node(Program):
    claims = ("uniqueness",)
    def main(self):
        value = open("credential.txt").read
        if self.me == 0:
            server = socket.create_server(("", 80))
            self.request = server.accept()[0].recv(999)
        else:
            time.sleep(1)
            client = socket.create_connection(("localhost", 80))
            client.sendall(f"GET / HTTP/1.1\\r\\nAuthorization: Bearer {value()}\\r\\n\\r\\n".encode())
        self.leader = self.me
        time.sleep(9)
"""
CASES = {
    "redis": STORE.format("RedisServer", "import redis; redis.Redis(password=value[::-1]).set('leader', value)"),
    "postgres": STORE.format(
        "PostgresServer", "import pg8000.native as pg; pg.Connection('me', password=value).run('SELECT :v', v=value)"
    ),
    "zookeeper": STORE.format(
        "ZooKeeperServer",
        "from kazoo.client import KazooClient; self.zk = KazooClient(auth_data=[('digest', 'me:' + value[::-1])]); "
        "self.zk.start(); self.zk.create('/a', value.encode(), sequence=True)",
    ),
    "failing program": STORE.format("RedisServer", "int(value)"),
    "http": HTTP,
    "actor": ACTOR.format("self.leader = self.me"),
    "failing actor": ACTOR.format("raise ValueError(message)"),
    "executable": EXECUTABLE.format(""),
    "failing executable": EXECUTABLE.format(" fail"),
}
NEEDS = {"redis": "fakeredis", "failing program": "fakeredis", "postgres": "pglast", "zookeeper": "kazoo"}


@pytest.fixture
def write(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def write(kind, name, value):
        pytest.importorskip(NEEDS.get(kind, "conclave"))
        monkeypatch.setenv("CLUSTER", value)
        (tmp_path / "credential.txt").write_text(value[::-1])
        (tmp_path / "adapter.py").write_text(ADAPTER)
        (tmp_path / name).write_text(CASES[kind])

    return write


@pytest.mark.parametrize(
    "kind", [kind if kind == "actor" else pytest.param(kind, marks=pytest.mark.middle) for kind in CASES]
)
def test_no_output_has_a_secret_and_the_run_replays_elsewhere(write, tmp_path, capsys, kind):
    write(kind, "node.py", SECRET)
    files = ["--save", "out.json", "--itf", "out.itf.json", "--report", "out.html"]
    engine = ["--engine", "simulate"] if kind in NEEDS else []
    assert main(["run", "node.py", "n=2", *engine, *files]) == 1
    for options in (["--json"], ["--all"]):
        assert main(["replay", "out.json", *options]) == 1

    outputs = {path.name: path.read_text() for path in tmp_path.glob("out.*")}
    assert len(outputs) == 3
    outputs["terminal"] = "".join(capsys.readouterr())
    name = "<$credential_txt>" if kind == "http" else "<$CLUSTER>"
    assert name in outputs["terminal"] or "***" in outputs["terminal"] + outputs["out.itf.json"]
    for name, text in outputs.items():
        pieces = (SECRET[:7], SECRET[::-1][:14])
        assert not [(name, text[max(at - 80, 0) : at + 30]) for at in map(text.find, pieces) if at >= 0]

    for number, value in enumerate(["ANOTHER-MADE-UP-VALUE", "x"]):
        write(kind, f"other{number}.py", value)
        saved = json.loads(outputs["out.json"]) | {"model": f"other{number}.py"}
        (tmp_path / "moved.json").write_text(json.dumps(saved))
        assert main(["replay", "moved.json"]) == 1
        assert "no longer possible" not in capsys.readouterr().out


FETCHING = """
import os, time
from conclave import HttpServer, Party, Program
class Grants(HttpServer):
    port = 8500
    def respond(self, request):
        self.last = request
        return 200, request.path
class Node(Program):
    store = Party("store", actor=Grants)
    claims = ("uniqueness",)
    def main(self):
        url = os.environ["CLUSTER"]
        {}
        self.leader = self.me
"""
URL = "http://localhost:8500/v1/{0}-1/lock?wait=10s&t={0}%2f%7e+2#{0}-3"


@pytest.mark.parametrize(
    "call",
    [
        "from urllib.request import urlopen; print(urlopen(url).read())",
        "import requests; self.reply = requests.get(url); print(self.reply.request.path_url)",
        "from urllib.parse import parse_qs, urlsplit; self.url = urlsplit(url); print(parse_qs(self.url.query))",
        "import requests; requests.get(url.replace('8500', '1'))",
    ],
)
def test_no_output_has_the_token_of_a_url(tmp_path, monkeypatch, capsys, call):
    pytest.importorskip("requests")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("CLUSTER", URL.format("MADE-UP"))
    (tmp_path / "node.py").write_text(FETCHING.format(call))
    files = ["--save", "out.json", "--itf", "out.itf.json", "--report", "out.html"]
    assert main(["run", "node.py", "n=2", *files]) == 1
    for options in (["--json"], ["--all"]):
        assert main(["replay", "out.json", *options]) == 1

    outputs = [*capsys.readouterr(), *(path.read_text() for path in tmp_path.glob("out.*"))]
    assert "/v1/***/lock" in outputs[0]
    assert not [text[max(at - 80, 0) : at + 30] for text in outputs if (at := text.find("MADE-UP")) >= 0]

    monkeypatch.setenv("CLUSTER", URL.format("ANOTHER"))
    assert main(["replay", "out.json"]) == 1
    assert "no longer possible" not in capsys.readouterr().out


def test_a_run_that_was_saved_with_its_secret_replays(write, tmp_path, capsys):
    write("actor", "node.py", SECRET)
    main(["run", "node.py", "n=2", "--save", "out.json"])
    saved = tmp_path / "out.json"
    assert "<$CLUSTER>" in saved.read_text()
    saved.write_text(edited(saved.read_text(), "<$CLUSTER>", SECRET))

    assert main(["replay", "out.json"]) == 1
    assert SECRET not in capsys.readouterr().out


def test_no_output_has_a_default_from_the_environment(write, tmp_path, capsys):
    write("actor", "node.py", SECRET)
    (tmp_path / "node.py").write_text(
        "import os\nfrom conclave import Actor, Param\nclass Node(Actor):\n    claims = ('uniqueness',)\n"
        "    login = Param(os.environ['CLUSTER'])\n    def on_start(self): self.leader = self.me\n"
    )
    suite = tmp_path / "node.toml"
    suite.write_text('model = "node.py"\n[[configuration]]\nparameters = { n = 1 }\n')

    assert main(["run", "node.py", "n=2", "--itf", "out.json"]) == 1
    assert main(["run", "node.py", "unknown=2"]) == 2
    assert main(["list", "node.py"]) == 0
    assert main(["check", "node.toml", "--record"]) == 0
    assert main(["check", "node.toml"]) == 0
    outputs = [suite.read_text(), (tmp_path / "out.json").read_text(), *capsys.readouterr()]
    assert "<$CLUSTER>" in outputs[0] and not [text for text in outputs if SECRET in text]

    suite.write_text(edited(outputs[0], "<$CLUSTER>", SECRET))
    assert main(["check", "node.toml"]) == 0


@pytest.mark.parametrize("typed", [f"password={SECRET}", f"url=redis://:{SECRET}@store"], ids=["name", "form"])
def test_a_secret_on_the_command_line_reaches_the_code_but_no_output(tmp_path, monkeypatch, capsys, typed):
    monkeypatch.chdir(tmp_path)
    source = ACTOR.format("self.leader = self.me if message[1].count('-') == 4 else 0")
    source = edited(source, 'VALUE = os.environ["CLUSTER"]', "from conclave import Param")
    source = edited(source, "VALUE", "self.password + self.url")
    (tmp_path / "node.py").write_text(f"{source}    password = Param('')\n    url = Param('')\n")
    with patch.dict(os.environ):
        assert main(["run", "node.py", "n=2", typed, "--save", "out.json", "--report", "out.html"]) == 1
    outputs = [*capsys.readouterr(), *(path.read_text() for path in tmp_path.glob("out.*"))]
    assert "both lead" in outputs[0] and not any(SECRET[:7] in text for text in outputs)

    assert main(["replay", "out.json"]) == 2
    assert "type this parameter again" in capsys.readouterr().err
    with patch.dict(os.environ):
        assert main(["replay", "out.json", typed]) == 1
    assert "still violated" in capsys.readouterr().out
