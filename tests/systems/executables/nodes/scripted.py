#!/usr/bin/env python3
"""Nodes that tell in their values what Conclave does to them. The first argument selects one.

stream   node 0 sends numbered messages with its time, and the others note their latencies and their order
timer    notes how long a timer with a range has taken
sleeper  asks for `advance`, notes the longest one, and leads once its clock has passed `wakes`
chief    follows node 0 from the start, whatever happens
lives    notes whether a life has had the seed of an earlier one
lease    asks a store for a lease, and leads for `hold` milliseconds after each grant
patient  does so, too, but takes a grant only within `deadline` milliseconds of its request
handover node 0 leads while its clock is below 1010, and node 1 from the time `takes_over` on
standby  node 0 leads and beats; node 1 looks at its clock now and then, and takes over after 15 s of silence
rival    leads unless it hears a beat; node 1 gives way after `backoff` milliseconds, or never if that is 0
turns    the nodes lead in turn for `hold` ms, `gap` ms apart, for `rounds` rounds; with `tells`, the others follow
"""

import json
import sys

RARELY = 10**8  # such a node gets `advance` only to know the time of its other events


def stream(event):
    if event["event"] == "start":
        node.update(sent=0, got=0, slowest=0, reordered=False)
        return {"advance": RARELY, "timers": {"next": 7} if node["me"] == 0 else {}}
    if event["event"] == "timer":
        node["sent"] += 1
        timers = {"next": 7} if node["sent"] < 6 else {}
        return {"send": [{"to": 1, "message": [node["sent"], node["now"]]}], "timers": timers}
    if event["event"] == "message":
        number, time = event["message"]
        node["reordered"] |= number < node["got"]
        node.update(got=number, slowest=max(node["slowest"], node["now"] - time))
    return {}


def timer(event):
    if event["event"] == "start":
        node["took"] = None
        return {"advance": RARELY, "timers": {"wait": [100, 104], "cancelled": 200}}
    if event["event"] == "timer":
        node["took"] = node["now"] if event["name"] == "wait" else -1
        return {"timers": {"cancelled": None}}
    return {}


def sleeper(event):
    if event["event"] == "start":
        node["longest"] = 0
        return {"advance": 20}
    node["longest"] = max(node["longest"], event["by"], 20)
    return {"leader": node["me"] if node["now"] >= node["parameters"]["wakes"] else None}


def chief(event):
    return {"leader": 0, "timers": {"idle": 300}}


def lives(event):
    seeds = event["disk"] or []
    node.update(repeated=event["seed"] in seeds, seed=event["seed"])
    return {"disk": [*seeds, event["seed"]]}


def lease(event):
    reply = {}
    if event["event"] == "start":
        reply["timers"] = {"ask": [0, 100]}
    elif event.get("name") == "ask":
        reply = {"send": [{"to": node["parties"]["store"], "message": {"op": "get"}}], "timers": {"ask": 300}}
    elif event["event"] == "timer":
        node["leads"] = False
    elif event["message"]["holder"] == node["me"]:
        node["leads"] = True
        reply["timers"] = {"expiry": node["parameters"]["hold"]}
    return {**reply, "leader": node["me"] if node.get("leads") else None}


def patient(event):
    reply = {}
    if event["event"] == "start" or event.get("name") == "ask":
        node["waits"] = True
        reply["send"] = [{"to": node["parties"]["store"], "message": {"op": "get"}}]
        reply["timers"] = {"deadline": node["parameters"]["deadline"]}
    elif event.get("name") == "deadline":
        node["waits"] = False
        reply["timers"] = {"ask": 100}
    elif event["event"] == "timer":
        node["leads"] = False
    elif node["waits"]:
        node["waits"] = False
        reply["timers"] = {"deadline": None, "ask": 100}
        if event["message"]["holder"] == node["me"]:
            node["leads"] = True
            reply["timers"]["expiry"] = node["parameters"]["hold"]
    return {**reply, "leader": node["me"] if node.get("leads") else None}


def handover(event):
    node["has_taken_over"] = node.get("has_taken_over") or event["event"] == "timer"
    reply = {"leader": node["me"] if (node["has_taken_over"] if node["me"] else node["now"] < 1010) else None}
    if event["event"] == "start":
        reply.update(advance=100, timers={"take over": node["parameters"]["takes_over"]} if node["me"] else {})
    return reply


def standby(event):
    reply = {}
    if event["event"] == "start":
        node.update(leads=node["me"] == 0, heard=0)
        reply["advance"] = RARELY
    if event["event"] == "message":
        node["heard"] = node["now"]
    elif event["event"] != "advance":
        node["leads"] |= node["now"] - node["heard"] > 15_000
        reply.update(timers={"poll": 2000}, send=[{"to": 1, "message": "beat"}] * (node["me"] == 0))
    return {**reply, "leader": node["me"] if node["leads"] else None}


def counter(event):
    """Node 0 leads. Another takes over after 30 ticks without a beat, and with ``waits`` only once it has heard one."""
    if event["event"] == "start":
        node.update(leader=0, missed=None if node["parameters"]["waits"] else 0, n=event["n"])
    elif event["event"] == "message":
        node["missed"] = 0
        return {"leader": node["leader"]}
    elif node["me"] == 1 and node["missed"] is not None and node["leader"] != 1:
        node["missed"] += 1
        node["leader"] = int(node["missed"] >= 30)
    beats = [{"to": k, "message": "beat"} for k in range(1, node["n"]) if node["me"] == 0 and event["event"] != "start"]
    return {"leader": node["leader"], "timers": {"tick": 100}, "send": beats}


def rival(event):
    me, backoff = node["me"], node["parameters"]["backoff"]
    reply = {"timers": {"tick": 2000 + 500 * me}}
    if event["event"] == "start":
        node.update(leader=None, is_yielding=False)
    elif event.get("name") == "tick":
        node["leader"] = me
        reply = {"send": [{"to": 1 - me, "message": "beat"}], "timers": {"tick": 1000}}
    elif event.get("name") == "backoff":
        node.update(leader=0, is_yielding=False)
    elif node["leader"] != me:
        node["leader"] = event["from"]
    elif backoff and me and not node["is_yielding"]:
        node["is_yielding"] = True
        reply = {"timers": {"backoff": backoff}}
    else:
        reply = {}
    return {**reply, "leader": node["leader"]}


def turns(event):
    me, given = node["me"], node["parameters"]
    if event["event"] == "start":
        node["rounds"] = 0
        return {"timers": {"take": 10} if me == 0 else {}}
    if event.get("name") == "take":
        node["rounds"] += 1
        send = [{"to": 1 - me, "message": "mine"}] * given["tells"]
        return {"leader": me, "timers": {"give": given["hold"]}, "send": send}
    if event.get("name") == "give":
        return {"send": [{"to": 1 - me, "message": "yours"}]}
    if event["message"] == "mine":
        return {"leader": event["from"]}
    return {"timers": {"take": given["gap"]} if node["rounds"] < given["rounds"] else {"take": 10**7}}


def mortal_rival(event):
    assert event.get("name") != "backoff"
    return rival(event)


for line in sys.stdin:
    event = json.loads(line)
    if event["event"] == "start":
        node = {name: event[name] for name in ("me", "now", "parameters", "parties")}
    node["now"] += event.get("by", 0)
    reply = globals()[sys.argv[1]](event)
    reply["values"] = {name: value for name, value in node.items() if name not in ("now", "parameters", "parties")}
    if event["event"] == "start":
        reply["reusable"] = True
    print(json.dumps(reply), flush=True)
