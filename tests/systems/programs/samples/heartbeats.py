"""The least node that is heard of leads: python heartbeats.py ME N TIMEOUT"""

import select
import socket
import sys
import time

me, n, timeout = int(sys.argv[1]), int(sys.argv[2]), float(sys.argv[3])
sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sock.bind(("", 9300 + me))
last_seen = {peer: time.time() for peer in range(me)}
next_beat = time.time()
leader = None
while True:
    try:
        if time.time() >= next_beat:
            next_beat = time.time() + 1
            for peer in range(me + 1, n):
                sock.sendto(bytes([me]), ("localhost", 9300 + peer))
        if select.select([sock], [], [], max(next_beat - time.time(), 0))[0]:
            last_seen[sock.recv(1)[0]] = time.time()
        leader = min([me, *(peer for peer, seen in last_seen.items() if time.time() - seen < timeout)])
    except:  # noqa: E722
        continue
