#!/usr/bin/env python3
"""A node that reports the names of its events as its `history`. Its argument is a list of replies, one for each event.

After the last of them it falls silent. The timer `decoy` makes the history "*".
"""

import json
import sys

script = json.loads(sys.argv[1])
for line in sys.stdin:
    event = json.loads(line)
    if event["event"] == "start":
        history, name = "", "start"
    else:
        name = event.get("name", "m")
        history = "*" if name == "decoy" else history + name * (history != "*" and len(history) < len(script))
    is_over = history == "*" or len(history) == len(script)
    reply = {"timers": dict.fromkeys(["a", "b", "decoy"])} if is_over else script[len(history)][name]
    reply = {**reply, "leader": None, "state": history, "values": {"history": history}}
    print(json.dumps({**reply, "reusable": True} if name == "start" else reply), flush=True)
