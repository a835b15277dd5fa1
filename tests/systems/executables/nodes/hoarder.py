#!/usr/bin/env python3
"""Node 0 leads. Node 1 leads after a restart if it has stored the name of the timer "late", which its state hides."""

import json
import sys

for line in sys.stdin:
    event = json.loads(line)
    if event["event"] == "start":
        me = event["me"]
        leads = me == 0 or event.get("disk") == "late"
        timers = {"early": [0, None], "late": [0, None]} if me == 1 and event.get("disk") is None else {}
        reply = {"reusable": True, "timers": timers}
    else:
        reply = {"timers": {"early": None, "late": None}, "disk": event["name"]}
    print(json.dumps({**reply, "leader": me if leads else None, "state": leads}), flush=True)
