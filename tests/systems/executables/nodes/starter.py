#!/usr/bin/env python3
"""A node without messages. Node 0 always leads, and the quirk says when the others do.

quirk=0  never
quirk=1  from their start, for most seeds
quirk=2  from their start, if that is later than at time 0
quirk=3  if a short timer expires before a long one after a restart; a start after time 0 prolongs the short one
"""

import json
import sys

for line in sys.stdin:
    event = json.loads(line)
    if event["event"] == "start":
        me, quirk, is_late = event["me"], event["parameters"]["quirk"], event["now"] > 0
        leads = me == 0 or (quirk == 1 and event["seed"] > 100) or (quirk == 2 and is_late)
        reply = {"reusable": True, "timers": {"store": [0, None]} if me == 0 else {}}
        if quirk == 3 and me != 0:
            reply["timers"] = {"short": 1000 if is_late else 10, "long": 100} if event["disk"] else {"store": 10}
    else:
        leads = leads or event["name"] == "short"
        reply = {"disk": True, "timers": {"short": None, "long": None}}
    print(json.dumps({**reply, "leader": me if leads else None, "state": leads}), flush=True)
