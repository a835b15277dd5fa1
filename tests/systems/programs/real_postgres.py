"""A real PostgreSQL on loopback, and a client that speaks the protocol to it and to the model alike."""

import glob
import os
import re
import shutil
import socket
import struct
import subprocess
import tempfile
import time
from contextlib import contextmanager

import pytest


def frame(code, body=b""):
    return code + struct.pack("!i", len(body) + 4) + body


APPROXIMATE = (700, 701, 1700)
"""The types whose values are compared as rounded numbers."""
LOG_IN = frame(b"", struct.pack("!i", 3 << 16) + b"user\0postgres\0\0")


def request(sql, arguments=()):
    """Return a simple query, or with arguments the messages of the extended protocol."""
    if not arguments:
        return frame(b"Q", sql.encode() + b"\0")
    texts = [None if value is None else str(value).encode() for value in arguments]
    values = b"".join(struct.pack("!i", -1) if text is None else struct.pack("!i", len(text)) + text for text in texts)
    bind = struct.pack("!xxhh", 0, len(texts)) + values + bytes(2)
    parse = frame(b"P", b"\0" + sql.encode() + bytes(3))
    return parse + frame(b"B", bind) + frame(b"D", b"P\0") + frame(b"E", bytes(5)) + frame(b"S")


def answer(data):
    """Return what a client learns: columns, rows, tags, SQLSTATE and the status. None if it has to wait."""
    result = {"columns": [], "rows": [], "tags": []}
    while len(data) >= 5 and len(data) > int.from_bytes(data[1:5]):
        code = data[:1]
        body = data[5 : 1 + int.from_bytes(data[1:5])]
        data = data[5 + len(body) :]
        if code == b"T":
            result["columns"] = list(_columns(body[2:]))
        elif code == b"D":
            result["rows"].append(tuple(_cells(body[2:], result["columns"])))
        elif code == b"C":
            result["tags"].append(body[:-1].decode())
        elif code == b"E":
            result = {"error": body.partition(b"\0C")[2][:5].decode()}
        elif code == b"Z":
            return result | {"status": body.decode()}
    return None


def _columns(body):
    while body:
        name, _, body = body.partition(b"\0")
        yield name.decode(), int.from_bytes(body[6:10])
        body = body[18:]


def _cells(body, columns):
    for _, oid in columns:
        size = int.from_bytes(body[:4], signed=True)
        text = None if size < 0 else body[4 : 4 + size].decode()
        body = body[4 + max(size, 0) :]
        if text and oid == 1186:  # the model does not tell a day from 24 hours
            text = re.sub(r"(\d+) days? -?(\d+)", lambda part: str(24 * int(part[1]) + int(part[2])), text)
        yield round(float(text), 9) if text and oid in APPROXIMATE else text


def wait_until(condition):
    limit = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < limit
        time.sleep(0.002)


class Client:
    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=30)
        self.socket.sendall(LOG_IN)
        self.receive()
        self.pid = self.ask("SELECT pg_backend_pid()")["rows"][0][0]

    def receive(self):
        data = b""
        while answer(data) is None:
            more = self.socket.recv(1 << 16)
            assert more, data
            data += more
        return answer(data)

    def ask(self, sql, arguments=()):
        self.socket.sendall(request(sql, arguments))
        return self.receive()


class RealPostgres:
    def __init__(self, tools, folder, user):
        self._tools = tools
        self._folder = folder
        self._user = user
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.port = listener.getsockname()[1]

    def run(self, tool, *arguments):
        command = [f"{self._tools}/{tool}", "-D", f"{self._folder}/data", *arguments]
        subprocess.run(command, user=self._user, cwd=self._folder, check=True, stdout=subprocess.DEVNULL, timeout=300)

    def start(self):
        options = f"-p {self.port} -h 127.0.0.1 -k '' -c fsync=off -c timezone=UTC -c autovacuum=off"
        self.run("pg_ctl", "start", "-w", "-l", "log", "-o", options)

    def crash(self):
        self.run("pg_ctl", "stop", "-w", "-m", "immediate")


@contextmanager
def real_postgres():
    found = glob.glob("/usr/lib/postgresql/15/bin/initdb") or [shutil.which("initdb")]
    if found[0] is None:
        pytest.skip("PostgreSQL is not installed")
    user = "nobody" if os.geteuid() == 0 else None  # it refuses to run as root

    with tempfile.TemporaryDirectory() as folder:
        if user:
            shutil.chown(folder, user)
        server = RealPostgres(os.path.dirname(found[0]), folder, user)
        server.run("initdb", "-U", "postgres", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync")
        server.start()
        try:
            yield server
        finally:
            server.crash()
