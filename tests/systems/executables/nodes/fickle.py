#!/usr/bin/env python3
"""One of two nodes, which deviates in chosen lives. The size of the file "lives" counts the lives of all its processes.

The file "odd" maps the numbers of these lives to what they do: "differ", "lead" or "fail".
With the parameter ``usurps``, it leads in every life once its timer has expired three times.
"""

import json
import os
import sys

for line in sys.stdin:
    event = json.loads(line)
    reply = {}
    if event["event"] == "start":
        with open("lives", "ab", buffering=0) as lives, open("odd") as odd:
            lives.write(b".")
            way = json.load(odd).get(str(lives.tell()))
        me, usurps, timeouts = event["me"], event["parameters"]["usurps"], 0
        has_restarted = event["disk"] is not None
        reply = {"reusable": True, "disk": "started"}
    elif event["event"] == "timer":
        timeouts += 1
        reply["send"] = [{"to": 1 - me, "message": "hello"}]

    if way == "fail":
        sys.exit("bad luck")
    if way == "lead" or (usurps and timeouts == 3):
        reply["leader"] = me
    if timeouts < 3 and event["event"] != "message":
        reply["timers"] = {"next": 100}
    if os.environ.get("REPORTS_STATE"):
        reply["state"] = timeouts
    print(json.dumps({**reply, "values": {"odd": bool(way), "restarted": has_restarted}}), flush=True)
