"""The Bully election over HTTP, with Flask and requests: python bully_flask.py ID NODES."""

import sys
import threading

import requests
from flask import Flask, request

ME = int(sys.argv[1])
NODES = int(sys.argv[2])
TIMEOUT = 1

app = Flask(__name__)
coordinator = None
election_wanted = threading.Event()


def ask(node, path):
    """Return whether a node has answered in time."""
    try:
        return requests.post(f"http://127.0.0.1:{5000 + node}/{path}", json={"sender": ME}, timeout=TIMEOUT).ok
    except requests.RequestException:
        return False


@app.post("/election")
def on_election():
    election_wanted.set()
    return {"answer": "alive"}


@app.post("/coordinator")
def on_coordinator():
    global coordinator
    coordinator = request.json["sender"]
    return {}


@app.post("/health")
def on_health():
    return {}


def elect():
    global coordinator
    if any(ask(node, "election") for node in range(ME + 1, NODES)):
        return  # a higher node takes over
    coordinator = ME
    for node in range(ME):
        ask(node, "coordinator")


def watch():
    while True:
        is_wanted = election_wanted.wait(2 * TIMEOUT)
        election_wanted.clear()
        if is_wanted or coordinator is None or (coordinator != ME and not ask(coordinator, "health")):
            elect()


threading.Thread(target=watch, daemon=True).start()
app.run(port=5000 + ME)
