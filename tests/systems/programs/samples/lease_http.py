"""A lease from an HTTP server, as a library."""

import json
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer

LEASE = 2


class Granter(BaseHTTPRequestHandler):
    holder, expires = None, 0

    def do_POST(self):
        asker = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if time.monotonic() > Granter.expires or Granter.holder == asker:
            Granter.holder, Granter.expires = asker, time.monotonic() + LEASE
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(json.dumps(Granter.holder).encode())


def grant_forever():
    server = HTTPServer(("0.0.0.0", 8080), Granter)
    while True:
        server.handle_request()


class Holder(threading.Thread):
    valid_until = 0

    def __init__(self, me):
        super().__init__(daemon=True)
        self.me = me

    def run(self):
        while True:
            asked = time.monotonic()
            with urllib.request.urlopen("http://granter:8080/", json.dumps(self.me).encode()) as reply:
                if json.load(reply) == self.me:
                    self.valid_until = asked + LEASE
            time.sleep(1)
