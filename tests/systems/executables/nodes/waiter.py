#!/usr/bin/env python3
"""A node that leads when its timer `election` expires. With `restarts_timer`, each `poll` starts that timer again.

With `is_timed`, a poll comes every 10 ms. With `slack`, the first poll replaces `election` by a range from 20 ms on.
"""

import json
import sys

for line in sys.stdin:
    event = json.loads(line)
    if event["event"] == "start":
        given, leads, has_polled = event["parameters"], False, False
        poll = 10 if given["is_timed"] else [0, None]
        reply = {"reusable": True, "timers": {"election": [0, None], "poll": poll}}
    elif event["name"] == "election":
        leads, reply = True, {"timers": {"poll": None}}
    else:
        reply = {"timers": {"poll": poll}}
        if given["restarts_timer"]:
            reply["timers"]["election"] = [0, None]
        elif given["slack"] and not has_polled:
            reply["timers"]["election"] = [20, 20 + given["slack"]]
        has_polled = True
    print(json.dumps({**reply, "leader": 0 if leads else None, "state": has_polled}), flush=True)
