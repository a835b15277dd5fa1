#!/usr/bin/env python3
"""Node 0 leads. Node 1 sends itself two messages, at 0 and at 10 ms, and leads too if both miss their deadlines.

The deadlines are the parameters `first` and `second`. A message that arrives at its deadline may miss it.
"""

import json
import sys

for line in sys.stdin:
    event = json.loads(line)
    reply = {}
    if event["event"] == "start":
        me, given, missed = event["me"], event["parameters"], 0
        reply = {"reusable": True}
        if me == 1:
            reply["timers"] = {"send": 10, "first": given["first"], "second": given["second"]}
            reply["send"] = [{"to": 1, "message": "first"}]
    elif event["event"] == "message":
        reply["timers"] = {event["message"]: None}
    elif event["name"] == "send":
        reply["send"] = [{"to": 1, "message": "second"}]
    else:
        missed += 1
    print(json.dumps({**reply, "leader": me if me == 0 or missed == 2 else None, "state": missed}), flush=True)
