#!/usr/bin/env python3
"""A node that asks a store for a lease, and leads for `hold` milliseconds from the arrival of the grant.

quirk=1  its first timer is longer for an odd seed
quirk=2  it leads without a lease if it starts later than at time 0
quirk=3  it leads without a lease after its third refusal, but `state` omits that count
quirk=4  it fails on a refusal
quirk=5  it leads without a lease after a refusal, if its process has had an earlier life
"""

import json
import sys


def main():
    lives = 0
    for line in sys.stdin:
        event = json.loads(line)
        reply = {}
        if event["event"] == "start":
            me, store, seed = event["me"], event["parties"]["store"], event["seed"]
            hold, quirk = event["parameters"]["hold"], event["parameters"]["quirk"]
            lives += 1
            leads, refusals = quirk == 2 and event["now"] > 0, 0
            reply = {"reusable": True, "timers": {"ask": [0, 40 if quirk == 1 and seed % 2 else 20]}}
        elif event.get("name") == "ask":
            reply["send"] = [{"to": store, "message": "acquire"}]
        elif event.get("name") == "hold":
            leads = False
            reply["timers"] = {"ask": 20}
        elif event["message"]["granted"]:
            leads = True
            reply["timers"] = {"hold": [10, hold]}
        else:
            assert quirk != 4, "refused"
            refusals += 1
            leads = (quirk == 3 and refusals >= 3) or (quirk == 5 and lives > 1)
            reply["timers"] = {"ask": 20}
        print(json.dumps({**reply, "leader": me if leads else None, "state": leads}), flush=True)


if __name__ == "__main__":
    main()
