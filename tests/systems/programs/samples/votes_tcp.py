"""One round of voting, with a thread for each connection: python votes_tcp.py ME N [generous]"""

import json
import socket
import sys
import threading
import time


class Voter:
    def __init__(self, me, n, is_generous):
        self.me, self.n, self.is_generous = me, n, is_generous
        self.voted_for = self.leader = None
        self.lock = threading.Lock()

    def serve(self):
        with socket.create_server(("127.0.0.1", 9100 + self.me)) as server:
            while True:
                connection, _ = server.accept()
                threading.Thread(target=self.handle, args=(connection,), daemon=True).start()

    def handle(self, connection):
        with connection, connection.makefile("rw") as stream:
            for line in stream:
                request = json.loads(line)
                with self.lock:
                    if request["kind"] == "won":
                        self.leader = request["from"]
                    elif self.voted_for is None or self.is_generous:
                        self.voted_for = request["from"]
                    stream.write(json.dumps(self.voted_for == request["from"]) + "\n")
                stream.flush()

    def ask(self, peer, kind):
        try:
            with socket.create_connection(("localhost", 9100 + peer), timeout=1) as connection:
                connection.sendall(json.dumps({"kind": kind, "from": self.me}).encode() + b"\n")
                return json.loads(connection.makefile().readline() or "false")
        except OSError:
            return False

    def campaign(self):
        with self.lock:
            if self.voted_for is not None:
                return
            self.voted_for = self.me
        peers = [peer for peer in range(self.n) if peer != self.me]
        if 1 + sum(self.ask(peer, "vote") for peer in peers) > self.n // 2:
            self.leader = self.me
            for peer in peers:
                self.ask(peer, "won")


if __name__ == "__main__":
    voter = Voter(int(sys.argv[1]), int(sys.argv[2]), "generous" in sys.argv)
    threading.Thread(target=voter.serve).start()
    time.sleep(0.5)
    voter.campaign()
