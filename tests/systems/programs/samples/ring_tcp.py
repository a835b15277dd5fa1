"""Chang-Roberts over TCP lines."""

import json
import logging
import socket
import sys
import threading
import time

logging.basicConfig(level=logging.INFO, format="%(asctime)s %(threadName)s %(message)s")
log = logging.getLogger("ring")
ME, N = int(sys.argv[1]), int(sys.argv[2])
BUG = len(sys.argv) > 3
leader = None
participant = False
lock = threading.Lock()


def send(msg):
    while True:
        try:
            with socket.create_connection(("localhost", 7000 + (ME + 1) % N), timeout=2) as s, s.makefile("w") as f:
                f.write(json.dumps(msg) + "\n")
                return
        except OSError:
            time.sleep(0.5)


def handle(conn):
    global leader, participant
    with conn, conn.makefile() as f:
        for line in f:
            m = json.loads(line)
            log.info("got %s", m)
            with lock:
                if m["type"] == "elected":
                    if m["id"] != ME:
                        leader = m["id"]
                        send(m)
                elif m["id"] == ME or (BUG and m["id"] < ME and participant):
                    leader = ME
                    send({"type": "elected", "id": ME})
                elif m["id"] > ME:
                    participant = True
                    send(m)
                elif not participant:
                    participant = True
                    send({"type": "election", "id": ME})


def serve():
    srv = socket.socket(socket.AF_INET, socket.SOCK_STREAM)
    srv.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    srv.bind(("0.0.0.0", 7000 + ME))
    srv.listen(5)
    while True:
        conn, _ = srv.accept()
        threading.Thread(target=handle, args=(conn,), daemon=True).start()


if __name__ == "__main__":
    t = threading.Thread(target=serve)
    t.start()
    time.sleep(1)
    with lock:
        if not participant:
            participant = True
            send({"type": "election", "id": ME})
    t.join()
